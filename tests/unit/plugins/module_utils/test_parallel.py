# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Running a function on several items in parallel."""

from __future__ import annotations

import threading

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.parallel import map_in_threads


def test_results_keep_the_order_of_the_items_although_the_first_finishes_last():
    second_finished = threading.Event()

    def call(item):
        if item == "first":
            assert second_finished.wait(60)
        second_finished.set()
        return item.upper()

    assert map_in_threads(call, ["first", "second"], 2) == ["FIRST", "SECOND"]


def test_as_many_calls_as_the_limit_run_at_a_time_and_no_more():
    three_running = threading.Barrier(3, timeout=60)

    def call(_item):
        three_running.wait()
        return threading.current_thread()

    assert len(set(map_in_threads(call, range(9), 3))) == 3


def test_an_exception_is_raised_after_all_other_calls():
    called = []

    def call(item):
        called.append(item)
        if item in (1, 2):
            raise ValueError(f"item {item}")

    with pytest.raises(ValueError, match="item 1"):
        map_in_threads(call, range(5), 2)
    assert sorted(called) == [0, 1, 2, 3, 4]


def test_no_items_give_no_results():
    assert map_in_threads(str, [], 2) == []
