# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps RingRift's orchestrator running, and keeps its jobs alive when it restarts.

    keeper START_SCRIPT [USER]                  run the orchestrator; SIGHUP restarts it, and SIGTERM stops it
    keeper --watch START_SCRIPT [COMMAND...]    watch an orchestrator that already runs; run COMMAND when it is gone

Without the keeper, a graceful stop kills the jobs that the orchestrator knows, a print kills those whose pipe has no
reader, and the next start kills those whose parent is PID 1. So each orchestrator runs below an *adopter*, a fork of
the keeper that adopts its jobs, reads their output, and exits with the last of them, even if the keeper exits first.

The keeper acts only on its own node, and in maintenance it neither starts nor kills an orchestrator. It is one file
that needs only Python, because a service's PATH may be empty.
"""

from __future__ import annotations

import contextlib
import ctypes
import fcntl
import json
import os
import pwd
import re
import resource
import select
import shlex
import signal
import socket
import stat
import struct
import sys
import time
import typing as t

# The collection reads this line. Raise it if running keepers should be replaced by this version.
REVISION = 2
SIGNALS = (signal.SIGHUP, signal.SIGTERM, signal.SIGCHLD)
LIBC = ctypes.CDLL(None)
# The size of sigset_t in the C library.
SIGNAL_SET_BYTES = 128
# Seconds before an orchestrator that has exited by itself is started again.
PAUSE = 10
# Seconds between two checks by the keeper, and between two searches of the adopter for the pipes of new jobs.
TICK, PIPE_TICK = 5.0, 1.0
# One check in this many seconds is early. RingRift's loops run at multiples of TICK, so probes at a fixed rate would
# keep missing a stall that recurs.
SHIFT_PERIOD = 49.0
# The least seconds between two health probes, and how long each waits for its response.
PROBE_INTERVAL, PROBE_TIMEOUT = 15.0, 50.0
# This many probes stay open after their timeout, because a late response still counts.
LATE_PROBES = 8
# A restart needs this many failed probes in a row, and an orchestrator that has responded before or is this old.
MIN_FAILURES, START_GRACE = 3, 300.0
# Each restart doubles the time limit, up to this many seconds. It is reset after as long without a restart.
MAX_HANG_SECONDS = 3600.0
# Above this load per core, or this percentage of time stalled on memory or disk, a late response proves nothing.
OVERLOAD, STALLED_PERCENT = 3.0, 25.0
# The exit status of a second keeper. It ends the loop of the on-start script that has started it.
ALREADY_RUNNING = 75
# Options of prctl(2).
SET_PARENT_DEATH_SIGNAL, SET_NAME, SET_CHILD_SUBREAPER = 1, 15, 36
# Process names. The collection recognizes the roles of the keeper's processes by them.
KEEPER_NAME, ADOPTER_NAME, WATCHER_NAME = b"keeper-main", b"keeper-copy", b"keeper-watch"
# In a container, a log of more bytes is cut down to its last ones.
LOG_LIMIT, LOG_KEPT = 20 * 1024 * 1024, 1024 * 1024
# Written below the orchestrator's working directory before a hung orchestrator is killed.
INCIDENT_FILE = "logs/keeper_incident.json"
# Seconds that an aborted orchestrator gets to print its traceback.
ABORT_SECONDS = 2.0
# The journal is below the folder of logs that the start script names. It keeps this many events of each kind.
JOURNAL_FILE, JOURNAL_FORMAT, JOURNAL_EVENTS = "ringrift-p2p/journal.json", 1, 50
# Events that are at most this many seconds apart form a series.
SERIES_GAP = 3600.0
# A slower response is recorded as a stall. A healthy orchestrator blocks for a second in every 30.
STALL_SECONDS = 2.5
EXITED = "the orchestrator has exited with"
# While this file exists beside the start script, the node is in maintenance.
MAINTENANCE_FILE = "maintenance"
# A rollback stops a keeper that waits for another orchestrator. If that fails, it exits after this many seconds.
REMOVED_GRACE = 60.0
# The flag in /proc/PID/stat of a process that has forked, but has not executed a program.
FORKED_WITHOUT_EXEC = 0x40
# The limits on open files with which the keeper was started. The orchestrator gets the same.
FILE_LIMITS = resource.getrlimit(resource.RLIMIT_NOFILE)
# The command lines of children that do no work, however long they run.
NOT_WORK = re.compile(
    rb"multiprocessing\.(resource|semaphore)_tracker|_inductor[./]compile_worker"
    rb"|^([^\0]*/)?(torch_shm_manager|tailscaled?|nvidia-smi)\0"
)
WILDCARD_HOSTS = {"": "127.0.0.1", "0.0.0.0": "127.0.0.1", "*": "127.0.0.1", "::": "::1"}


def prctl(option: int, value: int | bytes) -> None:
    """Set a property of this process."""
    LIBC.prctl(option, value, 0, 0, 0)


def next_signal(seconds: float) -> int:
    """Wait for one of SIGNALS and return its number, or 0 if none has arrived.

    Python's own sigtimedwait returns an arbitrary number if its timeout passes while the process is suspended.
    """
    signals = struct.pack("L", sum(1 << (number - 1) for number in SIGNALS)).ljust(SIGNAL_SET_BYTES, b"\0")
    timeout = struct.pack("ll", *divmod(int(seconds * 10**9), 10**9))
    return max(0, int(LIBC.sigtimedwait(signals, None, timeout)))


def log(message: str) -> None:
    """Write a line to the service's log. A full disk must not stop the keeper."""
    with contextlib.suppress(OSError):
        os.write(2, f"{time.strftime('%F %T')} keeper: {message}\n".encode())


