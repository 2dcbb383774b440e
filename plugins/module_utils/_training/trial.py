# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock and the scratch folder of a trial, which passes every stage of one short iteration."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import time
import typing as t
import zipfile
from pathlib import Path

from .._ringrift import layout
from . import networks, records, repair, startup, supervision
from .records import Entry

#: The trial of a declared training fails after this long.
TRIAL_SECONDS = 3600.0
# A trial starts over with the next of these numbers of games while they have too few positions for the trainer.
GAMES = (4, 16, 64)
# The trainer does not count a position without a policy.
_ENOUGH_POSITIONS = 2 * layout.MIN_POSITIONS
_LOCK_POLL_SECONDS, _ARRAY_HEADER_BYTES = 0.2, 1024


@contextlib.contextmanager
def exclusive(entry: Entry) -> t.Iterator[t.Callable[[], bool]]:
    """Hold the machine's one lock for trials, and provide a test of whether another trial waits. Raises OSError.

    The trial of a move outlives an interrupted run, and nobody reads its result then. So it gives way to a later one,
    which requests that by emptying the lock file.
    """
    clock = supervision.Stopwatch()
    with open(f"{entry['base']}/{records.TRIAL_LOCK}", "ab") as lock:
        while not supervision.try_lock(lock.fileno()):
            if clock.seconds() >= 2 * TRIAL_SECONDS:
                raise OSError("an earlier trial on the machine does not end")
            lock.truncate(0)
            time.sleep(_LOCK_POLL_SECONDS)
        lock.truncate(1)
        startup.kill_orphans(entry, records.TRIAL, records.MOVE_TRIAL, records.INCOMING)
        yield lambda: os.fstat(lock.fileno()).st_size == 0


@contextlib.contextmanager
def scratch_folder(folder: Path) -> t.Iterator[None]:
    """Provide an empty folder for the duration of the block. Raises OSError."""
    shutil.rmtree(folder, ignore_errors=True)
    try:
        (folder / "bin").mkdir(parents=True)
        # The trial's heartbeat would replace that of the real training.
        (folder / "bin" / layout.HEARTBEAT_PROGRAM).symlink_to("/bin/true")
        yield
    finally:
        shutil.rmtree(folder, ignore_errors=True)


@contextlib.contextmanager
def unchanged_code(code: str) -> t.Iterator[None]:
    """Delete the files that the block adds to the training's own checkout. RingRift's trainer keeps databases there."""
    before = _files(code)
    try:
        yield
    finally:
        for path in _files(code) - before:
            with contextlib.suppress(OSError):
                os.unlink(path)


def _files(code: str) -> set[str]:
    # The environment is behind a link, which the search does not follow.
    folders = ((folder, names) for folder, _folders, names in os.walk(code) if not folder.endswith("__pycache__"))
    return {f"{folder}/{name}" for folder, names in folders for name in names}


def variables(folder: Path, usual: t.Mapping[str, str]) -> dict[str, str]:
    """Return the variables that keep a trial inside its folder."""
    places = {"TMPDIR": str(folder), layout.EVENTS_FOLDER_VARIABLE: str(folder / "events")}
    return {**usual, "PATH": f"{folder}/bin:{usual['PATH']}", **places}


def has_passed(folder: Path) -> bool:
    """Return whether the loop has played a game of its evaluation, or has even finished that."""
    rows = folder / layout.METRICS
    return any(folder.glob(layout.EVALUATION_FILES)) or (rows.exists() and rows.stat().st_size > 0)


def may_lack_positions(folder: Path) -> bool:
    """Return whether the trainer has failed, unless its data shows that it had enough positions."""
    has_failed = repair.read_progress(folder).get("stage") == layout.FAILED_STAGE
    return has_failed and sum(map(_positions, folder.glob("*.npz"))) < _ENOUGH_POSITIONS


def _positions(data: Path) -> int:
    """Return the number of positions in a data file of NumPy's format, or 0 if it can't be read."""
    with contextlib.suppress(KeyError, OSError, zipfile.BadZipFile), zipfile.ZipFile(data) as archive:
        with archive.open(f"{layout.POSITIONS_ARRAY}.npy") as array:
            shape = re.search(rb"'shape': \((\d+)", array.read(_ARRAY_HEADER_BYTES))
        return int(shape[1]) if shape else 0
    return 0


def network_problem(folder: Path, given: Path) -> str:
    """Return why the trial's candidate does not descend from the given network, if the trainer has written one."""
    candidate = next((folder / layout.BEST_NETWORK).parent.glob(f"{layout.CANDIDATE_PREFIX}*.pth"), None)
    return networks.difference(given, candidate) if candidate else ""
