# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report nodes that other nodes can't dial, and check that they have relays.

All functions are pure.
"""

import typing as t

from ....module_utils._node import address
from ....module_utils._observation.schema import Observation
from ..._desired import _firewall
from ..._facts import _failure_detector
from ..._facts._facts import process_age
from ..._findings import _findings
from ..._findings._findings import Finding
from .. import _repairs
from .._view import ClusterView, NodeView, for_each_node

# A younger process may have opened its port after the other nodes tried it.
LISTENS_AFTER_SECONDS = 60.0


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report a node that needs a relay but uses none."""
    relays = node.plan["relays"]
    if relays and node.observation["running"]["pid"] and not _uses_relay(node.observation):
        finding = _findings.make("NAT_WITHOUT_RELAY", node.name, [f"planned relays: {', '.join(relays)}"])
        yield _repairs.deferred_if_connected(finding, node)


def check_nat(view: ClusterView) -> t.Iterator[Finding]:
    """Report each node whose entry in the hosts file contradicts the probes of other nodes."""
    for name, nat in sorted(view.plan["nat"].items()):
        host, declared, failures = (
            view.cluster["hosts"][name],
            nat["declared"],
            f"{nat['asked']} nodes could not connect",
        )
        is_blocked = nat["asked"] >= _failure_detector.MIN_WITNESSES and not (declared or nat["reached"])
        if nat["observed"] is True and not declared:
            yield _findings.make(
                "FILE_CONTRADICTION.nat_missing", name, [f"nat_blocked is not set, but {failures} to it"]
            )
        elif nat["closed_by"] and is_blocked:
            evidence = f"{failures} to it; the chain {nat['closed_by'][0]} drops packets by default"
            rule = _rule_for_members(nat["closed_by"][0], host["port"], view)
            first = _findings.command_on_node(rule.split(), "changes") if rule else None
            yield _findings.make("PORT_CLOSED.firewall", name, filter(None, [evidence, rule]), first=first)
        elif nat["moved"] and is_blocked:
            evidence = f"the node does not have the address {host['public_address']}, and {failures} to it"
            yield _findings.make("FILE_CONTRADICTION.moved", name, [evidence])
        elif nat["observed"] is False and declared:
            evidence = f"nat_blocked is set, but {nat['reached']} of {nat['asked']} nodes could connect to it"
            yield _findings.make("FILE_CONTRADICTION.nat_wrong", name, [evidence])


def _rule_for_members(chain: str, port: int, view: ClusterView) -> str:
    """Return the command that opens the port to the members' addresses only. It is empty if none is known."""
    sources = _firewall.allowed_sources(view.cluster).sources
    family, addresses = ("ip6", sources[6]) if chain.startswith("ip6 ") or not sources[4] else ("ip", sources[4])
    members = ",".join(address.removesuffix("/32") if family == "ip" else address for address in addresses)
    return f"nft insert rule {chain} {family} saddr {{ {members} }} tcp dport {port} accept" if members else ""


def check_ports(view: ClusterView) -> t.Iterator[Finding]:
    """Report each working node to which no other node can connect, although it has no relay."""
    voters = [name for name in view.cluster["voters"] if name in view.active and name in view.plan["nat"]]
    for name, nat in view.plan["nat"].items():
        samples = view.active[name]["view"] if name in view.active else None
        if not samples or samples["failures"] or (process_age(view.active[name]) or 0.0) < LISTENS_AFTER_SECONDS:
            continue
        has_other_finding = nat["declared"] or nat["observed"] or nat["moved"] or nat["closed_by"]
        if nat["asked"] < _failure_detector.MIN_WITNESSES or nat["reached"] or has_other_finding:
            continue
        host = view.cluster["hosts"][name]
        failures = f"{nat['asked']} nodes could not connect to its port {host['port']}"
        if host["tailscale_only"]:
            # If it is not connected either, its Tailscale is the more likely cause.
            if view.state["nodes"][name]["connected"]:
                yield _findings.make("PORT_CLOSED.tailscale", name, [f"its heartbeats arrive, but {failures}"])
        elif name in voters and len(voters) > 1:
            yield _findings.make("PORT_CLOSED.voter", name, [f"this voter responds locally, but {failures}"])
        elif name not in voters and view.state["nodes"][name]["connected"] and not _uses_relay(view.active[name]):
            yield _findings.make("PORT_CLOSED.worker", name, [f"its heartbeats arrive, but {failures}"])


def _uses_relay(observation: Observation) -> bool:
    view = observation["view"]
    return bool(view and view["relay_via"]) or "--relay-peers" in observation["running"]["argv"]


@for_each_node
def check_advertised(node: NodeView) -> list[Finding]:
    """Report an orchestrator that tells other machines to reach it at a loopback or invalid address."""
    report = node.observation["self_reports"].get(node.name)
    advertised = report["advertised_host"] if report else None
    for text in filter(None, (advertised, report["reported_host"] if report else None)):
        if address.kind(text) == address.INVALID:
            evidence = f"it advertises {text!r}, which is neither an IP address nor a host name"
            return [_findings.make("ENGINE_UNSAFE.invalid_address", node.name, [evidence])]
    if not advertised or address.kind(advertised) != "loopback":
        return []
    evidence = f"it advertises {advertised}, so a node that learns of it from others dials itself"
    has_address = node.host["public_address"] or node.host["overlay"]
    return [_findings.make("ENGINE_UNSAFE.loopback_address", node.name, [evidence])] if has_address else []


def check_shortage(view: ClusterView) -> list[Finding]:
    """Report that there are too few relays."""
    lacking = view.plan["relays"]["shortage"]
    if not lacking:
        return []
    evidence = [
        f"more relays needed ({lacking['missing']}): {lacking['reason']}",
        f"nodes that could become relays: {', '.join(lacking['candidates']) or 'none'}",
    ]
    return [_findings.make("RELAY_SHORTAGE", None, evidence)]
