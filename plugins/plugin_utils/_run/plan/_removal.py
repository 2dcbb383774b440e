# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the collection can be removed, and which nodes keep it. Pure."""

import typing as t

from ..._base import _providers, _text
from ..._base._command import required_step, step_before_repeat
from ..._base._request import Request
from ..._hosts_file import _values
from ..._hosts_file._types import Cluster
from ..._records._run_types import RunPlan
from . import _run_plan


def without_second_leaders(run_plan: RunPlan, request: Request) -> RunPlan:
    """Advise the edits of nodes that a rollback skips as second leaders. A removal is refused until they are made."""
    edits = run_plan.get("second_leaders")
    if not edits or run_plan.get("refusals"):
        return run_plan
    advice = " ".join(filter(None, edits.values()))
    advice = advice and f"{advice} After an edit of a unit, run `systemctl daemon-reload` there. Then run this again"
    advice = advice or f"Leave the files of {_text.join_names(list(edits), 3)}, so that the cluster keeps one leader"
    if not request.traits.uninstalls:
        return {**run_plan, "required_step": run_plan["required_step"] or required_step(advice)}
    refusals = [
        f"{name} still needs the collection: {run_plan['refused'][name][0]}. {edit}" for name, edit in edits.items()
    ]
    return _run_plan.refused({**run_plan, "required_step": step_before_repeat(advice)}, refusals)


def not_contacted(cluster: Cluster, scope: t.Container[str]) -> dict[str, str]:
    """Return the machines that may have the collection and that the run does not contact, each with the reason."""
    reasons = {}
    for name, host in cluster["hosts"].items():
        is_gone = _values.is_retired(host["status"])
        if name not in scope and host["provider"] not in _providers.UNMANAGED and not is_gone:
            reasons[name] = host["excluded_reason"] or "the limit excludes it"
    return reasons


def notes(reasons: t.Mapping[str, str]) -> list[str]:
    """Return a sentence for each group of nodes that keep the collection. It has all their names."""
    names_by_reason: dict[str, list[str]] = {}
    for name, reason in reasons.items():
        names_by_reason.setdefault(reason, []).append(name)
    return [
        _text.one_line(f"The collection stays on {', '.join(names)}, if it is installed there: {reason}.")
        for reason, names in names_by_reason.items()
    ]
