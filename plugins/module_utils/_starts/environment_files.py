# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses and formats systemd environment files and `.env` files."""

from __future__ import annotations

import re
import typing as t

_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*\Z")
# This matches the end of a name. The value follows the `=`, and a line without one assigns nothing.
_EQUALS = re.compile(r"=[ \t]*|\n")
# This matches a word of a command line that sets a variable.
ASSIGNMENT = re.compile(r"^([A-Za-z_][A-Za-z0-9_]*)=(.*)$", re.DOTALL)


class Assignment(t.NamedTuple):
    """One `NAME=value` assignment in a file."""

    line: int
    name: str
    value: str
    # This is true if a shell would pass the variable on to the programs that it starts.
    exported: bool = True


def is_true(value: object) -> bool:
    """Return whether the orchestrator reads this value of a boolean setting as true."""
    return str(value).strip().lower() in ("1", "true", "yes", "on")


def parse_environment_file(text: str) -> list[Assignment]:
    """Parse a file for `EnvironmentFile=`. Quotes, escapes and continued lines are read as systemd reads them."""
    return _parse_assignments(text, comments=("#", ";"), shell=False)


def parse_dotenv(text: str) -> list[Assignment]:
    """Parse a `.env.local` or `/etc/default` file, which may use `export` and comments at the end of a line."""
    return _parse_assignments(text, comments=("#",), shell=True)


def _parse_assignments(text: str, comments: tuple[str, ...], shell: bool) -> list[Assignment]:
    assignments = []
    position, line = 0, 1
    while position < len(text):
        start, equals = position, _EQUALS.search(text, position)
        head = text[start : equals.start()].strip() if equals else ""
        if equals and equals.group() != "\n" and not head.startswith(comments):
            value, position = _parse_value(text, equals.end(), shell)
            exported = not shell or re.match(r"export\s", head) is not None
            name = head[len("export ") :].strip() if shell and exported else head
            if _NAME.match(name):
                assignments.append(Assignment(line, name, value, exported))
        else:
            position = text.find("\n", position) + 1 or len(text)
        line += text.count("\n", start, position)
    return assignments


def _is_quote_closed(text: str, position: int) -> bool:
    """Return whether the quote before `position` is closed in the same line. If not, it may be an apostrophe."""
    end = text.find("\n", position)
    return text.find(text[position - 1], position, end if end >= 0 else len(text)) >= 0


def _parse_value(text: str, position: int, shell: bool) -> tuple[str, int]:
    """Parse the value that starts at `position`. Return it with the position of the next line."""
    characters: list[str] = []
    quote, kept_length = "", 0
    # systemd reads a quote inside a word as a normal character.
    word_start = True
    while position < len(text):
        character, next_character = text[position], text[position + 1 : position + 2]
        position += 1
        if character == quote:
            quote, kept_length, word_start = "", len(characters), True
        elif character == "\\" and next_character and quote != "'":
            position += 1
            if next_character != "\n":
                is_escaped = not quote or next_character in '"\\`$'
                characters.append(next_character if is_escaped else character + next_character)
                kept_length, word_start = len(characters), word_start and bool(quote)
        elif quote:
            characters.append(character)
        elif character == "\n":
            break
        elif character in "'\"" and (word_start or (shell and _is_quote_closed(text, position))):
            quote = character
        elif shell and character == "#" and (not characters or characters[-1] in (" ", "\t")):
            position = text.find("\n", position) + 1 or len(text)
            break
        else:
            characters.append(character)
            # Trailing whitespace is only kept inside quotes.
            if character not in " \t\r":
                kept_length, word_start = len(characters), False
    return "".join(characters if quote else characters[:kept_length]), position


def format_value(value: object) -> str:
    """Quote a value for both `EnvironmentFile=` and a POSIX shell. Raises ValueError, which never shows the value."""
    text = str(value)
    if "\n" in text or "\0" in text:
        raise ValueError("a value of the orchestrator's environment has more than one line")
    if re.match(r"[A-Za-z0-9_./:,@%+=-]*\Z", text):
        return text
    return '"{}"'.format(re.sub(r'(["\\$`])', r"\\\1", text))


def format_environment(variables: t.Mapping[str, object]) -> str:
    """Format variables as a file that both `EnvironmentFile=` and POSIX shells can read. Raises ValueError."""
    invalid_names = sorted(str(name) for name in variables if not _NAME.match(str(name)))
    if invalid_names:
        raise ValueError(
            f"{', '.join(map(repr, invalid_names))} can't be a variable name; use only letters, digits and _"
        )
    return "".join(f"{name}={format_value(value)}\n" for name, value in sorted(variables.items()))


def as_environment(assignments: t.Iterable[Assignment]) -> dict[str, str]:
    """Convert assignments to a dict. The last assignment to a name wins."""
    return {assignment.name: assignment.value for assignment in assignments}
