# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a turn does after a success and after a failure, and how a rollback starts what ran before."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._service import restart, restart_with_fallback
from ansible_collections.ringrift.p2p.plugins.module_utils._service.voters import Voters
from ansible_collections.ringrift.p2p.plugins.module_utils._service.watchdogs import Change
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.mechanisms import Mechanism
from ansible_collections.ringrift.p2p.tests.simulation import simulated_node as simulated
from ansible_collections.ringrift.p2p.tests.simulation.module_calls import SUPERVISOR
from ansible_collections.ringrift.p2p.tests.simulation.simulated_node import CRASHES, INIT, NEVER_JOINS, VOTERS, Process
from ansible_collections.ringrift.p2p.tests.support import recorded_node
from ansible_collections.ringrift.p2p.tests.support.recorded_node import (
    BROKEN,
    REFUSED,
    RecordedNode,
    failed,
    in_turn,
    part,
)

exact_polling = recorded_node.exact_polling
ROLLBACK = {"restore": {"generation": None, "run": None}}
BY_COMMAND = "started the orchestrator with its recorded command"
RESCUED = "started the previous orchestrator's command outside any service manager"


def files(generation, previous):
    return {"changed": True, "generation": generation, "previous": previous}


def without_record(method):
    """Return a node that an earlier release has repaired."""
    node = RecordedNode(method, ["first"])
    node.recorded_startup = None
    for watchdog in node.watchdogs:
        watchdog.state, watchdog.original_startup = "disabled", False
    return node


# --- after a success ---


@pytest.mark.parametrize(("generation", "join_timeout"), [("first", 5.0), ("first", 0.0), (None, 5.0)])
def test_only_a_generation_that_has_joined_is_proved(generation, join_timeout):
    node = RecordedNode()
    node.turn(generation, join_timeout=join_timeout)
    assert node.arguments("Store.proved") == ([("first",)] if generation and join_timeout else [])


def test_disabling_watchdogs_is_a_change_of_its_own():
    result = RecordedNode("own unit and keepalive").turn(state="started", watchdogs="disable")
    part(result, changed=True, done=["disabled process universal_keepalive.py (/x)"])


# --- a failed stop ---


def test_an_error_before_the_stop_changes_nothing():
    node = RecordedNode()
    node.responses["Manager.prepare"] = BROKEN
    part(node.turn(on_failure="revert"), failed_at="stop", changed=False, touched=False, fallback=None)
    assert not node.order("Manager.stop", "Manager.start")


@pytest.mark.parametrize("state", ["restarted", "stopped"])
def test_a_service_that_cannot_be_stopped_is_started_again_unless_a_stop_was_requested(state):
    node = RecordedNode()
    node.responses.update({"Manager.stop": BROKEN, "Manager.start": BROKEN, "Watchdogs.resume": BROKEN})
    part(node.turn(state=state, on_failure="revert"), failed_at="stop", changed=True, fallback=None, log=None)
    assert node.times("Watchdogs.resume") == ([2, 3, 4] if state == "restarted" else [])
    assert node.times("Manager.start") == ([4, 5, 6] if state == "restarted" else [])


@pytest.mark.parametrize("sign", ["response", "process", "unknown"])
def test_an_orchestrator_that_was_signalled_gets_another_timeout_to_exit(sign):
    node = RecordedNode("by hand")
    node.responses["Processes.signal"] = None
    node.frozen = sign != "response"
    if sign != "process":
        node.at(19, lambda: node.responses.update({"Processes.orchestrators": [] if sign == "response" else BROKEN}))
    result = node.turn("first", on_failure="revert")
    part(result, failed_at="stop", fallback=None)
    assert node.times("Watchdogs.resume") == [28.5 if sign == "unknown" else 27] and not node.times("Manager.start")
    assert (result["after"] is None) == (sign == "unknown")


def test_an_orchestrator_that_exits_after_a_failed_stop_is_replaced_by_the_fallback():
    node = RecordedNode("by hand")
    node.responses["Processes.signal"] = None
    node.at(21, node.orchestrators.clear)
    result = node.turn("first", on_failure="revert")
    assert result["failed_at"] == "start" and result["fallback"]["succeeded"] and node.times("Original.launch") == [21]


