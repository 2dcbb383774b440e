# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Saves the command with which the node originally started its orchestrator, as a shell script.

The script is created on the node and never leaves it, because the command may contain secrets. It reads the managed
settings last, so that they take precedence, and the managed options are appended as its arguments.
"""

from __future__ import annotations

import contextlib
import glob
import os
import re
import shlex
import shutil
import typing as t

from .._node import command, procfs
from .._node.files import TEXT_LIMIT, Files, user_name
from .._ringrift.launch import (
    COORDINATOR_VARIABLE,
    GENERATION_VARIABLE,
    NODE_ID_VARIABLE,
    SEED_VARIABLES,
    TOKEN_VARIABLE,
    VOTERS_VARIABLE,
)
from .._starts import discovery, managed_options, processes
from .._starts.command_actions import MANAGED_HEADER, parse_start_command
from .._starts.environment_files import as_environment, parse_environment_file
from .._starts.mechanisms import controlling_user, primary_mechanism
from .._starts.on_start_edit import DISABLED_MARKER
from .._starts.systemctl import UnitProperties, properties, systemd_units
from . import managed_files
from .entries import CommandRequest, OrchestratorCommand
from .managed_variables import ManagedVariables

PATH = managed_files.COMMAND_FILE
# These files hold the managed variables and the operator's secret variables.
SETTINGS = managed_files.SETTINGS
SECRET_SETTINGS = managed_files.SECRET_SETTINGS
# These variables in the managed settings replace parts of the command.
FOLDER_VARIABLE, PYTHON_VARIABLE, SCRIPT_VARIABLE = "ORCHESTRATOR_FOLDER", "ORCHESTRATOR_PYTHON", "ORCHESTRATOR_SCRIPT"
# The value of this variable goes in front of PYTHONPATH, whoever sets that, so it ends with a colon.
PREFIX_VARIABLE = "ORCHESTRATOR_PYTHONPATH_PREFIX"
_PREFIX_LINE = f'export PYTHONPATH="${{{PREFIX_VARIABLE}:-}}${{PYTHONPATH:-}}"\n'
_TOKEN_OPTION = "--auth-token"
# These options are removed, because no later option can override them.
_REMOVED_OPTIONS = ("--managed-by-master-loop",)
# These variables belong to one start or login session, or are always set by the managed settings.
_TRANSIENT_VARIABLE = re.compile(
    r"(HOME|LOGNAME|USER|SHELL|PWD|OLDPWD|SHLVL|_|TERM|MAIL\w*|CRON_TZ|LS_COLORS|STY|TMUX\w*|INVOCATION_ID|JOURNAL_STREAM"
    r"|NOTIFY_SOCKET|WATCHDOG_\w+|MAINPID|MANAGERPID|(SUPERVISOR|SYSTEMD|LISTEN|SSH|SUDO|XDG|DBUS|MEMORY_PRESSURE)_\w+"
    rf"|{COORDINATOR_VARIABLE}|{VOTERS_VARIABLE}|{GENERATION_VARIABLE}|{NODE_ID_VARIABLE}|{'|'.join(SEED_VARIABLES)})\Z"
)
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*\Z")
_SYSTEMCTL_TIMEOUT = 30.0


class OriginalCommand(t.NamedTuple):
    """The command that starts an orchestrator. `program` is the interpreter with its options."""

    program: t.Sequence[str]
    script: str
    arguments: t.Sequence[str]
    environment: t.Mapping[str, str]
    directory: str


def is_managed(text: str) -> bool:
    """Return whether a script was created by `create_script`."""
    return MANAGED_HEADER in text[:400]


def desired_script(existing: str, request: CommandRequest, state_folder: str) -> str:
    """Return the desired text of the script. An existing managed script keeps its command."""
    script = existing if is_managed(existing) else _new_script(request, state_folder)
    beginning, found, call = script.rpartition("\nexec ")
    has_prefix = PREFIX_VARIABLE in (request.get("overridden") or ())
    if found and has_prefix and PREFIX_VARIABLE not in script:
        return f"{beginning}\n{_PREFIX_LINE}exec {call}"
    return script


def _new_script(request: CommandRequest, state_folder: str) -> str:
    if request.get("is_first_start"):
        return render_script(_as_start(request["otherwise"]), {})
    overridden = request.get("overridden") or ()
    return create_script(
        request["service"], request["port"], request["otherwise"], overridden, state_folder, request.get("user")
    )


def create_script(
    service: str,
    port: int,
    otherwise: OrchestratorCommand,
    overridden: t.Collection[str] = (),
    state_folder: str = managed_files.STATE_FOLDER,
    user: str | None = None,
) -> str:
    """Create the script from the running orchestrator, else from its next start, else from the command `otherwise`.

    With `user`, only commands of that user, root and the service count. Any other user could have started a process
    since the controller checked the node.
    """
    users = None if user is None else {"root", user}
    unit = _unit_properties(f"{service}.service")
    default = _as_start(otherwise)
    start = _running_start(service, port, unit, users) or _next_start(service, default, _FilesBeforePause(), users)
    if GENERATION_VARIABLE in start.environment:
        start = _without_managed_settings(start, overridden, ManagedVariables(state_folder))
    if not _interpreter_exists(start):
        start = start._replace(program=[str(otherwise["python"]), *start.program[1:]])
    return render_script(start, variables_of_unit(unit))


def _as_start(given: OrchestratorCommand) -> OriginalCommand:
    arguments = [str(argument) for argument in given["arguments"]]
    return OriginalCommand([str(given["python"])], str(given["script"]), arguments, {}, str(given["directory"]))


def _without_managed_settings(
    start: OriginalCommand, overridden: t.Collection[str], variables: ManagedVariables
) -> OriginalCommand:
    """Remove the options and variables that the managed files have added to a command."""
    managed_names = variables.names(overridden)
    return start._replace(
        arguments=managed_options.original_arguments(start.arguments),
        environment={name: value for name, value in start.environment.items() if name not in managed_names},
    )


def _interpreter_exists(start: OriginalCommand) -> bool:
    """Return whether the interpreter of a command exists."""
    program = start.program[0]
    path = os.path.join(start.directory, program) if "/" in program else program
    return shutil.which(path, path=start.environment.get("PATH")) is not None


def render_script(start: OriginalCommand, unit_variables: t.Mapping[str, str]) -> str:
    """Render the script for a command. `unit_variables` are omitted, because the unit sets them anyway."""
    variables = {
        name: value
        for name, value in sorted(start.environment.items())
        if _NAME.match(name) and not _TRANSIENT_VARIABLE.match(name) and unit_variables.get(name) != value
    }
    arguments: list[str] = []
    remaining = iter(start.arguments)
    for argument in remaining:
        name, separator, value = argument.partition("=")
        if name == _TOKEN_OPTION:
            # Unlike an option, a variable can be overridden and is not visible in the process list.
            variables[TOKEN_VARIABLE] = value if separator else next(remaining, "")
        elif name not in _REMOVED_OPTIONS:
            # The option is split in two, so that the operator's port can be distinguished from the one that is
            # appended.
            arguments += [name, value] if separator and name == "--advertise-port" else [argument]
    program = [_variable_or_default(PYTHON_VARIABLE, start.program[0]), *map(shlex.quote, start.program[1:])]
    # A module that is run with `-m` has no path that could be replaced.
    target = shlex.quote(start.script) if "-m" in start.program else _variable_or_default(SCRIPT_VARIABLE, start.script)
    # The orchestrator imports from the folder that contains `scripts/`.
    folder = os.path.dirname(os.path.dirname(os.path.join(start.directory, start.script))) or start.directory
    lines = [
        "#!/bin/sh",
        f"# How this node started its orchestrator by itself. {MANAGED_HEADER}: written once, then left alone.",
        "set -e",
        *(f"export {name}={shlex.quote(value)}" for name, value in variables.items()),
        "set -a",
        f". {SETTINGS}",
        f"[ ! -e {SECRET_SETTINGS} ] || . {SECRET_SETTINGS}",
        "set +a",
        f"export PYTHONPATH={_variable_or_default('PYTHONPATH', folder)}",
        f"cd {_variable_or_default(FOLDER_VARIABLE, start.directory)}",
        f'exec {" ".join([*program, target, *map(shlex.quote, arguments)])} "$@"',
    ]
    return "\n".join(lines) + "\n"


def _variable_or_default(name: str, value: str) -> str:
    """Return a shell word that expands to the variable `name` if it is set, and otherwise to `value`."""
    escaped = re.sub(r'([\\"$`}])', r"\\\1", value)
    return f'"${{{name}:-{escaped}}}"'


def _running_start(service: str, port: int, unit: UnitProperties, users: set[str] | None) -> OriginalCommand | None:
    """Return the command of the running orchestrator, preferring that of the service. None if none is running."""
    orchestrators = processes.on_port(port, service)
    pids = {orchestrator["pid"] for orchestrator in orchestrators}
    top_level = sorted(
        (orchestrator for orchestrator in orchestrators if orchestrator["ppid"] not in pids),
        key=lambda orchestrator: not orchestrator["service"],
    )
    for orchestrator in top_level:
        process = procfs.process(orchestrator["pid"])
        start = process and parse_start_command(process.argv or [])
        is_trusted = process and (
            _is_among(user_name(process.uid), users) or procfs.is_system_service(process.cgroup, service)
        )
        if process and process.argv and process.cwd and start and is_trusted:
            script_index = process.argv.index(start.script)
            program = process.argv[:script_index] if start.interpreter else [process.executable or "python3"]
            by_systemd = unit.get("MainPID") == str(process.pid) and _starts_python(unit)
            environment = {} if by_systemd else procfs.environment(process.pid)
            return OriginalCommand(program, start.script, start.arguments, environment, process.cwd)
    return None


def _is_among(user: str, users: set[str] | None) -> bool:
    """Return whether a user is one of `users`. None stands for all users."""
    return users is None or user in users


def _starts_python(unit: UnitProperties) -> bool:
    """Return whether systemd starts the interpreter directly, so that no script in between sets variables."""
    programs = re.findall(r"\{ path=(\S+)", unit.get("ExecStart", ""))
    return bool(programs) and all(map(command.is_python, programs))


class _FilesBeforePause(Files):
    """Shows files as they were before a run commented out the lines that start the orchestrator."""

    def text(self, path: str, limit: int = TEXT_LIMIT) -> str | None:
        """Read a file without the markers that disable lines."""
        content = super().text(path, limit)
        return content and re.sub(rf"(: )?{DISABLED_MARKER}", "", content)


def _next_start(service: str, default: OriginalCommand, files: Files, users: set[str] | None) -> OriginalCommand:
    """Return the command that would start the orchestrator next. Use `default` where only a shell could expand it."""
    units: dict[str, UnitProperties] = {}
    with contextlib.suppress(OSError, TimeoutError):
        units = systemd_units(discovery.unit_names(files, service))
    by_systemd = files.is_directory("/run/systemd/system")
    mechanisms = discovery.discover(files, service, True, units if by_systemd else None, {}).mechanisms
    trusted = [item for item in mechanisms if _is_among(controlling_user(item.kind, item.location, item.user), users)]
    mechanism = primary_mechanism(trusted, service)
    start = mechanism.start if mechanism else None
    if not (mechanism and start):
        return default
    program = start.interpreter or "python3"
    if not start.directory or any(re.search(r"[$`]", word) for word in (program, start.script, *start.arguments)):
        return default._replace(environment=mechanism.environment)
    return OriginalCommand([program], start.script, start.arguments, mechanism.environment, start.directory)


def _unit_properties(unit: str) -> UnitProperties:
    """Query systemd for the properties of a unit."""
    names = "MainPID,ExecStart,Environment,EnvironmentFiles"
    try:
        return properties(command.run(["systemctl", "show", unit, f"--property={names}"], _SYSTEMCTL_TIMEOUT).output)
    except (OSError, TimeoutError):
        return {}


def variables_of_unit(unit: UnitProperties) -> dict[str, str]:
    """Return the variables that a unit sets. If one is misread here, the script just sets the correct value again."""
    variables: dict[str, str] = {}
    with contextlib.suppress(ValueError):
        assignments = [word.partition("=") for word in shlex.split(unit.get("Environment", ""))]
        variables.update({name: value for name, _equals, value in assignments})
    for pattern in re.findall(r"(/.*?) \(ignore_errors=", unit.get("EnvironmentFiles", "")):
        for path in sorted(glob.glob(pattern)):
            variables.update(as_environment(parse_environment_file(Files().text(path) or "")))
    return variables
