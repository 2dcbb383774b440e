# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The content of `report.json` and `plan.json`. `make docs` writes their JSON schemas from these types and texts."""

import typing as t

from ...module_utils._node.changes import KindOfChange
from ...module_utils._observation.schema import ProbeName
from .._base._changes import RunInfo
from .._base._command import RequiredStep
from .._base._request import StoredRequest
from .._base._tasks import Goal, Playbook
from .._diagnosis._activity import Activity
from .._diagnosis._types import GpuCount, NodeVitals
from .._facts._status import HealthStatus
from .._facts._training_record import TrainingRecord
from .._findings._catalogue import Code, Severity
from .._findings._findings import BasicFinding, ReportedStall
from ._job_types import HarmedJob, JobAtRisk, ReportedJobs, ResultKind, TrainingRisk

REPORT_SCHEMA = 2
PLAN_SCHEMA = 2

Amount = t.Annotated[float, {"minimum": 0}]
# Other releases have other probes.
Probes = t.Annotated[list[ProbeName], {"items": {"type": "string"}}]


class Mute(t.TypedDict):
    until: str
    reason: str


class ReportedFinding(BasicFinding):
    """A finding with its history."""

    first_seen: str
    count: t.Annotated[int, "in how many runs it was seen"]
    new: t.Annotated[bool, "it was absent in the previous check"]
    muted: t.NotRequired[Mute]
    mute_ended: t.NotRequired[t.Annotated[str, "why a mute no longer applies"]]


class QuorumSummary(t.TypedDict):
    voters: int
    alive: int
    majority: int
    ok: t.Annotated[bool, "quorum is confirmed; `status` distinguishes a lost quorum from an unknown one"]
    status: t.NotRequired[HealthStatus]


class NodeSummary(t.TypedDict):
    connected: t.Annotated[bool, "confirmed; `status` distinguishes a disconnected node from an unknown one"]
    status: t.NotRequired[HealthStatus]
    findings: list[Code]
    acts_as_leader: t.NotRequired[bool]
    responds: t.NotRequired[t.Annotated[bool, "it was not checked, but its orchestrator has responded to a node"]]
    voter: t.NotRequired[bool]
    vitals: t.NotRequired[t.Annotated[NodeVitals, "missing: the node was not checked"]]
    unsaved: t.NotRequired[t.Annotated[list[str], "its work folders that are not saved, also if it was not checked"]]
    failed_probes: t.NotRequired[t.Annotated[Probes, "probes without a result; missing: the node was not checked"]]
    protected: t.NotRequired[t.Annotated[bool, "it recovers from a crash and a hang by itself; missing: unknown"]]
    under_keeper: t.NotRequired[t.Annotated[bool, "the keeper runs its orchestrator, so trainings survive a crash"]]
    keeps_jobs: t.NotRequired[t.Annotated[bool, "the keeper holds the jobs during a restart"]]
    embedded: t.NotRequired[t.Annotated[bool, "before 2.0.0"]]
    gpus: t.NotRequired[t.Annotated[GpuCount, "missing: it has none, or nothing is known"]]
    not_seen_working: t.NotRequired[t.Annotated[bool, "its GPUs are idle while work waits, and were not seen working"]]


class ClusterSnapshot(t.TypedDict):
    """The state of a cluster at one time."""

    expected: int
    connected: int
    unknown: t.NotRequired[t.Annotated[list[str], "the expected nodes whose status is unknown"]]
    evaluated: t.NotRequired[t.Annotated[bool, "false: an error prevented the evaluation"]]
    has_cluster: t.NotRequired[t.Annotated[bool, "false: the machines only train, so quorum and leader count as met"]]
    has_queue: t.NotRequired[t.Annotated[bool, "the leader's work queue could be read"]]
    trainings: t.NotRequired[list[TrainingRecord]]
    leader: str | None
    leader_agreed: bool
    quorum: QuorumSummary
    tolerance: t.Annotated[int, "how many more voters the cluster can lose"]
    nodes: dict[str, NodeSummary]
    findings: list[ReportedFinding]


SetupStep = t.Literal["chat", "schedule", "saving"]
RemainingReason = t.Literal["jobs", "held", "training", "maintenance", "skipped", "unknown", "failed"]


