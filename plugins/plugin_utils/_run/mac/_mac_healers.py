# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switch off the remote healers in the agent of the Mac that is the controller, and undo that. Nothing restarts."""

import contextlib

from ....module_utils._ringrift.launch import HEALER_SWITCHES
from ..._records._run_types import RunPlan
from .._state import RunState
from . import _local_agents, _local_mac
from ._mac_files import Edit, plist_edit

# This variable lists the switches that a set-up has added. Those that the operator has set are left alone.
ADDED_VARIABLE = "ORCHESTRATOR_ADDED_SWITCHES"


def edits(state: RunState, run_plan: RunPlan) -> list[Edit]:
    """Return the edits of a set-up or a removal that includes this Mac."""
    request = state.request
    switches_off = request.task == "setup" and run_plan.get("keeps_healers") is False
    is_paused = any(finding["code"] == "PAUSED" for finding in run_plan["before"]["findings"])
    if is_paused or run_plan.get("refusals") or not (switches_off or request.task == "uninstall"):
        return []
    found = []
    for name in state.setup["heard"]:
        if not request.nodes or name in (state.limited_to or ()):
            with contextlib.suppress(_local_mac.Elsewhere, OSError):
                found.append(_edit(name, _local_mac.agent_of(name), switches_off))
    return list(filter(None, found))


def _edit(name: str, agent: _local_agents.Agent, switches_off: bool) -> Edit | None:
    plist = _local_agents.load_plist(agent.content)
    variables, added = plist.setdefault("EnvironmentVariables", {}), agent.environment.get(ADDED_VARIABLE, "").split()
    missing = [switch for switch in HEALER_SWITCHES if switch not in variables]
    if not (missing if switches_off else added):
        return None
    if switches_off:
        variables.update({**dict.fromkeys(missing, "0"), ADDED_VARIABLE: " ".join([*added, *missing])})
    else:
        for variable in (*added, ADDED_VARIABLE):
            variables.pop(variable, None)
    state = "off" if switches_off else "back on"
    return plist_edit(agent, plist, f"{name}: its agent has the remote healers {state}, from its next restart")
