# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the launchd agents with which RingRift's installers run the orchestrator on a Mac."""

from __future__ import annotations

import contextlib
import fnmatch
import os
import plistlib
import shlex
import typing as t
from xml.parsers.expat import ExpatError

from ....module_utils._node import command
from ....module_utils._starts import invocation
from ..._base import _launchd, _regular_file

FOLDER, ORCHESTRATORS = "Library/LaunchAgents", "com.ringrift.p2p*.plist"
# This agent starts an orchestrator of its own when none responds.
WATCHDOG = "com.ringrift.resilience.plist"


class Agent(t.NamedTuple):
    """The file of an agent."""

    service: _launchd.Service
    content: bytes
    words: list[str]
    environment: dict[str, str]
    folder: str
    # The files that get its standard output and its standard error.
    output: str | None
    errors: str | None

    @property
    def node(self) -> str | None:
        """The node's name."""
        return invocation.parse_options(self.words)["node_id"] or self.environment.get("RINGRIFT_NODE_ID")

    @property
    def program(self) -> tuple[str, str] | None:
        """The interpreter and the script of the orchestrator, or None if another program starts it."""
        for index, word in enumerate(self.words):
            if command.is_python(word) and command.kind_of(self.words[index:]) == command.ORCHESTRATOR:
                script = os.path.join(self.folder, command.script_of(self.words[index:])[1] or "")
                return (word, script) if script.endswith(".py") else None
        return None

    @property
    def service_folder(self) -> str:
        """The folder `ai-service` of the checkout."""
        return os.path.dirname(os.path.dirname(self.program[1])) if self.program else self.folder


def read(home: str, pattern: str = ORCHESTRATORS) -> tuple[list[Agent], str | None]:
    """Return the valid agents whose files match the pattern, and why another one could not be read."""
    folder, agents, error = os.path.join(home, FOLDER), [], None
    try:
        names = fnmatch.filter(os.listdir(folder), pattern) if os.path.isdir(folder) else []
    except OSError as exc:
        return [], f"cannot look for its agent in {folder}: {exc.strerror}"
    for path in sorted(os.path.join(folder, name) for name in names):
        try:
            content = _regular_file.read(path)
        except FileNotFoundError:
            continue
        except OSError as exc:
            error = f"cannot read {path}, which may name its log: {exc.strerror}"
            continue
        # launchd starts nothing from a malformed file either.
        with contextlib.suppress(ValueError, ExpatError, LookupError, TypeError, AttributeError):
            agents.append(_parse(path, content))
    return agents, error


def _parse(path: str, content: bytes) -> Agent:
    plist = plistlib.loads(content)
    arguments, folder = plist["ProgramArguments"], plist.get("WorkingDirectory", "/")
    words = [argument.strip() for argument in arguments]
    if any(map(command.is_shell, words)):
        # One argument may be a whole command line for a shell.
        words = [word for argument in arguments for word in _shell_words(argument)]
    label = plist.get("Label") or os.path.basename(path).removesuffix(".plist")
    service = _launchd.Service(label, path, float(plist.get("ExitTimeOut") or _launchd.EXIT_SECONDS))
    output, errors = (plist.get(key) for key in ("StandardOutPath", "StandardErrorPath"))
    environment = {name: str(value) for name, value in plist.get("EnvironmentVariables", {}).items()}
    return Agent(
        service,
        content,
        words,
        environment,
        folder,
        output and os.path.join(folder, output),
        errors and os.path.join(folder, errors),
    )


def _shell_words(text: str) -> list[str]:
    try:
        return shlex.split(text)
    except ValueError:
        return text.split()
