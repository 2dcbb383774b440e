# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Confirm that the orchestrator which the run has started on a node still runs."""

import time
import typing as t

from ..._base import _changes, _text
from ..._base._task_results import AliveResult, FailedStep, RestartResult
from ..._records._run_types import NodeWork
from ..calls._modules import orchestrator_alive
from ..calls._node_steps import ModuleCaller, NodeSteps

# How often a failed check is tried, and the seconds between two tries.
ATTEMPTS, RETRY_DELAY = 3, 5.0


class Clock(t.Protocol):
    """The functions of the module `time` that tests replace."""

    def time(self) -> float:
        """Return the time in epoch seconds."""

    def sleep(self, seconds: float, /) -> None:
        """Wait."""


class NodeConfirmation(NodeSteps):
    """One check of a restarted node. It changes nothing."""

    def __init__(
        self, work: NodeWork, call: ModuleCaller, wait: float, response_timeout: float, clock: Clock = time
    ) -> None:
        """Prepare a check in `wait` seconds. With new code or settings, the node must also respond in time."""
        super().__init__(work, call, check_mode=False)
        self.wait, self.response_timeout, self.clock = wait, response_timeout, clock

    def run(self) -> None:
        """Check the process, and record a failure if it is gone or can't be vouched for."""
        process, clock = self.outcome.process, self.clock
        if process is None:
            return
        clock.sleep(self.wait)
        deadline = clock.time() + self.response_timeout
        while True:
            result = self._probe(process["pid"], process["start_ticks"])
            if "running" not in result:
                # A plain repair goes on. The guard still protects the quorum, and the final check reports the node.
                if self.work["changes"]:
                    self._fail(
                        "confirmation", "could not be checked again after its restart", _changes.failure_reason(result)
                    )
                return
            if not result["running"]:
                uptime = _text.format_duration(clock.time() - process["running_since"])
                self._fail("exit", f"did not stay up: it exited within {uptime} of its start", result.get("last_error"))
                return
            if not self.work["changes"] or result["responds"]:
                return
            if clock.time() >= deadline:
                silence = _text.format_duration(self.response_timeout)
                self._fail("exit", f"did not stay up: it has not responded for {silence}", result.get("last_error"))
                return
            clock.sleep(RETRY_DELAY)

    def _probe(self, pid: int, start_ticks: int) -> AliveResult:
        probe = orchestrator_alive(
            {
                **self.service_location(),
                "pid": pid,
                "start_ticks": start_ticks,
                "check_response": bool(self.work["changes"]),
            }
        )
        for _attempt in range(ATTEMPTS - 1):
            result = self.call(probe)
            if "running" in result:
                return result
            self.clock.sleep(RETRY_DELAY)
        return self.call(probe)

    def _fail(self, step: FailedStep, problem: str, detail: str | None) -> None:
        message = f"{self.node} {problem}" + (f" ({_text.one_line(detail)})" if detail else "")
        self.record_failure(RestartResult(failed=True, failed_at=step, msg=message), "checked")
