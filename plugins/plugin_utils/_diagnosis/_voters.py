# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the voters have quorum, and decide what a run or an operator can do about missing voters.

All functions are pure.
"""

from __future__ import annotations

import enum
import shlex
import typing as t

from ...module_utils._cluster import guard
from ...module_utils._cluster.view import ClusterState, abstains, same_voters
from ...module_utils._observation.schema import Observation
from .._base import _text
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._node_files._original_startup import VOTERS_VARIABLE
from .._observation import _failure_detector
from .._observation._facts import UPSTREAM_MIN_VOTERS, Observations, is_upstream, reported_voters, runs_upstream
from .._plan import _voter_change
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
    ABSTAINING = "not voting, because their voter state is lost"
    HEARTBEAT_ONLY = "sending heartbeats, but could not be checked directly"
    UNCHECKED = "could not be checked"
    SILENT = "not sending heartbeats, and could not be checked directly"


# Voters with these reasons need an operator.
NEEDS_OPERATOR = (
    Absence.STUCK,
    Absence.SLOW,
    Absence.UNVERIFIED,
    Absence.NOT_INSTALLED,
    Absence.ABSTAINING,
    Absence.HEARTBEAT_ONLY,
    Absence.UNCHECKED,
    Absence.SILENT,
)
# The voters for each reason.
AbsentVoters = t.Mapping[Absence, t.Sequence[str]]
# The way to replace a voter whose machine is permanently gone that needs the fewest changes.
NEW_MACHINE = (
    "give its entry in the hosts file the address of a new one, then run "
    f"`{_catalogue.STABILIZE}`: no other voter restarts."
)


def _is_member(name: str, cluster: Cluster) -> bool:
    return name in cluster["hosts"] and cluster["hosts"][name]["belongs"]


def check_voter_list(node: str, observation: Observation, cluster: Cluster, is_current: bool = False) -> list[Finding]:
    """Return a finding if the node's voter list differs from the hosts file. It may omit non-members.

    `is_current` means that the node runs with the desired files, so a run has no reason to restart it.
    """
    used, listed = reported_voters(observation), cluster["voters"]
    members = [name for name in listed if _is_member(name, cluster)]
    if not used or same_voters(used, listed, members):
        return []
    # A node that does not vote can keep its list until its next start, if most of its voters are still voters.
    most_are_listed = len(set(used) & set(listed)) > len(set(used)) // 2
    if is_upstream(observation) and node not in (*used, *listed) and most_are_listed:
        return []
    evidence = [
        f"its voters are {_text.join_names(sorted(used), 12)}; "
        f"the hosts file lists {_text.join_names(sorted(listed), 12)}"
    ]
    if _voter_change.has_own_voters(observation):
        evidence.append(f"{VOTERS_VARIABLE} is set in its environment, and overrides the hosts file")
    elif is_current and is_upstream(observation):
        remedy = "Its files are correct, but it only reads the list when it starts. Restart its orchestrator."
        return [_findings.make("VOTERS_DIFFER", node, evidence, remedy=remedy, first=_catalogue.RESTART_NODE)]
    return [_findings.make("VOTERS_DIFFER", node, evidence)]


def check_voting(node: str, observation: Observation, cluster: Cluster) -> list[Finding]:
    """Return a finding if the node is a voter that responds but does not vote."""
    view = observation["view"]
    if node not in cluster["voters"] or view is None or not view["answers"] or not abstains(view):
        return []
    return [_findings.make("VOTER_NOT_VOTING", node, [view["election_fault"] or "it gives no reason"])]


def check_quorum(
    state: ClusterState,
    voters: t.Sequence[str],
    cluster: Cluster,
    observations: Observations,
    not_installed: t.Container[str],
    host_key_commands: t.Mapping[str, str | None],
    starting: t.Container[str | None],
    unknown: t.Container[str],
    spare: int,
    in_maintenance: t.Container[str],
) -> list[Finding]:
    """Return a finding unless it is confirmed that the cluster has quorum and can lose a voter.

    The code is QUORUM_AT_RISK if failed voters account for that, and QUORUM_UNKNOWN if it depends on unverified ones.

    - `voters` are the voters that the nodes currently use.
    - `not_installed` are the nodes without an orchestrator.
    - `host_key_commands` has the command that removes the old SSH host key of each replaced machine.
    - `starting` are the nodes that have just started, and `unknown` those with that status.
    - `spare` is the result of `_status.spare_voters`.
    """
    quorum = state["quorum"]
    if quorum["ok"] and not quorum["alive"] == quorum["majority"] < quorum["voters"]:
        return []
    absent = _absent_voters(state, voters, cluster, observations, not_installed, starting, unknown)
    evidence = [f"{quorum['alive']} of {quorum['voters']} voters confirmed up, {quorum['majority']} needed"]
    evidence += [f"{_text.join_names(names, 12)}: {reason.value}" for reason, names in absent.items() if names]
    if spare < 0:
        finding = _findings.make("QUORUM_AT_RISK", None, evidence, summary="Quorum is lost")
    elif spare == 0 and quorum["majority"] < quorum["voters"]:
        summary = "One more voter failure would lose quorum"
        finding = _findings.make("QUORUM_AT_RISK", None, evidence, summary=summary, severity="high")
    elif quorum["ok"]:
        summary = "Cannot verify that the cluster can lose a voter"
        finding = _findings.make("QUORUM_UNKNOWN", None, evidence, summary=summary)
    else:
        finding = _findings.make("QUORUM_UNKNOWN", None, evidence)
    started_by_run = [*absent[Absence.STARTABLE], *absent[Absence.RESTARTABLE]]
    returning = [*absent[Absence.STARTING], *(name for name in started_by_run if name not in in_maintenance)]
    enough_to_start = quorum["alive"] + len(returning) >= quorum["majority"]
    if enough_to_start and (returning or not any(absent[reason] for reason in NEEDS_OPERATOR)):
        # The run that starts these voters resolves it.
        return [{**finding, "repairable": True, "repair": "restart"}]
    unreachable = [*absent[Absence.HEARTBEAT_ONLY], *absent[Absence.UNCHECKED], *absent[Absence.SILENT]]
    replaced = next((name for name in voters if name in unreachable and host_key_commands.get(name)), None)
    if replaced:
        remedy = f"A different machine responds at the address of {replaced}. If you replaced it, remove its old key:"
        first = host_key_commands[replaced] or ""
    else:
        running = [
            *quorum["alive_ids"],
            *returning,
            *absent[Absence.STUCK],
            *absent[Absence.SLOW],
            *absent[Absence.UNVERIFIED],
        ]
        usable = [name for name in voters if name in running]
        # RingRift's voters must restart to drop one from their list, and the guard needs enough others for that.
        minimum = UPSTREAM_MIN_VOTERS + 1 if runs_upstream(observations, {}) else _voter_change.EMBEDDED_MIN_VOTERS
        can_shrink = len(usable) >= minimum
        remedy, first = _remedy(absent, usable, voters, can_shrink, observations)
    return [_findings.requiring_operator({**finding, "remedy": remedy}, first)]


def _absent_voters(
    state: ClusterState,
    voters: t.Sequence[str],
    cluster: Cluster,
    observations: Observations,
    not_installed: t.Container[str],
    starting: t.Container[str | None],
    unknown: t.Container[str],
) -> AbsentVoters:
    """Group the voters that don't count towards quorum by the reason, which decides what can be done."""
    absent: dict[Absence, list[str]] = {reason: [] for reason in Absence}
    for name in voters:
        if name in state["quorum"]["alive_ids"]:
            continue
        if not _is_member(name, cluster):
            reason = Absence.GONE
        elif name not in observations:
            if state["nodes"][name]["seen_by"]:
                reason = Absence.HEARTBEAT_ONLY
            else:
                reason = Absence.UNCHECKED if name in unknown else Absence.SILENT
        elif name in not_installed:
            reason = Absence.NOT_INSTALLED
        elif abstains(observations[name]["view"]):
            reason = Absence.ABSTAINING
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
    minimum = UPSTREAM_MIN_VOTERS if runs_upstream(observations, {}) else None
    absent[Absence.RESTARTABLE] = [
        name for name in absent[Absence.STUCK] if guard.has_enough_voters(name, others, [voters], minimum)
    ]
    absent[Absence.STUCK] = [name for name in absent[Absence.STUCK] if name not in absent[Absence.RESTARTABLE]]
    return absent


