# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the nodes that restart next, based on the outcomes of earlier waves. Pure."""

import typing as t

from ....module_utils._cluster import guard
from ....module_utils._service.operation import STEPS_AFTER_STOP
from ..._base import _changes
from ..._base._outcome import NodeOutcome, OutcomeStatus
from ..._base._task_results import FailedStep, RestartResult
from ..._findings._catalogue import SEVERE
from ..._records._job_types import DelayedNode, ReportedJobs
from ..._records._run_types import (
    RestartRecord,
    RunPlan,
    former_leaders,
    keeps_planned_order,
    nodes_before_mac,
    voters_needed,
)
from ..._records._types import Remaining
from ..._topology import _wave_order
from .._state import RunState
from .._types import Wave, WaveHistory
from . import _cordon, _leader_forecast
from ._commit_trial import NO_WORKER

# If a restart fails at one of these steps, the node was not stopped.
STEPS_BEFORE_STOP: tuple[FailedStep, ...] = ("parameters", "guard", "jobs", "leader", "startup")
STEPS_OF_NEW_PROCESS: tuple[FailedStep, ...] = (*STEPS_AFTER_STOP, "exit")
STEPS_AFTER_RESTART: tuple[FailedStep, ...] = ("exit", "confirmation")


def next_wave(state: RunState, now: float, check_mode: bool = False) -> Wave:
    """Return the next wave of restarts, based on the current state of the cluster."""
    run_plan, previous, settings = state.plan, state.last_wave, state.setup["settings"]
    history: WaveHistory = previous or _before_first_wave(run_plan)
    leader, agreed, alive = _after_wave(state, history)
    chosen = upcoming(state, history)
    stopped = stop_reason(state)
    if check_mode and not stopped:
        stopped = _expected_refusal(run_plan, chosen, alive | _unchecked_voters(run_plan))
    held = held_voters(state)
    nodes = [] if stopped else [name for name in chosen if not (state.outcome(name).loses_turn or name in held)]
    busy_since = history["busy_since"]
    # A cordoned node's jobs run out during the earlier waves and their soak, so that time counts as waiting.
    if busy_since is None and not run_plan["later"].keys().isdisjoint([*nodes, *run_plan["cordon"]]):
        busy_since = now
    waited = 0.0 if busy_since is None else now - busy_since
    lease_age = now - state.leases.get("since", now)
    cordoned_at = history["cordoned_at"] or state.leases.get("since", now)
    cordon_due = _cordon.active(state) if nodes and _cordon.is_due(cordoned_at, now) else []
    has_quorum = len(alive) >= run_plan["before"]["state"]["quorum"]["majority"]
    return {
        "nodes": nodes,
        "rolled": [*history["rolled"], nodes],
        "times": [*history["times"], now],
        "past": history["past"] + chosen,
        "stopped": stopped,
        "leader": leader,
        "leader_agreed": agreed,
        "alive": sorted(alive),
        "lease_due": bool(nodes) and lease_age > float(settings["p2p_lease_seconds"]) / 3,
        "leader_required": agreed and run_plan["expects_leader"],
        "cordon_due": cordon_due,
        "cordoned_at": now if cordon_due else cordoned_at,
        "busy_since": busy_since,
        "busy_wait": max(0.0, float(settings["p2p_busy_wait"]) - waited),
        "foreseen": sorted(alive | _unchecked_voters(run_plan)) if check_mode else [],
        # Without quorum, a node can't join yet.
        "join_timeout": {
            name: float(settings["p2p_join_timeout"]) if has_quorum and has_to_join(run_plan, name) else 0.0
            for name in nodes
        },
    }


def held_voters(state: RunState) -> list[str]:
    """Return the running voters that lose their turn, because no worker has started with the commit."""
    run_plan = state.plan
    voters = run_plan.get("trial", {}).get("after_worker", [])
    if not voters or "code" in _tried_by_workers(state):
        return []
    return [name for name in voters if name not in run_plan["before"]["work"]["down"]]


