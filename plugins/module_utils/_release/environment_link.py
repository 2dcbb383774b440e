# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switches the link `venv` as part of a generation, and deletes the environments that nothing needs.

Releases before 4.0.0 have built a folder in place of the link, and the operator may have added packages to it. It
counts as a link to `ORIGINAL`: it is moved there while another environment is in use, and is never deleted.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import typing as t

from .._node import command, files, procfs
from .._node.privileges import acting_as
from . import package_cache
from .layout import BASE_PYTHON, CACHE, ENVIRONMENT, ORIGINAL, REQUIREMENTS, STORE

_NAME = re.compile(r"[0-9a-f]{12}")


def current_target(folder: str) -> str | None:
    """Return the environment that a run has built for the orchestrator in `folder`, relative to that."""
    node, path = files.Files(), f"{folder}/{ENVIRONMENT}"
    target = node.link(path) or ORIGINAL
    return target if target.startswith(f"{STORE}/") and node.is_file(f"{path}/{BASE_PYTHON}") else None


def put_in_place(path: str, staged: str, target: str) -> None:
    """Make `path` lead to an environment. `staged` is a link to it in the same folder. Raises OSError."""
    folder = os.path.dirname(path)
    with acting_as(files.actor_at(folder)):
        if target == ORIGINAL:
            os.stat(f"{folder}/{ORIGINAL}")
            for link in filter(os.path.islink, (staged, path)):
                os.unlink(link)
            os.rename(f"{folder}/{ORIGINAL}", path)
            return
        if os.path.isdir(path) and not os.path.islink(path):
            os.rename(path, f"{folder}/{ORIGINAL}")
        os.rename(staged, path)


def other_users(folder: str) -> list[int]:
    """Return the processes that were started through `venv`, apart from the orchestrator's and its keeper's."""
    processes = {process.pid: process for process in filter(None, map(procfs.process, procfs.pids()))}
    programs = os.path.realpath(f"{folder}/{ENVIRONMENT}/bin")

    def uses_environment(process: procfs.Process) -> bool:
        program = (process.argv or [""])[0]
        if "/" in program:
            return os.path.realpath(os.path.dirname(os.path.join(process.cwd or "/", program))) == programs
        first_folder = procfs.environment(process.pid).get("PATH", "").partition(":")[0]
        return command.is_python(program) and os.path.realpath(first_folder) == programs

    def belongs_to_service(process: procfs.Process | None) -> bool:
        while process and not (command.is_keeper(process) or command.kind_of_process(process) == command.ORCHESTRATOR):
            process = processes.get(process.ppid)
        return process is not None

    return [pid for pid, process in processes.items() if uses_environment(process) and not belongs_to_service(process)]


def delete_unused(folder: str, needed: t.Collection[str]) -> None:
    """Delete the environments of `folder` that no process uses, except the current one and the `needed` targets."""
    store = pathlib.Path(folder, STORE)
    with contextlib.suppress(OSError), acting_as(files.actor_at(folder)), _unless_locked(store / "lock"):
        kept = {*needed, os.readlink(f"{folder}/{ENVIRONMENT}") if os.path.islink(f"{folder}/{ENVIRONMENT}") else ""}
        for path in store.iterdir():
            if _NAME.fullmatch(path.name) and f"{STORE}/{path.name}" not in kept:
                with contextlib.suppress(BlockingIOError), _unless_locked(path / REQUIREMENTS):
                    # An interruption must not leave a part that looks finished.
                    (path / BASE_PYTHON).unlink(missing_ok=True)
                    shutil.rmtree(path, ignore_errors=True)
    with contextlib.suppress(OSError):
        _clean_caches(store)


def _clean_caches(store: pathlib.Path) -> None:
    """Free the disk of the deleted environments, to whose files a cache has hard links. Raises OSError."""
    actor = files.actor_at(str(store))
    with contextlib.ExitStack() as locks:
        with acting_as(actor):
            stores = package_cache.stores_of_node(store)
            # A build in any of the stores has packages in the cache that are not in its environment yet.
            for other in stores:
                locks.enter_context(_unless_locked(other / "lock"))
            unused = {other: package_cache.unused_packages(other / CACHE, stores) for other in stores}
        for other, packages in unused.items():
            if packages:
                package_cache.clean(other, packages, actor)


@contextlib.contextmanager
def _unless_locked(path: pathlib.Path) -> t.Iterator[None]:
    """Hold a file's lock. Raises BlockingIOError if a build or a process of the environment holds it."""
    with open(path, "ab") as stream:
        fcntl.flock(stream, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield
