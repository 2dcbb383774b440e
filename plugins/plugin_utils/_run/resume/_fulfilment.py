# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the request with the nodes as the last check has found them, whatever the run's steps have reported. Pure."""

import typing as t

from ....module_utils._observation.schema import Observation
from ..._base import _text
from ..._base._command import PlaybookCommand, RequiredStep, required_step
from ..._base._outcome import OutcomeStatus
from ..._facts import _facts, _features, _services
from ..._findings._catalogue import Code
from ..._records._run_types import NodeCode
from ..._records._types import Goal, Progress, Remaining, ReportedRun
from ..._report import _job_text, _report_files, _request
from ..._report._report_files import ChangingRun
from .._state import RunState
from ..mac import _mac_outcome
from ..plan import _update_check, _update_runs, _waves
from ..request import _inputs


def goals(state: RunState) -> list[Goal]:
    """Return what the operator has asked for besides a repair."""
    # With a Mac alone, the selected nodes only have their part in a change of leader.
    if state.only_restarts_macs and state.plan.get("selected"):
        return []
    return [goal] if (goal := state.request.traits.goal) else []


def progress(state: RunState) -> Progress:
    """Return on which nodes the request is not fulfilled, and why. In check mode, these are the skipped nodes."""
    check, requested = _LastCheck(state), goals(state)
    is_reached: dict[Goal, t.Callable[[str, Observation], bool]] = {
        "update": check.runs_commit,
        "restart": check.runs_new_process,
        "protect": check.is_protected,
        "rollback": check.is_rolled_back,
        "uninstall": check.is_uninstalled,
    }
    kept = _kept_nodes(state)
    names, remaining = [name for name in check.nodes_of(requested) if name not in kept], {}
    for name in names:
        observation, obstacle = check.observations.get(name), check.obstacle(name)
        if observation is None:
            remaining[name] = Remaining(reason="unknown", detail="it could not be checked")
        elif state.request.traits.sets_up and not obstacle and (fault := check.fault_of_member(name, observation)):
            remaining[name] = Remaining(reason="failed", detail=fault)
        elif requested and all(is_reached[goal](name, observation) for goal in requested):
            continue
        elif not requested and check.stays_empty(name):
            remaining[name] = obstacle or Remaining(reason="skipped", detail="RingRift is not installed on it")
        elif obstacle or (requested and not state.is_check_mode):
            remaining[name] = obstacle or Remaining(reason="failed", detail="")
    trainings = {
        name: why
        for name, why in check.trainings.items()
        if name not in remaining and (not state.is_check_mode or why["reason"] == "skipped")
    }
    result: Progress = {"goals": requested, "nodes": names, "remaining": remaining | trainings}
    # A node that still has a training is not without the collection.
    if trainings and "uninstall" not in requested:
        result["trainings"] = list(trainings)
    if kept:
        result["kept"] = kept
    commits = set(state.plan.get("commits", {}).values())
    if not state.has_cluster and state.request.traits.updates and "trainings" in state.plan:
        commits = set(state.plan["trainings"]["commits"].values())
    if len(commits) == 1 and all(commits):
        result["commit"] = commits.pop()
        result["others"] = state.plan.get("trial", {}).get("others", [])
    if state.plan.get("is_new_cluster") and (version := check.leader_version()):
        result["version"] = version
    return _mac_outcome.with_macs(result, state)


def _kept_nodes(state: RunState) -> list[str]:
    return state.plan["update"]["kept"] if "update" in state.plan and not state.plan.get("refusals") else []


def update_notes(state: RunState) -> list[str]:
    """Return how to update each node that has kept its commit. The commands lead to the commit of the other nodes."""
    commit = next(filter(None, state.plan.get("commits", {}).values()), "")
    request, lines = state.request._replace(revision=commit[:12] or state.request.revision), []
    for name in _kept_nodes(state):
        node = state.node(name)
        last = node.final_check.get("observation")
        observation = last if last and _services.holding_code(last) else node.first_check["observation"]
        lines += _update_check.steps_for_kept(name, observation, request)
    return lines


def uninstalled_nodes(state: RunState) -> list[str]:
    """Return the nodes from which the collection is gone, so that its records are no longer needed."""
    result, nodes = progress(state), state.last_plan["before"]["nodes"]
    trainers = [name for name in state.nodes if "ONLY_TRAINS" in nodes[name]["findings"]]
    return [] if state.stopped else [name for name in (*result["nodes"], *trainers) if name not in result["remaining"]]


def code_before(state: RunState) -> dict[str, NodeCode]:
    """Return the code that an update has found on the nodes, including those outside its limit."""
    outside = state.plan.get("trial", {}).get("outside", {})
    return {**outside, **_update_runs.code_of(_inputs.observations(state.checks()))}


