# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of the list of voters: whether a run may make them, and which nodes can replace a voter. Pure.

The embedded orchestrator moves to the new list by itself, one voter at a time, without restarts. RingRift's own
software reads the list when it starts, so its voters restart one by one. The guard asks for a majority of both lists.
"""

from __future__ import annotations

import collections
import typing as t

from ...module_utils._cluster import view as _view
from ...module_utils._cluster.view import State
from ...module_utils._observation.shapes import Observation
from .._base import _text
from .._hosts_file import _file_findings
from .._hosts_file._shapes import Cluster
from .._node_files._adopted import VOTERS
from .._observation._facts import Observations, Views

Names = t.Sequence[str]


class Change(t.NamedTuple):
    """A change from the list in force to that of the hosts file."""

    former: list[str]
    wanted: list[str]

    @property
    def new(self) -> list[str]:
        """Nodes that become voters."""
        return [name for name in self.wanted if name not in self.former]


def has_own_voters(observation: Observation) -> bool:
    """Whether the node's own environment sets the voters, which overrides the hosts file."""
    return bool(observation["running"]["environment"].get(VOTERS))


def current_voters(views: Views, listed: Names) -> list[str]:
    """The list that most of its voters use. If no voter reports one, the `listed` voters of the hosts file."""
    reported = [
        tuple(sorted(view["voter_node_ids"]))
        for name, view in views.items()
        if view and view["answers"] and view["voter_node_ids"] and name in view["voter_node_ids"]
    ]
    return _most_used(reported, sorted(listed)) if reported else list(listed)


def _most_used(lists: t.Iterable[tuple[str, ...]], preferred: list[str]) -> list[str]:
    """The list that is there most often. `preferred`: that of the hosts file, which decides between equals."""
    counts = collections.Counter(lists)
    most_used: tuple[str, ...] = max(counts, key=lambda names: (counts[names], names == tuple(preferred), names))
    return list(most_used)


def requested_change(cluster: Cluster, views: Views, observations: Observations) -> Change | None:
    """The change of voters that the hosts file asks for. None if its list is in force, or no list is."""
    wanted, hosts = list(cluster["voters"]), cluster["hosts"]
    needed = [name for name in wanted if name in hosts and hosts[name]["belongs"]]
    used = []
    for name, view in views.items():
        reported = (view["voter_node_ids"] if view else None) or ()
        votes = view and view["answers"] and name in reported and not _view.abstains(view)
        if votes and not (name in observations and has_own_voters(observations[name])):
            used.append(tuple(needed if _view.same_voters(reported, wanted, needed) else sorted(reported)))
    former = _most_used(used, needed) if used else needed
    return None if former == needed else Change(former, needed)


def refusals(
    change: Change, members: t.Collection[str], scope: t.Collection[str], reachable: t.Collection[str]
) -> list[str]:
    """Why a run may not make the change, one sentence each. `reachable`: the nodes that answer over SSH."""
    lists = f"the voters are to change from {', '.join(change.former)} to {', '.join(change.wanted)}"
    both = [name for name in dict.fromkeys([*change.former, *change.wanted]) if name in members]
    outside = [name for name in both if name not in scope]
    if len(outside) == len(both):
        # The run touches no voter.
        return []
    if outside:
        return [
            f"{lists}, and the limit leaves out {', '.join(outside)}: two lists would stay in force. "
            "Run without --limit, or put the former list back into p2p_voters"
        ]
    found = []
    for which, names in (("former", change.former), ("new", change.wanted)):
        there = [name for name in names if name in reachable]
        if len(there) < _view.majority(names):
            found.append(
                f"{lists}, and a majority of the {which} list is missing: {_view.majority(names)} of {len(names)} have "
                f"to be reached over SSH, and only {', '.join(there) or 'none'} can be. Bring others back, or put the "
                "former list back into p2p_voters"
            )
    if len(change.new) >= _view.majority(change.wanted):
        found.append(
            f"{lists}, and {', '.join(change.new)} alone would be a majority of it, which nothing would tie to the "
            "voters before them: change fewer at a time"
        )
    return found


def replacements(
    cluster: Cluster, state: State, observations: Observations, unfit: Names
) -> dict[str, tuple[str, str]]:
    """`{voter: (member, reason)}`: the best replacement for each voter that is gone or `unfit`, and why it is fit.

    The best members are at a provider without a voter, then those without a discrete GPU, then those that have been up
    longest.
    """
    if not unfit:
        return {}
    hosts = cluster["hosts"]
    providers = [hosts[name]["provider"] for name in cluster["voters"] if name in hosts and name not in unfit]
    fit = [
        name
        for name, host in hosts.items()
        if name in observations
        and name not in cluster["voters"]
        and not _file_findings.unfit_reasons(host)
        and name in state["nodes"]
        and state["nodes"][name]["connected"]
        # A voter that answers too late does not count.
        and state["nodes"][name]["answers"] is not False
        and not _reports_nat(observations[name])
    ]

    def order(name: str) -> tuple[int, bool, float, str]:
        host = hosts[name]
        days_up = _uptime(observations[name]) // 86400
        return providers.count(host["provider"]), host["discrete_gpu"], -days_up, name

    found = {}
    for voter in unfit:
        if not fit:
            break
        best = min(fit, key=order)
        provider = hosts[best]["provider"]
        others = providers.count(provider)
        seen_by = state["nodes"][best]["seen_by"]
        found[voter] = (
            best,
            f"{best} is fit to be a voter: at {provider}, which has {others or 'no'} other voter{'s' * (others > 1)}; "
            f"seen by {_text.names(seen_by, 4)}; up for {_uptime(observations[best]) / 3600:.0f} h",
        )
        fit.remove(best)
        providers.append(provider)
    return found


def _reports_nat(observation: Observation) -> bool:
    return bool(observation["view"] and observation["view"]["nat_blocked"])


def _uptime(observation: Observation) -> float:
    return (observation["view"]["uptime_seconds"] if observation["view"] else None) or 0.0
