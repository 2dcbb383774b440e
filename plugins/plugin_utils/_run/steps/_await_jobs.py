# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take one step of the wait for a node's jobs."""

from ansible.plugins.action import ActionBase

from ..._base._module_action import ActionResult, Variables
from ..._report import _report_files
from .._state import RunState
from ..calls._node_action import module_caller
from ..request import _task_context
from ..resume import _await_node, _long_wait


class AwaitJobs(ActionBase):
    """The task repeats this until it returns `finished`, for all awaited nodes at once."""

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        state, name = RunState.load(variables), variables["inventory_hostname"]
        settings, earlier = state.setup["settings"], state.node(name).wait
        directory = _report_files.directory_of(settings)
        first = _task_context.report_of(settings, state.setup["run"]["id"])
        deadline = _long_wait.deadline(first, settings["long_wait"])
        work, call = state.plan["nodes"].get(name), module_caller(self, variables)

        def show(status: str) -> None:
            # The console shows a line that begins like this as its progress.
            _task_context.display.display(f"  [{name}] {status}")

        wait = _await_node.step(
            name, work, call, directory, first, deadline, earlier, name in state.plan["cordon"], show
        )
        if wait.get("status") != earlier.get("status"):
            (_task_context.display.display if wait["finished"] else show)(wait["status"])
        return {"changed": False, "finished": wait["finished"], "wait": wait}
