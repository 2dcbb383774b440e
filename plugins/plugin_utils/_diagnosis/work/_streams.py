# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the streams of work that fail: a type of work, the same on one node, and the trainings of a board. Pure.

One fault spoils several streams. So a failure only counts for the first stream that has been found to fail with it,
also in later checks. Otherwise, the boards that a broken node has tried would alert as soon as it is fixed.
"""

import collections
import re
import typing as t

from ..._base import _text
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .. import _commands
from .._activity import Tally
from .._view import ClusterView
from . import _logs, _queue, _shares, _trainings
from ._shares import Share
from ._workers import Work, work_of

SHOWN_NAMES = 3


class Stream(t.NamedTuple):
    """A type of work. An empty node or board stands for all of them."""

    kind: str
    node: str = ""
    board: str = ""

    @property
    def subject(self) -> str:
        """Its name among the failed outcomes."""
        return "/".join(self).rstrip("/")


class _Unexplained:
    """The results that no failing stream has explained so far."""

    def __init__(self, view: ClusterView, work: Work) -> None:
        self.all_tallies = [tally.copy() for tally in view.activity["results"]]
        self.tallies, self.now, self.lasting = self.all_tallies, work.now, _queue.delay(work)

    def streams(self, stream_of: t.Callable[[Tally], Stream | None]) -> list[tuple[Stream, list[Tally]]]:
        """Return the streams that have any failure, each with its results."""
        grouped: dict[Stream, list[Tally]] = {}
        for tally in self.tallies:
            if (stream := stream_of(tally)) and tally["stream"] in (None, stream.subject):
                grouped.setdefault(stream, []).append(tally)
        return sorted(item for item in grouped.items() if any(tally["has_failed"] for tally in item[1]))

    def take_if_failing(self, stream: Stream, tallies: t.Sequence[Tally], *, at_once: bool = True) -> Share | None:
        """Return the share of a stream that fails, and assign its failures to it."""
        share = _shares.failing(tallies, self.now, self.lasting, at_once=at_once)
        if share:
            failed = [tally for tally in tallies if tally["has_failed"]]
            for tally in failed:
                tally["stream"] = stream.subject
            self.remove(failed)
        return share

    def remove(self, tallies: t.Iterable[Tally]) -> None:
        """Remove results."""
        removed = set(map(id, tallies))
        self.tallies = [tally for tally in self.tallies if id(tally) not in removed]

    def is_due_to_one_node(self, tallies: t.Sequence[Tally]) -> bool:
        """Return whether a stream succeeds without the node that fails most."""
        failures: collections.Counter[str] = collections.Counter()
        for tally in tallies:
            failures[tally["node"]] += tally["count"] if tally["has_failed"] else 0
        worst = failures.most_common(1)[0][0]
        others = [tally for tally in tallies if tally["node"] != worst]
        has_success = any(not tally["has_failed"] for tally in others)
        return bool(worst) and has_success and not _shares.failing(others, self.now, self.lasting)


def failures(view: ClusterView, work: Work) -> t.Iterator[tuple[str, Finding]]:
    """Yield each stream of work that fails."""
    return _evaluate(_Unexplained(view, work), view, work)


def with_streams(view: ClusterView, work: Work) -> list[Tally]:
    """Return the results in `view.activity`, with each failure assigned to the stream that it has made fail."""
    results = _Unexplained(view, work)
    list(_evaluate(results, view, work))
    return results.all_tallies


def _evaluate(results: _Unexplained, view: ClusterView, work: Work) -> t.Iterator[tuple[str, Finding]]:
    if work.is_halted:
        return
    yield from _boards_without_data(results, view, work)
    yield from _trainings_by_node(results, view, work, only_broken=True)
    yield from _boards(results, view, work, unless_one_node=True)
    yield from _trainings_by_node(results, view, work, only_broken=False)
    yield from _boards(results, view, work, unless_one_node=False)
    for stream, tallies in results.streams(lambda tally: Stream(tally["kind"])) if work.queue else ():
        if not results.is_due_to_one_node(tallies) and (share := results.take_if_failing(stream, tallies)):
            yield _finding("WORK_STUCK.failing", stream, share, view, work)
    for stream, tallies in results.streams(lambda tally: Stream(tally["kind"], tally["node"])):
        is_reported_above = stream.kind == "training" and stream.node in view.activity["trainings"]
        if is_reported_above or stream.node not in work.nodes:
            continue
        # A fault of the whole type may show on one node first.
        if share := results.take_if_failing(stream, tallies, at_once=False):
            yield _finding("WORK_STUCK.fails_on_node", stream, share, view, work)


def failed_items(view: ClusterView) -> t.Iterator[Finding]:
    """Report the error of a board whose last training has failed in all its attempts, while no stream fails for it."""
    work = work_of(view)
    for stream, tallies in _Unexplained(view, work).streams(_board_of) if work.queue else ():
        recent = [tally for tally in tallies if work.now - tally["last_at"] < _shares.LONG_PERIODS[0]]
        share = _shares.since_last_success(recent)
        if share.failed >= _shares.MIN_FAILURES and not any(tally["stream"] for tally in share.failures):
            yield _finding("WORK_STUCK.item_failed", stream, share, view, work)[1]


def _board_of(tally: Tally) -> Stream | None:
    return Stream("training", board=tally["board"]) if tally["board"] else None


def _boards_without_data(results: _Unexplained, view: ClusterView, work: Work) -> t.Iterator[tuple[str, Finding]]:
    """Yield the boards that have no data yet. That is normal for a new one, unless nothing trains at all."""
    has_trained = work.now - (view.activity["trained_at"] or 0.0) < _queue.DELAYED_SECONDS
    if not (has_trained or any(tally["kind"] == "training" and not tally["has_failed"] for tally in results.tallies)):
        return
    for stream, tallies in results.streams(_board_of) if work.queue else ():
        relevant = [tally for tally in tallies if _trainings.lacks_data(tally) or not tally["has_failed"]]
        if share := results.take_if_failing(stream, relevant, at_once=False):
            yield _finding("WORK_STUCK.no_data", stream, share, view, work)
    results.remove(filter(_trainings.lacks_data, results.tallies))


def _trainings_by_node(
    results: _Unexplained, view: ClusterView, work: Work, *, only_broken: bool
) -> t.Iterator[tuple[str, Finding]]:
    """Yield the nodes whose trainings fail. A broken one has stopped finishing any, whatever their board."""

    def stream_of(tally: Tally) -> Stream | None:
        may_train = tally["kind"] == "training" and tally["node"] in view.activity["trainings"]
        return Stream("training", tally["node"]) if may_train and not _trainings.lacks_data(tally) else None

    for stream, tallies in results.streams(stream_of):
        latest = _shares.since_last_success(tallies)
        has_no_success = len(latest.failures) == len(tallies)
        is_broken = latest.failed >= _shares.MIN_FAILURES and (has_no_success or latest.seconds >= results.lasting)
        share = results.take_if_failing(stream, tallies) if is_broken or not only_broken else None
        if share and stream.node in work.nodes and _trainings.has_ready_gpu(view, stream.node):
            # The training that it runs now may be the first to succeed.
            is_pending = not (share.succeeded or work.has_room(stream.node))
            if not is_pending:
                yield _finding("NO_WORK.trainings_fail", stream, share, view, work)


def _boards(
    results: _Unexplained, view: ClusterView, work: Work, *, unless_one_node: bool
) -> t.Iterator[tuple[str, Finding]]:
    for stream, tallies in results.streams(_board_of) if work.queue else ():
        if unless_one_node and results.is_due_to_one_node(tallies):
            continue
        # A board trains so rarely that a period without a success says little.
        if share := results.take_if_failing(
            stream, [tally for tally in tallies if not _trainings.lacks_data(tally)], at_once=False
        ):
            yield _finding("WORK_STUCK.board_fails", stream, share, view, work)


def _finding(cause: Cause, stream: Stream, share: Share, view: ClusterView, work: Work) -> tuple[str, Finding]:
    evidence, command = [_describe(stream, share, work.now)], _queue.history_command(view, work, "failed")
    if error := next((tally["error"] for tally in reversed(share.failures) if tally["error"]), None):
        evidence.append(f"last error of {stream.kind}: {error}")
    for name, quote in _quotes(stream, share, work):
        evidence.append(quote.evidence[0] if stream.node else f"{name} {quote.evidence[0]}")
        if name in work.nodes and (search := _commands.quote_command(work.nodes[name], quote.text)):
            command = _findings.on_nodes(search, [name]) if not stream.node else search
        break
    return stream.subject, _findings.make(cause, stream.node or None, evidence, first=command)


def _describe(stream: Stream, share: Share, now: float) -> str:
    subject = "trainings" if stream.kind == "training" else f"{stream.kind} items"
    subject += f" of {stream.board}" if stream.board else ""
    period = _text.format_duration(max(0.0, now - min(tally["first_at"] for tally in share.failures)))
    text = f"{share.failed} of {share.failed + share.succeeded} {subject} have failed, the first {period} ago"
    nodes = sorted({tally["node"] for tally in share.failures} - {"", stream.node})
    boards = sorted({tally["board"] for tally in share.failures} - {"", stream.board})
    if nodes:
        text += f", on {_text.join_names(nodes, SHOWN_NAMES)}"
    return f"{text} ({_text.join_names(boards, SHOWN_NAMES)})" if boards else text


def _quotes(stream: Stream, share: Share, work: Work) -> t.Iterator[tuple[str, _logs.Quote]]:
    """Yield what nodes have logged about the failures, the best first. The queue often has only an exit status."""
    for tally in reversed(share.failures):
        if tally["quote"]:
            yield tally["node"], _logs.Quote([tally["quote"]], tally["search"])
    failing_nodes = {tally["node"] for tally in share.failures}
    for name, node in work.nodes.items():
        if not stream.board and (name in failing_nodes or "" in failing_nodes):
            quote = _logs.matching(node["journal"]["errors"], f"^{re.escape(stream.kind)} ")
            if quote.evidence:
                yield name, quote


def has_succeeded(view: ClusterView, _work: Work, subject: str, since: float) -> bool:
    """Return whether a stream has had a success since then, or its node is no longer meant to train."""
    for tally in view.activity["results"]:
        kind = tally["kind"]
        streams = (Stream(kind), Stream(kind, tally["node"]), Stream(kind, board=tally["board"]))
        if not tally["has_failed"] and tally["last_at"] > since and subject in (stream.subject for stream in streams):
            return True
    nodes = set(view.members).difference(view.activity["trainings"])
    return any(subject == Stream("training", name).subject for name in nodes)