class Remaining(t.TypedDict):
    """Why a request is not fulfilled on a node."""

    reason: t.Annotated[RemainingReason, "held: a voter waits for a worker's soak; training: for an iteration"]
    detail: str


class Progress(t.TypedDict):
    """How far a request is fulfilled, according to the last check of the nodes."""

    goals: t.Annotated[list[Goal], "what was asked for besides a repair"]
    nodes: t.Annotated[list[str], "the nodes that the request is about"]
    remaining: dict[str, Remaining]
    commit: t.NotRequired[t.Annotated[str, "the commit to which an update leads"]]
    others: t.NotRequired[t.Annotated[list[str], "the nodes outside the limit that are not known to run it"]]
    kept: t.NotRequired[t.Annotated[list[str], "the nodes that keep their commit, because a training service runs it"]]
    trainings: t.NotRequired[t.Annotated[list[str], "the nodes that only remain because of a declared training"]]
    version: t.NotRequired[t.Annotated[str, "the version text of a new cluster's leader"]]


class PreviousCode(t.TypedDict):
    """The code before an update. A rollback can't restore it, because other changes lie between the update's runs."""

    commit: str
    nodes: t.Annotated[list[str], "the nodes that have run it; empty: all"]


class TrainingChange(t.TypedDict):
    """What a run without a cluster has done to a declared training."""

    name: str
    is_edit: t.Annotated[bool, "it has followed an edit of the entry; otherwise it is an update"]
    former_commit: str
    commit: str


class WaitedNode(t.TypedDict):
    free_after: t.Annotated[int | None, "the seconds until its jobs had ended; null: they had not"]


class OpenTask(t.TypedDict):
    """A task that is not fulfilled on some nodes."""

    run: t.Annotated[str, "the last run that has worked on it"]
    started: str
    request: t.Annotated[StoredRequest, "what finishes it"]
    nodes: t.Annotated[list[str], "the nodes that remain"]
    commit: t.Annotated[str, "the commit that an update brings or a rollback takes away; empty: unknown"]
    secret_options: t.Annotated[list[str], "the secret settings after -e, which `request` omits"]


class _RequestBefore2(t.TypedDict):
    """Reports before 2.0.0 have these keys instead of `request`."""

    task: t.NotRequired[t.Annotated[Playbook, "before 2.0.0"]]
    protects: t.NotRequired[t.Annotated[bool, "before 2.0.0"]]
    recovers: t.NotRequired[t.Annotated[bool, "before 2.0.0"]]
    rotates: t.NotRequired[t.Annotated[bool, "before 2.0.0"]]
    survivors: t.NotRequired[t.Annotated[str, "before 2.0.0"]]
    gone: t.NotRequired[t.Annotated[str, "before 2.0.0"]]
    leader: t.NotRequired[t.Annotated[str, "before 2.0.0"]]
    options: t.NotRequired[t.Annotated[list[str], "before 2.0.0"]]
    tag_options: t.NotRequired[t.Annotated[list[str], "before 2.0.0"]]


