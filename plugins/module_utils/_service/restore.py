# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The start of a rollback: restore earlier files while the node is stopped, and start what ran with them."""

from __future__ import annotations

import contextlib
import typing as t

from .._generation import store
from .._node import launch
from .._node.files import Files
from .._release import installed
from .._ringrift.launch import COORDINATOR_VARIABLE, GENERATION_VARIABLE
from .._starts.environment_files import is_true
from . import local_processes
from .gate_context import POLL, Context
from .gate_start import Start
from .local_node import NODE_ERRORS
from .manager import ServiceState
from .operation import RestoredFiles, StepFailure

# A step switches to another generation. Its argument is check mode, in which it only returns what it would do.
Step = t.Callable[[bool], store.GenerationResult]
# Seconds in which a restored supervisor or script should start an orchestrator before the recorded command is used.
SUPERVISOR_TIMEOUT = 30.0
# Some cron jobs only run every five minutes.
CRON_TIMEOUT = 340.0


def restored_files(result: store.GenerationResult) -> RestoredFiles:
    """Return the part of a step's result that the module reports."""
    return {"changed": result["changed"], "generation": result["generation"], "previous": result["previous"]}


def responded_before(preview: store.GenerationResult) -> bool:
    """Return whether an orchestrator responded with the files that a step restores. If that is unknown, it did."""
    return (preview.get("situation") or {}).get("answered") is not False


