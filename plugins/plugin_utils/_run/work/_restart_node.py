# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart one node, or roll it back. If it does not rejoin, `orchestrator_service` restores what ran before."""

import time
import typing as t

from ....module_utils._generation.restored_state import Retained
from ....module_utils._service import busy
from ....module_utils._service.operation import (
    STEPS_BEFORE_CHANGE,
    FailurePolicy,
    LeaderChange,
    RestoreOptions,
    ServiceOptions,
)
from ..._base._outcome import OutcomeStatus
from ..._base._task_results import ConfigResult, RestartResult, TaskResult
from ..._records._run_types import NodeWork, RollbackTarget, RunPlan, former_leaders, leader_before_mac, voters_needed
from ..._report import _job_text
from .._state import RunState
from .._types import Wave
from ..calls._modules import ServiceOperation, node_config, orchestrator_busy, orchestrator_service
from ..calls._node_steps import ModuleCaller, NodeSteps, StepFailed, unless_failed
from ..plan import _cordon

# The controller waits for jobs in calls of at most this many seconds, so that no node goes on waiting without it.
JOB_WAIT_PER_CALL = 30.0
JOB_PROBE_INTERVAL = 10.0
# A service manager with a shorter limit kills the process itself.
MIN_STOP_TIMEOUT = 100.0


def service_options(state: RunState, name: str, wave: Wave) -> ServiceOptions:
    """Return the options for all calls of `orchestrator_service` on this node."""
    run_plan, settings, work = state.plan, state.setup["settings"], state.plan["nodes"][name]
    observation = state.node(name).first_check.get("observation")
    # In a recovery, quorum is already lost.
    unguarded = run_plan.get("recovering") and name in run_plan["voters"]
    # Voters only share a wave because they were down. If one has come up since, it must not stop with the others.
    shares_wave = name in run_plan["voters"] and len(set(wave["nodes"]) & set(run_plan["voters"])) > 1
    # In a new cluster, it comes from the leader's auto-deployer, has Raft on, and lacks the keeper.
    is_first_start = bool(run_plan.get("is_new_cluster"))
    shares_wave = shares_wave and not is_first_start
    handover = run_plan.get("handover")
    leader_change = _part_in_handover(run_plan, name)
    may_fall_back = leader_change in ("takes_over", "gives_way")
    endpoints, listed = run_plan["endpoints"], [*run_plan["voters"], *run_plan["former_voters"]]
    if len(run_plan["voters"]) == 1:
        # The gate only accepts the evidence of voters, so it does not query the witnesses of an only voter.
        endpoints = {other: addresses for other, addresses in endpoints.items() if other in listed}
    return {
        **work["service"],
        "leader_change": leader_change,
        "fallback_hosts_file": handover["hosts_file"] if handover and may_fall_back else None,
        "watchdogs": work["rivals"] or "leave",
        "unless_responding": work["only_unresponsive"] or (shares_wave and not unguarded and not work["back"]),
        "guard": "first_start" if is_first_start else "auto",
        "reset_leader": work["reset_leader"],
        "enabled": True,
        "node_id": name,
        "voters": [] if unguarded else run_plan["voters"],
        "former_voters": run_plan["former_voters"],
        "newly_listed": run_plan["newly_listed"],
        "voters_needed": voters_needed(run_plan, name),
        "endpoints": {other: addresses for other, addresses in endpoints.items() if other != name},
        "window": settings["p2p_window"],
        "busy": settings["p2p_busy"],
        "busy_wait": wave["busy_wait"],
        "urgent": work["urgent"],
        "assumed_jobs": work["assumed_jobs"],
        "stop_timeout": max(MIN_STOP_TIMEOUT, work["stop_seconds"] or 0),
        "join_timeout": wave["join_timeout"][name],
        "leader_required": wave["leader_required"],
        "foreseen": wave["foreseen"],
        "run": state.setup["run"]["id"],
        # Check mode takes no lease, so that of a run that has died may still be there.
        "lease": "" if state.is_check_mode else state.lease_id,
        # A run gives no turn to a node with `p2p_maintenance`.
        "ends_maintenance": True,
        "service_files": state.node(name).outcome.files.get("service_files", {}),
        "check_pause": True,
        # The pause that the node had when the run began.
        "ended_pause": observation["pause"] if observation else None,
    }


