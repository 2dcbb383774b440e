# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Relay what a training loop's own metrics say about its learning. A promotion ends each verdict. Pure."""

import typing as t

from ....module_utils._observation.schema import TrainingService, WorkFolder
from ..._facts import _progress, _services
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding

#: A training loop's quality gate keeps refusing candidates if it has refused this many in a row.
MAX_REFUSED = 3  # TRAINING_LOOP.refused


def find(node: str, service: TrainingService, work: WorkFolder, now: float) -> t.Iterator[Finding]:
    """Report a plateau, and a quality gate that keeps refusing candidates."""
    summary = work["summary"]
    if summary is None or not _progress.is_current(service, work, now):
        return
    verdicts: dict[Cause, str] = {}
    if summary["plateau_in"] is not None:
        verdicts["TRAINING_LOOP.plateau"] = f"has reported a plateau in iteration {summary['plateau_in']}"
    if summary["refused_in_a_row"] >= MAX_REFUSED:
        verdicts["TRAINING_LOOP.refused"] = f"has had {summary['refused_in_a_row']} candidates in a row refused"
    name, promoted_in = _progress.of(service, work, now)["name"], summary["promoted_in"]
    promotion = "its metrics show none" if promoted_in is None else f"the last was in iteration {promoted_in}"
    first = _findings.command_on_node(["tail", "-n", "1", work["metrics_path"]], "reads")
    for cause, text in verdicts.items():
        finding = _findings.make(cause, node, [f"{name} {text}, and no promotion since: {promotion}"], first=first)
        if _services.is_running(service):
            yield finding
        else:
            # Without a finding, the chat would announce the loop's end as the end of the problem.
            yield {**finding, "severity": "info", "remedy": "Consider other options before you train it further."}
