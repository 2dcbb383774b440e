# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes how much CPU time each job has used, so that the controller can tell one that hangs or runs twice."""

from __future__ import annotations

import collections
import hashlib
import os
import re
import typing as t

from .._node import procfs
from .._service import job_processes
from .observed_node import ObservedNode
from .schema import JobTime

MAX_JOBS = 50
# These variables tell apart the processes of a distributed training, and trainings that run on different GPUs.
_PLACEMENT = re.compile(r"(\w*RANK|SLURM_PROCID|CUDA_VISIBLE_DEVICES)=")
# The kernel sets this flag (PF_FORKNOEXEC) on a process that still runs its parent's program.
_FORKED_FLAG = 0x40
_SALT = os.urandom(16)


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
        ticks = sum(_cpu_ticks(node, pid) for pid in tree)
        times.append(
            {
                "pid": job.pid,
                "start_ticks": job.start_ticks,
                "started_at": procfs.ticks_to_epoch_seconds(job.start_ticks),
                "kind": job.kind,
                "cpu_ticks": ticks,
                "command_digest": _command_digest(node, job.pid),
            }
        )
    return times


def _command_digest(node: ObservedNode, pid: int) -> str | None:
    process, environment = procfs.process(pid, node.procfs), node.files.text(f"/proc/{pid}/environ")
    if not (process and process.argv and process.cwd) or environment is None:
        return None
    # The data workers of a training have its command line, and look like jobs once it has died.
    if any(int(flags) & _FORKED_FLAG for flags in _stat_fields(node, pid)[6:7]):
        return None
    placement = sorted(filter(_PLACEMENT.match, environment.split("\0")))
    # The salt differs in each check, so the hash says nothing about a secret in the command line.
    return hashlib.sha256(_SALT + ascii([process.cwd, process.argv, placement]).encode()).hexdigest()[:16]


def _cpu_ticks(node: ObservedNode, pid: int) -> int:
    # The 12th to 15th fields after the program's name are the ticks of the process and its finished children.
    return sum(map(int, _stat_fields(node, pid)[11:15]))


def _stat_fields(node: ObservedNode, pid: int) -> list[str]:
    return (node.files.text(f"/proc/{pid}/stat") or "").rpartition(")")[2].split()
