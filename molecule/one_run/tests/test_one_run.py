# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run makes a cluster of the field whole, costs no job, and can be taken back. The tests build on each other."""

from __future__ import annotations

import http.client
import json
import os
import re
import sys
import time

import pytest

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))
import containers
import lab
import topology
from typed import run

import inventory

NODES = os.environ["LAB_NODES"].split()
KNOWN = topology.nodes(topology.load())
VOTERS = [name for name in NODES if KNOWN[name].voter]
COORDINATOR = os.environ["LAB_FIELD_COORDINATORS"]
NEVER_STARTS = os.environ["LAB_FIELD_NEVER_STARTS"]
RAFT_LEADER = max(VOTERS)
HEALTHY = "nebius-h100-1"
# Its orchestrator is down, a training goes on there.
DOWN_WITH_A_JOB = "lambda-gh200-5"
NEW = "lambda-gh200-10"
# The first run gives it seeds.
SEEDED = "vast-30274241"
GONE = {"hetzner-cpu2", "nebius-h100-3"}
WORKING = {*NODES} - {NEVER_STARTS}
FAULTS = {
    ("LEADER_DISAGREEMENT", None),
    ("RAFT_ELECTS", RAFT_LEADER),
    ("SERVICE_DOWN", NEVER_STARTS),
    ("SERVICE_DOWN", DOWN_WITH_A_JOB),
    ("NOT_CONNECTED", "lambda-gh200-9"),
    ("SEEDS_UNREACHABLE", "lambda-gh200-9"),
    ("SEEDS_UNREACHABLE", SEEDED),
}
TRAINING = "import time; time.sleep({}); open('/root/trained', 'w')"


def processes(name, pattern):
    """{number: start} of the processes of a node with that in their command line."""
    lines = containers.execute(name, "ps", "-eo", "pid=,lstart=,args=").splitlines()
    return {line.split()[0]: line.split()[1:6] for line in lines if re.search(pattern, line)}


def orchestrator(name):
    return processes(name, r"python3? scripts/p2p_orchestrator\.py ")


def leaders():
    """Which voters call themselves leader."""
    found = set()
    for name in set(VOTERS) & set(containers.running()):
        connection = http.client.HTTPConnection(KNOWN[name].listen_address, topology.PORT, timeout=3)
        try:
            connection.request("GET", "/health")
            if json.loads(connection.getresponse().read())["role"] == "leader":
                found.add(name)
        except (OSError, ValueError, http.client.HTTPException):
            pass
        finally:
            connection.close()
    return found


def mechanisms(names):
    return {name: files for name, files in lab.startup_files(lab.snapshot()).items() if name in names}


@pytest.fixture(scope="module")
def before():
    """What there was before the first run, while two led."""
    # Until then, a disconnected node is reported as starting.
    time.sleep(inventory.JOIN_GRACE)
    deadline = time.monotonic() + 120
    while len(leaders()) != 2:
        assert time.monotonic() < deadline
        time.sleep(0.5)
    return {
        "mechanisms": mechanisms(NODES),
        "orchestrator": orchestrator(HEALTHY),
        "training": processes(HEALTHY, "ringrift-training_jobs"),
    }


@pytest.fixture(scope="module")
def history(before):
    """The startup files before each run that has changed them, oldest first."""
    return [before["mechanisms"]]


@pytest.fixture
def steady_second_leader():
    """Keep Raft's leader visible. Otherwise it comes and goes, and a check may fall into a gap."""
    containers.execute(RAFT_LEADER, "touch", "/run/fieldlike-steady-raft")
    yield
    containers.execute(RAFT_LEADER, "rm", "/run/fieldlike-steady-raft")


def assert_whole(done, connected):
    """Only the node that never starts is left over, exactly these nodes are connected, and the coordinator leads."""
    assert done.status != 0 and done.report["result"]["status"] == "unfinished", done.said[-8000:]
    assert set(done.report["run"]["progress"]["remaining"]) == {NEVER_STARTS}, done.said[-8000:]
    after = done.report["after"]
    assert {name for name, node in after["nodes"].items() if node["connected"]} == connected, done.said[-8000:]
    assert after["leader"] == COORDINATOR and after["leader_agreed"], done.said[-8000:]


