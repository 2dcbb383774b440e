# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add the set-up's safeguards to the agents of the Mac that is the controller, and remove them. Nothing restarts."""

import contextlib
import os
import typing as t

from ....module_utils._node import command
from ....module_utils._ringrift.launch import HEALER_SWITCHES, RAFT_VARIABLE, SWIM_VARIABLE
from ..._base import _regular_file, _text
from ..._desired import _ports
from ..._records._run_types import RunPlan
from .._state import RunState
from . import _agent_prefix, _local_agents, _local_mac, _stay_awake
from ._agent_prefix import Plist
from ._local_agents import Agent
from ._mac_files import Edit, plist_edit

# This variable lists the switches that a set-up has added or extended. The operator's own are left alone.
ADDED_VARIABLE = "ORCHESTRATOR_ADDED_SWITCHES"
_PATH = "PYTHONPATH"


def edits(state: RunState, run_plan: RunPlan) -> list[Edit]:
    """Return the edits of a set-up or a removal that includes this Mac."""
    found = []
    for name in _included_macs(state, run_plan):
        with contextlib.suppress(_local_mac.Elsewhere, OSError):
            if state.request.traits.uninstalls:
                found += for_removal(name)
            else:
                found += for_setup(name, run_plan["keeps_healers"], run_plan["kept_engines"], _stays_awake(state))
    return found


def awake_commands(state: RunState, run_plan: RunPlan) -> dict[str, list[str]]:
    """Return the command with which a set-up keeps a running leader awake without a restart, by the Mac's name."""
    commands = {}
    for name in _included_macs(state, run_plan) if _stays_awake(state) else ():
        with contextlib.suppress(_local_mac.Elsewhere, OSError):
            agent = _local_mac.agent_of(name)
            status = agent.service.status()
            if argv := _stay_awake.missing_command(agent, status.pid if status else None):
                commands[name] = argv
    return commands


def lines(state: RunState, run_plan: RunPlan) -> list[str]:
    """Return the plan's lines about the Mac's agents."""
    texts = [f"agent    {edit.description}" for edit in edits(state, run_plan)]
    names = list(awake_commands(state, run_plan))
    new_leader = run_plan["founding"]["mac"] if "founding" in run_plan else None
    if new_leader and not names and _stays_awake(state):
        names = [new_leader["name"]]
    return texts + [
        f"awake    {describe_awake(name)}. To decline that, set p2p_mac_stays_awake: false" for name in names
    ]


def describe_awake(name: str) -> str:
    """Return what `_stay_awake` does for a Mac."""
    return f"{name}: caffeinate keeps it from sleeping by itself while it leads on mains power"


def _stays_awake(state: RunState) -> bool:
    return state.request.traits.sets_up and state.setup["settings"]["p2p_mac_stays_awake"]


def _included_macs(state: RunState, run_plan: RunPlan) -> list[str]:
    """Return the unmanaged members whose agents a set-up or a removal may edit, if they are the controller."""
    request = state.request
    is_paused = any(finding["code"] == "PAUSED" for finding in run_plan["before"]["findings"])
    is_setup = request.traits.sets_up and "kept_engines" in run_plan
    edits_agents = is_setup or request.traits.uninstalls
    if is_paused or run_plan.get("refusals") or not edits_agents:
        return []
    return [name for name in state.setup["heard"] if not request.nodes or name in (state.limited_to or ())]


def for_setup(name: str, keeps_healers: bool, kept_engines: t.Collection[str], stays_awake: bool = False) -> list[Edit]:
    """Return the edits of a set-up. `kept_engines` has the switches that stay on. Raises Elsewhere and OSError."""
    agent = _local_mac.agent_of(name)
    plist = _without_additions(agent)
    variables = dict(plist.get("EnvironmentVariables", {}))
    kept = {*kept_engines, *_ports.chosen(_local_agents.effective_variables(agent), None)}
    switches = {} if keeps_healers else dict.fromkeys(HEALER_SWITCHES, "0")
    if RAFT_VARIABLE not in kept:
        switches[RAFT_VARIABLE] = "false"
    if stays_awake:
        switches[_stay_awake.VARIABLE] = "1"
    added = {switch: value for switch, value in switches.items() if switch not in variables}
    archive, paths = archive_path(), variables.get(_PATH, "")
    # A script may only add RingRift's folder if there is no PYTHONPATH yet.
    hides_swim = SWIM_VARIABLE not in kept and bool(paths or command.is_python(agent.executable))
    if hides_swim and archive not in paths.split(":"):
        added[_PATH] = f"{archive}:{paths}" if paths else archive
    if added:
        plist["EnvironmentVariables"] = {**variables, **added, ADDED_VARIABLE: " ".join(added)}
    labels = {HEALER_SWITCHES[0]: "the remote healers", RAFT_VARIABLE: "Raft", _PATH: "SWIM"}
    off = _text.join_names([label for variable, label in labels.items() if variable in added])
    gains = f"{f'has {off} off and ' if off else ''}waits if another node has taken over"
    if stays_awake:
        gains = f"keeps the leader awake, {gains}"
    found = [
        _archive_edit() if hides_swim else None,
        _edit(agent, _agent_prefix.added(plist, name), f"{name}: its agent {gains}, from its next restart"),
    ]
    for watchdog in _watchdogs():
        plist = _agent_prefix.added(_local_agents.load_plist(watchdog.content), name)
        found.append(_edit(watchdog, plist, f"{name}: its watchdog waits too, because that starts an orchestrator"))
    return list(filter(None, found))


def for_removal(name: str) -> list[Edit]:
    """Return the edits that undo those of all set-ups. Raises Elsewhere and OSError."""
    agents = {"agent": [_local_mac.agent_of(name)], "watchdog": _watchdogs()}
    found = []
    for kind, items in agents.items():
        text = f"{name}: its {kind} loses what the set-up has added, from its next restart"
        found += [_edit(agent, _without_additions(agent), text) for agent in items]
    return list(filter(None, found))


def archive_path() -> str:
    """Return the path of the archive that hides SWIM."""
    return os.path.join(os.path.expanduser("~"), "Library/Application Support/RingRift/without_swim.zip")


def _archive_edit() -> Edit | None:
    """Return the edit that writes the archive which hides SWIM, unless that is in place."""
    path = archive_path()
    is_current = os.path.exists(path) and _regular_file.read(path) == _ports.without_swim()
    return None if is_current else Edit(path, _ports.without_swim(), f"{path} hides SWIM from the orchestrator")


def _watchdogs() -> list[Agent]:
    return _local_agents.read(os.path.expanduser("~"), _local_agents.WATCHDOG)[0]


def _without_additions(agent: Agent) -> Plist:
    plist = _agent_prefix.removed(_local_agents.load_plist(agent.content))
    variables = plist.get("EnvironmentVariables", {})
    added = variables.pop(ADDED_VARIABLE, "").split()
    for name in added:
        value = variables.pop(name, "")
        if name == _PATH and (own := [path for path in value.split(":") if path != archive_path()]):
            variables[name] = ":".join(own)
        elif name not in (_PATH, _stay_awake.VARIABLE) and value not in ("0", "false", ""):
            # The operator has changed it since.
            variables[name] = value
    if added and not variables:
        del plist["EnvironmentVariables"]
    return plist


def _edit(agent: Agent, plist: Plist, description: str) -> Edit | None:
    return None if plist == _local_agents.load_plist(agent.content) else plist_edit(agent, plist, description)
