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
from ..._records._run_types import MacPlan
from .._state import RunState
from ..mac import _local_mac, _mac_restart
from ..request import _inputs, _task_context

HANDOVER_STABLE_SECONDS = 10.0


class RestartMac(_task_context.RunAction):
    """Carries out the plan for the Mac whose turn it is."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        mac, settings = state.mac_turn["plan"], state.setup["settings"]
        if "mac_handover" in state.plan:
            mac = _with_edited_source(state, mac)
        has_new_code = mac["commit"] is not None
        order: _mac_restart.Order = {
            "name": state.mac_turn["name"],
            "plan": mac,
            "hosts_content": _hosts_content(state, mac),
            "policy": settings["p2p_busy"],
            "run_id": state.setup["run"]["id"],
            "lock": f"{os.path.expanduser(settings['p2p_lease_path'])}.mac",
            "timeout": settings["p2p_timeout"],
            "stable_for": max(settings["p2p_stable_for"], settings["p2p_soak"] if has_new_code else 0.0),
        }
        if "mac_handover" in state.plan and mac["leader"] == order["name"]:
            # Two nodes lead until the next step, and the run's verification watches the new process anyway.
            order["stable_for"] = min(order["stable_for"], HANDOVER_STABLE_SECONDS)
        if self._task.check_mode:
            try:
                return {"changed": True, "done": _mac_restart.preview(order)}
            except (OSError, _local_mac.Elsewhere) as exc:
                raise AnsibleActionFail(str(exc)) from exc
        if not state.leases.get("held"):
            raise AnsibleActionFail("This run holds no lease, so it does not restart the Mac.")
        result = _mac_restart.run_detached(order)
        if result.get("failed") and result.get("changed"):
            result["is_down"] = not _responds(order["name"], mac["port"])
        return dict(result)


def _responds(name: str, port: int) -> bool:
    try:
        return _local_mac.request(_local_mac.agent_of(name), port, api.health) is not None
    except OSError, _local_mac.Elsewhere:
        return False


def _with_edited_source(state: RunState, mac: MacPlan) -> MacPlan:
    """Return the plan with the operator's file as it is now, if only this run has changed that.

    The run has corrected the file, and gossip may have brought the new leader's copy of it.
    """
    source, former = mac["hosts_source"], state.plan.get("former_preference")
    try:
        content, modified = _regular_file.read(source["path"]), os.path.getmtime(source["path"])
        variants = [content, *([_inputs.set_preferred_leader(content, source["path"], former)] if former else [])]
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
