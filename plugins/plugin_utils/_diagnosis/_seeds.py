# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether nodes can join the cluster with the seeds that they dial or should dial. Pure."""

from __future__ import annotations

from ...module_utils._node import address as addresses
from ...module_utils._observation.shapes import Observation
from .._base._node_plan import NodePlan
from .._findings import _findings
from .._findings._findings import Finding
from .._plan._seeds import SEEDS_TRIED
from .._plan._shapes import ClusterPlan


def find(node: str, observation: Observation, planned: NodePlan | None) -> list[Finding]:
    """Whether the node can join with the seeds that it dials. `planned`: its part of the plan, if there is one yet."""
    found = []
    effective = observation["seeds"]["effective"]
    first = effective[:SEEDS_TRIED]
    tried = observation["candidates"]
    is_outside = planned is not None and planned["class"] == "outside"
    if effective and is_outside and all(addresses.is_overlay(item) for item in effective):
        found.append(_findings.make("SEEDS_OVERLAY_ONLY", node, [f"current seeds: {', '.join(first)}"]))
    elif effective and all(item in tried and not tried[item]["health"] for item in first):
        evidence = [tried[item]["error"] or f"{item}: no answer" for item in first]
        finding = _findings.make("SEEDS_UNREACHABLE", node, evidence)
        # If the plan has no other seeds, a run can't repair this.
        better = [item for item in (planned["peers"] if planned else []) if item not in first]
        remedy = "There are no better seeds. Check the node's firewall and routes, and those of its provider."
        dial = _findings.command_on_node(["curl", "-m", "3", f"http://{first[0]}/health"])
        found.append(finding if better else {**_findings.without_repair(finding), "remedy": remedy, "first": dial})
    updating = observation["orchestrator"]["self_updating"]
    if updating:
        evidence = [f"{item['location']}:{item['line']}: {item['command']}" for item in updating]
        found.append(_findings.make("SEEDS_NOT_LASTING", node, evidence))
    return found


def in_plan(plan: ClusterPlan) -> list[Finding]:
    """Classes of nodes for which there are too few seeds, and seeds that can't be used."""
    found = []
    for name, seeds in sorted(plan["seeds"].items()):
        if seeds["refused"]:
            found.append(_findings.make("SEEDS_REFUSED", None, [f"class {name}: {seeds['refused']}"]))
        for item in seeds["left_out"]:
            tried = f"; tried by {', '.join(item['tried_by'])}" if item["tried_by"] else ""
            # Pinned seeds that are unfit for another reason, such as NAT, are no finding.
            if item["cause"] in ("unreached", "not_member"):
                evidence = [f"class {name}: {item['address']}: {item['reason']}{tried}"]
                first = _findings.health_command(item["address"])
                found.append(_findings.make("SEED_DEAD", None, evidence, first=first))
    return found
