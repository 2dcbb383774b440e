# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report errors that RingRift's orchestrator repeats, and quote its log for other findings. Pure.

It catches nearly every exception, and a healthy one logs errors too. So an error only alerts through the outcome that
it harms, whatever words it has.
"""

import functools
import re
import typing as t

from ....module_utils._cluster.self_report import SelfReport
from ....module_utils._observation import logged_errors
from ....module_utils._observation.schema import LoggedError, Observation
from ....module_utils._release.seeds import SOURCE_FOLDERS
from ....module_utils._ringrift.log import BROKEN_HEARTBEATS
from ..._base import _text
from ..._base._command import Command
from ..._facts._facts import process_age
from ..._findings import _findings
from ..._findings._findings import Finding
from .. import _commands
from .._view import ClusterView, NodeView, for_each_node
from ._workers import Work

#: An error recurs if it was logged this often, and has not stopped.
MIN_COUNT = 3  # RECURRING_ERROR.logged
# Entries within fewer seconds are one event.
MIN_SECONDS = 20.0
#: A background loop keeps failing after this many runs in a row.
MIN_FAILED_RUNS = 3  # RECURRING_ERROR.loop
# The orchestrator has started all its loops after this many seconds.
STARTUP_SECONDS = 60.0
SHOWN_ERRORS = 3


class Quote(t.NamedTuple):
    """The evidence from a log, and a text by which to find it there."""

    evidence: t.Sequence[str] = ()
    text: str | None = None


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report the recurring errors of a managed node."""
    name, observation, view = node.name, node.observation, node.view
    # The errors of a process that is still joining must not cost it its grace period.
    if not node.connected and (process_age(observation) or 0.0) < view.settings["p2p_join_grace"]:
        return
    entries, now = observation["journal"]["errors"], observation["time"]
    for entry in entries if name in view.disconnected else ():
        if _recurs(entry, now) and (match := BROKEN_HEARTBEATS.match(_quote(entry))):
            finding = _findings.make("RECURRING_ERROR.broken_heartbeats", name, [_evidence(entry)])
            if match["package"] not in (None, *SOURCE_FOLDERS):
                finding = _findings.with_command(finding, _commands.install_command(observation, match["package"]))
            yield finding
            return
    yield from evaluate(
        name, entries, now, view.report_of(name), functools.partial(_commands.quote_command, observation)
    )


def find_on_leader(view: ClusterView) -> t.Iterator[Finding]:
    """Report the recurring errors of an unmanaged leader. Its log is only known if the check runs there."""
    leader, log = view.checked_leader, view.leader_log
    if leader and not view.is_managed(leader) and (report := view.report_of(leader)):
        yield from evaluate(leader, log.errors, log.read_at, report, log.quote_command)


def evaluate(
    name: str,
    entries: t.Iterable[LoggedError],
    now: float,
    report: SelfReport | None,
    search: t.Callable[[str | None], Command | None],
) -> t.Iterator[Finding]:
    """Return the findings from an orchestrator's log, and from what it reports about its background loops."""
    has_started = report is not None and (report["uptime_seconds"] or 0.0) >= STARTUP_SECONDS
    loops = [
        loop
        for loop in (report["loops"]["failing"] if report and report["loops"] and has_started else ())
        if loop["stopped"] or loop["failures"] >= MIN_FAILED_RUNS
    ]
    if loops:
        evidence = [
            f"{loop['name']} {'has stopped' if loop['stopped'] else 'keeps failing'}: {loop['error'] or 'no message'}"
            for loop in loops[:SHOWN_ERRORS]
        ]
        yield _findings.make(
            "RECURRING_ERROR.loop", name, evidence, first=search(loops[0]["error"] or loops[0]["name"])
        )
    errors = [entry for entry in entries if _recurs(entry, now) and (entry["level"] == "error" or entry["exception"])]
    if errors:
        command = search(quote_of(errors[0]).text)
        yield _findings.make("RECURRING_ERROR.logged", name, map(_evidence, errors[:SHOWN_ERRORS]), first=command)


