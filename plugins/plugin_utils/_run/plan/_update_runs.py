# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the runs that make up one update, so that its undo reverts that change and no other. Pure.

A rollback undoes a run and all later ones. So it can only include the update's earlier runs if nothing else has changed
the cluster since. Otherwise, an update to the previous commit reverts the code, and keeps the rest.
"""

import typing as t

from ..._facts._facts import Observations
from ..._records._run_types import NodeCode
from ..._records._types import PreviousCode
from ..._report import _request
from ..._report._report_files import ChangingRun


class Undo(t.NamedTuple):
    """How to revert the earlier runs of an update."""

    # The oldest of its runs after which nothing else has happened. It is empty if there is none.
    first_run: str
    # This is set if nodes have the commit from a run before that.
    previous_code: PreviousCode | None


class _Run(t.NamedTuple):
    is_part: bool
    # The abbreviated commit that each of its nodes ran before, or None if that is unknown.
    replaced: dict[str, str | None]


def find(
    commit: str,
    replaced: t.Mapping[str, str | None],
    current: t.Mapping[str, str],
    past_runs: t.Sequence[ChangingRun],
    seen: t.Mapping[str, NodeCode],
) -> Undo:
    """Return how to take `commit` away from the nodes that have it from earlier runs.

    - `replaced` has the abbreviated commit that the current run has replaced on each of its nodes.
    - `current` has the abbreviated commit of each node, without these changes.
    - `seen` has the nodes' own records, which include the runs that have no report here.
    """
    carriers = {name for name, short in current.items() if short == _request.short(commit)}
    runs, previous = _runs(commit, seen, past_runs), dict(replaced)
    first_run, is_interrupted, has_earlier_part = "", False, False
    for run_id, run in sorted(runs.items(), reverse=True):
        if not run.is_part:
            is_interrupted = True
            continue
        if any(old and previous.get(name) not in (None, old) for name, old in run.replaced.items()):
            # These nodes have had other code in between, so that run was another update to the same commit.
            break
        if carriers.isdisjoint(run.replaced):
            continue
        previous.update(run.replaced)
        if is_interrupted:
            has_earlier_part = True
        else:
            first_run = run_id
    old_commits = set(previous.values()) - {_request.short(commit)}
    if not has_earlier_part or len(old_commits) != 1 or not (old := old_commits.pop()):
        return Undo(first_run, None)
    # Without a limit, an update would also move the nodes that run a third commit.
    is_limited = any(short != old for name, short in current.items() if name not in previous)
    return Undo(first_run, {"commit": old, "nodes": sorted(previous) if is_limited else []})


def code_of(observations: Observations) -> dict[str, NodeCode]:
    """Return each node's commit and last change."""
    return {
        name: NodeCode(revision=node["orchestrator"]["revision"], last_change=node["written"]["last_change"])
        for name, node in observations.items()
    }


def commits(seen: t.Mapping[str, NodeCode]) -> dict[str, str]:
    """Return the abbreviated commit of each node's checkout."""
    return {name: _request.short(node["revision"]) for name, node in seen.items() if node["revision"]}


def _runs(commit: str, seen: t.Mapping[str, NodeCode], past_runs: t.Sequence[ChangingRun]) -> dict[str, _Run]:
    """Return the runs that have changed something."""
    runs: dict[str, _Run] = {}
    for name, node in seen.items():
        if change := node["last_change"]:
            is_part = "code" in change["kinds"] and node["revision"] == commit
            known = runs.get(change["run"], _Run(True, {}))
            runs[change["run"]] = _Run(known.is_part and is_part, {**known.replaced, name: None})
    for past in past_runs:
        # A rollback is never undone, and a run that has reverted itself has left nothing.
        if not past["rollback"] and (past["nodes"] or past["hosts_file"]):
            replaced = {name: past["commits_before"].get(name) for name in past["nodes"]}
            # A node that had the commit already has only been repaired.
            moved = {name: old for name, old in replaced.items() if old != _request.short(commit)}
            runs[past["id"]] = _Run(past["commit"] == commit and bool(moved), moved)
    return runs
