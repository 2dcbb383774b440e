# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runs and events of which hypothesis makes random sequences."""

from __future__ import annotations

import collections
import contextlib
import itertools
import json
import os
import pathlib
import re
import shlex
import shutil
import signal

import hypothesis
from ansible_collections.ringrift.p2p.plugins.module_utils._node import hosts_digest, maintenance
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _next_step
from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import jobs, trainings
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import BAD_COMMIT, MAC, NODES, SETTING, VOTERS
from ansible_collections.ringrift.p2p.tests.simulation.sequences.controller import Command, Run
from ansible_collections.ringrift.p2p.tests.simulation.sequences.invariants import Invariants, require
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import NEVER
from hypothesis import HealthCheck, Phase
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, precondition, rule, run_state_machine_as_test

MAX_NEXT_STEPS = 8
MACS_FILE = "hosts_file_of_the_dead_mac"
NEVER_WAIT = {"p2p_busy": "keep_trainings", "p2p_busy_wait": 0}
# How much this process has played.
played = collections.Counter()

nodes, leaders = st.sampled_from(NODES), st.sampled_from([*VOTERS, MAC])
cancellations = st.one_of(
    st.tuples(st.just("orchestrator_service"), st.integers(0, 3), st.sampled_from([0, 3, 12])),
    st.tuples(st.sampled_from(["node_config", "orchestrator_alive", "cluster_health"]), st.integers(0, 3), st.just(0)),
)


def sometimes(strategy, otherwise=None):
    return st.integers(0, 3).flatmap(lambda number: strategy if number == 3 else st.just(otherwise))


# How any run is made: with -l, with p2p_busy, whether the jobs finish meanwhile, and where it is cancelled.
ANY_RUN = {
    "limit": sometimes(st.lists(nodes, min_size=1, max_size=3, unique=True).map(tuple), ()),
    "busy": st.sampled_from(["wait", "keep_trainings", "leave", "restart", "wait until they finish", "never wait"]),
    "cancel_in": sometimes(cancellations),
}
tag_options = sometimes(
    st.sampled_from([{"skip_tags": ("restart",)}, {"tags": ("restart",)}, {"tags": ("seeds",)}]), {}
)


def parse_command(command):
    """Return the playbook, the variables and the limit of a command that `next` has printed."""
    _program, playbook, *words = shlex.split(command)
    variables, limit = {}, ()
    for option, value in itertools.pairwise(words):
        if option == "-l":
            limit = tuple(value.split(","))
        elif option == "-e":
            variables.update(json.loads(value) if value.startswith("{") else [value.split("=", 1)])
    return playbook.rpartition(".")[2], variables, limit


