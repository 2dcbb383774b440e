# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare who leads RingRift's orchestrators now with who will lead after a run, and refuse unsafe changes. Pure.

The cause of a change does not matter: `p2p_leader`, an edit of the hosts file, a repair, a recovery and a rollback all
describe their work as `Effects`, and `refusals` decides from those.
"""

import typing as t

from ..._base import _providers
from ..._base._command import NO_COMMAND, Command, PlaybookCommand
from ..._desired._desired_state import DesiredNode
from ..._diagnosis import _mac_commands
from ..._diagnosis._leader_log import LocalLog
from ..._facts import _facts, _presence
from ..._facts._facts import Observations
from ..._facts._presence import Presence
from ..._hosts_file._types import Cluster
from ..._topology import _leader_succession
from ._node_work import WorkPlan


class Effects(t.NamedTuple):
    """What a run's work does to leadership."""

    # The node that should lead afterwards.
    leader: str | None
    # The nodes that restart with a configuration that makes them lead.
    taking_over: frozenset[str] = frozenset()
    # The nodes that restart without one, and whose forced-leader flag is cleared.
    stepping_down: frozenset[str] = frozenset()
    # The run writes files that make `leader` lead at its next start. Any node's hosts file counts, because of gossip.
    prepares_leader: bool = False


class MacMove(t.NamedTuple):
    """The part that the controller, a Mac, has in a requested change of leader."""

    name: str
    # Otherwise, it steps down.
    takes_over: bool


class Obstacles(t.NamedTuple):
    """What may keep a run from changing a node."""

    # Why it does not restart a node, such as "hetzner-cpu1 is in maintenance".
    unchanged: t.Mapping[str, str]
    # The jobs for which it may skip a node.
    jobs: t.Mapping[str, str]
    # The voters have a newer hosts file with another preferred leader.
    outdated_file: bool = False
    # The nodes that only this run's limit, tags or playbook exclude, and the command that would include them.
    excluded: t.Collection[str] = ()
    unlimited_command: Command = NO_COMMAND
    # The result of `cut_off_leader`.
    cut_off: str | None = None
    # The nodes whose orchestrator runs on the controller.
    running_here: t.Collection[str] = ()


class Refusal(t.NamedTuple):
    """A reason against a change of leader."""

    reason: str
    # What the operator should do next, and the command for it.
    advice: str = ""
    command: Command = NO_COMMAND


def preferred_by_nodes(observations: Observations) -> str | None:
    """Return the preferred leader of the newest hosts file on any node, which gossip gives to all others."""
    copies = [observation["hosts_file"] for observation in observations.values()]
    newest = max((copy for copy in copies if copy["exists"]), key=lambda copy: copy["modified"] or 0.0, default=None)
    return newest["preferred_leader"] if newest else None


def changes_preference(preferred: str | None, observations: Observations) -> bool:
    """Return whether a hosts file with this preferred leader would replace files that have another one."""
    has_copies = any(observation["hosts_file"]["exists"] for observation in observations.values())
    return has_copies and preferred != preferred_by_nodes(observations)


def current_leaders(observations: Observations, cluster: Cluster, requested: str | None) -> frozenset[str]:
    """Return the nodes that lead, or are about to, for any reason other than Raft.

    A node that only shows in heartbeats counts if it or another node reports it as leader. Otherwise, an unmanaged one
    counts if the nodes' hosts files prefer it, or if it is preferred or `requested` while no managed node leads. A
    stalled node that is reported, preferred or requested counts too.
    """
    views = _presence.responding_views(observations)
    responding = {name: observation for name, observation in observations.items() if _facts.responds(observation)}
    leaders = {name for name, observation in responding.items() if _leader_succession.claims_lead(observation)}
    established = preferred_by_nodes(observations)
    reported = _presence.reported_leaders(views) | _presence.self_declared_leaders(views)
    preferred = filter(None, (requested, cluster["preferred_leader"], established))
    unmanaged = {name for name in preferred if not _providers.is_managed(cluster["hosts"].get(name))}
    # The managed leader may be outside the limit.
    managed_leads = bool(leaders) or any(
        _providers.is_managed(cluster["hosts"].get(name)) and _presence.presence_of(name, views) in _presence.MAY_LEAD
        for name in reported
    )
    unproven = unmanaged - reported - {established} if managed_leads else set()
    for name in (reported | unmanaged) - responding.keys():
        presence = _presence.presence_of(name, views)
        may_lead = presence is Presence.LEADS or (presence is Presence.HEARTBEAT_ONLY and name not in unproven)
        if may_lead or _presence.stalled_for(name, observations) is not None:
            leaders.add(name)
    return frozenset(leaders)


