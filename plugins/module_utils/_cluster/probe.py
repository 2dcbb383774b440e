# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks the node's own orchestrator over a window, and tries all candidates for seeds and relays at once."""

from __future__ import annotations

import time
import typing as t
from concurrent.futures import ThreadPoolExecutor

from .._node import address
from . import http
from . import view as views
from .heartbeats import AHEAD, Heartbeats
from .view import LEADER_SECONDS, Json, Lead, Peer, Sample, View, lead_of

if t.TYPE_CHECKING:
    from .._observation.shapes import Candidate

# The time for one try of all candidates, and the pauses before those that failed are tried again. One try proves
# nothing: packets get lost, and orchestrators may be blocked for a second or two.
CANDIDATES_TIMEOUT = 2.0
RETRY_AFTER = (0.5, 1.5)
CANDIDATES_LIMIT = CANDIDATES_TIMEOUT * (len(RETRY_AFTER) + 1) + sum(RETRY_AFTER)
SAMPLE_TIMEOUT = 5.0
# Seconds before a node that does not answer is asked again.
RETRY_INTERVAL = 0.5
# A node that accepts connections only counts as silent after this many missed answers.
MISSES = 3
# A node stops watching the cluster when it sees this many watchers alive.
WITNESSES = 2
# After this many seconds without any new heartbeat, the age of a record is measured by this node's clock. A node that
# accepts connections is asked for as long if it does not answer.
PATIENCE = 60.0
MAXIMUM_THREADS = 64
# Above this load for each core, a machine has too much to do, and hears others late.
STARVED = 3.0
# The longest silence that such a machine waits for before it calls another one silent, unless the window is longer.
LONGEST_SILENCE = 300.0


class Together:
    """What watches share that run side by side, such as those of several voters."""

    def __init__(self) -> None:
        # The nodes that one of them has heard, or proved to be silent, and those that were asked and did not answer.
        self.heard: set[str] = set()
        self.silent: set[str] = set()
        self.unanswering: set[str] = set()
        # {observer: what it says about the lead}
        self.leads: dict[str, Lead] = {}
        # Those that have called themselves the leader for LEADER_SECONDS.
        self.lasting_leaders: set[str] = set()

    def settled(self) -> set[str]:
        """The nodes about which nothing more can be learned."""
        return self.heard | self.silent | self.unanswering

    def agree(self) -> bool:
        """Whether all name one leader, and no other node calls itself that."""
        leaders = {leader for _role, leader, _term in self.leads.values()}
        claiming = {name for name, (role, _leader, _term) in self.leads.items() if role == "leader"}
        terms = {term for _role, _leader, term in self.leads.values()}
        return None not in leaders and len(leaders) == len(terms) == 1 and claiming <= leaders


