# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restarts every node of the lab again and again, with faults and without, while an observer watches the voters from
outside, from before the first repair to the end, through a rollback as well.

    chaos.py [--runs 20] [--short | --only PART] [--nodes NODE,...|all] [--no-lab]

It fails (exit 1) when a second passed without a majority or with two leaders, when more was unknown
than `observer.py` allows, when a fault was not there for as long as the run went on or did not heal, when a
run did not end as it must, or when the same test passes with the guard switched off. What it says of processes and
configurations it has looked up on the nodes. It prints what it measured, and logs what happened to
.work/chaos/events.jsonl. `--short` is one fault and the test without the guard; `--only` one part, such as
voter_replaced. The nodes are the voters and two more, unless named.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(HERE)))
LAB = os.path.join(ROOT, "molecule", "lab")
sys.dont_write_bytecode = True
sys.path[:0] = [HERE, LAB, os.path.join(ROOT, "tools", "pages")]

import containers
import faults
import lab
import measured
import page
import topology
from observer import Observer
from observer import faults as shortcomings

import inventory

WORK = os.path.join(ROOT, ".work", "chaos")
INVENTORY = os.path.join(inventory.FOLDER, "p2p.yml")
# The first may become a voter.
MORE_NODES = ("hetzner-cpu3", "vast-30274241")
# Restarts of the runs are spread over these: none may cost the majority.
FORKS = ((), ("--forks", "1"), ("--forks", "50"))
RUN_LIMIT = 900.0
# In the field the runs share no processor with the voters; here they take what the voters leave.
YIELDING = ("nice", "-n", "10")
SETTINGS = {"p2p_stable_for": 4, "p2p_timeout": 180, "p2p_join_timeout": 60, "p2p_join_grace": 0}
EVENTS = os.path.join(WORK, "events.jsonl")
# What the run of a second operator says.
REFUSED = re.compile("held by run|Nothing was changed")


class ChaosError(Exception):
    """The test can't go on; the text says why."""


def say(text):
    """Progress, for the person at the keyboard."""
    print(f"chaos: {text}", file=sys.stderr, flush=True)


def event(what, **more):
    """Adds a line to what happened: {at (seconds since the epoch), event, ...}."""
    with open(EVENTS, "a", encoding="utf-8") as stream:
        stream.write(json.dumps({"at": round(time.time(), 3), "event": what, **more}) + "\n")


class Run:
    """One run of a playbook, of stabilize.yml unless another is named."""

    count = 0

    def __init__(self, name, variables, tree=ROOT, playbook="playbooks/stabilize.yml", words=()):
        Run.count += 1
        self.name = f"{Run.count:02}-{name.replace(' ', '-')}"
        self.log = os.path.join(WORK, f"{self.name}.log")
        command = os.path.join(os.path.dirname(sys.executable), "ansible-playbook")
        given = {**SETTINGS, **variables}
        environment = dict(os.environ, ANSIBLE_CONFIG=os.path.join(tree, "ansible.cfg"))
        self.began = time.monotonic()
        with open(self.log, "w", encoding="utf-8") as stream:
            self._process = subprocess.Popen(
                [*YIELDING, command, "-i", INVENTORY, playbook, "-e", json.dumps(given), *words],
                cwd=tree,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=stream,
                stderr=subprocess.STDOUT,
            )
        self.seconds = None
        event("begun", run=self.name, playbook=os.path.basename(playbook), words=list(words), variables=variables)

    def ended(self):
        """Whether it has ended."""
        return self._process.poll() is not None

    def wait(self):
        """Its exit code; raises ChaosError where it hangs."""
        try:
            code = self._process.wait(RUN_LIMIT)
        except subprocess.TimeoutExpired as problem:
            self.kill()
            raise ChaosError(f"a run did not end within {RUN_LIMIT:g} s: {self.log}") from problem
        self.seconds = round(time.monotonic() - self.began, 1)
        event("ended", run=self.name, code=code, seconds=self.seconds)
        return code

    def kill(self):
        """kill -9 of the process that is the run; whether it was at work until then, and died of that.

        What its children have begun on the nodes goes on, as after a real one.
        """
        with open(f"/proc/{self._process.pid}/cmdline", "rb") as stream:
            working = b"ansible-playbook" in stream.read()
        self._process.kill()
        code = self._process.wait()
        event("killed", run=self.name, code=code)
        return working and code == -signal.SIGKILL

    def said(self):
        """Its log."""
        with open(self.log, encoding="utf-8", errors="replace") as stream:
            return stream.read()

    def last_words(self):
        """The end of its log."""
        return "\n".join(self.said().splitlines()[-25:])


