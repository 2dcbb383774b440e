# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report parts of RingRift's orchestrator that keep failing while it responds and calls itself healthy. Pure.

The orchestrator catches nearly every exception, so a broken part only shows in its log and in the statistics of its
background loops. A healthy one logs warnings and some errors all the time, which must not count.
"""

from __future__ import annotations

import re
import typing as t

from ...module_utils._cluster.self_report import FailingLoop, SelfReport
from ...module_utils._observation.schema import LoggedError, Observation
from .._base import _text
from .._findings import _findings
from .._findings._findings import Finding
from . import _machine

# An error with a known cause recurs if it was logged this often, within no less than MIN_SECONDS.
MIN_COUNT, MIN_SECONDS = 2, 20.0
# A healthy orchestrator logs an odd error every few minutes. So any other must be this frequent, on average.
MIN_UNKNOWN_COUNT, MAX_UNKNOWN_INTERVAL = 5, 120.0
# A loop keeps failing after this many runs in a row, or after MIN_COUNT with a known cause.
MIN_FAILED_RUNS = 3
# It is over once it has been absent for this many seconds, and for this multiple of its usual interval.
QUIET_SECONDS, QUIET_INTERVALS = 120.0, 2.5
# The orchestrator has started all its loops after this many seconds.
STARTUP_SECONDS = 60.0
# A bug that was logged as an error only once is a minor finding for this many seconds, because its code may run rarely.
# A healthy orchestrator logs one as a warning at each restart.
SINGLE_BUG_SECONDS = 1800.0
SHOWN_ERRORS = 3


class Cause(t.NamedTuple):
    """A kind of error that does not occur in a healthy orchestrator, whatever level it is logged with."""

    pattern: str
    summary: str
    remedy: str


BUG = Cause(
    r"has no attribute|is not defined|cannot access local variable|referenced before assignment|cannot import name"
    r"|unexpected keyword argument|positional argument|is not (subscriptable|callable|iterable|JSON serializable)"
    r"|unsupported operand|not supported between|can't be used in 'await'|unrecognized arguments|invalid choice"
    r"|cannot unpack|values to unpack|index out of range|object (is not|has no)|invalid literal|unhashable type"
    r"|\b(Attribute|Name|Type|Key|Index|Syntax|Import|UnboundLocal|ZeroDivision)Error\b",
    "A bug in the orchestrator's code keeps a part of it from working",
    "Fix the code and update the nodes, or add `-e orchestrator_revision=<commit>` to return to an earlier one.",
)
CAUSES = (
    Cause(
        r"database is locked|database disk image|is not a database|no such (table|column)|has no column named"
        r"|unable to open database|readonly database|disk I/O error",
        "The orchestrator cannot use one of its databases",
        "If the database is locked, stop the process that holds it. If it is damaged, restore it or move it aside.",
    ),
    Cause(
        r"No space left|quota exceeded|Read-only file system|Errno 13\]|Too many open files|can't start new thread"
        r"|Cannot allocate memory|out of memory|MemoryError",
        "The orchestrator or its jobs lack a resource or a permission",
        "Free the resource that the error names, raise its limit, or correct the permissions.",
    ),
    Cause(
        r"No module named",
        "The orchestrator or its jobs cannot import a module",
        "Install the package. If the module is RingRift's own, update the code, or correct PYTHONPATH.",
    ),
    Cause(
        r"Rejected claim from unknown node",
        "The leader refuses work to a node that was not in its hosts file when it started",
        "Add the node to the leader's hosts file and restart the leader, or stop the node's orchestrator.",
    ),
    BUG,
)
# A healthy leader logs the first two: it lacks Prometheus, and gets no lease unless it is a voter. The others belong to
# elections or to the cleanup of jobs that have already ended, or have findings of their own, on this node or on the one
# that it cannot reach or that refuses its jobs.
_EXPECTED = re.compile(
    r"Failed to start monitoring services|Failed to acquire voter lease quorum|Event loop blocked|SplitBrain|[Qq]uorum"
    r"|No leader for|coverage below threshold|/coordinator failed with status 400|No such process"
    r"|Cannot connect to host|Connect call failed|Server disconnected|Connection reset|Cannot write to closing"
    r"|\[RemoteP2PRecovery\]|Failed to start remote job on \S+: http_500"
)
# A node that is busy or halted responds like this. It logs an exception during the start separately.
_REFUSED_JOB = "/start_job failed with status 500"
# These also occur while a busy cluster does its work.
_BUSY = re.compile(rf"{_REFUSED_JOB}|Selfplay job \S+ timed out|Queue hard limit hit|due to backpressure")
# The first is logged for every claimed self-play job that ends, even if it succeeds. With the next two, the leader
# repeats the error of a worker, which `_queue` evaluates. The last is routine cleanup.
_NO_FAULT = re.compile(
    r"^Selfplay \S+ failed: None$|^Work \S+ (permanently )?failed|\[P2PEventBridge\] Work failed"
    r"|^Selfplay job \S+ failed \(exit code -(9|15)\)"
)
# These are only logged as warnings, although a job has failed or work was not created. A job without an exit code
# or an error in its output was probably killed.
_LOST_WORK = re.compile(
    r"job \S+ failed \(exit code [1-9]|(Selfplay|selfplay|export) job \S+ failed \S"
    r"|script not found|Skipping selfplay job|Selfplay job \S+ timed out|claim retries exhausted"
    r"|, skipping population|cannot populate|Work queue not available|Queue hard limit hit|rejected due to backpressure"
)
# The orchestrator logs these once, and then runs without that part until it restarts.
_GIVEN_UP = re.compile(
    r"LoopManager: loop registration failed|task 'loop_\w+' failed|Task '.*' exceeded max restarts"
    r"|Failed to restart task|Loop registration FAILED"
)
# Errors in these parts keep work from being created, handed out or done.
WORK = re.compile(r"(?<![a-z])(work|worker|queue|jobs?|claim|dispatch|selfplay|training)(?![a-z])", re.IGNORECASE)


class _Error(t.NamedTuple):
    # The words that say where it occurs and what it is.
    text: str
    evidence: str
    is_single: bool = False

    @property
    def cause(self) -> Cause | None:
        return _cause_of(self.text)


def find(node: str, observation: Observation) -> list[Finding]:
    """Return a finding about the running orchestrator of a managed node."""
    entries = observation["journal"]["errors"]
    if observation["halted"]:
        entries = [entry for entry in entries if _REFUSED_JOB not in entry["message"]]
    show_log = _machine.log_command(observation, only_errors=True)
    return evaluate(node, entries, observation["time"], observation["self_reports"].get(node), show_log)


def evaluate(
    node: str, entries: t.Sequence[LoggedError], now: float, report: SelfReport | None, show_log: str | None
) -> list[Finding]:
    """Return a finding from the entries of an orchestrator's log, and from what it reports about itself."""
    logged = _logged_errors(entries, now)
    has_started = (report["uptime_seconds"] or 0.0) >= STARTUP_SECONDS if report else False
    loops = report["loops"]["failing"] if report and report["loops"] and has_started else []
    stopped = [loop["name"] for loop in loops if loop["stopped"]]
    errors = [*logged]
    if stopped:
        reason = next((f" ({loop['error']})" for loop in loops if loop["stopped"] and loop["error"]), "")
        evidence = f"stopped background loops: {_text.join_names(stopped, 4)}{reason}"
        errors.append(_Error(" ".join(stopped) + reason, evidence))
    if report and report["failed_events"]:
        groups = _text.join_names(report["failed_events"])
        errors.append(_Error(groups, f"it could not subscribe to {groups} when it started, so it ignores those events"))
    for loop in filter(_keeps_failing, loops):
        if not any(f"[{loop['name']}]" in error.text and not error.is_single for error in logged):
            evidence = f"the background loop {loop['name']} has failed {loop['failures']} times in a row"
            errors.append(_Error(f"{loop['name']} {loop['error']}", f"{evidence}: {loop['error'] or 'no message'}"))
    if not errors:
        return []
    errors.sort(key=lambda error: (error.is_single, error.cause is None, not WORK.search(error.text)))
    cause = errors[0].cause
    shown = [error.evidence for error in errors[:SHOWN_ERRORS]]
    shown += [f"and {len(errors) - SHOWN_ERRORS} more"] * (len(errors) > SHOWN_ERRORS)
    lasting = [error.text for error in errors if not error.is_single]
    stops_work = any(WORK.search(text) and not _BUSY.search(text) for text in lasting)
    finding = _findings.make(
        "RECURRING_ERROR",
        node,
        shown,
        severity="high" if stops_work else None,
        summary=cause.summary if cause else None,
        remedy=cause.remedy if cause else None,
        first=show_log,
    )
    return [finding]


