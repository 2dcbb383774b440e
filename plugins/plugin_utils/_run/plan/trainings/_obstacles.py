# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what keeps a training from starting on a machine, before anything is changed. Pure."""

import typing as t

from ...._base import _text
from ...._base._name_matching import NameMatcher
from ...._facts import _services
from ...._findings import _catalogue
from ..roster._holders import Holder
from ..roster._training import Training
from ._planning import Planning

# PyTorch for CUDA takes most of the first. The second is for the checkout, the saved set and the first iterations.
ENVIRONMENT_BYTES, WORK_BYTES = 8 * 10**9, 2 * 10**9
# The estimate for what an iteration adds to the work folder.
ITERATION_BYTES = 90 * 10**6


def of_placement(planning: Planning, training: Training) -> list[str]:
    """Return all reasons why the training can't start on the node of its entry."""
    of_node = _of_node(planning, training) if planning.is_managed(training.node) else _unknown(planning, training.node)
    return [*_of_files(planning, training), *_of_former_machine(planning, training), *of_node]


def dangers(planning: Planning, node: str, is_restarted: bool = False) -> t.Iterator[str]:
    """Yield what would disturb a training on a node. A run's restart disables the commands of a harmful stop."""
    observation = planning.checked[node]
    if any(_services.is_running(loop) and not loop["declared"] for loop in _services.loops(observation)):
        yield f"{node} runs a training loop that the collection has not started"
    if observation["service"]["has_harmful_stop"] and not is_restarted:
        yield harmful_stop(node)


def harmful_stop(node: str) -> str:
    """Return the reason for a node whose own unit kills trainings."""
    return f"each stop of the orchestrator on {node} would kill it. `{_catalogue.SETUP.limited_to(node)}` changes that"


def nodes_to_clear(planning: Planning, training: Training) -> list[str]:
    """Return the nodes whose trainings stop first: another one on the new node, and one whose series it continues."""
    renamed = training.point["training"] if training.point["kind"] == "series" else ""
    others = (holder for holder in planning.holders.values() if holder is not training.holder)
    return [holder.node for holder in others if holder.node == training.node or holder.name == renamed]


def _unknown(planning: Planning, node: str) -> list[str]:
    match = NameMatcher(planning.survey.members).match(node)
    other = next((name for name in (match.name, *match.suggestions) if name and name != node), None)
    return [f"{node} is no managed member of the hosts file" + (f" (did you mean {other}?)" if other else "")]


def _of_files(planning: Planning, training: Training) -> t.Iterator[str]:
    """Yield why the files on the controller are not ready."""
    point = training.point
    if point["problem"]:
        yield point["problem"]
    elif point["kind"] == "series" and point["iteration"] >= training.declaration["iterations"]:
        yield f"its series has finished iteration {point['iteration']}, so `iterations` has to be higher"
    elif point["kind"] == "series" and point["training"]:
        yield from _of_renamed(planning, point["training"])
    elif point["kind"] == "series" and point["node"] in planning.checked:
        for loop in _services.loops(planning.checked[point["node"]]):
            work = loop["work"]
            if work is None or work["path"] != point["folder"]:
                continue
            if _services.is_running(loop):
                yield f"the loop of its series still runs on {point['node']}"
            elif point["node"] in planning.survey.reached and not (work["is_saved"] or work["lacks"]):
                yield f"the latest of its series on {point['node']} is not saved yet"


def _of_renamed(planning: Planning, former_name: str) -> t.Iterator[str]:
    """Yield why the series of another declared training is not free."""
    owner = planning.saved.owners[former_name]
    node = owner["node"]
    if former_name in (planning.declared or {}):
        yield f"its series is that of the training {former_name}. To rename that training, remove its entry"
    elif node in planning.holders and planning.holders[node].name == former_name:
        if planning.may_place and node not in planning.plan["stops"]:
            yield f"{former_name} is still on {node}, and this run can't stop it there"
    elif owner["placement"] and planning.is_managed(node) and not planning.roster.is_known(node):
        yield _may_still_run(node)


def _of_former_machine(planning: Planning, training: Training) -> t.Iterator[str]:
    """Yield why a machine may still run the training."""
    owner = training.owner
    if training.holder:
        yield from filter(None, [planning.why_untouchable(training.holder.node)])
    elif owner is None or owner["controller"] != planning.saved.controller:
        unchecked = (node for node in planning.roster.machines.managed if not planning.roster.is_known(node))
        if unknown := [node for node in unchecked if not planning.was_unused(node)]:
            yield f"{_text.compact_names(unknown)} can't be checked, and may have it from another controller"
    elif training.may_run_unseen:
        yield _may_still_run(owner["node"])


def _may_still_run(node: str) -> str:
    gone = _catalogue.STABILIZE.with_variables(p2p_gone=[node])
    return f"{node} can't be checked, and may still run it. If it is gone for good, run `{gone}`"


def _of_node(planning: Planning, training: Training) -> t.Iterator[str]:
    node = training.node
    if reason := planning.why_untouchable(node):
        yield reason
        return
    other = planning.holders.get(node)
    if other and other.name != training.name and not _makes_room(planning, other):
        yield f"{node} has the training {other.name}{_order_of_steps(planning, training, other)}"
    # The first pass has checked the disk of a machine that it has installed.
    if node not in (planning.survey.inputs.installed or {}):
        yield from _of_disk(planning, training)
    yield from dangers(planning, node, planning.restarts_first(node))


def _of_disk(planning: Planning, training: Training) -> t.Iterator[str]:
    """Yield why the node's disk is too small. The estimate for the iterations holds up no training that has begun."""
    disk = planning.checked[training.node]["disk"]
    free, needed = disk["free_bytes"], WORK_BYTES + (0 if disk["has_training_environment"] else ENVIRONMENT_BYTES)
    if free is None:
        return
    has_free = f"{training.node} has {free / 10**9:.1f} GB free"
    has_begun = training.holder or training.owner or training.point["training"]
    fitting, remaining = (free - needed) // ITERATION_BYTES, training.declaration["iterations"] - training.iteration
    if free < needed:
        yield f"{has_free}, and a training needs {needed / 10**9:g} GB"
    elif fitting < remaining and not has_begun:
        yield (
            f"{has_free}, enough for {fitting} of its {remaining} iterations at {ITERATION_BYTES // 10**6} MB each. "
            f"Rent a larger disk, or lower `iterations` to {training.iteration + fitting}"
        )


def _makes_room(planning: Planning, other: Holder) -> bool:
    stop = planning.plan["stops"].get(other.node)
    return stop is not None and not stop["successor"]


def _order_of_steps(planning: Planning, training: Training, other: Holder) -> str:
    """Return how to free the node, if its training is to move too."""
    declaration = (planning.declared or {}).get(other.name)
    if declaration is None or not planning.roster.is_own(other):
        return ""
    if declaration["node"] in planning.holders:
        return (
            f". First remove the entry of {other.name} and run `stabilize`, until that has stopped and "
            f"{training.name} has moved. Then declare {other.name} again"
        )
    return f". First finish the move of {other.name} to {declaration['node']}, and then run `stabilize` again"
