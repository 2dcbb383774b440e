# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the log of an orchestrator on the controller, and find its process. The operator's Mac often leads too."""

from __future__ import annotations

import contextlib
import fnmatch
import os
import plistlib
import queue
import sys
import threading
import time
import typing as t
from xml.parsers.expat import ExpatError

from ....module_utils._node import command
from ....module_utils._observation.orchestrator_log import LOG_BYTES, USUAL_LOGS
from ....module_utils._starts import invocation
from ..._base import _regular_file
from ..._diagnosis._leader_log import UNKNOWN_NODE, LocalLog

# RingRift's installers for macOS write these files.
AGENTS_FOLDER, AGENTS = "Library/LaunchAgents", "com.ringrift.p2p*.plist"
# A file that was last written this many seconds before another one belongs to an earlier process.
STALE_SECONDS = 600.0
# A log may be on a mount that hangs.
READ_TIMEOUT = 5.0


def read(home: str) -> dict[str, LocalLog]:
    """Return the log of each node that one of this user's launchd agents starts."""
    paths: dict[str, list[str]] = {}
    agents, error = _read_agents(os.path.join(home, AGENTS_FOLDER))
    for agent in agents:
        # launchd starts nothing from a malformed file either.
        with contextlib.suppress(ValueError, ExpatError, LookupError, TypeError, AttributeError):
            node, outputs = _parse_agent(agent)
            if node:
                paths.setdefault(node, []).extend(outputs)
    logs = {
        node: _read_in_time(list(dict.fromkeys(outputs)))._replace(is_running=_is_running(node))
        for node, outputs in paths.items()
    }
    return {**logs, UNKNOWN_NODE: LocalLog(error=error)} if error else logs


def _is_running(node: str) -> bool | None:
    """Return whether the node's orchestrator runs on this machine, or None if that is unknown."""
    try:
        listing = command.run(["ps", "-A", "-ww", "-o", "args="], READ_TIMEOUT)
    except OSError:
        return None
    for line in listing.output.splitlines():
        if command.is_listed_orchestrator(line) and invocation.parse_options(line.split())["node_id"] in (None, node):
            return True
    # Only a Mac runs launchd agents. Elsewhere, they may have been copied with a home directory.
    return False if listing.output and sys.platform == "darwin" else None


def _read_agents(folder: str) -> tuple[list[bytes], str | None]:
    """Return the content of each readable agent, and why another one could not be read."""
    agents, error = [], None
    try:
        names = fnmatch.filter(os.listdir(folder), AGENTS) if os.path.isdir(folder) else []
    except OSError as exc:
        return [], f"cannot look for its agent in {folder}: {exc.strerror}"
    for path in sorted(os.path.join(folder, name) for name in names):
        try:
            agents.append(_regular_file.read(path))
        except FileNotFoundError:
            continue
        except OSError as exc:
            error = f"cannot read {path}, which may name its log: {exc.strerror}"
    return agents, error


def _parse_agent(content: bytes) -> tuple[str | None, list[str]]:
    """Return the node's name, and the paths to which it may log."""
    agent = plistlib.loads(content)
    # One argument may be a whole command line for a shell.
    words = [word.strip("'\"") for argument in agent["ProgramArguments"] for word in argument.split()]
    node = invocation.parse_options(words)["node_id"] or agent.get("EnvironmentVariables", {}).get("RINGRIFT_NODE_ID")
    outputs = (agent.get("StandardOutPath"), USUAL_LOGS[0], agent.get("StandardErrorPath"))
    return node, [os.path.join(agent.get("WorkingDirectory", "/"), path) for path in outputs if path]


def _read_in_time(paths: t.Sequence[str]) -> LocalLog:
    results: queue.SimpleQueue[LocalLog] = queue.SimpleQueue()
    threading.Thread(target=lambda: results.put(_read_files(paths)), daemon=True).start()
    try:
        return results.get(timeout=READ_TIMEOUT)
    except queue.Empty:
        return LocalLog(time.time(), error=f"cannot read its log within {READ_TIMEOUT:g} s: {', '.join(paths)}")


def _read_files(paths: t.Sequence[str]) -> LocalLog:
    files, written_at = {}, {}
    error = None if any(map(os.path.exists, paths)) else f"its log does not exist: {', '.join(paths)}"
    for path in paths:
        try:
            modified = os.stat(path).st_mtime
            # An output may be /dev/null.
            if os.path.isfile(path):
                files[path], written_at[path] = _last_lines(path), modified
        except FileNotFoundError:
            continue
        except OSError as exc:
            error = f"cannot read its log {path}: {exc.strerror}"
    newest = max(written_at.values(), default=0.0)
    current = {path: lines for path, lines in files.items() if newest - written_at[path] <= STALE_SECONDS}
    return LocalLog(time.time(), current, error, written_at=written_at)


def _last_lines(path: str) -> list[str]:
    with open(path, "rb") as stream:
        start = stream.seek(max(0, os.fstat(stream.fileno()).st_size - LOG_BYTES))
        lines = stream.read(LOG_BYTES).decode("utf-8", "replace").splitlines()
    # A secret can't be recognized once the start of its line is cut off.
    return lines[1:] if start else lines
