# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one rule for work that fails in part: its share of failures over a period. Pure."""

import typing as t

from .._activity import Tally

#: A stream of work only fails with at least this many failures.
MIN_FAILURES = 3  # NO_WORK.trainings_fail
#: It fails if this percentage of its results in the last 2, 6 or 24 hours are failures.
FAILED_PERCENT = 50  # NO_WORK.trainings_fail
#: It has recovered after this many successes in a row, over at least an hour.
RECOVERY_SUCCESSES = 3  # NO_WORK.trainings_fail
LONG_PERIODS = (6 * 3600.0, 86400.0)


class Share(t.NamedTuple):
    """The results of a stream of work in one period."""

    failures: list[Tally]
    succeeded: int

    @property
    def failed(self) -> int:
        """The number of failures."""
        return sum(tally["count"] for tally in self.failures)

    @property
    def seconds(self) -> float:
        """The time from the first failure to the last."""
        return max(tally["last_at"] for tally in self.failures) - min(tally["first_at"] for tally in self.failures)


def is_too_many(failed: int, total: int) -> bool:
    """Return whether so many failures among so many results are a problem."""
    return failed >= MIN_FAILURES and 100 * failed >= FAILED_PERCENT * total


def failing(tallies: t.Iterable[Tally], now: float, lasting: float, *, at_once: bool = True) -> Share | None:
    """Return the results of the shortest period in which a stream fails, or None if there is none.

    The failures must be spread over `lasting` seconds, so that one bad item or one restart does not count. With
    `at_once`, that is not needed in a period without any success.
    """
    relevant = _since_recovery(tallies, lasting)
    # A node that has just finished a training may well fail the three attempts of one bad item.
    shortest = lasting if any(tally["kind"] == "training" for tally in relevant) else lasting / 2
    for period in (shortest, 2 * lasting, *LONG_PERIODS):
        share = _share_of(tally for tally in relevant if now - tally["last_at"] < period)
        is_high = is_too_many(share.failed, share.failed + share.succeeded)
        if is_high and (share.seconds >= lasting or (at_once and not share.succeeded)):
            return share
    return None


def since_last_success(tallies: t.Sequence[Tally]) -> Share:
    """Return the failures that no success has followed."""
    succeeded_at = max((tally["last_at"] for tally in tallies if not tally["has_failed"]), default=0.0)
    return _share_of(tally for tally in tallies if tally["last_at"] > succeeded_at)


def _share_of(tallies: t.Iterable[Tally]) -> Share:
    results = list(tallies)
    failures = [tally for tally in results if tally["has_failed"]]
    return Share(failures, sum(tally["count"] for tally in results if not tally["has_failed"]))


def _since_recovery(tallies: t.Iterable[Tally], lasting: float) -> list[Tally]:
    """Return the results without the failures from which the stream has recovered, oldest first."""
    kept: list[Tally] = []
    failed_at, successes = None, 0
    for tally in sorted(tallies, key=lambda tally: tally["last_at"]):
        kept.append(tally)
        if tally["has_failed"]:
            failed_at, successes = tally["last_at"], 0
        elif failed_at is not None:
            successes += tally["count"] if tally["first_at"] > failed_at else 1
            if successes >= RECOVERY_SUCCESSES and tally["last_at"] - failed_at >= lasting:
                kept, failed_at = [other for other in kept if not other["has_failed"]], None
    return kept
