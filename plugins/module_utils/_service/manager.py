# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state, commands and errors that all service managers have in common."""

from __future__ import annotations

import itertools
import re
import shlex
import typing as t

from .._node import command, secrets
from . import survival

LOG_LINES = 20
# RingRift's orchestrator logs hundreds of lines while it shuts down and starts again.
SEARCHED_LINES, LINE_BYTES = 6000, 250
# The keeper or systemd logs this when the process has exited.
_EXIT = re.compile(r"the orchestrator has exited with|\.service: Main process exited")
# The message of an exception ends before such a line, or is cut after this many.
_NEXT_ENTRY, MESSAGE_LINES = re.compile(r"\d{4}-\d\d-\d\d|Traceback|During handling|The above exception"), 3
_EXCEPTION = re.compile(r"([\w.]*(Error|Exception)(:|$)|Fatal Python error)")
_FRAME = re.compile(r'\s+File "(?:.*/ai-service/)?(.*)", line (\d+)')
# systemd adds these lines to a unit's log at each start and exit, whatever the reason.
_ROUTINE = re.compile(
    r"\S+\.service: ((Main|Control) process exited|Failed with result|Failed to run '|Scheduled restart job|Succeeded\."
    r"|Deactivated successfully|Start request repeated|Service (hold-off|RestartSec)|Consumed |Unit process )"
    r"|(Started|Starting|Stopped|Stopping|Finished|Reloading|Reloaded|Failed to start) .*\.\Z"
    # RingRift's orchestrator logs every request.
    r"|.* - aiohttp\.access - "
)
Run = t.Callable[[t.Sequence[str], float], command.CommandResult]


class ServiceError(Exception):
    """A service manager has failed. The message contains the command and its output."""


class ServiceState(t.NamedTuple):
    """A service, as reported by its manager."""

    text: str
    active: bool = False
    # Whether it has exited and waits for its next start.
    restarting: bool = False
    # None if the manager doesn't count them.
    restarts: int | None = None
    pid: int | None = None
    exit_status: str | None = None
    enabled: bool | None = None
    # Whether the manager responds.
    reachable: bool = True
    # Whether a stop kills everything that the service has started.
    ends_jobs: bool = False
    # Whether a reload restarts the orchestrator without its jobs. None if `pid` is not the keeper's.
    can_reload: bool | None = None
    keeper: survival.KeeperState | None = None

    def with_keeper(self, keeper: survival.KeeperState | None, planned: t.Mapping[str, str]) -> ServiceState:
        """Add the state of the keeper. `planned` has the digests of files that are written before the restart."""
        return self._replace(keeper=keeper, can_reload=survival.can_stay(keeper, planned) if keeper else None)


def run(argv: t.Sequence[str], timeout: float) -> command.CommandResult:
    """Run a command of a service manager. Raises ServiceError if it can't be run or times out."""
    try:
        return command.run(argv, timeout)
    except (OSError, TimeoutError) as error:
        raise ServiceError(f"{quoted(argv)} can't be run: {error}") from error


def quoted(argv: t.Sequence[str]) -> str:
    """Format a command for a message, without secrets."""
    return f"'{shlex.join(secrets.mask_arguments(argv))}'"


def command_error(argv: t.Sequence[str], result: command.CommandResult) -> ServiceError:
    """Return the error for a failed command, with the last line that it printed."""
    lines = (result.errors or result.output).strip().splitlines()
    # The last line of systemctl only points to the journal.
    message = [line for line in lines if not line.startswith("See ")][-1:]
    return ServiceError(
        f"{quoted(argv)} exited with {result.status}: {secrets.mask_text(''.join(message)) or 'no output'}"
    )


def output_of(runner: Run, argv: t.Sequence[str], timeout: float) -> str:
    """Run a command with `runner` and return its output. Raises ServiceError if it fails."""
    result = runner(argv, timeout)
    if result.status:
        raise command_error(argv, result)
    return result.output


def exit_reasons(log: t.Iterable[str]) -> list[str]:
    """Return the log lines that may explain why a service has exited, or else those that show how it exited."""
    lines = [line for line in log if line]
    informative = [line for line in lines if not _ROUTINE.match(line)]
    return informative or [line for line in lines if " exited" in line] or lines


def last_exception(log: t.Sequence[str]) -> str | None:
    """Return the last exception of the process that has exited last, with its place in the code."""
    exits = [0, *(number for number, line in enumerate(log) if _EXIT.search(line))]
    # Without such a line, the log does not show where the process has ended.
    lines = log[exits[-2] : exits[-1]] if exits[1:] else log
    found, place, is_ignored, previous = None, "", False, ""
    for number, line in enumerate(lines):
        if line.startswith("Traceback"):
            # Python prints these for destructors, when it exits.
            is_ignored = previous.startswith("Exception ignored")
        elif frame := _FRAME.match(line):
            place = f" ({frame[1]}:{frame[2]})"
        elif not line.startswith(" "):
            # The last line of a traceback names the exception, whatever its class is called.
            if (place or _EXCEPTION.match(line)) and not is_ignored:
                found = _whole_message(line, lines[number + 1 :]) + place
            place, is_ignored = "", False
        previous = line
    return found


def _whole_message(exception: str, following: t.Iterable[str]) -> str:
    """Return an exception with the start of its message, if that begins on the next line."""
    if not exception.rstrip().endswith(":"):
        return exception
    message = itertools.takewhile(lambda line: not (_NEXT_ENTRY.match(line) or _EXIT.search(line)), following)
    lines = [line.strip() for line in message if any(map(str.isalnum, line))]
    return " | ".join([exception.rstrip(), *lines[:MESSAGE_LINES]])


def last_lines(text: str, count: int = LOG_LINES) -> list[str]:
    """Return the last lines of a log, without secrets."""
    return [secrets.mask_text(line.rstrip()) for line in [line for line in text.splitlines() if line.strip()][-count:]]
