# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report crashes and restart loops, and the run that has caused them. Pure."""

from __future__ import annotations

import re
import shlex
import signal
import statistics
import typing as t

from ...module_utils._observation.schema import Exit, LastChange, Observation
from ...module_utils._service.service_status import Service
from .._base import _text
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._observation import _failure_detector
from .._observation._facts import process_age, responds
from . import _machine

# A loop is this many restarts by systemd, or this many crashes in the keeper's journal within LOOP_WINDOW seconds.
LOOP_RESTARTS, LOOP_CRASHES, LOOP_WINDOW = 5, 3, 3600.0
# Slower crashes are severe from this many in a day.
FREQUENT_CRASHES = 5
# A loop is over once a process has run this long, and twice as long as the last one that crashed.
LOOP_SECONDS = 600.0
# A crash is reported for this many seconds. A change explains the crashes that begin within the same time.
DAY = 86400.0
# A watcher notices an exit within this many seconds.
WATCHER_DELAY = 10.0
# A watcher can't tell a crash from a stop, which may take this many seconds after it was requested.
STOP_SECONDS = 100.0 + WATCHER_DELAY
# systemd logs this at the start limit. The unit's `Result` has the reason for the last failure instead.
START_REFUSED = "Start request repeated too quickly"
# A crash within this many seconds belongs to the start.
START_SECONDS = 60.0
# A missing attribute of a built-in type is left out, because a malformed settings file causes that too.
_BUG = re.compile(
    r"(Name|UnboundLocal|Syntax|Indentation)Error: |AttributeError: (?!'(NoneType|str|list|dict|int|float|bool)')"
)
AFTER_CHANGE = "The orchestrator keeps crashing since a run changed its code or settings"
AGAIN = "The orchestrator has crashed twice in a row in the same way"
AGAIN_REMEDY = "Fix the cause in the evidence, or it will probably crash again."
SHORTAGE = "The orchestrator ran out of a resource, and then exited"
FREQUENT = "The orchestrator crashes many times a day"
FROM_OUTSIDE = "Something keeps restarting the orchestrator from outside"


def find(node: str, observation: Observation) -> list[Finding]:
    """Return a finding if the orchestrator keeps crashing or being restarted, or has crashed within a day."""
    service, crashes = observation["service"], recent_crashes(observation)
    logged = _machine.last_logged(observation)
    if _hit_start_limit(service):
        return [
            _findings.make("START_LIMIT_HIT", node, [f"the unit {service['name']} is in the state failed", *logged])
        ]
    evidence = _describe(crashes, observation["time"])
    shortage = observation["journal"]["shortage_before_exit"] if crashes else None
    if shortage:
        # The terminal only shows the first lines.
        evidence.insert(1, f"logged shortly before: {shortage}")
    evidence += [] if crashes and crashes[-1]["error"] else logged
    lost = [job for job in observation["journal"]["lost_jobs"] if crashes and job["time"] >= crashes[0]["time"]]
    evidence += [f"killed since: {_text.join_names([job['script'] for job in lost], 3)}"] if lost else []
    show_log, loop = _machine.log_command(observation), _loop(observation, crashes)
    if not loop:
        restarted = list(filter(None, [_restarted_from_outside(node, observation)]))
        # Only systemd knows how an orchestrator has exited that the keeper did not start.
        show_log = None if crashes and crashes[-1]["status"] is None and observation["init"] == "systemd" else show_log
        is_frequent = _crashes_frequently(observation, crashes)
        if is_frequent or shortage or _has_same_crash_again(observation, crashes):
            return [
                _findings.make(
                    "CRASH_RECOVERED",
                    node,
                    evidence,
                    severity="high" if is_frequent else "medium",
                    summary=FREQUENT if is_frequent else SHORTAGE if shortage else AGAIN,
                    remedy=AGAIN_REMEDY,
                    first=show_log,
                ),
                *restarted,
            ]
        return [_findings.make("CRASH_RECOVERED", node, evidence, first=show_log), *restarted] if crashes else restarted
    change = _causing_change(observation)
    if not change:
        bug = [] if responds(observation) else _bug_at_start(node, crashes)
        return [_findings.make("RESTART_LOOP", node, [loop, *evidence], first=show_log), *bug]
    kinds = " and ".join(change["kinds"])
    finding = _findings.make(
        "RESTART_LOOP",
        node,
        [loop, *evidence, f"it did not crash like this before the run {change['run']} changed its {kinds}"],
        severity="critical",
        summary=AFTER_CHANGE,
        remedy=f"Roll that run back. The plan lists all that this undoes. Fix the {kinds} before you try again.",
        headline=f"Orchestrators keep crashing since the run {change['run']} changed their {kinds}.",
    )
    return [_findings.requiring_operator(finding, f"{_catalogue.ROLLBACK} -e p2p_run={shlex.quote(change['run'])}")]


