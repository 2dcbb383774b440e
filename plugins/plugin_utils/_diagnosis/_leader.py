# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the nodes agree on the leader, and the right one can lead. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import State, View
from ...module_utils._observation.shapes import Observation
from ...module_utils._starts.found import COORDINATOR
from .._base import _text
from .._base._host import Host
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._shapes import Cluster
from .._observation._facts import DOTENV, Observations, Views, coordinates, is_field, unknown_leader
from .._plan import _raft, _succession
from .._plan._shapes import ClusterPlan
from . import _state, _unmanaged_leader

# A run that repairs these brings the node back.
RETURNS = ("SERVICE_DOWN", "SERVICE_HUNG", "NODE_ID_MISMATCH")


def coordinator(node: str, observation: Observation, host: Host, plan: ClusterPlan, cluster: Cluster) -> list[Finding]:
    """Whether the coordinator switch is set on the planned coordinator, and on no other node.

    No node needs the switch while an unmanaged preferred leader leads.
    """
    declared, preferred_leader = coordinates(observation), cluster["preferred_leader"]
    if plan["nodes"][node]["coordinator"]:
        # Some versions ignore the switch in these files, so there it may have no effect.
        time = observation["orchestrator"]["revision_time"]
        certain = [item for item in declared if time is not None or item["location"].rpartition("/")[2] not in DOTENV]
        if not is_field(observation) or certain:
            return []
        if preferred_leader == node:
            evidence = [f"it is the preferred leader but does not lead; it needs {COORDINATOR}=true and a restart"]
            return (
                [] if _succession.has_taken_over(observation) else [_findings.make("COORDINATOR_ENV", node, evidence)]
            )
        evidence = [f"it is the coordinator, but nothing on the node sets {COORDINATOR}=true for certain"]
        return [_findings.make("COORDINATOR_ENV", node, evidence)]
    matters = is_field(observation) or host["discrete_gpu"]
    if not declared or not matters or _may_coordinate(host, plan, cluster):
        return []
    evidence = [f"{item['location']}:{item['line'] or 0} sets {COORDINATOR}={item['value']}" for item in declared]
    return [_findings.make("COORDINATOR_ENV", node, evidence)]


def forced(node: str, observation: Observation, host: Host, plan: ClusterPlan, cluster: Cluster) -> list[Finding]:
    """Whether the node was forced to be leader although it is not the coordinator. It forces itself again and again."""
    coordinates = plan["nodes"][node]["coordinator"] or cluster["preferred_leader"] == node
    if not observation["forced_leader"] or coordinates or _may_coordinate(host, plan, cluster):
        return []
    return [_findings.make("LEADER_FORCED", node, ["forced_leader_override in its /status"])]


def _may_coordinate(host: Host, plan: ClusterPlan, cluster: Cluster) -> bool:
    """Return whether the node is a declared coordinator while no other node can lead."""
    planned = plan["coordinator"] or plan["leader"]
    return bool(cluster["preferred_leader"] and host["coordinator"] and not planned)


def unknown(observations: Observations, cluster: Cluster) -> list[Finding]:
    """Whether the hosts file or any node knows the preferred leader."""
    name = unknown_leader(cluster, observations) if observations else None
    if not name:
        return []
    return [_findings.make("LEADER_UNKNOWN", None, [f"{cluster['source']}: preferred_leader: {name}"])]


