# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who may reach the orchestrators' ports, if `orchestrator_firewall` is on: the members in the hosts file. Pure.

Only the file counts, so that no node gets other rules because another one is away.
"""

from __future__ import annotations

import ipaddress
import typing as t

from ...module_utils._node import address, firewall
from ...module_utils._observation.shapes import Observation
from .._hosts_file._shapes import Cluster
from .._observation._facts import Observations
from ._shapes import Allowed, NodeSettings


class Missing(t.NamedTuple):
    """Why a firewall is not active, and the command on the node that activates it, if there is one."""

    reason: str
    command: str | None = None


LOAD = f"nft -f {firewall.RULES}"
TAKEN_OUT = Missing(
    "its rules were taken out while the orchestrator runs, or their trial ended before a run had found that they shut "
    f"nobody out: {LOAD}",
    LOAD,
)


def confirmed(filtered: t.Mapping[str, str], observations: Observations, connected: t.Container[str]) -> dict[str, str]:
    """Return `{node: generation}` of the nodes whose new firewall can stay.

    `filtered` has the desired generation of each node with a firewall. The result is empty if any orchestrator runs and
    is not connected, because a new firewall may be the reason.
    """
    running = {name: observation["running"] for name, observation in observations.items()}
    if any(seen["pid"] and name not in connected for name, seen in running.items()):
        return {}
    return {name: made for name, made in filtered.items() if running[name]["generation"] == made}


def has_nft(observation: Observation) -> bool:
    """Whether the node has the program that firewalls need."""
    return observation["firewall"] is not None


def missing(settings: NodeSettings, observation: Observation, generation: str) -> Missing | None:
    """Return why the firewall is not active. None if it is, or if nobody wants it. `generation` is the desired one."""
    members = settings["allowed"]
    if not members:
        return None
    if settings["service_manager"] != "systemd":
        return Missing("a container without systemd gets none from inside: close the ports at its provider")
    if not has_nft(observation):
        return Missing("there is no nft on the node: install the package nftables")
    if members.unknown:
        return Missing(
            f"it would shut out {', '.join(members.unknown)}: the hosts file has no address that they dial from; "
            "give theirs in orchestrator_firewall_sources"
        )
    return None if observation["firewall"] or observation["running"]["generation"] != generation else TAKEN_OUT


def allowed(cluster: Cluster, given: t.Iterable[object] = ()) -> Allowed:
    """The addresses of the members, and the sources that the operator adds (`given`). Raises ValueError.

    If the hosts file has no public address for a member, it is not known from where it dials. The operator's sources
    are expected to cover such members.
    """
    try:
        found = {ipaddress.ip_network(str(item).strip(), strict=False) for item in given}
    except ValueError as exc:
        raise ValueError(f"orchestrator_firewall_sources: {exc}") from exc
    has_sources, unknown = bool(found), []
    for name, host in cluster["hosts"].items():
        if not host["belongs"]:
            continue
        outside, overlay = host["public_address"], host["tailscale_address"]
        numbers = [item for item in (outside, overlay) if item and address.is_number(item)]
        found.update(ipaddress.ip_network(item) for item in numbers)
        if outside not in numbers and not has_sources:
            unknown.append(name)
    # nft before 0.9.9 refuses a set of networks that overlap.
    fourth = ipaddress.collapse_addresses(item for item in found if isinstance(item, ipaddress.IPv4Network))
    sixth = ipaddress.collapse_addresses(item for item in found if isinstance(item, ipaddress.IPv6Network))
    sources = {4: sorted(map(str, fourth)), 6: sorted(map(str, sixth))}
    return Allowed(sources, unknown)
