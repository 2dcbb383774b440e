# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node with the embedded orchestrator of an earlier release is reported, and only `uninstall` changes it."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report, _result
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run._state import FIRST_CHECK
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _uninstall_text, _waves
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _typed_variables
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _restart_node
from ansible_collections.ringrift.p2p.tests.support import acts, healthy, report_cases

TEXT = healthy.hosts_file(3, voters=3)
NODES = ["hetzner-0", "nebius-2", "vultr-1"]
PREVIEW = {
    "previous": "4-1",
    "generation": None,
    "files": [{"path": _paths.UNIT, "action": "removed"}],
    "situation": {"answered": False, "connected": False, "leader_agreed": False},
}


@pytest.fixture
def observed():
    cluster = healthy.cluster(TEXT)
    for item in cluster.values():
        item["observation"]["orchestrator"].update(kind="embedded", release="1" * 16)
        item["observation"]["files"][_paths.START]["sha256"] = "0" * 64
    return healthy.down(cluster, "vultr-1")


def judge(observed, task):
    previews = dict.fromkeys(NODES, PREVIEW) if task in ("rollback", "uninstall") else None
    return healthy.judge(TEXT, NODES, observed, settings={"task": task}, previews=previews)


@pytest.mark.parametrize("task", ["stabilize", "setup", "update", "restart", "protect", "rollback", "uninstall"])
def test_it_has_one_finding(observed, task):
    nodes = judge(observed, task)["before"]["nodes"]
    assert [nodes[name]["findings"] for name in NODES] == [["EMBEDDED_ORCHESTRATOR"]] * 3


@pytest.mark.parametrize("task", ["stabilize", "setup", "update", "restart", "protect", "rollback"])
def test_other_tasks_skip_it(observed, task):
    run_plan = judge(observed, task)
    assert (run_plan["nodes"], run_plan["waves"]) == ({}, [])


def test_uninstall_removes_it_from_the_last_voters_too(observed):
    del observed["vultr-1"]
    run_plan = judge(observed, "uninstall")
    assert sorted(sum(run_plan["waves"], [])) == NODES[:2]
    observations = {name: item["observation"] for name, item in observed.items()}
    (line,) = _uninstall_text.lines(run_plan, {}, [], observations)
    assert "stop and delete the embedded orchestrator" in line
    state = acts.state(run_plan, hosts={name: {FIRST_CHECK: item} for name, item in observed.items()})
    wave = _waves.next_wave(state, 0.0)
    assert _restart_node.service_options(state, wave["nodes"][0], wave)["voters"] == []


def test_its_removal_is_done_although_quorum_and_leader_are_gone(observed):
    before = judge(observed, "uninstall")["before"]
    after = judge(healthy.down(healthy.cluster(TEXT), *NODES), "stabilize")["before"]
    run = {**report_cases.RUN, "rollback": True, "request": {"task": "uninstall"}}
    report = _report.build(before, after, {}, run)
    assert report["before"]["leader_agreed"] and not report["after"]["quorum"]["ok"]
    assert report["reached"] and _result.status(report) == "done"


@pytest.mark.parametrize(
    "name", ["orchestrator_election_password", "orchestrator_watchdog_seconds", "p2p_rotation", "p2p_secrets_file"]
)
def test_its_settings_are_refused_with_the_upgrade_step(name):
    (error,), _warnings = _typed_variables.problems(["stabilize"], {name: "planted"}, {}, {}, {})
    assert error.startswith(f"{name} is no longer a setting.") and "ringrift.p2p.uninstall" in error
    assert "planted" not in error
    assert _typed_variables.is_in_use(name, "planted") and not _typed_variables.is_in_use(name, "")
