# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes files with the rights of the owner of their folder.

All access to files on a node goes through here; `places` finds the folder. A file is written under a random name beside
its place, synced, and renamed, so it is never there in part.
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
import time
import typing as t

from .places import (
    CAREFULLY,
    FOLDER,
    Folder,
    actor_at,
    open_in,
    open_regular,
    opened_folder,
    resolved,
    status,
    target_of,
)
from .records import unknown
from .rights import Actor, acting_as
from .users import group_name, ids_of, user_name

# Names of other modules that callers use through this one.
__all__ = ["CAREFULLY", "Folder", "actor_at", "ids_of", "open_in", "opened_folder", "status", "target_of", "user_name"]

TEXT_LIMIT = 1024 * 1024
DIGEST_LIMIT = 512 * 1024 * 1024
_GLOB_LIMIT = 4096
_CREATE = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW | os.O_CLOEXEC


class FileState(t.TypedDict):
    """What is known about a file."""

    exists: bool
    sha256: str | None
    # Such as "0644".
    mode: str | None
    owner: str | None
    group: str | None
    size: int | None
    # Epoch seconds.
    modified: float | None


# --- reading ---------------------------------------------------------------------------------------------------------


def read(path: str, limit: int = TEXT_LIMIT) -> bytes:
    """The first `limit` bytes of a regular file. Raises OSError."""
    with os.fdopen(open_regular(path), "rb") as stream:
        return stream.read(limit)


def tail_in(folder: Folder, name: str, limit: int) -> bytes:
    """The whole lines in the last `limit` bytes of a regular file. Links are not followed. Raises OSError."""
    with os.fdopen(open_in(folder, name), "rb") as stream:
        start = max(0, os.fstat(stream.fileno()).st_size - limit)
        stream.seek(start)
        content = stream.read(limit)
    # Secrets can't be recognised in a line without its beginning.
    return content.partition(b"\n")[2] if start else content


def sha256(path: str) -> str:
    """The hexadecimal SHA-256 of a regular file. Raises OSError, also if it is larger than DIGEST_LIMIT."""
    return _digest(open_regular(path), path)


def _digest(descriptor: int, path: str) -> str:
    import hashlib  # Loads OpenSSL, which the lock guard does not need.

    digest = hashlib.sha256()
    left = DIGEST_LIMIT
    with os.fdopen(descriptor, "rb") as stream:
        while left > 0:
            block = stream.read(min(1024 * 1024, left))
            if not block:
                return digest.hexdigest()
            digest.update(block)
            left -= len(block)
    raise OSError(errno.EFBIG, f"larger than {DIGEST_LIMIT} bytes: not digested", path)


# --- writing ---------------------------------------------------------------------------------------------------------


def hidden_name(name: str) -> str:
    """A random hidden name, which no pattern for `name` matches."""
    return f".{name}.{os.urandom(8).hex()}"


def _give(descriptor: int, owner: Actor, needed: bool) -> None:
    """Gives a new file to its owner, if it has another one. Raises OSError.

    Some network volumes, such as RunPod's, refuse that even to root. It is `needed` if nobody else may use the file.
    """
    found = os.fstat(descriptor)
    if (found.st_uid, found.st_gid) == (owner.uid, owner.gid):
        return
    try:
        os.fchown(descriptor, owner.uid, owner.gid)
    except PermissionError:
        if needed:
            raise


def create(
    folder: Folder, name: str, content: bytes, mode: int, owner: Actor | None = None, synced: bool = True
) -> None:
    """Creates the file `name` in an opened folder. `owner` only counts if root owns the folder. Raises OSError."""
    with acting_as(folder.actor):
        descriptor = os.open(name, _CREATE, 0o600, dir_fd=folder.descriptor)
        try:
            if owner is not None and folder.actor.uid == 0 and os.geteuid() == 0:
                _give(descriptor, owner, needed=not mode & 0o004)
            os.fchmod(descriptor, mode)
            left = memoryview(content)
            while left:
                left = left[os.write(descriptor, left) :]
            if synced:
                os.fsync(descriptor)
        except BaseException:
            os.unlink(name, dir_fd=folder.descriptor)
            raise
        finally:
            os.close(descriptor)


