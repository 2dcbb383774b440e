# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When the keeper calls an orchestrator hung. These tests use their own clock, so an hour takes no time."""

from __future__ import annotations

import os
import socket
import types

import pytest
from ansible_collections.ringrift.p2p.roles.orchestrator.files import keeper
from hypothesis import given, settings
from hypothesis import strategies as st

LIMIT = 180.0


def seconds_until_hung(detector, start=0.0, excused=lambda now: False, refused=False, frozen=False, limit=LIMIT):
    """Fail a probe at every check. Return when the detector gives up, or None if it does not within three hours."""
    for tick in range(1, 2200):
        now = start + tick * keeper.TICK
        detector.failed(refused, frozen)
        if detector.is_hung(now, limit, excused(now)):
            return now - start
    return None


def responding(now=0.0, detector=None):
    detector = detector or keeper.HangDetector()
    detector.reset(now)
    detector.responded()
    return detector


def test_an_orchestrator_that_stops_responding_is_hung_after_the_limit():
    assert seconds_until_hung(responding()) == LIMIT
    assert seconds_until_hung(responding(), refused=True) == LIMIT


def test_a_limit_of_zero_switches_it_off():
    assert seconds_until_hung(responding(), limit=0.0) is None


def test_a_new_orchestrator_gets_a_grace_period():
    detector = keeper.HangDetector()
    detector.reset(1000.0)
    assert seconds_until_hung(detector, 1000.0) == keeper.START_GRACE + LIMIT - keeper.TICK


def test_an_orchestrator_that_has_always_refused_may_listen_elsewhere_unless_it_is_frozen():
    assert seconds_until_hung(keeper.HangDetector(), refused=True) is None
    assert seconds_until_hung(keeper.HangDetector(), refused=True, frozen=True) is not None


def test_excused_time_does_not_count():
    assert seconds_until_hung(responding(), excused=lambda now: True) is None
    assert seconds_until_hung(responding(), excused=lambda now: 100 < now <= 1100) == LIMIT + 1000
    detector = responding()
    seconds_until_hung(detector)
    assert not detector.is_hung(LIMIT + 5, LIMIT, excused=True)


def test_time_that_the_keeper_itself_has_lost_does_not_count():
    detector = responding()
    for _probe in range(keeper.MIN_FAILURES):
        detector.failed(False, False)
    assert not detector.is_hung(10_000.0, LIMIT, False) and detector.silent_seconds == 2 * keeper.TICK


def test_time_alone_is_not_enough_without_consecutive_failures():
    detector = responding()
    for failures in range(keeper.MIN_FAILURES + 1):
        hung = [detector.is_hung(failures * 1000 + tick * keeper.TICK, LIMIT, False) for tick in range(100)]
        assert any(hung) == (failures == keeper.MIN_FAILURES)
        detector.failed(False, False)


def test_each_restart_doubles_the_limit_up_to_an_hour_and_a_healthy_hour_resets_it():
    detector, now, limits = keeper.HangDetector(), 0.0, []
    for _restart in range(7):
        limits.append(seconds_until_hung(responding(now, detector), now))
        now += limits[-1]
        detector.restarted(now)
    assert limits == [180, 360, 720, 1440, 2880, 3600, 3600]
    now += keeper.MAX_HANG_SECONDS + 1
    assert seconds_until_hung(responding(now, detector), now) == LIMIT


@settings(derandomize=True, max_examples=50, deadline=None)
@given(st.lists(st.integers(0, 34), min_size=1, max_size=100))
def test_an_orchestrator_that_responds_within_the_limit_is_never_hung(failures_between_responses):
    detector, now = responding(), 0.0
    for failures in failures_between_responses:
        for _failure in range(failures):
            now += keeper.TICK
            detector.failed(False, False)
            assert not detector.is_hung(now, LIMIT, False)
        detector.responded()


