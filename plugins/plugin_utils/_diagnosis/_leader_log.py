# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the log of an unmanaged leader, which a check only has if it runs on that machine. Pure."""

import itertools
import re
import typing as t

from ...module_utils._cluster.self_report import SelfReport
from ...module_utils._node import secrets
from ...module_utils._observation import journal, logged_errors, orchestrator_log
from ...module_utils._observation.schema import LoggedError, Stall
from ...module_utils._ringrift.log import (
    EXIT_REASON,
    LEAD_CLEARED,
    PROCESS_START,
    PROCESS_STOPS,
    STALL_MESSAGE,
    TRAINING_IS_OFF,
)
from .._base._command import Command
from .._findings._catalogue import DIAGNOSE
from . import _access_log, _commands
from ._commands import ERROR_LINES

# An exception may explain an exit if it is among this many lines before it.
LAST_LINES = 20
# A new process prints up to this many lines before PROCESS_START. Most are warnings of its imports, without a time.
START_LINES = 40
# The errors of a leader that does not respond are quoted for this many seconds.
RECENT_SECONDS = 300.0
# Its crashes are counted over this many seconds.
CRASH_WINDOW = 3600.0
# It crashes at each start if this many processes in a row were replaced within this many seconds.
FAILED_STARTS, FAILED_START_SECONDS = 3, 300.0
# A traceback has this frame if nothing has caught the exception, as when an import fails.
_UNCAUGHT = re.compile(r'^  File ".*p2p_orchestrator\.py", line \d+(, in <module>)?$')
# This stands for the node of an agent that could not be read.
UNKNOWN_NODE = ""


class LocalLog(t.NamedTuple):
    """The log of an orchestrator on the controller."""

    read_at: float = 0.0
    # The last lines of each file. They are not masked, so they must not be stored.
    files: t.Mapping[str, t.Sequence[str]] = {}
    error: str | None = None
    # Whether its process runs, or None if that is unknown.
    is_running: bool | None = None
    # When each file was last written.
    written_at: t.Mapping[str, float] = {}
    # The variables of its launchd agents, which are not masked either, and where its start pulls new commits.
    environments: t.Sequence[t.Mapping[str, str]] = ()
    self_updates: t.Sequence[str] = ()
    # The work switches that its next start sets, or None if no agent could be read.
    switches: t.Mapping[str, str] | None = None
    # The version text of its next start. It is only read while no process is known to run.
    next_version: str | None = None
    # The Mac's agent runs the start check, which holds the orchestrator back while another node has taken over.
    is_waiting: bool = False


class LeaderLog(t.NamedTuple):
    """What the log shows. It is empty if the check does not run on the leader."""

    read_at: float = 0.0
    # When the running process started.
    started_at: float = 0.0
    paths: t.Sequence[str] = ()
    read_error: str | None = None
    # These two only cover the running process.
    errors: t.Sequence[LoggedError] = ()
    stalls: t.Sequence[Stall] = ()
    # For how many seconds each process ran that has exited in the last hour without a requested stop.
    crashed_after: t.Sequence[float] = ()
    exit_reason: str | None = None
    # If the leader does not respond, this is the error with which its latest starts have all ended.
    start_error: str | None = None
    # The last reason for which it has refused work to each node.
    refusals: t.Mapping[str, str] = {}
    # The types of work that the running process refuses to each node, because its hosts file disables them.
    disabled_work: t.Mapping[str, list[str]] = {}
    # The nodes that the running process refuses, because its hosts file lacks them.
    unknown_nodes: t.Sequence[str] = ()
    # If the leader does not respond, these are its recent errors, whichever process has logged them.
    last_errors: t.Sequence[LoggedError] = ()
    # The running process has logged that it starts no training.
    is_training_off: bool = False
    # The running process has dropped the lead, because it lacks the coordinator's variable.
    drops_lead: bool = False

    @property
    def exit_evidence(self) -> list[str]:
        """The last exception before the last exit, if the log has one."""
        return [f"logged before it exited: {self.exit_reason}"] if self.exit_reason else []

    def quote_command(self, quote: str | None) -> Command:
        """Return the command that shows the last places at which the log has a quoted text, or else its errors."""
        search = _commands.find_quote(self.paths, quote) if self.paths else None
        return Command(search, "reads") if search else self.search_command()

    def search_command(self, pattern: str = ERROR_LINES) -> Command:
        """Return the command that shows the latest matching lines, or without a log the one that checks again."""
        return Command(_commands.search_command(self.paths, pattern), "reads") if self.paths else DIAGNOSE


def summarize(logs: t.Mapping[str, LocalLog], leader: str | None, report: SelfReport | None) -> LeaderLog:
    """Return the events in the leader's log. `report` is None if the leader has not responded."""
    uptime = report["uptime_seconds"] if report else None
    log = logs.get(leader or UNKNOWN_NODE) or logs.get(UNKNOWN_NODE, LocalLog())
    # The leader has the same clock as its log, but may have responded minutes before the log was read.
    started_at = ((report["reported_at"] if report else None) or log.read_at) - (uptime or 0.0)
    requests = _access_log.parse(itertools.chain.from_iterable(log.files.values()), started_at)
    recent = [] if report else logged_errors.summarize(log.files.values(), log.read_at - RECENT_SECONDS, log.read_at)
    errors = logged_errors.summarize(log.files.values(), started_at, log.read_at)
    return LeaderLog(
        read_at=log.read_at,
        started_at=started_at,
        paths=list(log.files),
        read_error=log.error,
        errors=[logged_errors.masked(error) for error in errors],
        stalls=_stalls(log, requests, started_at),
        crashed_after=_lifetimes(log),
        exit_reason=_exit_reason(log, is_running=report is not None),
        start_error=None if report else _error_before_start(log) or _error_after_start(log),
        refusals=_access_log.parse_refusals(itertools.chain.from_iterable(log.files.values()), log.read_at),
        disabled_work=_access_log.parse_disabled_work(itertools.chain.from_iterable(log.files.values()), started_at),
        unknown_nodes=_access_log.parse_unknown_nodes(itertools.chain.from_iterable(log.files.values()), started_at),
        last_errors=[logged_errors.masked(error) for error in recent],
        is_training_off=bool(report and _lines_with(TRAINING_IS_OFF, log, started_at)),
        drops_lead=bool(report and _lines_with(LEAD_CLEARED, log, started_at)),
    )


