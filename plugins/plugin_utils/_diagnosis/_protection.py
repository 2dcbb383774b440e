# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report which failures a node would not recover from without an operator.

All functions are pure.
"""

from __future__ import annotations

import typing as t

from ...module_utils._node import maintenance
from ...module_utils._observation.schema import Hang, Observation
from ...module_utils._service import keeper_state
from .._base import _text
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._observation import _facts
from . import _stalls

# A hang is reported for this many seconds.
HANG_REPORTED_FOR = 86400.0
# This many hangs in that time need the operator.
REPEATED_HANGS = 3
NEEDS_RESTART = "The node is unprotected, and can only be protected by a restart"
RESTART_REMEDY = "Let `stabilize` restart it. Voters restart one at a time, and `p2p_busy` decides about running jobs."
PROTECT_BY_RESTART = f"{_catalogue.STABILIZE_NODE} -e p2p_protect_by_restart=true"
_STATES = {"T": "stopped by a signal", "D": "waiting for a disk or a device", "R": "running", "S": "sleeping"}


def is_protected(observation: Observation) -> bool | None:
    """Return whether the node recovers from a crash and a hang by itself, or None if that is unknown."""
    protection = observation["protection"]
    if protection is None:
        return None
    # The collection's unit for the embedded orchestrator has systemd's watchdog instead of a keeper.
    has_watchdog = not _facts.is_upstream(observation) and observation["service"]["watchdog"]
    return protection["keeper"] or protection["watcher"] or bool(has_watchdog and observation["running"]["generation"])


def outdated_programs(observation: Observation) -> list[t.Literal["keeper", "watcher"]]:
    """Return which of `keeper` and `watcher` run the program of an earlier release."""
    keeper, protection = observation["service"]["keeper"], observation["protection"]
    has_old_keeper = keeper is not None and keeper["revision"] < keeper_state.REVISION
    programs: list[t.Literal["keeper", "watcher"]] = ["keeper"] if has_old_keeper else []
    return [*programs, "watcher"] if protection and protection["outdated_watcher"] else programs


def find(node: str, observation: Observation, connected: bool, needs_restart: bool = False) -> list[Finding]:
    """Return the last hang of a node, and what a connected node would not survive.

    `needs_restart` is set if `protect` can't protect the node, but a restart with the collection's files would.
    """
    protection = observation["protection"]
    if protection is None:
        return []
    findings = []
    hang = protection["last_hang"]
    if hang and observation["time"] - hang["time"] <= HANG_REPORTED_FOR:
        ago = _text.format_duration(max(0.0, observation["time"] - hang["time"]))
        silence = f"{ago} ago, it had not responded for {hang['silent_seconds']} s"
        count = sum(observation["time"] - moment <= HANG_REPORTED_FOR for moment in observation["journal"]["hangs"])
        details = [f"it has hung {count} times in 24 hours"] * (count > 1)
        details += [] if hang["traceback"] else [f"log: {line}" for line in hang["log"][-3:]]
        # If the new process hangs too, the traceback is the best clue to the cause.
        hangs_again = "timed out" in (observation["health_error"] or "")
        # A shorter stall is reported for the same time.
        is_current = hangs_again or observation["time"] - hang["time"] <= _stalls.REPORTED_SECONDS
        severity: _catalogue.Severity = "high" if count >= REPEATED_HANGS else "medium" if is_current else "low"
        evidence = [f"{silence}; it was {_blocked_in(hang, observation)}", *details]
        findings.append(_findings.make("HANG_RECOVERED", node, evidence, severity=severity))
    outdated = outdated_programs(observation)
    if connected and outdated and is_protected(observation):
        evidence = [f"its {program} was started by an earlier release" for program in outdated]
        first = _catalogue.PROTECT if "watcher" in outdated else PROTECT_BY_RESTART
        findings.append(_findings.make("KEEPER_OUTDATED", node, evidence, first=first))
    if connected and not is_protected(observation):
        evidence = [f"it would not survive {failure}" for failure in _exposure(observation)]
        finding = _findings.make("UNPROTECTED", node, evidence)
        if needs_restart:
            finding.update({"summary": NEEDS_RESTART, "remedy": RESTART_REMEDY, "first": PROTECT_BY_RESTART})
        findings.append(finding)
    return findings


def leftover_maintenance(node: str, observation: Observation) -> list[Finding]:
    """Return a finding if the keeper of a node that is not in maintenance still has the file from `p2p_maintenance`."""
    if not (observation["maintenance"] and observation["running"]["pid"]):
        return []
    finding = _findings.make(
        "UNPROTECTED",
        node,
        [f"{maintenance.PATH} still exists, although the node has no p2p_maintenance"],
        severity="medium",
        summary="The keeper is still in maintenance, so it would not restart the orchestrator",
        remedy="`stabilize` ends the maintenance without restarting anything.",
        first=_catalogue.STABILIZE_NODE,
    )
    return [finding]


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


def single_leader(observations: t.Mapping[str, Observation], cluster: Cluster, leader: str | None) -> list[Finding]:
    """Return a finding if RingRift's software has one leader and no host that is meant to replace it."""
    if not leader or not any(
        _facts.is_upstream(observation) and is_protected(observation) is not None
        for observation in observations.values()
    ):
        return []
    has_standby = any(
        host["role"] == "standby_coordinator" and host["belongs"] and name != leader
        for name, host in cluster["hosts"].items()
    )
    if has_standby:
        return []
    evidence = [f"{leader} leads, and no host has the role standby_coordinator"]
    return [_findings.make("LEADER_WITHOUT_STANDBY", None, evidence)]
