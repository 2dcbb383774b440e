# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start the service, and wait until its orchestrator responds and has rejoined the cluster."""

from __future__ import annotations

import contextlib
import typing as t

from . import local_processes
from .gate_context import POLL, Context
from .local_node import NODE_ERRORS
from .manager import ServiceState
from .operation import OrchestratorStatus, StepFailure
from .start_watch import StartWatch


class Start:
    """One start with the node's current files. Raises StepFailure."""

    def __init__(self, node: Context) -> None:
        self.node = node

    def check(self) -> None:
        """Raise StepFailure if the start is known to be impossible, so that nothing is stopped."""

    def predict(self) -> None:
        """Add what the start would change to the result."""

    def stop_strays(self, state: ServiceState, orchestrators: t.Sequence[local_processes.Orchestrator]) -> bool:
        """Stop orchestrators beside the service's. Return whether there were any."""
        return self.node.stop_strays(state, orchestrators)

    def run(self) -> None:
        """Start the service, and wait until the node responds under its own name. Raises StepFailure."""
        node = self.node
        began = node.clock.now()
        self.start_service()
        watch, needs_new_start, idle_checks = StartWatch(), False, 0
        while True:
            state, orchestrators, current = node.inspect()
            if state.can_reload is not None:
                # A keeper without an orchestrator may be running the start script, which is slow on a busy machine.
                is_idle = state.restarting and not node.processes.is_start_script_running()
                # One check proves nothing, because the script may just have turned into the orchestrator.
                idle_checks = idle_checks + 1 if is_idle else 0
                state = state._replace(restarting=idle_checks > 1)
            if self.stop_strays(state, orchestrators):
                # It may have blocked the port or the locks, so this start doesn't count.
                watch, needs_new_start = StartWatch(), True
                if node.clock.now() - began > node.parameters["start_timeout"]:
                    raise StepFailure("start", f"{node.name} did not come up: other orchestrators keep starting.")
                node.clock.sleep(POLL)
                continue
            if needs_new_start and not state.active:
                needs_new_start = False
                with contextlib.suppress(*NODE_ERRORS):
                    node.retrying(node.manager.start)
                continue
            error, now = self.health_error(current["pid"]), node.clock.now()
            if error is None:
                self.record_start(began, orchestrators, current)
                return
            reason, timeout = (
                watch.failure_reason(state, local_processes.roots(orchestrators), now),
                node.parameters["start_timeout"],
            )
            if reason is None and now - began > timeout:
                reason = f"no response within {timeout:g} s ({error}; the service is {state.text})"
            if reason:
                raise StepFailure("start", f"{node.name} did not come up: {reason}.")
            node.clock.sleep(POLL)

    def record_start(
        self, began: float, orchestrators: t.Sequence[local_processes.Orchestrator], current: OrchestratorStatus
    ) -> None:
        """Note that the new orchestrator responds, and which process it is."""
        self.node.result["started_after"], self.node.result["after"] = round(self.node.clock.now() - began, 3), current
        roots = local_processes.roots(orchestrators)
        for process in orchestrators:
            if [process.pid] == roots[:1]:
                self.node.result["process"] = {"pid": process.pid, "start_ticks": process.start_ticks}

    def start_service(self) -> None:
        """Have the manager start the service, without waiting for it. Raises StepFailure."""
        try:
            self.node.retrying(self.node.manager.prepare)
            self.node.retrying(self.node.manager.find_successor)
            # Enabling makes systemd read all units again.
            if self.node.parameters["enabled"] and not self._is_known_to_be_enabled():
                self.node.retrying(self.node.manager.enable)
            self.node.retrying(self.node.manager.start)
        except NODE_ERRORS as error:
            raise StepFailure("start", f"{self.node.name} could not be started: {error}") from error

    def _is_known_to_be_enabled(self) -> bool:
        """Return whether the service is known to start at boot. A failed query must not prevent its start."""
        try:
            return bool(self.node.manager.state().enabled)
        except NODE_ERRORS:
            return False

    def health_error(self, pid: int | None) -> str | None:
        """Return why the process `pid` does not respond under the node's name, or None if it does."""
        body, error = self.node.voters.health()
        if body is None:
            return error or "no response"
        if body.get("node_id") not in (None, self.node.name):
            return f"it responds under the name {body.get('node_id')}"
        return None if pid else "it responds, but the service has no process"

    def rejoin(self) -> None:
        """Check that the expected generation runs, and wait until other voters see the node. Raises StepFailure."""
        expected, after = self.node.parameters["expected_generation"], self.node.result["after"]
        actual = after["generation"] if after else None
        if expected is not None and actual != expected:
            raise StepFailure(
                "generation",
                f"{self.node.name} runs with generation {actual} instead of {expected}: its service reads other files.",
            )
        if self.node.parameters["join_timeout"] > 0 and len(self.node.voters.endpoints) > 1:
            self.node.voters.wait_until_joined(lambda: self.stop_strays(*self.node.inspect()[:2]))
