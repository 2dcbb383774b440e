# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the machine that an orchestrator runs on: its clock, disk, memory, processes and firewall. Pure."""

import typing as t

from ....module_utils._observation.schema import FolderSize
from ....module_utils._ringrift.launch import RAFT_PORTS, RAFT_VARIABLE, SWIM_PORT, SWIM_VARIABLE
from ..._facts import _features
from ..._findings import _catalogue, _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .._view import ClusterView, NodeView, for_each_node

#: From this percentage of its disk, RingRift's orchestrator stops working.
DISK_FULL_PERCENT = 90.0  # DISK_LOW.full
#: File descriptors are running out from this share of their limit.
DESCRIPTOR_USAGE_LIMIT = 0.8  # DESCRIPTORS_LOW.near_limit
#: With fewer free file descriptors, connections and job starts already fail.
MIN_FREE_DESCRIPTORS = 10  # DESCRIPTORS_LOW.exhausted
#: This many open file descriptors have leaked, however high the limit is.
DESCRIPTOR_LEAK = 5000  # DESCRIPTORS_LOW.leaked
#: Zombie processes are reported from this number.
ZOMBIE_LIMIT = 20  # ZOMBIES.some
#: This many zombies or jobs are a runaway, as RingRift itself calls it.
RUNAWAY_LIMIT = 128  # ZOMBIES
#: This many trainings on one node were left behind or started by mistake.
RUNAWAY_TRAININGS = 16  # ZOMBIES.jobs_pile_up


@for_each_node
def check_clock(node: NodeView) -> t.Iterator[Finding]:
    """Report a clock that differs from those of the node's peers."""
    offset, limit = node.observation["clock_offset"], node.view.settings["p2p_clock_limit"]
    if offset is not None and abs(offset) > limit:
        evidence = f"its clock differs from its peers by {offset:+.1f} s (limit {limit:.0f} s)"
        yield _findings.make("CLOCK_SKEW", node.name, [evidence])


def disk_cause(used_percent: float, limit: float) -> Cause | None:
    """Return the cause for a disk that is too full."""
    if used_percent < limit:
        return None
    return "DISK_LOW.full" if used_percent >= DISK_FULL_PERCENT else "DISK_LOW.almost_full"


def _folder_sizes(folders: t.Mapping[str, FolderSize]) -> str:
    """Describe the folders that grow, the largest first."""
    parts = []
    for name, size in sorted(folders.items(), key=lambda item: -item[1]["bytes"]):
        parts.append(f"{name} {'' if size['is_complete'] else 'over '}{size['bytes'] / 1e9:.1f} GB")
    return f" ({', '.join(parts)})" if parts else ""


@for_each_node
def check_disk(node: NodeView) -> t.Iterator[Finding]:
    """Report a disk that is full or read-only."""
    disk, limit = node.observation["disk"], node.view.settings["p2p_disk_limit_percent"]
    path, used, inodes = str(disk["path"]), disk["used_percent"], disk["used_inodes_percent"]
    if cause := disk_cause(used or 0.0, limit):
        list_largest = _findings.command_on_node(["du", "-xh", "-t", "100M", path], "reads")
        evidence = f"{path}: {used:.1f} % used{_folder_sizes(disk['folders'])}"
        yield _findings.make(cause, node.name, [evidence], first=list_largest)
    if inodes is not None and inodes >= limit:
        inode_cause: Cause = "DISK_LOW.no_inodes" if inodes >= 100.0 else "DISK_LOW.inodes"
        yield _findings.make(inode_cause, node.name, [f"{path}: {inodes:.1f} % of its inodes used"])
    if disk["read_only"]:
        evidence = f"{', '.join(disk['read_only'])}: read-only file system"
        yield _findings.make("DISK_LOW.read_only", node.name, [evidence])


