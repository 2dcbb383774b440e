# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run does if the voters do not agree on a leader, and when it needs an operator."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report, view
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import process
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _probe_plan
from ansible_collections.ringrift.p2p.tests.support import clusters, healthy

TEXT = healthy.hosts_file(7)
VOTERS = ["hetzner-0", "vultr-1", "nebius-2", "lambda-3", "hetzner-4"]
LEADER, SECOND, THIRD = VOTERS[:3]


@pytest.fixture
def observed():
    return healthy.cluster(TEXT)


def says(observed, name, leader, **more):
    """Make a node report this leader for the whole window."""
    role = "leader" if leader == name else "follower"
    changed = {"leader_id": leader, "leaders_seen": [leader] if leader else [], "role": role, "roles_seen": [role]}
    observed[name]["observation"]["view"].update(changed, **more)


def judge(observed, leaders=None):
    """The nodes that restart, and the finding LEADER_DISAGREEMENT if there is one."""
    judgement = healthy.judge(TEXT, list(observed), observed, leaders=leaders)
    found = [item for item in judgement["before"]["findings"] if item["code"] == "LEADER_DISAGREEMENT"]
    waves = [name for wave in judgement["waves"] for name in wave]
    assert all(judgement["nodes"][name]["state"] == "restarted" for name in waves)
    # Voters restart one at a time.
    assert all(len(wave) == 1 for wave in judgement["waves"])
    return waves, found[0] if found else None


def test_of_three_leaders_the_two_with_fewer_followers_restart(observed):
    for name in (SECOND, THIRD):
        says(observed, name, name)
    waves, found = judge(observed)
    assert sorted(waves) == sorted([SECOND, THIRD]) and found["repairable"]
    assert f"nodes to restart, one at a time: {THIRD}, {SECOND}" in found["evidence"]


def test_a_voter_that_follows_another_leader_restarts(observed):
    says(observed, SECOND, THIRD)
    assert judge(observed)[0] == [SECOND]


def test_without_a_leader_the_coordinator_restarts(observed):
    for name in observed:
        says(observed, name, None)
    waves, found = judge(observed)
    assert waves == [LEADER] and found["repairable"]


def test_a_voter_that_names_no_leader_for_a_moment_does_not_disagree(observed):
    observed[SECOND]["observation"]["view"]["leader_id"] = None
    assert judge(observed) == ([], None)
    says(observed, LEADER, None)
    assert judge(observed)[1]


def in_the_field(observed, raft="true", jobs=()):
    """Make all nodes run RingRift's software, with Raft installed and the first voter as coordinator."""
    for name, item in observed.items():
        seen = item["observation"]
        engines = {"pysyncobj": "0.3.17", "swim": None, "swim_transport": None}
        modes = {"consensus": "hybrid", "membership": None, "swim": None, "raft": raft}
        seen["orchestrator"].update(kind="field", engines=engines, modes=modes)
        seen["running"].update(environment={"RINGRIFT_IS_COORDINATOR": "true"} if name == LEADER else {})
        if name == LEADER:
            place = {"location": "/etc/ringrift/node.conf", "line": 1, "value": "true", "effective": True}
            seen.update(coordinator_environment=[place], forced_leader=True)
        seen["token"] = {"configured": True, "fingerprint": process.fingerprint(healthy.TOKEN)}
        seen["jobs"] = {"training": int(name in jobs), "selfplay": 0}


def without_raft(judgement):
    """The nodes whose files switch Raft off."""
    return {
        name
        for name in judgement["configure"]
        for item in judgement["nodes"][name]["files"]
        if "RINGRIFT_RAFT_ENABLED=false" in str(item.get("content"))
    }


@pytest.mark.parametrize("leads_too", [None, THIRD])
def test_raft_that_elects_a_second_leader_is_switched_off_on_a_majority_without_jobs(observed, leads_too):
    """Also while there happens to be a single leader: the second one comes and goes."""
    in_the_field(observed, jobs=[SECOND])
    if leads_too:
        says(observed, leads_too, leads_too)
    judgement = healthy.judge(TEXT, list(observed), observed)
    assert without_raft(judgement) == {THIRD, "lambda-3", "hetzner-4"}
    codes = {name: node["findings"] for name, node in judgement["before"]["nodes"].items()}
    assert {name for name, found in codes.items() if "RAFT_ELECTS" in found} == without_raft(judgement)
    assert not any({"LEADER_FORCED", "LEADER_ASTRAY"} & set(found) for found in codes.values())
    # They restart one at a time, the coordinator last.
    voting = [wave for wave in judgement["waves"] if set(wave) & set(VOTERS)]
    assert all(len(wave) == 1 for wave in voting) and [LEADER] not in voting[:-1]


