# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the controller's processes with `ps`, because a Mac has no /proc, and find the orchestrator's jobs."""

import os
import re
import typing as t

from ....module_utils._node import command
from ....module_utils._service import job_processes
from ....module_utils._service.busy import HarmedWork, JobKind
from . import _agent_prefix

TIMEOUT = 20.0
_LINE = re.compile(r"^\s*(\d+)\s+(\d+)\s+(?:(\d+)-)?(?:(\d+):)?(\d+):(\d+)\s+(.*)$", re.MULTILINE)


class Process(t.NamedTuple):
    """A line of `ps`."""

    pid: int
    parent: int
    seconds: float
    line: str


def listing() -> list[Process]:
    """Return all processes that have not exited. Raises OSError."""
    result = command.run(["ps", "-A", "-ww", "-o", "pid=", "-o", "ppid=", "-o", "etime=", "-o", "args="], TIMEOUT)
    processes = []
    for pid, parent, *age, line in _LINE.findall(result.output):
        seconds = sum(int(value or 0) * unit for value, unit in zip(age, (86400, 3600, 60, 1)))
        if not line.endswith("<defunct>"):
            processes.append(Process(int(pid), int(parent), seconds, line))
    if not processes:
        raise OSError(f"`ps` has listed no process: {result.errors.strip()}")
    return processes


def family(pid: int | None, processes: t.Sequence[Process]) -> list[Process]:
    """Return a process and its descendants, parents first. Pure."""
    members = [process for process in processes if process.pid == pid]
    for member in members:
        members += [process for process in processes if process.parent == member.pid != process.pid]
    return members


def is_waiting(pid: int | None, processes: t.Sequence[Process]) -> bool:
    """Return whether an agent's process still runs the start check, and not yet its own program. Pure."""
    return any(_agent_prefix.checked_node(process.line) for process in family(pid, processes))


def jobs(pids: t.Collection[int], processes: t.Sequence[Process]) -> list[HarmedWork]:
    """Return the jobs that a restart of these processes kills: their own, and the children of PID 1. Pure."""
    own = [member for pid in pids if not is_waiting(pid, processes) for member in family(pid, processes)]
    orphans = [process for process in processes if process.parent == 1 and process not in own]
    found: list[HarmedWork] = []
    covered = set(pids)
    for process in (*own, *orphans):
        kind = None if process.pid in covered else _kind(process, is_descendant=process in own)
        if kind:
            covered.update(member.pid for member in family(process.pid, processes))
            found.append({"kind": kind, "seconds": process.seconds, "harm": "killed"})
    return found


def script_of(process: Process, folder: str) -> str | None:
    """Return the Python file below `folder` that a process runs. `ps` does not show where a relative path starts."""
    interpreter, script = command.script_of(_python_argv(process.line.replace(f"{folder}/", "").split()))
    if interpreter != "python" or not script or os.path.isabs(script):
        return None
    path = script if script.endswith(".py") else f"{script.replace('.', '/')}.py"
    starts = (folder, os.path.dirname(folder), os.path.join(folder, "scripts"))
    return path if any(os.path.isfile(os.path.join(start, path)) for start in starts) else None


def _python_argv(words: list[str]) -> list[str]:
    # A path may have spaces, and Python's framework on macOS is named `Python`.
    start = next((index for index, word in enumerate(words) if command.is_python(word.lower())), None)
    return words if start is None else ["python", *words[start + 1 :]]


def _kind(process: Process, is_descendant: bool) -> JobKind | None:
    words = process.line.split()
    argv = _python_argv(words)
    script = os.path.basename(command.script_of(argv)[1] or "")
    if command.is_listed_orchestrator(process.line) or script.startswith("ansible"):
        return None
    readings = (words, argv)
    if any(job_processes.is_helper(reading, None, process.seconds) for reading in readings):
        return None
    if job_processes.only_runs_commands(words, None):
        return None
    kind = job_processes.kind_of(argv)
    if kind == "selfplay" and job_processes.may_train(argv):
        return job_processes.OTHER
    return kind or (job_processes.OTHER if is_descendant and process.seconds >= job_processes.MIN_SECONDS else None)
