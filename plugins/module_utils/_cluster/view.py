# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarize what nodes report about their cluster, and evaluate it. Pure: no clock, no network, no files.

A `Sample` is one response of one node. A `View` is what one node reported over a window. A `ClusterState` is what all
views together prove (`evaluate_cluster`). One sample proves nothing about a peer; only a heartbeat timestamp that
advances does.
"""

from __future__ import annotations

import contextlib
import itertools
import math
import typing as t
from datetime import datetime, timezone

from .heartbeats import MAX_CLOCK_SKEW, RECENT_HEARTBEAT_SECONDS, HeartbeatTracker

Json = dict[str, t.Any]
# Why a request has failed. Decisions read this, and never the message. Beside a message, None means unknown.
# `port_closed` is a refusal by the machine, and `server_error` is an HTTP status of 500 or more.
ErrorKind = t.Literal["timed_out", "port_closed", "server_error", "other"]


@t.final
class RawSample(t.TypedDict):
    """One unprocessed response of one node."""

    # Seconds on a monotonic clock, which is the same for all samples of a window.
    time: float
    # The bodies of `GET /status` and `GET /health`.
    status: Json | None
    health: Json | None
    error: str | None
    error_kind: ErrorKind | None
    # Epoch seconds on the responding node's clock, if it reports them.
    clock: float | None


if t.TYPE_CHECKING:
    Role = t.Literal["leader", "follower", "candidate"]
else:
    # An orchestrator may report other roles.
    Role = str


class NodeFacts(t.TypedDict):
    """What a node reports about itself."""

    role: Role | None
    leader_id: str | None
    voter_node_ids: list[str] | None
    nat_blocked: bool | None
    relay_via: str | None
    capabilities: list[str] | None
    version: str | None
    # The uptime of the orchestrator, not of the machine.
    uptime_seconds: float | None


@t.final
class Sample(NodeFacts):
    """The parts of a response that a `View` needs. It is small enough to keep and send hundreds."""

    time: float
    clock: float | None
    answers: bool
    error: str | None
    error_kind: ErrorKind | None
    node_id: str | None
    # The last heartbeat of each peer, in epoch seconds.
    peers: dict[str, float | None] | None
    # After how many seconds without a heartbeat the node declares each peer dead, if the software reports that.
    patience: dict[str, float]
    # The peers that called themselves leader in their last heartbeat.
    leading_peers: list[str]


class PeerStatus(t.TypedDict):
    """What one observer knows about the heartbeats of one peer."""

    # Whether it sent a heartbeat within the window.
    moved: bool
    # Whether it sent none for a whole window. Both are false if the responses were too few or too late to decide.
    silent: bool
    # Seconds since its last heartbeat. None if the observer has declared it dead, or does not report its timeout.
    quiet_for: float | None
    # Whether it called itself leader in its last heartbeat. Only a check reports that.
    claims_lead: bool


class View(NodeFacts):
    """What one node reports about its cluster over a window."""

    observer: str
    # Whether the node responded to the newest request, under the right name.
    answers: bool
    error: str | None
    error_kind: ErrorKind | None
    # The name in the newest response, if it is not the observer's.
    other_name: str | None
    samples: int
    # How many requests got no response.
    failures: int
    window: float
    roles_seen: list[Role]
    leaders_seen: list[str]
    # For how many seconds it has reported its current leader, with the same role.
    leader_for: float
    peers: dict[str, PeerStatus]


# A second leader may claim the lead every 30 s, so a leader has to be watched for longer.
LEADER_STABLE_SECONDS = 35.0
# In RingRift's orchestrator, a leader that is not a voter grants no lease. Its followers drop it every half minute, and
# adopt it again with the next heartbeat. A gap of up to this many seconds is not a change of leader.
MAX_LEADER_GAP = 20.0

# The role and leader that a node reports.
Leadership = tuple[Role | None, str | None]

# The view of each node, or None for a node that was queried and did not respond.
Views = t.Mapping[str, View | None]


class Quorum(t.TypedDict):
    voters: int
    alive: int
    alive_ids: list[str]
    majority: int
    ok: bool


class NodeState(t.TypedDict):
    connected: bool
    # None if the node was not queried.
    answers: bool | None
    seen_by: list[str]
    # The nodes that received no heartbeat from it for a whole window.
    missed_by: list[str]
    role: Role | None
    leader_id: str | None


class StateSummary(t.TypedDict):
    """What all views together prove about the cluster as a whole."""

    expected: int
    connected: int
    connected_ids: list[str]
    missing: list[str]
    leader: str | None
    leaders_seen: list[str]
    leader_agreed: bool
    quorum: Quorum


class ClusterState(StateSummary):
    """What all views together prove about the cluster and each of its nodes."""

    nodes: dict[str, NodeState]


class MonitoredState(ClusterState):
    """A state after several rounds of samples."""

    samples: int
    # Seconds for which the cluster has been healthy under the same leader.
    stable_for: float
    healthy: bool
    reason: str | None


class StabilityResult(MonitoredState):
    reached: bool


class SampleRound(t.TypedDict):
    """One response from every node that is queried."""

    time: float
    nodes: t.Mapping[str, RawSample | Sample]


_Value = t.TypeVar("_Value")


def as_mapping(value: object) -> t.Mapping[str, t.Any]:
    """Return the value if it is a mapping, or an empty one if that part was not collected or has another type."""
    return value if isinstance(value, dict) and not isinstance(value.get("error"), str) else {}


def _text(value: object) -> str | None:
    return value if isinstance(value, str) and value else None


def as_number(value: object) -> float | None:
    """Return the value if it is a finite number."""
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        return None
    try:
        return float(value) if math.isfinite(value) else None
    except OverflowError:
        return None


def _boolean(value: object) -> bool | None:
    return value if isinstance(value, bool) else None


def epoch_seconds(value: object) -> float | None:
    """Convert a number, a numeric string or an ISO 8601 time (UTC by default) to epoch seconds, or return None."""
    if not isinstance(value, str):
        return as_number(value)
    with contextlib.suppress(ValueError):
        return as_number(float(value))
    with contextlib.suppress(ValueError):
        moment = datetime.fromisoformat(value.replace("Z", "+00:00"))
        return (moment if moment.tzinfo else moment.replace(tzinfo=timezone.utc)).timestamp()
    return None


def _names(value: object) -> list[str] | None:
    return [name for name in value if isinstance(name, str)] if isinstance(value, (list, tuple)) else None


def _first(values: t.Iterable[_Value | None]) -> _Value | None:
    """Return the first value that is not None."""
    return next((value for value in values if value is not None), None)


def _heartbeats(status: t.Mapping[str, t.Any]) -> dict[str, float | None]:
    """Return each peer's last heartbeat in epoch seconds. If `peers` and `all_peers` differ, the later one wins."""
    last_heartbeats: dict[str, float | None] = {}
    for part in ("all_peers", "peers"):
        for name, record in as_mapping(status.get(part)).items():
            if isinstance(record, dict) and isinstance(name, str):
                beats = (last_heartbeats.get(name), epoch_seconds(record.get("last_heartbeat")))
                last_heartbeats[name] = max((beat for beat in beats if beat is not None), default=None)
    return last_heartbeats


