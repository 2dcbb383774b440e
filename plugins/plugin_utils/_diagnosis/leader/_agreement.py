# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the nodes agree on the leader, and that the right node can lead.

All functions are pure.
"""

import typing as t

from ....module_utils._cluster import api
from ....module_utils._cluster.view import ClusterState, View
from ....module_utils._ringrift.launch import COORDINATOR_VARIABLE
from ....module_utils._ringrift.log import LEAD_CLEARED
from ..._base import _text
from ..._facts import _presence
from ..._facts._facts import (
    Observations,
    coordinator_settings,
    has_code,
    is_fresh,
    is_from_dotenv,
    unknown_preferred_leader,
)
from ..._findings import _findings
from ..._findings._advice import ObstacleName
from ..._findings._catalogue import Cause, Trait
from ..._findings._findings import Finding
from ..._hosts_file._types import Cluster
from ..._topology import _leader_succession, _raft
from ..._topology._types import ClusterPlan
from .. import _cluster_state, _commands, _mac_commands, _repairs
from .._view import ClusterView, NodeView, for_each_node
from ..work import _logs

#: A node that was forced to lead this often in five minutes is a second leader, even if it follows right now.
MIN_FORCED = 3  # LEADER_FORCED
# RingRift's orchestrator logs this when it considers itself the designated leader, and takes the role back.
_TAKEOVER_MESSAGE = r"\[LeaderMaintenance\] Refreshed leadership"


@for_each_node
def check_coordinator(node: NodeView) -> t.Iterator[Finding]:
    """Report a coordinator variable that is missing on the planned coordinator, or set on another node.

    No node needs the variable while an unmanaged preferred leader leads.
    """
    observation, declared = node.observation, coordinator_settings(node.observation)
    if node.plan["coordinator"]:
        # Some versions ignore the variable in .env files, so it may have no effect there.
        knows_version = observation["orchestrator"]["revision_time"] is not None
        if not has_code(observation) or any(knows_version or not is_from_dotenv(setting) for setting in declared):
            return
        if node.view.cluster["preferred_leader"] != node.name:
            evidence = f"it is the coordinator, but no setting on the node reliably sets {COORDINATOR_VARIABLE}=true"
            yield _findings.make("COORDINATOR_ENV.missing", node.name, [evidence])
        elif not _leader_succession.has_taken_over(observation):
            evidence = (
                f"it is the preferred leader but does not lead; it needs {COORDINATOR_VARIABLE}=true and a restart"
            )
            yield _findings.make("COORDINATOR_ENV.missing", node.name, [evidence])
    elif declared and (has_code(observation) or node.host["discrete_gpu"]) and not _may_coordinate(node):
        places = []
        for setting in declared:
            line = f":{setting['line']}" if setting["line"] else ""
            places.append(f"{setting['location']}{line} sets {COORDINATOR_VARIABLE}={setting['value']}")
        yield _findings.make("COORDINATOR_ENV.wrong_node", node.name, places)


def check_mac_coordinator(view: ClusterView) -> t.Iterator[Finding]:
    """Report a Mac that only leads because its hosts file prefers it, as RingRift's installer leaves it."""
    name, drops = view.checked_leader, view.leader_log.drops_lead
    if name and drops and name == view.cluster["preferred_leader"] and _mac_commands.is_mac(name, view.cluster):
        evidence = [f"its log has `{LEAD_CLEARED}`"]
        yield _findings.make("COORDINATOR_ENV.mac", name, evidence, first=_mac_commands.restart(name))


@for_each_node
def check_forced_leader(node: NodeView) -> list[Finding]:
    """Report a node other than the coordinator that has the forced-leader flag, and so keeps taking over."""
    observation = node.observation
    if node.plan["coordinator"] or node.view.cluster["preferred_leader"] == node.name or _may_coordinate(node):
        return []
    if observation["forced_leader"]:
        return [_findings.make("LEADER_FORCED.flag", node.name, [f"its {api.STATUS} reports forced_leader_override"])]
    # The flag may expire within seconds, so a check often misses it.
    started_at = observation["running"]["started_at"] or 0.0
    forced = [moment for moment in observation["journal"]["forced"] if moment >= started_at]
    if len(forced) < MIN_FORCED:
        return _repeated_takeovers(node)
    evidence = [f"its log shows {len(forced)} requests to {api.FORCE_LEADER} in the last five minutes"]
    search = _commands.log_command(observation, "force_leader")
    return [_findings.make("LEADER_FORCED.by_requests", node.name, evidence, first=search)]


def _repeated_takeovers(node: NodeView) -> list[Finding]:
    """Return a finding if the node takes over between checks, unless the run repairs a cause of that."""
    evidence, view = _logs.related_entry(node.observation, _TAKEOVER_MESSAGE), node.observation["view"]
    is_astray = view is not None and view["roles_seen"] == ["leader"]
    is_repaired = is_astray or node.plan["steps_down"] or coordinator_settings(node.observation)
    if not evidence or is_repaired or node.view.plan["leader"] in (None, node.name):
        return []
    return [_findings.make("LEADER_FORCED.by_itself", node.name, evidence)]


