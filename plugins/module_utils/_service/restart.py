# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate: the only code that stops an orchestrator, and only after the guard and the job check have allowed it."""

from __future__ import annotations

import contextlib
import os
import typing as t
from signal import SIGKILL, SIGTERM

from .._cluster import http, lease
from .._node import launch
from .._starts import rivals
from . import here, keeper
from .act import EndedStray, Failure, Parameters, Running, describe_jobs, empty_result, plan_act, summary
from .job_processes import Job, count_jobs
from .local_node import NODE_ERRORS, LocalNode
from .manager import State
from .start_watch import StartWatch
from .voters import RESET, Voters
from .watchdogs import Action, Change, Survey

# Seconds between two checks of a process.
POLL = 0.3
# Extra seconds for an orchestrator to end and free its port.
GRACE = 10.0
# Seconds to wait for another run to finish its work on this node.
LEASE_WAIT = 300.0
# Seconds between two checks for running jobs.
JOBS_INTERVAL = 5.0
# How often a call on the node is tried, and the seconds between two tries. A busy machine fails some at random.
ATTEMPTS, RETRY_DELAY = 3, 1.0
_Value = t.TypeVar("_Value")


class Restart:
    """One start, stop or restart of the orchestrator on this node. Raises Failure and NODE_ERRORS."""

    # Whether a reload of the keeper may replace the stop and the start.
    may_reload = True

    def __init__(self, parameters: Parameters, local: LocalNode, check_mode: bool = False) -> None:
        self.parameters, self.local, self.check_mode = parameters, local, check_mode
        self.manager, self.node, self.web, self.clock = local.manager, local.processes, local.web, local.clock
        self.result = empty_result()
        # The jobs that ran at the last check.
        self.jobs_seen: list[Job] = []
        # Whether the orchestrator is stopped and started again, and whether the keeper does that without ending jobs.
        self.is_restart = self.by_reload = False
        # Whether the guard is skipped, because this node's previous orchestrator was stopped with its consent.
        self.has_consent = False
        # Whether the service was active and the orchestrator responded at first, and how that one was started.
        self.was_active = self.responded = False
        self.previous: launch.Launch | None = None
        # Whether a process has got SIGTERM directly, and whether nothing of the previous orchestrator is left.
        self.signalled = self.is_stopped = False
        self.survey = Survey()
        self._pause_lines: list[str] = []
        self.duplicates: list[here.Orchestrator] = []
        self.name = parameters["node_id"]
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

    def look(self) -> tuple[State, list[here.Orchestrator], Running]:
        """The state of the service, the orchestrators on this node, and the one that counts."""
        port, service = self.parameters["port"], self.parameters["name"]
        found: list[here.Orchestrator] = self.retrying(lambda: self.node.orchestrators(port, service))
        state = self.retrying(self.manager.state)
        pid = state.pid or next((process.pid for process in found), None)
        if state.can_reload is not None:
            pid = next((process.pid for process in found if state.pid in (process.ppid, process.keeper)), None)
            state = state._replace(restarting=pid is None, restarts=None)
        generation = self.node.generation_of(pid) if pid else None
        return state, found, {"pid": pid, "state": state.text, "generation": generation}

    def end_strays(self, state: State, found: t.Sequence[here.Orchestrator]) -> bool:
        """Ends orchestrators that something else, such as a watchdog, has started. Returns whether there were any."""
        return self.end_orchestrators(here.strays(found, state.pid))

    def end_orchestrators(self, unwanted: t.Sequence[here.Orchestrator]) -> bool:
        """Stop orchestrators that don't belong to the service. Return whether any of them was new."""
        known = {item["pid"] for item in self.result["ended_beside"]}
        new = [stray for stray in unwanted if stray.pid not in known]
        for stray in new:
            ended: EndedStray | None = self.node.end(stray)
            if ended:
                self.result["ended_beside"].append(ended)
                line = (
                    f"ended an orchestrator that {ended['started_by']} had started beside the service's"
                    if ended["ended"]
                    else f"could not end an orchestrator beside the service's (pid {ended['pid']}): {ended['error']}"
                )
                self.result["done"] += [] if line in self.result["done"] else [line]
        return bool(new)

    def note_watchdogs(self, changes: t.Iterable[Change]) -> None:
        """Add changes of watchdogs to the result."""
        for action, watchdog in changes:
            self.result["changed"] = True
            self.result["done"].append(f"{action.value} {rivals.describe(watchdog)}")
            self.result["watchdogs"].append(
                {
                    "kind": watchdog["kind"],
                    "name": watchdog["name"],
                    "location": watchdog["location"],
                    "line": watchdog["line"],
                    "action": action.value,
                }
            )

    # --- the whole act ---

    def run(self) -> None:
        """Does what the parameters ask for, and fills `result`."""
        parameters, result = self.parameters, self.result
        began = self.clock.now()
        state, found, before = self.look()
        result["before"] = result["after"] = before
        self.was_active = state.active
        self.responded = self.voters.health()[0] is not None
        running = bool(found) or self.responded
        stop, start = plan_act(
            parameters["state"], running or state.active, before["generation"], parameters["expected_generation"]
        )
        if parameters["end_duplicates"]:
            self.duplicates = self.retrying(lambda: self.node.duplicates(parameters["name"]))
            if parameters["state"] != "stopped" and here.strays(found, state.pid) and self.duplicates:
                # The duplicate may be the process that holds the port, and a supervisor may start it again.
                stop = start = True
        acts = stop or start or bool(self.duplicates)
        enable = parameters["enabled"] and state.enabled is False
        reset = parameters["reset_leader"] and running and self.voters.is_forced()
        result["changed"] = acts or enable or reset
        if not (acts or reset):
            if parameters["start_follows"] and not self.wait_for_jobs(parameters["busy_wait"]):
                return
            if enable:
                result["done"].append("enabled the service at boot")
                if not self.check_mode:
                    self.retrying(self.manager.enable)
            return
        self.is_restart = stop and start
        if stop and self.has_recovered():
            return
        if acts and not self.wait_for_jobs(parameters["busy_wait"]):
            return
        with self.hold_lease():
            stops_voter = (stop or bool(self.duplicates)) and running and self.voters.is_voter and not self.has_consent
            guarded = parameters["guard"] == "always" or reset or stops_voter
            if guarded:
                self.voters.ask_guard()
            if self.check_mode:
                self.predict(stop, start, reset)
            elif acts:
                self.act_when_idle(stop, start, guarded, began)
            else:
                self.voters.reset_leader(self.token())

    def has_recovered(self) -> bool:
        """Return whether the restart is skipped because the orchestrator responds again. One response is not enough."""
        if not self.parameters["unless_responding"] or self.voters.health()[0] is None:
            return False
        self.clock.sleep(self.parameters["interval"])
        if self.voters.health()[0] is None:
            return False
        self.result.update({"changed": False, "left": True, "recovered": True})
        self.result["left_reason"] = "the orchestrator responds again"
        self.result["done"].append("skipped the restart: the orchestrator responds again")
        return True

    def act_when_idle(self, stop: bool, start: bool, guarded: bool, began: float) -> None:
        """Stops and starts the orchestrator, unless jobs have started since `began` that don't end in time."""
        parameters, result = self.parameters, self.result
        self.check_startup()
        if guarded and stop and self.voters.leads():
            self.voters.hand_over(self.token())
            self.voters.ask_guard()
        if not self.still_idle(guarded, began + parameters["busy_wait"]) or (stop and self.has_recovered()):
            return
        result["waited"] = round(self.clock.now() - began, 3)
        try:
            self.act(stop, start, guarded)
        finally:
            killed = [job for job in self.jobs_seen if not self.node.count_running([job])]
            result["jobs_ended"] = len(killed)
            result["done"] += [f"killed running jobs: {describe_jobs(count_jobs(killed))}"] if killed else []
        if stop or start:
            result["done"].append(summary(result, stop, start, waited_for_jobs=False))
        # Reset it last, because the old process may have forced itself again.
        if parameters["reset_leader"] and (start or not stop) and self.voters.is_forced():
            self.voters.reset_leader(self.token())

    def act(self, stop: bool, start: bool, guarded: bool) -> None:
        """Pauses watchdogs, and stops and starts the orchestrator."""
        had_firewall = self.node.has_firewall()
        self.check_startup()
        running = here.roots(self.look()[1])
        self.previous = self.retrying(lambda: self.local.original.capture(running[0])) if running else None
        is_original = stop and self.record_original_startup()
        try:
            self.pause_watchdogs()
            if stop:
                self.stop(guarded, is_original)
            elif guarded:
                self.result["guard_age"] = self.voters.refresh_guard()
        except (Failure, *NODE_ERRORS):
            if not self.result["touched"]:
                self.retrying(self.local.watchdogs.resume)
                self.result["watchdogs"] = []
                self.result["done"] = [line for line in self.result["done"] if line not in self._pause_lines]
            raise
        self.result["touched"], self.is_stopped = True, stop or start
        if stop:
            self.result["after"] = self.look()[2]
        else:
            self.replace_supervisors(False)
        self.end_orchestrators(self.duplicates)
        if start:
            self.start()
            if not had_firewall:
                self.node.start_firewall_trial()
            self.rejoin()

    # --- the way to start it again, and watchdogs ---

    def inspect_startup(self, state: State, found: t.Sequence[here.Orchestrator]) -> None:
        """Find the supervisors of an orchestrator that does not belong to the service, and the other watchdogs."""
        outside = here.roots(here.strays(found, state.pid))
        with_others = self.parameters["watchdogs"] != "leave"
        pid = outside[0] if outside else None
        self.survey = self.retrying(lambda: self.local.watchdogs.survey(pid, with_others, not found))

    def check_startup(self) -> None:
        """Raise Failure if the orchestrator could not be started as it runs now, or a watchdog can't be paused."""
        if self.survey.obstacles:
            raise Failure(
                "startup",
                f"{self.name} is not restarted: {'; '.join(self.survey.obstacles)}. Nothing was changed on this node.",
            )

    def record_original_startup(self) -> bool:
        """Record how the orchestrator runs if this is the node's first repair. Return whether it is."""
        store, found = self.local.store, self.look()[1]
        if store is None or not found or any(self.node.generation_of(process.pid) for process in found):
            return False
        if self.retrying(store.has_proved_generation):
            return False
        self.retrying(lambda: self.local.original.record(self.survey.orchestrator))
        return True

    def pause_watchdogs(self) -> None:
        """Pause the watchdogs of the last survey. Raises Failure."""
        known_lines = len(self.result["done"])
        try:
            self.note_watchdogs(self.local.watchdogs.pause(self.survey, self.parameters["lease"] or "manual"))
        except NODE_ERRORS as error:
            raise Failure("startup", f"{self.name} is not restarted: a watchdog can't be paused: {error}.") from error
        finally:
            self._pause_lines = self.result["done"][known_lines:]

    def replace_supervisors(self, is_original: bool) -> None:
        """Disable the supervisors, which would start another orchestrator."""
        self.note_watchdogs(self.retrying(lambda: self.local.watchdogs.replace_supervisors(self.survey, is_original)))

    def token(self) -> str | None:
        """The cluster's token that the running process uses. A new token in the file may need a restart first."""
        return http.read_token(self.parameters["token_file"], self.voters.health()[0])

    def predict(self, stop: bool, start: bool, reset: bool) -> None:
        """Fills the result in check mode."""
        if reset:
            self.result["done"].append(RESET)
        self.result["done"] += [f"stopped the duplicate orchestrator {process.pid}" for process in self.duplicates]
        if not (stop or start):
            return
        self.check_startup()
        self.note_watchdogs(Change(Action.PAUSED, watchdog) for watchdog in self.survey.others)
        self.note_watchdogs(Change(Action.REPLACED, watchdog) for watchdog in self.survey.supervisors)
        wanted = self.parameters["expected_generation"] if start else None
        self.result["after"] = {"pid": None, "state": self.parameters["state"], "generation": wanted}
        jobs = self.jobs_at_risk()
        self.result["jobs_ended"] = 0 if self.by_reload and not jobs else None
        self.result["done"].append(summary(self.result, stop, start, self.parameters["busy"] == "wait" and bool(jobs)))

    # --- jobs ---

    def wait_for_jobs(self, seconds: float) -> bool:
        """Whether the jobs on the node allow the act. Waits for their end if the parameters say so."""
        parameters, result = self.parameters, self.result
        end = self.clock.now() + seconds
        while True:
            result["jobs"] = self.running_jobs()
            jobs = self.jobs_at_risk()
            # Check mode doesn't wait. It assumes that the jobs end in time.
            if not jobs or parameters["busy"] == "restart" or (self.check_mode and parameters["busy"] == "wait"):
                return True
            if parameters["busy"] == "leave" or self.clock.now() >= end:
                break
            self.clock.sleep(min(JOBS_INTERVAL, max(0.0, end - self.clock.now())))
        still = f"{describe_jobs(jobs)} still {'runs' if sum(jobs.values()) == 1 else 'run'}"
        still += f" after {seconds:g} s" if seconds and parameters["busy"] == "wait" else ""
        result["changed"], result["left"] = False, True
        result["left_reason"] = f"{still}; the orchestrator was not touched. Run again later."
        result["done"].append(f"left the orchestrator as it is: {still}")
        return False

    def still_idle(self, guarded: bool, end: float) -> bool:
        """Whether the jobs still allow the act. Waits for jobs that have started since, then asks the voters again."""
        while self.parameters["busy"] == "wait" and self.clock.now() < end:
            self.result["jobs"] = self.running_jobs()
            if not self.jobs_at_risk():
                return True
            if not self.wait_for_jobs(round(end - self.clock.now(), 1)):
                return False
            if guarded:
                self.voters.ask_guard()
        return self.wait_for_jobs(0)

    def running_jobs(self) -> dict[str, int]:
        """The jobs that run on the node, whether its orchestrator answers or not."""
        state, found, _seen = self.look()
        self.inspect_startup(state, found)
        # The keeper only spares the jobs of its own child.
        only_service = not (here.strays(found, state.pid) or self.duplicates)
        self.by_reload = self.may_reload and self.is_restart and bool(state.can_reload) and only_service
        parents = [*(process.pid for process in (*found, *self.duplicates)), *self.survey.supervisor_pids]
        self.jobs_seen = (
            [] if self.parameters["spares_jobs"] else self.retrying(lambda: self.node.running_jobs(parents))
        )
        return count_jobs(self.jobs_seen)

    def jobs_at_risk(self) -> dict[str, int]:
        """The jobs that the act would end, now or later."""
        if not self.by_reload:
            return dict(self.result["jobs"])
        return count_jobs(job for job in self.jobs_seen if job.kind == keeper.ENDED_LATER or job.adopted_by_init)

    def protect_jobs(self, state: State, found: t.Sequence[here.Orchestrator]) -> None:
        """Moves jobs out of units whose stop would end them. Raises Failure if that isn't possible."""
        jobs = self.result["jobs"]
        try:
            safe = self.retrying(lambda: self.node.move_jobs_out_of_units([process.pid for process in found]))
            why = "" if not jobs or not state.ends_jobs or f"{self.parameters['name']}.service" in safe else "."
        except NODE_ERRORS as error:
            why = f", and they can't be moved out of it: {error}."
        if why:
            what = describe_jobs(jobs) or "what it has started"
            raise Failure(
                "jobs",
                f"{self.name} is not stopped: its unit would end {what} with it{why} "
                "Give the unit KillMode=process, as the role orchestrator does.",
            )

    # --- stopping ---

    def stop(self, guarded: bool, is_original: bool) -> None:
        """Stops the service and all other orchestrators on the port, and waits for their end. Raises Failure."""
        # Don't start supervisord here: it would start the program while the old one still runs.
        if self.retrying(self.manager.state).reachable:
            self.retrying(self.manager.prepare)
        state, found, _seen = self.look()
        self.protect_jobs(state, found)
        if self.by_reload and not state.can_reload:
            raise Failure("jobs", f"{self.name} is not stopped: its unit has changed since its jobs were checked.")
        remaining = {process.pid: process.start_ticks for process in found}
        ticks = self.node.start_ticks(state.pid) if state.pid and not self.by_reload else None
        if state.pid and ticks is not None:
            remaining[state.pid] = ticks
        # The keeper ends its own child.
        keepers_children = {
            process.pid
            for process in found
            if state.can_reload is not None and state.pid in (process.ppid, process.keeper)
        }
        others = [pid for pid in remaining if pid != state.pid and pid not in keepers_children]
        # Nothing slow may come between this check and the signal, because the voters' answers get old.
        if guarded:
            self.result["guard_age"] = self.voters.refresh_guard()
        # This only reads /proc. It follows the guard so that a node whose restart is refused stays protected.
        if not self.by_reload:
            self.node.stop_watchers()
        began = self.clock.now()
        self.result["touched"] = True
        for pid in others:
            self.signalled = True
            self.node.signal(pid, remaining[pid], SIGTERM)
        if self.by_reload or state.active:
            self.stop_service(began)
        self.wait_for_end(remaining, began, is_original)

    def stop_service(self, began: float) -> None:
        """Have the manager stop or reload the service. Raises Failure if it refuses repeatedly."""
        timeout = self.parameters["stop_timeout"]

        def request() -> None:
            # After the timeout, `wait_for_end` kills what remains.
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
                raise Failure("stop", f"{self.name} could not be stopped: {error}") from error

    def wait_for_end(self, remaining: dict[int, int], began: float, is_original: bool) -> None:
        """Waits until the processes have ended and the port is free. Kills what doesn't end in time. Raises Failure.

        Only orchestrators are killed, not the jobs that they have started.
        """
        timeout = self.parameters["stop_timeout"]
        end = began + timeout
        while True:
            remaining = {pid: ticks for pid, ticks in remaining.items() if self.node.start_ticks(pid) == ticks}
            if not remaining:
                self.replace_supervisors(is_original)
                if self.by_reload or not self.web.tcp(self.voters.own_address, 1.0)[0]:
                    self.result["stopped_after"] = round(self.clock.now() - began, 3)
                    return
                # Something else has started an orchestrator since.
                self.end_strays(*self.look()[:2])
            if remaining and not self.result["killed"] and self.clock.now() > end:
                self.result["killed"] = True
                end = self.clock.now()
                for pid, ticks in remaining.items():
                    self.node.signal(pid, ticks, SIGKILL)
            if self.clock.now() > end + GRACE:
                what = f"process {', '.join(map(str, remaining))} is still there"
                if not remaining:
                    what = f"port {self.parameters['port']} is still open"
                raise Failure("stop", f"{self.name} did not stop within {timeout:g} s: {what}.")
            self.clock.sleep(POLL)

    # --- starting ---

    def start(self) -> None:
        """Starts the service and waits until the node answers under its own name. Raises Failure."""
        began = self.clock.now()
        self.start_service()
        watch, again = StartWatch(), False
        while True:
            state, found, seen = self.look()
            if self.end_strays(state, found):
                # It may have blocked the port or the locks, so this start doesn't count.
                watch, again = StartWatch(), True
                if self.clock.now() - began > self.parameters["start_timeout"]:
                    raise Failure("start", f"{self.name} did not come up: other orchestrators keep starting.")
                self.clock.sleep(POLL)
                continue
            if again and not state.active:
                again = False
                with contextlib.suppress(*NODE_ERRORS):
                    self.retrying(self.manager.start)
                continue
            silence, now = self.silence(seen["pid"]), self.clock.now()
            if silence is None:
                self.result["started_after"] = round(now - began, 3)
                self.result["after"] = seen
                return
            why, timeout = watch.fault(state, here.roots(found), now), self.parameters["start_timeout"]
            if why is None and now - began > timeout:
                why = f"no answer within {timeout:g} s ({silence}; the service is {state.text})"
            if why:
                raise Failure("start", f"{self.name} did not come up: {why}.")
            self.clock.sleep(POLL)

    def start_service(self) -> None:
        """Have the manager start the service, without waiting for it. Raises Failure."""
        try:
            self.retrying(self.manager.prepare)
            self.retrying(self.manager.find_successor)
            if self.parameters["enabled"]:
                self.retrying(self.manager.enable)
            self.retrying(self.manager.start)
        except NODE_ERRORS as error:
            raise Failure("start", f"{self.name} could not be started: {error}") from error

    def silence(self, pid: int | None) -> str | None:
        """Why the node does not answer under its own name, as the process `pid`. None if it does."""
        body, error = self.voters.health()
        if body is None:
            return error or "no answer"
        if body.get("node_id") not in (None, self.name):
            return f"it answers under the name {body.get('node_id')}"
        return None if pid else "it answers, but has no process"

    def rejoin(self) -> None:
        """Checks that the right generation runs, and waits until other voters see the node. Raises Failure."""
        wanted, after = self.parameters["expected_generation"], self.result["after"]
        seen = after["generation"] if after else None
        if wanted is not None and seen != wanted:
            raise Failure(
                "generation",
                f"{self.name} runs with generation {seen} instead of {wanted}: its service reads other files.",
            )
        if self.parameters["join_timeout"] > 0 and len(self.voters.endpoints) > 1:
            self.voters.wait_until_joined(lambda: self.end_strays(*self.look()[:2]))

    # --- the lease ---

    @contextlib.contextmanager
    def hold_lease(self) -> t.Iterator[None]:
        """Checks that the run holds this node's lease, renews it, and locks it during the act. Raises Failure."""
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
                        until = current.get("time_to_live") or 0
                        renewed = lease.new_lease(current, "renew", current["holder"], lease.node_clock(), until)
                        lease.write_lease(path, renewed)
            except (OSError, ValueError) as error:
                raise Failure(
                    "lease", f"The lease {path} of run {run_id} can't be read or renewed: {error}."
                ) from error
            yield

    def _holds_lease(self, current: lease.Stored | None) -> bool:
        """Whether there is a lease. Raises Failure if another run holds it, or if there is none on a voter."""
        run_id = self.parameters["lease"]
        if current is None:
            # Check mode takes no leases. The run has already checked that it could.
            if self.voters.is_voter and not self.check_mode:
                raise Failure(
                    "lease",
                    f"Run {run_id} holds no lease on the voter {self.name}; it was lost or never taken. Run again.",
                )
            return False
        verdict = lease.decide(current, {"run_id": run_id}, lease.node_clock())
        # Check mode doesn't take over expired leases, so they may still be there.
        if verdict["decision"] != "renew" and not (self.check_mode and verdict["decision"] == "take_over"):
            raise Failure(
                "lease", f"{self.name} is not touched: its lease is not held by run {run_id}; {verdict['reason']}."
            )
        return True
