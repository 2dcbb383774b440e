# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what happens before the restarts: the edit of the hosts file, and each node's preparation. Pure."""

import typing as t

from ..._base import _providers
from ..._desired._types import LockArguments
from .._state import RunState


class HostsEdit(t.TypedDict):
    """The edit of the operator's hosts file before any node changes."""

    is_due: bool
    preferred_leader: str | None
    force_backup: bool


class NodePreparation(t.TypedDict):
    """How one node is prepared."""

    role: str
    gets_files: bool
    stale_locks: LockArguments | None


def hosts_edit(state: RunState) -> HostsEdit:
    """Return the edit of the hosts file. The file only names a new leader once that has taken over."""
    run_plan = state.plan
    has_edits = any(run_plan.get(key) for key in ("edits", "misspelt", "listed", "preferred_leader"))
    defers_leader = "former_preference" in run_plan
    return {
        "is_due": has_edits and not state.stopped,
        "preferred_leader": None if defers_leader else run_plan.get("preferred_leader"),
        "force_backup": defers_leader,
    }


def role_of(state: RunState, name: str) -> str:
    """Return the role that installs and prepares a node."""
    host = state.plan["cluster"]["hosts"].get(name)
    return f"ringrift.p2p.{host['provider'] if host and host['provider'] in _providers.ROLES else 'orchestrator'}"


def nodes(state: RunState) -> dict[str, NodePreparation]:
    """Return the preparation of each node that has work. A run that has stopped prepares none."""
    if state.stopped:
        return {}
    run_plan = state.plan
    preparations: dict[str, NodePreparation] = {}
    for name in (*run_plan["nodes"], *run_plan.get("housekeeping", ())):
        work = run_plan["nodes"].get(name) if name in run_plan["configure"] else None
        preparations[name] = {
            "role": role_of(state, name),
            "gets_files": work is not None,
            "stale_locks": work["stale_locks"] if work else None,
        }
    return preparations
