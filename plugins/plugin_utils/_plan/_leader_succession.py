# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which nodes have to take over or give up leadership in RingRift's orchestrator. Pure.

A node makes itself leader if RINGRIFT_IS_COORDINATOR is set, or if its own copy of the hosts file names it as
`preferred_leader` when it starts. No other node takes over when it dies.
"""

from __future__ import annotations

import typing as t

from ...module_utils._observation.schema import Observation
from .._base import _providers
from .._hosts_file._types import Cluster
from .._observation import _facts
from . import _raft, _reachability


def _acts_as_leader(observation: Observation) -> bool:
    return observation["view"] is not None and observation["view"]["role"] == "leader"


def has_taken_over(observation: Observation) -> bool:
    """Return whether a node leads because it was configured to, and not only for one Raft term."""
    return _acts_as_leader(observation) and bool(observation["forced_leader"] or not _raft.runs_raft(observation))


def prefers_itself(name: str, observation: Observation) -> bool:
    """Return whether a node's own copy of the hosts file has it as the preferred leader."""
    return observation["hosts_file"]["preferred_leader"] == name


def former_leaders(leader: str, observations: t.Mapping[str, Observation]) -> list[str]:
    """Return the nodes other than `leader` that are still configured to lead."""
    return [
        name
        for name, observation in observations.items()
        if name != leader
        and _facts.is_upstream(observation)
        and (prefers_itself(name, observation) or (_acts_as_leader(observation) and observation["forced_leader"]))
    ]


def choose_standby(cluster: Cluster, candidates: t.Mapping[str, Observation], blocked: t.Container[str]) -> str | None:
    """Return the best node to replace the preferred leader. `blocked` are the nodes that others cannot connect to."""
    hosts, declared = cluster["hosts"], cluster["coordinators"]

    def drawbacks(name: str) -> tuple[int, ...]:
        return (
            not _facts.responds(candidates[name]),
            name not in cluster["voters"],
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
        if name != cluster["preferred_leader"]
        and _facts.is_upstream(observation)
        and _providers.is_managed(hosts[name])
        and not (name in blocked or hosts[name]["gateway_only"] or hosts[name]["ephemeral"])
    ]
    return min(suitable, key=drawbacks, default=None)
