# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the commands that change a Mac. They only work on that Mac itself. Pure."""

import shlex

from .._base import _providers
from .._base._command import PlaybookCommand
from .._findings import _catalogue
from .._hosts_file._types import Cluster


def is_mac(name: str, cluster: Cluster) -> bool:
    """Return whether a node is a Mac, by its entry in the hosts file or else by its name."""
    host = cluster["hosts"].get(name)
    return (host["provider"] if host else _providers.from_host_name(name)) == "mac"


def restart(name: str) -> PlaybookCommand:
    """Return the command that starts or restarts the Mac's orchestrator in the role that the hosts file gives it."""
    return _catalogue.RESTART_NODE.limited_to(name)


def start(name: str) -> PlaybookCommand:
    """Return the command that starts the Mac's orchestrator, but leaves a stalled one alone."""
    return _catalogue.SETUP.limited_to(name)


def set_leader(name: str, leader: str) -> PlaybookCommand:
    """Return the command that makes the Mac `name` follow `leader`, or lead if it is `leader` itself."""
    return restart(name).with_variables(p2p_leader=leader)


def describe_waiting(name: str, leader: str) -> str:
    """Return why a Mac's agent starts no orchestrator, with the two commands that end the wait."""
    return (
        f"{name} waits, because {leader} has taken over. To lead again, run `{set_leader(name, name)}`. "
        f"To keep {leader}, run `{restart(name)}`."
    )


def update(name: str) -> PlaybookCommand:
    """Return the command that gives the Mac the nodes' commit."""
    return _catalogue.UPDATE.limited_to(name)


def folder_of(name: str, cluster: Cluster) -> str | None:
    """Return the orchestrator's folder on a node as a shell word, or None if the hosts file lacks it."""
    path = cluster["hosts"][name]["path"] if name in cluster["hosts"] else None
    return _path(path.rstrip("/").removesuffix("/ai-service") + "/ai-service") if path else None


def _path(path: str) -> str:
    return "~/" + shlex.quote(path[2:]) if path.startswith("~/") else shlex.quote(path)
