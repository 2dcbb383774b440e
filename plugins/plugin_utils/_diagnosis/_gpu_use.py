# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Complete what a node reports about its GPUs with what only the leader's queue or an earlier check knows. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._observation.schema import Observation
from .._observation._facts import Observations
from . import _gpus, _queue
from ._queue import LeadersQueue


def completed(
    observations: Observations, queue: LeadersQueue | None, import_errors: t.Mapping[str, str]
) -> dict[str, Observation]:
    """Return the observations for the diagnosis. `import_errors` is the result of `import_errors` at the last check."""
    working = _queue.nodes_with_internal_work(queue, observations) if queue else observations
    return {
        name: _with_import_error(seen if name in working else _without_leftover_memory(seen), import_errors.get(name))
        for name, seen in observations.items()
    }


def _without_leftover_memory(observation: Observation) -> Observation:
    """Ignore the GPU memory of an orchestrator. After its first gauntlet, it keeps some for as long as it runs."""
    gpus = observation["gpus"]
    if not (gpus and gpus["only_orchestrator"]):
        return observation
    return {**observation, "gpus": {**gpus, "found": [{**gpu, "used_mib": 0} for gpu in gpus["found"]]}}


def _with_import_error(observation: Observation, error: str | None) -> Observation:
    """Keep the result of the last import of PyTorch, if this one was skipped and no GPU in use disproves it."""
    test, gpus = observation["torch"], observation["gpus"]
    has_no_gpu_job = gpus is not None and (gpus["only_orchestrator"] or all(map(_gpus.is_unused, gpus["found"])))
    if not (error and test and test["skipped"] and has_no_gpu_job):
        return observation
    return {**observation, "torch": {**test, "import_error": error}}


def import_errors(observations: Observations, earlier: t.Mapping[str, str], hosts: t.Container[str]) -> dict[str, str]:
    """Return why PyTorch can't be imported on each node. One that has no result keeps its earlier error."""
    errors: dict[str, str | None] = {name: error for name, error in earlier.items() if name in hosts}
    errors.update((name, seen["torch"]["import_error"]) for name, seen in observations.items() if seen["torch"])
    return {name: error for name, error in errors.items() if error}
