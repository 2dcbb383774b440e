# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What nodes report about their cluster, and what follows from it. Pure: no clock, no network, no files.

A `Sample` is one answer of one node, a `View` what one node reported over a window, and a `State` what all views
together prove (`judge`). One sample proves nothing about a peer. Only a heartbeat record that moves does.
"""

from __future__ import annotations

import contextlib
import itertools
import math
import typing as t
from datetime import datetime, timezone

from .heartbeats import Heartbeats

Json = t.Dict[str, t.Any]


@t.final
class Answer(t.TypedDict):
    """One answer of one node, as it came."""

    # Seconds by any clock that only moves forward, the same for all samples of a window.
    time: float
    # The bodies of `GET /status` and `GET /health`.
    status: Json | None
    health: Json | None
    error: str | None
    # Epoch seconds by the clock of the node that answered, if it tells.
    clock: float | None


class Facts(t.TypedDict):
    """What a node reports about itself."""

    role: str | None
    leader_id: str | None
    term: int | None
    voter_node_ids: list[str] | None
    voting: bool | None
    election_fault: str | None
    last_entry: str | None
    nat_blocked: bool | None
    relay_via: str | None
    capabilities: list[str] | None
    version: str | None
    lag_ms: float | None
    # Of the orchestrator, not of the machine.
    uptime_seconds: float | None


@t.final
class Sample(Facts):
    """The parts of an answer that a `View` needs: small enough to be kept and sent by the hundred."""

    time: float
    clock: float | None
    answers: bool
    error: str | None
    node_id: str | None
    # {peer: its last heartbeat, in epoch seconds}
    peers: dict[str, float | None] | None
    # {peer: after how many seconds without a heartbeat the node gives it up}, where the software tells.
    patience: dict[str, float]


class Peer(t.TypedDict):
    # Whether it sent a heartbeat within the window.
    moved: bool
    # Whether it has been silent for a whole window. Neither is true if the answers were too few or too late to tell.
    silent: bool
    # Seconds since its last heartbeat. None if the observer has given it up, or does not tell when it would.
    quiet_for: float | None


class View(Facts):
    """What one node reports about its cluster over a window."""

    observer: str
    # Whether the newest sample was answered, under the right name.
    answers: bool
    error: str | None
    # The name in the newest answer, if it is not the observer's.
    other_name: str | None
    # Whether it is a voter that has lost its election state.
    state_lost: bool
    samples: int
    # How many samples were not answered.
    failures: int
    window: float
    roles_seen: list[str]
    leaders_seen: list[str]
    # Seconds for which it has named its present leader, with the same role and term.
    leader_for: float
    peers: dict[str, Peer]


# A second leader may claim the lead every 30 s, so a leader has to be watched for longer.
LEADER_SECONDS = 35.0
# In RingRift's orchestrator, a leader that is not a voter grants no lease. Its followers drop it every half minute, and
# adopt it again with the next heartbeat. A gap of up to this many seconds is not a change of leader.
LEADER_GAP = 20.0

# (role, leader, term)
Lead = t.Tuple[t.Optional[str], t.Optional[str], t.Optional[int]]

# {node: its view}, None for a node that was asked and did not answer.
Views = t.Mapping[str, t.Optional[t.Mapping[str, t.Any]]]


class Quorum(t.TypedDict):
    voters: int
    alive: int
    alive_ids: list[str]
    majority: int
    ok: bool


class NodeState(t.TypedDict):
    connected: bool
    # None: the node was not asked.
    answers: bool | None
    seen_by: list[str]
    # Nodes that have not heard it for a whole window.
    missed_by: list[str]
    role: str | None
    leader_id: str | None
    term: int | None


class StateSummary(t.TypedDict):
    """What all views together prove about the cluster as a whole."""

    expected: int
    connected: int
    connected_ids: list[str]
    missing: list[str]
    leader: str | None
    leaders_seen: list[str]
    leader_agreed: bool
    term: int | None
    quorum: Quorum


class State(StateSummary):
    """What all views together prove."""

    nodes: dict[str, NodeState]


class WatchedState(State):
    """A state after several rounds of samples."""

    samples: int
    # Seconds for which the cluster has been healthy under the same leader.
    stable_for: float
    healthy: bool
    reason: str | None


class ReachedState(WatchedState):
    reached: bool


class Round(t.TypedDict):
    """One answer of every node that is asked."""

    time: float
    nodes: t.Mapping[str, Answer | Sample]


_Value = t.TypeVar("_Value")

# Names for the event-loop lag in milliseconds, the best first.
_LAG_KEYS = ("loop_lag_max_ms", "event_loop_lag_max_ms", "event_loop_lag_ms", "loop_lag_ms", "lag_ms")
# Every release of the embedded orchestrator reports a lost election state with these words in `election_fault`.
_STATE_LOST = "election.journal is lost, and "


def _mapping(value: object) -> t.Mapping[str, t.Any]:
    """The mapping itself. Empty if the part was not collected or has another shape."""
    return value if isinstance(value, dict) and not isinstance(value.get("error"), str) else {}


def _text(value: object) -> str | None:
    return value if isinstance(value, str) and value else None


def _number(value: object) -> float | None:
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        return None
    try:
        return float(value) if math.isfinite(value) else None
    except OverflowError:
        return None


def _last_entry(election: t.Mapping[str, t.Any]) -> str | None:
    """The newest leadership that the election's log records."""
    history = election.get("history")
    last = history[-1] if isinstance(history, list) and history else None
    if not isinstance(last, list) or len(last) != 2:
        return None
    return f"{last[1]} led in term {last[0]}"


