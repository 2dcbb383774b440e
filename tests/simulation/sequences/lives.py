# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Random lives of a training, from the first machine to the last, with and without a cluster. A seed repeats one."""

import collections
import random

from ansible_collections.ringrift.p2p.tests.simulation.sequences import rentals, trainings
from ansible_collections.ringrift.p2p.tests.simulation.sequences.invariants import Violation, require
from ansible_collections.ringrift.p2p.tests.simulation.sequences.obedience import Obedient

MACHINES = 6
played = collections.Counter()


class Lives:
    """Each public method is a step. One that does not fit the present state does nothing."""

    def __init__(self, life, chance):
        self.life, self.chance, self.he, self.name = life, chance, Obedient(life), "lane"

    @property
    def _entry(self):
        return self.life.declared().get(self.name)

    def _edit(self, **changes):
        self.life.settings(p2p_trainings={self.name: {**self._entry, **changes}})

    def _do(self, words):
        """Run a playbook, at times with Ctrl-C, and obey its next step."""
        line = f"ansible-playbook playbooks/{words.replace(' ', '.yml ', 1) if ' ' in words else words + '.yml'}"
        cancel_in = ("training", self.chance.randrange(8), 0) if self.chance.random() < 0.2 else None
        run = self.he.type(line, cancel_in)
        if run.report and self.chance.random() < 0.7:
            self.he.obey(run)

    def _existing(self):
        return [
            node for node in (self.life.first, self.life.second, *self.life.spares) if self.life.rentals[node].exists
        ]

    def _machine(self):
        """Return the machine of the training, or else any listed one."""
        listed = [node for node in self._existing() if node in self.life.listed()]
        return next(iter(self.life.running()), self.chance.choice(listed) if listed else None)

    # --- what he wants ---

    def start(self):
        """Declare the first training, or the one of the next rental."""
        life, is_over = self.life, self._entry and self.life.saved().get(self.name, 0) >= self._entry["iterations"]
        if is_over:
            self.name = f"{self.name}2"
        if self._entry is None:
            node = self._existing()[0]
            if node not in life.hosts():
                life.rent(node)
            life.settings(p2p_trainings={self.name: life.entry(node, iterations=self.chance.choice([3, 6, 40]))})
        self._do("stabilize")

    def edit(self):
        if self._entry:
            more, option = (
                {"iterations": self._entry["iterations"] + 2},
                {"options": {"epochs": self.chance.randrange(9)}},
            )
            self._edit(**self.chance.choice([more, option]))
            self._do("stabilize")

    def update(self):
        self.life.commit(
            self.chance.choice(["c", "c", trainings.BROKEN_LOOP]) if self.life.saved().get(self.name) else "c"
        )
        self._do(self.chance.choice(["update", "update -e orchestrator_revision=main"]))
        # He corrects a commit that does not work.
        self.life.commit()

    def undo(self):
        self._do("rollback")

    def move(self):
        if self._entry and self.he.move():
            self._do("stabilize")

    def stop(self):
        self.life.settings(p2p_trainings={})
        self._do("stabilize")

    def uninstall(self):
        self._do("uninstall")

    def end(self):
        if self._entry and self._entry["iterations"] < 10:
            self.he.wait(2 * self._entry["iterations"])

    def wait(self):
        self.he.wait(self.chance.choice([1, 3, 4]))

    # --- what happens to him ---

    def spare(self):
        if node := next((node for node in self._existing() if node not in self.life.hosts()), None):
            self.life.rent(node)

    def lose_machine(self):
        if len(self._existing()) > 3 and (node := self._machine()):
            self.life.destroy(node)
            self.he.wait(3)

    def new_port(self):
        if node := self._machine():
            self.life.restart_pod(node)
            self.he.wait(3)

    def new_host_key(self):
        if node := self._machine():
            self.life.rentals[node].has_new_host_key = True
            self.he.wait(3)

    def locked_key(self):
        self.life.is_key_locked = True
        self.he.wait(3)
        self._do("stabilize")
        self.life.is_key_locked = False

    def offline(self):
        sent, was_running = len(self.life.chat), self.life.running()
        self.life.is_offline = True
        self.he.wait(3)
        self.life.is_offline = False
        self.he.wait(1)
        is_healthy = was_running and was_running == self.life.running() and not self.life._ssh_error(was_running[0])
        claims_loss = any("TRAINING_LOOP.lost" in text and "resolved" not in text for text in self.life.chat[sent:])
        require(not (is_healthy and claims_loss), "chat", "a controller without a network has reported a loss")

    def killed_iterations(self):
        self.life.cluster.loops.faults[:] = [9, 9, 9]
        self.he.wait(8)
        self.life.cluster.loops.faults.clear()

    def draft(self):
        self.life.commit(pushed=False)

    def moved_folder(self):
        self.life.move_folder()

    def settle(self):
        self.he.settle()


# A cluster's own sequences have its updates and its removal.
IN_CLUSTER = (
    "start",
    "edit",
    "move",
    "stop",
    "wait",
    "lose_machine",
    "new_port",
    "new_host_key",
    "locked_key",
    "offline",
)
KINDS = tuple(name for name in vars(Lives) if not name.startswith("_"))


def play(seed, steps, has_cluster=False):
    """Play one life. Raises Violation, whose notes have its steps and its runs."""
    chance, taken = random.Random(seed), []
    kinds = (*IN_CLUSTER, "settle") if has_cluster else KINDS
    with rentals.in_cluster(4) if has_cluster else rentals.without_cluster(MACHINES) as life:
        lives = Lives(life, chance)
        try:
            for kind in ["start", *chance.choices(kinds, k=steps), "settle"]:
                taken.append(kind)
                # The provider has only so many machines.
                if kind == "settle" or len(lives._existing()) > 2:
                    getattr(lives, kind)()
        except Violation as violation:
            violation.add_note(life.operator.transcript())
            violation.add_note(f"lives.play({seed}, {steps}, {has_cluster}) has played {', '.join(taken)}")
            raise
        played.update(lives=1, steps=len(taken), runs=len(life.operator.runs))
