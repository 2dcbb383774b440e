# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explain why workers do not take the work that waits on the leader. Pure.

Each of these states is normal for some time, so they are only evidence for other findings.
"""

from __future__ import annotations

import collections

from ...module_utils._observation.schema import Observation
from .._base import _text
from .._observation._facts import Observations
from ._false_load import BUSY_PERCENT
from ._leader_log import LeaderLog

# A worker with room for a job asks for one every 10 s.
SILENT_SECONDS = 300.0
SHOWN_REASONS = 2


def explain(workers: Observations, log: LeaderLog, work_type: str | None = None) -> list[str]:
    """Return the most common reasons. Most work needs a GPU, so other workers only count if none has one."""
    with_gpus = {name: node for name, node in workers.items() if node["gpus"] and node["gpus"]["present"]}
    names = collections.defaultdict(list)
    for name, node in sorted((with_gpus or workers).items()):
        if reason := "; ".join(filter(None, [_seen_by_leader(name, log, work_type), _load(name, node)])):
            names[reason].append(name)
    reasons = sorted(names, key=lambda reason: -len(names[reason]))[:SHOWN_REASONS]
    return [f"{_text.join_names(names[reason], 2)}: {reason}" for reason in reasons]


def _seen_by_leader(name: str, log: LeaderLog, work_type: str | None) -> str | None:
    if log.first_request_at is None:
        return None
    claim = log.claims.get(name)
    seconds = log.read_at - (claim.time if claim else log.first_request_at)
    if seconds >= SILENT_SECONDS:
        return f"no request for work has reached the leader for at least {_text.format_duration(seconds)}"
    if claim and claim.status >= 400:
        return f"the last request for work got status {claim.status}"
    if claim and work_type and claim.work_types and work_type not in claim.work_types:
        return f"the last request for work did not offer {work_type}"
    return None


def _load(name: str, node: Observation) -> str | None:
    report = node["self_reports"].get(name)
    if report is None:
        return None
    if report["training_jobs"]:
        return "the orchestrator counts a training, which stops its requests"
    if report["has_full_slots"]:
        return "self-play fills all job slots"
    if (report["gpu_percent"] or 0.0) >= BUSY_PERCENT:
        return f"the reported GPU utilization is {BUSY_PERCENT:.0f} % or more, which stops requests"
    return None
