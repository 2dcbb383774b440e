# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the checksum file of each network as it is while a checkout moves. It is the machine's data, and no code."""

from __future__ import annotations

import contextlib
import os
import pathlib
import typing as t

from .._node.privileges import acting_as
from .._ringrift.layout import CHECKSUM, CHECKSUM_SUFFIX
from .repository import Repository

# These pathspecs select the checksum files, and all other files, from any folder of a checkout.
ONLY, WITHOUT = f":/*{CHECKSUM_SUFFIX}", f":/!*{CHECKSUM_SUFFIX}"
STASH = f"git stash -- '{WITHOUT}'"


@contextlib.contextmanager
def kept(repository: Repository, commit: str) -> t.Iterator[None]:
    """Let git move the checkout to a commit within this block. Only a checksum without a network follows the commit."""
    words = repository.git("diff-tree", "-r", "-z", "--no-renames", "--name-status", "HEAD", commit).split("\0")
    statuses = {name: status for status, name in zip(words[::2], words[1::2]) if CHECKSUM.fullmatch(name)}
    paths = {name: pathlib.Path(repository.root, name) for name in statuses}
    with acting_as(repository.actor):
        unused = [name for name, path in paths.items() if not os.path.lexists(path.with_suffix(""))]
        # Git only deletes a file that is unchanged or missing. A missing checksum refuses no network meanwhile.
        deleted = {name: path.read_bytes() for name, path in paths.items() if statuses[name] == "D" and path.is_file()}
        for name in deleted:
            paths[name].unlink()
    try:
        # Git does not touch a file whose entry in the index is already that of the commit.
        repository.git_on_files(["reset", "--quiet", commit], list(statuses))
        yield
    finally:
        with acting_as(repository.actor):
            for name in deleted.keys() - unused:
                paths[name].write_bytes(deleted[name])
        repository.git_on_files(["reset", "--quiet", "HEAD"], list(statuses))
        repository.git_on_files(["checkout", "--quiet", "HEAD"], repository.git_on_files(["ls-files", "-z"], unused))
