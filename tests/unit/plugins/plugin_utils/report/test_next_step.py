# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A command that repeats a run has that run's playbook and tags."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _next_step, _report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run import _tags
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import report_cases as cases
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.any_finding import any_finding

PLAYBOOK = "ansible-playbook ringrift.p2p."
NO_RESTART = ["--skip-tags", "restart"]


def next_command(stopped=(), **run):
    report = cases.diagnosed()
    report["run"].update({"diagnose_only": False, "lasting": ["a"], **run})
    report["stopped"] = list(stopped)
    return _next_step.next_step(report).command


def unfinished(stopped, **run):
    """Return the next step of a run that made progress and left work undone, but no serious finding."""
    report = cases.healthy()
    report["run"].update(run, lasting=["a"])
    report.update(reached=False, stopped=stopped)
    return _next_step.next_step(report)


@pytest.mark.parametrize("run", [{"check_mode": True}, {"refused": True}, {"other_run": "another run"}])
def test_a_repeat_does_not_restart_what_the_tags_have_excluded(run):
    assert next_command(tag_options=NO_RESTART, **run) == f"{PLAYBOOK}stabilize --skip-tags restart"


def test_a_run_that_was_stopped_is_repeated_with_its_tags():
    assert unfinished(["an error"], tag_options=NO_RESTART).command == f"{PLAYBOOK}stabilize --skip-tags restart"


def test_the_tags_are_only_dropped_with_a_sentence_that_says_so():
    step = unfinished([], tag_options=NO_RESTART)
    assert step.command == f"{PLAYBOOK}stabilize" and "without the tags" in step.why


def test_a_playbook_that_refuses_tags_is_repeated_without_them():
    assert next_command(refused=True, rollback=True, tag_options=["--tags", "locks"]) == f"{PLAYBOOK}rollback"


def test_a_new_plan_is_for_the_same_nodes_and_repairs():
    command = next_command(plan_moved=True, plan="plan.json", limit="vast", tag_options=NO_RESTART)
    assert command == f"{PLAYBOOK}plan -l vast --skip-tags restart"


def test_the_other_workers_get_the_same_repairs():
    report = cases.healthy()
    report["run"].update(limit="vast", tag_options=NO_RESTART)
    report["after"]["leader_agreed"] = False
    assert _next_step.next_step(report).command == f"{PLAYBOOK}stabilize --skip-tags restart"


@pytest.mark.parametrize(("is_down", "advice"), [(True, "Runs do not manage"), (False, "SEED_DEAD")])
def test_an_unmanaged_node_that_is_down_comes_before_its_dead_seed(is_down, advice):
    name, cluster = cases.names(22)[-1], cases.cluster(22)
    cluster["hosts"][name]["provider"] = "mac"
    diagnosis = cases.diagnosis(22, [name] * is_down, [any_finding("SEED_DEAD")])
    report = {**_report.build(diagnosis, None, {}, cases.RUN, cluster=cluster), "reached": True}
    assert _next_step.next_step(report).why.startswith(advice)


def test_a_stopped_rotation_is_continued_with_rotate():
    assert unfinished(["an error"], rotates=True).command == f"{PLAYBOOK}rotate"


@pytest.mark.parametrize(
    ("tags", "skipped", "options"),
    [
        (["all"], [], ""),
        (["all", "locks"], [], ""),
        (["seeds", "my_own", "locks"], [], "--tags locks,seeds"),
        (["all"], ["restart", "other"], "--skip-tags restart"),
        (["relays"], ["restart"], "--tags relays --skip-tags restart"),
    ],
)
def test_only_tags_that_select_repairs_are_repeated(tags, skipped, options):
    assert _tags.as_options(tags, skipped) == options.split()


@pytest.mark.parametrize(
    ("run", "changes"),
    [
        ({"plan_moved": True}, {}),
        ({"limit": "vast"}, {"reached": True}),
        ({"check_mode": True, "refused": True}, {}),
        ({"tag_options": NO_RESTART}, {}),
        ({"diagnose_only": True, "other_run": "another run"}, {}),
    ],
    ids=["a new plan", "the other workers", "another preview", "without the tags", "another diagnosis"],
)
def test_every_continuation_keeps_the_typed_options_and_names_the_secret_ones(run, changes):
    report = cases.healthy()
    typed = {"options": ["p2p_protect=true"], "secret_options": ["orchestrator_cluster_token"]}
    report["run"].update({"diagnose_only": False, **typed, **run})
    report["after"]["leader_agreed"] = False
    report.update({"reached": False, **changes})
    step = _next_step.next_step(report)
    assert "-e p2p_protect=true" in step.command and "Add your -e orchestrator_cluster_token again" in step.why
