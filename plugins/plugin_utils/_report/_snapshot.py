# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the status of nodes and quorum from a report, including those of earlier releases. Pure."""

import typing as t

from .._facts._status import HealthStatus
from .._records._types import ClusterSnapshot, NodeSummary

Connection = t.Literal["connected", "disconnected", "unknown", "only trains"]
_CONNECTIONS: dict[HealthStatus, Connection] = {"ok": "connected", "failed": "disconnected", "unknown": "unknown"}


def has_cluster(snapshot: ClusterSnapshot) -> bool:
    """Return False if the machines only train, so that no leader, voter or connection applies."""
    return snapshot.get("has_cluster", True)


def quorum_status(snapshot: ClusterSnapshot) -> HealthStatus:
    """Return the status of quorum. Reports of earlier releases have none."""
    return snapshot["quorum"].get("status") or ("ok" if snapshot["quorum"]["ok"] else "failed")


def node_status(node: NodeSummary) -> HealthStatus:
    """Return the status of a node. Reports of earlier releases have none."""
    return node.get("status") or ("ok" if node["connected"] else "failed")


def connection(node: NodeSummary) -> Connection:
    """Return what a page calls a node's connection. A machine that only trains is not meant to have one."""
    return "only trains" if "ONLY_TRAINS" in node["findings"] else _CONNECTIONS[node_status(node)]


def disconnected(snapshot: ClusterSnapshot) -> int:
    """Return how many of the expected nodes are proven to be disconnected."""
    return snapshot["expected"] - snapshot["connected"] - len(snapshot.get("unknown", ()))


def missing_nodes(snapshot: ClusterSnapshot) -> list[str]:
    """Return the expected nodes that are disconnected, or not known to be connected."""
    if not has_cluster(snapshot):
        return []
    return [
        name
        for name, node in snapshot["nodes"].items()
        if not node["connected"] and {"MAINTENANCE", "ONLY_TRAINS"}.isdisjoint(node["findings"])
    ]


def leader_is_unknown(snapshot: ClusterSnapshot) -> bool:
    """Return whether failed probes, and not a disagreement, are the reason that no leader is confirmed."""
    unverified = quorum_status(snapshot) == "unknown" or snapshot["leader"] in snapshot.get("unknown", ())
    return (unverified or not snapshot.get("evaluated", True)) and not snapshot["leader_agreed"]


def checked_none(snapshot: ClusterSnapshot) -> bool:
    """Return whether nothing is known about the cluster, because every attempt to check a node failed."""
    codes = {finding["code"] for finding in snapshot["findings"]}
    if "CONTROLLER_OFFLINE" in codes:
        return True
    any_checked = any("failed_probes" in node for node in snapshot["nodes"].values())
    return "UNREACHABLE" in codes and not (any_checked or snapshot["connected"] or disconnected(snapshot))


def is_cut_off(snapshot: ClusterSnapshot) -> bool:
    """Return whether the controller is the likely reason that no node was checked. A lone machine may just be gone."""
    is_offline = any(finding["code"] == "CONTROLLER_OFFLINE" for finding in snapshot["findings"])
    return checked_none(snapshot) and (has_cluster(snapshot) or is_offline)


def has_never_started(snapshot: ClusterSnapshot) -> bool:
    """Return whether all machines that were checked are new. One that has lost its checkout only looks like that."""
    are_new = [node["vitals"].get("is_new") for node in snapshot["nodes"].values() if "vitals" in node]
    has_lost = any(item["cause_name"] == "NO_ORCHESTRATOR.voter" for item in snapshot["findings"])
    voters = [node for node in snapshot["nodes"].values() if node.get("voter") and "vitals" in node]
    # Only an unmanaged leader may run before the others.
    return bool(voters) and all(are_new) and snapshot["connected"] <= 1 and not has_lost
