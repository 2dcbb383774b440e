# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Advise on running voters that don't count towards quorum, and that the guard won't let a run restart. Pure.

A manual restart has neither the guard nor the job check, so it is the last resort.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster import guard
from .._base import _text
from .._findings import _catalogue, _findings
from .._observation import _facts
from .._observation._facts import Observations
from . import _machine, _protection


def remedy(
    stuck: t.Sequence[str],
    unreachable: t.Sequence[str],
    usable: t.Iterable[str],
    voters: t.Sequence[str],
    observations: Observations,
) -> tuple[str, str]:
    """Return the remedy and its command. `unreachable` voters send heartbeats, and `usable` ones run or can start."""
    names, others = _text.join_names(stuck, 12), {*usable, *unreachable}.difference(stuck)
    minimum = _facts.UPSTREAM_MIN_VOTERS if _facts.runs_upstream(observations, {}) else None
    if unreachable and guard.has_enough_voters(stuck[0], others, [voters], minimum):
        advice = f"Restore SSH access to {_text.join_names(unreachable, 12)}, so that a run can safely restart {names}."
        return advice, _findings.with_node_names(_catalogue.PING, unreachable)
    restart = f"restart {names} manually{', one at a time' * (len(stuck) > 1)} (see docs/protection.md)."
    busy = [name for name in stuck if not (observations[name]["jobs"] and _facts.has_no_job(observations[name]))]
    restart += f" That may kill jobs on {_text.join_names(busy, 12)}." if busy else ""
    if all(_protection.is_protected(observations[name]) and not _facts.responds(observations[name]) for name in stuck):
        advice = f"The keeper usually ends a hang, so check again in a few minutes. Only if it lasts, {restart}"
        return advice, _catalogue.DIAGNOSE
    show_log = _machine.log_command(observations[stuck[0]]) or _catalogue.SHOW_LOG
    advice = f"Check that the voters reach each other at their HTTP ports. If they do, {restart}"
    return f"{advice} This command shows their logs.", _findings.with_node_names(show_log, stuck)
