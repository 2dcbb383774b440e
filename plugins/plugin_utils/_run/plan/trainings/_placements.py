# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan for a training that needs its files on a machine: a first start, a move, or a replaced machine. Pure."""

from ...._diagnosis.node import _gpus
from ...._findings._advice import ObstacleName
from ...._records._training_types import Placement
from . import _entry, _obstacles, _stops, _updates, _wording
from ._entry import Desired
from ._planning import Planning
from ._training import Training

_NO_CODE = (
    "no repository and commit are known for it. Link the hosts file from your clone of RingRift, or set "
    "orchestrator_repository and the entry's revision"
)


def plan(planning: Planning, training: Training) -> None:
    """Put the training on the node of its entry, or report why that can't be done."""
    node, subject = training.node, _subject(planning, training)
    if _is_skipped(planning, training, subject):
        return
    if planning.may_place:
        planning.plan["tasks"][training.name] = "move" if training.placement else "start"
    settings = planning.settings_of(node) if planning.is_managed(node) else None
    desired = _entry.desired(planning.survey, training, settings, None) if settings else None
    obstacles = _obstacles.of_placement(planning, training)
    if not (obstacles or desired or _is_being_installed(planning, node)):
        obstacles = [_NO_CODE if settings else f"{node} has no RingRift"]
    code = _entry.code_for(planning.survey, node) if desired else None
    if desired and code and code.problem and desired.entry["version"]["commit"] == code.commit:
        obstacles.append(code.problem)
    if obstacles:
        _refuse(planning, training, f"can't start on {node}", obstacles)
        return
    obstacle: ObstacleName = "training_differs" if training.holder else "training_due"
    planning.report(subject, f"{training.name} is to start on {node}", obstacle, is_down=not training.holder)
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
    planning.report(subject, f"{name} {problem}: {'; '.join(reasons)}", obstacle, not training.is_running)
    if planning.may_place and (node := subject or next(iter(planning.survey.scope), None)):
        planning.add_remaining(node, "skipped", f"{name} {problem}: {reasons[0]}")
    # The result of a repair only shows its most severe findings.
    if planning.may_place and not planning.survey.traits.only_diagnoses:
        planning.add_line(name, f"{problem}: {'; '.join(reasons)}")
    _updates.resume(planning, training)


def _subject(planning: Planning, training: Training) -> str | None:
    """Return the node within the limit that gets the findings: the new one, or else the former one."""
    candidates = [training.node, training.holder.node] if training.holder else [training.node]
    return next((node for node in candidates if node in planning.survey.scope), None)


def _is_skipped(planning: Planning, training: Training, subject: str | None) -> bool:
    """Return whether the training is another controller's, may still run on its own node, or is outside the limit."""
    holders = planning.holders.values()
    if any(holder.name == training.name and not planning.is_own(holder) for holder in holders):
        return True
    if training.phase == "lost" and training.owner and training.owner["node"] == training.node:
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
    waits_for_room = any(planning.holders[other].is_running for other in after) and not planning.gives_up_iterations
    is_handed_over = holder is not None and desired is not None and not waits_for_room
    if holder and is_handed_over:
        _stops.plan_handover(planning, holder, node, at_once)
    for line in _wording.start(training, planning.survey.inputs):
        planning.add_line(name, line)
    fallback = _entry.fallback(training, desired) if desired else None
    if desired and fallback:
        commit, former = desired.entry["version"]["commit"], fallback["version"]["commit"]
        if commit != former:
            planning.add_line(name, f"its commit changes to {commit[:7]} (was {former[:7]})")
    gpus = _gpus.count(planning.checked[node], planning.survey.cluster["hosts"][node])
    if gpus and gpus["total"] > 1:
        planning.add_line(name, f"a training uses one GPU, so {gpus['total'] - 1} on {node} will be idle")
    planning.plan["effects"].append(f"run {name} on {node} at once" if holder and at_once else f"run {name} on {node}")
    # While the run waits for an iteration, `next` names the node that trains.
    waits_for_iteration = is_handed_over and training.is_running and not at_once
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
    planning.plan["starts"][node] = {
        "entry": desired.entry,
        "former_entry": None,
        "installation": desired.installation,
        "placement": placement,
        "is_running": False,
    }
