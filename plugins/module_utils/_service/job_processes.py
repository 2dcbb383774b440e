# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the jobs on this node that a stop or start of RingRift's orchestrator kills.

When the orchestrator stops, it kills the jobs that it has started. When it starts, it kills every process whose parent
is PID 1 and whose command line contains `python` and one of the words below. That may be a training that outlived an
earlier orchestrator. If it is the shell around a training, the next start kills the training itself.

Any other descendant of the orchestrator is a job, too, once it has run for a few seconds. Only the helpers that are
listed here are not, so that an idle node does not count as busy.

The orchestrator's own job counts are not used. It runs several `pgrep -f` at once, and these match each other, so an
idle node sometimes reports jobs.
"""

from __future__ import annotations

import collections
import contextlib
import os
import re
import time
import typing as t

from .._node import command, procfs, training_services
from .._ringrift.layout import ACCESS_POLICY, CANDIDATE_TRAINING, MODEL_UPLOAD, SCRIPT
from .busy import Holder, JobKind, Work

# Words in command lines, and the kind of job that they mean. `train` comes late because it is part of many paths.
KINDS: tuple[tuple[str, JobKind], ...] = (
    ("selfplay", "selfplay"),
    # A start does not kill these.
    ("self_play", "selfplay"),
    ("gpu_parallel_games", "selfplay"),
    ("gauntlet", "gauntlet"),
    ("export_replay", "export"),
    ("train", "training"),
    # Neither does it kill these, but RingRift takes them for self-play later.
    ("gumbel", "selfplay"),
)
# Python programs that are not jobs, even if their path contains one of the words.
_NO_JOBS = ("supervisord", "supervisorctl", "lock_guard.pyz", "undo.pyz")
# The kind of a job that has none of the words.
OTHER: t.Final = "other"
# Such a job has run for this many seconds. The orchestrator runs short commands all the time.
MIN_SECONDS = 5.0
# The orchestrator copies files and runs remote commands every few minutes, and repeats what has failed.
MIN_TRANSFER_SECONDS = 300.0
_TRANSFERS = re.compile(r"ssh|scp|sftp|rsync|aws|aria2c|curl|wget|git(-.*)?")
# A terminal multiplexer keeps the command line of its first session, so a start may kill it like an orphaned job.
_KILLED_MULTIPLEXER = re.compile(
    r"(\S*/)?(tmux|screen) (?=.*python).*(selfplay|train|gauntlet|export_replay|gpu_parallel_games)", re.I | re.S
)
# A user's job has used at least this share of a core, or has opened a GPU. A script that watches trainings has not.
MIN_CPU_SHARE = 0.05
# Daemons that it starts, and queries that may hang for ever.
_HELPERS = re.compile(
    r"tailscaled?|nvidia-smi|torch_shm_manager|autossh|ssh-agent|cloudflared|pgrep|pkill|ps|lsof|ss|df|systemctl"
)
# Servers of multiprocessing and PyTorch, which stay as long as their parent, and shared SSH connections.
_HELPER_COMMANDS = re.compile(
    r"multiprocessing\.(resource|semaphore)_tracker|_inductor[./]compile_worker|^ssh: .*\[mux\]|^(\S*/)?ssh .*-f?N\b"
)
_FORK_SERVER = "multiprocessing.forkserver"
_WRAPPERS = re.compile(r"sudo|su|runuser|setsid|nohup|env|nice|ionice|timeout|flock|stdbuf|time")
# The scripts that lead to the orchestrator.
START_SCRIPT = re.compile(r".*/(ringrift|ringrift-p2p/last-good)/(start|command)")


class Job(t.NamedTuple):
    """A job's main process. Its workers don't count. An internal job has the orchestrator's process."""

    pid: int
    start_ticks: int
    kind: JobKind
    # Whether PID 1 has adopted it. Then any start of the orchestrator kills it, even a start by the keeper.
    adopted_by_init: bool = False
    # Whether it may train a model although its kind is self-play.
    may_train: bool = False
    # Whether its orchestrator has exited, and the keeper holds it.
    adopted_by_keeper: bool = False
    is_internal: bool = False
    started_at: float | None = None
    # It is a training that the worker has claimed or the leader has pushed.
    saves_candidate: bool = False
    # Its orchestrator still runs, but will not deliver its model.
    is_unawaited: bool = False

    def as_work(self) -> Work:
        """Return the job as the rules in `busy` take it."""
        holder: Holder = "internal" if self.is_internal else "nobody" if self.is_unawaited else "orchestrator"
        if self.adopted_by_init or self.adopted_by_keeper:
            holder = "init" if self.adopted_by_init else "keeper"
        seconds = None if self.started_at is None else round(max(0.0, time.time() - self.started_at), 1)
        return {"kind": self.kind, "holder": holder, "seconds": seconds, "may_train": self.may_train}


def kind_of(argv: t.Sequence[str], executable: str | None = None) -> JobKind | None:
    """Return the kind of job that a command line runs, or None. The program's name takes precedence over arguments."""
    interpreter, script = command.script_of(argv, executable)
    name = os.path.basename(script or "")
    if interpreter != "python" or name in _NO_JOBS or command.kind_of(argv, executable):
        return None
    return _kind_in(name) or _kind_in(" ".join(argv))


