# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Match a misspelt name to the known name that was intended.

An unknown name may be the operator's own, and earlier releases accepted it. So it is only rejected if the known name
that it resembles is missing, and its value would change what a run does under that name. Callers decide the latter. All
functions are pure.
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
# Letters of other alphabets that look like Latin ones; then letters that look like digits, and leading zeros.
_LOOKALIKES = str.maketrans("асеорхуіјѕһο", "aceopxyijsho")
_LIKE_DIGITS = str.maketrans("lo", "10")
_LEADING_ZEROS = re.compile(r"(?<!\d)0+(?=\d)")
_NUMBER = re.compile(r"\d+")
_NUMBER_OR_SHORT = re.compile(r"\d+|(?<![^\W\d_])[^\W\d_]{1,3}(?![^\W\d_])")
_WORD_SEPARATORS = re.compile(r"[^\w+~.-]+")


class NameKind(t.NamedTuple):
    """The rules for matching one kind of name."""

    # Finds the parts that must be equal, because they distinguish names that are otherwise similar.
    distinguishing: t.Pattern[str] = _NUMBER
    # How long a part of a name must be to stand for the whole name. With 0, no part does.
    min_part_length: int = 0
    # Whether people add something to such a name, such as a user, a port, a domain, a remark or another name.
    allows_extra_words: bool = False


CHOICE_NAMES = NameKind()
KEY_NAMES = NameKind(min_part_length=5)
WORD_NAMES = NameKind(allows_extra_words=True)
# Short words such as cpu and gpu also distinguish machines.
HOST_NAMES = NameKind(_NUMBER_OR_SHORT, 4, True)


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
    return _SEPARATORS.sub("-", strip_punctuation(name)).casefold().translate(_LOOKALIKES)


def quote_name(name: str) -> str:
    """Quote a name for a message, and escape letters that only look like Latin ones."""
    return "".join(ascii(letter)[1:-1] if ord(letter.lower()) in _LOOKALIKES else letter for letter in repr(name))


def _visual_form(form: str) -> str:
    """Reduce a canonical form further, so that names that look the same at a glance are equal."""
    return _LEADING_ZEROS.sub("", form).translate(_LIKE_DIGITS)


def _without_separators(form: str) -> str:
    """Remove the separators from a canonical form, because people write gpuh100 or gpu.h100 for gpu-h100."""
    return re.sub(r"[-.]", "", form)


def _partial_names(form: str) -> list[str]:
    """Return the prefixes and suffixes of a canonical form, and the part before its domain."""
    words, label = form.split("-"), form.partition(".")[0]
    parts = [part for index in range(1, len(words)) for part in ("-".join(words[index:]), "-".join(words[:index]))]
    return parts if label == form else [*parts, label]


class NameMatcher:
    """A matcher for the known names of one kind, such as the hosts of a file or the keys of an entry.

    - `known` are the names that are accepted as written.
    - `suggestible` are those that may be suggested for a typo. The default is all of them.
    - `aliases` maps other words to the known name that they mean.
    - `hints` maps other words to a known name that is only suggested for them.
    """

    def __init__(
        self,
        known: t.Iterable[str],
        suggestible: t.Iterable[str] | None = None,
        kind: NameKind = CHOICE_NAMES,
        aliases: t.Mapping[str, str] | None = None,
        hints: t.Mapping[str, str] | None = None,
    ) -> None:
        self._kind = kind
        self.known = frozenset(known)
        self._by_form: dict[str, list[str]] = {}
        for word, name in [*((name, name) for name in sorted(self.known)), *(aliases or {}).items()]:
            self._by_form.setdefault(_visual_form(canonical_form(word)), []).append(name)
        full_forms: dict[str, list[str]] = {}
        partial_forms: dict[str, list[str]] = {}
        self._suggestible = self.known if suggestible is None else frozenset(suggestible)
        for name in sorted(self._suggestible):
            full_forms.setdefault(canonical_form(name), []).append(name)
            for part in _partial_names(canonical_form(name)) if kind.min_part_length else ():
                if len(part) >= kind.min_part_length:
                    partial_forms.setdefault(part, []).append(name)
        self._hinted = {canonical_form(word): [name] for word, name in {**(aliases or {}), **(hints or {})}.items()}
        self._by_joined_form: dict[str, list[str]] = {}
        for form, names in full_forms.items():
            self._by_joined_form.setdefault(_without_separators(form), []).extend(names)
        self._similar_forms: dict[tuple[str, ...], dict[str, list[str]]] = {}
        for form, names in {**partial_forms, **self._hinted, **full_forms}.items():
            if len(form) >= _MIN_LENGTH:
                self._similar_forms.setdefault(tuple(kind.distinguishing.findall(form)), {})[form] = names
        self._cache: dict[str, NameMatch] = {}

    def match(self, name: str) -> NameMatch:
        """Match `name` to itself if it is known, or else to the only known name with the same canonical form."""
        if name in self.known:
            return NameMatch(name, [])
        if name not in self._cache:
            equivalent = self._by_form.get(_visual_form(canonical_form(name)), [])
            suggestions = (
                []
                if len(equivalent) == 1
                else equivalent or self._embedded_names(name) or self._similar_names(canonical_form(name))
            )
            self._cache[name] = NameMatch(None if suggestions or not equivalent else equivalent[0], suggestions)
        return self._cache[name]

    def missing(self, name: str, present: t.Container[str]) -> list[str]:
        """Return the known names that `name` may stand for, except those that are already `present`."""
        match = self.match(name)
        return [known for known in (*match.suggestions, match.name) if known and known not in present]

    def _embedded_names(self, text: str) -> list[str]:
        """Return the known names that appear in `text` together with other words."""
        words = _WORD_SEPARATORS.split(text) if self._kind.allows_extra_words else []
        # The first label of a domain name, but not the first number of an address.
        words += [word.partition(".")[0] for word in words if re.search(r"\.\D", word)]
        names: list[str] = []
        for form in map(canonical_form, filter(None, words)):
            names += self._by_form.get(_visual_form(form), ())
            names += self._hinted.get(form, ())
        return [name for name in dict.fromkeys(names) if name in self._suggestible]

    def _similar_names(self, form: str) -> list[str]:
        """Return the known names of which a canonical form is a part or a typo."""
        if len(form) < _MIN_LENGTH:
            return []
        if _without_separators(form) in self._by_joined_form:
            return self._by_joined_form[_without_separators(form)][:3]
        candidates = self._similar_forms.get(tuple(self._kind.distinguishing.findall(form)), {})
        letters = sorted(form)
        similar = difflib.get_close_matches(form, candidates, 3, _MIN_SIMILARITY) or [
            other for other in candidates if len(other) == len(form) and sorted(other) == letters
        ]
        return list(dict.fromkeys(name for other in similar for name in candidates[other]))[:3]
