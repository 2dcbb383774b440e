# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Match a typed name to a known one, or suggest the names that may have been intended. All functions are pure.

Only letter case, separators and surrounding punctuation are ignored. Any other difference leads to a suggestion.
"""

from __future__ import annotations

import difflib
import re
import typing as t
import unicodedata

# How similar two names must be (`difflib`'s ratio) for one to count as a typo of the other.
_MIN_SIMILARITY = 0.85
# Shorter names are often similar by chance.
_MIN_LENGTH = 4
# A period before a digit is kept, because .5 is not 5.
_SURROUNDING_PUNCTUATION = re.compile(r"\A(?:(?!\.\d)[^\w+~-])+|[^\w+~-]+\Z")
# Characters that editors and chat programs put into copied text: curly quotes and invisible characters.
EDITOR_ARTIFACTS = re.compile("[\u2018-\u201f\u00ad\u200b-\u200f\u2060\ufeff]")
_SEPARATORS = re.compile(r"[\s_\-‐-―−]+")
# A period begins a domain, unless it is part of an address.
_BETWEEN_NAMES = re.compile(r"[^\w+~.-]+|\.(?=\D)")
# Numbers and short words, such as cpu and gpu, distinguish machines.
_DISTINGUISHING = re.compile(r"\d+|(?<![^\W\d_])[a-z]{1,3}(?![^\W\d_])")


class NameMatch(t.NamedTuple):
    """The result of matching a name."""

    # The known name that was clearly intended.
    name: str | None
    # Otherwise, the known names that may have been intended.
    suggestions: list[str]


def normalize_unicode(text: str) -> str:
    """Replace full-width characters with ordinary ones, and remove invisible characters."""
    if text.isascii():
        return text
    return "".join(letter for letter in unicodedata.normalize("NFKC", text) if unicodedata.category(letter) != "Cf")


def strip_punctuation(text: str) -> str:
    """Normalize the characters of `text`, and strip quotes, commas and whitespace from both ends."""
    return _SURROUNDING_PUNCTUATION.sub("", normalize_unicode(text))


def canonical_form(name: str) -> str:
    """Return the canonical form of a name, which ignores case, `-` versus `_`, quotes, commas and whitespace."""
    return _SEPARATORS.sub("-", strip_punctuation(name)).casefold()


def _is_sibling(form: str, known: str) -> bool:
    """Return whether two names differ only in their numbers or short words, as those of two machines do."""
    parts, known_parts = ([part.lstrip("0") for part in _DISTINGUISHING.findall(name)] for name in (form, known))
    is_comparable = list(map(str.isdigit, parts)) == list(map(str.isdigit, known_parts))
    return is_comparable and parts != known_parts and any(map(str.isdigit, parts))


class NameMatcher:
    """A matcher for the known names of one kind, such as the hosts of a file or the keys of an entry.

    - `known` are the names that are accepted as written.
    - `suggestible` are those that may be suggested. The default is all of them.
    - `aliases` maps other words to the known name that they mean.
    - `hints` maps other words to a known name that is suggested for them.
    - `in_text` also suggests a name that is written in part, or with more, such as a user, a port or a remark.
    """

    def __init__(
        self,
        known: t.Iterable[str],
        suggestible: t.Iterable[str] | None = None,
        hints: t.Mapping[str, str] | None = None,
        aliases: t.Mapping[str, str] | None = None,
        in_text: bool = False,
    ) -> None:
        self.known, self._in_text = frozenset(known), in_text
        self._by_form = {word: [name] for word, name in (aliases or {}).items()}
        for name in sorted(self.known):
            self._by_form.setdefault(canonical_form(name), []).append(name)
        words = {**(hints or {}), **{name: name for name in sorted(self.known if suggestible is None else suggestible)}}
        self._suggestions = {canonical_form(word): name for word, name in words.items()}

    def match(self, name: str) -> NameMatch:
        """Match `name` to itself if it is known, or else to the only known name with the same canonical form."""
        if name in self.known:
            return NameMatch(name, [])
        form = canonical_form(name)
        equal = self._by_form.get(form, [])
        return NameMatch(equal[0], []) if len(equal) == 1 else NameMatch(None, equal or self._suggest(name, form))

    def missing(self, name: str, present: t.Container[str]) -> list[str]:
        """Return the known names that `name` may stand for, except those that are already `present`."""
        match = self.match(name)
        return [known for known in (*match.suggestions, match.name) if known and known not in present]

    def _suggest(self, name: str, form: str) -> list[str]:
        words = [form, *map(canonical_form, _BETWEEN_NAMES.split(name) if self._in_text else ())]
        forms = [word for word in words if word in self._suggestions]
        if not forms and len(form) >= _MIN_LENGTH:
            others = [known for known in self._suggestions if not _is_sibling(form, known)]
            forms = difflib.get_close_matches(form, others, 3, _MIN_SIMILARITY) or [
                known
                for known in others
                if sorted(known) == sorted(form) or (self._in_text and f"-{form}-" in f"-{known}-")
            ]
        return list(dict.fromkeys(self._suggestions[known] for known in forms))[:3]
