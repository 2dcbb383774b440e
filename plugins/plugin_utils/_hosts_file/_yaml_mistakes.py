# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize common mistakes in a file that is not valid YAML.

The parser only reports where it gave up, which is often several lines after the mistake. All functions are pure.
"""

import re
import typing as t

_MERGE_MARK = re.compile(r"(<<<<<<<|=======|>>>>>>>)( |$)")
_KEY = r"[^\W\d][\w.@~-]*"
_ITEM = r"\s*(?:- +)*"
_KEY_LINE = re.compile(rf"{_ITEM}{_KEY}:(\s|$)")
_OPENING_QUOTE = re.compile(rf"{_ITEM}(?:{_KEY}:\s+)?([\"'])")
_QUOTED_TEXT = {'"': re.compile(r'"(?:[^"\\]|\\.)*"(.*)'), "'": re.compile(r"'(?:[^']|'')*'(.*)")}
_LIKE_SPACE = re.compile("[ \t]*[\u00a0\u2000-\u200b\u202f\u3000\ufeff]")
# Nothing, or a comment.
_END_OF_LINE = re.compile(r"\s*(\s#.*)?$")
# The pattern of each mistake, and its message. The first match is used.
_COMMON_MISTAKES = (
    (re.compile(r"[^#]*(\t)"), "a tab is only allowed in quotes and comments; replace each other one by a space"),
    (
        re.compile(r".*(&(?:nbsp|quot|amp|lt|gt);|<br ?/?>)"),
        "{} comes from a web page; copy the text without formatting",
    ),
    (re.compile(rf"{_ITEM}({_KEY}) *\uff1a"), "the colon after {} is a wide character; write an ordinary one"),
    (
        re.compile(rf"{_ITEM}({_KEY}):[ \t]*[^\S \t\r\n]"),
        "the character after the colon of {} only looks like a space; replace it by a space",
    ),
    (re.compile(rf"{_ITEM}({_KEY}):\s+\[[^\]]*\]:"), "the value of {} begins with a bracket; put it in quotes"),
    (re.compile(rf"{_ITEM}({_KEY}):(?=[^\s/])"), "a space is missing after the colon of {}"),
    (re.compile(r"\s*(-)(?=[^\s-])"), "a space is missing after the {}"),
    (
        re.compile(rf"{_ITEM}({_KEY}):\s+[^\s\"'\[{{|>#&][^#]*:(?:\s|$)"),
        "the value of {} contains a colon; put it in quotes",
    ),
    (
        re.compile(rf"{_ITEM}({_KEY}):\s+(?:[@`%*&!|>]|[-?](?:\s|$))"),
        "the value of {} starts with a character that is special in YAML; put it in quotes",
    ),
    (re.compile(r".*[\[{{,]\s*(,)"), "there is nothing before a {}; remove it"),
    (re.compile(rf"\s*({_KEY})(?:\s+[^\s#:][^:]*)?$"), "a colon is missing after {}"),
    (
        re.compile(r"\s*([^\s\w\"'#\[\]{},&*!.-]\S*|--\s)"),
        "{} begins neither a key nor a comment; remove it, or write # before it",
    ),
)


def find(lines: t.Sequence[str], line: int, bracket_line: int | None) -> tuple[int, str] | None:
    """Return the line of the mistake and how to correct it, or None if it is not a common one. Lines start at 1.

    `line` is where the parser gave up. If it was inside brackets, `bracket_line` is where they open.
    """
    for number, text in enumerate(lines, 1):
        if _MERGE_MARK.match(text):
            return number, "there is an unresolved merge conflict; keep one of the two versions, and remove the markers"
        if text.startswith("```"):
            return number, "``` was copied from a chat or a web page; remove this line, and the one at the end"
        if _LIKE_SPACE.match(text):
            return number, "the line starts with a character that only looks like a space; replace it by a space"
    if all(re.match(rf"\s*{number}\b", text) for number, text in enumerate(lines[:3], 1)):
        return 1, "the lines begin with their numbers; copy the text without them"
    faulty_line = lines[line - 1] if line <= len(lines) else ""
    if "\t" in faulty_line[: len(faulty_line) - len(faulty_line.lstrip())]:
        return line, "indent with spaces, not with tabs"
    for number, text in enumerate(lines[:line], 1):
        problem = _quote_problem(text, next((later for later in lines[number:] if later.strip()), ""))
        if problem:
            return number, problem
    if bracket_line is not None:
        return bracket_line, "a bracket that opens here is not closed"
    # Check this line, and then the last line before it that is neither empty nor a comment.
    earlier = [
        number for number in range(1, line) if lines[number - 1].strip(" \t") and not _is_comment(lines[number - 1])
    ]
    for number in (line, *earlier[-1:]):
        for pattern, problem in _COMMON_MISTAKES if number <= len(lines) else ():
            match = pattern.match(lines[number - 1])
            if match:
                return number, problem.format(match.group(1))
    if _KEY_LINE.match(faulty_line):
        return line, "its indentation matches no line above; indent it like its neighbours"
    return None


def _is_comment(text: str) -> bool:
    return text.lstrip().startswith("#")


def _quote_problem(text: str, following: str) -> str | None:
    opening = _OPENING_QUOTE.match(text)
    if not opening or _is_comment(text):
        return None
    closed = _QUOTED_TEXT[opening.group(1)].match(text, opening.start(1))
    if closed:
        rest = closed.group(1)
        more_text = not _END_OF_LINE.match(rest) and not re.match(r"\s*:(\s|$)", rest)
        return "there is text after the closing quote; use the other kind of quotes around it" if more_text else None
    # A quoted string may continue on the next line, but that line is unlikely to look like a key.
    return "a quote that opens here is not closed" if not following or _KEY_LINE.match(following) else None
