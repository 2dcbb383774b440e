# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs one program of a declared training, and finds out how it has ended."""

from __future__ import annotations

import contextlib
import fcntl
import os
import re
import signal
import subprocess
import time
import typing as t
from pathlib import Path

from .._node import procfs, secrets

#: A training loop hangs if it has saved neither a game nor an iteration for this long.
STALL_SECONDS = 14400.0  # TRAINING_LOOP.stalled
# If two polls are further apart than this, the machine was suspended between them.
SUSPENSION_SECONDS = 300.0
# A process in the GPU's driver may not even obey SIGKILL.
EXIT_SECONDS = 60.0
LOG_BYTES, LINE_LENGTH = 64 * 1024, 300
_ERROR = re.compile(r"\b(ERROR|CRITICAL)\b|\w(Error|Exception)(:|$)|: error: ")


class Stopwatch:
    """Counts the time in which the machine has run. Its owner reads it at each poll."""

    def __init__(self) -> None:
        self._seconds, self._date, self._ticks = 0.0, time.time(), time.monotonic()

    def seconds(self) -> float:
        """Return the seconds since the start. The monotonic clock alone would count those of a paused container."""
        date, ticks = time.time(), time.monotonic()
        if date - self._date < SUSPENSION_SECONDS:
            self._seconds += ticks - self._ticks
        self._date, self._ticks = date, ticks
        return self._seconds


class HangWatch:
    """Notices when a loop has written nothing to its work folder for STALL_SECONDS."""

    def __init__(self, folder: Path) -> None:
        self._folder, self._clock = folder, Stopwatch()
        self._sizes: dict[str, int] = {}
        self._newest = self._polled_at = self._written_at = 0.0
        self.has_hung = False

    def poll(self) -> bool:
        """Read the folder again, and return whether the loop hangs."""
        now, files = self._clock.seconds(), {}
        with contextlib.suppress(OSError), os.scandir(self._folder) as entries:
            files = {entry.name: entry.stat() for entry in entries}
        sizes = {name: status.st_size for name, status in files.items()}
        newest = max((status.st_mtime for status in files.values()), default=0.0)
        if sizes != self._sizes or newest > self._newest:
            # The files' own dates may come from the clock of a file server.
            self._written_at = self._polled_at
        self._sizes, self._newest, self._polled_at = sizes, newest, now
        self.has_hung = now - self._written_at >= STALL_SECONDS
        return self.has_hung


class Program(t.NamedTuple):
    """A command line, and what it runs with."""

    command: list[str]
    folder: str
    variables: t.Mapping[str, str]
    secret_values: t.Collection[str]
    # The program inherits this lock, so one that outlives its runner delays the next runner.
    lock: int
    # The kernel kills the program after this time, even if its runner is gone. 0 means never.
    lifetime: int


def try_lock(descriptor: int) -> bool:
    """Take the lock of an open file unless another process has it, and return whether that has worked."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def note(log_file: Path, text: str) -> None:
    """Append a line of the runner to the log. Raises OSError."""
    with log_file.open("a", encoding="utf-8") as log:
        log.write(f"{time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime())} runner: {text}\n")


def run(program: Program, log_file: Path, is_over: t.Callable[[], bool], poll_seconds: float) -> tuple[int, str]:
    """Run a program until it exits or `is_over`. Return its status, and the output to quote. Raises OSError."""
    with log_file.open("a+b") as log:
        start = log.tell()
        try:
            process = subprocess.Popen(
                program.command,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=program.folder,
                env=program.variables,
                pass_fds=[program.lock] if program.lock >= 0 else [],
                start_new_session=True,
                preexec_fn=lambda: signal.alarm(program.lifetime),
            )
        except OSError as error:
            return 1, str(error)
        try:
            while process.poll() is None and not is_over():
                time.sleep(poll_seconds)
        finally:
            # A child of the loop would keep the GPU's memory.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
        status = -int(signal.SIGKILL)
        with contextlib.suppress(subprocess.TimeoutExpired):
            status = process.wait(EXIT_SECONDS)
        log.seek(max(start, os.fstat(log.fileno()).st_size - LOG_BYTES))
        output = log.read().decode("utf-8", "replace")
    return status, _quote(secrets.scrub(output, program.secret_values), status)


def _quote(output: str, status: int) -> str:
    lines = output.strip().splitlines()
    quoted = list(filter(_ERROR.search, lines))[-2:] or [*lines[-1:], f"its exit status was {status}"]
    return " / ".join(secrets.mask_text(line.strip())[:LINE_LENGTH] for line in quoted)


def oom_kills() -> int:
    """Return how often the kernel has killed a process of this unit or container for lack of memory."""
    own = procfs.process(os.getpid())
    # The last file is that of cgroup v1.
    files = (f"{own.cgroup or '' if own else ''}/memory.events", "/memory.events", "/memory/memory.oom_control")
    for name in files:
        with contextlib.suppress(OSError):
            text = Path(f"/sys/fs/cgroup{name}").read_text(encoding="ascii")
            if count := re.search(r"^oom_kill (\d+)$", text, re.MULTILINE):
                return int(count[1])
    return 0


def describe_signal(number: int, earlier_oom_kills: int) -> str:
    """Return how a program has ended that a signal has killed, if the kernel has counted no OOM kill meanwhile."""
    names = {known.value: known.name for known in signal.Signals}
    text = f"the loop was killed by {names.get(number, f'signal {number}')}"
    if number == signal.SIGKILL and earlier_oom_kills:
        return f"{text}, and the machine has counted {earlier_oom_kills} OOM kills before"
    return text
