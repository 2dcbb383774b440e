# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An undo and a removal work while something else is wrong, and take back nothing but what was asked for."""

from __future__ import annotations

import json
import os
import pathlib
import signal

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import controller
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import BAD_COMMIT, MAC

pytestmark = pytest.mark.slow

PLAY = "ansible-playbook playbooks/"
UPDATE, ROLLBACK, UNINSTALL = (f"{PLAY}{name}.yml" for name in ("update", "rollback", "uninstall"))
COORDINATOR = "Environment=RINGRIFT_IS_COORDINATOR=true\n"


@pytest.fixture
def operator():
    """Return the operator of a cluster that has had an update before, so that an undo could go too far."""
    with simulation.at_work() as operator:
        operator.type(f"{PLAY}setup.yml")
        operator.push()
        operator.type(UPDATE)
        operator.cluster.sleep(600)
        yield operator


def status(run):
    return run.report["result"]["status"]


def retire(operator, name):
    operator.cluster.machines[name].power_off()
    operator.cluster.sleep(600)
    assert status(operator.type(f"{PLAY}stabilize.yml -e p2p_gone={name}")) == "done", operator.transcript()


# --- one node can't stop the undo ---


@pytest.mark.parametrize("by_id", [True, False], ids=["undo", "plain rollback"])
def test_a_failed_preview_is_not_stored_and_its_node_follows_later(operator, monkeypatch, by_id):
    old, new = operator.cluster.newest_commit, operator.push()
    undo, run_module = operator.type(UPDATE).undo, controller.Run._module

    def fail_on_one_node(run, task, arguments):
        if task.node == "lambda-3" and task.action.endswith("node_config"):
            return {"failed": True, "msg": "index.lock exists", "exception": object()}
        return run_module(run, task, arguments)

    with monkeypatch.context() as patch:
        patch.setattr(controller.Run, "_module", fail_on_one_node)
        assert status(operator.type(undo if by_id else ROLLBACK)) == "unfinished", operator.transcript()
    assert operator.on(new) == ["lambda-3"]
    stored = json.loads((operator.cluster.folder / "reports/rollback.json").read_text())
    assert stored["nodes"]["lambda-3"]["preview"] == {}
    assert status(operator.type(undo if by_id else ROLLBACK)) == "done", operator.transcript()
    assert operator.on(old) == list(operator.nodes)


@pytest.mark.parametrize("by_id", [True, False], ids=["undo", "plain rollback"])
@pytest.mark.parametrize("single", ["nebius-2", "lambda-3", "hetzner-4"])
def test_a_rollback_of_one_node_does_not_forget_an_interrupted_one(operator, by_id, single):
    old, _new = operator.cluster.newest_commit, operator.push()
    undo = operator.type(UPDATE).undo
    command = undo if by_id else ROLLBACK
    assert operator.type(command, cancel_in=("orchestrator_service", 0, 0)).report is None
    operator.type(f"{command} -l {single}")
    assert status(operator.type(command)) == "done", operator.transcript()
    assert operator.on(old) == list(operator.nodes), operator.transcript()


# --- an undo takes back one change ---


def test_the_undo_of_an_update_in_two_runs_takes_back_both(operator):
    old, _new = operator.cluster.newest_commit, operator.push()
    operator.type(f"{UPDATE} -l lambda-3")
    undo = operator.type(UPDATE).undo
    assert "rollback" in undo
    operator.type(undo)
    assert operator.on(old) == list(operator.nodes)


def test_the_undo_of_a_return_to_an_earlier_commit_does_not_go_beyond_it(operator):
    earlier, later = operator.cluster.newest_commit, operator.push()
    operator.start_training("hetzner-4", 1500)
    operator.type(UPDATE)
    undo = operator.type(f"{UPDATE} -e orchestrator_revision={earlier[:7]}").undo
    operator.cluster.sleep(1800)
    operator.type(undo)
    assert (operator.on(earlier), len(operator.on(later))) == (["hetzner-4"], 4), operator.transcript()


@pytest.mark.parametrize("is_plain", [False, True], ids=["undo", "plain rollback"])
def test_the_undo_of_an_update_keeps_a_failover_between_its_runs(operator, is_plain):
    old, _new = operator.cluster.newest_commit, operator.push()
    operator.type(f"{UPDATE} -l lambda-3")
    operator.cluster.mac_is_up = False
    operator.cluster.sleep(600)
    operator.type(f"{PLAY}stabilize.yml -e p2p_leader=vultr-1 -e p2p_switched_off={MAC}")
    undo = operator.type(UPDATE).undo
    operator.type(operator.type(ROLLBACK).report["next"]["command"] if is_plain else undo)
    assert operator.on(old) == list(operator.nodes), operator.transcript()
    assert operator.cluster.leaders() == ["vultr-1"]
    assert "preferred_leader: vultr-1" in operator.cluster.hosts_file.read_text()


def test_the_undo_of_an_update_keeps_a_retirement_between_its_runs(operator):
    old, _new = operator.cluster.newest_commit, operator.push()
    first = operator.type(f"{UPDATE} -l lambda-3")
    retire(operator, "hetzner-4")
    undo, hosts_file = operator.type(UPDATE).undo, operator.cluster.hosts_file.read_text()
    assert "(retirement of hetzner-4," in "\n".join(operator.type(f"{first.undo} --check").plan_lines)
    operator.type(undo)
    assert operator.on(old) == list(operator.nodes[:4]), operator.transcript()
    assert operator.cluster.hosts_file.read_text() == hosts_file


