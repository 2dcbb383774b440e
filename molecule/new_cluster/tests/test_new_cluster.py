# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One command turns rented machines into a cluster. The tests stand in the order of the story."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))

import broken
import containers
import image
import origin
import topology
import typed

import inventory

NODES = os.environ["LAB_NODES"].split()
LEADER, SLOW, WITHOUT_LSOF = "hetzner-cpu1", "lambda-gh200-1", "runpod-a100-1"
FOLDERS = {name: node.path for name, node in topology.nodes(topology.load()).items()}
SETUP = "ansible-playbook playbooks/setup.yml"
TOKEN = Path(inventory.WORK, "controller", "cluster_auth_token")
HOSTS_FILE = origin.CHECKOUT / "ai-service" / "config" / "distributed_hosts.yaml"


def on(name, script):
    return containers.execute(name, "sh", "-c", script, check=False).strip()


def as_owner(name, script):
    """Run a script as the orchestrator's user, because a container's root can't look into other users' processes."""
    owner = on(name, f"stat -c %U {FOLDERS[name]}")
    return containers.execute(name, "runuser", "-u", owner, "--", "sh", "-c", script).strip()


def listener(name):
    """Return the PID of the process that listens on the orchestrator's port."""
    (pid,) = set(re.findall(r"pid=(\d+)", as_owner(name, "ss -Hltnp sport 8770")))
    return pid


def wait_for(name, script, seconds=180):
    deadline = time.monotonic() + seconds
    while not on(name, script):
        assert time.monotonic() < deadline, f"{name}: {script}"
        time.sleep(1)


@pytest.fixture(scope="module", autouse=True)
def operator():
    """Link the hosts file of the controller's checkout, and keep the controller's token in the lab's folder."""
    link = Path(inventory.FOLDER, "distributed_hosts.yaml")
    HOSTS_FILE.parent.mkdir(exist_ok=True)
    text = inventory.hosts_file().replace("\np2p_voters:\n", f"\npreferred_leader: {LEADER}\np2p_voters:\n")
    # As in the manual's example, no entry says which work a GPU does, or where its code is.
    omitted = "role: gpu_|training_enabled:|selfplay_enabled:|ringrift_path:|venv_activate:"
    HOSTS_FILE.write_text(re.sub(rf"(?m)^    ({omitted}).*\n", "", text))
    link.unlink()
    link.symlink_to(HOSTS_FILE)
    TOKEN.parent.mkdir(exist_ok=True)
    TOKEN.write_text("of-the-former-fleet\n")
    for name in NODES:
        inventory.set_variables(
            name, orchestrator_environment={**broken.COMMON_ENVIRONMENT, "RINGRIFT_FIELDLIKE_WORK": "1"}
        )
        # The stand-in runs Raft if this package exists.
        on(name, f"touch {image.PACKAGES}/pysyncobj.py")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("RINGRIFT_CLUSTER_AUTH_TOKEN_FILE", str(TOKEN))
        yield


def test_everything_that_the_operator_has_to_do_comes_in_one_list():
    on(WITHOUT_LSOF, "mv /usr/bin/lsof /root")
    origin.git("commit", "--quiet", "--allow-empty", "--message=Keep this local")
    run = typed.run(SETUP)
    assert run.status != 0
    for text in ("Nothing was changed", f"{WITHOUT_LSOF}: it lacks lsof", "is not pushed", "former cluster's token"):
        assert text in " ".join(run.said.split()), run.said
    assert not any(on(name, f"ls {FOLDERS[name]} 2>/dev/null") for name in NODES)
    on(WITHOUT_LSOF, "mv /root/lsof /usr/bin")
    origin.git("reset", "--quiet", "--hard", "origin/main")
    TOKEN.unlink()


