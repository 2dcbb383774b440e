# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the voters have a majority, and what a run or a person can do about those that are missing. Pure."""

from __future__ import annotations

import enum
import shlex
import typing as t

from ...module_utils._cluster import guard
from ...module_utils._cluster.view import State, abstains, same_voters
from ...module_utils._observation.shapes import Observation
from .._base import _text
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._shapes import Cluster
from .._node_files._adopted import VOTERS
from .._observation import _proof
from .._observation._facts import FIELD_VOTERS_NEEDED, Observations, is_field, reported_voters, runs_field
from .._plan import _voter_change


class Absence(enum.Enum):
    """Why a voter does not count towards quorum. The values are the words of the evidence."""

    STARTING = "still starting"
    STARTABLE = "stopped; `stabilize` starts them before it stops anything"
    RESTARTABLE = "disconnected; `stabilize` restarts them"
    STUCK = "running but disconnected, and too few other voters are up for a safe restart"
    SLOW = "sending heartbeats but responding too slowly"
    UNVERIFIED = "running, but the probes could not show whether they are connected"
    GONE = "removed from the cluster, but counted until the voters have restarted"
    BARE = "no orchestrator installed"
    ABSTAINING = "not voting, because their voter state is lost"
    SEEN = "sending heartbeats, but could not be checked directly"
    UNCHECKED = "could not be checked"
    SILENT = "not sending heartbeats, and could not be checked directly"


# These voters need a person.
FOR_PEOPLE = (
    Absence.STUCK,
    Absence.SLOW,
    Absence.UNVERIFIED,
    Absence.BARE,
    Absence.ABSTAINING,
    Absence.SEEN,
    Absence.UNCHECKED,
    Absence.SILENT,
)
# The voters for each reason.
DownVoters = t.Mapping[Absence, t.Sequence[str]]
# How a voter whose machine is gone for good is replaced with the fewest changes.
NEW_MACHINE = (
    "give its entry in the hosts file the address of a new one, then run "
    f"`{_catalogue.STABILIZE}`: no other voter restarts."
)


def _is_member(name: str, cluster: Cluster) -> bool:
    return name in cluster["hosts"] and cluster["hosts"][name]["belongs"]


def other_list(node: str, observation: Observation, cluster: Cluster) -> list[Finding]:
    """Whether the node uses the voters of the hosts file. It may leave out those that are not part of the cluster."""
    used, listed = reported_voters(observation), cluster["voters"]
    needed = [name for name in listed if _is_member(name, cluster)]
    if not used or same_voters(used, listed, needed):
        return []
    # A node that does not vote can keep its list until its next start, if most of its voters are still voters.
    most_are_listed = len(set(used) & set(listed)) > len(set(used)) // 2
    if is_field(observation) and node not in (*used, *listed) and most_are_listed:
        return []
    evidence = [f"it uses {_text.names(sorted(used), 12)}; the file lists {_text.names(sorted(listed), 12)}"]
    if _voter_change.has_own_voters(observation):
        evidence.append(f"{VOTERS} is set in its environment, and overrides the file")
    return [_findings.make("VOTERS_DIFFER", node, evidence)]


def not_voting(node: str, observation: Observation, cluster: Cluster) -> list[Finding]:
    """Whether the node is a voter that answers, but does not vote."""
    view = observation["view"]
    if node not in cluster["voters"] or view is None or not view["answers"] or not abstains(view):
        return []
    return [_findings.make("VOTER_NOT_VOTING", node, [view["election_fault"] or "it gives no reason"])]


