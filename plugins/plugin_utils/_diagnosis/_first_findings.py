# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is certainly wrong with a node by its own answer alone, whatever the others will say. Pure."""

from __future__ import annotations

from ...module_utils._node import address
from ...module_utils._observation.shapes import Observation
from .._base._settings import Settings
from .._findings import _findings
from .._findings._findings import Finding
from .._observation import _proof
from .._observation._facts import has_orchestrator
from . import _locks, _machine, _members, _rivals, _seeds, _start

URGENT = ("critical", "high")


def find(node: str, observation: Observation, settings: Settings) -> list[Finding]:
    """The urgent findings that the diagnosis of the whole cluster will have, too, worst first."""
    if not has_orchestrator(observation):
        # Perhaps it should have none.
        return []
    found = [
        # Others may still see the heartbeat of a process that does not answer, so it does not count as hung yet.
        *_start.find(node, observation, settings["p2p_join_grace"], out=False),
        *_locks.find(node, observation),
        *_start.conflicts(node, observation),
        *_rivals.find(node, observation),
        *_members.identity(node, observation),
        *_machine.resources(node, observation, settings),
        *_machine.imports(node, observation),
        *_machine.engines(node, observation, {}),
    ]
    seeds = observation["seeds"]["effective"]
    # A connected node does not need better seeds. Whether overlay addresses are wrong depends on the hosts file.
    if _proof.is_down(observation) and not all(map(address.is_overlay, seeds)):
        found += _seeds.find(node, observation, None)
    # Only the other nodes can tell whether a slow orchestrator is hung.
    return _findings.order(item for item in found if item["severity"] in URGENT and item["code"] != "SERVICE_SLOW")
