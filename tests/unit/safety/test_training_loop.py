# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs and checks beside RingRift's training loop, in the simulator."""

import os
import shutil
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _network_archive
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring._schedule import COPY_VARIABLE
from ansible_collections.ringrift.p2p.tests.simulation.sequences.jobs import Training
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import PYTHON, Process
from ansible_collections.ringrift.p2p.tests.simulation.sequences.operating import at_work

CODE = "/root/ringrift/ai-service"
LOOP = "minimal_alphazero_loop.py --work-dir data/lane --selfplay-budget 64"


class Scene:
    """A cluster in which one node runs a service."""

    def __init__(self, operator, name, words=LOOP, unit="ringrift-training.service"):
        self.operator, self.name, self.cluster = operator, name, operator.cluster
        self.machine, self.archive = self.cluster.machines[name], self.cluster.folder / "networks"
        self.process = Process(self.machine, [PYTHON, *f"scripts/{words}".split()], unit=unit, directory=CODE)
        self.folder = Path(f"{self.cluster.folder}/{name}{CODE}/data/lane")
        self.cluster.sleep(200)

    def play(self, words):
        playbook, _space, options = words.partition(" ")
        line = f"ansible-playbook playbooks/{playbook}.yml {options} -e p2p_networks_directory={self.archive}"
        return self.operator.type(line)

    def check(self):
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv(COPY_VARIABLE, "800")
            return self.play("diagnose")

    def write(self, files):
        self.cluster.sleep(1800)
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)
            os.utime(self.folder / name, (self.cluster.now, self.cluster.now))

    def iterate(self, *rows):
        stage = f'{{"iteration": {len(rows) + 1}, "stage": "evaluation_started"}}'
        metrics = "".join(f"{row}\n" for row in rows)
        self.write(
            {"models/best.pth": rows[-1] if rows else "untrained", "metrics.jsonl": metrics, "progress.json": stage}
        )

    def saved(self):
        series = sorted(self.archive.glob("*/*-[0-9]"))
        return {path.name: [best.read_text() for best in sorted(path.glob("*.pth"))] for path in series}


def causes(run):
    findings = [item for item in run.report["after"]["findings"] if item["code"] != "LEADER_NOT_VOTER"]
    return [item["cause_name"] for item in findings if item["severity"] != "info"]


@pytest.fixture
def scene():
    with at_work(workers=2) as operator:
        operator.type("ansible-playbook playbooks/setup.yml")
        yield Scene(operator, operator.workers[0])


@pytest.mark.parametrize("words", [LOOP, "policy_selfplay_worker.py", "evaluator_worker.py"])
def test_a_service_delays_no_restart_and_keeps_its_code(words):
    with at_work() as operator:
        Mac(operator.cluster)
        scene = Scene(operator, operator.workers[0], words, unit=None if words == LOOP else "other.service")
        assert scene.play("setup").report["result"]["status"] == "done"
        commit = operator.push()
        run = scene.play("update")
        assert run.report["result"]["status"] == "done"
        assert run.report["run"]["progress"]["kept"] == [scene.name]
        assert set(operator.nodes) - set(operator.on(commit)) == {scene.name}
        assert scene.process.status is None
        # An evaluator leaves the GPU to the queue, which gives another commit no work.
        assert causes(scene.play("diagnose")) == (["NO_WORK.other_version"] if "evaluator" in words else [])
        command = next(line for line in run.report["run"]["notes"] if line.startswith("ansible-playbook"))
        with scene.machine.entered():
            scene.process.exit(0)
        assert operator.type(command).report["result"]["status"] == "done"
        assert scene.name in operator.on(commit)


def test_a_service_on_the_leader_stops_the_update():
    with at_work(leader="hetzner-0") as operator:
        scene = Scene(operator, "hetzner-0")
        commit = operator.push()
        run = scene.play("update")
        assert run.report["result"]["status"] == "refused"
        assert "it leads" in " ".join(run.report["problems"])
        assert not operator.on(commit)


def test_the_start_of_earlier_ringrift_would_kill_a_service():
    with at_work(earlier=True) as operator:
        scene = Scene(operator, operator.workers[0])
        run = scene.play(f"restart -l {scene.name}")
        assert run.report["run"]["progress"]["remaining"][scene.name]["reason"] == "jobs"


