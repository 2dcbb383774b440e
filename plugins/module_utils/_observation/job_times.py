# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes how much CPU time each job has used, and when self-play last wrote games."""

from __future__ import annotations

import collections
import os
import typing as t

from .._node import procfs
from .._service import job_processes
from .observed_node import ObservedNode
from .schema import JobTime

MAX_JOBS = 50
# The orchestrator passes a file or a folder for the games in these options.
_OUTPUT_OPTIONS = ("--db", "--output", "--output-db", "--output-dir", "--record-db", "--log-jsonl")
_GAME_FILES = (".db", ".db-wal", ".jsonl", ".npz")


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


def games_unchanged_since(node: ObservedNode) -> float | None:
    """Return since when the running self-play has written no games, or None if none runs or names its output."""
    started, written = [], [0.0]
    for job in node.observation["job_times"]:
        paths = _output_paths(node, job["pid"]) if job["kind"] == "selfplay" else []
        started += [job["started_at"]] if paths else []
        for path in paths:
            files = [path, f"{path}-wal", *(f"{path}/{name}" for name in node.files.names(path))]
            written += [node.files.modified(file) or 0.0 for file in files if file.endswith(_GAME_FILES)]
    return max(min(started), *written) if started else None


def _output_paths(node: ObservedNode, pid: int) -> list[str]:
    process = procfs.process(pid, node.procfs)
    if not (process and process.argv):
        return []
    words = [part for word in process.argv for part in (word.split("=", 1) if word.startswith("--") else [word])]
    values = [value for option, value in zip(words, words[1:]) if option in _OUTPUT_OPTIONS]
    return [os.path.join(process.cwd or "/", value) for value in values]
