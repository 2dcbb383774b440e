# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the first lines of a result: the most severe fact first. Pure.

The terminal, the report pages and alerts all start with these lines.
"""

import enum
import typing as t

from ...module_utils._cluster.view import epoch_seconds
from .._base import _text
from .._findings._catalogue import SEVERE
from .._records._types import ClusterSnapshot, Report
from . import _report, _snapshot, _verdict


class Rank(enum.IntEnum):
    """The kinds of facts, from the most severe to the least."""

    NOT_EVALUATED = enum.auto()
    QUORUM_LOST = enum.auto()
    # A critical finding that has its own headline, such as a dead leader.
    OUTAGE = enum.auto()
    SPLIT_BRAIN = enum.auto()
    CRITICAL_FOR_CLUSTER = enum.auto()
    DISCONNECTED = enum.auto()
    QUORUM_UNKNOWN = enum.auto()
    CRITICAL_FOR_NODES = enum.auto()
    NO_LEADER = enum.auto()
    HIGH = enum.auto()
    UNKNOWN_NODES = enum.auto()


# These facts get a line even if another one is more severe. The rest are visible in the findings.
ALWAYS_SHOWN = frozenset(Rank) - {Rank.CRITICAL_FOR_CLUSTER, Rank.CRITICAL_FOR_NODES, Rank.NO_LEADER, Rank.HIGH}


class Fact(t.NamedTuple):
    """A sentence about the cluster."""

    rank: Rank
    sentence: str


def lines(report: Report) -> list[str]:
    """Return the verdict in a few sentences, followed by what the run has not covered."""
    return [*findings_lines(report), *coverage_lines(report)]


def findings_lines(report: Report) -> list[str]:
    """Return the verdict, without what the run has not covered."""
    return cluster_lines(report["after"]) or [_without_severe_facts(report)]


def coverage_lines(report: Report) -> list[str]:
    """Return what a run has not covered."""
    now = epoch_seconds(report["run"]["started"]) or 0.0
    return _verdict.limits(_verdict.coverage_of(report), report["after"], now)


def cluster_lines(snapshot: ClusterSnapshot) -> list[str]:
    """Return the severe facts about a cluster. The list is empty if there are none."""
    return _sentences(_facts_of_cluster(snapshot))


def _sentences(facts: t.Iterable[Fact]) -> list[str]:
    ordered = sorted(facts, key=lambda fact: fact.rank)
    shown = ordered[:1] + [fact for fact in ordered[1:] if fact.rank in ALWAYS_SHOWN]
    return list(dict.fromkeys(_text.one_line(fact.sentence) for fact in shown))


def _facts_of_cluster(snapshot: ClusterSnapshot) -> list[Fact]:
    if _snapshot.checked_none(snapshot):
        return [Fact(Rank.NOT_EVALUATED, _nothing_reached(snapshot))]
    if _snapshot.has_never_started(snapshot):
        return [Fact(Rank.DISCONNECTED, "The cluster has not been started yet."), *_finding_facts(snapshot)]
    facts = [*_quorum_facts(snapshot), *_node_facts(snapshot), *_finding_facts(snapshot)]
    if _only_dead_leader_is_unknown(snapshot):
        facts = [fact for fact in facts if fact.rank is not Rank.UNKNOWN_NODES]
    if not snapshot.get("evaluated", True):
        facts.append(Fact(Rank.NOT_EVALUATED, "An error stopped the run before it could evaluate the cluster."))
    return facts


def _only_dead_leader_is_unknown(snapshot: ClusterSnapshot) -> bool:
    """Return whether the only node with an unknown state is a leader that a finding already reports as down."""
    reported = [finding for finding in snapshot["findings"] if not finding.get("muted")]
    return any(snapshot.get("unknown") == [finding.get("dead_leader")] for finding in reported)


def _nothing_reached(snapshot: ClusterSnapshot) -> str:
    """Return the sentence for a check that reached no node, with the cause if the nodes have the same one."""
    findings = [finding for finding in snapshot["findings"] if finding["code"] in ("UNREACHABLE", "CONTROLLER_OFFLINE")]
    causes = [finding.get("cause") for finding in findings]
    meanings = {cause["meaning"] if cause else None for cause in causes}
    meaning = meanings.pop() if len(meanings) == 1 else None
    tried = sum(1 for finding in findings if finding["node"]) or snapshot["expected"] or len(snapshot["nodes"])
    nodes = "the node" if tried == 1 else f"any of the {tried} nodes"
    subject = "cluster" if _snapshot.has_cluster(snapshot) else "training"
    return f"Cannot reach {nodes}{f': {meaning}' if meaning else ''}. The state of the {subject} is unknown."


def _quorum_facts(snapshot: ClusterSnapshot) -> t.Iterator[Fact]:
    quorum, status = snapshot["quorum"], _snapshot.quorum_status(snapshot)
    counts = f"{quorum['alive']} of {quorum['voters']} voters confirmed up, {quorum['majority']} needed"
    if status == "failed":
        yield Fact(Rank.QUORUM_LOST, f"Quorum is lost: {counts}.")
    elif status == "unknown":
        yield Fact(Rank.QUORUM_UNKNOWN, f"Cannot verify quorum: {counts}.")
    if snapshot["leader_agreed"]:
        return
    leaders = [name for name, node in snapshot["nodes"].items() if node.get("acts_as_leader")]
    if len(leaders) == 2:
        yield Fact(Rank.SPLIT_BRAIN, f"Split brain: {leaders[0]} and {leaders[1]} both act as leader.")
    elif len(leaders) > 2:
        yield Fact(Rank.SPLIT_BRAIN, f"Split brain: {_text.join_names(leaders, 4)} all act as leader.")
    elif status == "ok" and _snapshot.leader_is_unknown(snapshot):
        yield Fact(Rank.NO_LEADER, f"Cannot verify that {snapshot['leader'] or 'a node'} is still the leader.")
    elif status == "ok":
        yield Fact(Rank.NO_LEADER, "The voters have not agreed on a leader.")


def _node_facts(snapshot: ClusterSnapshot) -> t.Iterator[Fact]:
    total = _text.pluralize(snapshot["expected"], "node")
    disconnected, unknown = _snapshot.disconnected(snapshot), len(snapshot.get("unknown", ()))
    if disconnected:
        not_started = _text.join_names(_report.not_started(snapshot["findings"]), 3)
        reason = f"; {not_started} could not be started" if not_started else ""
        verb = "is" if disconnected == 1 else "are"
        yield Fact(Rank.DISCONNECTED, f"{disconnected} of {total} {verb} disconnected{reason}.")
    if unknown:
        yield Fact(Rank.UNKNOWN_NODES, f"The state of {unknown} of {total} is unknown.")


def _finding_facts(snapshot: ClusterSnapshot) -> t.Iterator[Fact]:
    for group in _report.grouped(snapshot):
        if group["muted"] or group["severity"] not in SEVERE:
            continue
        of_cluster = group["nodes"] == [_report.CLUSTER]
        if group["severity"] == "high":
            rank = Rank.HIGH
        elif group["headline"]:
            rank = Rank.OUTAGE
        else:
            rank = Rank.CRITICAL_FOR_CLUSTER if of_cluster else Rank.CRITICAL_FOR_NODES
        yield Fact(rank, sentence_of(group))


def sentence_of(group: _report.FindingGroup) -> str:
    """Return the sentence with which a result states a cause."""
    where = "" if group["nodes"] == [_report.CLUSTER] else f"{_text.join_names(group['nodes'], 3)}: "
    return _text.one_line(group["headline"] or f"{where}{group['summary']}.")


def _without_severe_facts(report: Report) -> str:
    after, verdict = report["after"], _verdict.of_report(report)
    if verdict == "degraded" and not _snapshot.has_cluster(after):
        return "A machine needs attention."
    if verdict == "degraded":
        if not _verdict.has_faults(report):
            return _text.one_line(f"The cluster works, but is at risk. {_verdict.standing_risks(after)[0]['summary']}.")
        if report["reached"] and _verdict.has_no_usable_gpu(after):
            return "The nodes are connected, but the check found no usable GPU."
        unmet = {finding["cause_name"] for finding in after["findings"] if finding.get("problem")}
        if unmet == {"CONFIG_DRIFT.update"}:
            return "All nodes are connected, but the update is not installed on all of them."
        return "All nodes are connected, but the cluster needs repairs."
    counts = {
        "minor finding": len(_report.counted_findings(after)),
        "muted finding": sum("muted" in finding and finding["severity"] in SEVERE for finding in after["findings"]),
    }
    remaining = " and ".join(_text.pluralize(count, noun) for noun, count in counts.items() if count)
    if verdict == "healthy" and _snapshot.has_cluster(after):
        return f"The cluster is healthy, with {remaining}." if remaining else "The cluster is healthy."
    if verdict == "healthy":
        return f"No problem was found, except {remaining}." if remaining else "No problem was found."
    unchecked = _verdict.coverage_of(report)["unchecked"]
    checked = [name for name in report["observed"] if name not in unchecked]
    where = f"on {', '.join(checked)}" if 0 < len(checked) <= 2 else "in what was checked"
    return _text.one_line(f"No problem was found {where}{f', except {remaining}' if remaining else ''}.")
