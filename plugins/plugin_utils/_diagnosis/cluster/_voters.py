# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the voters have quorum, and decide what a run or an operator can do about missing voters.

All functions are pure.
"""

import enum
import typing as t

from ....module_utils._cluster import guard
from ....module_utils._cluster.view import same_voters
from ....module_utils._observation.schema import Observation
from ....module_utils._ringrift.launch import VOTERS_VARIABLE
from ..._base import _text
from ..._base._command import Command
from ..._facts import _failure_detector
from ..._facts._facts import UPSTREAM_MIN_VOTERS, has_code, reported_voters
from ..._findings import _catalogue, _findings
from ..._findings._advice import ObstacleName
from ..._findings._catalogue import Cause, Trait
from ..._findings._findings import Finding
from ..._hosts_file._types import Cluster
from ..._topology import _voter_change
from .. import _mac_commands
from .._view import ClusterView, NodeView, for_each_node
from . import _stuck_voters


class Absence(enum.Enum):
    """The reason why a voter does not count towards quorum. The values appear in the evidence."""

    STARTING = "still starting"
    STARTABLE = "stopped; `stabilize` starts them before it stops anything"
    RESTARTABLE = "disconnected; `stabilize` restarts them"
    STUCK = "running but disconnected, and too few other voters are up for a safe restart"
    SLOW = "sending heartbeats but responding too slowly"
    UNVERIFIED = "running, but the probes could not show whether they are connected"
    GONE = "removed from the cluster, but counted until the voters have restarted"
    NOT_INSTALLED = "no orchestrator installed"
    HEARTBEAT_ONLY = "sending heartbeats, but could not be checked directly"
    UNCHECKED = "could not be checked"
    SILENT = "not sending heartbeats, and could not be checked directly"


# Voters with these reasons need an operator.
NEEDS_OPERATOR = (
    Absence.STUCK,
    Absence.SLOW,
    Absence.UNVERIFIED,
    Absence.NOT_INSTALLED,
    Absence.HEARTBEAT_ONLY,
    Absence.UNCHECKED,
    Absence.SILENT,
)
# The voters for each reason.
AbsentVoters = t.Mapping[Absence, t.Sequence[str]]


def _is_member(name: str, cluster: Cluster) -> bool:
    return name in cluster["hosts"] and cluster["hosts"][name]["belongs"]


def has_other_voters(name: str, observation: Observation, cluster: Cluster) -> bool:
    """Return whether the node's voter list differs from the hosts file. It may omit non-members."""
    used, listed = reported_voters(observation), cluster["voters"]
    if not used or same_voters(used, listed, [voter for voter in listed if _is_member(voter, cluster)]):
        return False
    # A node that does not vote can keep its list until its next start, if most of its voters are still voters.
    most_are_listed = len(set(used) & set(listed)) > len(set(used)) // 2
    return not (has_code(observation) and name not in (*used, *listed) and most_are_listed)


@for_each_node
def check_voter_list(node: NodeView) -> list[Finding]:
    """Report a node whose voter list differs from the hosts file."""
    view, observation = node.view, node.observation
    if not has_other_voters(node.name, observation, view.cluster):
        return []
    evidence = [
        f"its voters are {_text.join_names(sorted(reported_voters(observation)), 12)}; "
        f"the hosts file lists {_text.join_names(sorted(view.cluster['voters']), 12)}"
    ]
    # A run has no reason to restart a node that runs with the desired files.
    has_drift = any(item["node"] == node.name and item["code"] in Trait.DRIFT.codes for item in view.findings)
    if _voter_change.has_own_voters(observation):
        evidence.append(f"{VOTERS_VARIABLE} is set in its environment, and overrides the hosts file")
    elif node.name in view.context.targets and not has_drift and has_code(observation):
        return [_findings.make("VOTERS_DIFFER.not_restarted", node.name, evidence)]
    return [_findings.make("VOTERS_DIFFER.other_list", node.name, evidence)]


