# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart one node, and fall back to its previous files if it does not rejoin.

Both run in one call on the node, so a lost connection or an interrupted controller can't leave the node down.
"""

from __future__ import annotations

import contextlib
import functools
import typing as t

from .._cluster.view import Role
from .._generation import store
from .._generation.path_states import Diff
from .gate_context import POLL
from .local_node import NODE_ERRORS, LocalNode
from .manager import LOG_LINES, SEARCHED_LINES, last_exception
from .operation import (
    STEPS_AFTER_STOP,
    STEPS_BEFORE_CHANGE,
    Fallback,
    LeaderChange,
    RestartStep,
    ServiceParameters,
    ServiceResult,
    StepFailure,
    last_log_lines,
)
from .restart import Restart
from .restore import SUPERVISOR_TIMEOUT, RestoringStart, Step, responded_before, restored_files
from .watchdogs import Change

_SECOND_STEPS: dict[LeaderChange | None, str] = {
    "takes_over": "the former leader stepped down",
    "gives_way": "the new leader took over",
}


class Problem(t.TypedDict, total=False):
    """The reason why a restart has failed. It is empty after a success."""

    msg: str
    failed_at: RestartStep
    # The message without the last log lines.
    failed_cause: str
    log: list[str]


def _restored_by(restart: Restart) -> store.GenerationResult | None:
    return restart.start.files if isinstance(restart.start, RestoringStart) else None


class RestartWithFallback:
    """Runs a restart, and makes sure that the new or the previous orchestrator runs afterwards."""

    def __init__(
        self, parameters: ServiceParameters, local: LocalNode, check_mode: bool = False, step: Step | None = None
    ) -> None:
        """Prepare the restart. `step` restores files while the node is stopped, in place of the option `restore`."""
        self._parameters, self._local, self._check_mode = parameters, local, check_mode
        generations, options = local.store, parameters["restore"]
        if generations and options is not None:
            step = functools.partial(
                generations.rolled_back,
                options["generation"],
                run=options["run"],
                hosts_file=options.get("hosts_file"),
                retain=options.get("retain") or (),
                branch=options.get("branch"),
            )
        self._restart = Restart(parameters, local, check_mode, step)
        self._node = self._restart.node
        self.result: ServiceResult = self._restart.result
        self.file_diffs: list[Diff] = []

    def run(self, check_run: t.Callable[[], None] = lambda: None) -> Problem:
        """Run the restart, and the fallback if needed, and fill `result`.

        `check_run` raises StepFailure if the restart is no longer wanted. Once it has begun, it is always completed.
        """
        restart, result = self._restart, self.result
        self._node.check_run = check_run
        was_follower = self._is_follower()
        problem = self._attempt(restart) or self._abandoned_handover(check_run)
        if restored := _restored_by(restart):
            self.file_diffs += restored["diff"]
        if not problem:
            return self._finish()
        if problem["failed_at"] in STEPS_BEFORE_CHANGE or not result["touched"]:
            result["changed"] = result["touched"]
            return problem
        if problem["failed_at"] == "stop" and self._parameters["state"] != "stopped" and not self._keep_running():
            problem["failed_at"] = "start"
        if problem["failed_at"] in STEPS_AFTER_STOP:
            self._add_log(problem)
        if result["jobs_ended"]:
            problem["msg"] += f" The restart killed {result['jobs_ended']} of its jobs."
        if problem["failed_at"] in STEPS_AFTER_STOP and self._parameters["on_failure"] != "fail":
            fallback = result["fallback"] = self._fall_back()
            if not fallback["succeeded"]:
                self._launch_previous_command()
            fallback["responds"] = self._responds()
            if was_follower:
                self._clear_new_leadership()
            self._withdraw_hosts_file()
        try:
            result["after"] = self._node.inspect()[2]
        except NODE_ERRORS:
            result["after"] = None
        return problem

    def _attempt(self, restart: Restart, skips_guard: bool = False) -> Problem:
        try:
            restart.run(skips_guard)
        except StepFailure as failure:
            return {"msg": str(failure), "failed_at": failure.step}
        except NODE_ERRORS as error:
            message = f"The service manager of {self._parameters['node_id']} failed: {error}."
            return {"msg": message, "failed_at": "start" if restart.node.progress.has_stopped else "stop"}
        return {}

    def _abandoned_handover(self, check_run: t.Callable[[], None]) -> Problem:
        """Fail the first restart of a change of leader if the run has ended, because nothing would do the second."""
        missing_step = _SECOND_STEPS.get(self._parameters["leader_change"])
        if missing_step and self.result["touched"]:
            try:
                check_run()
            except StepFailure:
                return {"msg": f"The run has ended before {missing_step}.", "failed_at": "join"}
        return {}

    def _add_log(self, problem: Problem) -> None:
        problem["failed_cause"] = problem["msg"]
        with contextlib.suppress(*NODE_ERRORS):
            log = self._local.manager.log(SEARCHED_LINES)
            problem["log"] = log[-LOG_LINES:]
            # A process that runs but does not join logs exceptions that it has handled.
            exception = None if self._responds() else last_exception(log)
            lines = exception or last_log_lines(problem["log"])
            problem["msg"] += f" Last log lines: {lines}" if lines else ""

    # --- after a success ---

    def _finish(self) -> Problem:
        """Mark the generation as proved and disable watchdogs. Errors here don't fail the restart."""
        parameters, result, local = self._parameters, self.result, self._local
        generation, generations = parameters["expected_generation"], local.store
        if generation and generations and result["joined_after"] is not None:
            try:
                self._node.retrying(lambda: generations.proved(generation))
            except NODE_ERRORS as error:
                result["done"].append(f"could not mark generation {generation} as proved: {error}")
        started = result["after"] if result["started_after"] is not None else None
        if generations and started:
            try:
                self._node.retrying(lambda: generations.accept(started["generation"]))
            except NODE_ERRORS as error:
                result["done"].append(f"could not make the new files the default for later starts: {error}")
        if parameters["watchdogs"] != "disable" or result["left"]:
            return {}
        try:
            if self._check_mode:
                self._node.report_watchdogs(Change("disabled", item) for item in local.watchdogs.disablable())
            else:
                self._node.report_watchdogs(self._node.retrying(local.watchdogs.disable))
        except NODE_ERRORS as error:
            # The next diagnosis reports the watchdog again.
            result["done"].append(f"could not disable a watchdog: {error}")
        return {}

    # --- after a failure ---

    def _keep_running(self) -> bool:
        """Undo what a failed stop has begun. Return whether the orchestrator may still be running."""
        local = self._local
        deadline = local.clock.now() + (
            self._parameters["stop_timeout"] if self._node.progress.has_sent_sigterm else 0.0
        )
        while self._is_running():
            if local.clock.now() >= deadline:
                break
            local.clock.sleep(POLL)
        else:
            return False
        with contextlib.suppress(*NODE_ERRORS):
            self._node.retrying(local.watchdogs.resume)
        with contextlib.suppress(*NODE_ERRORS):
            if self._node.progress.service_was_active:
                self._node.retrying(local.manager.start)
        return True

    def _fall_back(self) -> Fallback:
        """Restore the files from before the failed start, and restart the previous orchestrator."""
        step = self._fallback_step()
        try:
            preview = self._node.retrying(lambda: step(True)) if step else None
        except NODE_ERRORS as error:
            return {"files": None, "succeeded": False, "reason": f"the files can't be restored: {error}"}
        parameters = self._fallback_parameters(preview)
        files: store.GenerationResult | None = None
        # Restoring files never removes the supervisord of a container's image.
        service_stays = preview is None or preview["generation"] is not None or parameters["manager"] == "supervisord"
        if step and preview and not (service_stays and responded_before(preview)):
            restart = Restart(parameters, self._local, restore=step)
        else:
            # With the files in place first, the keeper can restart the orchestrator without killing its jobs.
            restart = Restart(parameters, self._local)
            try:
                files = restart.node.retrying(lambda: step(False)) if step else None
            except NODE_ERRORS as error:
                return {"files": None, "succeeded": False, "reason": f"the files can't be restored: {error}"}
            self.result["done"] += files["done"] if files else []
        problem = self._attempt(restart, skips_guard=parameters["busy"] == "restart" and not self._responds())
        files = _restored_by(restart) or files
        self.file_diffs += files["diff"] if files else []
        self.result["done"] += restart.result["done"]
        self.result["watchdogs"] += restart.result["watchdogs"]
        self.result["jobs_ended"] = (self.result["jobs_ended"] or 0) + (restart.result["jobs_ended"] or 0)
        self.result["lost_jobs"] = self.result["lost_jobs"] or restart.result["lost_jobs"]
        reason = problem.get("msg") or restart.result["left_reason"]
        return {"files": restored_files(files) if files else None, "succeeded": reason is None, "reason": reason}

    def _is_follower(self) -> bool:
        """Return whether the orchestrator follows another leader. It is only queried if a fallback is possible."""
        if self._check_mode or self._parameters["on_failure"] == "fail":
            return False
        return t.cast(Role, (self._node.voters.health()[0] or {}).get("role")) == "follower"

    def _clear_new_leadership(self) -> None:
        """Make the node a follower again. If the failed process took the lead, that outlasts a restart."""
        try:
            if self._node.voters.is_forced():
                self._node.voters.reset_leader(self._node.token())
        except StepFailure as failure:
            self.result["done"].append(str(failure))

    def _withdraw_hosts_file(self) -> None:
        """Give the hosts file a new date, so that gossip replaces the copies that name the new leader."""
        generations, request = self._local.store, self._parameters["fallback_hosts_file"]
        if generations and request:
            try:
                self._node.retrying(lambda: generations.synchronized(request))
            except NODE_ERRORS as error:
                self.result["done"].append(f"could not restore the hosts file: {error}")

    def _launch_previous_command(self) -> None:
        """Start the command of the orchestrator that was stopped. This needs neither a service manager nor files."""
        local, previous = self._local, self._node.progress.previous
        if previous is None or not self._node.progress.has_responded or self._responds() or self._in_maintenance():
            return
        try:
            supervisors = self._node.retrying(lambda: local.watchdogs.restore(only_supervisors=True))[0]
            self._node.report_watchdogs(supervisors)
            local.clock.sleep(SUPERVISOR_TIMEOUT if supervisors else 0.0)
        except NODE_ERRORS as error:
            self.result["done"].append(f"could not start the previous supervisor again: {error}")
        if self._responds():
            return
        for start, limitation in ((local.original.launch, ""), (local.original.launch_directly, ", without a log")):
            try:
                self._node.retrying(functools.partial(start, previous))
            except NODE_ERRORS as error:
                self.result["done"].append(f"could not start the previous orchestrator's command{limitation}: {error}")
            else:
                line = f"started the previous orchestrator's command outside any service manager{limitation}"
                self.result["done"].append(line)
                return

    def _in_maintenance(self) -> bool:
        with contextlib.suppress(*NODE_ERRORS):
            return self._local.processes.read_maintenance() is not None
        return False

    def _is_running(self) -> bool:
        """Return whether an orchestrator runs. Assume that one does if the check fails."""
        port, service = self._parameters["port"], self._parameters["name"]
        with contextlib.suppress(*NODE_ERRORS):
            return self._responds() or bool(
                self._node.retrying(lambda: self._local.processes.orchestrators(port, service))
            )
        return True

    def _responds(self) -> bool:
        return self._node.voters.health()[0] is not None

    def _fallback_step(self) -> Step | None:
        """Return the step that restores the files from before this restart, or None if they have not changed."""
        generations, start = self._local.store, self._restart.start
        if generations is None or (isinstance(start, RestoringStart) and not (start.files and start.files["changed"])):
            return None
        if self._parameters["on_failure"] == "reapply":
            return generations.forward
        return lambda check: generations.withdrawn(self._parameters["expected_generation"], check)

    def _fallback_parameters(self, preview: store.GenerationResult | None) -> ServiceParameters:
        """Return the parameters of the second restart.

        The cluster may lack a leader exactly because this node is missing, so none is required. If nothing responds,
        the node is already down: starting it can't wait for jobs or voters.
        """
        parameters = self._parameters
        situation = (preview.get("situation") if preview else None) or {}
        return {
            **parameters,
            "state": "restarted",
            "expected_generation": None,
            "restore": None,
            "reset_leader": False,
            "unless_responding": False,
            "end_duplicates": False,
            "leader_required": False,
            "watchdogs": "leave" if parameters["watchdogs"] == "leave" else "pause",
            "busy": parameters["busy"] if self._responds() else "restart",
            "busy_wait": 0.0,
            "urgent": True,
            "assumed_jobs": [],
            "join_timeout": 0.0 if situation.get("connected") is False else parameters["join_timeout"],
        }
