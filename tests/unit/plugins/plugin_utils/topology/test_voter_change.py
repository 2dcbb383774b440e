# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of the list of voters: what a run does, and when it refuses."""

from __future__ import annotations

import random

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import guard
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import view as views
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _hosts_edit
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _next_step, _report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _finalize
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _voter_change
from ansible_collections.ringrift.p2p.tests.support import acts, healthy, partial

BEFORE = healthy.hosts_file(9)
VOTERS = [f"{healthy.PROVIDERS[number % 4]}-{number}" for number in range(5)]
# The sixth machine replaces the fifth.
AFTER = healthy.hosts_file(9).replace("    p2p_voter: true\n", "") + f"p2p_voters: [{', '.join(VOTERS[:4])}, vultr-5]\n"


@pytest.fixture
def observed():
    """A healthy cluster that uses the voters of the unchanged hosts file."""
    found = healthy.cluster(BEFORE)
    for name, node in healthy._nodes(BEFORE, list(found), found).items():
        seen = found[name]["observation"]
        seen["view"]["voter_node_ids"] = VOTERS
        # Its seeds are good, so it keeps them.
        seen["running"]["argv"] += ["--peers", ",".join(node.plan["peers"])]
        tried = {"tcp": True, "health": True, "node_id": None, "milliseconds": 1.0, "tries": 1, "error": None}
        seen["candidates"] = dict.fromkeys(node.plan["peers"], tried)
    return found


def judge(observed, text=AFTER, **more):
    scope = more.pop("scope", list(observed))
    return healthy.judge(text, scope, observed, **more)


def test_a_change_of_voters_involves_the_former_and_the_new_ones(observed):
    judgement = judge(observed)
    assert judgement["configure"] == sorted([*VOTERS, "vultr-5"]) == sorted(sum(judgement["waves"], []))
    assert judgement["former_voters"] == sorted(VOTERS) and judgement["newly_listed"] == ["vultr-5"]
    # At the end, the voters have to use the new list.
    assert sorted(judgement["listed_voters"]) == sorted([*VOTERS[:4], "vultr-5"])
    assert VOTERS[4] in judgement["endpoints"]
    # Former voters need a lease, too.
    assert sorted(judgement["leased"]) == sorted([*VOTERS, "vultr-5"])


def test_an_unchanged_list_of_voters_needs_no_work(observed):
    judgement = judge(observed, text=BEFORE)
    assert (
        judgement["former_voters"] == judgement["newly_listed"] == judgement["listed_voters"] == []
        and not judgement["act"]
    )


def test_with_the_upstream_orchestrator_only_voters_restart_for_a_new_list():
    """A cluster whose software reads the list of voters when it starts."""
    digests = []
    for text in (BEFORE, AFTER):
        cluster = healthy._inputs.read_cluster(text.encode(), "hosts.yaml", healthy.SETTINGS)
        plan = healthy._inputs.make_plan(cluster, {}, {})
        digests.append({name: (node["hosts_digest"], node["voters"]) for name, node in plan["nodes"].items()})
    changed = {name for name in digests[0] if digests[0][name] != digests[1][name]}
    assert changed == {*VOTERS, "vultr-5"}


def test_new_voters_restart_first_and_the_leader_last():
    cluster = {"hosts": {name: {"name": name} for name in "abcdefw"}, "voters": ["a", "b", "f"]}
    waves = partial.waves("abcdefw", cluster, {}, {"leader": "a", "nodes": {}}, {"former": list("abcde")})
    assert waves == [["w"], ["f"], ["b"], ["c"], ["d"], ["e"], ["a"]]


def test_a_change_of_voters_is_refused_if_the_limit_leaves_out_voters(observed):
    inside = {name: observed[name] for name in VOTERS[:2]}
    outside = {name: observed[name]["observation"]["view"] for name in VOTERS[2:]}
    judgement = judge(inside, outside=outside)
    assert not judgement["act"] and judgement["configure"] == [] and not judgement["lease"]
    assert "both lists would stay active" in judgement["before"]["problems"][0]
    assert _finalize.run_problems(acts.state(judgement)) == judgement["before"]["problems"][:1]
    # Workers can be repaired.
    workers = {name: observed[name] for name in ("nebius-6", "lambda-7")}
    outside = {name: observed[name]["observation"]["view"] for name in VOTERS}
    assert judge(healthy.down(workers, *workers), outside=outside)["configure"] == ["lambda-7", "nebius-6"]


