# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The orchestrators on this node: all that use its port, whoever started them."""

from __future__ import annotations

import contextlib
import typing as t

from .._node import command, firewall, procfs
from .._starts import invocation
from .._starts.actions import start_of
from . import job_processes, jobs, keeper, processes
from .act import EndedStray

# Seconds for a stray orchestrator to stop. It has only just started, so it has nothing to lose, and it blocks the port.
STRAY_TIMEOUT = 20.0
GENERATION = "RINGRIFT_P2P_GENERATION"


class Orchestrator(t.NamedTuple):
    """A running orchestrator."""

    pid: int
    start_ticks: int
    ppid: int
    # Whether the service manager started it.
    service: bool
    # The keeper that runs it, directly or through an adopter.
    keeper: int | None = None


def orchestrators(port: int, service: str) -> list[Orchestrator]:
    """The orchestrators that use `port`, by PID. Those in other PID namespaces belong to other nodes."""
    sockets = set(procfs.listening(port))
    namespace = procfs.pid_namespace()
    return [
        Orchestrator(
            process["pid"], process["start_ticks"], process["ppid"], process["service"], keeper.above(process["ppid"])
        )
        for process in processes.scan(service=service)
        if process["kind"] == command.ORCHESTRATOR
        and processes.identity_problem(process, namespace) is None
        and (_requested_port(process["argv"]) == port or sockets & set(procfs.open_files(process["pid"])))
    ]


def _requested_port(argv: t.Sequence[str]) -> int:
    """The port that a command line asks for."""
    found = start_of(argv)
    return (invocation.options(found.arguments)["port"] if found else None) or invocation.DEFAULT_PORT


def roots(found: t.Sequence[Orchestrator]) -> list[int]:
    """The PIDs of the orchestrators that no other one has started, such as for a short task. Pure."""
    pids = {process.pid for process in found}
    return [process.pid for process in found if process.ppid not in pids]


def strays(found: t.Collection[Orchestrator], main_pid: int | None) -> list[Orchestrator]:
    """The orchestrators that don't belong to the service: neither its process nor started by it. Pure."""
    of_service = {process.pid for process in found if process.service} | {main_pid}
    for _generation in found:
        of_service |= {process.pid for process in found if process.ppid in of_service}
    return [process for process in found if process.pid not in of_service]


def end(stray: Orchestrator) -> EndedStray | None:
    """Ends a stray orchestrator, but nothing that it has started. None if it had already ended."""
    parent = procfs.process(stray.ppid) if stray.ppid > 1 else None
    process = processes.read_process(stray.pid)
    if process is None or process["start_ticks"] != stray.start_ticks:
        return None
    result = processes.end(process, STRAY_TIMEOUT)
    if result["signal"] is None and result["error"] is None:
        return None
    started_by = command.program_name(parent.argv, parent.executable) if parent else "a program that has ended"
    return {"pid": stray.pid, "started_by": started_by, "ended": result["error"] is None, "error": result["error"]}


def duplicates(service: str) -> list[Orchestrator]:
    """Return the orchestrators that run beside the one that counts, on any port."""
    choice = processes.choose(processes.scan(service=service), procfs.pid_namespace())
    return [
        Orchestrator(process["pid"], process["start_ticks"], process["ppid"], process["service"])
        for family in choice["end"]
        for process in family
    ]


def generation_of(pid: int) -> str | None:
    """Return the generation in the environment of a process."""
    return procfs.environment(pid).get(GENERATION)


start_ticks = procfs.start_ticks
stop_watchers = keeper.stop_watchers
move_jobs_out_of_units = jobs.move_out_of_units
running_jobs = job_processes.running
count_running = job_processes.count_running


def has_firewall() -> bool:
    """Whether the orchestrator's firewall is in force. False if that is unknown."""
    with contextlib.suppress(OSError, TimeoutError):
        return bool(firewall.in_force())
    return False


def start_firewall_trial() -> None:
    """Puts a firewall that came with the start on trial, if there is one."""
    with contextlib.suppress(OSError, TimeoutError):
        firewall.hold(firewall.TRIAL)


def signal(pid: int, start_ticks: int, number: int) -> None:
    """Sends a signal to this process only, not to another one with the same PID."""
    with contextlib.suppress(OSError):
        procfs.signal_process(pid, start_ticks, number)
