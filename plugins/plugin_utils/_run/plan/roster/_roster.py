# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Join each entry with its machine and its saved series, once for each check. Pure."""

import typing as t
from pathlib import PurePath

from ...._base._declarations import Declaration
from ...._base._settings import Settings
from ...._facts._facts import Observations
from ...._facts._training_record import TrainingRecord, Trainings
from ...request._saved_trainings import SavedTrainings
from . import _holders
from ._holders import Holder
from ._training import Training


class Machines(t.NamedTuple):
    """What a check has found out about the members that runs manage."""

    managed: t.Collection[str]
    checked: Observations
    # The machines that may no longer exist, and those whose repair the operator has asked for by name.
    silent: t.Container[str] = ()
    named: t.Container[str] = ()


class Roster:
    """The declared trainings, and the machines that have one."""

    def __init__(self, settings: Settings, saved: SavedTrainings, machines: Machines) -> None:
        self.saved, self.machines, self.holders = saved, machines, _holders.find(machines.checked)
        self.declared = settings["p2p_trainings"]
        self.trainings = [self._training(name, declaration) for name, declaration in (self.declared or {}).items()]
        records = [self._record(training) for training in self.trainings]
        former_loops = [_former_loop(training) for training in self.trainings if training.declaration["is_series"]]
        self.summary = Trainings(records, settings.get("training_errors", ()), self.declared is not None, former_loops)

    def is_known(self, node: str) -> bool:
        """Return whether this check has found out which trainings a node has."""
        return node in self.machines.checked and "services" not in self.machines.checked[node]["errors"]

    def is_own(self, holder: Holder) -> bool:
        """Return whether this controller may change a node's training."""
        is_released = holder.declared["is_stopped_by_hand"] and holder.node in self.machines.named
        return is_released or holder.entry["controller"] == self.saved.controller != ""

    def is_current(self, holder: Holder) -> bool:
        """Return whether no other machine has taken a node's training over."""
        if owner := self.saved.owners.get(holder.name):
            return (owner["node"], owner["placement"]) == (holder.node, holder.entry["placement"])
        # The ID of a placement begins with its date.
        rivals = (other for other in self._holders_of(holder.name) if self.is_own(other))
        return holder is max(rivals, key=lambda other: other.entry["placement"])

    def foreign_holder(self, name: str) -> Holder | None:
        """Return the machine that has a training of this name from another controller."""
        return next((holder for holder in self._holders_of(name) if not self.is_own(holder)), None)

    def _holders_of(self, name: str) -> list[Holder]:
        return [holder for holder in self.holders.values() if holder.name == name]

    def _training(self, name: str, declaration: Declaration) -> Training:
        current = (holder for holder in self._holders_of(name) if self.is_own(holder) and self.is_current(holder))
        owner = self.saved.owners.get(name)
        training = Training(name, declaration, next(current, None), owner, self.saved.sources[name])
        node = owner["node"] if owner and owner["placement"] else ""
        if node not in self.machines.managed or self.is_known(node):
            return training
        return training._replace(unchecked_machine=node, is_silent=node in self.machines.silent)

    def _record(self, training: Training) -> TrainingRecord:
        foreign = None if training.holder else self.foreign_holder(training.name)
        return training._replace(holder=foreign).record(is_own=False) if foreign else training.record(is_own=True)


def _former_loop(training: Training) -> tuple[str, str, int]:
    """Return the loop whose series a training continues. A series is named `<node>/<work folder>-<number>`."""
    series = PurePath(training.sources.named["path"])
    iteration = training.owner["started_after"] if training.owner else training.sources.named["iteration"]
    return series.parent.name, series.name.rpartition("-")[0], iteration
