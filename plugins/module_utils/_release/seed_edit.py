# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inserts seeds at the front of the lists that `seed_literals` finds in Python source. The functions are pure.

Only the text between the brackets is rewritten: on one line if it was on one line, and otherwise with one entry per
line. Existing entries keep their quoting and their comments.
"""

from __future__ import annotations

import re
import typing as t

from .seed_literals import NEWLINE, ListSpan, SeedLiteral, SeedLiteralsError, decode, find, find_in
from .seeds import SEEDS_VARIABLE

_COMMENT = re.compile(r"[ \t\f]*#[^\r\n]*")
_SEED = re.compile(r"(?:[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\]):([0-9]{1,5})\Z")


class EditedSource(t.NamedTuple):
    """The edited source, with its literals before and after the edit."""

    source: bytes
    before: list[SeedLiteral]
    after: list[SeedLiteral]


def validate_seeds(seeds: t.Sequence[str]) -> list[str]:
    """Validate seeds, and return one message for each error."""
    errors = [] if seeds else ["seeds: give at least one; without seeds, the orchestrator finds no peers"]
    for index, seed in enumerate(seeds):
        match = _SEED.match(seed)
        if not match or not 0 < int(match.group(1)) < 65536:
            errors.append(f"seeds[{index}]: {seed!r} is not host:port")
        elif seed in seeds[:index]:
            errors.append(f"seeds[{index}]: {seed} is listed twice")
    return errors


def format_seed_lists(source: bytes) -> str:
    """Format the seed lists in a source file for a diff, one per line."""
    literals = find(source, SEEDS_VARIABLE)
    return "".join(f"{SEEDS_VARIABLE}: {', '.join(literal.entries)}\n" for literal in literals if literal.container)


def same_except_seeds(one: bytes, other: bytes) -> bool:
    """Return whether two sources differ only in their seed lists. The result is False if one is not valid Python."""

    def without_lists(source: bytes) -> str:
        text = decode(source)[0]
        for literal in reversed(find_in(text, SEEDS_VARIABLE)):
            if literal.container:
                text = text[: literal.container.start] + text[literal.container.end :]
        return text.strip()

    try:
        return without_lists(one) == without_lists(other)
    except SeedLiteralsError:
        return False


def with_seeds(entries: t.Sequence[str], seeds: t.Sequence[str]) -> list[str]:
    """Return the desired list: the seeds, followed by the other entries."""
    return [*seeds, *(entry for entry in entries if entry not in seeds)]


def edit(source: bytes, seeds: t.Sequence[str], variable: str = SEEDS_VARIABLE) -> EditedSource:
    """Put `seeds` first in every editable list of `variable`.

    `seeds` must have passed `validate_seeds`. Raises SeedLiteralsError.
    """
    text, encoding = decode(source)
    before = find_in(text, variable)
    edited = text
    for literal in sorted(
        before, key=lambda original: original.container.start if original.container else 0, reverse=True
    ):
        container = literal.container
        if container is not None and literal.entries != with_seeds(literal.entries, seeds):
            edited = edited[: container.start] + _new_content(text, container, seeds) + edited[container.end :]
    after = find_in(edited, variable)
    # The result is parsed again, so that a wrong edit is never written.
    expected = [
        (original.refusal, with_seeds(original.entries, seeds) if original.container else []) for original in before
    ]
    if [(literal.refusal, literal.entries) for literal in after] != expected:
        lines = ", ".join(str(literal.line) for literal in before if literal.container)
        raise SeedLiteralsError(f"line {lines}: its layout can't be edited safely; put each entry on its own line")
    return EditedSource(edited.encode(encoding), before, after)


def _new_content(text: str, container: ListSpan, seeds: t.Sequence[str]) -> str:
    """Return the new text between the brackets. Comments are kept even if their entry is removed."""
    items = container.items
    others = [item for item in items if item.value not in seeds]
    original_text = {item.value: text[item.start : item.end] for item in reversed(items)}
    quote = "'" if items and text[items[0].end - 1] == "'" else '"'
    entries = [original_text.get(seed, quote + seed + quote) for seed in seeds]
    newline = NEWLINE.search(text, container.start, container.end)
    if newline is None:
        entries += [text[item.start : item.end] for item in others]
        return ", ".join(entries) + ("," if container.is_tuple and len(entries) == 1 else "")

    # The text between two entries contains the trailing comment of the first, and the comment lines above the second.
    trailing_comments, leading_comments = [], []
    starts = [container.start, *(item.end for item in items)]
    for start, end in zip(starts, [*(item.start for item in items), container.end]):
        first_end = NEWLINE.search(text, start, end)
        line_end = first_end.start() if first_end else end
        trailing_comments.append("".join(_COMMENT.findall(text[start:line_end])))
        leading_comments.append([comment.strip() for comment in _COMMENT.findall(text[line_end:end])])
    comments = {
        item.value: comment
        for item, comment in zip(reversed(items), reversed(trailing_comments))
        if comment and item.value in seeds
    }
    lines = [f"{entry},{comments.get(seed, '')}" for seed, entry in zip(seeds, entries)]
    for item, comment, comment_lines in zip(items, trailing_comments[1:], leading_comments):
        lines += comment_lines
        if item in others:
            lines.append(f"{text[item.start : item.end]},{comment}")
        elif comment != comments.get(item.value, ""):
            lines.append(comment.strip())
    lines += leading_comments[-1]
    inner, outer = _indentation(text, container)
    return newline.group().join([trailing_comments[0], *(inner + line for line in lines), outer])


def _indentation(text: str, container: ListSpan) -> tuple[str, str]:
    """Return the indentation of the entries and that of the closing bracket."""
    outer = _indentation_at(text, container.start)
    first = next((item.start for item in container.items if NEWLINE.search(text, container.start, item.start)), None)
    inner = outer + ("\t" if outer.endswith("\t") else "    ") if first is None else _indentation_at(text, first)
    return inner, outer


def _indentation_at(text: str, position: int) -> str:
    """Return the indentation of the line that contains a position."""
    line = NEWLINE.split(text[:position])[-1]
    return line[: len(line) - len(line.lstrip(" \t\f"))]
