# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a declared training on its node.

Root writes the *entry*, which says what should run. The runner writes the *state*, which says what has come of that.
Its *base* is a folder beside the orchestrator's checkout, which keeps the work folder of each training under its name.
"""

from __future__ import annotations

import json
import typing as t

FORMAT = 1
# The runner is started in this folder. Its command line has no word for which RingRift would take it for a job.
FOLDER, RUNNER = "/etc/ringrift-training", "ringrift-p2p-runner.pyz"
ENTRY = f"{FOLDER}/entry.json"
# The operator creates this file to stop the training by hand.
STOP = f"{FOLDER}/stop"
# These are in the base. The first has a checkout for each commit.
CODE, TRIAL, INCOMING, STATE, LOCK = ".code", ".trial", ".incoming", ".state.json", ".lock"


class Version(t.TypedDict):
    """The code and the options of a training."""

    commit: str
    # The folder `ai-service` of its own checkout.
    code: str
    options: list[str]
    # The run that has last asked for another attempt after a failure.
    attempt: str


class Entry(t.TypedDict):
    """A declared training, as its controller wants it."""

    format: int
    name: str
    # The controller that owns it, and its run that has put the training on this machine.
    controller: str
    placement: str
    user: str
    base: str
    # The first network or series on the controller, as the settings name it.
    source: str
    # A container's on-start scripts. Without any, the runner has a unit.
    hooks: list[str]
    iterations: int
    version: Version
    is_stopping: bool


class State(t.TypedDict):
    """What the runner has made of an entry."""

    format: int
    placement: str
    # The version that has passed its trial and is in use, and the last one that has not passed.
    version: Version | None
    rejected: Version | None
    rejection: str
    # The iterations in a row that have added no row, and why the runner has given up.
    failures: int
    error: str


def load(text: str | None) -> t.Any:
    """Return the record in a file's text, or None without a file. Raises ValueError."""
    record = json.loads(text) if text is not None else None
    if record is not None and record["format"] > FORMAT:
        raise ValueError("a later release of ringrift.p2p has started the training; use that release")
    return record


def state_of(entry: Entry, text: str | None) -> State:
    """Return the state in a file's text, or a new one if that belongs to an earlier placement. Raises ValueError."""
    state: State | None = load(text)
    if state and state["placement"] == entry["placement"]:
        return state
    return {
        "format": FORMAT,
        "placement": entry["placement"],
        "version": None,
        "rejected": None,
        "rejection": "",
        "failures": 0,
        "error": "",
    }


def is_pending(entry: Entry, state: State) -> bool:
    """Return whether the runner has yet to try the entry's version."""
    return entry["version"] not in (state["version"], state["rejected"])


def work_folder(entry: Entry) -> str:
    """Return the path of the work folder."""
    return f"{entry['base']}/{entry['name']}"


def log_file(entry: Entry) -> str:
    """Return the path of the file that gets the loop's output."""
    return f"{work_folder(entry)}.log"