def _peer_timeouts(status: t.Mapping[str, t.Any]) -> dict[str, float]:
    """Return after how many seconds without a heartbeat RingRift's orchestrator declares each peer dead."""
    records = {name: as_mapping(record) for name, record in as_mapping(status.get("peers")).items()}
    timeouts = {str(name): as_number(record.get("effective_timeout")) for name, record in records.items()}
    return {name: seconds for name, seconds in timeouts.items() if seconds}


def _leading_peers(status: t.Mapping[str, t.Any]) -> list[str]:
    records = {**as_mapping(status.get("all_peers")), **as_mapping(status.get("peers"))}
    # If RingRift's orchestrator follows another node, it stores the peer's role as `follower`, but keeps `leader_id`.
    return [
        str(name)
        for name, record in records.items()
        if as_mapping(record).get("role") == "leader" or as_mapping(record).get("leader_id") == name
    ]


def reduce_sample(sample: RawSample | Sample) -> Sample:
    """Return the parts of a response that a `View` needs. A sample that is already reduced is returned unchanged."""
    if "answers" in sample:
        return sample
    status, health = as_mapping(sample.get("status")), as_mapping(sample.get("health"))
    self_status = as_mapping(status.get("self"))
    leaders = (status.get("leader_id"), status.get("effective_leader_id"), health.get("leader_id"))
    has_peers = any(as_mapping(status.get(part)) or status.get(part) == {} for part in ("peers", "all_peers"))
    return {
        "time": float(sample.get("time") or 0.0),
        "clock": sample.get("clock"),
        "answers": bool(status or health),
        "error": sample.get("error") or (None if status or health else "no answer"),
        "error_kind": sample.get("error_kind"),
        "node_id": _text(status.get("node_id")) or _text(health.get("node_id")),
        "role": t.cast("Role | None", _text(status.get("role")) or _text(health.get("role"))),
        "leader_id": _first(map(_text, leaders)),
        "voter_node_ids": _names(status.get("voter_node_ids")),
        "nat_blocked": _boolean(self_status.get("nat_blocked")),
        "relay_via": _text(self_status.get("relay_via")),
        "capabilities": _names(self_status.get("capabilities")),
        "version": _text(self_status.get("version")) or _text(status.get("version")) or _text(health.get("version")),
        "uptime_seconds": as_number(health.get("uptime_seconds", status.get("uptime_seconds"))),
        "peers": _heartbeats(status) if has_peers else None,
        "patience": _peer_timeouts(status),
        "leading_peers": _leading_peers(status),
    }


