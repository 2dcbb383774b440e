# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count the results of the last day by type of work, node and board. The leader soon deletes its items. Pure."""

import re
import typing as t

from ....module_utils._cluster.work_queue import Result
from ....module_utils._observation.logged_errors import board_in
from .._activity import MAX_GAP, Tally
from .._view import ClusterView
from . import _logs, _shares, _trainings
from ._workers import Work

# The log and the leader's queue record the same result within this many seconds.
SAME_RESULT = 60.0
# Results of one kind within this many seconds share a tally, so that a busy cluster's report stays small.
TALLY_SECONDS = 1800.0
# The orchestrator logs one of these when a training that it has claimed fails.
_FAILED = re.compile(r"Training (failed: |subprocess error|data too small|data still corrupt)|Refusing from-random")
# RingRift also reports a tournament that it skips for lack of models in this way.
_SKIPPED_TOURNAMENT = ("tournament", "execution_failed")
# This stands in place of a stream. The failure is kept so that no later check reads it from a log again.
_BEFORE_GAP = "(before a gap)"

_Key = tuple[str, str, str, bool]


def updated(view: ClusterView, work: Work) -> list[Tally]:
    """Return the earlier results and the new ones, oldest first. `view.activity` must have this check's models."""
    if not view.observed:
        return view.earlier["results"]

    def is_recent(tally: Tally) -> bool:
        # A time in the future was measured with a wrong clock.
        return -TALLY_SECONDS < work.now - tally["last_at"] < max(_shares.LONG_PERIODS)

    known = _by_key(filter(is_recent, _earlier_results(view, work.now)))
    # The queue only has the node of an item's last attempt, and lacks a training that took long.
    sources = [_by_key(filter(is_recent, source)) for source in (_from_queue(view, work), _from_nodes(view, work))]
    for key in dict.fromkeys([*sources[0], *sources[1]]):
        tallies = known.setdefault(key, [])
        counted_until = max((tally["last_at"] for tally in tallies), default=0.0)
        queued, own = (_after(counted_until, source.get(key, ())) for source in sources)
        for tally in _without_duplicates(queued, own):
            _add(tally, tallies)
    return sorted((tally for tallies in known.values() for tally in tallies), key=lambda tally: tally["last_at"])


def _earlier_results(view: ClusterView, now: float) -> list[Tally]:
    """Return the results of earlier checks. After a gap, a failure only counts if it has already made a stream fail.

    The successes in a gap are unknown, so the failures on its two sides don't show that a stream kept failing.
    """
    results = view.earlier["results"]
    if now - max(view.earlier["check_times"], default=now) <= MAX_GAP:
        return results
    return [{**tally, "stream": tally["stream"] or _BEFORE_GAP} if tally["has_failed"] else tally for tally in results]


def _by_key(tallies: t.Iterable[Tally]) -> dict[_Key, list[Tally]]:
    grouped: dict[_Key, list[Tally]] = {}
    for tally in sorted(tallies, key=lambda tally: tally["last_at"]):
        grouped.setdefault((tally["kind"], tally["node"], tally["board"], tally["has_failed"]), []).append(tally)
    return grouped


def _after(counted_until: float, tallies: t.Iterable[Tally]) -> list[Tally]:
    """Return the results that earlier checks have not counted."""
    new: list[Tally] = []
    for tally in tallies:
        if tally["first_at"] > counted_until + SAME_RESULT:
            new.append(tally)
        elif tally["last_at"] > counted_until + SAME_RESULT:
            share = (tally["last_at"] - counted_until) / (tally["last_at"] - tally["first_at"])
            count = max(1, round((tally["count"] - 1) * min(1.0, share)))
            new.append({**tally, "count": count, "first_at": tally["last_at"]})
    return new


