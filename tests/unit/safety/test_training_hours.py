# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A training has its GPU alone, reports each failure, and is saved by default. This runs in the simulator."""

import json
import os
import shutil

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records, supervision, variables
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedule

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import trainings
from ansible_collections.ringrift.p2p.tests.support.training_scene import loop_findings

pytestmark = pytest.mark.slow


def is_closed(scene, node):
    return "--training-only" in scene.cluster.listener(node).argv


def finding(run, cause):
    return next(item for item in run.report["after"]["findings"] if item["cause_name"] == cause)


def test_self_play_is_off_from_the_start_to_the_first_run_after_the_end(scene):
    scene.declare()
    run = scene.play(status="done")
    assert "restart with --training-only" in run.text
    assert "The start of lane is done" in run.text
    assert [is_closed(scene, node) for node in (scene.first, scene.second)] == [True, False]

    scene.settings()
    scene.play(status="done")
    assert is_closed(scene, scene.first)

    scene.settings(p2p_trainings={})
    waiting = scene.play(status="unfinished")
    assert "The stop of lane is not finished" in waiting.text
    assert is_closed(scene, scene.first)
    scene.iterate()
    scene.play(status="done")
    assert not is_closed(scene, scene.first)


def test_a_job_delays_the_restart_but_not_the_training(scene):
    item = scene.operator.start_training(scene.first)
    scene.declare()
    scene.play(status="unfinished")
    assert scene.running() == [scene.first]
    assert not (is_closed(scene, scene.first) or item.is_lost)


def test_a_refused_start_restarts_nothing(scene):
    scene.declare(network="/missing.pth")
    assert not scene.play(status="unfinished").report["changes"]


def test_only_gpu_none_declines_the_gpu_and_the_variables_stay_out_of_the_entry(scene):
    scene.describe(scene.first, "gpu: RTX 4090", "training_enabled: false", "selfplay_enabled: false")
    scene.describe(scene.second, "gpu: none")
    entries, own = {"lane": scene.entry(), "road": scene.entry(scene.second)}, {"WANDB_API_KEY": "unspoken-words"}
    scene.settings(p2p_trainings=entries, orchestrator_environment=own)
    run = scene.play()
    assert [bool(scene.state(node)["version"]["gpus"]) for node in (scene.first, scene.second)] == [True, False]
    assert "unspoken" not in scene.path(scene.first, records.ENTRY).read_text() + str(run.report)
    assert scene.path(scene.first, variables.path_of(variables.digest(own))).stat().st_mode & 0o777 == 0o600


def test_a_late_gpu_alerts_with_the_error_and_ends_by_itself(scene):
    scene.describe(scene.first, "gpu: RTX 4090")
    scene.declare()
    scene.play()
    scene.cluster.loops.gpu_ready_at[scene.first] = scene.cluster.now + trainings.ITERATION_SECONDS + 900
    scene.iterate(1.05)
    assert "Error 802" in finding(scene.check(), "TRAINING_LOOP.waiting")["evidence"][0]
    scene.iterate(1.5)
    assert len(scene.rows(scene.first)) == 2
    assert not loop_findings(scene.check())


@pytest.mark.parametrize(
    ("fault", "text", "blames_code"),
    [("crash", "illegal memory access", True), (9, "SIGKILL", False), ("hang", "wrote nothing for 4 h", False)],
)
def test_the_first_failed_iteration_is_reported(started, fault, text, blames_code):
    started.cluster.loops.faults.append(fault)
    started.iterate(1.2)
    started.cluster.sleep(supervision.STALL_SECONDS if fault == "hang" else trainings.ITERATION_SECONDS)
    crashed = finding(started.check(), "TRAINING_LOOP.crashed")
    assert crashed["severity"] == "high"
    assert text in crashed["evidence"][0]
    assert ("RingRift's code" in crashed["remedy"]) == blames_code
    started.iterate()
    assert not loop_findings(started.check())


