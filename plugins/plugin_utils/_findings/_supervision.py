# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about what starts, protects and kills orchestrators."""

import typing as t

from ...module_utils._ringrift.launch import ISOLATION_VARIABLE, MAX_FAILURES_VARIABLE, RECOVERY_INTERVAL_VARIABLE
from .._base._command import Command
from ._entry import DIAGNOSE, PROTECT, PROTECT_BY_RESTART, RESTART_NODE, SETUP, STABILIZE_NODE, Entry, node_command

Cause = t.Literal[
    "DUPLICATE_PROCESS", "START_CONFLICT.several", "START_CONFLICT.ignored_edit", "NOT_ENABLED",
    "RIVAL_MANAGER.watchdog", "RIVAL_MANAGER.user_unit", "RIVAL_MANAGER.supervisor", "PIPELINE_MANAGER",
    "REMOTE_HEALER.switched_on", "REMOTE_HEALER.no_switch", "UNPROTECTED.no_keeper", "UNPROTECTED.needs_restart",
    "UNPROTECTED.still_in_maintenance", "KEEPER_OUTDATED", "STARTUP_OUTDATED",
]  # fmt: skip


CAUSES: dict[Cause, Entry] = {
    "DUPLICATE_PROCESS": Entry(
        "high",
        "More than one orchestrator is running on the node",
        "`stabilize` stops the extra orchestrators, and usually restarts the service.",
        "The guard refused the stop, or something starts them again. See RIVAL_MANAGER, START_CONFLICT and "
        "REMOTE_HEALER. An orchestrator in a container on the machine counts too, and runs don't stop it.",
        repair="restart",
    ),
    "START_CONFLICT.several": Entry(
        "high",
        "Several services or scripts start an orchestrator on the node",
        "Keep only the service. Disable the other units in the evidence, and remove the start command from other "
        "scripts. Stopping a unit that runs an orchestrator can kill its jobs.",
        "They can compete for the port, as at the next boot, and one may kill the other's orchestrator.",
        first=node_command("systemctl disable --now <unit>", "changes"),
    ),
    "START_CONFLICT.ignored_edit": Entry(
        "medium",
        "An edited ExecStart has no effect",
        f"Make the same change in <file>, then run `{RESTART_NODE}`. If that file is already correct, `touch` it.",
        first=node_command("ls -l <file>", "reads"),
    ),
    "NOT_ENABLED": Entry(
        "medium",
        "The orchestrator is running but will not start after a reboot",
        "Enable its unit.",
        "After its next reboot, the node stays disconnected until a run, a person or one of the leader's healers "
        "starts it.",
        first=node_command("systemctl enable ringrift-p2p", "changes"),
    ),
    "RIVAL_MANAGER.watchdog": Entry(
        "high",
        "Another watchdog restarts or kills the orchestrator",
        "If `stabilize` restarts the node, it pauses the watchdog, or replaces it if it runs the orchestrator. To "
        "disable it permanently, run `setup` or set `orchestrator_disable_rivals`, which can cause a restart.",
        "Runs leave a watchdog on which jobs depend.",
        repair="configure",
        first=STABILIZE_NODE.with_variables(orchestrator_disable_rivals="true"),
    ),
    "RIVAL_MANAGER.user_unit": Entry(
        "high",
        "A user's systemd unit restarts or kills the orchestrator",
        "Runs cannot control it, and do not restart the node until it is disabled. As that user, run this on the node:",
        first=Command("systemctl --user disable --now <unit>", "changes"),
    ),
    "RIVAL_MANAGER.supervisor": Entry(
        "info",
        "The node's own supervisor still runs the orchestrator",
        "No action is needed. The keeper replaces the supervisor when a run next restarts the node.",
        repair="configure",
        first=RESTART_NODE,
    ),
    "PIPELINE_MANAGER": Entry(
        "low",
        "The training pipeline's manager can restart orchestrators",
        f"Leave it running; runs don't stop it. In its environment, {MAX_FAILURES_VARIABLE}=1000000 and "
        f"{ISOLATION_VARIABLE}=0 stop most restarts of this node's orchestrator, and "
        f"{RECOVERY_INTERVAL_VARIABLE}=1000000 most restarts of other nodes.",
        "It can still restart orchestrators, for example when it starts, if fewer than 80 % of the voters are up, "
        "after failed partition healing, and on a node behind NAT.",
        first=DIAGNOSE,
    ),
    "REMOTE_HEALER.switched_on": Entry(
        "low",
        "The leader can restart other orchestrators over SSH, even during a run",
        "`setup` switches off the two healers that have a switch, unless you set `orchestrator_remote_healers: true`. "
        "It restarts the leader for that.",
        first=SETUP,
    ),
    "REMOTE_HEALER.no_switch": Entry(
        "info",
        "The leader can restart other orchestrators over SSH, and no run can switch that off",
        "No action is needed. For an unmanaged leader, the evidence shows how to switch two of its healers off.",
        "If a healer starts an orchestrator during a restart, that restart can fail.",
        first=DIAGNOSE,
    ),
    "UNPROTECTED.no_keeper": Entry(
        "info",
        "The node would not recover from every failure by itself",
        "`protect` gives it the keeper without restarting anything.",
        "If the node needs a repair, run `stabilize` first. Otherwise, `protect` reports why it skipped the node.",
        first=PROTECT,
    ),
    "UNPROTECTED.needs_restart": Entry(
        "info",
        "The node is unprotected, and can only be protected by a restart",
        "Let `stabilize` restart it. Voters restart one at a time, and `p2p_busy` decides about running jobs.",
        first=PROTECT_BY_RESTART,
    ),
    "UNPROTECTED.still_in_maintenance": Entry(
        "medium",
        "The keeper is still in maintenance, so it would not restart the orchestrator",
        "`stabilize` ends the maintenance without restarting anything.",
    ),
    "KEEPER_OUTDATED": Entry(
        "info",
        "The node is protected by the keeper or watcher of an earlier release",
        "`protect` usually replaces a watcher without restarting anything. A keeper is replaced at the next restart "
        "by a run, which `setup` requests. `p2p_busy` applies to jobs that "
        "it would harm.",
        "The keeper of release 1.3.0 normally stays while the node runs jobs.",
        first=PROTECT,
    ),
    "STARTUP_OUTDATED": Entry(
        "high",
        "A release before 1.4.0 has set up the node, so runs skip it",
        "Restart it once with release 5.0.0. In a clone of this collection, run "
        "`git archive --prefix=p2p-5.0.0/ 84024903 | tar -x -C ~`. Then, in your usual folder, run "
        "`ansible-playbook ~/p2p-5.0.0/playbooks/restart.yml -l NODE`.",
        "That restart waits for jobs and keeps quorum, like any other. `rollback` and `uninstall` work without it.",
        first=DIAGNOSE,
    ),
}