class Chaos:
    """The lab, the observer and what was measured."""

    def __init__(self, options):
        self.options = options
        self.known = topology.nodes(topology.load())
        self.names = (
            list(self.known)
            if options.nodes == "all"
            else options.nodes.split(",")
            if options.nodes
            else [*self.voters(), *MORE_NODES]
        )
        self.round = 0
        self.results, self.faults, self.flags, self.problems = [], [], [], []
        self.observer = None

    def voters(self):
        """Names of the lab's voters."""
        return [node.name for node in self.known.values() if node.voter]

    def watch(self):
        """A new observer over all voters."""
        return Observer({name: f"{self.known[name].listen_address}:{topology.PORT}" for name in self.voters()}).start()

    def wanted(self, **more):
        """Variables that change the configuration of every node, so that every node is restarted."""
        self.round += 1
        return dict({"orchestrator_environment": {"RINGRIFT_CHAOS_ROUND": str(self.round)}}, **more)

    def prepare(self):
        """The neglected cluster of the lab, made whole once; the voters are watched from before that on."""
        if not self.options.no_lab:
            lab.raise_nodes(self.names, len(self.names) < len(self.known))
        # A lab that just came up has yet to hold its first election: what the collection does is watched from there on.
        first = self.watch()
        self.settled(first)
        first.stop()
        self.observer = self.watch()
        self.roll("prepare")
        if self.problems:
            raise ChaosError(f"the lab could not be made whole first: {'; '.join(self.problems)}")
        self.settled(self.observer)

    def processes(self):
        """{node: {(pid, start) of its orchestrators}}."""
        found = containers.everywhere(lambda name: faults.processes(containers.execute, name), self.names)
        return {name: {(pid, seen["start"]) for pid, seen in processes.items()} for name, processes in found.items()}

    def running(self):
        """Names of the nodes on which an orchestrator runs."""
        return [name for name, found in self.processes().items() if found]

    def restarted(self, before):
        """Names of the nodes on which nothing runs any more that ran then."""
        after = self.processes()
        return {name for name in self.names if not before[name] & after[name]}

    def configured(self, text):
        """Names of the nodes whose configuration in force has a line that matches, or an orchestrator this argument."""

        def has(name):
            found = containers.execute(name, "grep", "-RlE", "--", text, "/etc/ringrift", check=False)
            running = faults.processes(containers.execute, name).values()
            return bool(found.strip()) or any(text in seen["arguments"] for seen in running)

        return {name for name, holds in containers.everywhere(has, self.names).items() if holds}

    def of_round(self, number):
        """Names of the nodes that have the configuration of that round."""
        return self.configured(f"^RINGRIFT_CHAOS_ROUND=[\"']?{number}[\"']?$")

    def settled(self, observer, seconds=120):
        """Waits until every voter answers and one leads; raises ChaosError."""

        def whole():
            said = [observer.answers(name) or {} for name in self.voters()]
            return (
                len({answer.get("leader_id") for answer in said}) == 1
                and sum(answer.get("role") == "leader" for answer in said) == 1
            )

        if not faults.until(whole, seconds):
            raise ChaosError(f"the voters did not agree on a leader again within {seconds:g} s")

    def roll(self, name, words=()):
        """One run that restarts every node while nothing disturbs it."""
        before = self.processes()
        run = Run(name, self.wanted(), words=words)
        code = run.wait()
        same = sorted({*self.names} - self.restarted(before))
        done = len(self.names) - len(same)
        self.results.append({"seconds": run.seconds, "code": code, "restarted": done})
        say(f"{run.name} ({len(self.results)}): exit {code}, {run.seconds} s, {done} of {len(self.names)} restarted")
        if code:
            self.problems.append(f"{run.name} ended with {code}: {run.last_words()}")
        if same:
            self.problems.append(f"{run.name} did not restart {', '.join(same)}")

    def rolling(self):
        """Undisturbed runs, until there were as many as are asked for."""
        while len(self.results) < self.options.runs:
            self.roll("roll", FORKS[len(self.results) % len(FORKS)])

    def mid_roll(self, observer, run):
        """Waits until the run has restarted its first voter, or is at it."""
        start = time.monotonic()

        def restarted():
            said = [observer.answers(name) for name in self.voters()]
            young = any(
                answer is None or (answer.get("uptime_seconds") or 0) < min(15, time.monotonic() - start)
                for answer in said
            )
            # A voter that leaves one question unanswered may just be slow.
            return run.ended() or (young and bool(self.of_round(self.round)))

        if not faults.until(restarted, RUN_LIMIT) or run.ended():
            raise ChaosError(f"the run ended before a voter was restarted: {run.log}\n{run.last_words()}")

    def with_fault(self, make, must_fail=None):
        """One run with a fault from its middle on, then healing, then a run that must succeed.

        `make(observer)` gives the fault once the run is on its way. `must_fail` says how the disturbed run has to
        end, where that is certain.
        """
        observer = self.observer
        run = Run(f"fault-{len(self.faults) + 1}", self.wanted())
        self.mid_roll(observer, run)
        fault = make(observer)
        who = "leader" if fault.node == observer.leader() else "voter"
        entry = {"name": f"{who}: {fault.name}", "node": fault.node}
        self.faults.append(entry)
        try:
            event("fault", fault=entry["name"], nodes=fault.nodes)
            fault.inject()
            entry["injected"] = fault.injected()
            if fault.lasting:
                entry["held"] = self._held(fault, run)
            entry["code"] = run.wait()
        finally:
            fault.heal()
        entry["healed"] = faults.until(fault.healed, 90)
        event("healed", fault=entry["name"], nodes=fault.nodes, healed=entry["healed"], booted=fault.boots)
        self._repeat(entry, must_fail)

    @staticmethod
    def _held(fault, run):
        """Whether the fault was there at every look, until the run had ended."""
        while True:
            ended = run.ended()
            if not fault.holds():
                return False
            if ended:
                return True
            time.sleep(3)

    def _repeat(self, entry, must_fail=None):
        """The run after the fault, which goes on from what is left."""
        self.settled(self.observer)
        again = Run(
            f"after-{len(self.faults)}", {"orchestrator_environment": {"RINGRIFT_CHAOS_ROUND": str(self.round)}}
        )
        entry["again"] = again.wait()
        behind = {*self.names} - self.of_round(self.round)
        told = ", ".join(f"{key} {entry.get(key)}" for key in ("injected", "held", "code", "healed", "again"))
        say(f"{entry['name']} ({entry['node']}): {told}")
        if not entry["injected"]:
            self.problems.append(f"{entry['name']}: the fault was not there")
        if entry.get("held") is False:
            self.problems.append(f"{entry['name']}: the fault was gone before the run ended")
        if behind:
            self.problems.append(f"{entry['name']}: {', '.join(sorted(behind))} did not get the configuration")
        if not entry["healed"]:
            self.problems.append(f"{entry['name']}: the fault did not heal")
        if entry["again"]:
            self.problems.append(f"{entry['name']}: the next run ended with {entry['again']}: {again.last_words()}")
        if must_fail is not None and bool(entry["code"]) != must_fail:
            self.problems.append(f"{entry['name']}: the disturbed run ended with {entry['code']}")

    def controller_killed(self):
        """The controller is killed in the middle of a roll; the run is repeated at once."""
        run = Run("controller", self.wanted())
        self.mid_roll(self.observer, run)
        killed = run.kill()
        done = self.of_round(self.round)
        # In the middle: some nodes have the new configuration.
        entry = {"name": "controller killed", "node": "controller", "injected": killed and bool(done), "code": -9}
        say(f"controller killed with the new configuration on {len(done)} of {len(self.names)} nodes")
        self.faults.append(entry)
        # Healed by the next run alone, which `_repeat` looks at.
        entry["healed"] = True
        self._repeat(entry)

    def broken_configuration(self):
        """The new configuration can't run; each node that got it must have its previous one back."""
        before = self.round
        flag = "--no-such-flag"
        run = Run("broken", self.wanted(orchestrator_extra_args=[flag]))
        given = set()
        while not run.ended():
            given |= self.configured(flag)
            time.sleep(1)
        code = run.wait()
        entry = {
            "name": "broken configuration",
            "node": ", ".join(sorted(given)),
            "injected": bool(given),
            "code": code,
        }
        self.faults.append(entry)
        self.settled(self.observer)
        entry["healed"] = not self.configured(flag) and {*self.running()} == {*self.names}
        self.round = before
        self._repeat(entry, must_fail=True)

    def voter_replaced(self):
        """The operator gives a voter's place to another node while every node is restarted, and gives it back later.

        The run that is at work has begun with the list before; the next one changes it.
        """
        voters, member = self.voters(), MORE_NODES[0]
        run = Run("voter-replaced", self.wanted())
        self.mid_roll(self.observer, run)
        gone = self._other_voter(self.observer)
        listed = [member if name == gone else name for name in voters]
        inventory.edit_voters(listed)
        # Healed by the next run alone, which `_repeat` looks at.
        entry = {"name": "voter replaced", "node": f"{gone} by {member}", "injected": not run.ended(), "healed": True}
        self.faults.append(entry)
        entry["code"] = run.wait()
        self._repeat(entry)
        self._has_voters(listed)
        inventory.edit_voters(voters)
        back = Run("voter-back", {"orchestrator_environment": {"RINGRIFT_CHAOS_ROUND": str(self.round)}})
        if back.wait():
            self.problems.append(f"voter replaced: the run that gave its place back failed: {back.last_words()}")
        self._has_voters(voters)

    def _has_voters(self, voters):
        """Notes who has another list of voters in force."""
        others = [name for name, view in lab.views(self.names, 2, 1).items() if {*view["voter_node_ids"]} != {*voters}]
        if others:
            self.problems.append(f"voter replaced: {', '.join(sorted(others))} did not get the voters {voters}")

    def chosen_by_flags(self):
        """Flags that choose hosts or tasks may have a run do less, and nothing else."""
        voter = self._other_voter(self.observer)
        cases = (
            (("--limit", voter), False, {voter}),
            (("--tags", "restart"), False, set()),
            (("--start-at-task", "Restart wave by wave"), True, set()),
        )
        for words, must_fail, expected in cases:
            self.settled(self.observer)
            before = self.processes()
            run = Run(f"flag-{words[0].strip('-')}", self.wanted(), words=words)
            code, restarted = run.wait(), self.restarted(before)
            text = " ".join(words)
            say(f"{text}: exit {code}, restarted {', '.join(sorted(restarted)) or 'nothing'}")
            self.flags.append({"words": text, "code": code, "restarted": len(restarted)})
            if bool(code) != must_fail:
                self.problems.append(f"{text}: the run ended with {code}: {run.last_words()}")
            if restarted != expected:
                self.problems.append(f"{text}: restarted {sorted(restarted)} instead of {sorted(expected)}")

    def second_operator(self):
        """A second run while the first is on its way must refuse, and touch nothing."""
        self.settled(self.observer)
        before = self.processes()
        first = Run("first-operator", self.wanted())
        self.mid_roll(self.observer, first)
        second = Run("second-operator", self.wanted())
        codes = second.wait(), first.wait()
        touched = self.of_round(self.round)
        self.round -= 1
        restarted = self.restarted(before)
        say(f"second operator: exit {codes[0]}, configured {len(touched)}; the first one's: exit {codes[1]}")
        self.flags.append({"words": "a second operator at the same time", "code": codes[0], "restarted": len(touched)})
        if touched or self.of_round(self.round) != {*self.names}:
            self.problems.append(f"the second operator's run configured {', '.join(sorted(touched)) or 'other nodes'}")
        if not codes[0] or not REFUSED.search(second.said()):
            self.problems.append(f"the second operator's run ended with {codes[0]}: {second.last_words()}")
        if codes[1] or restarted != {*self.names}:
            self.problems.append(
                f"the first operator's run ended with {codes[1]}, {len(restarted)} nodes restarted: "
                f"{first.last_words()}"
            )

    def _other_voter(self, observer):
        """The voter that is up longest and does not lead: the run is not at it at this moment."""
        up = {
            name: (observer.answers(name) or {}).get("uptime_seconds") or 0
            for name in self.voters()
            if name != observer.leader()
        }
        return max(up, key=up.get)

    def fault(self, kind, leader=False, more=lambda _name: ()):
        """Makes the fault of that kind at the leader of the moment or at another voter.

        `more(name)` gives what the kind takes besides.
        """

        def make(observer):
            name = observer.leader() if leader else self._other_voter(observer)
            if name is None:
                raise ChaosError("there is no leader to strike")
            return kind(name, self.known[name].listen_address, containers.execute, *more(name))

        return make

    def split(self, observer):
        """The leader and another voter on one side, three on the other."""
        pair = [observer.leader() or self._other_voter(observer)]
        pair += [name for name in self.voters() if name not in pair][:1]
        others = [
            address
            for name in self.voters()
            if name not in pair
            for address in (self.known[name].public, self.known[name].overlay)
            if address
        ]
        one, two = ((name, self.known[name].listen_address, containers.execute, others) for name in pair)
        return faults.Split(*one, partner=faults.Split(*two))

    @staticmethod
    def switch(name, how):
        """Switches a machine of the lab off, or on again."""
        containers.docker(how, "-t", "15", containers.PREFIX + name)

    def rolled_back(self):
        """All nodes go back one generation, and forward again."""
        self.settled(self.observer)
        before, last = self.processes(), self.round
        run = Run("rollback", {}, playbook="playbooks/rollback.yml")
        code, restarted, left = run.wait(), self.restarted(before), self.of_round(last)
        say(f"rollback.yml: exit {code}, restarted {len(restarted)}, of the last generation {len(left)}")
        self.flags.append({"words": "rollback.yml", "code": code, "restarted": len(restarted)})
        if code or left or restarted != {*self.names}:
            self.problems.append(f"rollback.yml ended with {code}; not taken back: {sorted(left)}: {run.last_words()}")
        again = Run("after-rollback", {"orchestrator_environment": {"RINGRIFT_CHAOS_ROUND": str(last)}})
        if again.wait() or self.of_round(last) != {*self.names}:
            self.problems.append(f"the run after rollback.yml did not end well: {again.last_words()}")

    def clock(self, leader=False):
        """The clock of a voter, or of the leader, steps while every node is restarted."""
        clocks = {
            name: faults.ClockStep(
                name,
                self.known[name].listen_address,
                containers.execute,
                lambda name=name: (self.observer.answers(name) or {}).get("timestamp"),
            )
            for name in self.voters()
        }
        # Who leads in the middle of the next run is not known yet. What is not struck does nothing, and stays.
        for clock in clocks.values():
            clock.prepare()
        self.roll("clock")
        self.with_fault(self.fault(lambda name, *_rest: clocks[name], leader))

    def _roll_voters(self, names):
        """A playbook that restarts these voters one after the other, as the roll does, and goes on to the end."""
        service = {
            "manager": "systemd",
            "state": "restarted",
            "node_id": "{{ inventory_hostname }}",
            "voters": self.voters(),
            "endpoints": {name: [f"{self.known[name].listen_address}:{topology.PORT}"] for name in self.voters()},
            "window": inventory.FIELD_SETTINGS["p2p_window"],
            "guard_timeout": 2 * inventory.FIELD_SETTINGS["p2p_window"],
            "join_timeout": 10,
        }
        play = {
            "hosts": names,
            "gather_facts": False,
            "serial": 1,
            "become": True,
            "tasks": [{"ringrift.p2p.orchestrator_service": service}],
        }
        path = os.path.join(WORK, "roll-voters.yml")
        with open(path, "w", encoding="utf-8") as stream:
            json.dump([play], stream, indent=1)
        return path

    def without_guard(self):
        """The same test with the guard switched off in a copy of the tree: it must fail there, and only there.

        With as many voters hung as the cluster can bear, the guard must stop nothing; without it the majority is lost.
        """
        spare = (len(self.voters()) - 1) // 2
        lost = {}
        for name, tree in (("with the guard", ROOT), ("without the guard", mutated_tree())):
            self.settled(self.observer)
            leader = self.observer.leader()
            hung = [voter for voter in self.voters() if voter != leader][:spare]
            stopped = [faults.Stopped(voter, self.known[voter].listen_address, containers.execute) for voter in hung]
            healthy = [voter for voter in self.voters() if voter not in hung]
            playbook = self._roll_voters(healthy)
            before, observer = self.processes(), self.watch()
            try:
                for fault in stopped:
                    fault.inject()
                if not all(fault.injected() for fault in stopped):
                    self.problems.append(f"{name}: the voters did not hang")
                time.sleep(3)
                run = Run(name, {}, tree, playbook)
                code = run.wait()
                if not all(fault.holds() for fault in stopped):
                    self.problems.append(f"{name}: the voters did not hang until the end")
            finally:
                for fault in stopped:
                    fault.heal()
            lost[name] = observer.stop()["seconds_without_majority"]
            touched = self.restarted(before) & {*healthy}
            say(
                f"{name}: exit {code}, {lost[name]} s without a majority, "
                f"stopped {', '.join(sorted(touched)) or 'none'}, with {spare} of {len(self.voters())} voters hung"
            )
            if tree == ROOT and (touched or not code or "proven alive" not in run.said()):
                self.problems.append(
                    f"the guard did not refuse: exit {code}, stopped {sorted(touched)}: {run.last_words()}"
                )
        self.settled(self.observer)
        if lost["with the guard"]:
            self.problems.append(f"with the guard the majority was lost for {lost['with the guard']} s")
        if not lost["without the guard"]:
            self.problems.append("without the guard the majority was not lost: this test proves nothing")
        return lost

    def _try(self, part):
        """One part of the test; what could not be shown is told with all the rest."""
        try:
            part()
            self.settled(self.observer)
        except (ChaosError, containers.LabError) as problem:
            say(str(problem))
            self.problems.append(str(problem))

    def run(self):
        """Everything; the figures."""
        figures = {}
        try:
            self.prepare()
            self.settled(self.observer)
            # The first repair was a roll without a fault.
            parts = [lambda: self.with_fault(self.fault(faults.Killed, leader=True))]
            if not self.options.short:
                kinds = (faults.Stopped, faults.CutOff, faults.CutOffOneWay)
                parts[:0] = [self.chosen_by_flags, self.second_operator]
                parts += [
                    lambda kind=kind, leader=leader: self.with_fault(self.fault(kind, leader))
                    for kind in kinds
                    for leader in (False, True)
                ]
                parts += [
                    lambda: self.with_fault(self.split),
                    lambda: self.with_fault(self.fault(faults.MachineGone, more=lambda _name: (self.switch,))),
                    lambda: self.with_fault(self.fault(faults.DiskFull)),
                    self.clock,
                    lambda: self.clock(leader=True),
                    self.controller_killed,
                    self.broken_configuration,
                    self.rolled_back,
                    self.rolling,
                    self.voter_replaced,
                ]
            for part in parts:
                self._try(part)
        finally:
            if self.observer:
                figures["all"] = self.observer.stop()
        self.observer = self.watch()
        try:
            figures["lost"] = self.without_guard()
        finally:
            self.observer.stop()
        self.problems += shortcomings(figures["all"])
        return figures

    def one(self, part):
        """One part by its name, and what was counted meanwhile."""
        self.prepare()
        self._try(getattr(self, part))
        seen = self.observer.stop()
        self.problems += shortcomings(seen)
        counted = {name: value for name, value in seen.items() if name.startswith("seconds")}
        return {"faults": self.faults, "flags": self.flags, **counted}


