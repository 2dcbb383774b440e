# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edits text files that the collection does not own. Disabled lines stay in the file. The functions are pure."""

from __future__ import annotations

import re
import typing as t

from .._starts.on_start_edit import DISABLED_MARKER, with_block_at_end
from .entries import FileEntry

# The first release has disabled lines of scripts with this marker.
NO_OP_MARKER = f": {DISABLED_MARKER}"


def apply_edit(text: str, entry: FileEntry) -> str:
    """Apply an entry that has `at_end` or `disable_lines`, and return the new text."""
    at_end = entry.get("at_end")
    return with_block_at_end(text, at_end) if at_end else disable_lines(text, entry.get("disable_lines") or ())


def disable_lines(text: str, patterns: t.Iterable[str]) -> str:
    """Prefix each line that matches one of `patterns` with a marker. Applying this twice changes nothing.

    A line that ends in a backslash is treated as one line with the next.
    """
    expressions = [re.compile(pattern) for pattern in patterns]
    result: list[str] = []
    continued_lines: list[str] = []
    # `splitlines` would also split at other characters. Each line keeps its own line ending.
    for line in re.findall(r"[^\n]*\n|[^\n]+\Z", text):
        continued_lines.append(line)
        if not line.rstrip("\r\n").endswith("\\") or line.lstrip().startswith("#"):
            result += _disable_if_matching(continued_lines, expressions)
            continued_lines = []
    result += _disable_if_matching(continued_lines, expressions)
    return "".join(result)


def _disable_if_matching(continued_lines: list[str], expressions: t.Iterable[re.Pattern[str]]) -> list[str]:
    joined = " ".join(line.rstrip("\r\n").rstrip("\\") for line in continued_lines)
    if joined.lstrip().startswith(("#", NO_OP_MARKER)) or not any(
        expression.search(joined) for expression in expressions
    ):
        return continued_lines
    return [f"{line[: len(line) - len(line.lstrip())]}{DISABLED_MARKER}{line.lstrip()}" for line in continued_lines]
