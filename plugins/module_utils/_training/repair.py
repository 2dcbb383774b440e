# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repairs the work folder of a loop that was interrupted at the end of an iteration. No loop may run in it."""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import typing as t
from pathlib import Path

from .._ringrift import layout, metrics

# The loop gives up at most two iterations in a row before one that adds a row.
_MAX_ITERATIONS_PER_ROW = 3


def replace(path: Path, content: bytes) -> None:
    """Write a file atomically. Raises OSError."""
    temporary = path.with_name(f"{path.name}.new")
    with temporary.open("wb") as stream:
        stream.write(content)
        stream.flush()
        os.fsync(stream.fileno())
    temporary.replace(path)


def read_metrics(work: Path) -> bytes:
    """Return the content of the metrics, which is empty if the loop has not created them yet. Raises OSError."""
    with contextlib.suppress(FileNotFoundError):
        return (work / layout.METRICS).read_bytes()
    return b""


def read_progress(work: Path) -> dict[str, t.Any]:
    """Return the loop's record of its iteration and its stage, which is empty if it can't be read."""
    with contextlib.suppress(OSError, TypeError, ValueError):
        return dict(json.loads((work / layout.PROGRESS).read_bytes()))
    return {}


def cut_torn_row(work: Path) -> Path | None:
    """Move a torn last row of the metrics to a file of its own, and return that file. Raises OSError.

    Damage that covers several rows stays. The loop then refuses it, and the saved set still has these rows.
    """
    content = read_metrics(work)
    size = len(metrics.without_torn_row(content))
    if size == len(content):
        return None
    last, reached = metrics.last_row(content), read_progress(work).get("iteration")
    if isinstance(reached, int) and reached - (last.iteration if last else 0) > _MAX_ITERATIONS_PER_ROW:
        return None
    torn = content[size:]
    copy = work / f"{layout.METRICS}.torn-{hashlib.sha256(torn).hexdigest()[:8]}"
    replace(copy, torn)
    os.truncate(work / layout.METRICS, size)
    return copy


def restore_best_network(work: Path) -> None:
    """Give the folder the best network of its last row. The loop writes a row before it copies the candidate."""
    rows = list(metrics.valid_rows(read_metrics(work).splitlines()))
    promoted, best = [row.iteration for row in rows if row.is_promoted], work / layout.BEST_NETWORK
    with contextlib.suppress(FileNotFoundError):
        if promoted and hashlib.sha256(best.read_bytes()).hexdigest() != rows[-1].network:
            candidate = best.with_name(f"{layout.CANDIDATE_PREFIX}{promoted[-1]:03}.pth").read_bytes()
            if hashlib.sha256(candidate).hexdigest() == rows[-1].network:
                replace(best, candidate)
