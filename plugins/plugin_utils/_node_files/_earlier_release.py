# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node that an earlier release has set up runs as it should. Pure.

Earlier releases wrote other files for the same settings. So the running process is compared with what the operator, the
hosts file and the plan ask for. Everything else stays until the node is restarted for another reason.
"""

from __future__ import annotations

import typing as t

from ...module_utils._generation import entries
from ...module_utils._node import firewall
from ...module_utils._starts import invocation, our_options
from ...module_utils._starts.environment import is_true
from .._observation._facts import section
from . import _adopted, _paths, _requested, _saved_command

if t.TYPE_CHECKING:
    from ._wanted import Node

# Options that always have to be right. The others only matter if the operator changed them, because earlier releases
# had other defaults.
ALWAYS = ("node_id", "port", "source")


def differences(node: Node) -> list[str]:
    """The options that the running process doesn't have as they should be."""
    relevant = {*node.settings["asked"], *ALWAYS}
    found = [name for name, differs in _differences_of_start(node).items() if differs and name in relevant]
    return found + [name for name, differs in _differences_of_content(node).items() if differs]


def _differences_of_start(node: Node) -> dict[str, bool]:
    """How the process was started."""
    settings, running, unit = node.settings, node.observation["running"], node.observation["written"]["unit"]
    options = invocation.options(running["argv"])
    paths = (node.software.get("path"), node.software.get("folder"), running["directory"], running["ringrift_path"])
    confined = bool(settings["sandbox"]) and (node.embedded or settings["user"] != "root")

    def unit_differs(setting: str, value: object) -> bool:
        return setting in unit and unit[setting] != str(value)

    return {
        "node_id": options["node_id"] != node.name,
        "port": options["port"] != int(settings["port"]),
        "source": node.embedded != (node.software.get("kind") == "embedded"),
        "path": settings["path"] not in paths,
        "user": running["user"] != settings["user"],
        "python": running["argv"][:1] != [settings["python"]],
        "sandbox": bool(unit) and is_true(unit.get("NoNewPrivileges") or "") != confined,
        "restart_seconds": unit_differs("RestartSec", settings["restart_seconds"]),
        "stop_seconds": unit_differs("TimeoutStopSec", settings["stop_seconds"]),
        "watchdog_seconds": unit_differs("WatchdogSec", settings["watchdog_seconds"]),
    }


def _written_files(node: Node) -> list[str]:
    return [path for path, digest in node.observation["written"]["files"].items() if digest]


def _has_removed_arguments(node: Node) -> bool:
    """Return whether the process has an extra argument that the operator has removed since."""
    parts = _saved_command.running_parts(node)
    planned = {*our_options.PLANNED, _adopted.ADVERTISE_PORT, "--no-zombie-check"}
    return bool(parts and our_options.names(parts.added) - planned - our_options.names(node.settings["extra_args"]))


def _advertised_port_differs(node: Node) -> bool:
    """Return whether the port that we advertise for the process has been changed, added or removed."""
    running = node.observation["running"]
    current, desired = (
        [word for word in map(str, words) if word.startswith(f"{_adopted.ADVERTISE_PORT}=")]
        for words in (running["argv"], node.start()["arguments"])
    )
    # The first releases, whose generations have no kind, did not always pass the port. That alone is no change.
    return current != desired and bool(current or "-" in running["generation"])


def _differences_of_content(node: Node) -> dict[str, bool]:
    """What the process was given, and the files that it reads."""
    settings, observation = node.settings, node.observation
    running, files = observation["running"], observation["files"]
    (variables, arguments), environment = _requested.given_start(settings), running["environment"]
    address = node.plan.get("advertise_host")
    voters = section(observation, "view").get("voter_node_ids") or []
    return {
        "extra_args": not set(arguments) <= set(running["argv"]) or _has_removed_arguments(node),
        "advertise_port": _advertised_port_differs(node),
        "secret_environment": not (node.systemd or node.hidden_environment) and _paths.SECRETS in _written_files(node),
        # Nodes only report variables with these prefixes.
        "environment": any(environment.get(name, value) != value for name, value in variables.items())
        or any(name.startswith(("RINGRIFT_", "P2P_")) and name not in environment for name in variables),
        "advertise_host": bool(address) and "--advertise-host" in running["argv"] and address not in running["argv"],
        "voters": not node.embedded and bool(voters) and {*(node.plan.get("voters") or voters)} != {*voters},
        "firewall": node.has_firewall != bool(section(files, firewall.RULES).get("exists")),
        "secrets": any(
            section(files, item["path"]).get("sha256") != entries.digest(entries.content_of(item))
            for item in node.secrets()
            # The first release did not keep private variables in a file of their own.
            if "secret" in item or (item["environment"] and section(files, item["path"]).get("exists"))
        ),
    }
