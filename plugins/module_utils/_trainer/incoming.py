# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Receives a saved set on a training's next machine. It never deletes a work folder."""

from __future__ import annotations

import contextlib
import hashlib
import itertools
import os
import shutil
import typing as t
from pathlib import Path

from .._node import files, users
from .._node.files import Files
from .._node.privileges import acting_as
from .._ringrift import layout, metrics
from .._training import records, trial
from .._training.records import Entry


class SavedSet(t.TypedDict):
    """The set from which a training continues."""

    # The digest of each file by its path in the work folder, and the size of the metrics.
    files: dict[str, str]
    metrics_size: int
    # The placement whose later work continues the set. With None, the controller knows of no earlier machine.
    placement: str | None


def prepare(entry: Entry, saved: SavedSet) -> bool:
    """Return whether the work folder stays. Otherwise, make room for those files of the set that are not here yet."""
    incoming = Path(entry["base"], records.INCOMING)
    # The trial of an interrupted run would still read these folders.
    with acting_as(users.ids_of(entry["user"])), trial.exclusive(entry):
        if _has_set(Path(records.work_folder(entry)), saved) or _has_newer_work(entry, saved):
            shutil.rmtree(incoming, ignore_errors=True)
            return True
        incoming.mkdir(exist_ok=True)
        for path in incoming.rglob("*"):
            if not path.is_dir() and _digest(path) != saved["files"].get(str(path.relative_to(incoming))):
                path.unlink()
    return False


def _digest(path: Path) -> str:
    with contextlib.suppress(OSError):
        return files.sha256(str(path))
    return ""


def _has_set(work: Path, saved: SavedSet) -> bool:
    # A first network has no metrics.
    has_other_rows = (Files().size(str(work / layout.METRICS)) or 0) != saved["metrics_size"]
    return not has_other_rows and all(_digest(work / name) == digest for name, digest in saved["files"].items())


def _has_newer_work(entry: Entry, saved: SavedSet) -> bool:
    """Return whether the work folder continues the set. That of a machine which has lost the training never does."""
    work, size = Path(records.work_folder(entry)), saved["metrics_size"]
    state = records.stored_state(Files().text(f"{entry['base']}/{records.STATE}"))
    if state and saved["placement"] not in (None, state["placement"]):
        return False
    if not ((work / layout.METRICS).is_file() and (work / layout.BEST_NETWORK).is_file()):
        return False
    rows = metrics.without_torn_row((work / layout.METRICS).read_bytes())
    if not size:
        return metrics.first_network(rows) == saved["files"][layout.BEST_NETWORK]
    return len(rows) > size and hashlib.sha256(rows[:size]).hexdigest() == saved["files"][layout.METRICS]


def take(entry: Entry) -> None:
    """Make the uploaded files the work folder. An earlier one gets a number."""
    incoming, work = f"{entry['base']}/{records.INCOMING}", records.work_folder(entry)
    with acting_as(users.ids_of(entry["user"])):
        if os.path.isdir(incoming):
            if os.path.lexists(work):
                names = (f"{work}.{number}" for number in itertools.count(1))
                os.rename(work, next(name for name in names if not os.path.lexists(name)))
            Path(incoming, layout.METRICS).touch()
            os.rename(incoming, work)
