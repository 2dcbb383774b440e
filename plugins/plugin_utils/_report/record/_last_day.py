# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the outages of the last 24 hours for the terminal and the report. Pure, apart from the local time zone."""

import itertools
import time
import typing as t

from ....module_utils._cluster.view import epoch_seconds
from ..._base import _text
from ..._records._types import ClusterSnapshot, PastCheck, Report
from . import _gaps
from ._record import DAY, MAX_CAUSES, NO_NODE, UNKNOWN

SHOWN_OUTAGES = 3


def gaps(times: t.Iterable[float], now: float) -> list[list[float]]:
    """Return the start and the end of each period without a check that reaches into the last 24 hours."""
    return [[start, end] for start, end in _gaps.between([*times, now]) if now - end < DAY]


def describe_gaps(periods: t.Sequence[t.Sequence[float]], now: float) -> str:
    """Describe the longest period without a check, and count the others."""
    start, end = max(periods, key=lambda period: period[1] - period[0])
    others = f" and in {_text.pluralize(len(periods) - 1, 'shorter period')}" if periods[1:] else ""
    return f"no check ran from {clock(start, now)} to {clock(end, now)}{others}"


def lines(checks: t.Sequence[PastCheck], snapshot: ClusterSnapshot, now: float, complete: bool) -> list[str]:
    """Return the share of good checks, the outages, and the keepers' restarts. One check alone is no history."""
    last_day = [check for check in checks if now - check["time"] <= DAY]
    recent = [check for check in last_day if NO_NODE not in check["causes"]]
    blind = [check["time"] for check in last_day if NO_NODE in check["causes"]]
    counts, outages = [], []
    if len(recent) > 1:
        connected = sum(not check["down_count"] for check in recent)
        good = "all nodes were connected" if snapshot.get("has_cluster", True) else "all machines were up"
        counts.append(f"{good} in {connected} of {len(recent)} checks")
        outages = _outages(recent, complete)
    if periods := gaps((check["time"] for check in checks), now):
        counts.append(describe_gaps(periods, now))
    if blind and len(last_day) > 1:
        counts.append(f"{_text.pluralize(len(blind), 'check')} reached no node, the last at {clock(blind[-1])}")
    result = ["; ".join(counts), *outages] if counts else []
    return result + restart_lines(snapshot)


def restart_lines(snapshot: ClusterSnapshot) -> list[str]:
    """Return a line about the restarts that the keepers have recorded, if there were any."""
    vitals = {name: node["vitals"] for name, node in snapshot["nodes"].items() if "vitals" in node}
    restarted = {name: node for name, node in vitals.items() if node["restarts"]}
    if not restarted:
        return []
    count = _text.pluralize(sum(node["restarts"] for node in restarted.values()), "restart")
    last = max(node["last_restart"] or 0.0 for node in restarted.values())
    return [f"{count} after a crash or a hang, the last at {clock(last)}: {_text.compact_names(restarted)}"]


def _is_outage(check: PastCheck) -> bool:
    return bool(check["down_count"]) or not check["had_leader"]


def _outages(checks: t.Sequence[PastCheck], complete: bool) -> list[str]:
    """Describe each outage from the first check that saw it to the first that did not. Equal ones share a line.

    A gap ends an outage at the last check before it.
    """
    gap_starts = {start for start, _end in _gaps.between(check["time"] for check in checks)}
    times: dict[str, list[str]] = {}
    series: list[PastCheck] = []
    for check, following in itertools.zip_longest(checks, checks[1:]):
        if not _is_outage(check):
            continue
        series.append(check)
        if check["time"] in gap_starts:
            end = f"{clock(check['time'])} or later"
        elif following is None:
            end = "now"
        elif _is_outage(following):
            continue
        else:
            end = clock(following["time"])
        times.setdefault(_describe(series), []).append(f"{clock(series[0]['time'])} to {end}")
        series = []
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
