# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks orchestrators over HTTP. If an address does not answer, the result has an error text; nothing is raised.

Addresses are `host:port`, `[v6]:port` or `host` (port 8770). Proxies from the environment are ignored, because nodes
connect to each other directly. Reading needs no token, and other machines get none: it would travel unencrypted. Only
nodes of the first release want it for `/status`, so there each node can only be asked on its own machine.
"""

from __future__ import annotations

import contextlib
import email.utils
import errno
import http.client
import io
import json
import os
import socket
import threading
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor

from .._node import files, secrets
from .._node.address import join_host_port, kind, split_host_port
from .view import Answer, Json, Round

DEFAULT_PORT = 8770
# RingRift's `/status` has 40 kB and more. Anything larger than this is something else.
MAXIMUM_BODY = 4 * 1024 * 1024
_CHUNK = 256 * 1024
_JSON = {"Accept": "application/json"}
_REFUSALS = (errno.ECONNREFUSED, errno.EHOSTUNREACH, errno.ENETUNREACH)

# (status, body, error)
Response = t.Tuple[t.Optional[int], t.Optional[Json], t.Optional[str]]
# The same, with the time at which the server answered, by its own clock: epoch seconds.
_TimedResponse = t.Tuple[t.Optional[int], t.Optional[Json], t.Optional[str], t.Optional[float]]
# {node: [host:port]}
Endpoints = t.Mapping[str, t.Sequence[str]]


def endpoint_faults(endpoints: t.Mapping[str, object]) -> list[str]:
    """What is wrong with the endpoints that a user gives, as sentences."""
    faults = []
    for name, addresses in endpoints.items():
        if not isinstance(addresses, list):
            faults.append(f"endpoints.{name} must be a list of host:port")
            continue
        for index, address in enumerate(addresses):
            try:
                split_host_port(address, DEFAULT_PORT)
            except ValueError as problem:
                faults.append(f"endpoints.{name}[{index}]: {problem}")
    return faults


def with_port(endpoints: Endpoints, port: int) -> dict[str, list[str]]:
    """The endpoints with `port` added to each address that names none."""
    return {
        name: [join_host_port(*split_host_port(address, port)) for address in addresses]
        for name, addresses in endpoints.items()
    }


def read_token(path: str | None, health: object = None) -> str | None:
    """The cluster's token from its file. None if it can't be read.

    While the token is being changed, the file holds two. Then the first one that the node knows, by its ``health``, is
    used.
    """
    if not path:
        return None
    from .._node import signing  # A look at a node needs no token.

    try:
        tokens = files.read(os.path.expanduser(path), 4096).decode("utf-8").split()
    except (OSError, UnicodeDecodeError):
        return None
    known = getattr(signing.peer(health, 0), "keys", ())
    knows = [token for token, key in zip(tokens, signing.keys(tokens)) if key.id in known]
    return next(iter(knows or tokens), None)


class _TimedSocket(io.RawIOBase):
    """A socket with one deadline for the whole exchange, so that a server that answers byte by byte can't exceed it."""

    def __init__(self, sock: socket.socket, deadline: float) -> None:
        self._socket, self._deadline = sock, deadline

    def sendall(self, data: bytes) -> None:
        """Sends all of it."""
        self._socket.settimeout(_left(self._deadline))
        self._socket.sendall(data)

    def makefile(self, _mode: str) -> io.BufferedReader:
        """The stream from which `http.client` reads the answer."""
        return io.BufferedReader(self, _CHUNK)

    def readable(self) -> bool:
        """It is a stream for reading."""
        return True

    def readinto(self, buffer: t.Any) -> int:
        """Receives the next bytes."""
        self._socket.settimeout(_left(self._deadline))
        return self._socket.recv_into(buffer)

    def close(self) -> None:
        """Does nothing: `http.client` closes its socket before it has read the answer, so the caller closes it."""


def _left(deadline: float) -> float:
    left = deadline - time.monotonic()
    if left <= 0:
        raise socket.timeout("timed out")
    return left


def _resolve(host: str, port: int, deadline: float) -> list[t.Any]:
    """The socket addresses of a host. Resolvers have no timeout, so a thread looks up names."""
    with contextlib.suppress(OSError):
        return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
    found: list[t.Any] = []

    def look_up() -> None:
        try:
            found.append(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))
        except (OSError, UnicodeError) as problem:
            found.append(OSError(str(problem)))

    thread = threading.Thread(target=look_up, daemon=True)
    thread.start()
    thread.join(_left(deadline))
    outcome = found[0] if found else socket.timeout("timed out while looking the name up")
    if isinstance(outcome, OSError):
        raise outcome
    return t.cast("list[t.Any]", outcome)


def _connect(address: str, deadline: float) -> socket.socket:
    """Connects to the first of the host's addresses that accepts. Raises OSError and ValueError."""
    host, port = split_host_port(address, DEFAULT_PORT)
    refused: OSError | None = None
    for family, sort, protocol, _name, place in _resolve(host, port, deadline):
        sock = socket.socket(family, sort, protocol)
        try:
            sock.settimeout(_left(deadline))
            sock.connect(place)
            return sock
        except OSError as problem:
            sock.close()
            refused = problem
    raise refused or OSError(f"{host} has no address")


