# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide on which voters to switch off Raft, which elects a second leader in RingRift's orchestrator. Pure."""

import typing as t

from ...module_utils._cluster import view
from ...module_utils._observation.schema import Observation
from ...module_utils._starts.environment_files import is_true
from .._facts import _facts, _failure_detector, _presence
from .._facts._presence import Presence


def raft_voters(voters: t.Sequence[str], observations: t.Mapping[str, Observation]) -> list[str]:
    """Return the voters that run Raft. If any of them does, voters that could not be observed count, too."""
    running = known_raft_voters(voters, observations)
    return [name for name in voters if name in running or name not in observations] if running else []


def known_raft_voters(voters: t.Sequence[str], observations: t.Mapping[str, Observation]) -> list[str]:
    """Return the voters that are known to run Raft. Of those that are not observed, only Raft's leader is."""
    leaders = _leaders(voters, observations)
    return [name for name in voters if (runs_raft(observations[name]) if name in observations else name in leaders)]


def runs_raft(observation: Observation) -> bool:
    """Return whether Raft's package is installed and not switched off. The consensus mode makes no difference."""
    orchestrator = observation["orchestrator"]
    installed = orchestrator["engines"]["pysyncobj"]
    enabled = is_true(orchestrator["modes"]["raft"])
    return _facts.has_code(observation) and bool(installed) and enabled


def leads_raft(name: str, observation: Observation) -> bool:
    """Return whether a node reports that it is Raft's leader."""
    report = observation["self_reports"].get(name)
    return bool(report and report["leads_raft"])


def _leaders(voters: t.Sequence[str], observations: t.Mapping[str, Observation]) -> set[str]:
    """Return the voters that have reported to any node that they are Raft's leader."""
    return {name for observation in observations.values() for name in voters if leads_raft(name, observation)}


def has_quorum(voters: t.Sequence[str], observations: t.Mapping[str, Observation]) -> bool:
    """Return whether enough voters are known to run Raft for it to elect a leader.

    Voters that are not observed only count if Raft has a leader. A leader alone is no proof, because it keeps that role
    for a while after it has lost its quorum.
    """
    has_leader = bool(_leaders(voters, observations))
    members = raft_voters(voters, observations) if has_leader else known_raft_voters(voters, observations)
    return len(members) >= view.quorum_size(voters)


def voters_to_disable(
    voters: t.Sequence[str],
    leader: str | None,
    observations: t.Mapping[str, Observation],
    restartable: t.Container[str],
    leader_agreed: bool,
    restarting: t.Container[str | None] = (),
) -> list[str]:
    """Return the voters on which to disable Raft so that it elects no leader. Empty if that is not possible.

    Raft needs a quorum of its members, so it is disabled on just enough voters to deny it one. Its leader comes and
    goes, so one check with an agreed leader proves nothing. If Raft has no quorum among the current voters and still
    elects, it is using an older list of members, and is disabled everywhere.

    `leader` is the node that should lead. Without one, Raft stays on, because it provides the only leader.
    `restartable` are the nodes that the run may restart, and `restarting` those that it restarts anyway.
    """
    running, max_without_quorum = raft_voters(voters, observations), view.quorum_size(voters) - 1
    views = _presence.responding_views(observations)
    reported_leaders = _presence.reported_leaders(views)
    if not has_quorum(voters, observations):
        # Followers keep reporting a leader whose machine has died, whatever had made it leader.
        unobserved = reported_leaders - observations.keys()
        reported_leaders -= {name for name in unobserved if _presence.presence_of(name, views) is Presence.SILENT}
    elected = {
        name for name in running if name in reported_leaders and name != leader and not _is_forced(name, observations)
    }
    elects = bool(elected) and not leader_agreed
    if not elects:
        running = [name for name in running if name in observations]
    needed = len(running) if elects and len(running) <= max_without_quorum else len(running) - max_without_quorum

    def cost(name: str) -> tuple[bool, ...]:
        restarts_anyway = name in restarting or _failure_detector.is_down(observations[name])
        has_jobs = any(observations[name]["jobs"].values())
        return (
            not restarts_anyway,
            name == leader,
            has_jobs,
            not leads_raft(name, observations[name]),
            name not in elected,
        )

    ranked = sorted((name for name in running if name in observations and name in restartable), key=cost)
    return ranked[: max(0, needed)] if leader and len(ranked) >= needed else []


def _is_forced(name: str, observations: t.Mapping[str, Observation]) -> bool:
    """Return whether a node leads for a reason other than Raft."""
    observation = observations.get(name)
    return bool(observation and (observation["forced_leader"] or _facts.coordinator_settings(observation)))
