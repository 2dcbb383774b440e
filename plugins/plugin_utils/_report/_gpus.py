# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count and describe the GPUs of a cluster. Pure."""

from .._base import _text
from .._diagnosis._types import GpuCount
from .._records._types import ClusterSnapshot

# The longest list of idle nodes.
MAX_NAMES = 50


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


def verdict(snapshot: ClusterSnapshot) -> list[str]:
    """Return how many GPUs are working, and where they are idle. The list is empty if there are none."""
    gpus = count(snapshot)
    idle = _text.compact_names(
        name for name, node in snapshot["nodes"].items() if node.get("gpus", {}).get("without_job")
    )
    faulty = gpus["total"] - gpus["ready"] - gpus.get("unknown", 0)
    parts = [f"{gpus['ready'] - gpus['without_job']} of {_text.pluralize(gpus['total'], 'GPU')} working"]
    parts += [
        f"{number} {state}" for number, state in ((faulty, "unusable"), (gpus.get("unknown"), "unknown")) if number
    ]
    if idle:
        parts.append(f"idle: {idle}" if len(idle) <= MAX_NAMES else f"{gpus['without_job']} idle")
    return [f"{', '.join(parts)}."] if gpus["total"] else []
