# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize and correct what earlier releases have left on a node."""

import typing as t

from ...module_utils._generation import original_command
from ...module_utils._generation.entries import FileEntry
from ...module_utils._node import firewall
from ...module_utils._observation.schema import Observation
from .._facts._facts import file_digest, has_file
from . import _drop_in, _paths, _rendering, _saved_command


def files_to_correct(observation: Observation) -> list[str]:
    """Return the files that an earlier release wrote incorrectly. They are rewritten even if others are kept."""
    paths = [original_command.PATH] if _saved_command.needs_correction(observation) else []
    service = observation["service"]
    if service["has_harmful_stop"] and service["stop_commands"] and has_file(observation, _drop_in.DROP_IN_PATH):
        paths.append(_drop_in.DROP_IN_PATH)
    return paths


def awaits_restart(observation: Observation) -> bool:
    """Return whether a run of one of the first releases has written a unit that has never been started.

    Such a run always restarted the node next, so it must have been killed before that. Later releases also write
    files that can wait for the next start. Their generations have a prefix.
    """
    written = observation["written"]
    generation, files = written["generation"], written["files"]
    next_start = observation["next_start"]
    return bool(
        generation
        and "-" not in generation
        and observation["running"]["pid"]
        and files.get(_paths.UNIT)
        and next_start["location"] == _paths.UNIT
        and all(file_digest(observation, path) == sha256 for path, sha256 in files.items())
    )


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
