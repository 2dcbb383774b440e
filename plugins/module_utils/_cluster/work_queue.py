# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarizes the work queue of RingRift's leader.

It reads `/work/history`, and `/dispatch/stats` if work has been waiting for long. Several other GET routes take or
expire work, and `/work/metrics` blocks the event loop.
"""

from __future__ import annotations

import collections
import time
import typing as t

from .._node import secrets
from . import http
from .view import Json, as_mapping, as_number, epoch_seconds

# The newest items of each status are read. The leader deletes finished items early once it has more than 200.
MAX_ITEMS = 200
# A healthy queue already has about 150 waiting items, and those that are stuck are the oldest.
MAX_WAITING = 3000
MAX_TYPES, MAX_TARGETS = 20, 20
ATTEMPTS_PER_ITEM = 3
RETRY_SAMPLE = 10
# An item that has been claimed for this many seconds is abandoned. The leader's own time limits are a few hours.
ABANDONED_SECONDS = 12 * 3600.0
# If an item has waited for this many seconds while none of its type runs, the reasons for refused claims are read.
LONG_WAIT_SECONDS = 900.0
# A training or a gauntlet cannot even load its model within this many seconds.
INSTANT_SECONDS = 2.0
# The leader reads from these keys of a result how much was done.
_AMOUNTS = {"training": ("training_samples",), "gauntlet": ("games_played", "total_games")}
_REFUSAL_PREFIX = "rejected_by_"
_Status = t.Literal["pending", "claimed", "running", "completed", "failed", "timeout"]


class WorkType(t.TypedDict):
    """The items of one type of work. Ages are in seconds, and None if no such item is known."""

    waiting: int
    # This is the highest priority of those items. The leader always hands out the highest first.
    waiting_priority: float | None
    running: int
    # This maps each node with such an item to the age of the last one that it has started.
    running_on: dict[str, float]
    # These are marked as running, but abandoned. The age is that of the last one to start.
    abandoned: int
    abandoned_age: float | None
    # This counts, for each node, the items that only it may claim and that have waited for LONG_WAIT_SECONDS.
    reserved_for: dict[str, int]
    # Of a queue that is too long to read, this is a lower bound, or None if that says little.
    oldest_waiting_age: float | None
    last_created_age: float | None
    # This is the age of the last item from the leader's queue populator. Other programs add items too.
    last_populated_age: float | None
    last_completed_age: float | None
    # For each node, this many of its last items have completed within INSTANT_SECONDS of being claimed.
    completed_at_once: dict[str, int]
    # For each node, this many of its last items have completed without any training samples or games in their result.
    completed_empty: dict[str, int]
    # This counts the errors of earlier attempts among the last RETRY_SAMPLE completed items.
    completed_after: dict[str, int]
    # These have failed or timed out since the last one completed.
    failed: int
    # An item only fails after several attempts. This also counts those of items that are being tried again.
    failed_attempts: int
    last_failed_age: float | None
    last_error: str | None


class WorkQueue(t.TypedDict):
    """What a leader reports about its work."""

    leader_uptime: float | None
    types: dict[str, WorkType]
    # How often it has refused an item to a node that asked for work, by reason, since it started.
    refusals: dict[str, int]
    # Whether any request for work has reached the queue since then. None if that was not read.
    was_asked: bool | None
    # The error with which it has responded instead of these statistics.
    dispatch_error: str | None


class QueueResult(t.NamedTuple):
    """The queue, or None if any part of it can't be read. An older leader without the route gives no `error`."""

    queue: WorkQueue | None = None
    error: str | None = None


