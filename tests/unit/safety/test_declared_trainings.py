# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs start, change, move and stop declared trainings, in the simulator."""

import os
import shutil

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _ownership
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _model_transfer

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import machine as linux
from ansible_collections.ringrift.p2p.tests.simulation.sequences import trainings
from ansible_collections.ringrift.p2p.tests.support.training_scene import BASE, loop_findings
from ansible_collections.ringrift.p2p.tests.support.work_folder import WorkFolder

pytestmark = pytest.mark.slow


def test_a_training_starts_survives_and_finishes(scene):
    scene.declare(iterations=3)
    assert loop_findings(scene.play("diagnose")) == [(scene.first, "training_due")]
    preview = scene.play("stabilize --check")
    assert f"lane: start on {scene.first}" in preview.text and scene.first in preview.report["changes"]
    assert not (scene.running() or scene.saved())
    run = scene.operator.type(preview.report["next"]["command"])
    assert run.report["result"]["status"] == "done" and scene.running() == [scene.first]
    scene.network.unlink()
    assert not scene.play(status="done").report["changes"]

    runner = trainings.runners(scene.cluster.machines[scene.first])
    scene.play(f"restart -l {scene.first}", "done")
    assert trainings.runners(scene.cluster.machines[scene.first]) == runner
    scene.cluster.machines[scene.first].power_off()
    scene.cluster.machines[scene.first].boot()
    for _iteration in range(2):
        scene.iterate()
        assert not loop_findings(scene.check())
    scene.iterate(3)
    assert [row["iteration"] for row in scene.rows(scene.first)] == [1, 2, 3] and not scene.running()
    assert "finished" not in scene.check().chat
    scene.cluster.sleep(900)
    network = scene.archive / f"{scene.first}/lane-1/continue/models/best.pth"
    message = scene.check().chat
    assert "lane has finished its 3 iterations (last promotion in iteration 3)" in message
    assert str(network) in message
    assert "the next `stabilize` gives it self-play again" in message
    scene.cluster.sleep(900)
    assert "finished" not in scene.check().chat
    assert scene.play(status="done").report["changes"].keys() == {scene.first}
    assert not scene.play(status="done").report["changes"]
    scene.declare(iterations=4)
    scene.play(status="done")
    scene.iterate(2)
    assert len(scene.rows(scene.first)) == 4


def test_a_commit_that_fails_its_trial_fails_the_run_and_an_update_starts_it(scene):
    scene.operator.push(trainings.BROKEN_LOOP)
    scene.play("update", "done")
    scene.declare()
    assert "export failed" in scene.play(status="failed").text and not scene.running()
    again = scene.play(status="unfinished")
    assert not again.report["changes"] and loop_findings(again) == [(scene.first, "training_failed")]
    assert "export failed" in scene.play(f"stabilize -l {scene.first}", "failed").text
    setup = scene.play("setup", "unfinished")
    assert "5 of 5 nodes are protected" in setup.text and not setup.report["run"].get("open_tasks")
    scene.operator.push()
    scene.play("update", "done")
    assert scene.running() == [scene.first]


def test_an_update_and_its_undo_cost_no_iteration(started):
    old, new = started.cluster.newest_commit, started.operator.push()
    run = started.play("update", "done")
    assert started.first in started.operator.on(new)
    started.iterate(2)
    assert [row["git_sha"] for row in started.rows(started.first)] == [old[:9]] * 3 + [new[:9]]
    started.operator.follow(started.operator.type(run.undo))
    started.iterate(2)
    assert started.rows(started.first)[-1]["git_sha"] == old[:9] and not loop_findings(started.check())


@pytest.mark.parametrize("change", ["commit", "option"])
def test_a_training_keeps_what_works(started, change):
    old = started.cluster.newest_commit
    if change == "commit":
        started.operator.push(trainings.BROKEN_LOOP)
    else:
        started.declare(options={"unknown": 1})
    started.play("update" if change == "commit" else "stabilize", "done")
    started.iterate(2)
    assert [row["git_sha"] for row in started.rows(started.first)] == [old[:9]] * 4
    assert loop_findings(started.check()) == [(started.first, "training_rejected")]


def test_a_revision_pins_the_commit(scene):
    old = scene.cluster.newest_commit
    scene.declare(revision=old[:12])
    scene.play(status="done")
    scene.operator.push()
    scene.play("update", "done")
    scene.iterate(2)
    assert {row["git_sha"] for row in scene.rows(scene.first)} == {old[:9]}


def test_three_failures_stop_it_until_its_node_is_named(started):
    started.cluster.fails_iterations = True
    started.iterate(4)
    assert not started.running() and "3 iterations in a row have failed" in started.check().text
    started.cluster.fails_iterations = False
    started.play(status="unfinished")
    assert not started.running()
    started.play(f"stabilize -l {started.first}", "done")
    started.iterate()
    assert len(started.rows(started.first)) == 3


