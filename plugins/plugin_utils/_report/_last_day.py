# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a week of checks, and describe the outages of the last 24 hours. Pure, apart from the local time zone."""

from __future__ import annotations

import itertools
import statistics
import time
import typing as t

from ...module_utils._cluster.view import epoch_seconds
from .._base import _text
from .._findings._catalogue import OUTAGE_SYMPTOMS, SEVERE
from . import _snapshot
from ._types import ClusterSnapshot, PastCheck, Report

DAY = 86400.0
KEPT_SECONDS = 7 * DAY
# A week of checks every five minutes, and as many names as an outage's line can show.
MAX_CHECKS, MAX_NAMES = 2100, 30
SHOWN_OUTAGES = MAX_CAUSES = 3
# A gap is this many times the usual interval between checks, within these seconds. The longest schedule is an hour.
GAP_INTERVALS, MIN_GAP, MAX_GAP = 2.5, 1800.0, 5400.0
STOPPED = "stopped by a person or a script"
# The only cause of a check that knows nothing about the cluster.
NO_NODE = "no node was reached"
# Among the causes if a missing node was not proven to be disconnected.
UNKNOWN = "status unknown"


def with_checks_of(report: Report, earlier: t.Sequence[PastCheck]) -> list[PastCheck]:
    """Return the checks of the last week with those of this run. A run with a limit does not see all nodes."""
    run = report["run"]
    now = epoch_seconds(run["started"])
    checks = [check for check in earlier if now is None or 0 <= now - check["time"] <= KEPT_SECONDS]
    snapshots = [(report["before"], now), *[(report["after"], epoch_seconds(run["finished"]))] * report["verified"]]
    for snapshot, moment in snapshots:
        if not moment or run["limit"] or not snapshot.get("evaluated", True):
            continue
        if _snapshot.checked_none(snapshot):
            checks.append({"time": moment, "down": [], "down_count": 0, "had_leader": True, "causes": [NO_NODE]})
        else:
            down = _snapshot.missing_nodes(snapshot)
            checks.append(
                {
                    "time": moment,
                    "down": down[:MAX_NAMES],
                    "down_count": len(down),
                    "had_leader": snapshot["leader_agreed"],
                    "causes": _causes(snapshot, down),
                }
            )
    return checks[-MAX_CHECKS:]


def _causes(snapshot: ClusterSnapshot, down: t.Collection[str]) -> list[str]:
    """Return why these nodes are not connected, without the findings that only say that they are."""
    severe = [item for item in snapshot["findings"] if item["node"] in down and item["severity"] in SEVERE]
    codes = [item["cause_name"] for item in severe if item["code"] not in OUTAGE_SYMPTOMS]
    vitals = [node["vitals"] for name, node in snapshot["nodes"].items() if name in down and "vitals" in node]
    causes = [*dict.fromkeys(codes), *[STOPPED] * any(node["stopped"] for node in vitals)][:MAX_CAUSES]
    return causes + [UNKNOWN] * bool(snapshot.get("unknown"))


def gaps(checks: t.Sequence[PastCheck], now: float) -> list[list[float]]:
    """Return the start and the end of each period without a check that reaches into the last 24 hours."""
    periods = list(itertools.pairwise(sorted({now, *(check["time"] for check in checks)})))
    usual = statistics.median(end - start for start, end in periods) if periods else 0.0
    longest = min(MAX_GAP, max(MIN_GAP, GAP_INTERVALS * usual))
    return [[start, end] for start, end in periods if end - start > longest and now - end < DAY]


def _describe_gaps(periods: t.Sequence[t.Sequence[float]], now: float) -> str:
    start, end = max(periods, key=lambda period: period[1] - period[0])
    others = f" and in {_text.pluralize(len(periods) - 1, 'shorter period')}" if periods[1:] else ""
    return f"no check ran from {clock(start, now)} to {clock(end, now)}{others}"