def check_quorum(view: ClusterView) -> list[Finding]:
    """Report that the cluster lacks quorum or can't lose a voter, or that neither is confirmed."""
    quorum = view.state["quorum"]
    if quorum["ok"] and not quorum["alive"] == quorum["majority"] < quorum["voters"]:
        return []
    absent = _absent_voters(view)
    evidence = [f"{quorum['alive']} of {quorum['voters']} voters confirmed up, {quorum['majority']} needed"]
    evidence += [f"{_text.join_names(names, 12)}: {reason.value}" for reason, names in absent.items() if names]
    cause: Cause = "QUORUM_UNKNOWN.spare" if quorum["ok"] else "QUORUM_UNKNOWN.quorum"
    if view.spare_voters < 0:
        cause = "QUORUM_AT_RISK.lost"
    elif view.spare_voters == 0 and quorum["majority"] < quorum["voters"]:
        cause = "QUORUM_AT_RISK.no_spare"
    finding = _findings.make(cause, None, evidence)
    started_by_run = [*absent[Absence.STARTABLE], *absent[Absence.RESTARTABLE]]
    returning = [*absent[Absence.STARTING], *(name for name in started_by_run if name not in view.context.maintenance)]
    enough_to_start = quorum["alive"] + len(returning) >= quorum["majority"]
    if enough_to_start and (returning or not any(absent[reason] for reason in NEEDS_OPERATOR)):
        # The run that starts these voters resolves it.
        return [{**finding, "repairable": True, "repair": "restart"}]
    running = {
        *quorum["alive_ids"],
        *returning,
        *absent[Absence.STUCK],
        *absent[Absence.SLOW],
        *absent[Absence.UNVERIFIED],
    }
    return [_with_remedy(finding, absent, [name for name in view.voters if name in running], view)]


def _absent_voters(view: ClusterView) -> AbsentVoters:
    """Group the voters that don't count towards quorum by the reason, which decides what can be done."""
    state, voters, observations = view.state, view.voters, view.observed
    starting = {finding["node"] for finding in view.findings if finding.get("starting")}
    unknown = {name for name, status in view.statuses.items() if status == "unknown"}
    absent: dict[Absence, list[str]] = {reason: [] for reason in Absence}
    for name in voters:
        if name in state["quorum"]["alive_ids"]:
            continue
        if not _is_member(name, view.cluster):
            reason = Absence.GONE
        elif name not in observations:
            if state["nodes"][name]["seen_by"]:
                reason = Absence.HEARTBEAT_ONLY
            else:
                reason = Absence.UNCHECKED if name in unknown else Absence.SILENT
        elif name in view.context.not_installed:
            reason = Absence.NOT_INSTALLED
        elif name in starting:
            reason = Absence.STARTING
        elif state["nodes"][name]["connected"]:
            reason = Absence.SLOW
        elif name in unknown:
            reason = Absence.UNVERIFIED
        else:
            reason = Absence.STARTABLE if _failure_detector.is_down(observations[name]) else Absence.STUCK
        absent[reason].append(name)
    others = [*state["quorum"]["alive_ids"], *absent[Absence.STARTING], *absent[Absence.STARTABLE]]
    absent[Absence.RESTARTABLE] = [
        name for name in absent[Absence.STUCK] if guard.has_enough_voters(name, others, [voters], UPSTREAM_MIN_VOTERS)
    ]
    absent[Absence.STUCK] = [name for name in absent[Absence.STUCK] if name not in absent[Absence.RESTARTABLE]]
    return absent


