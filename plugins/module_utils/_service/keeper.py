# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keeper is the parent of RingRift's orchestrator. A reload of its unit restarts only the orchestrator."""

from __future__ import annotations

import os
import re
import typing as t
from signal import SIGCONT, SIGHUP, SIGKILL

from .._node import command, procfs
from .._node.files import Files
from .._starts.systemctl import UnitProperties
from . import keeper_state
from .survival import KeeperState

# `of_unit` needs these properties from `systemctl show`.
PROPERTIES = ("MainPID", "FragmentPath", "DropInPaths", "EnvironmentFiles", "ExecStart")
# The names of the keeper's processes: the keeper itself, its forks that adopt jobs, and the watcher of an orchestrator
# that it has not started. Keepers of earlier releases have the name of their interpreter, and detect no hangs.
MAIN, ADOPTER, WATCHER = "keeper-main", "keeper-copy", "keeper-watch"


def of_service(pid: int | None, paths: t.Iterable[str], root: str = "/") -> KeeperState | None:
    """Return the state of a service's keeper, or None if `pid` is not a keeper. `paths` are the service's files."""
    process = procfs.process(pid, os.path.join(root, "proc")) if pid else None
    return keeper_state.read(process, paths, root) if process and command.is_keeper(process) else None


def of_unit(unit: UnitProperties, root: str = "/") -> KeeperState | None:
    """Return the state of a unit's keeper, or None if its main process is no keeper. `unit` has its PROPERTIES."""
    paths = [unit.get("FragmentPath", ""), *unit.get("DropInPaths", "").split()]
    paths += re.findall(r"(/\S+) \(ignore_errors", unit.get("EnvironmentFiles", ""))
    state = of_service(int(unit.get("MainPID") or 0), paths, root)
    if state and "/ringrift/keeper" not in unit.get("ExecStart", ""):
        # The unit no longer runs a keeper, whatever is known about its files.
        state["files_at_start"][paths[0]] = None
    return state


def of_program(pid: int | None, configuration: str, root: str = "/") -> KeeperState | None:
    """Return the state of the keeper of a supervisord program, or None if `pid` is no keeper."""
    # Imported here, because most nodes have systemd instead.
    from .._starts.supervisord import read_supervisord

    def paths() -> t.Iterator[str]:
        yield from read_supervisord(Files(root), configuration, {})["files"]

    return of_service(pid, paths(), root)


def is_outdated(process: procfs.Process, root: str = "/") -> bool:
    """Return whether a keeper or a watcher runs an older program than that of this release."""
    return keeper_state.read(process, (), root)["revision"] < keeper_state.REVISION


def processes_named(name: str, proc_root: str = "/proc") -> list[procfs.Process]:
    """Return the keeper's running processes of one name, without those of other containers."""
    return _keepers([pid for pid in procfs.pids(proc_root) if procfs.command_name(pid, proc_root) == name], proc_root)


def _keepers(pids: t.Iterable[int], proc_root: str = "/proc") -> list[procfs.Process]:
    namespace = procfs.pid_namespace(proc_root)
    processes = filter(None, (procfs.process(pid, proc_root) for pid in pids))
    return [process for process in processes if command.is_keeper(process) and process.pid_namespace == namespace]


def stop_watchers() -> None:
    """Stop the watchers, which would start the service as soon as the orchestrator has stopped."""
    for watcher in processes_named(WATCHER):
        procfs.signal_process(watcher.pid, watcher.start_ticks, SIGKILL)


def keeper_pid_of(parent: int, proc_root: str = "/proc") -> int | None:
    """Return the PID of the keeper if `parent` is the keeper or one of its adopters."""
    process = procfs.process(parent, proc_root)
    if process is None or not command.is_keeper(process):
        return None
    return process.ppid if procfs.command_name(parent, proc_root) == ADOPTER else parent


def restart_orchestrator(keeper: procfs.Process | None) -> None:
    """Make the keeper restart the orchestrator, without waiting for it."""
    if keeper:
        procfs.signal_process(keeper.pid, keeper.start_ticks, SIGHUP)
        resume()


def resume() -> None:
    """Continue a keeper that was suspended with its orchestrator, because it can't carry out a reload until then."""
    # Keepers of earlier releases have no process names. A pending SIGSTOP does not show in the state of a process.
    candidates = [pid for pid in procfs.pids() if b"/ringrift/keeper" in (procfs.raw_arguments(pid) or b"")]
    for process in _keepers(pid for pid in candidates if procfs.command_name(pid) != WATCHER):
        procfs.signal_process(process.pid, process.start_ticks, SIGCONT)
