# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build `report.json`: what a run found, what it did, and the resulting state. Pure.

The terminal output (`_console.py`) and the pages (`_page.py`) are generated from it.
"""

import typing as t

from ...module_utils._node.changes import Change, from_kinds, kinds_of
from .._base import _text
from .._base._command import Command
from .._base._host import HostSummary
from .._base._settings import MuteSetting
from .._base._task_results import RestartResult
from .._diagnosis._types import DiagnosisSummary
from .._facts._facts import Observations
from .._findings import _findings
from .._findings._catalogue import Cause, Code, Severity, Stage
from .._findings._findings import Finding
from .._records._run_types import ClusterSummary, PlanSummary, RestartRecord
from .._records._types import (
    REPORT_SCHEMA,
    ClusterMap,
    ClusterSnapshot,
    FindingHistory,
    MappedNode,
    Mute,
    NodeSummary,
    Report,
    ReportedFinding,
    ReportedRestart,
    ReportedRun,
    SavedEvidence,
    TrendPoint,
)
from .._topology import _reachability
from . import _gpus, _history, _protection, _request, _resolution, _result, _snapshot, _verdict
from .record import _checks, _record

# The placeholder for the node of a finding that is about the whole cluster.
CLUSTER = "the cluster"


def complete_run(run: t.Mapping[str, object]) -> ReportedRun:
    """Return the description of a run with the keys that an operator's own playbook may leave out."""
    texts = dict.fromkeys(("id", "started", "finished", "user", "controller", "revision", "limit"), "")
    return t.cast(ReportedRun, {**texts, "check_mode": False, "rollback": False, "diagnose_only": False, **run})


def without_history(finding: Finding) -> ReportedFinding:
    """Return a finding for a report. `with_history` fills in its history."""
    return t.cast(ReportedFinding, {**finding, "first_seen": "", "count": 0, "new": False})


def snapshot_of(diagnosis: DiagnosisSummary) -> ClusterSnapshot:
    """Return the state of a cluster according to a diagnosis."""
    state, quorum, nodes = diagnosis["state"], diagnosis["state"]["quorum"], diagnosis["nodes"]
    return {
        "expected": state["expected"],
        "connected": state["connected"],
        "unknown": [name for name in state["missing"] if nodes[name]["status"] == "unknown"],
        "evaluated": diagnosis.get("evaluated", True),
        "has_queue": diagnosis.get("has_queue", False),
        "has_cluster": diagnosis.get("has_cluster", True),
        "trainings": diagnosis.get("trainings", []),
        "leader": state["leader"],
        "leader_agreed": state["leader_agreed"],
        "quorum": {
            "voters": quorum["voters"],
            "alive": quorum["alive"],
            "majority": quorum["majority"],
            "ok": quorum["ok"],
            "status": diagnosis["quorum_status"],
        },
        "tolerance": max(0, quorum["alive"] - quorum["majority"]),
        # The types differ only in that reports of earlier releases have no status.
        "nodes": t.cast("dict[str, NodeSummary]", nodes),
        "findings": [without_history(finding) for finding in diagnosis["findings"]],
    }


def _cluster_map(
    cluster: ClusterSummary | None, plan: PlanSummary | None, observations: Observations | None
) -> ClusterMap:
    hosts = {name: host for name, host in (cluster["hosts"] if cluster else {}).items() if host["belongs"]}
    assigned = plan["relays"]["assignments"] if plan else {}
    relays = {name for pair in assigned.values() for name in pair}
    voters = cluster["voters"] if cluster else []
    nodes: dict[str, MappedNode] = {
        name: {
            "provider": host["provider"],
            "voter": name in voters,
            "relay": name in relays,
            "relays": list(assigned.get(name) or ()),
            "nat": bool(host["nat_blocked"] or host["gateway_only"]),
            "overlay": host["overlay"],
        }
        for name, host in sorted(hosts.items())
    }
    return {"nodes": nodes, "reach": _response_times(hosts, observations or {})}


