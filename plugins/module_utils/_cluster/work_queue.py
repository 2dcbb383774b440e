# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarizes the work queue of RingRift's leader, and lists the models that it has."""

from __future__ import annotations

import collections
import os
import time
import typing as t

from .._node import secrets
from .._node.model_files import COPY_PREFIX
from .._ringrift.layout import CANDIDATE_PREFIX
from .._ringrift.log import LOST_CLAIM
from . import api, http, parallel
from .view import Json, as_mapping, as_number, epoch_seconds

# The newest items of each status are read. The leader deletes finished items early once it has more than 200.
MAX_ITEMS = 200
# By default, the leader rejects new work once this many items wait.
MAX_WAITING = 1000
MAX_TYPES, MAX_TARGETS, MAX_MODELS, MAX_ATTEMPTS = 20, 20, 500, 100
# An item that has been claimed for this many seconds is abandoned. The leader's own time limits are a few hours.
ABANDONED_SECONDS = 12 * 3600.0
# The leader fetches a model as soon as its training is complete, and gives up after 180 s.
FETCH_SECONDS = 200.0
_Status = t.Literal["pending", "claimed", "running", "completed", "failed", "timeout"]
_OPEN: tuple[_Status, ...] = ("pending", "claimed", "running")


class Result(t.TypedDict):
    """An item that has completed, failed or timed out. The time is that of the leader's clock."""

    item: str
    # This many of its attempts have failed. One that is tried again names neither their node nor their end.
    failures: int
    is_retried: bool
    # These are empty if the item does not name them.
    node: str
    board: str
    ended_at: float
    # This is None if it has completed.
    error: str | None
    has_timed_out: bool


class WorkType(t.TypedDict):
    """The items of one type of work. Ages are in seconds, and None if no such item is known."""

    waiting: int
    # This counts, for each node, the waiting items that only it may claim.
    reserved_for: dict[str, int]
    oldest_waiting_age: float | None
    # These map each node to the age of its last claim: of any item, and of one that is still running.
    claimed_by: dict[str, float]
    running_on: dict[str, float]
    last_created_age: float | None
    last_completed_age: float | None
    # This is None if an item has completed since the last failure.
    last_error: str | None
    results: list[Result]


class FinishedTraining(t.TypedDict):
    """A training that has completed or finally failed. The times are those of the leader's clock."""

    node: str
    claimed_at: float
    completed_at: float
    # The name of the file that it has reported, if any.
    model: str
    # This is None if it has completed.
    error: str | None


class WorkQueue(t.TypedDict):
    """What a leader reports about its work."""

    leader_uptime: float | None
    types: dict[str, WorkType]
    trainings: list[FinishedTraining]


class QueueResult(t.NamedTuple):
    """The queue, or None if a part of it can't be read. An older leader without a route gives no `error`."""

    queue: WorkQueue | None = None
    error: str | None = None


def read_with_models(address: str, health: Json, timeout: float) -> tuple[QueueResult, dict[str, float] | None]:
    """Read the leader's queue and its models at once. Either may be slow or fail while the other one works."""
    requests: list[t.Callable[[], object]] = [
        lambda: read(address, health, timeout),
        lambda: read_models(address, timeout),
    ]
    queue, models = parallel.map_in_threads(lambda request: request(), requests, len(requests))
    return t.cast(QueueResult, queue), t.cast("dict[str, float] | None", models)


def read(address: str, health: Json, timeout: float) -> QueueResult:
    """Read the queue of the leader with this `/health` response."""
    items: list[Json] = []
    deadline = time.monotonic() + timeout
    for status in t.get_args(_Status):
        limit = MAX_WAITING if status == "pending" else MAX_ITEMS
        response = api.work_history(address, status, limit, deadline - time.monotonic())
        history, error = _list_in(response, api.WORK_HISTORY, "history")
        if history is None:
            return QueueResult(error=error)
        items += [item for item in history if item.get("status") == status]
    # The times of the items are those of the leader's clock.
    now = epoch_seconds(health.get("timestamp")) or time.time()
    uptime = epoch_seconds(health.get("uptime_seconds"))
    return QueueResult({"leader_uptime": uptime, "types": summarize(items, now), "trainings": trainings(items)})


def read_models(address: str, timeout: float) -> dict[str, float] | None:
    """Return when each of the leader's newest models was written, by its file name. None if that is unknown."""
    models, _error = _list_in(api.model_inventory(address, timeout), api.MODEL_INVENTORY, "models")
    if models is None:
        return None
    files = [(epoch_seconds(model.get("modified")) or 0.0, _file_name(model.get("path"))) for model in models]
    # Candidates and our copies come last, so that any number of newer checkpoints can't displace them.
    files.sort(key=lambda file: (file[1].startswith((CANDIDATE_PREFIX, COPY_PREFIX)), file[0]))
    return {name: modified for modified, name in files[-MAX_MODELS:] if name and modified}


