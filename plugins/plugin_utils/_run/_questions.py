# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whom a run asks about the cluster, and what. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import LEADER_SECONDS, Peer, View
from .._base import _providers
from .._base._results import ObserveResult, observation_of
from .._base._settings import Settings
from .._diagnosis import _state
from .._hosts_file import _spelling
from .._node_files import _paths
from .._observation import _facts, _observation, _presence
from .._plan import _raft
from .._report._run_shapes import Questions, Setup
from . import _inputs, _pause
from ._shapes import SecondLook

# How many nodes ask the voters outside the scope. One of them is likely to reach them.
ASKERS = 3
# Seconds of the first look at each node. What is open then is found out by a few nodes for all.
FIRST_LOOK = 10.0


def prepare(
    text: bytes,
    source: str,
    settings: Settings,
    scope: t.Sequence[str],
    run: str = "",
    maintenance: t.Mapping[str, object] | None = None,
) -> Questions:
    """What to ask. Raises RunError.

    `scope`: the hosts of the play, of which the run may touch the members. `maintenance`: {node: `p2p_maintenance`}.
    """
    text = _spelling.corrected_file(text)[0]
    cluster = _inputs.read_cluster(_inputs.without_gone_hosts(text, source, settings).text, source, settings)
    plan = _inputs.make_plan(cluster, {}, _inputs.plan_settings(settings))
    members = _inputs.members(cluster)
    heard = [name for name in members if not _providers.managed(cluster["hosts"][name])]
    # The group of a provider also has machines that are gone.
    managed = set(members).difference(heard)
    scope = [name for name in scope if name in managed]
    voters = [name for name in cluster["voters"] if name in members]
    outside = [name for name in voters if name not in scope and name not in heard]
    # The present leader and the requested one are asked even if they are outside the limit or not members.
    leaders = [name for name in (cluster["preferred_leader"], settings["p2p_leader"]) if name and name not in scope]
    others = _inputs.endpoints([*outside, *heard, *leaders], cluster)
    return {
        "scope": scope,
        "expected": members,
        "watch": _observation.watchers(scope, cluster["voters"], run),
        "files": list(_paths.MANAGED),
        "candidates": plan["candidates"],
        "voters": voters,
        "voters_outside": outside,
        "heard": heard,
        "leaders_outside": leaders,
        "others": others,
        "askers": ([name for name in voters if name in scope] + scope)[:ASKERS] if others else [],
        "in_maintenance": list(_pause.in_maintenance(cluster, maintenance or {})[0]),
    }


def with_asked_voters(
    observed: t.Mapping[str, ObserveResult], asked: t.Sequence[ObserveResult]
) -> dict[str, ObserveResult]:
    """Return the results of the first check, with the voters that were asked over SSH among the `others` of one node.

    From then on, it makes no difference how a voter outside the limit was asked.
    """
    views = {item["item"]: _inputs.view_of(item) for item in asked if not item.get("skipped")}
    holder = next(iter(_inputs.observations(observed)), None)
    if not holder or not any(views.values()):
        return dict(observed)
    observation = observed[holder]["observation"]
    others = _with_later_views(observation["others"], views)
    return {**observed, holder: {**observed[holder], "observation": {**observation, "others": others}}}


def _with_later_views(
    first: t.Mapping[str, View | None] | None, later: t.Mapping[str, View | None] | None
) -> dict[str, View | None]:
    """Return the views of both checks. What the first one proved about a node stays."""
    merged = dict(first or {})
    for name, view in (later or {}).items():
        merged[name] = _later_view(merged.get(name), view) if view else merged.get(name)
    return merged


def views_outside(
    setup: Questions, observed: t.Mapping[str, ObserveResult], asked: t.Sequence[ObserveResult] = ()
) -> dict[str, View | None]:
    """The views of voters outside the scope, and of nodes that are only `heard` by others.

    `observed`: the results of the observed nodes, which asked the others. `asked`: the results of asking the voters
    themselves. A voter that did not answer has None. A node that is only `heard` is left out then, as it may just be
    out of reach.
    """
    answers = [item["others"] for item in _inputs.observations(observed).values() if item["others"]]
    answers += [{item["item"]: _inputs.view_of(item)} for item in asked if not item.get("skipped")]
    found: dict[str, View | None] = {}
    for name in [*setup["voters_outside"], *setup["heard"]]:
        views = [view for answer in answers if (view := answer.get(name))]
        found[name] = next((view for view in views if view["answers"]), views[0] if views else None)
    return {name: view for name, view in found.items() if name not in setup["heard"] or (view and view["answers"])}


