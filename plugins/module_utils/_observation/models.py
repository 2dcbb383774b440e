# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes the models that trainings have written on this node, and whether a training still writes to them."""

from __future__ import annotations

import os

from .._node.model_files import training_starts
from .._ringrift.layout import CANDIDATE, CHECKPOINT
from .observed_node import ObservedNode
from .schema import ModelFile

MAX_MODELS = 50


def candidates(node: ObservedNode) -> list[ModelFile]:
    """Return the node's candidate models, and those that a running training has yet to save."""
    if not node.folder:
        return []
    own, pushed = f"{node.folder}/models", pushed_folder(node.folder)
    is_separate = pushed and os.path.realpath(node.files.real(pushed)) != os.path.realpath(node.files.real(own))
    return [*_in_folder(node, own), *(_in_folder(node, pushed) if pushed and is_separate else ())]


def pushed_folder(service_folder: str) -> str | None:
    """Return where a training saves if the leader has pushed it. Such a training runs in the checkout's root. Pure."""
    root, name = os.path.split(service_folder)
    return os.path.join(root, "models") if name == "ai-service" else None


def _in_folder(node: ObservedNode, folder: str) -> list[ModelFile]:
    started = training_starts(os.path.realpath(node.files.real(folder)), node.files, node.procfs)
    models: list[ModelFile] = []
    for name in sorted({*node.files.names(folder), *started}):
        if CANDIDATE.fullmatch(name) and not CHECKPOINT.search(name):
            modified = node.files.modified(f"{folder}/{name}")
            # Until its first save, a training leaves the file of the previous one as it is.
            is_finished = modified is not None and modified < started.get(name, float("inf"))
            models.append({"path": f"{folder}/{name}", "modified": modified, "is_finished": is_finished})
    # Today's RingRift keeps the model of every attempt. One that is yet to be saved is the newest.
    newest = sorted(models, key=lambda model: model["modified"] or float("inf"))[-MAX_MODELS:]
    return sorted(newest, key=lambda model: model["path"])
