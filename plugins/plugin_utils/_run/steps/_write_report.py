# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the report of a run on the controller."""

import contextlib
import datetime
import os
import typing as t

from ansible import constants as C
from ansible.errors import AnsibleActionFail

from ..._base import _changes
from ..._base._module_action import ActionResult, Variables
from ..._base._settings import ReportSettings, Settings
from ..._monitoring import _notify, _schedule_trial, _startup_alert
from ..._monitoring._notify import NotificationOutcome
from ..._records._run_types import RunPlan
from ..._records._types import Report, ReportedRun, SavedPlan
from ..._report import (
    _evidence,
    _open_tasks,
    _report,
    _report_files,
    _reports_directory,
    _request,
    _result,
    _saved_metrics,
    _screen,
    _unfinished_runs,
)
from .._state import RunState
from ..mac import _mac_outcome, _stay_awake
from ..plan import _rollback, _update_check, _update_runs, _waves
from ..request import _command_line, _inputs, _invocation, _stated_request, _task_context
from ..resume import _fulfilment, _later_runs, _long_wait
from ..resume._task_memory import TaskMemory
from ..work import _finalize, _model_copies, _preparation, _saved_sets, _second_pass, _setup, _soak, _training_turn


class UnwritableReport(AnsibleActionFail):
    """The report can't be stored."""

    def __init__(self, directory: str, error: OSError) -> None:
        self.reason = str(error.strerror or error)
        super().__init__(
            f"the report cannot be written to {directory}: {error}; set p2p_reports_directory to a folder that can be "
            "written"
        )


