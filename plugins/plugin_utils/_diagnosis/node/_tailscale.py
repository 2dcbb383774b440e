# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that a node is on Tailscale as the hosts file says, and decide whether a run or an operator can fix it.

All functions are pure.
"""

import re
import shlex
import time
import typing as t

from ....module_utils._node import address as addresses
from ....module_utils._observation.schema import Observation, TailscalePeer, TailscaleState, TailscaleStatus
from ..._base import _text
from ..._base._command import Command
from ..._base._host import Host
from ..._facts import _services
from ..._findings import _catalogue, _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from ..._topology._tailscale_addresses import ADDRESS_KEY
from .._view import ClusterView, NodeView, for_each_node

#: An expiring Tailscale key is reported this long in advance.
EXPIRY_WARNING_SECONDS = 604800  # OVERLAY_KEY_EXPIRING
# In these states, tailscaled keeps the node's address but carries no traffic.
STATES: dict[TailscaleState, tuple[Cause, str]] = {
    "NeedsLogin": (
        "OVERLAY_DOWN.logged_out",
        "tailscaled is logged out (NeedsLogin); run `tailscale up --auth-key=<key>`",
    ),
    "NeedsMachineAuth": ("OVERLAY_NOT_APPROVED", "tailscaled waits for an admin's approval (NeedsMachineAuth)"),
    "Stopped": ("OVERLAY_STOPPED", "someone ran `tailscale down` (Stopped); run `tailscale up`"),
    # It only leaves this state once it has reached a peer or a relay server.
    "Starting": ("OVERLAY_OFFLINE.starting", "tailscaled is in the state Starting"),
    "NoState": ("OVERLAY_OFFLINE.starting", "tailscaled is in the state NoState"),
}
# `tailscale status` has no names for its warnings. These affect connectivity, in old and new versions.
_BLOCKS_TRAFFIC = re.compile(
    r"network (is )?down|(not connect to|heard from) .*relay server|listen for incoming UDP"
    r"|DERP (home|region)|udp4 bind"
)
_EXPLAINED: tuple[_catalogue.Code, ...] = ("NOT_CONNECTED", "SEEDS_UNREACHABLE", "CONFIG_DRIFT")
_USERSPACE_OPTIONS = " --tun=userspace-networking --socks5-server=localhost:1055"
_WITHOUT_TUN = "it lacks /dev/net/tun, so it can only join Tailscale in userspace mode"


def _is_unknown(observation: Observation) -> bool:
    """Return whether a probe failed, so that a missing daemon or address proves nothing."""
    return bool({"overlay", "daemons"} & set(observation["errors"]))


def _needs_userspace(observation: Observation) -> bool:
    """Return whether the node is a container without /dev/net/tun. A whole machine can load that driver."""
    return observation["overlay"]["lacks_tun"] and observation["init"] != "systemd"


def _container_daemon(observation: Observation, userspace: bool = False) -> str:
    """Return the line that starts tailscaled in its own session, so that it keeps running when the connection ends."""
    options = _USERSPACE_OPTIONS if userspace or _needs_userspace(observation) else ""
    return f"setsid tailscaled{options} </dev/null >/dev/null 2>&1 &"


def daemon_command(observation: Observation, userspace: bool) -> list[str] | None:
    """Return the command that starts tailscaled, or None if it runs or is not installed."""
    tailscale = observation["overlay"]
    if tailscale["daemon"] or not tailscale["installed"] or _is_unknown(observation):
        return None
    if observation["init"] == "systemd":
        return ["systemctl", "enable", "--now", "tailscaled"]
    return ["sh", "-c", _container_daemon(observation, userspace)]


def join_command(observation: Observation) -> Command:
    """Return the command with which the operator puts this kind of machine on Tailscale."""
    return _findings.script_on_node(join_script(observation), "changes")


def join_script(observation: Observation) -> str:
    """Return the shell script of `join_command`."""
    tailscale, steps = observation["overlay"], []
    if not tailscale["installed"]:
        steps.append("curl -fsSL https://tailscale.com/install.sh | sh;")
    if not tailscale["daemon"]:
        has_systemd = observation["init"] == "systemd"
        steps.append(
            "systemctl enable --now tailscaled;" if has_systemd else f"{_container_daemon(observation)} sleep 3;"
        )
    return " ".join([*steps, "tailscale up --auth-key=<key>"])


def why_not_joinable(observation: Observation, host: Host) -> str | None:
    """Return why an empty machine's Tailscale would keep today's RingRift from working there."""
    tailscale, expected = observation["overlay"], _expected_address(host) or ""
    if can_never_claim_work(observation, host):
        return f"{_WITHOUT_TUN}, in which RingRift gives it no work from the queue"
    if is_missing(observation, host) or (
        tailscale["daemon"] and (tailscale["expired"] or tailscale["state"] in STATES)
    ):
        return "it is not on Tailscale, and RingRift only listens there"
    if cannot_claim_work(observation, host):
        return "its tailscaled runs in userspace, and RingRift needs a network interface"
    own = {*tailscale["addresses"], *_interface_addresses(observation)}
    if addresses.is_ip_address(expected) and expected not in own and not _is_unknown(observation):
        return f"its {ADDRESS_KEY} in the hosts file, {expected}, is not its Tailscale address"
    return None


def cannot_claim_work(observation: Observation, host: Host) -> bool:
    """Return whether the node's Tailscale has only a proxy, which today's RingRift does not use to claim work."""
    return host["tailscale_only"] and observation["overlay"]["daemon"] and bool(observation["overlay"]["userspace"])


def can_never_claim_work(observation: Observation, host: Host) -> bool:
    """Return whether no command on the node gives it the network interface that today's RingRift needs."""
    lacks_interface = is_missing(observation, host) or bool(observation["overlay"]["userspace"])
    return _needs_userspace(observation) and lacks_interface


