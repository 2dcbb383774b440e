# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of what a run has prepared, decided and done. `_run` creates them, and reports are built from them."""

# `empty_record` reads the annotations of these records as text.
from __future__ import annotations

import typing as t

from ...module_utils._generation.entries import FileEntry
from ...module_utils._generation.history import Situation
from ...module_utils._generation.restored_state import HostsFileRequest, Retained
from ...module_utils._generation.store import WritableBy
from ...module_utils._generation.untested import UntestedOptions
from ...module_utils._observation.schema import LastChange
from ...module_utils._service.busy import HarmedWork, JobKind
from ...module_utils._service.operation import ServiceControl
from .._base._command import RequiredStep
from .._base._host import HostSummary
from .._base._node_plan import NodePlan
from .._base._request import StoredRequest
from .._base._settings import Settings
from .._base._task_results import RestartResult
from .._desired._operator_settings import Change
from .._desired._types import CheckoutArguments, LockArguments, PlannedInstallation
from .._diagnosis._activity import Activity
from .._diagnosis._types import DiagnosisSummary
from .._hosts_file._hosts_edit import Edits
from .._hosts_file._spelling import Correction
from .._topology._needed_voters import VOTERS_BESIDE_FIRST_LEADER
from ._job_types import JobAtRisk, TrainingRisk
from ._training_types import TrainingPlan
from ._types import Remaining, RemainingReason


class ProbePlan(t.TypedDict):
    """Which nodes a run probes, and for what."""

    # The nodes that the run may change.
    scope: list[str]
    # All members of the cluster.
    expected: list[str]
    # The nodes that watch the cluster for the whole window.
    watch: list[str]
    # The files whose digests are needed.
    files: list[str]
    # The addresses that every node tries.
    candidates: list[str]
    # The controller probes the public address of each node in the scope.
    public_addresses: dict[str, str | None]
    voters: list[str]
    # Voters that the run may not change. They still vote, so they are queried too.
    voters_outside: list[str]
    # Unmanaged members, which only other nodes can query, such as a Mac behind a router.
    heard: list[str]
    # The preferred leader and the one in `p2p_leader`, if they are outside the scope.
    leaders_outside: list[str]
    # The addresses of the nodes that the `askers` query over HTTP.
    others: dict[str, list[str]]
    askers: list[str]
    # The addresses of the nodes that may lead. Every node tries their ports.
    possible_leaders: dict[str, list[str]]
    in_maintenance: list[str]


class RunIdentity(t.TypedDict):
    id: str
    started: str
    user: str
    controller: str


class RunSetup(ProbePlan):
    """The result of the stage `begin`."""

    request: StoredRequest
    settings: Settings
    # Nodes that an earlier report saw less than `p2p_lost_after` ago.
    seen_lately: list[str]
    # The nodes that have been unreachable for longer than that, and since when.
    lost_long: dict[str, str]
    # The machines that SSH only tries briefly (`_vanished`).
    vanished: list[str]
    # What earlier checks have seen of the cluster's work.
    activity: Activity
    # For how long a diagnosis may copy models. Only the scheduled check does.
    copy_seconds: int
    run: RunIdentity


class RollbackTarget(t.TypedDict):
    """What a rollback restores on a node, and what to expect of the node afterwards."""

    generation: str
    # The generation that it leads to, and the oldest run that it undoes.
    expected: str | None
    run: str | None
    # Files that the running process has never read are rolled back without a restart.
    state: t.Literal["started", "restarted"]
    # Whether the node has to join, and whether there has to be an agreed leader.
    connected: bool
    leader_agreed: bool
    # The node's original startup configuration decides whether anything runs.
    as_before: bool
    # The original orchestrator still runs and has never read the files, as after `protect`. It is not restarted.
    files_only: bool
    # RingRift's orchestrator gets this hosts file instead of its own old copy.
    hosts_file: t.NotRequired[HostsFileRequest]
    # What stays as it is now, and the commit to which the checkout is moved.
    retain: t.NotRequired[list[Retained]]
    revision: t.NotRequired[str]
    # The leader's branch, if the node needs it to get work.
    branch: t.NotRequired[str]
    # The rollback removes the only thing that starts the orchestrator.
    loses_startup: t.NotRequired[bool]


