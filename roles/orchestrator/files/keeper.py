# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps RingRift's orchestrator running, and keeps its jobs alive when it restarts.

    keeper START_SCRIPT [USER]                  run the orchestrator; SIGHUP restarts it, and SIGTERM stops it
    keeper --watch START_SCRIPT [COMMAND...]    watch an orchestrator that already runs; run COMMAND when it is gone

Without the keeper, a graceful stop kills the jobs that the orchestrator knows, a print kills those whose pipe has no
reader, and the next start kills those whose parent is PID 1. So each orchestrator runs below an *adopter*, a fork of
the keeper that adopts its jobs, reads their output, and exits with the last of them, even if the keeper exits first.

The keeper acts only on its own node. It is one file that needs only Python, because a service's PATH may be empty.
"""

from __future__ import annotations

import contextlib
import ctypes
import fcntl
import json
import os
import pwd
import re
import select
import signal
import socket
import stat
import sys
import time

SIGNALS = (signal.SIGHUP, signal.SIGTERM, signal.SIGCHLD)
# Seconds before an orchestrator that has exited by itself is started again.
PAUSE = 10
# Seconds between two checks by the keeper, and between two searches of the adopter for the pipes of new jobs.
TICK, PIPE_TICK = 5.0, 1.0
# Seconds between two health probes, and how long each waits for its response.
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
# While this file exists beside the start script, nothing is killed for hanging.
MAINTENANCE_FILE = "maintenance"
JOB_WORDS = re.compile(rb"selfplay|self_play|gpu_parallel_games|gauntlet|export_replay|train")


def prctl(option: int, value: int | bytes) -> None:
    """Set a property of this process."""
    ctypes.CDLL(None).prctl(option, value, 0, 0, 0)


def log(message: str) -> None:
    """Write a line to the service's log. A full disk must not stop the keeper."""
    with contextlib.suppress(OSError):
        os.write(2, f"{time.strftime('%F %T')} keeper: {message}\n".encode())


def read(path: str) -> bytes:
    """Return the content of a file, or nothing if it can't be read."""
    try:
        with open(path, "rb") as stream:
            return stream.read()
    except OSError:
        return b""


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
    """Return whether a process has started something that looks like a job."""
    return any(JOB_WORDS.search(read(f"/proc/{child}/cmdline")) for child in children(pid))


def port_in(text: bytes) -> int:
    """Return the port that a command line or a script gives to the orchestrator."""
    return int([b"8770", *re.findall(rb"--port[\s=\0]+(\d+)", text)][-1])


def is_orchestrator(pid: int, port: int | None = None) -> bool:
    """Return whether a process is an orchestrator, and for this port if one is given."""
    command = read(f"/proc/{pid}/cmdline")
    script = rb"[^\0]*python[^/\0]*\0(-[WX]\0[^\0]*\0|-[^\0]*\0)*[^\0]*p2p_orchestrator(\.py)?\0"
    return re.match(script, command) is not None and port in (None, port_in(command))


def own_pids() -> list[int]:
    """Return the PIDs of this node's processes. Those in other containers belong to other nodes."""
    return [pid for pid in all_pids() if not re.search(rb"NSpid:\s*\d+[ \t]+\d", read(f"/proc/{pid}/status"))]


def find_orchestrator(port: int) -> int | None:
    """Return an orchestrator that no current keeper has started, or None. Its forks have the same command line."""
    for pid in own_pids():
        parent = state_and_parent(pid)[1]
        if is_orchestrator(pid, port) and not is_orchestrator(parent, port) and name_of(parent) != ADOPTER_NAME:
            return pid
    return None


def listens_nowhere(pid: int) -> bool:
    """Return whether a process is an orchestrator that is proven to have no listening socket."""
    rows = [line.split() for name in ("tcp", "tcp6") for line in read(f"/proc/{pid}/net/{name}").splitlines()]
    listening = {f"socket:[{row[9].decode()}]" for row in rows if len(row) > 9 and row[3] == b"0A"}
    try:
        files = {os.readlink(f"/proc/{pid}/fd/{number}") for number in os.listdir(f"/proc/{pid}/fd")}
    except OSError:
        return False
    return bool(rows) and is_orchestrator(pid) and listening.isdisjoint(files)


