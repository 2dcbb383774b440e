# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls of a module's code without Ansible's module library."""

from __future__ import annotations

import base64
import json
import os
import subprocess
import sys
import types
import zlib

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.ringrift.p2p.plugins.action import (
    node_config,
    node_info,
    observe,
    orchestrator_checkout,
    stale_locks,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.lease import identity
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _direct_call, _node_code


def called(entry_point, code, parameters, **others):
    arguments = json.dumps({"entry_point": entry_point, "code": code, "parameters": parameters, **others})
    program = _direct_call.PROGRAM.decode().replace("<<INCLUDE_ANSIBLE_MODULE_JSON_ARGS>>", arguments)
    return json.loads(
        subprocess.run([sys.executable, "-"], input=program, capture_output=True, text=True, check=True).stdout
    )


@pytest.mark.parametrize("check_mode", [True, False])
def test_check_mode_reaches_the_entry_point(tmp_path, check_mode):
    lease, entry_point = tmp_path / "lease", "_cluster.lease_request"
    parameters = {
        "state": "acquired",
        "path": str(lease),
        "run_id": "r",
        "holder": identity(os.getpid(), "r"),
        "dead": [],
        "time_to_live": 60,
        "wait": 1,
    }
    result = called(entry_point, _node_code.packed(entry_point), parameters, _ansible_check_mode=check_mode)
    assert result["held"] and lease.exists() is not check_mode


def test_code_can_read_the_source_of_its_own_package():
    source = "import pkgutil\ndef run(*_): return pkgutil.get_data(__package__, 'other.py').decode()"
    sources = {"ringrift_node/__init__.py": "", "ringrift_node/entry.py": source, "ringrift_node/other.py": "x = 1"}
    assert called("entry", base64.b64encode(zlib.compress(json.dumps(sources).encode())).decode(), {}) == "x = 1"


@pytest.mark.parametrize(
    ("arguments", "is_direct"),
    [
        ({}, True),
        ({"revision": "main~1"}, True),
        ({"path": "~/ringrift"}, False),
        ({"import_folders": ["$HOME/lib"]}, False),
        ({"unknown": 1}, False),
    ],
)
def test_the_module_expands_paths_and_reports_wrong_options(arguments, is_direct):
    required = {"path": "/r", "revision": "main", "interpreter": "/p"}
    assert is_called_directly(orchestrator_checkout, {**required, **arguments}) is is_direct


def is_called_directly(plugin, arguments):
    action, names = object.__new__(plugin.ActionModule), []
    action._task = types.SimpleNamespace(action=f"ringrift.p2p.{plugin.__name__.rpartition('.')[2]}", delegate_to=None)
    action._shared_loader_obj = types.SimpleNamespace(module_loader=types.SimpleNamespace(add_directory=str))
    action._connection = types.SimpleNamespace(transport="ssh")
    action._execute_module = lambda module_name=None, **_others: names.append(module_name) or {}
    action.run_module(arguments, {})
    (name,) = names
    return name == _direct_call.MODULE


@pytest.mark.parametrize(
    ("plugin", "arguments", "is_direct"),
    [
        (node_config, {"files": [{"path": "/etc/start", "content": 'cd ~; exec "$@"'}]}, True),
        (node_config, {"files": [{"path": "/etc/start"}, {"path": "/etc/token", "secret": "s3cret"}]}, False),
        (node_config, {"files": [{"path": "~/start", "content": ""}]}, False),
        (node_config, {"files": ["path=/etc/token secret=s3cret"]}, False),
        (node_config, {"files": '{"path": "~/start"}'}, False),
        (node_config, {"state": "proved"}, False),
        (stale_locks, {"coordination_dir": "/data"}, True),
    ],
)
def test_secrets_and_nested_paths_also_go_to_the_module(plugin, arguments, is_direct):
    assert is_called_directly(plugin, arguments) is is_direct


def test_a_direct_call_writes_files_and_reports_a_refusal(tmp_path):
    def configure(path):
        arguments = {"files": [{"path": path, "content": '"""$x\u00e9"""'}], "state_dir": str(tmp_path / "state")}
        parameters = ArgumentSpecValidator(node_config.ActionModule.OPTIONS).validate(arguments).validated_parameters
        entry_point = node_config.ActionModule.ENTRY_POINT
        return called(entry_point, _node_code.packed(entry_point), parameters)

    assert configure(str(tmp_path / "start"))["changed"]
    assert (tmp_path / "start").read_text(encoding="utf-8") == '"""$x\u00e9"""'
    assert not configure(str(tmp_path / "start"))["changed"]
    refusal = configure("relative")
    assert refusal["failed"] and "relative" in refusal["msg"]


CHECKED = {"ansible_facts": {_direct_call.SYSTEM_PYTHON_FACT: True}}


@pytest.mark.parametrize(
    ("own", "delegate", "is_system_python"),
    [
        (CHECKED, None, True),
        ({}, None, False),
        ({**CHECKED, "ansible_python_interpreter": "/opt/bin/python"}, None, False),
        ({}, CHECKED, True),
        (CHECKED, {"ansible_facts": {}}, False),
    ],
    ids=["checked", "not checked", "configured", "checked delegate", "delegate outside the limit"],
)
def test_only_a_node_that_was_checked_with_the_system_python_needs_no_discovery(own, delegate, is_system_python):
    action = object.__new__(stale_locks.ActionModule)
    action._task = types.SimpleNamespace(delegate_to=delegate and "voter")
    shebang = action._shebang({**own, "ansible_delegated_vars": {"voter": delegate}})
    assert shebang == (_direct_call.SYSTEM_PYTHON if is_system_python else _direct_call.ANSIBLE_PYTHON)


@pytest.mark.parametrize(("setting", "skips_discovery"), [("auto_silent", True), ("/opt/bin/python", False)])
def test_a_check_does_not_override_the_interpreter_in_the_configuration(monkeypatch, setting, skips_discovery):
    monkeypatch.setenv("ANSIBLE_PYTHON_INTERPRETER", setting)
    monkeypatch.setattr(node_info.ActionModule, "run", lambda *_arguments: {"observation": {"services": []}})
    variables = {"inventory_hostname": "a", "p2p_begun": {"scope": ["a"], "public_addresses": {"a": None}}}
    action = object.__new__(observe.ActionModule)
    action._task, action._connection = types.SimpleNamespace(args={}), types.SimpleNamespace(transport="local")
    result = action.run(task_vars=variables)
    assert ("ansible_facts" in result) is skips_discovery
