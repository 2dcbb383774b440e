# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the options that the operator sets with the running process. Pure."""

import typing as t

from ...module_utils._node import secrets
from ...module_utils._observation import process
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import CONSENSUS_VARIABLE, WORK_SWITCHES, is_switched_on
from .._facts import _work_switches
from ._types import NodeSettings

# Options that only take effect with the managed files.
NEED_MANAGED_FILES = ("firewall", "hosts_content", "restart_seconds", "stop_seconds")


def masked_start_options(settings: NodeSettings) -> tuple[dict[str, str], list[str]]:
    """Return the operator's variables and arguments as nodes report them, with secrets masked."""
    consensus = {CONSENSUS_VARIABLE: settings["consensus"]} if settings["consensus"] else {}
    variables = {name: str(value) for name, value in {**consensus, **settings["environment"]}.items()}
    return secrets.mask_secret_variables(variables), secrets.mask_arguments(
        [str(word) for word in settings["extra_args"]]
    )


def unmet_options(requested: t.Container[str], settings: NodeSettings, observation: Observation) -> list[str]:
    """Return the `requested` options that a process with the original startup configuration doesn't have.

    `requested` has the names of the options that the operator sets, without their prefix.
    """
    running, software = observation["running"], observation["orchestrator"]
    variables, arguments = masked_start_options(settings)
    has_variables = all(running["environment"].get(name) == value for name, value in variables.items())
    switches = _work_switches.of(observation)
    met = {
        "autostart": all(
            is_switched_on(switches.get(name)) == settings["autostart"]
            for name in set(WORK_SWITCHES).difference(variables)
        ),
        "cluster_token": process.fingerprint(settings["cluster_token"]) == observation["token"]["fingerprint"],
        "consensus": has_variables,
        "environment": has_variables,
        "extra_args": set(arguments) <= set(running["argv"]),
        "path": settings["path"] in (software["path"], running["directory"]),
        # The original startup configuration has no sandbox.
        "sandbox": not settings["sandbox"],
        "service_manager": settings["service_manager"] == observation["service"]["manager"],
        "python": "python" not in settings["asked"]
        or settings["python"] == (running["argv"][0] if running["argv"] else software["interpreter"]),
        "user": settings["user"] == running["user"],
        **dict.fromkeys(NEED_MANAGED_FILES, False),
    }
    return sorted(name for name, is_met in met.items() if name in requested and not is_met)
