# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mute is applied as the operator writes it, or the run reports why not."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _mutes

GROUPS = {"all": ["vast-1", "vast-2", "runpod-1"], "vast": ["vast-1", "vast-2"], "vultr": []}
MUTE = {"code": "GPU_UNUSABLE", "until": "2027-03-31", "reason": "ticket 4711"}


def usable(setting):
    return _mutes.usable(setting, lambda value: value)


def expanded(**changes):
    mutes, warnings = usable([{**MUTE, **changes}])
    assert warnings == []
    return _mutes.expand(mutes, GROUPS)


@pytest.mark.parametrize(
    ("node", "nodes"),
    [
        (None, [None]),
        ("VAST_1", ["vast-1"]),
        (["vast-1", "runpod-1"], ["vast-1", "runpod-1"]),
        ("vast-1, runpod-1", ["vast-1", "runpod-1"]),
        ("vast", ["vast-1", "vast-2"]),
        ("*-1", ["runpod-1", "vast-1"]),
        (["vast", "runpod-1"], ["vast-1", "vast-2", "runpod-1"]),
    ],
)
def test_nodes_may_be_hosts_lists_groups_and_patterns(node, nodes):
    mutes, warnings = expanded(node=node)
    assert [mute["node"] for mute in mutes] == nodes and warnings == []


@pytest.mark.parametrize("code", [["GPU_UNUSABLE", "DISK_LOW"], "gpu_unusable, DISK_LOW"])
def test_several_codes_are_all_muted(code):
    assert [mute["code"] for mute in expanded(code=code).mutes] == ["GPU_UNUSABLE", "DISK_LOW"]


@pytest.mark.parametrize("node", ["runpdo-1", "vultr", "lambda-*"])
def test_a_name_that_selects_nothing_gets_a_warning_and_does_not_mute_everything(node):
    mutes, (warning,) = expanded(node=node)
    assert f"{node} matches no host" in warning and [mute["node"] for mute in mutes] == [node]


@pytest.mark.parametrize(
    "change", [{"node": []}, {"node": {"a": 1}}, {"node": True}, {"code": []}, {"code": {"a": 1}}, {"code": [["x"]]}]
)
def test_other_values_are_rejected_with_their_position(change):
    mutes, (error,) = usable([{**MUTE, **change}, MUTE])
    assert mutes == [MUTE]
    assert error.startswith(f"p2p_muted_findings[0].{next(iter(change))}: ")


@pytest.mark.parametrize(
    "change",
    [
        {"code": "DISK_LOW.full"},
        {"code": "disk_low.FULL"},
        {"code": None, "cause": "DISK_LOW.full"},
        {"code": "DISK_LOW", "cause": "full"},
        {"code": "DISK_LOW", "cause": "DISK_LOW.full"},
    ],
)
def test_a_mute_can_name_a_cause(change):
    assert [mute["code"] for mute in expanded(**change).mutes] == ["DISK_LOW.full"]


@pytest.mark.parametrize("cause", ["ful", "", [], "STALE_LOCK"])
def test_a_wrong_cause_is_rejected_and_does_not_mute_the_whole_code(cause):
    mutes, (error,) = usable([{**MUTE, "code": "DISK_LOW", "cause": cause}])
    assert mutes == []
    assert error.startswith("p2p_muted_findings[0].cause: ")


def test_a_single_mute_needs_no_list():
    assert usable(MUTE) == ([MUTE], [])
