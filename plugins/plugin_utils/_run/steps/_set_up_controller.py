# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Do the controller's part of `setup` and `uninstall`."""

import os

from ansible.errors import AnsibleActionFail

from ..._base import _regular_file
from ..._base._module_action import ActionResult, Variables
from .._state import RunState
from ..calls._node_action import module_caller
from ..mac import _agent_setup, _mac_files, _stay_awake
from ..plan import _removal
from ..request import _inputs, _task_context
from ..resume import _fulfilment
from ..work import _finalize, _model_copies, _setup


class SetUpController(_task_context.RunAction):
    """Creates the settings file or removes the scheduled check, and edits the Mac's agents."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        if _finalize.refusal(state):
            return {"changed": False}
        step = self._unschedule if state.request.traits.uninstalls else self._create_settings
        result = step(state, task_vars)
        for edit in _agent_setup.edits(state, state.plan):
            try:
                if not self._task.check_mode:
                    _mac_files.apply(edit, state.setup["run"]["id"])
            except OSError as exc:
                raise AnsibleActionFail(f"{edit.path} cannot be changed: {exc.strerror}") from exc
            result = {**result, "changed": True, "done": [*result.get("done", ()), edit.description]}
        for name, argv in _agent_setup.awake_commands(state, state.plan).items():
            try:
                if not self._task.check_mode:
                    _stay_awake.start(argv)
            except OSError as exc:
                raise AnsibleActionFail(f"caffeinate cannot be started: {exc}") from exc
            done = _agent_setup.describe_awake(name)
            result = {**result, "changed": True, "done": [*result.get("done", ()), done]}
        return result

    def _create_settings(self, _state: RunState, task_vars: Variables) -> ActionResult:
        chosen = _task_context.chosen_settings(self, task_vars)
        folder = task_vars.get("inventory_dir") or os.path.dirname(_task_context.hosts_file_path(self, task_vars))
        path = _setup.missing_settings_file(str(folder))
        result: ActionResult = {
            "changed": bool(path),
            "done": [],
            "setup_step": _setup.next_step("p2p_notify" in chosen),
        }
        if path is None:
            return result
        try:
            if not self._task.check_mode:
                _setup.create(path)
        except OSError as exc:
            raise AnsibleActionFail(f"{path} cannot be created: {exc.strerror}") from exc
        result["done"] = [f"created {_setup.shown(path)} for your settings"]
        if self._task.diff:
            result["diff"] = {"before": "", "after": _setup.CONTENT, "after_header": str(path)}
        return result

    def _unschedule(self, state: RunState, task_vars: Variables) -> ActionResult:
        """Remove the scheduled check, once no node of the cluster has the collection any more."""
        gone, source = _fulfilment.uninstalled_nodes(state), _task_context.hosts_file_path(self, task_vars)
        cluster = _inputs.read_cluster(_regular_file.read(source), source, state.setup["settings"])
        notes = _removal.notes(_removal.not_contacted(cluster, state.setup["scope"]))
        if not set(task_vars["groups"]["p2p"]).intersection(state.setup["expected"]) <= set(gone):
            goal = "the collection on no node" if state.has_cluster else "every training stopped and saved"
            notes.append(f"The scheduled check stays until a run without -l finds {goal}.")
            return {"changed": False, "notes": notes}
        if _model_copies.problems(state):
            return {"changed": False, "notes": [*notes, "The scheduled check stays, because a copy has failed."]}
        result = module_caller(self, task_vars)("run_step", {"step": "unschedule"}, self._task.check_mode)
        if result.get("failed"):
            raise AnsibleActionFail(f"The scheduled check could not be removed: {result.get('msg')}")
        done = ["removed the scheduled check"] if result["changed"] else []
        return {"changed": result["changed"], "done": done, "notes": notes}
