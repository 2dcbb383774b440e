# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The schema of an observation, which is what `node_info` reports about one node.

The controller validates every observation against these types, so a new fact needs a line here. Times are epoch
seconds, durations are seconds, and addresses are `host:port`. None means that the value could not be determined.
"""

from __future__ import annotations

import typing as t

from .._cluster.pause import Pause
from .._cluster.probe import CandidateResult
from .._cluster.self_report import SelfReport
from .._cluster.view import ErrorKind, Role, View
from .._cluster.work_queue import WorkQueue
from .._locks.evaluation import LockReport
from .._node.files import FileState
from .._node.maintenance import Maintenance
from .._node.training_services import ServiceRole
from .._release.installed import Engines, Installer, OrchestratorKind, Torch
from .._release.pythons import MachinePython
from .._release.seeds import SeedList
from .._ringrift.metrics import Summary
from .._service.busy import Work
from .._service.service_status import Service
from .._service.work_log import LoggedTraining
from .._starts.mechanisms import CoordinatorSetting, MechanismKind, SelfUpdate, WatchdogKind
from .._starts.node_name import Identity
from .._starts.processes import PublicProcess
from .._training.records import Entry, State

# Everything that can fail during an observation. Most probes are named after the key that they fill.
ProbeName = t.Literal[
    "addresses", "answers", "candidates", "closed_by", "coordinator_environment", "daemons", "disabled_watchdogs",
    "disk", "exposed_ports", "files", "firewall", "gpus", "halted", "hosts_file", "identity", "imports", "jobs",
    "journal", "killed_jobs", "locks", "maintenance", "mapped_port", "next_start", "offered", "orchestrator", "others",
    "overlay", "pause", "port_owner", "processes", "protection", "resources", "rivals", "running", "seeds", "service",
    "services", "start_mechanisms", "starts", "token", "tools", "torch", "view", "written",
]  # fmt: skip
# If one of these probes fails, it is unknown how the orchestrator runs or which files the node has.
STARTUP_PROBES: tuple[ProbeName, ...] = ("daemons", "processes", "starts", "service", "running", "files", "written")
if t.TYPE_CHECKING:
    TailscaleState = t.Literal["NoState", "NeedsLogin", "NeedsMachineAuth", "Stopped", "Starting", "Running"]
    GpuAction = t.Literal["Reset", "Reboot", "Drain P2P", "Drain and Reset"]
    ComputeMode = t.Literal["Default", "Exclusive_Process", "Prohibited"]
    FabricState = t.Literal["Not Started", "In Progress", "Completed"]
    FabricStatus = t.Literal["Success"]
else:
    # Tailscale and NVIDIA's driver may report other words.
    TailscaleState = GpuAction = ComputeMode = FabricState = FabricStatus = str


class PythonInterpreter(t.TypedDict):
    """The Python interpreter that runs the modules."""

    version: str
    # If possible, this is a path that survives an upgrade of the distribution.
    executable: str | None
    # The managed files on the node refer to the interpreter by this path.
    in_use: str | None


class Tools(t.TypedDict):
    """Which programs are installed."""

    lsof: bool
    git: bool
    tailscale: bool


class TailscalePeer(t.TypedDict):
    """What Tailscale knows about another machine."""

    # These are its IP addresses and its name.
    addresses: list[str]
    expired: bool
    expires: float | None
    # This is when it was last connected to the coordination server, or None if it is now.
    last_seen: float | None


class TailscaleStatus(t.TypedDict):
    """The state of Tailscale."""

    installed: bool
    daemon: bool
    state: TailscaleState | None
    addresses: list[str]
    userspace: bool | None
    # Without the device /dev/net/tun, tailscaled only runs in userspace.
    lacks_tun: bool
    expired: bool
    # This is when the node's key expires, or None if it never does.
    expires: float | None
    # These are whether it is connected to its coordination server, and the problems that it reports.
    online: bool | None
    health: list[str]
    # This is its MagicDNS name.
    name: str | None
    # Only the nodes that watch the whole cluster list their peers.
    peers: list[TailscalePeer]


class MappedPort(t.TypedDict):
    """The public port that the provider maps to the orchestrator's port."""

    port: int | None
    source: str | None


