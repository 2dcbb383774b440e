# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the operator wants of a node, and what can wait for its next start. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._node import secrets
from ...module_utils._observation import process
from .._observation._facts import Known, section

if t.TYPE_CHECKING:
    from ._wanted import Node

# Options that only take effect with our files.
OF_OUR_FILES = ("firewall", "hosts_content", "restart_seconds", "stop_seconds", "watchdog_seconds")


def given_start(settings: Known) -> tuple[dict[str, str], list[str]]:
    """The operator's variables and arguments as nodes report them, without secrets."""
    consensus = {"RINGRIFT_CONSENSUS_MODE": settings["consensus"]} if settings["consensus"] else {}
    variables = {name: str(value) for name, value in {**consensus, **settings["environment"]}.items()}
    return secrets.without_secrets(variables), secrets.arguments([str(word) for word in settings["extra_args"]])


def unmet_options(given: t.Container[str], settings: Known, observation: Known) -> list[str]:
    """The options that the operator gives and the running process doesn't have, if the node's own start started it.

    `given`: the names of these options, without their prefix.
    """
    running, software = observation["running"], observation["orchestrator"]
    variables, arguments = given_start(settings)
    has_variables = all(running["environment"].get(name) == value for name, value in variables.items())
    met = {
        "source": settings["source"] in ("present", software["kind"]),
        "cluster_token": process.fingerprint(settings["cluster_token"]) == observation["token"]["fingerprint"],
        "consensus": has_variables,
        "environment": has_variables,
        "extra_args": set(arguments) <= set(running["argv"]),
        "path": settings["path"] in (software["path"], software["folder"], running["directory"]),
        # The node's own start has no sandbox.
        "sandbox": not settings["sandbox"],
        "service_manager": settings["service_manager"] == section(observation, "service").get("manager"),
        "python": settings["python"] in (running["argv"][:1] or [software["interpreter"]]),
        "user": settings["user"] == running["user"],
        **dict.fromkeys(OF_OUR_FILES, False),
    }
    return sorted(name for name, is_met in met.items() if name in given and not is_met)


def requested_changes(node: Node) -> list[str]:
    """What the operator wants and the node doesn't have yet. This is a reason to change it even if it is connected."""
    found = ["update"] if node.code_update.get("due") else []
    if node.deployment and node.deployment.get("release") != node.software.get("release"):
        found.append("source")
    generation = section(node.observation, "running").get("generation")
    if generation is None:
        # Nodes with another token would not admit those that get this one.
        token = process.fingerprint((node.settings["cluster_token"] or "").partition("\n")[0])
        lacks_token = node.embedded and token not in (None, section(node.observation, "token").get("fingerprint"))
        found += ["restart"] * node.awaits_restart()
        return found + node.settings["unmet"] + ["cluster_token"] * lacks_token
    found += ["corrections"] if node.files_to_correct() else []
    # Our files started it, and their identity covers everything that the process depends on.
    return found + (["settings"] if generation != node.generation["generation"] else [])


def may_wait(node: Node) -> bool:
    """Whether new files can be on the node while its old process continues, because its next start will use them all.

    This is not so if something else than the service would start it, or if the code changes, which jobs use, too.
    """
    running, service = section(node.observation, "running"), section(node.observation, "service")
    is_of_service = any(
        item["pid"] == running.get("pid") and item["service"] for item in node.observation.get("processes") or []
    )
    return bool(
        is_of_service
        and (service.get("manager") == "systemd" or running.get("generation"))
        and not (node.code_update.get("due") or node.deployment)
    )
