# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what a rollback undoes: one run, on the nodes that it changed and in the hosts file. Pure.

Each node stores which runs wrote its files, and its preview lists the runs that a rollback would undo. Reports add what
only they know: changes to the hosts file, and the runs on nodes that are unreachable or have files of an earlier
release.
"""

import typing as t

from ....module_utils._node.changes import Change
from ....module_utils._observation.schema import DisabledWatchdog
from ..._base._changes import CONTROLLER
from ..._base._command import PlaybookCommand, required_step
from ..._base._request import Request
from ..._base._task_results import ConfigResult
from ..._facts._facts import Observations
from ..._records._run_types import RunPlan
from ..._report._report_files import ChangingRun
from ..request._inputs import RunError
from ._node_work import are_files_unused

# Selects all runs, because every run ID sorts after it.
ALL_RUNS = "0"
_REPAIR = "repair or change of settings"
# The disabled watchdogs of each node.
Watchdogs = t.Mapping[str, t.Sequence[DisabledWatchdog]]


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
    # The hosts file already equals that backup.
    is_restored: bool
    # The oldest run that each node undoes.
    since: dict[str, str]
    # For each node whose last run has reverted itself there: that run, and the run before it if there is one.
    reverted: dict[str, tuple[str, str]]
    # The part of an unfinished rollback that this one leaves to a later run.
    outside_limit: StartedRollback | None = None


class NodeRollback(t.TypedDict):
    """The oldest run that a rollback undoes on a node, and the node's process and preview before that."""

    # The rollback that has last worked on the node.
    id: str
    # These two are empty if the node could not be previewed.
    since: str
    preview: ConfigResult
    pid: int | None


class StartedRollback(t.TypedDict):
    """A rollback that has begun. `undoes` is empty if each node undoes its own last run."""

    id: str
    undoes: str
    nodes: dict[str, NodeRollback]


def continued_previews(
    started: StartedRollback, previews: t.Mapping[str, ConfigResult], observations: Observations
) -> dict[str, ConfigResult]:
    """Return the previews, with the earlier one of each node that has its old files back but has yet to start them."""
    continued = dict(previews)
    for name in started["nodes"].keys() & previews.keys() & observations.keys():
        earlier, running = started["nodes"][name], observations[name]["running"]
        is_restored = "previous" in previews[name] and previews[name].get("runs") != earlier["preview"].get("runs")
        needs_start = running["pid"] in (None, earlier["pid"]) and not are_files_unused(earlier["preview"], running)
        if is_restored and needs_start and earlier["preview"].get("previous"):
            continued[name] = earlier["preview"]
    return continued


def plan_rollback(
    previews: t.Mapping[str, ConfigResult],
    past_runs: t.Sequence[ChangingRun],
    requested_run: str,
    limited: bool,
    hosts_digest: str,
    digest_of: t.Callable[[str], str | None],
    watchdogs: Watchdogs,
    started: StartedRollback | None = None,
) -> RollbackPlan:
    """Return what to undo. Raises RunError if neither a report nor a node knows the requested run.

    - `previews` has the rollback preview of each node. With `requested_run`, it leads to the state before that run.
    - `past_runs` lists the runs that changed something according to the reports, newest first.
    - `requested_run` is the run that the operator chose, ALL_RUNS, or empty.
    - `limited` is set if the operator has chosen the nodes.
    - `hosts_digest` is the digest of the current hosts file.
    - `digest_of` returns the digest of a backup, or None if it no longer exists.
    - `started` is an unfinished rollback. Without `requested_run`, this one only finishes it.
    """
    applied = {name: _last_applied_run(name, preview, watchdogs, past_runs) for name, preview in previews.items()}
    reverted = {} if requested_run else _reverted_runs(previews, applied, past_runs)
    # The oldest run that each node undoes, if an earlier rollback has decided that.
    decided: dict[str, str] = {}
    if requested_run:
        run, nodes = requested_run, _nodes_of(requested_run, previews, past_runs, watchdogs)
    elif started and (started["nodes"].keys() & previews.keys() or not limited):
        run, nodes, reverted = started["undoes"], list(started["nodes"]), {}
        decided = {name: node["since"] for name, node in started["nodes"].items()}
    elif limited:
        run, nodes = "", [name for name in previews if name not in reverted]
    else:
        newest_reverted = max((runs[0] for runs in reverted.values()), default="")
        run, nodes = _last_run(previews, applied, newest_reverted, past_runs, hosts_digest)
        reverted = {name: runs for name, runs in reverted.items() if runs[0] == run}
    # All nodes share the hosts file, so it keeps the edits of runs that stay in effect outside the limit.
    is_partial = limited and any({*past["nodes"]} - previews.keys() for past in past_runs if past["id"] >= run)
    backup, edited_since = _hosts_file_before("" if is_partial else run, past_runs, hosts_digest, digest_of)
    is_restored = backup is not None and digest_of(backup) == hosts_digest
    rollback = RollbackPlan(run, {}, {}, backup, edited_since and not is_restored, is_restored, {}, reverted)
    if started and limited:
        outside = {name: node for name, node in started["nodes"].items() if name not in previews}
        rollback = rollback._replace(outside_limit={**started, "nodes": outside}) if outside else rollback
    for name, preview in previews.items():
        if name not in nodes:
            continue
        oldest, newest = preview.get("runs") or ("", "")
        undone = decided.get(name) or run or applied[name]
        rollback.since[name] = undone or _run_at(oldest, past_runs) or ALL_RUNS
        if "previous" in preview and (not oldest or (_run_at(newest, past_runs) or undone) < undone):
            # The node keeps its files, but its disabled watchdogs are restored.
            rollback.previews[name] = {**preview, "previous": None, "done": []}
        elif oldest and oldest < (run or newest):
            rollback.refused[name] = [_explain_wider_rollback(oldest, newest, past_runs)]
        else:
            rollback.previews[name] = preview
    return rollback


