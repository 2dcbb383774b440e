# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a module's code on a node without Ansible's module library.

Packing and loading that library takes up to a second, and needs free disk space. The steps that a run repeats
therefore have an entry point in `module_utils`, with a function `run(parameters, check_mode)` that the module uses too.
Nothing masks `no_log` values on the node, so a call with such a value runs the module.

A node keeps the code, so a call first names only its digest. A node that lacks the code does nothing, and gets the call
again with the code.
"""

import hashlib
import pathlib
import tempfile
import typing as t

from ansible import constants as C
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.plugins.action import ActionBase

from ...module_utils._observation import bootstrap
from .._base._module_action import ActionResult, Arguments, ModuleAction, Variables, documented_keys
from . import _node_code

# Ansible replaces the first with the configured or discovered interpreter, and leaves the second as it is.
ANSIBLE_PYTHON, SYSTEM_PYTHON = b"#!/usr/bin/python\n", b"#!/usr/bin/python3\n"
# This fact says that a check has run with SYSTEM_PYTHON. Later calls use it too, which saves each a discovery.
SYSTEM_PYTHON_FACT = "ringrift_system_python_works"
MODULE = "ansible.legacy.ringrift_direct"
PROGRAM = pathlib.Path(bootstrap.__file__).read_bytes()


def preload(entry_point: str) -> None:
    """Prepare the calls while Ansible loads a plugin. Otherwise, each node's process of each task repeats that."""
    _node_code.packed(entry_point)
    _node_code.version()


def call(
    action: ActionBase,
    entry_point: str,
    parameters: Arguments,
    shebang: bytes,
    execute: t.Callable[[Arguments], ActionResult],
) -> ActionResult:
    """Run an entry point on the action's node. `execute` runs MODULE with the arguments that it gets."""
    code = _node_code.packed(entry_point)
    arguments = {"entry_point": entry_point, "parameters": dict(parameters)}
    # Ansible needs a module file that starts with a shebang, and ansible-test forbids such a file here.
    with tempfile.TemporaryDirectory(dir=C.DEFAULT_LOCAL_TMP) as folder:
        pathlib.Path(folder, f"{MODULE.rpartition('.')[2]}.py").write_bytes(shebang + PROGRAM)
        action._shared_loader_obj.module_loader.add_directory(folder)
        # The controller has no upload to save.
        if action._connection.transport != "local":
            arguments["code_file"] = f"{_node_code.version()}-{entry_point}"
            result = execute({**arguments, "digest": hashlib.sha256(code.encode("ascii")).hexdigest()})
            if not result.get("needs_code"):
                return result
        return execute({**arguments, "code": code})


def has_configured_python(host_variables: Variables) -> bool:
    """Return whether the operator has chosen a node's interpreter, with a variable or in Ansible's configuration."""
    is_discovered = str(C.config.get_config_value("INTERPRETER_PYTHON")).startswith("auto")
    return "ansible_python_interpreter" in host_variables or not is_discovered


def shebang_for(host_variables: Variables, system_python_works: bool) -> bytes:
    """Return the shebang for a node. Its `ansible_python_interpreter` always applies."""
    is_configured = "ansible_python_interpreter" in host_variables
    return SYSTEM_PYTHON if system_python_works and not is_configured else ANSIBLE_PYTHON


def _needs_module(options: t.Mapping[str, t.Any], arguments: t.Mapping[str, object]) -> bool:
    """Return whether an argument is a secret to mask, or a path to expand on the node instead of the controller."""
    for name, option in options.items():
        value = arguments.get(name)
        if not value:
            continue
        is_path = "path" in (option.get("type"), option.get("elements"))
        if option.get("no_log") or (is_path and any(character in str(value) for character in "~$")):
            return True
        if "options" in option:
            for item in value if isinstance(value, list) else [value]:
                # Ansible also accepts a mapping that is written as a string.
                if not isinstance(item, dict) or _needs_module(option["options"], item):
                    return True
    return False


class DirectAction(ModuleAction):
    """An action that calls ENTRY_POINT in place of its module, which has the options OPTIONS."""

    ENTRY_POINT: str
    OPTIONS: t.Mapping[str, t.Any]
    # The module's `required_if`.
    REQUIRED_OPTIONS: t.Sequence[t.Sequence[object]] = ()

    @classmethod
    def preload(cls) -> None:
        """Prepare the code and the filter of its results."""
        preload(cls.ENTRY_POINT)
        documented_keys(cls.__module__.rpartition(".")[2])

    def run_module(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        validated = ArgumentSpecValidator(self.OPTIONS, required_if=self.REQUIRED_OPTIONS).validate(dict(arguments))
        # The module reports errors in Ansible's usual words.
        if validated.error_messages or _needs_module(self.OPTIONS, arguments):
            return super().run_module(arguments, task_vars)
        result = call(
            self,
            self.ENTRY_POINT,
            validated.validated_parameters,
            self._shebang(task_vars or {}),
            lambda sent: self._execute_module(module_name=MODULE, module_args=sent, task_vars=task_vars),
        )
        return self.filter_result(result)

    def _shebang(self, task_vars: Variables) -> bytes:
        variables = task_vars
        if self._task.delegate_to:
            variables = task_vars.get("ansible_delegated_vars", {}).get(self._task.delegate_to, {})
        return shebang_for(variables, SYSTEM_PYTHON_FACT in variables.get("ansible_facts", {}))
