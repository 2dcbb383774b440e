# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the logs of self-play for the crashes that RingRift's orchestrator ignores, or logs without their cause."""

from __future__ import annotations

import re
import typing as t

from . import logged_errors, orchestrator_log
from .observed_node import ObservedNode
from .schema import LoggedError

# All jobs of GPU self-play append their output to this file, below the orchestrator's folder.
FILE, MAX_BYTES = "data/games/gpu_run.log", 256 * 1024
START_MESSAGE = "Started gpu_selfplay job"
_SCRIPT = r"run_gpu_selfplay\.py"
# The traceback of an exception that the job has caught does not begin at the top level of its script.
_TOP_FRAME = re.compile(rf'\s+File ".*{_SCRIPT}", line \d+(, in <module>)?$')
_NOT_STARTED = re.compile(rf"{_SCRIPT}: error: |\S+: can't open file .*{_SCRIPT}")
_EXCEPTION = re.compile(r"[A-Za-z_][\w.]*(: |$)")
# Python prints these between the tracebacks of one crash.
_CHAINED = ("During handling of the above exception", "The above exception was the direct cause")
_TIMESTAMP_LENGTH = len("2026-01-01 00:00:00")
# Each job of Gumbel or hybrid self-play has its own log. The orchestrator looks for `run.log`, so it quotes nothing.
_OWN_LOGS = {"data/selfplay/gumbel": "gumbel_run.log", "data/selfplay/p2p_hybrid": "hybrid_run.log"}
_FAILED_JOB = re.compile(r"Selfplay job (?P<id>[\w-]+) failed \(exit code [1-9]")
_OUTPUT_LINES = 50


def extended(node: ObservedNode, errors: t.Iterable[LoggedError]) -> list[LoggedError]:
    """Return the errors of the orchestrator's log, with what only the logs of its jobs show. Raises OSError."""
    return [*(_with_own_log(node, error) for error in errors), *_gpu_crashes(node)]


def _with_own_log(node: ObservedNode, error: LoggedError) -> LoggedError:
    """Return the entry of a failed job with the cause from its own log, if that is found."""
    job = _FAILED_JOB.match(error["message"])
    if not job:
        return error
    for folder, name in _OWN_LOGS.items():
        for board in node.files.names(f"{node.path}/{folder}"):
            log = f"{folder}/{board}/{job['id']}/{name}"
            if lines := node.files.tail(f"{node.path}/{log}", _OUTPUT_LINES):
                return logged_errors.masked({**logged_errors.with_job_output(error, lines), "place": log})
    return error


def _gpu_crashes(node: ObservedNode) -> list[LoggedError]:
    """Return the recent crashes of GPU self-play that the running orchestrator has started."""
    if not (node.main and node.path):
        return []
    path = f"{node.path}/{FILE}"
    node.files.check_readable(path)
    lines = node.files.tail(path, MAX_BYTES, MAX_BYTES)
    if not any(_TOP_FRAME.match(line) or _NOT_STARTED.match(line) for line in lines):
        return []
    logged = map(orchestrator_log.time_of, orchestrator_log.search(node, START_MESSAGE, logged_errors.COUNTED_SECONDS))
    oldest, written_at = node.main["started_at"] or 0.0, node.files.modified(path) or 0.0
    starts = sorted(moment for moment in logged if moment and oldest <= moment <= written_at + 1)
    return [logged_errors.masked(error) for error in summarize(lines, starts)]


def summarize(lines: t.Iterable[str], starts: t.Sequence[float]) -> list[LoggedError]:
    """Group the crashes since the first of `starts`, which are in order. Pure."""
    entries = [
        LoggedError(
            level="warning",
            logger=FILE,
            message=f"GPU self-play has crashed: {error}",
            exception=None,
            place=FILE,
            count=1,
            first=moment,
            last=moment,
        )
        for moment, error in _crashes(lines, starts)
    ]
    return logged_errors.grouped(entries, starts[0]) if starts else []


def _crashes(lines: t.Iterable[str], starts: t.Sequence[float]) -> list[tuple[float, str]]:
    """Return the time and the error of each crash. A traceback has no time, so that of the log line before it is used.

    A job that fails in its imports logs no line. So the crashes at the end of the file belong to the last starts.
    """
    crashes: list[tuple[float, str]] = []
    at_end: list[str] = []
    logged_at, in_traceback, crashes_before = 0.0, False, 0
    for line in lines:
        if moment := orchestrator_log.time_of(line[:_TIMESTAMP_LENGTH]):
            crashes += [(logged_at, error) for error in at_end]
            at_end, logged_at = [], moment
        elif line.startswith("Traceback"):
            crashes_before = len(at_end)
        elif line.startswith(_CHAINED):
            del at_end[crashes_before:]
        elif _TOP_FRAME.match(line):
            in_traceback = True
        elif _NOT_STARTED.match(line) or (in_traceback and _EXCEPTION.match(line)):
            in_traceback = False
            if line != "KeyboardInterrupt":
                at_end.append(line)
    return crashes + [(max(start, logged_at), error) for start, error in zip(reversed(starts), reversed(at_end))]
