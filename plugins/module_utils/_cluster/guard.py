# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The quorum guard, which decides whether a voter may be stopped and whether a node has rejoined the cluster.

In Raft (Ongaro and Ousterhout, 2014), only a quorum of all voters can decide. So a voter may only stop while the others
are proven to form a quorum. Some software needs fewer voters than that, which callers pass as `minimum_voters`. All
functions are pure.
"""

from __future__ import annotations

import typing as t

from .view import View, Views, describe_leaders, evaluate_cluster, quorum_size

MINIMUM_SAMPLES = 2


class StopVerdict(t.TypedDict):
    """The decision whether a voter may be stopped."""

    allowed: bool
    reason: str | None
    evidence: list[str]
    # These are the other voters that are proven alive, and how many of them are required.
    alive: list[str]
    majority: int
    leader: str | None


class JoinVerdict(t.TypedDict):
    """The decision whether a node has rejoined the cluster."""

    joined: bool
    reason: str | None
    seen_by: list[str]
    # This is the leader that the voters agree on.
    leader: str | None


def _why_incomplete(name: str, view: View, window: float) -> str | None:
    """Return why a view does not cover the whole window without gaps, or None if it does."""
    if view["failures"]:
        return f"{name} did not respond to {view['failures']} of {view['samples']} requests within the window"
    # The time between the first and the last response can be slightly shorter than that between the requests.
    if view["samples"] < MINIMUM_SAMPLES or view["window"] < 0.9 * window:
        return (
            f"{name} was queried {view['samples']} times over {view['window']:.1f} s; "
            f"at least {MINIMUM_SAMPLES} over {window:g} s are needed"
        )
    return None


def _why_not_alive(name: str, view: View | None) -> str:
    """Explain why a voter does not count as alive."""
    if not view or not view["answers"]:
        reason = "did not respond"
    else:
        reason = "responds, but no other voter has received a new heartbeat from it"
    detail = view and view["error"]
    return f"{name} {reason}{f' ({detail})' if detail else ''}"


def required_other_voters(candidate: str, voters: t.Collection[str], minimum_voters: int | None = None) -> int:
    """Return how many of the `voters` must be alive without `candidate`.

    That is a quorum, or `minimum_voters` if the software needs fewer. With `minimum_voters`, the result never exceeds
    the number of other voters.
    """
    quorum = quorum_size(voters)
    return quorum if minimum_voters is None else min(minimum_voters, quorum, len(set(voters) - {candidate}))


def has_enough_voters(
    candidate: str,
    alive: t.Collection[str],
    voter_lists: t.Iterable[t.Collection[str]],
    minimum_voters: int | None = None,
) -> bool:
    """Return whether each voter list has enough `alive` members without `candidate`."""
    others = set(alive) - {candidate}
    return all(
        len(others & set(voters)) >= required_other_voters(candidate, voters, minimum_voters) for voters in voter_lists
    )


def may_stop(
    candidate: str,
    views: Views,
    voters: t.Sequence[str],
    window: float,
    leader_required: bool = True,
    expected_alive: t.Collection[str] = (),
    minimum_voters: int | None = None,
) -> StopVerdict:
    """Decide whether `candidate` may be stopped now without the cluster losing quorum.

    `views` covers all voters, including the candidate, over the last `window` seconds. A voter without a view does not
    count as alive. Other nodes may have views too, such as a leader that is not a voter.

    Pass `leader_required=False` to repair a problem that keeps the cluster from agreeing on a leader. Enough live
    voters are always required (see `required_other_voters`). `expected_alive` is only for check mode, and lists voters
    that count as alive without proof.
    """
    all_views: dict[str, View | None] = {**dict.fromkeys([*voters, candidate]), **views}
    state_without_candidate = evaluate_cluster(all_views, voters, voters, [candidate])
    current_state = evaluate_cluster(all_views, voters, voters)
    # Once it has stopped, the candidate can't confirm the heartbeats of other voters, so its view is normally ignored.
    # There are two exceptions. In check mode, it stands in for voters that a real run would have started by now. And if
    # one other voter is enough, there may be nobody else to confirm that voter.
    assumed_alive = (set(expected_alive) & set(voters)) - {candidate}
    is_alone = len(set(voters) - {candidate}) == 1 or minimum_voters == 1
    proof = current_state if assumed_alive or is_alone else state_without_candidate

    alive, evidence = [], []
    for name in voters:
        if name == candidate:
            continue
        view = all_views[name]
        if view is None or name not in proof["quorum"]["alive_ids"]:
            evidence.append(_why_not_alive(name, view))
            continue
        incomplete = _why_incomplete(name, view, window)
        if incomplete:
            evidence.append(incomplete)
            continue
        alive.append(name)
        witnesses = ", ".join(proof["nodes"][name]["seen_by"])
        evidence.append(
            f"{name} responds, its heartbeat was received by {witnesses}, it follows {view['leader_id'] or 'no leader'}"
        )

    problems = []
    needed = required_other_voters(candidate, voters, minimum_voters)
    evidence += [f"{name} would have been started by then" for name in sorted(assumed_alive)]
    if len({*alive, *assumed_alive}) < needed:
        rule = "a majority is" if minimum_voters is None else "the software needs"
        problems.append(
            f"without {candidate}, only {len(alive)} of {len(set(voters))} voters are proven alive, {rule} {needed}"
        )
    if leader_required:
        alive_views = [view for view in map(all_views.get, alive) if view]
        leaders = sorted({leader for view in alive_views for leader in view["leaders_seen"]})
        if not current_state["leader_agreed"]:
            problems.append(f"the voters do not agree on one leader: {describe_leaders(current_state)}")
        elif len(leaders) > 1:
            problems.append(f"the leader changed within the window: {', '.join(leaders)}")
    return {
        "allowed": not problems,
        "reason": "; ".join(problems) or None,
        "evidence": evidence,
        "alive": alive,
        "majority": needed,
        "leader": current_state["leader"] if current_state["leader_agreed"] else None,
    }


def active_voter_lists(voter_lists: t.Sequence[t.Sequence[str]], views: Views) -> t.Sequence[t.Sequence[str]]:
    """Return the voter lists that are still in use.

    Once all responding nodes report the first, that is the only one.
    """
    reported = [set(view["voter_node_ids"] or ()) for view in views.values() if view and view["answers"]]
    return voter_lists[:1] if reported and all(names == set(voter_lists[0]) for names in reported) else voter_lists


def may_stop_jointly(
    candidate: str,
    views: Views,
    voter_lists: t.Sequence[t.Sequence[str]],
    window: float,
    leader_required: bool = True,
    expected_alive: t.Collection[str] = (),
    minimum_voters: int | None = None,
) -> StopVerdict:
    """Apply `may_stop` during a change of voters, when each voter list in use must keep its quorum.

    This is Raft's joint consensus. In the result, `majority` refers to the first list, and `alive` covers all lists.
    """
    verdicts = [
        may_stop(candidate, views, voters, window, leader_required, expected_alive, minimum_voters)
        for voters in voter_lists
    ]
    reasons = dict.fromkeys(verdict["reason"] for verdict in verdicts if verdict["reason"])
    return {
        **verdicts[0],
        "allowed": all(verdict["allowed"] for verdict in verdicts),
        "reason": "; ".join(reasons) or None,
        "evidence": list(dict.fromkeys(line for verdict in verdicts for line in verdict["evidence"])),
        "alive": list(dict.fromkeys(name for verdict in verdicts for name in verdict["alive"])),
    }


def check_joined(
    node: str, views: Views, voters: t.Sequence[str], leader_required: bool = True, newly_listed: t.Collection[str] = ()
) -> JoinVerdict:
    """Decide whether the other nodes see `node` as a member of the cluster again after its start.

    `views` has the node's own view and those of other voters, all sampled after the start. A voter must also vote, be
    in the other voters' lists, and report the same leader as they do.

    Voters that are `newly_listed` in the hosts file join as ordinary members first, because no running voter knows them
    as voters yet. They are not checked as voters, and their views do not confirm other nodes.
    """
    established = [name for name in voters if name not in newly_listed]
    others = [name for name in established if name != node]
    state = evaluate_cluster(views, [node], established)
    own_view = views.get(node)
    seen_by = [name for name in state["nodes"][node]["seen_by"] if name in others]
    problems = []
    if not own_view or not own_view["answers"]:
        detail = f" ({own_view['error']})" if own_view and own_view["error"] else ""
        problems.append(f"{node} does not respond{detail}")
    if others and not seen_by:
        problems.append(f"no other voter has received a new heartbeat from {node}")
    if node in established and own_view and own_view["answers"]:
        reported_voters = {name: view["voter_node_ids"] for name, view in views.items() if view and name in seen_by}
        not_listing = [name for name, names in reported_voters.items() if names is not None and node not in names]
        if not_listing and len(not_listing) == len(seen_by):
            problems.append(f"{', '.join(not_listing)} does not list {node} as a voter")
        if leader_required and not state["leader_agreed"]:
            problems.append(
                f"{node} follows {own_view['leader_id'] or 'no leader'}, and the voters do not agree on a leader"
            )
        elif leader_required and own_view["leader_id"] != state["leader"]:
            problems.append(
                f"{node} follows {own_view['leader_id'] or 'no leader'}, but the others follow {state['leader']}"
            )
    return {
        "joined": not problems,
        "reason": "; ".join(problems) or None,
        "seen_by": seen_by,
        "leader": state["leader"] if state["leader_agreed"] else None,
    }
