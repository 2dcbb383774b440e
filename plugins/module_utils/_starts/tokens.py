# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the cluster token that an orchestrator is configured with, and decides whether a request may contain it."""

from __future__ import annotations

import contextlib
import os
import posixpath
import stat
import typing as t

from .._cluster import http
from .._node import listeners, procfs
from .._node.files import TEXT_LIMIT, Files
from .._node.privileges import Actor, acting_as
from .._ringrift.launch import TOKEN_FILE, TOKEN_FILE_VARIABLE, TOKEN_VARIABLE
from .._ringrift.layout import ACCESS_POLICY, LOCAL_DOTENV, SCRIPT
from . import invocation, processes
from .command_actions import parse_start_command
from .environment_files import as_environment, parse_dotenv

_MAX_FILE_SIZE = 65536


def configured(files: Files, argument: str | None, environment: t.Mapping[str, str], folder: str | None) -> str | None:
    """Return the token from `--auth-token`, the variables, the folder's `.env.local`, or RingRift's token file."""
    dotenv = files.text(f"{folder}/{LOCAL_DOTENV}", _MAX_FILE_SIZE) if folder else None
    variables = {**as_environment(parse_dotenv(dotenv or "")), **environment}
    token = (argument or variables.get(TOKEN_VARIABLE) or "").strip()
    path = variables.get(TOKEN_FILE_VARIABLE)
    is_earlier = files.is_file(f"{folder}/{SCRIPT}") and not files.is_file(f"{folder}/{ACCESS_POLICY}")
    path = path or (None if is_earlier else TOKEN_FILE)
    if token or not path:
        return token or None
    return from_file(files, path if path.startswith("~") else posixpath.join(folder or "/", path))


def from_file(files: Files, path: str) -> str | None:
    """Return the first line of a token file."""
    lines = (files.text(path, _MAX_FILE_SIZE) or "").strip().splitlines()
    return lines[0].strip() if lines else None


def from_legacy_file(files: Files, environment: t.Mapping[str, str]) -> str | None:
    """Return the token in the file that RingRift's orchestrator read by default until February 2026."""
    return from_file(files, f"{environment.get('HOME', '~')}/.ringrift/cluster_auth_token")


def for_request(port: int, token_file: str | None) -> str | None:
    """Return the token to send to this node's orchestrator: the one that it runs with, or else the stored one.

    The result is None if whoever listens on the port must not get the token.
    """
    token = of_running_orchestrator(port) or http.read_token(token_file)
    return token if token and may_be_sent(token, port) else None


def may_be_sent(token: str, port: int) -> bool:
    """Return whether all users who listen on a port are trusted with the token, or can read it themselves."""
    users = listeners.untrusted_users(port)
    return users is not None and all(token in _known_to(uid) for uid in users)


def _known_to(uid: int) -> t.Iterator[str | None]:
    """Yield the tokens of a user's orchestrators, read with no more permissions than those processes have."""
    from .._node import launch  # Imported here, because most checks don't need it.

    for process in _local_orchestrators():
        started = launch.capture(process["pid"]) if process["uid"] == uid else None
        for gid in {started["gid"], *started["groups"]} if started else ():
            yield _of_process(process, _FilesOfUser(Actor(uid, gid)))


def of_running_orchestrator(port: int) -> str | None:
    """Return the token of the orchestrator on this port."""
    for process in _local_orchestrators():
        if (_options(process)["port"] or invocation.DEFAULT_PORT) == port:
            return _of_process(process, Files())
    return None


def _local_orchestrators() -> list[processes.Process]:
    top_level = [family[0] for family in processes.families(processes.scan())]
    return [process for process in top_level if process["pid_namespace"] == procfs.pid_namespace()]


def _options(process: processes.Process) -> invocation.OrchestratorOptions:
    arguments = procfs.arguments(process["pid"]) or []
    start = parse_start_command(arguments)
    return invocation.parse_options(start.arguments if start else arguments)


def _of_process(process: processes.Process, files: Files) -> str | None:
    environment = procfs.environment(process["pid"])
    token = configured(files, _options(process)["auth_token"], environment, process["cwd"])
    return token or from_legacy_file(files, environment)


class _FilesOfUser(Files):
    """Reads files with the permissions of one user, whoever owns their folders."""

    def __init__(self, user: Actor) -> None:
        super().__init__()
        self.user = user

    def text(self, path: str, limit: int = TEXT_LIMIT) -> str | None:
        """Read the first `limit` bytes of a regular file as text."""
        with contextlib.suppress(OSError, ValueError), acting_as(self.user):
            descriptor = os.open(self.real(path), os.O_RDONLY | os.O_NONBLOCK | os.O_NOCTTY)
            with os.fdopen(descriptor, "rb") as stream:
                if stat.S_ISREG(os.fstat(descriptor).st_mode):
                    return stream.read(limit).decode("utf-8", "replace")
        return None