def _list_in(response: http.HttpResponse, path: str, key: str) -> tuple[list[Json] | None, str | None]:
    """Return the objects in a list of a response, or None and the error. A missing route is no error."""
    code, body, error = response
    found = (body or {}).get(key)
    if error or not isinstance(found, list):
        is_missing = 400 <= (code or 0) < 500 and code != api.UNAUTHORIZED
        return None, f"{path} of {error}" if error and not is_missing else None
    return [item for item in found if isinstance(item, dict)], None


def summarize(items: t.Sequence[Json], now: float) -> dict[str, WorkType]:
    """Return the summary of each type of work. Pure."""
    names = sorted({item["work_type"] for item in items if isinstance(item.get("work_type"), str)})[:MAX_TYPES]
    return {name[:40]: _summary([item for item in items if item.get("work_type") == name], now) for name in names}


def _summary(items: t.Sequence[Json], now: float) -> WorkType:
    def newest_first(key: str, *statuses: _Status) -> list[tuple[float, Json]]:
        times = ((epoch_seconds(item.get(key)), item) for item in items if not statuses or item["status"] in statuses)
        return sorted(((max(0.0, now - moment), item) for moment, item in times if moment), key=lambda pair: pair[0])

    def last_claims(*statuses: _Status) -> dict[str, float]:
        claims = reversed(newest_first("claimed_at", *statuses))
        return {_node(item): age for age, item in claims if _node(item) and age < ABANDONED_SECONDS}

    created, waiting = newest_first("created_at"), newest_first("created_at", "pending")
    completed, failed = newest_first("completed_at", "completed"), newest_first("completed_at", "failed", "timeout")
    retried = [item for item in items if item["status"] in _OPEN and _failures(item)]
    results = [_result(item, now) for item in (*(item for _age, item in (*completed, *failed)), *retried[:MAX_ITEMS])]
    failed = [(age, item) for age, item in failed if not completed or age < completed[0][0]]
    targets = collections.Counter(filter(None, (_target(item, now) for _age, item in waiting)))
    errors = (str(item["error"]) for _age, item in failed if item.get("error"))
    return {
        "waiting": len(waiting),
        "reserved_for": dict(targets.most_common(MAX_TARGETS)),
        "oldest_waiting_age": waiting[-1][0] if waiting else None,
        "claimed_by": last_claims(),
        "running_on": last_claims("claimed", "running"),
        "last_created_age": created[0][0] if created else None,
        "last_completed_age": completed[0][0] if completed else None,
        "last_error": next((secrets.mask_text(error)[:300] for error in errors), None),
        "results": results,
    }


def _failures(item: Json) -> int:
    """Return how many attempts have failed. An item keeps the last error while it is tried again."""
    attempts, error = int(min(as_number(item.get("attempts")) or 0, MAX_ATTEMPTS)), str(item.get("error") or "")
    if item["status"] not in _OPEN:
        return 0 if item["status"] == "completed" else max(1, attempts)
    return max(0, attempts - (item["status"] != "pending")) if error and not LOST_CLAIM.match(error) else 0


def _result(item: Json, now: float) -> Result:
    is_retried = item["status"] in _OPEN
    config = as_mapping(item.get("config"))
    board = config.get("config_key")
    if not board and config.get("board_type") and config.get("num_players"):
        board = f"{config['board_type']}_{config['num_players']}p"
    return {
        "item": str(item.get("work_id") or "")[:80],
        "failures": _failures(item),
        "is_retried": is_retried,
        "node": "" if is_retried else _node(item),
        "board": str(board or "")[:40],
        "ended_at": epoch_seconds(item.get("claimed_at" if is_retried else "completed_at")) or now,
        "error": None if item["status"] == "completed" else secrets.mask_text(str(item.get("error") or ""))[:300],
        "has_timed_out": item["status"] == "timeout",
    }


def _node(item: Json) -> str:
    return str(item.get("claimed_by") or "")[:80]


def _target(item: Json, now: float) -> str:
    config = as_mapping(item.get("config"))
    has_expired = (epoch_seconds(config.get("target_node_expires_at")) or now) < now
    return "" if has_expired else str(config.get("target_node") or "")[:80]


def _file_name(path: object) -> str:
    return os.path.basename(path)[:120] if isinstance(path, str) else ""


def trainings(items: t.Iterable[Json]) -> list[FinishedTraining]:
    """Return the trainings that have completed or failed. One that has timed out may merely have taken long. Pure."""
    finished: list[FinishedTraining] = []
    for item in items:
        claimed_at, completed_at = epoch_seconds(item.get("claimed_at")), epoch_seconds(item.get("completed_at"))
        is_finished = item.get("work_type") == "training" and item["status"] in ("completed", "failed")
        if is_finished and claimed_at and completed_at and _node(item):
            error = secrets.mask_text(str(item.get("error") or ""))[:300]
            finished.append(
                {
                    "node": _node(item),
                    "claimed_at": claimed_at,
                    "completed_at": completed_at,
                    "model": _file_name(as_mapping(item.get("result")).get("model_path")),
                    "error": error if item["status"] == "failed" else None,
                }
            )
    return finished
