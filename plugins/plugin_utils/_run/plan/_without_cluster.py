# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate machines that only train. The run plan has the trainings, and no work on orchestrators. Pure."""

import typing as t

from ..._base import _text
from ..._base._command import PlaybookCommand, RequiredStep, required_step
from ..._base._request import Request
from ..._desired._types import NodeSettings
from ..._diagnosis._types import Diagnosis
from ..._facts import _services
from ..._facts._training_record import TrainingRecord, is_over
from ..._findings import _findings
from ..._findings._catalogue import STABILIZE, UPDATE_ALL
from ..._records._run_types import RunPlan
from ..._records._training_types import TrainingPlan
from ..request import _inputs
from . import _comparison, _run_plan
from ._desired_cluster import DesiredCluster
from ._desired_nodes import SettingsReader, desired_nodes
from ._installation import Decision
from ._survey import Survey
from .trainings import _plan as _trainings
from .trainings import _undo

BOTH_STARTS = (
    "To train on a machine, declare a training in p2p_trainings (see docs/trainings.md#start), and run `stabilize`. To "
    "build a cluster, set preferred_leader and p2p_voters in the hosts file (see docs/setup.md), and run `setup`"
)


class _Refusal(t.NamedTuple):
    reasons: list[str]
    step: RequiredStep | None


def evaluate(survey: Survey, settings_of: SettingsReader) -> RunPlan:
    """Return the run plan. Raises RunError."""
    _require_edit_before_retiring(survey)
    undo = _undo.plan(survey) if survey.traits.undoes_runs and not survey.inputs.final else _undo.Undo()
    if undo.commits:
        survey = survey._replace(inputs=survey.inputs._replace(training_commits=undo.commits))
    desired = _desired(survey, settings_of)
    trainings, findings = _trainings.plan(survey, desired)
    diagnosis = _comparison.diagnose(survey, desired, (), findings)
    run_plan: RunPlan = {
        **_run_plan.empty(diagnosis),
        **_run_plan.description(survey, desired),
        **survey.file_changes,
        "act": any(survey.file_changes.values()),
        # Ansible evaluates the host of a delegated task even if it skips the task.
        "asked": "localhost",
    }
    if trainings:
        run_plan["trainings"] = trainings
    if survey.inputs.final:
        return run_plan
    refusal = _Refusal([undo.refusal], undo.step) if undo.refusal else _refusal(survey, trainings)
    if not refusal and _has_no_purpose(survey, run_plan, diagnosis):
        run_plan["required_step"] = required_step(BOTH_STARTS)
        if survey.roster.declared is None and survey.traits.changes_nodes:
            refusal = _Refusal(
                ["No training is declared, and the hosts file has no cluster."], run_plan["required_step"]
            )
    elif trainings and survey.traits.sets_up and (unused := _unused(survey)):
        trainings["lines"].append(f"unused   {_text.compact_names(unused)}. {BOTH_STARTS}.")
    return _run_plan.refused({**run_plan, "required_step": refusal.step}, refusal.reasons) if refusal else run_plan


def _desired(survey: Survey, settings_of: SettingsReader) -> DesiredCluster:
    """Return the settings of each machine. None gets an orchestrator. Raises RunError."""

    def decide(name: str, settings: NodeSettings | None = None) -> Decision:
        return Decision(_findings.make("ONLY_TRAINS", name, ["there is no cluster"]), only_trains=settings)

    plan = _inputs.make_plan(survey.cluster, {}, _inputs.plan_settings(survey.settings))
    checked = desired_nodes(survey.cluster, plan, survey.changeable, "", settings_of, decide, has_cluster=False)
    if errors := [*survey.errors, *checked.errors]:
        raise _inputs.RunError("\n".join(errors))
    machines = {name: checked.not_installed.get(name) or decide(name) for name in survey.members}
    return DesiredCluster(plan, not_installed=machines)


def _require_edit_before_retiring(survey: Survey) -> None:
    """Raise RunError if an unfinished entry still names a machine in `p2p_gone`. Nothing would save it any more."""
    named = [record for record in _unfinished(survey) if record["node"] in survey.request.gone]
    if named:
        lines = (f"p2p_gone lists {record['node']}, but the unfinished {record['name']} names it." for record in named)
        error = _inputs.RunError("\n".join(lines))
        error.advice = (
            f"To continue {named[0]['name']}, add another machine to the hosts file, and name that as `node` in its "
            "entry. To end it, remove the entry. Then run this again"
        )
        raise error


