# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the Tailscale addresses that nodes report but the hosts file lacks, and add them to the hosts.

All functions are pure.
"""

import collections
import typing as t

from ...module_utils._node import address as addresses
from ...module_utils._observation.schema import Observation
from .._base._host import Host
from .._hosts_file._hosts_edit import Edits

ADDRESS_KEY: t.Final = "tailscale_ip"
USERSPACE_KEY: t.Final = "needs_userspace_tailscale"


def missing_address_edits(hosts: t.Mapping[str, Host], observations: t.Mapping[str, Observation]) -> Edits:
    """Return the edits that add the missing addresses to the hosts file.

    An address that two hosts share, as clones of one machine do, is not added for either.
    """
    reported = {name: _reported_address(observation) for name, observation in observations.items()}
    occurrences = collections.Counter([*reported.values(), *(host["tailscale_address"] for host in hosts.values())])
    edits: Edits = {}
    for name, address in reported.items():
        host = hosts[name]
        # Any value other than a placeholder is the operator's own, and is kept.
        is_unset = addresses.kind(str(host["entry"].get(ADDRESS_KEY) or "-")) == addresses.PLACEHOLDER
        if address and is_unset and not host["overlay"] and occurrences[address] == 1:
            edits[name] = {ADDRESS_KEY: address}
            if observations[name]["overlay"]["userspace"] and not host["userspace_tailscale"]:
                edits[name][USERSPACE_KEY] = True
    return edits


def with_addresses(hosts: t.Mapping[str, Host], edits: Edits) -> dict[str, Host]:
    """Return the hosts as they are read from a file that has the edits of `missing_address_edits`."""
    completed = dict(hosts)
    for name, edit in edits.items():
        host = hosts[name]
        completed[name] = {
            **host,
            "tailscale_address": str(edit[ADDRESS_KEY]),
            "overlay": True,
            "gateway_only": False,
            "userspace_tailscale": host["userspace_tailscale"] or USERSPACE_KEY in edit,
            "entry": {**host["entry"], **{str(key): value for key, value in edit.items()}},
        }
    return completed


def _reported_address(observation: Observation) -> str | None:
    """Return the node's current Tailscale address, or None if it is not on Tailscale."""
    tailscale = observation["overlay"]
    if not tailscale["daemon"] or tailscale["state"] != "Running" or tailscale["expired"]:
        return None
    return next(
        (
            address
            for address in tailscale["addresses"]
            if addresses.is_ip_address(address) and addresses.is_tailscale(address)
        ),
        None,
    )
