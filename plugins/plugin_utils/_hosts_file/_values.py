# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Define the values that each key of a host's entry accepts, and parse the different ways in which people write them.

All functions are pure.
"""

import contextlib
import functools
import ipaddress
import re
import typing as t

from ...module_utils._node import address as addresses
from .._base import _booleans, _name_matching
from . import _hosts_edit, _ssh_command, _yaml_tree
from ._yaml_tree import Scalar, YamlNode

# The statuses that exclude a host from the cluster, with their meanings.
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
    "needs_tailscale_auth": "is waiting for its Tailscale login",
    "ssh_key_rejected": "rejects the SSH key",
    "stopped": "is stopped",
    "archived": "is archived",
    "suspended": "is suspended",
}
# Statuses that RingRift's orchestrator does not know, but that can only mean that the machine is gone. They also
# exclude a host, because its address may belong to someone else by now. Words such as `down` and `broken` don't.
GONE_STATUS = tuple(
    "decommissioned deleted removed gone sold returned deprovisioned scrapped disposed cancelled canceled".split()
)
# Three digits after a period are not accepted, because the period may be a thousands separator.
_AMOUNT = re.compile(r"(\d+(?:\.\d\d?)?|\.\d\d?)\s*(?:(tb?|tib)|(gb?|gib)|(mb?|mib))?\Z", re.IGNORECASE)
# No machine has more video memory. A larger number must be megabytes.
_MAX_GIGABYTES = 4096
_SURROUNDING_CHARACTERS = " \t\n\u00a0\u200b,;\"'`\u201c\u201d\u2018\u2019<>"
_SCHEME = re.compile(r"(ssh|tcp|https?)://([^/]*).*", re.IGNORECASE)


class ValueKind(t.NamedTuple):
    """The type of value that a key accepts."""

    expected: str
    # Parses a text that is neither empty nor null. Raises ValueError if it is ambiguous.
    parse: t.Callable[[str, YamlNode], Scalar]


def _text(text: str, node: YamlNode) -> str:
    if node.tag == "bool":
        raise ValueError(f"expected text, found {describe_value(node)}; put it in quotes if it is meant as text")
    return text


def _word(text: str, node: YamlNode) -> str | None:
    word = _text(text, node).strip(_SURROUNDING_CHARACTERS)
    # `<user>` is a placeholder.
    return text if text.startswith("<") else None if word.lower() in _booleans.NONE_WORDS else word


def _gpu(text: str, _node: YamlNode) -> str:
    # This also accepts `gpu: no`, which YAML reads as a boolean.
    return text


def _port(text: str, _node: YamlNode) -> int | None:
    if _booleans.means_none(text):
        return None
    match = re.match(r"0*(\d{1,5})(\.0)?\Z", _name_matching.strip_punctuation(text), re.ASCII)
    if not match or not 0 < int(match.group(1)) < 65536:
        raise ValueError
    return int(match.group(1))


def _gigabytes(text: str, node: YamlNode) -> int | float | None:
    """Convert an amount such as 96, 96G or 81920 MiB to gigabytes."""
    if _booleans.means_none(text):
        return None
    if node.tag == "float":
        return float(node.data)
    match = _AMOUNT.match(_name_matching.strip_punctuation(text))
    if not match:
        raise ValueError
    number = float(match.group(1)) * (1024 if match.group(2) else 1) / (1024 if match.group(4) else 1)
    if number > _MAX_GIGABYTES:
        number /= 1024
    if number > _MAX_GIGABYTES:
        raise ValueError
    return int(number) if number.is_integer() else round(number, 1)


def _flag(text: str, _node: YamlNode) -> bool:
    # `p2p_enabled: none` could mean true or false.
    switch = _booleans.parse_boolean(text)
    if switch is None:
        raise ValueError
    return switch


def _flag_or_reason(text: str, node: YamlNode) -> bool | str | None:
    if _booleans.means_none(text):
        return None
    switch = _booleans.parse_boolean(text)
    if switch is None and node.tag != "str":
        raise ValueError
    return text if switch is None else switch


def _address(text: str, node: YamlNode, host_only: bool) -> str:
    """Extract `[user@]host[:port]`, or only the host, from text copied from a browser, a terminal or a dialog."""
    command = parse_ssh_command(_text(text, node))
    if not command:
        return text
    scheme = _SCHEME.match(command.target)
    user, host, port = addresses.split_ssh_target(scheme.group(2) if scheme else command.target)
    ports = {int(number) for number in (command.port, port) if number is not None}
    # `gpu 22` may be the host gpu-22.
    is_ambiguous = command.port_follows and "." not in host
    if is_ambiguous or len(ports) > 1 or not all(0 < number < 65536 for number in ports):
        return text
    port = ports.pop() if ports else None
    host = _without_prefix_length(host)
    if addresses.is_ip_address(host.rstrip(".")):
        host = host.rstrip(".")
    elif addresses.kind(text.strip()) == addresses.PLACEHOLDER:
        return text
    # A port other than RingRift's default belongs in its own key. The port of an HTTP URL is not an SSH port.
    has_wrong_port = port and (
        port != 8770 if host_only else bool(scheme and scheme.group(1).lower().startswith("http"))
    )
    if addresses.kind(host) in (addresses.INVALID, addresses.PLACEHOLDER) or has_wrong_port:
        return text
    if host_only:
        return host
    return (f"{user}@" if user else "") + (addresses.join_host_port(host, port) if port else host)


def parse_ssh_command(text: str) -> _ssh_command.SshCommand | None:
    """Parse a text as an SSH command or a part of one. Return None if it is something else."""
    return _ssh_command.parse(_name_matching.normalize_unicode(text).strip(_SURROUNDING_CHARACTERS))


def ignored_ssh_options(value: object) -> tuple[str, ...]:
    """Return the options that are not applied, if the value is an SSH command."""
    command = parse_ssh_command(value) if isinstance(value, str) else None
    return command.ignored_options if command else ()


def _without_prefix_length(host: str) -> str:
    """Return `192.0.2.5` for `192.0.2.5/24`. A network address, such as `192.0.2.0/24`, is returned unchanged."""
    with contextlib.suppress(ValueError):
        interface = ipaddress.ip_interface(host if "/" in host else "")
        if interface.network.num_addresses == 1 or interface.ip != interface.network.network_address:
            return str(interface.ip)
    return host


TEXT = ValueKind("text", _text)
# A user or a path, which has no quotes or commas around it.
WORD = ValueKind("text", _word)
# `host`, and `[user@]host[:port]`.
HOST = ValueKind("text", functools.partial(_address, host_only=True))
SSH_TARGET = ValueKind("text", functools.partial(_address, host_only=False))
PORT = ValueKind("a port, a number from 1 to 65535", _port)
FLAG = ValueKind("true or false", _flag)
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
    "gpu": ValueKind("text", _gpu),
    "gpu_vram_gb": ValueKind("a number of gigabytes", _gigabytes),
    "p2p_maintenance": ValueKind("true, false, or a text with the reason", _flag_or_reason),
}


def read(kind: ValueKind, node: YamlNode) -> Scalar:
    """Return the intended value. Raises ValueError if it is ambiguous.

    The value is parsed from its text, because YAML reads 02222 as an octal number and 22:22 as a base-60 number.
    """
    if kind in (HOST, SSH_TARGET) and len(node.items) == 1 and addresses.is_ip_address(node.items[0].text):
        # YAML reads an IPv6 address in brackets as a list.
        node = node.items[0]
    text = node.text.strip(" \t\n")
    try:
        if isinstance(node.data, (dict, list)):
            raise ValueError
        return None if node.tag == "null" or not text else kind.parse(text, node)
    except ValueError as exc:
        raise ValueError(str(exc) or f"expected {kind.expected}, found {describe_value(node)}") from None


def is_misread(kind: ValueKind, node: YamlNode, intended: Scalar) -> bool:
    """Return whether RingRift's orchestrator would read something other than the intended value."""
    if isinstance(intended, bool):
        # It reads any quoted word as true.
        return node.tag != "bool"
    if intended is None:
        # Where no text is expected, it reads an empty one as false.
        return node.tag != "null" and (node.text != "" or kind.expected != "text")
    # 80.0 is a valid number of gigabytes, but 22.0 is not a valid port.
    return node.text.strip(" \t\n") != str(intended) and (kind == PORT or node.data != intended)


