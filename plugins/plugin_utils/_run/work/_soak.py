# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A restart has succeeded only if the process stays up. Decide what to confirm, how long to wait, and what to revert.

All functions are pure.
"""

import typing as t

from ....module_utils._observation.schema import Observation
from ..._base import _command, _text
from ..._base._outcome import OutcomeStatus, StartedProcess
from ..._findings import _catalogue, _findings
from ..._findings._catalogue import Trait
from ..._records._run_types import RunPlan, former_leaders, leader_before_mac
from .._state import RunState
from .._types import Confirmation
from ..plan import _pulled_commit, _waves
from . import _handover

# A long wait is split into this many checks, which are at least this many seconds apart.
CHECKS_PER_SOAK, MIN_CHECK_INTERVAL = 8, 15.0


def started_processes(state: RunState) -> dict[str, StartedProcess]:
    """Return the processes that the run has started, except those that are known to have failed or been replaced."""
    return {
        name: outcome.process
        for name, outcome in state.outcomes.items()
        if outcome.process and outcome.status is OutcomeStatus.DONE
    }


def before_wave(state: RunState, now: float) -> Confirmation:
    """Return the next check of the restarted nodes, before a wave. Nodes that are down have nothing to lose."""
    last, down = state.last_wave, state.plan["before"]["work"]["down"]
    if not last or _waves.stop_reason(state):
        return {"nodes": [], "wait": 0.0, "repeat": False}
    upcoming = _waves.upcoming(state, last)
    check = _confirmation(state, [name for name in upcoming if name not in down], now)
    # Once a new leader has started, an interruption leaves two until the former one's restart has been requested.
    is_urgent = not check["wait"] and not set(upcoming).isdisjoint(former_leaders(state.plan))
    return {**check, "nodes": []} if is_urgent else check


def at_end(state: RunState, now: float) -> Confirmation:
    """Return the next check of the restarted nodes, after the last wave."""
    is_stopped = not state.last_wave or state.stopped or _waves.stop_reason(state)
    return _confirmation(state, [] if is_stopped else started_processes(state), now)


def _confirmation(state: RunState, names: t.Iterable[str], now: float) -> Confirmation:
    """Return a check that waits until the changes of these nodes have run for `p2p_soak` on their first node.

    Voters run other code than workers, so for a voter, the first voter with the change must have run that long too.
    """
    run_plan, processes, soak = state.plan, started_processes(state), state.setup["settings"]["p2p_soak"]
    voters = {*run_plan["voters"], *run_plan["former_voters"], state.last_wave["leader"] if state.last_wave else None}
    remaining = 0.0
    for change, is_voter in {
        (change, name in voters) for name in names for change in _waves.changes_of(run_plan, name)
    }:
        changed = [name for name in processes if change in _waves.changes_of(run_plan, name)]
        peers = [name for name in changed if is_voter and name in voters] or changed
        if peers:
            remaining = max(remaining, min(processes[name]["running_since"] for name in peers) + soak - now)
    interval = max(MIN_CHECK_INTERVAL, soak / CHECKS_PER_SOAK)
    return {"nodes": list(processes), "wait": min(remaining, interval), "repeat": remaining > interval}


def crashed_nodes(state: RunState) -> list[str]:
    """Return the nodes whose new process has failed, and thereby stopped the run."""
    return [
        name
        for name, outcome in state.outcomes.items()
        if outcome.failure.get("failed_at") in _waves.STEPS_OF_NEW_PROCESS and _waves.stops_run(state, name)
    ]


def nodes_with_failed_change(state: RunState) -> list[str]:
    """Return the nodes whose files have code or settings with which some node has failed."""
    failed = {change for name in crashed_nodes(state) for change in _waves.changes_of(state.plan, name)}
    return [name for name in state.outcomes if failed & _waves.changes_of(state.plan, name)]


def with_failed_change(final_plan: RunPlan, state: RunState) -> RunPlan:
    """Return the final evaluation, in which a change that has failed is no longer offered as a repair."""
    names = set(nodes_with_failed_change(state))
    findings: list[_findings.Finding] = []
    for finding in final_plan["before"]["findings"]:
        if finding["node"] in names and finding["code"] in Trait.DRIFT.codes:
            findings.append(_findings.with_obstacle(finding, "change_failed"))
        else:
            findings.append(finding)
    return {**final_plan, "before": {**final_plan["before"], "findings": findings}}


def reverting_waves(state: RunState) -> list[list[str]]:
    """Return the waves that revert a change with which a node has not stayed up. Such nodes go first.

    A run that changes who leads or votes only stops, because undoing that needs the checks of a rollback. But a new
    leader is reverted if the former one has not stepped down, and a former one if the Mac has not taken over.
    """
    run_plan = state.plan
    if _leads_as_second(state):
        return [[str(run_plan["successor"])]]
    if former := _stepped_down_in_vain(state):
        return [[former]]
    last, crashed = state.last_wave, crashed_nodes(state)
    changes_roles = run_plan["successor"] or run_plan["preferred_leader"] or run_plan["former_voters"]
    if not (last and crashed) or changes_roles or "handover" in run_plan or run_plan.get("recovering"):
        return []
    # A node that fails during its restart is reverted by that restart.
    exited = [name for name in crashed if state.outcome(name).failure.get("failed_at") == "exit"]
    running = started_processes(state).keys() & nodes_with_failed_change(state)
    names = {name for name in (*exited, *running) if _has_new_files(state, name)}
    voters = {*run_plan["voters"], last["leader"]}
    waves = []
    for wave in last["rolled"]:
        waves.append([name for name in wave if name in names and name not in voters])
        waves += [[name] for name in wave if name in names and name in voters]
    return sorted(filter(None, waves), key=lambda wave: set(wave).isdisjoint(exited))


def _leads_as_second(state: RunState) -> bool:
    """Return whether this run has started a new leader beside a former one, and can revert it."""
    successor = state.plan["successor"]
    if not (successor and _handover.remaining_leaders(state)):
        return False
    has_exited = state.outcome(successor).failure.get("failed_at") == "exit"
    return (successor in started_processes(state) or has_exited) and _has_new_files(state, successor)


def _stepped_down_in_vain(state: RunState) -> str | None:
    """Return the leader that has stepped down for a Mac that has not taken over, if the run can revert it."""
    name = leader_before_mac(state.plan)
    if name is None or not _waves.mac_failure(state):
        return None
    return name if name in started_processes(state) and _has_new_files(state, name) else None


def _has_new_files(state: RunState, name: str) -> bool:
    """Return whether the node's restart has put files into use that a rollback of one generation would remove."""
    work, before = state.plan["nodes"][name], state.outcome(name).restart.get("before")
    ran_other_files = bool(before and before["pid"] and before["generation"] != work["generation"])
    return not work["back"] and (state.outcome(name).has_written_files or ran_other_files)


