# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A training outlives its machine. The tests stand in the order of the story."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import pytest

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))

import broken
import containers
import origin
import topology
import typed

import inventory

MACHINE, UNFIT, CONTAINER = "lambda-gh200-1", "vultr-a100-20gb", "vast-29129151"
HOME = Path(inventory.WORK, "home")
SETTINGS = Path(inventory.FOLDER, "group_vars", "p2p.yml")
HOSTS_FILE = Path(inventory.FOLDER, "distributed_hosts.yaml")
LOOP = origin.CHECKOUT / "ai-service/scripts/minimal_alphazero_loop.py"
SAVED = HOME / f"ringrift-networks/{MACHINE}/lane-1/continue/metrics.jsonl"


def on(name, script):
    return containers.execute(name, "sh", "-c", script, check=False).strip()


def lab(*words):
    subprocess.run([sys.executable, os.environ["LAB"], *words], check=True)


def play(words, status="done"):
    run = typed.run(f"ansible-playbook playbooks/{words}")
    print(run.said)
    assert run.report["result"]["status"] == status, run.said
    return run


def declare(text):
    SETTINGS.write_text(re.sub(r"(?m)^p2p_trainings:.*\n", "", SETTINGS.read_text()) + f"p2p_trainings: {text}\n")


def entry(node):
    return f"{{lane: {{node: {node}, network: ~/first.pth, iterations: 500, options: {{games-per-iter: 50}}}}}}"


def rows(name):
    folder = topology.nodes(topology.load())[name].path.removesuffix("/ai-service")
    return [json.loads(line) for line in on(name, f"cat {folder}-trainings/lane/metrics.jsonl").splitlines()]


def next_row(name, commit=""):
    count, deadline = len(rows(name)), time.monotonic() + 120
    while len(found := rows(name)) <= count or not commit.startswith(found[-1]["git_sha"] if commit else ""):
        assert time.monotonic() < deadline, on(name, "ps -ef; tail /etc/ringrift-training/entry.json")
        time.sleep(1)
    return found[-1]


def runner(name):
    return on(name, "pgrep -f 'runner[.]pyz$'")


def publish(export_works):
    """Publish a loop that can export its games or not. It never can with the variable LOOP_IS_UNFIT."""
    condition = f"{export_works} and 'LOOP_IS_UNFIT' not in __import__('os').environ"
    LOOP.write_text(re.sub(r"EXPORT_WORKS = .*", f"EXPORT_WORKS = {condition}", LOOP.read_text()))
    lab("publish")
    origin.git("update-ref", "refs/remotes/origin/main", "HEAD")
    return origin.git("rev-parse", "HEAD")


@pytest.fixture(scope="module", autouse=True)
def operator():
    shutil.rmtree(HOME, ignore_errors=True)
    HOME.mkdir()
    (HOME / "first.pth").write_text("first")
    linked = origin.CHECKOUT / "ai-service/config/distributed_hosts.yaml"
    linked.parent.mkdir(exist_ok=True)
    linked.write_text(
        inventory.hosts_file().replace("\np2p_voters:\n", "\npreferred_leader: hetzner-cpu1\np2p_voters:\n")
    )
    HOSTS_FILE.unlink()
    HOSTS_FILE.symlink_to(linked)
    for name in os.environ["LAB_NODES"].split():
        inventory.set_variables(name, orchestrator_environment=broken.COMMON_ENVIRONMENT)
    SETTINGS.write_text("orchestrator_autostart: true\np2p_soak: 5\n")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(HOME))
        patch.setenv("RINGRIFT_CLUSTER_AUTH_TOKEN_FILE", str(HOME / "token"))
        yield


def test_a_loop_that_cannot_export_fails_the_set_up_with_its_error():
    publish(export_works=False)
    declare(entry(MACHINE))
    assert "export failed" in " ".join(play("setup.yml", "failed").said.split())
    assert not runner(MACHINE) and not rows(MACHINE)


def test_an_update_starts_it_as_the_user_and_behind_a_cordon():
    commit = publish(export_works=True)
    play("update.yml")
    next_row(MACHINE, commit)
    assert on(MACHINE, f"ps -o user= -p {runner(MACHINE)}") == "ubuntu"
    assert on(MACHINE, "pgrep -f 'train[_]runner'")
    assert on(MACHINE, "pgrep -f 'p2p[_]orchestrator.*--training-only'")
    assert "role: trainer" in on(MACHINE, ". /etc/ringrift/p2p.conf; cat $RINGRIFT_NODE_ROLE_CONFIG </dev/null")