class RestoringStart(Start):
    """Restores earlier files, and starts what ran with them. This may remove the service."""

    def __init__(self, node: Context, step: Step) -> None:
        super().__init__(node)
        self._step = step
        # The result of the step, once it has been taken.
        self.files: store.GenerationResult | None = None
        self._must_respond = True
        self._outside_service = False

    def check(self) -> None:
        """Raise StepFailure if the files can't be restored."""
        try:
            self._must_respond = responded_before(self.node.retrying(lambda: self._step(True)))
        except NODE_ERRORS as error:
            raise StepFailure(
                "startup", f"{self.node.name} is not stopped: its files can't be restored: {error}."
            ) from error

    def predict(self) -> None:
        """Add the files that would be restored to the result."""
        self._report_files(self._step(True))

    def _report_files(self, files: store.GenerationResult) -> None:
        self.files, self.node.result["restored"] = files, restored_files(files)
        self.node.result["done"] += files["done"]

    def run(self) -> None:
        """Restore the files and start the orchestrator. Raises StepFailure."""
        try:
            files = self.node.retrying(lambda: self._step(False))
        except NODE_ERRORS as error:
            raise StepFailure("start", f"The files of {self.node.name} could not be restored: {error}.") from error
        self._report_files(files)
        options = self.node.parameters["restore"]
        removed = [change["path"] for change in files["files"] if change["action"] == "removed"]
        unlinked = [path.removesuffix("/current") for path in removed if path.endswith("/current")]
        if any(installed.deployed_paths(Files(), folder) for folder in unlinked):
            # The code that has run is taken away too, and the node may have no other.
            self._must_respond = bool((files.get("situation") or {}).get("answered"))
        elif options and "code" in (options.get("retain") or ()) and self.node.progress.previous:
            # Only the startup is taken away, so a node that has run must not end up stopped.
            self._must_respond = True
        try:
            if files["generation"] is None:
                self._start_original()
            else:
                self._start_service()
        except NODE_ERRORS as error:
            raise StepFailure("start", f"{self.node.name} could not be started as before: {error}.") from error

    def _start_service(self) -> None:
        if self._must_respond:
            super().run()
        else:
            self.start_service()

    def _start_original(self) -> None:
        """Start the recorded command, or else whatever the node's own files start."""
        original, began = self.node.local.original, self.node.clock.now()
        recorded = self.node.retrying(original.recorded)
        configured = None if recorded else self.node.retrying(original.find_mechanism)
        kind = configured.kind if configured else None
        if not recorded and (kind == "unit" or self.node.parameters["manager"] == "supervisord"):
            self._start_service()
            return
        self._outside_service = True
        # Without a record, any watchdog that an earlier release has disabled may be what started the orchestrator.
        starter_runs = self._restore_watchdogs(only_supervisors=recorded is not None)
        if not recorded:
            configured = self.node.retrying(original.find_mechanism)
            kind = configured.kind if configured else None
        if configured and kind == "on_start":
            script = configured.location
            self.node.retrying(lambda: original.run_script(script))
        if not (recorded or self._must_respond):
            return
        if kind in ("cron", "on_start"):
            self._wait_for_process(CRON_TIMEOUT)
        elif starter_runs:
            self._wait_for_process(SUPERVISOR_TIMEOUT)
        if not self.node.inspect()[1]:
            # The command that ran until now is the last resort.
            self._launch(
                (recorded and self._in_present_role(recorded))
                or (
                    self.node.progress.previous
                    and launch.without_variable(self.node.progress.previous, GENERATION_VARIABLE)
                )
            )
        if self._must_respond:
            self._wait_for_response(began)

    def _in_present_role(self, recorded: launch.Launch) -> launch.Launch:
        """Return the recorded command. If the hosts file is retained, it does not make a follower lead again."""
        options, previous = self.node.parameters["restore"], self.node.progress.previous
        keeps_role = options and "hosts_file" in (options.get("retain") or ())
        is_coordinator = previous and is_true(launch.environment(previous).get(COORDINATOR_VARIABLE))
        return (
            launch.without_variable(recorded, COORDINATOR_VARIABLE) if keeps_role and not is_coordinator else recorded
        )

    def _restore_watchdogs(self, only_supervisors: bool) -> bool:
        """Restore watchdogs, and return whether there were any. One that fails keeps its record for a later run."""
        try:
            changes, errors = self.node.retrying(lambda: self.node.local.watchdogs.restore(only_supervisors))
        except NODE_ERRORS as error:
            changes, errors = [], [f"the watchdogs: {error}"]
        self.node.report_watchdogs(changes)
        self.node.result["done"] += [f"could not restore {error}" for error in errors]
        return bool(changes)

    def _launch(self, orchestrator: launch.Launch | None) -> None:
        if orchestrator is None:
            raise StepFailure("start", f"{self.node.name} has nothing that starts its orchestrator.")
        self.node.retrying(lambda: self.node.local.original.launch(orchestrator))
        self.node.result["done"].append("started the orchestrator with its recorded command")

    def _wait_for_process(self, seconds: float) -> None:
        deadline = self.node.clock.now() + seconds
        while not self.node.inspect()[1] and self.node.clock.now() < deadline:
            self.node.clock.sleep(self.node.parameters["interval"])

    def _wait_for_response(self, began: float) -> None:
        timeout = self.node.parameters["start_timeout"]
        deadline = self.node.clock.now() + timeout
        while (error := self.node.voters.health()[1]) is not None:
            # This finds the address of the new process.
            self.node.inspect()
            if self.node.clock.now() > deadline:
                raise StepFailure("start", f"{self.node.name} did not respond within {timeout:g} s: {error}.")
            self.node.clock.sleep(POLL)
        self.record_start(began, *self.node.inspect()[1:])

    def health_error(self, pid: int | None) -> str | None:
        """Return why the node does not respond. The earlier files may give it another name."""
        body, error = self.node.voters.health()
        return (error or "no response") if body is None else None

    def stop_strays(self, state: ServiceState, orchestrators: t.Sequence[local_processes.Orchestrator]) -> bool:
        """Stop orchestrators beside the service's, unless the original startup method runs none in the service."""
        return not self._outside_service and super().stop_strays(state, orchestrators)

    def rejoin(self) -> None:
        """Wait until the node has joined, unless nothing responded with these files."""
        if self._must_respond:
            super().rejoin()
        if self.files and self.files["generation"] is None:
            # A record that stays is replaced at the next first repair.
            with contextlib.suppress(OSError):
                self.node.local.original.forget()
