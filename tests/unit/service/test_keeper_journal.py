# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the keeper records in its journal, and how it reads signals and command lines."""

from __future__ import annotations

import json
import os
import signal
import struct
import types

import pytest
from ansible_collections.ringrift.p2p.roles.orchestrator.files import keeper

SCRIPT, NOW = "/etc/ringrift/start", 5000.0


@pytest.fixture
def journal(tmp_path, monkeypatch):
    """Return a start script with a folder for logs, the path of the journal, and the inodes whose owner was assumed."""
    logs, script, owners = tmp_path / "the logs", tmp_path / "start", []
    script.write_text(f"guard --logs-dir '{logs}' --other\n")
    monkeypatch.setattr(keeper.time, "time", lambda: NOW)
    monkeypatch.setattr(keeper, "run_in_child", lambda _description, work: work())
    monkeypatch.setattr(keeper, "become", lambda status: owners.append(status.st_ino))
    monkeypatch.setattr(keeper, "log_tail", {os.getpid(): ["KeyError: 'elo'"]}.get)
    return types.SimpleNamespace(script=str(script), logs=logs, path=logs / keeper.JOURNAL_FILE, owners=owners)


def test_events_are_appended_by_kind_and_an_exit_gets_the_last_error(journal):
    keeper.record(journal.script, "exits", status=1)
    keeper.record(journal.script, "hangs", seconds=200)
    keeper.record(journal.script, "exits", status=None)
    times = {"time": NOW, "since": NOW}
    assert json.loads(journal.path.read_text()) == {
        "format": 1,
        "exits": [{**times, "status": 1, "error": "KeyError: 'elo'"}, {**times, "status": None}],
        "hangs": [{**times, "seconds": 200}],
    }


def test_the_journal_is_written_as_the_owner_of_its_folder_or_else_of_the_parent(journal):
    keeper.record(journal.script, "starts")
    keeper.record(journal.script, "starts")
    assert journal.owners == [journal.logs.parent.stat().st_ino, journal.logs.stat().st_ino]


@pytest.mark.parametrize(("text", "is_replaced"), [("{broken", True), ("7", True), ('{"format": 2}', False)])
def test_a_damaged_journal_is_replaced_and_one_of_a_later_release_is_kept(journal, text, is_replaced):
    journal.path.parent.mkdir(parents=True)
    journal.path.write_text(text)
    keeper.record(journal.script, "starts")
    assert (journal.path.read_text() != text) is is_replaced


def test_a_journal_that_cannot_be_written_does_not_stop_the_keeper(journal):
    journal.logs.write_text("not a folder")
    keeper.record(journal.script, "starts")
    assert journal.logs.read_text() == "not a folder"


@pytest.mark.parametrize(
    ("gap", "since"), [(0, 7.0), (keeper.SERIES_GAP, 7.0), (keeper.SERIES_GAP + 1, NOW), (-1, NOW)]
)
def test_a_series_of_events_ends_after_a_gap(gap, since):
    earlier = [{"time": 1.0, "since": 1.0}] * keeper.JOURNAL_EVENTS + [{"time": NOW - gap, "since": 7.0}]
    events = keeper.appended(earlier, {}, NOW)
    assert len(events) == keeper.JOURNAL_EVENTS
    assert events[-1] == {"time": NOW, "since": since}


@pytest.mark.parametrize(
    ("lines", "error"),
    [
        (["OSError: old", "KeyError: new", "bye", f"{keeper.EXITED} 1"], "KeyError: new"),
        (["KeyError: last line"], "KeyError: last line"),
        (["x", "y", "KeyError: just before", f"{keeper.EXITED} 1"], "KeyError: just before"),
        (["KeyError: of the previous process", f"{keeper.EXITED} 1", "bye", f"{keeper.EXITED} 1"], None),
        (["OSError" + " " * 2000], "OSError".ljust(1000)),
        ([], None),
    ],
)
def test_only_an_error_of_the_last_process_explains_its_exit(lines, error):
    assert keeper.last_error(lines) == error


