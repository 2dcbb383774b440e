# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the inputs of a run: the hosts file, the settings, the observations and the newest report. Pure."""

import fnmatch
import re
import typing as t

from ....module_utils._cluster.view import View, epoch_seconds
from ....module_utils._observation.schema import Observation
from ..._base import _changes
from ..._base._command import NO_COMMAND
from ..._base._name_matching import NameMatcher
from ..._base._settings import Settings
from ..._base._task_results import ObserveResult, observation_of
from ..._diagnosis.node import _gone_machines
from ..._facts._facts import Observations
from ..._hosts_file import _hosts_edit, _parser
from ..._hosts_file._types import Cluster
from ..._records._types import EarlierReport
from ..._topology import _plan, _reachability
from ..._topology._types import ClusterPlan


class RunError(ValueError):
    """The run can't continue. The message has one line for each reason."""

    # What the operator should do about it, if that is not obvious.
    advice = ""
    command = NO_COMMAND


# --- the hosts file ---


def read_cluster(text: bytes, source: str, settings: Settings) -> Cluster:
    """Parse the hosts file. Raises RunError."""
    try:
        return _parser.parse(text, source, settings["p2p_providers"], gpu_role=settings["p2p_gpu_role"])
    except _parser.ClusterFileError as exc:
        raise RunError(str(exc)) from exc


def remove_gone_hosts(text: bytes, source: str, gone: t.Sequence[str]) -> _gone_machines.GoneRemoval:
    """Return the hosts file without the machines in `p2p_gone`. Raises RunError."""
    try:
        return _gone_machines.mark_terminated(text, source, gone)
    except _hosts_edit.HostsEditError as exc:
        raise RunError(f"p2p_gone: {exc}") from exc


def set_preferred_leader(text: bytes, source: str, leader: str) -> bytes:
    """Return the hosts file with a new preferred leader. Raises RunError."""
    try:
        return _hosts_edit.edit(text, {}, source, leader=leader).content
    except _hosts_edit.HostsEditError as exc:
        raise RunError(f"p2p_leader: {exc}") from exc


def members(cluster: Cluster) -> list[str]:
    """Return the members of the cluster, in the order of the hosts file."""
    return [name for name, host in cluster["hosts"].items() if host["belongs"]]


def endpoints(names: t.Iterable[str], cluster: Cluster) -> dict[str, list[str]]:
    """Return the addresses of each node, the public one first. Nodes without an address are omitted."""
    hosts = cluster["hosts"]
    addresses_by_node = {name: _reachability.addresses(hosts[name]) for name in names if name in hosts}
    return {name: addresses for name, addresses in addresses_by_node.items() if addresses}


# --- the nodes ---


def observations(observed: t.Mapping[str, ObserveResult]) -> dict[str, Observation]:
    """Return the valid observations among the results of checking the nodes."""
    return {name: result["observation"] for name, result in observed.items() if result.get("observation")}


def observation_failure(result: ObserveResult) -> _changes.TaskFailure:
    """Return why a node was not observed."""
    return (
        _changes.connection_failure(result) if result else _changes.TaskFailure("it became unreachable during the run")
    )


def views(observed: t.Mapping[str, ObserveResult]) -> dict[str, View | None]:
    """Return the view of each node. It is None for a node that was not observed or has none."""
    return {name: view_of(result) for name, result in observed.items()}


def view_of(result: ObserveResult) -> View | None:
    """Return the view in the result of observing a node."""
    observation = observation_of(result)
    return observation["view"] if observation else None


# --- the settings ---


def plan_settings(settings: Settings) -> _plan.PlanOptions:
    """Return the settings that the cluster plan needs, without their prefix."""
    return {
        "pinned_seeds": settings["p2p_pinned_seeds"],
        "seeds_count": settings["p2p_seeds_count"],
        "seeds_minimum": settings["p2p_seeds_minimum"],
        "add_relays": settings["p2p_add_relays"],
        "relay_capacity": settings["p2p_relay_capacity"],
    }


def validate_plan_settings(settings: Settings) -> list[str]:
    """Return the validation errors of the plan's settings, so that they can be reported with all others."""
    try:
        _plan.validate_options(plan_settings(settings))
    except _plan.PlanError as exc:
        return [f"p2p_{error}" for error in exc.errors]
    return []


