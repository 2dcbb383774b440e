# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the whole cluster once, and produce the run plan: the findings and the work to do. Pure."""

import typing as t

from ..._base import _text
from ..._base._command import RequiredStep, required_step, step_before_repeat
from ..._base._settings import Settings
from ..._diagnosis._types import summarize
from ..._findings import _catalogue
from ..._records._run_types import OptionalPart, RunPlan
from ..request import _tags
from . import (
    _chosen_work,
    _commit_trial,
    _comparison,
    _founding,
    _leader_change,
    _leader_forecast,
    _protect,
    _run_plan,
    _update_check,
    _without_cluster,
    _work_limits,
)
from ._desired_cluster import DesiredCluster, desired_cluster
from ._desired_nodes import SettingsReader
from ._survey import EvaluationInputs, Survey, survey
from .trainings import _plan as _trainings
from .trainings import _reserved

_UPDATE_KEYS = ("commits", "branch", "update", "builds")


def evaluate(
    text: bytes,
    source: str,
    settings: Settings,
    scope: t.Sequence[str],
    inputs: EvaluationInputs,
    settings_of: SettingsReader,
) -> RunPlan:
    """Return the run plan. `text` is the content of the hosts file, and `source` its path. Raises RunError."""
    if not inputs.has_cluster:
        return _without_cluster.evaluate(survey(text, source, settings, scope, inputs), settings_of)
    selected = inputs.selected
    if selected is None and _tags.RepairSelection(settings.get("p2p_tags")).is_partial:
        unfiltered = survey(text, source, {**settings, "p2p_tags": None}, scope, inputs)
        selected = _selected_nodes(unfiltered, settings, settings_of)
    if selected is None and inputs.only_moves_leader:
        selected = _nodes_for_leader(survey(text, source, settings, scope, inputs), settings_of)
    scope = scope if selected is None else selected
    facts = survey(text, source, settings, scope, inputs)
    run_plan = _plan_run(facts, settings_of)
    if "commits" in run_plan and not (inputs.final or facts.is_rollback):
        trial = _commit_trial.plan(facts, run_plan)
        whole = t.cast(OptionalPart, {key: value for key, value in run_plan.items() if key in _UPDATE_KEYS})
        if trial["held"]:
            # These nodes still get their repairs.
            run_plan = _plan_run(facts._replace(inputs=inputs._replace(held=trial["held"])), settings_of)
        pulled = run_plan.get("trial", {})
        trial["after_worker"] += pulled.get("after_worker", [])
        trial["held"].update(pulled.get("held", {}))
        # These parts are about all nodes, including the ones that are held back.
        run_plan = {**run_plan, **whole, "trial": trial}
    if selected is not None:
        run_plan["selected"] = list(selected)
    if not (run_plan.get("refusals") and (inputs.request.gone or inputs.request.leader)):
        return run_plan
    # The edit of the hosts file was refused, so the report must show the cluster as it is.
    without_edits = inputs._replace(request=inputs.request._replace(gone=(), leader=""), controller_mac=None)
    unedited = survey(text, source, settings, scope, without_edits)
    actual = _plan_run(unedited, settings_of)
    if inputs.only_moves_leader:
        # The request is only about the Mac, so the command that repeats it must not restart the nodes.
        actual["selected"] = []
    return _run_plan.refused({**actual, "required_step": run_plan["required_step"]}, run_plan["refusals"])


def _selected_nodes(unfiltered: Survey, settings: Settings, settings_of: SettingsReader) -> list[str]:
    """Return the nodes for a run that makes only some repairs, from what a run with all repairs would find."""
    desired = desired_cluster(unfiltered, settings_of, _reserved.expected(unfiltered))
    diagnosis = summarize(_comparison.diagnose(unfiltered, desired, ()))
    if unfiltered.traits.only_protects:
        return _protect.healthy_nodes(unfiltered.scope, diagnosis)
    repairs = _tags.RepairSelection(settings.get("p2p_tags"))
    return repairs.nodes(unfiltered.scope, diagnosis["findings"], desired.plan["edits"])


def _nodes_for_leader(unfiltered: Survey, settings_of: SettingsReader) -> list[str]:
    """Return the nodes that have to change, so that only the requested node leads."""
    desired = desired_cluster(unfiltered, settings_of, _reserved.expected(unfiltered))
    needed = _leader_forecast.needed_restarts(_comparison.diagnose(unfiltered, desired, ()), desired.plan["leader"])
    return [
        name
        for name in unfiltered.scope
        if name in needed or name == desired.successor or desired.plan["nodes"][name]["steps_down"]
    ]