def read(address: str, health: Json, timeout: float) -> QueueResult:
    """Read the queue of the leader with this `/health` response."""
    items: list[Json] = []
    deadline = time.monotonic() + timeout
    for status in t.get_args(_Status):
        limit = MAX_WAITING if status == "pending" else MAX_ITEMS
        path = f"/work/history?limit={limit}&status={status}"
        code, body, error = http.get_json(address, path, deadline - time.monotonic())
        history = (body or {}).get("history")
        if error or not isinstance(history, list):
            unreadable = f"/work/history of {error}" if error and code in (None, 200) else None
            return QueueResult(error=unreadable or _server_error("/work/history", code, body))
        items += [item for item in history if isinstance(item, dict) and item.get("status") == status]
    # The times of the items are those of the leader's clock.
    now = epoch_seconds(health.get("timestamp")) or time.time()
    types = summarize(items, now)
    waits = [kind["oldest_waiting_age"] for kind in types.values() if kind["waiting"] and not kind["running"]]
    has_long_wait = any(seconds is None or seconds >= LONG_WAIT_SECONDS for seconds in waits)
    code, statistics = None, None
    if has_long_wait:
        code, statistics, _error = http.get_json(address, "/dispatch/stats", deadline - time.monotonic())
    claims = as_mapping((statistics or {}).get("claim_rejection_stats"))
    attempts = as_number(claims.get("total_claim_attempts"))
    queue: WorkQueue = {
        "leader_uptime": epoch_seconds(health.get("uptime_seconds")),
        "types": types,
        "refusals": _refusals(claims),
        "was_asked": None if attempts is None else attempts > 0,
        "dispatch_error": _server_error("/dispatch/stats", code, statistics),
    }
    return QueueResult(queue)


def _server_error(path: str, code: int | None, body: Json | None) -> str | None:
    reason = secrets.mask_text(str((body or {}).get("error") or "no reason given"))[:300]
    return f"{path} failed with status {code}: {reason}" if (code or 0) >= 500 else None


def _refusals(statistics: t.Mapping[str, object]) -> dict[str, int]:
    counts = {key: as_number(value) or 0.0 for key, value in statistics.items() if key.startswith(_REFUSAL_PREFIX)}
    return {key[len(_REFUSAL_PREFIX) :][:40]: int(count) for key, count in counts.items() if 1 <= count < 1e12}


def summarize(items: t.Sequence[Json], now: float) -> dict[str, WorkType]:
    """Return the summary of each type of work. Pure."""
    names = sorted({item["work_type"] for item in items if isinstance(item.get("work_type"), str)})[:MAX_TYPES]
    # Of a longer queue, only the newest items are known. The leader keeps adding some, even if none is ever done.
    has_all_waiting = sum(item["status"] == "pending" for item in items) < MAX_WAITING
    by_type = {name: [item for item in items if item.get("work_type") == name] for name in names}
    return {name[:40]: _summary(of_type, now, has_all_waiting) for name, of_type in by_type.items()}


def _summary(items: t.Sequence[Json], now: float, has_all_waiting: bool) -> WorkType:
    def ages(status: _Status, key: str) -> list[tuple[float, str]]:
        times = ((epoch_seconds(item.get(key)), item) for item in items if item["status"] == status)
        return sorted((max(0.0, now - moment), str(item.get("error") or "")) for moment, item in times if moment)

    statuses: list[_Status] = [item["status"] for item in items]
    waiting, completed = ages("pending", "created_at"), ages("completed", "completed_at")
    populated = [item for item in items if as_mapping(item.get("config")).get("source") == "queue_populator"]
    failures = sorted([*ages("failed", "completed_at"), *ages("timeout", "completed_at")])
    failed = [failure for failure in failures if not completed or failure[0] < completed[0][0]]
    started = sorted([*ages("claimed", "claimed_at"), *ages("running", "started_at")])
    abandoned = [age for age, _error in started if age >= ABANDONED_SECONDS]
    # An item keeps the error of its last attempt.
    retried = [item for item in items if item.get("error") and item["status"] in ("pending", "claimed", "running")]
    attempts = sum(_attempts(item) - (item["status"] != "pending") for item in retried)
    running_on: dict[str, float] = {}
    for item in (item for item in items if item["status"] in ("claimed", "running") and item.get("claimed_by")):
        began = epoch_seconds(item.get("started_at")) or epoch_seconds(item.get("claimed_at")) or now
        node = str(item["claimed_by"])[:80]
        running_on[node] = min(max(0.0, now - began), running_on.get(node, ABANDONED_SECONDS))
    return {
        "waiting": statuses.count("pending"),
        "waiting_priority": _highest_priority(item for item in items if item["status"] == "pending"),
        "running": statuses.count("claimed") + statuses.count("running") - len(abandoned),
        "running_on": running_on,
        "abandoned": len(abandoned),
        "abandoned_age": abandoned[0] if abandoned else None,
        "reserved_for": _reservations(items, now),
        "oldest_waiting_age": waiting[-1][0]
        if waiting and (has_all_waiting or waiting[-1][0] >= LONG_WAIT_SECONDS)
        else None,
        "last_created_age": _newest_age(items, now),
        "last_populated_age": _newest_age(populated, now),
        "last_completed_age": completed[0][0] if completed else None,
        "completed_at_once": _last_completed(items, _is_instant),
        "completed_empty": _last_completed(items, _is_empty),
        "completed_after": _earlier_errors(items),
        "failed": len(failed),
        "failed_attempts": ATTEMPTS_PER_ITEM * len(failed) + attempts,
        "last_failed_age": failed[0][0] if failed else None,
        "last_error": next((secrets.mask_text(error)[:300] for _age, error in failed if error), None),
    }