def is_missing(observation: Observation, host: Host) -> bool:
    """Return whether the node is known to have no Tailscale address."""
    # Providers use the same range, so an interface only counts with the entry's address. The daemon may run outside.
    own = [*observation["overlay"]["addresses"], *_interface_addresses(observation) & {_expected_address(host)}]
    return not (_is_unknown(observation) or any(map(addresses.is_tailscale, own)))


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report why a node's Tailscale carries no traffic at the address in the hosts file, or soon will not."""
    observation, tailscale = node.observation, node.observation["overlay"]
    expected = _expected_address(node.host)
    if not expected and node.host["tailscale_only"] and not _is_unknown(observation):
        # The run has added the address of every node that is on Tailscale to the hosts file.
        yield _without_address(node)
    if not expected or _is_unknown(observation):
        return
    problem = _problem_of_daemon(node, expected) if tailscale["daemon"] else _missing_daemon(node, expected)
    if problem:
        yield problem
    elif cannot_claim_work(observation, node.host):
        if (node.host["discrete_gpu"] and not _has_training(node)) or not node.connected:
            yield _findings.make("OVERLAY_DOWN.needs_interface", node.name, ["tailscaled runs in userspace"])
    elif tailscale["daemon"] and tailscale["userspace"] and not node.host["userspace_tailscale"]:
        yield _findings.make("OVERLAY_DOWN.userspace", node.name, ["tailscaled runs in userspace"])
    if not problem or problem["severity"] not in _catalogue.SEVERE:
        yield from _expiring_key(node.name, tailscale, observation["time"])


def _has_training(node: NodeView) -> bool:
    """Return whether the node's GPU is meant for a declared training, and so needs no work from the queue."""
    entries = (node.view.settings["p2p_trainings"] or {}).values()
    return _services.declared(node.observation) is not None or any(entry["node"] == node.name for entry in entries)


def _without_address(node: NodeView) -> Finding:
    """Return why a node that needs Tailscale has no Tailscale address in the hosts file."""
    tailscale = node.observation["overlay"]
    if tailscale["daemon"] and (tailscale["expired"] or tailscale["state"] in STATES):
        return _problem_of_daemon(node, "") or _required(node, "Tailscale carries no traffic")
    if not is_missing(node.observation, node.host):
        return _findings.make("OVERLAY_DOWN.other_address", node.name, [f"its entry has no usable {ADDRESS_KEY}"])
    return _required(node, "tailscaled is not running" if tailscale["installed"] else "Tailscale is not installed")


