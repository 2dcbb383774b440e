# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The outcomes of the cluster's work decide what alerts."""

from __future__ import annotations

import hashlib

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _activity, _mac_commands
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _history, _report
from ansible_collections.ringrift.p2p.tests.support import failover_cluster, uncertain_cluster
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import MAC, VOTERS, WORKER, report_of
from ansible_collections.ringrift.p2p.tests.support.working_cluster import HOUR, WorkingCluster


@pytest.fixture
def cluster():
    return WorkingCluster()


def test_a_working_cluster_has_no_finding(cluster):
    cluster.keep_queue_moving()
    cluster.train(600, arrives=True)
    assert cluster.watch(8) == []


# The first outcome: accepted requests.


def test_a_worker_whose_requests_are_not_accepted_alerts_although_it_runs_selfplay(cluster):
    cluster.worker["journal"]["unaccepted_seconds"] = 2 * HOUR
    assert cluster.check() == ["NO_WORK.not_accepted_recently"]
    assert cluster.check(HOUR) == ["NO_WORK.not_accepted"]
    assert cluster.findings[0]["severity"] == "high"
    cluster.worker["journal"]["unaccepted_seconds"] = None
    assert cluster.check(60) == []


@pytest.mark.parametrize("reason", ["training", "gauntlet", "full GPU", "accepted between the checks"])
def test_a_busy_worker_is_no_fault(cluster, reason):
    cluster.worker["journal"]["unaccepted_seconds"] = 400 if reason.startswith("accepted") else 5 * HOUR
    if reason == "training":
        cluster.run("training")
    elif reason == "gauntlet":
        cluster.worker["processes"][0]["started_at"] = cluster.now - HOUR
        cluster.add("gauntlet", "claimed", claimed_by=WORKER)
    elif reason == "full GPU":
        cluster.said[WORKER]["gpu_percent"] = 97.0
    assert cluster.watch(3) == []


def test_a_worker_that_gets_none_of_the_waiting_trainings_alerts_without_any_log(cluster):
    cluster.add("training", "pending", HOUR)
    cluster.add("training", "claimed", claimed_by="elsewhere")
    assert cluster.watch(1) == ["NO_WORK.not_accepted"]
    cluster.add("selfplay", "completed", 10, took=1, claimed_by=WORKER)
    assert cluster.check() == []


def test_trainings_for_another_node_are_not_the_worker_s_fault(cluster):
    cluster.add("training", "pending", HOUR, config={"target_node": "elsewhere"})
    cluster.add("training", "claimed", claimed_by="elsewhere")
    assert cluster.watch(2) == []


@pytest.mark.parametrize("named", [[], ["former-mac"]])
def test_a_worker_that_does_not_follow_the_leader_alerts_once_that_lasts(cluster, named):
    cluster.worker["view"].update(leaders_seen=named, leader_id=next(iter(named), None))
    assert cluster.check() == []
    assert cluster.check(HOUR) == ["NO_WORK.cut_off"]


@pytest.mark.parametrize(
    ("node", "said", "cause"),
    [
        (MAC, {"peer_faults": {}}, "cut_off"),
        (MAC, {"peer_faults": {WORKER: "dead"}}, "cut_off"),
        (MAC, {"peer_faults": {WORKER: ""}}, "idle_gpu"),
        (WORKER, {"found_no_gpu": True}, "unseen_gpu"),
        (WORKER, {"training_jobs": 1}, "seems_busy"),
        (WORKER, {"gpu_percent": 100.0}, "seems_busy"),
        (WORKER, {"disk_percent": 78.0}, "unhealthy"),
        (WORKER, {"memory_percent": 80.0}, "unhealthy"),
    ],
)
def test_an_obstacle_only_names_the_cause_once_an_outcome_fails(cluster, node, said, cause):
    cluster.keep_queue_moving()
    cluster.said[node].update(said)
    assert cluster.watch(2) == []
    cluster.idle()
    assert cluster.watch(1) == [f"NO_WORK.{cause}"]


# The leader's copy of the hosts file.


