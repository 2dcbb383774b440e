# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node whose heartbeats are rare takes part as long as it is in touch and the others count on it."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.view import judge
from ansible_collections.ringrift.p2p.plugins.plugin_utils._observation import _contacts
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy

WORKER, VOTER, VOTERS = "nebius-6", "vultr-1", ["hetzner-0", "vultr-1", "nebius-2", "lambda-3", "vast-4"]


@pytest.fixture
def observed():
    """Nobody has heard the worker for 400 s. It answers, and so does a seed that it tries."""
    found = healthy.unheard(healthy.cluster(healthy.hosts_file(9)), WORKER)
    for item in found.values():
        item["observation"]["view"]["peers"][WORKER] = {"moved": False, "silent": False, "quiet_for": 400.0}
    seen = found[WORKER]["observation"]
    seen["candidates"] = {"203.0.113.1:8770": {"health": True, "node_id": VOTER}}
    seen["processes"][0]["started_at"] = seen["time"] - 4000.0
    return found


def is_connected(observed, name=WORKER, voters=None):
    voters = VOTERS if voters is None else voters
    found = _contacts.with_contacts(observed, voters)
    return judge({name: item["observation"]["view"] for name, item in found.items()}, list(observed), voters)["nodes"][
        name
    ]["connected"]


def test_it_is_connected(observed):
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
def test_without_contact_it_is_not(observed, fault):
    fault(observed[WORKER]["observation"])
    assert not is_connected(observed)


def test_not_if_the_others_have_given_it_up(observed):
    for item in observed.values():
        item["observation"]["view"]["peers"][WORKER]["quiet_for"] = None
    assert not is_connected(observed)


def test_a_voter_has_to_be_heard_more_often(observed):
    voters = [*VOTERS, WORKER]
    assert not is_connected(observed, voters=voters)
    for item in observed.values():
        item["observation"]["view"]["peers"][WORKER]["quiet_for"] = 20.0
    assert is_connected(observed, voters=voters)


def test_the_views_of_nodes_that_were_asked_over_the_network_count_as_well(observed):
    asked = observed["hetzner-0"]["observation"]["view"]
    observed = {WORKER: observed[WORKER]}
    observed[WORKER]["observation"]["others"] = {"hetzner-0": asked}
    found = _contacts.with_contacts(observed, VOTERS)[WORKER]["observation"]["others"]
    assert found["hetzner-0"]["peers"][WORKER]["moved"]


def test_a_node_outside_the_limit_counts_for_45_seconds(observed):
    limited = {name: item for name, item in observed.items() if name != WORKER}

    def is_heard(quiet, connected=()):
        for item in limited.values():
            item["observation"]["view"]["peers"][WORKER]["quiet_for"] = quiet
        found = _contacts.with_contacts(limited, VOTERS, connected)["hetzner-0"]["observation"]["view"]
        return found["peers"][WORKER]["moved"]

    assert [is_heard(20.0), is_heard(60.0), is_heard(None)] == [True, False, False]
    assert is_heard(60.0, [WORKER]), "it took part when the run began, and nobody has touched it"
    assert not is_heard(None, [WORKER])