def earlier_runs(state: RunState, run: ReportedRun, past_runs: t.Sequence[ChangingRun]) -> _update_runs.Undo:
    """Return how to undo the earlier runs of the update that `run` has continued."""
    seen, commit = code_before(state), _report_files.commit_of(run)
    current = _update_runs.commits(seen)
    replaced = {name: current.get(name) for name in run["lasting"] if current.get(name) != _request.short(commit)}
    if not (commit and replaced):
        return _update_runs.Undo("", None)
    return _update_runs.find(commit, replaced, current, past_runs, seen)


def rest_of_update(state: RunState, past_runs: t.Sequence[ChangingRun]) -> RequiredStep | None:
    """Return the step that undoes the earlier runs of an update whose last run a rollback has undone."""
    check = _LastCheck(state)
    if state.is_check_mode or state.request.undone_run or progress(state)["remaining"]:
        return None
    moved = [name for name, work in state.plan["nodes"].items() if work["back"] and "revision" in work["back"]]
    seen = _update_runs.code_of(check.observations)
    current = _update_runs.commits(seen)
    for commit in sorted(set(filter(None, (check.first[name]["orchestrator"]["revision"] for name in moved)))):
        undo = _update_runs.find(commit, {}, current, past_runs, seen)
        if undo.first_run or undo.previous_code:
            names = _text.join_names([name for name in current if current[name] == _request.short(commit)], 3)
            advice = f"An earlier run has given the same commit to {names}. Undo that too"
            return required_step(advice, PlaybookCommand(_request.reversal(*undo)))
    return None


def notes(state: RunState) -> list[str]:
    """Return a sentence about the nodes that a protection has left under their own supervisors."""
    findings = _LastCheck(state).diagnosis["findings"] if state.request.traits.only_protects else []
    names = {str(finding["node"]) for finding in findings if finding["cause_name"] == "RIVAL_MANAGER.supervisor"}
    if not names:
        return []
    return [
        f"A supervisor of its own still runs the orchestrator of {_text.compact_names(names)}. That is no fault, "
        "and the keeper takes over at the next restart by a run."
    ]


