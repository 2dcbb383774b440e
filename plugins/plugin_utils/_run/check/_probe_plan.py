# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which nodes a run queries about the cluster and what it asks for, and merge their responses. Pure."""

import typing as t

from ....module_utils._cluster.view import LEADER_STABLE_SECONDS, PeerStatus, View
from ..._base import _providers
from ..._base._request import Request
from ..._base._settings import Settings
from ..._base._task_results import ObserveResult, observation_of
from ..._desired import _paths
from ..._diagnosis import _cluster_state
from ..._facts import _presence, _validation
from ..._hosts_file import _spelling
from ..._records._run_types import ProbePlan, RunSetup
from ..._topology import _leader_succession, _raft, _reachability
from .._types import LeaderCheckOptions
from ..request import _inputs, _pause

# How many nodes query the voters outside the scope. At least one of them is likely to reach those voters.
MAX_QUERYING_NODES = 3
_REPAIR = Request()
# The duration of the first check of each node. A few nodes then resolve what is still unknown for the whole cluster.
FIRST_CHECK_SECONDS = 10.0


def plan_probes(
    text: bytes,
    source: str,
    settings: Settings,
    scope: t.Sequence[str],
    run: str = "",
    maintenance: t.Mapping[str, object] | None = None,
    request: Request = _REPAIR,
) -> ProbePlan:
    """Return what to probe on which nodes. Raises RunError.

    `scope` lists the hosts of the play, of which the run may only change cluster members. `maintenance` has each node's
    `p2p_maintenance`.
    """
    text = _spelling.correct_file(text)[0]
    cluster = _inputs.read_cluster(
        _inputs.remove_gone_hosts(text, source, request.for_members.gone).text, source, settings
    )
    plan = _inputs.make_plan(cluster, {}, _inputs.plan_settings(settings))
    members = _inputs.members(cluster)
    unmanaged = [name for name in members if not _providers.is_managed(cluster["hosts"][name])]
    # A provider's group also contains machines that no longer exist.
    managed = set(members).difference(unmanaged)
    scope = [name for name in scope if name in managed]
    voters = [name for name in cluster["voters"] if name in members]
    outside = [name for name in voters if name not in scope and name not in unmanaged]
    # The current leader and the requested one are queried even if they are outside the limit or not members.
    leaders = [name for name in (cluster["preferred_leader"], request.leader) if name and name not in scope]
    others = _inputs.endpoints([*outside, *unmanaged, *leaders], cluster)
    hosts = cluster["hosts"]
    coordinators = [
        name for name in members if hosts[name]["coordinator"] or "coordinator" in (hosts[name]["role"] or "")
    ]
    may_lead = filter(None, [cluster["preferred_leader"], request.leader, *coordinators, *voters])
    return {
        "scope": scope,
        "expected": members,
        "watch": _validation.select_observers(scope, cluster["voters"], run),
        "files": list(_paths.MANAGED),
        "candidates": plan["candidates"],
        "public_addresses": {name: _reachability.public_address(hosts[name]) for name in scope},
        "voters": voters,
        "voters_outside": outside,
        "heard": unmanaged,
        "leaders_outside": leaders,
        "others": others,
        "askers": ([name for name in voters if name in scope] + scope)[:MAX_QUERYING_NODES] if others else [],
        "possible_leaders": _inputs.endpoints(may_lead, cluster),
        "in_maintenance": list(_pause.in_maintenance(cluster, maintenance or {})[0]),
    }


def with_outside_voters(
    observed: t.Mapping[str, ObserveResult], voter_results: t.Sequence[ObserveResult]
) -> dict[str, ObserveResult]:
    """Return the check results, with the voters that were queried over SSH added to the `others` of one node.

    From then on, it makes no difference how a voter outside the limit was queried.
    """
    views = {result["item"]: _inputs.view_of(result) for result in voter_results if not result.get("skipped")}
    holder = next(iter(_inputs.observations(observed)), None)
    if not holder or not any(views.values()):
        return dict(observed)
    observation = observed[holder]["observation"].copy()
    observation["others"] = _merge_views_by_node(observation["others"], views)
    for voter in filter(None, map(observation_of, voter_results)):
        observation["self_reports"] = {**voter["self_reports"], **observation["self_reports"]}
    return {**observed, holder: {**observed[holder], "observation": observation}}


