# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about work that is not handed out, done or delivered."""

import typing as t

from ...module_utils._ringrift.launch import CLAIM_AGE_VARIABLE, PROXY_VARIABLE, VERSION_VARIABLE
from ...module_utils._ringrift.layout import ROLES_FILE
from .._base._command import Command
from ._entry import DIAGNOSE, RESTART_NODE, SHOW_LOG, STABILIZE, UPDATE, UPDATE_ALL, Entry, node_command

Cause = t.Literal[
    "NO_WORK.idle_gpu", "NO_WORK.nothing_waits", "NO_WORK.held_memory", "NO_WORK.refused", "NO_WORK.not_accepted",
    "NO_WORK.not_accepted_recently", "NO_WORK.cut_off", "NO_WORK.unseen_gpu", "NO_WORK.seems_busy", "NO_WORK.unhealthy",
    "NO_WORK.hung_job", "NO_WORK.gpu_unused", "NO_WORK.trainings_fail", "NO_WORK.no_training",
    "NO_WORK.trains_without_gpu", "NO_WORK.training_abandoned", "NO_WORK.training_pushed", "NO_WORK.model_missing",
    "NO_WORK.model_stranded", "NO_WORK.models_unknown", "NO_WORK.leader_unreachable",
    "NO_WORK.switched_off", "NO_WORK.mac_switch", "NO_WORK.other_version", "NO_WORK.other_branch",
    "NO_WORK.version_without_git", "NO_WORK.role_overridden", "NO_WORK.role_narrowed", "NO_WORK.no_role",
    "WORK_STUCK.item_failed", "WORK_STUCK.fails_on_node", "WORK_STUCK.board_fails", "WORK_STUCK.no_data",
    "WORK_STUCK.waiting", "WORK_STUCK.delayed", "WORK_STUCK.failing", "WORK_STUCK.full",
    "WORK_STUCK.stays_full", "WORK_STUCK.not_filled", "WORK_STUCK.database_locked", "WORK_STUCK.unreadable",
    "WORK_STUCK.no_history", "TRAINING_KILLED.as_selfplay", "TRAINING_KILLED.at_start", "RECURRING_ERROR.logged",
    "RECURRING_ERROR.loop", "RECURRING_ERROR.broken_heartbeats",
]  # fmt: skip
# These causes report a failed outcome, which only a success resolves. Several causes may explain the same one.
OUTCOME_OF: dict[str, str] = {
    "NO_WORK.idle_gpu": "work",
    "NO_WORK.not_accepted": "work",
    "NO_WORK.leader_unreachable": "work",
    "NO_WORK.cut_off": "work",
    "NO_WORK.unseen_gpu": "work",
    "NO_WORK.seems_busy": "work",
    "NO_WORK.unhealthy": "work",
    "NO_WORK.gpu_unused": "computing",
    "NO_WORK.trainings_fail": "training",
    "NO_WORK.no_training": "training",
    "WORK_STUCK.waiting": "start",
    "WORK_STUCK.failing": "completion",
    "WORK_STUCK.fails_on_node": "completion on a node",
    "WORK_STUCK.board_fails": "training of a board",
    "WORK_STUCK.not_filled": "filling",
}

_HISTORY = Command("curl -m 10 'http://<leader-address>:8770/work/history?status=failed&limit=5'", "reads")
_FETCH_MODELS = "A run copies it to `models/recovered_*` on <leader>, where RingRift neither rates nor promotes it."
_OVERRIDE = (
    f"Change or remove the entry `<entry>` in RingRift's {ROLES_FILE}, push that commit, and update the cluster. Part "
    "of a name is enough for an entry to apply. No run edits that file."
)
_TRAINS_AGAIN = "It is resolved when the node has finished a training."
_FAILS_LESS = "It is resolved after a success, once fewer than half fail or an hour has had only successes."
_FIND_WORKER = "Check that a connected node may do this type of work. The command lists the newest waiting items."
_FIX_ERROR = "Fix the error in the evidence. The command shows the latest failures."
_DRAIN = "Find out why nobody takes the most numerous type of work, or make <leader> create less of it."