class Resources(t.TypedDict):
    """The resources that the orchestrator can run out of."""

    memory_kills: list[str]
    descriptors: int | None
    descriptors_limit: int | None
    zombies: int
    # Above `_cluster.probe.OVERLOADED_LOAD_PER_CORE`, the node responds late and processes heartbeats late.
    load_per_core: float | None
    # The share of the machine's memory that is not available, computed as RingRift's orchestrator should.
    memory_percent: float | None
    # The CPU time of the orchestrator's main thread, which runs its event loop.
    main_thread_seconds: float | None
    # These are the log lines of the last day in which the orchestrator's orphan cleaner reports a killed training.
    killed_jobs: list[str]


class FolderSize(t.TypedDict):
    """The space that a folder's files use."""

    bytes: int
    # This is false if the time did not suffice to count all files.
    is_complete: bool


class Disk(t.TypedDict):
    """The usage of the fullest file system that holds the orchestrator's code or data."""

    path: str | None
    free_bytes: int | None
    total_bytes: int | None
    used_percent: float | None
    free_percent: float | None
    # This is None if the file system has no fixed number of inodes.
    used_inodes_percent: float | None
    # The orchestrator's data folders that are on a read-only file system.
    read_only: list[str]
    # The orchestrator's folders that grow. They are only measured on a disk that is filling up.
    folders: dict[str, FolderSize]
    # A declared training needs no further room for an environment.
    has_training_environment: bool


class Gpu(t.TypedDict):
    """A GPU, as NVIDIA's driver describes it."""

    index: int
    name: str
    used_mib: int | None
    # This is the recovery action that it needs, or None if it works.
    needs: GpuAction | None
    # This is the error that the driver prints in place of a value, such as `GPU is lost`.
    error: str | None
    # The remaining values are None if the driver or the GPU does not report them.
    driver: str | None
    compute_capability: str | None
    compute_mode: ComputeMode | None
    fabric_state: FabricState | None
    fabric_status: FabricStatus | None
    # This is the percentage of the last moment in which it was computing.
    utilization: int | None
    # This is None if MIG is disabled.
    mig_instances: int | None


class Gpus(t.TypedDict):
    """The node's NVIDIA GPUs."""

    # This is true if the kernel shows a GPU. Only then is the driver queried.
    present: bool
    found: list[Gpu]
    # This is an error that the driver printed, or the reason why it could not be queried.
    error: str | None
    # This is true if the driver did not respond in time, which proves nothing about the GPUs.
    timed_out: bool
    # This many GPUs are reported as lost by the driver, or are attached to it without being listed.
    lost: int
    # This is the version of the newest driver library in an installed CUDA forward compatibility package.
    compat_driver: str | None
    # This is true if the orchestrator's own process uses CUDA, and no other process does.
    only_orchestrator: bool


class TorchTest(t.TypedDict):
    """What keeps a CUDA build of PyTorch from computing, although it suits the GPUs."""

    # The exception that `import torch` raises.
    import_error: str | None
    # The import was not tried, because the node runs a job.
    skipped: bool
    # The orchestrator's CUDA_VISIBLE_DEVICES, or None if it is not set.
    visible_devices: str | None


class PortOwner(t.TypedDict):
    """A program other than the orchestrator that listens on the orchestrator's port."""

    port: int
    pid: int
    command: str
    unit: str | None


class ReportedWatchdog(t.TypedDict):
    """A watchdog: another program that starts or kills orchestrators on the node."""

    kind: WatchdogKind
    name: str | None
    location: str | None
    line: int | None
    active: bool
    # This is true if a run has paused it, including a run that has died since.
    held: bool
    # This is true for a unit that the managed unit replaces.
    replaced: bool
    # This is true if it runs the orchestrator, or starts the process that does.
    supervises: bool


