# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which entry of RingRift's own list of roles applies to a node. Pure."""

from __future__ import annotations

import re
import typing as t

_SECTION = re.compile(r"^nodes:[^\n]*\n((?:[ #][^\n]*\n?|\n)*)", re.MULTILINE)
_KEY = re.compile(r"""^( +)["']?([\w.-]+)["']?:""", re.MULTILINE)


def matching_entry(text: str, names: t.Sequence[str]) -> str | None:
    """Return the entry for a node with this ID and host name. Either name may be a part of the other."""
    section = _SECTION.search(text.replace("\r", ""))
    keys = _KEY.findall(section[1] if section else "")
    entries = [str(name) for indent, name in keys if indent == keys[0][0]]
    own = list(filter(None, map(_normalized, names)))
    similar = (entry for entry in entries for name in own if name in _normalized(entry) or _normalized(entry) in name)
    return next((name for name in names if name in entries), None) or next(similar, None)


def _normalized(name: str) -> str:
    return re.sub("[-_]", "", name.strip().lower())