def _response_times(
    hosts: t.Mapping[str, HostSummary], observations: Observations
) -> dict[str, dict[str, float | None]]:
    """Return each observer's fastest response time in milliseconds from each node, or None without a response."""
    owners = {address: name for name, host in hosts.items() for address in _reachability.addresses(host)}
    fastest: dict[str, dict[str, float | None]] = {}
    for observer, observation in sorted(observations.items()):
        times: dict[str, list[float | None]] = {}
        for address, probe in sorted(observation["candidates"].items()):
            target = str(probe["node_id"] or owners.get(address))
            if target in hosts and target != observer:
                times.setdefault(target, []).append(probe["milliseconds"] if probe["health"] else None)
        if times:
            fastest[observer] = {
                target: min((round(time, 1) for time in tried if time is not None), default=None)
                for target, tried in times.items()
            }
    return fastest


def durations(result: RestartResult) -> list[float]:
    """Return the seconds of each part of a restart that has happened."""
    parts = (result.get("stopped_after"), result.get("started_after"), result.get("joined_after"))
    return [seconds for seconds in parts if seconds is not None]


def _restart(restart: RestartRecord) -> ReportedRestart:
    """Return the report's entry for one restart, from the result of `orchestrator_service`."""
    result, rolled_back = restart["result"], restart["rolled_back"]
    # These parts come from the node unchecked, and an incomplete one must not prevent the report.
    guard, before = result.get("guard"), result.get("before")
    seconds = durations(result)
    failed = bool(result.get("failed") or result.get("unreachable"))
    return {
        "node": restart["node"],
        "wave": restart["wave"],
        "act": "restarted" if before and before.get("pid") else "started",
        "outcome": "rolled back" if rolled_back else "failed" if failed else "left" if result.get("left") else "done",
        "reason": str(result.get("msg") or "") if failed else "",
        "began": restart["began"],
        "seconds": round(sum(seconds), 1) if seconds else None,
        "joined_after": result.get("joined_after"),
        "leader": result.get("leader"),
        "alive": guard.get("alive") if guard else None,
        "majority": guard.get("majority") if guard else None,
    }


def build(
    before: DiagnosisSummary,
    after: DiagnosisSummary | None,
    changes: t.Mapping[str, t.Sequence[str]],
    run: ReportedRun,
    problems: t.Sequence[str] = (),
    *,
    cluster: ClusterSummary | None = None,
    plan: PlanSummary | None = None,
    observations: Observations | None = None,
    restarts: t.Sequence[RestartRecord] = (),
    evidence: t.Mapping[str, SavedEvidence] | None = None,
    jobs: t.Mapping[str, str] | None = None,
) -> Report:
    """Build the report of one run. `with_history` adds the history of earlier runs.

    - `before` and `after` are results of `_diagnosis.diagnose`. `after` is None if nothing was done.
    - `problems` lists what the diagnosis does not show, such as a guard's refusal or a node that did not come back.
    - `restarts` lists the restarts in order, and `jobs` describes the jobs that each planned restart would kill.
    - `cluster`, `plan` and `observations` are the inputs of the last diagnosis.
    """
    last, run = after or before, complete_run(run)
    remaining = last["problems"]
    if _request.of(run).rolls_back:
        # A rollback restores old problems too. Its only goal is that all nodes come back and quorum holds.
        remaining = [] if last["state"]["quorum"]["ok"] else ["quorum is not confirmed"]
    reasons = list(dict.fromkeys([*problems, *remaining]))
    work = before["work"]
    unreachable = {
        finding["node"] for finding in last["findings"] if finding["code"] == "UNREACHABLE" and finding["node"]
    }
    observed = set(last["nodes"]) if observations is None else set(observations) | unreachable
    done = {
        node: [line if isinstance(line, Change) else Change(line, "unknown") for line in lines]
        for node, lines in sorted(changes.items())
        if lines
    }
    history: FindingHistory = {"runs": [], "findings": {}}
    if "activity" in last:
        history["activity"] = last["activity"]
    return with_history(
        {
            "schema": REPORT_SCHEMA,
            "run": run,
            "before": snapshot_of(before),
            "after": snapshot_of(last),
            "verified": after is not None,
            "observed": sorted(observed),
            "work": {
                "configure": work["configure"],
                "restart": work["restart"],
                "down": work["down"],
                "jobs": dict(jobs or {}),
            },
            "changes": {node: [str(line) for line in lines] for node, lines in done.items()},
            "change_kinds": {node: kinds_of(lines) for node, lines in done.items()},
            "restarts": [_restart(restart) for restart in restarts],
            "evidence": dict(sorted((evidence or {}).items())),
            "cluster": _cluster_map(cluster, plan, observations),
            "reached": not reasons,
            "stopped": list(problems),
            "problems": reasons,
            "history": history,
        }
    )


