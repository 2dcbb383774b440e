# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a node that an earlier release has set up already runs as desired. Pure.

Earlier releases wrote different files for the same settings. So the running process is compared with what the operator,
the hosts file and the plan require. Everything else is kept until the node is restarted for another reason.
"""

from ...module_utils._generation import entries
from ...module_utils._generation.entries import FileEntry
from ...module_utils._node import firewall
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import VARIABLE_PREFIXES
from ...module_utils._starts import invocation, managed_options
from ...module_utils._starts.environment_files import is_true
from .._facts import _failure_detector
from .._facts._facts import file_digest, has_file, process_age, reported_voters
from . import _original_startup, _paths, _requested_options, _saved_command
from ._rendering import Layout

# These options must always match. The others only matter if the operator has changed them, because earlier releases had
# different defaults.
ALWAYS_COMPARED = ("node_id", "port")
# A process that has run for this many seconds has survived its start.
STARTUP_SECONDS = 60.0


def runs_with(generation: str | None, observation: Observation) -> bool:
    """Return whether a process shows that the files of a generation work. A new one in a crash loop does not."""
    age = process_age(observation)
    is_new = age is not None and age < STARTUP_SECONDS
    has_crashed = is_new and _failure_detector.is_recovering_from_crash(observation)
    return observation["running"]["generation"] == generation and not has_crashed


def differences(desired: Layout, secrets: list[FileEntry], observation: Observation) -> list[str]:
    """Return the options in which the running process differs from the desired files and `secrets`."""
    relevant = {*desired.settings["asked"], *ALWAYS_COMPARED}
    startup_options = [
        name for name, differs in _startup_differences(desired, observation).items() if differs and name in relevant
    ]
    return startup_options + [
        name for name, differs in _configuration_differences(desired, secrets, observation).items() if differs
    ]


def _startup_differences(desired: Layout, observation: Observation) -> dict[str, bool]:
    """Return for each option that affects how the process is started whether it differs."""
    settings, running, unit = desired.settings, observation["running"], observation["written"]["unit"]
    options = invocation.parse_options(running["argv"])
    paths = (
        observation["orchestrator"]["path"],
        observation["orchestrator"]["folder"],
        running["directory"],
        running["ringrift_path"],
    )
    confined = bool(settings["sandbox"]) and settings["user"] != "root"

    def unit_differs(setting: str, value: object) -> bool:
        return setting in unit and unit[setting] != str(value)

    return {
        "node_id": options["node_id"] != desired.name,
        "port": options["port"] != int(settings["port"]),
        "path": settings["path"] not in paths,
        "user": running["user"] != settings["user"],
        "python": running["argv"][:1] != [settings["python"]],
        "sandbox": bool(unit) and is_true(unit.get("NoNewPrivileges") or "") != confined,
        "restart_seconds": unit_differs("RestartSec", settings["restart_seconds"]),
        "stop_seconds": unit_differs("TimeoutStopSec", settings["stop_seconds"]),
    }


def _has_removed_arguments(desired: Layout, observation: Observation) -> bool:
    """Return whether the process has an extra argument that the operator has removed since."""
    parts = _saved_command.running_parts(observation)
    planned = {*managed_options.PLANNED_OPTIONS, _original_startup.ADVERTISE_PORT, "--no-zombie-check"}
    return bool(
        parts
        and managed_options.option_names(parts.added)
        - planned
        - managed_options.option_names(desired.settings["extra_args"])
    )


def _advertised_port_differs(desired: Layout, observation: Observation) -> bool:
    """Return whether the port that the collection advertises for the process has been changed, added or removed."""
    running = observation["running"]
    current, planned = (
        [word for word in map(str, words) if word.startswith(f"{_original_startup.ADVERTISE_PORT}=")]
        for words in (running["argv"], desired.arguments)
    )
    # The first releases, whose generations have no prefix, did not always pass the port. That alone is not a change.
    return current != planned and bool(current or "-" in (running["generation"] or ""))


def _configuration_differences(desired: Layout, secrets: list[FileEntry], observation: Observation) -> dict[str, bool]:
    """Return for each of the process's arguments, variables and files whether it differs."""
    settings = desired.settings
    running = observation["running"]
    (variables, arguments), environment = _requested_options.masked_start_options(settings), running["environment"]
    address = desired.plan["advertise_host"]
    voters = reported_voters(observation)
    keeps_secrets_file = settings["service_manager"] == "systemd" or desired.has_secret_variables
    return {
        "extra_args": not set(arguments) <= set(running["argv"]) or _has_removed_arguments(desired, observation),
        "advertise_port": _advertised_port_differs(desired, observation),
        "secret_environment": not keeps_secrets_file and bool(observation["written"]["files"].get(_paths.SECRETS)),
        # Nodes only report variables with these prefixes.
        "environment": any(environment.get(name, value) != value for name, value in variables.items())
        or any(name.startswith(VARIABLE_PREFIXES) and name not in environment for name in variables),
        "advertise_host": bool(address) and "--advertise-host" in running["argv"] and address not in running["argv"],
        "voters": bool(voters) and {*(desired.plan["voters"] or voters)} != {*voters},
        "firewall": desired.has_firewall != has_file(observation, firewall.RULES_FILE),
        "secrets": any(
            file_digest(observation, _paths.FORMER_TOKEN if "secret" in entry else entry["path"])
            != entries.digest(entries.content_of(entry))
            for entry in secrets
            # The first release did not keep secret variables in a separate file.
            if "secret" in entry or (entry["environment"] and has_file(observation, entry["path"]))
        ),
    }
