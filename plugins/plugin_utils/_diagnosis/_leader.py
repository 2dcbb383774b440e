# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the nodes agree on the leader, and that the right node can lead.

All functions are pure.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import ClusterState, View
from ...module_utils._observation.schema import Observation
from ...module_utils._starts.mechanisms import COORDINATOR_VARIABLE
from .._base import _text
from .._base._host import Host
from .._findings import _catalogue, _findings
from .._findings._catalogue import Code, Trait
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._observation import _presence
from .._observation._facts import (
    DOTENV_FILES,
    Observations,
    Views,
    coordinator_settings,
    is_upstream,
    unknown_preferred_leader,
)
from .._plan import _leader_succession, _raft
from .._plan._types import ClusterPlan
from . import _cluster_state, _machine, _recurring_errors, _unmanaged_leader

# A node that was forced to lead this often in the last minutes is a second leader, even if it follows right now.
MIN_FORCED = 3
LEADER_NOT_NAMED = "One node leads, but some voters report no leader"
KEEPS_LEADING = "Something keeps forcing the node to lead"
TAKES_OVER = "The node keeps making itself a second leader"
# RingRift's orchestrator logs this when it considers itself the designated leader, and takes the role back.
_TAKEOVER_MESSAGE = r"\[LeaderMaintenance\] Refreshed leadership"


def check_coordinator(
    node: str, observation: Observation, host: Host, plan: ClusterPlan, cluster: Cluster
) -> list[Finding]:
    """Check that the coordinator variable is set on the planned coordinator, and on no other node.

    No node needs the variable while an unmanaged preferred leader leads.
    """
    declared, preferred_leader = coordinator_settings(observation), cluster["preferred_leader"]
    if plan["nodes"][node]["coordinator"]:
        # Some versions ignore the variable in these files, so it may have no effect there.
        revision_time = observation["orchestrator"]["revision_time"]
        effective = [
            setting
            for setting in declared
            if revision_time is not None or setting["location"].rpartition("/")[2] not in DOTENV_FILES
        ]
        if not is_upstream(observation) or effective:
            return []
        if preferred_leader == node:
            evidence = [
                f"it is the preferred leader but does not lead; it needs {COORDINATOR_VARIABLE}=true and a restart"
            ]
            return (
                []
                if _leader_succession.has_taken_over(observation)
                else [_findings.make("COORDINATOR_ENV", node, evidence)]
            )
        evidence = [f"it is the coordinator, but no setting on the node reliably sets {COORDINATOR_VARIABLE}=true"]
        return [_findings.make("COORDINATOR_ENV", node, evidence)]
    matters = is_upstream(observation) or host["discrete_gpu"]
    if not declared or not matters or _may_coordinate(host, plan, cluster):
        return []
    evidence = []
    for setting in declared:
        line = f":{setting['line']}" if setting["line"] else ""
        evidence.append(f"{setting['location']}{line} sets {COORDINATOR_VARIABLE}={setting['value']}")
    return [_findings.make("COORDINATOR_ENV", node, evidence)]


def check_forced_leader(
    node: str, observation: Observation, host: Host, plan: ClusterPlan, cluster: Cluster
) -> list[Finding]:
    """Return a finding if a node other than the coordinator has the forced-leader flag, and so keeps taking over."""
    should_lead = plan["nodes"][node]["coordinator"] or cluster["preferred_leader"] == node
    if should_lead or _may_coordinate(host, plan, cluster):
        return []
    if observation["forced_leader"]:
        return [_findings.make("LEADER_FORCED", node, ["its /status reports forced_leader_override"])]
    # The flag may expire within seconds, so a check often misses it.
    started_at = observation["running"]["started_at"] or 0.0
    forced = [moment for moment in observation["journal"]["forced"] if moment >= started_at]
    if len(forced) < MIN_FORCED:
        return _repeated_takeovers(node, observation, plan)
    evidence = [f"its log shows {len(forced)} requests to /election/force_leader in the last five minutes"]
    remedy = "Stop the script or cron line that sends these requests. The log has its address."
    finding = _findings.make("LEADER_FORCED", node, evidence, severity="medium", summary=KEEPS_LEADING, remedy=remedy)
    return [_findings.requiring_operator(finding, _machine.log_command(observation) or "")]


def _repeated_takeovers(node: str, observation: Observation, plan: ClusterPlan) -> list[Finding]:
    """Return a finding if the node takes over between checks, unless the run repairs a cause of that."""
    evidence, view = _recurring_errors.related_entry(observation, _TAKEOVER_MESSAGE), observation["view"]
    is_astray = view is not None and view["roles_seen"] == ["leader"]
    is_repaired = is_astray or plan["nodes"][node]["steps_down"] or coordinator_settings(observation)
    if not evidence or is_repaired or plan["leader"] in (None, node):
        return []
    remedy = (
        "Restart its orchestrator. If that does not help, update its code: old revisions make the first voter lead."
    )
    finding = _findings.make("LEADER_FORCED", node, evidence, summary=TAKES_OVER, remedy=remedy)
    return [_findings.requiring_operator(finding, _catalogue.RESTART_NODE)]


