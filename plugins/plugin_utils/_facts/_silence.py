# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what the failures of SSH prove about the machines. Nothing outside the hosts file is probed. Pure."""

import typing as t

from ...module_utils._node import address
from .._base import _providers
from .._base._changes import TaskFailure
from .._base._host import Host
from .._hosts_file._types import Cluster
from ._facts import Views, has_heartbeat


def uses_tailscale(host: Host) -> bool:
    """Return whether SSH reaches a machine over Tailscale."""
    return address.is_tailscale(host["ssh_host"] or "") or host["ssh_host"] == host["tailscale_address"]


def is_controller_offline(cluster: Cluster, failures: t.Mapping[str, TaskFailure], has_cluster: bool) -> bool:
    """Return whether the controller reaches no machine, and is the likely cause.

    The nodes of a cluster hardly fail together. Without a cluster, the only other machine may have been given up.
    """
    managed = [name for name, host in cluster["hosts"].items() if host["belongs"] and _providers.is_managed(host)]
    causes = [failures[name].cause for name in managed if name in failures]
    if not causes or len(causes) < len(managed):
        return False
    if has_cluster:
        return len(causes) > 1 and not any(cause and cause.node_responded for cause in causes)
    return all(cause and cause.may_be_offline for cause in causes)


def silent_machines(
    cluster: Cluster, failures: t.Mapping[str, TaskFailure], views: Views, has_cluster: bool, lacks_tailscale: bool
) -> set[str]:
    """Return the machines that may no longer exist. `lacks_tailscale` means that the controller's own is down."""
    if is_controller_offline(cluster, failures, has_cluster):
        return set()
    silent = set()
    for name, failure in failures.items():
        is_heard = any(has_heartbeat(view, name) for view in views.values())
        is_cut_off = lacks_tailscale and uses_tailscale(cluster["hosts"][name])
        if failure.cause and failure.cause.may_be_loss and not (is_heard or is_cut_off):
            silent.add(name)
    return silent
