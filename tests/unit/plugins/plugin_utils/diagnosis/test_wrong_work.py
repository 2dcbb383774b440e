# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes whose work does not suit their hardware or their entry in the hosts file."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.work import _wrong_work
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.diagnosis.test_work import (
    WorkingCluster,
    idle_checks,
)
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run import test_failover
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run.test_failover import MAC, WORKER


def cluster_in_which(name, records=3, **reported):
    jobs = dict.fromkeys(map(str, range(records)), {"job_type": "gpu_selfplay", "status": "running"})
    cluster = WorkingCluster()
    cluster[WORKER]["self_reports"] = {
        name: self_report.summarize({"uptime_seconds": 900}, {"self": reported, "local_jobs": jobs}, None)
    }
    return cluster


def test_an_orchestrator_that_has_missed_its_gpu_alerts_once_the_gpu_stays_idle():
    cluster = cluster_in_which(WORKER, has_gpu=False)
    cluster.add("selfplay", "pending", 60)
    cluster.add("selfplay", "running", 60)
    assert idle_checks(cluster, 3) == [["medium"], ["medium"], ["high"]]
    assert cluster.check()[0]["summary"] == _wrong_work.UNSEEN_GPU
    cluster[WORKER]["gpus"]["found"] = []
    assert not cluster.check()


@pytest.mark.parametrize("name", [WORKER, MAC])
@pytest.mark.parametrize(("is_enabled", "jobs", "reported"), [(False, 3, True), (False, 1, False), (True, 3, False)])
def test_selfplay_on_a_node_whose_entry_disables_it(monkeypatch, name, is_enabled, jobs, reported):
    content = yaml.safe_load(test_failover.hosts(MAC))
    content["hosts"][name]["selfplay_enabled"] = is_enabled
    cluster = cluster_in_which(name, selfplay_jobs=jobs)
    cluster[WORKER]["jobs"] = {"selfplay": jobs}
    monkeypatch.setattr(test_failover, "hosts", lambda *arguments: yaml.safe_dump(content))
    found = [(finding["node"], finding["summary"]) for finding in cluster.check()]
    assert found == [(name, _wrong_work.DISABLED_SELFPLAY)] * reported


def test_selfplay_that_only_pgrep_has_found_does_not_count():
    assert cluster_in_which(MAC, records=0, selfplay_jobs=5)[WORKER]["self_reports"][MAC]["selfplay_jobs"] == 0


@pytest.mark.parametrize(("work_type", "reported"), [("training", True), ("selfplay", False)])
def test_work_that_is_reserved_for_a_node_whose_entry_disables_it(monkeypatch, work_type, reported):
    content = yaml.safe_load(test_failover.hosts(MAC))
    content["hosts"][WORKER]["training_enabled"] = False
    cluster = WorkingCluster()
    cluster.add(work_type, "completed", 10)
    cluster.add(work_type, "pending", 3000)
    cluster.items[-1]["config"] = {"target_node": WORKER}
    monkeypatch.setattr(test_failover, "hosts", lambda *arguments: yaml.safe_dump(content))
    expected = [f"1 training item waiting for {WORKER}, whose entry has `training_enabled: false`"]
    assert [finding["evidence"] for finding in cluster.check()] == [expected] * reported


@pytest.mark.parametrize(
    ("work_type", "durations", "trainings", "severities"),
    [
        ("training", [0.01], 0, ["medium"]),
        ("gauntlet", [900, 0.2, 0.2, 0.2], 0, ["high"]),
        ("training", [0.2, 0.2, 0.2, 900], 0, []),
        ("training", [0.2, 0.2, 0.2], 1, []),
        ("selfplay", [0.2, 0.2, 0.2], 0, []),
    ],
)
def test_work_that_completes_as_soon_as_it_is_claimed(work_type, durations, trainings, severities):
    cluster = WorkingCluster()
    cluster[WORKER]["jobs"] = {"selfplay": 1, "training": trainings}
    for number, seconds in enumerate(durations):
        cluster.add(work_type, "completed", 100 - number)
        cluster.items[-1]["claimed_at"] = cluster.items[-1]["completed_at"] - seconds
        cluster.items[-1]["claimed_by"] = WORKER
    # Real work on another node hides nothing.
    cluster[test_failover.OTHER]["jobs"] = {work_type: 1}
    cluster.add(work_type, "completed", 1)
    cluster.items[-1].update(claimed_by=test_failover.OTHER, claimed_at=cluster.now - 900)
    assert [finding["severity"] for finding in cluster.check()] == severities


def test_a_few_failures_do_not_hide_work_that_is_not_done():
    cluster = WorkingCluster()
    for age in (300, 200, 100):
        cluster.add("gauntlet", "completed", age)
        cluster.items[-1].update(claimed_by=WORKER, claimed_at=cluster.now - age)
    for age in (20, 10):
        cluster.add("gauntlet", "failed", age, "no model")
    assert [finding["severity"] for finding in cluster.check()] == ["high", "medium"]


@pytest.mark.parametrize(
    ("is_enabled", "status", "age", "reported"),
    [
        (False, "running", 600, True),
        (True, "running", 600, False),
        (False, "completed", 600, False),
        (False, "running", 11 * 3600, False),
    ],
    ids=["disabled", "enabled", "finished", "from before the leader's restart"],
)
def test_a_training_for_a_node_whose_entry_disables_it(monkeypatch, is_enabled, status, age, reported):
    content = yaml.safe_load(test_failover.hosts(MAC))
    content["hosts"][WORKER]["training_enabled"] = is_enabled
    cluster = WorkingCluster()
    cluster.add("training", status, age)
    cluster.items[-1].update(claimed_by=WORKER, started_at=cluster.now - age)
    monkeypatch.setattr(test_failover, "hosts", lambda *arguments: yaml.safe_dump(content))
    found = [(finding["node"], finding["summary"], finding["severity"]) for finding in cluster.check()]
    assert found == [(WORKER, _wrong_work.DISABLED_TRAINING, "medium")] * reported
