# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate: the only way to stop an orchestrator. It has five steps, and the first three can refuse without harm.

1. The job check (`gate_jobs`) waits for jobs, and chooses the way to stop (`gate_ways`).
2. The lease (`gate_lease`) and the guard (`voters`) keep other runs out, and the cluster's quorum intact.
3. The preparation (`gate_preparation`) records how to start the orchestrator again, and pauses its watchdogs.
4. The stop (`gate_stop`) checks the guard and the run once more, just before its first signal.
5. The start (`gate_start`, or `restore` in a rollback) waits until the node has rejoined.
"""

from __future__ import annotations

import typing as t

from .._node.changes import Change
from . import busy, gate_lease, local_processes
from .gate_context import Context
from .gate_jobs import JobCheck
from .gate_preparation import Preparation
from .gate_start import Start
from .gate_stop import Stop
from .job_processes import count_jobs
from .local_node import LocalNode
from .operation import ServiceParameters, ServiceResult, plan_stop_and_start, summary
from .restore import RestoringStart, Step
from .voters import RESET_MESSAGE


class Plan(t.NamedTuple):
    """What brings the orchestrator into the requested state."""

    stops: bool
    starts: bool
    duplicates: t.Sequence[local_processes.Orchestrator]
    resets_leader: bool
    enables: bool
    needs_guard: bool

    @property
    def affects_processes(self) -> bool:
        """Whether an orchestrator is stopped or started."""
        return self.stops or self.starts or bool(self.duplicates)


class Restart:
    """One start, stop or restart of the orchestrator on this node. Raises StepFailure and NODE_ERRORS."""

    def __init__(
        self, parameters: ServiceParameters, local: LocalNode, check_mode: bool = False, restore: Step | None = None
    ) -> None:
        """Prepare the operation. `restore` brings back earlier files between the stop and the start."""
        if restore:
            parameters = {**parameters, "enabled": False, "expected_generation": None}
        self.node = Context(parameters, local, check_mode)
        self.result: ServiceResult = self.node.result
        self.preparation = Preparation(self.node)
        self.start = RestoringStart(self.node, restore) if restore else Start(self.node)
        self._keeps_files = restore is None

    def run(self, skips_guard: bool = False) -> None:
        """Bring the orchestrator into the requested state, and fill `result`.

        The fallback for a node that does not respond `skips_guard`, because that has allowed the previous stop.
        """
        node, parameters = self.node, self.node.parameters
        self.start.check()
        began = node.clock.now()
        plan = self._plan(skips_guard)
        jobs = JobCheck(node, self.preparation, plan.duplicates, plan.stops and plan.starts and self._keeps_files)
        if not (plan.affects_processes or plan.resets_leader):
            if not parameters["start_follows"] or jobs.wait(parameters["busy_wait"]):
                self._enable(plan)
            return
        if plan.stops and self._has_recovered():
            return
        if plan.affects_processes and not jobs.wait(parameters["busy_wait"]):
            return
        with gate_lease.held(node):
            self._check_guard(plan)
            if node.check_mode:
                self._predict(plan, jobs)
            elif not plan.affects_processes:
                node.check_run()
                node.voters.reset_leader(node.token())
            elif self._is_still_allowed(plan, jobs, began + parameters["busy_wait"]):
                self.result["waited"] = round(parameters["busy_waited"] + node.clock.now() - began, 3)
                self._apply(plan, jobs)

    def _plan(self, skips_guard: bool) -> Plan:
        node, parameters = self.node, self.node.parameters
        state, orchestrators, before = node.inspect()
        self.result["before"] = self.result["after"] = before
        node.progress.service_was_active = state.active
        node.progress.has_responded = node.voters.health()[0] is not None
        is_running = bool(orchestrators) or node.progress.has_responded
        stops, starts = plan_stop_and_start(
            parameters["state"], is_running or state.active, before["generation"], parameters["expected_generation"]
        )
        duplicates: list[local_processes.Orchestrator] = []
        if parameters["end_duplicates"]:
            duplicates = node.retrying(lambda: node.processes.duplicates(parameters["name"]))
        if duplicates and parameters["state"] != "stopped" and local_processes.strays(orchestrators, state.pid):
            # The duplicate may be the process that holds the port, and a supervisor may start it again.
            stops = starts = True
        resets_leader = parameters["reset_leader"] and is_running and node.voters.is_forced()
        skips_guard = skips_guard or parameters["guard"] == "first_start"
        stops_voter = (stops or bool(duplicates)) and is_running and node.voters.is_voter and not skips_guard
        plan = Plan(
            stops,
            starts,
            duplicates,
            resets_leader,
            enables=parameters["enabled"] and state.enabled is False,
            needs_guard=parameters["guard"] == "always" or resets_leader or stops_voter,
        )
        self.result["changed"] = plan.affects_processes or plan.enables or plan.resets_leader
        return plan

    def _check_guard(self, plan: Plan) -> None:
        if plan.needs_guard:
            self.node.voters.check_guard()

    def _is_still_allowed(self, plan: Plan, jobs: JobCheck, deadline: float) -> bool:
        """Return whether the jobs still allow the operation. The guard has taken time."""
        node = self.node
        self.preparation.check_startup()
        node.check_run()
        return jobs.still_allows(deadline, lambda: self._check_guard(plan)) and not (
            plan.stops and self._has_recovered()
        )

    def _apply(self, plan: Plan, jobs: JobCheck) -> None:
        node = self.node
        try:
            with self.preparation.trial():
                self._stop_and_start(plan, jobs)
        finally:
            jobs.report_killed()
        if plan.stops or plan.starts:
            # A rollback may leave nothing to start.
            has_started = plan.starts and (self.result["started_after"] is not None or not plan.stops)
            self.result["done"].append(summary(self.result, plan.stops, has_started, waited_for_jobs=False))
        # Reset it last, because the old process may have forced itself again.
        if node.parameters["reset_leader"] and (plan.starts or not plan.stops) and node.voters.is_forced():
            node.voters.reset_leader(node.token())

    def _stop_and_start(self, plan: Plan, jobs: JobCheck) -> None:
        node, preparation = self.node, self.preparation
        had_firewall = node.processes.has_firewall()
        uses_current_files = plan.starts and self._keeps_files
        with preparation.prepared(records_startup=plan.stops and self._keeps_files, writes_staged=uses_current_files):
            if plan.stops:
                Stop(node, preparation, jobs.way, jobs.jobs, uses_current_files).run(lambda: self._last_checks(plan))
            else:
                self._last_checks(plan)
        self.result["touched"], node.progress.has_stopped = True, plan.stops or plan.starts
        if plan.stops:
            self.result["after"] = node.inspect()[2]
        else:
            preparation.replace_supervisors()
        node.stop_orchestrators(plan.duplicates)
        if plan.starts:
            self.start.run()
            if not had_firewall:
                node.processes.start_firewall_trial()
            self.start.rejoin()

    def _last_checks(self, plan: Plan) -> None:
        """Repeat the guard if its responses are too old, and check that the run goes on. Raises StepFailure."""
        node = self.node
        if plan.needs_guard:
            began = node.clock.now()
            self.result["guard_age"] = node.voters.refresh_guard()
            self.result["waited"] = round((self.result["waited"] or 0.0) + node.clock.now() - began, 3)
        node.check_run()
        self.preparation.end_maintenance()

    def _enable(self, plan: Plan) -> None:
        if plan.enables:
            self.result["done"].append(Change("enabled the service at boot", "routine"))
            if not self.node.check_mode:
                self.node.retrying(self.node.manager.enable)

    def _has_recovered(self) -> bool:
        """Return whether the restart is skipped because the orchestrator responds again. One response is not enough."""
        if not self.node.parameters["unless_responding"] or self.node.voters.health()[0] is None:
            return False
        self.node.clock.sleep(self.node.parameters["interval"])
        if self.node.voters.health()[0] is None:
            return False
        self.result.update({"changed": False, "left": True, "recovered": True})
        self.result["left_cause"] = self.result["left_reason"] = "the orchestrator responds again"
        self.result["done"].append("skipped the restart: the orchestrator responds again")
        return True

    def _predict(self, plan: Plan, jobs: JobCheck) -> None:
        """Fill the result in check mode."""
        result, parameters = self.result, self.node.parameters
        self.start.predict()
        if plan.resets_leader:
            result["done"].append(RESET_MESSAGE)
        result["done"] += [f"stopped the duplicate orchestrator {process.pid}" for process in plan.duplicates]
        if not (plan.stops or plan.starts):
            return
        self.preparation.predict()
        generation = parameters["expected_generation"] if plan.starts else None
        result["after"] = {"pid": None, "state": parameters["state"], "generation": generation}
        at_risk, awaited = count_jobs(jobs.killed()), busy.count(jobs.blocking())
        result["lost_jobs"] = jobs.given_up()
        result["jobs_ended"] = 0 if jobs.way.keeps_jobs and not at_risk else None
        described: ServiceResult = {**result, "jobs": awaited or at_risk or result["jobs"]}
        result["done"].append(summary(described, plan.stops, plan.starts, waited_for_jobs=bool(awaited)))
