# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe when a self-play job has last saved games."""

from __future__ import annotations

import os
import typing as t

from .._node import procfs
from .observed_node import ObservedNode

# These options name where RingRift's self-play scripts save their games.
_FILE_OPTIONS, _FOLDER_OPTION = ("--log-jsonl", "--record-db", "--db", "--output-db", "--output"), "--output-dir"
# A log grows without any game.
_GAME_FILES = (".jsonl", ".jsonl.gz", ".db", ".db-wal", ".npz")
MAX_FILES = 200


def last_saved_at(node: ObservedNode, pids: t.Sequence[int]) -> float | None:
    """Return when a job's output was last written, 0 if it is empty, or None if it is unknown.

    `pids` are the job's main process and its descendants.
    """
    paths = _output_files(node, pids)
    if not paths or not all(node.files.is_directory(folder) for folder in set(map(os.path.dirname, paths))):
        return None
    return max((node.files.modified(path) or 0.0 for path in paths[:MAX_FILES] if node.files.size(path)), default=0.0)


def _output_files(node: ObservedNode, pids: t.Sequence[int]) -> list[str]:
    process = procfs.process(pids[0], node.procfs)
    if process is None or not process.cwd:
        return []
    words = [part for word in process.argv or () for part in (word.split("=", 1) if word.startswith("--") else [word])]
    named = {option: os.path.join(process.cwd, value) for option, value in zip(words, words[1:])}
    paths = [named[option] for option in _FILE_OPTIONS if named.get(option, "").endswith(_GAME_FILES)]
    # SQLite writes to this file first.
    paths += [f"{path}-wal" for path in paths if path.endswith(".db")]
    if _FOLDER_OPTION not in named:
        return paths
    folder = os.path.realpath(named[_FOLDER_OPTION])
    opened = (path for pid in pids for path in procfs.open_files(pid, node.procfs))
    paths += [path for path in opened if path.startswith(f"{folder}/") and path.endswith(_GAME_FILES)]
    # Jobs may share a folder, so its other files only count if the job has none of its own.
    return paths or [f"{folder}/{name}" for name in node.files.names(folder) if name.endswith(_GAME_FILES)]
