# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets root act with the permissions of another user.

A user can replace anything below their own folder at any time, even between root's check and root's action. So root
acts there *as that user*, and the kernel refuses whatever the user could not do alone.
"""

from __future__ import annotations

import contextlib
import ctypes
import functools
import os
import sys
import typing as t

# This user is chosen if no single user controls a path.
NOBODY = 65534

# This program drops privileges and executes a command. Its imports come first, because the user may not be able to read
# Python's standard library.
_DROP_PRIVILEGES = """import os, sys
uid, gid, program = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
places = [program] if "/" in program else [os.path.join(folder, program) for folder in os.get_exec_path()]
os.setgroups([])
os.setresgid(gid, gid, gid)
os.setresuid(uid, uid, uid)
for place in places:
    try:
        os.execv(place, sys.argv[3:])
    except OSError as exc:
        problem = exc.strerror
os.write(2, f"{program}: {problem}\\n".encode())
os._exit(127)
"""


class Actor(t.NamedTuple):
    """The user and group as whom files are accessed or a command is run."""

    uid: int
    gid: int


ROOT = Actor(0, 0)


def current_actor() -> Actor:
    """Return the effective user and group of this process."""
    return Actor(os.geteuid(), os.getegid())


@contextlib.contextmanager
def acting_as(actor: Actor) -> t.Iterator[None]:
    """Make this thread access files as `actor` for the duration of the block. New files belong to that user.

    This only has an effect for root, and a nested block can't switch back to root. setfsuid(2) affects a single thread
    and drops root's file capabilities. Raises PermissionError if the kernel refuses, for example because the ID is not
    mapped in this user namespace.
    """
    if os.geteuid() != 0 or actor.uid == 0:
        yield
        return
    if os.getgroups():
        # Root's supplementary groups would give the user access to more files.
        os.setgroups([])
    previous_ids = _file_system_ids()
    try:
        _set_file_system_ids(actor)
        if _file_system_ids() != actor:
            raise PermissionError(1, f"the kernel does not let root act as uid {actor.uid}, gid {actor.gid}")
        yield
    finally:
        _set_file_system_ids(previous_ids)


@functools.lru_cache(maxsize=None)
def _libc() -> ctypes.CDLL:
    return ctypes.CDLL(None)


def _file_system_ids() -> Actor:
    # An invalid ID changes nothing, and the call returns the current ID.
    return Actor(*(call(ctypes.c_int(-1)) & 0xFFFFFFFF for call in (_libc().setfsuid, _libc().setfsgid)))


def _set_file_system_ids(actor: Actor) -> None:
    _libc().setfsgid(ctypes.c_uint(actor.gid))
    _libc().setfsuid(ctypes.c_uint(actor.uid))


def command_as_user(argv: t.Sequence[str], actor: Actor) -> list[str]:
    """Return a command line that runs `argv` as `actor`. Without root, `argv` is returned unchanged."""
    if os.geteuid() != 0 or actor.uid == 0:
        return list(argv)
    python = [sys.executable or "/usr/bin/python3", "-I", "-S"]
    return [*python, "-c", _DROP_PRIVILEGES, str(actor.uid), str(actor.gid), *argv]
