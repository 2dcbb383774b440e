# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report nodes that the leader refuses, because its queue reads the hosts file only once per process. Pure."""

import typing as t

from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from .. import _activity, _mac_commands
from .._activity import LeadersList
from .._view import ClusterView
from ..node._crashes import LOOP_SECONDS
from . import _queue
from ._workers import Work, disabled_work, work_of


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each node that was added or enabled after the leader had read the hosts file."""
    known, work = view.activity["leaders_list"], work_of(view)
    # A leader that restarts while its database is locked runs without a queue.
    if known is None or known["leader"] != work.leader or work.is_halted or _queue.lock_errors(view, work):
        return
    leader = known["leader"]
    command = _findings.on_nodes(_catalogue.RESTART_NODE, [leader])
    if not (view.is_managed(leader) or _mac_commands.is_mac(leader, view.cluster)):
        command = _catalogue.DIAGNOSE
    for name in view.active:
        if change := pending_change(view, name):
            evidence = [f"{leader} read the hosts file before {change}"]
            if _has_other_file(view, leader):
                evidence.append(f"its own hosts file still differs from {view.cluster['source']}")
            yield _findings.make("NO_WORK.refused", name, evidence, {"leader": leader}, first=command)


def pending_change(view: ClusterView, name: str) -> str | None:
    """Return the change of a node's entry that the leader does not know, if there is one."""
    known, disabled = view.activity["leaders_list"], disabled_work(view.cluster["hosts"][name])
    if known is None or name == known["leader"] or len(disabled) == 2:
        return None
    if name not in known["disabled"]:
        return "this node was added"
    enabled = [work_type for work_type in known["disabled"][name] if work_type not in disabled]
    return f"{' and '.join(enabled)} was enabled for this node" if enabled else None


def is_refused(view: ClusterView, work: Work, name: str) -> bool:
    """Return whether the leader is known to refuse a node. That has its own finding, and explains an idle GPU."""
    return work.has_other_version(name) or pending_change(view, name) is not None


def updated(view: ClusterView, work: Work) -> LeadersList | None:
    """Return what the leader's queue knows of the hosts file. Its log also shows an entry that no check has seen."""
    known = _from_checks(view, work)
    if known is None or known["leader"] != view.checked_leader or not view.report_of(known["leader"]):
        return known
    disabled = dict(known["disabled"])
    for name, work_types in view.leader_log.disabled_work.items():
        if name in view.members:
            disabled[name] = list(dict.fromkeys([*disabled.get(name, ()), *work_types]))
    for name in view.leader_log.unknown_nodes:
        disabled.pop(name, None)
    return {**known, "disabled": disabled}


def _from_checks(view: ClusterView, work: Work) -> LeadersList | None:
    """Return the hosts file at the leader's start. A leader that can't be queried is taken as running."""
    earlier, report = view.earlier["leaders_list"], view.report_of(work.leader)
    uptime = work.queue["leader_uptime"] if work.queue else report["uptime_seconds"] if report else None
    if not (work.leader and work.nodes) or (earlier and uptime is None):
        return earlier
    current = {name: disabled_work(host) for name, host in view.cluster["hosts"].items()}
    started_at, checks = work.now - (uptime or 0.0), view.earlier["check_times"]
    known = LeadersList(leader=work.leader, started_at=started_at, took_over_at=None, new_processes=0, disabled=current)
    if earlier is None or uptime is None:
        return known
    if earlier["leader"] != work.leader:
        # A leader that was elected without a restart did not lead at the last check yet.
        return {**known, "took_over_at": max([started_at, *checks])}
    is_young = uptime < LOOP_SECONDS
    is_new = started_at > max(checks, default=work.now)
    is_same = started_at < earlier["started_at"] or _activity.is_same_process(earlier["started_at"], work.now, uptime)
    if is_same and not is_new:
        disabled = _without_accepted(earlier["disabled"], current, work, uptime)
        new_processes = earlier["new_processes"] if is_young else 0
        return {**earlier, "started_at": started_at, "disabled": disabled, "new_processes": new_processes}
    if _has_other_file(view, work.leader):
        # A restart changes nothing while the change has not reached the leader's own file.
        known["disabled"] = _without_accepted(earlier["disabled"], current, work, uptime)
    elif _has_newer_file(view, work, uptime):
        # It has read the file before the last edit. The last check has seen that version, unless there were two edits.
        before_edit = view.earlier["disabled_work"] or earlier["disabled"]
        known["disabled"] = _without_accepted(before_edit, current, work, uptime)
    if is_young and is_new:
        known["new_processes"] = earlier["new_processes"] + 1
    # A restart soon after the takeover has left the old items no time either.
    return {**known, "took_over_at": started_at if _queue.has_just_taken_over(earlier, work.now) else None}


def _has_other_file(view: ClusterView, leader: str) -> bool:
    """Return whether the leader's hosts file is known to differ from the operator's."""
    report = view.report_of(leader)
    return report is not None and not view.cluster["digest"].startswith(report["hosts_digest"] or "")


def _has_newer_file(view: ClusterView, work: Work, uptime: float) -> bool:
    """Return whether the leader's hosts file was written after its process had started, by its own clock."""
    report = view.report_of(work.leader)
    if report is None or report["hosts_modified"] is None:
        return False
    started_at = (report["reported_at"] or work.now) - (report["uptime_seconds"] or uptime)
    return report["hosts_modified"] > started_at


def _without_accepted(
    disabled: t.Mapping[str, list[str]], current: t.Mapping[str, list[str]], work: Work, uptime: float
) -> dict[str, list[str]]:
    """Correct the list for the work that the leader has handed out. Its own file may have had the change first."""
    corrected = dict(disabled)
    for work_type, items in work.types.items():
        for name, age in items["claimed_by"].items():
            if name in current and age < uptime:
                corrected[name] = [kind for kind in corrected.get(name, current[name]) if kind != work_type]
    return corrected
