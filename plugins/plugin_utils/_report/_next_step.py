# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tables of the steps that `next` can offer. The first step whose condition holds is recommended. Pure.

What the run has left open comes before an earlier task, and that before a standing finding. `_run_end` has the facts
that the conditions read.
"""

import typing as t

from ...module_utils._ringrift.layout import WEBHOOK_URL_FILE
from .._base import _command, _text
from .._base._command import PlaybookCommand
from .._base._request import Request
from .._findings._catalogue import DIAGNOSE, RESTART_NODE, SETUP, STABILIZE
from .._records._types import Report, SetupStep
from . import _advice, _request, _snapshot
from ._advice import NextStep, for_group
from ._report import FindingGroup
from ._run_end import RunEnd


class Step(t.NamedTuple):
    """A row of a table."""

    applies: t.Callable[[RunEnd], object]
    advice: t.Callable[[RunEnd], NextStep]


def next_step(report: Report) -> NextStep:
    """Return the next step. Its command has this run's inventory and variables, so it targets the same cluster."""
    end = RunEnd(report)
    steps = (*_FIRST, *(_AFTER_SUCCESS if report["reached"] else _AFTER_PROBLEMS))
    steps = steps if _snapshot.has_cluster(report["after"]) else _WITHOUT_CLUSTER
    advice = next(step for step in steps if step.applies(end)).advice(end)
    if absent_voters := end.voters_before(advice):
        advice = for_group(absent_voters)
    return _advice.for_run(advice, report)


def _about(find: t.Callable[[RunEnd], FindingGroup | None]) -> Step:
    """Return the step that resolves a group of findings, if `find` returns one that no severe finding outranks."""
    return Step(
        lambda end: (group := find(end)) and not end.outranks(group),
        lambda end: for_group(t.cast(FindingGroup, find(end))),
    )


def _names(nodes: t.Sequence[str]) -> str:
    return _text.join_names(nodes, 3)


_NOTHING = NextStep("nothing")
_RETRY = "Fix the problems above, then run this again"
_SELF_RECOVERY = "Let the nodes recover from crashes and hangs by themselves"
_PROTECTING_SETUP = NextStep(f"{_SELF_RECOVERY}. This restarts them, voters one at a time", SETUP)
_SCHEDULE = PlaybookCommand(Request("schedule"))
SETUP_STEPS: dict[SetupStep, NextStep] = {
    "chat": NextStep(
        f"Create an incoming webhook in your chat, and save its URL in {WEBHOOK_URL_FILE}. Then schedule the check",
        _SCHEDULE,
        waits=True,
    ),
    "schedule": NextStep("Schedule the check, so that your chat hears of problems", _SCHEDULE),
    "saving": NextStep("Schedule the check, so that the training loop is saved after each iteration", _SCHEDULE),
}

# The run was blocked, or has found its own next step.
_BLOCKED = (
    Step(
        lambda end: end.run.get("plan_moved") and (end.request.task == "stabilize" or end.request.only_diagnoses),
        lambda end: end.again("Make a new plan", task="plan"),
    ),
    Step(lambda end: end.run.get("plan_moved"), lambda end: end.preview_again("Make a new plan")),
    Step(
        lambda end: end.run.get("other_run"),
        lambda end: end.again(f"Wait for {end.run['other_run']} to finish, then run this again", waits=True),
    ),
    # Only the person who has set a pause may end it.
    Step(
        lambda end: end.findings.of_code("PAUSED"),
        lambda _: NextStep(
            "Runs are paused. Ask whoever paused them to end the pause, then check again", DIAGNOSE, True
        ),
    ),
    _about(lambda end: end.older_hosts_file),
    Step(lambda end: end.required["repeats_run"], lambda end: end.once_resolved(end.required["advice"])),
    Step(
        lambda end: end.required["advice"],
        lambda end: NextStep(end.required["advice"], _command.command_of(end.required)),
    ),
    Step(lambda end: end.has_previewed_changes, lambda end: end.after_preview("Make these changes")),
)

# No task can finish without quorum and a single leader.
_LEADERSHIP = (
    Step(
        lambda end: end.request.leader in end.busy and not end.after["leader_agreed"],
        lambda end: end.again(
            f"{end.request.leader} can't take over without losing its jobs. To give them up, run this", busy="restart"
        ),
    ),
    _about(lambda end: end.findings.outage or end.findings.second_mac),
    Step(
        lambda end: len(end.findings.leaders) > 1 and end.report["reached"] and not end.run["check_mode"],
        lambda end: NextStep(f"{_names(end.findings.leaders)} lead side by side. Make one step down", STABILIZE),
    ),
)

_UNCHECKED_TRAINING = _about(
    lambda end: next(iter(end.findings.of_causes("TRAINING_LOOP.lost", "TRAINING_LOOP.unknown")), None)
)
_WAITING_FOR_ITERATION = Step(
    lambda end: end.remaining("training") and not end.run.get("failed"),
    lambda end: end.again(
        f"Run this again when the training on {_names(end.remaining('training')[:1])} has ended its iteration", True
    ),
)
_SAVING = (
    _about(lambda end: end.unsaved_loops),
    Step(lambda end: end.run.get("setup_step") == "saving", lambda _: SETUP_STEPS["saving"]),
)

