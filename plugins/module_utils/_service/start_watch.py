# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognizes a start that fails before its time is over. Pure."""

from __future__ import annotations

import typing as t

from .manager import State

# This many looks in a row without an active service mean that its process has ended for good.
IDLE_LOOKS = 4
# A service is in a loop after this many restarts, but not within this many seconds after the first one. The old process
# may not have released everything yet.
LOOP_RESTARTS = 2
LOOP_SECONDS = 12.0


class StartWatch:
    """Is fed the states of a service after its start, and names the fault."""

    def __init__(self) -> None:
        self._idle = 0
        self._restarts_before: int | None = None
        self._seen: set[int] = set()
        self._refused_at: float | None = None

    def fault(self, state: State, pids: t.Collection[int], now: float) -> str | None:
        """Why the start has failed. None if it may still succeed. `pids`: of the orchestrators that run."""
        if self._restarts_before is None:
            self._restarts_before = state.restarts or 0
        self._idle = 0 if state.active else self._idle + 1
        self._seen.update(pids)
        # supervisord calls a service running while one process after the other ends, and doesn't count them.
        ended = len(self._seen) - len(pids)
        if self._refused_at is None and (state.restarting or ended):
            self._refused_at = now
        how = f"{state.text}, {state.exit_status}" if state.exit_status else state.text
        if self._idle >= IDLE_LOOKS:
            return f"the start was refused: the process has ended ({how})"
        if self._refused_at is None or now - self._refused_at <= LOOP_SECONDS:
            return None
        restarts = LOOP_RESTARTS if state.restarts is None else state.restarts - self._restarts_before
        if ended > LOOP_RESTARTS or (state.restarting and restarts >= LOOP_RESTARTS):
            # The state of a keeper or of supervisord says nothing about the orchestrator below it.
            how = "its process ends after each start" if state.restarts is None else how
            return f"the start is refused again and again ({how})"
        return None
