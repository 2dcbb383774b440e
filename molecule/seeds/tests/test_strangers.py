# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The firewall closes the earlier orchestrator's public port to machines that are not members."""

from __future__ import annotations

import json
import os
import re
import socket
import subprocess
from pathlib import Path

import pytest
import yaml

PROJECT = Path(os.environ["MOLECULE_PROJECT_DIRECTORY"])
INSTANCE = os.environ.get("RINGRIFT_LAB", "")
INVENTORY = PROJECT / ".work" / f"lab{INSTANCE}" / "inventory"
NODES = os.environ["LAB_NODES"].split()


def _address(name):
    return yaml.safe_load((INVENTORY / "host_vars" / f"{name}.yml").read_text(encoding="utf-8"))["ansible_host"]


def _stabilize(whole=True, /, **variables):
    command = ["ansible-playbook", str(PROJECT / "playbooks" / "stabilize.yml"), "-i", str(INVENTORY / "p2p.yml")]
    done = subprocess.run([*command, "-e", json.dumps(variables)], check=False, capture_output=True, text=True)
    assert (done.returncode == 0) is whole, done.stdout[-6000:] + done.stderr[-2000:]
    return done.stdout


def _switch(name):
    """What the kernel says of the switch of a node's firewall."""
    command = f"docker exec ringrift-lab{INSTANCE}-{name} nft list set inet ringrift_p2p armed".split()
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def _open_to_strangers():
    """The nodes whose orchestrator answers this machine, which is no member."""
    found = set()
    for name in NODES:
        try:
            socket.create_connection((_address(name), 8770), 2).close()
            found.add(name)
        except OSError:
            continue
    return found


@pytest.fixture(autouse=True)
def correct_addresses():
    """Remove the scenario's dead seeds, because the firewall only admits the addresses in the hosts file."""
    (INVENTORY / "group_vars" / "all" / "95-scenario.yml").unlink()
    hosts_file = INVENTORY / "distributed_hosts.yaml"
    hosts_file.write_text(re.sub(r"    p2p_public_host: \S+\.250\n", "", hosts_file.read_text("utf-8")), "utf-8")


def test_the_firewall_keeps_strangers_out_and_the_cluster_whole():
    before = _open_to_strangers()
    assert before == {name for name in NODES if not name.startswith("vast-")}
    # Of a machine behind a gateway the hosts file does not say from where it dials.
    behind = _address("vast-30274241")
    wrong = {"orchestrator_firewall": True, "orchestrator_firewall_sources": ["192.0.2.1"]}
    _stabilize(False, **wrong, p2p_timeout=20)
    # It has shut a member out: the kernel ends it, unless a run finds everybody there.
    assert all("expires" in _switch(name) for name in before)
    # A restart outside a run does not confirm it either.
    subprocess.run(f"docker exec ringrift-lab{INSTANCE}-{NODES[0]} systemctl restart ringrift-p2p".split(), check=True)
    assert "expires" in _switch(NODES[0])
    wanted = {"orchestrator_firewall": True, "orchestrator_firewall_sources": [behind]}
    said = _stabilize(**wanted)
    assert _open_to_strangers() == set()
    assert all("elements" in _switch(name) and "expires" not in _switch(name) for name in before)
    assert f" connected={len(NODES)}/{len(NODES)} " in said, said
    # The container can't have a firewall, and needs none, because its provider publishes no port.
    said = _stabilize(**wanted)
    assert " changed=0 " in said and "FIREWALL_MISSING" not in said and " verdict=healthy " in said, said
    subprocess.run(["docker", "restart", f"ringrift-lab{INSTANCE}-{NODES[0]}"], check=True, capture_output=True)
    _stabilize(**wanted)
    assert _open_to_strangers() == set()
    _stabilize()
    assert _open_to_strangers() == before
