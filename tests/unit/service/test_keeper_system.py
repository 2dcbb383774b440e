# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keeper on a simulated operating system, with its own clock. `keeper_cases.py` runs it with real processes."""

from __future__ import annotations

import fcntl
import functools
import io
import json
import os
import signal
import stat
import subprocess
import sys
import types
from signal import SIGCHLD, SIGCONT, SIGHUP, SIGKILL, SIGTERM
from unittest.mock import ANY

import pytest
from ansible_collections.ringrift.p2p.roles.orchestrator.files import keeper

START, SELF, SCRIPT = 1000.0, 5, "/etc/ringrift/start"
ORCHESTRATOR = "python3 scripts/p2p_orchestrator.py --port 9000"
PROBE = (("127.0.0.1", 9000), 1.0)


class Exit(BaseException):
    """The process has called `os._exit`."""


class Module:
    """Has the constants and pure functions of a module, and passes its other calls to the simulation."""

    def __init__(self, system, real):
        self._system, self._real = system, real

    def __getattr__(self, name):
        if name.isupper() or name in ("join", "dirname", "basename", "fsdecode"):
            return getattr(self._real, name)
        return functools.partial(self._system.call, name)


class System:
    """Records each call. Its response is a value, an error, a function, or an iterator over these; by default None."""

    def __init__(self, monkeypatch):
        self.time, self.calls, self.logged, self._monkeypatch = START, [], [], monkeypatch
        self.files, self.links = {SCRIPT: b"KEEPER_HANG_SECONDS=180\nexec x --port 9000\n"}, {}
        self.responses = {
            "monotonic": lambda: self.time,
            "sleep": self.sleep,
            "getpid": SELF,
            "geteuid": 0,
            "_exit": self.exit,
            "listdir": self.list_folder,
            "readlink": lambda path: self.lookup(self.links, path),
            "exists": lambda path: path in self.files,
            "isfile": lambda path: path in self.files,
            "getsize": lambda path: len(self.files[path]),
            "create_connection": ConnectionRefusedError(),
            "lexists": lambda path: path in self.files,
            "waitpid": ChildProcessError(),
        }
        for name in ("os", "time", "signal", "select", "socket", "fcntl", "pwd", "LIBC", "resource"):
            monkeypatch.setattr(keeper, name, Module(self, getattr(keeper, name)))
        keeper.os.path, keeper.os.environ = Module(self, os.path), {}
        monkeypatch.setattr(keeper, "open", self.open, raising=False)
        self.log = keeper.log
        monkeypatch.setattr(keeper, "log", self.logged.append)

    def call(self, name, *arguments, **keywords):
        self.calls.append((name, *arguments, *keywords.values()))
        if len(self.calls) > 5000:
            pytest.fail("the keeper never returns")
        response = self.responses.get(name)
        if hasattr(type(response), "__next__"):
            response = next(response)
        if isinstance(response, BaseException):
            raise response
        return response(*arguments, **keywords) if callable(response) else response

    def replace(self, **responses):
        """Replace functions of the keeper itself."""
        self.responses.update(responses)
        for name in responses:
            self._monkeypatch.setattr(keeper, name, functools.partial(self.call, name))

    def made(self, *names):
        """Return the calls with these names, in order."""
        return [call for call in self.calls if call[0] in names]

    def sleep(self, seconds):
        self.time += seconds

    def exit(self, status):
        raise Exit(status)

    def lookup(self, table, path):
        if path not in table:
            raise FileNotFoundError(path)
        return table[path]

    def open(self, path, mode, buffering=-1):
        assert mode == "rb"
        return io.BytesIO(self.lookup(self.files, path))

    def list_folder(self, folder):
        inside = [path[len(folder) + 1 :] for path in (*self.files, *self.links) if path.startswith(folder + "/")]
        if not inside:
            raise FileNotFoundError(folder)
        return list(dict.fromkeys(path.partition("/")[0] for path in inside))

    def add(self, pid, parent=1, command="sh", state="S", name="python3", inner_pid="", flags=0):
        """Add a process. One with an `inner_pid` runs in a container."""
        self.files[f"/proc/{pid}/stat"] = f"{pid} (odd) name) {state} {parent} 77 0 0 0 {flags}".encode()
        self.files[f"/proc/{pid}/comm"] = f"{name}\n".encode()
        self.files[f"/proc/{pid}/cmdline"] = f"{command} ".replace(" ", "\0").encode()
        self.files[f"/proc/{pid}/status"] = f"NSpid:\t{pid}\t{inner_pid}\n".encode()

    def listen(self, port=9000):
        self.files["/proc/self/net/tcp"] = f"0: 0200007F:{port:04X} 0:0 0A".encode()

    def remove(self, pid):
        self.files = {path: content for path, content in self.files.items() if not path.startswith(f"/proc/{pid}/")}


@pytest.fixture
def system(monkeypatch):
    return System(monkeypatch)


def prctl(option, value):
    return ("prctl", option, value, 0, 0, 0)


def exit_status(function, *arguments):
    with pytest.raises(Exit) as stop:
        function(*arguments)
    return stop.value.args[0]


