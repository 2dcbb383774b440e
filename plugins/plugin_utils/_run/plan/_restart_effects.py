# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict what a node's restart puts at risk: its jobs, and a start with files that have never run. Pure."""

import typing as t

from ....module_utils._generation import entries, service_digests
from ....module_utils._generation.untested import UntestedOptions
from ....module_utils._node import firewall
from ....module_utils._observation.schema import Observation
from ....module_utils._service import survival
from ....module_utils._starts.environment_files import is_true
from ..._desired import _desired_state, _pending, _rendering
from ..._facts._facts import has_file


def keeper_holds_jobs(observation: Observation, service_files: t.Mapping[str, str] | None) -> bool:
    """Return whether the keeper would hold the jobs during a restart.

    `service_files` has the digests of the service's files after the run, or is None if the service is replaced.
    """
    service, keeper = observation["service"], observation["service"]["keeper"]
    if not service["keeps_jobs"] or service_files is None:
        return False
    return keeper is None or survival.can_stay(keeper, service_files)


def planned_service_files(node: _desired_state.DesiredNode) -> dict[str, str] | None:
    """Return the digests of the service's files that a restart writes, or None if the service is replaced."""
    update = node.code_update if node.update_due else None
    if _changes_user(node) or (update and update.get("sets_environment_aside")):
        return None
    generation = (node.rewritten(node.plan) if node.files_are_current else node).generation
    contents: dict[str, bytes | None] = dict.fromkeys(generation["remove"])
    for entry in [*generation["files"], *node.secrets()]:
        is_whole_file = entry.get("content") is not None or entry.get("environment") is not None
        if (
            is_whole_file
            and service_digests.is_service_file(entry["path"])
            and not _rendering.has_deferred_content(entry)
        ):
            contents[entry["path"]] = entries.content_of(entry)
    return {path: service_digests.digest(path, content) for path, content in contents.items()}


def untested(node: _desired_state.DesiredNode, replaces_working_process: bool) -> UntestedOptions | None:
    """Return how the node's new files are held back until a start is watched, or None if they may take effect.

    Better seeds and relays may, and so may the first files of a node that keep its original settings.
    `replaces_working_process` is set if the node is connected, and needs a restart nevertheless.
    """
    running, generation = node.observation["running"], node.generation["generation"]
    in_use = running["generation"] if running["pid"] else node.observation["written"]["generation"]
    if in_use:
        is_new = generation != in_use
    else:
        is_new = bool(running["pid"]) and (replaces_working_process or bool(_pending.requested_changes(node)))
    if not (is_new or node.update_due):
        return None
    return {"stage": node.update_due or _restricts_service(node), "manual_restart": not node.settings["restart"]}


def _changes_user(node: _desired_state.DesiredNode) -> bool:
    return node.original_startup["user"] not in (None, node.settings["user"]) or (
        node.observation["running"]["user"] not in (None, node.settings["user"])
    )


def _restricts_service(node: _desired_state.DesiredNode) -> bool:
    """Return whether the service gets another user, a sandbox or a firewall, which no start script can undo."""
    settings, observation = node.settings, node.observation
    is_confined = node.systemd and settings["sandbox"] and settings["user"] != "root"
    gets_sandbox = bool(is_confined) and not is_true(observation["written"]["unit"].get("NoNewPrivileges") or "")
    return _changes_user(node) or gets_sandbox or (node.has_firewall and not has_file(observation, firewall.RULES_FILE))
