# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The failure detector, which defines what counts as proof that a node or an address has failed.

A busy cluster responds late, so a missing response proves nothing. `docs/dev/design.md` lists the evidence that each
action needs. All decisions use the functions here, and none counts failed probes or compares times by itself. All
functions are pure.
"""

import collections
import typing as t

from ...module_utils._cluster.probe import OVERLOADED_LOAD_PER_CORE
from ...module_utils._cluster.view import ClusterState
from ...module_utils._observation.schema import CandidateResult, Observation
from ._facts import Observations, Views, orchestrator_processes, process_age, responds

# How many nodes must report the same about another node or an address. A single node may itself be the faulty one.
MIN_WITNESSES = 2
# How many connection attempts must fail before an address counts as dead, and how many probes before a node counts as
# unresponsive. An event loop may be blocked for seconds.
MIN_CONNECT_ATTEMPTS = 3
MIN_FAILED_PROBES = 2
# The time between the first and the last probe of a one-minute check.
MIN_PROBE_SECONDS = 50.0
# A disk with fewer free bytes is full. Low disk space alone does not keep a node from joining.
MIN_FREE_BYTES = 1024 * 1024
# The keeper records a start at most this many seconds before the orchestrator's own process begins.
RECORDING_SECONDS = 30.0


def is_down(observation: Observation) -> bool:
    """Return whether the node is proven to run no orchestrator."""
    processes_known = "processes" not in (observation["errors"])
    return processes_known and not orchestrator_processes(observation) and not responds(observation)


def is_recovering_from_crash(observation: Observation) -> bool:
    """Return whether a process that has just started replaces one that crashed, and does not respond yet.

    systemd resets its restart counter at each requested start, so a new process with a count follows a crash. It does
    not reset it at a reload or when the keeper ends a hang, which only the keeper's journal shows.
    """
    journal, has_crashed = observation["journal"], bool(observation["service"]["restarts"])
    if has_crashed and has_current_journal(observation):
        ended_at = max(filter(None, [journal["requested_at"], *journal["hangs"]]), default=None)
        has_crashed = ended_at is None or any(crash["time"] > ended_at for crash in journal["exits"])
    return has_crashed and not responds(observation)


def has_current_journal(observation: Observation) -> bool:
    """Return whether the keeper has recorded the start of the running orchestrator. On a full disk, it can't."""
    age, starts = process_age(observation), observation["journal"]["starts"]
    return age is not None and any(start >= observation["time"] - age - RECORDING_SECONDS for start in starts)


def disconnected_nodes(state: ClusterState) -> set[str]:
    """Return the nodes that are proven to be disconnected from the cluster.

    That is the case if other nodes respond and have had no heartbeat from the node for a whole window, or if the node
    reports that it has had none from any of them.
    """
    nodes = state["nodes"]
    responding = {name for name, node in nodes.items() if node["answers"]}
    # {node: the number of nodes from which it receives no heartbeats}
    misses = collections.Counter(observer for node in nodes.values() for observer in node["missed_by"])

    def is_disconnected(name: str) -> bool:
        missed_by = nodes[name]["missed_by"]
        if len(missed_by) >= MIN_WITNESSES or (missed_by and responding <= {name, *missed_by}):
            return True
        return len(nodes) > 1 and misses[name] == len(nodes) - 1

    return {name for name, node in nodes.items() if not node["connected"] and is_disconnected(name)}


class HeartbeatEvidence(t.NamedTuple):
    """The evidence about heartbeats from all nodes that respond."""

    # The nodes whose heartbeats another node has received.
    senders: set[str]
    # The nodes that have waited for heartbeats for a minute.
    witnesses: set[str]


def heartbeat_evidence(views: Views) -> HeartbeatEvidence:
    """Collect the evidence about heartbeats for all nodes in one pass over the views."""
    responding = {name: view for name, view in views.items() if view and view["answers"]}
    senders: set[str] = set()
    for observer, view in responding.items():
        senders.update(name for name, peer in view["peers"].items() if peer["moved"] and name != observer)
    return HeartbeatEvidence(
        senders, {name for name, view in responding.items() if view["window"] >= MIN_PROBE_SECONDS}
    )


def is_hung(name: str, observation: Observation, evidence: HeartbeatEvidence) -> bool:
    """Return whether a node failed every probe for a minute, while enough other nodes received no heartbeat from it.

    An overloaded machine needs more time, so it never counts as hung here.
    """
    view = observation["view"]
    never_responded = view is not None and view["failures"] == view["samples"] and view["window"] >= MIN_PROBE_SECONDS
    if not never_responded or (observation["resources"]["load_per_core"] or 0.0) > OVERLOADED_LOAD_PER_CORE:
        return False
    return name not in evidence.senders and len(evidence.witnesses) - (name in evidence.witnesses) >= MIN_WITNESSES


def has_full_disk(observation: Observation) -> bool:
    """Return whether the node's disk is full, in which case no restart makes its orchestrator join."""
    free = observation["disk"]["free_bytes"]
    return free is not None and free < MIN_FREE_BYTES


def is_unresponsive(observation: Observation) -> bool:
    """Return whether the node's orchestrator failed most probes."""
    view = observation["view"]
    if view is None or not view["samples"]:
        return True
    return view["failures"] >= MIN_FAILED_PROBES and 2 * view["failures"] > view["samples"]


def working_nodes(state: ClusterState, observations: Observations) -> list[str]:
    """Return the nodes that are connected, or neither down nor proven to be disconnected."""
    disconnected_ids = disconnected_nodes(state)
    return [
        name
        for name, node in state["nodes"].items()
        if node["connected"] or not (name in disconnected_ids or (name in observations and is_down(observations[name])))
    ]


def is_dead_address(results: t.Collection[CandidateResult], witnesses: int, owner_works: bool) -> bool:
    """Return whether an address is proven unreachable by the results of all nodes that tried it.

    `witnesses` is the number of nodes that could have tried. If the node behind the address works, only refused
    connections count.
    """
    if any(result["health"] for result in results) or len(results) < min(MIN_WITNESSES, witnesses):
        return False
    if owner_works and not all(result["refused"] for result in results):
        return False
    return sum(result["tries"] or 1 for result in results) >= MIN_CONNECT_ATTEMPTS
