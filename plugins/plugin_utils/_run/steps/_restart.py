# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart a node, or roll it back."""

from ..._base._module_action import Variables
from .._state import RunState
from ..calls._node_action import NodeAction, module_caller
from ..plan import _node_work
from ..work._restart_node import NodeRestart, service_options


class Restart(NodeAction):
    """Runs the modules of a restart one after the other."""

    def node_steps(self, state: RunState, name: str, variables: Variables) -> NodeRestart:
        work, outcome = state.plan["nodes"][name], state.node(name).outcome
        if outcome.needs_rollback:
            work = _node_work.as_rollback(work, outcome.rollback_preview)
        options = service_options(state, name, state.wave)
        steps = NodeRestart(work, module_caller(self, variables), self._task.check_mode, options)
        steps.expects_jobs = name in state.plan["later"]
        steps.has_cordon = name in state.plan["cordon"]
        return steps
