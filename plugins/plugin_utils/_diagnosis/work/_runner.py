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
from ..._findings._advice import ObstacleName
from ..._findings._catalogue import Cause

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


def problem(service: TrainingService, declared: DeclaredTraining, only_trains: bool) -> Problem | None:
    """Return what the runner reports, if anything. `only_trains` means that its machine has no orchestrator."""
    state, phase = declared["state"], _phases.of(service)
    if declared["write_error"]:
        text = f"can't write its state or its log: {declared['write_error']}"
        return Problem("TRAINING_LOOP.stalled", text, "training_cannot_write")
    match phase:
        case "finished":
            return _finished(service, declared, only_trains)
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


def _finished(service: TrainingService, declared: DeclaredTraining, only_trains: bool) -> Problem | None:
    """Announce the end once the last set is saved. The operator may then destroy the only other copy."""
    work = service["work"]
    if work is None or not work["is_saved"]:
        return None
    text = f"has finished its {declared['entry']['iterations']} iterations"
    if result := _progress.describe_results(_progress.results(work["finished"], work["summary"])):
        text += f" ({result})"
    text += f". Its network is saved as {work['saved_set']}/{layout.BEST_NETWORK}"
    return Problem("TRAINING_LOOP.finished", text, "machine_is_free" if only_trains else "gpu_is_free")


def _stopped(declared: DeclaredTraining) -> Problem:
    if declared["is_stopped_by_hand"]:
        return Problem("TRAINING_LOOP.differs", f"is stopped by {records.STOP}", "training_stopped_by_hand")
    if declared["entry"]["is_stopping"]:
        text = "is stopped: it has ended its iteration, and waits for the next run"
        return Problem("TRAINING_LOOP.stopped", text, "training_due")
    return Problem("TRAINING_LOOP.stopped", "is stopped, because it has no runner", "training_due")


def rejection(declared: DeclaredTraining) -> t.Iterator[Problem]:
    """Report a training that runs another version than its entry's."""
    state, version = declared["state"], declared["entry"]["version"]
    if state["version"] and state["rejected"] == version:
        kept = f"keeps the commit {state['version']['commit'][:7]} and the options that have worked"
        text = f"{kept}. With its entry and {version['commit'][:7]}, {state['rejection']}"
        yield Problem("TRAINING_LOOP.differs", text, "training_rejected")
