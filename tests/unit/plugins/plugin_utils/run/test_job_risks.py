# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan waits for the results that a planned restart would lose, and names those that an urgent one gives up."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import work_queue
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _job_text
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _wave_order
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import MAC, NEW, WORKER, Cluster

HOUR = 3600.0
FORCED = {"task": "restart"}


@pytest.fixture
def cluster():
    return Cluster()


def runs(node, kind, holder="orchestrator", seconds=HOUR, may_train=False):
    node["running_work"] = [
        *node["running_work"],
        {"kind": kind, "holder": holder, "seconds": seconds, "may_train": may_train},
    ]
    if holder not in ("internal", "user"):
        node["jobs"] = {**node["jobs"], kind: node["jobs"].get(kind, 0) + 1}


def claims_gauntlet(cluster, age):
    node = cluster[WORKER]
    node["processes"][0]["started_at"] = node["time"] - HOUR
    item = {"work_type": "gauntlet", "status": "claimed", "claimed_by": WORKER, "claimed_at": node["time"] - age}
    queue = {"leader_uptime": HOUR, "types": work_queue.summarize([item], node["time"]), "deliveries": {}}
    cluster[NEW]["work_queues"] = {MAC: queue}


def kinds(jobs):
    return {name: [job["kind"] for job in listed] for name, listed in jobs.items()}


@pytest.mark.parametrize("policy", ["wait", "keep_trainings", "leave"])
@pytest.mark.parametrize(
    ("kind", "holder"), [("training", "orchestrator"), ("gauntlet", "internal"), ("handover", "internal")]
)
def test_a_planned_restart_is_delayed_by_a_result(cluster, policy, kind, holder):
    runs(cluster[WORKER], kind, holder)
    plan = cluster.judge(settings={**FORCED, "p2p_busy": policy})
    assert kinds(plan["later"]) == {WORKER: [kind]}
    assert plan["later"][WORKER][0]["seconds"] == HOUR
    assert (plan["at_risk"], plan["training_risk"], plan["nodes"][WORKER]["urgent"]) == ({}, "none", False)
    assert plan["job_wait"] == (0 if policy == "leave" else 360)


def test_a_users_job_delays_nothing(cluster):
    runs(cluster[WORKER], "training", "user")
    plan = cluster.judge(settings=FORCED)
    assert (plan["later"], plan["jobs"], plan["training_risk"]) == ({}, {}, "none")


def test_a_program_that_may_train_is_not_given_up_as_self_play(cluster):
    runs(cluster[WORKER], "selfplay", may_train=True)
    plan = cluster.judge(settings={**FORCED, "p2p_busy": "keep_trainings"})
    assert (kinds(plan["later"]), plan["selfplay"]) == ({WORKER: ["other"]}, [])


@pytest.mark.parametrize(
    ("age", "logs_work", "expected"), [(1200.0, False, ["gauntlet"]), (1200.0, True, []), (2 * HOUR, False, [])]
)
def test_the_queue_shows_a_gauntlet_of_this_process_unless_the_log_knows_better(cluster, age, logs_work, expected):
    claims_gauntlet(cluster, age)
    cluster[WORKER]["logs_work"] = logs_work
    plan = cluster.judge(settings=FORCED)
    assert kinds(plan["later"]).get(WORKER, []) == expected
    assert plan["nodes"][WORKER]["assumed_jobs"] == expected


def test_the_policy_restart_names_each_result_but_no_self_play(cluster):
    for kind, holder in (("training", "orchestrator"), ("gauntlet", "internal"), ("selfplay", "orchestrator")):
        runs(cluster[WORKER], kind, holder)
    plan = cluster.judge(settings={**FORCED, "p2p_busy": "restart"})
    assert (plan["later"], kinds(plan["at_risk"])) == ({}, {WORKER: ["training", "gauntlet"]})
    assert plan["training_risk"] == "possible"


@pytest.mark.parametrize(("policy", "risk"), [("restart", "possible"), ("wait", "none")])
def test_unknown_jobs_are_at_risk_unless_the_gate_waits_for_them(cluster, policy, risk):
    cluster[WORKER]["jobs"] = {"training": None, "selfplay": None}
    assert cluster.judge(settings={**FORCED, "p2p_busy": policy})["training_risk"] == risk


def test_a_restart_that_would_not_wait_promises_nothing_about_later_trainings(cluster):
    assert cluster.judge(settings={**FORCED, "p2p_busy": "restart"})["training_risk"] == "if_started"


def test_a_failover_goes_ahead_and_names_the_results_on_all_nodes(cluster):
    runs(cluster[NEW], "gauntlet", "internal")
    runs(cluster[WORKER], "training")
    plan = cluster.mac_died().judge(leader=NEW)
    assert plan["nodes"][NEW]["urgent"] and NEW not in plan["later"]
    harms = {name: [job["harm"] for job in jobs] for name, jobs in plan["at_risk"].items()}
    assert harms == {NEW: ["result_lost"], WORKER: ["new_leader"]}


def test_the_restarts_that_end_a_second_leader_are_part_of_a_failover(cluster):
    plan = cluster.mac_died().with_raft().judge(leader=NEW)
    assert len(plan["leader_needs"]) > 1
    assert all(plan["nodes"][name]["urgent"] for name in plan["leader_needs"])


def test_the_restart_of_a_managed_leader_puts_the_reports_of_workers_at_risk(cluster):
    runs(cluster[WORKER], "training")
    plan = cluster.mac_died().taken_over_by(NEW).spread(NEW).judge(NEW, settings=FORCED)
    assert [job["harm"] for job in plan["at_risk"][WORKER]] == ["leader_restart"]


def test_nodes_that_may_be_skipped_are_no_canaries():
    waves = _wave_order.with_canary([["down"], ["a", "b", "c", "d"], ["e", "f"]], {"down"}, busy={"a"})
    assert waves == [["down"], ["a"], ["b"], ["c", "d"], ["e", "f"]]


def job(kind, seconds, harm="result_lost"):
    return {"kind": kind, "seconds": seconds, "harm": harm}


def test_nodes_with_the_same_kind_of_job_share_a_line():
    later = {
        "lambda-gh200-5": [job("training", 2400)],
        "lambda-gh200-2": [job("training", 3 * HOUR)],
        "nebius-h100-3": [job("selfplay", 9000), job("gauntlet", 1200)],
        "vultr-1": [job("handover", None)],
        **{f"vast-{number}": [job("training", 600 * number)] * 2 for number in range(1, 6)},
    }
    assert _job_text.lines(later, 0.0, {"cpu": [job("training", 60, "killed")]}) == [
        "later    lambda-gh200-{2,5}: a training, running for 3 h and 40 min",
        "         nebius-h100-3: a gauntlet and self-play, running for 20 min",
        "         vast-{1..5}: 2 trainings, running for 10 min to 50 min",
        "         vultr-1: the hand-over of a model",
        "at risk  cpu: a training, running for 60 s; the restart may kill this work",
    ]
