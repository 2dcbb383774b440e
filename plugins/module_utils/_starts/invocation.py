# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the options of an orchestrator's command line, and the addresses in them."""

from __future__ import annotations

import re
import typing as t

from .._ringrift.launch import UPDATE_VARIABLE

DEFAULT_PORT = 8770


class OrchestratorOptions(t.TypedDict):
    """The options of an orchestrator's command line that the collection uses."""

    node_id: str | None
    host: str | None
    port: int | None
    # Each peer is `host:port`.
    peers: list[str]
    ringrift_path: str | None
    auth_token: str | None


def parse_options(arguments: t.Sequence[str]) -> OrchestratorOptions:
    """Parse the options that the collection uses. As in argparse, the last occurrence of an option wins."""
    values = dict.fromkeys(("--node-id", "--host", "--port", "--peers", "--ringrift-path", "--auth-token"), "")
    remaining = iter(arguments)
    for argument in remaining:
        name, separator, value = argument.partition("=")
        if name in values:
            values[name] = value if separator else next(remaining, "")
    # A value that only a shell could expand counts as unknown.
    values = {name: "" if "$" in value or "`" in value else value for name, value in values.items()}
    return {
        "node_id": values["--node-id"] or None,
        "host": values["--host"] or None,
        "port": int(values["--port"]) if values["--port"].isdigit() else None,
        "peers": split_addresses(values["--peers"]),
        "ringrift_path": values["--ringrift-path"] or None,
        "auth_token": values["--auth-token"] or None,
    }


def split_addresses(text: str) -> list[str]:
    """Split a list of addresses at whitespace and commas, and remove duplicates."""
    return list(dict.fromkeys(address for address in re.split(r"[,\s]+", text) if address))


def normalize_address(text: str) -> str:
    """Convert `host`, `host:port` or `http(s)://host[:port]/…` to `host:port`. IPv6 addresses are put in brackets."""
    scheme, separator, rest = text.strip().rpartition("://")
    port = {"http": 80, "https": 443}.get(scheme.lower(), DEFAULT_PORT)
    rest = rest.partition("/")[0] if separator else rest
    if rest.count(":") > 1 and not rest.startswith("["):
        return f"[{rest}]:{port}"
    host, bracket, tail = rest.rpartition("]")
    name, _colon, explicit_port = tail.partition(":")
    return f"{host}{bracket}{name}:{explicit_port or port}"


_UPDATE = re.compile(r"\bgit\b[^|;&\n]*\b(pull|reset\s+--hard|checkout\s+(-f|--force)|merge\s+--ff-only|rebase)\b")


def updates_source(text: str) -> bool:
    """Return whether a command updates a git checkout, such as `git pull` or `git reset --hard`."""
    return bool(_UPDATE.search(text))


def tests_update_switch(text: str) -> bool:
    """Return whether a script or unit reads RingRift's switch for updates, so that it only updates if that is on."""
    return bool(re.search(rf"^[^#\n]*\$\{{?{UPDATE_VARIABLE}\b", text, re.MULTILINE))
