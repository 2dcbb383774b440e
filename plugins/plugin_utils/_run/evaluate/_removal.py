# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the collection can be removed, and which nodes keep it. Pure."""

import typing as t

from ....module_utils._ringrift.launch import COORDINATOR_VARIABLE, RAFT_VARIABLE
from ..._base import _providers, _text
from ..._base._command import step_before_repeat
from ..._base._task_results import ConfigResult
from ..._hosts_file import _values
from ..._hosts_file._types import Cluster
from ..._observation._facts import Observations
from ..._report._run_types import RunPlan
from . import _evaluation, _leader_rollback


def without_second_leaders(
    run_plan: RunPlan, previews: t.Mapping[str, ConfigResult], observations: Observations
) -> RunPlan:
    """Refuse the removal if a node's own startup would make it a second leader, and name the edit that it needs."""
    refusals, edits = [], []
    for name, cause in run_plan.get("second_leaders", {}).items():
        lines = _leader_rollback.coordinator_lines(previews[name], observations[name])
        if lines:
            edits.append(f"On {name}, delete {COORDINATOR_VARIABLE} from {_text.one_line(' and '.join(lines))}.")
        else:
            setting = f"Environment={RAFT_VARIABLE}=false"
            edits.append(f"On {name}, uninstall pysyncobj, or give its own unit a drop-in with {setting}.")
        refusals.append(f"{name} still needs the collection: {cause}, which makes a second leader. {edits[-1]}")
    if not refusals:
        return run_plan
    advice = f"{' '.join(edits)} After an edit of a unit, run `systemctl daemon-reload` there. Then run this again"
    return _evaluation.refused({**run_plan, "required_step": step_before_repeat(advice)}, refusals)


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
