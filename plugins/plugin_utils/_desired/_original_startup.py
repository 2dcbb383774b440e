# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which parts of a node's original startup configuration are kept, and which are replaced. Pure."""

import re
import typing as t

from ...module_utils._generation.entries import FileEntry
from ...module_utils._node.command import PIPELINE_SCRIPTS, SERVICE_NAME
from ...module_utils._node.secrets import MASK
from ...module_utils._observation.schema import NextStart, Observation, RunningOrchestrator, StartMechanism
from ...module_utils._ringrift.launch import COORDINATOR_VARIABLE
from ...module_utils._starts.environment_files import is_true
from ...module_utils._starts.mechanisms import precedence
from .._base._host import Host
from .._facts._facts import Observations
from ._types import OriginalStartupSummary, ProviderPathUsage

UNIT_FOLDER = "/etc/systemd/system/"
# Earlier releases kept the settings of a replaced unit here.
LEGACY_DROP_IN_PATH = f"{UNIT_FOLDER}{SERVICE_NAME}.service.d/50-ringrift-p2p-kept.conf"
ADVERTISE_PORT = "--advertise-port"
# The settings that the managed unit or its drop-in sets.
_MANAGED_UNIT_KEYS = re.compile(
    r"(Type|User|Group|WorkingDirectory|Restart.*|StartLimit.*|Timeout.*|Watchdog.*|KillMode|SendSIG.*|KillSignal|NotifyAccess"
    r"|Exec.*|PIDFile|RemainAfterExit|GuessMainPID|Description|Documentation|SourcePath)\Z"
)
# Cron files and units, which are replaced or disabled as a whole.
_NOT_EDITED = ("/etc/systemd/", "/run/", "/usr/lib/", "/lib/", "/etc/cron", "/var/spool/cron", "/proc/")
_SHELL_FILE = re.compile(r"(\.sh|/\.bashrc|/\.profile|/\.bash_profile|/rc\.local)\Z")


def read_original_startup(observation: Observation) -> OriginalStartupSummary:
    """Return the node's original startup configuration: that of the running process, or what would start next."""
    primary = min(
        (
            mechanism
            for mechanism in observation["start_mechanisms"]
            if mechanism["active"] and mechanism["arguments"] is not None and mechanism["kind"] != "process"
        ),
        key=lambda mechanism: precedence(mechanism["kind"], mechanism["name"], True, SERVICE_NAME),
        default=None,
    )
    arguments, environment = (primary["arguments"] or [], primary["environment"]) if primary else ([], {})
    running, current = observation["running"], _current_start(observation)
    if running["pid"]:
        arguments, environment = running["argv"] or arguments, {**environment, **running["environment"]}
    return {
        "environment": dict(environment),
        # The port that the collection adds is a single argument; see `planned_arguments`.
        "options": [
            argument.partition("=")[0] for argument in arguments if not argument.startswith(f"{ADVERTISE_PORT}=")
        ],
        "user": current["user"],
        "directory": current["directory"],
        "ringrift_path": current["ringrift_path"],
        "unit_settings": _unit_settings(primary) if primary else [],
    }


def _current_start(observation: Observation) -> RunningOrchestrator | NextStart:
    return observation["running"] if observation["running"]["pid"] else observation["next_start"]


def paths_in_use(hosts: t.Mapping[str, Host], observations: Observations) -> dict[str, ProviderPathUsage]:
    """Return how the nodes of each provider set --ringrift-path."""
    by_provider: dict[str, ProviderPathUsage] = {}
    for name, observation in observations.items():
        folder, ringrift_path = observation["orchestrator"]["path"], _current_start(observation)["ringrift_path"]
        if folder and ringrift_path:
            provider = hosts[name]["provider"]
            total, with_own_folder = by_provider.get(provider, ProviderPathUsage())
            by_provider[provider] = ProviderPathUsage(
                total + 1, with_own_folder + (ringrift_path.rstrip("/") == folder)
            )
    return by_provider


def default_ringrift_path(folder: str, observation: Observation, neighbours: ProviderPathUsage) -> str:
    """Return the --ringrift-path for a node whose original command doesn't set it.

    `folder` contains the node's orchestrator. Without this option, the software uses the parent of `ai-service`, where
    its jobs find their data. A node that has never run gets the same as most of its `neighbours` (see `paths_in_use`).
    """
    has_run = observation["running"]["pid"] or observation["next_start"]["kind"]
    if not has_run and 2 * neighbours.with_own_folder > neighbours.total:
        return folder
    return folder.removesuffix("/ai-service")


def _unit_settings(unit: StartMechanism) -> list[list[str]]:
    """Return the settings that the managed unit takes over from a unit with another name.

    Duplicates are removed. The last value of each key stays last, because systemd uses that one.
    """
    kept: list[list[str]] = []
    for setting in unit["unit_settings"]:
        section, key, value = setting
        is_excluded = section == "Install" or _MANAGED_UNIT_KEYS.match(key) or MASK in value
        last = next((earlier for earlier in reversed(kept) if earlier[:2] == [section, key]), None)
        if not is_excluded and setting != last:
            kept = [*(earlier for earlier in kept if earlier != setting), setting]
    return kept