def majority(
    state: State,
    voters: t.Sequence[str],
    cluster: Cluster,
    observations: Observations,
    bare: t.Container[str],
    ways_out: t.Mapping[str, str | None],
    starting: t.Container[str | None],
    unknown: t.Container[str],
    spare: int,
) -> list[Finding]:
    """Return a finding unless it is confirmed that the cluster has quorum and can lose a voter.

    It is QUORUM_AT_RISK if failed voters account for that, and QUORUM_UNKNOWN if it depends on unverified ones.

    `voters`: those that the nodes use now. `bare`, `ways_out`: the settings with these names. `starting`: nodes that
    were started a moment ago. `unknown`: nodes with that status. `spare`: see `_status.spare_voters`.
    """
    quorum = state["quorum"]
    if quorum["ok"] and not quorum["alive"] == quorum["majority"] < quorum["voters"]:
        return []
    down = _down_voters(state, voters, cluster, observations, bare, starting, unknown)
    evidence = [f"{quorum['alive']} of {quorum['voters']} voters confirmed up, {quorum['majority']} needed"]
    evidence += [f"{_text.names(names, 12)}: {reason.value}" for reason, names in down.items() if names]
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
    returning = [*down[Absence.STARTING], *down[Absence.STARTABLE], *down[Absence.RESTARTABLE]]
    enough_to_start = quorum["alive"] + len(returning) >= quorum["majority"]
    if enough_to_start and (returning or not any(down[reason] for reason in FOR_PEOPLE)):
        # The run that starts these voters resolves it.
        return [{**finding, "repairable": True, "repair": _catalogue.RESTART}]
    unreachable = [*down[Absence.SEEN], *down[Absence.UNCHECKED], *down[Absence.SILENT]]
    replaced = next((name for name in voters if name in unreachable and ways_out.get(name)), None)
    if replaced:
        remedy = f"A different machine responds at the address of {replaced}. If you replaced it, remove its old key:"
        first = ways_out[replaced] or ""
    else:
        running = [
            *quorum["alive_ids"],
            *returning,
            *down[Absence.STUCK],
            *down[Absence.SLOW],
            *down[Absence.UNVERIFIED],
        ]
        remedy, first = _remedy(down, [name for name in voters if name in running], voters)
    return [_findings.for_person({**finding, "remedy": remedy}, first)]


def _down_voters(
    state: State,
    voters: t.Sequence[str],
    cluster: Cluster,
    observations: Observations,
    bare: t.Container[str],
    starting: t.Container[str | None],
    unknown: t.Container[str],
) -> DownVoters:
    """The voters that don't count towards the majority, by what can be done about them."""
    found: dict[Absence, list[str]] = {reason: [] for reason in Absence}
    for name in voters:
        if name in state["quorum"]["alive_ids"]:
            continue
        if not _is_member(name, cluster):
            reason = Absence.GONE
        elif name not in observations:
            reason = (
                Absence.SEEN
                if state["nodes"][name]["seen_by"]
                else Absence.UNCHECKED
                if name in unknown
                else Absence.SILENT
            )
        elif name in bare:
            reason = Absence.BARE
        elif abstains(observations[name]["view"]):
            reason = Absence.ABSTAINING
        elif name in starting:
            reason = Absence.STARTING
        elif state["nodes"][name]["connected"]:
            reason = Absence.SLOW
        elif name in unknown:
            reason = Absence.UNVERIFIED
        else:
            reason = Absence.STARTABLE if _proof.is_down(observations[name]) else Absence.STUCK
        found[reason].append(name)
    others = [*state["quorum"]["alive_ids"], *found[Absence.STARTING], *found[Absence.STARTABLE]]
    least = FIELD_VOTERS_NEEDED if runs_field(observations, {}) else None
    found[Absence.RESTARTABLE] = [name for name in found[Absence.STUCK] if guard.enough(name, others, [voters], least)]
    found[Absence.STUCK] = [name for name in found[Absence.STUCK] if name not in found[Absence.RESTARTABLE]]
    return found


