# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a node with its desired state: what it lacks, and whether that can wait for its next start."""

import typing as t

from ...module_utils._node import firewall
from ...module_utils._ringrift.launch import HEALER_SWITCHES
from .._facts._facts import file_digest
from . import _firewall, _paths

if t.TYPE_CHECKING:
    from ._desired_state import DesiredNode


def requested_changes(node: DesiredNode) -> list[str]:
    """Return the requested changes that the node lacks. They are a reason to change even a connected node."""
    changes = ["update"] if node.update_due else []
    generation = node.observation["running"]["generation"]
    if generation is None:
        return changes + node.settings["unmet"]
    changes += ["corrections"] if node.files_to_correct else []
    # The managed files started it, and their identity covers everything that the process depends on.
    return changes + (["settings"] if generation != node.generation["generation"] else [])


def healers_to_switch_off(node: DesiredNode) -> list[str]:
    """Return the switches of the remote healers that the node's files turn off. Only a leader has any."""
    variables = node.environment()
    return [name for name in HEALER_SWITCHES if variables.get(name) == "0" and name not in node.settings["environment"]]


def lacks_healer_switches(node: DesiredNode) -> bool:
    """Return whether the node's managed files don't switch the remote healers as they should."""
    written, variables = node.observation["written"], node.environment()
    differs = any((written["environment"].get(name) or None) != variables.get(name) for name in HEALER_SWITCHES)
    return bool(written["generation"] and node.plan["coordinator"]) and differs


def files_may_wait(node: DesiredNode) -> bool:
    """Return whether new files can be written while the old process keeps running, for its next start.

    They can't if something other than the service would start it, or if the code changes, because jobs use it too.
    """
    running, service = node.observation["running"], node.observation["service"]
    belongs_to_service = any(
        candidate["pid"] == running["pid"] and candidate["service"] for candidate in node.observation["processes"]
    )
    has_managed_startup = service["manager"] == "systemd" or bool(running["generation"])
    return belongs_to_service and has_managed_startup and not node.update_due


def is_applied(node: DesiredNode) -> bool:
    """Return whether the node already has everything that affects its process."""
    target = node.generation["target"]
    return not node.update_due and all(
        file_digest(node.observation, path) == sha256
        for path, sha256 in target["files"].items()
        if path in _paths.MANAGED and path != firewall.MEMBERS_FILE
    )


def keeps_process(node: DesiredNode) -> bool:
    """Return whether a node's process has been started with this desired state, so that it needs no restart."""
    return node.files_are_current and node.observation["running"]["generation"] == node.generation["generation"]


def missing_firewall(node: DesiredNode) -> _firewall.InactiveFirewall | None:
    """Return why the requested firewall is not active."""
    return _firewall.why_inactive(node.settings, node.observation, node.generation["generation"])
