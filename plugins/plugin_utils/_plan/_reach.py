# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes can dial which addresses, by what all nodes observed. Pure."""

from __future__ import annotations

import collections
import enum
import hashlib
import typing as t

from ...module_utils._node.address import is_number, is_public, join_host_port
from ...module_utils._observation.shapes import Candidate, Observation
from .._base._host import Host, HostSummary
from .._base._node_plan import NodeClass
from .._observation import _facts, _proof
from ._shapes import Nat

# The classes of nodes: those that can dial overlay addresses, and all others.
OVERLAY: NodeClass = "overlay"
OUTSIDE: NodeClass = "outside"
CLASSES = (OVERLAY, OUTSIDE)


class Verdict(enum.Enum):
    """What is known about an address, as seen from a class of nodes."""

    # A node got a healthy answer.
    REACHED = enum.auto()
    # Enough nodes tried, and none got an answer.
    UNREACHED = enum.auto()
    # The node behind it reports that nothing runs there, so nothing is known about the address.
    DOWN = enum.auto()
    # There was no answer, but the node behind it was seen not long ago.
    AWAY = enum.auto()
    # Not enough nodes tried.
    UNKNOWN = enum.auto()


LIVE = (Verdict.REACHED, Verdict.UNKNOWN)


def has_outdated_address(host: Host, observation: Observation | None) -> bool:
    """Whether the node has public addresses, and the one in the hosts file is not among them.

    If all of its addresses are private, nothing is known, because its provider may translate them.
    """
    own = [str(item).partition("/")[0] for item in (observation["addresses"] if observation else None) or []]
    own = [item for item in own if is_public(item)]
    listed = host["public_address"]
    return bool(own and listed and is_number(listed) and listed not in own)


def node_class(host: Host) -> NodeClass:
    """The class of a node. With userspace Tailscale, it can be dialled over the overlay, but can't dial there."""
    return OVERLAY if host["overlay"] and not host["userspace_tailscale"] else OUTSIDE


def public_address(host: HostSummary) -> str | None:
    """The address at which every node can dial the host."""
    if not host["public_address"]:
        return None
    return join_host_port(host["public_address"], host["public_port"])


def overlay_address(host: HostSummary) -> str | None:
    """The address at which nodes in the overlay can dial the host."""
    if not host["overlay"] or not host["tailscale_address"]:
        return None
    return join_host_port(host["tailscale_address"], host["port"])


def addresses(host: HostSummary) -> list[str]:
    """All addresses of the host, the public one first."""
    return [address for address in (public_address(host), overlay_address(host)) if address]


def weight(*parts: str) -> int:
    """A number that only depends on the parts, for an order without preference (rendezvous hashing)."""
    return int.from_bytes(
        hashlib.blake2b("\0".join(parts).encode("utf-8", "surrogateescape"), digest_size=8).digest(), "big"
    )


def is_up(observation: Observation | None) -> bool:
    """Whether the node's own orchestrator answered on the node."""
    return bool(observation and (observation["health"] or _facts.answers(observation)))


class Reach:
    """What all observations together prove about addresses."""

    def __init__(
        self,
        hosts: t.Mapping[str, Host],
        observations: t.Mapping[str, Observation],
        away: t.Collection[str] = (),
        working: t.Collection[str] = (),
        unresponsive: t.Collection[str] = (),
    ) -> None:
        """`hosts`: the members. `away`: nodes that can't be reached now, but were seen not long ago. `working`: nodes
        that are in the cluster, as far as anybody can tell. `unresponsive`: voters that the run will not repair.
        """
        self.unresponsive = frozenset(unresponsive)
        self.hosts, self._away, self._working = hosts, frozenset(away), frozenset(working)
        self._sizes = collections.Counter(map(node_class, hosts.values()))
        self._observations = {name: item for name, item in observations.items() if name in hosts and item}
        # {address: the node behind it}: the one that answers there, or else the one in the hosts file.
        self._owners: dict[str, str] = {}
        for name in sorted(hosts, reverse=True):
            self._owners.update(dict.fromkeys(addresses(hosts[name]), name))
        # {class: {address: {node that tried it: the result}}}
        self._results: dict[NodeClass, dict[str, dict[str, Candidate]]] = {kind: {} for kind in CLASSES}
        # Nodes that reached any other.
        self._able_to_dial: set[str] = set()
        answering: dict[str, set[str]] = {}
        for name, observation in self._observations.items():
            results, own = self._results[node_class(hosts[name])], addresses(hosts[name])
            for address, result in observation["candidates"].items():
                # What a node reaches at its own address proves nothing for others.
                if address in own or result["node_id"] == name:
                    continue
                results.setdefault(address, {})[name] = result
                if _connects(result):
                    self._able_to_dial.add(name)
                if result["health"] and result["node_id"] in hosts:
                    answering.setdefault(address, set()).add(str(result["node_id"]))
        self._owners.update({address: min(names) for address, names in answering.items() if len(names) == 1})
        self.nat = {name: self._nat(name) for name in hosts}
        # Nodes that others can't dial.
        self.blocked = {name for name, item in self.nat.items() if item["declared"] or item["observed"]}

    def owner(self, address: str) -> str | None:
        """The node behind an address."""
        return self._owners.get(address)

    def results(self, address: str, kind: NodeClass) -> dict[str, Candidate]:
        """`{node: its result}` of the nodes of a class that tried an address."""
        return self._results[kind].get(address, {})

    def verdict(self, address: str, kind: NodeClass, owner: str | None = None) -> Verdict:
        """What is known about an address, as seen from a class."""
        results = list(self.results(address, kind).values())
        if any(result["health"] for result in results):
            return Verdict.REACHED
        owner = owner or self.owner(address)
        if owner in self._observations and not is_up(self._observations[owner]):
            return Verdict.DOWN
        if owner in self._away:
            return Verdict.AWAY
        others = self._sizes[kind] - bool(owner and owner in self.hosts and node_class(self.hosts[owner]) == kind)
        if _proof.is_dead_address(results, others, self._works_at(owner, address)):
            return Verdict.UNREACHED
        return Verdict.AWAY if owner in self.unresponsive else Verdict.UNKNOWN

    def _works_at(self, name: str | None, address: str) -> bool:
        """Whether a node works, and the address is still its own."""
        if name not in self._working or name not in self.hosts:
            return False
        host = self.hosts[name]
        return not (address == public_address(host) and has_outdated_address(host, self._observations.get(name)))

    def _nat(self, name: str) -> Nat:
        """Whether other nodes can dial a node.

        It is observed to be blocked if its orchestrator answers on the node and reaches others, but no other node got
        through to it, and none hears it. If the hosts file has an outdated address, or the node's own firewall closes
        all ports, that is the fault instead.
        """
        host, observation = self.hosts[name], self._observations.get(name)
        # For each of its addresses, whether the nodes that tried it got a connection.
        tried = [
            [_connects(result) for kind in CLASSES for result in self.results(address, kind).values()]
            for address in addresses(host)
        ]
        asked, moved = max(map(len, tried), default=0), has_outdated_address(host, observation)
        cut_off = is_up(observation) and name in self._able_to_dial and name not in self._working
        closed_by = list(observation["closed_by"]) if observation else []
        blocked = asked >= _proof.WITNESSES and not (moved or closed_by) and cut_off
        return {
            "declared": host["nat_blocked"],
            "observed": False if any(map(any, tried)) else True if blocked else None,
            "asked": asked,
            "reached": max(map(sum, tried), default=0),
            "moved": moved,
            "closed_by": closed_by,
        }


def _connects(result: Candidate) -> bool:
    return bool(result["tcp"] or result["health"])
