# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide the verdict about the cluster from what a check has found, and from what it has covered. Pure.

Every output takes its verdict from here. A cluster is only healthy if the check has covered all of it.
"""

import typing as t

from ...module_utils._cluster.view import epoch_seconds
from .._base import _text
from .._findings._catalogue import OUTAGE_SYMPTOMS, Code, Trait
from .._records._types import (
    ClusterSnapshot,
    Coverage,
    FindingHistory,
    Report,
    ReportedFinding,
    UncheckedReason,
    Verdict,
)
from . import _gpus, _history, _resolution, _snapshot
from .record import _last_day, _record

# The most nodes, and the most findings, that a sentence lists.
MAX_NAMES = 3
# A cluster with one of these is not healthy. But they explain no missing node and block no repair, so they never
# displace the step for one.
STANDING_RISKS: tuple[Code, ...] = ("LEADER_NOT_VOTER", "PORT_OPEN", "PORT_PUBLIC")


def of_report(report: Report) -> Verdict:
    """Return the verdict about the cluster after a run."""
    after = report["after"]
    if _snapshot.checked_none(after) or not after.get("evaluated", True):
        return "unknown"
    if has_faults(report) or standing_risks(after):
        return "degraded"
    is_confirmed = after["quorum"]["ok"] and after["leader_agreed"] and not after.get("unknown")
    return "healthy" if is_confirmed and coverage_of(report)["complete"] else "partial"


def has_faults(report: Report) -> bool:
    """Return whether something does not work now."""
    after = report["after"]
    return bool(
        any(map(_history.is_severe, after["findings"]))
        or _snapshot.disconnected(after)
        or _snapshot.quorum_status(after) == "failed"
        or not (after["leader_agreed"] or _snapshot.leader_is_unknown(after))
        or needs_repairs(report)
        or has_no_usable_gpu(after)
    )


def standing_risks(snapshot: ClusterSnapshot) -> list[ReportedFinding]:
    """Return the findings that keep a working cluster from being healthy, unless the operator has muted them."""
    return [item for item in snapshot["findings"] if item["code"] in STANDING_RISKS and not item.get("muted")]


def needs_repairs(report: Report) -> bool:
    """Return whether the run has missed its goal because of the cluster, and not only because it was stopped."""
    return not report["reached"] and not (report["stopped"] and report["problems"] == report["stopped"])


def has_no_usable_gpu(snapshot: ClusterSnapshot) -> bool:
    """Return whether all GPUs are missing. One may be a mistake in the hosts file, so each finding is only minor."""
    gpus = _gpus.count(snapshot)
    is_reported = any(item["code"] == "GPU_UNUSABLE" and not item.get("muted") for item in snapshot["findings"])
    return is_reported and bool(gpus["total"]) and not (gpus["ready"] or gpus.get("unknown"))


def coverage_of(report: Report) -> Coverage:
    """Return what a run has covered."""
    managed = [name for name in report["after"]["nodes"] if _resolution.is_managed(name, report)]
    outside = set(managed).difference(report["observed"])
    history = report.get("history", {"runs": [], "findings": {}})
    return coverage(report["after"], outside, history, epoch_seconds(report["run"]["started"]) or 0.0)


def coverage(
    snapshot: ClusterSnapshot, outside_limit: t.Container[str], history: FindingHistory, now: float
) -> Coverage:
    """Return what a check has covered. A node that runs do not manage is covered by the voters' view of it."""
    unchecked: dict[str, UncheckedReason] = {}
    partly_checked = []
    for name, node in snapshot["nodes"].items():
        codes = set(node["findings"])
        if "MAINTENANCE" in codes:
            unchecked[name] = "maintenance"
        elif codes & Trait.NO_ACCESS.codes:
            unchecked[name] = "no_access"
        elif codes & Trait.SKIPPED.codes:
            unchecked[name] = "skipped"
        elif name in outside_limit:
            unchecked[name] = "limit"
        elif codes & {"PROBE_FAILED", "GPU_UNKNOWN"} or (node["connected"] and node.get("failed_probes")):
            partly_checked.append(name)
    unconfirmed = _unconfirmed(snapshot, history, now)
    # The operator mutes the finding about a GPU that is idle on purpose.
    muted = {item["node"] for item in snapshot["findings"] if item["code"] == "NO_WORK" and item.get("muted")}
    idle = [name for name, node in snapshot["nodes"].items() if node.get("not_seen_working") and name not in muted]
    return {
        "complete": not (unchecked or partly_checked or unconfirmed or idle),
        "nodes": len(snapshot["nodes"]),
        "unchecked": unchecked,
        "partly_checked": partly_checked,
        "unconfirmed": unconfirmed,
        "not_seen_working": idle,
        "gaps": _last_day.gaps((check["time"] for check in history.get("checks", [])), now),
    }


def _unconfirmed(snapshot: ClusterSnapshot, history: FindingHistory, now: float) -> dict[str, str]:
    """Return the severe findings of the last week that this check has neither found nor seen to be gone."""
    found = {_history.key(finding) for finding in snapshot["findings"]}
    unconfirmed = {}
    for key, record in history["findings"].items():
        age = now - (epoch_seconds(record["last_seen"]) or 0.0)
        if key in found or not (record["present"] and record.get("severe")) or age > _record.KEPT_SECONDS:
            continue
        code, name = _resolution.parse_key(key)
        node = snapshot["nodes"].get(name)
        is_obsolete = (
            node is None or "MAINTENANCE" in node["findings"] or (code in OUTAGE_SYMPTOMS and node["connected"])
        )
        if not (name and is_obsolete):
            unconfirmed[key] = record["last_seen"]
    return unconfirmed


def limits(covered: Coverage, snapshot: ClusterSnapshot, now: float) -> list[str]:
    """Describe what the check has not covered. Nodes that can't be reached have a severe finding instead."""
    if _snapshot.checked_none(snapshot) or not snapshot.get("evaluated", True):
        return []
    nodes: dict[UncheckedReason, list[str]] = {}
    alerting = {finding["node"] for finding in snapshot["findings"] if _history.is_severe(finding)}
    for name, reason in covered["unchecked"].items():
        if reason == "skipped" and name in alerting:
            continue
        is_down = reason == "maintenance" and not snapshot["nodes"][name]["connected"]
        nodes.setdefault(reason, []).append(f"{name} (not connected)" if is_down else name)
    sentences = []
    if "limit" in nodes:
        count = len(nodes["limit"])
        sentences.append(f"{count} of {covered['nodes']} nodes {'was' if count == 1 else 'were'} not checked.")
    if "maintenance" in nodes:
        sentences.append(f"In maintenance, without alerts: {_text.join_names(nodes['maintenance'], MAX_NAMES)}.")
    if "skipped" in nodes:
        sentences.append(f"Skipped, without alerts: {_text.join_names(nodes['skipped'], MAX_NAMES)}.")
    if covered["partly_checked"]:
        sentences.append(f"A probe gave no result on {_text.join_names(covered['partly_checked'], MAX_NAMES)}.")
    if idle := [name for name in covered["not_seen_working"] if name not in alerting]:
        sentences.append(f"Idle while work waits, and not seen working lately: {_text.join_names(idle, MAX_NAMES)}.")
    if covered["unconfirmed"]:
        findings = [key.replace(" ", " on ", 1) for key in covered["unconfirmed"]]
        last_seen = _last_day.clock(epoch_seconds(max(covered["unconfirmed"].values())) or 0.0, now)
        sentences.append(f"Found at {last_seen}, and not seen to end: {_text.join_names(findings, MAX_NAMES)}.")
    return [_text.one_line(sentence) for sentence in sentences]
