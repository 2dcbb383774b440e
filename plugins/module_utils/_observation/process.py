# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes the running orchestrator: its process, its name and its token."""

from __future__ import annotations

import hashlib
import socket
import typing as t

from .._generation.managed_files import SETTINGS
from .._node import address, command, procfs, secrets
from .._node.files import user_name
from .._node.records import empty_record
from .._ringrift.launch import (
    GENERATION_VARIABLE,
    NODE_ID_VARIABLE,
    TOKEN_FILE,
    TOKEN_FILE_VARIABLE,
    TOKEN_VARIABLE,
    VARIABLE_PREFIXES,
)
from .._ringrift.layout import LOCAL_DOTENV, SCRIPT
from .._service import service_status
from .._starts import invocation, processes, tokens
from .._starts import node_name as identities
from .._starts.command_actions import parse_start_command
from .._starts.environment_files import as_environment, parse_dotenv, parse_environment_file
from .._starts.processes import Process, PublicProcess
from .observed_node import ObservedNode
from .schema import Identity, RunningOrchestrator, Token

TOKEN_TIMEOUT = 5.0


def main_process(candidates: t.Sequence[Process], port: int, pid_namespace: str | None) -> Process | None:
    """Choose the node's orchestrator: that of the service, else the one on this port, else the oldest one.

    Children of orchestrators are ignored. So are processes in other PID namespaces, because they belong to containers,
    which are other nodes.
    """
    orchestrators = [process for process in candidates if process["kind"] == "orchestrator"]
    pids = {process["pid"] for process in orchestrators}
    top_level = [
        process
        for process in orchestrators
        if process["ppid"] not in pids and (not pid_namespace or process["pid_namespace"] in (None, pid_namespace))
    ]

    def rank(process: Process) -> tuple[bool, bool, float]:
        own_port = invocation.parse_options(process["argv"])["port"] or invocation.DEFAULT_PORT
        return not process["service"], own_port != port, process["started_at"]

    return min(top_level, key=rank, default=None)


def reported_environment(environment: t.Mapping[str, str]) -> dict[str, str]:
    """Return the variables that concern the orchestrator, with secrets masked."""
    other_names = ("PYTHONPATH", "PEER_LIST", "COORDINATOR_URL", "NODE_ID")
    names = [name for name in environment if name.startswith(VARIABLE_PREFIXES) or name in other_names]
    return secrets.mask_secret_variables({name: environment[name] for name in names})


def fingerprint(token: str | None) -> str | None:
    """Return a value for comparing tokens: the first 16 hexadecimal digits of a salted digest."""
    return hashlib.sha256(f"ringrift-p2p:{token}".encode()).hexdigest()[:16] if token else None


# --- facts that other probes need -----------------------------------------------------------------------------------


def read_daemons(node: ObservedNode) -> None:
    """Find the running supervisords and their configuration files, and check whether cron is running."""
    for pid in procfs.pids(node.procfs):
        name = procfs.command_name(pid, node.procfs)
        node.programs.add(name)
        if name in ("cron", "crond", "anacron"):
            node.cron_runs = True
        elif name == "supervisord" or name.startswith("python"):
            argv = procfs.arguments(pid, node.procfs) or []
            configurations = service_status.supervisord_configurations(argv, node.files.link(f"/proc/{pid}/cwd"))
            configurations = [node.files.expand(path) for path in configurations]
            if configurations:
                node.supervisords[next(filter(node.files.exists, configurations), configurations[-1])] = pid


def read_processes(node: ObservedNode) -> None:
    """Find the processes of orchestrators and managers, and the node's own orchestrator among them."""
    node.processes = processes.scan(node.procfs, node.service)
    node.main = main_process(node.processes, node.port, procfs.pid_namespace(node.procfs))
    if node.main:
        # The scan masks secrets, but the token is needed to compute its fingerprint and to mask it elsewhere.
        node.environment = procfs.environment(node.main["pid"], node.procfs)
        node.arguments = procfs.arguments(node.main["pid"], node.procfs) or []
        node.register_secrets(node.environment, node.arguments)


def options(node: ObservedNode) -> invocation.OrchestratorOptions:
    """Return the options of the running orchestrator, or those of its next start if none is running."""
    if node.main:
        start = parse_start_command(node.arguments)
        return invocation.parse_options(start.arguments if start else node.arguments)
    return invocation.parse_options(node.start.arguments)


def own_address(node: ObservedNode) -> str:
    """Return the address at which this node queries its own orchestrator."""
    return address.join_host_port(command.local_host(node.arguments if node.main else ()), node.port)


def environment(node: ObservedNode) -> dict[str, str]:
    """Return the environment of the running orchestrator, or that of its next start if none is running."""
    return node.environment if node.main else dict(node.start.environment)


