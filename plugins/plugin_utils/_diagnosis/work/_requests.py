# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The first outcome: when did the leader last accept a worker's request for work? Pure.

A worker that gets nothing from the leader starts self-play by itself, so a busy GPU does not show that.
"""

import typing as t

from ....module_utils._observation.schema import Observation
from ..._base import _text
from ..._facts._facts import process_age
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .. import _activity, _commands
from .._activity import Period
from .._view import ClusterView
from ..node import _gpus
from . import _leader_port, _leaders_list, _logs, _queue
from ._workers import Work, can_do, disabled_work, takes_work

#: From this GPU utilization, RingRift's worker asks for no work.
BUSY_PERCENT = 90.0  # NO_WORK.seems_busy
# From these percentages, it reports itself as unhealthy, and the leader sends it no jobs.
DISK_PERCENT, MEMORY_PERCENT = 70.0, 75.0
# A worker counts the time without an accepted request from a point within this many seconds after its start.
START_SECONDS = 180.0
# It logs that time after five minutes, so the log of a younger process than this proves nothing.
SILENT_SECONDS = 600.0


class Obstacle(t.NamedTuple):
    """A state that explains why a worker gets no work. Each is normal for a while, so none is a finding by itself."""

    cause: Cause
    evidence: str


def failures(view: ClusterView, work: Work) -> t.Iterator[tuple[str, Finding]]:
    """Yield each worker with room for a job whose requests the leader does not accept."""
    for name, period in view.activity["unserved"].items():
        if not (work.queue and name in work.nodes) or _leaders_list.is_refused(view, work, name):
            continue
        if _leader_port.is_reported(view, work, name):
            continue
        reason = _why_unserved(view, work, name) if _asks_for_work(view, work, name) else None
        if reason and _activity.length(period) >= work.limit:
            evidence = f"it has had room for a job for {_text.format_duration(_activity.length(period))}"
            yield name, explained(view, work, name, "NO_WORK.not_accepted", [evidence, reason])
        elif reason and (work.nodes[name]["journal"]["unaccepted_seconds"] or 0.0) >= work.limit:
            yield name, _findings.make("NO_WORK.not_accepted_recently", name, [reason])


def has_ended(view: ClusterView, work: Work, name: str, since: float) -> bool:
    """Return whether the leader has accepted a request of the node since then."""
    node = work.nodes[name]
    has_usable_log = "journal" not in node["errors"] and (process_age(node) or 0.0) >= SILENT_SECONDS
    is_served = has_usable_log and work.queue is not None and _why_unserved(view, work, name) is None
    return is_served or _accepted_at(work, name) > since


def _accepted_at(work: Work, name: str) -> float:
    """Return when the leader last accepted a request of the node, or 0. A restart only resets the node's own count."""
    node = work.nodes[name]
    ages = [items["claimed_by"][name] for items in work.types.values() if name in items["claimed_by"]]
    logged = node["journal"]["unaccepted_seconds"]
    if logged is not None and logged < (process_age(node) or 0.0) - START_SECONDS:
        ages.append(logged)
    return work.now - min(ages) if ages else 0.0


def periods(view: ClusterView, work: Work) -> dict[str, Period]:
    """Return for how long each worker has been without an accepted request, although it had room for a job."""
    result = {name: period for name, period in view.earlier["unserved"].items() if name in view.members}
    for name in work.nodes if work.queue else ():
        earlier = result.pop(name, None)
        if _asks_for_work(view, work, name) and _why_unserved(view, work, name):
            since = _activity.extended(earlier, work.now, work.limit)["since"]
            result[name] = Period(since=max(since, _accepted_at(work, name)), seen=work.now)
        elif earlier and not has_ended(view, work, name, earlier["seen"]):
            result[name] = _activity.paused(earlier, work.now)
    return {} if work.is_halted else result


def _asks_for_work(view: ClusterView, work: Work, name: str) -> bool:
    node, host, report = work.nodes[name], view.cluster["hosts"][name], view.report_of(name)
    gpus = _gpus.count(node, host)
    is_loaded = report is not None and (report["gpu_percent"] or 0.0) >= BUSY_PERCENT
    is_computing = is_loaded and not _gpus.are_unused(node, host)
    return bool(gpus and gpus["ready"]) and takes_work(node, host) and work.has_room(name) and not is_computing


def _why_unserved(view: ClusterView, work: Work, name: str) -> str | None:
    """Return what shows that the leader accepts no request of a node, if anything does."""
    node = work.nodes[name]
    if seconds := node["journal"]["unaccepted_seconds"]:
        return f"the leader last accepted its request for work {_text.format_duration(seconds)} ago"
    # A worker only logs that while it knows the leader.
    if _other_leaders(node, work) is not None:
        return "it does not know whom to ask for work"
    may_train = "training" not in disabled_work(view.cluster["hosts"][name]) and can_do(node, "training")
    if may_train and _queue.has_training_for(work, name):
        return "trainings are waiting, but the leader hands it no work"
    return None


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
    logged = _logs.current_error(node)
    reasons = _logs.refusals(view, work, [name]) or logged.evidence
    return _findings.make(cause, name, [*evidence, *reasons], names, first=_commands.quote_command(node, logged.text))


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
