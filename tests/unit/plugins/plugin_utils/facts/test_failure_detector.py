# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The failure detector's rules for nodes and addresses, each tested at its threshold."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _failure_detector
from ansible_collections.ringrift.p2p.tests.support import partial

RUNNING = [{"kind": "orchestrator", "pid": 7, "ppid": 1}]


@pytest.mark.parametrize(
    ("observation", "down"),
    [
        ({"processes": []}, True),
        ({"processes": [], "errors": {"disk": "timed out"}}, True),
        ({"processes": [], "errors": {"processes": "timed out"}}, False),
        ({"processes": RUNNING}, False),
        ({"processes": [], "view": {"answers": True}}, False),
    ],
)
def test_a_node_is_only_down_if_it_is_known_to_run_no_orchestrator(observation, down):
    assert _failure_detector.is_down(partial.observation(observation)) == down


def state(missed_by, responding="bcd", connected=False, hears="bcd"):
    """Return the state of the node a and three others."""
    others = {
        name: {"answers": name in responding, "connected": True, "missed_by": [] if name in hears else ["a"]}
        for name in "bcd"
    }
    return {"nodes": {"a": {"answers": True, "connected": connected, "missed_by": list(missed_by)}, **others}}


@pytest.mark.parametrize(
    ("cluster", "disconnected"),
    [
        (state("bc"), True),
        (state("b"), False),
        (state("b", responding="b"), True),
        (state("b", responding="bc"), False),
        (state("", responding=""), False),
        (state("bc", connected=True), False),
        (state("", hears=""), True),
        (state("", hears="b"), False),
        ({"nodes": {"a": {"answers": True, "connected": False, "missed_by": []}}}, False),
    ],
)
def test_a_node_is_disconnected_if_two_witnesses_miss_it_or_it_misses_everyone(cluster, disconnected):
    assert ("a" in _failure_detector.disconnected_nodes(cluster)) == disconnected
    assert ("a" in _failure_detector.working_nodes(cluster, {})) != disconnected


def test_a_node_without_a_process_does_not_work_unless_it_is_connected():
    assert _failure_detector.working_nodes(
        state(""), {"a": partial.observation({"processes": []}), "b": partial.observation({"processes": []})}
    ) == ["b", "c", "d"]
    assert "a" in _failure_detector.working_nodes(state(""), {"a": partial.observation({"processes": RUNNING})})


def witness(window=50.0, heard=False, answers=True):
    return {"answers": answers, "window": window, "peers": {"a": {"moved": heard}}}


@pytest.mark.parametrize(
    ("own", "load", "witnesses", "hung"),
    [
        ({}, None, [witness(), witness(), None], True),
        ({}, 3.0, [witness(), witness()], True),
        ({}, 3.1, [witness(), witness()], False),
        ({"failures": 10}, 0, [witness(), witness()], False),
        ({"window": 49.9}, 0, [witness(), witness()], False),
        ({"window": None}, 0, [witness(), witness()], False),
        ({}, 0, [witness(), witness(window=49.9)], False),
        ({}, 0, [witness(), witness(answers=False)], False),
        ({}, 0, [witness(), witness(), witness(window=1, heard=True)], False),
    ],
)
def test_a_node_is_hung_after_a_minute_without_any_sign_of_life(own, load, witnesses, hung):
    observation = {"view": {"failures": 11, "samples": 11, "window": 50.0, **own}, "resources": {"load_per_core": load}}
    views = {"a": witness(), **{f"w{number}": view for number, view in enumerate(witnesses)}}
    assert (
        _failure_detector.is_hung("a", partial.observation(observation), _failure_detector.heartbeat_evidence(views))
        == hung
    )


@pytest.mark.parametrize(("free", "full"), [(None, False), (0, True), (2**20 - 1, True), (2**20, False)])
def test_a_disk_is_full_below_one_mebibyte(free, full):
    assert _failure_detector.has_full_disk({"disk": {"free_bytes": free}}) == full


@pytest.mark.parametrize(
    ("samples", "failures", "silent"),
    [(0, 0, True), (1, 1, False), (3, 2, True), (4, 2, False), (5, 3, True), (3, 0, False)],
)
def test_a_node_is_unresponsive_if_at_least_two_and_most_probes_fail(samples, failures, silent):
    assert _failure_detector.is_unresponsive({"view": {"samples": samples, "failures": failures}}) == silent


@pytest.mark.parametrize(
    ("results", "witnesses", "owner_works", "dead"),
    [
        ([{"tries": 2}, {}], 5, False, True),
        ([{}, {}], 5, False, False),
        ([{"tries": 3}], 5, False, False),
        ([{"tries": 3}], 1, False, True),
        ([{"tries": 3}, {"tries": 3, "health": True}], 5, False, False),
        ([{"tries": 3, "refused": True}, {"tries": 3}], 5, True, False),
        ([{"tries": 2, "refused": True}, {"refused": True}], 5, True, True),
    ],
)
def test_an_address_is_dead_after_three_attempts_by_two_witnesses(results, witnesses, owner_works, dead):
    assert _failure_detector.is_dead_address(list(map(partial.candidate, results)), witnesses, owner_works) == dead
