# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds addresses in the overlay that nodes report and the hosts file lacks. Pure."""

from __future__ import annotations

import collections
import typing as t

from ...module_utils._node import address as addresses
from ...module_utils._observation.shapes import Observation
from .._base._host import Host
from .._hosts_file._hosts_edit import Edits

ADDRESS, USERSPACE = "tailscale_ip", "needs_userspace_tailscale"


def missing(hosts: t.Mapping[str, Host], observations: t.Mapping[str, Observation]) -> Edits:
    """The corrections of the hosts file. An address that two hosts have, as copies of one machine do, is no node's."""
    said = {name: _reported(item) for name, item in observations.items()}
    known = collections.Counter([*said.values(), *(host["tailscale_address"] for host in hosts.values())])
    found: Edits = {}
    for name, own in said.items():
        host = hosts[name]
        # Other text than a placeholder is the operator's own.
        free = addresses.kind(str(host["entry"].get(ADDRESS) or "-")) == addresses.PLACEHOLDER
        if own and free and not host["overlay"] and known[own] == 1:
            found[name] = {ADDRESS: own}
            if observations[name]["overlay"]["userspace"] and not host["userspace_tailscale"]:
                found[name][USERSPACE] = True
    return found


def _reported(observation: Observation) -> str | None:
    """The address at which the node is in the overlay now."""
    overlay = observation["overlay"]
    if not overlay["daemon"] or overlay["state"] != "Running" or overlay["expired"]:
        return None
    return next(
        (item for item in overlay["addresses"] if addresses.is_number(item) and addresses.is_overlay(item)), None
    )
