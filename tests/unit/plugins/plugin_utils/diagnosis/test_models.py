# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lost model is found by comparing the worker's files with the leader's."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _activity
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _facts
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _mutes
from ansible_collections.ringrift.p2p.tests.support.working_cluster import HOUR, MODEL, VOTERS, WORKER, WorkingCluster

ABANDONED, PUSHED = "NO_WORK.training_abandoned", "NO_WORK.training_pushed"
MISSING, STRANDED, UNKNOWN = "NO_WORK.model_missing", "NO_WORK.model_stranded", "NO_WORK.models_unknown"
OTHER_BOARDS = ("candidate_hex8_3p.pth", "candidate_square8_2p.pth", "candidate_square8_2p_v4.pth")


@pytest.fixture
def cluster():
    return WorkingCluster()


def claim(cluster, ago, is_abandoned, node=WORKER, has_failed=False):
    """Add a training to a node's log."""
    claimed_at = cluster.now - ago
    end = {"abandoned_at": claimed_at + 300, "time_limit": 300.0} if is_abandoned else {}
    cluster[node]["logs_work"] = True
    cluster[node]["logged_trainings"].append(
        {"claimed_at": claimed_at, "abandoned_at": None, "time_limit": None, "has_failed": has_failed, **end}
    )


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
    assert cluster.findings[0]["severity"] == "high"
    assert cluster.findings[0]["repair"] == "models"
    assert cluster.evidence == f"/r/models/{MODEL}, finished 60 min ago"


@pytest.mark.parametrize(("has_failed", "expected"), [(True, []), (False, [MISSING])])
def test_what_a_failed_training_has_saved_is_no_finished_model(cluster, has_failed, expected):
    claim(cluster, HOUR + 60, is_abandoned=False, has_failed=has_failed)
    cluster.write_model(HOUR)
    assert cluster.check() == expected
    cluster.worker["logged_trainings"].clear()
    assert cluster.check(600) == expected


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


def test_an_overwritten_model_stays_reported_until_the_node_delivers_one(cluster):
    cluster.write_model(HOUR)
    cluster.check()
    cluster.write_model(is_finished=False)
    assert cluster.check(HOUR) == [MISSING]
    assert (cluster.findings[0]["repair"], cluster.findings[0]["obstacle"]) == (None, "model_is_gone")
    cluster.train(0, arrives=True)
    assert cluster.check(60) == []


def test_a_model_that_is_overwritten_before_it_is_due_is_reported(cluster):
    cluster.write_model(30)
    assert cluster.check() == []
    cluster.write_model(is_finished=False)
    assert cluster.check(1800) == [MISSING]


def test_a_missing_model_stays_missing_when_another_node_delivers_that_board(cluster):
    cluster.write_model(HOUR)
    assert cluster.check() == [MISSING]
    deliver_from_other_node(cluster)
    assert cluster.check(60) == [MISSING]


def test_a_copy_resolves_the_finding_for_good(cluster):
    cluster.write_model(HOUR)
    cluster.check()
    cluster.models = {"recovered_hex8_2p_20260125T020000Z_node.pth": cluster.worker["models"][0]["modified"]}
    assert cluster.check(60) == []
    cluster.models = {}
    assert cluster.check(60) == []


def test_an_abandoned_training_is_one_high_finding_before_it_has_a_model(cluster):
    for node in (WORKER, VOTERS[0]):
        claim(cluster, 301, is_abandoned=True, node=node)
    assert cluster.check() == [ABANDONED]
    assert (cluster.findings[0]["severity"], cluster.findings[0]["node"]) == ("high", None)


@pytest.mark.parametrize(("kind", "causes"), [("training", [ABANDONED]), ("gauntlet", [])])
def test_without_claims_in_the_log_the_queue_shows_whose_timeout_it_is(cluster, kind, causes):
    cluster.add(kind, "claimed", 400, claimed_by=WORKER)
    cluster.log(
        "[worker_pull] _run_once() timed out after 300.0s (consecutive: 1)", ago=100.0, level="warning", count=1
    )
    assert cluster.check() == causes


def test_it_explains_its_model_at_once(cluster):
    claim(cluster, 900, is_abandoned=True)
    cluster.write_model(10)
    assert cluster.check() == [ABANDONED, STRANDED]
    assert (cluster.findings[1]["severity"], cluster.findings[1]["repair"]) == ("medium", "models")


def test_it_explains_a_model_to_which_the_log_no_longer_reaches(cluster):
    claim(cluster, 900, is_abandoned=True)
    cluster.check()
    cluster.worker["logged_trainings"].clear()
    cluster.write_model(-HOUR)
    assert cluster.check(9 * HOUR) == [ABANDONED, STRANDED]


@pytest.mark.parametrize("is_logged", [True, False])
def test_it_does_not_explain_a_short_training_whose_model_was_not_fetched(cluster, is_logged):
    claim(cluster, 2 * HOUR, is_abandoned=True)
    cluster.check()
    cluster.worker["logged_trainings"].clear()
    if is_logged:
        claim(cluster, 1400, is_abandoned=False)
    cluster.add("training", "completed", 1200, took=200, claimed_by=WORKER, result={"model_path": f"models/{MODEL}"})
    cluster.write_model(1205)
    assert sorted(cluster.check()) == [MISSING, ABANDONED]