def mutated_tree():
    """A copy of the tree in which the guard allows everything; for this test only."""
    tree = os.path.join(WORK, "without-guard")
    shutil.rmtree(tree, ignore_errors=True)
    for part in ("playbooks", "plugins", "roles", "meta", "ansible.cfg", "galaxy.yml"):
        source, target = os.path.join(ROOT, part), os.path.join(tree, part)
        if os.path.isdir(source):
            shutil.copytree(source, target, symlinks=True)
        elif os.path.exists(source):
            os.makedirs(tree, exist_ok=True)
            shutil.copy2(source, target)
    with open(os.path.join(tree, "plugins", "module_utils", "_cluster", "guard.py"), "a", encoding="utf-8") as stream:
        stream.write(
            "\n\ndef may_stop(*_arguments, **_options):\n"
            '    return {"allowed": True, "reason": None, "evidence": [], "alive": [], "majority": 0, "leader": None}\n'
        )
    return tree


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--runs", type=int, default=20, help="runs that restart every node, undisturbed")
    parser.add_argument("--short", action="store_true", help="one fault and the test without the guard")
    parser.add_argument("--only", metavar="PART", help="one part: the name of its method here")
    parser.add_argument("--nodes", help="these nodes of the lab, all voters among them, or all of it")
    parser.add_argument("--no-lab", action="store_true", help="take the lab as it is")
    options = parser.parse_args()
    os.makedirs(WORK, exist_ok=True)
    open(EVENTS, "w", encoding="utf-8").close()
    try:
        chaos = Chaos(options)
        figures = chaos.one(options.only) if options.only else chaos.run()
    except (ChaosError, containers.LabError) as problem:
        say(str(problem))
        return 1
    with open(os.path.join(WORK, "figures.json"), "w", encoding="utf-8") as stream:
        json.dump(figures, stream, indent=1)
    if options.only:
        print(json.dumps(figures, indent=1))
    else:
        print(measured.section(page.measurement(chaos, figures, SETTINGS)))
    for problem in chaos.problems:
        say(problem)
    return 1 if chaos.problems else 0


if __name__ == "__main__":
    sys.exit(main())
