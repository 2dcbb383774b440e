# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A training's life on one machine, from the first status to the retirement. The tests are in the story's order."""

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
import image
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
OF_A_CLUSTER = re.compile(r"(?i)\b(quorum|leader|voters?|seeds?|token|tailscale|DOWN)\b(?!=)|nodes connected")


def play(words, status=None):
    run = typed.run(f"ansible-playbook playbooks/{words}")
    print(run.said)
    assert run.report["result"]["status"] == status if status else run.status == 0, run.said
    assert not OF_A_CLUSTER.search(run.said)
    return run


def scheduled_check():
    """Run the command of the cron line, and return its report."""
    command = CRONTAB.read_text().splitlines()[-1].split(maxsplit=5)[5]
    subprocess.run(["/bin/sh", "-c", command], env={"HOME": str(HOME), "PATH": "/usr/bin:/bin"}, check=False)
    return json.loads(Path(inventory.REPORTS, "latest/report.json").read_text())


def declare(iterations):
    training = {"node": NODE, "network": "~/first.pth", "iterations": iterations, "options": {"games-per-iter": 100}}
    SETTINGS.write_text(yaml.safe_dump({"p2p_check_interval": 1800, "p2p_trainings": {"lane": training}}))


def check_until(holds):
    """Repeat the scheduled check until its report has the expected state, and return that state."""
    deadline = time.monotonic() + 240
    while not holds(after := scheduled_check()["after"]):
        assert time.monotonic() < deadline, (HOME / "p2p-checks.log").read_text()[-4000:]
    return after


def has_proved(commit):
    return lambda after: [(item["commit"], item["next_commit"]) for item in after["trainings"]] == [(commit, "")]


def saved_iteration():
    return json.loads((SET / "set.json").read_text())["iteration"]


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
    SETTINGS.write_text("p2p_check_interval: 1800\n")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(HOME))
        patch.setenv("PATH", f"{HOME}/bin:{os.environ['PATH']}")
        yield


def test_an_empty_machine_is_unused():
    assert "unused" in play("status.yml").said
    assert "p2p_trainings" in play("stabilize.yml", "refused").report["next"]["why"]


def test_the_preview_shows_the_training_and_its_schedule():
    declare(iterations=10)
    text = " ".join(play("setup.yml --check", "preview").said.split())
    assert f"lane: start on {NODE}" in text
    assert "schedule a check every 30 minutes" in text
    assert not CRONTAB.exists()


def test_one_command_starts_the_training_and_its_saving():
    run = play("setup.yml", "done")
    assert run.report["after"]["has_cluster"] is False
    assert "*/30 " in CRONTAB.read_text()


def test_the_estimate_for_the_disk_does_not_hold_up_a_training_that_has_begun():
    declare(iterations=50000)
    play("stabilize.yml", "done")


def test_an_update_to_a_branch_and_its_undo():
    first = origin.git("rev-parse", "HEAD")
    check_until(lambda after: after["trainings"][0]["saved_iteration"])
    origin.git("checkout", "--quiet", "-b", "draft")
    draft = origin.publish(image.base(print))
    origin.git("checkout", "--quiet", "main")

    assert draft[:7] in play("update.yml -e orchestrator_revision=draft", "done").said
    check_until(has_proved(draft))
    assert first[:7] in play("rollback.yml", "done").said
    check_until(has_proved(first))


def test_an_uninstall_saves_the_training_and_removes_the_check():
    run = typed.run("ansible-playbook playbooks/uninstall.yml")
    deadline = time.monotonic() + 240
    while run.report["result"]["status"] == "unfinished":
        assert "diagnose" in CRONTAB.read_text()
        assert time.monotonic() < deadline, run.said
        run = typed.run(run.next)
    assert run.report["result"]["status"] == "done", run.said
    assert not OF_A_CLUSTER.search(run.said)
    assert "diagnose" not in CRONTAB.read_text()
    assert "minimal_alphazero_loop" not in containers.docker("top", containers.PREFIX + NODE)


def test_the_training_continues_and_the_check_brings_its_network():
    last = saved_iteration() + 2
    declare(last)
    play("stabilize.yml", "done")
    after = check_until(lambda after: "TRAINING_LOOP.finished" in str(after["findings"]))
    (finished,) = (item for item in after["findings"] if item["code"] == "TRAINING_LOOP")
    assert f"{SET}/models/best.pth" in finished["evidence"][0]
    assert "give the machine up" in finished["remedy"]
    assert (SET / "models/best.pth").read_text() == "+".join(["first", *map(str, range(1, last + 1))])
    assert "NOT SAVED" not in (HOME / "p2p-checks.log").read_text().rpartition("copy ")[2]


def test_after_its_stop_the_machine_is_free_and_not_broken():
    SETTINGS.write_text("p2p_check_interval: 1800\np2p_trainings: {}\n")
    assert "The stop of lane is done" in " ".join(play("stabilize.yml", "done").said.split())
    assert not play("stabilize.yml", "done").report["changes"]
    play("status.yml")


def test_the_retirement_of_the_last_machine_leaves_nothing():
    play(f"stabilize.yml -e p2p_gone={NODE}", "refused")
    containers.docker("kill", containers.PREFIX + NODE)
    findings = scheduled_check()["after"]["findings"]
    assert [item["cause_name"] for item in findings if item["severity"] != "info"] == ["MACHINE_SILENT"]
    assert play(f"stabilize.yml -e p2p_gone={NODE}", "done").report["next"]["why"] == "nothing"
    assert "diagnose" not in CRONTAB.read_text()


def test_work_on_the_controller_needs_no_member():
    play("status.yml")
    play("diagnose.yml", "checked")
    play("schedule.yml -e p2p_check_interval=0")
    play("uninstall.yml", "done")
