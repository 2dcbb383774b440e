# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a declared training on its node.

Root writes the *entry*, which says what should run. The runner writes the *state*, which says what has come of that.
The *base* is a folder beside the orchestrator's checkout, which keeps the work folder of each training under its name.
"""

from __future__ import annotations

import json
import typing as t

FORMAT = 2
# The runner is started in this folder. Its command line has no word for which RingRift would take it for a job.
FOLDER, RUNNER = "/etc/ringrift-training", "ringrift-p2p-runner.pyz"
ENTRY = f"{FOLDER}/entry.json"
# The operator creates this file to stop the training by hand.
STOP = f"{FOLDER}/stop"
# This file has the error of a runner that can't write its state or its log. It is in memory, so a full disk spares it.
WRITE_ERROR = "/dev/shm/ringrift-p2p-runner.error"
# The entry's base folder has these names. The folder CODE has a checkout for each commit.
CODE, INCOMING, STATE, LOCK = ".code", ".incoming", ".state.json", ".lock"
# The scratch folders of the runner's trial, and of the trial that precedes a move.
TRIAL, MOVE_TRIAL = ".trial", ".move-trial"
TRIAL_LOCK = ".trial.lock"

# Why an iteration has added no row. `discarded` means that the loop has given it up, and has exited normally.
FailureKind = t.Literal["", "error", "discarded", "hang", "memory", "signal", "files"]


class Version(t.TypedDict):
    """The code, the options and the variables of a training."""

    commit: str
    # The folder `ai-service` of its own checkout.
    code: str
    options: list[str]
    # The digest of the operator's variables, which is empty if there are none.
    variables: str
    # The driver and the compute capability of each GPU for which the environment was built.
    gpus: list[list[str]]
    # The run that has last asked for another attempt after a failure.
    attempt: str


class Entry(t.TypedDict):
    """A declared training, as its controller wants it."""

    format: int
    name: str
    # The controller that owns the training, and its run that has put the training on this machine.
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
    # The version that has passed its trial and is in use, and the last one that has finished an iteration.
    version: Version | None
    trusted: Version | None
    # The entry's version if the runner does not use it, and the reason.
    rejected: Version | None
    rejection: str
    # The iterations in a row that have added no row, and how the last of them has failed.
    failures: int
    failure: str
    failure_kind: FailureKind
    # Why the runner waits for the GPU, and why it has given up.
    gpu_error: str
    error: str


def _load(text: str | None) -> t.Any:
    record = json.loads(text) if text is not None else None
    if record is not None and record["format"] > FORMAT:
        raise ValueError("a later release of ringrift.p2p has started the training; use that release")
    return record


def _complete_version(stored: t.Any) -> t.Any:
    """Add the keys that a version of format 1 lacks."""
    return {"variables": "", "gpus": [], **stored} if stored else None


def entry_of(text: str | None) -> Entry | None:
    """Return the entry in a file's text, or None without a file. It keeps its format's number. Raises ValueError."""
    stored = _load(text)
    return t.cast(Entry, {**stored, "version": _complete_version(stored["version"])}) if stored else None


def new_state(placement: str) -> State:
    """Return the state of a training that has not run on this machine."""
    return {
        "format": FORMAT,
        "placement": placement,
        "version": None,
        "trusted": None,
        "rejected": None,
        "rejection": "",
        "failures": 0,
        "failure": "",
        "failure_kind": "",
        "gpu_error": "",
        "error": "",
    }


def stored_state(text: str | None) -> State | None:
    """Return the state in a file's text, or None without a file. Raises ValueError."""
    stored = _load(text)
    if not stored or stored["format"] == FORMAT:
        return t.cast("State | None", stored)
    version, rejected = _complete_version(stored["version"]), _complete_version(stored["rejected"])
    # Format 1 has trusted a version after its trial, and has no error after a failed first trial.
    error = stored["error"] if version else stored["rejection"]
    changes = {"format": FORMAT, "version": version, "trusted": version, "rejected": rejected, "error": error}
    return t.cast(State, {**new_state(""), **stored, **changes})


def state_of(entry: Entry, text: str | None) -> State:
    """Return the state in a file's text, or a new one if that belongs to an earlier placement. Raises ValueError."""
    state = stored_state(text)
    return state if state and state["placement"] == entry["placement"] else new_state(entry["placement"])


def is_same(version: Version | None, other: Version | None) -> bool:
    """Return whether two versions exist, and differ at most in their attempt."""
    return version is not None and other is not None and {**version, "attempt": other["attempt"]} == other


def untried_version(entry: Entry, state: State) -> Version | None:
    """Return the version that the runner has yet to try: the entry's, or on a new machine the one that has worked."""
    if entry["version"] not in (state["version"], state["rejected"]):
        return entry["version"]
    return None if state["version"] or state["error"] else state["trusted"]


def work_folder(entry: Entry) -> str:
    """Return the path of the work folder."""
    return f"{entry['base']}/{entry['name']}"


def log_file(entry: Entry) -> str:
    """Return the path of the file that gets the loop's output."""
    return f"{work_folder(entry)}.log"
