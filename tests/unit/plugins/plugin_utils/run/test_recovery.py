# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A new voter list from the survivors: when it is allowed, and who is on it."""

from __future__ import annotations

import copy
import re

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _recovery
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.support import healthy

TEXT = healthy.hosts_file(9)
VOTERS = ["hetzner-0", "vultr-1", "nebius-2", "lambda-3", "hetzner-4"]
LEFT, GONE = VOTERS[:2], VOTERS[2:]


@pytest.fixture(name="observed")
def _observed():
    """Return a cluster that has lost three of five voters."""
    observed = copy.deepcopy(healthy.cluster(TEXT))
    for name in GONE:
        observed[name] = {"unreachable": True, "msg": "no route to host"}
    for item in observed.values():
        for name in GONE if "observation" in item else ():
            item["observation"]["view"]["peers"].pop(name, None)
    return observed


def recover(observed, text=TEXT, unseen=None, **settings):
    settings = {**healthy.SETTINGS, "p2p_survivors": LEFT, **settings}
    request = Request("recover", survivors=tuple(settings["p2p_survivors"]), gone=tuple(settings["p2p_gone"]))
    request = request._replace(leader=settings["p2p_leader"])
    return _recovery.plan_recovery(
        text.encode(), "hosts.yaml", settings, request, list(observed), observed, GONE if unseen is None else unseen
    )


def refused(*arguments, **more):
    with pytest.raises(_inputs.RunError) as caught:
        recover(*arguments, **more)
    return str(caught.value)


@pytest.mark.parametrize("listed", ["", f"p2p_voters: [{', '.join(VOTERS)}]\n"])
def test_a_recovery_adds_a_voter_to_the_survivors_and_marks_the_lost(observed, listed):
    text = TEXT + listed
    found = recover(observed, text)
    cluster = _inputs.read_cluster(found.content, "hosts.yaml", healthy.SETTINGS)
    assert len(cluster["voters"]) == 3 and set(LEFT) < set(cluster["voters"])
    for name in GONE:
        assert cluster["hosts"][name]["entry"]["p2p_voter_lost"] is True and not cluster["hosts"][name]["belongs"]
    message = "\n".join(found.lines)
    assert "survivor  hetzner-0: " in message and "second leader" in message
    # The run plan leads to the same hosts file, and survivors restart first.
    for name in set(observed) - set(GONE):
        observed[name]["observation"]["running"]["generation"] = "another"
    judged = healthy.judge(found.content.decode(), list(observed), observed)
    judgement = _recovery.with_new_voters(judged, found)
    assert (
        set(judgement["edits"]) >= set(GONE)
        and judgement["recovering"]
        and set(judgement["voters"]) == set(cluster["voters"])
    )
    order = [name for wave in judgement["waves"] for name in wave]
    assert set(order[:2]) == set(LEFT) and order[2] in cluster["voters"], order


def test_a_recovery_with_a_single_survivor_adds_two_voters(observed):
    observed["vultr-1"] = {"unreachable": True, "msg": "no route to host"}
    for name in set(observed) - {"vultr-1", *GONE}:
        observed[name]["observation"]["view"]["peers"].pop("vultr-1", None)
    found = recover(observed, unseen=[*GONE, "vultr-1"], p2p_survivors=["hetzner-0"])
    assert len(_inputs.read_cluster(found.content, "hosts.yaml", healthy.SETTINGS)["voters"]) == 3


def test_a_recovery_is_refused_if_a_lost_voter_may_be_alive(observed):
    why = refused(observed, unseen=["nebius-2"])
    assert "-e p2p_gone=lambda-3,hetzner-4" in why and "nebius-2" not in why
    assert recover(observed, unseen=["nebius-2"], p2p_gone=["lambda-3", "hetzner-4"])
    # What was observed overrides `p2p_gone`.
    observed["vultr-5"]["observation"]["view"]["peers"]["lambda-3"] = {"moved": True}
    assert "lambda-3 is not lost: vultr-5 receives its heartbeats" in refused(observed, p2p_gone=GONE)
    del observed["vultr-5"]["observation"]["view"]["peers"]["lambda-3"]
    answer = {"health": True, "node_id": "hetzner-4"}
    observed["vultr-5"]["observation"]["candidates"] = {"192.0.0.5:8770": answer}
    assert "hetzner-4 is not lost: it responds at 192.0.0.5:8770" in refused(observed, p2p_gone=GONE)