def test_a_log_line_has_a_time_and_a_full_disk_is_ignored(system):
    system.responses.update(strftime=lambda pattern: f"<{pattern}>", write=OSError())
    system.log("hello")
    assert system.made("write") == [("write", 2, b"<%F %T> keeper: hello\n")]


# --- processes ---


def test_processes_are_read_from_proc(system):
    system.files["/proc/self/stat"] = b""
    for pid, parent, state in ((30, 7, "R"), (7, 1, "T"), (9, 7, "S"), (8, 7, "Z")):
        system.add(pid, parent, state=state)
    assert keeper.all_pids() == [7, 8, 9, 30] and keeper.children(7) == [9, 30] and keeper.name_of(7) == b"python3"
    assert keeper.state_and_parent(7) == ("T", 1) and keeper.state_and_parent(99) == ("Z", 0)
    system.add(31, 9, "/usr/bin/nvidia-smi")
    assert keeper.has_jobs(7) and not keeper.has_jobs(9)


def test_only_this_nodes_unkept_root_orchestrator_on_the_port_is_found(system):
    system.add(10, 1, ORCHESTRATOR, inner_pid="3")
    system.add(11, 1, ORCHESTRATOR.replace("9000", "9001"))
    system.add(12, SELF, name="keeper-copy")
    system.add(13, 12, ORCHESTRATOR)
    system.add(14, 13, ORCHESTRATOR)
    assert keeper.find_orchestrator(9000) is None
    system.add(15, 11, ORCHESTRATOR)
    assert keeper.find_orchestrator(9000) == 15 and keeper.is_orchestrator(11)


@pytest.mark.parametrize(
    ("command", "rows", "descriptor", "expected"),
    [
        (ORCHESTRATOR, "0 1 2 0A 4 5 6 7 8 99", "socket:[99]", False),
        (ORCHESTRATOR, "0 1 2 01 4 5 6 7 8 99", "socket:[99]", True),
        (ORCHESTRATOR, "0 1 2 0A 4 5 6 7 8 98\n0 1 2 0A 4 5 6 7 8", "socket:[99]", True),
        (ORCHESTRATOR, "", "socket:[99]", False),
        (ORCHESTRATOR, "header", None, False),
        ("sh start", "header", "/dev/null", False),
    ],
)
def test_it_takes_proof_that_an_orchestrator_has_no_listening_socket(system, command, rows, descriptor, expected):
    system.add(7, 1, command)
    system.files["/proc/7/net/tcp6"] = rows.encode()
    system.links.update({"/proc/7/fd/3": descriptor} if descriptor else {})
    assert keeper.listens_nowhere(7) is expected


@pytest.mark.parametrize(
    ("row", "taken"), [("0: 0200007F:2328 0:0 0A", True), ("0: 0:2328 0:0 01", False), ("0: 0:2329 0:2328 0A", False)]
)
def test_a_listener_on_any_address_takes_the_port(system, row, taken):
    system.files["/proc/self/net/tcp6"] = f"heading\n{row}".encode()
    assert keeper.is_port_taken(9000) is taken


@pytest.mark.parametrize(("load", "overloaded"), [(3.0, False), (3.5, True)])
def test_an_unknown_number_of_cores_counts_as_one(system, load, overloaded):
    system.responses["getloadavg"] = (load, 0, 0)
    assert keeper.is_overloaded() is overloaded


def test_the_orphaned_fork_of_an_orchestrator_only_counts_while_the_port_is_taken(system):
    system.add(7, 1, ORCHESTRATOR, flags=0x400040)
    assert keeper.find_orchestrator(9000) is None
    system.listen()
    assert keeper.find_orchestrator(9000) == 7


def test_a_fork_closes_descriptors_of_any_number(system):
    system.links.update({f"/proc/self/fd/{number}": "" for number in (0, 2, 3, 11, 5000)})
    system.responses["close"] = OSError()
    keeper.close_descriptors(kept=11)
    assert system.made("close") == [("close", 3), ("close", 5000)]


# --- hangs ---


def test_a_new_process_and_a_response_both_clear_the_counters():
    for clear in (lambda detector: detector.reset(START), keeper.HangDetector.responded):
        detector = keeper.HangDetector()
        detector.failures, detector.silent_seconds = 2, 50.0
        clear(detector)
        assert (detector.failures, detector.silent_seconds) == (0, 0)


@pytest.mark.parametrize(("healthy_seconds", "restarts"), [(3600, 1), (3601, 0)])
def test_only_time_with_responses_resets_the_doubled_limit(healthy_seconds, restarts):
    detector = keeper.HangDetector()
    detector.restarted(START)
    detector.silent_seconds = 100.0
    detector.is_hung(START + healthy_seconds + 100, 180, excused=True)
    assert detector.restarts == restarts


class Probe:
    def __init__(self, *address):
        self.address, self.response, self.closed = address, None, False

    def sendall(self, request):
        assert request.startswith(b"GET /health ")

    def recv(self, size):
        assert size > 0
        if isinstance(self.response, Exception):
            raise self.response  # pylint: disable=raising-bad-type
        return self.response

    def getsockopt(self, _level, _option, size):
        return bytes(size)

    def fileno(self):
        assert not self.closed
        return id(self)

    def close(self):
        self.closed = True


