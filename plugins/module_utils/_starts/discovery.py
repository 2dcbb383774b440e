# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Discovers everything on a node that starts an orchestrator or sets its environment, without running any of it.

For units, systemd reports what they do. Supervisord programs, cron jobs and on-start scripts are parsed, together with
the scripts that they call, up to the line that starts the orchestrator. That command only matters while no orchestrator
is running; otherwise, the process itself shows how it was started. Every file that is read along the way is also
searched for lines that set the coordinator variable or update the code.
"""

from __future__ import annotations

import os
import re
import socket
import typing as t

from .._node import procfs
from .._node.files import Files, user_name
from .._ringrift.launch import COORDINATOR_VARIABLE
from .._ringrift.layout import DOTENV_FILES, ENVIRONMENT_FILES
from .command_actions import StartCommand, find_actions
from .cron import parse_crontab
from .environment_files import Assignment, as_environment, parse_dotenv, parse_environment_file
from .invocation import tests_update_switch, updates_source
from .mechanisms import CoordinatorEntry, Mechanism, SelfUpdate, StartupConfiguration
from .on_start_edit import with_block
from .shell_parser import ReadFile, join_path, parse_script
from .systemctl import UnitProperties, runs_or_starts
from .systemd import parse_unit

UNIT_FOLDERS = (
    "/etc/systemd/system",
    "/run/systemd/system",
    "/usr/local/lib/systemd/system",
    "/usr/lib/systemd/system",
    "/lib/systemd/system",
)
CRON_FOLDERS = (("/etc/cron.d", True), ("/var/spool/cron/crontabs", False), ("/var/spool/cron", False))
SUPERVISORD_FILES = (
    "/etc/ringrift/supervisord.conf",
    "/etc/supervisor/supervisord.conf",
    "/etc/supervisord.conf",
    "/etc/supervisor/conf.d/*.conf",
)
MANAGED_ON_START = "/etc/ringrift/on-start"
ON_START_FILES = (
    "/root/onstart.sh",
    "/onstart.sh",
    "~/onstart.sh",
    "/workspace/onstart.sh",
    "/workspace/start.sh",
    "/start.sh",
    "/pre_start.sh",
    "/post_start.sh",
    "/etc/rc.local",
    MANAGED_ON_START,
)
# This is the only folder that survives when RunPod starts a container again.
RUNPOD_VOLUME = "/workspace/"
# Services do not read these files, but they may explain where a variable comes from.
PROFILE_FILES = ("/etc/environment", "/etc/profile.d/*.sh", "~/.profile", "~/.bashrc", "~/.bash_profile")
_MAX_FILE_SIZE = 256 * 1024
# The distribution's programs never start an orchestrator. Those in /usr/local are the operator's.
_DISTRIBUTION_PATH = re.compile(r"/(usr/)?(s?bin|lib[0-9x]*|libexec|share)/(?!.*(ringrift|p2p))")
_LOG_FILE = re.compile(r"(?m)^StandardOutput=(?:append|file|truncate):(.*\S)")
_COORDINATOR_ASSIGNMENT = re.compile(rf"\b{COORDINATOR_VARIABLE}\s*=\s*[\"']?([^\s\"',;]*)")


def discover(
    files: Files,
    service: str,
    cron_runs: bool,
    units: t.Mapping[str, UnitProperties] | None,
    supervisord: t.Mapping[str, int],
) -> StartupConfiguration:
    """Discover all start mechanisms of the node.

    `service` is the name of the managed service. `units` has the properties of each unit, as `systemctl show` prints
    them, and is None without systemd. `supervisord` maps configuration files to the PIDs of the daemons that use them.
    """
    reader = _MechanismReader(files, service, StartupConfiguration())
    for name, properties in (units or {}).items():
        reader.read_unit(name, properties)
    reader.read_supervisord(supervisord)
    for table, with_user in cron_tables(files):
        reader.read_cron(table, with_user, cron_runs)
    for script in dict.fromkeys(map(files.expand, ON_START_FILES)):
        reader.read_on_start(script, units is None or (script == "/etc/rc.local" and files.is_executable(script)))
    return reader.startup


def add_environment_files(files: Files, startup: StartupConfiguration, path: str | None) -> None:
    """Add the files that set variables but belong to no mechanism. `path` is the absolute `ringrift_path`."""
    reader = _MechanismReader(files, "", startup)
    already_read = {mechanism.location for mechanism in startup.mechanisms if mechanism.kind == "environment_file"}
    folders = [path, path.rpartition("/")[0]] if path and path.endswith("/ai-service") else [path] if path else []
    dotenv = [f"{folder}/{name}" for folder in folders for name in DOTENV_FILES]
    reader.record_coordinator_lines(dotenv, "dotenv", True)
    reader.record_coordinator_lines({*ENVIRONMENT_FILES} - already_read, None, False)
    reader.record_coordinator_lines(glob_all(files, PROFILE_FILES), None, False)
    for location in [*ENVIRONMENT_FILES, *dotenv]:
        text = files.text(location, _MAX_FILE_SIZE)
        if text is not None and location not in already_read:
            variables, active = as_environment(parse_dotenv(text)), location in dotenv
            startup.mechanisms.append(Mechanism("environment_file", location, None, None, None, variables, active))


def log_file_of_unit(text: str) -> str | None:
    """Return the file that a unit writes its output to. `text` is the unit file followed by its drop-ins."""
    return next(reversed(_LOG_FILE.findall(text)), None)


def unit_names(files: Files, service: str) -> list[str]:
    """List the units to query: the managed one, the operator's, and others whose name suggests an orchestrator."""
    names = {f"{service}.service"}
    for folder in UNIT_FOLDERS:
        for name in files.names(folder):
            # Template units have no state in systemd.
            is_service = name.endswith(".service") and "@." not in name
            if is_service and (folder in UNIT_FOLDERS[:2] or re.search("ringrift|p2p", name)):
                names.add(name)
    return sorted(names)