def read(path: str) -> bytes:
    """Return the content of a file, or nothing if it can't be read."""
    try:
        with open(path, "rb", buffering=0) as stream:
            return stream.read()
    except OSError:
        return b""


def readable(sources: t.Iterable[int], timeout: float) -> list[int]:
    """Return the descriptors that can be read or have been closed. Unlike select(2), this accepts high numbers."""
    poll = select.poll()
    for descriptor in sources:
        poll.register(descriptor, select.POLLIN)
    return [descriptor for descriptor, _events in poll.poll(timeout * 1000)]


def close_descriptors(kept: int = 2) -> None:
    """Close everything that a fork has inherited, except the standard streams and `kept`."""
    for descriptor in map(int, os.listdir("/proc/self/fd")):
        if descriptor > 2 and descriptor != kept:
            with contextlib.suppress(OSError):
                os.close(descriptor)


def in_maintenance(start_script: str) -> bool:
    """Return whether the node is in maintenance."""
    return os.path.lexists(os.path.join(os.path.dirname(start_script), MAINTENANCE_FILE))


def feed_watchdog() -> None:
    """Keep the unit's WatchdogSec= from killing anything while no orchestrator can, or has to, notify systemd."""
    path = os.environ.get("NOTIFY_SOCKET")
    if path and os.environ.get("WATCHDOG_USEC"):
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as connection:
            connection.sendto(b"WATCHDOG=1", socket.MSG_DONTWAIT, re.sub("^@", "\0", path))


# --- processes ---


def state_and_parent(pid: int) -> tuple[str, int]:
    """Return the state of a process and its parent. The state is Z if it has exited."""
    fields = read(f"/proc/{pid}/stat").rpartition(b")")[2].split()
    return (fields[0].decode(), int(fields[1])) if fields else ("Z", 0)


def name_of(pid: int) -> bytes:
    """Return the name of a process."""
    return read(f"/proc/{pid}/comm").strip()


def all_pids() -> list[int]:
    """Return the PIDs of all processes, in ascending order."""
    return sorted(int(name) for name in os.listdir("/proc") if name.isdigit())


def children(pid: int) -> list[int]:
    """Return the running children of a process."""
    states = ((child, *state_and_parent(child)) for child in all_pids())
    return [child for child, state, parent in states if parent == pid and state != "Z"]


def has_jobs(pid: int) -> bool:
    """Return whether a process has a child that may be a job. A child's age does not matter here."""
    return any(not NOT_WORK.search(read(f"/proc/{child}/cmdline")) for child in children(pid))


def port_in(text: bytes) -> int:
    """Return the port that a command line or a script gives to the orchestrator."""
    return int([b"8770", *re.findall(rb"--port[\s=\0]+(\d+)", text)][-1])


def address_of(pid: int) -> tuple[str, int]:
    """Return the host and the port at which an orchestrator can be reached from its own node."""
    command = read(f"/proc/{pid}/cmdline")
    host = [b"", *re.findall(rb"\0--host[=\0]([^\0]*)", command)][-1].decode(errors="replace")
    return WILDCARD_HOSTS.get(host, host), port_in(command)


def script_of(arguments: t.Sequence[str]) -> str | None:
    """Return the name of the script or module in the arguments of Python, or None if it runs neither."""
    remaining = iter(arguments)
    for argument in remaining:
        option = re.fullmatch(r"-[bBdEhiIOPqRsSuvVx?]*([cmWX])(.*)|--check-hash-based-pycs", argument, re.DOTALL)
        if option:
            value = option[2] or next(remaining, "")
            if option[1] in ("c", "m"):
                return value.rpartition(".")[2] if option[1] == "m" else None
        elif argument == "--":
            return os.path.basename(next(remaining, ""))
        elif argument == "-":
            return None
        elif not argument.startswith("-"):
            return os.path.basename(argument)
    return None


def is_orchestrator(pid: int, port: int | None = None) -> bool:
    """Return whether a process is an orchestrator, and for this port if one is given."""
    command = read(f"/proc/{pid}/cmdline")
    if not re.search(rb"p2p[_-]|ringrift", command) or port not in (None, port_in(command)):
        return False
    program, *arguments = os.fsdecode(command).rstrip("\0").split("\0")
    with contextlib.suppress(OSError):
        program = os.readlink(f"/proc/{pid}/exe")
    if not re.fullmatch(r"(python|pypy)[0-9.]*[a-z]?( \(deleted\))?", os.path.basename(program)):
        return False
    if not arguments:
        # It has changed its title.
        return b"/ringrift-p2p.service\n" in read(f"/proc/{pid}/cgroup")
    return script_of(arguments) in ("p2p_orchestrator", "p2p_orchestrator.py")