class _NodeWork(t.TypedDict):
    # The generation with which the node should run. None if it stays without managed files.
    generation: str | None
    service: ServiceControl
    # The files of this generation. They are kept when paused watchdogs are resumed.
    leave: list[str]
    # What to do with the node's watchdogs.
    rivals: t.Literal["disable", "pause", None]
    # The command that starts the Tailscale daemon.
    overlay: list[str] | None
    # New files may stay on the node if it is not restarted.
    keeps_files: bool
    # The restart does not wait for results, and the work that only the leader's queue shows.
    urgent: bool
    assumed_jobs: list[JobKind]
    # What the operator changes. It is empty in a plain repair and in a rollback.
    changes: list[Change]
    state: t.Literal["started", "restarted"]
    reset_leader: bool
    # There are other orchestrators besides the service's.
    duplicates: bool
    # The node has a turn in the rolling restart.
    has_turn: bool
    stop_seconds: int | None
    # A watcher is started for the running orchestrator.
    protect: bool
    # The only reason for the restart is that the orchestrator did not respond.
    only_unresponsive: bool
    # An orchestrator ran before, so it has to run again after a rollback.
    ran: bool
    back: RollbackTarget | None


class NodeWork(_NodeWork, total=False):
    """The work on one node. Secrets appear only by name. The optional keys are present if files are written."""

    files: list[FileEntry]
    # When the operator's hosts file was last edited. It is missing if the node gets another text.
    hosts_file_modified: float
    secrets: list[str]
    # The names of the operator's secret variables.
    hidden: list[str]
    planned: NodePlan
    user: str
    # Warnings about the original startup settings that can't be kept.
    dropped: list[str]
    remove: list[str]
    # How many generations are kept.
    keep: int
    writable_by: WritableBy
    situation: Situation
    fetches: CheckoutArguments | None
    stale_locks: LockArguments | None
    untested: UntestedOptions | None


class ClusterSummary(t.TypedDict):
    """The members and the voters."""

    hosts: dict[str, HostSummary]
    voters: list[str]


class RelaySummary(t.TypedDict):
    # The relays of each client.
    assignments: dict[str, list[str]]


class PlanSummary(t.TypedDict):
    """What reports show of the plan."""

    relays: RelaySummary


class VotersPart(t.TypedDict):
    voters: list[str]
    # How many other voters must be alive when a voter stops. None means a quorum.
    voters_needed: int | None
    # The voters that are asked for leases and pauses.
    leased: list[str]
    # During a change of voters: the active list, the new voters, and the list in the hosts file. Otherwise empty.
    former_voters: list[str]
    newly_listed: list[str]
    listed_voters: list[str]
    endpoints: dict[str, list[str]]
    # The node that queries the others.
    asked: str | None
    # Voters that the run may not change could be the reason why there is no agreed leader.
    leader_outside_limit: bool


class WorkPart(t.TypedDict):
    # The nodes that the run changes.
    touched: list[str]
    # The same, or one node if only the hosts file is corrected.
    at_work: list[str]
    # The nodes that should be connected at the end.
    reachable: list[str]
    # The nodes that get files.
    configure: list[str]
    # The nodes that restart together, in order.
    waves: list[list[str]]
    # The run needs leases.
    lease: bool
    # The nodes on which an earlier run left watchdogs paused.
    left_paused: list[str]
    # The nodes whose evidence is saved first, because their repair destroys it.
    evidence: list[str]


class JobsPart(t.TypedDict):
    """What the restarts mean for the nodes' jobs (`_job_risks`)."""

    # For each node, the jobs that its restart would harm, apart from the self-play that `keep_trainings` gives up.
    jobs: dict[str, str]
    # The nodes on which a restart would harm only self-play.
    selfplay: list[str]
    # The jobs for which the run waits up to `job_wait` seconds, and then skips their node.
    later: dict[str, list[HarmedWork]]
    job_wait: float
    # The nodes that claim no new work until their restart.
    cordon: list[str]
    # The results that the run does not wait for, and may lose.
    at_risk: dict[str, list[JobAtRisk]]
    training_risk: TrainingRisk


