# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""While voters' machines are gone, no plan or advice depends on a restart that the guard would refuse."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _next_step, _report, _screen
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _heartbeat_wait, _probe_plan
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _waves
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _needed_voters
from ansible_collections.ringrift.p2p.tests.support import failover_cluster, leader_previews, untouched_cluster
from ansible_collections.ringrift.p2p.tests.support.broken_nodes import crashing, hanging
from ansible_collections.ringrift.p2p.tests.support.uncertain_cluster import (
    LEADER,
    STABILIZE,
    VOTER,
    codes,
    command,
    down,
    healthy,
    judge,
    silent,
    unseen,
    without_ssh,
)

THIRD, WORKER = "nebius-2", "lambda-3"
VOTERS = [LEADER, VOTER, THIRD]
TEXT = f"preferred_leader: {LEADER}\n{healthy.hosts_file(7, voters=3)}"


@pytest.fixture
def observed():
    found = untouched_cluster.untouched(TEXT)
    for item in found.values():
        item["observation"]["view"]["voter_node_ids"] = VOTERS
        item["observation"]["hosts_file"]["preferred_leader"] = LEADER
    return found


def gone(observed, name):
    return without_ssh(unseen(observed, name), name)


@pytest.mark.parametrize(
    ("fault", "is_startable", "needed"),
    [(gone, False, {LEADER, VOTER}), (down, False, {LEADER, VOTER}), (down, True, set()), (without_ssh, False, set())],
    ids=["gone", "down and excluded", "started by the run", "sends heartbeats"],
)
def test_only_a_voter_that_stays_silent_keeps_the_others_from_restarting(observed, fault, is_startable, needed):
    observations = _inputs.observations(fault(observed, THIRD))
    assert _needed_voters.find(VOTERS, observations, [THIRD] * is_startable).keys() == needed
    assert not _needed_voters.find([*VOTERS, WORKER], observations, ())


@pytest.mark.parametrize(
    ("hung", "lost", "skipped"),
    [([VOTER], [], set()), ([VOTER], [THIRD], {LEADER, VOTER}), ([VOTER, THIRD], [], set(VOTERS))],
    ids=["one hangs", "another is gone", "two hang"],
)
def test_a_hung_voter_needs_the_guard_too(observed, hung, lost, skipped):
    observed = without_ssh(hanging(unseen(observed, *lost), *hung), *lost)
    judgement = judge(observed, TEXT, settings={"task": "restart"})
    assert ("SERVICE_HUNG", VOTER) in codes(judgement) and judgement["refused"].keys() == skipped


def order_of(judgement):
    """Return the nodes in the order in which the run restarts them, while the leader is still reported."""
    past = []
    while nodes := _waves._next_nodes(judgement, {"past": past}, LEADER):
        past += nodes
    return past


@pytest.mark.parametrize("fault", [hanging, down])
@pytest.mark.parametrize("name", [LEADER, THIRD])
@pytest.mark.parametrize("settings", [{"p2p_leader": VOTER}, {"task": "restart"}], ids=["failover", "all"])
def test_a_missing_voter_is_back_before_another_one_stops(observed, fault, name, settings):
    first, *later = filter(VOTERS.__contains__, order_of(judge(fault(observed, name), TEXT, settings=settings)))
    assert first == name and VOTER in later


def test_a_leader_that_is_down_does_not_wait_for_the_workers(observed):
    assert order_of(judge(observed, TEXT, settings={"task": "restart"}))[-1] == LEADER
    assert order_of(judge(down(observed, LEADER), TEXT, settings={"task": "restart"}))[0] == LEADER


def test_the_proposed_failover_makes_a_remaining_voter_the_leader(observed):
    observed = gone(observed, LEADER)
    observed[VOTER]["observation"]["not_listening"] = [LEADER]
    playbook, _option, standby = command(judge(observed, TEXT)).partition(" -e p2p_leader=")
    assert playbook == STABILIZE and standby in (VOTER, THIRD)
    assert judge(observed, TEXT, settings={"p2p_leader": standby})["waves"] == [[standby]]


@pytest.mark.parametrize("keeps_crashing", [False, True])
def test_a_failover_to_the_last_voter_is_refused_before_any_change(observed, keeps_crashing):
    if keeps_crashing:
        crashing(_inputs.observations(observed), VOTER, [71, 50, 35, 20])
    judgement = judge(gone(gone(observed, LEADER), THIRD), TEXT, settings={"p2p_leader": VOTER})
    assert not judgement["act"] and judgement["preferred_leader"] is None
    assert f"too few voters would be up during its restart, without {LEADER}" in judgement["refusals"][0]


def test_a_leader_that_works_is_not_replaced_at_the_cost_of_quorum(observed):
    judgement = judge(gone(observed, THIRD), TEXT, settings={"p2p_leader": VOTER})
    assert f"too few voters would be up during its restart, without {THIRD}" in judgement["refusals"][0]


def test_workers_still_restart(observed):
    judgement = judge(gone(observed, THIRD), TEXT, settings={"task": "restart"})
    assert {name for wave in judgement["waves"] for name in wave} == observed.keys() - set(VOTERS)
    assert judgement["refused"].keys() == {LEADER, VOTER}


def test_a_dead_leader_is_no_sign_that_raft_elects(observed):
    observed[THIRD]["observation"]["orchestrator"].update(engines={"pysyncobj": "0.3.17"}, modes={"raft": "true"})
    judgement = judge(gone(observed, LEADER), TEXT, settings={"p2p_leader": WORKER, "p2p_switched_off": LEADER})
    assert ("RAFT_ELECTS", THIRD) not in codes(judgement) and failover_cluster.waits(judgement)


