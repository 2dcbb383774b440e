# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the probes that gave no result, and withhold the repairs that depend on them. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._observation.schema import Observation
from .._findings import _catalogue, _findings
from .._findings._catalogue import Trait
from .._findings._findings import Finding
from .._observation._facts import NOT_REPORTED, Observations, health_route_fails

UNREADABLE_STORAGE = "The orchestrator's storage does not respond"
STORAGE_REMEDY = "Mount the folder in the evidence again, or repair its server. Until then, the orchestrator may hang."
UNKNOWN_CAUSE = "Check again first. The software of a voter could not be inspected, so the cause may be missing."


def find(node: str, observation: Observation) -> list[Finding]:
    """Return a finding that lists the node's failed probes."""
    errors = {name: error for name, error in observation["errors"].items() if error != NOT_REPORTED}
    if health_route_fails(observation):
        errors.setdefault("view", f"/health of {observation['health_error']}")
    evidence = [
        f"{name}: {error}" for name, error in sorted(errors.items(), key=lambda item: (item[0] != "disk", item))
    ]
    if errors.get("disk", "").startswith("/"):
        mounts = _findings.command_on_node(["cat", "/proc/mounts"])
        return [
            _findings.make(
                "PROBE_FAILED", node, evidence, summary=UNREADABLE_STORAGE, remedy=STORAGE_REMEDY, first=mounts
            )
        ]
    return [_findings.make("PROBE_FAILED", node, evidence)] if evidence else []


def without_blind_repairs(
    findings: t.Iterable[Finding], observed: Observations, voters: t.Iterable[str]
) -> list[Finding]:
    """Return the findings without restarts for a single leader, if a voter's settings, such as Raft, are unknown."""
    is_blind = any("orchestrator" in observed[name]["errors"] for name in voters if name in observed)
    symptoms = Trait.LEADERSHIP.codes & Trait.CONSEQUENCE.codes
    return [
        _findings.requiring_operator({**finding, "remedy": UNKNOWN_CAUSE}, _catalogue.DIAGNOSE)
        if is_blind and finding["code"] in symptoms and finding["repairable"]
        else finding
        for finding in findings
    ]
