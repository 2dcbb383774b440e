# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the times that no check has seen. They belong to no problem, and to no GPU's work. Pure."""

import itertools
import statistics
import typing as t

from ..._diagnosis._activity import MAX_GAP
from .._resolution import CHECK_FAILED, NO_NODE_REACHED
from ._record import Check

# A gap is this many times the usual interval between checks. It has at least these seconds, and MAX_GAP is always one.
GAP_INTERVALS, MIN_GAP = 2.5, 1800.0
# The schedule may have changed, so this many intervals on each side of one show what was usual then.
NEIGHBOURS = 6


def between(times: t.Iterable[float]) -> list[tuple[float, float]]:
    """Return the start and the end of each period between checks that is too long to be called checked."""
    periods = list(itertools.pairwise(sorted(set(times))))
    lengths = [end - start for start, end in periods]
    usual, result = statistics.median(lengths or [0.0]), []
    for number, length in enumerate(lengths):
        if length > MIN_GAP:
            nearby = statistics.median(lengths[max(0, number - NEIGHBOURS) : number + NEIGHBOURS + 1])
            if length > min(MAX_GAP, GAP_INTERVALS * max(usual, nearby)):
                result.append(periods[number])
    return result


def of_problem(key: str, checks: t.Iterable[Check]) -> list[tuple[float, float]]:
    """Return the gaps in what is known about a problem. A check that saw nothing of the cluster does not fill one."""
    return between(
        check.time
        for check in checks
        if check.found(key) or not (check.found(CHECK_FAILED) or check.found(NO_NODE_REACHED))
    )


def seconds_within(gaps: t.Iterable[tuple[float, float]], start: float, end: float) -> float:
    """Return how much of the time from `start` to `end` lies in gaps."""
    return sum(max(0.0, min(end, last) - max(start, first)) for first, last in gaps)
