# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evidence that is kept before a node is repaired: what is accepted, archived and reported. Pure."""

from __future__ import annotations

import re
import time
import typing as t

from ...module_utils._observation.evidence_limits import LIMIT, MISSING
from .._base import _changes, _text
from .._base._results import NodeResults
from .._node_files import _bundle
from ._shapes import KeptEvidence

# Below the folder of the run's report.
FOLDER = "evidence"
# The longest answer in characters: the texts, and the JSON around them.
ANSWER_LIMIT = LIMIT + 500_000
# Seconds that a node may take. The module on the node stops earlier.
SECONDS = 20.0
TEXTS = 32
WORDS = 300
# A node must not choose a path, so names with folders are refused.
_NAME = re.compile(r"[a-z][a-z0-9-]{0,30}\.(txt|json)\Z")


class Checked(t.TypedDict):
    """What a node answered: `{name: (source, content)}`, and `{what is missing: why}`."""

    texts: dict[str, tuple[str, bytes]]
    missing: dict[str, str]


class Invalid(ValueError):
    """An answer is not valid evidence; the text says why."""


def checked(answer: object) -> Checked:
    """The evidence in a node's answer. Raises Invalid."""
    if not (isinstance(answer, dict) and isinstance(answer.get("texts"), list)):
        raise Invalid("the node's response contains no evidence")
    texts: dict[str, tuple[str, bytes]] = {}
    for item in answer["texts"][: TEXTS + 1]:
        if not (isinstance(item, dict) and isinstance(item.get("text"), str) and isinstance(item.get("name"), str)):
            raise Invalid("the evidence is not text")
        name = item["name"]
        if not _NAME.match(name) or name in texts:
            raise Invalid(f"the evidence has the invalid file name {_words(name)!r}")
        texts[name] = _words(item.get("source")), _text.printable(item["text"]).encode("utf-8")
    if len(texts) > TEXTS or sum(len(content) for _source, content in texts.values()) > LIMIT:
        raise Invalid(f"the evidence exceeds the limit of {TEXTS} files or {LIMIT} bytes")
    missing = answer.get("missing")
    found = list(missing.items())[:MISSING] if isinstance(missing, dict) else []
    return {"texts": texts, "missing": {_words(what): _words(why) for what, why in found}}


def _words(value: object) -> str:
    return _text.one_line(str(value or "")[:WORDS])


def archive(node: str, found: Checked, run: str, now: float) -> bytes:
    """A compressed archive: one folder with the texts, and a MANIFEST.txt that lists them and what is missing."""
    lines = [
        f"Evidence of {node}, taken {time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(now))} before it was repaired.",
        *([f"Run {run}."] if run else []),
        "Secrets are masked (********). Environment variables only show their value if it is known to be harmless.",
        "",
        *(f"{name:<16} {len(content):>8} bytes  {source}" for name, (source, content) in found["texts"].items()),
        "",
        "Missing:" if found["missing"] else "Nothing is missing.",
        *(f"{what}: {why}" for what, why in found["missing"].items()),
    ]
    members = {f"{node}/{name}": content for name, (_source, content) in found["texts"].items()}
    members[f"{node}/MANIFEST.txt"] = ("\n".join(lines) + "\n").encode("utf-8")
    return _bundle.archive(members)


def for_report(variables: t.Mapping[str, NodeResults]) -> dict[str, KeptEvidence]:
    """The evidence of each node, for the report. `variables`: what the tasks of these nodes registered."""
    found: dict[str, KeptEvidence] = {}
    for name, own in variables.items():
        kept = own.get("p2p_evidence_kept") or {}
        if not kept or kept.get("skipped"):
            continue
        lost = kept.get("failed") or kept.get("unreachable")
        found[name] = {
            "file": f"{FOLDER}/{name}.tar.gz" if kept.get("path") and not lost else None,
            "bytes": 0 if lost else kept.get("bytes") or 0,
            "missing": [_changes.reason(kept)] if lost else list(kept.get("missing") or []),
        }
    return found
