# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The changes to the usual order of restarts: a missing voter that the guard needs, and the first node of a change."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _wave_order


@pytest.mark.parametrize(
    ("planned", "alive", "expected"),
    [
        ("w a b c", "abc", "w a b c"),
        ("a b c", "ab", "c a b"),
        ("w a x b c d", "ab", "w c a x b d"),
        ("a b c", "a", "b c a"),
        ("c w a", "ab", "c w a"),
        ("w c a", "a", "w c a"),
        ("a w b", "ab", "a w b"),
    ],
)
def test_missing_voters_return_before_a_restart_that_would_leave_fewer_than_two(planned, alive, expected):
    waves = _wave_order.with_needed_voters_first([[name] for name in planned.split()], "abcde", alive, 2)
    assert waves == [[name] for name in expected.split()]


def test_no_voter_moves_ahead_while_two_others_remain():
    assert _wave_order.with_needed_voters_first([["a"], ["d"]], "abcde", "abc", 2) == [["a"], ["d"]]


def test_a_change_needs_no_first_node_if_all_its_nodes_are_down():
    assert _wave_order.with_canary([["a", "b"]], {"a", "b"}) == [["a", "b"]]
