# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The second step of an evaluation: plan the cluster, and derive its hosts file and the state of each node. Pure."""

import functools
import typing as t

from ....module_utils._ringrift.launch import RAFT_PORTS
from ..._base import _providers
from ..._desired import _checkout_update
from ..._desired._desired_state import DesiredNode
from ..._desired._types import CodeUpdate, NodeSettings
from ..._diagnosis import _cluster_state
from ..._diagnosis.work._workers import takes_work
from ..._facts import _facts, _failure_detector, _services
from ..._findings._findings import Finding
from ..._hosts_file import _file_findings, _hosts_edit, _new_entry
from ..._topology import _leader_succession, _plan, _raft, _voter_change
from ..._topology._types import ClusterPlan
from ..request import _inputs
from . import _cluster_token, _installation, _protect
from ._desired_nodes import SettingsReader, desired_nodes
from ._survey import Survey


class DesiredCluster(t.NamedTuple):
    """The desired state of the cluster."""

    plan: ClusterPlan
    # The managed node that has yet to take over, as the preferred leader or from another leader.
    successor: str | None = None
    voter_change: _voter_change.VoterChange | None = None
    # The corrections to the hosts file, and findings for those that have to be made by hand.
    edits: _hosts_edit.Edits = {}
    manual_edits: list[Finding] = []
    nodes: dict[str, DesiredNode] = {}
    # See `_desired_nodes.DesiredNodes`.
    refused: dict[str, list[str]] = {}
    not_installed: dict[str, _installation.Decision] = {}
    # The unprotected nodes that only a restart can protect.
    protected_by_restart: t.Collection[str] = ()
    # See `_installation.awaits_peers`.
    awaits_peers: bool = False
    # The tokens that the operator has set, and the file on the controller that has the cluster's.
    tokens: t.Mapping[str, str] = {}
    token_file: str | None = None


def desired_cluster(survey: Survey, settings_of: SettingsReader, reserved: t.Container[str]) -> DesiredCluster:
    """Return the desired state. Trainings have the GPUs of the `reserved` nodes. Raises RunError for bad settings."""
    inputs, source = survey.inputs, survey.cluster["source"]
    plan = _cluster_plan(survey)
    successor = _successor(survey, plan)
    for name in {*_voters_to_disable_raft(survey, plan, successor), *_new_nodes_without_raft(survey, plan)}:
        plan["nodes"][name]["without_raft"] = True
    for name in _nodes_with_raft(survey) if survey.traits.sets_up and plan["leader"] else ():
        plan["nodes"][name]["closes_raft"] = True
    _complete_new_entries(survey, plan, settings_of)

    requested = survey.repairs.edits(plan["edits"]) if survey.may_edit_file else {}
    edits, blocked = _hosts_edit.split_editable(survey.text, requested, source)
    # A run moves only some clients to other relays. Edits that are left for the next run must not make the nodes' files
    # look outdated.
    content = _hosts_edit.edit(survey.text, {} if inputs.final else edits, source).content.decode("utf-8")

    token_file = _cluster_token.file_of(survey)
    desired = desired_nodes(
        survey.cluster,
        plan,
        survey.changeable,
        content,
        settings_of,
        functools.partial(_installation.decide, survey),
        functools.partial(_code_change, survey),
        inputs.controller.tokens.get(token_file or "", ""),
        reserved,
    )
    errors = [*survey.errors, *desired.errors, *_installation.unused_revision(survey)]
    if errors:
        raise _inputs.RunError("\n".join(errors))
    for node in desired.nodes.values():
        if node.settings["disable_rivals"] is None:
            node.settings["disable_rivals"] = survey.traits.sets_up and node.has_keeper
    unprotected = _protect.needing_restart(desired.nodes)
    keeps_voters = survey.is_rollback or inputs.recovering or bool(survey.older_file)
    return DesiredCluster(
        plan,
        successor,
        None if keeps_voters else _voter_change.requested_change(survey.cluster, survey.views, survey.observations),
        edits,
        _file_findings.manual_edit_findings(blocked, requested),
        {**desired.nodes, **unprotected} if survey.traits.sets_up else desired.nodes,
        desired.refused,
        desired.not_installed,
        unprotected.keys(),
        _installation.awaits_peers(survey.members, desired.not_installed),
        desired.tokens,
        token_file,
    )


def _complete_new_entries(survey: Survey, plan: ClusterPlan, settings_of: SettingsReader) -> None:
    """Add the edits for the machines that the run installs. The leader must read them before it starts."""
    empty = {name: node for name, node in survey.changeable.items() if not _facts.has_orchestrator(node)}
    decide = functools.partial(_installation.decide, survey)
    decisions = desired_nodes(survey.cluster, plan, empty, "", settings_of, decide).not_installed
    for name, decision in decisions.items():
        host, installation = survey.cluster["hosts"][name], decision.installation
        if installation and (edits := _new_entry.edits(host, installation["folder"])):
            plan["edits"].setdefault(name, {}).update(edits)


