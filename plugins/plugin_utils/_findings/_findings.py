# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings: making, ordering and grouping what the catalogue lists. Pure."""

from __future__ import annotations

import re
import shlex
import typing as t

from .._base._causes import Cause
from ._catalogue import CATALOGUE, SEVERITIES

Severity = t.Annotated[str, {"enum": list(SEVERITIES)}]


class KnownCause(t.TypedDict):
    """A known reason why a node can't be checked."""

    meaning: str
    remedy: str


class BasicFinding(t.TypedDict):
    """What reports show of each finding about a node or the cluster."""

    code: t.Annotated[str, {"enum": sorted(CATALOGUE)}]
    severity: Severity
    node: t.Annotated[str | None, "null: the cluster"]
    summary: str
    evidence: list[str]
    remedy: str
    repairable: bool
    repair: t.Annotated[str | None, "the stage that repairs it; null: a person has to"]
    first: t.NotRequired[t.Annotated[str | None, "the first command to run, if it is not the usual one"]]
    headline: t.NotRequired[t.Annotated[str, "the first line of a run, if this is its most severe finding"]]
    cause: t.NotRequired[t.Annotated[KnownCause, "why a node can't be checked, if that is known"]]
    problem: t.NotRequired[t.Annotated[str, "the entry of `problems` that it explains"]]


class _Details(t.TypedDict, total=False):
    # The place in the hosts file, or the path of a lock.
    line: int
    path: str | None
    # The other host with the same address.
    duplicate_of: str
    # The command that a run repairs it with.
    command: list[str]
    # The orchestrator is still starting, so there is nothing to repair yet.
    starting: bool
    # It keeps a run from reaching its aim, although no run can repair it.
    missed: bool


class Finding(BasicFinding, _Details):
    """A finding, with what only some have."""


class Details(_Details, total=False):
    """The optional keys that `make` accepts."""

    first: str | None
    headline: str


def make(
    code: str,
    node: str | None = None,
    evidence: t.Iterable[str] = (),
    *,
    summary: str | None = None,
    remedy: str | None = None,
    severity: str | None = None,
    **details: t.Unpack[Details],
) -> Finding:
    """A finding with the texts of the catalogue where none are given. Raises KeyError for an unknown code."""
    entry = CATALOGUE[code]
    finding: Finding = {
        "code": code,
        "severity": severity or entry.severity,
        "node": node,
        "summary": summary or entry.summary,
        "evidence": [str(item) for item in evidence],
        "remedy": remedy or entry.remedy,
        "repairable": entry.repair is not None,
        "repair": entry.repair,
    }
    return t.cast(Finding, {**finding, **details})


def with_cause(finding: Finding, cause: Cause | None) -> Finding:
    """Return the finding with the reason why a node can't be checked, if that is known."""
    return {**finding, "cause": {"meaning": cause.meaning, "remedy": cause.remedy}} if cause else finding


def without_repair(finding: Finding) -> Finding:
    """The finding as one that runs don't repair."""
    return {**finding, "repairable": False, "repair": None}


def for_person(finding: Finding, first: str) -> Finding:
    """The finding as one that only a person can end, with the first command for it."""
    return {**without_repair(finding), "first": first, "missed": True}


def order(findings: t.Iterable[Finding]) -> list[Finding]:
    """The findings in the order of every output: worst first, causes before consequences, then by node."""
    return sorted(findings, key=lambda item: (*_weight(item), item["node"] or "", item["code"], item["evidence"]))


def _weight(finding: BasicFinding) -> tuple[int, int]:
    return SEVERITIES.index(finding["severity"]), CATALOGUE[finding["code"]].rank


def first_command(findings: t.Sequence[BasicFinding]) -> str:
    """The first command for equal findings, with the names of their nodes; the reader fills in words such as <url>.

    Nodes that need another one, because their paths differ, are not in it.
    """
    known = next((item["first"] for item in findings if item.get("first")), None)
    nodes = list(dict.fromkeys(item["node"] for item in findings if item["node"] and item.get("first") == known))
    return on_nodes(known or CATALOGUE[findings[0]["code"]].first, nodes)


def on_nodes(command: str, nodes: t.Sequence[str]) -> str:
    """The command with these nodes in the place of NODE; their names may come from other nodes."""
    pattern = shlex.quote(",".join(nodes)) if nodes else "<node>"
    return re.sub(r"\bNODE\b", lambda _match: pattern, command)


def command_on_node(argv: t.Sequence[str]) -> str:
    """The command that runs a program on the node. Names from nodes may be in `argv`."""
    # Ansible would render braces.
    words = shlex.join(argv).replace("{{", "{ {").replace("{%", "{ %")
    return f"ansible NODE -b -m command -a {shlex.quote(words)}"


def health_command(address: str | None) -> str | None:
    """The command that shows which node answers at an address. The address may come from another node."""
    return f"curl -m 3 {shlex.quote(f'http://{address}/health')}" if address else None


def as_markdown() -> str:
    """The text of `docs/findings.md`."""
    lines = [
        "<!-- Generated from plugins/plugin_utils/_findings/_catalogue.py by `make docs`. -->",
        "",
        "# Findings",
        "",
        "A finding is one problem that a run has detected. Every finding has one of these codes, and evidence.",
        "",
        "| Code | Meaning | Severity | Fixed by |",
        "|---|---|---|---|",
    ]
    for code, entry in sorted(CATALOGUE.items()):
        who = "`stabilize`" if entry.repair else "you"
        lines.append(f"| [{code}](#{code.lower()}) | {entry.summary} | {entry.severity} | {who} |")
    for code, entry in sorted(CATALOGUE.items()):
        who = "`stabilize` repairs it" if entry.repair else "Runs do not repair it"
        lines += [
            "",
            f"## {code}",
            "",
            f"{entry.summary}. Severity: {entry.severity}. {who}.",
            "",
            f"- Remedy: {entry.remedy}",
            f"- First command: `{entry.first}`",
            f"- If it remains: {entry.stays}",
        ]
    return on_nodes("\n".join(lines) + "\n", [])
