# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count and describe the GPUs of a cluster. Pure."""

from __future__ import annotations

from .._diagnosis._types import GpuCount
from ._types import ClusterSnapshot


def count(snapshot: ClusterSnapshot) -> GpuCount:
    """Return the total counts of GPUs on all nodes that were checked."""
    counts = [node["gpus"] for node in snapshot["nodes"].values() if "gpus" in node]
    return {
        "total": sum(gpus["total"] for gpus in counts),
        "ready": sum(gpus["ready"] for gpus in counts),
        "without_job": sum(gpus["without_job"] for gpus in counts),
        "unknown": sum(gpus.get("unknown", 0) for gpus in counts),
    }


def describe(gpus: GpuCount | None) -> str:
    """Return a text such as `10 of 12 ready, 3 without a job`, or an empty string if there are no GPUs."""
    if not gpus or not gpus["total"]:
        return ""
    idle = f", {gpus['without_job']} without a job" if gpus["without_job"] else ""
    unknown = f", {gpus['unknown']} unknown" if gpus.get("unknown") else ""
    return f"{gpus['ready']} of {gpus['total']} ready{unknown}{idle}"


def lines(snapshot: ClusterSnapshot) -> list[str]:
    """Return the line for the terminal, if there are any GPUs."""
    return [describe(count(snapshot))] if count(snapshot)["total"] else []
