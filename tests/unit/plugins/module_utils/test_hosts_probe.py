# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Asking orchestrators, on real sockets."""

from __future__ import annotations

import contextlib
import itertools
import socket
import time
import typing as t

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import probe, view
from ansible_collections.ringrift.p2p.tests.support.local_servers import answering
from ansible_collections.ringrift.p2p.tests.support.other_node import sample_other_node


@contextlib.contextmanager
def silent() -> t.Iterator[str]:
    """Something that accepts connections and never answers."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield f"127.0.0.1:{server.getsockname()[1]}"


def unused() -> str:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return f"127.0.0.1:{server.getsockname()[1]}"


@pytest.mark.slow
def test_candidates_are_tried_at_once_and_within_their_time() -> None:
    def orchestrator(path: str, headers: t.Any) -> t.Any:
        return {"node_id": "a", "timestamp": time.time() - 100}

    with (
        answering(orchestrator) as good,
        answering(lambda path, headers: {"hello": 1}) as other,
        answering(lambda path, headers: 503) as bad,
        contextlib.ExitStack() as stack,
    ):
        slow = [stack.enter_context(silent()) for _number in range(20)]
        dead = unused()
        started = time.monotonic()
        entries, offsets = probe.probe_candidates([good, other, bad, dead, "no port:x", *slow, good], timeout=1.5)
        took = time.monotonic() - started
    # One after the other, the silent ones alone would take 90 s.
    assert took < 60
    assert entries[good]["tries"] == 1 and entries[dead]["tries"] == 3
    assert (entries[good]["tcp"], entries[good]["health"], entries[good]["node_id"], entries[good]["error"]) == (
        True,
        True,
        "a",
        None,
    )
    assert entries[good]["milliseconds"] < 1500
    assert (
        entries[other]["tcp"] and not entries[other]["health"] and "is not an orchestrator" in entries[other]["error"]
    )
    assert entries[bad]["tcp"] and not entries[bad]["health"] and "503" in entries[bad]["error"]
    assert not entries[dead]["tcp"] and "refused" in entries[dead]["error"]
    assert not entries["no port:x"]["tcp"] and entries["no port:x"]["error"]
    assert all(entries[address]["error"] and not entries[address]["health"] for address in slow)
    assert 99 < probe.clock_offset(offsets.values()) < 101


@pytest.mark.parametrize(
    "value, seconds",
    [
        (5, 5.0),
        (5.5, 5.5),
        ("5.5", 5.5),
        ("1970-01-01T00:01:00Z", 60.0),
        ("1970-01-01T00:01:00", 60.0),
        ("1970-01-01T01:01:00+01:00", 60.0),
        (True, None),
        ("soon", None),
        (None, None),
        ({}, None),
    ],
)
def test_timestamps_in_every_form(value: t.Any, seconds: float | None) -> None:
    assert view.epoch_seconds(value) == seconds


def test_one_bad_peer_does_not_decide_the_clock() -> None:
    assert probe.clock_offset([0.1, None, 0.2, -5000.0]) == 0.1
    assert probe.clock_offset([None]) is None


def test_a_candidate_that_misses_once_is_not_dead() -> None:
    asked: list[str] = []

    def forgetful(path: str, headers: t.Any) -> t.Any:
        asked.append(path)
        return 503 if len(asked) < 2 else {"node_id": "a", "timestamp": time.time()}

    with answering(forgetful) as address:
        entries, _offsets = probe.probe_candidates([address])
    assert entries[address]["health"] and entries[address]["error"] is None and entries[address]["tries"] == 2


@pytest.mark.parametrize(
    ("has_cheap_route", "response", "requested"),
    [
        (True, {"node_id": "a", "timestamp": 1000.0}, ["/status/parallelism"]),
        (True, {"node_id": "a"}, ["/status/parallelism", "/health"]),
        (True, 404, ["/status/parallelism", "/health"]),
        (True, 500, ["/status/parallelism", "/health"]),
        (False, 404, ["/health"]),
    ],
)
def test_a_candidate_only_gets_the_costly_request_if_it_has_no_other_route(has_cheap_route, response, requested):
    paths = []

    def orchestrator(path, _headers):
        paths.append(path)
        return {"node_id": "a", "timestamp": 1000.0} if path == "/health" else response

    with answering(orchestrator) as address:
        entries, offsets = probe.probe_candidates([address], timeout=30, has_cheap_route=has_cheap_route)
    assert paths == requested and entries[address]["health"] and entries[address]["node_id"] == "a"
    assert offsets[address] == pytest.approx(time.time() - 1000.0, abs=30)


def test_an_overlay_address_is_not_tried_again_from_outside_the_overlay(monkeypatch: pytest.MonkeyPatch) -> None:
    tried: list[str] = []

    def dead(place: str, timeout: float, has_cheap_route: bool) -> tuple[dict[str, t.Any], float | None]:
        tried.append(place)
        return {
            "tcp": False,
            "refused": False,
            "health": False,
            "node_id": None,
            "milliseconds": None,
            "error": "timed out",
        }, None

    monkeypatch.setattr(probe, "probe_candidate", dead)
    monkeypatch.setattr(probe, "RETRY_DELAYS", (0.0, 0.0))
    probe.probe_candidates(["100.64.0.9:8770", "203.0.113.9:8770"], on_tailscale=False)
    assert (tried.count("100.64.0.9:8770"), tried.count("203.0.113.9:8770")) == (1, 3)


def look(
    observer: str, address: str, window: float, expected: t.Collection[str], watchers: t.Collection[str] = ()
) -> probe.NodeReport:
    return probe.sample_view(address, probe.ObserverWatch(observer, expected, window, watchers))


def sample(
    time: float = 0.0, uptime: float | None = None, clock: float | None = None, **beats: float
) -> dict[str, t.Any]:
    lead = {"role": "follower", "leader_id": "b"}
    return {
        "peers": beats,
        "patience": {},
        "leading_peers": [],
        "time": time,
        "clock": clock,
        "uptime_seconds": uptime,
        **lead,
    }


def test_a_watcher_waits_for_all_and_others_for_two_watchers() -> None:
    watcher = probe.ObserverWatch("a", ["a", "b", "c", "d"], 10.0, ["a", "b", "c"])
    other = probe.ObserverWatch("d", ["a", "b", "c", "d"], 10.0, ["a", "b", "c"])
    for moment in (sample(a=100.0, b=100.0, c=100.0, d=100.0), sample(a=101.0, b=101.0, c=100.0, d=101.0)):
        watcher.add(moment)
        other.add(moment)
    assert not watcher.finished() and other.finished()
    watcher.add(sample(c=102.0))
    assert watcher.finished()
    # Where the watchers are gone, everybody watches.
    alone = probe.ObserverWatch("d", ["a", "b", "c", "d"], 10.0, ["a", "b", "c"])
    for beat in (100.0, 101.0):
        alone.add(sample(a=beat, b=100.0, c=100.0))
    assert not alone.finished()


def test_a_peer_that_was_silent_for_a_whole_window_already_does_not_cost_another_one() -> None:
    watcher = probe.ObserverWatch("a", ["b", "c"], 10.0)
    watcher.add(sample(b=100.0, c=80.0))
    watcher.add(sample(b=101.0, c=80.0))
    assert watcher.finished() and "c" not in watcher.moved
    late = probe.ObserverWatch("a", ["b", "c"], 10.0)
    late.add(sample(b=100.0, c=95.0))
    late.add(sample(b=101.0, c=95.0))
    assert not late.finished()


def test_a_peer_stays_silent_in_a_watch_that_waits_for_others() -> None:
    """What it reports replaces the first look, in which the peer was proven to be out."""
    watcher = probe.ObserverWatch("a", ["b"], 10.0)
    for beat in (100.0, 101.0):
        watcher.add(sample(a=50.0, b=beat, c=80.0, d=95.0))
    assert {name for name, peer in watcher.peers().items() if peer["silent"]} == {"c"}


def test_a_busy_machine_takes_longer_to_call_another_one_silent() -> None:
    for load, silent in ((0.2, True), (9.0, False)):
        watcher = probe.ObserverWatch("a", ["b", "c"], 10.0, load=load)
        for beat in (100.0, 101.0):
            watcher.add(sample(b=beat, c=80.0))
        assert ("c" in watcher.silent) is silent


def test_a_peer_that_was_never_heard_of_in_a_whole_window_is_not_waited_for() -> None:
    for known, uptime, settled in ((0.0, 11.0, True), (11.0, None, True), (9.0, None, False), (0.0, 9.0, False)):
        watcher = probe.ObserverWatch("a", ["b", "c"], 10.0, uptime=known)
        watcher.add(sample(uptime=uptime, b=100.0))
        watcher.add(sample(uptime=uptime, b=101.0))
        assert watcher.finished() == settled


def test_watches_that_run_together_share_what_they_hear() -> None:
    together = probe.WatchGroup()
    first, second = (probe.ObserverWatch(name, ["a", "b", "c", "d"], 180.0, group=together) for name in ("a", "b"))
    for beat in (100.0, 101.0):
        first.add(sample(b=beat, c=beat, d=100.0))
        second.add(sample(a=beat, c=100.0, d=100.0))
    assert not first.finished() and not second.finished()
    # A node that was asked itself, and does not answer, is not waited for.
    together.unresponsive.add("d")
    assert first.finished() and second.finished()
    assert not second.peers()["c"]["moved"], "each reports only what it has heard itself"


def test_a_node_that_is_waited_for_itself_has_nothing_to_wait_for() -> None:
    watch, without_end = probe.ObserverWatch("c", ["c"], 180.0), probe.ObserverWatch("c", [], 180.0)
    found = []
    for beat in (100.0, 101.0):
        watch.add(sample(a=beat))
        without_end.add(sample(a=beat))
        found.append((watch.finished(), without_end.finished()))
    assert found == [(False, False), (True, False)], "the other one was asked to watch for the whole window"


def test_a_peer_is_silent_when_the_software_itself_has_given_it_up() -> None:
    """RingRift's orchestrator waits 450 s for a heartbeat from outside the overlay."""
    watch = probe.ObserverWatch("a", ["a", "b", "c"], 180.0)
    seen = {**sample(clock=1400.0, b=1300.0, c=1000.0), "patience": {"c": 450.0}}
    watch.add(seen)
    assert not watch.silent and watch.peers()["c"]["quiet_for"] == 400.0
    assert watch.peers()["b"]["quiet_for"] is None, "nobody tells how long to wait for it"
    watch.add({**seen, "clock": 1451.0, "time": 61.0})
    assert watch.silent == {"c"} and watch.peers()["c"]["quiet_for"] is None
    # A record from a clock that is ahead says nothing.
    watch.add({**sample(clock=1460.0, c=9000.0), "patience": {"c": 450.0}})
    assert watch.peers()["c"]["quiet_for"] is None


