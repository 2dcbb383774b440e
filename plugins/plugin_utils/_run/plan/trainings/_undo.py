# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide to which commits a rollback returns the trainings, if there is no cluster. Pure."""

import typing as t

from ...._base._command import PlaybookCommand, RequiredStep, required_step
from ...._base._request import Request
from ...._records._types import TrainingChange
from .._survey import Survey

_BY_EDITING = "An edit of an entry or of the hosts file is undone by editing it, and running `stabilize`."


class Undo(t.NamedTuple):
    """The commit for each training, or why the rollback is refused."""

    commits: t.Mapping[str, str] = {}
    refusal: str = ""
    step: RequiredStep | None = None


def plan(survey: Survey) -> Undo:
    """Return the undo of the requested update and all later ones, or else of the last change."""
    holders = (training.holder for training in survey.roster.trainings if training.holder)
    current = {holder.name: holder.entry["version"]["commit"] for holder in holders if holder.node in survey.scope}
    runs = survey.inputs.training_runs
    if requested := survey.request.run:
        return _of_run(requested, runs, current)
    # An update that is already undone, or has been replaced, no longer counts.
    changes = [
        (run, change)
        for run in sorted(runs, reverse=True)
        for change in runs[run]
        if change["is_edit"] or current.get(change["name"]) == change["commit"] != change["former_commit"]
    ]
    updates = [run for run, change in changes if not change["is_edit"]]
    if not updates:
        command = PlaybookCommand(Request("update", revision="<commit>"))
        step = required_step("To give a running training another commit, name that", command)
        return Undo(refusal=f"No update of a training is left to undo. {_BY_EDITING}", step=step)
    if changes[0][0] != updates[0]:
        command = PlaybookCommand(Request("rollback", survey.request.nodes, run=updates[0]))
        step = required_step("Only if you want to undo the update before that edit, run", command)
        return Undo(
            refusal=f"The last change was an edit of the entry {changes[0][1]['name']}. {_BY_EDITING}", step=step
        )
    return _of_run(updates[0], runs, current)


def _of_run(first: str, runs: t.Mapping[str, t.Sequence[TrainingChange]], current: t.Container[str]) -> Undo:
    own = [change["name"] for change in runs.get(first, ()) if not change["is_edit"]]
    if not own:
        return Undo(refusal=f"No report shows that the run {first} has updated a training. {_BY_EDITING}")
    if not any(name in current for name in own):
        step = required_step("Let it run first", PlaybookCommand(Request("stabilize")))
        return Undo(refusal=f"{own[0]} is on no machine that this run has checked.", step=step)
    commits = {}
    for run in sorted((run for run in runs if run >= first), reverse=True):
        commits.update({change["name"]: change["former_commit"] for change in runs[run] if not change["is_edit"]})
    return Undo({name: commit for name, commit in commits.items() if name in current})
