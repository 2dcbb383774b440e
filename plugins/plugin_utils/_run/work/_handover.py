# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect a change of leader that has stopped halfway, with two leaders. Pure."""

from ..._base._outcome import NodeOutcome, OutcomeStatus
from .._state import RunState
from ..plan import _waves


def remaining_leaders(state: RunState) -> list[str]:
    """Return the former leaders that certainly still lead. If one may be down, the new leader has to stay."""
    handover = state.plan.get("handover")
    return [name for name in handover["former"] if _has_kept_role(state, name)] if handover else []


def _has_kept_role(state: RunState, name: str) -> bool:
    if name not in state.plan.get("macs", {}):
        return _still_leads(state.node(name).outcome)
    result = state.mac_restart
    # A Mac whose restart has failed gets its former role back, unless nothing runs there.
    return not result.get("is_down") if result.get("failed") else not result.get("changed")


def _still_leads(outcome: NodeOutcome) -> bool:
    if outcome.status is OutcomeStatus.DONE:
        return not outcome.restart
    if outcome.status is OutcomeStatus.FAILED:
        return outcome.failure.get("failed_at") not in (*_waves.STEPS_OF_NEW_PROCESS, *_waves.STEPS_AFTER_RESTART)
    return outcome.status is not OutcomeStatus.UNKNOWN
