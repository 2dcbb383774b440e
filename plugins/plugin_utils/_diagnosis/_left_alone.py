# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that runs leave alone: without an orchestrator of their own, or in maintenance. Pure."""

from __future__ import annotations

import typing as t

from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._observation._facts import Observations, answering_name, answers

QUORUM_CODES = ("QUORUM_AT_RISK", "QUORUM_UNKNOWN")


def same_machine(observations: Observations) -> dict[str, Finding]:
    """Entries of the hosts file that lead to the machine of another node. `observations` come in the file's order."""
    machines: dict[tuple[str, str], list[str]] = {}
    for name, item in observations.items():
        # Containers on one host have the same boot ID.
        if item["boot_id"] and item["pid_namespace"]:
            machines.setdefault((str(item["boot_id"]), str(item["pid_namespace"])), []).append(name)
    found = {}
    for names in machines.values():
        seen = observations[names[0]]
        known = (answering_name(seen), seen["identity"]["effective"], names[0])
        owner = next(name for name in known if name in names)
        for name in names:
            if name != owner:
                evidence = [f"{name} and {owner} point to the same machine, which is {owner}"]
                found[name] = _findings.make("SAME_MACHINE", name, evidence)
    return found


def started_elsewhere(observations: Observations) -> dict[str, Finding]:
    """Nodes on which an orchestrator answers that is no process of theirs, as in a container of its own."""
    evidence = ["an orchestrator responds on the node, but is not among the node's processes"]
    return {
        name: _findings.make("STARTED_ELSEWHERE", name, evidence)
        for name, item in observations.items()
        if answers(item)
        and not item["port_owner"]
        and not item["running"]["pid"]
        and not {"daemons", "processes"} & set(item["errors"])
    }


def no_orchestrator(name: str, path: str, votes: bool) -> Finding:
    """The finding about a node that has none at `path`."""
    evidence = [f"there is none at {path}; `orchestrator_source: git` or `local` installs yours"]
    evidence += ["it is a voter, so it raises the quorum size without voting"] if votes else []
    return _findings.make("NO_ORCHESTRATOR", name, evidence, severity="high" if votes else None)


def with_maintenance(
    findings: t.Sequence[Finding], maintenance: t.Mapping[str, str], dead: t.Collection[str]
) -> list[Finding]:
    """The findings, with only one for each node in maintenance. `dead`: the voters that are missing."""
    resting = {*dead} & {*maintenance}
    found = [
        _end_maintenance(item, resting, dead)
        if item["code"] in QUORUM_CODES and resting and (resting == dead or not item["repairable"])
        else item
        for item in findings
        if item["node"] not in maintenance
    ]
    for name, why in maintenance.items():
        codes = sorted({item["code"] for item in findings if item["node"] == name})
        evidence = [why, f"suppressed findings: {', '.join(codes)}"] if codes else [why]
        found.append(_findings.make("MAINTENANCE", name, evidence))
    return found


def _end_maintenance(finding: Finding, resting: t.Collection[str], dead: t.Collection[str]) -> Finding:
    """The risk for the majority, if voters in maintenance (`resting`) are missing, and no run can end it.

    A run has not missed its aim if all voters that are missing are in maintenance.
    """
    remedy = f"End the maintenance of a voter: {', '.join(sorted(resting))}. Then run again."
    by_hand = _findings.without_repair(finding)
    return {**by_hand, "missed": resting != dead, "first": _catalogue.STABILIZE, "remedy": remedy}
