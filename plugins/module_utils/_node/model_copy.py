# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a finished model in parts, and writes these to a new file on the leader's machine.

The parts pass through the controller as module results and arguments. That works wherever a module does, also under
`become`, and on a provider's SSH proxy without SFTP.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import math
import os
import pathlib
import shutil
import stat
import typing as t

from .files import Files
from .model_files import is_written, training_starts

PART_BYTES = 8 * 1024 * 1024
# A model for the leader leaves this much of its disk free.
MIN_FREE_BYTES = 10 * 10**9


class Source(t.TypedDict):
    """A model, as all of its parts must find it."""

    size: int
    modified: float
    sha256: str


class Target(Source):
    """The copy of a model."""

    path: str


def inspect(path: str, modified: float | None) -> Source | None:
    """Return the size and the digest of a model. Raises OSError if it has another date, or a training writes it.

    Without a date, any file counts, and a missing one gives None.
    """
    if modified is None:
        if not os.path.lexists(path):
            return None
        modified = os.lstat(path).st_mtime
    folder, name = os.path.split(path)
    if training_starts(os.path.realpath(folder), Files()).get(name, math.inf) <= modified or is_written(path):
        raise OSError("a running training writes it")
    with _opened(path, modified) as stream:
        return {"size": os.fstat(stream.fileno()).st_size, "modified": modified, "sha256": _digest(stream)}


def read(path: str, modified: float, offset: int, size: int | None = None) -> str:
    """Return a part of a model in Base64. Raises OSError if it has another date."""
    with _opened(path, modified) as stream:
        stream.seek(offset)
        return base64.b64encode(stream.read(min(size or PART_BYTES, PART_BYTES))).decode()


@contextlib.contextmanager
def _opened(path: str, modified: float) -> t.Iterator[t.BinaryIO]:
    with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as stream:
        status = os.fstat(stream.fileno())
        if not stat.S_ISREG(status.st_mode) or abs(status.st_mtime - modified) > 0.001:
            raise OSError("it has been replaced since the check")
        yield stream


def _digest(stream: t.BinaryIO) -> str:
    digest = hashlib.sha256()
    while block := stream.read(1024 * 1024):
        digest.update(block)
    return digest.hexdigest()


def begin(target: Target, check_mode: bool, reserve: int = MIN_FREE_BYTES) -> bool:
    """Create the empty temporary file of a copy. Return False if the copy exists already. Raises OSError."""
    path, folder = target["path"], os.path.dirname(target["path"])
    if os.path.lexists(path):
        with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as stream:
            if _digest(stream) != target["sha256"]:
                raise OSError(f"{path} exists, and is another file")
        return False
    if not check_mode:
        discard(path)
    check_room(path, target["size"], reserve)
    if not check_mode:
        if not os.path.isdir(folder):
            os.mkdir(folder)
            _give_to_folder_owner(folder)
        os.close(os.open(_temporary(path), os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644))
        _give_to_folder_owner(_temporary(path))
    return True


def check_room(path: str, size: int, reserve: int) -> None:
    """Raise OSError if a file of this size would leave less than `reserve` bytes of its disk free."""
    _total, _used, free = shutil.disk_usage(next(filter(os.path.isdir, pathlib.Path(path).parents)))
    if free - size < reserve:
        problem = f"a copy must leave {reserve / 10**9:g} GB" if reserve else f"the copy has {size / 10**9:.1f} GB"
        raise OSError(f"the disk of {os.path.dirname(path)} has {free / 10**9:.1f} GB free, and {problem}")


def write(path: str, content: str) -> None:
    """Append a part in Base64 to the temporary file of a copy. Raises OSError and ValueError."""
    with open(os.open(_temporary(path), os.O_WRONLY | os.O_APPEND | os.O_NOFOLLOW), "wb") as stream:
        stream.write(base64.b64decode(content, validate=True))


def finish(target: Target) -> None:
    """Verify the temporary file, and give it the name of the copy and the date of the model. Raises OSError."""
    temporary = _temporary(target["path"])
    with open(os.open(temporary, os.O_RDONLY | os.O_NOFOLLOW), "rb") as stream:
        os.fsync(stream.fileno())
        if _digest(stream) != target["sha256"]:
            raise OSError("the copy's SHA-256 digest differs from the model's")
        os.utime(stream.fileno(), (target["modified"], target["modified"]))
    if os.path.lexists(target["path"]):
        raise OSError(f"{target['path']} has appeared meanwhile")
    os.rename(temporary, target["path"])


def discard(path: str) -> None:
    """Delete the temporary file of a copy. Raises OSError."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(_temporary(path))


def _temporary(path: str) -> str:
    """Return a name that RingRift's search for `*.pth` does not find."""
    return f"{path}.partial"


def _give_to_folder_owner(path: str) -> None:
    if os.geteuid() == 0:
        parent = os.stat(os.path.dirname(path))
        os.chown(path, parent.st_uid, parent.st_gid, follow_symlinks=False)


def run(parameters: t.Mapping[str, t.Any], check_mode: bool) -> dict[str, object]:
    """Return the result of the module `model_file`."""
    step, path, target = parameters["step"], parameters["path"], t.cast(Target, parameters)
    try:
        if step == "inspect":
            return {"changed": False, "source": inspect(path, parameters.get("modified"))}
        if step == "read":
            content = read(path, parameters["modified"], parameters["offset"], parameters.get("size"))
            return {"changed": False, "content": content}
        if step == "begin":
            reserve = parameters.get("reserve")
            return {"changed": begin(target, check_mode, MIN_FREE_BYTES if reserve is None else reserve)}
        if not check_mode:
            steps = {
                "write": lambda: write(path, parameters["content"]),
                "finish": lambda: finish(target),
                "discard": lambda: discard(path),
            }
            steps[step]()
    except (OSError, ValueError) as error:
        return {"changed": False, "failed": True, "msg": str(error)}
    return {"changed": True}
