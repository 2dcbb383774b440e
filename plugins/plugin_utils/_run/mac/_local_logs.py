# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the log of an orchestrator on the controller, and find its process. The operator's Mac often leads too."""

import os
import queue
import sys
import threading
import time
import typing as t

from ....module_utils._node import command
from ....module_utils._observation.orchestrator_log import LOG_BYTES
from ....module_utils._release.checkout import Checkout
from ....module_utils._release.layout import ReleaseError
from ....module_utils._ringrift.layout import USUAL_LOGS
from ....module_utils._starts import invocation
from ..._diagnosis._leader_log import UNKNOWN_NODE, LocalLog
from . import _agent_prefix, _local_agents

# A file that was last written this many seconds before another one belongs to an earlier process.
STALE_SECONDS = 600.0
# A log may be on a mount that hangs.
READ_TIMEOUT = 5.0


def read(home: str) -> dict[str, LocalLog]:
    """Return the log of each node that one of this user's launchd agents starts."""
    paths: dict[str, list[str]] = {}
    agents, error = _local_agents.read(home)
    for agent in agents:
        if agent.node:
            outputs = (agent.output, os.path.join(agent.folder, USUAL_LOGS[0]), agent.errors)
            paths.setdefault(agent.node, []).extend(filter(None, outputs))
    logs, watchdogs = {}, _local_agents.read(home, _local_agents.WATCHDOG)[0]
    for node, node_paths in paths.items():
        own = [agent for agent in agents if agent.node == node]
        lines = _command_lines()
        is_running = _is_running(node, lines)
        logs[node] = _read_in_time(list(dict.fromkeys(node_paths)))._replace(
            is_running=is_running,
            is_waiting=not is_running and node in map(_agent_prefix.checked_node, lines),
            next_version=None if is_running else next_version(own[0].service_folder),
            environments=[agent.environment for agent in own],
            switches={name: value for agent in own for name, value in _local_agents.work_switches(agent).items()},
            self_updates=[place for agent in (*own, *watchdogs) for place in _local_agents.self_updates(agent)],
        )
    return {**logs, UNKNOWN_NODE: LocalLog(error=error)} if error else logs


def next_version(folder: str) -> str | None:
    """Return the version text that the orchestrator in a folder reports after its next start."""
    try:
        return Checkout(folder).version_text()
    except ReleaseError:
        return None


def _command_lines() -> list[str]:
    try:
        return command.run(["ps", "-A", "-ww", "-o", "args="], READ_TIMEOUT).output.splitlines()
    except OSError:
        return []


def _is_running(node: str, lines: t.Sequence[str]) -> bool | None:
    """Return whether the node's orchestrator runs on this machine, or None if that is unknown."""
    for line in lines:
        if command.is_listed_orchestrator(line) and invocation.parse_options(line.split())["node_id"] in (None, node):
            return True
    # Only a Mac runs launchd agents. Elsewhere, they may have been copied with a home directory.
    return False if lines and sys.platform == "darwin" else None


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
