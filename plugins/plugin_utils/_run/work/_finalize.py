# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what to wait for and clean up at the end of a run, and list what went wrong. Pure."""

import re
import typing as t

from ....module_utils._cluster.view import StateSummary
from ..._base import _changes
from ..._base._outcome import OutcomeStatus, Step, StepName
from ..._base._task_results import HealthResult, TaskResult, observation_of
from ..._records._run_types import RunPlan
from ..._topology import _raft
from .._state import RunState
from ..mac import _mac_outcome
from ..plan import _waves
from . import _model_copies, _soak, _training_turn

# What remains wrong if a step at the end of a run fails.
CLEANUP_PROBLEMS: dict[StepName, str] = {
    "purged": "the collection's records could not be deleted",
    "withdrawn": "its unused new files could not be rolled back",
    "rivals_put_back": "its paused watchdogs could not be resumed",
    "hosts_file_restored": "its hosts file could not be replaced",
}


def waits_for_cluster(state: RunState) -> bool:
    """Return whether the run waits at its end until the cluster is healthy.

    It only waits for what its own work can bring about. So it does not wait if:

    - it was stopped;
    - it has no step against a problem with quorum or the leader, or skipped such a step;
    - voters outside its limit may be the cause;
    - it restored a state without a leader.
    """
    run_plan = state.plan
    has_restarts = run_plan["waves"] or "mac_handover" in run_plan
    stays_unhealthy = run_plan["is_degraded"] and not has_restarts and not run_plan.get("recovering")
    beyond_limit = run_plan["leader_outside_limit"] and not run_plan["moves_leader"]
    if state.stopped or beyond_limit or stays_unhealthy or leader_unresolved(state):
        return False
    expects_leader = run_plan["expects_leader"] or run_plan["moves_leader"]
    return not (state.last_wave and _waves.stop_reason(state)) and bool(expects_leader)


def may_have_unsettled_cluster(state: RunState) -> bool:
    """Return whether the cluster may need time to settle. Otherwise, the final check proves as much as a wait.

    It needs none if it had quorum and a leader, and the run has at most repaired workers, which have all rejoined. New
    code and settings are watched for longer.
    """
    run_plan = state.plan
    if _may_change_roles(state):
        return True
    essential = {*run_plan["voters"], run_plan["before"]["state"]["leader"]}
    for name in nodes_to_restart(run_plan):
        work, has_joined = run_plan["nodes"][name], state.outcome(name).restart.get("joined_after") is not None
        if name in essential or work["changes"] or work["reset_leader"] or not has_joined:
            return True
    return False


def _may_change_roles(state: RunState) -> bool:
    """Return whether the run may have changed who leads or votes."""
    run_plan = state.plan
    changes_roles = run_plan["moves_leader"] or run_plan["leader_needs"] or run_plan["former_voters"]
    return bool(run_plan["is_degraded"] or changes_roles or state.rolls_back or run_plan.get("recovering"))


def leader_unresolved(state: RunState) -> bool:
    """Return whether the run has omitted work that quorum or a single leader needs. A recovery restores quorum."""
    run_plan, missed = state.plan, {*_waves.skipped_for_jobs(state), *_waves.failed_nodes(state)}
    return not run_plan.get("recovering") and bool(
        run_plan["unsolvable_problems"] or missed & set(run_plan["leader_needs"])
    )


def leader_problem_remains(state: RunState) -> bool:
    """Return whether the run is verifying, and has done nothing that could bring back a missing leader."""
    if not state.is_verifying:
        return False
    run_plan = state.plan
    restarts_none = nodes_to_restart(run_plan).isdisjoint([*run_plan["voters"], *run_plan["leader_needs"]])
    return leader_unresolved(state) or (run_plan["is_degraded"] and restarts_none)


def nodes_to_restart(run_plan: RunPlan) -> set[str]:
    """Return the nodes that the run plans to restart."""
    return {name for wave in run_plan["waves"] for name in wave}


def nodes_to_await(state: RunState, expected: list[str]) -> list[str]:
    """Return the `expected` nodes to wait for: voters, and restarted nodes that have not rejoined yet.

    The final check covers the other nodes. If the list is empty, the run only waits for quorum and a leader. A rollback
    omits the nodes that return to a state in which they were disconnected, and waits for any one of the others.
    """
    if state.rolls_back:
        return [name for name in expected if _waves.has_to_join(state.plan, name)]
    joined = {name for name, outcome in state.outcomes.items() if outcome.restart.get("joined_after") is not None}
    pending = {*state.plan["voters"], *(nodes_to_restart(state.plan) - joined)}
    return [name for name in expected if name in pending]


