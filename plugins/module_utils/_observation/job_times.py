# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes how much CPU time each job has used."""

from __future__ import annotations

import collections
import typing as t

from .._node import procfs
from .._service import job_processes
from .observed_node import ObservedNode
from .schema import JobTime

MAX_JOBS = 50


def of_jobs(node: ObservedNode, jobs: t.Iterable[job_processes.Job]) -> list[JobTime]:
    """Return the times of the oldest jobs. A job of unknown kind is left out, because it may wait on purpose."""
    named = sorted((job for job in jobs if job.kind != job_processes.OTHER), key=lambda job: job.start_ticks)
    children = collections.defaultdict(list)
    for pid in procfs.pids(node.procfs) if named else ():
        status = procfs.stat(pid, node.procfs)
        if status:
            children[status.ppid].append(pid)
    times: list[JobTime] = []
    for job in named[:MAX_JOBS]:
        tree = [job.pid]
        for pid in tree:
            tree += children.pop(pid, ())
        times.append(
            {
                "pid": job.pid,
                "start_ticks": job.start_ticks,
                "started_at": procfs.ticks_to_epoch_seconds(job.start_ticks),
                "kind": job.kind,
                "cpu_ticks": sum(job_processes.cpu_ticks(pid, node.procfs) for pid in tree),
            }
        )
    return times
