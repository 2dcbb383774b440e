# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The boundaries of the guard's rules, and the facts that its messages must contain."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import guard
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.view import view_from_samples

THREE, FIVE = list("abc"), list("abcde")


def views_of(names=tuple(FIVE), leader="b", **changes):
    """Return the complete views of a healthy cluster over ten seconds, with changes for single nodes."""

    def sample(name, seconds):
        peers = {peer: {"last_heartbeat": 1000.0 + seconds} for peer in names if peer != name}
        role = "leader" if name == leader else "follower"
        status = {"node_id": name, "role": role, "leader_id": leader, "voter_node_ids": list(names)}
        return {"time": seconds, "status": {**status, "peers": peers}, "health": None, "error": None, "clock": None}

    healthy = {name: view_from_samples(name, [sample(name, 0.0), sample(name, 10.0)]) for name in names}
    return {name: {**view, **changes.get(name, {})} for name, view in healthy.items()}


DOWN = {"answers": False, "error": "connection refused"}


@pytest.mark.parametrize(
    ("voters", "minimum", "needed"),
    [("abcde", None, 3), ("abcde", 2, 2), ("abcde", 4, 3), ("ab", None, 2), ("ab", 2, 1), ("bc", 2, 2), ("a", 2, 0)],
)
def test_how_many_other_voters_are_needed(voters, minimum, needed):
    assert guard.required_other_voters("a", list(voters), minimum) == needed


@pytest.mark.parametrize(
    ("alive", "lists", "minimum", "expected"),
    [
        ("bc", ["abc"], None, True),
        ("abx", ["abc"], None, False),
        ("bc", ["abc", "abcde"], None, False),
        ("bc", ["abc", "abcde"], 2, True),
        ("b", ["ab"], 2, True),
    ],
)
def test_each_list_needs_enough_voters_without_the_candidate(alive, lists, minimum, expected):
    assert guard.has_enough_voters("a", list(alive), map(list, lists), minimum) is expected


@pytest.mark.parametrize(
    ("change", "counts"),
    [({"window": 9.0}, True), ({"window": 8.9}, False), ({"samples": 1}, False), ({"failures": 1}, False)],
)
def test_a_voter_needs_two_samples_over_nine_tenths_of_the_window(change, counts):
    verdict = guard.may_stop("a", views_of(c=change), FIVE, 10.0)
    assert verdict["alive"] == ["b", *"c" * counts, "d", "e"] and verdict["evidence"][1].startswith("c ")


def test_the_evidence_gives_a_different_reason_for_each_kind_of_voter():
    views = views_of([*FIVE, "f", "g"], c=DOWN)
    del views["e"]
    for view in views.values():
        view["peers"].pop("f", None)
    healthy, refused, _second, missing, unseen, _last = guard.may_stop("a", views, list("abcdefg"), 10.0)["evidence"]
    assert " d, f, g, " in healthy and healthy.endswith(" b")
    assert refused == f"c{missing[1:]} (connection refused)" and missing.startswith("e did not ")
    assert "heartbeat" in unseen and "(" not in unseen


def test_the_candidate_is_only_a_witness_if_one_other_voter_is_enough():
    assert guard.may_stop("a", views_of(["a", "b"]), ["a", "b"], 10.0, minimum_voters=2)["allowed"]
    assert guard.may_stop("a", views_of(THREE, c=DOWN), THREE, 10.0, minimum_voters=1)["alive"] == ["b"]
    assert guard.may_stop("a", views_of(THREE, c=DOWN), THREE, 10.0, minimum_voters=2)["alive"] == []
    assert guard.may_stop("a", views_of(THREE, c=DOWN), THREE, 10.0, expected_alive=["a"])["alive"] == []


def test_the_reason_lists_every_problem_and_what_is_needed():
    views = views_of(c=DOWN, d=DOWN, e={"leader_id": "e"})
    by_quorum, by_software = (guard.may_stop("a", views, FIVE, 10.0, minimum_voters=minimum) for minimum in (None, 3))
    assert by_quorum["leader"] is None
    assert by_quorum["reason"] == (
        "without a, only 2 of 5 voters are proven alive, a majority is 3; "
        "the voters do not agree on one leader: reported leaders: b, e; nodes that claim to lead: b"
    )
    assert "software" in by_software["reason"] and "software" not in by_quorum["reason"]


