# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and parses supervisord's configuration files."""

from __future__ import annotations

import configparser
import re
import typing as t

from .._node.files import Files
from .environment_files import is_true

_MAX_FILE_SIZE = 256 * 1024


class SupervisordSocket(t.TypedDict):
    """The socket on which supervisord accepts commands."""

    # This is empty if there is no socket.
    file: str
    username: str | None
    password: str | None


class SupervisordProgram(t.TypedDict):
    """A `[program:x]` section."""

    location: str
    line: int
    name: str
    command: str
    environment: dict[str, str]
    directory: str | None
    user: str | None
    autostart: bool
    stdout_logfile: str | None
    # This is true if `supervisorctl` can control the program by its name.
    controlled: bool


class ConfiguredProgram(SupervisordProgram):
    """A program, together with the configuration that it belongs to."""

    # This is the main file, which may include the one at `location`.
    configuration: str


class SupervisordConfiguration(t.TypedDict):
    """A supervisord configuration, with all included files."""

    files: list[str]
    socket: SupervisordSocket
    # This environment applies to all programs.
    environment: dict[str, str]
    programs: list[SupervisordProgram]


def read_supervisord(
    files: Files, path: str, environment: t.Mapping[str, str], hostname: str = ""
) -> SupervisordConfiguration:
    """Read the configuration at `path` and all files that it includes. `environment` is that of supervisord.

    Raises ValueError, with the location, if supervisord would reject a file.
    """
    reader = _ConfigurationReader(files, environment, hostname)
    reader.read(path)
    included = [
        name
        for pattern in (reader.setting("include", "files") or "").split()
        for name in sorted(files.glob(pattern if pattern.startswith("/") else f"{path.rpartition('/')[0]}/{pattern}"))
    ]
    for name in included:
        reader.read(name)
    shared_environment = _parse_environment(reader.setting("supervisord", "environment"))
    reader.expansions.update((f"ENV_{name}", text) for name, text in shared_environment.items())
    return {
        "files": [path, *included],
        "socket": {
            "file": reader.setting("unix_http_server", "file") or "",
            "username": reader.setting("unix_http_server", "username"),
            "password": reader.setting("unix_http_server", "password"),
        },
        "environment": shared_environment,
        "programs": reader.programs(),
    }


class _ConfigurationReader:
    """Reads configuration files and expands their values."""

    def __init__(self, files: Files, environment: t.Mapping[str, str], hostname: str) -> None:
        self.files = files
        self.parser = configparser.RawConfigParser(inline_comment_prefixes=(";", "#"), strict=False)
        # This has the file and the line where each section starts.
        self.section_locations: dict[str, tuple[str, int]] = {}
        self.expansions: dict[str, object] = {f"ENV_{name}": text for name, text in environment.items()}
        self.expansions.update(host_node_name=hostname, process_num=0, numprocs=1)

    def read(self, location: str) -> None:
        """Add a file. Raises ValueError if supervisord would reject it."""
        text = (self.files.text(location, _MAX_FILE_SIZE) or "").replace("%(here)s", location.rpartition("/")[0])
        try:
            self.parser.read_string(text)
        except configparser.Error as exc:
            raise ValueError("{}: {}".format(location, " ".join(str(exc).split()))) from exc
        for number, line in enumerate(text.split("\n"), 1):
            if line.startswith("["):
                self.section_locations.setdefault(line[1:].partition("]")[0], (location, number))

    def setting(self, section: str, key: str, **program_expansions: str) -> str | None:
        """Return the expanded value of a setting, or None if it is not set."""
        raw = self.parser.get(section, key, fallback=None)
        try:
            return raw and raw % {**self.expansions, **program_expansions}
        except (KeyError, ValueError, TypeError):
            # Only the running supervisord knows some values.
            return raw

    def programs(self) -> list[SupervisordProgram]:
        """Return all programs."""
        sections = self.parser.sections()
        grouped = " ".join(self.parser.get(name, "programs", fallback="") for name in sections if name[:6] == "group:")
        has_control = self.parser.has_section("supervisorctl") and self.parser.has_section("unix_http_server")
        programs: list[SupervisordProgram] = []
        for section in sections:
            kind, _colon, name = section.partition(":")
            if kind != "program":
                continue
            expansions = {"program_name": name.strip(), "group_name": name.strip()}
            program_environment = _parse_environment(self.setting(section, "environment", **expansions))
            expansions.update((f"ENV_{key}", text) for key, text in program_environment.items())
            programs.append(
                {
                    "location": self.section_locations[section][0],
                    "line": self.section_locations[section][1],
                    "name": name.strip(),
                    "command": " ".join((self.setting(section, "command", **expansions) or "").split()),
                    "environment": program_environment,
                    "autostart": is_true(self.setting(section, "autostart") or "true"),
                    "controlled": has_control and name.strip() not in re.split(r"[,\s]+", grouped),
                    "directory": self.setting(section, "directory", **expansions),
                    "user": self.setting(section, "user", **expansions),
                    "stdout_logfile": self.setting(section, "stdout_logfile", **expansions),
                }
            )
        return programs


def _parse_environment(text: str | None) -> dict[str, str]:
    """Parse variables in the form `A="x,y",B=z`, as supervisord does."""
    pairs = re.findall(r"([A-Za-z_][A-Za-z0-9_]*)\s*=\s*(\"[^\"]*\"|'[^']*'|[^,\n]*)", text or "")
    return {name: value.strip().strip("'\"") for name, value in pairs}
