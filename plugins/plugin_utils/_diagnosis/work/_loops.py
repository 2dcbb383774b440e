# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate each training loop by its finished iterations, and report what the controller lacks of it. Pure.

The age of the loop's own report of its stage says nothing, because a healthy evaluation can take half a day.
"""

import typing as t

from ....module_utils._observation.schema import TrainingService, WorkFolder
from ....module_utils._training import records
from ....module_utils._training.supervision import STALL_SECONDS
from ..._base import _text
from ..._facts import _services
from ..._findings import _findings
from ..._findings._catalogue import CAUSES, Cause
from ..._findings._findings import Finding
from .._activity import Loop, unsaved_paths
from .._view import ClusterView, NodeView, for_each_node
from ..node import _gpus, _machine
from . import _runner, _verdicts
from ._loop_history import is_recent
from ._runner import Problem

#: A training loop keeps restarting if it has started again this often since its last iteration.
MAX_RESTARTS = 3  # TRAINING_LOOP.restarting
#: The copy of a best network fails if checks have found it due for this long.
COPY_SECONDS = 1500.0  # MODEL_UNSAVED.failing
# A process that has stayed up for this long has recovered.
RECOVERED_SECONDS = 3600.0
SKIPPED_RESULT = "exec-condition"
# A failure in one of these stages repeats itself. One in a check of the result may be chance.
FATAL_STAGES = ("export", "training")


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report each loop that makes no progress, and each one that is not saved."""
    now, loops = node.observation["time"], node.view.activity["loops"].get(node.name, ())
    for service, loop in zip(_services.loops(node.observation), loops):
        name = service["unit"] or loop["path"]
        words = ["systemctl", "status", name] if service["unit"] else ["ls", "-lt", name]
        if service["declared"]:
            entry = service["declared"]["entry"]
            name, words = entry["name"], ["tail", "-n", "40", records.log_file(entry)]
        first = _findings.command_on_node(words, "reads")
        for cause, text, obstacle, names in _problems(node, service, loop):
            finding = _findings.make(cause, node.name, [f"{name} {text}", *service["last_lines"]], first=first)
            finding = _findings.with_obstacle(finding, obstacle, names) if obstacle else finding
            if service["declared"] and obstacle in ("training_failed", "training_rejected"):
                state = service["declared"]["state"]
                for hint in _runner.export_hints(
                    state["rejection"] or state["error"], node.view.context.has_edited_loop
                ):
                    finding = _findings.with_hint(finding, hint)
            yield finding
        if service["work"]:
            yield from _verdicts.find(node.name, service, service["work"], now)
            yield from _unsaved(node.name, service["work"], loop, now, _services.has_finished(service))
            yield from _full_volume(node, service["work"]) if service["pid"] or service["is_enabled"] else ()
    for loop in (loop for loop in loops if loop["gone_at"]):
        evidence = [f"{loop['path']} is gone, after iteration {loop['finished']}"]
        if is_recent(loop["ran_at"], now):
            first = _findings.command_on_node(["df", "-h"], "reads")
            yield _findings.make("TRAINING_LOOP.ended", node.name, [f"its work folder {evidence[0]}"], first=first)
        if not loop["is_saved"]:
            yield _findings.make("MODEL_UNSAVED.lost", node.name, evidence)


def check_declarations(view: ClusterView) -> t.Iterator[Finding]:
    """Report the invalid entries, and how the trainings differ from the others. The plan has compared them."""
    if errors := view.context.trainings.errors:
        yield _findings.make("TRAINING_LOOP.invalid", None, errors)
    yield from view.context.training_findings


def during_run(finding: Finding, view: ClusterView) -> Finding:
    """Return the finding without an alert, if it only asks for the run that is already at work."""
    is_awaited = view.context.has_other_run and finding.get("obstacle") in ("training_due", "machine_is_named")
    return {**finding, "severity": "medium"} if is_awaited else finding


def with_warning(finding: Finding, view: ClusterView) -> Finding:
    """Return the finding with a warning, if its advice would give up a machine whose loop is not saved."""
    paths = unsaved_paths(view.activity, finding["node"] or "")
    if not (paths and (CAUSES[finding["cause_name"]].ends_machine or finding.get("obstacle") == "no_torch_build")):
        return finding
    warning = f"NOT SAVED: the latest of {_text.join_names(paths, 3)} is only on this machine, and is lost with it."
    return {**finding, "remedy": f"{warning} {finding['remedy']}"}


def _unsaved(name: str, work: WorkFolder, loop: Loop, now: float, has_finished: bool) -> t.Iterator[Finding]:
    """Report what the controller lacks. The operator gives up the machine of a finished loop, so that can't wait."""
    if work["lacks"]:
        evidence = [f"the loop can't continue from {work['path']}, which lacks {_text.join_names(work['lacks'], 5)}"]
        finding = _findings.with_obstacle(_findings.make("MODEL_UNSAVED.lost", name, evidence), "set_is_incomplete")
        yield {**finding, "severity": "high"} if has_finished and work["placement"] else finding
    elif loop["unsaved_since"]:
        age = now - loop["unsaved_since"]
        errors = [f"the last copy failed: {work['copy_error']}"] if work["copy_error"] else []
        if age < COPY_SECONDS and not (has_finished and errors):
            yield _findings.make("MODEL_UNSAVED.due", name, [work["path"], *errors])
        else:
            overdue = f"the controller has lacked the latest of {work['path']} for {_text.format_duration(age)}"
            yield _findings.make("MODEL_UNSAVED.failing", name, [overdue, *errors])


