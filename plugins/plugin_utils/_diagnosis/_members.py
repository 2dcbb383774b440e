# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the nodes that take part are those of the hosts file, and fit together. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._observation.shapes import Observation
from .._base import _text
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._shapes import Cluster
from .._observation._facts import Observations, answering_name, answers, is_field, process_age
from .._plan import _reach
from . import _start

UNLISTED_SHOWN = 12


def identity(node: str, observation: Observation) -> list[Finding]:
    """Whether the orchestrator uses the node's name."""
    name, identity = answering_name(observation), observation["identity"]
    if name and name != node:
        evidence = [f"it responds as {name} (from {identity['source'] or 'an unknown place'})"]
    elif not name and identity["effective"] and identity["effective"] != node:
        evidence = [f"{identity['source']} says {identity['effective']}"]
    else:
        return []
    return [_findings.make("NODE_ID_MISMATCH", node, evidence)]


def unheard(node: str, observation: Observation, connected: bool, out: bool, grace: float) -> list[Finding]:
    """Whether a node answers, but no other node hears it. `out`: it is proven to be disconnected."""
    if not answers(observation) or connected:
        return []
    evidence, age = ["no other node received a heartbeat from it during the check"], process_age(observation)
    if age is not None and age < grace:
        return [_start.starting(node, age, grace, evidence)]
    return [_findings.make("NOT_CONNECTED" if out else "NOT_HEARD", node, evidence)]


def unlisted(observations: Observations, cluster: Cluster) -> list[Finding]:
    """Nodes that take part in the cluster, but are not members according to the hosts file."""
    hosts = cluster["hosts"]
    # A member that answers under another name gets NODE_ID_MISMATCH instead.
    known = {name for name, host in hosts.items() if host["belongs"]} | set(map(answering_name, observations.values()))
    # {node: its address, and the node that reported it}
    places: dict[str, tuple[str, str]] = {}
    for observer, observation in sorted(observations.items()):
        for name, place in observation["unexpected"].items():
            if name not in known and not (places.get(name) or ("",))[0]:
                places[name] = (place, observer)
    if not places:
        return []
    # The earlier name of a member lives on in the records of others.
    members = {address for host in hosts.values() if host["belongs"] for address in _reach.addresses(host)}
    places = {name: found for name, found in places.items() if found[0] not in members}
    evidence = []
    for name, (place, observer) in sorted(places.items()):
        why = "not in the hosts file"
        if name in hosts:
            why = f"excluded by the hosts file, {hosts[name]['excluded_reason']}"
        evidence.append(f"{name} at {place or 'an unknown address'}, seen by {observer}: {why}")
    if len(evidence) > UNLISTED_SHOWN:
        evidence[UNLISTED_SHOWN:] = [f"and {len(evidence) - UNLISTED_SHOWN} more"]
    first = next((place for _name, (place, _observer) in sorted(places.items()) if place), None)
    return [_findings.make("NOT_LISTED", None, evidence, first=_findings.health_command(first))] if evidence else []


def tokens(observations: Observations, given: bool) -> list[Finding]:
    """Whether all nodes have the same token, or none has one. A run can only end that if it is `given` the token."""
    names = {node: item["token"]["fingerprint"] or "none" for node, item in observations.items()}
    found = _difference("TOKEN_MISMATCH", {node: f"token {name}" for node, name in names.items()})
    if given:
        return found
    having = [node for node, name in names.items() if name != "none"]
    if 2 * len(having) < len(names) and all(map(is_field, observations.values())):
        # Given to one voter after the other, a new token would part them.
        remedy = "Most nodes have no token. Remove it from the startup files of the others, then restart them."
        first = _findings.on_nodes(_catalogue.on_node("grep -rl RINGRIFT_CLUSTER_AUTH_TOKEN /etc"), having)
        found = [{**item, "remedy": remedy, "first": first} for item in found]
    return [{**_findings.without_repair(item), "missed": True} for item in found]


def revisions(observations: Observations) -> list[Finding]:
    """Whether all nodes run the same revision of RingRift's software."""
    of_field = {node: item["orchestrator"] for node, item in observations.items() if is_field(item)}
    found = {node: str(item["revision"])[:12] for node, item in of_field.items() if item["revision"]}
    return _difference("REVISION_SKEW", found)


def _difference(code: str, values: t.Mapping[str, str]) -> list[Finding]:
    """A finding if nodes have different values, with the most frequent value first."""
    nodes_by_value: dict[str, list[str]] = {}
    for node, value in sorted(values.items()):
        nodes_by_value.setdefault(value, []).append(node)
    if len(nodes_by_value) < 2:
        return []
    ranked = sorted(nodes_by_value.items(), key=lambda item: (-len(item[1]), item[0]))
    return [_findings.make(code, None, [f"{value}: {_text.names(nodes, 12)}" for value, nodes in ranked])]
