# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out what a run has done on the Macs, and what is left to do there. Pure."""

from ..._base import _changes, _text
from ..._base._command import RequiredStep, step_before_repeat
from ..._records._run_types import MacObstacle, MacPlan, RunPlan
from ..._records._types import Progress
from .._state import RunState
from .._types import MacTurn
from ..plan import _waves
from . import _mac_plan

_RETRY = step_before_repeat("Fix the problems above, then run this again")


def latest_plan(state: RunState) -> RunPlan:
    """Return the run plan of the newest check that could be evaluated."""
    return state.final_plan if state.final_plan and "macs" in state.final_plan else state.plan


def failures(state: RunState) -> list[str]:
    """Return what has gone wrong with the restart."""
    name, confirmation = state.mac_turn.get("name"), state.mac_confirmation
    if state.mac_restart.get("failed"):
        return [f"{name}: {_changes.failure_reason(state.mac_restart)}"]
    if confirmation.get("reached") is False or confirmation.get("failed") or confirmation.get("unreachable"):
        reason = confirmation.get("reason") or _changes.failure_reason(confirmation)
        return [f"{name} runs a new process, but the voters have not confirmed it: {reason}"]
    return []


def _obstacle(state: RunState, name: str, mac: MacPlan) -> MacObstacle | None:
    """Return why the request is not fulfilled on a Mac."""
    if state.mac_turn.get("name") == name:
        if failures(state):
            return {"reason": "failed", "detail": "", "step": _RETRY}
        if found := state.mac_restart.get("obstacle"):
            return found
        if state.is_check_mode and not state.stopped:
            return None
    if mac["obstacle"] or not mac["reason"]:
        return mac["obstacle"]
    # The run has stopped before the Mac's turn, or the last check contradicts the restart.
    return {"reason": "failed", "detail": "", "step": None}


def _obstacles(state: RunState) -> dict[str, MacObstacle]:
    macs = {**state.plan.get("macs", {}), **latest_plan(state).get("macs", {})}
    obstacles = {name: found for name, mac in macs.items() if (found := _obstacle(state, name, mac))}
    if state.limited_to and (state.plan.get("failed") or state.plan.get("moved") or state.plan.get("refusals")):
        # The command that repeats the run must keep the Macs in its limit.
        for name in set(state.limited_to).intersection(state.setup["heard"]).difference(macs):
            obstacles[name] = {"reason": "failed", "detail": "", "step": None}
    return obstacles


def with_macs(progress: Progress, state: RunState) -> Progress:
    """Add the Macs to the progress of the managed nodes."""
    macs = {**state.plan.get("macs", {}), **latest_plan(state).get("macs", {})}
    obstacles = _obstacles(state)
    result: Progress = {**progress, "nodes": list(progress["nodes"]), "remaining": dict(progress["remaining"])}
    if "protect" not in progress["goals"]:
        result["nodes"] += macs
    for name, found in obstacles.items():
        result["remaining"][name] = {"reason": found["reason"], "detail": found["detail"]}
    commit = next((mac["commit"] for mac in macs.values() if mac["commit"]), None)
    if commit and not progress["nodes"]:
        result["commit"], result["others"] = commit, []
    return result


def problems(state: RunState) -> list[str]:
    """Return a sentence for each Mac that the run has skipped."""
    # A refusal has the reason already. So has a preview's plan, whose work on the nodes is still the next step.
    is_explained = state.plan.get("refusals") or (state.is_check_mode and state.plan["act"])
    skipped = {} if is_explained else _obstacles(state)
    return [f"{name} is skipped: {why['detail']}" for name, why in skipped.items() if why["reason"] != "failed"]


def notes(state: RunState) -> list[str]:
    """Return a sentence for each Mac on which other programs than the orchestrator still run the old code."""
    sentences = []
    for name, mac in latest_plan(state).get("macs", {}).items():
        if mac["outdated_programs"]:
            programs = _text.one_line(", ".join(mac["outdated_programs"]))
            sentences.append(f"On {name}, these programs run the old code until you restart them: {programs}.")
    return sentences


def next_step(state: RunState, progress: Progress) -> RequiredStep | None:
    """Return the step that finishes the request, if only a Mac remains."""
    obstacles = _obstacles(state)
    has_planned_work = state.is_check_mode and (state.plan["act"] or state.mac_restart.get("changed"))
    if has_planned_work or progress["remaining"].keys() - obstacles.keys():
        return None
    return next((found["step"] for found in obstacles.values() if found["step"]), None)


def turn(state: RunState, has_failures: bool) -> MacTurn:
    """Return the Mac that restarts now. After a failure on the nodes, none does."""
    run_plan = latest_plan(state)
    name = _mac_plan.due(run_plan)
    is_unverified = state.plan["act"] and not state.is_check_mode and run_plan is state.plan
    if name is None or has_failures or is_unverified or state.stopped or state.plan.get("refusals"):
        return {}
    mac = run_plan["macs"][name]
    return {"name": name, "plan": mac, "reads_hosts_file": bool(mac["hosts_source"]["node"])}


def handover_turn(state: RunState) -> MacTurn:
    """Return the Mac that restarts among the waves now. It only stops if the nodes that it awaits have started."""
    name = state.plan["mac_handover"]["name"]
    if state.plan["mac_handover"]["after"] and _waves.stop_reason(state):
        return {}
    return {"name": name, "plan": state.plan["macs"][name], "reads_hosts_file": False}


def confirmation(state: RunState) -> dict[str, object]:
    """Return who has to confirm what after the restart."""
    run_plan, name, mac = latest_plan(state), state.mac_turn["name"], state.mac_turn["plan"]
    has_changed = bool(state.mac_restart.get("changed")) and not state.is_check_mode
    # The voters can't confirm a leader that is missing. The last check still shows whether the Mac has joined.
    follows_missing_leader = "leader_is_missing" in run_plan and mac["leader"] != name
    waits = has_changed and not state.mac_restart.get("failed") and not follows_missing_leader
    has_stepped_down = waits and mac["led"] and mac["leader"] not in (None, name)
    connected = run_plan["before"]["state"]["connected_ids"] if has_stepped_down else []
    return {
        "look": has_changed,
        "followers": [node for node in connected if node != mac["leader"]],
        "expected": [name] if waits else [],
        "endpoints": {**mac["endpoints"], **run_plan["endpoints"]},
        "asked": run_plan["asked"],
    }
