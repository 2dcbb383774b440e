# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of a run's work on declared trainings."""

import typing as t

from ...module_utils._release.new_checkout import Installation
from ...module_utils._training.records import Entry, Version
from ._types import Remaining

# `renew` replaces a job that can't run, and `update` one that an earlier release has installed.
ScheduleWork = t.Literal["add", "renew", "update", "remove"]


class StartingPoint(t.TypedDict):
    """The files on the controller from which a training would start on a new machine."""

    # `saved` is the training's own series. The others are what its entry names.
    kind: t.Literal["saved", "network", "series"]
    path: str
    iteration: int
    finished_at: float
    # Why the training can't start from these files.
    problem: str
    # The digest of the first network. It is empty if that is unknown.
    first_network: str
    # The node and the work folder that have last continued a series, and the declared training that it belongs to.
    node: str
    folder: str
    training: str
    # The commit and the options that have finished its last iteration. The options are None if they are unknown.
    commit: str
    options: list[str] | None
    # The few options that its last row records. They are too few to run it with.
    recorded_options: list[str]
    # The folder of supplemental data that its loop has read, which no set has.
    supplement: str


def new_point(kind: t.Literal["saved", "network", "series"], path: str) -> StartingPoint:
    """Return a starting point of which only the path is known."""
    return {
        "kind": kind,
        "path": path,
        "iteration": 0,
        "finished_at": 0.0,
        "problem": "",
        "first_network": "",
        "node": "",
        "folder": "",
        "training": "",
        "commit": "",
        "options": None,
        "recorded_options": [],
        "supplement": "",
    }


class Stop(t.TypedDict):
    """Stop a node's training, save it, and take it off the node."""

    entry: Entry
    is_running: bool
    at_once: bool
    # The training's series is its own, and not that of a machine which has replaced this one.
    is_current: bool
    # The node that continues the training. This one only stops once that has passed its trial.
    successor: str


class Fallback(t.TypedDict):
    """The version that has last worked. A new machine uses it if the declared one fails there."""

    version: Version
    installation: Installation


class Placement(t.TypedDict):
    """What a node needs that does not have the training yet."""

    point: StartingPoint
    fallback: Fallback | None
    # The placement that the series had when the run planned this.
    former_placement: str
    # The node that has the training now, and whether it keeps that until the new one has passed a trial.
    former_node: str
    needs_trial: bool
    # The nodes whose other trainings have to be removed first.
    after: list[str]


class Start(t.TypedDict):
    """Give a node's training its entry, and start its runner."""

    entry: Entry
    former_entry: Entry | None
    # The installation is None if the node has the code.
    installation: Installation | None
    placement: Placement | None
    # An iteration is under way, so the run does not wait for the trial.
    is_running: bool


class TrainingWork(t.TypedDict):
    """The work on each node."""

    stops: dict[str, Stop]
    starts: dict[str, Start]


class TrainingPlan(TrainingWork):
    """The work, and where the trainings are not as requested."""

    # What the run does with the scheduled check, which saves the trainings.
    schedule: ScheduleWork | None
    # The commit that each training is to have. Without a cluster, the run's later checks keep to these.
    commits: dict[str, str]
    # What the run is asked to do with each training, for the sentence about its result.
    tasks: dict[str, t.Literal["start", "change", "move", "stop"]]
    # The operator's variables for each start. They can be secrets, so no step returns them.
    variables: dict[str, dict[str, str]]
    # The plan in words, and its parts that need the agreement of a saved plan.
    lines: list[str]
    effects: list[str]
    remaining: dict[str, Remaining]
    # Why trainings that stay on their machines can't get their commits.
    refusals: list[str]
    # The operator's clone has uncommitted changes to RingRift's training loop.
    has_edited_loop: bool
