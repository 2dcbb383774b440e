# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the declared trainings with those on the nodes, and plan their starts, changes, moves and stops. Pure."""

from ...._findings._findings import Finding
from ...._records._training_types import TrainingPlan
from .._desired_cluster import DesiredCluster
from .._survey import Survey
from ..roster._holders import Holder
from ..roster._training import Training
from . import _placements, _saving, _stops, _updates
from ._planning import Planning


def plan(
    survey: Survey, desired: DesiredCluster, unrestarted: frozenset[str] = frozenset()
) -> tuple[TrainingPlan | None, list[Finding]]:
    """Return the work and the findings. A node's own findings say why a training that it has does not advance."""
    planning = Planning(survey, desired, unrestarted)
    # A stop may make room for another training, so the stops come first.
    for holder in planning.holders.values():
        _plan_departure(planning, holder)
    if survey.traits.uninstalls:
        _stops.report_unseen(planning)
    else:
        for training in [one for one in planning.roster.trainings if not _leaves_finished(planning, one)]:
            _plan_training(planning, training)
    _saving.plan(planning)
    has_content = planning.holders or planning.declared or planning.plan["schedule"]
    return planning.plan if has_content else None, planning.findings


def _plan_departure(planning: Planning, holder: Holder) -> None:
    """Stop or report a node's training, unless it is this controller's and is still declared."""
    if not planning.roster.is_own(holder):
        planning.report(holder.node, f"{holder.name} belongs to another controller", "training_of_other")
    elif not planning.roster.is_current(holder):
        _stops.plan_replaced(planning, holder)
    elif planning.survey.traits.uninstalls:
        _stops.plan_end(planning, holder, "the collection is removed", is_due=True)
    elif planning.declared is None:
        text = f"{holder.name} has no entry, because p2p_trainings is not set"
        planning.report(holder.node, text, "training_undeclared")
    elif holder.name not in (*planning.declared, *planning.survey.settings.get("invalid_trainings", ())):
        _stops.plan_end(planning, holder, "its entry is removed", planning.may_place)


def _leaves_finished(planning: Planning, training: Training) -> bool:
    """Return whether a finished training needs no machine. One whose entry names another node leaves its own."""
    holder = training.holder
    if training.is_name_reused or training.iteration < training.declaration["iterations"]:
        return False
    if holder is None:
        return training.phase == "finished"
    if holder.node != training.node:
        _stops.plan_end(planning, holder, "it is finished", planning.may_place)
    return holder.node != training.node


def _plan_training(planning: Planning, training: Training) -> None:
    holder = training.holder
    if training.is_name_reused:
        _placements.refuse_reused_name(planning, training)
    elif holder and holder.node == training.node and not _needs_files(planning, training, holder):
        _updates.plan(planning, training, holder)
    else:
        _placements.plan(planning, training)


def _needs_files(planning: Planning, training: Training, holder: Holder) -> bool:
    """Return whether a training that stays on its node has to be placed there again."""
    is_taken_over = holder.entry["controller"] != planning.saved.controller
    return is_taken_over or training.is_corrected or (training.has_lost_files and not holder.is_running)