def _required(node: NodeView, evidence: str) -> Finding:
    if node.host["discrete_gpu"] and can_never_claim_work(node.observation, node.host) and not _has_training(node):
        return _findings.make("OVERLAY_DOWN.needs_interface", node.name, [evidence, _WITHOUT_TUN])
    return _findings.make("OVERLAY_DOWN.required", node.name, [evidence], first=join_command(node.observation))


def _expected_address(host: Host) -> str | None:
    return (host["tailscale_address"] or "").rstrip(".").lower() or None if host["overlay"] else None


def _interface_addresses(observation: Observation) -> set[str]:
    return {address.partition("/")[0] for address in observation["addresses"]}


def _missing_daemon(node: NodeView, expected: str) -> Finding | None:
    if expected in _interface_addresses(node.observation):
        # Providers use the same range of addresses, and in a container the daemon may run on the host.
        return None
    command = daemon_command(node.observation, node.host["userspace_tailscale"])
    if command:
        evidence = f"tailscaled is not running; start it with `{shlex.join(command)}`"
        return _findings.make("OVERLAY_DOWN.daemon_stopped", node.name, [evidence], command=command)
    evidence = f"the hosts file says {expected}, but Tailscale is not installed"
    if node.host["tailscale_only"]:
        return _required(node, evidence)
    return _findings.make("OVERLAY_DOWN.not_installed", node.name, [evidence])


def _problem_of_daemon(node: NodeView, expected: str) -> Finding | None:
    """Return why a running daemon carries no traffic. Being online only means that it reaches its control server."""
    tailscale, interfaces = node.observation["overlay"], _interface_addresses(node.observation)
    state, own = tailscale["state"], tailscale["addresses"]
    reported = [f"Tailscale reports: {line}" for line in tailscale["health"]]
    if tailscale["expired"]:
        return _findings.make(
            "OVERLAY_KEY_EXPIRED", node.name, ["its key has expired; run `tailscale up --force-reauth`"]
        )
    if state and state in STATES:
        cause, evidence = STATES[state]
        return _findings.make(cause, node.name, [evidence, *reported])
    if tailscale["online"] is False:
        # Existing connections keep working for a while without the coordination server.
        cause = "OVERLAY_OFFLINE.still_connected" if node.connected else "OVERLAY_OFFLINE.no_control_server"
        return _findings.make(cause, node.name, reported or ["Tailscale reports that it is offline"])
    if not (state or own):
        # There is no client to query the daemon.
        return None
    has_address = (
        expected in (*own, *interfaces) if addresses.is_ip_address(expected) else tailscale["name"] in (None, expected)
    )
    if not has_address:
        actual = next(iter(own), None) if addresses.is_ip_address(expected) else tailscale["name"]
        evidence = f"its Tailscale address is {actual or 'not set'}, but the hosts file says {expected}"
        return _findings.make("OVERLAY_DOWN.other_address", node.name, [evidence, *reported])
    if own and tailscale["userspace"] is False and interfaces and own[0] not in interfaces:
        return _findings.make("OVERLAY_OFFLINE.address_lost", node.name, [f"no interface has {own[0]}", *reported])
    blocking = list(filter(_BLOCKS_TRAFFIC.search, reported))
    if blocking and not _reaches_peers(node.observation):
        cause = "OVERLAY_OFFLINE.still_connected" if node.connected else "OVERLAY_OFFLINE.no_traffic"
        return _findings.make(cause, node.name, dict.fromkeys([*blocking, *reported]))
    return None


def _reaches_peers(observation: Observation) -> bool:
    """Return whether another orchestrator has responded to the node at a Tailscale address."""
    responding = (address for address, result in observation["candidates"].items() if result["health"])
    others = (
        address for address in responding if observation["candidates"][address]["node_id"] != observation["node_id"]
    )
    return any(map(addresses.is_tailscale, others))


