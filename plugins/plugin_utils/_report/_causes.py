# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format findings for the terminal: one block for each cause, and one line for all minor findings. Pure."""

import re
import typing as t

from .._base import _text
from .._findings._catalogue import CATALOGUE, CAUSES, SEVERE, Cause, Trait
from .._records._types import ClusterSnapshot, ReportedFinding
from . import _headline, _layout, _node_table, _report, _snapshot, _symptoms
from ._report import FindingGroup
from ._verdict import STANDING_RISKS

# Critical and high findings are always printed. The report has any others beyond this many blocks.
MAX_BLOCKS = 8
# Evidence comes from nodes and can have any length. The report has all of it.
MAX_EVIDENCE_LINES, MAX_EVIDENCE_CHARACTERS = 3, 600
# The names of a block's nodes, and those of a minor finding, are only counted if they need more characters.
MAX_NAMES, MAX_REPAIR_NAMES, MAX_MINOR_NAMES = 600, 80, 36
OF_CONTROLLER: tuple[Cause, ...] = ("CONTROLLER_OFFLINE", "SCHEDULE_BROKEN", "TRAINING_LOOP.invalid")
# A word with a digit, such as a count, an ID or a node's name, together with a unit that follows it.
_FIGURE = re.compile(r"\S*\d\S*( (s|min|h|times?|stalls?|[kMG]i?B)\b)? ?")


def _explains_missing_voter(finding: ReportedFinding) -> bool:
    """Return whether a voter's block replaces that of QUORUM_AT_RISK, if a run would repair the latter."""
    return finding["code"] == "SERVICE_DOWN" or CAUSES[finding["cause_name"]].prevents_joining


def causes_and_symptoms(snapshot: ClusterSnapshot) -> tuple[list[FindingGroup], list[FindingGroup]]:
    """Return the groups of causes, and those of the findings that only follow from them."""
    by_node = _symptoms.unmuted_by_node(snapshot)
    causes = [finding for finding in snapshot["findings"] if not _symptoms.explanations(finding, by_node)]
    voters = (name for name, node in snapshot["nodes"].items() if node.get("voter"))
    if any(_explains_missing_voter(finding) for name in voters for finding in by_node.get(name, ())):
        causes = [item for item in causes if not (item["code"] == "QUORUM_AT_RISK" and item["repairable"])]
    shown = set(map(id, causes))
    symptoms = [finding for finding in snapshot["findings"] if id(finding) not in shown]
    return _report.group_findings(causes, snapshot["nodes"]), _report.group_findings(symptoms, snapshot["nodes"])


def split(snapshot: ClusterSnapshot, max_blocks: int = MAX_BLOCKS) -> tuple[list[FindingGroup], list[FindingGroup]]:
    """Return the groups that get a block, and the minor ones."""
    groups = causes_and_symptoms(snapshot)[0]
    blocks = [group for group in groups if not group["muted"] and _needs_block(group, snapshot)]
    blocks = [group for number, group in enumerate(blocks) if number < max_blocks or _decides_verdict(group)]
    # The line `later` has the nodes that were skipped for their jobs.
    return blocks, [group for group in groups if group not in blocks and group["code"] != "BUSY"]


def _decides_verdict(group: FindingGroup) -> bool:
    return group["severity"] in SEVERE or group["code"] in STANDING_RISKS


def _needs_block(group: FindingGroup, snapshot: ClusterSnapshot) -> bool:
    """Return whether a cause decides the verdict, concerns a repair, or is about a node that is not connected."""
    if _decides_verdict(group) or group["severity"] != "medium":
        return _decides_verdict(group)
    is_missing = any(not snapshot["nodes"][name]["connected"] for name in group["nodes"] if name in snapshot["nodes"])
    is_current = group["code"] != "BUSY" and not CAUSES[group["cause_name"]].is_over
    return is_current and (_is_repaired(group) or group["fails_run"] or is_missing)


def _is_repaired(group: FindingGroup) -> bool:
    # These have no repair stage. A run writes a voter list with the node's files, and a schedule with the trainings.
    return bool(group["repair"]) or group["cause_name"] in ("VOTERS_DIFFER.other_list", "SCHEDULE_BROKEN")


def block_lines(group: FindingGroup, snapshot: ClusterSnapshot, width: int | None) -> list[str]:
    """Return a cause with its nodes and who fixes it. The operator only needs the evidence for their own tasks."""
    columns, code = _layout.columns(width), group["cause_name"]
    names = _subject(group, MAX_NAMES)
    first = names if width is None else _layout.wrap(names, columns - _layout.INDENT - len(code) - 2)[0]
    if width is not None and _layout.INDENT + len(first) + 2 + len(code) > columns:
        first = ""
    title = f"{_label(group, snapshot):<{_layout.INDENT}}{first}"
    is_routine = group["repair"] and CATALOGUE[group["code"]].tag not in ("other", "restart")
    details = [
        names[len(first) :].strip(),
        f"{_text.one_line(group['summary'])}. {_who_fixes(group)}".strip(),
        *(() if is_routine else evidence_of(group)),
        group["mute_ended"] or "",
    ]
    return [f"{title:<{columns - len(code) - 2}}  {code}", *_layout.labelled("", filter(None, details), width)]


def repair_lines(snapshot: ClusterSnapshot, width: int | None) -> list[str]:
    """Return the causes that a repair is about to fix, each as one sentence."""
    lines = []
    for group in causes_and_symptoms(snapshot)[0]:
        nodes = [name for name in group["nodes"] if name not in group["skipped"]]
        if group["repair"] and nodes and group["severity"] != "info":
            lines += _sentence(_label(group, snapshot), {**group, "nodes": nodes}, width)
    return lines


