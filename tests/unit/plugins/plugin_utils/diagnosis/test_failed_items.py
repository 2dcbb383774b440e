# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A failed item counts with all its attempts."""

import pytest
from ansible_collections.ringrift.p2p.tests.support.working_cluster import HOUR, WORKER, WorkingCluster

ERROR, FAILING = "no_training_data:hex8_4p", "WORK_STUCK.failing"
ITEM = {"work_id": "dd9dfa3d", "config": {"board_type": "hex8", "num_players": 4}, "error": ERROR}


@pytest.fixture
def cluster():
    return WorkingCluster().today()


def failures(cluster):
    return sum(tally["count"] for tally in cluster.report["history"]["activity"]["results"] if tally["has_failed"])


@pytest.mark.parametrize("error", [ERROR, "subprocess_failed:rc=1:hex8_4p"])
def test_the_first_item_alerts_with_its_error_until_a_training_succeeds(cluster, error):
    cluster.add("training", "failed", claimed_by=WORKER, attempts=3, **{**ITEM, "error": error})
    for after in (0, HOUR, HOUR):
        cluster.check(after)
        assert [item["severity"] for item in cluster.findings] == ["high"]
        assert error in cluster.evidence
    cluster.items.clear()
    cluster.check(600)
    cluster.train(0, arrives=True, name="candidate_hex8_4p_job-a-03fd5b21.pth")
    cluster.items[-1]["config"] = ITEM["config"]
    assert cluster.check(60) == []


def test_beside_successes_the_error_is_shown_without_an_alert(cluster):
    cluster.train(900, arrives=True)
    cluster.add("training", "failed", claimed_by=WORKER, attempts=3, **ITEM)
    assert cluster.check() == ["WORK_STUCK.item_failed"]
    assert ERROR in cluster.evidence
    assert cluster.watch(7) == []


def test_the_attempts_of_an_item_that_is_tried_again_count_once(cluster):
    counts = []
    for status, attempts in (("pending", 1), ("claimed", 2), ("claimed", 3), ("claimed", 3), ("failed", 3)):
        cluster.items.clear()
        cluster.add("training", status, -290, claimed_by=WORKER * (status != "pending"), attempts=attempts, **ITEM)
        causes = cluster.check(300)
        counts.append(failures(cluster))
    assert (counts, causes) == ([1, 1, 2, 2, 3], [FAILING])


def test_a_claim_that_the_leader_has_taken_back_is_no_failure(cluster):
    cluster.add("selfplay", "pending", attempts=2, error="reset_stale_claimed", count=5)
    assert (cluster.check(), failures(cluster)) == ([], 0)
