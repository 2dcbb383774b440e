# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs and checks beside RingRift's training loop, in the simulator."""

import shutil
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.action import observe
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _series
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedule_choice
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring._schedule import COPY_VARIABLE
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _local_tailscale
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _model_transfer
from ansible_collections.ringrift.p2p.tests.simulation.sequences.jobs import Training
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import PYTHON, Process
from ansible_collections.ringrift.p2p.tests.simulation.sequences.operating import at_work
from ansible_collections.ringrift.p2p.tests.support.work_folder import WorkFolder

CODE = "/root/ringrift/ai-service"
LOOP = "minimal_alphazero_loop.py --work-dir data/lane --selfplay-budget 64"


class Scene:
    """A cluster in which one node runs a service."""

    def __init__(self, operator, name, words=LOOP, unit="ringrift-training.service"):
        self.operator, self.name, self.cluster = operator, name, operator.cluster
        self.machine, self.archive = self.cluster.machines[name], self.cluster.folder / "networks"
        self.process = Process(self.machine, [PYTHON, *f"scripts/{words}".split()], unit=unit, directory=CODE)
        self.folder = Path(f"{self.cluster.folder}/{name}{CODE}/data/lane")
        self.work = WorkFolder(self.folder, lambda: self.cluster.now)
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
        self.work.write(files)

    def iterate(self, *networks):
        """Give the folder one promoted iteration for each network."""
        self.cluster.sleep(1800)
        self.work.begin()
        for network in networks:
            self.work.finish(network)

    def stop(self):
        with self.machine.entered():
            self.process.exit(1)

    def saved(self):
        series = sorted(self.archive.glob("*/*-[0-9]"))
        return {path.name: sorted(best.read_text() for best in path.glob("*.pth")) for path in series}


def causes(run):
    findings = [item for item in run.report["after"]["findings"] if item["code"] != "LEADER_NOT_VOTER"]
    return [item["cause_name"] for item in findings if item["severity"] != "info"]


@pytest.fixture
def scene(request):
    with at_work(workers=getattr(request, "param", 1)) as operator:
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
    assert (scene.archive / scene.name / "lane-1/metrics.jsonl").read_text().count("\n") == 2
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
    monkeypatch.setattr(_series, "KEPT_NETWORKS", 2)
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
        assert "must leave 1 GB" in "\n".join(run.screen)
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


def screen(run):
    return " ".join(" ".join(run.screen).split())


def test_a_folder_that_no_check_has_seen_in_use_is_saved(scene):
    scene.stop()
    scene.iterate("a")
    run = scene.check()
    assert (causes(run), "NOT SAVED" in screen(run)) == ([], False)
    assert scene.saved() == {"lane-1": ["a"]}
    assert "NOT SAVED" not in screen(scene.check())


def test_an_incomplete_set_is_reported_and_not_copied_again(scene):
    scene.iterate("a")
    (scene.folder / "iter_001.npz").unlink()
    run = scene.play("stabilize")
    assert causes(run) == ["MODEL_UNSAVED.lost"]
    assert "NOT SAVED" in screen(scene.play("diagnose"))
    assert "lacks iter_001.npz" in str(run.report["after"]["findings"])
    assert not scene.play("stabilize").report["changes"]


@pytest.mark.parametrize("is_copied", [True, False])
def test_a_dead_machine_keeps_its_mark_and_its_last_set_is_named(scene, is_copied, monkeypatch):
    scene.iterate("a")
    scene.check()
    scene.iterate("a", "b")
    scene.check() if is_copied else scene.play("diagnose")
    scene.machine.power_off()
    scene.cluster.without_ssh = {scene.name}
    check = observe.ActionModule.run

    def check_unless_dead(action, tmp=None, task_vars=None):
        is_dead = task_vars["inventory_hostname"] == scene.name
        return {"unreachable": True, "msg": "Connection timed out"} if is_dead else check(action, tmp, task_vars)

    monkeypatch.setattr(observe.ActionModule, "run", check_unless_dead)
    monkeypatch.setattr(_local_tailscale, "read", lambda _entries: _local_tailscale.ControllerTailscale())
    scene.cluster.sleep(3600)
    for words in ("diagnose", "diagnose", f"stabilize -e p2p_gone={scene.name}"):
        run = scene.play(words)
        assert not run.report["run"]["failed"], run.report["problems"]
        assert f"lane-1/continue: iteration {1 + is_copied}, " in screen(run)
        assert ("NOT SAVED" in screen(run)) is not is_copied
        assert ("unsaved" in run.report["after"]["nodes"].get(scene.name, {})) is (
            not is_copied and words == "diagnose"
        )