def without_other_clusters(
    past_runs: t.Sequence[ChangingRun], hosts_path: str, digest: str, digest_of: t.Callable[[str], str | None]
) -> list[ChangingRun]:
    """Drop the edits of other hosts files, because several clusters may share a folder of reports.

    The path of a backup is that of its file, with a time and `.bak`. The operator may have moved the file, so an edit
    at another path counts if it has led to the current content, or if that path no longer exists.
    """
    runs, digests = [], {digest}
    for run in past_runs:
        edit = run["hosts_file"]
        path = edit["backup"].rsplit(".", 2)[0] if edit else ""
        is_own = edit is not None and (path == hosts_path or edit["digest"] in digests or digest_of(path) is None)
        if edit and is_own:
            digests.add(digest_of(edit["backup"]) or "")
        runs.append(run if is_own else ChangingRun({**run, "hosts_file": None}))
    return runs


def runs_since_original_files(
    name: str, preview: ConfigResult, past_runs: t.Sequence[ChangingRun]
) -> list[ChangingRun]:
    """Return the runs that have changed a node, oldest first, without those that it has undone since."""
    oldest, _newest = preview.get("runs") or ("", "")
    first = _run_at(oldest, past_runs) or oldest
    return [run for run in reversed(past_runs) if name in run["nodes"] and run["id"] >= first and not run["rollback"]]


def with_repairs_apart(past_runs: t.Sequence[ChangingRun]) -> list[ChangingRun]:
    """List an update's corrections of the hosts file as a run just before it, as nodes do with their files."""
    runs = []
    for run in past_runs:
        if not run["commit"]:
            runs.append(run)
            continue
        runs.append(ChangingRun({**run, "hosts_file": None}))
        if run["hosts_file"]:
            runs.append(ChangingRun({**run, "id": run["id"][:-1], "nodes": [], "commit": "", "kind": _REPAIR}))
    return runs


def restored_on_controller(run_plan: RunPlan, final_digest: str | None, check_mode: bool) -> dict[str, list[str]]:
    """Return the report's entry for the operator's hosts file, if the rollback has restored it or would."""
    has_changed = check_mode or final_digest not in (None, "", run_plan["digest"])
    return {CONTROLLER: [Change("restored the hosts file")]} if "hosts_backup" in run_plan and has_changed else {}


def kind_of_run(run_plan: RunPlan) -> str:
    """Return what a run of `stabilize` is for, so that a later rollback can describe it."""
    # A repair may also prepare a checkout, but requests no commit.
    if "commits" in run_plan and any(work.get("fetches") for work in run_plan["nodes"].values()):
        return "update"
    return "change of leader" if run_plan["successor"] else _REPAIR


def _nodes_of(
    run: str, previews: t.Mapping[str, ConfigResult], past_runs: t.Sequence[ChangingRun], watchdogs: Watchdogs
) -> list[str]:
    """Return the nodes on which the requested run and all later ones are undone. Raises RunError if it is unknown."""
    if any(past_run["id"] == run for past_run in past_runs):
        # An interrupted run has no report, and a node that can't be reached has no preview.
        later = [past for past in past_runs if past["id"] >= run and not past["rollback"]]
        with_files = [name for name, preview in previews.items() if preview.get("runs") or _has_failed(preview)]
        return list(dict.fromkeys([*(name for past in later for name in past["nodes"]), *with_files]))
    has_watchdogs = any(watchdog["run"] == run for disabled in watchdogs.values() for watchdog in disabled)
    if not (run == ALL_RUNS or has_watchdogs or any(preview.get("runs") for preview in previews.values())):
        raise RunError(f"p2p_run: no report and no node has a record of changes by the run {run}")
    # Even on a node without managed files, disabled watchdogs may have to be restored.
    return [name for name, preview in previews.items() if preview.get("runs") or not preview.get("previous")]


def _has_failed(preview: ConfigResult) -> bool:
    """Return whether a node was checked, but its rollback could not be previewed. It may have any run's changes."""
    return bool(preview.get("failed") or preview.get("unreachable"))


