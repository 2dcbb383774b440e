# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Crashes in the keeper's journal, restart loops, and the run that has caused one."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import history
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.node import _crashes, _locks
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _facts, _failure_detector
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _headline, _next_step, _screen
from ansible_collections.ringrift.p2p.tests.support import failover_cluster
from ansible_collections.ringrift.p2p.tests.support.broken_nodes import DAY, RUN, crashing
from ansible_collections.ringrift.p2p.tests.support.clusters import apply


@pytest.fixture
def cluster():
    return failover_cluster.Cluster()


@pytest.mark.parametrize(
    ("facts", "expected"),
    [
        ({"ages": [71, 50, 35, 20], "status": 137}, "RESTART_LOOP"),
        ({"ages": [50, 20]}, "CRASH_RECOVERED"),
        ({"ages": [2000, 1900, 1800], "uptime": 1790.0}, "CRASH_RECOVERED"),
        ({"ages": [9000, 5000, 20]}, "CRASH_RECOVERED"),
        ({"ages": [90, 70, 50], "requested": 20}, None),
        ({"ages": [15], "requested": 20, "status": None}, None),
        ({"ages": [15], "requested": 105, "status": None}, None),
        ({"ages": [15], "requested": 200, "status": None}, "CRASH_RECOVERED"),
        ({"ages": [DAY + 1]}, None),
    ],
    ids=[
        "four kills",
        "two crashes",
        "loop has ended",
        "far apart",
        "repaired since",
        "operator's stop",
        "slow stop",
        "crash after a restart",
        "yesterday",
    ],
)
def test_crashes_count_without_systemd(cluster, facts, expected):
    findings = apply(_crashes.find, "a", crashing(cluster, failover_cluster.WORKER, **facts))
    assert [finding["code"] for finding in findings] == [expected] * bool(expected)
    assert all("last error: KeyError: 'x'" in finding["evidence"] for finding in findings)


@pytest.mark.parametrize(
    ("status", "log", "search"),
    [
        (1, ["RuntimeError: no space"], '-e "RuntimeError: no space"'),
        (137, [], '-e "the orchestrator has exited with 137"'),
        (None, [], "grep -ai -e error"),
    ],
    ids=["quoted from the log", "killed", "seen by a watcher"],
)
def test_a_crash_without_a_recorded_error_is_searched_in_the_log(cluster, status, log, search):
    seen = crashing(cluster, failover_cluster.WORKER, [3000], status=status)
    seen["journal"]["exits"][0]["error"] = None
    seen["service"].update(log=log, log_file="/var/log/p2p.log")
    (finding,) = apply(_crashes.find, "a", seen)
    assert search in finding["first"]


@pytest.mark.parametrize(("shortage", "severity"), [(None, "low"), ("Too many open files", "medium")])
def test_a_single_crash_matters_after_a_lack_of_resources(cluster, shortage, severity):
    seen = crashing(cluster, failover_cluster.WORKER, [120])
    seen["journal"]["shortage_before_exit"] = shortage
    (finding,) = apply(_crashes.find, "a", seen)
    assert finding["severity"] == severity and finding["evidence"][1].endswith(shortage or "KeyError: 'x'")


@pytest.mark.parametrize(
    ("facts", "is_blamed"),
    [
        ({"changed": 400}, True),
        ({"changed": 7 * DAY, "since": 7 * DAY - 900}, True),
        ({"changed": 7 * DAY}, False),
        ({"changed": 400, "since": 9000}, False),
        ({"changed": 400, "status": 137}, False),
        ({}, False),
    ],
    ids=["just after", "for a week", "a week later", "began before", "killed from outside", "no change"],
)
def test_a_loop_that_begins_after_a_change_leads_to_its_rollback(cluster, facts, is_blamed):
    crashing(cluster, failover_cluster.WORKER, [160, 90, 20], **facts)
    report = failover_cluster.report_of(cluster.judge())
    command = _next_step.next_step(report).command
    assert (command == f"ansible-playbook ringrift.p2p.rollback -e p2p_run={RUN}") is is_blamed
    assert (RUN in _headline.lines(report)[0]) is is_blamed


