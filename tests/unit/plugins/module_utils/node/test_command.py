# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import command, procfs
from hypothesis import given, settings
from hypothesis import strategies as st


@pytest.mark.parametrize(
    ("argv", "executable", "expected"),
    [
        (["python3", "scripts/p2p_orchestrator.py", "--port", "8770"], "/usr/bin/python3.11", "orchestrator"),
        (
            ["python", "-u", "-X", "dev", "-W", "ignore", "/a/p2p_orchestrator.py"],
            "/usr/bin/python3.11",
            "orchestrator",
        ),
        (["python", "-uB", "/a/p2p_orchestrator.py"], None, "orchestrator"),
        (["python", "-m", "scripts.p2p_orchestrator"], None, "orchestrator"),
        (["python", "-um", "scripts.p2p_orchestrator"], None, "orchestrator"),
        (["renamed", "p2p_orchestrator.py"], "/opt/venv/bin/python3", "orchestrator"),
        (["python", "--", "p2p_orchestrator.py"], None, "orchestrator"),
        (["python3", "scripts/master_loop.py"], None, "manager"),
        (["python3", "scripts/p2p/p2p_supervisor.py"], None, "manager"),
        (["/bin/bash", "/root/p2p_keepalive.sh"], "/usr/bin/bash", "manager"),
        (["bash", "-eu", "-o", "pipefail", "/root/p2p-watchdog.sh"], None, "manager"),
        (["/usr/local/bin/ringrift-watchdog"], "/usr/local/bin/ringrift-watchdog", "manager"),
        (["vim", "scripts/p2p_orchestrator.py"], "/usr/bin/vim", None),
        (["python3", "-m", "pdb", "p2p_orchestrator.py"], None, None),
        (["python3", "-c", "import time", "p2p_orchestrator.py"], None, None),
        (["python3", "-um", "pylint", "p2p_orchestrator.py"], None, None),
        (["python3", "/usr/bin/pytest", "test_p2p_orchestrator.py"], None, None),
        (["python3", "old_p2p_orchestrator.py"], None, None),
        (["bash", "-c", "python3 scripts/p2p_orchestrator.py"], "/usr/bin/bash", None),
        (["bash", "-ec", "exec p2p_keepalive.sh"], None, None),
        (["sh", "p2p_orchestrator.py"], "/usr/bin/dash", None),
        (["sudo", "python3", "p2p_orchestrator.py"], "/usr/bin/sudo", None),
        (["python3", "p2p_orchestrator.py"], "/usr/bin/vim", None),
        (["tail", "-f", "p2p_keepalive.sh"], None, None),
        (["python3", "-"], None, None),
        (["python3"], None, None),
        ([], None, None),
        (None, None, None),
    ],
)
def test_a_process_is_classified_by_its_script(argv, executable, expected):
    assert command.kind_of(argv, executable, "0::/user.slice") == expected


def test_a_process_that_changed_its_title_is_recognized_by_its_cgroup():
    renamed = (["ringrift: hetzner-cpu1"], "/usr/bin/python3.11")
    assert command.kind_of(*renamed, "0::/system.slice/ringrift-p2p.service") == "orchestrator"
    assert command.kind_of(*renamed, "0::/system.slice/ringrift-p2p.service.d") is None
    assert command.kind_of(*renamed, None) is None


@pytest.mark.parametrize(
    ("argv", "executable", "name"),
    [
        (["python3", "/a/train.py", "--token", "hunter2"], "/usr/bin/python3", "train.py"),
        (["python3", "-c", "print('hunter2')"], "/usr/bin/python3.11", "python3"),
        (["curl", "-H", "Authorization: Bearer hunter2"], "/usr/bin/curl", "curl"),
        (["/bin/bash", "-c", "TOKEN=hunter2 run"], "/usr/bin/bash", "bash"),
        (["", "hunter2"], None, "a program without a name"),
        ([], None, "a program without a name"),
        (None, None, "a program without a name"),
        (["evil\x1b[2J\n"], None, "evil?[2J?"),
        (["x" * 500], None, "x" * 80),
    ],
)
def test_a_message_shows_the_program_but_never_its_arguments(argv, executable, name):
    assert command.program_name(argv, executable) == name


@settings(derandomize=True, max_examples=300, deadline=None)
@given(st.binary(max_size=200))
def test_any_command_line_can_be_classified(content):
    argv = procfs.parse_arguments(content)
    assert command.kind_of(argv) in (None, "orchestrator", "manager")
    assert command.program_name(argv).isprintable()


def test_a_command_runs_without_a_shell_and_reports_its_exit_status():
    done = command.run(
        ["sh", "-c", "cat; echo $WORD; pwd; echo oops >&2; exit 3"], 10, "/", {"WORD": "x y"}, input_text="in\n"
    )
    assert done == (3, "in\nx y\n/\n", "oops\n")
    assert command.run(["echo", "$HOME; id"], 10).output == "$HOME; id\n"
    with pytest.raises(FileNotFoundError):
        command.run(["/no/such/program"], 10)


def test_a_command_that_takes_too_long_times_out():
    begin = time.monotonic()
    with pytest.raises(TimeoutError, match="sleep: no answer within 0.2 s"):
        command.run(["sleep", "60"], 0.2)
    assert time.monotonic() - begin < 10


def test_a_command_can_be_run_as_another_user(user):
    assert command.run(["id", "-u"], 10, "/", actor=user).output == f"{user.uid}\n"
    assert command.run(["id", "-u"], 10).output == f"{os.geteuid()}\n"
