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
from . import orchestrator_log
from .observed_node import ObservedNode
from .schema import LoggedError

# Older entries are dropped. Most background loops run at least every five minutes.
MAX_AGE = 1800.0
MAX_REPORTED, MAX_LENGTH = 40, 300
# An entry is over once it has been absent for this many seconds, and for this multiple of its usual interval.
QUIET_SECONDS, QUIET_INTERVALS = 120.0, 2.5
_ENTRY = re.compile(r" - (?P<logger>\S+) - (?P<level>DEBUG|INFO|WARNING|ERROR|CRITICAL) - (?P<message>.*)")
# These libraries log an error for each peer that they can't reach, and every request is logged.
_IGNORED_LOGGERS = ("swim.", "paramiko.", "aiohttp.access")
# A healthy orchestrator logs these all the time. It lacks Prometheus, gets no lease unless it is a voter, takes the end
# of any self-play for a failure, and repeats what its queue and the stall probe already show.
_HARMLESS = re.compile(
    r"Failed to start monitoring services|Failed to acquire voter lease quorum|Selfplay \S+ failed: None$"
    r"|Work \S+ (permanently )?failed|\[P2PEventBridge\] Work failed|Event loop blocked|\[RemoteP2PRecovery\]"
)
# The orchestrator logs many exceptions at a low level. They count as warnings.
_FAILURE = re.compile(r"[Ee]rror|[Ff]ailed|[Ee]xception")
_FRAME = re.compile(r'\s+File "(?P<path>.*)", line (?P<line>\d+), in (?P<function>\S+)')
_EXCEPTION = re.compile(r"[\w.]*(?:Error|Exception)\b")
# Two entries are the same error if they only differ in words with digits, such as IDs, times and most node names.
_VARIABLE = re.compile(r"[\w./:-]*\d[\w./:-]*")
# Such an entry goes on with the output of a job. RingRift cuts off its start, and with it the name of any secret.
_FAILED_JOB = re.compile(r"Training failed: .*?(?=, output=)|(DB merge|JSONL\S+NPZ \w+|.* job \S+) failed[^:]*(?=: )")
# This selects the lines of systemd's journal that `_entries` can use.
_JOURNAL_PATTERN = rf' - (WARNING|ERROR|CRITICAL) - |^\s+File "|{_FAILURE.pattern}'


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


def is_current(error: LoggedError, now: float) -> bool:
    """Return whether an entry is still being logged. Pure."""
    interval = (error["last"] - error["first"]) / max(1, error["count"] - 1)
    return now - error["last"] <= max(QUIET_SECONDS, QUIET_INTERVALS * interval)


def summarize(logs: t.Iterable[t.Iterable[str]], oldest: float, now: float) -> list[LoggedError]:
    """Group the entries since `oldest`, current errors first. Several logs may have the same entries. Pure."""
    groups: dict[str, list[LoggedError]] = {}
    for entry in sorted((entry for log in logs for entry in _entries(log)), key=lambda entry: entry["last"]):
        if entry["last"] >= max(oldest, now - MAX_AGE):
            groups.setdefault(_VARIABLE.sub("", entry["message"][:MAX_LENGTH]), []).append(entry)
    errors: list[LoggedError] = []
    for entries in groups.values():
        times = {entry["last"] for entry in entries}
        # A background loop only logs the traceback of its first failure.
        traced = next((entry for entry in reversed(entries) if entry["exception"] or entry["place"]), entries[-1])
        if len(times) > 1 or traced["level"] == "error":
            errors.append({**traced, "count": len(times), "first": min(times), "last": max(times)})
    errors.sort(key=lambda error: (not is_current(error, now), error["level"] == "warning", -error["count"]))
    return errors[:MAX_REPORTED]


def _entries(lines: t.Iterable[str]) -> list[LoggedError]:
    """Return the warnings and errors, each with the end of the traceback that follows it."""
    entries: list[LoggedError] = []
    current: LoggedError | None = None
    job_failed_at = ""
    for line in lines:
        match = _ENTRY.search(line, 0, 4 * MAX_LENGTH)
        # A job's own log lines are older than the entry that quotes them.
        if match and line[: match.start()] >= job_failed_at:
            current = _entry(match, line)
            entries += [current] if current else []
            job = _FAILED_JOB.match(match["message"])
            job_failed_at = line[: match.start()] if job else ""
            if current and job:
                current["message"] = job[0]
        elif current and _EXCEPTION.match(line):
            current["exception"] = line
        elif current and (frame := _FRAME.match(line)) and "/lib/python" not in frame["path"]:
            current["place"] = f"{frame['function']} ({frame['path']}:{frame['line']})"
    return entries


def _entry(match: re.Match[str], line: str) -> LoggedError | None:
    if match["logger"].startswith(_IGNORED_LOGGERS) or _HARMLESS.match(match["message"]):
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