def test_the_rollback_also_comes_first_when_the_loop_has_cost_the_quorum(cluster):
    for name in failover_cluster.VOTERS:
        crashing(cluster, name, [160, 90, 20], changed=400).update(processes=[], view=None, health=None)
    report = failover_cluster.report_of(cluster.judge())
    assert _headline.lines(report)[0].startswith("Quorum is lost")
    assert _next_step.next_step(report).command.endswith(f"rollback -e p2p_run={RUN}")


def test_a_change_is_remembered_when_it_replaces_the_untested_files_of_protect():
    stored = {"records": [], "origin": {}, "pending": None}
    for now, changes in enumerate(([], ["code"], [])):
        stored = history.after_write(stored, f"g{now}", {}, {}, {"answered": True, "changes": changes}, now, 5)
    assert history.current(stored)["situation"]["changes"] == ["code"]


def test_the_terminal_shows_an_error_although_the_nodes_crash_with_different_ones(cluster):
    for name, error in ((failover_cluster.OTHER, "KeyError: 'a'"), (failover_cluster.WORKER, "KeyError: 'b'")):
        for crash in crashing(cluster, name, [160, 90, 20] + [10] * (error[-2] == "b"))["journal"]["exits"]:
            crash["error"] = error
    assert "last error: KeyError: 'a'" in " ".join(_screen.report_lines(failover_cluster.report_of(cluster.judge())))


@pytest.mark.parametrize(
    ("starts", "others", "is_reported"),
    [
        ([5000, 620, 320, 20], {}, True),
        ([5000, 2700, 1800, 900], {}, True),
        ([620, 320, 20], {}, False),
        ([9000, 5000, 320, 20], {}, False),
        ([5000, 900, 800, 700], {}, False),
        ([5000, 620, 320, 20], {"run_restart_at": 600}, False),
        ([5000, 620, 320, 20], {"hang": 325}, False),
        ([5000, 620, 320, 20], {"crash": 325}, False),
    ],
    ids=["often", "every 15 minutes", "first start", "too old", "over", "by a run", "after a hang", "after a crash"],
)
def test_restarts_from_outside_are_a_loop(cluster, starts, others, is_reported):
    seen = crashing(cluster, failover_cluster.WORKER, [others.get("crash", 2 * DAY)], uptime=starts[-1])
    seen["journal"].update(
        starts=[seen["time"] - age for age in starts],
        hangs=[seen["time"] - others.get("hang", DAY)],
        run_restart_at=seen["time"] - others.get("run_restart_at", DAY),
    )
    loops = [item for item in apply(_crashes.find, failover_cluster.WORKER, seen) if item["code"] == "RESTART_LOOP"]
    assert [(item["severity"], item["cause_name"]) for item in loops] == [
        ("medium", "RESTART_LOOP.from_outside")
    ] * is_reported


@pytest.mark.parametrize(
    ("error", "seconds", "is_bug"),
    [
        ("NameError: name 'os' is not defined", 3.0, True),
        ("AttributeError: 'Peer' object has no attribute 'port'", 3.0, True),
        ("NameError: name 'os' is not defined", 200.0, False),
        ("AttributeError: 'NoneType' object has no attribute 'get'", 3.0, False),
        ("AttributeError: 'list' object has no attribute 'items'", 3.0, False),
        ("AttributeError: 'str' object has no attribute 'get'", 3.0, False),
        ("OSError: [Errno 98] Address already in use", 3.0, False),
    ],
)
def test_a_bug_at_the_start_needs_other_code_and_no_repair(cluster, error, seconds, is_bug):
    seen = crashing(cluster, failover_cluster.WORKER, [50, 35, 20])
    for crash in seen["journal"]["exits"]:
        crash.update(error=error, seconds=seconds)
    assert [finding["code"] for finding in apply(_crashes.find, failover_cluster.WORKER, seen)] == ["RESTART_LOOP"]
    seen.update(health=None, view=None)
    codes = [finding["code"] for finding in apply(_crashes.find, failover_cluster.WORKER, seen)]
    assert codes == ["RESTART_LOOP", *["IMPORTS_BROKEN"] * is_bug]