@for_each_node
def check_processes(node: NodeView) -> t.Iterator[Finding]:
    """Report processes that run out of memory, file descriptors or process IDs."""
    usage = node.observation["resources"]
    if usage["memory_kills"]:
        yield _findings.make("MEMORY_KILLS.killed", node.name, usage["memory_kills"][-3:])
    descriptors, limit = usage["descriptors"], usage["descriptors_limit"]
    if descriptors and limit and descriptors >= min(DESCRIPTOR_USAGE_LIMIT * limit, DESCRIPTOR_LEAK):
        yield _descriptors(node, descriptors, limit)
    zombies = usage["zombies"] or 0
    if zombies >= ZOMBIE_LIMIT:
        cause: Cause = "ZOMBIES.many" if zombies >= RUNAWAY_LIMIT else "ZOMBIES.some"
        yield _findings.make(cause, node.name, [f"{zombies} zombies"])
    jobs = {kind: count for kind, count in node.observation["jobs"].items() if count}
    if sum(jobs.values()) >= RUNAWAY_LIMIT or jobs.get("training", 0) >= RUNAWAY_TRAININGS:
        evidence = f"running jobs: {', '.join(f'{count} {kind}' for kind, count in sorted(jobs.items()))}"
        yield _findings.make("ZOMBIES.jobs_pile_up", node.name, [evidence])


def _descriptors(node: NodeView, descriptors: int, limit: int) -> Finding:
    evidence = [f"{descriptors} of {limit} file descriptors in use"]
    is_exhausted = limit - descriptors < MIN_FREE_DESCRIPTORS
    if descriptors >= DESCRIPTOR_LEAK and not is_exhausted:
        return _findings.make("DESCRIPTORS_LOW.leaked", node.name, evidence)
    cause: Cause = "DESCRIPTORS_LOW.exhausted" if is_exhausted else "DESCRIPTORS_LOW.near_limit"
    pid = str(node.observation["running"]["pid"])
    raise_limit = _findings.command_on_node(["prlimit", f"--nofile={4 * limit}", "--pid", pid], "changes")
    return _findings.make(cause, node.name, evidence, first=raise_limit)


@for_each_node
def check_firewall(node: NodeView) -> t.Iterator[Finding]:
    """Report a firewall that the operator has requested, but that is not active."""
    missing = node.view.context.unfiltered.get(node.name)
    # A container can't have a firewall, and needs none if its provider publishes no port.
    if missing and (node.host["public_address"] or node.observation["init"] == "systemd"):
        command = _catalogue.node_command(missing.command, "changes") if missing.command else None
        yield _findings.make("FIREWALL_MISSING", node.name, [missing.reason], first=command)


@for_each_node
def check_public_ports(node: NodeView) -> t.Iterator[Finding]:
    """Report RingRift's ports that listen outside Tailscale. The earlier RingRift needs its own port there."""
    ports, closable = set(node.observation["exposed_ports"]), node.view.context.closable_ports.get(node.name, set())
    if not _features.of(node.observation).listens_on_tailscale_only:
        ports &= {SWIM_PORT, *RAFT_PORTS}
    if ports & closable:
        evidence = [f"{_engine(port)} listens on port {port}" for port in sorted(ports & closable)]
        yield _findings.make("PORT_PUBLIC.closable", node.name, evidence)
    if ports - closable:
        evidence = [f"port {port}: {_why_open(port)}" for port in sorted(ports - closable)]
        yield _findings.make("PORT_PUBLIC.stays", node.name, evidence)


def _engine(port: int) -> str:
    return "SWIM" if port == SWIM_PORT else "Raft"


def _why_open(port: int) -> str:
    if port == SWIM_PORT:
        return f"SWIM, which has no password, stays on with {SWIM_VARIABLE}=true, or if Python ignores PYTHONPATH"
    if port in RAFT_PORTS:
        return f"Raft stays on with {RAFT_VARIABLE}=true or orchestrator_consensus, and while no leader is planned"
    return "another program of RingRift listens there, or the orchestrator has a public --host"


def check_open_ports(view: ClusterView) -> t.Iterator[Finding]:
    """Report once that orchestrators accept commands without a token on their public addresses."""
    evidence = []
    for name, address in sorted(view.context.open_ports.items()):
        if name in view.observed:
            is_container = view.observed[name]["init"] != "systemd"
            limit = "; it has no systemd, so only its provider can close the port" if is_container else ""
            evidence.append(f"{name} requires no token at {address}{limit}")
    if evidence:
        yield _findings.make("PORT_OPEN", None, evidence)
