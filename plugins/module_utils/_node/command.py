# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs commands, and recognizes what a command line runs, such as an orchestrator."""

from __future__ import annotations

import os
import re
import socket
import typing as t

from . import procfs
from .privileges import Actor, command_as_user
from .procfs import Process, unit_of

SERVICE_NAME = "ringrift-p2p"
DEFAULT_PORT, LOOPBACK = 8770, "127.0.0.1"
ProcessKind = t.Literal["orchestrator", "manager"]
Interpreter = t.Literal["python", "shell"]
ORCHESTRATOR: t.Final = "orchestrator"
MANAGER: t.Final = "manager"
ORCHESTRATOR_SCRIPTS = r"p2p_orchestrator(\.py)?"
# These scripts manage the training pipeline. They sometimes start orchestrators, but must never be stopped.
PIPELINE_SCRIPTS = r"(master|unified[_-]ai|ringrift[_-]ai)[_-]loop(\.py|\.sh)?|ringrift[_-]improvement(\.py|\.sh)?"
# These RingRift scripts, the managers, start, restart or kill orchestrators.
MANAGER_SCRIPTS = (
    PIPELINE_SCRIPTS + r"|(p2p[_-]supervisor|node_resilience|(p2p|ringrift|cluster|lambda|remote|process)[_-]watchdog"
    r"|(p2p|universal|vast)[_-]keepalive|ensure_p2p_running|master_loop_(watchdog|keepalive)|p2p_recovery_cron"
    r"|recover_p2p_cluster|vast_orchestrator_cron)(\.sh|\.py)?"
)
_PYTHON = re.compile(r"(python|pypy)[0-9.]*[a-z]?\Z")
_SHELL = re.compile(r"-?(ba|da|a|z|k|mk)?sh\Z|busybox\Z")
# A socket on `::` accepts only IPv6 in RingRift's orchestrator.
_WILDCARD_HOSTS = {"": LOOPBACK, "0.0.0.0": LOOPBACK, "*": LOOPBACK, "localhost": LOOPBACK, "::": "::1"}
# These interpreter options take the next argument as their value.
_PYTHON_OPTIONS_WITH_VALUE = ("--check-hash-based-pycs",)
_SHELL_OPTIONS_WITH_VALUE = ("+o", "+O", "--rcfile", "--init-file")


def is_python(program: str) -> bool:
    """Return whether a program name or path is that of a Python interpreter."""
    return _PYTHON.match(os.path.basename(program)) is not None


def is_shell(program: str) -> bool:
    """Return whether a program name or path is that of a shell."""
    return _SHELL.match(os.path.basename(program)) is not None


def script_of(argv: t.Sequence[str] | None, executable: str | None = None) -> tuple[Interpreter | None, str | None]:
    """Return the interpreter ("python" or "shell") of a command line, and the script or module that it runs.

    The result is `(None, argv[0])` if the program is not an interpreter, and `(interpreter, None)` if it runs no
    script. `executable` is the path of the process's executable, and takes precedence over `argv[0]`.
    """
    if not argv:
        return None, None
    program = executable or argv[0]
    if is_python(program):
        return "python", _python_script(argv)
    if is_shell(program):
        return "shell", _shell_script(argv)
    return None, argv[0]


def _python_script(argv: t.Sequence[str]) -> str | None:
    arguments = iter(argv[1:])
    for argument in arguments:
        if argument in _PYTHON_OPTIONS_WITH_VALUE:
            next(arguments, None)
        elif argument == "--":
            return next(arguments, None)
        elif argument == "-":
            return None
        elif not argument.startswith("-"):
            return argument or None
        elif not argument.startswith("--"):
            # Short options may be combined (-uB, -um module). Anything after c or m is that option's value.
            match = re.match(r"-[bBdEhiIOPqRsSuvVx?]*([cmWX])(.*)\Z", argument, re.DOTALL)
            if match and match.group(1) == "c":
                return None
            if match and match.group(1) == "m":
                module = match.group(2) or next(arguments, None)
                return module.rpartition(".")[2] if module else None
            if match and not match.group(2):
                next(arguments, None)
    return None


def _shell_script(argv: t.Sequence[str]) -> str | None:
    arguments = iter(argv[1:])
    if argv[0].endswith("busybox"):
        next(arguments, None)
    for argument in arguments:
        if argument in _SHELL_OPTIONS_WITH_VALUE:
            next(arguments, None)
        elif argument in ("--", "-"):
            return next(arguments, None)
        elif not argument.startswith(("-", "+")):
            return argument or None
        elif not argument.startswith("--"):
            if "c" in argument:
                return None
            if argument.endswith(("o", "O")):
                next(arguments, None)
    return None


def kind_of(
    argv: t.Sequence[str] | None, executable: str | None = None, cgroup: str | None = None
) -> ProcessKind | None:
    """Classify a command line as ORCHESTRATOR, MANAGER or None, by its script and its cgroup."""
    if not argv:
        return None
    interpreter, script = script_of(argv, executable)
    name = os.path.basename(script) if script else ""
    if interpreter == "python" and re.fullmatch(ORCHESTRATOR_SCRIPTS, name):
        return ORCHESTRATOR
    if re.fullmatch(MANAGER_SCRIPTS, name) and (interpreter or name.startswith("ringrift-")):
        return MANAGER
    # A process that has changed its title can still be recognized by its executable and its cgroup.
    if interpreter == "python" and script is None and len(argv) == 1 and unit_of(cgroup) == f"{SERVICE_NAME}.service":
        return ORCHESTRATOR
    return None


