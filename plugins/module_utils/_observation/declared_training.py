# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reports a node's declared training as one loop, also between its iterations and during its trial."""

from __future__ import annotations

import contextlib
import os

from .._node import secrets
from .._node.files import Files
from .._release.layout import BASE_PYTHON, BASE_SUFFIX, STORE
from .._ringrift import layout, metrics
from .._training import records, runner, startup
from . import work_folders
from .schema import TrainingService


def service(files: Files) -> TrainingService | None:
    """Return the declared training, if the node has one. Raises ValueError."""
    entry = records.entry_of(files.text(records.ENTRY))
    if entry is None:
        return None
    # The runner writes its state before it exits.
    processes, path = startup.processes(entry, f"{files.root}/proc"), records.work_folder(entry)
    state = records.state_of(entry, files.text(f"{entry['base']}/{records.STATE}"))
    # Release 4.0.0 has stored these texts without masking them.
    state.update({"error": secrets.mask_text(state["error"]), "rejection": secrets.mask_text(state["rejection"])})
    command = runner.loop_command(state["version"] or entry["version"], path)
    work = work_folders.read(files, path, f"{path}/{layout.METRICS}", command)
    return {
        "role": "loop",
        "pid": processes[-1].pid if processes else None,
        "started_at": processes[-1].started_at if processes else None,
        "uses_checkout": False,
        "unit": None,
        "is_active": False,
        "result": None,
        "restarts": 0,
        "last_lines": [],
        "is_enabled": startup.is_enabled(entry, files),
        "work": {**work, "placement": entry["placement"]},
        "declared": {
            "entry": entry,
            "state": state,
            "is_stopped_by_hand": files.exists(records.STOP),
            "first_network": metrics.first_network(files.bytes(f"{path}/{layout.METRICS}") or b""),
            "write_error": _write_error(files) if processes else "",
        },
    }


def _write_error(files: Files) -> str:
    """Return the runner's error. Any user can create a file of that name, so only root's counts."""
    with contextlib.suppress(OSError):
        if os.lstat(files.real(records.WRITE_ERROR)).st_uid == 0:
            return (files.text(records.WRITE_ERROR) or "")[: work_folders.TEXT_LENGTH]
    return ""


def has_environment(files: Files, checkout: str) -> bool:
    """Return whether the trainings beside an orchestrator's folder have a finished environment."""
    roots = (checkout, os.path.dirname(checkout))
    return any(files.glob(f"{root}{BASE_SUFFIX}/{STORE}/*/{BASE_PYTHON}") for root in roots)


def is_former_folder(files: Files, path: str) -> bool:
    """Return whether a work folder has belonged to a declared training. A run has saved it when it stopped that."""
    return files.is_directory(f"{path.rpartition('/')[0]}/{records.CODE}")