def _may_coordinate(node: NodeView) -> bool:
    """Return whether the node is a declared coordinator while no other node can lead."""
    planned = node.view.plan["coordinator"] or node.view.plan["leader"]
    return bool(node.view.cluster["preferred_leader"] and node.host["coordinator"] and not planned)


def check_preferred_leader(view: ClusterView) -> t.Iterator[Finding]:
    """Report a preferred leader that is not in the hosts file, and that no node sees."""
    name = unknown_preferred_leader(view.cluster, view.observed) if view.observed else None
    if name:
        yield _findings.make("LEADER_UNKNOWN", None, [f"{view.cluster['source']}: preferred_leader: {name}"])


def check_raft(view: ClusterView) -> list[Finding]:
    """Report the voters on which the plan switches Raft off. A new one never has it on."""
    names = (name for name in _losing_raft(view.plan) if not (name in view.observed and is_fresh(view.observed[name])))
    return [_findings.make("RAFT_ELECTS", name, [_raft_evidence(view.plan)]) for name in names]


def _losing_raft(plan: ClusterPlan) -> list[str]:
    return [name for name, planned in plan["nodes"].items() if planned["without_raft"]]


def _raft_evidence(plan: ClusterPlan) -> str:
    return f"Raft is enabled and sometimes elects a second leader besides {plan['leader'] or plan['coordinator']}"


def check_agreement(view: ClusterView) -> t.Iterator[Finding]:
    """Report the nodes that follow another leader than the others, and a cluster without an agreed leader."""
    state, plan, cluster, observations = view.state, view.plan, view.cluster, view.observed
    if not state["quorum"]["ok"] or any(item["code"] in ("LEADER_DOWN", "LEADER_UNMANAGED") for item in view.findings):
        # A restart would not make any node agree.
        return
    leader, responses = plan["leader"] or plan["coordinator"], _cluster_state.responses_by_node(view.views)
    forced = sorted(finding["node"] or "" for finding in view.findings if finding["code"] == "LEADER_FORCED")
    repaired, losing_raft = _restarted_anyway(view, leader), _losing_raft(plan)
    with_raft = _raft.raft_voters(cluster["voters"], observations)
    claims_by_raft = any(
        responses[name]["role"] == "leader" for name in with_raft if name in responses and name != leader
    )
    raft_may_elect = claims_by_raft or len(with_raft) >= state["quorum"]["majority"]
    # Followers switch to the right leader by themselves once the cause is gone.
    cause_known = bool(losing_raft) or (bool(plan["leader"]) and leader in repaired)
    # For a forced leader or Raft, a restart alone changes nothing.
    explained = {*repaired, *forced, *(with_raft if raft_may_elect else ())}
    dissenters = {
        name: reason
        for name, reason in _disagreeing(responses, cluster, plan, observations).items()
        if name not in explained and not cause_known
    }
    yield from (_findings.make("LEADER_ASTRAY", name, [reason]) for name, reason in sorted(dissenters.items()))
    if state["leader_agreed"] or _only_leader_is_unverified(view):
        return
    evidence = [f"leaders that the nodes report: {', '.join(map(str, state['leaders_seen'])) or 'none'}"]
    leaderless = [name for name in cluster["voters"] if name in responses and not responses[name]["leader_id"]]
    if leaderless and len(state["leaders_seen"]) == 1:
        evidence.append(f"voters that name no leader: {_text.join_names(leaderless, 12)}")
        for name in filter(observations.__contains__, leaderless):
            evidence += [f"{name} {line}" for line in _logs.related_entry(observations[name], "leader")]
    if forced:
        evidence.append(f"nodes with the forced-leader flag: {_text.join_names(forced, 12)}")
    if losing_raft:
        evidence.append(
            f"{_raft_evidence(plan)}. `stabilize` disables it on {_text.join_names(losing_raft, 12)}, one at a time. "
            "Expect two leaders until the last of them has restarted"
        )
    elif raft_may_elect:
        known = _raft.known_raft_voters(cluster["voters"], observations)
        evidence.append(f"Raft runs on {_text.join_names(known, 12)}, and may elect a leader besides the coordinator")
    if losing_raft or dissenters or repaired or forced:
        names = sorted({*dissenters, *repaired})
        evidence += [f"nodes to restart, one at a time: {_text.join_names(names, 12)}"] if names else []
        yield _disagreement(evidence, state, responses)
    elif leaderless and not raft_may_elect and _has_undisputed_leader(state, responses, observations):
        yield _findings.make("LEADER_DISAGREEMENT.not_named", None, evidence)
    else:
        obstacle = _obstacle(cluster["preferred_leader"], responses, raft_may_elect)
        finding = _disagreement(evidence, state, responses)
        yield _findings.with_obstacle(finding, obstacle, {"leader": str(cluster["preferred_leader"])})


