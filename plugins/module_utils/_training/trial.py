# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The scratch folder of a trial, which passes every stage of one short iteration."""

from __future__ import annotations

import contextlib
import os
import shutil
import typing as t
from pathlib import Path

from .._ringrift import layout
from . import networks

#: The trial of a declared training fails after this long.
TRIAL_SECONDS = 3600.0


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


def network_problem(folder: Path, given: Path) -> str:
    """Return why the trial's candidate does not descend from the given network, if the trainer has written one."""
    candidate = next((folder / layout.BEST_NETWORK).parent.glob(f"{layout.CANDIDATE_PREFIX}*.pth"), None)
    return networks.difference(given, candidate) if candidate else ""
