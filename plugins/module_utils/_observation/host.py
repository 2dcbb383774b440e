# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes the host: its addresses, memory and Tailscale state, and the programs that orchestrators need."""

from __future__ import annotations

import calendar
import contextlib
import ipaddress
import json
import os
import re
import time
import typing as t

from .._cluster import pause as pauses
from .._node import command, machine, procfs
from .._node.records import empty_record
from . import killed_jobs
from .observed_node import ObservedNode
from .schema import MappedPort, Resources, TailscalePeer, TailscaleStatus, Tools

PROGRAM_FOLDERS = ("/usr/local/bin", "/usr/bin", "/bin", "/usr/local/sbin", "/usr/sbin", "/sbin", "/snap/bin")
TAILSCALE_TIMEOUT = 3.0
MAX_TAILSCALE_PEERS = 500
KERNEL_LOG_LIMIT = 4 * 1024 * 1024
# OOM kills that are older than this many seconds are not reported.
OOM_KILL_MAX_AGE = 86400.0
_KILLED = re.compile(r"[Oo]ut of memory: Killed process (\d+) \(([^)]*)\)")


def parse_fib_trie(text: str) -> list[str]:
    """Return the host's IPv4 addresses from `/proc/net/fib_trie`, without loopback addresses."""
    # Each address is followed by its routes.
    local_addresses = re.findall(r"\|-- (\S+)\n(?: +/.*\n)*? +/32 host LOCAL", text)
    return list(dict.fromkeys(address for address in local_addresses if not address.startswith("127.")))


def parse_if_inet6(text: str) -> list[str]:
    """Return the host's IPv6 addresses from `/proc/net/if_inet6`, without loopback and link-local addresses."""
    all_addresses = [
        ipaddress.IPv6Address(int(digits, 16)) for digits in re.findall(r"^[0-9a-f]{32}\b", text, re.MULTILINE)
    ]
    return list(
        dict.fromkeys(str(address) for address in all_addresses if not (address.is_loopback or address.is_link_local))
    )


def parse_tailscale(output: str) -> TailscaleStatus:
    """Parse the output of `tailscale status --json`. Raises ValueError."""
    status = json.loads(output)
    if not isinstance(status, dict):
        raise ValueError("tailscale status printed no JSON object")
    this_node = status["Self"] if isinstance(status.get("Self"), dict) else {}
    addresses = status.get("TailscaleIPs") or this_node.get("TailscaleIPs") or []
    health, peers = status.get("Health"), status["Peer"] if isinstance(status.get("Peer"), dict) else {}
    return {
        "installed": True,
        "daemon": True,
        "state": status["BackendState"] if isinstance(status.get("BackendState"), str) else None,
        "addresses": [value for value in addresses if isinstance(value, str)],
        "userspace": not status["TUN"] if isinstance(status.get("TUN"), bool) else None,
        "lacks_tun": False,
        "expired": this_node.get("Expired") is True,
        "expires": _epoch_seconds(this_node.get("KeyExpiry")),
        "online": this_node["Online"] if isinstance(this_node.get("Online"), bool) else None,
        "health": [value[:300] for value in health[:5] if isinstance(value, str)] if isinstance(health, list) else [],
        "name": _name(this_node),
        "peers": [_peer(peer) for peer in peers.values() if isinstance(peer, dict)][:MAX_TAILSCALE_PEERS],
    }


def _name(machine: t.Mapping[str, object]) -> str | None:
    return str(machine.get("DNSName") or "").rstrip(".").lower() or None


def _peer(peer: t.Mapping[str, t.Any]) -> TailscalePeer:
    # A time that is not set is the first of January of the year 1.
    last_seen = max(0.0, _epoch_seconds(peer.get("LastSeen")) or 0.0)
    return {
        "addresses": [value for value in [*(peer.get("TailscaleIPs") or ()), _name(peer)] if isinstance(value, str)],
        "expired": peer.get("Expired") is True,
        "expires": _epoch_seconds(peer.get("KeyExpiry")),
        "last_seen": last_seen if last_seen and not peer.get("Online") else None,
    }


