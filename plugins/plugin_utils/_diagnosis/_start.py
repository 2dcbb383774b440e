# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the node's orchestrator runs and answers, and what starts it. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.probe import STARVED
from ...module_utils._observation.shapes import Observation, StartMechanism
from .._findings import _findings
from .._findings._findings import Finding
from .._observation import _proof
from .._observation._facts import answering_name, answers, is_field, orchestrators, process_age
from . import _machine

_STARTS = ("unit", "supervisord", "cron", "on_start")
# After this many failed probes and no successful one, even a node that still sends heartbeats needs attention.
UNRESPONSIVE_PROBES = 6
UNRESPONSIVE = "The orchestrator failed every probe; it is hung or overloaded"


def find(node: str, observation: Observation, grace: float, out: bool, connected: bool = True) -> list[Finding]:
    """Whether the orchestrator runs and answers. One that does not answer is only slow, unless the others prove that it
    is `out` of the cluster. `connected`: other nodes receive its heartbeats.
    """
    owner = observation["port_owner"]
    if owner:
        unit = f", unit {owner['unit']}" if owner["unit"] else ""
        evidence = [f"port {owner['port']} is held by {owner['command']} (pid {owner['pid']}{unit})"]
        show = _findings.command_on_node(["ps", "-f", "-p", str(owner["pid"])])
        down = [] if orchestrators(observation) else [_findings.make("SERVICE_DOWN", node, ["no orchestrator process"])]
        return [*down, _findings.make("PORT_TAKEN", node, evidence, first=show)]
    if observation["status_error"]:
        return [_findings.make("STATUS_UNREADABLE", node, [str(observation["status_error"])])]
    if answers(observation) or answering_name(observation):
        return []
    age = process_age(observation)
    error = observation["health_error"] or "no response on its port"
    if _proof.is_down(observation):
        evidence = ["no orchestrator process", error, *_without_lsof(observation), *_machine.last_logged(observation)]
        return [_findings.make("SERVICE_DOWN", node, evidence)]
    if age is not None and age < grace:
        return [starting(node, age, grace, [error])]
    if not _proof.is_silent(observation):
        return []
    view = observation["view"]
    silence = f"{view['failures']} of {view['samples']} probes failed" if view else "it did not respond"
    runs = "it is running" if age is None else f"it has been running for {age:.0f} s"
    load = observation["resources"]["load_per_core"] or 0.0
    starved = [f"the machine is overloaded: load {load:g} per core"] if load > STARVED else []
    evidence = [f"{runs}; {silence}", *starved, error]
    if out:
        return [_findings.make("SERVICE_HUNG", node, evidence)]
    never_responded = view is not None and view["failures"] == view["samples"]
    if view and never_responded and (not connected or view["samples"] >= UNRESPONSIVE_PROBES):
        return [_findings.make("SERVICE_SLOW", node, evidence, severity="high", summary=UNRESPONSIVE)]
    return [_findings.make("SERVICE_SLOW", node, evidence)]


def starting(node: str, age: float, grace: float, evidence: t.Sequence[str]) -> Finding:
    """The finding about a process that may need more time."""
    evidence = [f"started {age:.0f} s ago and may need {grace:.0f} s", *evidence]
    return _findings.make("STARTING", node, evidence, starting=True)


def _without_lsof(observation: Observation) -> list[str]:
    """The evidence that RingRift's software can't start, because it needs lsof."""
    starts = [item["arguments"] or [] for item in observation["start_mechanisms"] if item["active"]]
    if not is_field(observation) or observation["tools"]["lsof"] is not False:
        return []
    if any("--no-zombie-check" in arguments for arguments in starts):
        return []
    return ["lsof is not installed: without it, the orchestrator crashes at its start unless it has --no-zombie-check"]


def conflicts(node: str, observation: Observation) -> list[Finding]:
    """Whether several orchestrators run on the node, or several things start one, or none would after a reboot."""
    found = []
    running = orchestrators(observation)
    if len(running) > 1:
        evidence = [f"pid {item['pid']}: {' '.join(item['argv'])}" for item in running]
        found.append(_findings.make("DUPLICATE_PROCESS", node, evidence))
    # A cron job that looks after the orchestrator is a rival already.
    rivals = {rival["location"] for rival in observation["rivals"] if rival["kind"] == "cron"}
    starts = [
        item
        for item in observation["start_mechanisms"]
        if item["active"]
        and not item["alone"]
        and item["kind"] in _STARTS
        and not (item["kind"] == "cron" and item["location"] in rivals)
    ]
    active = sorted({f"{item['name'] or item['kind']} in {item['location']}" for item in starts})
    if len(active) > 1:
        found.append(_findings.make("START_CONFLICT", node, active, first=_end_conflict(observation, starts)))
    return found + (_disabled(node, observation, starts) if running else [])


def _end_conflict(observation: Observation, starts: t.Sequence[StartMechanism]) -> str:
    """The command that disables the other units if our service runs, or shows what a person has to change."""
    service = observation["service"]
    others = [item for item in starts if item["name"] not in (service["name"], f"{service['name']}.service")]
    if others and service["active"] and all(item["kind"] == "unit" for item in others):
        return _findings.command_on_node(["systemctl", "disable", "--now", *(str(item["name"]) for item in others)])
    return _findings.command_on_node(["tail", "-n", "+1", *(str(item["location"]) for item in starts)])


def _disabled(node: str, observation: Observation, starts: t.Sequence[StartMechanism]) -> list[Finding]:
    """Whether the unit of the running orchestrator is disabled, and nothing else would start it."""
    service = observation["service"]
    unit = service["name"]
    others = [item for item in starts if item["name"] not in (unit, f"{unit}.service")]
    rivals = [rival for rival in observation["rivals"] if rival["active"]]
    installed = service["manager"] == "systemd" and service["installed"]
    if not installed or service["enabled"] or others or rivals:
        return []
    evidence = [
        f"the unit {unit} is disabled" + ("" if service["active"] else ", and did not start the running process")
    ]
    enable = _findings.command_on_node(["systemctl", "enable", unit])
    return [_findings.make("NOT_ENABLED", node, evidence, first=enable)]
