# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format text for messages, and make text from nodes safe for a terminal, a log or a Markdown table.

All functions are pure.
"""

from __future__ import annotations

import html
import math
import re
import typing as t

_LINE_BREAKS = frozenset("\n\r\v\f\x1c\x1d\x1e\x1f\x85\u2028\u2029")
# Characters that may not be printable.
_SUSPECT_IN_LINE = re.compile(r"[^\t -~]")
_SUSPECT = re.compile(r"[^\n\t -~]")
_SUSPECT_EXCEPT_COLOURS = re.compile(rf"(?!\x1b\[[0-9;]*m){_SUSPECT.pattern}")
# Spans with a backslash are treated as text, because a table would read one before `|` as an escape.
_CODE_SPAN = re.compile(r"(?<!`)(`[^`\\]+`)(?!`)")


def _escape(match: re.Match[str]) -> str:
    character = match.group()
    if character.isprintable() or (character.isspace() and character not in _LINE_BREAKS):
        return character
    code = ord(character)
    return f"\\x{code:02x}" if code < 0x100 else f"\\u{code:04x}"


def printable(text: str, *, lines: bool = True, colours: bool = False) -> str:
    """Escape unprintable characters (as `\\x1b`): control characters, text direction marks and surrogates.

    Tabs are always kept. `lines` keeps newlines, and `colours` keeps the terminal's colour codes.
    """
    # The shortcut is much faster for a part of a model. A subclass must lose Ansible's mark of trust below.
    if type(text) is str and text.isprintable():
        return text
    pattern = _SUSPECT_EXCEPT_COLOURS if colours else _SUSPECT if lines else _SUSPECT_IN_LINE
    return pattern.sub(_escape, text)


def one_line(text: object) -> str:
    """Return the text as a single line that is safe to print."""
    return " ".join(printable(str(text)).split())


def sanitize(data: object) -> t.Any:
    """Apply `printable` to every string in `data`. Numbers that JSON lacks, such as NaN, become None."""
    if isinstance(data, str):
        return printable(data)
    if isinstance(data, t.Mapping):
        return {printable(str(key)): sanitize(value) for key, value in data.items()}
    if isinstance(data, (list, tuple, set, frozenset)):
        return [sanitize(value) for value in data]
    if isinstance(data, float) and not math.isfinite(data):
        return None
    return data if data is None or isinstance(data, (bool, int, float)) else printable(str(data))


def markdown_cell(text: object) -> str:
    """Return the text as a cell of a Markdown table, with HTML, links and column separators escaped.

    Markdown does not decode entities in a code span, so a command in backticks keeps its characters.
    """
    parts = _CODE_SPAN.split(one_line(text))
    for number, part in enumerate(parts):
        if number % 2:
            parts[number] = part.replace("|", "\\|")
        else:
            parts[number] = re.sub(r"([\\|\[`])", r"\\\1", html.escape(part, quote=False))
    return "".join(parts)


def join_names(items: t.Sequence[str], limit: int = 6) -> str:
    """Join names, and abbreviate a long list as `a, b and 3 more`."""
    if len(items) <= limit:
        return ", ".join(items)
    return f"{', '.join(items[: limit - 1])} and {len(items) - limit + 1} more"


def natural_key(name: str) -> list[tuple[str, int]]:
    """Return a key that sorts `gpu-2` before `gpu-11`."""
    return [(text, int(number or -1)) for text, number in re.findall(r"(\D*)(\d{0,18})", name)]


def compact_names(names: t.Iterable[str]) -> str:
    """List all names as a shell would expand them, such as `cpu1, gpu-{2,5,11}, vast-{1..8}`."""
    numbers: dict[str, list[str]] = {}
    for name in sorted(set(names), key=natural_key):
        prefix = name.rstrip("0123456789")
        numbers.setdefault(prefix, []).append(name[len(prefix) :])
    parts = []
    for prefix, suffixes in numbers.items():
        if len(suffixes) == 1 or "" in suffixes:
            parts += [prefix + suffix for suffix in suffixes]
        elif len(suffixes) > 2 and suffixes == [str(int(suffixes[0][:18]) + step) for step in range(len(suffixes))]:
            parts.append(f"{prefix}{{{suffixes[0]}..{suffixes[-1]}}}")
        else:
            # Each part fits into one line.
            chunks = [suffixes[start : start + 5] for start in range(0, len(suffixes), 5)]
            parts += [f"{prefix}{{{','.join(chunk)}}}" if chunk[1:] else prefix + chunk[0] for chunk in chunks]
    return one_line(", ".join(parts))


def pluralize(number: int, word: str) -> str:
    """Format a count as `1 node` or `2 nodes`."""
    return f"{number} {word}" if number == 1 else f"{number} {word}s"


def format_duration(seconds: float) -> str:
    """Format a duration as `14 s`, `3 min` or `2 h 5 min`."""
    if seconds < 100:
        return f"{max(0.0, seconds):.0f} s"
    minutes = round(seconds / 60)
    return f"{minutes} min" if minutes < 100 else f"{minutes // 60} h {minutes % 60} min".removesuffix(" 0 min")
