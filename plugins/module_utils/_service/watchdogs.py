# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps watchdogs from interfering with a restart, and replaces those that run the orchestrator.

A *supervisor* is a watchdog that runs the orchestrator as its descendant or in its unit. It is the node's startup
method, so it stays until the orchestrator has stopped, and it returns with the node's original files.
"""

from __future__ import annotations

import contextlib
import re
import signal
import typing as t

from .._node import launch, procfs
from .._node.files import Files
from .._starts import supervisor_detection, watchdog_detection
from .._starts.pausing import Rivals, WatchdogError
from .._starts.watchdog_detection import Watchdog, WatchdogRecord
from . import job_scopes
from .dependents import ProcessTable
from .operation import WatchdogAction

# This program is a supervisor even between two of its orchestrators, when it has no child.
_KNOWN_SUPERVISOR = re.compile(r"p2p[_-]supervisor")


class Change(t.NamedTuple):
    """One action on one watchdog."""

    action: WatchdogAction
    watchdog: Watchdog | WatchdogRecord


class Survey(t.NamedTuple):
    """How the orchestrator runs now, and which watchdogs could interfere with its restart."""

    supervisors: t.Sequence[Watchdog] = ()
    others: t.Sequence[Watchdog] = ()
    # The processes of a unit that the collection's own unit replaces. The generation restores that unit.
    replaced_processes: t.Sequence[t.Sequence[int]] = ()
    # How to start the orchestrator again. None if a service manager does that, or if none runs.
    orchestrator: launch.Launch | None = None
    # Why the orchestrator must not be stopped.
    obstacles: t.Sequence[str] = ()

    @property
    def supervisor_pids(self) -> list[int]:
        """Return the PIDs of all supervisors. Their jobs are at risk, too."""
        pids = [supervisor["pid"] for supervisor in self.supervisors if "pid" in supervisor]
        return pids + [pid for supervisor in self.supervisors for pid, _ticks in supervisor.get("processes", [])]


class Watchdogs:
    """The watchdogs of this node. Methods that change something raise WatchdogError or ServiceError."""

    def __init__(self, service: str, records: Rivals, files: Files | None = None, since: str | None = None) -> None:
        """`restore` skips the watchdogs that a run before `since` has disabled."""
        self._since = since or ""
        self._service, self._records, self._files = service, records, files or Files("/", "/root")
        self._paused: list[WatchdogRecord] = []
        self._paused_supervisors: list[WatchdogRecord] = []

    # --- without changes ---

    def recorded(self) -> list[WatchdogRecord]:
        """Return the watchdogs that are paused or disabled."""
        return self._records.recorded()

    def survey(self, orchestrator: int | None, with_others: bool, node_is_down: bool) -> Survey:
        """Return the watchdogs and the obstacles that a restart has to deal with.

        `orchestrator` is the PID of an orchestrator that does not belong to the service. Without `with_others`, only
        its supervisors are of interest.
        """
        process = procfs.process(orchestrator) if orchestrator else None
        if process is None and not with_others:
            return Survey()
        table = ProcessTable()
        detected = [
            rival for rival in detect(self._files, self._service, table) if rival["kind"] in ("unit", "process")
        ]
        survey = self._survey_startup(process, detected, table) if process else Survey()
        supervisors = list(survey.supervisors)
        others: list[Watchdog] = []
        for rival in watchdog_detection.select_to_pause(detected) if with_others else []:
            if rival in supervisors or rival.get("pid") in survey.supervisor_pids:
                continue
            is_supervisor = node_is_down and rival["kind"] == "process" and _KNOWN_SUPERVISOR.match(rival["name"])
            (supervisors if is_supervisor else others).append(rival)
        refusals = [
            f"{watchdog_detection.describe(rival)}: {rival['refusal']}"
            for rival in [*supervisors, *others]
            if rival.get("refusal")
        ]
        return survey._replace(supervisors=supervisors, others=others, obstacles=[*survey.obstacles, *refusals])

    def _survey_startup(
        self, orchestrator: procfs.Process, detected: t.Sequence[Watchdog], table: ProcessTable
    ) -> Survey:
        unit = procfs.unit_of(orchestrator.cgroup)
        unit_watchdog = next((rival for rival in detected if rival["kind"] == "unit" and rival["name"] == unit), None)
        is_masked = unit is not None and self._files.link(f"/etc/systemd/system/{unit}") == "/dev/null"
        if unit and (is_masked or (unit_watchdog and unit_watchdog["replaced"] and not unit_watchdog.get("refusal"))):
            return Survey(replaced_processes=table.own_processes(unit))
        ancestors = [] if unit_watchdog else supervisor_detection.find_supervisors(orchestrator.pid, self._files)
        launches = {process.pid: launch.capture(process.pid) for process in (*ancestors, orchestrator)}
        obstacles = []
        for pid, captured in launches.items():
            obstacle = (
                launch.why_not_restartable(captured) if captured else "its command line or environment can't be read"
            )
            if supervisor_detection.is_main_process(pid):
                obstacles.append(f"process {pid} is the container's main process, so a stop would stop the container")
            elif obstacle and procfs.start_ticks(pid) is not None:
                obstacles.append(f"process {pid} could not be started again: {obstacle}")
        supervisors = (
            [unit_watchdog] if unit_watchdog else [watchdog_detection.from_process(process) for process in ancestors]
        )
        return Survey(supervisors, orchestrator=launches[orchestrator.pid], obstacles=obstacles)

    def disablable(self) -> list[Watchdog | WatchdogRecord]:
        """Return the watchdogs that are paused or active, and on which no orchestrator and no job depends."""
        table = ProcessTable()
        watchdogs: list[Watchdog | WatchdogRecord] = [
            record for record in self._records.recorded() if record.get("paused")
        ]
        watchdogs += watchdog_detection.select_to_pause(detect(self._files, self._service, table))
        return [watchdog for watchdog in watchdogs if not dependents_of(watchdog, table)]

    # --- during a restart, after the guard and the job check ---

    def pause(self, survey: Survey, run: str) -> list[Change]:
        """Pause all watchdogs of a survey. Jobs leave their units first."""
        units = [rival["name"] for rival in (*survey.supervisors, *survey.others) if rival["kind"] == "unit"]
        table = ProcessTable() if units else None
        for unit in units:
            job_scopes.move_out_of(unit, table.jobs_in(unit) if table else [])
        for supervisor in survey.supervisors:
            self._paused_supervisors += filter(None, [self._records.disable(supervisor, run)])
        already_paused = len(self._paused)
        for watchdog in survey.others:
            self._paused += filter(None, [self._records.disable(watchdog, run)])
        return [Change("paused", record) for record in self._paused[already_paused:]]

    def resume(self) -> None:
        """Resume what `pause` has paused, because the orchestrator keeps running."""
        for records in (self._paused_supervisors, self._paused):
            while records:
                self._records.restore(records[-1])
                records.pop()

    def replace_supervisors(self, survey: Survey, original_startup: bool) -> list[Change]:
        """Disable the supervisors, whose orchestrator has stopped, and the lines that would start them again."""
        for pid, ticks in survey.replaced_processes:
            with contextlib.suppress(OSError):
                procfs.signal_process(pid, ticks, signal.SIGKILL)
        changes = []
        for record in [*self._paused_supervisors, *self._pause_lines_of(self._paused_supervisors)]:
            self._records.keep_disabled({**record, "original_startup": original_startup})
            changes.append(Change("replaced", record))
        self._paused_supervisors = []
        return changes

    def _pause_lines_of(self, supervisors: t.Sequence[WatchdogRecord]) -> list[WatchdogRecord]:
        """Pause the lines of cron tables and scripts that start these supervisors, and return their records."""
        starters = {(kind, supervisor["name"]) for supervisor in supervisors for kind in ("cron", "file")}
        if not starters:
            return []
        for line in watchdog_detection.detect(self._files, self._service):
            if (line["kind"], line["name"]) in starters:
                # The orchestrator is down now. A line that remains is reported as a watchdog.
                with contextlib.suppress(WatchdogError):
                    self._records.disable(line, "manual")
        records = self._records.recorded()
        return [record for record in records if record.get("paused") and (record["kind"], record["name"]) in starters]

    def disable(self) -> list[Change]:
        """Permanently disable the watchdogs that `disablable` returns."""
        changes = []
        for watchdog in self.disablable():
            if "key" in watchdog:
                self._records.keep_disabled(t.cast(WatchdogRecord, watchdog))
            else:
                self._records.disable(t.cast(Watchdog, watchdog))
            changes.append(Change("disabled", watchdog))
        self._paused = []
        return changes

    def restore(self, only_supervisors: bool) -> tuple[list[Change], list[str]]:
        """Restore recorded watchdogs. Return the changes, and the errors of those that could not be restored."""
        changes, errors = [], []
        for record in self._records.recorded():
            is_older = record.get("disabled_by", self._since) < self._since
            if (only_supervisors or is_older) and not record.get("original_startup"):
                continue
            try:
                self._records.restore(record)
                changes.append(Change("restored", record))
            except WatchdogError as error:
                errors.append(str(error))
        return changes, errors


def detect(files: Files, service: str, table: ProcessTable) -> list[Watchdog]:
    """Return all watchdogs. Each unit comes with the processes that a pause suspends."""
    detected = watchdog_detection.detect(files, service)
    for rival in detected:
        if rival["kind"] == "unit":
            rival["processes"] = table.own_processes(rival["name"])
    return detected


def dependents_of(watchdog: Watchdog | WatchdogRecord, table: ProcessTable) -> str | None:
    """Return what would stop together with an active or paused watchdog, or None if nothing would."""
    rival = t.cast(Watchdog, watchdog)
    if watchdog["kind"] == "process" and "pid" not in watchdog:
        suspended = t.cast(WatchdogRecord, watchdog).get("suspended", [])
        alive = [pid for pid, ticks in suspended if procfs.start_ticks(pid) == ticks]
        return table.dependents({**rival, "pid": alive[0]}) if alive else None
    return table.dependents(rival)