def _request(
    method: str,
    address: str,
    path: str,
    timeout: float,
    headers: t.Mapping[str, str],
    body: bytes | None = None,
    sock: socket.socket | None = None,
) -> _TimedResponse:
    deadline = time.monotonic() + timeout
    status, clock = None, None
    try:
        sock = sock or _connect(address, deadline)
        connection = http.client.HTTPConnection(*split_host_port(address, DEFAULT_PORT))
        connection.sock = t.cast(socket.socket, _TimedSocket(sock, deadline))
        connection.request(method, path, body=body, headers={**headers, "Connection": "close"})
        response = connection.getresponse()
        status, clock = response.status, _epoch_seconds(response.getheader("Date"))
        content = response.read(MAXIMUM_BODY + 1)
        if len(content) > MAXIMUM_BODY:
            raise ValueError(f"the response is larger than the limit of {MAXIMUM_BODY} bytes")
        decoded = json.loads(content or b"null")
    except (json.JSONDecodeError, UnicodeDecodeError):
        return status, None, f"{address}: responded with status {status}, but not with JSON", clock
    # RecursionError: the JSON is nested too deeply.
    except (OSError, ValueError, http.client.HTTPException, RecursionError) as problem:
        return status, None, f"{address}: {str(problem) or type(problem).__name__}", clock
    finally:
        if sock is not None:
            sock.close()
    if not isinstance(decoded, dict):
        return status, None, f"{address}: answered {status} without a JSON object", clock
    return status, decoded, f"{address}: answered {status}" if status >= 400 else None, clock


def _epoch_seconds(date: str | None) -> float | None:
    """The time of a header such as `Date`. None if there is none."""
    try:
        parsed = email.utils.parsedate_tz(date) if date else None
        return None if parsed is None else float(email.utils.mktime_tz(parsed))
    except (ValueError, OverflowError):
        return None


def _get(address: str, path: str, timeout: float) -> _TimedResponse:
    answer = _request("GET", address, path, timeout, _JSON)
    token = read_token(secrets.TOKEN_FILE) if answer[0] == 401 and _is_here(address) else None
    if token is None:
        return answer
    return _request("GET", address, path, timeout, {**_JSON, "Authorization": f"Bearer {token}"})


def _is_here(address: str) -> bool:
    return kind(split_host_port(address, DEFAULT_PORT)[0]) == "loopback"


def get_json(address: str, path: str, timeout: float) -> Response:
    """Sends a GET request. `timeout` covers the name lookup, the connection and the whole answer."""
    return _get(address, path, timeout)[:3]


def post_json(address: str, path: str, body: object, timeout: float, token: str | None = None) -> Response:
    """Sends a POST request with a JSON body. A `token` is only sent to this machine; otherwise raises ValueError."""
    headers = {"Accept": "application/json", "Content-Type": "application/json"}
    if token:
        if not _is_here(address):
            raise ValueError(f"{address}: the token is not sent to another machine")
        headers["Authorization"] = f"Bearer {token}"
    return _request("POST", address, path, timeout, headers, json.dumps(body).encode())[:3]


class Connection(t.NamedTuple):
    """The result of opening a TCP connection."""

    opened: bool
    error: str | None = None
    # There was an answer, and it was no. A time-out is none.
    refused: bool = False


def tcp(address: str, timeout: float) -> Connection:
    """Tries to open a TCP connection."""
    return _open(address, timeout)[0]


def _open(address: str, timeout: float, keep: bool = False) -> tuple[Connection, socket.socket | None]:
    try:
        sock = _connect(address, time.monotonic() + timeout)
    except (OSError, ValueError) as problem:
        refused = isinstance(problem, OSError) and problem.errno in _REFUSALS
        return Connection(False, f"{address}: {str(problem) or type(problem).__name__}", refused), None
    if not keep:
        sock.close()
    return Connection(True), sock


def try_health(address: str, timeout: float) -> tuple[Connection, float, Json | None, str | None]:
    """Connects and asks for /health: the connection, its seconds, and the answer or what is wrong with it."""
    began = time.monotonic()
    connection, sock = _open(address, timeout, keep=True)
    took = time.monotonic() - began
    if sock is None:
        return connection, took, None, connection.error
    left = max(0.1, timeout - took)
    _status, health, problem, _clock = _request("GET", address, "/health", left, _JSON, sock=sock)
    return connection, took, health, problem


def sample_node(addresses: t.Sequence[str], timeout: float, now: t.Callable[[], float] = time.monotonic) -> Answer:
    """One answer of the node behind `addresses`, which are tried in order.

    /status has everything that a view needs. /health is only asked if /status returns an error.
    """
    errors = []
    for address in addresses:
        code, status, problem, clock = _get(address, "/status", timeout)
        if problem is None:
            return {"time": now(), "clock": clock, "status": status, "health": None, "error": None}
        errors.append(f"/status of {problem}")
        # There was no answer at all. Asking for /health would take more time, and make other answers older.
        if code is None:
            continue
        _code, health, problem, clock = _get(address, "/health", timeout)
        if problem is None:
            return {"time": now(), "clock": clock, "status": None, "health": health, "error": errors[-1]}
        errors.append(f"/health of {problem}")
    why = "; ".join(errors) or "no address known"
    return {"time": now(), "clock": None, "status": None, "health": None, "error": why}


def sample_round(endpoints: Endpoints, timeout: float, now: t.Callable[[], float] = time.monotonic) -> Round:
    """Samples all nodes at once."""
    with ThreadPoolExecutor(32) as pool:
        answers = pool.map(lambda addresses: sample_node(addresses, timeout, now), endpoints.values())
        return {"time": now(), "nodes": dict(zip(endpoints, answers))}
