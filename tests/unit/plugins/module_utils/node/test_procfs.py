# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import os
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.tests.unit.isolation import as_user
from hypothesis import given, settings
from hypothesis import strategies as st


@pytest.fixture
def child():
    """Start a process that sleeps."""
    with subprocess.Popen(
        [sys.executable, "-c", "import time; print(flush=True); time.sleep(600)", "word"],
        stdout=subprocess.PIPE,
        env={"A": "b=c", "PATH": "/bin"},
        cwd="/",
    ) as process:
        process.stdout.readline()
        yield process
        process.kill()


def test_proc_stat_is_parsed_whatever_the_command_name_is():
    line = b"7 (a) R 1) S) S 3 7 7 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 31 0 987654 1 2"
    assert procfs.parse_stat(line) == procfs.Stat("S", 3, False, 31, 987654)


@settings(derandomize=True, max_examples=300, deadline=None)
@given(st.binary(max_size=200))
def test_parsers_accept_any_bytes(content):
    assert procfs.parse_stat(content) is None or procfs.parse_stat(content).state
    assert all(isinstance(word, str) for word in procfs.parse_arguments(content))
    assert all(isinstance(value, str) for value in procfs.parse_environment(content).values())
    assert procfs.unit_of(procfs.parse_cgroup(content.decode("utf-8", "replace"))) is None


@pytest.mark.parametrize(
    ("text", "path", "unit"),
    [
        ("0::/system.slice/ringrift-p2p.service\n", "/system.slice/ringrift-p2p.service", "ringrift-p2p.service"),
        (
            "12:cpu:/\n1:name=systemd:/system.slice/a.service/inner\n0::/\n",
            "/system.slice/a.service/inner",
            "a.service",
        ),
        ("0::/user.slice/user-0.slice/session-3.scope", "/user.slice/user-0.slice/session-3.scope", "session-3.scope"),
        ("0::/docker/abc/system.slice/x.service", "/docker/abc/system.slice/x.service", "x.service"),
        ("0::/\n", "/", None),
        ("", None, None),
    ],
)
def test_the_unit_of_a_process_is_in_its_cgroup(text, path, unit):
    assert procfs.parse_cgroup(text) == path
    assert procfs.unit_of(path) == unit


def test_a_process_is_read_as_a_consistent_snapshot(child):
    found = procfs.process(child.pid)
    assert found.argv[1:] == ["-c", "import time; print(flush=True); time.sleep(600)", "word"]
    assert (found.ppid, found.uid, found.cwd, found.thread_of) == (os.getpid(), os.geteuid(), "/", None)
    assert found.executable == os.path.realpath(sys.executable)
    assert abs(found.started_at - time.time()) < 60
    assert procfs.environment(child.pid) == {"A": "b=c", "PATH": "/bin"}
    assert procfs.start_ticks(child.pid) == found.start_ticks and not found.exited
    assert child.pid in procfs.pids()
    assert procfs.ancestry()[:2] == [os.getpid(), os.getppid()]


def test_a_process_that_calls_exec_is_never_read_as_empty_or_cut_short():
    script = 'exec /bin/sh -c "$0" "$0"'
    argv = ["/bin/sh", "-c", script, script]
    # The environment is too large for a single read.
    variables = {"KEPT": "yes", "LARGE": "x" * 20000}
    with subprocess.Popen(argv, env=variables) as looping:
        try:
            for _read in range(500):
                assert procfs.arguments(looping.pid) == argv
                assert variables.items() <= procfs.environment(looping.pid).items()
        finally:
            looping.kill()


def test_an_empty_environment_and_a_zombie_are_not_mistaken_for_exec():
    with subprocess.Popen([shutil.which("sleep"), "600"], env={}) as sleeper:
        try:
            assert procfs.raw_environment(sleeper.pid) == b""
        finally:
            sleeper.kill()
        os.waitid(os.P_PID, sleeper.pid, os.WEXITED | os.WNOWAIT)
        assert procfs.raw_arguments(sleeper.pid) == b""


def test_a_process_that_is_stuck_in_exec_is_unknown_and_not_empty(tmp_path, monkeypatch):
    monkeypatch.setattr(procfs, "_EXEC_TIMEOUT", 0.01)
    fields = ["D"] + ["0"] * 49
    fields[20] = "4096"  # The process has memory, but no code yet.
    folder = tmp_path / "7"
    folder.mkdir()
    (folder / "stat").write_text(f"7 (python3) {' '.join(fields)}\n", encoding="ascii")
    (folder / "cmdline").touch()
    (folder / "environ").touch()
    assert procfs.arguments(7, str(tmp_path)) is None
    assert procfs.raw_environment(7, str(tmp_path)) is None


def test_a_thread_is_distinguished_from_a_process():
    over = threading.Event()
    thread = threading.Thread(target=over.wait)
    thread.start()
    try:
        assert procfs.process(thread.native_id).thread_of == os.getpid()
    finally:
        over.set()
        thread.join()


