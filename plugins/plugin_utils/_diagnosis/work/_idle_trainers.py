# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report a machine that only trains, and has no training left. No other work can reach its GPU. Pure."""

import typing as t

from ..._base import _text
from ..._facts import _phases, _services
from ..._findings import _findings
from ..._findings._findings import Finding
from .. import _activity
from .._activity import Period
from .._view import ClusterView
from ..node import _gpus
from ._workers import Work, work_of


def with_periods(view: ClusterView, work: Work, idle: t.Mapping[str, Period]) -> dict[str, Period]:
    """Return the periods of idle GPUs, with those of these machines. A training that should run has its own finding."""
    result = dict(idle)
    for name in view.context.only_trains:
        observation = view.observed[name]
        if "services" in observation["errors"]:
            continue
        period, training = result.pop(name, None), _services.declared(observation)
        is_free = (training is None or _phases.of(training) == "finished") and not _services.compute(observation)
        if is_free and _gpus.are_unused(observation, view.cluster["hosts"][name]):
            result[name] = _activity.extended(period, work.now, work.limit)
    return result


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each such machine once `p2p_idle_limit` has passed."""
    for name in view.context.only_trains:
        seconds = _activity.length(view.activity["idle"].get(name))
        if seconds >= work_of(view).limit:
            evidence = f"its GPU has had no training for {_text.format_duration(seconds)}"
            yield _findings.make("TRAINING_LOOP.idle", name, [evidence])
