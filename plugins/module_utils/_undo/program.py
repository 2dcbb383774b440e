# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program `/etc/ringrift/undo.pyz`: restores what was on the node before the collection, without a controller.

It exits with 0 if all is as it was, with 1 if something is left to do by hand, and with 2 if it has changed nothing.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
import typing as t

from .._generation.entries import GenerationError
from .._generation.reload import reload
from .._generation.store import Store
from .._generation.written import STATE_FOLDER
from .._node import command, files, procfs
from .._observation import table
from .._service import job_processes
from .._service.manager import Run, ServiceError, output_of, run
from .._service.on_start import OnStart
from .._service.supervisord import Supervisord
from .._service.systemd import Systemd
from .._starts.pausing import RivalError, Rivals

if t.TYPE_CHECKING:
    from .._observation.shapes import Observation

# The program is among the files that go, so a copy of it runs.
COPY = "/run/ringrift-p2p/undo.pyz"
OUR_SUPERVISORD = "/etc/ringrift/supervisord.conf"
# RingRift's software may take 100 seconds to stop.
STOP_SECONDS = 120.0


def _print(message: object) -> None:
    """Write a line at once. This is a program of its own, so standard output is not reserved for Ansible."""
    sys.stdout.write(f"{message}\n")
    sys.stdout.flush()


def main(arguments: t.Sequence[str] | None = None) -> int:
    """Runs the program and returns its exit status."""
    parser = argparse.ArgumentParser(prog="undo.pyz", description="Restore what was here before ringrift.p2p.")
    parser.add_argument("--now", action="store_true", help="do it; without this option, it is only shown")
    now = parser.parse_args(arguments).now
    if os.geteuid() != 0:
        _print("This needs root's rights")
        return 2
    program = os.path.abspath(sys.argv[0])
    if now and program != COPY:
        files.make_folders(os.path.dirname(COPY))
        files.write(COPY, files.read(program, files.DIGEST_LIMIT), 0o700)
        _print(f"If this is interrupted, continue with: {sys.executable} -I {COPY} --now")
        os.execv(sys.executable, [sys.executable, "-I", COPY, "--now"])
    undo = Undo(Store(STATE_FOLDER, finish=reload), Rivals())
    return undo.do() if now else undo.show()


def look() -> Observation:
    """What runs the node's orchestrator, and what would start it next."""
    return table.observe({"node_id": "", "probes": ["service", "start_mechanisms", "processes"]})


class Undo:
    """The way back to the original files."""

    def __init__(
        self, store: Store, rivals: Rivals, observe: t.Callable[[], Observation] = look, runner: Run = run
    ) -> None:
        """`runner` runs the commands of service managers."""
        self.store, self.rivals, self.observe, self.runner = store, rivals, observe, runner

    def show(self) -> int:
        """Prints what would be done. Returns the exit status."""
        try:
            changes = self.store.absent(check=True)["files"]
            lines = [f"{item['path']}: {item['action']}" for item in changes if item["action"] != "unchanged"]
            lines += [f"{record['kind']} {record['name']}: works again" for record in self.rivals.recorded()]
        except (GenerationError, RivalError) as exc:
            _print(exc)
            return 2
        if not lines:
            _print("There is nothing of ringrift.p2p to undo here")
            return 0
        orchestrators = [item["pid"] for item in self.observe()["processes"] if item["kind"] == command.ORCHESTRATOR]
        jobs = job_processes.count_jobs(job_processes.running(orchestrators))
        lines += [
            f"{count} {kind}: may end with the orchestrator, which is stopped meanwhile" for kind, count in jobs.items()
        ]
        _print("\n".join(["This is what would change:", *lines]))
        _print("Of the voters, undo one at a time. To do it, add --now")
        return 0

    def do(self) -> int:
        """Stops the orchestrator, restores everything, and starts what was there. Returns the exit status."""
        try:
            self.stop()
        except ServiceError as exc:
            _print(f"{exc}. Nothing was changed, because the orchestrator has to be stopped first")
            return 2
        faults: list[str] = []
        try:
            _print("\n".join(self.store.absent()["done"]))
            for record in self.rivals.recorded():
                try:
                    self.rivals.restore(record)
                except RivalError as exc:
                    faults.append(str(exc))
        except (GenerationError, RivalError) as exc:
            faults.append(str(exc))
        try:
            _print(self.start())
        except (OSError, ServiceError) as exc:
            faults.append(f"start the orchestrator: {exc}")
        _print("\n".join(["Left to do by hand:", *faults] if faults else ["All is as it was"]))
        return int(bool(faults))

    def stop(self) -> None:
        """Stops the service, and waits for the end of its processes. Raises ServiceError."""
        seen = self.observe()
        service = seen["service"]
        if service["manager"] == "systemd" and service["installed"]:
            Systemd(service["name"], self.runner).stop(STOP_SECONDS)
        elif service["manager"] == "on_start":
            OnStart(runner=self.runner).stop(STOP_SECONDS)
        elif service["control"] and service["unit_path"] == OUR_SUPERVISORD:
            output_of(self.runner, [*service["control"], "shutdown"], STOP_SECONDS)
        elif service["control"]:
            Supervisord(service["name"], service["control"], runner=self.runner).stop(STOP_SECONDS)
        left = [item for item in seen["processes"] if item["service"] and item["kind"] == command.ORCHESTRATOR]
        end = time.monotonic() + STOP_SECONDS
        while any(procfs.start_ticks(item["pid"]) == item["start_ticks"] for item in left):
            if time.monotonic() > end:
                raise ServiceError(f"the orchestrator still runs after {STOP_SECONDS:g} s (pid {left[0]['pid']})")
            time.sleep(0.3)

    def start(self) -> str:
        """Starts what is there now, and says what that is. Raises OSError, ServiceError."""
        seen = self.observe()
        kind, name, location = (seen["next_start"][key] for key in ("kind", "name", "location"))
        if kind == "unit" and name:
            Systemd(name, self.runner).start()
        elif kind == "supervisord" and name and seen["service"]["control"]:
            Supervisord(name, seen["service"]["control"], runner=self.runner).start()
        elif kind == "on_start" and location:
            # In a session of its own, so that it outlives this one.
            quiet = subprocess.DEVNULL
            subprocess.Popen([location], stdin=quiet, stdout=quiet, stderr=quiet, start_new_session=True)
        elif kind != "cron":
            raise ServiceError("nothing here does that by itself, so start it as before")
        return f"{location} starts the orchestrator"
