# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the probes that gave no result, and withhold the repairs that depend on them. Pure."""

import typing as t

from ....module_utils._cluster import api
from ..._facts._facts import NOT_REPORTED, health_route_fails
from ..._findings import _findings
from ..._findings._catalogue import Cause, Trait
from ..._findings._findings import Finding
from .._view import ClusterView, NodeView, for_each_node


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report the node's failed probes."""
    errors = {name: error for name, error in node.observation["errors"].items() if error != NOT_REPORTED}
    if health_route_fails(node.observation):
        errors.setdefault("view", f"{api.HEALTH} of {node.observation['health_error']}")
    evidence = [f"{name}: {errors[name]}" for name in sorted(errors, key=lambda name: (name != "disk", name))]
    # The probe of the disk names the folder that does not respond.
    cause: Cause = "PROBE_FAILED.storage_hangs" if errors.get("disk", "").startswith("/") else "PROBE_FAILED.no_result"
    if evidence:
        yield _findings.make(cause, node.name, evidence)


def without_blind_repairs(findings: t.Iterable[Finding], view: ClusterView) -> list[Finding]:
    """Return the findings without restarts for a single leader, if a voter's settings, such as Raft, are unknown."""
    is_blind = any("orchestrator" in view.observed[name]["errors"] for name in view.voters if name in view.observed)
    symptoms = Trait.LEADERSHIP.codes & Trait.CONSEQUENCE.codes
    return [
        _findings.with_obstacle(finding, "cause_unknown")
        if is_blind and finding["code"] in symptoms and finding["repairable"]
        else finding
        for finding in findings
    ]