def _with_remedy(finding: Finding, absent: AbsentVoters, usable: t.Sequence[str], view: ClusterView) -> Finding:
    """Return the finding with the remedy for voters that a run can't bring back.

    `usable` are the voters that are running or that a run can start.
    """

    def advise(obstacle: ObstacleName, names: t.Sequence[str], first: Command | None = None) -> Finding:
        placeholders = {"voters": _text.join_names(names, 12), "limit": ",".join(names)}
        advised = _findings.with_obstacle(finding, obstacle, placeholders, first)
        return _findings.with_command(advised, _findings.on_nodes(_findings.command_of(advised), names))

    def if_gone(advised: Finding, dropped: t.Sequence[str]) -> Finding:
        removal = removal_command(dropped, usable, view.voters)
        return _findings.with_command(_findings.with_hint(advised, "only_if_gone"), removal)

    # Only a Mac that is the controller has a local log.
    for name, log in view.context.local_logs.items():
        if name in absent[Absence.SILENT] and not log.is_running:
            names = {"voters": name, "takeover": _mac_commands.set_leader(name, name)}
            return _findings.with_obstacle(finding, "mac_voter_stopped", names, _mac_commands.restart(name))
    accounted_for = {*view.state["quorum"]["alive_ids"], *(view.context.scope or view.members)}
    beyond_limit = [name for name in view.voters if name not in accounted_for and view.is_managed(name)]
    if beyond_limit:
        return advise("voters_beyond_limit", beyond_limit)
    maybe_running = [*absent[Absence.HEARTBEAT_ONLY], *absent[Absence.UNCHECKED]]
    for name in view.voters:
        failure = view.context.unreachable.get(name)
        if failure and failure.command and name in (*maybe_running, *absent[Absence.SILENT]):
            return advise("voter_replaced", [name], failure.command)
    lost, has_quorum = absent[Absence.SILENT], 2 * len(usable) > len(view.voters)
    if empty := absent[Absence.NOT_INSTALLED]:
        had_code = [name for name in empty if view.context.not_installed[name]["cause_name"] == "NO_ORCHESTRATOR.voter"]
        return advise("voters_not_installed", had_code) if had_code else advise("voters_new", empty)
    if absent[Absence.STUCK]:
        return _stuck_voters.with_advice(finding, absent[Absence.STUCK], absent[Absence.HEARTBEAT_ONLY], usable, view)
    if absent[Absence.UNVERIFIED] and not (lost or maybe_running):
        return advise("voters_unverified", absent[Absence.UNVERIFIED])
    if absent[Absence.SLOW] and not (lost or maybe_running):
        return advise("voters_slow", absent[Absence.SLOW])
    if absent[Absence.GONE] and not (lost or maybe_running or has_quorum):
        removed = advise("voters_removed", absent[Absence.GONE])
        return if_gone(removed, absent[Absence.GONE]) if usable else removed
    if not usable or (maybe_running and not (has_quorum and absent[Absence.SILENT])):
        # Either the machines are running, or the controller itself has no connection.
        return advise("voters_unreachable", maybe_running or lost)
    if not has_quorum:
        # A recovery needs a confirmation for every voter that it drops, including those that have left the hosts file.
        return if_gone(advise("voters_lost", lost), [*lost, *absent[Absence.GONE]])
    replace = _findings.with_hint(advise("voters_lost", lost), "new_machine")
    # RingRift's voters must restart to drop one from their list, and the guard needs enough others for that.
    if len(usable) <= UPSTREAM_MIN_VOTERS:
        return replace
    removal = removal_command(lost, usable, view.voters)
    return _findings.with_command(_findings.with_hint(replace, "without_new_machine"), removal)


def removal_command(lost: t.Sequence[str], usable: t.Sequence[str], voters: t.Sequence[str]) -> Command:
    """Return the command that removes the lost voters, so that only the usable ones count."""
    if 2 * len(usable) > len(voters):
        return _catalogue.STABILIZE.with_variables(p2p_gone=list(lost))
    return _catalogue.RECOVER.with_variables(p2p_survivors=list(usable), p2p_gone=list(lost))


def with_replacements(findings: t.Sequence[Finding], view: ClusterView) -> list[Finding]:
    """Add to the findings how to replace voters that are gone or unfit. A new machine needs the fewest changes."""
    cluster, state, observations = view.cluster, view.state, view.active
    # If no node was observed, the controller is probably offline.
    online = bool(view.observed)
    disconnected = {name for name in cluster["voters"] if not state["nodes"][name]["connected"]}

    def is_gone(finding: Finding) -> bool:
        return online and finding["code"] in ("UNREACHABLE", "MACHINE_GONE") and finding["node"] in disconnected

    def is_replaceable(finding: Finding) -> bool:
        return finding["code"] == "VOTER_UNFIT" or is_gone(finding)

    voters = list(dict.fromkeys(finding["node"] for finding in findings if finding["node"] and is_replaceable(finding)))
    # RingRift's voters must restart to use another list, and the guard needs enough others for that.
    connected = set(cluster["voters"]) - disconnected
    can_change = all(
        guard.has_enough_voters(name, connected, [cluster["voters"]], UPSTREAM_MIN_VOTERS) for name in connected
    )
    proposed = _voter_change.replacements(cluster, state, observations, voters) if can_change else {}
    updated = []
    for finding in findings:
        if is_gone(finding):
            finding = _findings.with_hint(finding, "new_machine")
        if is_replaceable(finding) and finding["node"] and finding["node"] in proposed:
            member, explanation = proposed[finding["node"]]
            finding = _findings.with_hint(finding, "other_voter", member=member)
            finding["evidence"] = [*finding["evidence"], explanation]
        updated.append(finding)
    return updated