def enable_worker(cluster, monkeypatch, **first_check):
    """Check while the worker's entry disables all work, then enable it, and return the run's final check."""
    disabled = f"  {WORKER}:\n    training_enabled: false\n    selfplay_enabled: false\n"
    with monkeypatch.context() as patch:
        patch.setattr(failover_cluster, "HOSTS", failover_cluster.HOSTS.replace(f"  {WORKER}:\n", disabled))
        assert cluster.check(**first_check) == []
    return cluster.check(
        60, activity=_activity.for_same_run(_activity.empty(), _history.parse(cluster.report)["activity"])
    )


@pytest.mark.parametrize("has_queue", [True, False])
def test_an_enabled_worker_is_reported_until_the_leader_restarts(cluster, monkeypatch, has_queue):
    assert enable_worker(cluster, monkeypatch, has_queue=has_queue) == ["NO_WORK.refused"]
    assert cluster.findings[0]["first"] == _mac_commands.restart(MAC)
    assert cluster.watch(2) == ["NO_WORK.refused"]
    assert cluster.check(60, has_queue=False) == ["NO_WORK.refused"]
    cluster.leader_started = cluster.now
    assert cluster.check(60) == []


def test_a_restart_soon_after_the_last_one_resolves_the_refusal(cluster, monkeypatch):
    cluster.leader_started = cluster.now - 60
    assert enable_worker(cluster, monkeypatch) == ["NO_WORK.refused"]
    cluster.leader_started = cluster.now + 30
    assert cluster.check(900) == []


def test_a_restart_with_the_old_hosts_file_does_not_resolve_the_refusal(cluster, monkeypatch):
    enable_worker(cluster, monkeypatch)
    cluster.said[MAC]["hosts_digest"], cluster.said[WORKER]["hosts_digest"] = "old", "new"
    cluster.leader_started = cluster.now
    assert cluster.check(60) == ["NO_WORK.refused"]
    assert "its own hosts file still differs" in cluster.evidence


def test_a_node_with_an_old_copy_does_not_make_the_leader_s_file_outdated(cluster, monkeypatch):
    enable_worker(cluster, monkeypatch)
    digest = hashlib.sha256(failover_cluster.hosts(MAC).encode()).hexdigest()
    cluster.said[MAC]["hosts_digest"], cluster.said[WORKER]["hosts_digest"] = digest[:16], "old"
    cluster.leader_started = cluster.now
    assert cluster.check(60) == []


@pytest.mark.parametrize(("edited_after", "causes"), [(300, []), (900, ["NO_WORK.refused"])])
def test_a_restarted_leader_only_knows_an_edit_from_before_its_start(cluster, monkeypatch, edited_after, causes):
    with monkeypatch.context() as patch:
        entry = f"  {WORKER}:\n"
        patch.setattr(
            failover_cluster, "HOSTS", failover_cluster.HOSTS.replace(entry, f"{entry}    training_enabled: no\n")
        )
        cluster.check()
    cluster.leader_started, cluster.said[MAC]["hosts_modified"] = cluster.now + 600, cluster.now + edited_after
    assert [cluster.check(1200), cluster.check(1200)] == [causes, causes]


def test_an_unrelated_edit_after_the_restart_does_not_bring_the_refusal_back(cluster, monkeypatch):
    assert enable_worker(cluster, monkeypatch) == ["NO_WORK.refused"]
    cluster.leader_started, cluster.said[MAC]["hosts_modified"] = cluster.now + 600, cluster.now + 900
    assert cluster.check(1200) == []


def test_the_refusal_is_resolved_for_each_type_that_the_leader_hands_out(cluster, monkeypatch):
    enable_worker(cluster, monkeypatch)
    cluster.add("selfplay", "completed", claimed_by=WORKER)
    assert cluster.check() == ["NO_WORK.refused"]
    assert "before training was enabled" in cluster.evidence
    cluster.add("training", "claimed", claimed_by=WORKER)
    assert cluster.check() == []


def test_a_node_that_was_added_is_reported(cluster):
    cluster.check()
    del cluster.report["history"]["activity"]["leaders_list"]["disabled"][WORKER]
    assert cluster.check(60) == ["NO_WORK.refused"]