def _boolean(value: object) -> bool | None:
    return value if isinstance(value, bool) else None


def epoch_seconds(value: object) -> float | None:
    """Epoch seconds of a number, of a number in text or of ISO 8601 text (naive is UTC); None for anything else."""
    if not isinstance(value, str):
        return _number(value)
    with contextlib.suppress(ValueError):
        return _number(float(value))
    with contextlib.suppress(ValueError):
        moment = datetime.fromisoformat(value.replace("Z", "+00:00"))
        return (moment if moment.tzinfo else moment.replace(tzinfo=timezone.utc)).timestamp()
    return None


def _names(value: object) -> list[str] | None:
    return [name for name in value if isinstance(name, str)] if isinstance(value, (list, tuple)) else None


def _first(values: t.Iterable[_Value | None]) -> _Value | None:
    """The first value that is not None."""
    return next((value for value in values if value is not None), None)


def _lag(*parts: t.Mapping[str, t.Any]) -> float | None:
    lags = (part.get(key) for part in parts for key in _LAG_KEYS)
    return _first(_number(lag.get("max") if isinstance(lag, dict) else lag) for lag in lags)


def _heartbeats(status: t.Mapping[str, t.Any]) -> dict[str, float | None]:
    """{peer: its last heartbeat in epoch seconds}, from `peers` and `all_peers` of a status. The later one wins."""
    found: dict[str, float | None] = {}
    for part in ("all_peers", "peers"):
        for name, record in _mapping(status.get(part)).items():
            if isinstance(record, dict) and isinstance(name, str):
                beats = (found.get(name), epoch_seconds(record.get("last_heartbeat")))
                found[name] = max((beat for beat in beats if beat is not None), default=None)
    return found


def _patience(status: t.Mapping[str, t.Any]) -> dict[str, float]:
    """{peer: after how many seconds without a heartbeat the node gives it up}. RingRift's orchestrator tells it."""
    records = {name: _mapping(record) for name, record in _mapping(status.get("peers")).items()}
    found = {str(name): _number(record.get("effective_timeout")) for name, record in records.items()}
    return {name: seconds for name, seconds in found.items() if seconds}


def reduce_sample(sample: Answer | Sample) -> Sample:
    """The parts of an answer that a `View` needs. A sample that is already reduced is returned as it is."""
    if "answers" in sample:
        return sample
    status, health = _mapping(sample.get("status")), _mapping(sample.get("health"))
    own = _mapping(status.get("self"))
    term = _first(map(_number, (status.get("term"), _mapping(status.get("raft")).get("term"), health.get("term"))))
    leaders = (status.get("leader_id"), status.get("effective_leader_id"), health.get("leader_id"))
    has_peers = any(_mapping(status.get(part)) or status.get(part) == {} for part in ("peers", "all_peers"))
    return {
        "time": float(sample.get("time") or 0.0),
        "clock": sample.get("clock"),
        "answers": bool(status or health),
        "error": sample.get("error") or (None if status or health else "no answer"),
        "node_id": _text(status.get("node_id")) or _text(health.get("node_id")),
        "role": _text(status.get("role")) or _text(health.get("role")),
        "leader_id": _first(map(_text, leaders)),
        "term": None if term is None else int(term),
        "voter_node_ids": _names(status.get("voter_node_ids")),
        "voting": _first((_boolean(status.get("voting")), _boolean(health.get("voting")))),
        "election_fault": _text(status.get("election_fault")) or _text(health.get("election_fault")),
        "last_entry": _last_entry(_mapping(status.get("election"))),
        "nat_blocked": _boolean(own.get("nat_blocked")),
        "relay_via": _text(own.get("relay_via")),
        "capabilities": _names(own.get("capabilities")),
        "version": _text(own.get("version")) or _text(status.get("version")) or _text(health.get("version")),
        "lag_ms": _lag(health, status, own),
        "uptime_seconds": _number(health.get("uptime_seconds", status.get("uptime_seconds"))),
        "peers": _heartbeats(status) if has_peers else None,
        "patience": _patience(status),
    }


