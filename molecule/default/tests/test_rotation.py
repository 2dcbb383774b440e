# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A change of the cluster's secrets by rotate.yml, watched from outside; and the firewall, tried from outside."""

from __future__ import annotations

import json
import os
import re
import socket
import subprocess
import sys
import threading
import urllib.error
import urllib.request
from pathlib import Path

import yaml

PROJECT = Path(os.environ["MOLECULE_PROJECT_DIRECTORY"])
INSTANCE = os.environ.get("RINGRIFT_LAB", "")
INVENTORY = PROJECT / ".work" / f"lab{INSTANCE}" / "inventory"
NODES = os.environ["LAB_NODES"].split()
REFUSALS = "unsigned|other_key|forged|other_token|token_in_clear|refused_by_peers"

sys.path.append(str(PROJECT / "tests" / "lab" / "chaos"))
from observer import Observer


def _address(name):
    host = yaml.safe_load((INVENTORY / "host_vars" / f"{name}.yml").read_text(encoding="utf-8"))
    return f"{host['ansible_host']}:8770"


def _refused(address):
    """{reason: count} of the requests that a node refused, or that others refused it, since its start."""
    with urllib.request.urlopen(f"http://{address}/metrics", timeout=5) as answer:
        text = answer.read().decode()
    found = re.findall(rf'event="({REFUSALS})"}} (\d+)', text)
    return {reason: int(count) for reason, count in found if int(count)}


def _token(name):
    command = ["docker", "exec", f"ringrift-lab{INSTANCE}-{name}", "cat", "/etc/ringrift/cluster-token"]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.split()


def _posts(name, token):
    """What a node answers on itself to a POST with this token."""
    program = (
        "import sys, urllib.request as u, urllib.error as e\n"
        "r = u.Request('http://127.0.0.1:8770/state', b'{}', {'Authorization': 'Bearer ' + sys.stdin.read()})\n"
        "try: print(u.urlopen(r, timeout=5).status)\n"
        "except e.HTTPError as x: print(x.code)"
    )
    command = ["docker", "exec", "-i", f"ringrift-lab{INSTANCE}-{name}", "python3", "-c", program]
    return int(subprocess.run(command, check=True, capture_output=True, text=True, input=token).stdout)


def _assert_no_rotation_without_the_leases(secrets):
    inventory = ["-i", str(INVENTORY / "p2p.yml")]
    lease = ["ansible", *inventory, NODES[0], "-b", "-m", "ringrift.p2p.restart_lease", "-a"]
    before = secrets.read_bytes()
    # A run would take over the lease of a process that has ended on its own controller.
    holder = {"run_id": "another-run", "controller": "another-controller", "user": "root", "pid": 1, "pid_start": 1}
    holder.update(machine_id="another-machine", boot_id="another-boot", pid_namespace="pid:[1]")
    subprocess.run([*lease, json.dumps({"holder": holder})], check=True)
    command = ["ansible-playbook", *inventory, str(PROJECT / "playbooks" / "rotate.yml")]
    refused = subprocess.run(command, check=False, capture_output=True, text=True)
    subprocess.run([*lease, json.dumps({"holder": holder, "state": "released"})], check=True)
    assert refused.returncode != 0 and "another-controller" in refused.stdout, refused.stdout[-6000:]
    assert secrets.read_bytes() == before


def test_a_change_of_the_secrets_costs_no_majority_and_refuses_no_request():
    # What variables gave moves into the file, as rotate.yml would ask for.
    variables = INVENTORY / "group_vars" / "all" / "90-lab.yml"
    given = yaml.safe_load(variables.read_text(encoding="utf-8"))
    kept = {name: given.pop(f"orchestrator_{name}") for name in ("cluster_token", "election_password")}
    variables.write_text(yaml.safe_dump(given), encoding="utf-8")
    secrets = INVENTORY / ".secrets" / "distributed_hosts.yml"
    secrets.parent.mkdir(0o700, exist_ok=True)
    secrets.write_text(yaml.safe_dump(kept), encoding="utf-8")

    _assert_no_rotation_without_the_leases(secrets)

    addresses = {name: _address(name) for name in NODES}
    refused, done = {}, threading.Event()

    def count():
        while not done.wait(1):
            for name, address in addresses.items():
                try:
                    found = _refused(address)
                except OSError:
                    continue
                if found:
                    refused[name] = found

    observer = Observer({name: address for name, address in addresses.items() if not name.startswith("vast-")}).start()
    counting = threading.Thread(target=count, daemon=True)
    counting.start()
    try:
        run = subprocess.run(
            ["ansible-playbook", str(PROJECT / "playbooks" / "rotate.yml"), "-i", str(INVENTORY / "p2p.yml")],
            check=False,
            capture_output=True,
            text=True,
        )
    finally:
        seen = observer.stop()
        done.set()
        counting.join()
    assert run.returncode == 0, run.stdout[-6000:] + run.stderr[-2000:]
    assert seen["seconds_without_majority"] == 0 and refused == {}, (seen["losses"], refused)
    found = yaml.safe_load(secrets.read_text(encoding="utf-8"))
    assert found.pop("format") == 1
    assert set(found) == set(kept) and found["cluster_token"] != kept["cluster_token"]
    assert secrets.stat().st_mode & 0o777 == 0o600
    for name in NODES:
        assert _token(name) == [found["cluster_token"]]
        assert _posts(name, kept["cluster_token"]) == 401 and _posts(name, found["cluster_token"]) != 401
    for secret in (*kept.values(), *found.values()):
        assert secret not in run.stdout + run.stderr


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
            socket.create_connection((_address(name).rpartition(":")[0], 8770), 2).close()
            found.add(name)
        except OSError:
            continue
    return found


def test_the_firewall_keeps_strangers_out_and_the_cluster_whole():
    before = _open_to_strangers()
    assert before == {name for name in NODES if not name.startswith("vast-")}
    # Of a machine behind a gateway the hosts file does not say from where it dials.
    behind = _address("vast-30274241").rpartition(":")[0]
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
    # A container gets none from inside.
    assert "FIREWALL_MISSING" in said and f" connected={len(NODES)}/{len(NODES)} " in said, said
    assert " changed=0 " in _stabilize(**wanted)
    subprocess.run(["docker", "restart", f"ringrift-lab{INSTANCE}-{NODES[0]}"], check=True, capture_output=True)
    _stabilize(**wanted)
    assert _open_to_strangers() == set()
    _stabilize()
    assert _open_to_strangers() == before