def _part_in_handover(run_plan: RunPlan, name: str) -> LeaderChange | None:
    if "handover" not in run_plan:
        return None
    if name == run_plan["successor"]:
        return "takes_over"
    if last := leader_before_mac(run_plan):
        # Until the last leader has stepped down, an interruption needs no special care.
        return "gives_way" if name == last else None
    return "steps_down" if name in former_leaders(run_plan) else None


class NodeRestart(NodeSteps):
    """The restart of one node."""

    # The operator may have replaced the token after a leak.
    RETAINED: tuple[Retained, ...] = ("token",)
    # The plan has found jobs that delay it.
    expects_jobs = False

    def __init__(self, work: NodeWork, call: ModuleCaller, check_mode: bool, options: ServiceOptions) -> None:
        super().__init__(work, call, check_mode)
        self.options = options
        self._cordoned_at = time.time()

    def run(self) -> None:
        """Restart the node or roll it back, and set the status of its outcome."""
        work, outcome = self.work, self.outcome
        # A node whose repair has failed only gets a turn for a rollback, which makes up for that failure.
        outcome.failure, outcome.restart = {}, {}
        try:
            if work["back"]:
                self.roll_back(work["back"])
            else:
                self.service(
                    {
                        "state": work["state"],
                        "expected_generation": work["generation"],
                        "end_duplicates": work["duplicates"],
                        "on_failure": "revert",
                    }
                )
        except StepFailed as error:
            self.record_failure(error.result, "restarted")
        result = outcome.restart
        self.record_side_effects(result)
        process = result.get("process")
        if process and not self.check_mode:
            outcome.process = {**process, "running_since": time.time() - (result.get("joined_after") or 0.0)}
        if result.get("left"):
            outcome.status = OutcomeStatus.SKIPPED
        if work["back"] and _is_untouched(result):
            self.cancel_rollback()
        # A skipped node may yet be waited for. The end of the run lifts its cordon.
        if result and not result.get("left"):
            self.set_cordon("absent")

    def _keep_waiting(self, jobs: list[busy.HarmedWork]) -> None:
        """Show the jobs that are in the way, and keep the cordon alive."""
        if jobs:
            self.show_wait(jobs)
        if _cordon.is_due(self._cordoned_at, time.time()):
            self._cordoned_at = time.time()
            self.set_cordon("present")

    def roll_back(self, rollback: RollbackTarget) -> None:
        """Start what ran before the last generation."""
        generation, run, hosts_file = rollback["generation"], rollback["run"], rollback.get("hosts_file")
        target: RestoreOptions = {
            "generation": generation,
            "run": run,
            "hosts_file": hosts_file,
            "retain": [*rollback.get("retain", []), *self.RETAINED],
            "branch": rollback.get("branch"),
        }
        if rollback["as_before"] and not rollback["files_only"]:
            # The rollback may remove the service itself, so the files change between the stop and the start.
            self.service({"state": "restarted", "restore": target, "on_failure": "reapply"})
            return
        restore = node_config(
            {
                "state": "rolled_back",
                "generation": generation,
                "run": run,
                "hosts_file": hosts_file,
                "retain": target["retain"],
                "branch": target["branch"],
            }
        )
        if self.expects_jobs and not self.check_mode and not self._becomes_free(self.call(restore, preview=True)):
            return
        files = self.run_step("rolled_back", restore)
        if rollback["files_only"]:
            self.outcome.restart = {"changed": False, "touched": False}
            return
        self.options = {**self.options, "service_files": files.get("service_files", {})}
        on_failure: FailurePolicy = "reapply" if files.get("changed") else "fail"
        self.service(
            {"state": rollback["state"], "expected_generation": rollback["expected"], "on_failure": on_failure}
        )

    def _becomes_free(self, preview: ConfigResult) -> bool:
        """Wait for the node's jobs before its files are touched, so that it stays as it is if it is skipped."""
        options, deadline = self.options, time.time() + self.options["busy_wait"]
        probe = orchestrator_busy(
            {
                **self.service_location(),
                "busy": options["busy"],
                "urgent": options["urgent"],
                "service_files": preview.get("service_files", {}),
            }
        )
        while jobs := self.call(probe).get("jobs"):
            if not busy.waits(options["busy"], deadline - time.time()):
                cause = f"its restart would harm {_job_text.describe(jobs)}"
                self.outcome.restart = {
                    "changed": False,
                    "left": True,
                    "left_cause": cause,
                    "left_reason": cause,
                    "awaited_jobs": jobs,
                }
                return False
            self._keep_waiting(jobs)
            time.sleep(min(JOB_PROBE_INTERVAL, max(0.0, deadline - time.time())))
        self.options = {**options, "busy_wait": max(0.0, deadline - time.time())}
        return True

    def service(self, operation: ServiceOperation) -> None:
        """Call `orchestrator_service`. Guard, stop, start and fallback are one call, so nothing can separate them."""
        limit, waited = self.options["busy_wait"], 0.0
        awaited: list[busy.HarmedWork] | None = None
        while True:
            # The first call does not wait, so that the operator sees at once which jobs are in the way.
            wait = 0.0 if awaited is None and not self.check_mode else min(JOB_WAIT_PER_CALL, limit - waited)
            call = orchestrator_service({**self.options, **operation, "busy_wait": wait, "busy_waited": waited})
            result = self.call(call)
            waited += wait
            is_busy = result.get("left") and not result.get("recovered")
            awaited = result.get("awaited_jobs") or awaited or []
            if not (is_busy and busy.waits(self.options["busy"], limit - waited)):
                break
            self._keep_waiting(awaited)
        if awaited:
            result["awaited_jobs"] = awaited
        if is_busy and busy.waits(self.options["busy"], limit):
            result["waited"] = waited
        self.outcome.restart = self.record("restarted", result)
        unless_failed(result)

    def record_side_effects(self, result: RestartResult) -> None:
        """Record what the restart has done to watchdogs and files. The restart's own step already describes it."""
        self.outcome.lost_jobs = [*self.outcome.lost_jobs, *result.get("lost_jobs", ())]
        actions = [watchdog["action"] for watchdog in result.get("watchdogs") or ()]
        if actions:
            self.outcome.watchdogs = "changed"
        if "disabled" in actions or "replaced" in actions:
            self.record("rivals_disabled", TaskResult(changed=True))
        restored, fallback = result.get("restored"), result.get("fallback")
        if restored:
            self.record("rolled_back", t.cast(ConfigResult, restored))
        if not fallback:
            return
        if fallback["files"]:
            self.record("gone_forward" if self.work["back"] else "rolled_back", t.cast(ConfigResult, fallback["files"]))
        if not fallback["succeeded"]:
            self.outcome.revert_failure = {"failed": True, "msg": fallback["reason"] or ""}
        elif fallback["files"] and fallback["files"]["changed"] and not self.work["back"]:
            self.outcome.status = OutcomeStatus.REVERTED

    def cancel_rollback(self) -> None:
        """Reapply the files, so that they match the process that still runs."""
        if not self.outcome.was_changed_by("rolled_back"):
            return
        if self.check_mode:
            self.record("gone_forward", ConfigResult(changed=True))
            return
        try:
            self.run_step("gone_forward", node_config({"state": "forward"}))
        except StepFailed as error:
            self.outcome.revert_failure = error.result


def _is_untouched(result: RestartResult) -> bool:
    """Return whether the restart certainly did not stop the orchestrator."""
    failed_early = bool(result.get("failed")) and (
        result.get("failed_at") in STEPS_BEFORE_CHANGE or result.get("touched") is False
    )
    return failed_early or bool(result.get("left"))
