# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The type of one node's part of the plan. `_plan` computes it, and `_node_files` turns it into files."""

from __future__ import annotations

import typing as t

# Nodes that can dial overlay addresses, and all others.
NodeClass = t.Literal["overlay", "outside"]
# `class` is a keyword, so it needs this form.
_Classified = t.TypedDict("_Classified", {"class": NodeClass})


class PeerLists(t.TypedDict):
    """The lists of addresses on an orchestrator's command line."""

    peers: list[str]
    relay_peers: list[str]


class Advertised(t.TypedDict):
    """What depends on a node's own entry in the hosts file."""

    prefer_public: bool
    advertise_host: str | None
    # None: the orchestrator's own port.
    advertise_port: int | None
    # The digest of the parts of the hosts file that matter to the node's process.
    hosts_digest: str


class NodePlan(_Classified, PeerLists, Advertised):
    """What the plan has for one node."""

    relays: list[str]
    force_relay: bool
    nat_blocked: bool
    coordinator: bool
    voters: list[str]
    # The lists of a well connected node. They stay until its files are written for another reason.
    kept: PeerLists | None
    seeds_refused: str | None
    # The same before the hosts file had its overlay address. A node that runs with that need not restart.
    before_overlay: list[Advertised]
    # The same as earlier releases computed it, for each node that may have been the preferred leader then.
    before_failover: list[Advertised]
    # Raft is to be switched off.
    without_raft: bool
    # The node is still configured to lead, although the hosts file prefers another leader.
    steps_down: bool