class Watched:
    def __init__(self, system):
        self.system, self.probes, self.health = system, [], keeper.HealthWatch(SCRIPT)
        system.add(7, 1, ORCHESTRATOR)
        system.responses.update(create_connection=self.connect)
        system.replace(is_overloaded=False, save_incident=None, readable=self.readable)

    def connect(self, *address):
        self.probes.append(Probe(*address))
        return self.probes[-1]

    def readable(self, descriptors, timeout):
        assert timeout == 0
        return [id(probe) for probe in self.probes if id(probe) in descriptors and probe.response is not None]

    def check(self, *intervals, pid=7):
        """Check after each interval. Return whether the last check has killed the orchestrator."""
        for seconds in intervals:
            self.system.sleep(seconds)
            killed = self.health.check(pid)
        return killed

    @property
    def failures(self):
        return self.health._detector.failures


@pytest.fixture
def watched(system):
    return Watched(system)


def test_a_probe_starts_at_once_and_then_every_fifteen_seconds(watched):
    watched.check(0)
    watched.probes[0].response = b"H"
    watched.check(5, 9)
    assert [(probe.address, probe.closed) for probe in watched.probes] == [(PROBE, True)]
    watched.check(1)
    assert len(watched.probes) == 2


def test_a_probe_fails_after_fifty_seconds_but_a_late_response_still_counts(watched):
    watched.check(0, 49)
    assert watched.failures == 0
    watched.check(1, 0, 50, 0, 50)
    assert watched.failures == 3 and not any(probe.closed for probe in watched.probes)
    watched.probes[0].response, watched.probes[1].response = ConnectionResetError(), b""
    watched.check(0)
    assert watched.failures == 3 and [probe.closed for probe in watched.probes] == [True, True, False, False]
    watched.probes[2].response = b"H"
    watched.check(0)
    assert watched.failures == 0


def test_eight_late_probes_stay_open_until_the_process_changes(watched):
    watched.check(*[0, 50] * 9, 0)
    assert [probe.closed for probe in watched.probes] == [True, *[False] * 9]
    watched.check(0, pid=8)
    assert [probe.closed for probe in watched.probes] == [*[True] * 10, False]


@pytest.mark.parametrize(
    ("error", "state", "has_no_socket", "failures"),
    [
        (ConnectionRefusedError(), "S", False, 0),
        (ConnectionRefusedError(), "S", True, 1),
        (ConnectionRefusedError(), "T", False, 1),
        (TimeoutError(), "S", False, 1),
    ],
)
def test_a_first_refusal_only_counts_if_the_orchestrator_cannot_serve(watched, error, state, has_no_socket, failures):
    watched.system.add(7, 1, ORCHESTRATOR, state)
    watched.system.replace(listens_nowhere=lambda pid: {7: has_no_socket}[pid])
    watched.system.responses["create_connection"] = error
    watched.check(0)
    assert watched.failures == failures


def test_a_hung_orchestrator_is_logged_and_may_exit_just_before_the_kill(watched):
    watched.system.responses.update(create_connection=TimeoutError(), kill=ProcessLookupError())
    watched.system.files[SCRIPT] = b"KEEPER_HANG_SECONDS=20\n"
    assert not watched.check(0, 300) and not watched.check(5) and watched.check(10)
    assert watched.system.logged == ["killing orchestrator 7: no response for 25 s (state S)"]
    assert watched.system.made("save_incident", "kill") == [("save_incident", 7, "S", 25), ("kill", 7, SIGKILL)]


@pytest.mark.parametrize(("state", "seconds"), [("Z", 0), ("D", 5)])
def test_the_keeper_waits_at_most_five_seconds_for_an_incident_to_be_saved(system, state, seconds):
    system.add(40, SELF, state=state)
    system.responses.update(fork=40, sleep=lambda pause: system.sleep(0.5 if 0 < pause < 0.1 else None))
    keeper.save_incident(7, "S", 180.4)
    assert system.time - START == seconds


@pytest.mark.parametrize("owner", [0, 1001])
def test_an_incident_is_saved_privately_and_atomically_with_the_orchestrators_rights(system, owner):
    system.files.update({"/proc/7/wchan": b"futex\xff", "/proc/7/fd/2": b"last line\n"})
    system.links["/proc/7/cwd"] = "/srv"
    system.replace(close_descriptors=None)
    system.responses.update(fork=0, time=123.0, urandom=bytes, open=9)
    system.responses["stat"] = {"/proc/7": types.SimpleNamespace(st_uid=owner, st_gid=1002)}.__getitem__
    assert exit_status(keeper.save_incident, 7, "D", 180.4) == 0
    path = "/srv/logs/keeper_incident.json"
    temporary = f"{path}.{'00' * 8}"
    names = ("prctl", "close_descriptors", "setgroups", "setgid", "setuid", "makedirs", "open", "rename")
    assert system.made(*names) == [
        prctl(keeper.SET_NAME, b"keeper-copy"),
        ("close_descriptors",),
        *([("setgroups", []), ("setgid", 1002), ("setuid", 1001)] if owner else []),
        ("makedirs", "/srv/logs", True),
        ("open", temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600),
        ("rename", temporary, path),
    ]
    ((_name, descriptor, content),) = system.made("write")
    expected = {"format": 1, "time": 123.0, "state": "D", "wait_channel": "futex\ufffd", "silent_seconds": 180}
    assert descriptor == 9 and json.loads(content) == {**expected, "log": ["last line"], "traceback": []}
    assert system.made("prctl") == [prctl(keeper.SET_NAME, keeper.ADOPTER_NAME)]


