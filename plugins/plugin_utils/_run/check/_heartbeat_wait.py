# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whose heartbeats a run waits for after its first check, which nodes it queries, and for how long. Pure."""

import math
import typing as t

from ....module_utils._cluster.view import LEADER_STABLE_SECONDS, ClusterState, View
from ..._base._task_results import ObserveResult, observation_of
from ..._diagnosis import _cluster_state
from ..._diagnosis.node import _crashes
from ..._facts import _facts, _failure_detector, _presence, _rare_heartbeats
from ..._records._run_types import RunSetup
from .._types import HeartbeatWait
from ..request import _inputs
from . import _vanished

# The maximum number of nodes that one node queries at the same time.
MAX_QUERIED_NODES = 32
# How long to wait if the run would restart none of the awaited nodes. The first value applies while quorum depends on
# them. Nodes send a heartbeat every 10 to 15 s.
QUORUM_WAIT_SECONDS = 60.0
SHORT_WAIT_SECONDS = 20.0
# The minimum wait if several nodes claim to lead: long enough to confirm that they do, plus one more response.
SPLIT_BRAIN_WAIT_SECONDS = LEADER_STABLE_SECONDS + 5.0


def awaited_nodes(
    setup: RunSetup,
    observed: t.Mapping[str, ObserveResult],
    views: t.Mapping[str, View | None],
    expected: t.Sequence[str],
    final: bool = False,
    only_diagnoses: bool = False,
) -> list[str]:
    """Return the expected nodes from which no heartbeat has been received yet, but still could be.

    Workers outside the limit are ignored. `final` is set for the check at the end of the run.
    """
    _views, state = _cluster_state.views_and_state(views, None, setup["expected"], setup["voters"])
    # Enough nodes have already confirmed that they receive no heartbeats from these.
    missed = [
        name for name, node in state["nodes"].items() if len(node["missed_by"]) >= _failure_detector.MIN_WITNESSES
    ]
    decided = {*state["connected_ids"], *missed, *down_nodes(observed), *setup["in_maintenance"]}
    decided.update(_vanished_nodes(setup, observed, views, state, only_diagnoses))
    if not final:
        # Workers that have just started get time to join, whether or not they have sent a heartbeat.
        joining = _joining_nodes(observed, setup["settings"]["p2p_join_grace"])
        decided.update(name for name in joining if name not in setup["voters"])
        observations = _inputs.observations(observed)
        decided.update(name for name in joining if _crashes.cannot_start(observations[name]))
    relevant = {*setup["scope"], *setup["voters"]}
    awaited = [name for name in expected if name in relevant and name not in decided]
    awaited += [name for name in _unresponsive_with_recent_heartbeat(setup, views) if name not in awaited]
    responding = _cluster_state.responses_by_node(views)
    # A node can't confirm its own heartbeat.
    return awaited if any(other != name for name in awaited for other in responding) else []


def _vanished_nodes(
    setup: RunSetup,
    observed: t.Mapping[str, ObserveResult],
    views: t.Mapping[str, View | None],
    state: ClusterState,
    only_diagnoses: bool,
) -> t.Iterator[str]:
    """Yield the nodes that have neither SSH nor recent heartbeats, unless the leader or quorum depends on them."""
    responding = _cluster_state.responses_by_node(views)
    essential = {*_presence.reported_leaders(list(responding.items()))}
    essential.update(() if state["quorum"]["ok"] else setup["voters"])
    unreachable = {name for name, result in observed.items() if result.get("unreachable")}
    unreachable.update(name for name in setup["voters_outside"] if name in setup["vanished"])
    for name in unreachable.difference(essential, responding):
        # Without an earlier report, only a heartbeat keeps a node's place as a seed or relay, however rare they are.
        keeps_place = only_diagnoses or name in setup["seen_lately"]
        max_age = _rare_heartbeats.MAX_HEARTBEAT_AGE if keeps_place else math.inf
        if _vanished.has_stopped_heartbeats(name, responding.values(), max_age):
            yield name


def _unresponsive_with_recent_heartbeat(setup: RunSetup, views: t.Mapping[str, View | None]) -> list[str]:
    """Return the leaders and unmanaged nodes that do not respond, but sent a heartbeat shortly before the check.

    Only their next heartbeat shows whether they are out of reach or have just died.
    """
    responses = list(_cluster_state.responses_by_node(views).items())
    names = {*setup["heard"], *setup["leaders_outside"], *_presence.reported_leaders(responses)} - set(setup["scope"])
    recent = []
    for name in sorted(names):
        ages = [view["peers"][name]["quiet_for"] for _observer, view in responses if name in view["peers"]]
        is_recent = any(age is not None and age < _rare_heartbeats.MAX_HEARTBEAT_AGE for age in ages)
        if is_recent and _presence.presence_of(name, responses) is _presence.Presence.SILENT:
            recent.append(name)
    return recent