def test_the_undo_after_a_long_wait_keeps_the_change_that_has_ended_it(operator, monkeypatch):
    old, _new = operator.cluster.newest_commit, operator.push()
    operator.start_training("lambda-3", 3000)
    cluster, sleep = operator.cluster, operator.cluster.sleep
    due = [cluster.now + 1500]

    def sleep_and_retire(seconds):
        if due and cluster.now > due[0]:
            due.clear()
            retire(operator, "hetzner-4")
        sleep(seconds)

    monkeypatch.setattr(cluster, "sleep", sleep_and_retire)
    undo = operator.type(f"{UPDATE} -e p2p_busy_wait=6h").undo
    assert not due
    assert undo.endswith(f"-e orchestrator_revision={old[:7]}"), operator.transcript()


def test_an_update_that_has_reverted_itself_claims_no_new_files(operator):
    operator.push(BAD_COMMIT)
    run = operator.type(UPDATE)
    assert status(run) == "failed"
    assert not [line for line in run.screen if "changed the startup" in line or "updated the code" in line], run.screen
    assert " changed=1 " in run.screen[-1], run.screen


# --- a removal leaves a working cluster ---


def edit_unit(operator, name, change):
    with operator.cluster.machines[name].entered():
        unit = pathlib.Path(simulated.linux.UNIT_FILE)
        unit.write_text(change(unit.read_text()))
        operator.cluster.machines[name].service.systemctl("daemon-reload")


@pytest.mark.parametrize("is_original", [True, False], ids=["from the start", "added later"])
def test_a_removal_that_would_bring_a_second_leader_back_names_the_line_to_delete(is_original):
    with simulation.at_work(workers=1) as operator:
        if not is_original:
            operator.type(f"{PLAY}setup.yml")
        edit_unit(operator, "hetzner-0", lambda text: text + COORDINATOR)
        operator.cluster.machines["hetzner-0"].power_off()
        operator.cluster.machines["hetzner-0"].boot()
        operator.cluster.sleep(300)
        operator.type(f"{PLAY}setup.yml")
        before, run = operator.configuration(), operator.type(UNINSTALL)
        assert (status(run), operator.configuration()) == ("refused", before), operator.transcript()
        assert f"delete RINGRIFT_IS_COORDINATOR from {simulated.linux.UNIT_FILE}:" in run.report["next"]["why"]
        assert not run.report["next"]["command"] and f"`{UNINSTALL}`" in run.report["next"]["why"]
        edit_unit(operator, "hetzner-0", lambda text: text.replace(COORDINATOR, ""))
        assert status(operator.type(UNINSTALL)) == "done", operator.transcript()
        operator.cluster.sleep(120)
        assert operator.cluster.leaders() == [MAC]


def test_a_removal_skips_a_node_without_its_own_startup_after_a_crash_in_the_journal():
    with simulation.at_work(workers=1, by_hand={"lambda-3"}) as operator:
        operator.type(f"{PLAY}setup.yml")
        operator.type(f"{PLAY}restart.yml -l lambda-3")
        for name in ("lambda-3", "vultr-1"):
            operator.cluster.listener(name).receive(signal.SIGKILL)
        operator.cluster.sleep(120)
        remaining = operator.type(UNINSTALL).report["run"]["progress"]["remaining"]
        assert list(remaining) == ["lambda-3"], operator.transcript()


def test_a_removal_names_an_offline_node_but_not_a_retired_one(operator):
    retire(operator, "hetzner-4")
    file = operator.cluster.hosts_file
    before, entry = file.read_text().split("  lambda-3:\n")
    file.write_text(f"{before}  lambda-3:\n    status: offline\n{entry}")
    os.utime(file, (operator.cluster.now, operator.cluster.now))
    (note,) = [line for line in operator.type(UNINSTALL).report["run"]["notes"] if "The collection stays" in line]
    assert "stays on lambda-3," in note


def test_the_set_up_protects_a_node_again_whose_removal_was_interrupted(operator):
    operator.type(UNINSTALL, cancel_in=("orchestrator_service", 0, 0))
    bare = [name for name in operator.nodes if not (operator.cluster.folder / name / "etc/ringrift/start").exists()]
    nodes = operator.type(f"{PLAY}diagnose.yml").report["after"]["nodes"]
    assert bare
    assert not any(nodes[name]["protected"] for name in bare)
    assert status(operator.type(f"{PLAY}setup.yml")) == "done"
    assert all((operator.cluster.folder / name / "etc/ringrift/start").exists() for name in bare)


# --- a change of leader that a job holds up ---


def test_a_failover_to_a_node_that_trains_says_how_to_get_past_the_training():
    with simulation.at_work(workers=1) as operator:
        # Under the keeper, the training would not be in the way.
        operator.type(f"{PLAY}protect.yml")
        operator.start_training("vultr-1")
        operator.cluster.mac_is_up = False
        operator.cluster.sleep(300)
        command = operator.type(f"{PLAY}stabilize.yml -e p2p_leader=vultr-1").report["next"]["command"]
        assert "p2p_busy=restart" in command, operator.transcript()
        operator.type(command)
        assert operator.cluster.leaders() == ["vultr-1"]
