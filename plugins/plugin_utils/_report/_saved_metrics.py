# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the metrics of the series that the controller has saved."""

import contextlib
import posixpath
import typing as t
from pathlib import Path

from ...module_utils._ringrift import layout, metrics
from .._base import _ownership
from .._base._series import Series

# Every check writes a report, so the cost of a large archive must not grow for ever.
MAX_SERIES = 30


class SavedMetrics(t.NamedTuple):
    """The rows of one series."""

    # The name of its declared training, or else of its work folder.
    name: str
    is_declared: bool
    node: str
    path: str
    # The series' folder below `p2p_networks_directory`.
    series: str
    saved_at: float
    rows: list[metrics.Row]


def read(directory: str) -> list[SavedMetrics]:
    """Return the latest series that have a row, newest first. `directory` is `p2p_networks_directory`."""
    dated = []
    for file in Path(directory).expanduser().glob(f"*/[!.]*/{layout.METRICS}"):
        with contextlib.suppress(OSError):
            series = Series(file.parent)
            dated.append((series.record["copied_at"] or file.stat().st_mtime, series))
    dated.sort(key=lambda item: item[0], reverse=True)
    found = (_of_series(series, saved_at) for saved_at, series in dated[:MAX_SERIES])
    return [saved for saved in found if saved.rows]


def _of_series(series: Series, saved_at: float) -> SavedMetrics:
    folder, owner, rows = series.folder, _ownership.of(series), []
    with contextlib.suppress(OSError), (folder / layout.METRICS).open("rb") as stream:
        rows = list(metrics.valid_rows(stream.readlines(metrics.MAX_BYTES)))
    path, node = series.record["path"], series.record["node"] or folder.parent.name
    name = owner["name"] if owner else posixpath.basename(path) or folder.name
    return SavedMetrics(name, owner is not None, node, path, f"{folder.parent.name}/{folder.name}", saved_at, rows)