class WriteReport(_task_context.ControllerAction):
    """Writes `report.json`, `report.md` and `report.html`, the link `latest` and the audit log."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        judgement, setup = state.plan, state.setup
        memory = TaskMemory(state, _task_context.hosts_file_path(self, task_vars), task_vars["groups"].get("p2p", ()))
        if state.awaited:
            return _finished(*_after_wait(state, memory), judgement)
        report, audit = self._made(state, task_vars)
        if state.first_pass:
            first = _task_context.report_of(setup["settings"], state.first_pass)
            report = _second_pass.with_first_pass(report, first, state)
        elif state.only_diagnoses or self._task.check_mode:
            report = _second_pass.with_forecast(report, state)
        other = state.only_diagnoses or state.rolls_back or state.recovers
        preview = self._task.check_mode and not other
        plan = None
        if (state.request.task == "plan" or preview) and not (judgement.get("moved") or judgement.get("failed")):
            plan = _task_context.build_saved_plan(setup, judgement, state.checks())
        report["run"]["unfinished"] = _unfinished_runs.describe(
            _report_files.directory_of(setup["settings"]),
            os.getppid(),
            forget=not (state.only_diagnoses or self._task.check_mode),
            continues=_second_pass.is_due(state),
        )
        report["run"]["open_tasks"] = memory.after_run(report)
        report = _open_tasks.with_advice_for_removal(report)
        if self._keeps_mac_awake(state):
            _stay_awake.for_trainings(setup["settings"])
        if _second_pass.is_due(state):
            result = _finished(report, _written(report, audit, setup["settings"]), judgement)
            roles = {name: _preparation.role_of(state, name) for name in judgement.get("installations", ())}
            return {**result, "installs": True, "installing_roles": roles, "failing": []}
        # The alert goes first, because the disk may be full.
        try:
            try:
                message = self._send_message(report, setup["settings"], task_vars)
            finally:
                result = _written(report, audit, setup["settings"], plan)
        except UnwritableReport as error:
            if not state.only_diagnoses or self._task.check_mode:
                raise
            return self._without_report(state, task_vars, error)
        if task_vars.get("inventory_file"):
            _reports_directory.link_from_working_folder(result["path"], task_vars["inventory_file"])
        outcomes = [outcome for outcome in (message, self._send_heartbeat(report, message, task_vars)) if outcome]
        _add_notification(result, outcomes)
        _schedule_trial.record(result["ansible_stats"]["data"]["p2p_report"], outcomes)
        result = _finished(report, result, judgement)
        if state.only_diagnoses and _model_copies.turn(state, ()):
            # This task's host stays in the play, so that the run can still fail at its end.
            hosts = [task_vars["inventory_hostname"], *_model_copies.source_nodes(state)]
            return {**result, "failing": [], "failing_later": result["failing"], "copying_hosts": hosts}
        awaited = _long_wait.awaited_nodes(report) if "long_wait" in setup["settings"] else []
        # A Mac is in no play, and has its turn after the wait.
        awaited = [name for name in awaited if name in task_vars["groups"]["p2p"]]
        if awaited:
            _task_context.display.display("\n".join(_screen.waiting_lines(report, setup["settings"]["long_wait"])))
        return {**result, "awaited": awaited, "failing": []} if awaited else result

    def _keeps_mac_awake(self, state: RunState) -> bool:
        """Return whether a training depends on the next scheduled check. A plain diagnosis changes nothing."""
        may_change = state.setup["copy_seconds"] or state.request.traits.changes_nodes
        needs_check = state.last_plan["before"].get("needs_check")
        return bool(may_change and needs_check) and not self._task.check_mode and _setup.has_schedule(state)

    def _without_report(self, state: RunState, task_vars: Variables, error: UnwritableReport) -> ActionResult:
        """Alert that a check can't store its report. It still saves the trainings, whose disk may be another one."""
        with contextlib.suppress(ValueError):
            if url := _task_context.webhook_url(self, task_vars):
                directory = _report_files.directory_of(state.setup["settings"])
                outcome = _notify.report_storage_error(directory, url, error.reason, _invocation.terminal())
                _task_context.display.display(f"message  {outcome}")
        if not _model_copies.turn(state, ()):
            raise error
        hosts = [task_vars["inventory_hostname"], *_model_copies.source_nodes(state)]
        output = {"printed_by_callback": False, "lines": [], "failing": [], "failing_later": [error.message]}
        return {"changed": False, "path": "", "copying_hosts": hosts, **output}

    def _send_message(
        self, report: Report, settings: ReportSettings, task_vars: Variables
    ) -> NotificationOutcome | None:
        """Send the chat message, if one is due."""
        _startup_alert.mark_handled()
        try:
            url = None if self._task.check_mode else _task_context.webhook_url(self, task_vars)
        except ValueError as exc:
            return NotificationOutcome(f"not sent: {exc}", failed=True)
        if not url:
            return None
        directory, report = _report_files.directory_of(settings), _report_files.with_stored_history(report, settings)
        return _notify.notify(directory, url, report, _invocation.terminal(), is_trial=_schedule_trial.is_running())

    def _send_heartbeat(
        self, report: Report, message: NotificationOutcome | None, task_vars: Variables
    ) -> NotificationOutcome | None:
        """Ping the dead man's switch after a diagnosis of all nodes."""
        is_check = _request.of(report["run"]).only_diagnoses and not (report["run"]["limit"] or self._task.check_mode)
        try:
            url = _task_context.heartbeat_url(self, task_vars) if is_check else None
        except ValueError as exc:
            return NotificationOutcome(f"heartbeat not sent: {exc}", failed=True)
        return _notify.ping(url, report, message) if url else None

    def _run(self, state: RunState) -> ReportedRun:
        """Return what kind of run it was, and with which options."""
        judgement, setup = state.plan, state.setup
        digest = state.leader_edit.get("digest") or state.hosts_edit.get("digest", "")
        # Gossip may have brought the new leader into a linked file before the run's own edit.
        is_edited = state.hosts_edit.get("changed") or digest != state.hosts_edit.get("digest", "")
        backup = state.hosts_edit.get("backup_file") if is_edited else None
        request = state.request
        if state.recovers and backup:
            # Once a new list of voters is in the hosts file, all on it are survivors.
            request = request._replace(survivors=tuple(judgement["voters"]))
        return {
            "id": setup["run"]["id"],
            "started": setup["run"]["started"],
            "user": setup["run"]["user"],
            "controller": setup["run"]["controller"],
            "finished": datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ"),
            "revision": judgement["digest"],
            "request": request.stored(),
            "limit": ",".join(request.nodes),
            "check_mode": self._task.check_mode,
            "rollback": request.rolls_back,
            "diagnose_only": request.only_diagnoses,
            "plan_moved": bool(judgement.get("moved")),
            "refused": bool(judgement["refused"] and judgement["before"]["problems"]) and not judgement["touched"],
            "other_run": state.leases.get("other_run") or "",
            "given": _invocation.inventory_options(),
            "secret_options": _stated_request.typed_settings()[1],
            "busy": setup["settings"]["p2p_busy"],
            "selfplay": judgement["selfplay"],
            "hosts_file": {"backup": backup, "digest": digest} if backup else None,
            "kind": "rollback" if request.rolls_back else _rollback.kind_of_run(judgement),
            "undoes": "" if state.stopped else judgement.get("undoes", ""),
            "required_step": judgement.get("required_step"),
        }

    def _add_request(self, run: ReportedRun, state: RunState, task_vars: Variables) -> None:
        """Add the parts of the request that only some runs have."""
        settings, folder = state.setup["settings"], _command_line.playbook_folder()
        if setup_step := _setup.step_for_loops(state) or state.controller_setup.get("setup_step"):
            run["setup_step"] = setup_step
        if subject := _training_turn.subject(state):
            run["subject"] = subject
        if training_changes := _training_turn.changes(state):
            run["training_changes"] = training_changes
        if any("unsaved" in node for node in state.last_plan["before"]["nodes"].values()):
            run["has_schedule"] = _setup.has_schedule(state)
        run["notes"] = [
            *map(_command_line.respelled, state.saving_schedule.get("notes", ())),
            *_fulfilment.notes(state),
            *map(_command_line.respelled, _training_turn.notes(state)),
            *map(_command_line.respelled, _fulfilment.update_notes(state)),
            *_model_copies.notes(state),
            *_saved_sets.notes(state),
            *_mac_outcome.notes(state),
            *state.controller_setup.get("notes", ()),
        ]
        if state.continues:
            run["continues"] = state.continues
        if folder is not None:
            run["playbook_folder"] = folder
        if "p2p_busy" in _task_context.chosen_settings(self, task_vars).difference(_command_line.typed_variables()):
            run["stored_busy"] = settings["p2p_busy"]

    def _made(self, state: RunState, task_vars: Variables) -> tuple[Report, t.Sequence[object]]:
        """Return the report and the events for the audit log, from what the tasks of the run registered."""
        judgement, final_plan = state.plan, state.final_plan
        diagnose_only, rollback = state.only_diagnoses, state.rolls_back
        again = None if not final_plan or final_plan.get("failed") else final_plan.get("before")
        acts = [] if diagnose_only else _finalize.shown_steps(state)
        problems = _finalize.evaluation_error(judgement) + list(judgement.get("moved") or ())
        if not diagnose_only:
            problems = _finalize.run_problems(state) + (_finalize.evaluation_error(final_plan) if final_plan else [])
        run = self._run(state)
        self._add_request(run, state, task_vars)
        run["failed"] = any(plan.get("failed") for plan in (judgement, final_plan) if plan)
        if not diagnose_only:
            run["failed"] = run["failed"] or bool(_finalize.failures(state))
            run["refusal"], run["progress"] = _finalize.refusal(state), _fulfilment.progress(state)
        if diagnose_only and run["refused"]:
            problems += _finalize.describe_skipped_nodes(judgement)
        if not rollback:
            run["written"] = sorted({step["node"] for step in acts if step["act"] == "configured" and step["changed"]})
            run["lasting"] = _changes.nodes_with_lasting_changes(acts)
            if run["lasting"] and _report_files.commit_of(run):
                _set_undo(run, _fulfilment.earlier_runs(state, run, _past_runs(state, run)))
            run["required_step"] = run["required_step"] or _soak.required_step(state, run["lasting"])
            run["required_step"] = run["required_step"] or _training_turn.required_step(state)
            if "progress" in run and not (run["required_step"] or run["other_run"]):
                packages = _update_check.packages_step(judgement)
                run["required_step"] = packages or _mac_outcome.next_step(state, run["progress"])
            if state.recovers and final_plan:
                run["required_step"] = final_plan.get("required_step") or run["required_step"]
        elif state.has_cluster and not run["required_step"]:
            rest = _fulfilment.rest_of_update(state, _past_runs(state, run))
            run["required_step"] = rest or _mac_outcome.next_step(state, run["progress"])
        final_digest = final_plan.get("digest") if final_plan else None
        report = _report.build(
            judgement["before"],
            again,
            {
                **_changes.changes_by_node(acts),
                **_rollback.restored_on_controller(judgement, final_digest, self._task.check_mode),
            },
            run,
            problems,
            cluster=judgement["cluster"],
            plan=judgement["plan"],
            observations=_inputs.observations(state.checks(final=again is not None)),
            # In check mode there were none.
            restarts=[] if self._task.check_mode else _waves.restarts(state),
            evidence=_evidence.for_report({name: state.node(name).evidence for name in state.outcomes}),
            jobs=judgement["jobs"],
        )
        report["work"] = {**report["work"], **_waves.reported_jobs(state)}
        summary = {
            "connected_before": judgement["before"]["state"]["connected"],
            "connected_after": (again or judgement["before"])["state"]["connected"],
            "problems": report["problems"],
        }
        return report, [] if diagnose_only else _changes.audit_events(state.steps(), run, summary)


