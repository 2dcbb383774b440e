# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Advise on running voters that don't count towards quorum, and that the guard won't let a run restart. Pure.

A manual restart has neither the guard nor the job check, so it is the last resort.
"""

import typing as t

from ....module_utils._cluster import guard
from ..._base import _text
from ..._facts import _facts
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from .. import _commands
from .._view import ClusterView
from ..node import _protection


def with_advice(
    finding: Finding, stuck: t.Sequence[str], unreachable: t.Sequence[str], usable: t.Iterable[str], view: ClusterView
) -> Finding:
    """Return the finding with its remedy. `unreachable` voters send heartbeats, and `usable` ones run or can start."""
    observations, names = view.observed, _text.join_names(stuck, 12)
    others = {*usable, *unreachable}.difference(stuck)
    if unreachable and guard.has_enough_voters(stuck[0], others, [view.voters], _facts.UPSTREAM_MIN_VOTERS):
        both = {"voters": _text.join_names(unreachable, 12), "stuck": names}
        ping = _findings.on_nodes(_catalogue.PING, unreachable)
        return _findings.with_obstacle(finding, "restart_needs_ssh", both, ping)
    if all(_protection.is_protected(observations[name]) and not _facts.responds(observations[name]) for name in stuck):
        finding = _findings.with_obstacle(finding, "voters_hung", {"voters": names})
    else:
        show_log = _findings.on_nodes(_commands.log_command(observations[stuck[0]]) or _catalogue.SHOW_LOG, stuck)
        finding = _findings.with_obstacle(finding, "voters_stuck", {"voters": names}, show_log)
    busy = [name for name in stuck if not (observations[name]["jobs"] and _facts.has_no_job(observations[name]))]
    return _findings.with_hint(finding, "kills_jobs", busy=_text.join_names(busy, 12)) if busy else finding
