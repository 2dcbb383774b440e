# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what the start script adds to the original command of RingRift's orchestrator. Pure.

The script runs that command with the managed options appended, and the command reads the managed variables last.
"""

import posixpath

from ...module_utils._generation import original_command
from ...module_utils._generation.entries import FileEntry, OrchestratorCommand
from ...module_utils._node.command import SERVICE_NAME
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import (
    CONSENSUS_VARIABLE,
    COORDINATOR_VARIABLE,
    HEALER_SWITCHES,
    NODE_ID_VARIABLE,
    PREFER_PUBLIC_VARIABLE,
    RAFT_VARIABLE,
    STATE_DIR_VARIABLE,
    SWIM_VARIABLE,
    TOKEN_FILE,
    TOKEN_FILE_VARIABLE,
    TOKEN_VARIABLE,
    VOTERS_VARIABLE,
)
from ...module_utils._ringrift.layout import SCRIPT
from .._base._node_plan import NodePlan
from .._facts import _facts, _features, _work_switches
from . import _adoption, _migrations, _original_startup, _paths, _ports
from ._types import NodeSettings, OriginalStartupSummary

# It records a wrong public address for later runs that can't probe it, such as one with a limit.
WRONG_ADDRESS_VARIABLE = "ORCHESTRATOR_WRONG_ADDRESS"
# These variables are kept once they are set. Without them, a node would lose its state or become a second leader.
PERSISTENT_VARIABLES = (CONSENSUS_VARIABLE, RAFT_VARIABLE, STATE_DIR_VARIABLE, _migrations.CORRECTED_VARIABLE)
_NO_ZOMBIE_CHECK = "--no-zombie-check"


def new_folder(settings: NodeSettings, observation: Observation) -> str | None:
    """Return the folder in which a node should run its command, or None to keep the current one."""
    path, running = settings["path"], observation["running"]
    script = next((argument for argument in running["argv"] if argument.endswith(posixpath.basename(SCRIPT))), None)
    current = observation["orchestrator"]["path"]
    if script:
        current = posixpath.dirname(posixpath.dirname(posixpath.join(running["directory"] or "/", script)))
    set_before = observation["written"]["environment"].get(original_command.FOLDER_VARIABLE)
    keeps_folder = "path" not in settings["asked"] or (path == current and set_before != current)
    return None if keeps_folder else path


def overridden_voters(settings: NodeSettings, observation: Observation) -> list[str]:
    """Return a warning if the hosts file overrides the voters in the node's original startup configuration."""
    if VOTERS_VARIABLE in settings["environment"]:
        return []
    mechanisms = [mechanism for mechanism in observation["start_mechanisms"] if mechanism["active"]]
    environments = [observation["running"]["environment"], *(mechanism["environment"] for mechanism in mechanisms)]
    voters = [variables.get(VOTERS_VARIABLE) for variables in environments]
    return [
        f"{VOTERS_VARIABLE}={value} is not kept: the hosts file says who votes, unless orchestrator_environment has it"
        for value in voters
        if value
    ][:1]


def environment(node_id: str, settings: NodeSettings, plan: NodePlan, observation: Observation) -> dict[str, str]:
    """Return the managed variables, without seeds. An empty value overrides the variable of the original command."""
    folder = new_folder(settings, observation)
    variables = {
        NODE_ID_VARIABLE: node_id,
        COORDINATOR_VARIABLE: "true" if plan["coordinator"] else "",
        # It would override the hosts file.
        VOTERS_VARIABLE: "",
        **{
            name: value
            for name, value in observation["written"]["environment"].items()
            if name in PERSISTENT_VARIABLES and value
        },
    }
    keeps_swim = SWIM_VARIABLE in _ports.kept(settings, observation)
    optional = {
        PREFER_PUBLIC_VARIABLE: "1" if plan["prefer_public"] else None,
        WRONG_ADDRESS_VARIABLE: plan["wrong_address"],
        CONSENSUS_VARIABLE: settings["consensus"],
        RAFT_VARIABLE: _ports.raft_switch(settings, plan, observation),
        original_command.PREFIX_VARIABLE: None if keeps_swim else f"{_paths.WITHOUT_SWIM}:",
        **dict.fromkeys(HEALER_SWITCHES, "0" if plan["coordinator"] and not settings["remote_healers"] else None),
        **_work_switches.desired(settings["autostart"], observation),
        original_command.PYTHON_VARIABLE: settings["python"] if "python" in settings["asked"] else None,
        "PYTHONPATH": folder,
        original_command.FOLDER_VARIABLE: folder,
        original_command.SCRIPT_VARIABLE: SCRIPT if folder else None,
    }
    variables.update((name, str(value)) for name, value in optional.items() if value)
    if settings["cluster_token"] or keeps_token(settings, observation):
        variables.update({TOKEN_FILE_VARIABLE: TOKEN_FILE, TOKEN_VARIABLE: ""})
    variables.update((name, str(value)) for name, value in settings["environment"].items())
    return variables


def keeps_token(settings: NodeSettings, observation: Observation) -> bool:
    """Return whether a run has given the node a token that this controller lacks, as a second controller does."""
    is_given = observation["written"]["environment"].get(TOKEN_FILE_VARIABLE) == TOKEN_FILE
    is_declared = settings["cluster_token"] or TOKEN_FILE_VARIABLE in settings["environment"]
    return is_given and not is_declared and _features.of(observation).requires_token


def arguments(
    settings: NodeSettings, observation: Observation, original: OriginalStartupSummary, advertise_port: int | None
) -> list[str]:
    """Return the arguments to add, apart from names, addresses, seeds and relays. They are the same in every run."""
    extra_args, running = settings["extra_args"], observation["running"]
    # If the orchestrator already runs with this check, the node has what the check needs.
    checks_now = bool(running["pid"]) and _NO_ZOMBIE_CHECK not in (running["argv"])
    can_check = checks_now or observation["tools"]["lsof"] is not False
    managed_options = {
        _NO_ZOMBIE_CHECK,
        *([_original_startup.ADVERTISE_PORT] if _migrations.runs_outdated_command(observation) else []),
    }
    options = {*set(original["options"]) - managed_options, *(str(word).partition("=")[0] for word in extra_args)}
    return [*_original_startup.planned_arguments(options, advertise_port, can_check), *extra_args]


def command(
    settings: NodeSettings, observation: Observation, original: OriginalStartupSummary, overridden: list[str]
) -> FileEntry:
    """Return the entry for the file with the original command. The node creates its content.

    `overridden` lists the options and variables that the start script sets.
    """
    path = _original_startup.default_ringrift_path(settings["path"], observation, settings["neighbours"])
    default_command: OrchestratorCommand = {
        "python": settings["python"],
        "script": SCRIPT,
        "arguments": ["--ringrift-path", original["ringrift_path"] or path],
        "directory": settings["path"],
    }
    return {
        "path": original_command.PATH,
        "command_of": {
            "service": SERVICE_NAME,
            "port": int(settings["port"]),
            "otherwise": default_command,
            "overridden": overridden,
            "user": _adoption.adopted_user(observation),
            # The leader's auto-deployer may start its own command there at any moment.
            "is_first_start": _facts.is_fresh(observation)
            and all(mechanism["kind"] == "environment_file" for mechanism in observation["start_mechanisms"]),
        },
        "owner": settings["user"],
    }