def is_fork(pid: int) -> bool:
    """Return whether a process still runs the program of the process that has created it."""
    fields = read(f"/proc/{pid}/stat").rpartition(b")")[2].split()
    return len(fields) > 6 and bool(int(fields[6]) & FORKED_WITHOUT_EXEC)


def own_pids() -> list[int]:
    """Return the PIDs of this node's processes. Those in other containers belong to other nodes."""
    return [pid for pid in all_pids() if not re.search(rb"NSpid:\s*\d+[ \t]+\d", read(f"/proc/{pid}/status"))]


def find_orchestrator(port: int) -> int | None:
    """Return an orchestrator that no current keeper has started, or None. It may not listen yet.

    Its forks have the same command line, and may outlive it. So a fork only counts while the port is taken.
    """
    for pid in own_pids():
        if not is_orchestrator(pid, port):
            continue
        parent = state_and_parent(pid)[1]
        is_root = not is_orchestrator(parent, port) and name_of(parent) != ADOPTER_NAME
        if is_root and (not is_fork(pid) or is_port_taken(port)):
            return pid
    return None


def socket_rows(pid: int | str) -> list[list[bytes]]:
    """Return the rows of the TCP tables in the network namespace of a process, with their headings."""
    return [line.split() for name in ("tcp", "tcp6") for line in read(f"/proc/{pid}/net/{name}").splitlines()]


def listens_nowhere(pid: int) -> bool:
    """Return whether a process is an orchestrator that is proven to have no listening socket."""
    rows = socket_rows(pid)
    listening = {f"socket:[{row[9].decode()}]" for row in rows if len(row) > 9 and row[3] == b"0A"}
    try:
        files = {os.readlink(f"/proc/{pid}/fd/{number}") for number in os.listdir(f"/proc/{pid}/fd")}
    except OSError:
        return False
    return bool(rows) and is_orchestrator(pid) and listening.isdisjoint(files)


def is_port_taken(port: int) -> bool:
    """Return whether anything listens on a port, at any address."""
    return any(len(row) > 3 and row[3] == b"0A" and row[1].endswith(b":%04X" % port) for row in socket_rows("self"))


def is_overloaded() -> bool:
    """Return whether the machine is so busy that a healthy orchestrator may not respond."""
    pressure = b"".join(read(f"/proc/pressure/{kind}") for kind in ("memory", "io"))
    stalled = max(map(float, re.findall(rb"full avg10=([\d.]+)", pressure)), default=0.0)
    return os.getloadavg()[0] / (os.cpu_count() or 1) > OVERLOAD or stalled > STALLED_PERCENT


# --- hangs ---


class HangDetector:
    """Decides when an orchestrator is hung. A false restart is worse than a slow recovery, so every doubt delays it."""

    def __init__(self) -> None:
        self.restarts, self.last_restart = 0, 0.0
        self.reset(0.0)

    def reset(self, now: float) -> None:
        """Begin to watch a new process."""
        self.started = self.last_check = now
        self.has_responded, self.silent_seconds, self.failures = False, 0.0, 0
        # Unlike `silent_seconds`, this includes the grace period.
        self.unexcused_seconds = 0.0

    def responded(self) -> None:
        """Note a response. One is enough to start counting again."""
        self.has_responded, self.silent_seconds, self.failures = True, 0.0, 0
        self.unexcused_seconds = 0.0

    def failed(self, refused: bool, cannot_serve: bool) -> None:
        """Note a failed probe. An orchestrator that has never accepted one may listen on another address."""
        if self.has_responded or cannot_serve or not refused:
            self.failures += 1
        else:
            # The probes that failed before it began to listen only show a slow start.
            self.failures = 0

    def is_hung(self, now: float, hang_seconds: float, excused: bool) -> bool:
        """Return whether to restart it. Time in which it is `excused` does not count, nor time that the keeper lost."""
        elapsed, self.last_check = now - self.last_check, now
        in_grace = not self.has_responded and now - self.started < START_GRACE
        counted = 0.0 if excused else min(elapsed, 2 * TICK)
        self.unexcused_seconds += counted
        if not in_grace:
            self.silent_seconds += counted
        if now - self.last_restart > MAX_HANG_SECONDS + self.silent_seconds:
            self.restarts = 0
        limit = min(hang_seconds * 2**self.restarts, max(hang_seconds, MAX_HANG_SECONDS))
        return bool(hang_seconds) and not excused and self.failures >= MIN_FAILURES and self.silent_seconds >= limit

    def restarted(self, now: float) -> None:
        """Note a restart, which doubles the next time limit."""
        self.restarts, self.last_restart = self.restarts + 1, now


