# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the work that RingRift's orchestrator does in its own process.

That is a gauntlet, the preparation of a training, and the hand-over of its model. No route reports this work:
`gauntlet_running` only searches for processes, and the leader forgets a claim after an hour. But the orchestrator logs
each item that it claims, and `/loops/status` shows when its loop `worker_pull` last finished a round. That loop
executes an item and reports the result within one round. A gauntlet's thread may outlast a round that has timed out.
"""

from __future__ import annotations

import contextlib
import os
import re
import stat
import time
import typing as t

from .._cluster.view import Json, as_mapping, epoch_seconds
from .._node import procfs
from .busy import JobKind
from .job_processes import Job

LOOPS_PATH, LOOPS_TIMEOUT = "/loops/status", 3.0
# A training or a gauntlet takes up to four hours. Older lines are ignored, in case an end was not logged.
MAX_AGE = 5 * 3600.0
# The upload of a model is given up after 600 s, and the report after 15 s.
HANDOVER_SECONDS = 660.0
# The orchestrator rotates its own log at 10 MB.
MAX_LOG_BYTES, ROTATED_LOGS = 16 * 1024 * 1024, 5
_OWN_LOG = re.compile(r".*/p2p_orchestrator[^/]*\.log( \(deleted\))?")
_TIMESTAMP = re.compile(r"(\d{4})-(\d\d)-(\d\d)[ T](\d\d):(\d\d):(\d\d)")

_LOOP_START = "Worker pull loop starting"
_CLAIM = re.compile(r"\[WorkerPull\] (?:Claimed work|Processing batch item) \S+: (\w+)")
_TRAINING_START = "Executing training work"
_GAUNTLET_START = re.compile(r"Executing gauntlet work \S+: (.+) \(")
# The gauntlet's own thread logs this, so it also appears after a round has timed out.
_GAUNTLET_SUMMARY = re.compile(r"GAUNTLET SUMMARY: (.+)")
# These are about the current item.
_GAUNTLET_ENDS = ("Gauntlet completed: ", "Gauntlet execution error", "Gauntlet modules not available")
_ITEM_ENDS = ("Training completed successfully", "Training failed: ", "Training subprocess ", "[worker_pull] _run_once")
# Searching a large log for these is much faster than matching each line.
_MARKERS = (_LOOP_START, "[WorkerPull] ", "Executing ", "GAUNTLET SUMMARY", "Gauntlet ", "Training ", "[worker_pull] ")


class Claim(t.NamedTuple):
    """The item that the orchestrator has claimed last."""

    work_type: str
    claimed_at: float
    # The time of the last line about it.
    logged_at: float
    stage: t.Literal["preparing", "running", "ended"] = "preparing"


class LoggedWork(t.NamedTuple):
    """What the log shows of one orchestrator's work."""

    claim: Claim | None
    # The model and the start of each gauntlet that has not ended.
    gauntlets: list[tuple[str, float]]


def parse(lines: t.Iterable[tuple[float, str]]) -> LoggedWork:
    """Return the state of the work after these log lines, each of which comes with its time. Pure."""
    claim: Claim | None = None
    gauntlets: list[tuple[str, float]] = []
    current = None
    for logged_at, line in lines:
        if _LOOP_START in line:
            # `/admin/restart` starts the orchestrator again in the same process.
            claim, gauntlets = None, []
        elif claimed := _CLAIM.search(line):
            claim = Claim(claimed[1], logged_at, logged_at)
        elif started := _GAUNTLET_START.search(line):
            current = (_model_name(started[1]), logged_at)
            gauntlets.append(current)
        elif summary := _GAUNTLET_SUMMARY.search(line):
            # Of several with the same model, the newest may be the current one, whose next line must end no other.
            ended = next((gauntlet for gauntlet in reversed(gauntlets) if gauntlet[0] == summary[1].strip()), None)
            gauntlets = [gauntlet for gauntlet in gauntlets if gauntlet is not ended]
        elif any(text in line for text in _GAUNTLET_ENDS):
            gauntlets = [gauntlet for gauntlet in gauntlets if gauntlet is not current]
            claim = claim and claim._replace(logged_at=logged_at, stage="ended")
        elif claim and _TRAINING_START in line:
            claim = claim._replace(logged_at=logged_at, stage="running")
        elif claim and any(text in line for text in _ITEM_ENDS):
            claim = claim._replace(logged_at=logged_at, stage="ended")
    return LoggedWork(claim, gauntlets)


def _model_name(path: str) -> str:
    return os.path.splitext(os.path.basename(path))[0]


def is_unreported(claim: Claim, loops: Json | None, now: float) -> bool:
    """Return whether the orchestrator still works on a claim. `loops` is None if it did not respond. Pure."""
    statistics = as_mapping(as_mapping(as_mapping((loops or {}).get("loops")).get("worker_pull")).get("stats"))
    if "last_success_time" not in statistics:
        return claim.stage == "running" or now - claim.logged_at < HANDOVER_SECONDS
    round_ends = (epoch_seconds(statistics.get(key)) or 0.0 for key in ("last_success_time", "last_error_time"))
    return max(round_ends) < claim.claimed_at


