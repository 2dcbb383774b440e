# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes of the host: addresses, disk, memory, overlay network, and the programs that orchestrators need."""

from __future__ import annotations

import calendar
import contextlib
import ipaddress
import json
import os
import re
import shutil
import time

from .._cluster import pause as pauses
from .._node import command, machine, procfs
from .._node.records import unknown
from . import killed_jobs
from .node import Node
from .shapes import Disk, MappedPort, Overlay, Resources, Tools

PROGRAM_FOLDERS = ("/usr/local/bin", "/usr/bin", "/bin", "/usr/local/sbin", "/usr/sbin", "/sbin", "/snap/bin")
# The orchestrator writes to these folders below its own, which may be mounts.
DATA = ("data", "logs", "p2p_state")
TAILSCALE_TIMEOUT = 3.0
KERNEL_LOG_LIMIT = 4 * 1024 * 1024
# Older kills don't matter any more. Seconds.
KILLS_WITHIN = 86400.0
_KILLED = re.compile(r"[Oo]ut of memory: Killed process (\d+) \(([^)]*)\)")


def parse_fib_trie(text: str) -> list[str]:
    """The IPv4 addresses of the host from `/proc/net/fib_trie`, without loopback."""
    # Each address is followed by its routes.
    found = re.findall(r"\|-- (\S+)\n(?: +/.*\n)*? +/32 host LOCAL", text)
    return list(dict.fromkeys(address for address in found if not address.startswith("127.")))


def parse_if_inet6(text: str) -> list[str]:
    """The IPv6 addresses of the host from `/proc/net/if_inet6`, without loopback and link-local ones."""
    found = [ipaddress.IPv6Address(int(digits, 16)) for digits in re.findall(r"^[0-9a-f]{32}\b", text, re.MULTILINE)]
    return list(dict.fromkeys(str(item) for item in found if not (item.is_loopback or item.is_link_local)))


def parse_tailscale(output: str) -> Overlay:
    """The overlay network, from the output of `tailscale status --json`. Raises ValueError."""
    status = json.loads(output)
    if not isinstance(status, dict):
        raise ValueError("tailscale status printed no JSON object")
    own = status["Self"] if isinstance(status.get("Self"), dict) else {}
    addresses = status.get("TailscaleIPs") or own.get("TailscaleIPs") or []
    health = status.get("Health")
    return {
        "installed": True,
        "daemon": True,
        "state": status["BackendState"] if isinstance(status.get("BackendState"), str) else None,
        "addresses": [item for item in addresses if isinstance(item, str)],
        "userspace": not status["TUN"] if isinstance(status.get("TUN"), bool) else None,
        "expired": own.get("Expired") is True,
        "expires": _epoch_seconds(own.get("KeyExpiry")),
        "online": own["Online"] if isinstance(own.get("Online"), bool) else None,
        "health": [item[:300] for item in health[:5] if isinstance(item, str)] if isinstance(health, list) else [],
    }


def _epoch_seconds(moment: object) -> float | None:
    """Epoch seconds of a time such as `2026-02-01T03:00:00Z`. None if it is no time."""
    with contextlib.suppress(ValueError):
        return calendar.timegm(time.strptime(str(moment)[:19], "%Y-%m-%dT%H:%M:%S"))
    return None


def addresses(node: Node) -> list[str]:
    """IP addresses of the node."""
    trie = node.files.text("/proc/net/fib_trie", 4 * 1024 * 1024) or ""
    return parse_fib_trie(trie) + parse_if_inet6(node.files.text("/proc/net/if_inet6") or "")


def pause(node: Node) -> pauses.Pause | None:
    """Who has paused runs. None if nobody has."""
    content = node.files.text(pauses.PATH, pauses.LIMIT)
    return None if content is None else pauses.parse(content)


def disk(node: Node) -> Disk:
    """The fullest of the file systems with the orchestrator's code and data."""
    path = node.path or node.files.expand(str(node.parameters.get("path") or "/"))
    while path not in ("", "/") and not node.files.exists(path):
        path = path.rpartition("/")[0]
    places = [path or "/", *(place for name in DATA if node.files.exists(place := f"{path}/{name}"))]
    return max((_usage(node, place) for place in places), key=lambda usage: usage["used_percent"] or 0.0)


def _usage(node: Node, path: str) -> Disk:
    """The file system of a folder. `used_percent` is that of `df`: without the space reserved for root."""
    place = node.files.real(path)
    total, used, free = shutil.disk_usage(place)
    files = os.statvfs(place)
    return {
        "path": path,
        "free_bytes": free,
        "total_bytes": total,
        "used_percent": round(100.0 * used / (used + free), 2) if used + free else None,
        # Of the total size, as in the first release.
        "free_percent": round(100.0 * free / total, 2) if total else None,
        "used_inodes_percent": round(100.0 * (1 - files.f_ffree / files.f_files), 2) if files.f_files else None,
    }


def load_per_core() -> float:
    """How many processes wanted to run in the last minute, for each core."""
    return round(os.getloadavg()[0] / (os.cpu_count() or 1), 1)


