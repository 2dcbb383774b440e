# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Samples an orchestrator's view of the cluster over a window, and probes the candidates for seeds and relays."""

from __future__ import annotations

import time
import typing as t

from .._node import address
from . import api, http, parallel, self_report, work_queue
from . import view as views
from .heartbeats import MAX_CLOCK_SKEW, RECENT_HEARTBEAT_SECONDS, HeartbeatTracker
from .stall_watch import StallWatch
from .view import LEADER_STABLE_SECONDS, Json, Leadership, PeerStatus, Sample, View, leadership_of

# These are the timeout for one attempt on all candidates, and the delays before the failed ones are retried. One failed
# attempt proves nothing: packets get lost, and an orchestrator may be blocked for a second or two.
CANDIDATES_TIMEOUT = 2.0
RETRY_DELAYS = (0.5, 1.5)
CANDIDATES_TOTAL_TIMEOUT = CANDIDATES_TIMEOUT * (len(RETRY_DELAYS) + 1) + sum(RETRY_DELAYS)
SAMPLE_TIMEOUT = 5.0
# Reading the queue takes six requests.
QUEUE_TIMEOUT = 10.0
# A node that does not respond is queried again after this many seconds.
RETRY_INTERVAL = 0.5
# A brief watch usually ends with its second sample, which it takes after this many seconds.
BRIEF_INTERVAL = 0.25
# A node that accepts connections only counts as unresponsive after this many failed samples in a row.
MIN_FAILED_SAMPLES = 3
# A node stops watching the cluster once it has received heartbeats from this many watchers.
MIN_LIVE_WATCHERS = 2
# After this many seconds, the age of a heartbeat is measured by the node's clock, even if no new heartbeat has arrived.
# A node that accepts connections but does not respond is also queried for this long.
GRACE_PERIOD = 60.0
MAXIMUM_THREADS = 64
# Above this load per core, a machine is overloaded and processes heartbeats late.
OVERLOADED_LOAD_PER_CORE = 3.0
# An overloaded machine waits at most this many seconds before it reports a peer as silent, unless the window is longer.
MAX_SILENCE_TIMEOUT = 300.0


class CandidateResult(t.TypedDict):
    """Whether this node can reach a possible seed or relay."""

    tcp: bool
    # This is true if every attempt was refused or had no route.
    refused: bool
    health: bool
    node_id: str | None
    milliseconds: float | None
    tries: int
    error: str | None
    error_kind: views.ErrorKind | None


class WatchGroup:
    """The state that concurrent watches share, such as the watches of several voters."""

    def __init__(self) -> None:
        # These are the nodes from which any watch has received a heartbeat, those that any watch has proven silent, and
        # those that were queried and did not respond.
        self.alive: set[str] = set()
        self.silent: set[str] = set()
        self.unresponsive: set[str] = set()
        # This maps each observer to the role and leader that it reports.
        self.leaderships: dict[str, Leadership] = {}
        # These nodes have acted as leader for at least LEADER_STABLE_SECONDS.
        self.stable_leaders: set[str] = set()
        # These are the leaders that any observer has reported.
        self.named_leaders: set[str] = set()

    def settled(self) -> set[str]:
        """Return the nodes about which further samples would reveal nothing new."""
        return self.alive | self.silent | self.unresponsive

    def has_leader(self) -> bool:
        """Return whether any observer acts as leader."""
        return any(role == "leader" for role, _leader in self.leaderships.copy().values())

    def agrees_on_leader(self) -> bool:
        """Return whether all observers report the same leader, and no other node acts as leader."""
        # Other watches add their observers meanwhile.
        leaderships = self.leaderships.copy()
        leaders = {leader for _role, leader in leaderships.values()}
        claiming = {name for name, (role, _leader) in leaderships.items() if role == "leader"}
        return None not in leaders and len(leaders) == 1 and claiming <= leaders


