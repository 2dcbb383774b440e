# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fourth step of an evaluation: choose the work of a repair or a rollback, and the nodes to skip. Pure."""

import dataclasses
import typing as t

from ....module_utils._generation.restored_state import HostsFileRequest
from ..._base import _changes, _text
from ..._base._task_results import ConfigResult
from ..._desired._desired_state import DesiredNode
from ..._diagnosis._types import Diagnosis
from ..._diagnosis.node import _crashes
from ..._diagnosis.work._workers import disabled_work
from ..._facts import _facts, _services
from ..._findings import _catalogue
from ..._records._run_types import LeaderPart
from . import (
    _job_risks,
    _leader_change,
    _leader_forecast,
    _leader_rollback,
    _node_work,
    _protect,
    _pulled_commit,
    _token_rollout,
    _work_limits,
)
from ._desired_cluster import DesiredCluster
from ._node_work import Nodes, SkippedNodes, WorkPlan
from ._survey import Survey


class ChosenWork(t.NamedTuple):
    """The work of a run, before it is described for each node."""

    work: WorkPlan
    skipped: SkippedNodes
    # The desired state and the diagnosis, with the files and restarts that the work adds.
    nodes: Nodes
    diagnosis: Diagnosis
    effects: _leader_change.Effects
    leadership: LeaderPart
    # Why single nodes are skipped that would become a second leader.
    leader_refusals: t.Sequence[_leader_change.Refusal] = ()
    # In a rollback: each node's preview and hosts file, whether all nodes get that file at the end, and the nodes that
    # are skipped because they would become a second leader, each with the edit that prevents that.
    previews: t.Mapping[str, ConfigResult] = {}
    hosts_files: dict[str, HostsFileRequest] = {}
    copies_hosts_files: bool = False
    second_leaders: dict[str, str] = {}
    # Why nodes that have other work don't get the keeper.
    unprotectable: SkippedNodes = {}
    trial: _pulled_commit.Trial = _pulled_commit.Trial()


def for_repair(survey: Survey, desired: DesiredCluster, diagnosis: Diagnosis) -> ChosenWork:
    """Return the repairs, and the protection of healthy nodes."""
    work = WorkPlan([], [], [], {}, [], [])
    skipped: SkippedNodes = {}
    refusals: list[_leader_change.Refusal] = []
    trial, unprotected = _pulled_commit.Trial(), _restarts_for_protection(survey, desired.nodes, diagnosis)
    if not survey.traits.only_protects:
        diagnosis, waiting = _with_keeper_replacements(survey, desired.nodes, diagnosis)
        diagnosis = _with_forced_restarts(diagnosis, _requested_restarts(survey, desired.nodes), desired.nodes)
        diagnosis = _with_forced_restarts(diagnosis, unprotected, desired.nodes)
        diagnosis = _with_forced_restarts(diagnosis, _outdated_leaders(survey, desired, diagnosis), desired.nodes)
        diagnosis = _with_forced_restarts(diagnosis, _dialling_strangers(survey, desired), desired.nodes)
        skipped = {**waiting, **_unrepairable(survey, desired, diagnosis)}
        work, skipped, refusals = _safe_repairs(survey, desired, diagnosis, skipped)
        can_wait = _work_limits.restarts_that_can_wait(work.restart, survey, desired, diagnosis)
        trial = _pulled_commit.plan(survey, desired.nodes, can_wait, diagnosis["activity"]["proven_commits"])
        if trial.held:
            skipped.update((name, [why["detail"]]) for name, why in trial.held.items())
            work, skipped, refusals = _safe_repairs(survey, desired, diagnosis, skipped)
        diagnosis = _with_skipped_repairs(diagnosis, skipped)
    # A node that restarts anyway gets up-to-date files.
    without_seeds = _work_limits.without_seeds(work.restart, desired.nodes)
    outdated = [name for name in work.restart if desired.nodes[name].files_are_current and name not in without_seeds]
    work = work._replace(configure=sorted({*work.configure, *outdated}))
    has_other_work = set(work.touched)
    delayed = _protected_meanwhile(unprotected, survey, desired.nodes, diagnosis, work)
    work, unprotectable = _with_protection(survey, desired, diagnosis, work, skipped, delayed)
    diagnosis = _protect.with_reasons(diagnosis, unprotectable)
    # A node with other work is not skipped. Its finding UNPROTECTED remains.
    skipped = {name: reasons for name, reasons in skipped.items() if name not in trial.held}
    skipped = {**skipped, **{name: reasons for name, reasons in unprotectable.items() if name not in has_other_work}}
    unprotectable = {name: reasons for name, reasons in unprotectable.items() if name in has_other_work}
    if survey.is_leader_edited and desired.successor in work.restart:
        work = _only_with_restarts(work)
    rewritten = {
        name: desired.nodes[name].rewritten(desired.plan["nodes"][name]) for name in (*outdated, *work.protect)
    }
    nodes, leader, successor = {**desired.nodes, **rewritten}, desired.plan["leader"], desired.successor
    nodes.update((name, dataclasses.replace(nodes[name], has_untried_checkout=True)) for name in trial.watched)
    preferred = leader if leader in (survey.cluster["preferred_leader"], successor) else None
    needed = _leader_forecast.needed_restarts(diagnosis, preferred)
    leadership: LeaderPart = {
        "leader": preferred,
        "successor": successor if successor in work.restart else None,
        "moves_leader": bool(preferred and needed),
        "leader_needs": needed,
        "unsolvable_problems": _leader_forecast.unresolved_problems(diagnosis, needed, work.restart),
    }
    if survey.mac_move:
        # The Mac's restart is a step that no finding knows of.
        leadership["moves_leader"] = True
        if diagnosis["state"]["quorum"]["ok"] and set(needed) <= set(work.restart):
            leadership["unsolvable_problems"] = []
    effects = _effects(survey, desired._replace(nodes=nodes), work)
    return ChosenWork(
        work, skipped, nodes, diagnosis, effects, leadership, refusals, unprotectable=unprotectable, trial=trial
    )