# The remaining nodes only need time.
_WAITING = (
    _WAITING_FOR_ITERATION,
    Step(lambda end: end.waits_for_selfplay, lambda end: end.again("Finish the run on the skipped nodes")),
    Step(
        lambda end: end.waits_for_trial and end.request.nodes and end.run["progress"].get("others"),
        lambda end: end.again("Update all nodes, so that a worker goes first", waits=True, nodes=()),
    ),
    Step(
        lambda end: end.waits_for_trial,
        lambda end: end.again("Run this again when the commit has passed its soak", waits=True),
    ),
    Step(
        lambda end: end.busy_beyond_wait,
        lambda end: end.again(
            f"The wait has reached its limit. To restart {_names(end.busy_beyond_wait)} anyway, run this. The keeper "
            "holds the trainings, but their models stay on these nodes, and a gauntlet ends",
            waits=True,
            nodes=end.busy_beyond_wait,
            busy="restart",
            busy_wait="",
        ),
    ),
    # Only a task can wait for hours, and a worker with a full queue is never idle without that.
    Step(
        lambda end: (
            not end.request.traits.has_long_wait
            and any(
                end.waiting and set(end.waiting) <= set(group["nodes"])
                for group in end.findings.of_causes("SEED_RETIRED.dialled")
            )
        ),
        lambda end: NextStep(
            f"Restart {_names(end.waiting)} as the jobs there finish. This can take hours",
            PlaybookCommand(Request("restart", tuple(end.waiting), busy_wait=_request.LONG_WAIT)),
            waits=True,
        ),
    ),
    Step(
        lambda end: end.waiting and not end.request.traits.has_long_wait,
        lambda end: end.again(f"Run this again when the jobs on {_names(end.busy or end.waiting)} have finished", True),
    ),
    Step(
        lambda end: end.waiting,
        lambda end: end.again(
            f"{'If you still want it after that: continue' if end.run.get('wait_stopped') else 'Continue'} as the jobs "
            f"on {_names(end.busy or end.waiting)} finish. This can take hours",
            waits=True,
            busy_wait=_request.LONG_WAIT,
        ),
    ),
)

# Something else remains of the request.
_UNFINISHED = (
    Step(
        lambda end: end.skipped and end.skipped == end.remaining("maintenance"),
        lambda end: end.again(f"End the maintenance of {_names(end.skipped)}, then finish the request", waits=True),
    ),
    _about(lambda end: end.awaited_voters),
    Step(
        lambda end: end.skipped,
        lambda end: end.again(f"Resolve the reason for {_names(end.skipped)}, then finish the request", waits=True),
    ),
    _about(lambda end: end.findings.severe_on(end.remaining("unknown", "failed")) if end.has_failed_task else None),
    Step(lambda end: end.has_failed_task, lambda end: end.again(f"{_RETRY} to finish the remaining work")),
    # Repeating a protection would skip the same nodes again.
    _about(lambda end: end.findings.blocking_repair(is_preview=True) if end.too_broken_to_protect else None),
    Step(
        lambda end: end.too_broken_to_protect,
        lambda end: end.with_task(
            f"Only healthy nodes are protected. Repair {_names(end.too_broken_to_protect)} first", "stabilize"
        ),
    ),
    Step(
        lambda end: end.report["reached"] and not (end.after["leader_agreed"] or end.request.rolls_back),
        lambda end: end.on_all_nodes("Repair the other workers, then the voters"),
    ),
    _about(lambda end: end.findings.cause_behind("NOT_STARTED") if end.report["reached"] else None),
    # The leader only learns of a repaired node at its start.
    _about(lambda end: end.findings.refused_work if end.report["reached"] and end.has_worked else None),
    Step(lambda end: end.has_passed_trial, lambda end: end.on_all_nodes("Update the other nodes")),
    Step(
        lambda end: (end.report["reached"] or end.status == "done") and end.has_replaced_mac,
        lambda end: NextStep(
            f"When {_text.compact_names(end.missing)} is back, its agent waits. After sleep, or without the set-up, it "
            "acts as a second leader. Check the cluster on it then, which prints the command for it",
            DIAGNOSE,
            waits=True,
        ),
    ),
)

_FIRST = (
    *_BLOCKED,
    *_LEADERSHIP,
    _UNCHECKED_TRAINING,
    *_WAITING,
    *_UNFINISHED,
    Step(lambda end: end.earlier_tasks, lambda end: end.finish(end.earlier_tasks[0])),
)

