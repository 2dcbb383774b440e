# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a run may change the voter list, and which nodes can replace a voter.

RingRift's orchestrator reads the list when it starts, so its voters restart one by one. The guard applies to both
lists. All functions are pure.
"""

import collections
import typing as t

from ...module_utils._cluster import guard
from ...module_utils._cluster import view as _view
from ...module_utils._cluster.view import ClusterState
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import VOTERS_VARIABLE
from .._base import _text
from .._facts._facts import UPSTREAM_MIN_VOTERS, Observations, Views, process_age
from .._hosts_file import _file_findings
from .._hosts_file._types import Cluster

NodeNames = t.Sequence[str]


class VoterChange(t.NamedTuple):
    """A change from the active voter list to the one in the hosts file."""

    former: list[str]
    desired: list[str]

    @property
    def new(self) -> list[str]:
        """The nodes that become voters."""
        return [name for name in self.desired if name not in self.former]


def has_own_voters(observation: Observation) -> bool:
    """Return whether the node's own environment sets the voters, which overrides the hosts file."""
    return bool(observation["running"]["environment"].get(VOTERS_VARIABLE))


def current_voters(views: Views, listed: NodeNames) -> list[str]:
    """Return the list that most voters use, or the `listed` voters of the hosts file if no voter reports one."""
    reported = [
        tuple(sorted(view["voter_node_ids"]))
        for name, view in views.items()
        if view and view["answers"] and view["voter_node_ids"] and name in view["voter_node_ids"]
    ]
    return _most_used(reported, sorted(listed)) if reported else list(listed)


def _most_used(lists: t.Iterable[tuple[str, ...]], preferred: list[str]) -> list[str]:
    """Return the most frequent list. `preferred` is the list of the hosts file, which wins a tie."""
    counts = collections.Counter(lists)
    most_used: tuple[str, ...] = max(counts, key=lambda names: (counts[names], names == tuple(preferred), names))
    return list(most_used)


def requested_change(cluster: Cluster, views: Views, observations: Observations) -> VoterChange | None:
    """Return the change of voters that the hosts file requests, or None if its list is active or no list is."""
    listed, hosts = list(cluster["voters"]), cluster["hosts"]
    desired = [name for name in listed if name in hosts and hosts[name]["belongs"]]
    active_lists = []
    for name, view in views.items():
        reported = (view["voter_node_ids"] if view else None) or ()
        votes = view and view["answers"] and name in reported
        if votes and not (name in observations and has_own_voters(observations[name])):
            active_lists.append(tuple(desired if _view.same_voters(reported, listed, desired) else sorted(reported)))
    active = _most_used(active_lists, desired) if active_lists else desired
    return None if active == desired else VoterChange(active, desired)


def refusals(
    change: VoterChange, managed: t.Collection[str], scope: t.Collection[str], reachable: t.Collection[str]
) -> list[str]:
    """Return why a run may not make the change, one sentence each.

    `managed` are the members that runs configure, and `reachable` the nodes that SSH reaches.
    """
    description = f"the hosts file changes the voters from {', '.join(change.former)} to {', '.join(change.desired)}"
    involved = [name for name in dict.fromkeys([*change.former, *change.desired]) if name in managed]
    excluded = [name for name in involved if name not in scope]
    if len(excluded) == len(involved):
        # The run touches no voter.
        return []
    if excluded:
        return [
            f"{description}, but the limit excludes {', '.join(excluded)}, so both lists would stay active. "
            "Run without --limit, or restore the previous list in p2p_voters"
        ]
    reasons = []
    for label, names in (("previous", change.former), ("new", change.desired)):
        reached = [name for name in names if name in reachable]
        if len(reached) < _view.quorum_size(names):
            reasons.append(
                f"{description}, but the {label} list has no quorum: SSH must reach {_view.quorum_size(names)} of its "
                f"{len(names)} voters, and reaches {', '.join(reached) or 'none'}. Bring the others back, or restore "
                "the previous list in p2p_voters"
            )
    if len(change.new) >= _view.quorum_size(change.desired):
        reasons.append(
            f"{description}, but {', '.join(change.new)} would have quorum without any previous voter. "
            "Change fewer voters at a time"
        )
    return reasons


def blocked_restarts(change: VoterChange, running: t.Iterable[str], available: t.Collection[str]) -> list[str]:
    """Return why the guard would refuse to restart RingRift's `running` voters, even if all `available` ones are up."""
    lists = (change.former, change.desired)
    blocked = [
        name
        for name in running
        if name in (*change.former, *change.desired)
        and not guard.has_enough_voters(name, available, lists, UPSTREAM_MIN_VOTERS)
    ]
    reason = (
        f"p2p_gone changes the voters to {', '.join(change.desired)}, but too few others would be up while "
        f"{_text.join_names(blocked)} restart for that. Give the entry of the lost voter the address of a new machine "
        "instead, and run without p2p_gone"
    )
    return [reason] if blocked else []


def replacements(
    cluster: Cluster, state: ClusterState, observations: Observations, unfit: NodeNames
) -> dict[str, tuple[str, str]]:
    """Return `{voter: (member, explanation)}` with the best replacement for each voter that is gone or `unfit`.

    Members at a provider without a voter are preferred, then those without a discrete GPU, then those with the longest
    uptime.
    """
    if not unfit:
        return {}
    hosts = cluster["hosts"]
    providers = [hosts[name]["provider"] for name in cluster["voters"] if name in hosts and name not in unfit]
    candidates = [
        name
        for name, host in hosts.items()
        if name in observations
        and name not in cluster["voters"]
        and not _file_findings.unfit_reasons(host)
        and name in state["nodes"]
        and state["nodes"][name]["connected"]
        # A voter that responds too late would not count towards quorum.
        and state["nodes"][name]["answers"] is not False
        and not _reports_nat(observations[name])
    ]

    def preference(name: str) -> tuple[int, bool, float, str]:
        host = hosts[name]
        days_up = _uptime(observations[name]) // 86400
        return providers.count(host["provider"]), host["discrete_gpu"], -days_up, name

    proposals = {}
    for voter in unfit:
        if not candidates:
            break
        best = min(candidates, key=preference)
        provider = hosts[best]["provider"]
        voter_count = providers.count(provider)
        other_voters = _text.pluralize(voter_count, "other voter") if voter_count else "no other voter"
        seen_by = state["nodes"][best]["seen_by"]
        proposals[voter] = (
            best,
            f"{best} is fit to be a voter: it is at {provider}, which has {other_voters}; its heartbeats reach "
            f"{_text.join_names(seen_by, 4)}; it has been up for {_uptime(observations[best]) / 3600:.0f} h",
        )
        candidates.remove(best)
        providers.append(provider)
    return proposals


def _reports_nat(observation: Observation) -> bool:
    return bool(observation["view"] and observation["view"]["nat_blocked"])


def _uptime(observation: Observation) -> float:
    # RingRift's orchestrator does not report its uptime in /status.
    return (observation["view"]["uptime_seconds"] if observation["view"] else None) or process_age(observation) or 0.0