def _with_skipped_repairs(diagnosis: Diagnosis, skipped: SkippedNodes) -> Diagnosis:
    """Mark the findings whose repair is left out with its node, so that no report promises it."""
    findings = [finding.copy() for finding in diagnosis["findings"]]
    for finding in findings:
        name = finding["node"]
        if name and name in skipped and finding["repair"] in ("configure", "restart", "leader"):
            finding["skipped"] = list(skipped[name])
    return {**diagnosis, "findings": findings}


def _only_with_restarts(work: WorkPlan) -> WorkPlan:
    """Leave the files of nodes that don't restart to the next run.

    Gossip would spread their hosts file before the handover. If the run ended there, the next start of the new leader
    would make two.
    """
    touched = sorted({*work.restart, *work.disable, *work.overlay, *work.left_paused})
    return work._replace(
        configure=[name for name in work.configure if name in work.restart], protect=(), touched=touched
    )


def _to_change(diagnosis: Diagnosis) -> set[str]:
    return {*diagnosis["work"]["configure"], *diagnosis["work"]["restart"]}


def _with_keeper_replacements(survey: Survey, nodes: Nodes, diagnosis: Diagnosis) -> tuple[Diagnosis, SkippedNodes]:
    """Add the restarts that replace keepers of earlier releases. Also return why some have to wait."""
    if not survey.traits.sets_up:
        return diagnosis, {}
    names, waiting = _protect.outdated_keepers({name: nodes[name] for name in survey.scope if name in nodes})
    skipped = {name: waiting[name] for name in waiting.keys() - _to_change(diagnosis)}
    return _with_forced_restarts(diagnosis, names, nodes), skipped


def _requested_restarts(survey: Survey, nodes: Nodes) -> list[str]:
    """Return the running nodes that the task `restart` is about."""
    if not survey.traits.restarts or survey.inputs.final:
        return []
    return [name for name in survey.scope if name in nodes and _facts.orchestrator_processes(nodes[name].observation)]


