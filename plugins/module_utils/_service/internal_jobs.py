# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the work that RingRift's orchestrator does in its own process, and the trainings for which it does not wait.

The first is a gauntlet, the preparation of a training, and the hand-over of its model. No route reports this work:
`gauntlet_running` only searches for processes, and the leader forgets a claim after an hour. But the orchestrator logs
each item that it claims, and `/loops/status` shows when its loop `worker_pull` last finished a round. That loop
executes an item and reports the result within one round. A gauntlet's thread and a training's process may outlast a
round that has timed out. A training that the leader has pushed belongs to no round.
"""

from __future__ import annotations

import functools
import time
import typing as t

from .._cluster.view import Json, as_mapping, epoch_seconds
from .._node import procfs
from . import work_log
from .busy import JobKind
from .job_processes import Job
from .work_log import Claim, LoggedTraining

LOOPS_TIMEOUT = 3.0
# The upload of a model is given up after 600 s, and the report after 15 s.
HANDOVER_SECONDS = 660.0
# A worker without an item finishes a round within this many seconds.
IDLE_ROUND_SECONDS = 30.0
# The start of a process is only known to a second, and the log's times are rounded down to seconds.
PRECISION = 1.0


class OwnWork(t.NamedTuple):
    """What one orchestrator does with its items."""

    # This is None if its log shows no work at all, and so proves nothing.
    internal: list[Job] | None
    # The PIDs of the trainings whose models it will not deliver.
    unawaited: t.Collection[int] = ()
    # These include the trainings of the node's earlier orchestrators.
    trainings: t.Sequence[LoggedTraining] = ()


def is_unreported(claim: Claim, loops: Json | None, now: float) -> bool:
    """Return whether the orchestrator still works on a claim. `loops` is None if it did not respond. Pure."""
    round_end = _last_round_end(loops)
    if round_end is not None:
        return round_end < claim.claimed_at
    return claim.stage == "running" or (claim.stage != "abandoned" and now - claim.logged_at < HANDOVER_SECONDS)


def _last_round_end(loops: Json | None) -> float | None:
    statistics = as_mapping(as_mapping(as_mapping((loops or {}).get("loops")).get("worker_pull")).get("stats"))
    if "last_success_time" not in statistics:
        return None
    return max(epoch_seconds(statistics.get(key)) or 0.0 for key in ("last_success_time", "last_error_time"))


def running(
    orchestrator: int, jobs: t.Sequence[Job], read_loops: t.Callable[[], Json | None], proc_root: str = "/proc"
) -> OwnWork:
    """Return an orchestrator's work. `jobs` are the node's job processes, and `read_loops` calls `api.loops`."""
    process, now = procfs.process(orchestrator, proc_root), time.time()
    if process is None:
        return OwnWork([])
    loops = functools.lru_cache(maxsize=None)(read_loops)
    try:
        lines = work_log.read(orchestrator, proc_root)
    except OSError:
        # Without the log, any round that takes long may be that of an item.
        is_busy = is_unreported(Claim(work_log.UNKNOWN_TYPE, now - IDLE_ROUND_SECONDS, now), loops(), now)
        return OwnWork([Job(orchestrator, process.start_ticks, "other", is_internal=True)] if is_busy else None)
    claim, gauntlets, _trainings = work_log.parse(line for line in lines if line[0] >= process.started_at - PRECISION)
    unawaited = [job.pid for job in jobs if job.saves_candidate and not _may_await(job, claim, loops(), now)]
    found: list[tuple[JobKind, float | None]] = [("gauntlet", started_at) for _model, started_at in gauntlets]
    if claim and claim.work_type != "selfplay":
        starts = [started_at for _model, started_at in gauntlets]
        awaited = (job for job in jobs if job.kind in ("training", "handover") and job.pid not in unawaited)
        starts += [job.started_at or 0.0 for job in awaited]
        is_counted = any(started_at >= claim.claimed_at - PRECISION for started_at in starts)
        if not is_counted and is_unreported(claim, loops(), now):
            found.append(_as_job(claim))
    internal = [Job(orchestrator, process.start_ticks, kind, is_internal=True, started_at=at) for kind, at in found]
    return OwnWork(internal if claim or gauntlets else None, unawaited, work_log.parse(lines).trainings)


def _may_await(training: Job, claim: Claim | None, loops: Json | None, now: float) -> bool:
    """Return whether the orchestrator may be waiting for a training. Without evidence, it is."""
    if claim:
        return claim.work_type == "training" and is_unreported(claim, loops, now)
    return (_last_round_end(loops) or 0.0) <= (training.started_at or now) + 2 * PRECISION


def with_own_work(jobs: t.Iterable[Job], own: t.Sequence[OwnWork]) -> list[Job]:
    """Return the job processes, with each training marked for which none of the orchestrators waits. Pure."""
    return [job._replace(is_unawaited=bool(own) and all(job.pid in work.unawaited for work in own)) for job in jobs]


def _as_job(claim: Claim) -> tuple[JobKind, float | None]:
    """Return the kind and the start of a claimed item that has no process."""
    if claim.work_type != "training":
        return "gauntlet" if claim.work_type == "gauntlet" else "other", claim.claimed_at
    if claim.stage == "preparing":
        return "training", claim.claimed_at
    return "handover", claim.logged_at if claim.stage == "ended" else None
