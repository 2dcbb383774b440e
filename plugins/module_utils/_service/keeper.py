# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keeper is the parent of RingRift's orchestrator. A reload of its unit restarts only the orchestrator."""

from __future__ import annotations

import os
import re
import typing as t
from signal import SIGHUP, SIGKILL

from .._node import command, procfs

# `can_reload` needs these properties from `systemctl show`.
PROPERTIES = ("MainPID", "FragmentPath", "DropInPaths", "EnvironmentFiles", "ExecStart")
# After a restart, RingRift's software forgets its jobs of this kind, and kills those older than 15 minutes.
KILLED_AFTER_RESTART = "selfplay"
# The names of the keeper's processes: the keeper itself, its forks that adopt jobs, and the watcher of an orchestrator
# that it has not started. Keepers of earlier releases have the name of their interpreter, and detect no hangs.
MAIN, ADOPTER, WATCHER = "keeper-main", "keeper-copy", "keeper-watch"
# The start time of a process is less exact than the change time of a file.
_ROUNDING = 1.0


def can_reload(unit: t.Mapping[str, str], root: str = "/") -> bool | None:
    """Return whether a reload restarts the orchestrator correctly, or None if the main process is not the keeper.

    It does if no file of the unit has changed since the keeper started. `unit` contains the unit's PROPERTIES.
    """
    pid = int(unit.get("MainPID") or 0)
    process = procfs.process(pid, os.path.join(root, "proc")) if pid else None
    if process is None or not command.is_keeper(process):
        return None
    files = [unit.get("FragmentPath", ""), *unit.get("DropInPaths", "").split()]
    # A removed drop-in only changes its folder.
    files += [os.path.dirname(path) for path in files[1:]]
    files += re.findall(r"(/\S+) \(ignore_errors", unit.get("EnvironmentFiles", ""))
    return "/ringrift/keeper" in unit.get("ExecStart", "") and is_newer(process, files, root)


def processes_named(name: str, proc_root: str = "/proc") -> list[procfs.Process]:
    """Return the keeper's running processes of one name, without those of other containers."""
    namespace = procfs.pid_namespace(proc_root)
    pids = [pid for pid in procfs.pids(proc_root) if procfs.command_name(pid, proc_root) == name]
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


def is_newer(process: procfs.Process, files: t.Iterable[str], root: str = "/") -> bool:
    """Return whether a process has started after the last change of these files."""
    newest = max((_change_time(os.path.join(root, path.lstrip("/"))) for path in files if path), default=0.0)
    return newest <= process.started_at + _ROUNDING


def _change_time(path: str) -> float:
    """Return when a file was last written, moved or given to another user."""
    try:
        return os.stat(path).st_ctime
    except OSError:
        return 0.0
