# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Samples a cluster until it has been healthy for long enough."""

from __future__ import annotations

import time
import typing as t

from . import http
from .view import ClusterMonitor, check_stability, reduce_sample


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
    )


def run(parameters: t.Mapping[str, t.Any], _check_mode: bool) -> dict[str, object]:
    """Return the result of the module `cluster_health`."""
    endpoints = http.with_port(parameters["endpoints"], parameters["port"])
    watch = watch_of(parameters)
    end = time.monotonic() + parameters["timeout"]
    rounds = []
    while True:
        started = time.monotonic()
        sampled = http.sample_round(endpoints, parameters["request_timeout"])
        sampled["nodes"] = {name: reduce_sample(sample) for name, sample in sampled["nodes"].items()}
        rounds.append(sampled)
        state = check_stability(watch.add(sampled), parameters["stable_for"])
        now = time.monotonic()
        pause = max(0.0, started + parameters["interval"] - now)
        if state["reached"] or now + pause > end:
            break
        time.sleep(pause)
    # The action plugin evaluates the rounds of several calls together, and removes them from the result.
    return {"changed": False, "rounds": rounds, **state}
