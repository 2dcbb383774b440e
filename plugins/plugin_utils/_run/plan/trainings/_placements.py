# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan for a training that needs its files on a machine: a first start, a move, or a replaced machine. Pure."""

from ...._diagnosis.node import _gpus
from ...._findings._advice import ObstacleName
from ...._records._training_types import Placement
from ..roster._training import Training
from . import _entry, _obstacles, _stops, _updates, _wording
from ._entry import Desired
from ._planning import Planning

_NO_CODE = (
    "no repository and commit are known for it. Set orchestrator_repository, and in a cluster the entry's revision, "
    "or link the hosts file from your clone of RingRift"
)


def plan(planning: Planning, training: Training) -> None:
    """Put the training on the node of its entry, or report why that can't be done."""
    node, subject = training.node, _subject(planning, training)
    if _is_skipped(planning, training, subject):
        return
    if training.may_run_unseen and training.unchecked_machine == node:
        if planning.must_change:
            planning.add_remaining(node, "unknown", f"{training.name} can't be checked")
        return
    if planning.may_place:
        planning.plan["tasks"][training.name] = "move" if training.placement else "start"
    elif planning.must_change:
        planning.add_remaining(node, "skipped", f"{training.name} has yet to start there")
    settings = planning.settings_of(node) if planning.is_managed(node) else None
    desired = _entry.desired(planning.survey, training, settings, None) if settings else None
    obstacles = _obstacles.of_placement(planning, training)
    if not (obstacles or desired or _is_being_installed(planning, node)):
        obstacles = [_NO_CODE if settings else f"{node} has no RingRift"]
    if desired and desired.problem:
        obstacles.append(desired.problem)
    if obstacles:
        _refuse(planning, training, f"can't start on {node}", obstacles)
        return
    obstacle: ObstacleName = "training_differs" if training.holder else "training_due"
    # The run that a first start belongs to is no outage.
    is_first_start = planning.survey.traits.installs and not (training.owner or planning.survey.inputs.final)
    planning.report(
        subject, f"{training.name} is to start on {node}", obstacle, not (training.holder or is_first_start)
    )
    if planning.may_place:
        _add_start(planning, training, desired)


def refuse_reused_name(planning: Planning, training: Training) -> None:
    """Refuse an entry that names another source than the one from which the training has started."""
    reason = (
        f"it has started from {training.recorded_source}, and {training.declaration['source']} has other content. To "
        "begin a new training from that, give the entry a new name. To continue this one, restore its former source"
    )
    if _subject(planning, training) or not planning.survey.request.nodes:
        planning.plan["tasks"][training.name] = "change"
        _refuse(planning, training, "does not take its entry", [reason])


def _refuse(planning: Planning, training: Training, problem: str, reasons: list[str]) -> None:
    subject, name = _subject(planning, training), training.name
    only_needs_setup = subject == training.node and reasons == [_obstacles.harmful_stop(training.node)]
    obstacle: ObstacleName = "training_unprotected" if only_needs_setup else "training_blocked"
    if not planning.is_managed(training.node):
        obstacle = "training_has_no_machine"
    planning.report(subject, f"{name} {problem}: {'; '.join(reasons)}", obstacle, not training.is_running, name)
    if planning.must_change:
        planning.add_remaining(subject or training.node, "skipped", f"{name} {problem}: {reasons[0]}")
    # The result of a repair only shows its most severe findings.
    if planning.may_place and not planning.survey.traits.only_diagnoses:
        planning.add_line(name, f"{problem}: {'; '.join(reasons)}")
    _updates.resume(planning, training)


def _subject(planning: Planning, training: Training) -> str | None:
    """Return the node within the limit that gets the findings: the new one, or else the former one."""
    candidates = [training.node, training.holder.node] if training.holder else [training.node]
    return next((node for node in candidates if node in planning.survey.scope), None)


def _is_skipped(planning: Planning, training: Training, subject: str | None) -> bool:
    """Return whether the training is another controller's, or is outside the limit."""
    if planning.roster.foreign_holder(training.name):
        return True
    return subject is None and (planning.is_managed(training.node) or bool(planning.survey.request.nodes))


def _is_being_installed(planning: Planning, node: str) -> bool:
    """Return whether the node gets RingRift first, so that the run's second pass finds its checkout."""
    decision = planning.desired.not_installed.get(node)
    return decision is not None and decision.installation is not None


def _add_start(planning: Planning, training: Training, desired: Desired | None) -> None:
    name, node, holder = training.name, training.node, training.holder
    # The first iteration from a wrong network is worth nothing, and its end would prevent the correction.
    at_once = planning.gives_up_iterations or training.is_corrected
    after = _obstacles.nodes_to_clear(planning, training)
    waits_for_room = any(planning.holders[other].has_iteration for other in after) and not planning.gives_up_iterations
    is_handed_over = holder is not None and desired is not None and not waits_for_room
    if holder and is_handed_over:
        _stops.plan_handover(planning, holder, node, at_once)
    for line in _wording.start(training, planning.survey.inputs):
        planning.add_line(name, line)
    fallback = _entry.fallback(training, desired) if desired else None
    commit = desired.entry["version"]["commit"] if desired else ""
    if fallback and commit != fallback["version"]["commit"]:
        planning.add_line(name, f"its commit changes to {commit[:7]} (was {fallback['version']['commit'][:7]})")
    elif commit and not (fallback or planning.survey.has_cluster):
        planning.add_line(name, f"it gets the commit {commit[:7]}")
    gpus = _gpus.count(planning.checked[node], planning.survey.cluster["hosts"][node])
    if gpus and gpus["total"] > 1:
        planning.add_line(name, f"a training uses one GPU, so {gpus['total'] - 1} on {node} will be idle")
    planning.plan["effects"].append(f"run {name} on {node} at once" if holder and at_once else f"run {name} on {node}")
    # While the run waits for an iteration, `next` names the node that trains.
    waits_for_iteration = holder and is_handed_over and holder.has_iteration and not at_once
    if not (waits_for_room or waits_for_iteration):
        planning.add_remaining(node, "failed", f"{name} has not started yet")
    if desired is None or waits_for_room:
        return
    placement: Placement = {
        "point": training.point,
        "fallback": fallback,
        "former_placement": training.placement,
        "former_node": holder.node if holder else "",
        "needs_trial": holder is not None and (holder.node != node or (training.is_corrected and holder.is_running)),
        "after": after,
    }
    planning.plan["variables"][node] = desired.variables
    planning.plan["commits"][name] = desired.entry["version"]["commit"]
    planning.plan["starts"][node] = {
        "entry": desired.entry,
        "former_entry": None,
        "installation": desired.installation,
        "placement": placement,
        "is_running": False,
    }
