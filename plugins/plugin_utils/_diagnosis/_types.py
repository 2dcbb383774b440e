# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of a diagnosis, and of its inputs other than the cluster, its plan and the observations."""

import typing as t

from ...module_utils._cluster.view import ClusterState, StabilityResult, StateSummary
from ...module_utils._observation.schema import ProbeName
from .._base._changes import TaskFailure
from .._desired import _firewall
from .._desired import _types as _desired
from .._facts._facts import Views
from .._facts._progress import LoopProgress
from .._facts._status import HealthStatus
from .._facts._training_record import TrainingRecord, Trainings
from .._findings._catalogue import Code
from .._findings._findings import Finding
from ._activity import Activity
from ._controller_tailscale import ControllerTailscale
from ._leader_log import LocalLog


class NodeTarget(_desired.DesiredFiles):
    """The desired state of a node."""

    # Settings that the operator requested and the node does not have yet. They justify a restart.
    asked: list[str]
    # Whether new files can be written while the old process runs, because every startup method would use them.
    keeps_files: bool


class DiagnosisContext(t.NamedTuple):
    """The inputs of a diagnosis other than the observations. Reasons are sentences for the operator."""

    # The nodes that this run may change. None means all.
    scope: t.Collection[str] | None = None
    targets: t.Mapping[str, NodeTarget] = {}
    unreachable: t.Mapping[str, TaskFailure] = {}
    # {node: why its response is not a valid observation}
    invalid: t.Mapping[str, str] = {}
    # {node: since when it has been unreachable}, for nodes that have been unreachable for a long time.
    lost_long: t.Mapping[str, str] = {}
    # The views of voters outside the scope.
    views: Views = {}
    # The result of a second check of who leads, if there was one.
    leaders: StabilityResult | None = None
    disable_rivals: t.Container[str | None] = ()
    reset_leader: bool = False
    token_given: bool = False
    # The nodes among `invalid` that have exceeded the time limit.
    timed_out: t.Collection[str] = ()
    # {node: why its firewall is not active}
    unfiltered: t.Mapping[str, _firewall.InactiveFirewall | None] = {}
    # {node: why it is in maintenance}
    maintenance: t.Mapping[str, str] = {}
    # The finding of each node without an orchestrator.
    not_installed: t.Mapping[str, Finding] = {}
    # The machines that get no orchestrator, because they are only for declared trainings.
    only_trains: t.Collection[str] = ()
    # The records of the declared trainings, and what their plan has found.
    trainings: Trainings = Trainings()
    training_findings: t.Sequence[Finding] = ()
    # The operator's clone has uncommitted changes to RingRift's training loop.
    has_edited_loop: bool = False
    # Another run of this controller is at work, and may be about to start a training.
    has_other_run: bool = False
    # Without a cluster, every machine only trains.
    has_cluster: bool = True
    # No cluster can exist until the new machines have been installed.
    awaits_peers: bool = False
    # HOSTS_FILE_OLDER, if the voters have a newer hosts file.
    older_hosts_file: t.Sequence[Finding] = ()
    # The digest of the hosts file on disk, without this run's edits.
    saved_digest: str = ""
    saved_at: float = 0.0
    # {node that runs skip: the finding with the reason}
    left_alone: t.Mapping[str, Finding] = {}
    # At the end of a run: {node: why it could not be started}, and {node: the jobs for which it was skipped}.
    not_started: t.Mapping[str, str] = {}
    busy: t.Mapping[str, str] = {}
    # Why runs are paused, and why this one does nothing.
    paused: t.Sequence[str] = ()
    refused: t.Sequence[str] = ()
    # The unprotected nodes that only a restart can protect.
    protected_by_restart: t.Container[str] = ()
    # What earlier checks have seen of the cluster's work.
    activity: Activity | None = None
    # For how many seconds an update or a rollback has been running.
    update_age: float | None = None
    # {node: its `orchestrator_autostart`}
    autostart: t.Mapping[str, bool | None] = {}
    # The logs of the orchestrators that run on the controller.
    local_logs: t.Mapping[str, LocalLog] = {}
    tailscale: ControllerTailscale = ControllerTailscale()
    # The ports that a set-up would close on each node.
    closable_ports: t.Mapping[str, set[int]] = {}
    # {node: the public address at which the controller could send it commands without a token}
    open_ports: t.Mapping[str, str] = {}


