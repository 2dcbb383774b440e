# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters of which a run only sees a part: it claims no more than is known, and keeps voters and the leader."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _console, _report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _waves
from ansible_collections.ringrift.p2p.tests.support import healthy, untouched_cluster
from ansible_collections.ringrift.p2p.tests.support.uncertain_cluster import (
    DIAGNOSE,
    LEADER,
    NO_SSH,
    STABILIZE,
    TEXT,
    VOTER,
    VOTERS,
    WORKER,
    codes,
    command,
    down,
    follow,
    judge,
    silent,
    unseen,
    views,
    without_ssh,
)

PREFERRED = f"preferred_leader: {VOTER}\n{TEXT}"
NAMED = f"coordinator_nodes: [{VOTER}]\n{TEXT}"


@pytest.fixture
def observed():
    found = untouched_cluster.untouched(TEXT)
    for item in found.values():
        item["observation"]["view"]["voter_node_ids"] = VOTERS
    return found


def limited(observed, *names):
    """Return what a run with `-l` gets: these nodes, and the views of the other voters."""
    outside = {name: observed[name]["observation"]["view"] for name in VOTERS if name not in names}
    tried = {"tcp": True, "health": True, "milliseconds": 1.0, "tries": 1, "error": None}
    reached = {f"{healthy.address(number)}:8770": {**tried, "node_id": name} for number, name in enumerate(observed)}
    for name in names:
        observed[name]["observation"]["candidates"] = reached
    return {name: observed[name] for name in names}, outside


# --- the leader ---


@pytest.mark.parametrize("name", VOTERS)
def test_a_run_with_a_limit_makes_no_second_coordinator(observed, name):
    inside, outside = limited(observed, name)
    judgement = judge(inside, outside=outside)
    assert judgement["touched"] == [] and codes(judgement) == [] and judgement["before"]["problems"] == []


def test_a_leader_without_ssh_stays_the_only_one(observed):
    judgement = judge(without_ssh(observed, LEADER))
    assert judgement["touched"] == [] and codes(judgement) == [("UNREACHABLE", LEADER)]
    state = judgement["before"]["state"]
    assert state["leader_agreed"] and state["leader"] == LEADER
    assert command(judgement) == f"ansible {LEADER} -m ping -vvv"


def test_a_leader_that_is_in_no_hosts_file_stays_the_only_one(observed):
    observed[LEADER]["observation"]["coordinator_environment"] = []
    follow(observed, "other")
    for view in views(observed):
        view["peers"]["other"] = {"moved": True}
    assert judge(observed)["touched"] == []


@pytest.mark.parametrize("first", VOTERS)
def test_a_leader_that_is_gone_is_replaced_by_a_living_voter(observed, first):
    switch = observed[LEADER]["observation"]["coordinator_environment"]
    observed[LEADER]["observation"]["coordinator_environment"] = []
    observed[first]["observation"]["coordinator_environment"] = switch
    follow(observed, first)
    silent_leader = without_ssh(unseen(observed, first), first)
    assert judge(silent_leader)["waves"] == [], "a timeout does not prove that it has stopped"
    ((new,),) = judge(silent_leader, settings={"p2p_switched_off": first})["waves"]
    assert new in VOTERS and new != first


@pytest.mark.parametrize("text", [PREFERRED, NAMED])
def test_the_current_leader_stays_while_the_preferred_one_is_unreachable(observed, text):
    assert judge(observed, text=text)["touched"]
    assert judge(without_ssh(observed, VOTER), text=text)["touched"] == []
    gone = unseen(observed, VOTER)
    assert judge(without_ssh(gone, VOTER), text=text)["touched"] == []
    assert judge(down(gone, VOTER), text=text, maintenance={VOTER: "a new disk"})["touched"] == []


@pytest.mark.parametrize("other", VOTERS[1:])
def test_of_two_coordinators_the_one_that_leads_stays(observed, other):
    switch = observed[LEADER]["observation"]["coordinator_environment"]
    observed[other]["observation"]["coordinator_environment"] = switch
    assert judge(observed)["waves"] == [[other]]