def with_history(report: Report, earlier: object = None, mutes: t.Sequence[MuteSetting] = ()) -> Report:
    """Return the report with its history.

    `earlier` is the content of the newest earlier `report.json`, and `mutes` is the setting `p2p_muted_findings`.
    """
    report = t.cast(Report, _text.sanitize({**report, "run": complete_run(report["run"])}))
    past = _history.parse(earlier)
    started = str(report["run"]["started"] or "")
    snapshots = [report["before"], report["after"]]

    def is_resolved(key: str) -> bool:
        return _resolution.is_resolved(key, report) or _resolution.is_given_up(key, report)

    records = _history.update_records(snapshots, past, started, is_resolved=is_resolved, mutes=mutes)
    if _snapshot.is_cut_off(report["after"]):
        # The controller itself was probably offline. Recording this would mark all nodes as gone after a day.
        records = past["findings"]
    point: TrendPoint = {
        "id": report["run"]["id"],
        "started": started,
        "connected": report["after"]["connected"],
        "expected": report["after"]["expected"],
        "findings": len(counted_findings(report["after"])),
        "changed": len(report["changes"]),
        "reached": report["reached"],
    }
    activity = report.get("history", past).get("activity") or past["activity"]
    if not report["after"].get("evaluated", True):
        # A run that was refused or has failed before its diagnosis has tracked nothing.
        activity = past["activity"]
    report["history"] = {
        "runs": [*past["runs"], point][-_history.MAX_RUNS :],
        "findings": records,
        "activity": activity,
        "checks": _checks.recorded(report, _record.of_report(earlier, past)),
        "checks_format": _record.FORMAT,
        "repeats": past["repeats"],
    }
    return report


def has_work(report: Report) -> bool:
    """Return whether the run has found nodes to configure, restart or start."""
    return bool(report["work"]["configure"] or report["work"]["restart"] or report["work"]["down"])


def counted_findings(snapshot: ClusterSnapshot) -> list[ReportedFinding]:
    """Return the findings that every count is about: all except muted and informational ones."""
    return [finding for finding in snapshot["findings"] if not finding.get("muted") and finding["severity"] != "info"]


class FindingGroup(t.TypedDict):
    """Equal findings of many nodes."""

    code: Code
    cause_name: Cause
    # Time may resolve it.
    waits: bool
    severity: Severity
    summary: str
    remedy: str
    # The first line of a run, if the finding has its own.
    headline: str | None
    # The stage that repairs it, or None if the operator has to.
    repair: Stage | None
    # It makes a repair fail, although no run can repair it.
    fails_run: bool
    # The nodes among them that a repair skips.
    skipped: list[str]
    # The first command to run.
    first: Command
    nodes: list[str]
    # The nodes among them that are proven to be disconnected.
    out: list[str]
    # Each line of evidence, with the nodes that have it.
    evidence: list[tuple[str, list[str]]]
    # The first line of each finding's evidence.
    first_lines: list[str]
    # How many nodes did not have it when they were last observed.
    new: int
    first_seen: str | None
    muted: Mute | None
    mute_ended: str | None


def grouped(snapshot: ClusterSnapshot) -> list[FindingGroup]:
    """Return the findings of a cluster in groups, in the order in which every form of the report shows them."""
    return group_findings(snapshot["findings"], snapshot["nodes"])


def group_findings(findings: t.Iterable[ReportedFinding], nodes: t.Mapping[str, NodeSummary]) -> list[FindingGroup]:
    """Return equal findings as one group each. `nodes` is the state of the nodes, as far as it is known."""
    equal: dict[object, list[ReportedFinding]] = {}
    for finding in findings:
        # The remedy can have the names and paths of one node.
        key = (finding["cause_name"], finding["severity"], finding["remedy"], str(finding.get("muted")))
        equal.setdefault(key, []).append(finding)
    return sorted((_group(group, nodes) for group in equal.values()), key=_sort_key)


