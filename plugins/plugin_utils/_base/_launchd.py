# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Control one of this user's launchd agents. Failures raise OSError with the reason that `launchctl` gives."""

import contextlib
import os
import re
import time
import typing as t

from ...module_utils._node import command

# launchd gives a running job 20 s to exit, unless its agent has another `ExitTimeOut`, and keeps its label until then.
EXIT_SECONDS = 20.0
TIMEOUT = 60.0
# `launchctl print` exits with this for a label that is not loaded. Any other error says nothing about the agent.
UNKNOWN_LABEL = 113


class Status(t.NamedTuple):
    """A loaded agent, as `launchctl print` shows it."""

    pid: int | None
    # The variables with which it was loaded, or None if they are not shown.
    environment: dict[str, str] | None


class Service(t.NamedTuple):
    """An agent in the session of the user who is logged in at the screen."""

    label: str
    path: str
    exit_seconds: float = EXIT_SECONDS

    def status(self) -> Status | None:
        """Return the agent's status, or None if it is not loaded."""
        result = command.run(["launchctl", "print", self._target()], TIMEOUT)
        if result.status == UNKNOWN_LABEL:
            return None
        if result.status:
            raise _failure("print", result)
        pid = re.search(r"^\s*pid = (\d+)$", result.output, re.MULTILINE)
        block = re.search(r"^\s*environment = \{$(.*?)^\s*\}$", result.output, re.MULTILINE | re.DOTALL)
        variables = dict(re.findall(r"^\s*(\w+) => ?(.*)$", block[1], re.MULTILINE)) if block else None
        return Status(int(pid[1]) if pid else None, variables)

    def unload(self) -> None:
        """Unload the agent, and wait until its process has exited."""
        reason, seconds = "it is still running", int(self.exit_seconds) + 10
        try:
            self._run("bootout", self._target())
        except OSError as exc:
            # It also fails while the job is exiting.
            reason = str(exc)
        for _second in range(seconds):
            try:
                if self.status() is None:
                    return
            except OSError as exc:
                reason = str(exc)
            time.sleep(1)
        raise OSError(f"{self.label} was not unloaded within {seconds} s: {reason}")

    def enable(self) -> None:
        """Enable the label. launchd refuses to load a disabled one, also at the next login."""
        self._run("enable", self._target())

    def reload(self) -> None:
        """Replace the loaded definition with the agent's file, and start it. `kickstart` would ignore the file."""
        is_loaded = self.status() is not None
        try:
            if is_loaded:
                self.unload()
        finally:
            # The load is tried even if the wait for the process has timed out.
            self.load()
        if (status := self.status()) and status.pid is None:
            self.start()

    def load(self) -> None:
        """Enable the label, and load the agent from its file."""
        try:
            self.enable()
        except OSError as refusal:
            try:
                self._bootstrap()
            except OSError as exc:
                raise OSError(f"{exc}, after {refusal}") from exc
        else:
            self._bootstrap()

    def _bootstrap(self) -> None:
        # The label can stay taken for a moment after launchd has stopped listing it.
        for delay in (1, 2, 4):
            with contextlib.suppress(OSError):
                self._run("bootstrap", _domain(), self.path)
                return
            time.sleep(delay)
        self._run("bootstrap", _domain(), self.path)

    def start(self) -> None:
        """Start a loaded agent's process, unless it runs."""
        self._run("kickstart", self._target())

    def _target(self) -> str:
        return f"{_domain()}/{self.label}"

    def _run(self, verb: str, *arguments: str) -> None:
        result = command.run(["launchctl", verb, *arguments], TIMEOUT + self.exit_seconds)
        if result.status:
            raise _failure(verb, result)


def _failure(verb: str, result: command.CommandResult) -> OSError:
    reason = " ".join((result.errors or result.output).split())
    return OSError(f"`launchctl {verb}` exited with {result.status}: {reason}")


def _domain() -> str:
    return f"gui/{os.getuid()}"