class HostsFilePart(t.TypedDict):
    """The corrections of the hosts file."""

    # The new value of each key of each host. None removes the key.
    edits: Edits
    # Misspelt names, and what they are corrected to.
    misspelt: list[Correction]
    # The new value of `p2p_voters`, or None to keep it.
    listed: list[str] | None
    # The new value of `preferred_leader`, or None to keep it.
    preferred_leader: str | None


class LeaderPart(t.TypedDict):
    """Who should lead after the run, and whether the run can achieve that."""

    # The preferred or new leader of RingRift's orchestrator, if it runs or the run can start it.
    leader: str | None
    # The same, if it has to be restarted to take over.
    successor: str | None
    # Until the last restart, there may be two leaders or none.
    moves_leader: bool
    # The cluster only gets one leader if these nodes are restarted.
    leader_needs: list[str]
    # Problems with quorum or the leader for which the run has no step. It does not wait for them to go away.
    unsolvable_problems: list[str]


class Handover(t.TypedDict):
    """A move of leadership from the nodes that lead now to the `leader` of the run plan."""

    former: list[str]
    # The hosts file of the node that has restarted first, if it has to be reverted. None in a rollback, which reverts
    # no node.
    hosts_file: HostsFileRequest | None


class MacHandover(t.TypedDict):
    """The place of the controller's own restart among the waves, if a change of leader or a quorum needs it there."""

    name: str
    # The node after whose wave the Mac restarts: the new leader, or else one of `awaited`. Without one, the Mac
    # restarts before all nodes.
    after: str | None
    # The nodes that have to restart before the Mac takes over: stopped voters, and the leaders that step down.
    awaited: list[str]
    # The leader that the Mac follows until its turn, because that one steps down first.
    follows: t.NotRequired[str]
    is_stopped: t.NotRequired[bool]


class Housekeeping(t.TypedDict, total=False):
    """Changes to a node that are not repairs."""

    # The reason for the maintenance.
    begin_maintenance: str
    end_maintenance: bool
    # The staged generation to discard.
    discard: str


class NodeCode(t.TypedDict):
    """A node's checked-out commit, and its own record of the last run that has changed it."""

    revision: str | None
    last_change: LastChange | None


class TrialPart(t.TypedDict, total=False):
    """What the nodes that already have a commit mean for an update (`_commit_trial`)."""

    # The nodes that don't get it in this run, and the voters that only get it if a worker does first.
    held: dict[str, Remaining]
    after_worker: list[str]
    # The nodes outside the limit that are not known to have it.
    others: list[str]
    # The code of the nodes outside the limit. Only the first check queries them, and the undo needs it at the end.
    outside: dict[str, NodeCode]


class UpdatePart(t.TypedDict):
    """What an update has found before its first change (`_update_check`)."""

    # The nodes that keep their commit, because another service runs it.
    kept: list[str]
    # The machines without which it changes nothing. The Mac's own check adds its obstacles later.
    required: list[str]
    obstacles: list[str]
    # It brings today's RingRift to nodes that have the earlier one.
    is_upgrade: bool
    # For each machine that lacks packages, the command that installs them.
    installs: dict[str, str]
    # What the operator should know beforehand, as lines of the plan.
    lines: list[str]
    # The step that brings back the voters without which the leader can't restart.
    voters_step: t.NotRequired[RequiredStep]


class MacObstacle(t.TypedDict):
    """Why a run does not restart a Mac."""

    reason: RemainingReason
    detail: str
    # What the operator can do about it. It is None if the other nodes come first.
    step: RequiredStep | None


class HostsSource(t.TypedDict):
    """The cluster's hosts file. It is the operator's own unless a voter, the `node`, has a newer one."""

    node: str | None
    path: str
    digest: str
    modified: float


class MacPlan(t.TypedDict):
    """What a task does on a Mac (`_mac_plan`)."""

    # Why it has to restart. This is empty if it need not.
    reason: str
    obstacle: MacObstacle | None
    pid: int | None
    port: int
    endpoints: dict[str, list[str]]
    # Who should lead, and whether the Mac led at the check.
    leader: str | None
    led: bool
    # The node from which it takes over, or for which it steps down.
    hands_over: str | None
    # In an update: the nodes' commit, the revision that the operator has requested, and the checkout's commit.
    commit: str | None
    revision: str
    head: str | None
    hosts_source: HostsSource
    autostart: bool | None
    # As leader, it needs the coordinator's variable even if the hosts file prefers it.
    needs_variable: bool
    # In an update: the checkout's other programs that still run its earlier code.
    outdated_programs: list[str]
    # In an update: the command that installs the packages which it lacks, or an empty string.
    install: str


