# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lost model is found by comparing the worker's files with the leader's."""

from __future__ import annotations

import os
import shlex
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _activity
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _mutes
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.diagnosis.test_outcomes import (
    HOUR,
    MODEL,
    VOTERS,
    WORKER,
    WorkingCluster,
)

MISSING, SEVERAL, UNKNOWN = "NO_WORK.model_missing", "NO_WORK.models_missing", "NO_WORK.models_unknown"
OTHER_BOARDS = ("candidate_hex8_3p.pth", "candidate_square8_2p.pth", "candidate_square8_2p_v4.pth")


@pytest.fixture
def cluster():
    return WorkingCluster()


def lose_three(cluster):
    found = []
    for _number in range(3):
        cluster.write_model()
        found += cluster.check(HOUR)
    return found


def deliver_from_other_node(cluster):
    """Deliver through S3, which gives the file the date of its upload."""
    cluster.write_model(HOUR / 2, node=VOTERS[0])
    cluster.models[MODEL] = cluster.now


def test_delivered_trainings_without_samples_are_no_finding(cluster):
    for number, name in enumerate(OTHER_BOARDS):
        cluster.train(600 * number, arrives=True, name=name)
    assert cluster.watch(2) == []


@pytest.mark.parametrize("leaders", [{}, {MODEL: 3 * HOUR}], ids=["none", "older"])
def test_the_first_check_finds_a_model_of_which_the_queue_knows_nothing(cluster, leaders):
    cluster.models = {name: cluster.now - age for name, age in leaders.items()}
    cluster.write_model(HOUR)
    assert cluster.check() == [MISSING]
    assert cluster.findings[0]["severity"] == "medium"
    assert cluster.evidence == f"/r/models/{MODEL}, finished 60 min ago"


def test_a_model_has_time_to_arrive_and_may_arrive_late(cluster):
    cluster.write_model(30)
    assert [cluster.check(), cluster.check(600)] == [[], [MISSING]]
    cluster.models[MODEL] = cluster.now
    assert cluster.check(60) == []


def test_the_time_to_arrive_begins_when_the_training_ends(cluster):
    cluster.write_model(2 * HOUR, is_finished=False)
    assert cluster.watch(1) == []
    cluster.worker["models"][0]["is_finished"] = True
    assert [cluster.check(300), cluster.check(300)] == [[], [MISSING]]


def test_a_model_that_is_being_fetched_is_not_missing_although_its_best_epoch_was_long_ago(cluster):
    cluster.add("training", "completed", 20, took=3000, claimed_by=WORKER, result={"model_path": f"models/{MODEL}"})
    cluster.write_model(2000)
    assert cluster.check() == []


def test_three_in_a_row_alert_although_each_overwrites_the_last(cluster):
    assert lose_three(cluster) == [MISSING, MISSING, SEVERAL]
    assert cluster.findings[0]["severity"] == "high"


def test_three_boards_in_a_row_alert_at_the_first_check(cluster):
    for number, name in enumerate(OTHER_BOARDS, 1):
        cluster.write_model(number * HOUR, name)
    assert cluster.check() == [SEVERAL]


def test_lost_models_with_an_arrival_between_them_are_one_minor_finding(cluster):
    for number, name in enumerate(OTHER_BOARDS, 1):
        cluster.write_model(number * HOUR, name)
    cluster.train(1.5 * HOUR, arrives=True)
    assert cluster.check() == [MISSING]


def test_only_a_delivery_from_the_same_node_ends_the_alert(cluster):
    lose_three(cluster)
    assert cluster.check(72 * HOUR) == [SEVERAL]
    deliver_from_other_node(cluster)
    assert cluster.check(HOUR) == [SEVERAL]
    cluster.write_model(is_finished=False)
    assert cluster.check(HOUR) == [SEVERAL]
    cluster.train(0, arrives=True)
    assert cluster.check(60) == []


def test_a_single_lost_model_no_longer_matters_once_the_leader_has_a_newer_one(cluster):
    cluster.write_model(HOUR)
    assert cluster.check() == [MISSING]
    deliver_from_other_node(cluster)
    assert cluster.check(60) == []


