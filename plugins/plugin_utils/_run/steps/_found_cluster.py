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
from ..._records._run_types import MacPlan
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
    """Starts the Mac's orchestrator, with a new agent if it has none. Nobody leads, so that needs no lease."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state, source = RunState.load(task_vars), _task_context.hosts_file_path(self, task_vars)
        start, settings, done = state.plan["founding"]["mac"], state.setup["settings"], []
        if start is None:
            return {"changed": False}
        name = start["name"]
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
            raise AnsibleActionFail(f"{name} can't be started: {exc}") from exc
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
                # Its auto-deployer is already at work, and the second pass shows whether it stays up.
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
