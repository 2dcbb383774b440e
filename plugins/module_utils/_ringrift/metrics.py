# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the metrics of RingRift's training loop, which have one row of JSON for each finished iteration.

`make drift` looks for each key that this file spells out in the loop's source.
"""

from __future__ import annotations

import contextlib
import datetime
import json
import typing as t

# A row has about 6 kB.
MAX_ROW_BYTES = 1024 * 1024
MAX_ITERATION, _ID_LENGTH, _MAX_FIGURE = 10**9, 64, 10**8
# A reader of a whole file takes at most this much, which is about 5,000 iterations.
MAX_BYTES = 32 * 1024 * 1024
# The keys under which a row records these options of the loop.
RECORDED_OPTIONS = {"--lr": "base_lr", "--lr-schedule": "lr_schedule", "--train-window": "train_window"}


class Row(t.NamedTuple):
    """One finished iteration. The rows of earlier loops have no digests."""

    iteration: int
    is_promoted: bool
    # The quality gate has refused the candidate, and excludes the iteration's data from later trainings.
    is_excluded: bool
    has_fingerprint: bool
    window: int
    commit: str
    # The digests of the best network before and after the iteration, and of its data file.
    former_network: str
    network: str
    data: str
    # The figures are None if the row lacks them. The rating is the loop's own estimate from its promotions.
    rating: float | None
    promotions: int | None
    seconds: float | None
    finished_at: float | None
    # Only each tenth row can report a plateau.
    has_plateau: bool
    # The options that the row records, as words of a command line.
    options: tuple[str, ...]


class Summary(t.TypedDict):
    """What all rows of a loop's metrics add up to."""

    rating: float | None
    # The count is None if no row has one. The last promotion is None if no row shows one.
    promotions: int | None
    promoted_in: int | None
    promoted_at: float | None
    # How many rows have a duration, and the sum of these.
    timed_rows: int
    seconds: float
    # The same sum with the time that restarts have cost, but without pauses.
    elapsed_seconds: float
    # These only cover the rows since the last promotion: the latest one that reports a plateau, and the longest
    # sequence of candidates that the quality gate has refused.
    plateau_in: int | None
    refused_in_a_row: int


def parse_row(line: bytes | str) -> Row:
    """Parse a line of the metrics. Raises ValueError."""
    if len(line) > MAX_ROW_BYTES:
        raise ValueError("a row is too long")
    try:
        row = json.loads(line)
        training, window = row.get("training") or {}, row.get("train_window")
        networks = training.get("evaluation_identity") or {}
        if type(row["iteration"]) is not int or not 0 <= row["iteration"] < MAX_ITERATION:
            raise TypeError
        promotions, seconds = _figure(row.get("total_promotions")), _figure(row.get("iteration_time_s"))
        plateau = row.get("plateau")
        return Row(
            iteration=row["iteration"],
            is_promoted=bool(row.get("promoted")),
            is_excluded=bool((row.get("quality_gate") or {}).get("critical")),
            has_fingerprint="data_quality_fingerprint" in row,
            window=window if type(window) is int else 0,
            commit=_identifier(row.get("git_sha")),
            former_network=_identifier(networks.get("best")),
            network=_identifier(networks.get("candidate" if row.get("promoted") else "best")),
            data=_identifier((training.get("training_data") or {}).get("iteration_sha256")),
            rating=_figure(row.get("estimated_elo")),
            promotions=None if promotions is None else int(promotions),
            seconds=seconds if seconds is not None and seconds >= 0 else None,
            finished_at=_epoch_seconds(row.get("timestamp")),
            has_plateau=isinstance(plateau, dict) and plateau.get("detected") is True,
            options=tuple(f"{name}={_identifier(row[key])}" for name, key in RECORDED_OPTIONS.items() if row.get(key)),
        )
    except (AttributeError, KeyError, RecursionError, TypeError, ValueError) as error:
        raise ValueError("a row is invalid") from error


def _identifier(value: object) -> str:
    return str(value or "")[:_ID_LENGTH]


def _figure(value: object) -> float | None:
    """Return a plausible number, which NaN is not. An odd figure does not keep the loop from using its row."""
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        return None
    return float(value) if abs(value) < _MAX_FIGURE else None


def _epoch_seconds(value: object) -> float | None:
    with contextlib.suppress(OverflowError, OSError, ValueError):
        return datetime.datetime.fromisoformat(str(value)).timestamp()
    return None


def valid_rows(lines: t.Iterable[bytes | str]) -> t.Iterator[Row]:
    """Yield the rows that can be read. The loop itself refuses metrics with a damaged one."""
    for line in lines:
        with contextlib.suppress(ValueError):
            yield parse_row(line)


def without_torn_row(metrics: bytes) -> bytes:
    """Return the metrics without a last row that is only partly written.

    A full disk leaves the beginning of a row. After a power cut, any of its blocks can also have zeros.
    """
    start = metrics.rstrip().rfind(b"\n") + 1
    line = metrics[start:]
    try:
        json.loads(line)
    except (RecursionError, ValueError):
        is_torn = line.startswith((b"{", b"\0")) or not line.endswith(b"\n")
        return metrics[:start] if is_torn else metrics
    return metrics


def last_row(metrics: bytes) -> Row | None:
    """Return the last row that can be read."""
    return next(valid_rows(reversed(metrics.splitlines())), None)


def summarize(rows: t.Sequence[Row]) -> Summary:
    """Add up the rows of a loop's metrics."""
    promoted, plateau_in, refused, most_refused = None, None, 0, 0
    for row in rows:
        if row.is_promoted:
            promoted, plateau_in, refused, most_refused = row, None, 0, 0
            continue
        plateau_in = row.iteration if row.has_plateau else plateau_in
        refused = refused + 1 if row.is_excluded else 0
        most_refused = max(most_refused, refused)
    durations = [row.seconds for row in rows if row.seconds is not None]
    return Summary(
        rating=next((row.rating for row in reversed(rows) if row.rating is not None), None),
        promotions=next((row.promotions for row in reversed(rows) if row.promotions is not None), None),
        promoted_in=promoted.iteration if promoted else None,
        promoted_at=promoted.finished_at if promoted else None,
        timed_rows=len(durations),
        seconds=sum(durations, 0.0),
        elapsed_seconds=_elapsed_seconds(rows, max(durations, default=0.0)),
        plateau_in=plateau_in,
        refused_in_a_row=most_refused,
    )


def _elapsed_seconds(rows: t.Sequence[Row], longest: float) -> float:
    """Add up the time from row to row, because a row's own duration only counts from the loop's last restart.

    A restart loses at most one iteration. So a gap of more than twice the longest one is a pause.
    """
    total, previous = 0.0, None
    for row in rows:
        gap = row.finished_at - previous if row.finished_at and previous else 0.0
        if row.seconds is not None:
            total += gap if row.seconds < gap <= 2 * longest else row.seconds
        previous = row.finished_at
    return total


def first_network(metrics: bytes) -> str:
    """Return the digest of the network from which a loop has started, or an empty string if that is unknown."""
    first = next(valid_rows([metrics.partition(b"\n")[0]]), None)
    return first.former_network if first else ""
