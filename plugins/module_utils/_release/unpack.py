# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Unpacks a release. The archive is validated before anything is written, and the release appears atomically."""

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
from .._node.privileges import ROOT, Actor, acting_as, current_actor
from .installed import read_manifest
from .layout import MAX_ARCHIVE_MEMBERS, MAX_RELEASE_BYTES, ReleaseError


def unpack(archive: str, sha256: str, root: str, release: str, owner: Actor, shared: t.Sequence[str]) -> None:
    """Unpack `release` from `archive` below `root`, for `owner`. Raises ReleaseError.

    Each path in `shared` becomes a link from the release to the same path below `root`. In a user's folder, everything
    is done as that user. The exception is a release that belongs to root: root creates it by descriptor, so that the
    user can read it but not change it.
    """
    actual_sha256 = files.sha256(archive)
    if actual_sha256 != sha256:
        raise ReleaseError(
            f"the archive was damaged during the transfer (sha256 {actual_sha256}, not {sha256}); repeat the run"
        )
    try:
        with tarfile.open(archive, "r:*") as tar:
            members = tar.getmembers()
            _check_members(members)
            for path in shared:
                # A name with a dot is taken to be a file.
                if "." not in posixpath.basename(path):
                    files.make_folders(os.path.join(root, path), owner=owner)
            with (
                _open_releases_folder(root, owner) as releases_folder,
                _staging_folder(releases_folder, release, owner) as (temporary, folder),
            ):
                _extract(tar, members, folder, shared)
                _check_name(folder, release)
                _sync_tree(folder)
                _put_in_place(releases_folder, temporary, release)
    except (tarfile.TarError, EOFError) as exc:
        raise ReleaseError(
            f"the archive can't be read: {exc}; remove it from the controller's cache and repeat the run"
        ) from exc
    except OSError as exc:
        raise ReleaseError(f"{root}: {exc.filename or release} can't be written: {exc.strerror or exc}") from exc


def _check_members(members: t.Sequence[tarfile.TarInfo]) -> None:
    errors = []
    for member in members:
        name = member.name
        if not member.isreg() and not member.isdir():
            errors.append(f"{name} is neither a file nor a folder")
        elif not name or posixpath.isabs(name) or "\\" in name or "\0" in name or ".." in name.split("/"):
            errors.append(f"{name or '(empty name)'} is outside the release")
    if len(members) > MAX_ARCHIVE_MEMBERS or sum(member.size for member in members) > MAX_RELEASE_BYTES:
        errors.append(f"it has more than {MAX_ARCHIVE_MEMBERS} members or {MAX_RELEASE_BYTES} bytes")
    if errors:
        raise ReleaseError(f"the archive is not unpacked: {'; '.join(errors[:10])}")


@contextlib.contextmanager
def _open_releases_folder(root: str, owner: Actor) -> t.Iterator[Folder]:
    path = os.path.join(root, "releases")
    files.make_folders(path, owner=owner)
    with files.open_folder(path) as releases_folder:
        yield as_root(releases_folder) if owner == ROOT else releases_folder


def as_root(folder: Folder) -> Folder:
    """Return an open folder for use with root's permissions. Raises PermissionError if a user's link led to it."""
    if os.geteuid() == 0 and os.fstat(folder.descriptor).st_uid != folder.actor.uid:
        raise PermissionError(errno.EPERM, "a user's link points to it", folder.path)
    return folder._replace(actor=ROOT)


@contextlib.contextmanager
def _staging_folder(releases_folder: Folder, release: str, owner: Actor) -> t.Iterator[tuple[str, Folder]]:
    """Create a temporary folder and yield its name and the folder. It is removed afterwards unless it was renamed."""
    temporary = files.random_hidden_name(release)
    descriptor = files.create_folder(releases_folder, temporary, 0o755, owner)
    try:
        metadata = os.fstat(descriptor)
        actor = Actor(metadata.st_uid, metadata.st_gid) if os.geteuid() == 0 else current_actor()
        yield temporary, Folder(descriptor, os.path.join(releases_folder.path, temporary), actor)
    finally:
        os.close(descriptor)
        remove_tree(releases_folder, temporary)


def remove_tree(parent: Folder, name: str) -> None:
    """Remove a subfolder if it exists. Links are not followed."""
    with acting_as(parent.actor):
        shutil.rmtree(f"/proc/self/fd/{parent.descriptor}/{name}", ignore_errors=True)


def _extract(
    tar: tarfile.TarFile, members: t.Sequence[tarfile.TarInfo], folder: Folder, shared: t.Sequence[str]
) -> None:
    """Create the folders and files of a release, and its links to the shared paths."""
    names = [posixpath.normpath(member.name) for member in members]
    folders = {name for name, member in zip(names, members) if member.isdir()}
    folders |= {str(parent) for name in (*names, *shared) for parent in pathlib.PurePosixPath(name).parents}
    for path in sorted(folders - {"."}):
        os.close(files.create_folder(folder, path))
    for name, member in zip(names, members):
        stream = tar.extractfile(member)
        if stream:
            files.create(folder, name, stream.read(), 0o755 if member.mode & 0o111 else 0o644, synced=False)
    for path in shared:
        files.create_link(folder, path, "../" * (2 + path.count("/")) + path)


def _sync_tree(folder: Folder) -> None:
    """Sync a release to disk. Otherwise, a power cut could leave a folder of empty files under its final name.

    The files are synced after all of them have been written, which is faster than syncing each one in between. Syncing
    the whole file system would wait for the checkpoints of running jobs.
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
        return all(files.lstat(os.path.join(path, name)).st_size for name in names)
    except OSError:
        return False


def _check_name(folder: Folder, release: str) -> None:
    actual_release = read_manifest(files.Files(), folder.path).get("release")
    if actual_release != release:
        raise ReleaseError(
            f"the archive contains release {actual_release or 'without a name'}, not {release}; "
            "remove it from the controller's cache and repeat the run"
        )


def _put_in_place(releases_folder: Folder, temporary: str, release: str) -> None:
    with acting_as(releases_folder.actor):
        # An incomplete release from an interrupted run is moved aside, not deleted.
        with contextlib.suppress(FileNotFoundError):
            _rename(releases_folder, release, f"{release}.incomplete-{int(time.time())}")
        _rename(releases_folder, temporary, release)
        os.fsync(releases_folder.descriptor)


def _rename(releases_folder: Folder, name: str, new_name: str) -> None:
    os.rename(name, new_name, src_dir_fd=releases_folder.descriptor, dst_dir_fd=releases_folder.descriptor)
