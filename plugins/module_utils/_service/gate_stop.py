# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stop the service and all other orchestrators on its port, and wait until they have exited."""

from __future__ import annotations

import typing as t
from signal import SIGKILL, SIGTERM

from . import local_processes, stuck_shutdown
from .gate_context import POLL, Context
from .gate_preparation import Preparation
from .gate_ways import Way
from .job_processes import Job, count_jobs
from .local_node import NODE_ERRORS
from .manager import ServiceState
from .operation import StepFailure, describe_jobs

# Extra seconds for an orchestrator to exit and free its port.
GRACE = 10.0


class Stop:
    """One stop, in the way that the job check has chosen. Raises StepFailure."""

    def __init__(
        self, node: Context, preparation: Preparation, way: Way, jobs: t.Iterable[Job], start_clears_locks: bool
    ) -> None:
        """Prepare the stop. If the start that follows clears the locks, a stuck process may be killed early."""
        self.node, self._preparation, self._way = node, preparation, way
        self._job_processes = count_jobs(job for job in jobs if not job.is_internal)
        self._may_kill_early = start_clears_locks and node.parameters["stop_timeout"] <= stuck_shutdown.STUCK_SECONDS

    def run(self, last_checks: t.Callable[[], None]) -> None:
        """Stop the orchestrators. `last_checks` runs just before the first signal, and raises StepFailure to refuse."""
        node, way = self.node, self._way
        # Don't start supervisord here: it would start the program while the old one still runs.
        if node.retrying(node.manager.state).reachable:
            node.retrying(node.manager.prepare)
        state, orchestrators, _current = node.inspect()
        self._protect_jobs(state, orchestrators)
        if way.keeps_jobs and not state.can_reload:
            raise StepFailure("jobs", f"{node.name} is not stopped: its unit has changed since its jobs were checked.")
        remaining = {process.pid: process.start_ticks for process in orchestrators}
        ticks = node.processes.start_ticks(state.pid) if state.pid and way.ends_service else None
        if state.pid and ticks is not None:
            remaining[state.pid] = ticks
        keepers_children = {
            process.pid: process.start_ticks
            for process in orchestrators
            if state.can_reload is not None and state.pid in (process.ppid, process.keeper)
        }
        unmanaged_pids = [pid for pid in remaining if pid != state.pid and pid not in keepers_children]
        # Nothing slow may come between these checks and the signal, because the voters' responses get old.
        last_checks()
        # This only reads /proc. It follows the guard so that a node whose restart is refused stays protected.
        way.prepare(node)
        began = node.clock.now()
        node.result["touched"] = True
        if node.progress.has_responded:
            node.web.keep_awake(node.voters.own_address)
        for pid in unmanaged_pids:
            node.progress.has_sent_sigterm = True
            node.processes.signal(pid, remaining[pid], SIGTERM)
        way.signal_children(node, keepers_children)
        if state.active or not way.ends_service:
            self._stop_service(began)
        self._wait_for_exit(remaining, began)

    def _protect_jobs(self, state: ServiceState, orchestrators: t.Sequence[local_processes.Orchestrator]) -> None:
        """Move jobs out of units whose stop would kill them. Raises StepFailure if that isn't possible."""
        jobs, service = self._job_processes, self.node.parameters["name"]
        pids = [process.pid for process in orchestrators]
        try:
            safe_units = self.node.retrying(lambda: self.node.processes.move_jobs_out_of_units(pids, service))
            detail = "" if not jobs or not state.ends_jobs or f"{service}.service" in safe_units else "."
        except NODE_ERRORS as error:
            detail = f", and they can't be moved out of it: {error}."
        if detail:
            at_risk = describe_jobs(jobs) or "what it has started"
            raise StepFailure(
                "jobs",
                f"{self.node.name} is not stopped: its unit would kill {at_risk} with it{detail} "
                "Give the unit KillMode=process, as the role orchestrator does.",
            )

    def _stop_service(self, began: float) -> None:
        """Have the manager stop or reload the service. Raises StepFailure if it refuses repeatedly."""
        timeout = self.node.parameters["stop_timeout"]

        def request() -> None:
            # After the timeout, `_wait_for_exit` kills what remains.
            if self.node.clock.now() - began < timeout:
                self._way.request(self.node)

        try:
            self.node.retrying(request)
        except NODE_ERRORS as error:
            if self.node.clock.now() - began < timeout:
                raise StepFailure("stop", f"{self.node.name} could not be stopped: {error}") from error

    def _wait_for_exit(self, remaining: dict[int, int], began: float) -> None:
        """Wait until the processes have exited and the port is free. Kill them after the timeout. Raises StepFailure.

        Only orchestrators are killed, not the jobs that they have started.
        """
        node = self.node
        timeout = node.parameters["stop_timeout"]
        deadline, next_check = began + timeout, node.clock.now() + stuck_shutdown.CHECK_INTERVAL
        while True:
            remaining = {pid: ticks for pid, ticks in remaining.items() if node.processes.start_ticks(pid) == ticks}
            if not remaining:
                self._preparation.replace_supervisors()
                if not self._way.ends_service or not node.web.try_connect(node.voters.own_address, 1.0)[0]:
                    node.result["stopped_after"] = round(node.clock.now() - began, 3)
                    return
                # Something else has started an orchestrator since.
                node.stop_strays(*node.inspect()[:2])
            is_overdue = node.clock.now() > deadline
            # Only one process responds on the port. Another one may be saving its data.
            if len(remaining) == 1 and not is_overdue and node.clock.now() >= next_check:
                if self._may_kill_early and stuck_shutdown.is_stuck(
                    node.web, node.voters.own_address, node.clock.now() - began, node.token
                ):
                    is_overdue, timeout = True, round(node.clock.now() - began)
                next_check = node.clock.now() + stuck_shutdown.CHECK_INTERVAL
            if remaining and not node.result["killed"] and is_overdue:
                node.result["killed"] = True
                deadline = node.clock.now()
                for pid, ticks in remaining.items():
                    node.processes.signal(pid, ticks, SIGKILL)
            if node.clock.now() > deadline + GRACE:
                reason = f"process {', '.join(map(str, remaining))} is still there"
                if not remaining:
                    reason = f"port {node.parameters['port']} is still open"
                raise StepFailure("stop", f"{node.name} did not stop within {timeout:g} s: {reason}.")
            node.clock.sleep(POLL)
