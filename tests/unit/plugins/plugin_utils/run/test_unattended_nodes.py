# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run leaves for the time after it: the maintenance file, and files with which no process has started."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _next_step
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _housekeeping
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _keep_house
from ansible_collections.ringrift.p2p.tests.support import acts, healthy, protected_cluster
from ansible_collections.ringrift.p2p.tests.support import untouched_cluster as own

observed = protected_cluster.observed
OPERATORS, FROM_SETTING = {"reason": "new disk", "from_setting": False}, {"reason": "", "from_setting": True}
IN_MAINTENANCE = own.TEXT.replace(f"  {own.WORKER}:\n", f"  {own.WORKER}:\n    p2p_maintenance: new disk\n")


@pytest.fixture
def worker(observed):
    return observed[own.WORKER]["observation"]


def test_the_operators_file_puts_the_node_in_maintenance(observed, worker):
    worker["maintenance"] = OPERATORS
    run_plan = own.judge(observed, environment={"RINGRIFT_A": "1"})
    assert own.WORKER not in run_plan["touched"] and own.VOTER in run_plan["touched"] and "housekeeping" not in run_plan
    assert protected_cluster.findings(run_plan, "MAINTENANCE")[own.WORKER][0] == "new disk"


@pytest.mark.parametrize(
    ("has_setting", "file", "expected"),
    [
        (True, None, "begin_maintenance"),
        (True, FROM_SETTING, None),
        (True, OPERATORS, None),
        (False, FROM_SETTING, "end_maintenance"),
        (False, OPERATORS, None),
    ],
)
def test_the_file_follows_the_setting(observed, worker, has_setting, file, expected):
    worker["maintenance"] = file
    worker["files"][_paths.START] = {"exists": True, "sha256": "", "mode": "0755", "modified": healthy.NOW}
    run_plan = own.judge(observed, IN_MAINTENANCE if has_setting else own.TEXT)
    assert list(run_plan.get("housekeeping", {}).get(own.WORKER, ())) == ([expected] if expected else [])
    assert run_plan["act"] == bool(expected) and not run_plan["lease"] and not run_plan["waves"]
    assert not expected or own.WORKER in run_plan["at_work"]


def test_a_node_without_the_collections_files_gets_no_maintenance_file(observed):
    assert not own.judge(observed, IN_MAINTENANCE)["act"]


def test_only_the_gate_ends_the_maintenance_of_a_node_that_is_down(worker):
    worker["maintenance"], worker["running"]["pid"] = FROM_SETTING, None
    assert _housekeeping.plan({own.WORKER: worker}, {}, ()) == {}


def test_a_staged_generation_that_is_no_longer_desired_is_discarded(observed, worker):
    worker["written"]["staged"] = "4-old"
    run_plan = own.judge(observed)
    assert run_plan["housekeeping"] == {own.WORKER: {"discard": "4-old"}} and run_plan["lease"]
    assert "housekeeping" not in own.judge(observed, environment={"RINGRIFT_A": "1"})


def test_housekeeping_is_recorded_in_the_outcome_and_a_failure_fails_the_node():
    node = acts.Node({"orchestrator_watch": {"done": ["ended"]}, "node_config withdrawn": {"failed": True, "msg": "x"}})
    steps = _keep_house.NodeHousekeeping({}, node, False)
    steps.tasks = {"begin_maintenance": "disk", "discard": "4-old"}
    steps.run()
    assert node.given == [{"maintenance": "present", "reason": "disk"}, {"state": "withdrawn", "generation": "4-old"}]
    assert steps.outcome.steps[0]["done"] == ["ended"] and steps.outcome.failure["msg"] == "x"


@pytest.mark.parametrize(
    ("options", "stage", "manual_restart"),
    [
        ({"extra_args": ["--no-such-option"]}, False, False),
        ({"environment": {"RINGRIFT_A": "1"}, "restart": False}, False, True),
        ({"user": "ubuntu"}, True, False),
    ],
)
def test_requested_settings_wait_for_a_start_that_somebody_watches(observed, options, stage, manual_restart):
    work = own.judge(observed, **options)["nodes"][own.WORKER]
    assert work["untested"] == {"stage": stage, "manual_restart": manual_restart}


def test_a_sandbox_is_staged(observed, worker):
    worker["running"]["user"] = "ubuntu"
    worker["processes"][0].update(pid=worker["running"]["pid"], cgroup="/system.slice/ringrift-p2p.service")
    assert own.judge(observed, sandbox=True)["nodes"][own.WORKER]["untested"]["stage"]


def test_the_files_of_protect_take_effect_at_the_next_start(observed):
    nodes = protected_cluster.judge(observed, protected_cluster.PROTECT_ONLY)["nodes"]
    assert nodes and not any(work["untested"] for work in nodes.values())


def test_the_store_learns_that_files_are_untested():
    node, options = acts.Node(), {"stage": True, "manual_restart": False}
    node.repair(untested=options)
    assert node.given[0]["untested"] == options


@pytest.mark.parametrize("has_setting", [True, False])
def test_a_keeper_that_is_still_in_maintenance_does_not_count_as_protection(observed, worker, has_setting):
    worker.update(maintenance=FROM_SETTING, protection=protected_cluster.WATCHED)
    run_plan = own.judge(observed, IN_MAINTENANCE if has_setting else own.TEXT)
    node = run_plan["before"]["nodes"][own.WORKER]
    assert node["findings"] == ["MAINTENANCE" if has_setting else "UNPROTECTED"] and not node.get("protected")


def test_the_next_step_ends_a_forgotten_maintenance_without_a_restart(observed, worker):
    for item in observed.values():
        item["observation"]["protection"] = protected_cluster.WATCHED
    worker["maintenance"] = FROM_SETTING
    step = _next_step.next_step(protected_cluster.report_of(own.judge(observed), diagnose_only=True))
    assert step.command.endswith(f"stabilize -l {own.WORKER}") and "restarts" not in step.why
    run_plan = protected_cluster.judge(observed, protected_cluster.PROTECT_ONLY)
    assert run_plan["configure"] == [] and run_plan["housekeeping"][own.WORKER] == {"end_maintenance": True}
