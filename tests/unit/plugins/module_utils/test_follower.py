# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A follower forgets a former leader, and a short gap without a leader is not a change of leader."""

from __future__ import annotations

import functools
import types

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api, follower, view
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import tokens
from ansible_collections.ringrift.p2p.tests.support import web


def no_token():
    return None


@pytest.fixture
def orchestrator(monkeypatch):
    """Run a server that reports the first of its `leaders`, and moves on to the next one with each reset."""
    monkeypatch.setattr(follower, "POLL_INTERVAL", 0.01)
    monkeypatch.setattr(follower, "STABLE_SECONDS", 0.05)

    def respond(request):
        if request.command == "GET":
            return 200, {"role": server.role, "leader_id": server.leaders[0]}
        allowed = request.path == "/election/reset" and request.headers["Authorization"] == server.authorization
        del server.leaders[: int(allowed)]
        return 200 if allowed else 401, {}

    with web.serving(respond) as server:
        server.role, server.authorization = "follower", None
        yield server


def test_a_former_leader_is_cleared_as_often_as_it_comes_back(orchestrator):
    orchestrator.leaders = ["old", "old", "older", "new"]
    assert follower.follow(orchestrator.address, "new", no_token, 30) == (["old", "older"], None)
    assert follower.follow(orchestrator.address, "new", no_token, 30) == ([], None)


def test_a_leader_is_never_reset_and_check_mode_resets_nothing(orchestrator):
    orchestrator.leaders = ["old", "new"]
    assert follower.follow(orchestrator.address, "new", no_token, 30, check_mode=True).cleared == ["old"]
    orchestrator.role = "leader"
    assert follower.follow(orchestrator.address, "new", no_token, 30) == ([], "it acts as leader itself")
    assert orchestrator.leaders == ["old", "new"]


def test_the_reset_needs_the_clusters_token(orchestrator, tmp_path):
    orchestrator.leaders, orchestrator.authorization = ["old", "new"], "Bearer secret"
    stored = functools.partial(tokens.for_request, orchestrator.server_port, str(tmp_path / "token"))
    refused = follower.follow(orchestrator.address, "new", stored, 30)
    assert refused.cleared == [] and "401" in refused.reason
    (tmp_path / "token").write_text("secret\n")
    assert follower.follow(orchestrator.address, "new", stored, 30) == (["old"], None)


def test_waiting_for_a_leader_ends_after_the_timeout(orchestrator):
    orchestrator.leaders = [None]
    assert follower.follow(orchestrator.address, "new", no_token, 0.05) == ([], "it follows no leader")


@pytest.mark.parametrize(
    ("leads_until", "responds_as", "seconds", "last_reset"),
    [(0, "raft", 5, None), (31, "raft", 37, 30), (80, "raft", 85, 75), (999, "raft", 120, 120), (31, "other", 5, None)],
    ids=["follows", "steps down", "steps down late", "never steps down", "another machine"],
)
@pytest.mark.parametrize("claim", [{"role": "leader"}, {"swim_raft": {"raft": {"is_leader": True}}}])
def test_the_watch_outlasts_a_voter_that_still_leads(monkeypatch, claim, leads_until, responds_as, seconds, last_reset):
    slept, resets = [], [None]

    def health(address, *_arguments):
        leads = len(slept) < leads_until
        if address == "closed":
            return None, None, "refused"
        if address == "open":
            return 200, {"node_id": responds_as, "role": "follower", **(claim if leads else {})}, None
        has_heartbeat = leads and slept and len(slept) % 15 == 0
        return 200, {"role": "follower", "leader_id": "raft" if has_heartbeat else "new"}, None

    monkeypatch.setattr(follower, "time", types.SimpleNamespace(monotonic=lambda: len(slept), sleep=slept.append))
    monkeypatch.setattr(api.http, "get_json", health)
    monkeypatch.setattr(api.http, "post_json", lambda *_arguments: (200, resets.append(len(slept)), None))
    follower.follow("own", "new", no_token, 60, candidates={"raft": ["closed", "open"]})
    assert (len(slept), resets[-1]) == (seconds, last_reset)


@pytest.mark.parametrize(
    ("has_led", "returns_at"), [(True, 30), (False, 4)], ids=["a leader stops responding", "never responds"]
)
def test_a_candidate_that_times_out_does_not_hide_a_former_leader(monkeypatch, has_led, returns_at):
    slept, resets = [], []

    def get(address, *_arguments):
        if address == "own":
            return 200, {"leader_id": "raft" if len(slept) >= returns_at and not resets else "new"}, None
        if has_led and not 2 < len(slept) < 40:
            return 200, {"node_id": "raft", "role": "leader" if len(slept) <= 2 else "follower"}, None
        slept.extend([1, 1])
        return None, None, "timed out"

    monkeypatch.setattr(follower, "time", types.SimpleNamespace(monotonic=lambda: len(slept), sleep=slept.append))
    monkeypatch.setattr(api.http, "get_json", get)
    monkeypatch.setattr(api.http, "post_json", lambda *_arguments: (200, resets.append(1), None))
    assert follower.follow("own", "new", no_token, 60, candidates={"raft": ["public", "private"]}) == (["raft"], None)
    assert len(slept) < 60