@pytest.mark.parametrize(
    ("load", "memory", "io", "overloaded"),
    [(6.0, 0, 25, False), (6.1, 0, 0, True), (1.0, 25.1, 0, True), (1.0, 0, 80, True), (1.0, None, None, False)],
)
def test_a_machine_is_overloaded_by_load_memory_or_disk(monkeypatch, load, memory, io, overloaded):
    stalls = {"/proc/pressure/memory": memory, "/proc/pressure/io": io}
    monkeypatch.setattr(keeper.os, "getloadavg", lambda: (load, 99.0, 99.0))
    monkeypatch.setattr(keeper.os, "cpu_count", lambda: 2)
    text = "some avg10=99.00 avg60=0\nfull avg10={} avg60=99\n"
    monkeypatch.setattr(
        keeper, "read", lambda path: b"" if stalls[path] is None else text.format(stalls[path]).encode()
    )
    assert keeper.is_overloaded() == overloaded


@pytest.mark.parametrize(
    ("text", "port"), [(b"", 8770), (b"x\0--port\x009000\0", 9000), (b"--port=1 --port 2 --advertise-port=3", 2)]
)
def test_the_last_port_counts(text, port):
    assert keeper.port_in(text) == port


class Watched:
    """A real listening socket, watched with a clock of the test."""

    def __init__(self, folder, monkeypatch):
        self.server = socket.create_server(("127.0.0.1", 0))
        self.now, self.killed, self.state, self.overloaded = 0.0, [], "S", False
        self.server.setblocking(False)
        self.script, self.waiting, self.probes = folder / "start", [], 0
        self.script.write_text(f"KEEPER_HANG_SECONDS=180\nexec x --port {self.server.getsockname()[1]}\n")
        monkeypatch.setattr(keeper.time, "monotonic", lambda: self.now)
        monkeypatch.setattr(keeper.os, "kill", lambda *arguments: self.killed.append(arguments))
        monkeypatch.setattr(keeper, "save_incident", lambda *arguments: self.killed.append(arguments))
        monkeypatch.setattr(keeper, "state_and_parent", lambda pid: (self.state, 1) if pid == 7 else None)
        monkeypatch.setattr(keeper, "is_overloaded", lambda: self.overloaded)
        self.watch, self.is_stopping = keeper.HealthWatch(str(self.script)), False

    def run(self, seconds, delay=None, response=b"HTTP/1.0 500 Error\r\n\r\n"):
        """Respond to each probe after `delay` seconds. Return when the orchestrator was killed, or None."""
        began = self.now
        while self.now < began + seconds:
            self.now += keeper.TICK
            if self.watch.check(7, self.is_stopping):
                return self.now - began
            try:
                self.waiting.append((self.server.accept()[0], self.now))
                self.probes += 1
            except OSError:
                pass
            while delay is not None and self.waiting and self.waiting[0][1] + delay <= self.now:
                with self.waiting.pop(0)[0] as connection:
                    assert connection.recv(99) == b"GET /health HTTP/1.0\r\n\r\n"
                    connection.sendall(response)
        return None


@pytest.fixture
def watched(tmp_path, monkeypatch):
    watched = Watched(tmp_path, monkeypatch)
    assert watched.run(60, delay=0) is None and watched.probes == 4
    yield watched
    watched.server.close()


@pytest.mark.parametrize("delay", [0, 30, 45, 60, 150])
def test_slow_responses_cause_no_restart_in_an_hour(watched, delay):
    assert watched.run(3600, delay) is None and watched.killed == []


@pytest.mark.parametrize("fault", ["no response", "closed connection", "closed port"])
def test_a_hung_orchestrator_is_killed_after_its_state_is_saved(watched, fault):
    if fault == "closed port":
        watched.server.close()
    seconds = watched.run(3600, 0 if fault == "closed connection" else None, b"")
    assert 165 <= seconds <= 180 and watched.killed == [(7, "S", 180), (7, keeper.signal.SIGKILL)]


def test_the_next_orchestrator_gets_its_grace_period_and_twice_the_limit(watched):
    watched.run(3600)
    assert watched.run(3600) == keeper.START_GRACE + 360


@pytest.mark.parametrize(
    ("state", "overloaded", "killed"), [("S", True, False), ("T", True, True), ("t", False, False), ("D", False, True)]
)
def test_load_excuses_all_but_a_frozen_orchestrator(watched, state, overloaded, killed):
    watched.state, watched.overloaded = state, overloaded
    assert (watched.run(600) is not None) == killed


