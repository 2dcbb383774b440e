# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps evidence of a node on the controller. Documented in the module of the same name."""

from __future__ import annotations

import json
import os
import time
import typing as t

from ansible.errors import AnsibleActionFail, AnsibleError

from ..plugin_utils._base import _answers, _changes, _text
from ..plugin_utils._base._bounded import LimitExceeded, bounded
from ..plugin_utils._base._module_action import ModuleAction, Result, Variables
from ..plugin_utils._base._results import TaskResult
from ..plugin_utils._report import _evidence, _report_files

# Bytes of memory that one answer may take.
GROWTH = 96 * 1024 * 1024


class ActionModule(ModuleAction):
    """Asks the node, and archives its valid answer under a name that the node can't choose.

    Problems are returned in `missing` and never fail the task, so that the repair of the node continues.
    """

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> Result:
        arguments = dict(self._task.args)
        node = str(arguments.get("node_id") or "")
        folder = str(arguments.get("destination") or "")
        if not node or node[:1] == "." or "/" in node or not folder:
            raise AnsibleActionFail(
                "node_id and destination are needed: the name of the node, a folder on the controller"
            )
        target = os.path.join(os.path.abspath(os.path.expanduser(folder)), f"{node}.tar.gz")
        kept: Result = {"changed": False, "path": None, "bytes": 0, "missing": []}
        if self._task.check_mode:
            return {**kept, "msg": "Nothing is collected in check mode."}
        try:
            with bounded(_evidence.SECONDS, GROWTH):
                answer = super().run(tmp, task_vars)
                if answer.get("failed") or answer.get("skipped"):
                    return {**kept, "missing": [_text.one_line(_changes.reason(t.cast(TaskResult, answer)))]}
                found = _evidence.checked(answer.get("evidence"))
                content = _evidence.archive(node, found, str(arguments.get("run") or ""), time.time())
            _report_files.write_private(target, content)
        except (LimitExceeded, _evidence.Invalid, AnsibleError, OSError) as exc:
            return {**kept, "missing": [_text.one_line(str(exc))[: _evidence.WORDS]]}
        missing = [f"{what}: {why}" for what, why in found["missing"].items()]
        return {**kept, "path": target, "bytes": len(content), "missing": missing}

    def documented(self, answer: object) -> Result:
        """The evidence, or why there is none."""
        return _answers.documented(answer, ["evidence"])

    def _parse_returned_data(self, res: Result, *profile: str) -> object:
        size = len(str(res.get("stdout") or ""))
        if size > _evidence.ANSWER_LIMIT:
            res = {**res, "stdout": json.dumps({"failed": True, "msg": f"it answered with {size} characters"})}
        return super()._parse_returned_data(res, *profile)