def _restarts_for_protection(survey: Survey, nodes: Nodes, diagnosis: Diagnosis) -> list[str]:
    """Return the connected nodes on which the set-up only takes full effect with a new process."""
    connected = [name for name in diagnosis["state"]["connected_ids"] if name in survey.scope and name in nodes]
    return [name for name in connected if survey.traits.sets_up and _protect.lacks_new_process(nodes[name])]


def _protected_meanwhile(
    names: t.Collection[str], survey: Survey, nodes: Nodes, diagnosis: Diagnosis, work: WorkPlan
) -> list[str]:
    """Return those of the nodes that first get the keeper without a restart, because that may not happen now."""
    busy = _work_limits.blocking_jobs(names, (), survey, nodes)
    harmless = {"RIVAL_MANAGER", *_catalogue.Trait.DRIFT.codes}
    broken = {item["node"] for item in diagnosis["findings"] if item["repairable"] and item["code"] not in harmless}
    delayed = (name for name in names if name not in broken and (name in busy or name not in work.restart))
    return [name for name in delayed if not _protect.why_unprotectable(nodes[name].rewritten(nodes[name].plan))]


def _dialling_strangers(survey: Survey, desired: DesiredCluster) -> list[str]:
    """Return the nodes whose process dials the public address of a machine that is gone."""
    found = desired.plan.get("retired_seeds", {})
    return [name for name in survey.scope if name in desired.nodes and name in found and found[name]["dialled"]]


def _outdated_leaders(survey: Survey, desired: DesiredCluster, diagnosis: Diagnosis) -> list[str]:
    """Return the leader if it would refuse a node work, because it reads the hosts file only once per process."""
    hosts = survey.cluster["hosts"]
    enables_work = any(
        (edit.get("training_enabled") or edit.get("selfplay_enabled")) and disabled_work(hosts[name])
        for name, edit in desired.edits.items()
    )
    is_refusing = any(finding["cause_name"] == "NO_WORK.refused" for finding in diagnosis["findings"])
    # The preview of an installation can't show this restart, so it is left to the next run.
    is_first_pass = not survey.inputs.final and survey.inputs.installed is None
    if not is_first_pass or desired.successor or not (enables_work or is_refusing):
        return []
    return [name for name in survey.scope if name in survey.leaders and name in desired.nodes]


def _with_forced_restarts(diagnosis: Diagnosis, names: t.Collection[str], nodes: Nodes) -> Diagnosis:
    work = diagnosis["work"]
    # A restart only succeeds if the new process runs with the desired files.
    without_files = [name for name in names if nodes[name].settings["restart"] and not nodes[name].files_are_current]
    work = {**work, "configure": sorted({*work["configure"], *without_files})}
    work = {**work, "restart": sorted({*work["restart"], *names}), "forced": sorted({*work["forced"], *names})}
    return {**diagnosis, "work": work}


def _unrepairable(survey: Survey, desired: DesiredCluster, diagnosis: Diagnosis) -> SkippedNodes:
    """Return why nodes are skipped, whatever the other work is. Connected nodes that need no change are omitted."""
    state, nodes, to_change = diagnosis["state"], desired.nodes, _to_change(diagnosis)
    connected = set(state["connected_ids"])
    cut_off = _token_rollout.would_lose_token(nodes, connected, survey.observations)
    refused = {**desired.refused, **{name: reasons for name, reasons in cut_off.items() if name in to_change}}
    # The operator asked for an update, so its refusal must be reported even if the node needs nothing else.
    healthy = {name for name in connected & nodes.keys() if not nodes[name].update_refusal}
    return {
        **{name: reasons for name, reasons in refused.items() if name in to_change or name not in healthy},
        **_work_limits.without_seeds(to_change, nodes),
        **_work_limits.skipped_voters(to_change, survey),
    }


