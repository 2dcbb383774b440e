# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A GPU only counts as healthy if a check has seen it work, or it has nothing to do."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _headline, _report, _verdict
from ansible_collections.ringrift.p2p.tests.support.working_cluster import HOUR, WORKER, WorkingCluster


@pytest.fixture
def cluster():
    return WorkingCluster()


def unseen(cluster):
    return _verdict.coverage_of(cluster.report)["not_seen_working"]


def test_the_first_check_does_not_call_an_idle_gpu_healthy_while_work_waits(cluster):
    cluster.idle()
    cluster.add("training", "pending")
    cluster.check()
    # The Mac of this cluster is no voter, which alone would make the verdict worse.
    for finding in _verdict.standing_risks(cluster.report["after"]):
        finding["muted"] = {"reason": "accepted"}
    assert _verdict.of_report(cluster.report) == "partial"
    assert f"Idle while work waits, and not seen working lately: {WORKER}." in _headline.lines(cluster.report)
    cluster.run("selfplay")
    cluster.check(60)
    assert unseen(cluster) == []


@pytest.mark.parametrize(("hours", "expected"), [(0.5, []), (1, []), (9, [WORKER])])
def test_only_a_recent_check_shows_that_a_gpu_is_between_two_jobs(cluster, hours, expected):
    cluster.check()
    cluster.idle()
    cluster.add("selfplay", "pending", -hours * HOUR)
    cluster.check(hours * HOUR)
    assert unseen(cluster) == expected


@pytest.mark.parametrize("reason", ["nothing waits", "reserved", "gauntlet", "halted"])
def test_a_gpu_without_work_to_do_needs_no_evidence(cluster, reason):
    cluster.idle()
    if reason != "nothing waits":
        cluster.add("training", "pending", config={"target_node": "elsewhere" if reason == "reserved" else WORKER})
    if reason == "gauntlet":
        cluster.add("gauntlet", "claimed", claimed_by=WORKER)
    cluster.worker["halted"] = reason == "halted"
    cluster.check()
    assert unseen(cluster) == []


def test_a_gpu_that_is_idle_on_purpose_needs_no_evidence(cluster):
    cluster.idle()
    cluster.keep_queue_moving()
    assert cluster.watch(1) == ["NO_WORK.idle_gpu"]
    mute = {"code": "NO_WORK.idle_gpu", "until": "2099-01-01", "reason": "an experiment"}
    cluster.report = _report.with_history(cluster.report, None, [mute])
    assert unseen(cluster) == []
