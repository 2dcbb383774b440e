# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Relays. A node behind NAT dials out to two of them; what others have for it waits in a mailbox there. Pure."""

from __future__ import annotations

from collections import Counter, deque

MAX_CLIENTS = 64
MAX_MESSAGES = 64
MAX_MESSAGE_BYTES = 16 << 10
MAX_MAILBOX_BYTES = 256 << 10
MAX_AGE = 60.0
CLIENT_AGE = 15.0
WANTED = 2
# Seconds after which a relay that failed is tried again.
REST = 10.0


class Mailboxes:
    """The relay's side: who is registered here, and a mailbox for each, bounded in number, size and age."""

    def __init__(self) -> None:
        self._seen: dict[str, float] = {}
        # {client: [(when it came, bytes, message)]}
        self._mail: dict[str, deque] = {}
        self.counters: Counter = Counter()

    def register(self, name: str, now: float) -> bool:
        """A relay heartbeat of `name` at `now`. Returns False if there is no room for one more client."""
        if name not in self.clients(now) and len(self._seen) >= MAX_CLIENTS:
            self.counters["relay_clients_refused"] += 1
            return False
        self._seen[name] = now
        self._mail.setdefault(name, deque())
        return True

    def clients(self, now: float) -> dict:
        """{name: seconds since its last relay heartbeat} of those that are registered. What is too old is dropped."""
        for name in [name for name, seen in self._seen.items() if now - seen > CLIENT_AGE]:
            self.counters["mail_expired"] += len(self._mail.pop(name))
            del self._seen[name]
        for box in self._mail.values():
            while box and now - box[0][0] > MAX_AGE:
                box.popleft()
                self.counters["mail_expired"] += 1
        return {name: now - seen for name, seen in self._seen.items()}

    def put(self, name: str, size: int, message: dict, now: float) -> bool:
        """Leave `message` (`size` encoded bytes) for `name`. Returns False if it is no client or its box is full."""
        if name not in self.clients(now) or size > MAX_MESSAGE_BYTES:
            return False
        box = self._mail[name]
        if len(box) >= MAX_MESSAGES or size + sum(item[1] for item in box) > MAX_MAILBOX_BYTES:
            return False
        box.append((now, size, message))
        return True

    def take(self, name: str, now: float) -> list:
        """Empty the mailbox of `name`, a client."""
        self.clients(now)
        mail = [item[2] for item in self._mail[name]]
        self._mail[name].clear()
        self.counters["mail_delivered"] += len(mail)
        return mail

    def waiting(self) -> int:
        """Messages in all mailboxes."""
        return sum(map(len, self._mail.values()))


class RelayChoice:
    """The node's side: which two relays it uses. One that works is kept, one that fails twice in a row is replaced.

    What the operator named is taken back as soon as it works again. Relays are dialled by address, and two addresses of
    one node are one relay.
    """

    FAILURES = 2

    def __init__(self) -> None:
        self.chosen: list[str] = []
        self._working: set[str] = set()
        # {address: the node that relayed there last}
        self._nodes: dict[str, str] = {}
        self._failures: Counter = Counter()
        self._resting: dict[str, float] = {}

    def update(self, named: list, others: list, now: float) -> list:
        """Addresses to heartbeat through: two relays that work, and what comes before them and may work again.

        `named` (by the operator) and `others` are addresses, best first.
        """
        able = list(dict.fromkeys([*named, *self.chosen, *others]))
        rested = [address for address in able if self._resting.get(address, 0.0) <= now]
        self.chosen = []
        for address in rested:
            if len(self.names) == WANTED:
                break
            another_way = self._nodes.get(address) in self.names
            if not another_way and (address in self._working or len(self.chosen) < WANTED):
                self.chosen.append(address)
        if not self.chosen and able:
            # All of them rest: trying one again beats being cut off.
            self.chosen = [min(able, key=lambda address: self._resting[address])]
        self._working.intersection_update(self.chosen)
        return list(self.chosen)

    def good(self, address: str, name: str) -> None:
        """A relay heartbeat through `address` was taken by the node `name`."""
        self._working.add(address)
        self._nodes[address] = name
        self._resting.pop(address, None)
        del self._failures[address]

    def bad(self, address: str, now: float) -> bool:
        """A relay heartbeat through `address` failed. Returns whether it worked before and is given up."""
        self._failures[address] += 1
        worked = address in self._working
        if worked and self._failures[address] < self.FAILURES:
            return False
        self._working.discard(address)
        self._resting[address] = now + REST
        return worked

    @property
    def names(self) -> list[str]:
        """The relays that took the last heartbeat, in the order of choice, at most two."""
        nodes = (self._nodes[address] for address in self.chosen if address in self._working)
        return list(dict.fromkeys(nodes))[:WANTED]


def candidates(members: list, leader: str | None, voters: list) -> list:
    """Names of the members that could relay though nobody named them, best first: the leader, the voters, the least
    loaded.
    """

    def order(member) -> tuple:
        name = member.name
        return name != leader, name not in voters, member.card.get("relay_clients") or 0, name

    able = [member for member in members if member.dialable and member.card.get("relay_capable") is not False]
    return [member.name for member in sorted(able, key=order)]