def test_raft_without_a_majority_stays_on_under_one_leader(observed):
    in_the_field(observed)
    for name in (SECOND, THIRD, "lambda-3"):
        observed[name]["observation"]["orchestrator"]["modes"]["raft"] = "false"
    assert not without_raft(healthy.judge(TEXT, list(observed), observed))
    observed[SECOND] = {"unreachable": True, "msg": "no route to host"}
    assert not without_raft(healthy.judge(TEXT, list(observed), observed))


def test_raft_stays_on_if_the_run_reaches_too_few_voters(observed):
    in_the_field(observed)
    says(observed, THIRD, THIRD)
    outside = {name: observed[name]["observation"]["view"] for name in VOTERS[2:]}
    inside = {name: item for name, item in observed.items() if name not in outside}
    judgement = healthy.judge(TEXT, list(inside), inside, outside=outside)
    (found,) = [item for item in judgement["before"]["findings"] if item["code"] == "LEADER_DISAGREEMENT"]
    assert not without_raft(judgement) and not found["repairable"] and "without --limit" in found["remedy"]


def limited_run(observed, scope, over_ssh=False, leads_raft=True):
    """The results of a run with a limit, in which THIRD is a second leader."""
    says(observed, THIRD, THIRD)
    report = self_report.summarize({}, {"swim_raft": {"raft": {"is_leader": leads_raft}}}, None)
    witness = THIRD if over_ssh or THIRD in scope else scope[0]
    observed[witness]["observation"]["self_reports"] = {THIRD: report}
    queried = [{**observed[THIRD], "item": THIRD}] if over_ssh else []
    return _probe_plan.with_outside_voters({name: observed[name] for name in scope}, queried)


@pytest.mark.parametrize(("index", "over_ssh"), [(6, False), (6, True), (1, False), (2, False)])
def test_rafts_leader_explains_two_leaders_whatever_the_limit(observed, index, over_ssh):
    in_the_field(observed)
    inside = limited_run(observed, [list(observed)[index]], over_ssh)
    assert _probe_plan.raft_explains_leaders({"voters": VOTERS}, inside)
    outside = {name: observed[name]["observation"]["view"] for name in VOTERS if name not in inside}
    findings = healthy.judge(TEXT, list(inside), inside, outside=outside)["before"]["findings"]
    by_code = {finding["code"]: finding for finding in findings}
    assert "LEADER_ASTRAY" not in by_code
    (evidence,) = [line for line in by_code["LEADER_DISAGREEMENT"]["evidence"] if line.startswith("Raft runs on")]
    assert THIRD in evidence and "hetzner-4" not in evidence


def test_a_second_leader_that_raft_has_not_elected_is_watched(observed):
    in_the_field(observed)
    assert not _probe_plan.raft_explains_leaders({"voters": VOTERS}, limited_run(observed, [SECOND], leads_raft=False))


def test_rafts_leader_is_watched_after_raft_has_lost_its_quorum(observed):
    """It steps down within half a minute, so the end of a repair must not report it at once."""
    in_the_field(observed, raft="false")
    inside = limited_run(observed, [SECOND, "lambda-3", "hetzner-4"])
    assert not _probe_plan.raft_explains_leaders({"voters": VOTERS}, inside)


def test_raft_that_still_elects_without_a_majority_is_switched_off_everywhere(observed):
    """Raft may still count voters of an older list."""
    in_the_field(observed)
    for name in (SECOND, THIRD, "lambda-3"):
        observed[name]["observation"]["orchestrator"]["modes"]["raft"] = "false"
    says(observed, "hetzner-4", "hetzner-4")
    assert without_raft(healthy.judge(TEXT, list(observed), observed)) == {LEADER, "hetzner-4"}


def test_quorum_lost_to_unreachable_voters_needs_an_operator(observed):
    for name in (SECOND, THIRD):
        observed[name] = {"unreachable": True, "msg": "no route to host"}
    judgement = healthy.judge(TEXT, list(observed), healthy.unheard(observed, SECOND, THIRD))
    (found,) = [item for item in judgement["before"]["findings"] if item["code"] == "QUORUM_AT_RISK"]
    assert not found["repairable"] and f"Bring {SECOND}, {THIRD} back" in found["remedy"]
    assert "cluster: QUORUM_AT_RISK" in judgement["before"]["problems"]


