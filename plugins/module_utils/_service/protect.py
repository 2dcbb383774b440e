# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Protects a running orchestrator without restarting it: a watcher takes over when it hangs or exits."""

from __future__ import annotations

import base64
import os
import sys
import time
import typing as t

from .._node import launch
from . import keeper, local_processes, on_start
from .local_node import LocalNode
from .manager import ServiceError
from .operation import ServiceParameters

KEEPER, START = "/etc/ringrift/keeper", "/etc/ringrift/start"
START_TIMEOUT = 30.0


def takeover_command(parameters: ServiceParameters, service_is_active: bool) -> list[str]:
    """Return the command that starts the service. Empty if its manager restarts it anyway."""
    if parameters["manager"] == "supervisord":
        # supervisord only uses its new configuration after this, and may have given up on the program.
        return [*parameters["supervisor_command"], "update", parameters["name"]]
    if service_is_active:
        return []
    return (
        ["systemctl", "start", "--no-block", parameters["name"]]
        if parameters["manager"] == "systemd"
        else [on_start.PROGRAM]
    )


def protect(parameters: ServiceParameters, local: LocalNode, check_mode: bool) -> list[str]:
    """Start the watcher unless the node has one or a keeper. Return what was done. Raises NODE_ERRORS."""
    if keeper.processes_named(keeper.MAIN) or keeper.processes_named(keeper.WATCHER):
        return []
    messages = ["started a watcher, which restarts the orchestrator after a crash or a hang"]
    if check_mode:
        return messages
    state = local.manager.state()
    running: t.Sequence[local_processes.Orchestrator] = local.processes.orchestrators(
        parameters["port"], parameters["name"]
    )
    stray_pids = local_processes.roots(local_processes.strays(running, state.pid))
    is_original = bool(running) and not any(local.processes.generation_of(process.pid) for process in running)
    if is_original and local.store and not local.store.has_proved_generation():
        # Once the keeper has taken over, a rollback needs this.
        local.original.record(local.original.capture(stray_pids[0]) if stray_pids else None)
    launch.start(_watcher(takeover_command(parameters, state.active)))
    deadline = time.monotonic() + START_TIMEOUT
    while not (keeper.processes_named(keeper.WATCHER) or keeper.processes_named(keeper.MAIN)):
        if time.monotonic() > deadline:
            raise ServiceError(f"the watcher did not start; see {launch.FALLBACK_LOG}")
        time.sleep(0.1)
    return messages


def _watcher(takeover: t.Sequence[str]) -> launch.Launch:
    """Return the watcher's launch. Its interpreter is found by name, because the path may look like that of a job."""
    folder, interpreter = os.path.split(sys.executable)
    argv = [interpreter, "-I", KEEPER, "--watch", START, *takeover]
    environment = f"PATH={folder}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    return {
        "cmdline_base64": base64.b64encode(os.fsencode("\0".join(argv))).decode("ascii"),
        "environ_base64": base64.b64encode(os.fsencode(environment)).decode("ascii"),
        "executable": sys.executable,
        "cwd": "/",
        "uid": os.geteuid(),
        "gid": os.getegid(),
        "groups": [],
        "outputs": [None, None],
    }