def test_an_incident_that_cannot_be_saved_is_logged(system):
    system.replace(close_descriptors=None)
    system.responses.update(fork=0, stat=OSError("gone"))
    assert exit_status(keeper.save_incident, 7, "S", 1) == 0
    assert system.logged == ["could not save the state of orchestrator 7: gone"]


@pytest.mark.parametrize(
    ("content", "lines"),
    [
        (None, []),
        (b"first\n\xff", ["first", "\ufffd"]),
        (b"old\n" + b"new\n" * 20, ["new"] * 20),
        (b"x" * 8187 + b"\nlast", ["x" * 8187, "last"]),
        (b"x" * 8188 + b"\nlast", ["last"]),
    ],
    ids=["no file", "short", "many lines", "8 KiB", "cut line"],
)
def test_the_tail_of_a_log_has_at_most_twenty_whole_lines(system, content, lines):
    system.files.update({"/proc/7/fd/2": content} if content else {})
    assert keeper.log_tail(7) == lines


def test_the_tail_of_a_growing_log_is_bounded(system):
    system.files["/proc/7/fd/2"], system.responses["getsize"] = b"x" * 20_000, 100
    assert keeper.log_tail(7) == ["x" * 8192]


def test_a_log_that_disappears_has_no_tail(system):
    system.responses["isfile"] = True
    assert keeper.log_tail(7) == []


# --- the adopter ---


@pytest.mark.parametrize(
    ("readers_only", "opened", "names"), [(True, [2, 7], ["b", "held", "d"]), (False, [1, 2], ["a", "b"])]
)
def test_the_adopter_opens_each_pipe_of_a_job_once(system, readers_only, opened, names):
    own = ["/dev/null", "/dev/null", "pipe:log"]
    theirs = ["/dev/null", "pipe:a", "pipe:b", "pipe:log", "pipe:c", "pipe:gone", "pipe:held", "pipe:d"]
    for pid, targets in (("self", own), (7, theirs)):
        system.links.update({f"/proc/{pid}/fd/{number}": target for number, target in enumerate(targets)})
    modes = {f"/proc/7/fd/{number}": stat.S_IWUSR if number in (1, 4) else stat.S_IRUSR for number in range(8)}
    del modes["/proc/7/fd/5"]
    system.responses.update(lstat=lambda path: types.SimpleNamespace(st_mode=system.lookup(modes, path)))
    system.responses["open"] = lambda path, flags: int(path[-1]) + 20 if flags == os.O_RDONLY | os.O_NONBLOCK else None
    held = {"pipe:held": 19}
    assert keeper.hold_pipes(7, held, readers_only) == {f"pipe:{name}" for name in names}
    assert held == {"pipe:held": 19, **{theirs[number]: number + 20 for number in opened}}
    assert keeper.hold_pipes(8, held, readers_only) == set()


def test_a_read_end_is_only_checked_again_once_its_descriptor_has_another_pipe(system):
    system.links.update({f"/proc/self/fd/{number}": "/dev/null" for number in range(3)})
    system.links["/proc/7/fd/3"] = "pipe:a"
    modes = (types.SimpleNamespace(st_mode=mode) for mode in (stat.S_IRUSR, stat.S_IWUSR, stat.S_IWUSR))
    system.responses["lstat"] = modes
    held, read_ends = {}, {}
    assert [keeper.hold_pipes(7, held, True, read_ends) for _search in range(2)] == [{"pipe:a"}] * 2
    system.links["/proc/7/fd/3"] = "pipe:b"
    assert [keeper.hold_pipes(7, held, True, read_ends) for _search in range(2)] == [set()] * 2
    assert list(held) == ["pipe:a"]


@pytest.mark.parametrize(
    ("exits", "expected"),
    [
        ([ChildProcessError()], (None, False)),
        ([(8, 0), (0, 0)], (None, True)),
        ([(7, 3 << 8), (8, 0), ChildProcessError()], (3, False)),
        ([(7, SIGKILL), (0, 0)], (137, True)),
    ],
)
def test_all_children_are_reaped_and_the_orchestrators_status_is_returned(system, exits, expected):
    system.responses["waitpid"] = iter(exits)
    assert keeper.reap(7) == expected and system.calls == [("waitpid", -1, os.WNOHANG)] * len(exits)


def test_the_orchestrator_starts_with_unblocked_signals_and_dies_with_its_adopter(system):
    system.responses.update(fork=iter([7, 0]), execv=OSError("denied"))
    assert keeper.execute(SCRIPT) == 7 and exit_status(keeper.execute, SCRIPT) == 127
    assert system.made("prctl", "pthread_sigmask", "setrlimit", "execv") == [
        prctl(keeper.SET_PARENT_DEATH_SIGNAL, SIGKILL),
        ("pthread_sigmask", signal.SIG_UNBLOCK, keeper.SIGNALS),
        ("setrlimit", keeper.resource.RLIMIT_NOFILE, keeper.FILE_LIMITS),
        ("execv", SCRIPT, [SCRIPT]),
    ]
    assert system.logged == [f"{SCRIPT} can't be started: denied"]