def is_port_taken(port: int) -> bool:
    """Return whether anything listens on a port."""
    try:
        socket.create_connection(("127.0.0.1", port), 1.0).close()
    except OSError as error:
        # The queue of a hung process fills up, so only a refusal proves that the port is free.
        return not isinstance(error, ConnectionRefusedError)
    return True


def is_overloaded() -> bool:
    """Return whether the machine is so busy that a healthy orchestrator may not respond."""
    pressure = b"".join(read(f"/proc/pressure/{resource}") for resource in ("memory", "io"))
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

    def responded(self) -> None:
        """Note a response. One is enough to start counting again."""
        self.has_responded, self.silent_seconds, self.failures = True, 0.0, 0

    def failed(self, refused: bool, cannot_serve: bool) -> None:
        """Note a failed probe. An orchestrator that has never accepted one may listen on another address."""
        if self.has_responded or cannot_serve or not refused:
            self.failures += 1

    def is_hung(self, now: float, hang_seconds: float, excused: bool) -> bool:
        """Return whether to restart it. Time in which it is `excused` does not count, nor time that the keeper lost."""
        elapsed, self.last_check = now - self.last_check, now
        in_grace = not self.has_responded and now - self.started < START_GRACE
        if not excused and not in_grace:
            self.silent_seconds += min(elapsed, 2 * TICK)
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
        self._port, self._probe_began = 0, 0.0

    def settings(self) -> tuple[int, float]:
        """Return the port and the time limit. The start script has both, and a run may replace it at any time."""
        script = read(self._start_script)
        limit = re.search(rb"(?m)^KEEPER_HANG_SECONDS=([\d.]+)$", script)
        return port_in(script), float(limit[1]) if limit else 0.0

    def check(self, pid: int) -> bool:
        """Advance the probe of an orchestrator. Kill it, but not its jobs, if it is hung. Return whether it was."""
        now, detector = time.monotonic(), self._detector
        port, hang_seconds = self.settings()
        if pid != self._pid:
            self._close_probe()
            self._keep_late_probes([])
            # A process keeps its port, even if a run writes another one for the next start.
            self._pid, self._port, self._probe_began = pid, port, now - PROBE_INTERVAL
            detector.reset(now)
        state = state_and_parent(pid)[0]
        if hang_seconds:
            self._advance_probe(pid, now, state == "T")
            self._read_late_probes()
        in_maintenance = os.path.exists(os.path.join(os.path.dirname(self._start_script), MAINTENANCE_FILE))
        # Load does not explain a stopped process. State t means that a debugger is attached.
        excused = in_maintenance or state == "t" or (state != "T" and is_overloaded())
        if not detector.is_hung(now, hang_seconds, excused):
            return False
        log(f"killing orchestrator {pid}: no response for {detector.silent_seconds:.0f} s (state {state})")
        with contextlib.suppress(OSError):
            save_incident(pid, state, detector.silent_seconds)
        with contextlib.suppress(OSError):
            os.kill(pid, signal.SIGKILL)
        detector.restarted(now)
        self._pid = None
        return True

    def _advance_probe(self, pid: int, now: float, frozen: bool) -> None:
        try:
            if self._probe is None:
                if now - self._probe_began >= PROBE_INTERVAL:
                    self._probe_began = now
                    self._probe = socket.create_connection(("127.0.0.1", self._port), 1.0)
                    self._probe.sendall(b"GET /health HTTP/1.0\r\n\r\n")
                return
            if select.select([self._probe], [], [], 0)[0]:
                if not self._probe.recv(65536):
                    raise ConnectionResetError
                self._detector.responded()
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
        ready = select.select(self._late_probes, [], [], 0)[0]
        for probe in ready:
            with contextlib.suppress(OSError):
                if probe.recv(65536):
                    self._detector.responded()
        self._keep_late_probes([probe for probe in self._late_probes if probe not in ready][-LATE_PROBES:])

    def _keep_late_probes(self, kept: list[socket.socket]) -> None:
        for probe in set(self._late_probes).difference(kept):
            probe.close()
        self._late_probes = kept

    def _close_probe(self) -> None:
        if self._probe:
            self._probe.close()
        self._probe = None


