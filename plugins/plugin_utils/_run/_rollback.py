# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what a rollback undoes: one run, on the nodes that it changed and in the hosts file. Pure.

Each node stores which runs wrote its files, and its preview lists the runs that a rollback would undo. Reports add what
only they know: changes to the hosts file, and the runs on nodes that are unreachable or have files of an earlier
release.
"""

from __future__ import annotations

import typing as t

from .._base._task_results import ConfigResult
from .._report._report_files import ChangingRun
from .._report._run_types import RunPlan
from ._inputs import RunError

# Selects all runs, because every run ID sorts after it.
ALL_RUNS = "0"


class RollbackPlan(t.NamedTuple):
    """What a rollback undoes."""

    # The ID of the run. It is empty if each node undoes its own last run.
    run: str
    # What `node_config` would do on each node. `previous` is None if no file changes.
    previews: dict[str, ConfigResult]
    # For each node that can't undo this run alone, the reasons.
    refused: dict[str, list[str]]
    # The backup of the hosts file from before the run, and whether the file has been edited since that run.
    hosts_file: str | None
    edited_since: bool


def plan_rollback(
    previews: t.Mapping[str, ConfigResult],
    past_runs: t.Sequence[ChangingRun],
    requested_run: str,
    limited: bool,
    hosts_digest: str,
    digest_of: t.Callable[[str], str | None],
) -> RollbackPlan:
    """Return what to undo. Raises RunError if neither a report nor a node knows the requested run.

    - `previews` has the rollback preview of each node. With `requested_run`, it leads to the state before that run.
    - `past_runs` lists the runs that changed something according to the reports, newest first.
    - `requested_run` is the run that the operator chose, ALL_RUNS, or empty.
    - `limited` is set if the operator has chosen the nodes.
    - `hosts_digest` is the digest of the current hosts file.
    - `digest_of` returns the digest of a backup, or None if it no longer exists.
    """
    if requested_run:
        run, reported_run = requested_run, next((run for run in past_runs if run["id"] == requested_run), None)
        if not (
            reported_run
            or requested_run == ALL_RUNS
            or any(node_preview.get("runs") for node_preview in previews.values())
        ):
            raise RunError(f"p2p_run: no report and no node has a record of changes by the run {requested_run}")
        # Even on a node without managed files, disabled watchdogs may have to be restored.
        undone = [
            name
            for name, node_preview in previews.items()
            if node_preview.get("runs") or node_preview.get("previous", "") is None
        ]
        nodes = reported_run["nodes"] if reported_run else undone
    elif limited:
        run, nodes = "", list(previews)
    else:
        run, nodes = _last_run(previews, past_runs, hosts_digest)
    rollback = RollbackPlan(run, {}, {}, *_hosts_file_before(run, past_runs, hosts_digest, digest_of))
    for name, preview in previews.items():
        if name not in nodes:
            continue
        oldest, newest = preview.get("runs") or ("", "")
        if "previous" in preview and (not oldest or (_is_run_id(newest) and newest < run)):
            # The node keeps its files, but its disabled watchdogs are restored.
            rollback.previews[name] = {**preview, "previous": None, "done": []}
        elif oldest and oldest < (run or newest):
            rollback.refused[name] = [_explain_wider_rollback(oldest, newest, past_runs)]
        else:
            rollback.previews[name] = preview
    return rollback


def _is_run_id(run: str) -> bool:
    """Return whether this is a run ID. Earlier releases stored the time of the write instead."""
    return "." in run


def _explain_wider_rollback(oldest: str, newest: str, past_runs: t.Sequence[ChangingRun]) -> str:
    """Explain why a node can't undo one run alone, with the command that undoes all necessary runs."""
    if not _is_run_id(oldest):
        oldest = next((run["id"] for run in past_runs if run["id"] <= oldest and not run["rollback"]), oldest)
    return (
        f"the run {newest} can't be undone alone, because the generation before it has never run or is no longer "
        f"stored. To undo all runs since {oldest}: `ansible-playbook ringrift.p2p.rollback -e p2p_run={oldest}`"
    )


def _last_run(
    previews: t.Mapping[str, ConfigResult], past_runs: t.Sequence[ChangingRun], hosts_digest: str
) -> tuple[str, list[str]]:
    """Return the last run that is not fully undone, and the nodes on which its changes remain."""
    run_by_node = {
        name: preview["runs"][1]
        for name, preview in previews.items()
        if preview.get("runs") and _is_run_id(preview["runs"][1])
    }
    newest = max(run_by_node.values(), default="")
    rolled_back: set[str] = set()
    for run in past_runs:
        if run["id"] < newest:
            break
        if run["rollback"]:
            rolled_back.update(run["nodes"])
            continue
        remaining = [
            name for name in previews if run_by_node.get(name) == run["id"] or name in {*run["nodes"]} - rolled_back
        ]
        if remaining or (run["hosts_file"] and run["hosts_file"]["digest"] == hosts_digest):
            return run["id"], remaining
    if newest:
        return newest, [name for name, run_id in run_by_node.items() if run_id == newest]
    # Earlier releases stored no run IDs. So after a rollback, all nodes of the last run are rolled back once more.
    return "", next((run["nodes"] for run in past_runs if not run["rollback"]), list(previews))


def _hosts_file_before(
    run: str, past_runs: t.Sequence[ChangingRun], digest: str, digest_of: t.Callable[[str], str | None]
) -> tuple[str | None, bool]:
    """Return the fields `hosts_file` and `edited_since` of `RollbackPlan`."""
    backup, edited_since = None, False
    # Going back from the newest run, each backup must match what the run before it wrote.
    for past_run in past_runs:
        if run and past_run["id"] >= run and past_run["hosts_file"]:
            backup, edited_since = past_run["hosts_file"]["backup"], past_run["hosts_file"]["digest"] != digest
            digest = digest if edited_since else digest_of(backup) or ""
    return backup, edited_since or not digest


def with_rollback(run_plan: RunPlan, rollback: RollbackPlan) -> tuple[RunPlan, list[str]]:
    """Add the rollback's skipped nodes and hosts file to the run plan. Also return the plan as lines of text."""
    nodes = [name for name in run_plan["touched"] if rollback.previews[name].get("previous")]
    lines = [f"undo     run {rollback.run}, {len(nodes)} nodes"] if rollback.run else []
    if rollback.hosts_file and rollback.edited_since:
        lines.append(
            "skipped  the hosts file, which has been edited since; its backup from before the run: "
            f"{rollback.hosts_file}"
        )
    elif rollback.hosts_file:
        lines.append(f"restore  the hosts file: {rollback.hosts_file}")
        run_plan = {**run_plan, "hosts_back": rollback.hosts_file, "act": True}
    lines += [f"restore  {name}: {_describe_preview(rollback.previews[name])}" for name in nodes]
    lines += [f"skipped  {name}: {line}" for name, reasons in rollback.refused.items() for line in reasons]
    lines += [f"runs jobs: {name}: {jobs}" for name, jobs in run_plan["jobs"].items()]
    return {**run_plan, "refused": {**run_plan["refused"], **rollback.refused}}, lines


def _describe_preview(preview: ConfigResult) -> str:
    """Describe a node's rollback as a plan. The run may still be paused, or skip the node."""
    target = f"generation {preview['generation']}" if preview.get("generation") else "its original files"
    count = sum(change["action"] != "unchanged" for change in preview.get("files") or ())
    return f"will return to {target}, which changes {count} {'file' if count == 1 else 'files'}"
