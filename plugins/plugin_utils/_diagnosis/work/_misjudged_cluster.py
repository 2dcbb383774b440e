# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report orchestrators that withhold work because they misjudge a cluster which the check finds connected. Pure."""

from __future__ import annotations

from ....module_utils._cluster.self_report import SelfReport
from ....module_utils._observation.schema import Observation
from ..._findings import _catalogue
from ..._findings._findings import Finding
from ..._observation._facts import process_age
from . import _legacy_make

# By this age, an orchestrator has exchanged heartbeats with its peers.
SETTLED_SECONDS = 120.0
LEADER_HOLDS_BACK = "The leader holds back work, because it misjudges the cluster"
LEFT_OUT = "The leader leaves the node out when it assigns jobs"
PARTITIONED = "The node refuses self-play jobs, because it believes that it is cut off"
MINORITY = "it counts at most half of its peers as alive"


def find_on_leader(leader: str, report: SelfReport, has_quorum: bool) -> list[Finding]:
    """Return a finding if the leader doubts its own role. Without quorum it is right, and another finding says so."""
    if not (has_quorum and _is_settled(report["uptime_seconds"])):
        return []
    doubts = {
        "has the leader's role, but fails its own check of that role": report["denies_lead"],
        "believes that it has no quorum, although enough voters are up": report["lacks_quorum"],
        "believes that it is cut off, so it starts no training": report["is_partitioned"],
    }
    evidence = [f"{leader} {doubt}" for doubt, applies in doubts.items() if applies]
    remedy = (
        f"Check that {leader} reaches the other nodes, and that its hosts file lists the current voters and their "
        "addresses. Then restart its orchestrator."
    )
    finding = _legacy_make.make(
        "WORK_STUCK",
        None,
        evidence,
        severity="high" if report["denies_lead"] else "medium",
        summary=LEADER_HOLDS_BACK,
        remedy=remedy,
        first=_catalogue.DIAGNOSE,
    )
    return [finding] if evidence else []


def find_on_worker(
    name: str, observation: Observation, leader: str, leaders_report: SelfReport | None
) -> Finding | None:
    """Return a minor finding about a connected node. It can still ask for queued work."""
    if not _is_settled(process_age(observation)):
        return None
    report = observation["self_reports"].get(name)
    if report and report["is_partitioned"]:
        summary, evidence = PARTITIONED, MINORITY
        remedy = "Check that it reaches the other nodes, and that they reach it."
    elif state := _state_on_leader(name, leaders_report):
        summary, evidence = LEFT_OUT, f"other nodes receive its heartbeats, but {leader} {state}"
        remedy = f"Check that it and {leader} reach each other's port. If they do, restart the leader's orchestrator."
    else:
        return None
    return _legacy_make.make(
        "NO_WORK", name, [evidence], severity="medium", summary=summary, remedy=remedy, first=_catalogue.DIAGNOSE
    )


def _state_on_leader(name: str, report: SelfReport | None) -> str | None:
    if report is None or report["peer_faults"] is None or not _is_settled(report["uptime_seconds"]):
        return None
    if name not in report["peer_faults"]:
        return "does not know it"
    fault = report["peer_faults"][name]
    return f"counts it as {fault}" if fault else None


def _is_settled(uptime: float | None) -> bool:
    return (uptime or 0.0) >= SETTLED_SECONDS
