# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Advice that depends on the circumstances of a finding, and not on its cause."""

import typing as t

from .._base._command import Command
from ._entry import (
    DIAGNOSE,
    PING,
    PROTECT_BY_RESTART,
    RESTART_NODE,
    SHOW_LOG,
    SHOW_VOLUMES,
    STABILIZE,
    STABILIZE_NODE,
    UNINSTALL,
    Severity,
    node_command,
)
from ._training_loop import AT_PROVIDER, CAUSES, GIVE_UP, RETIRE

ObstacleName = t.Literal[
    "can_wait", "restart_is_futile", "change_failed", "cause_unknown", "no_torch_build", "unmanaged_stalls",
    "awaits_leader", "leader_stalled", "raft_needs_voters", "election_fails",
    "voter_replaced", "voters_not_installed", "voters_new",
    "voters_unreachable", "restart_needs_ssh", "voters_hung", "voters_stuck",
    "voters_unverified", "voters_slow", "voters_removed", "voters_lost", "mac_voter_stopped",
    "voters_beyond_limit", "voters_in_maintenance", "model_is_gone", "code_is_new", "service_holds_code",
    "iterations_fail", "iteration_rejected", "loop_without_gpu", "loop_volume", "set_is_incomplete",
    "training_due", "training_differs", "training_blocked", "training_failed", "training_rejected", "training_replaced",
    "training_of_other", "training_undeclared", "training_stopped_by_hand", "gpu_is_free",
    "training_hangs", "training_hung", "training_lacks_memory", "training_killed", "training_cannot_write",
    "machine_is_free", "training_unprotected", "machine_is_needed", "machine_is_named", "training_is_over",
    "lost_training_moves", "unknown_training_moves", "training_is_removed", "training_has_no_machine",
]  # fmt: skip
Hint = t.Literal[
    "only_if_gone", "new_machine", "without_new_machine", "other_voter", "kills_jobs", "run_starts_leader",
    "worker_as_leader", "standby_unknown", "mac_restart", "mac_returns", "mac_follows", "mac_sleeps", "mac_ahead",
    "model_is_overwritten", "other_machine", "retire_if_gone", "export_fails", "loop_is_edited",
]  # fmt: skip


class Obstacle(t.NamedTuple):
    """Why a run does not repair a finding. Its remedy and command replace those of the cause."""

    remedy: str
    # None keeps the command of the cause.
    first: Command | None = None
    fails_run: bool = True
    waits: bool = False
    # None keeps the severity of the cause.
    severity: Severity | None = None


_AFTER_THREE_FAILURES = f"After three failed iterations in a row, `{STABILIZE_NODE}` starts it again."
_RESTART_BY_HAND = "restart <voters> manually, one at a time (see docs/nodes.md)."
NEW_MACHINE = (
    f"give its entry in the hosts file the address of a new one, then run `{STABILIZE}`: no other voter restarts."
)

