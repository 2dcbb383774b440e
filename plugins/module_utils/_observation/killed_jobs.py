# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the orchestrator's log for trainings that its orphan cleaners have killed. Self-play does not count."""

from __future__ import annotations

import re
import typing as t

from .._node import secrets
from .._release import installed
from .._ringrift.log import ORPHAN_KILL, ORPHAN_KILLED, TRAINING_PROCESS_START
from .._service import job_processes
from . import journal, orchestrator_log
from .observed_node import ObservedNode

# Kills that are older than this many seconds are not reported.
MAX_AGE = 86400
MAX_REPORTED_LINES = 5
# Self-play is in this package too, so its name alone does not show a training.
_PACKAGE = re.compile(r"app[./]training[./]")
# The orchestrator runs no other module than this one, so a line that is cut off anywhere in these words is a training.
_QUEUED_TRAINING = "-m app.training.train"


def recent(node: ObservedNode) -> list[str]:
    """Return the latest log lines about killed trainings. Only RingRift's own orchestrator has such cleaners."""
    if installed.orchestrator_kind(node.files, node.folder) != "field":
        return []
    try:
        lines = orchestrator_log.search(node, ORPHAN_KILLED, MAX_AGE)
        trainings = _training_pids(node) if lines else set()
    except TimeoutError as exc:
        node.errors["killed_jobs"] = str(exc)
        return []
    return [secrets.mask_text(line)[:300] for line in lines if _is_training(line, trainings)][-MAX_REPORTED_LINES:]


def _training_pids(node: ObservedNode) -> set[int]:
    """Return the processes that the orchestrator's log or the keeper's journal knows as trainings."""
    starts = "\n".join(orchestrator_log.search(node, TRAINING_PROCESS_START.partition(" (")[0], 2 * MAX_AGE))
    logged = re.findall(rf"{re.escape(TRAINING_PROCESS_START)}(\d+)", starts)
    lost = [job for job in journal.lost_jobs(node) if job_processes.kind_of(["python", job["script"]]) == "training"]
    return {*map(int, logged), *(job["pid"] for job in lost)}


def _is_training(line: str, trainings: t.Container[int]) -> bool:
    kill = ORPHAN_KILL.search(line)
    if kill is None:
        return False
    command = kill["command"] or ""
    arguments = command.partition(" ")[2]
    if int(kill["pid"]) in trainings or (len(arguments) > 1 and _QUEUED_TRAINING.startswith(arguments)):
        return True
    return job_processes.kind_of(_PACKAGE.sub("", command).split()) == "training"
