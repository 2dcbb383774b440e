# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The training and the schedule of the latest release continue through an upgrade. The tests build on each other.

They use a rented machine of their own, without a cluster.
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from pathlib import Path

import pytest
import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "releases"))

import history

# isort: split
import containers
import lab
import origin
import typed

import inventory

NODE = "vast-29129151"
HOME = Path(inventory.WORK, "home")
# The operator's checkout of the collection, from which the scheduled check runs.
COLLECTION, CRONTAB, NETWORKS = HOME / "ringrift.p2p", HOME / "crontab", HOME / "ringrift-networks"
# The scenario plays cron itself, so the machine that runs it keeps its own crontab.
CRONTAB_PROGRAM = f'#!/bin/sh\nif [ "$1" = -l ]; then cat {CRONTAB}; else cp "$1" {CRONTAB}; fi\n'


def play(playbook):
    done = typed.run(f"cd {shlex.quote(str(COLLECTION))} && ansible-playbook playbooks/{playbook}.yml")
    print(done.said)
    assert done.report["result"]["status"] == "done"


def scheduled_command():
    (line,) = (line for line in CRONTAB.read_text().splitlines() if not line.startswith("#"))
    return line.split(maxsplit=5)[5]


def runner():
    return containers.execute(NODE, "pgrep", "-f", "runner[.]pyz$").split()


def finished_on_node():
    return int(containers.execute(NODE, "sh", "-c", "find / -xdev -path '*/lane/metrics.jsonl' | xargs cat | wc -l"))


def assert_saves_a_later_iteration(command):
    """Run a scheduled check until it has saved an iteration that had not started yet."""
    awaited, deadline, iterations = finished_on_node() + 2, time.monotonic() + 300, []
    while len(iterations) < awaited:
        subprocess.run(["/bin/sh", "-c", command], env={"HOME": str(HOME), "PATH": "/usr/bin:/bin"}, check=False)
        assert time.monotonic() < deadline, (HOME / "p2p-checks.log").read_text()[-4000:]
        (network,) = NETWORKS.glob("*/*/continue/models/best.pth")
        # The stand-in appends the number of each iteration to its network.
        iterations = re.findall(r"\+(\d+)", network.read_text())
    assert iterations == [str(number + 1) for number in range(len(iterations))]


@pytest.fixture(scope="module", autouse=True)
def operator():
    shutil.rmtree(HOME, ignore_errors=True)
    (HOME / "bin").mkdir(parents=True)
    (HOME / "bin/crontab").write_text(CRONTAB_PROGRAM)
    (HOME / "bin/crontab").chmod(0o755)
    CRONTAB.touch()
    (HOME / "first.pth").write_text("first")
    lab.rent([NODE])
    entry = yaml.safe_load(inventory.hosts_file())["hosts"][NODE]
    linked = origin.CHECKOUT / "ai-service/config/distributed_hosts.yaml"
    linked.parent.mkdir(exist_ok=True)
    linked.write_text(yaml.safe_dump({"hosts": {NODE: entry}}))
    hosts_file = Path(inventory.FOLDER, "distributed_hosts.yaml")
    hosts_file.unlink()
    hosts_file.symlink_to(linked)
    training = {"node": NODE, "network": "~/first.pth", "iterations": 1000, "options": {"games-per-iter": 100}}
    settings = {"p2p_check_interval": 1800, "p2p_trainings": {"lane": training}, "p2p_pinned_seeds": []}
    Path(inventory.FOLDER, "group_vars", "p2p.yml").write_text(yaml.safe_dump(settings))
    shutil.rmtree(inventory.REPORTS, ignore_errors=True)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(HOME))
        patch.setenv("PATH", f"{HOME}/bin:{os.environ['PATH']}")
        patch.delenv("ANSIBLE_CONFIG")
        patch.delenv("ANSIBLE_COLLECTIONS_PATH", raising=False)
        yield


@pytest.fixture(scope="module")
def released():
    """Start a training with the release, and upgrade the checkout. Return the release's runner and its check."""
    history.source.extract(history.RELEASES[-1], COLLECTION)
    play("setup")
    started = runner(), scheduled_command()
    assert_saves_a_later_iteration(scheduled_command())
    shutil.rmtree(COLLECTION)
    COLLECTION.symlink_to(inventory.ROOT)
    return started


def test_the_check_of_the_release_saves_with_todays_code(released):
    first_runner, command = released
    assert_saves_a_later_iteration(command)
    assert runner() == first_runner


@pytest.mark.parametrize("playbook", ["stabilize", "setup"])
def test_after_a_run_of_today_one_check_saves_the_same_series(released, playbook):
    play(playbook)
    assert_saves_a_later_iteration(scheduled_command())
