# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a run works on the declared trainings, and list what has failed there. Pure."""

import typing as t

from ....module_utils._training import records
from ..._base import _changes, _command, _text
from ..._diagnosis.work import _runner
from ..._findings import _findings
from ..._findings._advice import HINTS
from ..._findings._catalogue import CAUSES
from ..._findings._training_loop import GIVE_UP
from ..._records._training_types import Start, TrainingWork
from ..._records._types import TrainingChange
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
    if not (plan and (plan["stops"] or plan["starts"] or plan["schedule"])):
        return {}
    if not (plan["stops"] or plan["starts"]):
        return {"schedule": plan["schedule"]}
    moving = [node for node, stop in plan["stops"].items() if stop["successor"]]
    work = TrainingWork(stops=plan["stops"], starts=plan["starts"])
    return {"work": work, "moving": moving, "schedule": plan["schedule"]}


def subject(state: RunState) -> str:
    """Return what a repair's result calls the run if that was about trainings, such as `The start of lane`."""
    tasks = state.plan["trainings"]["tasks"] if "trainings" in state.plan else {}
    if not (tasks or state.has_cluster):
        return f"The retirement of {_text.compact_names(state.request.gone)}" if state.request.gone else "The run"
    if not tasks:
        return ""
    cluster = state.plan["before"]["state"]
    if len(tasks) > 1 or cluster["missing"] or not cluster["leader_agreed"]:
        return "The run"
    ((name, task),) = tasks.items()
    return f"The {task} of {name}"


def required_step(state: RunState) -> _command.RequiredStep | None:
    """Return the advice for a training's failed installation, or for the failed trial of a move."""
    for name in state.trainings["starts"]:
        if cause := state.node(name).training_installed.get("cause"):
            entry = CAUSES[_installation.cause_of_failure(cause)]
            return _command.step_before_repeat(f"{name}: {entry.summary}. {entry.remedy}")
        error = str(state.node(name).training_proved.get("msg", ""))
        if hints := _runner.export_hints(
            error, "trainings" in state.plan and state.plan["trainings"]["has_edited_loop"]
        ):
            return _command.step_before_repeat(" ".join([*(HINTS[hint] for hint in hints), "Then run this again"]))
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


def notes(state: RunState) -> list[str]:
    """Return what becomes of the versions that this run has asked for, and of the machines that it has freed."""
    diagnosis, lines = state.last_plan["before"], []
    for record in diagnosis.get("trainings", ()):
        start = state.trainings["starts"].get(record["machine"])
        is_requested = start["is_running"] if start else state.request.traits.updates
        if record["next_commit"] and is_requested and not state.is_check_mode:
            lines.append(
                f"{record['name']} tries its new version after its current iteration, which can take hours. The "
                "scheduled check then reports the outcome to your chat, and `status` shows it."
            )
    for name in state.trainings["stops"].keys() & diagnosis.get("free_machines", ()):
        lines.append(f"{name} has no training any more. {_findings.with_node_names(GIVE_UP, [name])}")
    return lines


def changes(state: RunState) -> list[TrainingChange]:
    """Return the updates and the edits that a run without a cluster has applied. A rollback reads these."""
    if state.has_cluster or state.is_check_mode or "trainings" not in state.plan:
        return []
    if state.request.traits.updates:
        return _updates(state)
    names = [stop["entry"]["name"] for node, stop in state.trainings["stops"].items() if stop["is_current"]]
    for node, start in state.trainings["starts"].items():
        if state.node(node).training_started.get("is_complete") and _follows_edit(state, node, start):
            names.append(start["entry"]["name"])
    edited = dict.fromkeys(names) if state.request.traits.installs else ()
    return [TrainingChange(name=name, is_edit=True, former_commit="", commit="") for name in edited]


def _follows_edit(state: RunState, node: str, start: Start) -> bool:
    """Return whether a start is more than a recovery, which restores a training as it was."""
    entry, former = start["entry"], start["former_entry"]
    if former:
        return former["iterations"] != entry["iterations"] or not records.is_same(former["version"], entry["version"])
    series = start["placement"]["point"] if start["placement"] else None
    return series is None or series["kind"] != "saved" or series["node"] != node


def _updates(state: RunState) -> list[TrainingChange]:
    """Return the trainings that have the update's commit, also from an interrupted run, with their former ones."""
    found = []
    before = {record["name"]: record for record in state.plan["before"]["trainings"]}
    for record in state.last_plan["before"].get("trainings", ()):
        earlier, commit = before[record["name"]], record["next_commit"] or record["commit"]
        former = earlier["next_commit"] if earlier["next_commit"] not in ("", commit) else earlier["commit"]
        if former != commit == state.plan["trainings"]["commits"].get(record["name"]):
            found.append(TrainingChange(name=record["name"], is_edit=False, former_commit=former, commit=commit))
    return found