def read_token(node: ObservedNode) -> str | None:
    """Return the token that the orchestrator is configured with. If none is running, `token_file` is the fallback."""
    variables = environment(node)
    folder = (node.main["cwd"] if node.main else None) or node.folder
    configured = tokens.configured(node.files, options(node).get("auth_token"), variables, folder)
    if not configured and not node.main and (stored := _stored_token_file(node)):
        configured = tokens.from_file(node.files, stored)
    legacy = tokens.from_legacy_file(node.files, variables)
    for secret in filter(None, (configured, legacy)):
        node.register_secrets({TOKEN_VARIABLE: secret})
    # The orchestrator loads this file itself, so its variables don't show in the environment of the process.
    dotenv = node.files.text(f"{folder}/{LOCAL_DOTENV}") if folder else None
    node.register_secrets(as_environment(parse_environment_file(dotenv or "")))
    return configured or (legacy if legacy and _reads_legacy_file(node) else None)


def _stored_token_file(node: ObservedNode) -> str | None:
    """Return `token_file`. RingRift's own file may be a leftover, so the one that a run has set counts in its place."""
    path: str | None = node.parameters.get("token_file")
    if path != TOKEN_FILE:
        return path
    return as_environment(parse_environment_file(node.files.text(SETTINGS) or "")).get(TOKEN_FILE_VARIABLE)


def _reads_legacy_file(node: ObservedNode) -> bool:
    """Return whether the orchestrator gets its token from the default file of earlier revisions."""
    # The process may be older than the code on disk.
    if node.observation["requires_token"].get(node.node_id):
        return True
    script = node.files.text(f"{node.folder}/{SCRIPT}") if node.folder else None
    return '".ringrift" / "cluster_auth_token"' in (script or "")


# --- probes ---------------------------------------------------------------------------------------------------------


def token(node: ObservedNode) -> Token:
    """Report whether the orchestrator uses a token, and its fingerprint.

    What the running process does overrules its files, which it may ignore or have read before they changed.
    """
    from .._cluster import api

    value, is_required = read_token(node), node.observation["requires_token"].get(node.node_id)
    if is_required is None:
        return {"configured": bool(value), "fingerprint": fingerprint(value)}
    can_test = is_required and value is not None and tokens.may_be_sent(value, node.port)
    is_used = can_test and api.rejects(own_address(node), TOKEN_TIMEOUT, value) is not True
    return {"configured": is_required, "fingerprint": fingerprint(value) if is_used else None}


def running(node: ObservedNode) -> RunningOrchestrator:
    """Report how the running orchestrator was started."""
    if not node.main:
        return empty_record(RunningOrchestrator)
    uid = node.main.get("uid")
    return {
        "pid": node.main["pid"],
        "generation": node.environment.get(GENERATION_VARIABLE),
        "started_at": node.main.get("started_at"),
        "argv": secrets.mask_arguments(node.arguments),
        "environment": reported_environment(node.environment),
        "user": None if uid is None else user_name(uid),
        "directory": node.main.get("cwd"),
        "ringrift_path": options(node).get("ringrift_path"),
    }


def reported_processes(node: ObservedNode) -> list[dict[str, t.Any]]:
    """Report the processes of orchestrators and managers. Children of the service's process belong to the service."""
    service_pid = node.observation["service"]["pid"]
    parents = {process["pid"]: process["ppid"] for process in node.processes}
    entries = []
    for process in node.processes:
        pid, in_service = process["pid"], process["service"]
        while pid in parents and not in_service:
            in_service = pid == service_pid
            pid = parents[pid]
        facts: dict[str, t.Any] = {**process, "service": in_service}
        entries.append({name: facts[name] for name in PublicProcess.__annotations__})
    return entries


def identity(node: ObservedNode) -> Identity:
    """Report the name that the orchestrator uses in the cluster, and the sources that disagree with it."""
    from .._cluster import api

    default = as_environment(parse_dotenv(node.files.text("/etc/default/ringrift-p2p", 65536) or ""))
    health = node.observation["health"]
    sources: list[tuple[identities.Source, str, str | None]] = [
        ("health", f"GET {api.HEALTH}", health["node_id"] if health else None),
        ("node_id_file", "/etc/ringrift/node-id", node.files.text("/etc/ringrift/node-id", 4096)),
        ("default_file", "NODE_ID in /etc/default/ringrift-p2p", default.get("NODE_ID")),
        ("hostname", "host name", socket.gethostname()),
    ]
    if node.main:
        location = f"pid {node.main['pid']}"
        sources.append(("command_line", f"--node-id of {location}", options(node)["node_id"]))
        sources.append(("environment", f"{NODE_ID_VARIABLE} of {location}", node.environment.get(NODE_ID_VARIABLE)))
    if node.next_start["location"]:
        location = node.next_start["location"]
        configured_name = invocation.parse_options(node.start.arguments)["node_id"]
        sources.append(("command_line", f"--node-id in {location}", _literal(configured_name)))
        variable = _literal(node.start.environment.get(NODE_ID_VARIABLE))
        sources.append(("environment", f"{NODE_ID_VARIABLE} in {location}", variable))
    return identities.identify(sources)


def _literal(value: str | None) -> str | None:
    """Return the value, or None if a shell would still have to expand it, as with `$(hostname)`."""
    return None if value is None or "$" in value or "`" in value else value
