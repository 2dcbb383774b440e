# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run modules on one node in sequence, and record them in its outcome."""

import abc
import typing as t

from ....module_utils._service.busy import HarmedWork
from ....module_utils._service.operation import ServiceLocation
from ..._base import _changes
from ..._base._outcome import NodeOutcome, OutcomeStatus, StepName
from ..._base._task_results import RestartResult, TaskResult
from ..._records._run_types import NodeWork
from ._modules import Call, orchestrator_cordon

# Runs a module on the node. It takes the module's name, its arguments, and whether to use check mode.
ModuleCaller = t.Callable[[str, t.Mapping[str, object], bool], TaskResult]


class StepFailed(Exception):
    """A module failed on the node, or the node became unreachable."""

    def __init__(self, result: TaskResult) -> None:
        super().__init__(result.get("msg"))
        self.result = result


def unless_failed[Result: TaskResult](result: Result) -> Result:
    """Return the result of a module. Raises StepFailed."""
    common: TaskResult = result
    if common.get("failed") or common.get("unreachable"):
        raise StepFailed(result)
    return result


class NodeSteps(abc.ABC):
    """The steps that one task performs on one node."""

    def __init__(self, work: NodeWork, call: ModuleCaller, check_mode: bool) -> None:
        self.work, self.check_mode, self._call = work, check_mode, call
        # An action replaces these with the node's name and the outcome of earlier tasks.
        self.node, self.outcome = "", NodeOutcome()
        # An action replaces this with a function that shows the jobs for which the node waits.
        self.show_wait: t.Callable[[list[HarmedWork]], None] = lambda _jobs: None
        # An action sets this if the run cordons the node.
        self.has_cordon = False
        # The steps of this task with their full results, in order.
        self.log: list[tuple[StepName, TaskResult]] = []

    @abc.abstractmethod
    def run(self) -> None:
        """Run all steps. A failure is recorded in the outcome and not raised."""

    def service_location(self) -> ServiceLocation:
        """Return the arguments with which a module finds the node's service."""
        service = self.work["service"]
        return {
            "name": service["name"],
            "manager": service["manager"],
            "supervisor_command": service["supervisor_command"],
            "port": service["port"],
        }

    def call[Result: TaskResult](self, call: Call[Result], preview: bool = False) -> Result:
        """Run a module without recording it, or only predict its result if `preview` is set."""
        return t.cast(Result, self._call(call.module, call.arguments, preview or self.check_mode))

    def set_cordon(self, state: t.Literal["present", "absent"]) -> None:
        """Start, renew or lift the node's cordon. The job check protects its jobs even if this fails."""
        if self.has_cordon and not self.check_mode:
            self.call(orchestrator_cordon({"state": state}))

    def record[Result: TaskResult](self, name: StepName, result: Result) -> Result:
        """Record a step that has happened, and return its result."""
        self.log.append((name, result))
        self.outcome.steps += (_changes.step_from_result(self.node, name, result),)
        return result

    def run_step[Result: TaskResult](self, name: StepName, call: Call[Result]) -> Result:
        """Run a module, and record it. Raises StepFailed."""
        return unless_failed(self.record(name, self.call(call)))

    def record_failure(self, result: TaskResult, action: t.Literal["repaired", "restarted", "checked"]) -> None:
        """Record why the node failed, so that the run can continue with the other nodes."""
        if result.get("unreachable"):
            self.outcome.status = OutcomeStatus.UNKNOWN
            self.outcome.failure = {"unreachable": True, "msg": f"it became unreachable while it was being {action}"}
        else:
            self.outcome.status, self.outcome.failure = OutcomeStatus.FAILED, t.cast(RestartResult, result)