def _expiring_key(
    name: str, key: TailscaleStatus | TailscalePeer, now: float, first: Command | None = None
) -> list[Finding]:
    if key["expires"] is None or not 0 < key["expires"] - now <= EXPIRY_WARNING_SECONDS:
        return []
    day = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(key["expires"]))
    return [_findings.make("OVERLAY_KEY_EXPIRING", name, [f"its key expires on {day}"], first=first)]


def _as_peer(name: str, view: ClusterView) -> tuple[TailscalePeer, float] | None:
    """Return what an observed node's Tailscale knows about a member, and that node's time."""
    expected = _expected_address(view.cluster["hosts"][name]) if name in view.cluster["hosts"] else None
    return view.tailscale_peers.get(expected or "")


def check_peers(view: ClusterView) -> t.Iterator[Finding]:
    """Report the keys of the members that can't be checked over SSH, such as the Mac, from a node's list of peers."""
    for name in view.members:
        record = _as_peer(name, view) if name in view.unobserved or not view.is_managed(name) else None
        if record and record[0]["expired"] and not new_identity(name, view):
            evidence = ["Tailscale reports that its key has expired"]
            yield _findings.make("OVERLAY_KEY_EXPIRED", name, evidence, first=_catalogue.DIAGNOSE)
        elif record:
            yield from _expiring_key(name, *record, first=_catalogue.DIAGNOSE)


def has_expired(name: str, view: ClusterView) -> bool:
    """Return whether Tailscale reports that a member's key has expired."""
    record = _as_peer(name, view)
    return bool(record and record[0]["expired"])


def new_identity(name: str, view: ClusterView) -> tuple[str, str] | None:
    """Return the address and the name of a machine that may be this member after the loss of Tailscale's state.

    Tailscale gives such a machine its former name with a number, because the former record keeps the name.
    """
    record, hosts = _as_peer(name, view), view.cluster["hosts"]
    if not _expected_address(hosts[name]) or (record and _is_online(record[0])):
        return None
    former = record[0]["addresses"][-1].partition(".")[0] if record else name.lower()
    taken = {*map(_expected_address, hosts.values()), *(other.lower() for other in hosts if other != name)}
    for peer, _moment in view.tailscale_peers.values():
        label = peer["addresses"][-1].partition(".")[0]
        is_named_like_it = re.fullmatch(rf"{re.escape(former)}(-\d+)?", label)
        if is_named_like_it and _is_online(peer) and taken.isdisjoint([label, *peer["addresses"]]):
            return peer["addresses"][0], peer["addresses"][-1]
    return None


def _is_online(peer: TailscalePeer) -> bool:
    return peer["last_seen"] is None and not peer["expired"]


def with_warnings(finding: Finding, view: ClusterView) -> Finding:
    """Add what a node's Tailscale warns of, such as broken DNS, to a finding that this may explain."""
    observation = view.observed.get(finding["node"] or "")
    if observation is None or not (finding["cause_name"] == "NO_ORCHESTRATOR.network" or finding["code"] in _EXPLAINED):
        return finding
    reported = (f"Tailscale reports: {line}" for line in observation["overlay"]["health"])
    return {**finding, "evidence": [*finding["evidence"], *reported]}


def last_contact(name: str, view: ClusterView) -> list[str]:
    """Return, as evidence, for how long Tailscale has had no contact with a member."""
    record = _as_peer(name, view)
    if record is None or record[0]["last_seen"] is None:
        return []
    return [
        f"Tailscale last had contact with it {_text.format_duration(max(0.0, record[1] - record[0]['last_seen']))} ago"
    ]


def missing_addresses(view: ClusterView) -> t.Iterator[Finding]:
    """Report each node on Tailscale whose Tailscale address is missing from the hosts file."""
    for name, edit in sorted(view.plan["edits"].items()):
        if ADDRESS_KEY in edit:
            yield _findings.make("FILE_CONTRADICTION.tailscale_missing", name, [f"{ADDRESS_KEY}: {edit[ADDRESS_KEY]}"])