def lines(checks: t.Sequence[PastCheck], snapshot: ClusterSnapshot, now: float, complete: bool) -> list[str]:
    """Return the share of good checks, the outages, and the keepers' restarts. One check alone is no history."""
    last_day = [check for check in checks if now - check["time"] <= DAY]
    recent = [check for check in last_day if NO_NODE not in check["causes"]]
    blind = [check["time"] for check in last_day if NO_NODE in check["causes"]]
    restarts = {name: node["vitals"]["restarts"] for name, node in snapshot["nodes"].items() if "vitals" in node}
    restarted = [name for name, count in restarts.items() if count]
    counts, outages = [], []
    if len(recent) > 1:
        connected = sum(not check["down_count"] for check in recent)
        counts.append(f"all nodes were connected in {connected} of {len(recent)} checks")
        outages = _outages(recent, complete)
    if periods := gaps(checks, now):
        counts.append(_describe_gaps(periods, now))
    if blind and len(last_day) > 1:
        counts.append(f"{_text.pluralize(len(blind), 'check')} reached no node, the last at {clock(blind[-1])}")
    # All checks are counted in the first line, because a long message only has room for that one.
    result = ["; ".join(counts), *outages] if counts else []
    if restarted:
        count = _text.pluralize(sum(restarts.values()), "restart")
        last = max(snapshot["nodes"][name]["vitals"]["last_restart"] or 0.0 for name in restarted)
        result.append(f"{count} after a crash or a hang, the last at {clock(last)}: {_text.compact_names(restarted)}")
    return result


def _is_outage(check: PastCheck) -> bool:
    return bool(check["down_count"]) or not check["had_leader"]


def _outages(checks: t.Sequence[PastCheck], complete: bool) -> list[str]:
    """Describe each outage from the first check that saw it to the first that did not. Equal ones share a line."""
    times: dict[str, list[str]] = {}
    for is_outage, group in itertools.groupby(enumerate(checks), key=lambda pair: _is_outage(pair[1])):
        numbers = [number for number, _check in group]
        if is_outage:
            series, later = checks[numbers[0] : numbers[-1] + 1], checks[numbers[-1] + 1 :]
            end = clock(later[0]["time"]) if later else "now"
            times.setdefault(_describe(series), []).append(f"{clock(series[0]['time'])} to {end}")
    if complete:
        return [f"{', '.join(spans)}: {what}" for what, spans in times.items()]
    described = [f"{_spans(spans)}: {what}" for what, spans in times.items()]
    earlier = len(described) - SHOWN_OUTAGES
    return described if earlier <= 1 else [f"{earlier} earlier outages; see the report", *described[earlier:]]


def _describe(series: t.Sequence[PastCheck]) -> str:
    names = {name for check in series for name in check["down"]}
    count = max(len(names), *(check["down_count"] for check in series))
    nodes = _text.compact_names(names) if count == len(names) else f"{count} nodes"
    causes = list(dict.fromkeys(cause for check in series for cause in check["causes"]))
    status = "down or unknown" if UNKNOWN in causes else "down"
    shown = [cause for cause in causes if cause != UNKNOWN][:MAX_CAUSES]
    down = f"{nodes} {status} ({', '.join(shown)})" if shown else f"{nodes} {status}"
    # There may have been no leader, two, or one that the check could not see.
    lacking = sum(not check["had_leader"] for check in series)
    leader = "no confirmed leader" if lacking == len(series) else "at times no confirmed leader"
    return "; ".join([down] * bool(count) + [leader] * bool(lacking))


def _spans(spans: t.Sequence[str]) -> str:
    return ", ".join(spans) if len(spans) <= 3 else f"{len(spans)} times, first {spans[0]}, last {spans[-1]}"


def clock(moment: float, now: float = 0.0) -> str:
    """Return the local time, with the date if it is more than a day before `now`."""
    return time.strftime("%d %b %H:%M" if now - moment > DAY else "%H:%M", time.localtime(moment))


def of_report(report: Report, complete: bool = False) -> list[str]:
    """Return the lines for the 24 hours before a run. Unless they are `complete`, many outages are abbreviated."""
    checks = report.get("history", {}).get("checks", [])
    return lines(checks, report["after"], epoch_seconds(report["run"]["started"]) or 0.0, complete)
