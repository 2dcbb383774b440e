# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Workers restart during the first voter's soak, on a simulated cluster. Every soak and the revert still hold."""

import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import controller
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation

pytestmark = pytest.mark.slow

SOAK = 120
UPDATE = f"ansible-playbook playbooks/update.yml -e p2p_soak={SOAK}"


@pytest.fixture
def operator():
    with simulation.at_work(workers=4) as operator:
        operator.type("ansible-playbook playbooks/setup.yml")
        yield operator


def starts(operator, commit):
    """Return when each node has first started with the commit, in that order."""
    found = {}
    for process in operator.cluster.starts:
        if process.commit == commit:
            found.setdefault(process.machine.name, process.started)
    return found


def once(condition, event):
    """Let an event happen before the first task at which a condition holds."""
    pending, run_task = [event], controller.Run._task

    def task(*arguments):
        if pending and condition():
            pending.pop()()
        return run_task(*arguments)

    return simulated.replaced([(controller.Run, "_task", task)])


def test_the_workers_restart_within_the_soak_of_the_first_voter(operator):
    commit = operator.push()
    operator.type(UPDATE)
    assert operator.on(commit) == list(operator.nodes), operator.transcript()
    times = starts(operator, commit)
    canary, voter, *workers, second_voter, _last_voter = times
    assert {canary, *workers} == set(operator.workers)
    assert times[voter] - times[canary] >= SOAK
    assert times[workers[-1]] - times[voter] < SOAK <= times[second_voter] - times[voter]


@pytest.mark.parametrize("position", [0, 1, 2], ids=["canary", "voter", "later worker"])
def test_a_crash_during_the_overlap_stops_the_update_and_reverts_all(operator, position):
    former, commit = operator.cluster.newest_commit, operator.push()

    def crash():
        operator.crash(list(starts(operator, commit))[position], "ValueError: crashed")

    with once(lambda: len(starts(operator, commit)) == 3, crash):
        run = operator.type(UPDATE)
    assert [name in operator.voters for name in starts(operator, commit)] == [False, True, False]
    assert run.failed
    assert operator.on(former) == list(operator.nodes), operator.transcript()


def test_a_voter_that_crashes_after_the_last_worker_stops_the_other_voters(operator):
    former, commit = operator.cluster.newest_commit, operator.push()

    def crash():
        operator.crash(list(starts(operator, commit))[1], "ValueError: crashed")

    with once(lambda: starts(operator, commit).keys() >= set(operator.workers), crash):
        operator.type(UPDATE)
    assert len(starts(operator, commit).keys() & operator.voters) == 1
    assert operator.on(former) == list(operator.nodes), operator.transcript()


def test_the_first_voter_waits_for_another_worker_if_the_canary_gets_a_job(operator):
    commit = operator.push()
    canary = operator.type(f"{UPDATE} --check").hostvars[operator.nodes[0]]["p2p_judged"]["waves"][0][0]

    def has_leases():
        return any(lease.stat().st_size for lease in operator.cluster.folder.rglob("*lease"))

    with once(has_leases, lambda: operator.start_training(canary)):
        operator.type(UPDATE)
    assert set(operator.on(commit)) == set(operator.nodes) - {canary}, operator.transcript()
    times = starts(operator, commit)
    worker, voter = list(times)[:2]
    assert (worker in operator.workers, voter in operator.voters) == (True, True)
    assert times[voter] - times[worker] >= SOAK
