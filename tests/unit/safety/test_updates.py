# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An update on a simulated cluster: the trial of its commit, the wait for jobs, and its result."""

from __future__ import annotations

import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import controller
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation

pytestmark = pytest.mark.slow

PLAY = "ansible-playbook playbooks/"
UPDATE = f"{PLAY}update.yml"


@pytest.fixture
def operator():
    with simulation.at_work() as operator:
        operator.type(f"{PLAY}setup.yml")
        yield operator


def status(run):
    return run.report["result"]["status"]


def after(operator, seconds, event):
    """Let an event happen during a wait for jobs, after so many seconds."""
    due, repeat = [operator.cluster.now + seconds], controller.Run._task

    def task(run, definition, *arguments):
        if "until" in definition and due and operator.cluster.now >= due[0]:
            due.clear()
            event()
        return repeat(run, definition, *arguments)

    return simulated.replaced([(controller.Run, "_task", task)])


def test_a_skipped_node_is_only_listed_as_skipped(operator):
    busy = operator.workers[1]
    operator.push()
    operator.start_training(busy)
    run = operator.type(UPDATE)
    assert status(run) == "unfinished" and run.failed
    assert busy not in run.report["changes"] and busy not in run.report["run"]["lasting"]
    assert [line.split(", running")[0] for line in run.screen if line.startswith("later")] == [
        f"later    {busy}: a training"
    ]
    assert run.hostvars[busy]["p2p_observed_again"]["observation"]["written"]["staged"] is None


def test_a_wait_updates_each_node_after_its_model_is_delivered_and_holds_no_lease(operator):
    commit, leases = operator.push(), []
    trainings = [operator.start_training(name, seconds) for name, seconds in zip(operator.workers, (1800, 600))]
    with after(operator, 300, lambda: leases.extend(operator.cluster.folder.rglob("*lease"))):
        run = operator.type(f"{UPDATE} -e p2p_busy_wait=2h")
    assert status(run) == "done" and operator.on(commit) == list(operator.nodes), operator.transcript()
    assert all(training.is_fetched for training in trainings)
    assert not [lease for lease in leases if lease.stat().st_size]
    # The voters have waited for the first free worker, and have followed it.
    assert [later.command.limit[:2] for later in run.later_runs[:2]] == [("hetzner-4", "hetzner-0"), ("lambda-3",)]
    waited = {name: node["free_after"] for name, node in run.report["run"]["waited"].items()}
    assert 500 < waited["hetzner-4"] < 700 < 1700 < waited["lambda-3"] < 1900


def test_a_wait_also_covers_a_voter_that_is_busy_when_its_turn_comes(operator):
    commit = operator.push()
    trainings = [operator.start_training(name, 900) for name in operator.workers]
    with after(operator, 600, lambda: trainings.append(operator.start_training(operator.voters[-1], 3000))):
        run = operator.type(f"{UPDATE} -e p2p_busy_wait=2h")
    assert status(run) == "done" and operator.on(commit) == list(operator.nodes), operator.transcript()
    assert len(trainings) == 3 and all(training.is_fetched for training in trainings)


def test_a_wait_keeps_its_commit_while_main_moves(operator):
    commit = operator.push()
    operator.start_training(operator.workers[1], 900)
    with after(operator, 400, operator.push):
        operator.type(f"{UPDATE} -e p2p_busy_wait=2h")
    assert operator.on(commit) == list(operator.nodes)


@pytest.mark.parametrize("has_report", [True, False], ids=["this controller", "another controller"])
def test_a_wait_ends_when_another_run_has_changed_the_cluster(operator, has_report):
    commit = operator.push()
    operator.start_training(operator.workers[1], 1500)
    elsewhere = "" if has_report else f" -e p2p_reports_directory={operator.cluster.folder}/other"
    with after(operator, 500, lambda: operator.type(f"{PLAY}rollback.yml{elsewhere}")):
        run = operator.type(f"{UPDATE} -e p2p_busy_wait=2h")
    assert operator.on(commit) == [] and status(run) == "unfinished"
    assert any("has changed" in line for line in run.screen if line.startswith("why")), run.screen
    assert "0 of 5 nodes run" in run.report["result"]["summary"]


