# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of probes: the parts of an observation, what each needs, and its value if it can't be found out."""

from __future__ import annotations

import functools
import os
import socket
import time
import typing as t

from .._node import firewall, procfs, records, secrets
from .._node.files import Files
from .._release.installed import INTERPRETER_TIMEOUT, REMOTE_TIMEOUT
from .._service.reported import no_service
from . import gpus, host, network, process, protection, software, starting
from .node import LOCAL_LIMIT, Node, Probe
from .shapes import Observation

# The probes that need no answer, and those that do: a silent node's service shows its log. `processes` needs `service`.
PROBES = (
    Probe("addresses", host.addresses),
    Probe("pause", host.pause),
    Probe("tools", host.tools),
    Probe("firewall", lambda _node: firewall.in_force()),
    Probe("closed_by", lambda _node: firewall.closing_chains()),
    Probe("overlay", host.overlay),
    Probe("files", software.described_files),
    Probe("written", software.written),
    Probe("rivals", starting.rivals),
    Probe("running", process.running),
    Probe("mapped_port", host.mapped_port),
    Probe("resources", host.resources),
    Probe("disk", host.disk),
    Probe("locks", starting.locks),
    Probe("start_mechanisms", starting.mechanisms),
    Probe("next_start", lambda node: node.next_start),
    Probe("coordinator_environment", starting.coordinator_environment),
    Probe("orchestrator", software.orchestrator, INTERPRETER_TIMEOUT + LOCAL_LIMIT),
    Probe("offered", software.offered, REMOTE_TIMEOUT + LOCAL_LIMIT),
    Probe("seeds", software.seeds),
    Probe("hosts_file", software.hosts_file),
    Probe("token", process.token),
    Probe("protection", protection.protection),
)
LAST_PROBES = (
    Probe("jobs", network.jobs),
    Probe("service", starting.service),
    Probe("processes", process.shown_processes),
    Probe("identity", process.identity),
)
# {part: the name under which it is requested}
_WITH = {
    "closed_by": "firewall",
    "jobs": "view",
    "next_start": "start_mechanisms",
    "running": "processes",
    "protection": "service",
    "offered": "orchestrator",
    "written": "files",
}
# `gpus`, `view` and `candidates` are asked while the other probes run. `imports` is part of `orchestrator`, but has its
# own name because it needs the service's log.
_OTHERS = {"gpus", "view", "candidates", "imports"}
# If one of these fails, it is unknown how the orchestrator runs or which files the node has.
STARTUP_PROBES = ("daemons", "processes", "starts", "service", "running", "files", "written")
NAMES = tuple(sorted({_WITH.get(probe.name, probe.name) for probe in PROBES + LAST_PROBES} | _OTHERS))


def observe(parameters: t.Mapping[str, t.Any], files: Files | None = None) -> Observation:
    """Observes this node. Never raises for a fault of the node. `parameters` are those of the module `node_info`."""
    node = Node(parameters, files)
    node.wanted = set(parameters.get("probes") or NAMES)
    if "imports" in node.wanted:
        node.wanted.update(("orchestrator", "service"))
    node.observation = _about_host(node)
    gpus.begin(node)
    node.bounded("daemons", lambda: process.read_daemons(node), None)
    node.bounded("processes", lambda: process.read_processes(node), None)
    # The address of the orchestrator depends on its command line.
    network.begin(node)
    node.bounded("starts", lambda: starting.read_starts(node), None, starting.SYSTEMD_LIMIT + LOCAL_LIMIT)
    _take(PROBES, node)
    node.bounded("answers", lambda: network.receive(node), None, 3600.0 + LOCAL_LIMIT)
    _take(LAST_PROBES, node)
    if "imports" in node.wanted:
        node.observation["orchestrator"]["imports"].update(software.imports(node))
    node.observation["init"] = _init(node)
    node.observation["errors"] = dict(node.errors)
    observation: Observation = secrets.scrub(node.observation, node.secrets - {node.node_id})
    return observation


def _take(probes: t.Iterable[Probe], node: Node) -> None:
    parts = node.observation
    for name, run, limit in probes:
        if _WITH.get(name, name) in node.wanted:
            parts[name] = node.bounded(name, functools.partial(run, node), parts[name], limit)


def _about_host(node: Node) -> dict[str, t.Any]:
    """The observation before the first probe: facts about the host, and all other parts empty."""
    return {
        **records.unknown(Observation),
        "node_id": node.node_id,
        "time": time.time(),
        "hostname": socket.gethostname(),
        "boot_id": procfs.boot_id(node.procfs),
        "pid_namespace": procfs.pid_namespace(node.procfs),
        "machine": os.uname().machine,
        "python": software.python(node),
        "jobs": {"training": None, "selfplay": None},
        "service": no_service("none", node.service),
    }


def _init(node: Node) -> str:
    if node.systemd:
        return "systemd"
    return "supervisord" if node.supervisords else "none"