def remaining_lines(
    groups: t.Iterable[FindingGroup], snapshot: ClusterSnapshot, verdict: t.Container[str], width: int | None
) -> list[str]:
    """Return the severe causes that remain after a repair, each as one sentence, unless the verdict states it."""
    severe = [group for group in groups if group["severity"] in SEVERE]
    unstated = [group for group in severe if _headline.sentence_of(group) not in verdict]
    return [line for group in unstated for line in _sentence(_label(group, snapshot), group, width)]


def _sentence(label: str, group: FindingGroup, width: int | None) -> list[str]:
    names = _subject(group, MAX_REPAIR_NAMES)
    return _layout.labelled(label, [_text.one_line(f"{names}: {group['summary']}")], width)


def _who_fixes(group: FindingGroup) -> str:
    skipped = group["skipped"]
    if len(skipped) == len(group["nodes"]):
        return "stabilize has to skip it."
    if _is_repaired(group):
        return f"stabilize fixes it, except on {_text.compact_names(skipped)}." if skipped else "stabilize fixes it."
    return "It needs you." if _decides_verdict(group) or group["fails_run"] else ""


def minor_text(groups: t.Iterable[FindingGroup]) -> list[str]:
    """Return one text that lists these findings. Of those that need no action, it only has what holds runs back."""
    merged: dict[tuple[str, str], FindingGroup] = {}
    for group in groups:
        if group["severity"] != "info" or group["code"] in ("MAINTENANCE", "PAUSED"):
            key = group["cause_name"], str(group["muted"])
            earlier = merged[key]["nodes"] if key in merged else []
            merged[key] = {**group, "nodes": list(dict.fromkeys([*earlier, *group["nodes"]]))}
    parts = []
    for group in merged.values():
        muted, notes = group["muted"], [_names(group, MAX_MINOR_NAMES)]
        notes += [_text.one_line(f"muted until {muted['until']}: {muted['reason']}")] if muted else []
        # Whoever wants to repair must know whom to ask.
        notes += evidence_of(group)[:1] if group["code"] == "PAUSED" else []
        note = "; ".join(filter(None, notes))
        parts.append(f"{group['cause_name']} ({note})" if note else group["cause_name"])
    return [", ".join(dict.fromkeys(parts))] if parts else []


def _names(group: FindingGroup, limit: int) -> str:
    nodes = [name for name in group["nodes"] if name != _report.CLUSTER]
    names = _text.compact_names(nodes)
    return names if len(names) <= limit else _text.pluralize(len(nodes), "node")


def _subject(group: FindingGroup, limit: int) -> str:
    """Return the nodes that have a cause, or else what it is about."""
    return _names(group, limit) or ("the controller" if group["cause_name"] in OF_CONTROLLER else _report.CLUSTER)


def _label(group: FindingGroup, snapshot: ClusterSnapshot) -> str:
    """Return what the cause does to its nodes, or to the cluster."""
    code = group["code"]
    states = {_node_table.state_of(snapshot["nodes"][name]) for name in group["nodes"] if name in snapshot["nodes"]}
    if code in Trait.NO_ACCESS.codes or code in ("PROBE_FAILED", "GPU_UNKNOWN", "QUORUM_UNKNOWN", "CONTROLLER_OFFLINE"):
        return "UNKNOWN"
    if group["cause_name"] == "CONFIG_DRIFT.update":
        return "OUTDATED"
    if group["severity"] != "low" and (code in Trait.WORKLOAD.codes or code == "GPU_COORDINATOR"):
        return "NO WORK"
    if code == "LEADER_DOWN" or (code in Trait.QUORUM.codes and _snapshot.quorum_status(snapshot) == "failed"):
        return "DOWN"
    suffered = [state for state in ("DOWN", "CUT OFF", "UNKNOWN") if state in states and group["severity"] in SEVERE]
    return suffered[0] if suffered else "AT RISK"


def _other_causes(group: FindingGroup) -> list[str]:
    """Return the first line of each further node whose evidence differs in more than its figures."""
    owners, lines = dict(group["evidence"]), dict[str, str]()
    for line in group["first_lines"]:
        lines.setdefault(_FIGURE.sub("", line), f"{owners[line][0]}: {line}")
    return [*lines.values()][1:]


def evidence_of(group: FindingGroup) -> list[str]:
    """Return the evidence that all nodes share, or else that of the first node and of those with other causes."""
    evidence = [line for line, owners in group["evidence"] if len(set(owners)) == len(group["nodes"])]
    if group["evidence"] and group["evidence"][0][0] not in evidence:
        first_line, (node, *_others) = group["evidence"][0]
        own = [line for line, owners in group["evidence"][1:] if node in owners]
        others = _other_causes(group)[: MAX_EVIDENCE_LINES - 1]
        evidence = [*[f"{node}: {first_line}", *own][: MAX_EVIDENCE_LINES - len(others)], *others]
    if len(group["nodes"]) == 1 and not set(group["first_lines"]) <= set(evidence[:MAX_EVIDENCE_LINES]):
        # The details of one finding must not hide another, such as a second type of work that stands still.
        evidence = group["first_lines"]
    shown = [_text.one_line(line) for line in evidence[:MAX_EVIDENCE_LINES]]
    return [
        line if len(line) <= MAX_EVIDENCE_CHARACTERS else f"{line[:MAX_EVIDENCE_CHARACTERS]} (continued in the report)"
        for line in shown
    ]
