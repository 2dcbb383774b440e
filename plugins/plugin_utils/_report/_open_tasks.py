# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which tasks are still unfinished after a run, and on which nodes. Pure.

A task is only remembered once it has changed something, and for a week at most. A plain repair is not remembered,
because the findings show all that it has left.
"""

import typing as t

from ...module_utils._cluster.view import epoch_seconds
from ...module_utils._observation.schema import Observation
from .._base import _tasks, _text
from .._base._request import Request
from .._diagnosis.leader import _revision
from .._diagnosis.node import _protection
from .._facts import _facts, _services
from .._findings import _findings
from .._findings._findings import Finding
from .._records._types import OpenTask, Report, ReportedFinding, ReportedRun
from . import _request, _verdict

KEPT_SECONDS = 7 * 86400.0


def traits_of(task: OpenTask) -> _tasks.Traits:
    """Return what an unfinished task does."""
    return _tasks.traits(task["request"]["task"])


def left_by(run: ReportedRun, managed: t.Container[str], commit: str) -> OpenTask | None:
    """Return what a run has left of its task. `commit` is the one that an update brings or a rollback takes away."""
    request = _request.remainder(run)
    nodes = []
    # The findings show what is left of a declared training.
    shown = run["progress"].get("trainings", ())
    for name, obstacle in run["progress"]["remaining"].items():
        # A protection would skip the node again. Its finding UNPROTECTED has the step that helps.
        is_futile = request.traits.protects and obstacle["reason"] == "skipped"
        is_in_reach = name in managed or request.traits.renews_processes
        if is_in_reach and not is_futile and name not in shown:
            nodes.append(name)
    # Without a commit, the revision may not exist, or may be another one later.
    if not request.traits.goal or not nodes or (request.traits.updates and not commit):
        return None
    # The operator has agreed to these for the cluster as it was then.
    request = request._replace(
        nodes=tuple(sorted(nodes, key=_text.natural_key)),
        leader="",
        gone=(),
        busy="" if run.get("busy") == "restart" else request.busy,
        variables=tuple(item for item in request.variables if item[0] != "p2p_switched_off"),
    )
    return {
        "run": run["id"],
        "started": run["started"],
        "request": request.stored(),
        "nodes": list(request.nodes),
        "commit": commit,
        "secret_options": run.get("secret_options", []),
    }


def after_later_run(task: OpenTask, run: ReportedRun, checked: t.Iterable[str], kept: t.Container[str]) -> OpenTask:
    """Return an earlier task without the nodes that a later run has taken over.

    That run has `checked` these nodes, and is itself remembered for the `kept` ones.
    """
    earlier, later, progress = Request.from_stored(task["request"]), _request.of(run), run["progress"]
    taken: set[str] = set()
    if later.task == earlier.task or (later.traits.chooses_files and earlier.traits.chooses_files):
        taken.update(progress["nodes"])
    # Each of these decides whether a node has the keeper. A protection does not make the repairs of a set-up.
    if (earlier.traits.uninstalls or earlier.traits.only_protects) and later.traits.protects:
        taken.update(progress["nodes"])
    if earlier.traits.undoes_runs and later.traits.undoes_runs and earlier.run == later.run:
        # Its progress omits the nodes that have nothing to undo.
        taken.update(checked)
    taken = {name for name in taken if name in kept or name not in progress["remaining"]}
    if later.traits.goal:
        taken.update(run.get("lasting", ()))
    has_other_commit = progress.get("commit", task["commit"]) != task["commit"]
    can_be_undone = earlier.traits.updates or earlier.traits.protects
    is_undone = can_be_undone and later.rolls_back and progress["nodes"]
    if is_undone or (earlier.traits.updates and has_other_commit):
        # The operator has turned away from the task.
        taken.update(task["nodes"])
    return with_nodes(task, [name for name in task["nodes"] if name not in taken])


def with_nodes(task: OpenTask, nodes: t.Sequence[str]) -> OpenTask:
    """Return the task with these remaining nodes. Its request never reaches another node."""
    request = Request.from_stored(task["request"])._replace(nodes=tuple(nodes))
    return {**task, "nodes": list(nodes), "request": request.stored()}


def trace(task: OpenTask, observation: Observation) -> str:
    """Return the part of a node's state that changes once the task has worked on it."""
    written, traits = observation["written"], traits_of(task)
    if traits.updates:
        return str(observation["orchestrator"]["revision"] == task["commit"])
    if traits.restarts:
        return str(observation["running"]["pid"])
    return f"{written['generation']} {written['last_change'] and written['last_change']['run']}"