def _code_change(survey: Survey, name: str, settings: NodeSettings) -> CodeUpdate | None:
    """Return the update of a node's checkout, or the repair that lets a worker get work."""
    change = _any_code_change(survey, name, settings)
    return None if change and _services.renames_commit(survey.observations[name], change["id_length"]) else change


def _any_code_change(survey: Survey, name: str, settings: NodeSettings) -> CodeUpdate | None:
    inputs, node = survey.inputs, survey.observations[name]
    if survey.traits.updates:
        preview = inputs.observed[name].get("update_preview")
        update = _checkout_update.code_update(settings, node, inputs.updates, preview, survey.leaders_version)
        changes_files = update["revision"] != node["orchestrator"]["revision"] or node["orchestrator"]["stale_files"]
        return None if name in inputs.held or (changes_files and _services.holding_code(node)) else update
    # A node that starts anyway gets it too, such as one that has just been installed.
    is_refused = survey.versioned_leader and takes_work(node, survey.cluster["hosts"][name])
    needs_text = is_refused or _failure_detector.is_down(node)
    may_repair = not (survey.is_rollback or survey.repairs.is_partial or survey.traits.only_protects)
    return _checkout_update.alignment(node, survey.leaders_version) if needs_text and may_repair else None


def _cluster_plan(survey: Survey) -> ClusterPlan:
    # A node that can't be observed keeps its place if other nodes receive its heartbeats, if a recent report saw it, or
    # if it is in maintenance.
    views = {name: view for name, view in survey.views.items() if view}
    seen_by_others = {peer for view in views.values() for peer, status in view["peers"].items() if status["moved"]}
    responding = {name for name, view in views.items() if view["answers"]}
    away = {*seen_by_others, *survey.inputs.seen_lately, *survey.in_maintenance} - {*survey.observations, *responding}
    outside_limit = set(survey.voters).difference(survey.scope, survey.in_maintenance)
    skipped = {*survey.in_maintenance, *survey.report_only}
    changeable = [name for name in survey.scope if name not in skipped]
    options: _plan.PlanOptions = {
        **_inputs.plan_settings(survey.settings),
        "touch": changeable,
        "working": survey.working,
        "away": sorted(away),
        "unresponsive": survey.inputs.outside.keys() - responding - seen_by_others,
        "limited": any(_providers.is_managed(survey.cluster["hosts"][name]) for name in outside_limit),
    }
    move = survey.mac_move
    options["taking_over"] = move.name if move and move.takes_over else survey.starting_mac
    plan = _inputs.make_plan(survey.cluster, survey.observations, options)
    if move and not move.takes_over:
        plan["stepping_down"] = move.name
    for name, edit in survey.learned_addresses.items():
        if name in changeable:
            plan["edits"].setdefault(name, {}).update(edit)
    return plan


def _successor(survey: Survey, plan: ClusterPlan) -> str | None:
    name = plan["leader"]
    replaces_leader = any(plan["nodes"][former]["steps_down"] for former in survey.leaders & plan["nodes"].keys())
    if name is None or name not in survey.observations:
        return None
    if name != survey.cluster["preferred_leader"] and not replaces_leader:
        return None
    return None if _leader_succession.has_taken_over(survey.observations[name]) else name


def _nodes_with_raft(survey: Survey) -> list[str]:
    """Return the nodes on which Raft listens, or would as soon as they become voters."""
    nodes = survey.changeable.items()
    return [name for name, node in nodes if _raft.runs_raft(node) or set(RAFT_PORTS) & set(node["exposed_ports"])]


def _new_nodes_without_raft(survey: Survey, plan: ClusterPlan) -> list[str]:
    """Return the nodes that have just been installed. Raft would elect another leader, and listen on all addresses."""
    new = [name for name, node in survey.changeable.items() if _facts.is_fresh(node)]
    # Without a planned leader, Raft provides the only one.
    return new if plan["leader"] else []


def _voters_to_disable_raft(survey: Survey, plan: ClusterPlan, successor: str | None) -> list[str]:
    """Return the voters on which Raft has to be switched off, because it elects a second leader."""
    _views, state = _cluster_state.views_and_state(
        survey.views, survey.inputs.leaders, survey.members, survey.voters, [*survey.unreachable]
    )
    changeable, observations = survey.changeable.keys() & survey.scope, survey.observations
    # Raft holds a new election as soon as the run has started these voters.
    starting = {name for name in survey.voters if name in changeable and _failure_detector.is_down(observations[name])}
    if survey.is_rollback or len({*state["quorum"]["alive_ids"], *starting}) < state["quorum"]["majority"]:
        return []
    restarting = {name for name, node in plan["nodes"].items() if node["steps_down"] or name == successor}
    restarting.update(survey.inputs.planned)
    voters, agreed = survey.cluster["voters"], state["leader_agreed"]
    return _raft.voters_to_disable(voters, plan["leader"], observations, changeable, agreed, restarting)