def late_exits(state: RunState) -> dict[str, str]:
    """Return a message for each process that the final check no longer finds, although it was confirmed before."""
    messages = {}
    for name, started in started_processes(state).items():
        observation = state.node(name).final_check.get("observation")
        if observation and "processes" not in observation["errors"]:
            running = [(process["pid"], process["start_ticks"]) for process in observation["processes"]]
            if (started["pid"], started["start_ticks"]) not in running:
                messages[name] = f"{name}: the orchestrator that this run has started exited during the final check"
    return messages


def describe_reverts(state: RunState) -> list[str]:
    """Return a sentence about the nodes that were rolled back only because another node has failed."""
    crashed = crashed_nodes(state)
    reverted = [
        name
        for name, outcome in state.outcomes.items()
        if outcome.status is OutcomeStatus.REVERTED and not outcome.failure
    ]
    former, successor = _handover.remaining_leaders(state), state.plan["successor"]
    if former and successor in reverted:
        return [f"rolled back {successor}, because {_text.join_names(former)} still leads"]
    if leader_before_mac(state.plan) in reverted and _waves.mac_failure(state):
        return [f"rolled back {leader_before_mac(state.plan)}, so that it leads again"]
    if not (crashed and reverted):
        return []
    return [f"rolled back {_text.join_names(reverted)}, which had the same change as {_text.join_names(crashed)}"]


def _starts_own_checkout(state: RunState, name: str, observation: Observation) -> bool:
    """Return whether the node's new code is a commit that was already checked out when the run began."""
    checked_out = observation["orchestrator"]["revision"]
    return _pulled_commit.has_moved(observation) and state.plan.get("commits", {}).get(name, checked_out) == checked_out


def required_step(state: RunState, lasting: t.Collection[str]) -> _command.RequiredStep | None:
    """Return what to do if a node has not stayed up with a change.

    `lasting` lists the nodes that still have changes of this run.
    """
    run_plan = state.plan
    crashed = [name for name in (*crashed_nodes(state), *late_exits(state)) if _waves.changes_of(run_plan, name)]
    if not crashed:
        return None
    kinds = {change for name in crashed for change in _waves.changes_of(run_plan, name)}
    problem = f"{_text.join_names(crashed, 3)} did not stay up with the new {' and '.join(sorted(kinds))}"
    for name in crashed:
        observation = state.node(name).first_check.get("observation")
        if (
            "code" in _waves.changes_of(run_plan, name)
            and observation
            and _starts_own_checkout(state, name, observation)
        ):
            # No rollback moves a checkout that no run has moved.
            return _pulled_commit.return_step(problem, observation)
    remaining = [name for name in lasting if kinds & _waves.changes_of(run_plan, name)]
    if remaining:
        return _command.required_step(f"{problem}. Roll back {_text.join_names(remaining, 3)}", _catalogue.ROLLBACK)
    return _command.required_step(f"{problem}, so the change was rolled back. Fix the error above before you try again")
