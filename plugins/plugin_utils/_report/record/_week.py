# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lay out the last week for the HTML report: one strip for each node. Pure, apart from the local time zone."""

import datetime
import time
import typing as t

from ..._records._types import PastCheck
from . import _hours, _record
from ._hours import Period, State

STATE_NAMES: dict[State, str] = {"working": "working", "idle": "idle", "down": "down", "unknown": "not checked"}
# A day with less than this percentage of the strip has no room for its name.
MIN_DAY_WIDTH = 8.0
SHOWN_LOSSES = 20


class Stretch(t.NamedTuple):
    """A part of a strip. Its position is in percent."""

    left: float
    width: float
    state: str
    text: str


class Strip(t.NamedTuple):
    """The week of one node."""

    node: str
    stretches: list[Stretch]
    # This is empty for a node without GPUs.
    lost: str


class Week(t.NamedTuple):
    """The strips of all nodes."""

    days: list[Stretch]
    strips: list[Strip]
    summary: str
    # The longest periods with lost GPU hours or an outage, for readers who can't hover.
    losses: list[str]


def of(stored: t.Sequence[PastCheck], nodes: t.Iterable[str]) -> Week | None:
    """Return the week before the last check for these nodes, or None if there is only one check."""
    checks = _record.load(stored)
    if not checks or checks[0].time >= checks[-1].time:
        return None
    start = checks[-1].time - _record.KEPT_SECONDS
    by_node, strips = _hours.periods(checks, start), []
    for name in nodes:
        periods = [period for period in by_node.get(name, ()) if period.hours > 0]
        stretches = [_stretch(period.start, period.end, start, period.state, _describe(period)) for period in periods]
        lost = _hours.format_hours(sum(period.lost_hours for period in periods))
        strips.append(Strip(name, stretches, f"{lost} h" if any(period.gpus for period in periods) else ""))
    return Week(_days(start, checks[-1].time), strips, _summary(_hours.gpu_hours(by_node)), _losses(by_node))


def _stretch(begin: float, end: float, start: float, state: str, text: str) -> Stretch:
    scale = 100 / _record.KEPT_SECONDS
    return Stretch(round((begin - start) * scale, 2), round((end - begin) * scale, 2), state, text)


def _days(start: float, end: float) -> list[Stretch]:
    """Return the calendar days. One on which the clocks change is longer or shorter."""
    days, begin = [], start
    while begin < end:
        date = datetime.datetime.fromtimestamp(begin).date()
        midnight = datetime.datetime.combine(date + datetime.timedelta(days=1), datetime.time()).timestamp()
        day = _stretch(begin, min(midnight, end), start, "day", date.strftime("%a"))
        days.append(day if day.width >= MIN_DAY_WIDTH else day._replace(text=""))
        begin = midnight
    return days


def _describe(period: Period) -> str:
    begin, end = (time.strftime("%a %H:%M", time.localtime(moment)) for moment in (period.start, period.end))
    state = STATE_NAMES[period.state]
    if period.state == "idle" and period.working:
        state = f"{period.gpus - period.working} of {period.gpus} GPUs idle"
    cause = period.cause or ("no job" if period.state == "idle" else None)
    length = _hours.duration(period.end - period.start)
    return f"{state}{f' ({cause})' if cause else ''} for {length}, {begin} to {end}"


def _summary(hours: _hours.GpuHours) -> str:
    if not (hours.checked or hours.unknown):
        return ""
    lost, unknown = map(_hours.format_hours, (sum(hours.lost.values()), hours.unknown))
    return f"The GPUs {hours.describe_work()}. {lost} h were lost, and {unknown} h were not checked."


def _losses(by_node: t.Mapping[str, t.Sequence[Period]]) -> list[str]:
    periods = [(name, period) for name, series in by_node.items() for period in series]
    losses = [(name, period) for name, period in periods if period.state in ("idle", "down") and period.hours > 0]
    losses.sort(key=lambda loss: (-loss[1].hours, loss[1].start))
    return [f"{name}: {_describe(period)}" for name, period in losses[:SHOWN_LOSSES]]
