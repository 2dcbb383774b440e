# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report nodes that other nodes can't dial, and check that they have relays.

All functions are pure.
"""

from __future__ import annotations

from ...module_utils._node import address
from ...module_utils._observation.schema import Observation
from .._base._host import Host
from .._base._node_plan import NodePlan
from .._findings import _findings
from .._findings._findings import Finding
from .._hosts_file import _file_findings
from .._hosts_file._types import Cluster
from .._observation import _failure_detector
from .._observation._facts import Observations, process_age
from .._plan._types import ClusterPlan

# A younger process may have opened its port after the other nodes tried it.
LISTENS_AFTER_SECONDS = 60.0
VOTER_CLOSED = "No node can connect to this voter"
LOOPBACK = "The orchestrator advertises a loopback address"
INVALID_ADDRESS = "The orchestrator advertises an invalid address"


def find(node: str, observation: Observation, planned: NodePlan) -> list[Finding]:
    """Return a finding if a node that needs a relay uses none. `planned` is the node's part of the plan."""
    relays, running = planned["relays"], observation["running"]
    view = observation["view"]
    uses_relay = (view and view["relay_via"]) or "--relay-peers" in (running["argv"])
    if not relays or not running["pid"] or uses_relay:
        return []
    evidence = [f"planned relays: {', '.join(relays)}"]
    return [_findings.make("NAT_WITHOUT_RELAY", node, evidence)]


def check_nat(plan: ClusterPlan, cluster: Cluster) -> list[Finding]:
    """Return a finding for each node whose `nat_blocked` in the hosts file contradicts the probes of other nodes."""
    findings = []
    for node, nat in sorted(plan["nat"].items()):
        declared = nat["declared"]
        if nat["observed"] is True and not declared:
            evidence = f"nat_blocked is not set, but {nat['asked']} nodes could not connect to it"
            remedy = "The next run writes `nat_blocked: true` into the hosts file."
            findings.append(_findings.make("FILE_CONTRADICTION", node, [evidence], remedy=remedy))
        elif (
            nat["closed_by"] and not declared and nat["asked"] >= _failure_detector.MIN_WITNESSES and not nat["reached"]
        ):
            chain, port = nat["closed_by"][0], cluster["hosts"][node]["port"]
            evidence = f"{nat['asked']} nodes could not connect to it; the chain {chain} drops packets by default"
            rule = f"nft insert rule {chain} tcp dport {port} accept"
            first = _findings.command_on_node(rule.split())
            findings.append(_findings.make("PORT_CLOSED", node, [evidence, rule], first=first))
        elif nat["moved"] and nat["asked"] >= _failure_detector.MIN_WITNESSES and not (declared or nat["reached"]):
            listed = cluster["hosts"][node]["public_address"]
            evidence = f"the node does not have the address {listed}, and {nat['asked']} nodes could not connect to it"
            remedy = "Write its current public address into its entry in the hosts file."
            findings.append(_findings.make("FILE_CONTRADICTION", node, [evidence], remedy=remedy))
        elif nat["observed"] is False and declared:
            evidence = f"nat_blocked is set, but {nat['reached']} of {nat['asked']} nodes could connect to it"
            summary = "The node is marked nat_blocked, but other nodes can connect to it"
            remedy = "Remove nat_blocked from its entry in the hosts file."
            findings.append(_findings.make("FILE_CONTRADICTION", node, [evidence], summary=summary, remedy=remedy))
    return findings


def check_voter_ports(plan: ClusterPlan, cluster: Cluster, observations: Observations) -> list[Finding]:
    """Return a finding for each working voter to which neither another voter nor any other node can connect."""
    voters = [name for name in cluster["voters"] if name in observations and name in plan["nat"]]
    findings = []
    for name in voters if len(voters) > 1 else ():
        nat, view = plan["nat"][name], observations[name]["view"]
        has_other_finding = nat["declared"] or nat["observed"] or nat["moved"] or nat["closed_by"]
        is_up = view and not view["failures"] and (process_age(observations[name]) or 0.0) >= LISTENS_AFTER_SECONDS
        if is_up and nat["asked"] >= _failure_detector.MIN_WITNESSES and not (nat["reached"] or has_other_finding):
            port = cluster["hosts"][name]["port"]
            evidence = f"this voter responds locally, but {nat['asked']} nodes could not connect to its port {port}"
            remedy = "Open the port in its firewall or at its provider, or choose another voter."
            findings.append(_findings.make("PORT_CLOSED", name, [evidence], summary=VOTER_CLOSED, remedy=remedy))
    return findings


def check_advertised(node: str, observation: Observation, host: Host) -> list[Finding]:
    """Return a finding if the orchestrator tells other machines to reach it at a loopback or invalid address."""
    report = observation["self_reports"].get(node)
    advertised = report["advertised_host"] if report else None
    for text in filter(None, (advertised, report["reported_host"] if report else None)):
        if address.kind(text) == address.INVALID:
            evidence = f"it advertises {text!r}, which is neither an IP address nor a host name"
            remedy = "Check `--advertise-host` and the output of `tailscale ip -4`. Then restart its orchestrator."
            finding = _findings.make(
                "ENGINE_UNSAFE", node, [evidence], severity="medium", summary=INVALID_ADDRESS, remedy=remedy
            )
            return [finding]
    if not advertised or address.kind(advertised) != "loopback" or not (host["public_address"] or host["overlay"]):
        return []
    evidence = f"it advertises {advertised}, so a node that learns of it from others dials itself"
    remedy = (
        "Correct `--advertise-host` in its command. Without that option, set RINGRIFT_P2P_ADVERTISE_HOST in its "
        "`orchestrator_environment`, and run `stabilize`."
    )
    return [_findings.make("ENGINE_UNSAFE", node, [evidence], severity="medium", summary=LOOPBACK, remedy=remedy)]


def is_refuted(finding: Finding, plan: ClusterPlan, cluster: Cluster) -> bool:
    """Return whether a voter is reported as unfit only for `nat_blocked`, although other nodes just connected to it."""
    name = finding["node"] or ""
    if finding["code"] != "VOTER_UNFIT" or name not in plan["nat"] or plan["nat"][name]["observed"] is not False:
        return False
    return not _file_findings.unfit_reasons({**cluster["hosts"][name], "nat_blocked": False})


def check_shortage(plan: ClusterPlan) -> list[Finding]:
    """Return a finding if there are too few relays."""
    lacking = plan["relays"]["shortage"]
    if not lacking:
        return []
    evidence = [
        f"more relays needed ({lacking['missing']}): {lacking['reason']}",
        f"nodes that could become relays: {', '.join(lacking['candidates']) or 'none'}",
    ]
    return [_findings.make("RELAY_SHORTAGE", None, evidence)]
