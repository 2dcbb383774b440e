# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the commands that read a node's log, install its packages and profile its processes. Pure."""

import re
import shlex
import typing as t

from ...module_utils._node.command import SERVICE_NAME
from ...module_utils._observation.schema import Observation
from ...module_utils._release import pip_command, pytorch
from .._base._command import Command
from .._facts import _facts
from .._findings import _findings

# The log file in a container whose original startup configuration is unknown.
CONTAINER_LOG = "/var/log/ringrift/orchestrator.log"
# Packages whose names differ from those of their modules.
PACKAGES = {"yaml": "PyYAML", "dotenv": "python-dotenv", "jwt": "PyJWT", "zmq": "pyzmq", "sklearn": "scikit-learn"}
# The pattern for `grep` and `journalctl` that selects the errors.
ERROR_LINES = "error|fail"
# A search for a quoted entry uses its longest part that needs no escaping in a shell or a chat, up to this length.
_PLAIN_TEXT, _MAX_SEARCH_LENGTH = re.compile(r"\w[\w .,:/=-]*", re.ASCII), 50
# A node's control characters arrive in this form, which its log does not have.
_ESCAPE = re.compile(r"\\(x[\da-f]{2}|u[\da-f]{4})")
# The cause of a failure is usually among these lines around the match.
_CONTEXT = "-B 25 -A 10"
# py-spy is installed here, so that the orchestrator's packages stay as they are.
PY_SPY_FOLDER = "/var/lib/ringrift-p2p/py-spy"
# This keeps the two innermost frames of the main thread, and lists the most frequent first.
_SUMMARIZE = "grep MainThread | grep -o '[^;]*;[^;]*$' | sed -E 's/(.*) ([0-9]+)$/\\2 \\1/' | sort -rn | head"


def pip_install(observation: Observation, arguments: t.Sequence[str], replaces_torch: bool = False) -> Command:
    """Return the Ansible command that installs on the node with these arguments of `pip install`."""
    software = observation["orchestrator"]
    torch = software["torch"]
    user_packages = None
    if replaces_torch and torch["user_base"]:
        # This copy hides any other, so it is the one to replace.
        user_packages = pip_command.UserPackages(torch["user_base"], torch["user"])
    argv = pip_command.install_argv(
        software["interpreter"] or "python3", software["installer"], arguments, user_packages
    )
    # The user may have no access to the directory in which Ansible starts.
    return _findings.command_on_node(["chdir=/", *argv] if argv[0] == "runuser" else argv, "changes")


def log_command(observation: Observation | None, pattern: str | None = None) -> Command | None:
    """Return the command that shows the end of the orchestrator's log, or None if the node was not observed.

    `pattern` selects the lines. It must be in lower case, so that journalctl ignores case.
    """
    if not observation:
        return None
    path, journal = _log_file(observation), ["journalctl", "-n", "50", "-u", _unit(observation)]
    if path and pattern:
        return _findings.script_on_node(search_command([path], pattern), "reads")
    journal += ["--grep", pattern] if pattern else []
    return _findings.command_on_node(["tail", "-n", "50", path] if path else journal, "reads")


def _log_file(observation: Observation) -> str | None:
    return observation["service"]["log_file"] or (None if observation["init"] == "systemd" else CONTAINER_LOG)


def _unit(observation: Observation) -> str:
    return str(observation["service"]["name"] or SERVICE_NAME)


def quote_command(observation: Observation, quote: str | None) -> Command | None:
    """Return the command that shows the last places at which a node's log has a quoted text, or else its errors.

    The end of a working orchestrator's log only covers seconds.
    """
    path = _log_file(observation)
    search = find_quote([path] if path else [], quote)
    if search is None:
        return log_command(observation, ERROR_LINES)
    journal = shlex.join(["journalctl", "-u", _unit(observation), "-o", "cat", "--since=-7d"])
    return _findings.script_on_node(search if path else f"{journal} | {search}", "reads")


def find_quote(paths: t.Sequence[str], quote: str | None) -> str | None:
    """Return the shell command that searches files, or its input, for a quoted text. None if it has no plain part."""
    text = max(_PLAIN_TEXT.findall(_ESCAPE.sub("\n", quote or "")), key=len, default="")[:_MAX_SEARCH_LENGTH].strip()
    words = ["grep -ahF", _CONTEXT, f'-e "{text}"', *map(shlex.quote, paths), "| tail -n 80"]
    return " ".join(words) if text else None


def search_command(paths: t.Sequence[str], pattern: str) -> str:
    """Return the shell command that shows the last lines of log files that match one of the pattern's alternatives."""
    options = " ".join(f"-e {shlex.quote(alternative)}" for alternative in pattern.split("|"))
    return f"tail -q -n 20000 {shlex.join(paths)} | grep -ai {options} | tail -n 50"


def install_package(observation: Observation, package: str) -> Command:
    """Return the command that installs a missing package."""
    has_gpu = observation["gpus"] is not None and observation["gpus"]["present"]
    options = pytorch.pip_options(observation["machine"] or "", has_gpu) if package.startswith("torch") else []
    return pip_install(observation, [*options, package])


def install_command(observation: Observation, module: str) -> Command:
    """Return the command that installs the package of a missing top-level module."""
    return install_package(observation, PACKAGES.get(module, module))


def profile_command(observation: Observation) -> Command | None:
    """Return the command that shows where the main thread spends two minutes. It does not pause the process."""
    pid = observation["running"]["pid"]
    options = "--duration 120 --rate 5 --idle --threads --nonblocking --format raw --output /dev/stdout"
    return _py_spy_command(observation, f"record --pid {pid} {options} | {_SUMMARIZE}") if pid else None


def traceback_command(observation: Observation, pid: int) -> Command | None:
    """Return the command that shows where each thread of a Python process is. It does not pause the process."""
    return _py_spy_command(observation, f"dump --pid {pid} --nonblocking")


def _py_spy_command(observation: Observation, rest: str) -> Command | None:
    software = observation["orchestrator"]
    if not (software["interpreter"] and _facts.has_code(observation)):
        return None
    arguments = ["--quiet", "--upgrade", f"--target={PY_SPY_FOLDER}", "py-spy"]
    install = pip_command.install_argv(software["interpreter"], {**software["installer"], "owner": "root"}, arguments)
    return _findings.command_on_node(
        ["sh", "-c", f"{shlex.join(install)} && {PY_SPY_FOLDER}/bin/py-spy {rest}"], "changes"
    )