@pytest.mark.parametrize(
    ("ages", "first_error", "uptime", "severity"),
    [
        ([90, 20], "KeyError: 'x'", 10.0, "medium"),
        ([90, 20], "OSError: y", 10.0, "low"),
        ([990, 920], "KeyError: 'x'", 900.0, "low"),
        ([9000, 20], "KeyError: 'x'", 10.0, "low"),
    ],
    ids=["again", "another error", "stays up", "far apart"],
)
def test_the_same_crash_twice_in_a_row_is_more_than_a_note(cluster, ages, first_error, uptime, severity):
    seen = crashing(cluster, failover_cluster.WORKER, ages, uptime=uptime)
    seen["journal"]["exits"][0]["error"] = first_error
    assert [(item["code"], item["severity"]) for item in apply(_crashes.find, "a", seen)] == [
        ("CRASH_RECOVERED", severity)
    ]


@pytest.mark.parametrize(("status", "severity"), [(137, "medium"), (1, "low"), (None, "low")])
def test_two_crashes_without_an_error_are_only_alike_if_both_are_kills(cluster, status, severity):
    seen = crashing(cluster, failover_cluster.WORKER, [90, 20], status=status)
    for crash in seen["journal"]["exits"]:
        crash["error"] = None
    assert [item["severity"] for item in apply(_crashes.find, "a", seen)] == [severity]


@pytest.mark.parametrize(
    ("ages", "severity"),
    [
        ([9000, 6900, 4800, 2700, 700], "high"),
        ([6900, 4800, 2700, 700], "low"),
        ([13400, 11300, 9200, 7100, 5000], "low"),
        ([50000, 49900, 49800, 49700, 700], "low"),
    ],
    ids=["every 35 minutes", "too few", "has stayed up", "one crash after a loop"],
)
def test_many_crashes_are_severe_even_if_they_are_too_slow_for_a_loop(cluster, ages, severity):
    seen = crashing(cluster, failover_cluster.WORKER, ages, uptime=ages[-1] - 10.0)
    (finding,) = apply(_crashes.find, failover_cluster.WORKER, seen)
    assert (finding["code"], finding["severity"]) == ("CRASH_RECOVERED", severity)


@pytest.mark.parametrize(
    ("journal", "codes"),
    [
        ({}, ["RESTART_LOOP"]),
        ({"requested_at": -62, "starts": [-60]}, []),
        ({"hangs": [-62], "starts": [-60]}, []),
        ({"exits": [-70], "starts": [-60]}, ["CRASH_RECOVERED"]),
        ({"requested_at": -9000, "starts": [-9900]}, ["RESTART_LOOP"]),
    ],
    ids=["no keeper", "reload", "hang", "one more crash", "no longer the keeper"],
)
def test_the_crashes_that_systemd_has_counted_over_months_are_no_loop(cluster, journal, codes):
    seen = crashing(cluster, failover_cluster.WORKER, [-age for age in journal.get("exits", [DAY * -9])], uptime=60.0)
    seen["service"]["restarts"], now = 5, seen["time"]
    seen["journal"].update({key: [now + age for age in journal.get(key, ())] for key in ("starts", "hangs")})
    seen["journal"]["requested_at"] = now + journal["requested_at"] if "requested_at" in journal else None
    assert [finding["code"] for finding in apply(_crashes.find, failover_cluster.WORKER, seen)] == codes
    seen.update(view=None, health=None)
    assert _failure_detector.is_recovering_from_crash(seen) is bool(codes)


def test_an_old_series_of_crashes_is_not_severe_again_after_a_reboot(cluster):
    seen = crashing(cluster, failover_cluster.WORKER, [72400, 72300, 72200, 72100, 72000], uptime=60.0)
    assert [finding["severity"] for finding in apply(_crashes.find, failover_cluster.WORKER, seen)] == ["low"]


