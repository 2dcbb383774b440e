# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that nodes can join the cluster with their current or planned seeds.

All functions are pure.
"""

from __future__ import annotations

import typing as t

from ...module_utils._node import address as addresses
from ...module_utils._observation.schema import Observation
from .._base._host import Host
from .._base._node_plan import NodeClass, NodePlan
from .._findings import _findings
from .._findings._catalogue import Severity
from .._findings._findings import Finding
from .._plan import _reachability
from .._plan._seeds import MAX_SEEDS
from .._plan._types import ClusterPlan

_CLASS_LABELS: dict[NodeClass, str] = {"overlay": "nodes on Tailscale", "outside": "nodes without Tailscale"}


def find(node: str, observation: Observation, planned: NodePlan | None, connected: bool) -> list[Finding]:
    """Check that the node can join with its current seeds. `planned` is its part of the plan, if that exists yet."""
    findings = []
    effective = observation["seeds"]["effective"]
    dialled = effective[:MAX_SEEDS]
    probes = observation["candidates"]
    lacks_tailscale = planned is not None and planned["class"] == "outside"
    if effective and lacks_tailscale and all(addresses.is_tailscale(seed) for seed in effective):
        findings.append(_findings.make("SEEDS_OVERLAY_ONLY", node, [f"current seeds: {', '.join(dialled)}"]))
    elif effective and all(seed in probes and not probes[seed]["health"] for seed in dialled):
        evidence = [probes[seed]["error"] or f"{seed}: no response" for seed in dialled]
        # If the plan has no other seeds, a run can't repair this.
        better = [seed for seed in (planned["peers"] if planned else []) if seed not in dialled]
        # On a busy machine, all probes can time out although the node is connected through these seeds.
        may_be_slow = connected and not better and all("timed out" in line for line in evidence)
        finding = _findings.make("SEEDS_UNREACHABLE", node, evidence, severity="low" if may_be_slow else None)
        remedy = "There are no better seeds. Check the node's firewall and routes, and those of its provider."
        command = _findings.command_on_node(["curl", "-m", "3", f"http://{dialled[0]}/health"])
        findings.append(
            finding if better else {**_findings.without_repair(finding), "remedy": remedy, "first": command}
        )
    updating = observation["orchestrator"]["self_updating"]
    if updating:
        evidence = [f"{update['location']}:{update['line']}: {update['command']}" for update in updating]
        findings.append(_findings.make("SEEDS_NOT_LASTING", node, evidence))
    return findings


def check_plan(plan: ClusterPlan, missing: t.Iterable[Host]) -> list[Finding]:
    """Return findings for classes of nodes with too few seeds, and for seeds that can't be used.

    `missing` are the members that are not connected. That explains their dead seeds better than a wrong address does.
    """
    findings = []
    explained = {address for host in missing for address in _reachability.addresses(host)}
    for node_class, seeds in sorted(plan["seeds"].items()):
        if seeds["refused"]:
            findings.append(_findings.make("SEEDS_REFUSED", None, [f"{_CLASS_LABELS[node_class]}: {seeds['refused']}"]))
        for seed in seeds["left_out"]:
            tried = f"; tried by {', '.join(seed['tried_by'])}" if seed["tried_by"] else ""
            # Pinned seeds that are unfit for another reason, such as NAT, are not reported.
            if seed["cause"] in ("unreached", "not_member"):
                evidence = [f"{_CLASS_LABELS[node_class]}: {seed['address']}: {seed['reason']}{tried}"]
                first = _findings.health_command(seed["address"])
                severity: Severity | None = "low" if seed["address"] in explained else None
                findings.append(_findings.make("SEED_DEAD", None, evidence, severity=severity, first=first))
    return findings
