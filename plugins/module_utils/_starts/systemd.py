# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses systemd unit files."""

from __future__ import annotations

import re
import typing as t

from .._node import secrets


class Directive(t.NamedTuple):
    """One `Key=value` line of a unit or a drop-in."""

    location: str
    line: int
    section: str
    key: str
    value: str


def parse_unit(text: str, location: str) -> list[Directive]:
    """Return the directives of a unit file or a drop-in, in order."""
    directives: list[Directive] = []
    section, pending, start = "", "", 0
    # Like systemd, ignore a byte order mark.
    for number, raw in enumerate(re.split(r"\r\n?|\n", text[text.startswith("\ufeff") :]), 1):
        stripped = raw.strip()
        # systemd also skips comments within a continued line.
        if stripped[:1] in ("#", ";"):
            continue
        if pending:
            stripped = pending + " " + stripped
        else:
            start = number
        if stripped.endswith("\\"):
            pending = stripped[:-1].rstrip()
            continue
        pending = ""
        if stripped.startswith("[") and stripped.endswith("]"):
            section = stripped[1:-1]
        elif "=" in stripped:
            key, _separator, value = stripped.partition("=")
            directives.append(Directive(location, start, section, key.strip(), value.strip()))
    return directives


def exec_commands(texts: t.Iterable[str]) -> list[tuple[str, str]]:
    """Return `(key, command)` for each `Exec…=` directive of a unit and its drop-ins.

    As in systemd, an empty directive clears the earlier ones with the same key.
    """
    exec_lines: list[tuple[str, str]] = []
    for text in texts:
        for directive in parse_unit(text, ""):
            if not directive.key.startswith("Exec"):
                continue
            if directive.value:
                exec_lines.append((directive.key, directive.value))
            else:
                exec_lines = [(key, command) for key, command in exec_lines if key != directive.key]
    return exec_lines


_NOT_SETTINGS = ("ExecStart=", "Environment", "PassEnvironment", "UnsetEnvironment", "SetCredential", "LoadCredential")


def unit_settings(directives: t.Iterable[Directive]) -> list[list[str]]:
    """Return `[section, key, value]` for each setting, except the start command, the environment and secrets.

    Empty assignments are kept, because they clear the values that are set before them.
    """
    return [
        [
            directive.section,
            directive.key,
            secrets.mask_text(directive.value) if directive.key.startswith("Exec") else directive.value,
        ]
        for directive in directives
        if not f"{directive.key}=".startswith(_NOT_SETTINGS)
    ]
