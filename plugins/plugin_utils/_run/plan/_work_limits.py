# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What limits the work of a run: jobs, leases, seeds, and the effects on voters and leadership. Pure."""

import typing as t

from ..._base import _providers, _text
from ..._base._command import NO_COMMAND, PlaybookCommand, RequiredStep, required_step, step_before_repeat
from ..._diagnosis import _mac_commands
from ..._diagnosis._types import Diagnosis
from ..._diagnosis.leader import _unmanaged
from ..._facts import _facts
from ..._findings import _catalogue, _findings
from ..._topology import _needed_voters, _voter_change
from . import _job_risks, _leader_change, _leader_forecast
from ._desired_cluster import DesiredCluster
from ._node_work import Nodes, SkippedNodes
from ._survey import Survey

_REPEAT = "and then repeat the run"


def blocking_jobs(names: t.Iterable[str], urgent: t.Container[str], survey: Survey, nodes: Nodes) -> dict[str, str]:
    """Describe the jobs for which the run may skip the restarts of these nodes, of which some are `urgent`."""
    forecast = _job_risks.JobForecast(survey, nodes)
    delaying = {name: forecast.delaying(name, name in urgent) for name in names}
    return {name: _job_risks.describe(jobs) for name, jobs in delaying.items() if jobs}


def skipped_voters(names: t.Container[str], survey: Survey) -> SkippedNodes:
    """Return why the voters among `names` are skipped if the cluster has quorum but SSH doesn't reach a quorum.

    Without leases on a quorum of voters, a second run could stop other voters at the same time.
    """
    voters = survey.voters
    reachable = sum(name not in survey.unreachable for name in voters)
    if not survey.has_quorum or reachable > len(voters) // 2:
        return {}
    reason = (
        f"SSH reaches {reachable} of {len(voters)} voters, and voters are only changed if it reaches a quorum of them"
    )
    return {name: [reason] for name in voters if name in names}


def planned_voters(survey: Survey, desired: DesiredCluster, diagnosis: Diagnosis) -> list[str]:
    """Return the voters whose restart could wait, and so must leave more than half of the voters up.

    RingRift's orchestrator works with two voters. That is enough for the restarts that a broken voter, a single leader
    or a new list of voters needs. No restart leaves a quorum of a list of one or two.
    """
    if len(survey.voters) <= _facts.UPSTREAM_MIN_VOTERS or desired.voter_change:
        return []
    return restarts_that_can_wait(survey.voters, survey, desired, diagnosis)


def first_leader(survey: Survey, desired: DesiredCluster) -> str | None:
    """Return the node that takes over while no other one leads. Raft's stand-in for a missing one does not count."""
    is_elected = any(view and view["role"] == "leader" for view in survey.views.values())
    preferred = _leader_change.preferred_by_nodes(survey.observations)
    has_leader = survey.leaders or (is_elected and preferred in (None, *survey.observations))
    return None if has_leader or survey.mac_move or survey.is_rollback else desired.successor


def restarts_that_can_wait(
    names: t.Iterable[str], survey: Survey, desired: DesiredCluster, diagnosis: Diagnosis
) -> list[str]:
    """Return the nodes among `names` that work, and that have no part in bringing about a single leader."""
    cannot_wait = {desired.successor, *_leader_forecast.needed_restarts(diagnosis, desired.plan["leader"])}
    cannot_wait.update(name for name, node in desired.plan["nodes"].items() if node["steps_down"])
    cannot_wait.update(_crashing_nodes(diagnosis), [survey.mac_move.name] if survey.mac_move else ())
    return [name for name in names if name not in cannot_wait and not _job_risks.is_broken(name, diagnosis)]


def _crashing_nodes(diagnosis: Diagnosis) -> set[str | None]:
    return {
        finding["node"]
        for finding in diagnosis["findings"]
        if finding["code"] == "RESTART_LOOP" and finding["severity"] in _catalogue.SEVERE
    }


def needed_voters(
    names: t.Container[str], startable: t.Iterable[str], survey: Survey, desired: DesiredCluster, diagnosis: Diagnosis
) -> SkippedNodes:
    """Return why the voters among `names` are skipped whose restart the guard would refuse. A recovery has no guard."""
    if survey.inputs.recovering:
        return {}
    hung = {finding["node"] for finding in diagnosis["findings"] if finding["code"] == "SERVICE_HUNG"}
    planned = planned_voters(survey, desired, diagnosis)
    first = {first_leader(survey, desired)}
    started = {*startable, *filter(None, [survey.first_mac])}
    needed = _needed_voters.find(survey.voters, survey.observations, started, hung, planned, first)
    # A rollback may cure a voter that keeps crashing, and needs no guard if that is down at its turn.
    crashing = _crashing_nodes(diagnosis) if survey.is_rollback else set()
    return {name: [reason] for name, reason in needed.items() if name in names and name not in crashing}


