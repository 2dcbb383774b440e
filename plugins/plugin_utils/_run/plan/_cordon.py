# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide when a run renews and lifts its cordons. A node's repair starts one, and its restart ends it. Pure."""

from ....module_utils._service.cordon import LIFETIME_SECONDS
from .._state import RunState

# This leaves enough time for a whole wave and the next soak.
RENEWAL_SECONDS = LIFETIME_SECONDS / 5


def is_due(renewed_at: float, now: float) -> bool:
    """Return whether a cordon has to be renewed."""
    return now - renewed_at >= RENEWAL_SECONDS


def active(state: RunState) -> list[str]:
    """Return the nodes that may still have this run's cordon. Without the leases, a cordon is another run's."""
    if state.is_check_mode or not state.leases.get("held"):
        return []
    restarts = {name: state.outcome(name).restart for name in state.plan["cordon"]}
    return [name for name, restart in restarts.items() if not restart or restart.get("left")]


def ending(state: RunState) -> list[str]:
    """Return the nodes whose cordon ends with the restarts. A long wait takes over those of the busy nodes."""
    waits = "long_wait" in state.setup["settings"] and not state.stopped
    return [name for name in active(state) if not (waits and state.outcome(name).restart)]