def is_listed_orchestrator(line: str) -> bool:
    """Return whether `kind_of` finds an orchestrator in a line of `ps -o args=`.

    `ps` does not quote, so a path with spaces becomes several words. Python's framework on macOS is named `Python`.
    """
    words = line.split()
    for index in range(1, len(words)):
        # Only an absolute path reaches an interpreter through a folder with spaces.
        is_path = index == 1 or (line.lstrip().startswith("/") and "/" in words[index - 1][1:])
        if is_path and is_python(words[index - 1].lower()):
            return any(kind_of(["python", *arguments]) == ORCHESTRATOR for arguments in _readings(words[index:]))
        if words[index].startswith(("-", "/")):
            break
    return False


def _readings(words: t.Sequence[str]) -> t.Iterator[list[str]]:
    """Yield the interpreter's arguments, and then the same with more and more words joined to the script's path."""
    yield list(words)
    script = _python_script(["python", *words])
    start = words.index(script) if script in words else len(words)
    if "-m" in words[:start]:
        return
    for end in range(start + 1, len(words)):
        path = " ".join(words[start:end])
        if path.endswith(".py") or words[end].startswith(("-", "/")) or os.path.isfile(path):
            return
        yield [f"{path} {words[end]}"]


def is_keeper(process: Process) -> bool:
    """Return whether a process is the keeper, which restarts its orchestrator and adopts the orchestrator's jobs."""
    interpreter, script = script_of(process.argv, process.executable)
    return interpreter == "python" and (script or "").endswith("/ringrift/keeper")


def kind_of_process(process: Process) -> ProcessKind | None:
    """Classify a process with `kind_of`."""
    return kind_of(process.argv, process.executable, process.cgroup)


def _last_option(argv: t.Sequence[str], name: str) -> str:
    values = re.findall(rf"\0{name}[=\0]([^\0]*)", "\0".join(argv))
    return str(values[-1]) if values else ""


def listening_host(argv: t.Sequence[str]) -> str:
    """Return the name or address on which an orchestrator listens. Loopback stands for all addresses."""
    host = _last_option(argv, "--host")
    return _WILDCARD_HOSTS.get(host, host)


def local_host(argv: t.Sequence[str]) -> str:
    """Return the IP address at which an orchestrator with this command line can be reached from its own node."""
    host = listening_host(argv)
    if host in _WILDCARD_HOSTS.values():
        return host
    try:
        return str(socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)[0][4][0])
    except (OSError, UnicodeError):
        return LOOPBACK


def find_local_host(port: int, proc_root: str = "/proc") -> str:
    """Return the host at which this node's oldest orchestrator on `port` can be reached. Loopback if none runs."""
    namespace, orchestrators = procfs.pid_namespace(proc_root), []
    for pid in procfs.pids(proc_root):
        argv = procfs.arguments(pid, proc_root) or []
        is_candidate = "p2p_orchestrator" in " ".join(argv) and (
            _last_option(argv, "--port") or str(DEFAULT_PORT)
        ) == str(port)
        process = procfs.process(pid, proc_root) if is_candidate else None
        if process and process.pid_namespace in (None, namespace) and kind_of_process(process) == ORCHESTRATOR:
            orchestrators.append((process.start_ticks, pid, local_host(argv)))
    return min(orchestrators)[2] if orchestrators else LOOPBACK


def program_name(argv: t.Sequence[str] | None, executable: str | None = None) -> str:
    """Return the name of the script or program for a message.

    Arguments are omitted, because they may contain secrets.
    """
    interpreter, script = script_of(argv, executable)
    name = (
        os.path.basename(script or "")
        or os.path.basename((argv or [""])[0])
        or interpreter
        or "a program without a name"
    )
    return "".join(character if character.isprintable() else "?" for character in name)[:80]


class CommandResult(t.NamedTuple):
    """The exit status, standard output and standard error of a command."""

    status: int
    output: str
    errors: str


def run(
    argv: t.Sequence[str],
    timeout: float,
    directory: str | None = None,
    environment: t.Mapping[str, str] | None = None,
    actor: Actor | None = None,
    input_text: str | None = None,
) -> CommandResult:
    """Run a command without a shell, as `actor` if one is given. Raises OSError and TimeoutError."""
    import subprocess  # This is slow to import, and the lock guard does not need it.

    try:
        completed = subprocess.run(
            command_as_user(argv, actor) if actor else list(argv),
            stdin=subprocess.DEVNULL if input_text is None else None,
            input=input_text,
            capture_output=True,
            timeout=timeout,
            check=False,
            cwd=directory,
            env=None if environment is None else dict(environment),
            encoding="utf-8",
            errors="replace",
        )
    except subprocess.TimeoutExpired as exc:
        raise TimeoutError(f"{argv[0]}: no answer within {timeout:g} s") from exc
    return CommandResult(completed.returncode, completed.stdout, completed.stderr)