def step_for_voters(survey: Survey, alive: t.Container[str]) -> RequiredStep:
    """Return the step that brings back the voters without which the request is refused."""
    absent = [name for name in survey.voters if name not in alive and name != survey.first_mac]
    managed = [name for name in absent if _providers.is_managed(survey.cluster["hosts"][name])]
    repairable = [name for name in managed if name not in (*survey.unreachable, *survey.in_maintenance)]
    for name in absent:
        # A Mac that is not the controller may be off, so the other voters go first.
        if _mac_commands.is_mac(name, survey.cluster) and (name in survey.inputs.local_logs or not repairable):
            return required_step(f"Run this on {name} to start that voter, {_REPEAT}", _mac_commands.restart(name))
    if not repairable:
        return step_for_unavailable(absent, survey) or step_before_repeat("Bring the other voters back first")
    names = _text.join_names(repairable)
    if survey.request.leader and survey.request.nodes:
        advice = f"The change of leader needs the vote of {names}. Without a limit, the run repairs voters first"
        return required_step(advice, PlaybookCommand(survey.request._replace(task="stabilize", nodes=())))
    return required_step(f"Repair {names} with this command, {_REPEAT}", _catalogue.STABILIZE.limited_to(*repairable))


def step_for_unavailable(names: t.Sequence[str], survey: Survey) -> RequiredStep | None:
    """Return the step for those of these nodes that SSH does not reach, or else for those in maintenance."""
    if unreachable := [name for name in names if name in survey.unreachable]:
        advice = f"Bring {_text.join_names(unreachable)} back, {_REPEAT}. This command shows why SSH fails"
        return required_step(advice, _findings.on_nodes(_catalogue.PING, unreachable))
    if in_maintenance := [name for name in names if name in survey.in_maintenance]:
        return step_before_repeat(f"End the maintenance of {_text.join_names(in_maintenance)} first")
    return None


def without_seeds(names: t.Iterable[str], nodes: Nodes) -> SkippedNodes:
    """Return why the nodes among `names` are skipped whose new files would have too few seeds."""
    refusals = {name: nodes[name].plan["seeds_refused"] for name in names if name in nodes}
    return {name: [f"it would get too few seeds (SEEDS_REFUSED): {text}"] for name, text in refusals.items() if text}


def voter_refusals(change: _voter_change.VoterChange | None, survey: Survey) -> list[str]:
    """Return why the run must not change the voters."""
    if change is None:
        return []
    hosts, changeable = survey.cluster["hosts"], survey.changeable
    managed = {name for name in survey.members if _providers.is_managed(hosts[name])}
    reasons = _voter_change.refusals(change, managed, survey.scope, changeable)
    # If the operator has edited the list, the run still starts the voters that are down, which needs no guard.
    if reasons or survey.inputs.final or not survey.request.gone:
        return reasons
    running = [name for name, observation in changeable.items() if _facts.orchestrator_processes(observation)]
    responding = [name for name, view in survey.views.items() if view and view["answers"]]
    return _voter_change.blocked_restarts(change, running, {*changeable, *responding})


def leader_refusals(
    effects: _leader_change.Effects, survey: Survey, nodes: Nodes, skipped: SkippedNodes
) -> list[_leader_change.Refusal]:
    """Return why the run must not have these effects on leadership."""
    if survey.inputs.final:
        return []
    requested = survey.request.leader
    excluded = set(survey.members).difference(
        survey.scope, survey.in_maintenance, survey.report_only, survey.unreachable
    )
    unchanged = {name: f"{name} is skipped ({'; '.join(reasons)})" for name, reasons in skipped.items()}
    unchanged.update(
        (name, f"{name} could not be checked over SSH") for name in survey.members - survey.changeable.keys()
    )
    unchanged.update((name, f"runs skip {name} ({finding['code']})") for name, finding in survey.report_only.items())
    unchanged.update((name, f"{name} is in maintenance") for name in survey.in_maintenance)
    selection = "protect does not restart" if survey.traits.only_protects else "the tags exclude"
    for name in excluded:
        unchanged[name] = f"{selection if name in survey.inputs.observed else '--limit excludes'} {name}"
    is_edit = survey.file_changes["preferred_leader"] or survey.is_leader_edited
    unlimited = _unmanaged.failover_command(requested) if requested else _catalogue.STABILIZE
    local_logs, switched_off = survey.inputs.local_logs, [survey.settings["p2p_switched_off"]]
    obstacles = _leader_change.Obstacles(
        unchanged,
        jobs=blocking_jobs(survey.leaders & nodes.keys(), survey.leaders, survey, nodes),
        outdated_file=bool(survey.older_file and (is_edit or effects.prepares_leader)),
        cut_off=_leader_change.cut_off_leader(survey.observations, survey.cluster, local_logs, switched_off),
        running_here=[name for name, log in local_logs.items() if log.is_running],
        excluded=excluded,
        unlimited_command=NO_COMMAND if survey.is_rollback else unlimited,
    )
    return _leader_change.refusals(
        effects, survey.leaders, obstacles, survey.cluster, survey.observations, bool(requested)
    )
