# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What our start adds to the node's own command of RingRift's software (`own_command`). Pure.

Our script runs that command with our options appended, and the command reads our variables last.
"""

from __future__ import annotations

import posixpath
import typing as t

from ...module_utils._generation import own_command
from ...module_utils._generation.entries import Command, Entry
from ...module_utils._node import secrets
from ...module_utils._node.command import SERVICE
from ...module_utils._release.installed import SCRIPT
from ...module_utils._starts import our_options
from ...module_utils._starts.found import COORDINATOR
from .._observation._facts import section
from . import _adopted, _saved_command

if t.TYPE_CHECKING:
    from ._wanted import Node

STATE_DIR = "RINGRIFT_P2P_STATE_DIR"
# These variables stay once they are set. Without them, a node would lose its state, or become a second leader.
STAYING = ("RINGRIFT_CONSENSUS_MODE", "RINGRIFT_RAFT_ENABLED", STATE_DIR, _saved_command.CORRECTED)
_NO_ZOMBIE_CHECK = "--no-zombie-check"


def _new_folder(node: Node) -> str | None:
    """The folder where the node's command should run, if it is not the present one."""
    if node.runs_release:
        return node.current
    path, running = node.settings["path"], section(node.observation, "running")
    script = next((word for word in running.get("argv") or [] if word.endswith(posixpath.basename(SCRIPT))), None)
    present = node.software.get("path")
    if script:
        present = posixpath.dirname(posixpath.dirname(posixpath.join(running.get("directory") or "/", script)))
    set_before = _written_environment(node).get(own_command.FOLDER)
    stays = "path" not in node.settings["asked"] or (path == present and set_before != present)
    return None if stays else path


def _written_environment(node: Node) -> t.Mapping[str, str]:
    """The variables that the newest generation added to the node's own start."""
    return section(section(node.observation, "written"), "environment")


def overridden_voters(node: Node) -> list[str]:
    """A sentence about the voters in the node's own start, if the hosts file overrides them."""
    if _adopted.VOTERS in node.settings["environment"]:
        return []
    mechanisms = [item for item in node.observation.get("start_mechanisms") or [] if item["active"]]
    starts = [section(node.observation, "running"), *mechanisms]
    voters = [section(item, "environment").get(_adopted.VOTERS) for item in starts]
    return [
        f"{_adopted.VOTERS}={value} is not kept: the hosts file says who votes, unless orchestrator_environment has it"
        for value in voters
        if value
    ][:1]


def environment(node: Node) -> dict[str, str]:
    """Our variables, without seeds. An empty one removes the variable of the node's own start."""
    settings, plan, folder = node.settings, node.plan, _new_folder(node)
    ours = {
        "RINGRIFT_NODE_ID": node.name,
        COORDINATOR: "true" if plan.get("coordinator") else "",
        # It would override the hosts file.
        _adopted.VOTERS: "",
        **{name: value for name, value in _written_environment(node).items() if name in STAYING and value},
    }
    wanted = {
        "RINGRIFT_PREFER_PUBLIC_IP": "1" if plan.get("prefer_public") else None,
        "RINGRIFT_CONSENSUS_MODE": settings["consensus"],
        "RINGRIFT_RAFT_ENABLED": "false" if plan.get("without_raft") else None,
        STATE_DIR: node.state_dir(),
        own_command.PYTHON: settings["python"] if "python" in settings["asked"] else None,
        _saved_command.CORRECTED: "1" if _saved_command.needs_restart(node) else None,
        "PYTHONPATH": folder,
        own_command.FOLDER: folder,
        own_command.SCRIPT: SCRIPT if folder else None,
    }
    ours.update((name, str(value)) for name, value in wanted.items() if value)
    if settings["cluster_token"]:
        ours.update(RINGRIFT_CLUSTER_AUTH_TOKEN_FILE=secrets.TOKEN_FILE, RINGRIFT_CLUSTER_AUTH_TOKEN="")
    ours.update((name, str(value)) for name, value in settings["environment"].items())
    return {name: value for name, value in ours.items() if name not in node.hidden_environment}


def arguments(node: Node) -> list[str]:
    """The arguments that are added, besides names, addresses, seeds and relays. They are the same in every run."""
    given, running = node.settings["extra_args"], section(node.observation, "running")
    # If the orchestrator runs with this check, the node has what it needs.
    checks_now = bool(running.get("pid")) and _NO_ZOMBIE_CHECK not in (running.get("argv") or [])
    can_check = checks_now or section(node.observation, "tools").get("lsof") is not False
    ours = {_NO_ZOMBIE_CHECK, *([_adopted.ADVERTISE_PORT] if _saved_command.has_saved_port(node) else [])}
    options = {*node.adopted["options"] - ours, *(str(word).partition("=")[0] for word in given)}
    return [*_adopted.planned_arguments(options, node.plan.get("advertise_port"), can_check), *given]


def command(node: Node) -> Entry:
    """The file with the node's own command. It is made on the node."""
    settings = node.settings
    path = _adopted.usual_path(settings["path"], node.observation, settings.get("neighbours") or ())
    otherwise: Command = {
        "python": settings["python"],
        "script": SCRIPT,
        "arguments": ["--ringrift-path", node.adopted["ringrift_path"] or path],
        "directory": settings["path"],
    }
    overridden = sorted({*our_options.names(arguments(node)), *environment(node)})
    return {
        "path": own_command.PATH,
        "command_of": {
            "service": SERVICE,
            "port": int(settings["port"]),
            "otherwise": otherwise,
            "overridden": overridden,
        },
        "owner": settings["user"],
    }
