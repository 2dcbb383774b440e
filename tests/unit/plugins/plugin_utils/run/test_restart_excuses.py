# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which earlier findings excuse a worker that does not stay up with new code."""

from __future__ import annotations

import types

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _waves
from ansible_collections.ringrift.p2p.tests.support.any_finding import any_finding


@pytest.mark.parametrize(
    ("node", "severity", "stops"),
    [("worker", "high", False), ("worker", "critical", False), ("worker", "medium", True), ("other", "high", True)],
    ids=["crash loop", "crash loop after a change", "restarts from outside", "another node's loop"],
)
def test_only_its_own_earlier_crashes_let_the_change_spread(monkeypatch, node, severity, stops):
    monkeypatch.setattr(_waves, "had_turn", lambda _state: ["worker"])
    monkeypatch.setattr(_waves, "_is_voter", lambda _plan, _name: False)
    before = {
        "findings": [any_finding("RESTART_LOOP", node, ["restarted 3 times"], severity=severity)],
        "nodes": {"worker": {"findings": ["RESTART_LOOP"] * (node == "worker")}},
    }
    outcome = types.SimpleNamespace(failure={"failed_at": "exit"})
    plan = {"nodes": {"worker": {"changes": ["code"]}}, "before": before}
    assert _waves.stops_run(types.SimpleNamespace(plan=plan, outcome=lambda _name: outcome), "worker") is stops