_AFTER_SUCCESS = (
    _about(lambda end: end.findings.cause_behind("NO_ORCHESTRATOR")),
    Step(
        lambda end: end.missing and not end.missing_macs and (end.request.nodes or not end.request.only_diagnoses),
        lambda _: NextStep("Check the other nodes", DIAGNOSE),
    ),
    Step(lambda end: end.request.traits.uninstalls and not end.run["check_mode"], lambda _: _NOTHING),
    Step(
        lambda end: end.outdated_leader and isinstance(end.outdated_leader[0]["first"], PlaybookCommand),
        lambda end: NextStep(
            "The leader {0} is not on the nodes' commit. Run this on {0}".format(*end.outdated_leader[0]["nodes"]),
            end.outdated_leader[0]["first"],
        ),
    ),
    _about(lambda end: next(iter(end.outdated_leader), None)),
    Step(lambda end: end.may_protect and end.findings.protected_in_place, lambda _: _PROTECTING_SETUP),
    Step(lambda end: end.may_protect and end.findings.protected_by_run, lambda end: end.protect(_SELF_RECOVERY)),
    _about(lambda end: end.degrading_finding),
    Step(
        lambda end: end.missing,
        lambda end: NextStep(
            f"Only a run on {_text.compact_names(end.missing)} itself can start its orchestrator. Run "
            f"`{RESTART_NODE.limited_to(end.missing[0])}` there, which gives it its present role, or set "
            "`status: offline` for it."
        ),
    ),
    _about(lambda end: end.severe_finding),
    *_SAVING,
    Step(lambda end: end.findings.risks, lambda end: _advice.for_standing_risk(end.findings.risks[0])),
    Step(lambda end: end.has_worked and "setup_step" in end.run, lambda end: SETUP_STEPS[end.run["setup_step"]]),
    Step(lambda _: True, lambda _: _NOTHING),
)

_AFTER_PROBLEMS = (
    _about(lambda end: end.missing_voters),
    Step(
        lambda end: (
            end.request.traits.only_protects
            and end.findings.protected_by_run
            and not (end.findings.protected_in_place or end.findings.severe)
        ),
        lambda end: end.protect(_SELF_RECOVERY),
    ),
    Step(lambda end: end.run.get("refusal"), lambda end: end.once_resolved(_RETRY)),
    Step(
        lambda end: end.run["check_mode"] and (end.run.get("refused") or end.has_stopped_without_changes),
        lambda end: end.preview_again("Fix the problems above, then check again"),
    ),
    Step(
        lambda end: end.run["check_mode"] and end.request.traits.recovers,
        lambda end: end.after_preview("If you accept what may be lost, run"),
    ),
    Step(lambda end: end.run.get("refused"), lambda end: end.again(_RETRY)),
    _about(lambda end: end.findings.blocking_repair(end.is_preview) if end.has_found_repairs else None),
    Step(lambda end: end.has_found_repairs, lambda end: end.after_preview("Repair the cluster")),
    # Either the run has tried a repair, or there was nothing that it could do.
    _about(lambda end: end.worst_finding),
    Step(
        lambda end: end.is_starting and end.run["check_mode"],
        lambda end: end.preview_again("Some nodes are still starting. Check again in a few minutes", waits=True),
    ),
    Step(
        lambda end: end.is_starting,
        lambda end: end.with_task("Some nodes are still starting. Check again in a few minutes", "diagnose", True),
    ),
    # A repeat with the same tags would leave the same work undone.
    Step(
        lambda end: end.request.tag_options and not end.report["stopped"],
        lambda end: end.again("To finish the remaining work, run without the tags", tag_options=()),
    ),
    Step(lambda end: end.status == "done", lambda _: NextStep("Repair the cluster", STABILIZE)),
    Step(lambda _: True, lambda end: end.again(f"{_RETRY} to finish the remaining work")),
)

# Machines that only train have no quorum, no leader and no jobs to wait for.
_WITHOUT_CLUSTER = (
    *_BLOCKED,
    Step(lambda end: end.run.get("refusal"), lambda end: end.once_resolved(_RETRY)),
    _UNCHECKED_TRAINING,
    _about(lambda end: end.unchecked_machine),
    _WAITING_FOR_ITERATION,
    Step(lambda end: end.request.traits.uninstalls and end.status == "done", lambda _: _NOTHING),
    _about(lambda end: end.unfinished_training),
    Step(lambda end: end.run.get("failed"), lambda end: end.again(_RETRY, waits=True)),
    _about(lambda end: end.severe_finding),
    Step(lambda end: end.earlier_tasks, lambda end: end.finish(end.earlier_tasks[0])),
    _about(lambda end: end.differing_training),
    Step(lambda end: end.status == "unfinished", lambda end: end.again(_RETRY, waits=True)),
    *_SAVING,
    _about(lambda end: next(iter(end.findings.of_code("MACHINE_SILENT")), None)),
    # The command in this advice only works once the machine is destroyed.
    Step(lambda end: end.free_machine, lambda end: NextStep(for_group(t.cast(FindingGroup, end.free_machine)).why)),
    Step(lambda end: end.has_worked and "setup_step" in end.run, lambda end: SETUP_STEPS[end.run["setup_step"]]),
    Step(lambda _: True, lambda _: _NOTHING),
)
