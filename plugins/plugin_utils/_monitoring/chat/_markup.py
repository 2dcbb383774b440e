# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make text safe for Slack, Mattermost and Discord. Nothing from a node may mention, link or format. Pure."""

import re
import typing as t

from ....module_utils._node import secrets
from ..._base import _text

# Discord accepts no longer message.
MAX_LENGTH = 2000
# These have an effect even in code: mentions, Slack's links, and the end of the code.
_INERT_ANYWHERE = {
    "@": "\N{FULLWIDTH COMMERCIAL AT}",
    "<": "\N{SINGLE LEFT-POINTING ANGLE QUOTATION MARK}",
    ">": "\N{SINGLE RIGHT-POINTING ANGLE QUOTATION MARK}",
    "`": "'",
    "://": "[:]//",
    "www.": "www[.]",
    "](": "] (",
}
_ACTIVE_ANYWHERE = re.compile("|".join(map(re.escape, _INERT_ANYWHERE)), re.IGNORECASE)
# An underscore within a word, and the tilde of a home folder, format nothing.
_ACTIVE_IN_PROSE = re.compile(r"[*|#\\]|~(?!/)|(?<![^\W_])_|_(?![^\W_])")
_CODE_SPAN = re.compile(r"`([^`]+)`")


def shortened(text: str, length: int) -> str:
    """Return a text of at most this length."""
    return text if len(text) <= length else f"{text[: length - 1]}…"


def _inert(text: str) -> str:
    return _ACTIVE_ANYWHERE.sub(lambda match: _INERT_ANYWHERE[match[0].lower()], text)


def prose(text: str, length: int) -> str:
    """Return one line of our own words, which may contain names from nodes. Only its code spans are formatted."""
    parts = _CODE_SPAN.split(shortened(_text.one_line(text), length))
    for number, part in enumerate(parts):
        parts[number] = f"`{_inert(part)}`" if number % 2 else _ACTIVE_IN_PROSE.sub("·", _inert(part))
    return "".join(parts)


def quoted(lines: t.Iterable[str], length: int) -> list[str]:
    """Return a node's text as a code block, with its secrets masked and each line at most `length` long."""
    shown = [shortened(_inert(_text.one_line(secrets.mask_text(line))), length) for line in lines]
    return code_block(shown) if any(shown) else []


def code_block(lines: t.Sequence[str]) -> list[str]:
    """Return lines that are safe already as a code block."""
    return ["```", *lines, "```"]


def can_show_verbatim(command: str) -> bool:
    """Return whether a command is safe as it is. One with a placeholder such as <url> is not."""
    # An address is no link in a code block.
    words = command.replace("://", "")
    return words == _inert(words) and command == _text.printable(secrets.mask_text(command), lines=False)
