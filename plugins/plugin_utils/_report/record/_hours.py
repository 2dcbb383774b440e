# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn the record of checks into each node's periods of work, idleness and outage, and count the GPU hours. Pure.

The state that a check has seen counts until the next check. If that is overdue, the time between them is unknown.
"""

import itertools
import typing as t

from ..._base import _text
from ..._records._types import NodeAtCheck
from . import _gaps
from ._durations import HEARTBEAT_CHECKS
from ._record import DAY, UNCHECKED, Check

HOUR = 3600.0

State = t.Literal["working", "idle", "down", "unknown"]


class Period(t.NamedTuple):
    """A time in which a node had one state."""

    start: float
    end: float
    state: State
    cause: str | None
    gpus: int
    working: int

    @property
    def hours(self) -> float:
        """Its length."""
        return (self.end - self.start) / HOUR

    @property
    def lost_hours(self) -> float:
        """The GPU hours that are known to be lost."""
        return 0.0 if self.state == "unknown" else (self.gpus - self.working) * self.hours


class GpuHours(t.NamedTuple):
    """What has become of the GPU hours in some time."""

    worked: float
    unknown: float
    # The key is the node and the cause.
    lost: dict[tuple[str, str | None], float]

    @property
    def checked(self) -> float:
        """The GPU hours that checks have seen."""
        return self.worked + sum(self.lost.values())

    def describe_work(self) -> str:
        """Return a text such as `worked for 40 of 45 hours`. Hours that no check has seen do not count."""
        if not self.checked:
            return "were not checked"
        ratio = f"worked for {format_hours(self.worked)} of {format_hours(self.checked)} hours"
        return f"{ratio} that were checked" if self.unknown else ratio


def periods(checks: t.Sequence[Check], start: float = 0.0) -> dict[str, list[Period]]:
    """Return the periods of each node, from `start` to the last check. That check has a period without a length."""
    complete = [check for check in checks if check.nodes]
    ends = [*(check.time for check in complete[1:]), *(check.time for check in checks[-1:])]
    unchecked_from = {first for first, _last in _gaps.between([*(check.time for check in complete), *ends])}
    seen: dict[str, list[tuple[float, float, NodeAtCheck]]] = {}
    for check, end in zip(complete, ends):
        for name, node in check.nodes.items():
            known: NodeAtCheck = {**UNCHECKED, "gpus": node["gpus"]} if check.time in unchecked_from else node
            seen.setdefault(name, []).append((check.time, end, known))
    result = {}
    for name, samples in seen.items():
        merged = _merged(_with_later_causes(_periods_of_node(samples)))
        result[name] = [period._replace(start=max(start, period.start)) for period in merged if period.end >= start]
    return result


def _periods_of_node(samples: t.Sequence[tuple[float, float, NodeAtCheck]]) -> list[Period]:
    # A node that can't be reached still has the GPUs that other checks have counted.
    gpus = next((node["gpus"] for _start, _end, node in samples if node["gpus"] is not None), 0)
    result = []
    for recorded_state, group in itertools.groupby(samples, key=lambda sample: sample[2]["state"]):
        series = list(group)
        for start, end, node in series:
            gpus = gpus if node["gpus"] is None else node["gpus"]
            if recorded_state != "cut_off":
                result.append(Period(start, end, recorded_state, node["cause"], gpus, node["working"]))
            elif len(series) >= HEARTBEAT_CHECKS:
                result.append(Period(start, end, "down", node["cause"], gpus, 0))
            else:
                # A few missing heartbeats cost no work.
                state: State = "idle" if node["working"] < gpus else "working"
                result.append(Period(start, end, state, None, gpus, node["working"]))
    return result


def _with_later_causes(series: t.Sequence[Period]) -> list[Period]:
    """Give an idle period the cause that a later check has found for it. A rule waits an hour before it reports one."""
    result: list[Period] = []
    for period in reversed(series):
        is_unexplained = result and period.state == result[-1].state == "idle" and period.cause is None
        result.append(period._replace(cause=result[-1].cause) if is_unexplained else period)
    return result[::-1]


def _merged(series: t.Iterable[Period]) -> list[Period]:
    result: list[Period] = []
    for period in series:
        if result and result[-1]._replace(start=result[-1].end, end=period.end) == period:
            result[-1] = result[-1]._replace(end=period.end)
        else:
            result.append(period)
    return result


def gpu_hours(by_node: t.Mapping[str, t.Sequence[Period]]) -> GpuHours:
    """Add up the periods of all nodes."""
    worked, unknown, lost = 0.0, 0.0, dict[tuple[str, str | None], float]()
    for name, series in by_node.items():
        for period in series:
            worked += period.working * period.hours
            if period.state == "unknown":
                unknown += period.gpus * period.hours
            elif period.lost_hours:
                lost[name, period.cause] = lost.get((name, period.cause), 0.0) + period.lost_hours
    return GpuHours(worked, unknown, lost)


def duration(seconds: float) -> str:
    """Format how long a problem has lasted, as `30 min`, `5 h` or `3 days`."""
    if seconds >= 2 * DAY:
        return f"{round(seconds / DAY, 1):g} days"
    hours, minutes = divmod(round(seconds / 60), 60)
    return f"{hours} h {minutes} min".removesuffix(" 0 min") if hours else _text.format_duration(seconds)


def format_hours(hours: float) -> str:
    """Format a number of hours as `0.5` or `271`."""
    return f"{hours:.1f}".removesuffix(".0")