def cut_off_leader(
    observations: Observations, cluster: Cluster, local_logs: t.Mapping[str, LocalLog], switched_off: t.Container[str]
) -> str | None:
    """Return the leader if no node reaches it, but nothing proves that it has stopped.

    The operator has confirmed that the machines in `switched_off` are off, or has excluded them in the hosts file.
    Followers go on reporting a former leader, so their reports only count if their hosts files prefer no node.
    """
    views, preferred = _presence.responding_views(observations), preferred_by_nodes(observations)
    reported, hosts = _presence.reported_leaders(views), cluster["hosts"]
    for name in sorted({preferred} if preferred else reported):
        if name in observations or _presence.presence_of(name, views) is not Presence.SILENT:
            continue
        runs_here = local_logs[name].is_running if name in local_logs else None
        is_member = hosts[name]["belongs"] if name in hosts else name in reported
        if runs_here or (
            is_member and name not in switched_off and not _presence.has_stopped(name, observations, runs_here)
        ):
            return name
    return None


def repair_effects(
    nodes: t.Mapping[str, DesiredNode], work: WorkPlan, preferred: str | None, planned: str | None, is_edited: bool
) -> Effects:
    """Return what a repair does to leadership.

    `preferred` is the preferred leader of the hosts file that it writes, and `is_edited` whether the nodes have another
    one. `planned` is the leader of the cluster plan.
    """
    leader, restarted = preferred or planned, [nodes[name] for name in work.restart]
    return Effects(
        leader,
        taking_over=frozenset(node.name for node in restarted if node.plan["coordinator"] or node.name == preferred),
        stepping_down=frozenset(node.name for node in restarted if node.plan["steps_down"]),
        prepares_leader=leader in work.configure or bool(preferred and is_edited and work.configure),
    )


def with_mac(effects: Effects, move: MacMove | None) -> Effects:
    """Add the restart of the Mac to the effects of the work on the nodes."""
    if move is None:
        return effects
    if move.takes_over:
        return effects._replace(taking_over=effects.taking_over | {move.name})
    return effects._replace(stepping_down=effects.stepping_down | {move.name})


def refusals(
    effects: Effects,
    leaders: frozenset[str],
    obstacles: Obstacles,
    cluster: Cluster,
    observations: Observations,
    is_requested: bool = False,
) -> list[Refusal]:
    """Return why the work must not be done: it would add a leader to another one, or leave none.

    `leaders` lead now. With `is_requested`, the operator has asked for `effects.leader`, so it has to lead afterwards.
    """
    leader = effects.leader
    leading = (leaders - effects.stepping_down) | effects.taking_over
    added = (leading | ({leader} if leader and effects.prepares_leader else set())) - leaders
    depends_on_leader = is_requested or bool(leaders and (leader in added or not leading))
    if leader and leader not in leading and depends_on_leader:
        found = [_why_not_leading(leader, obstacles, cluster, observations)]
    elif obstacles.outdated_file and (is_requested or (leaders and added)):
        found = [Refusal("the nodes have a newer hosts file (HOSTS_FILE_OLDER).")]
    elif added:
        stepping_down = effects.stepping_down - obstacles.jobs.keys()
        # A leader that is cut off can't be relied on to lead, so it is not among `leaders`. But it may come back.
        remaining = {*leaders, *filter(None, [obstacles.cut_off])} - stepping_down - added
        found = [_why_still_leading(name, leader, obstacles, cluster, observations) for name in sorted(remaining)]
        if len(added) > 1:
            found.append(Refusal(f"{' and '.join(sorted(added))} would lead side by side."))
    else:
        found = []
    subject = leader if leader in added or not added else min(added)
    return [refusal._replace(reason=f"{subject} cannot become the leader: {refusal.reason}") for refusal in found]


