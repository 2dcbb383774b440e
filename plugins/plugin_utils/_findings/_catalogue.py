# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The catalogue of findings: the only list of them. `docs/findings.md` is generated from it."""

from __future__ import annotations

import typing as t

# `info` is nothing to repair: no run or script fails because of it.
SEVERITIES = ("critical", "high", "medium", "low", "info")

# The stage of a run that acts on a finding. None means that a person has to.
FILE = "hosts file"
CONFIGURE = "configure"
RESTART = "restart"
OVERLAY = "overlay"
LEADER = "leader"


# The order of findings: CAUSE if others follow from it, CONSEQUENCE if it follows from others, DIFFERENCE if only files
# or revisions differ, else FAULT.
CAUSE, FAULT, CONSEQUENCE, DIFFERENCE = range(4)


STABILIZE = "ansible-playbook ringrift.p2p.stabilize"
STABILIZE_NODE = f"{STABILIZE} -l NODE"
DIAGNOSE = "ansible-playbook ringrift.p2p.diagnose"
RECOVER = "ansible-playbook ringrift.p2p.recover"
DEPLOY = f"{STABILIZE_NODE} -e orchestrator_source=git -e orchestrator_repository=URL"
PING = "ansible NODE -m ping -vvv"


class Code(t.NamedTuple):
    """One entry of the catalogue."""

    severity: str
    summary: str
    # What ends it.
    remedy: str
    # What it means, or what to do next, if the finding remains.
    stays: str
    # The stage that repairs it. None: a person has to.
    repair: str | None = None
    rank: int = FAULT
    # The first command to run; NODE and other words in capitals are to be filled in.
    first: str = STABILIZE_NODE


def on_node(words: str) -> str:
    """The command that runs a program on the node."""
    return f"ansible NODE -b -m command -a '{words}'"


LOG = on_node("journalctl -u ringrift-p2p -n 50")


