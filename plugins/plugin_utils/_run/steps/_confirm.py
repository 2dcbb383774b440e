# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Confirm that a restarted orchestrator has stayed up."""

from ..._base._module_action import Variables
from .._state import RunState
from ..calls._node_action import NodeAction, module_caller
from ..work._confirm_node import NodeConfirmation


class Confirm(NodeAction):
    """Checks the process that the run has started."""

    def node_steps(self, state: RunState, name: str, variables: Variables) -> NodeConfirmation:
        work, timeout = state.plan["nodes"][name], state.setup["settings"]["p2p_join_timeout"]
        return NodeConfirmation(work, module_caller(self, variables), state.confirmation["wait"], timeout)