def with_handover(waves: t.Sequence[list[str]], successor: str, former: t.Sequence[str]) -> list[list[str]]:
    """Return the waves with the former leaders right after the new one, so that both lead as briefly as possible."""
    ordered = []
    for wave in waves:
        ordered.append([name for name in wave if name not in former])
        ordered += [[name] for name in former] if successor in wave else []
    return [wave for wave in ordered if wave]


def _why_not_leading(leader: str, obstacles: Obstacles, cluster: Cluster, observations: Observations) -> Refusal:
    host = cluster["hosts"].get(leader)
    if _providers.is_managed(host):
        if leader in observations and not _facts.has_code(observations[leader]):
            return Refusal("RingRift's orchestrator is not installed there. Choose another node.")
        return _for_obstacle(leader, obstacles, "{}. Change that, or choose another node.")
    if host and host["provider"] not in _providers.UNMANAGED:
        return Refusal(f"it is not a member of the cluster ({host['excluded_reason']}). Choose another node.")
    presence = _presence.presence_of(leader, _presence.responding_views(observations))
    if presence is Presence.SILENT:
        if not host:
            return Refusal(f"it is not in {cluster['source']}, and no node receives its heartbeats. Check the name.")
        reason = "it does not respond, and no node receives its heartbeats. Start its orchestrator, then run again."
        # A rollback has no such command, and is repeated instead.
        if not (_mac_commands.is_mac(leader, cluster) and obstacles.unlimited_command):
            return Refusal(reason)
        return Refusal(
            reason, f"To start {leader} as the leader, run this on it", _mac_commands.set_leader(leader, leader)
        )
    role = (
        "its heartbeats do not show that it leads" if presence is Presence.HEARTBEAT_ONLY else "it runs as a follower"
    )
    reason = f"{role}, and runs cannot configure it."
    if not _mac_commands.is_mac(leader, cluster):
        return Refusal(f"{reason} Set it as `preferred_leader` in its own hosts file and restart it, then run again.")
    return Refusal(f"{role}.", f"To make {leader} lead, run this on it", _mac_commands.set_leader(leader, leader))


def _why_still_leading(
    name: str, successor: str | None, obstacles: Obstacles, cluster: Cluster, observations: Observations
) -> Refusal:
    is_stalled = _presence.stalled_for(name, observations) is not None
    if name == obstacles.cut_off and not (is_stalled or name in obstacles.running_here):
        return Refusal(
            f"{name} does not respond, but a timeout does not prove that it has stopped leading.",
            f"Stop the orchestrator on {name}, and repeat the run. Only if that machine is off, run",
            obstacles.unlimited_command.with_variables(p2p_switched_off=name)
            if isinstance(obstacles.unlimited_command, PlaybookCommand)
            else NO_COMMAND,
        )
    if not _providers.is_managed(cluster["hosts"].get(name)):
        reason = f"{name} still leads, and this run cannot change it."
        if is_stalled or name == obstacles.cut_off:
            reason = f"{name} is stalled or cut off, and leads again when it continues."
        if not (successor and _mac_commands.is_mac(name, cluster)):
            return Refusal(f"{reason} Stop its orchestrator there, then run again.")
        return Refusal(reason, f"To make {name} step down, run this on it", _mac_commands.set_leader(name, successor))
    if name in obstacles.jobs and name not in obstacles.unchanged:
        return Refusal(
            f"{name} still leads, and the restart that ends this would kill its jobs ({obstacles.jobs[name]}). Wait "
            "for them, or add `-e p2p_busy=restart`."
        )
    return _for_obstacle(name, obstacles, f"{name} still leads, and {{}}.")


def _for_obstacle(name: str, obstacles: Obstacles, template: str) -> Refusal:
    """Return the refusal for a managed node that the run does not restart. `template` has `{}` for the reason."""
    reason = template.replace("{}", obstacles.unchanged.get(name) or f"this run does not restart {name}")
    if name not in obstacles.excluded:
        return Refusal(reason)
    return Refusal(reason, f"Change the leader first, in a run that includes {name}", obstacles.unlimited_command)
