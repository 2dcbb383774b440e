# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of actions that run several modules on a node."""

import abc
import dataclasses
import shlex
import typing as t

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..._base import _changes, _text
from ..._base._module_action import ActionResult, Arguments, Variables
from ..._base._outcome import NodeOutcome, OutcomeStatus, StepName
from ..._base._task_results import RestartResult, TaskResult
from ..._report import _job_text
from .._state import RunState
from ._node_steps import ModuleCaller, NodeSteps

display = Display()


class NodeAction(ActionBase):
    """Runs a node's steps, and combines their results into one task result."""

    @abc.abstractmethod
    def node_steps(self, state: RunState, name: str, variables: Variables) -> NodeSteps:
        """Return the steps for the node of this task."""

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        result: ActionResult = super().run(tmp, task_vars)
        variables = task_vars or {}
        state, name = RunState.load(variables), variables["inventory_hostname"]
        steps, earlier = self.node_steps(state, name, variables), state.node(name).outcome
        outcome = dataclasses.replace(earlier, status=OutcomeStatus.DONE)
        steps.node, steps.outcome = name, outcome
        steps.show_wait = lambda jobs: display.display(f"  [{name}] {_job_text.waiting_for(name, jobs)}")
        try:
            steps.run()
        except Exception as exc:  # the end of the run needs the results of the steps so far
            error: RestartResult = {"failed": True, "msg": f"{type(exc).__name__}: {exc}"}
            outcome.status = OutcomeStatus.UNKNOWN
            if outcome.failure:
                outcome.revert_failure = error
            else:
                outcome.failure = error
        return {**result, **combined_result(steps, earlier)}


def module_caller(caller: ActionBase, variables: Variables) -> ModuleCaller:
    """Return a function that calls a module through its own action plugin, as a task would."""

    def call(module: str, arguments: t.Mapping[str, object], check_mode: bool) -> TaskResult:
        # Otherwise, Ansible would also copy every other task of the block.
        task = caller._task.copy(exclude_tasks=True)
        task.action = module if "." in module else f"ringrift.p2p.{module}"
        task.args, task.check_mode = {**_defaults(caller, task.action), **arguments}, check_mode
        action = caller._shared_loader_obj.action_loader.get(
            task.action,
            task=task,
            connection=caller._connection,
            play_context=caller._play_context,
            loader=caller._loader,
            templar=caller._templar,
            shared_loader_obj=caller._shared_loader_obj,
        )
        try:
            result: TaskResult = action.run(task_vars=variables)
        except AnsibleConnectionFailure as exc:
            result = {"unreachable": True, "msg": str(exc)}
        except AnsibleError as exc:
            result = {"failed": True, "msg": str(exc)}
        finally:
            action.cleanup()
        if check_mode == caller._task.check_mode:
            display.v(describe_step(module, arguments, result), host=variables["inventory_hostname"])
        return result

    return call


def _defaults(caller: ActionBase, action: str) -> dict[str, t.Any]:
    """Return the operator's `module_defaults` for a module."""
    matching = [defaults[action] for defaults in caller._task.module_defaults or () if action in defaults]
    return {name: caller._templar.template(value) for defaults in matching for name, value in defaults.items()}


def describe_step(module: str, arguments: Arguments, result: TaskResult) -> str:
    """Describe a step in one line, for `-v`. Pure."""
    command = [module, *filter(None, [arguments.get("state")]), *(arguments.get("argv") or ())]
    if result.get("failed") or result.get("unreachable"):
        summary = f"failed: {_changes.failure_reason(result)}"
    else:
        summary = "; ".join(result.get("done") or ()) or ("changed" if result.get("changed") else "ok")
    return _text.one_line(f"{shlex.join(command)}: {summary}")


def combined_result(steps: NodeSteps, earlier: NodeOutcome) -> ActionResult:
    """Combine the results of all steps into one task result. `earlier` is the outcome before this task. Pure."""
    outcome = steps.outcome
    # A rollback that was cancelled has left the files as they were.
    cancelled: tuple[StepName, ...] = ("rolled_back", "gone_forward") if outcome.was_changed_by("gone_forward") else ()
    results = [result for name, result in steps.log if name not in cancelled]
    diffs = [result["diff"] for result in results if result.get("changed") and result.get("diff")]
    combined: ActionResult = {
        "changed": any(result.get("changed") for result in results),
        "diff": [change for diff in diffs for change in (diff if isinstance(diff, list) else [diff])],
        "restarts": [result for name, result in steps.log if name == "restarted"],
        "returned": outcome.to_variable(),
    }
    if outcome.failure and outcome.failure is not earlier.failure:
        combined["unreachable" if outcome.failure.get("unreachable") else "failed"] = True
        combined["msg"] = _changes.failure_reason(outcome.failure)
    return combined