class Watch:
    """Decides how long one observer's `/status` is sampled: `window` seconds at most.

    A `window` of 0 means one sample, which proves nothing about peers. `watchers` are the nodes that watch the cluster;
    if there are none, this node does. A watcher continues until every `expected` peer has sent a heartbeat, or has been
    silent for a whole window. Other nodes stop as soon as they hear two watchers. If they hear none, they watch the
    cluster themselves. `uptime`: seconds for which the observer has been running, if known. `load`: that of its
    machine, for each core. The more it has to do, the later it hears others. `patience`: end after so many seconds,
    also if peers have not been heard by then.

    Watches that run `together` don't wait for nodes that one of them has heard, or that don't answer themselves. If
    they disagree on the leader, each continues until it has named the same one for LEADER_SECONDS, or until two have
    led for as long.
    """

    def __init__(
        self,
        observer: str,
        expected: t.Collection[str],
        window: float,
        watchers: t.Collection[str] = (),
        uptime: float = 0.0,
        load: float = 1.0,
        together: Together | None = None,
        patience: float | None = None,
    ) -> None:
        self.observer = observer
        self.window = window
        self.lasts = window if patience is None else min(window, patience)
        self.silence = max(window, min(window * load / STARVED, LONGEST_SILENCE))
        self.wanted = set(expected)
        self.expected = self.wanted - {observer}
        self.watches = not watchers or observer in watchers
        self.witnesses = set(watchers) - {observer}
        self.uptime = uptime
        self.silent: set[str] = set()
        # {peer that the observer still counts on: seconds since its last heartbeat}
        self.quiet_for: dict[str, float] = {}
        self.together = together or Together()
        self._heartbeats = Heartbeats()
        self._began: float | None = None
        self._answers = 0
        self._lead: Lead = (None, None, None)
        self._lead_for = self._lead_since = 0.0

    @property
    def moved(self) -> set[str]:
        """The peers that this node has heard during the watch."""
        return self._heartbeats.moved

    def add(self, sample: Sample) -> None:
        """Adds a sample."""
        self._heartbeats.add(sample)
        self._answers += 1
        self._began = sample["time"] if self._began is None else self._began
        self.together.heard |= self.moved
        if lead_of(sample) != self._lead:
            self._lead, self._lead_since = lead_of(sample), sample["time"]
        self._lead_for = sample["time"] - self._lead_since
        self.together.leads[self.observer] = self._lead
        if self._lead[0] == "leader" and self._lead_for >= LEADER_SECONDS:
            self.together.lasting_leaders.add(self.observer)
        if not self.window or sample["peers"] is None:
            return
        beats = {name: beat for name, beat in sample["peers"].items() if beat is not None}
        # Compared with each other, records say the same on a node whose clock is wrong.
        newest = max(beats.values(), default=0.0)
        if sample["time"] - self._began >= min(PATIENCE, self.window):
            newest = max(newest, sample["clock"] or 0.0)
        # A node without a record has not been heard since the orchestrator started.
        started = newest - max(self.uptime, sample["uptime_seconds"] or 0.0)
        peers = {*beats, *self.expected, *self.witnesses} - {self.observer}
        heard = {name: beats.get(name, started) for name in peers}
        patience = {name: max(self.silence, seconds) for name, seconds in sample["patience"].items()}
        now = newest if sample["clock"] is None else sample["clock"]
        quiet_for = {name: max(0.0, now - beat) for name, beat in beats.items() if beat <= now + AHEAD}
        self.quiet_for = {name: quiet for name, quiet in quiet_for.items() if quiet <= patience.get(name, -1.0)}
        silent = {name for name, beat in heard.items() if newest - beat > patience.get(name, self.silence)}
        self.silent = silent - self.moved
        self.together.silent |= self.silent

    def finished(self) -> bool:
        """Whether sampling can stop. One sample proves nothing, and others may not even have answered yet."""
        if self._answers < 2:
            return False
        if self.watches:
            clear = len(self.together.leads) < 2 or self.together.agree() or self._lead_for >= LEADER_SECONDS
            clear = clear or len(self.together.lasting_leaders) > 1
            settled = self.moved | self.silent | self.together.heard | self.together.unanswering
            return bool(self.wanted) and self.expected <= settled and clear
        return self._others_watch() or self.witnesses <= self.moved | self.silent

    def _others_watch(self) -> bool:
        """Whether this node can leave the watching to others."""
        return not self.watches and len(self.moved & self.witnesses) >= min(WITNESSES, len(self.witnesses))

    def peers(self) -> dict[str, Peer]:
        """The peers to report: all if this node watches the cluster, otherwise only watchers that are alive."""
        kept = self.moved & self.witnesses if self._others_watch() else {*self._heartbeats.known, *self.silent}
        return {
            name: {"moved": name in self.moved, "silent": name in self.silent, "quiet_for": self.quiet_for.get(name)}
            for name in kept
        }


class NodeReport(t.NamedTuple):
    """What a node reported over the window."""

    view: View
    # Its last `/health`. None: `problem` says why.
    health: Json | None
    problem: str | None
    # Whether it was forced to be leader. None: it does not report that.
    forced_leader: bool | None
    # {living peer that was not expected: its address}
    unexpected: dict[str, str]
    # Why no `/status` could be read, although the node responded.
    status_problem: str | None = None


