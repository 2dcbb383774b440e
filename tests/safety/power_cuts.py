# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node on a virtual machine is repaired and rebooted, loses power during an install and an undo, and is rolled back.

Run it with `make power-cuts`. The tests are the steps of one story, in order. The node is its cluster's only voter.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import pytest
import yaml
from ansible_collections.ringrift.p2p.tests.safety import virtual_machine
from ansible_collections.ringrift.p2p.tests.safety.virtual_machine import ADDRESS, VirtualMachine
from ansible_collections.ringrift.p2p.tests.unit import isolation

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "molecule" / "lab"))

import image

WORK = ROOT / ".work" / "power-cuts"
OUTPUT = WORK / "playbook.log"
NAME, PATH = "hetzner-cpu1", "/root/ringrift/ai-service"
COMMAND = f"/usr/bin/python3 scripts/p2p_orchestrator.py --node-id {NAME}"
UNIT = f"""[Service]
WorkingDirectory={PATH}
Environment=PYTHONPATH={PATH} RINGRIFT_IS_COORDINATOR=true RINGRIFT_FIELDLIKE_SCALE=0.5
ExecStart={COMMAND}
Restart=always
[Install]
WantedBy=multi-user.target
"""
RESPONDS = "bash -c 'exec 3<>/dev/tcp/127.0.0.1/8770'"
ORCHESTRATOR = "pgrep -af '^[^ ]*python3 .*scripts/p2p_orchestrator.py' | cut -d' ' -f2-"
OWN_FILES = "cd /etc/systemd/system; cat ringrift-p2p.service; ls -d ringrift*; ls /etc/ringrift"
OWN_FILES += f"; cat {PATH}/scripts/p2p/managers/*.py"
CHANGED = {"orchestrator_environment": {"RINGRIFT_LOG_LEVEL": "debug"}}
UNDO = "python3 -I /etc/ringrift/undo.pyz --now"


@pytest.fixture(scope="module")
def node():
    virtual_machine.build_image(WORK / "machine", image._machine_mirror())
    assert isolation.own_network(), "this needs root"
    folder = WORK / "inventory"
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(
        ROOT / "tests/fieldlike/ai_service", folder / "source", ignore=shutil.ignore_patterns("__pycache__")
    )
    host = {"ssh_host": ADDRESS, "ssh_user": "root", "ringrift_path": PATH, "status": "ready", "role": "coordinator"}
    hosts = yaml.safe_dump({"p2p_voters": [NAME], "elo_sync": {"coordinator": NAME}, "hosts": {NAME: host}})
    (folder / "distributed_hosts.yaml").write_text(hosts)
    shutil.copy(ROOT / "inventory" / "p2p.yml", folder)
    machine = VirtualMachine(WORK / "machine")
    try:
        machine.power_on()
        source = subprocess.check_output(["tar", "-c", "-C", folder / "source", "."])
        machine.ssh(f"mkdir -p {PATH}/config /etc/ringrift && tar -x --no-same-owner -C {PATH}", input=source)
        machine.ssh(f"cat >{PATH}/config/distributed_hosts.yaml", input=hosts.encode())
        enable = "systemctl --quiet enable --now ringrift-p2p && sync"
        machine.ssh(f"cat >/etc/systemd/system/ringrift-p2p.service && {enable}", input=UNIT.encode())
        machine.wait_for(RESPONDS)
        machine.original_files = machine.ssh(OWN_FILES)
        yield machine
    finally:
        machine.cut_power()


