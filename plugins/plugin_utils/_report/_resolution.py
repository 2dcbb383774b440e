# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a check has seen that a problem is gone. Pure.

A finding that is missing from a report is not necessarily resolved: its node may be unreachable or outside the limit,
its probe may have failed, or a worse finding may have replaced it. Alerts, the history and the report pages all use
`is_resolved`.
"""

import typing as t

from .._base import _providers
from .._findings._catalogue import CATALOGUE, OF_MACHINES, PROBLEM_PROBES, RETIRED_CAUSES, SEVERE, Code, Trait
from .._findings._work import OUTCOME_OF
from .._records._types import ClusterSnapshot, Report
from . import _history, _snapshot

# Alerts that are not findings: quorum is lost, no node could be reached, the check could not run.
QUORUM_LOST, NO_NODE_REACHED, CHECK_FAILED = "NO_MAJORITY", "NO_NODE", "NO_LOOK"


def parse_key(key: str) -> tuple[Code | None, str]:
    """Return the code and the node in a key. The code is None for an alert that is not a finding of this release."""
    code, _space, node = _history.without_cause(key).partition(" ")
    return next((known for known in CATALOGUE if known == code), None), node


def checked_nodes(report: Report) -> list[str]:
    """Return the nodes from which the run got a valid observation."""
    nodes = report["after"]["nodes"]
    return [
        name
        for name in report["observed"]
        if name in nodes and Trait.NO_ACCESS.codes.isdisjoint(nodes[name]["findings"])
    ]


def is_resolved(key: str, report: Report, witnesses: t.Collection[str] | None = None) -> bool:
    """Return whether the report shows that a problem is gone.

    `key` is a cause or a whole code, followed by a node if it has one. `witnesses` are the nodes that were checked when
    a problem of the whole cluster was last found; all of them must have been checked again. Without them, all must.
    """
    after = report["after"]
    code, node = parse_key(key)
    if not after.get("evaluated", True):
        return False
    if key == CHECK_FAILED:
        return True
    found = [_history.key(finding) for finding in after["findings"]]
    if _snapshot.checked_none(after) or key in found or key in map(_history.without_cause, found):
        return False
    if needs_missing_cluster(key, report):
        return set(checked_nodes(report)) >= after["nodes"].keys()
    if node and _fails_for_other_cause(key, found):
        return False
    # A leader that keeps crashing responds for a while after each start.
    if code == "LEADER_DOWN" and f"RESTART_LOOP.leader_crashes {after['leader']}" in found:
        return False
    if key == QUORUM_LOST:
        return after["quorum"]["ok"]
    if code is None or (CATALOGUE[code].probes == () and code not in Trait.SKIPPED.codes):
        return True
    if _lacks_leaders_status(code, node, after) or _lacks_leaders_log(code, report):
        return False
    if code in Trait.NEEDS_QUEUE.codes and not (node and (after.get("has_queue") or _is_leader_out_of_reach(after))):
        return after.get("has_queue", False)
    if code in Trait.QUORUM.codes:
        return _has_spare_voter(after)
    if code in Trait.LEADERSHIP.codes or code == "RAFT_ELECTS":
        if not (after["quorum"]["ok"] and after["leader_agreed"]):
            return False
        # Only the voters can report on a leader that runs do not manage.
        node = node if is_managed(node, report) else ""
    if node in after["nodes"] and not is_managed(node, report):
        return _has_checked_unmanaged(node, after)
    if node:
        return _is_resolved_on_node(code, node, report)
    return all(_was_checked(code, name, report) for name in _required_witnesses(report, witnesses))


def needs_missing_cluster(key: str, report: Report) -> bool:
    """Return whether a problem is that of a cluster, and there is none."""
    code, _node = parse_key(key)
    is_of_cluster = key == QUORUM_LOST or (code is not None and code not in OF_MACHINES)
    return is_of_cluster and not _snapshot.has_cluster(report["after"])


def is_retired(key: str) -> bool:
    """Return whether no rule reports a cause any more. A key with only a code may stand for any of its causes."""
    name = key.partition(" ")[0]
    return any(name in (cause, cause.partition(".")[0]) for cause in RETIRED_CAUSES)


def is_unmonitored(key: str, report: Report) -> bool:
    """Return whether a problem's node is in maintenance, given up or no member. The cluster still needs a leader."""
    code, name = parse_key(key)
    node = report["after"]["nodes"].get(name)
    is_skipped = node is None or "MAINTENANCE" in node["findings"] or is_given_up(key, report)
    return bool(name) and code not in Trait.LEADERSHIP.codes and is_skipped


def is_given_up(key: str, report: Report) -> bool:
    """Return whether a problem is that of a free machine which has fallen silent since. No check will see it end."""
    code, name = parse_key(key)
    node = report["after"]["nodes"].get(name)
    return node is not None and "MACHINE_SILENT" in node["findings"] and code != "MACHINE_SILENT"