def test_at_its_limit_a_wait_offers_a_restart_with_its_cost(operator):
    busy = operator.workers[1]
    operator.type(f"{PLAY}restart.yml -l {busy}")
    commit, training = operator.push(), operator.start_training(busy)
    run = operator.type(f"{UPDATE} -e p2p_busy_wait=10m")
    assert (
        run.report["next"]["command"] == f"{UPDATE} -l {busy} -e orchestrator_revision={commit[:7]} -e p2p_busy=restart"
    )
    assert "their models stay on these nodes" in run.report["next"]["why"] and training.is_open
    assert operator.follow(run).report["next"]["command"] is None and operator.on(commit) == list(operator.nodes)


def test_a_wait_does_not_go_on_after_a_failure(operator):
    commit = operator.push(simulated.BAD_COMMIT)
    for name, seconds in zip(operator.workers, (300, 1200)):
        operator.start_training(name, seconds)
    run = operator.type(f"{UPDATE} -e p2p_busy_wait=2h")
    assert {process.machine.name for process in operator.cluster.starts if process.commit == commit} == {"lambda-3"}
    assert status(run) == "failed" and run.report["next"]["command"] is None and operator.on(commit) == []


@pytest.mark.parametrize("options", ["", " -e p2p_busy_wait=60", " --check -e p2p_busy_wait=0"])
def test_no_voter_gets_a_commit_that_no_worker_can_try(operator, options):
    commit = operator.push()
    for name in operator.workers:
        operator.start_training(name)
    run = operator.type(f"{UPDATE}{options}")
    assert not any(process.commit == commit for process in operator.cluster.starts) and not run.report["changes"]
    assert "no worker has tried the commit yet" in " ".join(run.screen)


def test_a_worker_outside_the_limit_counts_as_the_trial(operator):
    commit, voters = operator.push(), ",".join(operator.voters)
    refused = operator.type(f"{UPDATE} -l {voters}")
    assert operator.on(commit) == [] and " -l " not in refused.report["next"]["command"]
    operator.type(f"{UPDATE} -l {operator.workers[0]}")
    operator.type(f"{UPDATE} -l {voters}")
    assert operator.on(commit) == [*operator.voters, operator.workers[0]]


@pytest.mark.parametrize(("pause", "limit"), [(0, ""), (300, ""), (300, " -l vultr-1")])
def test_a_commit_with_which_one_voter_crashes_reaches_no_other(operator, pause, limit):
    commit, start = operator.push(), simulated.Orchestrator.__init__

    def start_with_bug(process, machine, *arguments, **options):
        start(process, machine, *arguments, **options)
        if process.commit == commit and machine.name in operator.voters:
            process.crashes_at = process.started + 60

    def voters_with_commit():
        return {item.machine.name for item in operator.cluster.starts if item.commit == commit} & {*operator.voters}

    def interrupt(run, task, arguments, call=controller.Run._module):
        if voters_with_commit() and task.action.endswith("orchestrator_alive"):
            raise controller.Cancelled
        return call(run, task, arguments)

    with simulated.replaced([(simulated.Orchestrator, "__init__", start_with_bug)]):
        with simulated.replaced([(controller.Run, "_module", interrupt)]):
            operator.type(UPDATE)
        operator.cluster.sleep(pause)
        run = operator.type(UPDATE + limit)
    assert voters_with_commit() == {"hetzner-0"} and status(run) == "unfinished"


@pytest.mark.parametrize(("crashing", "is_blamed"), [(1, False), (2, False), (3, True)])
def test_a_diagnosis_blames_a_commit_if_most_comparable_nodes_fail(crashing, is_blamed):
    with simulation.at_work(workers=4) as operator:
        operator.push()
        operator.type(UPDATE)
        operator.cluster.sleep(3600)
        # This crash is long over, so its node counts as one that runs the commit well.
        operator.crash(operator.workers[-1], "shutting down")
        operator.cluster.sleep(3600)
        for _crash in range(4):
            for name in operator.workers[:crashing]:
                operator.crash(name, "ValueError: no such board")
            operator.cluster.sleep(60)
        run = operator.type(f"{PLAY}diagnose.yml")
    assert ("rollback" in (run.report["next"]["command"] or "")) is is_blamed


def test_a_refusal_has_its_reason_and_no_state_of_the_cluster(operator):
    run = operator.type(f"{PLAY}stabilize.yml -e p2p_gone=lambda-3")
    assert run.screen[0] == "Nothing was changed." and "may still be running" in run.screen[1]
    assert "again in 3 min" in run.screen[2] and run.report["next"]["command"] is None
    assert len(run.screen) == 4 and "quorum=3/3" in run.screen[-1] and run.screen[-1].endswith(" result=refused")
