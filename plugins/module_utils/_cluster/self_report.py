# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarizes what RingRift's orchestrator reports about its own condition. That also works without SSH. Pure."""

from __future__ import annotations

import typing as t

from .._node import secrets
from .view import Json, as_mapping, as_number, epoch_seconds

MAX_LOOPS, MAX_LENGTH = 20, 300
# Loops with at most this many seconds between two runs serve as a clock that stands still during a stall.
MAX_CLOCK_INTERVAL = 10.0
# These loops create work and ask for it. An orchestrator that can't register one runs without it. Revisions with fewer
# than MIN_LOOPS loops may run them outside the manager.
WORK_LOOPS, MIN_LOOPS = ("queue_populator", "worker_pull"), 30
# Larger numbers are not plausible.
_MAX_NUMBER = 1e12


class FailingLoop(t.TypedDict):
    """A background loop that is enabled, but has stopped or failed its last run."""

    name: str
    stopped: bool
    # This many runs in a row have raised an exception or timed out.
    failures: int
    error: str | None


class Loops(t.TypedDict):
    """The state of the orchestrator's background loops."""

    failing: list[FailingLoop]
    # The runs of the frequent loops account for this many seconds. The rest of the uptime was lost in stalls.
    accounted_seconds: float | None


class SelfReport(t.TypedDict):
    """The condition of an orchestrator and its machine."""

    uptime_seconds: float | None
    # When it had that uptime, by its own clock.
    reported_at: float | None
    advertised_host: str | None
    # The second address that it advertises, usually the output of `tailscale ip`.
    reported_host: str | None
    disk_percent: float | None
    memory_percent: float | None
    # The start of the digest of the hosts file that it has now, and when that file was written.
    hosts_digest: str | None
    hosts_modified: float | None
    # It asks for no work while it counts a training, or measures a high GPU utilization.
    training_jobs: int
    gpu_percent: float | None
    # It only looks for a GPU when it starts.
    found_no_gpu: bool
    loops: Loops | None
    # As leader, it creates work for this many board configurations. 0 if that is disabled or not reported.
    unmet_targets: int
    # Its queue holds this many items in memory, including finished ones.
    queue_size: int
    # It counts too few of its peers, or too few voters, as alive.
    is_partitioned: bool
    lacks_quorum: bool
    # It has the leader's role, but fails the check with which it guards a leader's work.
    denies_lead: bool
    # Raft has elected it. Its role does not show that reliably, because it keeps yielding to the preferred leader.
    leads_raft: bool
    # For each peer that a leader knows, `dead`, `retired` or an empty string. None for other nodes.
    peer_faults: dict[str, str] | None
    # Why its health, its status and its work queue could not be read.
    health_error: str | None
    status_error: str | None
    queue_error: str | None
    # The response times of slow requests for its status. Other nodes may have measured these as stalls.
    slow_statuses: list[float]


def loops_of(status: Json) -> Loops | None:
    """Return the loops in a response to `/status`, or None if the orchestrator has not collected them."""
    section = status.get("background_loops")
    error = section.get("error") if isinstance(section, dict) else None
    if isinstance(error, str) and error not in ("timeout", "not_collected"):
        # The orchestrator reports this instead of its loops if their manager is missing or fails.
        return {"failing": [_stopped("all", error)], "accounted_seconds": None}
    if section == {}:
        # It registers its loops at the end of its start, which unreachable peers can delay for minutes.
        return {"failing": [_stopped("all", "its start has not finished")], "accounted_seconds": None}
    loops = {name: as_mapping(loop) for name, loop in as_mapping(section).items()}
    if not loops:
        return None
    failing = [failure for failure in map(_failure, loops, loops.values()) if failure]
    missing = [name for name in WORK_LOOPS if name not in loops and len(loops) >= MIN_LOOPS]
    failing = [*(_stopped(name, "it was never registered") for name in missing), *failing]
    accounted = [
        _count(as_mapping(loop.get("stats")).get("total_runs")) * _count(loop.get("interval"))
        for loop in loops.values()
        if loop.get("running") is True and _count(loop.get("interval")) <= MAX_CLOCK_INTERVAL
    ]
    return {"failing": failing[:MAX_LOOPS], "accounted_seconds": max(accounted, default=0.0) or None}


