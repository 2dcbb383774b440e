# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute the desired state of every node from the operator's settings and the cluster plan. Pure."""

import dataclasses
import functools
import typing as t

from ....module_utils._observation.schema import Observation
from ....module_utils._ringrift.launch import TRAINING_ONLY_OPTION
from ..._base import _text
from ..._base._node_plan import NodePlan
from ..._desired import (
    _desired_state,
    _firewall,
    _image_supervisord,
    _node_settings,
    _original_startup,
    _pending,
    _requested_options,
    _reservation,
)
from ..._desired._types import AllowedSources, CodeUpdate, NodeSettings, ProviderPathUsage
from ..._facts import _facts
from ..._hosts_file._types import Cluster
from ..._topology._types import ClusterPlan
from . import _cluster_token, _installation

# Takes a node's name, the cluster, its observation and its plan. Returns its variables and their validation errors.
SettingsReader = t.Callable[[str, Cluster, Observation, NodePlan], tuple[t.Mapping[str, object], list[str]]]


class DesiredNodes(t.NamedTuple):
    """The desired state of the nodes, and why some have none."""

    nodes: dict[str, _desired_state.DesiredNode]
    # For each skipped node, the reasons.
    refused: dict[str, list[str]]
    # The decision about each node without an orchestrator.
    not_installed: dict[str, _installation.Decision]
    # The validation errors of the settings.
    errors: list[str]
    # The value of `orchestrator_cluster_token` for each node that has one.
    tokens: dict[str, str]


def class_for(observation: Observation) -> type[_desired_state.DesiredNode]:
    """Return the class that computes the desired state of this node."""
    return _image_supervisord.ImageNode if _image_supervisord.programs(observation) else _desired_state.DesiredNode


def desired_nodes(
    cluster: Cluster,
    plan: ClusterPlan,
    observations: t.Mapping[str, Observation],
    hosts_content: str,
    settings_of: SettingsReader,
    decide_installation: t.Callable[[str, NodeSettings], _installation.Decision],
    decide_code: t.Callable[[str, NodeSettings], CodeUpdate | None] = lambda _name, _settings: None,
    token: str = "",
    reserved: t.Container[str] = (),
    has_cluster: bool = True,
) -> DesiredNodes:
    """Return the desired state of each observed node.

    `decide_code` returns how its checkout changes. `token` is the cluster's token from the controller's file. The GPUs
    of the `reserved` nodes belong to trainings. Without `has_cluster`, no node gets an orchestrator.
    """
    desired = DesiredNodes({}, {}, {}, [], {})
    nodes_by_error: dict[str, list[str]] = {}
    paths = _original_startup.paths_in_use(cluster["hosts"], observations)

    # The result covers all hosts, so it must not be computed once for each.
    @functools.cache
    def allowed(*sources: str) -> AllowedSources:
        return _firewall.allowed_sources(cluster, sources)

    for name, observation in observations.items():
        host, node_plan = cluster["hosts"][name], plan["nodes"][name]
        if not (plan["coordinator"] or plan["leader"]) and name in cluster["coordinators"]:
            # No node can lead, so a declared coordinator keeps its current role.
            node_plan = {**node_plan, "coordinator": bool(_facts.coordinator_settings(observation))}
        variables, errors = settings_of(name, cluster, observation, node_plan)
        for error in errors:
            nodes_by_error.setdefault(error, []).append(name)
        if errors:
            continue
        try:
            settings = _node_settings.node_settings(variables, host, observation)
            if settings["cluster_token"]:
                desired.tokens[name] = str(settings["cluster_token"]).strip()
            if not (has_cluster and _facts.has_orchestrator(observation)):
                decision = desired.not_installed[name] = decide_installation(name, settings)
                if decision.refusals:
                    desired.refused[name] = list(decision.refusals)
                continue
            settings["cluster_token"] = settings["cluster_token"] or _cluster_token.for_node(observation, token)
            if node_plan["steps_down"]:
                settings["reset_leader"] = True
            requested = _node_settings.changed_options(variables)
            if name in reserved and TRAINING_ONLY_OPTION not in settings["extra_args"]:
                settings["extra_args"] = [*settings["extra_args"], TRAINING_ONLY_OPTION]
                requested.add("extra_args")
            settings["unmet"] = _requested_options.unmet_options(requested, settings, observation)
            settings["update_to"] = decide_code(name, settings)
            if settings["firewall"]:
                settings["allowed"] = allowed(*settings["firewall_sources"])
            settings["neighbours"] = paths.get(host["provider"], ProviderPathUsage())
            node_class, kept = class_for(observation), node_plan["kept"]
            node_args = (observation, settings["hosts_content"] or hosts_content)
            node = node_class(name, settings, {**node_plan, **kept} if kept else node_plan, *node_args)
            if name in reserved:
                node = _with_reserved_gpu(node, observations)
                settings = node.settings
            if kept and not _pending.is_applied(node):
                # Its files are written for another reason, so they get the planned lists, too.
                node = node_class(name, settings, node_plan, *node_args)
            if name in plan.get("retired_seeds", {}) and plan["retired_seeds"][name]["listed"]:
                node = node.rewritten(node_plan)
            refusals = node.refusals()
            # Raises ValueError if a setting can't be written.
            _generation = node.generation
        except ValueError as exc:
            nodes_by_error.setdefault(str(exc), []).append(name)
            continue
        desired.nodes[name] = node
        if refusals:
            desired.refused[name] = refusals
    desired.errors.extend(f"{_text.join_names(names)}: {error}" for error, names in nodes_by_error.items())
    return desired


def _with_reserved_gpu(
    node: _desired_state.DesiredNode, observations: t.Mapping[str, Observation]
) -> _desired_state.DesiredNode:
    """Return the node with the policy for a training. That alone only restarts a process that may get self-play."""
    is_exposed = _reservation.may_get_selfplay(node.observation, observations.values())
    if not is_exposed and _pending.keeps_process(node):
        return node
    unmet = [*node.settings["unmet"], "reservation"] if is_exposed else node.settings["unmet"]
    return dataclasses.replace(node, settings={**node.settings, "is_reserved": True, "unmet": unmet})