def _run_at(run: str, past_runs: t.Sequence[ChangingRun]) -> str:
    """Return the ID of a run. For a time that an earlier release stored, that of the run then, or else empty."""
    if _is_run_id(run):
        return run
    return next((past["id"] for past in past_runs if past["id"] <= run and not past["rollback"]), "")


def _last_applied_run(
    name: str, preview: ConfigResult, watchdogs: Watchdogs, past_runs: t.Sequence[ChangingRun]
) -> str:
    """Return the last run whose files or disabled watchdogs a node still has. Empty if the node has no ID of one."""
    files = (preview.get("runs") or ["", ""])[1]
    disabling = (watchdog["run"] for watchdog in watchdogs.get(name, ()) if not watchdog["original_startup"])
    last_disabling = max((_run_at(run, past_runs) for run in disabling), default="")
    if _is_run_id(files):
        return max(files, last_disabling)
    return last_disabling if last_disabling > files else ""


def _reverted_runs(
    previews: t.Mapping[str, ConfigResult], applied: t.Mapping[str, str], past_runs: t.Sequence[ChangingRun]
) -> dict[str, tuple[str, str]]:
    """Return the field `reverted` of `RollbackPlan`. A run no longer counts once a rollback has undone or passed it."""
    rollbacks = [(run["undoes"], run["id"]) for run in past_runs if run["undoes"]]
    reverted = {}
    for name, preview in previews.items():
        runs = [preview.get("reverted_run", ""), *(run["id"] for run in past_runs if name in run["reverted"])]
        last = max((run for run in runs if not any(undone <= run < later for undone, later in rollbacks)), default="")
        earlier = applied[name] or _run_at((preview.get("runs") or ["", ""])[1], past_runs)
        if last > earlier:
            reverted[name] = (last, earlier)
    return reverted


def _is_run_id(run: str) -> bool:
    """Return whether this is a run ID. Earlier releases stored the time of the write instead."""
    return "." in run


def _explain_wider_rollback(oldest: str, newest: str, past_runs: t.Sequence[ChangingRun]) -> str:
    """Explain why a node can't undo one run alone, with the command that undoes all necessary runs."""
    oldest = _run_at(oldest, past_runs) or oldest
    return (
        f"the run {newest} can't be undone alone, because the generation before it has never run or is no longer "
        f"stored. To undo all runs since {oldest}: `ansible-playbook ringrift.p2p.rollback -e p2p_run={oldest}`"
    )


def _last_run(
    previews: t.Mapping[str, ConfigResult],
    applied: t.Mapping[str, str],
    newest_reverted: str,
    past_runs: t.Sequence[ChangingRun],
    hosts_digest: str,
) -> tuple[str, list[str]]:
    """Return the last run that no rollback has fully undone, and the nodes on which its changes remain."""
    newest = max([newest_reverted, *applied.values()])
    rolled_back: set[str] = set()
    undone = {run["undoes"] for run in past_runs}
    # An interrupted rollback leaves no report, but these nodes know their own last run.
    self_reporting = {name for name, item in previews.items() if applied[name] or item.get("previous", "") is None}
    for run in past_runs:
        if run["id"] < newest:
            break
        if run["rollback"]:
            rolled_back.update(run["nodes"])
            continue
        reported = {*run["nodes"]} - rolled_back - (self_reporting if run["id"] in undone else set())
        remaining = [name for name in previews if applied[name] == run["id"] or name in reported]
        if remaining or (run["hosts_file"] and run["hosts_file"]["digest"] == hosts_digest):
            return run["id"], remaining
    if newest:
        return newest, [name for name, run_id in applied.items() if run_id == newest or _has_failed(previews[name])]
    # Earlier releases stored no run IDs. So after a rollback, all nodes of the last run are rolled back once more.
    return "", next((run["nodes"] for run in past_runs if run["nodes"] and not run["rollback"]), list(previews))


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


def with_rollback(run_plan: RunPlan, rollback: RollbackPlan) -> RunPlan:
    """Add the rollback's skipped nodes, watchdogs and hosts file to the run plan, unless that is refused."""
    if run_plan.get("refusals"):
        return run_plan
    run_plan = {
        **run_plan,
        "refused": {**run_plan["refused"], **rollback.refused},
        "watchdogs_since": {name: rollback.since[name] for name in rollback.previews},
    }
    if rollback.hosts_file and not (rollback.edited_since or rollback.is_restored):
        run_plan = {**run_plan, "hosts_backup": rollback.hosts_file, "act": True}
    earlier = max((runs[1] for runs in rollback.reverted.values()), default="")
    if run_plan["act"]:
        run_plan["undoes"] = rollback.run
    elif earlier:
        nodes = () if rollback.run else tuple(sorted(rollback.reverted))
        run_plan["required_step"] = required_step(
            "The last run has already reverted itself. Only if you also want to undo the run before it, run",
            PlaybookCommand(Request("rollback", nodes, run=earlier)),
        )
    return run_plan
