# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Workers that consider themselves busy, while the leader may still send them self-play."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.work import _false_load
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.diagnosis.test_work import HOUR, WorkingCluster
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run.test_failover import WORKER

TRAINS, LOADED, FREE = {"training_jobs": 1, "gpu_percent": 0}, {"gpu_percent": 93}, {"gpu_percent": 60}


def check(cluster, claim, job=None, **arguments):
    cluster.run_jobs(0, gpu_mib=9000 if job else 3)
    cluster[WORKER]["jobs"].update({job: 1} if job else {})
    cluster[WORKER]["self_reports"] = {WORKER: self_report.summarize({"uptime_seconds": 900}, {"self": claim}, None)}
    findings = cluster.check(HOUR / 2, **arguments)
    return "".join(str(finding["evidence"]) for finding in findings if finding["summary"] == _false_load.SEEMS_BUSY)


@pytest.mark.parametrize(
    ("claim", "evidence"), [(TRAINS, "counts a training"), (LOADED, "a busy GPU"), ({**TRAINS, **LOADED}, "a busy GPU")]
)
def test_selfplay_neither_hides_nor_resolves_a_wrong_claim(claim, evidence):
    cluster = WorkingCluster()
    assert [evidence in check(cluster, claim, job) for job in (None, "selfplay") * 2] == [False, False, True, True]
    assert not check(cluster, FREE, "selfplay")


def test_an_unreadable_status_does_not_resolve_it():
    cluster = WorkingCluster()
    found = [check(cluster, claim) for claim in (TRAINS, TRAINS, TRAINS, {})]
    assert "counts a training" in found[2] and "could not be read" in found[3]


@pytest.mark.parametrize(
    "checks",
    [
        [(TRAINS, None), (TRAINS, "training"), (TRAINS, None)],
        [(LOADED, None), (FREE, "selfplay"), (LOADED, None)],
        [(LOADED, None), *[(LOADED, "selfplay")] * 6, (LOADED, None)],
    ],
    ids=["between trainings", "the claim ends", "rarely between jobs"],
)
def test_a_claim_that_lags_behind_real_work_is_not_reported(checks):
    cluster = WorkingCluster()
    assert not any(check(cluster, claim, job) for claim, job in checks)


def test_a_node_that_is_idle_on_purpose_is_not_reported():
    cluster = WorkingCluster()
    assert not any(check(cluster, TRAINS, settings={"p2p_idle_limit": 0}) for _number in range(4))
    cluster[WORKER]["halted"] = True
    assert not check(cluster, TRAINS)


def test_a_failed_job_probe_does_not_prove_that_no_training_runs():
    cluster = WorkingCluster()
    assert "runs none" in [check(cluster, TRAINS) for _number in range(3)][-1]
    cluster[WORKER]["jobs"] = {"training": None}
    cluster[WORKER]["errors"]["jobs"] = "timed out"
    assert ["could not be read" in finding["evidence"][0] for finding in cluster.check()] == [True]
