# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that nodes can join the cluster with their current or planned seeds.

All functions are pure.
"""

import typing as t

from ....module_utils._node import address as addresses
from ..._base._node_plan import NodeClass
from ..._facts._facts import process_age, responds
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from ..._topology import _reachability, _retired_seeds
from ..._topology._seeds import MAX_SEEDS
from .. import _repairs
from .._view import ClusterView, NodeView, for_each_node

_CLASS_LABELS: dict[NodeClass, str] = {"overlay": "nodes on Tailscale", "outside": "nodes without Tailscale"}


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report a node that can't join with its current seeds."""
    effective, probes = node.observation["seeds"]["effective"], node.observation["candidates"]
    dialled = effective[:MAX_SEEDS]
    if node.host["tailscale_only"] and not node.host["overlay"]:
        # No seed can help it, and another rule says so.
        return
    failures = [_why_unusable(seed, node) for seed in dialled]
    if effective and node.plan["class"] == "outside" and all(addresses.is_tailscale(seed) for seed in effective):
        finding = _findings.make("SEEDS_OVERLAY_ONLY", node.name, [f"current seeds: {', '.join(dialled)}"])
        yield _repairs.deferred_if_connected(finding, node)
    elif effective and all(failures):
        evidence = list(filter(None, failures))
        if set(node.plan["peers"]) - set(dialled):
            finding = _findings.make("SEEDS_UNREACHABLE.better_seeds", node.name, evidence)
            yield _repairs.deferred_if_connected(finding, node)
        else:
            # On a busy machine, all probes can time out although the node is connected through these seeds.
            may_be_slow = node.connected and all(probes[seed]["error_kind"] == "timed_out" for seed in dialled)
            cause: Cause = "SEEDS_UNREACHABLE.timed_out" if may_be_slow else "SEEDS_UNREACHABLE.no_other_seeds"
            command = _findings.command_on_node(["curl", "-m", "3", f"http://{dialled[0]}/health"], "reads")
            yield _findings.make(cause, node.name, evidence, first=command)
    yield from _retired(node)
    updating = node.observation["orchestrator"]["self_updating"]
    if updating and not node.host["tailscale_only"]:
        evidence = [f"{update['location']}:{update['line']}: {update['command']}" for update in updating]
        yield _findings.make("SEEDS_NOT_LASTING", node.name, evidence)


def _why_unusable(seed: str, node: NodeView) -> str | None:
    """Return why the node can't join through a seed, or None if it may."""
    if probe := node.observation["candidates"].get(seed):
        return None if probe["health"] else probe["error"] or f"{seed}: no response"
    # A check of today's RingRift only probes members on Tailscale, so other seeds are evaluated by their address.
    age = process_age(node.observation)
    is_starting = age is not None and age < node.view.settings["p2p_join_grace"]
    fails_to_join = responds(node.observation) and not (node.connected or is_starting)
    if not (node.host["tailscale_only"] and fails_to_join):
        return None
    host = seed.rpartition(":")[0]
    if addresses.kind(host) == addresses.PUBLIC:
        return f"{seed} is a public address, to which RingRift does not send its token"
    if addresses.is_ip_address(host) and addresses.is_tailscale(host) and host not in _members_on_tailscale(node.view):
        return f"{seed} is not the Tailscale address of a member"
    return None


def _members_on_tailscale(view: ClusterView) -> set[str | None]:
    """Return the members' Tailscale addresses, from the hosts file and from the nodes."""
    members = {view.cluster["hosts"][name]["tailscale_address"] for name in view.members}
    members.update(address for node in view.observed.values() for address in node["overlay"]["addresses"])
    return members


def _retired(node: NodeView) -> t.Iterator[Finding]:
    """Report the address of a machine that is gone, in the node's files and in its process."""
    found = node.view.plan.get("retired_seeds", {}).get(node.name)
    if found and found["listed"]:
        cause: Cause = "SEED_RETIRED.listed" if _retired_seeds.are_public(found["listed"]) else "SEED_RETIRED.private"
        yield _findings.make(cause, node.name, [f"its lists have {', '.join(found['listed'])}"])
    if found and found["dialled"]:
        yield _findings.make("SEED_RETIRED.dialled", node.name, [f"it was started with {', '.join(found['dialled'])}"])


def check_built_in(view: ClusterView) -> t.Iterator[Finding]:
    """Report each built-in seed that accepts connections and is no member, because it gets the token."""
    members = _members_on_tailscale(view)
    for seed in sorted({seed for node in view.observed.values() for seed in node["seeds"]["answering"]}):
        try:
            host = addresses.split_host_port(seed)[0]
        except ValueError:
            # A node may report any text.
            continue
        names = view.tailscale_peers[host][0]["addresses"] if host in view.tailscale_peers else [host]
        if members.isdisjoint(names):
            evidence = [f"{seed} accepts connections, but no member has that address"]
            yield _findings.make("SEED_FOREIGN", None, evidence, {"address": host})


def check_plan(view: ClusterView) -> list[Finding]:
    """Report classes of nodes with too few seeds, and seeds that can't be used."""
    findings, plan, hosts = [], view.plan, view.cluster["hosts"]
    # A member that is not connected explains its dead seed better than a wrong address does.
    missing = [hosts[name] for name in view.state["missing"] if name in hosts]
    explained = {address for host in missing for address in _reachability.addresses(host)}
    for node_class, seeds in sorted(plan["seeds"].items()):
        if seeds["refused"]:
            findings.append(_findings.make("SEEDS_REFUSED", None, [f"{_CLASS_LABELS[node_class]}: {seeds['refused']}"]))
        for seed in seeds["left_out"]:
            tried = f"; tried by {', '.join(seed['tried_by'])}" if seed["tried_by"] else ""
            # Pinned seeds that are unfit for another reason, such as NAT, are not reported.
            if seed["cause"] in ("unreached", "not_member"):
                evidence = [f"{_CLASS_LABELS[node_class]}: {seed['address']}: {seed['reason']}{tried}"]
                first = _findings.health_command(seed["address"])
                cause: Cause = "SEED_DEAD.node_is_down" if seed["address"] in explained else "SEED_DEAD.wrong_address"
                findings.append(_findings.make(cause, None, evidence, first=first))
    return findings