def _peers(samples: t.Iterable[Sample | None]) -> dict[str, Peer]:
    """What the records of one observer prove about each peer. `samples` come oldest first."""
    heartbeats = Heartbeats()
    for sample in samples:
        if sample and sample["answers"]:
            heartbeats.add(sample)
    return {peer: {"moved": peer in heartbeats.moved, "silent": False, "quiet_for": None} for peer in heartbeats.known}


def _unique(values: t.Iterable[_Value | None]) -> list[_Value]:
    return list(dict.fromkeys(value for value in values if value is not None))


def view_from_samples(observer: str, samples: t.Sequence[Answer | Sample]) -> View:
    """The view of `observer` (the node's name in the hosts file) over all `samples`, oldest first.

    A node that answers under another name, such as its host name, counts as not answering. Never raises, whatever a
    node sends.
    """
    reduced = [reduce_sample(sample) for sample in samples]
    answered = [sample for sample in reduced if sample["answers"]]
    latest = answered[::-1]
    newest = latest[0] if latest else None

    answers = bool(reduced and reduced[-1]["answers"])
    error = reduced[-1]["error"] if reduced else "not sampled"
    name = _first(sample["node_id"] for sample in latest)
    other_name = name if answers and name != observer else None
    if other_name:
        answers, error = False, f"answers under the name {other_name}"
    return {
        "observer": observer,
        "answers": answers,
        "error": None if answers else error,
        "other_name": other_name,
        "samples": len(reduced),
        "failures": len(reduced) - len(answered),
        "window": reduced[-1]["time"] - reduced[0]["time"] if reduced else 0.0,
        "roles_seen": _unique(sample["role"] for sample in answered),
        "leaders_seen": _unique(sample["leader_id"] for sample in answered),
        "leader_for": _leader_for(latest),
        # These can end, so only the newest answer counts.
        "role": newest["role"] if newest else None,
        "leader_id": newest["leader_id"] if newest else None,
        "voting": newest["voting"] if newest else None,
        "election_fault": newest["election_fault"] if newest else None,
        "state_lost": newest is not None and _STATE_LOST in (newest["election_fault"] or ""),
        "relay_via": newest["relay_via"] if newest else None,
        # These last, so the newest answer that has them counts.
        "term": _first(sample["term"] for sample in latest),
        "voter_node_ids": _first(sample["voter_node_ids"] for sample in latest),
        "last_entry": _first(sample["last_entry"] for sample in latest),
        "nat_blocked": _first(sample["nat_blocked"] for sample in latest),
        "capabilities": _first(sample["capabilities"] for sample in latest),
        "version": _first(sample["version"] for sample in latest),
        "uptime_seconds": _first(sample["uptime_seconds"] for sample in latest),
        "lag_ms": max((sample["lag_ms"] for sample in answered if sample["lag_ms"] is not None), default=None),
        "peers": _peers(answered),
    }


def lead_of(sample: Sample) -> Lead:
    """What an answer says about the lead."""
    return sample["role"], sample["leader_id"], sample["term"]


def _leader_for(latest: t.Sequence[Sample]) -> float:
    """Since when a node has said the same about the lead. `latest`: its answers, the newest first."""
    same = list(itertools.takewhile(lambda sample: lead_of(sample) == lead_of(latest[0]), latest))
    return same[0]["time"] - same[-1]["time"] if same else 0.0


def over_window(view: View | None) -> View | None:
    """The view, with the only leader that it named within the window if its newest answer names none.

    For reports: an orchestrator that is blocked for a moment does not disagree. The guard uses the newest answer. What
    came before does not count if the node has named its leader for LEADER_SECONDS since: there was an election.
    """
    if view and view["leader_id"] and view.get("leader_for", 0.0) >= LEADER_SECONDS:
        return {**view, "leaders_seen": [view["leader_id"]], "roles_seen": [view["role"]] if view["role"] else []}
    if view and view["leader_id"] is None and len(view["leaders_seen"]) == 1:
        return {**view, "leader_id": view["leaders_seen"][0]}
    return view