def test_neither_time_nor_a_copy_nor_a_short_training_resolves_it(cluster):
    claim(cluster, 900, is_abandoned=True)
    cluster.write_model(10)
    cluster.models = {"recovered_hex8_2p_1_node.pth": cluster.now - 10}
    assert cluster.check() == [ABANDONED]
    cluster.worker["logged_trainings"].clear()
    assert cluster.check(240 * HOUR) == [ABANDONED]
    cluster.add("training", "completed", 5, took=200, claimed_by=WORKER, result={"model_path": f"models/{MODEL}"})
    cluster.write_model(10)
    cluster.models[MODEL] = cluster.now - 10
    assert cluster.check() == [ABANDONED]


@pytest.mark.parametrize("source", ["queue", "log"])
def test_a_long_training_that_arrives_resolves_it_until_the_next_abandonment(cluster, source):
    claim(cluster, 2 * HOUR, is_abandoned=True)
    assert cluster.check() == [ABANDONED]
    claim(cluster, 700, is_abandoned=False)
    cluster.train(60, arrives=True)
    if source == "log":
        cluster.items.clear()
    else:
        cluster.worker["logged_trainings"].clear()
    assert [cluster.check(), cluster.check(HOUR)] == [[], []]
    claim(cluster, 301, is_abandoned=True)
    assert cluster.check() == [ABANDONED]


def test_after_an_update_the_remedy_is_only_asked_for_again_if_the_new_code_abandons_too(cluster):
    def start(commit, ago):
        cluster.worker["orchestrator"].update(revision=commit, running_revision=commit)
        for process in _facts.orchestrator_processes(cluster.worker):
            process["started_at"] = cluster.now - ago

    def asks_for_remedy():
        assert cluster.check() == [ABANDONED]
        return "run_timeout" in cluster.findings[0]["remedy"]

    start("a" * 40, HOUR)
    claim(cluster, 900, is_abandoned=True)
    assert asks_for_remedy()
    start("b" * 40, 400)
    assert not asks_for_remedy()
    claim(cluster, 350, is_abandoned=True)
    assert asks_for_remedy()


def test_a_pushed_training_is_a_medium_finding_and_its_model_is_fetched(cluster):
    cluster.worker["orchestrator"]["folder"] = "/r/ai-service"
    cluster.write_model(10)
    # The leader's newer file comes from a claimed training.
    cluster.models[MODEL] = cluster.now
    assert sorted(cluster.check()) == [STRANDED, PUSHED]
    assert {item["severity"] for item in cluster.findings} == {"medium"}
    cluster.models["recovered_hex8_2p_1_node.pth"] = cluster.now - 10
    assert [cluster.check(), cluster.check(8 * 24 * HOUR)] == [[PUSHED], []]


def test_a_cordoned_worker_has_no_finding(cluster):
    cluster.idle()
    cluster.add("training", "pending", HOUR)
    cluster.add("training", "claimed", claimed_by="elsewhere")
    cluster.worker["is_cordoned"] = True
    assert cluster.watch(7) == []
    assert cluster.report["after"]["nodes"][WORKER]["gpus"]["cordoned"]
    cluster.worker["is_cordoned"] = False
    assert cluster.check(60) == []
    assert cluster.watch(1) != []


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
    cluster.write_model(HOUR)
    cluster.check()
    if failure == "worker's disk":
        cluster.worker["models"] = None
    assert cluster.check(60, **{failure: False} if failure.startswith("has") else {}) == [MISSING]


def test_without_the_leaders_list_a_new_model_is_unknown_and_the_queue_is_still_checked(cluster):
    cluster.write_model(HOUR)
    cluster.add("gauntlet", "failed", count=3, error="no model")
    assert cluster.check(has_models=False) == ["WORK_STUCK.failing", UNKNOWN]


def test_models_are_compared_without_the_queue(cluster):
    cluster.write_model(HOUR)
    assert cluster.check(has_queue=False) == [MISSING]


def test_the_remembered_deliveries_of_an_earlier_release_are_ignored(cluster):
    stored = {"deliveries": {WORKER: {"received": None, "missing": [cluster.now - 9]}}, "trained_at": 5.0}
    assert _activity.parse(stored) == {**_activity.empty(), "trained_at": 5.0}


@pytest.mark.parametrize("cause", ["NO_WORK.no_games", "NO_WORK.models_missing", "WORK_STUCK.no_results"])
def test_a_retired_cause_stays_valid_in_a_mute(cause):
    mutes = [{"code": cause, "until": "2027-01-01", "reason": "known"}]
    assert cause in set(_catalogue.RETIRED_CAUSES) - set(_catalogue.CAUSES)
    assert _mutes.usable(mutes, lambda value: value) == (mutes, [])
    assert [mute["code"] for mute in _mutes.expand(mutes, {}).mutes] == [cause]


@pytest.mark.parametrize(("is_copied", "has_failed"), [(False, False), (True, False), (False, True)])
def test_a_model_that_is_overwritten_between_two_checks_is_reported(cluster, is_copied, has_failed):
    cluster[WORKER]["orchestrator"]["has_access_policy"] = False
    claim(cluster, 3 * HOUR, is_abandoned=True, has_failed=has_failed)
    claim(cluster, 2 * HOUR, is_abandoned=True)
    cluster.write_model(HOUR)
    if is_copied:
        cluster.models["recovered_hex8_2p_1_a.pth"] = cluster.now - 2.5 * HOUR
    cluster.check()
    causes = [finding["cause_name"] for finding in cluster.report["after"]["findings"]]
    assert ("MODEL_UNSAVED.lost" in causes) is not (is_copied or has_failed)