def test_a_zombie_counts_as_exited():
    with subprocess.Popen(["true"]) as child:
        os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
        assert procfs.start_ticks(child.pid) is None
        assert procfs.process(child.pid).exited
        assert procfs.exists(child.pid)


def test_a_process_that_does_not_exist_is_none():
    pid = procfs.PID_LIMIT - 1
    assert procfs.process(pid) is procfs.stat(pid) is procfs.arguments(pid) is None
    assert procfs.environment(pid) == {} and procfs.open_files(pid) == [] and procfs.command_name(pid) == ""
    assert not procfs.exists(pid)
    assert procfs.pids("/no/such/place") == [] and procfs.boot_id("/no/such/place") is None


@pytest.mark.parametrize("family, host", [(socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1")])
def test_the_process_that_listens_on_a_port_is_found_by_its_socket(family, host):
    with socket.socket(family) as server:
        server.bind((host, 0))
        port = server.getsockname()[1]
        assert procfs.listening_sockets(port) == {}
        server.listen()
        assert list(procfs.listening_sockets(port).values()) == [os.geteuid()]
        found = next(iter(procfs.listening_sockets(port)))
        assert found in procfs.open_files(os.getpid())


def test_a_signal_only_reaches_the_intended_process(child):
    ticks = procfs.start_ticks(child.pid)
    assert procfs.signal_process(child.pid, ticks + 1, signal.SIGKILL) is False
    assert child.poll() is None
    assert procfs.signal_process(child.pid, ticks, signal.SIGKILL) is True
    assert child.wait(10) == -signal.SIGKILL
    assert procfs.signal_process(child.pid, ticks, signal.SIGKILL) is False


@pytest.mark.parametrize("forbidden", [False, True], ids=["pidfd", "pidfds are forbidden"])
def test_waiting_for_a_process_ends_when_it_exits(child, forbidden, monkeypatch):
    if forbidden:

        def refuse(*_arguments):
            raise PermissionError(errno.EPERM, "Operation not permitted")

        monkeypatch.setattr(os, "pidfd_open", refuse, raising=False)
    pidfd = procfs.open_pidfd(child.pid)
    try:
        assert procfs.wait_for_exit(pidfd, 0.05) is False
        procfs.send_signal(pidfd, signal.SIGTERM)
        assert procfs.wait_for_exit(pidfd, 10) is True
    finally:
        os.close(pidfd)


def test_a_replaced_executable_keeps_its_path(tmp_path):
    folder, program, lock = tmp_path / "checkout", tmp_path / "sleep", tmp_path / "held.lock"
    folder.mkdir()
    shutil.copy(shutil.which("sleep"), program)
    with open(lock, "w", encoding="utf-8") as stream:
        process = subprocess.Popen([program, "600"], cwd=folder, pass_fds=[stream.fileno()])
    with process:
        folder.rmdir()
        program.unlink()
        lock.unlink()
        found, opened = procfs.process(process.pid), procfs.open_files(process.pid)
        process.kill()
    assert (found.cwd, found.executable) == (str(folder), str(program))
    assert str(lock) in opened


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("setpriv"), reason="only root can give up rights")
def test_root_without_cap_sys_ptrace_reads_processes_as_their_owner() -> None:
    """In a container, processes of other users must still be identified."""
    sleeper = subprocess.Popen(["sleep", "60"], preexec_fn=as_user(65534))
    look = (
        f"from {procfs.__name__} import process, open_files; found = process({sleeper.pid}); "
        f"print(found.executable, found.pid_namespace, len(open_files({sleeper.pid})) > 0)"
    )
    try:
        told = subprocess.run(
            ["setpriv", "--bounding-set", "-sys_ptrace", sys.executable, "-c", look],
            env={**os.environ, "PYTHONPATH": "playbooks/collections"},
            capture_output=True,
            text=True,
            check=True,
        )
    finally:
        sleeper.kill()
        sleeper.wait()
    assert told.stdout.split() == [shutil.which("sleep"), os.readlink("/proc/self/ns/pid"), "True"]


@pytest.mark.parametrize(("other_pids", "is_ours"), [("", True), ("\t1", False)])
def test_a_process_whose_namespace_is_unreadable_is_placed_by_its_pids(tmp_path, other_pids, is_ours):
    """In a container, root can't read the links of a process that has changed its user."""
    for name, pids in (("self", "9"), ("7", f"7{other_pids}")):
        (tmp_path / name / "ns").mkdir(parents=True)
        (tmp_path / name / "status").write_text(f"Tgid:\t7\nNSpid:\t{pids}\nNSpgid:\t7\n")
    (tmp_path / "self" / "ns" / "pid").symlink_to("pid:[1]")
    for name in ("stat", "cmdline"):
        with open(f"/proc/self/{name}", "rb") as stream:
            (tmp_path / "7" / name).write_bytes(stream.read())
    assert procfs.process(7, str(tmp_path)).pid_namespace == ("pid:[1]" if is_ours else None)
