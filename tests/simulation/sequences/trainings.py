# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Declared trainings on a simulated machine. The runner is the real one, and only its loop is simulated."""

import json
import os
import pathlib

from ansible_collections.ringrift.p2p.plugins.module_utils._node import training_services
from ansible_collections.ringrift.p2p.plugins.module_utils._trainer import code
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records, runner, startup
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _ownership
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import PYTHON, Process, Program
from ansible_collections.ringrift.p2p.tests.support.work_folder import WorkFolder

ITERATION_SECONDS, TRIAL_SECONDS = 3000, 60
# The loop of a commit with this prefix can't export its games.
BROKEN_LOOP = "e"


def start(machine):
    """Start the runner, unless it runs."""
    entry = runner._entry()
    if entry and not runners(machine):
        Program(machine, [PYTHON, "-I", records.RUNNER], runner.Runner(entry, -1).run, unit=startup.UNIT)


def runners(machine):
    return [process for process in machine.processes.values() if records.RUNNER in process.argv]


def replacements(cluster):
    def install(_entry, installation, _credential):
        os.makedirs(installation["folder"], exist_ok=True)
        return {}

    def execute(_runner, version, command, is_over=lambda: False):
        options, is_broken = training_services.options_of(command), version["commit"].startswith(BROKEN_LOOP)
        if "--unknown" in options:
            return 2, "error: unrecognized arguments: --unknown"
        if "--check-files" in command:
            return 0, ""
        work = WorkFolder(pathlib.Path(options["--work-dir"]), lambda: cluster.now)
        loop, is_trial = Process(cluster.current, command, cluster.program.pid), work.path.name == records.TRIAL
        cluster.sleep(TRIAL_SECONDS if is_trial else ITERATION_SECONDS)
        if loop.status is not None:
            return loop.status, "killed"
        loop.exit(0)
        if is_broken or (cluster.fails_iterations and not is_trial):
            return 0, "ERROR:minimal_alphazero:  export failed:"
        if is_trial:
            work.write({"iter_001.npz": "data"})
        else:
            work.resume()
            work.finish(f"network {len(work.rows) + 1} of {cluster.current.name}", git_sha=version["commit"][:9])
        return 0, ""

    return [
        (code, "install", install),
        (runner.Runner, "_execute", execute),
        (os, "killpg", lambda pid, number: cluster.current.kill(pid, 9)),
        (_ownership, "IDENTITY_FILE", str(cluster.folder / "identity")),
    ]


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