def _unfinished(survey: Survey) -> list[TrainingRecord]:
    return [record for record in survey.roster.summary.records if record["is_own"] and not is_over(record)]


def _in_scope(survey: Survey) -> list[TrainingRecord]:
    """Return the unfinished trainings that the run is about."""
    records = _unfinished(survey)
    if not survey.request.nodes:
        return records
    return [record for record in records if {record["node"], record["machine"]}.intersection(survey.scope)]


def _unused(survey: Survey) -> list[str]:
    return [name for name in survey.scope if not (survey.roster.summary.needing(name) or name in survey.roster.holders)]


def _has_no_purpose(survey: Survey, run_plan: RunPlan, diagnosis: Diagnosis) -> bool:
    """Return whether the machines are all unused, and the operator has yet to choose a start."""
    is_asked = survey.traits.installs or (survey.traits.only_diagnoses and survey.roster.declared is None)
    has_loop = any(_services.loops(survey.reached[name]) for name in survey.reached.keys() & survey.scope)
    has_work = run_plan["act"] or ("trainings" in run_plan and run_plan["trainings"]["schedule"])
    has_problem = any(finding["severity"] not in ("low", "info") for finding in diagnosis["findings"])
    return bool(is_asked and survey.scope) and not (has_loop or has_work or has_problem or _in_scope(survey))


def _refusal(survey: Survey, trainings: TrainingPlan | None) -> _Refusal | None:
    """Return why the task can't do its job without a cluster, with the command that does."""
    traits, request = survey.traits, survey.request
    if traits.restarts:
        command = PlaybookCommand(Request("stabilize", request.nodes))
        step = required_step("This starts a training there again, if it has stopped or failed", command)
        return _Refusal(["There is no cluster, and so no orchestrator to restart."], step)
    if traits.only_protects or traits.recovers:
        step = required_step("This starts the declared trainings, and schedules the check that saves them", STABILIZE)
        return _Refusal([f"There is no cluster to {request.task}."], step)
    if traits.uninstalls and not survey.members and (unfinished := _unfinished(survey)):
        step = required_step("List its machine again, or remove its entry. Then run this again")
        return _Refusal([f"The hosts file has no members, but {unfinished[0]['name']} is unfinished."], step)
    if (traits.updates or traits.undoes_runs) and (refusal := _of_update(survey, trainings)):
        return refusal
    if traits.installs and request.revision and not _takes_revision(survey, trainings):
        step = required_step(
            "This updates a running training", UPDATE_ALL.with_variables(orchestrator_revision=request.revision)
        )
        return _Refusal(["orchestrator_revision has no effect, because no training starts."], step)
    return None


def _of_update(survey: Survey, trainings: TrainingPlan | None) -> _Refusal | None:
    placed = [record["name"] for record in _in_scope(survey) if record["machine"] and record["phase"] != "finished"]
    declared = survey.roster.declared or {}
    if not placed:
        step = required_step("This starts the declared trainings", STABILIZE)
        return _Refusal(["There is no cluster, and no machine has an unfinished training to update."], step)
    if all(declared[name]["revision"] for name in placed):
        step = required_step("Change or remove its `revision`, and run this", STABILIZE)
        return _Refusal([f"The entry {name} pins its commit." for name in placed], step)
    if trainings and trainings["refusals"]:
        step = required_step("Push the commit, or name another one in orchestrator_revision. Then run this again")
        return _Refusal([f"{reason}." for reason in trainings["refusals"]], step)
    return None


def _takes_revision(survey: Survey, trainings: TrainingPlan | None) -> bool:
    """Return whether a training starts with the typed revision, or all have it already."""
    declared, records = survey.roster.declared or {}, _in_scope(survey)
    unpinned = [record for record in records if not declared[record["name"]]["revision"]]
    if not (trainings and unpinned):
        return False
    if any(trainings["tasks"].get(record["name"]) in ("start", "move") for record in unpinned):
        return True
    commit = survey.inputs.resolve_revision("", survey.request.revision).commit
    return bool(commit) and all((record["next_commit"] or record["commit"]).startswith(commit) for record in unpinned)