def test_a_leader_that_does_not_claim_the_role_is_not_reported():
    views = views_of(b={"role": "follower"})
    assert (
        guard.may_stop("a", views, FIVE, 10.0, False)["leader"]
        is guard.check_joined("a", views, FIVE)["leader"]
        is None
    )


def test_the_candidates_own_opinion_of_the_leader_counts():
    assert not guard.may_stop("a", views_of(a={"leader_id": "c"}), FIVE, 10.0)["allowed"]


@pytest.mark.parametrize(
    ("change", "lists"),
    [({}, 1), ({**DOWN, "voter_node_ids": THREE}, 1), ({"voter_node_ids": THREE}, 2)] + [({"voter_node_ids": None}, 2)],
)
def test_the_former_list_is_in_use_until_all_responding_nodes_report_the_new_one(change, lists):
    assert guard.active_voter_lists([FIVE, THREE], {**views_of(c=change), "x": None}) == [FIVE, THREE][:lists]


def test_without_responses_all_lists_are_in_use():
    assert guard.active_voter_lists([FIVE, THREE], {"a": None}) == [FIVE, THREE]


def test_a_joint_verdict_has_the_reasons_and_the_evidence_of_all_lists_once():
    views, lists = views_of(c=DOWN, d=DOWN), [THREE, FIVE]
    first, second = (guard.may_stop("a", views, voters, 10.0) for voters in lists)
    verdict = guard.may_stop_jointly("a", views, [*lists, FIVE], 10.0)
    assert verdict["reason"] == f"{first['reason']}; {second['reason']}" and verdict["evidence"] == second["evidence"]


def test_a_joint_verdict_requires_a_leader_and_a_quorum_by_default():
    assert not guard.may_stop_jointly("a", views_of(leader=None), [FIVE], 10.0)["allowed"]
    verdict = guard.may_stop_jointly("a", views_of(leader=None, c=DOWN, d=DOWN), [FIVE], 10.0, False, minimum_voters=2)
    assert verdict["allowed"] and verdict["reason"] is None


def test_a_node_without_a_response_has_not_joined():
    views = views_of()
    del views["a"]
    reason = guard.check_joined("a", views, FIVE)["reason"]
    assert guard.check_joined("a", views_of(a={**DOWN, "error": None}), FIVE)["reason"] == reason and "(" not in reason
    assert guard.check_joined("a", views_of(a=DOWN), FIVE)["reason"] == f"{reason} (connection refused)"


def test_the_only_voter_needs_no_witness():
    assert guard.check_joined("a", views_of(["a"], leader="a"), ["a"])["joined"]


def test_a_worker_is_only_seen_by_voters():
    assert guard.check_joined("a", views_of(), ["b", "c"])["seen_by"] == ["b", "c"]


@pytest.mark.parametrize(("other_list", "joined"), [(THREE, True), (None, True), (["b", "c"], False)])
def test_one_witness_that_may_list_the_node_as_a_voter_is_enough(other_list, joined):
    views = views_of(THREE, b={"voter_node_ids": ["b", "c"]}, c={"voter_node_ids": other_list})
    verdict = guard.check_joined("a", views, THREE)
    assert verdict["joined"] is joined and (joined or verdict["reason"].startswith("b, c "))


@pytest.mark.parametrize(("own_leader", "text"), [("c", " c,"), (None, " no leader,")])
def test_a_voter_that_nobody_sees_is_compared_with_the_leader_of_the_others(own_leader, text):
    views = views_of(a={"leader_id": own_leader, "voter_node_ids": None})
    for view in views.values():
        view["peers"].pop("a", None)
    unseen, disagreement = guard.check_joined("a", views, FIVE)["reason"].split("; ")
    assert "heartbeat" in unseen and text in disagreement and disagreement.endswith(" b")
