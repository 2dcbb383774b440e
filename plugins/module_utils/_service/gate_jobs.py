# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The job check: an orchestrator is only stopped if `busy` gives up every job that this would harm."""

from __future__ import annotations

import functools
import typing as t

from .._cluster import api
from .._cluster.view import Json
from .._node.changes import Change
from . import busy, gate_ways, internal_jobs, local_processes
from .gate_context import Context
from .gate_preparation import Preparation
from .job_processes import Job, count_jobs
from .operation import describe_jobs

# Seconds between two checks for running jobs.
JOBS_INTERVAL = 5.0


class JobCheck:
    """Finds the node's jobs, and the way to stop its orchestrator. Both can change while it waits."""

    def __init__(
        self,
        node: Context,
        preparation: Preparation,
        duplicates: t.Sequence[local_processes.Orchestrator] = (),
        keeper_may_restart: bool = False,
    ) -> None:
        """Prepare the check. With `keeper_may_restart`, the service is started again with its current files."""
        self.node, self._preparation, self._duplicates = node, preparation, duplicates
        self._keeper_may_restart = keeper_may_restart and not duplicates
        self._waits = busy.waits(node.parameters["busy"], node.parameters["busy_wait"] + node.parameters["busy_waited"])
        # The results of the last check.
        self.jobs: list[Job] = []
        self.way = gate_ways.Way()

    def wait(self, seconds: float) -> bool:
        """Return whether the node's jobs allow the operation. Wait for them to finish if `busy` says so."""
        parameters, result = self.node.parameters, self.node.result
        deadline = self.node.clock.now() + seconds
        while True:
            result["jobs"] = self.count()
            awaited = self.blocking()
            result["awaited_jobs"], jobs = awaited or result["awaited_jobs"], busy.count(awaited)
            # Check mode doesn't wait. It assumes that the jobs end in time.
            if not jobs or (self.node.check_mode and self._waits):
                return True
            if not self._waits or self.node.clock.now() >= deadline:
                break
            self.node.check_run()
            self.node.clock.sleep(min(JOBS_INTERVAL, max(0.0, deadline - self.node.clock.now())))
        reason = f"{describe_jobs(jobs)} still {'runs' if sum(jobs.values()) == 1 else 'run'}"
        seconds += parameters["busy_waited"]
        reason += f" after {seconds:g} s" if seconds and self._waits else ""
        result["changed"], result["left"], result["left_cause"] = False, True, reason
        result["left_reason"] = f"{reason}; the orchestrator was not changed. Run again later."
        result["done"].append(f"skipped the node: {reason}")
        return False

    def still_allows(self, deadline: float, after_wait: t.Callable[[], object]) -> bool:
        """Return whether the jobs still allow the operation. Wait for new jobs, and call `after_wait` each time."""
        while self._waits and self.node.clock.now() < deadline:
            self.node.result["jobs"] = self.count()
            if not self.blocking():
                return True
            if not self.wait(round(deadline - self.node.clock.now(), 1)):
                return False
            after_wait()
        return self.wait(0)

    def count(self) -> dict[str, int]:
        """Count the jobs that run on the node, whether its orchestrator responds or not."""
        node = self.node
        state, orchestrators, _current = node.inspect()
        survey = self._preparation.inspect_startup(state, orchestrators)
        parents = [*(process.pid for process in (*orchestrators, *self._duplicates)), *survey.supervisor_pids]
        self.jobs = node.retrying(lambda: node.processes.running_jobs(parents))
        if self._keeper_may_restart:
            self.way = gate_ways.choose(state, orchestrators, bool(self.jobs))
        self.jobs = self._with_own_work([*orchestrators, *self._duplicates])
        return count_jobs(self.jobs)

    def _with_own_work(self, orchestrators: t.Sequence[local_processes.Orchestrator]) -> list[Job]:
        """Return the jobs with those inside the orchestrators. The assumed ones count if no log shows any work."""
        node, roots = self.node, local_processes.roots(orchestrators)

        def read_loops() -> Json | None:
            address = node.voters.own_address
            code, body, error = api.loops(address, internal_jobs.LOOPS_TIMEOUT, node.token, node.web)
            message = f"could not read {api.LOOPS} of {error}; only the log shows whether a result has been reported"
            if code == api.UNAUTHORIZED and message not in node.result["done"]:
                node.result["done"].append(message)
            return None if error else body

        own = []
        for pid in dict.fromkeys(roots):
            own.append(node.retrying(functools.partial(node.processes.internal_jobs, pid, self.jobs, read_loops)))
        jobs = internal_jobs.with_own_work(self.jobs, own)
        if orchestrators and all(work.internal is None for work in own):
            pid, ticks = orchestrators[0].pid, orchestrators[0].start_ticks
            return jobs + [Job(pid, ticks, kind, is_internal=True) for kind in node.parameters["assumed_jobs"]]
        return jobs + [job for work in own for job in work.internal or ()]

    def harmed(self) -> list[busy.HarmedWork]:
        """Return the jobs that the operation would harm, now or later."""
        return busy.harmed((job.as_work() for job in self.jobs), self.way.keeps_jobs)

    def killed(self) -> list[Job]:
        """Return the jobs that would not outlive the operation."""
        by_keeper = self.way.keeps_jobs
        return [job for job in self.jobs if job.is_internal or busy.harm_to(job.as_work(), by_keeper) == "killed"]

    def blocking(self) -> list[busy.HarmedWork]:
        """Return the harmed jobs that the operation does not give up."""
        parameters = self.node.parameters
        return [work for work in self.harmed() if busy.delays(work, parameters["busy"], parameters["urgent"])]

    def given_up(self) -> list[busy.HarmedWork]:
        """Return the harmed jobs that the operation gives up, apart from self-play."""
        policy, is_urgent = self.node.parameters["busy"], self.node.parameters["urgent"]
        return [
            work for work in self.harmed() if work["kind"] != "selfplay" and not busy.delays(work, policy, is_urgent)
        ]

    def report_killed(self) -> None:
        """Add the jobs that no longer run, and those whose results are lost, to the result."""
        if self.node.progress.has_stopped:
            self.node.result["lost_jobs"] = self.given_up()
        killed = [job for job in self.jobs if not self.node.processes.count_running([job])]
        self.node.result["jobs_ended"] = len(killed)
        if killed:
            text = f"killed running jobs: {describe_jobs(count_jobs(killed))}"
            is_only_selfplay = all(job.kind == "selfplay" for job in killed)
            self.node.result["done"].append(Change(text, "selfplay_killed" if is_only_selfplay else "harmful"))
