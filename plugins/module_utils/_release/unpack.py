# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Unpacks a release. The archive is checked before anything is written, and the release appears in one step."""

from __future__ import annotations

import contextlib
import errno
import os
import pathlib
import posixpath
import shutil
import stat
import tarfile
import time
import typing as t

from .._node import files
from .._node.files import Folder
from .._node.rights import ROOT, Actor, acting_as, current
from .installed import manifest
from .rules import LARGEST_RELEASE, MOST_MEMBERS, ReleaseError


def unpack(archive: str, sha256: str, root: str, release: str, owner: Actor, shared: t.Sequence[str]) -> None:
    """Unpacks `release` from `archive` below `root`, for `owner`. Raises ReleaseError.

    `shared` are paths that become links from the release to the same paths below `root`. In a user's folder, everything
    is done as that user. Only a release that belongs to root is created there by descriptor, so the user can read it
    but not change it.
    """
    found = files.sha256(archive)
    if found != sha256:
        raise ReleaseError(
            f"the archive was damaged during the transfer (sha256 {found}, not {sha256}); repeat the run"
        )
    try:
        with tarfile.open(archive, "r:*") as tar:
            members = tar.getmembers()
            _check_members(members)
            for path in shared:
                # A name with a dot is a file.
                if "." not in posixpath.basename(path):
                    files.make_folders(os.path.join(root, path), owner=owner)
            with _place(root, owner) as place, _staging(place, release, owner) as (temporary, folder):
                _extract(tar, members, folder, shared)
                _check_name(folder, release)
                _flush(folder)
                _put_in_place(place, temporary, release)
    except (tarfile.TarError, EOFError) as exc:
        raise ReleaseError(
            f"the archive can't be read: {exc}; remove it from the controller's cache and repeat the run"
        ) from exc
    except OSError as exc:
        raise ReleaseError(f"{root}: {exc.filename or release} can't be written: {exc.strerror or exc}") from exc


def _check_members(members: t.Sequence[tarfile.TarInfo]) -> None:
    faults = []
    for item in members:
        name = item.name
        if not item.isreg() and not item.isdir():
            faults.append(f"{name} is neither a file nor a folder")
        elif not name or posixpath.isabs(name) or "\\" in name or "\0" in name or ".." in name.split("/"):
            faults.append(f"{name or '(empty name)'} is outside the release")
    if len(members) > MOST_MEMBERS or sum(item.size for item in members) > LARGEST_RELEASE:
        faults.append(f"it has more than {MOST_MEMBERS} members or {LARGEST_RELEASE} bytes")
    if faults:
        raise ReleaseError(f"the archive is not unpacked: {'; '.join(faults[:10])}")


@contextlib.contextmanager
def _place(root: str, owner: Actor) -> t.Iterator[Folder]:
    path = os.path.join(root, "releases")
    files.make_folders(path, owner=owner)
    with files.opened_folder(path) as place:
        yield as_root(place) if owner == ROOT else place


def as_root(place: Folder) -> Folder:
    """The opened folder, to be used as root. Raises PermissionError if a user's link led to it."""
    if os.geteuid() == 0 and os.fstat(place.descriptor).st_uid != place.actor.uid:
        raise PermissionError(errno.EPERM, "a user's link points to it", place.path)
    return place._replace(actor=ROOT)


@contextlib.contextmanager
def _staging(place: Folder, release: str, owner: Actor) -> t.Iterator[tuple[str, Folder]]:
    """The name of a temporary folder, and the folder. It is removed afterwards unless it was put in its place."""
    temporary = files.hidden_name(release)
    descriptor = files.create_folder(place, temporary, 0o755, owner)
    try:
        found = os.fstat(descriptor)
        actor = Actor(found.st_uid, found.st_gid) if os.geteuid() == 0 else current()
        yield temporary, Folder(descriptor, os.path.join(place.path, temporary), actor)
    finally:
        os.close(descriptor)
        remove_tree(place, temporary)


def remove_tree(place: Folder, name: str) -> None:
    """Removes a subfolder if it exists. Links are not followed."""
    with acting_as(place.actor):
        shutil.rmtree(f"/proc/self/fd/{place.descriptor}/{name}", ignore_errors=True)


def _extract(
    tar: tarfile.TarFile, members: t.Sequence[tarfile.TarInfo], folder: Folder, shared: t.Sequence[str]
) -> None:
    """Creates the folders and files of a release, and the links to what is shared."""
    names = [posixpath.normpath(item.name) for item in members]
    folders = {name for name, item in zip(names, members) if item.isdir()}
    folders |= {str(above) for name in (*names, *shared) for above in pathlib.PurePosixPath(name).parents}
    for path in sorted(folders - {"."}):
        os.close(files.create_folder(folder, path))
    for name, item in zip(names, members):
        stream = tar.extractfile(item)
        if stream:
            files.create(folder, name, stream.read(), 0o755 if item.mode & 0o111 else 0o644, synced=False)
    for path in shared:
        files.create_link(folder, path, "../" * (2 + path.count("/")) + path)


def _flush(folder: Folder) -> None:
    """Write a release to the disk. Otherwise a power cut could leave its final name on a folder of empty files.

    Each file is synced after all have been written, which is faster than in between. A sync of the whole file system
    would wait for the checkpoints of running jobs.
    """
    with acting_as(folder.actor):
        for _path, _folders, names, descriptor in os.fwalk(".", dir_fd=folder.descriptor):
            for name in names:
                if stat.S_ISREG(os.stat(name, dir_fd=descriptor, follow_symlinks=False).st_mode):
                    opened = os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=descriptor)
                    try:
                        os.fsync(opened)
                    finally:
                        os.close(opened)
            os.fsync(descriptor)


def is_complete(archive: str, path: str) -> bool:
    """Return whether no file of the archive is missing or empty in an unpacked release. Raises ReleaseError."""
    try:
        with tarfile.open(archive, "r:*") as tar:
            names = [member.name for member in tar if member.isreg() and member.size]
    except (tarfile.TarError, EOFError, OSError) as exc:
        raise ReleaseError(f"the archive can't be read: {exc}; repeat the run") from exc
    try:
        return all(files.status(os.path.join(path, name)).st_size for name in names)
    except OSError:
        return False


def _check_name(folder: Folder, release: str) -> None:
    named = manifest(files.Files(), folder.path).get("release")
    if named != release:
        raise ReleaseError(
            f"the archive contains release {named or 'without a name'}, not {release}; "
            "remove it from the controller's cache and repeat the run"
        )


def _put_in_place(place: Folder, temporary: str, release: str) -> None:
    with acting_as(place.actor):
        # An incomplete release from an interrupted run is moved aside, not deleted.
        with contextlib.suppress(FileNotFoundError):
            _rename(place, release, f"{release}.incomplete-{int(time.time())}")
        _rename(place, temporary, release)
        os.fsync(place.descriptor)


def _rename(place: Folder, name: str, to: str) -> None:
    os.rename(name, to, src_dir_fd=place.descriptor, dst_dir_fd=place.descriptor)
