# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check an unmanaged leader by what it reports about itself, and by its log if the check has that. Pure."""

from __future__ import annotations

from ...module_utils._cluster.self_report import SelfReport
from ...module_utils._cluster.view import ClusterState
from .._base import _providers, _text
from .._base._settings import Settings
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._observation import _facts, _failure_detector, _presence
from .._observation._facts import Observations
from . import _crashes, _machine, _recurring_errors, _wrong_work
from ._activity import LeadersList
from ._leader_log import LeaderLog

# The leader also runs exports and evaluations, so it needs more headroom than this percentage leaves.
MEMORY_PERCENT = 90.0
LOW_MEMORY = "The leader is running out of memory"
RESTARTS = "The leader keeps restarting"
OUT_OF_REACH = "The voters cannot connect to the leader, so workers probably cannot ask it for work"


def checked_leader(named: str | None, cluster: Cluster, state: ClusterState) -> str | None:
    """Return the leader whose condition and log are checked.

    A managed node has its own checks. While the voters name one, an unmanaged node may still act as leader.
    """
    hosts = cluster["hosts"]
    acting = [name for name, node in state["nodes"].items() if node["answers"] and node["role"] == "leader"]
    candidates = (name for name in (named, *acting) if name and not _providers.is_managed(hosts.get(name)))
    return next(candidates, named)


def report_of(leader: str | None, observations: Observations) -> SelfReport | None:
    """Return what the leader has reported about itself. Of several reports, the most complete is preferred."""
    reports = [report for item in observations.values() if (report := item["self_reports"].get(leader or ""))]
    return max(reports, key=_completeness, default=None)


def _completeness(report: SelfReport) -> tuple[bool, bool, bool]:
    loops = report["loops"]
    return not report["health_error"], loops is not None, bool(loops and loops["accounted_seconds"])


def find(
    leader: str | None,
    cluster: Cluster,
    report: SelfReport | None,
    settings: Settings,
    log: LeaderLog,
    known: LeadersList | None,
) -> list[Finding]:
    """Return findings about the leader's status, errors, restarts, disk and memory."""
    if not (leader and report) or _providers.is_managed(cluster["hosts"].get(leader)):
        return []
    findings = []
    errors = [
        error for error in (report["health_error"] and f"/health of {report['health_error']}", log.read_error) if error
    ]
    if errors:
        remedy = "Fix the cause in the evidence, and check again."
        remedy += " If its launchd agent is no longer used, remove that." if log.read_error else ""
        findings.append(_findings.make("PROBE_FAILED", leader, errors, remedy=remedy))
    if report["status_error"]:
        remedy = f"Read the error in the orchestrator's log on {leader}, and fix it."
        findings.append(_findings.make("STATUS_UNREADABLE", leader, [report["status_error"]], remedy=remedy))
    disk, memory = report["disk_percent"] or 0.0, report["memory_percent"] or 0.0
    if disk >= settings["p2p_disk_limit_percent"]:
        evidence, remedy = f"it reports that its disk is {disk:.0f} % full", f"Free disk space on {leader}."
        severity: _catalogue.Severity | None = "high" if disk >= _machine.DISK_FULL_PERCENT else None
        findings.append(_findings.make("DISK_LOW", leader, [evidence], severity=severity, remedy=remedy))
    if memory >= MEMORY_PERCENT:
        evidence = f"it reports that {memory:.0f} % of its memory is in use"
        remedy = f"Stop what holds the memory on {leader}, such as an export or an evaluation."
        findings.append(_findings.make("MEMORY_KILLS", leader, [evidence], summary=LOW_MEMORY, remedy=remedy))
    misused = _wrong_work.disabled_selfplay(leader, cluster["hosts"].get(leader), report["selfplay_jobs"], None)
    findings += [misused] if misused else []
    # The usual commands need SSH.
    findings = [{**finding, "first": _catalogue.DIAGNOSE} for finding in findings]
    return [
        *_recurring_errors.evaluate(leader, log.errors, log.read_at, report, log.search_command),
        *_restarts(leader, report, log, known, log.search_command()),
        *findings,
    ]


def out_of_reach(leader: str | None, cluster: Cluster, observations: Observations) -> list[Finding]:
    """Return a finding if only the leader's heartbeats arrive. Workers claim work at its port, and use no relay.

    Only voters are witnesses, because a worker without Tailscale may never reach the leader.
    """
    host = cluster["hosts"].get(leader or "")
    if not (leader and host) or leader in observations or not _facts.runs_upstream(observations, {}):
        return []
    attempts = {name: node["others"][leader] for name, node in observations.items() if leader in node["others"]}
    witnesses = [
        name for name in sorted(attempts) if name in cluster["voters"] and "others" not in observations[name]["errors"]
    ]
    if any(attempts.values()) or len(witnesses) < _failure_detector.MIN_WITNESSES:
        return []
    if _presence.presence_of(leader, _presence.responding_views(observations)) is not _presence.Presence.HEARTBEAT_ONLY:
        return []
    evidence = [
        f"its heartbeats arrive, but {_text.join_names(witnesses)} could not connect to its port {host['port']}",
        "its work queue could not be checked",
    ]
    remedy = (
        f"Unless it has just restarted, check the firewall and Tailscale on {leader}, and its addresses in the hosts "
        "file. Then check again."
    )
    return [
        _findings.make("PROBE_FAILED", leader, evidence, summary=OUT_OF_REACH, remedy=remedy, first=_catalogue.DIAGNOSE)
    ]


def _restarts(
    leader: str, report: SelfReport, log: LeaderLog, known: LeadersList | None, show_log: str
) -> list[Finding]:
    """Return a finding if the leader's processes don't last. Only its log tells a crash from a requested restart."""
    uptime = report["uptime_seconds"]
    if uptime is None:
        return []
    crashes = len(log.crashed_after)
    if crashes >= _crashes.LOOP_CRASHES and uptime < max(_crashes.LOOP_SECONDS, 2 * log.crashed_after[-1]):
        evidence = f"it has restarted {crashes} times in the last hour without a clean shutdown"
        severity: _catalogue.Severity = "high"
    elif (
        known
        and known["leader"] == leader
        and (crashes or not log.paths)
        and known["new_processes"] >= _crashes.LOOP_CRASHES
    ):
        evidence = (
            f"checks have found {known['new_processes']} new processes in a row; the current one has run for "
            f"{_text.format_duration(uptime)}"
        )
        severity = "medium"
    else:
        return []
    remedy = f"Unless you have restarted it yourself, read in the orchestrator's log on {leader} why it exits."
    lines = [evidence, *log.exit_evidence]
    return [
        _findings.make(
            "RESTART_LOOP", leader, lines, severity=severity, summary=RESTARTS, remedy=remedy, first=show_log
        )
    ]