def related_entry(observation: Observation, topic: str) -> list[str]:
    """Return the most frequent current entry of the log that matches `topic`, as evidence for another finding."""
    entries = [
        logged
        for logged in observation["journal"]["errors"]
        if re.search(topic, logged["message"], re.IGNORECASE)
        and _is_current(logged, observation["time"])
        and not _NO_FAULT.search(logged["message"])
    ]
    most_frequent = max(entries, key=lambda logged: logged["count"], default=None)
    return [f"logged {most_frequent['count']} times: {most_frequent['message']}"] if most_frequent else []


def last_training_error(nodes: t.Mapping[str, Observation]) -> list[str]:
    """Return why a training has last failed. The leader's queue only has its exit status."""
    failures = [
        (logged["last"], f"on {name}: {logged['exception']}")
        for name, observation in nodes.items()
        for logged in observation["journal"]["errors"]
        if logged["message"].startswith("Training failed") and logged["exception"]
    ]
    return [max(failures)[1]] if failures else []


def is_final(logged: LoggedError) -> bool:
    """Return whether an entry says that the orchestrator runs without one of its parts until it restarts."""
    return bool(_GIVEN_UP.search(logged["message"]))


def _is_current(logged: LoggedError, now: float) -> bool:
    seconds = logged["last"] - logged["first"]
    if seconds < MIN_SECONDS:
        return False
    return now - logged["last"] <= max(QUIET_SECONDS, QUIET_INTERVALS * seconds / max(1, logged["count"] - 1))