def _remedy(down: DownVoters, usable: t.Sequence[str], voters: t.Sequence[str]) -> tuple[str, str]:
    """What a person can do about the voters that a run can't bring back, and the command for it.

    `usable`: the voters that run or that a run can start.
    """
    maybe_running = [*down[Absence.SEEN], *down[Absence.UNCHECKED]]
    lost, enough = [*down[Absence.SILENT], *down[Absence.ABSTAINING]], 2 * len(usable) > len(voters)
    bring_back = f"Bring {_text.names(lost, 12)} back."
    if down[Absence.BARE]:
        put = f"Install your orchestrator on {_text.names(down[Absence.BARE], 12)}. Replace <url> with its repository."
        return put, _findings.on_nodes(_catalogue.DEPLOY, down[Absence.BARE])
    if down[Absence.STUCK]:
        check = (
            "Check that the voters reach each other at their HTTP ports. If they do, restart "
            f"{_text.names(down[Absence.STUCK], 12)} manually, one at a time. This command shows their logs."
        )
        return check, _findings.on_nodes(_catalogue.LOG, down[Absence.STUCK])
    if down[Absence.UNVERIFIED] and not (lost or maybe_running):
        return _catalogue.CATALOGUE["QUORUM_UNKNOWN"].remedy, _catalogue.DIAGNOSE
    if down[Absence.SLOW] and not (lost or maybe_running):
        return f"Reduce the load on {_text.names(down[Absence.SLOW], 12)}, then check again.", _catalogue.DIAGNOSE
    if not usable or (maybe_running and not (enough and down[Absence.SILENT])):
        # The machines run, or it is the controller that has no connection.
        names = maybe_running or lost
        return f"Restore SSH access to {_text.names(names, 12)}.", _findings.on_nodes(_catalogue.PING, names)
    if not enough:
        return f"{bring_back} Only if they are permanently gone:", removal_command(
            lost or down[Absence.GONE], usable, voters
        )
    if lost == down[Absence.ABSTAINING]:
        return "They vote again as soon as the others agree on a leader. Check again later.", _catalogue.DIAGNOSE
    remedy = f"{bring_back} If a machine is permanently gone, {NEW_MACHINE} Without a new machine:"
    return remedy, removal_command(down[Absence.SILENT], usable, voters)


def removal_command(lost: t.Sequence[str], usable: t.Sequence[str], voters: t.Sequence[str]) -> str:
    """The command that removes lost voters, so that only the usable ones count."""
    # The names may come from other nodes.
    survivors, gone = shlex.quote(",".join(usable)), shlex.quote(",".join(lost))
    if 2 * len(usable) > len(voters):
        return f"{_catalogue.STABILIZE} -e p2p_gone={gone}"
    return f"{_catalogue.RECOVER} -e p2p_survivors={survivors} -e p2p_gone={gone}"


def beyond_limit(risk: Finding, names: t.Sequence[str]) -> Finding:
    """The risk for the majority, if these voters outside the run's limit may only be down."""
    if not names or risk["repairable"]:
        return risk
    remedy = f"Run without --limit: {_text.names(names, 12)} may merely be stopped, and a run can start them."
    return {**risk, "remedy": remedy, "first": _catalogue.STABILIZE}


def with_replacements(
    findings: t.Sequence[Finding], cluster: Cluster, state: State, working: Observations, online: bool
) -> list[Finding]:
    """The findings, with ways to replace voters that are gone or unfit. A new machine needs the fewest changes.

    `online`: any node was observed. Otherwise the controller is probably cut off.
    """
    dead = {name for name in cluster["voters"] if not state["nodes"][name]["connected"]}

    def is_gone(item: Finding) -> bool:
        return online and item["code"] in ("UNREACHABLE", "MACHINE_GONE") and item["node"] in dead

    def is_replaceable(item: Finding) -> bool:
        return item["code"] == "VOTER_UNFIT" or is_gone(item)

    voters = list(dict.fromkeys(item["node"] for item in findings if item["node"] and is_replaceable(item)))
    proposed = _voter_change.replacements(cluster, state, working, voters)
    found = []
    for item in findings:
        ways = []
        if is_gone(item):
            ways.append(f"If the machine is permanently gone, {NEW_MACHINE}")
        if is_replaceable(item) and item["node"] and item["node"] in proposed:
            member, why = proposed[item["node"]]
            ways.append(f"{'Or put' if ways else 'Put'} {member} in its place in `p2p_voters`, then run `stabilize`.")
            item = {**item, "evidence": [*item["evidence"], why]}
        found.append({**item, "remedy": " ".join([item["remedy"], *ways])} if ways else item)
    return found