@for_each_node
def check_killed_trainings(node: NodeView) -> t.Iterator[Finding]:
    """Report the trainings that RingRift's two orphan cleaners have killed."""
    lines = node.observation["resources"]["killed_jobs"]
    command = _commands.quote_command(node.observation, "Killed orphan")
    if at_start := [line for line in lines if "[OrphanReaper]" in line]:
        yield _findings.make("TRAINING_KILLED.at_start", node.name, at_start, first=command)
    if by_path := [line for line in lines if line not in at_start]:
        yield _findings.make("TRAINING_KILLED.as_selfplay", node.name, by_path, first=command)


def of_leader(view: ClusterView, work: Work) -> t.Sequence[LoggedError]:
    """Return the entries in the log of the leader that the voters name, as far as the check has them."""
    if work.leader and work.leader in view.observed:
        return view.observed[work.leader]["journal"]["errors"]
    return view.leader_log.errors if view.checked_leader == work.leader else ()


def refusals(view: ClusterView, work: Work, names: t.Iterable[str]) -> list[str]:
    """Return the reasons for which the leader has recently refused work to these nodes, if the check has its log."""
    reasons = view.leader_log.refusals if view.checked_leader == work.leader else {}
    return [f"the leader has refused work to {name}: {reasons[name]}" for name in names if name in reasons]


def quote_of(entry: LoggedError) -> Quote:
    """Quote an entry. A job's output is long and ends with the cause, so a search is for that end."""
    text = (entry["exception"] or entry["message"]).partition(logged_errors.LINE_SEPARATOR)[0]
    return Quote([f"logged {_evidence(entry)}"], text)


def matching(entries: t.Iterable[LoggedError], pattern: str, now: float | None = None) -> Quote:
    """Quote the most frequent entry that matches a pattern. With `now`, it has to recur until then."""
    matches = (entry for entry in entries if re.search(pattern, _quote(entry), re.IGNORECASE))
    recurring = (entry for entry in matches if now is None or _recurs(entry, now))
    entry = max(recurring, key=lambda entry: entry["count"], default=None)
    return quote_of(entry) if entry else Quote()


def quote_matching(entries: t.Iterable[LoggedError], pattern: str, now: float | None = None) -> list[str]:
    """Return the entry that `matching` selects, as evidence."""
    return list(matching(entries, pattern, now).evidence)


def related_entry(observation: Observation, pattern: str) -> list[str]:
    """Return the most frequent recurring entry of a node's log that matches a pattern, as evidence."""
    return quote_matching(observation["journal"]["errors"], pattern, observation["time"])


def current_error(observation: Observation) -> Quote:
    """Quote the recurring entry that is most likely to explain why a node does no work."""
    entries, now = observation["journal"]["errors"], observation["time"]
    error = matching((entry for entry in entries if entry["level"] == "error" or entry["exception"]), "", now)
    return error if error.evidence else matching(entries, "job|work", now)


def last_error(entries: t.Sequence[LoggedError]) -> list[str]:
    """Return an error of a process that has stopped, as evidence. One from the operating system causes others."""
    errors = [entry for entry in entries if entry["level"] == "error"]
    return quote_matching(errors, r"\[Errno \d+\]") or quote_matching(errors, "")


def _recurs(entry: LoggedError, now: float) -> bool:
    has_repeated = entry["count"] >= MIN_COUNT and entry["last"] - entry["first"] >= MIN_SECONDS
    return has_repeated and logged_errors.is_current(entry, now)


def _quote(entry: LoggedError) -> str:
    exception = entry["exception"]
    return f"{entry['message']} ({exception})" if exception and exception not in entry["message"] else entry["message"]


def _evidence(entry: LoggedError) -> str:
    place = f", in {entry['place']}" if entry["place"] else ""
    return f"{_text.pluralize(entry['count'], 'time')}{place}: {_quote(entry)}"
