# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options that the collection has added to an orchestrator's command are never mistaken for the original ones."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from types import SimpleNamespace

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import managed_files, original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import software
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import managed_options

PORT = 28772
NAMED = ["--node-id", "vast-1", "--port", str(PORT)]
PATH = ["--ringrift-path", "/root/ring rift"]
ADDRESSES = ["--advertise-host", "203.0.113.5", "--peers", "old:1", "--relay-peers", "old:1"]
OWN = [*PATH, "--host", "::"]
APPENDED = [*NAMED, *ADDRESSES, "--advertise-port=40001", "--training-only", "--force-supervisor"]
# 30be9b4 has started it like this in a container.
WHOLE_COMMAND = [*NAMED, *PATH, *ADDRESSES, "--host", "::", "--skip-port-check", "--force-supervisor"]
SETTINGS = {"RINGRIFT_P2P_GENERATION": "5-1", "RINGRIFT_LOG_LEVEL": "debug", "HF_HOME": "/x"}
SECRETS = {"CUDA_VISIBLE_DEVICES": "0", "RINGRIFT_API_KEY": "it's a planted secret"}
INHERITED = {"FROM_ON_START": "two\nlines", "RINGRIFT_OWN": "kept"}
ORCHESTRATOR = """import json, os, sys
print(json.dumps([sys.argv[1:], dict(os.environ)]), flush=True)
sys.stdin.read()
"""


@pytest.mark.parametrize(
    ("arguments", "own"),
    [
        ([*OWN, *APPENDED], OWN),
        (APPENDED, []),
        ([*NAMED, "--mine", *APPENDED], [*NAMED, "--mine"]),
        ([*NAMED, *PATH], [*NAMED, *PATH]),
        (["--force-supervisor"], ["--force-supervisor"]),
        ([], []),
    ],
)
def test_original_arguments_are_separated_from_managed_ones(arguments, own):
    assert managed_options.original_arguments(arguments) == own


class Container:
    """The files of a container below a folder."""

    def __init__(self, folder, monkeypatch):
        self.folder, self.store, self.command = folder, Store(str(folder / "state")), folder / "command"
        for name, file in (("NODE_CONF", "node.conf"), ("SECRET_SETTINGS", "secrets.conf"), ("SETTINGS", "p2p.conf")):
            monkeypatch.setattr(managed_files, name, str(folder / file))
        monkeypatch.setattr(managed_files, "COMMAND_FILE", str(self.command))
        monkeypatch.setattr(managed_files, "STATE_FOLDER", str(folder / "state"))
        monkeypatch.setattr(original_command, "SETTINGS", managed_files.SETTINGS)
        monkeypatch.setattr(original_command, "SECRET_SETTINGS", managed_files.SECRET_SETTINGS)
        (folder / "scripts").mkdir()
        (folder / "scripts/p2p_orchestrator.py").write_text(ORCHESTRATOR)
        self.start = original_command.OriginalCommand(
            [sys.executable],
            "scripts/p2p_orchestrator.py",
            [*OWN, *APPENDED],
            {**INHERITED, **SETTINGS, **SECRETS},
            str(folder),
        )

    def set_up(self):
        settings = {"path": managed_files.SETTINGS, "environment": SETTINGS}
        self.write([settings, {"path": managed_files.SECRET_SETTINGS, "environment": SECRETS}], "5-1")

    def write(self, entries, generation):
        """Write a generation, in which the operator has no variables unless `entries` has some."""
        paths = {entry["path"] for entry in entries}
        settings = [] if managed_files.SETTINGS in paths else [{"path": managed_files.SETTINGS, "content": "\n"}]
        result = self.store.present([*entries, *settings], sorted({managed_files.SECRET_SETTINGS} - paths), generation)
        self.store.proved(generation)
        return result

    def write_command(self):
        otherwise = {"python": "false", "script": "none", "arguments": [], "directory": "/"}
        overridden = ["--advertise-port", "--training-only", "RINGRIFT_LOG_LEVEL"]
        wanted = {"service": "no-such-service", "port": PORT, "otherwise": otherwise, "overridden": overridden}
        return self.write([{"path": str(self.command), "command_of": wanted}], "5-2")

    def assert_starts_with_its_own_command(self):
        done = subprocess.run([self.command, "--ours"], env={}, input="", capture_output=True, text=True, check=True)
        arguments, environment = json.loads(done.stdout)
        assert arguments == [*OWN, "--ours"]
        kept = {name: value for name, value in environment.items() if name in self.start.environment}
        assert kept == INHERITED
        assert "planted secret" not in self.command.read_text()


@pytest.fixture
def container(tmp_path, monkeypatch):
    return Container(tmp_path, monkeypatch)


def test_a_lost_command_is_saved_again_without_managed_settings(container):
    container.set_up()
    start = container.start
    words = [*start.program, start.script, *start.arguments]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(
        words, cwd=start.directory, env={"PATH": os.defpath, **start.environment}, **pipes
    ) as running:
        running.stdout.readline()
        container.write_command()
    container.assert_starts_with_its_own_command()


def test_a_saved_command_is_kept(container):
    saved = original_command.render_script(container.start, {})
    container.write([{"path": str(container.command), "content": saved, "mode": "0700"}], "5-1")
    assert not container.write_command()["changed"]


@pytest.mark.parametrize(
    ("node_conf", "arguments", "expected"),
    [
        ("# Managed by ringrift.p2p\n", WHOLE_COMMAND, True),
        ("# Managed by ringrift.p2p\n", [*WHOLE_COMMAND, "--kill-duplicates"], True),
        ("# Managed by ringrift.p2p\n", OWN, False),
        ("# ringrift.p2p disabled: RINGRIFT_IS_COORDINATOR=true\n", WHOLE_COMMAND, False),
    ],
    ids=["whole", "whole with a later option", "corrected", "the node's own resembles it"],
)
def test_a_node_reports_a_saved_command_that_an_early_release_has_written(container, node_conf, arguments, expected):
    container.write([{"path": managed_files.NODE_CONF, "content": node_conf}], "5-1")
    container.command.write_text(original_command.render_script(container.start._replace(arguments=arguments), {}))
    node = SimpleNamespace(files=Files("/"), parameters={}, service="no-such-service")
    assert software.written_files(node)["command_has_our_options"] is expected
