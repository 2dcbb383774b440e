# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An assistant starts a run in the background and reads its result, although its own shell is killed."""

from __future__ import annotations

import json
import os
import re
import shlex
import signal
import subprocess
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _unfinished_runs
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

INSTRUCTIONS = (fake_nodes.ROOT / "docs" / "assistant.md").read_text(encoding="utf-8")
# `set -m` gives the run its own process group. macOS has no `setsid`.
(DOCUMENTED,) = re.findall(r"^bash -c .*nohup.*$", INSTRUCTIONS, re.MULTILINE)
BACKGROUND = re.sub(r"ansible-playbook [^;]+", "{command}", DOCUMENTED).replace("~/p2p-run.log", "run.log")


def start_shell(nodes, template):
    """Start a shell as an assistant's tool does: in its own process group, and without a terminal."""
    command = f"{shlex.quote(sys.executable)} -m ansible playbook ringrift.p2p.stabilize -i inventory/p2p.yml"
    environment = {
        **os.environ,
        "ANSIBLE_CONFIG": str(fake_nodes.ROOT / "ansible.cfg"),
        "ANSIBLE_CONNECTION_PLUGINS": str(nodes.folder / "plugins" / "connection"),
        "RECORDED_FOLDER": str(nodes.folder),
    }
    script = f"{template.format(command=command)}; sleep 300"
    return subprocess.Popen(["sh", "-c", script], cwd=nodes.folder, env=environment, start_new_session=True)


def wait_until(condition):
    deadline = time.monotonic() + 180
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def kill_once_the_run_has_begun(nodes, shell):
    try:
        wait_until(lambda: list(nodes.folder.glob(f"reports/{_unfinished_runs.PREFIX}*")))
    finally:
        os.killpg(shell.pid, signal.SIGKILL)
        shell.wait()


@pytest.mark.slow
def test_a_run_in_the_background_outlives_its_shell(tmp_path):
    nodes, log = fake_nodes.Nodes(tmp_path, 5), tmp_path / "run.log"
    kill_once_the_run_has_begun(nodes, start_shell(nodes, BACKGROUND))
    wait_until(lambda: "exit status" in log.read_text())
    *_lines, summary, status = log.read_text().splitlines()
    assert status == "exit status 0", log.read_text()
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert summary.endswith(f" verdict={report['verdict']} result={report['result']['status']}")
    assert report["run"]["unfinished"] == []
    assert not list(tmp_path.glob(f"reports/{_unfinished_runs.PREFIX}*"))


@pytest.mark.slow
def test_the_run_after_a_killed_one_says_so(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, 5)
    kill_once_the_run_has_begun(nodes, start_shell(nodes, "{command}"))
    outputs = [nodes.play(name)["output"] for name in ("diagnose", "stabilize", "diagnose")]
    assert ["was killed" in output for output in outputs] == [True, True, False]


def test_a_run_that_is_still_running_is_not_taken_for_a_killed_one(tmp_path):
    _unfinished_runs.mark(str(tmp_path), "rollback", os.getpid())
    (tmp_path / f"{_unfinished_runs.PREFIX}1.json").write_text("{")
    for _run in range(2):
        (sentence,) = _unfinished_runs.describe(str(tmp_path), own_pid=0, forget=True)
        assert "is still running" in sentence