def _remedy(
    absent: AbsentVoters, usable: t.Sequence[str], voters: t.Sequence[str], can_shrink: bool, observations: Observations
) -> tuple[str, str]:
    """Return the remedy and the command for voters that a run can't bring back.

    `usable` are the voters that are running or that a run can start. `can_shrink` means that they are enough to retire
    the others.
    """
    maybe_running = [*absent[Absence.HEARTBEAT_ONLY], *absent[Absence.UNCHECKED]]
    lost, has_quorum = [*absent[Absence.SILENT], *absent[Absence.ABSTAINING]], 2 * len(usable) > len(voters)
    bring_back = f"Bring {_text.join_names(lost, 12)} back."
    if absent[Absence.NOT_INSTALLED]:
        not_installed = _text.join_names(absent[Absence.NOT_INSTALLED], 12)
        remedy = f"Install your orchestrator on {not_installed}. Replace <url> with its repository."
        return remedy, _findings.with_node_names(_catalogue.DEPLOY, absent[Absence.NOT_INSTALLED])
    if absent[Absence.STUCK]:
        return _stuck_voters.remedy(absent[Absence.STUCK], absent[Absence.HEARTBEAT_ONLY], usable, voters, observations)
    if absent[Absence.UNVERIFIED] and not (lost or maybe_running):
        return _catalogue.CATALOGUE["QUORUM_UNKNOWN"].remedy, _catalogue.DIAGNOSE
    if absent[Absence.SLOW] and not (lost or maybe_running):
        return (
            f"Reduce the load on {_text.join_names(absent[Absence.SLOW], 12)}, then check again.",
            _catalogue.DIAGNOSE,
        )
    if absent[Absence.GONE] and not (lost or maybe_running or has_quorum):
        remedy = (
            f"Bring {_text.join_names(absent[Absence.GONE], 12)} back, and restore their entries in the hosts file."
        )
        if not usable:
            return f"{remedy} Then check again.", _catalogue.DIAGNOSE
        return f"{remedy} Only if they are permanently gone:", removal_command(absent[Absence.GONE], usable, voters)
    if not usable or (maybe_running and not (has_quorum and absent[Absence.SILENT])):
        # Either the machines are running, or the controller itself has no connection.
        names = maybe_running or lost
        return f"Restore SSH access to {_text.join_names(names, 12)}.", _findings.with_node_names(
            _catalogue.PING, names
        )
    if not has_quorum:
        # A recovery needs a confirmation for every voter that it drops, including those that have left the hosts file.
        dropped = [*lost, *absent[Absence.GONE]]
        return f"{bring_back} Only if they are permanently gone:", removal_command(dropped, usable, voters)
    if lost == absent[Absence.ABSTAINING]:
        return "They vote again as soon as the others agree on a leader. Check again later.", _catalogue.DIAGNOSE
    remedy = f"{bring_back} If a machine is permanently gone, {NEW_MACHINE}"
    if not can_shrink:
        return remedy, _findings.with_node_names(_catalogue.PING, lost)
    return f"{remedy} Without a new machine:", removal_command(absent[Absence.SILENT], usable, voters)