def _merge_views_by_node(
    first: t.Mapping[str, View | None] | None, later: t.Mapping[str, View | None] | None
) -> dict[str, View | None]:
    """Merge the views of two checks. What the first one proved about a node is kept."""
    merged = dict(first or {})
    for name, view in (later or {}).items():
        merged[name] = _merge_views(merged.get(name), view) if view else merged.get(name)
    return merged


def views_outside(
    setup: ProbePlan, observed: t.Mapping[str, ObserveResult], voter_results: t.Sequence[ObserveResult] = ()
) -> dict[str, View | None]:
    """Return the views of voters outside the scope, and of unmanaged nodes.

    `observed` has the results of the checked nodes, which queried the others over HTTP. `voter_results` has the results
    of querying the voters over SSH. A voter without any view has None. An unmanaged node that did not respond is
    omitted, because it may just be out of reach.
    """
    reports = [
        observation["others"] for observation in _inputs.observations(observed).values() if observation["others"]
    ]
    reports += [{result["item"]: _inputs.view_of(result)} for result in voter_results if not result.get("skipped")]
    best_views: dict[str, View | None] = {}
    for name in [*setup["voters_outside"], *setup["heard"]]:
        views = [view for report in reports if (view := report.get(name))]
        best_views[name] = next((view for view in views if view["answers"]), views[0] if views else None)
    return {name: view for name, view in best_views.items() if name not in setup["heard"] or (view and view["answers"])}


def with_heartbeat_wait(
    observed: t.Mapping[str, ObserveResult], wait_result: ObserveResult | None
) -> dict[str, ObserveResult]:
    """Return the results of the first check, updated with what the nodes reported during the heartbeat wait."""
    later = observation_of(wait_result)
    if not later:
        return dict(observed)
    querying_node, merged = later["node_id"], dict(observed)
    for name, view in {**later["others"], querying_node: later["view"]}.items():
        first = observation_of(merged.get(name))
        if first and view:
            merged[name] = {**merged[name], "observation": {**first, "view": _merge_views(first["view"], view)}}
    observation = observation_of(merged.get(querying_node))
    if observation:
        others, unexpected = (
            _merge_views_by_node(observation["others"], later["others"]),
            {**observation["unexpected"], **later["unexpected"]},
        )
        stalls = {name: [*observation["stalls"].get(name, ()), *seconds] for name, seconds in later["stalls"].items()}
        stalls = {**observation["stalls"], **stalls}
        observation = {**observation, "others": others, "unexpected": unexpected, "stalls": stalls}
        observation["work_queues"] = {**later["work_queues"], **observation["work_queues"]}
        observation["leader_models"] = {**later["leader_models"], **observation["leader_models"]}
        failed = {name: report for name, report in later["self_reports"].items() if report["queue_error"]}
        observation["self_reports"] = {**observation["self_reports"], **failed}
        merged[querying_node] = {**merged[querying_node], "observation": observation}
    return merged


def _merge_views(first: View | None, later: View) -> View:
    """Merge a node's views from two checks. If it responded in only one of them, that view is used."""
    if first is None or (later["answers"] and not first["answers"]):
        return later
    if not later["answers"]:
        return first if first["answers"] or first["window"] > later["window"] else later
    with_heartbeat = {name for view in (first, later) for name, peer in view["peers"].items() if peer["moved"]}
    with_heartbeat.update(name for name in later["peers"] if _has_heartbeat_in_between(name, first, later))
    peers: dict[str, PeerStatus] = {
        name: {**peer, "moved": name in with_heartbeat, "silent": name not in with_heartbeat and peer["silent"]}
        for name, peer in {**first["peers"], **later["peers"]}.items()
    }
    return {
        **first,
        "peers": peers,
        "roles_seen": list(dict.fromkeys([*first["roles_seen"], *later["roles_seen"]])),
        "leaders_seen": list(dict.fromkeys([*first["leaders_seen"], *later["leaders_seen"]])),
        # The later check has more recent values for these.
        "window": later["window"],
        "role": later["role"],
        "leader_id": later["leader_id"],
        "leader_for": later["leader_for"],
    }


