# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whole runs on the simulated cluster keep the results of trainings and gauntlets, or name them in their plan."""

from __future__ import annotations

import os
import signal

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible.utils.display import Display
from ansible_collections.ringrift.p2p.plugins.module_utils._service import busy_request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.calls import _node_action
from ansible_collections.ringrift.p2p.tests.simulation.sequences import jobs, steps
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC, NODES, VOTERS, WORKERS
from ansible_collections.ringrift.p2p.tests.simulation.sequences.controller import Command, Run

(WORKER,) = WORKERS
FIRST, SECOND = VOTERS[:2]
pytestmark = pytest.mark.slow


@pytest.fixture
def play():
    """Return a cluster whose orchestrators all run below the keeper."""
    sequence = steps.Sequences()
    sequence.begin(leader=MAC, by_hand=(), protected=True)
    sequence.update(is_bad=False)
    yield sequence
    sequence.teardown()


def start(play, kind, name=WORKER):
    play.new_gauntlet(name) if kind == "gauntlet" else play.new_job(name, "train.py")
    return play.cluster.items[-1]


def is_updated(play, name):
    return play.cluster.listener(name).commit == play.cluster.newest_commit


def busy_jobs(play, policy="keep_trainings"):
    with play.cluster.simulating(), play.cluster.machines[WORKER].entered():
        result = busy_request.run({"manager": "systemd", "busy": policy}, False)
    assert result["busy"] is bool(result["jobs"])
    return [(job["kind"], job["seconds"]) for job in result["jobs"]]


@pytest.mark.parametrize("kind", ["training", "gauntlet"])
def test_an_update_waits_until_the_result_is_delivered(play, kind, monkeypatch):
    item, shown, display = start(play, kind), [], Display()
    monkeypatch.setattr(_node_action, "display", type("Recorder", (), {"display": shown.append, "v": display.v}))
    play.update(is_bad=False, busy="wait until they finish")
    assert item.is_fetched and is_updated(play, WORKER)
    assert shown[0].startswith(f"  [{WORKER}] waiting for a {kind} on {WORKER}, running for ")
    work = play.last_run.report["work"]
    assert (work["delayed"][WORKER]["outcome"], work["lost"]) == ("waited", {})


def test_an_update_promises_nothing_about_a_training_that_a_revert_would_find(play):
    assert play.last_run.plan_lines[0].endswith("; no training is at risk unless it starts during the run")
    play.restart_task()
    assert play.last_run.plan_lines[0].endswith("; no training is at risk")


def test_a_node_is_busy_until_its_model_is_handed_over(play):
    play.new_job(WORKER, "run_gpu_selfplay.py")
    play.new_job_in_tmux(WORKER)
    assert busy_jobs(play) == []
    assert busy_jobs(play, "wait") == [("selfplay", 200)]
    start(play, "training")
    assert busy_jobs(play) == [("training", 100)]
    play.jobs_end()
    assert busy_jobs(play) == [("handover", 1)]
    with play.cluster.simulating():
        play.cluster.sleep(jobs.HANDOVER_SECONDS)
    assert busy_jobs(play) == []


@pytest.mark.parametrize("has_keeper", [True, False])
def test_without_a_wait_self_play_is_given_up_and_other_work_skips_its_node_at_once(play, has_keeper):
    if not has_keeper:
        play.run("rollback", {"p2p_run": "0"})
    for name in NODES:
        play.new_job(name, "run_gpu_selfplay.py")
    items = [start(play, "training", SECOND), start(play, "gauntlet", FIRST)]
    play.update(is_bad=False, busy="never wait")
    run = play.last_run
    assert [name for name in NODES if not is_updated(play, name)] == [FIRST, SECOND]
    assert all(item.is_open for item in items)
    assert [name for name, module, _result in run.calls if module == "orchestrator_service"].count(SECOND) == 1
    delayed = {name: (node["outcome"], node["waited"]) for name, node in run.report["work"]["delayed"].items()}
    assert delayed == {FIRST: ("skipped", 0), SECOND: ("skipped", 0)}
    assert run.plan_lines[0].startswith("plan     restart 2 nodes, ")
    assert "waits" not in "".join(run.plan_lines)
    assert all(result["reached"] for _name, module, result in run.calls if module == "cluster_health")


def test_a_preview_without_a_wait_predicts_the_skip(play):
    start(play, "training")
    with play.cluster.simulating():
        run = Run(play.cluster, Command("restart", steps.NEVER_WAIT, tuple(steps.NODES), check=True))
        run.execute()
    assert f"later    {WORKER}: a training, running for 2 min" in run.plan_lines
    assert any(line.endswith(f"skip {WORKER}") for line in run.plan_lines)
    assert not any("restarted" in line for line in run.report["changes"].get(WORKER, ()))


@pytest.mark.parametrize("kind", ["training", "gauntlet"])
@pytest.mark.parametrize("reason", ["failover", "hang", "policy"])
def test_an_urgent_restart_goes_ahead_and_its_plan_names_the_result(play, kind, reason):
    # Otherwise, the keeper would restart a hung orchestrator before the run does.
    patient_keeper = {"orchestrator_hang_seconds": 86400}
    if reason == "hang":
        play.run("stabilize", patient_keeper)
    item = start(play, kind, FIRST)
    if reason == "failover":
        play.mac_dies()
        play.run("stabilize", {"p2p_leader": FIRST, "p2p_switched_off": MAC})
    elif reason == "hang":
        with play.cluster.simulating():
            play.cluster.listener(FIRST).receive(signal.SIGSTOP)
            play.cluster.sleep(100)
        play.run("stabilize", patient_keeper)
    else:
        play.update(is_bad=False, busy="restart")
    assert item.is_lost, play.last_run.plan_lines + play.last_run.report["problems"]
    assert any(line.startswith(f"at risk  {FIRST}: a {kind}, ") for line in play.last_run.plan_lines)
    assert [job["kind"] for job in play.last_run.report["work"]["lost"][FIRST]] == [kind]


@pytest.mark.parametrize("kind", ["training", "gauntlet"])
def test_a_rollback_skips_a_working_node_with_a_result(play, kind):
    item = start(play, kind)
    play.rollback()
    assert item.is_open
    assert play.last_run.report["run"]["progress"]["remaining"][WORKER]["reason"] == "jobs"


def test_a_training_that_a_crash_has_stranded_delays_nothing(play):
    start(play, "training")
    play.crash(WORKER)
    play.update(is_bad=False, busy="leave")
    assert is_updated(play, WORKER)
    assert play.cluster.jobs(play.cluster.machines[WORKER])


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP], ids=["down", "hung"])
def test_without_a_wait_a_run_does_not_wait_for_the_broken_node_that_it_skips(play, fault):
    play.run("rollback", {"p2p_run": "0"})
    start(play, "training")
    machine = play.cluster.machines[WORKER]
    with play.cluster.simulating():
        machine.service.main = None
        play.cluster.listener(WORKER).receive(fault)
        play.cluster.sleep(900)
        began = play.cluster.now
        run = Run(play.cluster, Command("stabilize", {**steps.NEVER_WAIT, "p2p_timeout": 3000})).execute()
    assert run.report["work"]["delayed"][WORKER]["outcome"] == "skipped"
    assert play.cluster.jobs(machine)
    assert play.cluster.now - began < 600, [call[:2] for call in run.calls]