def _parse_unit_environment(text: str) -> dict[str, str]:
    """Parse the value of `Environment=`, which is quoted like shell words."""
    variables = {}
    for command in parse_script(f"export {text}"):
        for word in command.words[1:]:
            name, equals, value = word.partition("=")
            if equals:
                variables[name] = value
    return variables


def environment_of(files: Files, properties: UnitProperties) -> tuple[dict[str, str], dict[str, list[Assignment]]]:
    """Return a unit's environment, and the assignments in each of its environment files."""
    patterns = re.findall(r"(\S.*?) \(ignore_errors=\w+\)", properties.get("EnvironmentFiles", ""))
    paths = [path for pattern in patterns for path in (files.glob(pattern) or [pattern])]
    variables = {path: parse_environment_file(files.text(path, _MAX_FILE_SIZE) or "") for path in paths}
    environment = _parse_unit_environment(properties.get("Environment", ""))
    for assignments in variables.values():
        environment.update(as_environment(assignments))
    for unset in properties.get("UnsetEnvironment", "").split():
        environment.pop(unset, None)
    return environment, variables


def script_reader(files: Files) -> ReadFile:
    """Return a function that reads a script, unless the script is part of the distribution."""

    def text(path: str) -> str | None:
        path = files.expand(path)
        return files.text(path, _MAX_FILE_SIZE) if path.startswith("/") and not _DISTRIBUTION_PATH.match(path) else None

    return text


