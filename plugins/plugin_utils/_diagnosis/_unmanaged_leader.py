# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report leaders that a run cannot repair, with the commands that an operator needs instead. Pure."""

from __future__ import annotations

import shlex
import typing as t

from ...module_utils._starts.mechanisms import COORDINATOR_VARIABLE
from .._base import _providers
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._observation import _facts, _presence
from .._observation._facts import Observations
from .._observation._presence import Presence
from .._plan import _leader_succession
from .._plan._types import ClusterPlan
from . import _mac_commands, _recurring_errors
from ._leader_log import LeaderLog

STALLED = "The leader is stalled"


def failover_command(node: str | None) -> str:
    """Return the command that makes a node the leader."""
    return f"{_catalogue.STABILIZE} -e p2p_leader={shlex.quote(node) if node else '<node>'}"


def find(
    cluster: Cluster, plan: ClusterPlan, observations: Observations, outside_limit: t.Collection[str]
) -> list[Finding]:
    """Return LEADER_DOWN or LEADER_UNMANAGED findings for a cluster of RingRift's orchestrator."""
    if not _facts.runs_upstream(observations, {}):
        return []
    if plan["leader"]:
        return _second_leaders(plan["leader"], cluster, observations)
    return _missing_leader(cluster, plan, observations, outside_limit)


def with_log(finding: Finding, leader: str | None, log: LeaderLog) -> Finding:
    """Add what its log shows to the finding about a leader that does not respond.

    A leader that still writes its log may come back at any time, so a failover would end with two leaders.
    """
    if not leader or finding.get("dead_leader") != leader:
        return finding
    logged = [f"near the end of its log: {log.exit_reason}"] if log.exit_reason else []
    logged += _recurring_errors.known_cause(log.last_errors)
    finding = {**finding, "evidence": [*logged, *finding["evidence"]]}
    if not log.is_active or finding["summary"] == STALLED:
        return finding
    return {
        **finding,
        "summary": "No node reaches the leader, but it still writes its log",
        "headline": f"The leader {leader} runs or is restarting, but no node reaches it.",
        "remedy": f"Check Tailscale and the firewall on {leader}, fix any error in its log, and check again. To "
        f"replace the leader instead, stop it first with `{_mac_commands.STOP}`.",
        "first": log.search_command(),
    }


def _missing_leader(
    cluster: Cluster, plan: ClusterPlan, observations: Observations, outside_limit: t.Collection[str]
) -> list[Finding]:
    """Return a finding if the preferred leader does not lead and the run cannot start it."""
    name, views = cluster["preferred_leader"], _presence.responding_views(observations)
    # Nodes that receive no heartbeats at all prove nothing about the leader's.
    witnesses = {observer for observer, view in views if any(peer["moved"] for peer in view["peers"].values())}
    # A leader whose heartbeats arrive is not down, whatever keeps the run from checking it.
    if not name or not witnesses or _presence.presence_of(name, views) in _presence.MAY_LEAD:
        return []
    still_reported = name in _presence.reported_leaders(views)
    if name not in cluster["hosts"] and not still_reported and _presence.reported_leaders(views):
        # The name is probably misspelt, which LEADER_UNKNOWN reports.
        return []
    # The best node within a limit may be a GPU worker, which would take no more work as leader.
    lacks_candidates = any(_leader_succession.is_likely_standby(node, cluster) for node in outside_limit)
    standby = None if lacks_candidates else plan["standby"]
    if _presence.stalled_for(name, observations) is not None:
        return [_stalled_leader(name, _presence.quiet_for(name, observations), standby, cluster)]
    command, remedy = failover_command(standby), f"Start the orchestrator on {name}, or make another node the leader."
    follows = _presence.presence_of(name, views) is Presence.FOLLOWS
    if follows:
        headline = f"The preferred leader {name} is running but does not lead."
        evidence = [f"{name} responds as a follower; it leads only if its own hosts file names it when it starts"]
        remedy = f"Name {name} as `preferred_leader` in its own hosts file and restart it, or choose another leader."
        if _mac_commands.is_mac(name, cluster):
            evidence.append(f"to make it lead, run `{failover_command(name)}`, which prints the command for {name}")
    else:
        headline = f"The leader {name} is down."
        evidence = [f"{name} does not respond, and none of {len(witnesses)} nodes received a heartbeat from it"]
        if still_reported:
            evidence.append("the nodes still report it as leader, and none takes over automatically")
    if _providers.is_managed(cluster["hosts"].get(name)):
        remedy += f" `stabilize` starts {name} if SSH reaches it, --limit includes it and it is not in maintenance."
    if standby and not _leader_succession.is_likely_standby(standby, cluster):
        remedy += f" No voter can take over now. As leader, {standby} takes no training or self-play work."
    if standby and any(observations[standby]["jobs"].values()):
        remedy += f" The run waits for the jobs on {standby}; add `-e p2p_busy=restart` to kill them instead."
    if lacks_candidates:
        command = _catalogue.DIAGNOSE
        remedy += " A check of all nodes proposes one for `-e p2p_leader=<node>`."
    finding = _findings.make("LEADER_DOWN", None, evidence, headline=headline, remedy=remedy)
    if not follows:
        finding["dead_leader"] = name
    return [_findings.requiring_operator(finding, command)]


