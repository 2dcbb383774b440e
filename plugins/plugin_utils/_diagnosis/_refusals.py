# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the requests for work that the leader refuses before they reach its queue. Only its log has them. Pure."""

from __future__ import annotations

import collections
import itertools
import re
import typing as t

from ...module_utils._cluster.work_queue import WorkQueue
from ...module_utils._node import secrets
from ...module_utils._observation import logged_errors, orchestrator_log
from .._base import _text
from .._base._host import Host
from .._findings import _findings
from .._findings._catalogue import CATALOGUE
from .._findings._findings import Finding

# Work that is disabled in the hosts file, or needs a GPU that the node lacks, is refused all the time.
_ENTRY = re.compile(r"\[capacity\] (?P<node>\S+) rejected(?: for \w+)?: (?!\w+_enabled=false|no GPU)(?P<reason>.*)")
_LOW_MEMORY = re.compile(r"available VRAM .* for (?P<work_type>\w+)$")
SHOWN_REFUSALS = 2
# A refusal is quoted for this many seconds.
RECENT_SECONDS = 300.0
# A worker with room for a job asks every 10 s. Refusals last if they span LASTING_SECONDS without a longer gap.
LASTING_SECONDS, MAX_GAP_SECONDS = 300.0, 120.0
LOW_GPU_MEMORY = "The leader keeps refusing waiting work to the node, because too little of its GPU memory is free"


class Refusal(t.NamedTuple):
    """The leader's last refusal of one kind to a node."""

    reason: str
    # This is only known if the reason is a lack of GPU memory.
    work_type: str | None
    # For how long it has been repeated until now, or 0 if it has stopped.
    seconds: float


Refusals = t.Mapping[str, t.Sequence[Refusal]]


def parse(lines: t.Iterable[str], now: float) -> Refusals:
    """Return the recent refusals to each node, with the latest one last. Several files may have the same entries."""
    entries: dict[tuple[str, str | None], dict[float, str]] = collections.defaultdict(dict)
    for line in lines:
        if (match := _ENTRY.search(line)) and (moment := orchestrator_log.time_of(line)):
            low_memory = _LOW_MEMORY.match(match["reason"])
            entries[match["node"], low_memory["work_type"] if low_memory else None][moment] = match["reason"]
    refusals = collections.defaultdict(list)
    for (node, work_type), reasons in sorted(entries.items(), key=lambda item: max(item[1])):
        if now - max(reasons) <= RECENT_SECONDS:
            reason = secrets.mask_text(reasons[max(reasons)])[: logged_errors.MAX_LENGTH]
            refusals[node].append(Refusal(reason, work_type, _repeated_for(reasons, now)))
    return dict(refusals)


def _repeated_for(times: t.Collection[float], now: float) -> float:
    first = last = max(times)
    for later, earlier in itertools.pairwise([now, *sorted(times, reverse=True)]):
        if later - earlier > MAX_GAP_SECONDS:
            break
        first = earlier
    return last - first


def find(name: str, host: Host, refusals: Refusals, queue: WorkQueue) -> Finding | None:
    """Return a minor finding if a worker keeps being refused a type of work that waits, and runs none of it."""
    enabled = {"training": host["training_enabled"], "selfplay": host["selfplay_enabled"]}
    evidence = []
    for reason, work_type, seconds in refusals.get(name, ()):
        items = queue["types"].get(work_type or "")
        is_wanted = items and items["waiting"] and name not in items["running_on"]
        if is_wanted and seconds >= LASTING_SECONDS and enabled.get(work_type or "") is not False:
            evidence.append(f"refused for {_text.format_duration(seconds)}: {reason}")
    finding = _findings.make(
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
    if finding["summary"] != CATALOGUE[finding["code"]].summary:
        return finding
    reasons = [
        f"the leader has refused work to {name}: {of_node[-1].reason}"
        for name, of_node in sorted(refusals.items())
        if finding["node"] in (None, name)
    ]
    # The terminal only shows the first three lines.
    evidence = finding["evidence"]
    return {**finding, "evidence": [*evidence[:2], *reasons[:SHOWN_REFUSALS], *evidence[2:]]}
