# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of findings, and how runs treat all causes of a code. A code is a released name, and never changes."""

import enum
import functools
import typing as t

if t.TYPE_CHECKING:
    from ...module_utils._observation.schema import ProbeName

Code = t.Literal[
    "BUSY", "CHECKOUT_DIFFERS", "CLOCK_SKEW", "CONFIG_DRIFT", "CONTROLLER_OFFLINE", "COORDINATOR_ENV",
    "CRASH_RECOVERED", "DEPLOYED_CODE", "DESCRIPTORS_LOW", "DISK_LOW", "DUPLICATE_PROCESS", "EMBEDDED_ORCHESTRATOR",
    "ENGINE_UNSAFE", "FILE_BY_HAND", "FILE_CONTRADICTION", "FILE_MISSPELT", "FIREWALL_MISSING", "GPU_COORDINATOR",
    "GPU_UNKNOWN", "GPU_UNUSABLE", "HANG_RECOVERED", "HOSTS_FILE_OLDER", "HOSTS_FILE_SPREADING", "IMPORTS_BROKEN",
    "KEEPER_OUTDATED", "LEADER_ASTRAY", "LEADER_DISAGREEMENT", "LEADER_DOWN", "LEADER_FORCED", "LEADER_NOT_VOTER",
    "LEADER_UNKNOWN", "LEADER_UNMANAGED", "LEADER_WITHOUT_STANDBY", "LOCK_UNDECIDED", "LOOP_BLOCKED", "MACHINE_GONE",
    "MACHINE_SILENT", "MAC_WAITING", "MAINTENANCE", "MEMORY_KILLS", "MODEL_UNSAVED", "NAT_WITHOUT_RELAY",
    "NODE_ID_MISMATCH", "NOT_CONNECTED", "NOT_ENABLED", "NOT_HEARD", "NOT_LISTED", "NOT_STARTED", "NO_ORCHESTRATOR",
    "NO_WORK", "OBSERVATION_INVALID", "ONLY_TRAINS", "OVERLAY_DOWN", "OVERLAY_KEY_EXPIRED", "OVERLAY_KEY_EXPIRING",
    "OVERLAY_NOT_APPROVED", "OVERLAY_OFFLINE", "OVERLAY_STOPPED", "PAUSED", "PIPELINE_MANAGER", "PORT_CLOSED",
    "PORT_OPEN", "PORT_PUBLIC", "PORT_TAKEN", "PROBE_FAILED", "QUORUM_AT_RISK", "QUORUM_UNKNOWN", "RAFT_ELECTS",
    "RECURRING_ERROR", "RELAY_SHORTAGE", "REMOTE_HEALER", "RESTART_LOOP", "RESTART_PENDING", "REVISION_SKEW",
    "RIVAL_MANAGER", "SAME_MACHINE", "SCHEDULE_BROKEN", "SEEDS_NOT_LASTING", "SEEDS_OVERLAY_ONLY", "SEEDS_REFUSED",
    "SEEDS_UNREACHABLE", "SEED_DEAD", "SEED_FOREIGN", "SEED_RETIRED", "SERVICE_DOWN", "SERVICE_HUNG", "SERVICE_SLOW",
    "STALE_LOCK", "STARTED_ELSEWHERE", "STARTING", "STARTUP_OUTDATED", "START_CONFLICT", "START_LIMIT_HIT",
    "STATUS_UNREADABLE", "TOKEN_MISMATCH", "TORCH_INCOMPATIBLE", "TORCH_WITHOUT_CUDA", "TRAINING_KILLED",
    "TRAINING_LOOP", "TRAINING_UPDATED", "UNPROTECTED", "UNREACHABLE", "VOTERS_DIFFER", "VOTER_UNFIT", "WORK_STUCK",
    "ZOMBIES",
]  # fmt: skip
# `other` is not a tag: such repairs only run without `--tags`. Skipping `restart` forbids all restarts.
RepairKind = t.Literal["locks", "seeds", "gpu_roles", "relays", "restart", "other"]