def test_maintenance_excuses_even_a_frozen_orchestrator(watched, tmp_path):
    watched.state = "T"
    (tmp_path / "maintenance").touch()
    assert watched.run(600) is None
    (tmp_path / "maintenance").unlink()
    assert watched.run(600) is not None


@pytest.mark.parametrize("line", ["KEEPER_HANG_SECONDS=0", "# written by an earlier release"])
def test_without_a_limit_nothing_is_probed(watched, line):
    watched.script.write_text(watched.script.read_text().replace("KEEPER_HANG_SECONDS=180", line))
    assert watched.run(600) is None and watched.probes == 4


def test_a_new_port_in_the_start_script_does_not_apply_to_the_running_orchestrator(watched):
    watched.script.write_text("KEEPER_HANG_SECONDS=180\nexec x --port 1\n")
    assert watched.run(3600, delay=0) is None and watched.probes > 200


def test_a_hung_orchestrator_is_killed_even_if_its_state_cannot_be_saved(watched, monkeypatch):
    def out_of_memory(*_arguments):
        raise OSError(12, "Cannot allocate memory")

    monkeypatch.setattr(keeper, "save_incident", out_of_memory)
    assert watched.run(600) and watched.killed == [(7, keeper.signal.SIGKILL)]


def test_the_keeper_can_feed_the_watchdog_of_its_unit(monkeypatch):
    name = f"keeper-test-{os.getpid()}"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(f"\0{name}")
        monkeypatch.setenv("NOTIFY_SOCKET", f"@{name}")
        keeper.feed_watchdog()
        assert not keeper.readable([systemd.fileno()], 0)
        monkeypatch.setenv("WATCHDOG_USEC", "300000000")
        keeper.feed_watchdog()
        assert systemd.recv(99, socket.MSG_DONTWAIT) == b"WATCHDOG=1"


def test_the_journal_is_bounded_and_remembers_when_a_series_began():
    events = None
    for now in (0.0, *range(5000, 9000, 10)):
        events = keeper.appended(events, {"status": 1}, now)
    assert len(events) == 50 and events[-1] == {"time": 8990, "since": 5000, "status": 1}


@pytest.mark.parametrize("listens", [True, False])
def test_a_slow_start_does_not_count_against_an_orchestrator_on_an_unknown_address(listens):
    detector, verdicts = keeper.HangDetector(), []
    for second in range(2000):
        detector.failed(refused=True, cannot_serve=second < 100 or not listens)
        verdicts.append(detector.is_hung(float(second), 180.0, excused=False))
    assert any(verdicts) is not listens


@pytest.mark.parametrize("period", [15, 30, 60])
def test_probes_meet_a_stall_that_recurs_in_step_with_the_orchestrators_loops(monkeypatch, period):
    now, probes = 0.0, [0.0]
    monkeypatch.setattr(keeper, "time", types.SimpleNamespace(monotonic=lambda: now))
    while now < 600:
        now += keeper.until_next_check()
        if now - probes[-1] >= keeper.PROBE_INTERVAL:
            probes.append(now)
    for start in range(period):
        assert any((probe - start) % period <= 6 - keeper.STALL_SECONDS for probe in probes), start


def test_a_stop_does_not_hide_a_hang_in_the_grace_period(watched):
    watched.run(3600)
    watched.killed.clear()
    assert watched.run(240) is None
    watched.is_stopping = True
    assert watched.run(90) == keeper.TICK and watched.killed == [(7, "S", 200), (7, keeper.signal.SIGKILL)]


@pytest.mark.parametrize(
    ("silence", "overloaded", "is_closed"), [(60, False, False), (240, True, False), (240, False, True)]
)
def test_a_stop_is_not_cut_short_for_a_stall_overload_or_a_closed_port(watched, silence, overloaded, is_closed):
    watched.run(3600)
    watched.overloaded = overloaded
    if is_closed:
        watched.server.close()
    assert watched.run(silence) is None
    watched.is_stopping, watched.overloaded = True, False
    assert watched.run(90) is None
