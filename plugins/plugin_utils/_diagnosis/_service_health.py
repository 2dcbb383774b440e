# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that a node's orchestrator runs and responds, and that exactly one mechanism starts it.

All functions are pure.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.probe import OVERLOADED_LOAD_PER_CORE
from ...module_utils._generation.managed_files import COMMAND_FILE
from ...module_utils._observation.schema import Observation, StartMechanism
from ...module_utils._starts.mechanisms import MechanismKind
from .._findings import _findings
from .._findings._findings import Finding
from .._observation import _failure_detector
from .._observation._facts import (
    is_upstream,
    orchestrator_processes,
    process_age,
    reported_node_id,
    responds,
    was_stopped,
)
from . import _machine, _stalls

_STARTUP_KINDS: tuple[MechanismKind, ...] = ("unit", "supervisord", "cron", "on_start")
# After this many failed probes and no successful one, even a node that still sends heartbeats needs attention.
UNRESPONSIVE_PROBES = 6
NOT_LISTENING = "The orchestrator is running, but does not listen at its address"
BLOCKED = "The orchestrator failed every probe on a machine that is not overloaded, so it is probably blocked"
UNRESPONSIVE = "The orchestrator failed every probe; it is hung or overloaded"


def find(node: str, observation: Observation, grace: float, has_failed: bool, connected: bool = True) -> list[Finding]:
    """Return findings if the orchestrator does not run or does not respond.

    One that does not respond only counts as slow, unless other nodes prove that it `has_failed`. `connected` means that
    other nodes receive its heartbeats.
    """
    owner = observation["port_owner"]
    if owner:
        unit = f", unit {owner['unit']}" if owner["unit"] else ""
        evidence = [f"port {owner['port']} is held by {owner['command']} (pid {owner['pid']}{unit})"]
        command = _findings.command_on_node(["ps", "-f", "-p", str(owner["pid"])])
        down = (
            []
            if orchestrator_processes(observation)
            else [_findings.make("SERVICE_DOWN", node, ["no orchestrator process"])]
        )
        return [*down, _findings.make("PORT_TAKEN", node, evidence, first=command)]
    if observation["status_error"]:
        return [_findings.make("STATUS_UNREADABLE", node, [str(observation["status_error"])])]
    if responds(observation) or reported_node_id(observation):
        return []
    age = process_age(observation)
    error = observation["health_error"] or "no response on its port"
    if _failure_detector.is_down(observation):
        evidence = ["no orchestrator process", error, *_without_lsof(observation), *_machine.last_logged(observation)]
        stopped = ["a person or a script has stopped its service"] if was_stopped(observation) else []
        return [_findings.make("SERVICE_DOWN", node, evidence + stopped)]
    if age is not None and age < grace:
        crashed = _failure_detector.is_recovering_from_crash(observation)
        crash = ["its service has restarted it after a crash", *_machine.last_logged(observation)] if crashed else []
        return [starting_finding(node, age, grace, [error, *crash])]
    if not _failure_detector.is_unresponsive(observation):
        return []
    view = observation["view"]
    probe_summary = f"{view['failures']} of {view['samples']} probes failed" if view else "it did not respond"
    uptime = "it is running" if age is None else f"it has been running for {age:.0f} s"
    load = observation["resources"]["load_per_core"] or 0.0
    overload = [f"the machine is overloaded: load {load:g} per core"] if load > OVERLOADED_LOAD_PER_CORE else []
    evidence = [f"{uptime}; {probe_summary}", *overload, error]
    if has_failed:
        return [_findings.make("SERVICE_HUNG", node, evidence)]
    never_responded = view is not None and view["failures"] == view["samples"]
    if never_responded and "Connection refused" in error:
        remedy = "Check on which address it listens, and search its log for errors of the HTTP server."
        sockets = _findings.command_on_node(["ss", "-ltnp"])
        return [
            _findings.make(
                "SERVICE_SLOW", node, evidence, severity="high", summary=NOT_LISTENING, remedy=remedy, first=sockets
            )
        ]
    if view and never_responded and (not connected or view["samples"] >= UNRESPONSIVE_PROBES):
        return [_findings.make("SERVICE_SLOW", node, evidence, severity="high", summary=UNRESPONSIVE)]
    if never_responded and not overload:
        remedy = "Find the code that blocks. The command profiles the main thread for two minutes; `select` means idle."
        profile = _stalls.profile_command(observation)
        return [
            _findings.make(
                "SERVICE_SLOW", node, evidence, severity="medium", summary=BLOCKED, remedy=remedy, first=profile
            )
        ]
    return [_findings.make("SERVICE_SLOW", node, evidence)]