@pytest.mark.parametrize("was_running", [False, True])
def test_an_error_after_the_request_to_start_is_a_failed_start(was_running):
    node = RecordedNode()
    if not was_running:
        node.service_active, node.orchestrators = False, []
    node.responses["Manager.start"] = lambda: (node.start_service(), node.responses.update({"Manager.state": BROKEN}))
    result = node.turn()
    failed(result, "start", "The service manager of a failed: injected failure.")
    assert result["after"] is None and not node.times("Watchdogs.resume") and node.elapsed == 4 + 2 * was_running


@pytest.mark.parametrize(
    ("log", "ending"), [(["bad option"], "). Last log lines: bad option"), ([], ")."), (BROKEN, ").")]
)
def test_a_failed_start_reports_the_log_if_there_is_one(log, ending):
    node = RecordedNode()
    node.responses["Manager.log"] = log
    result = node.turn(CRASHES)
    assert result["msg"].startswith("a did not come up") and result["msg"].endswith(ending)
    part(result, after={"pid": None, "state": "active", "generation": None}, fallback=None)


# --- the fallback ---


def test_the_first_generation_is_reverted_to_the_original_startup():
    node = RecordedNode("supervisor")
    node.set_situation(answered=True)
    node.add_job()
    result = node.turn(CRASHES, on_failure="revert", busy="restart")
    failed(result, "start", "a did not come up", "The restart killed 1 of its jobs.")
    part(
        result,
        fallback={"files": files(None, CRASHES), "succeeded": True, "reason": None, "responds": True},
        jobs_ended=1,
    )
    assert [item["action"] for item in result["watchdogs"]] == ["replaced", "restored"]
    assert result["diff"] == ["withdrawn"] and result["after"]["pid"] == node.serving.pid
    assert result["done"][0].startswith("replaced") and result["done"][-1].startswith("restarted the orchestrator")
    assert node.arguments("Store.withdrawn") == [(CRASHES, True), (CRASHES, True), (CRASHES, False)]


def test_a_later_generation_is_reverted_before_a_reload_so_that_jobs_survive():
    node = RecordedNode(generations=["first"])
    node.set_situation(answered=True)
    node.add_job()
    result = node.turn(NEVER_JOINS, on_failure="revert", join_timeout=1.0, watchdogs="pause", urgent=True)
    part(
        result,
        fallback={"files": files("first", NEVER_JOINS), "succeeded": True, "reason": None, "responds": True},
        jobs_ended=0,
    )
    assert node.order("Store.withdrawn", "Manager.reload", "Manager.stop") == [
        *("Manager.reload", "Store.withdrawn", "Store.withdrawn", "Manager.reload")
    ]
    assert result["diff"] == ["withdrawn"] and f"changed the files from {NEVER_JOINS} to first" in result["done"]
    assert node.jobs and node.serving.generation == "first"


def test_the_lines_and_killed_jobs_of_both_restarts_add_up():
    node = RecordedNode(generations=["first"])
    node.jobs = [Process(70, INIT)]
    node.at(1, lambda: node.jobs.append(Process(71, INIT)))
    result = node.turn(NEVER_JOINS, on_failure="revert", join_timeout=1.0, busy="restart")
    assert result["jobs_ended"] == 2 and result["done"].count("killed running jobs: 1 training job") == 2


@pytest.mark.parametrize(
    ("method", "generations", "answered", "files_first"),
    [("image's supervisord", [], True, True), ("own unit", [], True, False), ("own unit", ["first"], False, False)],
)
def test_files_are_only_reverted_first_if_the_service_stays_and_has_responded(
    method, generations, answered, files_first
):
    node = RecordedNode(method, generations)
    node.set_situation(answered=answered)
    assert node.turn(CRASHES, on_failure="revert")["fallback"]["succeeded"]
    assert (node.order("Store.withdrawn", "Watchdogs.pause")[-1] == "Watchdogs.pause") == files_first


@pytest.mark.parametrize("failing_call", [1, 2])
def test_a_fallback_without_its_files_has_failed(failing_call):
    node = RecordedNode(generations=["first"])
    preview = {**files("first", CRASHES), "done": [], "diff": []}
    node.responses["Store.withdrawn"] = in_turn(*[preview] * (failing_call - 1), BROKEN)
    reason = "the files can't be restored: injected failure"
    result = node.turn(CRASHES, on_failure="revert")
    part(result, fallback={"files": None, "succeeded": False, "reason": reason, "responds": True})
    assert result["done"][-1] == RESCUED and node.serving.generation == "first"