def test_a_diagnosis_promises_no_restart_and_points_to_the_missing_voter(observed):
    observed = without_ssh(observed, THIRD)
    for seen in _inputs.observations(observed).values():
        seen["view"]["peers"][THIRD] = {"moved": False, "silent": False, "quiet_for": 100.0}
        seen["orchestrator"].update(engines={"pysyncobj": "0.3.17"}, modes={"raft": "true"})
    judgement = judge(observed, TEXT)
    assert judgement["refused"] and not judgement["touched"] and ("QUORUM_UNKNOWN", None) in codes(judgement)
    assert command(judgement, refused=True) == f"ansible {THIRD} -m ping -vvv"
    report = _report.build(judgement["before"], None, {}, {"diagnose_only": True, "refused": True})
    assert report["work"]["restart"] and "The repair restarts" not in "".join(_screen.report_lines(report))


@pytest.mark.parametrize(
    ("fault", "undone", "skipped"),
    [(gone, [], {VOTER}), (down, [], {VOTER}), (down, [THIRD], set()), (without_ssh, [], set())],
    ids=["gone", "stays down", "started by the rollback", "sends heartbeats"],
)
def test_a_rollback_does_not_wait_for_the_guard_either(observed, fault, undone, skipped):
    previews = dict.fromkeys([VOTER, WORKER, *undone], leader_previews.preview(LEADER, False))
    judgement = judge(fault(observed, THIRD), TEXT, previews=previews)
    assert judgement["refused"].keys() == skipped and set(order_of(judgement)) == previews.keys() - skipped


def test_a_rollback_still_tries_a_voter_that_keeps_crashing(observed):
    crashing(_inputs.observations(observed), VOTER, [71, 50, 35, 20])
    judgement = judge(gone(observed, THIRD), TEXT, previews={VOTER: leader_previews.preview(LEADER, False)})
    assert order_of(judgement) == [VOTER]


def test_files_that_a_needed_voter_has_never_used_are_rolled_back(observed):
    observed[VOTER]["observation"]["running"]["started_at"] = 100.0
    previews = {VOTER: {**leader_previews.preview(LEADER, False), "first_written_at": 200.0}}
    judgement = judge(gone(observed, THIRD), TEXT, previews=previews)
    assert not judgement["refused"] and judgement["nodes"][VOTER]["back"]["state"] == "started"


@pytest.mark.parametrize(
    ("fault", "promise", "forecast"),
    [(down, "has to skip it.", "starts 1 node."), (hanging, f"fixes it, except on {VOTER}.", "restarts 1 node.")],
)
def test_a_diagnosis_only_promises_the_repair_of_the_other_nodes(observed, fault, promise, forecast):
    observed = without_ssh(fault(hanging(unseen(observed, THIRD), VOTER), WORKER), THIRD)
    report = _report.build(judge(observed, TEXT)["before"], None, {}, {"diagnose_only": True})
    screen = " ".join(" ".join(_screen.report_lines(report)).split())
    assert f"stabilize {promise}" in screen and f"The repair {forecast}" in screen
    assert f"{VOTER} is skipped: too few voters would be up" in screen


def test_no_manual_restart_is_advised_if_only_ssh_keeps_the_guard_from_proving_a_voter(observed):
    assert command(judge(without_ssh(hanging(observed, VOTER), THIRD), TEXT)) == f"ansible {THIRD} -m ping -vvv"


@pytest.mark.parametrize("is_protected", [True, False])
@pytest.mark.parametrize("trainings", [0, 1, None])
def test_the_advice_for_a_hung_voter_names_its_jobs_and_leaves_it_to_its_keeper(observed, is_protected, trainings):
    observed = without_ssh(hanging(unseen(observed, THIRD), VOTER), THIRD)
    seen = observed[VOTER]["observation"]
    seen["jobs"]["training"] = trainings
    seen["protection"] = {"keeper": is_protected, "watcher": False, "outdated_watcher": False, "last_hang": None}
    step = _next_step.next_step(failover_cluster.report_of(judge(observed, TEXT)))
    assert (f"may kill jobs on {VOTER}" in step.why) == (trainings != 0)
    assert step.command.endswith("diagnose") == is_protected


@pytest.mark.parametrize(("error", "awaited"), [("NameError: name 'os' is not defined", []), ("OSError", [VOTER])])
def test_a_check_does_not_wait_for_a_voter_whose_code_cannot_start(observed, error, awaited):
    observations = _inputs.observations(silent(observed, VOTER))
    for crash in crashing(observations, VOTER, [50, 35, 20], uptime=2.0)["journal"]["exits"]:
        crash.update(error=error, seconds=3.0)
    views = {name: seen["view"] for name, seen in observations.items()}
    for view in views.values():
        view["peers"][VOTER] = {"moved": False, "silent": False, "quiet_for": 100.0}
        view["window"] = 1.0
    setup = _probe_plan.plan_probes(TEXT.encode(), "hosts.yaml", healthy.SETTINGS, list(observed))
    setup["settings"] = healthy.SETTINGS
    assert _heartbeat_wait.awaited_nodes(setup, observed, views, setup["expected"]) == awaited
    for label, state in (("UNKNOWN", lambda: observed), ("DOWN", lambda: unseen(observed, VOTER))):
        screen = _screen.report_lines(failover_cluster.report_of(judge(state(), TEXT)))
        assert [label, VOTER, "RESTART_LOOP.crashing"] in [line.split() for line in screen]
