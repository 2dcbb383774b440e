# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate: the only code that stops an orchestrator, and only after the guard and the job check have allowed it."""

from __future__ import annotations

import contextlib
import os
import typing as t
from signal import SIGKILL, SIGTERM

from .._cluster import lease
from .._node import launch, maintenance
from .._starts import tokens, watchdog_detection
from . import local_processes, stuck_shutdown, survival
from .job_processes import Job, count_jobs
from .local_node import NODE_ERRORS, LocalNode
from .manager import ServiceState
from .operation import (
    KILLED_JOBS,
    WAITING_POLICIES,
    OrchestratorStatus,
    ServiceParameters,
    ServiceResult,
    StepFailure,
    StoppedStray,
    describe_jobs,
    empty_result,
    plan_stop_and_start,
    summary,
)
from .start_watch import StartWatch
from .voters import RESET_MESSAGE, Voters
from .watchdogs import Change, Survey

# Seconds between two checks of a process.
POLL = 0.3
# Extra seconds for an orchestrator to exit and free its port.
GRACE = 10.0
# Seconds to wait for another run to finish its work on this node.
LEASE_WAIT = 300.0
# Seconds between two checks for running jobs.
JOBS_INTERVAL = 5.0
# How often a call on the node is tried, and the seconds between two tries. A busy machine fails some at random.
ATTEMPTS, RETRY_DELAY = 3, 1.0
_Value = t.TypeVar("_Value")


