# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which nodes have to take over or give up leadership in RingRift's orchestrator. Pure.

A node makes itself leader if RINGRIFT_IS_COORDINATOR is set, or if its own copy of the hosts file names it as
`preferred_leader` when it starts. No other node takes over when it dies.
"""

import typing as t

from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import COORDINATOR_VARIABLE
from ...module_utils._starts.environment_files import is_true
from .._base import _providers
from .._facts import _facts
from .._hosts_file._types import Cluster
from . import _raft, _reachability


def _acts_as_leader(observation: Observation) -> bool:
    return observation["view"] is not None and observation["view"]["role"] == "leader"


def has_taken_over(observation: Observation) -> bool:
    """Return whether a node leads because it was configured to, and not only for one Raft term."""
    return _acts_as_leader(observation) and bool(observation["forced_leader"] or not _raft.runs_raft(observation))


def claims_lead(observation: Observation) -> bool:
    """Return whether RingRift's orchestrator has taken over on a node, or runs with the variable that makes it."""
    return runs_as_coordinator(observation) or (_facts.has_code(observation) and has_taken_over(observation))


def runs_as_coordinator(observation: Observation) -> bool:
    """Return whether RingRift's orchestrator runs with the variable that makes it take over again and again."""
    return _facts.has_code(observation) and is_true(observation["running"]["environment"].get(COORDINATOR_VARIABLE))


def prefers_itself(name: str, observation: Observation) -> bool:
    """Return whether a node's own copy of the hosts file has it as the preferred leader."""
    return observation["hosts_file"]["preferred_leader"] == name


def former_leaders(leader: str, observations: t.Mapping[str, Observation]) -> list[str]:
    """Return the nodes other than `leader` that lead, or would after their next start."""
    is_replacing = leader in observations and not claims_lead(observations[leader])
    names = []
    for name, observation in observations.items():
        leads = claims_lead(observation) and (is_replacing or observation["forced_leader"])
        # A node that does not respond can't report its forced-leader flag.
        has_led = not _facts.responds(observation) and _facts.coordinator_settings(observation)
        if name != leader and _facts.has_code(observation) and (leads or has_led or prefers_itself(name, observation)):
            names.append(name)
    return names


def insists(name: str, observation: Observation) -> bool:
    """Return whether a leader may take over again after a reset, because of the hosts file that it started with.

    Gossip may have replaced that file since.
    """
    started, modified = observation["running"]["started_at"], observation["hosts_file"]["modified"]
    was_replaced = bool(started and modified and modified > started)
    return has_taken_over(observation) and (was_replaced or prefers_itself(name, observation))


def is_likely_standby(name: str, cluster: Cluster) -> bool:
    """Return whether `choose_standby` would prefer this node to a worker, as far as the hosts file shows."""
    is_preferred = name in cluster["voters"] or cluster["hosts"][name]["role"] == "standby_coordinator"
    return is_preferred and _may_succeed(name, cluster)


def _may_succeed(name: str, cluster: Cluster) -> bool:
    host = cluster["hosts"][name]
    is_suitable = _providers.is_managed(host) and not (host["gateway_only"] or host["ephemeral"])
    return is_suitable and name != cluster["preferred_leader"]


def choose_standby(cluster: Cluster, candidates: t.Mapping[str, Observation], blocked: t.Container[str]) -> str | None:
    """Return the best node to replace the preferred leader. `blocked` are the nodes that others cannot connect to."""
    hosts, declared = cluster["hosts"], cluster["coordinators"]

    def drawbacks(name: str) -> tuple[int, ...]:
        return (
            not _facts.responds(candidates[name]),
            # Followers keep dropping a leader that is not a voter.
            name not in cluster["voters"],
            hosts[name]["role"] != "standby_coordinator",
            # A restart would kill its jobs.
            any(candidates[name]["jobs"].values()),
            declared.index(name) if name in declared else len(declared),
            # A coordinator takes no work.
            hosts[name]["discrete_gpu"],
            _reachability.stable_hash("coordinator", name),
        )

    suitable = [
        name
        for name, observation in candidates.items()
        if _may_succeed(name, cluster) and _facts.has_code(observation) and name not in blocked
    ]
    return min(suitable, key=drawbacks, default=None)
