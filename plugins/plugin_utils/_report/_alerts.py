# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a check sends a notification (`p2p_notify`), and what it says. Pure.

A problem is identified by its key: its cause, followed by its node if it has one.
"""

from __future__ import annotations

import typing as t

from .._base import _text
from .._findings import _catalogue
from .._findings._catalogue import Severity, Trait
from .._observation import _validation
from . import _causes, _console, _gpus, _headline, _history, _last_day, _next_step, _resolution, _snapshot
from ._resolution import CHECK_FAILED, NO_NODE_REACHED, QUORUM_LOST
from ._types import Report

# Format 1 has codes instead of causes in its keys, and no severities.
FORMAT = 2
# Seconds between messages when nothing changes, so that silence means a broken check. Timers are not quite punctual.
DAILY_MESSAGE_SECONDS = 86400 - 300
# These limits keep a message below the 2000 characters that Discord accepts.
HEADLINE_LENGTH, LINE_LENGTH, SHORT_LINE_LENGTH, COMMAND_LENGTH = 240, 150, 100, 260
NEW_LINES, WORSE_LINES, RESOLVED_LINES, DAY_LINES, NAMES = 4, 1, 3, 6, 3
PREVIEW_NOTE = "The command below only previews the repair. To repair, run it without --check."
# A problem keeps returning if it has appeared this often within a day. That ends after CALM_SECONDS without it.
RETURNS, DAY, CALM_SECONDS = 3, 86400.0, 6 * 3600.0


class AlertState(t.TypedDict):
    """The state of alerts that is stored between checks."""

    format: int
    # When the last message was delivered, in epoch seconds, or 0 if there was none.
    at: float
    # Distinguishes one webhook URL from another without revealing it.
    channel: str
    # The open alerts.
    told: list[str]
    # The problems that the last two checks found, the newest first.
    looks: list[list[str]]
    # The highest severity that was sent for each open alert.
    severities: t.NotRequired[dict[str, Severity]]
    # For each problem of the whole cluster, the nodes that were checked while it was open.
    witnesses: t.NotRequired[dict[str, list[str]]]
    # New problems in messages that could not be delivered.
    undelivered: t.NotRequired[list[str]]
    # When a message last described the 24 hours before it.
    summarized: t.NotRequired[float]
    # For each problem, the times in the last day at which it appeared or returned.
    appeared: t.NotRequired[dict[str, list[float]]]


class CheckResult(t.NamedTuple):
    """The result of one check."""

    headline: str
    # The description of each problem, the most severe first.
    problems: t.Mapping[str, str]
    # The command to run next.
    command: str
    # The counts of nodes and voters.
    state: str = ""
    # Known problems that the check has seen to be gone, and those that are muted or no longer apply.
    absent: t.Collection[str] = ()
    dropped: t.Collection[str] = ()
    # The run has repaired the cluster and verified the result, so one check is enough.
    certain: bool = False
    checked_nodes: t.Collection[str] = ()
    # The problems for which one check is enough, and the description of the last 24 hours.
    urgent: t.Collection[str] = (QUORUM_LOST,)
    last_day: t.Sequence[str] = ()
    # What the check has not covered.
    coverage: str = ""
    # The severity of each finding that is not muted, and the causes of each problem that is only a symptom.
    severities: t.Mapping[str, Severity] = {}
    causes: t.Mapping[str, t.Sequence[str]] = {}


class NotificationDecision(t.NamedTuple):
    """A message, and the state to store if it is delivered or lost."""

    # None if there is nothing to report.
    text: str | None
    if_delivered: AlertState
    if_lost: AlertState


def parse_state(data: object) -> AlertState:
    """Return the stored state, or an empty one if it is damaged."""
    empty: AlertState = {"format": FORMAT, "at": 0.0, "channel": "", "told": [], "looks": []}
    if not isinstance(data, dict) or data.get("format") not in (1, FORMAT):
        return empty
    optional = {"witnesses": {}, "undelivered": [], "summarized": 0.0, "appeared": {}, "severities": {}}
    valid = _validation.checked({**optional, **data}, AlertState)
    return (
        t.cast(AlertState, {**{key: data[key] for key in valid if key in data}, "format": FORMAT}) if valid else empty
    )


def known_problems(state: AlertState) -> list[str]:
    """Return the problems for which the next check must determine whether they are resolved."""
    return list(dict.fromkeys([*state["told"], *state.get("undelivered", ()), *_last_problems(state)]))


def _last_problems(state: AlertState) -> list[str]:
    return state["looks"][0] if state["looks"] else []


# --- the result of a check ---


def failed_check(reason: str) -> CheckResult:
    """Return the result of a check that could not run."""
    return CheckResult(
        "The cluster check could not run, so the cluster is not monitored.", {CHECK_FAILED: reason}, _catalogue.DIAGNOSE
    )


def check_result(
    report: Report, known_keys: t.Iterable[str], witnesses: t.Mapping[str, t.Collection[str]] | None = None
) -> CheckResult:
    """Return the result of the check with this report. `known_keys` and `witnesses` come from the stored state."""
    after = report["after"]
    if not after.get("evaluated", True):
        return failed_check("An error stopped the evaluation. The report has the details.")
    problems = _problems(report)
    without_alert = {_history.key(finding) for finding in after["findings"] if not _history.is_severe(finding)}
    without_alert.update([_history.without_cause(key) for key in without_alert])
    absent, dropped = [], []
    for key in known_keys:
        code, node = _resolution.parse_key(key)
        if key in problems:
            continue
        if _resolution.is_resolved(key, report, (witnesses or {}).get(key)):
            absent.append(key)
        elif key in without_alert or (node and not _is_monitored(node, report) and code not in Trait.LEADERSHIP.codes):
            dropped.append(key)
    command = _next_step.next_step(report).command.previewed()
    return CheckResult(
        headline=" ".join(_headline.findings_lines(report)),
        coverage=" ".join(_headline.coverage_lines(report)),
        problems=problems,
        command=command,
        state="" if _snapshot.checked_none(after) else _console.counts(after),
        absent=absent,
        dropped=dropped,
        severities={_history.key(item): item["severity"] for item in after["findings"] if not item.get("muted")},
        causes=_causes.severe_causes_of_symptoms(after),
        certain=report["verified"],
        checked_nodes=_resolution.checked_nodes(report),
        urgent=[key for key in problems if _is_urgent(key, report)],
        last_day=[*_gpus.verdict(after), *(f"24 h: {line}" for line in _last_day.of_report(report))],
    )


def _is_urgent(key: str, report: Report) -> bool:
    """Return whether a problem is a lost quorum, or a leader that is down or does not respond."""
    code, node = _resolution.parse_key(key)
    if code is None:
        return key == QUORUM_LOST
    after = report["after"]
    is_machine_down = code == "UNREACHABLE" and node in after["nodes"] and not after["nodes"][node]["connected"]
    is_outage = is_machine_down or _catalogue.CATALOGUE[code].symptom_of == "service"
    # The voters soon stop naming a dead leader.
    may_be_leader = node == after["leader"] or (after["quorum"]["ok"] and not after["leader_agreed"])
    return code in Trait.ALERTS_AT_ONCE.codes or (is_outage and may_be_leader)


def _is_monitored(name: str, report: Report) -> bool:
    node = report["after"]["nodes"].get(name)
    return node is not None and "MAINTENANCE" not in node["findings"]


def _problems(report: Report) -> dict[str, str]:
    after = report["after"]
    severe = list(filter(_history.is_severe, after["findings"]))
    if _snapshot.checked_none(after):
        # It is far more likely that this machine has a problem than that all nodes have.
        cause = next((finding["cause"] for finding in severe if "cause" in finding), None)
        return {NO_NODE_REACHED: cause["remedy"] if cause else "Check this machine's network and SSH key."}
    problems = {_history.key(finding): finding["summary"] for finding in severe}
    at_risk = [_history.key(finding) for finding in severe if finding["code"] == "QUORUM_AT_RISK"]
    if at_risk and _snapshot.quorum_status(after) == "failed":
        others = {key: summary for key, summary in problems.items() if key not in at_risk}
        return {QUORUM_LOST: "Too few voters are up to elect a leader", **others}
    return problems


# --- the message ---


def decide(check: CheckResult, state: AlertState, now: float, storage_error: str = "") -> NotificationDecision:
    """Return the message for a check, if it needs one.

    A single check can hit a slow response. So an alert opens when two of the last three checks have found the problem,
    and resolves when two in a row have seen it gone. A lost quorum or leader is reported at once. So is a problem that
    keeps returning, and its alert stays open until it has stayed away for hours. With a `storage_error`, the next check
    will not know of this one, so every problem is reported at once.
    """
    state = _with_causes(state, check)
    first = not state["at"]
    unverified = [key for key in known_problems(state) if key not in (*check.problems, *check.absent, *check.dropped)]
    recent_checks = [[*check.problems, *unverified], *state["looks"]]
    undelivered = [key for key in state.get("undelivered", ()) if key not in check.dropped]
    appeared = _with_appearances(state, check, now)
    state = {**state, "appeared": appeared}
    returning = [key for key, times in appeared.items() if len(times) >= RETURNS and now - times[-1] < CALM_SECONDS]
    confirmed = _confirmed(check, state, [*undelivered, *returning], at_once=first or bool(storage_error))
    new = {
        key: f"{description} ({len(appeared[key])} times in 24 h)" if key in returning else description
        for key, description in check.problems.items()
        if key in confirmed
    }
    worse = [key for key in check.problems if key in state["told"] and _is_worse(key, check, state)]
    missed = [key for key in undelivered if key not in new]
    gone = [key for key in check.absent if key in state["told"]]
    resolved = [
        key for key in gone if check.certain or not any(key in keys for keys in (*recent_checks[:2], returning))
    ]
    still_open = [key for key in state["told"] if key not in check.dropped]
    summarized = state.get("summarized", state["at"])
    is_daily = not 0 <= now - summarized < DAILY_MESSAGE_SECONDS
    if not (new or worse or resolved or missed or is_daily):
        unchanged = _updated_state(state, check, recent_checks, still_open, [])
        return NotificationDecision(None, unchanged, unchanged)

    lines = [
        _console.truncate(_text.one_line(text), HEADLINE_LENGTH) for text in (check.headline, check.coverage) if text
    ]
    lines += _news_lines(check, new, worse) + _resolved_lines(check, resolved)
    if missed:
        lines.append(
            _console.truncate(_text.one_line(f"not delivered earlier: {_text.join_names(missed, NAMES)}"), LINE_LENGTH)
        )
    if not (new or worse or resolved or missed):
        lines += _daily_lines(check, still_open, first)
    if is_daily:
        lines += [_console.truncate(line, LINE_LENGTH) for line in check.last_day[: DAY_LINES if len(lines) < 5 else 2]]
        summarized = now
    if check.state:
        lines.append(_console.truncate(f"state: {check.state}", SHORT_LINE_LENGTH + 20))
    if storage_error:
        lines.append(f"This message may repeat, because the controller cannot store its alerts: {storage_error}")
    # Names may come from any node, and must not mention everybody in the chat.
    lines = [line.replace("@", "") for line in lines]
    if check.problems and check.command:
        # A command for many nodes can be very long. `diagnose` prints it in full.
        command = check.command if len(check.command) <= COMMAND_LENGTH else _catalogue.DIAGNOSE
        lines += [PREVIEW_NOTE] if "--check" in command else []
        lines.append(f"next: {command}")
    # A missed problem that was not seen to be gone is now an open alert.
    opened = [*new, *(key for key in missed if key not in check.absent)]
    open_alerts = [*(key for key in still_open if key not in resolved), *opened]
    if_delivered: AlertState = {
        **_updated_state(state, check, recent_checks, open_alerts, []),
        "at": now,
        "summarized": summarized,
    }
    if_delivered["severities"].update({key: check.severities[key] for key in worse})
    return NotificationDecision(
        "\n".join(lines), if_delivered, _updated_state(state, check, recent_checks, still_open, [*missed, *new])
    )


def _with_causes(state: AlertState, check: CheckResult) -> AlertState:
    """Pass each stored key that has only a code on to the problems under that code, so that they don't alert again."""
    heirs: dict[str, list[str]] = {}
    for key in check.problems:
        heirs.setdefault(_history.without_cause(key), []).append(key)

    def renamed(keys: t.Iterable[str]) -> list[str]:
        return list(dict.fromkeys(heir for key in keys for heir in heirs.get(key, [key])))

    # An alert that was only waiting to be resolved must not hide an urgent cause, which may be another one.
    ended = [key for key in state["told"] if key not in _last_problems(state) and key not in check.problems]
    told = [key for key in state["told"] if key not in ended or set(heirs.get(key, ())).isdisjoint(check.urgent)]
    return {
        **state,
        "told": renamed(told),
        "looks": [renamed(keys) for keys in state["looks"]],
        "undelivered": renamed(state.get("undelivered", ())),
        "appeared": {heir: times for key, times in state.get("appeared", {}).items() for heir in renamed([key])},
    }


