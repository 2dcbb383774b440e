# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes over `/etc/ringrift`, which RingRift's checklist gives to the login user with mode 0700.

Root runs programs from that folder, so no other user may replace its files.
"""

from __future__ import annotations

import contextlib
import os
import stat
import typing as t

from .._ringrift.launch import TOKEN_FILE

FOLDER, MODE = os.path.dirname(TOKEN_FILE), 0o755


def take_over(paths: t.Iterable[str]) -> str | None:
    """Give the folder to root if one of these paths is in it. Return what was done, if anything. Raises OSError."""
    folder = next((parent for parent in map(os.path.dirname, paths) if parent.endswith(FOLDER)), None)
    if folder is None or os.geteuid() != 0 or os.path.islink(folder) or not os.path.isdir(folder):
        return None
    descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    try:
        before = os.fstat(descriptor)
        if (before.st_uid, stat.S_IMODE(before.st_mode)) == (0, MODE):
            return None
        if not before.st_mode & stat.S_IXOTH:
            for name in os.listdir(descriptor):
                _keep_private(descriptor, name, before)
        os.fchown(descriptor, 0, 0)
        os.fchmod(descriptor, MODE)
    finally:
        os.close(descriptor)
    return f"gave {folder} to root, with mode {MODE:04o}"


def _keep_private(folder: int, name: str, before: os.stat_result) -> None:
    """Keep other users from reading a file that only its closed folder has protected. The former owner still can."""
    with contextlib.suppress(OSError):
        descriptor = os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=folder)
        try:
            status = os.fstat(descriptor)
            # A hard link may lead to any file of the machine.
            if not (stat.S_ISDIR(status.st_mode) or (stat.S_ISREG(status.st_mode) and status.st_nlink == 1)):
                return
            mode = status.st_mode & stat.S_IRWXU
            if before.st_uid not in (0, status.st_uid) and status.st_mode & stat.S_IROTH:
                os.fchown(descriptor, -1, before.st_gid)
                mode |= (status.st_mode & (stat.S_IROTH | stat.S_IXOTH)) << 3
            os.fchmod(descriptor, mode)
        finally:
            os.close(descriptor)
