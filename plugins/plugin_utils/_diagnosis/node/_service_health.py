# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that a node's orchestrator runs and responds, and that exactly one mechanism starts it.

All functions are pure.
"""

import typing as t

from ....module_utils._cluster.probe import OVERLOADED_LOAD_PER_CORE
from ....module_utils._generation.managed_files import COMMAND_FILE
from ....module_utils._observation.schema import Observation, StartMechanism
from ....module_utils._starts.mechanisms import MechanismKind
from ..._base._command import Command
from ..._facts import _failure_detector
from ..._facts._facts import has_code, orchestrator_processes, process_age, reported_node_id, responds, was_stopped
from ..._findings import _findings
from ..._findings._findings import Finding
from .. import _commands
from .._view import NodeView, for_each_node
from . import _crashes

_STARTUP_KINDS: tuple[MechanismKind, ...] = ("unit", "supervisord", "cron", "on_start")
#: After this many failed probes and no successful one, even a node that still sends heartbeats needs attention.
UNRESPONSIVE_PROBES = 6  # SERVICE_SLOW.unresponsive


@for_each_node
def find(node: NodeView) -> list[Finding]:
    """Report an orchestrator that does not run or does not respond."""
    name, observation, grace = node.name, node.observation, node.view.settings["p2p_join_grace"]
    owner = observation["port_owner"]
    if owner:
        unit = f", unit {owner['unit']}" if owner["unit"] else ""
        evidence = [f"port {owner['port']} is held by {owner['command']} (pid {owner['pid']}{unit})"]
        command = _findings.command_on_node(["ps", "-f", "-p", str(owner["pid"])], "reads")
        taken = _findings.make("PORT_TAKEN", name, evidence, first=command)
        if orchestrator_processes(observation):
            return [taken]
        return [_findings.make("SERVICE_DOWN", name, ["no orchestrator process"]), taken]
    if observation["status_error"]:
        return [_findings.make("STATUS_UNREADABLE", name, [str(observation["status_error"])])]
    if responds(observation) or reported_node_id(observation):
        return []
    age = process_age(observation)
    error = observation["health_error"] or "no response on its port"
    if _failure_detector.is_down(observation):
        evidence = ["no orchestrator process", error, *_without_lsof(observation), *_crashes.last_logged(observation)]
        stopped = ["a person or a script has stopped its service"] if was_stopped(observation) else []
        return [_findings.make("SERVICE_DOWN", name, evidence + stopped)]
    if age is not None and age < grace:
        crashed = _failure_detector.is_recovering_from_crash(observation)
        crash = ["its service has restarted it after a crash", *_crashes.last_logged(observation)] if crashed else []
        return [_starting(name, age, grace, [error, *crash])]
    return [_unresponsive(node, age, error)] if _failure_detector.is_unresponsive(observation) else []


def _unresponsive(node: NodeView, age: float | None, error: str) -> Finding:
    """Return the finding for a process that does not respond. It only hangs if other nodes prove that it has failed."""
    view, load = node.observation["view"], node.observation["resources"]["load_per_core"] or 0.0
    probe_summary = f"{view['failures']} of {view['samples']} probes failed" if view else "it did not respond"
    uptime = "it is running" if age is None else f"it has been running for {age:.0f} s"
    overload = [f"the machine is overloaded: load {load:g} per core"] if load > OVERLOADED_LOAD_PER_CORE else []
    evidence = [f"{uptime}; {probe_summary}", *overload, error]
    if node.view.statuses[node.name] == "failed":
        return _findings.make("SERVICE_HUNG", node.name, evidence)
    if view is not None and view["failures"] == view["samples"]:
        if node.observation["health_error_kind"] == "port_closed":
            return _findings.make("SERVICE_SLOW.not_listening", node.name, evidence)
        if not node.connected or view["samples"] >= UNRESPONSIVE_PROBES:
            return _findings.make("SERVICE_SLOW.unresponsive", node.name, evidence)
        if not overload:
            profile = _commands.profile_command(node.observation)
            return _findings.make("SERVICE_SLOW.blocked", node.name, evidence, first=profile)
    return _findings.make("SERVICE_SLOW.late", node.name, evidence)


@for_each_node
def check_heartbeats(node: NodeView) -> list[Finding]:
    """Report a node that responds, although no other node receives its heartbeats."""
    if not responds(node.observation) or node.connected:
        return []
    evidence = ["no other node received a heartbeat from it during the check"]
    age, grace = process_age(node.observation), node.view.settings["p2p_join_grace"]
    if age is not None and age < grace:
        return [_starting(node.name, age, grace, evidence)]
    return [
        _findings.make("NOT_CONNECTED" if node.name in node.view.disconnected else "NOT_HEARD", node.name, evidence)
    ]


def _starting(node: str, age: float, grace: float, evidence: t.Sequence[str]) -> Finding:
    """Return the finding for a process that may need more time to start."""
    evidence = [f"started {age:.0f} s ago and may need {grace:.0f} s", *evidence]
    return _findings.make("STARTING", node, evidence, starting=True)


def _without_lsof(observation: Observation) -> list[str]:
    """Return evidence if RingRift's orchestrator can't start because lsof is missing."""
    command_lines = [
        mechanism["arguments"] or [] for mechanism in observation["start_mechanisms"] if mechanism["active"]
    ]
    if not has_code(observation) or observation["tools"]["lsof"] is not False:
        return []
    if any("--no-zombie-check" in arguments for arguments in command_lines):
        return []
    return ["lsof is not installed: without it, the orchestrator crashes on startup unless it has --no-zombie-check"]


@for_each_node
def check_conflicts(node: NodeView) -> t.Iterator[Finding]:
    """Report that several orchestrators run, several mechanisms start one, or none would after a reboot."""
    observation = node.observation
    running = orchestrator_processes(observation)
    if len(running) > 1:
        evidence = [f"pid {process['pid']}: {' '.join(process['argv'])}" for process in running]
        yield _findings.make("DUPLICATE_PROCESS", node.name, evidence)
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
        yield _findings.make("START_CONFLICT.several", node.name, active, first=_conflict_command(observation, starts))
    ignored = observation["service"]["ignored_start"]
    if ignored:
        evidence = [f"{ignored} sets ExecStart, but the service runs the command in {COMMAND_FILE}"]
        command = _findings.command_on_node(["ls", "-l", COMMAND_FILE, ignored], "reads")
        yield _findings.make("START_CONFLICT.ignored_edit", node.name, evidence, {"file": COMMAND_FILE}, first=command)
    if running:
        yield from _disabled(node.name, observation, starts)


def _conflict_command(observation: Observation, starts: t.Sequence[StartMechanism]) -> Command:
    """Return the command that disables the other units if the service runs, or else shows the files to edit."""
    service = observation["service"]
    others = [start for start in starts if start["name"] not in (service["name"], f"{service['name']}.service")]
    if others and service["active"] and all(start["kind"] == "unit" for start in others):
        return _findings.command_on_node(
            ["systemctl", "disable", "--now", *(str(start["name"]) for start in others)], "changes"
        )
    return _findings.command_on_node(["tail", "-n", "+1", *(str(start["location"]) for start in starts)], "reads")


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
    enable = _findings.command_on_node(["systemctl", "enable", unit], "changes")
    return [_findings.make("NOT_ENABLED", node, evidence, first=enable)]