def test_an_update_costs_no_iteration():
    process, commit = runner(MACHINE), publish(export_works=True)
    play("update.yml")
    last = next_row(MACHINE, commit)["iteration"]
    assert runner(MACHINE) == process
    assert [row["iteration"] for row in rows(MACHINE)][:last] == list(range(1, last + 1))


def test_it_survives_a_reboot():
    lab("restart", MACHINE)
    next_row(MACHINE)


def test_a_move_to_a_machine_that_fails_its_trial_costs_no_iteration():
    process = runner(MACHINE)
    declare(entry(UNFIT))
    inventory.set_variables(UNFIT, orchestrator_environment={**broken.COMMON_ENVIRONMENT, "LOOP_IS_UNFIT": "1"})
    said = " ".join(play("stabilize.yml -e p2p_busy=restart", "failed").said.split())
    assert f"it stays on {MACHINE}, because on {UNFIT} the trial has failed" in said
    assert runner(MACHINE) == process
    assert not on(UNFIT, "ls /etc/ringrift-training 2>/dev/null; pgrep -f 'alphazero[_]loop'")
    last = next_row(MACHINE)["iteration"]
    assert [row["iteration"] for row in rows(MACHINE)][:last] == list(range(1, last + 1))
    declare(entry(MACHINE))
    inventory.set_variables(UNFIT, orchestrator_environment=broken.COMMON_ENVIRONMENT)


def test_one_edit_and_one_command_continue_it_in_a_container_without_tailscale():
    typed.run("ansible-playbook playbooks/stabilize.yml")
    saved = [json.loads(line) for line in SAVED.read_text().splitlines()]
    containers.docker("rm", "-f", containers.PREFIX + MACHINE)
    lab("rent", CONTAINER)
    containers.docker("network", "disconnect", containers.OVERLAY_NETWORK, containers.PREFIX + CONTAINER)
    HOSTS_FILE.write_text(
        re.sub(rf"(  {CONTAINER}:\n(?:    .*\n)*?)    tailscale_ip: .*\n", r"\1", HOSTS_FILE.read_text())
    )
    declare(entry(CONTAINER))
    # The other nodes must have missed its heartbeats.
    time.sleep(45)
    run = play(f"stabilize.yml -e p2p_gone={MACHINE}")
    assert (
        f"after iteration {len(saved)}" in run.said
        and "ONLY_TRAINS" in run.report["after"]["nodes"][CONTAINER]["findings"]
    )
    next_row(CONTAINER)
    continued = rows(CONTAINER)
    assert saved and continued[: len(saved)] == saved
    assert continued[len(saved)]["estimated_elo"] == saved[-1]["estimated_elo"] + 20


def test_it_returns_with_its_container():
    lab("restart", CONTAINER)
    next_row(CONTAINER)


def test_a_killed_runner_returns_in_its_container():
    process = runner(CONTAINER)
    on(CONTAINER, f"kill -9 {process}")
    # The first row may be that of the loop that has survived.
    next_row(CONTAINER)
    last = next_row(CONTAINER)["iteration"]
    assert runner(CONTAINER) not in ("", process)
    assert [row["iteration"] for row in rows(CONTAINER)][:last] == list(range(1, last + 1))


def test_a_second_run_changes_nothing_and_saves_to_the_same_series():
    process, count = runner(CONTAINER), len(rows(CONTAINER))
    run = play("stabilize.yml")
    assert {item["kind"] for kinds in run.report["change_kinds"].values() for item in kinds} <= {"model_copied"}
    assert runner(CONTAINER) == process and len(SAVED.read_text().splitlines()) >= count
    assert run.report["after"]["connected"] == run.report["after"]["expected"] == 3


def test_an_empty_setting_stops_and_saves_it():
    declare("{}")
    typed.run("ansible-playbook playbooks/stabilize.yml -e p2p_busy=restart")
    assert not on(
        CONTAINER, "pgrep -f 'runner[.]pyz|[.]/supervis[e]|train[_]runner|alphazero[_]loop'; ls /etc/ringrift-training"
    )
    assert "ringrift-training" not in on(CONTAINER, "cat /root/onstart.sh")
    assert len(SAVED.read_text().splitlines()) == len(rows(CONTAINER))