class DisabledWatchdog(t.TypedDict):
    """A watchdog that a run has disabled, and that a rollback can restore."""

    description: str
    # This is the ID of that run. Earlier releases only recorded the time, which stands for it.
    run: str
    # This is true if it ran the orchestrator. It then returns with the node's original files.
    original_startup: bool


class StartMechanism(t.TypedDict):
    """Something that starts an orchestrator or sets its environment."""

    kind: MechanismKind
    location: str | None
    name: str | None
    line: int | None
    command: str | None
    environment: dict[str, str]
    active: bool
    arguments: list[str] | None
    interpreter: str | None
    directory: str | None
    user: str | None
    group: str | None
    unit_settings: list[list[str]]
    # This is true if it only runs when none of the managed files are left.
    alone: bool


class NextStart(t.TypedDict):
    """The mechanism that would start the orchestrator next."""

    kind: MechanismKind | None
    location: str | None
    name: str | None
    user: str | None
    directory: str | None
    ringrift_path: str | None


class Modes(t.TypedDict):
    """How the orchestrator finds its peers and its leader."""

    consensus: str | None
    membership: str | None
    swim: str | None
    raft: str | None


class Imports(t.TypedDict):
    """Whether the orchestrator's imports worked at its last start."""

    ok: bool | None
    error: str | None
    missing: str | None
    # If the missing module is part of the orchestrator's code, this states whether its file exists. It is None for a
    # third-party package.
    own: t.Literal["there", "gone"] | None
    pythonpath: str | None
    # The entries of PYTHONPATH as absolute paths, and the folder of `pip install --user` unless the process ignores it.
    folders: list[str]
    user_base: str | None


class Origin(t.TypedDict):
    """The repository from which a checkout was cloned."""

    # The URL without its credential, if it has one.
    url: str
    has_credential: bool
    # The orchestrator's folder in the repository. It is empty for the top folder.
    subfolder: str
    # The `requires-python` of the checkout, or an empty string.
    required_python: str


class EmptyMachine(t.TypedDict):
    """What a machine without an orchestrator offers for an installation."""

    missing_programs: list[str]
    pythons: list[MachinePython]
    is_unfinished: bool
    # A few of the files that keep a run from installing in its folder.
    unknown_files: list[str]


class Software(t.TypedDict):
    """The orchestrator's code on the node."""

    path: str | None
    # The orchestrator runs from this folder, which is `path` unless a release before 4.0.0 has deployed the code.
    folder: str | None
    present: bool
    kind: OrchestratorKind | None
    # This tells the two supported versions of RingRift apart (see `_ringrift/layout.py`).
    has_access_policy: bool
    # This entry in RingRift's own list of roles applies to the node, whatever the hosts file says.
    role_override: str | None
    release: str | None
    revision: str | None
    revision_time: float | None
    # A start from the checkout gets this version text from git, such as `main@0123abc`. `HEAD` stands for no branch.
    version: str | None
    origin: Origin | None
    empty_machine: EmptyMachine | None
    # If a run has installed it: the interpreter from which its virtual environment was created.
    base_python: str | None
    # Two nodes report the same value if `path` is one folder on a volume that they share.
    folder_id: str | None
    # The running process was started from this revision.
    running_revision: str | None
    # In a checkout, these are the changes beyond seed lists: edits, and files that remain from another commit.
    edited_files: list[str]
    stale_files: list[str]
    self_updating: list[SelfUpdate]
    interpreter: str | None
    # The virtual environment that should run it, if the Python for which it was made no longer exists.
    broken_venv: str | None
    modes: Modes
    imports: Imports
    engines: Engines
    torch: Torch
    installer: Installer


class RemoteRevision(t.TypedDict):
    """The commit that the requested branch or tag points to on the checkout's remote."""

    name: str
    reference: str | None
    revision: str | None
    error: str | None


