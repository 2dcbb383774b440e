# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The routes of RingRift's orchestrator, with one function for each.

Only a request to the node's own orchestrator may have the token. A response with status 401 is an error like any other.
"""

from __future__ import annotations

import time
import typing as t

from .._node.address import join_host_port, kind, split_host_port
from . import http
from .http import ConnectResult, Endpoints, HttpResponse, Response
from .view import RawSample, SampleRound, reduce_sample

HEALTH, STATUS = "/health", "/status"
# Several other GET routes of the queue take or expire work, and `/work/metrics` blocks the event loop.
WORK_HISTORY, MODEL_INVENTORY = "/work/history", "/models/inventory"
# Other programs send this request. The collection only names it.
FORCE_LEADER = "/election/force_leader"
LOOPS, ELECTION_RESET = "/loops/status", "/election/reset"
# A request for RingRift's `/health` starts a scan of its machine, unless one has finished in the last 5 s. If all nodes
# send one at once, as many scans run in parallel. This route reports the name and the time from memory.
IDENTITY = "/status/parallelism"
# No orchestrator has this route, so a request to it can't change anything.
_UNKNOWN_PATH = "/ringrift-p2p-token-check"
# The sample is usable without this query, and must not get old while it waits.
_LEADER_QUERY_TIMEOUT = 0.5
UNAUTHORIZED = 401
_LOOPBACK, _CONNECT_TIMEOUT = "127.0.0.1", 1.0


class Web:
    """The network, as a restart uses it. Tests replace it."""

    def get_json(self, address: str, path: str, timeout: float, *token: str) -> HttpResponse:
        """Send a GET request."""
        return http.get_json(address, path, timeout, *token)

    def post_json(self, address: str, path: str, body: object, timeout: float, token: str | None) -> HttpResponse:
        """Send a POST request."""
        return http.post_json(address, path, body, timeout, token)

    def try_connect(self, address: str, timeout: float) -> ConnectResult:
        """Open and close a connection."""
        return http.try_connect(address, timeout)

    def keep_awake(self, address: str) -> None:
        """Wake an event loop repeatedly, in the background."""
        http.keep_awake(address)

    def sample_round(self, endpoints: Endpoints, timeout: float, now: t.Callable[[], float]) -> SampleRound:
        """Query each node once."""
        return sample_round(endpoints, timeout, now)


NETWORK = Web()


def _token_address(own_address: str, web: Web = NETWORK) -> str:
    """Return the loopback address of the node's own orchestrator.

    Only the earlier RingRift may not listen there, if `--host` names another address of its machine.
    """
    host, port = split_host_port(own_address, http.DEFAULT_PORT)
    if kind(host) == "loopback" or not http.is_own(own_address):
        return own_address
    loopback = join_host_port(_LOOPBACK, port)
    return own_address if web.try_connect(loopback, _CONNECT_TIMEOUT).refused else loopback


def health(address: str, timeout: float, web: Web = NETWORK) -> HttpResponse:
    """Request an orchestrator's name, role, leader, version and uptime."""
    return web.get_json(address, HEALTH, timeout)


def timed_health(address: str, timeout: float) -> Response:
    """Request the same, with the kind of any error."""
    return http.get(address, HEALTH, timeout)


def status(address: str, timeout: float, web: Web = NETWORK) -> HttpResponse:
    """Request an orchestrator's view of itself and its peers."""
    return web.get_json(address, STATUS, timeout)


def work_history(address: str, item_status: str, limit: int, timeout: float) -> HttpResponse:
    """Request the leader's newest items that have this status."""
    return http.get_json(address, f"{WORK_HISTORY}?limit={limit}&status={item_status}", timeout)


def model_inventory(address: str, timeout: float) -> HttpResponse:
    """Request the list of an orchestrator's models."""
    return http.get_json(address, MODEL_INVENTORY, timeout)


def loops(own_address: str, timeout: float, find_token: t.Callable[[], str | None], web: Web = NETWORK) -> HttpResponse:
    """Request the state of the own orchestrator's loops. The token is only sent if the orchestrator demands it."""
    response = web.get_json(own_address, LOOPS, timeout)
    token = find_token() if response[0] == UNAUTHORIZED else None
    return web.get_json(_token_address(own_address, web), LOOPS, timeout, token) if token else response


