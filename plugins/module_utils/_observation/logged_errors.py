# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the log of RingRift's orchestrator for errors and bugs, and for warnings and failed requests that repeat."""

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
REJECTED_ARGUMENTS = "has rejected its arguments"
# The texts of Python's exceptions for mistakes in the code.
BUG_MESSAGE = re.compile(
    r"has no attribute|is not defined|cannot access local variable|referenced before assignment|cannot import name"
    r"|unexpected keyword argument|positional argument|is not (subscriptable|callable|iterable|JSON serializable)"
    r"|unsupported operand|not supported between|can't be used in 'await'|unrecognized arguments|invalid choice"
    r"|cannot unpack|values to unpack|index out of range|object (is not|has no)|invalid literal|unhashable type"
    r"|\b(Attribute|Name|Type|Key|Index|Syntax|Import|UnboundLocal|ZeroDivision)Error\b"
    rf"|{REJECTED_ARGUMENTS}"
)
# The leader logs these if it can't fetch the model of a finished training.
LOST_MODEL = re.compile(r"\[ModelFetch\] |Deferring TRAINING_COMPLETED")
_ENTRY = re.compile(r" - (?P<logger>\S+) - (?P<level>DEBUG|INFO|WARNING|ERROR|CRITICAL) - (?P<message>.*)")
_FAILED_REQUEST = re.compile(r'"(?P<request>[A-Z]+ /[^ ?"]*)\S* HTTP/[\d.]+" (?P<status>[45]\d\d) ')
# Other client errors are normal: elections get 403, busy nodes get 429, and anyone may request an unknown path.
_HARMFUL_STATUS = re.compile(
    r".* (400|5\d\d)|POST /(work/add(_batch)?|dispatch_selfplay) 401"
    r"|(GET /work/claim|POST /(work/\w+|start_job|(relay/)?heartbeat|gossip)) (404|405|413)"
)
_SEVERE = ("ERROR", "CRITICAL")
# The orchestrator logs many exceptions at a low level. They count as warnings.
_FAILURE = re.compile(r"[Ee]rror|[Ff]ailed|[Ee]xception")
_FRAME = re.compile(r'\s+File "(?P<path>.*)", line (?P<line>\d+), in (?P<function>\S+)')
_EXCEPTION = re.compile(r"[\w.]*(?:Error|Exception)\b")
# Two entries are the same error if they only differ in words with digits, such as IDs, times and most node names.
_VARIABLE = re.compile(r"[\w./:-]*\d[\w./:-]*")
# Such an entry goes on with the output of a job. Its first line is arbitrary, and often a harmless warning.
_FAILED_JOB = re.compile(
    r"(?P<job>Training failed: .*?(?=, output=)|(?:DB merge|JSONL\S+NPZ \w+) failed(?: for \w+)?(?: \(rc=-?\d+\))?"
    r"|(?:Selfplay|Canonical selfplay|NPZ export|Parity validation) job \S+ failed"
    r"(?: \(exit code -?\d+\))?)(?:, output=|: )(?P<output>.*)"
)
_JOB_CRASH = re.compile(r"^Traceback|\.py: error:|python[\d.]*: ")
_JOB_ERROR = re.compile(r"\b(ERROR|CRITICAL|FATAL)\b|[Ee]rror:|Exception:")
# The job has exited by itself, so its last line may say why.
_EXIT_STATUS = re.compile(r"(exit code |returncode=|rc=)[1-9]")
# RingRift often logs only the first 500 characters of that output.
_CUT_TRACEBACK = "its traceback is cut off before the exception"
# A script prints its usage before the argument that it has rejected.
_USAGE = re.compile(r"usage: (?P<script>\S+)")
# RingRift may cut off the start of that output, and with it the name of a secret. So a word like this one is masked.
_CUT_SECRET = re.compile(
    r"^(?!\d{4}-\d\d-|\S*(?:Error|Exception):)(\S{0,40}?[ =:\"']+)??"
    # The name of a board configuration is no secret.
    r"(?!\w+_[234]p\b)(?=[\w+-]*\d)[\w+-]{8,}(?=$|[\s=,\"']|\.\.\.)"
)
# The orchestrator prints some lines itself, with this prefix.
_PRINTED = "[P2P]"
# This selects the lines of systemd's journal that `_entries` can use.
_JOURNAL_PATTERN = rf' - (WARNING|ERROR|CRITICAL) - |" (40[0145]|413|5\d\d) |^\s+File "|{_FAILURE.pattern}'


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
    """Parse the logs and group their entries. Several logs may have the same entries. Pure."""
    return grouped((entry for log in logs for entry in _entries(log)), oldest)