class Seeds(t.TypedDict):
    """The orchestrator's seeds by source, and those that it actually uses."""

    command_line: list[str]
    environment: dict[str, str]
    literals: list[SeedList]
    effective: list[str]
    # These built-in seeds of today's RingRift accept connections. Only the nodes that watch the cluster try them.
    answering: list[str]


class LastChange(t.TypedDict):
    """The last run that gave the node new code or settings, unless it has been rolled back."""

    run: str
    time: float
    kinds: list[str]


class WrittenFiles(t.TypedDict):
    """What the newest generation wrote: the digest of each file, and the settings of the managed unit."""

    generation: str | None
    files: dict[str, str | None]
    unit: dict[str, str | None]
    # The collection has added these variables to the node's original startup configuration.
    environment: dict[str, str | None]
    # This is true if an earlier release has saved the managed options as part of the node's original command.
    command_has_our_options: bool | None
    # This generation is only written when the orchestrator restarts.
    staged: str | None
    last_change: LastChange | None


class RunningOrchestrator(t.TypedDict):
    """How the running orchestrator was started."""

    pid: int | None
    generation: str | None
    started_at: float | None
    argv: list[str]
    environment: dict[str, str]
    user: str | None
    directory: str | None
    ringrift_path: str | None


class Health(t.TypedDict):
    """The fields of the orchestrator's `/health` response that the controller uses."""

    node_id: str | None
    role: Role | None
    leader_id: str | None
    healthy: bool | None
    disk_percent: float | None
    memory_percent: float | None
    version: str | None


class HostsFile(t.TypedDict):
    """The hosts file that the orchestrator reads."""

    path: str | None
    sha256: str | None
    # This is the digest of the parts that affect this node (see `_node/hosts_digest.py`).
    own_sha256: str | None
    preferred_leader: str | None
    exists: bool
    modified: float | None
    looked_at: list[str]


class Token(t.TypedDict):
    """Whether the orchestrator uses a cluster token, and a fingerprint to compare it by."""

    configured: bool
    # These are the first 16 hexadecimal digits of the SHA-256 of "ringrift-p2p:" and the token. It is None if the
    # running process requires a token that can't be found.
    fingerprint: str | None


class Hang(t.TypedDict):
    """What the keeper saved before it killed a hung orchestrator."""

    time: float
    # This is the process state as `ps` prints it, such as T for a stopped process.
    state: str
    wait_channel: str
    silent_seconds: int
    log: list[str]
    # These are the frames of the main thread, innermost first, if the process could print them.
    traceback: list[str]


class Exit(t.TypedDict):
    """An exit of the orchestrator that its keeper has not requested."""

    time: float
    # This is the time of the first exit in this series, in which no two are more than an hour apart.
    since: float
    # These are its exit status and how long it had run. Both are None unless the keeper had started it.
    status: int | None
    seconds: float | None
    error: str | None


class Stall(t.TypedDict):
    """A time in which the orchestrator did not respond."""

    # This is when it ended.
    time: float
    seconds: float
    # This is None if the orchestrator has logged the stall itself.
    overloaded: bool | None


class LostJob(t.TypedDict):
    """A job that outlived its orchestrator below the keeper, and was then killed by a signal."""

    time: float
    pid: int
    script: str


class LoggedError(t.TypedDict):
    """An error that the running orchestrator has logged, or a warning that it has logged twice."""

    level: t.Literal["warning", "error"]
    logger: str
    message: str
    # These are the last lines of its job or traceback, and the innermost frame outside Python's libraries.
    exception: str | None
    place: str | None
    # It was logged in this many different seconds, from `first` to `last`.
    count: int
    first: float
    last: float