def test_a_move_waits_for_the_iteration_and_next_finishes_it(started):
    started.declare(started.second)
    run = started.play(status="unfinished")
    assert started.running() == [started.first] and "has ended its iteration" in run.report["next"]["why"]
    started.iterate(2)
    assert not started.running() and len(started.rows(started.first)) == 3
    assert started.operator.follow(run).report["result"]["status"] == "done"
    assert started.running() == [started.second] and not started.path(started.first, records.FOLDER).exists()
    started.iterate()
    assert not loop_findings(started.check())
    assert started.saved() == {"lane": 4} and started.rows(started.second)[:3] == started.rows(started.first)
    assert len(list((started.cluster.folder / "networks").glob("*/lane-*"))) == 1

    started.declare(started.first)
    assert "gave up the current iteration" in started.play("stabilize -e p2p_busy=restart", "done").text
    assert len(started.rows(started.first)) == 4 and len(started.rows(started.first, "lane.1")) == 3


def test_nothing_moves_if_the_save_fails(started, monkeypatch):
    def fail(*_arguments):
        raise _model_transfer.TransferFailed("the link is down")

    started.iterate()
    started.declare(started.second)
    monkeypatch.setattr(_model_transfer, "download", fail)
    assert "the link is down" in started.play("stabilize -e p2p_busy=restart", "failed").text
    assert started.running() == [started.first] and started.saved() == {"lane": 2}


def test_a_silent_machine_has_to_be_declared_gone_and_is_never_dialled_again(started):
    started.lose(started.first)
    started.declare(started.second)
    assert f"p2p_gone={started.first}" in started.play(status="unfinished").text
    assert not started.running()

    run = started.play(f"stabilize -e p2p_gone={started.first}")
    assert "after iteration 2" in run.text
    assert "lost is any later work" in run.text
    assert f"Destroy {started.first} at the provider" in run.text
    assert started.running() == [started.second]

    started.cluster.machines[started.first].boot()
    started.cluster.without_ssh = set()
    started.iterate(1.5)
    later = [started.check(), started.play()]
    assert started.first not in {node for run in later for node, _module, _result in run.calls}
    (series,) = (series for _owner, series in _ownership.find(str(started.archive)).values())
    assert (series.set_folder / "models/best.pth").read_text() == f"network 3 of {started.second}"


@pytest.mark.parametrize(
    ("lost", "rows"), [((records.FOLDER, BASE), 2), ((records.FOLDER,), 3), ((f"{BASE}/lane",), 2)]
)
def test_a_machine_that_has_lost_files_continues_from_the_newest_ones(started, lost, rows):
    started.iterate()
    started.kill(started.first)
    for path in lost:
        shutil.rmtree(started.path(started.first, path))
    started.play(status="done")
    assert started.running() == [started.first] and len(started.rows(started.first)) == rows
    started.iterate()
    started.check()
    assert started.saved() == {"lane": rows + 1}


def test_only_an_empty_setting_stops_the_last_training(started):
    started.settings()
    assert loop_findings(started.play(status="done")) == [(started.first, "training_undeclared")]
    started.settings(p2p_trainings={"lane": {"node": started.first, "iterations": "many"}})
    assert started.play().report is None and started.play("diagnose").report
    started.iterate()
    assert started.running() == [started.first]
    started.settings(p2p_trainings={})
    run = started.play(status="unfinished")
    started.iterate()
    assert started.operator.follow(run).report["result"]["status"] == "done"
    assert not started.running() and started.saved() == {"lane": 4} and len(started.rows(started.first)) == 4
    assert not loop_findings(started.check())
    started.declare(started.second)
    started.play(status="done")
    assert len(started.rows(started.second)) == 4


def test_a_removal_stops_and_saves_it(started):
    run = started.play("uninstall", "unfinished")
    assert "4 of 5 nodes are without the collection" in run.text
    started.iterate()
    assert started.operator.follow(run).report["result"]["status"] == "done"
    assert started.saved() == {"lane": 3} and not list(
        started.path(started.first, "/etc").rglob("*ringrift-p2p-training*")
    )


@pytest.mark.parametrize("hold", ["maintenance", "pause", "limit"])
def test_a_move_obeys_maintenance_a_pause_and_the_limit(started, hold):
    if hold == "maintenance":
        started.path(started.first, "/etc/ringrift/maintenance").touch()
    options = {"maintenance": "", "pause": "-e p2p_paused=true", "limit": f"-l {started.second}"}[hold]
    started.declare(started.second)
    assert started.play(f"stabilize -e p2p_busy=restart {options}").report["result"]["status"] != "done"
    assert started.running() == [started.first]