def _full_volume(node: NodeView, work: WorkFolder) -> t.Iterator[Finding]:
    """Report a work folder's own volume. `DISK_LOW.full` would keep runs from starting the orchestrator."""
    used, checkouts = work["disk_percent"] or 0.0, node.observation["disk"]["used_percent"] or 0.0
    if _machine.disk_cause(used, node.view.settings["p2p_disk_limit_percent"]) and abs(used - checkouts) > 0.1:
        first = _findings.command_on_node(["du", "-xh", "-t", "100M", work["path"]], "reads")
        finding = _findings.make("DISK_LOW.almost_full", node.name, [f"{work['path']}: {used:.1f} % used"], first=first)
        finding = _findings.with_obstacle(finding, "loop_volume")
        finding["summary"] = "The training loop's disk is almost full"
        yield {**finding, "severity": "high"} if used >= _machine.DISK_FULL_PERCENT else finding


def _problems(node: NodeView, service: TrainingService, loop: Loop) -> t.Iterator[Problem]:
    now, work = node.observation["time"], service["work"]
    is_running = _services.is_running(service)
    if work and not is_running and node.view.context.trainings.continue_loop(node.name, work):
        return
    has_played = work is not None and is_recent(work["game_at"], now)
    is_in_use = is_running or is_recent(loop["ran_at"], now) or has_played
    state = _state(node, service, loop)
    discard = _discard(loop) if is_in_use or state else None
    if state and discard and state.cause != "TRAINING_LOOP.switched_off":
        yield state._replace(text=f"{state.text}. It {discard.text}")
    elif problem := state or discard:
        yield problem
    elif service["pid"] and _gpus.is_missed_by_services(node.observation):
        yield Problem("TRAINING_LOOP.stalled", "holds no GPU memory", "loop_without_gpu")
    if service["declared"] and is_running:
        yield from _runner.rejection(service["declared"])
    if service["declared"] and is_recent(loop["proven_at"], now):
        commit = service["declared"]["entry"]["version"]["commit"][:7]
        yield Problem("TRAINING_UPDATED", f"has finished an iteration with its new version, on the commit {commit}")
    if is_in_use and is_recent(loop["reset_at"], now):
        text = f"has started again, and has gone back from iteration {loop['reset_from']} to {loop['finished']}"
        yield Problem("TRAINING_LOOP.ended", text)


def _state(node: NodeView, service: TrainingService, loop: Loop) -> Problem | None:
    """Return why a loop stands still or has ended."""
    now, declared = node.observation["time"], service["declared"]
    if declared and (problem := _runner.problem(node, service, declared)):
        return problem
    if _services.is_running(service):
        return _standstill(service, loop, now)
    return None if declared else _end(service, loop, now)


def _discard(loop: Loop) -> Problem | None:
    """Return the iterations that a loop has given up since its last finished one."""
    if not (last := loop["discarded"]):
        return None
    count = last["iteration"] - loop["finished"]
    text = f"has given up iteration {last['iteration']} in its {last['stage']}: {last['error']}"
    text += f" ({count} in a row)" if count > 1 else ""
    is_severe = count > 1 or last["stage"] in FATAL_STAGES
    return Problem("TRAINING_LOOP.stalled", text, "iterations_fail" if is_severe else "iteration_rejected")


def _standstill(service: TrainingService, loop: Loop, now: float) -> Problem | None:
    """Return why a running loop does not advance."""
    work, started_at = service["work"], service["started_at"]
    keeps_restarting = loop["restarts"] >= MAX_RESTARTS
    if keeps_restarting and now - (started_at or now) < RECOVERED_SECONDS:
        return _restarting(loop)
    saves = (work["game_at"], work["metrics_at"]) if work else ()
    quiet = now - max(filter(None, [*saves, None if keeps_restarting else started_at]), default=started_at or now)
    if started_at and quiet >= STALL_SECONDS:
        text = f"has saved no game and no iteration for {_text.format_duration(quiet)}"
        return Problem("TRAINING_LOOP.stalled", text, "training_hangs" if service["declared"] else None)
    return None


def _restarting(loop: Loop) -> Problem:
    return Problem("TRAINING_LOOP.restarting", f"has started {loop['restarts']} more times without ending an iteration")


def _end(service: TrainingService, loop: Loop, now: float) -> Problem | None:
    """Return why a loop does not run, unless nothing suggests that it should."""
    work, has_run = service["work"], is_recent(loop["ran_at"], now)
    has_unit = service["unit"] and (service["is_enabled"] or service["is_active"])
    stage = f", and its last stage was {work['stage']}" if work and work["stage"] else ""
    if service["result"] == SKIPPED_RESULT:
        cause: Cause = "TRAINING_LOOP.ended" if has_run else "TRAINING_LOOP.switched_off"
        return Problem(cause, "was skipped by its condition") if has_unit or has_run else None
    if work and _services.has_finished(service):
        is_news = has_unit or (not service["unit"] and is_recent(work["metrics_at"], now))
        return Problem("TRAINING_LOOP.finished", f"has ended after iteration {work['iteration']}") if is_news else None
    if service["is_active"] and loop["restarts"] >= MAX_RESTARTS:
        return _restarting(loop)
    if has_unit:
        return Problem(
            "TRAINING_LOOP.stopped", f"{'fails to start' if service['is_active'] else 'does not run'}{stage}"
        )
    # The operator has disabled and stopped the unit, unless the loop shows a failure. It also exits with 0 after one.
    is_intended = service["unit"] and service["result"] == "success" and not loop["discarded"]
    return Problem("TRAINING_LOOP.ended", f"does not run{stage}") if has_run and not is_intended else None
