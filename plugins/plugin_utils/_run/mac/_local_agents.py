# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the launchd agents with which RingRift's installers run the orchestrator on a Mac."""

import contextlib
import fnmatch
import os
import plistlib
import re
import shlex
import shutil
import stat
import typing as t
from xml.parsers.expat import ExpatError

from ....module_utils._node import command
from ....module_utils._node.files import Files
from ....module_utils._ringrift.launch import (
    NODE_ID_VARIABLE,
    TOKEN_FILE_VARIABLE,
    TOKEN_VARIABLE,
    UPDATE_VARIABLE,
    WORK_SWITCHES,
)
from ....module_utils._ringrift.layout import LOCAL_DOTENV
from ....module_utils._starts import invocation, tokens
from ....module_utils._starts.environment_files import as_environment, is_true, parse_dotenv
from ..._base import _launchd, _regular_file
from . import _agent_prefix

FOLDER, ORCHESTRATORS = "Library/LaunchAgents", "com.ringrift.p2p*.plist"
# This agent starts an orchestrator of its own when none responds.
WATCHDOG = "com.ringrift.resilience.plist"
# The PATH that launchd gives an agent.
LAUNCHD_PATH = "/usr/bin:/bin:/usr/sbin:/sbin"
_UPDATE_ASSIGNMENT = re.compile(rf"""\b{UPDATE_VARIABLE}=["']?(\w+)""")
_CDATA_OR_COMMENT = re.compile(rb"(<!\[CDATA\[.*?\]\]>)|<!--.*?-->", re.DOTALL)


class Agent(t.NamedTuple):
    """The file of an agent."""

    service: _launchd.Service
    content: bytes
    # The program that launchd runs, and the words of its command line.
    executable: str
    words: list[str]
    environment: dict[str, str]
    folder: str
    # The files that get its standard output and its standard error.
    output: str | None
    errors: str | None

    @property
    def node(self) -> str | None:
        """The node's name."""
        return invocation.parse_options(self.words)["node_id"] or self.environment.get(NODE_ID_VARIABLE)

    @property
    def inline_token(self) -> str | None:
        """The token that the agent itself contains. It overrides the token's file."""
        return invocation.parse_options(self.words)["auth_token"] or self.environment.get(TOKEN_VARIABLE) or None

    @property
    def token(self) -> str | None:
        """The token that its orchestrator starts with, from any of RingRift's sources."""
        argument = invocation.parse_options(self.words)["auth_token"]
        return tokens.configured(Files("/"), argument, self.environment, self.service_folder)

    @property
    def token_file(self) -> str | None:
        """The token's file, if the agent names one."""
        path = self.environment.get(TOKEN_FILE_VARIABLE)
        return path and os.path.join(self.folder, os.path.expanduser(path))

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


def self_updates(agent: Agent) -> list[str]:
    """Return where the agent's start makes the orchestrator's checkout follow its remote, as for a node."""
    name, path = UPDATE_VARIABLE, agent.service.path
    found = [f"{path} sets {name}={agent.environment[name]}"] if is_true(agent.environment.get(name, "")) else []
    lines = {path: [" ".join(agent.words)]}
    for script in (os.path.join(agent.folder, word) for word in agent.words if word.endswith(".sh")):
        with contextlib.suppress(OSError):
            lines[script] = _regular_file.read(script).decode(errors="replace").splitlines()
    for place, texts in lines.items():
        commands = [text for text in texts if not text.lstrip().startswith("#")]
        if any(map(invocation.updates_source, commands)) and not invocation.tests_update_switch("\n".join(commands)):
            found.append(f"{place} updates the checkout with git")
        if any(is_true(value) for text in commands for value in _UPDATE_ASSIGNMENT.findall(text)):
            found.append(f"{place} sets {name}")
    return found


def effective_variables(agent: Agent) -> dict[str, str]:
    """Return the variables that the agent's orchestrator starts with. It loads one file of variables itself."""
    variables = agent.environment
    with contextlib.suppress(OSError):
        dotenv = _regular_file.read(os.path.join(agent.service_folder, LOCAL_DOTENV)).decode(errors="replace")
        variables = {**as_environment(parse_dotenv(dotenv)), **variables}
    return variables


def work_switches(agent: Agent) -> dict[str, str]:
    """Return the work switches that the agent's orchestrator starts with."""
    variables = effective_variables(agent)
    return {name: variables[name] for name in WORK_SWITCHES if variables.get(name)}


def read(home: str, pattern: str = ORCHESTRATORS) -> tuple[list[Agent], str | None]:
    """Return the valid agents whose files match the pattern, and why another one could not be read."""
    folder, agents, error = os.path.join(home, FOLDER), [], None
    try:
        names = fnmatch.filter(os.listdir(folder), pattern)
    except FileNotFoundError, NotADirectoryError:
        return [], None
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
        try:
            agents.append(_parse(path, content))
        except (ValueError, ExpatError) as exc:
            error = f"{path} does not parse: {exc}"
        except LookupError, TypeError, AttributeError:
            error = f"{path} is no valid agent: check its ProgramArguments and EnvironmentVariables"
    return agents, error


def load_plist(content: bytes) -> t.Any:
    """Parse a property list. Unlike Python's parser, Apple's allows `--` in a comment, and blank lines at the start."""
    if not content.startswith(b"bplist"):
        # The line breaks stay, so that an error has the right line number.
        content = _CDATA_OR_COMMENT.sub(lambda match: match[1] or b"\n" * match[0].count(b"\n"), content).lstrip()
    return plistlib.loads(content)


def validate(agent: Agent) -> None:
    """Raise OSError if launchd would refuse the agent's file, or could not run its program."""
    path, metadata = agent.service.path, os.stat(agent.service.path)
    if metadata.st_mode & (stat.S_IWGRP | stat.S_IWOTH):
        raise OSError(f"launchd refuses {path}, because others can write to it. Run `chmod go-w {shlex.quote(path)}`")
    if not load_plist(agent.content).get("Label"):
        raise OSError(f"{path} has no Label. Correct the file")
    if not os.path.isdir(agent.folder):
        raise OSError(f"{path} has the WorkingDirectory {agent.folder}, which does not exist. Correct the file")
    program = os.path.join(agent.folder, agent.executable) if "/" in agent.executable else agent.executable
    if not shutil.which(program, path=os.pathsep.join([LAUNCHD_PATH, agent.environment.get("PATH", "")])):
        raise OSError(f"{path} runs {agent.executable}, which is missing or not executable. Correct the file")


def _parse(path: str, content: bytes) -> Agent:
    plist = _agent_prefix.removed(load_plist(content))
    arguments, folder = plist.get("ProgramArguments") or [plist["Program"]], plist.get("WorkingDirectory", "/")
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
        plist.get("Program") or arguments[0],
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
