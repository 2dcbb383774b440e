# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node whose heartbeats are rare is connected while it reaches another node and the others consider it alive."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.view import evaluate_cluster
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _rare_heartbeats
from ansible_collections.ringrift.p2p.tests.support import healthy

WORKER, VOTER, VOTERS = "nebius-6", "vultr-1", ["hetzner-0", "vultr-1", "nebius-2", "lambda-3", "vast-4"]


@pytest.fixture
def observed():
    """Return a cluster whose worker sent its last heartbeat 400 s ago, but responds and reaches a seed."""
    found = healthy.unheard(healthy.cluster(healthy.hosts_file(9)), WORKER)
    for item in found.values():
        item["observation"]["view"]["peers"][WORKER] = {"moved": False, "silent": False, "quiet_for": 400.0}
    seen = found[WORKER]["observation"]
    seen["candidates"] = {"203.0.113.1:8770": {"health": True, "node_id": VOTER}}
    seen["processes"][0]["started_at"] = seen["time"] - 4000.0
    return found


def is_connected(observed, name=WORKER, voters=None):
    voters = VOTERS if voters is None else voters
    found = _rare_heartbeats.with_recent_heartbeats(observed, voters)
    return evaluate_cluster(
        {name: item["observation"]["view"] for name, item in found.items()}, list(observed), voters
    )["nodes"][name]["connected"]


def test_a_node_with_rare_heartbeats_is_connected(observed):
    assert is_connected(observed)


def cut_off(seen):
    seen["candidates"] = {"203.0.113.1:8770": {"health": False, "node_id": None}}


def only_itself(seen):
    seen["candidates"] = {"203.0.113.6:8770": {"health": True, "node_id": WORKER}}


def hung(seen):
    seen["view"]["answers"] = False


def restarted(seen):
    seen["processes"][0]["started_at"] = seen["time"] - 300.0


@pytest.mark.parametrize("fault", [cut_off, only_itself, hung, restarted])
def test_a_node_that_reaches_no_other_node_is_not_connected(observed, fault):
    fault(observed[WORKER]["observation"])
    assert not is_connected(observed)


def test_a_node_that_the_others_consider_dead_is_not_connected(observed):
    for item in observed.values():
        item["observation"]["view"]["peers"][WORKER]["quiet_for"] = None
    assert not is_connected(observed)


def test_a_voter_needs_more_frequent_heartbeats(observed):
    voters = [*VOTERS, WORKER]
    assert not is_connected(observed, voters=voters)
    for item in observed.values():
        item["observation"]["view"]["peers"][WORKER]["quiet_for"] = 20.0
    assert is_connected(observed, voters=voters)


def test_views_that_were_queried_over_the_network_also_count(observed):
    asked = observed["hetzner-0"]["observation"]["view"]
    observed = {WORKER: observed[WORKER]}
    observed[WORKER]["observation"]["others"] = {"hetzner-0": asked}
    found = _rare_heartbeats.with_recent_heartbeats(observed, VOTERS)[WORKER]["observation"]["others"]
    assert found["hetzner-0"]["peers"][WORKER]["moved"]


def test_a_node_outside_the_limit_counts_for_45_seconds(observed):
    limited = {name: item for name, item in observed.items() if name != WORKER}

    def is_heard(quiet, connected=()):
        for item in limited.values():
            item["observation"]["view"]["peers"][WORKER]["quiet_for"] = quiet
        found = _rare_heartbeats.with_recent_heartbeats(limited, VOTERS, connected)["hetzner-0"]["observation"]["view"]
        return found["peers"][WORKER]["moved"]

    assert [is_heard(20.0), is_heard(60.0), is_heard(None)] == [True, False, False]
    assert is_heard(60.0, [WORKER]), "it took part when the run began, and nobody has touched it"
    assert not is_heard(None, [WORKER])
