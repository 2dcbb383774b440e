# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate and its fallback on a simulated node. The fault matrix checks invariants; these tests check single rules."""

from __future__ import annotations

import itertools

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._service import local_processes
from ansible_collections.ringrift.p2p.plugins.module_utils._service.restart_with_fallback import RestartWithFallback
from ansible_collections.ringrift.p2p.plugins.module_utils._service.watchdogs import Survey
from ansible_collections.ringrift.p2p.tests.simulation import simulated_node as simulated
from ansible_collections.ringrift.p2p.tests.simulation.module_calls import (
    FAILS,
    KEEPS_FAILING,
    STARTUP_METHODS,
    TIMES_OUT,
    Fault,
    ModuleCalls,
)
from ansible_collections.ringrift.p2p.tests.simulation.simulated_node import CRASHES, INIT, NEVER_JOINS, SimulatedNode

RESTORE = {"state": "restarted", "restore": {"generation": "first", "run": None}, "on_failure": "reapply"}


def node_with(method, repaired=False):
    node = SimulatedNode(**STARTUP_METHODS[method])
    if repaired:
        ModuleCalls(node).repair("first")
    node.stops = 0
    return node


def turn(node, generation=None, fault=None, check_mode=False, **arguments):
    """Write a generation and run a turn. Return the module's result."""
    if generation and not check_mode:
        simulated.Store(node).present(generation)
    run = ModuleCalls(node, fault)
    given = {"expected_generation": generation, "on_failure": "revert", "watchdogs": "pause", **arguments}
    attempt = RestartWithFallback(run.parameters(**given), run.local_node(), check_mode)
    return {**attempt.run(), **attempt.result}


def actions(result):
    return [(watchdog["action"], watchdog["name"]) for watchdog in result["watchdogs"]]


def test_a_supervisor_is_replaced_and_its_orchestrator_is_recorded():
    node = node_with("supervisor")
    result = turn(node, "first")
    assert actions(result) == [("replaced", "p2p_supervisor.py")] and node.watchdogs[0].original_startup
    assert result["done"][0] == "replaced process p2p_supervisor.py (/x)" and result["changed"] and result["touched"]
    assert node.recorded_startup and node.generations == [["first", True]] and node.stops == 1
    assert result["after"]["generation"] == "first" and result["guard"]["required"] and not result["ended_beside"]


@pytest.mark.parametrize("method", ["supervisor", "keepalive"])
@pytest.mark.parametrize("obstacle", ["job", "guard"])
def test_no_watchdog_is_touched_before_the_guard_and_the_job_check(method, obstacle):
    node = node_with(method)
    if obstacle == "job":
        node.add_job()
    else:
        node.peers_down = {"c"}
    result = turn(node, "first", watchdogs="disable")
    assert node.watchdogs[0].state == "active" and node.stops == 0
    assert not (result["changed"] or result["touched"] or result["watchdogs"] or result["fallback"])


def test_watchdogs_are_resumed_if_the_guard_refuses_at_the_last_moment(monkeypatch):
    node, pause = node_with("keepalive"), simulated.Watchdogs.pause

    def pause_slowly(watchdogs, *arguments):
        node.peers_down = {"c"}
        node.sleep(5)
        return pause(watchdogs, *arguments)

    monkeypatch.setattr(simulated.Watchdogs, "pause", pause_slowly)
    result = turn(node, "first")
    assert result["failed_at"] == "guard" and node.watchdogs[0].state == "active" and node.stops == 0
    assert not (result["changed"] or result["watchdogs"] or result["done"])


@pytest.mark.parametrize("check_mode", [False, True])
def test_an_orchestrator_that_could_not_be_started_again_is_not_stopped(monkeypatch, check_mode):
    monkeypatch.setattr(simulated.Watchdogs, "survey", lambda *_: Survey(obstacles=["its script is gone"]))
    node = node_with("by hand")
    result = turn(node, "first", check_mode=check_mode)
    assert result["failed_at"] == "startup" and "its script is gone" in result["msg"]
    assert node.stops == 0 and not result["changed"]


def test_a_watchdog_that_cannot_be_paused_prevents_the_restart():
    node = node_with("keepalive")
    result = turn(node, "first", Fault("Watchdogs.pause", 1, TIMES_OUT))
    assert result["failed_at"] == "startup" and node.stops == 0 and node.watchdogs[0].state == "active"