def cannot_start(node: str, observation: Observation) -> bool:
    """Return whether a bug ends every start, so that a process which is starting now won't join."""
    crashes = recent_crashes(observation)
    return not responds(observation) and bool(_loop(observation, crashes) and _bug_at_start(node, crashes))


def recent_crashes(observation: Observation) -> list[Exit]:
    """Return the exits of the last day since a run or the operator last restarted the orchestrator."""
    requested_at = observation["journal"]["requested_at"] or 0.0
    return [
        crash
        for crash in observation["journal"]["exits"]
        if crash["time"] > max(observation["time"] - DAY, requested_at + STOP_SECONDS * (crash["status"] is None))
    ]


def _hit_start_limit(service: Service) -> bool:
    """Return whether systemd has given up on the unit."""
    refused = any(START_REFUSED in line for line in service["log"])
    return refused and str(service["state"]).startswith("failed")


def _loop(observation: Observation, crashes: t.Sequence[Exit]) -> str | None:
    """Return what shows that the orchestrator is in a restart loop now, or None."""
    service = observation["service"]
    in_window = _before(observation["time"], crashes)
    if _is_over(observation, (in_window[-1]["seconds"] or 0.0) if in_window else 0.0):
        return None
    if len(in_window) >= LOOP_CRASHES:
        return f"crashed {len(in_window)} times in {_text.format_duration(observation['time'] - in_window[0]['time'])}"
    if service["state"] in ("BACKOFF", "FATAL"):
        return f"its state in supervisord is {service['state']}"
    restarts = service["restarts"] or 0
    # The journal shows when the crashes were, whereas systemd counts them for months.
    is_loop = restarts >= LOOP_RESTARTS and not _failure_detector.has_current_journal(observation)
    return f"restarted {restarts} times" if is_loop else None


def _crashes_frequently(observation: Observation, crashes: t.Sequence[Exit]) -> bool:
    """Return whether there were many crashes, and the next one is not long overdue."""
    times = [crash["time"] for crash in crashes[-FREQUENT_CRASHES:]]
    if len(times) < FREQUENT_CRASHES:
        return False
    interval = statistics.median(later - earlier for earlier, later in zip(times, times[1:]))
    return observation["time"] - times[-1] < max(LOOP_SECONDS, 2 * interval)


def _has_same_crash_again(observation: Observation, crashes: t.Sequence[Exit]) -> bool:
    """Return whether two recent crashes look the same, and the process has not outlived them yet."""
    last = _before(observation["time"], crashes)[-2:]
    is_same = len(last) == 2 and _signature(last[0]) == _signature(last[1]) != ""
    return is_same and not _is_over(observation, last[1]["seconds"] or 0.0)


def _signature(crash: Exit) -> str:
    """Return the signal or the error of a crash without times and IDs, or an empty string if neither is known."""
    return "killed" if crash["status"] == 128 + signal.SIGKILL else re.sub(r"\d", "", crash["error"] or "")