def abstains(view: t.Mapping[str, t.Any] | None) -> bool:
    """Whether a node reports that it does not vote. Orchestrators that report nothing count as voting."""
    return bool(view and view["voting"] is False)


def majority(voters: t.Iterable[str]) -> int:
    """How many of `voters` (names) make a majority."""
    return len(set(voters)) // 2 + 1


def same_voters(reported: t.Collection[str], listed: t.Collection[str], needed: t.Collection[str]) -> bool:
    """Whether the voters that a node reports are those `listed` in the hosts file.

    Listed voters that are not `needed`, because they are out of the cluster, may be missing.
    """
    return set(needed) <= set(reported) <= {*listed, *needed}


def judge(views: Views, expected: t.Iterable[str], voters: t.Iterable[str], without: t.Iterable[str] = ()) -> State:
    """What the views prove together.

    `expected` and `voters` are names from the hosts file. Nodes in `without` count as down whatever they report.

    A node is connected if another node that answers has heard it within the window. A busy node may answer too late and
    still take part. A voter only counts for the quorum if it also answers, or was not asked, and does not
    report that it abstains.
    """
    down = set(without)
    voters = _unique(voters)
    expected = _unique(expected)
    names = _unique([*expected, *voters, *views])
    speaking = {name: view for name, view in views.items() if view and view["answers"] and name not in down}
    seen_by: dict[str, list[str]] = {name: [] for name in names}
    missed_by: dict[str, list[str]] = {name: [] for name in names}
    for observer, view in speaking.items():
        for peer, record in view["peers"].items():
            if peer == observer or peer not in seen_by:
                continue
            if record["moved"]:
                seen_by[peer].append(observer)
            elif record.get("silent"):
                missed_by[peer].append(observer)

    nodes: dict[str, NodeState] = {}
    for name in names:
        asked_view = views.get(name)
        answers = bool(asked_view and asked_view["answers"]) if name in views else None
        nodes[name] = {
            # Nobody else can see the only node of a cluster.
            "connected": name not in down and bool(seen_by[name] or (answers and len(names) == 1)),
            "answers": answers,
            "seen_by": seen_by[name],
            "missed_by": missed_by[name],
            "role": asked_view["role"] if asked_view else None,
            "leader_id": asked_view["leader_id"] if asked_view else None,
            "term": asked_view["term"] if asked_view else None,
        }

    serving = [name for name in voters if nodes[name]["connected"] and nodes[name]["answers"] is not False]
    alive = [name for name in serving if not abstains(views.get(name))]
    named = {speaking[name]["leader_id"] for name in (alive if voters else expected) if name in speaking}
    claiming = {name for name, view in speaking.items() if view["role"] == "leader"}
    leader = next(iter(named)) if len(named) == 1 else None
    # A leader that is not a voter may be out of reach, such as a Mac behind a home router. Others see its heartbeat.
    heard = (
        leader is not None
        and leader not in (*voters, *speaking)
        and any(leader in view["peers"] and view["peers"][leader]["moved"] for view in speaking.values())
    )
    connected_ids = [name for name in expected if nodes[name]["connected"]]
    return {
        "expected": len(expected),
        "connected": len(connected_ids),
        "connected_ids": connected_ids,
        "missing": [name for name in expected if not nodes[name]["connected"]],
        "leader": leader,
        "leaders_seen": _unique(seen for view in speaking.values() for seen in view["leaders_seen"]),
        "leader_agreed": leader is not None and (claiming == {leader} or (heard and not claiming)),
        "term": max((view["term"] for view in speaking.values() if view["term"] is not None), default=None),
        "quorum": {
            "voters": len(voters),
            "alive": len(alive),
            "alive_ids": alive,
            "majority": majority(voters),
            "ok": bool(voters) and len(alive) >= majority(voters),
        },
        "nodes": nodes,
    }


def leaders_in_words(state: State) -> str:
    """Who is named as leader, and who claims to lead: for messages about nodes that do not agree."""
    answering = {name: node for name, node in state["nodes"].items() if node["answers"]}
    naming = sorted({node["leader_id"] or "nobody" for node in answering.values()})
    claiming = sorted(name for name, node in answering.items() if node["role"] == "leader")
    return f"named {', '.join(naming) or 'by no one'}, calling themselves leader: {', '.join(claiming) or 'none'}"