def second_look(*pictures):
    """The result of `cluster_health` after one round per second. A picture has the leader of each voter."""
    watch = view.ClusterMonitor(VOTERS, VOTERS, min_connected=0, window=len(pictures) - 1)
    for time, follows in enumerate(pictures):
        nodes = {
            name: {
                "time": time,
                "status": {
                    "node_id": name,
                    "role": "leader" if leader == name else "follower",
                    "leader_id": leader,
                    "peers": {peer: {"last_heartbeat": 1000.0 + time} for peer in follows if peer != name},
                },
            }
            for name, leader in follows.items()
        }
        state = watch.add({"time": float(time), "nodes": nodes})
    return view.check_stability(state, len(pictures) - 1)


NEW = dict.fromkeys(VOTERS, SECOND)
SPLIT = {**dict.fromkeys(VOTERS, LEADER), SECOND: SECOND, THIRD: SECOND}


def test_an_election_during_the_observation_restarts_no_node(observed):
    says(observed, SECOND, SECOND)
    says(observed, THIRD, SECOND)
    assert judge(observed)[0] and judge(observed)[1]
    assert judge(observed, second_look(NEW, NEW, NEW)) == ([], None)
    # This also holds if the new leader has not yet led for long enough.
    assert judge(observed, {**second_look(NEW, NEW), "reached": False}) == ([], None)


def test_two_leaders_that_last_are_reported(observed):
    says(observed, SECOND, SECOND)
    waves, found = judge(observed, second_look(SPLIT, SPLIT, SPLIT))
    assert waves == [SECOND] and found["severity"] == "critical"


def test_two_leaders_that_take_turns_are_reported(observed):
    one = dict.fromkeys(VOTERS, LEADER)
    state = second_look(*[one, NEW] * 4, one)
    assert state["leader_agreed"] and not state["reached"]
    found = judge(observed, state)[1]
    assert found["severity"] == "critical" and f"leaders that the nodes report: {LEADER}, {SECOND}" in found["evidence"]
    assert judge(observed)[1] is None


@pytest.mark.parametrize(
    ("leader", "more", "doubt"),
    [
        (LEADER, {}, False),
        (SECOND, {}, True),
        (None, {"leaders_seen": []}, True),
        (LEADER, {"roles_seen": ["leader", "follower"]}, True),
        # All have said the same for long enough since.
        (SECOND, {"lasting": 40.0}, False),
    ],
)
def test_a_second_check_runs_unless_one_leader_led_all_the_time(observed, leader, more, doubt):
    lasting, more = more.get("lasting", 2.0), {key: more[key] for key in more if key != "lasting"}
    says(observed, SECOND, leader, **more)
    for item in observed.values():
        item["observation"]["view"]["leader_for"] = lasting
    begun = _probe_plan.plan_probes(TEXT.encode(), "hosts.yaml", healthy.SETTINGS, list(observed))
    begun["settings"] = healthy.SETTINGS
    views = {name: item["observation"]["view"] for name, item in observed.items()}
    assert _probe_plan.leader_in_doubt(begun, views) is doubt
    look = _probe_plan.plan_leader_check(TEXT.encode(), "hosts.yaml", begun, views)
    assert set(VOTERS) == set(look["endpoints"]) and look["asked"] == LEADER and look["timeout"] > look["seconds"] > 30


def test_two_stable_leaders_need_no_second_check(observed):
    """This holds even if the followers keep switching between them."""
    says(observed, SECOND, SECOND)
    begun = _probe_plan.plan_probes(TEXT.encode(), "hosts.yaml", healthy.SETTINGS, list(observed))
    views = {name: item["observation"]["view"] for name, item in observed.items()}
    views[LEADER]["leader_for"] = 40.0
    assert _probe_plan.leader_in_doubt(begun, views)
    views[SECOND]["leader_for"] = 40.0
    assert not _probe_plan.leader_in_doubt(begun, views) and judge(observed)[1]["severity"] == "critical"


def test_a_leader_that_ssh_does_not_reach_is_still_agreed_on(observed):
    observed[LEADER] = {"unreachable": True, "msg": "no route to host"}
    assert judge(observed) == ([], None)
    for name in set(observed) - {LEADER}:
        observed[name]["observation"]["view"]["peers"].pop(LEADER)
    # Nobody has heard it yet, which proves nothing.
    assert judge(observed) == ([], None)
    assert judge(healthy.unheard(observed, LEADER))[1]


@pytest.mark.parametrize(("received", "is_down"), [(clusters.NODES, True), ([], False)])
def test_nodes_that_receive_no_heartbeats_at_all_do_not_prove_that_the_leader_is_down(received, is_down):
    observed = {name: clusters.field(name, view=clusters.view(name, "mac", received)) for name in clusters.NODES}
    result = clusters.diagnose(observed, the_cluster={**clusters.cluster(), "preferred_leader": "mac"})
    assert ("LEADER_DOWN" in clusters.all_codes(result)) is is_down
