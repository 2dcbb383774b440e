# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import os

from ..plugin_utils._base._module_action import ActionResult, Arguments, ModuleAction, Variables


class ActionModule(ModuleAction):
    """Copies the archive to the node, then runs the module that installs it."""

    def run_module(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        if arguments.get("archive"):
            message = "archive is set by the action plugin; give bundle, which lies on the controller"
            return {"failed": True, "msg": message}
        shell = self._connection._shell
        bundle = os.path.expanduser(arguments.get("bundle") or "")
        try:
            if bundle and not self._task.check_mode:
                if not os.path.isfile(bundle):
                    return {"failed": True, "msg": f"there is no archive {bundle} on the controller"}
                # Not in check mode, which should leave no folder behind.
                self._make_tmp_path()
                place = self._transfer_file(bundle, shell.join_path(shell.tmpdir, "bundle.tar.gz"))
                self._fixup_perms2((shell.tmpdir, place))
                arguments = {**arguments, "archive": place}
            return super().run_module(arguments, task_vars)
        finally:
            self._remove_tmp_path(shell.tmpdir)
