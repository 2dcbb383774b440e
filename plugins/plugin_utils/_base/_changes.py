# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run did: in words for the report, as events for the audit log. Pure.

Modules that change something return ``done``: what they did, or would do in check mode. The repair and the restart of
a node are in its `NodeOutcome`. Of other tasks, every registered result with that key is found here.
"""

from __future__ import annotations

import typing as t

from . import _causes
from ._outcome import NodeOutcome, Step

# What tasks register may hold anything.
Data = t.Mapping[str, t.Any]


Act = Step
CONTROLLER = "controller"
# Leases and pauses keep runs apart. They don't change the cluster. The last two only preview a rollback.
IGNORED = ("ansible_", "p2p_lease", "p2p_pause", "p2p_rollback_foreseen", "p2p_back_to")
# Acts that change a node until a rollback, and those with which a run takes them back itself.
LASTING = ("configured", "rivals_disabled")
UNDOING = ("rolled_back", "withdrawn")
# Tasks that run a plain command, which can't return `done`.
COMMANDS = {"p2p_overlay_started": "started the daemon of the overlay network"}


def reason(result: Data) -> str:
    """Why a task failed: its message, or those of its failed items, and the last error of its program."""
    items = [item for item in result.get("results") or [] if isinstance(item, t.Mapping)]
    failed = [reason(item) for item in items if item.get("failed") or item.get("unreachable")]
    if failed:
        return "; ".join(dict.fromkeys(failed))
    text, said = _output(result)
    output = f"{text}\n{said}"
    cause = _causes.of(output, of_ssh=bool(result.get("unreachable")))
    if cause:
        return f"{cause.meaning}: {_causes.error_line(output)}"
    message = _causes.without_preface((text.splitlines() or ["unreachable"])[0])
    return f"{message.rstrip('.:')}: {_causes.error_line(said)}" if said else message


def _output(result: Data) -> tuple[str, str]:
    """A task's message, and what a program said that could not run."""
    said = str(result.get("module_stderr") or result.get("module_stdout") or "").strip()
    if result.get("module_stdout") == "":
        return _causes.ran_nothing(_causes.error_line(said), result.get("rc")), ""
    return str(result.get("msg") or "").strip(), said


def way_out(result: Data) -> str | None:
    """The command that ends what a task failed for, where its words name all that it takes."""
    return _causes.first_command("\n".join(_output(result)))


def _results(value: t.Any) -> t.Iterator[Data]:
    """The results of tasks within a registered value: itself, those of a loop, one that a rescue kept."""
    if isinstance(value, t.Mapping):
        if "done" in value or "guard" in value:
            yield value
        for item in value.get("results") or [] if isinstance(value.get("results"), list) else []:
            yield from _results(item)
        yield from _results(value.get("result"))


def step(node: str, variable: str, result: Data) -> Step:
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
        "guard": dict(result["guard"]) if isinstance(result.get("guard"), t.Mapping) else None,
        "before": result.get("before", result.get("previous")),
        "after": result.get("after", result.get("generation")),
    }


def _is_notable(act: Act) -> bool:
    changes_node = act["changed"] and act["act"] in (*LASTING, *UNDOING)
    return bool(act["done"] or act["failed"] or changes_node or (act["guard"] or {}).get("required"))


def acts(variables: t.Mapping[str, Data]) -> list[Act]:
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
            for item in [value] if name in COMMANDS else _results(value):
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


def events(done: t.Iterable[Act], run: Data, summary: Data) -> list[dict[str, t.Any]]:
    """The audit log of a run: one event for the run, one for each act, and one for each answer of the guard."""
    common = {"run": run.get("id"), "time": run.get("finished")}
    common.update((key, run.get(key)) for key in ("user", "controller", "check_mode"))
    of_run = {key: run.get(key) for key in ("started", "revision", "limit")}
    log: list[dict[str, t.Any]] = [{**common, "event": "run", **of_run, **summary}]
    for act in done:
        if act["guard"] and act["guard"].get("required"):
            log.append({**common, "event": "guard", "node": act["node"], "answer": act["guard"]})
        of_act = {key: act.get(key) for key in ("node", "act", "done", "failed", "before", "after")}
        log.append({**common, "event": "act", **of_act})
    return log