def running(
    orchestrator: int, jobs: t.Iterable[Job], read_loops: t.Callable[[], Json | None], proc_root: str = "/proc"
) -> list[Job] | None:
    """Return an orchestrator's internal jobs, or None if its log shows no work at all, and so proves nothing.

    `jobs` are the node's job processes, and `read_loops` requests LOOPS_PATH.
    """
    process, now = procfs.process(orchestrator, proc_root), time.time()
    if process is None:
        return []
    # The log's times are rounded down to seconds.
    claim, gauntlets = parse(_logged_lines(orchestrator, max(process.started_at - 1, now - MAX_AGE), proc_root))
    if not (claim or gauntlets):
        return None
    found: list[tuple[JobKind, float | None]] = [("gauntlet", started_at) for _model, started_at in gauntlets]
    if claim and claim.work_type != "selfplay":
        starts = [started_at for _model, started_at in gauntlets]
        starts += [job.started_at or 0.0 for job in jobs if job.kind in ("training", "handover")]
        # The start of a process is only known to a second.
        is_counted = any(started_at >= claim.claimed_at - 1 for started_at in starts)
        if not is_counted and is_unreported(claim, read_loops(), now):
            found.append(_as_job(claim))
    return [Job(orchestrator, process.start_ticks, kind, is_internal=True, started_at=since) for kind, since in found]


def _as_job(claim: Claim) -> tuple[JobKind, float | None]:
    """Return the kind and the start of a claimed item that has no process."""
    if claim.work_type != "training":
        return "gauntlet" if claim.work_type == "gauntlet" else "other", claim.claimed_at
    if claim.stage == "preparing":
        return "training", claim.claimed_at
    return "handover", claim.logged_at if claim.stage == "ended" else None


def _logged_lines(pid: int, since: float, proc_root: str) -> list[tuple[float, str]]:
    """Return the lines about work in the orchestrator's own log and its rotated copies, oldest first."""
    lines: list[str] = []
    for path, flags in _log_files(pid, proc_root):
        older = _marked_lines(path, flags, since)
        if older is None:
            break
        lines = older + lines
    with _time_zone(procfs.environment(pid, proc_root).get("TZ")):
        timed = [(_time_of(line), line) for line in dict.fromkeys(lines)]
    return [(logged_at, line) for logged_at, line in timed if logged_at >= since]


def _log_files(pid: int, proc_root: str) -> t.Iterator[tuple[str, int]]:
    """Yield the paths at which the log and its older parts would be, newest first, with the flags to open them."""
    folder, numbers = f"{proc_root}/{pid}/fd", []
    with contextlib.suppress(OSError):
        numbers = os.listdir(folder)
    for number in numbers:
        log = procfs.descriptor_target(pid, int(number), proc_root) or ""
        if _OWN_LOG.fullmatch(log):
            # The descriptor also leads to a log that has been deleted.
            yield f"{folder}/{number}", 0
            yield from ((f"{log}.{copy}", os.O_NOFOLLOW) for copy in range(1, ROTATED_LOGS + 1))
            return


def _marked_lines(path: str, flags: int, since: float) -> list[str] | None:
    """Return the lines with one of the markers, or None if this is no file that has been written since then."""
    try:
        with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK | flags), "rb") as log:
            status = os.fstat(log.fileno())
            if not stat.S_ISREG(status.st_mode) or status.st_mtime < since:
                return None
            log.seek(max(0, status.st_size - MAX_LOG_BYTES))
            content = log.read(MAX_LOG_BYTES)
    except OSError:
        return None
    starts = set()
    for marker in map(str.encode, _MARKERS):
        position = content.find(marker)
        while position >= 0:
            starts.add(content.rfind(b"\n", 0, position) + 1)
            position = content.find(marker, position + 1)
    return [content[start : start + 500].partition(b"\n")[0].decode("utf-8", "replace") for start in sorted(starts)]


def _time_of(line: str) -> float:
    """Return the time at the beginning of a line, or 0 if it has none, such as a line of a job's quoted output."""
    match = _TIMESTAMP.match(line)
    with contextlib.suppress(OverflowError, ValueError):
        if match:
            year, month, day, hour, minute, second = map(int, match.groups())
            return time.mktime((year, month, day, hour, minute, second, 0, 0, -1))
    return 0.0


@contextlib.contextmanager
def _time_zone(zone: str | None) -> t.Iterator[None]:
    """Use the orchestrator's time zone for a while. It logs local times, and may have a `TZ` that SSH lacks."""

    def use(name: str | None) -> None:
        if name != os.environ.get("TZ"):
            os.environ.pop("TZ", None)
            os.environ.update({} if name is None else {"TZ": name})
            time.tzset()

    previous = os.environ.get("TZ")
    use(zone)
    try:
        yield
    finally:
        use(previous)
