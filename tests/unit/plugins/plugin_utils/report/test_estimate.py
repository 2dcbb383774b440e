# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The estimate of a run covers overlapping soaks, the verification, the Mac and the trainings."""

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _console, _estimate
from ansible_collections.ringrift.p2p.tests.support.healthy import SETTINGS

MAC = {"reason": "it gets the commit", "obstacle": None, "commit": "a" * 40}
ORDER = [["w1"], ["v1"], ["w2"], ["w3"], ["v2"]]
UPDATE = {
    "waves": ORDER,
    "voters": ["v1", "v2"],
    "nodes": {name: {"changes": ["code"]} for (name,) in ORDER},
    "before": {"work": {"down": []}, "state": {"leader": "mac"}},
    "soak_seconds": 120.0,
    "job_wait": 0.0,
    "later": {},
}


def trainings(*running):
    return {"stops": {}, "starts": {str(number): {"is_running": state} for number, state in enumerate(running)}}


@pytest.mark.parametrize(
    ("parts", "seconds"),
    [
        ({}, 40),
        ({"macs": {"mac": MAC}}, 40 + 30 + 120 + 40),
        ({"macs": {"mac": {**MAC, "commit": None}}}, 40 + 30 + 10 + 40),
        ({"macs": {"mac": {**MAC, "reason": ""}}}, 40),
        ({"macs": {"mac": {**MAC, "obstacle": {"reason": "held"}}}}, 40),
        ({"trainings": trainings()}, 40),
        ({"trainings": trainings(True, True)}, 40 + 15 + 15),
        ({"trainings": trainings(True, False)}, 40 + 120 + 15),
    ],
)
def test_what_follows_the_waves(parts, seconds):
    assert _estimate.closing_seconds({"act": True, **parts}, SETTINGS) == seconds


@pytest.mark.parametrize(
    ("order", "ends", "start"),
    [
        (ORDER, [10], 130),
        (ORDER, [10, 150], 150),
        (ORDER, [10, 150, 160, 170], 270),
        (ORDER, [10, 150, 160, 400], 400),
        (ORDER[:3], [10, 150, 160], 270),
    ],
    ids=["canary's soak", "worker", "second voter", "slow workers", "end of the run"],
)
def test_only_voters_and_the_end_wait_for_the_first_voter(order, ends, start):
    assert _estimate.next_start(_estimate.waves(UPDATE, order), ends, 0.0) == start


def test_the_progress_counts_down_to_the_end_of_the_run():
    waves = _estimate.waves(UPDATE, ORDER)
    progress = _console.Progress(_console.STAGES["Restart"], 0.0, waves=waves, closing_seconds=30.0)
    ends = {"w1": 10.0, "v1": 155.0, "w2": 165.0, "w3": 175.0, "v2": 300.0}
    lines = [progress.restart_line(name, {"started_after": 9.0}, end) for name, end in ends.items()]
    assert lines[-1].endswith("about 30 s left")
    assert lines[0].endswith("about 5 min left")
    assert lines[2].endswith("about 3 min left")
