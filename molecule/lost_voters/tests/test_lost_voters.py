# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A slow worker is left alone, lost voters are replaced under their names, and a lost majority comes back by the steps
that the runs name. The tests build on each other.
"""

from __future__ import annotations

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
from voter_changes import Watch

import inventory

NODES = os.environ["LAB_NODES"].split()
KNOWN = topology.nodes(topology.load())
VOTERS = [name for name in NODES if KNOWN[name].voter]
COORDINATOR = os.environ["LAB_FIELD_COORDINATORS"]
SLOW = "nebius-h100-1"
MOVED, SAME_ADDRESS = "hetzner-cpu2", "nebius-h100-3"
STABILIZE = "ansible-playbook ringrift.p2p.stabilize"
STEPS = 8


def processes(name, pattern):
    """{number: start} of the processes of a node with that in their command line."""
    lines = containers.execute(name, "ps", "-eo", "pid=,lstart=,args=").splitlines()
    return {line.split()[0]: line.split()[1:6] for line in lines if re.search(pattern, line)}


def orchestrators(names):
    return {name: processes(name, r"python3? scripts/p2p_orchestrator\.py ") for name in names}


@pytest.fixture(scope="module")
def watch():
    """The observer outside, from when all voters follow the coordinator."""
    watching = Watch().start()
    deadline = time.monotonic() + 120
    while watching.leading() != COORDINATOR:
        assert time.monotonic() < deadline
        time.sleep(0.5)
    yield watching
    watching.stop()


def is_whole(done, voters):
    """Whether so many voters vote, all of them live, and they name one leader."""
    after = done.report["after"]
    return after["leader_agreed"] and after["quorum"]["alive"] == after["quorum"]["voters"] == voters


def follow(done, voters):
    """Types what each run names as the next step, until the cluster is whole: the last run, and all that was typed."""
    typed = []
    while not is_whole(done, voters) and done.step and len(typed) < STEPS:
        # Only the operator knows that a machine at the old address is new, and does not just lack a volume.
        installation = re.search(r"lost for good, [^`]*`([^`]+)`", " ".join(done.said.split()))
        typed.append(installation[1] if installation else done.step)
        done = run(typed[-1])
        if not typed[-1].startswith("ansible-playbook"):
            done = run(STABILIZE)
    return done, typed


def test_a_slow_worker_with_a_job_is_left_alone(watch):
    before = orchestrators([SLOW]), processes(SLOW, "ringrift-training_jobs")
    assert before[0][SLOW] and before[1]
    # Whoever has just started is given time.
    time.sleep(inventory.JOIN_GRACE)
    done = run(STABILIZE)
    assert done.status == 0 and is_whole(done, 5), done.said[-8000:]
    node = done.report["after"]["nodes"][SLOW]
    assert node["connected"] and "SERVICE_SLOW" in node["findings"], done.said[-8000:]
    assert (orchestrators([SLOW]), processes(SLOW, "ringrift-training_jobs")) == before


def test_two_lost_voters_are_replaced_under_their_names(watch):
    """One new machine has another address; the other one has the old address, and another host key."""
    others = [name for name in NODES if name not in (MOVED, SAME_ADDRESS)]
    before, began = orchestrators(others), time.monotonic()
    containers.remove({MOVED, SAME_ADDRESS})
    # Until the others have missed them for a whole window, their state is unknown.
    time.sleep(inventory.FIELD_SETTINGS["p2p_window"])
    done = run("ansible-playbook ringrift.p2p.diagnose")
    told = " ".join(done.said.split())
    assert told.index("the address of a new one") < told.index(f"{STABILIZE} -e p2p_gone="), done.said[-8000:]
    lab.replace(MOVED, f"{topology.LAB_PUBLIC}152", f"{topology.LAB_OVERLAY}152")
    lab.replace(SAME_ADDRESS)
    done, typed = follow(run(STABILIZE), 5)
    assert any(words.startswith("ssh-keygen ") for words in typed), (typed, done.said[-8000:])
    assert done.status == 0 and is_whole(done, 5), (typed, done.said[-8000:])
    assert orchestrators(others) == before
    seen = watch.since(began, VOTERS)
    assert seen["seconds_without_majority"] == 0, seen["losses"]


def test_three_lost_voters_are_made_up_for_by_the_steps_that_are_named(watch):
    left = [COORDINATOR, MOVED]
    lost = [name for name in VOTERS if name not in left]
    containers.remove(set(lost))
    # Who was heard within the window of a look may live.
    time.sleep(inventory.FIELD_SETTINGS["p2p_window"])
    done, typed = follow(run("ansible-playbook ringrift.p2p.diagnose"), 3)
    assert any(words.startswith("ansible-playbook ringrift.p2p.recover ") for words in typed), (
        typed,
        done.said[-8000:],
    )
    assert done.status == 0 and is_whole(done, 3), (typed, done.said[-8000:])
    # The observer knows one of the two by its former address alone.
    for name in (COORDINATOR, "hetzner-cpu3"):
        assert (watch.answers(name) or {}).get("leader_id") == COORDINATOR, name
