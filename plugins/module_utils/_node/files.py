# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes files with the permissions of the user who owns their folder.

All file access on a node goes through this module, and `safe_paths` opens the folders. Writes are atomic: a file is
written under a random name in the same folder, synced, and then renamed.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import fnmatch
import glob
import itertools
import os
import pwd
import stat
import typing as t

from .privileges import Actor, acting_as
from .records import empty_record
from .safe_paths import (
    FOLDER_FLAGS,
    SAFE_OPEN_FLAGS,
    Folder,
    actor_at,
    lstat,
    open_folder,
    open_in,
    open_regular,
    read_link,
    resolve_path,
)
from .users import group_name, ids_of, user_name

# Callers use these names of other modules through this one.
__all__ = [
    "SAFE_OPEN_FLAGS",
    "Folder",
    "actor_at",
    "ids_of",
    "lstat",
    "open_folder",
    "open_in",
    "read_link",
    "user_name",
]

TEXT_LIMIT = 1024 * 1024
DIGEST_LIMIT = 512 * 1024 * 1024
_GLOB_LIMIT = 4096
_CREATE_FLAGS = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW | os.O_CLOEXEC


class FileState(t.TypedDict):
    """The metadata and the digest of a file."""

    exists: bool
    sha256: str | None
    # The mode is octal text, such as "0644".
    mode: str | None
    owner: str | None
    group: str | None
    size: int | None
    # The modification time is in epoch seconds.
    modified: float | None


# --- reading ---------------------------------------------------------------------------------------------------------


def read(path: str, limit: int = TEXT_LIMIT) -> bytes:
    """Read the first `limit` bytes of a regular file. Raises OSError."""
    with os.fdopen(open_regular(path), "rb") as stream:
        return stream.read(limit)


def _read_and_close(descriptor: int, limit: int) -> bytes:
    """Read the first `limit` bytes of a file. For thousands of small files, a buffered stream is much slower."""
    try:
        # Python allocates as much as it is asked to read.
        size, content = min(limit, os.fstat(descriptor).st_size or limit), b""
        while len(content) < size and (block := os.read(descriptor, size - len(content))):
            content += block
        return content
    finally:
        os.close(descriptor)


def tail_in(folder: Folder, name: str, limit: int) -> bytes:
    """Read the complete lines in the last `limit` bytes of a regular file. Does not follow links. Raises OSError."""
    with os.fdopen(open_in(folder, name), "rb") as stream:
        start = max(0, os.fstat(stream.fileno()).st_size - limit)
        stream.seek(start)
        content = stream.read(limit)
    # The first line is dropped, because a secret can't be recognized once the start of its line is cut off.
    return content.partition(b"\n")[2] if start else content


def sha256(path: str) -> str:
    """Return the hexadecimal SHA-256 of a regular file. Raises OSError, also if the file exceeds DIGEST_LIMIT."""
    return _digest(open_regular(path), path)


def _digest(descriptor: int, path: str) -> str:
    import hashlib  # This loads OpenSSL, which the lock guard does not need.

    digest = hashlib.sha256()
    remaining = DIGEST_LIMIT
    with os.fdopen(descriptor, "rb") as stream:
        while remaining > 0:
            block = stream.read(min(1024 * 1024, remaining))
            if not block:
                return digest.hexdigest()
            digest.update(block)
            remaining -= len(block)
    raise OSError(errno.EFBIG, f"larger than {DIGEST_LIMIT} bytes, so its digest is not computed", path)


# --- writing ---------------------------------------------------------------------------------------------------------


def random_hidden_name(name: str) -> str:
    """Return a random hidden file name that no glob pattern for `name` matches."""
    return f".{name}.{os.urandom(8).hex()}"


def _change_owner(descriptor: int, owner: Actor, required: bool) -> None:
    """Change the owner of a new file, unless it already has that owner. Raises OSError.

    Some network volumes, such as RunPod's, do not even let root do this. That is only an error if the change is
    `required`, which it is when nobody but the owner may use the file.
    """
    metadata = os.fstat(descriptor)
    if (metadata.st_uid, metadata.st_gid) == (owner.uid, owner.gid):
        return
    try:
        os.fchown(descriptor, owner.uid, owner.gid)
    except PermissionError:
        if required:
            raise


def create(folder: Folder, name: str, content: bytes, mode: int, owner: Actor | None = None) -> None:
    """Create the file `name` in an open folder. `owner` only applies if root owns the folder. Raises OSError."""
    with acting_as(folder.actor):
        descriptor = os.open(name, _CREATE_FLAGS, 0o600, dir_fd=folder.descriptor)
        try:
            if owner is not None and folder.actor.uid == 0 and os.geteuid() == 0:
                _change_owner(descriptor, owner, required=not mode & 0o004)
            os.fchmod(descriptor, mode)
            remaining = memoryview(content)
            while remaining:
                remaining = remaining[os.write(descriptor, remaining) :]
            os.fsync(descriptor)
        except BaseException:
            os.unlink(name, dir_fd=folder.descriptor)
            raise
        finally:
            os.close(descriptor)


