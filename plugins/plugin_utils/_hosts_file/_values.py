# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The values that each key of a host's entry accepts, and what people mean when they write them differently. Pure."""

from __future__ import annotations

import contextlib
import functools
import ipaddress
import re
import typing as t

from ...module_utils._node import address as addresses
from .._base import _names, _switch
from . import _hosts_edit, _ssh_command, _yaml_lines
from ._yaml_lines import Node, Scalar

# The statuses that take a host out of the cluster, and what they say about it.
EXCLUDING_STATUS = {
    "offline": "is off",
    "retired": "is retired",
    "terminated": "is terminated",
    "destroyed": "is destroyed",
    "disabled": "is disabled",
    "proxy_only": "is only a proxy",
    "pending_setup": "is not set up yet",
    "setup": "is not set up yet",
    "needs_setup": "is not set up yet",
    "needs_tailscale_auth": "still has to be let into the overlay",
    "ssh_key_rejected": "rejects the SSH key",
    "stopped": "is stopped",
    "archived": "is archived",
    "suspended": "is suspended",
}
# Statuses that RingRift's software does not know, but that can only mean that the machine is gone. They exclude a host,
# too, because its address may belong to somebody else by now. Words such as `down` and `broken` don't.
GONE_STATUS = tuple(
    "decommissioned deleted removed gone sold returned deprovisioned scrapped disposed cancelled canceled".split()
)
# Three digits after a point may be thousands.
_AMOUNT = re.compile(r"(\d+(?:\.\d\d?)?|\.\d\d?)\s*(?:(tb?|tib)|(gb?|gib)|(mb?|mib))?\Z", re.IGNORECASE)
# No machine has more video memory. A larger number must be megabytes.
_MAX_GIGABYTES = 4096
_AROUND = " \t\n\u00a0\u200b,;\"'`\u201c\u201d\u2018\u2019<>"
_SCHEME = re.compile(r"(ssh|tcp|https?)://([^/]*).*", re.IGNORECASE)


class Kind(t.NamedTuple):
    """What a key accepts."""

    expected: str
    # The value that people mean by a text, which is neither empty nor null. Raises ValueError if that is not clear.
    meant: t.Callable[[str, Node], Scalar]


def _text(text: str, node: Node) -> str:
    if node.tag == "bool":
        raise ValueError(f"expected text, found {described(node)}; put it in quotes if it is meant as text")
    return text


def _word(text: str, node: Node) -> str | None:
    bare = _text(text, node).strip(_AROUND)
    # `<user>` is a placeholder.
    return text if text.startswith("<") else None if bare.lower() in _switch.NONE else bare


def _gpu(text: str, _node: Node) -> str:
    # Also `gpu: no`, which YAML reads as a boolean.
    return text


def _port(text: str, _node: Node) -> int | None:
    if _switch.means_none(text):
        return None
    found = re.match(r"0*(\d{1,5})(\.0)?\Z", _names.bare(text), re.ASCII)
    if not found or not 0 < int(found.group(1)) < 65536:
        raise ValueError
    return int(found.group(1))


def _gigabytes(text: str, node: Node) -> int | float | None:
    """The gigabytes of an amount such as 96, 96G or 81920 MiB."""
    if _switch.means_none(text):
        return None
    if node.tag == "float":
        return float(node.data)
    found = _AMOUNT.match(_names.bare(text))
    if not found:
        raise ValueError
    number = float(found.group(1)) * (1024 if found.group(2) else 1) / (1024 if found.group(4) else 1)
    if number > _MAX_GIGABYTES:
        number /= 1024
    if number > _MAX_GIGABYTES:
        raise ValueError
    return int(number) if number.is_integer() else round(number, 1)


def _flag(text: str, _node: Node) -> bool:
    # `p2p_enabled: none` could mean true or false.
    switch = _switch.meant(text)
    if switch is None:
        raise ValueError
    return switch


def _flag_or_reason(text: str, node: Node) -> bool | str | None:
    if _switch.means_none(text):
        return None
    switch = _switch.meant(text)
    if switch is None and node.tag != "str":
        raise ValueError
    return text if switch is None else switch


def _address(text: str, node: Node, host_only: bool) -> str:
    """`[user@]host[:port]`, or only the host, from text copied from a browser, a terminal or a network's settings."""
    command = pasted(_text(text, node))
    if not command:
        return text
    scheme = _SCHEME.match(command.target)
    user, host, port = addresses.split(scheme.group(2) if scheme else command.target)
    ports = {int(item) for item in (command.port, port) if item is not None}
    # `gpu 22` may be the host gpu-22.
    unclear = command.port_follows and "." not in host
    if unclear or len(ports) > 1 or not all(0 < item < 65536 for item in ports):
        return text
    port = ports.pop() if ports else None
    host = _without_prefix_length(host)
    if addresses.is_number(host.rstrip(".")):
        host = host.rstrip(".")
    elif addresses.kind(text.strip()) == addresses.PLACEHOLDER:
        return text
    # Another port than RingRift's own belongs in a key of its own. A web port is not for SSH.
    other = port and (port != 8770 if host_only else bool(scheme and scheme.group(1).lower().startswith("http")))
    if addresses.kind(host) in (addresses.INVALID, addresses.PLACEHOLDER) or other:
        return text
    if host_only:
        return host
    return (f"{user}@" if user else "") + (addresses.join_host_port(host, port) if port else host)


