# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarize what a run has changed, in the operator's words. The report has every step. Pure."""

from ...module_utils._node.changes import Change, ChangeKind
from ...module_utils._service.operation import UNTRACKED_TRAINING
from .._base import _text
from .._base._changes import CONTROLLER
from .._findings._catalogue import CATALOGUE, RepairKind
from .._records._types import Report
from . import _console, _history
from ._report import changes_of

# New files are described by the causes that they fix, and otherwise as a change of the startup.
NEW_FILES, PROTECTED = "changed the startup of", "added recovery from crashes and hangs to"
UPDATED, CLEARED_LOCKS, STARTED, RESTARTED = "updated the code on", "cleared stale locks on", "started", "restarted"
INSTALLED = "installed RingRift on"
FIXES: dict[RepairKind, str] = {
    "seeds": "set reachable seeds on",
    "relays": "assigned relays to",
    "gpu_roles": "corrected the role of",
}
# The means are only shown for a node on which no purpose was reached.
PURPOSES, MEANS = (INSTALLED, UPDATED, *FIXES.values(), CLEARED_LOCKS, PROTECTED), (NEW_FILES, STARTED, RESTARTED)
# Shorter words for the usual changes, in the order in which they are printed.
WORDS: dict[ChangeKind, str] = {
    "installed": INSTALLED,
    "files_written": NEW_FILES,
    "files_restored": "restored the previous files of",
    "locks_cleared": CLEARED_LOCKS,
    "source_edited": "edited the seed lists in RingRift's source on",
    "leader_cleared": "cleared the former leader on",
    "protected": PROTECTED,
    "supervisor_replaced": "replaced the supervisor of",
    "started": STARTED,
    "restarted": RESTARTED,
    "restarted_losing_model": RESTARTED,
    "selfplay_killed": "gave up self-play games on",
}
ONLY_IN_REPORT: tuple[ChangeKind, ...] = ("routine", "watchdog_resumed")
# A change of an unknown kind may have been harmful.
NEVER_SHORTENED: tuple[ChangeKind, ...] = ("harmful", "unknown", "training")
ENDS_OF_PAUSE: tuple[ChangeKind, ...] = ("watchdog_resumed", "supervisor_replaced", "watchdog_disabled")


def lines(report: Report) -> list[str]:
    """Return the changes of a run. Those that can't be reverted come first, and are never shortened."""
    prominent, usual, others, edits = [], [], [], []
    for node, changes in changes_of(report).items():
        for change in changes:
            if change.kind == "restarted_losing_model":
                prominent.append((node, f"a training outlives the restart; {UNTRACKED_TRAINING}"))
            if change.kind in NEVER_SHORTENED:
                prominent.append((node, _text.one_line(change)))
            elif change.kind == "files_written":
                if _keeps_new_files(report, node):
                    usual += [(node, fix) for fix in _fixes(report, node) or [NEW_FILES]]
            elif change.kind in WORDS:
                usual.append((node, WORDS[change.kind]))
            elif change.kind == "hosts_file_edited":
                edits.append((node, _text.one_line(change)))
            elif change.kind not in ONLY_IN_REPORT and not _has_ended(change, changes):
                others.append((node, _text.one_line(change)))
    described = {node for node, words in usual if words in PURPOSES}
    usual = [(node, words) for node, words in usual if words not in MEANS or node not in described]
    if len(edits) > 1:
        edits = [(CONTROLLER, f"corrected {len(edits)} values in the hosts file")]
    order = [UPDATED, *FIXES.values(), *WORDS.values()]
    grouped = sorted(_console.group_by_text(usual), key=lambda group: order.index(group[1]))
    return [
        *_in_full(prominent),
        *(f"{words} {_console.describe_nodes(nodes, max_characters=70 - len(words))}" for nodes, words in grouped),
        *_console.shortened(_in_full([*edits, *others]), "changes", 4),
    ]


def _keeps_new_files(report: Report, node: str) -> bool:
    """Return whether the files that a run has written are still there at its end."""
    run = report["run"]
    return node in run.get("lasting", ()) or node not in run.get("written", ())


def _in_full(changes: list[tuple[str, str]]) -> list[str]:
    return [f"{_text.compact_names(nodes)}: {change}" for nodes, change in _console.group_by_text(changes)]


def _has_ended(change: Change, changes: list[Change]) -> bool:
    """Return whether a change is the pause of a watchdog that the run has resumed, replaced or disabled since."""
    ended = (other.subject for other in changes if other.kind in ENDS_OF_PAUSE)
    return change.kind == "watchdog_paused" and change.subject in ended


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
