# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops the watchers and a waiting keeper once their files are rolled back. Orchestrators and jobs are not touched."""

from __future__ import annotations

import contextlib
import os

from .._generation.managed_files import RECORDS_FOLDER, SUPERVISORS
from .._node import command, files, procfs
from .._node.changes import Change
from .._starts import processes
from .._starts.unit_commands import stop_drop_in
from . import job_scopes, keeper, local_processes
from .manager import output_of, run
from .on_start import OnStart, running

_UNIT = f"{command.SERVICE_NAME}.service"
_RUNTIME_DROP_IN = stop_drop_in(_UNIT)
# The stop commands of the node's own unit may kill any orchestrator.
_WITHOUT_STOP_COMMANDS = b"[Service]\nExecStop=\nExecStopPost=\n"
_TIMEOUT = 30.0


def stop_keepers() -> list[str]:
    """Stop what `protect` has started. Return what was done. Raises ServiceError and OSError.

    A keeper that runs an orchestrator stays, because only the gate may stop that one.
    """
    done: list[str] = [Change("stopped the watcher", "routine")] if keeper.processes_named(keeper.WATCHER) else []
    keeper.stop_watchers()
    with contextlib.suppress(FileNotFoundError):
        files.remove(f"{RECORDS_FOLDER}/{SUPERVISORS}")
    busy = {keeper.keeper_pid_of(process["ppid"]) for process in processes.scan()}
    for process in keeper.processes_named(keeper.MAIN):
        if process.pid in busy or _is_starting(process.pid):
            continue
        if procfs.unit_of(procfs.parse_cgroup(process.cgroup)) == _UNIT:
            _stop_unit(process.pid)
        elif running().loops:
            OnStart().stop(_TIMEOUT)
        else:
            continue
        done.append("stopped the keeper")
    return done


def _is_starting(keeper_pid: int) -> bool:
    """Return whether a keeper has forked an adopter whose child is still the start script."""
    adopters = keeper.processes_named(keeper.ADOPTER)
    return any(adopter.ppid == keeper_pid for adopter in adopters) and local_processes.is_start_script_running()


def _stop_unit(keeper_pid: int) -> None:
    """Stop the unit and nothing but its keeper. If the keeper exited by itself, the node's own unit might restart."""
    others = [member.pid for member in job_scopes.members() if member.unit == _UNIT and member.pid != keeper_pid]
    job_scopes.move_out_of(_UNIT, others)
    files.make_folders(os.path.dirname(_RUNTIME_DROP_IN))
    files.write(_RUNTIME_DROP_IN, _WITHOUT_STOP_COMMANDS, 0o644)
    try:
        output_of(run, ["systemctl", "daemon-reload"], _TIMEOUT)
        output_of(run, ["systemctl", "stop", _UNIT], _TIMEOUT)
    finally:
        files.remove(_RUNTIME_DROP_IN)
        files.remove_empty_folder(os.path.dirname(_RUNTIME_DROP_IN))
        run(["systemctl", "daemon-reload"], _TIMEOUT)
