# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""For which nodes a run listens again after its first look, who is asked, and for how long. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import LEADER_SECONDS, View
from .._base._results import ObserveResult, observation_of
from .._diagnosis import _state
from .._observation import _contacts, _facts, _presence, _proof
from .._report._run_shapes import Setup
from . import _inputs
from ._shapes import ClusterWatch

# How many nodes one node asks at the same time.
MOST_ASKED = 32
# Seconds to listen if the run would restart none of the unheard nodes: while the majority depends on them, and
# otherwise. Nodes send a heartbeat every 10 to 15 s.
MAJORITY_LOOK = 60.0
SHORT_LOOK = 20.0
# Seconds to listen at least if several nodes lead: the time for which they have to, and one more answer.
LEADERS_LOOK = LEADER_SECONDS + 5.0


def unheard(
    setup: Setup,
    observed: t.Mapping[str, ObserveResult],
    views: t.Mapping[str, View | None],
    expected: t.Sequence[str],
    last: bool = False,
) -> list[str]:
    """The expected nodes that nobody has heard yet, and somebody may still hear. `last`: at the end of the run.

    Workers outside the limit are none of the run's business.
    """
    _views, state = _state.views_and_state(views, None, setup["expected"], setup["voters"])
    # Enough nodes have proved already that they don't hear these.
    missed = [name for name, node in state["nodes"].items() if len(node["missed_by"]) >= _proof.WITNESSES]
    known = {*state["connected_ids"], *missed, *down(observed), *setup["in_maintenance"]}
    if not last:
        # Workers that were started a moment ago are left to join, whether they are heard already or not.
        known |= set(_joining(observed, setup["settings"]["p2p_join_grace"])) - set(setup["voters"])
    own = {*setup["scope"], *setup["voters"]}
    found = [name for name in expected if name in own and name not in known]
    found += [name for name in _recently_heard(setup, views) if name not in found]
    answering = _state.answering(views)
    # Nobody hears itself.
    return found if any(other != name for name in found for other in answering) else []


def _recently_heard(setup: Setup, views: t.Mapping[str, View | None]) -> list[str]:
    """Return the leaders and unmanaged nodes that do not respond, but sent a heartbeat shortly before the check.

    Only their next heartbeat shows whether they are out of reach or have just died.
    """
    responses = list(_state.answering(views).items())
    names = {*setup["heard"], *setup["leaders_outside"], *_presence.named_leaders(responses)} - set(setup["scope"])
    recent = []
    for name in sorted(names):
        ages = [view["peers"][name]["quiet_for"] for _observer, view in responses if name in view["peers"]]
        is_recent = any(age is not None and age < _contacts.QUIET for age in ages)
        if is_recent and _presence.of(name, responses) is _presence.Presence.SILENT:
            recent.append(name)
    return recent


def claiming(views: t.Mapping[str, View | None]) -> list[str]:
    """The nodes that call themselves the leader."""
    return [name for name, view in _state.answering(views).items() if view["role"] == "leader"]


def cluster_watch(
    text: bytes,
    source: str,
    setup: Setup,
    observed: t.Mapping[str, ObserveResult],
    views: t.Mapping[str, View | None],
    unheard: t.Sequence[str],
    last: bool = False,
    leaders_known: bool = False,
) -> ClusterWatch | None:
    """How to listen for the `unheard` nodes and to those that lead. None if SSH reaches no node that could ask others.

    `last`: at the end of the run, when nothing is restarted any more. `leaders_known`: several leaders are no reason
    to listen for longer.

    Raises RunError.
    """
    answering = _state.answering(views)
    able = [name for name in (*setup["voters"], *answering, *setup["scope"]) if observation_of(observed.get(name))]
    if not able:
        return None
    asked = next((name for name in able if name in answering), able[0])
    watching = [name for name in answering if name in setup["watch"]]
    # Asking these again would only add timeouts. Their heartbeats decide.
    unresponsive = _recently_heard(setup, views)
    to_ask = [name for name in unheard if name not in unresponsive]
    listening = dict.fromkeys([*setup["voters"], *claiming(views), *watching, *to_ask])
    not_asked = {asked, *down(observed)}
    others = [name for name in listening if name not in not_asked][:MOST_ASKED]
    _views, state = _state.views_and_state(views, None, setup["expected"], setup["voters"])
    expected, patience = _listening_time(setup, observed, unheard, state["quorum"]["ok"])
    patience = min(patience, MAJORITY_LOOK) if last else patience
    if len(claiming(views)) > 1 and not leaders_known:
        patience = max(patience, LEADERS_LOOK)
    cluster = _inputs.read_cluster(text, source, setup["settings"])
    return {"asked": asked, "others": _inputs.endpoints(others, cluster), "expected": expected, "patience": patience}


def _listening_time(
    setup: Setup, observed: t.Mapping[str, ObserveResult], unheard: t.Sequence[str], majority: bool
) -> tuple[list[str], float]:
    """The nodes whose heartbeats end the listening, and after how many seconds it ends without them.

    Meanwhile, the others may be heard, too.
    """
    window, seen = float(setup["settings"]["p2p_window"]), _inputs.observations(observed)
    # Only proof that they are out lets the run restart them.
    to_prove = [name for name in unheard if name in seen and not _proof.has_full_disk(seen[name])]
    voters = [] if majority else [name for name in unheard if name in setup["voters"]]
    if to_prove:
        return list(dict.fromkeys([*to_prove, *voters])), window
    if voters:
        return voters, min(window, MAJORITY_LOOK)
    return list(unheard) or setup["voters"], min(window, SHORT_LOOK)


def down(observed: t.Mapping[str, ObserveResult]) -> list[str]:
    """The nodes that run no orchestrator, as they say themselves."""
    return [name for name, item in _inputs.observations(observed).items() if _proof.is_down(item)]


def _joining(observed: t.Mapping[str, ObserveResult], grace: float) -> list[str]:
    """The nodes whose process is younger than `grace` seconds."""
    ages = {name: _facts.process_age(item) for name, item in _inputs.observations(observed).items()}
    return [name for name, age in ages.items() if age is not None and age < grace]