def _epoch_seconds(timestamp: object) -> float | None:
    """Convert a time such as `2026-02-01T03:00:00Z` to epoch seconds. Return None if it is not a valid time."""
    with contextlib.suppress(ValueError):
        return calendar.timegm(time.strptime(str(timestamp)[:19], "%Y-%m-%dT%H:%M:%S"))
    return None


def addresses(node: ObservedNode) -> list[str]:
    """Return the IP addresses of the node."""
    trie = node.files.text("/proc/net/fib_trie", 4 * 1024 * 1024) or ""
    return parse_fib_trie(trie) + parse_if_inet6(node.files.text("/proc/net/if_inet6") or "")


def pause(node: ObservedNode) -> pauses.Pause | None:
    """Return the pause that is set on this node, or None if runs are not paused."""
    content = node.files.text(pauses.PATH, pauses.MAX_FILE_SIZE)
    return None if content is None else pauses.parse(content)


def load_per_core() -> float:
    """Return the one-minute load average per core."""
    return round(os.getloadavg()[0] / (os.cpu_count() or 1), 1)


def resources(node: ObservedNode) -> Resources:
    """Probe the resources that a process can run out of: memory, file descriptors and PIDs."""
    # No process has the PID 0.
    pid = node.main["pid"] if node.main else 0
    states = [procfs.stat(other_pid, node.procfs) for other_pid in procfs.pids(node.procfs)]
    limit = re.search(r"^Max open files\s+(\d+)", node.files.text(f"/proc/{pid}/limits") or "", re.MULTILINE)
    return {
        "memory_kills": memory_kills(node),
        # A count of 0 means that the descriptors can't be read.
        "descriptors": len(procfs.open_files(pid, node.procfs)) or None,
        "descriptors_limit": int(limit.group(1)) if limit else None,
        "zombies": sum(state.exited and state.state == "Z" for state in states if state),
        "load_per_core": load_per_core(),
        "memory_percent": _memory_percent(node),
        "main_thread_seconds": _main_thread_seconds(node, pid),
        "killed_jobs": killed_jobs.recent(node),
    }


def _memory_percent(node: ObservedNode) -> float | None:
    sizes = dict(re.findall(r"^(MemTotal|MemAvailable):\s+(\d+)", node.files.text("/proc/meminfo") or "", re.MULTILINE))
    total = int(sizes.get("MemTotal", 0))
    return round(100 - 100 * int(sizes["MemAvailable"]) / total, 1) if total and "MemAvailable" in sizes else None


def _main_thread_seconds(node: ObservedNode, pid: int) -> float | None:
    # The 12th and 13th fields after the program's name are the clock ticks in user mode and in the kernel.
    ticks = (node.files.text(f"/proc/{pid}/task/{pid}/stat") or "").rpartition(")")[2].split()[11:13]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") if ticks else None


def memory_kills(node: ObservedNode) -> list[str]:
    """Return the OOM kills of the last day from the kernel log, and the count that the cgroup reports."""
    kills = []
    now = time.clock_gettime(time.CLOCK_BOOTTIME)
    for since_boot, message in kernel_log(node):
        kill = _KILLED.search(message)
        if kill and now - since_boot <= OOM_KILL_MAX_AGE:
            kills.append(f"{kill[2]} (pid {kill[1]}) was killed {(now - since_boot) / 3600:.1f} h ago")
    cgroup = str(node.main.get("cgroup") or "") if node.main else ""
    for cgroup_folder in dict.fromkeys((f"/sys/fs/cgroup{cgroup}", "/sys/fs/cgroup")):
        count = re.search(r"^oom_kill (\d+)$", node.files.text(f"{cgroup_folder}/memory.events") or "", re.MULTILINE)
        if count and int(count.group(1)):
            return [*kills, f"{cgroup_folder} reports {count.group(1)} OOM kills"]
    return kills