def _tried_by_workers(state: RunState) -> set[str]:
    """Return the kinds of changes with which this run has started a worker."""
    tried: set[str] = set()
    for name, outcome in state.outcomes.items():
        has_started = outcome.restart and not outcome.restart.get("left") and outcome.status is OutcomeStatus.DONE
        if has_started and not _is_voter(state.plan, name):
            tried |= changes_of(state.plan, name)
    return tried


def changes_of(run_plan: RunPlan, name: str) -> set[str]:
    """Return the kinds of untested changes that a node's restart puts into use."""
    return set(run_plan["nodes"][name]["changes"]) if name in run_plan["nodes"] else set()


def held_nodes(state: RunState) -> dict[str, Remaining]:
    """Return why nodes have not got the commit of an update, although nothing is wrong with them."""
    past = state.last_wave["past"] if state.last_wave and not state.last_wave["stopped"] else []
    missed = [name for name in held_voters(state) if name in past and name not in had_turn(state)]
    held = {**state.plan.get("trial", {}).get("held", {}), **dict.fromkeys(missed, NO_WORKER)}
    return {name: why for name, why in held.items() if state.later_results.get(name, why) == why}


def upcoming(state: RunState, last: WaveHistory) -> list[str]:
    """Return the nodes that would restart after the `last` wave.

    If the canary was skipped, a working voter lets the remaining workers pass until one of them has tried its change.
    """
    run_plan, leader = state.plan, _after_wave(state, last)[0]
    chosen = _next_nodes(run_plan, last, leader)
    changes_roles = run_plan["successor"] or run_plan["former_voters"] or run_plan.get("recovering")
    working_voters = [name for name in chosen if name in run_plan["before"]["state"]["quorum"]["alive_ids"]]
    changes = {change for name in working_voters for change in changes_of(run_plan, name)}
    if changes_roles or not changes or changes <= _tried_by_workers(state):
        return chosen
    workers = [wave for wave in run_plan["waves"] if set(wave).isdisjoint([*run_plan["voters"], leader])]
    return _wave_order.next_wave(workers, last["past"], None) or chosen


def _next_nodes(run_plan: RunPlan, last: WaveHistory, leader: str | None) -> list[str]:
    """Return the next planned wave. The leader goes last, unless it is being replaced or is missing."""
    return _wave_order.next_wave(run_plan["waves"], last["past"], None if keeps_planned_order(run_plan) else leader)


def _before_first_wave(run_plan: RunPlan) -> WaveHistory:
    state, nodes = run_plan["before"]["state"], run_plan["before"]["nodes"]
    # If the leader responds too slowly, no node could prove that it has joined.
    leader = nodes.get(state["leader"] or "")
    slow = leader is not None and "SERVICE_SLOW" in leader["findings"]
    return {
        "nodes": [],
        "rolled": [],
        "times": [],
        "past": [],
        "stopped": "",
        "leader": state["leader"],
        "leader_agreed": _leader_forecast.has_lasting_agreement(run_plan["before"]) and not slow,
        "alive": state["quorum"]["alive_ids"],
        "busy_since": None,
        "cordoned_at": None,
    }


def _after_wave(state: RunState, wave: WaveHistory) -> tuple[str | None, bool, set[str]]:
    """Return the leader, whether the voters agree on it, and the live voters after a wave."""
    leader, agreed, alive = wave["leader"], wave["leader_agreed"], set(wave["alive"])
    had_quorum = state.plan["before"]["state"]["quorum"]["ok"]
    has_started_mac = has_restarted_mac(state) or state.mac_join.get("changed")
    if has_started_mac and state.plan["mac_handover"]["name"] in state.plan["voters"]:
        alive.add(state.plan["mac_handover"]["name"])
    for name in wave["nodes"]:
        reported = state.outcome(name).restart.get("leader")
        # A leader that was elected when quorum returned has to stay. If the voters had quorum but disagreed, agreement
        # comes and goes until all of them are repaired.
        agreed = agreed or bool(reported and not had_quorum)
        leader = reported if reported and agreed else leader
        if _is_voter(state.plan, name) and restart_failure(state.outcome(name)) is None:
            alive.add(name)
    return leader, agreed, alive