def _may_coordinate(host: Host, plan: ClusterPlan, cluster: Cluster) -> bool:
    """Return whether the node is a declared coordinator while no other node can lead."""
    planned = plan["coordinator"] or plan["leader"]
    return bool(cluster["preferred_leader"] and host["coordinator"] and not planned)


def check_preferred_leader(observations: Observations, cluster: Cluster) -> list[Finding]:
    """Return a finding if the preferred leader is not in the hosts file and no node sees it."""
    name = unknown_preferred_leader(cluster, observations) if observations else None
    if not name:
        return []
    return [_findings.make("LEADER_UNKNOWN", None, [f"{cluster['source']}: preferred_leader: {name}"])]


def check_agreement(
    state: ClusterState,
    views: Views,
    cluster: Cluster,
    plan: ClusterPlan,
    observations: Observations,
    nodes_by_code: t.Mapping[Code, t.Collection[str]],
    outside_limit: t.Collection[str],
) -> list[Finding]:
    """Return the findings about leadership, for the cluster and for the nodes that cause a disagreement.

    `nodes_by_code` has the nodes with a finding of each code.
    """
    leader, responses = plan["leader"] or plan["coordinator"], _cluster_state.responses_by_node(views)
    without_raft = [name for name, planned in plan["nodes"].items() if planned["without_raft"]]
    raft_evidence = f"Raft is enabled and sometimes elects a second leader besides {leader}"
    findings = [_findings.make("RAFT_ELECTS", name, [raft_evidence]) for name in without_raft]
    manual = _unmanaged_leader.find(cluster, plan, observations, outside_limit)
    if manual or not state["quorum"]["ok"]:
        # A restart would not make any node agree.
        return findings + manual
    forced = sorted(nodes_by_code.get("LEADER_FORCED") or ())
    involved = {*cluster["voters"], *state["leaders_seen"], *filter(None, [leader])}
    repaired = {
        *(nodes_by_code.get("COORDINATOR_ENV") or ()),
        *involved.intersection(nodes_by_code.get("RESTART_PENDING") or ()),
    }
    repaired.update(name for name in nodes_by_code.get("CONFIG_DRIFT") or () if plan["nodes"][name]["steps_down"])
    if leader and leader in observations and is_upstream(observations[leader]):
        # It leads again as soon as it is back.
        repaired.update(leader for code in Trait.RECOVERABLE.codes if leader in nodes_by_code.get(code, ()))
    with_raft = _raft.raft_voters(cluster["voters"], observations)
    claims_by_raft = any(
        responses[name]["role"] == "leader" for name in with_raft if name in responses and name != leader
    )
    raft_may_elect = claims_by_raft or len(with_raft) >= state["quorum"]["majority"]
    # Followers switch to the right leader by themselves once the cause is gone.
    cause_known = bool(without_raft) or (bool(plan["leader"]) and leader in repaired)
    # For a forced leader or Raft, a restart alone changes nothing.
    explained = {*repaired, *forced, *(with_raft if raft_may_elect else ())}
    dissenters = {
        name: reason
        for name, reason in _disagreeing(responses, cluster, plan, observations).items()
        if name not in explained and not cause_known
    }
    findings += [_findings.make("LEADER_ASTRAY", name, [reason]) for name, reason in sorted(dissenters.items())]
    if state["leader_agreed"]:
        return findings
    evidence = [f"leaders that the nodes report: {', '.join(map(str, state['leaders_seen'])) or 'none'}"]
    leaderless = [name for name in cluster["voters"] if name in responses and not responses[name]["leader_id"]]
    if leaderless and len(state["leaders_seen"]) == 1:
        evidence.append(f"voters that name no leader: {_text.join_names(leaderless, 12)}")
        for name in filter(observations.__contains__, leaderless):
            evidence += [f"{name} {line}" for line in _recurring_errors.related_entry(observations[name], "leader")]
    if forced:
        evidence.append(f"nodes with the forced-leader flag: {_text.join_names(forced, 12)}")
    if without_raft:
        evidence.append(
            f"{raft_evidence}. `stabilize` disables it on {_text.join_names(without_raft, 12)}, one at a time. "
            "Expect two leaders until the last of them has restarted"
        )
    elif raft_may_elect:
        known = _raft.known_raft_voters(cluster["voters"], observations)
        evidence.append(f"Raft runs on {_text.join_names(known, 12)}, and may elect a leader besides the coordinator")
    if findings or repaired or forced:
        names = sorted({*dissenters, *repaired})
        evidence += [f"nodes to restart, one at a time: {_text.join_names(names, 12)}"] if names else []
        presences = (
            _presence.presence_of(name, list(responses.items())) for name in (*responses, *state["leaders_seen"])
        )
        summary = None if any(presence in _presence.MAY_LEAD for presence in presences) else "No node acts as leader"
        return [*findings, _findings.make("LEADER_DISAGREEMENT", None, evidence, summary=summary)]
    preferred = cluster["preferred_leader"]
    has_leader = any(view["role"] == "leader" for view in responses.values())
    # A stalled leader still sends heartbeats, and a failover would make a second one.
    is_silent = _presence.presence_of(preferred or "", list(responses.items())) is _presence.Presence.SILENT
    awaited = preferred if is_silent and not has_leader else None
    remedy, first = _remedy(awaited, raft_may_elect)
    if not (is_silent or has_leader or raft_may_elect) and preferred not in responses:
        remedy = f"{preferred} sends heartbeats, but does not respond. It may be stalled, so check again."
        remedy += " If that lasts, restart its orchestrator, with its own hosts file naming it as `preferred_leader`."
    finding = _findings.make("LEADER_DISAGREEMENT", None, evidence, remedy=remedy)
    if leaderless and not raft_may_elect and _has_undisputed_leader(state, responses, observations):
        finding.update({"severity": "high", "summary": LEADER_NOT_NAMED})
        finding["remedy"] = "A stall can cause this, so check again. If it persists, check that they reach the leader."
    return [_findings.requiring_operator(finding, first)]


