# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize a shutdown of RingRift's orchestrator that can't finish in time.

SIGTERM cancels the tasks that exist, including the heartbeat. An orchestrator that is still starting creates further
tasks afterwards, and waits for them before it begins to shut down.
"""

from __future__ import annotations

import typing as t

from .._cluster import api
from .._cluster.view import as_mapping, as_number

# The longest of those tasks begins by sleeping for this many seconds.
STUCK_SECONDS = 120.0
# A start creates them within this many seconds, unless its seeds time out.
STARTUP_SECONDS = 60.0
# Seconds from SIGTERM to the first check, and between two checks. A normal shutdown stops all loops at once.
CHECK_INTERVAL = 5.0
REQUEST_TIMEOUT = 1.0


def is_stuck(web: api.Web, address: str, since_signal: float, find_token: t.Callable[[], str | None]) -> bool:
    """Return whether the orchestrator got SIGTERM while it was starting, and has not begun to shut down.

    The first response also proves that the event loop has run since the signal. Without responses, nothing is proven.
    """
    uptime = as_number(as_mapping(api.health(address, REQUEST_TIMEOUT, web)[1]).get("uptime_seconds"))
    # A process that is younger than the signal is the successor.
    if uptime is None or not 0 <= uptime - since_signal <= STARTUP_SECONDS:
        return False
    loops = as_mapping(as_mapping(api.loops(address, REQUEST_TIMEOUT, find_token, web)[1]).get("health"))
    running, total = as_number(loops.get("loops_running")), as_number(loops.get("total_loops"))
    return bool(running and total and running > total / 2)
