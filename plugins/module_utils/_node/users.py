# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts between the names and the IDs of users and groups."""

from __future__ import annotations

import grp
import pwd
import typing as t

from .privileges import Actor, current_actor


def user_name(uid: int) -> str:
    """Return the name of a user, or the ID as text if it has no name."""
    return _name(pwd.getpwuid, uid)


def group_name(gid: int) -> str:
    """Return the name of a group, or the ID as text if it has no name."""
    return _name(grp.getgrgid, gid)


def _name(lookup: t.Callable[[int], t.Any], number: int) -> str:
    try:
        return str(lookup(number)[0])
    except KeyError:
        return str(number)


def ids_of(owner: str | int | None, group: str | int | None = None) -> Actor:
    """Look up the IDs of a user and a group. The group defaults to the user's primary group. Raises LookupError."""
    uid, gid = current_actor()
    if owner is not None:
        try:
            account = pwd.getpwuid(int(owner)) if str(owner).isdigit() else pwd.getpwnam(str(owner))
            uid, gid = account.pw_uid, account.pw_gid
        except KeyError:
            if not str(owner).isdigit():
                raise LookupError(f"there is no user {owner!r} on this host; create it or give another owner") from None
            uid = gid = int(owner)
    if group is not None:
        try:
            gid = int(group) if str(group).isdigit() else grp.getgrnam(str(group)).gr_gid
        except KeyError:
            raise LookupError(f"there is no group {group!r} on this host; create it or give another group") from None
    return Actor(uid, gid)
