# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stable period may pass while the followers adopt their leader, but it must have been observed, and still hold."""

from __future__ import annotations

import threading
import types

import pytest
from ansible_collections.ringrift.p2p.plugins.action import cluster_health
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.follower import FollowResult
from ansible_collections.ringrift.p2p.plugins.module_utils._service import follow_request

OPTIONS = {"endpoints": {"a": ["127.0.0.1:1"], "b": ["127.0.0.1:2"]}, "voters": ["a", "b"], "stable_for": 10}


def round_at(second, leader="a"):
    peers = {name: {"last_heartbeat": 1000.0 + second} for name in "ab"}
    nodes = {}
    for name in "ab":
        status = {"role": "leader" if name == leader else "follower", "leader_id": leader, "peers": peers}
        nodes[name] = {"time": second, "status": status}
    return {"time": second, "nodes": nodes}


@pytest.mark.parametrize(
    ("earlier", "now", "leader", "new_samples"),
    [(12, 14, "a", 1), (0, 14, "a", 12), (5, 14, "a", 12), (12, 40, "a", 12), (12, 3, "a", 12), (12, 14, "b", 11)],
    ids=["stable", "none", "too short", "too old", "another clock", "another leader since"],
)
def test_only_a_whole_and_recent_stable_period_shortens_the_wait(monkeypatch, earlier, now, leader, new_samples):
    taken = []

    def sample(_action, _arguments, _variables):
        taken.append(round_at(now + len(taken), leader))
        return {"rounds": taken[-1:]}

    monkeypatch.setattr(cluster_health.DirectAction, "run_module", sample)
    action = object.__new__(cluster_health.ActionModule)
    action._play_context = types.SimpleNamespace(remote_addr="a")
    result = action.run_module({**OPTIONS, "earlier_rounds": [round_at(second) for second in range(earlier)]}, {})
    assert (result["reached"], result["leader"], len(taken)) == (True, leader, new_samples)


@pytest.mark.parametrize("leader", ["a", None])
@pytest.mark.parametrize("reached", [True, False])
def test_a_node_samples_while_it_follows_and_is_only_reset_on_request(monkeypatch, leader, reached):
    both_running = threading.Barrier(2 if leader else 1, timeout=30)

    def follow(*_arguments):
        both_running.wait()
        return FollowResult(["old"], None)

    def wait(*_arguments, **_options):
        both_running.wait()
        return {"reached": reached, "rounds": [round_at(0)]}

    monkeypatch.setattr(follow_request, "SAMPLING_DELAY", 0)
    monkeypatch.setattr(follow_request, "follow", follow)
    monkeypatch.setattr(follow_request.health_wait, "run", wait)
    health = cluster_health.validate(OPTIONS)[0]
    result = follow_request.run({"leader": leader, "port": 1, "token_file": "", "timeout": 1, "health": health}, False)
    assert (result["changed"], result["rounds"]) == (bool(leader), [round_at(0)])


def upstream_round(second, leader="a", heartbeat=None):
    """Return a round of RingRift's orchestrators, which also report their clocks and timeouts."""
    sampled = round_at(second, leader)
    for node in sampled["nodes"].values():
        node["clock"] = 1000.0 + second
        for peer in node["status"]["peers"].values():
            peer.update(effective_timeout=90, last_heartbeat=1000.0 + (second if heartbeat is None else heartbeat))
    return sampled


