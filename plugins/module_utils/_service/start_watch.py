# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects a failing start before its timeout. This module has no side effects."""

from __future__ import annotations

import typing as t

from .manager import ServiceState

# If the service is inactive in this many consecutive checks, its process has exited and won't be restarted.
MAX_INACTIVE_CHECKS = 4
# A service is in a crash loop after this many restarts, but not within this many seconds after the first one. The old
# process may not have released everything yet.
LOOP_RESTARTS = 2
LOOP_SECONDS = 12.0


class StartWatch:
    """Follows the states of a service after its start, and detects an exit or a crash loop."""

    def __init__(self) -> None:
        self._inactive_checks = 0
        self._restarts_before: int | None = None
        self._known_pids: set[int] = set()
        self._first_exit_at: float | None = None

    def failure_reason(self, state: ServiceState, pids: t.Collection[int], now: float) -> str | None:
        """Return why the start has failed, or None if it may still succeed. `pids` are the running orchestrators."""
        if self._restarts_before is None:
            self._restarts_before = state.restarts or 0
        self._inactive_checks = 0 if state.active else self._inactive_checks + 1
        self._known_pids.update(pids)
        # supervisord reports a service as running while one process after another exits, and doesn't count the exits.
        exits = len(self._known_pids) - len(pids)
        if self._first_exit_at is None and (state.restarting or exits):
            self._first_exit_at = now
        detail = f"{state.text}, {state.exit_status}" if state.exit_status else state.text
        if self._inactive_checks >= MAX_INACTIVE_CHECKS:
            return f"the process has exited ({detail})"
        if self._first_exit_at is None or now - self._first_exit_at <= LOOP_SECONDS:
            return None
        restarts = LOOP_RESTARTS if state.restarts is None else state.restarts - self._restarts_before
        if exits > LOOP_RESTARTS or (state.restarting and restarts >= LOOP_RESTARTS):
            # The state of a keeper or of supervisord says nothing about the orchestrator below it.
            detail = "its process exits after each start" if state.restarts is None else detail
            return f"it is in a crash loop ({detail})"
        return None
