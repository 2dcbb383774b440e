# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the nodes that runs skip: those in maintenance, and those without an orchestrator of their own.

All functions are pure.
"""

from __future__ import annotations

import typing as t

from ...module_utils._node import maintenance as maintenance_file
from ...module_utils._observation.schema import Observation
from .._findings import _catalogue, _findings
from .._findings._catalogue import Trait
from .._findings._findings import Finding
from .._node_files import _paths
from .._observation._facts import Observations, has_file, reported_node_id, responds
from . import _protection


def same_machine(observations: Observations) -> dict[str, Finding]:
    """Return findings for entries that point to another node's machine. `observations` must be in the file's order."""
    machines: dict[tuple[str, str], list[str]] = {}
    for name, observation in observations.items():
        # Containers on one host have the same boot ID.
        if observation["boot_id"] and observation["pid_namespace"]:
            machines.setdefault((str(observation["boot_id"]), str(observation["pid_namespace"])), []).append(name)
    findings = {}
    for names in machines.values():
        first_observation = observations[names[0]]
        likely_owners = (reported_node_id(first_observation), first_observation["identity"]["effective"], names[0])
        owner = next(name for name in likely_owners if name in names)
        for name in names:
            if name != owner:
                evidence = [f"{name} and {owner} point to the same machine, which is {owner}"]
                findings[name] = _findings.make("SAME_MACHINE", name, evidence)
    return findings


def named_as_other_member(observations: Observations, managed: t.Container[str]) -> dict[str, Finding]:
    """Return findings for entries whose machine may be that of another managed member, because it has its name.

    A repair would rename that member and restart it without its guard. So the entry is skipped, unless the member was
    found on another machine, as it is if this one is a clone.
    """
    claims = {}
    for name, observation in observations.items():
        claimed = reported_node_id(observation) or observation["identity"]["effective"]
        if claimed and claimed != name and claimed in managed and name in managed:
            claims[name] = claimed
    findings = {}
    for name, claimed in claims.items():
        if claimed in claims or claimed not in observations:
            evidence = [f"its node ID is {claimed}, and this run has not found {claimed} on another machine"]
            remedy = (
                f"Check the addresses of {name} and {claimed} in the hosts file. Runs only rename the node if they "
                f"find {claimed} on another machine, so they skip it until then."
            )
            finding = _findings.make("NODE_ID_MISMATCH", name, evidence, remedy=remedy)
            both = _findings.with_node_names(f"{_catalogue.DIAGNOSE} -l NODE", [name, claimed])
            findings[name] = _findings.requiring_operator(finding, both)
    return findings


def started_elsewhere(observations: Observations) -> dict[str, Finding]:
    """Return findings for nodes whose orchestrator responds but is not among their processes, as in a container."""
    evidence = ["an orchestrator responds on the node, but is not among the node's processes"]
    return {
        name: _findings.make("STARTED_ELSEWHERE", name, evidence)
        for name, observation in observations.items()
        if responds(observation)
        and not observation["port_owner"]
        and not observation["running"]["pid"]
        and not {"daemons", "processes", "running"} & set(observation["errors"])
    }


def no_orchestrator(name: str, path: str, is_voter: bool) -> Finding:
    """Return the finding for a node that has no orchestrator at `path`."""
    evidence = [f"no orchestrator was found at {path}; `orchestrator_source: git` or `local` installs yours"]
    evidence += ["it is a voter, so it raises the quorum size without voting"] if is_voter else []
    return _findings.make("NO_ORCHESTRATOR", name, evidence, severity="high" if is_voter else None)


def with_maintenance(
    findings: t.Sequence[Finding],
    maintenance: t.Mapping[str, str],
    missing_voters: t.Collection[str],
    observations: Observations,
) -> list[Finding]:
    """Replace the findings of each node in maintenance with a single MAINTENANCE finding."""
    voters_in_maintenance = {*missing_voters} & {*maintenance}
    reported = []
    for finding in findings:
        if finding["node"] in maintenance:
            continue
        needs_those_voters = (
            finding["code"] in Trait.QUORUM.codes
            and voters_in_maintenance
            and (voters_in_maintenance == missing_voters or not finding["repairable"])
        )
        reported.append(
            _end_maintenance(finding, voters_in_maintenance, missing_voters) if needs_those_voters else finding
        )
    for name, reason in maintenance.items():
        codes = sorted({finding["code"] for finding in findings if finding["node"] == name})
        evidence = [reason, f"suppressed findings: {', '.join(codes)}"] if codes else [reason]
        reported.append(_maintenance_finding(name, evidence, observations.get(name)))
    return reported


def _maintenance_finding(name: str, evidence: list[str], observation: Observation | None) -> Finding:
    """Return the MAINTENANCE finding, with what still could start the node's orchestrator."""
    if observation is None:
        return _findings.make("MAINTENANCE", name, evidence)
    current, remedy, first = observation["maintenance"], None, _catalogue.CATALOGUE["MAINTENANCE"].first
    if current and not current["from_setting"]:
        evidence = [*evidence, f"{maintenance_file.PATH} was created on the node, so no run removes it"]
        remedy = "When maintenance is finished, remove that file, and the node's `p2p_maintenance` if it has one."
    elif current is None and has_file(observation, _paths.START):
        evidence = [*evidence, "the node's keeper does not know this yet; `stabilize` passes it on"]
        first = _catalogue.STABILIZE_NODE
    for program in _protection.outdated_programs(observation):
        evidence = [*evidence, f"its {program} is from an earlier release, and may still start an orchestrator"]
    return _findings.make("MAINTENANCE", name, evidence, remedy=remedy, first=first)


def _end_maintenance(
    finding: Finding, voters_in_maintenance: t.Collection[str], missing_voters: t.Collection[str]
) -> Finding:
    """Adapt a quorum finding that no run can resolve, because missing voters are in maintenance.

    The finding does not fail the run if all missing voters are in maintenance.
    """
    remedy = f"Take a voter out of maintenance: {', '.join(sorted(voters_in_maintenance))}. Then run again."
    manual = _findings.without_repair(finding)
    return {
        **manual,
        "missed": voters_in_maintenance != missing_voters,
        "first": _catalogue.STABILIZE,
        "remedy": remedy,
    }