@pytest.mark.parametrize("keeper_exits", [False, True])
def test_the_adopter_reports_to_the_keeper_and_kills_the_orchestrator_without_one(system, keeper_exits):
    system.add(7, SELF, ORCHESTRATOR, "Z")
    system.replace(execute=7, reap=iter([(None, True), (0, False)]), hold_pipes=set(), copy_output=None)
    system.responses.update(getppid=1 if keeper_exits else 4, kill=iter([*[None] * keeper_exits, ProcessLookupError()]))
    keeper.adopt(SCRIPT, 11, 4)
    wait = [("sigtimedwait", keeper.SIGNALS, keeper.PIPE_TICK), ("reap", 7)]
    assert system.made("prctl", "execute", "write", "sigtimedwait", "reap", "kill", "copy_output") == [
        prctl(keeper.SET_NAME, b"keeper-copy"),
        prctl(keeper.SET_CHILD_SUBREAPER, 1),
        prctl(keeper.SET_PARENT_DEATH_SIGNAL, SIGCHLD),
        *[("execute", SCRIPT), ("write", 11, b"7\n"), *wait, *[("kill", 7, SIGKILL)] * keeper_exits, *wait],
        *[("write", 11, b"0 0\n"), ("kill", 4, SIGCHLD), ("copy_output", [], ANY)],
    ]


@pytest.mark.parametrize("is_exiting", [False, True])
def test_the_adopter_serves_the_pipes_that_nobody_else_reads(system, is_exiting):
    """The orchestrator stops reading the pipe 21. Job 9 reads the pipe 23 of job 8."""
    searches = iter([(7, True, [20, 21]), (7, True, [20]), (8, False, [23]), (9, False, [24]), (10, False, [])])

    def hold_pipes(pid, held, readers_only, read_ends=None):
        *expected, descriptors = next(searches)
        assert [pid, readers_only] == expected
        held.update({f"pipe:{number}": number for number in descriptors})
        return {f"pipe:{number}" for number in descriptors}

    system.files["/proc/7/cmdline"] = b"" if is_exiting else b"python"
    for job in (8, 9, 10):
        system.add(job, SELF)
    system.links.update({"/proc/8/fd/0": "/dev/null", "/proc/9/fd/0": "pipe:23"})
    system.replace(execute=7, reap=iter([(None, True)] * 2 + [(3, True)]), hold_pipes=hold_pipes, copy_output=None)
    system.responses["getppid"] = 4
    keeper.adopt(SCRIPT, 11, 4)
    closed, served = ([23], [20, 21, 24]) if is_exiting else ([21, 23], [20, 24])
    closings = [("close", number) for number in closed]
    assert system.made("close", "copy_output") == [*closings, ("copy_output", served, ANY)]
    assert system.made("write")[-1] == ("write", 11, b"3 1\n")


def test_the_journal_gets_the_script_of_a_killed_job_and_not_its_arguments(system):
    system.add(8, SELF, "python3 /r/scripts/train.py --token secret")
    system.replace(execute=7, reap=iter([(1, True)]), hold_pipes=set(), record=None)
    system.replace(copy_output=lambda _pipes, killed: [killed(8), killed(9)])
    system.responses["getppid"] = 4
    keeper.adopt(SCRIPT, 11, 4)
    assert [call[1:] for call in system.made("record")] == [(SCRIPT, "lost_jobs", 8, "train.py")]


def test_the_output_of_jobs_is_copied_until_the_last_one_exits(system):
    system.replace(reap=iter([(None, True)] * 4 + [(None, False)]))
    system.replace(readable=lambda pipes, _timeout: list(pipes))
    system.responses["read"] = iter([b"step", BlockingIOError(), b""])
    pipes = [20]
    keeper.copy_output(pipes, print)
    assert system.made("readable") == [("readable", pipes, keeper.TICK)] * 3 and pipes == []
    assert system.made("close") == [("close", 20)]
    assert system.made("read") == [("read", 20, 65536)] * 3 and system.made("write")[0] == ("write", 1, b"step")
    assert system.made("sigtimedwait") == [("sigtimedwait", keeper.SIGNALS, keeper.TICK)]


def start_child(system, *chunks):
    reads = iter(chunks)

    def read(descriptor, size):
        assert descriptor == 10 and size > 0
        return next(reads, b"")

    system.responses.update(pipe=(10, 11), fork=6, read=read)
    return keeper.Child(SCRIPT)


def test_the_adopter_inherits_no_descriptor_but_its_pipe_and_logs_a_failure(system):
    system.responses.update(pipe=(10, 11), fork=0)
    system.replace(adopt=ValueError("a defect"), close_descriptors=None)
    assert exit_status(keeper.Child, SCRIPT) == 0
    assert system.made("close_descriptors", "adopt") == [("close_descriptors", 11), ("adopt", SCRIPT, 11, SELF)]
    assert system.logged == ["the adopter has failed, so jobs may be lost: ValueError('a defect')"]


