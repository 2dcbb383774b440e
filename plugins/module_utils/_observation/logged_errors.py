# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the log of RingRift's orchestrator for errors, and for warnings that repeat. They only explain findings."""

from __future__ import annotations

import re
import time
import typing as t

from .._node import secrets
from .._release import installed
from .._ringrift.log import ENTRY, FAILED_JOB, HARMLESS_ERRORS
from . import orchestrator_log
from .observed_node import ObservedNode
from .schema import LoggedError

# Older entries are dropped. Most background loops run at least every five minutes.
MAX_AGE = 1800.0
MAX_REPORTED, MAX_LENGTH = 40, 300
# This many lines of a failed process are quoted, and joined in this way.
QUOTED_LINES, LINE_SEPARATOR = 4, " | "
# RingRift only shortens an output that has at least this many characters.
_CUT_LENGTH = 200
# An entry is over once it has been absent for this many seconds, and for this multiple of its usual interval.
QUIET_SECONDS, QUIET_INTERVALS = 120.0, 2.5
# These libraries log an error for each peer that they can't reach, and every request is logged.
_IGNORED_LOGGERS = ("swim.", "paramiko.", "aiohttp.access")
# The orchestrator logs many exceptions at a low level. They count as warnings.
_FAILURE = re.compile(r"[Ee]rror|[Ff]ailed|[Ee]xception")
_FRAME = re.compile(r'\s+File "(?P<path>.*)", line (?P<line>\d+)(, in (?P<function>\S+))?')
_TRACEBACK = "Traceback (most recent call last)"
# Two entries are the same error if they only differ in words with digits, such as IDs, times and most node names.
_VARIABLE = re.compile(r"[\w./:-]*\d[\w./:-]*")
# RingRift names each board in this way, such as `hex8_2p`.
_BOARD = re.compile(r"(?<![a-z\d])[a-z]+\d*_\dp(?![a-z\d])")
# A job's output can be any text, so only the lines about requests are left in systemd's journal.
_JOURNAL_PATTERN = r"^(?!.* - aiohttp\.access - )"


class _Entry(t.NamedTuple):
    """An entry of the log, and the lines that follow it."""

    error: LoggedError
    lines: list[str]
    # The first of the lines is the start of a job's output, which the entry's own line has.
    is_job: bool


def of_running_process(node: ObservedNode) -> list[LoggedError]:
    """Return the entries at the end of the log that the running process has written. Raises TimeoutError."""
    if not node.main or installed.orchestrator_kind(node.files, node.folder) != "field":
        return []
    logs = orchestrator_log.recent_logs(node, _JOURNAL_PATTERN, MAX_AGE)
    return [masked(error, f"{node.folder}/") for error in summarize(logs, node.main["started_at"] or 0.0, time.time())]


def masked(error: LoggedError, path_prefix: str = "") -> LoggedError:
    """Return an entry without secrets, shortened for a report. Pure."""
    return {
        **error,
        "message": secrets.mask_text(error["message"])[:MAX_LENGTH],
        "exception": error["exception"] and secrets.mask_text(error["exception"])[:MAX_LENGTH],
        "place": error["place"] and error["place"].replace(path_prefix, "")[:MAX_LENGTH],
    }


def board_in(text: str) -> str:
    """Return the board that a text names, such as `hex8_2p`, or an empty string. Pure."""
    match = _BOARD.search(text)
    return match[0] if match else ""


def is_current(error: LoggedError, now: float) -> bool:
    """Return whether an entry is still being logged. Pure."""
    interval = (error["last"] - error["first"]) / max(1, error["count"] - 1)
    return now - error["last"] <= max(QUIET_SECONDS, QUIET_INTERVALS * interval)


def summarize(logs: t.Iterable[t.Iterable[str]], oldest: float, now: float) -> list[LoggedError]:
    """Group the entries since `oldest`, current errors first. Several logs may have the same entries. Pure."""
    groups: dict[tuple[str, str], list[_Entry]] = {}
    for entry in sorted((entry for log in logs for entry in _entries(log)), key=lambda entry: entry.error["last"]):
        message = entry.error["message"][:MAX_LENGTH]
        if entry.error["last"] >= max(oldest, now - MAX_AGE):
            board = board_in(message) if "training" in message.lower() else ""
            groups.setdefault((_VARIABLE.sub("", message), board), []).append(entry)
    errors: list[LoggedError] = []
    for entries in groups.values():
        times = {entry.error["last"] for entry in entries}
        # A background loop only logs the traceback of its first failure.
        quoted = next(filter(_has_output, reversed(entries)), entries[-1])
        if len(times) > 1 or quoted.error["level"] == "error":
            errors.append({**_with_output(quoted), "count": len(times), "first": min(times), "last": max(times)})
    errors.sort(key=lambda error: (not is_current(error, now), error["level"] == "warning", -error["count"]))
    return errors[:MAX_REPORTED]


