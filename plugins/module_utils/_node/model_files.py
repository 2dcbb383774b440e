# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of RingRift's models, and the trainings that write to them."""

from __future__ import annotations

import contextlib
import glob
import os
import stat

from . import procfs
from .files import Files

# RingRift neither rates nor promotes a model whose name begins with this.
COPY_PREFIX = "recovered_"
_SAVE_OPTION = "--save-path"


def training_starts(folder: str, files: Files, proc_root: str = "/proc") -> dict[str, float]:
    """Return, for each file in a folder, when the oldest running training that saves to it has started."""
    starts: dict[str, float] = {}
    for pid in procfs.pids(proc_root):
        words = [part for word in procfs.arguments(pid, proc_root) or () for part in word.split("=", 1)]
        process = procfs.process(pid, proc_root) if _SAVE_OPTION in words[:-1] else None
        if process is None or process.exited:
            continue
        parent, name = os.path.split(words[words.index(_SAVE_OPTION) + 1])
        if process.cwd is None or os.path.realpath(files.real(os.path.join(process.cwd, parent))) == folder:
            starts[name] = min(starts.get(name, process.started_at), process.started_at)
    return starts


def is_written(path: str) -> bool:
    """Return whether a process has a file open for writing."""
    real = os.path.realpath(path)
    for link in glob.iglob("/proc/[0-9]*/fd/*"):
        # The link's own mode shows how the file was opened.
        with contextlib.suppress(OSError):
            if os.readlink(link) == real and os.lstat(link).st_mode & stat.S_IWUSR:
                return True
    return False
