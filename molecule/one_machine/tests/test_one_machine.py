# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One machine and one command are enough for a saved training. The tests stand in the order of the story."""

import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import pytest
import yaml

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))
import containers
import origin
import typed

import inventory

NODE = os.environ["LAB_NODES"]
HOME = Path(inventory.WORK, "home")
SETTINGS, HOSTS_FILE = Path(inventory.FOLDER, "group_vars", "p2p.yml"), Path(inventory.FOLDER, "distributed_hosts.yaml")
SET, CRONTAB = HOME / f"ringrift-networks/{NODE}/lane-1/continue", HOME / "crontab"
# The scenario plays cron itself, so the machine that runs it keeps its own crontab.
CRONTAB_PROGRAM = f"""#!/bin/sh
if [ "$1" != -l ]; then cp "$1" {CRONTAB}
elif [ -e {CRONTAB} ]; then cat {CRONTAB}
else echo no crontab >&2; exit 1
fi
"""
OF_A_CLUSTER = re.compile(r"(?i)quorum is|voters up|no agreed leader|nodes connected|token|tailscale|\bDOWN\b")


def play(words, status):
    run = typed.run(f"ansible-playbook playbooks/{words}")
    print(run.said)
    assert run.report["result"]["status"] == status, run.said
    assert not OF_A_CLUSTER.search(run.said)
    return run


def scheduled_check():
    """Run the command of the cron line, and return its report."""
    command = CRONTAB.read_text().splitlines()[-1].split(maxsplit=5)[5]
    subprocess.run(["/bin/sh", "-c", command], env={"HOME": str(HOME), "PATH": "/usr/bin:/bin"}, check=False)
    return json.loads(Path(inventory.REPORTS, "latest/report.json").read_text())


@pytest.fixture(scope="module", autouse=True)
def operator():
    shutil.rmtree(HOME, ignore_errors=True)
    (HOME / "bin").mkdir(parents=True)
    (HOME / "bin/crontab").write_text(CRONTAB_PROGRAM)
    (HOME / "bin/crontab").chmod(0o755)
    (HOME / "first.pth").write_text("first")
    containers.docker("network", "disconnect", containers.OVERLAY_NETWORK, containers.PREFIX + NODE)
    entry = yaml.safe_load(inventory.hosts_file())["hosts"][NODE]
    linked = origin.CHECKOUT / "ai-service/config/distributed_hosts.yaml"
    linked.parent.mkdir(exist_ok=True)
    linked.write_text(yaml.safe_dump({"hosts": {NODE: {key: entry[key] for key in entry if key != "tailscale_ip"}}}))
    HOSTS_FILE.unlink()
    HOSTS_FILE.symlink_to(linked)
    training = {"node": NODE, "network": "~/first.pth", "iterations": 3, "options": {"games-per-iter": 100}}
    SETTINGS.write_text(yaml.safe_dump({"p2p_check_interval": 1800, "p2p_trainings": {"lane": training}}))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(HOME))
        patch.setenv("PATH", f"{HOME}/bin:{os.environ['PATH']}")
        yield


def test_the_preview_shows_the_training_and_its_schedule():
    text = " ".join(play("setup.yml --check", "preview").said.split())
    assert f"lane: start on {NODE}" in text
    assert "schedule a check every 30 minutes" in text
    assert not CRONTAB.exists()


def test_one_command_starts_the_training_and_its_saving():
    run = play("setup.yml", "done")
    assert run.report["after"]["has_cluster"] is False
    assert "*/30 " in CRONTAB.read_text()


def test_the_scheduled_check_brings_the_finished_network():
    deadline = time.monotonic() + 240
    while "TRAINING_LOOP.finished" not in str((report := scheduled_check())["after"]["findings"]):
        assert time.monotonic() < deadline, (HOME / "p2p-checks.log").read_text()[-4000:]
    (finished,) = (item for item in report["after"]["findings"] if item["code"] == "TRAINING_LOOP")
    assert f"{SET}/models/best.pth" in finished["evidence"][0]
    assert "give the machine up" in finished["remedy"]
    assert (SET / "models/best.pth").read_text() == "first+1+2+3"
    assert "NOT SAVED" not in (HOME / "p2p-checks.log").read_text().rpartition("copy ")[2]


def test_after_its_stop_the_machine_is_free_and_not_broken():
    SETTINGS.write_text("p2p_trainings: {}\n")
    assert "The stop of lane is done" in " ".join(play("stabilize.yml", "done").said.split())
    assert not play("stabilize.yml", "done").report["changes"]
    assert not OF_A_CLUSTER.search(typed.run("ansible-playbook playbooks/status.yml").said)