@pytest.mark.parametrize(("mode", "state"), [("pause", "paused"), ("disable", "disabled")])
def test_other_watchdogs_are_handled_as_requested(mode, state):
    node = node_with("own unit and keepalive", repaired=True)
    assert "msg" not in turn(node, "second", watchdogs=mode)
    assert node.watchdogs[0].state == state


def test_a_watchdog_that_cannot_be_disabled_does_not_fail_a_node_that_runs():
    node = node_with("keepalive")
    result = turn(node, "first", Fault("Watchdogs.disable", 1, KEEPS_FAILING), watchdogs="disable")
    assert "msg" not in result and "could not disable a watchdog" in result["done"][-1]


def test_a_generation_that_cannot_be_marked_does_not_fail_a_node_that_runs():
    result = turn(node_with("own unit"), "first", Fault("Store.proved", 1, KEEPS_FAILING))
    assert "msg" not in result and "could not mark generation first" in result["done"][-1]


def test_a_generation_is_not_proved_without_a_join():
    node = node_with("own unit")
    assert "msg" not in turn(node, "first", join_timeout=0.0) and node.generations == [["first", False]]


@pytest.mark.parametrize(("method", "predicted"), [("supervisor", ["replaced"]), ("keepalive", ["paused", "disabled"])])
def test_check_mode_predicts_watchdogs_and_changes_nothing(method, predicted):
    node = node_with(method)
    result = turn(node, "first", check_mode=True, watchdogs="disable")
    assert [action for action, _name in actions(result)] == predicted and result["changed"]
    assert node.watchdogs[0].state == "active" and node.stops == 0 and node.recorded_startup is None


def test_check_mode_predicts_a_restore():
    node = node_with("by hand", repaired=True)
    result = turn(node, check_mode=True, **RESTORE)
    assert result["restored"] == {"changed": True, "generation": None, "previous": "first"}
    assert len(result["done"]) == 2 and node.generation == "first" and node.stops == 0


def test_a_hung_voter_that_has_recovered_is_not_restarted():
    node = node_with("own unit")
    result = turn(node, "first", unless_responding=True)
    assert result["recovered"] and result["left"] and not result["changed"] and node.stops == 0
    assert not result["guard"]["required"]


def test_a_hung_voter_that_recovers_while_the_guard_waits_is_not_restarted(monkeypatch):
    node, sample = node_with("own unit"), simulated.Web.sample_round
    node.frozen = True

    def recover(web, *arguments):
        node.frozen = False
        return sample(web, *arguments)

    monkeypatch.setattr(simulated.Web, "sample_round", recover)
    result = turn(node, "first", unless_responding=True)
    assert result["recovered"] and result["guard"]["required"] and node.stops == 0


def test_one_response_is_not_a_recovery(monkeypatch):
    node = node_with("own unit")
    sleep = node.sleep

    def freeze(seconds):
        node.frozen = not node.stops
        sleep(seconds)

    monkeypatch.setattr(node, "sleep", freeze)
    result = turn(node, "first", unless_responding=True)
    assert not result["recovered"] and node.serving.generation == "first"


@pytest.mark.parametrize("kind", [FAILS, TIMES_OUT])
@pytest.mark.parametrize("call", ["state", "stop", "prepare", "find_successor", "start"])
def test_one_error_of_the_service_manager_does_not_prevent_the_restart(call, kind):
    for repetition in range(1, 12):
        node = node_with("own unit")
        result = turn(node, "first", Fault(f"Manager.{call}", repetition, kind))
        assert "msg" not in result and node.serving.generation == "first", repetition


def test_a_service_manager_that_fails_from_the_start_changes_nothing():
    node = node_with("own unit")
    result = turn(node, "first", Fault("Manager.state", 1, KEEPS_FAILING))
    assert "injected failure" in result["msg"] and not (result["changed"] or result["touched"] or result["fallback"])


def test_a_service_that_cannot_be_stopped_keeps_running():
    node = node_with("own unit and keepalive")
    result = turn(node, "first", Fault("Manager.stop", 1, KEEPS_FAILING))
    assert result["failed_at"] == "stop" and result["fallback"] is None and "log" not in result
    assert node.stops == 0 and node.watchdogs[0].state == "active" and result["after"] == result["before"]


