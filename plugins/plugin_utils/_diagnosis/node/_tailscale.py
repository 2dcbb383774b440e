# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that a node is on Tailscale as the hosts file says, and decide whether a run or an operator can fix it.

All functions are pure.
"""

from __future__ import annotations

import shlex
import time
import typing as t

from ....module_utils._node import address as addresses
from ....module_utils._observation.schema import Observation, TailscaleState
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from ..._plan._tailscale_addresses import ADDRESS_KEY
from .._view import ClusterView, NodeView, for_each_node

#: An expiring Tailscale key is reported this many seconds in advance.
EXPIRY_WARNING_SECONDS = 604800
# In these states, tailscaled keeps the node's address but carries no traffic.
STATES: dict[TailscaleState, tuple[Cause, str]] = {
    "NeedsLogin": (
        "OVERLAY_DOWN.logged_out",
        "tailscaled is logged out (NeedsLogin); run `tailscale up --auth-key=<key>`",
    ),
    "NeedsMachineAuth": ("OVERLAY_NOT_APPROVED", "tailscaled waits for an admin's approval (NeedsMachineAuth)"),
    "Stopped": ("OVERLAY_STOPPED", "someone ran `tailscale down` (Stopped); run `tailscale up`"),
}


def _is_unknown(observation: Observation) -> bool:
    """Return whether a probe failed, so that a missing daemon or address proves nothing."""
    return bool({"overlay", "daemons"} & set(observation["errors"]))


def daemon_command(observation: Observation, userspace: bool) -> list[str] | None:
    """Return the command that starts tailscaled, or None if it runs, is not installed, or can't be started by a run."""
    tailscale = observation["overlay"]
    if tailscale["daemon"] or not tailscale["installed"] or _is_unknown(observation):
        return None
    if observation["init"] == "systemd":
        return ["systemctl", "enable", "--now", "tailscaled"]
    # On-start scripts do the same. The daemon needs its own session to keep running when the connection ends.
    daemon = "tailscaled --tun=userspace-networking --socks5-server=localhost:1055"
    return ["sh", "-c", f"setsid {daemon} </dev/null >/dev/null 2>&1 &"] if userspace else None


def _expiring_key(node: str, observation: Observation) -> list[Finding]:
    expires = observation["overlay"]["expires"]
    if expires is None or not 0 < expires - observation["time"] <= EXPIRY_WARNING_SECONDS:
        return []
    day = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(expires))
    return [_findings.make("OVERLAY_KEY_EXPIRING", node, [f"its key expires on {day}"])]


@for_each_node
def find(node: NodeView) -> list[Finding]:
    """Report why a node is not on Tailscale at the address in the hosts file."""
    name, observation, host = node.name, node.observation, node.host
    expected = host["tailscale_address"] if host["overlay"] else None
    tailscale = observation["overlay"]
    if not expected or _is_unknown(observation):
        return []
    if tailscale["daemon"] and tailscale["expired"]:
        return [_findings.make("OVERLAY_KEY_EXPIRED", name, ["its key has expired; run `tailscale up --force-reauth`"])]
    state = tailscale["state"]
    if tailscale["daemon"] and state and state in STATES:
        cause, evidence = STATES[state]
        return [_findings.make(cause, name, [evidence])]
    if tailscale["daemon"] and tailscale["online"] is False:
        messages = [f"Tailscale reports: {line}" for line in tailscale["health"]]
        # Existing connections keep working for a while without the coordination server.
        cause = "OVERLAY_OFFLINE.still_connected" if node.connected else "OVERLAY_OFFLINE.no_control_server"
        return [_findings.make(cause, name, messages or ["Tailscale reports that it is offline"])]
    node_addresses = [str(address).partition("/")[0] for address in observation["addresses"]]
    if expected in node_addresses or (expected in (tailscale["addresses"]) and tailscale["daemon"]):
        findings = _expiring_key(name, observation)
        if tailscale["userspace"] and not host["userspace_tailscale"]:
            evidence = "tailscaled runs in userspace: set needs_userspace_tailscale: true in the hosts file"
            findings.append(_findings.make("OVERLAY_DOWN.userspace", name, [evidence]))
        return findings
    other_addresses = [
        address for address in [*node_addresses, *(tailscale["addresses"])] if addresses.is_tailscale(address)
    ]
    command = daemon_command(observation, host["userspace_tailscale"])
    if command:
        evidence = f"tailscaled is not running; start it with `{shlex.join(command)}`"
        return [_findings.make("OVERLAY_DOWN.daemon_stopped", name, [evidence], command=command)]
    if tailscale["daemon"] and not (state or other_addresses):
        # The daemon runs, but there is no client to query it.
        return []
    cause = "OVERLAY_DOWN.other_address"
    if other_addresses:
        evidence = f"its Tailscale address is {other_addresses[0]}, but the hosts file says {expected}"
    elif not tailscale["installed"]:
        cause, evidence = (
            "OVERLAY_DOWN.not_installed",
            f"the hosts file says {expected}, but Tailscale is not installed",
        )
    elif not tailscale["daemon"]:
        cause, evidence = "OVERLAY_DOWN.cannot_start", "tailscaled is not running"
    else:
        evidence = f"tailscaled has no address (state {state or 'unknown'}); run `tailscale up`"
    return [_findings.make(cause, name, [evidence])]


def missing_addresses(view: ClusterView) -> t.Iterator[Finding]:
    """Report each node on Tailscale whose Tailscale address is missing from the hosts file."""
    for name, edit in sorted(view.plan["edits"].items()):
        if ADDRESS_KEY in edit:
            yield _findings.make("FILE_CONTRADICTION.tailscale_missing", name, [f"{ADDRESS_KEY}: {edit[ADDRESS_KEY]}"])
