# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes how much CPU time each job has used, and when self-play last saved games."""

from __future__ import annotations

import collections
import time
import typing as t

from .._node import procfs
from .._service import job_processes
from . import job_output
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
        started_at = procfs.ticks_to_epoch_seconds(job.start_ticks)
        # A disk that hangs must not hide the jobs.
        reads_output = job.kind == "selfplay" and "disk" not in node.errors
        saved_at = job_output.last_saved_at(node, tree) if reads_output else None
        times.append(
            {
                "pid": job.pid,
                "start_ticks": job.start_ticks,
                "started_at": started_at,
                "kind": job.kind,
                "cpu_ticks": sum(job_processes.cpu_ticks(pid, node.procfs) for pid in tree),
                "unsaved_seconds": None if saved_at is None else max(0.0, time.time() - max(started_at, saved_at)),
            }
        )
    return times
