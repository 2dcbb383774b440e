# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops an orchestrator that the keeper has not started, and retires the supervisors that would start it again.

After `protect`, the node's original startup method still runs the orchestrator. The operator's `systemctl stop` and
`restart` reach it through this module. They are the operator's decision, so there is no guard and no job check.
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import time

from .._generation.managed_files import SUPERVISORS
from .._node import command, files, formats, procfs
from .._starts import processes
from .._starts.watchdog_detection import Watchdog, describe_change
from . import job_scopes, local_processes, watchdogs
from .dependents import ProcessTable
from .local_node import LocalNode
from .operation import ServiceParameters

FORMAT = 1
# An orchestrator of this age that a supervisor has started after a crash has not joined the cluster yet.
JUST_STARTED_SECONDS = 10.0


class Predecessors:
    """The orchestrators and supervisors that the service takes over from. All methods may raise NODE_ERRORS."""

    def __init__(self, parameters: ServiceParameters, local: LocalNode) -> None:
        self._port, self._service, self._local = parameters["port"], parameters["name"], local
        self._path = os.path.join(os.path.dirname(parameters["state_dir"].rstrip("/")), SUPERVISORS)

    def _orchestrators(self) -> list[local_processes.Orchestrator]:
        """Return the orchestrators that no keeper runs."""
        running = self._local.processes.orchestrators(self._port, self._service)
        roots = local_processes.roots(running)
        return [process for process in running if process.pid in roots and process.keeper is None]

    def _survey(self, orchestrator: local_processes.Orchestrator) -> watchdogs.Survey:
        survey = (
            watchdogs.Survey() if orchestrator.service else self._local.watchdogs.survey(orchestrator.pid, False, False)
        )
        # A supervisor that can't be restored, or that keeps its container alive, has to stay.
        return (
            watchdogs.Survey(obstacles=survey.obstacles if survey.supervisors else []) if survey.obstacles else survey
        )

    def note_supervisors(self) -> None:
        """Store which supervisors run the orchestrator. Once it has exited, nothing shows that any more."""
        supervisors = [item for process in self._orchestrators() for item in self._survey(process).supervisors]
        if supervisors:
            content = {formats.KEY: FORMAT, "boot_id": procfs.boot_id(), "supervisors": supervisors}
            files.write(self._path, json.dumps(content, sort_keys=True).encode("ascii"), 0o600)

    def _noted_supervisors(self) -> list[Watchdog]:
        """Return the stored supervisors that still run."""
        try:
            stored = json.loads(files.read(self._path))
            formats.check_version(stored, FORMAT)
            noted: list[Watchdog] = stored["supervisors"]
            is_same_boot = stored["boot_id"] == procfs.boot_id()
        except (FileNotFoundError, ValueError, KeyError, TypeError, AttributeError):
            return []
        running = [
            item
            for item in noted
            if item["kind"] == "process" and is_same_boot and procfs.start_ticks(item["pid"]) == item["start_ticks"]
        ]
        units = {item["name"] for item in noted if item["kind"] == "unit"}
        detected = watchdogs.detect(files.Files("/", "/root"), self._service, ProcessTable()) if units else []
        return running + [
            item for item in detected if item["kind"] == "unit" and item["name"] in units and item["active"]
        ]

    def retire_after_crash(self) -> list[str]:
        """Retire the supervisors, unless one has already replaced the orchestrator. Return what was done."""
        started = [procfs.ticks_to_epoch_seconds(process.start_ticks) for process in self._orchestrators()]
        if not self._noted_supervisors() or any(time.time() - moment > JUST_STARTED_SECONDS for moment in started):
            return []
        return self.stop(None)

    def stop(self, main_pid: int | None) -> list[str]:
        """Stop the orchestrators and their supervisors. Return what was done.

        `main_pid` is the main process of the unit. If it is the orchestrator itself, systemd stops it.
        """
        orchestrators = [process for process in self._orchestrators() if process.pid != main_pid]
        surveys = [self._survey(process) for process in orchestrators]
        found = [*self._noted_supervisors(), *(item for survey in surveys for item in survey.supervisors)]
        survey = watchdogs.Survey(
            supervisors=list({(item["name"], item.get("pid")): item for item in found}.values()),
            replaced_processes=[process for survey in surveys for process in survey.replaced_processes],
        )
        store, done = self._local.store, []
        is_original = os.path.exists(self._path) or not (store and store.has_proved_generation())
        self._local.watchdogs.pause(survey, "manual")
        # A supervisor may have started another one before it was paused.
        for process in [process for process in self._orchestrators() if process.pid != main_pid]:
            self._stop_launchers(process)
            done.append(_terminate(process))
        changes = self._local.watchdogs.replace_supervisors(survey, is_original)
        with contextlib.suppress(FileNotFoundError):
            files.remove(self._path)
        done += [describe_change("replaced", change.watchdog) for change in changes]
        obstacles = [obstacle for each in surveys for obstacle in each.obstacles]
        return done + [f"its supervisor still runs, and may start it again: {obstacle}" for obstacle in obstacles]

    def _stop_launchers(self, orchestrator: local_processes.Orchestrator) -> None:
        """Stop the scripts through which the unit has started an orchestrator, as its own KillMode would."""
        members = {member.pid: member for member in job_scopes.members() if member.unit == f"{self._service}.service"}
        for pid in job_scopes.launchers([orchestrator.pid], 0, members.values()):
            self._local.processes.signal(pid, procfs.start_ticks(pid) or 0, signal.SIGTERM)


def _terminate(orchestrator: local_processes.Orchestrator) -> str:
    """Stop an orchestrator, even a frozen one, and describe the result."""
    pid, ticks = orchestrator.pid, orchestrator.start_ticks

    def is_orchestrator() -> bool:
        process = procfs.process(pid)
        return process is not None and command.kind_of_process(process) == command.ORCHESTRATOR

    local_processes.signal(pid, ticks, signal.SIGCONT)
    error = procfs.terminate(pid, ticks, is_orchestrator, processes.DEFAULT_STOP_TIMEOUT, processes.KILL_TIMEOUT)[1]
    return f"could not stop orchestrator {pid}: {error}" if error else f"stopped orchestrator {pid}"
