# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures for how long an orchestrator's event loop is blocked while no request for its status is in progress."""

from __future__ import annotations

import contextlib
import glob
import os
import time
import typing as t

from . import api

# A longer delay is a stall. RingRift's orchestrator blocks for a second in every 30 when it is healthy.
STALL_SECONDS = 2.5


class _Start(t.NamedTuple):
    """When a request was sent, on the monotonic clock, and the result of `cpu_waits` at that time."""

    time: float
    cpu_waits: t.Mapping[str, float]


def cpu_waits(process_folder: str) -> dict[str, float]:
    """Return for how many seconds each thread of a process in `/proc` has waited for a free core since it started."""
    waits = {}
    for path in glob.glob(f"{glob.escape(process_folder)}/task/*/schedstat"):
        with contextlib.suppress(OSError, ValueError, IndexError), open(path, "rb") as stream:
            waits[os.path.basename(os.path.dirname(path))] = int(stream.read().split()[1]) / 1e9
    return waits


class StallWatch:
    """Collects the stalls of one orchestrator, and the slow requests with which the check may have caused others.

    `blocked_since` is the monotonic time of an earlier, cheap request that has timed out. `process_folder` is the
    orchestrator's folder in `/proc`, if it runs on this machine.
    """

    def __init__(self, address: str, blocked_since: float | None = None, process_folder: str | None = None) -> None:
        self._address, self._process_folder = address, process_folder
        self._blocked = None if blocked_since is None else _Start(blocked_since, {})
        self._requested_at: float | None = None
        self.seconds: list[float] = []
        # How long each slow request for its status took, with retries, if it was sent while the loop was free.
        self.slow_statuses: list[float] = []

    def measure(self, timeout: float) -> None:
        """Send a request that causes no work. If it times out, the stall lasts until `responded` is called."""
        cpu_waits_before = self._cpu_waits()
        delay = api.loop_delay(self._address, timeout)
        self._blocked = _Start(time.monotonic() - delay, cpu_waits_before)
        if delay < timeout:
            self._end_stall()

    def requested(self) -> None:
        """Note that the status is requested now. A retry continues the request that has failed."""
        if self._blocked is None and self._requested_at is None:
            self._requested_at = time.monotonic()

    def responded(self) -> None:
        """Note that the status has arrived."""
        seconds = 0.0 if self._requested_at is None else time.monotonic() - self._requested_at
        # A request can be the larger part of a stall without being as long as one.
        if seconds >= STALL_SECONDS / 2:
            self.slow_statuses.append(round(seconds, 1))
        self._requested_at = None
        self._end_stall()

    def _end_stall(self) -> None:
        start, self._blocked = self._blocked, None
        seconds = time.monotonic() - start.time if start else 0.0
        if start and seconds >= STALL_SECONDS and seconds - self._waited_for_cpu(start) >= STALL_SECONDS:
            self.seconds.append(round(seconds, 1))

    def _cpu_waits(self) -> dict[str, float]:
        return cpu_waits(self._process_folder) if self._process_folder else {}

    def _waited_for_cpu(self, start: _Start) -> float:
        """Return the seconds that a busy machine has added. The load average lags too much to show a check's own load.

        The event loop runs in the main thread, which also waits for whichever thread holds Python's global lock.
        """
        if not start.cpu_waits:
            return 0.0
        waits = {name: seconds - start.cpu_waits.get(name, 0.0) for name, seconds in self._cpu_waits().items()}
        main_thread = waits.pop(os.path.basename(self._process_folder or ""), 0.0)
        return main_thread + max(waits.values(), default=0.0)
