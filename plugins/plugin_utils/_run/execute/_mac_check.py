# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe the Macs that a task is about, and add the decision about them to a run plan."""

from __future__ import annotations

import contextlib

from ..._base._settings import MAC_TASKS
from ..._diagnosis import _mac_commands
from ..._hosts_file._types import Cluster
from ..._report._run_types import MacObstacle, RunPlan
from .._state import RunState
from ..evaluate import _mac_plan
from ..evaluate._survey import Survey
from ..inputs import _command_line, _local_mac
from . import _waves


def applies(state: RunState) -> bool:
    """Return whether the run may change a Mac. Nobody watches the runs that a long wait for jobs starts."""
    is_task = state.setup["settings"].get("task") in MAC_TASKS or _requests_leader(state)
    return is_task and not state.continues and bool(state.setup["heard"])


def _requests_leader(state: RunState) -> bool:
    """Return whether the run's request is a change of leader, which includes the Mac's part."""
    settings = state.setup["settings"]
    is_repair = not (state.rolls_back or state.recovers or state.continues)
    return bool(settings["p2p_leader"]) and settings.get("task") in (None, "restart") and is_repair


def controller_mac(state: RunState, cluster: Cluster, limit: str) -> str | None:
    """Return the Mac that is the controller, if the run may restart it for a change of leader."""
    for name in state.setup["heard"] if _requests_leader(state) else ():
        if _mac_commands.is_mac(name, cluster) and (not limit or name in (state.limited_to or ())):
            with contextlib.suppress(_local_mac.Elsewhere, OSError):
                _local_mac.observe(cluster["hosts"][name], None, _local_mac.DEFAULT_BRANCH)
                return name
    return None


def with_macs(run_plan: RunPlan, survey: Survey, state: RunState, limit: str) -> RunPlan:
    """Return the run plan with the work on the Macs."""
    if run_plan.get("refusals") and (survey.inputs.controller_mac or not state.only_restarts_macs):
        return run_plan
    request, earlier = _request(survey, state, limit), None
    if survey.inputs.final:
        waiting = [*_waves.skipped_for_jobs(state), *_waves.held_nodes(state)]
        changes_workers = bool(state.plan.get("changes_workers")) and not state.mac_restart.get("changed")
        earlier = _mac_plan.Earlier(state.plan, waiting, changes_workers)
    else:
        plans = filter(None, (run_plan, state.early_plan))
        run_plan = {**run_plan, "changes_workers": any(_mac_plan.changes_workers(survey, plan) for plan in plans)}
    commit = _mac_plan.commit_of_nodes(survey, earlier.plan if earlier else run_plan)
    states: dict[str, _local_mac.LocalMac | MacObstacle] = {}
    for name in request.selected:
        try:
            host = survey.cluster["hosts"][name]
            states[name] = _local_mac.observe(
                host, commit if request.task == "update" else None, _mac_plan.revision(survey)
            )
        except _local_mac.Elsewhere as exc:
            # Unless the limit asks for this Mac, a finding says what to run there.
            if name in request.named or name == survey.inputs.controller_mac:
                states[name] = _mac_plan.elsewhere(name, str(exc))
        except OSError as exc:
            if name in request.named or request.task == "update" or survey.mac_move:
                states[name] = _mac_plan.obstacle(f"it could not be checked: {exc}")
    return _mac_plan.with_macs(run_plan, _mac_plan.plan(request, states, survey, run_plan, earlier), request, survey)


def _request(survey: Survey, state: RunState, limit: str) -> _mac_plan.MacRequest:
    settings, is_alone = state.setup["settings"], state.only_restarts_macs
    macs = [name for name in survey.members if _mac_commands.is_mac(name, survey.cluster)]
    selected = [name for name in macs if not limit or name in (state.limited_to or ())]
    is_typed = "orchestrator_revision" in _command_line.typed_variables()
    return _mac_plan.MacRequest(
        settings.get("task"),
        selected,
        named=[name for name in selected if is_alone or name in limit.split(",")],
        is_alone=is_alone,
        leader=settings["p2p_leader"] if survey.inputs.controller_mac else "",
        typed_commit=next((item["revision"] for item in survey.inputs.updates.values() if is_typed), None),
    )
