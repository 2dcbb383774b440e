# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the repairs from the findings: which nodes a run works on, and what can wait for a node's next start.

A working node is never changed just to give it the collection's files. All functions are pure.
"""

import typing as t

from ...module_utils._cluster.view import ClusterState
from ...module_utils._observation.schema import Observation
from .._desired import _paths
from .._facts import _failure_detector, _features
from .._facts._facts import has_file, process_age, responds
from .._facts._status import HealthStatus
from .._findings import _catalogue, _findings
from .._findings._catalogue import Cause, Code, Trait
from .._findings._findings import Finding
from .._findings._tailscale import OFF_TAILSCALE
from ._types import NodeTarget, RequiredWork
from ._view import NodeView
from .node import _config_drift

# The node and the code of a finding.
Subject = tuple[str | None, Code]


def deferred_if_connected(finding: Finding, node: NodeView) -> Finding:
    """Leave a finding to the node's next start if it is connected. It does not restart for better seeds or relays."""
    can_wait = node.connected and node.name in node.view.context.targets
    return _findings.with_obstacle(finding, "can_wait") if can_wait else finding


def deferred_nodes(
    findings: t.Sequence[Finding],
    state: ClusterState,
    observations: t.Mapping[str, Observation],
    targets: t.Mapping[str, NodeTarget],
) -> set[str]:
    """Return the nodes that need no restart now, because they work or have just started."""
    keep_files = {name for name, target in targets.items() if target["keeps_files"]}
    need_work = {
        finding["node"]
        for finding in findings
        # Other repairs, such as that of a forced leader, need no restart.
        if finding["repair"] in ("configure", "restart")
        and finding["code"] not in Trait.DRIFT.codes
        and not finding.get("starting")
        and not (finding["code"] in Trait.JOINING.codes and finding["node"] in keep_files)
    }
    # A starting node with other problems does not count, because something may keep killing its new processes.
    harmless = (Trait.DRIFT | Trait.WORKLOAD).codes
    faulty = {
        finding["node"]
        for finding in findings
        if finding["severity"] not in ("low", "info") and finding["code"] not in harmless
    }
    starting = {finding["node"] for finding in findings if finding.get("starting")}
    # A node in a crash loop gets the same repair whether the check sees it between two processes or with a new one.
    crashed = {
        name
        for name, observation in observations.items()
        if name in starting and _failure_detector.is_recovering_from_crash(observation)
    }
    settled = {*_failure_detector.working_nodes(state, observations), *(starting - faulty)} - crashed
    deferred = set()
    for name, observation in observations.items():
        if name not in settled or name not in targets or name in need_work:
            continue
        target = targets[name]
        if not (target["asked"] or _config_drift.runs_other_revision(observation, target["revision"])):
            deferred.add(name)
    return deferred


def defer_drift(
    findings: t.Iterable[Finding],
    deferred: t.Container[str],
    observations: t.Mapping[str, Observation],
    targets: t.Mapping[str, NodeTarget],
) -> list[Finding]:
    """Return the findings, with those about the files of `deferred` nodes left to their next start.

    Such findings are dropped for nodes without managed files. They remain if the files can't wait.
    """
    remaining = []
    for finding in findings:
        node = finding["node"]
        if node and node in deferred and finding["code"] in Trait.DRIFT.codes and not targets[node]["asked"]:
            if not has_file(observations[node], _paths.START):
                continue
            if not _has_urgent_drift(observations[node], targets[node]):
                finding = _findings.with_obstacle(finding, "can_wait")
        remaining.append(finding)
    return remaining


def _has_urgent_drift(observation: Observation, target: NodeTarget) -> bool:
    """Return whether files must be written now, which needs no restart.

    That applies to files with secrets and too wide permissions, to a modified program that root runs at the next start,
    and to the members of the firewall, which would otherwise keep blocking a new node.
    """
    return (
        bool(_config_drift.too_permissive_files(observation, target["modes"]))
        or _config_drift.has_modified_program(observation)
        or _config_drift.has_other_firewall_members(observation, target["files"])
    )


