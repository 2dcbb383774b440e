# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The read-only view of the cluster that every rule gets. Pure."""

import functools
import typing as t

from ...module_utils._cluster.self_report import SelfReport
from ...module_utils._cluster.view import ClusterState
from ...module_utils._observation.schema import Observation, TailscalePeer
from .._base import _providers
from .._base._host import Host
from .._base._node_plan import NodePlan
from .._base._settings import Settings
from .._facts import _failure_detector, _status
from .._facts._facts import Observations, Views
from .._facts._status import HealthStatus
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._topology import _voter_change
from .._topology._types import ClusterPlan
from . import _activity, _cluster_state, _leader_log
from ._activity import Activity
from ._leader_log import LeaderLog
from ._types import DiagnosisContext


class ClusterView(t.NamedTuple):
    """Everything that a check knows about the cluster."""

    cluster: Cluster
    plan: ClusterPlan
    settings: Settings
    context: DiagnosisContext
    members: t.Sequence[str]
    # The members that could not be reached, or whose response is invalid.
    unobserved: t.Collection[str]
    # The members that are in maintenance, have no orchestrator, or are another node's machine. Rules skip them, but
    # only the operator's decision takes one out of the count in `state`: maintenance, or a training in its place.
    not_expected: t.AbstractSet[str]
    observed: Observations
    # The observed nodes that are expected in the cluster.
    active: Observations
    # What each node reports about its peers and the leader.
    views: Views
    state: ClusterState
    # The voters that the nodes currently use.
    voters: t.Sequence[str]
    spare_voters: int
    statuses: t.Mapping[str, HealthStatus]
    # The nodes that are proven to be disconnected.
    disconnected: t.Collection[str]
    # The leader that the voters name, or else the preferred one.
    leader: str | None
    # The leader whose condition and log are checked. While the voters name a managed one, it can be an unmanaged one.
    checked_leader: str | None
    leader_log: LeaderLog
    self_reports: t.Mapping[str, SelfReport]
    # By address: what an observed node's Tailscale knows about a peer, and that node's time.
    tailscale_peers: t.Mapping[str, tuple[TailscalePeer, float]]
    # What the earlier checks have handed to this one, and what this one hands to the next.
    earlier: Activity
    activity: Activity
    # The findings of the rules that precede this one in the table.
    findings: t.Sequence[Finding] = ()

    def is_managed(self, name: str | None) -> bool:
        """Return whether runs may change a node."""
        return _providers.is_managed(self.cluster["hosts"].get(name or ""))

    def report_of(self, name: str | None) -> SelfReport | None:
        """Return what a node has reported about itself."""
        return self.self_reports.get(name or "")


class NodeView(t.NamedTuple):
    """One observed node of the view."""

    name: str
    observation: Observation
    host: Host
    plan: NodePlan
    connected: bool
    view: ClusterView


Rule = t.Callable[[ClusterView], t.Iterable[Finding]]


def for_each_node(check: t.Callable[[NodeView], t.Iterable[Finding]]) -> Rule:
    """Turn the check of one node into a rule, which applies it to every observed node."""

    @functools.wraps(check)
    def rule(view: ClusterView) -> t.Iterator[Finding]:
        hosts, plans, states = view.cluster["hosts"], view.plan["nodes"], view.state["nodes"]
        for name, observation in sorted(view.observed.items()):
            yield from check(NodeView(name, observation, hosts[name], plans[name], states[name]["connected"], view))

    return rule


def build(
    cluster: Cluster, plan: ClusterPlan, observations: Observations, settings: Settings, context: DiagnosisContext
) -> ClusterView:
    """Return the view of a cluster. Its `activity` is still that of the previous check."""
    members = sorted(name for name, host in cluster["hosts"].items() if host["belongs"])
    unobserved = {name for name in members if name in context.invalid or name in context.unreachable}
    observable = set(members) - unobserved
    observed = {name: observation for name, observation in observations.items() if name in observable}
    # An entry that points to another node's machine is not a node.
    not_expected = {*context.maintenance, *context.not_installed, *(context.left_alone.keys() - observations.keys())}

    # A node that SSH can't reach is connected if others receive its heartbeats, but it is not a proven voter.
    views: Views = {
        **dict.fromkeys(sorted(unobserved)),
        **{name: view for name, view in context.views.items() if name in observable or name in unobserved},
        **{name: observation["view"] for name, observation in observed.items()},
    }
    voters = _voter_change.current_voters(views, cluster["voters"])
    # Other nodes may still have a recent heartbeat from a process that has exited.
    stopped = {name for name, observation in observed.items() if _failure_detector.is_down(observation)}
    lost = sorted({*context.invalid, *stopped})
    views, state = _cluster_state.views_and_state(views, context.leaders, members, voters, lost)
    statuses = _status.node_statuses(state, observed, views)
    # A voter that is not a member cannot vote, whether or not its heartbeats arrive.
    statuses.update((name, "failed") for name in voters if name not in members)

    if not context.has_cluster:
        state = _cluster_state.without_cluster(state)
    leader = state["leader"] or cluster["preferred_leader"]
    checked_leader = _checked_leader(leader, cluster, state)
    self_reports = _self_reports(observed)
    earlier = context.activity or _activity.empty()
    return ClusterView(
        cluster=cluster,
        plan=plan,
        settings=settings,
        context=context,
        members=members,
        unobserved=unobserved,
        not_expected=not_expected,
        observed=observed,
        active={name: observation for name, observation in observed.items() if name not in not_expected},
        views=views,
        state=_cluster_state.without_skipped(state, {*context.maintenance, *context.only_trains}),
        voters=voters,
        spare_voters=_status.spare_voters(state, voters, statuses),
        statuses=statuses,
        disconnected=_failure_detector.disconnected_nodes(state),
        leader=leader,
        checked_leader=checked_leader,
        leader_log=_leader_log.summarize(context.local_logs, checked_leader, self_reports.get(checked_leader or "")),
        self_reports=self_reports,
        tailscale_peers=_tailscale_peers(observed, context),
        earlier=earlier,
        activity=earlier,
    )


def _checked_leader(named: str | None, cluster: Cluster, state: ClusterState) -> str | None:
    acting = [name for name, node in state["nodes"].items() if node["answers"] and node["role"] == "leader"]
    unmanaged = (name for name in (named, *acting) if name and not _providers.is_managed(cluster["hosts"].get(name)))
    return next(unmanaged, named)


def _tailscale_peers(observations: Observations, context: DiagnosisContext) -> dict[str, tuple[TailscalePeer, float]]:
    witnesses = [(context.tailscale.status, context.tailscale.checked_at)]
    witnesses += [(observation["overlay"], observation["time"]) for observation in observations.values()]
    # A machine that has lost its control server has outdated records. Of the others, the first one counts.
    online = [(status, moment) for status, moment in witnesses if status and status["online"]]
    records = ((peer, moment) for status, moment in reversed(online) for peer in status["peers"])
    return {address: record for record in records for address in record[0]["addresses"]}


def _self_reports(observations: Observations) -> dict[str, SelfReport]:
    """Return what each node has reported about itself. Of several reports, the most complete is preferred."""
    reports: dict[str, SelfReport] = {}
    for observation in observations.values():
        for name, report in observation["self_reports"].items():
            if report:
                reports[name] = max(reports.get(name, report), report, key=_completeness)
    return reports


def _completeness(report: SelfReport) -> tuple[bool, bool, bool]:
    loops = report["loops"]
    return not report["health_error"], loops is not None, bool(loops and loops["accounted_seconds"])