class _LastCheck:
    """The newest observations of a run, and their evaluation."""

    def __init__(self, state: RunState) -> None:
        self.state, self.plan = state, state.plan
        final = state.final_plan if state.final_plan and "before" in state.final_plan else None
        final = None if final and final.get("failed") else final
        last = final or state.plan
        self.diagnosis, self.trainings = last["before"], last["trainings"]["remaining"] if "trainings" in last else {}
        self.observations = _inputs.observations(state.checks(final=final is not None))
        self.first = _inputs.observations(state.checks())
        self.held = _waves.held_nodes(state)
        self.needs_work = {*self.diagnosis["work"]["configure"], *self.diagnosis["work"]["restart"]}

    def nodes_of(self, requested: t.Sequence[Goal]) -> list[str]:
        """Return the nodes that the request is about."""
        plan = self.plan
        if not self.state.has_cluster:
            return []
        # A protection only works on healthy nodes, but is asked of all.
        names = self.state.nodes if "protect" in requested else plan.get("selected", self.state.nodes)
        members = [
            name for name in names if name in self.diagnosis["nodes"] and not self._has_finding(name, "ONLY_TRAINS")
        ]
        if self.state.rolls_back:
            undone = {name for name, work in plan["nodes"].items() if work["back"]}.union(plan["refused"])
            undone.update(filter(self._is_out_of_reach, plan.get("watchdogs_since", ())))
            return [name for name in members if name in undone or "uninstall" in requested]
        if "update" in requested or "restart" in requested:
            return members
        active = [name for name in members if not self._has_finding(name, "MAINTENANCE")]
        repaired = {*plan["nodes"], *plan["refused"], *filter(self.stays_empty, active)}
        return [name for name in active if requested or name in repaired]

    def stays_empty(self, name: str) -> bool:
        """Return whether the node has no checkout, and this run does not install one."""
        is_foreseen = self.state.is_check_mode and name in self.plan.get("installations", ())
        return self._has_finding(name, "NO_ORCHESTRATOR") and not is_foreseen

    def _is_out_of_reach(self, name: str) -> bool:
        """Return whether a node may have files to roll back, but the run could not plan that."""
        has_files = bool(self.state.node(name).rollback_preview.get("previous"))
        return name not in self.first or (has_files and self._has_finding(name, "MAINTENANCE"))

    def _has_finding(self, name: str, code: Code) -> bool:
        return code in self.diagnosis["nodes"][name]["findings"]

    def obstacle(self, name: str) -> Remaining | None:
        """Return what has kept the run from doing its work on a node, if anything."""
        outcome = self.state.outcome(name)
        if self._has_finding(name, "MAINTENANCE"):
            return {"reason": "maintenance", "detail": "it is in maintenance"}
        if name in self.held:
            return self.held[name]
        if name in self.plan["refused"]:
            return {"reason": "skipped", "detail": "; ".join(self.plan["refused"][name])}
        if name not in self.plan.get("selected", self.state.nodes):
            return {"reason": "skipped", "detail": "it needs a repair first"}
        if outcome.restart.get("left") and not outcome.restart.get("recovered"):
            return {
                "reason": "jobs",
                "detail": _job_text.describe(outcome.restart.get("awaited_jobs") or ())
                or str(outcome.restart.get("left_cause")),
            }
        if outcome.status not in (OutcomeStatus.DONE, OutcomeStatus.SKIPPED):
            return {"reason": "failed", "detail": ""}
        return None

    def runs_commit(self, name: str, observation: Observation) -> bool:
        """Return whether the node has the requested code, and a process that was started with it."""
        commit, software = self.plan.get("commits", {}).get(name), observation["orchestrator"]
        revisions = {software["revision"], software["running_revision"] or commit}
        has_commit = commit is None or (revisions == {commit} and not software["stale_files"])
        has_obstacle = commit is None and self.obstacle(name) is not None
        return has_commit and _runs(observation) and name not in self.needs_work and not has_obstacle

    def runs_new_process(self, name: str, observation: Observation) -> bool:
        """Return whether an orchestrator runs that did not exist when the run began."""
        earlier = _processes(self.first[name]) if name in self.first else None
        return earlier is not None and _runs(observation) and earlier.isdisjoint(_processes(observation))

    def leader_version(self) -> str | None:
        """Return the version text of the agreed leader, if it has reported one."""
        state = self.diagnosis["state"]
        views = [
            item["view"] if name == state["leader"] else item["others"].get(state["leader"] or "")
            for name, item in self.observations.items()
        ]
        return next((view["version"] for view in views if view and view["version"] and state["leader_agreed"]), None)

    def fault_of_member(self, name: str, observation: Observation) -> str | None:
        """Return why a node that a run has installed is no full member, although its orchestrator responds."""
        view, leader, version = observation["view"], self.diagnosis["state"]["leader"], self.leader_version()
        if self.state.is_check_mode or not (view and view["answers"] and observation["orchestrator"]["base_python"]):
            return None
        needs_token = _features.of(observation).requires_token or self.plan.get("is_new_cluster")
        if needs_token and observation["requires_token"].get(name) is not True:
            return "it was not seen to refuse a request without the token"
        if name != leader and set(view["leaders_seen"]) != {leader}:
            return f"it does not follow {leader or 'a leader'}"
        is_new = name in self.first and _facts.is_fresh(self.first[name])
        if (is_new or self._has_finding(name, "REVISION_SKEW")) and view["version"] != version:
            return f"it runs {view['version']}, and the leader {version}"
        return None

    def is_protected(self, name: str, _observation: Observation) -> bool:
        """Return whether the node recovers by itself, and needs no repair."""
        node = self.diagnosis["nodes"][name]
        return node.get("protected") is True and name not in self.needs_work

    def is_rolled_back(self, name: str, observation: Observation) -> bool:
        """Return whether the node has the files to which the rollback leads."""
        target = self.plan["nodes"][name]["back"] if name in self.plan["nodes"] else None
        if target is None or observation["written"]["generation"] != target["expected"] or self.obstacle(name):
            return False
        software, commit = observation["orchestrator"], target.get("revision")
        runs_commit = commit is None or {software["revision"], software["running_revision"] or commit} == {commit}
        return runs_commit and (_runs(observation) or not self.plan["nodes"][name]["ran"])

    def is_uninstalled(self, name: str, observation: Observation) -> bool:
        """Return whether the node has no managed files and no keeper, and still runs the code that it ran."""
        first = self.first.get(name, observation)
        is_managed = observation["written"]["generation"] or observation["running"]["generation"]
        is_clean = not (is_managed or observation["disabled_watchdogs"] or "written" in observation["errors"])
        has_same_code = observation["orchestrator"]["revision"] == first["orchestrator"]["revision"]
        if _facts.has_deployed_code(first):
            return is_clean and not _facts.has_deployed_code(observation)
        return is_clean and has_same_code and (_runs(observation) or not _runs(first))


def _runs(observation: Observation) -> bool:
    return bool(_facts.orchestrator_processes(observation))


def _processes(observation: Observation) -> set[tuple[int, object]]:
    return {(process["pid"], process["start_ticks"]) for process in _facts.orchestrator_processes(observation)}