def removal_command(lost: t.Sequence[str], usable: t.Sequence[str], voters: t.Sequence[str]) -> str:
    """Return the command that removes the lost voters, so that only the usable ones count."""
    # The names may come from other nodes.
    survivors, gone = shlex.quote(",".join(usable)), shlex.quote(",".join(lost))
    if 2 * len(usable) > len(voters):
        return f"{_catalogue.STABILIZE} -e p2p_gone={gone}"
    return f"{_catalogue.RECOVER} -e p2p_survivors={survivors} -e p2p_gone={gone}"


def with_limit_remedy(finding: Finding, names: t.Sequence[str]) -> Finding:
    """Adapt the remedy of a quorum finding if these voters outside the run's limit may merely be stopped."""
    if not names or finding["repairable"]:
        return finding
    remedy = f"Run without --limit: {_text.join_names(names, 12)} may merely be stopped, and a run can start them."
    return {**finding, "remedy": remedy, "first": _catalogue.STABILIZE}


def with_replacements(
    findings: t.Sequence[Finding], cluster: Cluster, state: ClusterState, observations: Observations, online: bool
) -> list[Finding]:
    """Add to the findings how to replace voters that are gone or unfit. A new machine needs the fewest changes.

    `online` means that at least one node was observed. Otherwise, the controller is probably offline.
    """
    disconnected = {name for name in cluster["voters"] if not state["nodes"][name]["connected"]}

    def is_gone(finding: Finding) -> bool:
        return online and finding["code"] in ("UNREACHABLE", "MACHINE_GONE") and finding["node"] in disconnected

    def is_replaceable(finding: Finding) -> bool:
        return finding["code"] == "VOTER_UNFIT" or is_gone(finding)

    voters = list(dict.fromkeys(finding["node"] for finding in findings if finding["node"] and is_replaceable(finding)))
    # RingRift's voters must restart to use another list, and the guard needs enough others for that.
    connected = set(cluster["voters"]) - disconnected
    can_change = not runs_upstream(observations, {}) or all(
        guard.has_enough_voters(name, connected, [cluster["voters"]], UPSTREAM_MIN_VOTERS) for name in connected
    )
    proposed = _voter_change.replacements(cluster, state, observations, voters) if can_change else {}
    updated = []
    for finding in findings:
        suggestions = []
        if is_gone(finding):
            suggestions.append(f"If the machine is permanently gone, {NEW_MACHINE}")
        if is_replaceable(finding) and finding["node"] and finding["node"] in proposed:
            member, explanation = proposed[finding["node"]]
            suggestions.append(
                f"{'Or put' if suggestions else 'Put'} {member} in its place in `p2p_voters`, then run `stabilize`."
            )
            finding = {**finding, "evidence": [*finding["evidence"], explanation]}
        updated.append({**finding, "remedy": " ".join([finding["remedy"], *suggestions])} if suggestions else finding)
    return updated