def _confirmed(check: CheckResult, state: AlertState, overdue: t.Sequence[str], *, at_once: bool) -> set[str]:
    """Return the problems whose alerts open now. A symptom brings its causes along."""
    pending = [key for key in check.problems if key not in state["told"]]
    # The cause may change from check to check while the problem lasts.
    seen = {_history.without_cause(key) for keys in state["looks"] for key in keys if key not in state["told"]}
    confirmed = set()
    for key in pending:
        if at_once or check.certain or key in (*check.urgent, *overdue) or _history.without_cause(key) in seen:
            confirmed.update([key, *check.causes.get(key, ())])
    return confirmed.intersection(pending)


def _is_worse(key: str, check: CheckResult, state: AlertState) -> bool:
    sent = state.get("severities", {}).get(key)
    return sent is not None and _history.is_worse(check.severities.get(key, sent), sent)


def _with_appearances(state: AlertState, check: CheckResult, now: float) -> dict[str, list[float]]:
    """Return the appearances of the last day, with the problems that the previous check did not have."""
    previous = _last_problems(state)
    times = {key: [at for at in moments if 0 <= now - at <= DAY] for key, moments in state.get("appeared", {}).items()}
    times.update({key: [*times.get(key, ()), now] for key in check.problems if key not in previous})
    return {key: moments for key, moments in times.items() if moments}


