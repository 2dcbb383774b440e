# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of checks: the state of each node, and the problems. Alerts, the daily message and the week read it. Pure.

Each `report.json` holds a week of it. A stored check only has what has changed since the one before it.
"""

import typing as t

from ....module_utils._cluster.view import epoch_seconds
from ..._records._types import FindingHistory, FindingRecord, NodeAtCheck, PastCheck, ProblemAtCheck

# The checks of format 1 only list the nodes that were not connected.
FORMAT = 2
DAY = 86400.0
KEPT_SECONDS = 7 * DAY
# A week of checks every five minutes.
MAX_CHECKS = 2100
# As many nodes and causes as the line about an outage can show.
MAX_NAMES, MAX_CAUSES = 30, 3
# The only cause of a check that knows nothing about the cluster.
NO_NODE = "no node was reached"
# Among the causes if a missing node was not proven to be disconnected.
UNKNOWN = "status unknown"
UNCHECKED: NodeAtCheck = {"state": "unknown", "cause": None, "gpus": None, "working": 0}
UNVERIFIED: ProblemAtCheck = {
    "status": "unverified",
    "checks_needed": 2,
    "is_symptom": False,
    "evidence": "",
    "stall": None,
}


class Check(t.NamedTuple):
    """One check, with all its nodes and problems."""

    time: float
    # This is empty if the check had a limit or has failed.
    nodes: t.Mapping[str, NodeAtCheck]
    problems: t.Mapping[str, ProblemAtCheck]
    # These summarize the connections, as in format 1.
    down: t.Sequence[str] = ()
    down_count: int = 0
    had_leader: bool = True
    causes: t.Sequence[str] = ()
    # It has verified the work of a run.
    follows_work: bool = False

    def found(self, key: str) -> ProblemAtCheck | None:
        """Return a problem if this check has found it."""
        problem = self.problems.get(key)
        return problem if problem and problem["status"] != "unverified" else None


def load(stored: t.Iterable[PastCheck]) -> list[Check]:
    """Return the checks in a valid record."""
    checks = [Check(0.0, {}, {})]
    for entry in stored:
        nodes = _applied(checks[-1].nodes, entry.get("nodes", {}))
        problems = _applied(checks[-1].problems, entry.get("problems", {}))
        summary = entry["down"], entry["down_count"], entry["had_leader"], entry["causes"]
        checks.append(Check(entry["time"], nodes, problems, *summary, entry.get("follows_work", False)))
    return checks[1:]


def store(checks: t.Sequence[Check]) -> list[PastCheck]:
    """Return the checks as they are stored. Evidence differs in each check, so only the latest is kept."""
    evidence = {key: item["evidence"] for check in checks for key, item in check.problems.items() if item["evidence"]}
    stored: list[PastCheck] = []
    previous = Check(0.0, {}, {})
    for check in checks:
        problems: dict[str, ProblemAtCheck] = {
            key: {**problem, "evidence": evidence.get(key, "")} for key, problem in check.problems.items()
        }
        stored.append(
            {
                "time": check.time,
                "down": list(check.down),
                "down_count": check.down_count,
                "had_leader": check.had_leader,
                "causes": list(check.causes),
                "nodes": _changes(previous.nodes, check.nodes),
                "problems": _changes(previous.problems, problems),
            }
        )
        if check.follows_work:
            stored[-1]["follows_work"] = True
        previous = check._replace(problems=problems)
    return stored


def _changes[Value](old: t.Mapping[str, Value], new: t.Mapping[str, Value]) -> dict[str, Value | None]:
    return {key: new.get(key) for key in {**old, **new} if old.get(key) != new.get(key)}


def _applied[Value](old: t.Mapping[str, Value], changes: t.Mapping[str, Value | None]) -> t.Mapping[str, Value]:
    return {key: value for key, value in {**old, **changes}.items() if value is not None} if changes else old


def of_report(earlier: object, history: FindingHistory) -> list[PastCheck]:
    """Return the record in an earlier `report.json` of any release. `history` is the valid part of its history."""
    if "checks_format" in history:
        return history["checks"]
    after = earlier.get("after") if isinstance(earlier, dict) else None
    members = after.get("nodes") if isinstance(after, dict) else None
    return _migrated(history["checks"], members if isinstance(members, dict) else (), history["findings"])


def _migrated(
    stored: t.Sequence[PastCheck], members: t.Iterable[str], findings: t.Mapping[str, FindingRecord]
) -> list[PastCheck]:
    """Convert the checks of format 1. They don't show whether a GPU has worked, so a connected node is unknown.

    `members` and `findings` are from the same report. The latter show since when each severe problem has been there.
    """
    periods = {
        key: (epoch_seconds(record.get("since", record["first_seen"])), epoch_seconds(record["last_seen"]))
        for key, record in findings.items()
        if record.get("severe")
    }
    unchecked, checks = dict.fromkeys(members, UNCHECKED), []
    for check in load(stored):
        problems: dict[str, ProblemAtCheck] = {
            key: {**UNVERIFIED, "status": "severe"}
            for key, (first, last) in periods.items()
            if first and last and first <= check.time <= last
        }
        cause = check.causes[0] if len(check.causes) == 1 else None
        down: NodeAtCheck = {**UNCHECKED, "state": "down", "cause": cause}
        nodes = {**unchecked, **dict.fromkeys(check.down, UNCHECKED if UNKNOWN in check.causes else down)}
        checks.append(check._replace(nodes=nodes, problems=problems))
    return store(checks)
