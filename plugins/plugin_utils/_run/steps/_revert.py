# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Revert this run's change on a node."""

from ..._base._module_action import Variables
from .._state import RunState
from ..calls._node_action import NodeAction, module_caller
from ..work._revert_node import NodeRevert, revert_options


class Revert(NodeAction):
    """Runs the modules of a rollback one after the other."""

    def node_steps(self, state: RunState, name: str, variables: Variables) -> NodeRevert:
        run_plan, options = state.plan, revert_options(state, name, state.wave)
        steps = NodeRevert(run_plan["nodes"][name], module_caller(self, variables), self._task.check_mode, options)
        if "handover" in run_plan:
            steps.hosts_file = run_plan["handover"]["hosts_file"]
        return steps
