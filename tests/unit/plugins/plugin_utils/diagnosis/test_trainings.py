# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each GPU is evaluated by its own trainings."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.tests.support import failover_cluster
from ansible_collections.ringrift.p2p.tests.support.working_cluster import HOUR, MODEL, VOTERS, WORKER, WorkingCluster

FAIL, NONE = "NO_WORK.trainings_fail", "NO_WORK.no_training"
FAILED = "Training failed: hex8_2p/v2: returncode=1"


class TrainingCluster(WorkingCluster):
    """A cluster in which another node finishes trainings, and the worker keeps getting self-play."""

    def step(self, after=HOUR, waiting=True, target=None, **arguments):
        self.items = [item for item in self.items if item.get("keep")]
        self.add("training", "completed", 60 - after, claimed_by="elsewhere")
        self.add("selfplay", "completed", 60 - after, took=1, claimed_by=WORKER)
        self.add("training", "pending", HOUR, count=int(waiting), config={"target_node": target})
        return [cause for cause in self.check(after, **arguments) if not cause.startswith("RECURRING")]

    def steps(self, count, **arguments):
        return [self.step(**arguments) for _number in range(count)][-1]

    def fail_once(self, message=FAILED):
        self.worker["journal"]["errors"] = []
        self.log(message, ago=60 - HOUR, count=1, exception="ModuleNotFoundError: No module named 'scripts'")
        return self.step(waiting=False)


@pytest.fixture
def cluster():
    return TrainingCluster()


def test_failures_on_one_node_alert_although_others_succeed(cluster):
    cluster.train(HOUR, arrives=True)
    assert [cluster.fail_once() for _number in range(3)] == [[], [], [FAIL]]
    assert cluster.findings[0]["evidence"] == [
        "3 of 4 trainings have failed, the first 2 h 6 min ago (hex8_2p)",
        f"logged 1 time: {FAILED} (ModuleNotFoundError: No module named 'scripts')",
    ]


def test_one_failure_is_counted_once_by_all_checks_and_sources(cluster):
    cluster.log(FAILED, count=1)
    cluster.add("training", "failed", 1, claimed_by=WORKER, error="subprocess_failed:rc=1", keep=True)
    assert cluster.steps(5, after=300, waiting=False) == []


@pytest.mark.parametrize(
    "fields",
    [{"status": "failed", "error": "cuda_oom"}, {"status": "completed", "result": {"model_path": f"models/{MODEL}"}}],
    ids=["failed", "completed without a model"],
)
def test_the_queue_alone_shows_failures(cluster, fields):
    cluster.write_model(9 * HOUR)
    cluster.models[MODEL] = cluster.now - 9 * HOUR
    cluster.add("training", age=600, count=3, claimed_by=WORKER, keep=True, **fields)
    assert cluster.step(0, waiting=False) == [FAIL]


def test_a_node_that_has_just_finished_a_training_or_runs_one_may_fail_others(cluster):
    cluster.train(900, arrives=True)
    cluster.log(FAILED, count=3)
    assert cluster.step(0) == ["WORK_STUCK.item_failed"]
    cluster.run("training")
    assert cluster.steps(3) == ["WORK_STUCK.item_failed"]
    cluster.run("selfplay")
    cluster.models[MODEL] = cluster.now
    assert cluster.step(60) == []


def test_missing_data_only_alerts_if_the_node_finishes_nothing_for_hours(cluster):
    found = [cluster.fail_once("Training data not found: data/training/hex8_2p.npz") for _number in range(7)]
    assert found == [[]] * 6 + [[NONE]]


def test_only_a_finished_training_ends_the_alert(cluster):
    cluster.log(FAILED, count=3)
    assert cluster.step(0) == [FAIL]
    cluster.worker["journal"]["errors"] = []
    cluster.worker["processes"][0]["started_at"] = cluster.now
    assert cluster.step(waiting=False) == [FAIL]
    cluster.run("training")
    cluster.write_model(is_finished=False)
    assert cluster.step() == [FAIL]
    cluster.run("selfplay")
    assert cluster.step(60) == []


@pytest.mark.parametrize("utilization", [60, 97])
def test_a_gpu_that_only_plays_while_trainings_wait_alerts_after_six_hours(cluster, utilization):
    cluster.said[WORKER]["gpu_percent"] = cluster.gpu["utilization"] = utilization
    assert [cluster.steps(6), cluster.step()] == [[], [NONE]]
    assert cluster.findings[0]["severity"] == "high"
    assert cluster.steps(2, waiting=False) == [NONE]
    cluster.train(0, arrives=True)
    assert cluster.step() == []


def test_a_moment_without_waiting_trainings_does_not_restart_the_count(cluster):
    cluster.steps(5)
    cluster.step(waiting=False)
    assert cluster.steps(2) == [NONE]


@pytest.mark.parametrize("reason", ["none wait", "reserved", "it trains", "idle on purpose", "no ready GPU"])
def test_a_node_that_cannot_be_expected_to_finish_a_training_is_no_fault(cluster, reason):
    options = {
        "none wait": {"waiting": False},
        "reserved": {"target": "elsewhere"},
        "idle on purpose": {"settings": {"p2p_idle_limit": 0}},
    }
    if reason == "it trains":
        cluster.run("training")
    if reason == "no ready GPU":
        cluster.gpu["needs"] = "Reset"
    assert cluster.steps(9, **options.get(reason, {})) == []


def test_disabling_the_nodes_trainings_ends_the_alert(cluster, monkeypatch):
    assert cluster.steps(7) == [NONE]
    entry = f"  {WORKER}:\n"
    monkeypatch.setattr(
        failover_cluster, "HOSTS", failover_cluster.HOSTS.replace(entry, f"{entry}    training_enabled: false\n")
    )
    assert cluster.step() == []


@pytest.mark.parametrize("sign", ["claim", "process"])
@pytest.mark.parametrize("node", [VOTERS[0], WORKER])
def test_a_training_on_a_node_without_a_gpu_is_reported(cluster, sign, node):
    if sign == "claim":
        cluster.add("training", "claimed", 600, claimed_by=node)
    else:
        cluster.write_model(is_finished=False, node=node)
    assert cluster.check() == ["NO_WORK.trains_without_gpu"] * (node != WORKER)
