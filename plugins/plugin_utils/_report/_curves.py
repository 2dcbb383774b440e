# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lay out each training's rating by iteration for the HTML report. Pure, apart from the local time zone."""

import math
import time
import typing as t

from ...module_utils._ringrift import metrics
from .._base import _text
from .._facts import _progress
from .._facts._progress import LoopProgress
from .._records._types import ClusterSnapshot
from . import _progress_text
from ._saved_metrics import SavedMetrics

# An axis has at most this many steps, so that its labels fit on a phone.
MAX_STEPS = 5
# A flat curve gets an axis that covers this much of the rating.
MIN_RATING_RANGE = 20.0
# With more promotions than this, their marks are smaller.
MAX_LARGE_MARKS = 40


class Mark(t.NamedTuple):
    """A point with a text. Its position is in percent, from the left and from the top."""

    left: float
    top: float
    text: str


class Curve(t.NamedTuple):
    """The drawing of one series."""

    # The corners of the line, as SVG wants them.
    points: str
    promotions: list[Mark]
    last: Mark
    iterations: list[Mark]
    ratings: list[Mark]
    is_dense: bool


class Training(t.NamedTuple):
    """What the page shows about one training."""

    title: str
    figures: str
    saved: str
    curve: Curve | None


def of(snapshot: ClusterSnapshot, saved: t.Sequence[SavedMetrics], now: float) -> list[Training]:
    """Return the loops that the check has seen, and then the other series. `saved` has the newest series first."""
    trainings, others = [], list(saved)
    for node, loop in _progress_text.loops(snapshot):
        series = next((series for series in others if _is_of_loop(series, node, loop)), None)
        title, figures = _progress_text.title(loop["name"], node), _progress_text.describe(loop, now)
        if series:
            others.remove(series)
            trainings.append(Training(title, figures, _describe_copy(series), curve(series.rows)))
        else:
            trainings.append(Training(title, figures, "The curve follows once an iteration is saved.", None))
    for series in others:
        results = _progress.results(series.rows[-1].iteration, metrics.summarize(series.rows))
        title, figures = _progress_text.title(series.name, series.node), _progress.describe_results(results)
        figures = "; ".join(filter(None, ["not seen running", figures]))
        trainings.append(Training(_text.one_line(title), figures, _describe_copy(series), curve(series.rows)))
    return trainings


def _is_of_loop(series: SavedMetrics, node: str, loop: LoopProgress) -> bool:
    """Return whether a loop continues a series. A declared training takes its series along to its next node."""
    if loop["is_declared"]:
        return series.is_declared and series.name == loop["name"]
    return (series.node, series.path) == (node, loop["path"])


def _describe_copy(series: SavedMetrics) -> str:
    when = time.strftime("%Y-%m-%d %H:%M %Z", time.localtime(series.saved_at))
    return _text.one_line(f"Last saved on {when}, up to iteration {series.rows[-1].iteration}, in {series.series}.")


def curve(rows: t.Iterable[metrics.Row]) -> Curve | None:
    """Return the drawing of these rows, or None if none has a rating."""
    ratings, promoted = {}, set()
    for row in sorted(rows, key=lambda row: row.iteration):
        if row.rating is not None:
            ratings[row.iteration] = row.rating
            if row.is_promoted:
                promoted.add(row.iteration)
    if not ratings:
        return None
    last, lowest, highest = max(ratings), min(ratings.values()), max(ratings.values())
    margin = max(0.0, MIN_RATING_RANGE - (highest - lowest)) / 2
    across, up = _ticks(0, max(last, 1)), _ticks(lowest - margin, highest + margin)

    def mark(iteration: int, rating: float, text: str) -> Mark:
        top = 100 * (up[-1] - rating) / (up[-1] - up[0])
        return Mark(round(100 * iteration / across[-1], 2), round(top, 2), text)

    marks = {
        number: mark(number, value, f"iteration {number}: rating {value:.0f}") for number, value in ratings.items()
    }
    return Curve(
        points=" ".join(f"{point.left:g},{point.top:g}" for point in marks.values()),
        promotions=[marks[number] for number in sorted(promoted)],
        last=marks[last],
        iterations=[mark(number, up[0], str(number)) for number in across],
        ratings=[mark(0, value, str(value)) for value in up],
        is_dense=len(promoted) > MAX_LARGE_MARKS,
    )


def _ticks(low: float, high: float) -> range:
    """Return round whole numbers that enclose a range."""
    least = max(1.0, (high - low) / MAX_STEPS)
    unit = 10 ** math.floor(math.log10(least))
    step = next(factor * unit for factor in (1, 2, 5, 10) if factor * unit >= least)
    return range(math.floor(low / step) * step, math.ceil(high / step) * step + 1, step)