class ObserverWatch:
    """Decides how long one observer's `/status` is sampled, which is at most `window` seconds.

    `watchers` are the nodes that watch the whole cluster. If there are none, this observer does. A watcher continues
    until every `expected` peer has either sent a heartbeat or been silent for a whole window. Any other node stops as
    soon as it has heartbeats from two watchers, and watches the cluster itself if it gets none.

    The other parameters are:

    - `window`: 0 means a single sample, which proves nothing about peers.
    - `uptime`: how many seconds the observer has been running, if that is known.
    - `load`: the load per core of its machine. The higher it is, the later the observer processes heartbeats.
    - `max_seconds`: when to stop even if heartbeats are still missing.
    - `group`: the state shared with concurrent watches.
    - `brief`: whether to use the ages of heartbeats in place of new ones, if the observer reports them. A watcher then
      only waits for a leader that is not silent, and the controller decides for whose heartbeats it has to wait.
    - `brief_without_leader`: whether the watch becomes brief once the heartbeats of the leader have stopped.

    Watches in a group do not wait for a node whose heartbeat one of them has received, or that does not respond itself.
    If they disagree on the leader, each continues until it has reported the same leader for LEADER_STABLE_SECONDS, or
    until two nodes have acted as leader for that long.
    """

    def __init__(
        self,
        observer: str,
        expected: t.Collection[str],
        window: float,
        watchers: t.Collection[str] = (),
        uptime: float = 0.0,
        load: float = 1.0,
        group: WatchGroup | None = None,
        max_seconds: float | None = None,
        brief: bool = False,
        brief_without_leader: bool = False,
    ) -> None:
        self.observer = observer
        self.brief, self._brief_without_leader = brief, brief_without_leader
        self.window = window
        self.duration = window if max_seconds is None else min(window, max_seconds)
        self.silence_timeout = max(window, min(window * load / OVERLOADED_LOAD_PER_CORE, MAX_SILENCE_TIMEOUT))
        self.requested = set(expected)
        self.expected = self.requested - {observer}
        self.is_watcher = not watchers or observer in watchers
        self.other_watchers = set(watchers) - {observer}
        self.uptime = uptime
        self.silent: set[str] = set()
        # This maps each peer that the observer has not timed out yet to the seconds since its last heartbeat.
        self.quiet_for: dict[str, float] = {}
        self._leading_peers: set[str] = set()
        self.group = group or WatchGroup()
        self._heartbeats = HeartbeatTracker()
        self._first_sample_time: float | None = None
        self._sample_count = 0
        self._leadership: Leadership = (None, None)
        self._leadership_seconds = self._leadership_since = 0.0
        # Every peer that has called itself leader has missed its heartbeats, so waiting for a leader is pointless.
        self._has_lost_leader = False

    @property
    def moved(self) -> set[str]:
        """The peers from which the observer has received a heartbeat during the watch."""
        return self._heartbeats.moved

    @property
    def live(self) -> set[str]:
        """The peers with a heartbeat during the watch, or shortly before a brief one."""
        recent = {name for name, seconds in self.quiet_for.items() if seconds <= RECENT_HEARTBEAT_SECONDS}
        return self.moved | recent if self.brief else self.moved

    def add(self, sample: Sample) -> None:
        """Add a sample that the observer has responded to."""
        self._heartbeats.add(sample)
        self._sample_count += 1
        self._first_sample_time = sample["time"] if self._first_sample_time is None else self._first_sample_time
        self.group.alive |= self.moved
        if leadership_of(sample) != self._leadership:
            self._leadership, self._leadership_since = leadership_of(sample), sample["time"]
        self._leadership_seconds = sample["time"] - self._leadership_since
        self.group.leaderships[self.observer] = self._leadership
        self.group.named_leaders.update(filter(None, [sample["leader_id"]]))
        if self._leadership[0] == "leader" and self._leadership_seconds >= LEADER_STABLE_SECONDS:
            self.group.stable_leaders.add(self.observer)
        if not self.window or sample["peers"] is None:
            return
        heartbeats = {name: heartbeat for name, heartbeat in sample["peers"].items() if heartbeat is not None}
        # Heartbeat times are compared with each other, so that the result also holds on a node whose clock is wrong.
        newest = max(heartbeats.values(), default=0.0)
        if sample["time"] - self._first_sample_time >= min(GRACE_PERIOD, self.window):
            newest = max(newest, sample["clock"] or 0.0)
        # A peer without a record has sent no heartbeat since the orchestrator started.
        started = newest - max(self.uptime, sample["uptime_seconds"] or 0.0)
        peers = {*heartbeats, *self.expected, *self.other_watchers} - {self.observer}
        last_heartbeat = {name: heartbeats.get(name, started) for name in peers}
        timeouts = {name: max(self.silence_timeout, seconds) for name, seconds in sample["patience"].items()}
        now = newest if sample["clock"] is None else sample["clock"]
        quiet_for = {
            name: max(0.0, now - heartbeat)
            for name, heartbeat in heartbeats.items()
            if heartbeat <= now + MAX_CLOCK_SKEW
        }
        self.quiet_for = {name: quiet for name, quiet in quiet_for.items() if quiet <= timeouts.get(name, -1.0)}
        self._leading_peers = set(sample["leading_peers"])
        leaders_quiet_for = [quiet_for.get(name, 0.0) for name in sample["leading_peers"]]
        are_leaders_silent = min(leaders_quiet_for, default=0.0) > RECENT_HEARTBEAT_SECONDS
        self._has_lost_leader = are_leaders_silent and sample["role"] != "leader"
        self.brief = self.brief or (self._brief_without_leader and self._has_lost_leader)
        silent = {
            name
            for name, heartbeat in last_heartbeat.items()
            if newest - heartbeat > timeouts.get(name, self.silence_timeout)
        }
        self.silent = silent - self.moved
        self.group.silent |= self.silent

    def finished(self) -> bool:
        """Return whether sampling can stop.

        That takes at least two samples: one proves nothing, and the other observers may not have responded yet.
        """
        if self._sample_count < 2:
            return False
        if self.is_watcher:
            leader_is_clear = (
                len(self.group.leaderships) < 2
                or self.group.agrees_on_leader()
                or self._leadership_seconds >= LEADER_STABLE_SECONDS
            )
            leader_is_clear = leader_is_clear or len(self.group.stable_leaders) > 1
            settled = self.moved | self.silent | self.group.alive | self.group.unresponsive
            awaits_leader = self._leadership[1] is None and not self._has_lost_leader
            has_ages = self.brief and bool(self.quiet_for)
            # A brief watch is too short to tell two leaders from a change of leader. The controller follows that up.
            if has_ages and len(self.group.named_leaders) > 1:
                return bool(self.requested)
            # Followers forget a dead leader at different times, and never agree on another one by themselves.
            leader_is_clear = leader_is_clear or (has_ages and self._has_lost_leader and not self.group.has_leader())
            ages_suffice = has_ages and not awaits_leader
            return bool(self.requested) and (self.expected <= settled or ages_suffice) and leader_is_clear
        return self._has_live_watchers() or self.other_watchers <= self.moved | self.silent

    def _has_live_watchers(self) -> bool:
        """Return whether enough watchers are alive that this node does not have to watch the cluster itself."""
        return not self.is_watcher and len(self.live & self.other_watchers) >= min(
            MIN_LIVE_WATCHERS, len(self.other_watchers)
        )

    def peers(self) -> dict[str, PeerStatus]:
        """Return the peers to report: all if this node watches the cluster, otherwise only the live watchers."""
        reported = (
            self.live & self.other_watchers
            if self._has_live_watchers()
            else {*self._heartbeats.last_heartbeats, *self.silent}
        )
        return {
            name: {
                "moved": name in self.moved,
                "silent": name in self.silent,
                "quiet_for": self.quiet_for.get(name),
                "claims_lead": name in self._leading_peers,
            }
            for name in reported
        }


