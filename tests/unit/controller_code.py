# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's functions that tests of node code need, such as the rendering of a node's files.

`make matrix` runs those tests with a node's Python, which can't import the controller's code. It passes the
controller's Python in P2P_CONTROLLER_PYTHON, and these functions then run in a process of that one.
"""

from __future__ import annotations

import functools
import importlib
import os
import pickle
import subprocess
import sys
from pathlib import Path

COLLECTION = "ansible_collections.ringrift.p2p"
COLLECTIONS_PATH = Path(__file__).resolve().parents[2] / "playbooks" / "collections"
# Python 3.10 reads no newer one.
PICKLE_PROTOCOL = 5


def _on_controller(function):
    @functools.wraps(function)
    def call(*arguments):
        python = os.environ.get("P2P_CONTROLLER_PYTHON")
        if not python:
            return function(*arguments)
        done = subprocess.run(
            [python, "-m", f"{COLLECTION}.tests.unit.controller_code", function.__name__],
            input=pickle.dumps(arguments, PICKLE_PROTOCOL),
            stdout=subprocess.PIPE,
            env={"PYTHONPATH": str(COLLECTIONS_PATH)},
            check=True,
        )
        return pickle.loads(done.stdout)

    return call


def _module(name):
    return importlib.import_module(f"{COLLECTION}.plugins.plugin_utils.{name}")


@_on_controller
def validate(observation, name):
    """Return an observation as the controller accepts it."""
    return _module("_facts._validation").validate(observation, name)


@_on_controller
def render(template, values):
    """Return the text of one of a node's files."""
    return _module("_desired._rendering")._templates().get_template(template).render(values)


@_on_controller
def undo_archive():
    """Return the content of undo.pyz."""
    return _module("_desired._node_code").undo()


@_on_controller
def lock_guard_archive():
    """Return the content of lock_guard.pyz."""
    return _module("_desired._node_code").lock_guard()


@_on_controller
def keeper_holds_jobs(observation, planned_files):
    """Return the plan's prediction of whether the keeper holds the node's jobs through a restart."""
    return _module("_run.plan._restart_effects").keeper_holds_jobs(observation, planned_files)


@_on_controller
def pip_install(observation, arguments, replaces_torch):
    """Return the command that a finding suggests, from a part of an observation."""
    complete = importlib.import_module(f"{COLLECTION}.tests.support.completion").observation(observation)
    return str(_module("_diagnosis._commands").pip_install(complete, arguments, replaces_torch))


if __name__ == "__main__":
    result = globals()[sys.argv[1]](*pickle.load(sys.stdin.buffer))
    pickle.dump(result, sys.stdout.buffer, PICKLE_PROTOCOL)
