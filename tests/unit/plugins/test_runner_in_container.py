# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runner in a container, which has no systemd. Its scripts and processes are real, in namespaces of their own."""

import json
import os
import subprocess
import sys
import time
from pathlib import Path

import pytest

pytestmark = [pytest.mark.slow, pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount a private /etc")]

ROOT = Path(__file__).resolve().parents[3]
LOOP = ROOT / "tests/fixtures/fieldlike/ai_service/scripts/minimal_alphazero_loop.py"
STEP = """
import base64, json, pathlib, sys
from ansible_collections.ringrift.p2p.plugins.module_utils._trainer import steps
from ansible_collections.ringrift.p2p.plugins.module_utils._training import startup
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _node_code
startup.RESTART_SECONDS = 0.2
entry, program = json.loads(pathlib.Path("entry.json").read_text()), base64.b64encode(_node_code.runner()).decode()
sys.exit(steps.run({"step": sys.argv[1], "entry": entry, "runner": program, "at_once": True}, False).get("msg"))
"""
# Each loop records its start, and waits while the file `hold-trial` or `hold-lane` exists.
HOLD = """    kind = Path(options.work_dir).name.strip(".")
    if not options.check_files:
        with Path(options.work_dir).with_name("starts").open("a") as starts:
            starts.write(f"{kind} ")
        while Path(options.work_dir).with_name(f"hold-{kind}").exists():
            time.sleep(0.05)
        assert not Path(options.work_dir).with_name(f"crash-{kind}").exists()
"""
BOOT = """mount -t overlay none -o lowerdir=/etc,upperdir=upper,workdir=overlay /etc; mount -t tmpfs none /dev/shm
mkdir -p /etc/ringrift; touch /etc/ringrift/on-start booted; while :; do sleep 600 & wait; done"""
RUNNER, ANYTHING = "runner[.]pyz$", "runner[.]pyz|supervis[e]|alphazero[_]loop"


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


class Container:
    def __init__(self, folder, init):
        self.folder, self._init, code = folder, init, folder / ".code/a"
        for path in (code / "scripts", code / "venv/bin", folder / "lane/models"):
            path.mkdir(parents=True)
        anchor = "    loop = Loop(options)\n"
        (code / "scripts" / LOOP.name).write_text(LOOP.read_text().replace(anchor, HOLD + anchor))
        (code / "venv/bin/python").symlink_to(sys.executable)
        (folder / "lane/models/best.pth").write_text("first")
        entry = json.loads((ROOT / "tests/fixtures/training.json").read_text())["entry"]
        entry.update(name="lane", user="root", base=str(folder), hooks=[f"{folder}/onstart.sh"], iterations=1)
        entry["version"].update(code=str(code), options=[], gpus=[], variables="")
        (folder / "entry.json").write_text(json.dumps(entry))

    def run(self, *command):
        enter = ["nsenter", "-t", self._init, "-m", "-p", "-n", f"--wdns={self.folder}"]
        variables = {**os.environ, "PYTHONPATH": f"{ROOT}/playbooks/collections"}
        return subprocess.run([*enter, *command], env=variables, stdout=subprocess.PIPE, text=True, check=False)

    def step(self, name):
        assert self.run(sys.executable, "-c", STEP, name).returncode == 0

    def pids(self, pattern):
        return self.run("pgrep", "-f", pattern).stdout.split()

    def starts(self):
        path = self.folder / "starts"
        return path.read_text().split() if path.exists() else []

    def start_and_hold(self, kind):
        (self.folder / f"hold-{kind}").touch()
        self.step("start")
        wait_until(lambda: kind in self.starts())

    def kill_runner(self):
        """Kill the runner, and wait for its successor. That has its cordon just before it asks for the lock."""
        (killed,), cordon = self.pids(RUNNER), self.pids("train[_]runner")
        self.run("sh", "-c", f"kill -9 {killed}")
        wait_until(lambda: set(self.pids("train[_]runner")) - set(cordon))

    def finish(self):
        """Let the loops go on, and return the state once nothing of the training runs."""
        for path in self.folder.glob("hold-*"):
            path.unlink()
        wait_until(lambda: not self.pids(ANYTHING))
        return json.loads((self.folder / ".state.json").read_text())


@pytest.fixture
def container(tmp_path):
    for name in ("upper", "overlay"):
        (tmp_path / name).mkdir()
    namespaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    with subprocess.Popen([*namespaces, "bash", "-ec", BOOT], cwd=tmp_path) as process:
        try:
            wait_until((tmp_path / "booted").exists)
            yield Container(tmp_path, Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().strip())
        finally:
            process.kill()


def test_a_killed_runner_returns_and_lets_its_loop_finish(container):
    container.start_and_hold("lane")
    assert "train" not in container.run("pgrep", "-af", "supervis[e]").stdout
    container.kill_runner()
    container.kill_runner()
    state = container.finish()
    assert container.starts() == ["trial", "lane"]
    assert state["trusted"] == state["version"] is not None


def test_a_runner_that_is_killed_with_its_loop_repeats_the_iteration(container):
    container.start_and_hold("lane")
    container.run("sh", "-c", f"kill -9 {' '.join(container.pids(RUNNER) + container.pids('alphazero[_]loop'))}")
    container.finish()
    assert container.starts() == ["trial", "lane", "lane"]
    assert (container.folder / "lane/models/best.pth").read_text() == "first+1"


def test_a_runner_that_is_killed_in_its_trial_replaces_that(container):
    container.start_and_hold("trial")
    container.kill_runner()
    wait_until(lambda: container.starts() == ["trial", "trial"])
    assert len(container.pids("alphazero[_]loop")) == 1
    assert container.finish()["trusted"]


def test_a_stop_ends_everything(container):
    container.start_and_hold("lane")
    container.kill_runner()
    container.step("stop")
    container.step("remove")
    wait_until(lambda: not container.pids(ANYTHING))
    assert container.run("test", "-e", "/etc/ringrift-training").returncode


def test_a_runner_that_is_asked_to_exit_stays_down_as_under_systemd(container):
    container.start_and_hold("lane")
    container.run("sh", "-c", f"kill {container.pids(RUNNER)[0]}")
    wait_until(lambda: not container.pids("runner[.]pyz|supervis[e]"))


def test_a_runner_that_has_given_up_stays_down(container):
    (container.folder / "crash-trial").touch()
    container.step("start")
    assert container.finish()["error"]
    assert container.starts() == ["trial"]