@pytest.mark.parametrize(
    ("chunks", "ready", "pid", "result"),
    [
        ([b"1", b"7\n", b"3 1\n"], False, 17, None),
        ([b"17\n", b"3 1\n"], True, 17, (3, True)),
        ([b"17\n0 0\n"], False, 17, (0, False)),
        ([], True, 0, (137, False)),
    ],
    ids=["running", "exited with jobs", "exited at once", "adopter killed"],
)
def test_the_keeper_reads_the_adopters_reports(system, chunks, ready, pid, result):
    child = start_child(system, *chunks)
    system.replace(readable=[10] * ready)
    assert child.pid == pid and child.exited() == result
    assert system.made("close") == [("close", 11), *[("close", 10)] * bool(result)]
    assert system.made("readable") in ([], [("readable", [10], 0)])


@pytest.mark.parametrize(
    ("command", "for_restart", "number"),
    [(None, True, SIGTERM), ("sleep 1", True, SIGKILL), ("tailscaled", False, SIGTERM), ("cmaes.py", False, SIGKILL)],
)
def test_an_orchestrator_with_jobs_is_killed_so_that_it_cannot_kill_them(system, command, for_restart, number):
    child = start_child(system, b"7\n")
    system.add(6, SELF, name="keeper-copy")
    system.add(7, 6, ORCHESTRATOR)
    if command:
        system.add(8, 7, command)
    system.responses["kill"] = iter([None, ProcessLookupError()])
    child.stop(for_restart)
    assert system.made("kill") == [("kill", 7, number), ("kill", 7, SIGCONT)]


@pytest.mark.parametrize(("report", "parent"), [(b"7\n", "sshd"), (b"", "keeper-copy")], ids=["reused PID", "no PID"])
def test_no_other_process_is_signalled(system, report, parent):
    child = start_child(system, report)
    system.add(6, name=parent)
    system.add(child.pid, 6)
    child.stop(True)
    assert not system.made("kill")


# --- containers ---


def test_a_second_keeper_in_a_container_exits(system):
    system.responses.update(open=9, flock=BlockingIOError())
    with pytest.raises(SystemExit) as stop:
        keeper.enter_container("root")
    assert stop.value.code == keeper.ALREADY_RUNNING
    lock = ("flock", 9, fcntl.LOCK_EX | fcntl.LOCK_NB)
    assert system.calls == [("open", os.path.dirname(keeper.__file__), os.O_RDONLY), lock]


@pytest.mark.parametrize(
    ("session", "container", "uid", "expected"),
    [
        ({b"PATH": b"/bin", b"SSH": b"1"}, b"GPUS=a=b\0junk\0", 0, {b"PATH": b"/bin", b"GPUS": b"a=b"}),
        ({}, b"GPUS=1", 0, {b"PATH": b"", b"GPUS": b"1"}),
        ({b"PATH": b"/bin"}, b"PATH=/opt", 1001, {b"PATH": b"/opt"}),
        ({b"SSH": b"1"}, b"", 1001, {b"SSH": b"1"}),
    ],
)
def test_in_a_container_the_keeper_takes_its_variables_and_becomes_the_user(system, session, container, uid, expected):
    keeper.os.environb, keeper.os.environ, system.files["/proc/1/environ"] = dict(session), {}, container
    system.responses["getpwnam"] = {"ring": types.SimpleNamespace(pw_dir="/home/ring", pw_uid=uid, pw_gid=1002)}.get
    keeper.enter_container("ring")
    assert keeper.os.environb == expected and keeper.os.environ == {
        "HOME": "/home/ring",
        "USER": "ring",
        "LOGNAME": "ring",
    }
    changes = [("initgroups", "ring", 1002), ("setgid", 1002), ("setuid", 1001)]
    assert system.made("initgroups", "setgid", "setuid") == (changes if uid else [])


@pytest.mark.parametrize(
    ("kind", "excess", "cut"), [(stat.S_IFREG, 1, True), (stat.S_IFREG, 0, False), (stat.S_IFIFO, 1, False)]
)
def test_only_a_log_file_above_its_limit_is_cut(system, monkeypatch, kind, excess, cut):
    monkeypatch.setattr(keeper, "LOG_KEPT", 4)
    system.files["/proc/self/fd/1"] = b"the oldest and the last"
    system.responses["fstat"] = {1: types.SimpleNamespace(st_mode=kind, st_size=keeper.LOG_LIMIT + excess)}.get
    system.responses["write"] = OSError()
    keeper.shorten_log()
    assert system.made("truncate", "write") == ([("truncate", 1, 0), ("write", 1, b"last")] if cut else [])


# --- the two modes ---


