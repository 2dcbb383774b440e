# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a training loop, from what consecutive checks see of it."""

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Gpu, Gpus, WorkFolder
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.node import _gpus
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support.working_cluster import WorkingCluster

NODE, NOW, HOSTS = "lambda-3", healthy.NOW, healthy.hosts_file(4, voters=3)
STOPPED = {"pid": None, "started_at": None, "is_active": False}


def loop(stage="selfplay_started", metrics_at=NOW - 9000, **changes):
    work = {**empty_record(WorkFolder), "path": "/w", "stage": stage, "metrics_at": metrics_at, "game_at": NOW - 60}
    running = {"role": "loop", "pid": 9, "started_at": NOW - 20000, "is_active": True, "work": work}
    unit = {"unit": "ringrift-training.service", "is_enabled": True, "result": "success", "last_lines": ["its end"]}
    return {"uses_checkout": True, "restarts": 0, "declared": None, **running, **unit, **changes}


def in_folder(service, **changes):
    return {**service, "work": {**service["work"], **changes}}


def discarding(iteration, stage, finished=4, **changes):
    discarded = {"iteration": iteration, "stage": stage, "error": "its reason"}
    return in_folder(loop(**changes), finished=finished, discarded=discarded)


def diagnosed(*checks, **facts):
    activity = None
    for service in checks:
        observed = healthy.today(healthy.cluster(HOSTS))
        observed[NODE]["observation"].update(services=[service], **facts)
        diagnosis = healthy.judge_complete(HOSTS, list(observed), observed, activity=activity)["before"]
        activity = diagnosis["activity"]
    return diagnosis["findings"]


def found(*checks):
    findings = [item for item in diagnosed(*checks) if item["code"] == "TRAINING_LOOP"]
    assert all("its end" in item["evidence"] for item in findings)
    return "".join(item["cause_name"].partition(".")[2] for item in findings)


@pytest.mark.parametrize(
    ("checks", "cause"),
    [
        ([loop()], ""),
        ([loop(**STOPPED, result="exit-code")], "stopped"),
        ([loop("training_failed", **STOPPED)], "stopped"),
        ([loop(**STOPPED, work=None)], "stopped"),
        ([loop(**STOPPED, is_enabled=False)], ""),
        ([loop("complete", **STOPPED)], "finished"),
        ([loop(**STOPPED, result="exec-condition")], "switched_off"),
        ([loop(restarts=116, started_at=NOW - 30)], "restarting"),
        ([loop(restarts=116)], ""),
        ([loop(restarts=116, started_at=NOW - 30, metrics_at=NOW - 100)], ""),
        (
            [loop(restarts=5, metrics_at=NOW - 100), loop(restarts=8, pid=None, metrics_at=NOW - 100, started_at=None)],
            "restarting",
        ),
        ([loop(), loop(restarts=4, started_at=NOW - 30, metrics_at=NOW - 100)], ""),
        ([loop(), loop(restarts=4, started_at=NOW - 30, metrics_at=NOW - 400)], "restarting"),
        ([loop(unit=None, started_at=NOW - age) for age in (400, 300, 200, 100)], "restarting"),
        ([loop(unit=None, pid=None, started_at=None)] * 4, "restarting"),
        ([loop(unit=None), loop(**STOPPED, unit=None, result=None)], "ended"),
        ([loop(unit=None), loop("complete", **STOPPED, unit=None, result=None)], "finished"),
        ([loop(), in_folder(loop("complete", **STOPPED), command=["--iterations", "9"], iteration=3)], "stopped"),
        ([loop(pid=None, started_at=None, result="resources")], "stopped"),
        ([loop(pid=None, started_at=None)], ""),
        ([loop(), loop(**STOPPED, is_enabled=False, result="signal")], "ended"),
        ([loop(), loop(**STOPPED, is_enabled=False)], ""),
        ([loop(), loop(**STOPPED, result="exec-condition")], "ended"),
        ([in_folder(loop(), finished=number) for number in (40, 0, 1)], "ended"),
        ([in_folder(loop(), finished=number) for number in (40, None, 41)], ""),
    ],
)
def test_the_cause(checks, cause):
    assert found(*checks) == cause


@pytest.mark.parametrize("has_loop", [True, False])
def test_the_gpu_of_a_loop_counts_as_working_whatever_waits_in_the_queue(has_loop):
    cluster = WorkingCluster()
    cluster.idle()
    cluster.add("training", "pending")
    cluster.worker["services"] = [loop(started_at=cluster.now)] * has_loop
    assert any(cause.startswith("NO_WORK") for cause in cluster.watch(2)) is not has_loop


@pytest.mark.parametrize(
    ("checks", "severity"),
    [
        ([discarding(5, "export")], "high"),
        ([discarding(5, "probe")], "medium"),
        ([discarding(6, "probe")], "high"),
        ([discarding(5, "export", finished=6)], None),
        ([discarding(5, "training"), in_folder(loop(), finished=4)], "high"),
        ([discarding(5, "training"), in_folder(loop(), finished=5)], None),
        ([discarding(5, "export", **STOPPED, unit=None, is_enabled=False)], "high"),
        ([in_folder(discarding(5, "export", **STOPPED, unit=None, is_enabled=False), game_at=NOW - 10**6)], None),
    ],
)
def test_an_iteration_that_is_given_up(checks, severity):
    findings = [item for item in diagnosed(*checks) if item["code"] == "TRAINING_LOOP"]
    assert [item["severity"] for item in findings] == ([severity] if severity else [])
    assert all("its reason" in item["evidence"][0] for item in findings)


@pytest.mark.parametrize(("used_mib", "age", "is_idle"), [(3, 900, True), (3, 20, False), (700, 900, False)])
def test_a_loop_without_gpu_memory_is_no_working_gpu(used_mib, age, is_idle):
    gpus = {**empty_record(Gpus), "found": [{**empty_record(Gpu), "used_mib": used_mib}]}
    service, observation = loop(started_at=NOW - age), healthy.cluster(HOSTS)[NODE]["observation"]
    observation.update(services=[service], gpus=gpus, jobs={"training": 0})
    assert _gpus.has_no_lasting_job(observation) is is_idle
    assert ("holds no GPU memory" in str(diagnosed(service, gpus=gpus))) is is_idle


def test_a_full_volume_is_severe_but_keeps_no_orchestrator_from_starting():
    (finding,) = [item for item in diagnosed(in_folder(loop(), disk_percent=97.0)) if item["code"] == "DISK_LOW"]
    assert (finding["cause_name"], finding["severity"]) == ("DISK_LOW.almost_full", "high")
    assert finding["evidence"] == ["/w: 97.0 % used"]


@pytest.mark.parametrize("is_saved", [True, False])
def test_advice_to_replace_the_machine_warns_of_an_unsaved_loop(is_saved):
    disk = {**healthy.cluster(HOSTS)[NODE]["observation"]["disk"], "read_only": ["/data"]}
    findings = diagnosed(in_folder(loop(), best_at=NOW, is_saved=is_saved), disk=disk)
    (remedy,) = [item["remedy"] for item in findings if item["code"] == "DISK_LOW"]
    assert remedy.startswith("NOT SAVED") is not is_saved
