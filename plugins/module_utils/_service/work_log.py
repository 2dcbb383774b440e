# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from the log of RingRift's orchestrator which items it has claimed, and what has become of them."""

from __future__ import annotations

import contextlib
import os
import re
import stat
import time
import typing as t

from .._node import command, procfs
from .._ringrift.layout import OWN_LOG
from .._ringrift.log import (
    BATCH_CLAIM,
    CLAIM,
    GAUNTLET_ENDS,
    GAUNTLET_START,
    GAUNTLET_SUMMARY,
    ITEM_ENDS,
    LOOP_START,
    ROUND_TIMEOUT,
    TRAINING_FAILURE,
    TRAINING_START,
    WORK_MARKERS,
)

# A training or a gauntlet takes up to four hours. Older lines are ignored, in case an end was not logged.
MAX_AGE = 5 * 3600.0
MAX_TRAININGS = 20
# The orchestrator rotates its own log at 10 MB.
MAX_LOG_BYTES, ROTATED_LOGS = 16 * 1024 * 1024, 5
JOURNAL_TIMEOUT = 5.0
# The type of a claim whose item is not known yet.
UNKNOWN_TYPE = "unknown"
_TIMESTAMP = re.compile(r"(\d{4})-(\d\d)-(\d\d)[ T](\d\d):(\d\d):(\d\d)")


class Claim(t.NamedTuple):
    """The item that the orchestrator has claimed last."""

    work_type: str
    claimed_at: float
    # The time of the last line about it.
    logged_at: float
    stage: t.Literal["preparing", "running", "ended", "abandoned"] = "preparing"


class LoggedTraining(t.TypedDict):
    """A training that the worker has claimed."""

    claimed_at: float
    # When the worker stopped waiting for it, and the time limit that it then named. Both are None otherwise.
    abandoned_at: float | None
    time_limit: float | None
    has_failed: bool


class LoggedWork(t.NamedTuple):
    """What the log shows of one orchestrator's work."""

    claim: Claim | None
    # The model and the start of each gauntlet that has not ended.
    gauntlets: list[tuple[str, float]]
    trainings: list[LoggedTraining]


def parse(lines: t.Iterable[tuple[float, str]]) -> LoggedWork:
    """Return the state of the work after these log lines, each of which comes with its time. Pure."""
    claim: Claim | None = None
    gauntlets: list[tuple[str, float]] = []
    trainings: list[LoggedTraining] = []
    current = None
    for logged_at, line in lines:
        if LOOP_START in line:
            # `/admin/restart` starts the orchestrator again in the same process.
            claim, gauntlets = None, []
        elif work_type := _claimed_type(line, claim):
            claim = Claim(work_type, logged_at, logged_at)
            if work_type == "training":
                trainings.append(
                    LoggedTraining(claimed_at=logged_at, abandoned_at=None, time_limit=None, has_failed=False)
                )
        if started := GAUNTLET_START.search(line):
            current = (_model_name(started[1]), logged_at)
            gauntlets.append(current)
        elif summary := GAUNTLET_SUMMARY.search(line):
            # Of several with the same model, the newest may be the current one, whose next line must end no other.
            ended = next((gauntlet for gauntlet in reversed(gauntlets) if gauntlet[0] == summary[1].strip()), None)
            gauntlets = [gauntlet for gauntlet in gauntlets if gauntlet is not ended]
        elif any(text in line for text in GAUNTLET_ENDS):
            gauntlets = [gauntlet for gauntlet in gauntlets if gauntlet is not current]
            claim = claim and claim._replace(logged_at=logged_at, stage="ended")
        elif claim and TRAINING_START in line:
            claim = claim._replace(logged_at=logged_at, stage="running")
        elif claim and any(text in line for text in ITEM_ENDS):
            if claim.work_type == "training" and TRAINING_FAILURE in line:
                trainings[-1]["has_failed"] = True
            claim = claim._replace(logged_at=logged_at, stage="ended")
        elif claim and (timeout := ROUND_TIMEOUT.search(line)):
            if claim.work_type == "training" and _is_in_round(claim, logged_at, float(timeout[1])):
                trainings[-1].update({"abandoned_at": logged_at, "time_limit": float(timeout[1])})
            claim = claim._replace(logged_at=logged_at, stage="abandoned")
    return LoggedWork(claim, gauntlets, trainings[-MAX_TRAININGS:])


