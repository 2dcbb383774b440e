# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program that a run sends to check a node."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import types

import pytest
from ansible_collections.ringrift.p2p.plugins.action import node_info, observe
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _direct_call, _node_code
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _activity
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run._state import NodeResults
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _open_ports, _probe_plan
from ansible_collections.ringrift.p2p.tests.support import healthy


def program_for(parameters: dict[str, object]) -> str:
    call = {
        "entry_point": observe.ENTRY_POINT,
        "code": _node_code.packed(observe.ENTRY_POINT),
        "parameters": parameters,
    }
    return _direct_call.PROGRAM.decode().replace("<<INCLUDE_ANSIBLE_MODULE_JSON_ARGS>>", json.dumps(call))


@pytest.mark.parametrize("piped", [True, False])
def test_the_program_responds_like_the_module_and_runs_nothing_from_its_working_directory(
    tmp_path: pathlib.Path, piped: bool
) -> None:
    for name in ("base64", "json", "ringrift_node"):
        (tmp_path / f"{name}.py").write_text("raise SystemExit('planted')")
    arguments = {"node_id": 'a "quoted" \\ name', "port": 1, "probes": ["addresses"]}
    program = program_for(arguments)
    (tmp_path / "look.py").write_text(program)
    done = subprocess.run(
        [sys.executable, "-" if piped else "look.py"],
        input=program,
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    answer = json.loads(node_info.module_output({"stdout": done.stdout, "stderr": done.stderr, "rc": done.returncode}))
    assert node_info.validate_response(answer, arguments["node_id"])["observation"]["addresses"] is not None, (
        done.stderr
    )


def test_a_node_with_full_disks_can_be_checked(tmp_path: pathlib.Path) -> None:
    arguments = {"node_id": "a", "port": 1, "probes": ["addresses"]}
    done = subprocess.run(
        ["sh", "-c", 'ulimit -f 0 && exec "$0" -', sys.executable],
        input=program_for(arguments),
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0 and json.loads(done.stdout)["observation"]["node_id"] == "a", done.stderr


@pytest.mark.parametrize(
    ("variables", "shebang"),
    [({}, b"#!/usr/bin/python3"), ({"ansible_python_interpreter": "/opt/conda/bin/python"}, b"#!/usr/bin/python")],
)
def test_a_configured_interpreter_gets_the_shebang_that_ansible_replaces(variables, shebang):
    action, folders = object.__new__(observe.ActionModule), []
    action._connection = types.SimpleNamespace(transport="ssh")
    action._shared_loader_obj = types.SimpleNamespace(module_loader=types.SimpleNamespace(add_directory=folders.append))
    action._execute_module = lambda **_arguments: {"file": next(pathlib.Path(folders[0]).iterdir()).read_bytes()}
    assert action._query({}, variables)["file"].splitlines()[0] == shebang


@pytest.mark.parametrize(
    ("error", "variables", "python"),
    [
        ("/bin/sh: 1: /usr/bin/python3: not found", {}, "/opt/conda/bin/python"),
        ("ringrift.p2p requires Python 3.10, but /usr/bin/python3 is 3.8.10", {}, "/opt/conda/bin/python"),
        ("/bin/sh: 1: /srv/python: not found", {"ansible_python_interpreter": "/srv/python"}, None),
        ("sudo: a password is required", {}, None),
    ],
)
def test_the_python_of_the_image_stands_in_for_that_of_the_system(error, variables, python):
    def execute(task_vars, **_arguments):
        works = task_vars.get("ansible_python3_interpreter") == "/opt/conda/bin/python"
        return {"observation": {}} if works else {"failed": True, "launch_error": error}

    action = object.__new__(observe.ActionModule)
    action._shared_loader_obj = types.SimpleNamespace(module_loader=types.SimpleNamespace(add_directory=print))
    action._connection, action._execute_module = types.SimpleNamespace(transport="ssh"), execute
    assert ("observation" in action._query({}, variables)) == bool(python)
    assert action.other_python == python


@pytest.mark.parametrize(
    ("setting", "patterns"),
    [
        (None, None),
        ([], None),
        (["/var/lock/a*"], ["/var/lock/a*"]),
        ("/a*, /b*", ["/a*", "/b*"]),
        ('["/a*"]', ["/a*"]),
        ({"a": 1}, None),
    ],
)
def test_a_check_looks_for_the_locks_that_a_repair_would_clear(monkeypatch, setting, patterns):
    options = options_for(monkeypatch, healthy.hosts_file(3, 3), orchestrator_stale_lock_paths=setting)
    assert options.get("lock_paths") == patterns


def test_every_node_tries_the_ports_of_the_voters_and_coordinators(monkeypatch):
    mac = "  mac-studio:\n    tailscale_ip: 100.64.0.9\n    role: coordinator\n"
    leaders = options_for(monkeypatch, healthy.hosts_file(6, 3) + mac)["leaders"]
    assert leaders["mac-studio"] == ["100.64.0.9:8770"]
    assert len(leaders) == 4


@pytest.mark.parametrize(("task", "is_tried"), [("diagnose", False), ("stabilize", True)])
def test_only_a_task_that_installs_tries_the_port_of_a_vanished_voter(monkeypatch, task, is_tried):
    leaders = options_for(monkeypatch, healthy.hosts_file(3, 3), task, vanished=["vultr-1"])["leaders"]
    assert ("vultr-1" in leaders, "nebius-2" in leaders) == (is_tried, True)


def test_an_update_asks_for_the_commit_of_main(monkeypatch):
    assert options_for(monkeypatch, healthy.hosts_file(3, 3), task="update")["revision"] == "main"


@pytest.mark.parametrize("drops", [False, True])
def test_the_public_port_is_tried_while_the_node_is_observed(monkeypatch, drops):
    events = []
    setup = {"scope": ["node"], "public_addresses": {"node": "203.0.113.5:8770"}}
    monkeypatch.setattr(
        observe.RunState, "load", lambda _variables: types.SimpleNamespace(setup=setup, rolls_back=False)
    )
    monkeypatch.setattr(_open_ports, "start_attempt", lambda *target: events.append(target) or (lambda _seen: drops))
    monkeypatch.setattr(
        node_info.ActionModule, "run", lambda *_rest: events.append("observed") or {"observation": {"services": []}}
    )
    action = object.__new__(observe.ActionModule)
    action._task = types.SimpleNamespace(args={})
    action._connection = types.SimpleNamespace(transport="ssh")
    action._play_context = types.SimpleNamespace(remote_addr="203.0.113.5")

    result = action.run(task_vars={"inventory_hostname": "node"})

    assert events == [("203.0.113.5:8770", "203.0.113.5"), "observed"]
    assert result.get("drops_connections", False) is drops


def options_for(monkeypatch, hosts_file, task="stabilize", vanished=(), **variables):
    setup = _probe_plan.plan_probes(hosts_file.encode(), "hosts.yaml", healthy.SETTINGS, ["hetzner-0"])
    state = types.SimpleNamespace(
        setup={**setup, "settings": healthy.SETTINGS, "activity": _activity.empty(), "vanished": vanished},
        is_verifying=False,
        expected_nodes=list,
        node=lambda _name: NodeResults({}),
        request=Request(task),
    )
    monkeypatch.setattr(observe.RunState, "load", lambda _variables: state)
    action = object.__new__(observe.ActionModule)
    action._templar = types.SimpleNamespace(template=lambda value: value)
    action.validate_argument_spec = lambda _options: (None, {"first": True, "quick": False})
    return action.options_for({"inventory_hostname": "hetzner-0", **variables})
