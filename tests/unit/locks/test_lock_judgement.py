# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for lock files that need no real host, and the program that applies them before each start."""

from __future__ import annotations

import json
import os
import socket
import threading
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._locks import cleaning, content, evaluation, program, scanner
from ansible_collections.ringrift.p2p.plugins.module_utils._node import files, procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._node.privileges import ROOT
from hypothesis import given, settings
from hypothesis import strategies as st

NOW = 1_800_000_000.0
VERDICTS = {"free", "held", "stale", "foreign", "unreadable", "not_a_lock"}
PROCESS = procfs.Process(
    pid=100,
    ppid=1,
    state="S",
    threads=30,
    kernel_thread=False,
    thread_of=None,
    start_ticks=5000,
    started_at=NOW - 1000,
    uid=0,
    argv=["python3", "p2p_orchestrator.py"],
    executable="/usr/bin/python3.11",
    cgroup="0::/",
    cwd="/",
    pid_namespace="pid:[1]",
)
GONE = evaluation.LockOwner(False)
HIDDEN = evaluation.LockOwner(True)


def owner(kind="orchestrator", **facts):
    return evaluation.LockOwner(True, PROCESS._replace(**facts), kind)


def context(owners=None, **facts):
    return evaluation.HostFacts(own_pids=[1, 2], expected_uids=[0], owners=owners or {})._replace(**facts)


def seen(data, name=content.CLAIM, **facts):
    # A regular file of root with one link.
    status = os.stat_result((0o100644, 1, 1, 1, 0, 0, len(data), 0, 0, 0))
    return evaluation.LockFile(files.Folder(-1, "/c", ROOT), name, content.format_of(name), status, data, **facts)


def claim(**keys):
    return json.dumps({"managed_by": "manual", "pid": 100, **keys}).encode()


def verdict(*arguments):
    return evaluation.evaluate_lock(*arguments).verdict


@pytest.mark.parametrize(
    ("there", "expected"),
    [
        (owner(), "held"),
        # After the clock was set forward, a running owner seems to be younger than its lock.
        (owner(started_at=NOW + 86400), "held"),
        (owner(state="Z", threads=1), "stale"),
        (owner(state="Z"), "held"),
        (owner(state="X", threads=1), "stale"),
        (owner(kind=None, kernel_thread=True, argv=[]), "stale"),
        (owner(kind=None, argv=[]), "held"),
        (owner(kind=None, argv=None), "held"),
        (owner(kind=None, argv=["sleep"]), "stale"),
        (owner(kind="manager"), "held"),
        (owner(thread_of=99), "stale"),
        (HIDDEN, "held"),
        (GONE, "stale"),
    ],
)
def test_a_claim_without_a_flock_is_judged_by_its_owner(there, expected):
    assert verdict(seen(claim()), context({100: there})) == expected


def test_the_guards_own_processes_own_no_lock_except_a_manager_that_started_it():
    assert verdict(seen(claim(pid=2)), context({2: owner()})) == "stale"
    assert verdict(seen(claim(pid=2)), context({2: owner("manager")})) == "held"


def test_the_running_process_owns_no_lock(tmp_path):
    (tmp_path / content.CLAIM).write_bytes(claim(pid=os.getpid()))
    with scanner.LockScanner(str(tmp_path), port=None) as observer:
        found = observer.files(paths=[])
        facts = observer.context(found)
    assert verdict(found[0], facts) == "stale"


def test_a_process_that_has_the_pid_now_is_reported_without_its_arguments():
    there = owner(None, argv=["curl", "-H", "Authorization: Bearer abcdefgh"], executable="/usr/bin/curl")
    reason = evaluation.evaluate_lock(seen(claim()), context({100: there})).reason
    assert "PID 100 " in reason and " curl" in reason and "abcdefgh" not in reason and "-H" not in reason


def test_on_a_network_file_system_the_owner_may_run_on_another_host():
    dead = context({100: GONE})
    assert verdict(seen(claim(), network=True), dead) == "foreign"
    assert verdict(seen(claim()), dead) == "stale"


