# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reduce hosts to what today's RingRift can use of them: their Tailscale addresses. Pure.

It listens nowhere else, and sends its token to no public address. Tailscale itself gets through NAT, so these hosts
need no relays, and any of them can be a seed.
"""

import typing as t

from .._base._host import Host
from .._facts import _facts, _features
from .._hosts_file._types import Cluster


def reduced(host: Host) -> Host:
    """Return a host without its public address and its relays."""
    return {
        **host,
        "tailscale_only": True,
        "public_address": None,
        "public_port": host["port"],
        "nat_blocked": False,
        "gateway_only": False,
        "force_relay": False,
        "relays": [],
    }


def applied(cluster: Cluster, observations: _facts.Observations, also: t.Container[str] = ()) -> Cluster:
    """Return the cluster with each member reduced that has today's RingRift. Those in `also` are about to get it."""
    hosts = dict(cluster["hosts"])
    for name, features in _features.of_nodes(hosts, observations).items():
        if hosts[name]["belongs"] and (features.listens_on_tailscale_only or name in also):
            hosts[name] = reduced(hosts[name])
    return {**cluster, "hosts": hosts}
