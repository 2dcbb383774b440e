# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts and stops a program of supervisord."""

from __future__ import annotations

import re
import typing as t

from .._node import command, procfs
from . import keeper
from .manager import LINE_BYTES, LOG_LINES, Run, ServiceError, ServiceState, command_error, last_lines, output_of, run
from .survival import KeeperState

if t.TYPE_CHECKING:
    from .service_status import State

_STATE = re.compile(r"^(?P<name>\S+)\s+(?P<state>[A-Z]+)\s*(?P<detail>.*)$")


class Supervisord:
    """A program of supervisord. `command` is the start of a `supervisorctl` command line."""

    def __init__(
        self,
        name: str,
        command: t.Sequence[str],
        start_command: t.Sequence[str] = (),
        runner: Run = run,
        planned: t.Mapping[str, str] | None = None,
    ) -> None:
        self._planned = planned or {}
        self.name = name
        self._command = list(command)
        self._start_command = list(start_command)
        self._run = runner

    def _supervisorctl(self, *arguments: str, timeout: float = 30.0) -> command.CommandResult:
        return self._run([*self._command, *arguments], timeout)

    def _control(self, *arguments: str, accept: t.Sequence[str] = (), timeout: float = 30.0) -> None:
        result = self._supervisorctl(*arguments, timeout=timeout)
        output = f"{result.output}\n{result.errors}"
        if (result.status or "ERROR" in output) and not any(word in output for word in accept):
            raise command_error([*self._command, *arguments], result)

    def state(self) -> ServiceState:
        """Return the state of the program. `reachable` is false if supervisord doesn't respond."""
        try:
            result = self._supervisorctl("status", self.name)
        except ServiceError as error:
            # supervisord isn't installed yet.
            result = command.CommandResult(1, "", str(error))
        for line in result.output.splitlines():
            match = _STATE.match(line)
            if match and match["name"].rpartition(":")[2] == self.name:
                pid_match = re.search(r"\bpid (\d+)", match["detail"])
                pid, state = int(pid_match[1]) if pid_match else None, t.cast("State", match["state"])
                return ServiceState(
                    text=state,
                    active=state in ("RUNNING", "STARTING", "STOPPING", "BACKOFF"),
                    restarting=state == "BACKOFF",
                    pid=pid,
                    exit_status=match["detail"] if state in ("EXITED", "FATAL", "BACKOFF") else None,
                ).with_keeper(self._keeper(pid), self._planned)
        reachable = "no such process" in f"{result.output}{result.errors}"
        return ServiceState(text="UNKNOWN" if reachable else "UNREACHABLE", reachable=reachable)

    def _keeper(self, pid: int | None) -> KeeperState | None:
        """Return the state of the program's keeper, or None if `pid` is no keeper."""
        if "-c" not in self._command:
            return None
        return keeper.of_program(pid, self._command[self._command.index("-c") + 1])

    def reload(self) -> None:
        """Make the keeper restart the orchestrator, without waiting for it."""
        keeper.restart_orchestrator(procfs.process(self.state().pid or 0))

    def prepare(self) -> None:
        """Start supervisord if it doesn't run and there is a command for that."""
        if self._start_command and not self.state().reachable:
            output_of(self._run, self._start_command, 60.0)

    def find_successor(self) -> None:
        """Do nothing. If the collection's supervisord is gone, the container's own script runs."""

    def stop(self, timeout: float) -> None:
        """Stop the program and wait until it exits. Raises ServiceError after `timeout` seconds."""
        self._control("stop", self.name, accept=("not running", "no such process"), timeout=timeout)

    def start(self) -> None:
        """Make supervisord read its configuration again, and start the program."""
        self._control("reread")
        self._control("update", self.name, timeout=120.0)
        # The caller waits for the process, and reports its log if it exits at once.
        accept = ("already started", "spawn error", "abnormal termination")
        self._control("start", self.name, accept=accept, timeout=120.0)

    def enable(self) -> None:
        """Do nothing, because supervisord's configuration determines what it starts."""

    def log(self, count: int = LOG_LINES) -> list[str]:
        """Return the last lines that the program wrote."""
        try:
            parts = [
                self._supervisorctl("tail", f"-{count * LINE_BYTES}", self.name, stream).output
                for stream in ("stdout", "stderr")
            ]
        except ServiceError:
            return []
        return [line for line in last_lines("\n".join(parts), count) if "ERROR (no log file)" not in line]
