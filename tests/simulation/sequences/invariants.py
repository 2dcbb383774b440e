# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What must hold after every step. The checks read the simulated machines, and compare that with the reports."""

from __future__ import annotations

import contextlib
import re

from ansible_collections.ringrift.p2p.tests.simulation.sequences import trainings
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import BAD_COMMIT, HOSTS_FILE, MAC, NODES
from ansible_collections.ringrift.p2p.tests.simulation.sequences.jobs import UsersJob
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import NEVER

# So much time passes after each step. The keeper gets longer for a hang, because each one doubles its limit.
SETTLE_SECONDS, HANG_SECONDS = 100, 4000


class Violation(AssertionError):
    """An invariant does not hold. The message begins with its name."""


def require(condition, name, detail):
    if not condition:
        raise Violation(f"{name}: {detail}")


class Invariants:
    """Checks steps, and remembers what the operator may expect of each node."""

    def __init__(self, cluster):
        self.cluster = cluster
        # The nodes that a report has called protected, and those that the operator has stopped or put in maintenance.
        self.protected, self.stopped, self.in_maintenance = set(), set(), set()
        # The lines that the operator has added to the hosts file, each with its time.
        self.notes = {}
        # The leaders that the operator has written into the hosts file by hand, and whether the last step was a
        # complete repair of all nodes.
        self.named_by_hand, self.has_repaired = set(), False

    def is_up(self, name):
        """Return whether a node has responded lately. One with a bad commit is down for a part of every minute."""
        return self.cluster.now - self.cluster.heartbeats.get(name, 0) < 30

    def leaders(self):
        forced = [name for name in NODES if self.cluster.machines[name].is_forced and self.is_up(name)]
        return {*forced, *self.cluster.leaders()}

    def files(self):
        """Return the configuration and the commit of each node, and the operator's hosts file."""
        files = {"controller": self.cluster.hosts_file.read_text()}
        for name, machine in self.cluster.machines.items():
            paths = (self.cluster.folder / name / "etc").rglob("*")
            files[name] = (machine.reflog[-1][1], {path: path.read_bytes() for path in paths if path.is_file()})
        return files

    @contextlib.contextmanager
    def step(self, name=None):
        """Let time pass after a step, and check the invariants. `name` is the node to which an event happens."""
        cluster = self.cluster
        with cluster.simulating():
            before, self.has_repaired = State(self, name), False
            protected = set(self.protected)
            yield before
            cluster.sleep(SETTLE_SECONDS)
            expected = (self.protected | before.stay_up) - self.stopped - self.in_maintenance
            frozen = [other for other in self.protected if (process := cluster.listener(other)) and process.frozen]
            # A run may also give the keeper to an orchestrator that hangs already.
            for hung in (other for other in sorted(frozen) if other == name or other in expected - protected):
                deadline = cluster.now + (400 if hung in self.in_maintenance else HANG_SECONDS)
                while cluster.now < deadline and not (cluster.responds(hung) and self.is_up(hung)):
                    cluster.sleep(30)

            self.check_notes()
            leaders = self.leaders()
            # RingRift spreads the operator's own edit of `preferred_leader`, and obeys it at a start without any run.
            counted = leaders if before.has_run else leaders - (self.named_by_hand - before.leaders)
            require(len(counted) <= max(1, len(before.leaders)), "leaders", f"{sorted(leaders)} lead")
            added = sorted(leaders - before.leaders) if before.has_run and len(leaders) > 1 else []
            require(not added, "second leader", f"the run has made {added} lead beside {sorted(leaders - {*added})}")
            self.named_by_hand = set(filter(self.may_follow_hand_edit, self.named_by_hand))
            for job in (*before.jobs, *before.users_jobs):
                is_lost = job.status not in (None, 0) and job not in before.doomed_jobs
                require(not is_lost, "jobs", f"{job.argv[1]} on {job.machine.name} has died unannounced")
            for other in sorted(expected):
                require(self.is_up(other), "comes back", f"{other} is down")
            for other in sorted(self.stopped):
                require(not cluster.listener(other), "stopped", f"{other} runs again")
            for other in sorted(self.in_maintenance & self.protected):
                require(other not in before.started(), "maintenance", f"an orchestrator has started on {other}")
                require(other not in frozen or cluster.listener(other), "maintenance", f"{other} was killed")

    def may_follow_hand_edit(self, name):
        """Return whether a file that the node may start with still prefers it. Its own copy counts until a run."""
        files = [self.cluster.hosts_file]
        if name != MAC and not self.has_repaired:
            files.append(self.cluster.folder / f"{name}{HOSTS_FILE}")
        return any(f"preferred_leader: {name}\n" in file.read_text() for file in files)

    def check_notes(self):
        """Check that no edit of the hosts file is lost, and that gossip can't replace it with a copy from before it."""
        copies = {name: self.cluster.folder / f"{name}{HOSTS_FILE}" for name in NODES}
        for note, written_at in self.notes.items():
            require(note in self.cluster.hosts_file.read_text(), "edits", f"the operator's file has lost {note!r}")
            for name, copy in copies.items():
                is_newer = copy.stat().st_mtime > written_at
                require(note in copy.read_text() or not is_newer, "edits", f"{name} has a newer file without {note!r}")

    def check_run(self, before, preview, run):
        cluster, command, before.has_run = self.cluster, run.command, True
        predicted = preview.report["changes"]
        announced = {name for name in NODES if _mentions(preview, name, r"started the orchestrator")}
        # A rollback may stop a node that did not run before the change, if its plan says so.
        may_stop = {name for name in NODES for line in run.plan_lines if line.startswith("stopped ") and name in line}
        # Other nodes restart by themselves.
        stable = set(NODES) - before.crashing
        started = before.started() & stable
        require(started <= announced, "preview", f"it has not announced the start of {sorted(started - announced)}")
        changed = {name for name, files in self.files().items() if files != before.files[name]}
        if cluster.mac_gossips and any("gossip can bring back" in line for line in preview.plan_lines):
            changed.discard("controller")
        if cluster.mac and _mentions(preview, MAC, "hosts"):
            # The operator's file is the Mac's.
            changed.discard("controller")
        require(changed <= predicted.keys(), "preview", f"it has not announced changes of {sorted(changed)}")
        if not (run.failed or before.crashing or before.jobs or before.items):
            missing = announced - started - may_stop
            require(not missing, "preview", f"the run has not started {sorted(missing)}")

        for job in before.jobs:
            name = job.machine.name
            is_reported = run.report is None or _mentions(run, name, "killed")
            policy, is_selfplay = command.variables["p2p_busy"], "selfplay" in job.argv[1]
            is_allowed = policy == "restart" or (policy == "keep_trainings" and is_selfplay)
            if is_allowed and _mentions(preview, name, "may kill") and is_reported:
                before.doomed_jobs.append(job)

        self.check_results(before, run, stable)
        self.check_trainings(before, run)
        for name in stable:
            process = before.orchestrators[name]
            if process and process.status is not None:
                require(name not in self.in_maintenance, "maintenance", f"the run has stopped {name}")
                is_late = run.cancelled_at is not None and process.signalled_at > run.cancelled_at
                # A change of leader is completed once the new leader has taken over.
                is_late = is_late and not (name in before.leaders and self.leaders() - before.leaders)
                require(not is_late, "cancelled", f"{name} was stopped after Ctrl-C")

        new = cluster.starts[before.start_count :]
        affected = {process.machine.name for process in new if process.commit.startswith(BAD_COMMIT)}
        voters = {name for name in affected & stable & set(cluster.voters) if before.orchestrators[name]}
        require(len(voters) <= 1, "soak", f"the running voters {sorted(voters)} got a commit that does not stay up")

        is_done = run.report is not None and run.report["result"]["status"] == "done"
        is_whole = not (command.limit or command.tags or command.skip_tags or self.in_maintenance)
        self.has_repaired = command.playbook == "stabilize" and is_done and is_whole
        before.stay_up = before.up - may_stop
        self.stopped -= announced & before.started()
        self.check_task(before, run, stable)
        if command.playbook in ("rollback", "uninstall"):
            self.protected = set(filter(self.has_keeper_files, self.protected))
        if run.report:
            self.protected |= {name for name, node in run.report["after"]["nodes"].items() if node.get("protected")}

    def check_trainings(self, before, run):
        """Check that the one declared training has not split, and that its saved iteration has not gone back."""
        cluster, saved = self.cluster, trainings.saved_iterations(self.cluster)
        for name, iteration in before.saved_iterations.items():
            require(saved.get(name, -1) >= iteration, "saved", f"{name} went from {iteration} to {saved.get(name)}")
        if run.report and before.training and not before.is_stop_requested(run):
            is_somewhere = any(map(trainings.runners, cluster.machines.values()))
            require(is_somewhere or trainings.has_finished(cluster), "keeps training", "the training runs nowhere")
        if run.report and run.report["result"]["status"] == "done" and not (run.command.tags or run.command.skip_tags):
            reached = set(run.hosts) - cluster.without_ssh - self.in_maintenance
            running = sorted(name for name in reached if trainings.runners(cluster.machines[name]))
            require(len(running) <= 1, "one machine", f"the training runs on {running}")

    def check_reminder(self, before):
        """Check that the reminder of an update has moved no node to an older commit. A commit ends with its number."""
        for name in NODES:
            old, new = before[name][0], self.cluster.machines[name].reflog[-1][1]
            require(new[-4:] >= old[-4:], "reminder", f"{name} was moved from {old} back to {new}")

    def has_keeper_files(self, name):
        return (self.cluster.folder / name / "etc/ringrift/start").exists()

    def check_task(self, before, run, stable):
        """Check that a task which calls itself done has reached its goal on each of its nodes."""
        if not run.report or run.report["result"]["status"] != "done":
            return
        cluster, playbook = self.cluster, run.command.playbook
        self.check_versions(before, run, stable)
        for name in stable.intersection(run.command.limit or NODES):
            process, commit = cluster.listener(name), cluster.machines[name].reflog[-1][1]
            if playbook == "setup" and name not in self.in_maintenance:
                require(self.has_keeper_files(name), "done", f"{name} has no keeper")
            elif playbook == "update":
                commits = {commit, process.commit if process else commit}
                require(
                    len(commits) == 1 and commit == run.report["run"]["progress"]["commit"], "done", f"{name} is old"
                )
            elif playbook == "restart":
                require(process is not before.orchestrators[name], "done", f"{name} has no new process")
            elif playbook == "uninstall":
                require(not self.has_keeper_files(name), "done", f"{name} keeps the collection")
                require(commit == before.files[name][0], "done", f"the removal has changed the code of {name}")

    def check_versions(self, before, run, stable):
        """Check that each worker that a finished task has changed has the leader's version text, and so gets work."""
        cluster, leaders = self.cluster, self.cluster.leaders()
        text = cluster.version_of(leaders[0]) if len(leaders) == 1 and not cluster.is_earlier else None
        for name in stable.intersection(before.started()).difference(self.cluster.voters, leaders) if text else ():
            own = cluster.version_of(name)
            if own in (None, text):
                continue
            # The operator may choose other code for a node: with a limit, which the run announces, or by hand.
            is_announced = any(line.startswith("idle ") and name in line for line in run.plan_lines)
            moved_by_run = cluster.machines[name].reflog[-1][1] != before.files[name][0]
            has_other_commit = own.partition("@")[2][:7] != text.partition("@")[2][:7]
            is_chosen = is_announced or (has_other_commit and not moved_by_run)
            require(is_chosen, "version", f"{name} runs {own}, and the leader {leaders[0]} runs {text}")

    def check_results(self, before, run, stable):
        """Check that the run has lost no result that its plan has not named, and that its report has each loss."""
        printed = "\n".join(run.plan_lines)
        at_risk = printed.partition("\nat risk ")[2]
        for item in before.items:
            if item.is_lost and item.node in stable:
                name, detail = item.node, f"the {item.kind} on {item.node} is lost, but the plan was:\n{printed}"
                require(name in at_risk and "no training is at risk" not in printed, "results", detail)
                is_reported = run.report is None or name in run.report["work"]["lost"]
                require(is_reported, "results", f"the report omits the lost {item.kind} on {name}")
                # Whatever the playbook, only a change of leader and the repair of a node that is down are urgent.
                is_planned = len(before.leaders) == 1 and self.leaders() == before.leaders and name in before.up
                may_lose = run.command.variables["p2p_busy"] == "restart" or not is_planned
                require(may_lose, "results", f"a planned restart has lost the {item.kind} on {name}")


