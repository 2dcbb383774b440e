# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that look busy, although their jobs hang or leave the GPU unused."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import job_times
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._service.job_processes import Job
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _activity
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.work import _stuck_jobs
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _headline, _resolution
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.diagnosis.test_work import (
    HOUR,
    WORKER,
    WorkingCluster,
    idle_checks,
)


@pytest.fixture
def cluster():
    return WorkingCluster()


def job(pid=7, cpu_ticks=500, start_ticks=1, kind="training", digest=None):
    started = {"start_ticks": start_ticks, "started_at": 0.0}
    return {"pid": pid, **started, "kind": kind, "cpu_ticks": cpu_ticks, "command_digest": digest}


def last_check(cluster, jobs_at, interval=HOUR / 2, **arguments):
    """Check three times, and return the severities of the last check."""
    for number in range(3):
        cluster[WORKER]["job_times"] = jobs_at(number)
        found = cluster.check(interval, **arguments)
    return [finding["severity"] for finding in found]


def test_jobs_that_never_use_the_gpu_are_minor_at_first(cluster):
    assert idle_checks(cluster, 13, jobs=1) == [[], [], *[["medium"]] * 10, ["high"]]
    assert _headline.lines(cluster.report) == [f"{WORKER}: {_stuck_jobs.UNUSED}."]
    cluster.run_jobs(1, gpu_mib=9000)
    assert not cluster.check(60) and _resolution.is_resolved(f"NO_WORK {WORKER}", cluster.report)


def test_jobs_that_fail_at_once_do_not_hide_an_idle_gpu(cluster):
    assert [idle_checks(cluster, 1, jobs=number % 2)[0] for number in range(4)] == [[], [], ["medium"], ["medium"]]


def test_a_hung_job_is_reported_until_it_goes_on(cluster):
    cluster[WORKER]["orchestrator"]["interpreter"] = "/usr/bin/python3"
    assert last_check(cluster, lambda _number: [job()]) == ["high"]
    (finding,) = cluster.check(60)
    assert finding["evidence"] == ["its training job with PID 7 has used no CPU time for 61 min"]
    assert "py-spy dump --pid 7 " in finding["first"]
    cluster[WORKER]["job_times"] = [job(cpu_ticks=501)]
    assert not cluster.check(60) and _resolution.is_resolved(f"NO_WORK {WORKER}", cluster.report)


@pytest.mark.parametrize(
    ("jobs_at", "severities"),
    [
        pytest.param(lambda number: [job(), job(8, 500 + number)], ["medium"], id="one of two hangs"),
        pytest.param(lambda number: [job(cpu_ticks=500 + number)], [], id="slow"),
        pytest.param(lambda number: [job(start_ticks=number)], [], id="reused PID"),
        pytest.param(lambda _number: [job(cpu_ticks=0)], [], id="CPU time is not counted"),
    ],
)
def test_only_a_job_that_stands_still_hangs(cluster, jobs_at, severities):
    assert last_check(cluster, jobs_at) == severities


def test_nothing_is_reported_without_a_limit(cluster):
    cluster.run_jobs(1, gpu_mib=3)
    assert not last_check(cluster, lambda _number: [job()], settings={"p2p_idle_limit": 0})


def test_after_long_gaps_only_unchanged_cpu_time_proves_anything(cluster):
    cluster.run_jobs(1, gpu_mib=3)
    assert not last_check(cluster, lambda number: [job(cpu_ticks=1 + number)], interval=3 * HOUR)
    assert last_check(cluster, lambda _number: [job()], interval=3 * HOUR) == ["high"]


def test_a_failed_probe_does_not_resolve_a_hung_job(cluster):
    assert last_check(cluster, lambda _number: [job()]) == ["high"]
    cluster[WORKER].update(job_times=[], jobs={"training": None}, errors={"jobs": "no result within 10 s"})
    cluster.check(60)
    assert not _resolution.is_resolved(f"NO_WORK {WORKER}", cluster.report)


@pytest.mark.parametrize("is_idle", [False, True], ids=["hung job", "idle GPU"])
@pytest.mark.parametrize("probe", ["jobs", "gpus"])
def test_a_failed_probe_does_not_restart_the_clock(cluster, is_idle, probe):
    if is_idle:
        cluster.run_jobs(0, gpu_mib=3)
    assert last_check(cluster, lambda _number: [job()] * (not is_idle))
    before = dict(cluster[WORKER])
    unknown = {"job_times": [], "jobs": {"training": None}} if probe == "jobs" else {"gpus": None}
    cluster[WORKER].update(unknown, errors={probe: "no result within 10 s"})
    cluster.check(60)
    cluster[WORKER].update({key: before[key] for key in (*unknown, "errors")})
    assert cluster.check(60)