def write(path: str, content: bytes, mode: int | None = None, owner: Actor | None = None) -> None:
    """Replace the file at `path` atomically. Raises OSError.

    `mode` and `owner` default to those of the old file. A new file gets mode 0644 and the owner of the folder. A
    symbolic link at `path` is replaced, not followed.
    """
    parent, name = os.path.split(os.path.abspath(path))
    with open_folder(parent) as folder:
        if mode is None or owner is None:
            with acting_as(folder.actor), contextlib.suppress(FileNotFoundError):
                existing = os.stat(name, dir_fd=folder.descriptor, follow_symlinks=False)
                mode = stat.S_IMODE(existing.st_mode) if mode is None and stat.S_ISREG(existing.st_mode) else mode
                owner = Actor(existing.st_uid, existing.st_gid) if owner is None else owner
        temporary_name = random_hidden_name(name)
        create(folder, temporary_name, content, 0o644 if mode is None else mode, owner)
        rename_into_place(folder, temporary_name, name)


def write_link(path: str, target: str) -> None:
    """Replace `path` atomically with a symbolic link to `target`. Raises OSError."""
    parent, name = os.path.split(os.path.abspath(path))
    with open_folder(parent) as folder:
        temporary_name = random_hidden_name(name)
        create_link(folder, temporary_name, target)
        rename_into_place(folder, temporary_name, name)


def create_link(folder: Folder, name: str, target: str) -> None:
    """Create the symbolic link `name` in an open folder. Raises OSError."""
    with acting_as(folder.actor):
        os.symlink(target, name, dir_fd=folder.descriptor)


def rename_into_place(folder: Folder, temporary_name: str, name: str) -> None:
    """Rename a temporary file to `name` and sync the folder. Removes the file if the rename fails. Raises OSError."""
    with acting_as(folder.actor):
        try:
            os.rename(temporary_name, name, src_dir_fd=folder.descriptor, dst_dir_fd=folder.descriptor)
        except BaseException:
            os.unlink(temporary_name, dir_fd=folder.descriptor)
            raise
        os.fsync(folder.descriptor)


def remove(path: str) -> bool:
    """Remove a file or a link, but never a folder, and return whether it existed. Raises OSError."""
    parent, name = os.path.split(os.path.abspath(path))
    with open_folder(parent) as folder, acting_as(folder.actor):
        try:
            os.unlink(name, dir_fd=folder.descriptor)
        except FileNotFoundError:
            return False
        os.fsync(folder.descriptor)
        return True


def remove_empty_folder(path: str) -> bool:
    """Remove a folder if it is empty, and return whether it was removed. Raises OSError."""
    parent, name = os.path.split(os.path.abspath(path))
    with open_folder(parent) as folder, acting_as(folder.actor):
        try:
            os.rmdir(name, dir_fd=folder.descriptor)
        except OSError as exc:
            if exc.errno not in (errno.ENOENT, errno.ENOTEMPTY, errno.EEXIST, errno.ENOTDIR):
                raise
            return False
        os.fsync(folder.descriptor)
        return True


def make_folders(path: str, mode: int = 0o755, owner: Actor | None = None) -> list[str]:
    """Create the missing folders of `path` and return them, outermost first. Raises OSError.

    Each folder is created as the owner of its parent. If that is root, the new folder belongs to `owner`.
    """
    path = os.path.abspath(path)
    missing: list[str] = []
    while not os.path.isdir(path):
        missing.append(path)
        path = os.path.dirname(path)
    created = []
    for missing_path in reversed(missing):
        parent, name = os.path.split(missing_path)
        with open_folder(parent) as folder:
            try:
                os.close(create_folder(folder, name, mode, owner))
            except FileExistsError:
                # Another process has just created the folder. If it is unsafe, opening it will fail.
                if not os.path.isdir(missing_path):
                    raise
                continue
        created.append(missing_path)
    return created


