# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a check sends a notification (`p2p_notify`), and compose it. Pure, apart from the local time zone.

A problem is identified by its key: its cause, followed by its node if it has one. `record/` has the record of
checks and the rule that decides from it. `chat/` has the texts and the stored alerts.
"""

import typing as t

from ...module_utils._cluster.view import epoch_seconds
from .._findings._catalogue import CAUSES, OUTAGE_SYMPTOMS
from .._records._types import Report
from .._report import _history, _resolution, _symptoms
from .._report.record import _checks, _durations, _hours, _record
from .._report.record._record import Check
from .chat import _alert_state, _markup
from .chat._alert_state import AlertState, known_problems, parse_state
from .chat._message import Message
from .chat._terminal import Terminal

__all__ = ["AlertState", "CheckResult", "check_result", "decide", "failed_check", "known_problems", "parse_state"]

# Seconds between daily messages, so that silence means a broken check. Timers are not quite punctual.
DAILY_MESSAGE_SECONDS = 86400 - 300
# The checks that no report has recorded are kept up to this number, which is a day at the shortest interval.
MAX_UNRECORDED = 300
GREETING = "You will get a message when something changes, and one every day."


class CheckResult(t.NamedTuple):
    """The result of one run."""

    # This is None if the check could not run, and `failure` then says why.
    report: Report | None
    failure: str = ""
    # The checks that earlier reports have recorded, and those of this run.
    recorded: t.Sequence[Check] = ()
    own: t.Sequence[Check] = ()
    # Known problems that the check has seen to be gone, and those whose alerts close without a message.
    absent: t.Collection[str] = ()
    dropped: t.Collection[str] = ()


class NotificationDecision(t.NamedTuple):
    """A message, and the state to store if it is delivered or lost."""

    # None if there is nothing to report.
    text: str | None
    if_delivered: AlertState
    if_lost: AlertState


def failed_check(reason: str) -> CheckResult:
    """Return the result of a check that could not run."""
    return CheckResult(None, reason)


def check_result(
    report: Report, known_keys: t.Iterable[str], witnesses: t.Mapping[str, t.Collection[str]] | None = None
) -> CheckResult:
    """Return the result of the run with this report. `known_keys` and `witnesses` come from the stored state."""
    started, known = epoch_seconds(report["run"]["started"]) or 0.0, list(known_keys)
    recorded = [check for check in _record.load(report["history"].get("checks", ())) if check.time < started]
    if not report["after"].get("evaluated", True):
        return CheckResult(None, "An error stopped the evaluation.", recorded)
    own = _checks.of_run(report, [*known, *(recorded[-1].problems if recorded else ())])
    findings = report["after"]["findings"]
    without_alert = {_history.key(finding) for finding in findings if not _history.is_severe(finding)}
    without_alert.update([_history.without_cause(key) for key in without_alert])
    absent, dropped = list[str](), list[str]()
    for key in set(known).difference(_severe(own[-1])):
        if _resolution.is_retired(key) and not any(_history.without_cause(other) == key for other in _severe(own[-1])):
            dropped.append(key)
        elif _resolution.is_resolved(key, report, (witnesses or {}).get(key)):
            (dropped if _is_event(key) or _resolution.needs_missing_cluster(key, report) else absent).append(key)
        elif key in without_alert or _resolution.is_unmonitored(key, report):
            dropped.append(key)
    return CheckResult(report, "", recorded, own, absent, dropped)


def _severe(check: Check) -> list[str]:
    return [key for key, problem in check.problems.items() if problem["status"] == "severe"]


def _is_event(key: str) -> bool:
    """Return whether a finding is about the past, such as a killed training. Its expiry is no news."""
    return any(entry.is_over for cause, entry in CAUSES.items() if cause == key.partition(" ")[0])


def decide(
    result: CheckResult, state: AlertState, now: float, storage_error: str = "", terminal: Terminal | None = None
) -> NotificationDecision:
    """Return the message for a run, if it needs one.

    The first message to a channel has every severe problem. So has one with a `storage_error`, because the next check
    will not know of this one.
    """
    unrecorded = _unrecorded_checks(result, state, now)
    checks = _durations.without_repeated_stalls(sorted([*result.recorded, *unrecorded], key=lambda check: check.time))
    state = _alert_state.with_causes(state, _severe(unrecorded[-1]))
    told = [key for key in state["told"] if key not in result.dropped]
    undelivered = [key for key in state["undelivered"] if key not in result.dropped]
    new = _new_alerts(result, checks, told, undelivered, at_once=not state["at"] or bool(storage_error))
    resolved = _resolved_alerts(result, checks, told)
    missed = [key for key in undelivered if key not in new]
    since = {**_first_sightings(result, told), **_beginnings(new, checks, told), **state["since"]}
    # A check that has failed only once leaves the daily message to the next one, which knows more.
    can_summarize = result.report is not None or _resolution.CHECK_FAILED in (*told, *new)
    # If nothing can be stored, each check would repeat the daily message and the news.
    is_daily = can_summarize and not (storage_error or 0 <= now - state["summarized"] < DAILY_MESSAGE_SECONDS)

    message = Message(result.report, result.failure, result.absent, checks, since, terminal, state["summarized"])
    notes = [] if state["at"] else [GREETING]
    if storage_error:
        notes.append(f"This message may repeat, because the controller cannot store its alerts: {storage_error}")
    text, announced = message.news(new, resolved, missed, notes)
    events = [] if storage_error else message.events(state["at"] or 0.0)
    text = "\n\n".join(filter(None, [*events, text]))
    # A missed problem that was not seen to be gone is now an open alert.
    opened = [*announced, *(key for key in missed if key not in result.absent)]
    remaining = [key for key in told if key not in resolved]
    if is_daily and (state["at"] or not text):
        combined = message.with_daily(text, remaining, new, notes)
        # After a long alert, the daily message waits for the next check.
        is_daily = not text or len(combined) <= _markup.MAX_LENGTH
        text = combined if is_daily else text

    def stored(open_alerts: list[str], lost: list[str]) -> AlertState:
        keys = [*open_alerts, *lost]
        return {
            **state,
            "told": open_alerts,
            "undelivered": lost,
            "since": {key: since[key] for key in keys if key in since},
            "witnesses": _witnesses(keys, state, result),
            "unrecorded": _record.store(unrecorded),
        }

    if not text:
        return NotificationDecision(None, stored(told, []), stored(told, []))
    delivered = stored([*remaining, *opened], [])
    delivered.update({"at": now, "summarized": now if is_daily else state["summarized"]})
    return NotificationDecision(text, delivered, stored(told, [*missed, *new]))


def _unrecorded_checks(result: CheckResult, state: AlertState, now: float) -> list[Check]:
    """Return the recent checks that no earlier report has recorded. Those of this run come last."""
    times = {check.time for check in result.recorded}
    stored = (check for check in _record.load(state["unrecorded"]) if check.time not in times)
    checks = [check for check in stored if 0 <= now - check.time <= _record.KEPT_SECONDS][-MAX_UNRECORDED:]
    latest = max([*result.recorded[-1:], *checks[-1:]], key=lambda check: check.time, default=Check(0.0, {}, {}))
    for check in result.own or [_checks.failed(now, [*known_problems(state), *latest.problems])]:
        # An operator's own playbook may give a report any time, or none.
        is_plausible = max(latest.time, now - _record.DAY) < check.time <= now
        latest = check if is_plausible else check._replace(time=max(now, latest.time))
        checks.append(latest)
    return checks


def _new_alerts(
    result: CheckResult, checks: t.Sequence[Check], told: t.Sequence[str], overdue: t.Container[str], *, at_once: bool
) -> list[str]:
    """Return the problems whose alerts open now. A symptom brings its causes along."""
    pending = [key for key in _severe(checks[-1]) if key not in told]
    causes = _symptoms.severe_causes_of_symptoms(result.report["after"]) if result.report else {}
    confirmed = set()
    for key in pending:
        if at_once or key in overdue or _durations.has_lasted(key, checks, told):
            confirmed.update([key, *causes.get(key, ())])
    return [key for key in pending if key in confirmed]


def _resolved_alerts(result: CheckResult, checks: t.Sequence[Check], told: t.Sequence[str]) -> list[str]:
    """Return the alerts that close now. After a repair, the check that verifies it is enough."""
    is_verified = result.report is not None and result.report["verified"]
    ended = [key for key in told if key in result.absent and (is_verified or _durations.has_ended(key, checks))]
    # The end of a cause is announced together with that of its node's outage.
    returning = (_resolution.parse_key(key) for key in told if key not in ended and not checks[-1].found(key))
    waiting = {node for code, node in returning if code in OUTAGE_SYMPTOMS}
    return [key for key in ended if key.partition(" ")[2] not in waiting]


def _beginnings(keys: t.Sequence[str], checks: t.Sequence[Check], told: t.Container[str]) -> dict[str, float]:
    """Return when problems began. A GPU has been idle for some time before a rule reports it."""
    periods, result = _hours.periods(checks) if keys else {}, {}
    for key in keys:
        cause, _space, node = key.partition(" ")
        lost = [period.start for period in periods.get(node, [])[-1:] if period.cause == cause]
        result[key] = min([_durations.began(key, checks, told), *lost])
    return result


def _first_sightings(result: CheckResult, keys: t.Iterable[str]) -> dict[str, float]:
    """Return when the history of findings has first seen these problems, for the alerts of earlier releases."""
    records = result.report["history"]["findings"] if result.report else {}
    times = {key: epoch_seconds(records[key].get("since", "")) for key in keys if key in records}
    return {key: moment for key, moment in times.items() if moment}


def _witnesses(keys: t.Iterable[str], state: AlertState, result: CheckResult) -> dict[str, list[str]]:
    witnesses = {}
    for key in keys:
        nodes = state["witnesses"].get(key)
        if " " not in key and result.report and result.own[-1].found(key):
            nodes = sorted({*(nodes or ()), *_resolution.checked_nodes(result.report)})
        if nodes:
            witnesses[key] = nodes
    return witnesses
