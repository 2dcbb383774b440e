# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the requests for work that the leader refuses before they reach its queue. Only its log has them. Pure."""

from __future__ import annotations

from ....module_utils._cluster.work_queue import WorkQueue
from ..._base import _text
from ..._base._host import Host
from ..._findings import _findings
from ..._findings._catalogue import CAUSES
from ..._findings._findings import Finding
from .._access_log import LASTING_SECONDS, Refusals
from . import _legacy_make

SHOWN_REFUSALS = 2
LOW_GPU_MEMORY = "The leader keeps refusing waiting work to the node, because too little of its GPU memory is free"


def find(name: str, host: Host, refusals: Refusals, queue: WorkQueue) -> Finding | None:
    """Return a minor finding if a worker keeps being refused a type of work that waits, and runs none of it."""
    enabled = {"training": host["training_enabled"], "selfplay": host["selfplay_enabled"]}
    evidence = []
    for reason, work_type, seconds in refusals.get(name, ()):
        items = queue["types"].get(work_type or "")
        is_wanted = items and items["waiting"] and name not in items["running_on"]
        if is_wanted and seconds >= LASTING_SECONDS and enabled.get(work_type or "") is not False:
            evidence.append(f"refused for {_text.format_duration(seconds)}: {reason}")
    finding = _legacy_make.make(
        "NO_WORK",
        name,
        evidence,
        severity="medium",
        summary=LOW_GPU_MEMORY,
        remedy="Free GPU memory; the command shows what holds it. If the GPU is too small for trainings, set "
        "`training_enabled: false` in its entry.",
        first=_findings.command_on_node(["nvidia-smi"]),
    )
    return finding if evidence else None


def with_reasons(finding: Finding, refusals: Refusals) -> Finding:
    """Add the leader's last reasons for refusing work to a finding about an idle GPU or waiting work."""
    # Any other summary already names a cause.
    if finding["summary"] != CAUSES[finding["cause_name"]].summary:
        return finding
    reasons = [
        f"the leader has refused work to {name}: {of_node[-1].reason}"
        for name, of_node in sorted(refusals.items())
        if finding["node"] in (None, name)
    ]
    # The terminal only shows the first three lines.
    evidence = finding["evidence"]
    return {**finding, "evidence": [*evidence[:2], *reasons[:SHOWN_REFUSALS], *evidence[2:]]}
