# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with an orchestrator of its own is whole after the repair and stays so; what is taken back is what it was,
and no job is killed by any of it.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))

import lab

INSTANCE = os.environ.get("RINGRIFT_LAB", "")
LAB = [sys.executable, os.environ["LAB"]]
PROJECT = os.environ["MOLECULE_PROJECT_DIRECTORY"]
BEFORE = os.path.join(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "before.json")
NODES = os.environ["LAB_NODES"].split()
VOTERS = ("hetzner-cpu1", "nebius-backbone-1", "vultr-a100-20gb")
# Workers of every way to start go back. The voters would become leaders again.
STAYING = VOTERS
WITH_JOBS = [word.partition(":")[0] for word in os.environ["LAB_FIELD_JOBS"].split()]


def _state(*words):
    command = [*LAB, "status", "--json", "--window", "16", *words]
    return json.loads(subprocess.run(command, check=True, capture_output=True, text=True).stdout)


def _node(name, *command):
    return subprocess.run(
        ["docker", "exec", f"ringrift-lab{INSTANCE}-{name}", *command], check=True, capture_output=True, text=True
    ).stdout


def _processes(name):
    lines = _node(name, "ps", "-eo", "args").splitlines()
    return [line for line in lines if re.match(r"\S*python3? scripts/p2p_orchestrator\.py ", line)]


def _in_process(name, *command):
    """What a command says in the folder of the orchestrator below /proc."""
    (pid,) = _node(name, "pgrep", "-f", "^[^ ]*python3? scripts/p2p_orchestrator.py ").split()
    owner, group = _node(name, "stat", "-c", "%u %g", f"/proc/{pid}").split()
    # The container's root may not look into processes of others.
    as_owner = ("setpriv", f"--reuid={owner}", f"--regid={group}", "--clear-groups")
    return _node(name, *as_owner, *(word.replace("PROC", f"/proc/{pid}") for word in command))


def _environment(name):
    return _in_process(name, "cat", "PROC/environ").split("\0")


def _playbook(name, *words):
    """What a run said that ended well."""
    inventory = f"{PROJECT}/.work/lab{INSTANCE}/inventory/p2p.yml"
    command = ["ansible-playbook", f"{PROJECT}/playbooks/{name}", f"--inventory={inventory}", *words]
    done = subprocess.run(command, cwd=PROJECT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-6000:]
    return done.stdout


def _by_our_start(name):
    """Whether a run has changed how the node starts; what worked has kept its own start."""
    return any(line.startswith("RINGRIFT_P2P_GENERATION=") for line in _environment(name))


def _before():
    with open(BEFORE, encoding="utf-8") as stream:
        return json.load(stream)


def _killed_jobs():
    """{node: numbers of jobs that ran before the first repair and are gone}."""
    pattern = "ringrift-(training|selfplay)_jobs"
    found = {}
    for name, taken in _before().items():
        jobs = {key.partition("@")[0] for key, line in taken["processes"].items() if re.search(pattern, line)}
        assert bool(jobs) == (name in WITH_JOBS)
        found[name] = jobs - set(_node(name, "sh", "-c", f"pgrep -f '{pattern}$' || true").split())
    return {name: gone for name, gone in found.items() if gone}


def _assert_whole(said):
    """What a run saw at its end: its last line but those of Ansible."""
    assert f" connected={len(NODES)}/{len(NODES)} quorum={len(VOTERS)}/{len(VOTERS)} " in said
    assert re.search(r" leader=(\S+) ", said).group(1) in VOTERS


def test_all_nodes_are_connected_under_one_leader():
    state = _state("--wait", str(len(NODES)))
    assert state["missing"] == []
    assert state["leader_agreed"] and state["leader"] in VOTERS
    assert state["quorum"]["alive"] == len(VOTERS)


def test_each_node_runs_its_own_orchestrator_once():
    for name in NODES:
        (line,) = _processes(name)
        assert f"--node-id {name} " in line and line.endswith("--force-supervisor") is _by_our_start(name)


def test_settings_of_the_old_starts_are_taken_over():
    own = "RINGRIFT_FIELDLIKE_SCALE=" + os.environ["LAB_FIELD_SCALE"]
    for name in ("hetzner-cpu1", "nebius-backbone-1", "vast-30274241", "runpod-a100-1", "lambda-gh200-5"):
        assert own in _environment(name)


def test_exactly_one_voter_may_start_elections():
    marked = [name for name in NODES if "RINGRIFT_IS_COORDINATOR=true" in _environment(name)]
    assert len(marked) == 1 and marked[0] in VOTERS


def test_repaired_nodes_behind_nat_dial_tailscale_addresses_and_no_relay():
    for name in ("lambda-gh200-5", "lambda-gh200-9", "vast-30274241"):
        (line,) = _processes(name)
        # Ours come after those of the node's own command, and of an option that is given twice the later one counts.
        peers = re.findall(r" --peers (\S+)", line)[-1].split(",")
        assert all(address.startswith(f"100.64.{INSTANCE or 0}.") for address in peers), line
        assert "--relay-peers" not in line


def test_no_job_was_killed():
    assert not _killed_jobs()


def test_process_with_the_recycled_number_lives_on():
    assert _node("lambda-gh200-5", "systemctl", "is-active", "thermal-log.service").strip() == "active"


def _differing():
    """{node: mechanisms that are not what they were before the first repair}, of the nodes that went back."""
    after = BEFORE + ".after"
    subprocess.run([*LAB, "snapshot", after], check=True, capture_output=True)
    with open(after, encoding="utf-8") as new:
        was, now = lab.startup_files(_before()), lab.startup_files(json.load(new))
    found = {
        node: sorted(path for path in {*was[node], *now[node]} if was[node].get(path) != now[node].get(path))
        for node in was
        if node not in STAYING
    }
    return {node: paths for node, paths in found.items() if paths}


def test_rollback_restores_every_mechanism_that_was_replaced():
    going = [name for name in NODES if name not in STAYING]
    # Each run goes one generation back; who was repaired with a few others first may have two.
    for _generation in range(2):
        said = _playbook("rollback.yml", "--limit=" + ",".join(going))
        different = _differing()
        going = list(different)
        if not different:
            break
    assert not different, (different, said[-3000:])
    assert not _killed_jobs()


def test_next_run_goes_forward_again():
    _assert_whole(_playbook("stabilize.yml"))
    assert not _killed_jobs()


def test_restarted_containers_come_back_by_themselves_under_their_names():
    began = time.time()
    subprocess.run([*LAB, "restart"], check=True, capture_output=True)
    test_all_nodes_are_connected_under_one_leader()
    test_each_node_runs_its_own_orchestrator_once()
    for name in filter(_by_our_start, NODES):
        assert _node(name, "cat", "/etc/ringrift/node-id").strip() == name
    # Everything else of the on-start scripts has run.
    vast, runpod = (next(name for name in NODES if name.startswith(provider)) for provider in ("vast", "runpod"))
    assert int(_node(vast, "stat", "-c", "%Y", "/tmp/onstart_other_services")) >= int(began)
    assert _node(vast, "tail", "-n", "1", "/tmp/onstart.log").rstrip().endswith("=== container start done ===")
    assert _node(runpod, "pgrep", "-x", "cron")


def test_another_run_changes_nothing():
    said = _playbook("stabilize.yml")
    assert " changed=0 " in said
    _assert_whole(said)