@pytest.mark.parametrize(
    "kind, network",
    [
        ("nfs4", True),
        ("fuse", True),
        ("virtiofs", True),
        ("9p", True),
        ("wekafs", True),
        ("overlay", False),
        ("fuse.juicefs", True),
        ("fuse.lxcfs", False),
        ("fuseblk", False),
        ("ext4", False),
    ],
)
def test_a_volume_that_a_program_serves_counts_as_a_network(kind, network):
    """Two pods of RunPod may have the same one, of the type `fuse`."""
    mount = f"52 36 0:52 / /workspace rw,relatime shared:1 - {kind} mfs#example:9421 rw,user_id=0"
    assert scanner.network_devices(mount) == ({"0:52"} if network else set())


def test_locks_that_another_host_may_own_are_only_freed_on_request(tmp_path, monkeypatch):
    device = os.stat(tmp_path).st_dev
    monkeypatch.setattr(scanner, "_network_devices", lambda: {f"{os.major(device)}:{os.minor(device)}"})
    (tmp_path / content.CLAIM).write_bytes(claim(pid=procfs.PID_LIMIT))
    how = {"paths": [], "port": None, "quarantine_dir": str(tmp_path / "kept")}
    (entry,) = cleaning.clean(str(tmp_path), **how)
    assert (entry["verdict"], entry["action"]) == ("foreign", "none")
    (entry,) = cleaning.clean(str(tmp_path), accept_foreign=True, **how)
    assert (entry["verdict"], entry["action"]) == ("foreign", "reset")


def test_a_claim_is_held_while_an_orchestrator_answers():
    assert verdict(seen(claim()), context({100: GONE}, port=8770)) == "held"


def test_a_managers_claim_is_held_by_its_own_flock_too():
    facts = context({100: GONE}, held=[content.MANAGER_LOCK])
    assert verdict(seen(claim(managed_by="master_loop")), facts) == "held"
    assert verdict(seen(claim()), facts) == "stale"


def test_the_orchestrators_flock_only_holds_the_supervisors_claim():
    facts = context({100: GONE}, held=[content.ORCHESTRATOR_LOCK])
    assert verdict(seen(claim()), facts) == "held"
    assert verdict(seen(claim(), "p2p_other.json"), facts) == "stale"


@settings(derandomize=True, max_examples=300, deadline=None)
@given(st.binary(max_size=200))
def test_any_bytes_can_be_parsed(data):
    assert content.parse_pid(data) is None or content.parse_pid(data) >= 0
    assert content.parse_claim(data) is None


_JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=5),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=3), inner),
    max_leaves=5,
)
_NAMES = st.sampled_from(["pid", "managed_by", "started_at"])


@settings(derandomize=True, max_examples=300, deadline=None)
@given(
    st.dictionaries(_NAMES, st.sampled_from(["none", "manual", "master_loop", 0, 100, -1, 5000, 2**64]) | _JSON),
    st.integers(0, 400),
    st.booleans(),
    st.sampled_from(["held", "free"]),
    st.sampled_from([content.CLAIM, "p2p_x.pid", "p2p_x.lock", "p2p_x.json"]),
)
def test_any_claim_gets_a_verdict_with_a_reason_and_is_held_while_its_owner_runs(data, cut, answers, flock, name):
    written = json.dumps(data).encode()
    found = seen(written[:cut] if cut < 300 else written, name, flock=flock)
    held = [content.ORCHESTRATOR_LOCK] if flock == "held" else []
    facts = context({100: owner()}, port=8770 if answers else None, held=held)
    result = evaluation.evaluate_lock(found, facts)
    assert result.verdict in VERDICTS
    assert result.reason
    named = content.parse_claim(found.data)
    supervised = name == content.CLAIM and named is not None and named.managed_by != "none"
    if supervised and (answers or flock == "held"):
        assert result.verdict == "held"


@settings(derandomize=True, max_examples=200, deadline=None)
@given(
    st.binary(max_size=40),
    st.sampled_from([content.CLAIM, "p2p.pid", "p2p_x.json", "p2p_x", content.ORCHESTRATOR_LOCK]),
)
def test_a_run_does_what_check_mode_predicts_for_any_file(tmp_path_factory, data, name):
    folder = tmp_path_factory.mktemp("any")
    (folder / name).write_bytes(data)
    arguments = {
        "coordination_dir": str(folder),
        "logs_dir": str(folder),
        "paths": [str(folder / "p2p_*")],
        "port": None,
        "settle": 0,
        "quarantine_dir": str(folder / "kept"),
    }
    predicted = cleaning.clean(check=True, **arguments)
    assert (folder / name).read_bytes() == data
    assert cleaning.clean(**arguments) == predicted


