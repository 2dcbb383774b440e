# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes the models that trainings have written on this node, and whether a training still writes to them."""

from __future__ import annotations

import os
import re

from .._node import procfs
from .observed_node import ObservedNode
from .schema import ModelFile

MAX_MODELS = 50
# A training saves its model under this name, which is the only file that the leader fetches.
CANDIDATE = re.compile(r"candidate_(?P<config>(?P<board>[a-z]+\d*)_(?P<players>\d)p)(_v[\w-]+)?\.pth", re.ASCII)
# It also saves a copy at each better epoch, and the average of these.
_CHECKPOINT = re.compile(r"_(\d{8}_\d{6}|averaged)\.pth$")
_SAVE_OPTION = "--save-path"


def candidates(node: ObservedNode) -> list[ModelFile]:
    """Return the candidate models in the orchestrator's folder, and those that a running training has yet to save."""
    if not node.folder:
        return []
    folder = f"{node.folder}/models"
    started = _training_starts(node, os.path.realpath(node.files.real(folder)))
    models: list[ModelFile] = []
    for name in sorted({*node.files.names(folder), *started}):
        if CANDIDATE.fullmatch(name) and not _CHECKPOINT.search(name):
            modified = node.files.modified(f"{folder}/{name}")
            # Until its first save, a training leaves the file of the previous one as it is.
            is_finished = modified is not None and modified < started.get(name, float("inf"))
            models.append({"path": f"{folder}/{name}", "modified": modified, "is_finished": is_finished})
    return models[:MAX_MODELS]


def _training_starts(node: ObservedNode, folder: str) -> dict[str, float]:
    """Return, for each file in a folder, when the oldest running training that saves to it has started."""
    starts: dict[str, float] = {}
    for pid in procfs.pids(node.procfs):
        words = [part for word in procfs.arguments(pid, node.procfs) or () for part in word.split("=", 1)]
        process = procfs.process(pid, node.procfs) if _SAVE_OPTION in words[:-1] else None
        if process is None or process.exited:
            continue
        parent, name = os.path.split(words[words.index(_SAVE_OPTION) + 1])
        if process.cwd is None or os.path.realpath(node.files.real(os.path.join(process.cwd, parent))) == folder:
            starts[name] = min(starts.get(name, process.started_at), process.started_at)
    return starts
