# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about Tailscale."""

import typing as t

from ._entry import DIAGNOSE, STABILIZE_NODE, Entry, node_command

Cause = t.Literal[
    "OVERLAY_DOWN.daemon_stopped", "OVERLAY_DOWN.controller", "OVERLAY_DOWN.not_installed", "OVERLAY_DOWN.logged_out",
    "OVERLAY_DOWN.other_address", "OVERLAY_DOWN.userspace", "OVERLAY_STOPPED", "OVERLAY_OFFLINE.no_control_server",
    "OVERLAY_OFFLINE.still_connected", "OVERLAY_OFFLINE.starting", "OVERLAY_OFFLINE.no_traffic",
    "OVERLAY_OFFLINE.address_lost", "OVERLAY_KEY_EXPIRED", "OVERLAY_KEY_EXPIRING", "OVERLAY_NOT_APPROVED",
    "OVERLAY_DOWN.required", "OVERLAY_DOWN.needs_interface",
]  # fmt: skip

TAILSCALE_STATUS = node_command("tailscale status", "reads")
_RESTART_TAILSCALE = node_command("systemctl restart tailscaled", "changes")
_OFFLINE = Entry(
    "high",
    "Tailscale is running on the node but is not connected to its network",
    "Check in Tailscale's admin console whether the machine was removed. If so, log the node in again. Otherwise, "
    "check that it can reach the coordination server.",
    first=TAILSCALE_STATUS,
)

CAUSES: dict[Cause, Entry] = {
    "OVERLAY_DOWN.daemon_stopped": Entry(
        "high",
        "Tailscale's daemon is not running",
        "`stabilize` starts the daemon.",
        repair="overlay",
        first=STABILIZE_NODE,
    ),
    "OVERLAY_DOWN.controller": Entry(
        "critical",
        "This machine is not on Tailscale, so it can't check the nodes there",
        "Connect this machine to Tailscale, and log it in again if its key has expired.",
        first=DIAGNOSE,
        headline="This machine is not on Tailscale.",
    ),
    "OVERLAY_DOWN.not_installed": Entry(
        "high",
        "The node should be on Tailscale, which is not installed",
        "Install it and run `tailscale up`, or correct the entry in the hosts file.",
        first=DIAGNOSE,
    ),
    "OVERLAY_DOWN.required": Entry(
        "high",
        "The node cannot join without Tailscale, because RingRift listens nowhere else",
        "Put the machine on Tailscale with this command, using an auth key from Tailscale's admin console. Then run "
        "`setup`.",
        first=node_command("tailscale up --auth-key=<key>", "changes"),
        prevents_joining=True,
    ),
    "OVERLAY_DOWN.needs_interface": Entry(
        "high",
        "RingRift gives no work from the queue to a node whose Tailscale runs in userspace mode",
        "If the container has /dev/net/tun and the capability NET_ADMIN, run tailscaled without "
        "`--tun=userspace-networking`. Otherwise, declare a training for it in `p2p_trainings`, which needs no "
        "Tailscale, or rent a machine that has them.",
        "RingRift only sends heartbeats through Tailscale's proxy, and with PySyncObj 0.3.17 even those fail.",
        first=node_command("ls -l /dev/net/tun", "reads"),
        ends_machine=True,
        prevents_joining=True,
    ),
    "OVERLAY_DOWN.logged_out": Entry(
        "high",
        "The node is logged out of Tailscale",
        "Log the node in again.",
        first=node_command("tailscale up --auth-key=<key>", "changes"),
    ),
    "OVERLAY_DOWN.other_address": Entry(
        "high",
        "The node is not on Tailscale at the address in the hosts file",
        "Correct the entry in the hosts file. Nodes that know only that address cannot reach it.",
        first=TAILSCALE_STATUS,
    ),
    "OVERLAY_DOWN.userspace": Entry(
        "medium",
        "Tailscale runs in userspace, which the hosts file omits",
        "Set `needs_userspace_tailscale: true` in the node's entry.",
        first=TAILSCALE_STATUS,
    ),
    "OVERLAY_STOPPED": Entry(
        "high",
        "Someone has disconnected the node from Tailscale",
        "Run `tailscale up` on the node.",
        "Someone ran `tailscale down`, perhaps on purpose. Ask before you reconnect it.",
        first=node_command("tailscale up", "changes"),
        prevents_joining=True,
    ),
    "OVERLAY_OFFLINE.no_control_server": _OFFLINE._replace(prevents_joining=True),
    "OVERLAY_OFFLINE.still_connected": _OFFLINE._replace(
        severity="medium", summary="Tailscale has lost its servers, so only existing connections work"
    ),
    "OVERLAY_OFFLINE.starting": Entry(
        "high",
        "Tailscale does not finish starting, so it carries no traffic",
        "Fix what Tailscale reports, or restart its daemon. Restarting the orchestrator does not help.",
        first=_RESTART_TAILSCALE,
        prevents_joining=True,
    ),
    "OVERLAY_OFFLINE.no_traffic": Entry(
        "high",
        "Tailscale reports a problem that keeps its traffic from flowing",
        "Fix what Tailscale reports. The command tests UDP and the relay servers. Restarting the orchestrator does not "
        "help.",
        first=node_command("tailscale netcheck", "reads"),
        prevents_joining=True,
    ),
    "OVERLAY_OFFLINE.address_lost": Entry(
        "high",
        "Tailscale's network interface has lost its address, so it carries no traffic",
        "Restart Tailscale's daemon. Restarting the orchestrator does not help.",
        first=_RESTART_TAILSCALE,
        prevents_joining=True,
    ),
    "OVERLAY_KEY_EXPIRED": Entry(
        "high",
        "The node's Tailscale key has expired",
        "Log the node in again, or disable key expiry for it in Tailscale's admin console.",
        "If `tailscale up` requires the node's other flags, such as `--hostname`, run the command that it prints. A "
        "Tailscale admin can extend the key briefly without access to the node.",
        first=node_command("tailscale up --force-reauth --auth-key=<key>", "changes"),
        prevents_joining=True,
    ),
    "OVERLAY_KEY_EXPIRING": Entry(
        "high",
        "The node's Tailscale key expires within a week",
        "Disable key expiry for the node in Tailscale's admin console, or log it in again.",
        "When the key expires, the node drops off Tailscale and must log in again.",
        first=node_command("tailscale status", "reads"),
    ),
    "OVERLAY_NOT_APPROVED": Entry(
        "high",
        "The node is waiting for approval to join Tailscale",
        "Ask an admin to approve the machine in Tailscale's admin console. This cannot be done on the node.",
        "No admin has approved the machine yet.",
        first=node_command("tailscale status", "reads"),
        prevents_joining=True,
    ),
}
# With these causes, Tailscale carries none of the node's traffic until the operator acts.
OFF_TAILSCALE: frozenset[Cause] = frozenset(
    cause
    for cause, entry in CAUSES.items()
    if entry.severity == "high"
    and not entry.repair
    and cause not in ("OVERLAY_KEY_EXPIRING", "OVERLAY_DOWN.needs_interface")
)