@pytest.mark.parametrize("later", [{}, {MODEL: 1.0}], ids=["deleted", "replaced by an older one"])
def test_a_model_that_has_arrived_is_not_lost_when_the_leader_drops_it(cluster, later):
    cluster.train(HOUR, arrives=True)
    cluster.check()
    cluster.models = later
    assert cluster.check(HOUR) == []


def test_an_old_model_that_the_leader_may_have_deleted_is_no_finding(cluster):
    cluster.write_model(72 * HOUR)
    assert cluster.check() == []


@pytest.mark.parametrize("failure", ["has_models", "has_queue", "worker's disk"])
def test_a_failed_source_resolves_nothing(cluster, failure):
    lose_three(cluster)
    if failure == "worker's disk":
        cluster.worker["models"] = None
    assert cluster.check(60, **{failure: False} if failure.startswith("has") else {}) == [SEVERAL]


def test_without_the_leaders_list_a_new_model_is_unknown_and_the_queue_is_still_checked(cluster):
    cluster.write_model(HOUR)
    cluster.add("gauntlet", "failed", count=3, error="no model")
    assert cluster.check(has_models=False) == ["WORK_STUCK.failing", UNKNOWN]


def test_models_are_compared_without_the_queue(cluster):
    cluster.write_model(HOUR)
    assert cluster.check(has_queue=False) == [MISSING]


def test_the_command_queues_a_copy_under_a_new_name_which_resolves_the_finding(cluster, tmp_path):
    cluster.write_model(HOUR)
    cluster.check()
    folder = tmp_path / "Ring Rift/ai-service"
    (folder / "app/coordination").mkdir(parents=True)
    (folder / "app/coordination/evaluation_queue.py").write_text(
        "import types\nget_evaluation_queue = lambda: types.SimpleNamespace(add_request=lambda *words: words)\n"
    )
    (folder / "venv/bin").mkdir(parents=True)
    (folder / "venv/bin/python3").symlink_to(sys.executable)
    (tmp_path / "rsync").write_text("#!/bin/sh\nprintf '%s\\n' \"$@\"\n")
    (tmp_path / "rsync").chmod(0o755)
    environment = {"HOME": str(tmp_path), "PATH": f"{tmp_path}:{os.defpath}"}
    command = ["bash", "-c", cluster.findings[0]["first"]]
    *options, source, copy, queued = subprocess.check_output(command, env=environment, text=True).splitlines()
    assert {"-t", "--ignore-existing"} <= set(options)
    assert source.endswith(f":/r/models/{MODEL}")
    assert copy.startswith("models/recovered_hex8_2p_")
    assert queued == f"queued: {(copy, 'hex8', 2)}"
    cluster.models[os.path.basename(copy)] = cluster.worker["models"][0]["modified"]
    assert cluster.check(60) == []


def test_a_managed_leader_gets_the_command_through_ansible(cluster):
    cluster.mac_follows(VOTERS[0]).follow(VOTERS[0])
    cluster.leader = VOTERS[0]
    cluster[VOTERS[0]]["orchestrator"]["folder"] = "/srv/ai-service"
    cluster.write_model(HOUR)
    cluster.check()
    *words, script = shlex.split(cluster.findings[0]["first"])
    assert words == ["ansible", VOTERS[0], "-b", "-m", "shell", "-a"]
    assert script.startswith("cd /srv/ai-service && rsync ")


def test_the_remembered_deliveries_of_an_earlier_release_are_ignored(cluster):
    stored = {"deliveries": {WORKER: {"received": None, "missing": [cluster.now - 9]}}, "trained_at": 5.0}
    assert _activity.parse(stored) == {**_activity.empty(), "trained_at": 5.0}


@pytest.mark.parametrize("cause", ["NO_WORK.no_games", "WORK_STUCK.no_results"])
def test_a_retired_cause_stays_valid_in_a_mute(cause):
    mutes = [{"code": cause, "until": "2027-01-01", "reason": "known"}]
    assert cause in set(_catalogue.RETIRED_CAUSES) - set(_catalogue.CAUSES)
    assert _mutes.usable(mutes, lambda value: value) == (mutes, [])
    assert [mute["code"] for mute in _mutes.expand(mutes, {}).mutes] == [cause]