def with_watch(observed: t.Mapping[str, ObserveResult], watched: ObserveResult | None) -> dict[str, ObserveResult]:
    """The results of the first look, with what the nodes said when the cluster was watched after it."""
    seen = observation_of(watched)
    if not seen:
        return dict(observed)
    asked, found = seen["node_id"], dict(observed)
    for name, view in {**seen["others"], asked: seen["view"]}.items():
        first = observation_of(found.get(name))
        if first and view:
            found[name] = {**found[name], "observation": {**first, "view": _later_view(first["view"], view)}}
    own = observation_of(found.get(asked))
    if own:
        others, unexpected = (
            _with_later_views(own["others"], seen["others"]),
            {**own["unexpected"], **seen["unexpected"]},
        )
        found[asked] = {**found[asked], "observation": {**own, "others": others, "unexpected": unexpected}}
    return found


def _later_view(first: View | None, later: View) -> View:
    """What a node reported in both looks. If it answered in one of them, that one counts."""
    if first is None or (later["answers"] and not first["answers"]):
        return later
    if not later["answers"]:
        return first if first["answers"] or first["window"] > later["window"] else later
    heard = {name for view in (first, later) for name, peer in view["peers"].items() if peer["moved"]}
    peers: dict[str, Peer] = {
        name: {**peer, "moved": name in heard, "silent": name not in heard and peer["silent"]}
        for name, peer in {**first["peers"], **later["peers"]}.items()
    }
    return {
        **first,
        "peers": peers,
        "roles_seen": list(dict.fromkeys([*first["roles_seen"], *later["roles_seen"]])),
        "leaders_seen": list(dict.fromkeys([*first["leaders_seen"], *later["leaders_seen"]])),
        # The later look knows these better.
        "window": later["window"],
        "role": later["role"],
        "leader_id": later["leader_id"],
        "leader_for": later["leader_for"],
        "term": later["term"],
        "voting": later["voting"],
        "election_fault": later["election_fault"],
        "state_lost": later["state_lost"],
    }


def leader_in_doubt(setup: Setup, views: t.Mapping[str, View | None]) -> bool:
    """Whether the views leave open who leads, so that the cluster has to be watched again."""
    seen, state = _state.views_and_state(views, None, setup["expected"], setup["voters"])
    return _state.in_doubt(state, seen) and not _stays_without_leader(_state.answering(seen))


def _stays_without_leader(views: t.Mapping[str, View]) -> bool:
    """Return whether no node leads and no election will change that: RingRift's orchestrator does not fail over."""
    responses = list(views.items())
    if not _facts.runs_field({}, views) or any(_presence.has_led(view) for view in views.values()):
        return False
    unasked = _presence.named_leaders(responses) - views.keys()
    return not any(_presence.of(name, responses) in _presence.MAY_LEAD for name in unasked)


def raft_explains_leaders(setup: Setup, observed: t.Mapping[str, ObserveResult]) -> bool:
    """Return whether Raft can elect a leader. Watching the leaders for longer would not change the repair then."""
    return _raft.has_quorum(setup["voters"], _inputs.observations(observed))


def second_look(text: bytes, source: str, setup: Setup, views: t.Mapping[str, View | None]) -> SecondLook:
    """How `cluster_health` is to find out who leads. Raises RunError."""
    answering = _state.answering(views)
    have_led = [name for name, view in answering.items() if "leader" in view["roles_seen"]]
    settings = setup["settings"]
    seconds = min(float(settings["p2p_window"]), LEADER_SECONDS)
    answering_in_scope = answering.keys() & setup["scope"]
    able = [name for name in (*setup["voters"], *setup["scope"]) if name in answering_in_scope]
    cluster = _inputs.read_cluster(text, source, settings)
    return {
        "asked": next(iter(able), setup["scope"][0]),
        "endpoints": _inputs.endpoints(dict.fromkeys([*setup["voters"], *have_led]), cluster),
        "seconds": seconds,
        "timeout": min(float(settings["p2p_timeout"]), 3 * seconds),
    }
