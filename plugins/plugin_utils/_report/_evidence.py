# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate, archive and report the evidence that is saved before a node is repaired. Pure."""

import re
import time
import typing as t

from ...module_utils._observation.evidence_limits import MAX_EVIDENCE_BYTES, MAX_MISSING_PARTS
from .._base import _archive, _changes, _text
from .._base._task_results import ArchiveResult
from .._records._types import SavedEvidence

# A subfolder of the run's report.
FOLDER = "evidence"
# The longest response in characters: the files, and the JSON around them.
MAX_RESPONSE_LENGTH = MAX_EVIDENCE_BYTES + 500_000
# Seconds that a node may take. The module on the node stops earlier.
TIMEOUT = 20.0
MAX_FILES = 32
MAX_MESSAGE_LENGTH = 300
# A node must not choose a path, so names with folders are rejected.
_NAME = re.compile(r"[a-z][a-z0-9-]{0,30}\.(txt|json)\Z")


class Evidence(t.TypedDict):
    """A node's validated evidence: each file's source and content, and the reason for each missing part."""

    texts: dict[str, tuple[str, bytes]]
    missing: dict[str, str]


class InvalidEvidence(ValueError):
    """A response is not valid evidence. The message says why."""


def validate(response: object) -> Evidence:
    """Return the evidence in a node's response. Raises InvalidEvidence."""
    if not (isinstance(response, dict) and isinstance(response.get("texts"), list)):
        raise InvalidEvidence("the node's response contains no evidence")
    texts: dict[str, tuple[str, bytes]] = {}
    for file in response["texts"][: MAX_FILES + 1]:
        if not (isinstance(file, dict) and isinstance(file.get("text"), str) and isinstance(file.get("name"), str)):
            raise InvalidEvidence("the evidence is not text")
        name = file["name"]
        if not _NAME.match(name) or name in texts:
            raise InvalidEvidence(f"the evidence has the invalid file name {_short_text(name)!r}")
        texts[name] = _short_text(file.get("source")), _text.printable(file["text"]).encode("utf-8")
    if len(texts) > MAX_FILES or sum(len(content) for _source, content in texts.values()) > MAX_EVIDENCE_BYTES:
        raise InvalidEvidence(f"the evidence exceeds the limit of {MAX_FILES} files or {MAX_EVIDENCE_BYTES} bytes")
    missing = response.get("missing")
    missing_parts = list(missing.items())[:MAX_MISSING_PARTS] if isinstance(missing, dict) else []
    return {"texts": texts, "missing": {_short_text(part): _short_text(reason) for part, reason in missing_parts}}


def _short_text(value: object) -> str:
    return _text.one_line(str(value or "")[:MAX_MESSAGE_LENGTH])


def archive(node: str, evidence: Evidence, run: str, now: float) -> bytes:
    """Return a compressed archive with the files, and a MANIFEST.txt that lists them and the missing parts."""
    lines = [
        f"Evidence of {node}, taken {time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(now))} before it was repaired.",
        *([f"Run {run}."] if run else []),
        "Secrets are masked (********). Environment variables only show their value if it is known to be harmless.",
        "",
        *(f"{name:<16} {len(content):>8} bytes  {source}" for name, (source, content) in evidence["texts"].items()),
        "",
        "Missing:" if evidence["missing"] else "Nothing is missing.",
        *(f"{part}: {reason}" for part, reason in evidence["missing"].items()),
    ]
    members = {f"{node}/{name}": content for name, (_source, content) in evidence["texts"].items()}
    members[f"{node}/MANIFEST.txt"] = ("\n".join(lines) + "\n").encode("utf-8")
    return _archive.pack(members)


def for_report(results: t.Mapping[str, ArchiveResult]) -> dict[str, SavedEvidence]:
    """Return each node's evidence for the report. `results` has each node's result of `node_evidence`."""
    evidence: dict[str, SavedEvidence] = {}
    for name, result in results.items():
        if not result or result.get("skipped"):
            continue
        failed = result.get("failed") or result.get("unreachable")
        evidence[name] = {
            "file": f"{FOLDER}/{name}.tar.gz" if result.get("path") and not failed else None,
            "bytes": 0 if failed else result.get("bytes") or 0,
            "missing": [_changes.failure_reason(result)] if failed else list(result.get("missing") or []),
        }
    return evidence
