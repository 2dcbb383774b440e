# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When the first voter restarts before the remaining workers."""

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _wave_order

VOTERS = ["v1", "v2", "v3"]
PLANNED = [["w1"], ["w2", "w3"], ["w4"], ["v2"], ["v3"], ["v1"]]


def order(planned=PLANNED, missing=(), changes=None, agreed=True, leader="v1", **options):
    names = [name for wave in planned for name in wave]
    connected = [name for name in {*names, *VOTERS} if name not in missing]
    state = {"connected_ids": connected, "leader": leader, "leader_agreed": agreed}
    state["quorum"] = {"alive_ids": [name for name in VOTERS if name in connected]}
    changes = {**{name: {"code"} for name in names}, **(changes or {})}
    return _wave_order.with_early_voter(planned, changes, VOTERS, state, _wave_order.WaveOptions(**options))


def test_only_the_first_voter_follows_the_canary():
    assert order() == [["w1"], ["v2"], ["w2", "w3"], ["w4"], ["v3"], ["v1"]]


@pytest.mark.parametrize(
    "case",
    [{"missing": ["w3"]}, {"busy": ["w1"]}, {"changes": {"w1": set()}}],
    ids=["a disconnected worker", "a busy canary", "a first worker without the change"],
)
def test_the_voter_follows_a_later_wave(case):
    assert order(**case) == [["w1"], ["w2", "w3"], ["v2"], ["w4"], ["v3"], ["v1"]]


@pytest.mark.parametrize(
    "case",
    [
        {"busy": ["v2"]},
        {"raft_leaders": ["v2"]},
        {"leader": "v2"},
        {"agreed": False},
        {"missing": ["v2"]},
        {"missing": ["v3"]},
        {"changes": {"v2": set()}},
        {"changes": {"v2": {"code", "settings"}}},
        {"planned": [["v3", "w4"], ["w1"], ["w2"], ["v2"]], "missing": ["w4"]},
        {"planned": [["w1"], ["w2"]]},
    ],
    ids=[
        "busy", "leads Raft", "leads", "no agreed leader", "disconnected", "the guard would refuse", "no soak",
        "no worker has its changes", "a voter is started first", "no voter",
    ],
)  # fmt: skip
def test_the_voter_keeps_its_place(case):
    assert order(**case) == case.get("planned", PLANNED)