class NodeReport(t.NamedTuple):
    """The result of sampling one node over the window."""

    view: View
    # This is its last `/health` response. If that is None, `health_error` has the reason.
    health: Json | None
    health_error: str | None
    # This is its forced-leader flag, or None if it does not report one.
    forced_leader: bool | None
    # This maps each live peer that was not expected to its address.
    unexpected: dict[str, str]
    # This is the reason why `/status` could not be read although the node responded.
    status_error: str | None = None
    # This is whether it rejects POST requests without a token. Only RingRift's orchestrator is probed for that.
    requires_token: bool | None = None
    # These are the lengths of the stalls that began between two samples, and that these therefore have not caused.
    stalls: t.Sequence[float] = ()
    # Only the queue of the leader of RingRift's orchestrators is read.
    queue: work_queue.WorkQueue | None = None
    condition: self_report.SelfReport | None = None
    models: dict[str, float] | None = None
    health_error_kind: views.ErrorKind | None = None


def clock_offset(offsets: t.Iterable[float | None]) -> float | None:
    """Return how many seconds this node's clock is ahead of its peers. The median ignores a single wrong peer."""
    measured = sorted(offset for offset in offsets if offset is not None)
    return round(measured[len(measured) // 2], 3) if measured else None


def sample_interval(window: float) -> float:
    """Return the seconds between two samples. The maximum is 5, because orchestrators cache their status that long."""
    return min(5.0, max(0.5, window / 10.0))


def with_dropped_leader(sample: Sample, dropped_leader: t.Callable[[], str | None]) -> Sample:
    """Return the sample of a follower in a gap (`MAX_LEADER_GAP`) with the leader that it will adopt again."""
    leaders = views.recent_peers(sample, RECENT_HEARTBEAT_SECONDS).intersection(sample["leading_peers"])
    if (sample["role"], sample["leader_id"]) != ("follower", None) or not leaders:
        return sample
    leader = dropped_leader()
    return {**sample, "leader_id": leader} if leader in leaders else sample


def sample_view(
    node_address: str,
    watch: ObserverWatch,
    blocked_since: float | None = None,
    is_reachable: bool = True,
    dropped_leader: t.Callable[[], str | None] = lambda: None,
    process_folder: str | None = None,
    reads_queue: bool = True,
) -> NodeReport:
    """Sample `/status` at `node_address` until the watch is finished.

    `StallWatch` describes `blocked_since` and `process_folder`. `is_reachable` is false if an earlier attempt to
    connect has failed. `dropped_leader` returns the leader whose lease has only just expired on the node, so that a
    brief watch does not have to wait for the next heartbeat of that leader.
    """
    started = time.monotonic()
    interval = sample_interval(watch.duration)
    samples: list[Sample] = []
    status: Json = {}
    loops: self_report.Loops | None = None
    failures_in_a_row, responded_at = 0, started
    stalls = StallWatch(node_address, blocked_since, process_folder)
    while True:
        queried_at = time.monotonic()
        if samples and samples[-1]["answers"]:
            stalls.measure(SAMPLE_TIMEOUT)
        stalls.requested()
        response = api.sample_node([node_address], SAMPLE_TIMEOUT)
        status = response.get("status") or status
        loops = self_report.loops_of(status) or loops
        sample = views.reduce_sample(response)
        sample = with_dropped_leader(sample, dropped_leader) if watch.brief else sample
        samples.append(sample)
        if sample["answers"]:
            watch.add(sample)
            responded_at = time.monotonic()
            stalls.responded()
        failures_in_a_row = 0 if sample["answers"] else failures_in_a_row + 1
        remaining = started + watch.duration - time.monotonic()
        if failures_in_a_row:
            # Heartbeats decide about a node that is out of reach, so its timeouts must not prolong the check.
            is_out_of_reach = not is_reachable and failures_in_a_row == len(samples)
            if is_out_of_reach and (watch.brief or remaining < SAMPLE_TIMEOUT):
                break
            # Two refused connections in a row mean that nothing listens. Otherwise the orchestrator may be slow or
            # starting, so it gets a minute, and at least MIN_FAILED_SAMPLES attempts.
            is_silent = watch.observer in watch.group.silent
            # One timeout does not show a hang, even if another node reports that the heartbeats have stopped.
            if is_silent and (failures_in_a_row > 1 or not is_reachable):
                break
            if failures_in_a_row > 1 and http.try_connect(node_address, 1.0).refused:
                break
            within_grace_period = remaining > 0 and time.monotonic() - responded_at < GRACE_PERIOD
            if failures_in_a_row >= MIN_FAILED_SAMPLES and not (
                within_grace_period and watch.requested - watch.group.settled()
            ):
                break
            time.sleep(RETRY_INTERVAL)
        elif remaining <= 0 or watch.finished():
            break
        else:
            pause = BRIEF_INTERVAL if watch.brief and len(samples) == 1 else interval
            time.sleep(max(0.0, min(remaining, queried_at + pause - time.monotonic())))
    if failures_in_a_row:
        watch.group.unresponsive.add(watch.observer)
    view = build_view(watch, samples)
    health: Json | None = None
    health_error, health_error_kind = samples[-1]["error"], samples[-1]["error_kind"]
    # For an unresponsive node, sampling has already tried `/health` where that could help. Another request would only
    # cost time.
    if view["answers"] or any(sample["answers"] for sample in samples[-MIN_FAILED_SAMPLES:]):
        _code, health, health_error, health_error_kind, _clock = api.timed_health(node_address, SAMPLE_TIMEOUT)
        health = health if health_error is None else None
    forced = bool(status["forced_leader_override"]) if "forced_leader_override" in status else None
    unexpected = {name: _peer_address(status, name) for name in watch.live - watch.expected if watch.expected}
    errors = (sample["error"] for sample in samples if sample["answers"])
    status_error = None if status else next(errors, None)
    requires_token = api.rejects(node_address, SAMPLE_TIMEOUT) if health is not None else None
    is_leader = view["role"] == "leader" and reads_queue
    queue, queue_error, models = None, None, None
    if health and is_leader:
        (queue, queue_error), models = work_queue.read_with_models(node_address, health, QUEUE_TIMEOUT)
    condition = None
    if health and view["answers"]:
        condition = self_report.summarize(health, status, loops, status_error, queue_error, stalls.slow_statuses)
    elif health is None and view["answers"] and "background_loops" in status:
        # Its uptime, disk and memory are unknown, and so is the clock for the ages in its queue.
        condition = self_report.summarize({}, status, loops, slow_statuses=stalls.slow_statuses)
        condition["health_error"] = health_error
    return NodeReport(
        view,
        health,
        health_error,
        forced,
        unexpected,
        status_error,
        requires_token,
        stalls.seconds,
        queue,
        condition,
        models,
        health_error_kind,
    )


def build_view(watch: ObserverWatch, samples: t.Sequence[Sample]) -> View:
    """Build the observer's view from its `watch` and the samples that the watch was given.

    An observer that responded to most samples counts as responding, even if it missed the latest one.
    """
    view: View = {**views.view_from_samples(watch.observer, samples), "peers": watch.peers()}
    names = [sample["node_id"] for sample in samples if sample["answers"] and sample["node_id"] is not None]
    has_wrong_name = bool(names) and names[-1] != watch.observer
    if has_wrong_name or view["samples"] <= 2 * view["failures"]:
        return view
    return {**view, "answers": True, "error": None, "error_kind": None}


def _peer_address(status: Json, name: str) -> str:
    """Return the address of a peer as the node reports it, or an empty string if it reports none."""
    peer_tables = [table for table in (status.get("peers"), status.get("all_peers")) if isinstance(table, dict)]
    record: Json = next((table[name] for table in peer_tables if isinstance(table.get(name), dict)), {})
    host, port = record.get("host"), record.get("port")
    return address.join_host_port(host, port) if isinstance(host, str) and isinstance(port, int) else ""


def probe_candidate(
    candidate: str, timeout: float, has_cheap_route: bool = False
) -> tuple[CandidateResult, float | None]:
    """Probe a candidate with a TCP connection and then a query of its name. See `api.identify` for the parameters.

    Returns the result, and how far this node's clock is ahead of the candidate's.
    """
    started = time.time()
    connection, connect_seconds, response = api.identify(candidate, timeout, has_cheap_route)
    before, after = started + connect_seconds, time.time()
    body, error, error_kind = response.body or {}, response.error, response.error_kind
    if error is None and not isinstance(body.get("node_id"), str):
        error, error_kind = f"{candidate}: responds, but is not an orchestrator", "other"
    peer_time = views.epoch_seconds(body.get("timestamp")) if error is None else None
    result: CandidateResult = {
        "tcp": connection.opened,
        "refused": connection.refused,
        "health": error is None,
        "node_id": body["node_id"] if error is None else None,
        "milliseconds": round(connect_seconds * 1000.0, 1) if connection.opened else None,
        "tries": 1,
        "error": error,
        "error_kind": error_kind,
    }
    return result, None if peer_time is None else (before + after) / 2.0 - peer_time


def probe_candidates(
    candidates: t.Sequence[str],
    on_tailscale: bool = True,
    timeout: float = CANDIDATES_TIMEOUT,
    has_cheap_route: bool = False,
) -> tuple[dict[str, CandidateResult], dict[str, float | None]]:
    """Probe all candidates in parallel, and retry those that fail. Return the results and the clock offsets.

    If this node is not `on_tailscale`, Tailscale addresses are only tried once.
    """
    results: dict[str, tuple[CandidateResult, float | None]] = {}
    pending = list(dict.fromkeys(candidates))
    for attempt, delay in enumerate((0.0, *RETRY_DELAYS), 1):
        time.sleep(delay)
        for candidate, (result, offset) in _try_all(pending, timeout, has_cheap_route).items():
            refused = result["refused"] and (attempt == 1 or results[candidate][0]["refused"])
            results[candidate] = {**result, "tries": attempt, "refused": refused}, offset
        pending = [candidate for candidate in pending if not results[candidate][0]["health"]]
        pending = [candidate for candidate in pending if on_tailscale or not address.is_tailscale(candidate)]
        if not pending:
            break
    offsets = {candidate: offset for candidate, (_result, offset) in results.items()}
    return {candidate: result for candidate, (result, _offset) in results.items()}, offsets


def _try_all(
    candidates: t.Sequence[str], timeout: float, has_cheap_route: bool
) -> dict[str, tuple[CandidateResult, float | None]]:
    deadline = time.monotonic() + timeout
    # A candidate whose turn comes after the deadline counts as timed out.
    results = parallel.map_in_threads(
        lambda candidate: probe_candidate(candidate, deadline - time.monotonic(), has_cheap_route),
        candidates,
        MAXIMUM_THREADS,
    )
    return dict(zip(candidates, results))
