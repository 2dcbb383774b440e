# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tries an untested generation when the operator restarts the service after `orchestrator_restart=false`."""

from __future__ import annotations

import contextlib
import os

from .._cluster import api
from .._generation.trial_store import TrialStore
from .._node import address, maintenance
from . import job_scopes, local_processes
from .local_node import NODE_ERRORS, LocalNode
from .operation import ServiceParameters

POLL = 0.5
# The new orchestrator has this many seconds to appear once the old one is gone, and must then stay for as long.
APPEAR_SECONDS, STAY_SECONDS = 45.0, 60.0
TIMEOUT = 400.0


def begin(parameters: ServiceParameters, local: LocalNode) -> list[str]:
    """Let the next start use the untested files, and watch it from a fork. Return what was done. Raises NODE_ERRORS."""
    store = local.store
    pending = store.pending() if store else None
    if not (store and pending and pending["manual_restart"]) or maintenance.read():
        return []
    old = local.processes.orchestrators(parameters["port"], parameters["name"])
    with store.trial():
        written = store.write_staged(pending["generation"])
        pid = os.fork()
        if pid == 0:
            try:
                os.setsid()
                for descriptor in range(3):
                    os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
                _finish(store, pending["generation"], bool(written), works(parameters, local, old))
            finally:
                os._exit(0)
    if parameters["manager"] == "systemd":
        # The stop of the unit may kill all of its processes.
        job_scopes.move_out_of(f"{parameters['name']}.service", [pid])
    return [*(written["done"] if written else ()), f"the next start tries generation {pending['generation']}"]


def _finish(store: TrialStore, generation: str, was_staged: bool, has_worked: bool) -> None:
    with contextlib.suppress(*NODE_ERRORS):
        if has_worked:
            store.accept(generation)
        elif was_staged:
            store.withdrawn(generation)


def works(parameters: ServiceParameters, local: LocalNode, old: list[local_processes.Orchestrator]) -> bool:
    """Return whether the orchestrator that follows the `old` ones responds and stays up."""
    clock = local.clock
    deadline, last_seen = clock.now() + TIMEOUT, clock.now()
    old_pids = {process.pid for process in old}
    candidate, responded_at = None, None
    while clock.now() < deadline and clock.now() - last_seen < APPEAR_SECONDS:
        running = local.processes.orchestrators(parameters["port"], parameters["name"])
        pids = local_processes.roots(running)
        if candidate and candidate.pid not in pids:
            return False
        last_seen = clock.now() if running else last_seen
        candidate = candidate or next((item for item in running if item.pid in {*pids} - old_pids), None)
        if candidate and responded_at is None:
            own_address = address.join_host_port(candidate.host, parameters["port"])
            responded_at = None if api.health(own_address, 3.0, local.web)[2] else clock.now()
        if responded_at is not None and clock.now() - responded_at >= STAY_SECONDS:
            return True
        clock.sleep(POLL)
    return False
