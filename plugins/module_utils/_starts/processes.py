# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the processes of orchestrators and their managers, chooses the one to keep, and stops the others.

`_node/command` recognizes them by executable, arguments and cgroup. Signals go through a pidfd that was opened before
the process was identified, so they can't reach a later process with the same PID.
"""

from __future__ import annotations

import os
import re
import time
import typing as t

from .._locks.content import ORCHESTRATOR_LOCK
from .._node import command, procfs, secrets
from .._ringrift.launch import VARIABLE_PREFIXES
from . import invocation
from .command_actions import parse_start_command

# RingRift's software was measured to take 15 s to stop.
DEFAULT_STOP_TIMEOUT = 30.0
KILL_TIMEOUT = 5.0
COMMAND_LINE_PATTERN = re.compile(r"p2p[_-]|master_loop|node_resilience|ringrift")


class PublicProcess(t.TypedDict):
    """A process of an orchestrator or a manager, without secrets. A field that can't be read is None."""

    pid: int
    ppid: int
    # Epoch seconds.
    started_at: float
    start_ticks: int
    argv: list[str]
    environment: dict[str, str]
    cgroup: str | None
    cwd: str | None
    executable: str | None
    uid: int | None
    kind: command.ProcessKind | None
    # Whether it belongs to our service.
    service: bool


class Process(PublicProcess):
    """A process with the additional fields that are only used on the node."""

    holds_lock: bool
    pid_namespace: str | None
    # Its name in supervisord.
    program: str | None


# An orchestrator, followed by its children that are orchestrators, too.
Family = list[Process]


class Refused(t.TypedDict):
    """A process that must not be stopped."""

    pid: int
    reason: str
    # Whether it belongs to another container.
    foreign: bool


class Choice(t.TypedDict):
    """The orchestrators to keep and to stop."""

    keep: Family | None
    end: list[Family]
    refused: list[Refused]


class Termination(t.TypedDict):
    """The result of stopping a process."""

    pid: int
    argv: list[str]
    # None if it had already exited.
    signal: procfs.StopSignal | None
    seconds: float
    # Why it still runs. None if it has exited.
    error: str | None


# --- decisions -------------------------------------------------------------------------------------------------------


def public_environment(environment: t.Mapping[str, str]) -> dict[str, str]:
    """Return the variables of a process that concern the orchestrator, without secrets."""
    names = [name for name in environment if name.startswith(VARIABLE_PREFIXES) or name == "PYTHONPATH"]
    return secrets.mask_environment({name: environment[name] for name in names})


def families(processes: t.Iterable[Process]) -> list[Family]:
    """Group orchestrators with their children. Each family starts with its root, and the oldest family comes first."""
    orchestrators = {process["pid"]: process for process in processes if process["kind"] == command.ORCHESTRATOR}
    members: dict[int, Family] = {}
    for pid, process in orchestrators.items():
        root, visited = process, {pid}
        while root["ppid"] in orchestrators and root["ppid"] not in visited:
            visited.add(root["ppid"])
            root = orchestrators[root["ppid"]]
        members.setdefault(root["pid"], []).append(process)
    ordered = sorted(members, key=lambda pid: (orchestrators[pid]["start_ticks"], pid))
    return [
        sorted(members[pid], key=lambda process: (process["pid"] != pid, process["start_ticks"])) for pid in ordered
    ]


def choose(processes: t.Iterable[Process], own_namespace: str | None) -> Choice:
    """Decide which orchestrator to keep: the service's, or else the one with the lock, or else the oldest."""
    identified: list[Family] = []
    refused: list[Refused] = []
    for family in families(processes):
        refusals: list[Refused] = [
            {"pid": process["pid"], "reason": reason, "foreign": process["pid_namespace"] not in (None, own_namespace)}
            for process in family
            for reason in [identity_problem(process, own_namespace)]
            if reason
        ]
        refused += refusals
        if not refusals:
            identified.append(family)
    preferred = [family for family in identified if any(process["service"] for process in family)]
    if not preferred:
        preferred = [family for family in identified if any(process["holds_lock"] for process in family)] or identified[
            :1
        ]
    keep = preferred[0] if preferred else None
    return {"keep": keep, "end": [family for family in identified if family is not keep], "refused": refused}