def start_playbook(name, **variables):
    settings = {
        "ansible_ssh_private_key_file": str(WORK / "machine" / "key"),
        # A login is expensive under emulation. A power cut leaves a dead connection, so each run gets a new one.
        "ansible_ssh_args": "-o ControlMaster=auto -o ControlPersist=120s -o ServerAliveInterval=60",
        "ansible_ssh_common_args": "-o UserKnownHostsFile=/dev/null -o StrictHostKeyChecking=no",
        "ansible_python_interpreter": "/usr/bin/python3",
        "ansible_become": False,
        "p2p_pinned_seeds": [],
        "p2p_window": 10,
        "p2p_stable_for": 2,
        "p2p_soak": 5,
        "p2p_evidence": False,
        "p2p_answer_limit": 300,
        "p2p_lease_path": str(WORK / "inventory" / "restart.lease"),
        "p2p_reports_directory": str(WORK / "inventory" / "reports"),
        **variables,
    }
    command = [ROOT / ".venv/bin/ansible-playbook", f"playbooks/{name}.yml", "-i", WORK / "inventory" / "p2p.yml"]
    environment = {**os.environ, "ANSIBLE_TIMEOUT": "180", "ANSIBLE_SSH_CONTROL_PATH_DIR": tempfile.mkdtemp()}
    with open(OUTPUT, "w") as log:
        streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
        return subprocess.Popen(
            [*command, "-e", json.dumps(settings)], cwd=ROOT, env=environment, start_new_session=True, **streams
        )


def playbook(name, **variables):
    assert start_playbook(name, **variables).wait() == 0, OUTPUT.read_text()


def cut_power_when(node, condition, delay=0.0):
    """Cut the power once a shell condition holds on the node."""
    watcher = subprocess.Popen(
        node.ssh_command(f"until {condition}; do sleep 0.2; done; echo now"), stdout=subprocess.PIPE
    )
    assert watcher.stdout.readline() == b"now\n"
    time.sleep(delay)
    node.cut_power()
    watcher.kill()
    watcher.communicate()


def test_a_repair_puts_the_orchestrator_under_the_keeper(node):
    node.ssh("echo 999999 >/tmp/p2p_supervisor.lock; touch -d yesterday /tmp/p2p_supervisor.lock")
    playbook("stabilize", **CHANGED)
    node.ssh("pgrep -x keeper-main && test ! -e /tmp/p2p_supervisor.lock")


def test_it_returns_after_a_reboot(node):
    boot = node.ssh("cat /proc/sys/kernel/random/boot_id; systemd-run -q --on-active=1 systemctl reboot").strip()
    node.wait_for(f"! grep -q {boot} /proc/sys/kernel/random/boot_id && {RESPONDS} && pgrep -x keeper-main")


def test_a_power_cut_during_an_install_leaves_no_empty_files(node):
    install = {**CHANGED, "orchestrator_source": "local", "orchestrator_local_path": str(WORK / "inventory" / "source")}
    interrupted = start_playbook("stabilize", **install)
    # ext4 commits the new name within five seconds, but delays the content for thirty.
    cut_power_when(node, f"[ -d {PATH}/releases/[0-9a-f]* ]", delay=6.0)
    os.killpg(interrupted.pid, 9)
    interrupted.communicate()
    node.power_on()
    node.wait_for(RESPONDS)
    assert node.ssh(f"find {PATH}/releases/[0-9a-f]* -name '*.py' -type f -empty ! -name __init__.py") == ""
    playbook("stabilize", **install)
    assert f"{PATH}/releases/" in node.ssh(
        "readlink /proc/$(pgrep -f '^[^ ]*python3 .*scripts/p2p_orchestrator.py')/cwd"
    )


def test_a_power_cut_during_an_undo_leaves_a_node_that_starts_and_can_finish_the_undo(node):
    node.ssh(f"systemd-run -q {UNDO}")
    cut_power_when(node, "[ ! -e /etc/ringrift/keeper -o ! -d /etc/systemd/system/ringrift-p2p.service.d ]")
    node.power_on()
    node.wait_for(RESPONDS)
    node.ssh(f"[ ! -e /etc/ringrift/undo.pyz ] || {UNDO}")
    assert node.ssh(OWN_FILES) == node.original_files and node.ssh(ORCHESTRATOR).strip() == COMMAND


def test_a_rollback_restores_the_original_unit(node):
    playbook("stabilize", **CHANGED)
    assert node.ssh(ORCHESTRATOR).strip() != COMMAND
    playbook("rollback")
    assert node.ssh(OWN_FILES) == node.original_files and node.ssh(ORCHESTRATOR).strip() == COMMAND