def test_only_the_scheduled_check_and_a_repair_save(scene):
    scene.iterate("a")
    run = scene.play("diagnose")
    assert causes(run) == ["MODEL_UNSAVED.due"]
    assert "1 training (iteration 2, evaluation; NOT SAVED)" in "\n".join(run.screen)
    scene.play("stabilize --check")
    assert not scene.archive.exists()
    scene.check()
    assert scene.saved() == {"lane-1": ["a"]}
    scene.iterate("a", "b")
    run = scene.play("stabilize")
    assert (run.report["result"]["status"], causes(run)) == ("done", [])
    assert scene.saved() == {"lane-1": ["a", "b"]}
    assert (scene.archive / scene.name / "lane-1/metrics.jsonl").read_text() == "a\nb\n"
    assert not scene.play("stabilize").report["changes"]


def test_a_network_that_is_only_due_is_no_fault(scene):
    scene.iterate("a")
    run = scene.play("diagnose")
    assert not run.report["problems"]
    assert "playbooks/stabilize.yml" in "\n".join(run.screen)
    run = scene.check()
    assert "needs repairs" not in "\n".join(run.screen)
    assert not run.report["problems"]
    assert scene.saved() == {"lane-1": ["a"]}


def test_a_recreated_folder_begins_a_series_and_each_keeps_its_last_networks(scene, monkeypatch):
    monkeypatch.setattr(_network_archive, "KEPT_NETWORKS", 2)
    for rows in ("a", "ab", "abc", "", "x", "xy"):
        scene.iterate(*rows)
        scene.check()
    assert scene.saved() == {"lane-1": ["b", "c"], "lane-2": ["x", "y"]}


def test_the_last_network_of_a_loop_that_has_ended_is_saved(scene):
    scene.iterate("a")
    scene.check()
    scene.iterate("a", "b")
    with scene.machine.entered():
        scene.process.exit(1)
    assert "TRAINING_LOOP.ended" in causes(scene.check())
    assert scene.saved() == {"lane-1": ["a", "b"]}


def test_a_copy_that_keeps_failing_becomes_severe(scene):
    scene.iterate("a")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(
            shutil, "disk_usage", lambda _path: (10**12, 10**11, 9 * 10**11 if scene.cluster.current else 10**9)
        )
        assert causes(scene.check()) == ["MODEL_UNSAVED.due"]
        scene.iterate("a", "b")
        run = scene.check()
        assert causes(run) == ["MODEL_UNSAVED.failing"]
        assert "must leave 10 GB" in "\n".join(run.screen)
        assert scene.play("stabilize").report["result"]["status"] != "done"
    scene.check()
    assert not causes(scene.check())


def test_games_show_progress_however_old_the_stage_is(scene):
    scene.iterate("a")
    scene.check()
    for _hour in range(3):
        scene.cluster.sleep(7200)
        scene.write({"iter_002_eval_0f.json": "{}"})
        assert not causes(scene.check())
    scene.cluster.sleep(4 * 3600)
    assert causes(scene.check()) == ["TRAINING_LOOP.stalled"]


@pytest.mark.parametrize("is_scheduled", [True, False])
def test_a_model_that_the_next_training_overwrites_is_fetched_or_reported(is_scheduled):
    with at_work(earlier=True) as operator:
        mac, cluster, worker = Mac(operator.cluster), operator.cluster, operator.workers[0]
        cluster.abandons = True
        scene = Scene(operator, operator.workers[1], "evaluator.py")
        Training(cluster.listener(worker), 900)
        cluster.sleep(1800)
        scene.check() if is_scheduled else scene.play("diagnose")
        cluster.trainings.pop()
        Training(cluster.listener(worker), 900)
        cluster.sleep(1800)
        assert ("MODEL_UNSAVED.lost" in causes(scene.play("diagnose"))) is not is_scheduled
        assert len(list(mac.home.rglob("recovered_*.pth"))) == is_scheduled


def test_a_rollback_leaves_the_code_under_a_service_between_two_starts(scene, monkeypatch):
    operator, name = scene.operator, scene.name
    Mac(scene.cluster)
    with scene.machine.entered():
        scene.process.exit(0)
    commit = operator.push()
    undo = scene.play("update").undo
    unit, manager = "ringrift-evaluator.service", scene.machine.service
    command = f"{PYTHON} {CODE}/scripts/evaluator_worker.py"
    Path(f"{scene.cluster.folder}/{name}/etc/systemd/system/{unit}").write_text(f"[Service]\nExecStart={command}\n")
    pausing = f"Id={unit}\nLoadState=loaded\nActiveState=activating\nSubState=auto-restart\nExecStart={command}\n"
    show = manager._show
    monkeypatch.setattr(manager, "_show", lambda asked: pausing if asked == unit else show(asked))
    run = operator.type(undo)
    assert (run.report["result"]["status"], operator.on(commit)) == ("unfinished", [name]), operator.transcript()
