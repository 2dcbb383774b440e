# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive from a loop's metrics which files it needs to continue. Pure.

This follows the loop's own start-up check. Its record of skipped iterations is not needed: without it, the loop
repeats them, and has forgotten their failures.
"""

import collections
import io
import typing as t

from ...module_utils._node import training_services
from ...module_utils._ringrift import layout
from ...module_utils._ringrift.metrics import Row, parse_row

MAX_WINDOW = 1000


class Needs(t.NamedTuple):
    """What a loop needs beside its metrics. A digest is empty if the metrics have none."""

    iteration: int
    commit: str
    network: str
    # The candidate that the last promotion has copied. It is the best network if that copy was interrupted.
    candidate: str | None
    # The digest of each data file, by its name.
    data: dict[str, str]
    # A folder that an earlier loop has begun has more records, which today's loop may need.
    has_earlier_rows: bool


def needs(metrics: bytes, command: t.Sequence[str]) -> Needs:
    """Return what the loop with this command line needs. Raises ValueError if it would refuse the metrics."""
    rows: collections.deque[Row] = collections.deque(maxlen=MAX_WINDOW)
    has_earlier_rows = False
    for line in filter(bytes.strip, io.BytesIO(metrics)):
        row = parse_row(line)
        if row.iteration <= (rows[-1].iteration if rows else 0):
            raise ValueError(f"iteration {row.iteration} is out of order")
        has_earlier_rows |= not row.data or (not rows and row.iteration > 1)
        rows.append(row)
    if not rows:
        return Needs(0, "", "", None, {}, False)
    last, options = rows[-1], training_services.options_of(command)
    option = options.get(layout.WINDOW_OPTION, "")
    window = max(last.window, int(option) if option.isdecimal() else 0) or layout.WINDOW
    usable = [row for row in rows if not row.is_excluded]
    needed = [row for row in usable if row.iteration >= last.iteration + 2 - window]
    if layout.NO_QUALITY_OPTION not in command:
        needed += [row for row in usable[-layout.COMPARED_ITERATIONS :] if not (row.data and row.has_fingerprint)]
    promoted = [row.iteration for row in rows if row.is_promoted]
    candidate = f"models/{layout.CANDIDATE_PREFIX}{promoted[-1]:03}.pth" if promoted else None
    data = {f"iter_{row.iteration:03}.npz": row.data for row in sorted(needed)}
    return Needs(last.iteration, last.commit, last.network, candidate, data, has_earlier_rows)
