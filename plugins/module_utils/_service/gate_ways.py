# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The three ways to stop an orchestrator. The job check chooses one, because they differ in which jobs survive."""

from __future__ import annotations

import typing as t
from signal import SIGKILL

from . import local_processes, survival
from .gate_context import Context
from .manager import ServiceState


class Way:
    """Stops the whole service. No job survives the next start."""

    # Whether the keeper's processes hold the jobs.
    keeps_jobs = False
    # Whether the service's main process exits, and the port stays closed until the start.
    ends_service = True

    def prepare(self, node: Context) -> None:
        """Stop whatever would start the orchestrator again."""
        node.processes.stop_watchers()

    def signal_children(self, node: Context, children: t.Mapping[int, int]) -> None:
        """Signal the keeper's orchestrators, which are `{pid: start ticks}`. The keeper normally does that itself."""

    def request(self, node: Context) -> None:
        """Have the service manager do its part, without waiting for it."""
        node.manager.stop(node.parameters["stop_timeout"])


class KeeperReplacement(Way):
    """Stops the service to replace an outdated keeper. Its adopters keep the jobs."""

    keeps_jobs = True

    def __init__(self, has_jobs: bool) -> None:
        self._has_jobs = has_jobs

    def signal_children(self, node: Context, children: t.Mapping[int, int]) -> None:
        """Kill them, because an outdated keeper may stop its orchestrator gracefully, which would kill the jobs."""
        if self._has_jobs:
            for pid, ticks in children.items():
                node.processes.signal(pid, ticks, SIGKILL)


class KeeperReload(Way):
    """Has the keeper restart its orchestrator. The service and the jobs keep running."""

    keeps_jobs, ends_service = True, False

    def prepare(self, node: Context) -> None:
        """Leave the keeper and any watcher running."""

    def request(self, node: Context) -> None:
        """Have the service manager reload the keeper."""
        node.manager.reload()


def choose(state: ServiceState, orchestrators: t.Sequence[local_processes.Orchestrator], has_jobs: bool) -> Way:
    """Return the way to restart the service's orchestrator that keeps the most jobs."""
    roots = local_processes.roots(orchestrators)
    keepers = [state.pid if item.ppid == state.pid else item.keeper for item in orchestrators if item.pid in roots]
    if not (state.can_reload and survival.runs_all(state.pid, keepers)):
        return Way()
    is_outdated = state.keeper is not None and survival.replaces_keeper(state.keeper, has_jobs)
    return KeeperReplacement(has_jobs) if is_outdated else KeeperReload()