def test_a_busy_leader_is_still_the_leader(observed):
    judgement = judge(silent(observed, LEADER))
    assert judgement["touched"] == [] and codes(judgement) == [("SERVICE_SLOW", LEADER)]
    assert judgement["before"]["problems"] == [] and not judgement["is_degraded"]
    assert judge(silent(observed, LEADER), maintenance={LEADER: "a new disk"})["touched"] == []
    # It can't confirm that others have joined.
    assert not _waves._before_first_wave(judgement)["leader_agreed"]


def test_raft_is_switched_off_while_the_coordinator_is_busy(observed):
    for name in VOTERS:
        observed[name]["observation"]["orchestrator"].update(engines={"pysyncobj": "0.3.17"}, modes={"raft": "true"})
        role = "leader" if name in (LEADER, VOTER) else "follower"
        observed[name]["observation"]["view"].update(role=role, roles_seen=[role])
    observed[VOTER]["observation"]["view"].update(leader_id=VOTER, leaders_seen=[VOTER])
    waves = judge(silent(observed, LEADER))["waves"]
    assert len(waves) == 3 and [LEADER] not in waves


def test_a_coordinator_that_is_down_is_the_cause_of_a_missing_leader(observed):
    judgement = judge(down(observed, LEADER))
    assert judgement["waves"] == [[LEADER]]
    (found,) = [item for item in judgement["before"]["findings"] if item["code"] == "LEADER_DISAGREEMENT"]
    assert found["repairable"] and command(judgement) == STABILIZE


def test_without_any_leader_the_unknown_preferred_leader_is_the_cause(observed):
    observed[LEADER]["observation"]["coordinator_environment"] = []
    follow(observed, None)
    judgement = judge(observed, text=f"preferred_leader: my-mac\n{TEXT}")
    assert judgement["touched"] == []
    (finding,) = [item for item in judgement["before"]["findings"] if item["code"] == "LEADER_DOWN"]
    assert f"{STABILIZE} -e p2p_leader=" in finding["remedy"] and "-e p2p_switched_off=my-mac" in finding["remedy"]


# --- voters ---


def test_busy_voters_are_not_started(observed):
    for names in (VOTERS[1:3], VOTERS[1:4]):
        judgement = judge(silent(observed, *names))
        assert judgement["touched"] == [] and judgement["before"]["state"]["connected"] == 12
        (risk,) = [item for item in judgement["before"]["findings"] if item["code"] == "QUORUM_UNKNOWN"]
        assert not risk["repairable"] and command(judgement) == DIAGNOSE


def test_busy_voters_restart_one_by_one(observed):
    text = TEXT.replace("    p2p_voter: true\n", "") + f"p2p_voters: [{', '.join(VOTERS[:4])}, vultr-5]\n"
    waves = judge(silent(observed, *VOTERS[1:3]), text=text)["waves"]
    assert all(len(wave) == 1 for wave in waves) and [VOTER] in waves


def test_living_voters_without_ssh_are_not_to_be_replaced(observed):
    lost = VOTERS[1:3]
    judgement = judge(without_ssh(observed, *lost))
    assert judgement["touched"] == [] and command(judgement) == f"ansible {','.join(sorted(lost))} -m ping -vvv"
    remedies = " ".join(item["remedy"] for item in judgement["before"]["findings"])
    assert "address of a new one" not in remedies and "status: offline" not in remedies


def test_voters_outside_the_limit_are_not_to_be_removed(observed):
    lost = VOTERS[1:4]
    inside, outside = limited(unseen(observed, *lost), WORKER)
    judgement = judge(inside, outside={**outside, **dict.fromkeys(lost)})
    assert judgement["touched"] == [] and command(judgement, limit=WORKER) == STABILIZE


def test_voters_that_no_run_may_restart_need_the_operator(observed):
    """All nodes respond, and none receives another's heartbeats. The guard lets no voter stop."""
    judgement = judge(unseen(observed, *observed))
    (risk,) = [item for item in judgement["before"]["findings"] if item["code"] == "QUORUM_AT_RISK"]
    assert not risk["repairable"] and "journalctl" in command(judgement)
    assert "journalctl" in command(judgement, diagnose_only=False)


def test_an_offline_controller_suspects_its_own_network_first(observed):
    judgement = judge(without_ssh(observed, *observed))
    assert codes(judgement) == [("CONTROLLER_OFFLINE", None)] and judgement["touched"] == []
    assert "MAJORITY" not in _console.counts(_report.snapshot_of(judgement["before"]))
    # A node that refuses the key was reached.
    refused = {**NO_SSH, "msg": "ubuntu@192.0.2.1: Permission denied (publickey)."}
    judgement = judge({**without_ssh(observed, *observed), WORKER: refused})
    assert ("UNREACHABLE", WORKER) in codes(judgement)


