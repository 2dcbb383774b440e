# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The promise of the runs, over every order of events in a small world; whole by `make model`."""

from __future__ import annotations

import importlib
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

MODEL = Path(__file__).resolve().parents[2] / "simulation" / "model"
sys.path.insert(0, str(MODEL))


world, explore = (importlib.import_module(name) for name in ("world", "explore"))


def test_no_order_of_events_breaks_a_promise_and_each_probe_is_reached():
    found = explore.explore(world.make(3, 0, 1, 2), 3600.0)
    assert found.story is None, "\n".join([found.violation or "", *found.story])
    assert found.complete and found.states > 10000
    assert found.reached == frozenset(explore.PROBES)


def test_while_the_list_of_voters_changes_each_of_the_two_keeps_its_majority():
    made = world.make(3, 0, 1, 1, replaced=1)
    found = explore.explore(made, 3600.0)
    assert found.story is None, "\n".join([found.violation or "", *found.story])
    assert found.complete and found.reached >= {"the guard refuses", "a run does its whole work"}
    assert any(run.changing for _before, _step, after in _steps(made, made.begin()) for run in after.runs)


@pytest.mark.parametrize("replaced", [0, 1])
def test_a_run_that_nothing_disturbs_does_its_whole_work(replaced):
    made = world.make(3, 1, 0, 1, replaced)
    reached = {after for _before, _step, after in _steps(made, made.begin(), but="gives up")}
    ends = [state for state in reached if not [*world.steps(made, state)]]
    assert ends and all(world.converged(made, state) for state in ends)


def test_a_second_run_after_a_whole_one_does_nothing():
    made = world.make(3, 1, 0, 1)
    calm = made.begin()._replace(wanted=frozenset())
    words = {step for _before, step, _after in _steps(made, calm)}
    assert any("has nothing left to do" in step for step in words)
    assert not any("stops" in step or "starts" in step for step in words)


def test_no_order_of_events_breaks_ringrifts_rule_of_two_voters():
    found = explore.explore(world.make(4, 0, 2, 1, upstream=True), 3600.0)
    assert found.story is None, "\n".join([found.violation or "", *found.story])
    assert found.complete and "the guard refuses" in found.reached


@pytest.mark.parametrize(("upstream", "fewest"), [(True, 2), (False, 3)])
def test_only_ringrifts_rule_lets_a_stop_leave_less_than_a_majority(upstream, fewest):
    made = world.make(4, 0, 1, 1, upstream=upstream)
    stops = [(before, after) for before, step, after in _steps(made, made.begin()) if "stops v" in step]
    assert min(len(after.seen) for before, after in stops if not before.runs[0].since) == fewest


@pytest.mark.parametrize("upstream", [False, True])
def test_the_shortest_story_is_told_in_words(monkeypatch, upstream):
    # A guard that always says yes.
    monkeypatch.setattr(world, "_allowed", lambda *_state: True)
    found = explore.explore(world.make(3, 0, 1, 1, upstream=upstream), 3600.0)
    assert "stops v" in found.violation and "1 of 3 voters are left, 2 needed" in found.violation
    assert any(step.startswith("FAULT") for step in found.story)


def test_one_more_fault_between_the_guards_look_and_the_stop_may_cost_the_majority():
    made = world.make(3, 0, 1, 1)
    lost = [
        (run.since, after)
        for before, step, after in _steps(made, made.begin())
        for run in before.runs
        if "stops v" in step and len(after.seen) < 2
    ]
    # With no fault unseen there is none (`explore` would have told it); within the window one is enough.
    assert lost and all(since >= 1 for since, _after in lost)


def _steps(made, first, but=None):
    """Every step from every state that can be reached, `but` those that say this."""
    known, waiting = {first}, [first]
    while waiting:
        before = waiting.pop()
        for step, after in world.steps(made, before):
            if but and but in step:
                continue
            yield before, step, after
            if after not in known:
                known.add(after)
                waiting.append(after)


def test_two_runs_at_once_take_a_boot_and_two_voters_out_of_reach():
    """The one way known: no voter is left that both runs reach and that still has a lease."""
    made = world.make(3, 0, 3, 2)
    state = made.begin()
    for wanted in (
        "another run is begun",
        "FAULT v2 dies",
        "run 0: takes the lease of v0",
        "run 0: takes the lease of v1",
        "run 0: can't reach v2",
        "run 0: holds a majority of the leases",
        "v2 is started by its service manager or a healer",
        "v2 is heard of by others",
        "run 0: comes to v1",
        "run 0: is allowed to stop v1",
        "FAULT the machine of v1 boots",
        "v1 is started by its service manager or a healer",
        "v1 is heard of by others",
        "FAULT v0 dies",
        "another run is begun",
        "run 1: can't reach v0",
        "run 1: takes the lease of v1",
        "run 1: takes the lease of v2",
        "run 1: holds a majority of the leases",
    ):
        possible = dict(world.steps(made, state))
        assert wanted in possible, (wanted, sorted(possible))
        state = possible[wanted]
    assert state.faults == 0 and [run.at for run in state.runs] == [world.GUARDED, world.CHOOSING]
