# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report leaders that a run cannot repair, with the commands that an operator needs instead. Pure."""

from ....module_utils._starts.invocation import DEFAULT_PORT
from ..._base._command import Command
from ..._facts import _facts, _presence, _tokens
from ..._facts._presence import Presence
from ..._findings import _catalogue, _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from ..._hosts_file._types import Cluster
from ..._topology import _leader_succession
from .. import _mac_commands
from .._leader_log import LeaderLog
from .._view import ClusterView
from ..node import _stalls, _tailscale
from ..work import _logs


def failover_command(node: str | None) -> Command:
    """Return the command that makes a node the leader."""
    return _catalogue.STABILIZE.with_variables(p2p_leader=node or "<node>")


def find(view: ClusterView) -> list[Finding]:
    """Report a preferred leader that does not lead and that the run cannot start, or an unmanaged second leader."""
    waiting = _waiting_macs(view)
    if view.plan["leader"]:
        return waiting + _second_leaders(view.plan["leader"], view)
    return waiting or _missing_leader(view)


def _waiting_macs(view: ClusterView) -> list[Finding]:
    """Return a finding if this machine's agent holds its orchestrator back, because another node has taken over."""
    findings, leader = [], view.state["leader"]
    for name, log in view.context.local_logs.items():
        if log.is_waiting and leader and leader != name:
            names = {"machine": name, "leader": leader, "failover": _mac_commands.set_leader(name, name)}
            evidence = [f"its agent starts no orchestrator while the voters follow {leader}"]
            findings.append(_findings.make("MAC_WAITING", name, evidence, names, first=_mac_commands.restart(name)))
    return findings


def _missing_leader(view: ClusterView) -> list[Finding]:
    name, views = view.cluster["preferred_leader"], _presence.responding_views(view.observed)
    # Nodes that receive no heartbeats at all prove nothing about the leader's.
    witnesses = {observer for observer, own in views if any(peer["moved"] for peer in own["peers"].values())}
    # A leader whose heartbeats arrive is not down, whatever keeps the run from checking it.
    if not name or not witnesses or _presence.presence_of(name, views) in _presence.MAY_LEAD:
        return []
    reported = _presence.reported_leaders(views)
    if name not in view.cluster["hosts"] and reported and name not in reported:
        # The name is probably misspelt, which LEADER_UNKNOWN reports.
        return []
    # The best node within a limit may be a GPU worker, which would take no more work as leader.
    outside_limit = set(view.members).difference(view.context.scope or view.members, view.context.maintenance)
    lacks_candidates = any(_leader_succession.is_likely_standby(node, view.cluster) for node in outside_limit)
    standby = None if lacks_candidates else view.plan["standby"]
    if _presence.presence_of(name, views) is Presence.FOLLOWS:
        evidence = [f"{name} responds as a follower; it leads only if its own hosts file names it when it starts"]
        command = _catalogue.DIAGNOSE if lacks_candidates else failover_command(standby)
        if _mac_commands.is_mac(name, view.cluster):
            evidence.append(f"to make another node the leader instead, run `{failover_command(standby)}`")
            command = _mac_commands.restart(name)
        finding = _findings.make("LEADER_DOWN.follows", None, evidence, {"leader": name}, first=command)
    else:
        finding = _crashing_leader(name, standby, view) or _silent_leader(name, standby, len(witnesses), view)
    if view.is_managed(name):
        finding = _findings.with_hint(finding, "run_starts_leader", leader=name)
    if standby and not _leader_succession.is_likely_standby(standby, view.cluster):
        finding = _findings.with_hint(finding, "worker_as_leader", standby=standby)
    if lacks_candidates:
        finding = _findings.with_hint(finding, "standby_unknown")
    if finding.get("first") in (_mac_commands.restart(name), _mac_commands.start(name)):
        follows = finding["cause_name"] == "LEADER_DOWN.follows"
        finding = _findings.with_hint(finding, "mac_follows" if follows else "mac_returns", leader=name)
    return [finding]


def _crashing_leader(name: str, standby: str | None, view: ClusterView) -> Finding | None:
    """Return the finding for a leader that no start brings back. A check may see it with or without a process."""
    log = view.leader_log
    if view.checked_leader != name or not log.start_error:
        return None
    evidence = [f"each start ends with {log.start_error}"]
    names = {"leader": name, "failover": failover_command(standby)}
    finding = _findings.make("LEADER_DOWN.crashes", None, evidence, names, first=log.quote_command(log.start_error))
    return {**finding, "dead_leader": name}


