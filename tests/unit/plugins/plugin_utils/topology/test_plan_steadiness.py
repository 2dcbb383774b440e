# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan is stable if a node is away for a while, or if an attempt fails."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _plan, _reachability
from ansible_collections.ringrift.p2p.tests.support import plan_clusters
from hypothesis import assume, given, settings
from hypothesis import strategies as st

# What a node's start depends on.
FOR_A_NODE = ("peers", "relay_peers", "relays", "coordinator", "hosts_digest", "force_relay")


def settled(seed, size):
    """A cluster that runs with its plan, its observations, and its connected nodes."""
    cluster = plan_clusters.generated(seed, size) if seed is not None else plan_clusters.lab()
    for _round in range(6):
        planned = plan(cluster, plan_clusters.observe(cluster, plan(cluster)["candidates"], blocked=blocked(cluster)))
        if not planned["edits"]:
            break
        cluster = plan_clusters.edited(cluster, planned["edits"])
    observations = plan_clusters.observe(cluster, planned["candidates"], blocked=blocked(cluster))
    return cluster, running(observations, planned), sorted(observations)


def blocked(cluster):
    return [name for name, host in cluster["hosts"].items() if host["nat_blocked"]]


def plan(cluster, observations=None, **more):
    return _plan.plan(cluster, observations or {}, {"pinned_seeds": [], **more})


def running(observations, planned):
    """All nodes run with the lists of the plan."""
    for name, observation in observations.items():
        node = planned["nodes"][name]
        observation["running"] = {
            "pid": 1,
            "generation": None,
            "argv": ["--peers", ",".join(node["peers"]), "--relay-peers=" + ",".join(node["relay_peers"])],
        }
    return observations


def in_force(planned, name):
    """The lists of a node after a run with this plan."""
    node = dict(planned["nodes"][name])
    node.update(node["kept"] or {})
    return {key: node[key] for key in FOR_A_NODE}


def differences(before, after, names):
    return {name for name in names if in_force(before, name) != in_force(after, name)}


@pytest.mark.slow
@settings(derandomize=True, max_examples=60, deadline=None)
@given(seed=st.integers(0, 2**32) | st.none(), size=st.integers(6, 60), pick=st.integers(0, 10**6))
def test_a_node_that_is_away_does_not_change_the_plan_of_others(seed, size, pick):
    cluster, observations, names = settled(seed, size)
    assume(len(names) > 3)
    before = plan(cluster, observations, working=names)
    gone = names[pick % len(names)]
    others = [name for name in names if name != gone]
    seen = running(
        plan_clusters.observe(cluster, before["candidates"], blocked=[*blocked(cluster), gone], only=others), before
    )
    # A node that loses the only relay that it can dial is not connected, and gets another one.
    address = _reachability.public_address(cluster["hosts"][gone])
    cut_off = [name for name in others if before["nodes"][name]["relay_peers"] == [address]]
    connected = [name for name in others if name not in cut_off]
    after = plan(cluster, seen, working=connected, away=[gone])
    expected = {name: in_force(before, name) for name in connected}
    if gone == before["coordinator"] and after["coordinator"] in connected:
        # The cluster has no leader without a coordinator, so one node takes over.
        expected[after["coordinator"]]["coordinator"] = True
    assert {name: in_force(after, name) for name in connected} == expected
    assert {name: edit for name, edit in after["edits"].items() if name in connected} == {
        name: edit for name, edit in before["edits"].items() if name in connected
    }
    # The node is back.
    assert differences(before, plan(cluster, observations, working=names), names) == set()


@pytest.mark.slow
@settings(derandomize=True, max_examples=60, deadline=None)
@given(seed=st.integers(0, 2**32) | st.none(), size=st.integers(6, 40), pick=st.integers(0, 10**9))
def test_one_failed_attempt_does_not_change_the_plan(seed, size, pick):
    cluster, observations, names = settled(seed, size)
    before = plan(cluster, observations, working=names)
    probes = [
        (name, address)
        for name in names
        for address, result in observations[name]["candidates"].items()
        if result["health"]
    ]
    assume(probes)
    name, address = probes[pick % len(probes)]
    observations[name]["candidates"][address] = {
        "tcp": False,
        "refused": False,
        "health": False,
        "node_id": None,
        "milliseconds": None,
        "error": "timed out",
        "tries": 1,
    }
    after = plan(cluster, observations, working=names)
    assert differences(before, after, names) == set()
    assert after["edits"] == before["edits"]


