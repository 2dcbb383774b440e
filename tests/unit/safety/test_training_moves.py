# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A move never gives up what works, and continues from the training's newest work. This runs in the simulator."""

import os
import shutil

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _model_transfer, _training_start

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import trainings
from ansible_collections.ringrift.p2p.tests.support.training_scene import BASE, loop_findings, protected_cluster

pytestmark = pytest.mark.slow

AT_ONCE = "stabilize -e p2p_busy=restart"


def runners(scene):
    return trainings.runners(scene.cluster.machines[scene.first])


def free_space(scene, monkeypatch, node, free_bytes):
    def usage(_path):
        is_node = scene.cluster.current is not None and scene.cluster.current.name == node
        free = free_bytes() if is_node else 10**12
        return 2 * free, free, free

    monkeypatch.setattr(shutil, "disk_usage", usage)


@pytest.mark.parametrize(("fault", "error"), [("unfit", "export failed"), ("offline", "Could not resolve host")])
def test_the_former_machine_keeps_its_iteration_if_the_new_one_fails(started, fault, error):
    getattr(started.cluster.loops, fault).add(started.second)
    runner = runners(started)
    started.declare(started.second)
    assert error in started.play(AT_ONCE, "failed").text
    assert runners(started) == runner
    assert not started.path(started.second, records.ENTRY).exists()
    started.iterate(2)
    started.check()
    assert started.sets() == {f"{started.first}/lane-1": 4}


def test_a_failed_installation_reports_its_change_and_gets_the_advice_for_its_cause(started):
    started.cluster.loops.offline.add(started.second)
    started.declare(started.second)
    run = started.play(status="failed")
    assert "Check its network, DNS and proxy" in run.report["next"]["why"]
    assert f"left an unfinished installation in {BASE}/" in " ".join(run.report["changes"][started.second])


def test_a_waiting_move_has_passed_its_trial_and_next_names_the_machine_that_trains(started):
    started.declare(started.second)
    run = started.play(status="unfinished")
    generation, restart, trial = run.report["changes"][started.second]
    assert generation.startswith("wrote generation")
    assert restart.startswith("restarted the orchestrator")
    assert trial == "passed the trial of lane"
    assert f"the training on {started.first} has ended" in run.report["next"]["why"]
    assert started.running() == [started.first]
    assert not started.path(started.second, f"{BASE}/lane").exists()
    assert "stopping" in started.check().report["after"]["nodes"][started.first]["vitals"]["loops"][0]


@pytest.mark.parametrize("fault", ["trial", "maintenance", "upload"])
def test_a_training_that_has_stopped_for_a_move_continues_if_that_fails(started, monkeypatch, fault):
    started.declare(started.second)
    started.play(status="unfinished")
    started.iterate()
    assert not started.running()
    if fault == "trial":
        started.cluster.loops.unfit.add(started.second)
    elif fault == "maintenance":
        started.path(started.second, "/etc/ringrift/maintenance").touch()
    else:

        def fail(*_arguments, **_options):
            raise _model_transfer.TransferFailed("the link is down")

        monkeypatch.setattr(_model_transfer, "copy", fail)
    assert started.play().report["result"]["status"] != "done"
    assert started.running() == [started.first]


def test_the_series_returns_to_the_former_machine_if_the_new_runner_does_not_start(started, monkeypatch):
    def start_runner(node, *arguments, usual=_training_start.TrainingNode.start_runner):
        if node.name == started.second:
            raise _training_start.TrainingFailed("the connection is lost")
        return usual(node, *arguments)

    monkeypatch.setattr(_training_start.TrainingNode, "start_runner", start_runner)
    started.declare(started.second)
    assert "because its move has failed" in started.play(AT_ONCE, "failed").text
    started.iterate()
    started.check()
    assert started.running() == [started.first]
    assert started.sets() == {f"{started.first}/lane-1": 3}


