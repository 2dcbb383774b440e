# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything that a restart needs from the node, in one object that tests can replace."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._cluster import api
from .._cluster.view import Json
from .._generation.entries import GenerationError
from .._generation.reload import reload
from .._generation.trial_store import TrialStore
from .._node.maintenance import Maintenance
from .._starts.pausing import Rivals, WatchdogError
from . import local_processes
from .internal_jobs import OwnWork
from .job_processes import Job
from .manager import ServiceError
from .on_start import OnStart
from .operation import ServiceParameters, StoppedStray
from .original_startup import OriginalStartup
from .supervisord import Supervisord
from .systemd import Systemd
from .voters import Clock
from .watchdogs import Watchdogs

Manager = Systemd | OnStart | Supervisord
# What a call on the node may raise. TimeoutError is an OSError.
NODE_ERRORS = (ServiceError, WatchdogError, GenerationError, OSError)


class Processes(t.Protocol):
    """The functions of the module `local_processes` that read or change the node."""

    def orchestrators(self, port: int, service: str) -> list[local_processes.Orchestrator]:
        """Return the orchestrators that use a port."""

    def duplicates(self, service: str) -> list[local_processes.Orchestrator]:
        """Return the orchestrators that run in addition to the primary one."""

    def is_start_script_running(self) -> bool:
        """Return whether an orchestrator is about to start."""

    def generation_of(self, pid: int) -> str | None:
        """Return the generation of a process."""

    def start_ticks(self, pid: int) -> int | None:
        """Return the start time of a process, or None if it has exited."""

    def signal(self, pid: int, start_ticks: int, number: int) -> None:
        """Send a signal to a process."""

    def stop_stray(self, stray: local_processes.Orchestrator) -> StoppedStray | None:
        """Stop an orchestrator that the service has not started."""

    def stop_watchers(self) -> None:
        """Stop the keeper's watchers."""

    def running_jobs(self, orchestrators: t.Collection[int]) -> list[Job]:
        """Return the jobs of these orchestrators."""

    def internal_jobs(
        self, orchestrator: int, jobs: t.Sequence[Job], read_loops: t.Callable[[], Json | None]
    ) -> OwnWork:
        """Return the jobs inside an orchestrator, and the trainings for which it does not wait."""

    def count_running(self, jobs: t.Iterable[Job]) -> int:
        """Return how many of these jobs still run."""

    def move_jobs_out_of_units(self, orchestrators: t.Collection[int], service: str) -> set[str]:
        """Protect jobs from the stop of their orchestrator's unit."""

    def read_maintenance(self) -> Maintenance | None:
        """Return the node's maintenance file, if it has one."""

    def end_maintenance(self) -> list[str]:
        """Remove the maintenance file if a run has created it."""

    def has_firewall(self) -> bool:
        """Return whether the orchestrator's firewall is active."""

    def start_firewall_trial(self) -> None:
        """Start the trial period of a new firewall."""


class LocalNode(t.NamedTuple):
    """The node on which a restart runs."""

    manager: Manager
    watchdogs: Watchdogs
    original: OriginalStartup
    # None if the collection has never written files on this node.
    store: TrialStore | None
    processes: Processes = local_processes
    web: api.Web = api.NETWORK
    clock: type[Clock] = Clock


def local_node(parameters: ServiceParameters) -> LocalNode:
    """Return the real node. Its records are stored beside the folder of its generations."""
    name, generations = parameters["name"], parameters["state_dir"]
    folder = os.path.dirname(generations.rstrip("/"))
    store = TrialStore(generations, finish=reload) if os.path.isdir(generations) else None
    planned = dict(parameters["service_files"])
    with contextlib.suppress(OSError):
        planned.update(store.staged_service_files() if store else {})
    manager: Manager = OnStart(planned=planned)
    if parameters["manager"] == "systemd":
        manager = Systemd(name, planned=planned)
    elif parameters["manager"] == "supervisord":
        commands = parameters["supervisor_command"], parameters["supervisor_start_command"]
        manager = Supervisord(name, *commands, planned=planned)
    rivals, restore = Rivals(os.path.join(folder, "rivals"), run_id=parameters["run"]), parameters["restore"]
    return LocalNode(
        manager,
        Watchdogs(name, rivals, since=restore["run"] if restore else parameters["run"]),
        OriginalStartup(folder, name),
        store,
    )
