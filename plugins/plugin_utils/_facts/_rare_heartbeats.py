# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count nodes as connected whose heartbeats are too rare to arrive during a check.

RingRift's orchestrator sends a heartbeat every 15 s. Without Tailscale, it tries all addresses of its peers in turn, so
up to seven minutes pass between two. The other nodes allow for that, and report the age of its last heartbeat for as
long as they consider it alive. All functions are pure.
"""

import math
import typing as t

from ...module_utils._cluster.view import PeerStatus, View
from ...module_utils._observation.schema import Observation
from .._base._task_results import ObserveResult
from . import _presence
from ._facts import process_age, responds

# Voters, and nodes that were not observed themselves, may miss two heartbeats. RingRift allows voters 60 s.
MAX_HEARTBEAT_AGE = 45.0


def with_recent_heartbeats(
    observed: t.Mapping[str, ObserveResult], voters: t.Collection[str], connected: t.Collection[str] = ()
) -> dict[str, ObserveResult]:
    """Return the results with each recent enough heartbeat marked as received.

    An observed node only qualifies if it responds and reaches another node. `connected` are the nodes that were
    connected when the run began. The run has not changed those of them that it did not observe, so their heartbeats may
    have any age.
    """
    observations = {
        name: observation["observation"] for name, observation in observed.items() if observation.get("observation")
    }
    # {node: the maximum age of its last heartbeat}. An older one may come from a previous process.
    max_ages = {
        name: process_age(observation) or 0.0
        for name, observation in observations.items()
        if _reaches_another_node(name, observation)
    }
    max_ages.update({name: min(max_ages[name], MAX_HEARTBEAT_AGE) for name in voters if name in max_ages})
    max_ages.update({name: math.inf for name in connected if name not in observed})
    # A node that was queried or is reported as leader, but did not respond, may have died since its last heartbeat.
    responses = _presence.responding_views(observations)
    queried = {name for observation in observations.values() for name in observation["others"]}
    responded = {name for name, _view in responses}
    max_ages.update(dict.fromkeys({*queried, *_presence.reported_leaders(responses)} - responded, 0.0))

    def max_age(name: str) -> float:
        return max_ages.get(name, 0.0 if name in observed else MAX_HEARTBEAT_AGE)

    def mark_received(view: View | None) -> View | None:
        if view is None:
            return None
        recent: dict[str, PeerStatus] = {
            name: {**peer, "moved": True, "silent": False}
            for name, peer in view["peers"].items()
            if not peer["moved"] and peer["quiet_for"] is not None and peer["quiet_for"] < max_age(name)
        }
        return {**view, "peers": {**view["peers"], **recent}} if recent else view

    results = dict(observed)
    for name, observation in observations.items():
        others = {other: mark_received(view) for other, view in observation["others"].items()}
        results[name] = {
            **observed[name],
            "observation": {**observation, "view": mark_received(observation["view"]), "others": others},
        }
    return results


def _reaches_another_node(name: str, observation: Observation) -> bool:
    """Return whether a node's orchestrator responds locally, and the node got a response from another one."""
    attempts = observation["candidates"].values()
    return responds(observation) and any(attempt["health"] and attempt["node_id"] != name for attempt in attempts)
