# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is typed takes effect, or stops the run."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _role_options
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _limit, _task_settings, _typed_variables

OPTIONS = {**_role_options.options("p2p"), **_role_options.options("orchestrator")}
NODES = ["hetzner-cpu1", "lambda-gh200-2", "lambda-gh200-5"]
GROUPS = {
    "all": [*NODES, "vast-1", "mac-studio"],
    "p2p": NODES,
    "lambda": NODES[1:],
    "vast": ["vast-1"],
    "runpod": [],
    "p2p_excluded": ["vast-1"],
}


def outcome(playbook, typed, stored=(), nodes=tuple(NODES)):
    variables = dict.fromkeys(nodes, {**dict(stored), **typed})
    errors, warnings = _typed_variables.problems(playbook.split(), typed, OPTIONS, variables, GROUPS)
    return ("error", errors[0]) if errors else ("warning", warnings[0]) if warnings else ("accepted", "")


@pytest.mark.parametrize(
    ("playbook", "typed", "expected", "text"),
    [
        ("restart", {"orchestrator_revision": "7eddfab"}, "error", "p2p.update -e orchestrator_revision=7eddfab"),
        ("rollback", {"orchestrator_revision": "7eddfab"}, "error", "p2p.update"),
        ("restart", {"orchestrator_revision": "main"}, "error", "p2p.update"),
        ("diagnose", {"orchestrator_revision": "main"}, "warning", "p2p.update"),
        ("stabilize", {"orchestrator_revision": "main", "orchestrator_update": "yes"}, "error", "p2p.update`"),
        ("stabilize", {"p2p_force_restart": "true"}, "error", "p2p.restart -l <node>`"),
        ("stabilize", {"p2p_protect": "true"}, "error", "p2p.setup`"),
        ("plan", {"p2p_protect_by_restart": "true"}, "error", "p2p.setup`"),
        ("update", {"orchestrator_revision": "main", "ansible_user": "x", "p2p_hosts_file": "y"}, "accepted", ""),
        ("stabilize", {"p2p_update": "true"}, "error", "p2p.update`"),
        ("stabilize", {"upgrade": "yes"}, "error", "p2p.update`"),
        ("stabilize", {"p2p_update": "false"}, "error", "p2p.update`"),
        ("stabilize", {"p2p_restart": "true"}, "error", "p2p.restart -l <node>"),
        ("stabilize", {"p2p_rollback": "true"}, "error", "p2p.rollback"),
        ("stabilize", {"p2p_commit": "7eddfab"}, "error", "orchestrator_revision=<revision>"),
        ("stabilize", {"p2p_preferred_leader": "a"}, "error", "stabilize -e p2p_leader=<node>`"),
        ("stabilize", {"p2p_windw": "5"}, "error", "Did you mean p2p_window?"),
        ("stabilize", {"ticket": "17"}, "error", "ticket is neither"),
        ("status", {"ticket": "17"}, "error", "ticket is neither"),
        ("diagnose", {"dry_run": "false"}, "error", "Use --check --diff"),
        ("diagnose stabilize", {"ticket": "17"}, "error", "ticket is neither"),
        ("rollback stabilize", {"p2p_run": "0"}, "accepted", ""),
        ("update", {"ticket": "17"}, "error", "ticket is neither"),
        ("update", {"branch": "dev"}, "error", "orchestrator_revision=<revision>"),
        ("update", {"orchestrator_update": "false"}, "error", "no longer a setting"),
        ("update", {"p2p_run": "0"}, "error", "belongs to the playbook rollback"),
        ("stabilize", {"p2p_survivors": "a"}, "error", "belongs to the playbook recover"),
        ("uninstall", {"p2p_leader": "a"}, "error", "no effect on uninstall"),
        ("stabilize", {"p2p_maintenance": "lambda-gh200-2"}, "error", "stabilize -l lambda-gh200-2`"),
        ("diagnose", {"p2p_maintenance": "lambda-gh200-02"}, "error", "stabilize -l lambda-gh200-2`"),
        ("stabilize", {"p2p_maintenance": "lambda"}, "error", "-l lambda-gh200-2,lambda-gh200-5`"),
        ("stabilize", {"p2p_maintenance": "new disks for all"}, "accepted", ""),
    ],
)
def test_a_typed_variable(playbook, typed, expected, text):
    kind, message = outcome(playbook, typed)
    assert (kind, text in message) == (expected, True), message


def test_a_variable_that_the_inventory_uses_is_the_operators_own():
    assert outcome("update", {"level": "DEBUG"}, {"orchestrator_environment": {"LOG": "{{ level }}"}})[0] == "accepted"


def test_a_maintenance_may_name_the_node_to_which_the_run_is_limited():
    assert outcome("stabilize", {"p2p_maintenance": NODES[1]}, nodes=NODES[1:2])[0] == "accepted"


@pytest.mark.parametrize(
    ("limit", "for_stabilize", "for_task"),
    [
        ("lambda,hetzner-cpu1,localhost", 0, 0),
        ("lambda-*:!lambda-gh200-5:!runpod", 0, 0),
        ("~lambda.*[25],p2p[0],@nodes.retry,mac-studio", 0, 0),
        ("p2p:!lambda-gh200-02", 1, 1),
        ("hetzner-cpu1,lamda", 1, 1),
        ("hetzner-cpu1,webservers", 1, 1),
        ("hetzner-cpu1,lambda-gh200-9", 1, 1),
        ("hetzner-cpu1,vast,runpod", 0, 2),
    ],
)
def test_a_word_after_the_limit_that_matches_nothing(limit, for_stabilize, for_task):
    assert [len(_limit.errors(limit, GROUPS, is_task)) for is_task in (False, True)] == [for_stabilize, for_task]


@pytest.mark.parametrize(
    ("chosen", "can_wait_outside", "expected"),
    [
        ({}, True, ("keep_trainings", 360, None)),
        ({"p2p_busy": "restart", "p2p_busy_wait": 7200}, True, ("restart", 7200, None)),
        ({"p2p_busy": "wait", "p2p_busy_wait": 0}, True, ("wait", 0, None)),
        ({"p2p_busy_wait": 7200}, True, ("keep_trainings", 360, 7200)),
        ({"p2p_busy_wait": 7200}, False, ("keep_trainings", 7200, None)),
    ],
)
def test_a_task_waits_for_at_most_six_minutes_with_its_leases(chosen, can_wait_outside, expected):
    settings = {**_role_options.default_settings(), **chosen}
    settings = _task_settings.with_task(settings, "update", can_wait_outside)
    assert (settings["p2p_busy"], settings["p2p_busy_wait"], settings.get("long_wait")) == expected