def _restarted_anyway(view: ClusterView, leader: str | None) -> set[str]:
    """Return the nodes whose own repair may end a disagreement."""
    deferred = _repairs.deferred_nodes(view.findings, view.state, view.observed, view.context.targets)
    involved = {*view.cluster["voters"], *view.state["leaders_seen"], leader}
    # RingRift's leader leads again as soon as it is back.
    returning = leader if leader in view.observed and has_code(view.observed[str(leader)]) else None
    repaired = set()
    for finding in view.findings:
        name, code = finding["node"], finding["code"]
        if name is None or (code in Trait.DRIFT.codes and name in deferred):
            continue
        if (
            code == "COORDINATOR_ENV"
            or (code == "RESTART_PENDING" and name in involved)
            or (code == "CONFIG_DRIFT" and view.plan["nodes"][name]["steps_down"])
            or (code in Trait.RECOVERABLE.codes and name == returning)
        ):
            repaired.add(name)
    return repaired


def _only_leader_is_unverified(view: ClusterView) -> bool:
    """Return whether all nodes report the same managed leader, and only its own confirmation is missing."""
    leader = view.state["leader"] or ""
    return view.statuses.get(leader) == "unknown" and view.is_managed(leader) and view.state["leaders_seen"] == [leader]


def _disagreement(evidence: t.Sequence[str], state: ClusterState, responses: t.Mapping[str, View]) -> Finding:
    presences = (_presence.presence_of(name, list(responses.items())) for name in (*responses, *state["leaders_seen"]))
    has_leader = any(presence in _presence.MAY_LEAD for presence in presences)
    cause: Cause = "LEADER_DISAGREEMENT.several" if has_leader else "LEADER_DISAGREEMENT.none"
    return _findings.make(cause, None, evidence)


def _obstacle(preferred: str | None, responses: t.Mapping[str, View], raft_may_elect: bool) -> ObstacleName:
    """Return why no restart ends a disagreement."""
    has_leader = any(view["role"] == "leader" for view in responses.values())
    # A stalled leader still sends heartbeats, and a failover would make a second one.
    is_silent = _presence.presence_of(preferred or "", list(responses.items())) is _presence.Presence.SILENT
    if preferred and is_silent and not has_leader:
        return "awaits_leader"
    if raft_may_elect:
        return "raft_needs_voters"
    return "election_fails" if is_silent or has_leader or preferred in responses else "leader_stalled"


def _has_undisputed_leader(state: ClusterState, responses: t.Mapping[str, View], observations: Observations) -> bool:
    """Return whether one running node leads, and no other is named. RingRift's leader works on without votes."""
    claiming = [name for name, view in responses.items() if view["role"] == "leader"] or [
        name
        for name in state["leaders_seen"]
        if _presence.presence_of(name, list(responses.items())) is _presence.Presence.HEARTBEAT_ONLY
    ]
    return len(claiming) == 1 and state["leaders_seen"] == claiming and all(map(has_code, observations.values()))


def _disagreeing(
    responses: t.Mapping[str, View], cluster: Cluster, plan: ClusterPlan, observations: Observations
) -> dict[str, str]:
    """Return the nodes that disagreed with the others on the leader for the whole window, and why each must restart."""
    leaders_seen = {name: view["leaders_seen"] for name, view in responses.items()}
    claiming = [name for name, view in responses.items() if view["roles_seen"] == ["leader"]]
    voters = [name for name in cluster["voters"] if name in responses]
    coordinator = str(plan["leader"] or plan["coordinator"])
    may_coordinate = bool(plan["leader"]) or (coordinator in observations and has_code(observations[coordinator]))
    if not claiming:
        if coordinator in responses and may_coordinate and not any(leaders_seen.values()):
            return {coordinator: "there is no leader, and only this node can start an election"}
        return {}

    def claim(name: str) -> tuple[bool, int]:
        followers = sum(leaders_seen[voter] == [name] for voter in voters)
        return name == coordinator and may_coordinate, followers

    leader = max(claiming, key=claim)
    if plan["leader"] and coordinator not in responses:
        # The intended leader only shows in heartbeats, so every node that responds as leader is a second one.
        leader = coordinator
    if claiming != [leader]:
        # Nodes that follow the wrong leader switch by themselves.
        return {name: f"it acts as a second leader besides {leader}" for name in claiming if name != leader}
    reasons = {}
    for name in voters:
        if len(leaders_seen[name]) == 1 and leaders_seen[name] != [leader]:
            reasons[name] = f"it follows {leaders_seen[name][0]}, but {leader} leads"
    return reasons
