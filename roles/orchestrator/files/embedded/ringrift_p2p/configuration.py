# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Command line, environment and files become one Settings; all faults are told at once, before anything is touched."""

from __future__ import annotations

import argparse
import os
import re
import socket
from dataclasses import dataclass

from ringrift_node._node import address, signing

from . import hosts, wire


class UsageError(Exception):
    """Settings that can't be used; `faults` names each with its place and way out."""

    def __init__(self, faults: list) -> None:
        super().__init__("\n".join(faults))
        self.faults = faults


class ElectionError(Exception):
    """This voter must not vote; the message says why and what to do."""


@dataclass
class Timing:
    """Seconds. Each is overridden by RINGRIFT_P2P_<NAME>, such as RINGRIFT_P2P_HEARTBEAT."""

    heartbeat: float = 1.0
    suspect_after: float = 5.0
    forget_after: float = 3600.0
    dial_timeout: float = 2.0
    bootstrap_every: float = 3.0
    reconnect_every: float = 5.0
    raft_append: float = 0.4
    raft_minimum: float = 1.5
    raft_maximum: float = 2.5
    # Below raft_minimum less a round trip, also that of voters of earlier releases: a cut-off leader no longer calls
    # itself one when another is elected.
    raft_fallback: float = 1.2
    # For so long a leader whose connections stand may be silent: its loop is blocked.
    raft_patience: float = 4.0


class Settings(argparse.Namespace):
    """Everything that is decided before the orchestrator starts: the options of `parser`, and what completes them."""

    node_id_source: str
    # Addresses, `host:port`.
    peers: list[str]
    relay_peers: list[str]
    seeds: list[str]
    # One or, while they are changed, two; the first is the one to use.
    tokens: list[str]
    election_passwords: list[str]
    coordinator: bool
    prefer_public: bool
    # The role's name for the files of this start.
    generation: str
    timing: Timing

    # No secret comes into a log.
    __repr__ = object.__repr__

    @property
    def hosts_file(self) -> str:
        return os.path.join(self.ringrift_path, "config", "distributed_hosts.yaml")

    @property
    def coordination_dir(self) -> str:
        return os.path.join(self.ringrift_path, "data", "coordination")

    @property
    def state_dir(self) -> str:
        return os.path.join(self.ringrift_path, "data", "p2p_embedded")


# The command line of the orchestrator in the field, and two options of its own.
_TEXTS = {
    "--node-id": "name of this node in distributed_hosts.yaml",
    "--advertise-host": "address that other nodes dial (default: overlay address, else the hosts file's public one)",
    "--peers": "addresses to join through, host[:port], comma-separated; tried ahead of the built-in seeds",
    "--relay-peers": "addresses to relay through, host[:port], comma-separated",
    "--ringrift-path": "folder that holds scripts/, config/ and data/ (default: the one above this script)",
    "--auth-token": "refused: it would stand in the process list; use RINGRIFT_CLUSTER_AUTH_TOKEN_FILE",
    "--storage-type": "accepted for compatibility",
}
_SWITCHES = {
    "--require-auth": "do not start without a cluster token",
    "--insecure-public": "listen beyond loopback and overlay without a token: anybody can speak for any node",
    "--kill-duplicates": "end other orchestrators of this folder first",
    "--force-takeover": "end the process that holds the orchestrator's lock or port",
    "--ignore-supervisor": "start although another supervisor claims this node, and leave its claim",
    "--force-supervisor": "start although another supervisor claims this node, and take the claim over",
    "--managed-by-master-loop": "claim this node for master_loop",
    "--training-only": "offer training, no selfplay",
    "--no-lock-cleanup": "leave stale locks alone and judge them as the software in the field does",
    "--supervised": "accepted for compatibility: run by a service manager",
    "--no-zombie-check": "accepted for compatibility",
    "--skip-port-check": "accepted for compatibility: the port is bound, nobody is asked first",
}


def parser() -> argparse.ArgumentParser:
    found = argparse.ArgumentParser(
        prog="p2p_orchestrator.py", description="Embedded orchestrator of ringrift.p2p.", allow_abbrev=False
    )
    add = found.add_argument
    add("--host", default="0.0.0.0", help="address to listen at (default: all)")
    add(
        "--port",
        type=int,
        default=hosts.DEFAULT_PORT,
        help="HTTP port; the election uses the next one (default: %(default)s)",
    )
    add("--advertise-port", type=int, default=0, help="port that other nodes dial (default: --port)")
    for option, text in _TEXTS.items():
        add(option, default="", help=text)
    for option, text in _SWITCHES.items():
        add(option, action="store_true", help=text)
    return found


def env_file(text: str) -> dict:
    """KEY=VALUE lines of an environment file; comments, `export` and quotes are understood, anything else is passed
    over.
    """
    found = {}
    for line in text.splitlines():
        match = re.fullmatch(r"\s*(?:export\s+)?([A-Za-z_][A-Za-z0-9_]*)=(.*)", line)
        if match:
            value = match.group(2).strip()
            if len(value) >= 2 and value[0] == value[-1] and value[0] in "'\"":
                value = value[1:-1]
            found[match.group(1)] = value
    return found


def _addresses(text: str, place: str, faults: list) -> list[str]:
    """``host:port`` strings of a comma-separated list; `http(s)://` is taken off. What is no address is a fault."""
    found = []
    for part in re.findall(r"[^,\s]+", text):
        try:
            host, port = address.split_host_port(re.sub(r"^https?://|/$", "", part), hosts.DEFAULT_PORT)
            found.append(address.join_host_port(host, port))
        except ValueError:
            faults.append(f"{place}: {part!r} is not host[:port]")
    return list(dict.fromkeys(found))


