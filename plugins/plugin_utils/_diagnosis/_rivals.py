# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Other programs that start or kill orchestrators. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._observation.shapes import Observation, Rival
from .._findings import _findings
from .._findings._findings import Finding


def find(node: str, observation: Observation) -> list[Finding]:
    """The programs on the node itself."""
    found = []
    for rival in observation["rivals"]:
        line = f":{rival['line']}" if rival["line"] else ""
        evidence = [f"{rival['kind']} {rival['name']}, defined in {rival['location']}{line}"]
        if rival["replaced"]:
            evidence[0] += "; ours replaces it"
        if rival["kind"] == "pipeline":
            found.append(_findings.make("PIPELINE_MANAGER", node, evidence))
        elif rival["active"]:
            found.append(_active(node, rival, evidence))
    return found


def _active(node: str, rival: Rival, evidence: t.Sequence[str]) -> Finding:
    if "/.config/systemd/user/" not in str(rival["location"]):
        return _findings.make("RIVAL_MANAGER", node, evidence)
    command = f"systemctl --user disable --now {rival['name']}"
    remedy = f"A user's own systemd runs it, which no run controls. As that user, run `{command}`, then run again."
    return _findings.without_repair(_findings.make("RIVAL_MANAGER", node, evidence, remedy=remedy, first=command))
