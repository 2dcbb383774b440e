# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts and stops the keeper and its orchestrator through a container's on-start script."""

from __future__ import annotations

import os
import typing as t
from signal import SIGTERM

from .._node import command, procfs, secrets
from .._node.files import Files
from .._starts import discovery
from . import keeper, service_status
from .manager import LINE_BYTES, LOG_LINES, Run, ServiceError, ServiceState, output_of, run

PROGRAM = discovery.MANAGED_ON_START
LOG = "/var/log/ringrift/orchestrator.log"
# Earlier releases ran supervisord with this configuration.
SUPERVISORD = "/etc/ringrift/supervisord.conf"


class Processes(t.NamedTuple):
    """The processes that keep an orchestrator running."""

    # The loop that restarts the keeper, or supervisord of an earlier release.
    loops: list[procfs.Process]
    keeper: procfs.Process | None


def running(program: str = PROGRAM, proc_root: str = "/proc") -> Processes:
    """Return the processes that `program` has started in this container."""
    start, namespace = f"{os.path.dirname(program)}/start", procfs.pid_namespace(proc_root)
    loops, keepers = [], []
    for pid in procfs.pids(proc_root):
        # Read only the command line first, because it rules out nearly all processes.
        argv = procfs.arguments(pid, proc_root) or []
        is_loop = program in argv[:3] or SUPERVISORD in argv
        process = procfs.process(pid, proc_root) if is_loop or start in argv else None
        if process is None or process.exited or process.pid_namespace != namespace:
            continue
        script = command.script_of(argv, process.executable)[1]
        if command.is_keeper(process):
            is_helper = procfs.command_name(pid, proc_root) == keeper.ADOPTER or "--watch" in argv
            keepers += [] if is_helper else [process]
        elif script == program or SUPERVISORD in service_status.supervisord_configurations(argv, process.cwd):
            loops.append(process)
    # A second keeper exits at once, so the oldest one counts.
    return Processes(loops, min(keepers, key=lambda process: process.start_ticks, default=None))


class OnStart:
    """The on-start script of this collection in a container without systemd."""

    def __init__(self, program: str = PROGRAM, runner: Run = run, planned: t.Mapping[str, str] | None = None) -> None:
        self.program, self._run, self._planned = program, runner, planned or {}

    def state(self) -> ServiceState:
        """Return the state of the service. It is active while the loop or the keeper runs."""
        loops, keeper_process = running(self.program)
        is_active, pid = bool(loops or keeper_process), keeper_process.pid if keeper_process else None
        state = ServiceState(text="kept running" if is_active else "not started", active=is_active, pid=pid)
        return state.with_keeper(keeper.of_service(pid, [self.program]), self._planned)

    def prepare(self) -> None:
        """Do nothing, because the script is read at each start."""

    def find_successor(self) -> None:
        """Do nothing. If the collection's script is gone, the container's own script runs."""

    def enable(self) -> None:
        """Do nothing, because the container's own script runs the collection's."""

    def stop(self, timeout: float) -> None:
        """Stop the loop, then the keeper. Raises ServiceError if that takes more than `timeout` seconds."""
        loops, keeper_process = running(self.program)
        for loop in loops:
            # Otherwise, it would start the next keeper.
            _signal, error = procfs.terminate(loop.pid, loop.start_ticks, lambda: True, timeout, 5.0)
            if error:
                raise ServiceError(f"process {loop.pid} of {self.program} can't be stopped: {error}")
        if keeper_process:
            procfs.signal_process(keeper_process.pid, keeper_process.start_ticks, SIGTERM)

    def reload(self) -> None:
        """Make the keeper restart the orchestrator, without waiting for it."""
        keeper.restart_orchestrator(running(self.program).keeper)

    def start(self) -> None:
        """Run the script, which returns at once."""
        if not self.state().active:
            output_of(self._run, [self.program], 60.0)

    def log(self, count: int = LOG_LINES) -> list[str]:
        """Return the last lines that the orchestrator wrote."""
        return [secrets.mask_text(line) for line in Files().tail(LOG, count, max(count * LINE_BYTES, 65536))]