@pytest.mark.parametrize("on_node", [False, True], ids=["action", "module"])
@pytest.mark.parametrize(
    ("leader", "first_rounds", "last_second"),
    [
        ("a", [], 4),
        (None, [], 10),
        ("a", [upstream_round(0, "b")], 11),
        ("a", [upstream_round(0), upstream_round(1, "b")], 12),
        ("a", [upstream_round(second, heartbeat=0) for second in range(8)], 8),
    ],
    ids=["still healthy", "no leader given", "another leader at once", "another leader later", "no new heartbeats"],
)
def test_earlier_seconds_only_count_while_the_cluster_stays_healthy(
    monkeypatch, on_node, leader, first_rounds, last_second
):
    rounds = iter([*first_rounds, *map(upstream_round, range(len(first_rounds), 30))])
    options = {**OPTIONS, "leader": leader, "stable_before": 6, "interval": 0.001}
    monkeypatch.setattr(cluster_health.DirectAction, "run_module", lambda *_arguments: {"rounds": [next(rounds)]})
    monkeypatch.setattr(api, "sample_round", lambda *_arguments: {**next(rounds)})
    action = object.__new__(cluster_health.ActionModule)
    action._play_context = types.SimpleNamespace(remote_addr="a")
    if on_node:
        result = cluster_health.health_wait.run(cluster_health.validate(options)[0], False)
    else:
        result = action.run_module(options, {})
    assert result["reached"] and next(rounds)["time"] == last_second + 1


@pytest.mark.parametrize(
    ("seen", "heartbeat", "refusing", "is_stable"),
    [("ab", 0, "", True), ("a", 0, "", False), ("", 0, "", False), ("ab", -21, "", False), ("ab", 0, "b", False)],
    ids=["both seen", "one seen", "none seen", "too old by the end", "no response"],
)
def test_an_earlier_heartbeat_only_counts_while_it_is_recent_and_its_node_responds(
    seen, heartbeat, refusing, is_stable
):
    parameters = cluster_health.validate({**OPTIONS, "window": 180, "heartbeats_before": list(seen)})[0]
    watch = cluster_health.health_wait.watch_of(parameters)
    for second in range(11):
        sampled = upstream_round(second, heartbeat=heartbeat)
        sampled["nodes"].update({name: {"time": second, "error": "refused"} for name in refusing})
        state = cluster_health.check_stability(watch.add(sampled), 10)
    assert state["reached"] is is_stable


@pytest.fixture
def clock(monkeypatch):
    clock = types.SimpleNamespace(now=0.0)
    clock.monotonic = lambda: clock.now
    clock.sleep = lambda seconds: setattr(clock, "now", clock.now + seconds)
    for module in (cluster_health, cluster_health.health_wait, follow_request):
        monkeypatch.setattr(module, "time", clock)
    return clock


@pytest.mark.parametrize(
    ("adopted_at", "delay", "ends_at"),
    [(0, 0, 11), (6, 0, 19), (6, 1, 20), (30, 0, 43)],
    ids=["reset at once", "former leader passed back", "slow nodes", "former leader stays"],
)
def test_during_resets_the_wait_ends_with_the_stable_period(monkeypatch, clock, adopted_at, delay, ends_at):
    queries = []

    def sample(_endpoints, _timeout, _now):
        queries.append(clock.now)
        clock.sleep(delay)
        return upstream_round(clock.now, "a" if clock.now > adopted_at else "b")

    monkeypatch.setattr(api, "sample_round", sample)
    health = cluster_health.validate({**OPTIONS, "interval": 4, "leader": "a"})[0]
    follow_request.run({"leader": None, "port": 1, "token_file": "", "health": health}, False)
    assert queries[-1] == ends_at


@pytest.mark.parametrize(("timeout", "sampled", "remaining"), [(180, 0, 180), (180, 60, 120), (60, 60, 20), (5, 5, 5)])
def test_earlier_rounds_count_towards_the_timeout(monkeypatch, clock, timeout, sampled, remaining):
    def sample(*_arguments):
        clock.sleep(1)
        return {"rounds": [round_at(sampled + clock.now, None)]}

    monkeypatch.setattr(cluster_health.DirectAction, "run_module", sample)
    action = object.__new__(cluster_health.ActionModule)
    action._play_context = types.SimpleNamespace(remote_addr="a")
    earlier = [round_at(0, None), round_at(sampled, None)]
    result = action.run_module({**OPTIONS, "timeout": timeout, "earlier_rounds": earlier}, {})
    assert (result["reached"], clock.now) == (False, remaining)
    assert "can't be read" in action.run_module({**OPTIONS, "earlier_rounds": [{"time": "late"}]}, {})["msg"]
