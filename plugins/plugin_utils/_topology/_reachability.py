# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determine which nodes can dial which addresses, from the probes of all nodes.

All functions are pure.
"""

import collections
import enum
import hashlib
import typing as t

from ...module_utils._node.address import is_ip_address, is_public, join_host_port
from ...module_utils._observation.schema import CandidateResult, Observation
from .._base._host import Host, HostSummary
from .._base._node_plan import NodeClass
from .._facts import _facts, _failure_detector
from ._types import NatStatus

# The classes of nodes: those that can dial Tailscale addresses, and all others.
ON_TAILSCALE: NodeClass = "overlay"
OFF_TAILSCALE: NodeClass = "outside"
NODE_CLASSES = (ON_TAILSCALE, OFF_TAILSCALE)


class AddressStatus(enum.Enum):
    """The reachability of an address from one class of nodes."""

    # A node got a healthy response.
    REACHED = enum.auto()
    # Enough nodes tried, and none got a response.
    UNREACHED = enum.auto()
    # The orchestrator behind it is not up, so the probes show nothing about the address itself.
    DOWN = enum.auto()
    # There was no response, but the node behind it was seen recently.
    AWAY = enum.auto()
    # Not enough nodes tried.
    UNKNOWN = enum.auto()


LIVE = (AddressStatus.REACHED, AddressStatus.UNKNOWN)


def has_outdated_address(host: Host, observation: Observation | None) -> bool:
    """Return whether the node has public addresses, and the one in the hosts file is not among them.

    If all of its addresses are private, this proves nothing, because its provider may translate them.
    """
    node_addresses = [
        str(address).partition("/")[0] for address in (observation["addresses"] if observation else None) or []
    ]
    node_addresses = [address for address in node_addresses if is_public(address)]
    listed = host["public_address"]
    return bool(node_addresses and listed and is_ip_address(listed) and listed not in node_addresses)


def node_class(host: Host) -> NodeClass:
    """Return the class of a node. With userspace Tailscale, a node accepts Tailscale connections but can't open any.

    Today's RingRift opens them through Tailscale's proxy, and can dial nothing else.
    """
    if host["tailscale_only"]:
        return ON_TAILSCALE
    return ON_TAILSCALE if host["overlay"] and not host["userspace_tailscale"] else OFF_TAILSCALE


def public_address(host: HostSummary) -> str | None:
    """Return the address at which every node can dial the host."""
    if not host["public_address"]:
        return None
    return join_host_port(host["public_address"], host["public_port"])


def tailscale_address(host: HostSummary) -> str | None:
    """Return the address at which nodes on Tailscale can dial the host."""
    if not host["overlay"] or not host["tailscale_address"]:
        return None
    return join_host_port(host["tailscale_address"], host["port"])


def addresses(host: HostSummary) -> list[str]:
    """Return all addresses of the host, the public one first."""
    return [address for address in (public_address(host), tailscale_address(host)) if address]


def stable_hash(*parts: str) -> int:
    """Return a stable hash of the parts, to order nodes without preferring any (rendezvous hashing)."""
    return int.from_bytes(
        hashlib.blake2b("\0".join(parts).encode("utf-8", "surrogateescape"), digest_size=8).digest(), "big"
    )


def responds_locally(observation: Observation | None) -> bool:
    """Return whether the node's orchestrator responded to any local probe, including `/health`."""
    return bool(observation and (observation["health"] or _facts.responds(observation)))


