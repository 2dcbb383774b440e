# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The third step of an evaluation: compare the cluster with its desired state, which gives the diagnosis. Pure."""

import typing as t

from ..._desired import _pending, _ports
from ..._diagnosis import _diagnosis
from ..._diagnosis._types import Diagnosis, DiagnosisContext, NodeTarget
from ..._diagnosis.cluster import _voters
from ..._findings._findings import Finding
from ..._hosts_file import _gpu_roles
from ..._topology import _leader_succession
from ..request import _pause
from ._desired_cluster import DesiredCluster
from ._survey import Survey


def diagnose(
    survey: Survey, desired: DesiredCluster, refusals: t.Sequence[str], trainings: t.Sequence[Finding] = ()
) -> Diagnosis:
    """Return the findings. `refusals` has the reasons why the whole run is refused."""
    inputs, nodes, cluster = survey.inputs, desired.nodes, survey.cluster
    pauses = {name: item["pause"] for name, item in survey.observations.items() if name in cluster["voters"]}
    protected = desired.protected_by_restart if survey.traits.sets_up else ()
    targets: dict[str, NodeTarget] = {}
    for name, node in nodes.items():
        requested = _pending.requested_changes(node) + _requested_by_file(name, survey, desired)
        requested += ["protection"] * (name in protected)
        targets[name] = {**node.generation["target"], "asked": requested, "keeps_files": _pending.files_may_wait(node)}
    context = DiagnosisContext(
        scope=survey.scope,
        targets=targets,
        unreachable=survey.unreachable,
        invalid=survey.invalid,
        timed_out=[name for name, result in inputs.observed.items() if result.get("observation_timed_out")],
        lost_long=inputs.lost_long,
        views=inputs.outside,
        leaders=inputs.leaders,
        disable_rivals={name for name, node in nodes.items() if node.settings["disable_rivals"]},
        reset_leader=any(node.settings["reset_leader"] for node in nodes.values()),
        token_given=not desired.tokens.keys().isdisjoint(nodes),
        unfiltered={name: _pending.missing_firewall(node) for name, node in nodes.items()},
        maintenance=survey.in_maintenance,
        not_installed={name: decision.finding for name, decision in desired.not_installed.items()},
        only_trains=[
            name for name, decision in desired.not_installed.items() if decision.finding["code"] == "ONLY_TRAINS"
        ],
        trainings=survey.roster.summary,
        training_findings=trainings,
        has_edited_loop=inputs.has_edited_loop,
        has_other_run=inputs.has_other_run,
        has_cluster=survey.has_cluster,
        awaits_peers=desired.awaits_peers,
        older_hosts_file=survey.older_file,
        saved_digest=survey.inputs.saved[0] if survey.inputs.saved else "",
        saved_at=survey.inputs.saved[1] if survey.inputs.saved else 0.0,
        left_alone=survey.report_only,
        not_started=inputs.not_started,
        busy=inputs.busy,
        paused=_pause.pause_reasons(survey.settings["p2p_paused"], pauses),
        refused=refusals,
        protected_by_restart=desired.protected_by_restart,
        activity=inputs.activity,
        update_age=inputs.update_age,
        autostart={name: node.settings["autostart"] for name, node in nodes.items()},
        local_logs=inputs.local_logs,
        tailscale=inputs.tailscale,
        open_ports=inputs.open_ports,
        closable_ports={
            name: _ports.closable(node.settings, node.observation, bool(desired.plan["leader"]))
            for name, node in nodes.items()
            if node.observation["exposed_ports"]
        },
    )
    cluster = {**cluster, "findings": cluster["findings"] + desired.manual_edits}
    return _diagnosis.diagnose(cluster, desired.plan, survey.observations, survey.settings, context)


def _requested_by_file(name: str, survey: Survey, desired: DesiredCluster) -> list[str]:
    """Return the changes that the hosts file requires on a running node."""
    observation, change = survey.observations[name], desired.voter_change
    if survey.inputs.recovering:
        new_voters = name in survey.voters
    elif change:
        new_voters = name in (*change.former, *change.desired)
    else:
        # A node with its own voter list gets the list from the hosts file too.
        new_voters = _voters.has_other_voters(name, observation, survey.cluster)
    # A node that takes no work only reads its new role at its next start. Until then, its GPU is idle.
    view = observation["view"]
    idle_gpu = _gpu_roles.should_work(survey.cluster["hosts"][name]) and view is not None and view["capabilities"] == []
    idle_gpu = idle_gpu and not observation["orchestrator"]["role_override"]
    # It would take the lead again after a reset, until it has restarted with the new file.
    must_step_down = desired.plan["nodes"][name]["steps_down"] and _leader_succession.prefers_itself(name, observation)
    return ["voters"] * new_voters + ["role"] * idle_gpu + ["leader"] * must_step_down