@pytest.fixture
def node(monkeypatch):
    """Return the recorded events, and a switch for maintenance."""
    state = types.SimpleNamespace(events=[], maintenance=False)
    monkeypatch.setattr(keeper, "record", lambda *where, **facts: state.events.append((*where, facts)))
    monkeypatch.setattr(keeper, "in_maintenance", lambda script: state.maintenance and script == SCRIPT)
    monkeypatch.setattr(keeper, "is_overloaded", lambda: True)
    # A probe is the number of seconds that its response took.
    monkeypatch.setattr(keeper, "response_seconds", float)
    return state


def responding_watch():
    watch = keeper.HealthWatch(SCRIPT)
    watch._note_response(0.1)
    return watch


@pytest.mark.parametrize(("seconds", "recorded"), [(2.4, None), (keeper.STALL_SECONDS, 2.5), (7.26, 7.3)])
def test_a_slow_response_is_a_stall(node, seconds, recorded):
    responding_watch()._note_response(seconds)
    assert node.events == ([(SCRIPT, "stalls", {"seconds": recorded, "overloaded": True})] if recorded else [])


def test_neither_a_start_nor_a_repeated_response_nor_maintenance_is_a_stall(node):
    keeper.HealthWatch(SCRIPT)._note_response(30.0)
    responding_watch()._note_response(30.0, is_repeated=True)
    node.maintenance = True
    responding_watch()._note_response(30.0)
    assert node.events == []


@pytest.mark.parametrize(
    ("has_started", "first", "stalls"), [(False, 90.0, []), (True, 2.5, [2.5]), (True, 0.2, [40.0])]
)
def test_probes_that_have_waited_for_the_same_stall_or_start_count_once(node, has_started, first, stalls):
    watch = responding_watch() if has_started else keeper.HealthWatch(SCRIPT)
    watch._late_probes = [40.0]
    watch._note_response(first)
    watch._note_response(40.0)
    assert [facts["seconds"] for *_where, facts in node.events] == stalls


@pytest.mark.parametrize(
    ("watched", "gone", "maintenance", "is_recorded"),
    [(7, 7, False, True), (7, 8, False, False), (None, None, False, False), (7, 7, True, False)],
)
def test_the_exit_of_a_watched_process_is_recorded_without_a_status(node, watched, gone, maintenance, is_recorded):
    watch = keeper.HealthWatch(SCRIPT)
    watch._pid, node.maintenance = watched, maintenance
    watch.note_gone(gone)
    assert node.events == ([(SCRIPT, "exits", {"status": None, "seconds": None})] if is_recorded else [])


@pytest.mark.parametrize(("result", "number"), [(signal.SIGHUP, signal.SIGHUP), (-1, 0)])
def test_the_wait_for_a_signal_passes_the_kernels_structures(monkeypatch, result, number):
    calls = []

    def sigtimedwait(signals, information, timeout):
        calls.append((signals, information, struct.unpack("ll", timeout)))
        return result

    monkeypatch.setattr(keeper, "LIBC", types.SimpleNamespace(sigtimedwait=sigtimedwait))
    assert keeper.next_signal(2.25) == number
    # Linux numbers SIGHUP 1, SIGTERM 15 and SIGCHLD 17.
    assert calls == [(struct.pack("L", 0b1_0100_0000_0000_0001).ljust(128, b"\0"), None, (2, 250_000_000))]


@pytest.mark.parametrize(
    ("arguments", "script"),
    [
        ("-u scripts/a.py b.py", "a.py"),
        ("-X dev -Wignore scripts/a.py", "a.py"),
        ("--check-hash-based-pycs never a.py", "a.py"),
        ("-um scripts.p2p.a", "a"),
        ("-mscripts.a", "a"),
        ("-m", ""),
        ("-c pass a.py", None),
        ("-- scripts/-a.py", "-a.py"),
        ("--", ""),
        ("- a.py", None),
        ("-u", None),
    ],
)
def test_the_script_is_found_behind_pythons_own_options(arguments, script):
    assert keeper.script_of(arguments.split()) == script
