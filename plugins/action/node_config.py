# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64

from ansible.errors import AnsibleActionFail

from ..modules import node_config
from ..plugin_utils._base._module_action import ActionResult, Arguments, Variables
from ..plugin_utils._node_files import _node_code, _paths, _rendering
from ..plugin_utils._node_files._direct_call import DirectAction
from ..plugin_utils._run._state import RunState
from ..plugin_utils._run.inputs import _inputs, _secrets_file, _task_context

_UNDO = _rendering.undo()


class ActionModule(DirectAction):
    """Adds content from the controller to the files, runs the module, and returns only what it documents."""

    ENTRY_POINT = "_service.config_request"
    OPTIONS = node_config.ARGUMENTS
    REQUIRED_OPTIONS = node_config.REQUIRED_IF

    def run_module(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        """Run the module, with `undo.pyz` and with the stored secrets that the operator has not set."""
        entries = arguments.get("files") or []
        if isinstance(entries, list) and any(_lacks_secret(entry) for entry in entries):
            variables = task_vars or {}
            setup, source = RunState.load(variables).setup, _task_context.hosts_file_path(self, variables)
            file = _secrets_file.SecretsFile(setup["settings"], source, self._loader)
            try:
                # The run now holds the leases, and no node may get secrets that the controller could lose.
                file.commit(setup["run"]["id"])
                stored = file.read()
            except _inputs.RunError as exc:
                raise AnsibleActionFail(str(exc)) from exc
            # Check mode generates no secrets. This placeholder is never written.
            values = stored.values if stored else dict.fromkeys(_paths.SECRET_OPTIONS.values(), "made by a run")
            if not (stored or self._task.check_mode):
                raise AnsibleActionFail(f"{file.path}, which holds the cluster's secrets, is gone; run again")
            entries = [
                {**entry, "secret": values[_paths.SECRET_OPTIONS[entry["path"]]]} if _lacks_secret(entry) else entry
                for entry in entries
            ]
            arguments = {**arguments, "files": entries}
        if isinstance(entries, list) and _UNDO in entries:
            content = base64.b64encode(_node_code.undo()).decode("ascii")
            completed = [{**entry, "content_base64": content} if entry == _UNDO else entry for entry in entries]
            arguments = {**arguments, "files": completed}
        return super().run_module(arguments, task_vars)


def _lacks_secret(entry: object) -> bool:
    return (
        isinstance(entry, dict)
        and entry.get("secret", "given") in ("", None)
        and entry.get("path") in _paths.SECRET_OPTIONS
    )
