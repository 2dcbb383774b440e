# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse booleans as people write them, and settings that are false, true, or the reason why they are on.

All functions are pure.
"""

from __future__ import annotations

from . import _name_matching

NO_REASON = "no reason is given"
_ON, _OFF = frozenset("true yes on 1 y t enabled".split()), frozenset("false no off 0 n f disabled".split())


NONE_WORDS = frozenset(("", "-", "~", "none", "null", "nil", "n/a"))


def means_none(text: str) -> bool:
    """Return whether a text, such as `none` or `n/a`, means that there is no value."""
    return _name_matching.strip_punctuation(text).lower() in NONE_WORDS


def parse_boolean(text: str) -> bool | None:
    """Parse a word such as yes, Off or "1" as a boolean. Return None for any other text."""
    word = _name_matching.strip_punctuation(text).lower()
    return word in _ON if word in _ON | _OFF else None


def enabled_reason(name: str, value: object) -> str | None:
    """Return why the setting `name` is on, or None if it is off. Raises ValueError."""
    if isinstance(value, (str, int)) and str(value).strip():
        switch = False if means_none(str(value)) else parse_boolean(str(value))
        value = value if switch is None else switch
    if value is None or isinstance(value, bool):
        return NO_REASON if value else None
    if not isinstance(value, str):
        raise ValueError(f"{name} is {value!r}; expected true, false, or a text with the reason")
    return value.strip() or None