class Journal(t.TypedDict):
    """What has happened to the orchestrator between checks."""

    # These are the times at which the keeper has started it.
    starts: list[float]
    exits: list[Exit]
    # This is the lack of a resource that it logged shortly before the last of these, if that was within an hour.
    shortage_before_exit: str | None
    # This is whether the process that exited last has logged that it received SIGTERM.
    sigterm_before_exit: bool
    # These are the times at which the keeper has killed a hung orchestrator.
    hangs: list[float]
    stalls: list[Stall]
    lost_jobs: list[LostJob]
    errors: list[LoggedError]
    # These are the times in the last minutes at which a request has forced it to lead.
    forced: list[float]
    # The leader has accepted none of its requests for work for this long. It only logs that after five minutes.
    unaccepted_seconds: float | None
    # This is when a run or the operator last stopped or restarted it, and when a run last did.
    requested_at: float | None
    run_restart_at: float | None


class ModelFile(t.TypedDict):
    """A model that a training has written on the node."""

    path: str
    # This is None until the training's first save.
    modified: float | None
    # No running training has written it.
    is_finished: bool


class JobTime(t.TypedDict):
    """The CPU time that a running job and its descendants have used."""

    pid: int
    start_ticks: int
    started_at: float
    kind: str
    cpu_ticks: int
    # A self-play job has saved no games for this long. This is None for another job, or if its output is unknown.
    unsaved_seconds: float | None


class LeaderPort(t.TypedDict):
    """The attempts to connect to the port of a possible leader."""

    addresses: list[str]
    has_proxy: bool
    # This is empty if any attempt has succeeded.
    errors: list[str]


class Protection(t.TypedDict):
    """Whether the keeper protects the orchestrator against hangs."""

    # `keeper` is true if a keeper with hang detection runs the orchestrator. `watcher` is true if one monitors an
    # orchestrator that it did not start.
    keeper: bool
    watcher: bool
    # This is true if a watcher runs the program of an earlier release.
    outdated_watcher: bool
    # This is the hang timeout in the start script, or None if there is none.
    hang_seconds: int | None
    last_hang: Hang | None


class DiscardedIteration(t.TypedDict):
    """An iteration that a training loop has given up."""

    iteration: int
    stage: str
    error: str


class WorkFolder(t.TypedDict):
    """The files of a training loop. A time is None if its file is missing."""

    path: str
    metrics_path: str
    # The command is empty if neither a process nor a unit shows it.
    command: list[str]
    best_at: float | None
    metrics_at: float | None
    # When it has last saved a game.
    game_at: float | None
    # The used share of its file system.
    disk_percent: float | None
    # The signature changes with the best network, the metrics, and the data of the finished iterations.
    signature: str
    iteration: int | None
    stage: str | None
    # The last iteration in its metrics, or None if they can't be read.
    finished: int | None
    # This is None if the metrics have no row that can be read.
    summary: Summary | None
    # The last iteration from before the loop's process has started. It is None without a process.
    resumed_after: int | None
    discarded: DiscardedIteration | None
    # The placement of the declared training that it belongs to.
    placement: str | None
    # The controller adds these: whether the loop can continue from its copy, which files that copy could not find, when
    # it has last finished a copy, and why its last copy has failed.
    is_saved: bool
    lacks: list[str]
    copied_at: float | None
    copy_error: str | None
    # The folder of the set on the controller, once it is saved.
    saved_set: str


class DeclaredTraining(t.TypedDict):
    """The records of a training that a run has started."""

    entry: Entry
    state: State
    is_stopped_by_hand: bool
    # The digest of the network from which its metrics start. It is empty if that is unknown.
    first_network: str
    # Why the runner can't write its state or its log.
    write_error: str


class TrainingService(t.TypedDict):
    """A training loop, a self-play worker or an evaluator."""

    role: ServiceRole
    pid: int | None
    started_at: float | None
    # It runs the same checkout as the orchestrator.
    uses_checkout: bool
    unit: str | None
    is_enabled: bool
    # Its unit or its supervisor runs it, or is about to.
    is_active: bool
    # The unit's properties `Result` and `NRestarts`.
    result: str | None
    restarts: int
    # Only a loop has these.
    work: WorkFolder | None
    last_lines: list[str]
    declared: DeclaredTraining | None