class Scenario:
    """Runs a mode of the keeper. `events` maps seconds to a signal or a function; `history` is what the keeper did."""

    def __init__(self, system):
        self.system, self.events, self.history, self.checked = system, {}, [], []
        self.stopping = []
        self.pid, self.result, self.hung, self.stop_result = 99, None, False, (0, False)
        system.responses.update(sleep=self.wait)
        system.replace(next_signal=self.wait)
        system.replace(Child=self.start, HealthWatch={SCRIPT: self}.get, enter_container=None, shorten_log=None)
        system.add(SELF)

    @property
    def elapsed(self):
        return self.system.time - START

    def wait(self, timeout):
        assert self.elapsed < 200, "the keeper never returns"
        moment = min([self.elapsed + timeout, *self.events])
        self.system.time = START + moment
        event = self.events.pop(moment, None)
        if callable(event):
            event = event()
        return event or 0

    def crash(self, status=3, has_jobs=False):
        def event():
            self.result = status, has_jobs
            return SIGCHLD

        return event

    # These methods stand in for Child and HealthWatch.

    def start(self, script):
        assert script == SCRIPT
        self.pid += 1
        self.history.append((self.elapsed, "start"))
        return self

    def stop(self, for_restart):
        self.history.append((self.elapsed, {True: "reload", False: "stop"}[for_restart]))
        self.result = self.stop_result

    def exited(self):
        result, self.result = self.result, None
        return result

    def note_gone(self, pid):
        self.system.call("note_gone", pid)

    def settings(self):
        return 9000, 180.0

    def check(self, pid, is_stopping=False):
        assert not is_stopping or self.history[-1][1] != "start" or self.hung
        self.stopping.append(is_stopping)
        self.checked.append((self.elapsed, pid))
        hung, self.hung = self.hung, False
        if hung:
            self.result = 137, False
        return hung


@pytest.fixture
def scenario(system):
    return Scenario(system)


@pytest.mark.parametrize("user", [None, "ring"])
def test_without_jobs_the_keeper_exits_with_the_orchestrators_status(scenario, system, user):
    scenario.events = {12: scenario.crash()}
    assert keeper.keep(SCRIPT, user) == 3 and scenario.history == [(0, "start")]
    assert scenario.checked == [(5, 100), (10, 100)] and len(system.made("waitpid")) == 3
    assert system.made("enter_container", "prctl", "pthread_sigmask", "shorten_log") == [
        *[("enter_container", "ring")] * bool(user),
        prctl(keeper.SET_NAME, b"keeper-main"),
        ("pthread_sigmask", signal.SIG_BLOCK, keeper.SIGNALS),
        *[("shorten_log",)] * 3 * bool(user),
    ]


@pytest.mark.parametrize("offset", [0, 0.5])
@pytest.mark.parametrize("whose", ["its own", "an earlier orchestrator's"])
def test_with_jobs_the_keeper_starts_the_next_orchestrator_after_ten_seconds(scenario, system, whose, offset):
    system.add(6, SELF, name="keeper-copy")
    if whose != "its own":
        system.add(8, 6, "train.py")
    scenario.events = {2: scenario.crash(has_jobs=whose == "its own"), 3 - offset: SIGCHLD, 20: SIGTERM}
    assert keeper.keep(SCRIPT) == 0 and scenario.history == [(0, "start"), (12 + offset, "start"), (20, "stop")]


def test_an_adopter_without_children_has_no_jobs(system):
    system.add(6, SELF, name="keeper-copy")
    assert not keeper.adopters_have_jobs()


def test_a_reload_restarts_at_once_and_does_not_outlive_its_restart(scenario):
    scenario.events = {2: SIGHUP, 4: scenario.crash()}
    assert keeper.keep(SCRIPT) == 3 and scenario.history == [(0, "start"), (2, "reload"), (2, "start")]


def test_signals_end_the_pause_between_two_orchestrators(scenario):
    scenario.events = {2: scenario.crash(has_jobs=True), 4: SIGHUP, 5: scenario.crash(has_jobs=True), 7: SIGTERM}
    assert keeper.keep(SCRIPT) == 0 and scenario.history == [(0, "start"), (4, "start")] and scenario.elapsed == 7


def test_the_health_check_learns_of_a_stop_that_the_orchestrator_ignores(scenario):
    scenario.stop_result = None
    scenario.events = {7: SIGTERM, 9: scenario.crash()}
    assert keeper.keep(SCRIPT) == 0 and scenario.stopping == [False, True]


def test_a_pending_stop_wins_over_a_reload_and_a_hang(scenario):
    scenario.stop_result = None
    scenario.events = {2: SIGTERM, 3: SIGHUP, 4: lambda: setattr(scenario, "hung", True)}
    assert keeper.keep(SCRIPT) == 0 and scenario.history == [(0, "start"), (2, "stop"), (3, "stop")]


def test_the_keeper_stays_after_it_has_killed_a_hung_orchestrator(scenario):
    scenario.events = {4: lambda: setattr(scenario, "hung", True), 10: SIGTERM}
    assert keeper.keep(SCRIPT) == 0 and scenario.history == [(0, "start"), (9, "start"), (10, "stop")]


def test_the_keeper_watches_another_orchestrator_until_it_exits(scenario, system):
    system.add(7, 1, ORCHESTRATOR)
    scenario.events = {2.5: lambda: system.remove(7), 4: SIGTERM}
    assert keeper.keep(SCRIPT) == 0 and scenario.history == [(2.5, "start"), (4, "stop")]
    assert scenario.checked == [(1, 7), (2, 7), (2.5, 7)]
    assert system.logged[0] == "orchestrator 7 holds the port; taking over when it exits" and len(system.logged) == 2


@pytest.mark.parametrize("has_started", [False, True])
def test_a_new_keeper_lets_its_service_retire_a_supervisor_before_it_takes_over(scenario, system, has_started):
    def start_other():
        system.add(7, 6, ORCHESTRATOR)

    scenario.events = {15: lambda: system.remove(7), 20: SIGTERM}
    if has_started:
        scenario.events.update({1: scenario.crash(has_jobs=True), 2: start_other})
    else:
        start_other()
    assert keeper.keep(SCRIPT) == 0
    assert scenario.history == [(0, "start"), (15, "start"), (20, "stop")] * has_started
    assert scenario.elapsed == (20 if has_started else 15)