def required_work(
    findings: t.Sequence[Finding],
    codes: t.Mapping[str, t.Collection[Code]],
    observations: t.Mapping[str, Observation],
    scope: t.Container[str],
    targets: t.Mapping[str, NodeTarget],
    grace: float,
    deferred: t.Container[str],
) -> RequiredWork:
    """Return the nodes to configure and to restart.

    `codes` has the codes of each node's findings. `deferred` nodes may get new files, but no restart.
    """
    due = [finding for finding in findings if finding["repairable"] and not finding.get("starting")]

    def nodes_for(stage: _catalogue.Stage) -> set[str]:
        nodes = {finding["node"] for finding in due if finding["repair"] == stage}
        return {node for node in observations if node in scope and node in nodes}

    configure, restart = nodes_for("configure"), nodes_for("restart")
    down, forced = set(), set()
    for node, observation in observations.items():
        age, responds_locally = process_age(observation), responds(observation)
        still_joining = responds_locally and age is not None and age < grace
        if still_joining and Trait.NO_GRACE.codes.isdisjoint(codes[node]):
            restart.discard(node)
        if node in scope and _failure_detector.is_down(observation):
            down.add(node)
        target = targets.get(node)
        generation = observation["running"]["generation"]
        same_files = target is None or not target["generation"] or generation == target["generation"]
        other_code = _config_drift.runs_other_revision(observation, target["revision"] if target else None)
        other_code = other_code or bool(target and target.get("version") and observation["running"]["pid"])
        if node in configure and node not in deferred and (other_code or not same_files):
            restart.add(node)
        if node in restart and same_files and (other_code or Trait.NEEDS_RESTART.codes & set(codes[node])):
            forced.add(node)
    # If a node runs without joining, or its service keeps failing, a full disk needs space and not another start.
    not_joining = {node for node in observations if "NOT_CONNECTED" in codes[node]}
    failing = {node for node in down if observations[node]["service"]["restarts"]}
    # A stale lock may be the only cause, because root can write to reserved disk space that does not count as free.
    not_joining |= {node for node in failing if "STALE_LOCK" not in codes[node]}
    stuck = {node for node in not_joining if _failure_detector.has_full_disk(observations[node])}
    stuck |= _nodes_with_futile_restart(findings, observations)
    configure, restart, down, forced = (nodes - stuck for nodes in (configure, restart, down, forced))
    return {
        "configure": sorted(configure),
        "restart": sorted(restart | down),
        "down": sorted(down),
        "forced": sorted(forced),
    }


def _nodes_with_futile_restart(findings: t.Iterable[Finding], observations: t.Mapping[str, Observation]) -> set[str]:
    causes: dict[str, set[Cause]] = {}
    for finding in findings:
        if finding["node"]:
            causes.setdefault(finding["node"], set()).add(finding["cause_name"])
    features = _features.of_nodes(causes, observations)
    return {node for node in causes if _restart_is_futile(causes[node], features[node].listens_on_tailscale_only)}


def _restart_is_futile(causes: t.Collection[Cause], needs_tailscale: bool) -> bool:
    """Return whether an operator has to intervene before the node can join, however it is configured."""
    codes = set(map(_catalogue.code_of, causes))
    if "PORT_TAKEN" in codes:
        return True
    if needs_tailscale:
        is_cut_off = {"NOT_CONNECTED", "OVERLAY_DOWN.needs_interface"} <= set(causes)
        return is_cut_off or not OFF_TAILSCALE.isdisjoint(causes)
    # With other seeds or a relay, the node may join over public addresses.
    cut_off = "NOT_CONNECTED" in codes and Trait.JOINING.codes.isdisjoint(codes)
    blocking = map(_catalogue.code_of, filter(_catalogue.prevents_joining, causes))
    return cut_off and any(_catalogue.CATALOGUE[code].symptom_of == "tailscale" for code in blocking)


