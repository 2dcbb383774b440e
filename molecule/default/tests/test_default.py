# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node has after the first run, whatever starts its processes."""

from __future__ import annotations

import json
import os
import socket
import sys
import urllib.error
import urllib.request

import pytest

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))

import topology

testinfra_hosts = ["ansible://p2p"]
KNOWN = topology.nodes(topology.load())
SEARCHED = ("/etc", "/var/log", "/run/log", "/var/lib/ringrift-p2p", "/home", "/root", "/tmp", "/var/tmp", "/usr/local")
TOKEN_FILE = "/etc/ringrift/cluster_auth_token"
PATHS = {"nebius-backbone-1": "/home/ubuntu/ringrift/ai-service"}


def _name(host):
    return host.backend.get_pytest_id().rpartition("//")[2]


def _path(host):
    return PATHS.get(_name(host), "/root/ringrift/ai-service")


def _owner(host):
    return "ubuntu" if _name(host) == "nebius-backbone-1" else "root"


def _health(host):
    command = (
        'python3 -c "import urllib.request; '
        "print(urllib.request.urlopen('http://127.0.0.1:8770/health', timeout=5).read().decode())\""
    )
    return json.loads(host.check_output(command))


def test_orchestrator_answers_under_its_own_name_and_follows_one_leader(host):
    health = _health(host)
    assert health["node_id"] == _name(host)
    assert health["leader_id"] == "hetzner-cpu1"
    assert health["total_peers"] == 3


def test_exactly_one_orchestrator_runs_as_the_owner_of_its_folder(host):
    found = [process for process in host.process.filter() if "scripts/p2p_orchestrator.py" in process.args]
    assert len(found) == 1
    assert found[0].user == _owner(host)
    assert f"--node-id {_name(host)}" in found[0].args


def test_service_starts_with_the_machine(host):
    if _name(host).startswith("vast-"):
        assert host.file("/proc/1/comm").content_string.strip() != "systemd"
        assert "/etc/ringrift/keeper" in host.check_output("ps -eo args")
        assert "/etc/ringrift/on-start" in host.file("/root/onstart.sh").content_string
    else:
        with host.sudo():
            service = host.service("ringrift-p2p")
            assert service.is_enabled
            assert service.is_running


def test_secrets_are_readable_by_the_service_alone(host):
    secret = host.file(TOKEN_FILE)
    assert secret.mode == 0o600
    assert secret.user == _owner(host)
    assert len(secret.content_string.strip()) == 48
    assert secret.content_string.strip().isalnum()


def test_secrets_stand_in_no_command_line_and_no_environment(host):
    token = host.file(TOKEN_FILE).content_string.strip()
    assert token not in host.check_output("ps -eo args")
    assert token not in host.file("/etc/ringrift/p2p.conf").content_string


def test_the_configuration_is_for_root_and_the_services_group(host):
    conf = host.file("/etc/ringrift/p2p.conf")
    assert (conf.mode, conf.user, conf.group) == (0o640, "root", _owner(host))


def test_secrets_lie_where_their_owner_alone_can_read_and_in_no_log(host):
    # By the file: sudo logs the words of a command.
    with host.sudo():
        found = host.check_output(f"grep -rlaF -f {TOKEN_FILE} {' '.join(SEARCHED)} 2>/dev/null; true").splitlines()
        assert TOKEN_FILE in found
        for path in found:
            # What is kept of earlier generations lies in a folder that root alone can enter.
            kept = path.startswith("/var/lib/ringrift-p2p/generations/")
            assert host.file("/var/lib/ringrift-p2p/generations" if kept else path).mode & 0o077 == 0, path
        logged = host.check_output(f"journalctl --no-pager 2>/dev/null | grep -cF -f {TOKEN_FILE}; true")
        assert logged.strip() == "0"


def test_identity_is_the_name_in_the_hosts_file(host):
    assert host.file("/etc/ringrift/node-id").content_string.strip() == _name(host)


def test_first_seeds_are_the_tailscale_addresses_of_other_members(host):
    """The orchestrator tries the seeds of its command line before those in its source."""
    (process,) = (process for process in host.process.filter() if "scripts/p2p_orchestrator.py" in process.args)
    words = process.args.split()
    others = set(os.environ["LAB_NODES"].split()) - {_name(host)}
    peers = dict(zip(words, words[1:]))["--peers"].split(",")
    assert len(peers) >= 2
    assert set(peers) <= {f"{KNOWN[name].overlay}:{topology.PORT}" for name in others}


def test_strangers_reach_no_public_port_and_need_the_token_on_tailscale(host):
    node = KNOWN[_name(host)]
    with pytest.raises((ConnectionRefusedError, TimeoutError)):
        socket.create_connection((node.public, topology.PORT), 2).close()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with pytest.raises(urllib.error.HTTPError, match="401"):
        opener.open(f"http://{node.overlay}:{topology.PORT}/election/reset", b"{}", timeout=5)


def test_guard_finds_nothing_to_free(host):
    claim = json.loads(host.file(f"{_path(host)}/data/coordination/p2p_supervisor.json").content_string)
    assert claim["pid"] > 0
    assert "p2p_orchestrator.py" in host.file(f"/proc/{claim['pid']}/cmdline").content_string
