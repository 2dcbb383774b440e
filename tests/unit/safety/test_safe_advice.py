# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A training is only called lost, free or done when it is."""

import os

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan.trainings import _obstacles
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _training_stop

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences.rentals import causes

GIVE_UP = "give the machine up"


@pytest.fixture(params=["trains", pytest.param("life_in_cluster", marks=pytest.mark.slow)])
def either(request):
    """A training with two saved iterations, without and with a cluster."""
    return request.getfixturevalue(request.param)


def name_second(life):
    if life.second not in life.hosts():
        life.rent(life.second)
    life.declare(life.second)


def alerts(messages):
    return " ".join(text for text in messages if "🔴" in text)


# --- the record ---


def test_the_status_shows_a_training_that_is_due_running_or_lost(life):
    life.declare()
    assert "lane on lambda-3: due" in life.play("status").text
    life.start()
    assert "commit aaaaaaa" in life.play("status").text
    life.destroy(life.first)
    assert "lane on lambda-3: lost; saved up to iteration 2 of 50; commit aaaaaaa" in life.play("status").text


def test_a_training_with_more_iterations_is_no_longer_finished(trains):
    trains.end()
    assert trains.record()["phase"] == "finished"
    trains.declare(iterations=9)
    run = trains.play("diagnose")
    assert trains.record()["phase"] == "stopped" and "ringrift.p2p.stabilize" in run.next
    assert GIVE_UP not in run.text + " ".join(trains.wait(5))
    assert "finished" not in trains.play("status").text


def test_a_move_does_not_wait_for_a_machine_that_waits_for_its_gpu(trains):
    trains.cluster.loops.gpu_ready_at[trains.first] = trains.cluster.now + 10**6
    trains.cluster.loops.faults[:] = ["crash"]
    trains.iterate(2)
    assert trains.record()["phase"] == "waiting"
    name_second(trains)
    trains.play(status="done")
    assert trains.running() == [trains.second]


# --- giving a machine up ---


def test_the_target_of_a_waiting_move_is_not_to_be_given_up(trains):
    trains.cluster.loops.duration = lambda _number: 10**6
    trains.iterate()
    name_second(trains)
    trains.play(status="unfinished")
    assert not alerts(trains.wait(6)) and GIVE_UP not in trains.play("diagnose").text


def test_a_named_machine_that_stays_idle_alerts_with_the_start(trains):
    name_second(trains)
    text = alerts(trains.wait(6))
    assert trains.second in text and "`stabilize` starts that there" in text and GIVE_UP not in text


def test_a_spare_machine_can_be_given_up(trains):
    trains.rent(trains.second)
    assert f"p2p_gone={trains.second}" in alerts(trains.wait(6))


@pytest.mark.parametrize("obstacle", ["invalid entry", "no settings", "other program", "unsaved"])
def test_a_machine_is_not_free_while_anything_may_need_it(trains, obstacle):
    trains.declare(iterations=3)
    trains.play(status="done")
    trains.iterate(2)
    if obstacle == "invalid entry":
        trains.settings(p2p_trainings={"lane": trains.entry(iterations=3), "next": trains.entry(iterations="many")})
    elif obstacle == "no settings":
        trains.settings()
    elif obstacle == "other program":
        trains.rentals[trains.first].held_mib = 9000
    for _check in range(5):
        trains.cluster.sleep(1800)
        run = trains.play("diagnose -e p2p_notify=true") if obstacle == "unsaved" else trains.check()
        assert GIVE_UP not in run.text + run.chat


@pytest.mark.slow
def test_a_node_with_an_orchestrator_is_not_to_be_given_up(life_in_cluster):
    text = " ".join(life_in_cluster.end())
    assert "has finished" in text and GIVE_UP not in text


# --- failures of SSH ---


def test_a_locked_key_is_no_loss(either):
    either.is_key_locked = True
    text, run = alerts(either.wait(3)), either.play("diagnose")
    assert "TRAINING_LOOP.lost" not in causes(run) and "ssh-add" in run.next and "p2p_gone" not in run.next
    assert "lane" in text and "saved up to iteration 2" in text and "TRAINING_LOOP.lost" not in text


