# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resolves paths safely as root: one folder at a time, by descriptor, with the permissions of each folder's owner.

A symbolic link is followed with the permissions of the user who created it, and files in a user's folder are accessed
as that user. A link can therefore never make root reach something that the user could not reach alone. This is modelled
on systemd's `chase()` and on openat2(2) with RESOLVE_NO_SYMLINKS.
"""

from __future__ import annotations

import contextlib
import errno
import os
import stat
import typing as t

from .privileges import NOBODY, ROOT, Actor, acting_as, current_actor

_MAX_LINKS = 16
FOLDER_FLAGS = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC
# Intermediate folders do not have to be readable. Only Linux has O_PATH, and the controller may be a Mac.
_TRAVERSE_FLAGS = getattr(os, "O_PATH", os.O_RDONLY) | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC
# With these flags, opening a file never blocks on a FIFO or a terminal, and never follows a link.
SAFE_OPEN_FLAGS = os.O_NOFOLLOW | os.O_NONBLOCK | os.O_NOCTTY | os.O_CLOEXEC


class Folder(t.NamedTuple):
    """An open folder."""

    descriptor: int
    # The path is only used in messages and to name the folder's files.
    path: str
    # The folder's files are accessed with the permissions of this user.
    actor: Actor


@contextlib.contextmanager
def open_folder(path: str) -> t.Iterator[Folder]:
    """Open the folder at `path` for the duration of the block. Raises OSError."""
    descriptor, actor = _walk(os.path.abspath(path), ROOT, 0)
    try:
        yield Folder(descriptor, path, actor)
    finally:
        os.close(descriptor)


def _walk(path: str, actor: Actor, links_followed: int) -> tuple[int, Actor]:
    """Open a folder, and return its descriptor and the user as whom its files are accessed.

    That user is the owner of the first link on the path that does not belong to root, or else the folder's owner.
    """
    descriptor = os.open("/", FOLDER_FLAGS)
    walked = "/"
    parts = [part for part in path.split("/") if part not in ("", ".")]
    try:
        for index, part in enumerate(parts):
            with acting_as(actor):
                metadata = os.stat(part, dir_fd=descriptor, follow_symlinks=False)
                if stat.S_ISLNK(metadata.st_mode):
                    if links_followed >= _MAX_LINKS:
                        raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)
                    target = os.readlink(part, dir_fd=descriptor)
                    redirected = os.path.normpath(os.path.join(walked, target, *parts[index + 1 :]))
                    return _walk(
                        redirected,
                        _least_privileged(actor, Actor(metadata.st_uid, metadata.st_gid)),
                        links_followed + 1,
                    )
                child = os.open(part, _TRAVERSE_FLAGS if parts[index + 1 :] else FOLDER_FLAGS, dir_fd=descriptor)
            os.close(descriptor)
            descriptor = child
            walked = os.path.join(walked, part)
        owner = os.fstat(descriptor)
        result, descriptor = descriptor, -1
        return result, actor if actor.uid else Actor(owner.st_uid, owner.st_gid)
    finally:
        if descriptor >= 0:
            os.close(descriptor)


def _least_privileged(first: Actor, second: Actor) -> Actor:
    """Return the user to act as on a path that two users control.

    That is the one who is not root. If they are two different unprivileged users, it is `nobody`.
    """
    if first.uid == 0 or first.uid == second.uid:
        return second
    return first if second.uid == 0 else Actor(NOBODY, NOBODY)


@contextlib.contextmanager
def resolve_path(path: str) -> t.Iterator[tuple[Folder, str]]:
    """Yield the open folder and the name that `path` resolves to. A final link is followed as its owner."""
    link_owner = ROOT
    for _link in range(_MAX_LINKS + 1):
        parent, name = os.path.split(os.path.abspath(path))
        with open_folder(parent) as opened:
            folder = opened._replace(actor=_least_privileged(opened.actor, link_owner))
            with acting_as(folder.actor):
                metadata = os.stat(name or ".", dir_fd=folder.descriptor, follow_symlinks=False)
                target = os.readlink(name, dir_fd=folder.descriptor) if stat.S_ISLNK(metadata.st_mode) else None
            if target is None:
                yield folder, name or "."
                return
            # A relative target is resolved against the real path of the folder.
            path = os.path.join(os.readlink(f"/proc/self/fd/{folder.descriptor}"), target)
        link_owner = _least_privileged(folder.actor, Actor(metadata.st_uid, metadata.st_gid))
    raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)


def open_regular(path: str) -> int:
    """Open the regular file at `path` for reading, as the owner of its folder. Raises OSError."""
    with resolve_path(path) as (folder, name):
        return open_in(folder, name)


def open_in(folder: Folder, name: str, flags: int = os.O_RDONLY | SAFE_OPEN_FLAGS) -> int:
    """Open the regular file `name` in an open folder, without following links. Raises OSError.

    In a world-writable folder such as `/tmp`, the file is opened as its own owner. There it is refused if it has other
    hard links, because somebody may have linked another user's file into the folder.
    """
    actor = folder.actor
    world_writable = os.fstat(folder.descriptor).st_mode & stat.S_IWOTH
    if world_writable:
        with acting_as(actor):
            metadata = os.stat(name, dir_fd=folder.descriptor, follow_symlinks=False)
        actor = _least_privileged(actor, Actor(metadata.st_uid, metadata.st_gid))
    with acting_as(actor):
        descriptor = os.open(name, flags, dir_fd=folder.descriptor)
    opened = os.fstat(descriptor)
    problem = "it is not a regular file" if not stat.S_ISREG(opened.st_mode) else None
    if world_writable and opened.st_nlink > 1:
        problem = "it has several hard links in a world-writable folder"
    if problem:
        os.close(descriptor)
        raise OSError(errno.EPERM, problem, os.path.join(folder.path, name))
    return descriptor


def lstat(path: str) -> os.stat_result:
    """Return the `lstat` result of `path`. Raises OSError."""
    parent, name = os.path.split(os.path.abspath(path))
    with open_folder(parent) as folder, acting_as(folder.actor):
        return os.stat(name, dir_fd=folder.descriptor, follow_symlinks=False)


def read_link(path: str) -> str:
    """Return the target of the symbolic link at `path`. Raises OSError."""
    parent, name = os.path.split(os.path.abspath(path))
    with open_folder(parent) as folder, acting_as(folder.actor):
        return os.readlink(name, dir_fd=folder.descriptor)


def actor_at(path: str) -> Actor:
    """Return the user as whom a file at `path` is accessed, even if the path does not exist yet."""
    ancestor = os.path.abspath(path)
    while True:
        try:
            with open_folder(ancestor) as folder:
                return folder.actor
        except OSError:
            if ancestor == "/":
                return current_actor()
            ancestor = os.path.dirname(ancestor)