def test_the_previous_command_is_started_if_the_service_manager_fails_for_good_after_the_stop():
    node = node_with("own unit")
    result = turn(node, "first", Fault("Manager.start", 1, KEEPS_FAILING))
    assert result["failed_at"] == "start" and not result["fallback"]["succeeded"]
    assert not node.serving.in_service and "outside any service manager" in result["done"][-1]


def test_a_node_that_was_down_is_not_rescued():
    node = node_with("own unit")
    node.frozen = True
    turn(node, "first", Fault("Manager.start", 1, KEEPS_FAILING))
    assert node.orchestrators == []


def test_without_a_fallback_a_failed_start_keeps_its_files():
    node = node_with("own unit")
    result = turn(node, CRASHES, on_failure="fail")
    assert result["failed_at"] == "start" and result["fallback"] is None and node.generation == CRASHES
    assert result["log"] == ["unrecognized arguments"] and result["msg"].endswith("unrecognized arguments")


def test_a_node_that_is_down_after_a_failed_start_needs_neither_guard_nor_job_check(monkeypatch):
    node, start = node_with("own unit"), simulated.Manager.start

    def start_and_lose_voters(manager):
        node.peers_down = {"b", "c"}
        node.jobs = node.jobs or [simulated.Process(99, INIT)]
        start(manager)

    monkeypatch.setattr(simulated.Manager, "start", start_and_lose_voters)
    monkeypatch.setattr(simulated.Web, "get_json", _responds_unless_crashing(node))
    result = turn(node, CRASHES, join_timeout=0.0)
    assert result["fallback"]["succeeded"] and node.serving.generation is None and result["jobs_ended"] == 1


def _responds_unless_crashing(node):
    return lambda web, *_: (200, web._body("a"), None) if node.serving else (None, None, "connection refused")


def test_a_node_that_responds_after_a_failed_join_keeps_its_new_jobs(monkeypatch):
    node, sample = node_with("own unit"), simulated.Web.sample_round

    def start_job(web, *arguments):
        if node.serving and node.serving.generation == NEVER_JOINS and not node.jobs:
            node.add_job()
        return sample(web, *arguments)

    monkeypatch.setattr(simulated.Web, "sample_round", start_job)
    result = turn(node, NEVER_JOINS, busy="wait")
    assert not result["fallback"]["succeeded"] and "training job still runs" in result["fallback"]["reason"]
    assert node.jobs and node.serving.generation == NEVER_JOINS and node.time < 100


def test_a_reload_spares_the_keepers_training_but_not_one_that_init_has_adopted():
    node = node_with("own unit", repaired=True)
    node.add_job()
    assert "without killing 1 training job" in turn(node, "second", urgent=True)["done"][-1]
    node.jobs.append(simulated.Process(99, INIT))
    assert turn(node, "third", urgent=True)["left"] and len(node.jobs) == 2


def test_a_reload_does_not_spare_the_training_of_an_orchestrator_beside_the_keeper():
    node = node_with("own unit", repaired=True)
    node.orchestrators = [simulated.Process(50, INIT)]
    node.add_job()
    assert turn(node, "second")["left"] and node.jobs


def test_a_later_stray_does_not_replace_the_recorded_startup():
    node = node_with("own unit", repaired=True)
    node.orchestrators = [simulated.Process(50, INIT)]
    assert "msg" not in turn(node, "second") and node.recorded_startup is None


@pytest.mark.parametrize("obstacle", [None, "job", "guard"])
def test_a_duplicate_on_another_port_passes_the_gate_and_the_service_keeps_running(monkeypatch, obstacle):
    node = node_with("own unit", repaired=True)
    monkeypatch.setattr(
        simulated.Processes, "duplicates", lambda *_: [local_processes.Orchestrator(50, 50, INIT, False)]
    )
    node.peers_down = {"c"} if obstacle == "guard" else set()
    node.jobs = [simulated.Process(51, 50)] if obstacle == "job" else []
    result = turn(node, "first", end_duplicates=True)
    assert [item["pid"] for item in result["ended_beside"]] == ([] if obstacle else [50])
    assert node.stops == 0 and result["changed"] == (obstacle is None)