def test_a_preview_ends_soon_and_names_every_fault(before, steady_second_leader):
    done = run("ansible-playbook playbooks/stabilize.yml --check --diff")
    assert done.status == 0, done.said[-8000:]
    found = {(finding["code"], finding["node"]) for finding in done.report["after"]["findings"]}
    assert found >= FAULTS, (FAULTS - found, done.said[-8000:])
    assert done.seconds < 300, done.said[-8000:]
    assert mechanisms(NODES) == before["mechanisms"]


def test_one_run_makes_the_cluster_whole_and_costs_no_job(before):
    training = f"setsid python3 -c {TRAINING.format(60)!r} train_nnue </dev/null >/dev/null 2>&1 &"
    containers.execute(DOWN_WITH_A_JOB, "sh", "-c", training)
    done = run("ansible-playbook playbooks/stabilize.yml")
    assert_whole(done, WORKING)
    # A start kills no job, so the run need not have waited for the training.
    containers.execute(DOWN_WITH_A_JOB, "timeout", "60", "sh", "-c", "until [ -e /root/trained ]; do sleep 1; done")
    assert processes(HEALTHY, "ringrift-training_jobs") == before["training"] != {}
    assert orchestrator(HEALTHY) == before["orchestrator"]


def test_the_one_leader_stays():
    end = time.monotonic() + 600 * topology.FIELD_SCALE
    while time.monotonic() < end:
        assert leaders() == {COORDINATOR}
        time.sleep(0.2)


def test_another_run_changes_nothing():
    done = run("ansible-playbook playbooks/stabilize.yml")
    assert_whole(done, WORKING)
    assert " changed=0 " in done.said, done.said[-8000:]


def test_a_new_machine_is_installed_and_no_other_node_restarts():
    lab.rent([NEW])
    running = {name: orchestrator(name) for name in WORKING}
    assert_whole(run("ansible-playbook playbooks/stabilize.yml"), WORKING | {NEW})
    assert {name: orchestrator(name) for name in WORKING} == running


def test_two_voters_that_are_gone_for_good_are_replaced_as_the_run_says(history):
    containers.remove(GONE)
    command = "ansible-playbook playbooks/stabilize.yml"
    for _step in range(5):
        earlier = mechanisms(WORKING - GONE)
        done = run(command)
        if mechanisms(WORKING - GONE) != earlier:
            history.append(earlier)
        if not (command := done.next):
            break
    assert_whole(done, (WORKING | {NEW}) - GONE)
    quorum = done.report["after"]["quorum"]
    assert quorum["alive"] == quorum["voters"], done.said[-8000:]


def roll_back(names, second_leaders):
    """Roll these nodes back, and add those that Raft would make leaders again to `second_leaders`."""
    # After a rollback that has skipped a node, a plain one would only finish it.
    all_runs = " -e p2p_run=0" if second_leaders else ""
    done = run(f"ansible-playbook playbooks/rollback.yml -l {','.join(names)}{all_runs}")
    remaining = done.report["run"]["progress"]["remaining"]
    assert all("makes a second leader" in why["detail"] for why in remaining.values()), done.said[-8000:]
    assert (done.status == 0) == (not remaining), done.said[-8000:]
    second_leaders.update(remaining)
    return mechanisms(WORKING - GONE)


def test_one_node_and_then_all_are_taken_back(before, history):
    """Each rollback undoes one run. The lost voters were seeds, so their replacement has also changed workers."""
    now = mechanisms(WORKING - GONE)
    previous = next(state[SEEDED] for state in reversed(history) if state[SEEDED] != now[SEEDED])
    expected = {**now, SEEDED: previous}
    skipped = set()
    now = roll_back([SEEDED], skipped)
    assert now == expected
    for _state in history:
        if different := [name for name in now.keys() - skipped if now[name] != before["mechanisms"][name]]:
            now = roll_back(different, skipped)
    assert {name for name in now if now[name] != before["mechanisms"][name]} == skipped
    assert processes(HEALTHY, "ringrift-training_jobs") == before["training"]
