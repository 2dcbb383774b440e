# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The catalogue of all finding codes. `docs/findings.md` is generated from it."""

from __future__ import annotations

import enum
import functools
import typing as t

if t.TYPE_CHECKING:
    from ...module_utils._observation.schema import ProbeName

Code = t.Literal[
    "BUSY", "CLOCK_SKEW", "CONFIG_DRIFT", "CONTROLLER_OFFLINE", "COORDINATOR_ENV", "CRASH_RECOVERED",
    "DESCRIPTORS_LOW", "DISK_LOW", "DUPLICATE_PROCESS", "ENGINE_UNSAFE", "FILE_BY_HAND", "FILE_CONTRADICTION",
    "FILE_MISSPELT", "FIREWALL_MISSING", "GPU_COORDINATOR", "GPU_UNKNOWN", "GPU_UNUSABLE", "HANG_RECOVERED",
    "HOSTS_FILE_OLDER", "HOSTS_FILE_SPREADING", "IMPORTS_BROKEN", "KEEPER_OUTDATED", "LEADER_ASTRAY",
    "LEADER_DISAGREEMENT", "LEADER_DOWN", "LEADER_FORCED", "LEADER_UNKNOWN", "LEADER_UNMANAGED",
    "LEADER_WITHOUT_STANDBY", "LOCK_UNDECIDED", "LOOP_BLOCKED", "MACHINE_GONE", "MAINTENANCE", "MEMORY_KILLS",
    "NAT_WITHOUT_RELAY", "NODE_ID_MISMATCH", "NOT_CONNECTED", "NOT_ENABLED", "NOT_HEARD", "NOT_LISTED", "NOT_STARTED",
    "NO_ORCHESTRATOR", "NO_WORK", "OBSERVATION_INVALID", "OVERLAY_DOWN", "OVERLAY_KEY_EXPIRED",
    "OVERLAY_KEY_EXPIRING", "OVERLAY_NOT_APPROVED", "OVERLAY_OFFLINE", "OVERLAY_STOPPED", "PAUSED",
    "PIPELINE_MANAGER", "PORT_CLOSED", "PORT_TAKEN", "PROBE_FAILED", "QUORUM_AT_RISK", "QUORUM_UNKNOWN",
    "RAFT_ELECTS", "RECURRING_ERROR", "RELAY_SHORTAGE", "REMOTE_HEALER", "RESTART_LOOP", "RESTART_PENDING",
    "REVISION_SKEW", "RIVAL_MANAGER", "SAME_MACHINE", "SEEDS_NOT_LASTING", "SEEDS_OVERLAY_ONLY", "SEEDS_REFUSED",
    "SEEDS_UNREACHABLE", "SEED_DEAD", "SERVICE_DOWN", "SERVICE_HUNG", "SERVICE_SLOW", "STALE_LOCK", "STARTED_ELSEWHERE",
    "STARTING", "START_CONFLICT", "START_LIMIT_HIT", "STATUS_UNREADABLE", "TOKEN_MISMATCH", "TORCH_INCOMPATIBLE",
    "TORCH_WITHOUT_CUDA", "TRAINING_KILLED", "UNPROTECTED", "UNREACHABLE", "VOTERS_DIFFER", "VOTER_NOT_VOTING",
    "VOTER_UNFIT", "WORK_STUCK", "ZOMBIES",
]  # fmt: skip
# An `info` finding needs no repair, and never fails a run or a script.
Severity = t.Literal["critical", "high", "medium", "low", "info"]
SEVERITIES: tuple[Severity, ...] = t.get_args(Severity)
SEVERE: tuple[Severity, ...] = ("critical", "high")
# The stages of a run that can repair a finding. `overlay` starts Tailscale.
Stage = t.Literal["hosts file", "configure", "restart", "overlay", "leader"]
# `other` is not a tag: such repairs only run without `--tags`. Skipping `restart` forbids all restarts.
RepairKind = t.Literal["locks", "seeds", "gpu_roles", "relays", "restart", "other"]


class Trait(enum.Flag):
    """What follows from a finding for the order of findings, for repairs, and for deciding that it is resolved."""

    CAUSE = enum.auto()  # It leads to other findings.
    CONSEQUENCE = enum.auto()  # It follows from other findings.
    DRIFT = enum.auto()  # It only concerns files or revisions, which alone don't justify a restart.
    JOINING = enum.auto()  # It only matters to a process that has to join the cluster.
    WORKLOAD = enum.auto()  # It concerns the node's jobs or the check, and not the orchestrator.
    NEEDS_RESTART = enum.auto()  # If the files and the process are in the desired state, only a restart resolves it.
    NO_GRACE = enum.auto()  # It justifies the restart of a process that is still joining.
    RECOVERABLE = enum.auto()  # Its repair brings the node back.
    DELAYS_JOINING = enum.auto()  # A node that has just started joins late or never, so runs don't wait for it.
    PREVENTS_JOINING = enum.auto()  # A disconnected node stays so, however often it is restarted.
    QUORUM = enum.auto()  # It is resolved when the cluster can lose a voter.
    LEADERSHIP = enum.auto()  # Its node may be an unmanaged leader. Its resolution needs an agreed leader.
    NO_SINGLE_LEADER = enum.auto()  # Unless a run repairs it, the cluster stays without a single leader.
    SECOND_LEADER = enum.auto()  # Its node must be repaired before the cluster can have a single leader.
    NO_ACCESS = enum.auto()  # Its node was not checked at all.
    SKIPPED = enum.auto()  # It replaces all other findings of its node.
    NEEDS_CONNECTION = enum.auto()  # It can't be detected on a node that is down.
    ALERTS_AT_ONCE = enum.auto()  # One check is enough for an alert.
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

STABILIZE = "ansible-playbook ringrift.p2p.stabilize"
STABILIZE_NODE = f"{STABILIZE} -l NODE"
RESTART_NODE = f"{STABILIZE_NODE} -e p2p_force_restart=true"
DIAGNOSE = "ansible-playbook ringrift.p2p.diagnose"
PROTECT = "ansible-playbook ringrift.p2p.protect"
FETCH_HOSTS_FILE = "ansible-playbook ringrift.p2p.fetch_hosts_file"
RECOVER = "ansible-playbook ringrift.p2p.recover"
ROLLBACK = "ansible-playbook ringrift.p2p.rollback"
DEPLOY = f"{STABILIZE_NODE} -e orchestrator_source=git -e orchestrator_repository=<url>"
PING = "ansible NODE -m ping -vvv"


class CatalogueEntry(t.NamedTuple):
    """One entry of the catalogue."""

    severity: Severity
    summary: str
    # How to resolve it.
    remedy: str
    # What it means, or what to do next, if the finding remains.
    if_unresolved: str
    # The stage that repairs it, or None if an operator has to.
    repair: Stage | None = None
    tag: RepairKind = "other"
    traits: Trait = Trait(0)
    symptom_of: Problem | None = None
    # The probes that detect it, unless it is a symptom. None means all, and () that the controller detects it alone.
    probes: tuple[ProbeName, ...] | None = None
    # The first command to run. NODE is replaced with the nodes, and the operator fills in placeholders such as <url>.
    first: str = STABILIZE_NODE
    # For the manual: the cases in which a finding gets another severity.
    other_severity: str = ""