def is_obsolete(task: OpenTask, observations: _facts.Observations, sees_all_nodes: bool, checked_at: float) -> bool:
    """Return whether a task is too old, or is an update whose commit is no longer the newest one in the cluster."""
    if _age(task, checked_at) > KEPT_SECONDS:
        return True
    if not traits_of(task).updates:
        return False
    dates = {node["orchestrator"]["revision"]: node["orchestrator"]["revision_time"] for node in observations.values()}
    date = dates.pop(task["commit"], None)
    if date is None:
        return sees_all_nodes
    return any(other is not None and other >= date for other in dates.values())


def to_offer(task: OpenTask, report: Report) -> OpenTask | None:
    """Return the part of an earlier task that a run could do now."""
    nodes, unchecked = report["after"]["nodes"], _verdict.coverage_of(report)["unchecked"]
    if not traits_of(task).updates:
        # A run could do nothing for a node in maintenance, or for one whose outage is muted.
        return task if any(unchecked.get(name, "limit") == "limit" for name in task["nodes"]) else None
    # Only a check that has compared both commits proves that a node has the older one. A Mac never moves back.
    commits = {name: node["vitals"]["revision"] for name, node in nodes.items() if "vitals" in node}
    older = [name for name in task["nodes"] if name not in unchecked and commits.get(name, "on a Mac")]
    return with_nodes(task, older) if older and _request.short(task["commit"]) in commits.values() else None


def is_fulfilled(task: OpenTask, observation: Observation, checked_at: float) -> bool:
    """Return whether a node shows the result of a task, whoever has brought that about."""
    software, traits = observation["orchestrator"], traits_of(task)
    commits = {software["revision"], software["running_revision"] or software["revision"]}
    if traits.restarts:
        # The node's clock may differ from the controller's, so only ages are compared.
        started_at = observation["running"]["started_at"]
        return started_at is not None and observation["time"] - started_at < _age(task, checked_at)
    if traits.protects:
        return bool(
            _protection.is_protected(observation) and (traits.only_protects or observation["service"]["under_keeper"])
        )
    if traits.updates:
        runs = bool(_facts.orchestrator_processes(observation))
        return runs and commits == {task["commit"]} and not software["stale_files"]
    if traits.undoes_runs:
        return bool(task["commit"]) and commits.isdisjoint((task["commit"], None))
    is_managed = observation["written"]["generation"] or observation["running"]["generation"]
    training = _services.declared(observation)
    is_stopping = training and training["declared"] and training["declared"]["entry"]["is_stopping"]
    return not (is_managed or is_stopping or observation["disabled_watchdogs"] or "written" in observation["errors"])


def is_fulfilled_on_mac(task: OpenTask, name: str, witness: Observation, checked_at: float) -> bool:
    """Return whether a Mac's orchestrator has shown the result of a task to the node that `witness` is from."""
    if traits_of(task).updates:
        view = witness["others"].get(name)
        commit = _revision.commit_in(view["version"]) if view else None
        return commit is not None and task["commit"].startswith(commit)
    uptime = witness["self_reports"][name]["uptime_seconds"] if name in witness["self_reports"] else None
    return uptime is not None and uptime < _age(task, checked_at)


def _age(task: OpenTask, checked_at: float) -> float:
    return checked_at - (epoch_seconds(task["started"]) or 0)


def of_earlier_runs(run: ReportedRun) -> list[OpenTask]:
    """Return the unfinished tasks besides the run's own, which its result describes."""
    return [task for task in run.get("open_tasks", ()) if task["started"] != run["started"]]


def with_advice_for_removal(report: Report) -> Report:
    """Return the report with the right advice for a training that an unfinished removal has stopped.

    Its entry is still there, so `stabilize` would start it again.
    """
    tasks = report["run"].get("open_tasks", ())
    nodes = {name for task in tasks if traits_of(task).uninstalls for name in task["nodes"]}
    findings = []
    for finding in report["after"]["findings"]:
        is_removed = finding["node"] in nodes and finding.get("obstacle") in ("training_due", "training_differs")
        advised = _findings.with_obstacle(t.cast(Finding, finding), "training_is_removed") if is_removed else finding
        findings.append(t.cast(ReportedFinding, advised))
    return {**report, "after": {**report["after"], "findings": findings}}


def sentence(task: OpenTask) -> str:
    """Return which task is unfinished, and where."""
    nodes = _text.join_names(task["nodes"], 3)
    return f"The {task['request']['task']} of the run {task['run']} is not finished on {nodes}"
