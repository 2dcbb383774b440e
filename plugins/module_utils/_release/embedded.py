# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deletes the code of the embedded orchestrator, which releases before 2.0.0 installed outside of any generation."""

from __future__ import annotations

import errno
import os
import shutil
import typing as t

from .._node import files
from .._node.privileges import ROOT, acting_as
from .._ringrift.layout import SCRIPT
from .installed import read_manifest
from .layout import EMBEDDED_MARKER


def folder_among(removed: t.Iterable[str]) -> str | None:
    """Return the folder of the embedded orchestrator if the link to its release is one of the `removed` paths."""
    for path in removed:
        folder, name = os.path.split(path)
        if name == "current" and EMBEDDED_MARKER in (files.Files().text(f"{folder}/{SCRIPT}") or "").splitlines():
            return folder
    return None


def delete(folder: str) -> None:
    """Delete its script and its releases. Data, logs and the operator's releases stay. Raises OSError."""
    node, releases = files.Files(), f"{folder}/releases"
    for name in node.names(releases):
        if read_manifest(node, f"{releases}/{name}").get("kind") == "embedded":
            _remove_release(releases, name)
    files.remove(f"{folder}/{SCRIPT}")
    for emptied in (releases, os.path.dirname(f"{folder}/{SCRIPT}")):
        files.remove_empty_folder(emptied)


def _remove_release(releases: str, name: str) -> None:
    """Remove a release as root and without following links, because root may own it inside a user's folder."""
    with files.open_folder(releases) as folder, acting_as(ROOT):
        if os.geteuid() == 0 and os.fstat(folder.descriptor).st_uid != folder.actor.uid:
            raise PermissionError(errno.EPERM, "a user's link points to it", releases)
        shutil.rmtree(f"/proc/self/fd/{folder.descriptor}/{name}", ignore_errors=True)
