# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide who may reach the orchestrators' ports if `orchestrator_firewall` is on. Pure.

The members in the hosts file are allowed. Only that file counts, so that no node's rules change because another node is
unreachable.
"""

import ipaddress
import typing as t

from ...module_utils._node import address, firewall
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import PUBLIC_BIND_VARIABLE
from ...module_utils._starts.environment_files import is_true
from .._facts import _features, _work_switches
from .._facts._facts import Observations, has_file
from .._hosts_file._types import Cluster
from ._types import AllowedSources, NodeSettings


class InactiveFirewall(t.NamedTuple):
    """Why a firewall is not active, and the command on the node that activates it, if there is one."""

    reason: str
    command: str | None = None


LOAD_COMMAND = f'sh -c "truncate -s 0 {firewall.TRIAL_FILE} && nft -f {firewall.RULES_FILE}"'
USELESS = (
    "orchestrator_firewall would close nothing, because this RingRift's own port only listens on Tailscale: remove "
    "that setting; the set-up closes the ports of Raft and SWIM"
)
RULES_REMOVED = InactiveFirewall(
    "its rules were removed while the orchestrator was running, or their probation expired before a run confirmed "
    f"that they block no member: {LOAD_COMMAND}",
    LOAD_COMMAND,
)


def confirmed(
    desired_generations: t.Mapping[str, str], observations: Observations, connected: t.Container[str]
) -> dict[str, str]:
    """Return the generation of each node whose new firewall can be made permanent.

    `desired_generations` has the desired generation of each node with a firewall. The result is empty if any
    orchestrator runs but is not connected, because a new firewall may be the reason.
    """
    running = {name: observation["running"] for name, observation in observations.items()}
    if any(process["pid"] and name not in connected for name, process in running.items()):
        return {}
    return {
        name: generation
        for name, generation in desired_generations.items()
        if running[name]["generation"] == generation
    }


def has_nft(observation: Observation) -> bool:
    """Return whether the node has `nft`, which the firewall needs."""
    return observation["firewall"] is not None


def is_useless(settings: NodeSettings, observation: Observation) -> bool:
    """Return whether the firewall would be new on a node, and only filter a port that listens on Tailscale alone."""
    if not (settings["firewall"] and _features.of(observation).listens_on_tailscale_only):
        return False
    variables = {**_work_switches.effective_variables(observation), **settings["environment"]}
    # In a container with managed files, the setting changes nothing.
    has_effect = settings["service_manager"] == "systemd" or not observation["written"]["generation"]
    is_new = has_effect and not has_file(observation, firewall.RULES_FILE)
    return is_new and not is_true(variables.get(PUBLIC_BIND_VARIABLE))


def why_inactive(settings: NodeSettings, observation: Observation, generation: str) -> InactiveFirewall | None:
    """Return why the firewall is not active, or None if it is active or off. `generation` is the desired one."""
    members = settings["allowed"]
    if not members:
        return None
    if is_useless(settings, observation):
        return InactiveFirewall(USELESS)
    if settings["service_manager"] != "systemd":
        return InactiveFirewall(
            "a container without systemd can't run its own firewall: close the ports at its provider"
        )
    if not has_nft(observation):
        return InactiveFirewall("there is no nft on the node: install the package nftables")
    if members.unknown:
        return InactiveFirewall(
            f"it would block {', '.join(members.unknown)}: the hosts file has no public address for them; add their "
            "source addresses to orchestrator_firewall_sources"
        )
    return None if observation["firewall"] or observation["running"]["generation"] != generation else RULES_REMOVED


def allowed_sources(cluster: Cluster, extra_sources: t.Iterable[object] = ()) -> AllowedSources:
    """Return the members' addresses and the operator's `extra_sources`. Raises ValueError.

    If the hosts file has no public address for a member, its source address is unknown, unless it dials over
    Tailscale. The operator's sources are expected to cover such members.
    """
    try:
        networks = {ipaddress.ip_network(str(value).strip(), strict=False) for value in extra_sources}
    except ValueError as exc:
        raise ValueError(f"orchestrator_firewall_sources: {exc}") from exc
    has_sources, unknown = bool(networks), []
    for name, host in cluster["hosts"].items():
        if not host["belongs"]:
            continue
        public, tailscale = host["public_address"], host["tailscale_address"]
        ip_addresses = [value for value in (public, tailscale) if value and address.is_ip_address(value)]
        networks.update(ipaddress.ip_network(value) for value in ip_addresses)
        dials_over_tailscale = not public and tailscale and not host["userspace_tailscale"]
        if public not in ip_addresses and not (has_sources or dials_over_tailscale):
            unknown.append(name)
    # nft before 0.9.9 rejects a set of overlapping networks.
    ipv4 = ipaddress.collapse_addresses(value for value in networks if isinstance(value, ipaddress.IPv4Network))
    ipv6 = ipaddress.collapse_addresses(value for value in networks if isinstance(value, ipaddress.IPv6Network))
    sources = {4: sorted(map(str, ipv4)), 6: sorted(map(str, ipv6))}
    return AllowedSources(sources, unknown)