def _silent_leader(name: str, standby: str | None, witness_count: int, view: ClusterView) -> Finding:
    """Return the finding for a leader that neither responds nor sends heartbeats."""
    log = view.leader_log if view.checked_leader == name else LeaderLog()
    evidence = [f"near the end of its log: {log.exit_reason}"] if log.exit_reason else []
    evidence += _logs.last_error(log.last_errors)
    cause, failover = _cause_of_silence(name, view), failover_command(standby)
    if cause == "LEADER_DOWN.stalled":
        # A series of short stalls stops the heartbeats too, so their age is not the length of one stall.
        quiet_for = _presence.quiet_for(name, view.observed)
        heartbeat = "no node has a recent heartbeat from it"
        if quiet_for is not None:
            heartbeat = f"its last heartbeat arrived {quiet_for:.0f} s ago"
        evidence += [f"{name} accepts connections, but requests time out", heartbeat]
    else:
        evidence.append(f"{name} does not respond, and none of {witness_count} nodes received a heartbeat from it")
        evidence += _tailscale.last_contact(name, view)
        if name in _presence.reported_leaders(_presence.responding_views(view.observed)):
            evidence.append("the nodes still report it as leader, and none takes over automatically")
    commands: dict[Cause, Command] = {
        "LEADER_DOWN.not_reached": log.search_command(),
        "LEADER_DOWN.exited": failover if standby or not view.context.scope else _catalogue.DIAGNOSE,
    }
    is_mac = _mac_commands.is_mac(name, view.cluster)
    if is_mac:
        # A silent leader may only be stalled, and must not be killed for that.
        commands["LEADER_DOWN.exited"], commands["LEADER_DOWN.silent"] = (
            _mac_commands.restart(name),
            _mac_commands.start(name),
        )
    elif view.is_managed(name):
        commands["LEADER_DOWN.silent"] = _findings.on_nodes(_catalogue.PING, [name])
    finding = _findings.make(cause, None, evidence, {"leader": name, "failover": failover}, first=commands.get(cause))
    finding["dead_leader"] = name
    if cause == "LEADER_DOWN.stalled":
        finding["stall"] = _stalls.ongoing(name, [_presence.stalled_for(name, view.observed) or 0.0])
    can_start = cause in ("LEADER_DOWN.exited", "LEADER_DOWN.silent")
    return (
        _findings.with_hint(finding, "mac_restart", restart=_mac_commands.restart(name))
        if is_mac and not can_start
        else finding
    )


def _cause_of_silence(name: str, view: ClusterView) -> Cause:
    local_logs = view.context.local_logs
    runs_here = local_logs[name].is_running if name in local_logs else None
    if _presence.has_stopped(name, view.observed, runs_here):
        return "LEADER_DOWN.exited"
    if _presence.stalled_for(name, view.observed) is not None:
        return "LEADER_DOWN.stalled"
    return "LEADER_DOWN.not_reached" if runs_here else "LEADER_DOWN.silent"


def _second_leaders(leader: str, view: ClusterView) -> list[Finding]:
    """Return a finding for each unmanaged node that leads although `leader` should."""
    cluster, observations = view.cluster, view.observed
    views, findings = _presence.responding_views(observations), []
    for name in sorted({*_presence.reported_leaders(views), *_presence.self_declared_leaders(views)} - {leader}):
        if view.is_managed(name) or _presence.presence_of(name, views) not in _presence.MAY_LEAD:
            continue
        if name == view.plan.get("stepping_down"):
            continue
        cause: Cause
        command: Command
        failover = failover_command(name)
        if _mac_commands.is_mac(name, cluster):
            cause, command = "LEADER_UNMANAGED.mac", _mac_commands.restart(name)
            failover = _mac_commands.set_leader(name, name)
        else:
            cause, command = "LEADER_UNMANAGED.other", _reset_command(name, cluster, observations)
        names = {"machine": name, "leader": leader, "failover": failover}
        evidence = [f"{name} acts as leader, but {leader} should lead"]
        findings.append(_findings.make(cause, name, evidence, names, first=command))
    return findings


def _reset_command(name: str, cluster: Cluster, observations: _facts.Observations) -> Command:
    """Return the command that clears the forced-leader flag as soon as the restarted orchestrator responds."""
    host, tokens = cluster["hosts"].get(name), _tokens.tokens_in_use(observations)
    relevant = [tokens[name]] if name in tokens else tokens.values()
    url = f"http://127.0.0.1:{host['port'] if host else DEFAULT_PORT}/election/reset"
    curl = "curl -fsS --retry 60 --retry-delay 2 --retry-all-errors -d '{}'"
    if all(value == _tokens.NO_TOKEN for value in relevant):
        return Command(f"{curl} {url}", "changes")
    # `ps` would show an argument of curl, but not one of the shell's own printf.
    return Command(f"printf 'Authorization: Bearer %s' \"<token>\" | {curl} -H @- {url}", "changes")
