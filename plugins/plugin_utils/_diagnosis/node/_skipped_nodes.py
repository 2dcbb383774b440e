# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the nodes that runs skip: those in maintenance, without an orchestrator of their own, or not upgraded.

All functions are pure.
"""

import typing as t

from ....module_utils._node import maintenance as maintenance_file
from ....module_utils._observation.schema import Observation
from ..._desired import _migrations, _paths
from ..._facts import _failure_detector
from ..._facts._facts import (
    Observations,
    has_code,
    has_deployed_code,
    has_file,
    has_started,
    orchestrator_processes,
    reported_node_id,
    responds,
    was_stopped,
)
from ..._findings import _findings
from ..._findings._catalogue import OF_MACHINES, Cause, Trait
from ..._findings._findings import Finding
from .. import _commands
from .._view import ClusterView
from . import _protection

# These findings are false while a node has no peer that could respond to it.
_NEED_PEERS = (Trait.QUORUM | Trait.NO_SINGLE_LEADER).codes | {"NOT_CONNECTED", "SEEDS_UNREACHABLE", "SEED_DEAD"}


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


def shared_folder(observations: Observations, others: Observations) -> dict[str, Finding]:
    """Return findings for stopped nodes whose folder belongs to another one. The `others` are outside the limit.

    Two orchestrators in one folder would share their state, their locks and their code.
    """
    # Of nodes that have never started, the first one in the limit gets the folder.
    nodes, folders = {**observations, **others}, dict[str, list[str]]()
    for name, observation in nodes.items():
        if folder := observation["orchestrator"]["folder_id"]:
            folders.setdefault(folder, []).append(name)
    findings = {}
    for names in folders.values():
        owner = max(names, key=lambda name: (bool(orchestrator_processes(nodes[name])), has_started(nodes[name])))
        for name in names:
            if name != owner and name in observations and not orchestrator_processes(nodes[name]):
                evidence = [f"{nodes[name]['orchestrator']['path']} is also the folder of {owner}, on a shared volume"]
                findings[name] = _findings.make("NO_ORCHESTRATOR.shared_folder", name, evidence)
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
            findings[name] = _findings.make("NODE_ID_MISMATCH.other_member", name, evidence, {"member": claimed})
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


def with_embedded_orchestrator(observations: Observations) -> dict[str, Finding]:
    """Return findings for nodes with the imitation of an orchestrator that releases before 2.0.0 installed."""
    findings = {}
    for name, observation in observations.items():
        if observation["orchestrator"]["kind"] == "embedded":
            evidence = [f"it is installed at {observation['orchestrator']['path']}"]
            findings[name] = _findings.make("EMBEDDED_ORCHESTRATOR", name, evidence)
    return findings


def awaiting_upgrade_step(observations: Observations) -> dict[str, Finding]:
    """Return findings for nodes that an earlier release has left in a state which runs can only roll back."""
    findings = {}
    for name, observation in observations.items():
        if has_deployed_code(observation):
            evidence = [f"it runs from {observation['orchestrator']['folder']}"]
            findings[name] = _findings.make("DEPLOYED_CODE", name, evidence, {"node": name})
        elif has_code(observation) and _migrations.has_outdated_startup(observation):
            evidence = [f"{_paths.START} runs that release's command instead of the node's own"]
            findings[name] = _findings.make("STARTUP_OUTDATED", name, evidence)
    return findings


def left_by_run(view: ClusterView) -> t.Iterator[Finding]:
    """Report a pause, and the nodes that this run could not start or has skipped for their jobs."""
    context = view.context
    if context.paused:
        yield _findings.make("PAUSED", None, context.paused)
    for name in view.members:
        if name in context.not_started and not view.state["nodes"][name]["connected"]:
            show_log = _commands.log_command(view.observed.get(name))
            yield _findings.make("NOT_STARTED", name, [context.not_started[name]], first=show_log)
        if name in context.busy:
            yield _findings.make("BUSY", name, [context.busy[name]])


def with_one_finding_each(findings: t.Sequence[Finding], view: ClusterView) -> list[Finding]:
    """Replace the findings of each node that runs skip with the reason for that."""
    context = view.context
    if context.awaits_peers:
        findings = [finding for finding in findings if finding["code"] not in _NEED_PEERS]
    replacements = {**context.not_installed, **context.left_alone}
    reported = [
        item
        for item in findings
        if item["node"] not in replacements or (item["node"] in context.only_trains and item["code"] in OF_MACHINES)
    ]
    reported += replacements.values()
    remaining = [
        _with_voters_in_maintenance(item, view) for item in reported if item["node"] not in context.maintenance
    ]
    for name, reason in context.maintenance.items():
        codes = sorted({finding["code"] for finding in reported if finding["node"] == name})
        evidence = [reason, f"suppressed findings: {', '.join(codes)}"] if codes else [reason]
        remaining.append(_maintenance_finding(name, evidence, view.observed.get(name)))
    return remaining


def _maintenance_finding(name: str, evidence: list[str], observation: Observation | None) -> Finding:
    """Return the MAINTENANCE finding, with what still could start the node's orchestrator."""
    cause: Cause = "MAINTENANCE.by_setting"
    if observation is None:
        return _findings.make(cause, name, evidence)
    current = observation["maintenance"]
    if current and not current["from_setting"]:
        cause = "MAINTENANCE.by_file"
        evidence = [*evidence, f"{maintenance_file.PATH} was created on the node, so no run removes it"]
        # An empty file once only suspended hang detection. Whoever left it there does not expect it to hide a crash.
        if not current["reason"] and _failure_detector.is_down(observation) and not was_stopped(observation):
            cause = "MAINTENANCE.forgotten_file"
    elif current is None and has_file(observation, _paths.START):
        evidence = [*evidence, "the node's keeper does not know this yet; `stabilize` passes it on"]
    for program in _protection.outdated_programs(observation):
        evidence = [*evidence, f"its {program} is from an earlier release, and may still start an orchestrator"]
    return _findings.make(cause, name, evidence)


def _with_voters_in_maintenance(finding: Finding, view: ClusterView) -> Finding:
    """Adapt a quorum finding that no run can resolve, because missing voters are in maintenance.

    The finding does not fail the run if all missing voters are in maintenance.
    """
    if finding["code"] not in Trait.QUORUM.codes:
        return finding
    missing = set(view.cluster["voters"]) - set(view.state["quorum"]["alive_ids"])
    in_maintenance = missing & view.context.maintenance.keys()
    if not in_maintenance or (in_maintenance != missing and finding["repairable"]):
        return finding
    manual = _findings.with_obstacle(finding, "voters_in_maintenance", {"voters": ", ".join(sorted(in_maintenance))})
    return {**manual, "missed": in_maintenance != missing}
