# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the cluster from one sample of each node. It judges heartbeats by their age, and finds no causes. Pure."""

import typing as t

from ....module_utils._cluster.view import View
from ....module_utils._observation.schema import Observation
from ..._base import _providers
from ..._base._task_results import ObserveResult
from ..._diagnosis import _activity, _cluster_state, _mac_commands
from ..._diagnosis._types import DiagnosisSummary, NodeDiagnosis, no_work
from ..._diagnosis.node import _gpus, _vitals
from ..._facts import _facts, _failure_detector, _status, _trainers
from ..._facts._training_record import Trainings
from ..._findings import _catalogue
from ..._hosts_file._types import Cluster
from ..._records._run_types import RunSetup
from ..._records._types import ClusterSnapshot
from ..._report import _headline, _history, _report, _screen, _snapshot, _verdict
from ..._report.record import _last_day
from ..request import _inputs
from . import _probe_plan

ALL_CONNECTED = "All nodes are connected. Only `diagnose` checks whether they work."


class Context(t.NamedTuple):
    """What the controller knows besides the samples."""

    has_cluster: bool = True
    trainings: Trainings = Trainings()
    # Why the scheduled check can't run, if a training depends on it.
    schedule_faults: t.Sequence[str] = ()


_CLUSTER = Context()


def snapshot(
    cluster: Cluster, setup: RunSetup, observed: t.Mapping[str, ObserveResult], context: Context = _CLUSTER
) -> ClusterSnapshot:
    """Return the state of all members. A Mac only matters to a cluster."""
    observations, has_cluster = _inputs.observations(observed), context.has_cluster
    members = [name for name in setup["expected"] if has_cluster or _providers.is_managed(cluster["hosts"][name])]
    views = {**_probe_plan.views_outside(setup, observed, []), **_inputs.views(observed)}
    queried = {*observations, *(name for observation in observations.values() for name in observation["others"])}
    unresponsive = {name for name in queried if not ((view := views.get(name)) and view["answers"])}
    stopped = [name for name, observation in observations.items() if _failure_detector.is_down(observation)]
    views = {name: view and _with_recent_heartbeats(view, unresponsive) for name, view in views.items()}
    views, state = _cluster_state.views_and_state(_without_leader_gaps(views), None, members, setup["voters"], stopped)
    statuses = _status.node_statuses(state, observations, views)
    state = state if has_cluster else _cluster_state.without_cluster(state)
    nodes: dict[str, NodeDiagnosis] = {}
    for name in members:
        observation, reported = observations.get(name), state["nodes"][name]
        node = nodes[name] = {"connected": reported["connected"], "status": statuses[name], "findings": []}
        node.update({"voter": name in setup["voters"], "acts_as_leader": reported["role"] == "leader"})
        if name in setup["in_maintenance"] or (observation and observation["maintenance"]):
            node["findings"].append("MAINTENANCE")
        elif not has_cluster or (observation and _only_trains(name, observation, setup)):
            node["findings"].append("ONLY_TRAINS")
        if observation:
            node["vitals"] = _vitals.of(observation, context.trainings.on(name))
        elif reported["answers"]:
            node["responds"] = True
        is_checked = observation and "services" not in observation["errors"]
        if not is_checked and (unsaved := _activity.unsaved_paths(setup["activity"], name)):
            node["unsaved"] = unsaved
        if observation and (gpus := _gpus.count(observation, cluster["hosts"][name])):
            node["gpus"] = gpus
    spare = _status.spare_voters(state, setup["voters"], statuses)
    diagnosis: DiagnosisSummary = {
        "findings": [],
        "state": _cluster_state.without_skipped(state, [name for name in members if nodes[name]["findings"]]),
        "quorum_status": _status.quorum_status(state, spare),
        "work": no_work(),
        "problems": [],
        "healthy": False,
        "has_cluster": has_cluster,
        "trainings": list(context.trainings.records),
        "nodes": nodes,
    }
    return _report.snapshot_of(diagnosis)


def _only_trains(name: str, observation: Observation, setup: RunSetup) -> bool:
    is_trainer = _trainers.is_trainer(name, observation, setup["settings"])
    return is_trainer and not _facts.has_started(observation) and name not in setup["voters"]


def _without_leader_gaps(views: t.Mapping[str, View | None]) -> dict[str, View | None]:
    """Fill in the only leader that any follower names. RingRift's followers often name none for a few seconds."""
    named = {view["leader_id"] for view in views.values() if view and view["role"] != "leader"} - {None}
    leader = named.pop() if len(named) == 1 else None
    return {name: {**view, "leader_id": view["leader_id"] or leader} if view else None for name, view in views.items()}


def _with_recent_heartbeats(view: View, unresponsive: t.Container[str]) -> View:
    """Count each heartbeat that is not overdue as received, unless its node has just failed to respond."""
    peers = view["peers"].items()
    return {
        **view,
        "peers": {name: {**peer, "moved": not (peer["silent"] or name in unresponsive)} for name, peer in peers},
    }


def lines(
    cluster: Cluster,
    setup: RunSetup,
    observed: t.Mapping[str, ObserveResult],
    now: float,
    earlier: object = None,
    waiting: t.Iterable[str] = (),
    tailscale: tuple[str, str] | None = None,
    context: Context = _CLUSTER,
) -> list[str]:
    """Return the table, the last day and the verdict.

    `earlier` is the content of the newest `report.json`. `waiting` has the Mac whose agent runs the start check.
    `tailscale` has the problem of the controller's Tailscale, and its remedy.
    """
    state = snapshot(cluster, setup, observed, context)
    problems, leader = _headline.cluster_lines(state), state["leader"]
    problems += [_mac_commands.describe_waiting(name, leader) for name in waiting if leader and leader != name]
    verdict = [ALL_CONNECTED] if _snapshot.has_cluster(state) else []
    if not _snapshot.has_cluster(state):
        missed = (name for name, check in observed.items() if not check.get("observation"))
        problems += [
            f"{name} can't be checked: {_inputs.observation_failure(observed[name]).message}" for name in missed
        ]
    problems += [f"{error}." for error in context.trainings.errors]
    problems += [f"The scheduled check can't run: {fault}." for fault in context.schedule_faults]
    if problems:
        verdict = [*problems, f"`{_catalogue.DIAGNOSE}` finds the causes."]
    if tailscale:
        verdict.insert(0, f"SSH has failed, and {tailscale[0]}. {tailscale[1]}")
    history = _history.parse(earlier)
    managed = {name for name in state["nodes"] if _providers.is_managed(cluster["hosts"][name])}
    coverage = _verdict.coverage(state, managed.difference(observed), history, now)
    verdict += _verdict.limits(coverage, state, now)
    last_day = _last_day.lines(history["checks"], state, now, complete=False)
    return _screen.status_lines(state, coverage, verdict, last_day, now)
