# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A commit that someone has pulled on the nodes gets the trial of an update when a run restarts them."""

from __future__ import annotations

import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import BAD_COMMIT

pytestmark = pytest.mark.slow
PLAY = "ansible-playbook playbooks/"
STABILIZE = f"{PLAY}stabilize.yml"


@pytest.fixture
def operator():
    with simulation.at_work() as operator:
        operator.type(f"{PLAY}setup.yml")
        operator.push()
        operator.type(f"{PLAY}update.yml")
        operator.cluster.sleep(600)
        yield operator


def check_out(operator, commit, names=None):
    for name in names or operator.nodes:
        operator.cluster.machines[name].reflog.append((operator.cluster.now, commit))
    operator.cluster.sleep(100)
    return commit


def started_with(operator, commit):
    return list(dict.fromkeys(process.machine.name for process in operator.cluster.starts if process.commit == commit))


def status(run):
    return run.report["result"]["status"]


@pytest.mark.parametrize(
    "line", ["stabilize.yml", "setup.yml", "update.yml", "restart.yml -l hetzner-0,vultr-1,nebius-2,lambda-3,hetzner-4"]
)
def test_a_bad_commit_reaches_one_worker_and_next_takes_it_back(operator, line):
    good = operator.cluster.newest_commit
    bad = check_out(operator, operator.push(BAD_COMMIT))
    run = operator.type(PLAY + line)
    assert status(run) == "failed", operator.transcript()
    operator.cluster.sleep(200)
    again = operator.type(PLAY + line)
    assert started_with(operator, bad) in ([name] for name in operator.workers), operator.transcript()
    assert run.report["next"]["command"] == f"{PLAY}update.yml -e orchestrator_revision={good[:7]}"
    operator.follow(run if "update" in line else again)
    assert operator.on(good) == list(operator.nodes), operator.transcript()


@pytest.mark.parametrize("line", ["rollback.yml", "uninstall.yml"])
def test_an_undo_that_keeps_the_checkouts_waits_for_the_trial(operator, line):
    operator.type(f"""{STABILIZE} -e '{{"orchestrator_environment": {{"A_B": "1"}}}}'""")
    commit = check_out(operator, operator.push())
    run = operator.type(PLAY + line)
    assert not started_with(operator, commit), operator.transcript()
    assert status(run) != "done"
    assert run.report["next"]["command"] == STABILIZE, operator.transcript()
    operator.type(STABILIZE)
    assert status(operator.type(PLAY + line)) == "done", operator.transcript()


def test_a_good_commit_reaches_all_nodes_in_one_run(operator):
    commit = check_out(operator, operator.push())
    assert status(operator.type(STABILIZE)) == "done", operator.transcript()
    assert operator.on(commit) == list(operator.nodes)
    assert started_with(operator, commit)[0] in operator.workers


def test_voters_wait_while_all_workers_train(operator):
    for name in operator.workers:
        operator.start_training(name)
    commit = check_out(operator, operator.push())
    assert status(operator.type(STABILIZE)) == "unfinished", operator.transcript()
    assert (
        not set(started_with(operator, commit)) & set(operator.voters)
        or started_with(operator, commit)[0] in operator.workers
    )


@pytest.mark.parametrize("only_voter", [False, True])
def test_a_voter_alone_restarts_after_a_worker_has_tried_the_commit(operator, only_voter):
    voter = operator.voters[0]
    commit, line = (
        check_out(operator, operator.push(), [voter] if only_voter else None),
        f"{PLAY}restart.yml -l {voter}",
    )
    run = operator.type(line)
    assert not started_with(operator, commit), operator.transcript()
    operator.type(run.report["next"]["command"])
    assert status(operator.type(line)) == "done", operator.transcript()
    assert started_with(operator, commit)[1:] == [voter]


def test_a_stopped_voter_starts_without_a_trial(operator):
    voter = operator.voters[0]
    with operator.cluster.machines[voter].entered():
        operator.cluster.machines[voter].service.systemctl("stop")
    commit = check_out(operator, operator.push())
    operator.type(f"{STABILIZE} -l {voter}")
    assert started_with(operator, commit) == [voter], operator.transcript()


def test_a_failover_needs_no_trial(operator):
    operator.cluster.mac_is_up = False
    check_out(operator, operator.push(), operator.voters[:1])
    operator.cluster.sleep(600)
    operator.type(f"{STABILIZE} -e p2p_leader={operator.voters[0]}")
    assert operator.cluster.leaders() == [operator.voters[0]], operator.transcript()


def test_a_commit_that_has_worked_on_the_node_needs_no_trial(operator):
    voter = operator.voters[0]
    first = check_out(operator, operator.cluster.machines[voter].reflog[0][1], [voter])
    assert status(operator.type(f"{PLAY}restart.yml -l {voter}")) == "done", operator.transcript()
    assert operator.on(first) == [voter]
