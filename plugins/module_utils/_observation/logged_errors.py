# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the log of RingRift's orchestrator for errors, and for warnings and failed requests that repeat."""

from __future__ import annotations

import re
import typing as t

from .._node import secrets
from .._release import installed
from . import orchestrator_log
from .observed_node import ObservedNode
from .schema import LoggedError

# Entries are counted for this many seconds before the latest. Most background loops run at least every five minutes.
COUNTED_SECONDS = 1800.0
# systemd's journal is only read this far back, because it is slow.
JOURNAL_SECONDS = 3600.0
MAX_REPORTED, MAX_LENGTH = 40, 300
_ENTRY = re.compile(r" - (?P<logger>\S+) - (?P<level>DEBUG|INFO|WARNING|ERROR|CRITICAL) - (?P<message>.*)")
_FAILED_REQUEST = re.compile(r'"(?P<request>[A-Z]+ /[^ ?"]*)\S* HTTP/[\d.]+" (?P<status>400|5\d\d) ')
_SEVERE = ("ERROR", "CRITICAL")
# The orchestrator logs many exceptions at a low level. They count as warnings.
_FAILURE = re.compile(r"[Ee]rror|[Ff]ailed|[Ee]xception")
_FRAME = re.compile(r'\s+File "(?P<path>.*)", line (?P<line>\d+), in (?P<function>\S+)')
_EXCEPTION = re.compile(r"[\w.]*(?:Error|Exception)\b")
# Two entries are the same error if they only differ in words with digits, such as IDs, times and most node names.
_VARIABLE = re.compile(r"[\w./:-]*\d[\w./:-]*")
# This selects the lines of systemd's journal that `_entries` can use.
_JOURNAL_PATTERN = rf' - (WARNING|ERROR|CRITICAL) - |" (400|5\d\d) |^\s+File "|{_FAILURE.pattern}'


def of_running_process(node: ObservedNode) -> list[LoggedError]:
    """Return the entries at the end of the log that the running process has written. Raises TimeoutError."""
    if not node.main or installed.orchestrator_kind(node.files, node.folder) != "field":
        return []
    logs = orchestrator_log.recent_logs(node, _JOURNAL_PATTERN, JOURNAL_SECONDS)
    return [masked(error, f"{node.folder}/") for error in summarize(logs, node.main["started_at"] or 0.0)]


def masked(error: LoggedError, path_prefix: str = "") -> LoggedError:
    """Return an entry without secrets, shortened for a report. Pure."""
    return {
        **error,
        "message": secrets.mask_text(error["message"])[:MAX_LENGTH],
        "exception": error["exception"] and secrets.mask_text(error["exception"])[:MAX_LENGTH],
        "place": error["place"] and error["place"].replace(path_prefix, "")[:MAX_LENGTH],
    }


def summarize(logs: t.Iterable[t.Iterable[str]], oldest: float) -> list[LoggedError]:
    """Group the entries since `oldest`, errors first. Several logs may have the same entries. Pure."""
    groups: dict[str, list[LoggedError]] = {}
    for entry in sorted((entry for log in logs for entry in _entries(log)), key=lambda entry: entry["last"]):
        if entry["last"] >= oldest:
            groups.setdefault(_VARIABLE.sub("", entry["message"][:MAX_LENGTH]), []).append(entry)
    errors: list[LoggedError] = []
    for entries in groups.values():
        times = {entry["last"] for entry in entries if entries[-1]["last"] - entry["last"] <= COUNTED_SECONDS}
        # A background loop only logs the traceback of its first failure.
        traced = next((entry for entry in reversed(entries) if entry["exception"] or entry["place"]), entries[-1])
        if len(times) > 1 or traced["level"] == "error":
            errors.append({**traced, "count": len(times), "first": min(times), "last": max(times)})
    return sorted(errors, key=lambda error: (error["level"] == "warning", -error["count"]))[:MAX_REPORTED]


def _entries(lines: t.Iterable[str]) -> list[LoggedError]:
    """Return the warnings, errors and failed requests, each with the end of the traceback that follows it."""
    entries: list[LoggedError] = []
    current: LoggedError | None = None
    for line in lines:
        match = _ENTRY.search(line, 0, 4 * MAX_LENGTH)
        if match:
            current = _entry(match, line)
            entries += [current] if current else []
        elif current and _EXCEPTION.match(line):
            current["exception"] = line
        elif current and (frame := _FRAME.match(line)) and "/lib/python" not in frame["path"]:
            current["place"] = f"{frame['function']} ({frame['path']}:{frame['line']})"
    return entries


def _entry(match: re.Match[str], line: str) -> LoggedError | None:
    level: t.Literal["warning", "error", "request"] = "error" if match["level"] in _SEVERE else "warning"
    message = match["message"]
    if match["logger"] == "aiohttp.access":
        request = _FAILED_REQUEST.search(message)
        if not request:
            return None
        level, message = "request", f"{request['request']} failed with status {request['status']}"
    elif match["level"] in ("DEBUG", "INFO") and not _FAILURE.search(message):
        return None
    logged_at = orchestrator_log.time_of(line[: match.start()])
    if logged_at is None:
        return None
    return {
        "level": level,
        "logger": match["logger"][:MAX_LENGTH],
        "message": message,
        "exception": None,
        "place": None,
        "count": 1,
        "first": logged_at,
        "last": logged_at,
    }
