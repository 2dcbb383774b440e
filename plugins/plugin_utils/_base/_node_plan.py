# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The type of one node's part of the plan. `_topology` computes it, and `_desired` turns it into files."""

import typing as t

# `overlay` is for nodes that can dial Tailscale addresses, and `outside` for all others.
NodeClass = t.Literal["overlay", "outside"]
# `class` is a keyword, so this needs the functional syntax.
_Classified = t.TypedDict("_Classified", {"class": NodeClass})


class PeerLists(t.TypedDict):
    """The lists of addresses on an orchestrator's command line."""

    peers: list[str]
    relay_peers: list[str]


class AdvertisedValues(t.TypedDict):
    """The values that depend on a node's own entry in the hosts file."""

    prefer_public: bool
    advertise_host: str | None
    # None means the orchestrator's own port.
    advertise_port: int | None
    # The public address of the entry, if the node would advertise it but other nodes don't reach the node there.
    wrong_address: str | None
    # The digest of the parts of the hosts file that matter to the node's process.
    hosts_digest: str


class NodePlan(_Classified, PeerLists, AdvertisedValues):
    """The plan for one node."""

    relays: list[str]
    force_relay: bool
    nat_blocked: bool
    coordinator: bool
    voters: list[str]
    # The current lists of a well-connected node. They are kept until its files are written for another reason.
    kept: PeerLists | None
    seeds_refused: str | None
    # The advertised values from before the node's public address was found to be wrong, or right again. A process that
    # was started with them needs no restart, and the same holds for the next two lists.
    before_probes: list[AdvertisedValues]
    # The advertised values from before the hosts file had the node's Tailscale address.
    before_overlay: list[AdvertisedValues]
    # The advertised values as earlier releases computed them, for each node that may have been the preferred leader
    # then.
    before_failover: list[AdvertisedValues]
    # Whether Raft must be disabled on the node.
    without_raft: bool
    # A set-up disables it to close its ports, unless the operator keeps it.
    closes_raft: bool
    # The node is still configured to lead, although the hosts file prefers another leader.
    steps_down: bool
