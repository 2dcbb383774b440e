# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Do the controller's part of a new cluster: create its token, and start its leader if that is this Mac."""

import os

from ansible.errors import AnsibleActionFail
from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._node.records import empty_record
from ..._base import _regular_file
from ..._base._module_action import ActionResult, Variables
from ..._desired import _ports
from ..._records._run_types import MacPlan, MacStart
from .._state import RunState
from ..mac import _mac_restart, _new_leader
from ..request import _controller, _task_context


class CreateToken(_task_context.RunAction):
    """Creates RingRift's token file on the controller."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        path = str(RunState.load(task_vars).plan["founding"]["new_token_file"])
        token = _task_context.parsed_secret(self, task_vars, "orchestrator_cluster_token", lambda value: value or "")
        try:
            _controller.create_token(path, str(token))
        except OSError as exc:
            raise AnsibleActionFail(f"{path} can't be created: {exc.strerror}") from exc
        return {"changed": True, "done": [f"created the cluster's token in {path}"]}


class StartLeader(_task_context.RunAction):
    """Starts the Mac's orchestrator, with a new agent if it has none."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        start = state.plan.get("mac_start") or state.plan["founding"]["mac"]
        if start is None:
            return {"changed": False}
        result = self._start(start, state, task_vars)
        if result.get("failed") and "mac_start" in state.plan and "token_file" in state.plan:
            # No node starts, so the run removes the token from them, and the next one has to accept it again.
            _controller.mark_token_unused(state.plan["token_file"])
        return result

    def _start(self, start: MacStart, state: RunState, task_vars: Variables) -> ActionResult:
        name, settings, done = start["name"], state.setup["settings"], []
        source = _task_context.hosts_file_path(self, task_vars)
        try:
            if not start["has_agent"]:
                keeps_healers = bool(self._switch(task_vars, "orchestrator_remote_healers"))
                environment, consensus = (
                    self._setting(task_vars, f"orchestrator_{key}") for key in ("environment", "consensus")
                )
                kept = _ports.chosen(environment if isinstance(environment, dict) else {}, consensus)
                done.append(f"wrote the agent {_new_leader.write_agent(start, keeps_healers, kept)}")
            content, modified = _regular_file.read(source).decode(), os.path.getmtime(source)
        except OSError as exc:
            return {"failed": True, "msg": f"{name} can't be started: {exc}"}
        plan: MacPlan = {**empty_record(MacPlan), "port": start["port"], "leader": name}
        plan["hosts_source"]["modified"], plan["autostart"] = (
            modified,
            self._switch(task_vars, "orchestrator_autostart"),
        )
        result = _mac_restart.run_detached(
            {
                "name": name,
                "plan": plan,
                "hosts_content": content,
                "policy": settings["p2p_busy"],
                "run_id": state.setup["run"]["id"],
                "lock": f"{os.path.expanduser(settings['p2p_lease_path'])}.mac",
                "timeout": settings["p2p_timeout"],
                # The node's auto-deployer is already at work, and the verification shows whether it stays up.
                "stable_for": 0.0,
            }
        )
        error = result["obstacle"]["detail"] if "obstacle" in result else result.get("msg")
        failure = {"failed": True, "msg": f"{name}: {error}"} if error else {}
        return {"changed": True, "done": [*done, *result["done"]], "done_on": name, **failure}

    def _setting(self, task_vars: Variables, name: str) -> object:
        """Return a setting of the nodes. No node has a desired state yet that could supply it."""
        return _task_context.parsed_secret(self, task_vars, name, lambda value: value)

    def _switch(self, task_vars: Variables, name: str) -> bool | None:
        value = self._setting(task_vars, name)
        return None if value in (None, "") else bool(boolean(value, strict=False))
