# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a Mac that returns after a failover from starting as a second leader, and a Mac that leads from sleeping.

Its launchd agent runs this program first, and starts the orchestrator as soon as it ends, however it ends. Agents have
this module's name (`_agent_prefix.MODULE`), so it must not move.
"""

import os
import signal
import sys
import time
import typing as t

from ....module_utils._cluster import api, parallel, view
from ....module_utils._node.address import join_host_port
from ....module_utils._ringrift.launch import COORDINATOR_VARIABLE
from ....module_utils._starts.environment_files import is_true
from ..._base import _regular_file
from ..._base._host import Host
from ..._diagnosis import _mac_commands
from ..._hosts_file import _parser
from ..._hosts_file._types import Cluster
from ..._topology import _reachability
from . import _agent_prefix, _local_mac, _stay_awake

TAILSCALE_SECONDS, POLL_SECONDS, REQUEST_TIMEOUT = 90.0, 3.0, 5.0
# The Mac starts once the responses have proved nothing for this long. One lost request must not make two leaders.
DOUBT_SECONDS = 30.0
# The program is killed if one round takes this long, for example because a name does not resolve.
ROUND_SECONDS = 60

Statuses = t.Mapping[str, view.Json]


def named_leader(voters: t.Sequence[str], statuses: Statuses) -> str | None:
    """Return the leader that a quorum of the voters names. Pure."""
    named = [statuses[name].get("leader_id") for name in voters if name in statuses]
    agreed = (name for name in named if isinstance(name, str) and named.count(name) >= view.quorum_size(voters))
    return next(agreed, None)


def has_taken_over(status: view.Json) -> bool:
    """Return whether a node reports that it leads, and would not yield to another leader. Pure."""
    return status.get("role") == "leader" and status.get("forced_leader_override") is True


def _addresses(host: Host) -> list[str]:
    """Return a node's addresses. One that has neither a public nor a Tailscale address may be in the Mac's network."""
    return _reachability.addresses(host) or (
        [join_host_port(host["ssh_host"], host["port"])] if host["ssh_host"] else []
    )


def _statuses(names: t.Sequence[str], cluster: Cluster) -> dict[str, view.Json]:
    """Query the nodes at all their addresses. A response under another name is ignored."""
    hosts = cluster["hosts"]
    targets = [(name, address) for name in names if name in hosts for address in _addresses(hosts[name])]
    bodies = parallel.map_in_threads(lambda target: api.status(target[1], REQUEST_TIMEOUT)[1], targets, 32)
    return {name: body for (name, _address), body in zip(targets, bodies) if body and body.get("node_id") == name}


def _ask(name: str, cluster: Cluster) -> tuple[str | None, bool]:
    """Return the node that has replaced the Mac, and whether a quorum has responded without naming another leader."""
    voters = cluster["voters"]
    statuses = _statuses([voter for voter in voters if voter != name], cluster)
    leader = named_leader(voters, statuses)
    if leader and leader != name:
        status = statuses.get(leader) or _statuses([leader], cluster).get(leader, {})
        return (leader if has_taken_over(status) else None), False
    names_other = any(status.get("leader_id") not in (None, "", name) for status in statuses.values())
    return None, len(statuses) + (name in voters) >= view.quorum_size(voters) and not names_other


def wait(name: str) -> None:
    """Return when the Mac may start."""
    agent = _local_mac.agent_of(name)
    path = _local_mac.hosts_file_of(agent)
    cluster = _parser.parse(_regular_file.read(path), path)
    # launchd may have loaded an earlier version of the agent's file.
    is_coordinator = any(is_true(item.get(COORDINATOR_VARIABLE)) for item in (os.environ, agent.environment))
    if not (is_coordinator or cluster["preferred_leader"] == name):
        return
    host, began, successor = cluster["hosts"][name], time.monotonic(), None
    deadline = began + DOUBT_SECONDS
    while time.monotonic() < deadline:
        signal.alarm(ROUND_SECONDS)
        leader, is_unopposed = _ask(name, cluster)
        now = time.monotonic()
        if leader:
            if leader != successor:
                print(_mac_commands.describe_waiting(name, leader), file=sys.stderr, flush=True)
            successor, deadline = leader, now + DOUBT_SECONDS
        elif is_unopposed and not successor:
            return
        elif host["tailscale_address"] and not _local_mac.is_on_tailscale(host):
            deadline = max(deadline, min(now + DOUBT_SECONDS, began + TAILSCALE_SECONDS))
        time.sleep(POLL_SECONDS)


def _keep_awake(name: str) -> None:
    """Keep a leader awake. This program's parent is the shell that becomes the agent's process."""
    agent = _local_mac.agent_of(name)
    if is_true(agent.environment.get(_stay_awake.VARIABLE)) and (
        argv := _stay_awake.missing_command(agent, os.getppid())
    ):
        _stay_awake.start(argv)


if __name__ == "__main__":
    signal.alarm(ROUND_SECONDS)
    if not _agent_prefix.is_skipped():
        wait(sys.argv[1])
    _keep_awake(sys.argv[1])
