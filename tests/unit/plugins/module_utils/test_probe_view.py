# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node counts as responding when it misses its latest sample."""

from __future__ import annotations

import contextlib
import socket
import threading
import time
import types

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api, probe, stall_watch, view
from ansible_collections.ringrift.p2p.tests.support import web
from ansible_collections.ringrift.p2p.tests.support.other_node import sample_other_node


@contextlib.contextmanager
def stalling(seconds, path="/"):
    """Yield the address of a server that responds to nobody during its first request for this path."""
    pauses, event_loop = [seconds], threading.Lock()

    def respond(request):
        with event_loop:
            time.sleep(pauses.pop() if pauses and request.path.startswith(path) else 0)
        return 200, {"node_id": "a"}

    with web.serving(respond) as server:
        yield server.address


@pytest.mark.parametrize(("name", "responds"), [("a", True), (None, True), ("container-label", False)])
def test_a_missed_sample_does_not_hide_a_wrong_name(name, responds):
    statuses = [{"node_id": name, "role": "follower"}] * 2 + [None]
    samples = [view.reduce_sample({"time": float(second), "status": body}) for second, body in enumerate(statuses)]
    assert probe.build_view(probe.ObserverWatch("a", ["a", "b"], 10.0), samples)["answers"] is responds


@pytest.mark.parametrize(
    ("slow_path", "seconds", "stalls"),
    [("/ringrift", 0.6, 1), ("/ringrift", 1.4, 1), ("/status", 0.6, 0)],
    ids=["short stall", "stall beyond the timeout", "stall that the check has caused"],
)
def test_only_stalls_between_two_samples_are_measured(monkeypatch, slow_path, seconds, stalls):
    monkeypatch.setattr(stall_watch, "STALL_SECONDS", 0.5)
    monkeypatch.setattr(probe, "SAMPLE_TIMEOUT", 1.0)
    with stalling(seconds, slow_path) as address:
        report = probe.sample_view(address, probe.ObserverWatch("a", ["a", "b"], 1.0))
    assert len(report.stalls) == stalls and all(length >= seconds - 0.05 for length in report.stalls)


@pytest.mark.parametrize(
    ("slow_path", "seconds", "count"), [("/status", 0.3, 1), ("/status", 1.4, 1), ("/ringrift", 1.8, 0)]
)
def test_a_slow_status_is_reported_unless_the_node_was_already_blocked(monkeypatch, slow_path, seconds, count):
    monkeypatch.setattr(stall_watch, "STALL_SECONDS", 0.5)
    monkeypatch.setattr(probe, "SAMPLE_TIMEOUT", 1.0)
    with stalling(seconds, slow_path) as address:
        report = probe.sample_view(address, probe.ObserverWatch("a", ["a", "b"], 1.0))
    assert len(report.condition["slow_statuses"]) == count


@pytest.mark.parametrize("brief", [False, True])
def test_a_slow_status_does_not_prolong_a_watch(monkeypatch, brief):
    monkeypatch.setattr(stall_watch, "STALL_SECONDS", 0.2)
    watch = probe.ObserverWatch("a", ["a"], 2.0, brief=brief)
    with stalling(0.2, "/status") as address:
        assert probe.sample_view(address, watch).view["samples"] == 2


@pytest.mark.parametrize(("brief", "expected"), [(False, [1.0, 1.0]), (True, [0.25, 1.0])])
def test_only_the_second_sample_of_a_brief_watch_is_early(monkeypatch, brief, expected):
    pauses, watch = [], probe.ObserverWatch("a", ["a", "b"], 10.0, brief=brief)
    monkeypatch.setattr(probe, "time", types.SimpleNamespace(monotonic=lambda: 0.0, sleep=pauses.append))
    monkeypatch.setattr(watch, "finished", lambda: len(pauses) == 2)
    with stalling(0) as address:
        probe.sample_view(address, watch)
    assert pauses == expected


@pytest.mark.parametrize(
    ("waits", "is_stall"),
    [({}, True), ({7: 2.0}, False), ({7: 1.0, 8: 1.0}, False), ({8: 1.0, 9: 1.0, 10: 1.0}, True)],
    ids=["blocked", "main thread", "main thread and holder of the lock", "other threads at the same time"],
)
def test_waiting_for_a_free_core_is_not_a_stall(monkeypatch, tmp_path, waits, is_stall):
    def write_waits(added):
        for thread in (7, 8, 9, 10):
            folder = tmp_path / "7" / "task" / str(thread)
            folder.mkdir(parents=True, exist_ok=True)
            (folder / "schedstat").write_text(f"5 {int((100 + added.get(thread, 0)) * 1e9)} 3\n")
        return 4.0

    write_waits({})
    monkeypatch.setattr(api, "loop_delay", lambda *_: write_waits(waits))
    watch = stall_watch.StallWatch("a:1", process_folder=str(tmp_path / "7"))
    watch.measure(5.0)
    assert [round(seconds) for seconds in watch.seconds] == [4] * is_stall