class Reachability:
    """The reachability of addresses and nodes, from all observations together."""

    def __init__(
        self,
        hosts: t.Mapping[str, Host],
        observations: t.Mapping[str, Observation],
        away: t.Collection[str] = (),
        working: t.Collection[str] = (),
        unresponsive: t.Collection[str] = (),
    ) -> None:
        """Evaluate the probes of the cluster's members, which are in `hosts`.

        - `away` are nodes that are unreachable, but were seen recently.
        - `working` are nodes that are connected, or not proven to be disconnected.
        - `unresponsive` are voters that the run will not repair.
        """
        self.unresponsive = frozenset(unresponsive)
        self.hosts, self._away, self._working = hosts, frozenset(away), frozenset(working)
        self._sizes = collections.Counter(map(node_class, hosts.values()))
        self._observations = {name: observations[name] for name in observations if name in hosts and observations[name]}
        # {address: the node behind it}. That is the node that responds there, or else the one in the hosts file.
        self._owners: dict[str, str] = {}
        for name in sorted(hosts, reverse=True):
            self._owners.update(dict.fromkeys(addresses(hosts[name]), name))
        # {class: {address: {node that tried it: the result}}}
        self._results: dict[NodeClass, dict[str, dict[str, CandidateResult]]] = {
            class_name: {} for class_name in NODE_CLASSES
        }
        # Nodes that reached any other.
        self._able_to_dial: set[str] = set()
        responders: dict[str, set[str]] = {}
        for name, observation in self._observations.items():
            results, own_addresses = self._results[node_class(hosts[name])], addresses(hosts[name])
            if hosts[name]["tailscale_only"] and not hosts[name]["overlay"]:
                continue
            for address, result in observation["candidates"].items():
                # A node that reaches its own address proves nothing for other nodes.
                if address in own_addresses or result["node_id"] == name:
                    continue
                results.setdefault(address, {})[name] = result
                if _connects(result):
                    self._able_to_dial.add(name)
                if result["health"] and result["node_id"] in hosts:
                    responders.setdefault(address, set()).add(str(result["node_id"]))
        self._owners.update({address: min(names) for address, names in responders.items() if len(names) == 1})
        self.nat = {name: self._nat(name) for name in hosts}
        # Nodes that others can't dial.
        self.blocked = {name for name, nat in self.nat.items() if nat["declared"] or nat["observed"]}

    def owner(self, address: str) -> str | None:
        """Return the node behind an address."""
        return self._owners.get(address)

    def results(self, address: str, class_name: NodeClass) -> dict[str, CandidateResult]:
        """Return `{node: its result}` for the nodes of a class that probed an address."""
        return self._results[class_name].get(address, {})

    def verdict(self, address: str, class_name: NodeClass, owner: str | None = None) -> AddressStatus:
        """Return the reachability of an address from a class of nodes."""
        results = list(self.results(address, class_name).values())
        if any(result["health"] for result in results):
            return AddressStatus.REACHED
        owner = owner or self.owner(address)
        if owner in self._observations and not responds_locally(self._observations[owner]):
            return AddressStatus.DOWN
        if owner in self._away:
            return AddressStatus.AWAY
        witnesses = self._sizes[class_name] - bool(
            owner and owner in self.hosts and node_class(self.hosts[owner]) == class_name
        )
        if _failure_detector.is_dead_address(results, witnesses, self._works_at(owner, address)):
            return AddressStatus.UNREACHED
        return AddressStatus.AWAY if owner in self.unresponsive else AddressStatus.UNKNOWN

    def is_public_address_wrong(self, name: str) -> bool | None:
        """Return whether a node's public address leads somewhere else than to it. None if that is unknown."""
        host, observation = self.hosts[name], self._observations.get(name)
        address = public_address(host)
        if not (address and observation):
            return None
        results = [result for class_name in NODE_CLASSES for result in self.results(address, class_name).values()]
        if responders := {result["node_id"] for result in results if result["health"]} - {None}:
            # Its orchestrator may run under another name.
            return responders.isdisjoint((name, observation["health"]["node_id"] if observation["health"] else name))
        is_dead = any(self.verdict(address, class_name, name) == AddressStatus.UNREACHED for class_name in NODE_CLASSES)
        # All attempts also fail if the node is cut off or behind NAT.
        is_unexplained = name in self._working or has_outdated_address(host, observation)
        return True if is_dead and is_unexplained and name not in self.blocked else None

    def _works_at(self, name: str | None, address: str) -> bool:
        """Return whether a node works and the address still belongs to it."""
        if name not in self._working or name not in self.hosts:
            return False
        host = self.hosts[name]
        return not (address == public_address(host) and has_outdated_address(host, self._observations.get(name)))

    def _nat(self, name: str) -> NatStatus:
        """Determine whether other nodes can dial a node.

        A node counts as blocked if its orchestrator responds locally and reaches other nodes, but none of them can
        connect to it or receives its heartbeats. If the hosts file has an outdated address, or the node's own firewall
        closes all ports, that is reported as the cause instead.
        """
        host, observation = self.hosts[name], self._observations.get(name)
        # For each of its addresses, whether the nodes that tried it got a connection.
        attempts = [
            [_connects(result) for class_name in NODE_CLASSES for result in self.results(address, class_name).values()]
            for address in addresses(host)
        ]
        probed_by, is_outdated = max(map(len, attempts), default=0), has_outdated_address(host, observation)
        is_isolated = responds_locally(observation) and name in self._able_to_dial and name not in self._working
        closed_by = list(observation["closed_by"]) if observation else []
        blocked = probed_by >= _failure_detector.MIN_WITNESSES and not (is_outdated or closed_by) and is_isolated
        return {
            "declared": host["nat_blocked"],
            "observed": False if any(map(any, attempts)) else True if blocked and not host["tailscale_only"] else None,
            "asked": probed_by,
            "reached": max(map(sum, attempts), default=0),
            "moved": is_outdated,
            "closed_by": closed_by,
        }


def _connects(result: CandidateResult) -> bool:
    return bool(result["tcp"] or result["health"])
