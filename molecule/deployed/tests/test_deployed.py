# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade step for nodes to which 3.0.0 has deployed code from the controller. The tests build on each other."""

from __future__ import annotations

import re
import shutil
import sys
import time
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "releases"))

import history

# isort: split
import containers
import origin
import topology
from typed import run

import inventory

EMPTY, BESIDE_CHECKOUT = DEPLOYED = ("lambda-gh200-1", "nebius-h100-1")
PATHS = {name: node.path for name, node in topology.nodes(topology.load()).items()}
# RingRift saves the models of pushed trainings beside its own folder.
KEPT = ("current/data/games.db", "current/models/best.pth", "current/logs/old.log", "releases/models/pushed.pth")
# The stand-in starts without the packages that an empty machine lacks.
OPTIONS = ("--extra-vars=p2p_soak=0", "--extra-vars=orchestrator_requirements_files=[]")


def processes(node):
    return containers.execute(node, "pgrep", "-f", r"^\S*python3? \S*p2p_orchestrator\.py ", check=False).split()


def release(node):
    return containers.execute(node, "readlink", f"{PATHS[node]}/current", check=False).strip()


def as_owner(node, script, of=None):
    """Run a script in the node's folder, as the owner of that folder or of the path `of`."""
    owner = containers.execute(node, "stat", "-L", "-c", "%U", of or PATHS[node]).strip()
    return containers.execute(node, "runuser", "-u", owner, "--", "sh", "-ec", f"cd {PATHS[node]}; {script}").strip()


@pytest.fixture(scope="module")
def first_release(tmp_path_factory):
    """Deploy with 3.0.0, and a second version to one node. Return that node's first release."""
    time.sleep(inventory.JOIN_GRACE)
    folder = tmp_path_factory.mktemp("deployed")
    shutil.copytree(origin.CHECKOUT / "ai-service", folder / "code")
    settings = {
        "orchestrator_source": "local",
        "orchestrator_local_path": f"{folder}/code",
        "orchestrator_cache_dir": f"{folder}/cache",
    }
    history.play(history.Run("52661b40", dict.fromkeys(DEPLOYED, settings)), *OPTIONS)
    first = release(BESIDE_CHECKOUT)
    (folder / "code/later.py").touch()
    history.play(history.Run("52661b40", {BESIDE_CHECKOUT: {}}), *OPTIONS)
    assert release(EMPTY) == first != release(BESIDE_CHECKOUT)
    for node in DEPLOYED:
        # An orchestrator that runs as root owns its data, also in another user's checkout.
        script = "mkdir -p releases/models; " + "; ".join(f"echo kept >{path}" for path in KEPT)
        as_owner(node, script, of=f"{PATHS[node]}/current/data")
    return first


def test_the_settings_are_refused_and_then_the_nodes_are_skipped(first_release):
    before = {node: processes(node) for node in DEPLOYED}
    refused = run("ansible-playbook ringrift.p2p.stabilize -l hetzner-cpu1")
    assert refused.status != 0 and "orchestrator_source is no longer a setting" in refused.said, refused.said[-4000:]
    for node in DEPLOYED:
        inventory.set_variables(
            node, orchestrator_source=None, orchestrator_local_path=None, orchestrator_cache_dir=None
        )
    done = run("ansible-playbook ringrift.p2p.stabilize")
    for node in DEPLOYED:
        assert done.report["after"]["nodes"][node]["findings"] == ["DEPLOYED_CODE"], done.said[-6000:]
        assert node not in done.report["changes"]
        assert before[node] and processes(node) == before[node]


def test_a_rollback_returns_to_the_release_before(first_release):
    before = processes(BESIDE_CHECKOUT)
    done = run(f"ansible-playbook ringrift.p2p.rollback -l {BESIDE_CHECKOUT}")
    assert done.status == 0, done.said[-6000:]
    assert release(BESIDE_CHECKOUT) == first_release
    assert processes(BESIDE_CHECKOUT) not in ([], before)


@pytest.mark.parametrize("node", DEPLOYED)
def test_the_printed_step_gives_a_checkout_and_keeps_the_data(first_release, node):
    findings = run(f"ansible-playbook ringrift.p2p.diagnose -l {node}").report["after"]["findings"]
    (finding,) = [item for item in findings if item["code"] == "DEPLOYED_CODE" and item["node"] == node]
    commands = re.findall(r"`(ansible-playbook .*?)`", finding["remedy"])
    assert len(commands) == 2
    for command in commands:
        done = run(command)
        print(done.said[-4000:])
        assert done.status == 0
    assert done.report["after"]["nodes"][node]["connected"]
    assert as_owner(node, "git rev-parse HEAD") == origin.git("rev-parse", "HEAD")
    (pid,) = processes(node)
    assert as_owner(node, f"readlink /proc/{pid}/cwd", of=f"/proc/{pid}") == PATHS[node]
    assert not release(node)
    assert [as_owner(node, f"cat {path.removeprefix('current/')}") for path in KEPT] == ["kept"] * len(KEPT)