class State:
    """The cluster before a step."""

    def __init__(self, invariants, name):
        cluster = self.cluster = invariants.cluster
        self.leaders, self.files, self.start_count = invariants.leaders(), invariants.files(), len(cluster.starts)
        self.orchestrators = {other: cluster.listener(other) for other in NODES}
        self.up, self.stay_up, self.has_run = set(filter(invariants.is_up, NODES)), set(), False
        recent = [process for process in cluster.starts if process.started > cluster.now - SETTLE_SECONDS]
        self.crashing = {process.machine.name for process in recent if process.crashes_at != NEVER}
        self.jobs = [job for machine in cluster.machines.values() for job in cluster.jobs(machine)]
        processes = (process for machine in cluster.machines.values() for process in machine.processes.values())
        self.users_jobs = [process for process in processes if isinstance(process, UsersJob)]
        self.items = [item for item in cluster.items if item.is_open]
        self.saved_iterations = trainings.saved_iterations(cluster)
        self.training = trainings.running_entry(cluster)
        # An event may cost the jobs on its node, unless they are below the keeper.
        self.doomed_jobs = [job for job in self.jobs if job.machine.name == name and not job.is_kept()]

    def is_stop_requested(self, run):
        """Return whether the training was to stop after its iteration, or the run was asked to stop it."""
        is_declared = self.training["name"] in trainings.declared(self.cluster)
        return self.training["is_stopping"] or run.command.playbook == "uninstall" or not is_declared

    def started(self):
        return {process.machine.name for process in self.cluster.starts[self.start_count :]}


def _mentions(run, name, pattern):
    return any(re.search(pattern, line) for line in run.report["changes"].get(name, ()))
