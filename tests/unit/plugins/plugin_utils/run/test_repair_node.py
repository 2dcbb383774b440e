# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The repair of one node, with module results that the test sets."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _node_work
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _finalize
from ansible_collections.ringrift.p2p.tests.support import acts, partial

DAEMON = ["systemctl", "start", "tailscaled"]
FETCHES = {"path": "/p", "revision": "r", "reference": None, "interpreter": "python3", "requirements": []}


def test_all_needed_steps_run_in_order():
    node = acts.Node({})
    outcome = node.repair([{"path": "/secret"}], **{"rivals": "pause", "overlay": DAEMON, "fetches": FETCHES})
    assert node.calls == [
        "rival_managers paused",
        "command systemctl start tailscaled",
        "orchestrator_checkout",
        "node_config",
    ]
    assert "reference" not in node.given[2] and node.given[3]["files"] == [{"path": "/a"}, {"path": "/secret"}]
    assert not outcome.failure


def test_a_node_without_new_files_only_gets_the_other_steps():
    node = acts.Node()
    node.repair(None, rivals="disable", has_turn=False)
    assert node.calls == ["rival_managers disabled"]


@pytest.mark.parametrize("watchdogs", ["pause", "disable"])
def test_watchdog_processes_and_units_wait_for_the_turn_of_the_node(watchdogs):
    node = acts.Node()
    node.repair(None, rivals=watchdogs)
    assert node.calls == ["rival_managers paused"] and node.given[0]["kinds"] == ["cron", "file"]


def test_the_files_are_written_even_if_tailscale_does_not_start():
    node = acts.Node({"command systemctl start tailscaled": {"failed": True, "msg": "no such unit"}})
    outcome = node.repair(overlay=DAEMON)
    assert node.calls[-1] == "node_config" and not outcome.failure


def test_the_remaining_steps_are_skipped_after_a_failure():
    node = acts.Node({"orchestrator_checkout": {"failed": True, "msg": "no space"}})
    outcome = node.repair(fetches=FETCHES)
    assert node.calls == ["orchestrator_checkout"] and outcome.failure["msg"] == "no space"


@pytest.mark.parametrize(
    ("ran", "preview", "told"),
    [
        (False, {"previous": "older"}, True),
        (True, {"previous": "older"}, False),
        # No run has changed the node, or nothing ran before the one that did.
        (False, {"previous": None}, False),
        (False, {"previous": "older", "situation": {"answered": False, "connected": False}}, False),
        (False, {"failed": True, "msg": "the history can't be read"}, False),
    ],
)
def test_a_node_that_a_killed_run_left_down_is_rolled_back(ran, preview, told):
    refused = {"failed": True, "msg": "ubuntu, who would run the orchestrator, can't write to /data"}
    node = acts.Node({"node_config": refused, "node_config rolled_back": preview})
    outcome = node.repair(ran=ran)
    assert outcome.failure["msg"] == refused["msg"]
    # Nothing was changed.
    assert node.calls == ["node_config", "node_config rolled_back?"][: 1 if ran else 2]
    assert outcome.needs_rollback == told != outcome.loses_turn
    # The command is for a node that this run doesn't restart.
    lines = _finalize.run_problems(acts.state(partial.judgement({"touched": ["a"], "voters": ["a"]}), {"a": outcome}))
    assert any("ringrift.p2p.rollback -l a`" in line for line in lines) == told


def test_a_rolled_back_node_is_restarted_with_what_it_ran_before():
    preview = {"previous": "first", "generation": None, "runs": ["20260125T030000Z"] * 2, "first_written_at": 1.0}
    work = _node_work.as_rollback({"service": acts.SERVICE, "ran": False, "state": "started"}, preview)
    node = acts.Node()
    node.restart(**work)
    assert node.calls == ["node_config rolled_back", "orchestrator_service restarted"]
    assert node.given[0]["generation"] == "first"


def test_an_unreachable_node_gets_no_further_calls():
    node = acts.Node({"rival_managers paused": acts.GONE})
    outcome = node.repair(rivals="pause")
    assert node.calls == ["rival_managers paused"] and outcome.failure["unreachable"]


def test_check_mode_runs_no_command():
    node = acts.Node(check=True)
    assert node.repair(overlay=DAEMON).was_changed_by("overlay_started") and node.calls == ["node_config"]