def test_an_interrupted_installation_starts_nothing():
    on(SLOW, f"printf 'import time\\ntime.sleep(600)\\n' >>{image.PACKAGES}/numpy/__init__.py")
    environment = {**os.environ, "ANSIBLE_INVENTORY": os.path.join(inventory.FOLDER, "p2p.yml")}
    with subprocess.Popen(SETUP.split(), cwd=inventory.ROOT, env=environment, start_new_session=True) as run:
        try:
            wait_for(SLOW, "pgrep -f '/bin/python -c .* cud[a]$'")
            wait_for(LEADER, f"cat {FOLDERS[LEADER]}/venv/ringrift-p2p-base.txt")
        finally:
            os.killpg(run.pid, signal.SIGKILL)
    assert not any(on(name, "ss -Hltn sport 8770") for name in NODES)
    # The provider restarts the machine, and half of a package is missing.
    on(SLOW, f"sed -i '/time/d' {image.PACKAGES}/numpy/__init__.py")
    on(SLOW, f"rm {FOLDERS[SLOW]}/.managed-venvs/*/lib/*/*/packaging/version.py")
    subprocess.run([sys.executable, os.environ["LAB"], "restart", SLOW], check=True)


def test_the_same_command_makes_the_cluster():
    with open(os.path.join(inventory.FOLDER, "group_vars", "p2p.yml"), "a", encoding="utf-8") as settings:
        settings.write("orchestrator_autostart: true\n")
    run = typed.run(SETUP)
    print(run.said)
    assert run.status == 0, run.said
    version = f"main@{origin.git('rev-parse', '--short', 'HEAD')}"
    assert f"The set-up is done: 5 of 5 nodes run {version}, and {LEADER} leads." in run.said
    assert run.report["restarts"][0]["node"] == LEADER
    assert not any(finding["code"] == "RAFT_ELECTS" for finding in run.report["after"]["findings"])
    assert f"ringrift_path: {FOLDERS[WITHOUT_LSOF]}\n" in HOSTS_FILE.read_text()
    token = TOKEN.read_text().strip()
    assert {on(name, "cat /etc/ringrift/cluster_auth_token") for name in NODES} == {token}
    assert TOKEN.stat().st_mode & 0o777 == 0o600
    reports = [path.read_bytes() for path in Path(inventory.REPORTS).rglob("*") if path.is_file()]
    assert not any(token.encode() in content for content in [run.said.encode(), *reports])


def test_a_second_run_changes_nothing():
    processes = {name: listener(name) for name in NODES}
    run = typed.run(SETUP)
    assert run.status == 0, run.said
    assert run.report["changes"] == {}, run.said
    assert {name: listener(name) for name in NODES} == processes


def test_the_model_of_a_queued_training_reaches_the_leader():
    assert "training" in json.loads(on(SLOW, "curl -s http://127.0.0.1:8770/status"))["self"]["capabilities"]
    item = {
        "work_type": "training",
        "config": {"board_type": "hex8", "num_players": 2, "epochs": 1, "target_node": SLOW},
    }
    header = "Authorization: Bearer $(cat /etc/ringrift/cluster_auth_token)"
    assert "added" in on(LEADER, f"curl -s -H \"{header}\" -d '{json.dumps(item)}' http://127.0.0.1:8770/work/add")
    wait_for(LEADER, f"find {os.path.dirname(FOLDERS[LEADER])} -name 'candidate_hex8_2p*.pth'")


def test_an_update_changes_the_environment_with_the_code_and_its_undo_restores_both():
    def environments():
        return {name: on(name, f"readlink {FOLDERS[name]}/venv") for name in NODES}

    before, requirements = environments(), origin.CHECKOUT / "ai-service" / "requirements.txt"
    requirements.write_text(requirements.read_text().replace("packaging>=20", "packaging>=21"))
    subprocess.run([sys.executable, os.environ["LAB"], "publish"], check=True)
    run = typed.run("ansible-playbook playbooks/update.yml")
    assert run.status == 0, run.said
    assert "updated the code on" in run.said
    for name, environment in environments().items():
        assert environment != before[name]
        assert environment in as_owner(name, f"readlink /proc/{listener(name)}/fd/* || true")
    run = typed.run("ansible-playbook playbooks/rollback.yml")
    assert run.status == 0, run.said
    assert environments() == before