def has_to_join(run_plan: RunPlan, name: str) -> bool:
    """Return whether a node has to join the cluster. After a rollback it need not, if it was disconnected then."""
    work = run_plan["nodes"].get(name)
    rollback = work["back"] if work else None
    return rollback is None or rollback["connected"]


def _unchecked_voters(run_plan: RunPlan) -> set[str]:
    """Return the voters that send heartbeats, but that SSH does not reach. The guard queries them over HTTP."""
    nodes = run_plan["before"]["nodes"]
    return {
        name
        for name in (*run_plan["voters"], *run_plan["former_voters"])
        if name in nodes and nodes[name]["connected"] and "UNREACHABLE" in nodes[name]["findings"]
    }


def _expected_refusal(run_plan: RunPlan, names: t.Iterable[str], alive: t.Collection[str]) -> str:
    """Predict for check mode why the guard would refuse to stop one of these nodes. Empty if it would not."""
    voter_lists = [run_plan["voters"], *filter(None, [run_plan["former_voters"]])]
    down = run_plan["before"]["work"]["down"]
    for name in names:
        rollback = run_plan["nodes"][name]["back"] if name in run_plan["nodes"] else None
        keeps_process = name in down or (rollback is not None and rollback["state"] == "started")
        stops_voter = any(name in voters for voters in voter_lists) and not keeps_process
        if stops_voter and not guard.has_enough_voters(name, alive, voter_lists, voters_needed(run_plan, name)):
            others = ", ".join(sorted(set(alive) - {name})) or "nobody"
            return f"{name} would not be stopped: too few voters would be alive without it ({others})"
    return ""


def stop_reason(state: RunState) -> str:
    """Return why no further wave may follow, or an empty string if one may.

    The run stops if a voter or a previously connected node does not come back. Workers that were disconnected and
    remain so are reported, and the other nodes are still repaired.
    """
    failed, successor = failed_nodes(state), state.plan["successor"]
    reason = (state.last_wave["stopped"] if state.last_wave else "") or "; ".join(
        failure if failure.startswith(name) else f"{name}: {failure}"
        for name, failure in failed.items()
        if stops_run(state, name)
    )
    if not reason and successor and (successor in failed or _is_kept_for_jobs(state.outcome(successor))):
        # The former leader must not step down now, and Raft must stay on.
        return f"the new leader {successor} was not restarted"
    for name in () if reason else nodes_before_mac(state.plan):
        if name in failed or _is_kept_for_jobs(state.outcome(name)):
            mac = state.plan["mac_handover"]["name"]
            if name in former_leaders(state.plan):
                return f"{name} has not stepped down, so {mac} must not take over"
            return f"the voter {name} was not started, so {mac} must not stop"
    return reason or mac_failure(state)


def has_restarted_mac(state: RunState) -> bool:
    """Return whether the Mac has had its place among the waves, and runs in its role."""
    return "mac_handover" in state.plan and bool(state.mac_restart.get("changed")) and not mac_failure(state)


def mac_failure(state: RunState) -> str:
    """Return that the Mac has not got its role in a change of leader, or an empty string."""
    result = state.mac_restart
    if "mac_handover" not in state.plan or not (result.get("failed") or result.get("obstacle")):
        return ""
    return f"{state.plan['mac_handover']['name']} has not taken its new role"


def restart_failure(outcome: NodeOutcome) -> str | None:
    """Return why a node did not come back from its restart, or None if it did."""
    if outcome.failure:
        return _changes.failure_reason(outcome.failure)
    return None if outcome.restart else "it became unreachable while it was being restarted"


def had_turn(state: RunState) -> list[str]:
    """Return the nodes of all waves so far."""
    return [name for nodes in state.last_wave["rolled"] for name in nodes] if state.last_wave else []


def failed_nodes(state: RunState) -> dict[str, str]:
    """Return the reason for each node that could not be repaired, or has not come back from its restart."""
    unrepaired = [name for name, outcome in state.outcomes.items() if outcome.failure]
    reasons = {name: restart_failure(state.outcome(name)) for name in (*had_turn(state), *unrepaired)}
    return {name: reason for name, reason in reasons.items() if reason}


