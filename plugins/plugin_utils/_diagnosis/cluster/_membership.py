# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the cluster's members match the hosts file, and have the same revision.

All functions are pure.
"""

from ..._base import _text
from ..._facts import _services
from ..._facts._facts import has_code, reported_node_id
from ..._findings import _findings
from ..._findings._findings import Finding
from ..._topology import _reachability
from .._view import ClusterView, NodeView, for_each_node

MAX_UNLISTED_SHOWN = 12


@for_each_node
def check_node_id(node: NodeView) -> list[Finding]:
    """Report an orchestrator whose node ID differs from the node's name."""
    name, identity = reported_node_id(node.observation), node.observation["identity"]
    if name and name != node.name:
        evidence = [f"it responds as {name} (from {identity['source'] or 'an unknown source'})"]
    elif not name and identity["effective"] and identity["effective"] != node.name:
        evidence = [f"{identity['source']} sets the node ID to {identity['effective']}"]
    else:
        return []
    return [_findings.make("NODE_ID_MISMATCH.wrong_id", node.name, evidence)]


def check_unlisted(view: ClusterView) -> list[Finding]:
    """Report nodes that have joined the cluster, but are not members according to the hosts file."""
    hosts, observations = view.cluster["hosts"], view.observed
    # A member that responds under another name gets NODE_ID_MISMATCH instead.
    member_names = {name for name, host in hosts.items() if host["belongs"]} | set(
        map(reported_node_id, observations.values())
    )
    # {node: its address, and the node that reported it}
    sightings: dict[str, tuple[str, str]] = {}
    for observer, observation in sorted(observations.items()):
        for name, address in observation["unexpected"].items():
            if name not in member_names and not (sightings.get(name) or ("",))[0]:
                sightings[name] = (address, observer)
    if not sightings:
        return []
    # Other nodes may still have a record under a member's previous name.
    member_addresses = {
        member_address for host in hosts.values() if host["belongs"] for member_address in _reachability.addresses(host)
    }
    sightings = {name: sighting for name, sighting in sightings.items() if sighting[0] not in member_addresses}
    evidence = []
    for name, (address, observer) in sorted(sightings.items()):
        reason = "not in the hosts file"
        if name in hosts:
            reason = f"excluded by the hosts file, {hosts[name]['excluded_reason']}"
        evidence.append(f"{name} at {address or 'an unknown address'}, seen by {observer}: {reason}")
    if len(evidence) > MAX_UNLISTED_SHOWN:
        evidence[MAX_UNLISTED_SHOWN:] = [f"and {len(evidence) - MAX_UNLISTED_SHOWN} more"]
    first_address = next((address for _name, (address, _observer) in sorted(sightings.items()) if address), None)
    return (
        [_findings.make("NOT_LISTED", None, evidence, first=_findings.health_command(first_address))]
        if evidence
        else []
    )


def check_revisions(view: ClusterView) -> list[Finding]:
    """Report nodes that run different revisions of RingRift's orchestrator, the most frequent first."""
    nodes_by_revision: dict[str, list[str]] = {}
    for node, observation in sorted(view.active.items()):
        revision = observation["orchestrator"]["revision"]
        if revision and has_code(observation) and not _services.holding_code(observation):
            nodes_by_revision.setdefault(revision[:12], []).append(node)
    ranked = sorted(nodes_by_revision.items(), key=lambda pair: (-len(pair[1]), pair[0]))
    evidence = [f"{revision}: {_text.join_names(nodes, 12)}" for revision, nodes in ranked]
    return [_findings.make("REVISION_SKEW.nodes", None, evidence)] if len(ranked) > 1 else []