def test_without_a_store_the_fallback_is_another_restart():
    node = RecordedNode()
    node.responses["Manager.start"] = lambda: node.start_service() if node.elapsed > 3 else None
    attempt = restart_with_fallback.RestartWithFallback(
        node.parameters(on_failure="revert", **ROLLBACK), node.local()._replace(store=None)
    )
    assert attempt.run()["failed_at"] == "start" and attempt.file_diffs == []
    assert attempt.result["fallback"] == {"files": None, "succeeded": True, "reason": None, "responds": True}


@pytest.mark.parametrize(
    ("watchdogs", "busy", "responds", "connected", "expected"),
    [
        ("leave", "wait", True, None, ("leave", "wait", 1.0, False)),
        ("leave", "keep_trainings", True, None, ("leave", "keep_trainings", 1.0, False)),
        ("disable", "restart", True, True, ("pause", "restart", 1.0, False)),
        ("pause", "leave", False, False, ("pause", "restart", 0.0, True)),
    ],
)
def test_the_fallback_only_waits_for_jobs_and_voters_while_the_node_responds(
    monkeypatch, watchdogs, busy, responds, connected, expected
):
    node, attempts, run = RecordedNode(generations=["first"]), [], restart.Restart.run
    node.set_situation(connected=connected)
    monkeypatch.setattr(
        restart.Restart,
        "run",
        lambda gate, skips_guard: (attempts.append((gate.node.parameters, skips_guard)), run(gate, skips_guard)),
    )
    first = {"state": "started", "reset_leader": True, "end_duplicates": True, "watchdogs": watchdogs, "busy": busy}
    node.turn(NEVER_JOINS if responds else CRASHES, on_failure="revert", join_timeout=1.0, **first)
    second = attempts[1][0]
    assert (second["watchdogs"], second["busy"], second["join_timeout"], attempts[1][1]) == expected
    part(second, busy_wait=0.0, state="restarted", expected_generation=None, leader_required=False)
    part(second, reset_leader=False, end_duplicates=False, unless_responding=False)


def test_a_voter_that_runs_without_responding_is_reverted_without_a_quorum():
    node = RecordedNode(generations=["first"])
    node.responses["Web.get_json"] = lambda *_: (200, {}, None) if node.generation == "first" else REFUSED
    node.at(5, lambda: node.peers_down.update("bc"))
    node.set_situation(answered=False)
    assert node.turn("second", on_failure="revert", voters=VOTERS)["fallback"]["succeeded"]


def test_a_failed_rollback_is_reapplied():
    node = RecordedNode("by hand", ["first"])
    node.set_situation(answered=True)
    node.responses["Original.launch"] = BROKEN
    result = node.turn(on_failure="reapply", **ROLLBACK)
    failed(result, "start", "a could not be started as before: injected failure")
    part(result, restored=files(None, "first"), diff=["rolled_back", "forward"])
    assert result["fallback"]["files"] == files("first", None) and node.serving.generation == "first"


def test_a_rollback_that_has_changed_no_files_reapplies_none():
    node = RecordedNode(generations=["first"])
    node.responses["Manager.start"] = lambda: node.start_service() if node.elapsed > 3 else None
    result = node.turn(on_failure="reapply", restore={"generation": "other", "run": None})
    assert result["fallback"] == {
        "files": None,
        "succeeded": True,
        "reason": None,
        "responds": True,
    } and not node.times("Store.forward")


# --- the last resort ---


def broken_manager(method="own unit"):
    node = RecordedNode(method)
    node.responses.update({"Manager.start": BROKEN, "Store.withdrawn": BROKEN})
    return node


def test_the_previous_command_is_started_at_once_if_it_had_no_supervisor():
    node = broken_manager()
    assert node.turn("first", on_failure="revert")["done"] == [RESCUED]
    assert node.times("Original.launch") == [6] and not node.times("Original.launch_directly")
    assert node.arguments("Watchdogs.restore") == [(True,)]


def test_a_restored_supervisor_gets_thirty_seconds_to_start_the_orchestrator():
    node = broken_manager("supervisor")
    result = node.turn("first", on_failure="revert")
    assert result["done"][-1] == "restored process p2p_supervisor.py (/x)" and node.serving.parent == SUPERVISOR.pid
    assert node.elapsed == 36 and not node.times("Original.launch")


def test_every_failure_of_the_last_resort_is_reported():
    node = broken_manager()
    node.responses.update(dict.fromkeys(["Watchdogs.restore", "Original.launch", "Original.launch_directly"], BROKEN))
    lines = node.turn("first", on_failure="revert")["done"]
    assert [line.startswith("could not start") and line.endswith("injected failure") for line in lines] == [True] * 3