class RequiredWork(t.TypedDict):
    """The nodes that a run should work on."""

    configure: list[str]
    restart: list[str]
    # The nodes in `restart` that run no orchestrator.
    down: list[str]
    # The nodes that must restart although their configuration does not change.
    forced: list[str]


class GpuCount(t.TypedDict):
    """The GPUs of a node, or of several."""

    total: int
    ready: t.Annotated[int, "those that can work"]
    without_job: t.Annotated[int, "those of them that have nothing to do"]
    unknown: t.NotRequired[t.Annotated[int, "those that could not be checked"]]
    cordoned: t.NotRequired[t.Annotated[bool, "a run keeps those without a job from claiming one"]]


class _NodeDiagnosis(t.TypedDict):
    connected: bool
    status: HealthStatus
    findings: list[Code]


class NodeVitals(t.TypedDict):
    """What the table of nodes shows. None is unknown."""

    running: bool
    uptime: t.Annotated[float | None, "seconds since its orchestrator started"]
    jobs: dict[str, int]
    disk_percent: float | None
    revision: str | None
    restarts: t.Annotated[int, "the crashes and hangs that its keeper has recorded in the last 24 hours"]
    last_restart: t.Annotated[float | None, "epoch seconds"]
    stopped: t.Annotated[bool, "whether a person or a script has stopped its service"]
    loops: t.NotRequired[t.Annotated[list[str], "the iteration and stage of each training loop, which `jobs` counts"]]
    progress: t.NotRequired[t.Annotated[list[LoopProgress], "the loops that run, should run, or have just ended"]]
    unsaved: t.NotRequired[t.Annotated[list[str], "the loops' work folders whose latest files the controller lacks"]]
    is_new: t.NotRequired[t.Annotated[bool, "no orchestrator has been set up to start on the machine"]]


class NodeDiagnosis(_NodeDiagnosis, total=False):
    voter: bool
    vitals: NodeVitals
    # The node's work folders that are not saved, also if the node was not checked.
    unsaved: list[str]
    # Its trainings survive a crash.
    under_keeper: bool
    # Its trainings survive a restart.
    keeps_jobs: bool
    # It recovers from a crash and a hang by itself. Missing if that is unknown.
    protected: bool
    gpus: GpuCount
    # Its GPUs are idle while work waits, and no recent check has seen them working.
    not_seen_working: bool
    acts_as_leader: bool
    # It was not checked over SSH, but its orchestrator has responded to another node.
    responds: bool
    # The probes that gave no result. The key is missing if the node was not checked at all.
    failed_probes: list[ProbeName]


class _OptionalConclusions(t.TypedDict, total=False):
    activity: Activity
    # False if the machines only train.
    has_cluster: bool
    trainings: list[TrainingRecord]
    # The machines that the operator can give up.
    free_machines: list[str]
    # A training depends on the scheduled check.
    needs_check: bool
    # The leader's work queue could be read.
    has_queue: bool
    # False if an error prevented the diagnosis. Otherwise the key is missing.
    evaluated: bool


class _Conclusions(_OptionalConclusions):
    findings: list[Finding]
    quorum_status: HealthStatus
    work: RequiredWork
    # The reasons why the run has failed to repair the cluster.
    problems: list[str]
    # There are neither problems nor findings of severity high or critical.
    healthy: bool
    nodes: dict[str, NodeDiagnosis]


class Diagnosis(_Conclusions):
    """The findings, the state of the cluster, and the work that follows from them."""

    state: ClusterState


class DiagnosisSummary(_Conclusions):
    """A diagnosis without the state of single nodes, which is large. The stages after the evaluation get this."""

    state: StateSummary


def no_work() -> RequiredWork:
    """Return the work of a run that changes no node."""
    return {"configure": [], "restart": [], "down": [], "forced": []}


def summarize(diagnosis: Diagnosis) -> DiagnosisSummary:
    """Return the diagnosis without the state of single nodes."""
    state = {key: value for key, value in diagnosis["state"].items() if key != "nodes"}
    return t.cast(DiagnosisSummary, {**diagnosis, "state": state})