class Sequences(RuleBasedStateMachine):
    """What an operator does, and what happens to the nodes in between."""

    cluster = None

    @initialize(
        leader=leaders,
        by_hand=st.sets(nodes),
        protected=st.booleans(),
        mac_gossips=st.booleans(),
        mac_votes=st.booleans(),
        earlier=sometimes(st.just(True), False),
    )
    def begin(self, leader, by_hand, protected, mac_gossips=False, earlier=False, mac_votes=False):
        self.cluster = simulated.Cluster(leader, by_hand, earlier, mac_votes=mac_votes)
        self.cluster.mac_gossips, self.by_hand = mac_gossips, by_hand
        self.checks = Invariants(self.cluster)
        played["sequences"] += 1
        if protected:
            self.protect()

    def teardown(self):
        if self.cluster:
            self.cluster.close()

    def step(self, name=None):
        played["steps"] += 1
        return self.checks.step(name)

    # --- runs ---

    @rule(setting=st.sampled_from([None, "4", "1O"]), tags=tag_options, **ANY_RUN)
    def repair(self, setting=None, tags=(), **options):
        """Run `stabilize`. The setting 1O is mistyped."""
        self.run("stabilize", {"orchestrator_environment": {SETTING: setting}} if setting else {}, tags, **options)

    @rule(**ANY_RUN)
    def protect(self, **options):
        self.run("protect", {}, **options)

    @rule(is_bad=st.booleans(), restarts=sometimes(st.just(False), True), **ANY_RUN)
    def update(self, is_bad, restarts=True, **options):
        self.push(is_bad)
        self.run("update", {} if restarts else {"orchestrator_restart": False}, **options)

    @rule(**ANY_RUN)
    def update_to_commit(self, **options):
        self.push(is_bad=False)
        self.run("update", {"orchestrator_revision": self.cluster.newest_commit}, **options)

    def push(self, is_bad):
        number = int(self.cluster.newest_commit[-4:]) + 1
        self.cluster.newest_commit = f"{BAD_COMMIT if is_bad else 'c'}{number:x}".ljust(36, "a") + f"{number:04}"

    @rule(**ANY_RUN)
    def setup_task(self, **options):
        self.run("setup", {}, **options)

    @rule(**ANY_RUN)
    def restart_task(self, limit=(), **options):
        self.run("restart", {}, limit=limit or tuple(NODES), **options)

    @rule(**ANY_RUN)
    def uninstall_task(self, **options):
        self.run("uninstall", {}, **options)

    @rule(leader=leaders, **ANY_RUN)
    def failover(self, leader, **options):
        self.run("stabilize", {"p2p_leader": leader}, **options)

    @precondition(lambda self: (self.cluster.folder / "reports").exists())
    @rule(**ANY_RUN)
    def rollback(self, **options):
        self.run("rollback", {}, **options)

    @rule()
    def follow_next(self):
        """Diagnose, and run what `next` prints, until it prints nothing to do or a task for a person."""
        playbook, variables, limit, seen = "diagnose", {}, (), []
        is_reminder = False
        for _step in range(MAX_NEXT_STEPS):
            files = self.checks.files()
            self.run(playbook, variables, limit=limit)
            if is_reminder and playbook == "update":
                self.checks.check_reminder(files)
            refusal = self.last_run.report["run"].get("refusal")
            require(not refusal, "next", f"{playbook} with {variables} on {limit} is refused: {refusal}")
            step = _next_step.next_step(self.last_run.report)
            # While the Mac is dead, the operator takes the failover that is offered beside its start.
            failover = re.search(r"`(ansible-playbook \S+ -e p2p_leader=[^`]+)`", step.why)
            if failover and not self.cluster.mac_is_up:
                step = step._replace(command=failover[1])
            if step.waits or not step.command.startswith("ansible-playbook") or "<" in step.command:
                break
            state = (step.command, self.checks.files(), set(filter(self.checks.is_up, NODES)), self.checks.leaders())
            require(state not in seen, "next", f"it repeats {step.command}")
            seen.append(state)
            playbook, variables, limit = parse_command(step.command)
            is_reminder = "is not finished on" in step.why
            if limit == (MAC,) and not self.cluster.mac:
                # This controller is another machine, so the step must send the operator to the Mac.
                require(re.search(rf"un this on ({MAC}|it)", step.why), "next", f"it names no machine: {step.why}")
                break
        else:
            require(False, "next", f"it does not end: {[command for command, *_state in seen]}")
        leaders = self.cluster.leaders()
        require(step.why != "nothing" or len(leaders) < 2, "next", f"it has nothing to do, although {leaders} lead")
        if step.why == "nothing" and not (limit or self.checks.in_maintenance or playbook in ("rollback", "uninstall")):
            nodes = self.last_run.report["after"]["nodes"]
            unfit = [name for name in NODES if not (nodes[name]["connected"] and nodes[name].get("protected"))]
            require(not unfit, "next", f"it has nothing to do, although {unfit} are down or unprotected")

    def run(self, playbook, variables, tags=(), limit=(), busy="wait", cancel_in=None):
        """Preview a run, and then make it."""
        choice = NEVER_WAIT if busy == "never wait" else {"p2p_busy": busy.split()[0]}
        command = Command(playbook, {**choice, **variables}, limit, **dict(tags))
        cluster = self.cluster
        played["runs"] += 1
        with self.step() as before:
            preview = Run(cluster, command._replace(check=True)).execute()
            require(self.checks.files() == before.files, "preview", "check mode has changed files")
            if busy == "wait until they finish":
                self.end_jobs_in(35)
            run = self.last_run = Run(cluster, command, cancel_in).execute()
            self.checks.check_run(before, preview, run)

    def end_jobs_in(self, seconds):
        """Let all jobs of orchestrators end after this time."""
        for machine in self.cluster.machines.values():
            for job in self.cluster.jobs(machine):
                job.due = self.cluster.now + seconds
        for item in self.cluster.items:
            if isinstance(item, jobs.Gauntlet) and item.is_open and not item.has_ended:
                item.end_in(seconds)

    @rule(name=st.one_of(nodes, st.none()), **ANY_RUN)
    def declare_training(self, name, **options):
        """Give the training a node, or remove its entry, and run `stabilize`."""
        network, settings = self.cluster.folder / "first.pth", self.cluster.folder / "group_vars" / "p2p.yml"
        network.write_text("untrained")
        entries = {"lane": {"node": name, "network": str(network), "iterations": 1000}} if name else {}
        settings.parent.mkdir(exist_ok=True)
        settings.write_text(json.dumps({"p2p_trainings": entries}))
        self.run("stabilize", {}, **options)

    # --- events ---

    @precondition(lambda self: any(map(trainings.runners, self.cluster.machines.values())))
    @rule()
    def iteration_ends(self):
        with self.step():
            for machine in self.cluster.machines.values():
                for process in trainings.runners(machine):
                    process.due = self.cluster.now

    @rule(names=st.one_of(st.just(NODES), st.lists(nodes, min_size=1, unique=True)))
    def git_pull(self, names):
        """Give checkouts a new commit without a run."""
        self.push(is_bad=False)
        with self.step():
            for name in names:
                self.cluster.machines[name].reflog.append((self.cluster.now, self.cluster.newest_commit))

    @rule(name=nodes, is_shallow=st.booleans())
    def change_version_text(self, name, is_shallow):
        """Detach a checkout, or make it a shallow clone, whose IDs are shorter. Its next start shows that."""
        machine = self.cluster.machines[name]
        with self.step():
            machine.branch, machine.id_length = (machine.branch, 7) if is_shallow else ("HEAD", machine.id_length)

    @rule(name=nodes)
    def coordinator_line(self, name):
        """Make a node a leader through its own unit. Its managed files override that until they are taken away."""
        if name in self.by_hand or name in (*self.checks.in_maintenance, *self.checks.stopped):
            return
        with self.step(name) as before:
            before.leaders.add(name)
            self.cluster.add_coordinator_line(name)

    @rule(name=nodes)
    def crash(self, name):
        with self.step(name):
            if self.cluster.listener(name):
                self.cluster.listener(name).receive(signal.SIGKILL)

    @rule(name=nodes)
    def hang(self, name):
        with self.step(name):
            if self.cluster.listener(name):
                self.cluster.listener(name).receive(signal.SIGSTOP)

    @rule(name=nodes)
    def reboot(self, name):
        with self.step(name) as before:
            before.doomed_jobs = [job for job in (*before.jobs, *before.users_jobs) if job.machine.name == name]
            self.checks.stopped.discard(name)
            self.cluster.machines[name].power_off()
            self.cluster.machines[name].boot()

    @precondition(lambda self: self.cluster.mac_is_up)
    @rule()
    def mac_dies(self):
        with self.step():
            self.cluster.mac_is_up = False
            shutil.copy2(self.cluster.hosts_file, self.cluster.folder / MACS_FILE)
            if self.cluster.mac:
                self.cluster.mac.unload()

    @precondition(lambda self: not self.cluster.mac_is_up)
    @rule(gossips=st.booleans())
    def mac_returns(self, gossips=False):
        """The Mac starts with the hosts file that it had when it died. The operator follows `next` on it."""
        cluster, checks = self.cluster, self.checks
        with self.step() as before:
            shutil.copy2(cluster.folder / MACS_FILE, cluster.hosts_file)
            # Later notes were written on another controller.
            checks.notes = {note: date for note, date in checks.notes.items() if note in cluster.hosts_file.read_text()}
            if cluster.mac:
                cluster.mac.load()
            else:
                Mac(cluster)
            cluster.mac_gossips = gossips
            before.leaders.add(MAC)
        had_one_other = len(set(cluster.leaders()) - {MAC}) == 1
        self.follow_next()
        is_split = MAC in cluster.leaders() and len(cluster.leaders()) > 1
        require(not (is_split and had_one_other), "next", f"it has left {cluster.leaders()} as leaders")

    @rule(name=nodes, script=st.sampled_from(["train.py", "run_gpu_cmaes.py", "run_gpu_selfplay.py"]))
    def new_job(self, name, script):
        with self.step():
            if self.cluster.responds(name):
                jobs.Script(self.cluster.listener(name), script, NEVER)

    @rule(name=nodes)
    def new_gauntlet(self, name):
        with self.step():
            if self.cluster.responds(name):
                jobs.Gauntlet(self.cluster.listener(name), NEVER)

    @rule(name=nodes)
    def new_job_in_tmux(self, name):
        with self.step():
            jobs.UsersJob(self.cluster.machines[name])

    @precondition(lambda self: any(item.is_open for item in self.cluster.items))
    @rule()
    def jobs_end(self):
        """The next step begins while the models are being handed over."""
        with self.cluster.simulating():
            self.end_jobs_in(1)
            self.cluster.sleep(2)

    @rule(name=nodes, verb=st.sampled_from(["stop", "restart"]))
    def systemctl(self, name, verb):
        machine = self.cluster.machines[name]
        with self.step(name), machine.entered():
            old = self.cluster.listener(name)
            if machine.service.systemctl(verb).status == 0 and name in self.checks.protected:
                require(not old or old.status is not None, "stopped", f"systemctl {verb} has left {name} running")
                (self.checks.stopped.add if verb == "stop" else self.checks.stopped.discard)(name)
            elif verb == "restart":
                self.checks.stopped.discard(name)

    @rule(name=nodes)
    def toggle_maintenance(self, name):
        file = pathlib.Path(maintenance.PATH)
        with self.step(name), self.cluster.machines[name].entered():
            self.checks.in_maintenance ^= {name}
            file.parent.mkdir(exist_ok=True)
            file.touch() if name in self.checks.in_maintenance else file.unlink()

    @rule(leader=leaders)
    def edit_hosts_file(self, leader):
        with self.step():
            file = self.cluster.hosts_file
            self.checks.named_by_hand.add(leader)
            file.write_text(hosts_digest.with_preferred_leader(file.read_text(), leader))
            os.utime(file, (self.cluster.now, self.cluster.now))

    @rule(at_once=st.booleans())
    def add_note(self, at_once=False):
        """Edit the hosts file. With `at_once`, the next step begins before gossip has spread the edit."""
        file, note = self.cluster.hosts_file, f"# note {len(self.checks.notes)}\n"
        with contextlib.nullcontext() if at_once else self.step():
            file.write_text(file.read_text() + note)
            os.utime(file, (self.cluster.now, self.cluster.now))
            self.checks.notes[note] = self.cluster.now


def limited_to(kinds):
    """Return the state machine with only these kinds of step, or with all if there are none."""

    def without_rule(method):
        """Return the method without the mark that makes it a rule."""

        def step(*arguments, **options):
            return method(*arguments, **options)

        return step

    rules = {name: value for name, value in vars(Sequences).items() if hasattr(value, "hypothesis_stateful_rule")}
    if not rules.keys() >= set(kinds):
        raise ValueError(f"the kinds of step are {', '.join(rules)}")
    omitted = {name: without_rule(method) for name, method in rules.items() if kinds and name not in kinds}
    return type("Sequences", (Sequences,), omitted)


def search(sequences, steps, seed=0, shrink=False, kinds=()):
    """Play random sequences, and raise Violation for the first that fails. A seed always gives the same ones."""
    settings = hypothesis.settings(
        max_examples=sequences,
        stateful_step_count=steps,
        database=None,
        deadline=None,
        phases=[Phase.generate, *[Phase.shrink] * shrink],
        suppress_health_check=list(HealthCheck),
        report_multiple_bugs=False,
    )
    run_state_machine_as_test(hypothesis.seed(seed)(limited_to(kinds)), settings=settings)
