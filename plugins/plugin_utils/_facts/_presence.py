# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a node leads, follows or is silent, even if the run has no SSH access to it. Pure."""

import collections
import enum
import typing as t

from ...module_utils._cluster.view import View
from ...module_utils._observation.schema import Observation
from . import _failure_detector
from ._facts import has_heartbeat


class Presence(enum.Enum):
    """The role of a node's orchestrator, as far as the cluster knows it."""

    # It responds, and acted as leader at some time during the check.
    LEADS = enum.auto()
    # It responds, and never acted as leader.
    FOLLOWS = enum.auto()
    # It does not respond, but other nodes receive its heartbeats. Its role is unknown.
    HEARTBEAT_ONLY = enum.auto()
    # It does not respond, and no node received a heartbeat from it.
    SILENT = enum.auto()


# A preferred leader in one of these states counts as the active leader.
MAY_LEAD = (Presence.LEADS, Presence.HEARTBEAT_ONLY)


def responding_views(observations: t.Mapping[str, Observation]) -> list[tuple[str, View]]:
    """Return each response with the name of its node, including those that one node collected from others."""
    views = [(name, observation["view"]) for name, observation in observations.items()]
    for observation in observations.values():
        views += observation["others"].items()
    return [(name, view) for name, view in views if view and view["answers"]]


def has_led(view: View) -> bool:
    """Return whether the view's observer acted as leader at some time during the check."""
    return "leader" in (view["role"], *view["roles_seen"])


def presence_of(name: str, views: t.Sequence[tuple[str, View]]) -> Presence:
    """Return the presence of a node. `views` is the result of `responding_views`."""
    own_views = [view for observer, view in views if observer == name]
    if any(map(has_led, own_views)):
        return Presence.LEADS
    if own_views:
        return Presence.FOLLOWS
    has_heartbeats = any(has_heartbeat(view, name) for _observer, view in views)
    return Presence.HEARTBEAT_ONLY if has_heartbeats else Presence.SILENT


def reported_leaders(views: t.Sequence[tuple[str, View]]) -> set[str]:
    """Return the nodes that any node reported as leader during the check."""
    return {name for _observer, view in views for name in (view["leader_id"], *view["leaders_seen"]) if name}


def self_declared_leaders(views: t.Sequence[tuple[str, View]]) -> set[str]:
    """Return the nodes that can't be queried, but call themselves leader in the heartbeats that most nodes receive.

    While another node leads, no node reports them as its leader, so this is the only sign.
    """
    votes: collections.Counter[str] = collections.Counter()
    for _observer, view in views:
        for name, peer in view["peers"].items():
            if peer["moved"]:
                votes[name] += 1 if peer["claims_lead"] else -1
    return {name for name, count in votes.items() if count > 0} - {observer for observer, _view in views}


def stalled_for(name: str, observations: t.Mapping[str, Observation]) -> float | None:
    """Return for how many seconds the check has queried a node that accepts connections, but lets requests time out.

    The result is None if it responds, or if it refuses connections or can't be reached. The kernel accepts connections
    for a blocked process, which carries on in its old role once it continues.
    """
    views = _views_of(name, observations)
    if not views or any(view["answers"] for view in views):
        return None
    return max((view["window"] for view in views if view["error_kind"] == "timed_out"), default=None)


def _views_of(name: str, observations: t.Mapping[str, Observation]) -> list[View]:
    return [view for observation in observations.values() if (view := observation["others"].get(name))]


def has_stopped(name: str, observations: t.Mapping[str, Observation], runs_here: bool | None) -> bool:
    """Return whether it is proven that a silent node runs no orchestrator. A timeout is no proof.

    The listen queue of a blocked process fills up, and connections then time out as if its machine were off.
    `runs_here` is whether its process runs on the controller, or None if the controller is another machine.
    """
    if name in observations and _failure_detector.is_down(observations[name]):
        return True
    if runs_here is not None:
        return not runs_here
    is_refused = any(name in observation["not_listening"] for observation in observations.values())
    # An error of an unknown kind may have been a timeout.
    is_unknown = any(not view["answers"] and view["error_kind"] is None for view in _views_of(name, observations))
    return is_refused and not is_unknown and stalled_for(name, observations) is None


def quiet_for(name: str, observations: t.Mapping[str, Observation]) -> float | None:
    """Return the seconds since any node received a heartbeat from this one, or None if all have given up on it."""
    peers = [view["peers"][name] for _observer, view in responding_views(observations) if name in view["peers"]]
    return min((peer["quiet_for"] for peer in peers if peer["quiet_for"] is not None), default=None)