def write(path: str, content: bytes, mode: int | None = None, owner: Actor | None = None) -> None:
    """Replaces the file at `path` in one step. Raises OSError.

    Without `mode` and `owner`, it keeps those of the old file. A new file gets 0644 and the owner of the folder. A link
    at `path` is replaced, not followed.
    """
    above, name = os.path.split(os.path.abspath(path))
    with opened_folder(above) as folder:
        if mode is None or owner is None:
            with acting_as(folder.actor), contextlib.suppress(FileNotFoundError):
                found = os.stat(name, dir_fd=folder.descriptor, follow_symlinks=False)
                mode = stat.S_IMODE(found.st_mode) if mode is None and stat.S_ISREG(found.st_mode) else mode
                owner = Actor(found.st_uid, found.st_gid) if owner is None else owner
        spare = hidden_name(name)
        create(folder, spare, content, 0o644 if mode is None else mode, owner)
        land(folder, spare, name)


def link(path: str, target: str) -> None:
    """Replaces `path` with a symbolic link to `target` in one step. Raises OSError."""
    above, name = os.path.split(os.path.abspath(path))
    with opened_folder(above) as folder:
        spare = hidden_name(name)
        create_link(folder, spare, target)
        land(folder, spare, name)


def create_link(folder: Folder, name: str, target: str) -> None:
    """Creates the symbolic link `name` in an opened folder. Raises OSError."""
    with acting_as(folder.actor):
        os.symlink(target, name, dir_fd=folder.descriptor)


def land(folder: Folder, spare: str, name: str) -> None:
    """Renames `spare` to `name` and syncs the folder. If that fails, `spare` is removed. Raises OSError."""
    with acting_as(folder.actor):
        try:
            os.rename(spare, name, src_dir_fd=folder.descriptor, dst_dir_fd=folder.descriptor)
        except BaseException:
            os.unlink(spare, dir_fd=folder.descriptor)
            raise
        os.fsync(folder.descriptor)


def remove(path: str) -> bool:
    """Removes a file or link, never a folder. Returns whether it existed. Raises OSError."""
    above, name = os.path.split(os.path.abspath(path))
    with opened_folder(above) as folder, acting_as(folder.actor):
        try:
            os.unlink(name, dir_fd=folder.descriptor)
        except FileNotFoundError:
            return False
        os.fsync(folder.descriptor)
        return True


def remove_empty_folder(path: str) -> bool:
    """Removes a folder if it is empty. Returns whether it was. Raises OSError."""
    above, name = os.path.split(os.path.abspath(path))
    with opened_folder(above) as folder, acting_as(folder.actor):
        try:
            os.rmdir(name, dir_fd=folder.descriptor)
        except OSError as exc:
            if exc.errno not in (errno.ENOENT, errno.ENOTEMPTY, errno.EEXIST, errno.ENOTDIR):
                raise
            return False
        os.fsync(folder.descriptor)
        return True


def make_folders(path: str, mode: int = 0o755, owner: Actor | None = None) -> list[str]:
    """Creates the missing folders of `path`, each as the owner of the one above it. Returns them, outermost first.

    If root owns the place, they belong to `owner`. Raises OSError.
    """
    path = os.path.abspath(path)
    missing: list[str] = []
    while not os.path.isdir(path):
        missing.append(path)
        path = os.path.dirname(path)
    made = []
    for place in reversed(missing):
        above, name = os.path.split(place)
        with opened_folder(above) as folder:
            try:
                os.close(create_folder(folder, name, mode, owner))
            except FileExistsError:
                # Somebody else has just created it. If it is unsafe, opening it will fail.
                if not os.path.isdir(place):
                    raise
                continue
        made.append(place)
    return made


def create_folder(folder: Folder, name: str, mode: int = 0o755, owner: Actor | None = None) -> int:
    """Creates the folder `name` in an opened folder. Returns its descriptor. `owner` as in `create`. Raises OSError."""
    with acting_as(folder.actor):
        os.mkdir(name, 0o700, dir_fd=folder.descriptor)
        descriptor = os.open(name, FOLDER, dir_fd=folder.descriptor)
        try:
            if os.geteuid() == 0 and os.fstat(descriptor).st_uid != folder.actor.uid:
                raise PermissionError(errno.EPERM, "somebody put another folder into its place", name)
            os.fchmod(descriptor, mode)
            if owner is not None and folder.actor.uid == 0 and os.geteuid() == 0:
                _give(descriptor, owner, needed=True)
        except BaseException:
            os.close(descriptor)
            raise
    return descriptor


