# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The first outcome: when did the leader last accept a worker's request for work? Pure.

A worker that gets nothing from the leader starts self-play by itself, so a busy GPU does not show that.
"""

from __future__ import annotations

import typing as t

from ....module_utils._observation.schema import Observation
from ..._base import _text
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from ..._observation._facts import has_only_selfplay
from .. import _activity, _commands
from .._activity import Period
from .._view import ClusterView
from ..node import _gpus
from . import _leaders_list, _logs, _queue
from ._workers import Work, disabled_work, takes_work, work_of

#: From this GPU utilization, RingRift's worker asks for no work.
BUSY_PERCENT = 90.0
# From these percentages, it reports itself as unhealthy, and the leader sends it no jobs.
DISK_PERCENT, MEMORY_PERCENT = 70.0, 75.0


class Obstacle(t.NamedTuple):
    """A state that explains why a worker gets no work. Each is normal for a while, so none is a finding by itself."""

    cause: Cause
    evidence: str


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each worker with room for a job whose requests the leader does not accept."""
    work = work_of(view)
    for name, period in view.activity["unserved"].items():
        if not (work.queue and name in work.nodes) or _leaders_list.pending_change(view, name):
            continue
        reason = _why_unserved(view, work, name)
        if reason and _activity.length(period) >= work.limit:
            evidence = f"it has had room for a job for {_text.format_duration(_activity.length(period))}"
            yield explained(view, work, name, "NO_WORK.not_accepted", [evidence, reason])
        elif reason and (work.nodes[name]["journal"]["unaccepted_seconds"] or 0.0) >= work.limit:
            yield _findings.make("NO_WORK.not_accepted_recently", name, [reason])


def periods(view: ClusterView, work: Work) -> dict[str, Period]:
    """Return since when each worker has been without an accepted request, although it had room for a job."""
    result = {name: period for name, period in view.earlier["unserved"].items() if name in view.members}
    for name, node in work.nodes.items() if work.queue else ():
        earlier = result.pop(name, None)
        if _why_unserved(view, work, name):
            ages = [items["claimed_by"].get(name) for items in work.types.values()]
            accepted = [work.now - age for age in (*ages, node["journal"]["unaccepted_seconds"]) if age is not None]
            since = _activity.extended(earlier, work.now, work.limit)["since"]
            result[name] = Period(since=max([since, *accepted]), seen=work.now)
    return {} if work.is_halted else result


def _why_unserved(view: ClusterView, work: Work, name: str) -> str | None:
    """Return what shows that the leader accepts no request of a node, or None if it does or the node needs no work."""
    node, host = work.nodes[name], view.cluster["hosts"][name]
    gpus = _gpus.count(node, host)
    if not (gpus and gpus["ready"] and takes_work(node, host)) or _is_busy(view, work, name):
        return None
    if seconds := node["journal"]["unaccepted_seconds"]:
        return f"the leader last accepted its request for work {_text.format_duration(seconds)} ago"
    # A worker only logs that while it knows the leader.
    if _other_leaders(node, work) is not None:
        return "it does not know whom to ask for work"
    items = work.types.get("training")
    if items and "training" not in disabled_work(host):
        reserved = sum(count for target, count in items["reserved_for"].items() if target != name)
        if items["waiting"] > reserved and (items["oldest_waiting_age"] or 0.0) >= _queue.LONG_WAIT_SECONDS:
            return "trainings are waiting, but the leader hands it no work"
    return None


def _is_busy(view: ClusterView, work: Work, name: str) -> bool:
    node, report = work.nodes[name], view.report_of(name)
    is_loaded = report is not None and (report["gpu_percent"] or 0.0) >= BUSY_PERCENT
    is_computing = is_loaded and not _gpus.are_unused(node, view.cluster["hosts"][name])
    return is_computing or not has_only_selfplay(node) or work.has_internal_work(name)


def _other_leaders(node: Observation, work: Work) -> list[str] | None:
    """Return the leaders that a node names instead of the real one, or None if it names that or does not respond."""
    view = node["view"]
    return view["leaders_seen"] if view and view["answers"] and work.leader not in view["leaders_seen"] else None


def explained(view: ClusterView, work: Work, name: str, cause: Cause, evidence: t.Sequence[str]) -> Finding:
    """Return the finding about a worker without work. It has a more specific cause if the check shows one."""
    node, names = work.nodes[name], {"leader": work.leader or "the leader"}
    obstacle = next(_obstacles(view, work, name), None)
    if obstacle:
        return _findings.make(obstacle.cause, name, [obstacle.evidence, *evidence], names)
    logged = _logs.refusals(view, work, [name]) or _logs.current_error(node)
    return _findings.make(cause, name, [*evidence, *logged], names, first=_commands.log_command(node))


def _obstacles(view: ClusterView, work: Work, name: str) -> t.Iterator[Obstacle]:
    node, report, leaders_report = work.nodes[name], view.report_of(name), view.report_of(work.leader)
    peers = leaders_report["peer_faults"] if leaders_report else None
    if peers is not None and (state := peers.get(name, "unknown")):
        yield Obstacle("NO_WORK.cut_off", f"{work.leader} counts it as {state}")
    if work.queue and (named := _other_leaders(node, work)) is not None:
        followed = _text.join_names(named, 3) if named else "no leader"
        yield Obstacle("NO_WORK.cut_off", f"it follows {followed}, but {work.leader} leads")
    if report is None:
        return
    if report["found_no_gpu"]:
        yield Obstacle("NO_WORK.unseen_gpu", "it reports to the leader that it has no GPU, although one is ready")
    if report["training_jobs"]:
        yield Obstacle("NO_WORK.seems_busy", "it counts a training, but runs none")
    if (report["gpu_percent"] or 0.0) >= BUSY_PERCENT:
        yield Obstacle("NO_WORK.seems_busy", f"it reports a GPU utilization of {report['gpu_percent']:.0f} %")
    disk, memory = report["disk_percent"] or 0.0, report["memory_percent"] or 0.0
    if disk >= DISK_PERCENT or memory >= MEMORY_PERCENT:
        yield Obstacle(
            "NO_WORK.unhealthy", f"it reports {disk:.0f} % of its disk and {memory:.0f} % of its memory in use"
        )