@pytest.mark.parametrize(
    ("former", "wanted", "reachable", "message"),
    [
        ("abcde", "abcdf", "abcdf", None),
        ("abcde", "abcfg", "abcfg", None),
        ("abc", "abcde", "abcde", None),
        ("abcde", "abc", "abcde", None),
        ("abcde", "abfgh", "abfgh", "the previous list has no quorum: SSH must reach 3 of its 5"),
        ("abcde", "cdefg", "abcf", "the new list has no quorum: SSH must reach 3 of its 5"),
        ("abcde", "abfgh", "abcdefgh", "f, g, h would have quorum without any previous voter"),
    ],
)
def test_a_change_of_voters_is_refused_without_quorum_in_both_lists(former, wanted, reachable, message):
    change = _voter_change.VoterChange(list(former), list(wanted))
    everybody = list("abcdefgh")
    found = _voter_change.refusals(change, everybody, everybody, list(reachable))
    assert any(message in line for line in found) if message else not found


def test_new_voters_never_have_quorum_on_their_own():
    draw = random.Random(3)
    for _unused in range(3000):
        former, wanted = (draw.sample("abcdefghi", draw.randint(3, 7)) for _unused in range(2))
        change = _voter_change.VoterChange(former, wanted)
        if not _voter_change.refusals(change, "abcdefghi", "abcdefghi", "abcdefghi"):
            assert len(set(wanted) - set(former)) < views.quorum_size(wanted)


def test_the_uptime_of_a_candidate_does_not_depend_on_its_status(observed):
    observation = observed["hetzner-8"]["observation"]
    observation["view"]["uptime_seconds"] = None
    for process in observation["processes"]:
        process["started_at"] = observation["time"] - 7200
    assert _voter_change._uptime(observation) == 7200


def test_a_replacement_for_a_lost_voter_is_proposed(observed):
    observed["hetzner-4"] = {"unreachable": True, "msg": "no route to host"}
    for item in observed.values():
        if "observation" in item:
            item["observation"]["view"]["peers"].pop("hetzner-4", None)
    found = judge(observed, text=BEFORE)["before"]["findings"]
    (gone,) = [item for item in found if item["code"] == "UNREACHABLE"]
    # All providers have a voter, so the first fit machine is chosen.
    assert "put hetzner-8 in its place in `p2p_voters`" in gone["remedy"]
    # A new machine with the same name is a smaller change.
    assert gone["remedy"].index("address of a new one") < gone["remedy"].index("hetzner-8")
    assert any(
        "hetzner-8 is fit to be a voter: it is at hetzner, which has 1 other voter" in line for line in gone["evidence"]
    )


def test_references_to_a_removed_machine_are_reported(observed):
    text = (
        BEFORE.replace("  hetzner-4:\n", "  hetzner-4:\n    status: terminated\n")
        + "elo_sync: {coordinator: hetzner-4}\n"
    )
    pinned = {"p2p_pinned_seeds": [{"address": "192.0.0.5:8770", "node": "hetzner-4"}]}
    del observed["hetzner-4"]
    judgement = [
        line for item in judge(observed, text, settings=pinned)["before"]["findings"] for line in item["evidence"]
    ]
    found = [line for item in judge(observed, text)["before"]["findings"] for line in item["evidence"]]
    assert any("192.0.0.5:8770" in line and "not in the cluster" in line for line in judgement)
    assert any("coordinator 'hetzner-4'" in line for line in found)


LISTED = BEFORE.replace("    p2p_voter: true\n", "") + f"p2p_voters: [{', '.join(VOTERS)}]\n"
LOST = VOTERS[3:]


def without(observed, names):
    """The cluster without machines that are gone."""
    for name in names:
        observed[name] = {"unreachable": True, "msg": "no route to host"}
    return healthy.unheard(observed, *names)


def reported(judgement):
    return _report.build(judgement["before"], None, {}, {"diagnose_only": True})