def _entries(lines: t.Iterable[str]) -> list[_Entry]:
    """Return the warnings and errors."""
    entries: list[_Entry] = []
    following: list[str] = []
    job_failed_at = ""
    for line in lines:
        match = ENTRY.search(line, 0, 4 * MAX_LENGTH)
        # A job's own log lines are older than the entry that quotes them.
        if not match or line[: match.start()] < job_failed_at:
            following.append(line)
            continue
        error, job = _entry(match, line), FAILED_JOB.match(match["message"])
        following = [line[match.start("message") + job.end() :]] if job else []
        job_failed_at = line[: match.start()] if job else ""
        if error:
            error["message"] = (job[1] or job[2]) if job else error["message"]
            entries.append(_Entry(error, following, bool(job)))
    return entries


def _has_output(entry: _Entry) -> bool:
    """Return whether the lines after an entry belong to it. Other code prints to the same log."""
    has_traceback = any(_TRACEBACK in line or _FRAME.match(line) for line in entry.lines)
    return entry.is_job or has_traceback or entry.error["message"].rstrip().endswith(":")


def _with_output(entry: _Entry) -> LoggedError:
    if not _has_output(entry):
        return entry.error
    place = None
    for frame in filter(None, map(_FRAME.match, entry.lines)):
        if "/lib/python" not in frame["path"]:
            position = f"{frame['path']}:{frame['line']}"
            place = f"{frame['function']} ({position})" if frame["function"] else position
    lines = _without_cut_start(entry.lines) if entry.is_job else entry.lines
    return {**entry.error, "exception": end_of(lines), "place": place}


def _without_cut_start(lines: t.Sequence[str]) -> t.Sequence[str]:
    """Drop the start of a job's output if RingRift may have cut it, and with it the name of a secret."""
    is_whole = sum(len(line) + 1 for line in lines) < _CUT_LENGTH
    if any(line.strip() for line in lines[1:]):
        return lines if is_whole and " " in lines[0] else lines[1:]
    return lines if is_whole else lines[0].split(None, 2)[2:]


def end_of(output: t.Sequence[str]) -> str | None:
    """Return the last lines of a failed process as one line, masked and bounded. Pure.

    After a traceback, the first lines name the exception, so they are kept too if many follow.
    """
    lines: list[str] = []
    has_traceback = is_in_frame = False
    masked_lines = secrets.mask_tail("\n".join(line[: 4 * MAX_LENGTH] for line in output)).splitlines()
    for line in masked_lines:
        if _FRAME.match(line) or _TRACEBACK in line:
            lines, has_traceback, is_in_frame = [], True, True
        elif not (is_in_frame and line.startswith(" ")) and any(map(str.isalnum, line)):
            lines.append(line.strip())
            is_in_frame = False
    if has_traceback and len(lines) > QUOTED_LINES:
        del lines[QUOTED_LINES - 1 : -1]
    # RingRift cuts some outputs in the middle of their traceback.
    lines = lines[-QUOTED_LINES:] or [line.strip() for line in masked_lines if line.strip()][-1:]
    room = MAX_LENGTH - len(LINE_SEPARATOR) * (len(lines) - 1)
    length = fair_length(lines, room)
    return LINE_SEPARATOR.join(line if len(line) <= length else f"{line[: length - 1]}…" for line in lines) or None


def fair_length(lines: t.Sequence[str], room: int) -> int:
    """Return the length to which the longest lines must be cut, so that all of them fit into `room`. Pure."""
    lengths = sorted(map(len, lines))
    for number, length in enumerate(lengths):
        share = (room - sum(lengths[:number])) // (len(lengths) - number)
        if length > share:
            return share
    return room


def _entry(match: re.Match[str], line: str) -> LoggedError | None:
    if match["logger"].startswith(_IGNORED_LOGGERS) or HARMLESS_ERRORS.match(match["message"]):
        return None
    if match["level"] in ("DEBUG", "INFO") and not _FAILURE.search(match["message"]):
        return None
    logged_at = orchestrator_log.time_of(line[: match.start()])
    if logged_at is None:
        return None
    return {
        "level": "error" if match["level"] in ("ERROR", "CRITICAL") else "warning",
        "logger": match["logger"][:MAX_LENGTH],
        "message": match["message"],
        "exception": None,
        "place": None,
        "count": 1,
        "first": logged_at,
        "last": logged_at,
    }
