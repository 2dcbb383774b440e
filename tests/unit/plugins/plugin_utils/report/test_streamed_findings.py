# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is printed about a node while a check waits for other nodes."""

from __future__ import annotations

from ansible_collections.ringrift.p2p.plugins.plugin_utils._report._streamed_findings import (
    QUIET_SECONDS,
    EarlyFindings,
)
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy

TIMED_OUT = {"unreachable": True, "msg": "Connection timed out"}


def after_failures(nodes, given="", **settings):
    """Return the collector after these nodes have failed at time 0."""
    first = EarlyFindings({"settings": {**healthy.SETTINGS, **settings}, "in_maintenance": ["resting"]}, given)
    for node in nodes:
        first.add(node, TIMED_OUT, 0.0)
    return first


def lines(nodes, given="", **settings):
    return after_failures(nodes, given, **settings).due(QUIET_SECONDS)


def test_equal_findings_are_one_group_with_a_command_for_this_cluster():
    assert lines(["a", "b"], "-i hosts.yml") == [
        "CRITICAL Cannot log in to the node or run anything on it             UNREACHABLE",
        "         a, b: Connection timed out",
        "         ansible a,b -m ping -vvv -i hosts.yml",
    ]


def test_findings_are_held_back_while_responses_keep_arriving():
    first = after_failures(["a"])
    first.add("b", TIMED_OUT, QUIET_SECONDS - 1)
    assert first.due(QUIET_SECONDS) == [] and not first.printed
    assert "a, b: " in first.due(2 * QUIET_SECONDS)[1]


def test_nothing_is_printed_twice_or_after_the_evaluation():
    first = after_failures(["a"])
    assert first.due(10.0)
    first.add("a", TIMED_OUT, 10.0)
    assert first.due(20.0) == []
    first.add("b", TIMED_OUT, 20.0)
    first.close()
    assert first.due(30.0) == [] and first.printed == {("UNREACHABLE", "a", "critical")}


def test_nothing_is_printed_about_nodes_that_are_not_expected():
    assert lines(["resting", "gone"], p2p_gone=["gone"]) == []
    mute = {"code": "UNREACHABLE", "until": "2099-01-01", "reason": "moved"}
    assert lines(["a"], p2p_muted_findings=[mute]) == [] == lines(["a"], p2p_muted_findings=[{**mute, "node": "a"}])
    assert lines(["a"], p2p_muted_findings=[{**mute, "node": "b"}]) != []


def test_nothing_is_printed_about_a_healthy_node_or_one_without_an_orchestrator():
    first = after_failures([])
    fine = healthy.observation("a", ["b"], "b")
    bare = {**fine, "orchestrator": {"kind": None}, "processes": [], "view": None, "health": None}
    for observation in (fine, bare):
        first.add("a", {"observation": observation}, 0.0)
    assert first.due(QUIET_SECONDS) == []
