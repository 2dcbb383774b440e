# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The exact module calls of a restart and a rollback, and the variables in which their results are kept."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._outcome import OutcomeStatus
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run import _restart_node
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy, partial
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run import acts

BACK = {"generation": "old", "expected": "older", "run": "r1", "state": "restarted"}
BACK.update(as_before=False, files_only=False)
FILES = {"changed": True, "generation": None, "previous": "new"}
START, RESTART = (f"orchestrator_service {state}" for state in ("started", "restarted"))


def test_a_lost_connection_is_reported_as_lost_during_the_restart():
    assert acts.Node({START: acts.GONE}).restart()["p2p_failed"]["result"]["msg"].endswith("being restarted")


def test_the_gate_gets_the_nodes_options():
    node = acts.Node()
    node.restart()
    assert node.given[0]["node_id"] == "a"


def test_a_rollback_of_files_only_reports_that_the_orchestrator_is_untouched():
    node = acts.Node()
    returned = node.restart(back={**BACK, "files_only": True})
    assert node.given == [{"state": "rolled_back", "generation": "old", "run": "r1"}]
    assert returned["p2p_restarted"] == {"changed": False, "touched": False}


def test_a_skipped_restart_reapplies_nothing():
    fallback = {"files": FILES, "succeeded": False, "reason": None}
    node = acts.Node({START: {"left": True, "fallback": fallback}})
    assert node.restart()["p2p_not_taken_back"] == {"failed": True, "msg": ""} and node.calls == [START]


def test_a_skipped_rollback_to_the_original_startup_has_no_files_to_reapply():
    node = acts.Node({RESTART: {"left": True}})
    node.restart(back={**BACK, "as_before": True})
    assert node.calls == [RESTART]


def test_reapplied_files_are_kept_for_the_report():
    node = acts.Node({RESTART: {"left": True}, "node_config forward": FILES})
    assert node.restart(back=BACK)["p2p_gone_forward"] == FILES


@pytest.mark.parametrize(("back", "variable"), [(None, "p2p_rolled_back"), (BACK, "p2p_gone_forward")])
def test_the_files_of_a_fallback_are_kept_for_the_report(back, variable):
    response = {"failed": True, "failed_at": "join", "fallback": {"files": FILES, "succeeded": True, "reason": None}}
    assert acts.Node({START: response, RESTART: response}).restart(back=back)[variable] == FILES


def test_a_rollback_whose_files_cannot_be_restored_restarts_nothing():
    node = acts.Node({"node_config rolled_back": {"failed": True, "msg": "no space"}})
    node.restart(back=BACK)
    assert node.calls == ["node_config rolled_back"] and node.outcome.status is OutcomeStatus.FAILED


def test_a_restarted_service_is_enabled_at_boot():
    before = {"state": {"quorum": {"ok": True}}}
    evaluation = partial.judgement({"nodes": {"a": {"service": acts.SERVICE}}, "before": before})
    wave = {"nodes": ["a"], "busy_wait": 0, "join_timeout": {"a": 1}, "leader_required": True, "foreseen": []}
    assert _restart_node.service_options("a", evaluation, wave, healthy.SETTINGS, "r1")["enabled"] is True
