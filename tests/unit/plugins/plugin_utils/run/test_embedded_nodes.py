# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node with the embedded orchestrator of an earlier release is reported, and no run changes it."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _typed_variables
from ansible_collections.ringrift.p2p.tests.support import healthy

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


@pytest.mark.parametrize("task", ["stabilize", "setup", "update", "restart", "protect", "rollback", "uninstall"])
def test_every_task_skips_it(observed, task):
    run_plan = judge(observed, task)
    assert (run_plan["nodes"], run_plan["waves"]) == ({}, [])


@pytest.mark.parametrize(
    "name", ["orchestrator_election_password", "orchestrator_watchdog_seconds", "p2p_rotation", "p2p_secrets_file"]
)
def test_its_settings_are_refused(name):
    (error,), _warnings = _typed_variables.problems(["stabilize"], {name: "planted"}, {}, {}, {})
    assert error.startswith(f"{name} is no longer a setting.") and "Delete the setting" in error
    assert "planted" not in error
    assert _typed_variables.is_in_use(name, "planted") and not _typed_variables.is_in_use(name, "")