class Observation(t.TypedDict):
    """Everything that `node_info` reports about one node."""

    node_id: str
    time: float
    hostname: str
    boot_id: str | None
    pid_namespace: str | None
    machine: str
    python: PythonInterpreter
    init: t.Literal["systemd", "supervisord", "none"]
    identity: Identity
    addresses: list[str]
    pause: Pause | None
    maintenance: Maintenance | None
    tools: Tools
    firewall: bool | None
    # These are the firewall's input chains whose policy is to drop.
    closed_by: list[str]
    overlay: TailscaleStatus
    mapped_port: MappedPort
    resources: Resources
    disk: Disk
    gpus: Gpus | None
    locks: list[LockReport]
    processes: list[PublicProcess]
    rivals: list[ReportedWatchdog]
    disabled_watchdogs: list[DisabledWatchdog]
    service: Service
    protection: Protection | None
    journal: Journal
    start_mechanisms: list[StartMechanism]
    next_start: NextStart
    orchestrator: Software
    offered: RemoteRevision | None
    seeds: Seeds
    # These are the requested files, and the paths that were searched for a hosts file.
    files: dict[str, FileState]
    written: WrittenFiles
    running: RunningOrchestrator
    view: View | None
    # These are the views of nodes that could not be observed directly, and were queried from this node.
    others: dict[str, View | None]
    # These are the ones among them whose machine has refused the connection, so that nothing listens there.
    not_listening: list[str]
    health: Health | None
    health_error: str | None
    health_error_kind: ErrorKind | None
    # This is the reason why `/status` could not be read although `/health` could.
    status_error: str | None
    port_owner: PortOwner | None
    # These ports of RingRift are open at another address than those of loopback and Tailscale.
    exposed_ports: list[int]
    # For each kind of job (see `_service/job_processes.py`), this counts those that a restart of the orchestrator might
    # kill.
    jobs: dict[str, int | None]
    job_times: list[JobTime]
    # These are the oldest of those jobs, the work inside the orchestrator, and the jobs of users.
    running_work: list[Work]
    # The orchestrator's log shows its work. Otherwise, `running_work` may lack the work inside it.
    logs_work: bool
    # The trainings that the worker has claimed in the last hours, oldest first.
    logged_trainings: list[LoggedTraining]
    # A run keeps the worker from claiming new work.
    is_cordoned: bool
    forced_leader: bool | None
    # This maps each live peer that the run did not expect to its address.
    unexpected: dict[str, str]
    candidates: dict[str, CandidateResult]
    coordinator_environment: list[CoordinatorSetting]
    hosts_file: HostsFile
    token: Token
    # This maps the node and those in `others` to whether they reject a POST request without a token, if that is known.
    requires_token: dict[str, bool]
    # This maps the same nodes to the lengths of their stalls during the check, if they had any.
    stalls: dict[str, list[float]]
    # The work queue of each of the same nodes that leads RingRift's orchestrators.
    work_queues: dict[str, WorkQueue]
    # For each such leader that has listed its models, when each file was written.
    leader_models: dict[str, dict[str, float]]
    # The result for each node in the option `leaders`.
    leader_ports: dict[str, LeaderPort]
    # RingRift's other services, and the work folders of the loops that have ended.
    services: list[TrainingService]
    # The node's own models. This is None if they could not be read.
    models: list[ModelFile] | None
    # What each of the same nodes reports about its own condition, if it runs RingRift's orchestrator.
    self_reports: dict[str, SelfReport]
    # RingRift's emergency halt is set.
    halted: bool
    # What happens when the orchestrator's interpreter loads PyTorch. None if that was not tried.
    torch: TorchTest | None
    # This node's clock is this many seconds ahead of the peers that responded.
    clock_offset: float | None
    errors: dict[ProbeName, str]