class MacStart(t.TypedDict):
    """The first start of the leader, if it is the Mac that is the controller."""

    name: str
    port: int
    # These are for its agent, unless it has one.
    has_agent: bool
    folder: str
    python: str
    token_file: str | None
    peers: list[str]


class Founding(t.TypedDict):
    """What the controller does before the nodes of a new cluster start."""

    new_token_file: str | None
    mac: MacStart | None


class ModelFetch(t.TypedDict):
    """The missing models that a run copies to the leader's machine."""

    leader: str
    port: int
    # The leader's `ai-service`. It is None for a Mac, which only knows that itself.
    folder: str | None
    # Why the run can't write to a managed leader. It is empty otherwise.
    obstacle: str
    # For each node, the date of each model by its path.
    models: dict[str, dict[str, float]]


class OptionalPart(t.TypedDict, total=False):
    model_fetch: ModelFetch | None
    trainings: TrainingPlan
    # The nodes whose orchestrators start no self-play, because a training has the GPU.
    reserved_nodes: list[str]
    macs: dict[str, MacPlan]
    # The `orchestrator_autostart` and the `orchestrator_requirements_files` for a Mac.
    autostart: bool | None
    requirements: list[str]
    # The empty machines that get RingRift after the repairs (`_second_pass`).
    installations: dict[str, PlannedInstallation]
    # The arguments of `orchestrator_checkout` for each node that needs another environment before an update begins.
    builds: dict[str, dict[str, object]]
    founding: Founding
    # In a new cluster's second pass, the Mac starts between the preparation and the first wave.
    mac_start: MacStart
    # No managed node has ever started.
    is_new_cluster: bool
    # The file on the controller that has the token, for nodes without `orchestrator_cluster_token`.
    token_file: str
    # The run adds a machine or corrects which work a node gets, which the leader only learns at its start.
    changes_workers: bool
    trial: TrialPart
    update: UpdatePart
    # The branch on which an update or a rollback leaves the nodes, if the leader has to be on the same one.
    branch: str
    housekeeping: dict[str, Housekeeping]
    # Why the run does nothing: a change of voters or of the leader is refused, or its saved plan is outdated.
    refusals: list[str]
    moved: list[str]
    # The hosts file has a new voter list that is built from survivors.
    recovering: bool
    # In a rollback, the backup of the hosts file to restore.
    hosts_backup: str
    # In a rollback: the run that it undoes, and the hosts file that each node gets at its end.
    undoes: str
    hosts_copies: dict[str, HostsFileRequest]
    # In a rollback, each node gets the watchdogs back that this run and later ones have disabled.
    watchdogs_since: dict[str, str]
    handover: Handover
    mac_handover: MacHandover
    # The voters that only stop while a quorum of others is up, whatever `voters_needed` is.
    planned_voters: list[str]
    # The node that takes over while none leads. With one other voter up, it may stop.
    first_leader: str | None
    # The `preferred_leader` that the operator's file keeps until the new leader has taken over.
    former_preference: str | None
    # The path of the hosts file on each node that gets the operator's file at the end.
    hosts_paths: dict[str, str]
    # RingRift's nodes still report a leader that is not connected, so it need not restart last.
    leader_is_missing: bool
    # The commit to which each node's checkout is to be updated. It is empty if no node could resolve the revision.
    commits: dict[str, str]
    # Why nodes that have other work, and so are not skipped, don't get the keeper.
    unprotectable: dict[str, list[str]]
    # In a set-up: the operator keeps the remote healers, and the nodes whose new files switch them off.
    keeps_healers: bool
    # The switches of Raft and SWIM, if these stay on.
    kept_engines: list[str]
    without_healers: list[str]
    # The nodes that a rollback would make a second leader, each with the edit that prevents that.
    second_leaders: dict[str, str]
    # What the operator has to do about a refusal. It is None if no single step resolves it.
    required_step: RequiredStep | None
    # At the end of a run, the final check lacks something that the run has just seen.
    look_again: bool
    # The nodes that tags have selected.
    selected: list[str]
    # The action `judge` adds whether and why it failed, and the plan as lines of text.
    failed: bool
    # The evaluation has failed because of the request or the hosts file, and not because of a bug.
    is_invalid: bool
    msg: str
    plan_lines: list[str]
    # The estimate for all that follows the waves.
    closing_seconds: float