def clock_offset(offsets: t.Iterable[float | None]) -> float | None:
    """Seconds by which this node's clock is ahead of its peers: the median, so that one bad peer does not matter."""
    known = sorted(offset for offset in offsets if offset is not None)
    return round(known[len(known) // 2], 3) if known else None


def interval_for(window: float) -> float:
    """Seconds between samples. At most 5, because orchestrators cache their status for that long."""
    return min(5.0, max(0.5, window / 10.0))


def sample_view(own: str, watch: Watch) -> NodeReport:
    """Samples `/status` at the address `own` until the watch is finished."""
    started = time.monotonic()
    interval = interval_for(watch.lasts)
    samples: list[Sample] = []
    status: Json = {}
    silent, answered = 0, started
    while True:
        asked = time.monotonic()
        taken = http.sample_node([own], SAMPLE_TIMEOUT)
        status = taken.get("status") or status
        sample = views.reduce_sample(taken)
        samples.append(sample)
        if sample["answers"]:
            watch.add(sample)
            answered = time.monotonic()
        silent = 0 if sample["answers"] else silent + 1
        left = started + watch.lasts - time.monotonic()
        if silent:
            # Two refused connections in a row mean that it is down. Otherwise, it may be slow or starting: it gets a
            # minute, and at least MISSES tries.
            if watch.observer in watch.together.silent or (silent > 1 and http.tcp(own, 1.0).refused):
                break
            patient = left > 0 and time.monotonic() - answered < PATIENCE
            if silent >= MISSES and not (patient and watch.wanted - watch.together.settled()):
                break
            time.sleep(RETRY_INTERVAL)
        elif left <= 0 or watch.finished():
            break
        else:
            time.sleep(max(0.0, min(left, asked + interval - time.monotonic())))
    if silent:
        watch.together.unanswering.add(watch.observer)
    view = view_of(watch, samples)
    health: Json | None = None
    problem = samples[-1]["error"]
    # A silent node was already asked for both. Asking again would only take time.
    if view["answers"] or any(sample["answers"] for sample in samples[-MISSES:]):
        _code, health, problem = http.get_json(own, "/health", SAMPLE_TIMEOUT)
        health = health if problem is None else None
    forced = bool(status["forced_leader_override"]) if "forced_leader_override" in status else None
    unexpected = {name: _address(status, name) for name in watch.moved - watch.expected if watch.expected}
    errors = (sample["error"] for sample in samples if sample["answers"])
    return NodeReport(view, health, problem, forced, unexpected, None if status else next(errors, None))


def view_of(watch: Watch, samples: t.Sequence[Sample]) -> View:
    """What the observer reports after its `watch` over these samples.

    If it answered most questions, it counts as answering, even if it missed the newest one.
    """
    view: View = {**views.view_from_samples(watch.observer, samples), "peers": watch.peers()}
    named_wrongly = "under the name" in (view["error"] or "")
    if named_wrongly or view["samples"] <= 2 * view["failures"]:
        return view
    return {**view, "answers": True, "error": None}


def _address(status: Json, name: str) -> str:
    """The address of a peer, as the node reports it. Empty if it does not."""
    parts = [part for part in (status.get("peers"), status.get("all_peers")) if isinstance(part, dict)]
    record: Json = next((part[name] for part in parts if isinstance(part.get(name), dict)), {})
    host, port = record.get("host"), record.get("port")
    return address.join_host_port(host, port) if isinstance(host, str) and isinstance(port, int) else ""


def try_candidate(place: str, timeout: float) -> tuple[Candidate, float | None]:
    """Tries TCP, then `/health`, within `timeout` seconds: the result, and this node's clock offset against it."""
    began = time.time()
    connection, took, health, problem = http.try_health(place, timeout)
    before, after = began + took, time.time()
    answer = health or {}
    if problem is None and not isinstance(answer.get("node_id"), str):
        problem = f"{place}: answers, but not as an orchestrator"
    theirs = views.epoch_seconds(answer.get("timestamp")) if problem is None else None
    entry: Candidate = {
        "tcp": connection.opened,
        "refused": connection.refused,
        "health": problem is None,
        "node_id": answer["node_id"] if problem is None else None,
        "milliseconds": round(took * 1000.0, 1) if connection.opened else None,
        "tries": 1,
        "error": problem,
    }
    return entry, None if theirs is None else (before + after) / 2.0 - theirs


def try_candidates(
    places: t.Sequence[str], in_overlay: bool = True, timeout: float = CANDIDATES_TIMEOUT
) -> tuple[dict[str, Candidate], dict[str, float | None]]:
    """Tries all candidates at once, and those that fail again. Returns the results, and this node's clock offsets.

    From a node that is not `in_overlay`, overlay addresses are only tried once.
    """
    results: dict[str, tuple[Candidate, float | None]] = {}
    left = list(dict.fromkeys(places))
    for number, pause in enumerate((0.0, *RETRY_AFTER), 1):
        time.sleep(pause)
        for place, (entry, offset) in _try_all(left, timeout).items():
            refused = entry["refused"] and (number == 1 or results[place][0]["refused"])
            results[place] = {**entry, "tries": number, "refused": refused}, offset
        left = [place for place in left if not results[place][0]["health"]]
        left = [place for place in left if in_overlay or not address.is_overlay(place)]
        if not left:
            break
    return {place: item[0] for place, item in results.items()}, {place: item[1] for place, item in results.items()}


def _try_all(places: t.Sequence[str], timeout: float) -> dict[str, tuple[Candidate, float | None]]:
    deadline = time.monotonic() + timeout
    with ThreadPoolExecutor(MAXIMUM_THREADS) as pool:
        # Candidates that are not tried in time count as timed out.
        answers = pool.map(lambda place: try_candidate(place, deadline - time.monotonic()), places)
        return dict(zip(places, answers))