def test_a_real_claim_is_read_exactly():
    written = (
        b'\xef\xbb\xbf{"managed_by": "manual", "pid": 4711, "started_at": "2026-01-25T10:00:00Z",'
        b' "last_health_check": "2026-01-25T10:00:00Z"}\n'
    )
    assert content.parse_claim(written) == content.Claim(4711, "manual")
    assert content.parse_pid(b"4711") == content.parse_pid(b"4711\n") == 4711


def test_a_reset_claim_counts_as_free():
    free = json.loads(content.free_claim(NOW))
    assert (free["managed_by"], free["pid"]) == ("none", 0)
    assert free.keys() == {"managed_by", "pid", "started_at", "last_health_check"}
    assert verdict(seen(content.free_claim(NOW)), context()) == "free"


def test_a_file_name_that_is_not_utf_8_can_be_reported(tmp_path):
    with open(os.fsencode(tmp_path) + b"/p2p_\xff.pid", "wb") as stream:
        stream.write(b"4194304")
    (entry,) = cleaning.clean(
        paths=[str(tmp_path / "p2p_*")], port=None, settle=0, quarantine_dir=str(tmp_path / "kept")
    )
    assert json.dumps(entry).isascii()
    assert (entry["verdict"], entry["action"], entry["path"]) == ("stale", "quarantined", f"{tmp_path}/p2p_\\xff.pid")


@pytest.mark.parametrize(
    ("answer", "expected"),
    [
        (b'HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n{"healthy": false}', True),
        (b'HTTP/1.1 503 Busy\r\n\r\n{"healthy": true}', True),
        (b"HTTP/1.0 200 OK\r\n\r\n<html>", False),
        (b'{"healthy": true}', False),
        (b"", False),
    ],
)
def test_only_an_orchestrators_answer_counts(answer, expected):
    with socket.create_server(("127.0.0.1", 0)) as server:

        def serve():
            connection, _address = server.accept()
            with connection:
                connection.recv(4096)
                connection.sendall(answer)

        thread = threading.Thread(target=serve)
        thread.start()
        assert scanner.orchestrator_responds(server.getsockname()[1]) is expected
        thread.join()


def test_a_slow_answer_does_not_delay_the_guard():
    with socket.create_server(("127.0.0.1", 0)) as server:
        over = threading.Event()

        def serve():
            connection, _address = server.accept()
            with connection:
                while not over.wait(0.05):
                    connection.sendall(b"H")

        thread = threading.Thread(target=serve)
        thread.start()
        begin = time.monotonic()
        assert not scanner.orchestrator_responds(server.getsockname()[1], timeout=0.3)
        assert time.monotonic() - begin < 30
        over.set()
        thread.join()


def test_the_guard_prints_one_line_for_each_lock(tmp_path, capsys):
    coordination = tmp_path / "coordination"
    coordination.mkdir()
    (coordination / content.CLAIM).write_bytes(claim(pid=procfs.PID_LIMIT))
    (coordination / content.ORCHESTRATOR_LOCK).write_bytes(b"1")
    arguments = [
        "--coordination-dir",
        str(coordination),
        "--path",
        str(tmp_path / "none"),
        "--port",
        "1",
        "--quarantine-dir",
        str(tmp_path / "kept"),
    ]
    assert program.main([*arguments, "--node", "vast-1"]) == 0
    assert program.main(arguments) == 0
    lines = capsys.readouterr().out.splitlines()
    path, pid = coordination / content.CLAIM, procfs.PID_LIMIT
    assert lines[0].startswith(f"lock_guard[vast-1]: stale {path}: PID {pid} ")
    assert lines[0].endswith("; reset")
    assert [line.split(": ", 1)[1].split(" ", 1)[0] for line in lines] == ["stale", "free", "free", "free"]


def test_an_error_in_the_guard_does_not_prevent_a_start(tmp_path, capsys, monkeypatch):
    def broken(*_arguments, **_named):
        raise RuntimeError("a fault")

    monkeypatch.setattr(cleaning, "clean", broken)
    arguments = ["--coordination-dir", str(tmp_path)]
    assert program.main(arguments) == 0
    output = capsys.readouterr().out
    assert output.startswith("lock_guard: ") and output.endswith("RuntimeError: a fault\n")