def make_plan(cluster: Cluster, observations: Observations, settings: _plan.PlanOptions) -> ClusterPlan:
    """Compute the cluster plan. Raises RunError."""
    try:
        return _plan.plan(cluster, observations, settings)
    except _plan.PlanError as exc:
        raise RunError("\n".join(exc.errors)) from exc


def resolve_names(settings: Settings, text: bytes, source: str, recovers: bool = False) -> Settings:
    """Return the settings with host patterns (`vast-3*`) and alternative spellings resolved. Raises RunError.

    A recovery validates `p2p_gone` after the check, because only the survivors may still know a lost voter.
    """
    hosts = list(read_cluster(text, source, settings)["hosts"])
    host_names = NameMatcher(hosts, in_text=True)
    resolved: dict[str, list[str]] = {}
    errors = []
    for setting, names in {"p2p_gone": settings["p2p_gone"], "p2p_survivors": settings["p2p_survivors"]}.items():
        resolved[setting] = []
        for name in names:
            match = host_names.match(name)
            if re.search(r"[*?\[]", name):
                matching = fnmatch.filter(hosts, name)
                errors += [] if matching else [f"{setting}: no host of {source} matches {name}"]
                resolved[setting] += matching
            elif match.suggestions and not (recovers and setting == "p2p_gone"):
                errors.append(
                    f"{setting}: {name} is not a host in {source}. Did you mean {' or '.join(match.suggestions)}?"
                )
            else:
                resolved[setting].append(match.name or name)
    leader = (settings["p2p_leader"] or "").strip()
    match = host_names.match(leader)
    if leader and match.suggestions:
        errors.append(f"p2p_leader: {leader} is not a host in {source}. Did you mean {' or '.join(match.suggestions)}?")
    elif leader and not (match.name or re.fullmatch(r"[\w.+@~-]+", leader)):
        errors.append(f"p2p_leader: expected the name of one node, found {leader!r}")
    if errors:
        raise RunError("\n".join(errors))
    gone, survivors = resolved["p2p_gone"], resolved["p2p_survivors"]
    return {**settings, "p2p_gone": gone, "p2p_survivors": survivors, "p2p_leader": leader and (match.name or leader)}


# --- the newest report ---


def _unreachable_since(
    report: EarlierReport | None, prefixes: tuple[str, ...] = ("UNREACHABLE ", "UNREACHABLE.")
) -> dict[str, str]:
    """Return the nodes that could not be reached when the report was written, and since when."""
    history = report.get("history") if report else None
    records = (history.get("findings") if history else None) or {}
    return {
        name.partition(" ")[2]: str(record.get("since") or record.get("first_seen"))
        for name, record in records.items()
        if name.startswith(prefixes) and record.get("present", True)
    }


def had_orchestrator(report: EarlierReport | None) -> bool:
    """Return whether the report shows a running orchestrator."""
    after = report.get("after") if report else None
    nodes = ((after.get("nodes") if after else None) or {}).values()
    return any(node["connected"] or ("vitals" in node and node["vitals"]["running"]) for node in nodes)


def silent_nodes(report: EarlierReport | None) -> list[str]:
    """Return the nodes that had neither SSH nor heartbeats when the report was written."""
    return list(_unreachable_since(report, ("UNREACHABLE.silent ", "MACHINE_SILENT ")))


def long_unreachable(report: EarlierReport | None, now: float, lost_after: float) -> dict[str, str]:
    """Return the nodes that have been unreachable for at least `lost_after` seconds, and since when."""
    return {
        name: since
        for name, since in _unreachable_since(report).items()
        if now - (epoch_seconds(since) or now) >= lost_after
    }


def recently_seen(report: EarlierReport | None, now: float, lost_after: float) -> list[str]:
    """Return the nodes that, according to the report, were seen less than `lost_after` seconds ago."""
    unreachable_since = _unreachable_since(report)
    names = []
    after = report.get("after") if report else None
    for name, node in ((after.get("nodes") if after else None) or {}).items():
        lost_since = unreachable_since.get(name) if "UNREACHABLE" in node["findings"] else None
        last_seen = epoch_seconds(lost_since)
        if last_seen is None and node["connected"] and report:
            last_seen = epoch_seconds(report["run"].get("finished"))
        if last_seen is not None and now - last_seen < lost_after:
            names.append(name)
    return names
