# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read stalls and requests for work from the requests that RingRift's orchestrator has logged. Pure."""

import itertools
import re
import typing as t

from ...module_utils._cluster import api
from ...module_utils._cluster.stall_watch import STALL_SECONDS
from ...module_utils._node import secrets
from ...module_utils._observation import logged_errors, orchestrator_log
from ...module_utils._observation.schema import Stall
from ...module_utils._ringrift.log import CLAIM_DISABLED, CLAIM_FROM_UNKNOWN, CLAIM_REFUSED

# The event loop requests its own health, and then sleeps for this many seconds.
PROBE_INTERVAL = 10.0
# A longer time without any request is a stall. If only the probes are that far apart, one of them may have failed.
SILENCE_SECONDS = 25.0
# Unless this many probes were on time, they may come from another program with a longer interval.
MIN_PUNCTUAL_PROBES = 3
_ENTRY = re.compile(r"(?:[,.](?P<milliseconds>\d{3}))? - aiohttp\.access - \w+ - (?P<text>.*)")
_OWN_PROBE = re.compile(rf'127\.0\.0\.1 .*"GET {api.HEALTH} HTTP/1\.1" .* aiohttp/')
# A refusal is quoted for this many seconds.
RECENT_SECONDS = 300.0


class Request(t.NamedTuple):
    """An entry of the access log."""

    time: float
    text: str


def parse(lines: t.Iterable[str], oldest: float) -> list[Request]:
    """Return the requests since `oldest` in order. Several files may have the same entries."""
    requests = set()
    for line in lines:
        entry = _ENTRY.search(line)
        if entry and (seconds := orchestrator_log.time_of(line)) and seconds >= oldest:
            requests.add(Request(seconds + int(entry["milliseconds"] or 0) / 1000, entry["text"]))
    return sorted(requests)


def with_gaps(logged: t.Sequence[Stall], requests: t.Sequence[Request]) -> list[Stall]:
    """Add the stalls that the requests show to those that the orchestrator has logged. It misses most itself."""
    silences = [(began, ended) for began, ended in _intervals(requests) if ended - began >= SILENCE_SECONDS]
    gaps: list[Stall] = []
    for began, ended in sorted([*silences, *_late_probes(requests)]):
        same = [stall for stall in logged if began < stall["time"] <= ended + PROBE_INTERVAL]
        logged = [stall for stall in logged if stall not in same]
        seconds = max([ended - began - PROBE_INTERVAL, *(stall["seconds"] for stall in same)])
        gaps.append({"time": ended, "seconds": seconds, "overloaded": None})
    return [*logged, *gaps]


def _intervals(requests: t.Iterable[Request]) -> list[tuple[float, float]]:
    return list(itertools.pairwise(request.time for request in requests))


def _late_probes(requests: t.Iterable[Request]) -> list[tuple[float, float]]:
    intervals = _intervals(request for request in requests if _OWN_PROBE.match(request.text))
    late = PROBE_INTERVAL + STALL_SECONDS
    if sum(PROBE_INTERVAL <= ended - began < late for began, ended in intervals) < MIN_PUNCTUAL_PROBES:
        return []
    return [(began, ended) for began, ended in intervals if late <= ended - began < SILENCE_SECONDS]


def parse_refusals(lines: t.Iterable[str], now: float) -> dict[str, str]:
    """Return the last reason for which the leader has recently refused work to each node."""
    matches = (
        (orchestrator_log.time_of(line) or 0.0, match) for line in lines if (match := CLAIM_REFUSED.search(line))
    )
    return {
        match["node"]: secrets.mask_text(match["reason"])[: logged_errors.MAX_LENGTH]
        for moment, match in sorted(matches, key=lambda pair: pair[0])
        if now - moment <= RECENT_SECONDS
    }


def parse_disabled_work(lines: t.Iterable[str], oldest: float) -> dict[str, list[str]]:
    """Return the types of work that the leader has refused to each node since `oldest`, because of its hosts file."""
    disabled: dict[str, set[str]] = {}
    for line in lines:
        if (match := CLAIM_DISABLED.search(line)) and (orchestrator_log.time_of(line) or 0.0) > oldest:
            disabled.setdefault(match["node"], set()).add(match["type"])
    return {name: sorted(work_types) for name, work_types in disabled.items()}


def parse_unknown_nodes(lines: t.Iterable[str], oldest: float) -> list[str]:
    """Return the nodes that the leader has refused since `oldest`, because its hosts file lacks them."""
    unknown = set()
    for line in lines:
        if (match := CLAIM_FROM_UNKNOWN.search(line)) and (orchestrator_log.time_of(line) or 0.0) > oldest:
            unknown.add(match["node"])
    return sorted(unknown)
