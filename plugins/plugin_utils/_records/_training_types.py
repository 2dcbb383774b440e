# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of a run's work on declared trainings."""

import typing as t

from ...module_utils._release.new_checkout import Installation
from ...module_utils._training.records import Entry
from ._types import Remaining


class StartingPoint(t.TypedDict):
    """The files on the controller from which a training would start on a new machine."""

    # `saved` is the training's own series. The others are what its entry names.
    kind: t.Literal["saved", "network", "series"]
    path: str
    iteration: int
    finished_at: float
    # Why it can't start from them.
    problem: str
    # The node and the work folder that have last continued a series.
    node: str
    folder: str


class Stop(t.TypedDict):
    """Stop a node's training, save it, and take it off the node."""

    entry: Entry
    is_running: bool
    at_once: bool
    # Its series is its own, and not that of a machine which has replaced it.
    is_current: bool
    # The node that continues it. Nothing stops unless that has its code.
    successor: str


class Start(t.TypedDict):
    """Give a node's training its entry, and start its runner."""

    entry: Entry
    former_entry: Entry | None
    installation: Installation
    # The files that the node gets, unless it already has the training.
    point: StartingPoint | None
    # The placement that the series had when the run planned this.
    former_placement: str
    # The nodes whose trainings have to be removed first.
    after: list[str]
    # An iteration is under way, so the run does not wait for the trial.
    is_running: bool


class TrainingPlan(t.TypedDict):
    """The work on each node, and where the trainings are not as requested."""

    stops: dict[str, Stop]
    starts: dict[str, Start]
    # The plan in words, and its parts that need the agreement of a saved plan.
    lines: list[str]
    effects: list[str]
    remaining: dict[str, Remaining]
