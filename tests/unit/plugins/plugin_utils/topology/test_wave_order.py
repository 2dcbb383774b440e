# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import random

from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _plan, _wave_order
from ansible_collections.ringrift.p2p.tests.support import partial, plan_clusters
from hypothesis import example, given, settings
from hypothesis import strategies as st

WORKERS = ["hetzner-cpu3", "nebius-h100-1", "nebius-l40s-1", "vultr-a100-40gb", "runpod-a100-1"]


def state_of(cluster, leader=None, down=(), isolated=()):
    return {
        "leader": leader,
        "nodes": {
            name: {"answers": name not in down, "connected": name not in down and name not in isolated}
            for name in cluster["hosts"]
        },
    }


def waves(names, leader="hetzner-cpu1", down=(), isolated=(), percent=None, busy=()):
    cluster = plan_clusters.lab()
    planned = _plan.plan(cluster, {}, {"pinned_seeds": plan_clusters.LAB_PINNED})
    return partial.waves(
        names, cluster, planned, state_of(cluster, leader, down, isolated), {"batch_percent": percent, "busy": busy}
    )


def test_the_order_is_down_nodes_workers_voters_leader():
    cluster = plan_clusters.lab()
    order = waves(
        WORKERS + cluster["voters"] + ["lambda-gh200-2", "lambda-gh200-5"],
        leader="nebius-h100-3",
        down=["lambda-gh200-2", "lambda-gh200-5"],
    )
    assert order[0] == ["lambda-gh200-2", "lambda-gh200-5"]
    assert sorted(name for wave in order[1:-5] for name in wave) == sorted(WORKERS)
    assert sorted(wave[0] for wave in order[-5:]) == sorted(cluster["voters"])
    assert [len(wave) for wave in order[-5:]] == [1] * 5
    assert order[-1] == ["nebius-h100-3"]


def test_a_voter_that_is_down_starts_in_the_first_wave():
    assert waves(
        ["hetzner-cpu1", "hetzner-cpu2", "runpod-a100-1"], leader=None, down=["hetzner-cpu1", "hetzner-cpu2"]
    ) == [["hetzner-cpu1", "hetzner-cpu2"], ["runpod-a100-1"]]


def test_a_leader_that_is_not_a_voter_restarts_last():
    assert waves(["runpod-a100-1", "hetzner-cpu2"], leader="runpod-a100-1") == [["hetzner-cpu2"], ["runpod-a100-1"]]


def test_the_coordinator_restarts_last_while_there_are_several_leaders():
    cluster = plan_clusters.lab()
    state = {**state_of(cluster, "hetzner-cpu2"), "leader_agreed": False}
    plan = {"coordinator": "hetzner-cpu1"}
    assert partial.waves(cluster["voters"], cluster, plan, state, {})[-1] == ["hetzner-cpu1"]


def test_a_batch_is_a_share_of_the_workers():
    assert [len(wave) for wave in waves(WORKERS, percent=40)] == [2, 2, 1]
    assert [len(wave) for wave in waves(WORKERS, percent=1)] == [1] * 5
    assert [len(wave) for wave in waves(WORKERS, percent=100)] == [5]


def test_disconnected_workers_restart_first():
    assert waves(WORKERS, isolated=["vultr-a100-40gb"], percent=1)[0] == ["vultr-a100-40gb"]


def test_nodes_with_jobs_restart_last():
    busy = ["vultr-a100-40gb", "hetzner-cpu2"]
    voters = ["hetzner-cpu1", "hetzner-cpu2", "nebius-h100-3"]
    order = waves([*WORKERS, *voters], isolated=["vultr-a100-40gb"], percent=1, busy=busy)
    assert order[-4:] == [["nebius-h100-3"], ["hetzner-cpu2"], ["vultr-a100-40gb"], ["hetzner-cpu1"]]
    assert not any(len(wave) > 1 for wave in order)


def test_a_node_that_is_down_and_has_jobs_does_not_delay_others():
    order = waves([*WORKERS, "hetzner-cpu2"], down=WORKERS[:2], busy=WORKERS[:1])
    assert order[0] == [WORKERS[1]] and order[-1] == [WORKERS[0]]


def test_both_relays_of_a_node_never_restart_together():
    cluster = plan_clusters.lab()
    plan = {"relays": {"assignments": {"lambda-gh200-1": ["hetzner-cpu3", "nebius-h100-1"]}}, "seeds": {}}
    order = partial.waves(WORKERS, cluster, plan, state_of(cluster), {"batch_percent": 100})
    assert len(order) == 2
    assert {"hetzner-cpu3", "nebius-h100-1"} not in [set(wave) & {"hetzner-cpu3", "nebius-h100-1"} for wave in order]


