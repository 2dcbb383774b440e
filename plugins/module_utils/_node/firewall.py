# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manages the firewall of `orchestrator_firewall`: an nftables table that exists while the orchestrator runs.

The orchestrator's unit loads the rules before each start and removes them after each stop. New rules are on trial: they
expire unless the controller can open a new connection and then makes them permanent.
"""

from __future__ import annotations

import contextlib
import errno
import json
import os
import re
import typing as t

from . import command, files

RULES_FILE = "/etc/ringrift/firewall.nft"
MEMBERS_FILE = "/etc/ringrift/firewall-members.nft"
# The rules include this file, which starts another trial whenever they are loaded. Confirming them empties it.
TRIAL_FILE = "/etc/ringrift/ringrift-p2p-trial.nft"
# nft only accepts a missing file if its name is a pattern.
TRIAL_PATTERN = "/etc/ringrift/ringrift-p2p-trial.nf[t]"
NFT = "/usr/sbin/nft"
TABLE = "inet ringrift_p2p"
# The rules apply while this set contains an element. The element can have a timeout.
ACTIVATION_SET = "armed"
TRIAL_SECONDS = 1800
_NFT_TIMEOUT = 3.0


def is_active() -> bool | None:
    """Return whether the rules are active, or None if nftables is not installed. Raises OSError and TimeoutError."""
    if not os.access(NFT, os.X_OK):
        return None
    return "elements" in (_list_activation_set() or "")


def default_drop_chains() -> list[str]:
    """Return the input chains whose policy is to drop, such as ufw's `ip filter INPUT`.

    Raises OSError and TimeoutError.
    """
    if not os.access(NFT, os.X_OK):
        return []
    objects = json.loads(command.run([NFT, "-j", "list", "chains"], _NFT_TIMEOUT).output or "{}").get("nftables") or []
    chains = [entry["chain"] for entry in objects if "chain" in entry]
    return [
        f"{chain['family']} {chain['table']} {chain['name']}"
        for chain in chains
        if (chain.get("hook"), chain.get("policy")) == ("input", "drop")
    ]


def _list_activation_set() -> str | None:
    """Return what nft lists for the activation set, or None if the rules are not loaded."""
    if not os.access(NFT, os.X_OK):
        return None
    result = command.run([NFT, "list", "set", *TABLE.split(), ACTIVATION_SET], _NFT_TIMEOUT)
    return result.output if result.status == 0 else None


def activate(seconds: int | None = None) -> None:
    """Activate the loaded rules for `seconds`, or permanently. Raises OSError and TimeoutError.

    It is an error if the rules file exists but systemd has not loaded it, because the ports are then open to everyone.
    """
    if not os.access(NFT, os.X_OK):
        return
    element = f"tcp timeout {seconds}s" if seconds else "tcp"
    error = _run_nft(f"flush set {TABLE} {ACTIVATION_SET}; add element {TABLE} {ACTIVATION_SET} {{ {element} }}")
    if not os.path.exists(RULES_FILE):
        return
    if error:
        raise OSError(errno.ENOENT, error)
    if not seconds:
        files.write(TRIAL_FILE, b"")


def apply_changed_files(paths: t.Collection[str]) -> str | None:
    """Update the loaded table after the files in `paths` were written or removed. Return an error message, or None.

    New members are allowed immediately. All other changes wait for the next start, so that nobody is cut off; until
    then they are only checked with this node's nft. Raises OSError and TimeoutError.
    """
    if not {RULES_FILE, MEMBERS_FILE}.intersection(paths):
        return None
    if os.path.exists(RULES_FILE):
        # The trial is set up before the first start, because the run may not live to see that start.
        if RULES_FILE in paths and not (os.path.exists(TRIAL_FILE) or is_active()):
            # nft 1.1.3 crashes if the file that defines the set also flushes it and adds an element.
            files.write(TRIAL_FILE, f"redefine activation = {{ tcp timeout {TRIAL_SECONDS}s }}\n".encode())
        return _run_nft("--check", "-f", RULES_FILE) or (None if _list_activation_set() is None else _allow_members())
    with contextlib.suppress(FileNotFoundError):
        os.unlink(TRIAL_FILE)
    return None if _list_activation_set() is None else _run_nft("delete", "table", *TABLE.split())


def _allow_members() -> str | None:
    """Add the addresses in the members file to the loaded rules. Return an error message, or None.

    Overlapping entries are merged first, because nft before 0.9.9 rejects a set that contains both a network and one of
    its addresses.
    """
    import ipaddress

    with open(MEMBERS_FILE, encoding="utf-8") as stream:
        members = _parse_networks(stream.read())
    commands = []
    for version in (4, 6):
        set_name = f"{TABLE} members{version}"
        loaded = _parse_networks(command.run([NFT, "list", "set", *set_name.split()], _NFT_TIMEOUT).output)
        merged = ipaddress.collapse_addresses(network for network in (*loaded, *members) if network.version == version)
        elements = ", ".join(map(str, merged))
        commands += [f"flush set {set_name}", *([f"add element {set_name} {{ {elements} }}"] if elements else [])]
    return _run_nft("-f", "-", stdin="\n".join(commands))


def _parse_networks(text: str) -> list[t.Any]:
    """Return all networks, addresses and address ranges in a text in nft's syntax, as networks."""
    import ipaddress

    networks: list[t.Any] = []
    for token in re.split(r"[\s,{}]+", text):
        first, _dash, last = token.partition("-")
        with contextlib.suppress(ValueError):
            if last:
                bounds = ipaddress.ip_address(first), ipaddress.ip_address(last)
                networks += ipaddress.summarize_address_range(*bounds)
            else:
                networks.append(ipaddress.ip_network(token))
    return networks


def _run_nft(*arguments: str, stdin: str | None = None) -> str | None:
    """Run nft. Return an error message if it fails, otherwise None."""
    result = command.run([NFT, *arguments], _NFT_TIMEOUT, input_text=stdin)
    return None if result.status == 0 else f"nft {' '.join(arguments)}: {(result.errors or result.output).strip()}"
