# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the addresses in a node's lists that a provider may have given to someone else. Pure.

RingRift's orchestrator sends its heartbeats to every seed, with the cluster's token and over plain HTTP.
"""

import typing as t

from ...module_utils._node.address import is_ip_address, is_public, is_tailscale
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import SEED_LISTS
from ...module_utils._starts import invocation
from .._base._host import Host
from .._hosts_file import _values
from . import _reachability


def _host_of(address: str) -> str:
    return invocation.normalize_address(address).rpartition(":")[0].strip("[]")


def are_public(addresses: t.Iterable[str]) -> list[str]:
    """Return the addresses that a stranger can get. Only the operator can add a machine to Tailscale."""
    return [address for address in addresses if not is_tailscale(address)]


def managed_list(environment: t.Mapping[str, str | None]) -> list[str]:
    """Return the seeds that a run has put into all variables. The operator may have given one of them other seeds."""
    lists = [invocation.split_addresses(environment.get(name) or "") for name in SEED_LISTS]
    return [address for address in lists[0] if all(address in other for other in lists)]


class RetiredSeeds:
    """The addresses that no longer belong to the cluster."""

    def __init__(self, hosts: t.Mapping[str, Host], observations: t.Mapping[str, Observation]) -> None:
        """Collect the addresses. `observations` are those of members."""
        retired = [host for host in hosts.values() if not host["belongs"] and _values.is_off(host["status"])]
        kept = [host for host in hosts.values() if host["belongs"] or not _values.is_off(host["status"])]
        in_use = {address for host in kept for address in _reachability.addresses(host)}
        self._retired = {address for host in retired for address in _reachability.addresses(host)} - in_use
        # A machine may have more addresses than its entry.
        self._known = {host["public_address"] for host in kept}
        for observation in observations.values():
            self._known.update(str(address).partition("/")[0] for address in observation["addresses"] or ())

    def among(self, addresses: t.Iterable[str], pinned: t.Container[str], are_managed: bool) -> list[str]:
        """Return the retired addresses of a list. The operator's pinned seeds stay.

        In a list that a run has written, that includes an address whose entry was deleted or given to a new machine.
        Other lists may have seeds that the hosts file has never had.
        """
        found = []
        for address in dict.fromkeys(map(invocation.normalize_address, addresses)):
            host = _host_of(address)
            is_unknown = is_ip_address(host) and is_public(host) and host not in self._known
            if address not in pinned and (address in self._retired or (are_managed and is_unknown)):
                found.append(address)
        return found
