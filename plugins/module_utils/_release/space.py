# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that the files of a commit fit on the disk before git replaces the first one."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._node.privileges import acting_as
from .differences import MISSING, Change
from .layout import ReleaseError
from .repository import Repository

# Folders, references and the history of generations need a little more.
SPARE_BYTES, SPARE_FILES = 256 * 1024, 32
_MEGABYTE = 1024 * 1024


def check(
    repository: Repository, commit: str, changes: t.Sequence[Change], environment: t.Mapping[str, str] | None
) -> None:
    """Raise ReleaseError if these changes don't fit. `environment` is what git needs to find the commit."""
    written = [change for change in changes if change.other != MISSING]
    if not written:
        return
    sizes, index = _sizes(repository, commit, written, environment), repository.git_path("index")
    with acting_as(repository.actor):
        disk = os.statvfs(repository.root)

        def on_disk(size: int) -> int:
            return -(-size // disk.f_frsize) * disk.f_frsize

        # Git writes a new index before it removes the old one, but removes a file before it writes the new one.
        needed = SPARE_BYTES + _size_of(index)
        for change in written:
            replaced = _size_of(f"{repository.root}/{change.name}")
            needed += max(0, on_disk(sizes.get(change.other, 0)) - on_disk(replaced))
    # Only root may use the reserved blocks. Some file systems report no limits at all.
    free = (disk.f_bavail if repository.actor.uid else disk.f_bfree) * disk.f_frsize
    if disk.f_blocks and free < needed:
        raise ReleaseError(
            f"{repository.tree} needs {needed / _MEGABYTE:.1f} MB for the files of {commit[:12]}, but its disk has "
            f"{free / _MEGABYTE:.1f} MB free. Free some space, then repeat the run"
        )
    added = sum(change.current == MISSING for change in written)
    if disk.f_files and disk.f_ffree < added + SPARE_FILES:
        raise ReleaseError(
            f"{repository.tree} gets {added} new files with {commit[:12]}, but its disk has only {disk.f_ffree} free "
            "inodes. Delete some files, then repeat the run"
        )


def _sizes(
    repository: Repository, commit: str, changes: t.Sequence[Change], environment: t.Mapping[str, str] | None
) -> dict[str, int]:
    """Return the size of each new version. Those that a partial clone lacks are omitted, and not downloaded."""
    listing = repository.git("rev-list", "--objects", "--no-walk", "--missing=print", commit, environment=environment)
    absent = {line[1:] for line in listing.splitlines() if line.startswith("?")}
    request = "".join(f"{change.other}\n" for change in changes if change.other not in absent)
    output = repository.git("cat-file", "--batch-check", environment=environment, input_text=request)
    return {words[0]: int(words[2]) for words in map(str.split, output.splitlines()) if len(words) == 3}


def _size_of(path: str) -> int:
    with contextlib.suppress(OSError):
        return os.lstat(path).st_size
    return 0
