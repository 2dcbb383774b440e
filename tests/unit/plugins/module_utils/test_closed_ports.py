# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The saved command hides SWIM, and a node reports which of RingRift's ports are exposed."""

from __future__ import annotations

import socket
import subprocess
import sys
import zipfile

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import edited_start, port_owner
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import BASE_PYTHON, ENVIRONMENT
from ansible_collections.ringrift.p2p.plugins.module_utils._service.original_startup import OriginalStartup

PREFIX = original_command.PREFIX_VARIABLE
PROGRAM = "import own\ntry:\n    import swim\nexcept ImportError:\n    print('hidden')\n"


def with_prefix(script, tmp_path):
    return original_command.desired_script(script, {"overridden": [PREFIX]}, str(tmp_path))


@pytest.mark.parametrize("source", ["default", "saved", "unit", "settings"])
@pytest.mark.parametrize("hides", [False, True])
def test_the_prefix_comes_before_the_nodes_own_pythonpath(tmp_path, monkeypatch, source, hides):
    packages = tmp_path / ("code" if source == "default" else "own packages")
    for path in (tmp_path / "code/scripts/p2p_orchestrator.py", packages / "swim.py", packages / "own.py"):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(PROGRAM if path.parent.name == "scripts" else "")
    with zipfile.ZipFile(tmp_path / "hide.zip", "w") as archive:
        archive.writestr("swim.py", "raise ImportError")
    settings, own = tmp_path / "p2p.conf", {"PYTHONPATH": str(packages)}
    lines = [f"{PREFIX}={tmp_path}/hide.zip:"] if hides else []
    settings.write_text("\n".join([*lines, f"PYTHONPATH='{packages}'" if source == "settings" else ""]))
    monkeypatch.setattr(original_command, "SETTINGS", str(settings))
    monkeypatch.setattr(original_command, "SECRET_SETTINGS", str(tmp_path / "none"))
    saved = own if source == "saved" else {}
    start = original_command.OriginalCommand(
        [sys.executable], "scripts/p2p_orchestrator.py", [], saved, f"{tmp_path}/code"
    )
    script = with_prefix(original_command.render_script(start, {}), tmp_path)
    assert with_prefix(script, tmp_path) == script
    output = subprocess.check_output(["/bin/sh", "-c", script], env=own if source == "unit" else {}, text=True)
    assert output == ("hidden\n" if hides else "")


def test_the_prefix_is_no_edit_of_the_units_command(tmp_path):
    start = original_command.OriginalCommand(["python3"], "scripts/p2p_orchestrator.py", [], {"PYTHONPATH": "/a"}, "/a")
    script = with_prefix(original_command.render_script(start, {}), tmp_path)
    unit = "/bin/sh -c 'cd /a; export PYTHONPATH=%s; exec python3 scripts/p2p_orchestrator.py'"
    assert not edited_start.differs(unit % "/a", script, "")
    assert edited_start.differs(unit % "/b", script, "")


def row(address, port, state):
    packed = socket.inet_pton(socket.AF_INET6 if ":" in address else socket.AF_INET, address)
    words = "".join(
        f"{int.from_bytes(packed[start : start + 4], sys.byteorder):08X}" for start in range(0, len(packed), 4)
    )
    return f"0: {words}:{port:04X} 00000000:0000 {state} 0:0 0:0 0 0 0 1234\n"


@pytest.mark.parametrize(
    ("table", "address", "port", "state", "is_exposed"),
    [
        ("tcp", "0.0.0.0", 7947, "0A", True),
        ("tcp", "10.0.0.5", 4321, "0A", True),
        ("tcp6", "::", 4322, "0A", True),
        ("udp", "0.0.0.0", 7947, "07", True),
        ("tcp", "0.0.0.0", 9000, "0A", True),
        ("tcp", "0.0.0.0", 22, "0A", False),
        ("tcp", "10.0.0.5", 7947, "01", False),
        ("tcp", "127.0.0.1", 8770, "0A", False),
        ("tcp", "100.64.0.7", 8770, "0A", False),
        ("tcp6", "fd7a:115c:a1e0::7", 8770, "0A", False),
        ("tcp6", "::ffff:127.0.0.1", 8770, "0A", False),
    ],
)
def test_a_port_outside_loopback_and_tailscale_is_exposed(tmp_path, table, address, port, state, is_exposed):
    (tmp_path / "proc/net").mkdir(parents=True)
    header = "sl local_address rem_address st tx_queue rx_queue tr tm->when retrnsmt uid timeout inode\n"
    (tmp_path / "proc/net" / table).write_text(header + row(address, port, state))
    node = ObservedNode({"node_id": "node", "port": 9000}, Files(str(tmp_path)))
    assert port_owner.exposed_ports(node) == ([port] if is_exposed else [])


def test_a_removal_does_not_start_the_auto_deployers_command_on_an_installed_machine(tmp_path):
    original = OriginalStartup(str(tmp_path), "ringrift-p2p")
    with subprocess.Popen(
        [sys.executable, "-c", "print(flush=True); input()"],
        cwd=tmp_path,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as process:
        process.stdout.readline()
        original.record(original.capture(process.pid))
        process.communicate(b"\n")
    assert original.recorded()
    (tmp_path / ENVIRONMENT).mkdir()
    (tmp_path / ENVIRONMENT / BASE_PYTHON).touch()
    assert original.recorded() is None
