# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run did: in words for the report, as events for the audit log. Pure.

Modules that change something return ``done``: what they did, or would do in check mode. The repair and the restart of
a node are in its `NodeOutcome`. Of other tasks, every registered result with that key is found here.
"""

from __future__ import annotations

import typing as t

from ...module_utils._service.act import Guard
from . import _causes
from ._outcome import NodeOutcome, Step
from ._results import ModuleResult, TaskResult

Act = Step
CONTROLLER = "controller"
# Leases and pauses keep runs apart. They don't change the cluster. The last two only preview a rollback.
IGNORED = ("ansible_", "p2p_lease", "p2p_pause", "p2p_rollback_foreseen", "p2p_back_to")
# Acts that change a node until a rollback, and those with which a run takes them back itself.
LASTING = ("configured", "rivals_disabled")
UNDOING = ("rolled_back", "withdrawn")
# Tasks that run a plain command, which can't return `done`.
COMMANDS = {"p2p_overlay_started": "started the daemon of the overlay network"}


class Failure(t.NamedTuple):
    """Why a task failed."""

    message: str
    # The known cause, and the command that removes it.
    cause: _causes.Cause | None = None
    command: str | None = None


class RunInfo(t.TypedDict):
    """Who ran what, and when."""

    id: str
    started: str
    finished: str
    user: str
    controller: str
    revision: t.Annotated[str, "digest of the hosts file"]
    limit: str
    check_mode: bool


def reason(result: TaskResult) -> str:
    """Why a task failed: its message, or those of its failed items, and the last error of its program."""
    items = [item for item in result.get("results") or [] if isinstance(item, t.Mapping)]
    failed = [reason(item) for item in items if item.get("failed") or item.get("unreachable")]
    if failed:
        return "; ".join(dict.fromkeys(failed))
    return _message(result, _cause(result))


def _message(result: TaskResult, cause: _causes.Cause | None) -> str:
    text, said = _output(result)
    if cause:
        error = _causes.error_line("\n".join((text, said)))
        return f"{cause.meaning}: {error}"
    message = _causes.without_preface((text.splitlines() or ["unreachable"])[0])
    return f"{message.rstrip('.:')}: {_causes.error_line(said)}" if said else message


def connection_failure(result: TaskResult) -> Failure:
    """Describe why a node could not be observed.

    That task opens no other connection, so an SSH error is the controller's even if the task is not marked unreachable.
    """
    output, cause = "\n".join(_output(result)), _cause(result)
    return Failure(_message(result, cause), cause or _causes.of(output), _causes.first_command(output))


def _cause(result: TaskResult) -> _causes.Cause | None:
    """Return the known cause of a task's failure."""
    cause = _causes.of("\n".join(_output(result)), of_ssh=bool(result.get("unreachable")))
    launch_error = result.get("launch_error")
    if result.get("module_stdout") == "":
        launch_error = _causes.error_line(str(result.get("module_stderr") or "").strip())
    return cause or (None if launch_error is None else _causes.of_launch_error(launch_error))


def _output(result: TaskResult) -> tuple[str, str]:
    """A task's message, and what a program said that could not run."""
    said = str(result.get("module_stderr") or result.get("module_stdout") or "").strip()
    if result.get("module_stdout") == "":
        return _causes.ran_nothing(_causes.error_line(said), result.get("rc")), ""
    return str(result.get("msg") or "").strip(), said


def _results(value: object) -> t.Iterator[ModuleResult]:
    """The results of tasks within a registered value: itself, those of a loop, one that a rescue kept."""
    if isinstance(value, t.Mapping):
        if "done" in value or "guard" in value:
            yield t.cast(ModuleResult, value)
        for item in value["results"] if isinstance(value.get("results"), list) else []:
            yield from _results(item)
        yield from _results(value.get("result"))