class HealthWatch:
    """Probes one orchestrator at a time without blocking, and kills it when it is hung."""

    def __init__(self, start_script: str) -> None:
        self._start_script, self._detector = start_script, HangDetector()
        self._pid: int | None = None
        self._probe: socket.socket | None = None
        self._late_probes: list[socket.socket] = []
        # These have waited for the last stall, or for the start. Their responses may arrive at different checks.
        self._counted_probes: set[socket.socket | None] = set()
        self._address, self._probe_began = ("127.0.0.1", 0), 0.0

    def settings(self) -> tuple[int, float]:
        """Return the port and the time limit. The start script has both, and a run may replace it at any time."""
        script = read(self._start_script)
        limit = re.search(rb"(?m)^KEEPER_HANG_SECONDS=([\d.]+)$", script)
        return port_in(script), float(limit[1]) if limit else 0.0

    def check(self, pid: int, is_stopping: bool = False) -> bool:
        """Advance the probe of an orchestrator. Kill it, but not its jobs, if it is hung. Return whether it was."""
        now, detector = time.monotonic(), self._detector
        port, hang_seconds = self.settings()
        if pid != self._pid:
            self._close_probe()
            self._keep_late_probes([])
            self._pid, self._address, self._probe_began = pid, ("127.0.0.1", port), now - PROBE_INTERVAL
            detector.reset(now)
        # At first the process is the start script. Later it keeps its address, even if a run writes another one.
        if not detector.has_responded and b"p2p_orchestrator" in read(f"/proc/{pid}/cmdline"):
            self._address = address_of(pid)
        state = state_and_parent(pid)[0]
        if hang_seconds:
            self._advance_probe(pid, now, state == "T")
            self._read_late_probes()
        # Load does not explain a stopped process. State t means that a debugger is attached.
        excused = in_maintenance(self._start_script) or state == "t" or (state != "T" and is_overloaded())
        if not detector.is_hung(now, hang_seconds, excused):
            # A stop ends with SIGKILL, which leaves no traceback. So the grace period and the doubling don't apply.
            timeouts = min(detector.failures, len(self._late_probes))
            silence = min(detector.unexcused_seconds, timeouts * PROBE_TIMEOUT)
            if excused or not (is_stopping and timeouts >= MIN_FAILURES and 0 < hang_seconds <= silence):
                return False
            detector.silent_seconds = silence
        log(f"killing orchestrator {pid}: no response for {detector.silent_seconds:.0f} s (state {state})")
        with contextlib.suppress(OSError):
            save_incident(pid, state, detector.silent_seconds)
        with contextlib.suppress(OSError):
            os.kill(pid, signal.SIGKILL)
        record(self._start_script, "hangs", seconds=round(detector.silent_seconds))
        detector.restarted(now)
        self._pid = None
        return True

    def note_gone(self, pid: int | None) -> None:
        """Record the exit of an orchestrator that is not a child. Only its parent knows the status."""
        if pid and pid == self._pid and not in_maintenance(self._start_script):
            record(self._start_script, "exits", status=None, seconds=None)

    def _note_response(self, probe: socket.socket, is_repeated: bool = False) -> None:
        # The first response is slow while the orchestrator starts.
        is_measured = self._detector.has_responded and not is_repeated and probe not in self._counted_probes
        seconds = response_seconds(probe) if is_measured else 0.0
        if seconds >= STALL_SECONDS or not self._detector.has_responded:
            self._counted_probes = {self._probe, *self._late_probes}
        self._detector.responded()
        if seconds >= STALL_SECONDS and not in_maintenance(self._start_script):
            record(self._start_script, "stalls", seconds=round(seconds, 1), overloaded=is_overloaded())

    def _advance_probe(self, pid: int, now: float, frozen: bool) -> None:
        try:
            if self._probe is None:
                if now - self._probe_began >= PROBE_INTERVAL:
                    self._probe_began = now
                    self._probe = socket.create_connection(self._address, 1.0)
                    self._probe.sendall(b"GET /health HTTP/1.0\r\n\r\n")
                return
            if readable([self._probe.fileno()], 0):
                if not self._probe.recv(65536):
                    raise ConnectionResetError
                # The oldest probe has waited for the same stall, and knows its length.
                is_repeated = bool(readable([probe.fileno() for probe in self._late_probes], 0))
                self._note_response(self._probe, is_repeated)
            elif now - self._probe_began < PROBE_TIMEOUT:
                return
            else:
                self._late_probes.append(self._probe)
                self._probe = None
                raise TimeoutError
        except OSError as error:
            refused = isinstance(error, ConnectionRefusedError)
            self._detector.failed(refused, frozen or (refused and listens_nowhere(pid)))
        self._close_probe()

    def _read_late_probes(self) -> None:
        descriptors = readable([probe.fileno() for probe in self._late_probes], 0)
        ready = [probe for probe in self._late_probes if probe.fileno() in descriptors]
        for probe in ready:
            with contextlib.suppress(OSError):
                if probe.recv(65536):
                    self._note_response(probe)
        self._keep_late_probes([probe for probe in self._late_probes if probe not in ready][-LATE_PROBES:])

    def _keep_late_probes(self, kept: list[socket.socket]) -> None:
        for probe in set(self._late_probes).difference(kept):
            probe.close()
        self._late_probes = kept

    def _close_probe(self) -> None:
        if self._probe:
            self._probe.close()
        self._probe = None


def until_next_check() -> float:
    """Return the seconds to wait before the next check of the orchestrator."""
    return min(TICK, SHIFT_PERIOD - time.monotonic() % SHIFT_PERIOD)


def response_seconds(probe: socket.socket) -> float:
    """Return how long a response took. The kernel knows when it arrived, although the keeper reads it later."""
    since_sent, since_received = struct.unpack_from("=44xI4xI", probe.getsockopt(socket.SOL_TCP, socket.TCP_INFO, 56))
    return float(since_sent - since_received) / 1000


# --- records for the next diagnosis ---


