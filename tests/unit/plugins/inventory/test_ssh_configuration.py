# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings for interactive logins in ~/.ssh/config don't affect a run. The real ssh evaluates them with -G."""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.tests.support.ansible_run import COLLECTIONS

pytestmark = pytest.mark.skipif(shutil.which("ssh") is None, reason="needs ssh")

CONFIGURATION = """Host *
  RemoteCommand tmux new -A -s main
  RequestTTY force
  LocalForward 8770 localhost:8770
  RemoteForward 9000 localhost:9000
  DynamicForward 1080
  ExitOnForwardFailure yes
  ClearAllForwardings no
"""
HOSTS = """hosts:
  node: {ssh_host: 192.0.2.1, ssh_proxy: inner}
  inner: {ssh_host: 192.0.2.2, ssh_proxy: outer, role: proxy}
  outer: {ssh_host: 192.0.2.3, role: proxy}
"""


@pytest.fixture
def last_settings(tmp_path, monkeypatch):
    """Replace ssh with a program that connects to nothing. Return a function that reads the settings of its call."""
    (tmp_path / "config").write_text(CONFIGURATION)
    (tmp_path / "bin").mkdir()
    ssh = tmp_path / "bin/ssh"
    ssh.write_text(f'#!/bin/sh\n{shutil.which("ssh")} -F {tmp_path}/config -G "$@" >{tmp_path}/settings\nexit 255\n')
    ssh.chmod(0o755)
    monkeypatch.setenv("PATH", f"{ssh.parent}:{os.environ['PATH']}")
    return lambda: dict(line.partition(" ")[::2] for line in (tmp_path / "settings").read_text().splitlines())


def assert_not_interactive(settings, host):
    assert settings["hostname"] == host
    assert settings["requesttty"] in ("no", "false")
    assert not settings.keys() & {"remotecommand", "localforward", "remoteforward", "dynamicforward"}


def test_an_installed_collection_ignores_them_on_the_node_and_on_each_proxy(tmp_path, last_settings):
    (tmp_path / "distributed_hosts.yaml").write_text(HOSTS)
    (tmp_path / "cluster.p2p.yml").write_text("plugin: ringrift.p2p.distributed_hosts\n")
    (tmp_path / "ansible.cfg").write_text(f"[defaults]\ncollections_path = {COLLECTIONS}\n")
    environment = {**os.environ, "ANSIBLE_CONFIG": f"{tmp_path}/ansible.cfg", "ANSIBLE_HOME": f"{tmp_path}/home"}
    command = [sys.executable, "-m", "ansible", "adhoc", "node", "-i", "cluster.p2p.yml", "-m", "ping"]
    subprocess.run(command, cwd=tmp_path, env=environment, stdin=subprocess.DEVNULL, capture_output=True, check=False)
    assert_not_interactive(last_settings(), "192.0.2.1")
    for proxy in ("192.0.2.2", "192.0.2.3"):
        proxy_command = last_settings()["proxycommand"].replace("[%h]:%p", "[192.0.2.9]:22")
        subprocess.run(shlex.split(proxy_command.replace("%%", "%")), check=False)
        assert_not_interactive(last_settings(), proxy)