def save_incident(pid: int, state: str, silent_seconds: float) -> None:
    """Save what shows the cause of a hang for the next diagnosis.

    A child process does that, with the orchestrator's rights, because a hung disk may block it forever.
    """
    child = os.fork()
    if child:
        deadline = time.monotonic() + TICK
        while state_and_parent(child)[0] != "Z" and time.monotonic() < deadline:
            time.sleep(0.02)
        return
    try:
        prctl(SET_NAME, ADOPTER_NAME)
        os.closerange(3, 1024)
        owner = os.stat(f"/proc/{pid}")
        if owner.st_uid != os.geteuid():
            os.setgroups([])
            os.setgid(owner.st_gid)
            os.setuid(owner.st_uid)
        incident = {
            "format": 1,
            "time": time.time(),
            "state": state,
            "wait_channel": read(f"/proc/{pid}/wchan").decode(errors="replace"),
            "silent_seconds": round(silent_seconds),
            "log": log_tail(pid),
        }
        path = os.path.join(os.readlink(f"/proc/{pid}/cwd"), INCIDENT_FILE)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        temporary = f"{path}.{os.urandom(8).hex()}"
        os.write(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), json.dumps(incident).encode())
        os.rename(temporary, path)
    except OSError as error:
        log(f"could not save the state of orchestrator {pid}: {error}")
    finally:
        os._exit(0)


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


def hold_pipes(pid: int, held: dict[str, int], readers_only: bool) -> set[str]:
    """Open the pipes of a process that are not in `held` yet, as {name: descriptor}. Return the names of all.

    With `readers_only`, these are the pipes that it reads; otherwise those behind its standard output and error.
    """
    names = set()
    with contextlib.suppress(OSError):
        inherited = {os.readlink(f"/proc/self/fd/{number}") for number in range(3)}
        for number in os.listdir(f"/proc/{pid}/fd") if readers_only else ["1", "2"]:
            path = f"/proc/{pid}/fd/{number}"
            with contextlib.suppress(OSError):
                name = os.readlink(path)
                if not name.startswith("pipe:") or name in inherited:
                    continue
                if readers_only and not os.lstat(path).st_mode & stat.S_IRUSR:
                    continue
                names.add(name)
                if name not in held:
                    held[name] = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    return names


def reap(orchestrator: int | None) -> tuple[int | None, bool]:
    """Reap children that have exited. Return the orchestrator's exit status if it is one, and whether others run."""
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