def _read(path: str) -> str:
    """The text of a file, an empty one if it can't be read."""
    try:
        with open(path, encoding="utf-8", errors="replace") as stream:
            return stream.read()
    except OSError:
        return ""


def _is_private(host: str) -> bool:
    """Whether nobody beyond this host or its overlay gets to what listens at `host`."""
    return address.kind(host) in (address.LOOPBACK, address.TAILSCALE)


def _identity(argument: str, environment: dict, root: str) -> tuple[str, str]:
    """(node id, where it was found).

    The host's own file wins over the environment, which may be another node's, copied.
    """
    found = (
        (argument, "--node-id"),
        (_read(os.path.join(root, "etc/ringrift/node-id")).strip(), "/etc/ringrift/node-id"),
        (environment.get("RINGRIFT_NODE_ID", "").strip(), "RINGRIFT_NODE_ID"),
        (env_file(_read(os.path.join(root, "etc/default/ringrift-p2p"))).get("NODE_ID"), "/etc/default/ringrift-p2p"),
        (socket.gethostname(), "host name"),
    )
    return next((name, source) for name, source in found if name)


def _timing(environment: dict, faults: list) -> Timing:
    timing = Timing()
    for name in vars(timing):
        variable = "RINGRIFT_P2P_" + name.upper()
        text = environment.get(variable)
        if text:
            try:
                setattr(timing, name, float(text))
            except ValueError:
                setattr(timing, name, 0.0)
            if not 0.01 <= getattr(timing, name) <= 86400:
                faults.append(f"{variable}: {text!r} is not a number of seconds from 0.01 to 86400")
    if not 3 * timing.raft_append < timing.raft_minimum < timing.raft_maximum:
        faults.append("RINGRIFT_P2P_RAFT_*: want 3 x APPEND < MINIMUM < MAXIMUM")
    if not timing.raft_append < timing.raft_fallback < timing.raft_minimum:
        faults.append(
            "RINGRIFT_P2P_RAFT_FALLBACK: want APPEND < FALLBACK < MINIMUM, or a cut-off leader outlives its "
            "successor's election"
        )
    return timing


def settings(argv: list, builtin_seeds: list, root_path: str, environment: dict, root: str = "/") -> Settings:
    """Settings of a start.

    Reads files, changes nothing. Raises UsageError with all faults; unknown flags exit 2 in argparse.
    """
    found, faults = parser().parse_args(argv, Settings()), []
    path = found.ringrift_path or environment.get("RINGRIFT_PATH") or root_path
    found.ringrift_path = os.path.abspath(os.path.expanduser(path))
    if not os.path.isdir(found.ringrift_path):
        faults.append(f"--ringrift-path: {found.ringrift_path} is not a folder")
    # A variable of the environment wins over the same one in .env.local, as in the field.
    environment = {**env_file(_read(os.path.join(found.ringrift_path, ".env.local"))), **environment}

    def is_on(variable: str) -> bool:
        return environment.get(variable, "").strip().lower() in ("1", "true", "yes", "on")

    def secrets(variable: str) -> list[str]:
        return signing.tokens(_read(environment.get(variable, "")))

    found.node_id, found.node_id_source = _identity(found.node_id, environment, root)
    if not wire.is_name(found.node_id):
        name = found.node_id[:80]
        faults.append(f"{found.node_id_source}: {name!r} is not a node name (letters, digits, dot, dash, underscore)")
    found.advertise_port = found.advertise_port or found.port
    for place, port in (("--port", found.port), ("--advertise-port", found.advertise_port)):
        if not 0 < port < 65535:
            faults.append(f"{place}: {port} is not from 1 to 65534")
    token_file = "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE"
    for place, token in (
        ("--auth-token", found.auth_token),
        ("RINGRIFT_CLUSTER_AUTH_TOKEN", environment.get("RINGRIFT_CLUSTER_AUTH_TOKEN")),
    ):
        if token:
            faults.append(
                f"{place}: others on this host could read it there; put it in a file and name that in {token_file}"
            )
    found.tokens = secrets(token_file)
    if environment.get(token_file) and not found.tokens:
        faults.append(f"{token_file}: {environment[token_file]} is empty or cannot be read; write the secret there")
    if found.require_auth and not found.tokens:
        faults.append(f"--require-auth: no token; name its file in {token_file}")
    insecure = found.insecure_public or is_on("RINGRIFT_P2P_INSECURE_PUBLIC")
    if not found.tokens and not insecure and not _is_private(found.host):
        faults.append(
            f"--host: {found.host} can be reached from outside, and there is no token: anybody could speak for any "
            f"node; name the file of a token in {token_file}, listen at a loopback or overlay address, or start with "
            "--insecure-public"
        )
    # Only voters need it, and who votes stands in the hosts file: Election refuses a voter without.
    found.election_passwords = secrets("RINGRIFT_P2P_ELECTION_PASSWORD_FILE")
    more = environment.get("RINGRIFT_P2P_BOOTSTRAP_SEEDS", "")
    peers = _addresses(found.peers, "--peers", faults) + _addresses(more, "RINGRIFT_P2P_BOOTSTRAP_SEEDS", faults)
    found.peers = list(dict.fromkeys(peers))
    found.relay_peers = _addresses(found.relay_peers, "--relay-peers", faults)
    found.seeds = _addresses(",".join(map(str, builtin_seeds)), "BOOTSTRAP_SEEDS", faults)
    found.coordinator, found.prefer_public = is_on("RINGRIFT_IS_COORDINATOR"), is_on("RINGRIFT_PREFER_PUBLIC_IP")
    found.generation = environment.get("RINGRIFT_P2P_GENERATION", "")
    found.timing = _timing(environment, faults)
    if faults:
        raise UsageError(faults)
    return found