def _claimed_type(line: str, current: Claim | None) -> str | None:
    """Return the type of work if a line is the first one about an item."""
    if claimed := CLAIM.search(line):
        return claimed[1]
    started = "training" if TRAINING_START in line else "gauntlet" if GAUNTLET_START.search(line) else None
    if current and (current.work_type, current.stage) == (started, "preparing"):
        return None
    return UNKNOWN_TYPE if BATCH_CLAIM in line else started


def _is_in_round(claim: Claim, timed_out_at: float, time_limit: float) -> bool:
    """Return whether a timeout has hit this claim. The failure of a preparation has no line that ends the claim."""
    return claim.stage == "running" or (
        claim.stage != "abandoned" and timed_out_at - claim.claimed_at <= time_limit + 1
    )


def _model_name(path: str) -> str:
    return os.path.splitext(os.path.basename(path))[0]


def read(pid: int, proc_root: str = "/proc") -> list[tuple[float, str]]:
    """Return the orchestrator's recent lines about work, oldest first. Raises TimeoutError.

    The earlier RingRift has them in its own log. Today's only prints them, which ends in a file or in the journal.
    """
    since, process = time.time() - MAX_AGE, procfs.process(pid, proc_root)
    if process is None:
        return []
    targets: dict[int, str] = {}
    with contextlib.suppress(OSError):
        numbers = map(int, os.listdir(f"{proc_root}/{pid}/fd"))
        targets = {number: procfs.descriptor_target(pid, number, proc_root) or "" for number in numbers}

    def timed(lines: t.Iterable[str]) -> list[tuple[float, str]]:
        with _time_zone(procfs.environment(pid, proc_root).get("TZ")):
            pairs = [(_time_of(line), line) for line in dict.fromkeys(lines)]
        return [(logged_at, line) for logged_at, line in pairs if logged_at >= since]

    own_logs = [number for number, target in targets.items() if OWN_LOG.fullmatch(target)]
    own = timed(_file_lines(pid, own_logs[0], targets[own_logs[0]], since, proc_root) if own_logs else ())
    if any(at >= process.started_at - 1 and (LOOP_START in line or CLAIM.search(line)) for at, line in own):
        return own
    printed: list[str] = []
    for target, number in {targets.get(number, ""): number for number in (1, 2)}.items():
        if target.startswith("/") and not target.startswith("/dev/"):
            printed += _file_lines(pid, number, target, since, proc_root)
    unit = procfs.unit_of(process.cgroup) or ""
    if unit.endswith(".service") and any(targets.get(number, "").startswith("socket:") for number in (1, 2)):
        printed += _journal_lines(unit)
    return sorted(timed(printed), key=lambda pair: pair[0]) or own


def _file_lines(pid: int, number: int, path: str, since: float, proc_root: str) -> list[str]:
    """Return the marked lines of the file behind a descriptor and of its rotated copies, oldest first."""
    flags, lines = os.O_RDONLY | os.O_NONBLOCK, list[str]()
    with contextlib.suppress(OSError):
        descriptor = procfs.reopen(pid, number, flags, proc_root)
        for copy in range(1, ROTATED_LOGS + 2):
            older = None if descriptor is None else _marked_lines(descriptor, since)
            if older is None:
                break
            lines = older + lines
            descriptor = os.open(f"{path}.{copy}", flags | os.O_NOFOLLOW) if copy <= ROTATED_LOGS else None
    return lines


def _journal_lines(unit: str) -> list[str]:
    """Return a unit's marked lines in systemd's journal. Raises TimeoutError."""
    filters = (f"--unit={unit}", f"--since=-{MAX_AGE:.0f}s", f"--grep={'|'.join(map(re.escape, WORK_MARKERS))}")
    try:
        output = command.run(["journalctl", *filters, "--output=cat", "--no-pager", "--quiet"], JOURNAL_TIMEOUT).output
    except FileNotFoundError:
        return []
    return [line[:500] for line in output.splitlines()]


def _marked_lines(descriptor: int, since: float) -> list[str] | None:
    """Return the lines with one of the markers, or None if this is no file that has been written since then."""
    try:
        with open(descriptor, "rb") as log:
            status = os.fstat(log.fileno())
            if not stat.S_ISREG(status.st_mode) or status.st_mtime < since:
                return None
            log.seek(max(0, status.st_size - MAX_LOG_BYTES))
            content = log.read(MAX_LOG_BYTES)
    except OSError:
        return None
    starts = set()
    for marker in map(str.encode, WORK_MARKERS):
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