def test_watches_that_disagree_on_the_leader_continue_until_an_election_would_be_over() -> None:
    together = probe.WatchGroup()
    first, second = (probe.ObserverWatch(name, ["a", "b"], 180.0, group=together) for name in ("a", "b"))

    def hear(time: float, leader: str) -> bool:
        for watch, lead in ((first, "b"), (second, leader)):
            watch.add({**sample(time=time, a=100.0 + time, b=100.0 + time), "leader_id": lead})
        return first.finished() and second.finished()

    assert [hear(0.0, "b"), hear(1.0, "b")] == [False, True]
    assert [hear(2.0, "a"), hear(30.0, "a"), hear(36.0, "a"), hear(37.0, "a")] == [False, False, False, True]


def test_two_that_have_led_for_that_long_settle_it_for_all() -> None:
    """Those that follow may change sides for ever."""
    together = probe.WatchGroup()
    first, second, third = (probe.ObserverWatch(name, ["a", "b", "c"], 180.0, group=together) for name in "abc")

    def hear(time: float) -> bool:
        beats = dict.fromkeys("abc", 100.0 + time)
        for watch, role, leader in (
            (first, "leader", "a"),
            (second, "leader", "b"),
            (third, "follower", "ab"[int(time) % 2]),
        ):
            watch.add({**sample(time=time, **beats), "role": role, "leader_id": leader})
        return third.finished()

    assert [hear(0.0), hear(5.0), hear(34.0), hear(35.0)] == [False, False, False, True]