def test_wrong_names_of_survivors_are_reported_with_the_right_ones(observed):
    why = refused(observed, p2p_survivors=["hetzner-O", "nebius-2"])
    assert "did you mean hetzner-0?" in why and "hetzner-0, vultr-1" in why
    assert "nebius-2" in why and "no route to host" in why
    assert "-e p2p_survivors=hetzner-0,vultr-1" in refused(observed, p2p_survivors=[])


def test_a_recovery_is_refused_if_there_is_quorum():
    observed = healthy.cluster(TEXT)
    assert "still form a quorum" in refused(observed, p2p_survivors=VOTERS[:3])
    assert "nothing to recover" in refused(observed, p2p_survivors=[])


def test_an_interrupted_recovery_can_be_repeated(observed):
    """The hosts file has the new list, and the survivors still use the old one."""
    first = recover(observed)
    third = next(name for name in healthy.judge(first.content.decode(), [], {})["voters"] if name not in LEFT)
    for name in LEFT:
        observed[name]["observation"]["view"]["voter_node_ids"] = VOTERS
    again = recover(observed, first.content.decode(), unseen=[], p2p_survivors=[*LEFT, third])
    assert again.content == first.content


@pytest.mark.parametrize("is_alive", [True, False])
def test_a_mac_among_the_voters_survives_if_its_heartbeats_arrive(observed, is_alive):
    text = TEXT + "  mac-studio:\n    ssh_host: 192.0.2.90\n    p2p_voter: true\n"
    observed[LEFT[0]]["observation"]["view"]["peers"]["mac-studio"] = {"moved": is_alive, "silent": not is_alive}
    for name in LEFT:
        observed[name]["observation"]["view"]["voter_node_ids"] = [*VOTERS, "mac-studio"]
    with_mac = {"p2p_survivors": [*LEFT, "mac-studio"]}
    if is_alive:
        assert "survivor  mac-studio: not managed" in "\n".join(recover(observed, text, **with_mac).lines)
        assert "mac-studio is not lost" in refused(observed, text, p2p_gone=["mac-studio"])
        assert "must be a managed node" in refused(observed, text, p2p_survivors=["mac-studio"])
    else:
        assert "no node receives its heartbeats" in refused(observed, text, **with_mac)
        assert recover(observed, text, p2p_gone=["mac-studio"]).edits["mac-studio"]["p2p_voter_lost"]


def test_the_survivor_of_two_voters_gets_two_more():
    text = healthy.hosts_file(9, voters=2)
    observed = healthy.unheard(copy.deepcopy(healthy.cluster(text)), LEFT[1])
    observed[LEFT[1]] = {"unreachable": True, "msg": "no route to host"}
    found = recover(observed, text, unseen=LEFT[1:], p2p_survivors=LEFT[:1])
    assert len(_inputs.read_cluster(found.content, "hosts.yaml", healthy.SETTINGS)["voters"]) == 3


def test_a_quorum_that_depends_on_a_mac_is_not_sent_to_a_change_of_voters(observed):
    text = TEXT + "  mac-studio:\n    ssh_host: 192.0.2.90\n    p2p_voter: true\n"
    observed[LEFT[0]]["observation"]["view"]["peers"]["mac-studio"] = {"moved": True, "silent": False}
    for name in LEFT:
        observed[name]["observation"]["view"]["voter_node_ids"] = [*VOTERS[:4], "mac-studio"]
    message = refused(observed, text, p2p_survivors=[*LEFT, "mac-studio"])
    assert "the address of a new one" in message and "p2p_gone" not in message


def delete_entry(observed, name):
    """Return the hosts file without a voter that the nodes still count. Another host has a similar name."""
    del observed[name]
    for survivor in LEFT:
        observed[survivor]["observation"]["view"]["voter_node_ids"] = VOTERS
    text, count = re.subn(rf"^  {name}:\n(    .*\n)+", "", TEXT, flags=re.MULTILINE)
    assert count == 1
    return text + f"  x{name}:\n    ssh_host: 192.0.2.91\n"


def test_a_lost_voter_of_ringrift_can_be_confirmed_without_an_entry(observed):
    for name in LEFT:
        observed[name]["observation"]["orchestrator"]["kind"] = "field"
    text = delete_entry(observed, "hetzner-4")
    assert "-e p2p_gone=hetzner-4`" in refused(observed, text, unseen=GONE[:2])
    found = recover(observed, text, unseen=[], p2p_gone=GONE)
    voters = _inputs.read_cluster(found.content, "hosts.yaml", healthy.SETTINGS)["voters"]
    assert len(voters) == 3 and set(LEFT) < set(voters) and "hetzner-4" not in voters


