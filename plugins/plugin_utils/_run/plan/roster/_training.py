# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One declared training, as its entry, its machine and the controller's files describe it. Pure."""

import typing as t

from ...._base._declarations import Declaration
from ...._base._ownership import Ownership
from ...._facts import _phases, _services
from ...._facts._phases import Phase
from ...._facts._training_record import TrainingRecord
from ...._records._training_types import StartingPoint, new_point
from ...request._saved_trainings import Sources
from ._holders import Holder


class Training(t.NamedTuple):
    """A declared training. `holder` is the checked machine that has it."""

    name: str
    declaration: Declaration
    holder: Holder | None
    owner: Ownership | None
    sources: Sources
    # The managed node that was last given the training, if it can't be checked, and whether it may no longer exist.
    unchecked_machine: str = ""
    is_silent: bool = False

    @property
    def node(self) -> str:
        """Return the node that the entry names."""
        return self.declaration["node"]

    @property
    def phase(self) -> Phase:
        """Return the phase of the training."""
        target = self.declaration["iterations"]
        if self.holder and self.holder.is_running:
            return self.holder.phase
        if self.holder:
            # The machine's own entry may have another last iteration.
            unfinished = "stopped" if self.holder.phase == "finished" else self.holder.phase
            return "finished" if self.holder.iteration >= target else unfinished
        if self.saved_iteration >= target:
            return "finished"
        if self.unchecked_machine:
            return "lost" if self.is_silent else "unknown"
        return "due"

    @property
    def may_run_unseen(self) -> bool:
        """Return whether the training is unfinished, and its machine can't be checked."""
        return self.phase in ("lost", "unknown")

    @property
    def commit(self) -> str:
        """Return the commit that the training runs, or has last run. It is empty if there is none."""
        if self.holder is None:
            return self.sources.own["commit"] if self.sources.own else ""
        state = self.holder.declared["state"]
        return (state["version"] or state["trusted"] or self.holder.entry["version"])["commit"]

    def record(self, is_own: bool) -> TrainingRecord:
        """Return what the rules, the screen and the chat know of the training."""
        declared = self.holder.declared if self.holder and self.phase != "finished" else None
        commit = declared["entry"]["version"]["commit"] if declared else ""
        return {
            "name": self.name,
            "node": self.node,
            "machine": self.holder.node if self.holder else self.unchecked_machine,
            "is_own": is_own,
            "phase": self.phase,
            "commit": self.commit,
            "next_commit": commit if declared and _services.has_new_version(declared) else "",
            "rejected_commit": commit if declared and _services.is_rejected(declared) else "",
            "saved_iteration": self.saved_iteration,
            "target": self.declaration["iterations"],
        }

    @property
    def is_running(self) -> bool:
        """Return whether a checked machine runs the training."""
        return self.phase in _phases.ACTIVE

    @property
    def placement(self) -> str:
        """Return the placement that has the training, or an empty string."""
        if self.holder:
            return self.holder.entry["placement"]
        return self.owner["placement"] if self.owner else ""

    @property
    def saved_iteration(self) -> int:
        """Return the last iteration of its own series."""
        return self.sources.own["iteration"] if self.sources.own else 0

    @property
    def has_lost_files(self) -> bool:
        """Return whether its work folder is wiped, or is stopped and behind its series."""
        if self.holder is None:
            return False
        if not _services.has_network(self.holder.work):
            return True
        if self.is_running or self.holder.work["finished"] is None:
            return False
        return self.holder.work["best_at"] is None or self.holder.iteration < self.saved_iteration

    @property
    def iteration(self) -> int:
        """Return the iteration after which the training would continue on another machine."""
        if self.holder and not (self.has_lost_files or self.is_corrected):
            return self.holder.iteration
        return self.point["iteration"]

    @property
    def point(self) -> StartingPoint:
        """Return the files with which the training starts on a new machine."""
        own = self.sources.own
        if self.is_corrected:
            return self.sources.named
        if self.holder and not self.has_lost_files:
            # The run saves the machine's work first.
            return {**(own or new_point("saved", "")), "problem": ""}
        return own or self.sources.named

    # --- its first network or series ---

    @property
    def has_iterated(self) -> bool:
        """Return whether the training has finished an iteration of its own."""
        finished = max(self.saved_iteration, self.holder.iteration if self.holder else 0)
        return finished > (self.owner["started_after"] if self.owner else 0)

    @property
    def recorded_source(self) -> str | None:
        """Return the network or series that its entry named at the last run, or None before its first start."""
        if self.holder:
            return self.holder.entry["source"]
        return self.owner["source"] if self.owner else None

    @property
    def source(self) -> str:
        """Return the source to record. One that can't be read stays unrecorded, so that a later run compares it."""
        is_unread = bool(self.sources.named["problem"])
        return self.recorded_source if self.recorded_source and is_unread else self.declaration["source"]

    @property
    def _is_entry_edited(self) -> bool:
        return self.recorded_source not in (None, self.declaration["source"])

    @property
    def _has_other_content(self) -> bool:
        """Return whether the entry names a readable source from which this training has not started."""
        own, named = self.sources.own, self.sources.named
        if self.recorded_source is None or named["problem"]:
            return False
        if named["kind"] == "series":
            return own is None or own["path"] != named["path"]
        first_networks = [own and own["first_network"], self.holder and self.holder.declared["first_network"]]
        return named["first_network"] not in first_networks

    @property
    def is_corrected(self) -> bool:
        """Return whether the training begins anew, because its source has changed before its first iteration."""
        # The operator may reuse the file's name for another training while this one runs.
        is_meant = self._is_entry_edited or not self.is_running
        return is_meant and self._has_other_content and not self.has_iterated

    @property
    def is_name_reused(self) -> bool:
        """Return whether the entry has got another source after the training's first iteration."""
        return self._is_entry_edited and self._has_other_content and self.has_iterated
