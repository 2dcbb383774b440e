# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse an SSH command as providers show it for copying, such as `ssh root@host -p 2222 -i ~/.ssh/id`.

All functions are pure.
"""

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
    """The parts of an SSH command."""

    # `[user@]host[:port]`
    target: str
    port: str | None
    # The path of the private key.
    key: str | None
    # Whether the port is a separate word after the host, without `-p`.
    port_follows: bool
    # The options that are not applied, such as `-J` or `-o ProxyCommand`. Their values may be secret, and are left out.
    ignored_options: tuple[str, ...]


def parse(text: str) -> SshCommand | None:
    """Parse the command, or the part of it that was copied. Return None unless it has exactly one destination."""
    lexer = shlex.shlex(text, posix=True)
    lexer.whitespace_split, lexer.commenters, lexer.escape = True, "", ""
    try:
        words = list(lexer)
        options, operands = getopt.gnu_getopt(words[words[:1] == ["ssh"] :], _OPTIONS)
    except ValueError, getopt.GetoptError:
        return None
    applied, ignored = _split_options(options)
    ports = [port for port in (applied.get("-p"), *operands[1:]) if port is not None]
    if not 1 <= len(operands) <= 2 or len(set(ports)) > 1 or not all(port.isdecimal() for port in ports):
        return None
    user = f"{applied['-l']}@" if "-l" in applied and "@" not in operands[0] else ""
    return SshCommand(user + operands[0], next(iter(ports), None), applied.get("-i"), len(operands) > 1, ignored)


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
