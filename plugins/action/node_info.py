# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import json
import re
import time

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase

from ..plugin_utils._base import _failure_causes, _module_output, _text
from ..plugin_utils._base._module_action import ActionResult, Arguments, Variables
from ..plugin_utils._base._resource_limits import LimitExceeded, TimeLimitExceeded, limit_resources
from ..plugin_utils._facts import _validation
from ..plugin_utils._run._state import RunState
from ..plugin_utils._run.check import _vanished

# The time in seconds beyond the window, and the memory in bytes, that one node may use.
TIME_MARGIN = 60.0
MAX_MEMORY_GROWTH = 48 * 1024 * 1024
# Seconds to wait before each retry, if the cause of an SSH failure may be temporary.
RETRY_DELAYS = (5, 10, 15)
_INTERPRETER = re.compile(r"/[A-Za-z0-9_./+-]+\Z")
_MAX_MESSAGE_LENGTH = 500
_ALLOWED_KEYS = ("observation", "failed", "msg", "needs_code")


class ActionModule(ActionBase):
    """Runs the module, and returns only a valid observation.

    A manipulated node must not set variables of the controller, use up a run's time or memory, or fail it for others.
    """

    MODULE = "ringrift.p2p.node_info"
    has_vanished = False

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        super().run(tmp, task_vars)
        arguments = self.options_for(task_vars or {})
        limit = _number(arguments.get("time_limit"), _number(arguments.get("window"), 0.0) + TIME_MARGIN)
        result: ActionResult = {"changed": False}
        self.has_vanished = RunState.load(task_vars or {}).has_vanished(str(arguments.get("node_id")))
        if self.has_vanished and self._connection.transport == "ssh":
            self._shorten_connect_timeout()
        try:
            with limit_resources(limit, MAX_MEMORY_GROWTH):
                response = self._query(arguments, task_vars)
            result.update(validate_response(response, str(arguments.get("node_id"))))
        except LimitExceeded as exc:
            result["observation_invalid"] = str(exc)
            result["observation_timed_out"] = isinstance(exc, TimeLimitExceeded)
        # Without this fact, every task would search for the interpreter again.
        interpreter = str(self._discovered_interpreter or "")
        key = self._discovered_interpreter_key
        if key and _INTERPRETER.match(interpreter):
            result["ansible_facts"] = {key: interpreter}
        return result

    def _shorten_connect_timeout(self) -> None:
        # Ansible's own timeout also applies to sudo, which is slow on a node that has lost Tailscale's DNS.
        seconds = min(_vanished.CONNECT_SECONDS, self._connection.get_option("timeout"))
        # ssh uses the first value of an option.
        options = f"-o ConnectTimeout={seconds} {self._connection.get_option('ssh_args') or ''}"
        self._connection.set_option("ssh_args", options)

    def _query(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        """Return the module's response. Retry if the node is still booting or has too many logins at the moment."""
        for delay in (0,) if self.has_vanished else (0, *RETRY_DELAYS):
            time.sleep(delay)
            try:
                return self._execute_module(  # type: ignore[no-any-return]
                    module_name=self.MODULE, module_args=arguments, task_vars=task_vars
                )
            except AnsibleConnectionFailure as exc:
                failure, cause = exc, _failure_causes.find_cause(str(exc))
                if cause is None or not cause.transient:
                    break
        raise failure

    def options_for(self, task_vars: Variables) -> Arguments:
        """Return the options of the module for this node."""
        return dict(self._task.args)

    def _parse_returned_data(self, res: ActionResult, profile: str) -> object:
        # ansible-core processes warnings and facts in the output before an action gets the response.
        return super()._parse_returned_data({**res, "stdout": module_output(res)}, profile)


def module_output(res: ActionResult) -> str:
    """Extract the module's response from everything that a node prints, such as a login banner. Pure."""
    output = str(res.get("stdout") or "")
    if len(output) > 2 * _validation.MAX_OBSERVATION_SIZE:
        return json.dumps({"observation_invalid": f"its response is too large: {len(output)} characters"})
    try:
        response = _module_output.parse_output(output)
        fields = response if isinstance(response, dict) else {}
        return json.dumps({key: fields[key] for key in _ALLOWED_KEYS if key in fields})
    except (ValueError, RecursionError) as exc:
        if isinstance(exc, RecursionError) or '"observation"' in output:
            return json.dumps({"observation_invalid": "its response is not valid JSON"})
        error_line = _failure_causes.error_line(str(res.get("stderr") or "")) or _failure_causes.error_line(output)
        return json.dumps(
            {
                "failed": True,
                "msg": _failure_causes.launch_failure_message(error_line, res.get("rc")),
                "launch_error": error_line,
            }
        )


def validate_response(response: ActionResult, node_id: str) -> ActionResult:
    """Reduce a response to `{observation}`, `{observation_invalid}` or `{failed, msg}`. Pure."""
    if response.get("failed"):
        cause = {"launch_error": _safe_message(response["launch_error"])} if "launch_error" in response else {}
        return {"failed": True, "msg": _safe_message(response.get("msg") or "the module failed"), **cause}
    if "observation_invalid" in response and "observation" not in response:
        return {"observation_invalid": _safe_message(response["observation_invalid"])}
    try:
        return {"observation": _validation.validate(response.get("observation"), node_id)}
    except _validation.InvalidObservation as exc:
        return {"observation_invalid": _safe_message(exc)}


def _safe_message(message: object) -> str:
    return _text.printable(str(message), lines=False)[:_MAX_MESSAGE_LENGTH]


def _number(value: object, default: float) -> float:
    try:
        return float(value) if isinstance(value, (str, int, float)) else default
    except ValueError:
        return default