def test_a_stall_counts_in_full_if_the_earlier_waits_could_not_be_read(monkeypatch):
    readings = iter([{}, {"7": 100.0}])
    monkeypatch.setattr(stall_watch, "cpu_waits", lambda _folder: next(readings))
    monkeypatch.setattr(api, "loop_delay", lambda *_: 4.0)
    watch = stall_watch.StallWatch("a:1", process_folder="/proc/7")
    watch.measure(5.0)
    assert [round(seconds) for seconds in watch.seconds] == [4]


def test_a_stall_that_began_before_the_check_is_measured_on_another_node(monkeypatch):
    monkeypatch.setattr(stall_watch, "STALL_SECONDS", 0.5)
    for name, seconds in (("CANDIDATES_TIMEOUT", 0.3), ("SAMPLE_TIMEOUT", 0.5)):
        monkeypatch.setattr(probe, name, seconds)
    with stalling(1.2) as address:
        report = sample_other_node([address], probe.ObserverWatch("a", ["a", "b"], 2.0))
    assert len(report.stalls) == 1 and report.stalls[0] >= 1.1


@pytest.mark.parametrize(
    ("accepts", "options", "seconds"),
    [
        (False, {"max_seconds": 10, "brief": True}, 5),
        (False, {"max_seconds": 12}, 10.5),
        (False, {}, 60),
        (True, {"max_seconds": 10, "brief": True}, 16),
    ],
    ids=["brief", "first check", "wait for heartbeats", "stalled"],
)
def test_a_node_that_accepts_no_connection_does_not_prolong_the_check(monkeypatch, accepts, options, seconds):
    delays = []

    def time_out(_addresses, timeout):
        delays.append(timeout)
        return {"time": sum(delays), "error": "timed out"}

    monkeypatch.setattr(probe, "time", types.SimpleNamespace(monotonic=lambda: sum(delays), sleep=delays.append))
    monkeypatch.setattr(api, "sample_node", time_out)
    monkeypatch.setattr(api.http, "get_json", lambda *_arguments: (None, None, "timed out"))
    monkeypatch.setattr(api.http, "try_connect", lambda *_arguments: probe.http.ConnectResult(accepts))
    report = sample_other_node(["127.0.0.1:1"], probe.ObserverWatch("mac", ["a", "mac"], 180.0, **options))
    assert (report is not None, sum(delays)) == (accepts, seconds)


def watch_after_two_samples(leader, ages, timeout=90, leading=(), role="follower", **options):
    """Return the watch of the node a, to which no new heartbeat has come."""
    watch = probe.ObserverWatch("a", ["a", *ages], 180.0, **options)
    peers = {name: {"last_heartbeat": 1000.0 - age, "effective_timeout": timeout} for name, age in ages.items()}
    for name in leading:
        peers[name]["role"] = "leader"
    for second in (0.0, 1.0):
        status = {"node_id": "a", "role": role, "leader_id": leader, "peers": peers}
        watch.add(view.reduce_sample({"time": second, "clock": 1000.0 + second, "status": status}))
    return watch


def test_a_brief_watch_ends_without_new_heartbeats_and_reports_their_ages():
    watch = watch_after_two_samples("b", {"b": 4, "c": 70}, brief=True)
    assert watch.finished()
    assert watch.peers() == {
        "b": {"moved": False, "silent": False, "quiet_for": 5.0, "claims_lead": False},
        "c": {"moved": False, "silent": False, "quiet_for": 71.0, "claims_lead": False},
    }


@pytest.mark.parametrize(
    ("leader", "options"),
    [("b", {}), (None, {"brief": True}), ("b", {"brief": True, "timeout": None})],
    ids=["not brief", "no leader", "no ages"],
)
def test_any_other_watch_waits_for_heartbeats(leader, options):
    assert not watch_after_two_samples(leader, {"b": 4}, **options).finished()


@pytest.mark.parametrize(("age", "is_finished"), [(4, True), (70, False)])
def test_a_brief_watch_of_a_worker_needs_recent_heartbeats_of_two_watchers(age, is_finished):
    watch = watch_after_two_samples("b", {"b": 4, "c": age, "d": 4}, brief=True, watchers=["b", "c"])
    assert watch.finished() is is_finished and ("d" in watch.peers()) is not is_finished


@pytest.mark.parametrize(("leading", "is_finished"), [("c", True), ("b", False), ("bc", False), ("", False)])
def test_a_brief_watch_does_not_wait_for_a_leader_that_has_fallen_silent(leading, is_finished):
    assert watch_after_two_samples(None, {"b": 4, "c": 70}, leading=leading, brief=True).finished() is is_finished


