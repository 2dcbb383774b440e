# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the jobs on this node that a stop or start of RingRift's orchestrator kills.

When the orchestrator stops, it kills the jobs that it has started. When it starts, it kills every process whose parent
is PID 1 and whose command line contains `python` and one of the words below. That may be a training that outlived an
earlier orchestrator. If it is the shell around a training, the next start kills the training itself.

The orchestrator's own job counts are not used. It runs several `pgrep -f` at once, and these match each other, so an
idle node sometimes reports jobs.
"""

from __future__ import annotations

import collections
import os
import typing as t

from .._node import command, procfs

# Words in command lines, and the kind of job that they mean. `train` is last because it is part of many paths.
KINDS = (
    ("selfplay", "selfplay"),
    # A start does not kill these.
    ("self_play", "selfplay"),
    ("gpu_parallel_games", "selfplay"),
    ("gauntlet", "gauntlet"),
    ("export_replay", "export"),
    ("train", "training"),
)
# Python programs that are not jobs, even if their path contains one of the words.
_NO_JOBS = ("supervisord", "supervisorctl", "lock_guard.pyz")


class Job(t.NamedTuple):
    """A job's main process. Its workers don't count."""

    pid: int
    start_ticks: int
    kind: str
    # Whether PID 1 has adopted it. Then any start of the orchestrator kills it, even a start by the keeper.
    adopted_by_init: bool = False


def kind_of(argv: t.Sequence[str], executable: str | None = None) -> str | None:
    """Return the kind of job that a command line runs, or None. The program's name takes precedence over arguments."""
    interpreter, script = command.script_of(argv, executable)
    name = os.path.basename(script or "")
    if interpreter != "python" or name in _NO_JOBS or command.kind_of(argv, executable):
        return None
    return _kind_in(name) or _kind_in(" ".join(argv))


def _kind_in(text: str) -> str | None:
    return next((kind for word, kind in KINDS if word in text.lower()), None)


def running(orchestrators: t.Collection[int], proc_root: str = "/proc") -> list[Job]:
    """Return the jobs of these orchestrators, and orphaned jobs: children of PID 1, the keeper or an orphaned shell."""
    ancestors = set(procfs.ancestry(proc_root))
    candidates: dict[int, tuple[procfs.Process, str]] = {}
    for pid in procfs.pids(proc_root):
        # Read only the command line first, because it rules out nearly all processes.
        argv = procfs.arguments(pid, proc_root)
        process = procfs.process(pid, proc_root) if argv and pid not in ancestors and _kind_in(" ".join(argv)) else None
        kind = kind_of(process.argv or [], process.executable) if process and not process.exited else None
        if process and kind:
            candidates[pid] = process, kind
    jobs = []
    for pid, (process, kind) in candidates.items():
        adopter = _adopter(process, proc_root)
        if process.ppid not in candidates and (adopter or _is_descendant(process.ppid, orchestrators, proc_root)):
            jobs.append(Job(pid, process.start_ticks, kind, adopter == 1))
    return jobs


def _adopter(process: procfs.Process | None, proc_root: str) -> int | None:
    """Return the PID of init or the keeper if it has adopted the process or the shells around it."""
    while process and process.ppid > 1:
        process = procfs.process(process.ppid, proc_root)
        if process and command.is_keeper(process):
            return process.pid
        if process and not command.is_shell(process.executable or ""):
            return None
    return 1 if process and process.ppid == 1 else None


def _is_descendant(pid: int, ancestors: t.Collection[int], proc_root: str) -> bool:
    """Return whether a process is one of `ancestors`, or was started by one of them."""
    while pid > 1 and pid not in ancestors:
        process = procfs.stat(pid, proc_root)
        pid = process.ppid if process else 0
    return pid in ancestors


def count_running(jobs: t.Iterable[Job]) -> int:
    """Return how many of these jobs still run."""
    return sum(procfs.start_ticks(job.pid) == job.start_ticks for job in jobs)


def count_jobs(jobs: t.Iterable[Job]) -> dict[str, int]:
    """Return the number of jobs of each kind, trainings first."""
    return dict(collections.Counter(sorted((job.kind for job in jobs), reverse=True)))