def _plan_run(facts: Survey, settings_of: SettingsReader, unrestarted: frozenset[str] = frozenset()) -> RunPlan:
    """Run the steps of an evaluation in order. Raises RunError.

    A training's start may rely on the restart of its node, unless an earlier attempt has found that `unrestarted`.
    """
    desired = desired_cluster(facts, settings_of, _reserved.expected(facts))
    trainings, training_findings = _trainings.plan(facts, desired, unrestarted)
    # Only a start that is not refused justifies a restart of its node's orchestrator.
    reserved = _reserved.after_plan(facts, trainings)
    if reserved != _reserved.expected(facts):
        desired = desired_cluster(facts, settings_of, reserved)
    refusals = _work_limits.voter_refusals(desired.voter_change, facts) + facts.refusals
    diagnosis = _comparison.diagnose(facts, desired, refusals, training_findings)
    chosen = (_chosen_work.for_rollback if facts.is_rollback else _chosen_work.for_repair)(facts, desired, diagnosis)
    run_plan = _run_plan.build(facts, desired, chosen)
    if trainings and (unprotected := _reserved.without_needed_restart(facts, trainings, run_plan) - unrestarted):
        return _plan_run(facts, settings_of, unrestarted | unprotected)
    if trainings:
        trainings["lines"] += _reserved.lines(facts, reserved, run_plan)
        run_plan["trainings"], run_plan["reserved_nodes"] = trainings, sorted(reserved)

    unsafe = [] if facts.refusals else _work_limits.leader_refusals(chosen.effects, facts, chosen.nodes, chosen.skipped)
    advised = (refusal for refusal in (*chosen.leader_refusals, *unsafe) if refusal.advice)
    steps = (required_step(refusal.advice, refusal.command) for refusal in advised)
    fallback = _step_after_refusal(facts, desired, chosen) if unsafe else None
    # An outage has the more urgent step.
    trial_step = None if run_plan["is_degraded"] else chosen.trial.step
    run_plan["required_step"] = next(steps, fallback or trial_step)
    if chosen.trial.after_worker or chosen.trial.held:
        run_plan["trial"] = {"after_worker": list(chosen.trial.after_worker), "held": dict(chosen.trial.held)}
    if facts.traits.updates and not facts.inputs.final:
        run_plan["update"] = _update_check.plan(facts, desired.nodes, run_plan)
    elif facts.is_rollback and (undo := _update_check.plan_undo(facts, run_plan)):
        run_plan["update"] = undo
    if "update" in run_plan and (step := _step_for_voters(run_plan["update"]["required"], facts, desired, chosen)):
        run_plan["update"]["voters_step"] = step
    refusals += [refusal.reason for refusal in unsafe]
    if unsafe and facts.is_leader_edited and not (facts.file_changes["preferred_leader"] or facts.is_rollback):
        former = _leader_change.preferred_by_nodes(facts.observations) or "not set"
        refusals.append(f"preferred_leader in {facts.cluster['source']} differs from that of the nodes ({former}).")
    if desired.awaits_peers:
        run_plan["unsolvable_problems"] = ["Too few nodes have RingRift to form a cluster"]
    if _restarts_only_trainers(facts, desired):
        refusals.append(f"{_text.compact_names(facts.scope)} only trains, and has no orchestrator to restart.")
        advice = "This starts a training there again, if it has stopped or failed"
        run_plan["required_step"] = required_step(advice, _catalogue.STABILIZE.limited_to(*facts.request.nodes))
    run_plan, obstacles = _founding.applied(run_plan, facts, desired)
    # What a new cluster lacks also explains why no leader can be chosen.
    refusals = obstacles or refusals
    return _run_plan.refused(run_plan, refusals) if refusals else run_plan


def _restarts_only_trainers(facts: Survey, desired: DesiredCluster) -> bool:
    """Return whether a restart has no other nodes than machines without an orchestrator."""
    trainers = {name for name, decision in desired.not_installed.items() if decision.only_trains}
    return facts.traits.restarts and not facts.inputs.final and bool(facts.scope) and trainers.issuperset(facts.scope)


def _step_for_voters(
    names: t.Iterable[str], facts: Survey, desired: DesiredCluster, chosen: _chosen_work.ChosenWork
) -> RequiredStep | None:
    """Return the step for the absent voters, if one of these nodes is skipped and can't restart without them."""
    skipped = [name for name in names if name in chosen.skipped]
    if not _work_limits.needed_voters(skipped, chosen.work.restart, facts, desired, chosen.diagnosis):
        return None
    return _work_limits.step_for_voters(facts, chosen.diagnosis["state"]["quorum"]["alive_ids"])


def _step_after_refusal(facts: Survey, desired: DesiredCluster, chosen: _chosen_work.ChosenWork) -> RequiredStep | None:
    """Return the step for a refused change of leader whose reasons have no advice of their own."""
    changing = sorted({*facts.leaders, *filter(None, [chosen.effects.leader])})
    if chosen.effects.leader in facts.members and (step := _step_for_voters(changing, facts, desired, chosen)):
        return step
    if not facts.leaders:
        # The finding about that outage has the better advice.
        return None
    if step := _work_limits.step_for_unavailable(changing, facts):
        return step
    former = facts.leaders & chosen.effects.stepping_down & chosen.nodes.keys()
    if busy := _work_limits.blocking_jobs(former, former, facts, chosen.nodes):
        advice = f"Wait for the jobs on {_text.join_names(sorted(busy))}, or give them up with -e p2p_busy=restart"
        return step_before_repeat(advice)
    leaders = _text.join_names(sorted(facts.leaders))
    return required_step(
        f"Keep {leaders} as the leader, or repeat the run with another one. This command shows the state of each node",
        _catalogue.DIAGNOSE,
    )