def test_a_waiting_keeper_exits_a_minute_after_its_start_script_is_gone(scenario, system):
    system.add(7, 1, ORCHESTRATOR)
    scenario.events = {5.5: lambda: system.files.pop(SCRIPT) and None}
    assert keeper.keep(SCRIPT) == 0 and scenario.elapsed == 65.5 and not scenario.history


def test_in_maintenance_the_keeper_stays_and_neither_starts_nor_reloads(scenario, system):
    maintenance = "/etc/ringrift/maintenance"
    scenario.events = {
        1: lambda: system.files.update({maintenance: b""}),
        2: SIGHUP,
        3: scenario.crash(),
        100: lambda: system.files.pop(maintenance) or None,
        101: lambda: system.files.update({maintenance: b""}),
        102: SIGTERM,
    }
    assert keeper.keep(SCRIPT) == 0 and scenario.history == [(0, "start"), (100, "start"), (102, "stop")]
    assert sum("no orchestrator is started" in line for line in system.logged) == 1


def test_the_watchdog_of_the_unit_is_fed_only_without_an_orchestrator_or_in_maintenance(scenario, system):
    fed = []
    system.replace(feed_watchdog=lambda: fed.append(scenario.elapsed))
    system.add(7, 1, ORCHESTRATOR)
    maintenance = {"/etc/ringrift/maintenance": b""}
    scenario.events = {2: lambda: system.remove(7), 20: lambda: system.files.update(maintenance), 21: SIGTERM}
    keeper.keep(SCRIPT)
    assert fed == [1, 2, 20, 21]


@pytest.mark.parametrize("error", [None, OSError("not found")])
def test_the_watcher_starts_the_service_once_a_minute_while_no_orchestrator_runs(scenario, system, error):
    def spawn(*arguments):
        scenario.history.append((scenario.elapsed, *arguments))
        if error:
            raise error

    system.add(6, 1, ORCHESTRATOR.replace("9000", "9001"))
    system.add(7, 1, ORCHESTRATOR)
    keeper.os.environ, system.responses["posix_spawnp"] = {"PATH": "/bin"}, spawn
    scenario.events = {10: lambda: system.remove(7), 75: lambda: system.files.pop(SCRIPT)}
    assert keeper.watch(SCRIPT, "systemctl", "start") == 0 and scenario.checked == [(0, 7), (5, 7)]
    assert scenario.history == [
        (seconds, "systemctl", ["systemctl", "start"], {"PATH": "/bin"}) for seconds in (10, 70)
    ]
    lines = ["no orchestrator runs; starting the service", *["systemctl can't be started: not found"] * bool(error)]
    assert system.logged == lines * 2 and system.made("prctl") == [prctl(keeper.SET_NAME, b"keeper-watch")]


@pytest.mark.parametrize("obstacle", ["no command", "port taken", "maintenance"])
def test_the_watcher_starts_nothing_without_a_command_or_a_free_port_or_in_maintenance(scenario, system, obstacle):
    takeover = () if obstacle == "no command" else ("start",)
    system.listen(9000 if obstacle == "port taken" else 1)
    system.files.update({"/etc/ringrift/maintenance": b""} if obstacle == "maintenance" else {})
    scenario.events = {10: lambda: system.files.pop(SCRIPT)}
    assert keeper.watch(SCRIPT, *takeover) == 0 and not system.made("posix_spawnp")


def test_the_watcher_exits_when_its_orchestrator_is_gone_and_a_keeper_runs(scenario, system):
    system.add(7, 1, ORCHESTRATOR)
    system.add(20, name="keeper-main", state="Z")
    system.add(21, name="keeper-main", inner_pid="1")
    scenario.events = {5: lambda: system.add(22, name="keeper-main"), 15: lambda: system.remove(7)}
    assert keeper.watch(SCRIPT, "start") == 0 and scenario.elapsed == 15 and not system.made("posix_spawnp")


@pytest.mark.parametrize(("threads", "functions"), [(3, ["blocks"]), (105, [])])
def test_a_traceback_is_never_that_of_another_thread(tmp_path, threads, functions):
    program = (
        "import threading, time\n"
        "def blocks(): print(flush=True); time.sleep(60)\n"
        f"for _ in range({threads}): threading.Thread(target=time.sleep, args=[60], daemon=True).start()\n"
        "blocks()"
    )
    command = [sys.executable, "-X", "faulthandler", "-c", program]
    with open(tmp_path / "log", "wb") as log, subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log) as process:
        try:
            process.stdout.readline()
            assert [line.split()[-1] for line in keeper.abort(process.pid)[:1]] == functions
        finally:
            process.kill()


def test_an_exit_by_the_orchestrators_own_watchdog_is_not_blamed_on_an_earlier_exception():
    reason = "[Watchdog] Event loop appears blocked, triggering restart"
    assert keeper.last_error(["ConnectionResetError: x", f"2026-01-25 03:00:00,1 - p2p - ERROR - {reason}"]) == reason
