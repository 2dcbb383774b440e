# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options that earlier releases added to an orchestrator's command are never mistaken for the original ones."""

from __future__ import annotations

import json
import os
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import managed_files, original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import managed_options

PORT = 28772
NAMED = ["--node-id", "vast-1", "--port", str(PORT)]
PATH = ["--ringrift-path", "/root/ring rift"]
ADDRESSES = ["--advertise-host", "203.0.113.5", "--peers", "old:1", "--relay-peers", "old:1"]
# This is how 30be9b4 started it: one original option, the managed port, and two extra arguments.
ARGUMENTS = [
    *NAMED,
    *PATH,
    *ADDRESSES,
    "--host",
    "::",
    "--advertise-port=40001",
    "--training-only",
    "--skip-port-check",
]
ARGUMENTS.append("--force-supervisor")
NODE_CONF = {"RINGRIFT_P2P_GENERATION": "4-1", "RINGRIFT_OWN": "kept", "RINGRIFT_LOG_LEVEL": "debug", "HF_HOME": "/x"}
SECRETS = {"CUDA_VISIBLE_DEVICES": "0", "RINGRIFT_API_KEY": "it's a planted secret"}
INHERITED = {"FROM_ON_START": "two\nlines"}
ORCHESTRATOR = """import json, os, sys
print(json.dumps([sys.argv[1:], dict(os.environ)]), flush=True)
sys.stdin.read()
"""


@pytest.mark.parametrize(
    "arguments, overridden, own",
    [
        (ARGUMENTS, (), [*PATH, "--host", "::"]),
        ([*NAMED, *PATH, "--force-supervisor", "--kill-duplicates"], (), PATH),
        ([*NAMED, *PATH, "--training-only", "--force-supervisor"], (), [*PATH, "--training-only"]),
        ([*NAMED, *PATH, "--training-only", "--force-supervisor"], ["--training-only"], PATH),
        # This is the current form, as on a node whose saved command has been deleted.
        (
            ["--node-id", "x", "--mine", *NAMED, *ADDRESSES, "--force-supervisor"],
            ["--mine"],
            ["--node-id", "x", "--mine"],
        ),
        ([*NAMED, *PATH], (), None),
        (["--force-supervisor"], (), None),
        ([], (), None),
    ],
)
def test_original_arguments_are_separated_from_managed_ones(arguments, overridden, own):
    parts = managed_options.split_arguments(arguments, overridden)
    assert (parts and parts.original) == own


class Container:
    """The files of a container below a folder."""

    def __init__(self, folder, monkeypatch):
        self.folder, self.store, self.command = folder, Store(str(folder / "state")), folder / "command"
        for name, file in (("NODE_CONF", "node.conf"), ("SECRET_SETTINGS", "secrets.conf"), ("SETTINGS", "p2p.conf")):
            monkeypatch.setattr(managed_files, name, str(folder / file))
        monkeypatch.setattr(original_command, "SETTINGS", managed_files.SETTINGS)
        monkeypatch.setattr(original_command, "SECRET_SETTINGS", managed_files.SECRET_SETTINGS)
        (folder / "scripts").mkdir()
        (folder / "scripts/p2p_orchestrator.py").write_text(ORCHESTRATOR)
        self.start = original_command.OriginalCommand(
            [sys.executable],
            "scripts/p2p_orchestrator.py",
            ARGUMENTS,
            {**INHERITED, **NODE_CONF, **SECRETS},
            str(folder),
        )

    def set_up_by_earlier_release(self):
        text = "# Managed by ringrift.p2p\n" + "".join(f"{name}={value}\n" for name, value in NODE_CONF.items())
        entries = [
            {"path": managed_files.NODE_CONF, "content": text},
            {"path": managed_files.SECRET_SETTINGS, "environment": SECRETS},
        ]
        self.write(entries, "4-1")

    def write(self, entries, generation):
        """Write a generation, in which the operator has no secret variables unless `entries` has some."""
        remove = {managed_files.SECRET_SETTINGS} - {entry["path"] for entry in entries}
        settings = {"path": managed_files.SETTINGS, "content": "\n"}
        result = self.store.present([*entries, settings], sorted(remove), generation)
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
        assert arguments == [*PATH, "--host", "::", "--ours"]
        kept = {name: value for name, value in environment.items() if name in self.start.environment}
        assert kept == {**INHERITED, "RINGRIFT_OWN": "kept"}
        assert "planted secret" not in self.command.read_text()


@pytest.fixture
def container(tmp_path, monkeypatch):
    return Container(tmp_path, monkeypatch)


def test_a_command_that_an_earlier_release_started_is_saved_without_managed_settings(container):
    container.set_up_by_earlier_release()
    start = container.start
    words = [*start.program, start.script, *start.arguments]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(
        words, cwd=start.directory, env={"PATH": os.defpath, **start.environment}, **pipes
    ) as running:
        running.stdout.readline()
        container.write_command()
    container.assert_starts_with_its_own_command()


def test_a_command_saved_with_managed_settings_is_corrected_once_and_can_be_rolled_back(container):
    container.set_up_by_earlier_release()
    saved = original_command.render_script(container.start, {})
    container.write([{"path": str(container.command), "content": saved, "mode": "0700"}], "5-1")
    assert "planted secret" not in json.dumps(container.write_command())
    container.assert_starts_with_its_own_command()
    assert managed_options.find_in_saved_command(container.command.read_text()) is None
    assert not container.write_command()["changed"]
    container.store.rolled_back()
    assert container.command.read_text() == saved


def test_an_original_command_that_only_resembles_a_managed_one_is_kept(container):
    saved = original_command.render_script(container.start, {})
    container.write([{"path": str(container.command), "content": saved, "mode": "0700"}], "5-1")
    assert not container.write_command()["changed"]
