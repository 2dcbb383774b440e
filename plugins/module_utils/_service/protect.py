# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Protects a running orchestrator without restarting it.

If no service runs it, the collection's service starts. Its keeper watches the orchestrator and takes over when that
exits, and the operator can stop and restart it like any service. If the node's own service runs it, a watcher beside
that service kills it when it hangs, and the service starts the keeper next.
"""

from __future__ import annotations

import base64
import os
import shlex
import sys
import time
import typing as t

from .._node import launch, procfs
from .._node.changes import Change
from . import keeper, keeper_state, local_processes
from .local_node import LocalNode
from .manager import ServiceError
from .operation import ServiceParameters
from .predecessors import Predecessors

KEEPER, START = "/etc/ringrift/keeper", "/etc/ringrift/start"
START_TIMEOUT = 30.0


def takeover_command(parameters: ServiceParameters) -> list[str]:
    """Return the command with which the watcher starts the keeper. Empty if the service does that by itself."""
    if parameters["manager"] != "supervisord":
        return []
    # supervisord only uses its new configuration after an update, and may have given up on the program. But a program
    # that the operator has stopped must stay stopped.
    control, name = shlex.join(parameters["supervisor_command"]), shlex.quote(parameters["name"])
    return ["sh", "-c", f"{control} status {name} | grep -qE 'STOP(PED|PING)' || {control} update {name}"]


def protect(parameters: ServiceParameters, local: LocalNode, check_mode: bool) -> list[str]:
    """Start the keeper or a watcher, unless the node has one. Return what was done. Raises NODE_ERRORS."""
    state = local.manager.state()
    if not check_mode:
        keeper_state.remember(state.pid, state.keeper)
    watchers = keeper.processes_named(keeper.WATCHER)
    outdated = [watcher for watcher in watchers if keeper.is_outdated(watcher)]
    done: list[str] = [Change("stopped the watcher of an earlier release", "routine")] if outdated else []
    running = local.processes.orchestrators(parameters["port"], parameters["name"])
    has_keeper = bool(keeper.processes_named(keeper.MAIN))
    is_protected = has_keeper or len(watchers) > len(outdated)
    starts_service = not (has_keeper or state.active) and parameters["manager"] != "supervisord"
    if starts_service and not is_protected:
        done.append(Change("started the keeper, which takes over after a crash or a hang", "protected"))
    elif not is_protected:
        done.append(Change("started a watcher, which restarts the orchestrator after a crash or a hang", "protected"))
    if check_mode:
        return done
    if outdated:
        keeper.stop_watchers()
    _record_original_startup(parameters, local, running, state.pid)
    if is_protected:
        return done
    if starts_service:
        local.manager.prepare()
        local.manager.start()
        _wait_for(keeper.MAIN, "the keeper did not start; see the log of its service")
    if not starts_service or _lacks_permission(running):
        launch.start(_watcher(takeover_command(parameters)))
        _wait_for(keeper.WATCHER, f"the watcher did not start; see {launch.FALLBACK_LOG}", outdated)
    return done


def _record_original_startup(
    parameters: ServiceParameters, local: LocalNode, running: t.Sequence[local_processes.Orchestrator], pid: int | None
) -> None:
    """Record how the orchestrator runs. Once the keeper has taken over, a rollback needs that."""
    if not running or any(process.keeper or local.processes.generation_of(process.pid) for process in running):
        return
    if local.store and not local.store.has_proved_generation():
        stray_pids = local_processes.roots(local_processes.strays(running, pid))
        local.original.record(local.original.capture(stray_pids[0]) if stray_pids else None)
    Predecessors(parameters, local).note_supervisors()


def _lacks_permission(running: t.Iterable[local_processes.Orchestrator]) -> bool:
    """Return whether the keeper could not kill a hung orchestrator, because that belongs to another user."""
    keepers = {process.uid for process in keeper.processes_named(keeper.MAIN)}
    owners = {process.uid for process in (procfs.process(item.pid) for item in running) if process}
    return 0 not in keepers and not owners <= keepers


def _wait_for(name: str, message: str, ignored: t.Iterable[procfs.Process] = ()) -> None:
    """Wait for a process of the keeper. A watcher exits at once if the keeper has taken over in the meantime."""
    deadline, ignored_pids = time.monotonic() + START_TIMEOUT, {process.pid for process in ignored}
    while not {process.pid for each in (name, keeper.MAIN) for process in keeper.processes_named(each)} - ignored_pids:
        if time.monotonic() > deadline:
            raise ServiceError(message)
        time.sleep(0.1)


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