def test_a_duplicate_that_holds_the_port_is_replaced_by_the_service(monkeypatch):
    node = node_with("own unit", repaired=True)
    node.orchestrators = [simulated.Process(50, INIT, "first")]
    monkeypatch.setattr(
        simulated.Processes, "duplicates", lambda *_: [local_processes.Orchestrator(50, 50, INIT, False)]
    )
    assert "msg" not in turn(node, end_duplicates=True) and node.serving.in_service


def test_a_watchdog_that_keeps_starting_orchestrators_cannot_block_the_start_forever():
    node = node_with("own unit and keepalive", repaired=True)
    result = turn(node, "second", watchdogs="leave", on_failure="fail")
    assert "other orchestrators keep starting" in result["msg"] and node.time < 100
    assert node.watchdogs[0].state == "active" and len(result["done"]) == 1


@pytest.mark.parametrize("method", STARTUP_METHODS)
def test_a_rollback_does_not_wait_for_cron_and_forgets_the_record(method):
    node = node_with(method, repaired=True)
    began = node.time
    result = turn(node, **RESTORE)
    assert "msg" not in result and result["joined_after"] is not None and node.time - began < 20
    assert node.serving.generation is None and node.recorded_startup is None
    assert node.serving.in_service == bool(node.own_service)
    assert (node.serving.parent == 10) == (method == "supervisor")


@pytest.mark.parametrize(
    ("method", "by_command"), [("cron", False), ("on-start script", False), ("supervisor", False), ("by hand", True)]
)
def test_a_rollback_after_an_earlier_release_works_without_a_record(method, by_command):
    node = node_with(method, repaired=True)
    node.recorded_startup = None
    for watchdog in node.watchdogs:
        watchdog.state, watchdog.original_startup = "disabled", False
    result = turn(node, **RESTORE)
    assert "msg" not in result and node.generation is None and node.serving.generation is None
    assert any("recorded command" in line for line in result["done"]) == by_command


def test_a_rollback_to_files_with_which_nothing_ran_starts_nothing_and_waits_for_nothing(monkeypatch):
    node, step = node_with("by hand", repaired=True), simulated.Store._step
    node.recorded_startup = None
    monkeypatch.setattr(simulated.Store, "_step", lambda *given: {**step(*given), "situation": {"answered": False}})
    result = turn(node, **RESTORE)
    assert "msg" not in result and node.generation is None and node.orchestrators == []


def test_a_rollback_whose_files_cannot_be_restored_stops_nothing():
    node = node_with("by hand", repaired=True)
    result = turn(node, fault=Fault("Store.rolled_back", 1, KEEPS_FAILING), **RESTORE)
    assert result["failed_at"] == "startup" and node.stops == 0


@pytest.mark.parametrize(
    "fault", [Fault("Store.rolled_back", 2, KEEPS_FAILING), Fault("Original.launch", 1, KEEPS_FAILING)]
)
def test_a_rollback_that_fails_after_the_stop_starts_the_service_again(fault):
    node = node_with("by hand", repaired=True)
    result = turn(node, fault=fault, **RESTORE)
    assert result["failed_at"] == "start" and result["fallback"]["succeeded"]
    assert node.generation == node.serving.generation == "first" and node.serving.in_service


@pytest.mark.parametrize("is_always_seen", [True, False])
def test_a_slow_start_script_is_not_a_crash_loop(monkeypatch, is_always_seen):
    """A single check can miss the script, just before its start or after it has become the orchestrator."""
    if not is_always_seen:
        sightings = itertools.cycle([False, True])
        monkeypatch.setattr(simulated.Processes, "is_start_script_running", lambda _self: next(sightings))
    node = node_with("own unit")
    node.start_script_seconds = 40.0
    result = turn(node, "first", state="restarted", start_timeout=120.0)
    assert "msg" not in result and result["started_after"] >= 40.0
    assert node.serving.generation == "first" and node.stops == 1


def test_a_watcher_does_not_start_the_service_after_a_requested_stop():
    node = node_with("by hand")
    simulated.Store(node).present("first")
    node.has_watcher = True
    assert "msg" not in turn(node, state="stopped")
    node.sleep(60)
    assert node.orchestrators == []
