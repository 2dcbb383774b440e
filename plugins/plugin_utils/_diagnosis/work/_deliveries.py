# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The second outcome: when did the leader last receive a model from a training that a worker finished? Pure."""

from __future__ import annotations

import typing as t

from ....module_utils._cluster.work_queue import Deliveries
from ..._base import _text
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .._view import ClusterView
from . import _logs
from ._workers import Work, work_of

#: A single fetch may fail by chance. This many missing models in a row alert.
MIN_MISSING = 3
#: A missing model is forgotten after this many seconds, because the node may get no further training.
MAX_AGE = 2 * 86400.0
MAX_REMEMBERED = 20


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each node whose last models have not reached the leader."""
    work = work_of(view)
    for name, known in view.activity["deliveries"].items():
        if not known["missing"] or name in view.not_expected:
            continue
        count, received = len(known["missing"]), known["received"]
        last = "training" if count == 1 else f"{count} trainings"
        evidence = [f"{work.leader} has no model from its last {last}"]
        if received:
            evidence.append(f"the last one arrived {_text.format_duration(max(0.0, work.now - received))} ago")
        evidence += _logs.quote_matching(_logs.of_leader(view, work), rf"\[ModelFetch\].* from {name}\b")
        cause: Cause = "NO_WORK.models_missing" if count >= MIN_MISSING else "NO_WORK.model_missing"
        yield _findings.make(cause, name, evidence, {"leader": work.leader or "the leader"})


def updated(view: ClusterView, work: Work) -> dict[str, Deliveries]:
    """Return the models that are missing since each node's last delivery. The leader soon forgets finished items."""
    sources = (view.earlier["deliveries"], work.queue["deliveries"] if work.queue else {})
    result = {}
    for name in view.members:
        known = [source[name] for source in sources if name in source]
        received = max((part["received"] or 0.0 for part in known), default=0.0)
        missing = {moment for part in known for moment in part["missing"] if moment > max(received, work.now - MAX_AGE)}
        if known:
            result[name] = Deliveries(received=received or None, missing=sorted(missing)[-MAX_REMEMBERED:])
    return result