class ReportedRun(RunInfo, _RequestBefore2):
    request: t.NotRequired[StoredRequest]
    rollback: bool
    diagnose_only: bool
    plan: t.NotRequired[t.Annotated[str, "path of plan.json"]]
    plan_moved: t.NotRequired[t.Annotated[bool, "it would have done more than its saved plan"]]
    refused: t.NotRequired[t.Annotated[bool, "the run can work on none of the nodes that need it; `problems` says why"]]
    other_run: t.NotRequired[t.Annotated[str, "the other run that held the leases and blocked this one"]]
    given: t.NotRequired[t.Annotated[str, "the options -i and -e @FILE"]]
    secret_options: t.NotRequired[t.Annotated[list[str], "the secret settings after -e, which `request` omits"]]
    busy: t.NotRequired[t.Annotated[str, "the value of `p2p_busy`"]]
    selfplay: t.NotRequired[t.Annotated[list[str], "the nodes on which a restart would kill only self-play"]]
    hosts_file: t.NotRequired[t.Annotated[dict[str, str] | None, "its backup and its digest, for a rollback"]]
    lasting: t.NotRequired[t.Annotated[list[str], "the nodes with changes that a rollback would undo"]]
    written: t.NotRequired[t.Annotated[list[str], "the nodes that got new files, even if they were reverted"]]
    kind: t.NotRequired[t.Annotated[str, "what it was for, such as `repair` or `update`"]]
    unfinished: t.NotRequired[t.Annotated[list[str], "other runs that were killed or are still running"]]
    playbook_folder: t.NotRequired[t.Annotated[str, "the folder of the playbook, if its path was typed"]]
    stored_busy: t.NotRequired[t.Annotated[str, "the value of `p2p_busy`, if a file sets it"]]
    progress: t.NotRequired[Progress]
    open_tasks: t.NotRequired[t.Annotated[list[OpenTask], "the unfinished tasks after this run, the newest first"]]
    failed: t.NotRequired[t.Annotated[bool, "a step has failed; a skipped node is no failure"]]
    refusal: t.NotRequired[t.Annotated[list[str], "why the whole run was refused before it changed anything"]]
    first_run: t.NotRequired[t.Annotated[str, "the first run of an update that has taken several"]]
    previous_code: t.NotRequired[PreviousCode]
    continues: t.NotRequired[t.Annotated[str, "the run whose wait for jobs has started this one"]]
    waited: t.NotRequired[t.Annotated[dict[str, WaitedNode], "after such a wait, the nodes that it was for"]]
    wait_stopped: t.NotRequired[t.Annotated[bool, "that wait has ended early; `stopped` says why"]]
    notes: t.NotRequired[t.Annotated[list[str], "what else the operator should know about the result"]]
    subject: t.NotRequired[t.Annotated[str, "what the result calls a repair that has worked on trainings"]]
    training_changes: t.NotRequired[list[TrainingChange]]
    has_schedule: t.NotRequired[t.Annotated[bool, "a scheduled check will save the loops that are not saved"]]
    setup_step: t.NotRequired[t.Annotated[SetupStep, "after `setup`, the next step of the set-up"]]
    undoes: t.NotRequired[t.Annotated[str, "the run that a rollback undoes"]]
    required_step: t.NotRequired[t.Annotated[RequiredStep | list[str] | None, "a list before 3.0.0"]]


class ReportedRestart(t.TypedDict):
    node: str
    wave: int
    act: t.Literal["started", "restarted"]
    outcome: t.Literal["done", "failed", "rolled back", "left"]
    reason: str
    began: t.Annotated[float | None, "epoch seconds"]
    seconds: float | None
    joined_after: t.Annotated[float | None, "seconds until another voter saw it again"]
    leader: str | None
    alive: t.Annotated[int | None, "voters that were alive without it before the stop"]
    majority: int | None


class SavedEvidence(t.TypedDict):
    file: t.Annotated[str | None, "relative to the report's folder; null: nothing could be saved"]
    bytes: int
    missing: t.Annotated[list[str], "what could not be collected, and why"]


class MappedNode(t.TypedDict):
    provider: str | None
    voter: bool
    relay: bool
    relays: list[str]
    nat: bool
    overlay: bool


class ClusterMap(t.TypedDict):
    nodes: dict[str, MappedNode]
    reach: t.Annotated[
        dict[str, dict[str, float | None]], "observer: node: response time in milliseconds; null: no response"
    ]


class TrendPoint(t.TypedDict):
    """One run in the trend."""

    id: str
    started: str
    connected: int
    expected: int
    findings: int
    changed: int
    reached: bool


class MutedAt(t.TypedDict):
    until: str
    # A mute ends when the finding gets worse than it was then.
    severity: Severity


class FindingRecord(t.TypedDict):
    """The history of one finding across runs."""

    first_seen: str
    last_seen: str
    count: int
    present: bool
    since: t.NotRequired[t.Annotated[str, "when it last reappeared"]]
    muted: t.NotRequired[MutedAt]
    severe: t.NotRequired[t.Annotated[bool, "it was critical or high, and not muted, when it was last seen"]]


NodeState = t.Literal["working", "idle", "cut_off", "down", "unknown"]


class NodeAtCheck(t.TypedDict):
    """What a check has seen of a node."""

    state: t.Annotated[NodeState, "idle: a GPU does no useful work; cut_off: it runs, but sends no heartbeats"]
    cause: str | None
    gpus: t.Annotated[int | None, "null: the check could not count them"]
    working: t.Annotated[int, "how many of them did useful work"]