def claimed_leaders(views: t.Mapping[str, View | None]) -> list[str]:
    """Return the nodes that claim to be the leader."""
    return [name for name, view in _cluster_state.responses_by_node(views).items() if view["role"] == "leader"]


def plan_wait(
    text: bytes,
    source: str,
    setup: RunSetup,
    observed: t.Mapping[str, ObserveResult],
    views: t.Mapping[str, View | None],
    awaited: t.Sequence[str],
    final: bool = False,
    leaders_known: bool = False,
    only_diagnoses: bool = False,
) -> HeartbeatWait | None:
    """Plan how to wait for the heartbeats of the `awaited` nodes, and how to monitor the leaders.

    Return None if SSH reaches no node that could query the others. `final` is set at the end of the run, when nothing
    more is restarted. With `leaders_known`, several leaders do not extend the wait.

    Raises RunError.
    """
    responding = _cluster_state.responses_by_node(views)
    reachable = [
        name for name in (*setup["voters"], *responding, *setup["scope"]) if observation_of(observed.get(name))
    ]
    if not reachable:
        return None
    readers = queue_readers(setup, observed)
    querying_node = next((name for name in (*readers, *reachable) if name in responding), reachable[0])
    watchers = [name for name in responding if name in setup["watch"]]
    # Querying these again would only add timeouts. Their heartbeats decide.
    unresponsive = _unresponsive_with_recent_heartbeat(setup, views)
    to_query = [name for name in awaited if name not in unresponsive]
    observers = dict.fromkeys([*setup["voters"], *claimed_leaders(views), *watchers, *to_query])
    excluded = {querying_node, *down_nodes(observed)}
    others = [name for name in observers if name not in excluded][:MAX_QUERIED_NODES]
    _views, state = _cluster_state.views_and_state(views, None, setup["expected"], setup["voters"])
    expected, timeout = _wait_condition(setup, observed, awaited, state["quorum"]["ok"])
    timeout = min(timeout, QUORUM_WAIT_SECONDS) if final else timeout
    # A process this young is reported as starting or crashing, however long its heartbeats stay away.
    if only_diagnoses and set(expected) <= set(_joining_nodes(observed, setup["settings"]["p2p_join_grace"])):
        timeout = min(timeout, SHORT_WAIT_SECONDS)
    cluster = _inputs.read_cluster(text, source, setup["settings"])
    if len(claimed_leaders(views)) > 1 and not leaders_known:
        timeout = max(timeout, SPLIT_BRAIN_WAIT_SECONDS)
    return {
        "asked": querying_node,
        "others": _inputs.endpoints(others, cluster),
        "expected": expected,
        "patience": timeout,
        "read_queue": bool(readers),
    }


def queue_readers(setup: RunSetup, observed: t.Mapping[str, ObserveResult]) -> list[str]:
    """Return the nodes that reach RingRift's leader, if the one that was to read its work queue does not."""
    observations = _inputs.observations(observed)
    readers = []
    for name, observation in observations.items():
        reports = observation["self_reports"]
        if observation["work_queues"] or any(report["queue_error"] for report in reports.values()):
            return []
        if any(view and view["role"] == "leader" and other in reports for other, view in observation["others"].items()):
            readers.append(name)
    # A leader that has no route for its queue gives neither a queue nor an error, whoever asks.
    return [] if set(readers).intersection(setup["askers"][:1]) else readers


def _wait_condition(
    setup: RunSetup, observed: t.Mapping[str, ObserveResult], awaited: t.Sequence[str], has_quorum: bool
) -> tuple[list[str], float]:
    """Return the nodes whose heartbeats end the wait, and the timeout in seconds.

    Heartbeats of other nodes that arrive during the wait count too.
    """
    window, observations = float(setup["settings"]["p2p_window"]), _inputs.observations(observed)
    # The run may only restart them if it can prove that they are disconnected.
    to_prove = [
        name for name in awaited if name in observations and not _failure_detector.has_full_disk(observations[name])
    ]
    voters = [] if has_quorum else [name for name in awaited if name in setup["voters"]]
    if to_prove:
        return list(dict.fromkeys([*to_prove, *voters])), window
    if voters:
        return voters, min(window, QUORUM_WAIT_SECONDS)
    return list(awaited) or setup["voters"], min(window, SHORT_WAIT_SECONDS)


def down_nodes(observed: t.Mapping[str, ObserveResult]) -> list[str]:
    """Return the nodes on which the check found no orchestrator process."""
    return [
        name for name, observation in _inputs.observations(observed).items() if _failure_detector.is_down(observation)
    ]


def _joining_nodes(observed: t.Mapping[str, ObserveResult], grace: float) -> list[str]:
    """Return the nodes whose process is younger than `grace` seconds."""
    ages = {name: _facts.process_age(observation) for name, observation in _inputs.observations(observed).items()}
    return [name for name, age in ages.items() if age is not None and age < grace]
