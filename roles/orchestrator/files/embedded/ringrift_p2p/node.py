# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The node's life: it starts, beats, judges and stops. All of it runs on one event loop."""

from __future__ import annotations

import asyncio
import logging
import os
import random
import time
from collections import Counter

import orjson
from ringrift_node._node import files, formats

from . import (
    addresses,
    admission,
    configuration,
    exchange,
    hosts,
    joining,
    locks,
    membership,
    relays,
    standing,
    voting,
    wire,
)

log = logging.getLogger("ringrift_p2p")
# Of the folder with the state of this node, its votes included.
STATE_FORMAT = 1


class Node:
    """One orchestrator: its parts, and what they share. `start` sets it going, `stop` ends it.

    `exchange` sends, `admission` answers, `joining` finds the others, `standing` says what this node is,
    `addresses` where nodes are; `voting` sees to it that it votes, with `election` from then on.
    """

    def __init__(self, settings, directory: hosts.Directory, held: locks.Locks, lag) -> None:
        self.settings, self.directory, self.locks, self.lag = settings, directory, held, lag
        self.timing, self.name = settings.timing, settings.node_id
        self.started = time.time()
        self.random = random.Random()
        self.counters: Counter = Counter()
        self.mailboxes, self.relay_choice = relays.Mailboxes(), relays.RelayChoice()
        self.election = None
        self.election_fault: str | None = None
        self.leaving = False
        self._tasks: set[asyncio.Task] = set()
        self.membership = membership.Membership(
            self.name, self._new_incarnation(), self.timing.suspect_after, self.timing.forget_after, self.random
        )
        self.addresses = addresses.Addresses(settings, directory, self.membership.members)
        self.standing = standing.Standing(self)
        self.voting = voting.Voting(self)
        self.exchange = exchange.Exchange(self)
        self.admission = admission.Admission(self)
        self.joining = joining.Joining(self)

    def count(self, reason: str, amount: int = 1) -> None:
        """Add to a counter of /metrics."""
        self.counters[reason] += amount

    def _new_incarnation(self) -> int:
        """A number above that of every earlier life of this node, although the clock may have gone back."""
        path = os.path.join(self.settings.state_dir, "state.json")
        try:
            state = orjson.loads(files.read(path))
            last = int(state["incarnation"])
        except (OSError, ValueError, TypeError, KeyError):
            log.info("%s: no state of an earlier life", path)
            state, last = {}, 0
        try:
            formats.check_version(state, STATE_FORMAT)
        except ValueError as problem:
            raise configuration.ElectionError(f"{path}: {problem}") from None
        incarnation = min(max(int(time.time() * 1000), last + 1), wire.MAX_INTEGER - 1)
        files.write(path, orjson.dumps({formats.KEY: STATE_FORMAT, "incarnation": incarnation}))
        return incarnation

    async def start(self) -> None:
        """Join the election if this node votes, and set the loops going. Raises configuration.ElectionError."""
        self.exchange.open()
        await self.voting.begin()
        self.say()
        for work in (self._beats, self.joining.run, self.voting.run, self._housekeeping):
            self.spawn(work())

    async def stop(self) -> None:
        """Hand leadership over, say good-bye, end all work; within about a second."""
        self.leaving = True
        if self.election is not None and self.election.is_leader:
            await self.election.transfer(None, 0.5)
        self.say()
        farewells = self._send_heartbeats()
        if farewells:
            await asyncio.wait(farewells, timeout=0.4)
        for task in list(self._tasks):
            task.cancel()
        if self.election is not None:
            self.election.close()
        await self.exchange.close()

    def spawn(self, work) -> asyncio.Task:
        """Do `work`, a coroutine, beside the rest, until the node stops."""
        task = asyncio.get_running_loop().create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._done)
        return task

    def _done(self, task: asyncio.Task) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and task.exception() is not None:
            self.count("task_failures")
            log.error("a task failed", exc_info=task.exception())

    def say(self) -> None:
        """Publish this node's card, if anything on it changed."""
        self.membership.set_section(membership.CARD, {**self.addresses.card(), **self.standing.card()})

    # The beat

    async def _beats(self) -> None:
        loop, period = asyncio.get_running_loop(), self.timing.heartbeat
        due = loop.time()
        while True:
            late = loop.time() - due
            if late > period:
                self.membership.stood_still(late, time.monotonic())
                due += late
            self.membership.beat(time.monotonic(), time.time())
            self.say()
            self._round()
            self._judge()
            due += period
            await asyncio.sleep(max(0.0, due - loop.time()))

    def _round(self) -> None:
        if self.standing.uses_relays:
            for address in self._relays():
                self.spawn(self._relay_heartbeat(address))
            self._send_heartbeats(1)
        else:
            self._send_heartbeats()

    def _send_heartbeats(self, count: int = membership.FAN_OUT) -> list[asyncio.Task]:
        return [self.spawn(self.exchange.heartbeat(address)) for address in self.exchange.targets(count)]

    def _relays(self) -> list[str]:
        """Addresses to relay through: the command line's, the hosts file's, then any member's that could."""
        leader, voters = self.standing.leader()[0], self.directory.voters
        named = map(self.addresses.by_name, self.directory.relays(self.name))
        others = map(self.addresses.by_name, relays.candidates(self.membership.alive(), leader, voters))
        return self.relay_choice.update(
            [*self.settings.relay_peers, *filter(None, named)], list(filter(None, others)), time.monotonic()
        )

    async def _relay_heartbeat(self, address: str) -> None:
        if self.exchange.under_way(address):
            return
        before = self.relay_choice.names
        answer = await self.exchange.heartbeat(address, relay=True)
        if answer is not None and answer.get("admitted"):
            self.relay_choice.good(address, answer["from"])
        elif self.relay_choice.bad(address, time.monotonic()):
            self.count("relays_replaced")
            log.warning("relay %s does not answer, another one is taken", address)
        if self.relay_choice.names != before:
            self.say()

    def _judge(self) -> None:
        for name, old, new in self.membership.judge(time.monotonic()):
            log.info("%s: %s, was %s", name, new, old)
            self.count("became_" + new)

    def leader_changed(self, leader: str | None, term: int) -> None:
        """Tell the others at once."""
        log.info("leader %s, term %d", leader, term)
        self.say()
        self._round()

    async def _housekeeping(self) -> None:
        """Once in a while: remember the peers on disk, renew the claim."""
        wait = 5.0
        while True:
            await asyncio.sleep(wait)
            wait = 60.0
            try:
                await self.joining.remember()
                await asyncio.to_thread(self.locks.refresh)
            except OSError as problem:
                self.count("disk_failures")
                log.warning("%s: %s", problem.filename, problem.strerror)
