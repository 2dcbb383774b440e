# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report workers that ask for no work, because they wrongly consider themselves busy. Pure.

The leader may still send such a worker self-play, so its GPU is not idle at every check.
"""

from __future__ import annotations

import math
import typing as t

from ....module_utils._cluster.self_report import SelfReport
from ....module_utils._observation.schema import Observation
from ..._base import _text
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from ..._observation._facts import Observations, has_only_selfplay
from .. import _activity
from .._activity import Period
from . import _legacy_make

# From this GPU utilization, RingRift's worker asks for no work.
BUSY_PERCENT = 90.0
SEEMS_BUSY = "The node asks for no work, because it wrongly considers itself busy"


def _claims_load(report: SelfReport) -> bool:
    return report["training_jobs"] > 0 or (report["gpu_percent"] or 0.0) >= BUSY_PERCENT


def periods(
    nodes: Observations, unused: t.Container[str], earlier: t.Mapping[str, Period], now: float, limit: float
) -> dict[str, Period]:
    """Return, for each node that keeps claiming to be busy, the first and the last check that found its GPUs unused."""
    result = {}
    for name, observation in nodes.items():
        period, report = earlier.get(name), observation["self_reports"].get(name)
        is_known = report is not None and report["gpu_percent"] is not None
        if is_known and not (report and _claims_load(report) and has_only_selfplay(observation)):
            continue
        if is_known and name in unused:
            result[name] = _activity.extended(period, now, limit or math.inf)
        elif period and abs(now - period["seen"]) <= _activity.MAX_GAP:
            result[name] = period
    return result


def find(name: str, observation: Observation, period: Period | None, limit: float) -> Finding | None:
    """Return a finding if checks that are `limit` seconds apart have both contradicted the node's claim."""
    report = observation["self_reports"].get(name)
    seconds = period["seen"] - period["since"] if period else 0.0
    if not 0 < limit <= seconds:
        return None
    duration = _text.format_duration(seconds)
    if not (report and _claims_load(report) and has_only_selfplay(observation)):
        evidence = [f"it seemed busy for {duration} at earlier checks, but its state could not be read now"]
        return _legacy_make.make(
            "NO_WORK", name, evidence, summary=SEEMS_BUSY, remedy="Check again.", first=_catalogue.DIAGNOSE
        )
    evidence = [f"it has seemed busy for {duration}, even at checks at which no process used its GPU"]
    remedies, commands = [], []
    # Either claim may be a passing one, so both are shown.
    if (report["gpu_percent"] or 0.0) >= BUSY_PERCENT:
        evidence.append(f"it reports a busy GPU, at {report['gpu_percent']:.0f} %")
        remedies.append("If the command shows a high utilization without a process, reset the GPU while no job runs.")
        commands.append("nvidia-smi")
    if report["training_jobs"]:
        evidence.append("it counts a training, but runs none")
        remedies.append("The command lists what may count as a training. Stop only leftovers, such as a `tail`.")
        commands.append('pgrep -af "[t]rain(_|.py)" || echo none')
    remedy = " ".join([*remedies, "If it shows no cause, restart the orchestrator."])
    first = _findings.command_on_node(["sh", "-c", "; ".join(commands)])
    return _legacy_make.make("NO_WORK", name, evidence, summary=SEEMS_BUSY, remedy=remedy, first=first)