def identity_problem(process: Process, own_namespace: str | None) -> str | None:
    """Return why a process may not be an orchestrator of this node, or None if it certainly is one."""
    if process["executable"] is None:
        return "its executable can't be read, so it can't be identified"
    if process["pid_namespace"] != own_namespace:
        return f"it runs in another PID namespace ({process['pid_namespace']}), so it belongs to another container"
    return None


# --- reading ---------------------------------------------------------------------------------------------------------


def scan(proc_root: str = "/proc", service: str = command.SERVICE_NAME) -> list[Process]:
    """Return the processes of orchestrators and managers by PID, except zombies, this process and its ancestors."""
    ancestors = set(procfs.ancestry(proc_root))
    matches = []
    for pid in procfs.pids(proc_root):
        # Read only the command line first, because it rules out nearly all processes.
        argv = procfs.arguments(pid, proc_root)
        if argv and pid not in ancestors and any(COMMAND_LINE_PATTERN.search(word) for word in argv):
            process = read_process(pid, proc_root, service)
            if process is not None and process["kind"]:
                matches.append(process)
    return matches


def read_process(pid: int, proc_root: str = "/proc", service: str = command.SERVICE_NAME) -> Process | None:
    """Return a process of any kind, or None if it doesn't run."""
    process = procfs.process(pid, proc_root)
    if process is None or process.thread_of or process.exited or process.state == "Z":
        return None
    environment = procfs.environment(pid, proc_root)
    cgroup = procfs.parse_cgroup(process.cgroup)
    open_names = (os.path.basename(path) for path in procfs.open_files(pid, proc_root))
    kind = command.kind_of_process(process)
    parent = procfs.process(process.ppid, proc_root)
    parent_script = command.script_of(parent.argv, parent.executable)[1] if parent else None
    # supervisord sets this variable for its children. Grandchildren inherit it, so check the parent, too.
    by_supervisord = os.path.basename(parent_script or "") in ("supervisord", "supervisord.py")
    program = environment.get("SUPERVISOR_PROCESS_NAME") if by_supervisord else None
    return {
        "pid": pid,
        "ppid": process.ppid,
        "started_at": process.started_at,
        "start_ticks": process.start_ticks,
        "argv": secrets.mask_arguments(process.argv or []),
        "environment": public_environment(environment),
        "cgroup": cgroup,
        "cwd": process.cwd,
        "executable": process.executable,
        "uid": process.uid,
        "kind": kind,
        "holds_lock": ORCHESTRATOR_LOCK in open_names,
        "pid_namespace": process.pid_namespace,
        "program": program,
        "service": program == service
        or procfs.unit_of(cgroup) == f"{service}.service"
        or (kind == command.ORCHESTRATOR and parent is not None and command.is_keeper(parent)),
    }


# --- stopping --------------------------------------------------------------------------------------------------------


def terminate(
    process: Process, stop_timeout: float = DEFAULT_STOP_TIMEOUT, kill_timeout: float = KILL_TIMEOUT
) -> Termination:
    """Stop a process, first with SIGTERM, then with SIGKILL. Do nothing if its PID has been reused."""
    pid, start, signal = process["pid"], time.monotonic(), None

    def is_same_kind() -> bool:
        current = read_process(pid)
        return current is None or current["kind"] == process["kind"]

    try:
        signal, error = procfs.terminate(pid, process["start_ticks"], is_same_kind, stop_timeout, kill_timeout)
    except OSError as exc:
        error = f"can't stop it: {exc.strerror}"
    return {
        "pid": pid,
        "argv": process["argv"],
        "signal": signal,
        "seconds": round(time.monotonic() - start, 3),
        "error": error,
    }


def on_port(port: int, service: str) -> list[Process]:
    """Return the orchestrators that use `port`, sorted by PID. Those in other PID namespaces belong to other nodes."""
    namespace = procfs.pid_namespace()
    return [
        process
        for process in scan(service=service)
        if process["kind"] == command.ORCHESTRATOR
        and identity_problem(process, namespace) is None
        and (_requested_port(process["argv"]) == port or _listens_on(process["pid"], port))
    ]


def _listens_on(pid: int, port: int) -> bool:
    """Return whether a process listens on a port. This is slow, because the kernel lists every connection."""
    return not procfs.listening_sockets(port).keys().isdisjoint(procfs.open_files(pid))


def _requested_port(argv: t.Sequence[str]) -> int:
    """Return the port that a command line specifies, or the default port."""
    start = parse_start_command(argv)
    return (invocation.parse_options(start.arguments)["port"] if start else None) or invocation.DEFAULT_PORT