def _safe_repairs(
    survey: Survey, desired: DesiredCluster, diagnosis: Diagnosis, skipped: SkippedNodes
) -> tuple[WorkPlan, SkippedNodes, list[_leader_change.Refusal]]:
    """Return the repairs that neither split the cluster by its token, nor leave it with two leaders or none."""
    names = survey.scope if survey.repairs.is_partial else desired.nodes
    nodes = {name: desired.nodes[name] for name in names if name in desired.nodes}
    work = _node_work.plan_repairs(nodes, diagnosis, skipped)
    startable = survey.changeable.keys() & survey.scope
    skipped = {**skipped, **_work_limits.needed_voters(work.restart, startable, survey, desired, diagnosis)}
    work = _node_work.plan_repairs(nodes, diagnosis, skipped)
    changed = {name: nodes[name] for name in {*work.configure, *work.restart} if name in nodes}
    broken = [name for name in work.restart if _job_risks.is_broken(name, diagnosis)]
    certain = work.restart - _work_limits.blocking_jobs(work.restart, broken, survey, nodes).keys()
    skipped = {**skipped, **_token_rollout.blocked_nodes(changed, certain, survey.observations, diagnosis["state"])}
    work, refusals = _node_work.plan_repairs(nodes, diagnosis, skipped), []
    if survey.older_file:
        reasons = ["it leads, and a run with an older hosts file does not change that (HOSTS_FILE_OLDER)"]
        skipped.update(dict.fromkeys(_effects(survey, desired, work).stepping_down & survey.leaders, reasons))
        work = _node_work.plan_repairs(nodes, diagnosis, skipped)
    if not (survey.request.leader or survey.is_leader_edited):
        # The nodes' hosts files stay safe to write, so only the node that would become a second leader is skipped.
        effects = _effects(survey, desired, work)
        refusals = _work_limits.leader_refusals(effects, survey, desired.nodes, skipped)
        added = {*effects.taking_over, effects.leader} - survey.leaders if refusals else ()
        reasons = [refusal.reason for refusal in refusals]
        skipped.update((name, reasons) for name in (*work.configure, *work.restart) if name in added)
        work = _node_work.plan_repairs(nodes, diagnosis, skipped)
    if desired.successor and desired.successor not in (*work.restart, *survey.leaders):
        # Otherwise no node would lead.
        reasons = [f"it keeps leading, because this run does not restart the new leader {desired.successor}"]
        skipped.update((name, reasons) for name in work.restart if desired.plan["nodes"][name]["steps_down"])
        work = _node_work.plan_repairs(nodes, diagnosis, skipped)
    return work, skipped, refusals


def _effects(survey: Survey, desired: DesiredCluster, work: WorkPlan) -> _leader_change.Effects:
    preferred, planned = survey.cluster["preferred_leader"], desired.plan["leader"]
    effects = _leader_change.repair_effects(desired.nodes, work, preferred, planned, survey.is_leader_edited)
    return _leader_change.with_mac(effects, survey.mac_move)


def _with_protection(
    survey: Survey,
    desired: DesiredCluster,
    diagnosis: Diagnosis,
    work: WorkPlan,
    skipped: SkippedNodes,
    delayed: t.Iterable[str],
) -> tuple[WorkPlan, SkippedNodes]:
    """Add the connected nodes that get the keeper without a restart. Also return why others can't."""
    nodes, requested = desired.nodes, survey.traits.protects
    restarting = {*work.restart, *diagnosis["work"]["restart"]}
    # A node that needs new files only gets the keeper with them, in a run that repairs it.
    unrepaired = set(diagnosis["work"]["configure"]).difference(work.configure)
    available = (nodes.keys() & diagnosis["state"]["connected_ids"]) - {*skipped, *restarting, *unrepaired}
    available.update(delayed)
    candidates = {
        name: nodes[name].rewritten(desired.plan["nodes"][name])
        for name in survey.scope
        if name in available and _protect.needs_protection(nodes[name], diagnosis["nodes"][name]["findings"], requested)
    }
    blocked = {**_work_limits.without_seeds(candidates, nodes), **_work_limits.skipped_voters(candidates, survey)}
    with_keepers, unprotectable = _protect.with_protection(
        work, {name: node for name, node in candidates.items() if name not in blocked}
    )
    return with_keepers, {**blocked, **unprotectable}