def shortfall(state: State, min_connected: int) -> list[str]:
    """Why a cluster is not healthy, as sentences. Empty if it is."""
    lacks = []
    if state["connected"] < min_connected:
        lacks.append(
            f"{state['connected']} of {state['expected']} nodes are connected, {min_connected} are asked for; "
            f"missing: {', '.join(state['missing'])}"
        )
    quorum = state["quorum"]
    if not quorum["ok"]:
        lacks.append(f"{quorum['alive']} of {quorum['voters']} voters are alive, a majority is {quorum['majority']}")
    if not state["leader_agreed"]:
        lacks.append(f"there is no agreed leader: {leaders_in_words(state)}")
    return lacks


def reached(state: WatchedState, stable_for: float) -> ReachedState:
    """The state, with whether the cluster has been healthy under one leader for the last `stable_for` seconds."""
    lasted = state["healthy"] and state["stable_for"] >= stable_for
    reason = state["reason"]
    if state["healthy"] and not lasted:
        reason = f"healthy for {state['stable_for']:.1f} s only, {stable_for:g} s are asked for"
    return {**state, "reached": lasted, "reason": reason}


class Watch:
    """Judges a cluster over a sliding window of rounds. The time comes with each round."""

    def __init__(
        self,
        expected: t.Iterable[str],
        voters: t.Iterable[str],
        without: t.Iterable[str] = (),
        min_connected: int | None = None,
        window: float = 30.0,
        listed: t.Collection[str] = (),
        required_leader: str | None = None,
    ) -> None:
        """`listed`: the voters of the hosts file, if the nodes have to use that list."""
        self.required_leader = required_leader
        self.expected = list(expected)
        self.voters = list(voters)
        self.without = list(without)
        self.min_connected = len(self.expected) if min_connected is None else min_connected
        self.window = window
        self.listed = listed
        self.samples = 0
        self._rounds: list[tuple[float, dict[str, Sample]]] = []
        self._healthy_since: float | None = None
        self._leader: str | None = None
        # {node: the leader that it named last, and when}
        self._last_named: dict[str, tuple[str, float]] = {}

    def add(self, this_round: Round) -> WatchedState:
        """Adds a round, and returns the state over the window."""
        now = this_round["time"]
        # One round from before the window stays, so that the rest spans the whole window.
        while len(self._rounds) > 1 and now - self._rounds[1][0] >= self.window:
            self._rounds.pop(0)
        self._rounds.append((now, {name: reduce_sample(sample) for name, sample in this_round["nodes"].items()}))
        self.samples += 1
        state = judge(self._without_gaps(self.views(), now), self.expected, self.voters, self.without)
        lacks = shortfall(state, self.min_connected) + self._other_lists()
        if state["leader_agreed"] and self.required_leader not in (None, state["leader"]):
            lacks.append(f"{state['leader']} leads instead of {self.required_leader}")
        if lacks or state["leader"] != self._leader:
            self._healthy_since = None
        self._leader = state["leader"]
        if not lacks and self._healthy_since is None:
            self._healthy_since = now
        return {
            **state,
            "samples": self.samples,
            "stable_for": 0.0 if self._healthy_since is None else now - self._healthy_since,
            "healthy": not lacks,
            "reason": "; ".join(lacks) or None,
        }

    def _without_gaps(self, views: dict[str, View], now: float) -> dict[str, View]:
        """Return the views with the last leader of each node of RingRift's orchestrator that has none for a moment."""
        for name, view in views.items():
            if view["leader_id"] and view["answers"]:
                self._last_named[name] = view["leader_id"], now
            elif name in self._last_named and view["voting"] is None and now - self._last_named[name][1] <= LEADER_GAP:
                view["leader_id"] = self._last_named[name][0]
        return views

    def _other_lists(self) -> list[str]:
        """Which voters use another list of voters than the hosts file's."""
        lists = {name: view["voter_node_ids"] for name, view in self.views().items() if self.listed and view["answers"]}
        others = [
            f"{name} counts {', '.join(names)}"
            for name, names in lists.items()
            if names and name in self.voters and not same_voters(names, self.listed, self.voters)
        ]
        return [f"the list of voters is still changing: {'; '.join(others)}"] if others else []

    def views(self, seconds: float = math.inf) -> dict[str, View]:
        """{node: its view} over the window, for all nodes of the newest round.

        `seconds` limits how far back answers count, but not heartbeats: those may move only once a minute.
        """
        if not self._rounds:
            return {}
        now, newest = self._rounds[-1]
        # One round from before these seconds stays, so that the rest spans all of them.
        first = max(0, sum(now - time >= seconds for time, _nodes in self._rounds) - 1)
        found: dict[str, View] = {}
        for name in newest:
            samples = [nodes.get(name) for _time, nodes in self._rounds]
            found[name] = view_from_samples(name, [sample for sample in samples[first:] if sample])
            found[name]["peers"] = _peers(samples)
        return found
