# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Containers whose own supervisord runs the orchestrator. Only one program may start it."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import text_edits
from ansible_collections.ringrift.p2p.plugins.module_utils._service import service_status
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.supervisord import read_supervisord
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _image_supervisord, _node_settings, _paths
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _desired_nodes
from ansible_collections.ringrift.p2p.tests.support import partial
from ansible_collections.ringrift.p2p.tests.support.host_tree import planted

FILE = "/etc/supervisor/conf.d/p2p.conf"
TEXT = "[program:p2p]\ncommand=python3 scripts/p2p_orchestrator.py\nstdout_logfile=/var/log/p2p.log\nkillasgroup=true"
CONTROL = ("/usr/bin/python3", "/usr/bin/supervisorctl", "-c", "/etc/supervisor/supervisord.conf")


def start(kind: str, location: str, name: str) -> dict[str, t.Any]:
    more = {"arguments": ["--node-id", "a"], "environment": {}, "active": True, "command": None}
    return {"kind": kind, "location": location, "name": name, **more}


def container(
    *starts: dict[str, t.Any], control: t.Sequence[str] = CONTROL, **given: t.Any
) -> _image_supervisord.ImageNode:
    observation = {
        "init": "supervisord",
        "machine": "x86_64",
        "python": {"version": "3.11.2", "executable": "/usr/bin/python3"},
        "orchestrator": {
            "path": "/workspace/ai-service",
            "kind": "field",
            "release": None,
            "interpreter": "/bin/python",
        },
        "start_mechanisms": [start("supervisord", FILE, "p2p"), start("on_start", "/root/onstart.sh", "x"), *starts],
        "service": {"name": "p2p", "control": list(control)},
        "files": {},
        "running": {"pid": None},
    }
    host = {"provider": "vast", "ssh_user": "root", "path": "/workspace/ai-service", "port": 8770}
    observation = partial.observation(observation)
    settings = _node_settings.node_settings(given, host, observation)
    kind = _desired_nodes.class_for(observation)
    return kind("a", settings, partial.node_plan({"peers": ["203.0.113.1:8770"]}), observation, "hosts: {}\n")


def entries(node: _image_supervisord.ImageNode) -> dict[str, dict[str, t.Any]]:
    return {item["path"]: item for item in node.generation["files"]}


def test_the_images_program_runs_the_start_script_without_a_second_supervisord(tmp_path: t.Any) -> None:
    node = container()
    found = entries(node)
    assert node.refusals() == []
    assert _paths.START in found and _paths.KEEPER in found and _paths.ON_START not in found
    # The on-start script no longer starts an orchestrator.
    assert found["/root/onstart.sh"] == {"path": "/root/onstart.sh", "on_start": True}
    service = node.service()
    assert (service["name"], service["supervisor_command"], service["supervisor_start_command"]) == (
        "p2p",
        [*CONTROL],
        [],
    )
    text = text_edits.apply_edit(TEXT, found[FILE])
    assert text_edits.apply_edit(text, found[FILE]) == text and text.startswith(TEXT)
    (program,) = read_supervisord(planted(tmp_path, {FILE: text}), FILE, {})["programs"]
    # The operator's other settings stay.
    keeper = "/usr/bin/python3 -I /etc/ringrift/keeper /etc/ringrift/start"
    assert (program["command"], program["user"]) == (keeper, "root")
    assert program["stdout_logfile"] == "/var/log/p2p.log"
    assert isinstance(node.rewritten({"peers": []}), _image_supervisord.ImageNode)


def test_a_supervisord_without_control_is_refused() -> None:
    (refusal,) = container(control=[]).refusals()
    assert "unix_http_server" in refusal


def test_a_missing_supervisord_socket_does_not_lead_to_advice_to_add_sections() -> None:
    node = container(control=[])
    with pytest.raises(OSError, match="socket /nonexistent/s.sock was deleted") as caught:
        service_status.supervisord_processes("/nonexistent/s.sock", None, None)
    node.observation["errors"] = {"service": str(caught.value)}
    (refusal,) = node.refusals()
    assert "SIGHUP" in refusal and "unix_http_server" not in refusal


def test_the_images_program_stays_disabled_if_a_managed_startup_has_replaced_it() -> None:
    for node in (
        container(start("supervisord", _paths.SUPERVISORD, "ringrift-p2p")),
        container(start("on_start", _paths.ON_START, "ringrift-p2p")),
    ):
        found = entries(node)
        assert _paths.ON_START in found and node.service()["name"] == "ringrift-p2p"
        assert found[FILE]["at_end"] == "[program:p2p]\nautostart=false\n"