def for_rollback(survey: Survey, desired: DesiredCluster, diagnosis: Diagnosis) -> ChosenWork:
    """Return the work of a rollback."""
    nodes, observations, leaders, backup = (
        desired.nodes,
        survey.observations,
        survey.leaders,
        survey.inputs.hosts_backup,
    )
    previews = {
        name: item for name, item in (survey.inputs.previews or {}).items() if name not in survey.in_maintenance
    }
    failed = {
        name: [f"its rollback could not be previewed: {_changes.failure_reason(preview)}"]
        for name, preview in previews.items()
        if preview.get("failed") or preview.get("unreachable")
    }
    for name in sorted(previews.keys() & nodes.keys()):
        if previews[name].get("previous") and not nodes[name].settings["restart"]:
            failed[name] = ["it needs a restart, which `--skip-tags restart` or `orchestrator_restart=false` forbids"]
    for name in sorted(previews.keys() & nodes.keys()) if survey.traits.uninstalls else ():
        if not previews[name].get("previous") or _facts.has_deployed_code(observations[name]):
            continue
        if obstacle := _obstacle_to_removal(nodes[name], previews[name]):
            failed[name] = [obstacle]
            del previews[name]
    for name in [name for name in previews if name in nodes and _restores_code(previews[name])]:
        # The node only refuses this for a process, and a unit has none between two starts.
        if services := _services.holding_code(observations[name]):
            failed[name] = [f"its {_services.NAMES[services[0]['role']]} would run mixed code. Stop that first"]
            del previews[name]
    undone = _node_work.plan_rollback(nodes, previews).restart
    stopped = [
        name for name in undone if not _node_work.are_files_unused(previews[name], observations[name]["running"])
    ]
    keeps_code = [name for name in stopped if not _restores_code(previews[name])]
    can_wait = _work_limits.restarts_that_can_wait(keeps_code, survey, desired, diagnosis)
    untried, step = _pulled_commit.before_rollback(survey, nodes, can_wait, diagnosis["activity"]["proven_commits"])
    skipped = {
        **untried,
        **_work_limits.needed_voters(stopped, undone, survey, desired, diagnosis),
        **_work_limits.skipped_voters(previews, survey),
    }
    previews = {name: preview for name, preview in previews.items() if name not in skipped}
    restored = _leader_rollback.restored_leadership(
        previews, observations, survey.cluster, leaders, backup, survey.traits.uninstalls
    )
    uninstalls = survey.traits.uninstalls
    second_leaders = {
        name: _leader_rollback.edit_against_second_leader(name, previews[name], observations[name], uninstalls)
        for name in restored.second_leaders
    }
    for name, cause in restored.second_leaders.items():
        skipped[name] = [f"{cause}, which makes a second leader"]
        del previews[name]
    work = _node_work.plan_rollback(nodes, previews)
    effects = _leader_rollback.effects(restored, previews, work.restart, observations, leaders)
    # Another preferred leader must spread by gossip, so it goes into the current file and not into an old copy.
    current = survey.text.decode() if effects.prepares_leader else None
    files = (
        {} if survey.retained else _leader_rollback.hosts_file_requests(nodes, backup or current, restored.preferred)
    )
    has_stale_copies = backup is not None and _leader_rollback.any_differs(files, observations)
    copies = has_stale_copies or bool(work.touched and (backup is not None or effects.prepares_leader))
    work = work._replace(touched=sorted({*work.touched, *files})) if copies else work
    leadership = _leader_rollback.leader_part(effects, leaders)
    skipped = {**failed, **skipped}
    chosen = ChosenWork(
        work, skipped, nodes, diagnosis, effects, leadership, (), previews, files, copies, second_leaders
    )
    return chosen._replace(trial=_pulled_commit.Trial(step=step))


def _obstacle_to_removal(node: DesiredNode, preview: ConfigResult) -> str | None:
    """Return why the node would not keep working without the collection."""
    if _node_work.loses_only_startup(node, preview) and _crashes.may_crash_again(node.observation):
        return (
            "its orchestrator has just crashed, and nothing would restart it without the collection; fix the cause, "
            f"and run this again when it has stayed up for {_text.format_duration(_crashes.LOOP_SECONDS)}"
        )
    return None


def _restores_code(preview: ConfigResult) -> bool:
    return "restores" in preview and bool(preview["restores"].get("revision"))