def _group(findings: t.Sequence[ReportedFinding], states: t.Mapping[str, NodeSummary]) -> FindingGroup:
    first, evidence = findings[0], dict[str, list[str]]()
    nodes = list(dict.fromkeys(finding["node"] or CLUSTER for finding in findings))
    for finding in findings:
        for line in finding["evidence"]:
            evidence.setdefault(line, []).append(finding["node"] or CLUSTER)
    return {
        "code": first["code"],
        "cause_name": first["cause_name"],
        "waits": _findings.waits(first),
        "severity": first["severity"],
        "summary": first["summary"],
        "remedy": _findings.with_node_names(
            first["remedy"], [finding["node"] for finding in findings if finding["node"]]
        ),
        "headline": first.get("headline"),
        "repair": first["repair"],
        "fails_run": not first["repair"] and any("problem" in finding for finding in findings),
        "skipped": list(dict.fromkeys(str(finding["node"]) for finding in findings if finding.get("skipped"))),
        "first": _findings.first_command(findings),
        "nodes": nodes,
        "out": [name for name in nodes if name in states and _snapshot.connection(states[name]) == "disconnected"],
        "evidence": list(evidence.items()),
        "first_lines": list(dict.fromkeys(line for finding in findings for line in finding["evidence"][:1])),
        "new": len({finding["node"] for finding in findings if finding["new"]}),
        "first_seen": min((finding["first_seen"] for finding in findings if finding["first_seen"]), default=None),
        "muted": first.get("muted"),
        "mute_ended": next((finding["mute_ended"] for finding in findings if finding.get("mute_ended")), None),
    }


def _sort_key(group: FindingGroup) -> tuple[object, ...]:
    """Sort by severity, with causes before their consequences, and muted findings last."""
    return (
        bool(group["muted"]),
        _findings.priority(group["code"], group["severity"]),
        -len(group["out"]),
        -len(group["nodes"]),
        group["code"],
    )


def changes_of(report: Report) -> dict[str, list[Change]]:
    """Return what a run has done on each node, with the kind of each change."""
    kinds = report.get("change_kinds", {})
    return {node: from_kinds(lines, kinds.get(node)) for node, lines in report["changes"].items()}


def changed_hosts(changes: t.Iterable[str], findings: t.Iterable[ReportedFinding]) -> list[str]:
    """Return the changed nodes and the controller, without nodes that could not be started and were reverted."""
    restored = set(not_started(findings))
    return [host for host in changes if host not in restored]


def count_changed(report: Report) -> int:
    """Count the changed machines. One whose new files were only prepared and discarded again is as it was."""
    run, changes = report["run"], changes_of(report)
    without_new_files = set(run.get("written", ())).difference(run.get("lasting", ()))
    count = 0
    for name in changed_hosts(changes, report["after"]["findings"]):
        is_only_prepared = all(change.kind in ("routine", "files_written") for change in changes[name])
        if not (is_only_prepared and name in without_new_files):
            count += 1
    return count


def not_started(findings: t.Iterable[ReportedFinding]) -> list[str]:
    """Return the nodes that the run could not start."""
    return [str(finding["node"]) for finding in findings if finding["code"] == "NOT_STARTED"]


def summary_line(report: Report, path: str | None = None) -> str:
    """Return the summary line, for scripts. It is a released interface: add keys only at the end."""
    after = report["after"]
    quorum = after["quorum"]
    leader = after["leader"] if after["leader"] and after["leader_agreed"] else "none"
    changed = 0 if report["run"]["check_mode"] else count_changed(report)
    gpus = _gpus.count(after)
    protected, protection_known = _protection.count(after)
    return (
        f"p2p: connected={after['connected']}/{after['expected']} quorum={quorum['alive']}/{quorum['voters']}"
        f" tolerance={after['tolerance']} leader={leader} findings={len(counted_findings(after))}"
        f" changed={changed} gpus={gpus['ready']}/{gpus['total']} report={path or 'none'}"
        f" quorum_status={_snapshot.quorum_status(after)} unknown_nodes={len(after.get('unknown', ()))}"
        f" unknown_gpus={gpus.get('unknown', 0)} protected={protected}/{protection_known}"
        f" verdict={_verdict.of_report(report)} result={_result.status(report)}"
    )