def execute(program: str) -> int:
    """Start a program that is killed when this process exits, and return its PID."""
    pid = os.fork()
    if pid:
        return pid
    try:
        prctl(SET_PARENT_DEATH_SIGNAL, signal.SIGKILL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
        os.execv(program, [program])
    except OSError as error:
        log(f"{program} can't be started: {error}")
    finally:
        os._exit(127)


def adopt(start_script: str, reports: int, keeper: int) -> None:
    """Run the orchestrator. Report its PID to the keeper, and later its exit status. Then serve its jobs."""
    prctl(SET_NAME, ADOPTER_NAME)
    prctl(SET_CHILD_SUBREAPER, 1)
    prctl(SET_PARENT_DEATH_SIGNAL, signal.SIGCHLD)
    orchestrator = execute(start_script)
    os.write(reports, f"{orchestrator}\n".encode())
    pipes: dict[str, int] = {}
    while True:
        signal.sigtimedwait(SIGNALS, PIPE_TICK)
        status, has_others = reap(orchestrator)
        if status is not None:
            break
        if os.getppid() != keeper:
            os.kill(orchestrator, signal.SIGKILL)
        still_read = hold_pipes(orchestrator, pipes, readers_only=True)
        # An exiting process has no descriptors, although its jobs still need the pipes.
        if read(f"/proc/{orchestrator}/cmdline"):
            for name in pipes.keys() - still_read:
                os.close(pipes.pop(name))
    # A job that has started since the last search needs a reader before its next print.
    jobs = children(os.getpid())
    for job in jobs:
        hold_pipes(job, pipes, readers_only=False)
    # In `train | tee`, the output belongs to the second job.
    for job in jobs:
        with contextlib.suppress(OSError, KeyError):
            os.close(pipes.pop(os.readlink(f"/proc/{job}/fd/0")))
    with contextlib.suppress(OSError):
        os.write(reports, f"{status} {int(has_others)}\n".encode())
        os.kill(keeper, signal.SIGCHLD)
    copy_output(list(pipes.values()))


def copy_output(pipes: list[int]) -> None:
    """Copy what the adopted jobs print to the service's log, until the last of them has exited."""
    while reap(None)[1]:
        if not pipes:
            signal.sigtimedwait(SIGNALS, TICK)
        for pipe in select.select(pipes, [], [], TICK)[0] if pipes else ():
            # Another reader may have been faster, and the log may be full. Neither must kill a job.
            with contextlib.suppress(OSError):
                text = os.read(pipe, 65536)
                if not text:
                    pipes.remove(pipe)
                os.write(1, text)


class Child:
    """An orchestrator that this keeper has started, below its adopter."""

    def __init__(self, start_script: str) -> None:
        self._reports, writer = os.pipe()
        keeper = os.getpid()
        if os.fork() == 0:
            try:
                # The container's lock, for one, must not outlive the keeper.
                os.closerange(3, writer)
                os.closerange(writer + 1, 1024)
                adopt(start_script, writer, keeper)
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
        if not self._unread and not select.select([self._reports], [], [], 0)[0]:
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


def port_owner(port: int, known: int | None) -> int | None:
    """Return an orchestrator that something else has started and that holds the port, or None."""
    if known and is_orchestrator(known):
        return known
    return find_orchestrator(port) if is_port_taken(port) else None


def keep(start_script: str, user: str | None = None) -> int:
    """Run the orchestrator. Return the exit status of one that left no jobs: the service's manager starts the next.

    `user` runs the orchestrator in a container. Elsewhere, systemd has chosen one.
    """
    if user:
        enter_container(user)
    prctl(SET_NAME, KEEPER_NAME)
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
    health = HealthWatch(start_script)
    child: Child | None = None
    other: int | None = None
    request, next_start = 0, 0.0
    while True:
        if child is None and time.monotonic() >= next_start:
            previous, other = other, port_owner(health.settings()[0], other)
            if other is None:
                child, request = Child(start_script), 0
            elif other != previous:
                log(f"orchestrator {other} holds the port; taking over when it exits")
        received = signal.sigtimedwait(SIGNALS, TICK if child else min(1.0, PAUSE))
        reap(None)
        if user:
            shorten_log()
        if received and received.si_signo != signal.SIGCHLD:
            # A pending stop wins over a later reload.
            request, next_start = max(request, received.si_signo), 0.0
            if child:
                child.stop(for_restart=request == signal.SIGHUP)
        result = child.exited() if child else None
        if result:
            child, next_start = None, 0.0 if request else time.monotonic() + PAUSE
            # Jobs of earlier orchestrators keep their adopters alive.
            if not request and not result[1] and not adopters_have_jobs():
                return result[0]
        if child is None and request == signal.SIGTERM:
            return 0
        watched = child.pid if child else other
        if watched and health.check(watched):
            # The keeper stays, because it knows how often it has restarted the orchestrator.
            request = max(request, signal.SIGHUP)


def adopters_have_jobs() -> bool:
    """Return whether any adopter of this keeper still has a child."""
    return any(map(children, children(os.getpid())))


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
            if any(name_of(other) == KEEPER_NAME and state_and_parent(other)[0] != "Z" for other in own_pids()):
                break
            pid = find_orchestrator(port)
        if pid:
            health.check(pid)
        # Whatever holds the port may be an orchestrator with an unusual command line.
        elif takeover and time.monotonic() >= next_takeover and not is_port_taken(port):
            log("no orchestrator runs; starting the service")
            next_takeover = time.monotonic() + 6 * PAUSE
            try:
                os.posix_spawnp(takeover[0], takeover, os.environ)
            except OSError as error:
                log(f"{takeover[0]} can't be started: {error}")
        reap(None)
        time.sleep(TICK)
    return 0


if __name__ == "__main__":
    sys.exit(watch(*sys.argv[2:]) if sys.argv[1] == "--watch" else keep(*sys.argv[1:]))
