# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps with which the role `orchestrator` prepares a node for its restart."""

import typing as t

from ansible.errors import AnsibleActionFail
from ansible.template import Templar

from ....module_utils._cluster import http
from ....module_utils._generation.entries import FileEntry
from ..._base._module_action import ActionResult, Variables
from ..._desired import _desired_state, _paths
from ..._records._run_types import NodeWork
from .._state import RunState
from ..calls._node_action import NodeAction, module_caller
from ..request import _controller
from ..work._keep_house import NodeHousekeeping
from ..work._repair_node import GenerationWrite, LockRecord, NodeReadiness


class _PreparationStep(NodeAction):
    """A step that does nothing if an earlier one has failed on the node."""

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        variables = task_vars or {}
        outcome = RunState.load(variables).node(variables["inventory_hostname"]).outcome
        if outcome.failure:
            return {"changed": False, "returned": outcome.to_variable()}
        return super().run(tmp, task_vars)


class MakeReady(_PreparationStep):
    """Does all that comes before the node's new files."""

    def node_steps(self, state: RunState, name: str, variables: Variables) -> NodeHousekeeping:
        run_plan, call, check_mode = state.plan, module_caller(self, variables), self._task.check_mode
        steps = NodeHousekeeping(t.cast(NodeWork, {}), call, check_mode)
        if work := run_plan["nodes"].get(name):
            steps = NodeReadiness(work, call, check_mode, state.setup["run"]["id"], name in run_plan["configure"])
        steps.tasks = run_plan.get("housekeeping", {}).get(name, {})
        steps.has_cordon = name in run_plan["cordon"]
        return steps


class WriteGeneration(_PreparationStep):
    """Writes all files of the node's generation."""

    def node_steps(self, state: RunState, name: str, variables: Variables) -> GenerationWrite:
        work, call = state.plan["nodes"][name], module_caller(self, variables)
        files = [*work["files"], *self._secrets(state, name, variables)]
        return GenerationWrite(work, call, self._task.check_mode, state.setup["run"]["id"], files)

    def _secrets(self, state: RunState, name: str, variables: Variables) -> list[FileEntry]:
        """Return the files that hold secrets. The run plan has only their paths, to keep the values out of it."""
        work = state.plan["nodes"][name]
        if not work["secrets"]:
            return []
        observation = state.node(name).first_check["observation"]
        context = {"p2p_observation": observation, "p2p_node": work["planned"], "p2p_cluster": state.plan["cluster"]}
        templar = Templar(loader=self._loader, variables={**variables, **context})

        def rendered(option: str) -> t.Any:
            return templar.template(variables.get(f"orchestrator_{option}") or "")

        entries: list[FileEntry] = []
        if _paths.TOKEN in work["secrets"]:
            token = rendered("cluster_token") or http.read_token(state.plan.get("token_file"))
            if not token:
                raise AnsibleActionFail(f"{state.plan.get('token_file')} no longer has the cluster's token")
            if "token_file" in state.plan and not self._task.check_mode:
                # The mark must go first, because the run may be interrupted at any time.
                _controller.mark_token_used(state.plan["token_file"])
            entries.append(_desired_state.token_entry(token, work["user"], observation))
        if _paths.SECRETS in work["secrets"]:
            environment = rendered("environment")
            values = {name: environment[name] for name in work["hidden"] if name in environment}
            entries.append({"path": _paths.SECRETS, "owner": work["user"], "environment": values})
        return entries


class RecordLocks(_PreparationStep):
    """Records what the task `stale_locks` has done."""

    def node_steps(self, state: RunState, name: str, variables: Variables) -> LockRecord:
        steps = LockRecord(state.plan["nodes"][name], module_caller(self, variables), self._task.check_mode)
        steps.result = state.node(name).cleared_locks
        return steps
