# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarize what a run has changed, in the operator's words. The report has every step. Pure."""

from __future__ import annotations

import re

from ...module_utils._service.operation import UNTRACKED_TRAINING
from .._base import _text
from .._base._changes import CONTROLLER
from .._findings._catalogue import CATALOGUE, RepairKind
from . import _console, _history
from ._types import Report

# New files are described by the causes that they fix, and otherwise as a change of the startup.
NEW_FILES, PROTECTED = "changed the startup of", "added recovery from crashes and hangs to"
UPDATED, CLEARED_LOCKS, STARTED, RESTARTED = "updated the code on", "cleared stale locks on", "started", "restarted"
FIXES: dict[RepairKind, str] = {
    "seeds": "set reachable seeds on",
    "relays": "assigned relays to",
    "gpu_roles": "corrected the role of",
}
# The means are only shown for a node on which no purpose was reached.
PURPOSES, MEANS = (UPDATED, *FIXES.values(), CLEARED_LOCKS, PROTECTED), (NEW_FILES, STARTED, RESTARTED)
EDITED_SOURCE, KILLED_JOBS = "edited source code:", "killed running jobs:"
KILLED_ORCHESTRATOR = "killed because it did not stop"
# Shorter words for the usual steps, by how a step's sentence begins. An empty text leaves the step to the report.
STEPS = {
    r"(wrote|staged|reapplied) generation": NEW_FILES,
    r"rolled back": "restored the previous files of",
    r"reset /|moved into quarantine": CLEARED_LOCKS,
    EDITED_SOURCE: "edited the seed lists in RingRift's source on",
    r"cleared the former leader": "cleared the former leader on",
    r"started (the keeper|a watcher)": PROTECTED,
    r"replaced \w+ .*\(": "replaced the supervisor of",
    r"pointed current to": "installed a release on",
    r"started the orchestrator(?! with)": STARTED,
    r"restarted the orchestrator": RESTARTED,
    rf"{KILLED_JOBS} \d+ selfplay jobs?$": "gave up self-play games on",
    r"resumed |unpacked release|fetched the next|discarded the staged|stopped the watcher|enabled the service": "",
}


def lines(report: Report) -> list[str]:
    """Return the changes of a run. Those that can't be reverted come first, and are never shortened."""
    prominent, usual, others = [], [], []
    for node, changes in report["changes"].items():
        for change in map(_text.one_line, changes):
            words = next((words for start, words in STEPS.items() if re.match(start, change)), None)
            if UNTRACKED_TRAINING in change:
                prominent.append((node, f"a training outlives the restart; {UNTRACKED_TRAINING}"))
            if (change.startswith(KILLED_JOBS) and not words) or KILLED_ORCHESTRATOR in change:
                prominent.append((node, change))
            elif words == NEW_FILES:
                usual += [(node, fix) for fix in _fixes(report, node) or [NEW_FILES]]
            elif words:
                usual.append((node, words))
            elif words is None and not _has_ended(change, changes):
                others.append((node, change))
    described = {node for node, words in usual if words in PURPOSES}
    usual = [(node, words) for node, words in usual if words not in MEANS or node not in described]
    edits = [(node, change) for node, change in others if node == CONTROLLER and change.startswith("hosts file, ")]
    if len(edits) > 1:
        summary = (CONTROLLER, f"corrected {len(edits)} values in the hosts file")
        others = [summary, *(other for other in others if other not in edits)]
    order = [UPDATED, *FIXES.values(), *STEPS.values()]
    grouped = sorted(_console.group_by_text(usual), key=lambda group: order.index(group[1]))
    return [
        *_in_full(prominent),
        *(f"{words} {_console.describe_nodes(nodes, max_characters=70 - len(words))}" for nodes, words in grouped),
        *_console.shortened(_in_full(others), "changes", 4),
    ]


def _in_full(changes: list[tuple[str, str]]) -> list[str]:
    return [f"{_text.compact_names(nodes)}: {change}" for nodes, change in _console.group_by_text(changes)]


def _has_ended(change: str, changes: list[str]) -> bool:
    """Return whether a change is the pause of a watchdog that the run has resumed, replaced or disabled since."""
    step, _space, watchdog = change.partition(" ")
    return step == "paused" and any(f"{end} {watchdog}" in changes for end in ("resumed", "replaced", "disabled"))


def _fixes(report: Report, node: str) -> list[str]:
    """Return the causes on a node that its new files have fixed, or would fix in check mode."""
    remaining = set() if report["run"]["check_mode"] else set(map(_history.key, report["after"]["findings"]))
    fixed = [
        finding
        for finding in report["before"]["findings"]
        if finding["node"] == node and finding["repair"] and _history.key(finding) not in remaining
    ]
    kinds = {CATALOGUE[finding["code"]].tag for finding in fixed}
    updated = [UPDATED for finding in fixed if finding["cause_name"] == "CONFIG_DRIFT.update"]
    return updated + [words for kind, words in FIXES.items() if kind in kinds]
