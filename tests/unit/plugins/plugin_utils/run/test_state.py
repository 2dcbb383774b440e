# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`RunState` is the only reader of task results, and `_modules` describes the modules as they are."""

from __future__ import annotations

import ast
import functools
import importlib
import pathlib
import re
import typing as t

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._outcome import OUTCOME_VARIABLE, NodeOutcome
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.calls import _modules
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _finalize, _hosts_file_sharing
from ansible_collections.ringrift.p2p.tests.support import acts, partial

ROOT = pathlib.Path(__file__).resolve().parents[5]
TASKS = "".join(path.read_text("utf-8") for path in ROOT.glob("roles/*/tasks/*.yml"))
REGISTERED = {*re.findall(r"register:\s+(\w+)", TASKS), "p2p_stopped", "__p2p_first_pass", OUTCOME_VARIABLE}
STATE = "plugin_utils/_run/_state.py"


@functools.cache
def words_in(path):
    """Return the strings, attributes and typed keys in a file's code."""
    nodes = ast.walk(ast.parse((ROOT / "plugins" / path).read_text("utf-8")))
    fields = {ast.Constant: "value", ast.Name: "id", ast.Attribute: "attr"}
    return {str(getattr(node, fields[type(node)])) for node in nodes if type(node) in fields}


def variables_in(path):
    return {word for word in words_in(path) if re.fullmatch(r"(__)?(p2p|orchestrator)_\w+", word)}


def files_with(words):
    """Return the controller's files that have one of these words."""
    paths = [path for folder in ("action", "plugin_utils") for path in (ROOT / "plugins" / folder).rglob("*.py")]
    names = [str(path.relative_to(ROOT / "plugins")) for path in paths]
    return {name for name in names if words_in(name) & words}


def test_only_the_state_reads_task_results():
    # The settings only know that one of these names is not a misspelt setting.
    assert files_with(REGISTERED - {"p2p_pauses"}) == {STATE, "plugin_utils/_base/_outcome.py"}
    assert files_with({"p2p_pauses"}) == {STATE, "plugin_utils/_base/_settings.py"}
    # The other file reads the operator's settings.
    assert files_with({"raw_get", "variables_of"}) == {STATE, "plugin_utils/_run/request/_task_context.py"}


def test_the_state_only_reads_what_a_task_registers_or_a_playbook_sets():
    assert variables_in(STATE) - REGISTERED == {"__p2p_continues", "__p2p_limited_to"}


@pytest.mark.parametrize(
    "module", [item for item in vars(_modules).values() if isinstance(item, _modules.Module)], ids=str
)
def test_the_typed_arguments_of_a_module_are_its_options(module):
    package = "ansible.modules" if "." in module.name else "ansible_collections.ringrift.p2p.plugins.modules"
    documentation = importlib.import_module(f"{package}.{module.name.rpartition('.')[2]}").DOCUMENTATION
    assert (
        t.get_args(module.__orig_class__)[0].__annotations__.keys() <= yaml.safe_load(documentation)["options"].keys()
    )


def test_only_the_runs_own_steps_are_listed_and_each_once():
    edited = {"changed": True, "done": ["edited"], "done_on": "controller"}
    unchanged = acts.Node({"node_config": {"changed": False, "done": []}}).repair()
    hosts = {name: {"p2p_hosts_edited": edited, "own_result": {"done": ["mine"]}} for name in "abc"}
    hosts["b"]["p2p_withdrawn"] = hosts["c"]["__p2p_followed"] = {"changed": True, "done": ["changed"]}
    state = acts.state({"touched": ["a", "b"]}, {"a": unchanged}, hosts=hosts, p2p_hosts_edited=edited)
    steps = [(step["node"], step["act"]) for step in state.steps()]
    assert steps == [("controller", "hosts_edited"), ("b", "withdrawn"), ("c", "followed")]


@pytest.mark.parametrize("task", ["__p2p_repair", "__p2p_restart"])
def test_a_task_that_returns_no_outcome_fails_its_node(task):
    state = acts.state({"touched": ["a"]}, {"a": NodeOutcome(watchdogs="changed")}, hosts={"a": {task: acts.GONE}})
    assert state.outcome("a").loses_turn and state.outcome("a").watchdogs == "changed"


def test_a_stopped_run_neither_waits_nor_spreads_a_hosts_file_even_without_work_on_nodes():
    plan = partial.judgement({"expects_leader": True, "hosts_copies": {"a": {}}})
    state = acts.state(plan, p2p_stopped={"msg": "paused"}, task="rollback")
    assert not _finalize.waits_for_cluster(state) and sorted(_hosts_file_sharing.requests(state, "", "", 0.0)) == []


def test_the_final_check_does_not_wait_for_nodes_that_stay_disconnected():
    setup = {"scope": ["a", "b", "c"], "expected": ["a", "b", "c", "outside", "out before"]}
    plan = {"before": {"state": {"connected_ids": ["a", "b", "outside"]}}}
    assert acts.state(plan, p2p_begun=setup).expected_nodes() == setup["expected"]
    assert acts.state(plan, p2p_begun=setup, p2p_end={"expected": ["a", "b"]}).expected_nodes() == ["a", "b", "outside"]
