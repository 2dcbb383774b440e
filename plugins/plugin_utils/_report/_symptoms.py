# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell the findings that only follow from others apart from their causes. Pure."""

import typing as t

from .._findings._catalogue import OUTAGE_SYMPTOMS, SEVERE, Cause, Code, Trait, prevents_joining
from .._records._types import ClusterSnapshot, ReportedFinding
from . import _history

FindingsByNode = dict[str | None, list[ReportedFinding]]
_OF_UNCHECKED_TRAINING: tuple[Cause, ...] = ("TRAINING_LOOP.lost", "TRAINING_LOOP.unknown")


def explanations(finding: ReportedFinding, by_node: FindingsByNode) -> list[ReportedFinding]:
    """Return the findings of its node, or of the cluster, from which a finding follows.

    A minor finding never explains a severe one, because it would take its place in the terminal and the chat.
    """
    causes = _possible_causes(finding, by_node)
    return [cause for cause in causes if cause["severity"] in SEVERE or finding["severity"] not in SEVERE]


def _possible_causes(finding: ReportedFinding, by_node: FindingsByNode) -> list[ReportedFinding]:
    code = finding["code"]
    others = [other for other in by_node.get(finding["node"], ()) if other["code"] != code]
    if code in OUTAGE_SYMPTOMS:
        explains = (Trait.JOINING | Trait.DELAYS_JOINING).codes | {"START_LIMIT_HIT"}
        severe = (other for other in others if other["severity"] in SEVERE)
        return [other for other in severe if other["code"] in explains or prevents_joining(other["cause_name"])]
    blocking = [other for other in others if prevents_joining(other["cause_name"])]
    if blocking and finding.get("obstacle") == "restart_is_futile":
        return blocking
    if code == "UNREACHABLE":
        meaning = finding.get("cause")
        of_controller = [other for other in by_node.get(None, ()) if meaning and other.get("cause") == meaning]
        # The finding about a training has this one's evidence, and the advice that keeps the training.
        of_training = [other for other in others if other["cause_name"] in _OF_UNCHECKED_TRAINING]
        return of_controller or [other for other in others if other["code"] == "OVERLAY_KEY_EXPIRED"] or of_training
    if code == "START_LIMIT_HIT":
        return [other for other in others if other["code"] == "STALE_LOCK" and not explanations(other, by_node)]
    if code == "STALE_LOCK":
        return [other for other in others if other["code"] in ("RESTART_LOOP", "IMPORTS_BROKEN")]
    if code in Trait.DRIFT.codes:
        return [other for other in others if other["repair"] or other["code"] == "BUSY"]
    if code == "SEED_DEAD":
        codes: t.AbstractSet[Code] = {"LEADER_DOWN"}
    elif code in Trait.LEADERSHIP.codes & Trait.CONSEQUENCE.codes:
        codes = (Trait.SECOND_LEADER | Trait.NO_SINGLE_LEADER).codes & Trait.CAUSE.codes
    else:
        return []
    return [other for findings in by_node.values() for other in findings if other["code"] in codes]


def unmuted_by_node(snapshot: ClusterSnapshot) -> FindingsByNode:
    """Return the findings that are not muted, by their node."""
    by_node: FindingsByNode = {}
    for finding in snapshot["findings"]:
        if not finding.get("muted"):
            by_node.setdefault(finding["node"], []).append(finding)
    return by_node


def severe_causes_of_symptoms(snapshot: ClusterSnapshot) -> dict[str, list[str]]:
    """Return the keys of the findings that follow from severe causes, each with the keys of those causes."""
    by_node, causes = unmuted_by_node(snapshot), {}
    for finding in snapshot["findings"]:
        roots = [other for other in explanations(finding, by_node) if not explanations(other, by_node)]
        if severe := [_history.key(root) for root in roots if _history.is_severe(root)]:
            causes[_history.key(finding)] = severe
    return causes
