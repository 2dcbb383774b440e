# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The alerts that the chat knows of (`told.json`), and the migration from earlier formats. Pure."""

import typing as t

from ..._facts import _validation
from ..._findings._catalogue import CAUSES
from ..._records._types import PastCheck, ProblemAtCheck
from ..._report import _history, _resolution
from ..._report.record import _record

# Formats 1 and 2 count returns and severities. Format 1 has codes instead of causes in its keys.
FORMAT = 3


class AlertState(t.TypedDict):
    """The state of alerts that is stored between checks. A problem's key is its cause, followed by its node."""

    format: int
    # When the last message and the last daily message were delivered, in epoch seconds, or 0 if there was none.
    at: float
    summarized: float
    # Distinguishes one webhook URL from another without revealing it.
    channel: str
    # The open alerts, and those whose message could not be delivered.
    told: list[str]
    undelivered: list[str]
    # When each of them began, if that is known.
    since: dict[str, float]
    # For each problem of the whole cluster, the nodes that were checked while it was open.
    witnesses: dict[str, list[str]]
    # The recent checks that no report has recorded: those that had a limit or have failed, and the last one, because
    # its message is sent before its report is written.
    unrecorded: list[PastCheck]


class _EarlierState(t.TypedDict):
    """The keys of formats 1 and 2 that have been replaced."""

    # The problems that the last two checks found, the newest first.
    looks: list[list[str]]
    # The times in the last day at which each problem appeared.
    appeared: dict[str, list[float]]


def parse_state(data: object) -> AlertState:
    """Return the stored state, or an empty one if it is damaged."""
    empty = AlertState(
        format=FORMAT,
        at=0.0,
        summarized=0.0,
        channel="",
        told=[],
        undelivered=[],
        since={},
        witnesses={},
        unrecorded=[],
    )
    if not isinstance(data, dict) or data.get("format") not in (1, 2, FORMAT):
        return empty
    fields = {**empty, "summarized": data.get("at"), **data, "format": FORMAT, "unrecorded": []}
    state = _validation.checked(fields, AlertState)
    if state is None:
        return empty
    if data["format"] == FORMAT:
        stored = data.get("unrecorded", [])
        checks = _history.valid_checks(stored)
        return {**state, "unrecorded": checks} if isinstance(stored, list) and len(checks) == len(stored) else empty
    earlier = _validation.checked({"appeared": {}, **data}, _EarlierState)
    return _migrated(state, earlier) if earlier else empty


def _migrated(state: AlertState, earlier: _EarlierState) -> AlertState:
    last_found = earlier["looks"][0] if earlier["looks"] else []
    appeared = {key: times[-1] for key, times in earlier["appeared"].items() if times}
    # The code of a problem that has ended must not hide another cause under that code.
    told = [key for key in state["told"] if key in last_found or not _has_only_code(key)]
    since = {key: appeared[key] for key in (*told, *state["undelivered"]) if key in appeared}
    # A problem that one check has found alerts with the next.
    pending_times = [appeared[key] for key in last_found if key in appeared and key not in told]
    problems: dict[str, ProblemAtCheck] = {key: {**_record.UNVERIFIED, "status": "severe"} for key in last_found}
    unrecorded = [_record.Check(max(pending_times), {}, problems)] if pending_times else []
    return {**state, "told": told, "since": since, "unrecorded": _record.store(unrecorded)}


def _has_only_code(key: str) -> bool:
    code, _node = _resolution.parse_key(key)
    return code is not None and key == _history.without_cause(key) and code not in CAUSES


def known_problems(state: AlertState) -> list[str]:
    """Return the problems for which the next check must determine whether they are resolved."""
    last_found = [key for check in _record.load(state["unrecorded"])[-1:] for key in check.problems]
    return list(dict.fromkeys([*state["told"], *state["undelivered"], *last_found]))


def with_causes(state: AlertState, severe: t.Iterable[str]) -> AlertState:
    """Pass each alert that has only a code on to the problems under that code, so that they don't alert again."""
    heirs: dict[str, list[str]] = {}
    for key in severe:
        heirs.setdefault(_history.without_cause(key), []).append(key)

    def renamed(keys: t.Iterable[str]) -> list[str]:
        return list(dict.fromkeys(heir for key in keys for heir in heirs.get(key, [key])))

    since = {heir: moment for key, moment in state["since"].items() for heir in renamed([key])}
    return {**state, "told": renamed(state["told"]), "undelivered": renamed(state["undelivered"]), "since": since}
