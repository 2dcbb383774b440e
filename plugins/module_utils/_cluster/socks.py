# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects through a SOCKS5 proxy, which is the only way into Tailscale for a node with userspace Tailscale."""

from __future__ import annotations

import functools
import re
import socket
import struct
import urllib.parse

from .._node import address, procfs

_DEFAULT_PORT = 1080
_SOCKS_VERSION, _NO_LOGIN, _PASSWORD_LOGIN, _CONNECT = 5, 0, 2, 1
_IPV4, _HOST_NAME, _IPV6 = 1, 3, 4
_USERSPACE_PROXY = re.compile(r"(?=.* --?tun[= ]userspace-networking).* --?socks5-server[= ]\S*:(\d+)")


@functools.cache
def tailscale_proxy(proc_root: str = "/proc") -> str | None:
    """Return the URL of the proxy of this machine's tailscaled, if that runs in userspace and has one."""
    for pid in procfs.pids(proc_root):
        if procfs.command_name(pid, proc_root) == "tailscaled":
            match = _USERSPACE_PROXY.match(" ".join(procfs.arguments(pid, proc_root) or ()))
            if match:
                return f"socks5://127.0.0.1:{match[1]}"
    return None


def connect(proxy: str, host: str, port: int, timeout: float) -> socket.socket:
    """Return a connection to a port through the proxy with this URL. Raises OSError and ValueError."""
    url = urllib.parse.urlsplit(proxy)
    connection = socket.create_connection((url.hostname or "", url.port or _DEFAULT_PORT), timeout)
    try:
        _request_connection(connection, url, host, port)
    except (OSError, ValueError):
        connection.close()
        raise
    return connection


def _request_connection(connection: socket.socket, url: urllib.parse.SplitResult, host: str, port: int) -> None:
    """Make a SOCKS5 proxy connect to a port (RFC 1928 and 1929). Raises OSError and ValueError."""

    def receive(size: int) -> bytes:
        data = b""
        while len(data) < size:
            part = connection.recv(size - len(data))
            if not part:
                raise OSError("it has closed the connection")
            data += part
        return data

    def exchange(request: bytes) -> int:
        connection.sendall(request)
        return receive(2)[1]

    def counted(text: str | None) -> bytes:
        encoded = urllib.parse.unquote_to_bytes(text or "")
        return bytes([len(encoded)]) + encoded

    method = exchange(bytes([_SOCKS_VERSION, 2, _NO_LOGIN, _PASSWORD_LOGIN]))
    if method == _PASSWORD_LOGIN:
        method = exchange(b"\x01" + counted(url.username) + counted(url.password))
    if method != _NO_LOGIN:
        raise OSError("it has rejected the login")
    if not address.is_ip_address(host):
        destination = bytes([_HOST_NAME]) + counted(host)
    elif ":" in host:
        destination = bytes([_IPV6]) + socket.inet_pton(socket.AF_INET6, host)
    else:
        destination = bytes([_IPV4]) + socket.inet_aton(host)
    if code := exchange(bytes([_SOCKS_VERSION, _CONNECT, 0]) + destination + struct.pack("!H", port)):
        raise OSError(f"it could not connect (SOCKS reply {code})")
    # The rest of the reply is the proxy's own address and port.
    kind = receive(2)[1]
    receive((receive(1)[0] if kind == _HOST_NAME else 16 if kind == _IPV6 else 4) + 2)
