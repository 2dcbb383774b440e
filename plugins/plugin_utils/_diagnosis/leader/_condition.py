# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check an unmanaged leader by what it reports about itself, and by its log if the check has that. Pure."""

import statistics
import typing as t

from ....module_utils._cluster import api
from ....module_utils._cluster.self_report import SelfReport
from ..._base import _text
from ..._facts import _facts, _failure_detector, _presence
from ..._findings import _catalogue, _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .._view import ClusterView
from ..node import _crashes, _machine, _protection

#: The leader's memory is low from this percentage, because it also runs exports and evaluations.
MEMORY_PERCENT = 90.0  # MEMORY_KILLS.leader_low
# A process has to run for at least this many seconds to end a crash loop.
RECOVERED_SECONDS = 60.0


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report the leader's status, restarts, disk and memory."""
    leader, report = view.checked_leader, view.report_of(view.checked_leader)
    if not (leader and report) or view.is_managed(leader):
        return
    problems: dict[Cause, str | None] = {
        "PROBE_FAILED.no_result": report["health_error"] and f"{api.HEALTH} of {report['health_error']}",
        "PROBE_FAILED.leader_log": view.leader_log.read_error,
        "STATUS_UNREADABLE": report["status_error"],
    }
    disk, memory = report["disk_percent"] or 0.0, report["memory_percent"] or 0.0
    if disk_cause := _machine.disk_cause(disk, view.settings["p2p_disk_limit_percent"]):
        problems[disk_cause] = f"it reports that its disk is {disk:.0f} % full"
    if memory >= MEMORY_PERCENT:
        problems["MEMORY_KILLS.leader_low"] = f"it reports that {memory:.0f} % of its memory is in use"
    for cause, evidence in problems.items():
        if evidence:
            # The usual commands need SSH.
            yield _findings.make(cause, leader, [evidence], first=_catalogue.DIAGNOSE)
    yield from _restarts(leader, report, view)


def _restarts(leader: str, report: SelfReport, view: ClusterView) -> list[Finding]:
    """Return a finding if the leader's processes don't last. Only its log tells a crash from a requested restart."""
    uptime, log, known = report["uptime_seconds"], view.leader_log, view.activity["leaders_list"]
    if uptime is None:
        return []
    crashes, new_processes = (
        len(log.crashed_after),
        known["new_processes"] if known and known["leader"] == leader else 0,
    )
    cause: Cause
    if crashes >= _crashes.LOOP_CRASHES:
        # The last lifetime includes the time that the operator took for the fix.
        if uptime >= max(RECOVERED_SECONDS, 2 * statistics.median(log.crashed_after[-_crashes.LOOP_CRASHES :])):
            return []
        cause = "RESTART_LOOP.leader_crashes"
        evidence = f"it has restarted {crashes} times in the last hour without a clean shutdown"
    elif (crashes or not log.paths) and new_processes >= _crashes.LOOP_CRASHES:
        cause, age = "RESTART_LOOP.leader_restarts", _text.format_duration(uptime)
        evidence = f"checks have found {new_processes} new processes in a row; the current one has run for {age}"
    else:
        return []
    lines = [evidence, *log.exit_evidence]
    return [_findings.make(cause, leader, lines, {"leader": leader}, first=log.quote_command(log.exit_reason))]


def check_port(view: ClusterView) -> list[Finding]:
    """Report a leader of which only the heartbeats arrive. Workers claim work at its port, and use no relay.

    Only voters are witnesses, because a worker without Tailscale may never reach the leader.
    """
    leader, observations = view.leader, view.observed
    host = view.cluster["hosts"].get(leader or "")
    if not (leader and host) or leader in observations:
        return []
    attempts = {name: node["others"][leader] for name, node in observations.items() if leader in node["others"]}
    voters = sorted(attempts.keys() & set(view.cluster["voters"]))
    witnesses = [name for name in voters if "others" not in observations[name]["errors"]]
    if any(attempts.values()) or len(witnesses) < _failure_detector.MIN_WITNESSES:
        return []
    if _presence.presence_of(leader, _presence.responding_views(observations)) is not _presence.Presence.HEARTBEAT_ONLY:
        return []
    evidence = [
        f"its heartbeats arrive, but {_text.join_names(witnesses)} could not connect to its port {host['port']}",
        "its work queue could not be checked",
    ]
    return [_findings.make("PROBE_FAILED.leader_port", leader, evidence, {"leader": leader})]


def check_standby(view: ClusterView) -> t.Iterator[Finding]:
    """Report that RingRift's software has one leader, and no host that is meant to replace it."""
    leader = view.state["leader"] if view.state["leader_agreed"] else None
    is_relevant = any(
        _facts.has_code(observation) and _protection.is_protected(observation) is not None
        for observation in view.observed.values()
    )
    has_standby = any(
        view.cluster["hosts"][name]["role"] == "standby_coordinator" for name in view.members if name != leader
    )
    if leader and is_relevant and not has_standby:
        evidence = [f"{leader} leads, and no host has the role standby_coordinator"]
        yield _findings.make("LEADER_WITHOUT_STANDBY", None, evidence)
