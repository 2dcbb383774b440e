# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What our start adds to the node's own command of RingRift's software (`own_command`). Pure.

Our script runs that command with our options appended, and the command reads our variables last.
"""

from __future__ import annotations

import posixpath

from ...module_utils._generation import own_command
from ...module_utils._generation.entries import Command, Entry
from ...module_utils._node import secrets
from ...module_utils._node.command import SERVICE
from ...module_utils._observation.shapes import Observation
from ...module_utils._release.installed import SCRIPT
from ...module_utils._starts.found import COORDINATOR
from .._base._node_plan import NodePlan
from . import _adopted, _saved_command
from ._shapes import AdoptedStart, NodeSettings

STATE_DIR = "RINGRIFT_P2P_STATE_DIR"
# These variables stay once they are set. Without them, a node would lose its state, or become a second leader.
STAYING = ("RINGRIFT_CONSENSUS_MODE", "RINGRIFT_RAFT_ENABLED", STATE_DIR, _saved_command.CORRECTED)
_NO_ZOMBIE_CHECK = "--no-zombie-check"


def new_folder(settings: NodeSettings, observation: Observation) -> str | None:
    """Return the folder where the command of a node without a release should run, if it is not the present one."""
    path, running = settings["path"], observation["running"]
    script = next((word for word in running["argv"] if word.endswith(posixpath.basename(SCRIPT))), None)
    present = observation["orchestrator"]["path"]
    if script:
        present = posixpath.dirname(posixpath.dirname(posixpath.join(running["directory"] or "/", script)))
    set_before = observation["written"]["environment"].get(own_command.FOLDER)
    stays = "path" not in settings["asked"] or (path == present and set_before != present)
    return None if stays else path


def overridden_voters(settings: NodeSettings, observation: Observation) -> list[str]:
    """A sentence about the voters in the node's own start, if the hosts file overrides them."""
    if _adopted.VOTERS in settings["environment"]:
        return []
    mechanisms = [item for item in observation["start_mechanisms"] if item["active"]]
    environments = [observation["running"]["environment"], *(item["environment"] for item in mechanisms)]
    voters = [variables.get(_adopted.VOTERS) for variables in environments]
    return [
        f"{_adopted.VOTERS}={value} is not kept: the hosts file says who votes, unless orchestrator_environment has it"
        for value in voters
        if value
    ][:1]


def environment(
    node_id: str,
    settings: NodeSettings,
    plan: NodePlan,
    observation: Observation,
    *,
    folder: str | None,
    state_dir: str | None,
) -> dict[str, str]:
    """Return our variables, without seeds. An empty one removes the variable of the node's own start.

    `folder` and `state_dir` are None unless they change.
    """
    ours = {
        "RINGRIFT_NODE_ID": node_id,
        COORDINATOR: "true" if plan["coordinator"] else "",
        # It would override the hosts file.
        _adopted.VOTERS: "",
        **{name: value for name, value in observation["written"]["environment"].items() if name in STAYING and value},
    }
    wanted = {
        "RINGRIFT_PREFER_PUBLIC_IP": "1" if plan["prefer_public"] else None,
        "RINGRIFT_CONSENSUS_MODE": settings["consensus"],
        "RINGRIFT_RAFT_ENABLED": "false" if plan["without_raft"] else None,
        STATE_DIR: state_dir,
        own_command.PYTHON: settings["python"] if "python" in settings["asked"] else None,
        _saved_command.CORRECTED: "1" if _saved_command.needs_restart(observation) else None,
        "PYTHONPATH": folder,
        own_command.FOLDER: folder,
        own_command.SCRIPT: SCRIPT if folder else None,
    }
    ours.update((name, str(value)) for name, value in wanted.items() if value)
    if settings["cluster_token"]:
        ours.update(RINGRIFT_CLUSTER_AUTH_TOKEN_FILE=secrets.TOKEN_FILE, RINGRIFT_CLUSTER_AUTH_TOKEN="")
    ours.update((name, str(value)) for name, value in settings["environment"].items())
    return ours


def arguments(
    settings: NodeSettings, observation: Observation, adopted: AdoptedStart, advertise_port: int | None
) -> list[str]:
    """The arguments that are added, besides names, addresses, seeds and relays. They are the same in every run."""
    given, running = settings["extra_args"], observation["running"]
    # If the orchestrator runs with this check, the node has what it needs.
    checks_now = bool(running["pid"]) and _NO_ZOMBIE_CHECK not in (running["argv"])
    can_check = checks_now or observation["tools"]["lsof"] is not False
    ours = {_NO_ZOMBIE_CHECK, *([_adopted.ADVERTISE_PORT] if _saved_command.has_saved_port(observation) else [])}
    options = {*adopted["options"] - ours, *(str(word).partition("=")[0] for word in given)}
    return [*_adopted.planned_arguments(options, advertise_port, can_check), *given]


def command(settings: NodeSettings, observation: Observation, adopted: AdoptedStart, overridden: list[str]) -> Entry:
    """Return the file with the node's own command, which is made on the node.

    `overridden` are the names of the options and variables that our start sets.
    """
    path = _adopted.usual_path(settings["path"], observation, settings["neighbours"])
    otherwise: Command = {
        "python": settings["python"],
        "script": SCRIPT,
        "arguments": ["--ringrift-path", adopted["ringrift_path"] or path],
        "directory": settings["path"],
    }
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