class ProblemAtCheck(t.TypedDict):
    """What a check has seen of a severe or medium finding that is not muted."""

    status: t.Annotated[t.Literal["severe", "medium", "unverified"], "unverified: neither found nor seen to be gone"]
    checks_needed: t.Annotated[int, "after how many checks in a row it counts as lasting"]
    is_symptom: t.Annotated[bool, "another severe finding explains it"]
    evidence: t.Annotated[str, "its first line, from the last check that has found it"]
    stall: ReportedStall | None


class PastCheck(t.TypedDict):
    """One check of the whole cluster."""

    time: t.Annotated[float, "epoch seconds"]
    down: t.Annotated[list[str], "the first of the nodes that were not connected"]
    down_count: int
    had_leader: bool
    causes: t.Annotated[list[str], "why nodes were not connected, as codes or in words, or `no node was reached`"]
    nodes: t.NotRequired[t.Annotated[dict[str, NodeAtCheck | None], "the changes since the last check; null: removed"]]
    problems: t.NotRequired[t.Annotated[dict[str, ProblemAtCheck | None], "the same, by their cause and their node"]]
    follows_work: t.NotRequired[t.Annotated[bool, "it has verified the work of a run"]]


class FindingHistory(t.TypedDict):
    runs: list[TrendPoint]
    findings: dict[str, FindingRecord]
    activity: t.NotRequired[Activity]
    checks: t.NotRequired[t.Annotated[list[PastCheck], "those of the last seven days"]]
    checks_format: t.NotRequired[t.Annotated[int, "missing: 1, in which checks lack `nodes` and `problems`"]]
    repeats: t.NotRequired[t.Annotated[list[str], "the checks without news, whose reports are deleted after a day"]]


class ReportedWork(ReportedJobs):
    configure: list[str]
    restart: list[str]
    down: list[str]
    jobs: t.NotRequired[t.Annotated[dict[str, str], "node: the jobs that its restart would harm"]]


Verdict = t.Literal["healthy", "degraded", "partial", "unknown"]
# A node is outside the limit, can't be reached, is in maintenance, or has no orchestrator that runs can check.
UncheckedReason = t.Literal["limit", "no_access", "maintenance", "skipped"]


class Coverage(t.TypedDict):
    """What a check has seen of the cluster."""

    complete: t.Annotated[bool, "`unchecked`, `partly_checked`, `unconfirmed` and `not_seen_working` are empty"]
    nodes: t.Annotated[int, "all members, including those in maintenance"]
    unchecked: dict[str, UncheckedReason]
    partly_checked: t.Annotated[list[str], "the nodes on which a probe gave no result"]
    unconfirmed: t.Annotated[
        dict[str, str], "severe findings of earlier checks that were not seen to end, and when they were last seen"
    ]
    not_seen_working: t.Annotated[
        list[str], "the nodes whose GPUs are idle while work waits, and were not seen working"
    ]
    gaps: t.Annotated[list[list[float]], "the periods without a check that ended in the last 24 hours; epoch seconds"]


class ReportedNextStep(t.TypedDict):
    why: str
    command: t.Annotated[str | None, "null: no command helps"]
    changes: t.Annotated[bool, "false: the command is known to change nothing"]


ResultStatus = t.Literal["done", "unfinished", "failed", "refused", "preview", "checked"]


class Result(t.TypedDict):
    """Whether the run has fulfilled its request. `run.progress` has the nodes."""

    status: t.Annotated[ResultStatus, "unfinished: nothing has failed, but some work remains; checked: a diagnosis"]
    summary: t.Annotated[str, "the same in words; empty after a diagnosis"]


