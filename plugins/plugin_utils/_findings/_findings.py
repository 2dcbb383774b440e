# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and sort findings, and build the commands that they suggest.

All functions are pure.
"""

import re
import shlex
import typing as t

from .._base import _text
from .._base._command import Command, Effect, PlaybookCommand
from .._base._failure_causes import FailureCause
from .._base._request import Request, StoredRequest
from ._advice import HINTS, OBSTACLES, Hint, ObstacleName
from ._catalogue import CAUSES, SEVERITIES, Cause, Code, Severity, Stage, Trait, code_of
from ._entry import SHOW_VOLUMES, module_for


class KnownCause(t.TypedDict):
    """A known reason why a node can't be checked."""

    meaning: str
    remedy: str


class ReportedStall(t.TypedDict):
    """The stall that a finding is about. A log shows one for an hour, so several checks may report the same."""

    node: str
    began: t.Annotated[float | None, "epoch seconds; null: since the previous check"]
    seconds: t.Annotated[float, "it has lasted at least this long"]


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
    first_effect: t.NotRequired[t.Annotated[Effect, "what `first` does; has_preview: it changes, except with --check"]]
    first_request: t.NotRequired[t.Annotated[StoredRequest, "what `first` requests, if it runs a playbook"]]
    headline: t.NotRequired[t.Annotated[str, "the first line of a run, if this is its most severe finding"]]
    obstacle: t.NotRequired[t.Annotated[ObstacleName, "why runs do not repair it, or why its remedy is another one"]]
    dead_leader: t.NotRequired[t.Annotated[str, "the leader that is down"]]
    stall: t.NotRequired[ReportedStall]
    cause: t.NotRequired[t.Annotated[KnownCause, "why a node can't be checked, if that is known"]]
    problem: t.NotRequired[t.Annotated[str, "the entry of `problems` that it explains"]]
    skipped: t.NotRequired[t.Annotated[list[str], "why a repair skips the node"]]


class FindingDetails(t.TypedDict, total=False):
    """The optional keys that `make` accepts."""

    # The position in the hosts file, or the path of a lock.
    line: int
    path: str | None
    # The other host with the same address.
    duplicate_of: str
    # The date of each model that a run copies to the leader, by its path on the node.
    models: dict[str, float]
    # The command with which a run repairs it.
    command: list[str]
    # The orchestrator is still starting, so there is nothing to repair yet.
    starting: bool
    # The finding makes the run fail, although no run can repair it.
    missed: bool


class Finding(BasicFinding, FindingDetails):
    """A finding, including the keys that only some findings have."""


def make(
    cause: Cause,
    node: str | None = None,
    evidence: t.Iterable[str] = (),
    names: t.Mapping[str, str] | None = None,
    *,
    first: Command | None = None,
    **details: t.Unpack[FindingDetails],
) -> Finding:
    """Create a finding from the catalogue's entry.

    `names` has the values for the placeholders in its texts. `first` replaces the entry's command, for example with one
    that has the node's own paths and IDs.
    """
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
    return with_command(t.cast(Finding, {**finding, **details}), first)


def with_command(finding: Finding, first: Command | None) -> Finding:
    """Return the finding with this first command, if there is one."""
    if not first:
        return finding
    # It may contain a node's paths and names. A pasted tab would make the shell complete a word.
    printable = _text.printable(str(first), lines=False).replace("\t", "\\t")
    changed: Finding = {**finding, "first": printable, "first_effect": first.effect}
    changed.pop("first_request", None)
    if isinstance(first, PlaybookCommand):
        changed["first_request"] = first.request.stored()
    return changed


def command_of(finding: BasicFinding) -> Command:
    """Return the first command of a finding, with NODE for its node. Earlier releases have stored no effect."""
    if "first_request" in finding:
        return PlaybookCommand(Request.from_stored(finding["first_request"]))
    own = finding.get("first")
    return Command(own, finding.get("first_effect", "changes")) if own else CAUSES[finding["cause_name"]].first


def _filled_in(text: str, names: t.Mapping[str, str] | None) -> str:
    return re.sub(r"<(\w+)>", lambda match: (names or {}).get(match[1], match[0]), text)


def with_obstacle(
    finding: Finding, name: ObstacleName, names: t.Mapping[str, str] | None = None, first: Command | None = None
) -> Finding:
    """Return a copy of the finding that runs don't repair, with the remedy for that obstacle."""
    obstacle = OBSTACLES[name]
    changed: Finding = {
        **without_repair(finding),
        "obstacle": name,
        "severity": obstacle.severity or finding["severity"],
        "remedy": _filled_in(obstacle.remedy, names),
    }
    if obstacle.fails_run:
        changed["missed"] = True
    return with_command(changed, first or obstacle.first)


def with_hint(finding: Finding, hint: Hint, **names: str) -> Finding:
    """Return a copy of the finding with one more sentence in its remedy."""
    return {**finding, "remedy": f"{finding['remedy']} {_filled_in(HINTS[hint], names)}"}


def with_cause(finding: Finding, cause: FailureCause | None) -> Finding:
    """Return the finding with the reason why a node can't be checked and its remedy, if that is known."""
    if cause is None:
        return finding
    finding = with_command(finding, SHOW_VOLUMES if cause.is_disk_fault else None)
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


def first_command(findings: t.Sequence[BasicFinding]) -> Command:
    """Return the first command for a group of equal findings, with the names of their nodes filled in.

    Nodes that need a different command, for example because their paths differ, are left out. The operator fills in
    placeholders such as <url>.
    """
    chosen = next((finding for finding in findings if finding.get("first")), findings[0])
    nodes = (finding["node"] for finding in findings if finding.get("first") == chosen.get("first"))
    return on_nodes(command_of(chosen), list(dict.fromkeys(filter(None, nodes))))


def on_nodes(command: Command, nodes: t.Sequence[str]) -> Command:
    """Return the command with these nodes in place of NODE."""
    if not isinstance(command, PlaybookCommand):
        return Command(with_node_names(command, nodes), command.effect)
    request, names = command.request, tuple(nodes) or ("<node>",)
    if request.nodes == ("NODE",):
        request = request._replace(nodes=names)
    if request.gone == ("NODE",):
        request = request._replace(gone=names)
    return PlaybookCommand(request)


def with_node_names(text: str, nodes: t.Sequence[str]) -> str:
    """Replace NODE in a text with these nodes. The names are quoted, because they may come from other nodes."""
    pattern = shlex.quote(",".join(nodes)) if nodes else "<node>"
    return re.sub(r"\bNODE\b", lambda _match: pattern, text)


def command_on_node(argv: t.Sequence[str], effect: Effect) -> Command:
    """Return the Ansible command that runs `argv` on the node. `argv` may contain untrusted text from nodes."""
    return Command(f"ansible NODE -b -m {module_for(argv[0])} -a {_quoted(shlex.join(argv))}", effect)


def script_on_node(script: str, effect: Effect) -> Command:
    """Return the Ansible command that runs a shell script on the node. Untrusted text in it must be quoted."""
    return Command(f"ansible NODE -b -m shell -a {_quoted(script)}", effect)


def _quoted(command_line: str) -> str:
    # Ansible would render braces on the controller, also those that it has decoded from an escape sequence.
    return shlex.quote(re.sub(r"\{(?=[{%#])|\\(?=[xuUN])", r"\g<0> ", command_line))


def health_command(address: str | None) -> Command | None:
    """Return the command that shows which node responds at an address. The address may come from another node."""
    return Command(f"curl -m 3 {shlex.quote(f'http://{address}/health')}", "reads") if address else None