def _lines_with(text: str, log: LocalLog, oldest: float) -> dict[float, str]:
    """Return the lines by their time, because several files have the same entries."""
    matching = (line for lines in log.files.values() for line in lines if text in line)
    return {moment: line for line in matching if (moment := orchestrator_log.time_of(line)) and moment >= oldest}


def _stalls(log: LocalLog, requests: t.Sequence[_access_log.Request], started_at: float) -> list[Stall]:
    oldest = max(started_at, log.read_at - journal.MAX_STALL_AGE)
    logged = journal.parse_stalls(_lines_with(STALL_MESSAGE, log, oldest).items())
    return [stall for stall in _access_log.with_gaps(logged, requests) if stall["time"] >= oldest]


def _lifetimes(log: LocalLog) -> list[float]:
    stops = [moment for message in PROCESS_STOPS for moment in _lines_with(message, log, 0.0)]
    return [
        start - previous
        for previous, start in itertools.pairwise(sorted(_lines_with(PROCESS_START, log, 0.0)))
        if log.read_at - start <= CRASH_WINDOW and not any(previous <= stop <= start for stop in stops)
    ]


def _error_before_start(log: LocalLog) -> str | None:
    """Return the exception that has ended the latest starts before they logged PROCESS_START. It has no time."""
    started_at = max(_lines_with(PROCESS_START, log, 0.0), default=0.0)
    for path, lines in log.files.items():
        errors, is_uncaught, lines_since = list[str](), False, 0
        for line in lines:
            lines_since += 1
            if any(message in line for message in (PROCESS_START, *PROCESS_STOPS)):
                errors = []
            elif _UNCAUGHT.match(line):
                is_uncaught = True
            elif is_uncaught and (match := EXIT_REASON.search(line)):
                errors, is_uncaught, lines_since = [*errors, match[0]][-FAILED_STARTS:], False, 0
        # A process that has started since then may have written its warnings to the same file.
        is_current = lines_since <= START_LINES and log.written_at.get(path, 0.0) > started_at + 1.0
        is_latest = lines_since == 0 or log.written_at.get(path, 0.0) > started_at + FAILED_START_SECONDS
        if is_current and is_latest and len(errors) == FAILED_STARTS and len(set(errors)) == 1:
            return secrets.mask_text(errors[0])[: logged_errors.MAX_LENGTH]
    return None


def _error_after_start(log: LocalLog) -> str | None:
    """Return the last exception, if the latest processes have all crashed soon after PROCESS_START."""
    lifetimes = _lifetimes(log)[-FAILED_STARTS:]
    if len(lifetimes) < FAILED_STARTS or max(lifetimes) > FAILED_START_SECONDS:
        return None
    started_at = max(_lines_with(PROCESS_START, log, 0.0))
    is_stopped = any(_lines_with(message, log, started_at) for message in PROCESS_STOPS)
    active_at = log.read_at if log.is_running else max(log.written_at.values(), default=log.read_at)
    if is_stopped or active_at - started_at > FAILED_START_SECONDS:
        return None
    return _exit_reason(log, is_running=False) or _exit_reason(log, is_running=True)


def _exit_reason(log: LocalLog, is_running: bool) -> str | None:
    # The file of stderr comes last, and has the exceptions that nothing has caught.
    for lines in reversed(list(log.files.values())):
        last_lines = _before_exit(lines, is_running)
        for number, line in reversed(list(enumerate(last_lines))):
            if any(message in line for message in PROCESS_STOPS):
                break
            if match := EXIT_REASON.search(line):
                return logged_errors.end_of([match[0], *_rest_of_message(match[0], last_lines[number + 1 :])])
    return None


def _rest_of_message(exception: str, following: t.Iterable[str]) -> t.Iterable[str]:
    """Return the lines of an exception whose message begins on the next line."""
    if not exception.rstrip().endswith(":"):
        return ()
    return itertools.takewhile(lambda line: orchestrator_log.time_of(line) is None, following)


def _before_exit(lines: t.Sequence[str], is_running: bool) -> t.Sequence[str]:
    """Return the last lines of the process that has exited, followed by the first ones of its successor."""
    starts = [number for number, line in enumerate(lines) if PROCESS_START in line]
    if not (starts and is_running):
        return lines[-LAST_LINES:]
    candidates = lines[max([0, starts[-1] - LAST_LINES - START_LINES, *starts[:-1]]) : starts[-1]]
    entries = [number for number, line in enumerate(candidates) if orchestrator_log.time_of(line)]
    return candidates[entries[-LAST_LINES] :] if len(entries) >= LAST_LINES else candidates
