# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe the Macs that a task is about, and add the decision about them to a run plan."""

import contextlib

from ..._base._command import command_of
from ..._diagnosis import _mac_commands
from ..._findings import _findings
from ..._findings._findings import Finding
from ..._hosts_file._types import Cluster
from ..._records._run_types import MacObstacle, RunPlan
from .._state import RunState
from ..plan import _commits, _waves
from ..plan._survey import Survey
from ..request import _invocation, _tags, _task_context
from . import _local_mac, _mac_needs, _mac_plan


def applies(state: RunState, run_plan: RunPlan, is_final: bool) -> bool:
    """Return whether the run may change a Mac.

    Nobody watches the runs that a long wait for jobs starts. They only restart it if updated workers would be idle.
    """
    first_plan = state.plan if is_final else run_plan
    if is_final and "builds" in first_plan and state.may_have_second_pass:
        # The Mac follows the nodes, in the second pass.
        return False
    is_task = state.request.traits.changes_mac or _requests_leader(state)
    if state.request.traits.undoes_runs:
        is_task = bool(_commits.restored(first_plan))
    if _only_repairs(state) and not state.only_diagnoses:
        # An idle run does not spend time on the Mac.
        is_task = _mac_plan.may_need_repair(run_plan, first_plan) or _mac_plan.may_need_repair(run_plan, run_plan)
    is_allowed = not state.continues or (state.request.traits.updates and "branch" in first_plan)
    # The Mac's first start is a step of its own.
    is_first_start = "founding" in run_plan or "mac_start" in run_plan
    return is_task and is_allowed and not is_first_start and bool(state.setup["heard"])


def _only_repairs(state: RunState) -> bool:
    """Return whether the run is the playbook `stabilize` with all its repairs, and without a change of leader."""
    is_special = state.request.task != "stabilize" or state.request.leader
    is_partial = _tags.RepairSelection(state.setup["settings"].get("p2p_tags")).is_partial
    return _invocation.playbook_names() == ["stabilize"] and not (is_special or is_partial)


def _requests_leader(state: RunState) -> bool:
    """Return whether the run's request is a change of leader, which includes the Mac's part."""
    return bool(state.request.leader) and state.request.traits.hands_over_mac and not state.continues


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
        busy, held = list(_waves.skipped_for_jobs(state)), list(_waves.held_nodes(state))
        changes_workers = bool(state.plan.get("changes_workers")) and not state.mac_restart.get("changed")
        earlier = _mac_plan.Earlier(state.plan, busy, held, changes_workers)
    else:
        has_read_file = state.founding["restarted"].get("changed") and not run_plan["edits"]
        run_plan = {**run_plan, "changes_workers": _mac_plan.changes_workers(survey, run_plan) and not has_read_file}
    has_new_workers = earlier.changes_workers if earlier else run_plan["changes_workers"]
    first_plan = earlier.plan if earlier else run_plan
    commit, revision = _commits.of_nodes(survey, first_plan), _mac_plan.revision(survey, first_plan)
    required: list[str] = run_plan["update"]["required"] if "update" in run_plan else []
    commit = "HEAD" if request.only_repairs else commit if request.traits.updates else None
    states: dict[str, _local_mac.LocalMac | MacObstacle] = {}
    for name in request.selected:
        try:
            host = survey.cluster["hosts"][name]
            mac = states[name] = _local_mac.observe(host, commit, revision)
            is_checked = survey.leaders_version is not None or bool(
                "update" in run_plan and run_plan["update"]["installs"]
            )
            if commit and is_checked and state.request.traits.updates:
                states[name] = _mac_needs.with_needs(mac, host, commit, revision, first_plan)
        except _local_mac.Elsewhere as exc:
            # Unless the limit asks for this Mac, a finding says what to run there.
            if name in request.named or name in (*required, survey.inputs.controller_mac):
                explain = _mac_plan.without_agent if isinstance(exc, _local_mac.NoAgent) else _mac_plan.elsewhere
                states[name] = explain(name, str(exc))
        except OSError as exc:
            is_needed = request.only_repairs and name in survey.leaders and has_new_workers
            is_needed = is_needed or name in required
            is_requested = name in request.named or state.request.traits.updates or survey.mac_move
            if is_requested or is_needed:
                states[name] = _mac_plan.obstacle(
                    f"it could not be checked: {exc}", f"Correct this on {name} first: {exc}"
                )
    return _mac_plan.with_macs(run_plan, _mac_plan.plan(request, states, survey, run_plan, earlier), request, survey)


def _request(survey: Survey, state: RunState, limit: str) -> _mac_plan.MacRequest:
    settings, is_alone = state.setup["settings"], state.only_restarts_macs
    macs = [name for name in survey.members if _mac_commands.is_mac(name, survey.cluster)]
    selected = [name for name in macs if not limit or name in (state.limited_to or ())]
    only_repairs = _only_repairs(state)
    saved_plan = _task_context.plan_to_follow(settings) if only_repairs else None
    if saved_plan:
        # `plan.yml` is a check, and plans nothing on a Mac.
        selected = [name for name in selected if name in saved_plan["nodes"]]
    return _mac_plan.MacRequest(
        "update" if state.request.traits.undoes_runs else state.request.task,
        selected,
        named=[name for name in selected if is_alone or (name in limit.split(",") and not only_repairs)],
        is_alone=is_alone,
        leader=state.request.leader if survey.inputs.controller_mac else "",
        typed_commit=next(
            (item["revision"] for item in survey.inputs.updates.values() if state.request.revision), None
        ),
        only_repairs=only_repairs,
        rolls_back=state.request.traits.undoes_runs,
    )


def advises_update(run_plan: RunPlan) -> bool:
    """Return whether a finding advises to give a Mac the nodes' commit."""
    return any(_advised_mac(finding, run_plan) for finding in run_plan["before"]["findings"])


def _advised_mac(finding: Finding, run_plan: RunPlan) -> str | None:
    """Return the Mac whose update is the first command of a finding."""
    name = finding["node"] if finding["code"] == "REVISION_SKEW" else run_plan["before"]["state"]["leader"]
    return name if name and finding.get("first") == _mac_commands.update(name) else None


def with_checkout_advice(run_plan: RunPlan, survey: Survey) -> RunPlan:
    """Replace advice that this Mac would refuse, as after a rollback, with the step that has to come first."""
    findings, commit = [], _commits.of_nodes(survey, run_plan)
    for finding in run_plan["before"]["findings"]:
        found, name = None, _advised_mac(finding, run_plan)
        with contextlib.suppress(_local_mac.Elsewhere, OSError):
            if commit and name:
                mac = _local_mac.observe(survey.cluster["hosts"][name], commit, _mac_plan.revision(survey, run_plan))
                found = _mac_plan.checkout_obstacle(name, mac.checkout, commit) if mac.checkout else None
        if found and (step := found["step"]):
            remedy = f"{found['detail'][0].upper()}{found['detail'][1:]}. {step['advice']}."
            findings.append(_findings.with_command({**finding, "remedy": remedy}, command_of(step)))
        else:
            findings.append(finding)
    return {**run_plan, "before": {**run_plan["before"], "findings": findings}}