def test_a_node_that_accepts_connections_and_does_not_answer_gets_a_minute(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(probe, "GRACE_PERIOD", 2.0)
    with answering(lambda path, headers: 503) as address:
        started, together = time.monotonic(), probe.WatchGroup()
        watch = probe.ObserverWatch("a", ["a", "b"], 60.0, group=together)
        view = probe.sample_view(address, watch).view
    assert 2.0 <= time.monotonic() - started < 40.0 and together.unresponsive == {"a"}
    assert view["samples"] == view["failures"] >= probe.MIN_FAILED_SAMPLES


def test_an_isolated_node_notices_by_its_own_clock() -> None:
    """All records stand still together, so that none is older than another."""
    for watchers in ([], ["b", "c"]):
        alone = probe.ObserverWatch("a", ["b", "c"], 180.0, watchers)
        alone.add(sample(time=0.0, clock=1300.0, b=1000.0, c=1001.0))
        assert not alone.finished()
        alone.add(sample(time=60.0, clock=1360.0, b=1000.0, c=1001.0))
        assert alone.finished() and not alone.moved


def test_only_watchers_report_all_peers() -> None:
    with answering(Moving()) as address:
        for watchers in (["b", "c"], ["b"]):
            said = look("a", address, 10.0, ["b", "c"], watchers)
            assert set(said.view["peers"]) == set(watchers) and said.view["answers"]


def test_one_missed_answer_is_not_silence() -> None:
    moving, asked = Moving(frozen=["b", "c"]), []

    def forgetful(path: str, headers: t.Any) -> t.Any:
        asked.append(path)
        return 503 if len(asked) in (3, 4) else moving(path, headers)

    with answering(forgetful) as address:
        said = look("a", address, 1.6, ["b"])
    assert said.view["answers"] and said.view["failures"] == 1 and said.health


def test_what_listens_and_never_answers_is_asked_several_times() -> None:
    with silent() as address, pytest.MonkeyPatch.context() as patch:
        patch.setattr(probe, "SAMPLE_TIMEOUT", 0.3)
        said = look("a", address, 0.0, [])
    assert not said.view["answers"] and said.view["failures"] == said.view["samples"] == probe.MIN_FAILED_SAMPLES


def test_a_forced_leader_is_reported() -> None:
    with answering(lambda path, headers: {"node_id": "a", "forced_leader_override": True}) as address:
        assert look("a", address, 0.0, []).forced_leader is True


def test_a_living_peer_that_was_not_expected_is_told_with_its_address() -> None:
    beats = itertools.count(int(time.time()))

    def status(path: str, headers: t.Any) -> t.Any:
        beat = next(beats)
        peers = {
            "b": {"host": "192.0.2.2", "port": 8770, "last_heartbeat": beat},
            "stranger": {"host": "192.0.2.9", "port": 8771, "last_heartbeat": beat},
            "ghost": {"host": "192.0.2.8", "port": 8770, "last_heartbeat": 1},
        }
        return {"node_id": "a", "peers": peers}

    with answering(status) as address:
        assert look("a", address, 3.0, ["a", "b"]).unexpected == {"stranger": "192.0.2.9:8771"}
        # Who was told nobody to expect knows no stranger.
        assert look("a", address, 1.0, []).unexpected == {}


class Moving:
    """Answers like a node whose peers' heartbeats move, except those that are frozen."""

    def __init__(self, frozen: t.Collection[str] = (), token: str | None = None) -> None:
        self.frozen, self.token, self.asked, self.began = frozen, token, 0, time.time()

    def __call__(self, path: str, headers: t.Any) -> t.Any:
        if path == "/health":
            return {"node_id": "a", "role": "leader", "healthy": True, "timestamp": time.time()}
        if self.token and headers.get("Authorization") != "Bearer " + self.token:
            return 401
        if not path.startswith("/status"):
            return 404
        self.asked += 1
        beats = {name: self.began if name in self.frozen else time.time() for name in ("b", "c")}
        return {
            "node_id": "a",
            "role": "leader",
            "leader_id": "a",
            "voter_node_ids": ["a", "b"],
            "self": {"nat_blocked": False},
            "peers": {
                name: {"last_heartbeat": beat, "status": "alive", "is_alive": True} for name, beat in beats.items()
            },
        }


def test_the_window_ends_as_soon_as_every_expected_heartbeat_moved() -> None:
    moving = Moving()
    with answering(moving) as address:
        started = time.monotonic()
        view, health, problem = look("a", address, 20.0, ["a", "b", "c"])[:3]
        # The interval of a window of 20 s is 2 s.
        assert time.monotonic() - started < 18.0
    assert (moving.asked, view["samples"], view["answers"], problem) == (2, 2, True, None)
    assert (
        view["peers"]["b"]["moved"] and view["peers"]["c"]["moved"] and health is not None and health["node_id"] == "a"
    )


def test_a_frozen_peer_keeps_the_window_open_and_is_not_called_moving() -> None:
    with answering(Moving(frozen=["c"])) as address:
        started = time.monotonic()
        view, _health, _problem = look("a", address, 1.2, ["b", "c"])[:3]
        assert time.monotonic() - started > 1.1
    assert view["peers"]["b"]["moved"] and not view["peers"]["c"]["moved"]


def test_one_sample_proves_nothing() -> None:
    with answering(Moving()) as address:
        view, _health, _problem = look("a", address, 0.0, ["b"])[:3]
    assert view["samples"] == 1 and not view["peers"]["b"]["moved"]


def test_health_is_used_if_status_is_refused() -> None:
    with answering(Moving(token="right")) as address:
        view, health, problem = look("a", address, 0.0, [])[:3]
    assert view["answers"] and not view["peers"] and health is not None and problem is None


def test_a_node_that_is_down_is_noticed_at_once() -> None:
    started = time.monotonic()
    view, health, problem = look("a", unused(), 60.0, ["b"])[:3]
    assert time.monotonic() - started < 50.0
    assert not view["answers"] and view["error"] and health is None and problem is not None and "refused" in problem


def test_a_node_that_listens_but_is_not_ready_gets_its_window() -> None:
    moving, refused = Moving(), []

    def starting(path: str, headers: t.Any) -> t.Any:
        if len(refused) < 6:
            refused.append(path)
            return 503
        return moving(path, headers)

    with answering(starting) as address:
        view, _health, _problem = look("a", address, 15.0, ["b", "c"])[:3]
    assert view["answers"] and view["peers"]["b"]["moved"] and view["samples"] >= 4


def test_unexpected_parts_of_an_answer_are_ignored() -> None:
    odd = {
        "node_id": "a",
        "peers": {"error": "not_collected"},
        "all_peers": [1],
        "self": None,
        "voter_node_ids": {"error": "not_collected"},
    }
    with answering(lambda path, headers: odd) as address:
        view, _health, _problem = look("a", address, 0.0, ["b"])[:3]
    assert view["answers"] and view["peers"] == {} and view["voter_node_ids"] is None


@pytest.mark.parametrize("window, interval", [(0.0, 0.5), (3.0, 0.5), (12.0, 1.2), (180.0, 5.0)])
def test_samples_are_dense_in_short_windows_only(window: float, interval: float) -> None:
    assert probe.sample_interval(window) == pytest.approx(interval)


def test_a_node_that_is_asked_from_afar_says_itself_since_when_it_could_have_heard_of_others() -> None:
    moving = Moving()

    def up_for_long(path: str, headers: t.Any) -> t.Any:
        return {**moving(path, headers), **({"uptime_seconds": 500.0} if path == "/health" else {})}

    with answering(up_for_long) as address:
        started = time.monotonic()
        said = sample_other_node([address], probe.ObserverWatch("a", ["b", "never-heard-of"], 30.0))
        assert time.monotonic() - started < 25.0
    assert said.view["peers"]["b"]["moved"]


def test_a_node_is_only_known_to_be_mute_if_it_accepts_connections() -> None:
    assert sample_other_node([unused()], probe.ObserverWatch("a", ["a"], 0.0)) is None
    with answering(lambda path, headers: 503) as address:
        said = sample_other_node([unused(), address], probe.ObserverWatch("a", ["a"], 0.0))
    assert said is not None and not said.view["answers"]
