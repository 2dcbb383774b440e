# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the declared trainings with those on the nodes, and plan their starts, changes, moves and stops. Pure."""

from ...._base._declarations import Declaration
from ...._facts._facts import has_heartbeat
from ...._findings import _findings
from ...._findings._catalogue import STABILIZE
from ...._findings._findings import Finding
from ...._records._training_types import TrainingPlan
from .._desired_cluster import DesiredCluster
from .._survey import Survey
from . import _placements, _stops, _updates
from ._holders import Holder
from ._planning import Planning
from ._training import Training


def plan(
    survey: Survey, desired: DesiredCluster, unrestarted: frozenset[str] = frozenset()
) -> tuple[TrainingPlan | None, list[Finding]]:
    """Return the work and the findings. A node's own findings say why a training that it has does not advance."""
    planning = Planning(survey, desired, unrestarted)
    if not (planning.holders or planning.declared):
        return None, []
    current = {holder.name: holder for holder in planning.holders.values() if _keeps_training(planning, holder)}
    declared = {} if survey.traits.uninstalls else planning.declared or {}
    trainings = [_training(planning, name, declaration, current.get(name)) for name, declaration in declared.items()]
    # A stop may make room for another training, so the stops come first.
    unfinished = [training for training in trainings if not _leaves_finished(planning, training)]
    for training in unfinished:
        _report_loss(planning, training)
        _plan_training(planning, training)
    _plan_schedule(planning, unfinished)
    return planning.plan, planning.findings


def _report_loss(planning: Planning, training: Training) -> None:
    """Report a training whose machine gives no sign of life, with the command that continues it on another."""
    survey, node = planning.survey, training.owner["node"] if training.owner else ""
    is_heard = any(has_heartbeat(view, node) for view in survey.views.values())
    is_silent = node in survey.unreachable and not (is_heard or survey.inputs.tailscale.problem())
    if training.phase == "lost" and is_silent:
        saved = f"saved up to iteration {training.saved_iteration}" if training.saved_iteration else "at its start"
        text = f"{training.name} is lost, because its machine does not respond. Its series is {saved}"
        move, names = STABILIZE.with_variables(p2p_gone=[node]), {"name": training.name}
        planning.findings.append(_findings.make("TRAINING_LOOP.lost", node, [text], names, first=move))


def _plan_schedule(planning: Planning, trainings: list[Training]) -> None:
    """Schedule the check that saves the trainings, unless the operator has one or has declined it."""
    is_starting = any(task in ("start", "move") for task in planning.plan["tasks"].values())
    has_training = any(training.is_running for training in trainings) or (is_starting and planning.plan["effects"])
    may_schedule = planning.may_place and planning.survey.traits.installs
    if planning.saved.lacks_schedule and may_schedule and has_training:
        minutes = planning.survey.settings["p2p_check_interval"] / 60
        planning.plan["schedules"] = True
        planning.plan["effects"].append("schedule the check")
        planning.plan["lines"].append(f"save     schedule a check every {minutes:g} minutes, which saves the trainings")


def _keeps_training(planning: Planning, holder: Holder) -> bool:
    """Return whether a node's training is this controller's, and is still declared. Otherwise, stop or report it."""
    if not planning.is_own(holder):
        planning.report(holder.node, f"{holder.name} belongs to another controller", "training_of_other")
    elif not planning.is_current(holder):
        _stops.plan_replaced(planning, holder)
    elif planning.survey.traits.uninstalls:
        _stops.plan_end(planning, holder, "the collection is removed", is_due=True)
    elif planning.declared is None:
        text = f"{holder.name} has no entry, because p2p_trainings is not set"
        planning.report(holder.node, text, "training_undeclared")
    elif holder.name not in planning.declared:
        _stops.plan_end(planning, holder, "its entry is removed", planning.may_place)
    else:
        return True
    return False


def _training(planning: Planning, name: str, declaration: Declaration, holder: Holder | None) -> Training:
    owner = planning.saved.owners.get(name)
    node = owner["node"] if owner and owner["placement"] else ""
    is_lost = holder is None and planning.is_managed(node) and not planning.is_known(node)
    return Training(name, declaration, holder, owner, planning.saved.sources[name], is_lost)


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
