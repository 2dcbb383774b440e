# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds everything on a node that starts an orchestrator or sets its environment. Runs nothing.

systemd says what its units do. Programs of supervisord, cron jobs and on-start scripts are read, together with the
scripts that they call, up to the line that starts the orchestrator. This start matters while no orchestrator runs;
otherwise, the process itself says how it was started. The files that were read on the way are searched for lines that
set the coordinator switch or update the code.
"""

from __future__ import annotations

import os
import re
import socket
import typing as t

from .._node import procfs
from .._node.files import Files, user_name
from .._service.reported import runs_or_starts
from .actions import Start, find_actions
from .cron import parse_crontab
from .environment import as_environment, parse_dotenv, parse_environment_file
from .found import COORDINATOR, CoordinatorEntry, Found, Mechanism, SelfUpdate
from .invocation import updates_source
from .on_start import with_block
from .script import Read, join_path, parse_script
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
OUR_ON_START = "/etc/ringrift/on-start"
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
    OUR_ON_START,
)
# When RunPod starts a container, nothing else is left of what was there before.
RUNPOD_VOLUME = "/workspace/"
# The orchestrator or its units may read these, even if no mechanism names them.
ENVIRONMENT_FILES = ("/etc/ringrift/node.conf", "/etc/default/ringrift-p2p")
DOTENV_FILES = (".env.local", ".env")
# Services don't read these, but they may explain where a variable comes from.
PROFILE_FILES = ("/etc/environment", "/etc/profile.d/*.sh", "~/.profile", "~/.bashrc", "~/.bash_profile")
_LIMIT = 256 * 1024
# Programs of the distribution start no orchestrator. Those in /usr/local are the operator's.
_SHIPPED = re.compile(r"/(usr/)?(s?bin|lib[0-9x]*|libexec|share)/(?!.*(ringrift|p2p))")
_LOG_FILE = re.compile(r"(?m)^StandardOutput=(?:append|file|truncate):(.*\S)")
_SWITCH = re.compile(rf"\b{COORDINATOR}\s*=\s*[\"']?([^\s\"',;]*)")


def read(
    files: Files,
    service: str,
    cron_runs: bool,
    units: t.Mapping[str, t.Mapping[str, str]] | None,
    supervisord: t.Mapping[str, int],
) -> Found:
    """Reads all start mechanisms of the node.

    `service` is the name of our service. `units` has the properties of units, as `systemctl show` prints them. It is
    None without systemd. `supervisord` maps configuration files to the PIDs of the daemons that use them.
    """
    reader = _Reader(files, service, Found())
    for name, values in (units or {}).items():
        reader.unit(name, values)
    reader.supervisord(supervisord)
    for table, with_user in cron_tables(files):
        reader.cron(table, with_user, cron_runs)
    for script in dict.fromkeys(map(files.expand, ON_START_FILES)):
        reader.on_start(script, units is None or (script == "/etc/rc.local" and files.is_executable(script)))
    return reader.found


def read_environment(files: Files, found: Found, path: str | None) -> None:
    """Adds the files that set variables without belonging to a mechanism. `path`: the absolute `ringrift_path`."""
    reader = _Reader(files, "", found)
    known = {item.location for item in found.mechanisms if item.kind == "environment_file"}
    folders = [path, path.rpartition("/")[0]] if path and path.endswith("/ai-service") else [path] if path else []
    dotenv = [f"{folder}/{name}" for folder in folders for name in DOTENV_FILES]
    reader.note_switch(dotenv, "dotenv", True)
    reader.note_switch({*ENVIRONMENT_FILES} - known, None, False)
    reader.note_switch(matching(files, PROFILE_FILES), None, False)
    for location in [*ENVIRONMENT_FILES, *dotenv]:
        text = files.text(location, _LIMIT)
        if text is not None and location not in known:
            variables, active = as_environment(parse_dotenv(text)), location in dotenv
            found.mechanisms.append(Mechanism("environment_file", location, None, None, None, variables, active))


def log_file_of_unit(text: str) -> str | None:
    """The file that a unit writes its output to. `text`: its file and its drop-ins, in order."""
    return next(reversed(_LOG_FILE.findall(text)), None)


def unit_names(files: Files, service: str) -> list[str]:
    """The units to ask systemd about: ours, the operator's, and others that are named like an orchestrator's."""
    names = {f"{service}.service"}
    for folder in UNIT_FOLDERS:
        for name in files.names(folder):
            # systemd has no state for templates.
            if name.endswith(".service") and "@." not in name:
                names |= {name} if folder in UNIT_FOLDERS[:2] or re.search("ringrift|p2p", name) else set()
    return sorted(names)


def _assignments(text: str) -> dict[str, str]:
    """The variables in the value of `Environment=`, which is quoted like the words of a shell."""
    words = (word for command in parse_script(f"export {text}") for word in command.words[1:])
    return {name: value for name, equals, value in (word.partition("=") for word in words) if equals}


def script_reader(files: Files) -> Read:
    """Returns the text of a script that is not part of the distribution."""

    def text(path: str) -> str | None:
        path = files.expand(path)
        return files.text(path, _LIMIT) if path.startswith("/") and not _SHIPPED.match(path) else None

    return text


class _Reader:
    """Reads one mechanism after the other."""

    def __init__(self, files: Files, service: str, found: Found) -> None:
        self.files, self.service, self.found = files, service, found
        # The scripts that led to the last start.
        self.called: list[str] = []

    def _start(self, text: str, environment: t.Mapping[str, str], directory: str | None) -> Start | None:
        """The start of an orchestrator to which a command line or script leads."""
        script_text = script_reader(self.files)
        self.called = []

        def read(path: str) -> str | None:
            self.called.append(self.files.expand(path))
            return script_text(path)

        actions = find_actions(text, self.service, environment, directory, read)
        start = next((action.start for action, _command in actions if action.start), None)
        return start and start._replace(directory=start.directory and self.files.expand(start.directory))

    def _add(self, mechanism: Mechanism, paths: t.Iterable[str]) -> None:
        """Adds a mechanism that reads these files, and what they say about the coordinator switch and updates."""
        start, environment = mechanism.start, dict(mechanism.environment)
        if start:
            environment.update(start.environment)
            output = start.output and self.files.expand(join_path(start.directory, start.output))
            user, log_file = start.user or mechanism.user, mechanism.log_file or output
            mechanism = mechanism._replace(user=user, log_file=log_file)
        environment.pop("HOME", None)
        self.found.mechanisms.append(mechanism._replace(environment=environment))
        self.note_switch([*paths, *self.called], f"{mechanism.location}:{mechanism.name}", mechanism.active)
        self._note_updates([*paths, *self.called])

    def _lines(self, paths: t.Iterable[str]) -> t.Iterator[tuple[str, int, str]]:
        """The lines of these files with their places, without comments."""
        for path in dict.fromkeys(paths):
            for number, line in enumerate((self.files.text(path, _LIMIT) or "").split("\n"), 1):
                if line.lstrip()[:1] not in ("#", ";"):
                    yield path, number, line

    def note_switch(self, paths: t.Iterable[str], scope: str | None, active: bool) -> None:
        """Notes the lines of these files that set the coordinator switch."""
        for path, number, line in self._lines(paths):
            match = _SWITCH.search(line)
            if match:
                self.found.coordinator.append(CoordinatorEntry(path, number, match.group(1), scope, active))

    def _note_updates(self, paths: t.Iterable[str]) -> None:
        for path, number, line in self._lines(paths):
            entry: SelfUpdate = {"location": path, "line": number, "command": line.strip()}
            if updates_source(line) and entry not in self.found.updating:
                self.found.updating.append(entry)

    def unit(self, name: str, values: t.Mapping[str, str]) -> None:
        """Reads a unit with its drop-ins and environment files."""
        path, drop_ins = values.get("FragmentPath", ""), values.get("DropInPaths", "").split()
        program = re.search(r"argv\[\]=(?:\S*sh (?:-\w+ )*-\w*c )?(.*?) ; ignore_errors=", values.get("ExecStart", ""))
        if values.get("LoadState") != "loaded" or not (path and program):
            return
        patterns = re.findall(r"(\S.*?) \(ignore_errors=\w+\)", values.get("EnvironmentFiles", ""))
        environment_files = [path for pattern in patterns for path in (self.files.glob(pattern) or [pattern])]
        own_texts = {item: self.files.text(item, _LIMIT) or "" for item in (path, *drop_ins)}
        variables = {item: parse_environment_file(self.files.text(item, _LIMIT) or "") for item in environment_files}
        environment = _assignments(values.get("Environment", ""))
        environment.update(as_environment(item for found in variables.values() for item in found))
        for unset in values.get("UnsetEnvironment", "").split():
            environment.pop(unset, None)
        user, active = values.get("User") or None, runs_or_starts(values)
        home = self.files.home_of(user) if user else None
        directory = values.get("WorkingDirectory", "").lstrip("!") or None
        start = self._start(program.group(1), {**environment, **({"HOME": home} if home else {})}, directory)
        if not start and name != f"{self.service}.service":
            return
        log_file = log_file_of_unit("\n".join(own_texts.values()))
        mechanism = Mechanism("unit", path, name, None, program.group(1), environment, active, user, start, log_file)
        self._add(mechanism._replace(group=values.get("Group") or None), [*own_texts, *environment_files])
        mechanisms = self.found.mechanisms
        for item in drop_ins:
            found = [directive for directive in parse_unit(own_texts[item], item) if directive.value]
            command = next((directive.value for directive in found if directive.key == "ExecStart"), None)
            lines = [directive.value for directive in found if directive.key.startswith("Environment")]
            mechanisms.append(Mechanism("drop_in", item, name, None, command, _assignments(" ".join(lines)), active))
        for item in environment_files:
            exists = active and self.files.is_file(item)
            own = as_environment(variables[item])
            mechanisms.append(Mechanism("environment_file", item, name, None, None, own, exists))

    def supervisord(self, running: t.Mapping[str, int]) -> None:
        """Reads the programs of each supervisord."""
        seen: set[str] = set()
        for path in map(self.files.expand, [*running, *matching(self.files, SUPERVISORD_FILES)]):
            if path in seen or not self.files.is_file(path):
                continue
            # Imported here because most nodes have systemd instead.
            from .supervisord import read_supervisord

            environment = procfs.environment(running[path], f"{self.files.root}/proc") if path in running else {}
            try:
                found = read_supervisord(self.files, path, {"HOME": "/root", **environment}, socket.gethostname())
            except ValueError as exc:
                self.found.errors.append(str(exc))
                seen.add(path)
                continue
            seen.update(found["files"])
            if found["socket"]["file"]:
                self.found.sockets[path] = found["socket"]
            for program in found["programs"]:
                active = path in running and program["autostart"]
                variables = {**found["environment"], **program["environment"]}
                start = self._start(program["command"], variables, program["directory"])
                if start or program["name"] == self.service:
                    self.found.programs.append({**program, "configuration": path})
                    place = (program["location"], program["name"], program["line"], program["command"])
                    user, log_file = program["user"], program["stdout_logfile"]
                    mechanism = Mechanism("supervisord", *place, variables, active, user, start, log_file)
                    self._add(mechanism, found["files"])

    def cron(self, table: str, with_user: bool, active: bool) -> None:
        """Reads the jobs of a cron table."""
        for job in parse_crontab(self.files.text(table, _LIMIT) or "", with_user):
            user = job["user"] or table.rpartition("/")[2]
            home = self.files.home_of(user)
            environment = {**({"HOME": home} if home else {}), **job["environment"]}
            start = self._start(job["command"], environment, environment.get("HOME"))
            if start:
                place, variables = (table, job["schedule"], job["line"], job["command"]), job["environment"]
                self._add(Mechanism("cron", *place, variables, active, user, start), [table])
            self._note_updates([table, *self.called])

    def on_start(self, path: str, active: bool) -> None:
        """Reads a script that a container runs when it starts."""
        text = self.files.text(path, _LIMIT)
        if text is None:
            return
        # What this block runs is a script of its own.
        text = with_block(text, "")
        start = self._start(text, {"HOME": self.files.home} if self.files.home else {}, self.files.home)
        if start:
            words = " ".join([start.interpreter or "", start.script, *start.arguments]).strip()
            name = self.service if path == OUR_ON_START else path.rpartition("/")[2]
            alone = path.startswith(RUNPOD_VOLUME) and self._in_runpod()
            self._add(Mechanism("on_start", path, name, None, words, active=active, start=start, alone=alone), [path])
        else:
            self.note_switch([path, *self.called], None, False)
        self._note_updates([path, *self.called])

    def _in_runpod(self) -> bool:
        return "RUNPOD_POD_ID" in procfs.environment(1, f"{self.files.root}/proc")


def matching(files: Files, patterns: t.Iterable[str]) -> list[str]:
    """The paths that match any of these patterns."""
    return [path for pattern in patterns for path in files.glob(pattern)]


def cron_tables(files: Files) -> list[tuple[str, bool]]:
    """The tables that cron reads, and whether each has a column for the user."""
    tables = [("/etc/crontab", True)]
    for folder, with_user in CRON_FOLDERS:
        names = [name for name in files.names(folder) if not name.startswith((".", "tmp."))]
        tables += [(f"{folder}/{name}", with_user) for name in names if not with_user or cron_accepts(name)]
    return [(path, with_user) for path, with_user in tables if _trusted_by_cron(files, path)]


def _trusted_by_cron(files: Files, path: str) -> bool:
    """Whether cron accepts the owner and mode of a table, and knows its user."""
    owner, name = files.owner(path), path.rpartition("/")[2]
    if owner is None or (path.startswith("/var/") and name != "root" and not files.home_of(name)):
        return False
    # Debian requires mode 0600 for users' tables.
    refused = 0o177 if "/crontabs/" in path else 0o022
    return not files.mode(path) & refused and (owner.uid in (0, os.geteuid()) or user_name(owner.uid) == name)


def cron_accepts(name: str) -> bool:
    """Whether cron reads a file of this name in `/etc/cron.d` or `/etc/cron.daily`. Names with a dot are backups."""
    return re.match(r"[A-Za-z0-9_-]+\Z", name) is not None