class _MechanismReader:
    """Reads start mechanisms one by one, and adds them to a `StartupConfiguration`."""

    def __init__(self, files: Files, service: str, startup: StartupConfiguration) -> None:
        self.files, self.service, self.startup = files, service, startup
        # These scripts were read during the last search for a start command.
        self.called_scripts: list[str] = []

    def _find_start(self, text: str, environment: t.Mapping[str, str], directory: str | None) -> StartCommand | None:
        """Return the command that starts an orchestrator in a command line or script, following called scripts."""
        script_text = script_reader(self.files)
        self.called_scripts = []

        def read(path: str) -> str | None:
            self.called_scripts.append(self.files.expand(path))
            return script_text(path)

        actions = find_actions(text, self.service, environment, directory, read)
        start = next((action.start for action, _command in actions if action.start), None)
        return start and start._replace(directory=start.directory and self.files.expand(start.directory))

    def _add(self, mechanism: Mechanism, paths: t.Iterable[str]) -> None:
        """Add a mechanism, and any coordinator settings and self-updates in the files that it reads."""
        start, environment = mechanism.start, dict(mechanism.environment)
        if start:
            environment.update(start.environment)
            output = start.output and self.files.expand(join_path(start.directory, start.output))
            user, log_file = start.user or mechanism.user, mechanism.log_file or output
            mechanism = mechanism._replace(user=user, log_file=log_file)
        environment.pop("HOME", None)
        self.startup.mechanisms.append(mechanism._replace(environment=environment))
        self.record_coordinator_lines(
            [*paths, *self.called_scripts], f"{mechanism.location}:{mechanism.name}", mechanism.active
        )
        self._record_self_updates([*paths, *self.called_scripts])

    def _lines(self, paths: t.Iterable[str], word: str) -> t.Iterator[tuple[str, int, str]]:
        """Yield the path, number and text of each line in these files that contains `word`, except comments."""
        for path in dict.fromkeys(paths):
            for number, line in enumerate((self.files.text(path, _MAX_FILE_SIZE) or "").split("\n"), 1):
                if word in line and line.lstrip()[:1] not in ("#", ";"):
                    yield path, number, line

    def record_coordinator_lines(self, paths: t.Iterable[str], scope: str | None, active: bool) -> None:
        """Record the lines in these files that set the coordinator variable."""
        for path, number, line in self._lines(paths, COORDINATOR_VARIABLE):
            match = _COORDINATOR_ASSIGNMENT.search(line)
            if match:
                self.startup.coordinator.append(CoordinatorEntry(path, number, match.group(1), scope, active))

    def _record_self_updates(self, paths: t.Iterable[str]) -> None:
        for path, number, line in self._lines(paths, "git"):
            update: SelfUpdate = {"location": path, "line": number, "command": line.strip()}
            if not updates_source(line) or tests_update_switch(self.files.text(path) or ""):
                continue
            if update not in self.startup.self_updates:
                self.startup.self_updates.append(update)

    def read_unit(self, name: str, properties: UnitProperties) -> None:
        """Read a unit with its drop-ins and environment files."""
        path, drop_ins = properties.get("FragmentPath", ""), properties.get("DropInPaths", "").split()
        program = re.search(
            r"argv\[\]=(?:\S*sh (?:-\w+ )*-\w*c )?(.*?) ; ignore_errors=", properties.get("ExecStart", "")
        )
        if properties.get("LoadState") != "loaded" or not (path and program):
            return
        environment, variables = environment_of(self.files, properties)
        environment_files = list(variables)
        unit_texts = {file_path: self.files.text(file_path, _MAX_FILE_SIZE) or "" for file_path in (path, *drop_ins)}
        user, active = properties.get("User") or None, runs_or_starts(properties)
        home = self.files.home_of(user) if user else None
        directory = properties.get("WorkingDirectory", "").lstrip("!") or None
        start = self._find_start(program.group(1), {**environment, **({"HOME": home} if home else {})}, directory)
        if not start and name != f"{self.service}.service":
            return
        log_file = log_file_of_unit("\n".join(unit_texts.values()))
        mechanism = Mechanism("unit", path, name, None, program.group(1), environment, active, user, start, log_file)
        self._add(mechanism._replace(group=properties.get("Group") or None), [*unit_texts, *environment_files])
        mechanisms = self.startup.mechanisms
        for file_path in drop_ins:
            directives = [directive for directive in parse_unit(unit_texts[file_path], file_path) if directive.value]
            command = next((directive.value for directive in directives if directive.key == "ExecStart"), None)
            lines = [directive.value for directive in directives if directive.key.startswith("Environment")]
            mechanisms.append(
                Mechanism("drop_in", file_path, name, None, command, _parse_unit_environment(" ".join(lines)), active)
            )
        for file_path in environment_files:
            exists = active and self.files.is_file(file_path)
            file_variables = as_environment(variables[file_path])
            mechanisms.append(Mechanism("environment_file", file_path, name, None, None, file_variables, exists))

    def read_supervisord(self, running: t.Mapping[str, int]) -> None:
        """Read the programs of each supervisord."""
        seen: set[str] = set()
        for path in map(self.files.expand, [*running, *glob_all(self.files, SUPERVISORD_FILES)]):
            if path in seen or not self.files.is_file(path):
                continue
            # Imported here, because most nodes have systemd instead.
            from .supervisord import read_supervisord

            environment = procfs.environment(running[path], f"{self.files.root}/proc") if path in running else {}
            try:
                configuration = read_supervisord(
                    self.files, path, {"HOME": "/root", **environment}, socket.gethostname()
                )
            except ValueError as exc:
                self.startup.errors.append(str(exc))
                seen.add(path)
                continue
            seen.update(configuration["files"])
            daemon = procfs.process(running[path], f"{self.files.root}/proc") if path in running else None
            if configuration["socket"]["file"]:
                self.startup.sockets[path] = configuration["socket"]
            for program in configuration["programs"]:
                active = path in running and program["autostart"]
                variables = {**configuration["environment"], **program["environment"]}
                start = self._find_start(program["command"], variables, program["directory"])
                if start or program["name"] == self.service:
                    self.startup.programs.append({**program, "configuration": path})
                    definition = (program["location"], program["name"], program["line"], program["command"])
                    user, log_file = program["user"], program["stdout_logfile"]
                    if daemon and daemon.uid:
                        # Without root, supervisord can't switch to another user.
                        user, start = user_name(daemon.uid), start and start._replace(user=None)
                    mechanism = Mechanism("supervisord", *definition, variables, active, user, start, log_file)
                    self._add(mechanism, configuration["files"])

    def read_cron(self, table: str, with_user: bool, active: bool) -> None:
        """Read the jobs of a cron table."""
        for job in parse_crontab(self.files.text(table, _MAX_FILE_SIZE) or "", with_user):
            user = job["user"] or table.rpartition("/")[2]
            home = self.files.home_of(user)
            environment = {**({"HOME": home} if home else {}), **job["environment"]}
            start = self._find_start(job["command"], environment, environment.get("HOME"))
            if start:
                definition, variables = (table, job["schedule"], job["line"], job["command"]), job["environment"]
                self._add(Mechanism("cron", *definition, variables, active, user, start), [table])
            self._record_self_updates([table, *self.called_scripts])

    def read_on_start(self, path: str, active: bool) -> None:
        """Read a script that a container runs when it starts."""
        text = self.files.text(path, _MAX_FILE_SIZE)
        if text is None:
            return
        # The managed block is ignored, because the script that it runs is read separately.
        text = with_block(text, "")
        start = self._find_start(text, {"HOME": self.files.home} if self.files.home else {}, self.files.home)
        if start:
            command_line = " ".join([start.interpreter or "", start.script, *start.arguments]).strip()
            name = self.service if path == MANAGED_ON_START else path.rpartition("/")[2]
            alone = path.startswith(RUNPOD_VOLUME) and self._in_runpod()
            self._add(
                Mechanism("on_start", path, name, None, command_line, active=active, start=start, alone=alone), [path]
            )
        else:
            self.record_coordinator_lines([path, *self.called_scripts], None, False)
        self._record_self_updates([path, *self.called_scripts])

    def _in_runpod(self) -> bool:
        return "RUNPOD_POD_ID" in procfs.environment(1, f"{self.files.root}/proc")


