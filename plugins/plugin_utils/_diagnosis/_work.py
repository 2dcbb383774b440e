# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What follows from the findings: the nodes that a run works on, and what can wait for a node's next start. Pure.

A node that works is not changed only to have our files.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import State
from ...module_utils._observation.shapes import Observation
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._node_files import _paths
from .._observation import _proof
from .._observation._facts import answers, has_file, is_field, process_age
from .._observation._status import Status
from . import _files, _gpus
from ._shapes import Target, Work

# These alone are no reason for a restart.
FILES = ("CONFIG_DRIFT", "RESTART_PENDING")
# These only matter to a process that has to join the cluster.
FOR_JOINING = ("SEEDS_OVERLAY_ONLY", "SEEDS_UNREACHABLE", "NAT_WITHOUT_RELAY", "STALE_LOCK")
# If files and process are as planned, only a restart can end these.
FORCED = ("SERVICE_HUNG", "NOT_CONNECTED", "LEADER_ASTRAY")
# With one of these, Tailscale carries no traffic until a person acts.
OFF_TAILSCALE = ("OVERLAY_OFFLINE", "OVERLAY_STOPPED", "OVERLAY_KEY_EXPIRED", "OVERLAY_NOT_APPROVED")
# With --limit, only voters that the run leaves alone may be able to end these.
OF_VOTERS = ("LEADER_DOWN", "LEADER_DISAGREEMENT", "QUORUM_AT_RISK", "QUORUM_UNKNOWN")


# The node and the code of a finding.
Subject = t.Tuple[t.Optional[str], str]


def later(finding: Finding) -> Finding:
    """The finding as one that the node's next start repairs."""
    remedy = "No action is needed. The node is connected, and gets the planned configuration at its next start."
    return {**_findings.without_repair(finding), "severity": "low", "remedy": remedy}


def waiting_nodes(
    findings: t.Sequence[Finding],
    state: State,
    observations: t.Mapping[str, Observation],
    targets: t.Mapping[str, Target],
) -> set[str]:
    """The nodes that nothing requires to restart now: they work, or have just been started."""
    keep_files = {name for name, target in targets.items() if target["keeps_files"]}
    need_work = {
        item["node"]
        for item in findings
        # Other repairs, such as that of a forced leader, need no restart.
        if item["repair"] in (_catalogue.CONFIGURE, _catalogue.RESTART)
        and item["code"] not in FILES
        and not item.get("starting")
        and not (item["code"] in FOR_JOINING and item["node"] in keep_files)
    }
    # Something else may end the new processes again and again.
    harmless = (*FILES, *_gpus.CODES)
    faulty = {item["node"] for item in findings if item["severity"] != "low" and item["code"] not in harmless}
    joining = {item["node"] for item in findings if item.get("starting")} - faulty
    settled = {*_proof.working(state, observations), *joining}
    return {
        name
        for name, observation in observations.items()
        if name in settled
        # Where files of ours started the embedded orchestrator, they are kept as they should be.
        and (is_field(observation) or not observation["running"]["generation"])
        and name in targets
        and name not in need_work
        and not _asks_for_restart(targets[name], observation)
        and not _files.runs_other_code(observation, targets[name]["revision"])
    }


def _asks_for_restart(target: Target, observation: Observation) -> bool:
    """Whether the operator wants something of the node that takes effect at its next start."""
    asked = set(target["asked"])
    if not is_field(observation) and target["keeps_files"]:
        # The embedded orchestrator reads the list of voters while it runs.
        asked.discard("voters")
    return bool(asked)


def without_waiting(
    findings: t.Iterable[Finding],
    waiting: t.Container[str],
    observations: t.Mapping[str, Observation],
    targets: t.Mapping[str, Target],
) -> list[Finding]:
    """The findings, with those about the files of waiting nodes left to the next start.

    They are dropped for nodes that have no files of ours. Files that are open to others stay a finding, because they
    contain secrets. They are written again without a restart.
    """
    found = []
    for item in findings:
        node = item["node"]
        if node and node in waiting and item["code"] in FILES and not targets[node]["asked"]:
            if not has_file(observations[node], _paths.START):
                continue
            if not _files.open_to_others(observations[node], targets[node]["modes"]):
                item = later(item)
        found.append(item)
    return found


