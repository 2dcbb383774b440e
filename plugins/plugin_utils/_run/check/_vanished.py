# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which machines have probably vanished, so that a run waits for each at most once. Pure.

SSH still tries such a machine, but only once and briefly. A failure then proves as little as any other timeout.
"""

import typing as t

from ....module_utils._cluster.view import View, quorum_size
from ....module_utils._observation.schema import TailscaleStatus
from ..._base._host import Host
from ..._base._request import Request
from ..._records._run_types import RunSetup

# Within this time, the kernel repeats a lost packet twice.
CONNECT_SECONDS = 5


def suspects(
    hosts: t.Mapping[str, Host], tailscale: TailscaleStatus | None, silent_before: t.Container[str], request: Request
) -> list[str]:
    """Return the machines that get only a brief attempt. A node that the operator names never does.

    The controller's Tailscale decides if it knows the machine. Otherwise, a task that changes nothing relies on the
    previous check, at which the nodes in `silent_before` had neither SSH nor heartbeats.
    """
    online, names = _online_addresses(tailscale), []
    for name, host in hosts.items():
        addresses = [(text or "").rstrip(".").lower() for text in (host["ssh_host"], host["tailscale_address"])]
        known = [online[address] for address in addresses if address in online]
        has_vanished = not any(known) if known else request.traits.only_reads and name in silent_before
        if has_vanished and name not in request.nodes:
            names.append(name)
    return names


def _online_addresses(tailscale: TailscaleStatus | None) -> dict[str, bool]:
    """Return whether each peer is online, by address and by name. A controller that is offline can't know that."""
    if not tailscale or tailscale["state"] != "Running" or tailscale["online"] is False:
        return {}
    peers = tailscale["peers"]
    return {text: peer["last_seen"] is None and not peer["expired"] for peer in peers for text in peer["addresses"]}


def to_try_before_retiring(setup: RunSetup, request: Request, managed: t.Container[str]) -> list[str]:
    """Return the machines in `p2p_gone` that SSH tries once more. One that trains may live without any heartbeat."""
    named = {entry["node"] for entry in (setup["settings"]["p2p_trainings"] or {}).values()}
    gone = (name for name in request.for_members.gone if name in managed)
    return [name for name in gone if not setup["voters"] or name in named or name in setup["activity"]["loops"]]


def has_stopped_heartbeats(name: str, views: t.Iterable[View], max_age: float) -> bool:
    """Return whether the nodes report the ages of heartbeats, and none has one from this node below `max_age`."""
    ages = [(peer, status["quiet_for"]) for view in views for peer, status in view["peers"].items()]
    known = [(peer, age) for peer, age in ages if age is not None]
    return bool(known) and not any(peer == name and age < max_age for peer, age in known)


def voters_to_contact(
    managed: t.Sequence[str], unreachable: t.Container[str], voter_lists: t.Iterable[t.Sequence[str]]
) -> list[str]:
    """Return the managed voters that a run asks for leases and pauses.

    Any two quorums share a voter. So the voters that SSH has not reached are only tried again if a quorum needs them.
    """
    reached = [name for name in managed if name not in unreachable]
    has_quorum = all(len(set(reached).intersection(voters)) >= quorum_size(voters) for voters in voter_lists if voters)
    return reached if has_quorum else list(managed)
