# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about joining the cluster: seeds, relays, names and tokens."""

import typing as t

from .._base._command import Command
from ._entry import DIAGNOSE, PREVIEW, SETUP, STABILIZE, STABILIZE_NODE, Entry, node_command

Cause = t.Literal[
    "NOT_CONNECTED", "NOT_HEARD", "NOT_LISTED", "NODE_ID_MISMATCH.wrong_id", "NODE_ID_MISMATCH.other_member",
    "SEEDS_OVERLAY_ONLY", "SEEDS_UNREACHABLE.better_seeds", "SEEDS_UNREACHABLE.no_other_seeds",
    "SEEDS_UNREACHABLE.timed_out", "SEED_DEAD.wrong_address", "SEED_DEAD.node_is_down", "SEEDS_REFUSED",
    "SEEDS_NOT_LASTING", "NAT_WITHOUT_RELAY", "RELAY_SHORTAGE", "PORT_CLOSED.firewall", "PORT_CLOSED.voter",
    "PORT_CLOSED.worker", "FIREWALL_MISSING", "TOKEN_MISMATCH.differs", "TOKEN_MISMATCH.leader_requires",
    "TOKEN_MISMATCH.on_few_nodes", "TOKEN_MISMATCH.unmanaged_lacks", "TOKEN_MISMATCH.unmanaged_differs",
    "SEED_RETIRED.listed", "SEED_RETIRED.dialled", "SEED_RETIRED.private",
    "PORT_OPEN", "SEED_FOREIGN", "PORT_CLOSED.tailscale", "PORT_PUBLIC.closable", "PORT_PUBLIC.stays",
]  # fmt: skip

_NO_SEED = Entry(
    "high",
    "The node cannot reach any seed",
    "There are no better seeds. Check the node's firewall and routes, and those of its provider.",
    first=node_command("curl -m 3 http://<seed>/health", "reads"),
)
_DEAD_SEED = Entry(
    "medium",
    "A seed was left out because it is unreachable or not a member",
    "Check its address in the hosts file or in `p2p_pinned_seeds`. Public addresses can change.",
    "This is harmless while enough other seeds respond.",
    first=Command("curl -m 3 http://<address>/health", "reads"),
)
_TOKEN_DIFFERS = Entry(
    "critical",
    "The cluster token differs between nodes, or is missing on some",
    "Set `orchestrator_cluster_token` in a vault file to the token that most nodes have. Run without --limit so that "
    "every managed node gets it. Later runs need the same setting.",
    repair="configure",
    first=STABILIZE.with_options("-e @<vault-file>"),
)