def test_a_new_host_key_is_no_loss(either):
    either.rentals[either.first].has_new_host_key = True
    text, run = alerts(either.wait(3)), either.play("diagnose")
    assert "TRAINING_LOOP.lost" not in causes(run)
    assert "ssh-keygen -R" in run.next and "tenant" in run.next
    assert "lane" in text and "saved up to iteration 2" in text and "tenant" in text


def test_a_controller_without_a_network_loses_no_training(either):
    either.is_offline = True
    for _check in range(3):
        either.cluster.sleep(1800)
        run = either.check()
        assert "TRAINING_LOOP.lost" not in causes(run) and "p2p_gone" not in run.next
    either.is_offline = False
    either.cluster.sleep(86400)
    text = " ".join(either.wait(1))
    assert "TRAINING_LOOP.lost" not in text and "Lost:" not in text
    # The simulated cluster has no GPUs, whose hours would be counted.
    assert either.has_cluster or "Unknown:" in text


@pytest.mark.parametrize("event", ["destroy", "restart_pod"])
def test_silence_sends_him_to_the_provider_and_then_to_the_move(trains, event):
    getattr(trains, event)(trains.first)
    text, run = alerts(trains.wait(3)), trains.play("diagnose")
    for advice in (text, run.next):
        assert advice.index("provider") < advice.index("new port") < advice.index("`node`")
    assert "lane may be lost" in text and "saved up to iteration 2" in text and "VPN" not in text


# --- retiring a machine ---


def test_a_machine_is_not_retired_while_an_unfinished_entry_names_it(trains):
    trains.destroy(trains.first)
    hosts = trains.hosts()
    run = trains.play(f"stabilize -e p2p_gone={trains.first}", "refused")
    assert "name that as `node`" in run.next and trains.hosts() == hosts


@pytest.mark.slow
def test_a_training_does_not_block_the_repair_of_a_cluster(life_in_cluster):
    life = life_in_cluster
    life.destroy(life.first)
    life.cluster.sleep(600)
    run = life.play(f"stabilize -e p2p_gone={life.first}")
    assert life.hosts()[life.first]["status"] == "terminated"
    assert run.status != "done" and "lane: can't start" in run.text and "name another machine as `node`" in run.next


def test_a_failed_login_does_not_block_the_retirement_after_the_edit(trains):
    trains.rentals[trains.first].has_new_host_key = True
    name_second(trains)
    assert trains.play().status != "done" and trains.running() == [trains.first]
    run = trains.play(f"stabilize -e p2p_gone={trains.first}", "done")
    assert trains.second in trains.running() and f"Destroy {trains.first}" in run.text


def test_a_machine_that_responds_is_not_retired(either):
    name_second(either)
    hosts = either.hosts()
    either.play(f"stabilize -e p2p_gone={either.first}", "refused")
    assert either.hosts() == hosts and either.running() == [either.first]


# --- "done" ---


def test_a_run_with_an_unplaced_training_is_not_done(life):
    life.declare("lambda-33")
    assert life.play().status != "done"


def test_a_run_that_cannot_see_the_training_is_not_done(trains):
    trains.is_key_locked = True
    assert trains.play().status != "done"


def test_a_stop_that_takes_effect_during_its_run_names_the_run_that_finishes_it(either, monkeypatch):
    def end_slowly(*arguments, usual=_training_stop.end):
        has_ended = usual(*arguments)
        either.iterate()
        return has_ended

    monkeypatch.setattr(_training_stop, "end", end_slowly)
    either.settings(p2p_trainings={})
    run = either.play(status="unfinished")
    assert not either.running() and either.type(run.report["next"]["command"]).status == "done"


def test_a_first_start_is_refused_if_its_iterations_do_not_fit(life):
    life.declare(iterations=99999)
    run = life.play()
    assert run.status != "done" and "enough for" in run.text and not life.running()


def test_the_estimate_for_the_disk_holds_up_no_training_that_has_begun(trains, monkeypatch):
    monkeypatch.setattr(_obstacles, "ITERATION_BYTES", 10**15)
    trains.declare(iterations=60)
    trains.play(status="done")
    trains.rent(trains.second)
    trains.declare(trains.second)
    trains.play("stabilize -e p2p_busy=restart", "done")
    assert trains.running() == [trains.second]
