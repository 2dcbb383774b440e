# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries orchestrators over HTTP. A failed request is reported as an error message in the result, not raised.

An address is `host:port`, `[v6]:port` or `host` (port 8770). Proxies in the environment are ignored, because nodes
connect to each other directly. Only a node with userspace Tailscale dials Tailscale addresses through its proxy.

`api` has the routes. The token is never sent to another machine, because it would travel unencrypted.
"""

from __future__ import annotations

import contextlib
import email.utils
import errno
import http.client
import io
import ipaddress
import json
import os
import socket
import threading
import time
import typing as t

from .._node import files, secrets
from .._node.address import TAILSCALE, join_host_port, kind, split_host_port
from . import socks
from .view import ErrorKind, Json

DEFAULT_PORT = 8770
# RingRift's `/status` is 40 kB or more. A response above this limit does not come from an orchestrator.
MAXIMUM_BODY = 4 * 1024 * 1024
_BUFFER_SIZE = 256 * 1024
# An event loop is woken at most this many times, with this many seconds in between.
_WAKE_COUNT, _WAKE_INTERVAL = 30, 0.1
_JSON_HEADERS = {"Accept": "application/json"}
_REFUSAL_ERRNOS = (errno.ECONNREFUSED, errno.EHOSTUNREACH, errno.ENETUNREACH)

# A response is `(HTTP status, body, error)`.
HttpResponse = tuple[int | None, Json | None, str | None]
# This maps each node to its `host:port` addresses.
Endpoints = t.Mapping[str, t.Sequence[str]]


class Response(t.NamedTuple):
    """The result of a request. It begins with the fields of `HttpResponse`."""

    status: int | None
    body: Json | None
    error: str | None = None
    error_kind: ErrorKind | None = None
    # The time of the response in epoch seconds, by the server's clock.
    clock: float | None = None


def validate_endpoints(endpoints: t.Mapping[str, object]) -> list[str]:
    """Validate the endpoints that a user has given, and return one message for each error."""
    errors = []
    for name, addresses in endpoints.items():
        if not isinstance(addresses, list):
            errors.append(f"endpoints.{name} must be a list of host:port")
            continue
        for index, address in enumerate(addresses):
            try:
                split_host_port(address, DEFAULT_PORT)
            except ValueError as error:
                errors.append(f"endpoints.{name}[{index}]: {error}")
    return errors


def with_port(endpoints: Endpoints, port: int) -> dict[str, list[str]]:
    """Return the endpoints with `port` added to each address that has no port."""
    return {
        name: [join_host_port(*split_host_port(address, port)) for address in addresses]
        for name, addresses in endpoints.items()
    }


def read_token(path: str | None) -> str | None:
    """Read the cluster's token from a file, or return None if the file can't be read."""
    if not path:
        return None
    try:
        return next(iter(files.read(os.path.expanduser(path), 4096).decode("utf-8").split()), None)
    except (OSError, UnicodeDecodeError):
        return None


class _TimedSocket(io.RawIOBase):
    """A socket with one deadline for the whole exchange, which even a server that sends byte by byte can't exceed."""

    def __init__(self, sock: socket.socket, deadline: float) -> None:
        self._socket, self._deadline = sock, deadline

    def sendall(self, data: bytes) -> None:
        """Send all of `data` before the deadline."""
        self._socket.settimeout(_remaining_seconds(self._deadline))
        self._socket.sendall(data)

    def makefile(self, _mode: str) -> io.BufferedReader:
        """Return the stream from which `http.client` reads the response."""
        return io.BufferedReader(self, _BUFFER_SIZE)

    def readable(self) -> bool:
        """Report that this stream can be read."""
        return True

    def readinto(self, buffer: t.Any) -> int:
        """Receive the next bytes before the deadline."""
        self._socket.settimeout(_remaining_seconds(self._deadline))
        return self._socket.recv_into(buffer)

    def close(self) -> None:
        """Do nothing.

        `http.client` closes its socket before it has read the response, so the caller closes it later.
        """