def step(node: str, variable: str, result: ModuleResult) -> Step:
    """Describe what a module did, from the result that is registered as `variable`."""
    done = [str(item) for item in result.get("done") or []]
    if variable in COMMANDS and result.get("changed") and not result.get("failed"):
        done = [COMMANDS[variable]]
    return {
        "node": str(result.get("done_on") or node),
        "act": variable.partition("_")[2],
        "done": done,
        "failed": reason(result) if result.get("failed") else None,
        "changed": bool(result.get("changed")),
        "guard": t.cast(Guard, dict(result["guard"])) if isinstance(result.get("guard"), t.Mapping) else None,
        "before": result.get("before", result.get("previous")),
        "after": result.get("after", result.get("generation")),
    }


def _asked_guard(act: Act) -> bool:
    # The result comes from a node, so the verdict may be incomplete.
    return bool(act["guard"] and act["guard"].get("required"))


def _is_notable(act: Act) -> bool:
    changes_node = act["changed"] and act["act"] in (*LASTING, *UNDOING)
    return bool(act["done"] or act["failed"] or changes_node or _asked_guard(act))


def acts(variables: t.Mapping[str, t.Mapping[str, object]]) -> list[Act]:
    """What all tasks did on each host, in order.

    ``variables``: the variables of each host, as in ``hostvars``. A result that several hosts registered alike
    (``run_once``) counts once.
    """
    result: list[Act] = []
    seen: set[str] = set()
    for host, own in variables.items():
        outcome = NodeOutcome.of_host(own)
        steps = outcome.steps if outcome else ()
        result += [act for act in steps if _is_notable(act)]
        in_outcome = {*(act["act"] for act in steps), *(["failed", "not_taken_back"] if outcome else ())}
        for name, value in own.items():
            if name.startswith(IGNORED) or name.partition("_")[2] in in_outcome:
                continue
            for item in [t.cast(ModuleResult, value)] if name in COMMANDS else _results(value):
                act = step(host, name, item)
                identity = repr((act["node"], act["done"], act["failed"], item.get("before"), item.get("after")))
                if not item.get("skipped") and _is_notable(act) and identity not in seen:
                    seen.add(identity)
                    result.append(act)
    return result


def lasting(done: t.Iterable[Act]) -> list[str]:
    """The nodes with new files or disabled managers, which a rollback takes back. A restart alone leaves nothing."""
    found: dict[str, bool] = {}
    for act in done:
        if act["changed"] and act["act"] in (*LASTING, *UNDOING):
            found[act["node"]] = act["act"] in LASTING
    return sorted(name for name, lasts in found.items() if lasts)


def changes(done: t.Iterable[Act]) -> dict[str, list[str]]:
    """``{node or "controller": [what was done]}``, with failures that had already changed something."""
    found: dict[str, list[str]] = {}
    for act in done:
        lines = list(act["done"]) + ([f"failed: {act['failed']}"] if act["failed"] and act["changed"] else [])
        place = found.setdefault(act["node"], [])
        place += [line for line in lines if line not in place]
    return {node: lines for node, lines in sorted(found.items()) if lines}


def events(done: t.Iterable[Act], run: RunInfo, summary: t.Mapping[str, object]) -> list[dict[str, object]]:
    """The audit log of a run: one event for the run, one for each act, and one for each answer of the guard."""
    common = {
        "run": run["id"],
        "time": run["finished"],
        "user": run["user"],
        "controller": run["controller"],
        "check_mode": run["check_mode"],
    }
    of_run = {"started": run["started"], "revision": run["revision"], "limit": run["limit"]}
    log: list[dict[str, object]] = [{**common, "event": "run", **of_run, **summary}]
    for act in done:
        if _asked_guard(act):
            log.append({**common, "event": "guard", "node": act["node"], "answer": act["guard"]})
        of_act = {key: act[key] for key in ("node", "act", "done", "failed", "before", "after")}
        log.append({**common, "event": "act", **of_act})
    return log
