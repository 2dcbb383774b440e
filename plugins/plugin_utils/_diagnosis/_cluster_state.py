# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Combine the views of all nodes into the state of the cluster, and decide whether a second check is needed.

All functions are pure.
"""

import typing as t

from ...module_utils._cluster import view as _view
from ...module_utils._cluster.view import ClusterState, StabilityResult, View
from .._facts._facts import Views, has_heartbeat


def views_and_state(
    views: Views,
    second_check: StabilityResult | None,
    members: t.Sequence[str],
    voters: t.Sequence[str],
    lost: t.Sequence[str] = (),
) -> tuple[dict[str, View | None], ClusterState]:
    """Return the views and the state of the cluster.

    `second_check` is the result of `cluster_health`, if the first views left it unclear who leads. It overrides what
    they report about the leader.
    """
    merged = {name: _view.with_window_leader(view) for name, view in views.items()}
    for name, node in (second_check["nodes"] if second_check else {}).items():
        view, role, leader = merged.get(name), node["role"], node["leader_id"]
        if view and node["answers"]:
            merged[name] = {
                **view,
                "roles_seen": [role] if role else [],
                "leaders_seen": [leader] if leader else [],
                "role": role,
                "leader_id": leader,
            }
    state = _view.evaluate_cluster(merged, members, voters, lost)
    if second_check and not second_check["reached"] and len(second_check["leaders_seen"]) > 1:
        # Two leaders take turns, so there is no agreement, even if all nodes report the same one right now.
        return merged, {**state, "leader_agreed": False, "leaders_seen": second_check["leaders_seen"]}
    return merged, _with_unreachable_leader(_with_only_witness(state, members, set(lost)), merged)


def _with_only_witness(state: ClusterState, members: t.Sequence[str], lost: t.Container[str]) -> ClusterState:
    """Count the only responding node as connected if it receives heartbeats, because no other node can confirm it."""
    responding = [name for name, node in state["nodes"].items() if node["answers"] and name not in lost]
    sees_others = any(node["seen_by"] == responding for node in state["nodes"].values())
    if len(responding) != 1 or not sees_others or responding[0] not in state["missing"]:
        return state
    witness = state["nodes"][responding[0]].copy()
    witness["connected"] = True
    nodes = {**state["nodes"], responding[0]: witness}
    connected = [name for name in members if nodes[name]["connected"]]
    missing = [name for name in state["missing"] if name not in responding]
    return {**state, "nodes": nodes, "connected": len(connected), "connected_ids": connected, "missing": missing}


def _with_unreachable_leader(state: ClusterState, views: Views) -> ClusterState:
    """Count the leader as agreed if all voters report it, and only the run gets no valid response from it.

    The guard is stricter, because a leader that was just stopped looks the same.
    """
    leader = state["leader"] or ""
    node = state["nodes"].get(leader)
    claimed = any(view["role"] == "leader" for name, view in responses_by_node(views).items() if name != leader)
    # A node whose response is invalid does not count as connected, but its heartbeats show that it runs.
    is_running = node is not None and (node["connected"] or bool(node["seen_by"] and views.get(leader) is None))
    agreed = state["leader_agreed"] or bool(node and is_running and not node["answers"] and not claimed)
    return {**state, "leader_agreed": agreed}


def needs_second_check(state: ClusterState, views: Views) -> bool:
    """Return whether a second check is needed, because the nodes did not all see one leader for the whole window.

    There may just have been an election. It is over if all nodes have since reported the same leader for
    LEADER_STABLE_SECONDS. If two nodes have both led for that long, it was not an election.
    """
    responses = responses_by_node(views)
    if not state["quorum"]["ok"] or _is_leader_unreachable(state, responses):
        return False
    claiming = [name for name, view in responses.items() if "leader" in view["roles_seen"]]
    relevant = [responses[name] for name in {*claiming, *state["quorum"]["alive_ids"]} if name in responses]
    # The time between the first and the last response can be slightly shorter than that between the requests.
    stable = [view for view in relevant if view["leader_for"] >= 0.9 * _view.LEADER_STABLE_SECONDS]
    if relevant and (len(stable) == len(relevant) or sum(view["role"] == "leader" for view in stable) > 1):
        return False
    return not state["leader_agreed"] or len(claiming) > 1


def responses_by_node(views: Views) -> dict[str, View]:
    """Return the views of the nodes that respond."""
    return {name: view for name, view in views.items() if view and view["answers"]}


def _is_leader_unreachable(state: ClusterState, responses: t.Mapping[str, View]) -> bool:
    """Return whether the leader does not respond to the run, although other nodes receive its heartbeats."""
    leader = state["leader"] or ""
    return leader not in responses and any(has_heartbeat(view, leader) for view in responses.values())


def without_cluster(state: ClusterState) -> ClusterState:
    """Return the state of machines that only train. None is expected to connect, so no quorum or leader is missing."""
    empty = without_skipped(state, state["nodes"])
    return {**empty, "quorum": {**state["quorum"], "majority": 0, "ok": True}, "leader_agreed": True}


def without_skipped(state: ClusterState, skipped: t.Container[str]) -> ClusterState:
    """Return the state without the `skipped` nodes among the expected ones.

    Quorum still counts all voters, and `nodes` still has all nodes.
    """
    connected = [name for name in state["connected_ids"] if name not in skipped]
    missing = [name for name in state["missing"] if name not in skipped]
    return {
        **state,
        "expected": len(connected) + len(missing),
        "connected": len(connected),
        "connected_ids": connected,
        "missing": missing,
    }
