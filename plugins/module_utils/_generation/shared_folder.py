# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes over `/etc/ringrift`, which RingRift's checklist gives to the login user with mode 0700.

Root runs programs from that folder, so no other user may replace its files.
"""

from __future__ import annotations

import contextlib
import grp
import os
import pwd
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
                _keep_readers(descriptor, name, before)
        os.fchown(descriptor, 0, 0)
        os.fchmod(descriptor, MODE)
    finally:
        os.close(descriptor)
    return f"gave {folder} to root, with mode {MODE:04o}"


def _keep_readers(folder: int, name: str, before: os.stat_result) -> None:
    """Give a file the restrictions of its closed folder, so that the same users can read it once the folder is open."""
    with contextlib.suppress(OSError):
        descriptor = os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=folder)
        try:
            status = os.fstat(descriptor)
            # A hard link may lead to any file of the machine.
            if stat.S_ISDIR(status.st_mode) or (stat.S_ISREG(status.st_mode) and status.st_nlink == 1):
                uid, gid, mode = _access_within(status, before)
                os.fchmod(descriptor, mode & stat.S_IRWXU)
                os.fchown(descriptor, uid, gid)
                os.fchmod(descriptor, mode)
        finally:
            os.close(descriptor)


def _access_within(file: os.stat_result, folder: os.stat_result) -> tuple[int, int, int]:
    """Return the owner, the group and the mode that admit the users whom both a file and its closed folder admit."""
    uid, gid, mode = file.st_uid, file.st_gid, file.st_mode & stat.S_IRWXU
    has_other_owner, members = folder.st_uid not in (0, uid), _members(folder.st_gid)
    # A user's personal group stands for that user.
    is_personal = has_other_owner and members <= {folder.st_uid}
    group_enters = bool(folder.st_mode & stat.S_IXGRP) or is_personal
    if group_enters and gid == folder.st_gid:
        mode |= file.st_mode & stat.S_IRWXG
    elif group_enters and file.st_mode & stat.S_IROTH:
        gid, mode = folder.st_gid, mode | (file.st_mode & (stat.S_IROTH | stat.S_IXOTH)) << 3
    owner_could_read = file.st_mode & (stat.S_IRGRP if folder.st_uid in _members(file.st_gid) else stat.S_IROTH)
    owner_can_read = mode & stat.S_IRGRP and (is_personal or folder.st_uid in members)
    locks_owner_out = owner_could_read and not owner_can_read
    if has_other_owner and uid == 0 and locks_owner_out:
        uid = folder.st_uid
    return uid, gid, mode


def _members(gid: int) -> set[int]:
    names = {name for group in grp.getgrall() if group.gr_gid == gid for name in group.gr_mem}
    return {user.pw_uid for user in pwd.getpwall() if user.pw_gid == gid or user.pw_name in names}