@pytest.mark.parametrize("reason", ["not captured", "did not respond", "responds now"])
def test_the_last_resort_is_only_for_a_node_that_was_up_and_is_down(reason):
    node = broken_manager()
    node.frozen = reason == "did not respond"
    if reason == "not captured":
        node.responses["Original.capture"] = None
    elif reason == "responds now":
        node.at(5, lambda: node.spawn(None, INIT))
    assert not node.turn("first", on_failure="revert")["fallback"]["succeeded"]
    assert not node.order("Watchdogs.restore", "Original.launch")


# --- rollbacks ---


def test_a_rollback_restores_the_files_between_the_stop_and_the_start():
    node = RecordedNode(generations=["first", "second"])
    node.recorded_startup = {"environ_base64": ""}
    result = node.turn(restore={"generation": "second", "run": "r1"}, enabled=True, expected_generation="other")
    assert node.arguments("Store.rolled_back") == [
        ("second", True, "r1", None, (), None),
        ("second", False, "r1", None, (), None),
    ]
    calls = ("Store.rolled_back", "Manager.stop", "Manager.reload", "Manager.enable", "Manager.start")
    assert node.order(*calls) == ["Store.rolled_back", "Manager.stop", "Store.rolled_back", "Manager.start"]
    part(result, restored=files("first", "second"), failed_at=None, started_after=0)
    assert node.recorded_startup and result["done"][0] == "changed the files from second to first"


def test_a_rollback_does_not_record_a_new_startup_and_keeps_earlier_lines():
    node = RecordedNode("supervisor")
    simulated.Store(node).present("first")
    result = node.turn(**ROLLBACK)
    assert not node.times("Original.record") and node.arguments("Watchdogs.replace_supervisors")[0][1] is False
    assert result["done"][:2] == ["replaced process p2p_supervisor.py (/x)", "changed the files from first to None"]


def test_check_mode_predicts_a_rollback(monkeypatch):
    node = RecordedNode(generations=["first"])
    monkeypatch.setattr(Voters, "is_forced", lambda _voters: True)
    monkeypatch.setattr(Voters, "check_guard", lambda _voters: None)
    result = node.turn(check_mode=True, reset_leader=True, **ROLLBACK)
    assert result["done"] == [
        "changed the files from first to None",
        restart.RESET_MESSAGE,
        "restarted the orchestrator",
    ]
    assert node.generation == "first"


@pytest.mark.parametrize(("calls", "step", "text"), [(0, "startup", "is not stopped"), (1, "start", "The files of a")])
def test_files_that_cannot_be_restored_fail_the_rollback(calls, step, text):
    node = RecordedNode(generations=["first"])
    node.responses["Store.rolled_back"] = in_turn(*[files(None, "first")] * calls, BROKEN)
    failed(node.turn(**ROLLBACK), step, text, "injected failure")


@pytest.mark.parametrize(("response", "reason"), [(REFUSED, "connection refused"), ((200, None, None), "no response")])
def test_a_restored_service_must_respond(response, reason):
    node = RecordedNode(generations=["first", "second"])
    node.responses["Web.get_json"] = response
    failed(node.turn(**ROLLBACK), "start", f"({reason}; ")


def test_restored_files_may_give_the_node_another_name():
    node = RecordedNode(generations=["first", "second"])
    node.responses["Web.get_json"] = (200, {"node_id": "c0ffee"}, None)
    part(node.turn(**ROLLBACK), failed_at=None)


@pytest.mark.parametrize("method", ["own unit", "by hand"])
@pytest.mark.parametrize("answered", [False, None])
def test_a_rollback_only_waits_if_an_orchestrator_may_have_responded_with_those_files(method, answered):
    node = RecordedNode(method, ["first"])
    node.set_situation(answered=answered)
    result = node.turn(join_timeout=5.0, **ROLLBACK)
    assert node.serving.generation is None and "msg" not in result
    assert (result["started_after"] is None) == (result["joined_after"] is None) == (answered is False)


def test_a_restored_service_does_not_tolerate_strays():
    node = RecordedNode(generations=["first", "second"])
    node.responses["Manager.start"] = lambda: (node.spawn(None, INIT), node.start_service())
    assert len(node.turn(**ROLLBACK)["ended_beside"]) == 1 and node.serving.in_service