def _remaining_seconds(deadline: float) -> float:
    remaining = deadline - time.monotonic()
    if remaining <= 0:
        raise TimeoutError("timed out")
    return remaining


def _resolve(host: str, port: int, deadline: float) -> list[t.Any]:
    """Resolve a host to socket addresses. Names are looked up in a thread, because the resolver has no timeout."""
    for family in (socket.AF_INET, socket.AF_INET6):
        # On macOS, the resolver can crash a forked process even for a numeric address.
        with contextlib.suppress(OSError, ValueError):
            socket.inet_pton(family, host)
            return [(family, socket.SOCK_STREAM, 0, "", (host, port))]
    with contextlib.suppress(OSError, UnicodeError):
        # For a string, Python would load its codec for international names.
        return socket.getaddrinfo(host.encode("ascii"), port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
    results: list[t.Any] = []

    def look_up() -> None:
        try:
            results.append(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))
        except (OSError, UnicodeError) as error:
            results.append(OSError(str(error)))

    thread = threading.Thread(target=look_up, daemon=True)
    thread.start()
    thread.join(_remaining_seconds(deadline))
    outcome = results[0] if results else TimeoutError("the name lookup timed out")
    if isinstance(outcome, OSError):
        raise outcome
    return t.cast("list[t.Any]", outcome)


def _connect(address: str, deadline: float, directly: bool = False) -> socket.socket:
    """Connect to the first of the host's addresses that accepts the connection. Raises OSError and ValueError."""
    host, port = split_host_port(address, DEFAULT_PORT)
    proxy = None if directly or kind(host) != TAILSCALE else socks.tailscale_proxy()
    if proxy:
        try:
            return socks.connect(proxy, host, port, _remaining_seconds(deadline))
        except ConnectionRefusedError as error:
            # That shows nothing about the other node.
            raise OSError("Tailscale's proxy is not listening") from error
    last_error: OSError | None = None
    for family, socket_type, protocol, _name, socket_address in _resolve(host, port, deadline):
        sock = socket.socket(family, socket_type, protocol)
        try:
            sock.settimeout(_remaining_seconds(deadline))
            sock.connect(socket_address)
            return sock
        except OSError as error:
            sock.close()
            last_error = error
    raise last_error or OSError(f"{host} has no address")


def _request(
    method: str,
    address: str,
    path: str,
    timeout: float,
    headers: t.Mapping[str, str],
    body: bytes | None = None,
    sock: socket.socket | None = None,
) -> Response:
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
        return _rejected(address, status, None, ", but not with JSON", clock)
    # A RecursionError means that the JSON is nested too deeply.
    except (OSError, ValueError, http.client.HTTPException, RecursionError) as error:
        return Response(status, None, f"{address}: {str(error) or type(error).__name__}", _kind_of(error), clock)
    finally:
        if sock is not None:
            sock.close()
    if not isinstance(decoded, dict):
        return _rejected(address, status, None, ", but not with a JSON object", clock)
    if status >= 500 and isinstance(decoded.get("error"), str):
        reason = secrets.mask_text(decoded["error"])[:300]
        return _rejected(address, status, decoded, f": {reason}", clock)
    return _rejected(address, status, decoded, "", clock) if status >= 400 else Response(status, decoded, clock=clock)


def _rejected(address: str, status: int | None, body: Json | None, detail: str, clock: float | None) -> Response:
    """Return the result for a response that has arrived, but is unusable."""
    error_kind: ErrorKind = "server_error" if status and status >= 500 else "other"
    return Response(status, body, f"{address}: responded with status {status}{detail}", error_kind, clock)


def _kind_of(error: Exception) -> ErrorKind:
    if isinstance(error, TimeoutError):
        return "timed_out"
    return "port_closed" if isinstance(error, ConnectionRefusedError) else "other"


