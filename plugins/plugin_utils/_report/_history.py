# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track the history of findings, the trend over recent runs, and muted findings. Pure.

Each `report.json` holds the whole history, so a run only reads the newest earlier report.
"""

import typing as t

from .._base._settings import MuteSetting
from .._diagnosis import _activity
from .._facts import _validation
from .._findings import _findings
from .._findings._catalogue import SEVERE, SEVERITIES, Severity
from .._records._types import ClusterSnapshot, FindingHistory, FindingRecord, MutedAt, PastCheck, ReportedFinding
from ._mutes import covers, end_date

# The maximum length of the trend, and the maximum number of findings in the history. Resolved ones are dropped first.
MAX_RUNS = 30
MAX_RECORDS = 2000
# The keys and types that these entries must have in an earlier report.
TREND_POINT_TYPES = {"id": str, "started": str, **dict.fromkeys(("connected", "expected", "findings", "changed"), int)}
RECORD_TYPES = {"first_seen": str, "last_seen": str, "count": int, "present": bool}
UNMUTED: MutedAt = {"until": "", "severity": "info"}


def key(finding: _findings.BasicFinding) -> str:
    """Return the key that identifies a finding across runs: its cause, and its node if it has one."""
    return f"{finding['cause_name']} {finding['node'] or ''}".rstrip()


def without_cause(name: str) -> str:
    """Return a key with only the code and the node. Releases before 1.6.0 stored all keys in this form."""
    cause, space, node = name.partition(" ")
    return f"{cause.partition('.')[0]}{space}{node}"


def is_severe(finding: ReportedFinding) -> bool:
    """Return whether a finding alerts, and keeps the cluster from being healthy."""
    return finding["severity"] in SEVERE and not finding.get("muted")


def is_worse(severity: Severity, than: Severity) -> bool:
    """Return whether a severity is higher than another one."""
    return than in SEVERITIES[SEVERITIES.index(severity) + 1 :]


def _apply_mutes(
    finding: ReportedFinding,
    mutes: t.Sequence[MuteSetting],
    record: FindingRecord,
    same_code: t.Iterable[FindingRecord],
    today: str,
) -> None:
    """Mark the finding if it is muted. A mute expires on its date, or when the finding gets worse.

    Of several mutes, the one that ends last counts. `same_code` are the node's earlier records with this code: the mute
    of a code also expires when a worse cause appears under it.
    """
    by_end = {until: mute for mute in mutes if covers(mute, finding) and (until := end_date(mute.get("until")))}
    if not by_end:
        return
    until = max(by_end)
    related = [record, *(same_code if by_end[until].get("code") == finding["code"] else ())]
    accepted = {other["muted"]["severity"] for other in related if other.get("muted", UNMUTED)["until"] == until}
    if record.get("muted", UNMUTED)["until"] != until:
        worst = next((severity for severity in SEVERITIES if severity in accepted), finding["severity"])
        record["muted"] = {"until": until, "severity": worst}
    if until < today:
        finding["mute_ended"] = f"the mute ended on {until}"
    elif is_worse(finding["severity"], record["muted"]["severity"]):
        finding["mute_ended"] = f"muted as {record['muted']['severity']}, but it got worse"
    else:
        finding["muted"] = {"until": until, "reason": str(by_end[until].get("reason") or "")}
        finding.pop("mute_ended", None)


def update_records(
    snapshots: t.Sequence[ClusterSnapshot],
    earlier: FindingHistory,
    now: str,
    *,
    is_resolved: t.Callable[[str], bool],
    mutes: t.Sequence[MuteSetting] = (),
) -> dict[str, FindingRecord]:
    """Return the records of all findings after this run, and add the history to the findings in `snapshots`.

    - `snapshots` has the report's `before` and `after`, or only one of them. The last one is the current state.
    - `earlier` is the history in the newest earlier report.
    - `now` is when the run started, such as `2026-01-25T03:00:00Z`.
    - `is_resolved` returns whether this run has seen that a finding is gone. If not, its record is unchanged.
    """
    old = _with_causes(
        earlier["findings"], [key(finding) for snapshot in snapshots for finding in snapshot["findings"]]
    )
    by_code: dict[str, list[FindingRecord]] = {}
    for name, record in old.items():
        by_code.setdefault(without_cause(name), []).append(record)
    remaining = {key(finding) for finding in snapshots[-1]["findings"]}
    records = {name: record.copy() for name, record in old.items()}
    for name, record in records.items():
        if record["present"] and name not in remaining and is_resolved(name):
            record["present"] = False
    for snapshot in snapshots:
        for finding in snapshot["findings"]:
            name = key(finding)
            previous = old.get(name, {"first_seen": now, "last_seen": now, "count": 0, "present": False})
            record = records[name] = {
                **previous,
                "since": previous.get("since", previous["first_seen"]) if previous["present"] else now,
                "last_seen": now,
                "count": previous["count"] + 1,
                "present": name in remaining,
            }
            finding["first_seen"], finding["count"] = record["first_seen"], record["count"]
            finding["new"] = not previous["present"]
            _apply_mutes(finding, mutes, record, by_code.get(without_cause(name), ()), now[:10])
            record["severe"] = is_severe(finding)
    kept = sorted(records, key=lambda name: (records[name]["present"], records[name]["last_seen"]))[-MAX_RECORDS:]
    return {name: records[name] for name in sorted(kept)}


def _with_causes(records: t.Mapping[str, FindingRecord], keys: t.Sequence[str]) -> dict[str, FindingRecord]:
    """Return the records, with each one that has only a code passed on to the current causes under that code."""
    heirs = {name: without_cause(name) for name in keys if name != without_cause(name) and name not in records}
    inherited = {name: records[code_key] for name, code_key in heirs.items() if code_key in records}
    replaced = {heirs[name] for name in inherited}
    return {**{name: record for name, record in records.items() if name not in replaced}, **inherited}


def parse(report: object) -> FindingHistory:
    """Return the valid parts of the history in an earlier report."""
    history = report.get("history") if isinstance(report, dict) else None
    parts = ("runs", "findings", "activity", "checks", "checks_format", "repeats")
    runs, records, activity, checks, checks_format, repeats = (
        history.get(part) if isinstance(history, dict) else None for part in parts
    )
    valid: FindingHistory = {
        "checks": valid_checks(checks),
        "repeats": [run for run in repeats if isinstance(run, str)] if isinstance(repeats, list) else [],
        "activity": _activity.parse(activity),
        "runs": [entry for entry in runs if _has_keys(entry, TREND_POINT_TYPES)] if isinstance(runs, list) else [],
        "findings": {
            name: entry
            for name, entry in (records.items() if isinstance(records, dict) else ())
            if _has_keys(entry, RECORD_TYPES) and _has_keys(entry.get("muted", UNMUTED), dict.fromkeys(UNMUTED, str))
        },
    }
    return {**valid, "checks_format": checks_format} if isinstance(checks_format, int) else valid


def valid_checks(stored: object) -> list[PastCheck]:
    """Return the valid entries of a stored record."""
    checks = []
    for entry in stored if isinstance(stored, list) else ():
        defaults = {"nodes": {}, "problems": {}, "follows_work": False}
        if isinstance(entry, dict) and (check := _validation.checked({**defaults, **entry}, PastCheck)):
            if not check["follows_work"]:
                del check["follows_work"]
            checks.append(check)
    return checks


def _has_keys(entry: object, types: t.Mapping[str, type]) -> bool:
    return isinstance(entry, dict) and all(isinstance(entry.get(name), kind) for name, kind in types.items())


def failing(findings: t.Iterable[ReportedFinding], level: Severity | t.Literal["none"]) -> list[str]:
    """Return the findings that fail a run under `p2p_fail_on`: those of that severity or worse that are not muted."""
    if level == "none":
        return []
    return [
        f"{finding['severity']} {finding['code']} on {finding['node'] or 'the cluster'}"
        for finding in findings
        if not finding.get("muted") and not is_worse(level, finding["severity"])
    ]