def test_the_disk_is_checked_once_with_the_environment(started, monkeypatch):
    installed, free = started.path(started.second, BASE), [9 * 10**9]
    free_space(started, monkeypatch, started.second, lambda: free[0] - 7 * 10**9 * os.path.isdir(BASE))
    started.declare(started.second)
    assert "has 9.0 GB free, and a training needs 10 GB" in started.play(AT_ONCE, "unfinished").text
    assert not installed.exists()

    free[0] = 10 * 10**9
    started.play(status="unfinished")
    started.iterate()
    started.play(status="done")
    assert started.running() == [started.second]


@pytest.mark.parametrize(("change", "is_lost"), [("commit", True), ("option", True), ("commit", False)])
def test_the_next_machine_continues_with_what_has_last_worked(started, change, is_lost):
    old, options = started.cluster.newest_commit, {"unknown": 1} if change == "option" else {}
    if change == "commit":
        started.operator.push(trainings.BROKEN_LOOP)
        started.play("update", "done")
    if is_lost:
        started.lose(started.first)
    started.declare(started.second, options=options)
    run = started.play(f"stabilize -e p2p_gone={started.first}" if is_lost else AT_ONCE)
    assert "with the options that last worked" in run.text
    commits = f"its commit changes to {started.cluster.newest_commit[:7]} (was {old[:7]})"
    assert (commits in run.text) is (change == "commit")
    started.iterate()
    assert [row["git_sha"] for row in started.rows(started.second)] == [old[:9]] * 3
    assert loop_findings(started.check()) == [(started.second, "training_rejected")]


def test_a_machine_with_another_training_is_no_target():
    with protected_cluster(workers=3) as scene:
        first, second, third = scene.operator.workers
        scene.settings(p2p_trainings={"lane": scene.entry(first), "road": scene.entry(second)})
        scene.play(status="done")

        scene.settings(p2p_trainings={"lane": scene.entry(second), "road": scene.entry(first)})
        swap = scene.play(AT_ONCE, "unfinished")
        assert "First remove the entry of road" in swap.text
        assert not swap.report["changes"]

        scene.settings(p2p_trainings={"lane": scene.entry(second), "road": scene.entry(third)})
        assert f"First finish the move of road to {third}" in scene.play(AT_ONCE, "unfinished").text
        assert scene.running() == [first, third]

        scene.settings(p2p_trainings={"lane": scene.entry(third)})
        waiting = scene.play(status="unfinished")
        assert f"the training on {third} has ended" in waiting.report["next"]["why"]
        scene.play(AT_ONCE, "done")
        assert scene.running() == [third]


def restore_backup(scene, monkeypatch, restarts):
    """Let the training finish iteration 5, and give its machine the work folder of iteration 2."""
    work, backup = scene.path(scene.first, f"{BASE}/lane"), scene.cluster.folder / "backup"
    shutil.copytree(work, backup)
    scene.iterate(3)
    scene.check()
    scene.kill(scene.first)
    shutil.rmtree(work)
    shutil.copytree(backup, work)

    def finish(folder, candidate, usual=trainings.WorkFolder.finish, **changes):
        # A real row has the time, so a repeated iteration differs from its first attempt.
        usual(folder, candidate, timestamp=scene.cluster.now, **changes)

    monkeypatch.setattr(trainings.WorkFolder, "finish", finish)
    if restarts:
        scene.cluster.machines[scene.first].power_off()
        scene.cluster.machines[scene.first].boot()
        scene.iterate(1.1)


@pytest.mark.parametrize("is_lost", [False, True])
def test_a_move_continues_with_what_the_machine_runs_and_shows_a_longer_series(started, monkeypatch, is_lost):
    restore_backup(started, monkeypatch, restarts=True)
    rows = started.rows(started.first)
    if is_lost:
        started.check()
        started.lose(started.first)
    started.declare(started.second)
    run = started.play(f"stabilize -e p2p_gone={started.first}" if is_lost else AT_ONCE)
    assert "after iteration 3, although" in run.text
    assert started.rows(started.second) == rows
    assert started.sets() == {f"{started.first}/lane-1": 5, f"{started.first}/lane-2": 3}