def pasted(text: str) -> _ssh_command.SshCommand | None:
    """The SSH command that a text is, or a part of one. None if it is something else."""
    return _ssh_command.parse(_names.ordinary(text).strip(_AROUND))


def ignored_ssh_options(value: object) -> tuple[str, ...]:
    """Return the options that are not applied, if the value is an SSH command."""
    command = pasted(value) if isinstance(value, str) else None
    return command.ignored_options if command else ()


def _without_prefix_length(host: str) -> str:
    """`192.0.2.5` for `192.0.2.5/24`. A whole network, such as `192.0.2.0/24`, stays as it is."""
    with contextlib.suppress(ValueError):
        own = ipaddress.ip_interface(host if "/" in host else "")
        if own.network.num_addresses == 1 or own.ip != own.network.network_address:
            return str(own.ip)
    return host


TEXT = Kind("text", _text)
# A user or a path, which has no quotes or commas around it.
WORD = Kind("text", _word)
# `host`, and `[user@]host[:port]`.
HOST = Kind("text", functools.partial(_address, host_only=True))
SSH_TARGET = Kind("text", functools.partial(_address, host_only=False))
PORT = Kind("a port, a number from 1 to 65535", _port)
FLAG = Kind("true or false", _flag)
RELAY_KEYS: t.Final = ("relay_primary", "relay_secondary", "relay_tertiary", "relay_quaternary")
KINDS = {
    **dict.fromkeys(("tailscale_ip", "p2p_public_host"), HOST),
    "ssh_host": SSH_TARGET,
    **dict.fromkeys("ssh_user ssh_key ringrift_path".split(), WORD),
    **dict.fromkeys("ssh_proxy role status venv_activate provider".split(), TEXT),
    **dict.fromkeys(RELAY_KEYS, TEXT),
    **dict.fromkeys("p2p_enabled enabled p2p_voter p2p_voter_lost selfplay_enabled training_enabled".split(), FLAG),
    **dict.fromkeys("is_container is_ephemeral nat_blocked force_relay_mode relay_capable".split(), FLAG),
    "needs_userspace_tailscale": FLAG,
    **dict.fromkeys(("ssh_port", "p2p_port", "p2p_public_port"), PORT),
    "gpu": Kind("text", _gpu),
    "gpu_vram_gb": Kind("a number of gigabytes", _gigabytes),
    "p2p_maintenance": Kind("true, false, or a text with the reason", _flag_or_reason),
}


def read(kind: Kind, node: Node) -> Scalar:
    """The value that people mean. Raises ValueError if that is not clear.

    It depends on the text: YAML reads 02222 as an octal number and 22:22 as a number to the base of sixty.
    """
    if kind in (HOST, SSH_TARGET) and len(node.items) == 1 and addresses.is_number(node.items[0].text):
        # The brackets around an IPv6 address make a list of it.
        node = node.items[0]
    text = node.text.strip(" \t\n")
    try:
        if isinstance(node.data, (dict, list)):
            raise ValueError
        return None if node.tag == "null" or not text else kind.meant(text, node)
    except ValueError as exc:
        raise ValueError(str(exc) or f"expected {kind.expected}, found {described(node)}") from None


def is_misread(kind: Kind, node: Node, meant: Scalar) -> bool:
    """Whether RingRift's software reads something else than what is meant."""
    if isinstance(meant, bool):
        # It reads any quoted word as true.
        return node.tag != "bool"
    if meant is None:
        # Where no text is expected, it reads an empty one as false.
        return node.tag != "null" and (node.text != "" or kind.expected != "text")
    # 80.0 is also a number of gigabytes, but 22.0 is no port.
    return node.text.strip(" \t\n") != str(meant) and (kind == PORT or node.data != meant)


def fault(key: str, value: object) -> str | None:
    """Why a key of an entry can't be set to this value. None if it can, or if the key is unknown."""
    if key not in KINDS:
        return None
    try:
        node = t.cast(Node, _yaml_lines.load(_hosts_edit.render(value)).node)
        meant = read(KINDS[key], node)
    except (ValueError, _yaml_lines.YamlError) as exc:
        return str(exc)
    if not is_misread(KINDS[key], node, meant):
        return None
    if isinstance(meant, bool):
        return "expected true or false without quotes (the cluster's software reads any quoted word as true)"
    return f"expected {KINDS[key].expected}, found {described(node)}" if meant is None else None


def shown(value: object) -> str:
    """The value as it is written in the file, without quotes."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return ", ".join(map(str, value)) if isinstance(value, list) else "none" if value is None else str(value)


def described(node: Node) -> str:
    """The value in words, for messages about a wrong type."""
    if node.tag in ("null", "map", "seq"):
        return {"null": "nothing", "map": "a mapping", "seq": "a list"}[node.tag]
    if node.tag == "bool":
        return f"the boolean {shown(node.data)}"
    text = repr(node.text) if isinstance(node.data, str) else node.text
    return text if len(text) < 60 else text[:57] + "..."