def run_in_child(purpose: str, work: t.Callable[[], None]) -> None:
    """Write a record in a child process, and wait for it only briefly. A hung disk may block it forever."""
    child = os.fork()
    if child:
        deadline = time.monotonic() + TICK
        while state_and_parent(child)[0] != "Z" and time.monotonic() < deadline:
            time.sleep(0.02)
        return
    try:
        prctl(SET_NAME, ADOPTER_NAME)
        close_descriptors()
        work()
    except OSError as error:
        log(f"could not {purpose}: {error}")
    finally:
        os._exit(0)


def become(owner: os.stat_result) -> None:
    """Give up root's rights before writing to a folder that another user controls."""
    if owner.st_uid and not os.geteuid():
        os.setgroups([])
        os.setgid(owner.st_gid)
        os.setuid(owner.st_uid)


def write_privately(path: str, content: t.Mapping[str, object]) -> None:
    """Replace a JSON file atomically. Only its owner can read it, because log lines may contain secrets."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    temporary = f"{path}.{os.urandom(8).hex()}"
    descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    try:
        os.write(descriptor, json.dumps(content).encode())
    except OSError:
        os.unlink(temporary)
        raise
    os.rename(temporary, path)


def record(start_script: str, kind: str, **facts: object) -> None:
    """Add an event to the journal. An exit with a status gets the last error in the log. This never raises."""
    option = re.search(r"--logs-dir ((?:[^\s'\"]|'[^']*'|\"'\")+)", os.fsdecode(read(start_script)))
    if not option:
        return

    def write() -> None:
        folder = shlex.split(option[1])[0]
        if facts.get("status") is not None:
            facts["error"] = last_error(log_tail(os.getpid()))
        become(os.lstat(folder if os.path.lexists(folder) else os.path.dirname(folder)))
        path, journal = os.path.join(folder, JOURNAL_FILE), {"format": JOURNAL_FORMAT}
        with contextlib.suppress(ValueError, TypeError):
            journal.update(json.loads(read(path)))
        if journal["format"] == JOURNAL_FORMAT:
            write_privately(path, {**journal, kind: appended(journal.get(kind), facts, time.time())})

    with contextlib.suppress(OSError):
        run_in_child("write the journal", write)


def appended(events: t.Any, facts: t.Mapping[str, object], now: float) -> list[object]:
    """Return the latest events with a new one. Its `since`, the beginning of the series, outlasts older events."""
    since = now
    with contextlib.suppress(LookupError, TypeError):
        since = events[-1]["since"] if 0 <= now - events[-1]["time"] <= SERIES_GAP else now
    return [*(events if isinstance(events, list) else []), {"time": now, "since": since, **facts}][-JOURNAL_EVENTS:]


def last_error(lines: t.Sequence[str]) -> str | None:
    """Return the last exception that the log shows after the exit of the previous orchestrator."""
    for line in reversed(lines[:-1] if lines and EXITED in lines[-1] else lines):
        if EXITED in line:
            break
        # The orchestrator's own watchdog exits without an exception.
        error = re.search(r"^([\w.]*(Error|Exception)\b|Fatal Python error).*|\[Watchdog\] Event loop appears.*", line)
        if error:
            return error[0][:1000]
    return None


def save_incident(pid: int, state: str, silent_seconds: float) -> None:
    """Save what shows the cause of a hang. This aborts an orchestrator that then prints its traceback."""

    def write() -> None:
        become(os.stat(f"/proc/{pid}"))
        path = os.path.join(os.readlink(f"/proc/{pid}/cwd"), INCIDENT_FILE)
        incident = {
            "format": 1,
            "time": time.time(),
            "state": state,
            "wait_channel": read(f"/proc/{pid}/wchan").decode(errors="replace"),
            "silent_seconds": round(silent_seconds),
            "log": log_tail(pid),
        }
        write_privately(path, {**incident, "traceback": abort(pid) if state != "T" else []})

    run_in_child(f"save the state of orchestrator {pid}", write)


def abort(pid: int) -> list[str]:
    """Make Python's fault handler print all threads and exit. Return the main thread's lines if the log is a file."""
    caught = re.search(rb"SigCgt:\s*(\w+)", read(f"/proc/{pid}/status"))
    if not (caught and int(caught[1], 16) >> (signal.SIGABRT - 1) & 1):
        return []
    with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
        path = f"/proc/{pid}/fd/2"
        stream = stack.enter_context(open(path if os.path.isfile(path) else os.devnull, "rb"))
        stream.seek(0, os.SEEK_END)
        # A limit of 1 also prevents a core dump through a pipe, for which the kernel ignores a limit of 0.
        limit = 1 if resource.prlimit(pid, resource.RLIMIT_CORE)[1] else 0
        resource.prlimit(pid, resource.RLIMIT_CORE, (limit, limit))
        os.kill(pid, signal.SIGABRT)
        deadline = time.monotonic() + ABORT_SECONDS
        while state_and_parent(pid)[0] != "Z" and time.monotonic() < deadline:
            time.sleep(0.02)
        dump = stream.read(LOG_KEPT).decode(errors="replace")
        # The main thread comes last. It is missing if Python has cut the list after 100 threads.
        threads = [] if "\n...\n" in dump else re.findall(r"first\):\n((?:  File .*\n)+)", dump)
        return "".join(threads[-1:]).splitlines()[:40]
    return []


def log_tail(pid: int) -> list[str]:
    """Return the last lines that a process has written, if they went to a file."""
    path = f"/proc/{pid}/fd/2"
    with contextlib.suppress(OSError):
        if os.path.isfile(path):
            with open(path, "rb") as stream:
                start = max(0, os.path.getsize(path) - 8192)
                stream.seek(start)
                # A secret can't be recognized in a line without its beginning.
                return stream.read(8192).decode(errors="replace").splitlines()[bool(start) :][-20:]
    return []


# --- the adopter ---


def hold_pipes(pid: int, held: dict[str, int], readers_only: bool, read_ends: dict[str, str] | None = None) -> set[str]:
    """Open the pipes of a process that are not in `held` yet, as {name: descriptor}. Return the names of all.

    With `readers_only`, these are the pipes that it reads; otherwise those behind its standard output and error.
    `read_ends` remembers the pipe that each descriptor reads, which saves a system call in the next search.
    """
    names, read_ends = set(), {} if read_ends is None else read_ends
    with contextlib.suppress(OSError):
        inherited = {os.readlink(f"/proc/self/fd/{number}") for number in range(3)}
        for number in os.listdir(f"/proc/{pid}/fd") if readers_only else ["1", "2"]:
            path = f"/proc/{pid}/fd/{number}"
            # This runs every second for each descriptor, so the cost of `suppress` would count.
            try:
                name = os.readlink(path)
                if not name.startswith("pipe:") or name in inherited:
                    continue
                if readers_only and read_ends.get(path) != name and not os.lstat(path).st_mode & stat.S_IRUSR:
                    continue
                read_ends[path] = name
                names.add(name)
                if name not in held:
                    held[name] = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
            except OSError:
                continue
    return names


def reap(orchestrator: int | None, killed: t.Callable[[int], object] = lambda _pid: None) -> tuple[int | None, bool]:
    """Reap children that have exited. Return the orchestrator's exit status if it is one, and whether others run.

    `killed` gets the PID of each other child that a signal has killed.
    """
    exit_status = None
    while True:
        try:
            pid, status = os.waitpid(-1, os.WNOHANG)
        except ChildProcessError:
            return exit_status, False
        if not pid:
            return exit_status, True
        if pid == orchestrator:
            exit_status = os.WEXITSTATUS(status) if os.WIFEXITED(status) else 128 + os.WTERMSIG(status)
        elif os.WIFSIGNALED(status):
            killed(pid)


def execute(program: str) -> int:
    """Start a program that is killed when this process exits, and return its PID."""
    pid = os.fork()
    if pid:
        return pid
    try:
        prctl(SET_PARENT_DEATH_SIGNAL, signal.SIGKILL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
        resource.setrlimit(resource.RLIMIT_NOFILE, FILE_LIMITS)
        os.environ.setdefault("PYTHONFAULTHANDLER", "1")
        os.execv(program, [program])
    except OSError as error:
        log(f"{program} can't be started: {error}")
    finally:
        os._exit(127)


def raise_file_limit() -> None:
    """Allow as many open files as an orchestrator may have. Each pipe that it leaks is held here, too."""
    with contextlib.suppress(OSError, ValueError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (FILE_LIMITS[1], FILE_LIMITS[1]))


def adopt(start_script: str, reports: int, keeper: int) -> None:
    """Run the orchestrator. Report its PID to the keeper, and later its exit status. Then serve its jobs."""
    prctl(SET_NAME, ADOPTER_NAME)
    prctl(SET_CHILD_SUBREAPER, 1)
    prctl(SET_PARENT_DEATH_SIGNAL, signal.SIGCHLD)
    orchestrator = execute(start_script)
    os.write(reports, f"{orchestrator}\n".encode())
    pipes: dict[str, int] = {}
    read_ends: dict[str, str] = {}
    while True:
        signal.sigtimedwait(SIGNALS, PIPE_TICK)
        status, has_others = reap(orchestrator)
        if status is not None:
            break
        if os.getppid() != keeper:
            os.kill(orchestrator, signal.SIGKILL)
        still_read = hold_pipes(orchestrator, pipes, readers_only=True, read_ends=read_ends)
        unread = pipes.keys() - still_read
        # An exiting process has no descriptors, although its jobs still need the pipes.
        if unread and read(f"/proc/{orchestrator}/cmdline"):
            for name in unread:
                os.close(pipes.pop(name))
    # A job that has started since the last search needs a reader before its next print.
    jobs = children(os.getpid())
    scripts = {job: script_of(os.fsdecode(read(f"/proc/{job}/cmdline")).split("\0")[1:]) for job in jobs}
    for job in jobs:
        hold_pipes(job, pipes, readers_only=False)
    # In `train | tee`, the output belongs to the second job.
    for job in jobs:
        with contextlib.suppress(OSError, KeyError):
            os.close(pipes.pop(os.readlink(f"/proc/{job}/fd/0")))
    with contextlib.suppress(OSError):
        os.write(reports, f"{status} {int(has_others)}\n".encode())
        os.kill(keeper, signal.SIGCHLD)
    copy_output(list(pipes.values()), lambda job: note_lost(start_script, job, scripts.get(job)))


def note_lost(start_script: str, job: int, script: str | None) -> None:
    """Record that an adopted job was killed. The rest of its command line may have secrets."""
    if script:
        record(start_script, "lost_jobs", pid=job, script=script)


def copy_output(pipes: list[int], killed: t.Callable[[int], object]) -> None:
    """Copy what the adopted jobs print to the service's log, until the last of them has exited."""
    while reap(None, killed)[1]:
        if not pipes:
            signal.sigtimedwait(SIGNALS, TICK)
        for pipe in readable(pipes, TICK) if pipes else ():
            # Another reader may have been faster, and the log may be full. Neither must kill a job.
            with contextlib.suppress(OSError):
                text = os.read(pipe, 65536)
                if not text:
                    pipes.remove(pipe)
                    os.close(pipe)
                os.write(1, text)