def test_restarts_from_outside_do_not_hide_crashes(cluster):
    seen = crashing(cluster, failover_cluster.WORKER, [200, 30], status=137)
    seen["journal"]["starts"] = [seen["time"] - age for age in (5000, 1500, 900, 400, 190, 20)]
    assert [item["cause_name"] for item in apply(_crashes.find, failover_cluster.WORKER, seen)] == [
        "CRASH_RECOVERED.again",
        "RESTART_LOOP.from_outside",
    ]


@pytest.mark.parametrize(("age", "requested", "is_stopped"), [(10, None, False), (10, 5, True), (500, None, True)])
def test_a_unit_that_is_restarting_after_a_crash_was_not_stopped(cluster, age, requested, is_stopped):
    seen = crashing(cluster, failover_cluster.WORKER, [age], requested=requested)
    seen["service"].update(active=False, state="inactive/dead", log=["Released supervisor role"])
    seen["running"]["pid"], seen["protection"], seen["processes"] = None, {"hang_seconds": 180}, []
    assert _facts.was_stopped(seen) is is_stopped
    assert ("KeyError" in _crashes.last_logged(seen)[0]) is (age == 10)


def updated_hours_ago(cluster):
    """Give all nodes the same change, three hours ago."""
    for name in (*failover_cluster.VOTERS, failover_cluster.WORKER):
        crashing(cluster, name, [0], changed=10800, uptime=10700)["journal"]["exits"] = []


def causes(cluster, name, **inputs):
    findings = cluster.judge(**inputs)["before"]["findings"]
    return {item["cause_name"]: item for item in findings if item["node"] == name}


def test_one_nodes_loop_does_not_roll_back_a_change_that_the_others_run(cluster):
    updated_hours_ago(cluster)
    crashing(cluster, failover_cluster.WORKER, [160, 90, 20], changed=10800)
    assert RUN in causes(cluster, failover_cluster.WORKER)["RESTART_LOOP.crashing"]["evidence"][-1]
    assert "rollback" not in _next_step.next_step(failover_cluster.report_of(cluster.judge())).command


@pytest.mark.parametrize(("error", "is_blamed"), [("KeyError: 'x'", True), ("OSError: disk I/O error", False)])
def test_a_change_is_blamed_if_most_nodes_crash_with_it_in_the_same_way(cluster, error, is_blamed):
    updated_hours_ago(cluster)
    crashing(cluster, failover_cluster.WORKER, [160, 90, 20], changed=10800)
    for name in failover_cluster.VOTERS[-3:]:
        crashing(cluster, name, [300], changed=10800, uptime=290)["journal"]["exits"][0]["error"] = error
    assert ("RESTART_LOOP.after_change" in causes(cluster, failover_cluster.WORKER)) is is_blamed


def test_nodes_that_got_the_same_code_from_another_run_prove_it_too(cluster):
    updated_hours_ago(cluster)
    crashing(cluster, failover_cluster.WORKER, [160, 90, 20], changed=11000)["written"]["last_change"]["run"] = "trial"
    assert "RESTART_LOOP.crashing" in causes(cluster, failover_cluster.WORKER)


@pytest.mark.parametrize(("changed", "is_blamed"), [(400, True), (10800, False)])
def test_nodes_that_were_not_seen_may_have_proved_a_change(cluster, changed, is_blamed):
    crashing(cluster, failover_cluster.WORKER, [160, 90, 20], changed=changed)
    del cluster.observed[failover_cluster.OTHER]
    assert ("RESTART_LOOP.after_change" in causes(cluster, failover_cluster.WORKER)) is is_blamed


def test_the_first_crash_after_an_update_is_reported_with_it(cluster):
    crashing(cluster, failover_cluster.WORKER, [200], changed=400, uptime=190)
    finding = causes(cluster, failover_cluster.WORKER)["CRASH_RECOVERED.after_change"]
    assert finding["severity"] == "medium"
    assert any(RUN in line for line in finding["evidence"][:3])
    assert f"rollback -e p2p_run={RUN}" in finding["remedy"]


def test_the_log_of_a_crash_is_read_where_the_node_writes_it(cluster):
    observation = crashing(cluster, failover_cluster.WORKER, [200], status=None, uptime=190)
    observation["service"]["log_file"] = "/var/log/p2p.log"
    assert '"KeyError:" /var/log/p2p.log' in causes(cluster, failover_cluster.WORKER)["CRASH_RECOVERED.once"]["first"]