def disagreement(
    state: State,
    views: Views,
    cluster: Cluster,
    plan: ClusterPlan,
    observations: Observations,
    nodes_by_code: t.Mapping[str, t.Collection[str]],
) -> list[Finding]:
    """Return the findings about who leads: for the cluster, and for the nodes that cause a disagreement.

    `nodes_by_code`: the nodes that have a finding with this code.
    """
    leader, answers = plan["leader"] or plan["coordinator"], _state.answering(views)
    without_raft = [name for name, planned in plan["nodes"].items() if planned["without_raft"]]
    elects = f"Raft runs, and elects a leader in addition to {leader} from time to time"
    found = [_findings.make("RAFT_ELECTS", name, [elects]) for name in without_raft]
    manual = _unmanaged_leader.find(cluster, plan, observations)
    if manual or not state["quorum"]["ok"]:
        # A restart would not make any node agree.
        return found + manual
    forced = sorted(nodes_by_code.get("LEADER_FORCED") or ())
    involved = {*cluster["voters"], *state["leaders_seen"], *filter(None, [leader])}
    repaired = {
        *(nodes_by_code.get("COORDINATOR_ENV") or ()),
        *involved.intersection(nodes_by_code.get("RESTART_PENDING") or ()),
    }
    repaired.update(name for name in nodes_by_code.get("CONFIG_DRIFT") or () if plan["nodes"][name]["steps_down"])
    if leader and leader in observations and is_field(observations[leader]):
        # It leads again as soon as it is back.
        repaired.update(name for code in RETURNS for name in nodes_by_code.get(code) or () if name == leader)
    with_raft = _raft.raft_voters(cluster["voters"], observations)
    claims_by_raft = any(answers[name]["role"] == "leader" for name in with_raft if name in answers and name != leader)
    raft_may_elect = claims_by_raft or len(with_raft) >= state["quorum"]["majority"]
    # Followers change sides by themselves once the cause is gone.
    cause_known = bool(without_raft) or (bool(plan["leader"]) and leader in repaired)
    # For a forced leader or Raft, a restart alone changes nothing.
    explained = {*repaired, *forced, *(with_raft if raft_may_elect else ())}
    astray = {
        name: why
        for name, why in _disagreeing(answers, cluster, plan, observations).items()
        if name not in explained and not cause_known
    }
    found += [_findings.make("LEADER_ASTRAY", name, [why]) for name, why in sorted(astray.items())]
    if state["leader_agreed"]:
        return found
    evidence = [f"leaders named: {', '.join(map(str, state['leaders_seen'])) or 'none'}"]
    if forced:
        evidence.append(f"forced to be leader: {_text.names(forced, 12)}")
    if without_raft:
        evidence.append(
            f"{elects}. It is switched off on {_text.names(without_raft, 12)}, one after the other. Until the last of "
            "them has restarted, two leaders are normal"
        )
    elif raft_may_elect:
        evidence.append(f"Raft runs on {_text.names(with_raft, 12)}, and may elect a leader besides the coordinator")
    if found or repaired or forced:
        names = sorted({*astray, *repaired})
        evidence += [f"to be restarted for it, one at a time: {_text.names(names, 12)}"] if names else []
        return [*found, _findings.make("LEADER_DISAGREEMENT", None, evidence)]
    preferred = cluster["preferred_leader"]
    somebody_leads = any(view["role"] == "leader" for view in answers.values())
    awaited = None if preferred in answers or somebody_leads else preferred
    remedy, first = _remedy(awaited, raft_may_elect)
    return [_findings.for_person(_findings.make("LEADER_DISAGREEMENT", None, evidence, remedy=remedy), first)]


def _remedy(awaited: str | None, with_raft: bool) -> tuple[str, str]:
    """What a person can do if no restart helps, and the command for it. `awaited`: a preferred leader that is away."""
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
    answers: t.Mapping[str, View], cluster: Cluster, plan: ClusterPlan, observations: Observations
) -> dict[str, str]:
    """The nodes that disagreed with the others on the leader for the whole window, and why a restart is needed."""
    named = {name: view["leaders_seen"] for name, view in answers.items()}
    claiming = [name for name, view in answers.items() if view["roles_seen"] == ["leader"]]
    voters = [name for name in cluster["voters"] if name in answers]
    coordinator = str(plan["leader"] or plan["coordinator"])
    may_coordinate = bool(plan["leader"]) or (coordinator in observations and is_field(observations[coordinator]))
    if not claiming:
        if coordinator in answers and may_coordinate and not any(named.values()):
            return {coordinator: "there is no leader, and only this node can start an election"}
        return {}

    def claim(name: str) -> tuple[bool, int, int]:
        followers = sum(named[voter] == [name] for voter in voters)
        return name == coordinator and may_coordinate, followers, answers[name]["term"] or 0

    leader = max(claiming, key=claim)
    if plan["leader"] and coordinator not in answers:
        # The intended leader only shows in heartbeats, so every node that responds as leader is a second one.
        leader = coordinator
    if claiming != [leader]:
        # Nodes that follow the wrong one change by themselves.
        return {name: f"it leads in addition to {leader}" for name in claiming if name != leader}
    found = {}
    for name in voters:
        term, newest = answers[name]["term"], answers[leader]["term"]
        if len(named[name]) == 1 and named[name] != [leader]:
            found[name] = f"it follows {named[name][0]}, but {leader} leads"
        elif named[name] == [leader] == named[leader] and term is not None and newest is not None and term < newest:
            found[name] = f"it is in term {term}, but {leader} leads in term {newest}"
    return found