def _has_heartbeat_in_between(name: str, first: View, later: View) -> bool:
    """Return whether a peer's heartbeat arrived between two checks, or was hidden from the first by a cached status."""
    ages = [view["peers"][name].get("quiet_for") if name in view["peers"] else None for view in (first, later)]
    if ages[0] is None or ages[1] is None:
        return False
    # It has to be newer than both the known one and the start of the first check, because old copies keep arriving.
    return ages[1] < min(ages[0], first["window"]) + later["window"]


def leader_in_doubt(setup: RunSetup, views: t.Mapping[str, View | None]) -> bool:
    """Return whether the views do not identify the leader, so that the cluster has to be monitored."""
    all_views, state = _cluster_state.views_and_state(views, None, setup["expected"], setup["voters"])
    return _cluster_state.needs_second_check(state, all_views) and not _stays_without_leader(
        _cluster_state.responses_by_node(all_views)
    )


def _stays_without_leader(views: t.Mapping[str, View]) -> bool:
    """Return whether no node leads and no election will change that: RingRift's orchestrator does not fail over."""
    responses = list(views.items())
    if not views or any(_presence.has_led(view) for view in views.values()):
        return False
    not_queried = _presence.reported_leaders(responses) - views.keys()
    return not any(_presence.presence_of(name, responses) in _presence.MAY_LEAD for name in not_queried)


def raft_explains_leaders(setup: RunSetup, observed: t.Mapping[str, ObserveResult]) -> bool:
    """Return whether Raft can elect a leader. Watching the leaders for longer would not change the repair then."""
    return _raft.has_quorum(setup["voters"], _inputs.observations(observed))


def settings_explain_leaders(
    setup: RunSetup, observed: t.Mapping[str, ObserveResult], views: t.Mapping[str, View | None]
) -> bool:
    """Return whether several nodes lead, and each managed one runs as a coordinator. No election resolves that.

    All must have led throughout the check. Otherwise the diagnosis would blame the voters that follow one of them.
    """
    leaders = {name: view for name, view in _cluster_state.responses_by_node(views).items() if _presence.has_led(view)}
    if len(leaders) < 2 or any(view["roles_seen"] != ["leader"] for view in leaders.values()):
        return False
    managed = [observation_of(observed.get(name)) for name in leaders if name not in setup["heard"]]
    return bool(managed) and all(node and _leader_succession.runs_as_coordinator(node) for node in managed)


def plan_leader_check(
    text: bytes, source: str, setup: RunSetup, views: t.Mapping[str, View | None]
) -> LeaderCheckOptions:
    """Plan how `cluster_health` should identify the leader. Raises RunError."""
    responding = _cluster_state.responses_by_node(views)
    have_led = [name for name, view in responding.items() if "leader" in view["roles_seen"]]
    settings = setup["settings"]
    seconds = min(float(settings["p2p_window"]), LEADER_STABLE_SECONDS)
    responding_in_scope = responding.keys() & setup["scope"]
    candidates = [name for name in (*setup["voters"], *setup["scope"]) if name in responding_in_scope]
    cluster = _inputs.read_cluster(text, source, settings)
    named = {leader for view in responding.values() for leader in view["leaders_seen"]}
    # RingRift's orchestrator holds no election beside a working leader. A voter that names none is only in a long gap.
    is_gap = len(have_led) == 1 and named == set(have_led)
    return {
        "asked": next(iter(candidates), setup["scope"][0]),
        "endpoints": _inputs.endpoints(dict.fromkeys([*setup["voters"], *have_led]), cluster),
        "seconds": seconds,
        "stable_for": 0.0 if is_gap else seconds,
        "timeout": min(float(settings["p2p_timeout"]), 3 * seconds),
    }