def _kept_crashing(run_plan: RunPlan, name: str) -> bool:
    """Return whether the node was in a crash loop before the run. A minor loop consists of requested restarts."""
    return any(
        (finding["code"], finding["node"]) == ("RESTART_LOOP", name) and finding["severity"] in SEVERE
        for finding in run_plan["before"]["findings"]
    )


def stops_run(state: RunState, name: str) -> bool:
    """Return whether this node's failed restart prevents all further waves."""
    run_plan, step = state.plan, state.outcome(name).failure.get("failed_at")
    if name not in had_turn(state):
        return False
    # If the lease is lost, another run is active.
    if step == "lease":
        return True
    if _is_voter(run_plan, name):
        # A voter that failed because of its startup method still runs, and proves nothing about the others.
        return step != "startup"
    if step in STEPS_AFTER_RESTART and run_plan["nodes"][name]["changes"]:
        # It had come up with the change, so its earlier state is no excuse, unless it kept crashing then too.
        return not _kept_crashing(run_plan, name)
    return step not in STEPS_BEFORE_STOP and not _is_disconnected_worker(run_plan, name)


def _is_voter(run_plan: RunPlan, name: str) -> bool:
    return name in run_plan["voters"] or name in run_plan["former_voters"]


def _is_disconnected_worker(run_plan: RunPlan, name: str) -> bool:
    """Return whether the node is a worker that was not connected before the run."""
    return not _is_voter(run_plan, name) and not run_plan["before"]["nodes"][name]["connected"]


def not_started(state: RunState) -> dict[str, str]:
    """Return the reason for each worker that was disconnected before the run, and that it could not bring back."""
    return {
        name: reason
        for name, reason in failed_nodes(state).items()
        if name in state.plan["touched"] and _is_disconnected_worker(state.plan, name) and not stops_run(state, name)
    }


def skipped_for_jobs(state: RunState) -> dict[str, str]:
    """Return the jobs of each node that was not restarted because the restart would have killed them."""
    return {
        name: str(outcome.restart.get("left_cause"))
        for name, outcome in state.outcomes.items()
        if _is_kept_for_jobs(outcome) and not state.plan["nodes"][name]["back"]
    }


def reported_jobs(state: RunState) -> ReportedJobs:
    """Return what the restarts mean for jobs. What a node's gate has found replaces the plan's forecast."""
    run_plan = state.plan
    delayed: dict[str, DelayedNode] = {
        name: {"jobs": list(jobs), "outcome": "planned", "waited": 0.0} for name, jobs in run_plan["later"].items()
    }
    lost = {}
    for name in () if state.is_check_mode else had_turn(state):
        outcome = state.outcome(name)
        result: RestartResult = {**outcome.restart, **outcome.failure}
        delayed.pop(name, None)
        if result.get("awaited_jobs"):
            delayed[name] = {
                "jobs": list(result["awaited_jobs"]),
                "outcome": "skipped" if _is_kept_for_jobs(outcome) else "waited",
                "waited": result.get("waited") or 0.0,
            }
        if outcome.lost_jobs:
            lost[name] = list(outcome.lost_jobs)
    return {
        "delayed": delayed,
        "at_risk": run_plan["at_risk"],
        "lost": lost,
        "training_risk": run_plan["training_risk"],
    }


def _is_kept_for_jobs(outcome: NodeOutcome) -> bool:
    return bool(outcome.restart.get("left") and not outcome.restart.get("recovered"))


def restarts(state: RunState) -> list[RestartRecord]:
    """Return all restarts in order."""
    last = state.last_wave
    records: list[RestartRecord] = []
    for number, (names, began) in enumerate(zip(last["rolled"], last["times"]) if last else (), 1):
        for name in names:
            outcome = state.outcome(name)
            result: RestartResult = {**outcome.restart, **outcome.failure}
            if result.get("touched") is False and not (outcome.failure or result.get("left")):
                continue
            records.append(
                {
                    "node": name,
                    "wave": number,
                    "result": result,
                    "began": began + (result.get("waited") or 0.0),
                    "rolled_back": outcome.status is OutcomeStatus.REVERTED,
                }
            )
    return records
