# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe what has happened to the orchestrator between checks: its starts, exits, hangs, stalls and lost jobs."""

from __future__ import annotations

import contextlib
import json
import math
import re
import time
import typing as t

from .._cluster.view import MAX_LEADER_GAP
from .._generation.managed_files import RECORDS_FOLDER
from .._node import formats, secrets
from .._release import installed
from .._ringrift.log import (
    FORCED_MESSAGE,
    LEADER_CHANGE,
    LEADER_DROPPED,
    SIGTERM_RECEIVED,
    STALL_MESSAGE,
    UNACCEPTED_MESSAGE,
)
from .._service import requested_restart
from . import logged_errors, orchestrator_log
from .observed_node import ObservedNode
from .schema import Exit, Journal, LostJob, Stall

# The keeper writes this below the orchestrator's folder. Its user can change the file, so nothing in it is trusted.
FILE, FORMAT, MAX_EVENTS, MAX_BYTES = "logs/ringrift-p2p/journal.json", 1, 50, 256 * 1024
# Older exits and hangs, and older stalls, are not reported.
MAX_AGE, MAX_STALL_AGE = 2 * 86400.0, 3600.0
# Seconds for which a logged change of leadership, and a logged lack of work, count.
MAX_LEADERSHIP_AGE, MAX_UNACCEPTED_AGE = 300.0, 120.0
# After one of these errors, the last exception of a process is usually a mere consequence.
_SHORTAGE = re.compile(r"Too many open files|No space left on device|can't start new thread|Cannot allocate memory")
# These count for this many seconds before an exit, and are only searched for if that is at most this old.
SHORTAGE_SECONDS, MAX_SHORTAGE_AGE = 120.0, 3600.0

_Event = t.TypeVar("_Event")


def journal(node: ObservedNode) -> Journal:
    """Return the keeper's journal, together with the events that the orchestrator has logged."""
    stored = _read(node)
    logged_stalls = parse_stalls(_logged(node, STALL_MESSAGE, MAX_STALL_AGE))
    exits = _events(stored.get("exits"), _exit, MAX_AGE)
    return {
        "starts": _events(stored.get("starts"), lambda event: _number(event["time"]), MAX_AGE),
        "exits": exits,
        "shortage_before_exit": _logged_before(node, _SHORTAGE, exits[-1], SHORTAGE_SECONDS) if exits else None,
        "sigterm_before_exit": bool(exits) and _logged_sigterm(node, exits[-1]),
        "hangs": _events(stored.get("hangs"), lambda event: _number(event["time"]), MAX_AGE),
        "stalls": _events(stored.get("stalls"), _stall, MAX_STALL_AGE) + logged_stalls,
        "lost_jobs": lost_jobs(node),
        "errors": logged_errors.of_running_process(node),
        "forced": [logged_at for logged_at, _line in _logged(node, FORCED_MESSAGE, MAX_LEADERSHIP_AGE)][-MAX_EVENTS:],
        "unaccepted_seconds": _unaccepted_seconds(node),
        "requested_at": requested_restart.last(node.files.real(RECORDS_FOLDER)),
        "run_restart_at": requested_restart.last(node.files.real(RECORDS_FOLDER), by_run=True),
    }


def _unaccepted_seconds(node: ObservedNode) -> float | None:
    for logged_at, line in sorted(_logged(node, UNACCEPTED_MESSAGE, MAX_UNACCEPTED_AGE), reverse=True):
        if seconds := re.search(rf"{UNACCEPTED_MESSAGE} (\d{{1,9}})s", line):
            return time.time() - logged_at + int(seconds[1])
    return None


def check_sources(node: ObservedNode) -> None:
    """Raise OSError if the keeper's journal or the orchestrator's log only seems empty, because it can't be read."""
    for path in (f"{node.path}/{FILE}", *orchestrator_log.open_files(node)):
        node.files.check_readable(path)


def dropped_leader(node: ObservedNode) -> str | None:
    """Return the leader that the running orchestrator has dropped within MAX_LEADER_GAP, because its lease expired."""
    started_at = (node.main["started_at"] if node.main else None) or math.inf
    with contextlib.suppress(TimeoutError):
        lines = orchestrator_log.search(node, LEADER_CHANGE, min(MAX_LEADER_GAP, max(0.0, time.time() - started_at)))
        dropped = [
            match[1] for line in lines if orchestrator_log.time_of(line) and (match := LEADER_DROPPED.search(line))
        ]
        return dropped[-1] if dropped else None
    return None


