# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Other programs that start or kill orchestrators. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._observation.shapes import Observation
from .._findings import _findings
from .._findings._findings import Finding
from .._observation._facts import Known


def find(node: str, observation: Observation) -> list[Finding]:
    """The programs on the node itself."""
    found = []
    for rival in observation.get("rivals") or []:
        line = f":{rival['line']}" if rival.get("line") else ""
        evidence = [f"{rival.get('kind')} {rival.get('name')}, defined in {rival.get('location')}{line}"]
        if rival.get("replaced"):
            evidence[0] += "; ours replaces it"
        if rival.get("kind") == "pipeline":
            found.append(_findings.make("PIPELINE_MANAGER", node, evidence))
        elif rival.get("active", True):
            found.append(_active(node, rival, evidence))
    return found


def _active(node: str, rival: Known, evidence: t.Sequence[str]) -> Finding:
    if "/.config/systemd/user/" not in str(rival.get("location")):
        return _findings.make("RIVAL_MANAGER", node, evidence)
    command = f"systemctl --user disable --now {rival.get('name')}"
    remedy = f"A user's own systemd runs it, which no run controls. As that user, run `{command}`, then run again."
    return _findings.without_repair(_findings.make("RIVAL_MANAGER", node, evidence, remedy=remedy, first=command))
