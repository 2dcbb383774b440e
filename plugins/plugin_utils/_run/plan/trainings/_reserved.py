# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide on which nodes the orchestrator starts no self-play, because the GPU belongs to a training. Pure."""

from .....module_utils._ringrift.launch import ROLES_VARIABLE, TRAINING_ONLY_OPTION
from ...._base import _text
from ...._records._run_types import RunPlan
from ...._records._training_types import TrainingPlan
from .._survey import Survey
from ..roster import _holders


def expected(survey: Survey) -> set[str]:
    """Return the nodes that have an unfinished training. The plan of the trainings may add or remove some."""
    if survey.inputs.reserved_nodes is not None:
        return set(survey.inputs.reserved_nodes)
    return {node for node, holder in _holders.find(survey.reached).items() if holder.phase != "finished"}


def after_plan(survey: Survey, plan: TrainingPlan | None) -> set[str]:
    """Return the nodes that a training needs once the run is over.

    The former machine of a move stays reserved until the next run, because it continues if the move fails.
    """
    reserved = expected(survey)
    if plan is None or survey.inputs.reserved_nodes is not None:
        return reserved
    for node, stop in plan["stops"].items():
        if not stop["successor"] and (stop["at_once"] or not stop["is_running"]):
            reserved.discard(node)
    holders = _holders.find(survey.reached)
    for node, start in plan["starts"].items():
        stays_finished = start["former_entry"] and holders[node].iteration >= start["entry"]["iterations"]
        if not stays_finished:
            reserved.add(node)
    return reserved


def without_needed_restart(survey: Survey, plan: TrainingPlan, run_plan: RunPlan) -> set[str]:
    """Return the nodes that get a training, but no restart that replaces a unit which would kill it."""
    restarted = {name for wave in run_plan["waves"] for name in wave}
    harmful = {name for name, node in survey.reached.items() if node["service"]["has_harmful_stop"]}
    return harmful.intersection(plan["starts"]) - restarted


def lines(survey: Survey, reserved: set[str], run_plan: RunPlan) -> list[str]:
    """Return why the run restarts the orchestrators of nodes whose trainings start or have ended."""
    restarted = {name for wave in run_plan["waves"] for name in wave}
    closed = {name for name, node in survey.reached.items() if TRAINING_ONLY_OPTION in node["running"]["argv"]}
    with_training = _holders.find(survey.reached).keys()
    texts = []
    if closing := _text.compact_names(restarted & reserved - closed):
        texts.append(f"train    {closing}: restart with {TRAINING_ONLY_OPTION}, so that no self-play shares the GPU")
    without_policy = {name for name in closed if ROLES_VARIABLE not in survey.reached[name]["running"]["environment"]}
    if completing := _text.compact_names(restarted & reserved & without_policy):
        texts.append(f"train    {completing}: restart with the role trainer, so that no self-play shares the GPU")
    if opening := _text.compact_names(restarted & closed & with_training - reserved):
        texts.append(f"train    {opening}: restart, so that the GPU gets self-play again")
    return texts
