# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the cluster and produce the run plan. Documented in the module of the same name."""

import contextlib
import functools
import hashlib
import os
import time
import typing as t

from ansible.errors import AnsibleActionFail

from ..plugin_utils._base import _regular_file
from ..plugin_utils._base._command import required_step
from ..plugin_utils._base._module_action import ActionResult, Variables
from ..plugin_utils._base._task_results import ObserveResult
from ..plugin_utils._desired import _checkout_update
from ..plugin_utils._diagnosis import _activity
from ..plugin_utils._diagnosis._controller_tailscale import ControllerTailscale
from ..plugin_utils._facts import _rare_heartbeats
from ..plugin_utils._hosts_file import _spelling
from ..plugin_utils._monitoring import _schedule
from ..plugin_utils._records._run_types import RunPlan
from ..plugin_utils._report import _estimate, _plan_text, _preconditions, _report_files, _screen, _unfinished_runs
from ..plugin_utils._run._state import FINAL_CHECK, FIRST_CHECK, RunState
from ..plugin_utils._run.check import _local_tailscale, _open_ports, _probe_plan, _voter_hosts_files
from ..plugin_utils._run.mac import _agent_setup, _clone, _local_logs, _mac_check, _mac_plan, _new_leader
from ..plugin_utils._run.plan import (
    _evaluation,
    _recovery,
    _removal,
    _rollback,
    _rollback_text,
    _run_plan,
    _unfinished_rollback,
    _uninstall_text,
    _update_check,
    _waves,
)
from ..plugin_utils._run.plan._survey import EvaluationInputs, survey
from ..plugin_utils._run.request import _command_line, _inputs, _saved_trainings, _task_context
from ..plugin_utils._run.resume import _long_wait
from ..plugin_utils._run.work import _cluster_question, _finalize, _model_copies, _soak

OPTIONS = {"observed": {"type": "str", "choices": [FIRST_CHECK, FINAL_CHECK], "default": FIRST_CHECK}}


def _merged_checks(state: RunState, is_first: bool) -> t.Mapping[str, ObserveResult]:
    """Return the result of checking each node, with what the follow-up checks have added."""
    observed = _probe_plan.with_outside_voters(state.checks(final=not is_first), state.outside_voters())
    observed = _rare_heartbeats.with_recent_heartbeats(observed, state.setup["voters"], state.connected_before())
    return _probe_plan.with_heartbeat_wait(observed, state.heartbeat_wait())


def _mac_lines(run_plan: RunPlan) -> list[str]:
    return [_command_line.respelled(line) for line in _mac_plan.lines(run_plan)]


def _stages(state: RunState, run_plan: RunPlan, plan_lines: t.Sequence[str]) -> ActionResult:
    """Return what the playbook needs to skip its stages: the hosts that work, and whether only the report is due."""
    has_last_steps = run_plan.get("macs") or run_plan.get("model_fetch") or state.request.traits.has_last_steps
    has_last_steps = has_last_steps or bool(_model_copies.unsaved_nodes(state, run_plan))
    return {
        "at_work": run_plan["at_work"] if run_plan["act"] else [],
        "is_idle": not (run_plan["act"] or has_last_steps or plan_lines),
    }


