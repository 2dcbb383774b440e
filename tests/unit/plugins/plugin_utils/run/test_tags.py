# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`--tags` and `--skip-tags` choose which repairs a run makes."""

from __future__ import annotations

import re

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _tags
from ansible_collections.ringrift.p2p.tests.support import healthy

HEALTHY = healthy.hosts_file(10)
LOCKED, WITHOUT_SEEDS, DOWN, COORDINATOR = "lambda-7", "hetzner-8", "vultr-9", "nebius-6"
TEXT = re.sub(rf"(  {COORDINATOR}:\n(?:    .*\n)*?    role: )\w+", r"\1coordinator", HEALTHY)


@pytest.fixture(scope="module")
def observed():
    """Return a cluster with one node for each kind of problem."""
    nodes = healthy.unheard(healthy.down(healthy.cluster(HEALTHY), LOCKED, DOWN), WITHOUT_SEEDS)
    lock = {"path": "/tmp/p2p_x.lock", "format": "flock", "owner_pid": 7, "verdict": "stale", "reason": "it is dead"}
    nodes[LOCKED]["observation"]["locks"] = [lock]
    refused = {"tcp": False, "health": False, "node_id": None, "milliseconds": None, "tries": 3, "error": "refused"}
    nodes[WITHOUT_SEEDS]["observation"]["seeds"]["effective"] = ["203.0.113.99:8770"]
    nodes[WITHOUT_SEEDS]["observation"]["candidates"] = {"203.0.113.99:8770": refused}
    return nodes


def judge(observed, tags=("all",), skipped=(), **inputs):
    chosen = _tags.chosen_repairs(tags, skipped)
    settings = {} if chosen is None else {"p2p_tags": chosen}
    return healthy.judge(TEXT, list(observed), observed, settings=settings, **inputs)


@pytest.mark.parametrize(
    "tags, skipped, restarted, edited",
    [
        (["all"], [], {LOCKED, WITHOUT_SEEDS, DOWN}, [COORDINATOR]),
        (["my_own"], ["another"], {LOCKED, WITHOUT_SEEDS, DOWN}, [COORDINATOR]),
        (["locks"], [], {LOCKED}, []),
        (["seeds"], [], {WITHOUT_SEEDS}, []),
        (["locks", "seeds"], ["seeds"], {LOCKED}, []),
        (["gpu_roles"], [], set(), [COORDINATOR]),
        (["relays"], [], set(), []),
        (["all"], ["locks"], {WITHOUT_SEEDS, DOWN}, [COORDINATOR]),
        (["all"], ["gpu_roles", "seeds"], {LOCKED, DOWN}, []),
    ],
)
def test_tags_choose_the_nodes_and_the_corrections(observed, tags, skipped, restarted, edited):
    judgement = judge(observed, tags, skipped)
    assert {name for wave in judgement["waves"] for name in wave} - {COORDINATOR} == restarted
    assert list(judgement["edits"]) == edited
    assert judgement["act"] == bool(restarted or edited)
    # What is not repaired is still reported.
    codes = {item["code"] for item in judgement["before"]["findings"]}
    assert {"STALE_LOCK", "SEEDS_UNREACHABLE", "GPU_COORDINATOR", "SERVICE_DOWN"} <= codes


def test_a_run_fails_only_for_the_nodes_that_it_chose_even_if_their_finding_is_gone(observed):
    selected = judge(observed, ["locks"])["selected"]
    still_down = healthy.down(healthy.cluster(HEALTHY), LOCKED, DOWN)
    problems = judge(still_down, ["locks"], final=True, selected=selected)["before"]["problems"]
    assert [problem.split()[0] for problem in problems] == [LOCKED]


def test_relay_keys_are_only_corrected_with_their_tag():
    edits = {"a": {"relay_primary": "b", "role": "gpu_training_primary", "tailscale_ip": "100.64.0.1"}}
    assert _tags.RepairSelection(["relays"]).edits(edits) == {"a": {"relay_primary": "b"}}
    assert _tags.RepairSelection(["relays"]).nodes(["a", "b"], [], edits) == ["a"]
    assert _tags.RepairSelection(None).edits(edits) == edits
