# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What RingRift's other services on a node mean for runs and checks. Pure."""

from ...module_utils._node.training_services import ServiceRole
from ...module_utils._observation.schema import Observation, TrainingService, WorkFolder

NAMES: dict[ServiceRole, str] = {"loop": "training loop", "worker": "self-play worker", "evaluator": "evaluator"}


def _active(observation: Observation) -> list[TrainingService]:
    return [service for service in observation["services"] if service["pid"] or service["is_active"]]


def holding_code(observation: Observation) -> list[TrainingService]:
    """Return the services that run the orchestrator's checkout, which must therefore keep its commit."""
    return [service for service in _active(observation) if service["uses_checkout"]]


def use_gpu(observation: Observation) -> bool:
    """Return whether the node's GPU belongs to a service, and not to the orchestrator's queue."""
    return any(service["role"] != "evaluator" for service in _active(observation))


def compute(observation: Observation) -> bool:
    """Return whether such a service runs at the moment."""
    return any(service["pid"] and service["role"] != "evaluator" for service in observation["services"])


def unsaved(observation: Observation) -> list[WorkFolder]:
    """Return the work folders whose best network or metrics the controller lacks."""
    folders = (service["work"] for service in observation["services"])
    return [folder for folder in folders if folder and folder["best_at"] is not None and not folder["is_saved"]]
