# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Orchestrators that withhold work because of what they believe about the cluster."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.work import _misjudged_cluster
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _resolution
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.diagnosis.test_work import WorkingCluster
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run.test_failover import MAC, WORKER

ALIVE = {name: {"is_alive": True, "retired": False} for name in WorkingCluster().observed}
HEALTHY = {
    "leadership_consistency": {"role_is_leader": True, "is_leader_call": True},
    "voter_quorum_ok": True,
    "partition": {"partition_status": "healthy"},
    "peers": ALIVE,
    "all_peers": ALIVE,
}
DENIES_LEAD = {"leadership_consistency": {"role_is_leader": True, "is_leader_call": False}}
CUT_OFF = {"partition": {"partition_status": "minority"}}


def report(status, uptime=500):
    return self_report.summarize({"uptime_seconds": uptime}, {**HEALTHY, **status}, None)


def found(cluster, **reports):
    cluster[WORKER]["self_reports"] = reports
    return [(item["code"], item["node"], item["severity"], *item["evidence"]) for item in cluster.check()]


@pytest.mark.parametrize(
    ("status", "expected", "words"),
    [
        (DENIES_LEAD, ("WORK_STUCK", None, "high"), "fails its own check"),
        ({"voter_quorum_ok": False}, ("WORK_STUCK", None, "medium"), "no quorum"),
        (CUT_OFF, ("WORK_STUCK", None, "medium"), "cut off"),
        ({"all_peers": {**ALIVE, WORKER: {"is_alive": False}}}, ("NO_WORK", WORKER, "medium"), "as dead"),
        ({"peers": {**ALIVE, WORKER: {"retired": True}}}, ("NO_WORK", WORKER, "medium"), "as retired"),
        (
            {"all_peers": {name: ALIVE[name] for name in ALIVE.keys() - {WORKER}}},
            ("NO_WORK", WORKER, "medium"),
            "does not know it",
        ),
    ],
)
def test_what_the_leader_gets_wrong_is_reported_once_it_has_settled(status, expected, words):
    (finding,) = found(WorkingCluster(), **{MAC: report(status)})
    assert finding[:3] == expected and words in finding[3]
    assert not found(WorkingCluster(), **{MAC: report(status, uptime=30)})


@pytest.mark.parametrize("status", [{}, dict.fromkeys(HEALTHY), dict.fromkeys(HEALTHY, ("error",))])
def test_a_healthy_or_unreadable_status_has_no_finding(status):
    assert not found(WorkingCluster(), **{MAC: report(status)})


def test_a_halted_cluster_has_no_finding():
    cluster = WorkingCluster()
    for seen in cluster.all():
        seen["halted"] = True
    assert not found(cluster, **{MAC: report({**DENIES_LEAD, "all_peers": {}})})


def test_a_leader_without_quorum_is_right_to_hold_back():
    assert not _misjudged_cluster.find_on_leader(MAC, report({"voter_quorum_ok": False}), has_quorum=False)


@pytest.mark.parametrize(("uptime", "count"), [(500, 1), (30, 0)])
def test_a_connected_worker_that_believes_it_is_cut_off(uptime, count):
    cluster = WorkingCluster()
    cluster[WORKER]["running"]["started_at"] = cluster[WORKER]["processes"][0]["started_at"] = cluster.now - uptime
    expected = ("NO_WORK", WORKER, "medium", _misjudged_cluster.MINORITY)
    assert found(cluster, **{WORKER: report(CUT_OFF)}) == [expected] * count


@pytest.mark.parametrize("key", ["WORK_STUCK", f"NO_WORK {WORKER}", f"RECURRING_ERROR {MAC}"])
def test_nothing_from_the_status_of_the_leader_is_resolved_while_that_is_unreadable(key):
    cluster = WorkingCluster()
    assert not found(cluster, **{MAC: self_report.summarize({}, {}, None, status_error="/status failed")})
    assert not _resolution.is_resolved(key, cluster.report)
    assert _resolution.is_resolved(f"DISK_LOW {MAC}", cluster.report)
    assert not found(cluster, **{MAC: report({})}) and _resolution.is_resolved(key, cluster.report)


@pytest.mark.parametrize("code", ["NO_WORK", "RECURRING_ERROR"])
@pytest.mark.parametrize("error", [None, "/status failed"])
def test_the_same_holds_for_the_status_of_a_worker(code, error):
    cluster = WorkingCluster()
    cluster[WORKER]["status_error"] = error
    cluster.check()
    assert _resolution.is_resolved(f"{code} {WORKER}", cluster.report) is (error is None)
