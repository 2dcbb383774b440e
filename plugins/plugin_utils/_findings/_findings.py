# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and sort findings, and build the commands that they suggest.

All functions are pure.
"""

from __future__ import annotations

import re
import shlex
import typing as t

from .._base._failure_causes import FailureCause
from ._catalogue import CATALOGUE, SEVERITIES, Code, Severity, Stage, Trait


class KnownCause(t.TypedDict):
    """A known reason why a node can't be checked."""

    meaning: str
    remedy: str


class BasicFinding(t.TypedDict):
    """The part of a finding about a node or the cluster that reports show."""

    code: Code
    severity: Severity
    node: t.Annotated[str | None, "null: the cluster"]
    summary: str
    evidence: list[str]
    remedy: str
    repairable: bool
    repair: t.Annotated[Stage | None, "the stage that repairs it; null: a person has to"]
    first: t.NotRequired[t.Annotated[str | None, "the first command to run, if it is not the usual one"]]
    headline: t.NotRequired[t.Annotated[str, "the first line of a run, if this is its most severe finding"]]
    dead_leader: t.NotRequired[t.Annotated[str, "the leader that is down"]]
    cause: t.NotRequired[t.Annotated[KnownCause, "why a node can't be checked, if that is known"]]
    problem: t.NotRequired[t.Annotated[str, "the entry of `problems` that it explains"]]
    skipped: t.NotRequired[t.Annotated[list[str], "why a repair skips the node"]]


class _Details(t.TypedDict, total=False):
    # The position in the hosts file, or the path of a lock.
    line: int
    path: str | None
    # The other host with the same address.
    duplicate_of: str
    # The command with which a run repairs it.
    command: list[str]
    # The orchestrator is still starting, so there is nothing to repair yet.
    starting: bool
    # The finding makes the run fail, although no run can repair it.
    missed: bool


class Finding(BasicFinding, _Details):
    """A finding, including the keys that only some findings have."""


class FindingDetails(_Details, total=False):
    """The optional keys that `make` accepts."""

    first: str | None
    headline: str


def make(
    code: Code,
    node: str | None = None,
    evidence: t.Iterable[str] = (),
    *,
    summary: str | None = None,
    remedy: str | None = None,
    severity: Severity | None = None,
    **details: t.Unpack[FindingDetails],
) -> Finding:
    """Create a finding. Texts that are not passed come from the catalogue."""
    entry = CATALOGUE[code]
    finding: Finding = {
        "code": code,
        "severity": severity or entry.severity,
        "node": node,
        "summary": summary or entry.summary,
        "evidence": [str(line) for line in evidence],
        "remedy": remedy or entry.remedy,
        "repairable": entry.repair is not None,
        "repair": entry.repair,
    }
    return t.cast(Finding, {**finding, **details})


def with_cause(finding: Finding, cause: FailureCause | None) -> Finding:
    """Return the finding with the reason why a node can't be checked, if that is known."""
    return {**finding, "cause": {"meaning": cause.meaning, "remedy": cause.remedy}} if cause else finding


def without_repair(finding: Finding) -> Finding:
    """Return a copy of the finding that runs don't repair."""
    return {**finding, "repairable": False, "repair": None}


def requiring_operator(finding: Finding, first: str) -> Finding:
    """Return a copy of the finding that only an operator can resolve, with `first` as the command to start with."""
    return {**without_repair(finding), "first": first, "missed": True}


def sort_findings(findings: t.Iterable[Finding]) -> list[Finding]:
    """Sort findings as all output shows them: the most severe first, causes before consequences, then by node."""
    return sorted(
        findings,
        key=lambda one: (priority(one["code"], one["severity"]), one["node"] or "", one["code"], one["evidence"]),
    )


def priority(code: Code, severity: Severity) -> tuple[int, int]:
    """Return the sort key of a finding: its severity, and then causes first and mere differences last."""
    ranks = {Trait.CAUSE: -1, Trait.CONSEQUENCE: 1, Trait.DRIFT: 2}
    return SEVERITIES.index(severity), next((rank for trait, rank in ranks.items() if code in trait.codes), 0)


