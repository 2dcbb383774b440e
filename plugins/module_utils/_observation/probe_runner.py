# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the probes that make up an observation, and runs them in order."""

from __future__ import annotations

import functools
import os
import socket
import time
import typing as t

from .._node import firewall, maintenance, procfs, secrets
from .._node.files import Files
from .._release.installed import INTERPRETER_TIMEOUT, REMOTE_TIMEOUT
from .._service.service_status import unknown_service
from . import (
    gpus,
    host,
    journal,
    models,
    network,
    orchestrator_log,
    port_owner,
    process,
    protection,
    services,
    software,
    startup_probes,
    storage,
    torch_test,
)
from .observed_node import PROBE_TIMEOUT, ObservedNode, Probe
from .schema import Observation, ProbeName

# PROBES run while the network queries are in progress. LAST_PROBES need their results: for example, the service's log
# is only read if the orchestrator does not respond. `processes` must run after `service`.
PROBES = (
    Probe("addresses", host.addresses),
    Probe("pause", host.pause),
    Probe("maintenance", lambda node: maintenance.read(node.files.real(maintenance.PATH)), part_of="pause"),
    Probe("tools", host.tools),
    Probe("firewall", lambda _node: firewall.is_active()),
    Probe("closed_by", lambda _node: firewall.default_drop_chains(), part_of="firewall"),
    Probe("overlay", host.tailscale_status),
    Probe("files", software.file_states),
    Probe("written", software.written_files, part_of="files"),
    Probe("rivals", startup_probes.detected_watchdogs),
    Probe("disabled_watchdogs", startup_probes.disabled_watchdogs, part_of="rivals"),
    Probe("running", process.running, part_of="processes"),
    Probe("services", services.probe, part_of="processes"),
    Probe("mapped_port", host.mapped_port),
    Probe("resources", host.resources),
    Probe("disk", storage.disk, storage.TIMEOUT),
    Probe("halted", storage.halted, part_of="disk"),
    Probe("locks", startup_probes.locks),
    Probe("start_mechanisms", startup_probes.mechanisms),
    Probe("next_start", lambda node: node.next_start, part_of="start_mechanisms"),
    Probe("coordinator_environment", startup_probes.coordinator_environment),
    Probe("orchestrator", software.orchestrator, INTERPRETER_TIMEOUT + PROBE_TIMEOUT),
    Probe("offered", software.remote_revision, REMOTE_TIMEOUT + PROBE_TIMEOUT, part_of="orchestrator"),
    Probe("seeds", network.seeds),
    Probe("hosts_file", software.hosts_file),
    Probe("protection", protection.protection, part_of="service"),
    Probe("journal", journal.journal, part_of="service"),
)
LAST_PROBES = (
    Probe("token", process.token),
    Probe("exposed_ports", port_owner.exposed_ports, part_of="firewall"),
    Probe("jobs", network.jobs, part_of="view"),
    Probe("service", startup_probes.service),
    Probe("processes", process.reported_processes),
    Probe("identity", process.identity),
)
# `gpus`, `view` and `candidates` run in the background. `imports` is part of `orchestrator`, but has its own name
# because it needs the service's log.
_OTHER_PROBE_NAMES: set[ProbeName] = {"gpus", "view", "candidates", "imports"}
PROBE_NAMES = tuple(sorted({probe.part_of or probe.name for probe in PROBES + LAST_PROBES} | _OTHER_PROBE_NAMES))


def run(parameters: t.Mapping[str, t.Any], _check_mode: bool) -> dict[str, object]:
    """Return the result of the module `node_info`."""
    return {"changed": False, "observation": observe(parameters)}


def observe(parameters: t.Mapping[str, t.Any], files: Files | None = None) -> Observation:
    """Observe this node. `parameters` are those of the module `node_info`. A problem on the node never raises."""
    node = ObservedNode(parameters, files)
    node.requested_probes = set(parameters.get("probes") or PROBE_NAMES)
    if "imports" in node.requested_probes:
        node.requested_probes.update(("orchestrator", "service"))
    node.observation = _initial_observation(node)
    node.run_with_timeout("daemons", lambda: process.read_daemons(node), None)
    node.run_with_timeout("processes", lambda: process.read_processes(node), None)
    node.run_with_timeout("starts", lambda: startup_probes.ignore_deployed_process(node), None)
    orchestrator_log.adopt_time_zone(node)
    gpus.start_probe(node)
    # The address of the orchestrator depends on its command line.
    network.start_probes(node)
    node.run_with_timeout(
        "starts", lambda: startup_probes.read_startup(node), None, startup_probes.SYSTEMD_TIMEOUT + PROBE_TIMEOUT
    )
    network.start_candidate_probes(node)
    _run_probes(PROBES, node)
    _check_journal_sources(node)
    torch_test.start_probe(node)
    node.run_with_timeout("answers", lambda: network.collect_results(node), None, 3600.0 + PROBE_TIMEOUT)
    _run_probes(LAST_PROBES, node)
    _add_models(node)
    if "imports" in node.requested_probes:
        node.observation["orchestrator"]["imports"] = software.imports(node)
    node.observation["init"] = "systemd" if node.systemd else "supervisord" if node.supervisords else "none"
    node.observation["errors"] = dict(node.errors)
    observation: Observation = secrets.scrub(node.observation, secrets.without_public(node.secrets, node.observation))
    return observation


def _run_probes(selection: t.Iterable[Probe], node: ObservedNode) -> None:
    parts = t.cast("dict[ProbeName, object]", node.observation)
    for name, probe, timeout, part_of in selection:
        if (part_of or name) in node.requested_probes:
            parts[name] = node.run_with_timeout(name, functools.partial(probe, node), parts[name], timeout)


def _add_models(node: ObservedNode) -> None:
    """Probe the trained models, unless the disk hangs."""
    if "disk" in node.requested_probes and "disk" not in node.errors:
        node.observation["models"] = node.run_with_timeout("disk", functools.partial(models.candidates, node), None)


def _check_journal_sources(node: ObservedNode) -> None:
    """Mark the journal as incomplete if one of its files is unreadable, but keep what the others show."""
    if "service" in node.requested_probes and "journal" not in node.errors:
        node.run_with_timeout("journal", functools.partial(journal.check_sources, node), None)


def _initial_observation(node: ObservedNode) -> Observation:
    """Return the observation before the first probe, with basic facts about the host and all other parts empty."""
    return {
        **node.observation,
        "node_id": node.node_id,
        "time": time.time(),
        "hostname": socket.gethostname(),
        "boot_id": procfs.boot_id(node.procfs),
        "pid_namespace": procfs.pid_namespace(node.procfs),
        "machine": os.uname().machine,
        "python": software.python(node),
        "jobs": {"training": None, "selfplay": None},
        "service": unknown_service("none", node.service),
    }
