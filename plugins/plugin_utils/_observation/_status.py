# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Classify nodes and quorum as ok, failed or unknown.

Something has only failed if `_failure_detector` has evidence for that. A probe without a response makes it unknown.
Headlines, reports and alerts all use this classification. All functions are pure.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import State, abstains
from ...module_utils._observation.shapes import Observation
from . import _proof
from ._facts import Observations, Views, answers

# These are stored in reports, so they are plain strings.
Status = t.Literal["ok", "failed", "unknown"]


def of_nodes(state: State, observations: Observations, views: Views) -> dict[str, Status]:
    """Return for each node whether it is connected, proven to be disconnected, or neither."""
    disconnected, evidence = _proof.disconnected(state), _proof.listeners(views)

    def status(name: str) -> Status:
        if state["nodes"][name]["connected"]:
            return "ok"
        if name in disconnected:
            return "failed"
        observation = observations.get(name)
        if observation and (_proof.is_down(observation) or _proof.is_hung(name, observation, evidence)):
            return "failed"
        return "unknown"

    return {name: status(name) for name in state["nodes"]}


def spare_voters(state: State, voters: t.Iterable[str], statuses: t.Mapping[str, Status], views: Views) -> int:
    """Return how many voters the cluster could lose if every unknown voter were up. Negative if quorum is lost."""
    lost = {name for name in voters if statuses[name] == "failed" or abstains(views.get(name))}
    return state["quorum"]["voters"] - len(lost) - state["quorum"]["majority"]


def of_quorum(state: State, spare: int) -> Status:
    """Return the status of quorum. `spare` is the result of `spare_voters`."""
    if state["quorum"]["ok"]:
        return "ok"
    return "failed" if spare < 0 else "unknown"


def failed_probes(observation: Observation) -> list[str]:
    """Return the names of the probes that gave no result. `view` is the probe of the orchestrator itself."""
    failed = set(observation["errors"])
    if not answers(observation):
        failed.add("view")
    return sorted(failed)