def raft_candidates(state: RunState, followers: t.Iterable[str]) -> dict[str, list[str]]:
    """Return the addresses of the voters among the `followers` that keep running Raft.

    One of them may have been elected before Raft lost its quorum. It then leads for up to another minute.
    """
    endpoints, candidates = state.plan["endpoints"], {}
    for name in followers:
        if name in endpoints and name not in state.plan["leader_needs"]:
            observation = observation_of(state.node(name).first_check)
            if observation and _raft.runs_raft(observation):
                candidates[name] = endpoints[name]
    return candidates


def needs_another_check(state: StateSummary, wait_result: HealthResult) -> bool:
    """Return whether the final check lacks something that the wait for a healthy cluster saw just before it."""
    healthy = state["quorum"]["ok"] and state["leader_agreed"]
    return wait_result.get("reached") is True and not (
        healthy and {*wait_result["connected_ids"]} <= {*state["connected_ids"]}
    )


def watchdogs_to_restore(state: RunState) -> dict[str, t.Literal["restored", "resumed"]]:
    """Return the state that `rival_managers` should set on each node at the end of the run.

    Paused watchdogs are resumed. If a node was rolled back or no longer has managed files, its disabled watchdogs are
    restored too. Without the lease nothing is resumed, because another run may have paused it.
    """
    states: dict[str, t.Literal["restored", "resumed"]] = {}
    run_plan = state.plan
    # This run only pauses watchdogs while it holds the lease.
    if not state.leases.get("held") and (run_plan["lease"] or state.stopped):
        return states
    for name in run_plan["touched"]:
        outcome, preview = state.outcome(name), state.node(name).rollback_preview
        is_undone = name in run_plan.get("watchdogs_since", {}) and name not in run_plan["refused"]
        rolls_back = name in run_plan["nodes"] and run_plan["nodes"][name]["back"]
        # A step that has failed may have paused watchdogs without reporting them.
        may_be_paused = outcome.watchdogs == "changed" or (outcome.watchdogs == "checked" and outcome.failure)
        if is_undone and "previous" in preview and (not rolls_back or outcome.stayed_rolled_back):
            states[name] = "restored"
        elif name in run_plan["left_paused"] or may_be_paused:
            states[name] = "resumed"
    return states


def files_to_roll_back(state: RunState) -> list[str]:
    """Return the nodes that got new files but were not started with them. Their files are rolled back.

    If a node was skipped because of its jobs, it keeps the files where that is safe, and they take effect at its next
    start. It also keeps them if the connection was lost during the restart, which may still be in progress.
    """
    to_restart, failed_change = nodes_to_restart(state.plan), _soak.nodes_with_failed_change(state)
    nodes = []
    for name in state.plan["configure"]:
        outcome = state.outcome(name)
        restart = outcome.restart
        work = state.plan["nodes"][name]
        may_keep = work["keeps_files"] and "code" not in work["changes"] and name not in failed_change
        keeps_files = restart.get("left") and may_keep
        not_started = restart.get("left") or (restart.get("failed") and restart.get("failed_at"))
        may_have_started = restart and not not_started
        is_settled = may_have_started or keeps_files or work["protect"] or outcome.last_step("rolled_back")
        if name in to_restart and outcome.has_written_files and not is_settled:
            nodes.append(name)
    return nodes


def shown_steps(state: RunState) -> list[Step]:
    """Return the steps that have had an effect. Preparing a node that is then skipped, and undoing that, has none."""
    skipped = {name for name, outcome in state.outcomes.items() if outcome.status is OutcomeStatus.SKIPPED}
    skipped.update(_waves.held_nodes(state))
    withdrawn = {
        name for name in files_to_roll_back(state) if not state.node(name).final_steps["withdrawn"].get("failed")
    }

    def has_effect(step: Step) -> bool:
        if step["node"] not in skipped or step["failed"]:
            return True
        if step["act"] == "restarted":
            return step["changed"]
        return not (step["node"] in withdrawn and step["act"] in ("fetched", "configured", "withdrawn"))

    return list(filter(has_effect, state.steps()))


