# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which hosts file the controller and the nodes have at the end of a run. Pure.

Any node that starts with its own name as `preferred_leader` makes itself the leader. So the operator's file only names
a new leader once that has taken over, and the nodes only get a change of leader or voters once it has succeeded.
"""

from ....module_utils._generation.restored_state import HostsFileRequest
from ....module_utils._node import hosts_digest
from ..._base._outcome import OutcomeStatus
from ..._records._run_types import leader_before_mac, nodes_before_mac
from .._state import RunState
from ..plan import _waves
from . import _handover


def _has_restarted(state: RunState, name: str) -> bool:
    outcome = state.outcome(name)
    return outcome.status is OutcomeStatus.DONE and bool(outcome.restart)


def _may_have_gossiped(state: RunState, name: str) -> bool:
    """Return whether the node may have run with the hosts file that names the new leader."""
    outcome = state.outcome(name)
    return _has_restarted(state, name) or bool(outcome.failure) or outcome.status is OutcomeStatus.REVERTED


def final_leader(state: RunState) -> str | None:
    """Return the `preferred_leader` that the operator's file gets now, if the run has deferred that edit."""
    run_plan = state.plan
    if "former_preference" not in run_plan or not state.hosts_edit.get("backup_file"):
        return None
    if nodes_before_mac(run_plan):
        former = leader_before_mac(run_plan)
        if former and state.outcome(former).status is OutcomeStatus.REVERTED:
            return former
        return run_plan["mac_handover"]["name"] if _waves.has_restarted_mac(state) else run_plan["former_preference"]
    successor = str(run_plan["successor"])
    if state.outcome(successor).status is OutcomeStatus.UNKNOWN:
        return None
    # The linked file may have got the new name by gossip, from a node that was started before the new leader.
    return successor if _has_restarted(state, successor) else run_plan["former_preference"]


def _has_changed_roles(state: RunState) -> bool:
    """Return whether the run's change of leader or voters has succeeded. That is true if it has none."""
    run_plan, successor = state.plan, state.plan["successor"]
    if successor and (not _has_restarted(state, successor) or _handover.remaining_leaders(state)):
        return False
    if nodes_before_mac(run_plan) and not _waves.has_restarted_mac(state):
        return False
    voters = {*run_plan["voters"], *run_plan["former_voters"]} if run_plan["former_voters"] or state.recovers else set()
    planned = {name for wave in run_plan["waves"] for name in wave}
    return voters.isdisjoint(run_plan["refused"]) and all(_has_restarted(state, name) for name in voters & planned)


def requests(state: RunState, content: str, digest: str, modified: float) -> dict[str, HostsFileRequest]:
    """Return the hosts file of each node that gets one as the last step. The arguments describe the operator's."""
    run_plan = state.plan
    if state.rolls_back:
        return _after_rollback(state)
    expected = (state.leader_edit or state.hosts_edit).get("digest") or run_plan["digest"]
    if state.stopped or state.hosts_edit.get("failed") or (digest != expected and not state.is_check_mode):
        # The operator has edited the file during the run, so nothing has checked its content.
        return {}
    preferred = hosts_digest.preferred_leader(content)
    request = HostsFileRequest(path="", content=content, preferred_leader=preferred, modified=modified)
    if not _has_changed_roles(state):
        has_spread = any(_may_have_gossiped(state, name) for name in _waves.had_turn(state))
        if not (has_spread and final_leader(state) and final_leader(state) != run_plan["successor"]):
            return {}
        # With a new date, it replaces the copies that name a leader that has not taken over.
        del request["modified"]
    return {name: {**request, "path": path} for name, path in run_plan.get("hosts_paths", {}).items()}


def _after_rollback(state: RunState) -> dict[str, HostsFileRequest]:
    """Return the restored file, unless it names a leader that has not taken over."""
    successor = state.plan["successor"]
    if state.stopped or (successor and not state.node(successor).outcome.stayed_rolled_back):
        return {}
    return state.plan.get("hosts_copies", {})
