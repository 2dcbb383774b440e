# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explain why workers do not take the work that waits on the leader. Pure.

Each of these states is normal for some time, so they are only evidence for other findings.
"""

from __future__ import annotations

import collections

from ....module_utils._cluster.self_report import SelfReport
from ....module_utils._cluster.work_queue import LONG_WAIT_SECONDS, WorkQueue, WorkType
from ....module_utils._observation.schema import Observation
from ..._base import _text
from ..._observation._facts import Observations
from .._leader_log import LeaderLog
from ._false_load import BUSY_PERCENT

# A worker with room for a job asks for one every 10 s.
SILENT_SECONDS = 300.0
SHOWN_REASONS = 2
# The queue's size and its items are read one after the other, and the leader may add some in between.
MIN_MISSING_ITEMS = 20
# What the leader's reasons for refusing an item to a node mean.
REFUSALS = {
    "policy": "its node policies deny that type of work",
    "capability": "the node did not offer that type of work",
    "requires_gpu": "the node has no GPU",
    "circuit_breaker": "the node's circuit breaker is open",
    "exclusion": "the item excludes the node",
    "target_node": "the item is reserved for another node",
}


def explain_by_queue(work_type: str, queue: WorkQueue, report: SelfReport | None) -> list[str]:
    """Return the most specific reason that the leader's own data shows."""
    if queue["dispatch_error"]:
        return [f"the leader's {queue['dispatch_error']}"]
    if queue["was_asked"] is False:
        return ["no request for work has reached the queue: no node asks, or the leader rejects them with 403 or 429"]
    return _missing_items(queue, report) or _higher_priority(work_type, queue) or _main_refusal(queue)


def _missing_items(queue: WorkQueue, report: SelfReport | None) -> list[str]:
    stored, held = sum(items["waiting"] for items in queue["types"].values()), report["queue_size"] if report else 0
    if not held or stored - held < MIN_MISSING_ITEMS:
        return []
    return [f"the leader's database lists {stored} waiting items, but its queue holds {held}; the rest are stale"]


def _higher_priority(work_type: str, queue: WorkQueue) -> list[str]:
    own = queue["types"][work_type]["waiting_priority"]
    active = ((items["waiting_priority"] or 0.0, name) for name, items in queue["types"].items() if _is_taken(items))
    priority, name = max(active, default=(0.0, ""))
    if own is None or priority <= own:
        return []
    return [f"{name} items with priority {priority:g} are handed out first; these have at most {own:g}"]


def _is_taken(items: WorkType) -> bool:
    age = items["last_completed_age"]
    return items["running"] > 0 or (age is not None and age < LONG_WAIT_SECONDS)


def _main_refusal(queue: WorkQueue) -> list[str]:
    count, reason = max(((count, key) for key, count in queue["refusals"].items() if key in REFUSALS), default=(0, ""))
    if not count:
        return []
    scope = " (counted over all types)" if len(queue["types"]) > 1 else ""
    return [f"the leader has refused an item to a node {count} times{scope}, because {REFUSALS[reason]}"]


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
