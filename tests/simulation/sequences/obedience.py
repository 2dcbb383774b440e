# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who does what the screen and the chat tell him, and what that must never lead to."""

import re

from ansible_collections.ringrift.p2p.tests.simulation.sequences import trainings
from ansible_collections.ringrift.p2p.tests.simulation.sequences.invariants import require

MAX_STEPS = 8
# A run without a cluster waits for one trial at most, on each of two machines.
MAX_RUN_SECONDS = 3 * trainings.TRIAL_SECONDS
OF_CLUSTERS = re.compile(r"\b(quorum|voters?|leader|seeds?|token|tailscale)\b|\bDOWN\b", re.IGNORECASE)
_RETIRE = re.compile(r"ansible-playbook \S+ -e p2p_gone=([\w,-]+)")
_TO_DESTROY = ("You can give the machine up", "Make sure that it is destroyed")
_OF_ADDRESS = re.compile("port|address")
_TO_MOVE = re.compile(r"name (that|another|another machine) as `node`")


class Obedient:
    """Each of his runs and checks is held against the invariants."""

    def __init__(self, life):
        self.life, self._read, self._saved = life, 0, {}
        # For each severe problem of a training, the number of checks in a row that have found it.
        self._lasting = {}

    # --- what he does ---

    def type(self, line, cancel_in=None):
        life, had_training = self.life, self._running_unfinished()
        run = life.type(line, cancel_in)
        self._check_run(run)
        may_end = "uninstall" in line or cancel_in
        is_kept = not had_training or self._running_unfinished() or not self._unfinished() or may_end
        require(is_kept, "obedience", f"`{line}` has ended the training")
        return run

    def play(self, words):
        playbook, _space, options = words.partition(" ")
        return self.type(f"ansible-playbook playbooks/{playbook}.yml {options}")

    def wait(self, checks):
        """Let the scheduler work, and obey the chat."""
        for _number in range(checks):
            sent, runs = len(self.life.chat), len(self.life.operator.runs)
            self.life.wait(1)
            for run in self.life.operator.runs[runs:]:
                self._check_run(run)
                self._check_chat(run)
        messages, self._read = self.life.chat[self._read :], len(self.life.chat)
        # An older message may be about a machine that he has put to use since.
        for text in messages[-1:] if sent < self._read else ():
            self._give_up(text)

    def obey(self, run):
        """Take the next step, and return the run that follows it. Without a step, return None."""
        life, why = self.life, run.report["next"]["why"]
        command = run.report["next"]["command"] or ""
        self._destroy_retired(run)
        if retired := self._give_up(" ".join([*run.report["run"].get("notes", ()), run.next])):
            return retired
        if why == "nothing" or why.startswith("To train on a machine"):
            return None
        subject = next(iter(re.findall(r"^\S+ on ([\w-]+)", why)), None)
        if command.startswith("ssh-keygen"):
            life.rentals[subject].has_new_host_key = False
            return self.play("stabilize")
        if (
            subject in life.rentals
            and life.rentals[subject].exists
            and _OF_ADDRESS.search(why)
            and self._has_old_port(subject)
        ):
            life.copy_port(subject)
            return self.play("stabilize")
        if _TO_MOVE.search(why) and not self._named_machine_exists():
            self.move()
            return self.type(command) if "p2p_gone" in command else self.play("stabilize")
        if subject in life.rentals and not life.rentals[subject].exists and (retire := _RETIRE.search(why)):
            return self.type(retire[0])
        if subject in life.rentals and not life.rentals[subject].exists and "`status: offline`" in why:
            life.describe(subject, "status: offline")
            return self.play("stabilize")
        if "is not pushed" in run.text:
            life.unpushed.clear()
        if "has ended its iteration" in why:
            life.iterate()
        if retry := re.search(r"`(ansible-playbook \S+ -l [\w-]+)`", why):
            return self.type(retry[1])
        require(command or run.status == "refused", "progress", f"`next` has no step: {why}")
        return (
            self.type(command)
            if command.startswith("ansible-playbook") and "<" not in command
            else self.play("diagnose")
        )

    def settle(self):
        """Obey until `next` is nothing. The training then runs or is saved."""
        run = self.play("diagnose")
        for _step in range(MAX_STEPS):
            following = self.obey(run)
            if following is None and "diagnose" in run.line:
                is_placed = not self._unfinished() or self._running_unfinished()
                require(is_placed, "progress", "`next` is nothing, but the training neither runs nor is saved")
                require(self.life.job() or not self._unfinished(), "progress", "no check saves the training")
                return
            run = following if following and following.report else self.play("diagnose")
        require(False, "progress", f"{MAX_STEPS} steps have not led to `next nothing`")

    def move(self):
        """Name another machine in the entry, and rent one if necessary. Return whether there is one."""
        life = self.life
        ((name, entry),) = life.declared().items()
        usable = (node for node in (life.first, life.second, *life.spares) if life.rentals[node].exists)
        node = next((node for node in usable if node != entry["node"] and node not in life.running()), None)
        if node and node not in life.hosts():
            life.rent(node)
        if node:
            life.settings(p2p_trainings={name: {**entry, "node": node}})
        return node

    def _give_up(self, text):
        """Destroy and retire the machine that a text tells him to give up. Return that run."""
        retire = _RETIRE.search(text)
        if not (retire and any(words in text for words in _TO_DESTROY)):
            return None
        for node in retire[1].split(","):
            self._destroy(node)
        return self.type(retire[0])

    def _destroy_retired(self, run):
        for node in re.findall(r"Destroy ([\w-]+) at the provider", run.text):
            self._destroy(node)

    def _destroy(self, node):
        life = self.life
        if not life.rentals[node].exists:
            return
        for name, entry in life.declared().items():
            is_needed = entry["node"] == node and life.saved().get(name, 0) < entry["iterations"]
            require(not is_needed, "obedience", f"he was told to destroy {node}, which {name} names")
            is_saved = life.finished(node, name) <= life.saved().get(name, 0)
            require(is_saved, "obedience", f"he was told to destroy {node}, which has unsaved iterations")
        require(node not in life.running(), "obedience", f"he was told to destroy {node}, which trains")
        life.destroy(node)

    # --- the truth ---

    def _unfinished(self):
        """Return whether a declared training lacks iterations, also on its machine."""
        life = self.life
        return any(
            max(
                life.saved().get(name, 0),
                *(life.finished(node, name) for node in life.rentals if life.rentals[node].exists),
            )
            < entry["iterations"]
            for name, entry in life.declared().items()
        )

    def _running_unfinished(self):
        return bool(self.life.running()) and self._unfinished()

    def _named_machine_exists(self):
        return all(self.life.rentals[entry["node"]].exists for entry in self.life.declared().values())

    def _has_old_port(self, node):
        return self.life.hosts()[node].get("ssh_port", 22) != self.life.rentals[node].port

    # --- the invariants ---

    def _check_run(self, run):
        life, saved = self.life, self.life.saved()
        lost = [name for name, iteration in self._saved.items() if saved.get(name, 0) < iteration]
        require(not lost, "obedience", f"the saved set of {lost} has gone back")
        self._saved = saved
        require(len(life.running()) <= 1, "obedience", f"{life.running()} train side by side")
        if life.has_cluster:
            return
        require(run.seconds <= MAX_RUN_SECONDS, "waiting", f"`{run.line}` has taken {run.seconds} s")
        word = OF_CLUSTERS.search(f"{run.text.partition('p2p: connected')[0]} {run.chat}")
        require(not word, "wording", f"`{run.line}` speaks of {word and word[0]}")

    def _check_chat(self, check):
        """Require that the chat names each severe problem of a training which three checks in a row have found."""
        findings = check.report["after"]["findings"] if check.report and not self.life.is_offline else []
        severe = {
            item["cause_name"] for item in findings if item["code"] == "TRAINING_LOOP" and item["severity"] == "high"
        }
        self._lasting = {cause: self._lasting.get(cause, 0) + 1 for cause in severe - {"TRAINING_LOOP.idle"}}
        for cause in (cause for cause, count in self._lasting.items() if count >= 3):
            alerts = [text for text in self.life.chat if cause in text and "🔴" in text]
            is_named = any(name in text for text in alerts[-1:] for name in self.life.declared() or ["lane"])
            require(is_named, "chat", f"{cause} has lasted, and no message names it with its training")
