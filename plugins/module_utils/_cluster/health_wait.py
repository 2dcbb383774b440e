# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Samples a cluster until it has been healthy for long enough."""

from __future__ import annotations

import time
import typing as t

from . import api, http
from .view import ClusterMonitor, SampleRound, check_stability, reduce_sample

# The last follower may adopt its leader a whole heartbeat interval after the voters have become stable.
MAX_EARLIER_ROUND_AGE = 20.0


def watch_of(parameters: t.Mapping[str, t.Any]) -> ClusterMonitor:
    """Return the monitor for the options of the module `cluster_health`."""
    expected = parameters["expected"] if parameters["expected"] is not None else list(parameters["endpoints"])
    return ClusterMonitor(
        expected,
        parameters["voters"],
        parameters["without"],
        parameters["min_connected"],
        parameters["window"],
        parameters["listed"],
        parameters["leader"],
        parameters["heartbeats_before"],
    )


def resume(watch: ClusterMonitor, parameters: t.Mapping[str, t.Any], first_round: SampleRound) -> None:
    """Count the part of the stable period that was observed before this wait. The time in between does not count."""
    if parameters["stable_before"] and parameters["leader"]:
        watch.resume(parameters["leader"], first_round["time"] - parameters["stable_before"])


def continued_watch(parameters: t.Mapping[str, t.Any], rounds: t.Sequence[SampleRound], now: float) -> ClusterMonitor:
    """Return a monitor with the earlier `rounds` if they are recent and end in a whole stable period, or a new one.

    The time since the last round was not observed, so it must not be what completes that period.
    """
    watch = watch_of(parameters)
    states = [watch.add(sampled) for sampled in rounds]
    is_recent = 0 <= now - rounds[-1]["time"] <= MAX_EARLIER_ROUND_AGE
    is_stable = check_stability(states[-1], parameters["stable_for"])["reached"]
    return watch if is_recent and is_stable else watch_of(parameters)


def remaining_timeout(parameters: t.Mapping[str, t.Any]) -> float:
    """Return the timeout without the time of the earlier rounds, but keep room for one more stable period."""
    rounds, timeout = parameters["earlier_rounds"], parameters["timeout"]
    spent = max(0.0, rounds[-1]["time"] - rounds[0]["time"]) if rounds else 0.0
    return float(min(timeout, max(timeout - spent, 2 * parameters["stable_for"])))


def run(parameters: t.Mapping[str, t.Any], _check_mode: bool) -> dict[str, object]:
    """Return the result of the module `cluster_health`."""
    endpoints = http.with_port(parameters["endpoints"], parameters["port"])
    watch = watch_of(parameters)
    end = time.monotonic() + parameters["timeout"]
    rounds: list[SampleRound] = []
    while True:
        started = time.monotonic()
        sampled = api.sample_round(endpoints, parameters["request_timeout"], time.monotonic)
        sampled["nodes"] = {name: reduce_sample(sample) for name, sample in sampled["nodes"].items()}
        if not rounds:
            resume(watch, parameters, sampled)
        rounds.append(sampled)
        state = check_stability(watch.add(sampled), parameters["stable_for"])
        now = time.monotonic()
        pause = max(0.0, started + parameters["interval"] - now)
        if state["healthy"]:
            # The last round is due when the stable period is complete.
            pause = min(pause, max(0.0, sampled["time"] + parameters["stable_for"] - state["stable_for"] - now))
        if state["reached"] or now + pause > end:
            break
        time.sleep(pause)
    # The action plugin evaluates the rounds of several calls together, and removes them from the result.
    return {"changed": False, "rounds": rounds, **state}
