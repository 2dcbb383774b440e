# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Complete what a node reports about its GPUs with what only the leader's queue or an earlier check knows. Pure."""

from __future__ import annotations

import typing as t

from ....module_utils._observation.schema import Gpu, Observation, TorchTest
from ..._observation._facts import Observations
from ..node import _gpus
from . import _queue
from ._queue import LeadersQueue

# The query itself can raise the utilization of an idle GPU to this percentage.
IDLE_UTILIZATION = 8


def completed(
    observations: Observations, queue: LeadersQueue | None, import_errors: t.Mapping[str, str]
) -> dict[str, Observation]:
    """Return the observations for the diagnosis. `import_errors` is the result of `import_errors` at the last check."""
    working = _queue.nodes_with_internal_work(queue, observations) if queue else set()
    result: dict[str, Observation] = {}
    for name, observation in observations.items():
        resting = observation if name in working else _without_leftover_memory(observation)
        # Without the queue, a gauntlet is neither proven nor ruled out.
        result[name] = {**(resting if queue else observation), "torch": _torch_test(resting, import_errors.get(name))}
    return result


def _without_leftover_memory(observation: Observation) -> Observation:
    """Ignore the GPU memory of an orchestrator. After its first gauntlet, it keeps some for as long as it runs.

    The queue forgets who runs a gauntlet after an hour, so a GPU that is computing keeps its memory.
    """
    gpus = observation["gpus"]
    if not (gpus and gpus["only_orchestrator"]):
        return observation
    found: list[Gpu] = [
        gpu if (gpu["utilization"] or 0) > IDLE_UTILIZATION else {**gpu, "used_mib": 0} for gpu in gpus["found"]
    ]
    return {**observation, "gpus": {**gpus, "found": found}}


def _torch_test(observation: Observation, error: str | None) -> TorchTest | None:
    """Keep the error of the last import of PyTorch, if this one was skipped and no GPU in use disproves it."""
    test, gpus = observation["torch"], observation["gpus"]
    if error and test and test["skipped"] and gpus and all(map(_gpus.is_unused, gpus["found"])):
        return {**test, "import_error": error}
    return test


def import_errors(observations: Observations, earlier: t.Mapping[str, str], hosts: t.Container[str]) -> dict[str, str]:
    """Return why PyTorch can't be imported on each node. One that has no result keeps its earlier error."""
    errors: dict[str, str | None] = {name: error for name, error in earlier.items() if name in hosts}
    errors.update((name, seen["torch"]["import_error"]) for name, seen in observations.items() if seen["torch"])
    return {name: error for name, error in errors.items() if error}
