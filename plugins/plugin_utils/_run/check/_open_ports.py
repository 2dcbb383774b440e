# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe from the controller which orchestrators accept commands without a token on their public address."""

import errno
import socket
import typing as t
from concurrent.futures import ThreadPoolExecutor

from ....module_utils._cluster import api, http, parallel
from ....module_utils._node.address import split_host_port
from ....module_utils._observation.schema import Observation
from ..._facts._facts import Observations
from ..._hosts_file._types import Cluster
from ..._topology import _reachability

TIMEOUT_SECONDS = 2.0
MAX_THREADS = 64


def start_attempt(address: str | None, ssh_host: str | None) -> t.Callable[[Observation], bool]:
    """Start to connect to a node's public address, so that the timeout passes while the node is being observed.

    Return a function that takes the node's observation, and returns whether its port needs a probe but drops
    connections. Nothing is sent, and only the machine that SSH connects to is dialled.
    """
    if not address or split_host_port(address, http.DEFAULT_PORT)[0] != ssh_host:
        return lambda _observation: False
    attempt = ThreadPoolExecutor(1).submit(http.try_connect, address, TIMEOUT_SECONDS)

    def drops(observation: Observation) -> bool:
        needs_probe = observation["node_id"] in _unguarded({observation["node_id"]: observation})
        return needs_probe and attempt.result().error_kind == "timed_out"

    return drops


def _unguarded(observations: Observations) -> set[str]:
    """Return the nodes with neither a token nor an active firewall. A firewall may admit the controller as a member."""
    without_token: set[str] = set()
    for observation in observations.values():
        without_token.update(name for name, is_required in observation["requires_token"].items() if not is_required)
    return {name for name in without_token & observations.keys() if not observations[name]["firewall"]}


def find(cluster: Cluster, observations: Observations, dropping: t.Container[str] = ()) -> dict[str, str]:
    """Return the public address of each observed node that accepts commands. The request is for an unknown path.

    `dropping` has the nodes at which an attempt to connect has already timed out.
    """
    candidates = {}
    for name in sorted(_unguarded(observations) & cluster["hosts"].keys()):
        address = _reachability.public_address(cluster["hosts"][name])
        if address and name not in dropping:
            candidates[name] = address
    results = parallel.map_in_threads(
        lambda name: _is_open(name, candidates[name], observations), list(candidates), MAX_THREADS
    )
    return {name: candidates[name] for name, is_open in zip(candidates, results) if is_open}


def _is_open(name: str, address: str, observations: Observations) -> bool:
    rejects = api.rejects(address, TIMEOUT_SECONDS)
    if rejects is not None:
        return not rejects
    # A controller without a route, as without IPv6, learns nothing about the port. The other nodes' probes decide then.
    probes = (item["candidates"].get(address) for other, item in observations.items() if other != name)
    return any(probe and probe["health"] for probe in probes) and _lacks_route(address)


def _lacks_route(address: str) -> bool:
    """Return whether this machine has no route to the address. Connecting a datagram socket sends nothing."""
    host, port = split_host_port(address, http.DEFAULT_PORT)
    try:
        with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET, socket.SOCK_DGRAM) as routed:
            routed.connect((host, port))
    except OSError as error:
        return error.errno in (errno.ENETUNREACH, errno.EHOSTUNREACH, errno.EAFNOSUPPORT)
    return False
