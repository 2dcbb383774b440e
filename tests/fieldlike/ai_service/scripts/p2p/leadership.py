# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who calls itself the leader: two ways that know nothing of each other, so that two leaders may stand for ever."""

from __future__ import annotations

import contextlib
import json
import os
import sqlite3

# Seconds of the field: until a coordinator leads for the first time, and between its looks whether it still does.
FIRST_LOOK = 60.0
LOOK = 30.0
# Raft's leader calls itself leader in two of three such spans.
FLICKER = 45.0
# While this file exists, Raft's leader calls itself leader all the time.
STEADY_RAFT_FILE = "/run/fieldlike-steady-raft"
# Until repairs deal with it: a start spares jobs, and nobody remembers that it was the coordinator.
KIND = bool(os.environ.get("RINGRIFT_FIELDLIKE_KIND"))


class State:
    """What a node remembers of leaders, in SQLite below the working directory: a start elsewhere forgets it."""

    def __init__(self, node_id: str, folder: str):
        os.makedirs(folder, exist_ok=True)
        self.path = os.path.join(folder, f"{node_id}_state.db")
        self._run("CREATE TABLE IF NOT EXISTS state (name TEXT PRIMARY KEY, value TEXT)")
        self.forced = not KIND and bool(self._run("SELECT value FROM state WHERE name = 'forced_leader_override'"))

    def _run(self, statement: str, *values: str) -> list:
        with contextlib.closing(sqlite3.connect(self.path, timeout=5, isolation_level=None)) as connection:
            return connection.execute(statement, values).fetchall()

    def force(self) -> None:
        """From now on this node is the leader, over restarts, too."""
        if not self.forced:
            self._run("INSERT OR REPLACE INTO state VALUES ('forced_leader_override', '1')")
            self.forced = True

    def reset(self) -> None:
        """POST /election/reset: whoever was forced is so no longer."""
        self._run("DELETE FROM state WHERE name = 'forced_leader_override'")
        self.forced = False


class Leadership:
    """The two ways in which a node comes to call itself leader.

    The coordinator forces itself to be, without asking anybody. Raft elects one of its members, which are the voters of
    its first start, whatever the hosts file says by now; `record` keeps them. It is None where Raft doesn't run.
    """

    def __init__(
        self,
        node_id: str,
        state: State,
        coordinator: bool,
        record: str | None,
        voters: list[str],
        now: float,
        scale: float,
    ):
        self.node_id, self.state, self.scale = node_id, state, scale
        self.next_look = now + FIRST_LOOK * scale if coordinator else float("inf")
        self.members: list[str] = []
        if record and not os.path.exists(record):
            os.makedirs(os.path.dirname(record), exist_ok=True)
            with open(record, "w", encoding="utf-8") as stream:
                json.dump(voters, stream)
        if record:
            with open(record, encoding="utf-8") as stream:
                self.members = json.load(stream)

    def leads(self, raft: set[str], now: float) -> bool:
        """Whether the node calls itself leader now; `raft` are the nodes known to run Raft."""
        if now >= self.next_look:
            self.next_look = now + LOOK * self.scale
            self.state.force()
        return self.state.forced or self._elected(raft, now)

    def _elected(self, raft: set[str], now: float) -> bool:
        # The last in the alphabet, for nothing makes it the coordinator. Its word does not reach its own node always.
        there = sorted(raft.intersection(self.members))
        majority = len(there) > len(self.members) // 2
        is_visible = now // (FLICKER * self.scale) % 3 > 0 or os.path.exists(STEADY_RAFT_FILE)
        return majority and there[-1] == self.node_id and is_visible
