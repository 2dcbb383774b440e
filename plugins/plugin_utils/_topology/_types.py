# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of the plan: the seeds, relays and corrections that a cluster should have. Addresses are `host:port`."""

import typing as t

from .._base._node_plan import NodeClass, NodePlan
from .._hosts_file._hosts_edit import Edits

ExclusionCause = t.Literal["unreached", "not_member", "unfit", "overlay_only", "surplus"]


class ExcludedSeed(t.TypedDict):
    """An address that can't be a seed."""

    address: str
    cause: ExclusionCause
    reason: str
    tried_by: list[str]


class Seeds(t.TypedDict):
    """The seeds of one class of nodes."""

    addresses: list[str]
    # {address: its node}, None if the hosts file has no such node.
    owners: dict[str, str | None]
    left_out: list[ExcludedSeed]
    # Why there are too few seeds. Such a list is not written.
    refused: str | None


class RelayShortage(t.TypedDict):
    """The reason why there are too few relays."""

    missing: int
    # Nodes that could serve as relays, the best first.
    candidates: list[str]
    reason: str


class Relays(t.TypedDict):
    """The relays of all clients."""

    # {client: its relays}, the primary one first.
    assignments: dict[str, list[str]]
    # The same according to the hosts file.
    previous: dict[str, list[str]]
    shortage: RelayShortage | None
    # {relay: its number of clients}, now and after the worst-case failure of another relay.
    load: dict[str, int]
    worst_load: dict[str, int]
    # Clients that get other relays although theirs work.
    moved: list[str]


class NatStatus(t.TypedDict):
    """The evidence on whether other nodes can dial a node."""

    # Whether it is behind NAT according to the hosts file, and according to the probes. None means too little evidence.
    declared: bool
    observed: bool | None
    # How many nodes tried, and how many got through.
    asked: int
    reached: int
    # The public address in the hosts file is not the node's.
    moved: bool
    # Chains of the node's own firewall that may be blocking other nodes.
    closed_by: list[str]


class RetiredAddresses(t.TypedDict):
    """The addresses of machines that have left the cluster, in a node's files and in its running process."""

    listed: list[str]
    dialled: list[str]


class ClusterPlan(t.TypedDict):
    """The plan for the whole cluster."""

    seeds: dict[NodeClass, Seeds]
    relays: Relays
    nat: dict[str, NatStatus]
    # The addresses that every node probes.
    candidates: list[str]
    nodes: dict[str, NodePlan]
    edits: Edits
    # The only node that may start elections.
    coordinator: str | None
    # With RingRift's orchestrator: the node that should lead, if it runs or the run can start it. It may be unmanaged.
    leader: str | None
    # The best replacement for the preferred leader.
    standby: str | None
    # Only the nodes that have such addresses are included.
    retired_seeds: t.NotRequired[dict[str, RetiredAddresses]]
    # The unmanaged leader that the run makes step down.
    stepping_down: t.NotRequired[str]