CAUSES: dict[Cause, Entry] = {
    "NO_WORK.switched_off": Entry(
        "high",
        "RingRift's work is switched off",
        "Only you can decide that. To switch self-play and training on, add `orchestrator_autostart: true` to "
        "inventory/group_vars/p2p.yml, and run `stabilize`. If they are meant to be off, set it to `false`.",
        "RingRift's own default is off. The setting leaves its training services as they are.",
        first=STABILIZE,
        headline="The cluster is connected, but <effect>.",
    ),
    "NO_WORK.mac_switch": Entry(
        "high",
        "The Mac leads without your `orchestrator_autostart`, and it decides whether trainings start",
        "Run the command on the Mac. It writes the setting into the Mac's agent, and restarts its orchestrator.",
        first=RESTART_NODE,
    ),
    "NO_WORK.other_version": Entry(
        "high",
        "The node gets no work, because it runs another commit than the leader",
        "Give the node and <leader> the same commit. If the command updates a Mac, run it there.",
        "The leader only gives work to nodes with its own version text: the branch and the abbreviated commit.",
        first=UPDATE_ALL,
    ),
    "NO_WORK.other_branch": Entry(
        "high",
        "The node has the leader's commit, but gets no work, because its version text differs",
        "`stabilize` gives its checkout the branch and the `core.abbrev` of <leader>, and restarts its orchestrator.",
        "A run never moves a branch that has unpushed commits.",
        repair="configure",
    ),
    "NO_WORK.version_without_git": Entry(
        "high",
        "The node gets no work, because its version text or the leader's does not come from git",
        f"Run both the node and <leader> from git checkouts, without {VERSION_VARIABLE}. Then update the cluster.",
        first=UPDATE_ALL,
    ),
    "NO_WORK.role_overridden": Entry(
        "high",
        "The GPU neither trains nor plays, because RingRift's own list of roles overrides the hosts file",
        _OVERRIDE,
        first=UPDATE_ALL,
    ),
    "NO_WORK.role_narrowed": Entry(
        "low",
        "RingRift's own list of roles keeps the GPU from work that the hosts file gives it",
        _OVERRIDE,
        first=UPDATE_ALL,
    ),
    "NO_WORK.no_role": Entry(
        "low",
        "The GPU claims no training, because its entry has no role",
        "Add `training_enabled: true` to its entry in the hosts file, and run `stabilize`. If it is only meant to play "
        "games, add `training_enabled: false`.",
    ),
    "NO_WORK.idle_gpu": Entry(
        "high",
        "A ready GPU gets no work",
        "Search the node's log for jobs that fail at once. If the GPU is idle on purpose, mute <cause> for "
        "the node, or set `p2p_idle_limit` to 0.",
        first=SHOW_LOG,
    ),
    "NO_WORK.nothing_waits": Entry(
        "low",
        "A ready GPU has no job, and no work is waiting",
        "Find out why the leader creates no work. If that is intended, set `p2p_idle_limit` to 0.",
        first=DIAGNOSE,
    ),
    "NO_WORK.held_memory": Entry(
        "high",
        "A process holds the GPU's memory, but computes nothing",
        "Stop that process if it is a leftover. The command lists it.",
        first=node_command("nvidia-smi", "reads"),
    ),
    "NO_WORK.refused": Entry(
        "high",
        "The leader refuses the node's requests for work until the leader restarts",
        "Restart the orchestrator on <leader>, so that it reads the changed hosts file. If it is a Mac, run the "
        "command there.",
        "The leader's queue reads the hosts file once. The finding stays until the leader hands the node that work, or "
        "restarts with the same hosts file as the node.",
        first=DIAGNOSE,
    ),
    "NO_WORK.not_accepted": Entry(
        "high",
        "The leader does not accept the node's requests for work",
        "Check that the node reaches the port of <leader>, and search the log on <leader> for `rejected`.",
        "The node may look busy, because it starts self-play by itself. It gets no training.",
        first=SHOW_LOG,
    ),
    "NO_WORK.not_accepted_recently": Entry(
        "medium",
        "The leader has not accepted a request for work from the node for a long time",
        "Check again. The node may have been too busy to ask until now.",
        first=DIAGNOSE,
        waits=True,
    ),
    "NO_WORK.leader_unreachable": Entry(
        "high",
        "The node can't connect to the leader's port, so it gets no training",
        "Connect the node to Tailscale, and open the port of <leader> in any firewall between them. With earlier "
        f"RingRift, you can also set `{PROXY_VARIABLE}` in userspace mode, give <leader> an address that the node "
        "reaches (`p2p_public_host`), or make a public node the leader (`p2p_leader`).",
        "The node may look busy, because it starts self-play by itself. Relays only carry its heartbeats.",
        first=DIAGNOSE,
        fails_run=True,
    ),
    "NO_WORK.cut_off": Entry(
        "high",
        "The node gets no work, because it and the leader do not know each other",
        "Check that it and <leader> reach each other's port. If they do, restart its orchestrator.",
        first=node_command("nft list ruleset", "reads"),
    ),
    "NO_WORK.unseen_gpu": Entry(
        "high",
        "The orchestrator has not found the node's GPU, so it gets no work for it",
        "Restart its orchestrator. It only runs `nvidia-smi` for this when it starts, and gives up after 5 s.",
        first=RESTART_NODE,
    ),
    "NO_WORK.seems_busy": Entry(
        "high",
        "The node asks for no work, because it wrongly considers itself busy",
        "Stop leftover processes with `train` in their command line, such as a `tail`. If the command lists none, "
        "restart the orchestrator.",
        first=node_command("pgrep -af [t]rain", "reads"),
    ),
    "NO_WORK.unhealthy": Entry(
        "high",
        "The node tells the leader that it is unhealthy, so it gets no work",
        "Free disk space until less than 70 % is used, and memory until less than 75 % is used.",
        first=node_command("df -h", "reads"),
    ),
    "NO_WORK.hung_job": Entry(
        "high",
        "A job hangs",
        "Find out what the job waits for. If it can't go on, kill it. The command shows its traceback.",
        first=SHOW_LOG,
    ),
    "NO_WORK.gpu_unused": Entry(
        "high",
        "The node's jobs do not use its GPU",
        "Search the node's log for jobs that fall back to the CPU. If it is meant to run CPU jobs only, mute "
        "<cause> for the node.",
        first=SHOW_LOG,
    ),
    "NO_WORK.trainings_fail": Entry(
        "high",
        "The node's trainings keep failing",
        "Fix the error in the evidence. The node's log has the output of each training after `Training failed`.",
        _FAILS_LESS,
        first=SHOW_LOG,
    ),
    "NO_WORK.no_training": Entry(
        "high",
        "The node finishes no training, although trainings are waiting",
        "Search the log on <leader> for `rejected`, and check that self-play leaves the GPU below 90 % and 8 GB of its "
        "memory free. If the node is not meant to train, set `training_enabled: false` in its entry.",
        _TRAINS_AGAIN,
        first=SHOW_LOG,
    ),
    "NO_WORK.trains_without_gpu": Entry(
        "high",
        "A node without a GPU holds a training",
        "Set `training_enabled: false` in its entry, and restart the orchestrator on <leader> once it has that file. "
        "Kill the training, so that a GPU gets it. The command lists it.",
        first=node_command("pgrep -af app.training.[t]rain", "reads"),
    ),
    "NO_WORK.training_abandoned": Entry(
        "high",
        "RingRift stops waiting for a training after 300 s, so longer ones never reach the leader",
        "Commit two changes to RingRift, and then update the cluster. In `scripts/p2p/loops/job_loops.py`, add "
        "`run_timeout=6 * 3600` to the call of `super().__init__` in `WorkerPullLoop`. In "
        f"`app/config/coordination_defaults.py`, raise the default of `{CLAIM_AGE_VARIABLE}` from 1 to "
        "6. RingRift then kills a training after two hours again, or after four on a large board.",
        "It is resolved when a training of over 300 s has delivered its model. Until then, `stabilize` fetches the "
        "finished models.",
        first=UPDATE_ALL,
    ),
    "NO_WORK.training_pushed": Entry(
        "medium",
        "The leader pushes trainings to idle GPUs, and RingRift never delivers their models",
        "Only a change of RingRift's `/start_job` fixes that. `stabilize` fetches the finished models.",
        "It is resolved a week after the last such training.",
        first=DIAGNOSE,
    ),
    "NO_WORK.model_missing": Entry(
        "high",
        "A finished model has not reached the leader",
        f"{_FETCH_MODELS} If no restart explains the loss, check that <leader> can log in to the node over SSH with "
        "the `ssh_key` of its entry.",
        "It is resolved when the leader has that model or its copy.",
        repair="models",
        first=STABILIZE,
    ),
    "NO_WORK.model_stranded": Entry(
        "medium",
        "The model of an abandoned or pushed training is only on its node",
        _FETCH_MODELS,
        repair="models",
        first=STABILIZE,
    ),
    "NO_WORK.models_unknown": Entry(
        "low",
        "The leader has not listed its models, so a lost one would go unnoticed",
        "Check again. `/models/inventory` is slow while <leader> is busy.",
        first=DIAGNOSE,
        waits=True,
    ),
    "WORK_STUCK.waiting": Entry(
        "high",
        "A type of work waits on the leader, but no node does it",
        _FIND_WORKER,
        "It is resolved when such an item runs or completes, or none has waited for three hours.",
        first=_HISTORY,
    ),
    "WORK_STUCK.delayed": Entry("medium", "A type of work has been waiting for long", _FIND_WORKER, first=_HISTORY),
    "WORK_STUCK.failing": Entry("high", "A type of work keeps failing", _FIX_ERROR, _FAILS_LESS, first=_HISTORY),
    "WORK_STUCK.fails_on_node": Entry(
        "high", "A type of work keeps failing on the node", _FIX_ERROR, _FAILS_LESS, first=_HISTORY
    ),
    "WORK_STUCK.board_fails": Entry(
        "high", "The trainings of a board keep failing", _FIX_ERROR, _FAILS_LESS, first=_HISTORY
    ),
    "WORK_STUCK.item_failed": Entry(
        "low",
        "A training has failed in all its attempts",
        _FIX_ERROR,
        "It is resolved when that board has trained, or after six hours.",
        first=_HISTORY,
    ),
    "WORK_STUCK.no_data": Entry(
        "medium",
        "A board can't train, because it has no training data",
        "Wait if the board is new. Otherwise, find out why the leader exports no data for it. If no board trains, "
        "check that RingRift has the correction in docs/setup.md#4-switch-work-on.",
        first=_HISTORY,
    ),
    "WORK_STUCK.full": Entry("medium", "The leader's queue is full, so it rejects new work", _DRAIN, first=DIAGNOSE),
    "WORK_STUCK.stays_full": Entry(
        "high", "The leader's queue stays full, so it keeps rejecting new work", _DRAIN, first=DIAGNOSE
    ),
    "WORK_STUCK.not_filled": Entry(
        "medium",
        "The leader has stopped creating work",
        "Search the orchestrator's log on <leader> for `QueuePopulator`, and fix the reason that it gives.",
        first=DIAGNOSE,
    ),
    "WORK_STUCK.database_locked": Entry(
        "high",
        "Another process has locked the leader's queue, so it hands out no work",
        "Run the command on <leader> to find that process, and stop it. Do not restart the orchestrator before that: "
        "it would start without a queue.",
        first=Command("lsof data/work_queue.db", "reads_elsewhere"),
    ),
    "WORK_STUCK.unreadable": Entry(
        "high",
        "The leader responds, but its work queue does not",
        "Read the error in the orchestrator's log on <leader>. Before you restart it, make sure with `lsof` that no "
        "other process holds `data/work_queue.db`.",
        first=DIAGNOSE,
        waits=True,
    ),
    "WORK_STUCK.no_history": Entry(
        "medium",
        "The leader's queue has items, but its database lists none, so stuck work would go unnoticed",
        "Search the orchestrator's log on <leader> for `work history`, and fix the error. A queue that is stored in "
        "Raft looks the same.",
        first=DIAGNOSE,
    ),
    "TRAINING_KILLED.as_selfplay": Entry(
        "high",
        "RingRift's orphan cleaner has killed a training",
        "The cleaner kills untracked processes with `selfplay` or `gumbel` in their command line. Give the training a "
        "data path without these words, for example through a symbolic link, and start it again.",
        "A kill stays reported for up to 24 hours. RingRift resolves symbolic links for the NNUE trainings that it "
        "starts, so their data's real path must not contain these words.",
        first=SHOW_LOG,
        is_over=True,
    ),
    "TRAINING_KILLED.at_start": Entry(
        "high",
        "A start of the orchestrator has killed a training",
        "Each start kills the trainings whose parent is PID 1. Start the training again from a shell that keeps "
        "running, for example in tmux. For those that the orchestrator starts, run `protect`.",
        "A kill stays reported for up to 24 hours.",
        first=SHOW_LOG,
        is_over=True,
    ),
    "RECURRING_ERROR.logged": Entry(
        "low",
        "The orchestrator keeps logging an error",
        "Fix the error in the evidence. If it harms the cluster's work, another finding reports that.",
        "It is resolved after two minutes without the error, or 2.5 times its usual interval if that is longer.",
        first=SHOW_LOG,
    ),
    "RECURRING_ERROR.loop": Entry(
        "medium",
        "A background loop of the orchestrator has stopped or keeps failing",
        "Fix the error in the evidence. A loop that has stopped only runs again after a restart.",
        first=SHOW_LOG,
    ),
    "RECURRING_ERROR.broken_heartbeats": Entry(
        "high",
        "A bug or a missing module keeps the orchestrator from sending heartbeats",
        "Install the missing package, or update it to a revision that works. If the node is already fixed, `stabilize` "
        "restarts it.",
        first=UPDATE,
        prevents_joining=True,
    ),
}
