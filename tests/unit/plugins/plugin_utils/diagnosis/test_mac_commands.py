# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands for a Mac, run by real shells. `launchctl`, `plutil`, `scp` and `curl` are stand-ins."""

from __future__ import annotations

import os
import pathlib
import plistlib
import shutil
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _mac_commands
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.inputs import _inputs
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run.test_failover import MAC, NEW, Cluster, hosts

STAND_IN = pathlib.Path(__file__).resolve().parents[4] / "fixtures/fieldlike/macos.py"
ORCHESTRATOR, RESILIENCE = "com.ringrift.p2p-orchestrator.plist", "com.ringrift.resilience.plist"
STALE, CURRENT = (f"# {age}\npreferred_leader: {name}\n" for age, name in (("stale", MAC), ("current", NEW)))
STALE_TIME, CURRENT_TIME = 1_700_000_000, 1_760_000_000


class Mac:
    def __init__(self, home, shell):
        self.home, self.shell, self.agents = home, shell, home / "Library/LaunchAgents"
        self.hosts_file = home / "Ring Rift/ai-service/config/distributed_hosts.yaml"
        self.write(self.hosts_file, STALE, STALE_TIME)
        self.write(home / "on-node", CURRENT, CURRENT_TIME)
        self.write(home / "the token", "secret")
        self.write(home / "bin/plutil", f"#!{sys.executable}\n{STAND_IN.read_text()}")
        self.write(home / "bin/scp", '#!/bin/sh\nfor last; do :; done\ncp -p "$HOME/on-node" "$last"\n')
        for program, more in (("launchctl", ""), ("curl", 'case "$*" in *@-*) cat >"$HOME/header"; esac')):
            self.write(home / "bin" / program, f'#!/bin/sh\necho {program} "$@" >>"$HOME/calls"\n{more}\n')
        for agent in (ORCHESTRATOR, "com.ringrift.master-loop.plist"):
            self.install(agent)

    def write(self, path, text, modified=CURRENT_TIME):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        os.utime(path, (modified, modified))

    def install(self, agent):
        variables = {"RINGRIFT_IS_COORDINATOR": "true", "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": f"{self.home}/the token"}
        content = {"WorkingDirectory": str(self.hosts_file.parents[1]), "EnvironmentVariables": variables}
        self.write(self.agents / agent, plistlib.dumps(content).decode())

    def variable(self, agent):
        return plistlib.loads((self.agents / agent).read_bytes())["EnvironmentVariables"]["RINGRIFT_IS_COORDINATOR"]

    def paste(self, command):
        assert "\n" not in command
        environment = {"HOME": str(self.home), "PATH": f"{self.home}/bin:/usr/bin:/bin"}
        subprocess.run([self.shell, "-c", command], env=environment, cwd=self.home, check=True)
        return (self.home / "calls").read_text().splitlines()


@pytest.fixture(params=[shell for shell in ("sh", "bash", "zsh") if shutil.which(shell)])
def mac(request, tmp_path):
    return Mac(tmp_path, shutil.which(request.param))


def set_leader(leader, text=None, requires_token=False):
    cluster = Cluster()
    for seen in cluster.all():
        seen["requires_token"] = {MAC: requires_token}
    parsed = _inputs.read_cluster((text or hosts(NEW)).encode(), "hosts.yaml", healthy.SETTINGS)
    cluster[NEW]["hosts_file"]["sha256"] = parsed["digest"]
    return _mac_commands.set_leader(MAC, leader, parsed, {name: cluster[name] for name in cluster.observed})


@pytest.mark.parametrize("leader", [NEW, MAC])
def test_the_mac_gets_the_current_file_and_does_not_make_it_the_newest(mac, leader):
    command = set_leader(leader)
    calls = mac.paste(command)
    assert f" root@{healthy.address(1)}:/root/ringrift/ai-service/config/distributed_hosts.yaml " in command
    assert mac.hosts_file.read_text() == CURRENT.replace(NEW, leader) and mac.hosts_file.stat().st_mtime == CURRENT_TIME
    assert mac.hosts_file.with_suffix(".yaml.bak").read_text() == STALE and len(os.listdir(mac.hosts_file.parent)) == 2
    assert mac.variable(ORCHESTRATOR) == ("true" if leader == MAC else "")
    assert calls[:2] == [f"launchctl unload {ORCHESTRATOR}", f"launchctl load {ORCHESTRATOR}"]
    assert ["/election/reset" in call for call in calls[2:]] == [True] * (leader == NEW)


def test_without_ssh_the_macs_own_file_stays_older_than_the_clusters(mac):
    (mac.home / "on-node").unlink()
    mac.paste(set_leader(NEW))
    assert mac.hosts_file.read_text() == STALE.replace(MAC, NEW) and mac.hosts_file.stat().st_mtime == STALE_TIME


def test_the_resilience_agent_is_stopped_and_changed_together_with_the_orchestrator(mac):
    mac.install(RESILIENCE)
    assert mac.paste(_mac_commands.STOP) == [f"launchctl unload {ORCHESTRATOR} {RESILIENCE}"]
    assert mac.paste(set_leader(NEW))[2] == f"launchctl load {ORCHESTRATOR} {RESILIENCE}"
    assert mac.variable(RESILIENCE) == "" and mac.variable("com.ringrift.master-loop.plist") == "true"


def test_the_folder_and_the_token_come_from_the_agent_so_nothing_has_to_be_filled_in(mac):
    without_path = hosts(NEW).replace("    ringrift_path: ~/Ring Rift\n", "")
    calls = mac.paste(set_leader(NEW, without_path, requires_token=True))
    assert mac.hosts_file.read_text() == CURRENT and "secret" not in calls[-1]
    assert (mac.home / "header").read_text() == "Authorization: Bearer secret"