def create_folder(folder: Folder, name: str, mode: int = 0o755, owner: Actor | None = None) -> int:
    """Create the folder `name` in an open folder and return its descriptor.

    `owner` only applies if root owns the parent folder. Raises OSError.
    """
    with acting_as(folder.actor):
        os.mkdir(name, 0o700, dir_fd=folder.descriptor)
        descriptor = os.open(name, FOLDER_FLAGS, dir_fd=folder.descriptor)
        try:
            if os.geteuid() == 0 and os.fstat(descriptor).st_uid != folder.actor.uid:
                raise PermissionError(
                    errno.EPERM, "the new folder was replaced by another one while it was being created", name
                )
            os.fchmod(descriptor, mode)
            if owner is not None and folder.actor.uid == 0 and os.geteuid() == 0:
                _change_owner(descriptor, owner, required=True)
        except BaseException:
            os.close(descriptor)
            raise
    return descriptor


@contextlib.contextmanager
def locked(path: str) -> t.Iterator[None]:
    """Hold an exclusive flock on the file at `path`, which is created if it is missing and is never removed.

    Raises BlockingIOError if another process holds the lock, and OSError for other failures.
    """
    parent, name = os.path.split(os.path.abspath(path))
    with open_folder(parent) as folder, acting_as(folder.actor):
        flags = os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC
        descriptor = os.open(name, flags, 0o600, dir_fd=folder.descriptor)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield
    finally:
        os.close(descriptor)


# --- a tree of files -------------------------------------------------------------------------------------------------