def test_a_machine_that_is_away_for_long_is_replaced():
    cluster, observations, names = settled(None, 0)
    before = plan(cluster, observations, working=names)
    gone = before["seeds"]["overlay"]["owners"][before["seeds"]["overlay"]["addresses"][0]]
    others = [name for name in names if name != gone]
    seen = running(
        plan_clusters.observe(cluster, before["candidates"], blocked=[*blocked(cluster), gone], only=others), before
    )
    lost = plan(cluster, seen, working=others)
    assert gone not in lost["seeds"]["overlay"]["owners"].values()
    # Connected nodes still keep their lists until their files are written for another reason.
    assert {name for name in others if lost["nodes"][name]["kept"] is None} == set()
    assert gone in plan(cluster, seen, working=others, away=[gone])["seeds"]["overlay"]["owners"].values()


@pytest.mark.parametrize(
    "dead, well",
    [
        ((), True),
        # Three of six seeds answer. They belong to two providers.
        ((0, 1, 2), True),
        ((0, 1, 2, 3), False),
    ],
)
def test_a_node_keeps_its_seeds_if_three_of_two_providers_work(dead, well):
    cluster, observations, names = settled(None, 0)
    before = plan(cluster, observations, working=names)
    node = before["nodes"]["nebius-h100-1"]
    addresses = [node["peers"][index] for index in dead]
    seen = running(
        plan_clusters.observe(cluster, before["candidates"], blocked=blocked(cluster), dead=addresses), before
    )
    owners = before["seeds"]["overlay"]["owners"]
    work = [name for name in names if name not in [owners[address] for address in addresses]]
    kept = plan(cluster, seen, working=work)["nodes"]["nebius-h100-1"]["kept"]
    assert (kept is not None) is well
    # A time-out says nothing of an address while the machine behind it is connected.
    assert plan(cluster, seen, working=names)["nodes"]["nebius-h100-1"]["kept"]
    if well:
        assert kept["peers"] == node["peers"]
    assert plan(cluster, seen, working=[])["nodes"]["nebius-h100-1"]["kept"] is None


@pytest.mark.parametrize("moved", [False, True])
def test_an_outdated_address_of_a_working_node_is_not_a_seed(moved):
    cluster, observations, names = settled(None, 0)
    before = plan(cluster, observations, working=names)
    address, owner = next(iter(before["seeds"]["outside"]["owners"].items()))
    seen = plan_clusters.observe(cluster, before["candidates"], blocked=blocked(cluster), dead=[address])
    seen[owner]["addresses"] = ["198.51.100.99" if moved else address.partition(":")[0]]
    seeds = plan(cluster, seen, working=names)["seeds"]["outside"]
    assert (address in seeds["addresses"]) is not moved
    assert (address in [item["address"] for item in seeds["left_out"]]) is moved


def test_a_client_keeps_its_relays_as_long_as_one_works():
    cluster, observations, names = settled(None, 0)
    before = plan(cluster, observations, working=names)
    client = "lambda-gh200-1"
    first, second = relays = before["nodes"][client]["relay_peers"]

    def kept(*dead):
        seen = plan_clusters.observe(cluster, before["candidates"], blocked=blocked(cluster), dead=dead)
        gone = [relay for relay, place in zip(before["nodes"][client]["relays"], relays) if place in dead]
        work = [name for name in names if name not in gone]
        return plan(cluster, running(seen, before), working=work)["nodes"][client]["kept"]

    assert kept(first) and kept(second)
    assert kept(first, second) is None


def test_a_client_that_keeps_its_only_relay_causes_no_shortage():
    cluster, observations, names = settled(None, 0)
    host = cluster["hosts"]["lambda-gh200-1"]
    host["relays"] = host["relays"][:1]
    relays = plan(cluster, observations, working=names)["relays"]
    assert relays["assignments"]["lambda-gh200-1"] == host["relays"] and relays["shortage"] is None


def test_lists_for_the_next_start_are_kept():
    """The plan changes with every answer, but files should not."""
    cluster, observations, names = settled(None, 0)
    name = "nebius-h100-1"
    written = plan(cluster, observations, working=names)["nodes"][name]["peers"]
    observations[name]["running"]["argv"] = ["--peers", "203.0.113.250:8770"]
    assert plan(cluster, observations, working=names)["nodes"][name]["kept"] is None
    start = {
        "kind": "unit",
        "name": "ringrift-p2p.service",
        "active": True,
        "arguments": ["--peers", ",".join(written)],
    }
    observations[name]["start_mechanisms"] = [start]
    assert plan(cluster, observations, working=names)["nodes"][name]["kept"]["peers"] == written