def _after_wait(state: RunState, memory: TaskMemory) -> tuple[Report, ActionResult]:
    """Check the cluster, and replace that check's report with one about the whole request."""
    settings, run_id = state.setup["settings"], state.setup["run"]["id"]
    directory, output = _report_files.directory_of(settings), _later_runs.diagnose()
    later = _report_files.reports_after(directory, run_id)
    if not (later and _request.of(later[-1]["run"]).only_diagnoses):
        raise AnsibleActionFail(f"The check after the wait has ended without a report: {output}")
    waits = {name: state.node(name).wait for name in state.awaited}
    progress, steps = _fulfilment.progress(state), state.steps_after_wait()
    failed_steps = [_changes.failure_reason(state.controller_setup)] if state.controller_setup.get("failed") else []
    ending = _long_wait.Ending(
        progress,
        _changes.changes_by_node(steps),
        failures=[*_mac_outcome.failures(state), *failed_steps],
        problems=[*_mac_outcome.problems(state), *filter(None, [state.stopped.get("msg")])],
        required_step=_mac_outcome.next_step(state, progress),
        notes=[*_mac_outcome.notes(state), *state.controller_setup.get("notes", ())],
    )
    report = _long_wait.final_report(_task_context.report_of(settings, run_id), later[:-1], later[-1], waits, ending)
    run = report["run"]
    if commit := _report_files.commit_of(run):
        seen = _fulfilment.code_before(state)
        current = {**_update_runs.commits(seen), **_report_files.commits_in(report["after"])}
        _set_undo(run, _update_runs.find(commit, {}, current, _past_runs(state, run), seen))
    run["open_tasks"] = memory.after_run(report)
    audit = _changes.audit_events(steps, run, {"problems": report["problems"]}) if steps else []
    return report, _written(report, audit, settings)