@pytest.mark.parametrize("damaged", [{}, {"leaders_list": {"leader": 1}}])
def test_an_activity_with_a_missing_or_damaged_part_keeps_the_others(damaged):
    idle = {"a": {"since": 1.0, "seen": 2.0}}
    assert _activity.parse({"idle": idle, **damaged}) == {**_activity.empty(), "idle": idle}


def test_the_cpu_time_of_a_job_includes_its_children():
    program = "import os\nif os.fork(): os.wait()\nelse: print(os.getpid(), flush=True)\nwhile True: pass"
    with subprocess.Popen([sys.executable, "-c", program], stdout=subprocess.PIPE) as parent:
        child = int(parent.stdout.readline())

        def ticks_after_pause(kind="training"):
            time.sleep(0.5)
            found = Job(parent.pid, procfs.start_ticks(parent.pid), kind)
            return [entry["cpu_ticks"] for entry in job_times.of_jobs(ObservedNode({"node_id": "a"}), [found])]

        try:
            assert ticks_after_pause() < ticks_after_pause()
            os.kill(child, signal.SIGSTOP)
            assert ticks_after_pause() == ticks_after_pause() > [0]
            assert ticks_after_pause("other") == []
        finally:
            os.kill(child, signal.SIGKILL)
            parent.kill()


@pytest.mark.parametrize(
    ("kind", "digests", "is_reported"),
    [("training", "aba", True), ("training", "abc", False), ("selfplay", "aa", False), ("training", [None] * 2, False)],
)
def test_a_training_that_runs_twice(cluster, kind, digests, is_reported):
    cluster[WORKER]["job_times"] = [job(pid, kind=kind, digest=digest) for pid, digest in enumerate(digests, 7)]
    found = [(item["summary"], "7,9" in item["first"]) for item in cluster.check()]
    assert found == [(_stuck_jobs.REPEATED, True)] * is_reported


def test_only_jobs_with_the_same_arguments_folder_rank_and_gpus_are_copies(tmp_path):
    def started(*arguments, **options):
        command = [sys.executable, "-c", "print(flush=True); input()", *arguments]
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options)
        process.stdout.readline()
        return process

    processes = [started(), started(), started("x"), started(cwd=tmp_path)]
    for name in ("RANK", "OMPI_COMM_WORLD_RANK", "SLURM_PROCID", "CUDA_VISIBLE_DEVICES"):
        processes.append(started(env={**os.environ, name: "7"}))
    try:
        jobs = [Job(process.pid, order, "training") for order, process in enumerate(processes)]
        digests = [entry["command_digest"] for entry in job_times.of_jobs(ObservedNode({"node_id": "a"}), jobs)]
    finally:
        for process in processes:
            process.communicate(b"\n")
    assert digests[0] == digests[1] and len(set(digests)) == 7


def test_the_workers_that_a_dead_training_has_forked_are_no_copies():
    program = "import os\nfor _ in 1, 2:\n if not os.fork(): os.write(1, b'%d\\n' % os.getpid()); os.read(0, 1); break"
    with subprocess.Popen([sys.executable, "-c", program], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as training:
        workers = [Job(int(training.stdout.readline()), order, "training") for order in range(2)]
        training.wait()
        entries = job_times.of_jobs(ObservedNode({"node_id": "a"}), workers)
        assert all(os.path.exists(f"/proc/{worker.pid}/cwd") for worker in workers)
    assert [entry["command_digest"] for entry in entries] == [None, None]


def test_a_job_whose_environment_cannot_be_read_is_no_copy(monkeypatch):
    node = ObservedNode({"node_id": "a"})
    monkeypatch.setattr(node.files, "text", lambda _path: None)
    (entry,) = job_times.of_jobs(node, [Job(os.getpid(), 1, "training")])
    assert entry["command_digest"] is None


def test_two_checks_do_not_show_that_jobs_leave_the_gpu_unused(cluster):
    cluster.run_jobs(1, gpu_mib=3)
    assert [len(cluster.check(HOUR)) for _number in range(3)] == [0, 0, 1]


def test_an_idle_gpu_that_was_only_seen_twice_is_reported_as_such(cluster):
    cluster.run_jobs(0, gpu_mib=3)
    assert ["only two checks" in str(cluster.check(HOUR)) for _number in range(3)] == [False, True, False]
