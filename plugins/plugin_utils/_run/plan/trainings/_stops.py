# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan how a training leaves a machine. Pure."""

from ..roster._holders import Holder
from ._planning import Planning


def plan_end(planning: Planning, holder: Holder, reason: str, is_due: bool) -> None:
    """Stop a training that no machine is to continue."""
    planning.report(holder.node, f"{holder.name} is to stop: {reason}", "training_differs")
    if not is_due:
        return
    if not (obstacle := planning.why_untouchable(holder.node)):
        _add(planning, holder, reason, planning.gives_up_iterations)
    elif holder.node in planning.survey.scope:
        planning.add_remaining(holder.node, "skipped", f"{holder.name} can't stop: {obstacle}")


def plan_replaced(planning: Planning, holder: Holder) -> None:
    """Stop a machine whose training another one has taken over. Its iteration would reach no series."""
    reason = "another machine has taken it over"
    planning.report(holder.node, f"{holder.name} is to stop: {reason}", "training_replaced")
    if planning.may_act and not planning.why_untouchable(holder.node):
        _add(planning, holder, reason, at_once=True, is_current=False)


def report_unseen(planning: Planning) -> None:
    """Keep a removal from being done while a training may run on a machine that can't be checked."""
    for name, owner in planning.saved.owners.items():
        node = owner["node"]
        is_unseen = owner["placement"] and node in planning.survey.scope and not planning.roster.is_known(node)
        if is_unseen and not planning.was_unused(node):
            planning.add_remaining(node, "unknown", f"{name} may still run there")


def plan_handover(planning: Planning, holder: Holder, successor: str, at_once: bool) -> None:
    """Stop a training that continues on another node, or with other files on the same one."""
    reason = "it gets other files" if successor == holder.node else f"it continues once {successor} has passed a trial"
    _add(planning, holder, reason, at_once, successor=successor)
    if successor != holder.node and holder.node in planning.desired.nodes:
        planning.add_line(holder.name, f"after the move, the next `stabilize` gives {holder.node} self-play again")


def _add(
    planning: Planning, holder: Holder, reason: str, at_once: bool, is_current: bool = True, successor: str = ""
) -> None:
    name, node = holder.name, holder.node
    is_cut_off, at_once = at_once, at_once or holder.phase == "waiting"
    planning.plan["stops"][node] = {
        "entry": holder.entry,
        "is_running": holder.has_iteration,
        "at_once": at_once,
        "is_current": is_current,
        "successor": successor,
    }
    when = ""
    if holder.has_iteration:
        when = " at once, without its current iteration" if at_once else " after its current iteration"
    planning.add_line(name, f"stop on {node}{when}, and save it: {reason}")
    if not successor:
        planning.plan["tasks"].setdefault(name, "stop")
        planning.plan["effects"].append(f"stop {name} on {node} at once" if is_cut_off else f"stop {name} on {node}")
    if holder.is_running and not at_once:
        planning.add_remaining(node, "training", f"{name} has to end its iteration")
    else:
        planning.add_remaining(node, "failed", f"{name} is still on it")