def test_another_controller_only_reports_until_the_training_is_stopped_by_hand(started):
    (started.cluster.folder / "identity").unlink()
    shutil.rmtree(started.cluster.folder / "networks")
    started.declare(started.second)
    for options in ("", f"-l {started.second}"):
        started.play(f"stabilize -e p2p_busy=restart {options}")
        assert started.running() == [started.first]
    started.cluster.without_ssh = {started.first}
    assert "may have it from another controller" in started.play().text and started.running() == [started.first]
    started.cluster.without_ssh = set()
    started.settings(p2p_trainings={})
    assert loop_findings(started.play("stabilize -e p2p_busy=restart")) == [(started.first, "training_of_other")]

    started.path(started.first, records.STOP).touch()
    started.iterate(2)
    finished = len(started.rows(started.first))
    started.declare()
    started.play(f"stabilize -l {started.first}", "done")
    started.iterate()
    started.check()
    assert started.saved() == {"lane": finished + 1}


def test_an_entry_continues_the_series_of_the_operator_s_loop(scene):
    machine, code = scene.cluster.machines[scene.first], "/root/ringrift/ai-service"
    words = [linux.PYTHON, "scripts/minimal_alphazero_loop.py", "--work-dir", "data/own"]
    words += ["--supplemental-data-dir", "data/extra"]
    loop, work = linux.Process(machine, words, directory=code), WorkFolder(scene.path(scene.first, f"{code}/data/own"))
    work.clock = lambda: scene.cluster.now
    work.begin()
    work.finish("own network")
    scene.check()
    scene.declare()
    assert "has not started" in scene.play(status="unfinished").text
    scene.declare(scene.second, network=None, series=f"{scene.first}/own-1")
    assert "still runs" in scene.play(status="unfinished").text and not scene.running()
    with machine.entered():
        loop.exit(0)
    assert "data/extra is left behind" in scene.play().text
    scene.iterate()
    assert not loop_findings(scene.check())
    assert (
        scene.saved() == {"lane": 2} and (scene.cluster.folder / f"networks/{scene.first}/own-1/training.json").exists()
    )


@pytest.mark.parametrize(
    ("problem", "text"), [("network", "is not a file"), ("node", "did you mean"), ("disk", "1.0 GB free")]
)
def test_a_start_is_refused_before_any_change(scene, monkeypatch, problem, text):
    scene.declare(f"{scene.first}x" if problem == "node" else None)
    if problem == "network":
        scene.network.unlink()
    elif problem == "disk":
        monkeypatch.setattr(shutil, "disk_usage", lambda _path: (10**10, 10**9, 10**9))
    run = scene.play(status="unfinished")
    monkeypatch.undo()
    assert text in run.text and not scene.path(scene.first, BASE).exists() and not scene.saved()


def give_harmful_unit(scene, node):
    scene.play("uninstall", "done")
    with scene.path(node, linux.UNIT_FILE).open("a") as unit:
        unit.write("ExecStopPost=/bin/bash -c 'pkill -9 -f selfplay'\n")


@pytest.mark.parametrize("playbook", ["stabilize", "setup"])
def test_one_run_replaces_a_unit_that_kills_trainings_and_starts_the_training(scene, playbook):
    give_harmful_unit(scene, scene.first)
    scene.declare()
    preview, run = scene.play(f"{playbook} --check"), scene.play(playbook, "done")
    for plan in (preview.plan_lines, run.plan_lines):
        assert any(f"start on {scene.first}" in line for line in plan)
        assert not any("would kill it" in line for line in plan)
    assert scene.running()
    before = scene.operator.processes()
    scene.play(status="done")
    assert scene.operator.processes() == before


def test_no_training_starts_beside_such_a_unit_if_the_restart_is_reverted(scene, monkeypatch):
    give_harmful_unit(scene, scene.first)
    scene.declare()
    monkeypatch.setattr(simulated, "BAD_COMMIT_SECONDS", 0)
    scene.cluster.machines[scene.first].reflog.append((scene.cluster.now, simulated.BAD_COMMIT.ljust(40, "0")))
    run = scene.play(status="failed")
    assert any(f"start on {scene.first}" in line for line in run.plan_lines)
    assert not scene.path(scene.first, BASE).exists()


def test_no_training_is_planned_beside_such_a_unit_if_quorum_needs_its_node(scene):
    voter, other = scene.operator.voters[:2]
    give_harmful_unit(scene, voter)
    scene.declare(voter)
    scene.cluster.machines[other].power_off()
    scene.cluster.sleep(600)
    run = scene.play(f"stabilize -l {voter}")
    assert any("would kill it" in line for line in run.plan_lines), run.text
    assert not scene.path(voter, BASE).exists()


def test_a_wrong_first_network_can_be_replaced(scene):
    scene.cluster.fails_iterations = True
    scene.declare()
    scene.play(status="done")
    scene.iterate(4)
    scene.network.write_text("another one")
    scene.play(status="done")
    assert scene.path(scene.first, f"{BASE}/lane/models/best.pth").read_text() == "another one"


def test_a_stopped_runner_does_not_start_beside_a_danger(started):
    started.kill(started.first)
    words = [linux.PYTHON, "scripts/minimal_alphazero_loop.py"]
    linux.Process(started.cluster.machines[started.first], words, directory="/root/ringrift/ai-service")
    assert "is not safe there" in started.play(status="unfinished").text and not started.running()