CATALOGUE: dict[str, Code] = {
    "CONTROLLER_OFFLINE": Code(
        "critical",
        "This machine reaches none of the nodes",
        "Check its own network first: its connection, its VPN, and firewalls on the way. Nothing is known of the "
        "cluster.",
        "Try from another machine. If that reaches none either, ask the providers.",
        rank=CAUSE,
        first="ip route",
    ),
    "UNREACHABLE": Code(
        "critical",
        "The node could not be reached over SSH, or nothing could be run on it",
        "Check that the machine is rented and running, that its address, user and key in the hosts file are right, "
        "that the user may become root, and that Python is installed. Or mark it `status: offline`.",
        "Its evidence has SSH's own words. A machine that is gone: `status: offline`.",
        rank=CAUSE,
        first=PING,
    ),
    "MACHINE_GONE": Code(
        "medium",
        "The machine has not been reached for a long time, and no node sees it: it is probably gone",
        "Confirm it: the run marks the machine `status: terminated` in the hosts file and stops planning with it.",
        "If it is still rented, see UNREACHABLE.",
        rank=CAUSE,
        first=f"{STABILIZE} -e p2p_gone=NODE",
    ),
    "NOT_LISTED": Code(
        "medium",
        "A node takes part in the cluster, but is not a member according to the hosts file",
        "Add it to the hosts file, or stop its orchestrator. Runs don't repair it, and don't report when it is down.",
        "Somebody may run it on purpose. The leader can launch machines, too.",
        first="curl -m 3 http://ADDRESS/health",
    ),
    "QUORUM_AT_RISK": Code(
        "critical",
        "The voters have no majority, or would lose it with the next failure",
        "The run starts the voters that it can reach before it stops anything. Bring the others back yourself, or "
        "replace them.",
        "Voters that SSH does not reach need you. For one that is gone for good, give its entry in the hosts file "
        f"the address of a new machine; without one, `{STABILIZE} -e p2p_gone=NODE`. If a majority is gone for "
        f"good: `{RECOVER} -e p2p_survivors=LEFT,LEFT -e p2p_gone=NODE,NODE,NODE`.",
        repair=RESTART,
        rank=CONSEQUENCE,
        first=STABILIZE,
    ),
    "LEADER_DISAGREEMENT": Code(
        "critical",
        "The voters do not agree on one leader",
        "The nodes that disagree are restarted, one at a time. The evidence names them, or says what a restart can't "
        "repair and who has to.",
        'Do what its remedy says, then look at operating.md, "Leaders".',
        repair=RESTART,
        rank=CONSEQUENCE,
        first=STABILIZE,
    ),
    "RAFT_ELECTS": Code(
        "high",
        "Raft elects a leader in addition to the coordinator",
        "Raft is switched off (RINGRIFT_RAFT_ENABLED=false) on a majority of the voters, one after the other. The "
        "others need no restart.",
        "`orchestrator_environment` sets RINGRIFT_RAFT_ENABLED: remove it there.",
        repair=CONFIGURE,
        rank=CAUSE,
        first=STABILIZE,
    ),
    "LEADER_ASTRAY": Code(
        "high",
        "The node does not agree with the others on the leader: it leads itself, or follows another one",
        "The service is restarted under the guard.",
        "Look for COORDINATOR_ENV and LEADER_FORCED on it: the cause is still there.",
        repair=RESTART,
        rank=CONSEQUENCE,
    ),
    "SERVICE_DOWN": Code(
        "critical",
        "No orchestrator answers on the node",
        "The service is configured and started.",
        "Read what it logged last: `journalctl -u ringrift-p2p -n 50`, in a container "
        "`/var/log/ringrift/orchestrator.log`.",
        repair=RESTART,
    ),
    "NO_ORCHESTRATOR": Code(
        "medium",
        "No orchestrator is installed on the node, so runs leave it alone",
        "To install yours, name its repository (`orchestrator_source: git`) or a folder of the controller (`local`).",
        "The path that the hosts file gives for it (`ringrift_path`) may be wrong.",
        rank=CAUSE,
        first=DEPLOY,
    ),
    "NOT_STARTED": Code(
        "high",
        "The node was out of the cluster, and the run could not bring it back",
        "The evidence has the cause, and the last line that the orchestrator logged. Correct that on the node, then "
        "run again.",
        "Each run tries again, and restores the old configuration if that fails. Other nodes are still repaired.",
        rank=CAUSE,
        first=LOG,
    ),
    "BUSY": Code(
        "medium",
        "The node runs jobs that a start or restart would end, so the run left it as it is",
        f"Run again when they have ended. To give them up: `{STABILIZE_NODE} -e p2p_busy=restart`.",
        "Each run waits for `p2p_busy_wait` seconds. Files that it wrote take effect at the next start.",
        rank=CAUSE,
    ),
    "SERVICE_HUNG": Code(
        "critical",
        "The orchestrator process lives but does not answer",
        "The service is restarted under the guard.",
        "See LOOP_BLOCKED, DISK_LOW and MEMORY_KILLS of the node. If it hangs again, the orchestrator has a bug.",
        repair=RESTART,
        rank=CONSEQUENCE,
    ),
    "SERVICE_SLOW": Code(
        "low",
        "The orchestrator answers too late, but others see its heartbeat: the node is busy",
        "Nothing: it keeps running. A voter that answers too late does not count towards the majority.",
        "See LOOP_BLOCKED, and check what else runs on the machine.",
        first=f"{DIAGNOSE} -l NODE",
    ),
    "STARTING": Code(
        "low",
        "The orchestrator was started a moment ago, and may need more time",
        "Nothing now: look again in a few minutes.",
        "After `p2p_join_grace` seconds, the next run repairs it.",
        rank=CONSEQUENCE,
        first=f"{DIAGNOSE} -l NODE",
    ),
    "STALE_LOCK": Code(
        "high",
        "A lock whose owner is dead keeps the orchestrator from starting",
        "The lock is reset, or moved into quarantine if it is a PID file. From then on, each start does the same.",
        "Something writes it again: see RIVAL_MANAGER and DUPLICATE_PROCESS of the node.",
        repair=CONFIGURE,
        rank=CAUSE,
    ),
    "LOCK_UNDECIDED": Code(
        "medium",
        "It can't be proved whether the owner of a lock file is alive",
        "Look at the file. When you know that its owner is gone, delete it.",
        "Runs never touch it. If the orchestrator does not start, its log names the lock that it waits for.",
        first=on_node("ls -l FILE"),
    ),
    "DUPLICATE_PROCESS": Code(
        "high",
        "More than one orchestrator runs on the node",
        "All except the service's own process are stopped gracefully.",
        "Something starts them again: see RIVAL_MANAGER, START_CONFLICT and REMOTE_HEALER.",
        repair=RESTART,
        rank=CAUSE,
    ),
    "RIVAL_MANAGER": Code(
        "high",
        "Something else restarts or kills the orchestrator on this node",
        "It is paused while a run works on the node. `orchestrator_disable_rivals` disables it for good; or remove it "
        "by hand.",
        "Remove what the evidence names.",
        repair=CONFIGURE,
        first=f"{STABILIZE_NODE} -e orchestrator_disable_rivals=true",
    ),
    "NODE_ID_MISMATCH": Code(
        "high",
        "The node uses another name than the hosts file gives it",
        "The identity is written to /etc/ringrift/node-id.",
        "Its own start sets the name: look for `--node-id` and `RINGRIFT_NODE_ID` there.",
        repair=CONFIGURE,
        rank=CAUSE,
    ),
    "SEEDS_OVERLAY_ONLY": Code(
        "high",
        "The node is outside the overlay and every seed in effect is an overlay address",
        "Public seeds are put first on its command line, in its environment and in its source.",
        "No public seed answers the node (SEED_DEAD, SEEDS_REFUSED): name others in `p2p_pinned_seeds`.",
        repair=CONFIGURE,
        rank=CAUSE,
    ),
    "SEEDS_UNREACHABLE": Code(
        "high",
        "None of the first six seeds in effect answers from this node",
        "The node gets seeds that answer nodes of its class.",
        "The node reaches nobody: try `curl -m 3 http://SEED/health` on it, then check its firewalls.",
        repair=CONFIGURE,
    ),
    "SEED_DEAD": Code(
        "medium",
        "A planned seed was left out, because no node of its class can reach it",
        "Check the address in the hosts file or the pinned seeds. Public addresses change.",
        "Nothing breaks while enough other seeds answer. Remove the address from the pinned seeds.",
        first="curl -m 3 http://ADDRESS/health",
    ),
    "GPU_COORDINATOR": Code(
        "medium",
        "A GPU node is marked coordinator in the hosts file, which disables training on it",
        "Its role and training_enabled are corrected in the hosts file, then in the nodes' copies.",
        "The hosts file could not be written: see *why* at the end of the run.",
        repair=FILE,
        first=f"{STABILIZE} --check --diff",
    ),
    "COORDINATOR_ENV": Code(
        "medium",
        "RINGRIFT_IS_COORDINATOR is set where it must not be, or on no voter or several",
        "It is removed from GPU nodes and left on exactly one voter.",
        "It is set in a place that runs may not change. The evidence names it.",
        repair=CONFIGURE,
        rank=CAUSE,
    ),
    "NAT_WITHOUT_RELAY": Code(
        "high",
        "The node cannot accept connections and no relay is in effect for it",
        "A primary and a secondary relay are assigned.",
        "There is no relay left for it: see RELAY_SHORTAGE.",
        repair=CONFIGURE,
    ),
    "RELAY_SHORTAGE": Code(
        "medium",
        "Too few relay-capable nodes for the nodes behind NAT",
        "Have the named candidates marked `relay_capable: true` (`p2p_add_relays`), or add public nodes.",
        "Rent a node with a public address and mark it `relay_capable: true`. If the evidence names relays with too "
        "many clients, give some of these another `relay_primary` in the hosts file.",
        first=f"{STABILIZE} -e p2p_add_relays=true",
    ),
    "LOOP_BLOCKED": Code(
        "medium",
        "The orchestrator's event loop was blocked for too long",
        "If the load of the machine is high, give it more CPU. Otherwise upgrade to an orchestrator that only sends "
        "changes, or reduce the state that it serialises at once.",
        "On an idle machine, the orchestrator itself is the cause. Only an upgrade helps.",
        first=on_node("uptime"),
    ),
    "CONFIG_DRIFT": Code(
        "medium",
        "The node's configuration differs from the plan",
        "The managed files are written as one generation.",
        "Something changes the files back: another tool, cron, or the container's on-start script.",
        repair=CONFIGURE,
        rank=DIFFERENCE,
        first=f"{STABILIZE_NODE} --check --diff",
    ),
    "RESTART_PENDING": Code(
        "medium",
        "The running orchestrator uses an older configuration or older code than the node's files",
        "The service is restarted under the guard.",
        "The guard refused, or jobs run: *why* at the end of the run says so. To restart all the same, which ends "
        f"them: `{STABILIZE_NODE} -e p2p_busy=restart`.",
        repair=RESTART,
        rank=CONSEQUENCE,
    ),
    "NOT_CONNECTED": Code(
        "high",
        "The node answers for itself, but no other node's record of its heartbeat moves",
        "See its other findings, such as seeds, relays, identity and token. They are repaired, then the node restarts.",
        "Try `curl -m 3 http://VOTER/health` on the node. Then see TOKEN_MISMATCH, CLOCK_SKEW and NODE_ID_MISMATCH.",
        repair=RESTART,
        rank=CONSEQUENCE,
    ),
    "NOT_HEARD": Code(
        "low",
        "Nobody has heard the node, but too few others answered in time to prove that it is out of the cluster",
        "Nothing now: a cluster at work answers late. Look again.",
        "See SERVICE_SLOW and LOOP_BLOCKED of the other nodes.",
        rank=CONSEQUENCE,
        first=DIAGNOSE,
    ),
    "VOTER_NOT_VOTING": Code(
        "high",
        "A voter answers, but does not vote",
        "See the evidence. A voter that lost its state votes again as soon as a majority of all voters, without it, "
        "agrees on a leader.",
        "Start the other voters first: they have to agree on a leader without it.",
        rank=CONSEQUENCE,
        first=STABILIZE,
    ),
    "VOTER_UNFIT": Code(
        "high",
        "A node in the list of voters can't be a voter",
        "Choose another voter in `p2p_voters`, or correct the entry.",
        "It counts as a voter that is down, so the cluster tolerates one failure fewer.",
        first=f"{STABILIZE} --check --diff",
    ),
    "TOKEN_MISMATCH": Code(
        "critical",
        "The shared token differs between nodes, or is missing on some",
        "Give the token that most nodes have as `orchestrator_cluster_token`, from a vault, and run without --limit, "
        "so that every node gets it. Later runs need it, too.",
        "A node's own start sets another token. Remove it there; the evidence names the node.",
        repair=CONFIGURE,
        rank=CAUSE,
        first=f"{STABILIZE} -e @VAULT",
    ),
    "CLOCK_SKEW": Code(
        "medium",
        "The node's clock is wrong",
        "Start a time service on the node.",
        "A container uses the clock of its host, which only the provider can set.",
        rank=CAUSE,
        first=on_node("timedatectl set-ntp true"),
    ),
    "DISK_LOW": Code(
        "medium",
        "The disk with the orchestrator's folder is almost full",
        "Free space on the node.",
        "When the disk is full, the orchestrator can't save its state and won't start again.",
        rank=CAUSE,
        first=on_node("df -h"),
    ),
    "FILE_CONTRADICTION": Code(
        "low",
        "Two entries in the hosts file contradict each other",
        "Correct the entry in the hosts file.",
        "The run goes by what the evidence says; nothing else happens.",
        first=f"{STABILIZE} --check --diff",
    ),
    "FILE_MISSPELT": Code(
        "medium",
        "Something in the hosts file is misspelt, and RingRift would read it differently",
        "The run uses what is meant, and corrects the hosts file.",
        "It is not clear what is meant, and the evidence names the place; or the hosts file could not be written: see "
        "*why* at the end of the run.",
        repair=FILE,
        rank=CAUSE,
        first=f"{STABILIZE} --check --diff",
    ),
    "FILE_BY_HAND": Code(
        "medium",
        "An entry in the hosts file needs a correction that a run can't make",
        "Make the change that the evidence names, or write the entry with one key per line.",
        "Runs continue without this change.",
        first=f"{STABILIZE} --check --diff",
    ),
    "ENGINE_UNSAFE": Code(
        "high",
        "The node runs a version, or has a setting, that is known to be dangerous",
        "The evidence says what to upgrade or switch off.",
        "The evidence describes the risk. Runs continue anyway.",
        rank=CAUSE,
        first=f"{DIAGNOSE} -l NODE",
    ),
    "SEEDS_NOT_LASTING": Code(
        "low",
        "The node updates its own checkout, which undoes changes to the seeds in its source",
        "Nothing: the seeds on the command line and in the environment stay.",
        "Harmless.",
        first="none is needed",
    ),
    "IMPORTS_BROKEN": Code(
        "high",
        "The orchestrator's last start failed at its imports",
        "Install the missing package for the interpreter that the evidence names.",
        "The node stays down until the package is installed.",
        rank=CAUSE,
        first=on_node("env PIP_BREAK_SYSTEM_PACKAGES=1 INTERPRETER -m pip install PACKAGE"),
    ),
    "OBSERVATION_INVALID": Code(
        "high",
        "The node's answer is not a valid observation, so nothing is known about it",
        "Look at the node: something on it replaces the module's answer, or it ran out of time or memory.",
        "Don't trust the node: compare its `python3` with the distribution's, or rent another node.",
        rank=CAUSE,
        first="ansible NODE -b -m ringrift.p2p.node_info -a node_id=NODE -vvv",
    ),
    "START_CONFLICT": Code(
        "high",
        "Several services or scripts would each start an orchestrator on this node",
        "Keep only the service: disable the other units that the evidence names, and take the start out of other "
        "scripts.",
        "At the next boot, the first one to start gets the port.",
        rank=CAUSE,
        first=on_node("systemctl disable --now UNIT"),
    ),
    "NOT_ENABLED": Code(
        "medium",
        "The orchestrator runs, but nothing would start it after a reboot",
        "Enable its unit.",
        "The node will be missing after its next reboot, until a run starts it.",
        first=on_node("systemctl enable ringrift-p2p"),
    ),
    "HOSTS_FILE_SPREADING": Code(
        "medium",
        "One node has a newer hosts file than all others, and RingRift's software will copy it to them",
        "Compare it with yours: somebody may have changed it there. Take over what is missing in yours, or replace the "
        "node's copy with it.",
        "Something on the node writes the file again: look for its origin there.",
        rank=CAUSE,
        first=on_node("cat PATH"),
    ),
    "HOSTS_FILE_OLDER": Code(
        "high",
        "The voters have a newer hosts file than this run",
        "Compare both: another operator may have changed theirs. Take over what is missing in yours. If yours is "
        "right, `touch` it. Until then, runs neither correct it nor give it to nodes that work.",
        "The nodes' copies come from another machine: agree on one place for the file, such as its repository.",
        rank=CAUSE,
        first=DIAGNOSE,
    ),
    "PORT_CLOSED": Code(
        "high",
        "The node's own firewall keeps other nodes out",
        "Open the orchestrator's port in the node's firewall. The rule in the evidence does so until the next boot: "
        "put it into the firewall's configuration, too.",
        "The provider may have another firewall in front of the machine: see its console.",
        rank=CAUSE,
        first=on_node("nft list ruleset"),
    ),
    "SAME_MACHINE": Code(
        "high",
        "This entry of the hosts file leads to the machine of another node",
        "Remove the entry, or give it the address of its own machine. Until then, runs leave it out.",
        "Its provider may have given the address of an ended machine to another one.",
        rank=CAUSE,
        first=on_node("hostname"),
    ),
    "STARTED_ELSEWHERE": Code(
        "low",
        "The node's orchestrator does not run on the node itself, but in a container, for example",
        "Look after it where it was started. Runs leave the node alone.",
        "To have runs look after it, stop it there, and set `orchestrator_source` for the node.",
        rank=CAUSE,
        first=on_node("ss -ltnp"),
    ),
    "VOTERS_DIFFER": Code(
        "medium",
        "The node uses another list of voters than the hosts file",
        "A run without --limit gives all voters the list of the hosts file, and removes RINGRIFT_P2P_VOTERS.",
        "`orchestrator_environment` sets RINGRIFT_P2P_VOTERS: correct it, or remove it to use the hosts file.",
        rank=CAUSE,
        first=STABILIZE,
    ),
    "LEADER_FORCED": Code(
        "high",
        "A node was forced to be leader, which it remembers over restarts, and it is not the coordinator",
        "If there are several leaders, the run resets this under the guard. Otherwise it needs "
        "`orchestrator_reset_leader`.",
        "Something forces it again: see RIVAL_MANAGER and REMOTE_HEALER.",
        repair=LEADER,
        rank=CAUSE,
        first=f"{STABILIZE_NODE} -e orchestrator_reset_leader=true",
    ),
    "LEADER_UNKNOWN": Code(
        "high",
        "The preferred leader is not in the hosts file, and no node sees it",
        "Correct `preferred_leader` in the hosts file, or remove it. If it is a machine of your own, start its "
        "orchestrator. Until then, the current coordinator stays.",
        "The name in the hosts file must be that of a host, or the node ID of your own machine.",
        rank=CAUSE,
        first=f"{STABILIZE} --check --diff",
    ),
    "REVISION_SKEW": Code(
        "low",
        "The nodes run different revisions of the orchestrator",
        f"`{STABILIZE} -e orchestrator_update=true` brings all checkouts to one revision.",
        "Harmless as long as the revisions use the same protocol.",
        first=f"{STABILIZE} -e orchestrator_update=true --check --diff",
    ),
    "MEMORY_KILLS": Code(
        "medium",
        "The kernel killed processes on this node because it ran out of memory",
        "Run fewer jobs on the node, or give it more memory.",
        "The orchestrator may be killed next.",
        rank=CAUSE,
        first=on_node("journalctl -k -n 50"),
    ),
    "RESTART_LOOP": Code(
        "high",
        "The service restarts again and again",
        "Correct what it logged last. The finding ends once the service has run for ten minutes.",
        "See IMPORTS_BROKEN, STALE_LOCK, DISK_LOW and MEMORY_KILLS of the node.",
        first=LOG,
    ),
    "DESCRIPTORS_LOW": Code(
        "medium",
        "The orchestrator has almost used up its file descriptors",
        "Raise the limit. The command does so until the next restart, LimitNOFILE in the service's unit for good.",
        "New connections fail, and the node drops out of the cluster. If it leaks descriptors, a restart frees them.",
        rank=CAUSE,
        first=on_node("prlimit --nofile=65536 --pid PID"),
    ),
    "ZOMBIES": Code(
        "low",
        "Processes that have ended stay as zombies, because their parent does not collect them",
        "Restart their parent process. Start containers with an init process.",
        "Each uses a process ID and nothing else. When none are left, no process can start.",
        first=on_node("ps -eo ppid,stat,comm"),
    ),
    "GPU_UNUSABLE": Code(
        "high",
        "The node has a GPU that can't work",
        "Run nvidia-smi there, and reboot the machine. In a rented container, ask the provider.",
        "The GPU is paid for and does nothing. Rent another machine.",
        first=on_node("nvidia-smi"),
    ),
    "TORCH_WITHOUT_CUDA": Code(
        "high",
        "The node's PyTorch is a build that can't use its GPU",
        "When no job runs there, install the build with CUDA of the same version.",
        "Trainings run on the processor. https://pytorch.org/get-started/previous-versions/ lists all builds.",
        first=on_node(
            "INTERPRETER -m pip install torch==VERSION+cu128 --index-url https://download.pytorch.org/whl/cu128"
        ),
    ),
    "OVERLAY_DOWN": Code(
        "high",
        "The node is not in the overlay network at the address that the hosts file gives",
        "Run the command in the evidence on the node, or correct the entry in the hosts file. A daemon that is merely "
        "down is started by a run.",
        "The node works over public addresses. Nodes that only know its overlay address can't reach it.",
        rank=CAUSE,
        first=on_node("tailscale status"),
    ),
    "OVERLAY_STOPPED": Code(
        "high",
        "Somebody has disconnected the node from the overlay network",
        "Run `tailscale up` on the node.",
        "Somebody ran `tailscale down`, perhaps for a reason: ask first.",
        rank=CAUSE,
        first=on_node("tailscale up"),
    ),
    "OVERLAY_KEY_EXPIRED": Code(
        "high",
        "The node's key for the overlay network has expired",
        "Log the node in again, or disable key expiry for it in Tailscale's admin console.",
        "An admin of the Tailscale network can renew the key without access to the node.",
        rank=CAUSE,
        first=on_node("tailscale up --force-reauth --auth-key=KEY"),
    ),
    "OVERLAY_KEY_EXPIRING": Code(
        "high",
        "The node's key for the overlay network expires within a week",
        "Extend the key in Tailscale's admin console, or disable its expiry there. No command on the node helps.",
        "On that day the node drops out of the overlay, and needs a new login.",
        rank=CAUSE,
        first=on_node("tailscale status"),
    ),
    "OVERLAY_NOT_APPROVED": Code(
        "high",
        "The node waits for approval to join the overlay network",
        "An admin has to approve the machine in Tailscale's admin console. No command on the node helps.",
        "Nobody has approved it yet.",
        rank=CAUSE,
        first=on_node("tailscale status"),
    ),
    "FIREWALL_MISSING": Code(
        "medium",
        "The firewall that `orchestrator_firewall` asks for is not active on the node",
        "The evidence says what is missing.",
        "Anybody can reach the orchestrator's port on the node.",
        first=f"{STABILIZE_NODE} -e orchestrator_firewall=true",
    ),
    "REMOTE_HEALER": Code(
        "low",
        "Nodes may restart the orchestrators of other nodes over SSH, even during a run",
        "To prevent that, set RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED to 0 in `orchestrator_environment`, in group_vars. "
        "The run restarts the nodes for it.",
        "Runs stop what it starts during a restart, and report it. At other times it may restart nodes.",
        first=STABILIZE,
    ),
    "PIPELINE_MANAGER": Code(
        "low",
        "The training pipeline's own manager sometimes restarts orchestrators on this node",
        "Leave it running: runs never touch it. In its environment, RINGRIFT_P2P_MAX_FAILURES=1000000 and "
        "RINGRIFT_P2P_ISOLATION_ENABLED=0 keep it from restarting the orchestrator on this node, and "
        "RINGRIFT_CLUSTER_P2P_RECOVERY_INTERVAL=1000000 those of other nodes.",
        "It may restart the orchestrator at any time without asking other voters. Without a majority it does.",
        first="none is needed",
    ),
    "SEEDS_REFUSED": Code(
        "high",
        "Too few seeds answer this class of node, so none were written",
        "Give more nodes an address that this class of node can reach (`p2p_public_host` in the hosts file), or name "
        "such seeds in `p2p_pinned_seeds`. The evidence says what is missing.",
        "These nodes keep their current seeds.",
        rank=CAUSE,
        first=f"{STABILIZE} --check --diff",
    ),
    "PAUSED": Code(
        "info",
        "Runs are paused: they change nothing",
        "When the reason for the pause is over, end it or remove `p2p_paused`.",
        "`p2p_paused` is set on the controller. The evidence says where and by whom.",
        rank=CAUSE,
        first="ansible-playbook ringrift.p2p.resume",
    ),
    "MAINTENANCE": Code(
        "info",
        "The node is in maintenance: runs observe it, but don't change it or expect it to be up",
        "When maintenance is over, remove the node's `p2p_maintenance` and run again.",
        "The node gets no repairs, and nobody is told when it is down.",
        rank=CAUSE,
        first=f"{DIAGNOSE} -l NODE",
    ),
}
