# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command of a real process is saved once and never shown."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time

from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import on_start_edit, systemctl
from ansible_collections.ringrift.p2p.tests.support.host_tree import planted

PORT = 28770
OTHERWISE = {"python": sys.executable, "script": "scripts/p2p_orchestrator.py", "arguments": ["--x"], "directory": "/"}
ASKED = {"service": "no-such-service", "port": PORT, "otherwise": OTHERWISE}


def test_the_running_command_is_saved_once_and_never_shown(tmp_path):
    folder, place = tmp_path / "ring rift", tmp_path / "command"
    (folder / "scripts").mkdir(parents=True)
    (folder / "scripts/p2p_orchestrator.py").write_text("import time\ntime.sleep(600)\n")
    words = [sys.executable, "-u", "scripts/p2p_orchestrator.py", "--port", str(PORT), "--auth-token", "planted it's"]
    process = subprocess.Popen(words, cwd=folder, env={**os.environ, "RINGRIFT_TIER": "planted two"})
    try:
        end = time.monotonic() + 30
        while "planted two" not in original_command.create_script(**ASKED):
            assert time.monotonic() < end
            time.sleep(0.1)
        store = Store(str(tmp_path / "state"))
        result = store.present([{"path": str(place), "command_of": ASKED}], (), "one")
        first = original_command.desired_script("", {**ASKED, "is_first_start": True}, str(tmp_path / "state"))
    finally:
        process.kill()
        process.wait()
    assert "planted" not in json.dumps(result) and place.stat().st_mode & 0o777 == 0o700
    # On a new node, such a process comes from the leader's auto-deployer.
    assert "planted" not in first
    assert first.endswith(' --x "$@"\n')
    text = place.read_text()
    assert "export RINGRIFT_CLUSTER_AUTH_TOKEN='planted it'\"'\"'s'\n" in text and "--auth-token" not in text
    assert (
        f":-{folder}" in text
        and f' -u "${{{original_command.SCRIPT_VARIABLE}:-scripts/p2p_orchestrator.py}}" --port ' in text
    )
    # The saved command stays, whatever is running now.
    assert not store.present([{"path": str(place), "command_of": ASKED}], (), "two")["changed"]
    store.absent()
    assert not place.exists()


def test_a_node_without_an_orchestrator_gets_the_standard_command():
    text = original_command.create_script("no-such-service", PORT + 1, OTHERWISE)
    assert f'exec "${{{original_command.PYTHON_VARIABLE}:-{sys.executable}}}"' in text and text.endswith(' --x "$@"\n')


def test_the_command_is_read_from_a_paused_cron_job(tmp_path):
    usual = original_command.OriginalCommand(["python3"], "scripts/p2p_orchestrator.py", ["--x"], {}, "/srv")
    for command, arguments in (("--port 1 --host ::", ["--port", "1", "--host", "::"]), ("$ARGUMENTS", ["--x"])):
        job = f"* * * * * cd /srv && python3 scripts/p2p_orchestrator.py {command}"
        tree = {"/var/spool/cron/crontabs/root": f"CUDA_VISIBLE_DEVICES=1\n{on_start_edit.DISABLED_MARKER}{job}\n"}
        files = original_command._FilesBeforePause(str(planted(tmp_path / command[:5], tree).root), "/root")
        found = original_command._next_start("ringrift-p2p", usual, files, {"root"})
        assert found.arguments == arguments and found.environment["CUDA_VISIBLE_DEVICES"] == "1"


def test_variables_that_the_unit_sets_are_not_saved(tmp_path):
    (tmp_path / "a.env").write_text('X=1\nY="two words"\n')
    shown = f'Environment=A=1 "B=x y"\nEnvironmentFiles={tmp_path}/a.env (ignore_errors=no)\n'
    shown += f"EnvironmentFiles={tmp_path}/*.none (ignore_errors=yes)\n"
    variables = original_command.variables_of_unit(systemctl.properties(shown))
    assert variables == {"A": "1", "B": "x y", "X": "1", "Y": "two words"}
    start = original_command.OriginalCommand(
        ["python3"], "scripts/p2p_orchestrator.py", [], {**variables, "A": "2", "C": "3"}, "/srv"
    )
    exported = [
        line for line in original_command.render_script(start, variables).splitlines() if line.startswith("export ")
    ]
    assert exported[:2] == ["export A=2", "export C=3"] and exported[2].startswith("export PYTHONPATH=")
