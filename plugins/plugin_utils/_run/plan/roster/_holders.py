# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the nodes that have a declared training. Pure."""

import typing as t

from .....module_utils._observation.schema import DeclaredTraining, Observation, TrainingService, WorkFolder
from .....module_utils._training.records import Entry
from ...._base._settings import Settings
from ...._facts import _phases, _services
from ...._facts._phases import Phase


class Holder(t.NamedTuple):
    """A node that has a training."""

    node: str
    service: TrainingService
    declared: DeclaredTraining
    work: WorkFolder

    @property
    def entry(self) -> Entry:
        """Return the entry that the node has."""
        return self.declared["entry"]

    @property
    def name(self) -> str:
        """Return the name of the training."""
        return self.entry["name"]

    @property
    def phase(self) -> Phase:
        """Return the phase of the training on this node."""
        return _phases.of(self.service)

    @property
    def is_running(self) -> bool:
        """Return whether the runner or its loop runs."""
        return self.phase in _phases.ACTIVE

    @property
    def has_iteration(self) -> bool:
        """Return whether a stop has to wait, or else gives work up. A runner that waits for its GPU has none."""
        return self.is_running and self.phase != "waiting"

    @property
    def iteration(self) -> int:
        """Return the last finished iteration."""
        return self.work["finished"] or 0


def find(observations: t.Mapping[str, Observation]) -> dict[str, Holder]:
    """Return the nodes that have a training."""
    holders = {}
    for node, observation in observations.items():
        service = _services.declared(observation)
        if service and service["declared"] and service["work"]:
            holders[node] = Holder(node, service, service["declared"], service["work"])
    return holders


def needs_all_nodes(settings: Settings, observations: t.Mapping[str, Observation], scope: t.Container[str]) -> bool:
    """Return whether a training may start within the limit, so that the run has to look for it outside."""
    present = {(holder.name, node) for node, holder in find(observations).items()}
    entries = (settings["p2p_trainings"] or {}).items()
    return any(entry["node"] in scope and (name, entry["node"]) not in present for name, entry in entries)
