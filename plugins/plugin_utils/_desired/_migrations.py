# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize and correct what earlier releases have left on a node."""

import typing as t

from ...module_utils._generation.entries import FileEntry
from ...module_utils._generation.managed_files import SETTINGS
from ...module_utils._node import firewall
from ...module_utils._observation.schema import Observation
from ...module_utils._starts import managed_options
from .._facts._facts import file_digest, has_file
from . import _drop_in, _paths, _rendering

# Releases 1.4.0 to 5.0.0 set this variable when they corrected a saved command. It is part of the node's identity.
CORRECTED_VARIABLE = "ORCHESTRATOR_COMMAND_CORRECTED"


def has_outdated_startup(observation: Observation) -> bool:
    """Return whether the node starts with a command that a release before 1.4.0 has written in place of its own."""
    written = observation["written"]
    has_former_variables = written["files"].get(_paths.NODE_CONF) and not written["files"].get(SETTINGS)
    return bool(has_former_variables or written["command_has_our_options"])


def runs_outdated_command(observation: Observation) -> bool:
    """Return whether the process still has such a command below the managed options. Its port is not the operator's."""
    running = observation["running"]
    was_managed = running["generation"] and _paths.NODE_CONF in observation["written"]["files"]
    return bool(was_managed) and managed_options.extends_whole_command(" ".join(running["argv"]))


def files_to_correct(observation: Observation) -> list[str]:
    """Return the files that an earlier release wrote incorrectly. They are rewritten even if others are kept."""
    service = observation["service"]
    keeps_harmful_stop = service["has_harmful_stop"] and service["stop_commands"]
    return [_drop_in.DROP_IN_PATH] if keeps_harmful_stop and has_file(observation, _drop_in.DROP_IN_PATH) else []


def node_name_edit(name: str, observation: Observation) -> list[FileEntry]:
    """Return the edit that restores the node's name for RingRift's watchdogs, if an earlier release removed it."""
    if _paths.NODE_CONF not in observation["written"]["files"]:
        return []
    return [{"path": _paths.NODE_CONF, "at_end": f"NODE_ID={name}\n"}]


def has_rejected_firewall_rules(observation: Observation, rendered: t.Callable[[], list[FileEntry]]) -> bool:
    """Return whether the node has inactive rules from an earlier release. nft 1.1.2 rejects some of those."""
    if observation["firewall"]:
        return False
    rules = next(entry for entry in rendered() if entry["path"] == firewall.RULES_FILE)
    return file_digest(observation, firewall.RULES_FILE) != _rendering.digest_of(rules)
