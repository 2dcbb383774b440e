# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks that run on the node before a generation is written."""

from __future__ import annotations

import glob
import json
import os
import shutil
import typing as t

from .._node import command
from .._node.files import ids_of, user_name
from .._starts import on_start_edit

_SYNTAX_CHECK_TIMEOUT = 20.0


def check_shell_syntax(path: str, text: str) -> str | None:
    """Check the syntax of a script with its own shell. Return an error message, or None if the script is valid."""
    argv = on_start_edit.syntax_check_command(text)
    argv[0] = shutil.which(argv[0]) or "/bin/sh"
    try:
        result = command.run(argv, _SYNTAX_CHECK_TIMEOUT, environment={"PATH": "/usr/bin:/bin"}, input_text=text)
    except (OSError, TimeoutError) as exc:
        return f"{path}: {argv[0]} can't check the edited script ({exc}); edit it by hand"
    if result.status == 0:
        return None
    reason = (result.errors.strip().splitlines() or ["no reason given"])[0]
    return (
        f"{path}: {argv[0]} can't parse the edited script ({reason}), so it was not changed. "
        "Remove the start of the orchestrator by hand"
    )


def check_write_access(user: str | int, patterns: t.Sequence[str]) -> list[str]:
    """Return one message for each path that `user` can't write to. A child process checks the paths as that user.

    `patterns` are absolute paths, which may contain `*`. For a path that does not exist, the nearest existing folder is
    checked. Only root can check another user. Raises LookupError if there is no such user.
    """
    uid, gid = ids_of(user)
    reader, writer = os.pipe()
    child = os.fork()
    if child == 0:
        try:
            if uid != os.geteuid():
                os.setgroups(os.getgrouplist(user_name(uid), gid))
                os.setresgid(gid, gid, gid)
                os.setresuid(uid, uid, uid)
            os.write(writer, json.dumps(_unwritable_paths(patterns)).encode("ascii"))
        finally:
            os._exit(0)
    os.close(writer)
    with os.fdopen(reader, "rb") as stream:
        output = stream.read()
    os.waitpid(child, 0)
    if not output:
        return [f"can't check what {user} may write; run as root on a host that lets root act as that user"]
    return [f"{user_name(uid)}, who would run the orchestrator, can't write to {path}" for path in json.loads(output)]


def _unwritable_paths(patterns: t.Iterable[str]) -> list[str]:
    unwritable_paths: list[str] = []
    for pattern in patterns:
        for path in glob.glob(pattern) or [pattern.split("*")[0]]:
            while not os.path.lexists(path) and path not in ("/", ""):
                path = os.path.dirname(path)
            access_mode = os.W_OK | (os.X_OK if os.path.isdir(path) else 0)
            if not os.access(path, access_mode) and path not in unwritable_paths:
                unwritable_paths.append(path)
    return unwritable_paths[:20]