# --- workers ---


def test_a_worker_without_ssh_still_counts_as_connected(observed):
    judgement = judge(without_ssh(observed, WORKER))
    assert judgement["before"]["state"]["connected"] == 12 and codes(judgement) == [("UNREACHABLE", WORKER)]
    assert len(judgement["before"]["problems"]) == 1


def test_a_node_is_not_restarted_if_no_other_could_be_queried_about_it(observed):
    inside, outside = limited(observed, WORKER)
    judgement = judge(inside, outside=dict.fromkeys(outside))
    assert judgement["touched"] == [] and ("NOT_CONNECTED", WORKER) not in codes(judgement)
    # It receives no heartbeats either.
    healthy.unheard(inside, *observed)
    assert judge(inside, outside=dict.fromkeys(outside))["waves"] == [[WORKER]]


def test_the_tailscale_daemon_is_started_without_a_restart_of_the_node(observed):
    text = TEXT.replace(f"  {WORKER}:\n", f"  {WORKER}:\n    tailscale_ip: 100.64.0.6\n")
    overlay = {"installed": True, "daemon": False, "state": None, "addresses": [], "userspace": False}
    observed[WORKER]["observation"]["overlay"] = overlay
    judgement = judge(observed, text=text)
    assert judgement["touched"] == [WORKER] and judgement["configure"] == judgement["waves"] == []


@pytest.mark.parametrize(
    ("changes", "step"),
    [
        ({"disk": {"path": "/", "used_percent": 99.0}}, "du -xh"),
        ({"resources": {"memory_kills": ["python"]}}, STABILIZE),
    ],
)
def test_the_cause_of_a_disconnection_comes_before_a_restart(observed, changes, step):
    observed = down(observed, WORKER)
    observed[WORKER]["observation"].update(changes)
    assert step in command(judge(observed))


@pytest.mark.parametrize("answers", [True, False])
def test_a_node_that_was_just_started_has_time_to_join(observed, answers):
    unseen(observed, WORKER)
    seen = observed[WORKER]["observation"]
    seen["processes"][0]["started_at"] = healthy.NOW - 20
    if not answers:
        silent(observed, WORKER)
    assert judge(observed)["touched"] == []
    # Something keeps killing its processes, so waiting does not help.
    seen["service"]["restarts"] = 40
    assert judge(observed)["configure"] == [WORKER]


def test_voters_that_were_just_started_do_not_need_the_operator(observed):
    silent(unseen(observed, *VOTERS), *VOTERS)
    for name in VOTERS:
        observed[name]["observation"]["processes"][0]["started_at"] = healthy.NOW - 20
    judgement = judge(observed)
    (risk,) = [item for item in judgement["before"]["findings"] if item["code"] == "QUORUM_AT_RISK"]
    assert risk["repairable"] and judgement["touched"] == [] and command(judgement) == DIAGNOSE


def test_voters_in_maintenance_are_not_to_be_removed(observed):
    lost = VOTERS[1:4]
    judgement = judge(without_ssh(unseen(observed, *lost), *lost), maintenance={VOTER: "a new disk"})
    assert command(judgement) == STABILIZE
    (risk,) = [item for item in judgement["before"]["findings"] if item["code"] == "QUORUM_AT_RISK"]
    assert VOTER in risk["remedy"] and lost[1] not in risk["remedy"]


def test_a_voter_with_a_list_of_its_own_gets_that_of_the_hosts_file(observed):
    observed[VOTER]["observation"]["view"]["voter_node_ids"] = [VOTER, "old-1", "old-2"]
    assert judge(observed)["waves"] == [[VOTER]]


def test_a_missing_token_has_to_be_set(observed):
    for name, item in observed.items():
        item["observation"]["token"] = {"configured": name != WORKER, "fingerprint": None if name == WORKER else "a"}
    judgement = judge(observed)
    assert judgement["touched"] == [] and command(judgement) == f"{STABILIZE} -e @<vault-file>"
    assert command(judgement, diagnose_only=False) == f"{STABILIZE} -e @<vault-file>"
