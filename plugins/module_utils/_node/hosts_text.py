# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What of a hosts file matters to one node. Pure; the controller and the nodes compare it."""

from __future__ import annotations

import functools
import hashlib
import itertools
import re
import typing as t

# What runs correct in the entry of one node, and only that node needs to know.
_OF_ONE_NODE = re.compile(r"\s*(relay_\w+|force_relay_mode|nat_blocked|role|training_enabled|selfplay_enabled)\s*:")
_PREFERRED_LEADER = re.compile(r"""^["']?preferred_leader["']?[ \t]*:[ \t]*["']?([^\s"'#]+)""", re.MULTILINE)


def preferred_leader(text: str) -> str | None:
    """Return the value of the top-level key `preferred_leader`. Nodes have no YAML parser."""
    names = _PREFERRED_LEADER.findall(text)
    return names[-1] if names and names[-1] not in ("null", "~") else None


def digest_for(node: str, text: str) -> str:
    """The digest of what matters to `node`: its own entry, and of the others all but what only they need."""
    lines, places, shared = _read(text)
    digest = shared.copy()
    for start in places.get(node, ()):
        digest.update(_joined(_entry(lines, start)))
    return str(digest.hexdigest())


# The controller asks for each node of one file.
@functools.lru_cache(maxsize=1)
def _read(text: str) -> tuple[list[str], dict[str, list[int]], t.Any]:
    """The lines, `{key: the numbers of its lines}`, and the digest of what matters to all nodes."""
    lines = text.splitlines()
    places: dict[str, list[int]] = {}
    for number, line in enumerate(lines):
        places.setdefault(line.partition(":")[0].strip(" \"'"), []).append(number)
    return lines, places, hashlib.sha256(_joined(line for line in lines if not _OF_ONE_NODE.match(line)))


def _entry(lines: list[str], start: int) -> t.Iterator[str]:
    """The lines below a key."""
    indent = _indent(lines[start])
    return itertools.takewhile(lambda line: not line.strip() or _indent(line) > indent, lines[start + 1 :])


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip())


def _joined(lines: t.Iterable[str]) -> bytes:
    return "\n".join(lines).encode("utf-8", "surrogateescape")
