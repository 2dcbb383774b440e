# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one rule that decides what is sent: how long has a problem lasted in the record of checks? Pure."""

import itertools
import typing as t

from ..._findings._catalogue import CATALOGUE, Trait
from ..._records._types import ClusterSnapshot, ReportedFinding
from .. import _resolution
from . import _gaps
from ._record import Check

# A problem lasts if this many checks in a row have found it, or half of the last WINDOW checks.
CHECKS, WINDOW = 2, 12
# On a controller that sleeps between all checks, a problem lasts if it is still there after this many gaps.
GAPS = 2
# The heartbeats of a busy worker are often late.
HEARTBEAT_CHECKS = 3
# A check takes up to this many seconds, so it may see a stall that begins after its own time.
CHECK_SECONDS = 120.0


class Length(t.NamedTuple):
    """How long a problem has lasted. With a gap, it may have lasted longer."""

    seconds: float = 0.0
    has_gap: bool = False


def checks_needed(key: str, finding: ReportedFinding, snapshot: ClusterSnapshot) -> int:
    """Return how many checks in a row must find a problem. A timeout proves nothing, so it never alerts at once."""
    name, node = finding["node"], snapshot["nodes"].get(finding["node"] or "")
    dead_leaders = (item["dead_leader"] for item in snapshot["findings"] if "dead_leader" in item)
    leader = next(dead_leaders, snapshot["leader"])
    # The voters soon stop naming a dead leader.
    may_be_leader = name == leader or (leader is None and snapshot["quorum"]["ok"])
    is_leader_dead = finding["cause_name"] in ("LEADER_DOWN.exited", "LEADER_DOWN.crashes") or (
        finding["code"] == "SERVICE_DOWN" and may_be_leader
    )
    if key == _resolution.QUORUM_LOST or is_leader_dead:
        return 1
    is_silent_worker = node and "NOT_CONNECTED" in node["findings"] and not (node.get("voter") or name == leader)
    # Missing seeds and relays only become severe because the heartbeats are missing.
    follows = finding["code"] == "NOT_CONNECTED" or finding["code"] in Trait.JOINING.codes
    return HEARTBEAT_CHECKS if is_silent_worker and follows else CHECKS


def without_repeated_stalls(checks: t.Iterable[Check]) -> list[Check]:
    """Return the checks with each stall only in the first one that has reported it, and with its full length."""
    result: list[Check] = []
    # For each node, the position of the check with its last stall, and the key of that problem.
    reported: dict[str, tuple[int, str]] = {}
    for check in checks:
        problems = dict(check.problems)
        for key, problem in check.problems.items():
            stall = problem["stall"]
            if stall is None:
                continue
            number, first_key = reported.get(stall["node"], (len(result), key))
            if number < len(result) and stall["began"] and stall["began"] <= result[number].time + CHECK_SECONDS:
                del problems[key]
                first = result[number].problems
                result[number] = result[number]._replace(
                    problems={**first, first_key: {**first[first_key], "stall": stall}}
                )
            else:
                reported[stall["node"]] = len(result), key
        result.append(check._replace(problems=problems))
    return result


def has_lasted(key: str, checks: t.Sequence[Check], open_alerts: t.Container[str] = ()) -> bool:
    """Return whether the last check has found a problem that has lasted."""
    problem = checks[-1].found(key)
    if problem is None:
        return False
    in_a_row = _in_a_row(key, checks[-WINDOW:], open_alerts)
    gap_ends = [end for start, end in _gaps.of_problem(key, checks[-WINDOW:]) if start >= in_a_row[-1].time]
    series = [check for check in in_a_row if check.time >= max(gap_ends, default=0.0)]
    if len(series) >= problem["checks_needed"] or len(gap_ends) >= GAPS:
        return True
    return 2 * len(sightings(key, checks)) >= WINDOW


def sightings(key: str, checks: t.Sequence[Check]) -> list[Check]:
    """Return those of the last WINDOW checks that have found a problem."""
    return [check for check in checks[-WINDOW:] if check.found(key)]


def began(key: str, checks: t.Sequence[Check], open_alerts: t.Container[str] = ()) -> float:
    """Return when a check first saw a problem that the last one has found. Checks before a gap do not count."""
    earlier = sightings(key, checks) if comes_and_goes(key, checks) else []
    last_gap_end = max((end for _start, end in _gaps.of_problem(key, checks)), default=0.0)
    return min(check.time for check in _in_a_row(key, checks, open_alerts) + earlier if check.time >= last_gap_end)


def comes_and_goes(key: str, checks: t.Sequence[Check]) -> bool:
    """Return whether a problem was found in half of the last checks, with several interruptions."""
    episodes = sum(
        is_found for is_found, _checks in itertools.groupby(bool(check.found(key)) for check in checks[-WINDOW:])
    )
    return 2 * len(sightings(key, checks)) >= WINDOW and episodes > 2


def has_ended(key: str, checks: t.Sequence[Check]) -> bool:
    """Return whether the last checks have all seen a problem gone, and it is unlikely to return at once."""
    recent = checks[-CHECKS:]
    return len(recent) == CHECKS and not (any(key in check.problems for check in recent) or comes_and_goes(key, checks))


def length(key: str, checks: t.Sequence[Check], since: float) -> Length:
    """Return for how long checks have seen a problem that is gone for good."""
    gone = itertools.takewhile(lambda check: key not in check.problems, reversed(checks))
    ended = min((check.time for check in gone), default=checks[-1].time)
    unseen = _gaps.seconds_within(_gaps.of_problem(key, checks), since, ended)
    return Length(ended - since - unseen, has_gap=unseen > 0)


def _in_a_row(key: str, checks: t.Sequence[Check], open_alerts: t.Container[str]) -> list[Check]:
    """Return the latest checks that have found a problem, without those that could not verify it.

    Its cause may change from check to check. So one that it has replaced counts too, unless that has its own alert.
    """
    topic, status, found = _topic(key), checks[-1].problems[key]["status"], []
    for check in reversed(checks):
        replaced = (other for other in check.problems if not (checks[-1].found(other) or other in open_alerts))
        related = [key, *(other for other in replaced if _topic(other) == topic)]
        statuses = {check.problems[other]["status"] for other in related if other in check.problems}
        if status in statuses:
            found.append(check)
        elif "unverified" not in statuses:
            break
    return found


def _topic(key: str) -> tuple[str, str]:
    """Return what a problem is about: a node's outage, or else its code."""
    code, node = _resolution.parse_key(key)
    is_outage = key.startswith("UNREACHABLE.silent ") or (code and CATALOGUE[code].symptom_of == "service")
    return "outage" if is_outage else code or key, node