def test_a_mistyped_lost_voter_is_refused(observed):
    why = refused(observed, delete_entry(observed, "hetzner-4"), p2p_gone=["hetzner4"])
    assert "hetzner4 is neither a voter nor a host in hosts.yaml; did you mean hetzner-4?" in why


def test_only_a_recovery_defers_the_validation_of_a_name_without_an_entry(observed):
    text, settings = delete_entry(observed, "hetzner-4").encode(), {**healthy.SETTINGS, "p2p_gone": ["hetzner-4"]}
    with pytest.raises(_inputs.RunError, match="is not a host"):
        _inputs.resolve_names(settings, text, "hosts.yaml")
    assert _inputs.resolve_names(settings, text, "hosts.yaml", recovers=True)["p2p_gone"] == ["hetzner-4"]


def test_the_advice_for_a_quorum_omits_a_voter_that_has_left_the_hosts_file():
    observed = copy.deepcopy(healthy.cluster(TEXT))
    why = refused(observed, delete_entry(observed, "hetzner-4"), p2p_survivors=VOTERS[:4])
    assert "Run this instead: `ansible-playbook ringrift.p2p.stabilize`" in why


def test_the_plan_of_a_recovery_does_not_call_the_lost_quorum_unsolvable(observed):
    for item in observed.values():
        if "observation" in item:
            item["observation"]["view"].update(voter_node_ids=VOTERS, leader_id=None, role="follower")
    found = recover(observed)
    judged = healthy.judge(found.content.decode(), list(observed), observed, recovering=True)
    assert judged["unsolvable_problems"]
    assert _recovery.with_new_voters(judged, found)["unsolvable_problems"] == []


@pytest.mark.parametrize("sign", [None, "SSH", "heartbeats"])
def test_the_final_check_reports_a_lost_voter_that_has_come_back(observed, sign):
    text = recover(observed).content.decode()
    after = copy.deepcopy(healthy.cluster(text)) | {name: observed[name] for name in GONE}
    final_plan = healthy.judge(text, list(after), after, final=True)
    if sign == "SSH":
        after["lambda-3"] = healthy.cluster(TEXT)["lambda-3"]
        after["lambda-3"]["observation"]["view"]["peers"] = {}
    if sign == "heartbeats":
        after[LEFT[0]]["observation"]["view"]["peers"]["lambda-3"] = {"moved": True}
    result = _recovery.with_returned_voters(final_plan, [*VOTERS, *GONE], after)
    added = [line for line in result["before"]["problems"] if line not in final_plan["before"]["problems"]]
    if sign:
        assert len(added) == 1 and "lambda-3 has come back" in added[0] and sign in added[0]
        assert result["required_step"]["advice"].startswith("Stop the orchestrator on lambda-3,")
    else:
        assert added == [] and result["required_step"] is None


def test_the_final_check_does_not_report_a_surviving_mac_as_returned(observed):
    text = TEXT + "  mac-studio:\n    ssh_host: 192.0.2.90\n    p2p_voter: true\n"
    for name in LEFT:
        view = observed[name]["observation"]["view"]
        view["voter_node_ids"] = [*VOTERS, "mac-studio"]
        view["peers"]["mac-studio"] = {"moved": True, "silent": False}
    recovered = recover(observed, text, p2p_survivors=[*LEFT, "mac-studio"], p2p_gone=GONE).content.decode()
    final_plan = healthy.judge(recovered, list(observed), observed, final=True)
    result = _recovery.with_returned_voters(final_plan, [*VOTERS, "mac-studio"], observed)
    assert result["before"]["problems"] == final_plan["before"]["problems"] and result["required_step"] is None


def test_a_lost_leader_is_replaced_in_the_same_recovery(observed):
    text = f"preferred_leader: {GONE[0]}\n" + re.sub(r"(?m)^preferred_leader:.*\n", "", TEXT)
    assert f"-e p2p_leader={LEFT[0]}`" in refused(observed, text)
    assert GONE[1] in refused(observed, text, p2p_leader=GONE[1])
    found = recover(observed, text, p2p_leader=LEFT[1])
    for name in set(observed) - set(GONE):
        observed[name]["observation"]["view"].update(role="follower", leader_id=None)
    judged = healthy.judge(
        found.content.decode(), list(observed), observed, settings={"p2p_leader": LEFT[1]}, recovering=True
    )
    run_plan = _recovery.with_new_voters(judged, found)
    assert not run_plan.get("refusals")
    assert (run_plan["preferred_leader"], run_plan["waves"][0]) == (LEFT[1], [LEFT[1]])