class Child:
    """An orchestrator that this keeper has started, below its adopter."""

    def __init__(self, start_script: str) -> None:
        self._reports, writer = os.pipe()
        keeper = os.getpid()
        if os.fork() == 0:
            try:
                # The container's lock, for one, must not outlive the keeper.
                close_descriptors(kept=writer)
                adopt(start_script, writer, keeper)
            except Exception as error:
                log(f"the adopter has failed, so jobs may be lost: {error!r}")
            finally:
                os._exit(0)
        os.close(writer)
        self._unread = b""
        self._job_pipes: dict[str, int] = {}
        self.pid = int(self._read_line() or 0)

    def _read_line(self) -> bytes:
        while b"\n" not in self._unread and (more := os.read(self._reports, 64)):
            self._unread += more
        line, _newline, self._unread = self._unread.partition(b"\n")
        return line

    def exited(self) -> tuple[int, bool] | None:
        """Return the exit status and whether jobs remain, or None while the orchestrator runs."""
        if not self._unread and not readable([self._reports], 0):
            return None
        # If the adopter was killed, so was the orchestrator.
        status, has_others = (self._read_line() or b"137 0").split()
        for descriptor in (self._reports, *self._job_pipes.values()):
            os.close(descriptor)
        return int(status), has_others == b"1"

    def stop(self, for_restart: bool) -> None:
        """Stop the orchestrator. One that is killed has no time to kill its jobs."""
        spares_jobs = bool(children(self.pid)) if for_restart else has_jobs(self.pid)
        if self.pid and name_of(state_and_parent(self.pid)[1]) == ADOPTER_NAME:
            if spares_jobs:
                # The adopter may not have found the pipe of a job that has just started. It has when it reports.
                hold_pipes(self.pid, self._job_pipes, readers_only=True)
            with contextlib.suppress(OSError):
                os.kill(self.pid, signal.SIGKILL if spares_jobs else signal.SIGTERM)
                # A frozen process only handles the signal once it continues.
                os.kill(self.pid, signal.SIGCONT)


