# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who types commands on a simulated cluster, and then does what the screen tells him."""

from __future__ import annotations

import contextlib
import itertools
import json
import pathlib
import shlex

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _screen
from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import controller
from ansible_collections.ringrift.p2p.tests.simulation.sequences.controller import Command, Run
from ansible_collections.ringrift.p2p.tests.simulation.sequences.jobs import Script
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import NEVER
from ansible_collections.ringrift.p2p.tests.support import healthy

MAX_STEPS = 8
# So many seconds pass before the operator follows a step that has asked him to wait.
PATIENCE = 600
# It gives a test the earlier RingRift, if its fixture `operator` passes its parameter to `at_work`.
with_earlier_version = pytest.mark.parametrize("operator", [{"earlier": True}], indirect=True, ids=["earlier"])


def parse(line):
    """Return the command for a line of the manual or of the screen."""
    _program, playbook, *words = shlex.split(line)
    variables, limit = {}, ()
    for option, value in itertools.pairwise(words):
        if option == "-l":
            limit = tuple(value.split(","))
        elif option == "-e":
            variables.update(json.loads(value) if value.startswith("{") else [value.split("=", 1)])
    name = pathlib.PurePath(playbook.removesuffix(".yml")).name.rpartition(".")[2]
    folder = str(pathlib.PurePath(playbook).parent) if playbook.endswith(".yml") else None
    return Command(name, variables, limit, check="--check" in words, folder=folder)


@contextlib.contextmanager
def at_work(leader=simulated.MAC, workers=2, by_hand=(), mac_votes=False, **version):
    """Yield the operator of a cluster of three voters and some workers, whose keepers write their journals."""
    names = tuple(f"{healthy.PROVIDERS[number % 4]}-{number}" for number in range(3 + workers))
    addresses = {f"{healthy.address(number)}:8770": name for number, name in enumerate((*names, simulated.MAC))}
    sizes = [(simulated, "NODES", names), (controller, "NODES", names), (simulated, "ADDRESSES", addresses)]
    with simulated.replaced(sizes):
        cluster = simulated.Cluster(leader, set(by_hand), mac_votes=mac_votes, **version)
        journal = [
            (simulated.keeper, "run_in_child", lambda _purpose, work: work()),
            (simulated.keeper, "log_tail", lambda _pid: cluster.current.service.log[-20:]),
        ]
        try:
            with cluster.simulating(), simulated.replaced(journal):
                yield Operator(cluster, names)
        finally:
            cluster.close()


class Operator:
    def __init__(self, cluster, nodes):
        self.cluster, self.nodes, self.voters, self.workers = cluster, nodes, nodes[:3], nodes[3:]
        self.runs = []

    # --- what happens in the cluster ---

    def push(self, prefix="c"):
        """Push a commit to `main`, and return it."""
        number = int(self.cluster.newest_commit[-4:]) + 1
        self.cluster.newest_commit = f"{prefix}{number:x}".ljust(36, "a") + f"{number:04}"
        return self.cluster.newest_commit

    def start_selfplay(self):
        for name in filter(self.cluster.responds, self.workers):
            Script(self.cluster.listener(name), "run_gpu_selfplay.py", NEVER)

    def start_training(self, name, seconds=NEVER):
        """Start a training, and return its item of work."""
        return Script(self.cluster.listener(name), "train.py", seconds).item

    def crash(self, name, line):
        process = self.cluster.listener(name)
        with process.machine.entered():
            process.machine.service.log.append(line)
            process.exit(1)

    # --- the truth ---

    def commits(self):
        """Return the commits of each node's checkout and process, which is one commit if all is well."""
        machines = self.cluster.machines
        return {
            name: {machines[name].reflog[-1][1], getattr(self.cluster.listener(name), "commit", None)}
            for name in self.nodes
        }

    def on(self, commit):
        return [name for name, commits in self.commits().items() if commits == {commit}]

    def configuration(self):
        """Return each node's commit, and the names of its files in /etc."""
        folders = {name: self.cluster.folder / name for name in self.nodes}
        return {
            name: (
                self.cluster.machines[name].reflog[-1][1],
                {path.relative_to(folder) for path in folder.glob("etc/**/*") if path.is_file()},
            )
            for name, folder in folders.items()
        }

    def hosts_file(self, name):
        return pathlib.Path(f"{self.cluster.folder}/{name}{simulated.HOSTS_FILE}").read_text()

    def processes(self):
        return {name: getattr(self.cluster.listener(name), "pid", None) for name in self.nodes}

    # --- the terminal ---

    def type(self, line, cancel_in=None):
        """Run a command, and return its run. That has the last lines of the output as `screen`."""
        run = Run(self.cluster, parse(line), cancel_in).execute()
        run.line = line
        run.screen = _screen.report_lines(run.report, "reports/latest") if run.report else []
        run.undo = next((text[9:] for text in run.screen if text.startswith("undo ")), None)
        self.runs.append(run)
        self.cluster.sleep(5)
        return run

    def follow(self, run):
        """Follow `next` until it is nothing, or a step for a person. Return the last run."""
        seen = []
        for _step in range(MAX_STEPS):
            command = run.report["next"]["command"] or ""
            is_vague = run.report["next"]["why"].startswith("Resolve the reason")
            assert command or not is_vague, f"`next` has no step:\n{self.transcript()}"
            if not command.startswith("ansible-playbook") or "<" in command or "schedule" in command:
                return run
            state = (command, self.commits(), self.processes())
            assert state not in seen, f"`next` goes in a circle:\n{self.transcript()}"
            seen.append(state)
            if run.report["result"]["status"] == "unfinished" and "p2p_busy_wait=6h" not in command:
                self.cluster.sleep(PATIENCE)
            run = self.type(command)
            assert run.report["result"]["status"] != "refused", f"`next` is refused:\n{self.transcript()}"
        raise AssertionError(f"`next` does not end:\n{self.transcript()}")

    def finish(self, line, preview=False, cancel_in=None):
        """Do a task as the manual says, and return the last run. An interrupted command is typed again."""
        if cancel_in:
            assert self.type(line, cancel_in).report is None, "the run has ended before its interruption"
        return self.follow(self.type(f"{line} --check" if preview else line))

    def transcript(self):
        return "\n".join(text for run in self.runs for text in (f"$ {run.line}", *run.plan_lines, *run.screen, ""))