def _without_duplicates(queued: list[Tally], own: list[Tally]) -> list[Tally]:
    """Return the results of the source that has more. The last one gets what both know about the error."""
    if not (queued and own):
        return queued or own
    *earlier, last = max(queued, own, key=lambda tallies: sum(tally["count"] for tally in tallies))
    last = {**last, "error": queued[-1]["error"], "quote": own[-1]["quote"], "search": own[-1]["search"]}
    return [*earlier, {**last, "last_at": max(queued[-1]["last_at"], own[-1]["last_at"])}]


def _add(new: Tally, tallies: list[Tally]) -> None:
    if tallies and new["last_at"] - tallies[-1]["first_at"] < TALLY_SECONDS:
        last = tallies.pop()
        new = {
            **new,
            "count": last["count"] + new["count"],
            "first_at": last["first_at"],
            "error": new["error"] or last["error"],
            "quote": new["quote"] or last["quote"],
            "search": new["search"] or last["search"],
            "stream": last["stream"],
        }
    tallies.append(new)


def _single(kind: str, node: str, board: str, ended_at: float, error: str | None = None) -> Tally:
    return Tally(
        kind=kind,
        node=node,
        board=board,
        has_failed=error is not None,
        count=1,
        first_at=ended_at,
        last_at=ended_at,
        error=error,
        quote=None,
        search=None,
        stream=None,
    )


def retried_items(view: ClusterView, work: Work) -> dict[str, int]:
    """Return the failed attempts of each item that is tried again, so that no later check counts them once more."""
    if work.queue is None:
        return view.earlier["retried"]
    results = (result for items in work.types.values() for result in items["results"])
    return {result["item"]: result["failures"] for result in results if result["is_retried"]}


def _from_queue(view: ClusterView, work: Work) -> t.Iterator[Tally]:
    """Yield the leader's results. A failed item counts with each of its attempts."""
    for kind, items in work.types.items():
        for result in items["results"]:
            new = result["failures"] - view.earlier["retried"].get(result["item"], 0)
            if new > 0 or not result["is_retried"]:
                for tally in _queued(kind, result, work):
                    yield {**tally, "count": max(1, new)}


def _queued(kind: str, result: Result, work: Work) -> t.Iterator[Tally]:
    if (result["error"] or "").startswith(f"{kind}_disabled:"):
        # The node returns work that it may not do, so the loss only counts for the type, once no other has taken it.
        yield from () if result["is_retried"] else [_single(kind, "", "", result["ended_at"], result["error"])]
    elif kind == "training":
        yield from _queued_training(result, work)
    elif (kind, result["error"]) != _SKIPPED_TOURNAMENT:
        yield _single(kind, result["node"], "", result["ended_at"], result["error"])


def _queued_training(result: Result, work: Work) -> t.Iterator[Tally]:
    """Yield the result of a training. One that has timed out was abandoned or is still running, so it has none."""
    name, error = result["node"], result["error"]
    if result["has_timed_out"]:
        return
    items = (
        item for item in work.trainings_of(name) if (item["completed_at"], item["error"]) == (result["ended_at"], None)
    )
    if (
        error is None
        and name in work.nodes
        and any(_trainings.has_model(item, work.nodes[name], work) is False for item in items)
    ):
        error = "it completed without writing a model"
    yield _single("training", name, result["board"] or board_in(error or ""), result["ended_at"], error)


def _from_nodes(view: ClusterView, work: Work) -> t.Iterator[Tally]:
    for name, node in work.nodes.items():
        for model in view.activity["models"].get(name, ()):
            if model["state"] != "training":
                yield _single("training", name, board_in(model["path"].rpartition("/")[2]), model["ended_at"])
        for entry in node["journal"]["errors"]:
            if _FAILED.match(entry["message"]):
                tally, quote = (
                    _single("training", name, board_in(entry["message"]), entry["last"], ""),
                    _logs.quote_of(entry),
                )
                yield {
                    **tally,
                    "count": entry["count"],
                    "first_at": entry["first"],
                    "quote": quote.evidence[0],
                    "search": quote.text,
                }
