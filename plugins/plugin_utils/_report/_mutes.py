# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the setting `p2p_muted_findings`, and expand it to one code or cause and one node per entry. Pure."""

import contextlib
import datetime
import fnmatch
import re
import typing as t

from .._base._name_matching import NameMatcher
from .._base._settings import MuteSetting
from .._findings import _findings
from .._findings._catalogue import CATALOGUE, CAUSES, RETIRED_CAUSES

_NAMES = {*CATALOGUE, *CAUSES, *RETIRED_CAUSES}
KEYS = ("code", "cause", "node", "until", "reason")
# `strptime` reads month names in the controller's locale, so they are replaced with `m` and their number first.
_DATES = ("%Y-%m-%d", "%Y/%m/%d", "%d.%m.%Y", "%d/%m/%Y", "%m/%d/%Y", "%d m%m %Y", "m%m %d, %Y")
_MONTHS = "january february march april may june july august september october november december".split()


class ExpandedMutes(t.NamedTuple):
    """Mutes with one code or cause and at most one node each, and a warning for each name that selects no node."""

    mutes: list[MuteSetting]
    warnings: list[str]


def usable(setting: object, render: t.Callable[[object], object]) -> tuple[list[MuteSetting], list[str]]:
    """Return the valid mutes, and a warning for each error. A faulty mute must not stop the checks and the repairs.

    `render` evaluates the templates in a value, and raises ValueError.
    """
    try:
        entries = render(setting) if isinstance(setting, str) else setting
    except ValueError as exc:
        return [], [f"p2p_muted_findings is ignored: {exc}"]
    if not isinstance(entries, (list, tuple)):
        entries = [entries] if entries else []
    mutes, warnings = [], []
    for number, entry in enumerate(entries):
        try:
            mute = t.cast(MuteSetting, render(entry))
            is_mapping = isinstance(mute, t.Mapping)
            errors = list(_entry_errors(mute)) if is_mapping else [f": expected a mapping of {', '.join(KEYS)}."]
        except ValueError as exc:
            errors = [f": {exc}."]
        if errors:
            warnings += [f"p2p_muted_findings[{number}]{error} This mute is ignored." for error in errors]
        else:
            mutes.append(mute)
    return mutes, warnings


def _entry_errors(mute: MuteSetting) -> t.Iterator[str]:
    for key in mute:
        if key not in KEYS:
            yield f": unknown key {key}.{_suggestion(NameMatcher(KEYS), str(key))}"
    known, subjects = NameMatcher(_NAMES), _subjects(mute)
    key = "code" if mute.get("cause") is None else "cause"
    if not subjects:
        expected = "a finding code, a cause or a list of them"
        yield f".{key}: {mute.get(key)!r} is not {expected}. See docs/reference/findings.md."
    for name in subjects:
        if not known.match(name).name:
            hint = _suggestion(known, name) or " docs/reference/findings.md lists them."
            yield f".{key}: {name} is not a finding code or a cause.{hint}"
    # An empty list must not silently mute every node.
    if mute.get("node") not in (None, "") and not _split_names(mute.get("node")):
        yield f".node: {mute.get('node')!r} is not a node, a group or a list of them. Omit the key to mute all nodes."
    if end_date(mute.get("until")) is None:
        yield f".until: {mute.get('until')!r} is not a date such as 2026-03-31. Every mute needs an end."
    if not str(mute.get("reason") or "").strip():
        yield ".reason: a reason is required. It is shown next to the muted finding."


def _subjects(mute: MuteSetting) -> list[str]:
    """Return the codes and causes in a mute. `cause` narrows `code`, and may then be only the part after the dot."""
    codes = _split_names(mute.get("code")) or []
    if mute.get("cause") is None:
        return codes
    causes = _split_names(mute["cause"]) or []
    if not codes:
        return causes
    names = []
    for code in codes:
        for cause in causes:
            is_whole_name = cause.partition(".")[0].upper() == code.upper()
            names.append(cause if is_whole_name else f"{code}.{cause}")
    return names


def _suggestion(names: NameMatcher, word: str) -> str:
    close = names.missing(word, ())
    return f" Did you mean {' or '.join(close)}?" if close else ""


def _split_names(value: object) -> list[str] | None:
    """Return the items of a list, or of a text such as `a, b`. None for any other value."""
    items = value if isinstance(value, (list, tuple)) else [value]
    if not all(isinstance(item, (str, int)) and not isinstance(item, bool) for item in items):
        return None
    return [word for item in items for word in re.split(r"[\s,;]+", str(item)) if word]


def expand(mutes: t.Sequence[MuteSetting], groups: t.Mapping[str, t.Sequence[str]]) -> ExpandedMutes:
    """Expand valid mutes. A node may be a host, a pattern such as `vast-*`, or one of the inventory's `groups`."""
    hosts, codes = NameMatcher(groups.get("all", ()), in_text=True), NameMatcher(_NAMES)
    expanded = ExpandedMutes([], [])
    for mute in mutes:
        selectors = _split_names(mute.get("node") or []) or []
        nodes: list[str | None] = [] if selectors else [None]
        for selector in selectors:
            selected = _select(selector, hosts, groups)
            if not selected:
                problem = f"p2p_muted_findings: {selector} matches no host or group of the inventory."
                expanded.warnings.append(problem + _suggestion(hosts, selector))
            # Findings can be about a name that the hosts file only mentions, such as a missing voter.
            nodes += selected or [selector]
        for code in _subjects(mute):
            expanded.mutes.extend({**mute, "code": codes.match(code).name, "node": node} for node in nodes)
    return expanded


def _select(selector: str, hosts: NameMatcher, groups: t.Mapping[str, t.Sequence[str]]) -> list[str]:
    host = hosts.match(selector).name
    if host:
        return [host]
    group = NameMatcher(groups).match(selector).name
    return list(groups[group]) if group else fnmatch.filter(sorted(hosts.known), selector)


def covers(mute: MuteSetting, finding: _findings.BasicFinding) -> bool:
    """Return whether an expanded mute is about this finding, regardless of its end date."""
    return mute.get("code") in (finding["code"], finding["cause_name"]) and mute.get("node") in (
        None,
        "",
        finding["node"],
    )


def end_date(value: object) -> str | None:
    """Return a date as `2026-03-31`, or None if the value is not a date or is ambiguous, such as 01/02/2026."""
    text = str(value.date() if isinstance(value, datetime.datetime) else value).strip()
    for number, month in enumerate(_MONTHS, 1):
        text = re.sub(rf"\b({month}|{month[:3]})\b", f"m{number}", text, flags=re.IGNORECASE)
    dates = set()
    for date_format in _DATES:
        with contextlib.suppress(ValueError):
            dates.add(datetime.datetime.strptime(text, date_format).date().isoformat())
    return dates.pop() if len(dates) == 1 else None