def _kind_in(text: str) -> JobKind | None:
    return next((kind for word, kind in KINDS if word in text.lower()), None)


def running(orchestrators: t.Collection[int], proc_root: str = "/proc") -> list[Job]:
    """Return the jobs of these orchestrators, and orphaned jobs: children of PID 1, the keeper or an orphaned shell.

    `orchestrators` may include supervisors. Their other children only count if they look like jobs.
    """
    named = _named_jobs(orchestrators, proc_root)
    return named + _Descendants(named, proc_root).other_jobs(orchestrators)


class _Descendants:
    """Finds the jobs that have none of the words, by their position below an orchestrator or the keeper."""

    def __init__(self, named: t.Iterable[Job], proc_root: str) -> None:
        self._procfs_at, self._now = proc_root, time.time()
        self._children: dict[int, list[int]] = {}
        parents = {}
        for pid in procfs.pids(proc_root):
            status = procfs.stat(pid, proc_root)
            if status and not status.exited:
                parents[pid] = status.ppid
                self._children.setdefault(status.ppid, []).append(pid)
        # A process that has started a job with one of the words is counted as that job.
        self._counted: set[int] = set()
        self._named = {job.pid for job in named}
        for pid in self._named:
            while pid in parents and pid not in self._counted:
                self._counted.add(pid)
                pid = parents[pid]

    def other_jobs(self, orchestrators: t.Collection[int]) -> list[Job]:
        """Return the jobs below these orchestrators, and those that a keeper of this node has adopted."""
        namespace = procfs.pid_namespace(self._procfs_at)
        jobs: dict[int, Job] = {}
        for pid in self._children:
            is_candidate = pid in orchestrators or "/ringrift/keeper" in str(procfs.arguments(pid, self._procfs_at))
            process = procfs.process(pid, self._procfs_at) if is_candidate else None
            if process is None or process.pid_namespace not in (None, namespace):
                continue
            is_adopter = command.is_keeper(process) and "--watch" not in (process.argv or ())
            if is_adopter or command.kind_of_process(process) == command.ORCHESTRATOR:
                jobs.update((job.pid, job) for job in self._jobs_below(process)[0])
        return sorted(jobs.values())

    def _jobs_below(self, parent: procfs.Process) -> tuple[list[Job], bool]:
        """Return the jobs among the descendants of a process, and whether it runs a helper."""
        jobs, has_helper = [], False
        outputs = {procfs.descriptor_target(parent.pid, number, self._procfs_at) for number in (1, 2)}
        for pid in self._children.get(parent.pid, ()):
            process = procfs.process(pid, self._procfs_at)
            if process is None or pid in self._named:
                continue
            if MODEL_UPLOAD.search(" ".join(process.argv or ())):
                jobs.append(Job(pid, process.start_ticks, "handover", started_at=process.started_at))
                continue
            source = procfs.descriptor_target(pid, 0, self._procfs_at) or ""
            # As in `exec python ... > >(tee log)`.
            writes_log = source.startswith("pipe:") and source in outputs
            if writes_log or is_helper(process.argv, process.executable, self._now - process.started_at):
                has_helper = True
                continue
            is_server = _FORK_SERVER in " ".join(process.argv or ()) and _FORK_SERVER not in " ".join(parent.argv or ())
            is_infrastructure = is_server or command.is_keeper(process) or command.kind_of_process(process)
            if is_infrastructure or only_runs_commands(process.argv, process.executable):
                below, runs_helper = self._jobs_below(process)
                jobs += below
                has_helper = has_helper or runs_helper
                if is_infrastructure or below or runs_helper:
                    continue
            if pid not in self._counted and self._now - process.started_at >= MIN_SECONDS:
                jobs.append(Job(pid, process.start_ticks, OTHER, started_at=process.started_at))
        return jobs, has_helper


def is_helper(argv: t.Sequence[str] | None, executable: str | None, seconds: float) -> bool:
    """Return whether a descendant of the orchestrator that has run for this long is a helper, and so no job."""
    script = command.script_of(argv, executable)[1] or ""
    name = os.path.basename(script)
    if _HELPER_COMMANDS.search(" ".join(argv or ())) or START_SCRIPT.fullmatch(script):
        return True
    if _TRANSFERS.fullmatch(name):
        return seconds < MIN_TRANSFER_SECONDS
    return name in _NO_JOBS or _HELPERS.fullmatch(name) is not None


def only_runs_commands(argv: t.Sequence[str] | None, executable: str | None) -> bool:
    """Return whether a process is a wrapper such as `timeout`, or a shell without a script."""
    interpreter, script = command.script_of(argv, executable)
    if interpreter:
        return interpreter == "shell" and script is None
    return _WRAPPERS.fullmatch(os.path.basename(script or "")) is not None


