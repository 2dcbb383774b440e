# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Limit the time and memory that the controller spends on one node."""

import contextlib
import os
import resource
import signal
import sys
import threading
import time
import typing as t

_CHECK_INTERVAL = 0.25


class LimitExceeded(BaseException):
    """A node took too much time or memory.

    This is not an `Exception`, because connection plugins catch those and retry.
    """


class TimeLimitExceeded(LimitExceeded):
    """A node took too much time."""


@contextlib.contextmanager
def limit_resources(seconds: float, max_growth: int) -> t.Iterator[None]:
    """Raise LimitExceeded inside the block after `seconds`, or once this process has grown by `max_growth` bytes.

    The limits use a signal, which interrupts even a connection that is waiting for a node. If the task has its own
    `timeout`, Ansible needs the timer for that, and these limits don't apply.
    """
    if threading.current_thread() is not threading.main_thread() or signal.getitimer(signal.ITIMER_REAL)[0]:
        yield
        return
    deadline, initial_bytes = time.monotonic() + seconds, _resident_bytes()

    def check_limits(_signal: int, _frame: object) -> None:
        if time.monotonic() > deadline:
            raise TimeLimitExceeded(f"it sent no complete response within {seconds:g} s")
        if _resident_bytes() - initial_bytes > max_growth:
            raise LimitExceeded(f"its response needs more than {max_growth // 1048576} MiB of memory")

    previous_handler = signal.signal(signal.SIGALRM, check_limits)
    signal.setitimer(signal.ITIMER_REAL, _CHECK_INTERVAL, _CHECK_INTERVAL)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, previous_handler)


def _resident_bytes() -> int:
    try:
        with open("/proc/self/statm", "rb") as stream:
            return int(stream.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")
    except OSError, ValueError, IndexError:
        # macOS has no /proc. It reports the peak instead, in bytes; other systems count KiB.
        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * (1 if sys.platform == "darwin" else 1024)
