# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the reasons to skip a node that apply to every kind of node."""

from __future__ import annotations

import typing as t

from ...module_utils._observation.schema import STARTUP_PROBES
from .._hosts_file import _host_entry
from . import _adoption

if t.TYPE_CHECKING:
    from ._desired_state import DesiredNode


def common(node: DesiredNode) -> list[str]:
    """Return why the node is skipped, one sentence for each reason."""
    path_error = _host_entry.validate_path(node.settings["path"])
    reasons = [f"its path {path_error}"] if path_error else []
    errors = node.observation["errors"]
    failed_probes = "; ".join(f"{probe}: {errors[probe]}" for probe in STARTUP_PROBES if probe in errors)
    if failed_probes:
        reasons.append(f"it is unknown how its orchestrator runs, because a probe failed ({failed_probes}); run again")
    has_secrets = bool(node.settings["cluster_token"] or node.secret_environment)
    if reason := _adoption.refusal(node.settings, node.observation, has_secrets):
        reasons.append(reason)
    if node.update_refusal:
        reasons.append(f"its code can't be updated: {node.update_refusal}")
    if reason := _local_changes_refusal(node):
        reasons.append(reason)
    return reasons


def _local_changes_refusal(node: DesiredNode) -> str | None:
    """Return a refusal if a deployment would replace code that was, or may have been, changed on the node."""
    if not node.deployment or node.settings["local_changes"] != "report":
        return None
    release = node.deployment["release"]
    if node.software["release"] == release and node.current_folder == node.current:
        return None
    alternatives = (
        "or deploy anyway with orchestrator_local_changes=leave, or keep the node's code with "
        "orchestrator_source=present"
    )
    if node.software["dirty"]:
        changed = ", ".join(node.software["changes"])
        return (
            f"tracked files below {node.current_folder} are changed on the node ({changed}), and {release} would "
            f"run without these changes: commit them to the deployed source, {alternatives}"
        )
    error = node.observation["errors"].get("orchestrator")
    if error and node.software["dirty"] is None:
        return (
            f"it is unknown whether files below {node.current_folder} are changed on the node, because a probe "
            f"failed ({error}): run again, {alternatives}"
        )
    return None
