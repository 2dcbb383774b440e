# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""GPUs whose state only shows together with the leader's queue or an earlier check."""

from __future__ import annotations

import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import gpus
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _headline, _resolution
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.diagnosis.test_work import (
    HOUR,
    WorkingCluster,
    idle_checks,
)
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run.test_failover import WORKER

IDLE = f"NO_WORK {WORKER}"


@pytest.fixture
def cluster():
    cluster = WorkingCluster()
    cluster.add("selfplay", "pending", 60)
    cluster.add("selfplay", "running", 60)
    return cluster


def claim_gauntlet(cluster):
    cluster.items.append(
        {"work_type": "gauntlet", "status": "claimed", "claimed_at": cluster.now, "claimed_by": WORKER}
    )


def without_job(cluster):
    return cluster.report["after"]["nodes"][WORKER]["gpus"]["without_job"]


@pytest.mark.parametrize(
    ("only_orchestrator", "has_gauntlet", "is_idle"), [(True, False, True), (True, True, False), (False, False, False)]
)
def test_memory_that_the_orchestrator_keeps_after_a_gauntlet_is_no_work(
    cluster, only_orchestrator, has_gauntlet, is_idle
):
    cluster.run_jobs(0, gpu_mib=550)
    cluster[WORKER]["gpus"]["only_orchestrator"] = only_orchestrator
    if has_gauntlet:
        claim_gauntlet(cluster)
    found = [cluster.check(HOUR / 2) for _number in range(3)][-1]
    assert (len(found), without_job(cluster)) == (is_idle, is_idle)


@pytest.mark.parametrize(("utilization", "count"), [(8, 1), (35, 0)])
def test_a_gauntlet_that_the_queue_has_forgotten_shows_in_the_utilization(cluster, utilization, count):
    cluster.run_jobs(0, gpu_mib=9000)
    cluster[WORKER]["gpus"]["only_orchestrator"] = True
    cluster[WORKER]["gpus"]["found"][0]["utilization"] = utilization
    assert [len(cluster.check(HOUR / 2)) for _number in range(3)] == [0, 0, count]


def test_that_idle_time_survives_a_check_without_the_queue(cluster):
    cluster.run_jobs(0, gpu_mib=550)
    cluster[WORKER]["gpus"]["only_orchestrator"] = True
    assert [len(cluster.check(HOUR / 2, has_queue=number != 1)) for number in range(3)] == [0, 0, 1]


def test_a_gauntlet_explains_high_memory_use(cluster):
    cluster.run_jobs(0, gpu_mib=9000)
    cluster[WORKER]["health"].update(healthy=False, disk_percent=20, memory_percent=80)
    assert cluster.check()
    claim_gauntlet(cluster)
    assert not cluster.check(900)
    cluster[WORKER]["running"]["started_at"] = cluster[WORKER]["processes"][0]["started_at"] = cluster.now - 600
    assert cluster.check()


@pytest.mark.parametrize(
    ("users", "expected"), [([True], True), ([True, False], True), ([True, True], False), ([False, True], False)]
)
def test_the_node_tells_whether_only_its_orchestrator_has_the_device_open(tmp_path, monkeypatch, users, expected):
    device = tmp_path / "nvidia-uvm"
    device.touch()
    monkeypatch.setattr(gpus, "CUDA_DEVICE", str(device))
    command = [sys.executable, "-c", "import sys; opened = list(map(open, sys.argv[1:])); print(flush=True); input()"]
    processes = [
        subprocess.Popen([*command, *[device] * uses], stdin=subprocess.PIPE, stdout=subprocess.PIPE) for uses in users
    ]
    try:
        assert all(process.stdout.readline() for process in processes)
        node = ObservedNode({"node_id": "a"})
        node.main = {"pid": processes[0].pid}
        assert gpus._only_orchestrator_uses_cuda(node) is expected
    finally:
        for process in processes:
            process.communicate(b"\n")


@pytest.mark.parametrize(("skipped", "gpu_mib", "stays"), [(True, 3, True), (True, 9000, False), (False, 3, False)])
def test_a_failed_import_stays_until_a_test_or_a_used_gpu_disproves_it(cluster, skipped, gpu_mib, stays):
    cluster.run_jobs(0, gpu_mib=3)
    cluster[WORKER]["torch"] = {"import_error": "ImportError: x", "skipped": False, "visible_devices": None}
    cluster.check()
    cluster.run_jobs(int(skipped), gpu_mib)
    cluster[WORKER]["torch"].update(import_error=None, skipped=skipped)
    for _number in range(2):
        cluster.check(60)
        assert ("TORCH_INCOMPATIBLE" in cluster.report["after"]["nodes"][WORKER]["findings"]) is stays


def test_memory_of_the_orchestrator_disproves_no_failed_import(cluster):
    cluster.run_jobs(1, gpu_mib=550)
    cluster[WORKER]["gpus"]["only_orchestrator"] = True
    for error in ("ImportError: x", None):
        cluster[WORKER]["torch"] = {"import_error": error, "skipped": not error, "visible_devices": None}
        cluster.check(60, has_queue=False)
        assert "TORCH_INCOMPATIBLE" in cluster.report["after"]["nodes"][WORKER]["findings"]
    claim_gauntlet(cluster)
    cluster.check(60)
    assert "TORCH_INCOMPATIBLE" not in cluster.report["after"]["nodes"][WORKER]["findings"]


def test_a_driver_that_hangs_is_not_healthy_and_resolves_nothing(cluster):
    assert idle_checks(cluster, 3)[-1] == ["high"]
    working = cluster[WORKER]["gpus"]
    cluster[WORKER]["gpus"] = {**working, "found": [], "timed_out": True, "error": "no answer within 10 s"}
    assert not cluster.check(60) and not _resolution.is_resolved(IDLE, cluster.report)
    assert _headline.lines(cluster.report) == [f"{WORKER}: Cannot determine whether the GPUs work."]
    cluster[WORKER]["gpus"] = working
    assert cluster.check(60)


def test_a_gap_between_checks_does_not_resolve_an_idle_gpu(cluster):
    assert idle_checks(cluster, 3)[-1] == ["high"]
    assert [item["node"] for item in cluster.check(9 * HOUR)] == [WORKER]


def test_a_node_whose_clock_is_ahead_does_not_lengthen_idle_times(cluster):
    idle_checks(cluster, 1)
    judge = cluster.judge

    def with_wrong_clock(**arguments):
        cluster.all()[0]["time"] += 1.5 * HOUR
        return judge(**arguments)

    cluster.judge = with_wrong_clock
    assert not cluster.check(60)
