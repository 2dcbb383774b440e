# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What all steps of the gate share: the node, the parameters, the result, and how far the operation has come."""

from __future__ import annotations

import dataclasses
import typing as t

from .._node import launch
from .._starts import tokens, watchdog_detection
from . import local_processes
from .local_node import NODE_ERRORS, LocalNode
from .manager import ServiceState
from .operation import OrchestratorStatus, ServiceParameters, StoppedStray, empty_result
from .voters import Voters
from .watchdogs import Change

# Seconds between two checks of a process.
POLL = 0.3
# How often a call on the node is tried, and the seconds between two tries. A busy machine fails some at random.
ATTEMPTS, RETRY_DELAY = 3, 1.0
_Value = t.TypeVar("_Value")


@dataclasses.dataclass
class Progress:
    """What the operation has found and done so far. The fallback continues from here."""

    service_was_active: bool = False
    has_responded: bool = False
    # How the previous orchestrator was started.
    previous: launch.Launch | None = None
    has_sent_sigterm: bool = False
    has_stopped: bool = False


class Context:
    """The node on which the gate works."""

    def __init__(self, parameters: ServiceParameters, local: LocalNode, check_mode: bool) -> None:
        self.parameters, self.local, self.check_mode = parameters, local, check_mode
        self.manager, self.processes, self.web, self.clock = local.manager, local.processes, local.web, local.clock
        self.name, self.result, self.progress = parameters["node_id"], empty_result(), Progress()
        # Raises StepFailure if the run has been cancelled or paused. A fallback has no such check.
        self.check_run: t.Callable[[], None] = lambda: None
        # Only check mode may count voters that the run would have started by now.
        foreseen = parameters["foreseen"] if check_mode else ()
        self.voters = Voters(parameters, self.result, self.web, self.clock, foreseen)

    def retrying(self, call: t.Callable[[], _Value]) -> _Value:
        """Return the result of a call that can be repeated safely. Raises its last error."""
        for _attempt in range(ATTEMPTS - 1):
            try:
                return call()
            except NODE_ERRORS:
                self.clock.sleep(RETRY_DELAY)
        return call()

    def inspect(self) -> tuple[ServiceState, list[local_processes.Orchestrator], OrchestratorStatus]:
        """Return the state of the service, all orchestrators on this node, and the primary one."""
        port, service = self.parameters["port"], self.parameters["name"]
        orchestrators: list[local_processes.Orchestrator] = self.retrying(
            lambda: self.processes.orchestrators(port, service)
        )
        state = self.retrying(self.manager.state)
        pid = state.pid or next((process.pid for process in orchestrators), None)
        if state.can_reload is not None:
            pid = next((process.pid for process in orchestrators if state.pid in (process.ppid, process.keeper)), None)
            state = state._replace(restarting=pid is None, restarts=None)
        if orchestrators:
            self.voters.use_host(min(orchestrators, key=lambda process: process.pid != pid).host)
        generation = self.processes.generation_of(pid) if pid else None
        return state, orchestrators, {"pid": pid, "state": state.text, "generation": generation}

    def stop_strays(self, state: ServiceState, orchestrators: t.Sequence[local_processes.Orchestrator]) -> bool:
        """Stop orchestrators that another program, such as a watchdog, has started. Return whether there were any."""
        return self.stop_orchestrators(local_processes.strays(orchestrators, state.pid))

    def stop_orchestrators(self, strays: t.Sequence[local_processes.Orchestrator]) -> bool:
        """Stop orchestrators that don't belong to the service. Return whether any of them was new."""
        known_pids = {item["pid"] for item in self.result["ended_beside"]}
        new_strays = [stray for stray in strays if stray.pid not in known_pids]
        for stray in new_strays:
            ended: StoppedStray | None = self.processes.stop_stray(stray)
            if ended:
                self.result["ended_beside"].append(ended)
                line = (
                    f"stopped a stray orchestrator that {ended['started_by']} had started"
                    if ended["ended"]
                    else f"could not stop a stray orchestrator (pid {ended['pid']}): {ended['error']}"
                )
                self.result["done"] += [] if line in self.result["done"] else [line]
        return bool(new_strays)

    def report_watchdogs(self, changes: t.Iterable[Change]) -> None:
        """Add changes of watchdogs to the result."""
        for action, watchdog in changes:
            self.result["changed"] = True
            self.result["done"].append(watchdog_detection.describe_change(action, watchdog))
            self.result["watchdogs"].append(
                {
                    "kind": watchdog["kind"],
                    "name": watchdog["name"],
                    "location": watchdog["location"],
                    "line": watchdog["line"],
                    "action": action,
                }
            )

    def token(self) -> str | None:
        """Return the cluster token to send to the node's orchestrator."""
        return tokens.for_request(self.parameters["port"], self.parameters["token_file"])
