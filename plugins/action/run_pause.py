# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from ..module_utils._cluster import pause
from ..plugin_utils._base._module_action import ActionResult, Arguments, ModuleAction, Variables

# Only root can be sure that the file does not exist.
NO_PAUSE_TEST = f'test "$(id -u)" = 0 && ! test -e {pause.PATH} && ! test -L {pause.PATH}'


class ActionModule(ModuleAction):
    """Runs the module, and returns only what it documents.

    Every voter is queried before each wave, and there is rarely a pause. A shell command finds that out much faster.
    """

    def run_module(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        if not arguments and self._low_level_execute_command(NO_PAUSE_TEST)["rc"] == 0:
            return {"changed": False, "done": [], "pause": None}
        return super().run_module(arguments, task_vars)