def kernel_log(node: ObservedNode) -> list[tuple[float, str]]:
    """Return the kernel log as `(seconds since boot, message)` pairs, or an empty list if it can't be read.

    The list is also empty in a container, where the log is about the processes of other tenants.
    """
    records: list[tuple[float, str]] = []
    if machine.in_container(node.files):
        return records
    remaining = KERNEL_LOG_LIMIT
    path = node.files.real("/dev/kmsg")
    with contextlib.suppress(OSError), open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb", 0) as log:
        while remaining > 0:
            try:
                # Each read(2) returns one record.
                content = log.read(8192)
            except BrokenPipeError:
                # The record was overwritten in the meantime.
                continue
            if not content:
                break
            remaining -= len(content)
            record = re.match(r"\d+,\d+,(\d+)[^;]*;(.*)", content.decode("utf-8", "replace"), re.DOTALL)
            if record:
                records.append((int(record[1]) / 1e6, record[2]))
    return records


def find_program(node: ObservedNode, name: str) -> str | None:
    """Return the path of a program, or None if it is not installed."""
    return next(
        (f"{folder}/{name}" for folder in PROGRAM_FOLDERS if node.files.is_executable(f"{folder}/{name}")), None
    )


def tools(node: ObservedNode) -> Tools:
    """Check which of the programs that the orchestrator or a repair needs are installed."""
    return {
        "lsof": find_program(node, "lsof") is not None,
        "git": find_program(node, "git") is not None,
        "tailscale": find_program(node, "tailscale") is not None,
    }


def tailscale_status(node: ObservedNode) -> TailscaleStatus:
    """Probe whether the Tailscale daemon is running, and what it reports."""
    client = find_program(node, "tailscale")
    daemon = "tailscaled" in node.programs
    lacks_tun = not node.files.exists("/dev/net/tun")
    if not (client and daemon):
        installed = client is not None or daemon
        return {**empty_record(TailscaleStatus), "installed": installed, "daemon": daemon, "lacks_tun": lacks_tun}
    # `tailscale status` exits with 1 if it is stopped or logged out, but still prints its state.
    with_peers = "true" if node.node_id in (node.parameters.get("watch") or ()) else "false"
    argv = [node.files.real(client), *_socket_option(node), "status", "--json", f"--peers={with_peers}"]
    status = command.run(argv, TAILSCALE_TIMEOUT)
    if not status.output.strip():
        raise OSError(f"tailscale status: {status.errors.strip()[:300] or 'no output'}")
    return {**parse_tailscale(status.output), "lacks_tun": lacks_tun}


def _socket_option(node: ObservedNode) -> list[str]:
    """Return the option with which the client reaches a daemon that was started with `--socket`."""
    for pid in procfs.pids(node.procfs):
        if procfs.command_name(pid, node.procfs) == "tailscaled":
            match = re.search(r"\0--?socket[=\0]([^\0]+)", "\0".join(procfs.arguments(pid, node.procfs) or ()))
            if match:
                return [f"--socket={os.path.join(node.files.link(f'/proc/{pid}/cwd') or '/', match[1])}"]
    return []


def mapped_port(node: ObservedNode) -> MappedPort:
    """Return the public port that the provider maps to the orchestrator's. Vast and RunPod set it in a variable."""
    for source, environment in (
        ("the container's environment", procfs.environment(1, node.procfs)),
        ("the orchestrator's environment", node.environment),
    ):
        for name in (f"VAST_TCP_PORT_{node.port}", f"RUNPOD_TCP_PORT_{node.port}"):
            if environment.get(name, "").isdigit():
                return {"port": int(environment[name]), "source": f"{name} in {source}"}
    return {"port": None, "source": None}