def recent_peers(sample: Sample, seconds: float) -> set[str]:
    """Return the peers of RingRift's orchestrator whose last heartbeat is at most `seconds` old."""
    clock, heartbeats = sample["clock"], sample["peers"] or {}
    return {
        peer
        for peer in sample["patience"]
        if clock is not None
        and (beat := heartbeats.get(peer)) is not None
        and -MAX_CLOCK_SKEW <= clock - beat <= seconds
    }


def _peers(samples: t.Iterable[Sample | None]) -> dict[str, PeerStatus]:
    """Return what one observer's records prove about each peer. `samples` is ordered oldest first."""
    heartbeats = HeartbeatTracker()
    for sample in samples:
        if sample and sample["answers"]:
            heartbeats.add(sample)
    return {
        peer: {"moved": peer in heartbeats.moved, "silent": False, "quiet_for": None, "claims_lead": False}
        for peer in heartbeats.last_heartbeats
    }


def _unique(values: t.Iterable[_Value | None]) -> list[_Value]:
    return list(dict.fromkeys(value for value in values if value is not None))


def view_from_samples(observer: str, samples: t.Sequence[RawSample | Sample]) -> View:
    """Return the view of `observer`, the node's name in the hosts file, from its `samples`, oldest first.

    A node that responds under another name, such as its host name, counts as not responding. This function never
    raises, whatever a node sends.
    """
    reduced = [reduce_sample(sample) for sample in samples]
    responses = [sample for sample in reduced if sample["answers"]]
    newest_first = responses[::-1]
    newest = newest_first[0] if newest_first else None

    responds = bool(reduced and reduced[-1]["answers"])
    error = reduced[-1]["error"] if reduced else "not sampled"
    error_kind = reduced[-1].get("error_kind") if reduced else None
    name = _first(sample["node_id"] for sample in newest_first)
    other_name = name if responds and name != observer else None
    if other_name:
        responds, error, error_kind = False, f"responds under the name {other_name}", "other"
    return {
        "observer": observer,
        "answers": responds,
        "error": None if responds else error,
        "error_kind": None if responds else error_kind,
        "other_name": other_name,
        "samples": len(reduced),
        "failures": len(reduced) - len(responses),
        "window": reduced[-1]["time"] - reduced[0]["time"] if reduced else 0.0,
        "roles_seen": _unique(sample["role"] for sample in responses),
        "leaders_seen": _unique(sample["leader_id"] for sample in responses),
        "leader_for": _leader_for(newest_first),
        # These values can be cleared, so only the newest response counts.
        "role": newest["role"] if newest else None,
        "leader_id": newest["leader_id"] if newest else None,
        "relay_via": newest["relay_via"] if newest else None,
        # These values persist, so the newest response that has them counts.
        "voter_node_ids": _first(sample["voter_node_ids"] for sample in newest_first),
        "nat_blocked": _first(sample["nat_blocked"] for sample in newest_first),
        "capabilities": _first(sample["capabilities"] for sample in newest_first),
        "version": _first(sample["version"] for sample in newest_first),
        "uptime_seconds": _first(sample["uptime_seconds"] for sample in newest_first),
        "peers": _peers(responses),
    }


def leadership_of(sample: Sample) -> Leadership:
    """Return the role and leader in a response."""
    return sample["role"], sample["leader_id"]


def _leader_for(newest_first: t.Sequence[Sample]) -> float:
    """Return for how many seconds a node has reported the same role and leader."""
    unchanged = list(
        itertools.takewhile(lambda sample: leadership_of(sample) == leadership_of(newest_first[0]), newest_first)
    )
    return unchanged[0]["time"] - unchanged[-1]["time"] if unchanged else 0.0