def node_command(command_line: str) -> str:
    """Return the Ansible command that runs a command line on the node."""
    return f"ansible NODE -b -m command -a '{command_line}'"


# These say that a node is out, but not why.
OUTAGE_SYMPTOMS: tuple[Code, ...] = ("SERVICE_DOWN", "NOT_CONNECTED")
SHOW_LOG = node_command("journalctl -u ringrift-p2p -n 50")


CATALOGUE: dict[Code, CatalogueEntry] = {
    "CONTROLLER_OFFLINE": CatalogueEntry(
        "critical",
        "This machine cannot check any node",
        "Check this machine's network and VPN, and any firewall on the way. The state of the cluster is unknown.",
        "Try from another machine. If that cannot reach the nodes either, check their addresses or contact the "
        "providers.",
        traits=Trait.CAUSE,
        probes=(),
        first="ansible p2p -m ping",
    ),
    "UNREACHABLE": CatalogueEntry(
        "critical",
        "Cannot log in to the node or run anything on it",
        "Check that the machine is running, that its address, user and key in the hosts file are correct, that the "
        "user can become root, and that Python is installed. If it is switched off on purpose, set `status: "
        "offline`.",
        "The evidence quotes the error. If the machine no longer exists, replace or retire it; see machines.md.",
        traits=Trait.CAUSE | Trait.NO_ACCESS,
        first=PING,
    ),
    "MACHINE_GONE": CatalogueEntry(
        "medium",
        "The machine has been unreachable for a long time and is probably terminated",
        "If it is terminated, confirm that with `p2p_gone`, which sets `status: terminated` in the hosts file.",
        'A run can refuse to retire a voter; see "Retire a machine" in machines.md. If the machine is still rented, '
        "see UNREACHABLE.",
        traits=Trait.CAUSE | Trait.NO_ACCESS,
        first=f"{STABILIZE} -e p2p_gone=NODE",
    ),
    "NOT_LISTED": CatalogueEntry(
        "medium",
        "A node has joined the cluster but is not a member in the hosts file",
        "Add or enable the node in the hosts file, or stop its orchestrator. Runs do not repair it or report when it "
        "is down.",
        "Someone may run it on purpose. RingRift's leader can also launch machines.",
        first="curl -m 3 http://<address>/health",
    ),
    "QUORUM_AT_RISK": CatalogueEntry(
        "critical",
        "Quorum is lost, or one more voter failure would lose it",
        "If SSH reaches a quorum of the voters, `stabilize` starts those that it can, usually before it stops "
        "anything. Bring the others back yourself, or replace them.",
        "If a voter is permanently gone, put the address of a new machine into its entry in the hosts file. If "
        f"three voters remain, you can also remove it with `{STABILIZE} -e p2p_gone=<node>`. "
        "If half of the voters or more are permanently gone, run "
        f"`{RECOVER} -e p2p_survivors=<survivors> -e p2p_gone=<lost-voters>`.",
        repair="restart",
        traits=Trait.CONSEQUENCE | Trait.QUORUM,
        first=STABILIZE,
        other_severity="high if quorum is not lost yet",
    ),
    "QUORUM_UNKNOWN": CatalogueEntry(
        "high",
        "Cannot verify quorum, because some voters could not be checked",
        "Fix what keeps the voters from being checked, then check again. Do not restart them: they may be healthy.",
        "The voters' own findings show why they could not be checked, unless they are Macs or --limit excludes them. "
        "It is also reported if quorum is confirmed, but a spare voter is not.",
        traits=Trait.CONSEQUENCE | Trait.QUORUM,
        first=DIAGNOSE,
    ),
    "LEADER_DISAGREEMENT": CatalogueEntry(
        "critical",
        "The voters disagree on the leader",
        "`stabilize` repairs the nodes that cause it, which the evidence lists. Running voters restart one at a time.",
        "If no node explains it, runs do not repair it, and print what to check. It is also reported if the voters "
        'have quorum but no leader. See "Leaders" in operating.md.',
        repair="restart",
        traits=Trait.CONSEQUENCE | Trait.NO_SINGLE_LEADER | Trait.LEADERSHIP,
        first=STABILIZE,
        other_severity="high if RingRift's orchestrator has one leader, and some voters merely report none",
    ),
    "LEADER_DOWN": CatalogueEntry(
        "critical",
        "The preferred leader is down or does not lead",
        "Start its orchestrator, or make another node the leader. The printed command proposes a suitable one, if the "
        "run has checked any.",
        'If the leader is only stalled, stop it before you replace it. See "Replace a dead leader" in emergency.md.',
        traits=Trait.CAUSE | Trait.NO_SINGLE_LEADER | Trait.LEADERSHIP | Trait.ALERTS_AT_ONCE,
        first=f"{STABILIZE} -e p2p_leader=<node>",
    ),
    "LEADER_UNMANAGED": CatalogueEntry(
        "critical",
        "An unmanaged machine acts as a second leader",
        "Run the printed commands on that machine, or hand leadership to it.",
        "Check that nothing else on the machine sets RINGRIFT_IS_COORDINATOR or restores its old hosts file.",
        traits=Trait.CAUSE | Trait.NO_SINGLE_LEADER | Trait.LEADERSHIP,
        first=f"{STABILIZE} -e p2p_leader=NODE",
    ),
    "RAFT_ELECTS": CatalogueEntry(
        "high",
        "Raft elects a second leader",
        "`stabilize` sets RINGRIFT_RAFT_ENABLED=false on enough voters to deny Raft a quorum, one at a time. The "
        "other voters need no restart.",
        "Remove RINGRIFT_RAFT_ENABLED from `orchestrator_environment`. Raft's leader comes and goes, so it is also "
        "reported while the nodes agree on one leader.",
        repair="configure",
        traits=Trait.CAUSE | Trait.SECOND_LEADER,
        first=STABILIZE,
    ),
    "LEADER_ASTRAY": CatalogueEntry(
        "high",
        "The node acts as a second leader or follows the wrong one",
        "`stabilize` restarts the orchestrator when the quorum guard allows it.",
        'It is also reported for a voter in an old term, and for the coordinator while no node leads. See "Leaders" in '
        "operating.md.",
        repair="restart",
        traits=Trait.CONSEQUENCE | Trait.NEEDS_RESTART | Trait.SECOND_LEADER | Trait.LEADERSHIP,
    ),
    "SERVICE_DOWN": CatalogueEntry(
        "critical",
        "The orchestrator is not running",
        "`stabilize` configures and starts the service.",
        "Read the end of its log. emergency.md shows where to find it. Runs skip a node whose port is taken, and may "
        "skip one whose disk is full.",
        repair="restart",
        traits=Trait.RECOVERABLE,
        symptom_of="service",
    ),
    "NO_ORCHESTRATOR": CatalogueEntry(
        "medium",
        "No orchestrator is installed, so runs skip the node",
        "Install yours from its repository (`orchestrator_source: git`) or from a directory on the controller "
        "(`orchestrator_source: local`).",
        "Check the node's `ringrift_path` in the hosts file. If it is set, runs search no other folder.",
        traits=Trait.CAUSE | Trait.SKIPPED,
        first=DEPLOY,
        other_severity="high on a voter",
    ),
    "NOT_STARTED": CatalogueEntry(
        "high",
        "The run could not bring the node back into the cluster",
        "Fix the cause shown in the evidence on the node, then run `stabilize` again.",
        "Later runs usually try again, and roll back their changes if the start fails. Other nodes are still repaired.",
        traits=Trait.CAUSE,
        symptom_of="service",
        first=SHOW_LOG,
    ),
    "BUSY": CatalogueEntry(
        "medium",
        "The run skipped the node because a restart would kill its jobs",
        f"Run again when the jobs have finished. To restart now and lose them, run `{STABILIZE_NODE} -e "
        "p2p_busy=restart` with the same settings.",
        "By default, each run waits up to `p2p_busy_wait` seconds. Most new settings only take effect when a run "
        "restarts the node.",
        traits=Trait.CAUSE,
    ),
    "SERVICE_HUNG": CatalogueEntry(
        "critical",
        "The orchestrator is running but does not respond",
        "`stabilize` restarts the orchestrator when the quorum guard allows it.",
        "Check the node for LOOP_BLOCKED, DISK_LOW and MEMORY_KILLS. If it hangs again without them and the machine "
        "is not overloaded, the orchestrator probably has a bug.",
        repair="restart",
        traits=Trait.CONSEQUENCE | Trait.NEEDS_RESTART | Trait.RECOVERABLE,
        symptom_of="service",
    ),
    "SERVICE_SLOW": CatalogueEntry(
        "low",
        "The orchestrator responds too slowly",
        "Reduce the load on the node. If it refuses connections, check on which address it listens. Runs do not "
        "restart it for this, because a timeout does not prove that it hangs.",
        "Check the node for LOOP_BLOCKED and for other load. A voter that does not respond is not counted towards "
        "quorum.",
        symptom_of="service",
        first=f"{DIAGNOSE} -l NODE",
        other_severity="medium if every probe has failed on a machine that is not overloaded, and high if every probe "
        "has failed and it refuses connections, is not known to be connected, or was probed at least six times",
    ),
    "STATUS_UNREADABLE": CatalogueEntry(
        "high",
        "The orchestrator responds, but its /status cannot be read",
        "Fix the error in the evidence. Runs do not restart a node for this.",
        "Without /status, runs cannot see which heartbeats the node receives. docs/reports.md lists the size limit.",
        traits=Trait.CAUSE,
        symptom_of="service",
        first=node_command("curl -sS -m 10 -o /dev/null -w %{http_code},%{size_download} http://127.0.0.1:8770/status"),
    ),
    "PORT_TAKEN": CatalogueEntry(
        "high",
        "Another program is listening on the orchestrator's port",
        "Stop that program or move it to another port, then run `stabilize`.",
        "The orchestrator cannot listen while the port is taken. Runs do not stop that program, but RingRift's "
        "orchestrator or its unit may kill it at startup.",
        traits=Trait.CAUSE | Trait.PREVENTS_JOINING,
        symptom_of="service",
        first=node_command("ss -ltnp"),
    ),
    "START_LIMIT_HIT": CatalogueEntry(
        "high",
        "systemd has stopped restarting the service, because it failed too often",
        "`stabilize` resets the unit's failed state and starts it. If it fails again, fix the error at the end of "
        "its log.",
        "Check the node for IMPORTS_BROKEN, STALE_LOCK, PORT_TAKEN and DISK_LOW.",
        repair="restart",
        traits=Trait.CAUSE,
        symptom_of="service",
    ),
    "STARTING": CatalogueEntry(
        "low",
        "The orchestrator has just started and may need more time",
        "Check again in a few minutes.",
        "After `p2p_join_grace` seconds, it means that a new process has started.",
        traits=Trait.CONSEQUENCE,
        symptom_of="service",
        first=f"{DIAGNOSE} -l NODE",
    ),
    "STALE_LOCK": CatalogueEntry(
        "high",
        "A stale lock keeps the orchestrator from starting",
        "`stabilize` resets a lock that names its manager, and moves any other to quarantine. Every start by the "
        "collection's service does the same.",
        "The lock could not be cleared, or a process that died has left a new one. A stale PID file such as "
        "`logs/p2p.pid` is reported even if it blocks nothing.",
        repair="configure",
        tag="locks",
        traits=Trait.CAUSE | Trait.JOINING,
        probes=("locks",),
    ),
    "LOCK_UNDECIDED": CatalogueEntry(
        "medium",
        "Cannot determine whether the owner of a lock file is alive",
        "Inspect the file, and delete it if its owner is gone.",
        "Runs do not clear this file. If the orchestrator does not start, read the end of its log.",
        first=node_command("ls -l <file>"),
        other_severity="low if the orchestrator responds",
    ),
    "DUPLICATE_PROCESS": CatalogueEntry(
        "high",
        "More than one orchestrator is running on the node",
        "`stabilize` stops the extra orchestrators, and usually restarts the service.",
        "The guard refused the stop, or something starts them again. See RIVAL_MANAGER, START_CONFLICT and "
        "REMOTE_HEALER. An orchestrator in a container on the machine counts too, and runs don't stop it.",
        repair="restart",
        traits=Trait.CAUSE | Trait.NO_GRACE,
        probes=("processes", "daemons"),
    ),
    "RIVAL_MANAGER": CatalogueEntry(
        "high",
        "Another watchdog restarts or kills the orchestrator",
        "If `stabilize` restarts the node, it pauses the watchdog, or replaces it if it runs the orchestrator. To "
        "disable it permanently, remove it or set `orchestrator_disable_rivals`, which can cause a restart.",
        "Remove the watchdog shown in the evidence. Runs may leave one on which jobs depend. They can neither pause "
        "nor disable a unit of a user's systemd instance, and do not restart the node until you disable it.",
        repair="configure",
        probes=("rivals", "starts", "processes"),
        first=f"{STABILIZE_NODE} -e orchestrator_disable_rivals=true",
    ),
    "NODE_ID_MISMATCH": CatalogueEntry(
        "high",
        "The node ID differs from the name in the hosts file",
        "`stabilize` writes the correct ID to /etc/ringrift/node-id.",
        "The node has not restarted with the new files, or `orchestrator_extra_args` has `--node-id`. If the ID is "
        "the name of another managed member, runs skip the node unless they find that member on another machine.",
        repair="configure",
        traits=Trait.CAUSE | Trait.RECOVERABLE,
        first=STABILIZE,
    ),
    "SEEDS_OVERLAY_ONLY": CatalogueEntry(
        "high",
        "The node is not on Tailscale, but all its seeds are Tailscale addresses",
        "`stabilize` gives the node public seeds.",
        "A connected node only uses them at its next start, once a run such as `protect` has written them. Otherwise, "
        "see NOT_STARTED, SEED_DEAD and SEEDS_REFUSED. If no public seed responds, add others to `p2p_pinned_seeds`. "
        "A node with Tailscale in userspace mode counts as not on Tailscale.",
        repair="configure",
        tag="seeds",
        traits=Trait.CAUSE | Trait.JOINING,
        other_severity="info on a connected node",
    ),
    "SEEDS_UNREACHABLE": CatalogueEntry(
        "high",
        "The node cannot reach any of its first six seeds",
        "`stabilize` gives the node seeds that similar nodes can reach.",
        "If there are no other seeds, runs do not repair it. Run `curl -m 3 http://<seed>/health` on the node, then "
        "check its firewalls.",
        repair="configure",
        tag="seeds",
        traits=Trait.JOINING | Trait.PREVENTS_JOINING,
        other_severity="on a connected node info if there are other seeds, or else low if all probes timed out",
    ),
    "SEED_DEAD": CatalogueEntry(
        "medium",
        "A seed was left out because it is unreachable or not a member",
        "Check its address in the hosts file or in `p2p_pinned_seeds`. Public addresses can change.",
        "This is harmless while enough other seeds respond. If the address is pinned, remove it.",
        first="curl -m 3 http://<address>/health",
        other_severity="low if its node is not connected",
    ),
    "GPU_COORDINATOR": CatalogueEntry(
        "medium",
        "The hosts file wrongly keeps a GPU node from training",
        "`stabilize` corrects `role` and `training_enabled` in the hosts file. A node that still takes work may only "
        "get the file later.",
        "See FILE_BY_HAND, HOSTS_FILE_OLDER and the `why` lines at the end of the run.",
        repair="hosts file",
        tag="gpu_roles",
        probes=(),
        first=f"{STABILIZE} --check --diff",
    ),
    "COORDINATOR_ENV": CatalogueEntry(
        "medium",
        "RINGRIFT_IS_COORDINATOR is set on the wrong node, or missing on the leader",
        "`stabilize` sets the variable on the managed node that should lead, and removes it from the other managed "
        "nodes.",
        "The node has not restarted, or something else sets the variable. If the leader must change, run without `-l`.",
        repair="configure",
        tag="gpu_roles",
        traits=Trait.CAUSE | Trait.SECOND_LEADER,
    ),
    "NAT_WITHOUT_RELAY": CatalogueEntry(
        "high",
        "The node accepts no connections and has no relay",
        "`stabilize` assigns up to two relays.",
        "A connected node is not restarted for this, but may be if you edit its entry, as by adding `nat_blocked`. It "
        "gets the relays when a run next restarts it. If `protect` installs its keeper first, any later start uses "
        "them.",
        repair="configure",
        tag="relays",
        traits=Trait.JOINING | Trait.NEEDS_CONNECTION,
        other_severity="info on a connected node",
    ),
    "RELAY_SHORTAGE": CatalogueEntry(
        "medium",
        "There are too few relays for the nodes behind NAT",
        "Set `p2p_add_relays` to mark enough of the listed candidates `relay_capable: true`.",
        "It is also reported if all relays are at one provider. Rent a node with a public address, at another provider "
        "in that case, and mark it `relay_capable: true`. If the evidence lists relays with too many clients, give "
        "some clients another `relay_primary` in the hosts file.",
        first=f"{STABILIZE} -e p2p_add_relays=true",
    ),
    "LOOP_BLOCKED": CatalogueEntry(
        "medium",
        "The orchestrator's event loop was blocked for too long",
        "Find the code that blocks, and move its work off the event loop. For RingRift's orchestrator, runs usually "
        "print a command that profiles the main thread for two minutes; `select` means idle.",
        "On a managed node, stalls stay reported for up to an hour, and a main thread that has used 60 % of a core "
        "since its start is reported too. If the machine is overloaded, give it more CPU. On an unmanaged leader, run "
        "the printed command yourself during a stall.",
        first=node_command("uptime"),
        other_severity="RingRift's orchestrator gets low if overload explains the stalls or the only known one lasted "
        "less than 5 s, and otherwise high if a stall has lasted 60 s, or an unmanaged leader has lost that much and a "
        "quarter of its time; stalls that add up to ten minutes in an hour are always high",
    ),
    "CONFIG_DRIFT": CatalogueEntry(
        "medium",
        "The node's configuration differs from the desired state",
        "`stabilize` rewrites the managed files as one generation.",
        "A connected node may only get the files when a run restarts it. Otherwise, something may revert them.",
        repair="configure",
        traits=Trait.DRIFT,
        first=f"{STABILIZE_NODE} --check --diff",
        other_severity="info if the change can wait for the node's next start",
    ),
    "RESTART_PENDING": CatalogueEntry(
        "medium",
        "The orchestrator has not been restarted since its configuration or code changed",
        "`stabilize` restarts the orchestrator when the quorum guard allows it.",
        f"See BUSY, and the `why` lines at the end of the run. To restart now and lose any jobs, run `{STABILIZE_NODE} "
        "-e p2p_busy=restart` with the same settings. If the severity is info, add `-e p2p_force_restart=true`.",
        repair="restart",
        tag="restart",
        traits=Trait.CONSEQUENCE | Trait.DRIFT | Trait.NO_GRACE,
        other_severity="info if the change can wait for the node's next start, in which case runs do not restart it",
    ),
    "NOT_CONNECTED": CatalogueEntry(
        "high",
        "The orchestrator is running, but no other node receives its heartbeats",
        "`stabilize` corrects the node's seeds, relays and node ID, and restarts it. It may skip a node whose disk is "
        "full or that is off Tailscale.",
        "Run `curl -m 3 http://<voter>/health` on the node. Then see TOKEN_MISMATCH, CLOCK_SKEW and NODE_ID_MISMATCH.",
        repair="restart",
        traits=Trait.CONSEQUENCE | Trait.NEEDS_RESTART,
        symptom_of="service",
    ),
    "NOT_HEARD": CatalogueEntry(
        "low",
        "Cannot determine whether the node is connected",
        "Check again. Too few other nodes responded in time, which is common on a busy cluster.",
        "Check the other nodes for SERVICE_SLOW and LOOP_BLOCKED.",
        traits=Trait.CONSEQUENCE,
        symptom_of="service",
        first=DIAGNOSE,
    ),
    "VOTER_NOT_VOTING": CatalogueEntry(
        "high",
        "A voter responds but does not vote",
        "A voter that lost its state votes again as soon as a majority of all voters agrees on a leader without it.",
        "The evidence gives the reason. If the voter lost its state, start the other voters first.",
        traits=Trait.CONSEQUENCE,
        first=STABILIZE,
    ),
    "VOTER_UNFIT": CatalogueEntry(
        "high",
        "A node in the voter list cannot be a voter",
        "Choose another voter in `p2p_voters`, or correct the entry.",
        "If the node is not a member, it counts as a voter that is down until the other voters drop it. A member "
        "stays a voter, but is an unreliable one, for example in a container or behind NAT.",
        probes=(),
        first=f"{STABILIZE} --check --diff",
    ),
    "TOKEN_MISMATCH": CatalogueEntry(
        "critical",
        "The cluster token differs between nodes, or is missing on some",
        "Set `orchestrator_cluster_token` in a vault file to the token that most nodes have. Run without --limit so "
        "that every managed node gets it. Later runs need the same setting.",
        "A node has not restarted with the token. Set it on unmanaged nodes yourself, then run again while no node is "
        "unreachable, busy or in maintenance. If an unmanaged leader requires a token, use that one. Otherwise, if "
        "most of RingRift's orchestrators have none, remove it from the others.",
        repair="configure",
        traits=Trait.CAUSE,
        probes=("token", "processes", "starts"),
        first=f"{STABILIZE} -e @<vault-file>",
    ),
    "CLOCK_SKEW": CatalogueEntry(
        "medium",
        "The node's clock is wrong",
        "Start a time service on the node.",
        "A container uses the clock of its host, which only the provider can set. If the node's clock is right, check "
        "those of its peers.",
        traits=Trait.CAUSE | Trait.DELAYS_JOINING,
        first=node_command("timedatectl set-ntp true"),
    ),
    "DISK_LOW": CatalogueEntry(
        "medium",
        "The orchestrator's disk is almost full",
        "Free space or inodes on the node.",
        "When the disk is full, the orchestrator may fail to save its state or to start. It is reported from "
        "`p2p_disk_limit_percent`, also for an unmanaged leader, which reports its own usage.",
        traits=Trait.CAUSE | Trait.PREVENTS_JOINING,
        probes=("disk",),
        first=node_command("df -h"),
        other_severity="high from 90 % of the space, or if the file system is read-only",
    ),
    "FILE_CONTRADICTION": CatalogueEntry(
        "low",
        "The hosts file has an inconsistent or outdated entry",
        "Correct the entry in the hosts file.",
        "Runs continue unless the cluster has no hosts, or the entry causes an unsafe change of voters. `stabilize` "
        "adds a missing `nat_blocked` or Tailscale address itself.",
        first=f"{STABILIZE} --check --diff",
        other_severity="medium for a repeated voter, or a node that is excluded because it has no address",
    ),
    "FILE_MISSPELT": CatalogueEntry(
        "medium",
        "The hosts file has a misspelling that RingRift would misread",
        "`stabilize` uses the intended value and corrects the hosts file.",
        "If its severity is low, correct it yourself. Otherwise, see HOSTS_FILE_OLDER and the `why` lines at the end "
        "of the run.",
        repair="hosts file",
        traits=Trait.CAUSE,
        probes=(),
        first=f"{STABILIZE} --check --diff",
        other_severity="low if the value may be intended, in which case runs don't correct it",
    ),
    "FILE_BY_HAND": CatalogueEntry(
        "medium",
        "An entry in the hosts file needs a manual correction",
        "Make the change shown in the evidence, or remove the cause that it reports, such as an anchor or several "
        "keys on one line.",
        "Runs continue without this change.",
        probes=(),
        first=f"{STABILIZE} --check --diff",
    ),
    "ENGINE_UNSAFE": CatalogueEntry(
        "high",
        "The node has a version or setting that is known to be unsafe",
        "Upgrade or disable the component shown in the evidence. For a loopback address, correct `--advertise-host` "
        "or RINGRIFT_P2P_ADVERTISE_HOST.",
        "Runs continue. The evidence describes the risk.",
        traits=Trait.CAUSE,
        first=f"{DIAGNOSE} -l NODE",
        other_severity="medium if the node advertises a loopback or invalid address",
    ),
    "SEEDS_NOT_LASTING": CatalogueEntry(
        "info",
        "The node updates its own checkout, which reverts the seeds in its source code",
        "No action is needed. The seeds on the command line and in the environment are kept.",
        "This is harmless.",
        first=f"{DIAGNOSE} -l NODE",
    ),
    "IMPORTS_BROKEN": CatalogueEntry(
        "high",
        "The orchestrator cannot start because an import fails",
        "Install the missing package for the interpreter shown in the evidence.",
        "It is also reported if the orchestrator's own code or its virtual environment is broken; the run then prints "
        "another remedy. By default, `stabilize` only repairs an unset PYTHONPATH.",
        traits=Trait.CAUSE | Trait.DELAYS_JOINING | Trait.PREVENTS_JOINING,
        symptom_of="service",
        first=node_command("env PIP_BREAK_SYSTEM_PACKAGES=1 <python> -m pip install <package>"),
    ),
    "OBSERVATION_INVALID": CatalogueEntry(
        "high",
        "The node returned an invalid response, so its state is unknown",
        "Inspect the node. The module's output was altered, too large or too late.",
        "Unless the check merely timed out, do not trust the node. Compare its `python3` with the distribution's, or "
        "replace the node.",
        traits=Trait.CAUSE | Trait.NO_ACCESS,
        first="ansible NODE -b -m ringrift.p2p.node_info -a node_id=NODE -vvv",
    ),
    "START_CONFLICT": CatalogueEntry(
        "high",
        "Several services or scripts start an orchestrator on the node",
        "Keep only the service. Disable the other units in the evidence, and remove the start command from other "
        "scripts. Stopping a unit that runs an orchestrator can kill its jobs.",
        "They can compete for the port, as at the next boot, and one may kill the other's orchestrator. An edited "
        "ExecStart stays without effect.",
        traits=Trait.CAUSE,
        probes=("start_mechanisms", "starts"),
        first=node_command("systemctl disable --now <unit>"),
        other_severity="medium if an edited ExecStart has no effect",
    ),
    "NOT_ENABLED": CatalogueEntry(
        "medium",
        "The orchestrator is running but will not start after a reboot",
        "Enable its unit.",
        "After its next reboot, the node stays disconnected until a run, a person or one of the leader's healers "
        "starts it.",
        first=node_command("systemctl enable ringrift-p2p"),
    ),
    "HOSTS_FILE_SPREADING": CatalogueEntry(
        "medium",
        "The node has a newer hosts file, which RingRift may copy to all other nodes",
        "Someone may have edited it on the node. Merge any changes into your file, then copy that over the node's.",
        "The node's file still differs from yours, or something keeps rewriting it.",
        traits=Trait.CAUSE | Trait.NEEDS_ALL_NODES,
        first=node_command("cat <path>"),
    ),
    "HOSTS_FILE_OLDER": CatalogueEntry(
        "high",
        "The nodes have a newer hosts file than this run",
        "Take their file. The command shows the differences, and keeps a backup of yours. Until then, runs that "
        "report this do not correct your file, and RingRift's orchestrators keep theirs unless you use `p2p_gone`, "
        "`recover` or `rollback`.",
        "Link the inventory to the file that RingRift edits, instead of keeping a copy. See setup.md.",
        traits=Trait.CAUSE,
        first=f"{FETCH_HOSTS_FILE} -l <voter>",
    ),
    "PORT_CLOSED": CatalogueEntry(
        "high",
        "The node's firewall seems to block other nodes",
        "Open the orchestrator's port in the node's firewall. If the evidence has a rule, that lasts until the next "
        "boot or firewall reload, so add it to the firewall's configuration too.",
        "Check that the orchestrator is listening, and look in the provider's console for another firewall in front "
        "of the machine. If the node is behind NAT, set `nat_blocked: true`. A working voter to which no node can "
        "connect may get this finding even if no rule was found; open its port, or choose another voter.",
        traits=Trait.CAUSE | Trait.NEEDS_CONNECTION | Trait.NEEDS_ALL_NODES,
        first=node_command("nft list ruleset"),
    ),
    "SAME_MACHINE": CatalogueEntry(
        "high",
        "Two entries in the hosts file point to the same machine",
        "Remove the entry or correct its address. Until then, runs skip it.",
        "The provider may have reassigned the address of a terminated machine.",
        traits=Trait.CAUSE | Trait.SKIPPED,
        first=node_command("hostname"),
    ),
    "STARTED_ELSEWHERE": CatalogueEntry(
        "low",
        "The orchestrator runs outside the node's process tree, for example in a container",
        "Manage it where it was started. Runs skip the node.",
        "To let runs manage it, stop it there and set `orchestrator_source` for the node.",
        traits=Trait.CAUSE | Trait.SKIPPED,
        first=node_command("ss -ltnp"),
    ),
    "VOTERS_DIFFER": CatalogueEntry(
        "medium",
        "The node's voter list differs from the hosts file",
        "Run `stabilize` without --limit. It gives the node the list from the hosts file, and removes "
        "RINGRIFT_P2P_VOTERS. RingRift's orchestrator needs a restart for that.",
        "Correct RINGRIFT_P2P_VOTERS in `orchestrator_environment`, or remove it to use the hosts file. Resolve "
        'HOSTS_FILE_OLDER first, if it is reported. A run can refuse the change; see "Change voters" in machines.md.',
        traits=Trait.CAUSE,
        first=STABILIZE,
    ),
    "LEADER_FORCED": CatalogueEntry(
        "high",
        "The node has the forced-leader flag but is not the coordinator",
        "The flag survives restarts. `stabilize` clears it if there is no agreed leader, or if you set "
        "`orchestrator_reset_leader`.",
        "The run skipped the node, the guard or the node refused the reset, or something sets the flag again. Check "
        "`preferred_leader` in the node's own hosts file, and see COORDINATOR_ENV, RIVAL_MANAGER and REMOTE_HEALER.",
        repair="leader",
        traits=Trait.CAUSE | Trait.SECOND_LEADER | Trait.LEADERSHIP,
        first=f"{STABILIZE_NODE} -e orchestrator_reset_leader=true",
        other_severity="medium if only requests in its log show it",
    ),
    "LEADER_UNKNOWN": CatalogueEntry(
        "high",
        "The preferred leader is not in the hosts file, and no node sees it",
        "Correct or remove `preferred_leader` in the hosts file. If it is your own machine, start its orchestrator. "
        "Until then, the current coordinator is kept.",
        "`preferred_leader` must be the name of a host, or the node ID of your own machine.",
        traits=Trait.CAUSE | Trait.LEADERSHIP,
        first=f"{STABILIZE} --check --diff",
    ),
    "REVISION_SKEW": CatalogueEntry(
        "low",
        "The nodes run different revisions of the orchestrator",
        f"Run `{STABILIZE} -e orchestrator_update=true` to bring all checkouts to `orchestrator_revision` (`main` by "
        "default).",
        "The nodes still connect if the revisions use the same protocol. An update skips a node that would lose local "
        "changes other than seed lists, or that lacks a new package. Runs do not update an unmanaged leader; follow "
        "the printed remedy.",
        first=f"{STABILIZE} -e orchestrator_update=true --check --diff",
        other_severity="medium if an update has reached all nodes but the unmanaged leader",
    ),
    "MEMORY_KILLS": CatalogueEntry(
        "medium",
        "The kernel's OOM killer has killed processes on the node",
        "Run fewer jobs on the node, or give it more memory.",
        "A kill stays reported for up to 24 hours, or for as long as the cgroup that counted it exists. An unmanaged "
        "leader gets this finding without a kill, while it reports that 90 % of its memory is in use. In a container, "
        "read the count in the evidence instead of the kernel's log.",
        traits=Trait.CAUSE,
        first=node_command("journalctl -k -n 50"),
    ),
    "RESTART_LOOP": CatalogueEntry(
        "high",
        "The service is in a restart loop",
        "Fix the error at the end of its log. The finding is resolved once the orchestrator has run for ten minutes, "
        "and twice as long as before its last crash.",
        "Check the node for IMPORTS_BROKEN, STALE_LOCK, DISK_LOW and MEMORY_KILLS.",
        traits=Trait.DELAYS_JOINING,
        symptom_of="service",
        first=SHOW_LOG,
        other_severity="critical if it began within a day of a run's change to the code or the settings and has no "
        "other known cause, and medium if the restarts may be requested from outside",
    ),
    "DESCRIPTORS_LOW": CatalogueEntry(
        "medium",
        "The orchestrator is running out of file descriptors",
        "Raise the limit. The command lasts until the next restart; with systemd, set LimitNOFILE in the unit to make "
        "it permanent. If a container does not permit the command, ask its provider for a higher limit.",
        "From 5000 open descriptors, it is reported whatever the limit. They have probably leaked, and a restart "
        "frees them.",
        traits=Trait.CAUSE | Trait.NEEDS_CONNECTION,
        first=node_command("prlimit --nofile=65536 --pid <pid>"),
        other_severity="high if fewer than ten are free",
    ),
    "ZOMBIES": CatalogueEntry(
        "low",
        "Zombie processes are accumulating on the node",
        "Restart their parent process. Start containers with an init process.",
        "Each zombie holds a process ID. When the IDs run out, no new process can start.",
        first=node_command("ps -eo ppid,stat,comm"),
        other_severity="medium from 128 zombies, or if it reports as many running jobs, or 16 trainings, instead",
    ),
    "GPU_UNUSABLE": CatalogueEntry(
        "high",
        "A GPU is unusable",
        "Run nvidia-smi on the node, then reboot the machine. For a rented container, contact the provider.",
        "Correct any setting that the evidence shows, such as CUDA_VISIBLE_DEVICES, MIG or `gpu` in the hosts file. "
        "Otherwise, replace the machine.",
        traits=Trait.WORKLOAD,
        symptom_of="gpu",
        first=node_command("nvidia-smi"),
        other_severity="medium if the hosts file lists a GPU that the node does not have",
    ),
    "GPU_UNKNOWN": CatalogueEntry(
        "high",
        "Cannot determine whether the GPUs work",
        "Run nvidia-smi on the node.",
        "The GPUs are not counted as ready, and open alerts about them stay open.",
        traits=Trait.WORKLOAD,
        symptom_of="gpu",
        first=node_command("nvidia-smi"),
        other_severity="low if only PyTorch's state is unknown",
    ),
    "TORCH_WITHOUT_CUDA": CatalogueEntry(
        "high",
        "The node's PyTorch build has no CUDA support",
        "When no job is running on the node, install a CUDA build.",
        "Training runs on the CPU. https://pytorch.org/get-started/previous-versions/ lists the builds of earlier "
        "releases.",
        traits=Trait.WORKLOAD,
        symptom_of="torch",
        first=node_command(
            "<python> -m pip install torch==<version>+cu128 --index-url https://download.pytorch.org/whl/cu128"
        ),
    ),
    "TORCH_INCOMPATIBLE": CatalogueEntry(
        "high",
        "The node's PyTorch build does not support its GPU or driver",
        "When no job is running on the node, install a build that matches both.",
        "Training that needs this GPU fails or runs on the CPU. It is also reported if PyTorch cannot be imported, "
        "which is only tested while no job is running. https://pytorch.org/get-started/previous-versions/ lists the "
        "builds of earlier releases.",
        traits=Trait.WORKLOAD,
        symptom_of="torch",
        first=node_command("nvidia-smi"),
    ),
    "NO_WORK": CatalogueEntry(
        "high",
        "A ready GPU gets no work",
        "Read the end of the node's log for jobs that fail at once. If the GPU is idle on purpose, mute this "
        "finding for the node, or set `p2p_idle_limit` to 0.",
        "A worker without a GPU can get this finding too. By default, most of RingRift's schedulers skip a node "
        "whose disk is 70 % full or whose memory is 75 % full, but it may still claim queued work. The leader "
        "reads the hosts file for its work queue only once, so it must restart after a node is added, or its training "
        "or self-play is enabled.",
        traits=Trait.WORKLOAD | Trait.NEEDS_CONNECTION | Trait.NEEDS_QUEUE,
        probes=("view", "gpus", "jobs", "orchestrator", "torch", "halted", "processes", "journal"),
        first=SHOW_LOG,
        other_severity="low at first if the only cause is an empty queue that the leader is not meant to fill, "
        "medium at first if its jobs only use the CPU, "
        "and low or medium if one of several jobs hangs, if a training runs twice, if the node merely has no "
        "leader or the wrong one, or if the leader leaves it out or waits for a training that no longer runs there; "
        "medium for a GPU that its orchestrator has not found or that lacks free memory, and for work that its entry "
        "disables",
    ),
    "WORK_STUCK": CatalogueEntry(
        "high",
        "A type of work waits on the leader, but no node does it",
        "Fix the error in the evidence. Without one, check that a connected node may do this type of work. The "
        "command lists the latest failures, except timeouts.",
        "Waiting work is resolved when such an item runs or none waits. "
        "Repeated failures stay reported for up to three hours "
        "after the last one. It is also reported while the leader responds to requests for its queue with a server "
        "error, or doubts its own role, quorum or connections, and for work that completes without being done.",
        traits=Trait.WORKLOAD | Trait.NEEDS_QUEUE,
        probes=("view",),
        first="curl -m 10 'http://<leader-address>:8770/work/history?status=failed&limit=5'",
        other_severity="medium for waiting or failing items until none has completed for three hours, or three items "
        "in a row have failed or completed at once, for items that are reserved for a node that cannot take them, "
        "for a leader that creates no work, and for one that only doubts its quorum or connections",
    ),
    "RECURRING_ERROR": CatalogueEntry(
        "medium",
        "A part of the orchestrator keeps failing",
        "Fix the error in the evidence. If you know that it is harmless, mute this finding for the node.",
        "A logged error is resolved after two minutes without it, or 2.5 times its usual interval if that is longer, "
        "or by a restart. A background loop must run without errors again. A part that the orchestrator has given up "
        "on needs a restart. Failed trainings, a model that could not be fetched, and a bug that was logged fewer than "
        "five times or has ended five jobs are resolved after 30 minutes.",
        traits=Trait.NEEDS_CONNECTION,
        probes=("journal", "view", "disk"),
        first=SHOW_LOG,
        other_severity="high if an error that lasts has a word such as `work`, `job` or `training`, or if a bug or a "
        "missing module keeps a disconnected node from sending heartbeats",
    ),
    "PROBE_FAILED": CatalogueEntry(
        "high",
        "A part of the check failed, so other problems may be hidden",
        "Check again. If it fails again, fix the cause in the evidence.",
        "Open alerts that depend on the probe stay open. A probe without a result usually waits for a hung mount or "
        "an overloaded machine.",
        traits=Trait.CAUSE | Trait.WORKLOAD,
        first=f"{DIAGNOSE} -l NODE",
    ),
    "TRAINING_KILLED": CatalogueEntry(
        "high",
        "RingRift's orphan cleaner has killed a training",
        "The cleaner kills untracked processes with `selfplay` or `gumbel` in their command line. Give the training a "
        "data path without these words, for example through a symbolic link, and start it again.",
        "A kill stays reported for up to 24 hours. The cleaner kills such a training about 15 minutes after it "
        "starts. RingRift resolves symbolic links for the NNUE trainings that it starts, so their data's real path "
        "must not contain these words. Each start of the orchestrator also kills trainings whose parent is PID 1, "
        "whatever their data path.",
        traits=Trait.WORKLOAD,
        probes=("resources", "killed_jobs"),
        first=SHOW_LOG,
    ),
    "OVERLAY_DOWN": CatalogueEntry(
        "high",
        "The node is not on Tailscale at the address in the hosts file",
        "Run the command from the evidence on the node, or correct the entry in the hosts file. If the daemon is "
        "installed but not running, `stabilize` starts it on a node with systemd or `needs_userspace_tailscale`.",
        "If its severity is high, nodes that know only its Tailscale address cannot reach it.",
        traits=Trait.CAUSE,
        symptom_of="tailscale",
        first=node_command("tailscale status"),
        other_severity="medium if the hosts file only omits that Tailscale runs in userspace",
    ),
    "OVERLAY_STOPPED": CatalogueEntry(
        "high",
        "Someone has disconnected the node from Tailscale",
        "Run `tailscale up` on the node.",
        "Someone ran `tailscale down`, perhaps on purpose. Ask before you reconnect it.",
        traits=Trait.CAUSE | Trait.PREVENTS_JOINING,
        symptom_of="tailscale",
        first=node_command("tailscale up"),
    ),
    "OVERLAY_OFFLINE": CatalogueEntry(
        "high",
        "Tailscale is running on the node but is not connected to its network",
        "Check in Tailscale's admin console whether the machine was removed. If so, log the node in again. "
        "Otherwise, check that it can reach the coordination server.",
        "Restarting the orchestrator does not help, so runs do not restart it for this.",
        traits=Trait.CAUSE | Trait.PREVENTS_JOINING,
        symptom_of="tailscale",
        first=node_command("tailscale status"),
        other_severity="medium while the node is still connected",
    ),
    "OVERLAY_KEY_EXPIRED": CatalogueEntry(
        "high",
        "The node's Tailscale key has expired",
        "Log the node in again, or disable key expiry for it in Tailscale's admin console.",
        "If `tailscale up` requires the node's other flags, such as `--hostname`, run the command that it prints. A "
        "Tailscale admin can extend the key briefly without access to the node.",
        traits=Trait.CAUSE | Trait.PREVENTS_JOINING,
        symptom_of="tailscale",
        first=node_command("tailscale up --force-reauth --auth-key=<key>"),
    ),
    "OVERLAY_KEY_EXPIRING": CatalogueEntry(
        "high",
        "The node's Tailscale key expires within a week",
        "Disable key expiry for the node in Tailscale's admin console, or log it in again.",
        "When the key expires, the node drops off Tailscale and must log in again.",
        traits=Trait.CAUSE,
        symptom_of="tailscale",
        first=node_command("tailscale status"),
    ),
    "OVERLAY_NOT_APPROVED": CatalogueEntry(
        "high",
        "The node is waiting for approval to join Tailscale",
        "Ask an admin to approve the machine in Tailscale's admin console. This cannot be done on the node.",
        "No admin has approved the machine yet.",
        traits=Trait.CAUSE | Trait.PREVENTS_JOINING,
        symptom_of="tailscale",
        first=node_command("tailscale status"),
    ),
    "FIREWALL_MISSING": CatalogueEntry(
        "medium",
        "`orchestrator_firewall` is set, but the firewall is not active",
        "Follow the instruction in the evidence.",
        "The orchestrator's port may be open to everyone. A container without systemd keeps this finding while the "
        "setting is on.",
        first=f"{STABILIZE_NODE} -e orchestrator_firewall=true",
    ),
    "REMOTE_HEALER": CatalogueEntry(
        "low",
        "The leader can restart other orchestrators over SSH, even during a run",
        "Set `orchestrator_remote_healers: false` in group_vars, and run `protect`. Nothing restarts; it takes effect "
        "when the leader next starts. For an unmanaged leader, see the evidence.",
        "It always does, because the leader's auto-deployer has no off switch. If a healer starts an orchestrator "
        "during a restart, that restart can fail.",
        first=f"{PROTECT} -e orchestrator_remote_healers=false",
        other_severity="info if there is no healer that a run could switch off",
    ),
    "CRASH_RECOVERED": CatalogueEntry(
        "low",
        "The orchestrator exited unexpectedly in the last 24 hours",
        "No repair is needed if it happened once and the orchestrator runs again. The evidence usually shows how it "
        "exited.",
        "Check the node for MEMORY_KILLS and RIVAL_MANAGER. Frequent crashes become RESTART_LOOP. Exits are only "
        "recorded on a node with a keeper or watcher.",
        probes=("journal",),
        first=SHOW_LOG,
        other_severity="medium for an hour after a lack of resources, or after a second crash of the same kind within "
        "an hour, and high from the fifth crash in a day, until the orchestrator stays up",
    ),
    "HANG_RECOVERED": CatalogueEntry(
        "low",
        "The keeper restarted a hung orchestrator in the last 24 hours",
        "No action is needed if it happened once and the new process responds. The evidence shows what the process "
        "was doing.",
        "Check the node for LOOP_BLOCKED, DISK_LOW and MEMORY_KILLS. If the orchestrator was only slow, raise "
        "`orchestrator_hang_seconds`.",
        first=f"{DIAGNOSE} -l NODE",
        other_severity="medium for an hour, or if the new process times out too, and high from the third hang in 24 "
        "hours",
    ),
    "UNPROTECTED": CatalogueEntry(
        "info",
        "The node would not recover from every failure by itself",
        "`protect` gives it the keeper without restarting anything.",
        "If the node needs a repair, run `stabilize` first. Otherwise, `protect` reports why it skipped the node. If "
        "it needs a restart, run `stabilize` with `-e p2p_protect_by_restart=true`. That does not help if the keeper "
        "can't run its orchestrator.",
        first=PROTECT,
        other_severity="medium if the keeper is still in maintenance although `p2p_maintenance` was removed",
    ),
    "KEEPER_OUTDATED": CatalogueEntry(
        "info",
        "The node is protected by the keeper or watcher of an earlier release",
        "`protect` usually replaces a watcher without restarting anything. A keeper is replaced at the next restart "
        "by a run, which `stabilize` with `-e p2p_protect_by_restart=true` requests. `p2p_busy` applies to jobs that "
        "would not survive it.",
        "The keeper of release 1.3.0 normally stays while the node runs jobs.",
        first=PROTECT,
    ),
    "LEADER_WITHOUT_STANDBY": CatalogueEntry(
        "info",
        "The leader is a single point of failure",
        "Normally, no voter replaces a dead leader. Choose a successor now: a managed node that is neither ephemeral "
        "nor behind NAT. Give it `role: standby_coordinator`; its idle GPU then causes no NO_WORK. If the leader "
        f"dies, run `{STABILIZE} -e p2p_leader=<node>`.",
        "Schedule `diagnose` with `p2p_notify` on a machine other than the leader, so that the next check alerts you "
        "to a dead leader.",
        traits=Trait.LEADERSHIP,
        first=DIAGNOSE,
    ),
    "PIPELINE_MANAGER": CatalogueEntry(
        "low",
        "The training pipeline's manager can restart orchestrators",
        "Leave it running; runs don't stop it. In its environment, RINGRIFT_P2P_MAX_FAILURES=1000000 and "
        "RINGRIFT_P2P_ISOLATION_ENABLED=0 stop most restarts of this node's orchestrator, and "
        "RINGRIFT_CLUSTER_P2P_RECOVERY_INTERVAL=1000000 most restarts of other nodes.",
        "It can still restart orchestrators, for example when it starts, if fewer than 80 % of the voters are up, "
        "after failed partition healing, and on a node behind NAT.",
        first=f"{DIAGNOSE} -l NODE",
    ),
    "SEEDS_REFUSED": CatalogueEntry(
        "high",
        "Too few seeds are usable for a class of nodes",
        "Give more nodes an address that these nodes can reach (`p2p_public_host` in the hosts file), or add such "
        "seeds to `p2p_pinned_seeds`. The evidence shows what is missing.",
        "Runs neither repair, protect nor start the orchestrators of these nodes. A node that is ephemeral, at "
        "Vast.ai or RunPod, or reached through a relay is never a seed, even if it is pinned.",
        traits=Trait.CAUSE,
        first=f"{STABILIZE} --check --diff",
    ),
    "PAUSED": CatalogueEntry(
        "info",
        "Runs are paused and change nothing",
        "When the pause is no longer needed, resume the runs or remove `p2p_paused`.",
        "`p2p_paused` is set, or `resume` did not reach a voter. The evidence shows which.",
        traits=Trait.CAUSE,
        first="ansible-playbook ringrift.p2p.resume",
    ),
    "MAINTENANCE": CatalogueEntry(
        "info",
        "The node is in maintenance, so runs check it but do not change it",
        "When maintenance is finished, remove the node's `p2p_maintenance` and run `stabilize`.",
        "The node gets no repairs and no alerts of its own. Findings about the cluster, such as its quorum, still "
        "send alerts. Once `stabilize` has passed the setting on, an up-to-date keeper neither starts nor kills an "
        "orchestrator. If you create /etc/ringrift/maintenance on the node instead, the keeper obeys it until you "
        "remove it, but runs only do so while they can reach the node.",
        traits=Trait.CAUSE | Trait.SKIPPED,
        probes=(),
        first=f"{DIAGNOSE} -l NODE",
    ),
}

# With this summary, RECURRING_ERROR explains why a node is disconnected.
BROKEN_HEARTBEATS = "A bug or a missing module keeps the orchestrator from sending heartbeats"


def prevents_joining(code: Code, summary: str) -> bool:
    """Return whether a finding keeps a disconnected node so, however often it is restarted."""
    return code in Trait.PREVENTS_JOINING.codes or summary == BROKEN_HEARTBEATS
