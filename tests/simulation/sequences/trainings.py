# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Declared trainings on a simulated machine. The runner is the real one, and only its loop is simulated."""

import dataclasses
import json
import os
import pathlib

from ansible_collections.ringrift.p2p.plugins.module_utils._node import training_services
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import BASE_PYTHON, STORE
from ansible_collections.ringrift.p2p.plugins.module_utils._trainer import code
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records, runner, startup
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _ownership
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import INIT, NEVER, PYTHON, Process, Program
from ansible_collections.ringrift.p2p.tests.support.work_folder import WorkFolder

ITERATION_SECONDS, TRIAL_SECONDS = 3000, 60
# The loop of a commit with this prefix can't export its games.
BROKEN_LOOP, EXPORT_ERROR = "e", "ERROR:minimal_alphazero:  export failed:"


# The runner polls a loop more often than this.
POLL_SECONDS = 240


@dataclasses.dataclass
class Loops:
    """How the simulated loops behave. A cluster has this as `loops`."""

    # The machines on which every trial fails, and those on which every installation does.
    unfit: set = dataclasses.field(default_factory=set)
    offline: set = dataclasses.field(default_factory=set)
    # For each machine, the time until which CUDA does not work.
    gpu_ready_at: dict = dataclasses.field(default_factory=dict)
    # The commits that pass their trial, but crash in every iteration.
    crashing_commits: set = dataclasses.field(default_factory=set)
    # What happens to the next iterations: "hang", "crash" or the number of a signal.
    faults: list = dataclasses.field(default_factory=list)
    # This returns the seconds that an iteration takes, from its number. None means ITERATION_SECONDS.
    duration: object = None


def start(machine):
    """Start the runner, unless it runs."""
    entry = runner.active_entry()
    if entry and not runners(machine):
        training = runner.Runner(entry, -1)
        training.try_again()
        Program(machine, [PYTHON, "-I", records.RUNNER], training.run, unit=startup.UNIT)


def runners(machine):
    return [process for process in machine.processes.values() if records.RUNNER in process.argv]


def replacements(cluster):
    loops = cluster.loops = Loops()
    # `rentals.py` replaces these parts of the operator's surroundings.
    cluster.ssh_error = lambda _node: None
    cluster.try_schedule = lambda _command: "The cluster is healthy."
    cluster.remote_commit = lambda name: cluster.newest_commit if name == "main" else None

    def install(entry, installation, _credential, _variables):
        if cluster.current.name in loops.offline:
            failure = {"msg": "git can't check out the commit: Could not resolve host", "cause": "network"}
            return {"failed": True, **failure, "done": [f"left an unfinished installation in {installation['root']}"]}
        os.makedirs(installation["folder"], exist_ok=True)
        WorkFolder(pathlib.Path(entry["base"], STORE, "simulated")).write({BASE_PYTHON: PYTHON})
        return {}

    def play(command, seconds, is_over=None):
        """Return the status of a loop that works for so long, which is None unless it has been killed."""
        loop = Process(cluster.current, command, cluster.program.pid if cluster.program else INIT)
        if seconds != NEVER:
            cluster.sleep(seconds)
        while seconds == NEVER and loop.status is None and not is_over():
            cluster.sleep(POLL_SECONDS)
        status = -9 if seconds == NEVER else loop.status
        loop.exit(0)
        return status

    def trial(version, command, work):
        if status := play(command, TRIAL_SECONDS):
            return status, "killed"
        if version["commit"].startswith(BROKEN_LOOP) or cluster.current.name in loops.unfit:
            return 0, EXPORT_ERROR
        work.write({"iter_001_eval_0f.json": {"games_played": 1}})
        return 0, ""

    def iteration(version, command, work, is_over):
        fault = loops.faults.pop(0) if loops.faults else None
        if not (work.path / "models/best.pth").exists():
            return 1, "ERROR:minimal_alphazero:Starting model not found"
        work.resume()
        seconds = loops.duration(len(work.rows) + 1) if loops.duration else ITERATION_SECONDS
        if status := play(command, NEVER if fault == "hang" else seconds, is_over):
            return status, "killed"
        if isinstance(fault, int):
            return -fault, f"its exit status was {-fault}"
        if fault == "crash" or version["commit"] in loops.crashing_commits:
            return 1, "RuntimeError: CUDA error: an illegal memory access was encountered"
        if version["commit"].startswith(BROKEN_LOOP) or cluster.fails_iterations:
            return 0, EXPORT_ERROR
        work.resume()
        work.finish(f"network {len(work.rows) + 1} of {cluster.current.name}", git_sha=version["commit"][:9])
        return 0, ""

    def execute(_runner, version, command, is_over, scratch=None):
        if "-c" in command:
            is_ready = cluster.now >= loops.gpu_ready_at.get(cluster.current.name, 0)
            return (0, "") if is_ready else (1, "RuntimeError: Error 802: system not yet initialized")
        options = training_services.options_of(command)
        if "--unknown" in options:
            return 2, "error: unrecognized arguments: --unknown"
        if "--check-files" in command:
            return 0, ""
        work = WorkFolder(pathlib.Path(options["--work-dir"]), lambda: cluster.now)
        return trial(version, command, work) if scratch else iteration(version, command, work, is_over)

    return [
        (code, "install", install),
        (code, "as_user", lambda _name, work: work()),
        (runner.Runner, "_execute", execute),
        (os, "killpg", lambda pid, number: cluster.current.kill(pid, 9)),
        (_ownership, "IDENTITY_FILE", str(cluster.folder / "identity")),
    ]


def _entries(cluster):
    with cluster.confined_to(None):
        paths = {name: cluster.folder / f"{name}{records.ENTRY}" for name in cluster.machines}
        return {name: json.loads(path.read_text()) for name, path in paths.items() if path.exists()}


def running_entry(cluster):
    """Return the entry of a training whose runner lives, or None."""
    return next((entry for name, entry in _entries(cluster).items() if runners(cluster.machines[name])), None)


def has_finished(cluster):
    """Return whether a machine has a training with its last iteration."""
    with cluster.confined_to(None):
        for name, entry in _entries(cluster).items():
            rows = (cluster.folder / f"{name}{records.work_folder(entry)}/metrics.jsonl").read_text().splitlines()
            if len(rows) >= entry["iterations"]:
                return True
    return False


def declared(cluster):
    """Return the entries in the operator's settings."""
    with cluster.confined_to(None):
        return json.loads((cluster.folder / "group_vars/p2p.yml").read_text())["p2p_trainings"]


def saved_iterations(cluster):
    """Return the iteration of each training's saved set."""
    with cluster.confined_to(None):
        paths = sorted((cluster.folder / "networks").glob("*/*/training.json"))
        found = [
            (json.loads(path.read_text()), json.loads((path.parent / "continue/set.json").read_text()))
            for path in paths
        ]
    # Of two series with one name, the worse one counts.
    return {owner["name"]: saved["iteration"] for owner, saved in sorted(found, key=lambda pair: -pair[1]["iteration"])}