def with_window_leader(view: View | None) -> View | None:
    """Return the view with its leader smoothed over the window, for reports. The guard uses the newest response.

    If the newest response has no leader and the node reported only one within the window, that one is used: an
    orchestrator that is blocked for a moment does not disagree. If the node has reported its leader for
    LEADER_STABLE_SECONDS, earlier leaders are dropped, because there was an election.
    """
    if view and view["leader_id"] and view.get("leader_for", 0.0) >= LEADER_STABLE_SECONDS:
        return {**view, "leaders_seen": [view["leader_id"]], "roles_seen": [view["role"]] if view["role"] else []}
    if view and view["leader_id"] is None and len(view["leaders_seen"]) == 1:
        return {**view, "leader_id": view["leaders_seen"][0]}
    return view


def quorum_size(voters: t.Iterable[str]) -> int:
    """Return how many of the `voters` form a quorum."""
    return len(set(voters)) // 2 + 1


def same_voters(reported: t.Collection[str], listed: t.Collection[str], needed: t.Collection[str]) -> bool:
    """Return whether the voters that a node reports are those `listed` in the hosts file.

    Listed voters that are not `needed`, because they are disconnected, may be missing.
    """
    return set(needed) <= set(reported) <= {*listed, *needed}


def evaluate_cluster(
    views: Views, expected: t.Iterable[str], voters: t.Iterable[str], without: t.Iterable[str] = ()
) -> ClusterState:
    """Return what the views together prove.

    `expected` and `voters` are names from the hosts file. Nodes in `without` count as down whatever they report.

    A node is connected if another responding node has received its heartbeat within the window, so a busy node that
    responds too late can still be connected. A voter counts towards quorum if it is connected, and responds or was
    not queried.
    """
    down = set(without)
    voters = _unique(voters)
    expected = _unique(expected)
    names = _unique([*expected, *voters, *views])
    responding = {name: view for name, view in views.items() if view and view["answers"] and name not in down}
    seen_by: dict[str, list[str]] = {name: [] for name in names}
    missed_by: dict[str, list[str]] = {name: [] for name in names}
    for observer, view in responding.items():
        for peer, peer_status in view["peers"].items():
            if peer == observer or peer not in seen_by:
                continue
            if peer_status["moved"]:
                seen_by[peer].append(observer)
            elif peer_status.get("silent"):
                missed_by[peer].append(observer)

    nodes: dict[str, NodeState] = {}
    for name in names:
        own_view = views.get(name)
        answers = bool(own_view and own_view["answers"]) if name in views else None
        nodes[name] = {
            # The only node of a cluster has no peer that could receive its heartbeats.
            "connected": name not in down and bool(seen_by[name] or (answers and len(names) == 1)),
            "answers": answers,
            "seen_by": seen_by[name],
            "missed_by": missed_by[name],
            "role": own_view["role"] if own_view else None,
            "leader_id": own_view["leader_id"] if own_view else None,
        }

    alive = [name for name in voters if nodes[name]["connected"] and nodes[name]["answers"] is not False]
    reported_leaders = {responding[name]["leader_id"] for name in (alive if voters else expected) if name in responding}
    claiming = {name for name, view in responding.items() if view["role"] == "leader"}
    leader = next(iter(reported_leaders)) if len(reported_leaders) == 1 else None
    # A leader that is not a voter may be out of reach, such as a Mac behind a home router. Others see its heartbeat.
    leader_has_heartbeat = (
        leader is not None
        and leader not in (*voters, *responding)
        and any(leader in view["peers"] and view["peers"][leader]["moved"] for view in responding.values())
    )
    connected_ids = [name for name in expected if nodes[name]["connected"]]
    return {
        "expected": len(expected),
        "connected": len(connected_ids),
        "connected_ids": connected_ids,
        "missing": [name for name in expected if not nodes[name]["connected"]],
        "leader": leader,
        "leaders_seen": _unique(seen for view in responding.values() for seen in view["leaders_seen"]),
        "leader_agreed": leader is not None and (claiming == {leader} or (leader_has_heartbeat and not claiming)),
        "quorum": {
            "voters": len(voters),
            "alive": len(alive),
            "alive_ids": alive,
            "majority": quorum_size(voters),
            "ok": bool(voters) and len(alive) >= quorum_size(voters),
        },
        "nodes": nodes,
    }


