# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Save a node's evidence on the controller. Documented in the module of the same name."""

import json
import os
import time
import typing as t

from ansible.errors import AnsibleActionFail, AnsibleError

from ..modules import node_evidence
from ..plugin_utils._base import _changes, _module_output, _text
from ..plugin_utils._base._module_action import ActionResult, Variables
from ..plugin_utils._base._resource_limits import LimitExceeded, limit_resources
from ..plugin_utils._base._task_results import TaskResult
from ..plugin_utils._desired._direct_call import DirectAction
from ..plugin_utils._report import _evidence, _report_files

# The memory in bytes that processing one response may use.
MAX_MEMORY_GROWTH = 96 * 1024 * 1024


class ActionModule(DirectAction):
    """Queries the node, and archives its validated response under a name that the node can't choose.

    Problems are returned in `missing` and never fail the task, so that the repair of the node continues.
    """

    ENTRY_POINT = "_observation.evidence"
    OPTIONS = node_evidence.ARGUMENTS

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        arguments = dict(self._task.args)
        node = str(arguments.get("node_id") or "")
        folder = str(arguments.get("destination") or "")
        if not node or node[:1] == "." or "/" in node or not folder:
            raise AnsibleActionFail(
                "node_id (the name of the node) and destination (a folder on the controller) are required"
            )
        target = os.path.join(os.path.abspath(os.path.expanduser(folder)), f"{node}.tar.gz")
        empty_result: ActionResult = {"changed": False, "path": None, "bytes": 0, "missing": []}
        if self._task.check_mode:
            return {**empty_result, "msg": "Nothing is collected in check mode."}
        try:
            with limit_resources(_evidence.TIMEOUT, MAX_MEMORY_GROWTH):
                response = super().run(tmp, task_vars)
                if response.get("failed") or response.get("skipped"):
                    return {
                        **empty_result,
                        "missing": [_text.one_line(_changes.failure_reason(t.cast(TaskResult, response)))],
                    }
                evidence = _evidence.validate(response.get("evidence"))
                content = _evidence.archive(node, evidence, str(arguments.get("run") or ""), time.time())
            _report_files.write_private(target, content)
        except (LimitExceeded, _evidence.InvalidEvidence, AnsibleError, OSError) as exc:
            return {**empty_result, "missing": [_text.one_line(str(exc))[: _evidence.MAX_MESSAGE_LENGTH]]}
        missing = [f"{part}: {reason}" for part, reason in evidence["missing"].items()]
        return {**empty_result, "path": target, "bytes": len(content), "missing": missing}

    def filter_result(self, response: object) -> ActionResult:
        """Return the evidence in a response, or the reason why there is none."""
        return _module_output.filter_result(response, ["evidence"])

    def _parse_returned_data(self, res: ActionResult, *profile: str) -> object:
        size = len(str(res.get("stdout") or ""))
        if size > _evidence.MAX_RESPONSE_LENGTH:
            res = {
                **res,
                "stdout": json.dumps({"failed": True, "msg": f"its response is too large: {size} characters"}),
            }
        return super()._parse_returned_data(res, *profile)


ActionModule.preload()