def _named_processes(proc_root: str) -> dict[int, tuple[procfs.Process, JobKind]]:
    """Return the Python processes whose command line has one of the words, each with its kind."""
    ancestors = set(procfs.ancestry(proc_root))
    candidates: dict[int, tuple[procfs.Process, JobKind]] = {}
    for pid in procfs.pids(proc_root):
        # Read only the command line first, because it rules out nearly all processes.
        argv = procfs.arguments(pid, proc_root)
        process = procfs.process(pid, proc_root) if argv and pid not in ancestors and _kind_in(" ".join(argv)) else None
        kind = kind_of(process.argv or [], process.executable) if process and not process.exited else None
        # Their interpreter's path may contain one of the words.
        if process and kind and not (command.is_keeper(process) or _HELPER_COMMANDS.search(" ".join(argv or ()))):
            candidates[pid] = process, kind
    return candidates


def _named_jobs(orchestrators: t.Collection[int], proc_root: str) -> list[Job]:
    """Return the jobs whose command line has one of the words."""
    candidates, jobs = _named_processes(proc_root), []
    for pid, (process, kind) in candidates.items():
        adopter = _adopter(process, proc_root)
        if adopter == 1 and _has_own_service(process, orchestrators, proc_root):
            continue
        if process.ppid not in candidates and (adopter or _is_descendant(process.ppid, orchestrators, proc_root)):
            family = [other for other, _kind in candidates.values() if _is_descendant(other.pid, [pid], proc_root)]
            trains = any(may_train(other.argv, other.executable) for other in family)
            saves_candidate = CANDIDATE_TRAINING.search(" ".join(process.argv or ())) is not None
            job = Job(pid, process.start_ticks, kind, adopter == 1, trains, saves_candidate=saves_candidate)
            jobs.append(job._replace(adopted_by_keeper=adopter not in (None, 1), started_at=process.started_at))
    return jobs


def _has_own_service(process: procfs.Process, orchestrators: t.Collection[int], proc_root: str) -> bool:
    """Return whether a child of PID 1 is no orphan, so that neither a stop nor a start of the orchestrator kills it."""
    others = list(filter(None, (procfs.process(pid, proc_root) for pid in orchestrators)))
    folders = [training_services.code_folder(one.argv, one.cwd, one.executable) for one in (process, *others)]
    # For each checkout, whether its start spares the children of PID 1.
    spares = [os.path.isfile(f"{path}/{ACCESS_POLICY}") for path in folders if os.path.isfile(f"{path}/{SCRIPT}")]
    unit = procfs.unit_of(process.cgroup) or ""
    if unit == f"{command.SERVICE_NAME}.service" or not all(spares):
        return False
    is_other_unit = unit.endswith(".service") and all(procfs.unit_of(other.cgroup) != unit for other in others)
    return bool(training_services.role_of(process.argv, process.executable) or (is_other_unit and spares))


def of_users(jobs: t.Collection[Job], proc_root: str = "/proc") -> list[Work]:
    """Return the jobs that compute in a user's session or another service. `jobs` is the result of `running`."""
    candidates, known = _named_processes(proc_root), [job.pid for job in jobs if not job.is_internal]
    result: list[Work] = []
    for pid, (process, kind) in candidates.items():
        if process.ppid in candidates or _is_descendant(pid, known, proc_root):
            continue
        seconds = max(MIN_SECONDS, time.time() - process.started_at)
        family = [other for other in candidates if _is_descendant(other, [pid], proc_root)]
        has_gpu = any(
            path.startswith("/dev/nvidia") for other in family for path in procfs.open_files(other, proc_root)
        )
        if has_gpu or sum(_cpu_seconds(other, proc_root) for other in family) >= MIN_CPU_SHARE * seconds:
            result.append({"kind": kind, "holder": "user", "seconds": round(seconds, 1), "may_train": False})
    return result


def cpu_ticks(pid: int, proc_root: str = "/proc") -> int:
    """Return the CPU time of a process and its finished children, or 0 if it has exited."""
    with contextlib.suppress(OSError), open(f"{proc_root}/{pid}/stat", "rb") as stream:
        # These are the 12th to 15th fields after the program's name.
        return sum(map(int, stream.read().rpartition(b")")[2].split()[11:15]))
    return 0


def _cpu_seconds(pid: int, proc_root: str) -> float:
    return cpu_ticks(pid, proc_root) / os.sysconf("SC_CLK_TCK")


def may_train(argv: t.Sequence[str] | None, executable: str | None = None) -> bool:
    """Return whether the name of a program does not rule out a training, which may well read `data/selfplay`."""
    script = command.script_of(argv, executable)[1]
    name = os.path.basename(script) if script else " ".join((argv or [])[1:])
    return "train" in name.lower() or _kind_in(name) != "selfplay"


def _adopter(process: procfs.Process | None, proc_root: str) -> int | None:
    """Return the PID of init or the keeper if it has adopted the process or the shells around it."""
    while process and process.ppid > 1:
        process = procfs.process(process.ppid, proc_root)
        if process and command.is_keeper(process):
            return process.pid
        if process and process.ppid == 1 and _KILLED_MULTIPLEXER.match(" ".join(process.argv or ())):
            return 1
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