def validate_value(key: str, value: object) -> str | None:
    """Return why a key of an entry can't be set to this value. Return None if it can, or if the key is unknown."""
    if key not in KINDS:
        return None
    try:
        node = t.cast(YamlNode, _yaml_tree.load(_hosts_edit.render(value)).node)
        intended = read(KINDS[key], node)
    except (ValueError, _yaml_tree.YamlError) as exc:
        return str(exc)
    if not is_misread(KINDS[key], node, intended):
        return None
    if isinstance(intended, bool):
        return "expected true or false without quotes (the cluster's software reads any quoted word as true)"
    return f"expected {KINDS[key].expected}, found {describe_value(node)}" if intended is None else None


def format_value(value: object) -> str:
    """Format a value as it appears in the file, without quotes."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return ", ".join(map(str, value)) if isinstance(value, list) else "none" if value is None else str(value)


def describe_value(node: YamlNode) -> str:
    """Describe a value for a message about a wrong type."""
    if node.tag in ("null", "map", "seq"):
        return {"null": "nothing", "map": "a mapping", "seq": "a list"}[node.tag]
    if node.tag == "bool":
        return f"the boolean {format_value(node.data)}"
    text = repr(node.text) if isinstance(node.data, str) else node.text
    return text if len(text) < 60 else text[:57] + "..."


def is_retired(status: str | None) -> bool:
    """Return whether a status means that the machine has left the cluster for good."""
    return (status or "").lower() in ("retired", "terminated", "destroyed", "archived", *GONE_STATUS)


def is_off(status: str | None) -> bool:
    """Return whether a status says that the machine does not run, so that its provider may give its address away."""
    return is_retired(status) or (status or "").lower() in ("offline", "stopped", "suspended")
