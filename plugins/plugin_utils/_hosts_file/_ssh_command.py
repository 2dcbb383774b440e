# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the command that a provider shows for copying, such as `ssh root@host -p 2222 -i ~/.ssh/id`. Pure."""

from __future__ import annotations

import getopt
import re
import shlex
import typing as t

# All options of OpenSSH's client, in the notation of getopt.
_OPTIONS = "1246AaCfGgKkMNnqsTtVvXxYyB:b:c:D:E:e:F:I:i:J:L:l:m:O:o:P:p:Q:R:S:W:w:"
# These don't affect how a connection is made, so nothing is lost without them.
_HARMLESS = frozenset(("-L", "-4", "-6", "-A", "-C", "-N", "-T", "-q", "-t", "-v"))
# Settings of `-o` that mean the same as an option that is applied.
_APPLIED_SETTINGS = {"port": "-p", "user": "-l", "identityfile": "-i"}


class SshCommand(t.NamedTuple):
    # `[user@]host[:port]`
    target: str
    port: str | None
    # The path of the private key.
    key: str | None
    # The port is only a word after the host.
    port_follows: bool
    # The options that are not applied, such as `-J` or `-o ProxyCommand`. Their values may be secret, and are left out.
    ignored_options: tuple[str, ...]


def parse(text: str) -> SshCommand | None:
    """Parse the command, or the part of it that somebody copied. Return None if it does not name one destination."""
    lexer = shlex.shlex(text, posix=True)
    lexer.whitespace_split, lexer.commenters, lexer.escape = True, "", ""
    try:
        words = list(lexer)
        options, others = getopt.gnu_getopt(words[words[:1] == ["ssh"] :], _OPTIONS)
    except (ValueError, getopt.GetoptError):
        return None
    applied, ignored = _split_options(options)
    ports = [item for item in (applied.get("-p"), *others[1:]) if item is not None]
    if not 1 <= len(others) <= 2 or len(set(ports)) > 1 or not all(item.isdecimal() for item in ports):
        return None
    user = f"{applied['-l']}@" if "-l" in applied and "@" not in others[0] else ""
    return SshCommand(user + others[0], next(iter(ports), None), applied.get("-i"), len(others) > 1, ignored)


def _split_options(options: t.Iterable[tuple[str, str]]) -> tuple[dict[str, str], tuple[str, ...]]:
    """Return the values of the options that are applied, and the names of those that are ignored."""
    applied: dict[str, str] = {}
    ignored: list[str] = []
    for option, value in options:
        if option == "-o":
            setting, setting_value = [*re.split(r"\s*=\s*|\s+", value.strip(), maxsplit=1), ""][:2]
            option, value = _APPLIED_SETTINGS.get(setting.lower(), f"-o {setting}"), setting_value
        if option in _APPLIED_SETTINGS.values():
            applied[option] = value
        elif option not in _HARMLESS:
            ignored.append(option)
    return applied, tuple(dict.fromkeys(ignored))
