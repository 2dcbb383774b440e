# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the metrics of RingRift's training loop, which have one row of JSON for each finished iteration."""

from __future__ import annotations

import contextlib
import json
import typing as t

# A row has about 6 kB.
MAX_ROW_BYTES = 1024 * 1024
MAX_ITERATION, _ID_LENGTH = 10**9, 64


class Row(t.NamedTuple):
    """One finished iteration. The rows of earlier loops have no digests."""

    iteration: int
    is_promoted: bool
    # The quality gate has refused the candidate, and excludes the iteration's data from later trainings.
    is_excluded: bool
    has_fingerprint: bool
    window: int
    commit: str
    # The digests of the best network before and after the iteration, and of its data file.
    former_network: str
    network: str
    data: str


def parse_row(line: bytes | str) -> Row:
    """Parse a line of the metrics. Raises ValueError."""
    if len(line) > MAX_ROW_BYTES:
        raise ValueError("a row is too long")
    try:
        row = json.loads(line)
        training, window = row.get("training") or {}, row.get("train_window")
        networks = training.get("evaluation_identity") or {}
        if type(row["iteration"]) is not int or not 0 <= row["iteration"] < MAX_ITERATION:
            raise TypeError
        return Row(
            iteration=row["iteration"],
            is_promoted=bool(row.get("promoted")),
            is_excluded=bool((row.get("quality_gate") or {}).get("critical")),
            has_fingerprint="data_quality_fingerprint" in row,
            window=window if type(window) is int else 0,
            commit=_identifier(row.get("git_sha")),
            former_network=_identifier(networks.get("best")),
            network=_identifier(networks.get("candidate" if row.get("promoted") else "best")),
            data=_identifier((training.get("training_data") or {}).get("iteration_sha256")),
        )
    except (AttributeError, KeyError, RecursionError, TypeError, ValueError) as error:
        raise ValueError("a row is invalid") from error


def _identifier(value: object) -> str:
    return str(value or "")[:_ID_LENGTH]


def valid_rows(lines: t.Iterable[bytes | str]) -> t.Iterator[Row]:
    """Yield the rows that can be read. The loop itself refuses metrics with a damaged one."""
    for line in lines:
        with contextlib.suppress(ValueError):
            yield parse_row(line)


def first_network(metrics: bytes) -> str:
    """Return the digest of the network from which a loop has started, or an empty string if that is unknown."""
    first = next(valid_rows([metrics.partition(b"\n")[0]]), None)
    return first.former_network if first else ""
