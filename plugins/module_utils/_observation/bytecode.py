# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the compiled code of direct calls on a managed node, because compiling takes a third of a check's CPU time.

Like `__pycache__`, the file is disposable. An entry is only used for exactly the source that the controller has sent.
"""

from __future__ import annotations

import contextlib
import marshal
import os
import stat
import sys
import threading
import types
import typing as t
import zlib

from .._generation.managed_files import RECORDS_FOLDER

FILE, FORMAT = "bytecode.cache", 1
TIMEOUT = 2.0


def _header(content: bytes) -> bytes:
    """Return the first line of the file. Damaged bytecode, or that of another Python, could crash the interpreter."""
    return ascii((FORMAT, sys.version, sys.flags.optimize, zlib.crc32(content))).encode()


def _is_private(metadata: os.stat_result) -> bool:
    """Return whether only this user can change a file or folder."""
    return metadata.st_uid == os.geteuid() and not metadata.st_mode & (stat.S_IWGRP | stat.S_IWOTH)


def _attempt(access: t.Callable[[], None]) -> None:
    """Access the file, and give up after an error or TIMEOUT. A check must still report if the folder hangs."""

    def run() -> None:
        with contextlib.suppress(OSError):
            access()

    thread = threading.Thread(target=run, daemon=True)
    # A node may have run out of threads.
    with contextlib.suppress(RuntimeError):
        thread.start()
        thread.join(TIMEOUT)


class Cache:
    """Compiles modules. Any problem with the file only costs time."""

    def __init__(self, folder: str = RECORDS_FOLDER) -> None:
        self._folder, self._path = folder, f"{folder}/{FILE}"
        self._stored: dict[tuple[str, str], bytes] = {}
        self._used: dict[tuple[str, str], types.CodeType] = {}
        _attempt(self._load)

    def _load(self) -> None:
        # Only this user can replace a file in a private folder, so the file can't change after these checks.
        if not _is_private(os.lstat(self._folder)):
            return
        metadata = os.lstat(self._path)
        if stat.S_ISREG(metadata.st_mode) and _is_private(metadata):
            with open(self._path, "rb") as stream:
                header, _newline, content = stream.read().partition(b"\n")
            if header == _header(content):
                self._stored = marshal.loads(content)

    def compile(self, source: str, path: str) -> types.CodeType:
        """Return the code of a module."""
        stored = self._stored.get((source, path))
        self._used[source, path] = marshal.loads(stored) if stored else compile(source, path, "exec", dont_inherit=True)
        return self._used[source, path]

    def save(self) -> None:
        """Add the modules that this process has compiled, in place of their other versions. Never create the folder."""
        _attempt(self._write)

    def _write(self) -> None:
        # A probe that has timed out may still import a module.
        used, temporary = dict(self._used), f"{self._path}.new"
        if used.keys() <= self._stored.keys() or not _is_private(os.lstat(self._folder)):
            return
        used_paths = {path for _source, path in used}
        others = {(source, path): code for (source, path), code in self._stored.items() if path not in used_paths}
        content = marshal.dumps({**others, **{key: marshal.dumps(code) for key, code in used.items()}})
        try:
            with open(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as stream:
                stream.write(_header(content) + b"\n" + content)
            os.replace(temporary, self._path)
        except OSError:
            os.unlink(temporary)
