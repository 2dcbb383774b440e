# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report a failed outcome until that outcome succeeds. Pure.

The evidence of a failure comes and goes: a GPU is busy for a moment, a restart resets a counter, or the leader deletes
its items. None of that is a success, so the last finding is repeated until a check has seen one.
"""

import typing as t

from ..._base import _text
from ..._base._command import Command
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from ..._findings._work import OUTCOME_OF
from .._activity import Failure
from .._view import ClusterView
from . import _jobs, _leader_port, _queue, _requests, _streams, _trainings
from ._workers import Work, takes_work, work_of

#: A failed outcome without a success is reported for this long after a check has last seen it fail.
MAX_AGE_SECONDS = 604800.0  # NO_WORK
# A check takes a while, so it may have missed a success from this many seconds before its own time.
CHECK_SECONDS = 120.0


class Outcome(t.NamedTuple):
    """One result of the cluster's work. Its subjects are nodes, or streams of work."""

    failures: t.Callable[[ClusterView, Work], t.Iterable[tuple[str, Finding]]]
    # Whether it has succeeded for a subject since a time, or is no longer expected.
    has_ended: t.Callable[[ClusterView, Work, str, float], bool]


# If several report the same outcome of a node, the first one has the most specific cause.
OUTCOMES = {
    "connection": Outcome(_leader_port.failures, _leader_port.has_connected),
    "request": Outcome(_requests.failures, _requests.has_ended),
    "job": Outcome(_jobs.idle_gpus, _jobs.is_no_longer_idle),
    "computing": Outcome(_jobs.unused_gpus, _jobs.computes),
    "completion": Outcome(_streams.failures, _streams.has_succeeded),
    "training": Outcome(_trainings.failures, _trainings.has_ended),
    "filling": Outcome(_queue.unfilled_queue, _queue.was_filled),
    "start": Outcome(_queue.waiting_types, _queue.has_started),
}


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report the outcomes that fail now, and those that have failed before and not succeeded since."""
    work = work_of(view)
    findings = _current(view, work)
    for key, failure in view.activity["failures"].items():
        name, cause = failure["node"], t.cast(Cause, failure["cause"])
        if not (name in work.nodes if name else work.queue):
            continue
        related = (item for other, item in findings.items() if other == key or (name and item["node"] == name))
        if all(OUTCOME_OF.get(item["cause_name"]) != OUTCOME_OF[cause] for item in related):
            age = _text.format_duration(work.now - failure["seen"])
            evidence = [*failure["evidence"], f"that was {age} ago, and no check has seen a success since"]
            names = {"leader": work.leader or "the leader"}
            first = Command(failure["first"] or "", "reads")
            findings[key] = _findings.make(cause, name, evidence, names, first=first)
    yield from findings.values()


def updated(view: ClusterView, work: Work) -> dict[str, Failure]:
    """Return the outcomes that have failed. `view.activity` must have all other parts from this check."""
    if not view.observed:
        return view.earlier["failures"]
    failures = {key: item for key, item in view.earlier["failures"].items() if _lasts(key, item, view, work)}
    for key, finding in _current(view, work).items():
        if finding["cause_name"] in OUTCOME_OF:
            failures[key] = Failure(
                cause=finding["cause_name"],
                node=finding["node"],
                seen=work.now,
                evidence=finding["evidence"],
                first=finding.get("first") if finding.get("first_effect") == "reads" else None,
            )
    return failures


def _current(view: ClusterView, work: Work) -> dict[str, Finding]:
    findings: dict[str, Finding] = {}
    for name, outcome in OUTCOMES.items():
        explained = {_outcome_on_node(finding) for finding in findings.values()} - {None}
        for subject, finding in outcome.failures(view, work):
            if _outcome_on_node(finding) not in explained:
                findings[f"{name} {subject}"] = finding
    return findings


def _outcome_on_node(finding: Finding) -> tuple[str, str] | None:
    outcome = OUTCOME_OF.get(finding["cause_name"])
    return (outcome, finding["node"]) if outcome and finding["node"] else None


def _lasts(key: str, failure: Failure, view: ClusterView, work: Work) -> bool:
    outcome, _space, subject = key.partition(" ")
    name, age = failure["node"], work.now - failure["seen"]
    is_known = outcome in OUTCOMES and failure["cause"] in OUTCOME_OF
    if not is_known or abs(age) > MAX_AGE_SECONDS or work.is_halted or (name and work.limit == float("inf")):
        return False
    has_ended, since = OUTCOMES[outcome].has_ended, min(failure["seen"], work.now) - CHECK_SECONDS
    if name is None:
        return not (work.queue and has_ended(view, work, subject, since))
    if name not in work.nodes:
        return name in view.members and not (name in view.observed and view.observed[name]["halted"])
    is_expected = takes_work(work.nodes[name], view.cluster["hosts"][name])
    return is_expected and not has_ended(view, work, subject, since)