def without_futile_repairs(findings: t.Sequence[Finding], observations: t.Mapping[str, Observation]) -> list[Finding]:
    """Return the findings without the promise of a repair for nodes that a restart would not bring back."""
    futile, updated = _nodes_with_futile_restart(findings, observations), []
    for finding in findings:
        if finding["repair"] in ("restart", "configure") and finding["node"] in futile:
            finding = _findings.with_obstacle(finding, "restart_is_futile")
        updated.append(finding)
    return updated


def remaining_problems(
    findings: t.Sequence[Finding],
    state: ClusterState,
    nodes: t.Sequence[str],
    without_seeds: t.Mapping[str, str],
    all_voters: bool,
    statuses: t.Mapping[str, HealthStatus],
    quorum_status: HealthStatus,
) -> dict[str, list[Subject]]:
    """Return why a run has failed to repair these nodes, as `{sentence: the findings that it mentions}`.

    `without_seeds` has the nodes with too few seeds, and the reasons. `all_voters` means that the run may repair all
    voters. Only then does it also have to achieve an agreed leader and a spare voter.
    """
    # Missing seeds come first, because they explain other problems of their nodes.
    unresolved: dict[str, list[Subject]] = {
        f"no seeds were written: {without_seeds[name]}": [] for name in nodes if name in without_seeds
    }
    by_node: dict[str | None, list[Finding]] = {}
    for finding in findings:
        by_node.setdefault(finding["node"], []).append(finding)
    for name in nodes:
        connected = state["nodes"][name]["connected"]
        blocking = [
            finding
            for finding in by_node.get(name, ())
            if (not connected if finding.get("starting") else finding["repairable"] or finding.get("missed"))
        ]
        relevant = blocking if blocking or connected else by_node.get(name, [])
        codes = ", ".join(dict.fromkeys(finding["code"] for finding in relevant))
        subjects = [(finding["node"], finding["code"]) for finding in relevant]
        if not connected:
            problem = "is not connected" if statuses[name] == "failed" else "is in an unknown state"
            unresolved[f"{name} {problem}" + (f" ({codes})" if codes else "")] = subjects
        elif codes:
            unresolved[f"{name} is connected but needs repair ({codes})"] = subjects
    quorum = state["quorum"]
    if not quorum["ok"]:
        problem = "quorum is lost" if quorum_status == "failed" else "quorum is unknown"
        unresolved[
            f"{problem}: {quorum['alive']} of {quorum['voters']} voters confirmed, {quorum['majority']} needed"
        ] = []
    elif not state["leader_agreed"] and all_voters and statuses.get(state["leader"] or "") == "unknown":
        unresolved[f"the leader {state['leader']} could not be verified"] = []
    elif not state["leader_agreed"] and all_voters:
        unresolved[f"no agreed leader: {', '.join(state['leaders_seen']) or 'no node reports one'}"] = []
    # With --limit, resolving these may need voters that the run excludes.
    excused = frozenset() if all_voters else (Trait.QUORUM | Trait.NO_SINGLE_LEADER).codes
    for finding in by_node.get(None, ()):
        if (finding["repairable"] or finding.get("missed")) and finding["code"] not in excused:
            unresolved[f"cluster: {finding['code']}"] = [(None, finding["code"])]
    return unresolved


def with_problems(findings: t.Iterable[Finding], unresolved: t.Mapping[str, t.Iterable[Subject]]) -> list[Finding]:
    """Return the findings, each with the problem that mentions it. `unresolved` comes from `remaining_problems`."""
    problem_of = {subject: problem for problem, subjects in unresolved.items() for subject in subjects}
    marked: list[Finding] = []
    for finding in findings:
        problem = problem_of.get((finding["node"], finding["code"]))
        marked.append({**finding, "problem": problem} if problem else finding)
    return marked
