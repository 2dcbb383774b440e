# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a check has seen that a problem is gone. Pure.

A finding that is missing from a report is not necessarily resolved: its node may be unreachable or outside the limit,
its probe may have failed, or a worse finding may have replaced it. Alerts, the history and the report pages all use
`is_resolved`.
"""

from __future__ import annotations

import typing as t

from .._base import _providers
from . import _snapshot
from ._types import ClusterSnapshot, NodeSummary, Report

# Alerts that are not findings: quorum is lost, no node could be reached, the check could not run.
QUORUM_LOST, NO_NODE_REACHED, CHECK_FAILED = "NO_MAJORITY", "NO_NODE", "NO_LOOK"

# A node with one of these was not checked at all.
NO_ACCESS_CODES = frozenset({"UNREACHABLE", "OBSERVATION_INVALID", "MACHINE_GONE"})
# One of these replaces all other findings of its node.
SKIPPED_CODES = frozenset({"MAINTENANCE", "NO_ORCHESTRATOR", "SAME_MACHINE", "STARTED_ELSEWHERE"})
# Each group has different symptoms of one problem, which is resolved only when the node has none of them.
SERVICE_CODES = frozenset(
    {"SERVICE_DOWN", "SERVICE_HUNG", "SERVICE_SLOW", "NOT_CONNECTED", "NOT_HEARD", "NOT_STARTED", "STARTING"}
    | {"IMPORTS_BROKEN", "PORT_TAKEN", "RESTART_LOOP", "START_LIMIT_HIT", "STATUS_UNREADABLE"}
)
GPU_CODES = frozenset({"GPU_UNUSABLE", "GPU_UNKNOWN"})
TORCH_CODES = frozenset({"TORCH_WITHOUT_CUDA", "TORCH_INCOMPATIBLE"})
TAILSCALE_CODES = frozenset(
    {"OVERLAY_DOWN", "OVERLAY_STOPPED", "OVERLAY_OFFLINE", "OVERLAY_NOT_APPROVED"}
    | {"OVERLAY_KEY_EXPIRED", "OVERLAY_KEY_EXPIRING"}
)
# These are detected only while the orchestrator runs or tries to start, so a node that is down hides them.
NEEDS_CONNECTION = SERVICE_CODES | {"DESCRIPTORS_LOW", "NAT_WITHOUT_RELAY", "PORT_CLOSED"}
# These are detected by other nodes, which a run with a limit does not query.
NEEDS_ALL_NODES = frozenset({"PORT_CLOSED", "HOSTS_FILE_SPREADING"})
# The probes that detect each code. A code that is not listed needs every probe of the node.
PROBES_BY_CODE: dict[str, t.Collection[str]] = {
    **dict.fromkeys(SERVICE_CODES, ("view", "processes", "service")),
    **dict.fromkeys(GPU_CODES, ("gpus",)),
    **dict.fromkeys(TORCH_CODES, ("gpus", "orchestrator")),
    **dict.fromkeys(TAILSCALE_CODES, ("overlay", "addresses", "daemons")),
    "DISK_LOW": ("disk",),
    "DUPLICATE_PROCESS": ("processes", "daemons"),
    "RIVAL_MANAGER": ("rivals", "starts", "processes"),
    "STALE_LOCK": ("locks",),
    "START_CONFLICT": ("start_mechanisms", "starts"),
    "TRAINING_KILLED": ("resources", "killed_jobs"),
    "TOKEN_MISMATCH": ("token", "processes", "starts"),
}
# These depend only on the hosts file and the controller's settings, which every evaluation reads.
FROM_HOSTS_FILE = frozenset({"VOTER_UNFIT", "GPU_COORDINATOR", "FILE_MISSPELT", "FILE_BY_HAND", "MAINTENANCE"})


def checked_nodes(report: Report) -> list[str]:
    """Return the nodes from which the run got a valid observation."""
    nodes = report["after"]["nodes"]
    return [
        name for name in report["observed"] if name in nodes and NO_ACCESS_CODES.isdisjoint(nodes[name]["findings"])
    ]


def is_resolved(key: str, report: Report, witnesses: t.Collection[str] | None = None) -> bool:
    """Return whether the report shows that a problem is gone.

    `key` is a code, followed by a node if it has one. `witnesses` are the nodes that were checked when a problem of the
    whole cluster was last found; all of them must have been checked again. Without them, every node must.
    """
    after = report["after"]
    code, _space, node = key.partition(" ")
    if not after.get("evaluated", True):
        return False
    if code == CHECK_FAILED:
        return True
    if _snapshot.checked_none(after) or any(
        (finding["code"], finding["node"] or "") == (code, node) for finding in after["findings"]
    ):
        return False
    if code in FROM_HOSTS_FILE or code in (NO_NODE_REACHED, "CONTROLLER_OFFLINE"):
        return True
    if code == QUORUM_LOST:
        return after["quorum"]["ok"]
    if code.startswith("QUORUM_"):
        return _has_spare_voter(after)
    if code.startswith(("LEADER_", "RAFT_")):
        if not (after["quorum"]["ok"] and after["leader_agreed"]):
            return False
        # Only the voters can report on a leader that runs do not manage.
        node = node if _is_managed(node, report) else ""
    if node:
        return _is_resolved_on_node(code, node, report)
    return all(_was_checked(code, name, report) for name in _required_witnesses(report, witnesses))


def _has_spare_voter(snapshot: ClusterSnapshot) -> bool:
    quorum = snapshot["quorum"]
    return quorum["ok"] and (snapshot["tolerance"] > 0 or quorum["alive"] == quorum["voters"])


def _is_managed(name: str, report: Report) -> bool:
    mapped = report["cluster"]["nodes"].get(name)
    return name in report["after"]["nodes"] and not (mapped and mapped["provider"] in _providers.UNMANAGED)


def _required_witnesses(report: Report, witnesses: t.Collection[str] | None) -> list[str]:
    nodes = report["after"]["nodes"]
    candidates = nodes if witnesses is None else witnesses
    return [
        name for name in candidates if _is_managed(name, report) and SKIPPED_CODES.isdisjoint(nodes[name]["findings"])
    ]


def _was_checked(code: str, name: str, report: Report) -> bool:
    """Return whether every probe that could detect this code gave a result on the node."""
    node = report["after"]["nodes"].get(name)
    if node is None or name not in report["observed"] or not NO_ACCESS_CODES.isdisjoint(node["findings"]):
        return False
    if code in NO_ACCESS_CODES or code in SKIPPED_CODES:
        return True
    failed = set(node.get("failed_probes", ()))
    return SKIPPED_CODES.isdisjoint(node["findings"]) and failed.isdisjoint(PROBES_BY_CODE.get(code, failed))


def _is_resolved_on_node(code: str, name: str, report: Report) -> bool:
    if not _was_checked(code, name, report) or (code in NEEDS_ALL_NODES and report["run"]["limit"]):
        return False
    node = report["after"]["nodes"][name]
    if code in NEEDS_CONNECTION and not node["connected"]:
        return False
    if code in GPU_CODES | TORCH_CODES and _has_unknown_gpus(node):
        return False
    symptoms = next(
        (group for group in (SERVICE_CODES, GPU_CODES, TORCH_CODES, TAILSCALE_CODES) if code in group), frozenset()
    )
    return symptoms.isdisjoint(node["findings"])


def _has_unknown_gpus(node: NodeSummary) -> bool:
    return "gpus" in node and bool(node["gpus"].get("unknown"))