def planned_arguments(existing: t.Collection[str], port: int | None, zombie_check: bool) -> list[str]:
    """Return the arguments that the start script adds, except those that are already `existing`.

    `port` is the port that other nodes dial. `zombie_check` is set if the node has `lsof`, without which that check
    crashes. The port is passed as one argument (`--advertise-port=1`), so that the next run can distinguish it from the
    operator's, which is two.
    """
    arguments = [] if zombie_check or "--no-zombie-check" in existing else ["--no-zombie-check"]
    return arguments + ([f"{ADVERTISE_PORT}={port}"] if port and ADVERTISE_PORT not in existing else [])


def disable_other_startups(
    observation: Observation,
    hooks: t.Sequence[str],
    hook: str,
    managed_paths: t.Container[str],
    coordinator: bool,
    keeps_unit: bool = False,
) -> tuple[list[FileEntry], list[str]]:
    """Return the edits, links and removals that leave the managed startup as the only one.

    - `hooks` lists the scripts that the container runs when it starts.
    - `hook` has the lines that start the managed service from such a script.
    - `managed_paths` has the paths of the collection's files.
    - `keeps_unit` keeps the node's original unit, its drop-ins and its environment files.

    Cron lines and watchdogs are paused instead. Managers of the training pipeline are never changed.
    """
    mechanisms = observation["start_mechanisms"]
    others = [mechanism for mechanism in mechanisms if mechanism["location"] not in managed_paths]
    # If the managed files are lost, these are the only way to start the orchestrator.
    fallbacks = {mechanism["location"] for mechanism in mechanisms if mechanism["alone"]}
    remove = [] if keeps_unit else _drop_ins_that_change_the_command(others)
    edits = _on_start_edits(others, hooks, hook, fallbacks)
    for path in [] if coordinator else _files_that_set_coordinator(observation, keeps_unit):
        if path in managed_paths or path in remove:
            continue
        if path in edits or (_SHELL_FILE.search(path) and path not in fallbacks):
            edits.setdefault(path, {"path": path, "on_start": True})["without"] = [COORDINATOR_VARIABLE]
        else:
            edits[path] = {"path": path, "disable_lines": [rf"^\s*(export\s+)?{COORDINATOR_VARIABLE}="]}
    return [edits[path] for path in sorted(edits)] + _unit_masks(others), remove


def _drop_ins_that_change_the_command(mechanisms: t.Iterable[StartMechanism]) -> list[str]:
    """Return the unit's drop-ins that change what it starts. Other drop-ins only tune it, so they are kept."""
    return sorted(
        {
            mechanism["location"]
            for mechanism in mechanisms
            if mechanism["kind"] == "drop_in"
            and mechanism["name"] == f"{SERVICE_NAME}.service"
            and mechanism["location"]
            and mechanism["location"].startswith(UNIT_FOLDER)
            and (mechanism["command"] or mechanism["environment"])
        }
    )


def _unit_masks(mechanisms: t.Iterable[StartMechanism]) -> list[FileEntry]:
    """Return the links that mask other units, so that they can't start an orchestrator."""
    units = {str(mechanism["name"]) for mechanism in mechanisms if mechanism["kind"] == "unit" and mechanism["active"]}
    return [
        {"path": UNIT_FOLDER + name, "link": "/dev/null"}
        for name in sorted(units - {f"{SERVICE_NAME}.service"})
        if not re.fullmatch(PIPELINE_SCRIPTS, name.rpartition(".")[0])
    ]


def _on_start_edits(
    mechanisms: t.Iterable[StartMechanism], hooks: t.Iterable[str], hook: str, fallbacks: t.Container[str | None]
) -> dict[str, FileEntry]:
    """Return the edit for each on-start script, after which it starts the managed service or no orchestrator."""
    scripts = [
        mechanism["location"]
        for mechanism in mechanisms
        if mechanism["kind"] == "on_start" and mechanism["active"] and mechanism["location"]
    ]
    edits: dict[str, FileEntry] = {path: {"path": path, "on_start": True} for path in scripts}
    edits.update((path, {"path": path, "on_start": True, "block": hook, "mode": "0755"}) for path in hooks)
    return {path: edit for path, edit in edits.items() if path not in fallbacks}


def _files_that_set_coordinator(observation: Observation, keeps_unit: bool) -> list[str]:
    """Return the editable files that make the node a coordinator."""
    read_by_units = {
        source["location"]
        for source in observation["start_mechanisms"]
        if source["kind"] == "environment_file" and source["name"]
    }
    paths = [source["location"] for source in observation["coordinator_environment"] if is_true(source["value"])]
    return [
        path
        for path in paths
        if path.startswith("/") and not path.startswith(_NOT_EDITED) and not (keeps_unit and path in read_by_units)
    ]