def resources(node: Node) -> Resources:
    """Resources that a process can run out of: memory, descriptors and process IDs."""
    # No process has the PID 0.
    pid = node.main["pid"] if node.main else 0
    states = [procfs.stat(item, node.procfs) for item in procfs.pids(node.procfs)]
    limit = re.search(r"^Max open files\s+(\d+)", node.files.text(f"/proc/{pid}/limits") or "", re.MULTILINE)
    return {
        "memory_kills": memory_kills(node),
        # 0 means that they can't be read.
        "descriptors": len(procfs.open_files(pid, node.procfs)) or None,
        "descriptors_limit": int(limit.group(1)) if limit else None,
        "zombies": sum(state.ended and state.state == "Z" for state in states if state),
        "load_per_core": load_per_core(),
        "killed_jobs": killed_jobs.recent(node),
    }


def memory_kills(node: Node) -> list[str]:
    """Processes that were killed because the memory ran out, from the kernel log of the last day and the cgroup."""
    found = []
    now = time.clock_gettime(time.CLOCK_BOOTTIME)
    for moment, message in kernel_log(node):
        kill = _KILLED.search(message)
        if kill and now - moment <= KILLS_WITHIN:
            found.append(f"{kill[2]} (pid {kill[1]}) was killed {(now - moment) / 3600:.1f} h ago")
    group = str(node.main.get("cgroup") or "") if node.main else ""
    for place in dict.fromkeys((f"/sys/fs/cgroup{group}", "/sys/fs/cgroup")):
        count = re.search(r"^oom_kill (\d+)$", node.files.text(f"{place}/memory.events") or "", re.MULTILINE)
        if count and int(count.group(1)):
            return [*found, f"{place} reports {count.group(1)} OOM kills"]
    return found


def kernel_log(node: Node) -> list[tuple[float, str]]:
    """The kernel log: `[(seconds since boot, message)]`. Empty if it can't be read.

    Empty in containers, too: there, it is about other people's processes.
    """
    found: list[tuple[float, str]] = []
    if machine.in_container(node.files):
        return found
    left = KERNEL_LOG_LIMIT
    path = node.files.real("/dev/kmsg")
    with contextlib.suppress(OSError), open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb", 0) as log:
        while left > 0:
            try:
                # Each read(2) returns one record.
                content = log.read(8192)
            except BrokenPipeError:
                # The record was overwritten meanwhile.
                continue
            if not content:
                break
            left -= len(content)
            record = re.match(r"\d+,\d+,(\d+)[^;]*;(.*)", content.decode("utf-8", "replace"), re.DOTALL)
            if record:
                found.append((int(record[1]) / 1e6, record[2]))
    return found


def program(node: Node, name: str) -> str | None:
    """The path of a program. None if it is not installed."""
    return next((f"{place}/{name}" for place in PROGRAM_FOLDERS if node.files.is_executable(f"{place}/{name}")), None)


def tools(node: Node) -> Tools:
    """Which programs are installed that the orchestrator or its repair calls."""
    return {
        "lsof": program(node, "lsof") is not None,
        "git": program(node, "git") is not None,
        "tailscale": program(node, "tailscale") is not None,
    }


def overlay(node: Node) -> Overlay:
    """The overlay network (Tailscale): whether its daemon runs, and what it reports."""
    client = program(node, "tailscale")
    daemon = "tailscaled" in node.programs
    if not (client and daemon):
        return {**unknown(Overlay), "installed": client is not None or daemon, "daemon": daemon}
    # `tailscale status` exits 1 if it is stopped or logged out, but still prints its state.
    argv = [node.files.real(client), *_socket_option(node), "status", "--json", "--peers=false"]
    status = command.run(argv, TAILSCALE_TIMEOUT)
    if not status.output.strip():
        raise OSError(f"tailscale status: {status.errors.strip()[:300] or 'no output'}")
    return parse_tailscale(status.output)


def _socket_option(node: Node) -> list[str]:
    """Return the option with which the client reaches a daemon that was started with `--socket`."""
    for pid in procfs.pids(node.procfs):
        if procfs.command_name(pid, node.procfs) == "tailscaled":
            match = re.search(r"\0--?socket[=\0]([^\0]+)", "\0".join(procfs.arguments(pid, node.procfs) or ()))
            if match:
                return [f"--socket={os.path.join(node.files.link(f'/proc/{pid}/cwd') or '/', match[1])}"]
    return []


def mapped_port(node: Node) -> MappedPort:
    """The public port that the provider maps to the orchestrator's. Vast and RunPod set it in the environment."""
    for source, environment in (
        ("the container's environment", procfs.environment(1, node.procfs)),
        ("the orchestrator's environment", node.environment),
    ):
        for name in (f"VAST_TCP_PORT_{node.port}", f"RUNPOD_TCP_PORT_{node.port}"):
            if environment.get(name, "").isdigit():
                return {"port": int(environment[name]), "source": f"{name} in {source}"}
    return {"port": None, "source": None}
