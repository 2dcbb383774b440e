# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of the two actions that offer the steps of this folder to the playbooks."""

import typing as t

from ansible.plugins.action import ActionBase

from ..._base._module_action import ActionResult, Variables


class StepAction(ActionBase):
    """Runs the step that the task's option `step` names."""

    STEPS: t.Mapping[str, type[ActionBase]]

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        _validation, arguments = self.validate_argument_spec(
            {"step": {"type": "str", "choices": list(self.STEPS), "required": True}}
        )
        step = self.STEPS[arguments["step"]](
            self._task, self._connection, self._play_context, self._loader, self._templar, self._shared_loader_obj
        )
        return t.cast(ActionResult, step.run(tmp, task_vars))