def _updated_state(
    state: AlertState,
    check: CheckResult,
    recent_checks: list[list[str]],
    open_alerts: list[str],
    undelivered: list[str],
) -> AlertState:
    witnesses, severities = {}, {**check.severities, **state.get("severities", {})}
    for key in (*open_alerts, *undelivered):
        nodes = state.get("witnesses", {}).get(key)
        if " " not in key and key in check.problems:
            nodes = sorted({*(nodes or ()), *check.checked_nodes})
        if nodes:
            witnesses[key] = nodes
    return {
        **state,
        "looks": recent_checks[:2],
        "told": open_alerts,
        "severities": {key: severity for key, severity in severities.items() if key in open_alerts},
        "witnesses": witnesses,
        "undelivered": undelivered,
    }


def _news_lines(check: CheckResult, new: t.Mapping[str, str], worse: t.Sequence[str]) -> list[str]:
    """Describe the new and the worsened problems by their causes. A new symptom makes an open cause worse."""
    worsened = {key: f"now {check.severities[key]}: {check.problems[key]}" for key in worse}
    for key in new:
        if not any(cause in new for cause in check.causes.get(key, ())):
            for cause in check.causes.get(key, ()):
                worsened[cause] = f"now with {key.partition(' ')[0]}: {check.problems[cause]}"
    causes = {key: description for key, description in new.items() if key not in check.causes}
    return _problem_lines("new", causes, NEW_LINES, LINE_LENGTH) + _problem_lines(
        "worse", worsened, WORSE_LINES, LINE_LENGTH
    )


