# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognizes RingRift's training loop, self-play worker and evaluator, which run beside the orchestrator."""

from __future__ import annotations

import os
import typing as t

from .._ringrift import layout
from . import command, procfs

ServiceRole = t.Literal["loop", "worker", "evaluator"]
_SCRIPTS: dict[ServiceRole, str] = {
    "loop": layout.TRAINING_LOOP,
    "worker": layout.SELFPLAY_WORKER,
    "evaluator": layout.EVALUATOR,
}
_NAMES = {role: os.path.basename(path).removesuffix(".py") for role, path in _SCRIPTS.items()}


def role_of(argv: t.Sequence[str] | None, executable: str | None = None) -> ServiceRole | None:
    """Return the service that a command line runs, as a script or as a module."""
    interpreter, script = command.script_of(argv, executable)
    name = os.path.basename(script or "").removesuffix(".py").rpartition(".")[2]
    return next((role for role in _NAMES if interpreter == "python" and _NAMES[role] == name), None)


def role_in(command_line: str) -> ServiceRole | None:
    """Return the service that a command line names anywhere, for example after a shell or a supervisor."""
    return next((role for role, name in _NAMES.items() if name in command_line), None)


def options_of(argv: t.Sequence[str]) -> dict[str, str]:
    """Return the word that follows each word of a command line. As for argparse, an option's last value counts."""
    words = [part for word in argv for part in (word.split("=", 1) if word[:2] == "--" else [word])]
    return dict(zip(words, words[1:]))


def code_folder(argv: t.Sequence[str] | None, directory: str | None, executable: str | None = None) -> str:
    """Return the folder `ai-service` from which a command line runs one of RingRift's scripts or modules."""
    script = command.script_of(argv, executable)[1] or ""
    path = os.path.normpath(os.path.join(directory or "/", script))
    return os.path.dirname(os.path.dirname(path)) if script.endswith((".py", ".sh")) else directory or "/"


def running(proc_root: str = "/proc") -> list[tuple[ServiceRole, procfs.Process]]:
    """Return the main process of each service that runs on this machine."""
    found = {}
    for pid in procfs.pids(proc_root):
        process = procfs.process(pid, proc_root) if role_in(" ".join(procfs.arguments(pid, proc_root) or ())) else None
        if process and not process.exited and (role := role_of(process.argv, process.executable)):
            found[pid] = role, process
    # A forked worker has the command line of its parent.
    return [(role, process) for role, process in found.values() if process.ppid not in found]


def waiting_supervisors(proc_root: str = "/proc") -> list[procfs.Process]:
    """Return the supervisors that are about to start their loop again."""
    name, found = os.path.basename(layout.LOOP_SUPERVISOR), {}
    for pid in procfs.pids(proc_root):
        interpreter, script = command.script_of(procfs.arguments(pid, proc_root))
        if interpreter == "shell" and os.path.basename(script or "") == name:
            found[pid] = procfs.process(pid, proc_root)
    parents = {process.ppid for _role, process in running(proc_root)} if found else ()
    return [process for pid, process in found.items() if process and process.ppid not in found and pid not in parents]


def using(checkout: str) -> list[int]:
    """Return the PIDs of the services that run the code of a checkout."""
    processes = [*(process for _role, process in running()), *waiting_supervisors()]
    folders = {process.pid: code_folder(process.argv, process.cwd, process.executable) for process in processes}
    root = os.path.join(os.path.realpath(checkout), "")
    return [pid for pid, folder in folders.items() if os.path.join(os.path.realpath(folder), "").startswith(root)]
