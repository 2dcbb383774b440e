# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ..plugin_utils._base._module_action import ActionResult, Variables
from ..plugin_utils._node_files import _bundle
from ..plugin_utils._run.inputs._task_context import ControllerAction

ARGUMENTS = {
    "kind": {"type": "str", "choices": list(_bundle.KINDS), "default": "embedded"},
    "python_version": {"type": "str", "required": True},
    "machine": {"type": "str", "required": True},
    "cache_dir": {"type": "str", "default": "~/.cache/ringrift-p2p"},
}


class ActionModule(ControllerAction):
    """Builds a bundle on the controller, or takes it from the cache."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        _validation, wanted = self.validate_argument_spec(ARGUMENTS)
        try:
            planned = _bundle.plan(wanted["kind"], wanted["python_version"], wanted["machine"])
            if self._task.check_mode:
                return {"changed": False, "path": None, "sha256": None, "release": planned.release, "built": False}
            return {"changed": False, **_bundle.build(planned, wanted["cache_dir"])._asdict()}
        except _bundle.BundleError as exc:
            return {"failed": True, "msg": str(exc)}
