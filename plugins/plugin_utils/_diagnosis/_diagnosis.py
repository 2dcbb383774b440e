# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Diagnose the cluster: apply the rules to its view, and derive the work from their findings. Pure."""

import typing as t

from .._base._settings import Settings
from .._facts import _status
from .._facts._facts import Observations
from .._findings import _catalogue, _findings
from .._findings._catalogue import Code
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._topology._types import ClusterPlan
from . import _activity, _repairs, _view
from ._rules import RULES, RULES_WITHOUT_CLUSTER
from ._types import Diagnosis, DiagnosisContext, NodeDiagnosis
from ._view import ClusterView
from .cluster import _voters
from .leader import _stalls
from .node import _failed_probes, _gpus, _protection, _skipped_nodes, _tailscale, _unreachable, _vitals
from .work import _free_machines, _jobs, _loops, _tracking, _unchecked_machines, _workers


def diagnose(
    cluster: Cluster, plan: ClusterPlan, observations: Observations, settings: Settings, context: DiagnosisContext
) -> Diagnosis:
    """Return the findings about a cluster, and the work that follows from them."""
    view = _stalls.with_delays(_tracking.with_activity(_view.build(cluster, plan, observations, settings, context)))
    findings: list[Finding] = []
    for rule in RULES if context.has_cluster else RULES_WITHOUT_CLUSTER:
        findings = [*findings, *rule(view._replace(findings=findings))]
    findings = _with_possible_repairs(findings, view)
    deferred = _repairs.deferred_nodes(findings, view.state, view.observed, context.targets)
    findings = _for_output(_repairs.defer_drift(findings, deferred, view.observed, context.targets), view)
    codes: dict[str, list[Code]] = {name: [] for name in view.members}
    for finding in findings:
        if finding["node"] in codes and finding["code"] not in codes[finding["node"]]:
            codes[finding["node"]].append(finding["code"])

    without_seeds = {name: str(node["seeds_refused"]) for name, node in plan["nodes"].items() if node["seeds_refused"]}
    scope = set(view.members if context.scope is None else context.scope) - view.not_expected - {*context.left_alone}
    nodes = [name for name in view.members if name in scope]
    work = _repairs.required_work(
        findings,
        codes,
        view.observed,
        scope - without_seeds.keys(),
        context.targets,
        settings["p2p_join_grace"],
        deferred,
    )
    # With --limit, voters outside the scope may be the reason that there is no leader, or no voter to spare.
    all_voters = set(filter(view.is_managed, cluster["voters"])) <= set(context.scope or view.members)
    # Nodes that could not be started, or were skipped for their jobs, are reported. They only fail the run if it has no
    # other nodes.
    required = [name for name in nodes if not {"NOT_STARTED", "BUSY"} & {*codes[name]}] or nodes
    quorum_status = _status.quorum_status(view.state, view.spare_voters)
    unresolved = _repairs.remaining_problems(
        findings, view.state, required, without_seeds, all_voters, view.statuses, quorum_status
    )
    if not context.has_cluster:
        missed = (name for name in sorted(view.unobserved) if not _unchecked_machines.is_unused(name, view))
        unresolved = {f"{name} can't be checked": [(name, "UNREACHABLE")] for name in missed}
    problems = [*context.refused, *unresolved]
    cluster_work = _workers.work_of(view)
    summaries = {name: _node(name, codes[name], view) for name in view.members}
    for name in _jobs.not_seen_working(view, cluster_work):
        summaries[name]["not_seen_working"] = True
    return {
        "findings": _repairs.with_problems(findings, unresolved),
        "state": view.state,
        "quorum_status": quorum_status,
        "work": work,
        "problems": problems,
        "healthy": not problems and not any(finding["severity"] in _catalogue.SEVERE for finding in findings),
        "nodes": summaries,
        "activity": view.activity,
        "has_cluster": context.has_cluster,
        "trainings": list(context.trainings.records),
        "needs_check": context.trainings.need_check,
        "free_machines": [name for name in view.members if not _free_machines.why_needed(view, name)],
        "has_queue": cluster_work.queue is not None,
    }


def _with_possible_repairs(findings: t.Sequence[Finding], view: ClusterView) -> list[Finding]:
    """Return the findings without the repairs that this run may not make, or that would not help."""

    def is_allowed(finding: Finding) -> bool:
        if finding["code"] == "RIVAL_MANAGER":
            return finding["node"] in view.context.disable_rivals
        return finding["code"] != "LEADER_FORCED" or view.context.reset_leader or not view.state["leader_agreed"]

    permitted = [
        finding if is_allowed(finding) else _findings.without_repair(finding)
        for finding in _voters.with_replacements(findings, view)
    ]
    return _repairs.without_futile_repairs(_failed_probes.without_blind_repairs(permitted, view), view.observed)


def _for_output(findings: t.Sequence[Finding], view: ClusterView) -> list[Finding]:
    """Return the sorted findings, with only one for each node that runs skip."""
    offline = _unreachable.controller_offline(view)
    if offline:
        # Findings that only follow from the missing responses would be misleading.
        offline["evidence"][1:1] = _unchecked_machines.offline_evidence(view)
        return _findings.sort_findings([offline, *(finding.copy() for finding in view.cluster["findings"])])
    findings = [_loops.during_run(_unchecked_machines.with_its_use(finding, view), view) for finding in findings]
    shown = _skipped_nodes.with_one_finding_each(findings, view)
    warned = (_loops.with_warning(_tailscale.with_warnings(finding, view), view) for finding in shown)
    return _findings.sort_findings(warned)


def _node(name: str, codes: list[Code], view: ClusterView) -> NodeDiagnosis:
    state, observation = view.state["nodes"][name], view.observed.get(name)
    node: NodeDiagnosis = {"connected": bool(state["connected"]), "status": view.statuses[name], "findings": codes}
    if state["answers"] and state["role"] == "leader":
        node["acts_as_leader"] = True
    if name in view.voters:
        node["voter"] = True
    if unsaved := _activity.unsaved_paths(view.activity, name):
        node["unsaved"] = unsaved
    if observation is None:
        if state["answers"]:
            node["responds"] = True
        return node
    node["vitals"] = _vitals.of(observation, view.context.trainings.on(name))
    node["failed_probes"] = _status.failed_probes(observation)
    for key in ("under_keeper", "keeps_jobs"):
        if observation["service"][key]:
            node[key] = True
    if name in view.active and (protected := _protection.is_protected(observation)) is not None:
        node["protected"] = protected and not observation["maintenance"]
    is_counted = name in view.active or name in view.context.only_trains
    if is_counted and (gpus := _gpus.count(observation, view.cluster["hosts"][name])):
        node["gpus"] = gpus
    return node