def test_a_crash_is_quoted_with_a_message_that_the_keeper_has_not_recorded(cluster):
    node = crashing(cluster, failover_cluster.WORKER, [5], uptime=1)
    node["journal"]["exits"][-1]["error"], node["journal"]["starts"] = "ValueError: ", []
    node["service"]["log"] = ["ValueError: ", "No such board"]
    assert _crashes.last_logged(node) == ["last error: ValueError: | No such board"]


def test_the_last_line_of_a_new_process_is_not_quoted_as_the_reason_for_an_exit(cluster):
    seen = cluster[failover_cluster.WORKER]
    seen["service"]["log"] = ["KeyError: 'elo'", "the orchestrator has exited with 1", "INFO - listening"]
    assert _crashes.last_logged(seen) == ["last error: KeyError: 'elo'"]


@pytest.mark.parametrize(("ages", "is_reported"), [([5], False), ([500], True), ([45, 25, 5], True)])
def test_a_lock_is_no_cause_while_the_keeper_is_about_to_clear_it(cluster, ages, is_reported):
    seen = crashing(cluster, failover_cluster.WORKER, ages)
    seen.update(processes=[], view=None, health=None, protection={**(seen["protection"] or {}), "keeper": True})
    seen["locks"] = [{"path": "/r/p2p_supervisor.json", "verdict": "stale", "reason": "its process is gone"}]
    assert bool(apply(_locks.find, "a", seen)) is is_reported


@pytest.mark.parametrize(
    ("status", "seconds", "is_logged", "is_terminated"),
    [
        (0, 20.0, True, True),
        (None, None, True, True),
        (143, 5.0, False, True),
        (0, 290.0, False, True),
        (0, 5.0, False, False),
        (1, 290.0, False, False),
    ],
    ids=["logged", "seen by a watcher", "before its handler", "log too short", "another manager", "crash"],
)
def test_repeated_sigterms_lead_to_the_healers(cluster, status, seconds, is_logged, is_terminated):
    seen = crashing(cluster, failover_cluster.WORKER, [620, 320, 20], status=status)
    seen["journal"]["sigterm_before_exit"] = is_logged
    for event in seen["journal"]["exits"]:
        event.update(seconds=seconds)
    (finding,) = apply(_crashes.find, failover_cluster.WORKER, seen)
    assert finding["cause_name"] == ("RESTART_LOOP.terminated" if is_terminated else "RESTART_LOOP.crashing")
    assert ("KeyError" in str(finding["evidence"])) is not is_terminated
    why = _next_step.next_step(failover_cluster.report_of(cluster.judge())).why
    assert ("remote healers" in why) is is_terminated
    assert ("Fix the error" in why) is not is_terminated


def test_one_sigterm_does_not_hide_a_loop_of_crashes(cluster):
    seen = crashing(cluster, failover_cluster.WORKER, [620, 320, 20])
    seen["journal"]["exits"][-1]["status"] = 143
    assert [item["cause_name"] for item in apply(_crashes.find, "a", seen)] == ["RESTART_LOOP.crashing"]


def test_a_managed_leader_with_a_bug_at_its_start_gets_its_error_and_no_restart():
    leader, error = failover_cluster.NEW, "NameError: name 'os' is not defined"
    cluster = failover_cluster.Cluster().mac_follows(leader).taken_over_by(leader).spread(leader)
    seen = crashing(cluster, leader, [50, 35, 20])
    for crash in seen["journal"]["exits"]:
        crash.update(error=error, seconds=3.0)
    seen.update(processes=[], view=None, health=None)
    for other in filter(lambda item: item["view"], cluster.all()):
        other["view"]["peers"][leader] = {"moved": False, "silent": True, "quiet_for": None, "claims_lead": False}
    report = failover_cluster.report_of(cluster.judge(leader))
    step = _next_step.next_step(report)
    assert error in " ".join(_screen.report_lines(report))
    assert step.why.startswith("IMPORTS_BROKEN.bug"), step
