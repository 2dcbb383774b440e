# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect what a run changed, as sentences for the report and as events for the audit log.

A module that changes something returns `done`, which lists what it did or would do in check mode. All functions are
pure.
"""

import typing as t

from ...module_utils._node.changes import Change, from_kinds, kinds_of
from ...module_utils._service.operation import GuardResult
from . import _failure_causes
from ._command import Command
from ._outcome import Step, StepName
from ._task_results import ConfigResult, RestartResult, TaskResult

CONTROLLER = "controller"
# Steps whose changes last until a rollback, and steps with which a run reverts them itself.
LASTING_STEPS: tuple[StepName, ...] = ("configured", "rivals_disabled")
REVERTING_STEPS: tuple[StepName, ...] = ("rolled_back", "withdrawn")
# Tasks that run a plain command, which can't return `done`.
COMMAND_DESCRIPTIONS: dict[StepName, str] = {"overlay_started": "started the Tailscale daemon"}


class TaskFailure(t.NamedTuple):
    """The reason why a task failed."""

    message: str
    # The known cause, and the command that fixes it.
    cause: _failure_causes.FailureCause | None = None
    command: Command | None = None


class RunInfo(t.TypedDict):
    """The identity of a run: who started it, where, when and on which input."""

    id: str
    started: str
    finished: str
    user: str
    controller: str
    revision: t.Annotated[str, "digest of the hosts file"]
    limit: str
    check_mode: bool


def failure_reason(result: TaskResult) -> str:
    """Return why a task failed: its message or those of its failed loop items, and its program's last error."""
    loop_results = [item for item in result.get("results") or [] if isinstance(item, t.Mapping)]
    reasons = [failure_reason(item) for item in loop_results if item.get("failed") or item.get("unreachable")]
    if reasons:
        return "; ".join(dict.fromkeys(reasons))
    return _message(result, _cause(result))


def _message(result: TaskResult, cause: _failure_causes.FailureCause | None) -> str:
    text, program_output = _output(result)
    if cause:
        error = _failure_causes.error_line("\n".join((text, program_output)))
        return f"{cause.meaning}: {error}"
    message = _failure_causes.strip_ansible_prefix((text.splitlines() or ["unreachable"])[0])
    return f"{message.rstrip('.:')}: {_failure_causes.error_line(program_output)}" if program_output else message


def connection_failure(result: TaskResult) -> TaskFailure:
    """Describe why a node could not be observed.

    That task opens no other connection, so an SSH error is the controller's even if the task is not marked unreachable.
    """
    output, cause = "\n".join(_output(result)), _cause(result)
    return TaskFailure(
        _message(result, cause), cause or _failure_causes.find_cause(output), _failure_causes.host_key_command(output)
    )


def _cause(result: TaskResult) -> _failure_causes.FailureCause | None:
    """Return the known cause of a task's failure."""
    cause = _failure_causes.find_cause("\n".join(_output(result)), from_ssh=bool(result.get("unreachable")))
    launch_error = result.get("launch_error")
    if result.get("module_stdout") == "":
        launch_error = _failure_causes.error_line(str(result.get("module_stderr") or "").strip())
    return cause or (None if launch_error is None else _failure_causes.cause_of_launch_error(str(launch_error)))


def _output(result: TaskResult) -> tuple[str, str]:
    """Return a task's message, and the output of a module that could not run."""
    program_output = str(result.get("module_stderr") or result.get("module_stdout") or "").strip()
    if result.get("module_stdout") == "":
        return _failure_causes.launch_failure_message(_failure_causes.error_line(program_output), result.get("rc")), ""
    return str(result.get("msg") or "").strip(), program_output


def step_from_result(node: str, name: StepName, result: RestartResult | ConfigResult | t.Mapping[str, t.Any]) -> Step:
    """Describe what a module did, from its result."""
    lines = list(t.cast("t.Iterable[str]", result.get("done") or []))
    # A module whose changes are all of the kind `other` returns no kinds.
    done = from_kinds(lines, result.get("done_kinds") or kinds_of(lines))
    if name in COMMAND_DESCRIPTIONS and result.get("changed") and not result.get("failed"):
        done = [Change(COMMAND_DESCRIPTIONS[name])]
    return {
        "node": str(result.get("done_on") or node),
        "act": name,
        "done": [str(change) for change in done],
        "done_kinds": kinds_of(done),
        "failed": failure_reason(t.cast(TaskResult, result)) if result.get("failed") else None,
        "changed": bool(result.get("changed")),
        "guard": t.cast(GuardResult, dict(guard)) if isinstance(guard := result.get("guard"), t.Mapping) else None,
        "before": result.get("before", result.get("previous")),
        "after": result.get("after", result.get("generation")),
    }


def steps_of_tasks(node: str, results: t.Mapping[StepName, TaskResult]) -> list[Step]:
    """Describe the tasks whose module has run."""
    return [step_from_result(node, name, result) for name, result in results.items() if "done" in result]


def _used_guard(step: Step) -> bool:
    # The result comes from a node, so the verdict may be incomplete.
    return bool(step["guard"] and step["guard"].get("required"))


def is_notable(step: Step) -> bool:
    """Return whether the report or the audit log shows the step."""
    changes_node = step["changed"] and step["act"] in (*LASTING_STEPS, *REVERTING_STEPS, "gone_forward")
    return bool(step["done"] or step["failed"] or changes_node or _used_guard(step))


def nodes_with_lasting_changes(steps: t.Iterable[Step]) -> list[str]:
    """Return the nodes with new files or disabled watchdogs, which a rollback reverts. A restart does not count."""
    is_changed: dict[str, bool] = {}
    for step in steps:
        if step["changed"] and step["act"] in (*LASTING_STEPS, *REVERTING_STEPS):
            is_changed[step["node"]] = step["act"] in LASTING_STEPS
    return sorted(name for name, changed in is_changed.items() if changed)


def changes_by_node(steps: t.Sequence[Step]) -> dict[str, list[Change]]:
    """Return `{node or "controller": [what was done]}`, including failed steps that had already changed something.

    A rollback that was cancelled is omitted.
    """
    lines_by_node: dict[str, list[Change]] = {}
    reapplied = {step["node"] for step in steps if step["act"] == "gone_forward" and step["changed"]}
    for step in steps:
        if step["node"] in reapplied and step["act"] in ("rolled_back", "gone_forward"):
            continue
        lines = from_kinds(step["done"], step["done_kinds"])
        if step["failed"] and step["changed"]:
            lines.append(Change(f"failed: {step['failed']}"))
        node_lines = lines_by_node.setdefault(step["node"], [])
        node_lines += [line for line in lines if line not in node_lines]
    return {node: lines for node, lines in sorted(lines_by_node.items()) if lines}


def audit_events(steps: t.Iterable[Step], run: RunInfo, summary: t.Mapping[str, object]) -> list[dict[str, object]]:
    """Return the audit log of a run, with one event for the run, for each step, and for each verdict of the guard."""
    common = {
        "run": run["id"],
        "time": run["finished"],
        "user": run["user"],
        "controller": run["controller"],
        "check_mode": run["check_mode"],
    }
    run_fields = {"started": run["started"], "revision": run["revision"], "limit": run["limit"]}
    log: list[dict[str, object]] = [{**common, "event": "run", **run_fields, **summary}]
    for step in steps:
        if _used_guard(step):
            log.append({**common, "event": "guard", "node": step["node"], "answer": step["guard"]})
        step_fields = {key: step[key] for key in ("node", "act", "done", "failed", "before", "after")}
        log.append({**common, "event": "act", **step_fields})
    return log
