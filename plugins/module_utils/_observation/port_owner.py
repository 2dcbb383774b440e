# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe which other program listens on the orchestrator's port, and which of RingRift's ports are exposed."""

from __future__ import annotations

import contextlib
import ipaddress
import os
import struct
import typing as t

from .._node import address as addresses
from .._node import procfs, secrets
from .._node.command import ORCHESTRATOR, kind_of_process
from .._ringrift.launch import PORTS, SWIM_PORT
from . import process as orchestrator
from .observed_node import ObservedNode
from .schema import PortOwner

# A socket on one of these local addresses (all addresses, or 127.0.0.1) keeps the orchestrator from listening. They are
# written as in /proc/net/tcp and tcp6.
_CONFLICTING = ("0" * 8, "0" * 32, "0100007F")
# The states of a socket that waits for anybody, in TCP and in UDP.
_LISTENING = {"tcp": "0A", "udp": "07"}
SHOWN_ARGUMENTS = 4


def find(node: ObservedNode) -> PortOwner | None:
    """Return the process that holds the port. None if there is none, it is hidden, or an orchestrator holds it too."""
    sockets = _listening_sockets(node)
    if not sockets or "processes" in node.errors:
        return None
    holders = [pid for pid in procfs.pids(node.procfs) if sockets.intersection(procfs.open_files(pid, node.procfs))]
    orchestrators = {scanned["pid"] for scanned in node.processes if scanned["kind"] == "orchestrator"}
    process = procfs.process(min(holders), node.procfs) if holders and orchestrators.isdisjoint(holders) else None
    # An orchestrator may have started since the processes were listed.
    if process is None or kind_of_process(process) == ORCHESTRATOR:
        return None
    argv = secrets.mask_arguments(process.argv or [procfs.command_name(process.pid, node.procfs)])
    command = " ".join([os.path.basename(argv[0]), *argv[1:SHOWN_ARGUMENTS]])[:200]
    return {"port": node.port, "pid": process.pid, "command": command, "unit": procfs.unit_of(process.cgroup)}


def _conflicting_addresses(node: ObservedNode) -> list[str]:
    """Return the addresses at which a socket would conflict, including the one that `--host` selects."""
    with contextlib.suppress(ValueError):
        packed = ipaddress.ip_address(orchestrator.options(node)["host"] or "").packed
        return [*_CONFLICTING, "".join(f"{word:08X}" for (word,) in struct.iter_unpack("=I", packed))]
    return list(_CONFLICTING)


def _listening_sockets(node: ObservedNode) -> set[str]:
    conflicting = _conflicting_addresses(node)
    return {socket for address, socket in listeners(node) if address in conflicting}


def listeners(node: ObservedNode) -> list[tuple[str, str]]:
    """Return the local address and the name of each socket that listens on the orchestrator's port."""
    return [(address, name) for address, port, name in _sockets(node, "tcp") if port == node.port]


def exposed_ports(node: ObservedNode) -> list[int]:
    """Report RingRift's ports that are open at another address than those of loopback and Tailscale."""
    ports: set[int] = set()
    for protocol, known in (("tcp", {*PORTS, node.port}), ("udp", {SWIM_PORT})):
        ports.update(
            port for address, port, _name in _sockets(node, protocol) if port in known and _is_exposed(address)
        )
    return sorted(ports)


def _is_exposed(hexadecimal: str) -> bool:
    words = struct.iter_unpack(">I", bytes.fromhex(hexadecimal))
    address = ipaddress.ip_address(b"".join(struct.pack("=I", word) for (word,) in words))
    address = getattr(address, "ipv4_mapped", None) or address
    return not (address.is_loopback or addresses.kind(str(address)) == addresses.TAILSCALE)


def _sockets(node: ObservedNode, protocol: str) -> t.Iterator[tuple[str, int, str]]:
    """Yield the local address, the port and the name of each listening socket."""
    for table in (protocol, f"{protocol}6"):
        for line in (node.files.text(f"/proc/net/{table}", 4 * 1024 * 1024) or "").splitlines():
            fields = line.split()
            if len(fields) > 9 and fields[3] == _LISTENING[protocol]:
                address, _colon, port = fields[1].partition(":")
                yield address, int(port, 16), f"socket:[{fields[9]}]"
