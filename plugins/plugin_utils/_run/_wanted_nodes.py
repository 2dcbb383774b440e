# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What every node should have, by the operator's settings and the plan. Pure."""

from __future__ import annotations

import functools
import typing as t

from ...module_utils._observation.shapes import Observation, Offered
from .._base import _text
from .._base._node_plan import NodePlan
from .._hosts_file._shapes import Cluster
from .._node_files import _adopted, _firewall, _node_kinds, _node_settings, _requested, _update, _wanted
from .._node_files._shapes import Allowed, Neighbours, NodeSettings
from .._node_files._source_tree import Packed
from .._observation import _facts
from .._plan._shapes import ClusterPlan

# (node, cluster, its observation, its plan) -> the operator's variables for the node, and their faults.
SettingsOf = t.Callable[[str, Cluster, Observation, NodePlan], t.Tuple[t.Mapping[str, object], t.List[str]]]
# (settings of a node) -> its release, from a repository or the controller.
FindRelease = t.Callable[[NodeSettings], Packed]


class WantedNodes(t.NamedTuple):
    nodes: dict[str, _wanted.Node]
    # {node: why it is left as it is}
    refused: dict[str, list[str]]
    # {node: the path where it has no orchestrator}. It gets none.
    bare: dict[str, str]
    # What is wrong with the settings.
    faults: list[str]


def wanted_nodes(
    cluster: Cluster,
    plan: ClusterPlan,
    observations: t.Mapping[str, Observation],
    hosts_content: str,
    settings_of: SettingsOf,
    find_release: FindRelease,
    updates: t.Mapping[str, Offered] | None = None,
    field: bool = False,
) -> WantedNodes:
    """What each observed node should have.

    `updates`: the revisions for checkouts, as `_update.agreed_revisions` returns them. `field`: whether the cluster
    runs RingRift's own software.
    """
    found = WantedNodes({}, {}, {}, [])
    faults: dict[str, list[str]] = {}
    paths = _adopted.paths_in_use(cluster["hosts"], observations)

    # It covers all hosts, so it must not be computed for each.
    @functools.lru_cache(maxsize=None)
    def allowed(*sources: str) -> Allowed:
        return _firewall.allowed(cluster, sources)

    for name, observation in observations.items():
        host, node_plan = cluster["hosts"][name], plan["nodes"][name]
        if not (plan["coordinator"] or plan["leader"]) and name in cluster["coordinators"]:
            # No node can lead. A declared one stays what it is.
            node_plan = {**node_plan, "coordinator": bool(_facts.coordinates(observation))}
        variables, wrong = settings_of(name, cluster, observation, node_plan)
        for fault in wrong:
            faults.setdefault(fault, []).append(name)
        if wrong:
            continue
        try:
            settings = _node_settings.node_settings(variables, host, observation, field)
            if settings["source"] == "present" and not _facts.has_orchestrator(observation):
                found.bare[name] = settings["path"]
                continue
            if node_plan["steps_down"]:
                settings["reset_leader"] = True
            settings["unmet"] = _requested.unmet_options(
                _node_settings.changed_options(variables), settings, observation
            )
            settings["update_to"] = _update.code_update(settings, observation, updates or {})
            if settings["firewall"]:
                settings["allowed"] = allowed(*settings["firewall_sources"])
            settings["neighbours"] = paths.get(host["provider"], Neighbours())
            release = find_release(settings) if settings["source"] in ("git", "local") else None
            kind, kept = _node_kinds.kind_of(settings, observation), node_plan["kept"]
            given = (observation, settings["hosts_content"] or hosts_content, release)
            node = kind(name, settings, {**node_plan, **kept} if kept else node_plan, *given)
            if kept and not node.in_force():
                # Its files are written for another reason, so they get the planned lists, too.
                node = kind(name, settings, node_plan, *given)
            refusals = node.refusals()
            # Raises ValueError if a setting can't be written.
            _generation = node.generation
        except ValueError as exc:
            faults.setdefault(str(exc), []).append(name)
            continue
        except _wanted.RELEASE_ERRORS as exc:
            found.refused[name] = [str(exc)]
            continue
        found.nodes[name] = node
        if refusals:
            found.refused[name] = refusals
    found.faults.extend(f"{_text.names(names)}: {fault}" for fault, names in faults.items())
    return found