CAUSES: dict[Cause, Entry] = {
    "NOT_CONNECTED": Entry(
        "high",
        "The orchestrator is running, but no other node receives its heartbeats",
        "`stabilize` corrects the node's seeds, relays and node ID, and restarts it. It may skip a node whose disk is "
        "full or that is off Tailscale.",
        "Run `curl -m 3 http://<voter>/health` on the node. Then see TOKEN_MISMATCH, CLOCK_SKEW and NODE_ID_MISMATCH.",
        repair="restart",
    ),
    "NOT_HEARD": Entry(
        "low",
        "Cannot determine whether the node is connected",
        "Check again. Too few other nodes responded in time, which is common on a busy cluster.",
        "Check the other nodes for SERVICE_SLOW and LOOP_BLOCKED.",
        first=DIAGNOSE,
        waits=True,
    ),
    "NOT_LISTED": Entry(
        "medium",
        "A node has joined the cluster but is not a member in the hosts file",
        "Add or enable the node in the hosts file, or stop its orchestrator. Runs do not repair it or report when it "
        "is down.",
        "Someone may run it on purpose. RingRift's leader can also launch machines.",
        first=Command("curl -m 3 http://<address>/health", "reads"),
    ),
    "NODE_ID_MISMATCH.wrong_id": Entry(
        "high",
        "The node ID differs from the name in the hosts file",
        "`stabilize` writes the correct ID to /etc/ringrift/node-id.",
        "Check that `orchestrator_extra_args` has no `--node-id`.",
        repair="configure",
        first=STABILIZE,
    ),
    "NODE_ID_MISMATCH.other_member": Entry(
        "high",
        "The node has the ID of another member",
        "Check the addresses of NODE and <member> in the hosts file. Runs only rename the node if they find <member> "
        "on another machine, so they skip it until then.",
        first=DIAGNOSE,
        fails_run=True,
    ),
    "SEEDS_OVERLAY_ONLY": Entry(
        "high",
        "The node is not on Tailscale, but all its seeds are Tailscale addresses",
        "`stabilize` gives the node public seeds.",
        "A connected node only uses them at its next start, once a run such as `protect` has written them. Otherwise, "
        "see NOT_STARTED, SEED_DEAD and SEEDS_REFUSED. If no public seed responds, add others to `p2p_pinned_seeds`. "
        "A node with Tailscale in userspace mode counts as not on Tailscale.",
        repair="configure",
    ),
    "SEEDS_UNREACHABLE.better_seeds": Entry(
        "high",
        "The node cannot reach any of its first six seeds",
        "`stabilize` gives the node seeds that similar nodes can reach.",
        repair="configure",
        prevents_joining=True,
    ),
    "SEEDS_UNREACHABLE.no_other_seeds": _NO_SEED._replace(prevents_joining=True),
    "SEEDS_UNREACHABLE.timed_out": _NO_SEED._replace(
        severity="low", summary="The node is connected, but its probes of all seeds timed out"
    ),
    "SEED_DEAD.wrong_address": _DEAD_SEED,
    "SEED_DEAD.node_is_down": _DEAD_SEED._replace(
        severity="low", summary="A seed was left out because its node is not connected"
    ),
    "SEED_RETIRED.listed": Entry(
        "high",
        "The node's seeds have the public address of a machine that has left the cluster",
        "`stabilize` rewrites the lists. Whoever rents that address next would get the heartbeats, with the token.",
        "If the address is still yours, add it to `p2p_pinned_seeds`.",
        repair="configure",
        first=STABILIZE,
    ),
    "SEED_RETIRED.dialled": Entry(
        "high",
        "The orchestrator still dials the public address of a machine that has left the cluster",
        "`stabilize` restarts it, because it only reads its seeds at its start. Whoever rents that address next gets "
        "the heartbeats, with the token.",
        repair="restart",
        first=STABILIZE,
    ),
    "SEED_RETIRED.private": Entry(
        "low",
        "The node's seeds have the Tailscale address of a machine that has left the cluster",
        "`stabilize` rewrites the lists, without a restart.",
        repair="configure",
        first=STABILIZE,
    ),
    "SEED_FOREIGN": Entry(
        "high",
        "A machine that is no member gets the cluster token, because it has a built-in seed address",
        "Remove the machine with the address <address> in Tailscale's admin console. No setting removes RingRift's "
        "built-in seeds.",
        "If the machine is not yours, also replace the cluster token.",
        first=DIAGNOSE,
    ),
    "SEEDS_REFUSED": Entry(
        "high",
        "Too few seeds are usable for a class of nodes",
        "Give more nodes an address that these nodes can reach: `tailscale_ip` in the hosts file, or for earlier "
        "RingRift also `p2p_public_host` or `p2p_pinned_seeds`. The evidence shows what is missing.",
        "Runs neither repair, protect nor start the orchestrators of these nodes. For earlier RingRift, a node that is "
        "ephemeral, at Vast.ai or RunPod, or reached through a relay is never a seed, even if it is pinned.",
        first=PREVIEW,
    ),
    "SEEDS_NOT_LASTING": Entry(
        "info",
        "The node updates its own checkout, which reverts the seeds in its source code",
        "No action is needed. The seeds on the command line and in the environment are kept.",
        "This is harmless.",
        first=DIAGNOSE,
    ),
    "NAT_WITHOUT_RELAY": Entry(
        "high",
        "The node accepts no connections and has no relay",
        "`stabilize` assigns up to two relays.",
        "A connected node is not restarted for this, but may be if you edit its entry, as by adding `nat_blocked`. It "
        "gets the relays when a run next restarts it. If `protect` installs its keeper first, any later start uses "
        "them.",
        repair="configure",
    ),
    "RELAY_SHORTAGE": Entry(
        "medium",
        "There are too few relays for the nodes behind NAT",
        "Set `p2p_add_relays` to mark enough of the listed candidates `relay_capable: true`.",
        "It is also reported if all relays are at one provider. Rent a node with a public address, at another provider "
        "in that case, and mark it `relay_capable: true`. If the evidence lists relays with too many clients, give "
        "some clients another `relay_primary` in the hosts file.",
        first=STABILIZE.with_variables(p2p_add_relays="true"),
    ),
    "PORT_CLOSED.firewall": Entry(
        "high",
        "The node's firewall seems to block other nodes",
        "Open the orchestrator's port in the node's firewall, to the members only. The rule in the evidence lasts "
        "until the next boot or firewall reload, so add it to the firewall's configuration too.",
        "Look in the provider's console for another firewall. If the node is behind NAT, set `nat_blocked: true`.",
        first=node_command("nft list ruleset", "reads"),
    ),
    "PORT_CLOSED.voter": Entry(
        "high",
        "No node can connect to this voter",
        "Open the port to the members only, in its firewall or at its provider. Or choose another voter.",
        first=node_command("nft list ruleset", "reads"),
    ),
    "PORT_CLOSED.worker": Entry(
        "medium",
        "No node can connect to this worker, and it has no relay",
        "Open the port to the members only, in its firewall or at its provider. If it is behind NAT, set "
        "`nat_blocked: true` in its entry, and run `stabilize`.",
        "The leader can't send it jobs, and it may keep losing the leader.",
        first=node_command("nft list ruleset", "reads"),
    ),
    "PORT_CLOSED.tailscale": Entry(
        "high",
        "No node can connect to this node over Tailscale",
        "Let the members reach its port in your tailnet's access rules and in its firewall. If it refuses all incoming "
        "connections, run `tailscale set --shields-up=false` there.",
        first=node_command("tailscale debug prefs", "reads"),
    ),
    "PORT_OPEN": Entry(
        "medium",
        "Orchestrators require no token on public addresses, so anyone may be able to kill jobs and delete data",
        "Write `orchestrator_firewall: true` in your settings file, `inventory/group_vars/p2p.yml`, and run "
        "`stabilize`. It restarts the nodes, which then admit only the members and your Tailscale network.",
        "If the provider admits only the controller and the members to these ports, mute this finding.",
        first=PREVIEW,
    ),
    "PORT_PUBLIC.closable": Entry(
        "medium",
        "SWIM or Raft listens on all addresses, and SWIM has no password",
        "The set-up closes these ports. It restarts the nodes, voters one at a time, and waits for trainings.",
        first=SETUP,
    ),
    "PORT_PUBLIC.stays": Entry(
        "medium",
        "A port of RingRift listens outside Tailscale, and the set-up leaves it open",
        "Remove the cause in the evidence. Or mute <cause> once you have closed the port at the provider.",
        first=node_command("ss -ltunp", "reads"),
    ),
    "FIREWALL_MISSING": Entry(
        "medium",
        "`orchestrator_firewall` is set, but the firewall is not active",
        "Follow the instruction in the evidence.",
        "The orchestrator's port may be open to everyone. A container with a public address keeps this finding while "
        "the setting is on.",
        first=STABILIZE_NODE.with_variables(orchestrator_firewall="true"),
    ),
    "TOKEN_MISMATCH.differs": _TOKEN_DIFFERS,
    "TOKEN_MISMATCH.leader_requires": _TOKEN_DIFFERS._replace(
        summary="The leader requires a cluster token that some nodes lack",
        remedy="Set `orchestrator_cluster_token` in a vault file to the token of <leader>, and run without --limit. Or "
        "remove the token from <leader> and restart its orchestrator.",
        headline="The leader <leader> requires a token, and rejects the nodes that have none.",
    ),
    "TOKEN_MISMATCH.on_few_nodes": Entry(
        "critical",
        "A few nodes require a cluster token, and reject the others",
        "Most nodes have no token. Remove it from the startup files of the others, then restart them.",
        first=DIAGNOSE,
        fails_run=True,
    ),
    "TOKEN_MISMATCH.unmanaged_lacks": Entry(
        "critical",
        "An unmanaged node lacks the cluster token",
        "Runs can't configure <nodes>. Set the other nodes' token there, restart it, then check.",
        first=DIAGNOSE,
        fails_run=True,
    ),
    "TOKEN_MISMATCH.unmanaged_differs": Entry(
        "critical",
        "An unmanaged node probably has another cluster token",
        "Runs can't read the token of <machine>. Set the other nodes' token there, restart it, then check.",
        "If the tokens are equal, check that <machine> has a running node among its seeds.",
        first=DIAGNOSE,
        headline="<machine> responds, but exchanges no heartbeats. It probably has another cluster token.",
        fails_run=True,
    ),
}
