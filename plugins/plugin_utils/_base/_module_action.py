# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class for action plugins that run a module on a node and return only its documented keys."""

import functools
import importlib
import json
import typing as t

from ansible.module_utils.common.yaml import yaml_load
from ansible.plugins.action import ActionBase

from . import _failure_causes, _module_output

# Ansible lets arguments, results and variables hold anything.
Arguments = t.Mapping[str, t.Any]
ActionResult = dict[str, t.Any]
Variables = dict[str, t.Any]
_MODULES = "ansible_collections.ringrift.p2p.plugins.modules"
# The options with patterns of paths on the node, and those with a path on the controller.
_PATTERN_OPTIONS, _CONTROLLER_PATHS = ("paths",), ("bundle", "destination")


@functools.cache
def documented_keys(module: str) -> tuple[str, ...]:
    """Return the keys in the `RETURN` of one of the collection's modules."""
    return tuple(yaml_load(importlib.import_module(f"{_MODULES}.{module}").RETURN))


def _node_paths(module: str) -> set[str]:
    """Return the options of one of the collection's modules that hold paths on the node."""
    options = yaml_load(importlib.import_module(f"{_MODULES}.{module}").DOCUMENTATION)["options"]
    paths = {name for name, option in options.items() if "path" in (option.get("type"), option.get("elements"))}
    return paths.union(_PATTERN_OPTIONS).difference(_CONTROLLER_PATHS)


def _as_list(value: t.Any) -> list[t.Any]:
    return value if isinstance(value, list) else [value]


def _starts_in_home(value: object) -> bool:
    return isinstance(value, str) and (value == "~" or value.startswith("~/"))


class ModuleAction(ActionBase):
    """An action that runs the module of the same name, and returns only the keys in the module's `RETURN`.

    Without this filter, a compromised node could set variables on the controller or make it print warnings.
    Ansible processes both before an action gets the result, so the module's raw output is filtered.
    """

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        result: ActionResult = super().run(tmp, task_vars)
        return {**result, **self.run_module(self._with_login_home(self._task.args), task_vars)}

    def _with_login_home(self, arguments: Arguments) -> Arguments:
        """Return the arguments with `~` in the node's paths as the home of the user who logs in, as in the hosts file.

        Under `become`, the module would expand it to root's home.
        """
        names = [name for name, value in arguments.items() if any(map(_starts_in_home, _as_list(value)))]
        names = [name for name in names if name in _node_paths(self._task.action.rpartition(".")[2])]
        if not names:
            return arguments
        home = self._remote_expand_user("~", sudoable=False)
        expanded = dict(arguments)
        for name in names:
            paths = [home + path[1:] if _starts_in_home(path) else path for path in _as_list(arguments[name])]
            expanded[name] = paths if isinstance(arguments[name], list) else paths[0]
        return expanded

    def run_module(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        """Run the module on the node, and return its filtered result."""
        return self.filter_result(self._execute_module(module_args=dict(arguments), task_vars=task_vars))

    def filter_result(self, result: object) -> ActionResult:
        """Return the part of a module's result that may be passed on."""
        return _module_output.filter_result(result, documented_keys(self._task.action.rpartition(".")[2]))

    def _parse_returned_data(self, res: ActionResult, profile: str) -> object:
        output = str(res.get("stdout") or "")
        try:
            filtered = json.dumps(self.filter_result(_module_output.parse_output(output)))
        except ValueError, RecursionError:
            error = _failure_causes.error_line(str(res.get("stderr") or "")) or _failure_causes.error_line(output)
            failure = {"failed": True, "msg": f"the module could not be run{error and ': '}{error}"}
            filtered = json.dumps({**failure, "launch_error": error} if error else failure)
        return super()._parse_returned_data({**res, "stdout": filtered}, profile)
