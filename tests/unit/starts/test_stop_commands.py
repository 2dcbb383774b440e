# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No stop of the collection runs a unit's command that kills jobs."""

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.command import CommandResult
from ansible_collections.ringrift.p2p.plugins.module_utils._service.systemd import Systemd
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import invocation, unit_commands
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _drop_in
from ansible_collections.ringrift.p2p.tests.support import desired_nodes

KILL = "/bin/sh -c 'pkill -9 -f \"selfplay|gumbel\" || true'"
HARMLESS = "/bin/rm -f /run/p2p.pid"


def filtered(*lines):
    scripts = {"/opt/clean.sh": "killall python3\n"}
    return unit_commands.filtered_stop_commands(["\n".join(["[Service]", *lines])], "ringrift-p2p", scripts.get)


@pytest.mark.parametrize("key", unit_commands.STOP_KEYS)
@pytest.mark.parametrize(
    "command", [KILL, "-/usr/bin/pkill -u ubuntu", "/usr/bin/fuser -k /dev/nvidia0", "/bin/bash /opt/clean.sh"]
)
def test_only_the_harmful_command_is_removed(key, command):
    assert filtered(f"{key}={command}", f"{key}={HARMLESS}") == {key: [HARMLESS]}


@pytest.mark.parametrize(
    "lines", [[f"ExecStop={HARMLESS}"], ["ExecStop=/bin/kill -TERM $MAINPID"], [f"ExecStop={KILL}", "ExecStop="]]
)
def test_other_units_are_left_alone(lines):
    assert filtered(*lines) == {}


def test_the_drop_in_replaces_the_commands():
    seen = desired_nodes.observation(service={"stop_commands": {"ExecStopPost": [HARMLESS]}})
    made = desired_nodes.made("voter", {**desired_nodes.CASES["voter"], "observation": seen})
    lines = desired_nodes.content(made, _drop_in.DROP_IN_PATH).splitlines()
    assert [line for line in lines if line.startswith("ExecStopPost")] == ["ExecStopPost=", f"ExecStopPost={HARMLESS}"]


def test_a_unit_without_the_drop_in_loses_the_command_before_its_stop_and_until_its_start(tmp_path, monkeypatch):
    unit, runtime, calls = tmp_path / "p2p.service", tmp_path / "run/stop.conf", []
    unit.write_text(f"[Service]\nExecStopPost={KILL}\n")
    monkeypatch.setattr(unit_commands, "stop_drop_in", lambda _unit: str(runtime))

    def systemctl(argv, _timeout):
        calls.append((argv[1], runtime.read_text() if runtime.exists() else None))
        return CommandResult(0, f"FragmentPath={unit}\n", "")

    service = Systemd("p2p", systemctl)
    service.stop(5)
    service.start()
    reset = "[Service]\nExecStopPost=\n"
    expected = [("daemon-reload", reset), ("stop", reset), ("daemon-reload", None), ("start", None)]
    assert [call for call in calls if call[0] not in ("show", "reset-failed")] == expected


@pytest.mark.parametrize(
    ("script", "is_guarded"),
    [
        ('if [ "${RINGRIFT_P2P_AUTO_UPDATE:-0}" = 1 ]; then\n  git pull\nfi\n', True),
        ("# $RINGRIFT_P2P_AUTO_UPDATE is not read\ngit pull\n", False),
    ],
)
def test_a_pull_behind_the_switch_is_recognized(script, is_guarded):
    assert invocation.tests_update_switch(script) is is_guarded