class Report(t.TypedDict):
    """The content of `report.json`."""

    schema: t.Annotated[int, {"const": REPORT_SCHEMA}]
    run: ReportedRun
    before: ClusterSnapshot
    after: ClusterSnapshot
    verified: t.Annotated[bool, "the cluster was checked again; otherwise `after` equals `before`"]
    observed: t.Annotated[list[str], "the nodes that the run checked"]
    work: ReportedWork
    changes: t.Annotated[dict[str, list[str]], "node or `controller`: what was done, or would be in check mode"]
    change_kinds: t.NotRequired[t.Annotated[dict[str, list[KindOfChange]], "the kind of each entry of `changes`"]]
    restarts: list[ReportedRestart]
    evidence: t.Annotated[dict[str, SavedEvidence], "node: what its repair would have destroyed"]
    cluster: ClusterMap
    reached: t.Annotated[bool, "the run reached its goal"]
    stopped: t.Annotated[list[str], "what stopped the run early"]
    problems: t.Annotated[list[str], "why the goal was not reached"]
    history: FindingHistory
    verdict: t.NotRequired[
        t.Annotated[Verdict, "degraded: a problem was found; partial: none was, but not everything was checked"]
    ]
    headline: t.NotRequired[t.Annotated[list[str], "the verdict in words"]]
    coverage: t.NotRequired[Coverage]
    next: t.NotRequired[ReportedNextStep]
    result: t.NotRequired[Result]


class PlannedReason(t.TypedDict):
    """A finding that is the reason for the work on a node."""

    code: Code
    severity: Severity
    summary: str


class PlannedNode(t.TypedDict):
    does: list[str]
    why: list[PlannedReason]
    wave: int | None
    jobs: t.Annotated[str | None, "its jobs, if it would be restarted"]


class PlannedWave(t.TypedDict):
    """Nodes that restart together."""

    nodes: list[str]
    act: t.Literal["start", "restart"]
    voters: t.Annotated[list[str], "those of the nodes that are voters"]
    alive: t.Annotated[int, "voters that are alive while the wave's nodes are down"]
    tolerance: t.Annotated[int, "how many more voters the cluster can lose during the wave"]
    seconds: Amount


class PlannedTime(t.TypedDict):
    seconds: Amount
    basis: t.Literal["measured", "settings"]
    restarts: t.Annotated[int, "how many restarts were measured"]
    jobs: t.Annotated[Amount, "seconds that waiting for jobs may take beyond that"]


class PlannedQuorum(t.TypedDict):
    count: int
    alive: int
    majority: int
    tolerance: int


class PlannedModels(t.TypedDict):
    """The missing models that would be copied to the leader's machine."""

    leader: str
    paths: t.Annotated[dict[str, list[str]], "node: its model files"]


class Preconditions(t.TypedDict):
    """What the operator agrees to with a plan."""

    restarts: t.Annotated[list[str], "the nodes that may be started or restarted"]
    commits: t.Annotated[dict[str, str], "node: the commit or release that it gets, or that its restart loads"]
    edits: t.Annotated[list[str], "the edits of the hosts file"]
    losses: t.Annotated[list[ResultKind], "what may be lost; unknown: unchecked jobs; new: any job that starts later"]
    trainings: t.NotRequired[t.Annotated[list[str], "where each declared training may be started or stopped"]]


class SavedPlan(t.TypedDict):
    """The content of `plan.json`."""

    schema: t.Annotated[int, {"const": PLAN_SCHEMA}]
    id: t.Annotated[str, "the run that made it"]
    made: str
    digest: t.Annotated[str, "of all other keys, to detect a modified plan"]
    scope: t.Annotated[list[str], "the nodes that it may change"]
    nodes: t.Annotated[dict[str, PlannedNode], "what would be done to which node, and the findings that are the reason"]
    hosts_file: t.Annotated[list[str], "what would be corrected in it"]
    models: PlannedModels | None
    left: t.Annotated[dict[str, list[str]], "the skipped nodes, and why"]
    waves: list[PlannedWave]
    voters: PlannedQuorum
    time: PlannedTime
    busy: t.Annotated[t.Literal["wait", "keep_trainings", "leave", "restart"], "what to do with a node that runs jobs"]
    later: t.NotRequired[t.Annotated[dict[str, list[HarmedJob]], "node: the jobs that delay its restart"]]
    at_risk: t.NotRequired[t.Annotated[dict[str, list[JobAtRisk]], "node: the results that the run may lose"]]
    training_risk: t.NotRequired[t.Annotated[TrainingRisk, "if_started: only for a training that starts later"]]
    premises: t.Annotated[Preconditions, "a run with this plan does nothing if it would do more than this"]


class HostsFileBackup(t.TypedDict):
    """The backup of the hosts file from before a run, and the digest of the file after it."""

    backup: str
    digest: str


# An earlier `report.json`. Any release may have written it, so its readers must treat all keys as optional.
EarlierReport = Report
