# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The changes of a run are those that its tasks registered."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _changes

RUN = {"id": "r1", "finished": "2026-01-25T03:00:00Z", "user": "alice", "controller": "laptop", "check_mode": False}
RUN.update(started="2026-01-25T02:50:00Z", revision="ab", limit="")
GUARD = {"required": True, "allowed": False, "reason": "2 of 3 voters are alive", "asked": ["v2"], "answers": []}


def did(*words, **more):
    return {"changed": bool(words), "done": list(words), **more}


def steps(**results_by_node):
    return [step for node, results in results_by_node.items() for step in _changes.steps_of_tasks(node, results)]


def test_the_audit_log_has_the_run_each_change_and_each_guard_verdict():
    restarted = did(failed=True, msg="v1 is not stopped", guard=GUARD, before={"pid": 5}, after={"pid": 5})
    acts = steps(v1={"restarted": restarted})
    log = _changes.audit_events(acts, RUN, {"connected_before": 3})
    assert [item["event"] for item in log] == ["run", "guard", "act"]
    assert log[0]["connected_before"] == 3 and all(item["run"] == "r1" and item["user"] == "alice" for item in log)
    assert log[1]["answer"]["reason"] == "2 of 3 voters are alive" and log[1]["node"] == "v1"
    assert log[2]["failed"] == "v1 is not stopped" and log[2]["before"] == {"pid": 5} and log[2]["done"] == []
    assert _changes.changes_by_node(acts) == {}


def test_only_new_files_and_disabled_watchdogs_are_lasting_changes():
    acts = steps(
        v1={"configured": did("wrote generation abc"), "restarted": did("restarted")},
        v2={"rivals_disabled": did("disabled cron"), "restarted": did("restarted")},
        v3={"restarted": did("restarted")},
        v4={"configured": did("wrote generation abc"), "withdrawn": did("rolled back")},
    )
    assert _changes.nodes_with_lasting_changes(acts) == ["v1", "v2"]


@pytest.mark.parametrize(
    ("said", "reason"),
    [
        ({"msg": "Missing sudo password"}, "Missing sudo password"),
        ({"unreachable": True}, "unreachable"),
        (
            {
                "msg": "MODULE FAILURE: No start of json char found\nSee stdout/stderr",
                "module_stderr": "Shared connection closed.\n/bin/sh: 1: python3: not found\n",
            },
            "/bin/sh: 1: python3: not found",
        ),
        (
            {"msg": "One or more items failed", "results": [{"failed": True, "msg": "no space"}, {"changed": False}]},
            "no space",
        ),
    ],
)
def test_the_reason_of_a_failed_task_is_one_line(said, reason):
    assert reason in _changes.failure_reason(said) and "\n" not in _changes.failure_reason(said)
