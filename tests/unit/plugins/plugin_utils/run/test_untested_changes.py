# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which restarts give a node code or settings that have yet to prove themselves."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import SETTINGS_VARIABLE
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._outcome import NodeOutcome
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _next_step, _report, _screen
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _waves
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _soak
from ansible_collections.ringrift.p2p.tests.support import acts, healthy

TEXT = healthy.hosts_file(9)
WORKER, VOTER = "nebius-6", "vultr-1"


def plan(observed, task="stabilize", **settings):
    return healthy.judge(TEXT, list(observed), observed, given=healthy.given_with(**settings), settings={"task": task})


def with_new_setting(observed, *names):
    """Return the run plan that gives these nodes another option."""

    def given(name, *_node):
        return ({"orchestrator_extra_args": ["--training-only"]} if name in names else {}), []

    return healthy.judge(TEXT, list(observed), observed, given=given)


def changes(run_plan):
    return {tuple(work["changes"]) for work in run_plan["nodes"].values()}


@pytest.mark.parametrize(
    "settings", [{"orchestrator_environment": {"LD_PRELOAD": "x.so"}}, {"orchestrator_extra_args": ["--training-only"]}]
)
def test_a_new_setting_is_a_change_and_busy_workers_try_it_before_any_voter(settings):
    observed = healthy.cluster(TEXT)
    for result in observed.values():
        result["observation"]["jobs"]["training"] = 1
    run_plan = plan(observed, **settings)
    assert changes(run_plan) == {("settings",)}
    is_voter = [name in run_plan["voters"] for wave in run_plan["waves"] for name in wave]
    assert is_voter == sorted(is_voter) and len(is_voter) == 9


def test_a_removed_setting_is_a_change():
    observed = healthy.cluster(TEXT)
    running = observed[WORKER]["observation"]["running"]
    running.update(generation="another", environment={SETTINGS_VARIABLE: "of other settings"})
    assert changes(plan(observed)) == {("settings",)}


def test_other_files_with_the_same_settings_are_a_plain_repair():
    observed = healthy.cluster(TEXT)
    observed[VOTER]["observation"]["running"]["generation"] = "with another hosts file"
    assert changes(plan(observed)) == {()}


@pytest.mark.parametrize(("failed_at", "is_repairable"), [("join", False), ("exit", False), ("guard", True)])
def test_a_change_that_has_failed_is_not_offered_as_a_repair(failed_at, is_repairable):
    observed = healthy.cluster(TEXT)
    run_plan = with_new_setting(observed, WORKER, VOTER)
    wave = _waves.next_wave(acts.state(run_plan), 0.0)
    assert wave["nodes"] == [WORKER]
    outcomes = {WORKER: acts.failed(failed_at=failed_at), VOTER: NodeOutcome()}
    # After the rollback, the final check finds the same as the first.
    final = _soak.with_failed_change(run_plan, acts.state(run_plan, outcomes, wave))["before"]
    text = " ".join(_screen.diagnosis_lines(final))
    assert ("stabilize fixes it" in text) is is_repairable
    assert {item["repairable"] for item in final["findings"] if item["code"] == "CONFIG_DRIFT"} == {is_repairable}


@pytest.mark.parametrize("failed_at", ["join", "exit"])
@pytest.mark.parametrize(("lasting", "command"), [([], ""), ([WORKER], "ansible-playbook ringrift.p2p.rollback")])
def test_an_update_that_was_rolled_back_needs_no_command(failed_at, lasting, command):
    observed = healthy.cluster(TEXT)
    run_plan = with_new_setting(observed, WORKER)
    state = acts.state(
        run_plan, {WORKER: acts.failed(failed_at=failed_at)}, _waves.next_wave(acts.state(run_plan), 0.0)
    )
    run = {"required_step": _soak.required_step(state, lasting)}
    final = _soak.with_failed_change(run_plan, state)["before"]
    step = _next_step.next_step(_report.build(run_plan["before"], final, {}, run, ["KeyError: 'role'"]))
    assert step.command == command
    assert ("Fix the error above" in step.why) == (not command)
