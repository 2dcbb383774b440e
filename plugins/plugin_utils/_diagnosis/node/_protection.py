# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report which failures a node would not recover from without an operator.

All functions are pure.
"""

import typing as t

from ....module_utils._node import maintenance
from ....module_utils._observation.schema import Hang, Observation
from ....module_utils._service import keeper_state
from ..._base import _text
from ..._desired import _paths
from ..._findings import _catalogue, _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .. import _commands
from .._view import NodeView, for_each_node
from . import _stalls

#: A hang is reported for this long.
HANG_REPORTED_SECONDS = 86400.0  # HANG_RECOVERED
#: This many hangs in that time need the operator.
REPEATED_HANGS = 3  # HANG_RECOVERED.repeated
_STATES = {"T": "stopped by a signal", "D": "waiting for a disk or a device", "R": "running", "S": "sleeping"}


def is_protected(observation: Observation) -> bool | None:
    """Return whether the node recovers from a crash and a hang by itself, or None if that is unknown."""
    protection = observation["protection"]
    if protection is None:
        return None
    return (protection["keeper"] or protection["watcher"]) and not _lacks_keeper_files(observation)


def _lacks_keeper_files(observation: Observation) -> bool:
    """Return whether the keeper's program or its start script is gone. A keeper that still runs then soon exits."""
    files = observation["files"]
    return any(path in files and not files[path]["exists"] for path in (_paths.KEEPER, _paths.START))


def outdated_programs(observation: Observation) -> list[t.Literal["keeper", "watcher"]]:
    """Return which of `keeper` and `watcher` run the program of an earlier release."""
    keeper, protection = observation["service"]["keeper"], observation["protection"]
    has_old_keeper = keeper is not None and keeper["revision"] < keeper_state.REVISION
    programs: list[t.Literal["keeper", "watcher"]] = ["keeper"] if has_old_keeper else []
    return [*programs, "watcher"] if protection and protection["outdated_watcher"] else programs


@for_each_node
def check_hangs(node: NodeView) -> t.Iterator[Finding]:
    """Report the last hang that the keeper has ended."""
    observation, now = node.observation, node.observation["time"]
    hang = observation["protection"]["last_hang"] if observation["protection"] else None
    if not hang or now - hang["time"] > HANG_REPORTED_SECONDS:
        return
    ago = _text.format_duration(max(0.0, now - hang["time"]))
    evidence = [
        f"{ago} ago, it had not responded for {hang['silent_seconds']} s; it was {_blocked_in(hang, observation)}"
    ]
    count = sum(now - moment <= HANG_REPORTED_SECONDS for moment in observation["journal"]["hangs"])
    if count > 1:
        evidence.append(f"it has hung {count} times in 24 hours")
    if not hang["traceback"]:
        evidence += [f"log: {line}" for line in hang["log"][-3:]]
    cause: Cause = "HANG_RECOVERED.earlier"
    if count >= REPEATED_HANGS:
        cause = "HANG_RECOVERED.repeated"
    elif now - hang["time"] <= _stalls.REPORTED_SECONDS or observation["health_error_kind"] == "timed_out":
        # If the new process hangs too, the traceback is the best clue to the cause.
        cause = "HANG_RECOVERED.recent"
    yield _findings.make(cause, node.name, evidence, first=_commands.quote_command(observation, _log_entry(hang)))


def _log_entry(hang: Hang) -> str:
    """Return a text that the log has where the hang ended: its innermost frame, its last line, or the keeper's."""
    if hang["traceback"]:
        # The beginning of a path also occurs in other entries.
        return hang["traceback"][0].rpartition('", ')[2]
    return next((line for line in reversed(hang["log"]) if line.strip()), "keeper: killing orchestrator")


@for_each_node
def check_keeper(node: NodeView) -> t.Iterator[Finding]:
    """Report what a running node would not recover from."""
    observation, context = node.observation, node.view.context
    if observation["maintenance"] and observation["running"]["pid"] and node.name not in context.maintenance:
        evidence = [f"{maintenance.PATH} still exists, although the node has no p2p_maintenance"]
        yield _findings.make("UNPROTECTED.still_in_maintenance", node.name, evidence)
    if not node.connected or observation["protection"] is None:
        return
    if not is_protected(observation):
        needs_restart = node.name in context.protected_by_restart
        cause: Cause = "UNPROTECTED.needs_restart" if needs_restart else "UNPROTECTED.no_keeper"
        yield _findings.make(
            cause, node.name, [f"it would not survive {failure}" for failure in _exposure(observation)]
        )
    elif outdated := outdated_programs(observation):
        evidence = [f"its {program} was started by an earlier release" for program in outdated]
        first = _catalogue.PROTECT if "watcher" in outdated else _catalogue.PROTECT_BY_RESTART
        yield _findings.make("KEEPER_OUTDATED", node.name, evidence, first=first)


def _blocked_in(hang: Hang, observation: Observation) -> str:
    if _stalls.is_loop_idle(hang["traceback"]):
        return "not blocked then, so it probably accepted no connections, or its requests waited for a lock or a thread"
    frames = _stalls.blocking_frames(hang["traceback"], observation["orchestrator"]["folder"])
    if frames:
        return f"blocked in {', called by '.join(frames)}"
    state = _STATES.get(hang["state"], f"in state {hang['state']}")
    return f"{state} in {hang['wait_channel']}" if hang["wait_channel"].strip("0") else state


def _exposure(observation: Observation) -> list[str]:
    service = observation["service"]
    has_watchdog = any(watchdog["active"] for watchdog in observation["rivals"])
    failures = ["a hang: nothing on the node restarts a frozen orchestrator"]
    if observation["running"]["generation"]:
        return failures
    if service["active"]:
        failures.append("repeated crashes, if its service gives up after a few starts")
    elif not has_watchdog:
        failures.append("a crash: nothing on the node restarts the orchestrator")
    if not (observation["next_start"]["kind"] or has_watchdog or (service["active"] and service["enabled"])):
        failures.append("a reboot: nothing starts the orchestrator")
    failures.append("a stale lock, which blocks its next start")
    return failures