def watched(leaders_of_b, required=None, **status):
    """Return the state after one round per second. Node a always follows the Mac."""
    watch = view.ClusterMonitor("ab", "ab", window=60, required_leader=required)
    for second, leader in enumerate(leaders_of_b):
        peers = {name: {"last_heartbeat": 1000.0 + second} for name in ("a", "b", "mac")}
        nodes = {
            name: {"time": second, "status": {"role": "follower", "leader_id": named, "peers": peers, **status}}
            for name, named in (("a", "mac"), ("b", leader))
        }
        state = watch.add({"time": float(second), "nodes": nodes})
    return state


def test_only_a_short_gap_in_ringrifts_orchestrator_keeps_the_leader_stable():
    short = ["mac"] * 5 + [None] * 5 + ["mac"]
    assert watched(short)["stable_for"] == 9
    assert not watched(["mac"] * 5 + [None] * 25)["healthy"]


@pytest.mark.parametrize(
    ("age", "timeout", "next_heartbeat", "b_responds_from", "stable_for"),
    [(5, 60, 8, 0, 10), (40, 60, 8, 0, 2), (5, None, 8, 0, 2), (5, 60, 8, 4, 6), (5, 60, 99, 0, 0)],
    ids=["recent", "old", "no timeout reported", "voter that was down", "dead leader"],
)
def test_recent_heartbeats_begin_the_stable_period_but_only_new_ones_prove_it(
    age, timeout, next_heartbeat, b_responds_from, stable_for
):
    watch = view.ClusterMonitor("ab", "ab", window=60)
    for second in range(11):
        peers = {
            name: {"last_heartbeat": 1000.0 + (due if second >= due else -age), "effective_timeout": timeout}
            for name, due in (("a", 8), ("b", 8), ("mac", next_heartbeat))
        }
        status = {"role": "follower", "leader_id": "mac", "peers": peers}
        sample = {"time": second, "clock": 1000.0 + second, "status": status}
        nodes = {"a": sample, "b": sample if second >= b_responds_from else {"time": second}}
        state = watch.add({"time": float(second), "nodes": nodes})
        assert state["healthy"] is (second >= next_heartbeat)
    assert state["stable_for"] == stable_for


def test_an_agreed_leader_is_not_enough_if_another_one_is_required():
    assert watched(["mac"] * 3, "mac")["healthy"]
    assert watched(["mac"] * 3, "a")["reason"] == "mac leads instead of a"


@pytest.mark.parametrize(
    ("leaders", "seconds"),
    [(["new"], 5), ([None] * 12 + ["new"], 12), (["new", "new", "old", "new"], 7)],
    ids=["follows", "waits for a heartbeat", "gets the former leader back"],
)
def test_the_watch_ends_once_the_node_follows_and_the_former_leader_has_stayed_away(monkeypatch, leaders, seconds):
    slept = []

    def health(*_arguments):
        return 200, {"role": "follower", "leader_id": leaders[min(len(slept), len(leaders) - 1)]}, None

    monkeypatch.setattr(follower, "time", types.SimpleNamespace(monotonic=lambda: len(slept), sleep=slept.append))
    monkeypatch.setattr(api.http, "get_json", health)
    monkeypatch.setattr(api.http, "post_json", lambda *_arguments: (200, {}, None))
    assert (follower.follow("127.0.0.1:1", "new", no_token, 60).reason, len(slept)) == (None, seconds)


@pytest.mark.parametrize(
    ("adopts_at", "leading", "stable_for"),
    [(8, ["mac"], 10), (8, ["mac", "c"], 2), (99, ["mac"], 0)],
    ids=["one leader", "two leaders", "never adopted"],
)
def test_the_only_leader_begins_the_stable_period_but_every_voter_must_name_it(adopts_at, leading, stable_for):
    watch = view.ClusterMonitor("ab", "ab", window=60)
    for second in range(11):
        record = {"last_heartbeat": 1000.0 + second, "effective_timeout": 60}
        peers = {name: {**record, "role": "leader" if name in leading else "follower"} for name in ("mac", *"abc")}
        leaders = {"a": "mac", "b": "mac" if second >= adopts_at else None}
        statuses = {name: {"role": "follower", "leader_id": named, "peers": peers} for name, named in leaders.items()}
        nodes = {name: {"time": second, "clock": 1000.0 + second, "status": body} for name, body in statuses.items()}
        state = watch.add({"time": float(second), "nodes": nodes})
        assert state["healthy"] is (second >= adopts_at)
    assert state["stable_for"] == stable_for
