# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the work folders of training loops, and reads their state."""

from __future__ import annotations

import collections
import contextlib
import hashlib
import json
import os
import shutil
import time
import typing as t

from .._node import secrets
from .._node.files import Files
from .._node.records import empty_record
from .._ringrift import layout, metrics
from .observed_node import ObservedNode
from .schema import DiscardedIteration, WorkFolder

TEXT_LENGTH, MAX_WORDS, MAX_ROWS = 300, 200, 10_000
# The search goes this many levels below the checkout's data, and below each of the other places.
DATA_DEPTH, OTHER_DEPTH, SEARCH_SECONDS = 3, 2, 1.0
# Providers mount their volumes here.
VOLUMES = ("/workspace", "/data", "/mnt")


def on_disk(node: ObservedNode) -> list[str]:
    """Return the folders in the usual places that have a loop's files."""
    found: list[str] = []
    # A network mount may hang. The folders before it still count, and so do the loops that run.
    node.run_with_timeout("services", lambda: _search(node, found), None, 2 * SEARCH_SECONDS)
    node.errors.pop("services", None)
    return list(found)


def _search(node: ObservedNode, found: list[str]) -> None:
    files, deadline = node.files, time.monotonic() + SEARCH_SECONDS
    places = [(f"{node.folder}/data", DATA_DEPTH), (node.folder, 1)] if node.folder else []
    places += [(files.expand(path), OTHER_DEPTH) for path in ("~", *VOLUMES)]
    for place in places:
        waiting = collections.deque([place])
        while waiting and time.monotonic() < deadline:
            path, depth = waiting.popleft()
            if os.path.exists(files.real(f"{path}/{layout.BEST_NETWORK}")) and _has_records(files, path):
                found.append(path)
            elif depth:
                with contextlib.suppress(OSError), os.scandir(files.real(path)) as entries:
                    names = sorted(entry.name for entry in entries if entry.name[0] != "." and entry.is_dir())
                    waiting.extend((f"{path}/{name}", depth - 1) for name in names)


def _has_records(files: Files, path: str) -> bool:
    return any(files.is_file(f"{path}/{name}") for name in (layout.METRICS, layout.PROGRESS))


def read(
    files: Files, path: str, metrics_path: str, command: t.Sequence[str] = (), started_at: float | None = None
) -> WorkFolder:
    """Return the state of a work folder. `command` and `started_at` describe its loop, as far as they are known."""
    names = files.names(path)
    games = (files.modified(f"{path}/{name}") for name in filter(layout.GAME_FILE.fullmatch, names))
    progress = _record(files.text(f"{path}/{layout.PROGRESS}"))
    lines, metrics_at = files.tail(metrics_path, MAX_ROWS, metrics.MAX_BYTES), files.modified(metrics_path)
    rows = list(metrics.valid_rows(lines))
    finished, stage = _last_iteration(lines) if files.size(metrics_path) else 0, progress.get("stage")
    skipped = _record(files.text(metrics_path + layout.SKIP_SUFFIX))
    matches = filter(None, map(layout.DATA_FILE.fullmatch, names))
    data = [f"{path}/{match[0]}" for match in matches if int(match[1]) <= (finished or 0)]
    return {
        **empty_record(WorkFolder),
        "path": path,
        "metrics_path": metrics_path,
        "command": [secrets.mask_text(word) for word in command[:MAX_WORDS]],
        "best_at": files.modified(f"{path}/{layout.BEST_NETWORK}"),
        "metrics_at": metrics_at,
        "game_at": max(filter(None, games), default=None),
        "disk_percent": _disk_percent(files.real(path)),
        "signature": _signature(files, [f"{path}/{layout.BEST_NETWORK}", metrics_path, *data]),
        "iteration": _number(progress.get("iteration")),
        "stage": stage[:TEXT_LENGTH] if isinstance(stage, str) else None,
        "finished": finished,
        "summary": metrics.summarize(rows) if rows else None,
        "resumed_after": _last_before(started_at, rows, metrics_at) if started_at and finished is not None else None,
        "discarded": _discarded({**progress, "stage": "training"} if stage == layout.FAILED_STAGE else skipped),
    }


def _record(text: str | None) -> dict[str, t.Any]:
    """Return a JSON object, or an empty one. The loop does not write all of its files atomically."""
    try:
        return dict(json.loads(text or ""))
    except (TypeError, ValueError, RecursionError):
        return {}


def _number(value: object) -> int | None:
    return value if type(value) is int and 0 <= value < 10**9 else None


def _last_iteration(lines: t.Sequence[str]) -> int | None:
    """Return the last iteration in the metrics, or None if their end can't be read. The last row may be torn."""
    return max((row.iteration for row in metrics.valid_rows(lines[-2:]) if row.iteration), default=None)


def _last_before(moment: float, rows: t.Sequence[metrics.Row], metrics_at: float | None) -> int | None:
    """Return the last iteration that had finished at a time, or None if the rows don't show that."""
    is_unchanged = metrics_at is not None and metrics_at <= moment
    for row in reversed(rows):
        if is_unchanged or (row.finished_at is not None and row.finished_at <= moment):
            return row.iteration
        if row.finished_at is None:
            return None
    return 0


def _discarded(record: t.Mapping[str, t.Any]) -> DiscardedIteration | None:
    iteration = _number(record.get("iteration"))
    if not iteration:
        return None
    # The error of a training is a traceback, which ends with the cause.
    error = secrets.mask_text(str(record.get("error")).strip().rpartition("\n")[2])
    return {"iteration": iteration, "stage": str(record.get("stage"))[:TEXT_LENGTH], "error": error[:TEXT_LENGTH]}


def _disk_percent(path: str) -> float | None:
    with contextlib.suppress(OSError, ZeroDivisionError):
        _total, used, free = shutil.disk_usage(path)
        return round(100.0 * used / (used + free), 2)
    return None


def _signature(files: Files, paths: t.Iterable[str]) -> str:
    """Return a text that changes with any of these files, even if its date is set back. It reads none of them."""
    states = []
    for path in paths:
        with contextlib.suppress(OSError):
            status = os.stat(files.real(path))
            states.append((path, status.st_size, status.st_mtime_ns, status.st_ctime_ns))
    return hashlib.sha256(ascii(states).encode()).hexdigest()