def _past_runs(state: RunState, run: ReportedRun) -> list[_report_files.ChangingRun]:
    return _report_files.runs_with_changes(_report_files.directory_of(state.setup["settings"]), run["id"])


def _set_undo(run: ReportedRun, undo: _update_runs.Undo) -> None:
    run.pop("previous_code", None)
    if undo.previous_code:
        run["previous_code"] = undo.previous_code
    if undo.first_run:
        run["first_run"] = undo.first_run


def _finished(report: Report, result: ActionResult, run_plan: RunPlan) -> ActionResult:
    """Add what the tasks after the report need to the result."""
    failing = [*_reasons_to_fail(report, run_plan), *result["failing"]]
    output = {"printed_by_callback": _printed_by_callback(), "_ansible_verbose_override": True}
    return {**result, **output, "failing": failing, "awaited": [], "installs": False}


def _reasons_to_fail(report: Report, run_plan: RunPlan) -> list[str]:
    """Return why the playbook exits with an error. A diagnosis and a preview succeed whatever they find."""
    run = report["run"]
    if _request.of(run).only_diagnoses or run["check_mode"]:
        return report["problems"] if run_plan.get("failed") else []
    return [] if _result.status(report) == "done" else [_result.sentence(report), *report["problems"]]


def _add_notification(result: ActionResult, outcomes: t.Sequence[NotificationOutcome]) -> None:
    """Add what happened to the message and the heartbeat to the result."""
    published: _report_files.PublishedStats = result["ansible_stats"]["data"]
    if outcomes:
        text = "; ".join(outcome.text for outcome in outcomes)
        published["p2p_notification"], published["p2p_message"] = text, f"message  {text}"
        result["lines"].insert(-1, published["p2p_message"])
    if any(outcome.failed for outcome in outcomes):
        # Cron mails what is printed to standard error.
        _task_context.display.warning("p2p_notify failed. The line `message` in the result has the reason.")


def _printed_by_callback() -> bool:
    """Return whether one of the collection's callbacks prints the result, so that no task has to."""
    # ansible-runner, and with it AWX and ansible-navigator, replaces the stdout callback with its own.
    return C.DEFAULT_STDOUT_CALLBACK == "ringrift.p2p.console" or "ringrift.p2p.report" in (C.CALLBACKS_ENABLED or ())


def _written(
    report: Report, audit: t.Sequence[object], settings: Settings, plan: SavedPlan | None = None
) -> ActionResult:
    saved = _saved_metrics.read(settings["p2p_networks_directory"])
    try:
        return _report_files.write(report, audit, settings, plan, saved)
    except OSError as exc:
        raise UnwritableReport(_report_files.directory_of(settings), exc) from exc