class DescriptionPart(t.TypedDict):
    # The digest of the hosts file.
    digest: str
    cluster: ClusterSummary
    plan: PlanSummary


class RequiredPart(VotersPart, WorkPart, LeaderPart, DescriptionPart):  # pylint: disable=duplicate-bases
    # There is no quorum or no agreed leader.
    is_degraded: bool
    # There is something to do.
    act: bool
    # The voters have quorum, even if SSH doesn't reach enough of them.
    has_quorum: bool
    soak_seconds: float
    # The generation of each node whose new firewall is confirmed.
    confirmed_firewalls: dict[str, str]
    # For each skipped node, the reasons.
    refused: dict[str, list[str]]
    nodes: dict[str, NodeWork]
    # Whether there has to be an agreed leader after each restart.
    expects_leader: bool


# pylint takes the bases of all TypedDicts for the same class.
class RunPlan(RequiredPart, JobsPart, HostsFilePart, OptionalPart):  # pylint: disable=duplicate-bases
    """The result of evaluating the whole cluster: the findings, and the work that a run does about them."""

    before: DiagnosisSummary


class RestartRecord(t.TypedDict):
    node: str
    wave: int
    # The result of `orchestrator_service`.
    result: RestartResult
    # When the node was stopped, or started if it did not run.
    began: float
    rolled_back: bool


def former_leaders(run_plan: RunPlan) -> list[str]:
    """Return the leaders that step down for a new one."""
    return run_plan["handover"]["former"] if "handover" in run_plan else []


def nodes_before_mac(run_plan: RunPlan) -> list[str]:
    """Return the nodes that have to restart before the Mac restarts as the new leader."""
    return run_plan["mac_handover"]["awaited"] if "mac_handover" in run_plan else []


def leader_before_mac(run_plan: RunPlan) -> str | None:
    """Return the leader that steps down right before the Mac takes over, and that leads again if the Mac fails."""
    awaited = nodes_before_mac(run_plan)
    return awaited[-1] if awaited and awaited[-1] in former_leaders(run_plan) else None


def first_followed_by_mac(run_plan: RunPlan) -> str | None:
    """Return the leader that a stopped Mac starts to follow. That start proves that it works, and adds its vote."""
    handover = run_plan.get("mac_handover")
    return handover["follows"] if handover and handover.get("is_stopped") else None


def voters_needed(run_plan: RunPlan, name: str) -> int | None:
    """Return how many other voters must be alive when this one stops. None means a quorum."""
    if name == run_plan.get("first_leader"):
        return VOTERS_BESIDE_FIRST_LEADER
    return None if name in run_plan.get("planned_voters", ()) else run_plan["voters_needed"]


def keeps_planned_order(run_plan: RunPlan) -> bool:
    """Return whether the leader keeps its place among the waves, because it is being replaced or is missing."""
    return "handover" in run_plan or "leader_is_missing" in run_plan


def skipped_at_once(run_plan: RunPlan) -> t.Collection[str]:
    """Return the nodes that the run expects to skip without waiting for their jobs."""
    return () if run_plan["job_wait"] else run_plan["later"].keys()


def canaries(run_plan: RunPlan) -> list[str]:
    """Return the nodes that must run new code or settings for `p2p_soak`: the first one, and the first voter."""
    nodes = run_plan["nodes"]
    changed = [name for wave in run_plan["waves"] for name in wave if name in nodes and nodes[name]["changes"]]
    changed = [name for name in changed if name not in skipped_at_once(run_plan)]
    return list(dict.fromkeys([*changed[:1], *[name for name in changed if name in run_plan["voters"]][:1]]))
