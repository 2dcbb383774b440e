# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entries of a module's `done`: a sentence for people, and a kind for code."""

from __future__ import annotations

import typing as t

# report.json stores these names.
ChangeKind = t.Literal[
    "files_written", "files_restored", "hosts_file_replaced", "hosts_file_edited", "source_edited",
    "locks_cleared", "leader_cleared", "protected", "started", "restarted", "restarted_losing_model", "selfplay_killed",
    "watchdog_paused", "watchdog_resumed", "watchdog_disabled", "supervisor_replaced", "model_copied",
    "installed",
    # A declared training has started, or has got its next version.
    "training",
    # It can't be reverted, as with a killed training.
    "harmful",
    # It only prepares or cleans up after another change.
    "routine",
    "other",
    # An earlier release has stored only the sentence.
    "unknown",
    # Only reports before 4.0.0 have this.
    "release_installed",
]  # fmt: skip


class KindOfChange(t.TypedDict):
    """What an entry of `done` is, without its sentence."""

    kind: ChangeKind
    subject: str | None


class Change(str):
    """A sentence in `done`. `subject` connects the changes of one thing, such as a watchdog's pause and its end."""

    kind: ChangeKind
    subject: str | None

    def __new__(cls, text: str, kind: ChangeKind = "other", subject: str | None = None) -> Change:
        change = super().__new__(cls, text)
        change.kind, change.subject = kind, subject
        return change


def kinds_of(done: t.Iterable[str]) -> list[KindOfChange]:
    """Return the kind of each sentence. A plain string is of the kind `other`."""
    changes = (line if isinstance(line, Change) else Change(line) for line in done)
    return [{"kind": change.kind, "subject": change.subject} for change in changes]


def from_kinds(done: t.Sequence[object], kinds: object) -> list[Change]:
    """Return the sentences with the result of `kinds_of`. If that is missing or invalid, a sentence is `unknown`."""
    entries = kinds if isinstance(kinds, (list, tuple)) and len(kinds) == len(done) else [None] * len(done)
    changes = []
    for line, entry in zip(done, entries):
        if isinstance(entry, t.Mapping) and entry.get("kind") in t.get_args(ChangeKind):
            changes.append(Change(str(line), entry["kind"], str(entry["subject"]) if entry.get("subject") else None))
        else:
            changes.append(Change(str(line), "unknown"))
    return changes


def with_kinds(result: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return a module's result as plain data, with the kinds of its changes in `done_kinds`."""
    if not result.get("done"):
        return dict(result)
    return {**result, "done": [str(line) for line in result["done"]], "done_kinds": kinds_of(result["done"])}