def _fails_for_other_cause(key: str, found: t.Container[str]) -> bool:
    """Return whether a node's outcome still fails, and only its explanation has changed."""
    cause, _space, node = key.partition(" ")
    return cause in OUTCOME_OF and any(
        f"{other} {node}" in found for other, outcome in OUTCOME_OF.items() if outcome == OUTCOME_OF[cause]
    )


def _lacks_leaders_status(code: Code, node: str, snapshot: ClusterSnapshot) -> bool:
    """Return whether the problem may come from the leader's status, and that could not be read."""
    leader = snapshot["nodes"].get(snapshot["leader"] or "")
    is_about_leader = node == snapshot["leader"] and "view" in (CATALOGUE[code].probes or ())
    needs_status = is_about_leader or code in Trait.NEEDS_QUEUE.codes
    return needs_status and leader is not None and "STATUS_UNREADABLE" in leader["findings"]


def _lacks_leaders_log(code: Code, report: Report) -> bool:
    """Return whether the problem may come from the log of an unmanaged leader that responds, and a probe has failed."""
    name = report["after"]["leader"] or ""
    leader = report["after"]["nodes"].get(name)
    if code not in Trait.NEEDS_QUEUE.codes or leader is None or is_managed(name, report):
        return False
    return leader.get("acts_as_leader", False) and "PROBE_FAILED" in leader["findings"]


def _is_leader_out_of_reach(snapshot: ClusterSnapshot) -> bool:
    """Return whether only the leader's heartbeats arrive, as from behind a router. Its queue can never be read then."""
    if any(
        finding["code"] == "LOOP_BLOCKED" and finding["node"] == snapshot["leader"] for finding in snapshot["findings"]
    ):
        return False
    return snapshot["leader_agreed"] and not any(node.get("acts_as_leader") for node in snapshot["nodes"].values())


def _has_spare_voter(snapshot: ClusterSnapshot) -> bool:
    quorum = snapshot["quorum"]
    return quorum["ok"] and (snapshot["tolerance"] > 0 or quorum["alive"] == quorum["voters"])


def is_managed(name: str, report: Report) -> bool:
    """Return whether runs check this member over SSH."""
    mapped = report["cluster"]["nodes"].get(name)
    return name in report["after"]["nodes"] and not (mapped and mapped["provider"] in _providers.UNMANAGED)


def _has_checked_unmanaged(name: str, snapshot: ClusterSnapshot) -> bool:
    """Return whether an unmanaged node has responded as leader, or is connected while another node leads."""
    node = snapshot["nodes"][name]
    if "PROBE_FAILED" in node["findings"]:
        return False
    is_follower = snapshot["leader_agreed"] and snapshot["leader"] != name
    return node["connected"] and (node.get("acts_as_leader", False) or is_follower)


def _required_witnesses(report: Report, witnesses: t.Collection[str] | None) -> list[str]:
    nodes = report["after"]["nodes"]
    candidates = nodes if witnesses is None else witnesses
    return [
        name
        for name in candidates
        if is_managed(name, report) and Trait.SKIPPED.codes.isdisjoint(nodes[name]["findings"])
    ]


def _was_checked(code: Code, name: str, report: Report) -> bool:
    """Return whether every probe that could detect this code gave a result on the node."""
    node = report["after"]["nodes"].get(name)
    if node is None or name not in report["observed"] or not Trait.NO_ACCESS.codes.isdisjoint(node["findings"]):
        return False
    if code in (Trait.NO_ACCESS | Trait.SKIPPED).codes:
        return True
    entry, failed = CATALOGUE[code], set(node.get("failed_probes", ()))
    probes = PROBLEM_PROBES[entry.symptom_of] if entry.symptom_of else entry.probes or failed
    return Trait.SKIPPED.codes.isdisjoint(node["findings"]) and failed.isdisjoint(probes)


def _is_resolved_on_node(code: Code, name: str, report: Report) -> bool:
    if not _was_checked(code, name, report) or (code in Trait.NEEDS_ALL_NODES.codes and report["run"]["limit"]):
        return False
    node, problem = report["after"]["nodes"][name], CATALOGUE[code].symptom_of
    if (problem == "service" or code in Trait.NEEDS_CONNECTION.codes) and not node["connected"]:
        return False
    if problem in ("gpu", "torch") and "gpus" in node and node["gpus"].get("unknown"):
        return False
    # A minor finding can last for weeks, and an alert that stayed open for it would hide the next outage.
    severe = {
        item["code"] for item in report["after"]["findings"] if item["node"] == name and item["severity"] in SEVERE
    }
    return not problem or all(CATALOGUE[other].symptom_of != problem for other in severe - {code})