def reset_election(own_address: str, timeout: float, token: str | None, web: Web = NETWORK) -> HttpResponse:
    """Make the own orchestrator forget its leader, and that it was forced to lead."""
    return web.post_json(_token_address(own_address, web) if token else own_address, ELECTION_RESET, {}, timeout, token)


def rejects(address: str, timeout: float, token: str | None = None) -> bool | None:
    """Return whether RingRift's orchestrator rejects POST requests with this token, or without any. None if unknown.

    It checks the token before it looks up the route.
    """
    code = http.post_json(_token_address(address) if token else address, _UNKNOWN_PATH, {}, timeout, token)[0]
    return code == UNAUTHORIZED if code in (UNAUTHORIZED, 404) else None


def loop_delay(address: str, timeout: float) -> float:
    """Return how many seconds the event loop takes to answer a request that causes no work, up to `timeout`."""
    connection, sock = http.open_connection(address, timeout, keep=True)
    started = time.monotonic()
    if connection.opened:
        http.get(address, _UNKNOWN_PATH, timeout, sock)
    return time.monotonic() - started


def identify(address: str, timeout: float, has_cheap_route: bool) -> tuple[ConnectResult, float, Response]:
    """Query an orchestrator's name and time. Return the connection result, the connect time and the response.

    With `has_cheap_route`, `/health` is only requested if that route fails. Today's RingRift requires the token for it.
    """
    started = time.monotonic()
    connection, sock = http.open_connection(address, timeout, keep=True)
    connect_seconds = time.monotonic() - started
    if sock is None:
        return connection, connect_seconds, Response(None, None, connection.error, connection.error_kind)
    remaining = max(0.1, timeout - connect_seconds)
    path = IDENTITY if has_cheap_route else HEALTH
    response = http.get(address, path, remaining, sock)
    is_complete = response.error is None and {"node_id", "timestamp"} <= (response.body or {}).keys()
    if has_cheap_route and response.status is not None and not is_complete:
        # It gets the same time again, so that the first request can't make a slow node look dead.
        response = http.get(address, HEALTH, remaining)
    return connection, connect_seconds, response


def sample_node(addresses: t.Sequence[str], timeout: float, now: t.Callable[[], float] = time.monotonic) -> RawSample:
    """Take one sample of a node, and try its `addresses` in order.

    `/status` has everything that a view needs, so `/health` is only requested if `/status` returns an error, or if it
    may be outdated: RingRift's orchestrator caches it for 5 s, which prolongs a follower's short gaps without a leader.
    """
    sample: RawSample = {"time": 0.0, "clock": None, "status": None, "health": None, "error": None, "error_kind": None}
    errors, kinds = [], []
    for address in addresses:
        status = http.get(address, STATUS, timeout)
        if status.error is None:
            sample = {**sample, "time": now(), "clock": status.clock, "status": status.body}
            facts = reduce_sample(sample)
            if facts["role"] == "follower" and facts["leader_id"] is None:
                health = http.get(address, HEALTH, min(timeout, _LEADER_QUERY_TIMEOUT))
                sample["health"] = None if health.error else health.body
            return sample
        errors.append(f"{STATUS} of {status.error}")
        kinds.append(status.error_kind)
        # There was no response at all. Requesting `/health` would take more time, while the samples of other nodes age.
        if status.status is None:
            continue
        health = http.get(address, HEALTH, timeout)
        if health.error is None:
            sample["error"], sample["error_kind"] = errors[-1], status.error_kind
            return {**sample, "time": now(), "clock": health.clock, "health": health.body}
        errors.append(f"{HEALTH} of {health.error}")
        kinds.append(health.error_kind)
    # A process may be blocked at one address, whatever has happened at the others.
    sample["error_kind"] = "timed_out" if "timed_out" in kinds else kinds[-1] if kinds else "other"
    return {**sample, "time": now(), "error": "; ".join(errors) or "no address known"}


def sample_round(endpoints: Endpoints, timeout: float, now: t.Callable[[], float] = time.monotonic) -> SampleRound:
    """Sample all nodes in parallel."""
    from concurrent.futures import ThreadPoolExecutor  # Imported here, because observing a node does not need it.

    with ThreadPoolExecutor(32) as pool:
        responses = pool.map(lambda name: sample_node(endpoints[name], timeout, now), endpoints)
        return {"time": now(), "nodes": dict(zip(endpoints, responses))}