def _resolved_lines(check: CheckResult, resolved: t.Sequence[str]) -> list[str]:
    """Describe the alerts that close. While another cause remains under its code, a problem has only changed."""
    remaining = {_history.without_cause(key): key.partition(" ")[0] for key in reversed([*check.severities])}
    changed = {
        key: f"{remaining[code]} remains" for key in resolved if (code := _history.without_cause(key)) in remaining
    }
    ended = dict.fromkeys((key for key in resolved if key not in changed), "")
    lines = _problem_lines("resolved", ended, RESOLVED_LINES, SHORT_LINE_LENGTH)
    return lines + _problem_lines("changed", changed, 1, LINE_LENGTH)


def _daily_lines(check: CheckResult, open_alerts: t.Sequence[str], first: bool) -> list[str]:
    descriptions = {
        key: check.problems.get(key, "not confirmed as resolved")
        for key in open_alerts
        if not set(check.causes.get(key, ())).intersection(open_alerts)
    }
    if descriptions:
        return _problem_lines("still open", descriptions, NEW_LINES, LINE_LENGTH)
    return ["You will get a message when something changes, and one every day." if first else "No alert is open."]


def _problem_lines(label: str, problems: t.Mapping[str, str], max_lines: int, length: int) -> list[str]:
    """Return lines such as `new: SERVICE_DOWN a, b and 3 more: The orchestrator is not running`."""
    groups: dict[tuple[str, str], list[str]] = {}
    for key, description in problems.items():
        code, _space, node = key.partition(" ")
        groups.setdefault((code, description), []).append(node)
    lines = []
    for (code, description), nodes in groups.items():
        subject = f"{label}: {code} {_text.join_names(sorted(nodes, key=_text.natural_key), NAMES)}".rstrip()
        lines.append(_console.truncate(_text.one_line(f"{subject}: {description}" if description else subject), length))
    if len(lines) <= max_lines + 1:
        return lines
    others = dict.fromkeys(cause for cause, _description in [*groups][max_lines:])
    return [*lines[:max_lines], _console.truncate(f"{label}: {', '.join(others)}", 2 * length)]