def _bug_at_start(node: str, crashes: t.Sequence[Exit]) -> list[Finding]:
    """Return a finding if the last starts have all failed with the same bug, against which a restart is useless."""
    last = crashes[-LOOP_CRASHES:]
    errors = {crash["error"] or "" if (crash["seconds"] or 0.0) <= START_SECONDS else "" for crash in last}
    is_bug = len(last) == LOOP_CRASHES and len(errors) == 1 and all(map(_BUG.match, errors))
    return [_machine.broken_code(node, errors.pop())] if is_bug else []


def _is_over(observation: Observation, last_lifetime: float) -> bool:
    return (process_age(observation) or 0.0) >= max(LOOP_SECONDS, 2 * last_lifetime)


def _restarted_from_outside(node: str, observation: Observation) -> Finding | None:
    """Return a finding if the keeper keeps starting the orchestrator without a crash, a hang or a run as the reason."""
    journal, now = observation["journal"], observation["time"]
    oldest = max(now - LOOP_WINDOW, journal["run_restart_at"] or 0.0)
    failures = [*(crash["time"] for crash in journal["exits"]), *journal["hangs"]]
    lifetimes = [
        (began, ended)
        for began, ended in zip(journal["starts"], journal["starts"][1:])
        if ended > oldest and not any(began <= moment <= ended for moment in failures)
    ]
    if len(lifetimes) < LOOP_CRASHES or _is_over(observation, lifetimes[-1][1] - lifetimes[-1][0]):
        return None
    duration = _text.format_duration(max(0.0, now - lifetimes[0][1]))
    return _findings.make(
        "RESTART_LOOP",
        node,
        [f"restarted {len(lifetimes)} times in {duration} by `systemctl`, a signal to the keeper or a reboot"],
        severity="medium",
        summary=FROM_OUTSIDE,
        remedy="If you did not restart it, stop what does: a healer on another node, a cron job or a timer.",
        first=_findings.command_on_node(["sh", "-c", "journalctl --since=-1h | grep -E -B5 'Stopping|Reloading'"])
        if observation["init"] == "systemd"
        else _machine.log_command(observation),
    )


def _before(moment: float, exits: t.Iterable[Exit]) -> list[Exit]:
    # An exit during the check is later than the time of the observation.
    return [crash for crash in exits if -WATCHER_DELAY <= moment - crash["time"] <= LOOP_WINDOW]


def _causing_change(observation: Observation) -> LastChange | None:
    """Return the change after which a loop began, unless the node crashed before it too, or has another cause."""
    change, exits = observation["written"]["last_change"], observation["journal"]["exits"]
    if change is None or _failure_detector.has_full_disk(observation) or observation["port_owner"]:
        return None
    began = exits[-1]["since"] if exits else observation["time"]
    earlier = [crash for crash in exits if began <= crash["time"] < change["time"]]
    # The journal only has the latest exits, so the beginning of a long series is missing.
    is_older = bool(exits) and began < change["time"] and (len(earlier) >= LOOP_CRASHES or began < exits[0]["time"])
    # SIGKILL comes from outside the process: from a person, a watchdog, or the kernel when memory runs out.
    is_killed = bool(exits) and all(crash["status"] == 128 + signal.SIGKILL for crash in exits[-LOOP_CRASHES:])
    is_explained = is_older or (is_killed and not observation["resources"]["memory_kills"])
    return None if is_explained or began - change["time"] > DAY else change


def _describe(crashes: t.Sequence[Exit], now: float) -> list[str]:
    if not crashes:
        return []
    last = crashes[-1]
    how = "it exited; only its own service knows why"
    if last["status"] is not None:
        ending = (
            f"was killed by signal {last['status'] - 128}" if last["status"] > 128 else f"exited with {last['status']}"
        )
        how = f"it {ending} after {_text.format_duration(last['seconds'] or 0.0)}"
    count = f" ({len(crashes)} exits in 24 hours)" if len(crashes) > 1 else ""
    error = [f"last error: {last['error']}"] if last["error"] else []
    if last["status"] == 128 + signal.SIGKILL:
        error.insert(0, "signal 9 comes from the kernel when memory or a memory limit runs out, or from a watchdog")
    return [f"{_text.format_duration(max(0.0, now - last['time']))} ago, {how}{count}", *error]
