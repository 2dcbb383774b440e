# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What counts as proof that a node or an address is out of order. Pure.

A cluster that is at work answers late, so a missing answer proves nothing. `docs/design.md` lists what each act needs.
All judgements ask the functions here, and none of them counts misses or compares times by itself.
"""

from __future__ import annotations

import collections
import typing as t

from ...module_utils._cluster.probe import STARVED
from ...module_utils._cluster.view import State
from ...module_utils._observation.shapes import Candidate, Observation
from ._facts import Observations, Views, answers, orchestrators

# How many nodes have to say the same of another node or of an address. One alone may have the fault itself.
WITNESSES = 2
# How many attempts have to fail before an address counts as dead, and how many questions before a node is silent. An
# event loop may be blocked for seconds.
ATTEMPTS = 3
MISSES = 2
# Seconds between the first and the last of the questions that a minute has room for.
LISTENED = 50.0
# A disk with fewer free bytes is full. One that is merely low keeps no node out.
NO_ROOM = 1024 * 1024


def is_down(observation: Observation) -> bool:
    """Whether the node was observed and runs no orchestrator."""
    processes_known = "processes" not in (observation["errors"])
    return processes_known and not orchestrators(observation) and not answers(observation)


def disconnected(state: State) -> set[str]:
    """Return the nodes that are proven to take no part in the cluster.

    A node is one of them if the others answer and have not heard it for a whole window, or if it reports that it hears
    none of them.
    """
    nodes = state["nodes"]
    responding = {name for name, node in nodes.items() if node["answers"]}
    # {node: how many others it does not hear}
    misses = collections.Counter(observer for node in nodes.values() for observer in node["missed_by"])

    def is_out(name: str) -> bool:
        missed_by = nodes[name]["missed_by"]
        if len(missed_by) >= WITNESSES or (missed_by and responding <= {name, *missed_by}):
            return True
        return len(nodes) > 1 and misses[name] == len(nodes) - 1

    return {name for name, node in nodes.items() if not node["connected"] and is_out(name)}


class Listeners(t.NamedTuple):
    """What the nodes that respond have heard."""

    # The nodes that another one has heard.
    heard: set[str]
    # The nodes that have listened for a minute.
    patient: set[str]


def listeners(views: Views) -> Listeners:
    """Return what the views prove about all nodes at once."""
    listening = {name: view for name, view in views.items() if view and view["answers"]}
    heard: set[str] = set()
    for observer, view in listening.items():
        heard.update(name for name, peer in view["peers"].items() if peer["moved"] and name != observer)
    return Listeners(heard, {name for name, view in listening.items() if view["window"] >= LISTENED})


def is_hung(name: str, observation: Observation, others: Listeners) -> bool:
    """Whether a node left all questions of a minute unanswered, while enough others listened and did not hear it.

    A machine with too much to do needs more time.
    """
    own = observation["view"]
    mute = own is not None and own["failures"] == own["samples"] and own["window"] >= LISTENED
    if not mute or (observation["resources"]["load_per_core"] or 0.0) > STARVED:
        return False
    return name not in others.heard and len(others.patient) - (name in others.patient) >= WITNESSES


def has_full_disk(observation: Observation) -> bool:
    """Whether the node's disk is full. Then its orchestrator does not join, however often it is restarted."""
    free = observation["disk"]["free_bytes"]
    return free is not None and free < NO_ROOM


def is_silent(observation: Observation) -> bool:
    """Whether the node's orchestrator left most questions unanswered."""
    view = observation["view"]
    if view is None or not view["samples"]:
        return True
    return view["failures"] >= MISSES and 2 * view["failures"] > view["samples"]


def working(state: State, observations: Observations) -> list[str]:
    """The nodes that are connected, or neither down nor proven to be out."""
    out = disconnected(state)
    return [
        name
        for name, node in state["nodes"].items()
        if node["connected"] or not (name in out or (name in observations and is_down(observations[name])))
    ]


def is_dead_address(results: t.Collection[Candidate], witnesses: int, owner_works: bool) -> bool:
    """Whether an address can't be dialled, by the results of all nodes that tried it.

    `witnesses`: how many nodes could have tried. If the node behind it works, only refusals count.
    """
    if any(item["health"] for item in results) or len(results) < min(WITNESSES, witnesses):
        return False
    if owner_works and not all(item["refused"] for item in results):
        return False
    return sum(item["tries"] or 1 for item in results) >= ATTEMPTS
