# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade from the latest release restarts nothing. The tests build on each other."""

from __future__ import annotations

import os
import re
import sys
import time
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "releases"))

import history

# isort: split
import containers
import lab
from typed import run

import inventory

NODES = os.environ["LAB_NODES"].split()
LATEST = history.RELEASES[-1]
# The release puts these under its keeper and systemd. It protects the other systemd nodes with a watcher.
KEPT_VOTER, KEPT_WORKER = "nebius-backbone-1", "lambda-gh200-5"
WATCHED_WORKER = "nebius-h100-1"
ORCHESTRATOR, TRAINING = r"^\S*python3? scripts/p2p_orchestrator\.py ", r"ringrift-training_jobs$"


def processes(snapshot, pattern):
    """Return the PID and start time of each node's matching processes."""
    return {
        node: {key for key, line in taken["processes"].items() if re.search(pattern, line)}
        for node, taken in snapshot.items()
    }


def operators_files(snapshot):
    return {
        (node, path): content
        for node, taken in snapshot.items()
        for path, content in taken["files"].items()
        if history.OPERATORS.match(path)
    }


@pytest.fixture(scope="module")
def original():
    # Until then, a disconnected node is reported as starting.
    time.sleep(inventory.JOIN_GRACE)
    return lab.snapshot()


@pytest.fixture(scope="module")
def released(original):
    """Return the snapshot of the nodes after the release's `stabilize` and `protect`."""
    settings = {node: {} for node in NODES}
    settings[KEPT_VOTER] = {"orchestrator_environment": {"RINGRIFT_LOG_LEVEL": "debug"}}
    settings[KEPT_WORKER] = history.TRAINING_SETTINGS
    history.play(history.Run(LATEST, settings))
    history.play(history.Run(LATEST, settings, playbook="protect"))
    return lab.snapshot()


def test_the_release_has_set_the_cluster_up_under_systemd(released):
    for node in (KEPT_VOTER, KEPT_WORKER):
        start = containers.execute(node, "systemctl", "show", "--property=ExecStart", "ringrift-p2p")
        assert "/etc/ringrift/keeper" in start
    assert all(processes(released, ORCHESTRATOR).values())
    assert {node for node, found in processes(released, TRAINING).items() if found} == {KEPT_WORKER, WATCHED_WORKER}


@pytest.mark.parametrize("playbook", ["diagnose", "stabilize", "protect"])
def test_a_run_of_today_restarts_nothing(released, playbook):
    done = run(f"ansible-playbook ringrift.p2p.{playbook}")
    assert done.status == 0, done.said[-8000:]
    assert done.report["after"]["connected"] == len(NODES), done.said[-8000:]
    # `protect` may bring the files of the protection up to date.
    assert playbook == "protect" or not done.report["changes"], done.said[-8000:]
    now = lab.snapshot()
    assert processes(now, ORCHESTRATOR) == processes(released, ORCHESTRATOR), done.said[-8000:]
    assert processes(now, TRAINING) == processes(released, TRAINING), done.said[-8000:]


def test_a_rollback_undoes_the_runs_of_the_release(original, released):
    assert operators_files(released) != operators_files(original)
    done = run("ansible-playbook ringrift.p2p.rollback -e p2p_run=0 -e p2p_busy=restart")
    assert done.status == 0, done.said[-8000:]
    assert operators_files(lab.snapshot()) == operators_files(original)