def test_quorum_is_counted_by_the_active_voter_list(observed):
    """The hosts file replaces two lost voters, but the running voters still use the old list."""
    replaced = f"{', '.join(VOTERS[:3])}, vultr-5, hetzner-8"
    report = reported(judge(without(observed, LOST), text=LISTED.replace(", ".join(VOTERS), replaced)))
    assert report["after"]["quorum"] == {"voters": 5, "alive": 3, "majority": 3, "ok": True, "status": "ok"}
    assert report["after"]["tolerance"] == 0 and " quorum=3/5 tolerance=0 " in _report.summary_line(report)


@pytest.mark.parametrize(
    ("lost", "command"),
    [
        (VOTERS[3:], "stabilize -e p2p_gone=hetzner-4,lambda-3"),
        (VOTERS[2:], "recover -e p2p_survivors=hetzner-0,vultr-1 -e p2p_gone=hetzner-4,lambda-3,nebius-2"),
    ],
)
def test_lost_quorum_is_reported_with_a_complete_command(observed, lost, command):
    step = _next_step.next_step(reported(judge(without(observed, lost), text=LISTED)))
    assert step.command == f"ansible-playbook ringrift.p2p.{command}"


def test_a_changed_host_key_is_not_reported_as_a_lost_voter(observed):
    message = "Host key for 198.51.100.3 has changed and you have requested strict checking."
    judgement = without(observed, LOST)
    judgement[LOST[0]] = {"unreachable": True, "msg": f"Failed to connect to the host via ssh: {message}"}
    assert _next_step.next_step(reported(judge(judgement, text=LISTED))).command == "ssh-keygen -R 198.51.100.3"


def test_no_machine_is_reported_as_gone_if_none_can_be_reached(observed):
    """The controller may be cut off."""
    out = {"unreachable": True, "msg": "no route to host"}
    assert "p2p_gone" not in _next_step.next_step(reported(judge(dict.fromkeys(observed, out), text=LISTED))).command


@pytest.mark.parametrize("text", [LISTED, BEFORE])
def test_p2p_gone_removes_voters_from_the_list(observed, text):
    judgement = judge(without(observed, LOST), text=text, settings={"p2p_gone": LOST})
    assert judgement["voters"] == VOTERS[:3] and judgement["former_voters"] == sorted(VOTERS) and judgement["act"]
    edited = _hosts_edit.edit(text.encode(), judgement["edits"], "x", judgement["listed"]).content.decode()
    assert healthy._inputs.read_cluster(edited.encode(), "x", healthy.SETTINGS)["voters"] == VOTERS[:3]
    # The three voters can restart one by one, because the software only needs two.
    names = judgement["before"]["state"]["quorum"]["alive_ids"]
    lists = [judgement["voters"], judgement["former_voters"]]
    assert guard.has_enough_voters(VOTERS[0], names, lists, 2) and not guard.has_enough_voters(VOTERS[0], names, lists)


def test_one_of_three_voters_is_not_dropped():
    text = healthy.hosts_file(9, voters=3)
    observed = healthy.cluster(text)
    for item in observed.values():
        item["observation"]["view"]["voter_node_ids"] = VOTERS[:3]
    observed = without(observed, [VOTERS[2]])
    assert "p2p_gone" not in _next_step.next_step(reported(judge(observed, text=text))).command
    run_plan = judge(observed, text=text, settings={"p2p_gone": [VOTERS[2]]})
    assert not run_plan["act"] and "too few others would be up" in run_plan["refusals"][0]


def test_p2p_gone_works_for_a_voter_without_an_entry(observed):
    text = LISTED.replace(f"{VOTERS[4]}]", f"{VOTERS[4]}, old-voter]")
    judgement = judge(observed, text=text, settings={"p2p_gone": ["old-voter"]})
    assert judgement["listed"] == VOTERS and judgement["edits"] == {} and judgement["act"]


def test_a_refused_removal_of_a_majority_is_not_shown_as_applied(observed):
    judgement = judge(without(observed, VOTERS[2:]), text=LISTED, settings={"p2p_gone": list(VOTERS[2:])})
    after = reported(judgement)["after"]
    assert judgement["refusals"] and not judgement["act"]
    assert after["expected"] == len(observed) and (after["quorum"]["alive"], after["quorum"]["voters"]) == (2, 5)
