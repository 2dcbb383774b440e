# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs RingRift's orchestrator so that its jobs outlive a restart. Usage: keeper START_SCRIPT [USER]

SIGHUP restarts the orchestrator, SIGTERM stops it. Left alone, its jobs would end: a graceful stop ends those that it
knows, the next print those whose pipe has no reader, and the next start those whose parent is PID 1.

It needs nothing but Python: a service's PATH may be empty.
"""

from __future__ import annotations

import contextlib
import ctypes
import fcntl
import os
import pwd
import select
import signal
import stat
import sys
import time

SIGNALS = (signal.SIGHUP, signal.SIGTERM, signal.SIGCHLD)
# Seconds before an orchestrator that has ended by itself is started again.
PAUSE = 10
# The exit status of a second keeper. It ends the loop of the on-start script that has started it.
ALREADY_RUNNING = 75
# Of prctl(2).
SET_PARENT_DEATH_SIGNAL = 1
SET_NAME = 15
SET_CHILD_SUBREAPER = 36
# The name of the processes that copy what jobs print. They can outlive the keeper.
COPYING = b"keeper-copy"
# In a container, a log of more bytes is cut down to its last ones.
LOG_LIMIT, LOG_KEPT = 20 * 1024 * 1024, 1024 * 1024
# The folder that the only keeper of a container has locked.
LOCKED: list[int] = []


def run(program: str) -> int:
    """Starts a program that ends with this process, and returns its PID."""
    pid = os.fork()
    if pid:
        return pid
    try:
        ctypes.CDLL(None).prctl(SET_PARENT_DEATH_SIGNAL, signal.SIGKILL, 0, 0, 0)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
        os.execv(program, [program])
    except OSError as problem:
        print(f"{program} can't be started: {problem}", file=sys.stderr, flush=True)
    finally:
        os._exit(127)


def has_children(pid: int) -> bool:
    """Whether a process has started others that still run."""
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError), open(f"/proc/{name}/stat", "rb") as stream:
            if int(stream.read().rpartition(b")")[2].split()[1]) == pid:
                return True
    return False


def pipes_of(orchestrator: int, known: dict[int, int]) -> dict[int, int]:
    """The pipes from which the orchestrator reads what its jobs print: {inode: our own descriptor}.

    As long as we have them open, a job that prints lives on when the orchestrator ends, whatever ends it. `known` are
    those that are open already; what the orchestrator has closed is closed here, too.
    """
    folder, found = f"/proc/{orchestrator}/fd", {}
    with contextlib.suppress(OSError):
        for number in os.listdir(folder):
            path = f"{folder}/{number}"
            with contextlib.suppress(OSError):
                status = os.stat(path)
                # Its standard input is our own.
                is_pipe = stat.S_ISFIFO(status.st_mode) and status.st_ino != os.fstat(0).st_ino
                if is_pipe and os.lstat(path).st_mode & stat.S_IRUSR and status.st_ino not in found:
                    found[status.st_ino] = known.get(status.st_ino) or os.open(path, os.O_RDONLY | os.O_NONBLOCK)
        # A process that has ended has none.
        if os.listdir(folder):
            for inode in known.keys() - found.keys():
                os.close(known[inode])
            return found
    return {**known, **found}


def copy(pipes: list[int]) -> None:
    """Writes what comes out of these pipes to the service's log, in a process that ends with the last of the jobs."""
    if pipes and os.fork() == 0:
        try:
            signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
            ctypes.CDLL(None).prctl(SET_NAME, COPYING, 0, 0, 0)
            for descriptor in LOCKED:
                os.close(descriptor)
            while pipes:
                for pipe in select.select(pipes, [], [])[0]:
                    text = os.read(pipe, 65536)
                    if not text:
                        pipes.remove(pipe)
                    with contextlib.suppress(OSError):
                        # A log that can't be written ends no job.
                        os.write(1, text)
        finally:
            os._exit(0)
    for pipe in pipes:
        os.close(pipe)


def collect(orchestrator: int | None) -> tuple[int | None, bool]:
    """Collects children that have ended: (exit status of the orchestrator if it has, whether others still run)."""
    ended = None
    while True:
        try:
            pid, status = os.waitpid(-1, os.WNOHANG)
        except ChildProcessError:
            return ended, False
        if not pid:
            return ended, True
        if pid == orchestrator:
            ended = os.WEXITSTATUS(status) if os.WIFEXITED(status) else 128 + os.WTERMSIG(status)


def enter_container(user: str) -> None:
    """Does for a container what systemd does elsewhere: one keeper only, and the same start whoever runs this."""
    try:
        LOCKED.append(os.open(os.path.dirname(__file__), os.O_RDONLY))
        fcntl.flock(LOCKED[0], fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(ALREADY_RUNNING)
    account = pwd.getpwnam(user)
    with contextlib.suppress(OSError), open("/proc/1/environ", "rb") as stream:
        # What the provider has set, such as the GPUs to use. A connection of SSH lacks it.
        variables = [item.partition(b"=")[::2] for item in stream.read().split(b"\0") if b"=" in item]
        path = os.environb.get(b"PATH", b"")
        os.environb.clear()
        os.environb.update({b"PATH": path, **dict(variables)})
    os.environ.update(HOME=account.pw_dir, USER=user, LOGNAME=user)
    if account.pw_uid != os.geteuid():
        os.initgroups(user, account.pw_gid)
        os.setgid(account.pw_gid)
        os.setuid(account.pw_uid)


def shorten_log() -> None:
    """Cuts the log down if it is too long."""
    log = os.fstat(1)
    if stat.S_ISREG(log.st_mode) and log.st_size > LOG_LIMIT:
        with contextlib.suppress(OSError), open("/proc/self/fd/1", "rb") as stream:
            stream.seek(-LOG_KEPT, os.SEEK_END)
            last = stream.read()
            os.truncate(1, 0)
            os.write(1, last)


def main(start_script: str, user: str | None = None) -> int:
    """Returns the exit status of an orchestrator that has ended and left no jobs: the service's manager goes on.

    `user` runs the orchestrator in a container. Elsewhere, systemd has chosen one.
    """
    if user:
        enter_container(user)
    ctypes.CDLL(None).prctl(SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
    orchestrator: int | None = run(start_script)
    pipes: dict[int, int] = {}
    wanted, due = 0, 0.0
    while True:
        received = signal.sigtimedwait(SIGNALS, PAUSE)
        if user:
            shorten_log()
        if orchestrator:
            pipes = pipes_of(orchestrator, pipes)
        if received and received.si_signo != signal.SIGCHLD:
            # A stop stays one.
            wanted = max(wanted, received.si_signo)
            if orchestrator:
                # One that is killed has no time to end its jobs.
                spares_jobs = wanted == signal.SIGHUP and has_children(orchestrator)
                os.kill(orchestrator, signal.SIGKILL if spares_jobs else signal.SIGTERM)
        status, others = collect(orchestrator)
        if status is not None:
            copy(list(pipes.values()))
            orchestrator, pipes, due = None, {}, time.monotonic() + PAUSE
        if orchestrator:
            continue
        if wanted == signal.SIGTERM:
            return 0
        if wanted != signal.SIGHUP and status is not None and not others:
            return status
        if wanted == signal.SIGHUP or time.monotonic() >= due:
            orchestrator, wanted = run(start_script), 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
