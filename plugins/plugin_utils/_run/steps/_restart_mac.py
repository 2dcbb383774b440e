# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart the Mac that is the controller."""

import base64
import hashlib
import os

from ansible.errors import AnsibleActionFail

from ....module_utils._cluster import api
from ....module_utils._node import hosts_digest
from ..._base import _regular_file
from ..._base._module_action import ActionResult, Variables
from ..._records._run_types import MacPlan, first_followed_by_mac, leader_before_mac
from .._state import RunState
from .._types import MacResult
from ..mac import _local_mac, _mac_restart
from ..request import _inputs, _task_context

HANDOVER_STABLE_SECONDS = 10.0


class RestartMac(_task_context.RunAction):
    """Carries out the plan for the Mac whose turn it is."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        name, mac = state.mac_turn["name"], state.mac_turn["plan"]
        if "mac_handover" in state.plan:
            mac = _with_edited_source(state, mac)
        order = _order(state, name, mac)
        if former := leader_before_mac(state.plan):
            order["fallback_hosts_content"] = _hosts_content(state, {**mac, "leader": former})
        elif "mac_handover" in state.plan and mac["leader"] == name:
            # Two nodes may lead until the next step, and the run's verification watches the new process anyway.
            order["stable_for"] = min(order["stable_for"], HANDOVER_STABLE_SECONDS)
        return dict(self._carry_out(state, order))

    def _carry_out(self, state: RunState, order: _mac_restart.Order) -> MacResult:
        if self._task.check_mode:
            try:
                return {"changed": True, "done": _mac_restart.preview(order)}
            except (OSError, _local_mac.Elsewhere) as exc:
                raise AnsibleActionFail(str(exc)) from exc
        if not state.leases.get("held"):
            raise AnsibleActionFail("This run holds no lease, so it does not restart the Mac.")
        result = _mac_restart.run_detached(order)
        if result.get("failed") and result.get("changed"):
            result["is_down"] = not _responds(order["name"], order["plan"]["port"])
        return result


class JoinMac(RestartMac):
    """Proves that the Mac can start, before the leader steps down for it. A stopped Mac starts as a follower."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        handover = state.plan["mac_handover"]
        name = handover["name"]
        if not first_followed_by_mac(state.plan):
            try:
                _mac_restart.validate(_order(state, name, state.plan["macs"][name]))
            except (OSError, _local_mac.Elsewhere) as exc:
                raise AnsibleActionFail(f"{name} could not take over: {exc}") from exc
            return {"changed": False}
        order = _order(state, name, {**state.plan["macs"][name], "leader": handover["follows"], "hands_over": None})
        # If the takeover fails, the Mac has to get its files as a follower back, so each start has its own backups.
        order["run_id"] += "-join"
        order["stable_for"] = min(order["stable_for"], HANDOVER_STABLE_SECONDS)
        result = self._carry_out(state, order)
        obstacle = result.get("obstacle")
        reason = obstacle["detail"] if obstacle else result.get("msg")
        if obstacle or result.get("failed"):
            return {**result, "failed": True, "msg": f"{name} has not started as a follower: {reason}"}
        return dict(result)


def _order(state: RunState, name: str, mac: MacPlan) -> _mac_restart.Order:
    settings, has_new_code = state.setup["settings"], mac["commit"] is not None
    return {
        "name": name,
        "plan": mac,
        "hosts_content": _hosts_content(state, mac),
        "policy": settings["p2p_busy"],
        "run_id": state.setup["run"]["id"],
        "lock": f"{os.path.expanduser(settings['p2p_lease_path'])}.mac",
        "timeout": settings["p2p_timeout"],
        "stable_for": max(settings["p2p_stable_for"], settings["p2p_soak"] if has_new_code else 0.0),
    }


def _responds(name: str, port: int) -> bool:
    try:
        return _local_mac.request(_local_mac.agent_of(name), port, api.health) is not None
    except OSError, _local_mac.Elsewhere:
        return False


def _with_edited_source(state: RunState, mac: MacPlan) -> MacPlan:
    """Return the plan with the operator's file as it is now, if only this run has changed that.

    The run has corrected the file. Gossip or the Mac's start as a follower may have given it the other leader.
    """
    source, leaders = mac["hosts_source"], filter(None, [state.plan.get("former_preference"), mac["leader"]])
    try:
        content, modified = _regular_file.read(source["path"]), os.path.getmtime(source["path"])
        variants = [content, *(_inputs.set_preferred_leader(content, source["path"], name) for name in leaders)]
    except (OSError, _inputs.RunError) as exc:
        raise AnsibleActionFail(str(exc)) from exc
    digests = [hashlib.sha256(variant).hexdigest() for variant in variants]
    if {source["digest"], state.plan["digest"], state.hosts_edit.get("digest")}.isdisjoint(digests):
        return mac
    return {**mac, "hosts_source": {**source, "digest": digests[0], "modified": max(modified, source["modified"])}}


def _hosts_content(state: RunState, mac: MacPlan) -> str:
    """Return the cluster's hosts file, with the leader that the Mac is to have."""
    source = mac["hosts_source"]
    try:
        content = base64.b64decode(state.voters_hosts_file) if source["node"] else _regular_file.read(source["path"])
        if hashlib.sha256(content).hexdigest() != source["digest"]:
            where = f" on {source['node']}" if source["node"] else ""
            raise AnsibleActionFail(f"{source['path']}{where} could not be read, or has changed since the check")
        if mac["leader"] and hosts_digest.preferred_leader(content.decode()) != mac["leader"]:
            content = _inputs.set_preferred_leader(content, source["path"], mac["leader"])
        return content.decode()
    except (OSError, UnicodeError, _inputs.RunError) as exc:
        raise AnsibleActionFail(str(exc)) from exc