def test_current_and_planned_relays_never_restart_together():
    cluster = plan_clusters.lab()
    plan = {
        "relays": {
            "assignments": {"lambda-gh200-1": ["hetzner-cpu3", "vultr-a100-40gb"]},
            "previous": {"lambda-gh200-1": ["nebius-h100-1", "runpod-a100-1"]},
        },
        "seeds": {},
    }
    for wave in partial.waves(WORKERS, cluster, plan, state_of(cluster), {"batch_percent": 100}):
        assert not {"hetzner-cpu3", "vultr-a100-40gb"} <= set(wave)
        assert not {"nebius-h100-1", "runpod-a100-1"} <= set(wave)


def test_all_seeds_never_restart_together():
    cluster = plan_clusters.lab()
    plan = {
        "relays": {},
        "seeds": {"overlay": {"owners": {"203.0.113.1:8770": "hetzner-cpu3", "203.0.113.2:8770": "nebius-h100-1"}}},
    }
    order = partial.waves(WORKERS, cluster, plan, state_of(cluster), {"batch_percent": 100})
    assert not any({"hetzner-cpu3", "nebius-h100-1"} <= set(wave) for wave in order)


def test_unknown_names_are_not_restarted():
    assert waves(["no-such-node"]) == []


def test_the_current_leader_restarts_last():
    planned = [["w1", "w2"], ["a"], ["b"], ["c"]]
    assert _wave_order.next_wave(planned, [], "a") == ["w1", "w2"]
    assert _wave_order.next_wave(planned, ["w1", "w2"], "a") == ["b"]
    assert _wave_order.next_wave(planned, ["w1", "w2", "b"], "a") == ["c"]
    assert _wave_order.next_wave(planned, ["w1", "w2", "b"], "c") == ["a"]
    assert _wave_order.next_wave(planned, ["w1", "w2", "b", "c"], "a") == ["a"]
    assert _wave_order.next_wave(planned, ["w1", "w2", "a", "b", "c"], "a") == []


def test_waves_keep_their_order_without_a_leader():
    planned = [["w"], ["a"], ["b"]]
    done = []
    while _wave_order.next_wave(planned, done, None):
        done += _wave_order.next_wave(planned, done, None)
    assert done == ["w", "a", "b"]


@settings(derandomize=True, max_examples=200, deadline=None)
@given(sizes=st.lists(st.integers(1, 3), max_size=8), seed=st.integers(0, 2**32))
def test_each_wave_restarts_once_even_if_the_leader_changes(sizes, seed):
    chance = random.Random(seed)
    planned = [[f"{number}.{index}" for index in range(size)] for number, size in enumerate(sizes)]
    names = [name for wave in planned for name in wave]
    done, came = [], []
    for _wave in planned:
        leader = chance.choice([*names, None, "elsewhere"])
        wave = _wave_order.next_wave(planned, done, leader)
        assert wave != [leader] or len(came) == len(planned) - 1
        came.append(wave)
        done += wave
    assert sorted(came) == sorted(planned)
    assert _wave_order.next_wave(planned, done, None) == []


@settings(derandomize=True, max_examples=60, deadline=None)
@given(seed=st.integers(0, 2**32), size=st.integers(1, 300), percent=st.integers(1, 100))
# This order once counted a seed that was down.
@example(seed=4396, size=56, percent=83)
def test_restarts_follow_all_rules_in_any_cluster(seed, size, percent):
    chance = random.Random(seed)
    cluster = plan_clusters.generated(seed, size)
    names = [name for name, host in cluster["hosts"].items() if host["belongs"] and chance.random() < 0.8]
    down = [name for name in cluster["hosts"] if chance.random() < 0.2]
    leader = chance.choice(sorted(cluster["hosts"])) if chance.random() < 0.8 else None
    planned = _plan.plan(cluster, {}, {})
    order = partial.waves(names, cluster, planned, state_of(cluster, leader, down), {"batch_percent": percent})

    assert sorted(name for wave in order for name in wave) == sorted(names)
    starting = [name for name in names if name in down and name != leader]
    assert not starting or sorted(order[0]) == sorted(starting)
    rest = order[1:] if starting else order
    if leader in names:
        assert rest.pop() == [leader]
    voters = [name for name in names if name in cluster["voters"] and name not in starting and name != leader]
    if voters:
        assert rest[-len(voters) :] == [[name] for name in sorted(voters)]
        rest = rest[: -len(voters)]
    workers = [name for wave in rest for name in wave]
    seeds = [{node for node in kind["owners"].values() if node not in down} for kind in planned["seeds"].values()]
    for wave in rest:
        assert len(wave) <= max(1, len(workers) * percent // 100)
        for pair in planned["relays"]["assignments"].values():
            assert len(pair) < 2 or pair[0] == pair[1] or not set(pair) <= set(wave)
        assert not any(len(nodes) > 1 and nodes <= set(wave) for nodes in seeds)