def describe_leaders(state: ClusterState) -> str:
    """Describe which leaders the nodes report and which nodes claim to lead, for messages about a disagreement."""
    responding = {name: node for name, node in state["nodes"].items() if node["answers"]}
    reported = sorted({node["leader_id"] or "nobody" for node in responding.values()})
    claiming = sorted(name for name, node in responding.items() if node["role"] == "leader")
    return (
        f"reported leaders: {', '.join(reported) or 'none'}; nodes that claim to lead: {', '.join(claiming) or 'none'}"
    )


def health_problems(state: ClusterState, min_connected: int) -> list[str]:
    """Return why a cluster is not healthy, one sentence each. The list is empty if it is healthy."""
    problems = []
    if state["connected"] < min_connected:
        problems.append(
            f"{state['connected']} of {state['expected']} nodes are connected, {min_connected} are required; missing: "
            f"{', '.join(state['missing'])}"
        )
    quorum = state["quorum"]
    if not quorum["ok"]:
        problems.append(f"{quorum['alive']} of {quorum['voters']} voters are alive, quorum needs {quorum['majority']}")
    if not state["leader_agreed"]:
        problems.append(f"there is no agreed leader: {describe_leaders(state)}")
    return problems


def check_stability(state: MonitoredState, stable_for: float) -> StabilityResult:
    """Add to the state whether the cluster has been healthy under one leader for the last `stable_for` seconds."""
    is_stable = state["healthy"] and state["stable_for"] >= stable_for
    reason = state["reason"]
    if state["healthy"] and not is_stable:
        reason = f"healthy for only {state['stable_for']:.1f} s, {stable_for:g} s are required"
    return {**state, "reached": is_stable, "reason": reason}


def _with_new_heartbeats(view: View, peers: t.Iterable[str]) -> View:
    """Return a copy of a view in which these peers have sent a new heartbeat."""
    received = dict.fromkeys(peers, PeerStatus(moved=True, silent=False, quiet_for=None, claims_lead=False))
    return {**view, "peers": {**view["peers"], **received}}


