# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Call the modules on a simulated node, with a fault in one external call. Uses only code that runs on nodes."""

from __future__ import annotations

import collections
import contextlib
import io
import typing as t

from ansible_collections.ringrift.p2p.plugins.module_utils._service import options
from ansible_collections.ringrift.p2p.plugins.module_utils._service.local_node import LocalNode
from ansible_collections.ringrift.p2p.plugins.module_utils._service.restart_with_fallback import RestartWithFallback
from ansible_collections.ringrift.p2p.plugins.module_utils._undo.program import Undo
from ansible_collections.ringrift.p2p.tests.simulation import simulated_node as simulated
from ansible_collections.ringrift.p2p.tests.simulation.simulated_node import NAME, Watchdog

SUPERVISOR = Watchdog("process", "p2p_supervisor.py", 10, supervises=True)
KEEPALIVE = Watchdog("process", "universal_keepalive.py", 11)
CRON = Watchdog("cron", "p2p_keepalive.sh", 12)
# The simulation has one row for methods that differ only in how they are recognized. The lab matrix has them all.
STARTUP_METHODS = {
    "own unit": {"own_service": "systemd"},
    "own unit and keepalive": {"own_service": "systemd", "watchdogs": [KEEPALIVE]},
    "image's supervisord": {"own_service": "supervisord"},
    "by hand": {},
    "supervisor": {"watchdogs": [SUPERVISOR]},
    "keepalive": {"watchdogs": [KEEPALIVE]},
    "cron": {"watchdogs": [CRON]},
    "on-start script": {"on_start_script": True},
}
FAILS, TIMES_OUT, KEEPS_FAILING, LOST_BEFORE, LOST_AFTER = (
    "fails",
    "times out after taking effect",
    "keeps failing",
    "connection lost before it",
    "connection lost after it",
)
# These calls report errors in their result.
NEVER_RAISE = {
    "generation_of",
    "start_ticks",
    "signal",
    "stop_stray",
    "count_running",
    "has_firewall",
    "is_start_script_running",
}


class Fault(t.NamedTuple):
    call: str
    repetition: int
    kind: str


class Faulty:
    """Counts the calls of one interface of the node, and injects the fault."""

    def __init__(self, run, target):
        self._run, self._target = run, target

    def __getattr__(self, name):
        method = getattr(self._target, name)
        if name in NEVER_RAISE:
            return method

        def call(*arguments, **keywords):
            kind = self._run.fault_in(f"{type(self._target).__name__}.{name}")
            if kind in (FAILS, KEEPS_FAILING):
                raise OSError("injected failure")
            result = method(*arguments, **keywords)
            if kind == TIMES_OUT:
                self._run.node.sleep(30.0)
                raise TimeoutError("injected timeout")
            return result

        return call


class ModuleCalls:
    """The modules that one run calls on a simulated node."""

    def __init__(self, node, fault=None, busy="leave"):
        self.node, self.fault, self.busy = node, fault, busy
        self.calls = collections.Counter()
        self.status, self.lines = None, []
        self.stages = False

    def fault_in(self, call):
        self.calls[call] += 1
        fault = self.fault
        if not fault or fault.call != call:
            return None
        if fault.kind == KEEPS_FAILING:
            return fault.kind if self.calls[call] >= fault.repetition else None
        return fault.kind if self.calls[call] == fault.repetition else None

    is_urgent = False

    def local_node(self):
        node = self.node
        parts = (simulated.Manager, simulated.Watchdogs, simulated.Original, simulated.Store, simulated.Processes)
        return LocalNode(*(Faulty(self, part(node)) for part in parts), simulated.Web(node), node)

    def parameters(self, **given):
        manager = self.node.own_service or "systemd"
        endpoints = {name: [f"203.0.113.{number}:8770"] for number, name in enumerate(simulated.VOTERS)}
        short = {"window": 2.0, "start_timeout": 20.0, "join_timeout": 5.0, "token_file": "/nonexistent"}
        cluster = {"node_id": NAME, "voters": simulated.VOTERS, "endpoints": endpoints, "manager": manager}
        return options.with_defaults(**{**short, **cluster, "busy": self.busy, **given})

    # --- modules ---

    def call(self, module, arguments, check_mode):
        kind = self.fault_in(f"module {module}")
        if kind == LOST_BEFORE:
            return {"unreachable": True, "msg": "connection lost"}
        if kind == FAILS:
            return {"failed": True, "msg": "the module could not be run"}
        result = getattr(self, module)(**arguments)
        return {"unreachable": True, "msg": "connection lost"} if kind == LOST_AFTER else result

    def orchestrator_service(self, **arguments):
        restart = RestartWithFallback(self.parameters(**arguments), self.local_node())
        problem = restart.run()
        return {**restart.result, **problem, "failed": bool(problem)}

    def node_config(self, state=None, generation=None, **_others):
        store = simulated.Store(self.node)
        if state is None and self.stages:
            self.node.staged = generation
            return {"changed": True, "generation": generation}
        if state is None:
            return store.present(generation)
        return store.forward() if state == "forward" else getattr(store, state)(generation)

    def rival_managers(self, state, kinds=("cron", "process"), **_others):
        changes = {"paused": ["active"], "resumed": ["paused"], "restored": ["paused", "disabled"]}[state]
        chosen = [item for item in self.node.watchdogs if item.state in changes and item.kind in kinds]
        if state == "restored" and self.node.generation:
            chosen = [item for item in chosen if not item.original_startup]
        for watchdog in chosen:
            watchdog.state = "paused" if state == "paused" else "active"
        return {"changed": bool(chosen), "rivals": [watchdog.described() for watchdog in chosen]}

    # --- operations ---

    def repair(self, generation, disable=False):
        """Make the calls of a repair that succeeds, to set up a node that runs under the keeper."""
        self.node_config(generation=generation)
        watchdogs = "disable" if disable else "pause"
        result = self.orchestrator_service(
            state="restarted", expected_generation=generation, enabled=True, watchdogs=watchdogs
        )
        assert not result["failed"], result
        self.rival_managers("resumed")

    def undo(self):
        parameters = self.parameters(state="restarted", voters=[], endpoints={}, busy="restart", watchdogs="pause")
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.status = Undo(parameters, self.local_node()).apply()
        self.lines = output.getvalue().splitlines()
        return self
