# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about the voters and the leader."""

import typing as t

from ...module_utils._ringrift.launch import COORDINATOR_VARIABLE, RAFT_VARIABLE, VOTERS_VARIABLE
from .._base._command import Command
from ._entry import DIAGNOSE, PREVIEW, RESTART_NODE, SHOW_LOG, STABILIZE, STABILIZE_NODE, Entry

Cause = t.Literal[
    "QUORUM_AT_RISK.lost", "QUORUM_AT_RISK.no_spare", "QUORUM_UNKNOWN.quorum", "QUORUM_UNKNOWN.spare", "VOTER_UNFIT",
    "VOTERS_DIFFER.other_list", "VOTERS_DIFFER.not_restarted", "LEADER_DOWN.exited", "LEADER_DOWN.stalled",
    "LEADER_DOWN.not_reached", "LEADER_DOWN.silent", "LEADER_DOWN.follows", "LEADER_DOWN.crashes",
    "LEADER_DISAGREEMENT.several", "LEADER_DISAGREEMENT.none", "LEADER_DISAGREEMENT.not_named", "LEADER_UNMANAGED.mac",
    "LEADER_UNMANAGED.other", "RAFT_ELECTS", "LEADER_ASTRAY", "LEADER_FORCED.flag", "LEADER_FORCED.by_requests",
    "LEADER_FORCED.by_itself", "COORDINATOR_ENV.wrong_node", "COORDINATOR_ENV.missing", "COORDINATOR_ENV.mac",
    "LEADER_UNKNOWN", "LEADER_WITHOUT_STANDBY", "LEADER_NOT_VOTER.unlisted", "LEADER_NOT_VOTER.unfit", "MAC_WAITING",
]  # fmt: skip

_QUORUM_LOST = Entry(
    "critical",
    "Quorum is lost",
    "`stabilize` starts the voters that SSH reaches. Bring the others back yourself, or replace them.",
    repair="restart",
    first=STABILIZE,
)
_QUORUM_UNKNOWN = Entry(
    "high",
    "Cannot verify quorum, because some voters could not be checked",
    "Fix what keeps the voters from being checked, then check again. Do not restart them: they may be healthy.",
    first=DIAGNOSE,
    waits=True,
)
_DISAGREEMENT = Entry(
    "critical",
    "The voters disagree on the leader",
    "`stabilize` repairs the nodes that cause it, which the evidence lists. Running voters restart one at a time.",
    repair="restart",
    first=STABILIZE,
)
_NOT_VOTER = Entry(
    "medium",
    "The leader is not a voter, so followers keep dropping it and lose reports of trainings",
    "Write `p2p_voters: [<voters>]` in the hosts file, which keeps their number odd, and run `stabilize`. Then restart "
    "<leader> if it is a Mac.",
    "RingRift's followers only accept a voter as their leader. They drop any other twice a minute.",
    first=PREVIEW,
)

