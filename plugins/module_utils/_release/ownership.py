# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets the owner of a checkout write where git has run as root.

Git replaces a file by removing it, so it only needs the folder. Root therefore gives away folders and never files, and
only those that the user can already read and could replace with a copy. The user gains nothing, even through links.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import stat
import typing as t

from .._node.privileges import Actor, acting_as
from .._node.safe_paths import FOLDER_FLAGS

_READ, _WRITE, _SEARCH = 4, 2, 1
# Git reads these files of a repository, and everything in these folders.
_REPOSITORY_FILES = ("HEAD", "config", "index", "packed-refs", "shallow")
_REPOSITORY_FOLDERS = ("logs", "objects", "refs", "reftable")


class Survey(t.NamedTuple):
    """What keeps a user from running git in a checkout."""

    # Root's folders that `give_folders` can give to the user.
    folders: list[str]
    # Git writes into these files of a repository without replacing them.
    logs: list[str]
    # The paths that only the operator can correct.
    blocked: list[str]


def permits(metadata: os.stat_result, user: Actor, access: int) -> bool:
    """Return whether the mode of a file gives a user all of these permission bits."""
    shift = 6 if metadata.st_uid == user.uid else 3 if metadata.st_gid == user.gid else 0
    return not user.uid or (metadata.st_mode >> shift) & access == access


def is_writable(folder: str, user: Actor) -> bool:
    """Return whether a user can replace the files in a folder. Raises OSError."""
    with acting_as(user):
        return permits(os.lstat(folder), user, _WRITE | _SEARCH)


def survey(repositories: t.Iterable[str], files: t.Iterable[str], tree: str, user: Actor) -> Survey:
    """Check these repository folders, and the `files` below `tree` that git is to replace, with their folders."""
    result = Survey([], [], [])
    if not user.uid:
        return result
    paths, logs = set(), set()
    with acting_as(user):
        for file in (pathlib.Path(tree, name) for name in files):
            paths.update([str(file), str(next(folder for folder in file.parents if os.path.isdir(folder)))])
        for repository in repositories:
            paths.update([repository, *(f"{repository}/{name}" for name in _REPOSITORY_FILES)])
            paths.update(path for name in _REPOSITORY_FOLDERS for path in _below(f"{repository}/{name}"))
            logs.update([f"{repository}/FETCH_HEAD", *_below(f"{repository}/logs")])
        found = {os.path.normpath(path): metadata for path in sorted(paths | logs) for metadata in _status(path)}
    for path, metadata in found.items():
        if stat.S_ISDIR(metadata.st_mode):
            if not permits(metadata, user, _READ | _WRITE | _SEARCH):
                (result.folders if _give_folder(path, user, check_mode=True) else result.blocked).append(path)
        elif not permits(metadata, user, _READ) and path in paths:
            result.blocked.append(path)
        elif path in logs and not permits(metadata, user, _WRITE):
            result.logs.append(path)
    return result


def _below(top: str) -> t.Iterator[str]:
    """Yield a folder and everything in it, except git's temporary files. Links to folders are not followed."""
    yield top
    for folder, folders, names in os.walk(top):
        yield from (f"{folder}/{name}" for name in (*folders, *names) if not name.startswith(("tmp_", ".tmp-")))


def _status(path: str) -> list[os.stat_result]:
    with contextlib.suppress(OSError):
        return [os.lstat(path)]
    return []


def give_folders(found: Survey, user: Actor) -> None:
    """Give the user root's folders, and own copies of the logs in them. Raises OSError."""
    for path in found.folders:
        if not _give_folder(path, user, check_mode=False):
            raise PermissionError(f"{path} has changed while it was checked")
    with acting_as(user):
        for log in map(pathlib.Path, found.logs):
            if log.name == "FETCH_HEAD":
                log.unlink()
            else:
                copy = log.with_name(f"tmp_{log.name}")
                copy.write_bytes(log.read_bytes())
                copy.replace(log)


def _give_folder(path: str, user: Actor, check_mode: bool) -> bool:
    """Give a folder of root's to the user, if that is harmless. Return whether it is.

    The folder must be readable for the user, and lie below a folder of that user on the same mount. The path is opened
    one folder at a time without following links, so the folder that is changed is the one that was checked.
    """
    if os.geteuid() != 0:
        return False
    descriptor, is_replaceable = os.open("/", FOLDER_FLAGS), False
    try:
        for part in pathlib.PurePath(path).parts[1:]:
            try:
                child = os.open(part, FOLDER_FLAGS, dir_fd=descriptor)
            except OSError:
                return False
            is_replaceable = is_replaceable or os.fstat(descriptor).st_uid == user.uid
            is_replaceable = is_replaceable and _mount(child) == _mount(descriptor)
            os.close(descriptor)
            descriptor = child
            if not permits(os.fstat(descriptor), user, _SEARCH):
                return False
        metadata = os.fstat(descriptor)
        if not (is_replaceable and metadata.st_uid == 0 and permits(metadata, user, _READ)):
            return False
        if not check_mode:
            os.fchown(descriptor, user.uid, user.gid)
        return True
    finally:
        os.close(descriptor)


def _mount(descriptor: int) -> tuple[int, list[str]]:
    """Identify the mount of an open folder. The device alone does not distinguish a bind mount."""
    lines = pathlib.Path(f"/proc/self/fdinfo/{descriptor}").read_text(encoding="ascii").splitlines()
    return os.fstat(descriptor).st_dev, [line for line in lines if line.startswith("mnt_id")]
