# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The type of a host in the hosts file."""

import re
import typing as t

ProviderName = t.Literal["lambda", "vast", "hetzner", "nebius", "vultr", "runpod", "aws", "mac", "local", "other"]
# The roles that the collection looks for. A hosts file may have others.
HostRole = t.Literal["coordinator", "standby_coordinator", "proxy", "gpu_selfplay", "gpu_training"]


class HostSummary(t.TypedDict):
    """The part of a host that the stages after the evaluation need."""

    provider: ProviderName
    # Whether the host is part of the cluster.
    belongs: bool
    port: int
    # The address at which every node can reach it, or None if it has none.
    public_address: str | None
    public_port: int
    tailscale_address: str | None
    overlay: bool
    nat_blocked: bool
    # Whether its only address is an SSH gateway.
    gateway_only: bool


class Host(HostSummary):
    """A host's entry after parsing, with all defaults applied."""

    name: str
    line: int
    provider_evidence: str
    role: HostRole | None
    status: str | None
    # Why the host is not part of the cluster, and whether that is because `ssh_host` is missing.
    excluded_reason: str | None
    lacks_address: bool
    ssh_host: str | None
    ssh_user: str | None
    ssh_port: int
    ssh_key: str | None
    ssh_proxy: str | None
    voter: bool
    force_relay: bool
    # The primary relay comes first.
    relays: list[str]
    relay_capable: bool | None
    ephemeral: bool
    container: bool
    gpu: str | None
    gpu_vram_gb: float | None
    discrete_gpu: bool
    training_enabled: bool | None
    selfplay_enabled: bool | None
    coordinator: bool
    path: str | None
    venv_activate: str | None
    userspace_tailscale: bool
    # The node's RingRift only uses Tailscale (see `_topology/_tailscale_only.py`). The hosts file can't say that.
    tailscale_only: bool
    # Why it is in maintenance.
    maintenance: str | None
    # The entry as it appears in the file.
    entry: dict[str, t.Any]
    # The line number of each key.
    lines: dict[str, int]


def expand_home(path: str, user: str) -> str:
    """Return a path on a node with the usual home folder of a user in place of `~`."""
    home = "/root" if user == "root" else f"/home/{user}"
    return re.sub(r"^~(?=/|$)", home, path).rstrip("/")