class ClusterMonitor:
    """Evaluates a cluster over a sliding window of rounds. Each round has its own time."""

    def __init__(
        self,
        expected: t.Iterable[str],
        voters: t.Iterable[str],
        without: t.Iterable[str] = (),
        min_connected: int | None = None,
        window: float = 30.0,
        listed: t.Collection[str] = (),
        required_leader: str | None = None,
        heartbeats_before: t.Collection[str] = (),
    ) -> None:
        """Start with an empty window. `listed` has the hosts file's voters, if the nodes must use that list.

        `heartbeats_before` lists the nodes whose new heartbeats another monitor has just seen. They are connected while
        they respond and their last heartbeat is recent.
        """
        self.required_leader = required_leader
        self.heartbeats_before = set(heartbeats_before)
        self.expected = list(expected)
        self.voters = list(voters)
        self.without = list(without)
        self.min_connected = len(self.expected) if min_connected is None else min_connected
        self.window = window
        self.listed = listed
        self.samples = 0
        self.stable_for = 0.0
        self._rounds: list[tuple[float, dict[str, Sample]]] = []
        self._healthy_since: float | None = None
        self._leader: str | None = None
        # The leader that each node reported last, and when.
        self._last_reported_leader: dict[str, tuple[str, float]] = {}

    def resume(self, leader: str, healthy_since: float) -> None:
        """Continue a stable period that another monitor has observed. It ends if the next round contradicts it."""
        self._leader, self._healthy_since = leader, healthy_since

    def add(self, this_round: SampleRound) -> MonitoredState:
        """Add a round, and return the state over the window."""
        now = this_round["time"]
        # One round from before the window is kept, so that the rounds span the whole window.
        while len(self._rounds) > 1 and now - self._rounds[1][0] >= self.window:
            self._rounds.pop(0)
        self._rounds.append((now, {name: reduce_sample(sample) for name, sample in this_round["nodes"].items()}))
        self.samples += 1
        views = self._fill_leader_gaps(self.views(), now)
        for name, recent in self._recent_peers(views).items() if self.heartbeats_before else ():
            views[name] = _with_new_heartbeats(views[name], recent & self.heartbeats_before)
        state, problems = self._evaluate(views)
        # Health needs new heartbeats and a reported leader, but the stable period does not have to wait for the first.
        likely, likely_problems = self._evaluate(self._with_recent_heartbeats(views)) if problems else (state, problems)
        if likely_problems or likely["leader"] != self._leader:
            self._healthy_since = None
        self._leader = likely["leader"]
        if not likely_problems and self._healthy_since is None:
            self._healthy_since = now
        self.stable_for = 0.0 if problems or self._healthy_since is None else now - self._healthy_since
        return {
            **state,
            "samples": self.samples,
            "stable_for": self.stable_for,
            "healthy": not problems,
            "reason": "; ".join(problems) or None,
        }

    def _evaluate(self, views: Views) -> tuple[ClusterState, list[str]]:
        """Return the state that the views show, and why it is not healthy."""
        state = evaluate_cluster(views, self.expected, self.voters, self.without)
        problems = health_problems(state, self.min_connected) + self._voter_list_problems()
        if state["leader_agreed"] and self.required_leader not in (None, state["leader"]):
            problems.append(f"{state['leader']} leads instead of {self.required_leader}")
        return state, problems

    def _with_recent_heartbeats(self, views: t.Mapping[str, View]) -> dict[str, View]:
        """Return the views with recent heartbeats counted as new ones, except those of nodes that do not respond.

        A follower without a leader gets the only one that sends such heartbeats, because it adopts that with the next.
        """
        result = {}
        for name, recent in self._recent_peers(views).items():
            view = result[name] = _with_new_heartbeats(views[name], recent)
            leaders = recent.intersection(self._rounds[-1][1][name]["leading_peers"])
            if view["role"] == "follower" and view["leader_id"] is None and len(leaders) == 1:
                view["leader_id"] = leaders.pop()
        return result

    def _recent_peers(self, views: t.Mapping[str, View]) -> dict[str, set[str]]:
        """Return each node's peers with a recent heartbeat in the newest round, without those that do not respond."""
        limit = min(RECENT_HEARTBEAT_SECONDS, self.window)
        unresponsive = {name for name, view in views.items() if not view["answers"]}
        return {name: recent_peers(self._rounds[-1][1][name], limit) - unresponsive for name in views}

    def heartbeat_senders(self, leader: str | None = None) -> set[str]:
        """Return the nodes from which another one has received a new heartbeat within the window.

        `leader` is considered too, even if it is neither expected nor queried.
        """
        state = evaluate_cluster(self.views(), _unique([*self.expected, leader]), self.voters)
        return {name for name, node in state["nodes"].items() if node["seen_by"]}

    def views_for_rejoin(self, node: str) -> dict[str, View]:
        """Return the views in which the followers other than `node` already report the leader that they will adopt.

        RingRift's followers report no leader for part of each minute, which says nothing about the restarted node.
        """
        views = self.views()
        for name, likely in self._with_recent_heartbeats(views).items():
            if name != node:
                views[name]["leader_id"] = likely["leader_id"]
        return views

    def _fill_leader_gaps(self, views: dict[str, View], now: float) -> dict[str, View]:
        """Return the views with the last leader filled in where RingRift's orchestrator briefly reports none."""
        for name, view in views.items():
            if view["leader_id"] and view["answers"]:
                self._last_reported_leader[name] = view["leader_id"], now
            elif name in self._last_reported_leader and now - self._last_reported_leader[name][1] <= MAX_LEADER_GAP:
                view["leader_id"] = self._last_reported_leader[name][0]
        return views

    def _voter_list_problems(self) -> list[str]:
        """Return a problem if any voter uses a voter list that differs from the hosts file."""
        voter_lists = {
            name: view["voter_node_ids"] for name, view in self.views().items() if self.listed and view["answers"]
        }
        mismatches = [
            f"{name} lists {', '.join(names)}"
            for name, names in voter_lists.items()
            if names and name in self.voters and not same_voters(names, self.listed, self.voters)
        ]
        return [f"the list of voters is still changing: {'; '.join(mismatches)}"] if mismatches else []

    def views(self, seconds: float = math.inf) -> dict[str, View]:
        """Return the view over the window of each node in the newest round.

        `seconds` limits how far back responses count. Heartbeats use the whole window, because they may arrive only
        once a minute.
        """
        if not self._rounds:
            return {}
        now, newest = self._rounds[-1]
        # One round from before this period is kept, so that the rounds span all of it.
        first = max(0, sum(now - time >= seconds for time, _nodes in self._rounds) - 1)
        views: dict[str, View] = {}
        for name in newest:
            samples = [nodes.get(name) for _time, nodes in self._rounds]
            views[name] = view_from_samples(name, [sample for sample in samples[first:] if sample])
            views[name]["peers"] = _peers(samples)
        return views