class Trait(enum.Flag):
    """What follows from a finding for the order of findings, for repairs, and for deciding that it is resolved.

    A trait holds for every cause of a code. Behaviour that differs between causes is a field of `Entry`.
    """

    CAUSE = enum.auto()  # It leads to other findings.
    CONSEQUENCE = enum.auto()  # It follows from other findings.
    DRIFT = enum.auto()  # It only concerns files or revisions, which alone don't justify a restart.
    JOINING = enum.auto()  # It only matters to a process that has to join the cluster.
    WORKLOAD = enum.auto()  # It concerns the node's jobs or the check, and not the orchestrator.
    NEEDS_RESTART = enum.auto()  # If the files and the process are in the desired state, only a restart resolves it.
    NO_GRACE = enum.auto()  # It justifies the restart of a process that is still joining.
    RECOVERABLE = enum.auto()  # Its repair brings the node back.
    DELAYS_JOINING = enum.auto()  # A node that has just started joins late or never, so runs don't wait for it.
    QUORUM = enum.auto()  # It is resolved when the cluster can lose a voter.
    LEADERSHIP = enum.auto()  # Its node may be an unmanaged leader. Its resolution needs an agreed leader.
    NO_SINGLE_LEADER = enum.auto()  # Unless a run repairs it, the cluster stays without a single leader.
    SECOND_LEADER = enum.auto()  # Its node must be repaired before the cluster can have a single leader.
    NO_ACCESS = enum.auto()  # Its node was not checked at all.
    SKIPPED = enum.auto()  # It replaces all other findings of its node.
    NEEDS_CONNECTION = enum.auto()  # It can't be detected on a node that is down.
    NEEDS_QUEUE = enum.auto()  # It is only resolved if the leader's work queue could be read.
    NEEDS_ALL_NODES = enum.auto()  # Other nodes detect it, which a run with a limit does not query.

    @functools.cached_property
    def codes(self) -> frozenset[Code]:
        """The codes that have this trait, or one of these traits."""
        return frozenset(code for code, entry in CATALOGUE.items() if entry.traits & self)


# A problem is only resolved when a node has none of its symptoms. These probes detect them.
Problem = t.Literal["service", "gpu", "torch", "tailscale"]
PROBLEM_PROBES: dict[Problem, tuple[ProbeName, ...]] = {
    "service": ("view", "processes", "service", "journal"),
    "gpu": ("gpus",),
    "torch": ("gpus", "orchestrator", "torch"),
    "tailscale": ("overlay", "addresses", "daemons"),
}


class CodeEntry(t.NamedTuple):
    """How runs treat the findings with one code."""

    traits: Trait = Trait(0)
    tag: RepairKind = "other"
    symptom_of: Problem | None = None
    # The probes that detect it, unless it is a symptom. None means all, and () that the controller detects it alone.
    probes: tuple[ProbeName, ...] | None = None


# These say that a node is out, but not why.
OUTAGE_SYMPTOMS: tuple[Code, ...] = ("SERVICE_DOWN", "NOT_CONNECTED")

