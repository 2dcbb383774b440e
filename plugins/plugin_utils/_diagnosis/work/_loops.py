# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Judge each training loop by its progress, and report a best network that the controller lacks. Pure.

The age of the loop's own report of its stage says nothing, because a healthy evaluation can take half a day.
"""

import typing as t

from ....module_utils._observation.schema import TrainingService
from ..._base import _text
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .._activity import Loop
from .._view import ClusterView, NodeView, for_each_node

#: A training loop hangs if it has saved neither a game nor an iteration for this long.
STALL_SECONDS = 14400.0  # TRAINING_LOOP.stalled
#: A training loop keeps restarting if it has started again this often since its last iteration.
MAX_RESTARTS = 3  # TRAINING_LOOP.restarting
#: The copy of a best network fails if checks have found it due for this long.
COPY_SECONDS = 1500.0  # MODEL_UNSAVED.failing
# A process that has stayed up for this long has recovered.
RECOVERED_SECONDS = 3600.0
# A unit also restarts a loop that has finished its iterations, within this many seconds.
RESTART_SECONDS = 150.0
# The end of a loop without a unit is reported for this long.
ENDED_SECONDS = 86400.0
FINISHED_STAGE, SKIPPED_RESULT = "complete", "exec-condition"


def updated(view: ClusterView) -> dict[str, list[Loop]]:
    """Return each node's loops. A node that could not be checked keeps its earlier ones."""
    result = {name: loops for name, loops in view.earlier["loops"].items() if name in view.members}
    for name, node in view.observed.items():
        if "services" not in node["errors"]:
            earlier = result.get(name, [])
            result[name] = [_tracked(service, earlier, node["time"]) for service in _loops(node["services"])]
    return {name: loops for name, loops in result.items() if loops}


def _loops(services: t.Iterable[TrainingService]) -> list[TrainingService]:
    return [service for service in services if service["role"] == "loop"]


def _tracked(service: TrainingService, known: t.Sequence[Loop], now: float) -> Loop:
    work, unit = service["work"], service["unit"]
    same = (loop for loop in known if (unit and loop["unit"] == unit) or (work and loop["path"] == work["path"]))
    earlier, metrics_at = next(same, None), work["metrics_at"] if work else None
    restarts = service["restarts"]
    if earlier:
        is_new = abs((service["started_at"] or 0.0) - (earlier["started_at"] or 0.0)) > 5 and service["pid"]
        is_waiting = service["is_active"] and not (service["pid"] or unit)
        restarts = max(restarts - earlier["unit_restarts"], int(bool(is_new or is_waiting)))
    if earlier and earlier["metrics_at"] in (None, metrics_at):
        restarts += earlier["restarts"]
    elif metrics_at and (service["started_at"] or now) - metrics_at < RESTART_SECONDS:
        restarts = 0
    copied_at = work["copied_at"] if work else None
    since = earlier["unsaved_since"] if earlier and earlier["copied_at"] == copied_at else None
    return Loop(
        path=work["path"] if work else "",
        metrics_path=work["metrics_path"] if work else "",
        unit=unit,
        started_at=service["started_at"],
        ran_at=now if service["pid"] or service["is_active"] else earlier["ran_at"] if earlier else None,
        metrics_at=metrics_at,
        unit_restarts=service["restarts"],
        restarts=restarts,
        copied_at=copied_at,
        unsaved_since=since or now if work and work["best_at"] is not None and not work["is_saved"] else None,
    )


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report each loop that makes no progress, and each best network that is not saved."""
    now = node.observation["time"]
    for service, loop in zip(_loops(node.observation["services"]), node.view.activity["loops"].get(node.name, ())):
        work, name = service["work"], service["unit"] or loop["path"]
        if problem := _problem(service, loop, now):
            cause, text = problem
            words = ["systemctl", "status", name] if service["unit"] else ["ls", "-lt", name]
            evidence = [f"{name} {text}", *service["last_lines"]]
            yield _findings.make(cause, node.name, evidence, first=_findings.command_on_node(words, "reads"))
        if work and loop["unsaved_since"]:
            age = now - loop["unsaved_since"]
            evidence = [f"the controller has lacked the latest of {work['path']} for {_text.format_duration(age)}"]
            evidence += [f"the last copy failed: {work['copy_error']}"] if work["copy_error"] else []
            is_failing = age >= COPY_SECONDS
            evidence = evidence if is_failing else [work["path"], *evidence[1:]]
            yield _findings.make("MODEL_UNSAVED.failing" if is_failing else "MODEL_UNSAVED.due", node.name, evidence)


def _problem(service: TrainingService, loop: Loop, now: float) -> tuple[Cause, str] | None:
    """Return why a loop makes no progress, and the rest of a sentence about it."""
    work, started_at = service["work"], service["started_at"]
    if service["pid"] or service["is_active"]:
        keeps_restarting = loop["restarts"] >= MAX_RESTARTS
        if keeps_restarting and now - (started_at or now) < RECOVERED_SECONDS:
            return "TRAINING_LOOP.restarting", f"has started {loop['restarts']} more times without ending an iteration"
        saves = (work["game_at"], work["metrics_at"]) if work else ()
        quiet = now - max(filter(None, [*saves, None if keeps_restarting else started_at]), default=started_at or now)
        if started_at and quiet >= STALL_SECONDS:
            return "TRAINING_LOOP.stalled", f"has saved no game and no iteration for {_text.format_duration(quiet)}"
        return None
    is_expected = service["is_enabled"] if service["unit"] else now - (loop["ran_at"] or 0.0) < ENDED_SECONDS
    if not is_expected:
        return None
    if service["result"] == SKIPPED_RESULT:
        return "TRAINING_LOOP.switched_off", "was skipped by its condition"
    # The loop also exits with 0 after a failed training.
    if work and work["stage"] == FINISHED_STAGE and service["result"] in (None, "success"):
        return "TRAINING_LOOP.finished", f"has ended after iteration {work['iteration']}"
    stage = f", and its last stage was {work['stage']}" if work and work["stage"] else ""
    return "TRAINING_LOOP.stopped" if service["unit"] else "TRAINING_LOOP.ended", f"does not run{stage}"