def summarize(
    health: Json,
    status: Json,
    loops: Loops | None,
    status_error: str | None = None,
    queue_error: str | None = None,
    slow_statuses: t.Sequence[float] = (),
) -> SelfReport:
    """Return the report from the last responses to `/health` and `/status`, and the last known state of the loops."""
    host, second_host = (as_mapping(status.get("self")).get(key) for key in ("host", "reported_host"))
    leadership, digest = (
        as_mapping(status.get("leadership_consistency")),
        as_mapping(status.get("config_version")).get("hash"),
    )
    return {
        "advertised_host": host[:MAX_LENGTH] if isinstance(host, str) else None,
        "reported_host": secrets.mask_text(second_host)[:MAX_LENGTH] if isinstance(second_host, str) else None,
        "uptime_seconds": _count(health.get("uptime_seconds")) or None,
        "reported_at": _count(epoch_seconds(health.get("timestamp"))) or None,
        "disk_percent": percentage(health.get("disk_percent")),
        "memory_percent": percentage(health.get("memory_percent")),
        "hosts_digest": digest[:64] if isinstance(digest, str) else None,
        "hosts_modified": _count(as_mapping(status.get("config_version")).get("timestamp")) or None,
        "training_jobs": int(_count(as_mapping(status.get("self")).get("training_jobs"))),
        "gpu_percent": percentage(as_mapping(status.get("self")).get("gpu_percent")),
        "found_no_gpu": as_mapping(status.get("self")).get("has_gpu") is False,
        "loops": loops,
        "unmet_targets": _unmet_targets(status),
        "queue_size": int(_count(status.get("work_queue_size"))),
        "is_partitioned": as_mapping(status.get("partition")).get("partition_status") in ("minority", "isolated"),
        "lacks_quorum": status.get("voter_quorum_ok") is False,
        "denies_lead": leadership.get("role_is_leader") is True and leadership.get("is_leader_call") is False,
        "leads_raft": leads_raft(status),
        "peer_faults": _peer_faults(status) if leadership.get("role_is_leader") is True else None,
        "health_error": None,
        "status_error": status_error,
        "queue_error": queue_error,
        "slow_statuses": list(slow_statuses),
    }


def percentage(value: object) -> float | None:
    """Return the value if it is a number from 0 to 100."""
    number = as_number(value)
    return number if number is not None and 0 <= number <= 100 else None


def _count(value: object) -> float:
    return min(max(as_number(value) or 0.0, 0.0), _MAX_NUMBER)


def _unmet_targets(status: Json) -> int:
    loop = as_mapping(as_mapping(status.get("background_loops")).get("queue_populator"))
    populator = as_mapping(loop.get("populator"))
    is_enabled = loop.get("enabled") is True and populator.get("enabled") is True
    return int(_count(populator.get("configs_unmet"))) if is_enabled else 0


def leads_raft(status: t.Mapping[str, t.Any]) -> bool:
    """Return whether a response to `/status` is that of Raft's leader."""
    return as_mapping(as_mapping(status.get("swim_raft")).get("raft")).get("is_leader") is True


def _peer_faults(status: Json) -> dict[str, str] | None:
    # `peers` only lists those that are alive, and older revisions lack `all_peers`.
    known, alive = status.get("all_peers"), as_mapping(status.get("peers"))
    if not isinstance(known, dict):
        return None
    faults = {name: "dead" if as_mapping(peer).get("is_alive") is False else "" for name, peer in known.items()}
    faults.update({name: "retired" for name, peer in alive.items() if as_mapping(peer).get("retired") is True})
    return faults


def _stopped(name: str, error: str) -> FailingLoop:
    return {"name": name, "stopped": True, "failures": 0, "error": secrets.mask_text(error)[:MAX_LENGTH]}


def _failure(name: str, loop: t.Mapping[str, t.Any]) -> FailingLoop | None:
    statistics = as_mapping(loop.get("stats"))
    failures = int(_count(statistics.get("consecutive_errors")) + _count(statistics.get("consecutive_timeouts")))
    stopped = loop.get("running") is False
    if loop.get("enabled") is not True or not (stopped or failures):
        return None
    error = secrets.mask_text(str(statistics.get("last_error_message") or ""))[:MAX_LENGTH]
    return {"name": name[:80], "stopped": stopped, "failures": failures, "error": error or None}
