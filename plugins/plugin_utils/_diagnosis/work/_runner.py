# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report what the phase of a declared training means for its operator. Pure."""

import typing as t

from ....module_utils._observation.schema import DeclaredTraining, TrainingService
from ....module_utils._ringrift import layout
from ....module_utils._training import records, runner
from ....module_utils._training.records import FailureKind
from ..._facts import _phases, _progress, _services
from ..._findings._advice import Hint, ObstacleName
from ..._findings._catalogue import Cause
from .._view import NodeView
from . import _free_machines

# The code is not at fault for these, so their advice is about the machine.
_OF_MACHINE: dict[FailureKind, ObstacleName] = {
    "hang": "training_hung",
    "memory": "training_lacks_memory",
    "signal": "training_killed",
}


class Problem(t.NamedTuple):
    """Why a training loop does not advance."""

    cause: Cause
    # The rest of a sentence about the loop.
    text: str
    obstacle: ObstacleName | None = None
    # The values for the placeholders in the obstacle's remedy.
    names: t.Mapping[str, str] = {}


def problem(node: NodeView, service: TrainingService, declared: DeclaredTraining) -> Problem | None:
    """Return what the runner reports, if anything. A training without a valid entry has no record."""
    record = node.view.context.trainings.on(node.name)
    state, phase = declared["state"], record["phase"] if record else _phases.of(service)
    if declared["write_error"]:
        text = f"can't write its state or its log: {declared['write_error']}"
        return Problem("TRAINING_LOOP.stalled", text, "training_cannot_write")
    match phase:
        case "finished":
            return _finished(node, service, declared)
        case "stopped" if record and _phases.of(service) == "finished":
            text = (
                f"has ended after iteration {declared['entry']['iterations']}, and its entry now has {record['target']}"
            )
            return Problem("TRAINING_LOOP.stopped", text, "training_due")
        case "stopped":
            return _stopped(declared)
        case "failed":
            obstacle = _OF_MACHINE.get(state["failure_kind"], "training_failed")
            return Problem("TRAINING_LOOP.stopped", f"has failed: {_services.failure(service)}", obstacle)
        case "waiting":
            return Problem("TRAINING_LOOP.waiting", f"is waiting for its GPU. {state['gpu_error']}")
    # The loop records an iteration that it has given up itself, with the stage.
    if state["failures"] and state["failure_kind"] != "discarded":
        count = f"{state['failures']} of {runner.MAX_FAILURES} in a row"
        text = f"is {phase} again after a failed iteration ({count}): {state['failure']}"
        return Problem("TRAINING_LOOP.crashed", text, _OF_MACHINE.get(state["failure_kind"]))
    return None


def _finished(node: NodeView, service: TrainingService, declared: DeclaredTraining) -> Problem | None:
    """Announce the end once the last set is saved. The operator may then destroy the only other copy."""
    work = service["work"]
    if work is None or not work["is_saved"]:
        return None
    text = f"has finished its {declared['entry']['iterations']} iterations"
    if result := _progress.describe_results(_progress.results(work["finished"], work["summary"])):
        text += f" ({result})"
    # The chat changes no character of a code span.
    text += f". Its network is saved as `{work['saved_set']}/{layout.BEST_NETWORK}`"
    if node.name not in node.view.context.only_trains:
        return Problem("TRAINING_LOOP.finished", text, "gpu_is_free")
    if reason := _free_machines.why_needed(node.view, node.name):
        return Problem("TRAINING_LOOP.finished", text, "training_is_over", {"reason": reason})
    return Problem("TRAINING_LOOP.finished", text, "machine_is_free")


def _stopped(declared: DeclaredTraining) -> Problem:
    if declared["is_stopped_by_hand"]:
        return Problem("TRAINING_LOOP.differs", f"is stopped by {records.STOP}", "training_stopped_by_hand")
    if declared["entry"]["is_stopping"]:
        text = "is stopped: it has ended its iteration, and waits for the next run"
        return Problem("TRAINING_LOOP.stopped", text, "training_due")
    return Problem("TRAINING_LOOP.stopped", "is stopped, because it has no runner", "training_due")


def export_hints(error: str, has_edited_loop: bool) -> list[Hint]:
    """Return what to add to the advice, if the loop's quoted log shows that its export has failed."""
    if layout.EXPORT_FAILED not in error.lower():
        return []
    return ["export_fails", "loop_is_edited"] if has_edited_loop else ["export_fails"]


def rejection(declared: DeclaredTraining) -> t.Iterator[Problem]:
    """Report a training that runs another version than its entry's."""
    state, version = declared["state"], declared["entry"]["version"]
    if state["version"] and _services.is_rejected(declared):
        kept = f"keeps the commit {state['version']['commit'][:7]} and the options that have worked"
        text = f"{kept}. With its entry and {version['commit'][:7]}, {state['rejection']}"
        yield Problem("TRAINING_LOOP.rejected", text, "training_rejected")