OBSTACLES: dict[ObstacleName, Obstacle] = {
    "can_wait": Obstacle(
        "No action is needed. The node is connected, and uses the planned configuration at its next start, once a run "
        "has written it.",
        fails_run=False,
        severity="info",
    ),
    "restart_is_futile": Obstacle(
        "Resolve the node's other findings first. Until then, a restart would not help, so runs skip the node.",
        DIAGNOSE,
        fails_run=False,
    ),
    "service_holds_code": Obstacle(
        "Its <service> runs that commit, so updates skip the node. Stop the service, run this, and start it again.",
        None,
        fails_run=False,
    ),
    "iterations_fail": Obstacle(
        "Fix the error, or stop the loop. Until then, it plays games for hours and discards them. A restart alone does "
        "not help.",
        fails_run=False,
    ),
    "iteration_rejected": Obstacle(
        "No action is needed yet. The loop plays on, and a second such iteration in a row alerts.",
        fails_run=False,
        severity="medium",
    ),
    "loop_without_gpu": Obstacle(
        "It computes on the CPU. Check that the PyTorch of its environment finds CUDA, and restart it.",
        fails_run=False,
        severity="medium",
    ),
    "loop_volume": Obstacle(
        "Enlarge its volume, or delete the `models/candidate_*.pth` and `combined_*.npz` of finished iterations.",
        fails_run=False,
    ),
    "set_is_incomplete": Obstacle(
        "Put these files back if you have them. The controller has the rest, and keeps any earlier complete set.",
        DIAGNOSE,
        fails_run=False,
    ),
    "model_is_gone": Obstacle(
        "The model was overwritten or deleted, so no run can copy it. If no restart explains the loss, check "
        "that <leader> can log in to the node over SSH with the `ssh_key` of its entry.",
        DIAGNOSE,
        fails_run=False,
    ),
    "code_is_new": Obstacle(
        "The workers have been updated since. Check again when a long training has ended, which shows whether the new "
        "code delivers it.",
        DIAGNOSE,
        fails_run=False,
        waits=True,
    ),
    "change_failed": Obstacle(
        "The requested change has failed in this run. Fix the new code or settings before you run `stabilize` with "
        "them again.",
        fails_run=False,
    ),
    "training_due": Obstacle("`stabilize` continues from here.", STABILIZE, fails_run=False),
    "training_differs": Obstacle("`stabilize` does that between two iterations.", STABILIZE, fails_run=False),
    "training_blocked": Obstacle("Resolve that, then run `stabilize`.", STABILIZE, fails_run=False, waits=True),
    "training_has_no_machine": Obstacle(
        "To continue <name>, name another machine as `node` in its entry, and then run `stabilize`.",
        STABILIZE,
        fails_run=False,
        waits=True,
    ),
    "training_unprotected": Obstacle(
        "Set the node up. That run also starts the training.", PROTECT_BY_RESTART, fails_run=False
    ),
    "training_failed": Obstacle(
        "Correct its entry and run `stabilize`, or RingRift's code and run `update`. To try it as it is, run "
        f"`{STABILIZE_NODE}`.",
        fails_run=False,
    ),
    "lost_training_moves": Obstacle(
        f"{AT_PROVIDER} If it is gone for good, this continues <name> on <node> from its saved set.",
        fails_run=False,
        waits=True,
    ),
    "unknown_training_moves": Obstacle(
        f"<remedy> The training may still run. Only if the machine is no longer yours, run `{RETIRE}`, which "
        "continues <name> on <node> from its saved set.",
        fails_run=False,
        waits=True,
    ),
    "training_is_removed": Obstacle("`uninstall` finishes its removal.", UNINSTALL, fails_run=False),
    "training_hangs": Obstacle(
        "No action is needed yet. The runner ends the iteration, and starts it again.", fails_run=False, waits=True
    ),
    "training_hung": Obstacle(
        f"If that repeats, restart the machine, or move the training. {_AFTER_THREE_FAILURES}", fails_run=False
    ),
    "training_lacks_memory": Obstacle(
        "Lower `train-window` or `batch-size` in its options, or move it to a machine with more memory. "
        f"{_AFTER_THREE_FAILURES}",
        fails_run=False,
    ),
    "training_killed": Obstacle(
        "Find out what has sent the signal: a person, a script, a lack of memory, or a fault of the machine. "
        f"{_AFTER_THREE_FAILURES}",
        fails_run=False,
    ),
    "training_cannot_write": Obstacle(
        "Make room on its disk, or make that writable. The runner then continues by itself.",
        SHOW_VOLUMES,
        fails_run=False,
    ),
    "training_rejected": Obstacle(CAUSES["TRAINING_LOOP.rejected"].remedy, fails_run=False),
    "training_replaced": Obstacle(
        "`stabilize` stops it. Its work does not reach the series.", STABILIZE, fails_run=False, severity="high"
    ),
    "training_of_other": Obstacle(
        "Change it from that controller. To take it over, see docs/trainings.md#another-controller.",
        DIAGNOSE,
        fails_run=False,
        severity="info",
    ),
    "training_undeclared": Obstacle(
        "Runs leave it as it is. Declare it again, or stop it with `p2p_trainings: {}`.",
        DIAGNOSE,
        fails_run=False,
        severity="low",
    ),
    "training_stopped_by_hand": Obstacle(
        f"Remove its entry, or start it again with `{STABILIZE_NODE}`.", DIAGNOSE, fails_run=False
    ),
    "gpu_is_free": Obstacle(
        "Its GPU is free, and the next `stabilize` gives it self-play again. To train on, raise `iterations` first.",
        STABILIZE,
        fails_run=False,
    ),
    "machine_is_free": Obstacle(
        f"{GIVE_UP} To train further instead, raise `iterations` and run `stabilize`.", DIAGNOSE, fails_run=False
    ),
    "training_is_over": Obstacle(
        "Its machine is not free, because <reason>. To train further, raise `iterations` and run `stabilize`.",
        DIAGNOSE,
        fails_run=False,
    ),
    "machine_is_needed": Obstacle(
        "Declare a training for it. It is not free, because <reason>.", DIAGNOSE, fails_run=False
    ),
    "machine_is_named": Obstacle(
        "The entry <name> names it. `stabilize` starts that there.", STABILIZE, fails_run=False
    ),
    "cause_unknown": Obstacle(
        "Check again first. The software of a voter could not be inspected, so the cause may be missing.",
        DIAGNOSE,
        waits=True,
    ),
    "no_torch_build": Obstacle(
        "No published PyTorch build suits this driver and GPU. Upgrade NVIDIA's driver, or replace the machine.",
        node_command("nvidia-smi", "reads"),
        fails_run=False,
    ),
    "unmanaged_stalls": Obstacle(
        "On NODE, check the load, and search the orchestrator's log for `Event loop blocked`. To see the code that "
        "blocks, install py-spy there, and run the command during a stall.",
        Command("""sudo py-spy dump --pid "$(pgrep -of '[Pp]ython.*[ /]p2p_orchestrator[.]py')\"""", "reads_elsewhere"),
        fails_run=False,
    ),
    "awaits_leader": Obstacle(
        "The others wait for the preferred leader <leader>. Start it, or make another node the leader with "
        "`-e p2p_leader=<node>`.",
        STABILIZE,
    ),
    "leader_stalled": Obstacle(
        "<leader> sends heartbeats, but does not respond. It may be stalled, so check again. If that lasts, restart "
        "its orchestrator with the cluster's hosts file.",
        DIAGNOSE,
        waits=True,
    ),
    "raft_needs_voters": Obstacle(
        "Make sure that SSH reaches the voters. A run without --limit then switches Raft off on most of them.",
        STABILIZE,
    ),
    "election_fails": Obstacle(
        "A restart does not help. Reduce the load on voters whose event loops are blocked. Check that all voters "
        "reach each other. Then check again.",
        DIAGNOSE,
        waits=True,
    ),
    "voter_replaced": Obstacle(
        "A different machine responds at the address of <voters>. If you replaced it, remove its old key:"
    ),
    "voters_not_installed": Obstacle(
        "Mount or restore the checkout on <voters>. "
        f"For a new machine, or if it is lost for good, run `{STABILIZE} -l <limit>` instead.",
        SHOW_VOLUMES,
    ),
    "voters_new": Obstacle("Install RingRift on <voters>.", STABILIZE),
    "voters_unreachable": Obstacle("Restore SSH access to <voters>.", PING),
    "restart_needs_ssh": Obstacle("Restore SSH access to <voters>, so that a run can safely restart <stuck>.", PING),
    "voters_hung": Obstacle(
        f"The keeper usually ends a hang, so check again in a few minutes. Only if it lasts, {_RESTART_BY_HAND}",
        DIAGNOSE,
        waits=True,
    ),
    "voters_stuck": Obstacle(
        "The command shows their logs. Check that the voters reach each other at their HTTP ports. If they do, "
        f"{_RESTART_BY_HAND}",
        SHOW_LOG,
    ),
    "voters_unverified": Obstacle(
        "Fix what keeps the voters from being checked, then check again. Do not restart them: they may be healthy.",
        DIAGNOSE,
        waits=True,
    ),
    "voters_slow": Obstacle("Reduce the load on <voters>, then check again.", DIAGNOSE, waits=True),
    "voters_removed": Obstacle("Bring <voters> back, and restore their entries in the hosts file.", DIAGNOSE),
    "voters_lost": Obstacle("Bring <voters> back.", PING),
    "mac_voter_stopped": Obstacle(
        "To start <voters> as the leader, run `<takeover>`. To start it without a change of leader, run this:",
        RESTART_NODE,
    ),
    "voters_beyond_limit": Obstacle(
        "Run without --limit: <voters> may merely be stopped, and a run can start them.", STABILIZE
    ),
    "voters_in_maintenance": Obstacle("Take a voter out of maintenance: <voters>. Then run again.", STABILIZE),
}

