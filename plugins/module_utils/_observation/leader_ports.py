# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe whether the node can connect to the leader's port. A worker claims its work there, and uses no relay."""

from __future__ import annotations

import typing as t

from .._cluster import api, http, parallel, socks
from .._cluster.view import Json, as_mapping
from .._node import address
from .._ringrift.launch import PROXY_VARIABLE
from .._ringrift.layout import LOCAL_DOTENV
from .._starts.environment_files import as_environment, parse_dotenv
from . import process, software
from .observed_node import ObservedNode
from .schema import LeaderPort

# The second attempt lasts until the kernel has repeated a lost packet three times.
TIMEOUT, SECOND_TIMEOUT = 2.0, 8.0
# The listed addresses are tried, then the node's own status is read, and then all addresses are tried again.
TOTAL_TIMEOUT = 3 * TIMEOUT + SECOND_TIMEOUT


def probe(node: ObservedNode, leaders: t.Mapping[str, t.Sequence[str]]) -> dict[str, LeaderPort]:
    """Return the result for each possible leader. There is none if the node has a proxy of an unknown kind."""
    # Today's RingRift only sends its heartbeats through the proxy, and not its requests for work.
    proxy = "" if software.has_access_policy(node) else _proxy(node)
    if proxy and not proxy.startswith("socks5"):
        return {}
    listed = {name: addresses for name, addresses in leaders.items() if name != node.node_id}
    errors = _errors_by_name(listed, proxy, TIMEOUT)
    if failed := [name for name in listed if errors[name]]:
        status = api.status(process.own_address(node), TIMEOUT)[1] or {}
        known = {name: list(dict.fromkeys([*listed[name], *_learned_addresses(status, name)])) for name in failed}
        errors.update(_errors_by_name(known, proxy, SECOND_TIMEOUT))
    return {
        name: {"addresses": list(listed[name]), "has_proxy": bool(proxy), "errors": errors[name]} for name in listed
    }


def _proxy(node: ObservedNode) -> str:
    # The orchestrator loads this file itself, and its environment wins.
    dotenv = node.files.text(f"{node.folder}/{LOCAL_DOTENV}") if node.folder else None
    return {**as_environment(parse_dotenv(dotenv or "")), **node.environment}.get(PROXY_VARIABLE, "")


def _errors_by_name(addresses: t.Mapping[str, t.Sequence[str]], proxy: str, timeout: float) -> dict[str, list[str]]:
    errors = parallel.map_in_threads(
        lambda name: _errors(addresses[name], proxy, timeout), list(addresses), len(addresses)
    )
    return dict(zip(addresses, errors))


def _learned_addresses(status: Json, name: str) -> t.Iterator[str]:
    """Yield the addresses that the orchestrator has for a peer. They may be missing from the hosts file."""
    peer = as_mapping(as_mapping(status.get("peers")).get(name))
    for prefix in ("", "reported_"):
        host, port = peer.get(f"{prefix}host"), peer.get(f"{prefix}port")
        # A relayed peer has the address of its relay.
        is_direct = prefix or not peer.get("relay_via")
        if not (is_direct and isinstance(host, str) and isinstance(port, int) and 0 < port < 65536):
            continue
        if address.kind(host) not in ("loopback", address.INVALID):
            yield address.join_host_port(host, port)


def _errors(addresses: t.Sequence[str], proxy: str, timeout: float) -> list[str]:
    """Try all addresses at once. Return why each attempt has failed, or an empty list if any has succeeded."""
    attempts = [(target, via) for target in addresses for via in dict.fromkeys(("", proxy))]
    errors = parallel.map_in_threads(lambda attempt: _connect(*attempt, timeout), attempts, len(attempts))
    return [error for error in errors if error] if all(errors) else []


def _connect(target: str, proxy: str, timeout: float) -> str | None:
    if not proxy:
        return http.open_connection(target, timeout, directly=True)[0].error
    try:
        socks.connect(proxy, *address.split_host_port(target, http.DEFAULT_PORT), timeout).close()
    except OSError as error:
        return f"{target} through its proxy: {error}"
    except ValueError:
        # The message could have a part of the proxy's password.
        return f"{target} through its proxy: {PROXY_VARIABLE} is invalid"
    return None