def _newest_age(items: t.Iterable[Json], now: float) -> float | None:
    created = (epoch_seconds(item.get("created_at")) for item in items)
    return min((max(0.0, now - moment) for moment in created if moment), default=None)


def _highest_priority(items: t.Iterable[Json]) -> float | None:
    priorities = (as_number(item.get("priority")) for item in items)
    return max((priority for priority in priorities if priority is not None and 0 <= priority < 1e9), default=None)


def _completed_in_order(items: t.Iterable[Json]) -> list[Json]:
    completed = (item for item in items if item["status"] == "completed")
    return sorted(completed, key=lambda item: epoch_seconds(item.get("completed_at")) or 0.0)


def _earlier_errors(items: t.Iterable[Json]) -> dict[str, int]:
    errors = (item.get("error") for item in _completed_in_order(items)[-RETRY_SAMPLE:])
    return dict(collections.Counter(secrets.mask_text(str(error))[:120] for error in errors if error))


def _last_completed(items: t.Iterable[Json], matches: t.Callable[[Json], bool]) -> dict[str, int]:
    """Count for each node how many of its last completed items match in a row."""
    counts: dict[str, int] = {}
    for item in _completed_in_order(items):
        node = str(item.get("claimed_by") or "")[:80]
        counts[node] = counts.get(node, 0) + 1 if matches(item) else 0
    return {node: count for node, count in counts.items() if node and count}


def _is_instant(item: Json) -> bool:
    claimed_at, completed_at = epoch_seconds(item.get("claimed_at")), epoch_seconds(item.get("completed_at"))
    return bool(claimed_at and completed_at and 0 <= completed_at - claimed_at < INSTANT_SECONDS)


def _is_empty(item: Json) -> bool:
    result, keys = item.get("result"), _AMOUNTS.get(item["work_type"])
    return bool(keys and isinstance(result, dict) and not any(result.get(key) for key in keys))


def _attempts(item: Json) -> int:
    return int(min(max(as_number(item.get("attempts")) or 1, 1), ATTEMPTS_PER_ITEM))


def _reservations(items: t.Iterable[Json], now: float) -> dict[str, int]:
    targets = []
    for item in items:
        config = as_mapping(item.get("config"))
        has_expired = (epoch_seconds(config.get("target_node_expires_at")) or now) < now
        has_waited = now - (epoch_seconds(item.get("created_at")) or now) >= LONG_WAIT_SECONDS
        if item["status"] == "pending" and config.get("target_node") and has_waited and not has_expired:
            targets.append(str(config["target_node"])[:80])
    return dict(collections.Counter(targets).most_common(MAX_TARGETS))
