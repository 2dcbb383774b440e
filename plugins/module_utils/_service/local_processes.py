# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds and signals the orchestrators on this node: all that use its port, whoever started them."""

from __future__ import annotations

import contextlib
import typing as t

from .._node import command, firewall, maintenance, procfs
from .._ringrift.launch import GENERATION_VARIABLE
from .._starts import processes
from . import internal_jobs as logged_jobs
from . import job_processes, job_scopes, keeper
from .operation import StoppedStray

# Seconds for a stray orchestrator to stop. It has only just started, so it has nothing to lose, and it blocks the port.
STRAY_TIMEOUT = 20.0
KEEPER = "/etc/ringrift/keeper"


class Orchestrator(t.NamedTuple):
    """A running orchestrator."""

    pid: int
    start_ticks: int
    ppid: int
    # Whether the service manager started it.
    service: bool
    # The keeper that runs it, directly or through an adopter.
    keeper: int | None = None
    # The host at which it can be reached from this node.
    host: str = command.LOOPBACK


def orchestrators(port: int, service: str) -> list[Orchestrator]:
    """Return this node's orchestrators that use `port`, sorted by PID."""
    return [
        Orchestrator(
            process["pid"],
            process["start_ticks"],
            process["ppid"],
            process["service"],
            keeper.keeper_pid_of(process["ppid"]),
            command.local_host(process["argv"]),
        )
        for process in processes.on_port(port, service)
    ]


def is_start_script_running() -> bool:
    """Return whether a program runs that leads to the orchestrator: a start script, or a keeper that is loading."""
    for pid in procfs.pids():
        argv = procfs.parse_arguments(procfs.raw_arguments(pid) or b"")
        # The keeper names its process once it has loaded.
        is_loading = KEEPER in argv[1:3] and procfs.command_name(pid) not in (
            keeper.MAIN,
            keeper.ADOPTER,
            keeper.WATCHER,
        )
        if is_loading or any(map(job_processes.START_SCRIPT.fullmatch, argv[1:2])):
            return True
    return False


def roots(running: t.Sequence[Orchestrator]) -> list[int]:
    """Return the PIDs of the orchestrators that are not the child of another one, as a short-lived fork is."""
    pids = {process.pid for process in running}
    return [process.pid for process in running if process.ppid not in pids]


def strays(running: t.Collection[Orchestrator], main_pid: int | None) -> list[Orchestrator]:
    """Return the orchestrators that are neither the service's process nor its descendants."""
    service_pids = {process.pid for process in running if process.service} | {main_pid}
    for _depth in running:
        service_pids |= {process.pid for process in running if process.ppid in service_pids}
    return [process for process in running if process.pid not in service_pids]


def stop_stray(stray: Orchestrator) -> StoppedStray | None:
    """Stop a stray orchestrator, but none of its children. Return None if it had already exited."""
    parent = procfs.process(stray.ppid) if stray.ppid > 1 else None
    process = processes.read_process(stray.pid)
    if process is None or process["start_ticks"] != stray.start_ticks:
        return None
    result = processes.terminate(process, STRAY_TIMEOUT)
    if result["signal"] is None and result["error"] is None:
        return None
    started_by = command.program_name(parent.argv, parent.executable) if parent else "a program that has exited"
    return {"pid": stray.pid, "started_by": started_by, "ended": result["error"] is None, "error": result["error"]}


def duplicates(service: str) -> list[Orchestrator]:
    """Return the orchestrators that run in addition to the primary one, on any port."""
    choice = processes.choose(processes.scan(service=service), procfs.pid_namespace())
    return [
        Orchestrator(process["pid"], process["start_ticks"], process["ppid"], process["service"])
        for family in choice["end"]
        for process in family
    ]


def generation_of(pid: int) -> str | None:
    """Return the generation in the environment of a process."""
    return procfs.environment(pid).get(GENERATION_VARIABLE)


start_ticks = procfs.start_ticks
stop_watchers = keeper.stop_watchers
move_jobs_out_of_units = job_scopes.move_out_of_units
running_jobs = job_processes.running
internal_jobs = logged_jobs.running
count_running = job_processes.count_running
read_maintenance = maintenance.read
end_maintenance = maintenance.end


def has_firewall() -> bool:
    """Return whether the orchestrator's firewall is active, or False if that is unknown."""
    with contextlib.suppress(OSError, TimeoutError):
        return bool(firewall.is_active())
    return False


def start_firewall_trial() -> None:
    """Start the trial period of a firewall that the start has activated, if there is one."""
    with contextlib.suppress(OSError, TimeoutError):
        firewall.activate(firewall.TRIAL_SECONDS)


def signal(pid: int, start_ticks: int, number: int) -> None:
    """Send a signal to a process, unless its PID has been reused."""
    with contextlib.suppress(OSError):
        procfs.signal_process(pid, start_ticks, number)
