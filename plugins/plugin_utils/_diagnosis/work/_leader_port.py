# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report a GPU node that can't connect to the leader's port, at once. Its heartbeats arrive all the same. Pure."""

import typing as t

from ....module_utils._node import address
from ....module_utils._observation.schema import LeaderPort, Observation
from ..._facts import _presence
from ..._findings import _findings
from ..._findings._findings import Finding
from .._view import ClusterView
from ..node import _gpus, _tailscale
from ._workers import Work, takes_work

CAUSE: t.Final = "NO_WORK.leader_unreachable"


def failures(view: ClusterView, work: Work) -> t.Iterator[tuple[str, Finding]]:
    """Yield each GPU node whose own network is the reason that it can't ask for work."""
    leader = work.leader or ""
    for name, node in work.nodes.items():
        port, host = node["leader_ports"].get(leader), view.cluster["hosts"][name]
        if not (port and port["errors"] and takes_work(node, host) and _gpus.count(node, host)):
            continue
        if _tailscale.cannot_claim_work(node, host):
            continue
        if _has_no_route(node, port):
            evidence = [f"{leader} only has a Tailscale address, and this node has none", *port["errors"]]
        elif _accepts_connections(leader, view):
            evidence = [f"{leader} responds, but not to this node", *port["errors"]]
        else:
            continue
        yield name, _findings.make(CAUSE, name, evidence, {"leader": leader})


def _has_no_route(node: Observation, port: LeaderPort) -> bool:
    has_tailscale = "addresses" in node["errors"] or any(map(address.is_tailscale, node["addresses"]))
    return all(map(address.is_tailscale, port["addresses"])) and not (has_tailscale or port["has_proxy"])


def _accepts_connections(leader: str, view: ClusterView) -> bool:
    """Return whether the leader has responded throughout the check. A stalled one lets connections time out."""
    views = [own for observer, own in _presence.responding_views(view.observed) if observer == leader]
    has_stalled = any(node["stalls"].get(leader) for node in view.observed.values())
    return bool(views) and not (has_stalled or any(own["failures"] for own in views))


def has_connected(_view: ClusterView, work: Work, name: str, since: float) -> bool:
    """Return whether the node connects to the leader. One that was not probed must have claimed work since then."""
    port = work.nodes[name]["leader_ports"].get(work.leader or "")
    if port:
        return not port["errors"]
    return any(work.now - items["claimed_by"].get(name, work.now) > since for items in work.types.values())


def is_reported(view: ClusterView, work: Work, name: str) -> bool:
    """Return whether this finding, or that about its Tailscale, explains why a node gets no work."""
    if _tailscale.cannot_claim_work(work.nodes[name], view.cluster["hosts"][name]):
        return True
    earlier = (item for item in view.earlier["failures"].values() if (item["cause"], item["node"]) == (CAUSE, name))
    if any(not has_connected(view, work, name, item["seen"]) for item in earlier):
        return True
    return any(failures(view, work._replace(nodes={name: work.nodes[name]})))
