# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The history of findings, the trend over the last runs, and muted findings. Pure.

Each `report.json` holds the whole history, so a run only reads the newest earlier report.
"""

from __future__ import annotations

import typing as t

from .._base._settings import MuteSetting
from .._findings import _findings
from ._mutes import covers, end_date
from ._shapes import History, MutedAt, Picture, Record, ReportedFinding

# The longest trend, and the most findings that are remembered. Findings that are gone are forgotten first.
RUNS = 30
RECORDS = 2000
# What an earlier report has to hold of each.
POINT = {"id": str, "started": str, **dict.fromkeys(("connected", "expected", "findings", "changed"), int)}
RECORD = {"first_seen": str, "last_seen": str, "count": int, "present": bool}
UNMUTED: MutedAt = {"until": "", "severity": ""}


def key(finding: _findings.BasicFinding) -> str:
    """Findings of two runs with the same key are the same finding."""
    return f"{finding['code']} {finding['node'] or ''}".rstrip()


def _worse(severity: str, than: str) -> bool:
    return than in _findings.SEVERITIES[_findings.SEVERITIES.index(severity) + 1 :]


def _mute(finding: ReportedFinding, mutes: t.Sequence[MuteSetting], record: Record, today: str) -> None:
    """Marks a finding that is muted. A mute ends on its date, or when the finding gets worse."""
    for mute in mutes:
        until = end_date(mute.get("until"))
        if not covers(mute, finding) or until is None:
            continue
        if not record.get("muted") or record["muted"]["until"] != until:
            record["muted"] = {"until": until, "severity": finding["severity"]}
        if until < today:
            finding["mute_ended"] = f"the mute ended on {until}"
        elif _worse(finding["severity"], record["muted"]["severity"]):
            finding["mute_ended"] = f"muted as {record['muted']['severity']}, but it got worse"
        else:
            finding["muted"] = {"until": until, "reason": str(mute.get("reason") or "")}
            finding.pop("mute_ended", None)
            return


def update_records(
    pictures: t.Sequence[Picture],
    earlier: History,
    now: str,
    *,
    is_resolved: t.Callable[[str], bool],
    mutes: t.Sequence[MuteSetting] = (),
) -> dict[str, Record]:
    """The records of all findings after this run. Also adds the history to the findings of `pictures`.

    `pictures`: the report's `before` and `after`, or only one of them; the last one is the current state. `earlier`:
    the history in the newest earlier report. `now`: when the run started (`2026-01-25T03:00:00Z`). `is_resolved`:
    whether this run has seen that the finding with a key is gone; the records of others stay as they are.
    """
    old = earlier["findings"]
    left = {key(finding) for finding in pictures[-1]["findings"]}
    records = {name: record.copy() for name, record in old.items()}
    for name, record in records.items():
        if record["present"] and name not in left and is_resolved(name):
            record["present"] = False
    for picture in pictures:
        for finding in picture["findings"]:
            name = key(finding)
            known = old.get(name, {"first_seen": now, "last_seen": now, "count": 0, "present": False})
            record = records[name] = {
                **known,
                "since": known.get("since", known["first_seen"]) if known["present"] else now,
                "last_seen": now,
                "count": known["count"] + 1,
                "present": name in left,
            }
            finding["first_seen"], finding["count"] = record["first_seen"], record["count"]
            finding["new"] = not known["present"]
            _mute(finding, mutes, record, now[:10])
    kept = sorted(records, key=lambda name: (records[name]["present"], records[name]["last_seen"]))[-RECORDS:]
    return {name: records[name] for name in sorted(kept)}


def readable(report: object) -> History:
    """The valid parts of the history in an earlier report."""
    history = report.get("history") if isinstance(report, dict) else None
    runs, records = (history.get(part) if isinstance(history, dict) else None for part in ("runs", "findings"))
    return {
        "runs": [item for item in runs if _has(item, POINT)] if isinstance(runs, list) else [],
        "findings": {
            name: item
            for name, item in (records.items() if isinstance(records, dict) else ())
            if _has(item, RECORD) and _has(item.get("muted", UNMUTED), dict.fromkeys(UNMUTED, str))
        },
    }


def _has(item: object, parts: t.Mapping[str, type]) -> bool:
    return isinstance(item, dict) and all(isinstance(item.get(name), kind) for name, kind in parts.items())


def failing(findings: t.Iterable[ReportedFinding], level: str) -> list[str]:
    """The findings for which a run should fail (`p2p_fail_on`): of that severity or worse, and not muted."""
    if level not in _findings.SEVERITIES:
        return []
    return [
        f"{item['severity']} {item['code']} on {item['node'] or 'the cluster'}"
        for item in findings
        if not item.get("muted") and not _worse(level, item["severity"])
    ]
