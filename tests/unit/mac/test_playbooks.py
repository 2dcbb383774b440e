# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks that use launchd, with real Ansible. The other nodes respond with recorded observations."""

from __future__ import annotations

import json
import os
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _launchd
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedule
from ansible_collections.ringrift.p2p.tests.support import chat, healthy
from ansible_collections.ringrift.p2p.tests.unit.mac.dummy_mac import ADDRESS
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

pytestmark = pytest.mark.slow
# The scheduled check inherits no variables, so its program sets them. On Linux, it also poses as macOS.
PROGRAM = """#!{python}
import ctypes.util, multiprocessing, os, platform, subprocess, sys, sysconfig, urllib.request, uuid
os.environ.update({variables}, **({{}} if sys.platform == "darwin" else {{"LC_ALL": "C.UTF-8"}}))
sysconfig.get_config_vars()
from ansible.cli.playbook import main
sys.platform = "darwin"
main()
"""


def sample_round(mac_name, second):
    """Return what the voters report while they receive the heartbeats of all nodes."""
    voters, now = list(healthy.cluster(healthy.hosts_file(3))), 1.7e9 + second
    status = {"leader_id": voters[0], "peers": {name: {"last_heartbeat": now} for name in (*voters, mac_name)}}
    statuses = {
        name: {**status, "node_id": name, "role": "leader" if name == voters[0] else "follower"} for name in voters
    }
    sample = {"time": second, "health": None, "error": None, "error_kind": None, "clock": now}
    return {"time": second, "nodes": {name: {**sample, "status": statuses[name]} for name in voters}}


@pytest.fixture
def nodes(mac, tmp_path):
    nodes = fake_nodes.Nodes(tmp_path / "nodes", 3)
    with open(nodes.folder / "inventory/distributed_hosts.yaml", "a", encoding="utf-8") as hosts_file:
        hosts_file.write(f"  {mac.name}:\n    ssh_host: {ADDRESS}\n    p2p_port: {mac.port}\n")
    nodes.says("restart_lease", {"held": True, "decision": "acquire"})
    nodes.says("cluster_health", {"rounds": [sample_round(mac.name, second) for second in range(4)]})
    return nodes


def play(nodes, playbook, *words):
    options = ("-e", "p2p_stable_for=1", "-e", "p2p_busy=restart")
    done = nodes.run("playbook", f"playbooks/{playbook}.yml", *words, *options)
    return done["status"], " ".join(done["output"].split())


def test_restart_with_only_the_mac_in_its_limit_checks_the_nodes_and_changes_none(mac, nodes):
    before = mac.log_in()
    status, output = play(nodes, "restart", "-l", mac.name, "--check")
    assert (status, mac.calls()) == (0, []), output
    assert f"plan restart {mac.name}" in output
    status, output = play(nodes, "restart", "-l", mac.name)
    assert status == 0, output
    assert mac.health()["pid"] != before
    assert {module for _node, module in nodes.remote()} == {"node_info", "run_pause", "restart_lease", "cluster_health"}


def test_a_restart_that_the_voters_do_not_confirm_fails(mac, nodes):
    nodes.says("cluster_health", {"rounds": [sample_round("another-mac", second) for second in range(4)]})
    status, output = play(nodes, "restart", "-l", mac.name, "-e", "p2p_timeout=8")
    assert status != 0
    assert "the voters have not confirmed it" in output


def test_a_repair_that_is_limited_to_the_mac_leaves_it_alone(mac, nodes):
    mac.log_in()
    _status, output = play(nodes, "stabilize", "-l", mac.name)
    assert "selects no node" in output
    assert (mac.calls(), nodes.remote()) == ([], [])


def test_the_limit_stays_for_another_playbook_on_the_command_line(mac, nodes):
    (nodes.folder / "own.yml").write_text("- {hosts: p2p, gather_facts: false, tasks: [ansible.builtin.ping: {}]}\n")
    nodes.run("playbook", "playbooks/restart.yml", str(nodes.folder / "own.yml"), "-l", mac.name)
    assert not nodes.remote()


def test_the_check_is_scheduled_replaced_and_removed(mac, tmp_path):
    nodes = fake_nodes.Nodes(tmp_path / "nodes", 3)
    variables = {
        "RECORDED_FOLDER": str(nodes.folder),
        "ANSIBLE_CONNECTION_PLUGINS": f"{nodes.folder}/plugins/connection",
    }
    program = mac.write(tmp_path / "bin/ansible-playbook", PROGRAM.format(python=sys.executable, variables=variables))
    mac.write(tmp_path / "bin/crontab", "#!/bin/sh\necho 'no crontab for ada' >&2; exit 1")
    mac.write(tmp_path / "bin/caffeinate", '#!/bin/sh\nshift; exec "$@"')
    service = _launchd.Service(_schedule.LABEL, str(mac.plist.with_name(f"{_schedule.LABEL}.plist")))
    assert service.status() is None, "this user has a scheduled check, which the test would replace"
    command = [program, "playbooks/schedule.yml", "-i", nodes.folder / "inventory/p2p.yml"]
    with chat.running() as server:
        (nodes.folder / "inventory/group_vars/p2p.yml").write_text(json.dumps({"p2p_notify": server.address}))
        try:
            for interval in ("30m", "15m", "0"):
                words = [*command, "-e", f"p2p_check_interval={interval}"]
                done = subprocess.run(words, cwd=fake_nodes.ROOT, capture_output=True, text=True, check=False)
                assert done.returncode == 0, done.stdout + done.stderr
                assert bool(service.status()) is os.path.exists(service.path) is (interval != "0")
        finally:
            if service.status():
                service.unload()
        assert server.texts