# A hint is appended to a remedy.
HINTS: dict[Hint, str] = {
    "model_is_overwritten": "The node's next training of that board overwrites the original.",
    "export_fails": "The export needs two corrections to RingRift's loop (see docs/trainings.md#what-you-must-bring).",
    "loop_is_edited": "Your clone has uncommitted changes to the loop, and a machine only gets pushed commits.",
    "other_machine": "If it is gone, name another machine as `node` in the entry <name>, and run `stabilize`.",
    "retire_if_gone": f"If it is gone for good, run `{RETIRE}`.",
    "only_if_gone": "Only if they are permanently gone:",
    "new_machine": f"If a machine is permanently gone, {NEW_MACHINE}",
    "without_new_machine": "Without a new machine:",
    "other_voter": "To replace the voter, put <member> in its place in `p2p_voters`, then run `stabilize`.",
    "kills_jobs": "That may kill jobs on <busy>.",
    "run_starts_leader": "`stabilize` starts <leader> if SSH reaches it, --limit includes it and it is not in "
    "maintenance.",
    "worker_as_leader": "No voter can take over now. As leader, <standby> takes no training or self-play work.",
    "standby_unknown": "A check of all nodes proposes a node for that.",
    "mac_restart": "This restarts it there: `<restart>`",
    "mac_ahead": "If it is ahead of the nodes, that command prints the step that has to come first.",
    "mac_returns": "After a failover, <leader> returns as a second leader if it has only slept. "
    "To start it, run this on <leader>:",
    "mac_follows": "To restart it, run this on <leader>:",
    "mac_sleeps": "Sleep has the same effect: `pmset -g log` lists it, and `sudo pmset -a sleep 0` turns idle sleep "
    "off.",
}