def _has_undisputed_leader(state: ClusterState, responses: t.Mapping[str, View], observations: Observations) -> bool:
    """Return whether one running node leads, and no other is named. RingRift's leader works on without votes."""
    claiming = [name for name, view in responses.items() if view["role"] == "leader"] or [
        name
        for name in state["leaders_seen"]
        if _presence.presence_of(name, list(responses.items())) is _presence.Presence.HEARTBEAT_ONLY
    ]
    return len(claiming) == 1 and state["leaders_seen"] == claiming and all(map(is_upstream, observations.values()))


def _remedy(awaited: str | None, with_raft: bool) -> tuple[str, str]:
    """Return the remedy and the command for when no restart helps. `awaited` is a preferred leader that is missing."""
    if awaited:
        remedy = (
            f"The others wait for the preferred leader {awaited}. Start it, or make another node the leader "
            "with `-e p2p_leader=<node>`."
        )
        return remedy, _catalogue.STABILIZE
    if with_raft:
        remedy = "Make sure that SSH reaches the voters. A run without --limit then switches Raft off on most of them."
        return remedy, _catalogue.STABILIZE
    remedy = (
        "A restart does not help. Reduce the load on voters whose event loops are blocked. Check that all voters "
        "have the same election password, and reach each other at the port after the HTTP port. Then check again."
    )
    return remedy, _catalogue.DIAGNOSE


def _disagreeing(
    responses: t.Mapping[str, View], cluster: Cluster, plan: ClusterPlan, observations: Observations
) -> dict[str, str]:
    """Return the nodes that disagreed with the others on the leader for the whole window, and why each must restart."""
    leaders_seen = {name: view["leaders_seen"] for name, view in responses.items()}
    claiming = [name for name, view in responses.items() if view["roles_seen"] == ["leader"]]
    voters = [name for name in cluster["voters"] if name in responses]
    coordinator = str(plan["leader"] or plan["coordinator"])
    may_coordinate = bool(plan["leader"]) or (coordinator in observations and is_upstream(observations[coordinator]))
    if not claiming:
        if coordinator in responses and may_coordinate and not any(leaders_seen.values()):
            return {coordinator: "there is no leader, and only this node can start an election"}
        return {}

    def claim(name: str) -> tuple[bool, int, int]:
        followers = sum(leaders_seen[voter] == [name] for voter in voters)
        return name == coordinator and may_coordinate, followers, responses[name]["term"] or 0

    leader = max(claiming, key=claim)
    if plan["leader"] and coordinator not in responses:
        # The intended leader only shows in heartbeats, so every node that responds as leader is a second one.
        leader = coordinator
    if claiming != [leader]:
        # Nodes that follow the wrong leader switch by themselves.
        return {name: f"it acts as a second leader besides {leader}" for name in claiming if name != leader}
    reasons = {}
    for name in voters:
        term, newest = responses[name]["term"], responses[leader]["term"]
        if len(leaders_seen[name]) == 1 and leaders_seen[name] != [leader]:
            reasons[name] = f"it follows {leaders_seen[name][0]}, but {leader} leads"
        elif (
            leaders_seen[name] == [leader] == leaders_seen[leader]
            and term is not None
            and newest is not None
            and term < newest
        ):
            reasons[name] = f"it is in term {term}, but {leader} leads in term {newest}"
    return reasons