def work(
    findings: t.Iterable[Finding],
    codes: t.Mapping[str, t.Collection[str]],
    observations: t.Mapping[str, Observation],
    scope: t.Container[str],
    targets: t.Mapping[str, Target],
    grace: float,
    waiting: t.Container[str],
) -> Work:
    """The nodes to configure and to restart.

    `codes`: the codes of each node's findings. `waiting`: nodes that may get new files, but no restart.
    """
    repairs = {(item["repair"], item["node"]) for item in findings if item["repairable"] and not item.get("starting")}
    configure = {node for node in observations if node in scope and (_catalogue.CONFIGURE, node) in repairs}
    restart = {node for node in observations if node in scope and (_catalogue.RESTART, node) in repairs}
    down, forced = set(), set()
    for node, observation in observations.items():
        age, answering = process_age(observation), answers(observation)
        still_joining = answering and age is not None and age < grace
        if still_joining and not {"RESTART_PENDING", "DUPLICATE_PROCESS"} & set(codes[node]):
            restart.discard(node)
        if node in scope and _proof.is_down(observation):
            down.add(node)
        target = targets.get(node)
        generation = observation["running"]["generation"]
        same_files = target is None or not target["generation"] or generation == target["generation"]
        other_code = _files.runs_other_code(observation, target["revision"] if target else None)
        if node in configure and node not in waiting and (other_code or not same_files):
            restart.add(node)
        if node in restart and same_files and (other_code or set(FORCED) & set(codes[node])):
            forced.add(node)
    # Nodes that run without joining, or whose own service tries in vain, need room and no further start.
    out = {node for node in observations if "NOT_CONNECTED" in codes[node]}
    failing = {node for node in down if observations[node]["service"]["restarts"]}
    # A lock may be the only reason: root can write to a part of the disk that does not count as free.
    out |= {node for node in failing if "STALE_LOCK" not in codes[node]}
    stuck = {node for node in out if _proof.has_full_disk(observations[node])}
    stuck |= {node for node in observations if _restart_is_futile(codes[node])}
    configure, restart, down, forced = (nodes - stuck for nodes in (configure, restart, down, forced))
    return {
        "configure": sorted(configure),
        "restart": sorted(restart | down),
        "down": sorted(down),
        "forced": sorted(forced),
    }


def _restart_is_futile(codes: t.Collection[str]) -> bool:
    """Return whether a person has to act before the node can join, however it is configured."""
    if "PORT_TAKEN" in codes:
        return True
    # With other seeds or a relay, the node may join over public addresses.
    cut_off = "NOT_CONNECTED" in codes and not set(FOR_JOINING) & set(codes)
    return cut_off and bool(set(OFF_TAILSCALE) & set(codes))


def without_futile_repairs(findings: t.Sequence[Finding]) -> list[Finding]:
    """Return the findings without the promise of a restart for nodes that it would not bring back."""
    codes: dict[str | None, set[str]] = {}
    for item in findings:
        codes.setdefault(item["node"], set()).add(item["code"])
    remedy = "Resolve the node's other findings first. Until then, a restart would not help, so runs skip the node."
    return [
        {**_findings.without_repair(item), "remedy": remedy, "first": f"{_catalogue.DIAGNOSE} -l NODE"}
        if item["repair"] in (_catalogue.RESTART, _catalogue.CONFIGURE) and _restart_is_futile(codes[item["node"]])
        else item
        for item in findings
    ]


def problems(
    findings: t.Sequence[Finding],
    state: State,
    nodes: t.Sequence[str],
    without_seeds: t.Mapping[str, str],
    all_voters: bool,
    statuses: t.Mapping[str, Status],
    quorum_status: Status,
) -> dict[str, list[Subject]]:
    """Why a run that should repair these nodes has not reached its aim: `{sentence: the findings in it}`.

    `without_seeds`: nodes for which there are too few seeds, and why. `all_voters`: whether the run may repair all
    voters. Only then an agreed leader and a voter to spare are part of the aim.
    """
    # Missing seeds come first, because they explain other problems of their nodes.
    found: dict[str, list[Subject]] = {
        f"no seeds were written: {without_seeds[name]}": [] for name in nodes if name in without_seeds
    }
    by_node: dict[str | None, list[Finding]] = {}
    for item in findings:
        by_node.setdefault(item["node"], []).append(item)
    for name in nodes:
        connected = state["nodes"][name]["connected"]
        own = [
            item
            for item in by_node.get(name, ())
            if (not connected if item.get("starting") else item["repairable"] or item.get("missed"))
        ]
        named = own if own or connected else by_node.get(name, [])
        codes = ", ".join(dict.fromkeys(item["code"] for item in named))
        subjects = [(item["node"], item["code"]) for item in named]
        if not connected:
            problem = "is not connected" if statuses[name] == "failed" else "is in an unknown state"
            found[f"{name} {problem}" + (f" ({codes})" if codes else "")] = subjects
        elif codes:
            found[f"{name} is connected but needs repair ({codes})"] = subjects
    quorum = state["quorum"]
    if not quorum["ok"]:
        problem = "quorum is lost" if quorum_status == "failed" else "quorum is unknown"
        found[f"{problem}: {quorum['alive']} of {quorum['voters']} voters confirmed, {quorum['majority']} needed"] = []
    elif not state["leader_agreed"] and all_voters and statuses.get(state["leader"] or "") == "unknown":
        found[f"the leader {state['leader']} could not be verified"] = []
    elif not state["leader_agreed"] and all_voters:
        found[f"no agreed leader: {', '.join(state['leaders_seen']) or 'none named'}"] = []
    for item in by_node.get(None, ()):
        if (item["repairable"] or item.get("missed")) and (all_voters or item["code"] not in OF_VOTERS):
            found[f"cluster: {item['code']}"] = [(None, item["code"])]
    return found


def with_problems(findings: t.Iterable[Finding], named: t.Mapping[str, t.Iterable[Subject]]) -> list[Finding]:
    """Return the findings, each with the problem that names it. `named` is the result of `problems`."""
    problem_of = {subject: problem for problem, subjects in named.items() for subject in subjects}
    marked: list[Finding] = []
    for item in findings:
        problem = problem_of.get((item["node"], item["code"]))
        marked.append({**item, "problem": problem} if problem else item)
    return marked
