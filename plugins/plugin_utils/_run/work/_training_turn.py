# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a run works on the declared trainings, and list what has failed there. Pure."""

import typing as t

from ..._base import _changes
from .._state import RunState


def turn(state: RunState, refusal: t.Sequence[str]) -> dict[str, object]:
    """Return the work that the newest check has found. A run with a second pass leaves it to that."""
    first, last = state.plan, state.final_plan or state.plan
    has_second_pass = state.may_have_second_pass and any(
        key in first for key in ("installations", "founding", "builds")
    )
    if refusal or state.stopped or first.get("refusals") or first.get("moved") or has_second_pass:
        return {}
    work = last.get("trainings")
    return {"work": work} if work and (work["stops"] or work["starts"]) else {}


def failures(state: RunState) -> list[str]:
    """Return the steps that have failed."""
    nodes = dict.fromkeys([*state.trainings["stops"], *state.trainings["starts"]]) if state.trainings else {}
    results = (
        (name, result)
        for name in nodes
        for result in (
            state.node(name).training_installed,
            state.node(name).training_stopped,
            state.node(name).training_started,
        )
    )
    return [
        f"{name}: {_changes.failure_reason(result)}"
        for name, result in results
        if result.get("failed") or result.get("unreachable")
    ]