# These also matter on a machine without an orchestrator. All other codes need a cluster.
OF_MACHINES: frozenset[Code] = frozenset({
    "CONTROLLER_OFFLINE", "DISK_LOW", "GPU_UNKNOWN", "GPU_UNUSABLE", "MACHINE_SILENT", "MAINTENANCE", "MODEL_UNSAVED",
    "OBSERVATION_INVALID", "ONLY_TRAINS", "PAUSED", "PROBE_FAILED", "SAME_MACHINE", "SCHEDULE_BROKEN", "TRAINING_LOOP",
    "TRAINING_UPDATED", "UNREACHABLE",
})  # fmt: skip
CATALOGUE: dict[Code, CodeEntry] = {
    "BUSY": CodeEntry(Trait.CAUSE),
    "CHECKOUT_DIFFERS": CodeEntry(probes=("orchestrator",)),
    "CLOCK_SKEW": CodeEntry(Trait.CAUSE | Trait.DELAYS_JOINING),
    "CONFIG_DRIFT": CodeEntry(Trait.DRIFT),
    "CONTROLLER_OFFLINE": CodeEntry(Trait.CAUSE, probes=()),
    "COORDINATOR_ENV": CodeEntry(Trait.CAUSE | Trait.SECOND_LEADER, tag="gpu_roles"),
    "CRASH_RECOVERED": CodeEntry(probes=("journal",)),
    "DEPLOYED_CODE": CodeEntry(Trait.CAUSE | Trait.SKIPPED),
    "DESCRIPTORS_LOW": CodeEntry(Trait.CAUSE | Trait.NEEDS_CONNECTION),
    "DISK_LOW": CodeEntry(Trait.CAUSE, probes=("disk",)),
    "DUPLICATE_PROCESS": CodeEntry(Trait.CAUSE | Trait.NO_GRACE, probes=("processes", "daemons")),
    "EMBEDDED_ORCHESTRATOR": CodeEntry(Trait.CAUSE | Trait.SKIPPED),
    "ENGINE_UNSAFE": CodeEntry(Trait.CAUSE),
    "FILE_BY_HAND": CodeEntry(probes=()),
    "FILE_CONTRADICTION": CodeEntry(),
    "FILE_MISSPELT": CodeEntry(Trait.CAUSE, probes=()),
    "FIREWALL_MISSING": CodeEntry(),
    "GPU_COORDINATOR": CodeEntry(tag="gpu_roles", probes=()),
    "GPU_UNKNOWN": CodeEntry(Trait.WORKLOAD, symptom_of="gpu"),
    "GPU_UNUSABLE": CodeEntry(Trait.WORKLOAD, symptom_of="gpu"),
    "HANG_RECOVERED": CodeEntry(),
    "HOSTS_FILE_OLDER": CodeEntry(Trait.CAUSE),
    "HOSTS_FILE_SPREADING": CodeEntry(Trait.CAUSE | Trait.NEEDS_ALL_NODES),
    "IMPORTS_BROKEN": CodeEntry(Trait.CAUSE | Trait.DELAYS_JOINING, symptom_of="service"),
    "KEEPER_OUTDATED": CodeEntry(),
    "LEADER_ASTRAY": CodeEntry(Trait.CONSEQUENCE | Trait.NEEDS_RESTART | Trait.SECOND_LEADER | Trait.LEADERSHIP),
    "LEADER_DISAGREEMENT": CodeEntry(Trait.CONSEQUENCE | Trait.NO_SINGLE_LEADER | Trait.LEADERSHIP),
    "LEADER_DOWN": CodeEntry(Trait.CAUSE | Trait.NO_SINGLE_LEADER | Trait.LEADERSHIP),
    "LEADER_FORCED": CodeEntry(Trait.CAUSE | Trait.SECOND_LEADER | Trait.LEADERSHIP),
    "LEADER_NOT_VOTER": CodeEntry(Trait.LEADERSHIP),
    "LEADER_UNKNOWN": CodeEntry(Trait.CAUSE | Trait.LEADERSHIP),
    "LEADER_UNMANAGED": CodeEntry(Trait.CAUSE | Trait.NO_SINGLE_LEADER | Trait.LEADERSHIP),
    "LEADER_WITHOUT_STANDBY": CodeEntry(Trait.LEADERSHIP),
    "LOCK_UNDECIDED": CodeEntry(),
    "LOOP_BLOCKED": CodeEntry(),
    "MACHINE_GONE": CodeEntry(Trait.CAUSE | Trait.NO_ACCESS),
    "MACHINE_SILENT": CodeEntry(Trait.NO_ACCESS),
    "MAC_WAITING": CodeEntry(Trait.CAUSE | Trait.LEADERSHIP),
    "MAINTENANCE": CodeEntry(Trait.CAUSE | Trait.SKIPPED, probes=()),
    "MEMORY_KILLS": CodeEntry(Trait.CAUSE),
    "MODEL_UNSAVED": CodeEntry(Trait.WORKLOAD, probes=("services",)),
    "NAT_WITHOUT_RELAY": CodeEntry(Trait.JOINING | Trait.NEEDS_CONNECTION, tag="relays"),
    "NODE_ID_MISMATCH": CodeEntry(Trait.CAUSE | Trait.RECOVERABLE),
    "NOT_CONNECTED": CodeEntry(Trait.CONSEQUENCE | Trait.NEEDS_RESTART, symptom_of="service"),
    "NOT_ENABLED": CodeEntry(),
    "NOT_HEARD": CodeEntry(Trait.CONSEQUENCE, symptom_of="service"),
    "NOT_LISTED": CodeEntry(),
    "NOT_STARTED": CodeEntry(Trait.CAUSE, symptom_of="service"),
    "NO_ORCHESTRATOR": CodeEntry(Trait.CAUSE | Trait.SKIPPED),
    "NO_WORK": CodeEntry(
        Trait.WORKLOAD | Trait.NEEDS_CONNECTION | Trait.NEEDS_QUEUE,
        probes=("view", "gpus", "jobs", "orchestrator", "torch", "halted", "processes", "journal", "disk"),
    ),
    "OBSERVATION_INVALID": CodeEntry(Trait.CAUSE | Trait.NO_ACCESS),
    "OVERLAY_DOWN": CodeEntry(Trait.CAUSE, symptom_of="tailscale"),
    "OVERLAY_KEY_EXPIRED": CodeEntry(Trait.CAUSE, symptom_of="tailscale"),
    "OVERLAY_KEY_EXPIRING": CodeEntry(Trait.CAUSE, symptom_of="tailscale"),
    "OVERLAY_NOT_APPROVED": CodeEntry(Trait.CAUSE, symptom_of="tailscale"),
    "OVERLAY_OFFLINE": CodeEntry(Trait.CAUSE, symptom_of="tailscale"),
    "OVERLAY_STOPPED": CodeEntry(Trait.CAUSE, symptom_of="tailscale"),
    "PAUSED": CodeEntry(Trait.CAUSE),
    "PIPELINE_MANAGER": CodeEntry(),
    "PORT_CLOSED": CodeEntry(Trait.CAUSE | Trait.NEEDS_CONNECTION | Trait.NEEDS_ALL_NODES),
    "PORT_OPEN": CodeEntry(),
    "PORT_PUBLIC": CodeEntry(Trait.NEEDS_CONNECTION, probes=("exposed_ports",)),
    "PORT_TAKEN": CodeEntry(Trait.CAUSE, symptom_of="service"),
    "PROBE_FAILED": CodeEntry(Trait.CAUSE | Trait.WORKLOAD),
    "QUORUM_AT_RISK": CodeEntry(Trait.CONSEQUENCE | Trait.QUORUM),
    "QUORUM_UNKNOWN": CodeEntry(Trait.CONSEQUENCE | Trait.QUORUM),
    "RAFT_ELECTS": CodeEntry(Trait.CAUSE | Trait.SECOND_LEADER),
    "RECURRING_ERROR": CodeEntry(Trait.NEEDS_CONNECTION, probes=("journal", "view")),
    "RELAY_SHORTAGE": CodeEntry(),
    "REMOTE_HEALER": CodeEntry(),
    "RESTART_LOOP": CodeEntry(Trait.DELAYS_JOINING, symptom_of="service"),
    "RESTART_PENDING": CodeEntry(Trait.CONSEQUENCE | Trait.DRIFT | Trait.NO_GRACE, tag="restart"),
    "REVISION_SKEW": CodeEntry(),
    "RIVAL_MANAGER": CodeEntry(probes=("rivals", "starts", "processes")),
    "SAME_MACHINE": CodeEntry(Trait.CAUSE | Trait.SKIPPED),
    "SCHEDULE_BROKEN": CodeEntry(probes=()),
    "SEEDS_NOT_LASTING": CodeEntry(),
    "SEEDS_OVERLAY_ONLY": CodeEntry(Trait.CAUSE | Trait.JOINING, tag="seeds"),
    "SEEDS_REFUSED": CodeEntry(Trait.CAUSE),
    "SEEDS_UNREACHABLE": CodeEntry(Trait.JOINING, tag="seeds"),
    "SEED_DEAD": CodeEntry(),
    "SEED_FOREIGN": CodeEntry(Trait.NEEDS_ALL_NODES, probes=("seeds",)),
    "SEED_RETIRED": CodeEntry(Trait.JOINING, tag="seeds"),
    "SERVICE_DOWN": CodeEntry(Trait.RECOVERABLE, symptom_of="service"),
    "SERVICE_HUNG": CodeEntry(Trait.CONSEQUENCE | Trait.NEEDS_RESTART | Trait.RECOVERABLE, symptom_of="service"),
    "SERVICE_SLOW": CodeEntry(symptom_of="service"),
    "STALE_LOCK": CodeEntry(Trait.CAUSE | Trait.JOINING, tag="locks", probes=("locks",)),
    "STARTED_ELSEWHERE": CodeEntry(Trait.CAUSE | Trait.SKIPPED),
    "STARTING": CodeEntry(Trait.CONSEQUENCE, symptom_of="service"),
    "STARTUP_OUTDATED": CodeEntry(Trait.CAUSE | Trait.SKIPPED),
    "START_CONFLICT": CodeEntry(Trait.CAUSE, probes=("start_mechanisms", "starts")),
    "START_LIMIT_HIT": CodeEntry(Trait.CAUSE, symptom_of="service"),
    "STATUS_UNREADABLE": CodeEntry(Trait.CAUSE, symptom_of="service"),
    "TOKEN_MISMATCH": CodeEntry(Trait.CAUSE, probes=("token", "processes", "starts")),
    "TORCH_INCOMPATIBLE": CodeEntry(Trait.WORKLOAD, symptom_of="torch"),
    "TORCH_WITHOUT_CUDA": CodeEntry(Trait.WORKLOAD, symptom_of="torch"),
    "TRAINING_KILLED": CodeEntry(Trait.WORKLOAD, probes=("resources", "killed_jobs")),
    "ONLY_TRAINS": CodeEntry(Trait.WORKLOAD, probes=("services",)),
    "TRAINING_LOOP": CodeEntry(Trait.WORKLOAD, probes=("services",)),
    "TRAINING_UPDATED": CodeEntry(Trait.WORKLOAD, probes=("services",)),
    "UNPROTECTED": CodeEntry(),
    "UNREACHABLE": CodeEntry(Trait.CAUSE | Trait.NO_ACCESS),
    "VOTERS_DIFFER": CodeEntry(Trait.CAUSE),
    "VOTER_UNFIT": CodeEntry(probes=()),
    "WORK_STUCK": CodeEntry(Trait.WORKLOAD | Trait.NEEDS_QUEUE, probes=("view",)),
    "ZOMBIES": CodeEntry(),
}
