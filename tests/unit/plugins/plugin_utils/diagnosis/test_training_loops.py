# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a training loop, from what consecutive checks see of it."""

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import WorkFolder
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support.working_cluster import WorkingCluster

NODE, NOW, HOSTS = "lambda-3", healthy.NOW, healthy.hosts_file(4, voters=3)
STOPPED = {"pid": None, "started_at": None, "is_active": False}


def loop(stage="selfplay_started", metrics_at=NOW - 9000, **changes):
    work = {**empty_record(WorkFolder), "path": "/w", "stage": stage, "metrics_at": metrics_at, "game_at": NOW - 60}
    running = {"role": "loop", "pid": 9, "started_at": NOW - 20000, "is_active": True, "work": work}
    unit = {"unit": "ringrift-training.service", "is_enabled": True, "result": "success", "last_lines": ["its end"]}
    return {"uses_checkout": True, "restarts": 0, **running, **unit, **changes}


def found(*checks):
    activity = None
    for service in checks:
        observed = healthy.today(healthy.cluster(HOSTS))
        observed[NODE]["observation"]["services"] = [service]
        diagnosis = healthy.judge_complete(HOSTS, list(observed), observed, activity=activity)["before"]
        activity = diagnosis["activity"]
    findings = [item for item in diagnosis["findings"] if item["code"] == "TRAINING_LOOP"]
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
