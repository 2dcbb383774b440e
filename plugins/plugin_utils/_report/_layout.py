# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lay out text for a terminal: a label column, and text that wraps instead of being cut off. Pure.

A width of None means that the output is a log, in which each paragraph stays on one line.
"""

import re
import typing as t

# The width of the label column, including the space after the label.
INDENT = 9
# Longer lines are hard to read, even on a wide terminal.
MAX_WIDTH = 120
MIN_WIDTH = 40
# A log aligns its right-hand column as a terminal of this width would.
LOG_WIDTH = 80
# A word, or a command in backticks with the punctuation around it.
_WORD = re.compile(r"[^\s`]*`[^`]*`\S*|\S+")


def columns(width: int | None) -> int:
    """Return the number of columns to use."""
    return LOG_WIDTH if width is None else max(MIN_WIDTH, min(width, MAX_WIDTH))


def wrap(text: str, room: int) -> list[str]:
    """Split text into lines of `room` characters. Paths and quoted commands stay whole, so they can be copied."""
    lines: list[str] = []
    for word in _WORD.findall(text):
        if lines and len(lines[-1]) + 1 + len(word) <= room:
            lines[-1] += f" {word}"
        else:
            lines.append(word)
    return lines or [""]


def paragraphs(texts: t.Iterable[str], width: int | None) -> list[str]:
    """Wrap texts that use the full width."""
    return list(texts) if width is None else [line for text in texts for line in wrap(text, columns(width))]


def labelled(label: str, texts: t.Iterable[str], width: int | None) -> list[str]:
    """Wrap texts next to the label column, with the label on the first line."""
    lines: list[str] = []
    for text in texts:
        lines += [text] if width is None else wrap(text, columns(width) - INDENT)
    return [f"{'' if number else label:<{INDENT - 1}} {line}" for number, line in enumerate(lines)]


def command(text: str) -> str:
    """Indent a command. It is never wrapped, so that it can be copied as one line."""
    return " " * INDENT + text


def rewrap(lines: t.Iterable[str], width: int | None) -> list[str]:
    """Wrap lines that already have a label column. Other lines use the full width."""
    wrapped = []
    for line in lines:
        if line[INDENT - 1 : INDENT] == " " and line[INDENT : INDENT + 1].strip():
            wrapped += labelled(line[: INDENT - 1], [line[INDENT:]], width)
        else:
            wrapped += paragraphs([line], width)
    return wrapped