def test_a_commit_that_crashes_gives_way_and_the_check_reports_that(started):
    old = started.cluster.newest_commit
    started.cluster.loops.crashing_commits.add(started.operator.push())
    started.play("update", "done")
    started.iterate(5.2)
    assert {row["git_sha"] for row in started.rows(started.first)} == {old[:9]}
    assert loop_findings(started.check()) == [(started.first, "training_rejected")]


def test_the_plan_names_each_option_that_changes(started):
    started.declare(options={"lr": "1e-4", "train-window": 5})
    text = started.play("stabilize --check").text
    assert "the options lr: 1e-4 (was 5e-5), train-window: 5 (was the loop's default) after" in text
    started.declare(started.second, options={"lr": 0.00005, "lr-schedule": "sqrt_decay"})
    assert "its options change to lr-schedule: sqrt_decay (was fixed) " in started.play("stabilize --check").text


def test_a_set_without_a_command_line_has_the_options_of_its_last_row(started):
    (file,) = started.archive.glob("*/*/continue/set.json")
    file.write_text(json.dumps({**json.loads(file.read_text()), "command": []}))
    started.declare(started.second, options={"train-window": 5, "board-type": "hex8"})
    assert "its options change to train-window: 5 (was 3) " in started.play("stabilize --check").text


# --- saving ---


def test_a_start_schedules_the_check_once(scene):
    crontab = scene.cluster.folder / "crontab"
    scene.declare()
    assert "schedule a check every 30 minutes" in scene.play("stabilize --check").text
    assert not crontab.exists()
    assert "schedule" not in (scene.play(status="done").report["next"]["command"] or "")
    assert _schedule.has_check(crontab.read_text())

    crontab.unlink()
    scene.declare(scene.second)
    scene.play("stabilize -e p2p_busy=restart", "done")
    assert not crontab.exists()


@pytest.mark.parametrize("choice", ["existing", "declined"])
def test_the_operator_s_choice_of_a_schedule_stays(scene, choice):
    crontab, line = scene.cluster.folder / "crontab", "*/5 * * * * ansible-playbook ringrift.p2p.diagnose\n"
    crontab.write_text(line if choice == "existing" else "")
    before = crontab.read_text()
    scene.declare()
    scene.play("stabilize -e p2p_check_interval=0" if choice == "declined" else "stabilize", "done")
    scene.play(status="done")
    assert crontab.read_text() == before


def test_a_failed_schedule_leaves_the_training_running_and_the_run_not_done(scene):
    crontab = scene.cluster.folder / "crontab"
    crontab.symlink_to("/nonexistent/crontab")
    scene.declare()
    assert "no check saves the training" in scene.play(status="failed").text
    assert scene.running() == [scene.first]
    crontab.unlink()
    scene.play(status="done")
    assert crontab.exists()


def test_only_a_set_that_is_not_saved_is_called_so(started, monkeypatch):
    free = [9 * 10**9]
    monkeypatch.setattr(
        shutil, "disk_usage", lambda _path: (10**11, 10**10, 10**11 if started.cluster.current else free[0])
    )
    started.iterate()
    assert "MODEL_UNSAVED" not in started.play("diagnose").report["next"]["why"]
    assert "NOT SAVED" not in started.check().text
    assert started.saved() == {"lane": 3}

    free[0] = 10**9
    started.iterate()
    assert "unsaved" in started.check().report["after"]["nodes"][started.first]


def test_a_last_copy_that_fails_alerts_instead_of_the_end(scene, monkeypatch):
    scene.start(iterations=2)
    scene.declare(iterations=3)
    scene.play(status="done")
    scene.iterate()
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: (10**11, 10**10, 10**11 if scene.cluster.current else 10))
    chat = " ".join(scene.cluster.sleep(600) or scene.check().chat for _check in range(3))
    assert "MODEL_UNSAVED.failing" in chat
    assert "free" not in chat.replace("GB free", "")


def test_a_lost_machine_leads_to_the_move(started):
    started.lose(started.first)
    runs = [started.cluster.sleep(1800) or started.check() for _check in range(2)]
    assert "lane may be lost, because its machine does not respond. It is saved up to iteration 2" in runs[-1].chat
    started.declare(started.second)
    started.operator.type(runs[-1].report["next"]["command"])
    assert started.running() == [started.second]
