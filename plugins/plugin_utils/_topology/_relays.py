# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose two relays for every node that other nodes can't dial.

Relays that work are kept. New ones are those with the lowest load. All functions are pure.
"""

import collections
import itertools
import typing as t

from .._base._host import Host
from .._base._node_plan import NodeClass
from .._hosts_file._hosts_edit import EditedKey, Edits
from .._hosts_file._values import RELAY_KEYS
from .._hosts_file._yaml_tree import Scalar
from . import _reachability, _seeds
from ._reachability import AddressStatus
from ._types import Relays, RelayShortage

# How many clients a relay serves.
DEFAULT_CAPACITY = 16
# One run moves at most a quarter of the clients away from relays that work.
MAX_MOVED_DIVISOR = 4
MAX_CANDIDATES_SHOWN = 20
# How many relays are compared for each client. The limit keeps large clusters fast.
MAX_RELAYS_COMPARED = 16


def needs_relay(host: Host, blocked: t.Container[str]) -> bool:
    """Return whether other nodes can only reach this node through a relay."""
    if host["tailscale_only"]:
        return False
    return host["name"] in blocked or host["gateway_only"] or host["force_relay"] or not _reachability.addresses(host)


class RelayPlan:
    """The relays of one cluster."""

    def __init__(
        self,
        reach: _reachability.Reachability,
        capacity: int,
        add_relays: bool,
        changeable: t.Container[str],
        settled: t.Container[str],
    ) -> None:
        """Assign relays to the clients.

        `changeable` are the nodes that the run may change. `settled` are connected clients with good lists of
        addresses, which keep their relays even if one is gone.
        """
        self._hosts, self._capacity, self._add_relays = reach.hosts, capacity, add_relays
        self._provider = {name: host["provider"] for name, host in self._hosts.items()}
        self.clients = sorted(name for name, host in self._hosts.items() if needs_relay(host, reach.blocked))
        self._changeable = [name for name in self.clients if name in changeable]
        self.previous = {name: self._hosts[name]["relays"][:2] for name in self.clients if self._hosts[name]["relays"]}
        # {possible relay: {class of clients: its reachability}}
        self._verdicts = {
            name: _relay_verdicts(reach, host)
            for name, host in self._hosts.items()
            if host["relay_capable"] is not False and host["public_address"] and not needs_relay(host, reach.blocked)
        }
        in_use = {relay for name in self.clients for relay in self._hosts[name]["relays"]}
        self.pool = [name for name in self._verdicts if self._hosts[name]["relay_capable"] or name in in_use]
        # Nodes that could become relays, the best first.
        self.spare = self._spare_relays()
        self.added = self._added_relays() if self.clients else []
        self.spare = [name for name in self.spare if name not in self.added]
        # This order mixes the providers, so that the relays compared for a client belong to several of them.
        self.pool = sorted([*self.pool, *self.added], key=lambda name: _reachability.stable_hash("relay", name))
        self._usable = {
            node_class: [name for name in self.pool if self._serves(name, node_class)]
            for node_class in _reachability.NODE_CLASSES
        }
        # For each relay, how many clients have it as their primary, and how many it takes over if another relay fails.
        self._load: collections.Counter[str] = collections.Counter()
        self._takeovers: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
        self.assignments: dict[str, list[str]] = {}
        self.moved: list[str] = []
        # Clients for which there is no second relay.
        self._without_secondary: list[str] = []
        self._assign(settled)
        self.shortage = self._shortage() if self.clients else None

    # --- the relays ---

    def _serves(self, name: str, *node_classes: NodeClass) -> bool:
        """Return whether clients of any of these classes can use a relay now. If that is unknown, assume they can."""
        return any(
            self._verdicts[name][node_class] not in (AddressStatus.UNREACHED, AddressStatus.AWAY)
            for node_class in node_classes
        )

    def _serving(self) -> list[str]:
        return [name for name in self.pool if self._serves(name, *_reachability.NODE_CLASSES)]

    def _relays_needed(self) -> int:
        """Return how many relays are needed to carry all clients after one relay fails."""
        return max(2, -(-len(self.clients) // self._capacity) + 1)

    def _spare_relays(self) -> list[str]:
        """Return the nodes that could become relays. Providers take turns, those with the fewest relays first."""
        candidates = [
            name
            for name in self._verdicts.keys() - self.pool
            if self._provider[name] not in _seeds.EPHEMERAL_PROVIDERS
            and not self._hosts[name]["ephemeral"]
            and self._serves(name, *_reachability.NODE_CLASSES)
        ]
        candidates.sort(key=lambda name: (self._hosts[name]["discrete_gpu"], _reachability.stable_hash("relay", name)))
        relay_counts = collections.Counter(self._provider[name] for name in self._serving())
        turns = {}
        for name in candidates:
            turns[name] = relay_counts[self._provider[name]]
            relay_counts[self._provider[name]] += 1
        return sorted(candidates, key=turns.__getitem__)

    def _added_relays(self) -> list[str]:
        """Return as many additional relays as are needed, if `p2p_add_relays` is set.

        Otherwise, only add a stand-in while the relays don't span two providers, so that no node is cut off.
        """
        added: list[str] = []
        serving = self._serving()
        providers = {self._provider[name] for name in serving}
        for name in self.spare:
            needs_more = self._add_relays and len(serving) + len(added) < self._relays_needed()
            if needs_more or (len(providers) < 2 and self._provider[name] not in providers):
                added.append(name)
                providers.add(self._provider[name])
        return added

    # --- the relays of each client ---

    def _working_relays(self, client: str) -> list[str]:
        """Return a client's relays that work. One that is briefly away is kept as long as another one works."""
        node_class = _reachability.node_class(self._hosts[client])
        relays = [name for name in self._hosts[client]["relays"] if name in self._verdicts]
        if not any(self._serves(name, node_class) for name in relays):
            return []
        return [name for name in relays if self._verdicts[name][node_class] != AddressStatus.UNREACHED]

    def _choose_pair(self, client: str, kept: t.Sequence[str]) -> list[str]:
        """Choose two relays, of different providers if possible. Prefer the `kept` ones, then the least loaded."""
        primary = kept[0] if kept else self._least_loaded(client)
        if not primary:
            return []
        provider = self._provider[primary]
        secondary = (
            next((name for name in kept if self._provider[name] != provider), None)
            or self._least_loaded(client, primary, provider)
            or next(iter(kept[1:]), None)
            or self._least_loaded(client, primary)
        )
        return [primary, secondary] if secondary else [primary]

    def _least_loaded(self, client: str, primary: str = "", excluded_provider: str = "") -> str | None:
        """Return the relay with the fewest clients after a failure of `primary`, and then after any other failure."""
        names, start = (
            self._usable[_reachability.node_class(self._hosts[client])],
            _reachability.stable_hash("relay", client),
        )
        rotated = (names[(start + step) % len(names)] for step in range(len(names)))
        eligible = (name for name in rotated if name != primary and self._provider[name] != excluded_provider)
        return min(
            itertools.islice(eligible, MAX_RELAYS_COMPARED),
            key=lambda name: (self._load[name] + self._takeovers[name][primary], self._worst_load(name)),
            default=None,
        )

    def _assign_pair(self, client: str, relays: t.Sequence[str]) -> None:
        for pair, change in ((self.assignments.get(client, ()), -1), (relays, 1)):
            for primary in pair[:1]:
                self._load[primary] += change
            for secondary in pair[1:]:
                self._takeovers[secondary][pair[0]] += change
        self.assignments[client] = list(relays)

    def _worst_load(self, name: str) -> int:
        """Return the number of clients that a relay has after the worst-case failure of another relay."""
        return self._load[name] + max(self._takeovers[name].values(), default=0)

    def _is_full(self, name: str) -> bool:
        return self._worst_load(name) > self._capacity

    def _assign(self, settled: t.Container[str]) -> None:
        """Replace relays that don't work, and then those with too many clients."""
        for client in self.clients:
            self._assign_pair(client, self.previous.get(client, ()))
        max_moves = max(1, len(self.clients) // MAX_MOVED_DIVISOR)
        for client in self._changeable:
            previous, kept = self.assignments[client], self._working_relays(client)
            if client in settled and not set(previous).isdisjoint(kept):
                continue
            pair = self._choose_pair(client, kept)
            if len(pair) < 2:
                self._without_secondary.append(client)
            # A client with a working relay can wait for a later run.
            if kept and not set(previous) <= set(pair):
                if len(pair) < 2 or len(self.moved) == max_moves:
                    continue
                self.moved.append(client)
            self._assign_pair(client, pair)
        for client in sorted(set(self._changeable).intersection(self.previous).difference(self.moved)):
            pair = self.assignments[client]
            if len(self.moved) < max_moves and any(map(self._is_full, pair)):
                kept = [name for name in self._working_relays(client) if not self._is_full(name)]
                self._assign_pair(client, self._choose_pair(client, kept))
                if any(map(self._is_full, self.assignments[client])):
                    self._assign_pair(client, pair)
                else:
                    self.moved.append(client)
        self.moved.sort()

    def addresses(self, client: str) -> list[str]:
        """Return the addresses of a client's relays, including one that is briefly away."""
        relays = [name for name in self.assignments.get(client, ()) if name in self._verdicts]
        return [str(_reachability.public_address(self._hosts[name])) for name in relays]

    def _shortage(self) -> RelayShortage | None:
        stand_ins = [] if self._add_relays else self.added
        declared = [name for name in self._serving() if name not in stand_ins]
        providers = {self._provider[name] for name in declared}
        full = sorted(filter(self._is_full, self.pool))
        needed, without_secondary = self._relays_needed(), self._without_secondary
        too_few = (
            f"{len(self.clients)} clients need {needed} relays ({self._capacity} clients each, plus one spare), "
            f"but the cluster has {len(declared)}"
        )
        overloaded = f"{', '.join(full[:10])} would have more than {self._capacity} clients if another relay failed"
        # {reason: how many relays are missing}
        reasons = {
            too_few: needed - len(declared),
            f"the relays must span two providers, but span {len(providers)}": 2 - len(providers),
            overloaded: min(1, len(full)),
            f"no second relay is available for {', '.join(without_secondary[:10])}": min(1, len(without_secondary)),
        }
        applicable = [reason for reason, missing in reasons.items() if missing > 0]
        if not applicable:
            return None
        if stand_ins:
            applicable.append(f"used as relays for now, although not marked relay_capable: {', '.join(stand_ins)}")
        candidates = [*stand_ins, *self.spare][:MAX_CANDIDATES_SHOWN]
        return {"missing": max(reasons.values()), "candidates": candidates, "reason": "; ".join(applicable)}

    def edits(self) -> Edits:
        """Return the values that the clients should have in the hosts file."""
        edits: Edits = {}
        for client in self._changeable:
            relays, entry = self.assignments[client], self._hosts[client]["entry"]
            if relays:
                repeated: list[EditedKey] = [key for key in RELAY_KEYS[2:] if entry.get(key) in relays]
                chosen: dict[EditedKey, Scalar] = dict(zip(RELAY_KEYS[:2], relays))
                edits[client] = {**chosen, "force_relay_mode": True, **dict.fromkeys(repeated)}
        return edits

    def result(self) -> Relays:
        """Return the relay plan as plain data."""
        return {
            "assignments": self.assignments,
            "previous": self.previous,
            "shortage": self.shortage,
            "load": {name: self._load[name] for name in self.pool},
            "worst_load": {name: self._worst_load(name) for name in self.pool},
            "moved": self.moved,
        }


def _relay_verdicts(reach: _reachability.Reachability, host: Host) -> dict[NodeClass, AddressStatus]:
    """Return a relay's reachability from each class. If no node of a class probed it, use the other class's result."""
    address = _reachability.public_address(host) or ""
    verdicts = {
        node_class: reach.verdict(address, node_class, host["name"]) for node_class in _reachability.NODE_CLASSES
    }
    if host["name"] not in reach.unresponsive and not any(
        reach.results(address, node_class) for node_class in _reachability.NODE_CLASSES
    ):
        # A limited run probes no other relay, so it can't treat this one as away.
        verdicts = {
            node_class: AddressStatus.UNKNOWN if verdict == AddressStatus.AWAY else verdict
            for node_class, verdict in verdicts.items()
        }
    fallback = next(
        (verdict for verdict in verdicts.values() if verdict != AddressStatus.UNKNOWN), AddressStatus.UNKNOWN
    )
    return {
        node_class: fallback if verdict == AddressStatus.UNKNOWN else verdict
        for node_class, verdict in verdicts.items()
    }