def _cause_of(text: str) -> Cause | None:
    return next((cause for cause in CAUSES if re.search(cause.pattern, text)), None)


def _logged_errors(entries: t.Sequence[LoggedError], now: float) -> list[_Error]:
    errors = []
    for logged in entries:
        if _NO_FAULT.search(logged["message"]):
            continue
        exception = logged["exception"] or ""
        is_quoted = exception.partition(": ")[2] in logged["message"] and ": " in exception
        what = logged["message"] if is_quoted or not exception else f"{logged['message']} ({exception})"
        text = f"{logged['logger']} {logged['message']} {exception} {logged['place'] or ''}"
        where = f", in {logged['place']}" if logged["place"] else ""
        is_single = logged["last"] - logged["first"] < MIN_SECONDS and now - logged["last"] <= SINGLE_BUG_SECONDS
        if is_final(logged) or (is_single and logged["level"] == "error" and _cause_of(text) is BUG):
            ago = _text.format_duration(max(0.0, now - logged["last"]))
            errors.append(_Error(text, f"{ago} ago{where}: {what}", is_single=not is_final(logged)))
        elif _recurs(logged, text, now):
            duration = _text.format_duration(logged["last"] - logged["first"])
            warning = "" if _cause_of(text) else _companion(logged, entries)
            errors.append(_Error(f"{text} {warning}", f"{logged['count']} times in {duration}{where}: {what}{warning}"))
    return errors


def _companion(error: LoggedError, entries: t.Iterable[LoggedError]) -> str:
    """Return the warning that is logged whenever the error is. It often has the reason that the error lacks."""
    for entry in entries:
        same_times = max(abs(entry["first"] - error["first"]), abs(entry["last"] - error["last"])) <= 1
        same_count = abs(entry["count"] - error["count"]) <= error["count"] // 10
        if entry["level"] == "warning" != error["level"] and same_times and same_count:
            return f" (with the warning: {entry['message']})"
    return ""


def _recurs(logged: LoggedError, text: str, now: float) -> bool:
    count, seconds = logged["count"], logged["last"] - logged["first"]
    if _cause_of(text):
        return count >= MIN_COUNT and _is_current(logged, now)
    is_frequent = count >= MIN_UNKNOWN_COUNT and seconds <= MAX_UNKNOWN_INTERVAL * (count - 1)
    is_error = logged["level"] != "warning" or bool(_LOST_WORK.search(text))
    return is_frequent and is_error and not _EXPECTED.search(text) and _is_current(logged, now)


def _keeps_failing(loop: FailingLoop) -> bool:
    error = loop["error"] or ""
    if _cause_of(error):
        return loop["failures"] >= MIN_COUNT
    return loop["failures"] >= MIN_FAILED_RUNS and not _EXPECTED.search(error)
