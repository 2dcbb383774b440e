# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that take part although no heartbeat of theirs was due during a look. Pure.

RingRift's orchestrator sends one every 15 s. From outside the overlay it tries all addresses of its peers in turn, so
up to seven minutes pass. The others know that, and tell for how long they count on it.
"""

from __future__ import annotations

import math
import typing as t

from ...module_utils._cluster.view import Peer, View
from ...module_utils._observation.shapes import Observation
from .._base._results import ObserveResult
from . import _presence
from ._facts import answers, process_age

# Voters, and nodes that were not observed themselves, may miss two heartbeats. RingRift gives voters 60 s.
QUIET = 45.0


def with_contacts(
    observed: t.Mapping[str, ObserveResult], voters: t.Collection[str], connected: t.Collection[str] = ()
) -> dict[str, ObserveResult]:
    """The results of observing nodes. Who still counts on another one has heard it, if that is in touch with others.

    `connected`: the nodes that took part when the run began. Of these, it has not touched those that it didn't observe.
    """
    seen = {name: item["observation"] for name, item in observed.items() if item.get("observation")}
    # {node: how old its last heartbeat may be}. An earlier process may have sent older ones.
    limits = {name: process_age(item) or 0.0 for name, item in seen.items() if _in_touch(name, item)}
    limits.update({name: min(limits[name], QUIET) for name in voters if name in limits})
    limits.update({name: math.inf for name in connected if name not in observed})
    # A node that was asked, or is named as leader, may have died since its last heartbeat if it has not responded.
    responses = _presence.responding_views(seen)
    asked = {name for item in seen.values() for name in item["others"]}
    responded = {name for name, _view in responses}
    limits.update(dict.fromkeys({*asked, *_presence.named_leaders(responses)} - responded, 0.0))

    def limit(name: str) -> float:
        return limits.get(name, 0.0 if name in observed else QUIET)

    def heard(view: View | None) -> View | None:
        if view is None:
            return None
        late: dict[str, Peer] = {
            name: {**peer, "moved": True, "silent": False}
            for name, peer in view["peers"].items()
            if not peer["moved"] and peer["quiet_for"] is not None and peer["quiet_for"] < limit(name)
        }
        return {**view, "peers": {**view["peers"], **late}} if late else view

    found = dict(observed)
    for name, item in seen.items():
        others = {other: heard(view) for other, view in item["others"].items()}
        found[name] = {**observed[name], "observation": {**item, "view": heard(item["view"]), "others": others}}
    return found


def _in_touch(name: str, observation: Observation) -> bool:
    """Whether a node answers on the node, and another one answered it."""
    tried = observation["candidates"].values()
    return answers(observation) and any(item["health"] and item["node_id"] != name for item in tried)