def test_the_recorded_command_is_started_at_once_and_its_record_is_removed():
    node = RecordedNode("keepalive", ["first"])
    node.watchdogs[0].state = "disabled"
    node.responses.update({"Original.forget": BROKEN, "Original.find_mechanism": Mechanism("unit", "/other.service")})
    node.responses["Web.get_json"] = lambda *_: (200, {}, None) if node.elapsed > 4.9 else REFUSED
    node.responses["Original.launch"] = lambda command: (node.sleep(0.12345), simulated.Original(node).launch(command))
    result = node.turn(join_timeout=5.0, **ROLLBACK)
    assert node.arguments("Original.launch") == [(node.recorded_startup,)] and node.times("Original.launch") == [2]
    assert node.arguments("Watchdogs.restore") == [(True,)] and node.times("Original.forget")
    assert BY_COMMAND in result["done"] and not node.times("Manager.start")
    part(result, started_after=3.123, after={"pid": 102, "state": "inactive", "generation": None}, ended_beside=[])


def test_an_original_orchestrator_that_does_not_respond_fails_the_rollback():
    node = RecordedNode("by hand", ["first"])
    node.responses["Original.launch"] = None
    failed(node.turn(**ROLLBACK), "start", "a did not respond within 20 s: connection refused")
    assert node.elapsed == 2 + 20.5


@pytest.mark.parametrize(("method", "seconds"), [("supervisor", 30), ("cron", 340), ("on-start script", 340)])
def test_the_last_command_is_started_without_its_generation_if_the_original_starter_does_nothing(method, seconds):
    node = without_record(method)
    node.responses["Original.run_script"] = None
    spawn, node.spawn = node.spawn, lambda *arguments: spawn(*arguments) if node.times("Original.launch") else None
    result = node.turn(interval=10.0, **ROLLBACK)
    assert node.times("Original.launch") == [2 + seconds] and node.serving.generation is None and "msg" not in result
    assert node.arguments("Original.run_script") == [("/root/onstart.sh",)] * (method == "on-start script")
    assert node.arguments("Watchdogs.restore") == [(False,)]


def test_the_wait_for_a_supervisor_ends_with_its_orchestrator():
    node = without_record("supervisor")
    part(node.turn(**ROLLBACK), started_after=1)


def test_a_node_without_any_way_to_start_fails_the_rollback():
    node = without_record("by hand")
    node.responses["Original.capture"] = None
    failed(node.turn(**ROLLBACK), "start", "a has nothing that starts its orchestrator")


@pytest.mark.parametrize("response", [([], ["cron: read-only"]), BROKEN])
def test_a_watchdog_that_cannot_be_restored_does_not_delay_the_start(response):
    node = RecordedNode("by hand", ["first"])
    node.responses["Watchdogs.restore"] = response
    lines = node.turn(**ROLLBACK)["done"]
    assert node.times("Original.launch") == [4 if response is BROKEN else 2]
    assert lines[:-2] == [
        "changed the files from first to None",
        "could not restore " + ("the watchdogs: injected failure" if response is BROKEN else "cron: read-only"),
    ]


def test_a_restored_watchdog_is_reported():
    node = RecordedNode("by hand", ["first"])
    node.responses["Watchdogs.restore"] = ([Change("restored", SUPERVISOR.described())], [])
    assert "restored process p2p_supervisor.py (/x)" in node.turn(**ROLLBACK)["done"]


def test_a_rollback_changes_the_node_unless_check_mode_is_requested():
    node = RecordedNode(generations=["first"])
    restart.Restart(node.parameters(), node.local(), restore=simulated.Store(node).absent).run()
    assert node.generation is None


@pytest.mark.parametrize("role", ["follower", "leader"])
def test_a_follower_that_fails_to_take_over_is_a_follower_again(role):
    node = RecordedNode(generations=["first"])

    def get_json(address, path, timeout):
        status, body, error = simulated.Web(node).get_json(address, path, timeout)
        is_forced = bool(node.stops) and not node.arguments("Web.post_json")
        return status, body and {**body, "role": role, "forced_leader_override": is_forced}, error

    node.responses.update({"Web.get_json": get_json, "Web.post_json": (200, {}, None)})
    assert node.turn(CRASHES, on_failure="revert")["fallback"]["succeeded"]
    assert [call[1] for call in node.arguments("Web.post_json")] == ["/election/reset"] * (role == "follower")
