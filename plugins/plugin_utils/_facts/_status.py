# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Classify nodes and quorum as ok, failed or unknown.

Something has only failed if `_failure_detector` has evidence for that. A probe without a response makes it unknown.
Headlines, reports and alerts all use this classification. All functions are pure.
"""

import typing as t

from ...module_utils._cluster.view import ClusterState
from ...module_utils._observation.schema import Observation, ProbeName
from . import _failure_detector
from ._facts import Observations, Views, responds

# These are stored in reports, so they are plain strings.
HealthStatus = t.Literal["ok", "failed", "unknown"]


def node_statuses(state: ClusterState, observations: Observations, views: Views) -> dict[str, HealthStatus]:
    """Return for each node whether it is connected, proven to be disconnected, or neither."""
    disconnected, evidence = _failure_detector.disconnected_nodes(state), _failure_detector.heartbeat_evidence(views)

    def status(name: str) -> HealthStatus:
        if state["nodes"][name]["connected"]:
            return "ok"
        if name in disconnected:
            return "failed"
        observation = observations.get(name)
        if observation and (
            _failure_detector.is_down(observation) or _failure_detector.is_hung(name, observation, evidence)
        ):
            return "failed"
        return "unknown"

    return {name: status(name) for name in state["nodes"]}


def spare_voters(state: ClusterState, voters: t.Iterable[str], statuses: t.Mapping[str, HealthStatus]) -> int:
    """Return how many voters the cluster could lose if every unknown voter were up. Negative if quorum is lost."""
    lost = {name for name in voters if statuses[name] == "failed"}
    return state["quorum"]["voters"] - len(lost) - state["quorum"]["majority"]


def quorum_status(state: ClusterState, spare: int) -> HealthStatus:
    """Return the status of quorum. `spare` is the result of `spare_voters`."""
    if state["quorum"]["ok"]:
        return "ok"
    return "failed" if spare < 0 else "unknown"


def failed_probes(observation: Observation) -> list[ProbeName]:
    """Return the names of the probes that gave no result. `view` is the probe of the orchestrator itself."""
    failed = set(observation["errors"])
    if not responds(observation) or observation["status_error"] or observation["health_error"]:
        failed.add("view")
    if observation["gpus"] and observation["gpus"]["timed_out"]:
        failed.add("gpus")
    return sorted(failed)
