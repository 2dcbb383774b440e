# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict for which jobs a run waits or skips a node, and which results it puts at risk. Pure.

The rules are those of the gate (`_service/busy.py`). This module adds which restarts are urgent, and what only the
controller can see: the leader's queue, and the effect of the leader's own restart.
"""

import typing as t

from ....module_utils._service import busy
from ....module_utils._service.operation import plan_stop_and_start
from ..._diagnosis._types import Diagnosis
from ..._facts import _facts, _running_work
from ..._records._job_types import JobAtRisk, TrainingRisk
from ..._records._run_types import JobsPart, NodeWork, RunPlan
from . import _leader_forecast, _node_work
from ._leader_change import Effects
from ._node_work import Nodes
from ._survey import Survey

_UNKNOWN: JobAtRisk = {"kind": "unknown", "seconds": None, "harm": "result_lost"}


class JobForecast:
    """What restarts would do to the jobs of the observed nodes."""

    def __init__(self, survey: Survey, nodes: Nodes) -> None:
        """Prepare the forecast. The `nodes` get their desired files with a restart, and all others keep theirs."""
        self._survey, self._nodes, self._policy = survey, nodes, survey.settings["p2p_busy"]
        queues = {
            leader: queue for node in survey.observations.values() for leader, queue in node["work_queues"].items()
        }
        self._queues = list(queues.values())
        self._harmed: dict[str, list[busy.HarmedWork]] = {}

    def running(self, name: str) -> list[busy.Work]:
        """Return all work on a node."""
        return _running_work.of_node(self._survey.observations[name], self._queues)

    def harmed(self, name: str) -> list[busy.HarmedWork]:
        """Return the jobs that a restart of the node would harm."""
        if name not in self._harmed:
            previews = self._survey.inputs.previews
            preview = None if previews is None else previews.get(name, {})
            by_keeper = _node_work.keeper_holds_jobs(self._survey.observations[name], self._nodes.get(name), preview)
            self._harmed[name] = busy.harmed(self.running(name), by_keeper)
        return self._harmed[name]

    def delaying(self, name: str, is_urgent: bool) -> list[busy.HarmedWork]:
        """Return the jobs for which the run waits, or skips the node."""
        return [work for work in self.harmed(name) if busy.delays(work, self._policy, is_urgent)]

    def given_up(self, name: str, is_urgent: bool) -> list[JobAtRisk]:
        """Return the jobs other than self-play that the restart does not wait for."""
        if _running_work.is_unknown(self._survey.observations[name]):
            return [_UNKNOWN] if is_urgent or self._policy == "restart" else []
        return [
            {"kind": work["kind"], "seconds": work["seconds"], "harm": work["harm"]}
            for work in self.harmed(name)
            if work["kind"] != "selfplay" and not busy.delays(work, self._policy, is_urgent)
        ]

    def assumed(self, name: str) -> list[busy.JobKind]:
        """Return the kinds of work on a node that its gate can't find."""
        return [work["kind"] for work in _running_work.only_in_queue(self._survey.observations[name], self._queues)]


def describe(jobs: t.Iterable[busy.HarmedWork]) -> str:
    """Describe jobs as in `2 training, 1 selfplay`."""
    return ", ".join(f"{count} {kind}" for kind, count in busy.count(jobs).items())


def is_broken(name: str, diagnosis: Diagnosis) -> bool:
    """Return whether a node is down, hung or cut off. A node whose state is unknown is not."""
    node = diagnosis["nodes"][name]
    return node["status"] == "failed" or name in diagnosis["work"]["down"] or "SERVICE_HUNG" in node["findings"]


