# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program `/etc/ringrift/undo.pyz`: restores what was on the node before the collection, without a controller.

It exits with 0 if the node is restored, 1 if manual steps remain, and 2 if it has changed nothing.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import signal
import socket
import sys
import typing as t

from .._generation.entries import GenerationError
from .._generation.managed_files import STATE_FOLDER
from .._node import files, secrets
from .._observation import process, startup_probes
from .._observation.observed_node import PROBE_TIMEOUT, ObservedNode
from .._service import job_processes, on_start, options
from .._service.local_node import NODE_ERRORS, LocalNode, local_node
from .._service.operation import ServiceParameters
from .._service.restart_with_fallback import RestartWithFallback
from .._starts import invocation, watchdog_detection
from .._starts.pausing import WatchdogError

if t.TYPE_CHECKING:
    from .._observation.schema import Observation

# The program removes its own file, so it runs from a copy.
COPY = "/run/ringrift-p2p/undo.pyz"


def _print(message: object) -> None:
    """Write a line at once, if the terminal still exists. Standard output is not reserved for Ansible here."""
    with contextlib.suppress(OSError):
        sys.stdout.write(f"{message}\n")
        sys.stdout.flush()


def main(arguments: t.Sequence[str] | None = None) -> int:
    """Run the program and return its exit status."""
    parser = argparse.ArgumentParser(prog="undo.pyz", description="Restore what was here before ringrift.p2p.")
    parser.add_argument("--now", action="store_true", help="do it; without this option, it is only shown")
    apply = parser.parse_args(arguments).now
    if os.geteuid() != 0:
        _print("Run this program as root")
        return 2
    program = os.path.abspath(sys.argv[0])
    if apply and program != COPY:
        files.make_folders(os.path.dirname(COPY))
        files.write(COPY, files.read(program, files.DIGEST_LIMIT), 0o700)
        _print(f"If this is interrupted, continue with: {sys.executable} -I {COPY} --now")
        os.execv(sys.executable, [sys.executable, "-I", COPY, "--now"])
    observation = observe_startup()
    errors = observation["errors"]
    if errors:
        _print(f"Nothing was changed, because it is unknown how the orchestrator runs: {errors}. Try again")
        return 2
    parameters = parameters_for(observation)
    undo = Undo(parameters, local_node(parameters))
    # A lost SSH connection must not kill the program between the stop and the start.
    signal.signal(signal.SIGHUP, lambda _number, _frame: None)
    return undo.apply() if apply else undo.preview()


def observe_startup() -> Observation:
    """Return an observation that only shows how the orchestrator runs."""
    node = ObservedNode({"node_id": ""})
    observation = node.observation
    node.run_with_timeout("daemons", lambda: process.read_daemons(node), None)
    node.run_with_timeout("processes", lambda: process.read_processes(node), None)
    timeout = startup_probes.SYSTEMD_TIMEOUT + PROBE_TIMEOUT
    node.run_with_timeout("starts", lambda: startup_probes.read_startup(node), None, timeout)
    observation["running"] = node.run_with_timeout("running", lambda: process.running(node), observation["running"])
    observation["service"] = node.run_with_timeout(
        "service", lambda: startup_probes.service(node), observation["service"]
    )
    observation["hostname"] = socket.gethostname()
    observation["errors"] = secrets.scrub(node.errors, node.secrets)
    return observation


def parameters_for(observation: Observation) -> ServiceParameters:
    """Return the parameters of the restart. It has no guard and no job check, because the operator has decided."""
    service = observation["service"]
    manager = "systemd" if service["manager"] == "systemd" else "on_start"
    if service["control"] and service["unit_path"] != on_start.SUPERVISORD:
        manager = "supervisord"
    return options.with_defaults(
        name=service["name"],
        manager=manager,
        supervisor_command=service["control"],
        state="restarted",
        node_id=observation["hostname"],
        port=invocation.parse_options(observation["running"]["argv"])["port"] or invocation.DEFAULT_PORT,
        voters=[],
        busy="restart",
        watchdogs="pause",
        state_dir=STATE_FOLDER,
    )


class Undo:
    """Restores the original files and the original startup method."""

    def __init__(self, parameters: ServiceParameters, local: LocalNode) -> None:
        self._parameters, self._local = parameters, local

    def preview(self) -> int:
        """Print what would be done. Return the exit status."""
        store, local = self._local.store, self._local
        try:
            changes = store.absent(check=True)["files"] if store else []
            lines = [f"{item['path']}: {item['action']}" for item in changes if item["action"] != "unchanged"]
            lines += [f"{watchdog_detection.describe(record)}: restored" for record in local.watchdogs.recorded()]
        except (GenerationError, WatchdogError) as exc:
            _print(exc)
            return 2
        if not lines:
            _print("There is nothing to undo: ringrift.p2p has not changed this node")
            return 0
        orchestrators = local.processes.orchestrators(self._parameters["port"], self._parameters["name"])
        jobs = job_processes.count_jobs(local.processes.running_jobs([running.pid for running in orchestrators]))
        lines += [f"{count} {kind}: may be killed when the orchestrator restarts" for kind, count in jobs.items()]
        _print("\n".join(["This is what would change:", *lines]))
        _print("Undo one voter at a time. To do it, add --now")
        return 0

    def apply(self) -> int:
        """Restore everything, and start what ran before. Return the exit status."""
        store, watchdogs = self._local.store, self._local.watchdogs
        try:
            if store:
                store.recover()
            preview = store.absent(check=True) if store else None
            watchdogs.recorded()
        except NODE_ERRORS as exc:
            return _report([f"{exc}. Nothing was changed"], 2)
        lines, remaining = [], []
        if store and preview and preview["previous"] is not None:
            # Earlier releases did not note whether an orchestrator ran before them. Then the original files stay.
            ran_before = (preview.get("situation") or {}).get("answered")
            restart = RestartWithFallback(
                {**self._parameters, "on_failure": "reapply" if ran_before else "fail"}, self._local, step=store.absent
            )
            problem, result = restart.run(), restart.result
            lines, fallback = result["done"], result["fallback"]
            if problem and not result["touched"]:
                return _report([f"{problem['msg']} Nothing was changed"], 2)
            if problem and (fallback or result["restored"] is None):
                with contextlib.suppress(*NODE_ERRORS):
                    watchdogs.resume()
                runs = fallback["succeeded"] if fallback else problem["failed_at"] == "stop"
                state = (
                    "The orchestrator runs with the files of ringrift.p2p" if runs else "Start the orchestrator by hand"
                )
                return _report([*lines, problem["msg"], f"The node was not restored. {state}"], 1)
            remaining += [f"start the orchestrator: {problem['msg']}"] if problem else []
        try:
            changes, errors = watchdogs.restore(only_supervisors=False)
        except NODE_ERRORS as exc:
            changes, errors = [], [str(exc)]
        lines += [f"restored {watchdog_detection.describe(change.watchdog)}" for change in changes]
        remaining += errors
        ending = ["Remaining manual steps:", *remaining] if remaining else ["The node is as it was before ringrift.p2p"]
        return _report([*lines, *ending], int(bool(remaining)))


def _report(lines: t.Sequence[str], status: int) -> int:
    """Print lines, and return the exit status."""
    _print("\n".join(lines))
    return status
