# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the plan of a rollback: the run that it undoes, and every change. Pure."""

import datetime
import posixpath
import typing as t

from ..._base import _text
from ..._base._task_results import ConfigResult
from ..._facts._facts import Observations
from ..._records._run_types import NodeWork, RunPlan
from ..._report import _console, _job_text, _plan_text
from ..._report._report_files import ChangingRun
from ._rollback import ALL_RUNS, RollbackPlan, Watchdogs


def lines(
    run_plan: RunPlan,
    rollback: RollbackPlan,
    past_runs: t.Sequence[ChangingRun],
    watchdogs: Watchdogs,
    observations: Observations,
) -> list[str]:
    """Return the plan as lines of text. `run_plan` is the result of `_rollback.with_rollback`."""
    if run_plan.get("refusals"):
        return [f"refused  to undo {_describe_run(rollback.run, past_runs)}"] if rollback.run else []
    previews = {name: rollback.previews[name] for name, work in run_plan["nodes"].items() if work["back"]}
    restored_watchdogs = _restored_watchdogs(run_plan, rollback, watchdogs)
    nodes = sorted({*previews, *(name for name, _description in restored_watchdogs)})
    if rollback.run:
        text = [f"undo     {_describe_run(rollback.run, past_runs)}, {_text.pluralize(len(nodes), 'node')}"]
    else:
        text = _by_node("undo", ((name, _describe_run(rollback.since[name], past_runs)) for name in nodes))
    if rollback.run not in ("", ALL_RUNS):
        later = _later_runs(rollback.run, previews, "hosts_backup" in run_plan, past_runs)
        text += [f"         and the later {_describe_run(run, past_runs)}" for run in later]
    reverted = [(name, _describe_run(runs[0], past_runs)) for name, runs in rollback.reverted.items()]
    text += _by_node("keep", ((name, f"{run} has already reverted itself there") for name, run in reverted))
    text += _leader_lines(run_plan) + _hosts_file_lines(run_plan, rollback)
    text += _by_node("restore", ((name, _describe_preview(preview)) for name, preview in previews.items()))
    text += _by_node("files", ((name, _describe_files(preview)) for name, preview in previews.items()))
    text += _plan_text.commit_changes(run_plan, observations)
    down = [name for name, work in run_plan["nodes"].items() if _may_stay_down(work)]
    text += _by_node(
        "stopped", ((name, "it did not run before that change, so it may end up stopped") for name in down)
    )
    text += _by_node("enable", restored_watchdogs)
    text += [f"skipped  {name}: {line}" for name, reasons in run_plan["refused"].items() for line in reasons]
    return text + _job_text.lines(run_plan["later"], run_plan["job_wait"], run_plan["at_risk"])


def _later_runs(
    first: str, previews: t.Mapping[str, ConfigResult], restores_hosts_file: bool, past_runs: t.Sequence[ChangingRun]
) -> list[str]:
    """Return the runs after `first` that the rollback undoes too, oldest first."""
    # A run that was interrupted, or made on another controller, has no report here. Run IDs have a dot.
    runs = {run for preview in previews.values() for run in preview.get("runs", ()) if "." in run}
    for past in past_runs:
        if not past["rollback"] and (past["nodes"] or (restores_hosts_file and past["hosts_file"])):
            runs.add(past["id"])
    return sorted(run for run in runs if run > first)


def _may_stay_down(work: NodeWork) -> bool:
    return work["back"] is not None and not work["ran"] and "code" not in work["back"].get("retain", ())


def _by_node(label: str, texts: t.Iterable[tuple[str, str]]) -> list[str]:
    """Return one line for each distinct text, with all nodes that have it."""
    groups = _console.group_by_text((name, text) for name, text in texts if text)
    return [f"{label:<8} {', '.join(names)}: {_text.one_line(text)}" for names, text in groups]


def _describe_run(run: str, past_runs: t.Sequence[ChangingRun]) -> str:
    """Return `run <id> (update, Sun 1 Feb 04:00)`. The time is local."""
    if run == ALL_RUNS:
        return "all runs"
    details = [next((past_run["kind"] for past_run in past_runs if past_run["id"] == run), "no report here")]
    try:
        started = datetime.datetime.strptime(f"{run[:15]}Z", "%Y%m%dT%H%M%S%z").astimezone()
        details.append(f"{started:%a} {started.day} {started:%b %H:%M}")
    except ValueError:
        # An operator's own playbook can give a run any name.
        pass
    return f"run {run} ({', '.join(details)})"


def _leader_lines(run_plan: RunPlan) -> list[str]:
    leader, text = run_plan["leader"], []
    former = [name for name in run_plan["leader_needs"] if name != leader]
    if leader:
        text.append(f"leader   {leader} will lead" + (f" instead of {', '.join(former)}" if former else ""))
    return text


def _hosts_file_lines(run_plan: RunPlan, rollback: RollbackPlan) -> list[str]:
    text = []
    if rollback.hosts_file and rollback.edited_since:
        text.append(
            "skipped  the hosts file, which has been edited since; its backup from before the run: "
            f"{rollback.hosts_file}"
        )
    elif "hosts_backup" in run_plan:
        text.append(f"restore  the hosts file: {rollback.hosts_file}")
    changes = []
    for name, request in run_plan.get("hosts_copies", {}).items():
        leader = f"preferred_leader: {request['preferred_leader'] or 'none'}"
        if not request["content"]:
            change = f"{leader}, but your hosts file stays as it is"
        elif rollback.hosts_file and not rollback.edited_since:
            change = "the restored hosts file"
        else:
            change = f"your hosts file with {leader}, which gossip can bring back to a linked file"
        changes.append((name, change))
    return text + _by_node("copy to", changes)


def _restored_watchdogs(run_plan: RunPlan, rollback: RollbackPlan, watchdogs: Watchdogs) -> list[tuple[str, str]]:
    """Return each watchdog that is enabled again, with its node."""
    restored = []
    for name, work in run_plan["nodes"].items():
        if name not in rollback.previews or name in run_plan["refused"]:
            continue
        returns_to_origin = bool(work["back"]) and not rollback.previews[name].get("generation")
        for watchdog in watchdogs.get(name, ()):
            if returns_to_origin if watchdog["original_startup"] else watchdog["run"] >= rollback.since[name]:
                restored.append((name, f"the watchdog {watchdog['description']}"))
    return restored


def _describe_preview(preview: ConfigResult) -> str:
    """Describe a node's rollback as a plan. The run may still be paused, or skip the node."""
    target = "its earlier files" if preview.get("generation") else "its original files"
    return f"will return to {target}, which changes {_text.pluralize(len(_changed_paths(preview)), 'file')}"


def _describe_files(preview: ConfigResult) -> str:
    """List the changed paths, such as `/etc/ringrift/{p2p.conf,start}, /root/onstart.sh`."""
    names_by_folder: dict[str, list[str]] = {}
    for path in sorted(_changed_paths(preview)):
        names_by_folder.setdefault(posixpath.dirname(path), []).append(posixpath.basename(path))
    return ", ".join(
        posixpath.join(folder, names[0] if len(names) == 1 else f"{{{','.join(names)}}}")
        for folder, names in names_by_folder.items()
    )


def _changed_paths(preview: ConfigResult) -> list[str]:
    return [change["path"] for change in preview.get("files") or () if change["action"] != "unchanged"]