# --- containers ---


def enter_container(user: str) -> None:
    """Do for a container what systemd does elsewhere: allow one keeper only, and start it the same way for everyone."""
    try:
        fcntl.flock(os.open(os.path.dirname(__file__), os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(ALREADY_RUNNING)
    account = pwd.getpwnam(user)
    # What the provider has set, such as the GPUs to use. An SSH session lacks it.
    variables = [item.partition(b"=")[::2] for item in read("/proc/1/environ").split(b"\0") if b"=" in item]
    if variables:
        path = os.environb.get(b"PATH", b"")
        os.environb.clear()
        os.environb.update({b"PATH": path, **dict(variables)})
    os.environ.update(HOME=account.pw_dir, USER=user, LOGNAME=user)
    if account.pw_uid != os.geteuid():
        os.initgroups(user, account.pw_gid)
        os.setgid(account.pw_gid)
        os.setuid(account.pw_uid)


def shorten_log() -> None:
    """Cut the log down if it is too long."""
    status = os.fstat(1)
    if stat.S_ISREG(status.st_mode) and status.st_size > LOG_LIMIT:
        with contextlib.suppress(OSError), open("/proc/self/fd/1", "rb") as stream:
            stream.seek(-LOG_KEPT, os.SEEK_END)
            last = stream.read()
            os.truncate(1, 0)
            os.write(1, last)


# --- the two modes ---


class Keeper:
    """Runs one orchestrator after another. Each begins in `start`, and ends in `note_exit`."""

    def __init__(self, start_script: str, in_container: bool) -> None:
        self.start_script, self.in_container = start_script, in_container
        self.health = HealthWatch(start_script)
        self.child: Child | None = None
        # An orchestrator that something else has started, and whether its parent may start it again.
        self.other: int | None = None
        self.other_is_supervised = self.has_started = False
        # The signal of a pending stop or restart, or 0.
        self.request = 0
        self.next_start = self.started_at = 0.0
        self.script_seen_at = time.monotonic()
        self.waiting_reason: str | None = None

    def run(self) -> int:
        """Keep an orchestrator running, and return the keeper's exit status."""
        while True:
            if self.child is None and time.monotonic() >= self.next_start and not self.must_wait():
                if self.other_is_supervised and not self.has_started:
                    # Only root can retire the supervisor, which the service does between two keepers.
                    log("the other orchestrator has exited; restarting the service to take over")
                    return 0
                self.start()
            self.wait_for_signal()
            result = self.child.exited() if self.child else None
            if result and not self.note_exit(*result):
                return result[0]
            if self.child is None and (self.request == signal.SIGTERM or self.is_removed()):
                return 0
            watched = self.child.pid if self.child else self.other
            if watched and self.health.check(watched, is_stopping=bool(self.child and self.request)):
                # The keeper stays, because it knows how often it has restarted the orchestrator.
                self.request = max(self.request, signal.SIGHUP)

    def must_wait(self) -> bool:
        """Return whether no orchestrator may be started now. Each reason is logged once."""
        if not (self.other and is_orchestrator(self.other)):
            self.health.note_gone(self.other)
            # In maintenance, a search every second would cost time and change nothing.
            self.other = None if in_maintenance(self.start_script) else find_orchestrator(self.health.settings()[0])
            if self.other:
                self.other_is_supervised = state_and_parent(self.other)[1] > 1
        reason = None
        if self.other:
            reason = f"orchestrator {self.other} holds the port; taking over when it exits"
        elif in_maintenance(self.start_script):
            reason = "the node is in maintenance; no orchestrator is started until that ends"
        if reason and reason != self.waiting_reason:
            log(reason)
        self.waiting_reason = reason
        return reason is not None

    def start(self) -> None:
        """Start an orchestrator."""
        self.child, self.request, self.has_started = Child(self.start_script), 0, True
        self.started_at = time.monotonic()
        record(self.start_script, "starts")

    def note_exit(self, status: int, left_jobs: bool) -> bool:
        """Note that the orchestrator has exited. Return whether the keeper stays to start the next one."""
        log(f"{EXITED} {status}")
        if not (self.request or in_maintenance(self.start_script)):
            record(self.start_script, "exits", status=status, seconds=round(time.monotonic() - self.started_at))
        self.child, self.next_start = None, 0.0 if self.request else time.monotonic() + PAUSE
        # Jobs of earlier orchestrators keep their adopters alive.
        return bool(self.request) or left_jobs or adopters_have_jobs() or in_maintenance(self.start_script)

    def wait_for_signal(self) -> None:
        """Wait for the next check, and pass a stop or a restart on to the orchestrator."""
        received = next_signal(until_next_check() if self.child else min(1.0, PAUSE))
        reap(None)
        if self.in_container:
            shorten_log()
        if self.child is None or in_maintenance(self.start_script):
            feed_watchdog()
        if received in (0, signal.SIGCHLD):
            return
        if received == signal.SIGHUP and in_maintenance(self.start_script):
            log("the node is in maintenance; the reload is ignored")
            return
        # A pending stop wins over a later reload.
        self.request, self.next_start = max(self.request, received), 0.0
        if self.child:
            self.child.stop(for_restart=self.request == signal.SIGHUP)

    def is_removed(self) -> bool:
        """Return whether the start script has been gone for a while."""
        if os.path.exists(self.start_script):
            self.script_seen_at = time.monotonic()
        return time.monotonic() - self.script_seen_at > REMOVED_GRACE


def keep(start_script: str, user: str | None = None) -> int:
    """Run the orchestrator. Return the exit status of one that left no jobs: the service's manager starts the next.

    `user` runs the orchestrator in a container. Elsewhere, systemd has chosen one.
    """
    raise_file_limit()
    if user:
        enter_container(user)
    prctl(SET_NAME, KEEPER_NAME)
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
    return Keeper(start_script, in_container=bool(user)).run()


def adopters_have_jobs() -> bool:
    """Return whether any adopter of this keeper still has a child."""
    return any(map(children, children(os.getpid())))


def spawn(command: t.Sequence[str]) -> None:
    """Run the command that starts the service, without waiting for it."""
    log("no orchestrator runs; starting the service")
    try:
        os.posix_spawnp(command[0], list(command), os.environ)
    except OSError as error:
        log(f"{command[0]} can't be started: {error}")


def watch(start_script: str, *takeover: str) -> int:
    """Watch orchestrators that no keeper runs, until one does or the start script is gone.

    The command `takeover` runs whenever no orchestrator is left. Without one, the service's manager starts the next.
    """
    prctl(SET_NAME, WATCHER_NAME)
    health, next_takeover = HealthWatch(start_script), 0.0
    pid: int | None = None
    while os.path.exists(start_script):
        port = health.settings()[0]
        if not (pid and is_orchestrator(pid)):
            health.note_gone(pid)
            if any(name_of(other) == KEEPER_NAME and state_and_parent(other)[0] != "Z" for other in own_pids()):
                break
            pid = find_orchestrator(port)
        if pid:
            health.check(pid)
        # Whatever holds the port may be an orchestrator with an unusual command line.
        elif (
            takeover and time.monotonic() >= next_takeover and not (in_maintenance(start_script) or is_port_taken(port))
        ):
            next_takeover = time.monotonic() + 6 * PAUSE
            spawn(takeover)
        reap(None)
        time.sleep(until_next_check() if pid else TICK)
    return 0


if __name__ == "__main__":
    sys.exit(watch(*sys.argv[2:]) if sys.argv[1] == "--watch" else keep(*sys.argv[1:]))
