# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a run works on the declared trainings, and list what has failed there. Pure."""

import typing as t

from ..._base import _changes, _command
from ..._findings._catalogue import CAUSES
from ..._records._training_types import TrainingWork
from .._state import TRAINING_STEPS, RunState
from ..plan import _installation


def turn(state: RunState, refusal: t.Sequence[str]) -> dict[str, object]:
    """Return the work that the newest check has found. A run with a second pass leaves it to that."""
    first, last = state.plan, state.last_plan
    has_second_pass = state.may_have_second_pass and any(
        key in first for key in ("installations", "founding", "builds")
    )
    if refusal or state.stopped or first.get("refusals") or first.get("moved") or has_second_pass:
        return {}
    plan = last.get("trainings")
    if not (plan and (plan["stops"] or plan["starts"] or plan["schedules"])):
        return {}
    if not (plan["stops"] or plan["starts"]):
        return {"schedules": True}
    moving = [node for node, stop in plan["stops"].items() if stop["successor"]]
    work = TrainingWork(stops=plan["stops"], starts=plan["starts"])
    return {"work": work, "moving": moving, "schedules": plan["schedules"]}


def subject(state: RunState) -> str:
    """Return what a repair's result calls the run if that was about trainings, such as `The start of lane`."""
    tasks = state.plan["trainings"]["tasks"] if "trainings" in state.plan else {}
    if not tasks:
        return ""
    cluster = state.plan["before"]["state"]
    if len(tasks) > 1 or cluster["missing"] or not cluster["leader_agreed"]:
        return "The run"
    ((name, task),) = tasks.items()
    return f"The {task} of {name}"


def required_step(state: RunState) -> _command.RequiredStep | None:
    """Return the advice for a training's failed installation. It is the same as for an orchestrator's."""
    for name in state.trainings["starts"]:
        if cause := state.node(name).training_installed.get("cause"):
            entry = CAUSES[_installation.cause_of_failure(cause)]
            return _command.step_before_repeat(f"{name}: {entry.summary}. {entry.remedy}")
    return None


def failures(state: RunState) -> list[str]:
    """Return the steps that have failed."""
    messages = []
    for name in dict.fromkeys([*state.trainings["stops"], *state.trainings["starts"]]):
        results = (result for step, result in state.node(name).final_steps.items() if step in TRAINING_STEPS)
        failed = (result for result in results if result.get("failed") or result.get("unreachable"))
        messages += [f"{name}: {_changes.failure_reason(result)}" for result in failed]
    if state.saving_schedule.get("failed"):
        messages.append(_changes.failure_reason(state.saving_schedule))
    return messages
