# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one record of each declared training, which the plan, the rules, the screen and the chat read. Pure."""

import posixpath
import typing as t

from ...module_utils._observation.schema import WorkFolder
from ._phases import Phase


class TrainingRecord(t.TypedDict):
    """A declared training, according to its entry, its machine and its saved series."""

    name: str
    node: t.Annotated[str, "the machine that its entry names"]
    machine: t.Annotated[str, "the member that has it, or was last given it; empty: none"]
    is_own: t.Annotated[bool, "false: another controller has started it"]
    phase: Phase
    commit: t.Annotated[str, "the commit that it runs, or has last run; empty: none"]
    next_commit: t.Annotated[str, "the commit of a new version that has yet to finish an iteration; empty: none"]
    rejected_commit: t.Annotated[str, "the commit of the declared version, if that has failed; empty: none"]
    saved_iteration: t.Annotated[int, "the last iteration that the controller has"]
    target: t.Annotated[int, "the last iteration of its entry"]


def is_over(record: TrainingRecord) -> bool:
    """Return whether a training is finished and saved, so that it expects no machine."""
    return record["phase"] == "finished" and record["saved_iteration"] >= record["target"]


def describe_saved(record: TrainingRecord) -> str:
    """Return a sentence about what the controller has of a training."""
    iteration = record["saved_iteration"]
    return f"It is saved up to iteration {iteration}" if iteration else "No iteration of it is saved"


class Trainings(t.NamedTuple):
    """The records of all valid entries."""

    records: t.Sequence[TrainingRecord] = ()
    # The validation errors of the other entries.
    errors: t.Sequence[str] = ()
    # False if `p2p_trainings` is not set, or can't be read at all.
    is_declared: bool = False
    # For each loop that a training has taken over: its node, the name of its work folder, and its last iteration.
    former_loops: t.Container[tuple[str, str, int | None]] = ()

    @property
    def need_check(self) -> bool:
        """Whether this controller may have a training that is unfinished or unsaved."""
        placed = (record for record in self.records if record["is_own"] and record["machine"])
        return bool(self.errors) or not all(map(is_over, placed))

    def continue_loop(self, node: str, work: WorkFolder) -> bool:
        """Return whether a training has taken over the loop of a work folder, which has not advanced since."""
        return not work["placement"] and (node, posixpath.basename(work["path"]), work["finished"]) in self.former_loops

    def on(self, node: str) -> TrainingRecord | None:
        """Return the training that a machine has, or was last given."""
        return next((record for record in self.records if record["machine"] == node), None)

    def needing(self, node: str) -> TrainingRecord | None:
        """Return a training that is not over, and that is on this machine or is to go there."""
        needed = (record for record in self.records if node in (record["machine"], record["node"]))
        return next((record for record in needed if not is_over(record)), None)