@pytest.mark.parametrize("has_room", [True, False])
def test_the_removal_saves_before_it_ends_the_schedule(scene, has_room):
    scene.iterate("a")
    with pytest.MonkeyPatch.context() as patch:
        free = 9 * 10**11 if has_room else 10**9
        patch.setattr(
            shutil, "disk_usage", lambda _path: (10**12, 10**11, 9 * 10**11 if scene.cluster.current else free)
        )
        run = scene.play("uninstall")
    assert scene.saved() == ({"lane-1": ["a"]} if has_room else {})
    assert (run.report["result"]["status"] == "done") is has_room
    assert ("The scheduled check stays" in screen(run)) is not has_room


def test_next_offers_a_schedule_while_a_loop_runs(scene, monkeypatch):
    assert "schedule.yml" in scene.play("diagnose").report["next"]["command"]
    monkeypatch.setattr(_schedule_choice, "is_scheduled", lambda: True)
    assert "schedule.yml" not in str(scene.play("diagnose").report["next"])


@pytest.mark.parametrize("scene", [2], indirect=True, ids=["two workers"])
def test_a_slow_node_leaves_the_others_their_time(scene, monkeypatch):
    other, step = Scene(scene.operator, scene.operator.workers[1]), _model_transfer._step
    delays = [900]

    def slow_step(machine, check_mode=False, **arguments):
        if delays:
            scene.cluster.sleep(delays.pop())
        return step(machine, check_mode, **arguments)

    scene.iterate("a")
    other.iterate("b")
    monkeypatch.setattr(_model_transfer, "_step", slow_step)
    scene.check()
    assert [len(list(scene.archive.glob(f"{one.name}/*/continue"))) for one in (scene, other)] == [0, 1]


def test_a_loop_that_vanishes_with_its_folder_alerts(scene):
    scene.iterate("a")
    scene.check()
    scene.stop()
    shutil.rmtree(scene.folder)
    for _check in range(2):
        run = scene.check()
        assert causes(run) == ["TRAINING_LOOP.ended"]
        assert "lane-1/continue: iteration 1" in screen(run)
    scene.cluster.sleep(86400)
    assert not causes(scene.check())


def test_a_failed_export_is_quoted_until_an_iteration_finishes(scene):
    scene.iterate()
    scene.check()
    scene.work.skip(1, "export", "Export JSONL to NPZ failed")
    assert "iteration 1 in its export: Export JSONL to NPZ failed" in screen(scene.check())
    scene.work.finish("a")
    assert not causes(scene.check())


@pytest.mark.parametrize("has_loop", [True, False])
def test_core_abbrev_stays_under_a_loop(scene, has_loop):
    if not has_loop:
        scene.stop()
    scene.machine.abbrev = "12"
    with scene.machine.entered():
        scene.machine.service.stop()
    scene.cluster.sleep(600)
    scene.play("stabilize")
    assert (scene.machine.abbrev == "12") is has_loop


def test_status_leads_with_the_controller_s_tailscale(scene, monkeypatch):
    answer = _local_tailscale.ControllerTailscale(missing_address="100.64.0.9")
    monkeypatch.setattr(_local_tailscale, "read", lambda _entries: answer)
    assert "not on Tailscale" not in " ".join(scene.play("status").output)
    scene.cluster.without_ssh = set(scene.operator.nodes)
    assert "this machine is not on Tailscale" in " ".join(" ".join(scene.play("status").output).split())
