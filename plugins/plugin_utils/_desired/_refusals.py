# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the reasons to skip a node that apply to every kind of node."""

from ...module_utils._observation.schema import STARTUP_PROBES, Observation
from .._hosts_file import _host_entry
from . import _adoption, _firewall
from ._types import NodeSettings


def common(settings: NodeSettings, observation: Observation, has_secrets: bool) -> list[str]:
    """Return why the node is skipped, one sentence for each reason."""
    path_error = _host_entry.validate_path(settings["path"])
    reasons = [f"its path {path_error}"] if path_error else []
    errors = observation["errors"]
    failed_probes = "; ".join(f"{probe}: {errors[probe]}" for probe in STARTUP_PROBES if probe in errors)
    if failed_probes:
        reasons.append(f"it is unknown how its orchestrator runs, because a probe failed ({failed_probes}); run again")
    if reason := _adoption.refusal(settings, observation, has_secrets):
        reasons.append(reason)
    if _firewall.is_useless(settings, observation):
        reasons.append(_firewall.USELESS)
    update = settings["update_to"]
    if update and update["refusal"]:
        reasons.append(f"its code can't be updated: {update['refusal']}")
    return reasons