class Restart:
    """One start, stop or restart of the orchestrator on this node. Raises StepFailure and NODE_ERRORS."""

    # Whether the service and its current files stay. If so, the keeper may restart the orchestrator.
    keeps_service = True

    def __init__(self, parameters: ServiceParameters, local: LocalNode, check_mode: bool = False) -> None:
        self.parameters, self.local, self.check_mode = parameters, local, check_mode
        self.manager, self.processes = local.manager, local.processes
        self.web, self.clock = local.web, local.clock
        self.result = empty_result()
        # The jobs that ran at the last check.
        self.last_jobs: list[Job] = []
        # Whether the orchestrator is stopped and started again, and whether the keeper's processes hold its jobs.
        self.is_restart = self.by_keeper = False
        # Whether a reload of the keeper replaces the stop and the start. It doesn't if the keeper itself is replaced.
        self.by_reload = False
        # Whether the guard is skipped, because it has already allowed the previous stop.
        self.skips_guard = False
        # Whether the service was active and the orchestrator responded at first, and how that one was started.
        self.was_active = self.responded = False
        # Raises StepFailure if the run has been cancelled or paused. A fallback has no such check.
        self.check_run: t.Callable[[], None] = lambda: None
        self.previous: launch.Launch | None = None
        # Whether a process was sent SIGTERM directly, and whether the previous orchestrator has exited.
        self.signalled = self.is_stopped = False
        self.survey = Survey()
        self._pause_lines: list[str] = []
        self.duplicates: list[local_processes.Orchestrator] = []
        self.name, self.waits = parameters["node_id"], parameters["busy"] in WAITING_POLICIES
        # Only check mode may count voters that the run would have started by now.
        foreseen = parameters["foreseen"] if check_mode else ()
        self.voters = Voters(parameters, self.result, self.web, self.clock, foreseen)

    def retrying(self, call: t.Callable[[], _Value]) -> _Value:
        """Return the result of a call that can be repeated safely. Raises its last error."""
        for _attempt in range(ATTEMPTS - 1):
            try:
                return call()
            except NODE_ERRORS:
                self.clock.sleep(RETRY_DELAY)
        return call()

    # --- state ---

    def inspect(self) -> tuple[ServiceState, list[local_processes.Orchestrator], OrchestratorStatus]:
        """Return the state of the service, all orchestrators on this node, and the primary one."""
        port, service = self.parameters["port"], self.parameters["name"]
        orchestrators: list[local_processes.Orchestrator] = self.retrying(
            lambda: self.processes.orchestrators(port, service)
        )
        state = self.retrying(self.manager.state)
        pid = state.pid or next((process.pid for process in orchestrators), None)
        if state.can_reload is not None:
            pid = next((process.pid for process in orchestrators if state.pid in (process.ppid, process.keeper)), None)
            state = state._replace(restarting=pid is None, restarts=None)
        if orchestrators:
            self.voters.use_host(min(orchestrators, key=lambda process: process.pid != pid).host)
        generation = self.processes.generation_of(pid) if pid else None
        return state, orchestrators, {"pid": pid, "state": state.text, "generation": generation}

    def stop_strays(self, state: ServiceState, orchestrators: t.Sequence[local_processes.Orchestrator]) -> bool:
        """Stop orchestrators that another program, such as a watchdog, has started. Return whether there were any."""
        return self.stop_orchestrators(local_processes.strays(orchestrators, state.pid))

    def stop_orchestrators(self, strays: t.Sequence[local_processes.Orchestrator]) -> bool:
        """Stop orchestrators that don't belong to the service. Return whether any of them was new."""
        known_pids = {item["pid"] for item in self.result["ended_beside"]}
        new_strays = [stray for stray in strays if stray.pid not in known_pids]
        for stray in new_strays:
            ended: StoppedStray | None = self.processes.stop_stray(stray)
            if ended:
                self.result["ended_beside"].append(ended)
                line = (
                    f"stopped a stray orchestrator that {ended['started_by']} had started"
                    if ended["ended"]
                    else f"could not stop a stray orchestrator (pid {ended['pid']}): {ended['error']}"
                )
                self.result["done"] += [] if line in self.result["done"] else [line]
        return bool(new_strays)

    def report_watchdogs(self, changes: t.Iterable[Change]) -> None:
        """Add changes of watchdogs to the result."""
        for action, watchdog in changes:
            self.result["changed"] = True
            self.result["done"].append(f"{action} {watchdog_detection.describe(watchdog)}")
            self.result["watchdogs"].append(
                {
                    "kind": watchdog["kind"],
                    "name": watchdog["name"],
                    "location": watchdog["location"],
                    "line": watchdog["line"],
                    "action": action,
                }
            )

    # --- the whole operation ---

    def run(self) -> None:
        """Bring the orchestrator into the requested state, and fill `result`."""
        parameters, result = self.parameters, self.result
        began = self.clock.now()
        state, orchestrators, before = self.inspect()
        result["before"] = result["after"] = before
        self.was_active = state.active
        self.responded = self.voters.health()[0] is not None
        is_running = bool(orchestrators) or self.responded
        stop, start = plan_stop_and_start(
            parameters["state"], is_running or state.active, before["generation"], parameters["expected_generation"]
        )
        if parameters["end_duplicates"]:
            self.duplicates = self.retrying(lambda: self.processes.duplicates(parameters["name"]))
            if (
                parameters["state"] != "stopped"
                and local_processes.strays(orchestrators, state.pid)
                and self.duplicates
            ):
                # The duplicate may be the process that holds the port, and a supervisor may start it again.
                stop = start = True
        affects_processes = stop or start or bool(self.duplicates)
        must_enable = parameters["enabled"] and state.enabled is False
        reset = parameters["reset_leader"] and is_running and self.voters.is_forced()
        result["changed"] = affects_processes or must_enable or reset
        if not (affects_processes or reset):
            if parameters["start_follows"] and not self.wait_for_jobs(parameters["busy_wait"]):
                return
            if must_enable:
                result["done"].append("enabled the service at boot")
                if not self.check_mode:
                    self.retrying(self.manager.enable)
            return
        self.is_restart = stop and start
        if stop and self.has_recovered():
            return
        if affects_processes and not self.wait_for_jobs(parameters["busy_wait"]):
            return
        with self.hold_lease():
            stops_voter = (
                (stop or bool(self.duplicates)) and is_running and self.voters.is_voter and not self.skips_guard
            )
            guarded = parameters["guard"] == "always" or reset or stops_voter
            if guarded:
                self.voters.check_guard()
            if self.check_mode:
                self.predict(stop, start, reset)
            elif affects_processes:
                self.run_when_idle(stop, start, guarded, began)
            else:
                self.check_run()
                self.voters.reset_leader(self.token())

    def has_recovered(self) -> bool:
        """Return whether the restart is skipped because the orchestrator responds again. One response is not enough."""
        if not self.parameters["unless_responding"] or self.voters.health()[0] is None:
            return False
        self.clock.sleep(self.parameters["interval"])
        if self.voters.health()[0] is None:
            return False
        self.result.update({"changed": False, "left": True, "recovered": True})
        self.result["left_cause"] = self.result["left_reason"] = "the orchestrator responds again"
        self.result["done"].append("skipped the restart: the orchestrator responds again")
        return True

    def run_when_idle(self, stop: bool, start: bool, guarded: bool, began: float) -> None:
        """Stop and start the orchestrator, unless jobs have started since `began` and don't finish in time."""
        parameters, result = self.parameters, self.result
        self.check_startup()
        self.check_run()
        if guarded and stop and self.voters.leads():
            leader_may_have_changed = self.voters.hand_over(self.token())
            self.voters.check_guard(new_watch=leader_may_have_changed)
        if not self.still_idle(guarded, began + parameters["busy_wait"]) or (stop and self.has_recovered()):
            return
        result["waited"] = round(parameters["busy_waited"] + self.clock.now() - began, 3)
        try:
            with self.trial():
                self.stop_and_start(stop, start, guarded)
        finally:
            killed = [job for job in self.last_jobs if not self.processes.count_running([job])]
            result["jobs_ended"] = len(killed)
            result["done"] += [f"{KILLED_JOBS} {describe_jobs(count_jobs(killed))}"] if killed else []
        if stop or start:
            result["done"].append(summary(result, stop, start, waited_for_jobs=False))
        # Reset it last, because the old process may have forced itself again.
        if parameters["reset_leader"] and (start or not stop) and self.voters.is_forced():
            self.voters.reset_leader(self.token())

    def stop_and_start(self, stop: bool, start: bool, guarded: bool) -> None:
        """Pause watchdogs, then stop and start the orchestrator."""
        had_firewall = self.processes.has_firewall()
        self.check_startup()
        root_pids = local_processes.roots(self.inspect()[1])
        self.previous = self.retrying(lambda: self.local.original.capture(root_pids[0])) if root_pids else None
        is_original = stop and self.record_original_startup()
        was_staged = start and self.write_staged_files()
        try:
            if was_staged:
                self.inspect_startup(*self.inspect()[:2])
            self.pause_watchdogs()
            if stop:
                self.stop(guarded, is_original)
            else:
                if guarded:
                    self.refresh_guard()
                self.check_run()
                self.end_maintenance()
        except (StepFailure, *NODE_ERRORS):
            if not self.result["touched"]:
                if was_staged:
                    self.withdraw_files()
                self.retrying(self.local.watchdogs.resume)
                self.result["watchdogs"] = []
                self.result["done"] = [line for line in self.result["done"] if line not in self._pause_lines]
            raise
        self.result["touched"], self.is_stopped = True, stop or start
        if stop:
            self.result["after"] = self.inspect()[2]
        else:
            self.replace_supervisors(False)
        self.stop_orchestrators(self.duplicates)
        if start:
            self.start()
            if not had_firewall:
                self.processes.start_firewall_trial()
            self.rejoin()

    def refresh_guard(self) -> None:
        """Repeat the guard's check if its responses are too old, and count that as waiting. Raises StepFailure."""
        began = self.clock.now()
        self.result["guard_age"] = self.voters.refresh_guard()
        self.result["waited"] = round((self.result["waited"] or 0.0) + self.clock.now() - began, 3)

    # --- untested files ---

    @contextlib.contextmanager
    def trial(self) -> t.Iterator[None]:
        """Let the service start untested files, and keep its hooks from doing the work of the gate."""
        store = self.local.store
        with contextlib.ExitStack() as stack:
            # The lock can't be created on a full disk. But then no untested files wait for it.
            with contextlib.suppress(*NODE_ERRORS):
                if store:
                    self.retrying(lambda: stack.enter_context(store.trial()))
            yield

    def write_staged_files(self) -> bool:
        """Write the generation that has waited for this restart. Return whether there was one. Raises StepFailure."""
        store, generation = self.local.store, self.parameters["expected_generation"]
        if store is None or not self.keeps_service:
            return False
        try:
            written = self.retrying(lambda: store.write_staged(generation))
        except NODE_ERRORS as error:
            raise StepFailure(
                "startup", f"{self.name} is not restarted: its files can't be written: {error}."
            ) from error
        self.result["done"] += written["done"] if written else []
        return written is not None

    def withdraw_files(self) -> None:
        """Roll back the staged files again, because the restart does not happen. If that fails, the run tries again."""
        store, generation = self.local.store, self.parameters["expected_generation"]
        with contextlib.suppress(*NODE_ERRORS):
            if store:
                self.result["done"] += self.retrying(lambda: store.withdrawn(generation))["done"]

    # --- maintenance ---

    def check_maintenance(self) -> None:
        """Raise StepFailure if the node is in maintenance. Only a plain stop is allowed then."""
        current = self.retrying(self.processes.read_maintenance)
        if current is None or self.parameters["state"] == "stopped":
            return
        if not (current["from_setting"] and self.parameters["ends_maintenance"]):
            raise StepFailure(
                "startup",
                f"{self.name} is in maintenance, so no orchestrator is stopped or started. "
                f"To end that, remove {maintenance.PATH} on the node.",
            )

    def end_maintenance(self) -> None:
        """End the maintenance that a run has begun. This follows the job check, because the keeper then starts."""
        self.check_maintenance()
        if self.parameters["ends_maintenance"]:
            self.result["done"] += self.retrying(self.processes.end_maintenance)

    # --- the startup method and watchdogs ---

    def inspect_startup(self, state: ServiceState, orchestrators: t.Sequence[local_processes.Orchestrator]) -> None:
        """Find the supervisors of an orchestrator that does not belong to the service, and the other watchdogs."""
        stray_pids = local_processes.roots(local_processes.strays(orchestrators, state.pid))
        with_others = self.parameters["watchdogs"] != "leave"
        pid = stray_pids[0] if stray_pids else None
        self.survey = self.retrying(lambda: self.local.watchdogs.survey(pid, with_others, not orchestrators))

    def check_startup(self) -> None:
        """Raise StepFailure if the orchestrator could not be started as it runs now, or a watchdog can't be paused."""
        self.check_maintenance()
        if self.survey.obstacles:
            raise StepFailure(
                "startup",
                f"{self.name} is not restarted: {'; '.join(self.survey.obstacles)}. Nothing was changed on this node.",
            )

    def record_original_startup(self) -> bool:
        """Record how the orchestrator runs if this is the node's first repair. Return whether it is."""
        store, orchestrators = self.local.store, self.inspect()[1]
        if (
            store is None
            or not orchestrators
            or any(self.processes.generation_of(process.pid) for process in orchestrators)
        ):
            return False
        if self.retrying(store.has_proved_generation):
            return False
        self.retrying(lambda: self.local.original.record(self.survey.orchestrator))
        return True

    def pause_watchdogs(self) -> None:
        """Pause the watchdogs of the last survey. Raises StepFailure."""
        known_lines = len(self.result["done"])
        try:
            self.report_watchdogs(self.local.watchdogs.pause(self.survey, self.parameters["lease"] or "manual"))
        except NODE_ERRORS as error:
            raise StepFailure(
                "startup", f"{self.name} is not restarted: a watchdog can't be paused: {error}."
            ) from error
        finally:
            self._pause_lines = self.result["done"][known_lines:]

    def replace_supervisors(self, is_original: bool) -> None:
        """Disable the supervisors, which would start another orchestrator."""
        self.report_watchdogs(self.retrying(lambda: self.local.watchdogs.replace_supervisors(self.survey, is_original)))

    def token(self) -> str | None:
        """Return the cluster token that the running process uses. A new token in the file may need a restart first."""
        return tokens.for_request(self.parameters["port"], self.parameters["token_file"], self.voters.health()[0])

    def predict(self, stop: bool, start: bool, reset: bool) -> None:
        """Fill the result in check mode."""
        if reset:
            self.result["done"].append(RESET_MESSAGE)
        self.result["done"] += [f"stopped the duplicate orchestrator {process.pid}" for process in self.duplicates]
        if not (stop or start):
            return
        self.check_startup()
        self.report_watchdogs(Change("paused", watchdog) for watchdog in self.survey.others)
        self.report_watchdogs(Change("replaced", watchdog) for watchdog in self.survey.supervisors)
        generation = self.parameters["expected_generation"] if start else None
        self.result["after"] = {"pid": None, "state": self.parameters["state"], "generation": generation}
        jobs = self.jobs_at_risk()
        self.result["jobs_ended"] = 0 if self.by_keeper and not jobs else None
        awaited = self.blocking_jobs()
        described: ServiceResult = {**self.result, "jobs": awaited or jobs or self.result["jobs"]}
        self.result["done"].append(summary(described, stop, start, waited_for_jobs=bool(awaited)))

    # --- jobs ---

    def wait_for_jobs(self, seconds: float) -> bool:
        """Return whether the node's jobs allow the operation. Wait for them to finish if `busy` says so."""
        parameters, result = self.parameters, self.result
        deadline = self.clock.now() + seconds
        while True:
            result["jobs"] = self.running_jobs()
            jobs = self.blocking_jobs()
            # Check mode doesn't wait. It assumes that the jobs end in time.
            if not jobs or (self.check_mode and self.waits):
                return True
            if not self.waits or self.clock.now() >= deadline:
                break
            self.check_run()
            self.clock.sleep(min(JOBS_INTERVAL, max(0.0, deadline - self.clock.now())))
        reason = f"{describe_jobs(jobs)} still {'runs' if sum(jobs.values()) == 1 else 'run'}"
        seconds += parameters["busy_waited"]
        reason += f" after {seconds:g} s" if seconds and self.waits else ""
        result["changed"], result["left"], result["left_cause"] = False, True, reason
        result["left_reason"] = f"{reason}; the orchestrator was not changed. Run again later."
        result["done"].append(f"skipped the node: {reason}")
        return False

    def still_idle(self, guarded: bool, deadline: float) -> bool:
        """Return whether the jobs still allow the operation. Wait for new jobs, then repeat the guard's check."""
        while self.waits and self.clock.now() < deadline:
            self.result["jobs"] = self.running_jobs()
            if not self.blocking_jobs():
                return True
            if not self.wait_for_jobs(round(deadline - self.clock.now(), 1)):
                return False
            if guarded:
                self.voters.check_guard()
        return self.wait_for_jobs(0)

    def running_jobs(self) -> dict[str, int]:
        """Count the jobs that run on the node, whether its orchestrator responds or not."""
        state, orchestrators, _current = self.inspect()
        self.inspect_startup(state, orchestrators)
        roots = local_processes.roots(orchestrators)
        keepers = [state.pid if item.ppid == state.pid else item.keeper for item in orchestrators if item.pid in roots]
        is_kept = survival.runs_all(state.pid, keepers) and not self.duplicates
        self.by_keeper = self.keeps_service and self.is_restart and bool(state.can_reload) and is_kept
        parents = [*(process.pid for process in (*orchestrators, *self.duplicates)), *self.survey.supervisor_pids]
        self.last_jobs = (
            [] if self.parameters["spares_jobs"] else self.retrying(lambda: self.processes.running_jobs(parents))
        )
        replaces_keeper = state.keeper is not None and survival.replaces_keeper(state.keeper, bool(self.last_jobs))
        self.by_reload = self.by_keeper and not replaces_keeper
        return count_jobs(self.last_jobs)

    def jobs_at_risk(self) -> dict[str, int]:
        """Count the jobs that the operation would kill, now or later."""
        return count_jobs(
            job for job in self.last_jobs if not survival.survives(job.kind, job.adopted_by_init, self.by_keeper)
        )

    def blocking_jobs(self) -> dict[str, int]:
        """Count the jobs at risk that `busy` does not give up."""
        return count_jobs(
            job
            for job in self.last_jobs
            if not survival.survives(job.kind, job.adopted_by_init, self.by_keeper)
            and not survival.is_given_up("training" if job.may_train else job.kind, self.parameters["busy"])
        )

    def protect_jobs(self, state: ServiceState, orchestrators: t.Sequence[local_processes.Orchestrator]) -> None:
        """Move jobs out of units whose stop would kill them. Raises StepFailure if that isn't possible."""
        jobs, service = self.result["jobs"], self.parameters["name"]
        pids = [process.pid for process in orchestrators]
        try:
            safe_units = self.retrying(lambda: self.processes.move_jobs_out_of_units(pids, service))
            detail = "" if not jobs or not state.ends_jobs or f"{service}.service" in safe_units else "."
        except NODE_ERRORS as error:
            detail = f", and they can't be moved out of it: {error}."
        if detail:
            at_risk = describe_jobs(jobs) or "what it has started"
            raise StepFailure(
                "jobs",
                f"{self.name} is not stopped: its unit would kill {at_risk} with it{detail} "
                "Give the unit KillMode=process, as the role orchestrator does.",
            )

    # --- stopping ---

    def stop(self, guarded: bool, is_original: bool) -> None:
        """Stop the service and all other orchestrators on the port, and wait until they exit. Raises StepFailure."""
        # Don't start supervisord here: it would start the program while the old one still runs.
        if self.retrying(self.manager.state).reachable:
            self.retrying(self.manager.prepare)
        state, orchestrators, _current = self.inspect()
        self.protect_jobs(state, orchestrators)
        if self.by_keeper and not state.can_reload:
            raise StepFailure("jobs", f"{self.name} is not stopped: its unit has changed since its jobs were checked.")
        remaining = {process.pid: process.start_ticks for process in orchestrators}
        ticks = self.processes.start_ticks(state.pid) if state.pid and not self.by_reload else None
        if state.pid and ticks is not None:
            remaining[state.pid] = ticks
        # The keeper stops its own child.
        keepers_children = {
            process.pid
            for process in orchestrators
            if state.can_reload is not None and state.pid in (process.ppid, process.keeper)
        }
        unmanaged_pids = [pid for pid in remaining if pid != state.pid and pid not in keepers_children]
        # Nothing slow may come between this check and the signal, because the voters' responses get old.
        if guarded:
            self.refresh_guard()
        self.check_run()
        self.end_maintenance()
        # This only reads /proc. It follows the guard so that a node whose restart is refused stays protected.
        if not self.by_reload:
            self.processes.stop_watchers()
        began = self.clock.now()
        self.result["touched"] = True
        if self.responded:
            self.web.keep_awake(self.voters.own_address)
        for pid in unmanaged_pids:
            self.signalled = True
            self.processes.signal(pid, remaining[pid], SIGTERM)
        if self.by_keeper and not self.by_reload and self.last_jobs:
            # An outdated keeper may stop its orchestrator gracefully, which would kill the jobs.
            for pid in keepers_children:
                self.processes.signal(pid, remaining[pid], SIGKILL)
        if self.by_reload or state.active:
            self.stop_service(began)
        self.wait_for_exit(remaining, began, is_original)

    def stop_service(self, began: float) -> None:
        """Have the manager stop or reload the service. Raises StepFailure if it refuses repeatedly."""
        timeout = self.parameters["stop_timeout"]

        def request() -> None:
            # After the timeout, `wait_for_exit` kills what remains.
            if self.clock.now() - began >= timeout:
                return
            if self.by_reload:
                self.manager.reload()
            else:
                self.manager.stop(timeout)

        try:
            self.retrying(request)
        except NODE_ERRORS as error:
            if self.clock.now() - began < timeout:
                raise StepFailure("stop", f"{self.name} could not be stopped: {error}") from error

    def wait_for_exit(self, remaining: dict[int, int], began: float, is_original: bool) -> None:
        """Wait until the processes have exited and the port is free. Kill them after the timeout. Raises StepFailure.

        Only orchestrators are killed, not the jobs that they have started.
        """
        timeout = self.parameters["stop_timeout"]
        deadline, next_check = began + timeout, self.clock.now() + stuck_shutdown.CHECK_INTERVAL
        while True:
            remaining = {pid: ticks for pid, ticks in remaining.items() if self.processes.start_ticks(pid) == ticks}
            if not remaining:
                self.replace_supervisors(is_original)
                if self.by_reload or not self.web.try_connect(self.voters.own_address, 1.0)[0]:
                    self.result["stopped_after"] = round(self.clock.now() - began, 3)
                    return
                # Something else has started an orchestrator since.
                self.stop_strays(*self.inspect()[:2])
            is_overdue = self.clock.now() > deadline
            # Only one process responds on the port. Another one may be saving its data.
            if len(remaining) == 1 and not is_overdue and self.clock.now() >= next_check:
                if self.cannot_stop_in_time(began):
                    is_overdue, timeout = True, round(self.clock.now() - began)
                next_check = self.clock.now() + stuck_shutdown.CHECK_INTERVAL
            if remaining and not self.result["killed"] and is_overdue:
                self.result["killed"] = True
                deadline = self.clock.now()
                for pid, ticks in remaining.items():
                    self.processes.signal(pid, ticks, SIGKILL)
            if self.clock.now() > deadline + GRACE:
                reason = f"process {', '.join(map(str, remaining))} is still there"
                if not remaining:
                    reason = f"port {self.parameters['port']} is still open"
                raise StepFailure("stop", f"{self.name} did not stop within {timeout:g} s: {reason}.")
            self.clock.sleep(POLL)

    def cannot_stop_in_time(self, began: float) -> bool:
        """Return whether waiting would only delay the kill. The start that follows clears the locks that it leaves."""
        return (
            self.is_restart
            and self.keeps_service
            and self.parameters["stop_timeout"] <= stuck_shutdown.STUCK_SECONDS
            and stuck_shutdown.is_stuck(self.web, self.voters.own_address, self.clock.now() - began)
        )

    # --- starting ---

    def start(self) -> None:
        """Start the service, and wait until the node responds under its own name. Raises StepFailure."""
        began = self.clock.now()
        self.start_service()
        watch, needs_new_start, idle_checks = StartWatch(), False, 0
        while True:
            state, orchestrators, current = self.inspect()
            if state.can_reload is not None:
                # A keeper without an orchestrator may be running the start script, which is slow on a busy machine.
                is_idle = state.restarting and not self.processes.is_start_script_running()
                # One check proves nothing, because the script may just have turned into the orchestrator.
                idle_checks = idle_checks + 1 if is_idle else 0
                state = state._replace(restarting=idle_checks > 1)
            if self.stop_strays(state, orchestrators):
                # It may have blocked the port or the locks, so this start doesn't count.
                watch, needs_new_start = StartWatch(), True
                if self.clock.now() - began > self.parameters["start_timeout"]:
                    raise StepFailure("start", f"{self.name} did not come up: other orchestrators keep starting.")
                self.clock.sleep(POLL)
                continue
            if needs_new_start and not state.active:
                needs_new_start = False
                with contextlib.suppress(*NODE_ERRORS):
                    self.retrying(self.manager.start)
                continue
            error, now = self.health_error(current["pid"]), self.clock.now()
            if error is None:
                self.record_start(began, orchestrators, current)
                return
            reason, timeout = (
                watch.failure_reason(state, local_processes.roots(orchestrators), now),
                self.parameters["start_timeout"],
            )
            if reason is None and now - began > timeout:
                reason = f"no response within {timeout:g} s ({error}; the service is {state.text})"
            if reason:
                raise StepFailure("start", f"{self.name} did not come up: {reason}.")
            self.clock.sleep(POLL)

    def record_start(
        self, began: float, orchestrators: t.Sequence[local_processes.Orchestrator], current: OrchestratorStatus
    ) -> None:
        """Note that the new orchestrator responds, and which process it is."""
        self.result["started_after"], self.result["after"] = round(self.clock.now() - began, 3), current
        roots = local_processes.roots(orchestrators)
        for process in orchestrators:
            if [process.pid] == roots[:1]:
                self.result["process"] = {"pid": process.pid, "start_ticks": process.start_ticks}

    def start_service(self) -> None:
        """Have the manager start the service, without waiting for it. Raises StepFailure."""
        try:
            self.retrying(self.manager.prepare)
            self.retrying(self.manager.find_successor)
            # Enabling makes systemd read all units again.
            if self.parameters["enabled"] and not self.is_known_to_be_enabled():
                self.retrying(self.manager.enable)
            self.retrying(self.manager.start)
        except NODE_ERRORS as error:
            raise StepFailure("start", f"{self.name} could not be started: {error}") from error

    def is_known_to_be_enabled(self) -> bool:
        """Return whether the service is known to start at boot. A failed query must not prevent its start."""
        try:
            return bool(self.manager.state().enabled)
        except NODE_ERRORS:
            return False

    def health_error(self, pid: int | None) -> str | None:
        """Return why the process `pid` does not respond under the node's name, or None if it does."""
        body, error = self.voters.health()
        if body is None:
            return error or "no response"
        if body.get("node_id") not in (None, self.name):
            return f"it responds under the name {body.get('node_id')}"
        return None if pid else "it responds, but the service has no process"

    def rejoin(self) -> None:
        """Check that the expected generation runs, and wait until other voters see the node. Raises StepFailure."""
        expected, after = self.parameters["expected_generation"], self.result["after"]
        actual = after["generation"] if after else None
        if expected is not None and actual != expected:
            raise StepFailure(
                "generation",
                f"{self.name} runs with generation {actual} instead of {expected}: its service reads other files.",
            )
        if self.parameters["join_timeout"] > 0 and len(self.voters.endpoints) > 1:
            self.voters.wait_until_joined(lambda: self.stop_strays(*self.inspect()[:2]))

    # --- the lease ---

    @contextlib.contextmanager
    def hold_lease(self) -> t.Iterator[None]:
        """Check that the run holds this node's lease, renew it, and lock it for the operation. Raises StepFailure."""
        run_id, path = self.parameters["lease"], self.parameters["lease_path"]
        with contextlib.ExitStack() as stack:
            try:
                # Don't create the folder on a node that never had a lease.
                if run_id is not None and (self.check_mode or not os.path.exists(path)):
                    self._holds_lease(lease.read_lease(path))
                elif run_id is not None:
                    stack.enter_context(lease.exclusive(path, LEASE_WAIT))
                    current = lease.read_lease(path)
                    if self._holds_lease(current) and current:
                        time_to_live = current.get("time_to_live") or 0
                        renewed = lease.new_lease(current, "renew", current["holder"], lease.node_clock(), time_to_live)
                        lease.write_lease(path, renewed)
            except (OSError, ValueError) as error:
                raise StepFailure(
                    "lease", f"The lease {path} of run {run_id} can't be read or renewed: {error}."
                ) from error
            yield

    def _holds_lease(self, current: lease.Lease | None) -> bool:
        """Return whether there is a lease. Raises StepFailure if another run holds it, or if a voter has none."""
        run_id = self.parameters["lease"]
        if current is None:
            # Check mode takes no leases. The run has already checked that it could.
            if self.voters.is_voter and not self.check_mode:
                raise StepFailure(
                    "lease",
                    f"Run {run_id} holds no lease on the voter {self.name}; it was lost or never taken. Run again.",
                )
            return False
        verdict = lease.decide(current, {"run_id": run_id}, lease.node_clock())
        # Check mode doesn't take over expired leases, so they may still be there.
        if verdict["decision"] != "renew" and not (self.check_mode and verdict["decision"] == "take_over"):
            raise StepFailure(
                "lease", f"{self.name} is not changed: its lease is not held by run {run_id}; {verdict['reason']}."
            )
        return True
