# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe each training loop's progress in one line. Pure, apart from the local time zone."""

import time

from .._base import _text
from .._facts._progress import LoopProgress, describe_results
from .._facts._training_record import TrainingRecord
from .._records._types import ClusterSnapshot

HOUR, DAY = 3600.0, 86400.0
MAX_NAME_LENGTH, MAX_STAGE_LENGTH, MAX_DATED_DAYS = 60, 30, 300


def loops(snapshot: ClusterSnapshot) -> list[tuple[str, LoopProgress]]:
    """Return each loop with its node. The running ones come first."""
    found = []
    for node in sorted(snapshot["nodes"], key=_text.natural_key):
        if vitals := snapshot["nodes"][node].get("vitals"):
            found += [(node, loop) for loop in vitals.get("progress", ())]
    return sorted(found, key=lambda item: item[1]["phase"] != "running")


def lines(snapshot: ClusterSnapshot, now: float) -> list[str]:
    """Return a line for each loop, and for each declared training that no checked machine has."""
    records = {(record["machine"], record["name"]): record for record in snapshot.get("trainings", ())}
    texts = []
    for node, loop in loops(snapshot):
        record = records.pop((node, loop["name"]), None) if loop["is_declared"] else None
        texts.append(f"{title(loop['name'], node)}: {describe(loop, now)}{_versions(record) if record else ''}")
    for record in records.values():
        saved = f"saved up to iteration {record['saved_iteration']} of {record['target']}"
        node = record["machine"] or record["node"]
        texts.append(f"{title(record['name'], node)}: {record['phase']}; {saved}{_versions(record)}")
    return [_text.one_line(text) for text in texts]


def _versions(record: TrainingRecord) -> str:
    text = f"; commit {record['commit'][:7]}" if record["commit"] else ""
    if record["next_commit"]:
        return f"{text}; trying a new version on {record['next_commit'][:7]}"
    return (
        f"{text}; its new version on {record['rejected_commit'][:7]} was rejected"
        if record["rejected_commit"]
        else text
    )


def title(name: str, node: str) -> str:
    """Return what a loop is called."""
    return f"{name[:MAX_NAME_LENGTH]} on {node}"


def describe(loop: LoopProgress, now: float) -> str:
    """Return a loop's figures, without those that are unknown."""
    end = _end(loop["ends_at"], now) if loop["ends_at"] else ""
    return "; ".join(filter(None, [_position(loop), describe_results(loop), end]))


def _position(loop: LoopProgress) -> str:
    phase, target = loop["phase"], f" of {loop['target']}" if loop["target"] else ""
    if loop["stage"]:
        position = f"iteration {loop['iteration']}{target}, {loop['stage'][:MAX_STAGE_LENGTH]}"
        return position if phase == "running" else f"{phase}: {position}"
    if loop["iteration"] is None:
        return phase
    return f"{phase} after iteration {loop['iteration']}{target}" if loop["iteration"] else f"{phase}, no iteration yet"


def _end(moment: float, now: float) -> str:
    """Return a rough end. A time of day would claim more than the iterations so far can tell."""
    left = moment - now
    if left < HOUR:
        return "may end within an hour"
    if left < 1.5 * DAY:
        return f"ends in about {left / HOUR:.0f} h"
    date = time.strftime(" (%a %d %b)", time.localtime(moment)) if left < MAX_DATED_DAYS * DAY else ""
    return f"ends in about {left / DAY:.0f} days{date}"
