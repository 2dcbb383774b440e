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
from ._advice import HINTS, OBSTACLES, Hint, ObstacleName
from ._catalogue import CAUSES, SEVERITIES, Cause, Code, Severity, Stage, Trait, code_of


class KnownCause(t.TypedDict):
    """A known reason why a node can't be checked."""

    meaning: str
    remedy: str


class BasicFinding(t.TypedDict):
    """The part of a finding about a node or the cluster that reports show."""

    code: Code
    cause_name: t.Annotated[Cause, "what has to be fixed: the code, with a suffix if the code has several causes"]
    severity: Severity
    node: t.Annotated[str | None, "null: the cluster"]
    summary: str
    evidence: list[str]
    remedy: str
    repairable: bool
    repair: t.Annotated[Stage | None, "the stage that repairs it; null: a person has to"]
    first: t.NotRequired[t.Annotated[str | None, "the first command to run, if it is not the usual one"]]
    headline: t.NotRequired[t.Annotated[str, "the first line of a run, if this is its most severe finding"]]
    obstacle: t.NotRequired[t.Annotated[ObstacleName, "why runs do not repair it, or why its remedy is another one"]]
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

    # The command of the catalogue's entry, with the node's own paths and IDs.
    first: str | None


def make(
    cause: Cause,
    node: str | None = None,
    evidence: t.Iterable[str] = (),
    names: t.Mapping[str, str] | None = None,
    **details: t.Unpack[FindingDetails],
) -> Finding:
    """Create a finding from the catalogue's entry. `names` has the values for the placeholders in its texts."""
    entry = CAUSES[cause]
    finding: Finding = {
        "code": code_of(cause),
        "cause_name": cause,
        "severity": entry.severity,
        "node": node,
        "summary": entry.summary,
        "evidence": [str(line) for line in evidence],
        "remedy": _filled_in(entry.remedy, {"cause": cause, **(names or {})}),
        "repairable": entry.repair is not None,
        "repair": entry.repair,
    }
    if entry.headline:
        finding["headline"] = _filled_in(entry.headline, names)
    if entry.fails_run:
        finding["missed"] = True
    return t.cast(Finding, {**finding, **details})


def _filled_in(text: str, names: t.Mapping[str, str] | None) -> str:
    return re.sub(r"<(\w+)>", lambda match: (names or {}).get(match[1], match[0]), text)


def with_obstacle(
    finding: Finding, name: ObstacleName, names: t.Mapping[str, str] | None = None, first: str | None = None
) -> Finding:
    """Return a copy of the finding that runs don't repair, with the remedy for that obstacle."""
    obstacle = OBSTACLES[name]
    changed: Finding = {
        **without_repair(finding),
        "obstacle": name,
        "severity": obstacle.severity or finding["severity"],
        "remedy": _filled_in(obstacle.remedy, names),
    }
    if first or obstacle.first:
        changed["first"] = first or obstacle.first
    if obstacle.fails_run:
        changed["missed"] = True
    return changed


def with_hint(finding: Finding, hint: Hint, **names: str) -> Finding:
    """Return a copy of the finding with one more sentence in its remedy."""
    return {**finding, "remedy": f"{finding['remedy']} {_filled_in(HINTS[hint], names)}"}


def with_cause(finding: Finding, cause: FailureCause | None) -> Finding:
    """Return the finding with the reason why a node can't be checked and its remedy, if that is known."""
    if cause is None:
        return finding
    return {**finding, "remedy": cause.remedy, "cause": {"meaning": cause.meaning, "remedy": cause.remedy}}


def without_repair(finding: Finding) -> Finding:
    """Return a copy of the finding that runs don't repair."""
    return {**finding, "repairable": False, "repair": None}


def waits(finding: BasicFinding) -> bool:
    """Return whether time may resolve a finding, so that another check is a useful next step."""
    return OBSTACLES[finding["obstacle"]].waits if "obstacle" in finding else CAUSES[finding["cause_name"]].waits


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
    return with_node_names(command or CAUSES[findings[0]["cause_name"]].first, nodes)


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
