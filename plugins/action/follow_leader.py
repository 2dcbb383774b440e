# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from ..modules import follow_leader
from ..plugin_utils._base._module_action import ActionResult, Arguments, Variables
from ..plugin_utils._desired._direct_call import DirectAction
from . import cluster_health


class ActionModule(DirectAction):
    """Runs the module's code, and returns only what the module documents."""

    ENTRY_POINT = "_service.follow_request"
    OPTIONS = follow_leader.ARGUMENTS

    def run_module(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        if arguments.get("health"):
            health, errors = cluster_health.validate(arguments["health"])
            # The follower needs its reset in any case. The wait for a healthy cluster reports these errors.
            arguments = {**arguments, "health": None if errors else health}
        elif not arguments.get("leader"):
            return {"failed": True, "msg": "one of the following is required: leader, health"}
        return super().run_module(arguments, task_vars)