def first_command(findings: t.Sequence[BasicFinding]) -> str:
    """Return the first command for a group of equal findings, with the names of their nodes filled in.

    Nodes that need a different command, for example because their paths differ, are left out. The operator fills in
    placeholders such as <url>.
    """
    command = next((finding["first"] for finding in findings if finding.get("first")), None)
    nodes = list(
        dict.fromkeys(finding["node"] for finding in findings if finding["node"] and finding.get("first") == command)
    )
    return with_node_names(command or CATALOGUE[findings[0]["code"]].first, nodes)


def with_node_names(command: str, nodes: t.Sequence[str]) -> str:
    """Replace NODE in a command with these nodes. The names are quoted, because they may come from other nodes."""
    pattern = shlex.quote(",".join(nodes)) if nodes else "<node>"
    return re.sub(r"\bNODE\b", lambda _match: pattern, command)


def command_on_node(argv: t.Sequence[str]) -> str:
    """Return the Ansible command that runs `argv` on the node. `argv` may contain untrusted text from nodes."""
    return f"ansible NODE -b -m command -a {_quoted(shlex.join(argv))}"


def script_on_node(script: str) -> str:
    """Return the Ansible command that runs a shell script on the node. Untrusted text in it must be quoted."""
    return f"ansible NODE -b -m shell -a {_quoted(script)}"


def _quoted(command_line: str) -> str:
    # Ansible would render braces.
    return shlex.quote(command_line.replace("{{", "{ {").replace("{%", "{ %"))


def health_command(address: str | None) -> str | None:
    """Return the command that shows which node responds at an address. The address may come from another node."""
    return f"curl -m 3 {shlex.quote(f'http://{address}/health')}" if address else None


def _is_fixed_by_run(code: Code) -> bool:
    # A voter list has no stage of its own. It is repaired together with the node's other files.
    return CATALOGUE[code].repair is not None or code == "VOTERS_DIFFER"


def _on_request(code: Code) -> str:
    return ", on request" if code in ("RIVAL_MANAGER", "TOKEN_MISMATCH") else ""


def as_markdown() -> str:
    """Return the text of `docs/findings.md`."""
    lines = [
        "<!-- Generated from plugins/plugin_utils/_findings/_catalogue.py by `make docs`. -->",
        "",
        "# Findings",
        "",
        "A finding is one problem that a run has detected. Every finding has one of these codes, and evidence.",
        "",
        "- A severity that *varies* depends on the evidence; the code's section says how.",
        "- *Fixed by* is the usual case. A run shows whether `stabilize` fixes the finding at hand.",
        "- With `p2p_notify`, critical and high findings send an alert unless they are muted, usually only when",
        "  a second check confirms them. Those of severity `info` are left out of a report's count of findings.",
        "- Where a run knows more, it prints a more specific remedy or command, such as `tail` for a node that",
        "  [logs to a file](emergency.md#logs).",
        "- A finding can also remain if the run skips its node, for example as [BUSY](#busy).",
        "",
        "| Code | Meaning | Severity | Fixed by |",
        "|---|---|---|---|",
    ]
    for code, entry in sorted(CATALOGUE.items()):
        fixed_by = f"`stabilize`{_on_request(code)}" if _is_fixed_by_run(code) else "you"
        severity = f"{entry.severity} (varies)" if entry.other_severity else entry.severity
        lines.append(f"| [{code}](#{code.lower()}) | {entry.summary} | {severity} | {fixed_by} |")
    for code, entry in sorted(CATALOGUE.items()):
        repairs = f"`stabilize` repairs it{_on_request(code)}"
        fixed_by = repairs if _is_fixed_by_run(code) else "It is up to you to follow the remedy"
        log_note = ". RingRift's own unit [logs to a file](emergency.md#logs) instead."
        severity = f"{entry.severity}, but {entry.other_severity}" if entry.other_severity else entry.severity
        lines += [
            "",
            f"## {code}",
            "",
            f"{entry.summary}. Severity: {severity}. {fixed_by}.",
            "",
            f"- Remedy: {entry.remedy}",
            f"- First command: `{entry.first}`{log_note if 'journalctl -u ringrift' in entry.first else ''}",
            f"- If it remains: {entry.if_unresolved}",
        ]
    # The manual spells commands as in a checkout.
    text = re.sub(r"(?<=ansible-playbook )ringrift\.p2p\.(\w+)", r"playbooks/\1.yml", "\n".join(lines))
    return with_node_names(text + "\n", [])