@pytest.mark.parametrize("moves", [False, True])
def test_a_folder_that_is_stopped_and_behind_is_refilled(started, monkeypatch, moves):
    restore_backup(started, monkeypatch, restarts=False)
    started.check()
    node = started.second if moves else started.first
    started.declare(node)
    started.play(status="done")
    assert len(started.rows(node)) == 5


@pytest.mark.parametrize("is_lost", [False, True])
def test_a_training_continues_after_an_emptied_archive(started, is_lost):
    shutil.rmtree(started.archive)
    if is_lost:
        started.check()
        started.lose(started.first)
    started.declare(started.second)
    started.play(f"stabilize -e p2p_gone={started.first}" if is_lost else AT_ONCE)
    assert len(started.rows(started.second)) == 2


def test_the_work_of_a_machine_that_has_lost_the_training_never_counts(started):
    hosts = started.cluster.hosts_file.read_text()
    started.lose(started.first)
    started.declare(started.second)
    started.play(f"stabilize -e p2p_gone={started.first}")
    started.kill(started.second)
    started.cluster.machines[started.first].boot()
    started.iterate(2.5)

    # The operator rents the same machine again, and gives it the training.
    started.cluster.without_ssh = set()
    started.cluster.hosts_file.write_text(hosts)
    os.utime(started.cluster.hosts_file, (started.cluster.now, started.cluster.now))
    assert (started.first, "training_replaced") in loop_findings(started.check())
    started.play()
    assert started.running() == [started.second]
    started.declare(started.first)
    started.play(AT_ONCE)
    assert len(started.rows(started.first)) == 2
    assert sorted(started.sets().values()) == [2, 4]


# --- the entry's source ---


@pytest.mark.parametrize("source", ["network", "series"])
def test_another_source_under_a_used_name_is_refused_and_stops_nothing(started, source):
    shutil.copytree(started.archive / started.first / "lane-1", started.archive / "old/own-1", symlinks=True)
    (started.archive / "old/own-1/training.json").unlink()
    runner, other = runners(started), {"network": None, "series": "old/own-1"}
    started.declare(started.second, **(other if source == "series" else {"network": started.other_network()}))
    run = started.play(AT_ONCE, "unfinished")
    assert "lane: does not take its entry" in run.text
    assert "give the entry a new name" in run.text
    assert runners(started) == runner
    assert not run.report["changes"]


def test_a_moved_replaced_or_deleted_first_network_is_no_reason(started):
    moved = started.cluster.folder / "moved.pth"
    for change in (lambda: started.network.rename(moved), lambda: moved.write_text("replaced"), moved.unlink):
        change()
        started.declare(network=str(moved))
        started.play(status="done")
    started.declare(started.second, network=str(started.cluster.folder / "missing.pth"))
    started.play(AT_ONCE, "done")
    assert len(started.rows(started.second)) == 2


def test_a_wrong_network_is_corrected_during_the_first_iteration(scene):
    scene.declare()
    scene.play(status="done")
    scene.network.write_text("for another training")
    assert not scene.play(status="done").report["changes"]
    scene.declare(network=scene.other_network())
    scene.play(status="done")
    assert scene.path(scene.first, f"{BASE}/lane/models/best.pth").read_text() == "another one"
    assert scene.running() == [scene.first]


@pytest.mark.parametrize("moves", [False, True])
def test_series_renames_a_training(started, moves):
    node = started.second if moves else started.first
    renamed = started.entry(node, network=None, series=f"{started.first}/lane-1")
    if moves:
        started.settings(p2p_trainings={"lane": started.entry(), "road": renamed})
        assert "To rename that training, remove its entry" in started.play(status="unfinished").text
    started.settings(p2p_trainings={"road": renamed})
    run = started.play(status="unfinished")
    started.iterate()
    assert started.operator.follow(run).report["result"]["status"] == "done"
    started.iterate()
    started.check()
    assert started.saved() == {"road": 4}
    assert started.sets() == {f"{started.first}/lane-1": 4}