@pytest.mark.parametrize(("installed", "restarts"), [(None, True), ({}, False)])
def test_a_leader_that_refuses_a_node_restarts_but_not_in_the_run_that_installs_it(cluster, installed, restarts):
    cluster.leader = VOTERS[0]
    cluster.mac_follows(cluster.leader)
    cluster.follow(cluster.leader)
    for seen in cluster.all():
        seen["hosts_file"]["preferred_leader"] = cluster.leader
    cluster.check(preferred=cluster.leader)
    activity = cluster.report["history"]["activity"]
    del activity["leaders_list"]["disabled"][WORKER]
    plan = cluster.judge(cluster.leader, activity=activity, installed=installed)
    assert "NO_WORK.refused" in [finding["cause_name"] for finding in plan["before"]["findings"]]
    assert any(cluster.leader in wave for wave in plan["waves"]) == restarts


# The third outcome: jobs that make progress.


@pytest.mark.parametrize(
    ("kinds", "is_reported"),
    [(["selfplay"], True), (["training", "selfplay"], True), (["selfplay", "selfplay"], False)],
)
def test_a_job_without_cpu_time_alerts_unless_it_is_one_selfplay_of_several(cluster, kinds, is_reported):
    cluster.run(*kinds)
    cluster.hung = {100}
    assert cluster.check() == []
    assert cluster.check(HOUR) == ["NO_WORK.hung_job"] * is_reported


def test_an_idle_gpu_alerts_after_an_hour_while_work_waits(cluster):
    cluster.keep_queue_moving()
    cluster.idle()
    cluster.log("Selfplay job 7 failed", level="warning", exception="ImportError: no symbol")
    assert [cluster.check(0), cluster.check(HOUR / 2)] == [["RECURRING_ERROR.logged"], []]
    cluster.log("Selfplay job 8 failed", ago=-HOUR / 2, level="warning")
    assert cluster.check(HOUR / 2) == ["NO_WORK.idle_gpu"]
    assert "Selfplay job 8 failed" in cluster.evidence


def test_an_empty_queue_only_alerts_after_hours(cluster):
    cluster.idle()
    assert cluster.watch(5) == ["NO_WORK.nothing_waits"]
    assert cluster.check(HOUR) == ["NO_WORK.idle_gpu"]


@pytest.mark.parametrize("failing_jobs", [0, 2])
def test_memory_that_is_held_at_no_utilization_is_not_a_working_gpu(cluster, failing_jobs):
    cluster.idle(used_mib=24000)
    for causes in ([], ["NO_WORK.held_memory"]):
        cluster.run(*["selfplay"] * failing_jobs, age=5 - HOUR)
        assert cluster.check(HOUR) == causes
        assert cluster.report["after"]["nodes"][WORKER]["gpus"]["without_job"] == 1


def test_the_memory_that_the_orchestrator_keeps_is_no_leftover(cluster):
    cluster.idle(used_mib=900)
    cluster.worker["gpus"]["only_orchestrator"] = True
    assert cluster.watch(1) == ["NO_WORK.nothing_waits"]


def test_jobs_that_never_use_the_gpu_alert_after_hours(cluster):
    cluster.gpu["utilization"] = 0
    assert cluster.watch(5) == []
    assert cluster.check(HOUR) == ["NO_WORK.gpu_unused"]


def test_a_hung_job_explains_an_unused_gpu(cluster):
    cluster.gpu["utilization"], cluster.hung = 0, {100}
    assert cluster.watch(7) == ["NO_WORK.hung_job"]


def test_checks_that_are_days_apart_say_nothing_about_the_time_between(cluster):
    cluster.idle()
    cluster.check()
    assert cluster.check(48 * HOUR) == []


def test_a_node_that_could_not_be_checked_keeps_its_period(cluster):
    cluster.idle()
    cluster.check()
    cluster.worker["errors"] = {"jobs": "timed out"}
    assert cluster.check(HOUR / 2) == []
    cluster.worker["errors"] = {}
    assert cluster.check(HOUR / 2) == ["NO_WORK.nothing_waits"]


def test_a_cluster_that_is_idle_on_purpose_has_no_finding(cluster):
    cluster.idle()
    assert cluster.watch(7, settings={"p2p_idle_limit": 0}) == []
    for seen in cluster.all():
        seen["halted"] = True
    cluster.add("training", "pending", 5 * HOUR)
    assert cluster.watch(2) == []


# The queue.