class Files:
    """Read-only access to the files below `root`.

    Paths are given as the node sees them, without `root`, and `~` stands for `home`. A missing or unreadable file gives
    None or an empty result, never an exception.
    """

    def __init__(self, root: str = "/", home: str | None = None) -> None:
        self.root = root.rstrip("/")
        self.home = home

    def expand(self, path: str) -> str:
        """Expand `~`, `~user` and `$HOME` in a path, and normalize it. An unknown user is not expanded."""
        if self.home and (path == "~" or path.startswith("~/")):
            path = self.home + path[1:]
        elif path.startswith("~"):
            name, separator, rest = path[1:].partition("/")
            path = (self.home_of(name) or path[: len(name) + 1]) + separator + rest
        if self.home:
            path = path.replace("${HOME}", self.home).replace("$HOME", self.home)
        return os.path.normpath(path) if path else path

    def home_of(self, user: str) -> str | None:
        """Return the home folder of a user, or None if there is no such user."""
        if not self.root:
            try:
                return pwd.getpwnam(user).pw_dir
            except KeyError:
                return None
        for line in (self.text("/etc/passwd") or "").splitlines():
            fields = line.split(":")
            if fields[0] == user and len(fields) > 5:
                return fields[5]
        return None

    def real(self, path: str) -> str:
        """Return the path to pass to the operating system: expanded, and prefixed with `root`."""
        return self.root + self.expand(path)

    def _status(self, path: str) -> os.stat_result | None:
        """Return the `stat` result of a path. Each link is followed with the permissions of its owner."""
        try:
            with resolve_path(self.real(path)) as location, acting_as(location[0].actor):
                folder, name = location
                return os.stat(name, dir_fd=folder.descriptor, follow_symlinks=False)
        except (OSError, ValueError):
            return None

    def _type_and_mode(self, path: str) -> int:
        """Return the `st_mode` of a path, or 0 if it does not exist."""
        metadata = self._status(path)
        return 0 if metadata is None else metadata.st_mode

    def exists(self, path: str) -> bool:
        """Return whether a path exists. A broken link counts as missing."""
        return self._type_and_mode(path) != 0

    def is_file(self, path: str) -> bool:
        """Return whether a path is a regular file."""
        return stat.S_ISREG(self._type_and_mode(path))

    def is_directory(self, path: str) -> bool:
        """Return whether a path is a folder."""
        return stat.S_ISDIR(self._type_and_mode(path))

    def is_executable(self, path: str) -> bool:
        """Return whether a path is an executable file."""
        mode = self._type_and_mode(path)
        return stat.S_ISREG(mode) and bool(mode & 0o111)

    def mode(self, path: str) -> int:
        """Return the permission bits of a path, or 0 if it does not exist."""
        return stat.S_IMODE(self._type_and_mode(path))

    def modified(self, path: str) -> float | None:
        """Return when a file was last written, or None if that is not known."""
        status = self._status(path)
        return status.st_mtime if status else None

    def size(self, path: str) -> int | None:
        """Return the size of a file in bytes, or None if that is not known."""
        status = self._status(path)
        return status.st_size if status else None

    def owner(self, path: str) -> Actor | None:
        """Return the owner of a path, or None if it does not exist."""
        metadata = self._status(path)
        return None if metadata is None else Actor(metadata.st_uid, metadata.st_gid)

    def link(self, path: str) -> str | None:
        """Return the target of a symbolic link, or None if the path is not a link."""
        try:
            return os.readlink(self.real(path))
        except OSError:
            return None

    def contents(self, paths: t.Iterable[str], limit: int) -> t.Iterator[tuple[str, bytes]]:
        """Yield the path and the first `limit` bytes of each file. Consecutive files of a folder share one lookup."""
        for parent, group in itertools.groupby(paths, os.path.dirname):
            with contextlib.suppress(OSError, ValueError), open_folder(self.real(parent)) as folder:
                for path in group:
                    try:
                        content: bytes | None = _read_and_close(open_in(folder, os.path.basename(path)), limit)
                    except OSError:
                        # The path may be a link, which `open_in` does not follow.
                        content = self.bytes(path, limit)
                    if content is not None:
                        yield path, content

    def bytes(self, path: str, limit: int = TEXT_LIMIT) -> bytes | None:
        """Read the first `limit` bytes of a regular file."""
        try:
            return read(self.real(path), limit)
        except (OSError, ValueError):
            return None

    def text(self, path: str, limit: int = TEXT_LIMIT) -> str | None:
        """Read the first `limit` bytes of a file as text. Invalid UTF-8 becomes replacement characters."""
        data = self.bytes(path, limit)
        return None if data is None else data.decode("utf-8", "replace")

    def check_readable(self, path: str) -> None:
        """Raise OSError if a regular file can't be read. The other methods treat such a file as missing."""
        if self.is_file(path):
            try:
                read(self.real(path), 1)
            except FileNotFoundError:
                return
            except OSError as error:
                raise OSError(error.errno, error.strerror, path) from error

    def tail(self, path: str, count: int, limit: int = 64 * 1024, containing: str = "") -> list[str]:
        """Return the last `count` non-empty lines that contain a text, within the last `limit` bytes of a file."""
        try:
            with os.fdopen(open_regular(self.real(path)), "rb") as stream:
                stream.seek(max(0, os.fstat(stream.fileno()).st_size - limit))
                content = stream.read(limit).decode("utf-8", "replace")
        except (OSError, ValueError):
            return []
        lines = content.splitlines() if containing in content else []
        return [line.rstrip() for line in lines if containing in line and line.strip()][-count:]

    def names(self, path: str) -> list[str]:
        """List the names in a folder, sorted. Bytes that are not UTF-8 are escaped."""
        try:
            with open_folder(self.real(path)) as folder, acting_as(folder.actor):
                entries = os.listdir(folder.descriptor)
        except (OSError, ValueError):
            return []
        return sorted(os.fsencode(name).decode("utf-8", "backslashreplace") for name in entries)

    def glob(self, pattern: str) -> list[str]:
        """Return the sorted paths that match a pattern, including broken links."""
        *parent_patterns, name_pattern = self.expand(pattern).lstrip("/").split("/")
        paths = [""]
        for part in parent_patterns:
            paths = self._matching(paths, part) if glob.has_magic(part) else [f"{path}/{part}" for path in paths]
        return sorted(self._matching(paths, name_pattern))

    def _matching(self, folders: t.Iterable[str], pattern: str) -> list[str]:
        matches = []
        for folder in folders:
            for name in self.names(folder or "/"):
                is_hidden = name.startswith(".") and not pattern.startswith(".")
                if not is_hidden and fnmatch.fnmatchcase(name, pattern):
                    matches.append(f"{folder}/{name}")
        return matches[:_GLOB_LIMIT]

    def walk(self, path: str, skip: t.Container[str] = ()) -> t.Iterator[str]:
        """Yield the paths of all files below a folder.

        Links are not followed, and folders in `skip` are not entered.
        """
        listings: list[tuple[str, list[str]]] = []
        with contextlib.suppress(OSError), open_folder(self.real(path)) as folder, acting_as(folder.actor):
            # The walk uses descriptors, so that nobody can swap a folder while it runs.
            for subfolder, folders, names, _descriptor in os.fwalk(".", dir_fd=folder.descriptor):
                folders[:] = [name for name in folders if name not in skip]
                listings.append((subfolder[2:], names))
        for subfolder, names in listings:
            prefix = os.path.join(self.expand(path), subfolder, "")
            yield from (prefix + name for name in sorted(names))

    def describe(self, path: str) -> FileState:
        """Return the metadata and the digest of a file. Links are followed. A folder or a device has no digest."""
        metadata = self._status(path)
        if metadata is None:
            return empty_record(FileState)
        digest = None
        if stat.S_ISREG(metadata.st_mode):
            with contextlib.suppress(OSError):
                digest = sha256(self.real(path))
        return {
            "exists": True,
            "sha256": digest,
            "mode": f"{stat.S_IMODE(metadata.st_mode):04o}",
            "owner": user_name(metadata.st_uid),
            "group": group_name(metadata.st_gid),
            "size": metadata.st_size,
            "modified": metadata.st_mtime,
        }
