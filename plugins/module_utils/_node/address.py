# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Classifies and parses host names, IP addresses and `host:port`. Nodes and the controller use these pure functions."""

from __future__ import annotations

import contextlib
import functools
import ipaddress
import re
import typing as t

Kind = t.Literal["public", "overlay", "private", "loopback", "gateway", "placeholder", "invalid"]
PUBLIC: t.Final = "public"
TAILSCALE: t.Final = "overlay"
PRIVATE: t.Final = "private"
LOOPBACK: t.Final = "loopback"
GATEWAY: t.Final = "gateway"
PLACEHOLDER: t.Final = "placeholder"
INVALID: t.Final = "invalid"

# All other addresses count as public. That includes the documentation ranges, because test clusters use them.
_NETWORKS = tuple(
    (t.cast(Kind, kind), ipaddress.ip_network(network))
    for kind, networks in (
        (TAILSCALE, "100.64.0.0/10 fd7a:115c:a1e0::/48"),
        (LOOPBACK, "127.0.0.0/8 ::1/128"),
        (PRIVATE, "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 169.254.0.0/16 fc00::/7 fe80::/10 ff00::/8 ::/128"),
        (INVALID, "0.0.0.0/8 224.0.0.0/3"),
    )
    for network in networks.split()
)

_PLACEHOLDER_WORDS = frozenset(
    " - ? ... tbd n/a na none null unknown pending placeholder changeme change-me unset 0.0.0.0 ::".split(" ")
)
_PLACEHOLDER = re.compile(r"<.*>|\{.*\}|^your[-_.]|^(?:[x\d]{1,3}\.){3}[x\d]{1,3}$", re.IGNORECASE)
_LABEL = r"[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?"
_HOST_NAME = re.compile(rf"^{_LABEL}(?:\.{_LABEL})*\.?$", re.IGNORECASE)
# A name that begins or ends with numbers is a mistyped address, such as 2O3.0.113.5, 203.0.113.l or 203.0.113.5-7.
_MISTYPED_ADDRESS = re.compile(r"^(?:\d+\.){3}[^.]+$|^[\d.]+$|\.\d+\.?$|\.\d+\.\d[\w-]*\.?$")
_PRIVATE_NAME = re.compile(r"\.(?:local|internal|lan|home|intranet|home\.arpa)\.?$", re.IGNORECASE)
_GATEWAY_NAME = re.compile(r"(?:^ssh\d*\.vast\.ai|(?:^|\.)ssh\.runpod\.io)\.?$", re.IGNORECASE)


def _kind_of_ip_address(host: str) -> Kind:
    try:
        ip_address = ipaddress.ip_address(host)
    except ValueError:
        return INVALID
    # Some programs read an octet with a leading zero as an octal number, which gives a different address.
    if ip_address.version == 4 and str(ip_address) != host:
        return INVALID
    ip_address = getattr(ip_address, "ipv4_mapped", None) or ip_address
    return next((kind for kind, network in _NETWORKS if ip_address in network), PUBLIC)


# A plan asks this for every pair of nodes.
@functools.lru_cache(maxsize=1024)
def kind(host: str) -> Kind:
    """Classify a host name or an IP address as one of the constants above.

    A name is PUBLIC unless its form shows otherwise. A name without a dot is PRIVATE.
    """
    lowered, only_digits = host.lower(), host.replace(".", "").isdigit()
    if lowered in _PLACEHOLDER_WORDS or (_PLACEHOLDER.search(host) and not only_digits):
        return PLACEHOLDER
    if ":" in host or only_digits:
        return _kind_of_ip_address(host.strip("[]"))
    if not _HOST_NAME.match(host) or len(host) > 253 or _MISTYPED_ADDRESS.search(host):
        return INVALID
    if lowered.rstrip(".") == "localhost" or lowered.rstrip(".").endswith(".localhost"):
        return LOOPBACK
    if lowered.rstrip(".").endswith(".ts.net"):
        return TAILSCALE
    if _GATEWAY_NAME.search(host):
        return GATEWAY
    if "." not in host.rstrip(".") or _PRIVATE_NAME.search(host):
        return PRIVATE
    return PUBLIC


def split_ssh_target(target: str) -> tuple[str | None, str, int | None]:
    """Split `[user@]host[:port]` into `(user, host, port)`, and remove the brackets of an IPv6 address."""
    user, at, rest = target.rpartition("@")
    port = None
    if rest.startswith("["):
        host, bracket, tail = rest[1:].partition("]")
        if bracket and tail.startswith(":") and tail[1:].isdigit():
            port = int(tail[1:])
        elif tail:
            host = rest
    else:
        host, colon, tail = rest.partition(":")
        if colon and tail.isdigit():
            port = int(tail)
        elif colon:
            host = rest
    return (user if at else None), host, port


def split_host_port(text: str, default_port: int | None = None) -> tuple[str, int]:
    """Split `host:port` or `[v6]:port` into `(host, port)`.

    The port is optional if `default_port` is given. Raises ValueError if the text is not valid.
    """
    text = str(text).strip()
    host, colon, port = text.rpartition(":")
    if text.startswith("[") and text.endswith("]") or not colon or (":" in host and not host.startswith("[")):
        host, colon, port = text, "", ""
    if not colon:
        if default_port is None:
            raise ValueError(f"{text!r} is not host:port")
        port = str(default_port)
    if not port.isascii() or not port.isdigit() or not 0 < int(port) < 65536:
        raise ValueError(f"{text!r} is not host:port")
    if host.startswith("[") and host.endswith("]"):
        try:
            return str(ipaddress.IPv6Address(host[1:-1])), int(port)
        except ValueError:
            raise ValueError(f"{text!r} does not contain a valid host name") from None
    if ":" in host:
        raise ValueError(f"{text!r}: write an IPv6 address in brackets")
    if not _HOST_NAME.match(host):
        raise ValueError(f"{text!r} does not contain a valid host name")
    return host, int(port)


def join_host_port(host: str, port: int) -> str:
    """Format `host:port`, with brackets around an IPv6 address."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def is_public(host: str) -> bool:
    """Return whether a host appears to be reachable from the internet."""
    return kind(host) == PUBLIC


def is_ip_address(host: str) -> bool:
    """Return whether a host is an IP address rather than a name."""
    with contextlib.suppress(ValueError):
        return bool(ipaddress.ip_address(host))
    return False


def is_tailscale(address: str) -> bool:
    """Return whether a host, or the host of `host:port`, is a Tailscale address or name."""
    with contextlib.suppress(ValueError):
        address = split_host_port(address)[0]
    return kind(address) == TAILSCALE
