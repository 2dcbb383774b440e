# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a new process that does not respond counts as the successor of one that crashed."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _failure_detector
from ansible_collections.ringrift.p2p.tests.support import partial

NOW, AGE = 10_000.0, 10.0
STARTED = NOW - AGE
EARLIEST_RECORD = STARTED - _failure_detector.RECORDING_SECONDS


@pytest.fixture(autouse=True)
def process(monkeypatch):
    monkeypatch.setattr(_failure_detector, "process_age", lambda observation: observation["age"])
    monkeypatch.setattr(_failure_detector, "responds", lambda observation: observation["responds"])


def node(restarts=1, responds=False, age=AGE, starts=(STARTED,), requested_at=None, hangs=(), exits=()):
    observation = partial.observation()
    observation["service"]["restarts"] = restarts
    observation["journal"].update(
        starts=starts, requested_at=requested_at, hangs=hangs, exits=[{"time": time} for time in exits]
    )
    return {**observation, "time": NOW, "age": age, "responds": responds}


@pytest.mark.parametrize(
    ("observed", "is_current"),
    [
        ({"starts": [EARLIEST_RECORD]}, True),
        ({"starts": [EARLIEST_RECORD - 1]}, False),
        ({"starts": []}, False),
        ({"age": None}, False),
    ],
)
def test_the_journal_is_current_if_it_has_the_start_of_the_running_process(observed, is_current):
    assert _failure_detector.has_current_journal(node(**observed)) is is_current


@pytest.mark.parametrize(
    ("observed", "follows_crash"),
    [
        ({}, True),
        ({"restarts": 0}, False),
        ({"responds": True}, False),
        ({"requested_at": 900.0, "exits": [800.0]}, False),
        ({"requested_at": 900.0, "exits": [900.0]}, False),
        ({"requested_at": 900.0, "exits": [800.0, 901.0]}, True),
        ({"requested_at": 700.0, "hangs": [900.0], "exits": [800.0]}, False),
        ({"requested_at": 900.0, "starts": []}, True),
    ],
)
def test_a_restart_count_means_a_crash_unless_the_journal_has_a_later_reason(observed, follows_crash):
    assert _failure_detector.is_recovering_from_crash(node(**observed)) is follows_crash
