# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Duplicate orchestrators among real processes, in a PID namespace that keeps the test away from all others."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import secrets
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import processes

HERE = Path(__file__).resolve().parent
SCENES = ("bystanders", "duplicates", "stubborn", "unmanaged", "container", "holder")


@pytest.fixture(scope="module")
def scenes(isolation):
    # A scan reports variables of the orchestrators, so they must not inherit any from whoever runs the tests.
    reported = processes.public_environment(os.environ)
    environment = {name: value for name, value in os.environ.items() if name not in reported}
    with tempfile.TemporaryDirectory() as work:
        done = subprocess.run(
            [*isolation, sys.executable, str(HERE / "process_lab.py"), work, *SCENES],
            capture_output=True,
            encoding="utf-8",
            env=environment,
            check=False,
        )
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


@pytest.mark.parametrize(
    ("scene", "ended", "left"),
    [
        ("bystanders", [], ["inline", "only", "pager", "shell", "training"]),
        ("duplicates", ["child", "first", "forking"], ["service"]),
        ("stubborn", ["stubborn"], ["service"]),
        ("unmanaged", ["second"], ["first"]),
        ("container", ["other"], ["contained", "service"]),
        ("holder", ["first"], ["holder"]),
    ],
)
def test_exactly_the_other_orchestrators_are_ended(scenes, scene, ended, left):
    found = scenes[scene]
    assert (found["ended"], found["left"], found["again"]) == (ended, left, [])


def test_the_services_orchestrator_is_recognized_and_shown_without_secrets(scenes):
    assert scenes["duplicates"]["service"] == [{"RINGRIFT_TOKEN": secrets.MASK}]


def orchestrator(pid, ppid=1, ticks=None, **facts):
    return {
        "pid": pid,
        "ppid": ppid,
        "start_ticks": ticks or pid,
        "kind": "orchestrator",
        "service": False,
        "holds_lock": False,
        "executable": "/usr/bin/python3",
        "pid_namespace": "here",
        "argv": ["python3"],
        **facts,
    }


def test_children_belong_to_the_family_of_their_root():
    found = processes.families(
        [
            orchestrator(12, 11),
            orchestrator(11, 10),
            orchestrator(10),
            orchestrator(20),
            {**orchestrator(30), "kind": "manager"},
        ]
    )
    assert [[process["pid"] for process in family] for family in found] == [[10, 11, 12], [20]]


def test_a_process_with_an_unreadable_executable_is_not_ended():
    choice = processes.choose([orchestrator(10, service=True), orchestrator(20, executable=None)], "here")
    assert choice["end"] == []
    assert [(item["pid"], item["foreign"]) for item in choice["refused"]] == [(20, False)]


def test_a_later_process_with_the_same_pid_is_not_ended():
    with subprocess.Popen(["sleep", "60"]) as other:
        ended = {"pid": other.pid, "argv": ["python3", "p2p_orchestrator.py"], "start_ticks": 1, "kind": "orchestrator"}
        result = processes.terminate(ended, 0.1, 0.1)
        survived = other.poll() is None
        other.kill()
    assert survived
    assert (result["error"], result["signal"]) == (None, None)


def test_a_process_that_became_another_program_is_not_ended():
    with subprocess.Popen(["sleep", "60"]) as other:
        now = processes.read_process(other.pid)
        result = processes.terminate({**now, "kind": "orchestrator"}, 0.1, 0.1)
        survived = other.poll() is None
        other.kill()
    assert survived
    assert result["error"]


def test_only_variables_of_the_orchestrator_are_shown_without_secrets():
    environment = {
        "RINGRIFT_CLUSTER_AUTH_TOKEN": "x",
        "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": "/etc/t",
        "P2P_PASSWORD": "y",
        "P2P_SOMETHING_NEW": "z",
        "PYTHONPATH": "/a",
        "HOME": "/root",
        "RINGRIFT_NODE_ID": "n",
    }
    assert processes.public_environment(environment) == {
        "RINGRIFT_CLUSTER_AUTH_TOKEN": secrets.MASK,
        "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": "/etc/t",
        "P2P_PASSWORD": secrets.MASK,
        "P2P_SOMETHING_NEW": secrets.MASK,
        "PYTHONPATH": "/a",
        "RINGRIFT_NODE_ID": "n",
    }