def grouped(logged: t.Iterable[LoggedError], oldest: float) -> list[LoggedError]:
    """Group the entries since `oldest`, errors and bugs first. Pure."""
    groups: dict[str, list[LoggedError]] = {}
    for entry in sorted(logged, key=lambda entry: entry["last"]):
        if entry["last"] >= oldest:
            groups.setdefault(_group_of(entry), []).append(entry)
    errors: list[LoggedError] = []
    for entries in groups.values():
        times = {entry["last"] for entry in entries if entries[-1]["last"] - entry["last"] <= COUNTED_SECONDS}
        # A background loop only logs the traceback of its first failure.
        traced = next((entry for entry in reversed(entries) if entry["exception"] or entry["place"]), entries[-1])
        if len(times) > 1 or traced["level"] == "error" or _matters_once(traced):
            errors.append({**traced, "count": len(times), "first": min(times), "last": max(times)})
    errors.sort(key=lambda error: (error["level"] == "warning" and not _matters_once(error), -error["count"]))
    return errors[:MAX_REPORTED]


def _matters_once(entry: LoggedError) -> bool:
    return bool(BUG_MESSAGE.search(f"{entry['message']} {entry['exception']}") or LOST_MODEL.match(entry["message"]))


def _group_of(entry: LoggedError) -> str:
    # Jobs that were merely killed must not count as repetitions of one that has crashed.
    has_crashed = entry["exception"] and _FAILED_JOB.match(f"{entry['message']}: ")
    message = entry["message"][:MAX_LENGTH]
    message = re.sub(r"exit code -(9|15)\b", "killed", message)
    return _VARIABLE.sub("", message) + (" crashed" if has_crashed else "")


def _entries(lines: t.Iterable[str]) -> list[LoggedError]:
    """Return the warnings, errors and failed requests, each with the end of the traceback that follows it."""
    entries: list[LoggedError] = []
    current: LoggedError | None = None
    job_failed_at = ""
    for line in lines:
        match = _ENTRY.search(line, 0, 4 * MAX_LENGTH)
        # A job's own log lines are older than the entry that quotes them.
        is_quoted = match and line[: match.start()] < job_failed_at and match["logger"] != "aiohttp.access"
        if match and not is_quoted:
            current = _entry(match, line)
            entries += [current] if current else []
            job = _FAILED_JOB.match(current["message"]) if current else None
            job_failed_at = line[: match.start()] if job else ""
            if current and job:
                current["message"] = job["job"]
                _add_line(current, _CUT_SECRET.sub(rf"\1{secrets.MASK}", job["output"]), is_job_output=True)
        elif line.startswith(_PRINTED):
            job_failed_at = ""
        elif current:
            _add_line(current, line, is_job_output=bool(job_failed_at))
    return entries


def with_job_output(entry: LoggedError, lines: t.Iterable[str]) -> LoggedError:
    """Return the entry of a failed job with the last error in these lines of its output. Pure."""
    result: LoggedError = {**entry, "exception": None}
    has_continued = False
    for line in lines:
        is_error = bool(_JOB_ERROR.search(line))
        # An exception that the job has survived must not hide a later error.
        if line.startswith("Traceback") or (has_continued and is_error):
            result["exception"], has_continued = None, False
        elif not is_error and orchestrator_log.time_of(line):
            has_continued = True
        _add_line(result, line, is_job_output=True)
    return result


def _add_line(entry: LoggedError, line: str, is_job_output: bool) -> None:
    """Keep the last exception and frame. Without an exception, a job's last error or line takes its place."""
    if is_job_output and line.startswith("Traceback") and not _EXCEPTION.match(entry["exception"] or ""):
        entry["exception"] = entry["exception"] if _JOB_ERROR.search(entry["exception"] or "") else _CUT_TRACEBACK
    elif is_job_output and (usage := _USAGE.match(line)):
        if not (_EXCEPTION.match(entry["exception"] or "") or _JOB_ERROR.search(entry["exception"] or "")):
            entry["exception"] = f"{usage['script']} {REJECTED_ARGUMENTS}"
    elif _EXCEPTION.match(line) or (is_job_output and _is_better_reason(line, entry)):
        entry["exception"] = line
    if (frame := _FRAME.match(line)) and "/lib/python" not in frame["path"]:
        entry["place"] = f"{frame['function']} ({frame['path']}:{frame['line']})"


def _is_better_reason(line: str, entry: LoggedError) -> bool:
    known = entry["exception"] or ""
    if _EXCEPTION.match(known) or (known.endswith((_CUT_TRACEBACK, REJECTED_ARGUMENTS)) and line.startswith(" ")):
        return False
    # A job that may have been killed also logs errors about single games.
    if not _EXIT_STATUS.search(entry["message"]):
        return bool(_JOB_CRASH.search(line))
    return bool(_JOB_ERROR.search(line) or (line.strip() and not _JOB_ERROR.search(known)))


def _entry(match: re.Match[str], line: str) -> LoggedError | None:
    level: t.Literal["warning", "error", "request"] = "error" if match["level"] in _SEVERE else "warning"
    message = match["message"]
    if match["logger"] == "aiohttp.access":
        request = _FAILED_REQUEST.search(message)
        if not (request and _HARMFUL_STATUS.fullmatch(f"{request['request']} {request['status']}")):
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