@pytest.mark.parametrize(
    ("leading", "option", "is_finished"), [("c", True, True), ("c", False, False), ("b", True, False)]
)
def test_a_first_check_becomes_brief_once_the_leader_is_silent(leading, option, is_finished):
    watch = watch_after_two_samples(leading, {"b": 4, "c": 70}, leading=leading, brief_without_leader=option)
    assert watch.finished() is is_finished


@pytest.mark.parametrize(
    ("other_leader", "options", "is_finished"),
    [
        ("c", {"brief": True}, True),
        (None, {"brief": True}, False),
        ("c", {}, False),
        ("c", {"brief": True, "timeout": None}, False),
    ],
    ids=["two leaders", "gap", "not brief", "no timeout reported"],
)
def test_a_brief_watch_does_not_wait_for_two_leaders_to_agree(other_leader, options, is_finished):
    group = probe.WatchGroup()
    other = view.reduce_sample({"time": 0.0, "status": {"role": "follower", "leader_id": other_leader}})
    probe.ObserverWatch("c", ["a", "b", "c"], 180.0, group=group).add(other)
    assert watch_after_two_samples("b", {"b": 4, "c": 4}, group=group, **options).finished() is is_finished


@pytest.mark.parametrize(
    ("dropped", "role", "age", "expected"),
    [("b", "leader", 4, "b"), (None, "leader", 4, None), ("b", "follower", 4, None), ("b", "leader", 40, None)],
    ids=["gap", "never followed", "stepped down", "silent"],
)
def test_a_gap_is_only_filled_with_a_leader_that_still_leads(dropped, role, age, expected):
    peers = {"b": {"last_heartbeat": 1000.0 - age, "effective_timeout": 90, "role": role}}
    sample = view.reduce_sample({"time": 0.0, "clock": 1000.0, "status": {"role": "follower", "peers": peers}})
    assert probe.with_dropped_leader(sample, lambda: dropped)["leader_id"] == expected


@pytest.mark.parametrize(
    ("role", "leader", "age", "is_finished"),
    [
        ("follower", None, 70, True),
        ("follower", "c", 70, True),
        ("leader", "b", 70, False),
        ("follower", None, 4, False),
    ],
    ids=["forgotten", "still named", "replaced", "alive"],
)
def test_a_watch_of_several_nodes_does_not_wait_for_agreement_on_a_dead_leader(role, leader, age, is_finished):
    group = probe.WatchGroup()
    other = view.reduce_sample({"time": 0.0, "status": {"role": role, "leader_id": leader}})
    probe.ObserverWatch("b", ["a", "b", "c"], 180.0, group=group).add(other)
    watch = watch_after_two_samples(None, {"b": 4, "c": age}, leading="c", group=group, brief=True)
    assert watch.finished() is is_finished


def test_the_record_of_a_dead_predecessor_does_not_shorten_the_check_of_the_leader():
    assert not watch_after_two_samples("a", {"c": 70}, leading="c", role="leader", brief_without_leader=True).finished()


def test_a_hung_node_is_probed_twice_even_if_another_node_reports_it_as_silent(monkeypatch):
    monkeypatch.setattr(probe, "SAMPLE_TIMEOUT", 0.05)
    monkeypatch.setattr(probe, "RETRY_INTERVAL", 0.0)
    watch = probe.ObserverWatch("a", ["a", "b"], 60.0)
    watch.group.silent.add("a")
    with socket.create_server(("127.0.0.1", 0)) as hung:
        seen = probe.sample_view(f"127.0.0.1:{hung.getsockname()[1]}", watch).view
    assert (seen["failures"], seen["samples"]) == (2, 2)


@pytest.mark.parametrize(("its_leader", "claims_lead"), [("c", True), ("b", False)])
def test_a_second_leader_shows_although_the_observer_has_stored_it_as_a_follower(its_leader, claims_lead):
    watch = probe.ObserverWatch("a", ["a", "c"], 180.0)
    peers = {"c": {"last_heartbeat": 999.0, "role": "follower", "leader_id": its_leader}}
    watch.add(view.reduce_sample({"time": 0.0, "clock": 1000.0, "status": {"leader_id": "b", "peers": peers}}))
    assert watch.peers()["c"]["claims_lead"] is claims_lead


def test_a_health_route_that_fails_is_reported_with_its_masked_reason():
    def respond(request):
        if request.path == "/health":
            return 500, {"error": "no attribute 'timeout', token=hunter2hunter2"}
        return 200, {"node_id": "a", "background_loops": {}}

    with web.serving(respond) as server:
        report = probe.sample_view(server.address, probe.ObserverWatch("a", ["a", "b"], 0.1))
    assert report.condition["health_error"] == report.health_error
    assert report.health_error_kind == "server_error"
    assert report.health_error.endswith("responded with status 500: no attribute 'timeout', token=********")