def test_waiting_is_remembered_although_the_leader_replaces_its_items(cluster):
    found = []
    for _number in range(3):
        cluster.items = []
        cluster.add("gauntlet", "pending", 0)
        found += cluster.check(HOUR)
    assert found == ["WORK_STUCK.delayed", "WORK_STUCK.delayed", "WORK_STUCK.waiting"]
    cluster.add("gauntlet", "claimed", claimed_by=VOTERS[0])
    assert cluster.check(60) == []


def test_a_long_training_is_progress_although_the_leader_lists_its_item_as_waiting(cluster):
    cluster.run("training")
    cluster.add("training", "pending", HOUR)
    assert cluster.watch(4) == []


def test_a_training_that_only_runs_in_the_queue_is_no_progress(cluster):
    cluster.said[WORKER]["gpu_percent"] = 97.0
    cluster.add("training", "pending", 4 * HOUR)
    cluster.add("training", "claimed", HOUR, claimed_by=WORKER)
    cluster.said[MAC]["is_partitioned"] = True
    assert cluster.check() == ["WORK_STUCK.waiting"]
    assert "believes that it is cut off" in cluster.evidence


def test_a_new_leader_gets_time_for_its_old_items(cluster):
    cluster.check()
    cluster.report["history"]["activity"]["leaders_list"]["leader"] = VOTERS[0]
    cluster.add("gauntlet", "pending", 9 * HOUR)
    assert cluster.check(60) == []


def test_failures_alert_until_an_item_completes(cluster):
    cluster.add("training", "failed", 29 * 60, count=3, error="subprocess_failed:rc=1")
    cluster.log("Training failed: hex8_2p", ago=29 * 60, exception="KeyError: 'x'")
    assert cluster.check() == ["WORK_STUCK.failing", "NO_WORK.trainings_fail"]
    assert "KeyError: 'x'" in cluster.findings[0]["evidence"][-1]
    cluster.train(10, arrives=True)
    assert cluster.check() == []


@pytest.mark.parametrize(
    ("work_type", "count", "error"), [("training", 2, "oom"), ("tournament", 9, "execution_failed")]
)
def test_a_few_failures_and_skipped_tournaments_are_no_finding(cluster, work_type, count, error):
    cluster.add(work_type, "failed", count=count, error=error)
    assert cluster.check() == []


def test_a_full_queue_is_named_and_alerts_if_that_lasts(cluster):
    cluster.keep_queue_moving()
    cluster.add("selfplay", "pending", count=990)
    assert [cluster.check(), cluster.check(HOUR)] == [["WORK_STUCK.full"], ["WORK_STUCK.stays_full"]]
    del cluster.items[200:]
    assert cluster.check(60) == []


@pytest.mark.parametrize(
    ("said", "has_queue", "cause"),
    [
        ({"queue_error": "/work/history of mac: timed out"}, False, "unreadable"),
        ({"queue_size": 80}, True, "no_history"),
        ({"unmet_targets": 12}, True, "not_filled"),
    ],
)
def test_a_broken_queue_is_reported(cluster, said, has_queue, cause):
    cluster.said[MAC].update(said)
    assert cluster.check(has_queue=has_queue) == [f"WORK_STUCK.{cause}"]


def test_the_activity_of_the_previous_release_is_continued(cluster):
    period = {"since": cluster.now - 2 * HOUR, "seen": cluster.now - 900}
    stored = {
        "idle": {WORKER: period},
        "false_load": {WORKER: period},
        "process_errors": {},
        "leaderless": {"a": [True]},
    }
    cluster.idle()
    assert cluster.check(activity=_activity.parse(stored)) == ["NO_WORK.nothing_waits"]


@pytest.mark.parametrize("has_heartbeats", [True, False])
def test_the_summary_line_names_a_leader_whose_own_response_is_cut_off(cluster, has_heartbeats):
    cluster.mac_follows(VOTERS[0]).follow(VOTERS[0])
    cluster.observed[VOTERS[0]] = {"observation_invalid": "the response is cut off"}
    if not has_heartbeats:
        uncertain_cluster.unseen(cluster.observed, VOTERS[0])
        cluster.mac["peers"].pop(VOTERS[0], None)
    line = _report.summary_line(report_of(cluster.judge()))
    assert f" leader={VOTERS[0] if has_heartbeats else 'none'} " in line
