# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses two relays for every node that others can't dial. Pure.

Relays that work stay. New ones are those with the least load.
"""

from __future__ import annotations

import collections
import itertools
import typing as t

from .._base._host import Host
from .._base._node_plan import NodeClass
from .._hosts_file._hosts_edit import Edits
from .._hosts_file._yaml_lines import Scalar
from . import _reach, _seeds
from ._reach import Verdict
from ._shapes import Relays, Shortage

# How many clients a relay serves.
DEFAULT_CAPACITY = 16
# One run moves at most a quarter of the clients away from relays that work.
MOVED_SHARE = 4
CANDIDATES_NAMED = 20
# How many relays are compared for one client, so that large clusters take no longer.
WEIGHED = 16


def needs_relay(host: Host, blocked: t.Container[str]) -> bool:
    """Whether others can only reach this node through a relay."""
    return host["name"] in blocked or host["gateway_only"] or host["force_relay"] or not _reach.addresses(host)


class RelayPlan:
    """The relays of one cluster."""

    def __init__(
        self, reach: _reach.Reach, capacity: int, add_relays: bool, touched: t.Container[str], settled: t.Container[str]
    ) -> None:
        """`touched`: nodes that the run may change.

        `settled`: connected clients with good lists of addresses. They keep their relays even if one is gone.
        """
        self._hosts, self._capacity, self._add_relays = reach.hosts, capacity, add_relays
        self._provider = {name: host["provider"] for name, host in self._hosts.items()}
        self.clients = sorted(name for name, host in self._hosts.items() if needs_relay(host, reach.blocked))
        self._touched = [name for name in self.clients if name in touched]
        self.previous = {name: self._hosts[name]["relays"][:2] for name in self.clients if self._hosts[name]["relays"]}
        # {node that may be a relay: {class of clients: what is known about it}}
        self._verdicts = {
            name: _verdicts(reach, host)
            for name, host in self._hosts.items()
            if host["relay_capable"] is not False and host["public_address"] and not needs_relay(host, reach.blocked)
        }
        named = {relay for name in self.clients for relay in self._hosts[name]["relays"]}
        self.pool = [name for name in self._verdicts if self._hosts[name]["relay_capable"] or name in named]
        # Nodes that could be relays and are none, the best first.
        self.spare = self._spare_relays()
        self.added = self._added_relays() if self.clients else []
        self.spare = [name for name in self.spare if name not in self.added]
        # In an order that mixes the providers, so that a client's next relays belong to several of them.
        self.pool = sorted([*self.pool, *self.added], key=lambda name: _reach.weight("relay", name))
        self._able = {kind: [name for name in self.pool if self._serves(name, kind)] for kind in _reach.CLASSES}
        # How many clients have a relay as their first one, and how many it gets if another relay fails.
        self._load: collections.Counter[str] = collections.Counter()
        self._takeovers: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
        self.assignments: dict[str, list[str]] = {}
        self.moved: list[str] = []
        # Clients for which there is no second relay.
        self._alone: list[str] = []
        self._assign(settled)
        self.shortage = self._shortage() if self.clients else None

    # --- the relays ---

    def _serves(self, name: str, *kinds: NodeClass) -> bool:
        """Whether clients of one of these classes can use a relay now. If it is not known, they probably can."""
        return any(self._verdicts[name][kind] not in (Verdict.UNREACHED, Verdict.AWAY) for kind in kinds)

    def _serving(self) -> list[str]:
        return [name for name in self.pool if self._serves(name, *_reach.CLASSES)]

    def _needed(self) -> int:
        """How many relays carry all clients after the loss of one."""
        return max(2, -(-len(self.clients) // self._capacity) + 1)

    def _spare_relays(self) -> list[str]:
        """Nodes that could be relays and are none, in turns by provider, beginning with the fewest relays."""
        found = [
            name
            for name in self._verdicts.keys() - self.pool
            if self._provider[name] not in _seeds.NEVER_PROVIDERS
            and not self._hosts[name]["ephemeral"]
            and self._serves(name, *_reach.CLASSES)
        ]
        found.sort(key=lambda name: (self._hosts[name]["discrete_gpu"], _reach.weight("relay", name)))
        relays = collections.Counter(self._provider[name] for name in self._serving())
        turns = {}
        for name in found:
            turns[name] = relays[self._provider[name]]
            relays[self._provider[name]] += 1
        return sorted(found, key=turns.__getitem__)

    def _added_relays(self) -> list[str]:
        """As many more relays as are needed, if `p2p_add_relays` is set.

        Otherwise only one that helps out if all relays belong to the same provider, so that no node is cut off.
        """
        found: list[str] = []
        serving = self._serving()
        providers = {self._provider[name] for name in serving}
        for name in self.spare:
            short = self._add_relays and len(serving) + len(found) < self._needed()
            if short or (len(providers) < 2 and self._provider[name] not in providers):
                found.append(name)
                providers.add(self._provider[name])
        return found

    # --- the relays of each client ---

    def _working_relays(self, client: str) -> list[str]:
        """The relays of a client that work. One that is away stays, as long as another one works."""
        kind = _reach.node_class(self._hosts[client])
        relays = [name for name in self._hosts[client]["relays"] if name in self._verdicts]
        if not any(self._serves(name, kind) for name in relays):
            return []
        return [name for name in relays if self._verdicts[name][kind] != Verdict.UNREACHED]

    def _choose_pair(self, client: str, kept: t.Sequence[str]) -> list[str]:
        """Two relays, if possible of different providers: first those that are kept, then those with the least load."""
        first = kept[0] if kept else self._least_loaded(client)
        if not first:
            return []
        provider = self._provider[first]
        second = (
            next((name for name in kept if self._provider[name] != provider), None)
            or self._least_loaded(client, first, provider)
            or next(iter(kept[1:]), None)
            or self._least_loaded(client, first)
        )
        return [first, second] if second else [first]

    def _least_loaded(self, client: str, first: str = "", not_of: str = "") -> str | None:
        """The relay with the fewest clients after a failure of `first`, and then after any other failure."""
        names, start = self._able[_reach.node_class(self._hosts[client])], _reach.weight("relay", client)
        around = (names[(start + step) % len(names)] for step in range(len(names)))
        able = (name for name in around if name != first and self._provider[name] != not_of)
        return min(
            itertools.islice(able, WEIGHED),
            key=lambda name: (self._load[name] + self._takeovers[name][first], self._worst_load(name)),
            default=None,
        )

    def _assign_pair(self, client: str, relays: t.Sequence[str]) -> None:
        for pair, change in ((self.assignments.get(client, ()), -1), (relays, 1)):
            for first in pair[:1]:
                self._load[first] += change
            for second in pair[1:]:
                self._takeovers[second][pair[0]] += change
        self.assignments[client] = list(relays)

    def _worst_load(self, name: str) -> int:
        """The number of clients of a relay after the worst failure of another relay."""
        return self._load[name] + max(self._takeovers[name].values(), default=0)

    def _is_full(self, name: str) -> bool:
        return self._worst_load(name) > self._capacity

    def _assign(self, settled: t.Container[str]) -> None:
        """Replaces relays that don't work, then those with too many clients."""
        for client in self.clients:
            self._assign_pair(client, self.previous.get(client, ()))
        allowed = max(1, len(self.clients) // MOVED_SHARE)
        for client in self._touched:
            previous, kept = self.assignments[client], self._working_relays(client)
            if client in settled and not set(previous).isdisjoint(kept):
                continue
            pair = self._choose_pair(client, kept)
            if len(pair) < 2:
                self._alone.append(client)
            # A client with a working relay can wait for a later run.
            if kept and not set(previous) <= set(pair):
                if len(pair) < 2 or len(self.moved) == allowed:
                    continue
                self.moved.append(client)
            self._assign_pair(client, pair)
        for client in sorted(set(self._touched).intersection(self.previous).difference(self.moved)):
            pair = self.assignments[client]
            if len(self.moved) < allowed and any(map(self._is_full, pair)):
                kept = [name for name in self._working_relays(client) if not self._is_full(name)]
                self._assign_pair(client, self._choose_pair(client, kept))
                if any(map(self._is_full, self.assignments[client])):
                    self._assign_pair(client, pair)
                else:
                    self.moved.append(client)
        self.moved.sort()

    def addresses(self, client: str) -> list[str]:
        """The addresses of a client's relays, including one that is only away."""
        relays = [name for name in self.assignments.get(client, ()) if name in self._verdicts]
        return [str(_reach.public_address(self._hosts[name])) for name in relays]

    def _shortage(self) -> Shortage | None:
        helping = [] if self._add_relays else self.added
        declared = [name for name in self._serving() if name not in helping]
        providers = {self._provider[name] for name in declared}
        full = sorted(filter(self._is_full, self.pool))
        # {reason: how many relays are missing}
        reasons = {
            f"{len(self.clients)} clients at {self._capacity} a relay need {self._needed()} relays so that the loss of "
            f"one fits into the rest, {len(declared)} serve": self._needed() - len(declared),
            f"relays of two providers are needed, there are {len(providers)}": 2 - len(providers),
            f"{', '.join(full[:10])} would carry more than {self._capacity} clients after the loss of another relay": (
                min(1, len(full))
            ),
            f"without a second relay: {', '.join(self._alone[:10])}": min(1, len(self._alone)),
        }
        given = [reason for reason, missing in reasons.items() if missing > 0]
        if not given:
            return None
        if helping:
            given.append(f"{', '.join(helping)} serve meanwhile without relay_capable")
        candidates = [*helping, *self.spare][:CANDIDATES_NAMED]
        return {"missing": max(reasons.values()), "candidates": candidates, "reason": "; ".join(given)}

    def edits(self) -> Edits:
        """The values that clients should have in the hosts file."""
        edits: Edits = {}
        for client in self._touched:
            relays, entry = self.assignments[client], self._hosts[client]["entry"]
            if relays:
                repeated = [key for key in ("relay_tertiary", "relay_quaternary") if entry.get(key) in relays]
                chosen: dict[str, Scalar] = dict(zip(("relay_primary", "relay_secondary"), relays))
                edits[client] = {**chosen, "force_relay_mode": True, **dict.fromkeys(repeated)}
        return edits

    def result(self) -> Relays:
        return {
            "assignments": self.assignments,
            "previous": self.previous,
            "shortage": self.shortage,
            "load": {name: self._load[name] for name in self.pool},
            "worst_load": {name: self._worst_load(name) for name in self.pool},
            "moved": self.moved,
        }


def _verdicts(reach: _reach.Reach, host: Host) -> dict[NodeClass, Verdict]:
    """`{class: what is known about a relay}`. If no node of that class tried, the other class counts."""
    address = _reach.public_address(host) or ""
    found = {kind: reach.verdict(address, kind, host["name"]) for kind in _reach.CLASSES}
    if host["name"] not in reach.unresponsive and not any(reach.results(address, kind) for kind in _reach.CLASSES):
        # A run with a limit looks for no other relay, so none is away.
        found = {kind: Verdict.UNKNOWN if verdict == Verdict.AWAY else verdict for kind, verdict in found.items()}
    known = next((verdict for verdict in found.values() if verdict != Verdict.UNKNOWN), Verdict.UNKNOWN)
    return {kind: known if verdict == Verdict.UNKNOWN else verdict for kind, verdict in found.items()}