@contextlib.contextmanager
def locked(path: str) -> t.Iterator[None]:
    """Holds an exclusive flock on the file at `path`, which is created if missing and never removed.

    Raises BlockingIOError if another process holds it, and OSError.
    """
    above, name = os.path.split(os.path.abspath(path))
    with opened_folder(above) as folder, acting_as(folder.actor):
        flags = os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC
        descriptor = os.open(name, flags, 0o600, dir_fd=folder.descriptor)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield
    finally:
        os.close(descriptor)


# --- a tree of files -------------------------------------------------------------------------------------------------


class Files:
    """The files below `root`, for reading. Paths are those that the node uses. `home` is what `~` stands for.

    A file that is missing or unreadable is None or empty, never an error.
    """

    def __init__(self, root: str = "/", home: str | None = None) -> None:
        self.root = root.rstrip("/")
        self.home = home

    def expand(self, path: str) -> str:
        """The path with `~`, `~user`, `$HOME` and `..` resolved. An unknown user stays as it is written."""
        if self.home and (path == "~" or path.startswith("~/")):
            path = self.home + path[1:]
        elif path.startswith("~"):
            name, separator, rest = path[1:].partition("/")
            path = (self.home_of(name) or path[: len(name) + 1]) + separator + rest
        if self.home:
            path = path.replace("${HOME}", self.home).replace("$HOME", self.home)
        return os.path.normpath(path) if path else path

    def home_of(self, user: str) -> str | None:
        """The home folder of a user. None if there is no such user."""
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
        """The path for the operating system."""
        return self.root + self.expand(path)

    def _status(self, path: str) -> os.stat_result | None:
        """The status of the path. Links are followed with the rights of their owners."""
        try:
            with resolved(self.real(path)) as place, acting_as(place[0].actor):
                folder, name = place
                return os.stat(name, dir_fd=folder.descriptor, follow_symlinks=False)
        except (OSError, ValueError):
            return None

    def _type_and_mode(self, path: str) -> int:
        """The type and the permissions of the path; 0 if it does not exist."""
        found = self._status(path)
        return 0 if found is None else found.st_mode

    def exists(self, path: str) -> bool:
        """Whether the path exists. A broken link does not."""
        return self._type_and_mode(path) != 0

    def is_file(self, path: str) -> bool:
        """Whether the path is a regular file."""
        return stat.S_ISREG(self._type_and_mode(path))

    def is_directory(self, path: str) -> bool:
        """Whether the path is a folder."""
        return stat.S_ISDIR(self._type_and_mode(path))

    def is_executable(self, path: str) -> bool:
        """Whether the path is an executable file."""
        found = self._type_and_mode(path)
        return stat.S_ISREG(found) and bool(found & 0o111)

    def mode(self, path: str) -> int:
        """The permissions of a file or folder; none where there is none."""
        return stat.S_IMODE(self._type_and_mode(path))

    def owner(self, path: str) -> Actor | None:
        """The owner of a file or folder. None if it does not exist."""
        found = self._status(path)
        return None if found is None else Actor(found.st_uid, found.st_gid)

    def link(self, path: str) -> str | None:
        """The target of a symbolic link. None if there is no link."""
        try:
            return os.readlink(self.real(path))
        except OSError:
            return None

    def contents(self, paths: t.Iterable[str], limit: int) -> t.Iterator[tuple[str, bytes]]:
        """The path and the first `limit` bytes of many files. The way to a folder is walked once for all in it."""
        for above, group in itertools.groupby(paths, os.path.dirname):
            with contextlib.suppress(OSError, ValueError), opened_folder(self.real(above)) as folder:
                for path in group:
                    try:
                        with os.fdopen(open_in(folder, os.path.basename(path)), "rb") as stream:
                            content: bytes | None = stream.read(limit)
                    except OSError:
                        # It may be a link.
                        content = self.bytes(path, limit)
                    if content is not None:
                        yield path, content

    def bytes(self, path: str, limit: int = TEXT_LIMIT) -> bytes | None:
        """The first `limit` bytes of a regular file."""
        try:
            return read(self.real(path), limit)
        except (OSError, ValueError):
            return None

    def text(self, path: str, limit: int = TEXT_LIMIT) -> str | None:
        """The first bytes of a file as text. Invalid UTF-8 becomes replacement characters."""
        data = self.bytes(path, limit)
        return None if data is None else data.decode("utf-8", "replace")

    def tail(self, path: str, count: int, limit: int = 64 * 1024) -> list[str]:
        """The last `count` lines in the last `limit` bytes of a file."""
        try:
            with os.fdopen(open_regular(self.real(path)), "rb") as stream:
                stream.seek(max(0, os.fstat(stream.fileno()).st_size - limit))
                lines = stream.read(limit).decode("utf-8", "replace").splitlines()
        except (OSError, ValueError):
            return []
        return [line.rstrip() for line in lines if line.strip()][-count:]

    def names(self, path: str) -> list[str]:
        """The sorted names in a folder. Bytes that are not UTF-8 are escaped."""
        try:
            with opened_folder(self.real(path)) as folder, acting_as(folder.actor):
                found = os.listdir(folder.descriptor)
        except (OSError, ValueError):
            return []
        return sorted(os.fsencode(name).decode("utf-8", "backslashreplace") for name in found)

    def glob(self, pattern: str) -> list[str]:
        """The sorted paths that match a pattern, with broken links."""
        *above, last = self.expand(pattern).lstrip("/").split("/")
        found = [""]
        for part in above:
            found = self._matching(found, part) if glob.has_magic(part) else [f"{path}/{part}" for path in found]
        return sorted(self._matching(found, last))

    def _matching(self, folders: t.Iterable[str], pattern: str) -> list[str]:
        shown = [(path, name) for path in folders for name in self.names(path or "/")]
        found = [f"{path}/{name}" for path, name in shown if name[:1] != "." or pattern[:1] == "."]
        return [path for path in found if fnmatch.fnmatchcase(os.path.basename(path), pattern)][:_GLOB_LIMIT]

    def walk(self, path: str, skip: t.Container[str] = ()) -> t.Iterator[str]:
        """The paths of all files below a folder, without following links or entering folders in `skip`."""
        listed: list[tuple[str, list[str]]] = []
        with contextlib.suppress(OSError), opened_folder(self.real(path)) as folder, acting_as(folder.actor):
            # Using descriptors, so that nobody can swap a folder meanwhile.
            for where, folders, names, _descriptor in os.fwalk(".", dir_fd=folder.descriptor):
                folders[:] = [name for name in folders if name not in skip]
                listed.append((where[2:], names))
        for where, names in listed:
            yield from (os.path.join(self.expand(path), where, name) for name in sorted(names))

    def digests(self, path: str, names: t.Container[str], seconds: float) -> dict[str, str | None]:
        """`{name: SHA-256}` of the regular files below a folder that are among `names` (relative paths).

        A file gets None, without being read, if it has not changed since the folder was moved into its place. The
        kernel's change times (ctime) show that, and nobody can set them. This saves reading the hundreds of files of a
        release. Raises TimeoutError after `seconds`.
        """
        found: dict[str, str | None] = {}
        end = time.monotonic() + seconds
        with contextlib.suppress(OSError), opened_folder(self.real(path)) as folder, acting_as(folder.actor):
            placed = os.fstat(folder.descriptor).st_ctime_ns
            for where, _folders, members, descriptor in os.fwalk(".", dir_fd=folder.descriptor):
                for name in (item for item in members if os.path.join(where[2:], item) in names):
                    if time.monotonic() > end:
                        break
                    full = os.path.join(where[2:], name)
                    with contextlib.suppress(OSError):
                        known = os.stat(name, dir_fd=descriptor, follow_symlinks=False)
                        if stat.S_ISREG(known.st_mode) and known.st_ctime_ns < placed:
                            found[full] = None
                            continue
                        opened = os.open(name, os.O_RDONLY | CAREFULLY, dir_fd=descriptor)
                        found[full] = _digest(opened, full)
        if time.monotonic() > end:
            raise TimeoutError(f"the files of {path} could not be compared within {seconds:g} s")
        return found

    def describe(self, path: str) -> FileState:
        """What is known about a file. A folder or device has no digest, and links are followed."""
        found = self._status(path)
        if found is None:
            return unknown(FileState)
        digest = None
        if stat.S_ISREG(found.st_mode):
            with contextlib.suppress(OSError):
                digest = sha256(self.real(path))
        return {
            "exists": True,
            "sha256": digest,
            "mode": f"{stat.S_IMODE(found.st_mode):04o}",
            "owner": user_name(found.st_uid),
            "group": group_name(found.st_gid),
            "size": found.st_size,
            "modified": found.st_mtime,
        }