def _stalled_leader(name: str, quiet_for: float | None, standby: str | None, cluster: Cluster) -> Finding:
    """Return the finding for a leader whose process still exists. A failover would end with two leaders."""
    # A series of short stalls stops the heartbeats too, so their age is not the length of one stall.
    heartbeat = (
        "no node has a recent heartbeat from it"
        if quiet_for is None
        else f"its last heartbeat arrived {quiet_for:.0f} s ago"
    )
    restart = f" with `{_mac_commands.RESTART}`" if _mac_commands.is_mac(name, cluster) else ""
    finding = _findings.make(
        "LEADER_DOWN",
        None,
        [f"{name} accepts connections, but requests time out", heartbeat],
        summary=STALLED,
        headline=f"The leader {name} is stalled.",
        remedy=f"Most stalls end within minutes, so check again. If it lasts, restart the orchestrator on "
        f"{name}{restart}. To replace the leader instead, stop it first, and then run "
        f"`{failover_command(standby)}`.",
    )
    finding["dead_leader"] = name
    return _findings.requiring_operator(finding, _catalogue.DIAGNOSE)


def _second_leaders(leader: str, cluster: Cluster, observations: Observations) -> list[Finding]:
    """Return a finding for each unmanaged node that leads although `leader` should."""
    views, findings = _presence.responding_views(observations), []
    for name in sorted({*_presence.reported_leaders(views), *_presence.self_declared_leaders(views)} - {leader}):
        if (
            _providers.is_managed(cluster["hosts"].get(name))
            or _presence.presence_of(name, views) not in _presence.MAY_LEAD
        ):
            continue
        evidence = [f"{name} acts as leader, but {leader} should lead"]
        if _mac_commands.is_mac(name, cluster):
            remedy = f"To hand leadership to {name}, run `{failover_command(name)}`. "
            remedy += f"To keep {leader} instead, run this on {name}:"
            command = _mac_commands.set_leader(name, leader, cluster, observations)
        else:
            remedy = (
                f"On {name}, replace the hosts file with that of {leader}, unset {COORDINATOR_VARIABLE} and "
                "restart the orchestrator. Then run this there:"
            )
            command = _mac_commands.reset_command(name, cluster, observations, "<token>")
        headline = f"{name} acts as a second leader, and has to be changed by hand."
        if _presence.presence_of(leader, views) not in _presence.MAY_LEAD:
            headline = f"{name} leads instead of {leader}, and runs cannot change it."
        finding = _findings.make("LEADER_UNMANAGED", name, evidence, headline=headline, remedy=remedy)
        findings.append(_findings.requiring_operator(finding, command))
    return findings
