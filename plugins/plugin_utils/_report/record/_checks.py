# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reduce the report of a run to its entries in the record of checks. Pure."""

import typing as t

from ....module_utils._cluster.view import epoch_seconds
from ....module_utils._node import secrets
from ..._base import _text
from ..._findings._catalogue import OUTAGE_SYMPTOMS, SEVERE, Trait
from ..._findings._work import OUTCOME_OF
from ..._records._types import (
    ClusterSnapshot,
    NodeAtCheck,
    NodeSummary,
    PastCheck,
    ProblemAtCheck,
    Report,
    ReportedFinding,
)
from .. import _history, _node_table, _resolution, _snapshot, _symptoms
from .._resolution import CHECK_FAILED, NO_NODE_REACHED, QUORUM_LOST
from . import _durations, _record
from ._record import MAX_CAUSES, MAX_NAMES, UNCHECKED, UNVERIFIED, Check

MAX_EVIDENCE = 200
STOPPED = "stopped by a person or a script"


def recorded(report: Report, earlier: t.Sequence[PastCheck]) -> list[PastCheck]:
    """Return the record of the last week with the checks of this run. A run with a limit does not see all nodes."""
    now = epoch_seconds(report["run"]["started"])
    checks = [check for check in _record.load(earlier) if now is None or 0 <= now - check.time <= _record.KEPT_SECONDS]
    own = of_run(report, checks[-1].problems if checks else ())
    checks += [check for check in own if check.time and check.nodes]
    return _record.store(checks[-_record.MAX_CHECKS :])


def of_run(report: Report, known: t.Iterable[str]) -> list[Check]:
    """Return the one or two checks of a run. `known` are the problems that were there before it."""
    run, checks = report["run"], []
    snapshots = [(report["before"], run["started"]), (report["after"], run["finished"])]
    for snapshot, moment in snapshots if report["verified"] else [(report["after"], run["started"])]:
        checks.append(_check({**report, "after": snapshot}, epoch_seconds(moment) or 0.0, known))
        known = checks[-1].problems
    return [*checks[:-1], checks[-1]._replace(follows_work=report["verified"])]


def failed(moment: float, known: t.Iterable[str]) -> Check:
    """Return a check that could not run."""
    return Check(moment, {}, {**dict.fromkeys(known, UNVERIFIED), CHECK_FAILED: {**UNVERIFIED, "status": "severe"}})


def findings_by_key(snapshot: ClusterSnapshot) -> dict[str, list[ReportedFinding]]:
    """Return the severe and medium findings that are not muted, by the key of their problem."""
    findings = [item for item in snapshot["findings"] if item["severity"] in (*SEVERE, "medium")]
    findings = [item for item in findings if not item.get("muted")]
    if _snapshot.is_cut_off(snapshot):
        # It is far more likely that this machine has a problem than that all nodes have.
        of_trainings = {_history.key(item): [item] for item in findings if item["code"] == "TRAINING_LOOP"}
        critical = [item for item in snapshot["findings"] if item["severity"] == "critical"]
        return {NO_NODE_REACHED: critical, **of_trainings}
    by_key: dict[str, list[ReportedFinding]] = {}
    for finding in findings:
        is_lost = finding["code"] == "QUORUM_AT_RISK" and _snapshot.quorum_status(snapshot) == "failed"
        by_key.setdefault(QUORUM_LOST if is_lost else _history.key(finding), []).append(finding)
    return by_key


def _check(report: Report, moment: float, known: t.Iterable[str]) -> Check:
    snapshot = report["after"]
    if not snapshot.get("evaluated", True):
        return failed(moment, known)
    symptoms = _symptoms.severe_causes_of_symptoms(snapshot)
    problems = {
        key: _problem(key, found, key in symptoms, snapshot) for key, found in findings_by_key(snapshot).items()
    }
    problems.update(dict.fromkeys(_unverified(set(known).difference(problems), report), UNVERIFIED))
    if report["run"]["limit"]:
        return Check(moment, {}, problems)
    if _snapshot.checked_none(snapshot):
        return Check(moment, dict.fromkeys(snapshot["nodes"], UNCHECKED), problems, causes=[_record.NO_NODE])
    causes: dict[str | None, list[ReportedFinding]] = {}
    for finding in snapshot["findings"]:
        is_cause = finding["severity"] in SEVERE and _history.key(finding) not in symptoms
        if is_cause and not _trains_again(finding, report):
            causes.setdefault(finding.get("dead_leader", finding["node"]), []).append(finding)
    shared = _shared_cause(snapshot)
    nodes = {name: _node(node, causes.get(name, []), shared) for name, node in snapshot["nodes"].items()}
    down = _snapshot.missing_nodes(snapshot)
    return Check(moment, nodes, problems, down[:MAX_NAMES], len(down), snapshot["leader_agreed"], _why(snapshot, down))


def _trains_again(finding: ReportedFinding, report: Report) -> bool:
    """Return whether a node's last training has succeeded. Its share of failures falls later, but no time is lost."""
    activity = report["history"].get("activity") if "history" in report else None
    if finding["cause_name"] != "NO_WORK.trainings_fail" or not activity:
        return False
    known = activity["trainings"].get(finding["node"] or "")
    return known is not None and known["finished_at"] is not None and not known["failures"]


