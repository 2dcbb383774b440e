# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds out whether the users who listen on the orchestrator's port may get the cluster token.

Any local user can listen there while the orchestrator is down.
"""

from __future__ import annotations

import contextlib
import os

from . import command, procfs, secrets


def untrusted_users(port: int) -> set[int] | None:
    """Return the users who listen on a port, except root, the owner of the stored token, and the service's user.

    The result is None if nobody listens, because anybody could start to before a request arrives.
    """
    if not os.path.exists("/proc/self/net/tcp"):
        return set()
    users = set(procfs.listening_sockets(port).values())
    if not users:
        return None
    users -= {0, os.geteuid()}
    for path in secrets.TOKEN_FILES:
        with contextlib.suppress(OSError):
            users.discard(os.stat(path).st_uid)
    if users:
        # systemd gives the service a copy of a token that only root can read.
        processes = filter(None, map(procfs.process, procfs.pids()))
        users -= {item.uid for item in processes if procfs.is_system_service(item.cgroup, command.SERVICE_NAME)}
    return users
