# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the files that keep a run from installing RingRift in a folder."""

from __future__ import annotations

import os
import typing as t

from .._node.files import Files
from .._ringrift.layout import STATE_FOLDER
from . import installed
from .layout import UNFINISHED
from .repository import listed

# A service recreates these in the orchestrator's folder, even if the checkout is gone.
_DATA_FOLDERS = ("config", "data", "logs", "models", STATE_FOLDER)


def unknown_files(files: Files, root: str, folder: str) -> list[str]:
    """Return the files that keep a run from installing in a folder, relative to `root`."""
    if files.exists(f"{root}/{UNFINISHED}"):
        return []
    known = {folder, f"{root}/lost+found", *(f"{parent}/{name}" for parent in (root, folder) for name in _DATA_FOLDERS)}
    known.update(f"{folder}/{name}" for name in installed.deployed_paths(files, folder))
    entries = {f"{parent}/{name}" for parent in (root, folder) for name in files.names(parent)}
    return sorted(os.path.relpath(entry, root) for entry in entries - known)


def describe_unknown_files(root: str, names: t.Sequence[str]) -> str:
    """Return why a run does not install in a folder."""
    return f"{root} has no orchestrator, but is not empty ({listed(names[:3])})"
