# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What RingRift's other services on a node mean for runs and checks. Pure."""

from ...module_utils._node import training_services
from ...module_utils._node.training_services import ServiceRole
from ...module_utils._observation.schema import DeclaredTraining, Observation, TrainingService, WorkFolder
from ...module_utils._ringrift import layout
from ...module_utils._training import records
from . import _phases, _version_text

NAMES: dict[ServiceRole, str] = {"loop": "training loop", "worker": "self-play worker", "evaluator": "evaluator"}


def _active(observation: Observation) -> list[TrainingService]:
    return [service for service in observation["services"] if service["pid"] or service["is_active"]]


def is_running(service: TrainingService) -> bool:
    """Return whether a service runs, or pauses after a normal end. A unit stays active between its failed starts."""
    return bool(service["pid"]) or (service["is_active"] and service["result"] in (None, "success"))


def loops(observation: Observation) -> list[TrainingService]:
    """Return the training loops, including those of which only a unit or a work folder exists."""
    return [service for service in observation["services"] if service["role"] == "loop"]


def declared(observation: Observation) -> TrainingService | None:
    """Return the training that a run has started on the node."""
    return next((service for service in observation["services"] if service["declared"]), None)


def is_rejected(training: DeclaredTraining) -> bool:
    """Return whether the version of a training's entry has failed, so that the runner does not use it."""
    return training["state"]["rejected"] == training["entry"]["version"]


def has_new_version(training: DeclaredTraining) -> bool:
    """Return whether a training's entry has replaced a version, and has yet to finish an iteration."""
    former = training["state"]["trusted"] or training["state"]["version"]
    return former is not None and not (records.is_same(former, training["entry"]["version"]) or is_rejected(training))


def failure(service: TrainingService) -> str:
    """Return why the runner of a declared training has given up, if it has."""
    if not service["declared"] or _phases.of(service) != "failed":
        return ""
    state = service["declared"]["state"]
    errors = [state["error"], state["rejection"]] if state["version"] else [state["rejection"], state["error"]]
    return "; then ".join(dict.fromkeys(filter(None, errors)))


def has_finished(service: TrainingService) -> bool:
    """Return whether a loop has ended after its last iteration. It also exits with 0 after a failed training."""
    work = service["work"]
    if service["declared"]:
        return _phases.of(service) == "finished"
    if not work or is_running(service) or service["result"] not in (None, "success"):
        return False
    # The option counts from where the loop has resumed, so it is only a lower limit.
    planned = training_services.options_of(work["command"]).get(layout.ITERATIONS_OPTION, "")
    return work["stage"] == layout.FINISHED_STAGE and not (
        planned.isdecimal() and (work["iteration"] or 0) < int(planned)
    )


def holding_code(observation: Observation) -> list[TrainingService]:
    """Return the services that run the orchestrator's checkout, which must therefore keep its commit."""
    return [service for service in _active(observation) if service["uses_checkout"]]


def renames_commit(observation: Observation, id_length: int | None) -> bool:
    """Return whether this `core.abbrev` would make a loop take its commit for another one, and lose its iteration."""
    own = _version_text.parse(observation["orchestrator"]["version"])
    has_loop = any(service["role"] == "loop" for service in holding_code(observation))
    return has_loop and id_length is not None and (own is None or len(own.short_id) != id_length)


def use_gpu(observation: Observation) -> bool:
    """Return whether the node's GPU belongs to a service, and not to the orchestrator's queue."""
    return any(service["role"] != "evaluator" and is_running(service) for service in observation["services"])


def compute(observation: Observation) -> bool:
    """Return whether such a service runs at the moment."""
    return any(service["pid"] and service["role"] != "evaluator" for service in observation["services"])


def has_network(work: WorkFolder) -> bool:
    """Return whether a work folder has anything to save."""
    return work["best_at"] is not None or bool(work["finished"])


def unsaved(observation: Observation) -> list[WorkFolder]:
    """Return the work folders whose loops could not continue from the controller's copy."""
    folders = (service["work"] for service in observation["services"])
    return [folder for folder in folders if folder and has_network(folder) and not folder["is_saved"]]


def of_folder(observation: Observation, work: WorkFolder) -> TrainingService:
    """Return the loop that has one of the node's work folders."""
    return next(service for service in observation["services"] if service["work"] == work)


def due_for_copy(observation: Observation) -> list[WorkFolder]:
    """Return the unsaved work folders, without those in which a copy has already found all that it can."""
    return [folder for folder in unsaved(observation) if not folder["lacks"]]