def plan(
    survey: Survey, nodes: Nodes, diagnosis: Diagnosis, effects: Effects, node_work: t.Mapping[str, NodeWork]
) -> tuple[JobsPart, dict[str, NodeWork]]:
    """Return the run plan's part about jobs, and the work with what each node's gate needs to know."""
    settings, policy = survey.settings, survey.settings["p2p_busy"]
    restarted = [name for name, work in node_work.items() if _is_restarted(name, work, survey)]
    forecast = JobForecast(survey, {name: nodes[name] for name in restarted})
    new_leaders = effects.taking_over - survey.leaders
    changes_leader = bool(effects.stepping_down & survey.leaders) or bool(
        new_leaders and (survey.request.leader or survey.is_leader_edited or survey.is_rollback)
    )
    # A failover includes the restarts without which a second leader would remain, as that of Raft.
    needed = _leader_forecast.needed_restarts(diagnosis, effects.leader)
    always_urgent = {*new_leaders, *effects.stepping_down, *needed} if changes_leader else set()
    if survey.inputs.recovering:
        always_urgent.update(restarted)
    node_work, later, at_risk = dict(node_work), {}, {}
    for name in restarted:
        # A broken node that starts a training after this plan has recovered, and can wait like any other.
        is_urgent = name in always_urgent or (is_broken(name, diagnosis) and bool(forecast.given_up(name, True)))
        node_work[name] = {**node_work[name], "urgent": is_urgent, "assumed_jobs": forecast.assumed(name)}
        later[name], at_risk[name] = forecast.delaying(name, is_urgent), forecast.given_up(name, is_urgent)
    affects_leader = changes_leader or not survey.leaders.isdisjoint(restarted)
    for name in survey.observations if affects_leader else ():
        # The leader's own restart follows the end of its own jobs.
        if not at_risk.get(name) and (changes_leader or name not in survey.leaders):
            at_risk[name] = _reported_to_leader(forecast.running(name), changes_leader)
    risk: TrainingRisk = "none"
    if any(at_risk.values()) or (affects_leader and _has_unchecked_workers(survey)):
        risk = "possible"
    elif affects_leader or any(policy == "restart" or _may_be_urgent(node_work[name]) for name in restarted):
        risk = "if_started"
    # The text lists self-play unless the operator has chosen to give it up.
    listed = {
        name: [work for work in forecast.harmed(name) if (work["kind"], policy) != ("selfplay", "keep_trainings")]
        for name in restarted
    }
    part: JobsPart = {
        "jobs": {name: describe(jobs) for name, jobs in listed.items() if jobs},
        "selfplay": [name for name in survey.changeable if busy.count(forecast.harmed(name)).keys() == {"selfplay"}],
        "later": {name: jobs for name, jobs in later.items() if jobs},
        "job_wait": float(settings["p2p_busy_wait"]) if busy.waits(policy, settings["p2p_busy_wait"]) else 0.0,
        "cordon": [
            name
            for name in restarted
            if not node_work[name]["urgent"] and _needs_cordon(name, survey, bool(later[name]))
        ],
        "at_risk": {name: jobs for name, jobs in at_risk.items() if jobs},
        "training_risk": risk,
    }
    return part, node_work


def with_leader_restart(run_plan: RunPlan, survey: Survey, changes_leader: bool) -> RunPlan:
    """Add the results that the restart of an unmanaged leader puts at risk."""
    forecast = JobForecast(survey, {})
    reported = {name: _reported_to_leader(forecast.running(name), changes_leader) for name in survey.observations}
    at_risk = {**{name: jobs for name, jobs in reported.items() if jobs}, **run_plan["at_risk"]}
    is_possible = at_risk or _has_unchecked_workers(survey)
    return {**run_plan, "at_risk": at_risk, "training_risk": "possible" if is_possible else "if_started"}


def _needs_cordon(name: str, survey: Survey, is_busy: bool) -> bool:
    """Return whether a node may claim a job that delays its restart. Without a GPU, only a busy node is likely to."""
    node = survey.observations[name]
    has_gpu = survey.cluster["hosts"][name]["discrete_gpu"] or bool(node["gpus"] and node["gpus"]["found"])
    return _facts.has_code(node) and bool(_facts.orchestrator_processes(node)) and (has_gpu or is_busy)


def _may_be_urgent(work: NodeWork) -> bool:
    """Return whether a node's restart is urgent, or may be followed by a revert of its new code or settings."""
    return work["urgent"] or bool(work["changes"])


def _is_restarted(name: str, work: NodeWork, survey: Survey) -> bool:
    """Return whether the gate will start an orchestrator. A turn may also just clear a flag, or restore files."""
    running, rollback = survey.observations[name]["running"], work["back"]
    if not work["has_turn"] or (rollback and rollback["files_only"]):
        return False
    state, generation = work["state"], work["generation"]
    if rollback:
        state, generation = "restarted" if rollback["as_before"] else rollback["state"], rollback["expected"]
    return work["duplicates"] or plan_stop_and_start(state, bool(running["pid"]), running["generation"], generation)[1]


def _reported_to_leader(running: t.Iterable[busy.Work], changes_leader: bool) -> list[JobAtRisk]:
    """Return the jobs that still have to be reported. A worker tries that once, and each leader has its own queue."""
    harm: t.Literal["new_leader", "leader_restart"] = "new_leader" if changes_leader else "leader_restart"
    return [
        {"kind": work["kind"], "seconds": work["seconds"], "harm": harm}
        for work in filter(busy.needs_orchestrator, running)
    ]


def _has_unchecked_workers(survey: Survey) -> bool:
    """Return whether a node whose jobs are unknown may be training."""
    unknown = {name for name, node in survey.observations.items() if _running_work.is_unknown(node)}
    unobserved = set(survey.members) - survey.observations.keys() - survey.leaders
    return any(survey.cluster["hosts"][name]["training_enabled"] is not False for name in unknown | unobserved)
