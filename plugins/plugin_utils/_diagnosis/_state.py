# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the nodes' views say together about the cluster, and whether they have to be asked again. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster import view as _view
from ...module_utils._cluster.view import ReachedState, State, View
from .._observation._facts import Views, has_heard


def views_and_state(
    views: Views,
    second_look: ReachedState | None,
    members: t.Sequence[str],
    voters: t.Sequence[str],
    lost: t.Sequence[str] = (),
) -> tuple[dict[str, View | None], State]:
    """The views and the state of the cluster.

    `second_look`: what `cluster_health` returned if the first views left open who leads. It replaces what they report
    about the leader.
    """
    found = {name: _view.over_window(view) for name, view in views.items()}
    for name, node in (second_look["nodes"] if second_look else {}).items():
        view, role, leader = found.get(name), node["role"], node["leader_id"]
        if view and node["answers"]:
            found[name] = {
                **view,
                "roles_seen": [role] if role else [],
                "leaders_seen": [leader] if leader else [],
                "role": role,
                "leader_id": leader,
                "term": node["term"],
            }
    state = _view.judge(found, members, voters, lost)
    if second_look and not second_look["reached"] and len(second_look["leaders_seen"]) > 1:
        # Two leaders take turns, so none is agreed on, even if all nodes name the same one now.
        return found, {**state, "leader_agreed": False, "leaders_seen": second_look["leaders_seen"]}
    return found, _with_leader_out_of_reach(_with_only_witness(state, members, set(lost)), answering(found))


def _with_only_witness(state: State, members: t.Sequence[str], lost: t.Container[str]) -> State:
    """The state with the only node that answers as connected, if it sees others: nobody else can tell."""
    answering = [name for name, node in state["nodes"].items() if node["answers"] and name not in lost]
    sees_others = any(node["seen_by"] == answering for node in state["nodes"].values())
    if len(answering) != 1 or not sees_others or answering[0] not in state["missing"]:
        return state
    own = state["nodes"][answering[0]].copy()
    own["connected"] = True
    nodes = {**state["nodes"], answering[0]: own}
    connected = [name for name in members if nodes[name]["connected"]]
    missing = [name for name in state["missing"] if name not in answering]
    return {**state, "nodes": nodes, "connected": len(connected), "connected_ids": connected, "missing": missing}


def _with_leader_out_of_reach(state: State, answers: t.Mapping[str, View]) -> State:
    """The state with the leader as agreed on, if all voters name it, and only the run gets no answer from it.

    The guard is stricter, because a leader that was just stopped looks the same.
    """
    node = state["nodes"].get(state["leader"] or "")
    claimed = any(view["role"] == "leader" for name, view in answers.items() if name != state["leader"])
    agreed = state["leader_agreed"] or bool(node and node["connected"] and not node["answers"] and not claimed)
    return {**state, "leader_agreed": agreed}


def in_doubt(state: State, views: Views) -> bool:
    """Whether a second look is needed, because the nodes saw anything but one leader for the whole window.

    There may just have been an election. If all have said the same for LEADER_SECONDS since, it is over. If two nodes
    have led for as long, there was none.
    """
    answers = answering(views)
    if not state["quorum"]["ok"] or _leader_out_of_reach(state, answers):
        return False
    claiming = [name for name, view in answers.items() if "leader" in view["roles_seen"]]
    asked = [answers[name] for name in {*claiming, *state["quorum"]["alive_ids"]} if name in answers]
    # The time between the first and last answer can be a little shorter than that between the questions.
    lasting = [view for view in asked if view["leader_for"] >= 0.9 * _view.LEADER_SECONDS]
    if asked and (len(lasting) == len(asked) or sum(view["role"] == "leader" for view in lasting) > 1):
        return False
    terms = {answers[name]["term"] for name in state["quorum"]["alive_ids"] if name in answers} - {None}
    return not state["leader_agreed"] or len(claiming) > 1 or len(terms) > 1


def answering(views: Views) -> dict[str, View]:
    """The views of the nodes that answer."""
    return {name: view for name, view in views.items() if view and view["answers"]}


def _leader_out_of_reach(state: State, answers: t.Mapping[str, View]) -> bool:
    """Whether the leader does not answer the run, although other nodes see its heartbeat move."""
    leader = state["leader"] or ""
    return leader not in answers and any(has_heard(view, leader) for view in answers.values())
