# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the time of a run is split."""

from __future__ import annotations

from ansible_collections.ringrift.p2p.tools.bench import split_run


def test_time_in_which_several_things_happen_counts_once():
    times = {"waited": 10, "stopped_after": 1, "started_after": 3, "joined_after": 6}
    events = [
        {"time": 5, "task": "Wait for heartbeats", "action": "node_info"},
        {"time": 30, "restart": times},
        {"time": 32, "restart": times},
        {"time": 35, "task": "Decide", "action": "decide"},
        {"time": 36, "soak": 15},
    ]
    assert split_run.split(events, 60) == split_run.Split(seconds=60, nodes=12, soak=15, guard=10, waits=8, rest=15)
