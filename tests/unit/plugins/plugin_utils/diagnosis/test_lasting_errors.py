# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors that stay reported although a later check does not see them."""

from __future__ import annotations

import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import logged_errors
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.diagnosis.test_work import WorkingCluster
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run.test_failover import MAC, WORKER

RUNNING = {"queue_populator": {"enabled": True, "running": True}}
STOPPED = {"queue_populator": {"enabled": True, "running": False}}
TIMEOUT = {"error": "timeout"}


def evidence(cluster, name, uptime, loops=None):
    """Check 300 s after the last check, and return the evidence of RECURRING_ERROR."""
    loops = RUNNING if loops is None else loops
    report = self_report.summarize({"uptime_seconds": uptime}, {}, self_report.loops_of({"background_loops": loops}))
    cluster[WORKER]["self_reports"] = {name: report}
    cluster.check(300)
    findings = cluster.report["after"]["findings"]
    return [line for item in findings if item["code"] == "RECURRING_ERROR" for line in item["evidence"]]


@pytest.mark.parametrize("name", [MAC, WORKER])
@pytest.mark.parametrize(("uptime", "loops"), [(9900, RUNNING), (200, TIMEOUT)], ids=["runs again", "restarted"])
def test_a_stopped_loop_stays_reported_while_the_status_leaves_the_loops_out(name, uptime, loops):
    cluster = WorkingCluster()
    (stopped,) = evidence(cluster, name, 9000, STOPPED)
    assert evidence(cluster, name, 9300, TIMEOUT) == evidence(cluster, name, 9600, TIMEOUT) == [stopped]
    assert not evidence(cluster, name, uptime, loops) and not evidence(cluster, name, uptime + 300, TIMEOUT)


def test_loops_that_had_not_started_yet_are_not_remembered():
    cluster = WorkingCluster()
    assert not evidence(cluster, WORKER, 20, {}) and not evidence(cluster, WORKER, 320, TIMEOUT)


def test_a_task_that_was_given_up_stays_reported_until_the_orchestrator_restarts():
    cluster = WorkingCluster()
    stamp = time.strftime("%F %T", time.localtime(cluster.now))
    line = f"{stamp},123 - p2p - ERROR - Task 'job_management' exceeded max restarts (5), giving up"
    cluster[WORKER]["journal"]["errors"] = logged_errors.summarize([[line]], 0.0)
    assert len(evidence(cluster, WORKER, 9000)) == len(evidence(cluster, WORKER, 9300)) == 1
    cluster[WORKER]["journal"]["errors"] = []
    for uptime in (9600, 9900):
        (remembered,) = evidence(cluster, WORKER, uptime)
        assert "job_management" in remembered
    assert not evidence(cluster, WORKER, 200)


def test_a_quick_restart_also_ends_it():
    cluster = WorkingCluster()
    stamp = time.strftime("%F %T", time.localtime(cluster.now + 200))
    line = f"{stamp},123 - p2p - ERROR - Task 'job_management' exceeded max restarts (5), giving up"
    cluster[WORKER]["journal"]["errors"] = logged_errors.summarize([[line]], 0.0)
    assert evidence(cluster, WORKER, 200)
    cluster[WORKER].update(time=cluster.now + 900, journal={**cluster[WORKER]["journal"], "errors": []})
    assert not evidence(cluster, WORKER, 1160)
