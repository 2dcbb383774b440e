# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watches the voters of a cluster from outside, about twelve times a second each, and counts what must not happen.

    observer.py '{"hetzner-cpu1": "100.64.0.51:8770", ...}' [--seconds N] [--output FILE]

It asks /health, which needs no token. It shares no code with the collection's own judgement, so that it can prove
that wrong. What it calls:

- *alive*: a voter that answers under its own name; while a majority agrees on a leader, only one that names that
  leader;
- *majority lost*: fewer voters than a majority are alive;
- *leaderless*: no majority of voters names one leader that calls itself leader. RingRift has no automatic
  failover, so this lasts as long as the leader is down, and has no bound;
- *unknown*: a voter that was not asked for more than half a second. Where the majority depends on such voters, it is
  unknown whether it was there.
"""

from __future__ import annotations

import argparse
import contextlib
import http.client
import itertools
import json
import math
import os
import signal
import sys
import threading
import time
from collections.abc import Iterable
from typing import Any, NamedTuple

Answer = dict[str, Any] | None

INTERVAL = 0.08
# Seconds for one answer; one that takes longer is none. With the interval, less than `GAP`.
PATIENCE = 0.4
# A voter of which nothing was learned for longer was not watched meanwhile.
GAP = 0.5
# Seconds and shares of the whole time that nobody may exceed.
LONGEST_UNKNOWN = 5.0
SHARE_UNKNOWN = 0.01
LEAST_QUESTIONS = 5.0


class Span(NamedTuple):
    """What one voter said from `start` to `end`; `known` is False where it was not asked."""

    start: float
    end: float
    known: bool
    answer: Answer


class Timeline:
    """What all voters said, and the sum of it. Pure: time comes with what is added."""

    def __init__(self, voters: Iterable[str]) -> None:
        self.voters = list(voters)
        self.majority = len(self.voters) // 2 + 1
        self._looks: dict[str, list[tuple[float, Answer]]] = {name: [] for name in self.voters}

    def add(self, moment: float, voter: str, answer: Answer) -> None:
        """Takes what a voter answered at that moment; None for a question without an answer."""
        kept = None
        if answer is not None and answer.get("node_id") == voter:
            kept = {key: answer.get(key) for key in ("role", "leader_id")}
        self._looks[voter].append((moment, kept))

    def _spans(self, voter: str, end: float) -> list[Span]:
        """A look tells of the time since the one before: a question that failed had been open meanwhile."""
        looks = self._looks[voter]
        spans = [
            Span(before, moment, moment - before <= GAP, answer)
            for (before, _unused), (moment, answer) in zip(looks, looks[1:])
        ]
        if not looks or end > looks[-1][0]:
            last, answer = looks[-1] if looks else (float("-inf"), None)
            spans.append(Span(last, end, bool(looks) and end - last <= GAP, answer))
        return spans

    def _agreed(self, said: dict[str, Answer]) -> str | None:
        """The leader that a majority of the voters names, and that calls itself so."""
        for leader in self.voters:
            own = said.get(leader)
            if own and own["role"] == "leader":
                followers = [name for name, answer in said.items() if answer and answer["leader_id"] == leader]
                if len(followers) >= self.majority:
                    return leader
        return None

    def summary(self, end: float | None = None) -> dict[str, Any]:
        """The sum of what was seen until `end`, in seconds since the first moment at which every voter had been asked.

        `{seconds, voters: {name: {questions, rate, largest_gap}}, rate (of the voter asked least),
        seconds_without_majority, losses: [{start, end, alive}], seconds_unknown, unknown: [{start, end, voters}],
        seconds_without_leader, searches: [{start, end}], seconds_with_two_leaders, clashes: [{start, end, leaders}],
        leaders: [[moment, voter]]}`.
        """
        every = [moment for looks in self._looks.values() for moment, _answer in looks]
        until = max(every, default=0.0) if end is None else end
        began = max((looks[0][0] for looks in self._looks.values() if looks), default=until)
        spans = {name: [span for span in self._spans(name, until) if span.end > began] for name in self.voters}
        borders = sorted({began, until, *(span.end for one in spans.values() for span in one if span.end < until)})
        losses, unknown, searches, clashes = (_Spans(began) for _number in range(4))
        leaders: list[list[Any]] = []
        places = dict.fromkeys(self.voters, 0)
        for start, stop in itertools.pairwise(borders):
            now = {}
            for name in self.voters:
                while spans[name][places[name]].end < stop:
                    places[name] += 1
                now[name] = spans[name][places[name]]
            said = {name: span.answer for name, span in now.items() if span.known}
            blind = sorted(set(self.voters) - set(said))
            agreed = self._agreed(said)
            alive = sorted(name for name, answer in said.items() if answer and agreed in (None, answer["leader_id"]))
            claiming = sorted(name for name, answer in said.items() if answer and answer["role"] == "leader")
            lost = len(alive) < self.majority
            losses.add(start, stop, lost and len(alive) + len(blind) < self.majority, alive=alive)
            unknown.add(start, stop, lost and len(alive) + len(blind) >= self.majority, voters=blind)
            searches.add(start, stop, agreed is None)
            clashes.add(start, stop, len(claiming) > 1, leaders=claiming)
            if agreed and (not leaders or leaders[-1][1] != agreed):
                leaders.append([round(start - began, 3), agreed])
        seconds = until - began
        voters = {name: self._asked(name, began, until) for name in self.voters}
        return {
            "seconds": round(seconds, 3),
            "voters": voters,
            "rate": min((voter["rate"] for voter in voters.values()), default=0.0),
            "seconds_without_majority": losses.total(),
            "losses": losses.found,
            "seconds_unknown": unknown.total(),
            "unknown": unknown.found,
            "seconds_without_leader": searches.total(),
            "searches": searches.found,
            "seconds_with_two_leaders": clashes.total(),
            "clashes": clashes.found,
            "leaders": leaders,
        }

    def _asked(self, voter: str, began: float, until: float) -> dict[str, Any]:
        """How often, and after how long a pause at the most, a voter was asked."""
        moments = [moment for moment, _answer in self._looks[voter] if moment >= began]
        around = [began, *moments, until]
        return {
            "questions": len(moments),
            "rate": round(len(moments) / (until - began), 2) if until > began else 0.0,
            "largest_gap": round(max(after - before for before, after in zip(around, around[1:])), 3),
        }


class _Spans:
    """Times during which something held: `[{start, end, ...}]`, from the first moment on."""

    def __init__(self, began: float) -> None:
        self.found: list[dict[str, Any]] = []
        self._began = began

    def add(self, start: float, end: float, holds: bool, **detail: Any) -> None:
        """Has the last span go on where it held until `start`, or opens one."""
        if not holds:
            return
        start, end = round(start - self._began, 3), round(end - self._began, 3)
        if self.found and self.found[-1]["end"] == start:
            self.found[-1]["end"] = end
        else:
            self.found.append({"start": start, "end": end, **detail})

    def total(self) -> float:
        """Seconds of all spans."""
        return round(sum(lengths(self.found)), 3)


def lengths(spans: list[dict[str, Any]]) -> list[float]:
    """Seconds of each span."""
    return [round(span["end"] - span["start"], 3) for span in spans]


def faults(seen: dict[str, Any]) -> list[str]:
    """What a summary shows that must not be, in sentences."""
    found = []
    if seen["seconds"] <= 0:
        return ["the observer saw nothing"]
    if seen["seconds_without_majority"]:
        found.append(f"{seen['seconds_without_majority']} s without a majority: {seen['losses']}")
    if seen["seconds_with_two_leaders"]:
        found.append(f"two leaders: {seen['clashes']}")
    longest = max(lengths(seen["unknown"]), default=0.0)
    # In a short watch, one gap is a large share already.
    if longest > LONGEST_UNKNOWN or seen["seconds_unknown"] > max(LONGEST_UNKNOWN, SHARE_UNKNOWN * seen["seconds"]):
        found.append(
            f"{seen['seconds_unknown']} s in which the majority is unknown of {seen['seconds']} s, {longest} s at a "
            f"time; bounds are {SHARE_UNKNOWN:.0%} and {LONGEST_UNKNOWN:g} s"
        )
    # A hung voter is asked less often: each question then lasts for `PATIENCE`.
    slow = {name: voter["rate"] for name, voter in seen["voters"].items() if voter["rate"] < LEAST_QUESTIONS}
    if slow:
        found.append(f"too few questions a second: {slow}; the bound is {LEAST_QUESTIONS:g}")
    return found


def percentile(values: Iterable[float], share: float) -> float | None:
    """The smallest of the values that at least `share` (0 to 1) of them do not exceed; None of none."""
    ordered = sorted(values)
    return ordered[max(0, math.ceil(len(ordered) * share) - 1)] if ordered else None


class _Voter(threading.Thread):
    """Asks one voter again and again over one connection."""

    def __init__(self, name: str, address: str, observer: Observer) -> None:
        super().__init__(name=f"observe-{name}", daemon=True)
        self.voter = name
        host, _colon, port = address.rpartition(":")
        self._address = (host.strip("[]"), int(port))
        self._observer = observer
        self._connection: http.client.HTTPConnection | None = None
        self.last: Answer = None

    def _ask(self) -> Answer:
        try:
            if self._connection is None:
                self._connection = http.client.HTTPConnection(*self._address, timeout=PATIENCE)
            self._connection.request("GET", "/health")
            body = json.loads(self._connection.getresponse().read())
            return body if isinstance(body, dict) else None
        except (OSError, ValueError, http.client.HTTPException):
            if self._connection is not None:
                self._connection.close()
            self._connection = None
            return None

    def run(self) -> None:
        # Ahead of the runs that it watches, so that what it sees is not the load of this machine.
        with contextlib.suppress(OSError):
            os.setpriority(os.PRIO_PROCESS, 0, -10)
        again = False
        while not self._observer.stopped.is_set():
            began = time.monotonic()
            reused = self._connection is not None
            answer = self._ask()
            # A kept connection that its server closed at once says nothing yet about the server; silence does.
            if answer is None and reused and not again and time.monotonic() - began < PATIENCE / 2:
                again = True
                continue
            again = False
            self.last = answer
            self._observer.take(self.voter, answer)
            self._observer.stopped.wait(max(0.0, began + INTERVAL - time.monotonic()))


class Observer:
    """Watches {voter: host:port} from start() to stop(), which gives the summary."""

    def __init__(self, endpoints: dict[str, str]) -> None:
        self.stopped = threading.Event()
        self.timeline = Timeline(endpoints)
        self._lock = threading.Lock()
        self._voters = [_Voter(name, address, self) for name, address in endpoints.items()]

    def take(self, voter: str, answer: Answer) -> None:
        """Takes an answer of this moment."""
        with self._lock:
            self.timeline.add(time.monotonic(), voter, answer)

    def start(self) -> Observer:
        """Starts to watch."""
        for voter in self._voters:
            voter.start()
        return self

    def leader(self) -> str | None:
        """The voter that called itself leader last, or None."""
        return next((voter.voter for voter in self._voters if (voter.last or {}).get("role") == "leader"), None)

    def answers(self, name: str) -> Answer:
        """What that voter answered last; None for no answer."""
        return next(voter.last for voter in self._voters if voter.voter == name)

    def summary(self) -> dict[str, Any]:
        """The summary until now."""
        with self._lock:
            return self.timeline.summary(time.monotonic())

    def stop(self) -> dict[str, Any]:
        """Ends the watch and gives the summary."""
        seen = self.summary()
        self.stopped.set()
        return seen


def main() -> None:
    parser = argparse.ArgumentParser(description="Watches the voters of a cluster from outside.")
    parser.add_argument("endpoints", type=json.loads, help="JSON object of voters and their host:port")
    parser.add_argument("--seconds", type=float, help="how long; without it, until SIGTERM or SIGINT")
    parser.add_argument("--output", help="file for the summary; without it, standard output")
    options = parser.parse_args()
    ended = threading.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_unused: ended.set())
    observer = Observer(options.endpoints).start()
    ended.wait(options.seconds)
    text = json.dumps(observer.stop(), indent=2) + "\n"
    if options.output:
        with open(options.output, "w", encoding="utf-8") as stream:
            stream.write(text)
    else:
        sys.stdout.write(text)


if __name__ == "__main__":
    main()