def lost_jobs(node: ObservedNode) -> list[LostJob]:
    """Return the jobs that the keeper has seen being killed."""
    return _events(_read(node).get("lost_jobs"), _lost_job, MAX_AGE)


def _read(node: ObservedNode) -> dict[str, t.Any]:
    with contextlib.suppress(ValueError, TypeError, AttributeError, RecursionError):
        content: dict[str, t.Any] = json.loads(node.files.text(f"{node.path}/{FILE}", MAX_BYTES) or "")
        formats.check_version(content, FORMAT)
        return content
    return {}


def _events(stored: object, convert: t.Callable[[t.Any], _Event], max_age: float) -> list[_Event]:
    events, now = [], time.time()
    for event in stored[-MAX_EVENTS:] if isinstance(stored, list) else []:
        with contextlib.suppress(ValueError, KeyError, TypeError, OverflowError):
            # An event in the future was recorded with a wrong clock.
            if -60.0 <= now - _number(event["time"]) <= max_age:
                events.append(convert(event))
    return events


def _number(value: t.Any) -> float:
    if not math.isfinite(value):
        raise ValueError(value)
    return float(value)


def _exit(event: t.Any) -> Exit:
    return {
        "time": _number(event["time"]),
        "since": _number(event["since"]),
        "status": None if event["status"] is None else int(event["status"]),
        "seconds": None if event["seconds"] is None else _number(event["seconds"]),
        "error": secrets.mask_text(str(event["error"]))[:300] if event.get("error") else None,
    }


def _logged_sigterm(node: ObservedNode, event: Exit) -> bool:
    # A signal before the start of this process has stopped its predecessor.
    lifetime = SHORTAGE_SECONDS if event["seconds"] is None else event["seconds"]
    return _logged_before(node, SIGTERM_RECEIVED, event, min(SHORTAGE_SECONDS, lifetime)) is not None


def _logged_before(node: ObservedNode, pattern: re.Pattern[str], event: Exit, seconds: float) -> str | None:
    """Return the last match that the orchestrator has logged within this many seconds before a recent exit."""
    exited_at = event["time"]
    if time.time() - exited_at > MAX_SHORTAGE_AGE:
        return None
    try:
        logs = orchestrator_log.recent_logs(node, pattern.pattern, MAX_SHORTAGE_AGE + seconds)
    except TimeoutError:
        # A slow search for this detail must not hide the exits of a node that is down.
        return None
    for log in logs:
        for line in reversed(log):
            match = pattern.search(line)
            if match and 0 <= exited_at - (orchestrator_log.time_of(line) or 0.0) <= seconds:
                return match[0]
    return None


def _lost_job(event: t.Any) -> LostJob:
    script = secrets.mask_text(str(event["script"]))[:80]
    return {"time": _number(event["time"]), "pid": int(event["pid"]), "script": script}


def _stall(event: t.Any) -> Stall:
    return {
        "time": _number(event["time"]),
        "seconds": _number(event["seconds"]),
        "overloaded": bool(event["overloaded"]),
    }


def _logged(node: ObservedNode, message: str, max_age: float) -> list[tuple[float, str]]:
    """Return the lines with a message of RingRift's orchestrator, each with its time."""
    if not node.main or installed.orchestrator_kind(node.files, node.folder) != "field":
        return []
    lines = orchestrator_log.search(node, message, max_age)
    return [(logged_at, line) for line in lines if (logged_at := orchestrator_log.time_of(line))]


def parse_stalls(lines: t.Iterable[tuple[float, str]]) -> list[Stall]:
    """Return the longest stalls in log lines, each of which comes with its time. Pure."""
    stalls: list[Stall] = []
    for logged_at, line in lines:
        seconds = re.search(rf"{STALL_MESSAGE} (\d{{1,6}}\.\d+)s", line)
        if seconds:
            stalls.append({"time": logged_at, "seconds": float(seconds[1]), "overloaded": None})
    return sorted(stalls, key=lambda stall: stall["seconds"])[-MAX_EVENTS:]