def _unverified(keys: t.Iterable[str], report: Report) -> list[str]:
    """Return those of the missing problems that the check has not seen to be gone, and that still matter."""
    reported = {_history.key(finding) for finding in report["after"]["findings"]}
    ended = {_history.without_cause(key) for key in reported}
    if not _snapshot.checked_none(report["after"]):
        ended.update(reported)
    # A node that is unreachable for days must not keep every problem of the cluster in the record.
    witnesses = None if report["run"]["limit"] else _resolution.checked_nodes(report)
    return [
        key
        for key in sorted(keys)
        if not (key in ended or _resolution.is_retired(key) or _resolution.is_unmonitored(key, report))
        and not _resolution.is_resolved(key, report, witnesses)
    ]


def _problem(
    key: str, findings: t.Sequence[ReportedFinding], is_symptom: bool, snapshot: ClusterSnapshot
) -> ProblemAtCheck:
    first = findings[0]
    return {
        "status": "severe" if first["severity"] in SEVERE else "medium",
        "checks_needed": _durations.checks_needed(key, first, snapshot),
        "is_symptom": is_symptom,
        "evidence": _text.one_line(secrets.mask_text("".join(first["evidence"][:1])))[:MAX_EVIDENCE],
        "stall": first.get("stall"),
    }


def _shared_cause(snapshot: ClusterSnapshot) -> str | None:
    """Return the problem of the whole cluster that may leave any GPU without work."""
    codes = {"LEADER_DOWN", "LEADER_DISAGREEMENT", "WORK_STUCK"}
    findings = (item for item in snapshot["findings"] if item["code"] in codes and item["severity"] in SEVERE)
    return next((finding["cause_name"] for finding in findings), None)


def _node(node: NodeSummary, causes: t.Sequence[ReportedFinding], shared_cause: str | None) -> NodeAtCheck:
    """Return the state of a node. `causes` are its severe findings, without those that only follow from others."""
    gpus, connection = node.get("gpus"), _node_table.state_of(node)
    total = gpus["total"] if gpus else 0 if "vitals" in node else None
    cause: str | None = causes[0]["cause_name"] if causes else None
    if "NO_ORCHESTRATOR" in node["findings"] and connection == "DOWN":
        # Its GPUs are those that earlier checks have counted.
        return {**UNCHECKED, "state": "down", "cause": cause}
    if skipped := Trait.SKIPPED.codes.intersection(node["findings"]):
        return {**UNCHECKED, "cause": min(skipped)}
    if connection == "DOWN" or any("dead_leader" in finding for finding in causes):
        return {"state": "down", "cause": cause, "gpus": total, "working": 0}
    is_unchecked = not Trait.NO_ACCESS.codes.isdisjoint(node["findings"])
    has_unknown_gpus = gpus and (gpus.get("unknown") or gpus.get("cordoned") or "jobs" in node.get("failed_probes", ()))
    if is_unchecked or has_unknown_gpus or (connection == "UNKNOWN" and not gpus):
        return {"state": "unknown", "cause": cause, "gpus": total, "working": 0}
    useless = [finding for finding in causes if _wastes_work(finding, node)]
    working = gpus["ready"] - gpus["without_job"] if gpus and not useless else 0
    if connection == "CUT OFF":
        return {"state": "cut_off", "cause": cause, "gpus": total, "working": working}
    if gpus and working < gpus["total"]:
        own = [*useless, *(finding for finding in causes if finding["code"] in Trait.WORKLOAD.codes), *causes]
        missing = "GPU_UNUSABLE" if gpus["ready"] < gpus["total"] else None
        cause = own[0]["cause_name"] if own else missing or shared_cause
        return {"state": "idle", "cause": cause, "gpus": total, "working": working}
    return {"state": "working", "cause": None, "gpus": total, "working": working}


def _wastes_work(finding: ReportedFinding, node: NodeSummary) -> bool:
    """Return whether a finding makes a busy GPU useless, as the self-play of a node whose trainings fail is."""
    is_training = "vitals" in node and "training" in node["vitals"]["jobs"]
    # These stay until a training has finished, which takes hours.
    may_be_over = is_training and OUTCOME_OF.get(finding["cause_name"]) in ("work", "training")
    is_stuck = finding["cause_name"] in ("TRAINING_LOOP.stalled", "TRAINING_LOOP.restarting", "TRAINING_LOOP.waiting")
    return is_stuck or (finding["code"] == "NO_WORK" and not may_be_over)


def _why(snapshot: ClusterSnapshot, down: t.Collection[str]) -> list[str]:
    """Return why these nodes are not connected, without the findings that only say that they are."""
    severe = [item for item in snapshot["findings"] if item["node"] in down and item["severity"] in SEVERE]
    codes = [item["cause_name"] for item in severe if item["code"] not in OUTAGE_SYMPTOMS]
    vitals = [node["vitals"] for name, node in snapshot["nodes"].items() if name in down and "vitals" in node]
    causes = [*dict.fromkeys(codes), *[STOPPED] * any(node["stopped"] for node in vitals)][:MAX_CAUSES]
    return causes + [_record.UNKNOWN] * bool(snapshot.get("unknown"))