CAUSES: dict[Cause, Entry] = {
    "QUORUM_AT_RISK.lost": _QUORUM_LOST,
    "QUORUM_AT_RISK.no_spare": _QUORUM_LOST._replace(
        severity="high", summary="One more voter failure would lose quorum"
    ),
    "QUORUM_UNKNOWN.quorum": _QUORUM_UNKNOWN,
    "QUORUM_UNKNOWN.spare": _QUORUM_UNKNOWN._replace(summary="Cannot verify that the cluster can lose a voter"),
    "VOTER_UNFIT": Entry(
        "high",
        "A node in the voter list cannot be a voter",
        "Choose another voter in `p2p_voters`, or correct the entry.",
        "If the node is not a member, it counts as a voter that is down until the other voters drop it. A member "
        "stays a voter, but is an unreliable one, for example in a container or behind NAT.",
        first=PREVIEW,
    ),
    "VOTERS_DIFFER.other_list": Entry(
        "medium",
        "The node's voter list differs from the hosts file",
        "Run `stabilize` without --limit. It gives the node the list from the hosts file, and removes "
        f"{VOTERS_VARIABLE}. RingRift's orchestrator needs a restart for that.",
        f"Correct {VOTERS_VARIABLE} in `orchestrator_environment`, or remove it to use the hosts file.",
        first=STABILIZE,
    ),
    "VOTERS_DIFFER.not_restarted": Entry(
        "medium",
        "The node still uses its previous voter list",
        "Its files are correct, but it only reads the list when it starts. Restart its orchestrator.",
        first=RESTART_NODE,
    ),
    "LEADER_DOWN.exited": Entry(
        "critical",
        "The leader is down",
        "Start the orchestrator on <leader>. If you can't, make another node the leader with `<failover>`.",
        first=STABILIZE.with_variables(p2p_leader="<node>"),
        headline="The leader <leader> is down.",
        fails_run=True,
    ),
    "LEADER_DOWN.crashes": Entry(
        "critical",
        "The leader crashes at each start",
        "Fix the error in the evidence on <leader>, or go back to code that works. Another start would crash in the "
        "same way. To replace the leader instead, stop it first, and then run `<failover>`.",
        first=DIAGNOSE,
        headline="The leader <leader> crashes at each start.",
        fails_run=True,
    ),
    "LEADER_DOWN.stalled": Entry(
        "critical",
        "The leader is stalled",
        "Most stalls end within minutes, so check again. If it lasts, restart the orchestrator on <leader>. To "
        "replace the leader instead, stop it first, and then run `<failover>`.",
        first=DIAGNOSE,
        headline="The leader <leader> is stalled.",
        fails_run=True,
        waits=True,
    ),
    "LEADER_DOWN.not_reached": Entry(
        "critical",
        "The leader's process runs, but no node reaches it",
        "It is stalled or cut off. Check Tailscale and the firewall on <leader>, and check again. If it lasts, restart "
        "its orchestrator. To replace the leader instead, stop it first, and then run `<failover>`.",
        first=DIAGNOSE,
        headline="The leader <leader> runs, but no node reaches it.",
        fails_run=True,
        waits=True,
    ),
    "LEADER_DOWN.silent": Entry(
        "critical",
        "The leader is off, cut off or stalled",
        "Look at <leader>, and start its orchestrator. A timeout does not prove that it has stopped leading. Only if "
        "the machine is off, make another node the leader with `<failover> -e p2p_switched_off=<leader>`.",
        first=DIAGNOSE,
        headline="The leader <leader> is down, or no node reaches it.",
        fails_run=True,
    ),
    "LEADER_DOWN.follows": Entry(
        "critical",
        "The preferred leader is running but does not lead",
        "Restart <leader> with the cluster's hosts file, or choose another leader with `p2p_leader`.",
        first=STABILIZE.with_variables(p2p_leader="<node>"),
        headline="The preferred leader <leader> is running but does not lead.",
        fails_run=True,
    ),
    "LEADER_DISAGREEMENT.several": _DISAGREEMENT,
    "LEADER_DISAGREEMENT.none": _DISAGREEMENT._replace(summary="No node acts as leader"),
    "LEADER_DISAGREEMENT.not_named": Entry(
        "high",
        "One node leads, but some voters report no leader",
        "A stall can cause this, so check again. If it persists, check that they reach the leader.",
        first=DIAGNOSE,
        fails_run=True,
        waits=True,
    ),
    "LEADER_UNMANAGED.mac": Entry(
        "critical",
        "A Mac acts as a second leader",
        "To hand leadership to <machine>, run `<failover>`. To keep <leader> instead, run this on <machine>:",
        f"Check that nothing else on the machine sets {COORDINATOR_VARIABLE} or restores its old hosts file.",
        first=RESTART_NODE,
        headline="<machine> leads although <leader> should, and only a run on <machine> can change it.",
        fails_run=True,
    ),
    "MAC_WAITING": Entry(
        "high",
        "The Mac has returned after a failover, and waits so that it does not become a second leader",
        "To hand leadership to <machine>, run `<failover>`. To keep <leader> instead, run this on <machine>:",
        "Only a check on the Mac itself sees that it waits.",
        first=RESTART_NODE,
        headline="<machine> waits, because <leader> has taken over.",
    ),
    "LEADER_UNMANAGED.other": Entry(
        "critical",
        "An unmanaged machine acts as a second leader",
        f"On <machine>, replace the hosts file with that of <leader>, unset {COORDINATOR_VARIABLE} and restart the "
        "orchestrator. Then run this there:",
        first=Command("curl -d '{}' http://127.0.0.1:8770/election/reset", "changes"),
        headline="<machine> leads although <leader> should, and runs cannot change it.",
        fails_run=True,
    ),
    "RAFT_ELECTS": Entry(
        "high",
        "Raft elects a second leader",
        f"`stabilize` sets {RAFT_VARIABLE}=false on enough voters to deny Raft a quorum, one at a time. The "
        "other voters need no restart.",
        f"Remove {RAFT_VARIABLE} from `orchestrator_environment`, and unset `orchestrator_consensus`. Raft's leader "
        "comes and goes, so it is also reported while the nodes agree on one leader.",
        repair="configure",
        first=STABILIZE,
    ),
    "LEADER_ASTRAY": Entry(
        "high",
        "The node acts as a second leader or follows the wrong one",
        "`stabilize` restarts the orchestrator when the quorum guard allows it.",
        "It is also reported for the coordinator while no node leads. See docs/reference/hosts-file.md#who-leads.",
        repair="restart",
    ),
    "LEADER_FORCED.flag": Entry(
        "high",
        "The node has the forced-leader flag but is not the coordinator",
        "The flag survives restarts. `stabilize` clears it if there is no agreed leader, or if you set "
        "`orchestrator_reset_leader`.",
        "Something may set the flag again. Check `preferred_leader` in the node's own hosts file.",
        repair="leader",
        first=STABILIZE_NODE.with_variables(orchestrator_reset_leader="true"),
    ),
    "LEADER_FORCED.by_requests": Entry(
        "medium",
        "Something keeps forcing the node to lead",
        "Stop the script or cron line that sends these requests. The log has its address.",
        first=SHOW_LOG,
        fails_run=True,
    ),
    "LEADER_FORCED.by_itself": Entry(
        "high",
        "The node keeps making itself a second leader",
        "Restart its orchestrator. If that does not help, update its code: old revisions make the first voter lead.",
        first=RESTART_NODE,
        fails_run=True,
    ),
    "COORDINATOR_ENV.wrong_node": Entry(
        "medium",
        f"{COORDINATOR_VARIABLE} is set on a node that should not lead",
        "`stabilize` removes the variable.",
        "Something else may set the variable. If the leader must change, run without `-l`.",
        repair="configure",
    ),
    "COORDINATOR_ENV.missing": Entry(
        "medium",
        f"{COORDINATOR_VARIABLE} is missing on the node that should lead",
        "`stabilize` sets the variable.",
        repair="configure",
    ),
    "COORDINATOR_ENV.mac": Entry(
        "medium",
        f"The Mac keeps dropping the lead for a few seconds, because it lacks {COORDINATOR_VARIABLE}",
        "Run the command on the Mac. It writes the variable into the Mac's agent, and restarts its orchestrator.",
        "The program that the agent starts may unset the variable.",
        first=RESTART_NODE,
    ),
    "LEADER_UNKNOWN": Entry(
        "high",
        "The preferred leader is not in the hosts file, and no node sees it",
        "If it is your own machine, start its orchestrator. Otherwise, choose the leader with "
        f"`{STABILIZE} -e p2p_leader=<node>`. Until then, the current coordinator is kept.",
        "`preferred_leader` must be the name of a host, or the node ID of your own machine.",
        first=PREVIEW,
    ),
    "LEADER_NOT_VOTER.unlisted": _NOT_VOTER,
    "LEADER_NOT_VOTER.unfit": _NOT_VOTER._replace(
        summary="The leader can't become a voter, so followers keep dropping it and lose reports of trainings",
        remedy="Make a voter the leader instead of <leader>.",
        first=STABILIZE.with_variables(p2p_leader="<voter>"),
    ),
    "LEADER_WITHOUT_STANDBY": Entry(
        "info",
        "The leader is a single point of failure",
        "Normally, no voter replaces a dead leader. Choose a successor now: a managed voter that is neither ephemeral "
        "nor behind NAT. Give it `role: standby_coordinator`; its idle GPU then causes no NO_WORK. If the leader "
        f"dies, run `{STABILIZE} -e p2p_leader=<node>`.",
        "Schedule `diagnose` with `p2p_notify` on a machine other than the leader, so that the next check alerts you "
        "to a dead leader.",
        first=DIAGNOSE,
    ),
}