def evaluation_error(run_plan: RunPlan) -> list[str]:
    """Return a list with the reason why the evaluation failed, or an empty list if it succeeded."""
    if not run_plan.get("failed"):
        return []
    # Each line of the message is a separate error, so a line without closing punctuation needs a separator.
    errors = re.sub(r"(?<=[^\s.:;,])\s*\n", "; ", str(run_plan.get("msg")).strip())
    return [f"the run was stopped: {' '.join(errors.split())}"]


def describe_skipped_nodes(run_plan: RunPlan) -> list[str]:
    """Return a sentence for each reason why the run skips a node."""
    return [f"{name} is skipped: {reason}" for name, reasons in run_plan["refused"].items() for reason in reasons]


def refusal(state: RunState) -> list[str]:
    """Return why the whole run was refused. The list is empty if it has changed anything."""
    run_plan = state.plan
    if any(step["changed"] for step in state.steps()):
        return []
    if run_plan.get("is_invalid"):
        return [line.strip() for line in run_plan["msg"].splitlines() if line.strip()]
    # A pause and a lease stop a run without a failed task.
    stopped = [state.stopped["msg"]] if state.stopped and not state.stopped.get("failed") else []
    return [*run_plan.get("moved", ()), *run_plan.get("refusals", ()), *stopped]


def run_problems(state: RunState) -> list[str]:
    """Return what has kept the run from its goal apart from the findings, one sentence each."""
    run_plan = state.plan
    messages = evaluation_error(run_plan) + [*run_plan.get("moved", ()), *run_plan.get("refusals", ())]
    messages += describe_skipped_nodes(run_plan)
    messages += [f"{name} is skipped: {why['detail']}" for name, why in _waves.held_nodes(state).items()]
    messages += [*failures(state), *_mac_outcome.problems(state), *_model_copies.problems(state)]
    # Outside a rollback, a skipped restart is reported as a finding.
    for name, outcome in state.outcomes.items():
        if outcome.restart.get("left") and run_plan["nodes"][name]["back"]:
            messages.append(f"{name} was not restarted: {outcome.restart.get('left_reason')}")
    return list(dict.fromkeys(messages))


def failures(state: RunState) -> list[str]:
    """Return what has gone wrong during the work. A skipped node is no failure."""
    messages = []
    if state.stopped:
        messages.append(f"the run was stopped: {_changes.failure_reason(state.stopped)}")
    stopped = _waves.stop_reason(state) if state.last_wave else ""
    messages += [f"restarts stopped: {stopped}"] if stopped else []
    messages += [*_soak.describe_reverts(state), *_soak.late_exits(state).values()]
    not_started = _waves.not_started(state)
    messages += [
        f"{name}: {reason}"
        for name, reason in _waves.failed_nodes(state).items()
        if name not in not_started and not _waves.stops_run(state, name)
    ]
    for name in dict.fromkeys([*state.outcomes, *state.plan.get("hosts_paths", ())]):
        messages += _problems_of_node(state, name, name in not_started)
    on_controller: tuple[TaskResult, ...] = (state.leader_edit, state.controller_setup)
    messages += [_changes.failure_reason(result) for result in on_controller if result.get("failed")]
    if state.health_wait.get("reached") is False:
        messages.append(f"the cluster did not become healthy in time: {state.health_wait.get('reason')}")
    # After a removal, the operator gives up the machines.
    messages += _model_copies.problems(state) if state.request.traits.uninstalls else []
    return messages + _training_turn.failures(state) + _mac_outcome.failures(state)


def _problems_of_node(state: RunState, name: str, not_started: bool) -> list[str]:
    """Return the problems of one node.

    `not_started` means that the node was already disconnected and could not be started, which is a separate finding.
    """
    outcome, messages = state.outcome(name), []
    if outcome.revert_failure and not not_started:
        messages.append(f"{name} could not be reverted either: {_changes.failure_reason(outcome.revert_failure)}")
    if outcome.needs_rollback and not outcome.restart:
        rollback_command = f"`ansible-playbook ringrift.p2p.rollback -l {name}`"
        messages.append(f"{name}: an earlier run has changed how it starts. To start it as before: {rollback_command}")
    for step, problem in CLEANUP_PROBLEMS.items():
        result = state.node(name).final_steps[step]
        if result.get("failed") or result.get("unreachable"):
            messages.append(f"{name}: {problem}: {_changes.failure_reason(result)}")
    return messages