class ActionModule(_task_context.RunAction):
    """Evaluates the observations of all nodes together, once for the whole play."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        try:
            return self._evaluate_check(state, task_vars)
        except Exception as exc:  # the report shows it, and the run changes nothing
            members, voters = self._members_and_voters(state, task_vars)
            has_cluster = self._has_cluster(state, task_vars)
            run_plan = _run_plan.failed_run_plan(members, voters, _merged_checks(state, is_first=True), has_cluster)
            if isinstance(exc, (_inputs.RunError, AnsibleActionFail)):
                run_plan["is_invalid"] = True
            if isinstance(exc, _inputs.RunError) and exc.advice:
                # The same command would be refused again.
                run_plan["required_step"] = required_step(exc.advice, exc.command)
            if state.only_restarts_macs:
                run_plan["selected"] = []
            return {**run_plan, **_stages(state, run_plan, []), "failed": True, "msg": str(exc)}

    def _has_cluster(self, state: RunState, task_vars: Variables) -> bool:
        """Return whether the report of a failed evaluation is about a cluster."""
        with contextlib.suppress(OSError, _inputs.RunError):
            source = _task_context.hosts_file_path(self, task_vars)
            cluster = _inputs.read_cluster(_regular_file.read(source), source, state.setup["settings"])
            return _cluster_question.answer(state, cluster) is not False
        return True

    def _members_and_voters(self, state: RunState, task_vars: Variables) -> tuple[list[str], list[str]]:
        """Return the nodes for the report of a failed evaluation. It includes those that `p2p_gone` did not remove."""
        setup = state.setup
        if state.request.gone:
            with contextlib.suppress(OSError, _inputs.RunError):
                source = _task_context.hosts_file_path(self, task_vars)
                cluster = _inputs.read_cluster(_regular_file.read(source), source, setup["settings"])
                members = _inputs.members(cluster)
                return members, [name for name in cluster["voters"] if name in members]
        return setup["expected"], setup["voters"]

    def _evaluate_check(self, state: RunState, task_vars: Variables) -> ActionResult:
        _validation, arguments = self.validate_argument_spec(OPTIONS)
        check = _Check(self, state, task_vars, arguments["observed"] == FIRST_CHECK)
        if not check.has_cluster:
            run_plan, lines = check.without_cluster()
        elif check.is_first and state.rolls_back:
            run_plan, lines = check.rollback()
        elif check.is_first and state.recovers:
            run_plan, lines = check.recovery()
        elif check.is_first:
            run_plan, lines = check.repair()
        else:
            run_plan, lines = check.result(), []
        if "activity" in run_plan["before"]:
            run_plan["before"]["activity"]["has_cluster"] = check.cluster_answer
        lines += run_plan["trainings"]["lines"] if check.is_first and "trainings" in run_plan else []
        output = {
            "plan_lines": lines,
            "closing_seconds": _estimate.closing_seconds(run_plan, state.setup["settings"]),
            "lines": _screen.diagnosis_lines(run_plan["before"]) + lines,
            **_stages(state, run_plan, lines),
        }
        # The result contains text from the operator's file, which must not be rendered as a template.
        return {**run_plan, **output, "changed": False, "_ansible_verbose_override": True}


class _Check:
    """One check of the cluster. Each kind of run evaluates it differently, and describes its plan in lines of text."""

    def __init__(self, action: ActionModule, state: RunState, task_vars: Variables, is_first: bool) -> None:
        """Collect the results of the check."""
        self.action, self.task_vars = action, task_vars
        self.is_first, self.state, self.setup = is_first, state, state.setup
        self.observed = _merged_checks(state, is_first)
        self.source = _task_context.hosts_file_path(action, task_vars)
        self.text = _regular_file.read(self.source)
        self.digest = hashlib.sha256(self.text).hexdigest()
        self.cluster = _inputs.read_cluster(_spelling.correct_file(self.text)[0], self.source, self.setup["settings"])
        first_activity = None if is_first else state.plan["before"].get("activity")
        self.cluster_answer = (
            first_activity["has_cluster"] if first_activity else _cluster_question.answer(state, self.cluster)
        )
        self.has_cluster = self.cluster_answer is not False

    def without_cluster(self) -> tuple[RunPlan, list[str]]:
        """Return the run plan for machines that only train, whatever the task."""
        state, settings = self.state, self.setup["settings"]
        controller = _new_leader.read_controller(self.cluster, {}, is_setup=False, may_run_code=False)
        inputs = self._common_inputs()._replace(has_cluster=False, final=not self.is_first, controller=controller)
        inputs = inputs._replace(tailscale=self._own_tailscale(inputs))
        if not self.is_first and "trainings" in state.plan:
            inputs = inputs._replace(training_commits=state.plan["trainings"]["commits"])
        if state.request.traits.changes_trainings:
            clone = _new_leader.folder_of(self.cluster) if controller.code else None
            inputs = inputs._replace(resolve_revision=functools.cache(functools.partial(_clone.resolve, clone)))
        if self.is_first and state.rolls_back:
            directory = _report_files.directory_of(settings)
            self._refuse_during_other_run(directory)
            inputs = inputs._replace(training_runs=_report_files.training_runs(directory, self.setup["run"]["id"]))
        settings_reader = _task_context.NodeSettingsReader(self.action, self.task_vars)
        run_plan = _evaluation.evaluate(self.text, self.source, settings, self.setup["scope"], inputs, settings_reader)
        if not self.is_first:
            return run_plan, []
        run_plan, lines = self._following_saved_plan(run_plan)
        return run_plan, [*lines, *(f"retire   {name}, in the hosts file" for name in run_plan["edits"])]

    def repair(self) -> tuple[RunPlan, list[str]]:
        """Return the run plan of a repair."""
        self._refuse_after_other_change()
        inputs, state = self._common_inputs(), self.state
        run_plan, lines = self._with_plan(_update_check.concluded(self._evaluate(inputs)))
        if "builds" in run_plan and state.may_have_second_pass:
            return self._before_builds(run_plan, inputs)
        notes = run_plan["update"]["lines"] if "update" in run_plan and run_plan["act"] else []
        return run_plan, lines + _mac_lines(run_plan) + _agent_setup.lines(self.state, run_plan) + notes

    def _before_builds(self, update: RunPlan, inputs: EvaluationInputs) -> tuple[RunPlan, list[str]]:
        """Return the first pass of an update that needs new environments. It only repairs the disconnected nodes."""
        request, scope = self.state.request, self.setup["scope"]
        broken = [name for name in update["nodes"] if name not in update["before"]["state"]["connected_ids"]]
        run_plan = _run_plan.without_work(update)
        has_exact_request = request.leader or request.gone or self.setup["settings"]["p2p_plan"]
        if broken and not has_exact_request:
            repairs = self._evaluate(inputs._replace(selected=broken, held=scope))
            run_plan = run_plan if repairs.get("refusals") else repairs
        # The last report compares its findings with these, which include the update.
        run_plan["before"] = {**update["before"], "work": run_plan["before"]["work"]}
        return self._with_plan({**run_plan, "macs": {}, "builds": update["builds"]})

    def _refuse_after_other_change(self) -> None:
        """Raise RunError if this run continues an update, and a node has lost its commit since."""
        state, settings = self.state, self.setup["settings"]
        if not state.continues:
            return
        later = _report_files.reports_after(_report_files.directory_of(settings), state.continues)
        seen = _inputs.observations({**state.others(), **self.observed})
        revisions = {name: observation["orchestrator"]["revision"] for name, observation in seen.items()}
        for reason in _long_wait.lost_commit(_task_context.report_of(settings, state.continues), later, revisions):
            raise _inputs.RunError(reason)

    def _refuse_during_other_run(self, directory: str) -> None:
        """Raise RunError while another run of this controller works, also on a step for which it holds no lease."""
        other_run = _unfinished_runs.describe_running(directory, os.getppid())
        if other_run and not self.state.continues:
            error = _inputs.RunError(f"Another run is in progress: {other_run}. An undo would collide with its work.")
            error.advice = f"Wait for {other_run} to finish, then run this again"
            raise error

    def recovery(self) -> tuple[RunPlan, list[str]]:
        """Return the run plan of a recovery, with a new voter list for a cluster that has lost quorum."""
        setup, settings = self.setup, self.setup["settings"]
        recovery = _recovery.plan_recovery(
            self.text, self.source, settings, self.state.request, setup["scope"], self.observed, setup["lost_long"]
        )
        inputs = self._common_inputs()._replace(recovering=True)
        run_plan = self._evaluate(inputs, recovery.content)
        run_plan, lines = self._with_plan(_recovery.with_new_voters(run_plan, recovery))
        return run_plan, lines if run_plan.get("refusals") else recovery.lines + lines

    def rollback(self) -> tuple[RunPlan, list[str]]:
        """Return the run plan of a rollback."""
        settings, requested_run = self.setup["settings"], self.state.request.undone_run
        if settings["p2p_plan"]:
            raise AnsibleActionFail("a rollback cannot follow a saved plan: run it without p2p_plan")
        directory, run_id = _report_files.directory_of(settings), self.setup["run"]["id"]
        self._refuse_during_other_run(directory)
        past_runs = _report_files.runs_with_changes(directory, run_id, requested_run)
        hosts_path, is_uninstall = os.path.realpath(self.source), self.state.request.traits.uninstalls
        past_runs = _rollback.without_other_clusters(past_runs, hosts_path, self.digest, _regular_file.digest)
        past_runs = _rollback.with_repairs_apart(past_runs)
        previews = {name: node.rollback_preview for name, node in self.state.nodes.items()}
        limited = bool(self.state.request.nodes)
        observations = _inputs.observations(self.observed)
        watchdogs = {name: observation["disabled_watchdogs"] for name, observation in observations.items()}
        started = _unfinished_rollback.read(directory, past_runs)
        if started and started["undoes"] == _rollback.ALL_RUNS:
            # A cancelled removal must not turn a later rollback into one of all runs.
            started = None if _unfinished_rollback.has_changed_nothing(started, previews, observations) else started
        if started and requested_run in ("", started["undoes"]):
            previews = _rollback.continued_previews(started, previews, observations)
        rollback = _rollback.plan_rollback(
            previews, past_runs, requested_run, limited, self.digest, _regular_file.digest, watchdogs, started
        )
        rollback = rollback._replace(hosts_file=None) if is_uninstall else rollback
        backup = None if rollback.edited_since else rollback.hosts_file
        inputs = self._common_inputs()._replace(
            previews=rollback.previews, hosts_backup=_regular_file.read(backup).decode("utf-8") if backup else None
        )
        run_plan = _update_check.concluded(self._evaluate(inputs))
        run_plan = _removal.without_second_leaders(run_plan, self.state.request)
        run_plan = _rollback.with_rollback(run_plan, rollback)
        if started and not run_plan.get("refusals"):
            run_plan["undoes"] = rollback.run
        if (run_plan["act"] or started) and not self.action._task.check_mode:
            _unfinished_rollback.record(directory, run_id, rollback, observations)
        lines = _rollback_text.lines(run_plan, rollback, past_runs, watchdogs, observations)
        if is_uninstall and not run_plan.get("refusals"):
            lines = _uninstall_text.lines(run_plan, rollback.previews, past_runs, observations) + lines[1:]
        return run_plan, lines + _mac_lines(run_plan)

    def result(self) -> RunPlan:
        """Return the evaluation of the cluster at the end of the run."""
        state = self.state
        inputs = self._common_inputs()._replace(
            final=True,
            selected=state.plan.get("selected"),
            not_started=_waves.not_started(state),
            busy=_waves.skipped_for_jobs(state),
            reserved_nodes=state.plan.get("reserved_nodes"),
        )
        run_plan = _soak.with_failed_change(self._evaluate(inputs), state)
        run_plan["look_again"] = _finalize.needs_another_check(run_plan["before"]["state"], state.health_wait)
        if state.recovers:
            former = [*self.setup["voters"], *state.request.gone]
            return _recovery.with_returned_voters(run_plan, former, self.observed)
        return run_plan

    def _common_inputs(self) -> EvaluationInputs:
        """Return the inputs that every kind of evaluation has."""
        action, task_vars, state, setup = self.action, self.task_vars, self.state, self.setup
        outside = [name for name in setup["expected"] if name not in state.nodes and name in task_vars["hostvars"]]
        saved_plan = _task_context.plan_to_follow(setup["settings"]) if self.is_first else None
        directory = _report_files.directory_of(setup["settings"])
        return EvaluationInputs(
            self.observed,
            state.request.for_members,
            state.only_restarts_macs,
            outside=_probe_plan.views_outside(setup, self.observed, state.outside_voters()),
            seen_lately=setup["seen_lately"],
            lost_long=setup["lost_long"],
            activity=setup["activity"]
            if self.is_first
            else _activity.for_same_run(setup["activity"], state.plan["before"].get("activity")),
            maintenance=_task_context.rendered_variable(action, state, [*state.nodes, *outside], "p2p_maintenance"),
            # Decided once per run, so that all nodes get the same revision.
            updates=_checkout_update.agreed_revisions(state.checks()),
            others=_inputs.observations(state.others()),
            leaders=state.leader_check(),
            installed=state.installations() if state.first_pass else None,
            selected=[] if state.only_restarts_macs else None,
            saved=(self.digest, os.stat(self.source).st_mtime),
            check_mode=action._task.check_mode,
            planned=[name for wave in saved_plan["waves"] for name in wave["nodes"]] if saved_plan else (),
            outside_files=_voter_hosts_files.reported_files([*state.outside_voters(), *state.outside_hosts_files()]),
            # A rollback's own result has to show a worker that it leaves without work.
            update_age=_unfinished_runs.age_of_running(directory, () if state.rolls_back else ("update", "rollback")),
            local_logs=_local_logs.read(os.path.expanduser("~")),
            trainings=_saved_trainings.read(setup["settings"], is_by_hand=not _schedule.is_scheduled_check(os.environ)),
            has_edited_loop=bool(setup["settings"]["p2p_trainings"])
            and _clone.has_edited_loop(_new_leader.folder_of(self.cluster)),
            has_other_run=state.only_diagnoses and bool(_unfinished_runs.describe_running(directory, os.getppid())),
            run_id=setup["run"]["id"],
            now=time.time(),
        )

    def _evaluate(self, inputs: EvaluationInputs, text: bytes | None = None) -> RunPlan:
        """Return the run plan. `text` replaces the run's own hosts file."""
        action, task_vars, state, setup = self.action, self.task_vars, self.state, self.setup
        limit = ",".join(state.request.nodes)
        settings, cluster = setup["settings"], self.cluster
        dropping = {name for name, result in self.observed.items() if result.get("drops_connections")}
        inputs = inputs._replace(open_ports=_open_ports.find(cluster, _inputs.observations(self.observed), dropping))
        inputs = inputs._replace(tailscale=self._own_tailscale(inputs))
        may_run_code = not (state.only_diagnoses or inputs.check_mode or inputs.final or state.first_pass)
        observations, is_setup = _inputs.observations(self.observed), state.request.traits.sets_up
        inputs = inputs._replace(controller=_new_leader.read_controller(cluster, observations, is_setup, may_run_code))
        if state.request.leader:
            inputs = inputs._replace(controller_mac=_mac_check.controller_mac(state, cluster, limit))
        keeps_nodes = False
        if state.only_restarts_macs:
            inputs = inputs._replace(request=inputs.request._replace(gone=()))
            keeps_nodes = not self._moves_leader(inputs)
            if keeps_nodes:
                inputs = inputs._replace(request=inputs.request._replace(leader=""))
            elif self.is_first:
                inputs = inputs._replace(selected=None, only_moves_leader=True)
        settings_reader = _task_context.NodeSettingsReader(action, task_vars)
        run_plan = _evaluation.evaluate(
            text or self.text, self.source, settings, setup["scope"], inputs, settings_reader
        )
        may_change_mac = _mac_check.applies(state, run_plan, inputs.final)
        if not (may_change_mac or _mac_check.advises_update(run_plan)):
            return run_plan
        facts = survey(self.text, self.source, settings, run_plan.get("selected", setup["scope"]), inputs)
        run_plan = _mac_check.with_checkout_advice(run_plan, facts)
        if not may_change_mac:
            return run_plan
        run_plan = _run_plan.without_work(run_plan) if keeps_nodes else run_plan
        run_plan = _mac_check.with_macs(run_plan, facts, state, limit)
        stopped_mac = _mac_plan.awaited_by_voters(run_plan) if self.is_first and not inputs.stopped_mac else None
        return self._evaluate(inputs._replace(stopped_mac=stopped_mac), text) if stopped_mac else run_plan

    def _own_tailscale(self, inputs: EvaluationInputs) -> ControllerTailscale:
        """Return the state of the controller's Tailscale, if it may explain a failure of SSH."""
        if not any(result.get("unreachable") for result in self.observed.values()):
            return ControllerTailscale()
        return _local_tailscale.read(
            [host for name, host in self.cluster["hosts"].items() if name in inputs.local_logs]
        )

    def _moves_leader(self, inputs: EvaluationInputs) -> bool:
        """Return whether a run on the Mac alone has to give nodes their part in `p2p_leader`."""
        if inputs.controller_mac is None:
            return False
        facts = survey(self.text, self.source, self.setup["settings"], self.setup["scope"], inputs)
        # The Mac follows that leader with the voters' newer file.
        return not (facts.older_file and not facts.is_leader_edited)

    def _beyond_saved_plan(self, run_plan: RunPlan) -> list[str]:
        """Describe what the run would do without the agreement of the plan that it follows, if there is one."""
        settings = self.setup["settings"]
        saved_plan = _task_context.plan_to_follow(settings)
        if not saved_plan:
            return []
        current = _preconditions.collect(run_plan, self.observed, settings["p2p_busy"])
        # The first pass has compared the code of the new nodes, which the plan may name by its branch.
        for name in self.state.installations():
            current["commits"].pop(name, None)
        return _preconditions.differences(saved_plan["premises"], current)

    def _following_saved_plan(self, run_plan: RunPlan) -> tuple[RunPlan, list[str]]:
        """Return the run plan, and a line about the saved plan. If it exceeds that, the run plan has no work."""
        saved_plan = _task_context.plan_to_follow(self.setup["settings"])
        if saved_plan and (differences := self._beyond_saved_plan(run_plan)):
            return _run_plan.with_outdated_plan(run_plan, saved_plan, differences), []
        is_followed = saved_plan and not run_plan.get("refusals")
        return run_plan, [f"follows  the plan {saved_plan['id']}"] if saved_plan and is_followed else []

    def _with_plan(self, run_plan: RunPlan) -> tuple[RunPlan, list[str]]:
        """Return the run plan within the saved plan, and its description."""
        run_plan, lines = self._following_saved_plan(run_plan)
        has_work = any(map(run_plan.get, ("act", "refused", "model_fetch", "installations", "founding", "builds")))
        if "moved" in run_plan or not has_work:
            return run_plan, lines
        # The Macs have lines of their own.
        plan = _task_context.build_saved_plan(self.setup, {**run_plan, "macs": {}}, self.observed)
        plan["time"]["seconds"] += _estimate.mac_seconds(run_plan, self.setup["settings"])
        is_brief = not (self.action._task.check_mode or self.state.only_diagnoses)
        summary = _plan_text.lines(
            plan, is_brief, bool(run_plan.get("hosts_paths")), len(run_plan.get("installations", ()))
        )
        lines += [
            *(summary if any(map(run_plan.get, ("act", "refused", "model_fetch", "installations"))) else ()),
            *_plan_text.costs(run_plan, self.setup["settings"]["p2p_busy"]),
            *(
                f"remains  {problem}. This run cannot fix that and will not wait for it."
                for problem in run_plan["unsolvable_problems"]
                if "installations" not in run_plan
            ),
            *_plan_text.commit_changes(run_plan, _inputs.observations(self.observed)),
            *_plan_text.installations(run_plan),
            *_plan_text.builds(run_plan),
            *_plan_text.switched_off(run_plan, _inputs.observations(self.observed)),
            *_plan_text.held_nodes(run_plan),
            *_plan_text.unprotectable_nodes(run_plan),
            *_plan_text.dropped_settings(run_plan),
            *_plan_text.gossip_warning(run_plan, self.observed, self.setup),
        ]
        return run_plan, lines
