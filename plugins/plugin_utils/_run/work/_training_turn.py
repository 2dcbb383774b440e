# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a run works on the declared trainings, and list what has failed there. Pure."""

import typing as t

from ..._base import _changes
from ..._records._training_types import TrainingWork
from .._state import TRAINING_STEPS, RunState


def turn(state: RunState, refusal: t.Sequence[str]) -> dict[str, object]:
    """Return the work that the newest check has found. A run with a second pass leaves it to that."""
    first, last = state.plan, state.final_plan or state.plan
    has_second_pass = state.may_have_second_pass and any(
        key in first for key in ("installations", "founding", "builds")
    )
    if refusal or state.stopped or first.get("refusals") or first.get("moved") or has_second_pass:
        return {}
    plan = last.get("trainings")
    if not (plan and (plan["stops"] or plan["starts"])):
        return {}
    moving = [node for node, stop in plan["stops"].items() if stop["successor"]]
    return {"work": TrainingWork(stops=plan["stops"], starts=plan["starts"]), "moving": moving}


def failures(state: RunState) -> list[str]:
    """Return the steps that have failed."""
    messages = []
    for name in dict.fromkeys([*state.trainings["stops"], *state.trainings["starts"]]):
        results = (result for step, result in state.node(name).final_steps.items() if step in TRAINING_STEPS)
        failed = (result for result in results if result.get("failed") or result.get("unreachable"))
        messages += [f"{name}: {_changes.failure_reason(result)}" for result in failed]
    return messages