def glob_all(files: Files, patterns: t.Iterable[str]) -> list[str]:
    """Return the paths that match any of these patterns."""
    return [path for pattern in patterns for path in files.glob(pattern)]


def cron_tables(files: Files) -> list[tuple[str, bool]]:
    """List the tables that cron reads, each with whether it has a user column."""
    tables = [("/etc/crontab", True)]
    for folder, with_user in CRON_FOLDERS:
        names = [name for name in files.names(folder) if not name.startswith((".", "tmp."))]
        tables += [(f"{folder}/{name}", with_user) for name in names if not with_user or cron_accepts(name)]
    return [(path, with_user) for path, with_user in tables if _trusted_by_cron(files, path)]


def _trusted_by_cron(files: Files, path: str) -> bool:
    """Return whether cron accepts the owner and mode of a table, and the table's user exists."""
    owner, name = files.owner(path), path.rpartition("/")[2]
    if owner is None or (path.startswith("/var/") and name != "root" and not files.home_of(name)):
        return False
    # Debian requires mode 0600 for users' tables.
    forbidden_bits = 0o177 if "/crontabs/" in path else 0o022
    return not files.mode(path) & forbidden_bits and (owner.uid in (0, os.geteuid()) or user_name(owner.uid) == name)


def cron_accepts(name: str) -> bool:
    """Return whether cron reads a file with this name in `/etc/cron.d` or `/etc/cron.daily`. It ignores backups."""
    return re.match(r"[A-Za-z0-9_-]+\Z", name) is not None
