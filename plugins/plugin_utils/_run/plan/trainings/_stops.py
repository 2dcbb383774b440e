# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan how a training leaves a machine. Pure."""

from ._holders import Holder
from ._planning import Planning


def plan_end(planning: Planning, holder: Holder, reason: str, is_due: bool) -> None:
    """Stop a training that no machine is to continue."""
    planning.report(holder.node, f"{holder.name} is to stop: {reason}", "training_differs")
    if is_due and not planning.why_untouchable(holder.node):
        _add(planning, holder, reason, planning.gives_up_iterations)


def plan_replaced(planning: Planning, holder: Holder) -> None:
    """Stop a machine whose training another one has taken over. Its iteration would reach no series."""
    reason = "another machine has taken it over"
    planning.report(holder.node, f"{holder.name} is to stop: {reason}", "training_replaced")
    if planning.may_act and not planning.why_untouchable(holder.node):
        _add(planning, holder, reason, at_once=True, is_current=False)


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
    planning.plan["stops"][node] = {
        "entry": holder.entry,
        "is_running": holder.is_running,
        "at_once": at_once,
        "is_current": is_current,
        "successor": successor,
    }
    when = ""
    if holder.is_running:
        when = " at once, without its current iteration" if at_once else " after its current iteration"
    planning.add_line(name, f"stop on {node}{when}, and save it: {reason}")
    if not successor:
        planning.plan["tasks"].setdefault(name, "stop")
        planning.plan["effects"].append(f"stop {name} on {node} at once" if at_once else f"stop {name} on {node}")
    if holder.is_running and not at_once:
        planning.add_remaining(node, "training", f"{name} has to end its iteration")
    else:
        planning.add_remaining(node, "failed", f"{name} is still on it")
