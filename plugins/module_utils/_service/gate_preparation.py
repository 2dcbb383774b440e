# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prepare a stop: know how to start the orchestrator again, write its staged files, and pause its watchdogs."""

from __future__ import annotations

import contextlib
import typing as t

from .._generation.entries import PartialChangeError
from .._node import maintenance
from . import local_processes
from .gate_context import Context
from .local_node import NODE_ERRORS
from .manager import ServiceState
from .operation import StepFailure
from .watchdogs import Change, Survey


class Preparation:
    """The changes before a stop. They are withdrawn if the stop does not begin."""

    def __init__(self, node: Context) -> None:
        self.node = node
        self._survey = Survey()
        # Whether this is the node's first repair, which records how its orchestrator was started.
        self._is_original = False

    def inspect_startup(self, state: ServiceState, orchestrators: t.Sequence[local_processes.Orchestrator]) -> Survey:
        """Find the supervisors of an orchestrator that does not belong to the service, and the other watchdogs."""
        stray_pids = local_processes.roots(local_processes.strays(orchestrators, state.pid))
        with_others = self.node.parameters["watchdogs"] != "leave"
        pid = stray_pids[0] if stray_pids else None
        self._survey = self.node.retrying(lambda: self.node.local.watchdogs.survey(pid, with_others, not orchestrators))
        return self._survey

    def check_startup(self) -> None:
        """Raise StepFailure if the orchestrator could not be started as it runs now, or a watchdog can't be paused."""
        self._check_maintenance()
        if self._survey.obstacles:
            reasons = "; ".join(self._survey.obstacles)
            raise StepFailure(
                "startup", f"{self.node.name} is not restarted: {reasons}. Nothing was changed on this node."
            )

    def predict(self) -> None:
        """Add the watchdogs that would be paused or replaced to the result. Raises StepFailure."""
        self.check_startup()
        self.node.report_watchdogs(Change("paused", watchdog) for watchdog in self._survey.others)
        self.node.report_watchdogs(Change("replaced", watchdog) for watchdog in self._survey.supervisors)

    @contextlib.contextmanager
    def trial(self) -> t.Iterator[None]:
        """Let the service start untested files, and keep its hooks from doing the work of the gate."""
        store = self.node.local.store
        with contextlib.ExitStack() as stack:
            # The lock can't be created on a full disk. But then no untested files wait for it.
            with contextlib.suppress(*NODE_ERRORS):
                if store:
                    self.node.retrying(lambda: stack.enter_context(store.trial()))
            yield

    @contextlib.contextmanager
    def prepared(self, records_startup: bool, writes_staged: bool) -> t.Iterator[None]:
        """Prepare the node, and withdraw that if the block fails before it has touched a process."""
        node, result = self.node, self.node.result
        self.check_startup()
        root_pids = local_processes.roots(node.inspect()[1])
        if root_pids:
            node.progress.previous = node.retrying(lambda: node.local.original.capture(root_pids[0]))
        self._is_original = records_startup and self.record_original_startup()
        was_staged = writes_staged and self._write_staged_files()
        pause_lines: list[str] = []
        try:
            if was_staged:
                self.inspect_startup(*node.inspect()[:2])
            pause_lines = self._pause_watchdogs()
            yield
        except (StepFailure, *NODE_ERRORS):
            if not result["touched"]:
                if was_staged:
                    self._withdraw_files()
                node.retrying(node.local.watchdogs.resume)
                result["watchdogs"] = []
                result["done"] = [line for line in result["done"] if line not in pause_lines]
            raise

    def record_original_startup(self) -> bool:
        """Record how the orchestrator runs if this is the node's first repair. Return whether it is."""
        store, orchestrators = self.node.local.store, self.node.inspect()[1]
        if (
            store is None
            or not orchestrators
            or any(self.node.processes.generation_of(process.pid) for process in orchestrators)
        ):
            return False
        if self.node.retrying(store.has_proved_generation):
            return False
        self.node.retrying(lambda: self.node.local.original.record(self._survey.orchestrator))
        return True

    def _write_staged_files(self) -> bool:
        """Write the generation that has waited for this restart. Return whether there was one. Raises StepFailure."""
        store, generation = self.node.local.store, self.node.parameters["expected_generation"]
        if store is None:
            return False
        try:
            written = self.node.retrying(lambda: store.write_staged(generation))
        except NODE_ERRORS as error:
            if isinstance(error, PartialChangeError):
                self.node.result["done"].append("left a part of the new files, because the old ones can't be restored")
            raise StepFailure(
                "startup", f"{self.node.name} is not restarted: its files can't be written: {error}."
            ) from error
        self.node.result["done"] += written["done"] if written else []
        return written is not None

    def _withdraw_files(self) -> None:
        """Roll back the staged files again, because the restart does not happen. If that fails, the run tries again."""
        store, generation = self.node.local.store, self.node.parameters["expected_generation"]
        with contextlib.suppress(*NODE_ERRORS):
            if store:
                self.node.result["done"] += self.node.retrying(lambda: store.withdrawn(generation))["done"]

    def _pause_watchdogs(self) -> list[str]:
        """Pause the watchdogs of the last survey, and return the lines that report this. Raises StepFailure."""
        known_lines = len(self.node.result["done"])
        try:
            self.node.report_watchdogs(
                self.node.local.watchdogs.pause(self._survey, self.node.parameters["lease"] or "manual")
            )
        except NODE_ERRORS as error:
            raise StepFailure(
                "startup", f"{self.node.name} is not restarted: a watchdog can't be paused: {error}."
            ) from error
        return self.node.result["done"][known_lines:]

    def replace_supervisors(self) -> None:
        """Disable the supervisors, which would start another orchestrator."""
        self.node.report_watchdogs(
            self.node.retrying(lambda: self.node.local.watchdogs.replace_supervisors(self._survey, self._is_original))
        )

    def _check_maintenance(self) -> None:
        """Raise StepFailure if the node is in maintenance. Only a plain stop is allowed then."""
        current = self.node.retrying(self.node.processes.read_maintenance)
        if current is None or self.node.parameters["state"] == "stopped":
            return
        if not (current["from_setting"] and self.node.parameters["ends_maintenance"]):
            raise StepFailure(
                "startup",
                f"{self.node.name} is in maintenance, so no orchestrator is stopped or started. "
                f"To end that, remove {maintenance.PATH} on the node.",
            )

    def end_maintenance(self) -> None:
        """End the maintenance that a run has begun. This follows the job check, because the keeper then starts."""
        self._check_maintenance()
        if self.node.parameters["ends_maintenance"]:
            self.node.result["done"] += self.node.retrying(self.node.processes.end_maintenance)
