# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What counts as proof that a node or an address is out of order. Pure.

A cluster that is at work answers late, so a missing answer proves nothing. `docs/design.md` lists what each act needs.
All judgements ask the functions here, and none of them counts misses or compares times by itself.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.probe import STARVED
from ...module_utils._cluster.view import State
from ...module_utils._observation.shapes import Candidate
from ._facts import Known, answers, orchestrators, section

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


def is_down(observation: Known) -> bool:
    """Whether the node was observed and runs no orchestrator."""
    processes_known = "processes" not in (observation.get("errors") or {})
    return processes_known and not orchestrators(observation) and not answers(observation)


def is_out(name: str, state: State) -> bool:
    """Whether a node is proven to take no part: the others answer, and have not heard it for a whole window, or it says
    itself that it hears none of them.
    """
    nodes = state["nodes"]
    if nodes[name]["connected"]:
        return False
    # This runs once per node, so both scans stop at the first node that settles the question.
    missed_by = nodes[name]["missed_by"]
    responding = (other for other, item in nodes.items() if other != name and item["answers"])
    if len(missed_by) >= WITNESSES or (missed_by and all(other in missed_by for other in responding)):
        return True
    return len(nodes) > 1 and all(name in item["missed_by"] for other, item in nodes.items() if other != name)


def is_hung(name: str, observation: Known, views: t.Mapping[str, Known | None]) -> bool:
    """Whether a node left all questions of a minute unanswered, while enough others listened and did not hear it.

    A machine with too much to do needs more time.
    """
    own = section(observation, "view")
    listening = [view for other, view in views.items() if other != name and view and view["answers"]]
    heard = any(section(view["peers"], name).get("moved") for view in listening)
    patient = sum(view["window"] >= LISTENED for view in listening)
    mute = own.get("failures") == own.get("samples") and (own.get("window") or 0.0) >= LISTENED
    starved = (section(observation, "resources").get("load_per_core") or 0.0) > STARVED
    return mute and not starved and not heard and patient >= WITNESSES


def has_full_disk(observation: Known) -> bool:
    """Whether the node's disk is full. Then its orchestrator does not join, however often it is restarted."""
    free = section(observation, "disk").get("free_bytes")
    return free is not None and free < NO_ROOM


def is_silent(observation: Known) -> bool:
    """Whether the node's orchestrator left most questions unanswered."""
    view = section(observation, "view")
    samples, misses = view.get("samples"), view.get("failures")
    return not samples or misses is None or (misses >= MISSES and 2 * misses > samples)


def working(state: State, observations: t.Mapping[str, Known]) -> list[str]:
    """The nodes that are connected, or neither down nor proven to be out."""
    return [
        name
        for name, node in state["nodes"].items()
        if node["connected"] or not (is_out(name, state) or (name in observations and is_down(observations[name])))
    ]


def is_dead_address(results: t.Collection[Candidate], witnesses: int, owner_works: bool) -> bool:
    """Whether an address can't be dialled, by the results of all nodes that tried it.

    `witnesses`: how many nodes could have tried. If the node behind it works, only refusals count.
    """
    if any(item.get("health") for item in results) or len(results) < min(WITNESSES, witnesses):
        return False
    if owner_works and not all(item.get("refused") for item in results):
        return False
    return sum(item.get("tries") or 1 for item in results) >= ATTEMPTS
