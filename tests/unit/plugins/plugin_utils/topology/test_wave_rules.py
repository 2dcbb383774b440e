# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each rule of the order of restarts on the smallest cluster that shows it. A name is one letter."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _wave_order
from ansible_collections.ringrift.p2p.tests.support import partial

VOTERS, WORKERS = "abc", "uvwxyz"


def waves(names, leader=None, agreed=True, down="", late="", isolated="", relays=(), seeds=(), **options):
    """Return the waves as words. Nodes that are `late` don't respond, but the others receive their heartbeats."""
    cluster = {"hosts": {name: partial.host({}) for name in VOTERS + "f" + WORKERS}, "voters": list(VOTERS)}
    nodes = {
        name: {"answers": name not in down + late, "connected": name not in down + isolated}
        for name in cluster["hosts"]
    }
    plan = {
        "coordinator": options.pop("coordinator", None),
        "relays": {"assignments": {f"client{number}": list(pair) for number, pair in enumerate(relays)}},
        "seeds": {"overlay": {"owners": {f"203.0.113.{number}:8770": owner for number, owner in enumerate(seeds)}}},
    }
    state = {"leader": leader, "leader_agreed": agreed, "nodes": nodes}
    return " ".join(map("".join, partial.waves(list(names), cluster, plan, state, {"batch_percent": 100, **options})))


def test_only_a_voter_that_is_proven_down_shares_the_first_wave():
    assert waves("abcuv", down="abu", unresponsive="bu") == "au v b c"


def test_a_node_whose_heartbeats_arrive_is_not_down():
    assert waves("abuv", late="bv") == "uv b a"


def test_the_leader_is_last_even_if_it_does_not_respond():
    assert waves("abu", leader="a", down="au") == "u b a"


@pytest.mark.parametrize(
    ("agreed", "coordinator", "expected"), [(True, "a", "a c b"), (False, "a", "b c a"), (False, None, "a c b")]
)
def test_the_coordinator_only_replaces_a_disputed_leader(agreed, coordinator, expected):
    assert waves("abc", leader="b", agreed=agreed, coordinator=coordinator) == expected


def test_new_voters_go_first_and_departing_voters_last():
    assert waves("abcfu", former="fab") == "u c a b f"
    assert waves("afu", former="fa", busy="a") == "u a f"


def test_an_unresponsive_former_voter_restarts_alone():
    assert waves("fu", former="f", down="fu", unresponsive="f") == "u f"


@pytest.mark.parametrize(("percent", "expected"), [(0, "u v w x y z"), (49, "uv wx yz"), (50, "uvw xyz")])
def test_the_size_of_a_batch_is_rounded_down(percent, expected):
    assert waves(WORKERS, batch_percent=percent) == expected


def test_disconnected_workers_keep_their_lead_within_a_batch():
    assert waves("uvw", isolated="w") == "wuv"


@pytest.mark.parametrize("busy", ["", WORKERS])
def test_a_worker_joins_the_first_batch_without_its_partner_relay(busy):
    assert waves(WORKERS, relays=["uv", "uw"], batch_percent=34, busy=busy) == "ux vw yz"


def test_a_full_batch_takes_no_worker_while_an_earlier_one_is_still_open():
    assert waves(WORKERS, relays=["uv", "uw", "ux"], batch_percent=34) == "uy vw xz"


def test_only_the_first_two_relays_of_a_node_are_partners():
    assert waves("uvw", relays=["uvw"]) == "uw v"
    assert waves("uvw", relays=["vwu"]) == "uv w"


@pytest.mark.parametrize("busy", ["", "uvw"])
def test_a_seed_that_is_down_or_unknown_does_not_stand_in_for_the_others(busy):
    assert waves("uvw", seeds=["u", "v", "x"], busy=busy) == "uvw"
    assert waves("uvw", seeds=["u", "v", "x", None], down="x", busy=busy) == "uw v"


def test_the_only_seed_does_not_keep_others_out_of_its_batch():
    assert waves("uv", seeds=["u"]) == "uv"


def test_a_wave_is_done_as_soon_as_one_of_its_nodes_is():
    assert _wave_order.next_wave([["u", "v"], ["a"]], ["u"], None) == ["a"]


@pytest.mark.parametrize(
    ("planned", "expected"),
    [
        ([["a", "b", "c"], ["d", "e"]], [["a"], ["b", "c"], ["d", "e"]]),
        ([["down", "down too"], ["a", "b"]], [["down", "down too"], ["a"], ["b"]]),
        ([["a"], ["b", "c"]], [["a"], ["b", "c"]]),
    ],
)
def test_the_first_running_node_tries_a_change_alone(planned, expected):
    assert _wave_order.with_canary(planned, {"down", "down too"}) == expected
