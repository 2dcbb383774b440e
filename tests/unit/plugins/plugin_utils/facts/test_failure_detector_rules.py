# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who counts as a witness in the evidence rules. `test_failure_detector.py` has their thresholds."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.view import evaluate_cluster
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _failure_detector
from ansible_collections.ringrift.p2p.tests.support import partial


def view(**peers):
    """Return the view of a node that has responded for a minute. Each peer's heartbeat has moved or is missing."""
    records = {name: {"moved": moved, "silent": not moved, "quiet_for": None} for name, moved in peers.items()}
    return partial.view({"answers": True, "window": 60.0, "peers": records})


def test_in_a_cluster_of_two_a_node_that_misses_the_other_is_disconnected():
    views = {"a": view(b=False), "b": view()}
    assert _failure_detector.disconnected_nodes(evaluate_cluster(views, ["a", "b"], [])) == {"a", "b"}


def test_a_nodes_record_of_itself_is_no_heartbeat():
    assert _failure_detector.heartbeat_evidence({"a": view(a=True, b=True)}).senders == {"b"}


@pytest.mark.parametrize(("own_view", "hung"), [({"failures": 3, "samples": 3, "window": 60.0}, True), (None, False)])
def test_two_witnesses_are_enough_but_the_node_itself_must_have_been_probed(own_view, hung):
    observation = {**partial.observation(), "view": own_view and partial.view(own_view)}
    assert (
        _failure_detector.is_hung("a", observation, _failure_detector.heartbeat_evidence({"b": view(), "c": view()}))
        is hung
    )


def test_a_node_that_was_not_probed_is_unresponsive():
    assert _failure_detector.is_unresponsive({**partial.observation(), "view": None})


@pytest.mark.parametrize(("witnesses", "dead"), [(2, False), (3, True)])
def test_a_result_without_a_count_is_one_attempt(witnesses, dead):
    results = [{**partial.candidate({"health": False}), "tries": 0}] * witnesses
    assert _failure_detector.is_dead_address(results, witnesses, False) is dead