def starting_finding(node: str, age: float, grace: float, evidence: t.Sequence[str]) -> Finding:
    """Return the finding for a process that may need more time to start."""
    evidence = [f"started {age:.0f} s ago and may need {grace:.0f} s", *evidence]
    return _findings.make("STARTING", node, evidence, starting=True)


def _without_lsof(observation: Observation) -> list[str]:
    """Return evidence if RingRift's orchestrator can't start because lsof is missing."""
    command_lines = [
        mechanism["arguments"] or [] for mechanism in observation["start_mechanisms"] if mechanism["active"]
    ]
    if not is_upstream(observation) or observation["tools"]["lsof"] is not False:
        return []
    if any("--no-zombie-check" in arguments for arguments in command_lines):
        return []
    return ["lsof is not installed: without it, the orchestrator crashes on startup unless it has --no-zombie-check"]


def check_conflicts(node: str, observation: Observation) -> list[Finding]:
    """Return findings if several orchestrators run, several mechanisms start one, or none would after a reboot."""
    findings = []
    running = orchestrator_processes(observation)
    if len(running) > 1:
        evidence = [f"pid {process['pid']}: {' '.join(process['argv'])}" for process in running]
        findings.append(_findings.make("DUPLICATE_PROCESS", node, evidence))
    # A cron job that monitors the orchestrator is already reported as a watchdog.
    cron_watchdogs = {watchdog["location"] for watchdog in observation["rivals"] if watchdog["kind"] == "cron"}
    starts = [
        start
        for start in observation["start_mechanisms"]
        if start["active"]
        and not start["alone"]
        and start["kind"] in _STARTUP_KINDS
        and not (start["kind"] == "cron" and start["location"] in cron_watchdogs)
    ]
    active = sorted({f"{start['name'] or start['kind']} in {start['location']}" for start in starts})
    if len(active) > 1:
        findings.append(_findings.make("START_CONFLICT", node, active, first=_conflict_command(observation, starts)))
    ignored = observation["service"]["ignored_start"]
    if ignored:
        edit = _findings.make(
            "START_CONFLICT",
            node,
            [f"{ignored} sets ExecStart, but the service runs the command in {COMMAND_FILE}"],
            severity="medium",
            summary="An edited ExecStart has no effect",
            remedy=f"Make the same change in {COMMAND_FILE}, then run `stabilize` for the node with "
            "`-e p2p_force_restart=true`. If that file is already correct, `touch` it.",
            first=_findings.command_on_node(["ls", "-l", COMMAND_FILE, ignored]),
        )
        findings.append(edit)
    return findings + (_disabled(node, observation, starts) if running else [])


def _conflict_command(observation: Observation, starts: t.Sequence[StartMechanism]) -> str:
    """Return the command that disables the other units if the service runs, or else shows the files to edit."""
    service = observation["service"]
    others = [start for start in starts if start["name"] not in (service["name"], f"{service['name']}.service")]
    if others and service["active"] and all(start["kind"] == "unit" for start in others):
        return _findings.command_on_node(["systemctl", "disable", "--now", *(str(start["name"]) for start in others)])
    return _findings.command_on_node(["tail", "-n", "+1", *(str(start["location"]) for start in starts)])


def _disabled(node: str, observation: Observation, starts: t.Sequence[StartMechanism]) -> list[Finding]:
    """Return a finding if the running orchestrator's unit is disabled, and nothing else would start it."""
    service = observation["service"]
    unit = service["name"]
    others = [start for start in starts if start["name"] not in (unit, f"{unit}.service")]
    watchdogs = [watchdog for watchdog in observation["rivals"] if watchdog["active"]]
    installed = service["manager"] == "systemd" and service["installed"]
    if not installed or service["enabled"] or others or watchdogs:
        return []
    evidence = [
        f"the unit {unit} is disabled" + ("" if service["active"] else ", and did not start the running process")
    ]
    enable = _findings.command_on_node(["systemctl", "enable", unit])
    return [_findings.make("NOT_ENABLED", node, evidence, first=enable)]
