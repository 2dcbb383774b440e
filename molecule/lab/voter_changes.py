# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab as its operator changes its voters, while an observer outside counts by any list of them."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time

import containers
import lab
import pytest
import topology

import inventory

sys.path.append(os.path.join(inventory.ROOT, "tests", "lab", "chaos"))
from observer import Observer, Timeline

NODES = os.environ["LAB_NODES"].split()
SETTINGS = {"p2p_evidence": False}


class Watch(Observer):
    """Keeps what everybody said, so that it can be counted by any list of voters."""

    def __init__(self):
        known = topology.nodes(topology.load())
        self.said = []
        super().__init__({name: f"{known[name].listen_address}:{topology.PORT}" for name in NODES})

    def take(self, voter, answer):
        self.said.append((time.monotonic(), voter, answer))

    def leading(self):
        """The leader that a majority of the machines names; None while there is none."""
        named = [(self.answers(name) or {}).get("leader_id") for name in NODES]
        return next((name for name in NODES if named.count(name) > len(NODES) // 2), None)

    def since(self, began, voters):
        """The summary from `began` until now, by this list."""
        timeline = Timeline(voters)
        for moment, voter, answer in list(self.said):
            if moment >= began and voter in voters:
                timeline.add(moment, voter, answer)
        return timeline.summary()


class Cluster:
    """The lab as its operator sees it."""

    def __init__(self):
        self.watch = Watch().start()
        self.voters = list(topology.load()["p2p_voters"])

    def run(self, playbook, *words):
        """(exit code, output) of a playbook."""
        command = [os.path.join(os.path.dirname(sys.executable), "ansible-playbook"), f"playbooks/{playbook}.yml"]
        done = subprocess.run(
            [*command, "-i", os.path.join(inventory.FOLDER, "p2p.yml"), "-e", json.dumps(SETTINGS), *words],
            cwd=inventory.ROOT,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        return done.returncode, done.stdout + done.stderr

    def orchestrators(self):
        """{node: pid of its orchestrator}."""
        up = [name for name, state in containers.running().items() if state == "running"]
        return {name: containers.execute(name, "pgrep", "-of", "scripts/p2p_orchestrator.py").strip() for name in up}

    def change(self, voters):
        """Edit the voters and run `stabilize`. Only nodes that vote by the old or the new list may restart."""
        before, began = self.orchestrators(), time.monotonic()
        inventory.edit_voters(voters)
        code, output = self.run("stabilize")
        former, self.voters = self.voters, list(voters)
        assert code == 0, output[-6000:]
        after, voting = self.orchestrators(), {*former, *voters}
        assert {name for name in before if after[name] != before[name]} == {name for name in before if name in voting}
        for listed in (former, voters):
            seen = self.watch.since(began, listed)
            assert seen["seconds_without_majority"] == 0, (listed, seen["losses"])
            assert seen["seconds_with_two_leaders"] == 0, seen
        # A node that was not restarted keeps the list that it read at its start.
        for name, view in lab.views([name for name in before if name in voters], 2, 1).items():
            assert sorted(view["voter_node_ids"]) == sorted(voters), name
            assert view["leader_id"] in voters, name

    def recover(self):
        """All voters but two go for ever, which recover.yml is told only after it has asked.

        The operator has already deleted one of them from the hosts file.
        """
        first, second, *gone = self.voters
        containers.remove(set(gone))
        inventory.delete(gone[-1])
        # A node with a heartbeat in the last window may be alive.
        time.sleep(inventory.FIELD_SETTINGS["p2p_window"])
        survivors, ended = f"p2p_survivors={first},{second}", f"p2p_gone={','.join(gone)}"
        code, output = self.run("recover", "-e", survivors)
        assert code != 0 and ended in output, output[-6000:]
        code, output = self.run("recover", "-e", survivors, "-e", ended)
        assert code == 0 and "quorum=3/3" in output, output[-6000:]
        code, output = self.run("stabilize")
        assert code == 0 and " changed=0 " in output, output[-6000:]


@pytest.fixture(scope="module")
def cluster():
    """The lab under the eyes of the observer."""
    made = Cluster()
    yield made
    made.watch.stop()