def _epoch_seconds(date: str | None) -> float | None:
    """Convert an HTTP date to epoch seconds, or return None if it is missing or invalid."""
    try:
        parsed = email.utils.parsedate_tz(date) if date else None
        return None if parsed is None else float(email.utils.mktime_tz(parsed))
    except (ValueError, OverflowError):
        return None


def get(address: str, path: str, timeout: float, sock: socket.socket | None = None) -> Response:
    """Send a GET request. `timeout` covers the name lookup, the connection and the whole response."""
    return _request("GET", address, path, timeout, _JSON_HEADERS, sock=sock)


def is_own(address: str) -> bool:
    """Return whether an address is on this machine: loopback, or one of its own IP addresses."""
    host = split_host_port(address, DEFAULT_PORT)[0]
    if kind(host) == "loopback":
        return True
    try:
        family = socket.AF_INET6 if ipaddress.ip_address(host).version == 6 else socket.AF_INET
        with socket.socket(family, socket.SOCK_DGRAM) as bound, socket.socket(family, socket.SOCK_DGRAM) as routed:
            bound.bind((host, 0))
            # A machine may allow binding to any address. Connecting sends nothing, and selects the source address.
            routed.connect((host, DEFAULT_PORT))
            return bool(routed.getsockname()[0] == host)
    except (OSError, ValueError):
        return False


def _authorization(address: str, token: str | None) -> dict[str, str]:
    if token and not is_own(address):
        raise ValueError(f"{address}: the token is not sent to another machine")
    return {"Authorization": f"Bearer {token}"} if token else {}


def get_json(address: str, path: str, timeout: float, token: str | None = None) -> HttpResponse:
    """Send a GET request. Raises ValueError if a `token` would go to another machine."""
    return _request("GET", address, path, timeout, {**_JSON_HEADERS, **_authorization(address, token)})[:3]


def post_json(address: str, path: str, body: object, timeout: float, token: str | None = None) -> HttpResponse:
    """Send a POST request with a JSON body. Raises ValueError if a `token` would go to another machine."""
    headers = {**_JSON_HEADERS, "Content-Type": "application/json", **_authorization(address, token)}
    return _request("POST", address, path, timeout, headers, json.dumps(body).encode())[:3]


class ConnectResult(t.NamedTuple):
    """The result of opening a TCP connection."""

    opened: bool
    error: str | None = None
    # The connection was refused, or there is no route. A timeout does not count as a refusal.
    refused: bool = False
    # Of the refusals, only `port_closed` shows that nothing listens there. A missing route does not.
    error_kind: ErrorKind | None = None


def try_connect(address: str, timeout: float) -> ConnectResult:
    """Try to open a TCP connection, and close it again."""
    return open_connection(address, timeout)[0]


def keep_awake(address: str) -> None:
    """Connect to a port in the background for a few seconds, or until it is closed.

    RingRift's signal handler does not wake its event loop, so a shutdown only begins with the next event.
    """

    def wake() -> None:
        for _attempt in range(_WAKE_COUNT):
            time.sleep(_WAKE_INTERVAL)
            if not try_connect(address, _WAKE_INTERVAL).opened:
                return

    # A node that has run out of threads must still be restarted.
    with contextlib.suppress(RuntimeError):
        threading.Thread(target=wake, daemon=True).start()


def open_connection(
    address: str, timeout: float, keep: bool = False, directly: bool = False
) -> tuple[ConnectResult, socket.socket | None]:
    """Open a TCP connection. With `keep`, also return its socket, which `get` closes."""
    try:
        sock = _connect(address, time.monotonic() + timeout, directly)
    except (OSError, ValueError) as error:
        refused = isinstance(error, OSError) and error.errno in _REFUSAL_ERRNOS
        return ConnectResult(False, f"{address}: {str(error) or type(error).__name__}", refused, _kind_of(error)), None
    if not keep:
        sock.close()
    return ConnectResult(True), sock
