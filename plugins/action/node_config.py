# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import base64

from ..modules import node_config
from ..plugin_utils._base._module_action import ActionResult, Arguments, Variables
from ..plugin_utils._desired import _node_code, _rendering
from ..plugin_utils._desired._direct_call import DirectAction

_UNDO = _rendering.undo()


class ActionModule(DirectAction):
    """Adds content from the controller to the files, runs the module, and returns only what it documents."""

    ENTRY_POINT = "_service.config_request"
    OPTIONS = node_config.ARGUMENTS
    REQUIRED_OPTIONS = node_config.REQUIRED_IF

    def run_module(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        """Run the module, with the content of `undo.pyz`."""
        entries = arguments.get("files") or []
        if isinstance(entries, list) and _UNDO in entries:
            content = base64.b64encode(_node_code.undo()).decode("ascii")
            completed = [{**entry, "content_base64": content} if entry == _UNDO else entry for entry in entries]
            arguments = {**arguments, "files": completed}
        return super().run_module(arguments, task_vars)
